//! Which of the machine's IPv6 addresses is published.

use super::{HOME, Lab, Output};
use crate::ipv6::prefer_permanent;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::requirements::ipv6_loopback;
use std::net::{IpAddr, UdpSocket};
use std::{env, thread};

/// The columns are the address, the interface's number, the prefix length, the scope, the flags and
/// the interface's name.
const TABLE: &str = "\
20010db8000000010000000000000001 03 40 00 80    wlan0
20010db8000000010000000000000002 02 40 00 20     eth0
20010db8000000010000000000000003 02 40 00 40     eth0
20010db8000000010000000000000004 02 40 00 08     eth0
20010db8000000010000000000000005 02 40 00 01     eth0
20010db8000000010000000000000060 02 80 00 80     eth0
20010db8000000010000000000000050 02 40 00 00     eth0
20010db800000001000000000000aaaa 02 40 00 01     eth0
20010db8000000000000000000000050 02 40 00 00     eth0
20010db800000002000000000000aaaa 02 40 00 01     eth0
";

#[test]
fn a_temporary_address_gives_way_to_a_permanent_one_of_its_interface_and_network() {
    let parse = |text: &str| format!("2001:db8:0:{text}").parse::<IpAddr>().expect("an address");

    for (case, seen, published, expected) in [
        ("a new record", "1::aaaa", None, "1::50"),
        ("the record has a permanent one", "1::aaaa", Some("1::60"), "1::60"),
        ("the record has the temporary one", "1::aaaa", Some("1::aaaa"), "1::50"),
        ("the record has another interface", "1::aaaa", Some("1::1"), "1::50"),
        ("the record has another network", "1::aaaa", Some("0::50"), "1::50"),
        ("the network has no permanent one", "2::aaaa", Some("1::50"), "2::aaaa"),
        ("Linux has asked from a permanent one", "1::60", Some("1::50"), "1::60"),
        ("a router translates the address", "1::bbbb", None, "1::bbbb"),
    ] {
        let chosen = prefer_permanent(TABLE, parse(seen), published.map(parse));
        assert_eq!(chosen, parse(expected), "{case}");
    }
}

#[tokio::test]
async fn an_address_that_is_not_temporary_is_published_once() {
    if !ipv6_loopback() {
        return;
    }
    let lab = Lab::new([]);

    let expected = Output::of_changes(&["home.example.org AAAA was created with 2620:fe::fe"]);
    assert_eq!(lab.update("AAAA:home", &["2620:fe::fe"]).await, expected);
    assert_eq!(lab.update("AAAA:home", &["2620:FE:0::FE"]).await, Output::default());
    assert_eq!(lab.home("AAAA"), ["2620:fe::fe"]);
}

/// Set when the test runs again inside the lab. Entering the lab with a thread is not enough,
/// because `/proc/net` shows the network of the main thread.
const IN_LAB: &str = "TEST_IN_LAB";

#[tokio::test]
#[ignore = "needs root and IPv6"]
async fn the_permanent_address_is_published_while_the_kernel_sends_from_a_temporary_one() {
    if env::var_os(IN_LAB).is_none() {
        return run_again_with_temporary_addresses();
    }

    let is_temporary = |address: &String| address.starts_with("2620:fe:0:1:") && address.len() > 20;
    let temporary = wait_for_blocking(source_address, is_temporary);

    for (published, expected) in [
        (None, "2620:fe:0:1::50"),
        (Some(temporary.as_str()), "2620:fe:0:1::50"),
        (Some("2620:fe:0:1::1"), "2620:fe:0:1::50"),
        (Some("2620:fe:0:1::60"), "2620:fe:0:1::60"),
    ] {
        let lab = Lab::new(published.map(|address| FakeRecord::new("AAAA", HOME, address)));
        let output = lab.update("AAAA:home", &[&temporary]).await;

        assert_eq!(lab.home("AAAA"), [expected], "{output:?}");
        assert_eq!(output == Output::default(), published == Some(expected), "{output:?}");
    }
}

/// Runs the current test in a network in which the kernel derives a temporary address from `::50`.
fn run_again_with_temporary_addresses() {
    let Some(lab) = NetworkLab::new(LabTopology::Direct) else { return };

    let prefer_temporary = "echo 2 > /proc/sys/net/ipv6/conf/wan0/use_tempaddr";
    lab.run_in(LabHost::HOME, &["sh", "-c", prefer_temporary]).exits(0);
    lab.ip(
        LabHost::HOME,
        "addr add 2620:fe:0:1::1/64 dev lo
         addr add 2620:fe:0:1::2/64 dev wan0 nodad preferred_lft 0
         addr add 2620:fe:0:1::60/64 dev wan0 nodad
         addr add 2620:fe:0:1::50/64 dev wan0 nodad mngtmpaddr",
    );

    let program = env::current_exe().expect("the test program").display().to_string();
    let test = thread::current().name().expect("the test's name").to_owned();
    let command = ["env", &format!("{IN_LAB}=true"), &program, "--ignored", "--exact", &test];
    let output = lab.run_in(LabHost::HOME, &command).exits(0);
    assert!(output.stdout.contains(" 1 passed"), "{}", output.text());
}

/// The address from which the kernel would send to the Internet. This sends nothing.
fn source_address() -> String {
    let socket = UdpSocket::bind("[::]:0").expect("a socket");
    let local = socket.connect("[2001:db8:cafe::10]:443").and_then(|()| socket.local_addr());
    local.map_or_else(|error| error.to_string(), |local| local.ip().to_string())
}
