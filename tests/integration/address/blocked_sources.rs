//! A network that blocks most services, for example with an ad blocker: two of the remaining three
//! belong together.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::TestOutput;

/// Runs a command with five services: Cloudflare and ipify, which belong to the same group, and
/// three others.
async fn run(lab: &Lab, arguments: &[&str]) -> TestOutput {
    let config =
        lab.config("records = [\"cloudflare:example.org:A:home\"]").replace("akamai", "cloudflare");
    let config = lab.folder.file("blocked.toml", &config).display().to_string();
    lab.run("", &[arguments, &["--config", &config]].concat()).await
}

#[dynflare_testkit::test]
async fn all_commands_accept_an_address_from_the_only_reachable_services() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let host = lab.sources[0].base().trim_start_matches("http://");
    lab.sources[0].set_answer(EchoAnswer::Text(format!("h={host}\nip=203.0.113.7\nwarp=off\n")));
    for blocked in [1, 2] {
        lab.sources[blocked].set_answer(EchoAnswer::Reply(403, Vec::new()));
    }
    let plan = run(&lab, &["plan"]).await.exits(4);
    assert!(plan.stdout.contains("203.0.113.7"), "{plan:?}");
    run(&lab, &["update"]).await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    let detected = run(&lab, &["detect"]).await;
    assert!(detected.stdout.contains("IPv4: 203.0.113.7 (3 of 5 services agree)"), "{detected:?}");

    // Without Mullvad, the two remaining operators are not enough. The vote can end before they
    // answer.
    lab.sources[4].set_answer(EchoAnswer::Reply(403, Vec::new()));
    let ran = run(&lab, &["update"]).await.exits(3);
    let hints = ["in your firewall", "if your network blocks"];
    assert!(hints.iter().any(|hint| ran.stderr.contains(hint)), "{ran:?}");
    for expected in ["amazon", "hetzner", "mullvad"] {
        assert!(ran.stderr.contains(expected), "{ran:?}");
    }
    let detected = run(&lab, &["detect"]).await;
    let hint =
        "allow amazon, hetzner and mullvad in your firewall or DNS filter, or set `quorum = 2`";
    assert!(
        detected.stdout.contains("IPv4: unknown") && detected.stdout.contains(hint),
        "{detected:?}"
    );
}
