//! Finding the zone of a name by asking the server.

use super::*;
use dynflare_core::fault::FaultClass;
use dynflare_provider::Adapter;
use std::sync::Arc;

#[dynflare_testkit::test]
async fn finds_the_zone_by_its_soa_record() {
    every_transport(async |case| {
        case.server.change("update add alias.example.org 60 CNAME www.example.com.");
        // The response contains the SOA record of the target's zone, which contains the alias, too.
        let alias = "zone b.example.org\nupdate add up.b.example.org 60 CNAME missing.example.org.";
        assert_eq!(nameserver::nsupdate(case.server.v4(), Some(KEYS[0]), alias), "");
        let table = [
            ("example.org", "example.org"),
            ("home.example.org", "example.org"),
            ("a.very.deep.name.example.org", "example.org"),
            ("*.example.org", "example.org"),
            ("xb.example.org", "example.org"),
            ("alias.example.org", "example.org"),
            ("b.example.org", "b.example.org"),
            ("a.b.example.org", "b.example.org"),
            ("up.b.example.org", "b.example.org"),
            ("below.up.b.example.org", "b.example.org"),
        ];
        for (asked, expected) in table {
            let found = RrSetAdapter::find_zone(&case.adapter, None, &name(asked)).await;
            assert_eq!(found, Ok(zone(expected)), "{:?} {asked}", case.server.kind());
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn explains_that_the_name_is_in_another_zone() {
    every_server(async |case| {
        case.server.change("update add lab.example.org 60 NS ns.example.net.");
        let lab = "example.org delegates lab.example.org to other name servers";
        for (configured, asked, expected) in [
            (
                "home.example.org",
                "home.example.org",
                "home.example.org is not a zone, but a subdomain in the zone example.org",
            ),
            (
                "example.org",
                "a.b.example.org",
                "b.example.org is a zone of its own, and not a part of example.org",
            ),
            ("example.org", "nas.lab.example.org", lab),
        ] {
            let key = key(asked, RecordType::A);
            let fault = RrSetAdapter::get(&case.adapter, &zone(configured), &key)
                .await
                .expect_err("another zone");
            assert_eq!(fault.class, FaultClass::NoSuchZone, "{fault}");
            let adapter = Adapter::RrSets(Arc::new(adapter(
                case.server.v4(),
                Rfc2136Transport::Auto,
                Some(KEYS[0]),
            )));
            let explained = adapter.explain_wrong_zone(&name(configured), &key).await;
            let fault = explained.map_or(fault, |(_, explanation)| explanation);
            assert_eq!(fault.what, expected, "{:?}", case.server.kind());
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn does_not_ask_for_a_zone_that_is_configured() {
    // No server listens at this address.
    let unreachable = adapter(([127, 0, 0, 1], 9).into(), Rfc2136Transport::Udp, None);
    let given = name("example.org");
    let found =
        RrSetAdapter::find_zone(&unreachable, Some(&given), &name("home.example.org")).await;
    assert_eq!(found, Ok(zone("example.org")));
}

#[dynflare_testkit::test]
async fn reports_a_name_that_belongs_to_no_zone_of_the_server() {
    every_transport(async |case| {
        let fault = RrSetAdapter::find_zone(&case.adapter, None, &name("www.example.com"))
            .await
            .expect_err("not its zone");
        assert!(
            matches!(fault.class, FaultClass::Denied | FaultClass::NoSuchZone),
            "{:?} {fault}",
            case.server.kind()
        );
        assert!(
            fault.hint.as_deref().is_some_and(|hint| hint.contains("primary server")),
            "{fault:?}"
        );
    })
    .await;
}
