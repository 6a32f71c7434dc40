//! The name server of `dynflare demo`, tested with the RFC 2136 adapter.

use crate::support::rrsets::{key, name, set};
use dynflare_core::fault::FaultClass;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::rfc2136::Rfc2136;
use dynflare_provider::rfc2136::settings::{Rfc2136Settings, Rfc2136Transport, TsigKey};
use dynflare_provider::{ProviderZone, RrSetAdapter};
use dynflare_server_commands::demo_servers::nameserver::DemoNameServer;
use dynflare_testkit::nameserver::KEYS;
use dynflare_testkit::port;

#[dynflare_testkit::test]
async fn works_with_the_rfc_2136_adapter() {
    let initial = [set("home.example.org", RecordType::A, &["198.51.100.1"])];
    for (number, test_key) in KEYS.into_iter().enumerate() {
        let server = DemoNameServer::start(&name("example.org"), &key(test_key), &initial)
            .expect("the server starts");
        for transport in [Rfc2136Transport::Udp, Rfc2136Transport::Tcp, Rfc2136Transport::Auto] {
            let adapter = |key| {
                let settings =
                    Rfc2136Settings { server: server.address().to_string(), key, transport };
                Rfc2136::new(settings, &Network::new(NetworkSettings::default()))
                    .expect("valid settings")
            };
            let ours = adapter(Some(key(test_key)));
            let located =
                RrSetAdapter::find_zone(&ours, None, &name("deep.home.example.org")).await;
            let zone = ProviderZone { name: name("example.org"), id: "example.org".into() };
            assert_eq!(located.as_ref(), Ok(&zone));
            let home = RrSetKey { name: name("home.example.org"), rtype: RecordType::A };
            let expect =
                RrSetAdapter::get(&ours, &zone, &home).await.expect("the RRset can be read");
            let step = RrSetReplacement { expect, values: vec!["203.0.113.9".into()], ttl: 60 };
            assert_eq!(RrSetAdapter::replace(&ours, &zone, &step).await, Ok(()));
            let stale = RrSetReplacement { expect: initial[0].clone(), ..step };
            let fault =
                RrSetAdapter::replace(&ours, &zone, &stale).await.expect_err("changed meanwhile");
            assert_eq!(
                (fault.class, fault.status.as_deref()),
                (FaultClass::Unconfirmed, Some("NXRRSET"))
            );

            let wrong =
                TsigKey { secret: Secret::new(KEYS[(number + 1) % 3].secret), ..key(test_key) };
            let fault = RrSetAdapter::replace(&adapter(Some(wrong)), &zone, &stale)
                .await
                .expect_err("badly signed");
            assert_eq!(
                (fault.class, fault.status.as_deref()),
                (FaultClass::Denied, Some("NOTAUTH (BADSIG)"))
            );
            let fault =
                RrSetAdapter::replace(&adapter(None), &zone, &stale).await.expect_err("unsigned");
            assert_eq!(
                (fault.class, fault.status.as_deref()),
                (FaultClass::Denied, Some("REFUSED"))
            );

            let expect =
                RrSetAdapter::get(&ours, &zone, &home).await.expect("the RRset can be read");
            assert_eq!(expect.values, ["203.0.113.9"]);
            let back = RrSetReplacement { expect, values: vec!["198.51.100.1".into()], ttl: 60 };
            assert_eq!(RrSetAdapter::replace(&ours, &zone, &back).await, Ok(()));
        }
    }
}

#[dynflare_testkit::test]
async fn stops_when_it_is_dropped() {
    let server =
        DemoNameServer::start(&name("example.org"), &key(KEYS[0]), &[]).expect("the server starts");
    let address = server.address();
    drop(server);
    port::wait_until_closed(address).await;
}
