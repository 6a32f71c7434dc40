//! STUN sources with coturn.

use crate::support::dns_source::ask_over;
use dynflare_core::address::Family;
use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::stun::Coturn;
use dynflare_testkit::tls::CertificateAuthority;

#[dynflare_testkit::test]
async fn coturn_returns_the_clients_address_over_every_transport_and_family() {
    let authority = CertificateAuthority::new();
    let Some(server) = Coturn::start(&authority.loopback()) else { return };
    let ca_files = vec![authority.file().to_owned()];
    let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
    let (port, tls) = (server.port, server.tls);
    for (family, host, me) in [(Family::V4, "127.0.0.1", "127.0.0.1"), (Family::V6, "[::1]", "::1")]
    {
        for spec in [
            format!("stun:{host}:{port}"),
            format!("stun:udp://{host}:{port}"),
            format!("stun:tcp://{host}:{port}"),
            format!("stun:tls://{host}:{tls}"),
            format!("stun:tls://{host}:{tls}#localhost"),
        ] {
            let answer = ask_over(&spec, family, &network).await;
            assert_eq!(answer.as_deref(), Ok(me), "{spec}: {}", server.log());
        }
    }
    let strange = Network::new(NetworkSettings::default());
    let spec = format!("stun:tls://127.0.0.1:{tls}");
    assert!(
        ask_over(&spec, Family::V4, &strange).await.is_err(),
        "the issuer of the certificate is not trusted"
    );
}
