//! Signed updates: first the records for the queries, then random ones. After them, both zones must
//! be equal.

use crate::client::{Transport, parse};
use crate::queries::{query, wire};
use crate::{Report, SECRET, Servers};
use domain::base::iana::{Class, Opcode};
use domain::base::{MessageBuilder, Name, Question, Rtype, Ttl, UnknownRecordData};
use domain::rdata::tsig::Time48;
use domain::tsig::{self, ClientTransaction};
use dynflare_core::pacing::random::Random;
use dynflare_testkit::nameserver::{KEYS, ZONE};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::sync::Arc;

/// The number of random updates.
const UPDATES: usize = 4000;

/// One record of an update: name, class, TTL, type, data.
#[derive(Clone, Debug)]
struct Line {
    name: String,
    class: Class,
    ttl: u32,
    rtype: u16,
    data: Vec<u8>,
}

impl Line {
    fn add(name: &str, ttl: u32, rtype: u16, data: &[u8]) -> Self {
        Self { name: format!("{name}.{ZONE}"), class: Class::IN, ttl, rtype, data: data.to_vec() }
    }
}

/// Sends an update to one server, and returns the response code.
fn send(client: &crate::DnsServerClient, prerequisites: &[Line], updates: &[Line]) -> String {
    let mut builder = MessageBuilder::new_vec();
    builder.header_mut().set_opcode(Opcode::UPDATE);
    builder.header_mut().set_id(0x4321);
    let mut builder = builder.question();
    let name = |text: &str| Name::from_octets(wire(text)).expect("a name");
    builder.push(Question::new(name(ZONE), Rtype::SOA, Class::IN)).expect("it fits");
    let record = |line: &Line| {
        let data = UnknownRecordData::from_octets(Rtype::from_int(line.rtype), line.data.clone());
        (name(&line.name), line.class, Ttl::from_secs(line.ttl), data.expect("the length fits"))
    };
    let mut builder = builder.answer();
    for line in prerequisites {
        builder.push(record(line)).expect("it fits");
    }
    let mut builder = builder.authority();
    for line in updates {
        builder.push(record(line)).expect("it fits");
    }
    let mut builder = builder.additional();
    let key_name = KEYS[0].name.parse().expect("a name");
    let key = tsig::Key::new(tsig::Algorithm::Sha256, SECRET, key_name, None, None);
    ClientTransaction::request(Arc::new(key.expect("a key")), &mut builder, Time48::now())
        .expect("it fits");
    parse(&client.send(&builder.finish(), Transport::Tcp)).rcode
}

/// Creates the records that the queries ask for.
pub(crate) fn fill(servers: &Servers) {
    let alias = |name: &str, target: &str| Line::add(name, 60, 5, &wire(target));
    let mut lines = vec![
        Line::add("home", 60, 1, &[203, 0, 113, 7]),
        Line::add("home", 60, 28, &[0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7]),
        alias("alias", "home.example.org"),
        alias("loop", "loop2.example.org"),
        alias("loop2", "loop.example.org"),
        alias("lost", "nothing.example.org"),
        alias("away", "www.example.com"),
        alias("inner-alias", "ns1.b.example.org"),
        alias("cut-alias", "x.cut.example.org"),
        Line::add("a.b.c", 60, 16, b"\x04text"),
        Line::add("*.wild", 60, 1, &[203, 0, 113, 9]),
        Line::add("text.wild", 60, 16, b"\x04text"),
        alias("*.wild-alias", "home.example.org"),
        Line::add("a.*.went", 60, 16, b"\x04text"),
        Line::add("cut", 60, 2, &wire("ns.cut.example.org")),
        Line::add("cut", 60, 2, &wire("ns1.example.org")),
        Line::add("ns.cut", 60, 1, &[203, 0, 113, 53]),
        Line::add("x.cut", 60, 1, &[203, 0, 113, 54]),
        Line::add("all", 60, 15, &[&[0, 10][..], &wire("home.example.org")].concat()),
        Line::add("all", 60, 33, &[&[0, 0, 0, 0, 1, 187][..], &wire("home.example.org")].concat()),
        Line::add("all", 60, 16, b"\x04text"),
        Line::add("all", 60, 257, b"\x00\x05issueca.example.org"),
        Line::add("all", 60, 65_280, b"anything"),
    ];
    lines.extend(
        (0..12).map(|number| {
            alias(&format!("long{number}"), &format!("long{}.example.org", number + 1))
        }),
    );
    lines.push(alias("long", "long0.example.org"));
    lines.push(Line::add("long12", 60, 1, &[203, 0, 113, 12]));
    lines.extend((1..=30).map(|number| Line::add("many", 60, 1, &[203, 0, 113, number])));
    lines.extend((1..=90).map(|number| Line::add("large", 60, 1, &[203, 0, 113, number])));
    for client in [&servers.dynflare, &servers.bind] {
        for piece in lines.chunks(20) {
            assert_eq!(
                send(client, &[], piece),
                "NOERROR",
                "the records for the queries are valid"
            );
        }
    }
}

/// Produces the same updates in every run.
struct UpdateGenerator(Random);

impl UpdateGenerator {
    fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.0.below(end as u64)).expect("less than a usize")
    }

    fn choose<'c, T>(&mut self, choices: &'c [T]) -> &'c T {
        &choices[self.below(choices.len())]
    }

    /// A name, a type and valid data of this type.
    fn record(&mut self) -> (String, u16, Vec<u8>) {
        let names = ["", "r1", "r2", "a.r3", "r3", "*.r3", "b.r5", "r5", "r6.b", "cut", "x.cut"];
        let name = match names[self.below(names.len())] {
            "" => ZONE.to_owned(),
            name => format!("{name}.{ZONE}"),
        };
        let number = u8::try_from(self.below(4)).unwrap_or_default();
        // BIND refuses name servers and mail servers in the zone that have no address.
        let targets = ["a.example.com", "b.example.com", "www.example.com"];
        let target = wire(targets[self.below(targets.len())]);
        let (rtype, data) = match self.below(9) {
            0 | 1 => (1, vec![198, 51, 100, number]),
            2 => (28, [&[0x20, 1, 0xd, 0xb8][..], &[0; 11], &[number]].concat()),
            3 => (5, target),
            4 => (16, vec![1, b'a' + number]),
            5 => (15, [&[0, number][..], &target].concat()),
            6 => (2, target),
            7 => (6, [&target[..], &target, &[0, 0, 0, number * 50], &[0; 16]].concat()),
            _ => (33, [&[0, 0, 0, 0, 0, number][..], &target].concat()),
        };
        (name, rtype, data)
    }

    fn change(&mut self) -> Line {
        let (name, rtype, data) = self.record();
        let ttl = *self.choose(&[60, 60, 60, 300]);
        match self.below(20) {
            0..11 => Line { name, class: Class::IN, ttl, rtype, data },
            11..15 => Line { name, class: Class::NONE, ttl: 0, rtype, data },
            15..18 => Line { name, class: Class::ANY, ttl: 0, rtype, data: Vec::new() },
            18 => Line { name, class: Class::ANY, ttl: 0, rtype: 255, data: Vec::new() },
            // Mostly invalid.
            _ => Line {
                name,
                class: *self.choose(&[Class::ANY, Class::NONE, Class::CH]),
                ttl,
                rtype,
                data,
            },
        }
    }

    fn prerequisite(&mut self) -> Line {
        let (name, rtype, data) = self.record();
        let rtype = if self.below(3) == 0 { 255 } else { rtype };
        match self.below(10) {
            0..4 => Line { name, class: Class::ANY, ttl: 0, rtype, data: Vec::new() },
            4..8 => Line { name, class: Class::NONE, ttl: 0, rtype, data: Vec::new() },
            8 => Line { name, class: Class::IN, ttl: 0, rtype, data },
            _ => Line { name, class: Class::IN, ttl: 1, rtype, data },
        }
    }
}

fn describe(lines: &[Line]) -> String {
    lines.iter().fold(String::new(), |mut text, line| {
        write!(
            text,
            "\n    {} {} {} TYPE{} {:?}",
            line.name, line.ttl, line.class, line.rtype, line.data
        )
        .expect("writing to a string");
        text
    })
}

/// The records of the zone, from a transfer.
fn contents(client: &crate::DnsServerClient) -> BTreeSet<String> {
    let messages = client.transfer(&query(ZONE, 252));
    messages.iter().flat_map(|message| parse(message).answer).collect()
}

/// Sends random updates to both servers, and compares the response codes and the zones. Returns
/// false if the zones differ.
pub(crate) fn compare(servers: &Servers, report: &mut Report) -> bool {
    let mut random = UpdateGenerator(Random::new(7));
    for number in 0..UPDATES {
        let prerequisites: Vec<Line> =
            (0..random.below(6).saturating_sub(3)).map(|_| random.prerequisite()).collect();
        let updates: Vec<Line> = (0..=random.below(4)).map(|_| random.change()).collect();
        let [dynflare, bind] =
            [&servers.dynflare, &servers.bind].map(|client| send(client, &prerequisites, &updates));
        let zones = [&servers.dynflare, &servers.bind].map(contents);
        report.compared += 1;
        if dynflare == bind && zones[0] == zones[1] {
            continue;
        }
        if dynflare != "NOERROR" && bind != "NOERROR" && zones[0] == zones[1] {
            let explanation = "both servers refuse an update, but check it in a different order";
            *report.intended.entry(explanation).or_default() += 1;
            continue;
        }
        let only = |one: usize| {
            zones[one].difference(&zones[1 - one]).cloned().collect::<Vec<_>>().join("; ")
        };
        report.unexplained.push(format!(
            "update {number}: Dynflare {dynflare}, BIND {bind}\n  only at Dynflare: {}\n  only at \
             BIND: {}\n  prerequisites:{}\n  updates:{}",
            only(0),
            only(1),
            describe(&prerequisites),
            describe(&updates)
        ));
        if zones[0] != zones[1] {
            // The results of all later updates would differ, too.
            return false;
        }
    }
    true
}
