//! A resolver that filters the AAAA records of the IP lookup services.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::requirements::privileged;
use dynflare_testkit::skipped::{MachineLimit, skip};

/// Whether this machine has an IPv6 address for the Internet. Connecting a UDP socket sends
/// nothing.
fn has_ipv6() -> bool {
    let socket = std::net::UdpSocket::bind("[::]:0").and_then(|socket| {
        socket.connect("[2001:7fd::1]:53")?;
        socket.local_addr()
    });
    matches!(
        socket.map(|address| address.ip()), Ok(std::net::IpAddr::V6(ip)) if !ip.is_unique_local()
    )
}

/// The names of the services have no AAAA records, like with a resolver that filters them, and one
/// service fails.
#[dynflare_testkit::test]
async fn a_missing_aaaa_record_is_no_failure_on_a_machine_without_ipv6() {
    if has_ipv6() {
        return skip(MachineLimit::HasIpv6);
    }
    if !privileged() {
        return;
    }
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.sources[1].set_answer(EchoAnswer::Reply(500, Vec::new()));
    let hosts = lab.folder.file("hosts", "127.0.0.1 service.test\n");
    let config = lab.config("records = [\"cloudflare:example.org:A+AAAA:home\"]");
    let config = config.replace("http://127.0.0.1:", "http://service.test:");
    let mount = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";
    let with_hosts = ["unshare", "-m", "sh", "-c", mount, hosts.to_str().expect("UTF-8")];
    lab.command(&config, &[]).behind(with_hosts).run().await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "AAAA"), [""; 0]);
}
