//! The HTTP client of Dynflare with the settings of the tests.

use dynflare_net::http::{Client, HttpRequest, Method};
use dynflare_net::{ConnectionRoute, Network, NetworkSettings};
use dynflare_testkit::tls::CertificateAuthority;
use std::time::Duration;

/// A network configuration that trusts `authority` in addition to the system's certificates.
pub(crate) fn network(authority: &CertificateAuthority) -> Network {
    let ca_files = vec![authority.file().to_owned()];
    Network::new(NetworkSettings { ca_files, user_agent: "dynflare/test".to_owned() })
}

/// A client for a base URL with the default route.
pub(crate) fn client(network: &Network, base: &str) -> Client {
    Client::new(
        network,
        base.parse().expect("a test's base URL is valid"),
        ConnectionRoute::default(),
    )
}

/// A request without a body, with a long timeout and a response limit of 4 KiB.
pub(crate) fn request(method: Method, path: &str) -> HttpRequest {
    let (path, timeout) = (path.to_owned(), Duration::from_secs(60));
    HttpRequest { method, path, headers: Vec::new(), body: None, timeout, limit: 4096 }
}

pub(crate) fn get(path: &str) -> HttpRequest {
    request(Method::GET, path)
}
