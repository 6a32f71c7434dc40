//! The store: acknowledged changes survive every restart, serial numbers never decrease, and
//! foreign files are refused.

use crate::asking::{ask, name, set, zone};
use crate::signed::{good, key, rcode, say, sign};
use crate::updates::update;
use domain::base::Rtype;
use domain::base::iana::Class;
use dynflare_authoritative_dns::{
    ChangeError, DnsUpdateGrant, KeySettings, NameMatcher, NameServer, NameServerSettings,
    NameServerSetupError, ServedZoneSettings, StorageLocation, TsigAlgorithm, ZoneRrSetChange,
};
use dynflare_core::record::RecordType;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

fn store_path(folder: &TempDir) -> PathBuf {
    folder.path().join("zones")
}

fn settings(path: &Path) -> NameServerSettings {
    let initial = vec![set("home.example.org", RecordType::A, &["203.0.113.1"])];
    NameServerSettings {
        zones: vec![zone(initial)],
        keys: Vec::new(),
        store: StorageLocation::File(path.to_owned()),
    }
}

fn open(path: &Path) -> Result<NameServer, NameServerSetupError> {
    NameServer::open(settings(path))
}

fn refusal(path: &Path) -> String {
    open(path).err().expect("the store is refused").to_string()
}

async fn change(server: &NameServer, text: &str, address: &str) -> Result<u32, ChangeError> {
    server
        .change(
            &name("example.org"),
            vec![ZoneRrSetChange::unconditional(set(text, RecordType::A, &[address]))],
        )
        .await
}

fn address(server: &NameServer, text: &str) -> Option<String> {
    server.rrset(&name(text), RecordType::A).map(|set| set.values.concat())
}

#[dynflare_testkit::test]
async fn only_durable_changes_exist_after_a_restart() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = open(&store_path(&folder)).expect("it opens");
    assert_eq!(change(&server, "a.example.org", "203.0.113.2").await, Ok(2));
    assert_eq!(change(&server, "home.example.org", "203.0.113.3").await, Ok(3));
    let nothing = ZoneRrSetChange::unconditional(set("a.example.org", RecordType::A, &[]));
    assert_eq!(server.change(&name("example.org"), vec![nothing]).await, Ok(4));
    assert!(open(&store_path(&folder)).is_err(), "only one process can open the store");
    assert!(refusal(&store_path(&folder)).ends_with("is in use by another process"));
    drop(server);
    let server = open(&store_path(&folder)).expect("it opens again");
    assert_eq!(server.zones()[0].serial, 4, "nothing has changed");
    assert_eq!(
        address(&server, "home.example.org").as_deref(),
        Some("203.0.113.3"),
        "the stored value replaces the initial one"
    );
    assert_eq!(address(&server, "a.example.org"), None);
    assert_eq!(change(&server, "a.example.org", "203.0.113.2").await, Ok(5));
}

#[dynflare_testkit::test]
async fn changed_settings_increase_the_serial_number() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    drop(open(&store_path(&folder)).expect("it opens"));
    let with = |fixed: Vec<_>| {
        let zones = vec![ServedZoneSettings { fixed, ..zone(Vec::new()) }];
        NameServer::open(NameServerSettings { zones, ..settings(&store_path(&folder)) })
            .expect("it opens")
    };
    let moved = with(vec![set("ns.example.org", RecordType::A, &["192.0.2.54"])]);
    assert_eq!(
        (moved.zones()[0].serial, address(&moved, "ns.example.org").as_deref()),
        (2, Some("192.0.2.54"))
    );
    drop(moved);
    let gone = with(vec![set("ns.example.org", RecordType::A, &[])]);
    assert_eq!((gone.zones()[0].serial, address(&gone, "ns.example.org")), (3, None));
    drop(gone);
    // A zone that is missing from the settings is not served, but stays in the store.
    let without_keys = NameServer::open(NameServerSettings {
        zones: Vec::new(),
        ..settings(&store_path(&folder))
    })
    .expect("it opens");
    assert!(
        without_keys.zones().is_empty() && address(&without_keys, "home.example.org").is_none()
    );
    drop(without_keys);
    let back = with(Vec::new());
    assert_eq!(
        (back.zones()[0].serial, address(&back, "home.example.org").as_deref()),
        (3, Some("203.0.113.1"))
    );
}

#[dynflare_testkit::test]
async fn a_delegation_that_a_client_creates_for_a_removed_zone_survives_restarts() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let inner = || ServedZoneSettings::new(name("sub.example.org"), name("ns.example.org"));
    let open = |zones| {
        let names = NameMatcher::Within(name("example.org"));
        let grants = vec![DnsUpdateGrant { names, types: Some(vec![2]) }];
        let keys = vec![KeySettings { grants, ..key("laptop", TsigAlgorithm::Sha256) }];
        NameServer::open(NameServerSettings { zones, keys, ..settings(&store_path(&folder)) })
            .expect("it opens")
    };
    drop(open(vec![zone(Vec::new()), inner()]));
    let server = open(vec![zone(Vec::new())]);
    assert!(
        ask(&server, "sub.example.org", Rtype::A).starts_with("NXDOMAIN aa"),
        "it is deleted once"
    );
    // The zone is now at another server with the same name.
    let servers =
        ("sub.example.org", Class::IN, 3600, Rtype::NS, &b"\x02ns\x07example\x03org\x00"[..]);
    let request = update(("example.org", Rtype::SOA), &[], &[servers]);
    let (answer, _) = say(&server, sign(request, &good(), 0)).await;
    assert_eq!(rcode(&answer), "NOERROR");
    drop(server);
    for _ in 0..2 {
        let answer = ask(&open(vec![zone(Vec::new())]), "www.sub.example.org", Rtype::A);
        assert!(answer.contains("~ sub.example.org 3600 NS ns.example.org."), "{answer}");
    }
    let answer = ask(&open(vec![zone(Vec::new()), inner()]), "sub.example.org", Rtype::NS);
    assert_eq!(answer, "NOERROR aa\n+ sub.example.org 3600 NS ns.example.org.");
}

#[dynflare_testkit::test]
async fn removes_an_incomplete_record_at_the_end() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = open(&store_path(&folder)).expect("it opens");
    change(&server, "a.example.org", "203.0.113.2").await.expect("the change is made");
    let before = fs::metadata(store_path(&folder)).expect("the file exists").len();
    change(&server, "b.example.org", "203.0.113.2").await.expect("the change is made");
    drop(server);
    let content = fs::read(store_path(&folder)).expect("readable");
    for length in usize::try_from(before).expect("the length fits")..content.len() {
        for rest in [&[][..], &[0; 30], b"old contents of the disk"] {
            fs::write(store_path(&folder), [&content[..length], rest].concat()).expect("writable");
            let server = open(&store_path(&folder)).expect("it opens");
            assert_eq!((server.zones()[0].serial, address(&server, "b.example.org")), (2, None));
            assert!(address(&server, "a.example.org").is_some());
            drop(server);
            assert_eq!(fs::metadata(store_path(&folder)).expect("the file exists").len(), before);
        }
    }
}

#[dynflare_testkit::test]
async fn refuses_damaged_and_foreign_files() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = open(&store_path(&folder)).expect("it opens");
    let mut last = 0;
    for number in 0..5 {
        last = fs::read(store_path(&folder)).expect("readable").len();
        change(&server, &format!("n{number}.example.org"), "203.0.113.2")
            .await
            .expect("the change is made");
    }
    drop(server);
    let content = fs::read(store_path(&folder)).expect("readable");
    for at in (0..last).step_by(7) {
        let mut wrong = content.clone();
        wrong[at] ^= 0x10;
        fs::write(store_path(&folder), &wrong).expect("writable");
        let output = refusal(&store_path(&folder));
        let expected = match at {
            0..15 => "is not a file of this program; set another path, or move the file away",
            15 => {
                "was written by a newer version of this program; install that version, or move the \
                 file away"
            }
            16..40 => "is damaged at its beginning; restore it from a backup",
            _ => "restore it from a backup",
        };
        assert!(output.starts_with("the store ") && output.ends_with(expected), "{at}: {output}");
        let error = open(&store_path(&folder)).err().expect("the store is refused");
        assert!(
            matches!(error, NameServerSetupError::InvalidStore { .. }),
            "another attempt would not help"
        );
        assert_eq!(
            fs::read(store_path(&folder)).expect("readable"),
            wrong,
            "a refused file is not modified"
        );
    }
    for foreign in [&b""[..], b"dyn", b"# a configuration\n", &[0; 4096]] {
        fs::write(store_path(&folder), foreign).expect("writable");
        assert!(refusal(&store_path(&folder)).contains("is not a file of this program"));
    }
    fs::remove_file(store_path(&folder)).expect("the file exists");
    fs::create_dir(store_path(&folder)).expect("a folder can be created");
    assert!(refusal(&store_path(&folder)).ends_with("is not a file"));
    assert!(refusal(&folder.path().join("none/zones")).contains("cannot be locked"));
    // A record of another store, at the same offset.
    let other = tempfile::tempdir().expect("a temporary folder");
    drop(open(&store_path(&other)).expect("it opens"));
    let head = fs::read(store_path(&other)).expect("readable");
    fs::remove_dir(store_path(&folder)).expect("the folder is empty");
    fs::write(store_path(&folder), [&head[..40], &content[40..]].concat()).expect("writable");
    let server = open(&store_path(&folder)).expect("records of another file are ignored");
    assert_eq!(address(&server, "n1.example.org"), None);
}

#[dynflare_testkit::test]
async fn rewrites_the_file_when_it_has_grown() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = open(&store_path(&folder)).expect("it opens");
    // Each change writes all sets of the name, which are large here.
    let text = "x".repeat(50_000);
    let large = ZoneRrSetChange::unconditional(set("large.example.org", RecordType::Txt, &[&text]));
    server.change(&name("example.org"), vec![large]).await.expect("the change is made");
    let mut largest = 0;
    for number in 0..200_u32 {
        assert_eq!(
            change(&server, "large.example.org", &format!("198.51.100.{number}")).await,
            Ok(number + 3)
        );
        largest = largest.max(fs::metadata(store_path(&folder)).expect("the file exists").len());
    }
    assert!(largest > 4 << 20, "{largest}");
    assert!(
        fs::metadata(store_path(&folder)).expect("the file exists").len() < 6 << 20,
        "200 changes take 10 MB"
    );
    drop(server);
    let server = open(&store_path(&folder)).expect("it opens");
    assert_eq!(
        (server.zones()[0].serial, address(&server, "large.example.org").as_deref()),
        (202, Some("198.51.100.199"))
    );
    assert!(!folder.path().join("zones.new").exists());
}

#[dynflare_testkit::test]
async fn applies_new_settings_while_running() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let server = open(&store_path(&folder)).expect("it opens");
    let mut serials = server.subscribe();
    assert_eq!(change(&server, "a.example.org", "203.0.113.2").await, Ok(2));
    let moved = || ServedZoneSettings {
        fixed: vec![set("ns.example.org", RecordType::A, &["192.0.2.54"])],
        ..zone(Vec::new())
    };
    let other = || ServedZoneSettings {
        first_serial: Some(70),
        ..ServedZoneSettings::new(name("example.com"), name("ns.example.org"))
    };
    server.reconfigure(vec![other(), moved()], Vec::new()).await.expect("the settings are valid");
    let now: Vec<(String, u32)> = serials
        .borrow_and_update()
        .iter()
        .map(|(name, serial)| (name.to_string(), *serial))
        .collect();
    assert_eq!(now, [("example.com".to_owned(), 70), ("example.org".to_owned(), 3)]);
    assert_eq!(address(&server, "a.example.org").as_deref(), Some("203.0.113.2"));
    let twice = server.reconfigure(vec![moved(), moved()], Vec::new()).await;
    assert_eq!(
        twice.expect_err("a duplicate zone is refused").to_string(),
        "the zone example.org is given twice"
    );
    server.reconfigure(vec![moved()], Vec::new()).await.expect("the settings are valid");
    assert_eq!(server.zones().len(), 1);
    let gone = server.change(&name("example.com"), Vec::new()).await;
    assert_eq!(gone, Err(ChangeError::NoZone(name("example.com"))));
    drop(server);
    let server = NameServer::open(NameServerSettings {
        zones: vec![moved(), other()],
        ..settings(&store_path(&folder))
    })
    .expect("it opens");
    let serials: Vec<u32> = server.zones().iter().map(|zone| zone.serial).collect();
    assert_eq!(serials, [70, 3], "removing and restoring a zone keeps its serial number");
}

#[dynflare_testkit::test]
async fn names_with_any_octets_and_unknown_types_survive_a_restart() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let open = || {
        let grants = vec![DnsUpdateGrant {
            names: NameMatcher::Within(name("example.org")),
            types: Some(vec![65_280]),
        }];
        let keys = vec![KeySettings { grants, ..key("laptop", TsigAlgorithm::Sha256) }];
        NameServer::open(NameServerSettings { keys, ..settings(&store_path(&folder)) })
            .expect("it opens")
    };
    let names = [
        "\\000\\001.example.org",
        "\\001\\000\\002.\\255.example.org",
        "a\\.b.example.org",
        "UPPER.example.org",
    ];
    let server = open();
    for name in names {
        let lines = [(name, Class::IN, 60, Rtype::from_int(65_280), &b"\0\x01anything"[..])];
        let request = update(("example.org", Rtype::SOA), &[], &lines);
        assert_eq!(rcode(&say(&server, sign(request, &good(), 0)).await.0), "NOERROR", "{name}");
    }
    drop(server);
    let server = open();
    for name in names {
        let output = ask(&server, name, Rtype::from_int(65_280));
        assert!(output.starts_with("NOERROR aa\n+ "), "{name}: {output}");
    }
    assert_eq!(server.zones()[0].serial, 5);
}
