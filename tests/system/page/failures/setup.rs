//! The forms of `dynflare init --browser`. It has no login, and a restart prints a new link.

use super::html_form::HtmlForm;
use super::{Failure, main};
use crate::support::browser_setup::BrowserSetup;
use crate::support::init::world;
use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::{FakePermissions, ScriptedFailure};
use std::fs;

/// The user presses the first of these that a page has.
const BUTTONS: [&str; 4] = ["Save", "Check and continue", "Cloudflare", "Continue"];

/// How many forms the user sends if nothing fails.
const STEPS: usize = 4;

fn inject(lab: &Lab, failure: Failure) {
    match failure {
        Failure::BadGateway => {
            lab.cloudflare.fail_all(Some(ScriptedFailure::html(502, "Bad Gateway")));
        }
        Failure::RejectedToken => lab.cloudflare.remove_token(TOKEN),
        _ => lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only()),
    }
}

async fn finish(failure: Failure, failing_step: usize) {
    let lab = world().await;
    let mut setup = BrowserSetup::start(&lab, &["--generate", "none"]).await;
    let mut answers = vec![("names", "nas.example.org"), ("token", TOKEN)];
    let mut page = setup.open().await;

    for step in 0..2 * STEPS {
        let form = BUTTONS.iter().find_map(|text| HtmlForm::with_button(&page.body, text));
        let mut form = form.unwrap_or_else(|| panic!("a dead end: {}", main(&page)));
        answers.retain(|(name, value)| !form.answer(name, value));

        if step == failing_step {
            inject(&lab, failure);
        }
        let path = format!("/{}", form.action);
        let response = setup.visitor.send("POST", &path, "", &form.body()).await;
        page = setup.visitor.follow(response).await;
        lab.cloudflare.fail_all(None);
        lab.cloudflare.add_token(TOKEN, FakePermissions::all());

        let context = format!("{failure:?} in step {failing_step}: {}", main(&page));
        assert!(!page.body.contains(TOKEN), "{context}");
        let config = fs::read_to_string(lab.folder.path().join("new/dynflare.toml"));
        assert_eq!(page.body.contains("Dynflare is set up"), config.is_ok(), "{context}");
        if let Ok(config) = config {
            assert!(config.contains("nas"), "{context}\n{config}");
            return;
        }
    }
    panic!("{failure:?} in step {failing_step}: the setup does not end: {}", main(&page));
}

#[dynflare_testkit::test]
async fn the_setup_can_be_finished_after_each_failure_of_the_provider() {
    for failure in [Failure::BadGateway, Failure::RejectedToken, Failure::ReadOnlyToken] {
        for step in 0..STEPS {
            finish(failure, step).await;
        }
    }
}
