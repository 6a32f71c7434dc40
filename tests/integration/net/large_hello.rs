//! A network that drops a `ClientHello` of more than one packet, and the setting `post_quantum`.

use crate::support::http_client::network;
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_net::connection::tls::{HTTP, KeyExchange};
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use dynflare_testkit::tls::CertificateAuthority;
use rustls::NamedGroup;
use rustls::server::Acceptor;
use tokio::io::AsyncReadExt;

/// The smallest MTU of IPv6, without the headers of IPv6 and of TCP with timestamps.
const ONE_PACKET: usize = 1280 - 40 - 32;

const HINT: &str = "`post_quantum = false`";

/// The size of the `ClientHello`, and its groups.
async fn hello(key_exchange: KeyExchange) -> (usize, Vec<NamedGroup>) {
    let authority = CertificateAuthority::new();
    // The CA file of an account must not undo the setting.
    let network = network(&authority)
        .with_key_exchange(key_exchange)
        .with_ca_file(authority.file().to_owned());
    let (client, mut server) = tokio::io::duplex(4096);

    let mut bytes = vec![0; 4096];
    let trust_store = network.trust_store();
    let handshake = trust_store.handshake(Box::new(client), "api.example.com", HTTP);
    let size = tokio::select! {
        _ = handshake => panic!("no server answers"),
        size = server.read(&mut bytes) => size.expect("the client writes"),
    };

    let mut acceptor = Acceptor::default();
    acceptor.read_tls(&mut &bytes[..size]).expect("the bytes are in memory");
    let Ok(Some(accepted)) = acceptor.accept() else { panic!("the ClientHello is incomplete") };
    let groups = accepted.client_hello().named_groups().expect("the client offers groups").to_vec();
    (size, groups)
}

#[dynflare_testkit::test]
async fn without_the_post_quantum_group_the_hello_fits_into_one_packet() {
    let (size, groups) = hello(KeyExchange::Classical).await;
    assert_eq!(groups, [NamedGroup::X25519, NamedGroup::secp256r1, NamedGroup::secp384r1]);
    assert!(size <= ONE_PACKET, "{size}");

    let (size, groups) = hello(KeyExchange::PostQuantum).await;
    assert_eq!(groups[0], NamedGroup::X25519MLKEM768);
    assert!(size > ONE_PACKET, "{size}");
}

#[dynflare_testkit::test]
async fn a_handshake_that_times_out_names_the_setting_unless_it_is_off() {
    let silent =
        TestHttpServer::with_connection_handler("https", loopback().await, |mut tcp| async move {
            let _ = tcp.read_u8().await;
            std::future::pending::<()>().await;
        });
    let lab = Lab::new().await;
    let config = format!(
        "version = 1\nrecords = [\"cloudflare:example.org:A:home?source=203.0.113.7\"]\n\
         pool = [\"url:{0}/\"]\nquorum = 1\nallow = [\"203.0.113.0/24\"]\nconfirm = false\n\
         [providers.cloudflare]\nbase_url = \"{0}/client/v4\"\n",
        silent.base()
    );
    let config = lab.folder.file("dynflare.toml", &config).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();

    let output = async |command: &[&str], post_quantum: &str| {
        let variables = [
            ("CLOUDFLARE_API_TOKEN", TOKEN),
            ("STATE_DIRECTORY", state.as_str()),
            ("DYNFLARE_POST_QUANTUM", post_quantum),
        ];
        let ran = dynflare([command, &["--config", &config]].concat()).envs(&variables).run().await;
        ran.stdout + &ran.stderr
    };

    // `plan` reports the failure of the provider, and `detect` that of the source.
    let (provider, source, provider_off, source_off) = tokio::join!(
        output(&["plan"], "true"),
        output(&["detect", "-v"], "true"),
        output(&["plan"], "false"),
        output(&["detect", "-v"], "false"),
    );
    for (text, has_hint) in
        [(provider, true), (source, true), (provider_off, false), (source_off, false)]
    {
        assert!(text.contains("did not finish the TLS handshake"), "{text}");
        assert_eq!(text.contains(HINT), has_hint, "{text}");
    }
}
