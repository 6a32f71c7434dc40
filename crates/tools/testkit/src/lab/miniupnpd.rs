//! Runs miniupnpd on the router of a lab: UPnP IGD, NAT-PMP and PCP.

use crate::folder::Folder;
use crate::harness::TestProcess;
use crate::lab::{LabHost, NetworkLab};
use crate::requirements::installed;

/// The firewall chains that miniupnpd requires.
const CHAINS: &str = "table inet upnp {
    chain forward { type filter hook forward priority 0; policy accept; jump miniupnpd; }
    chain miniupnpd { }
    chain prerouting { type nat hook prerouting priority -100; policy accept; jump \
        prerouting_miniupnpd; }
    chain postrouting { type nat hook postrouting priority 90; policy accept; jump \
        postrouting_miniupnpd; }
    chain prerouting_miniupnpd { }
    chain postrouting_miniupnpd { }
}";

/// A running miniupnpd.
pub struct Miniupnpd {
    /// The process and its output.
    pub process: TestProcess,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl Miniupnpd {
    /// Starts miniupnpd on the router. Returns `None` if it is not installed.
    ///
    /// It considers documentation addresses as "not connected", like those of carrier-grade NAT. So
    /// it reports an address only if `wan0` has a different one.
    pub fn start(lab: &NetworkLab) -> Option<Self> {
        if !installed(&["miniupnpd"]) {
            return None;
        }
        let directory = Folder::new();
        let path = |file: &str| directory.path().join(file).display().to_string();
        let leases = path("leases");
        std::fs::write(&leases, "").expect("the file can be written");
        let settings = format!(
            "ext_ifname=wan0\n\
             listening_ip=lan0\n\
             http_port=5000\n\
             enable_natpmp=yes\n\
             enable_upnp=yes\n\
             secure_mode=yes\n\
             notify_interval=30\n\
             min_lifetime=120\n\
             max_lifetime=86400\n\
             uuid=254f73b3-e3cf-43a2-96b7-48e09f947bff\n\
             serial=1\n\
             model_number=1\n\
             lease_file={leases}\n\
             upnp_table_name=upnp\n\
             upnp_nat_table_name=upnp\n\
             upnp_forward_chain=miniupnpd\n\
             upnp_nat_chain=prerouting_miniupnpd\n\
             upnp_nat_postrouting_chain=postrouting_miniupnpd\n\
             allow 1024-65535 192.168.77.0/24 1024-65535\n\
             deny 0-65535 0.0.0.0/0 0-65535\n"
        );
        let file = path("miniupnpd.conf");
        std::fs::write(&file, settings).expect("the file can be written");
        lab.nft(LabHost::ROUTER, CHAINS);
        let process =
            lab.spawn_in(LabHost::ROUTER, &["miniupnpd", "-d", "-f", &file, "-P", &path("pid")]);
        process.logs_blocking("HTTP listening on port");
        Some(Self { process, _directory: directory })
    }
}
