//! A simulated home whose Internet has the built-in IP lookup services and a name server, so that
//! the program can run with its default settings.

use dynflare_source::SOURCES;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, NetworkLab, PublicServices};
use dynflare_testkit::nameserver::ZONE;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity, TestCertificate};
use itertools::Itertools;
use std::net::{IpAddr, Ipv6Addr};
use std::path::Path;

/// The hostname of a provider's API, for which [`BenchHome::identity`] is valid, too.
pub(super) const API_HOST: &str = "api.example.com";

/// Further names make the certificate about 4 KB large, like the chain of a real service.
const FILLER_NAMES: usize = 110;

/// The IPv6 address of a home with dual stack. Like those of [`wan`], it looks public.
const WAN6: Ipv6Addr = Ipv6Addr::new(0x2a00, 0x1122, 0x3344, 0x100, 0, 0, 0, 0x50);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HomeStack {
    OnlyIpv4,
    DualStack,
}

/// Addresses that look public. The lab has no connection to the Internet, so nothing reaches their
/// owners.
pub(super) fn wan(number: u8) -> IpAddr {
    IpAddr::from([11, 22, 33, 100 + number])
}

/// A home, and the servers on its Internet.
pub(super) struct BenchHome<'r> {
    _services: PublicServices,
    pub(super) bind: LabBind,
    pub(super) lab: NetworkLab,
    program: &'r Path,
    pub(super) folder: Folder,
    authority: CertificateAuthority,
    pub(super) identity: TestCertificate,
    _inside: tokio::runtime::EnterGuard<'r>,
}

impl<'r> BenchHome<'r> {
    pub(super) fn new(
        runtime: &'r tokio::runtime::Runtime,
        program: &'r Path,
        versions: HomeStack,
    ) -> Result<Self, String> {
        let inside = runtime.enter();
        let lab = NetworkLab::new(LabTopology::Plain)
            .ok_or("cannot create network namespaces on this machine")?;
        lab.set_wan(wan(0));
        match versions {
            HomeStack::OnlyIpv4 => {
                lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");
            }
            HomeStack::DualStack => lab.set_wan(WAN6.into()),
        }
        lab.resolver(LabHost::HOME, LabBind::RESOLVER);

        let bind = LabBind::start(&lab).ok_or("BIND is not installed")?;
        bind.change(
            &lab,
            &format!("update delete ns1.{ZONE} A\nupdate add ns1.{ZONE} 3600 A {}", LabBind::V4),
        );

        let fillers: Vec<String> =
            (0..FILLER_NAMES).map(|number| format!("filler-{number}.example.com")).collect();
        let urls = SOURCES.iter().flat_map(|source| [source.v4, source.v6]).flatten();
        let hosts = urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next()).unique();
        let names: Vec<&str> =
            hosts.chain([API_HOST]).chain(fillers.iter().map(String::as_str)).collect();
        let authority = CertificateAuthority::new();
        let identity = authority.issue(&names, CertificateValidity::Current);

        let folder = Folder::new();
        let services = PublicServices::start(&lab, &identity);
        Ok(Self {
            _services: services,
            bind,
            lab,
            program,
            folder,
            authority,
            identity,
            _inside: inside,
        })
    }

    pub(super) fn start(&self, variables: &[String], arguments: &[&str]) -> TestProcess {
        let own = [
            format!("DYNFLARE_STATE_DIR={}", self.folder.path().display()),
            format!("DYNFLARE_CA_FILE={}", self.authority.file().display()),
            self.program.display().to_string(),
        ];
        let words =
            variables.iter().chain(&own).map(String::as_str).chain(arguments.iter().copied());
        self.lab
            .spawn_in(LabHost::HOME, &["env", "-i"].into_iter().chain(words).collect::<Vec<_>>())
    }
}
