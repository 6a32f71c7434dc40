//! `privacy = "provider-only"`: which sources are asked, which are rejected, and what the program
//! reports.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_provider::registry;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;

const BOTH: &str = "records = [\"cloudflare:example.org:A+AAAA:home\"]";
const DYNAMIC: &str =
    "records = [\"rfc2136:example.org:A+AAAA:home\"]\n[providers.rfc2136]\nserver = \"192.0.2.53\"";

/// Runs the program with the preset. The configuration does not contact any server.
async fn run_with_preset(config: &str, arguments: &[&str]) -> TestOutput {
    let folder = Folder::new();
    let text = format!("version = 1\nprivacy = \"provider-only\"\n{config}\n");
    let mut all =
        vec!["--config".to_owned(), folder.file("dynflare.toml", &text).display().to_string()];
    all.extend(arguments.iter().map(|word| (*word).to_owned()));
    dynflare(all).env("CLOUDFLARE_API_TOKEN", crate::support::lab::TOKEN).run().await
}

fn trace(base: &str, address: &str) -> EchoAnswer {
    let host = base.trim_start_matches("http://");
    EchoAnswer::Text(format!("h={host}\nip={address}\nwarp=off\n"))
}

#[dynflare_testkit::test]
async fn provider_only_allows_cloudflares_sources_the_router_and_the_interface() {
    let ran = run_with_preset(BOTH, &["sources", "--json"]).await.exits(0);
    let value: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
    let ids: Vec<&str> = value["pool"]
        .as_array()
        .expect("a list")
        .iter()
        .filter_map(|one| one["source"].as_str())
        .collect();
    assert_eq!(
        ids,
        ["cloudflare", "cloudflare-client", "cloudflare-doh", "cloudflare-www", "nat-pmp", "upnp"]
    );
    assert_eq!((&value["panel"], &value["quorum"]), (&1.into(), &1.into()));
    assert!(
        value["pool"].as_array().expect("a list").iter().all(|one| one["votes"] == true),
        "{value}"
    );

    let ran = run_with_preset(BOTH, &["check"]).await.exits(0);
    let expected = "with `privacy` = provider-only, a single source determines your IP address: \
                    cloudflare, otherwise router";
    assert!(ran.stderr.starts_with(&format!("note: {expected}\n")), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn provider_only_uses_the_router_and_the_interface_if_the_provider_has_no_sources() {
    let ran = run_with_preset(DYNAMIC, &["config"]).await.exits(0);
    for row in ["router, interface", "provider-only"] {
        assert!(ran.stdout.contains(row), "{}", ran.stdout);
    }
    let ran = run_with_preset(DYNAMIC, &["check"]).await.exits(0);
    assert!(ran.stdout.contains("a single source can decide your IP address"), "{}", ran.stdout);
    assert!(
        ran.stderr
            .contains("a single source determines your IP address: router, otherwise this machine"),
        "{}",
        ran.stderr
    );
}

#[dynflare_testkit::test]
async fn provider_only_asks_each_provider_that_runs_a_source_but_not_for_a_server_of_the_user() {
    for (provider, table, expected) in [
        ("desec", "", "desec, nat-pmp, upnp, interface"),
        ("dynu-dyndns", "", "dynu, nat-pmp, upnp, interface"),
        ("hetzner-cloud", "", "hetzner, nat-pmp, upnp, interface"),
        ("route53", "", "amazon, amazon-checkip, nat-pmp, upnp, interface"),
        (
            "desec",
            "providers.desec.base_url = \"https://dns.example.org/api/v1\"",
            "router, interface",
        ),
    ] {
        let config = format!("records = [\"{provider}:example.org:A:home\"]\n{table}");
        let ran = run_with_preset(&config, &["sources", "--json"]).await.exits(0);
        let value: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
        let pool = value["pool"]
            .as_array()
            .expect("a list")
            .iter()
            .filter_map(|one| one["source"].as_str());
        assert_eq!(pool.collect::<Vec<_>>().join(", "), expected, "{config}");
    }
}

#[test]
fn every_provider_with_the_name_of_an_operator_is_known_to_run_its_sources() {
    let providers = registry::all();
    for operator in providers.iter().filter_map(|info| info.source_operator) {
        assert!(SOURCES.iter().any(|row| row.operator == operator), "{operator} runs no source");
    }
    for (info, row) in providers.iter().flat_map(|info| SOURCES.iter().map(move |row| (info, row)))
    {
        if info.name.to_lowercase().starts_with(row.operator) {
            assert_eq!(info.source_operator, Some(row.operator), "{}", info.id);
        }
    }
}

#[test]
fn the_link_for_a_token_of_cloudflare_is_complete_and_its_question_asks_for_one_zone() {
    let info = registry::find("cloudflare").expect("a provider");
    let link = info.credential_page.expect("a link");
    assert!(link.contains("permissionGroupKeys=") && link.contains("&zoneId=all"), "{link}");
    assert!(info.setup_fields()[0].description.contains("limit it to your domain"));
}

#[dynflare_testkit::test]
async fn init_saves_the_variable_for_later_runs_unless_an_argument_overrides_it() {
    for (variable, argument, expected) in [
        ("provider-only", "", Some("privacy = \"provider-only\"")),
        ("open", "--privacy provider-only", Some("privacy = \"provider-only\"")),
        ("", "", None),
    ] {
        let folder = Folder::new();
        let config = folder.path().join("dynflare.toml");
        let line = format!("init home.duckdns.org --type A --generate cron {argument}");
        dynflare(line.split_whitespace())
            .env("DYNFLARE_CONFIG", &config)
            .env("DYNFLARE_POOL", "static:11.22.33.44")
            .env("DYNFLARE_PRIVACY", variable)
            .env("DUCKDNS_TOKEN", "a-b-c")
            .run()
            .await
            .exits(0);

        let text = std::fs::read_to_string(&config).expect("the configuration");
        assert_eq!(text.lines().find(|line| line.starts_with("privacy")), expected, "{text}");
    }
}

#[dynflare_testkit::test]
async fn provider_only_rejects_sources_of_other_operators() {
    let config = format!("{BOTH}\npool = [\"cloudflare\", \"ipify\"]");
    let ran = run_with_preset(&config, &["check"]).await.exits(2);
    let told_of =
        "`ipify` would reveal this machine's IP address to ipify, but `privacy` is provider-only";
    assert!(ran.stderr.contains(told_of), "{}", ran.stderr);
    assert!(ran.stderr.contains("operator = \"self\""), "{}", ran.stderr);
    let config = format!("{DYNAMIC}\n").replacen('\n', "\npool = [\"cloudflare\"]\n", 1);
    let ran = run_with_preset(&config, &["check"]).await.exits(2);
    assert!(
        ran.stderr.contains("`cloudflare` would reveal this machine's IP address to cloudflare"),
        "no record is at Cloudflare: {}",
        ran.stderr
    );
}

#[dynflare_testkit::test]
async fn suggests_sources_for_a_family_that_has_none() {
    let ran = run_with_preset(&format!("{BOTH}\npool = [\"router\"]"), &["check"]).await.exits(2);
    assert!(ran.stderr.contains("`pool` has no trusted source for IPv6"), "{}", ran.stderr);
    assert!(ran.stderr.contains("add `interface`"), "{}", ran.stderr);
    assert!(ran.stderr.contains("or `cloudflare`"), "{}", ran.stderr);
    let only_v4 = "records = [\"cloudflare:example.org:A:home\"]\npool = [\"router\"]";
    run_with_preset(only_v4, &["check"]).await.exits(0);
}

#[dynflare_testkit::test]
async fn provider_only_asks_cloudflare_first_then_the_users_source_and_no_others() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let (theirs, own) = (
        FakeEcho::http(EchoAnswer::Nothing).await,
        FakeEcho::http(EchoAnswer::address("203.0.113.8")).await,
    );
    theirs.set_answer(trace(theirs.base(), "203.0.113.9"));
    let text = lab.config("records = [\"cloudflare:example.org:A:home\"]");
    let mut lines: Vec<String> =
        text.lines().filter(|line| !line.starts_with("pool")).map(str::to_owned).collect();
    lines.insert(1, "privacy = \"provider-only\"\npool = [\"cloudflare\", \"mine\"]".to_owned());
    lines.push(format!("[sources.cloudflare]\nurl = \"{}\"", theirs.base()));
    lines.push(format!(
        "[sources.mine]\nspec = \"url:{}\"\noperator = \"self\"\ntrust = \"vote\"",
        own.base()
    ));
    let file = lab.folder.file("private.toml", &lines.join("\n"));
    let run = |word: &'static str| {
        let state = lab.folder.path().join("state").display().to_string();
        let token = ("CLOUDFLARE_API_TOKEN".to_owned(), crate::support::lab::TOKEN.to_owned());
        dynflare(["--config", &file.display().to_string(), word, "--json"])
            .envs(&[token, ("STATE_DIRECTORY".to_owned(), state)])
            .run()
    };
    let ran = run("update").await.exits(0);
    assert!(!ran.stderr.contains("single source"), "cron would mail this: {}", ran.stderr);
    let ran = run("check").await.exits(0);
    assert!(
        ran.stderr
            .contains("a single source determines your IP address: cloudflare, otherwise self"),
        "{}",
        ran.stderr
    );
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.9"]);
    assert!(lab.sources.iter().all(|source| source.request_count() == 0));

    let ran = run("detect").await.exits(0);
    let value: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
    assert_eq!(
        value["detections"][0]["address"], "203.0.113.9",
        "the first source that answers decides: {value}"
    );
    assert!(lab.sources.iter().all(|source| source.request_count() == 0));

    theirs.set_answer(EchoAnswer::Reply(503, Vec::new()));
    run("update").await.exits(0);
    assert_eq!(
        lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.8"],
        "the user's own source is used instead"
    );
}

#[dynflare_testkit::test]
async fn the_hint_for_a_quorum_that_is_too_large_names_the_privacy() {
    let ran = run_with_preset(BOTH, &["check", "--quorum", "3"]).await.exits(2);
    assert!(ran.stderr.contains("`privacy` excludes the public IP lookup services"), "{ran:?}");

    run_with_preset(BOTH, &["check", "--quorum", "3", "--privacy", "open"]).await.exits(0);
}
