//! Asks a running daemon for a check.

use dynflare_daemon::control::{ControlRequest, ask};
use std::path::Path;

/// Sends the request to the daemon with this state directory.
pub async fn send_kick(folder: &Path) -> Result<(), String> {
    ask(folder, ControlRequest::Kick).await.map(drop).map_err(|error| error.to_string())
}
