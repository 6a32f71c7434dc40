//! The hints after common mistakes.

use crate::advice::user::{Files, HOME, User, assert_has, assert_lacks, unwrapped};
use crate::support::lab::TOKEN;
use crate::tasks::init::talk;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::sync::atomic::{AtomicBool, Ordering};

#[dynflare_testkit::test]
async fn a_mistake_in_the_file_gets_the_way_that_works() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let webhook = "[notify.webhook]\nurl = \"https://example.org/\"\n[providers";
    for (from, to, expected) in [
        ("records", "ipv6 = false\nrecords", "`dynflare set NAME type=A`"),
        (HOME, "home.example.org?type=A", "`dynflare set NAME type=A`"),
        ("[providers", webhook, "did you mean `webhook_url`?"),
        (HOME, "https://home.duckdns.org", "write only the hostname: `home.duckdns.org`"),
    ] {
        user.set_records(&[HOME]);
        user.edit(from, to);
        assert_has(&user.read("check").await, expected);
    }
}

#[dynflare_testkit::test]
async fn a_token_after_file_is_hidden_but_a_path_is_shown() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    for token in
        [TOKEN, "a7c4d0ad-114e-40ef-ba1d-d217904a50f2", "12345678-abcd-1234-abcd-123456789012"]
    {
        user.set_records(&[HOME]);
        user.edit(TOKEN, &format!("file:{token}"));
        for command in ["update", "update --json", "check", "config", "doctor", "run"] {
            assert_lacks(&user.read(command).await, token);
        }
        assert_has(&user.read("update").await, "or the value itself without `file:`");
    }

    for path in ["cloudflare-api-token-2", "secrets/token-2026.txt", "/run/a7c4d0ad114e40efba1d"] {
        user.set_records(&[HOME]);
        user.edit(TOKEN, &format!("file:{path}"));
        assert_has(&user.read("update").await, &format!("{path}`: "));
    }
}

#[dynflare_testkit::test]
async fn a_command_says_what_its_result_still_needs() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    assert_lacks(&user.read("generate cron").await, "warning:");

    for (line, expected) in [
        ("DUCKDNS_TOKEN=x dynflare generate cron", "variables of your shell: DUCKDNS_TOKEN"),
        (
            "echo correct-horse | dynflare page --password-file -",
            "the web UI only works while the daemon runs",
        ),
    ] {
        assert_has(&unwrapped(&user.type_in(line).await.0), expected);
    }
}

/// The screen of a command that gets these answers, in one line, and its exit code.
async fn answer(user: &User, line: &str, steps: &[(&str, &str)]) -> (String, i64) {
    let line = format!(
        "{line} --config {} --state-dir {}",
        user.file().display(),
        user.path("state").display()
    );
    let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
    let (shown, code, _) = talk("dumb", &words, steps).await.expect("a terminal");
    (unwrapped(&shown), code)
}

#[dynflare_testkit::test]
async fn an_update_url_leads_to_the_guide_and_is_not_repeated() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let url = "https://dyn.example.net/u/s3cret";

    let as_provider = user.read(&format!("init a.example.net --provider {url}")).await;
    let steps = [("(not shown): ", url), ("(not shown): ", "\u{3}")];
    let (as_key, _) = answer(&user, "init a.example.net --provider freedns --force", &steps).await;
    for shown in [as_provider, as_key] {
        assert_has(&shown, "own-provider.md");
        assert_lacks(&shown, "s3cret");
    }
}

#[dynflare_testkit::test]
async fn the_same_token_for_a_name_that_was_missing_creates_no_second_account() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let token = "a7c4d0ad-114e-40ef-ba1d-d217904a50f2";
    let exists = AtomicBool::new(false);
    let duck = TestHttpServer::http(handler(move |request| {
        let is_refused =
            request.uri().to_string().contains("photos") && !exists.swap(true, Ordering::Relaxed);
        async move { reply(200, if is_refused { "KO" } else { "OK\n203.0.113.7\n\nUPDATED" }) }
    }))
    .await;
    user.set_records(&["duckdns:auto:A:home.duckdns.org"]);
    user.edit("providers.cloudflare", "providers.duckdns");
    user.edit(TOKEN, token);
    user.edit(&format!("{}/client/v4", user.lab.api()), duck.base());
    assert_eq!(answer(&user, "update", &[]).await.1, 0);

    let line = "add photos.duckdns.org --provider duckdns";
    let (shown, code) = answer(&user, line, &[("(not shown): ", token)]).await;
    assert_has(&shown, "whether the hostname exists at the provider");
    assert_eq!(code, 0, "{shown}");
    assert_has(&user.config(), "photos");
    assert_lacks(&user.config(), "duckdns-2");

    let (shown, _) = answer(&user, "remove photos.duckdns.org", &[("[y/N]: ", "y")]).await;
    assert!(
        shown.starts_with("Dynflare cannot delete records at Duck DNS; use the provider's website"),
        "{shown}"
    );
}

#[dynflare_testkit::test]
async fn badauth_at_dynu_shows_the_spelling_with_a_zone() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let dynu = TestHttpServer::http(handler(|_| async { reply(200, "badauth") })).await;
    user.set_records(&["dynu-dyndns:auto:A:nas.example.net"]);
    user.edit("cloudflare]\ntoken", "dynu-dyndns]\nusername = \"ada\"\npassword");
    user.edit(&format!("{}/client/v4", user.lab.api()), dynu.base());

    assert_has(&user.read("update").await, "`dynu-dyndns:example.org:A:home`");
}

#[dynflare_testkit::test]
async fn notify_add_saves_the_events_of_a_url() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let ntfy = TestHttpServer::http(handler(|_| async { reply(200, "{}") })).await;
    let url = format!("{}/alerts?disabletls=yes", ntfy.base().replace("http", "ntfy"));

    user.run(&format!("notify add '{url}&on=failing,recovered'")).await;
    assert_has(&user.config(), r#"on = ["failing", "recovered"]"#);
    assert_has(&user.read(&format!("notify add '{url}&on=changed'")).await, "with other events");
    user.run(&format!("notify add '{url}&on=changed'")).await;
}
