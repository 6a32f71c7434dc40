//! Asks a running daemon for a check.

use std::path::Path;

/// Sends the request to the daemon with this state directory.
#[cfg(unix)]
pub async fn send_kick(folder: &Path) -> Result<(), String> {
    use dynflare_daemon::status_server::control::{ControlRequest, ask};
    ask(folder, ControlRequest::Kick).await.map(drop).map_err(|error| error.to_string())
}

/// Always fails.
#[cfg(not(unix))]
pub async fn send_kick(_: &Path) -> Result<(), String> {
    std::future::ready(Err("this system has no control socket".to_owned())).await
}
