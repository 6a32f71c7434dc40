//! Creating, changing and deleting RRsets of every type.

use super::*;
use dynflare_record_data::canonical_rdata;

#[dynflare_testkit::test]
async fn creates_changes_and_deletes_an_rrset() {
    every_transport(async |case| {
        let name = case.name("");
        for (rtype, first, second) in [
            (RecordType::A, "198.51.100.1", "198.51.100.2"),
            (RecordType::Aaaa, "2001:db8::1", "2001:db8::2"),
        ] {
            assert_eq!(case.get(&name, rtype).await, Ok(set(&name, rtype, &[])));
            assert_eq!(case.set(&name, rtype, &[first]).await, Ok(()), "{:?}", case.server.kind());
            assert_eq!(case.get(&name, rtype).await, Ok(set(&name, rtype, &[first])));
            assert_eq!(case.set(&name, rtype, &[second]).await, Ok(()));
            assert_eq!(case.server.read(&name, rtype.as_str()), [second]);
            assert_eq!(case.server.ttl(&name, rtype.as_str()), Some(60));
            assert_eq!(case.set(&name, rtype, &[second]).await, Ok(()), "the same again");
            assert_eq!(case.server.read(&name, rtype.as_str()), [second]);
            assert_eq!(case.set(&name, rtype, &[]).await, Ok(()));
            assert_eq!(case.server.read(&name, rtype.as_str()), [""; 0]);
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn replaces_many_rrsets_together_and_reports_the_one_that_fails() {
    every_server(async |case| {
        let names: Vec<String> = (0..100).map(|number| case.name(&format!("n{number}."))).collect();
        let replace = async |expected: &[&str], value: &str| {
            let step = |name: &String| RrSetReplacement {
                expect: set(name, RecordType::A, expected),
                values: vec![value.to_owned()],
                ttl: 60,
            };
            let steps: Vec<RrSetReplacement> = names.iter().map(step).collect();
            let zone = zone("example.org");
            let replaced = RrSetAdapter::replace_all(&case.adapter, &zone, &steps);
            replaced.expect("the adapter supports it").await
        };
        assert_eq!(replace(&[], "198.51.100.1").await, vec![Ok(()); names.len()]);
        assert_eq!(case.server.read(&names[99], "A"), ["198.51.100.1"]);
        // Another client has changed one of them.
        case.server
            .change(&format!("update delete {0} A\nupdate add {0} 60 A 198.51.100.9", names[3]));
        let results = replace(&["198.51.100.1"], "198.51.100.2").await;
        let failed: Vec<usize> =
            (0..names.len()).filter(|index| results[*index].is_err()).collect();
        assert_eq!(failed, [3], "{:?}", case.server.kind());
        assert_eq!(case.server.read(&names[3], "A"), ["198.51.100.9"]);
        assert_eq!(case.server.read(&names[4], "A"), ["198.51.100.2"]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn a_different_ttl_alone_is_a_change() {
    every_server(async |case| {
        let name = case.name("");
        case.server.change(&format!("update add {name} 300 A 198.51.100.1"));
        let expect = case.get(&name, RecordType::A).await.expect("the RRset can be read");
        assert_eq!(expect.ttl, Some(300));
        assert_eq!(case.replace(expect, &["198.51.100.1"]).await, Ok(()));
        assert_eq!(case.server.ttl(&name, "A"), Some(60));
    })
    .await;
}

#[dynflare_testkit::test]
async fn supports_the_apex_and_wildcards() {
    every_transport(async |case| {
        for name in ["example.org".to_owned(), case.name("*.")] {
            assert_eq!(case.set(&name, RecordType::A, &["198.51.100.1"]).await, Ok(()), "{name}");
            assert_eq!(case.server.read(&name, "A"), ["198.51.100.1"]);
            assert_eq!(case.set(&name, RecordType::A, &[]).await, Ok(()));
            assert_eq!(case.server.read(&name, "A"), [""; 0]);
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn reads_values_of_every_type_as_they_were_written() {
    let table = [
        (RecordType::A, "198.51.100.7"),
        (RecordType::Aaaa, "2001:db8::7"),
        (RecordType::Caa, "0 issue ca.example.org"),
        (RecordType::Cname, "www.example.org"),
        (RecordType::Https, "1 . alpn=h2,h3 ipv4hint=198.51.100.7 ipv6hint=2001:db8::7"),
        (RecordType::Mx, "10 mail.example.com"),
        (RecordType::Srv, "0 5 5060 sip.example.com"),
        (RecordType::Svcb, "1 svc.example.org port=8443"),
        (RecordType::Txt, "v=spf1 ip4:198.51.100.7 -all"),
        (RecordType::Txt, "\"two\" \"strings; \\\" and \\\\\""),
        (RecordType::Txt, "b\u{fc}cher"),
    ];
    every_server(async |case| {
        for (number, (rtype, text)) in table.into_iter().enumerate() {
            let name = case.name(&format!("t{number}."));
            let text = canonical_rdata(rtype, text).expect("a valid value");
            assert_eq!(
                case.set(&name, rtype, &[&text]).await,
                Ok(()),
                "{:?} {rtype} {text}",
                case.server.kind()
            );
            assert_eq!(
                case.get(&name, rtype).await,
                Ok(set(&name, rtype, &[&text])),
                "{:?}",
                case.server.kind()
            );
            // The prerequisite of the deletion must match the existing data exactly.
            assert_eq!(
                case.set(&name, rtype, &[]).await,
                Ok(()),
                "{:?} {rtype} {text}",
                case.server.kind()
            );
            assert_eq!(case.server.read(&name, rtype.as_str()), [""; 0]);
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn keeps_other_values_of_the_rrset() {
    every_transport(async |case| {
        let name = case.name("");
        case.server.change(&format!(
            "update add {name} 60 A 192.0.2.1\nupdate add {name} 60 A 198.51.100.1"
        ));
        let expect = case.get(&name, RecordType::A).await.expect("the RRset can be read");
        assert_eq!(expect.values, ["192.0.2.1", "198.51.100.1"]);
        assert_eq!(case.replace(expect, &["192.0.2.1", "203.0.113.9"]).await, Ok(()));
        assert_eq!(case.server.read(&name, "A"), ["192.0.2.1", "203.0.113.9"]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn keeps_records_of_other_types_at_the_name() {
    every_server(async |case| {
        let name = case.name("");
        case.server.change(&format!(
            "update add {name} 60 TXT \"mine\"\nupdate add {name} 60 MX 10 mail.example.com."
        ));
        assert_eq!(case.set(&name, RecordType::A, &["198.51.100.1"]).await, Ok(()));
        assert_eq!(case.set(&name, RecordType::A, &[]).await, Ok(()));
        assert_eq!(case.server.read(&name, "TXT"), ["\"mine\""]);
        assert_eq!(case.server.read(&name, "MX"), ["10 mail.example.com."]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn uses_tcp_for_a_large_rrset() {
    let addresses: Vec<String> = (1..=90).map(|number| format!("2001:db8::{number:x}")).collect();
    let mut addresses: Vec<&str> = addresses.iter().map(String::as_str).collect();
    addresses.sort_unstable();
    every_server(async |case| {
        let name = case.name("");
        assert_eq!(
            case.set(&name, RecordType::Aaaa, &addresses).await,
            Ok(()),
            "{:?}",
            case.server.kind()
        );
        assert_eq!(
            case.get(&name, RecordType::Aaaa).await,
            Ok(set(&name, RecordType::Aaaa, &addresses))
        );
        assert_eq!(case.set(&name, RecordType::Aaaa, &["2001:db8::ffff"]).await, Ok(()));
        assert_eq!(case.server.read(&name, "AAAA"), ["2001:db8::ffff"]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn does_not_use_a_truncated_udp_response() {
    every_server(async |case| {
        let name = case.name("");
        let lines: Vec<String> = (1..=90)
            .map(|number| format!("update add {name} 60 AAAA 2001:db8::{number:x}"))
            .collect();
        case.server.change(&lines.join("\n"));
        let udp = adapter(case.server.v4(), Rfc2136Transport::Udp, Some(KEYS[0]));
        let fault = udp
            .get(&zone("example.org"), &key(&name, RecordType::Aaaa))
            .await
            .expect_err("cut short");
        assert_eq!(
            fault.to_string(),
            format!("the response from {} is too large for UDP", case.server.v4())
        );
    })
    .await;
}

#[dynflare_testkit::test]
async fn does_not_confuse_a_wildcard_answer_with_records_of_the_name() {
    every_server(async |case| {
        case.server.change("update add *.home.example.org 60 A 198.51.100.1");
        for name in ["www.home.example.org", "deep.down.home.example.org"] {
            assert_eq!(case.server.read(name, "A"), ["198.51.100.1"], "the wildcard answers");
            assert_eq!(case.get(name, RecordType::A).await, Ok(set(name, RecordType::A, &[])));
        }
        let name = "www.home.example.org";
        assert_eq!(
            case.set(name, RecordType::A, &["198.51.100.1"]).await,
            Ok(()),
            "the same as the wildcard"
        );
        assert_eq!(
            case.get(name, RecordType::A).await,
            Ok(set(name, RecordType::A, &["198.51.100.1"]))
        );
        assert_eq!(case.set(name, RecordType::A, &["198.51.100.2"]).await, Ok(()));
        assert_eq!(case.server.read(name, "A"), ["198.51.100.2"]);
        assert_eq!(case.set(name, RecordType::A, &[]).await, Ok(()), "{:?}", case.server.kind());
        assert_eq!(case.server.read("*.home.example.org", "A"), ["198.51.100.1"]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn creates_changes_and_deletes_an_rrset_below_a_wildcard_cname() {
    every_server(async |case| {
        case.server.change(
            "update add *.alias.example.org 60 CNAME www.example.com.\n\
             update add own.alias.example.org 60 CNAME www.example.com.",
        );
        for name in ["home.alias.example.org", "*.deep.alias.example.org", "a.b.alias.example.org"]
        {
            let shown = format!("{:?} {name}", case.server.kind());
            assert_eq!(
                case.server.read(name, "CNAME"),
                ["www.example.com."],
                "{shown}: the wildcard answers"
            );
            for (rtype, first, second) in [
                (RecordType::A, "198.51.100.1", "198.51.100.2"),
                (RecordType::Cname, "www.example.com", "other.example.com"),
            ] {
                assert_eq!(case.get(name, rtype).await, Ok(set(name, rtype, &[])), "{shown}");
                assert_eq!(case.set(name, rtype, &[first]).await, Ok(()), "{shown}");
                assert_eq!(case.set(name, rtype, &[second]).await, Ok(()), "{shown}");
                assert_eq!(case.get(name, rtype).await, Ok(set(name, rtype, &[second])), "{shown}");
                assert_eq!(case.set(name, rtype, &[]).await, Ok(()), "{shown}");
            }
        }
        let fault = case
            .get("own.alias.example.org", RecordType::A)
            .await
            .expect_err("the name is an alias");
        assert!(fault.what.starts_with("own.alias.example.org has a CNAME record"), "{fault}");
        assert_eq!(case.server.read("*.alias.example.org", "CNAME"), ["www.example.com."]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn names_a_conflicting_cname() {
    every_server(async |case| {
        let name = case.name("");
        case.server.change(&format!("update add {name} 60 CNAME other.example.org."));
        let fault = case
            .set(&name, RecordType::A, &["198.51.100.1"])
            .await
            .expect_err("the name has a CNAME");
        assert_eq!(
            fault.to_string(),
            format!(
                "{name} has a CNAME record to other.example.org, which conflicts with other records"
            )
        );
        // A CNAME that is created between reading and writing.
        let fault = case
            .replace(set(&name, RecordType::A, &[]), &["198.51.100.1"])
            .await
            .expect_err("the CNAME still exists");
        assert!(
            fault.what.contains("CNAME") || fault.what.contains("refused"),
            "{:?} {fault}",
            case.server.kind()
        );
        assert_eq!(case.server.read(&name, "CNAME"), ["other.example.org."]);
    })
    .await;
}

#[dynflare_testkit::test]
async fn rejects_invalid_content_before_sending_it() {
    every_server(async |case| {
        let name = case.name("");
        let fault = case
            .set(&name, RecordType::Mx, &["mail.example.org"])
            .await
            .expect_err("no preference");
        assert_eq!(
            fault.to_string(),
            "\"mail.example.org\" is not a valid MX record: expected PREFERENCE NAME"
        );
    })
    .await;
}
