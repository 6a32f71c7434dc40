//! `dynflare check` says if the sources cannot be asked as often as `sentinel` demands.

use crate::support::lab::Lab;

#[dynflare_testkit::test]
async fn check_only_mentions_a_sentinel_that_is_set_in_vain() {
    let lab = Lab::new().await;
    for (settings, expected) in [
        ("sentinel = '10s'", None),
        ("sentinel = '10s'\nprivacy = 'provider-only'", None),
        ("sentinel = '10s'\npool = ['url:https://ip.example.org/']", None),
        ("sentinel = '10s'\npool = ['desec']", Some("is shorter than your sources allow")),
        ("sentinel = '5m'\npool = ['desec']", None),
        ("sentinel = '5m'\npool = ['tunnel:ngrok']", Some("has no effect")),
        ("sentinel = 'off'\npool = ['interface']", None),
        ("pool = ['interface']", None),
    ] {
        let record = "cloudflare:example.org:A:home";
        let config = format!("version = 1\nrecords = ['{record}']\nquorum = 1\n{settings}");
        let notes = lab.command(&config, &["check"]).run().await.exits(0).stderr;

        match expected {
            Some(problem) => assert!(notes.contains(problem), "{settings}: {notes}"),
            None => assert!(!notes.contains("`sentinel`"), "{settings}: {notes}"),
        }
    }
}
