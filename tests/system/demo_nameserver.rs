//! The name server of `dynflare demo`, tested with `dig` and `nsupdate`.

use crate::support::rrsets::{key, name, set};
use dynflare_core::record::RecordType;
use dynflare_server_commands::demo_servers::nameserver::DemoNameServer;
use dynflare_testkit::nameserver::{self, KEYS, dig, nsupdate, read};

/// Starts a server with a few records. Returns `None` if the clients are not installed.
fn start(algorithm: usize) -> Option<DemoNameServer> {
    let initial = [
        set("home.example.org", RecordType::A, &["198.51.100.1"]),
        set("alias.example.org", RecordType::Cname, &["home.example.org"]),
        set("*.wild.example.org", RecordType::A, &["198.51.100.9"]),
        set("text.wild.example.org", RecordType::Txt, &["here"]),
        set("a.b.example.org", RecordType::Aaaa, &["2001:db8::1"]),
    ];
    let start = || {
        DemoNameServer::start(&name("example.org"), &key(KEYS[algorithm]), &initial)
            .expect("the server starts")
    };
    nameserver::clients_installed().then(start)
}

/// The header line, the answer section and the authority section in the output of `dig`.
fn answer(server: &DemoNameServer, arguments: &[&str]) -> String {
    let text = dig(
        server.address(),
        &[&["+noall", "+comments", "+answer", "+authority"], arguments].concat(),
    );
    let interesting = |line: &&str| {
        !line.is_empty()
            && (!line.starts_with(';') || line.contains("status:") || line.contains("flags:"))
    };
    let lines = text
        .lines()
        .filter(interesting)
        .map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    let lines: Vec<String> =
        lines.map(|line| line.split(", id:").next().unwrap_or_default().to_owned()).collect();
    lines.join("\n")
}

#[dynflare_testkit::test(multi_thread)]
async fn answers_queries_of_dig() {
    let Some(server) = start(0) else { return };
    let soa = "example.org. 5 IN SOA ns.example.org. hostmaster.example.org. 1 3600 600 86400 5";
    let table: [(&[&str], &str, &[&str]); 12] = [
        (&["home.example.org", "A"], "NOERROR", &["home.example.org. 60 IN A 198.51.100.1"]),
        (&["HOME.example.org", "A"], "NOERROR", &["HOME.example.org. 60 IN A 198.51.100.1"]),
        (
            &["+tcp", "home.example.org", "A"],
            "NOERROR",
            &["home.example.org. 60 IN A 198.51.100.1"],
        ),
        (
            &["+noedns", "home.example.org", "A"],
            "NOERROR",
            &["home.example.org. 60 IN A 198.51.100.1"],
        ),
        (&["home.example.org", "AAAA"], "NOERROR", &[soa]),
        (&["b.example.org", "A"], "NOERROR", &[soa]),
        (&["nothing.example.org", "A"], "NXDOMAIN", &[soa]),
        (
            &["alias.example.org", "A"],
            "NOERROR",
            &[
                "alias.example.org. 60 IN CNAME home.example.org.",
                "home.example.org. 60 IN A 198.51.100.1",
            ],
        ),
        (
            &["x.y.wild.example.org", "A"],
            "NOERROR",
            &["x.y.wild.example.org. 60 IN A 198.51.100.9"],
        ),
        (&["text.wild.example.org", "A"], "NOERROR", &[soa]),
        (&["below.text.wild.example.org", "A"], "NXDOMAIN", &[soa]),
        (&["www.example.com", "A"], "REFUSED", &[]),
    ];
    for (question, status, records) in table {
        let text = answer(&server, question);
        assert!(text.contains(&format!("status: {status}")), "{question:?}: {text}");
        assert_eq!(text.contains("flags: qr aa"), status != "REFUSED", "{question:?}: {text}");
        let found: Vec<&str> = text.lines().filter(|line| !line.starts_with(';')).collect();
        assert_eq!(found, records, "{question:?}");
    }
    let text = answer(&server, &["+edns=1", "+noednsneg", "home.example.org", "A"]);
    assert!(text.contains("status: BADVERS"), "{text}");
    let text = answer(&server, &["example.org", "AXFR"]);
    assert!(!text.contains("SOA"), "{text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn accepts_updates_of_nsupdate() {
    for (algorithm, key) in KEYS.into_iter().enumerate() {
        let Some(server) = start(algorithm) else { return };
        let change = |text: &str| {
            nsupdate(server.address(), Some(key), &format!("zone example.org\n{text}"))
        };
        assert_eq!(
            change(
                "update delete home.example.org A\nupdate add home.example.org 30 A 198.51.100.2"
            ),
            ""
        );
        assert_eq!(
            read(server.address(), "home.example.org", "A"),
            [(30, "198.51.100.2".to_owned())]
        );
        assert_eq!(
            change(
                "prereq yxrrset home.example.org A 198.51.100.2\n\
                 update add home.example.org 30 A 198.51.100.3"
            ),
            ""
        );
        assert_eq!(read(server.address(), "home.example.org", "A").len(), 2);

        assert_eq!(change("update delete home.example.org A 198.51.100.3"), "");
        assert_eq!(read(server.address(), "home.example.org", "A").len(), 1);
        assert_eq!(change("update add home.example.org 30 CNAME www.example.org."), "");
        assert!(
            read(server.address(), "home.example.org", "CNAME").is_empty(),
            "the name has other records"
        );
        assert_eq!(change("update add home.example.org 30 A 198.51.100.3"), "");

        let failures = [
            ("prereq nxrrset home.example.org A", "YXRRSET"),
            ("prereq yxrrset home.example.org AAAA", "NXRRSET"),
            ("prereq yxrrset home.example.org A 198.51.100.2", "NXRRSET"),
            ("prereq nxdomain home.example.org", "YXDOMAIN"),
            ("prereq yxdomain nothing.example.org", "NXDOMAIN"),
            ("prereq yxdomain b.example.org", "NXDOMAIN"),
        ];
        for (prerequisite, expected) in failures {
            let answer =
                change(&format!("{prerequisite}\nupdate add new.example.org 60 A 198.51.100.4"));
            assert_eq!(answer, format!("update failed: {expected}\n"), "{prerequisite}");
        }
        assert_eq!(
            change("update add www.example.com 60 A 198.51.100.4"),
            "update failed: NOTZONE\n"
        );
        assert_eq!(read(server.address(), "new.example.org", "A"), []);

        // The server ignores such an update (RFC 2136 section 3.4.2.2), and also the deletion of
        // records that the zone requires (section 3.4.2.3).
        assert_eq!(change("update add alias.example.org 60 A 198.51.100.4"), "");
        assert_eq!(change("update delete example.org"), "");
        assert_eq!(change("update delete example.org NS ns.example.org."), "");
        assert_eq!(read(server.address(), "alias.example.org", "CNAME").len(), 1);
        assert_eq!(read(server.address(), "example.org", "NS").len(), 1);
        let soa = &read(server.address(), "example.org", "SOA")[0].1;
        assert_eq!(
            soa, "ns.example.org. hostmaster.example.org. 5 3600 600 86400 5",
            "four updates changed something"
        );
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn refuses_an_update_without_the_right_key() {
    let Some(server) = start(0) else { return };
    let change =
        |key| nsupdate(server.address(), key, "zone example.org\nupdate delete home.example.org A");
    assert_eq!(change(None), "update failed: REFUSED\n");
    let unknown = change(Some(nameserver::TestTsigKey { name: "stranger", ..KEYS[0] }));
    assert!(unknown.contains("BADKEY"), "{unknown}");
    let algorithm = change(Some(nameserver::TestTsigKey { name: KEYS[0].name, ..KEYS[1] }));
    assert!(algorithm.contains("BADKEY"), "{algorithm}");
    let secret = change(Some(nameserver::TestTsigKey { secret: KEYS[1].secret, ..KEYS[0] }));
    assert!(secret.contains("BADSIG"), "{secret}");
    let elsewhere = nsupdate(
        server.address(),
        Some(KEYS[0]),
        "zone example.com\nupdate delete www.example.com A",
    );
    assert_eq!(elsewhere, "update failed: NOTAUTH\n");
    assert_eq!(read(server.address(), "home.example.org", "A").len(), 1);
}

#[dynflare_testkit::test(multi_thread)]
async fn signs_responses_to_signed_queries_and_sends_large_ones_over_tcp() {
    let Some(server) = start(0) else { return };
    let lines: Vec<String> = (1..=90)
        .map(|number| format!("update add many.example.org 60 AAAA 2001:db8::{number:x}"))
        .collect();
    assert_eq!(
        nsupdate(
            server.address(),
            Some(KEYS[0]),
            &format!("zone example.org\n{}", lines.join("\n"))
        ),
        ""
    );
    let signed = format!("{}:{}:{}", KEYS[0].algorithm, KEYS[0].name, KEYS[0].secret);
    for transport in ["+notcp", "+tcp"] {
        let text = dig(server.address(), &["-y", &signed, transport, "many.example.org", "AAAA"]);
        assert!(text.contains("ANSWER: 90") && !text.contains("verify"), "{text}");
        assert!(text.contains("TSIG PSEUDOSECTION"), "{text}");
    }
    let text = dig(server.address(), &["+ignore", "many.example.org", "AAAA"]);
    assert!(text.contains("qr aa tc"), "{text}");
}
