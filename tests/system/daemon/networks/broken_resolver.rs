//! Names do not resolve until the system has another name server.

use super::{DaemonNetwork, PATIENCE, PROVIDER, SOURCES, v4};
use dynflare_testkit::lab::{LabBind, LabHost};

/// The address of a name server that never answers.
const DEAD: &str = "198.51.100.50";

/// More queries than three rounds send: three sources and the provider, with two queries each.
const QUESTIONS: usize = 3 * 4 * 2;

#[dynflare_testkit::test(multi_thread)]
async fn uses_a_changed_resolv_conf_after_the_resolver_failed() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(bind) = LabBind::start(&world.lab) else { return };
    let name = |server: u8| format!("server{server}.example.org");
    for server in SOURCES.iter().chain([&PROVIDER]) {
        bind.change(&world.lab, &format!("update add {} 60 A {}", name(*server), v4(*server)));
    }
    // This server receives all queries and answers none.
    let dead = world.lab.udp(LabHost::INTERNET, &format!("{DEAD}:53"));
    dead.set_read_timeout(Some(PATIENCE)).expect("a socket can be set up");
    world.lab.resolver(LabHost::HOME, DEAD);
    let sources = SOURCES.map(name);
    let daemon = world.run(LabHost::HOME, sources.each_ref().map(String::as_str), &name(PROVIDER));
    daemon.logs_blocking("cannot update home.example.com A");
    for question in 0..QUESTIONS {
        let asked = dead.recv(&mut [0; 512]);
        assert!(asked.is_ok(), "question {question} is not asked: {}", daemon.log());
    }
    assert!(world.fake.log().is_empty(), "{}", daemon.log());
    assert_eq!(world.contents(), ["203.0.113.99"]);

    // The daemon reads the system's setting again for each query, so it needs no event.
    world.lab.resolver(LabHost::HOME, LabBind::V4);
    daemon.logs_blocking("home.example.com A at cloudflare: 203.0.113.99 -> 203.0.113.5");
    assert_eq!((world.contents(), world.fake.writes().len()), (vec!["203.0.113.5".to_owned()], 1));
}
