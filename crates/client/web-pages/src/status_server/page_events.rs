//! Notifies the open status page that the status has changed, with server-sent events
//! (<https://html.spec.whatwg.org/multipage/server-sent-events.html>).
//!
//! Each connection transfers one event and ends. The browser reconnects automatically with the ID
//! of the last event, and the next response waits for a new status or a timeout. This way no change
//! is missed between two connections, no connection stays open for long, and no proxy can buffer an
//! event.

use dynflare_net::http_server::{EventualResponse, IncomingRequest, ServerResponse, header_values};
use dynflare_report::status::DaemonStatus;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, watch};

/// How long a response waits for a change. Shorter than the response timeout of any listener.
const TIMEOUT: Duration = Duration::from_secs(8);

/// The reconnect delay of the browser. It limits how often the page is refreshed.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Responds with the next event, if the limit of waiting clients is not reached.
pub(super) fn answer<'a>(
    request: &IncomingRequest<'_>,
    status: &watch::Receiver<Arc<DaemonStatus>>,
    watchers: &Arc<Semaphore>,
) -> EventualResponse<'a> {
    // A page of another site could occupy all connections, although it cannot read the responses.
    if header_values(request.headers, "sec-fetch-site").any(|site| site == "cross-site") {
        return ServerResponse::text(403, "only the web UI can receive events").into();
    }
    let Ok(permit) = Arc::clone(watchers).try_acquire_owned() else {
        return ServerResponse::text(503, "the web UI is open in too many tabs; try again later")
            .into();
    };
    let last_seen =
        header_values(request.headers, "last-event-id").next().and_then(|id| id.parse().ok());
    let status = status.clone();
    EventualResponse::Later(Box::pin(async move {
        let response = event(next(status, last_seen).await);
        drop(permit);
        response
    }))
}

/// Waits until the status has another number than `last_seen`. Returns `last_seen` after the
/// timeout.
async fn next(mut status: watch::Receiver<Arc<DaemonStatus>>, last_seen: Option<u64>) -> u64 {
    let wait = async {
        loop {
            let number = number(&status.borrow_and_update());
            if last_seen != Some(number) || status.changed().await.is_err() {
                return number;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, wait).await.unwrap_or_else(|_| last_seen.unwrap_or_default())
}

/// A hash that identifies the content of the status.
fn number(status: &DaemonStatus) -> u64 {
    let mut hasher = DefaultHasher::new();
    serde_json::to_string(&status.without_hidden_addresses())
        .expect("invariant: the status can always be serialized")
        .hash(&mut hasher);
    hasher.finish()
}

fn event(number: u64) -> ServerResponse {
    let text = format!("retry: {}\nid: {number}\ndata: {number}\n\n", RETRY_DELAY.as_millis());
    ServerResponse::new(200, "text/event-stream", text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test(start_paused)]
    async fn a_client_that_has_seen_the_status_waits_for_a_change_or_the_timeout() {
        let (sender, status) = watch::channel(Arc::new(DaemonStatus::default()));
        let first = next(status.clone(), None).await;
        assert_eq!(
            next(status.clone(), Some(first)).await,
            first,
            "the status did not change before the timeout"
        );
        let waiting = tokio::spawn(next(status.clone(), Some(first)));
        tokio::task::yield_now().await;
        sender.send_replace(Arc::new(DaemonStatus { pid: 7, ..DaemonStatus::default() }));
        let second = waiting.await.expect("the task finishes");
        assert_ne!(second, first);
        assert_eq!(
            next(status, Some(first)).await,
            second,
            "a change between two connections is reported"
        );
    }
}
