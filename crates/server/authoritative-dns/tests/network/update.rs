//! Changes by nsupdate and by the program are visible at once, over UDP and TCP. One connection can
//! carry many requests.

use crate::{ZONE, serve};
use dynflare_testkit::nameserver::{KEYS, clients_installed, dig, nsupdate};
use std::io::{Read, Write};
use std::net::TcpStream;

#[test]
#[ignore = "needs a real DNS client"]
fn nsupdate_changes_a_record_and_dig_sees_it() {
    if !clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    let Some(v6) = served.v6() else { return };
    for (server, address) in [(served.v4, "203.0.113.8"), (v6, "203.0.113.9")] {
        let script = format!(
            "zone {ZONE}\n\
             update delete home.dyn.example.org A\n\
             update add home.dyn.example.org 60 A {address}"
        );
        assert_eq!(nsupdate(server, Some(KEYS[0]), &script), "");
        assert_eq!(dig(server, &["+short", "home.dyn.example.org", "A"]), format!("{address}\n"));
        let refused = nsupdate(server, None, &script);
        assert!(refused.contains("REFUSED"), "{refused}");
        let unknown = nsupdate(server, Some(KEYS[1]), &script);
        assert!(unknown.contains("BADKEY") || unknown.contains("NOTAUTH"), "{unknown}");
    }
}

#[test]
#[ignore = "needs a real DNS client"]
fn a_change_by_the_program_is_visible_at_once() {
    if !clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    let serial = served.change("203.0.113.99");
    assert_eq!(dig(served.v4, &["+short", "home.dyn.example.org", "A"]), "203.0.113.99\n");
    let soa = dig(served.v4, &["+short", ZONE, "SOA"]);
    assert!(soa.contains(&format!(" {serial} ")), "{soa}");
}

#[test]
fn answers_all_of_500_queries_on_one_connection() {
    let served = serve(None, Vec::new());
    let mut stream = TcpStream::connect(served.v4).expect("it listens");
    let mut all = Vec::new();
    for id in 0..500_u16 {
        let mut question = crate::question("home.dyn.example.org", 1);
        question[..2].copy_from_slice(&id.to_be_bytes());
        all.extend(u16::try_from(question.len()).expect("the length fits").to_be_bytes());
        all.extend(question);
    }
    // Splits the data inside a length field.
    let (head, tail) = all.split_at(all.len() / 2 + 1);
    stream.write_all(head).expect("the server reads");
    stream.write_all(tail).expect("the server reads");
    stream.shutdown(std::net::Shutdown::Write).expect("it is open");
    let mut message = Vec::new();
    stream.read_to_end(&mut message).expect("the server answers and closes the connection");
    let mut ids = Vec::new();
    let mut rest = message.as_slice();
    while let Some((length, after)) = rest.split_first_chunk::<2>() {
        let (answer, after) = after.split_at(usize::from(u16::from_be_bytes(*length)));
        ids.push(u16::from_be_bytes([answer[0], answer[1]]));
        assert_eq!(answer[6..8], [0, 1], "one record");
        rest = after;
    }
    ids.sort_unstable();
    assert_eq!(ids, (0..500).collect::<Vec<_>>());
}
