//! Sessions at providers that limit their number, such as Pi-hole.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use crate::support::pi_hole::PiHole;
use crate::support::program::dynflare;

#[dynflare_testkit::test]
async fn every_command_ends_its_session() {
    let (lab, pihole) = (Lab::new().await, PiHole::new().await);
    let config = lab.folder.file("dynflare.toml", &pihole.config(&lab)).display().to_string();
    for command in ["plan", "update", "records", "doctor"] {
        let state = lab.folder.path().join("state").display().to_string();
        let ran =
            dynflare(["--config", &config, command]).env("STATE_DIRECTORY", state).run().await;
        assert_eq!(pihole.take_sessions(), (1, 0), "{command}: {ran:?}");
    }
}

#[cfg(unix)]
#[dynflare_testkit::test]
async fn the_daemon_ends_its_session_when_it_stops() {
    let (lab, pihole) = (Lab::new().await, PiHole::new().await);
    let config = pihole.config(&lab);
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("created 203.0.113.7").await;
    assert_eq!(pihole.take_sessions(), (1, 1));
    daemon.stop().await;
    assert_eq!(pihole.take_sessions(), (0, 0));
}
