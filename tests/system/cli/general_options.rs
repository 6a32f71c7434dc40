//! The notes and questions about general options that need a terminal or the system's resolver.

use crate::cli::terminal::{at_terminal, line_at_terminal};
use crate::support::configured_user::ConfiguredUser;
use crate::support::program::{BINARY, dynflare};
use crate::tasks::init::talk;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::tls::CertificateAuthority;

#[dynflare_testkit::test]
async fn an_unused_option_gets_a_note_at_a_terminal_or_with_verbose_and_the_command_runs() {
    let note = "`--owner` has no effect on `providers`";
    let words = ["providers", "desec", "--owner", "office"];
    let piped = dynflare(words).run().await.exits(0).warns("");

    dynflare(words.into_iter().chain(["-v"]))
        .run()
        .await
        .says(&piped.stdout)
        .warns(&format!("note: {note}\n"));

    let Some((shown, code)) = at_terminal(100, &words, &[("NO_COLOR", "1")]).await else { return };
    assert_eq!((shown.matches(note).count(), code), (1, 0), "{shown}");
}

#[dynflare_testkit::test]
async fn a_script_at_a_terminal_that_reads_the_output_gets_no_note() {
    let script = "text=$(\"$0\" --config a.toml completions bash)";
    let line = ["/bin/sh", "-c", script, BINARY];
    let Some(result) = line_at_terminal(100, &line, &[]).await else { return };
    assert_eq!(result, (String::new(), 0));
}

#[dynflare_testkit::test]
async fn the_owner_is_not_used_at_a_provider_without_comments() {
    let home = ConfiguredUser::new().await;
    let duckdns =
        TestHttpServer::http(handler(|_| async { reply(200, "OK\n203.0.113.7\n\nUPDATED") })).await;
    let add = ["add", "myhome.duckdns.org", "--base-url", duckdns.base(), "--owner", "a", "-v"];

    let ran = home.run_with(&add, &[("DUCKDNS_TOKEN", "a-b-c")]).await.exits(0);
    assert!(ran.stderr.contains("this change is the same without `--owner`"), "{ran:?}");
    assert!(!ran.stderr.contains("not saved"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_hint_for_another_command_repeats_what_decides_the_records() {
    let home = ConfiguredUser::new().await;
    let record = FakeRecord::new("AAAA", "home.example.org", "2001:db8::1");
    home.lab.cloudflare.add_record("example.org", record);

    let line = ["plan", "--owner", "a", "--source", "static:203.0.113.7", "--panel", "1"];
    let ran = home.run(&line).await;
    assert!(ran.stderr.contains("` with the same `--source` and `--owner`"), "{ran:?}");

    let name = "cloudflare:auto:A:*.example.org?source=192.168.1.5";
    let Some((shown, ..)) = talk("dumb", &home.words(&[name, "--owner", "a"]), &[]).await else {
        return;
    };
    let shown = shown.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(shown.contains(&format!("`dynflare add '{name}' --config ")), "{shown}");
    assert!(shown.contains("` with the same `--owner`"), "{shown}");
}

#[dynflare_testkit::test]
async fn at_a_terminal_add_asks_before_it_uses_an_option_that_is_not_saved() {
    let home = ConfiguredUser::new().await;
    let question = "Continue anyway? [y/N]: ";
    let add =
        |more: &[&str]| home.words(&[&["add", "nas.example.org", "--owner", "a"], more].concat());

    let before = home.everything();
    let Some((shown, code, _)) = talk("dumb", &add(&[]), &[(question, "")]).await else { return };
    assert_eq!((code, home.everything()), (1, before), "{shown}");

    for option in ["--dry-run", "--yes"] {
        let (shown, code, _) = talk("dumb", &add(&[option]), &[]).await.expect("a terminal");
        assert!(code == 0 && shown.contains("not saved") && !shown.contains(question), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn certificates_that_may_not_be_needed_get_a_warning_without_a_question() {
    let home = ConfiguredUser::new().await;
    let authority = CertificateAuthority::new();
    let file = authority.file().display().to_string();

    let add = home.words(&["add", "nas.example.org", "--ca-file", &file]);
    let Some((shown, code, _)) = talk("dumb", &add, &[]).await else { return };
    assert!(code == 0 && shown.contains("`--ca-file` is not saved"), "{shown}");
}
