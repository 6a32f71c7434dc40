//! Tests of the calls and refusals for a list of updates.

use super::*;
use dynflare_core::record::{RecordType, RrSetKey};

fn definition(more: &str) -> UpdateUrlDefinition {
    let text = format!(
        r#"
id = "mine"
name = "Mine"
docs = "https://example.com/api"
verified = "documentation"
like = "dyndns2"
url = "https://example.com/update"
{more}
"#
    );
    UpdateUrlDefinition::parse(&text).unwrap_or_else(|errors| panic!("{errors:?}"))
}

fn step(name: &str, value: &str, beside: &str) -> PushUpdate {
    let rtype = if value.contains(':') || value == "6" { RecordType::Aaaa } else { RecordType::A };
    let values =
        |text: &str| text.split(' ').filter(|value| value.len() > 1).map(str::to_owned).collect();
    PushUpdate {
        zone: Some(DomainName::parse("example.org").expect("a name")),
        key: RrSetKey { name: DomainName::parse(name).expect("a name"), rtype },
        values: values(value),
        other_family_values: values(beside),
    }
}

/// The calls as text: names and addresses, with `!` for removals, followed by the refusals.
fn shown(more: &str, steps: &[PushUpdate]) -> Vec<String> {
    let definition = definition(more);
    let (calls, refusals) = plan(&definition, &definition.variants[0], steps);
    let text = |call: UpdateUrlCall| {
        let names: Vec<String> =
            call.names.iter().map(|(name, steps)| format!("{name}{steps:?}")).collect();
        let addresses: Vec<String> = [call.ipv4, call.ipv6].into_iter().flatten().collect();
        let kind = if call.kind == UpdateUrlCallKind::Offline { "!" } else { "" };
        format!("{kind}{} {}", names.join(","), addresses.join(","))
    };
    let refusals =
        refusals.into_iter().map(|(index, error)| format!("{index}: {}", error.fault.what));
    calls.into_iter().map(text).chain(refusals).collect()
}

#[test]
fn sends_one_call_per_family_unless_a_call_takes_both() {
    let both = [step("a.example.org", "192.0.2.1", ""), step("a.example.org", "2001:db8::1", "")];
    assert_eq!(
        shown("per_call = \"one-family\"", &both),
        ["a.example.org[0] 192.0.2.1", "a.example.org[1] 2001:db8::1"]
    );
    for more in ["per_call = \"both-families\"", "per_call = \"whole-name\"", ""] {
        assert_eq!(shown(more, &both), ["a.example.org[0, 1] 192.0.2.1,2001:db8::1"], "{more}");
    }
}

#[test]
fn includes_the_known_other_address_if_the_call_replaces_both() {
    let known = [step("a.example.org", "192.0.2.1", "2001:db8::9")];
    assert_eq!(shown("per_call = \"one-family\"", &known), ["a.example.org[0] 192.0.2.1"]);
    assert_eq!(shown("per_call = \"both-families\"", &known), ["a.example.org[0] 192.0.2.1"]);
    assert_eq!(
        shown("per_call = \"whole-name\"", &known),
        ["a.example.org[0] 192.0.2.1,2001:db8::9"]
    );
    let unknown = [step("a.example.org", "192.0.2.1", "")];
    assert_eq!(shown("per_call = \"whole-name\"", &unknown), ["a.example.org[0] 192.0.2.1"]);
}

#[test]
fn refuses_names_outside_the_zones_of_the_provider() {
    let more = "zones = [\"example.net\"]\nquery = [[\"domain\", \"{host}\"], [\"ip\", \"{ip}\"]]";
    assert_eq!(
        shown(more, &[step("a.example.net", "192.0.2.1", "")]),
        ["a.example.net[0] 192.0.2.1"]
    );
    assert_eq!(
        shown(more, &[step("a.example.org", "192.0.2.1", "")]),
        ["0: Mine does not support hostnames outside example.net"]
    );
}

#[test]
fn combines_names_with_equal_addresses_up_to_the_limit() {
    let steps = ["a", "b", "c"].map(|name| step(&format!("{name}.example.org"), "192.0.2.1", ""));
    assert_eq!(
        shown("limits = { hosts = 2 }", &steps),
        ["a.example.org[0],b.example.org[1] 192.0.2.1", "c.example.org[2] 192.0.2.1"]
    );
    let differ = [step("a.example.org", "192.0.2.1", ""), step("b.example.org", "192.0.2.2", "")];
    assert_eq!(
        shown("limits = { hosts = 2 }", &differ),
        ["a.example.org[0] 192.0.2.1", "b.example.org[1] 192.0.2.2"]
    );
}

#[test]
fn omits_the_removed_address_if_the_call_replaces_both() {
    let gone = [step("a.example.org", "6", "192.0.2.1")];
    assert_eq!(shown("per_call = \"whole-name\"", &gone), ["a.example.org[0] 192.0.2.1"]);
    assert_eq!(shown("per_call = \"one-family\"", &gone), ["0: Mine cannot remove IP addresses"]);
}

#[test]
fn refuses_to_remove_one_address_if_the_call_removes_both() {
    let offline = "per_call = \"one-family\"\n\
                   offline = { query = [[\"hostname\", \"{fqdn}\"], [\"offline\", \"YES\"]], \
                   families = \"both\" }";
    let one = [step("a.example.org", "6", "192.0.2.1")];
    assert_eq!(
        shown(offline, &one),
        ["0: Mine can only remove both IP addresses of a hostname together, and the IPv4 address \
          is still needed"]
    );
    let both = [step("a.example.org", "4", ""), step("a.example.org", "6", "")];
    assert_eq!(shown(offline, &both), ["!a.example.org[0, 1] "]);
}

#[test]
fn sends_an_address_although_the_other_one_cannot_be_removed() {
    let steps = [step("a.example.org", "192.0.2.2", ""), step("a.example.org", "6", "")];
    assert_eq!(
        shown("per_call = \"both-families\"", &steps),
        ["a.example.org[0] 192.0.2.2", "1: Mine cannot remove IP addresses"]
    );
}

#[test]
fn removes_only_the_families_that_the_provider_can_remove() {
    let offline = "per_call = \"both-families\"\n\
                   offline = { query = [[\"hostname\", \"{fqdn}\"], [\"myip\", \"-\"]], \
                   families = \"ipv4\" }";
    assert_eq!(shown(offline, &[step("a.example.org", "4", "")]), ["!a.example.org[0] "]);
    assert_eq!(
        shown(offline, &[step("a.example.org", "6", "")]),
        ["0: Mine cannot remove IPv6 addresses"]
    );
}

#[test]
fn one_request_sets_a_name_and_its_wildcard() {
    let steps = ["*.a", "a", "b"].map(|name| step(&format!("{name}.example.org"), "192.0.2.1", ""));
    assert_eq!(
        shown("wildcard = [[\"wildcard\", \"ON\"]]", &steps),
        ["*.a.example.org[0],a.example.org[1] 192.0.2.1", "b.example.org[2] 192.0.2.1"]
    );
}

#[test]
fn combines_only_names_of_the_same_zone_if_the_provider_requires_it() {
    let limits = "limits = { hosts = 9, one_zone = true, public_zones = [\"example.org\"] }";
    let steps = ["a", "x.a", "b"].map(|name| step(&format!("{name}.example.org"), "192.0.2.1", ""));
    assert_eq!(
        shown(limits, &steps),
        ["a.example.org[0],x.a.example.org[1] 192.0.2.1", "b.example.org[2] 192.0.2.1"]
    );
    let unknown = steps.clone().map(|step| PushUpdate { zone: None, ..step });
    assert_eq!(shown(limits, &unknown), shown(limits, &steps), "the zone is guessed");
}

#[test]
fn sends_nothing_to_a_provider_that_was_shut_down() {
    assert_eq!(
        shown("closed = \"1 May 2024\"", &[step("a.example.org", "192.0.2.1", "")]),
        ["0: Mine was shut down on 1 May 2024"]
    );
}

#[test]
fn sends_nothing_for_two_records_with_credentials_for_one() {
    let both = [step("a.example.org", "192.0.2.1", ""), step("a.example.org", "2001:db8::1", "")];
    let limited = "scope = \"record\"\nper_call = \"one-family\"";
    let refusal = "these credentials are for one record only: configure a separate account for \
                   each record";
    assert_eq!(shown(limited, &both), [format!("0: {refusal}"), format!("1: {refusal}")]);
    assert_eq!(shown(limited, &both[..1]), ["a.example.org[0] 192.0.2.1"]);
}

#[test]
fn refuses_unsupported_updates_before_sending() {
    let wildcard = [step("*.example.org", "192.0.2.1", "")];
    assert_eq!(shown("", &wildcard), ["0: Mine does not support wildcard hostnames"]);
    assert_eq!(shown("wildcard = \"as-is\"", &wildcard), ["*.example.org[0] 192.0.2.1"]);
    let v6 = [step("a.example.org", "2001:db8::1", "")];
    assert_eq!(shown("families = [\"ipv4\"]", &v6), ["0: Mine does not support AAAA records"]);
    let two = [step("a.example.org", "192.0.2.1 192.0.2.2", "")];
    assert_eq!(
        shown("", &two),
        ["0: Mine supports one IP address per hostname, but this record has 2"]
    );
}
