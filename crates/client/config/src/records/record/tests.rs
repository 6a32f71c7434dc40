//! Tests of valid and invalid records, with the exact error messages.

use super::*;
use crate::values::diagnostic::ColourMode;
use crate::values::origin::{ConfigInput, ConfigText};
use dynflare_core::address::DetectedAddress;
use dynflare_core::desired::{AgreedAddresses, DesiredRrSetOutcome};

fn given(text: &str) -> LocatedValue {
    let source = ConfigText::new(ConfigInput::Variable("RECORDS".into()), text);
    LocatedValue::new_untyped(text, ConfigLocation::new(&source, 0..text.len()))
}

fn wishes(text: &str) -> Vec<RecordSettings> {
    parse_record_settings(&given(text), &[], &OwnerMark::unnamed())
        .unwrap_or_else(|errors| panic!("{text}: {}", errors[0].render(ColourMode::Never)))
}

fn mistakes(text: &str) -> String {
    let errors = parse_record_settings(&given(text), &[], &OwnerMark::unnamed()).expect_err(text);
    errors.iter().map(|error| error.render(ColourMode::Never)).collect::<Vec<_>>().join("\n")
}

/// The values of a record on a machine with one address of each family.
fn values(record: &RecordSettings) -> Vec<String> {
    let address = |text: &str| DetectedAddress::Address(text.parse().expect("a literal address"));
    match record
        .template
        .derive(&AgreedAddresses::new(address("192.0.2.1"), address("2001:db8::ffff")))
    {
        DesiredRrSetOutcome::Desired(desired) => desired.values,
        second @ (DesiredRrSetOutcome::Unknown(_) | DesiredRrSetOutcome::Absent(_)) => {
            panic!("{second:?}")
        }
    }
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a literal name")
}

#[test]
fn accepts_a_record_of_the_original_program() {
    let record = wishes("cloudflare:example.com:A:example-subdomain").remove(0);
    assert_eq!(record.account, "cloudflare");
    assert_eq!(record.zone, Some(name("example.com")));
    assert_eq!(record.key().name, name("example-subdomain.example.com"));
    assert_eq!(record.key().rtype, RecordType::A);
    assert_eq!(record.family_requirement, FamilyRequirement::Required);
    assert_eq!(record.attributes, RecordAttributes::default());
    assert_eq!(record.location.origin().to_string(), "$RECORDS");
    assert_eq!(record.text, "cloudflare:example.com:A:example-subdomain");
}

#[test]
fn a_and_aaaa_become_two_optional_records() {
    for text in ["home:example.org:A+AAAA:@?host_id=::5", "home:example.org:aaaa+a:@?host_id=::5"] {
        let both = wishes(text);
        assert_eq!(
            both.iter().map(|wish| wish.key().rtype).collect::<Vec<_>>(),
            [RecordType::A, RecordType::Aaaa]
        );
        assert!(both.iter().all(|wish| wish.family_requirement == FamilyRequirement::IfPresent));
        assert_eq!(values(&both[0]), ["192.0.2.1"]);
        assert_eq!(values(&both[1]), ["2001:db8::5"]);
    }
}

#[test]
fn a_name_means_both_address_types_in_the_zone_that_contains_it() {
    for (text, account, expected) in [
        ("home.example.org", "", "home.example.org"),
        ("Home.Example.org.", "", "home.example.org"),
        ("*.example.org", "", "*.example.org"),
        ("bücher.example", "", "xn--bcher-kva.example"),
        ("例え。example", "", "xn--r8jz45g.example"),
        (" work : home.example.org ", "work", "home.example.org"),
    ] {
        let records = wishes(text);
        let types: Vec<RecordType> = records.iter().map(|record| record.key().rtype).collect();
        assert_eq!(types, [RecordType::A, RecordType::Aaaa], "{text}");
        for record in records {
            assert_eq!((record.account.as_str(), &record.zone), (account, &None), "{text}");
            assert_eq!(record.key().name, name(expected), "{text}");
            assert_eq!(record.family_requirement, FamilyRequirement::IfPresent, "{text}");
            assert_eq!(record.text, text);
        }
    }
    let (short, long) =
        (wishes("c:home.example.org?ttl=60"), wishes("c:auto:A+AAAA:home.example.org?ttl=60"));
    assert!(short.iter().zip(&long).all(|(short, long)| short.is_equivalent(long)));
}

#[test]
fn names_in_records_are_normalised() {
    for (text, zone, expected) in [
        ("c:Example.COM.:A:Home.Example.COM.", Some("example.com"), "home.example.com"),
        ("c:example.com:A:@", Some("example.com"), "example.com"),
        ("c:example.com:A:*.example.com", Some("example.com"), "*.example.com"),
        ("c:example.com:A:*.sub", Some("example.com"), "*.sub.example.com"),
        ("c:bücher.example:A:www", Some("xn--bcher-kva.example"), "www.xn--bcher-kva.example"),
        (
            "c:bücher.example:A:bücher.example",
            Some("xn--bcher-kva.example"),
            "xn--bcher-kva.example",
        ),
        ("c:auto:A:Home.example.org", None, "home.example.org"),
        (" c : example.org : A : home ", Some("example.org"), "home.example.org"),
    ] {
        let record = wishes(text).remove(0);
        assert_eq!(record.zone, zone.map(name), "{text}");
        assert_eq!(record.key().name, name(expected), "{text}");
    }
}

#[test]
fn options_are_form_encoded() {
    let record = wishes(
        "c:example.org:TXT:@?content=v=spf1 ip4:{ipv4} \
         -all&content=a%26b+c&ttl=300&comment=by+dynflare&tags=b,a%2Cc&enforce=yes&zone_id=0123",
    )
    .remove(0);
    assert_eq!(values(&record), ["\"a&b c\"", "\"v=spf1 ip4:192.0.2.1 -all\""]);
    assert_eq!(record.attributes.ttl, Some(300));
    assert_eq!(record.attributes.comment.as_deref(), Some("by dynflare"));
    assert_eq!(record.attributes.tags, Some(vec!["a,c".to_owned(), "b".to_owned()]));
    assert!(format!("{:?}", record.template).contains("Correct"));
    assert_eq!(record.zone_id.as_deref(), Some("0123"));
    let record = wishes(
        "c:example.org:AAAA:nas?host_id=::1,mac(02:00:5e:00:53:01)&host_id=::2&prefix_len=56",
    );
    assert_eq!(values(&record[0]), ["2001:db8::1", "2001:db8::2", "2001:db8::5eff:fe00:5301"]);
    let record = wishes("c:example.org:A:home?proxied=false").remove(0);
    assert_eq!(record.attributes.proxied, Some(false));
}

#[test]
fn the_target_of_a_record_can_be_an_internationalised_name() {
    for (rtype, prefix) in [("CNAME", ""), ("MX", "10+"), ("SRV", "0+5+443+"), ("HTTPS", "1+")] {
        let of = |name: &str| wishes(&format!("c:example.org:{rtype}:home?content={prefix}{name}"));
        assert!(
            of("b%C3%BCcher.example")[0].is_equivalent(&of("xn--bcher-kva.example")[0]),
            "{rtype}"
        );
    }
}

#[test]
fn recognises_equal_records_in_different_notations() {
    let (first, second) =
        (wishes("c:example.org:A:home"), wishes("c:Example.org:a:home.example.org"));
    assert!(first[0].is_equivalent(&second[0]));
    assert!(
        !wishes("c:a.example.org")[0].is_equivalent(&wishes("c:a.example.org?confirm=false")[0])
    );
    assert!(!first[0].is_equivalent(&wishes("c:example.org:A:home?ttl=60")[0]));
}

#[test]
fn shows_all_errors_of_a_record_at_once() {
    let expected = "\
error: invalid zone: a label between two dots is empty
  --> $RECORDS
   | c:example..org:AAAAA:home?tll=3&proxied=maybe&ttl=-1
   |   ^^^^^^^^^^^^
error: unsupported record type `AAAAA`
  --> $RECORDS
   | c:example..org:AAAAA:home?tll=3&proxied=maybe&ttl=-1
   |                ^^^^^
  hint: did you mean `AAAA`?
error: unknown option `tll`
  --> $RECORDS
   | c:example..org:AAAAA:home?tll=3&proxied=maybe&ttl=-1
   |                           ^^^
  hint: did you mean `ttl`?
error: `proxied`: expected `true`, `false` or `new`, found `maybe`
  --> $RECORDS
   | c:example..org:AAAAA:home?tll=3&proxied=maybe&ttl=-1
   |                                         ^^^^^
error: `ttl`: expected a number from 0 to 2147483647, found -1
  --> $RECORDS
   | c:example..org:AAAAA:home?tll=3&proxied=maybe&ttl=-1
   |                                                   ^^";
    assert_eq!(mistakes("c:example..org:AAAAA:home?tll=3&proxied=maybe&ttl=-1"), expected);
}

/// Record, message, marked text, hint (empty: none).
const BAD: &[(&str, &str, &str, &str)] = &[
    ("", "the record is empty", "", NAME_HINT),
    ("home", "this is not a full hostname", "home", NAME_HINT),
    ("*", "this is not a full hostname", "*", WILDCARD_HINT),
    ("c:auto:A:*", "the zone `auto` requires a full hostname, found `*`", "*", WILDCARD_HINT),
    ("203.0.113.7", "`203.0.113.7` is an IP address, not a hostname", "203.0.113.7", NAME_HINT),
    (
        "a.example.org b.example.org",
        "invalid hostname: the character ' ' is not allowed in a name",
        "a.example.org b.example.org",
        "write each hostname as a separate record",
    ),
    (":home.example.org", "the provider is empty", "", FORMAT_HINT),
    (
        "https://home.example.org",
        "this is a URL, not a hostname",
        "https://home.example.org",
        "write only the hostname: `home.example.org`",
    ),
    ("c:home", "expected four fields separated by colons, found 2", "c:home", FORMAT_HINT),
    (
        "AAAA:home.example.org",
        "expected four fields separated by colons, found 2",
        "AAAA:home.example.org",
        FORMAT_HINT,
    ),
    (
        "home.example.org?zone_id=0",
        "`zone_id` requires the name of the zone",
        "zone_id",
        FORMAT_HINT,
    ),
    (
        "home.example.org?content={ipv4}",
        "`content` cannot be used with two types",
        "content",
        "add a separate record for each type",
    ),
    (
        "c:example.org:A",
        "expected four fields separated by colons, found 3",
        "c:example.org:A",
        FORMAT_HINT,
    ),
    (
        "c:example.org:A:a:b",
        "expected four fields separated by colons, found 5",
        "c:example.org:A:a:b",
        FORMAT_HINT,
    ),
    (":example.org:A:a", "the provider is empty", "", FORMAT_HINT),
    ("c::A:a", "the zone is empty", "", "write the zone, or `auto` to look it up at the provider"),
    (
        "c:*.example.org:A:a",
        "a zone cannot be a wildcard",
        "*.example.org",
        "write the wildcard in the last field, the hostname",
    ),
    (
        "c:exa mple.org:A:a",
        "invalid zone: the character ' ' is not allowed in a name",
        "exa mple.org",
        "",
    ),
    (
        "c:example.org::a",
        "the record type is empty",
        "",
        "supported types are A, AAAA, CAA, CNAME, HTTPS, MX, SRV, SVCB, TXT and `A+AAAA`",
    ),
    (
        "c:example.org:PTR:a",
        "unsupported record type `PTR`",
        "PTR",
        "supported types are A, AAAA, CAA, CNAME, HTTPS, MX, SRV, SVCB, TXT and `A+AAAA`",
    ),
    ("c:example.org:A+AAAAA:a", "unsupported record type `AAAAA`", "AAAAA", "did you mean `AAAA`?"),
    (
        "c:example.org:A+TXT:a",
        "the types `A+TXT` cannot be combined",
        "A+TXT",
        "only `A+AAAA` is supported; add a separate record for each other type",
    ),
    ("c:example.org:A:", "the hostname is empty", "", "write `@` for the zone itself"),
    ("c:example.org:A:a..b", "invalid hostname: a label between two dots is empty", "a..b", ""),
    (
        "c:example.org:A:a.*",
        "invalid hostname: `*` is only allowed as the whole first label",
        "a.*",
        "",
    ),
    (
        "c:example.org:A:a.example.com.",
        "`a.example.com.` is not in the zone `example.org`",
        "a.example.com.",
        "",
    ),
    (
        "c:auto:A:home",
        "the zone `auto` requires a full hostname, found `home`",
        "home",
        "write the full hostname, such as `home.example.org`",
    ),
    (
        "c:auto:A:@",
        "the zone `auto` requires a full hostname, found `@`",
        "@",
        "write the full hostname, such as `home.example.org`",
    ),
    ("c:example.org:A:a?ttl", "the option `ttl` has no value", "ttl", "write `ttl=…`"),
    ("c:example.org:A:a?ttl=", "`ttl`: expected a whole number, found ``", "", ""),
    ("c:example.org:A:a?ttl=5x", "`ttl`: expected a whole number, found `5x`", "5x", ""),
    ("c:example.org:A:a?ttl=1&ttl=2", "the option `ttl` is set twice", "ttl", ""),
    ("c:example.org:A:a?proxy=true", "unknown option `proxy`", "proxy", "did you mean `proxied`?"),
    (
        "c:example.org:A:a?colour=red",
        "unknown option `colour`",
        "colour",
        "valid options are `comment`, `confirm`, `content`, `enforce`, `host_id`, `on_no_address`, \
         `on_stop`, `paused`, `prefix_len`, `proxied`, `refresh_after`, `source`, `tags`, `ttl`, \
         `uplink` and `zone_id`",
    ),
    (
        "c:auto:A:a.example.org?zone_id=0123",
        "`zone_id` cannot be used with the zone `auto`",
        "zone_id",
        "replace `auto` with the name of the zone",
    ),
    ("c:example.org:A:a?zone_id=", "`zone_id`: the value is empty", "", ""),
    (
        "c:example.org:A:a?comment=a%0Ab",
        "`comment`: a comment cannot contain line breaks or control characters",
        "a%0Ab",
        "",
    ),
    (
        "c:example.org:AAAA:a?host_id=::1,0.0.0.1",
        "`host_id`: expected a host id such as ::1234 or mac(02:00:5e:00:53:01)",
        "0.0.0.1",
        "",
    ),
    (
        "c:example.org:AAAA:a?host_id=2001:db8::1",
        "host id 2001:db8::1: the host id has bits set inside the prefix",
        "host_id",
        "",
    ),
    (
        "c:example.org:A:a?host_id=::1",
        "`host_id` is only supported for AAAA records",
        "host_id",
        "",
    ),
    (
        "c:example.org:TXT:a?content={ipv4}&host_id=::1",
        "a host id is set, but the content does not use {ipv6}",
        "host_id",
        "",
    ),
    (
        "c:example.org:TXT:a?content=ip4:{ipv5}",
        "`content`: \"ipv5\" is not a placeholder (use {ipv4} or {ipv6}, or write `{{` and `}}` \
         for braces)",
        "{ipv5}",
        "",
    ),
    (
        "c:example.org:A:a?content=ns1.example.org",
        "the content is not a valid address for this record type",
        "ns1.example.org",
        "",
    ),
    ("c:example.org:TXT:a?content=", "`content`: the content is empty", "", ""),
    (
        "c:example.org:A:a?comment=mine",
        "the comment must contain `dynflare` to mark the record as managed",
        "comment",
        "",
    ),
    (
        "c:example.org:AAAA:a?host_id=::1&prefix_len=128",
        "`prefix_len`: expected a number from 1 to 127, found 128",
        "128",
        "",
    ),
    ("c:example.org:AAAA:a?prefix_len=56", "`prefix_len` requires `host_id`", "prefix_len", ""),
    (
        "c:example.org:TXT:a",
        "a record of type TXT requires the option `content`",
        "TXT",
        "add it, for example `?content=v=spf1 ip4:{ipv4} -all`",
    ),
    (
        "c:example.org:A+AAAA:a?content={ipv4}",
        "`content` cannot be used with two types",
        "content",
        "add a separate record for each type",
    ),
];

#[test]
fn every_invalid_record_has_a_message_a_location_and_a_hint() {
    for (text, message, underlined, hint) in BAD {
        let errors =
            parse_record_settings(&given(text), &[], &OwnerMark::unnamed()).expect_err(text);
        let [error] = errors.as_slice() else { panic!("{text}: {errors:#?}") };
        let location = error.location.as_ref().expect("a record has a place");
        assert_eq!(error.message(), *message, "{text}");
        assert_eq!(&location.config_text().shown()[location.shown_range()], *underlined, "{text}");
        assert_eq!(error.hint().unwrap_or_default(), *hint, "{text}");
    }
}
