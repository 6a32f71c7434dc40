//! Single runs that share a state directory with a running daemon.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::dyndns2::{Dyndns2Behaviour, FakeDyndns2};
use rustix::process::Signal;
use std::time::Duration;
use tokio::time::timeout;

#[dynflare_testkit::test]
async fn daemon_resumes_updates_after_a_single_run_with_retry_stopped() {
    // The credentials `somebody:password` in Base64.
    let server = FakeDyndns2::start("Basic c29tZWJvZHk6cGFzc3dvcmQ=", &["home.example.org"]).await;
    let lab = Lab::new().await;
    let config = lab.config("records = [\"noip:example.org:A:home\"]\nsentinel = \"off\"");
    let base = server.base();
    let account =
        format!("base_url = \"{base}\"\nusername = \"somebody\"\npassword = \"password\"");
    let config = format!("{config}\n[providers.noip]\n{account}\n");
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("noip: set to 203.0.113.7").await;

    server.set_behaviour(Dyndns2Behaviour::Reply(200, "abuse".to_owned()));
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.signal(Signal::USR1);
    daemon.shows("no further attempt until you fix this").await;

    server.set_behaviour(Dyndns2Behaviour::Protocol);
    let config = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let state = ("STATE_DIRECTORY".to_owned(), daemon.state.display().to_string());
    dynflare(["update", "--retry-stopped", "--config", &config])
        .envs(&[state])
        .run()
        .await
        .exits(0);

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.9"));
    daemon.signal(Signal::USR1);
    let written = timeout(Duration::from_secs(20), daemon.says("203.0.113.9")).await;
    assert!(written.is_ok(), "the server has {}", server.address("home.example.org"));
    daemon.stop().await;
}
