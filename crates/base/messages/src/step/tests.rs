//! The words of steps whose details the tests with the real program do not reach.

use super::*;

const NAME: &str = "home.example.org";

fn listed(entry: &str) -> StepHostname {
    StepHostname { name: NAME.into(), account: Some("cf".into()), entry: Some(entry.into()) }
}

fn words(step: &HintStep, variable: &str) -> String {
    step.words(&RecordListKind::Variable(variable.into()))
}

#[test]
fn the_entry_to_copy_keeps_all_other_options() {
    for (written, key, value, expected) in [
        (NAME, "ttl", "60", "home.example.org?ttl=60"),
        ("cf:example.org:A:home?ttl=9&confirm=no", "ttl", "60", "A:home?confirm=no&ttl=60"),
        ("home.example.org?proxied=true", "proxied", "false", "?proxied=false&enforce=true"),
        ("home.example.org?ttl=60", "type", "AAAA", "cf:auto:AAAA:home.example.org?ttl=60"),
        ("cf:example.org:A+AAAA:home?host_id=::1&ttl=60", "type", "A", "example.org:A:home?ttl=60"),
    ] {
        let step = words(&HintStep::set(listed(written), key, value), "RECORDS");
        assert!(step.ends_with(&format!("{expected}`")), "{step}");
    }
}

#[test]
fn a_terminal_gets_a_command_and_the_web_ui_the_same_change() {
    let step = HintStep::Enforce(
        listed("home.example.org?enforce=false&comment=a b"),
        vec![("comment", "a b".into())],
    );
    let hint = step.hint_for("to apply it", &RecordListKind::File);

    assert_eq!(
        &*hint,
        "to apply it, run `dynflare set cf:home.example.org comment='a b'`, or write the record as \
         `home.example.org?comment=a b&enforce=true`"
    );
    assert_eq!(hint.action(), Some(&HintAction::set("cf:home.example.org", "comment", "a b")));
}

#[test]
fn another_client_only_gets_the_hostnames_and_types_of_new_entries() {
    for (variable, entries, expected) in [
        (
            "IP4_DOMAINS",
            &["cf:a.org:A:www?proxied=true", "b.org", "cf:a.org:A+AAAA:@"][..],
            "add `www.a.org` to IP4_DOMAINS, and add `b.org,a.org` to DOMAINS",
        ),
        (
            "ZONE",
            &["cf:a.org:AAAA:www"],
            "add a container like this one for www.a.org with `RRTYPE=AAAA`",
        ),
        ("SUBDOMAINS", &["a.duckdns.org", "b.duckdns.org"], "add `a,b` to SUBDOMAINS"),
    ] {
        let step = HintStep::Add(entries.iter().map(ToString::to_string).collect());
        assert_eq!(words(&step, variable), expected);
    }
}

#[test]
fn another_client_gets_the_import_for_what_its_variables_cannot_do() {
    for (variable, step) in [
        ("DOMAINS", HintStep::Add(vec!["cf:a.org:AAAA:tv?host_id=::1".into()])),
        ("DOMAINS", HintStep::set(NAME, "paused", true)),
        ("DOMAINS", HintStep::ChooseInterface),
        ("SUBDOMAINS", HintStep::Add(vec![NAME.into()])),
    ] {
        assert!(words(&step, variable).starts_with("first import your Compose file"), "{step:?}");
    }
}
