//! Apps whose hostnames are free, or already lead elsewhere.

use crate::support::fake_docker::FakeDocker;

/// Records that were made by hand: name, type and content. This machine has the address
/// 203.0.113.7.
pub(crate) const RECORDS: [(&str, &str, &str); 5] = [
    ("*.apps", "CNAME", "tunnel.example.net"),
    ("*.vpn", "A", "198.51.100.4"),
    ("*.six", "AAAA", "2001:db8::4"),
    ("nas.vpn", "A", "198.51.100.5"),
    ("*.here", "A", "203.0.113.7"),
];

/// Names that these wildcards lead elsewhere.
pub(crate) const TAKEN: [&str; 5] = ["photos.apps", "admin.vpn", "a.b.vpn", "*.c.vpn", "web.six"];

/// Names that no wildcard answers, or that it leads to this machine.
pub(crate) const FREE: [&str; 3] = ["web", "web.nas.vpn", "web.here"];

pub(crate) fn complete(host: &str) -> String {
    format!("{host}.example.org")
}

pub(crate) async fn docker() -> FakeDocker {
    let docker = FakeDocker::start().await;
    for host in TAKEN.into_iter().chain(FREE) {
        docker.run(host, &[("dynflare.name", &complete(host))]);
    }
    docker
}
