//! An address that changes during its detection.

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{wait_for_blocking, wait_until_blocking};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, PacketAction, echo};

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

const BEFORE: &str = "2001:db8:1:100::50";
const AFTER: &str = "2001:db8:1:200::50";

/// The number of packets that were blocked at home.
fn held(lab: &NetworkLab) -> usize {
    let rules =
        lab.run_in(LabHost::HOME, &["nft", "list", "chain", "inet", "lab", "leaving"]).stdout;
    let counted = rules
        .split("counter packets ")
        .nth(1)
        .and_then(|rest| rest.split(' ').next()?.parse().ok());
    counted.unwrap_or_else(|| panic!("a rule that counts: {rules}"))
}

#[dynflare_testkit::test(multi_thread)]
async fn follows_an_ipv6_address_that_changes_during_a_round() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(BEFORE.parse().expect("an address"));
    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    fake.add_zone(FakeZone::new("example.com"));
    fake.add_record(
        "example.com",
        FakeRecord::new("AAAA", "home.example.com", BEFORE).comment("dynflare"),
    );
    let addresses: Vec<String> =
        (1..=5).map(|number| format!("[2001:db8:cafe::{number}0]")).collect();
    let mut servers: Vec<TestHttpServer> = addresses
        .iter()
        .map(|address| echo(lab.listen(LabHost::INTERNET, &format!("{address}:80"))))
        .collect();
    servers.push(TestHttpServer::http_on(
        lab.listen(LabHost::INTERNET, "198.51.100.90:80"),
        fake.handler(),
    ));

    let folder = Folder::new();
    let pool: Vec<String> =
        addresses.iter().map(|address| format!("\"url:http://{address}/\"")).collect();
    let text = format!(
        "version = 1\n\
         records = [\"cloudflare:example.com:AAAA:home\"]\n\
         pool = [{}]\n\
         allow = [\"2001:db8::/32\"]\n\
         confirm = false\n\
         router_events = \"off\"\n\
         state_dir = \"{}\"\n\
         [providers.cloudflare]\n\
         base_url = \"http://198.51.100.90/client/v4\"\n\
         token = \"{TOKEN}\"\n",
        pool.join(", "),
        folder.path().join("state").display()
    );
    let file = folder.path().join("dynflare.toml").display().to_string();
    std::fs::write(&file, text).expect("the file can be written");

    // Two operators see the old address. Packets to the other three are blocked at home until the
    // address has changed.
    let three = "ip6 daddr { 2001:db8:cafe::30, 2001:db8:cafe::40, 2001:db8:cafe::50 } counter";
    lab.block(LabHost::HOME, three, PacketAction::Drop);
    let daemon = lab.spawn(LabHost::HOME, dynflare(["run", "--config", &file]));
    wait_until_blocking("a packet to the three operators is blocked", || held(&lab) > 0);
    lab.set_wan(AFTER.parse().expect("an address"));
    lab.unblock(LabHost::HOME);
    let contents = || fake.contents("example.com", "home.example.com", "AAAA");
    wait_for_blocking(contents, |contents| contents == &[AFTER]);
    assert!(!daemon.log().contains("cannot update"), "{}", daemon.log());
}
