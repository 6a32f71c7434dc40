//! Tests of the option `source`, in the configuration and in labels.

use crate::{ConfigArguments, ConfigNotice, Environment, SecretsToRead, Settings, load_text};
use dynflare_core::desired::apps::{AppNeed, AppRequest};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use std::collections::BTreeMap;
use std::path::Path;

const VPN: &str = "[sources.vpn]\nspec = \"file:/run/vpn-address\"\nfamily = \"ipv4\"\n";

fn load(text: &str) -> Result<(Settings, Vec<ConfigNotice>), Vec<String>> {
    let environment = Environment::default().with("CLOUDFLARE_API_TOKEN", &"0".repeat(40));
    let text = format!("version = 1\n{text}");
    load_text(
        &environment,
        &ConfigArguments::default(),
        (Path::new("dynflare.toml"), &text),
        SecretsToRead::Run,
    )
    .map_err(|errors| errors.into_iter().map(|error| error.problem.title).collect())
}

fn sources(settings: &Settings) -> Vec<Option<&str>> {
    settings
        .records
        .iter()
        .map(|record| record.source.as_ref().map(|source| source.id.as_str()))
        .collect()
}

#[test]
fn a_record_names_an_interface_or_a_table() {
    let records = "records = [\"cloudflare:example.org:A:home\", \
                   \"lan.example.org?source=interface:eth0?prefix=fd00::/8\", { record = \
                   \"cloudflare:example.org:A:vpn\", source = \"vpn\" }]";
    let (settings, notices) = load(&format!("{records}\n{VPN}")).expect("valid");
    let interface = Some("interface:eth0?prefix=fd00::/8");
    assert_eq!(sources(&settings), [None, interface, interface, Some("vpn")]);
    assert_eq!(settings.source_files(), [Path::new("/run/vpn-address")]);
    assert_eq!(notices, [], "the table is used, although it is not in the pool");
    assert!(settings.pool.value.iter().all(|source| source.id != "vpn"));
}

#[test]
fn the_pool_need_not_support_the_family_of_a_record_with_its_own_source() {
    let pool = format!("pool = [\"vpn\"]\nquorum = 1\n{VPN}");
    let with = |options| {
        load(&format!("records = [\"cloudflare:example.org:AAAA:lan{options}\"]\n{pool}"))
    };
    assert!(with("").is_err());
    assert!(with("?source=interface:eth0").is_ok());
}

#[test]
fn rejects_sources_that_cannot_work_or_have_no_effect() {
    let web = "[sources.web]\nspec = \"url:https://ip.example.net/\"\n";
    let (private, witness) =
        (format!("privacy = \"provider-only\"\n{web}"), format!("{web}trust = \"witness\""));
    let neither = "is neither an interface nor the name of a table `[sources.NAME]`";
    for (record, tables, expected) in [
        ("A:lan?source=file:/run/address", "", format!("`file` {neither}")),
        ("A:lan?source=command:id", "", format!("`command` {neither}")),
        ("A:lan?source=url:https://ip.example.net/key", "", format!("`url` {neither}")),
        ("A+AAAA:lan?source=vpm", VPN, format!("`vpm` {neither}")),
        ("A:lan?source=interface:", "", "missing interface name".to_owned()),
        (
            "AAAA:lan?source=vpn",
            VPN,
            "`vpn` does not support IPv6, which lan.example.org AAAA requires".to_owned(),
        ),
        (
            "TXT:lan?content=x&source=vpn",
            VPN,
            "it has no effect, because lan.example.org TXT contains no IP address".to_owned(),
        ),
        ("A:lan?source=web", &witness, "`web` is not a trusted source".to_owned()),
        (
            "A:lan?source=web",
            &private,
            "`web` would reveal this machine's IP address, but `privacy` is provider-only"
                .to_owned(),
        ),
        (
            "A:lan?source=ipify",
            "[sources.ipify]\n",
            "`ipify` is a public IP lookup service, which can only be used in `pool`".to_owned(),
        ),
    ] {
        let errors =
            load(&format!("records = [\"cloudflare:example.org:{record}\"]\n{tables}")).err();
        assert_eq!(errors, Some(vec![format!("`source`: {expected}")]), "{record}");
    }
    let both = "records = [\"lan.example.org?source=interface:eth0&uplink=lte\"]\n\
                [uplink.lte]\n\
                interface = \"wwan0\"";
    assert_eq!(
        load(both).err(),
        Some(vec!["`source` cannot be used together with `uplink`".to_owned()])
    );
    let twice =
        load("records = [\"lan.example.org\", \"lan.example.org?source=interface:eth0\"]").err();
    assert!(
        twice.is_some_and(|errors| errors[0].ends_with("is listed twice with different settings"))
    );
}

/// The settings with a container that has this label, and the problems.
fn with_label(source: &str, need: AppNeed) -> (Settings, Vec<String>) {
    let discovery = "[discovery]\ndomains = [\"example.org\"]\ndocker = \"http://192.0.2.1\"\n";
    let (mut settings, _) = load(&format!("{discovery}{VPN}")).expect("valid");
    let options = BTreeMap::from([("source".to_owned(), source.to_owned())]);
    let request = AppRequest { app: "container web".to_owned(), options, need };
    let name = DomainName::parse("web.example.org").expect("a name");
    let problems =
        settings.set_requests(&BTreeMap::from([(name, request)]), &SavedState::default());
    (settings, problems)
}

#[test]
fn a_label_names_an_interface_or_a_table() {
    for source in ["interface:eth0", "vpn"] {
        let (settings, problems) = with_label(source, AppNeed::Running);
        assert_eq!((sources(&settings), problems), (vec![Some(source); 2], Vec::new()));
        assert_eq!(settings.source_files(), [Path::new("/run/vpn-address")]);
    }
}

#[test]
fn a_name_only_counts_as_refused_while_its_app_runs() {
    let refused = |need| with_label("nope", need).0.refused_app_names.len();

    assert_eq!(refused(AppNeed::Running), 1);
    assert_eq!(refused(AppNeed::Stopped), 0);
    assert_eq!(refused(AppNeed::Ended), 0);
}

#[test]
fn a_label_with_any_other_source_gets_no_record_instead_of_the_public_address() {
    for source in ["file:/run/address", "command:id", "static:192.0.2.7", "ipify", "interface:", ""]
    {
        let (settings, problems) = with_label(source, AppNeed::Running);
        assert_eq!(sources(&settings), [], "{source}");
        assert!(
            problems.len() == 1 && problems[0].starts_with("container web: `source`: "),
            "{problems:?}"
        );
    }
    let (settings, _) = with_label("removed", AppNeed::Ended);
    assert_eq!(
        settings.records.iter().filter(|record| record.has_ended()).count(),
        2,
        "it is still deleted"
    );
}
