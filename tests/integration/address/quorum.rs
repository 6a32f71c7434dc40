//! Detecting the public address: the quorum, refused addresses and exit codes.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;

const RECORD: &str = "cloudflare:example.org:A:home";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    lab
}

fn contents(lab: &Lab) -> Vec<String> {
    lab.cloudflare.contents("example.org", "home.example.org", "A")
}

#[dynflare_testkit::test]
async fn detect_exits_with_3_if_no_requested_family_has_an_address() {
    let lab = Lab::new().await;
    let none = lab.run("quorum = 1", &["detect", "-s", "interface:lo", "-q"]).await.exits(3);
    assert!(none.stdout.contains("IPv4: none"), "{}", none.stdout);
    let both = ["--quorum", "1", "-s", "static:203.0.113.7", "-q"];
    lab.run("", &[&["detect"], both.as_slice()].concat()).await.exits(0);
    for (record, code) in [("A+AAAA", 0), ("A", 0), ("AAAA", 3)] {
        let record = format!("cloudflare:example.org:{record}:home");
        lab.run("", &[&["detect", "-r", record.as_str()], both.as_slice()].concat())
            .await
            .exits(code);
    }
}

#[dynflare_testkit::test]
async fn an_address_reported_only_by_witnesses_is_not_accepted() {
    let folder = Folder::new();
    let config = "version = 1\npool = [\"seen\"]\nallow = [\"203.0.113.0/24\"]\n\
                  [sources.seen]\nspec = \"static:203.0.113.7\"\ntrust = \"witness\"\n";
    let file = folder.file("dynflare.toml", config).display().to_string();
    let ran = dynflare(["--config", &file, "detect"]).run().await.exits(3);
    let verdict = "IPv4: unknown\n  cause: the IPv4 address was only reported by sources whose \
                   answers do not count: 203.0.113.7 from seen";
    assert!(ran.stdout.contains(verdict), "{}", ran.stdout);
}

#[dynflare_testkit::test]
async fn detect_quotes_a_longer_answer_and_names_the_setting_for_it() {
    let service = FakeEcho::http(EchoAnswer::Text("Your IP is 203.0.113.5".to_owned())).await;
    let folder = Folder::new();
    let config = format!("version = 1\npool = [\"url:{}\"]\nquorum = 1\n", service.base());
    let file = folder.file("dynflare.toml", &config).display().to_string();
    let ran = dynflare(["--config", &file, "detect"]).run().await.exits(3);
    for text in [
        "the answer is not an IP address (\"Your IP is 203.0.113.5\")",
        "hint: if 203.0.113.5 is your address, set `line = \"Your IP is {ip}\"` in the table \
         `[sources.NAME]`",
    ] {
        assert!(ran.stdout.contains(text), "{}", ran.stdout);
    }
}

#[dynflare_testkit::test]
async fn refuses_a_private_address_and_suggests_allow() {
    let lab = world().await;
    let one = ["--quorum", "1", "-s", "static:10.0.0.1"];
    let ran = lab.update(&[RECORD], &one).await.exits(3);
    let hint = "hint: to publish this address anyway, use `--allow 10.0.0.0/8`, or set `allow = \
                [\"10.0.0.0/8\"]` in the configuration file";
    assert!(ran.stderr.contains(hint), "{}", ran.stderr);
    lab.update(&[RECORD], &[one.as_slice(), &["--allow", "10.0.0.0/8"]].concat()).await.exits(0);
    assert_eq!(contents(&lab), ["10.0.0.1"]);
}

#[dynflare_testkit::test]
async fn two_lying_sources_of_five_cannot_change_the_address() {
    let lab = world().await;
    lab.say(0, "198.51.100.66");
    lab.say(3, "198.51.100.66");
    for _ in 0..5 {
        lab.update(&[RECORD], &[]).await.exits(0);
        assert_eq!(contents(&lab), ["203.0.113.7"]);
    }
}

#[dynflare_testkit::test]
async fn writes_nothing_without_a_majority_and_reports_why() {
    let lab = world().await;
    for (source, address) in
        ["203.0.113.1", "203.0.113.1", "203.0.113.2", "203.0.113.2"].iter().enumerate()
    {
        lab.say(source, address);
    }
    lab.sources[4].set_answer(EchoAnswer::Reply(503, b"203.0.113.1".to_vec()));
    let ran = lab.update(&[RECORD], &[]).await.exits(3).says("");
    assert!(
        ran.stderr.starts_with(
            "error: cannot update home.example.org A at cloudflare\n  cause: the IP lookup \
             services disagree about the IPv4 address: 203.0.113.1 from akamai and amazon, \
             203.0.113.2 from hetzner and ipify (3 must agree, 1 failed)\n"
        ),
        "{}",
        ran.stderr
    );
    assert!(ran.stderr.ends_with("the record was not changed\n"), "{}", ran.stderr);
    assert_eq!(lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn sources_with_changing_answers_cannot_make_a_record_flap() {
    let lab = world().await;
    let mut writes = 0;
    for round in 0..6 {
        for source in 0..2 {
            lab.say(source, if round % 2 == 0 { "198.51.100.66" } else { "198.51.100.67" });
        }
        lab.update(&[RECORD], &[]).await.exits(0);
        writes = lab.cloudflare.writes().len();
    }
    assert_eq!(writes, 1);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn updates_ipv6_if_the_ipv4_address_is_unknown() {
    let lab = world().await;
    let more = "records = [\"cloudflare:example.org:A:home\", \
                \"cloudflare:example.org:AAAA:home\"]\nquorum = 1";
    // The only source is a file that contains just an IPv6 address.
    let file = lab.folder.file("address", "2001:db8::7\n");
    let pool = format!("{more}\npool = [\"file:{}\"]", file.display());
    let text = lab
        .config("")
        .lines()
        .filter(|line| !line.starts_with("pool"))
        .collect::<Vec<_>>()
        .join("\n");
    let config = lab
        .folder
        .file("mixed.toml", &text.replacen("version = 1", &format!("version = 1\n{pool}"), 1));
    let token = ("CLOUDFLARE_API_TOKEN".to_owned(), crate::support::lab::TOKEN.to_owned());
    let ran = dynflare(["--config", config.to_str().expect("UTF-8")]).envs(&[token]).run().await;
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "AAAA"), ["2001:db8::7"]);
    assert_eq!(contents(&lab), ["198.51.100.4"]);
    assert!(ran.stderr.contains("cannot update home.example.org A"), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn too_few_operators_for_the_quorum_is_a_configuration_error() {
    let lab = world().await;
    let ran = lab.update(&[RECORD], &["-s", "ipify", "-s", "mullvad"]).await.exits(2);
    assert!(
        ran.stderr
            .contains("error: `quorum` is 3, but `pool` has only 2 independent trusted sources"),
        "{}",
        ran.stderr
    );
    assert_eq!(lab.cloudflare.log(), []);
}

#[dynflare_testkit::test]
async fn a_single_source_decides_unless_the_user_has_asked_for_more_votes() {
    let lab = world().await;

    for option in ["--panel", "--quorum"] {
        let ran = lab.update(&[RECORD], &["-s", "ipify", option, "3"]).await.exits(2);
        assert!(ran.stderr.contains("`pool` has only 1 independent trusted source"), "{ran:?}");
    }
    assert_eq!(contents(&lab), ["198.51.100.4"]);

    lab.update(&[RECORD], &["-s", "ipify"]).await.exits(0);
    assert_eq!(contents(&lab), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn a_single_source_whose_answer_can_be_forged_does_not_decide() {
    let lab = world().await;

    let ran = lab.update(&[RECORD], &["-s", "stun:127.0.0.1"]).await.exits(2);

    assert!(ran.stderr.contains("`pool` has no trusted sources"), "{ran:?}");
    assert_eq!(lab.cloudflare.log(), []);
}

#[dynflare_testkit::test]
async fn detect_shows_the_result_and_each_answer_on_request() {
    let lab = world().await;
    lab.say(1, "198.51.100.66");
    let ran = lab.update(&[RECORD], &["detect"]).await.exits(0);
    let expected = "IPv4: 203.0.113.7 (4 of 5 services agree)\n";
    assert!(
        ran.stdout.starts_with(expected) && !ran.stdout.contains("198.51.100.66"),
        "{}",
        ran.stdout
    );
    let ran = lab.update(&[RECORD], &["detect", "-v"]).await.exits(0);
    // The width of the column depends on the measured times.
    let is_dissent = |row: &str| row.split_whitespace().rev().take(2).eq(["198.51.100.66", "ms"]);
    assert!(ran.stdout.starts_with(expected) && ran.stdout.lines().any(is_dissent), "{ran:?}");
    assert_eq!(lab.cloudflare.log(), []);
}

#[dynflare_testkit::test]
async fn ignores_what_the_resolver_returns_for_the_name() {
    let lab = Lab::new().await;
    // `localhost` resolves on every machine, but never to the content of this record.
    lab.cloudflare.add_zone(FakeZone::new("localhost"));
    lab.cloudflare.add_record("localhost", FakeRecord::new("A", "localhost", "203.0.113.7"));
    for _ in 0..3 {
        lab.update(&["cloudflare:localhost:A:@"], &[]).await.exits(0).says("");
    }
    assert_eq!(lab.cloudflare.writes(), []);
}
