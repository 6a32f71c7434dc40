//! `dynflare demo`, the first command in the README.

use crate::support::program::dynflare;
use dynflare_testkit::harness::wait_until_blocking;
use std::process::Stdio;

#[dynflare_testkit::test]
async fn demo_publishes_the_correct_address_although_two_of_five_sources_lie() {
    let ran = dynflare(["demo", "--once"]).run().await.exits(0).warns("");
    assert!(ran.stdout.contains("before   home.example.org A 198.51.100.4\n"), "{}", ran.stdout);
    assert_eq!(
        ran.stdout.matches("  198.51.100.66\n").count(),
        2,
        "both wrong answers are shown:\n{}",
        ran.stdout
    );
    assert!(ran.stdout.contains("\nafter    home.example.org A 203.0.113.7\n"), "{}", ran.stdout);
    assert_eq!(ran.stdout.matches("198.51.100.4 -> 203.0.113.7").count(), 1, "{}", ran.stdout);
    assert!(!ran.stdout.contains("dig "), "the name server has already stopped: {}", ran.stdout);
    assert!(ran.stdout.contains("IPv4: 203.0.113.7 (3 of 5 services agree)"), "{}", ran.stdout);
}

#[test]
fn a_running_demo_accepts_new_addresses_from_the_keyboard_and_from_another_command() {
    let mut demo = dynflare(["demo"]).stdin(Stdio::piped()).spawn();

    demo.logs_blocking("after    home.example.org A 203.0.113.7");
    demo.logs_blocking("dig @127.0.0.1 -p ");
    let other = demo.logs_blocking("dynflare demo --move-to");
    demo.type_in("\n");
    demo.logs_blocking("after    home.example.org A 203.0.113.8");
    demo.type_in("203.0.113.42\n");
    demo.logs_blocking("after    home.example.org A 203.0.113.42");

    let at = other.rsplit(' ').next().expect("the line ends with the address");
    dynflare(["demo", "--move-to", "203.0.113.77", "--at", at]).run_blocking().exits(0);
    demo.logs_blocking("after    home.example.org A 203.0.113.77");
    demo.type_in("q\n");
    wait_until_blocking("the key ends the demo", || !demo.is_running());
    demo.finish_blocking().exits(0);
}
