//! Tests the parser of specs and the messages about addresses.

use super::*;

fn choice(text: &str) -> AddressCriteria {
    InterfaceEngine::parse(text).expect("an interface").criteria
}

fn says(text: &str) -> String {
    InterfaceEngine::parse(text).expect_err("refused").to_string()
}

#[test]
fn parses_name_and_options() {
    assert_eq!(choice(""), AddressCriteria::default());
    assert_eq!(choice(":wlp2s0.7").name.as_deref(), Some("wlp2s0.7"));
    let prefixes = vec!["2001:db8::/32".parse().expect("a prefix")];
    let expected = AddressCriteria {
        name: Some("eth0".to_owned()),
        prefixes,
        allows_temporary: true,
        ..AddressCriteria::default()
    };
    assert_eq!(choice(":eth0?prefix=2001:db8::/32&temporary=allow"), expected);
    assert_eq!(
        choice("?prefix=2001:db8::/32&temporary=allow"),
        AddressCriteria { name: None, ..expected }
    );
    assert_eq!(choice("?all"), AddressCriteria { selects_all: true, ..AddressCriteria::default() });
}

#[test]
fn an_invalid_spec_is_rejected_with_a_hint_at_the_correct_form() {
    let name = "missing interface name; write interface:eth0, or just interface for the one with \
                the default route";
    for text in [":", ":a name", ":sixteen-letters-x", ":?prefix=2001:db8::/32"] {
        assert_eq!(says(text), name, "{text}");
    }
    assert_eq!(
        says("?prefix=2001:db8::1/32"),
        "invalid prefix `2001:db8::1/32`; use a prefix such as 2001:db8::/32"
    );
    assert_eq!(says("?temporary=yes"), "`temporary` must be allow or skip, not `yes`");
    assert_eq!(
        says("?mac=1"),
        "unknown option `mac=1` of `interface`; use all, prefix or temporary"
    );
    assert_eq!(says("?"), "unknown option `` of `interface`; use all, prefix or temporary");
}

#[test]
fn there_is_a_note_for_each_address() {
    let criteria = AddressCriteria::default();
    let filters = AddressFilters {
        allow: vec!["2001:db8::/32".parse().expect("a prefix")],
        deny: Vec::new(),
    };
    let snapshot =
        NetworkSnapshot::sample(&[("2001:db8::50/64", 0, 300), ("fe80::1/64", 0x80, u32::MAX)]);
    let selection = criteria.judge(&snapshot, Family::V6, &filters).expect("an interface");
    assert_eq!(
        notes(&selection),
        [
            "lan0: 2001:db8::50/64 selected (preferred for 300 s)",
            "lan0: fe80::1 skipped: link-local (RFC 4291) (fe80::/10)"
        ]
    );
}

#[test]
fn all_selects_every_qualifying_address_with_the_best_first() {
    let filters = AddressFilters {
        allow: vec!["2001:db8::/32".parse().expect("a prefix")],
        deny: Vec::new(),
    };
    let addresses = [
        ("2001:db8::50/64", 0, 300),
        ("2001:db8:1::50/64", 0, 600),
        ("2001:db8::7e57/64", 1, 300),
        ("fd5e::1/64", 0x80, u32::MAX),
    ];
    let selection = choice("?all")
        .judge(&NetworkSnapshot::sample(&addresses), Family::V6, &filters)
        .expect("an interface");
    assert_eq!(
        notes(&selection),
        [
            "lan0: 2001:db8:1::50/64 selected (preferred for 600 s)",
            "lan0: 2001:db8::50/64 also selected (preferred for 300 s)",
            "lan0: 2001:db8::7e57 skipped: temporary",
            "lan0: fd5e::1 skipped: unique local (RFC 4193) (fc00::/7)",
        ]
    );
}

#[test]
fn a_private_ipv4_address_does_not_mean_that_there_is_no_address() {
    let criteria = AddressCriteria::default();
    let snapshot = NetworkSnapshot::sample(&[("192.168.77.50/24", 0x80, u32::MAX)]);
    let selection =
        criteria.judge(&snapshot, Family::V4, &AddressFilters::default()).expect("an interface");
    assert!(!selection.is_certainly_none());
    let fault = no_address_fault(&selection, Family::V4);
    assert_eq!(
        fault.what,
        "lan0 has no IPv4 address to publish: 192.168.77.50: private use (RFC 1918) \
         (192.168.0.0/16)"
    );
    let hint = "behind NAT, use the router or an IP lookup service as the source; to publish \
         192.168.77.50 anyway, use `--allow 192.168.0.0/16`, or set `allow = [\"192.168.0.0/16\"]` \
         in the configuration file";
    assert_eq!(fault.hint.as_deref(), Some(hint));
}
