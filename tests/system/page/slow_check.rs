//! The message about an update check that takes longer than the browser waits.

use crate::support::configured_user::{ADDRESS, ConfiguredUser};
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
use dynflare_testkit::harness::wait_for;

#[dynflare_testkit::test]
async fn the_message_lasts_as_long_as_the_check() {
    const MESSAGE: &str = "The update check has started";
    let home = ConfiguredUser::new().await;
    let variables = [("DYNFLARE_PAGE_PASSWORD", PASSWORD), ("DYNFLARE_DEADLINE", "5m")];
    let (_daemon, mut visitor) = start_web_ui(home.words(&["run"]), &variables).await;
    let form = format!("form_token={}", log_in(&mut visitor).await.form_token());

    let answers = [0, 1, 2, 3, 4].map(|source| home.lab.say_later(source, ADDRESS));
    let redirect = visitor.send("POST", "/check", "", &form).await;
    let path = redirect.header("location").expect("a redirect").trim_start_matches('.');

    // The page's script loads it again and again, and removes a message that is no longer in it.
    let load = async || visitor.send("GET", path, "", "").await;
    load().await.shows(&[MESSAGE]);
    load().await.shows(&[MESSAGE]);

    drop(answers);
    wait_for(load, |page| !page.body.contains(MESSAGE)).await;
}
