//! A name as a complete command: `dynflare home.example.org`.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;

async fn world() -> Lab {
    let lab = Lab::new().await;
    for zone in ["example.org", "lab.example.org", "xn--bcher-kva.example"] {
        lab.cloudflare.add_zone(FakeZone::new(zone));
    }
    lab
}

/// Runs the program on a machine with these addresses. A file is the only source, because it can
/// report that there is no address.
async fn run_with(lab: &Lab, addresses: &str, arguments: &[&str]) -> TestOutput {
    let config = format!(
        "version = 1\n\
         confirm = false\n\
         quorum = 1\n\
         pool = [\"file:{}\"]\n\
         allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n\
         no_address_grace = \"0s\"\n\
         [providers.cloudflare]\n\
         base_url = \"{}/client/v4\"\n",
        lab.folder.file("address", addresses).display(),
        lab.api()
    );
    let config = lab.folder.file("dynflare.toml", &config).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();
    let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("STATE_DIRECTORY", &state)];
    dynflare([&["--config", &config], arguments].concat()).envs(&variables).run().await
}

fn addresses(lab: &Lab, name: &str) -> [Vec<String>; 2] {
    ["A", "AAAA"].map(|rtype| lab.cloudflare.contents("example.org", name, rtype))
}

#[dynflare_testkit::test]
async fn a_name_updates_both_address_types_if_the_machine_has_both() {
    let lab = world().await;
    let created = FakeRecord::new("A", "home.example.org", "198.51.100.4").comment("dynflare");
    lab.cloudflare.add_record("example.org", created);
    let ran = run_with(&lab, "203.0.113.7\n2001:db8::7\n", &["home.example.org"])
        .await
        .exits(0)
        .warns("");
    let first = ran.stdout.lines().next().unwrap_or_default();
    assert_eq!(
        first, "home.example.org A: 198.51.100.4 -> 203.0.113.7",
        "the previous value is shown: {ran:?}"
    );
    assert!(ran.stdout.contains("home.example.org AAAA: created 2001:db8::7\n"), "{ran:?}");
    let published = [vec!["203.0.113.7".to_owned()], vec!["2001:db8::7".to_owned()]];
    assert_eq!(addresses(&lab, "home.example.org"), published);
    // The AAAA record is kept when IPv6 disappears, like one whose type is written explicitly.
    let ran = run_with(&lab, "203.0.113.7\n", &["home.example.org"]).await.exits(0).says("");
    assert_eq!(
        ran.stderr,
        "warning: home.example.org AAAA: the record still points to 2001:db8::7, but this machine \
         has no IPv6 address\n  hint: if IPv6 does not come back, delete the record at the \
         provider\n"
    );
    assert_eq!(addresses(&lab, "home.example.org"), published);
}

#[dynflare_testkit::test]
async fn a_name_needs_no_ipv6() {
    let lab = world().await;
    for _ in 0..2 {
        run_with(&lab, "203.0.113.7\n", &["home.example.org"]).await.exits(0).warns("");
        assert_eq!(
            addresses(&lab, "home.example.org"),
            [vec!["203.0.113.7".to_owned()], Vec::new()]
        );
    }
}

#[dynflare_testkit::test]
async fn accepts_several_names_with_options_wildcards_and_other_scripts() {
    let lab = world().await;
    let names = [
        "home.example.org?proxied=true",
        "*.example.org?proxied=false",
        "nas.lab.example.org",
        "bücher.example",
    ];
    run_with(&lab, "203.0.113.7\n", &names).await.exits(0).warns("");
    let home = lab.cloudflare.records("example.org");
    let home = home.iter().find(|record| record.name == "home.example.org").expect("the record");
    assert!(home.proxied);
    for (zone, name) in [
        ("example.org", "*.example.org"),
        ("lab.example.org", "nas.lab.example.org"),
        ("xn--bcher-kva.example", "xn--bcher-kva.example"),
    ] {
        assert_eq!(lab.cloudflare.contents(zone, name, "A"), ["203.0.113.7"], "{name}");
    }
}

#[dynflare_testkit::test]
async fn every_command_with_records_accepts_a_name() {
    let lab = world().await;
    for (command, code) in
        [("plan", 4), ("check", 0), ("config", 0), ("detect", 0), ("update", 0), ("records", 0)]
    {
        let ran = run_with(&lab, "203.0.113.7\n", &[command, "home.example.org"]).await.exits(code);
        let is_shown = ran.stdout.contains("home.example.org");
        assert!(is_shown || matches!(command, "check" | "detect"), "{command}: {ran:?}");
    }
    assert_eq!(addresses(&lab, "home.example.org")[0], ["203.0.113.7"]);
    let ran = run_with(&lab, "", &["config", "home.example.org"]).await.exits(0);
    let rows = ran.stdout.lines().filter(|line| line.starts_with("records[")).count();
    assert!(rows == 1 && !ran.stdout.contains("auto"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_name_outside_the_zones_of_the_account_is_an_error() {
    let lab = world().await;
    let ran = lab.run("", &["home.example.com"]).await.exits(1);
    assert!(ran.stderr.contains("the token has no access to this domain, only to"), "{ran:?}");
    assert_eq!(lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn explains_in_two_lines_how_to_set_credentials() {
    let ran = dynflare(["home.example.org"]).run().await.exits(2).says("");
    assert_eq!(
        ran.stderr,
        "error: cannot update home.example.org without the credentials of its DNS provider\n  \
         hint: for Cloudflare, set CLOUDFLARE_API_TOKEN; `dynflare providers` lists all others\n"
    );
    let tokens = [("CLOUDFLARE_API_TOKEN", TOKEN), ("DUCKDNS_TOKEN", "a-b-c")];
    for (name, account) in [("home.example.org", "cloudflare"), ("home.duckdns.org", "duckdns")] {
        let ran = dynflare([name]).envs(&tokens).run().await.exits(2);
        assert!(ran.stderr.ends_with(&format!("the hostname: `{account}:{name}`\n")), "{ran:?}");
    }
}
