//! The forms that save nothing. After a failure, the page must lead to another attempt.

use super::{FAILURES, NAME_PAGE, Walk, main};

/// Sends the form during each failure, and again without one. The page must then have `result`.
async fn walk_through(start: &str, button: &str, answers: &[(&str, &str)], result: &str) {
    for failure in FAILURES {
        let mut walk = Walk::start(|_| {}).await;
        let config = walk.home.read("dynflare.toml");

        let page = walk.visitor.clone().get(start).await;
        let mut form = walk.find_form(page, &[button]).await;
        for (name, value) in answers {
            assert!(form.answer(name, value), "no field `{name}`");
        }

        walk.inject(failure).await;
        let page = walk.send(&form.action, &form.body()).await;
        walk.repair();

        let form = walk.find_form(page, &[button]).await;
        let page = walk.send(&form.action, &form.body()).await;
        assert!(main(&page).contains(result), "{failure:?}: {}", main(&page));
        assert_eq!(walk.home.read("dynflare.toml"), config, "{failure:?}");
    }
}

#[dynflare_testkit::test]
async fn checking_now() {
    walk_through("/", "Check now", &[], "up to date").await;
}

#[dynflare_testkit::test]
async fn looking_for_problems() {
    walk_through("/diagnosis", "Look for problems", &[], "Checks that passed").await;
}

#[dynflare_testkit::test]
async fn checking_a_port() {
    walk_through(NAME_PAGE, "Check the port", &[("port", "8443")], "<ol class=\"chain\">").await;
}

#[dynflare_testkit::test]
async fn sending_a_test_message() {
    walk_through("/notifications", "Send a test message", &[], "Sent a test message").await;
}
