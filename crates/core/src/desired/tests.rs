//! Tests of record templates and the values derived from them.

use super::{
    AgreedAddresses, ContentTemplate, DesiredRrSet, DesiredRrSetOutcome, DriftPolicy, HostIdSet,
    HostIdSetError, OwnerMark, RecordTemplate, RecordTemplateError,
};
use crate::address::{DetectedAddress, Family, HostId, HostIdError};
use crate::name::DomainName;
use crate::quorum::AddressPart;
use crate::record::{RecordAttributes, RecordType, RrSetKey};
use alloc::borrow::ToOwned;
use alloc::boxed::Box;
use alloc::string::ToString;
use alloc::vec;
use alloc::vec::Vec;
use core::assert_matches;

fn key(rtype: RecordType) -> RrSetKey {
    RrSetKey { name: DomainName::parse("www.example.org").expect("a name"), rtype }
}

fn templates(texts: &[&str]) -> Vec<ContentTemplate> {
    texts.iter().map(|text| ContentTemplate::parse(text).expect("a template")).collect()
}

fn wish(rtype: RecordType, texts: &[&str]) -> RecordTemplate {
    RecordTemplate::new(key(rtype), OwnerMark::unnamed(), templates(texts)).expect("valid settings")
}

fn known(text: &str) -> DetectedAddress {
    DetectedAddress::Address(text.parse().expect("an address"))
}

fn both() -> AgreedAddresses {
    AgreedAddresses::new(known("192.0.2.1"), known("2001:db8:0:1101::99"))
}

fn derived(template: &RecordTemplate) -> DesiredRrSet {
    match template.derive(&both()) {
        DesiredRrSetOutcome::Desired(desired) => desired,
        other => panic!("everything is known: {other:?}"),
    }
}

fn hosts(ids: &[&str], length: u8) -> Result<HostIdSet, HostIdSetError> {
    HostIdSet::new(
        ids.iter().map(|id| id.parse().expect("a valid host identifier")).collect(),
        length,
    )
}

#[test]
fn an_address_record_contains_the_address_by_default() {
    assert_eq!(derived(&wish(RecordType::A, &[])).values, ["192.0.2.1"]);
    assert_eq!(derived(&wish(RecordType::Aaaa, &[])).values, ["2001:db8:0:1101::99"]);
    assert_eq!(wish(RecordType::A, &[]).families(), [Family::V4]);
    assert_eq!(wish(RecordType::Aaaa, &[]).families(), [Family::V6]);
}

#[test]
fn other_types_need_a_content() {
    for rtype in RecordType::all().filter(|rtype| rtype.family().is_none()) {
        assert_eq!(
            RecordTemplate::new(key(rtype), OwnerMark::unnamed(), vec![]),
            Err(RecordTemplateError::NoContent(rtype))
        );
        assert!(RecordTemplate::new(key(rtype), OwnerMark::unnamed(), templates(&["x"])).is_ok());
    }
}

#[test]
fn the_content_of_an_address_record_must_be_an_address() {
    let tried = |rtype, texts: &[&str]| {
        RecordTemplate::new(key(rtype), OwnerMark::unnamed(), templates(texts)).map(|_| ())
    };
    assert_eq!(tried(RecordType::A, &["{ipv4}"]), Ok(()));
    assert_eq!(tried(RecordType::A, &["{ipv4}", "198.51.100.1"]), Ok(()));
    assert_eq!(
        tried(RecordType::A, &["{ipv4}", "{ipv6}"]),
        Err(RecordTemplateError::NotAnAddress(1))
    );
    assert_eq!(tried(RecordType::A, &["www"]), Err(RecordTemplateError::NotAnAddress(0)));
    assert_eq!(tried(RecordType::Aaaa, &["{ipv4}"]), Err(RecordTemplateError::NotAnAddress(0)));
    assert_eq!(tried(RecordType::Aaaa, &["::ffff:{ipv4}"]), Ok(()));
}

#[test]
fn values_are_sorted_unique_and_in_presentation_form() {
    let a = wish(RecordType::A, &["203.0.113.1", "{ipv4}", "192.0.2.1"]);
    assert_eq!(derived(&a).values, ["192.0.2.1", "203.0.113.1"]);
    let aaaa = wish(RecordType::Aaaa, &["2001:DB8:0:0::1", "2001:db8::1"]);
    assert_eq!(derived(&aaaa).values, ["2001:db8::1"]);
    let txt = wish(RecordType::Txt, &["v=spf1 ip4:{ipv4} -all", "\"v=spf1 ip4:{ipv4} -all\""]);
    assert_eq!(derived(&txt).values, ["\"v=spf1 ip4:192.0.2.1 -all\""]);
    let https = wish(RecordType::Https, &["1 . ipv4hint={ipv4}"]);
    assert_eq!(derived(&https).values, ["1 . ipv4hint=192.0.2.1"]);
}

#[test]
fn an_unknown_family_prevents_any_result() {
    let unknown = || DetectedAddress::Unknown("too few".to_owned());
    let spf = wish(RecordType::Txt, &["ip4:{ipv4}", "ip6:{ipv6}"]);
    let derive = |v4, v6| spf.derive(&AgreedAddresses::new(v4, v6));
    assert_eq!(derive(unknown(), known("2001:db8::1")), DesiredRrSetOutcome::Unknown(Family::V4));
    assert_eq!(derive(known("192.0.2.1"), unknown()), DesiredRrSetOutcome::Unknown(Family::V6));
    assert_eq!(
        derive(DetectedAddress::NoAddress, unknown()),
        DesiredRrSetOutcome::Unknown(Family::V6)
    );
    assert_eq!(
        derive(DetectedAddress::NoAddress, known("2001:db8::1")),
        DesiredRrSetOutcome::Absent(Family::V4)
    );
    assert_eq!(
        derive(known("192.0.2.1"), DetectedAddress::NoAddress),
        DesiredRrSetOutcome::Absent(Family::V6)
    );
}

#[test]
fn a_content_without_addresses_needs_no_address() {
    let unknown = || DetectedAddress::Unknown("too few".to_owned());
    let fixed = wish(RecordType::Txt, &["hello"]);
    let DesiredRrSetOutcome::Desired(desired) =
        fixed.derive(&AgreedAddresses::new(unknown(), unknown()))
    else {
        panic!("fixed")
    };
    assert_eq!(desired.values, ["\"hello\""]);
}

#[test]
fn an_address_of_the_wrong_family_counts_as_unknown() {
    let turned = AgreedAddresses::new(known("2001:db8::1"), known("192.0.2.1"));
    for family in Family::BOTH {
        assert_matches!(turned.for_family(family), DetectedAddress::Unknown(_));
    }
    assert_eq!(wish(RecordType::A, &[]).derive(&turned), DesiredRrSetOutcome::Unknown(Family::V4));
}

#[test]
fn host_addresses_follow_the_prefix() {
    let template = wish(RecordType::Aaaa, &[])
        .with_host_ids(
            hosts(&["::3:0:0:0:1234", "mac(00:00:5e:00:53:01)", "::3:0:0:0:1234"], 56)
                .expect("hosts"),
        )
        .expect("valid settings");
    let at = |address: &str| match template
        .derive(&AgreedAddresses::new(DetectedAddress::NoAddress, known(address)))
    {
        DesiredRrSetOutcome::Desired(desired) => desired.values,
        other => panic!("IPv6 is known: {other:?}"),
    };
    let mac = "2001:db8:0:1100:200:5eff:fe00:5301";
    assert_eq!(at("2001:db8:0:1101::99"), [mac, "2001:db8:0:1103::1234"]);
    assert_eq!(
        at("2001:db8:0:2201::7"),
        ["2001:db8:0:2200:200:5eff:fe00:5301", "2001:db8:0:2203::1234"]
    );
}

#[test]
fn host_addresses_replace_the_accepted_address_in_any_content() {
    let spf = wish(RecordType::Txt, &["v=spf1 ip6:{ipv6} ip4:{ipv4} -all"])
        .with_host_ids(hosts(&["::1"], 64).expect("hosts"))
        .expect("valid settings");
    assert_eq!(derived(&spf).values, ["\"v=spf1 ip6:2001:db8:0:1101::1 ip4:192.0.2.1 -all\""]);
}

#[test]
fn hosts_need_a_known_ipv6_address() {
    let template = wish(RecordType::Aaaa, &[])
        .with_host_ids(hosts(&["::1"], 64).expect("hosts"))
        .expect("valid settings");
    let v4 = known("192.0.2.1");
    assert_eq!(
        template.derive(&AgreedAddresses::new(v4.clone(), DetectedAddress::NoAddress)),
        DesiredRrSetOutcome::Absent(Family::V6)
    );
    let unknown = DetectedAddress::Unknown("too few".to_owned());
    assert_eq!(
        template.derive(&AgreedAddresses::new(v4, unknown)),
        DesiredRrSetOutcome::Unknown(Family::V6)
    );
}

#[test]
fn refuses_unused_host_ids() {
    let hosts = hosts(&["::1"], 64).expect("hosts");
    assert_eq!(
        wish(RecordType::A, &[]).with_host_ids(hosts.clone()),
        Err(RecordTemplateError::HostsUnused)
    );
    assert_eq!(
        wish(RecordType::Aaaa, &["2001:db8::1"]).with_host_ids(hosts),
        Err(RecordTemplateError::HostsUnused)
    );
}

#[test]
fn refuses_host_ids_that_do_not_fit_the_prefix() {
    assert_eq!(hosts(&[], 64), Err(HostIdSetError::NoHost));
    assert_eq!(hosts(&["::1"], 0), Err(HostIdSetError::Length(0)));
    assert_eq!(hosts(&["::1"], 128), Err(HostIdSetError::Length(128)));
    assert!(hosts(&["::1"], 1).is_ok() && hosts(&["::1"], 127).is_ok());
    let wide: HostId = "::1:0:0:0:1".parse().expect("a valid host identifier");
    assert!(hosts(&["::1", "::1:0:0:0:1"], 63).is_ok());
    assert_eq!(
        hosts(&["::1", "::1:0:0:0:1"], 64),
        Err(HostIdSetError::Host(wide, HostIdError::Overlap))
    );
    assert!(hosts(&["mac(00:00:5e:00:53:01)"], 64).is_ok());
    let error =
        hosts(&["mac(00:00:5e:00:53:01)"], 96).expect_err("the host identifier has 64 bits");
    assert_eq!(
        error.to_string(),
        "host id ::200:5eff:fe00:5301: the host id has bits set inside the prefix"
    );
}

#[test]
fn without_values_still_recognizes_managed_content() {
    let nothing = wish(RecordType::A, &[]).empty_rrset();
    assert_eq!(nothing.values, Vec::<alloc::string::String>::new());
    assert!(nothing.matches_template("192.0.2.9") && !nothing.contains_value("192.0.2.9"));
}

#[test]
fn a_new_record_has_the_configured_comment_or_the_mark() {
    let owner = OwnerMark::of("home").expect("an owner");
    let template = RecordTemplate::new(key(RecordType::A), owner, vec![]).expect("valid settings");
    assert_eq!(derived(&template).new_comment(), "dynflare:home");
    let comment = Some("web dynflare:home".to_owned());
    let attributes = RecordAttributes { ttl: Some(60), comment, ..RecordAttributes::default() };
    let template = template
        .with_attributes(attributes.clone(), DriftPolicy::Correct)
        .expect("the comment contains the mark");
    let desired = derived(&template);
    assert_eq!((desired.attributes_of_new(), desired.on_drift), (attributes, DriftPolicy::Correct));
}

#[test]
fn a_name_has_only_one_cname_or_spf_record() {
    let tried = |rtype, texts: &[&str]| {
        RecordTemplate::new(key(rtype), OwnerMark::unnamed(), templates(texts)).map(|_| ())
    };
    let two = Err(RecordTemplateError::OnlyOne(1));
    assert_eq!(tried(RecordType::Cname, &["a.example.org", "b.example.org"]), two);
    assert_eq!(tried(RecordType::Txt, &["v=spf1 ip4:{ipv4} -all", "v=spf1 ip6:{ipv6} -all"]), two);
    assert_eq!(tried(RecordType::Cname, &["a.example.org", "A.example.org."]), Ok(()));
    assert_eq!(tried(RecordType::Mx, &["10 a.example.org", "20 b.example.org"]), Ok(()));

    let uplinks =
        ["203.0.113.9", "192.0.2.1"].map(|text| AgreedAddresses::new(known(text), known("::1")));
    let values = |rtype, text| match wish(rtype, &[text]).derive_for_uplinks(&uplinks) {
        DesiredRrSetOutcome::Desired(desired) => desired.values,
        other => panic!("everything is known: {other:?}"),
    };
    assert_eq!(values(RecordType::Cname, "{ipv4}.example.net"), ["203.0.113.9.example.net"]);
    assert_eq!(
        values(RecordType::Txt, "v=spf1 ip4:{ipv4} -all"),
        ["\"v=spf1 ip4:203.0.113.9 -all\""]
    );
    assert_eq!(values(RecordType::A, "{ipv4}"), ["192.0.2.1", "203.0.113.9"]);
}

#[test]
fn values_match_regardless_of_notation() {
    let desired = derived(&wish(RecordType::Aaaa, &[]));
    assert!(
        desired.contains_value("2001:DB8:0:1101:0:0:0:99")
            && !desired.contains_value("2001:db8:0:1101::9")
    );
    let txt = derived(&wish(RecordType::Txt, &["a b"]));
    assert!(
        txt.contains_value("a b")
            && txt.contains_value("\"a b\"")
            && txt.contains_value("\"a\" \" b\"")
            && !txt.contains_value("\"a\" \"b\"")
    );
}

#[test]
fn errors_name_what_is_missing() {
    assert_eq!(
        RecordTemplateError::NoContent(RecordType::Txt).to_string(),
        "a record of type TXT needs content"
    );
    assert_eq!(
        RecordTemplateError::CommentLacksMark(OwnerMark::unnamed()).to_string(),
        "the comment must contain `dynflare` to mark the record as managed"
    );
}

#[test]
fn host_ids_only_need_the_network() {
    let prefix = hosts(&["::3:0:0:0:1234"], 56).expect("the host identifier is valid");
    let with = wish(RecordType::Aaaa, &[]).with_host_ids(prefix).expect("the content uses IPv6");
    assert_eq!(with.needs(), [(Family::V6, AddressPart::Network(56))]);
    assert_eq!(wish(RecordType::Aaaa, &[]).needs(), [(Family::V6, AddressPart::Whole)]);
    let split = || DetectedAddress::Unknown("split".to_owned());
    let agreed =
        AgreedAddresses::new(split(), split()).with_network(56, known("2001:db8:0:1100::"));
    match with.derive(&agreed) {
        DesiredRrSetOutcome::Desired(desired) => {
            assert_eq!(desired.values, ["2001:db8:0:1103::1234"]);
        }
        other => panic!("the network is known: {other:?}"),
    }
    assert_eq!(
        wish(RecordType::Aaaa, &[]).derive(&agreed),
        DesiredRrSetOutcome::Unknown(Family::V6)
    );
    let other_length =
        AgreedAddresses::new(split(), split()).with_network(64, known("2001:db8:0:1101::"));
    assert_eq!(with.derive(&other_length), DesiredRrSetOutcome::Unknown(Family::V6));
    let none = AgreedAddresses::new(split(), known("2001:db8:0:1101::99"))
        .with_network(56, DetectedAddress::NoAddress);
    assert_eq!(with.derive(&none), DesiredRrSetOutcome::Absent(Family::V6));
}

#[test]
fn several_uplinks_are_combined_unless_one_is_unknown() {
    let by = |text: &str| AgreedAddresses::new(known(text), DetectedAddress::NoAddress);
    let silent = AgreedAddresses::new(
        DetectedAddress::Unknown("split".to_owned()),
        DetectedAddress::NoAddress,
    );
    let absent = AgreedAddresses::new(DetectedAddress::NoAddress, DetectedAddress::NoAddress);
    let template = wish(RecordType::A, &[]);
    let values = |known: &[AgreedAddresses]| match template.derive_for_uplinks(known) {
        DesiredRrSetOutcome::Desired(desired) => Ok(desired.values),
        other => Err(Box::new(other)),
    };
    assert_eq!(
        values(&[by("192.0.2.9"), by("192.0.2.1")]),
        Ok(vec!["192.0.2.1".into(), "192.0.2.9".into()])
    );
    assert_eq!(values(&[by("192.0.2.9"), by("192.0.2.9")]), Ok(vec!["192.0.2.9".into()]));
    assert_eq!(values(&[by("192.0.2.9"), absent.clone()]), Ok(vec!["192.0.2.9".into()]));
    assert_eq!(
        values(&[absent.clone(), absent]),
        Err(Box::new(DesiredRrSetOutcome::Absent(Family::V4)))
    );
    assert_eq!(
        values(&[by("192.0.2.9"), silent]),
        Err(Box::new(DesiredRrSetOutcome::Unknown(Family::V4)))
    );
}
