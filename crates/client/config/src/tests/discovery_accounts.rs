//! A domain of `[discovery]` with several accounts, each with its own options.

use crate::{ConfigArguments, Diagnostic, Environment, SecretsToRead, Settings, load_text};
use dynflare_core::desired::apps::{AppNeed, AppRequest};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use std::collections::BTreeMap;
use std::path::Path;

const BOTH: &str = "cloudflare:example.org?proxied=true,pihole:example.org?source=192.168.1.2";

/// The settings with the messages of the notes, or those of the errors.
fn load(domains: &str, exclude: &str) -> Result<(Settings, Vec<String>), Vec<String>> {
    let environment = Environment::default()
        .with("CLOUDFLARE_API_TOKEN", &"0".repeat(40))
        .with("PIHOLE_SERVER", "http://192.168.1.3")
        .with("PIHOLE_PASSWORD", "made-up")
        .with("DYNFLARE_DISCOVERY_NGINX", "/nginx")
        .with("DYNFLARE_DISCOVERY_DOMAINS", domains)
        .with("DYNFLARE_DISCOVERY_EXCLUDE", exclude);
    let file = (Path::new("dynflare.toml"), "version = 1");

    let texts = |all: Vec<Diagnostic>| all.iter().map(|one| one.message().to_owned()).collect();
    let loaded = load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run);
    loaded.map(|(settings, notes)| (settings, texts(notes))).map_err(texts)
}

/// The A records of an app as `ACCOUNT SOURCE PROXIED`, followed by the problems.
fn records(settings: &mut Settings, name: &str, labels: &[(&str, &str)]) -> Vec<String> {
    let options = labels.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    let request =
        AppRequest { app: "app".into(), options: options.collect(), need: AppNeed::Running };
    let requests = BTreeMap::from([(DomainName::parse(name).expect("a name"), request)]);
    let problems = settings.set_requests(&requests, &SavedState::default());

    let ipv4 = settings.records.iter().filter(|record| record.key().rtype == RecordType::A);
    let rows = ipv4.map(|record| {
        assert_eq!(record.source.is_some(), record.source_name().is_some());
        let source = record.source_name().unwrap_or("public");
        format!("{} {source} {}", record.account, record.attributes.proxied == Some(true))
    });
    rows.chain(problems).collect()
}

#[test]
fn each_account_gets_a_name_with_its_own_options_in_any_order() {
    let expected = ["cloudflare public true", "pihole 192.168.1.2 false"];
    let reversed: Vec<&str> = BOTH.rsplit(',').collect();
    for domains in [BOTH, &reversed.join(",")] {
        let (mut settings, notes) = load(domains, "").expect("valid");
        let mut found = records(&mut settings, "app.example.org", &[]);
        found.sort();
        assert_eq!((found, notes), (expected.map(str::to_owned).into(), Vec::new()));
    }
}

#[test]
fn labels_override_the_options_except_for_the_source_of_a_resolver() {
    let (mut settings, _) = load(BOTH, "").expect("valid");
    let labels = [("proxied", "false"), ("source", "interface:vpn0"), ("ttl", "120")];
    assert_eq!(
        records(&mut settings, "app.example.org", &labels),
        ["cloudflare interface:vpn0 false", "pihole 192.168.1.2 false"]
    );

    // A label still cannot choose a fixed address, and that error only affects its account.
    let found = records(&mut settings, "app.example.org", &[("source", "192.0.2.1")]);
    assert_eq!(found[0], "pihole 192.168.1.2 false");
    assert!(found[1].contains("neither an interface nor"), "{found:?}");
}

#[test]
fn a_wildcard_or_label_is_only_reported_if_no_account_takes_it() {
    let (mut settings, _) = load(BOTH, "").expect("valid");
    assert_eq!(records(&mut settings, "*.example.org", &[]), ["cloudflare public true"]);
    assert!(records(&mut settings, "a.example.org", &[("ttl", "soon")])[2].contains("`ttl`"));

    let (mut alone, _) = load("pihole:example.org?source=interface:eth0", "").expect("valid");
    assert!(records(&mut alone, "*.example.org", &[])[0].contains("wildcard"));
}

#[test]
fn the_longest_domain_decides_and_exclude_can_name_an_account() {
    let domains = format!("{BOTH},cloudflare:lab.example.org");
    let exclude = "cloudflare:admin.example.org,pihole:*.wan.example.org";
    let (mut settings, _) = load(&domains, exclude).expect("valid");

    for (name, expected) in [
        ("a.lab.example.org", "cloudflare public false"),
        ("admin.example.org", "pihole 192.168.1.2 false"),
        ("a.wan.example.org", "cloudflare public true"),
    ] {
        assert_eq!(records(&mut settings, name, &[]), [expected], "{name}");
    }

    let errors = load(BOTH, "duckdns:admin.example.org").expect_err("no such entry");
    assert!(errors[0].contains("has no entry for `admin.example.org` at `duckdns`"), "{errors:?}");
}

#[test]
fn no_entry_or_option_is_ignored_without_a_note() {
    for (domains, note) in [
        ("cloudflare:example.org,pihole:example.org", "`pihole` gets no records"),
        ("cloudflare:example.org,cloudflare:example.org?proxied=true", "is listed twice"),
        ("cloudflare:example.org?comment=dynflare", "the option `comment` has no effect"),
    ] {
        let (mut settings, notes) = load(domains, "").expect("valid");
        assert!(notes.iter().any(|text| text.contains(note)), "{notes:?}");
        assert_eq!(records(&mut settings, "app.example.org", &[]), ["cloudflare public false"]);
    }

    let (_, notes) = load("pihole:example.org?ttl=300", "").expect("valid");
    assert!(notes[0].contains("the option `ttl` has no effect"), "{notes:?}");

    let errors = load("cloudflare:example.org?proxyed=true", "").expect_err("a typing error");
    assert!(errors[0].contains("unknown option `proxyed`"), "{errors:?}");
}
