//! Refused updates. The three servers respond differently, but nothing may be changed, and each
//! error has a hint.

use super::*;
use dynflare_core::fault::FaultClass;
use dynflare_testkit::nameserver::{HOME_ONLY, TestTsigKey as TestKey};
use dynflare_testkit::port;
use std::net::SocketAddr;

const TRANSPORTS: [Rfc2136Transport; 2] = [Rfc2136Transport::Udp, Rfc2136Transport::Tcp];

/// Tries to create an RRset with a key and returns the error.
async fn attempt(
    server: &TestNameServer,
    key: Option<TestKey>,
    name: &str,
    transport: Rfc2136Transport,
) -> String {
    let adapter = adapter(server.v6(), transport, key);
    let step = RrSetReplacement {
        expect: set(name, RecordType::A, &[]),
        values: vec!["198.51.100.1".into()],
        ttl: 60,
    };
    let fault =
        RrSetAdapter::replace(&adapter, &zone("example.org"), &step).await.expect_err("refused");
    assert_eq!(server.read(name, "A"), [""; 0]);
    assert!(fault.hint.is_some(), "{fault}");
    format!("{}: {fault}", fault.class)
}

#[dynflare_testkit::test]
async fn reports_a_wrong_secret() {
    every_server(async |case| {
        let wrong = TestKey { secret: KEYS[1].secret, ..KEYS[0] };
        for transport in TRANSPORTS {
            let expected = match case.server.kind() {
                NameServerKind::Bind | NameServerKind::Knot => {
                    "denied: the TSIG signature was rejected, in an unsigned response (NOTAUTH \
                     (BADSIG))"
                }
                NameServerKind::PowerDns => {
                    "denied: the server refused the update, in an unsigned response (REFUSED)"
                }
            };
            assert_eq!(
                attempt(case.server, Some(wrong), "home.example.org", transport).await,
                expected
            );
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn reports_an_unknown_key() {
    every_server(async |case| {
        let unknown = TestKey { name: "stranger", ..KEYS[0] };
        for transport in TRANSPORTS {
            let expected = match case.server.kind() {
                NameServerKind::Bind | NameServerKind::Knot => {
                    "denied: the TSIG key was rejected, in an unsigned response (NOTAUTH (BADKEY))"
                }
                NameServerKind::PowerDns => {
                    "denied: the server refused the update, in an unsigned response (REFUSED)"
                }
            };
            assert_eq!(
                attempt(case.server, Some(unknown), "home.example.org", transport).await,
                expected
            );
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn reports_a_name_that_the_key_may_not_change() {
    every_server(async |case| {
        for transport in TRANSPORTS {
            let expected = match case.server.kind() {
                NameServerKind::Bind => "denied: the server refused the update (REFUSED)",
                NameServerKind::Knot => {
                    "denied: the TSIG key was rejected, in an unsigned response (NOTAUTH (BADKEY))"
                }
                // PowerDNS answers NOERROR although it has not applied the update.
                NameServerKind::PowerDns => {
                    "unconfirmed: the server accepted the update, but does not return the new \
                     values"
                }
            };
            assert_eq!(
                attempt(case.server, Some(HOME_ONLY), "other.example.org", transport).await,
                expected
            );
            let limited = adapter(case.server.v4(), transport, Some(HOME_ONLY));
            let home = set("home.example.org", RecordType::A, &[]);
            let step = RrSetReplacement {
                expect: home.clone(),
                values: vec!["198.51.100.1".into()],
                ttl: 60,
            };
            assert_eq!(RrSetAdapter::replace(&limited, &zone("example.org"), &step).await, Ok(()));
            assert_eq!(case.set("home.example.org", RecordType::A, &[]).await, Ok(()));
        }
    })
    .await;
}

#[dynflare_testkit::test]
async fn reports_a_missing_key() {
    every_server(async |case| {
        let error = attempt(case.server, None, "home.example.org", Rfc2136Transport::Udp).await;
        let expected = match case.server.kind() {
            NameServerKind::Bind => "denied: the server refused the update (REFUSED)",
            NameServerKind::Knot => {
                "no-such-zone: the server is not authoritative for this zone (NOTAUTH)"
            }
            NameServerKind::PowerDns => {
                "unconfirmed: the server accepted the update, but does not return the new values"
            }
        };
        assert_eq!(error, expected);
    })
    .await;
}

#[dynflare_testkit::test]
async fn reports_a_zone_that_the_server_does_not_have() {
    every_server(async |case| {
        let elsewhere = set("www.example.com", RecordType::A, &[]);
        let step =
            RrSetReplacement { expect: elsewhere, values: vec!["198.51.100.1".into()], ttl: 60 };
        let fault = RrSetAdapter::replace(&case.adapter, &zone("example.com"), &step)
            .await
            .expect_err("not its zone");
        assert!(
            matches!(fault.class, FaultClass::NoSuchZone | FaultClass::Denied),
            "{:?} {fault}",
            case.server.kind()
        );
    })
    .await;
}

#[dynflare_testkit::test]
async fn reports_a_name_outside_the_zone() {
    every_server(async |case| {
        let error =
            attempt(case.server, Some(KEYS[0]), "www.example.com", Rfc2136Transport::Udp).await;
        assert!(
            error.starts_with("invalid: ") || error.starts_with("denied: "),
            "{:?} {error}",
            case.server.kind()
        );
    })
    .await;
}

#[dynflare_testkit::test]
async fn reports_a_server_that_is_not_running() {
    let gone = SocketAddr::from(([127, 0, 0, 1], port::free().expect("loopback has free ports")));
    for transport in TRANSPORTS {
        let unreachable = adapter(gone, transport, Some(KEYS[0]));
        let fault = unreachable
            .get(&zone("example.org"), &key("example.org", RecordType::A))
            .await
            .expect_err("no server listens");
        assert_eq!(
            format!("{}: {fault}", fault.class),
            format!("unavailable: {gone} refused the connection")
        );
    }
}

#[dynflare_testkit::test]
async fn no_error_contains_the_secret() {
    every_server(async |case| {
        let wrong = TestKey { secret: KEYS[1].secret, ..KEYS[0] };
        let adapter = adapter(case.server.v4(), Rfc2136Transport::Udp, Some(wrong));
        let fault = adapter
            .get(&zone("example.org"), &key("example.org", RecordType::A))
            .await
            .expect_err("refused");
        assert!(!format!("{fault:?}").contains(wrong.secret));
    })
    .await;
}
