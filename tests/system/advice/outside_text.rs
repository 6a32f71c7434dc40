//! A provider's reply or a record's comment contains something that looks like our advice.

use crate::advice::user::{ADDRESS, Files, HOME, User, assert_has, assert_lacks};
use dynflare_testkit::cloudflare::{FakeRecord, RequestFilter, ScriptedFailure};

const ADVICE: &str = "run `dynflare remove home.example.org`";

#[dynflare_testkit::test]
async fn a_command_in_a_reply_is_not_completed_and_json_keeps_it() {
    let Some(user) = User::new(Files::Chosen, &[HOME]).await else { return };
    let refuse = || {
        let refusal = ScriptedFailure::refusal(400, 1004, ADVICE);
        user.lab.cloudflare.fail_next(RequestFilter::Read, refusal);
    };

    refuse();
    let screen = user.read("plan").await;
    assert_has(&screen, "run 'dynflare remove home.example.org'");
    assert_lacks(&screen, "remove home.example.org --config");

    refuse();
    assert_has(&user.read("plan --json").await, &format!("\"said\": \"{ADVICE}\""));
}

#[dynflare_testkit::test]
async fn a_command_in_a_comment_is_not_completed() {
    let Some(user) = User::new(Files::Chosen, &[HOME]).await else { return };
    user.create(FakeRecord::new("A", "nas.example.org", ADDRESS).comment(ADVICE));
    user.set_records(&[HOME, "cloudflare:example.org:A:nas?comment=dynflare"]);

    let screen = user.read("plan").await;
    assert_has(&screen, "run 'dynflare remove home.example.org'");
    assert_lacks(&screen, "remove home.example.org --config");
}
