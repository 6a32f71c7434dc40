//! The requests that the guide's socket proxy allows.

use crate::support::discovery::{daemon, lab, reaches};
use crate::support::fake_docker::FakeDocker;
use dynflare_testkit::harness::wait_for;
use regex_lite::Regex;

const GUIDE: &str = include_str!("../../../../docs/guide/services.md");

/// The proxy compares the pattern with the path, without the query, and adds the anchors like this.
fn allowed_paths() -> Regex {
    let pattern = GUIDE.lines().find_map(|line| line.trim().strip_prefix("- -allowGET="));
    Regex::new(&format!("^{}$", pattern.expect("the guide has the option"))).expect("a pattern")
}

#[dynflare_testkit::test]
async fn the_proxy_allows_every_request_of_the_daemon() {
    let docker = FakeDocker::start().await;
    docker.run("web", &[("dynflare.name", "www.example.org")]);
    let daemon = daemon(lab().await, &docker.setting());
    reaches(&daemon.lab, &["www.example.org"]).await;

    let requests = wait_for(async || docker.requests.borrow().clone(), |all| all.len() >= 3).await;
    for (method, path) in requests {
        assert!(method == "GET" && allowed_paths().is_match(&path), "{method} {path}");
    }
}

#[test]
fn the_proxy_allows_nothing_that_shows_variables_or_files() {
    for path in [
        "/containers/dynflare/json",
        "/containers/dynflare/archive",
        "/containers/dynflare/export",
        "/containers/dynflare/logs",
        "/containers/json/json",
        "/containers/events/json",
        "/images/dynflare/json",
    ] {
        for version in ["", "/v1.52"] {
            assert!(!allowed_paths().is_match(&format!("{version}{path}")), "{version}{path}");
        }
    }
}
