//! A home with a Kubernetes node. Dynflare uses its default sources and Cloudflare's address there.

use crate::support::lab::TOKEN;
use crate::support::program::BINARY;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::harness::{TestProcess, wait_for_blocking};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{
    LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, PublicServices, ServiceAnswer,
};
use dynflare_testkit::node::KubernetesNode;
use dynflare_testkit::requirements::installed;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The zones of the installation with the chart, and of the one with the manifests.
pub(super) const ZONES: [&str; 2] = ["example.org", "example.net"];

/// All names below this domain lead to the node.
pub(super) const WILDCARD_DOMAIN: &str = "example.com";

const API_NAME: &str = "api.cloudflare.com";
const API_ADDRESS: &str = "198.51.100.20";

/// How long the sources need. A probe without a delay would run during the first update check.
const SOURCE_DELAY: Duration = Duration::from_millis(1500);

pub(super) struct ClusterHome {
    pub(super) node: KubernetesNode,
    pub(super) cloudflare: FakeCloudflare,
    _servers: (PublicServices, LabUnbound, TestProcess, TestHttpServer),
    pub(super) lab: NetworkLab,
}

impl ClusterHome {
    /// Starts the node, in whose folder the user has a clone of the repository.
    pub(super) fn start() -> Option<Self> {
        let lab =
            NetworkLab::new(LabTopology::Plain).filter(|_| installed(&["curl", "dnsmasq"]))?;
        lab.set_wan([11, 22, 33, 1].into());

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        for zone in ZONES {
            cloudflare.add_zone(FakeZone::new(zone));
        }

        let urls = SOURCES.iter().filter_map(|source| source.v4);
        let hosts = urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next());
        let hosts: Vec<&str> = hosts.chain([API_NAME]).collect();
        let authority = CertificateAuthority::new();
        let identity = authority.issue(&hosts, CertificateValidity::Current);

        let answer = |_: &str, address| ServiceAnswer { address, delay: SOURCE_DELAY };
        let listener = lab.listen(LabHost::INTERNET, &format!("{API_ADDRESS}:443"));
        let servers = (
            PublicServices::with_script(&lab, &identity, Arc::new(answer)),
            LabUnbound::start(&lab)?,
            start_cluster_dns(&lab),
            TestHttpServer::https_on(listener, &identity, cloudflare.handler()),
        );

        let node = KubernetesNode::start(&lab, Path::new(BINARY), authority.file())?;
        node.succeed(&format!("cp -R '{}/etc' .", env!("CARGO_MANIFEST_DIR")));
        Some(Self { node, cloudflare, _servers: servers, lab })
    }

    /// Gives the router the next public address.
    pub(super) fn change_address(&self) {
        let IpAddr::V4(address) = self.lab.wan() else { unreachable!("it is an IPv4 address") };
        self.lab.set_wan(Ipv4Addr::from_bits(address.to_bits() + 1).into());
    }

    /// Waits until this name has the current address in both zones.
    #[track_caller]
    pub(super) fn wait_for_records(&self, name: &str) {
        let expected = [self.lab.wan().to_string()];
        for zone in ZONES {
            let values = || self.cloudflare.contents(zone, &format!("{name}.{zone}"), "A");
            wait_for_blocking(values, |values| *values == expected);
        }
    }
}

/// The name server of the pods. It knows no name servers for the zones.
fn start_cluster_dns(lab: &NetworkLab) -> TestProcess {
    let node = KubernetesNode::ADDRESS;
    let command = format!(
        "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --server={} \
         --local=/cluster.local/{}/{WILDCARD_DOMAIN}/ns.cloudflare.com/{API_NAME}/ \
         --host-record={API_NAME},{API_ADDRESS} --address=/{WILDCARD_DOMAIN}/{node}",
        LabBind::RESOLVER,
        ZONES.join("/"),
    );
    let server = lab.spawn_in(LabHost::HOME, &command.split_whitespace().collect::<Vec<_>>());
    server.logs_blocking("using nameserver");
    server
}
