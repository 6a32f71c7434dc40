//! The machine has more than one way to the Internet, or more than one network.

use crate::daemon::networks::{DaemonNetwork, SOURCES, v4, v6};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::lab::{LabHost, echo};

#[dynflare_testkit::test(multi_thread)]
async fn host_id_does_not_guess_between_the_prefixes_of_two_interfaces() {
    let Some(world) = DaemonNetwork::new() else { return };
    let _services = SOURCES
        .map(|source| echo(world.lab.listen(LabHost::INTERNET, &format!("[{}]:80", v6(source)))));
    world.lab.cable((LabHost::HOME, "br-lan"), (LabHost::ROUTER, "nas0"));
    world.lab.ip(LabHost::ROUTER, "link set nas0 up");
    world.lab.ip(LabHost::HOME, "addr add 2001:db8:e2::1/64 dev br-lan nodad\nlink set br-lan up");
    world
        .fake
        .add_record("example.com", FakeRecord::new("AAAA", "nas.example.com", "2001:db8:e2::1234"));

    let sources = SOURCES.map(|source| format!("[{}]", v6(source)));
    let config = world.config(sources.each_ref().map(String::as_str), &v4(40));
    let config = config
        .replace("A:home", "AAAA:nas?host_id=::1234")
        .replace("192.0.2.0/24", "2001:db8::/32");
    let published = || world.fake.contents("example.com", "nas.example.com", "AAAA");
    let hint = "because `br-lan` and the Internet connection have different prefixes";

    assert!(world.command(&["update"], &config, 0).contains(hint));
    assert_eq!(published(), ["2001:db8:e2::1234"]);

    world.lab.ip(
        LabHost::HOME,
        "addr del 2001:db8:e2::1/64 dev br-lan\naddr add 2001:db8:e3::1/64 dev br-lan nodad",
    );
    assert!(world.command(&["update"], &config, 3).contains(hint));
    assert_eq!(published(), ["2001:db8:e2::1234"]);

    world.command(&["update"], &config.replace("::1234", "::1234&source=interface:br-lan"), 0);
    assert_eq!(published(), ["2001:db8:e3::1234"]);

    let history = world.command(&["history", "--json"], &config, 0);
    assert!(!history.contains(r#""kind":"address""#), "no record has this machine's: {history}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_second_address_of_the_interface_gets_advice_that_updates_both() {
    let Some(world) = DaemonNetwork::new() else { return };
    world.lab.cable((LabHost::HOME, "br-lan"), (LabHost::ROUTER, "nas0"));
    world.lab.ip(LabHost::ROUTER, "link set nas0 up");
    world.lab.ip(LabHost::HOME, "link set br-lan up");

    let addresses = |prefix: &str| [1, 2].map(|host| format!("2001:db8:{prefix}::{host}"));
    let change = |verb: &str, prefix: &str| {
        for address in addresses(prefix) {
            world.lab.ip(LabHost::HOME, &format!("addr {verb} {address}/64 dev br-lan nodad"));
        }
    };
    let publish = |comment: &str| {
        for record in world.fake.records("example.com") {
            world.fake.remove_record(&record.id);
        }
        for address in addresses("e2") {
            let record = FakeRecord::new("AAAA", "nas.example.com", &address);
            world.fake.add_record("example.com", record.comment(comment));
        }
    };
    change("add", "e2");
    publish("");

    let config = world.usual_config().replace("A:home", "AAAA:nas?source=interface:br-lan");
    let config = config.replace("192.0.2.0/24", "2001:db8::/32");
    let plan = world.command(&["plan"], &config, 0);
    assert!(plan.contains("add `?all` to the source"), "{plan}");

    let config = config.replace("br-lan", "br-lan?all");
    publish("dynflare");
    change("del", "e2");
    change("add", "e3");
    world.command(&["update"], &config, 0);

    let mut published = world.fake.contents("example.com", "nas.example.com", "AAAA");
    published.sort();
    assert_eq!(published, addresses("e3"));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_record_stays_on_one_of_two_lines_until_that_one_fails() {
    let Some(world) = DaemonNetwork::new() else { return };
    let config = world.usual_config();
    world.command(&["update"], &config, 0);

    world.lab.ip(LabHost::INTERNET, "route add 203.0.113.77/32 via 203.0.113.5");
    let rule = |packets: &str| {
        let chain = "chain out { type nat hook postrouting priority 90;";
        let table = format!(
            "table ip lines {{ {chain} oifname wan0 {packets} snat to 203.0.113.77; }}; }}"
        );
        world.lab.nft(LabHost::ROUTER, &format!("table ip lines\ndelete table ip lines\n{table}"));
    };
    rule("numgen random mod 2 == 0");

    // The first votes can be unanimous by chance.
    let has_warning = || {
        world
            .command(&["update", "--force"], &config, 0)
            .contains("your router may have two Internet connections")
    };
    assert!((0..40).any(|_| has_warning()));
    let mut switches = 0;
    for _ in 0..20 {
        let before = world.contents();
        world.command(&["update", "--force"], &config, 0);
        switches += usize::from(world.contents() != before);
    }
    assert!(switches <= 2, "{switches} switches");

    // The line of the record fails. Chance has decided which one that is.
    let remaining = if world.contents() == ["203.0.113.5"] {
        rule("");
        "203.0.113.77"
    } else {
        world.lab.nft(LabHost::ROUTER, "delete table ip lines");
        "203.0.113.5"
    };
    assert!(!world.command(&["update", "--force"], &config, 0).contains("two Internet"));
    assert_eq!(world.contents(), [remaining]);
}
