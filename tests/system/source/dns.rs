//! DNS sources with real name servers.

use crate::support::dns_source::{ask, ask_over, trusting};
use dynflare_core::address::Family;
use dynflare_core::fault::FaultClass;
use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::nameserver::{NameServerKind, TestNameServer, WHOAMI};
use dynflare_testkit::tls::CertificateAuthority;

#[dynflare_testkit::test]
async fn knot_and_powerdns_return_the_clients_address_over_udp_tcp_ipv4_and_ipv6() {
    let network = Network::new(NetworkSettings::default());
    for (kind, wanted) in [(NameServerKind::Knot, ""), (NameServerKind::PowerDns, "/TXT")] {
        let Some(server) = TestNameServer::start(kind) else { continue };
        for (family, at, me) in
            [(Family::V4, server.v4(), "127.0.0.1"), (Family::V6, server.v6(), "::1")]
        {
            for transport in ["udp", "tcp"] {
                let spec = format!("dns:{transport}://{at}/{WHOAMI}{wanted}");
                assert_eq!(
                    ask_over(&spec, family, &network).await.as_deref(),
                    Ok(me),
                    "{kind:?} {spec}"
                );
            }
        }
    }
}

#[dynflare_testkit::test]
async fn reports_the_error_codes_of_bind() {
    let Some(server) = TestNameServer::start(NameServerKind::Bind) else { return };
    for transport in ["udp", "tcp"] {
        let spec = |name: &str| format!("dns:{transport}://{}/{name}", server.v4());
        assert_eq!(ask(&spec("myip.example.com")).await, "refused the query (REFUSED)");
        assert_eq!(
            ask(&spec("nothing.example.org")).await,
            "answered that the name does not exist (NXDOMAIN)"
        );
        assert_eq!(ask(&spec("example.org/TXT")).await, "answered without a record");
        assert_eq!(ask(&spec("ns1.example.org")).await, "127.0.0.1");
    }
}

#[dynflare_testkit::test]
async fn supports_dns_over_tls_dns_over_https_and_the_class_chaos() {
    let authority = CertificateAuthority::new();
    let Some((server, secured)) = TestNameServer::start_secured(&authority.loopback()) else {
        return;
    };
    let network = trusting(&authority);
    let (tls, https) = (secured.tls, secured.https);
    for (spec, expected) in [
        (format!("dns:tls://127.0.0.1:{tls}/ns1.example.org"), "127.0.0.1"),
        (format!("dns:tls://127.0.0.1:{tls}#localhost/ns1.example.org/A"), "127.0.0.1"),
        (format!("dns:tls://127.0.0.1:{tls}/version.bind/TXT/CH"), secured.version),
        (format!("dns:https://127.0.0.1:{https}/dns-query?name=ns1.example.org"), "127.0.0.1"),
        (
            format!("dns:https://127.0.0.1:{https}/dns-query?name=version.bind&type=TXT&class=CH"),
            secured.version,
        ),
        (format!("dns:udp://{}/version.bind/TXT/CH", server.v4()), secured.version),
    ] {
        let answer = ask_over(&spec, Family::V4, &network).await;
        assert_eq!(answer.as_deref(), Ok(expected), "{spec}: {}", server.log());
    }
    // The certificate must have a trusted issuer and the right name.
    let spec = format!("dns:tls://127.0.0.1:{tls}/ns1.example.org");
    let strange = Network::new(NetworkSettings::default());
    let failure = ask_over(&spec, Family::V4, &strange).await.expect_err("refused");
    assert_eq!(failure.fault.class, FaultClass::Unavailable);
    let spec = format!("dns:tls://127.0.0.1:{tls}#dns.example.net/ns1.example.org");
    let failure = ask_over(&spec, Family::V4, &network).await.expect_err("refused");
    assert!(failure.fault.what.contains("certificate"), "{}", failure.fault);
}
