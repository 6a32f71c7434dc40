//! Tests that the time for a large configuration grows in proportion to its size. They measure
//! processor time, which does not depend on the load of the machine. Quadratic algorithms need
//! several times the limits.
#![cfg(target_os = "linux")]

use super::*;
use rustix::time::{ClockId, clock_gettime};

/// Loads a configuration from a text, and renders its first errors. Returns their number.
fn load(text: &str, limit_seconds: i64) -> Result<(Settings, Vec<ConfigNotice>), usize> {
    let start = clock_gettime(ClockId::ThreadCPUTime).tv_sec;
    let file = (Path::new("dynflare.toml"), text);
    let loaded =
        load_text(&Environment::default(), &ConfigArguments::default(), file, SecretsToRead::Serve);
    let result = loaded.map_err(|errors| {
        errors.iter().take(50).for_each(|error| assert_ne!(error.render(ColourMode::Never), ""));
        assert!(errors.iter().all(|error| !error.to_json().is_null()));
        errors.len()
    });
    let seconds = clock_gettime(ClockId::ThreadCPUTime).tv_sec - start;
    assert!(seconds < limit_seconds, "{seconds} s");
    result
}

#[test]
#[ignore = "slow"]
fn loads_32_000_records_quickly() {
    let record = |number| format!("  \"cloudflare:example.org:A:host-{number}\",\n");
    let records = (0..32_000).map(record).collect::<Vec<_>>().concat();
    let text = format!(
        "version = 1\nrecords = [\n{records}]\n[providers.cloudflare]\ntoken = \"env:TOKEN\"\n"
    );
    let (settings, _) = load(&text, 15).expect("the configuration is valid");
    assert_eq!(settings.records.len(), 32_000);
    assert_eq!(settings.records[31_999].location.origin().to_string(), "dynflare.toml:32002");
}

#[test]
#[ignore = "slow"]
fn reports_40_000_unknown_keys_quickly() {
    let key = |number| format!("unknown-{number} = {number}\n");
    let keys = (0..20_000).map(key).collect::<Vec<_>>().concat();
    let text = format!("version = 1\n{keys}[providers.cloudflare]\n{keys}");
    assert_eq!(load(&text, 15).expect_err("no key is known"), 40_000);
}

#[cfg(feature = "serve")]
#[test]
#[ignore = "slow"]
fn loads_10_000_accounts_of_serve_quickly() {
    let account = |number| {
        let hash = format!("sha256:{number:064x}");
        format!(
            "[serve.accounts.user-{number}]\n\
             token = \"{hash}\"\n\
             names = [\"host-{number}.dyn.example.org\"]\n"
        )
    };
    let accounts: String = (0..10_000).map(account).collect();
    let text = format!(
        "version = 1\n\
         [serve]\n\
         name = \"ns.dyn.example.org\"\n\
         addresses = [\"192.0.2.1\"]\n\
         dns = [\"127.0.0.1:53\"]\n\
         [serve.zones.\"dyn.example.org\"]\n\
         provider = \"local\"\n\
         {accounts}"
    );
    let (settings, _) = load(&text, 15).expect("the configuration is valid");
    assert_eq!(settings.serve.map(|serve| serve.accounts.len()), Some(10_000));
}
