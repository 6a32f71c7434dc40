//! What the user sees about files and variables that would otherwise have no effect.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;

async fn run(words: &[&str], variables: &[(&str, &str)]) -> TestOutput {
    dynflare(words).envs(variables).env("CLOUDFLARE_API_TOKEN", "test-token").run().await
}

#[dynflare_testkit::test]
async fn the_daemon_names_the_variables_of_the_image_that_it_replaces() {
    let ran = run(&["run"], &[("DOMAINS", "home.example.com"), ("PROXIED", "true")]).await.exits(2);
    for text in ["$DOMAINS", "in RECORDS", "$PROXIED", "?proxied=true", "no records are configured"]
    {
        assert!(ran.stderr.contains(text), "{text}: {}", ran.stderr);
    }
}

#[dynflare_testkit::test]
async fn the_check_refuses_a_ca_file_without_a_certificate() {
    let folder = Folder::new();
    let page = folder.file("own-ca.pem", "<html>404 Not Found</html>").display().to_string();
    let words = ["check", "home.example.com,www.example.com"];
    run(&words, &[]).await.exits(0);
    let ran = run(&words, &[("DYNFLARE_CA_FILE", &page)]).await.exits(2);
    assert!(ran.stderr.contains(&page) && ran.stderr.contains("no certificate"), "{}", ran.stderr);
}

/// The errors and notes about `[discovery]` with these domains.
async fn check_domains(domains: &str, variables: &[(&str, &str)]) -> TestOutput {
    let folder = Folder::new();
    let text = format!(
        "version = 1\n[discovery]\ndocker = \"http://127.0.0.1:2375\"\ntake_over = true\n\
         domains = [{domains}]\n"
    );
    let config = folder.file("dynflare.toml", &text).display().to_string();
    dynflare(["check", "--config", &config]).envs(variables).run().await
}

const CLOUDFLARE: (&str, &str) = ("CLOUDFLARE_API_TOKEN", "test-token");
const DUCKDNS: (&str, &str) = ("DUCKDNS_TOKEN", "test-token");

#[dynflare_testkit::test]
async fn the_hint_for_several_accounts_only_has_entries_that_work() {
    let ran = check_domains("\"example.com\"", &[CLOUDFLARE, DUCKDNS]).await.exits(2);
    assert!(ran.stderr.contains("in front of the hostname: `cloudflare:example.com`\n"), "{ran:?}");
    check_domains("\"cloudflare:example.com\"", &[CLOUDFLARE, DUCKDNS]).await.exits(0).warns("");

    for (name, entries) in [
        ("home.example.com", "`cloudflare:home.example.com`\n"),
        ("home.duckdns.org", "`duckdns:home.duckdns.org`\n"),
    ] {
        let ran = run(&["check", name], &[DUCKDNS]).await.exits(2);
        assert!(ran.stderr.contains(&format!("in front of the hostname: {entries}")), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn messages_about_a_domain_of_services_invent_no_name() {
    let freedns = ("FREEDNS_TOKEN", "test-token");
    for (domains, variables, expected) in [
        ("\"example.com\"", &[][..], "cannot update example.com without the credentials"),
        ("\"duckdns:example.com\"", &[DUCKDNS], "use an account at the provider of example.com"),
        ("\"home.duckdns.org\"", &[DUCKDNS], "remove home.duckdns.org from `domains`"),
        (
            "\"example.com\"",
            &[freedns],
            "use an account that can update all hostnames of the domain",
        ),
    ] {
        let ran = check_domains(domains, variables).await;
        assert!(ran.stderr.contains(expected) && !ran.stderr.contains("service."), "{ran:?}");
    }
}
