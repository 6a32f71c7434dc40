//! `dynflare -r rfc2136:…` at real BIND, Knot and PowerDNS, as seen by `dig`.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, ZONE};

/// Runs the program against a server, with its key in the environment.
async fn run(lab: &Lab, server: &TestNameServer, arguments: &[&str]) -> TestOutput {
    let config = lab.folder.file("dynflare.toml", &lab.config(""));
    let state = lab.folder.path().join(format!("state-{:?}", server.kind()));
    let key = &KEYS[0];
    let variables = [
        ("DYNFLARE_CONFIG", config.display().to_string()),
        ("RFC2136_SERVER", server.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
        ("STATE_DIRECTORY", state.display().to_string()),
    ];
    dynflare(arguments).envs(&variables).run().await
}

fn servers() -> impl Iterator<Item = TestNameServer> {
    NameServerKind::ALL.into_iter().filter_map(TestNameServer::start)
}

#[dynflare_testkit::test]
async fn updates_a_record_at_every_server_and_leaves_a_current_one_unchanged() {
    let lab = Lab::new().await;
    for server in servers() {
        let record = format!("rfc2136:{ZONE}:A:cli");
        let name = format!("cli.{ZONE}");
        let plan = run(&lab, &server, &["-r", &record, "plan"]).await.exits(4).warns("");
        assert!(
            plan.stdout.contains("\ncli.example.org A: create 203.0.113.7 with TTL 60 s\n"),
            "{}",
            plan.stdout
        );
        assert_eq!(server.read(&name, "A"), [""; 0]);
        run(&lab, &server, &["-r", &record]).await.exits(0).warns("");
        assert_eq!(server.read(&name, "A"), ["203.0.113.7"]);
        assert_eq!(server.ttl(&name, "A"), Some(60));
        run(&lab, &server, &["-r", &record]).await.exits(0).says("").warns("");
        (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
        let changed = run(&lab, &server, &["-r", &record]).await.exits(0).warns("");
        assert_eq!(changed.stdout, "cli.example.org A: 203.0.113.7 -> 203.0.113.8\n");
        assert_eq!(server.read(&name, "A"), ["203.0.113.8"]);
        (0..5).for_each(|source| lab.say(source, "203.0.113.7"));
    }
}

#[dynflare_testkit::test]
async fn keeps_values_of_other_clients_in_the_rrset() {
    let lab = Lab::new().await;
    for server in servers() {
        let record = format!("rfc2136:{ZONE}:A:shared");
        let name = format!("shared.{ZONE}");
        run(&lab, &server, &["-r", &record]).await.exits(0);
        server.change(&format!("update add {name} 300 A 198.51.100.200\nsend\n"));
        (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
        let changed = run(&lab, &server, &["-r", &record]).await.exits(0);
        let mut values = server.read(&name, "A");
        values.sort();
        assert_eq!(values, ["198.51.100.200", "203.0.113.8"], "{:?}", server.kind());
        assert!(
            changed.stderr.contains(
                "the existing record 198.51.100.200 is left unchanged, because Dynflare does not \
                 manage it"
            ),
            "{}",
            changed.stderr
        );
        (0..5).for_each(|source| lab.say(source, "203.0.113.7"));
    }
}

#[dynflare_testkit::test]
async fn refuses_to_update_an_rrset_with_several_unmanaged_values() {
    let lab = Lab::new().await;
    for server in servers() {
        let name = format!("several.{ZONE}");
        server.change(&format!(
            "update add {name} 60 A 198.51.100.1\nupdate add {name} 60 A 198.51.100.2\nsend\n"
        ));
        let ran = run(&lab, &server, &["-r", &format!("rfc2136:{ZONE}:A:several")]).await.exits(1);
        ran.says("").warns(
            "error: will not update several.example.org A at rfc2136\n  cause: it is unclear which \
             of the existing records to update: 198.51.100.1 and 198.51.100.2\n  hint: delete all \
             records but one at the provider\n\
             the record was not changed\n",
        );
    }
}

#[dynflare_testkit::test]
async fn reports_a_wrong_key_at_every_server_and_changes_nothing() {
    let lab = Lab::new().await;
    for server in servers() {
        let config = lab.folder.file("dynflare.toml", &lab.config(""));
        let variables = [
            ("DYNFLARE_CONFIG", config.display().to_string()),
            ("RFC2136_SERVER", server.v4().to_string()),
            ("RFC2136_KEY", format!("{}:bm90IHRoZSByaWdodCBvbmU=", KEYS[0].name)),
        ];
        let ran =
            dynflare(["-r", &format!("rfc2136:{ZONE}:A:refused")]).envs(&variables).run().await;
        assert_eq!(ran.code, 1, "{:?}: {ran:?}", server.kind());
        assert!(
            ran.stderr
                .starts_with("error: cannot update refused.example.org A at rfc2136\n  cause: "),
            "{ran:?}"
        );
        assert!(ran.stderr.contains("\n  hint: ") && !ran.stderr.contains("bm90IHRo"), "{ran:?}");
        assert_eq!(server.read(&format!("refused.{ZONE}"), "A"), [""; 0]);
    }
}

#[dynflare_testkit::test]
async fn prints_the_records_of_a_zone() {
    let lab = Lab::new().await;
    for server in servers() {
        server.change(&format!("update add printed.{ZONE} 120 A 198.51.100.9\nsend\n"));
        let ran =
            run(&lab, &server, &["-r", &format!("rfc2136:{ZONE}:A:printed"), "-p"]).await.exits(0);
        assert!(ran.stdout.contains("printed.example.org  A"), "{}", ran.stdout);
        assert!(ran.stdout.contains("198.51.100.9"), "{}", ran.stdout);
    }
}

#[dynflare_testkit::test]
async fn replaces_an_existing_alias_if_the_record_is_one() {
    let lab = Lab::new().await;
    for server in servers() {
        server.change(&format!("update add www.{ZONE} 300 CNAME old.example.net.\nsend\n"));
        let record = format!("rfc2136:{ZONE}:CNAME:www?content=new.example.net");
        let ran = run(&lab, &server, &["-r", &record]).await.exits(0);
        assert_eq!(
            server.read(&format!("www.{ZONE}"), "CNAME"),
            ["new.example.net."],
            "{}",
            ran.stdout
        );
    }
}

#[cfg(unix)]
#[dynflare_testkit::test]
async fn updates_many_names_with_few_open_files() {
    let (lab, Some(server)) = (Lab::new().await, TestNameServer::start(NameServerKind::Knot))
    else {
        return;
    };
    let records: Vec<String> =
        (0..300).map(|number| format!("rfc2136:auto:A:h{number}.{ZONE}")).collect();
    let config = lab.folder.file("dynflare.toml", &lab.config(&format!("records = {records:?}")));
    let key = &KEYS[0];
    let output = dynflare(["--config"])
        .arg(config)
        .env("STATE_DIRECTORY", lab.folder.path().join("state"))
        .env("RFC2136_SERVER", server.v4().to_string())
        .env("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret))
        .behind(["sh", "-c", "ulimit -n 64 && exec \"$@\"", "sh"])
        .run()
        .await
        .exits(0);
    assert_eq!(output.stdout.matches("created 203.0.113.7").count(), 300);
    assert_eq!(server.read(&format!("h299.{ZONE}"), "A"), ["203.0.113.7"]);
}
