//! Runs the same test cases for every REST adapter over real sockets. For each provider, there is a
//! fake API based on its documentation and on recorded exchanges.
//!
//! A new provider needs a file in `fakes/`, a line in `fakes!`, and a file in `recorded/` if
//! exchanges with the real API were recorded. `applicability` says which cases apply to it.

#[macro_use]
mod applicability;
mod added_aliases;
mod busy_zone;
mod cases;
mod commands;
mod example_configs;
mod existing_names;
mod fake;
mod fake_request;
mod fakes;
mod gateway;
mod host_names;
mod html_replies;
mod intercepted;
mod interrupted;
mod limits;
mod mistakes;
mod overload;
mod peers;
#[path = "../support/program.rs"]
#[expect(dead_code, reason = "these tests start no shell")]
mod program;
mod public_and_local;
mod quotas;
mod real_replies;
mod recorded;
mod refused_writes;
mod request_counts;
mod restrictions;
mod running_fake;
mod signature_check;
mod signatures;
#[path = "../support/state.rs"]
mod state;
mod store;
mod surprises;
mod zone_permissions;
mod zone_round;

use dynflare_provider::{registry, rest};

#[test]
fn every_rest_adapter_has_a_fake_api() {
    let here: Vec<&str> = fakes::all().iter().map(|fake| fake.id()).collect();
    // Cloudflare features other than DNS records have separate tests in
    // `tests/integration/custom_providers`.
    let there =
        rest::ROWS.iter().map(|row| row.info.id).filter(|id| !id.starts_with("cloudflare-"));
    let there: Vec<&str> = there.collect();
    assert_eq!(here, there);
}

#[test]
fn every_provider_marked_as_recorded_has_recorded_exchanges() {
    let all = recorded::read_all();
    for row in rest::ROWS {
        let claims = matches!(row.info.evidence, registry::ProviderTestEvidence::Recorded(_));
        assert!(
            !claims || all.get(row.info.id).is_some_and(recorded::Recorded::has_exchanges),
            "{}",
            row.info.id
        );
    }
}

const README: &str = include_str!("../../README.md");

/// The providers as a user would count them: without generic protocols, closed services, and the
/// further APIs of a provider.
fn distinct_providers() -> Vec<&'static registry::ProviderInfo> {
    const GENERIC: &[&str] =
        &["dyndns2", "dynflare", "exec", "externaldns", "get", "http", "rfc2136", "webhook"];
    // The IDs of other further APIs begin with that of the first one, as `desec-dyndns` does.
    const FURTHER_APIS: &[&str] = &["edgeone-dns", "lightsail", "tencentcloud", "tunnelbroker"];

    let mut providers = registry::all();
    let ids: Vec<&str> = providers.iter().map(|info| info.id).collect();
    let is_further_api = |id: &str| {
        let extends_id = id.split_once('-').is_some_and(|(first, _)| ids.contains(&first));
        // PowerDNS-Admin is a separate project.
        FURTHER_APIS.contains(&id) || (extends_id && id != "powerdns-admin")
    };
    providers.retain(|info| {
        !GENERIC.contains(&info.id) && !is_further_api(info.id) && info.closed().is_none()
    });
    providers
}

#[test]
fn the_readme_counts_the_providers() {
    // The README names Cloudflare and Duck DNS.
    let others = distinct_providers().len() - 2;
    let rounded = (others + 5) / 10 * 10;
    assert!(README.contains(&format!("[about {rounded} other providers]")), "there are {others}");
}

#[test]
fn the_readme_counts_the_trials_with_real_servers() {
    let count = distinct_providers().iter().filter(|info| info.server_trial.is_some()).count();
    assert!(README.contains(&format!(" {count} providers also had one")), "there are {count}");
}

#[test]
fn old_recordings_have_the_year_of_their_last_comparison() {
    for info in registry::all() {
        if let registry::ProviderTestEvidence::Recorded(years) = info.evidence {
            assert!(years >= "2023" || years.contains("; compared in 20"), "{}: {years}", info.id);
        }
    }
}

#[test]
fn uses_the_addresses_and_privileges_that_the_providers_require() {
    let row = |id: &str| rest::ROWS.iter().find(|row| row.info.id == id).expect("a provider");
    assert!(row("namesilo").base.ends_with("/apibatch"));
    assert!(row("rcodezero").base.ends_with("/api/v2"));
    assert!(row("opnsense").info.fields[0].description.contains("Services: Unbound"));
}
