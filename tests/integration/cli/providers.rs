//! `dynflare providers ID`, which shows the settings of a provider, and the settings that `add`
//! chooses for one.

use crate::support::configured_user::ConfiguredUser;
use crate::support::program::dynflare;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};

#[dynflare_testkit::test]
async fn shows_the_access_and_the_example_of_a_provider() {
    for id in ["cloudflare", "digitalocean", "exec", "get", "http", "rfc2136"] {
        let ran = dynflare(["providers", id]).run().await.exits(0);
        let parts = ran.stdout.split_once("\n  example configuration file:\n");
        let (about, configuration) = parts.unwrap_or_else(|| panic!("{}", ran.stdout));
        let access = if matches!(id, "get" | "http") { "update only" } else { "read and update" };
        assert!(about.contains(&format!("\n  access       {access}\n")), "{}", ran.stdout);
        let last = about.lines().last().unwrap_or_default();
        assert!(!last.starts_with("  credentials"), "there is no empty section: {}", ran.stdout);
        let text = configuration.lines().map(str::trim_start).collect::<Vec<_>>().join("\n");
        assert!(text.contains(&format!("\n[providers.{id}]\n")), "{text}");
    }
}

#[dynflare_testkit::test]
async fn finds_a_provider_by_its_name() {
    let ran = dynflare(["providers", "duck dns"]).run().await.exits(0);
    assert!(ran.stdout.starts_with("Duck DNS (duckdns)"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn other_names_lead_to_their_provider() {
    for (word, id) in [
        ("knot", "rfc2136"),
        ("BIND", "rfc2136"),
        ("nsupdate", "rfc2136"),
        ("dedyn", "desec-dyndns"),
    ] {
        let ran = dynflare(["providers", word]).run().await.exits(2);
        assert!(ran.stderr.contains(&format!("did you mean `{id}`?")), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_minimum_ttl_that_depends_on_the_domain_is_not_written_to_the_file() {
    let desec = TestHttpServer::http(handler(|request| {
        let domain = r#"{"name": "example.com", "minimum_ttl": 60}"#;
        let (status, body) = match request.uri().path() {
            "/domains/" => (200, format!("[{domain}]")),
            "/domains/example.com/" => (200, domain.to_owned()),
            "/domains/example.com/rrsets/" => (200, "[]".to_owned()),
            _ => (404, "{}".to_owned()),
        };
        async move { reply(status, body) }
    }))
    .await;
    let home = ConfiguredUser::new().await;

    let add =
        ["add", "nas.example.com", "--provider", "desec", "--dry-run", "--base-url", desec.base()];
    let ran = home.run_with(&add, &[("DESEC_TOKEN", "s3cret-token")]).await;
    assert!(ran.stdout.contains("nas.example.com") && !ran.stdout.contains("3600"), "{ran:?}");
    assert!(ran.stdout.contains("created"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_provider_that_users_report_as_closed_has_a_note_and_stays_usable() {
    let ran = dynflare(["providers", "dnsomatic"]).run().await.exits(0);
    assert!(ran.stdout.contains("users report that DNS-O-Matic closed"), "{ran:?}");

    let login = ["DNSOMATIC_USERNAME", "DNSOMATIC_PASSWORD"].map(|name| (name, "a"));
    dynflare(["check", "home.example.org"]).envs(&login).run().await.exits(0).warns("");
}
