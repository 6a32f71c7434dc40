//! The DNS hierarchy of a lab: a root zone, the zone `example.org` with additional records, and a
//! resolver that starts at this root. Both servers are BIND 9.

use crate::folder::Folder;
use crate::harness::TestProcess;
use crate::lab::{LabHost, NetworkLab};
use crate::nameserver::{ZONE, bind, client};
use crate::requirements::installed;

/// Two name servers on the Internet. They end when the value is dropped.
pub struct DnsHierarchy {
    _servers: [TestProcess; 2],
    /// Dropped after the processes have ended.
    _directory: Folder,
}

impl DnsHierarchy {
    /// The address of the server for the root zone and `example.org`.
    pub const PARENT: &str = "198.51.100.60";

    /// The address of the resolver. It caches records for at most one second, regardless of their
    /// TTL.
    pub const RESOLVER: &str = "198.51.100.70";

    /// Starts both servers and adds these lines to the zone `example.org`. Returns `None` if BIND
    /// is not installed.
    pub fn start(lab: &NetworkLab, lines: &[String]) -> Option<Self> {
        if !client::installed() || !installed(bind::PROGRAMS) {
            return None;
        }
        let directory = Folder::new();
        let file = |name: &str, text: &str| directory.file(name, text).display().to_string();
        let (parent, resolver) = (Self::PARENT, Self::RESOLVER);
        let soa = "ns1.example.org. hostmaster.example.org. 1 3600 600 86400 60";
        let root = file(
            "root.zone",
            &format!(
                "$TTL 3600\n. IN SOA {soa}\n. IN NS ns.root.\nns.root. IN A {parent}\n\
                 {ZONE}. IN NS ns1.{ZONE}.\nns1.{ZONE}. IN A {parent}\n"
            ),
        );
        let zone = file(
            "parent.zone",
            &format!(
                "$TTL 3600\n\
                 {ZONE}. IN SOA {soa}\n\
                 {ZONE}. IN NS ns1.{ZONE}.\n\
                 ns1.{ZONE}. IN A {parent}\n\
                 {}\n",
                lines.join("\n")
            ),
        );
        let hints = file("hints", &format!(". 3600000 NS ns.root.\nns.root. 3600000 A {parent}\n"));
        let path = directory.path().display();
        let common = |name: &str, at: &str| {
            format!(
                "directory \"{path}\"; pid-file \"{name}.pid\"; lock-file none; session-keyfile \
                 none;\n\
                 managed-keys-directory \"{path}\"; listen-on {{ {at}; }}; listen-on-v6 {{ none; \
                 }};\n\
                 dnssec-validation no; notify no;"
            )
        };
        let served = file(
            "parent.conf",
            &format!(
                "options {{ {} recursion no; }};\ncontrols {{ }};\n\
                 zone \".\" {{ type primary; file \"{root}\"; }};\n\
                 zone \"{ZONE}\" {{ type primary; file \"{zone}\"; }};\n",
                common("parent", parent)
            ),
        );
        let resolving = file(
            "resolver.conf",
            &format!(
                "options {{ {} recursion yes; allow-query {{ any; }}; allow-recursion {{ any; }};\n\
                 empty-zones-enable no; max-cache-ttl 1; max-ncache-ttl 1; servfail-ttl 0; }};\n\
                 controls {{ }};\n\
                 zone \".\" {{ type hint; file \"{hints}\"; }};\n",
                common("resolver", resolver)
            ),
        );
        let servers = [served, resolving].map(|file| {
            let named = ["named", "-4", "-g", "-n", "1", "-c", &file];
            let process = lab.spawn_in(LabHost::INTERNET, &named);
            process.logs_blocking("all zones loaded");
            process
        });
        Some(Self { _servers: servers, _directory: directory })
    }

    /// The sorted data of a name's records, queried by a host through the resolver.
    pub fn resolve(lab: &NetworkLab, host: LabHost, (name, rtype): (&str, &str)) -> Vec<String> {
        let resolver = format!("@{}", Self::RESOLVER);
        let output =
            lab.run_in(host, &["dig", &resolver, "+short", "+tries=1", "+timeout=3", name, rtype]);
        let mut found: Vec<String> = output
            .stdout
            .lines()
            .filter(|line| !line.starts_with(';'))
            .map(str::to_owned)
            .collect();
        found.sort();
        found
    }
}
