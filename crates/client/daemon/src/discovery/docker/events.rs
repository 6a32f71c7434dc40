//! The events of containers, which arrive as one JSON object per line.

use crate::discovery::PlatformApi;
use dynflare_net::NetError;
use dynflare_net::http::streamed_response;
use dynflare_net::text::encoding::percent;
use serde::Deserialize;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// Only events of containers. Their kind cannot be limited as well, because Podman has other names
/// for some of them.
const FILTERS: &str = r#"{"type":["container"]}"#;

/// The events after which other containers may be running, with the names of Docker and Podman.
const RELEVANT: [&str; 6] = ["destroy", "die", "died", "remove", "rename", "start"];

/// The maximum length of a line in bytes.
const MAX_LINE: usize = 1024 * 1024;

#[derive(Deserialize)]
struct Event {
    #[serde(rename = "Action")]
    action: String,
}

/// What was received.
pub(super) enum EventNotice {
    /// Other containers may be running.
    Changed,
    /// The server has ended the stream. Proxies do so if there are no events for a while.
    Ended,
    /// The server, or the proxy in front of it, does not allow events.
    Refused,
}

/// The events from now on. A task reads them, because Podman only begins its response with the
/// first event.
pub(super) struct ContainerEvents {
    notices: mpsc::Receiver<EventNotice>,
    _task: JoinSet<Result<(), NetError>>,
}

impl ContainerEvents {
    /// `prefix` is the beginning of the path.
    pub(super) fn subscribe(api: PlatformApi, prefix: &str) -> Self {
        let path = format!("{prefix}/events?filters={}", percent(FILTERS));
        // Events in quick succession need a single notice.
        let (sender, notices) = mpsc::channel(1);
        Self { notices, _task: JoinSet::from_iter([read(api, path, sender)]) }
    }

    pub(super) async fn next(&mut self) -> EventNotice {
        self.notices.recv().await.unwrap_or(EventNotice::Ended)
    }
}

/// Reads the events until the end of the stream.
async fn read(
    api: PlatformApi,
    path: String,
    sender: mpsc::Sender<EventNotice>,
) -> Result<(), NetError> {
    let mut response = streamed_response::get(&api.network, &api.server, &path, &[]).await?;
    if response.status != 200 {
        let _ended = sender.send(EventNotice::Refused).await;
        return Ok(());
    }
    while let Some(line) = response.next_line(MAX_LINE).await? {
        if is_relevant(&line) {
            // If the channel is full, a notice is pending anyway.
            let _pending = sender.try_send(EventNotice::Changed);
        }
    }
    Ok(())
}

fn is_relevant(line: &[u8]) -> bool {
    serde_json::from_slice(line).is_ok_and(|Event { action }| RELEVANT.contains(&action.as_str()))
}

#[cfg(test)]
mod tests {
    use super::is_relevant;

    #[test]
    fn only_events_that_start_or_end_a_container_are_relevant() {
        for (line, expected) in [
            (r#"{"status":"start","id":"f1","Type":"container","Action":"start"}"#, true),
            (r#"{"Type":"container","Action":"die"}"#, true),
            (r#"{"Type":"container","Action":"exec_create: sh"}"#, false),
            (r#"{"Type":"container","Action":"health_status: healthy"}"#, false),
            ("", false),
        ] {
            assert_eq!(is_relevant(line.as_bytes()), expected, "{line}");
        }
    }
}
