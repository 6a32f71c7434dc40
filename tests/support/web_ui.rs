//! Starts a daemon with the web UI, and logs in.

use crate::support::configured_user::ConfiguredUser;
use crate::support::program::dynflare;
use crate::support::visitor::{Response, Visitor};
use dynflare_testkit::harness::TestProcess;

pub(crate) const PASSWORD: &str = "correct-horse";

/// Starts a daemon with these words and variables. Returns it with a visitor who is not logged in.
pub(crate) async fn start_web_ui(
    words: Vec<String>,
    variables: &[(&str, &str)],
) -> (TestProcess, Visitor) {
    let daemon = dynflare(words).args(["--listen", "127.0.0.1:0"]).envs(variables).spawn();
    let line = daemon.warns("web UI at http://").await;
    let (_, address) = line.split_once("http://").expect("the line contains this");
    (daemon, Visitor { address: address.to_owned(), ..Visitor::default() })
}

pub(crate) async fn start_with_password(home: &ConfiguredUser) -> (TestProcess, Visitor) {
    start_web_ui(home.words(&["run"]), &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)]).await
}

pub(crate) async fn log_in(visitor: &mut Visitor) -> Response {
    let response = visitor.send("POST", "/login", "", &format!("password={PASSWORD}")).await;
    let page = visitor.follow(response).await;
    page.shows(&["Log out"]);
    page
}
