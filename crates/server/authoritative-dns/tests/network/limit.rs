//! The rate limit for UDP: answers above it are dropped or truncated, and TCP is not affected.

use crate::{question, serve};
use dynflare_authoritative_dns::net::ResponseRateLimits;
use dynflare_testkit::harness::uninterrupted;
use dynflare_testkit::nameserver::{clients_installed, dig};
use std::net::UdpSocket;
use std::time::Duration;

#[test]
#[ignore = "needs a real DNS client"]
fn limits_a_flood_over_udp_but_still_answers_over_tcp() {
    let rate = ResponseRateLimits { per_question: 5, exempt: Vec::new() };
    let served = serve(Some(rate), Vec::new());
    let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback has free ports");
    socket.connect(served.v4).expect("connecting on loopback works");
    socket.set_read_timeout(Some(Duration::from_secs(5))).expect("a time-out");
    let question = question("home.dyn.example.org", 1);
    let (mut complete, mut cut) = (0, 0);
    for _ in 0..200 {
        socket.send(&question).expect("sending on loopback works");
    }
    let mut answer = [0; 512];
    // Waits for all answers that were sent: a burst of ten, and every second one of the others.
    while complete + cut < 100 {
        let length = uninterrupted(|| socket.recv(&mut answer))
            .expect("at least every second query is answered");
        assert!(length <= question.len() + 16);
        if answer[2] & 2 == 0 {
            complete += 1;
        } else {
            assert_eq!(length, question.len(), "a truncated answer is no longer than the query");
            cut += 1;
        }
    }
    assert!(complete >= 10 && cut > 50, "{complete} answers, {cut} truncated answers");
    let tally = served.server.counters();
    assert!(tally.truncated >= cut && tally.dropped > 50, "{tally:?}");
    if clients_installed() {
        let output = dig(served.v4, &["+short", "+tcp", "home.dyn.example.org", "A"]);
        assert_eq!(output, "203.0.113.7\n");
    }
}
