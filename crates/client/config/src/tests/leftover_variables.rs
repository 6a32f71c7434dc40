//! Tests of variables without an effect: those that remain from another client's container, and
//! those that lack Dynflare's prefix.

use super::*;

const TOKEN: (&str, &str) = ("CLOUDFLARE_API_TOKEN", "test-token");

/// The variables that the notes name.
fn named(notes: &[ConfigNotice]) -> Vec<&str> {
    notes.iter().filter_map(|note| note.message().strip_prefix('$')?.split(' ').next()).collect()
}

#[test]
fn swapping_only_the_image_names_each_variable_and_its_replacement() {
    let (settings, notes) = good(from_world([
        TOKEN,
        ("DOMAINS", "home.example.com,www.example.com"),
        ("PROXIED", "true"),
        ("IP6_PROVIDER", "none"),
    ]));
    assert_eq!(named(&notes), ["DOMAINS", "PROXIED", "IP6_PROVIDER"]);
    assert_eq!(notes[0].hint(), Some("list the hostnames in RECORDS"));
    assert!(
        settings
            .no_records()
            .hint()
            .is_some_and(|hint| hint.starts_with("replace the environment variables"))
    );
    let oznu =
        [("API_KEY", "s3cret"), ("ZONE", "example.com"), ("SUBDOMAIN", "home"), ("RRTYPE", "AAAA")];
    let (_, notes) = good(from_world(oznu));
    assert_eq!(named(&notes), ["ZONE", "SUBDOMAIN", "RRTYPE", "API_KEY"]);
    assert!(!format!("{notes:?}").contains("s3cret"));
    let (_, notes) = good(from_world([("CONFIG", "{\"settings\": []}"), ("PERIOD", "5m")]));
    assert_eq!(named(&notes), ["CONFIG", "PERIOD"]);
}

#[test]
fn a_variable_that_would_have_changed_a_record_is_reported_before_any_change() {
    let (_, notes) = good(from_world([
        TOKEN,
        ("RECORDS", "home.example.com"),
        ("PROXIED", "true"),
        ("TTL", "300"),
    ]));
    assert_eq!(named(&notes), ["PROXIED", "TTL"]);
    assert!(notes.iter().all(|note| note.precedes_changes));
    assert!(
        notes[0].hint().as_ref().is_some_and(|hint| hint.contains("`?proxied=true`")),
        "{notes:?}"
    );
}

#[test]
fn variables_of_other_programs_and_referenced_ones_are_not_reported() {
    assert_eq!(good(from_world([("TOKEN", "a"), ("API_KEY", "b"), ("CONFIG", "debug")])).1, []);
    let file = "version = 1\n[notify.healthchecks]\nping_url = \"env:HEALTHCHECKS\"\n";
    let world = [("HEALTHCHECKS", "https://example.org/ping")];
    assert_eq!(
        good(Case { file, world, arguments: &[], secrets: SecretsToRead::None }.load()).1,
        []
    );
}

#[test]
fn cloudflares_proxy_is_not_mistaken_for_an_http_proxy() {
    for (name, value, hint) in [
        ("DYNFLARE_PROXIED", "true", "`?proxied=true`"),
        ("DYNFLARE_PROXY", "true", "`?proxied=true`"),
        ("DYNFLARE_PROXY", "Off", "or `none`"),
        ("DYNFLARE_TAGS", "a", "`?tags=…`"),
        ("DYNFLARE_DOMAINS", "home.example.com", "in RECORDS"),
    ] {
        let errors = from_world([(name, value)]).expect_err(name);
        assert!(errors[0].hint().as_ref().is_some_and(|text| text.contains(hint)), "{errors:?}");
    }
    for line in ["proxy = true", "proxy = \"yes\"", "[providers.cloudflare]\nproxy = \"false\""] {
        assert!(rendered(&format!("version = 1\n{line}\n")).contains("`?proxied=true`"), "{line}");
    }
}

#[test]
fn a_setting_without_the_prefix_is_reported_before_any_change() {
    let (settings, notes) =
        good(from_world([TOKEN, ("RECORDS", "home.example.com"), ("UPDATE_UNLISTED", "true")]));

    assert!(!settings.general.update_unlisted.value);
    assert_eq!(named(&notes), ["UPDATE_UNLISTED"]);
    assert_eq!(
        notes[0].hint(),
        Some("if it is meant for Dynflare, rename it to DYNFLARE_UPDATE_UNLISTED")
    );
    assert!(notes[0].precedes_changes);
}

#[test]
fn a_name_without_the_prefix_is_not_reported_if_it_may_have_another_purpose() {
    let common = [("INTERVAL", "5m"), ("STATE_DIR", "/data"), ("NOTIFY", "ntfy://s3cret")];
    assert_eq!(good(from_world(common)).1, []);
    assert_eq!(good(from_world([("ALLOW_VPN", "true"), ("DYNFLARE_ALLOW_VPN", "true")])).1, []);

    let [interval, _, notify] = common;
    let (_, notes) = good(from_world([interval, notify, ("DYNFLARE_IN_CONTAINER", "true")]));
    assert_eq!(named(&notes), ["INTERVAL", "NOTIFY"]);
    assert!(!format!("{notes:?}").contains("s3cret"));
}
