//! A server that accepts pings and notifications.

use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

/// A server, and the path and body of each of its requests.
pub(crate) async fn receiver() -> (TestHttpServer, UnboundedReceiver<String>) {
    let (sender, requests) = unbounded_channel();
    let server = TestHttpServer::http(handler(move |request| {
        sender.send(format!("{} {}", request.uri(), String::from_utf8_lossy(request.body()))).ok();
        async { reply(200, "OK") }
    }));
    (server.await, requests)
}

/// Waits for a request that contains this text. The requests before it are skipped.
pub(crate) async fn wait_for_request(
    requests: &mut UnboundedReceiver<String>,
    text: &str,
) -> String {
    let find = async {
        loop {
            let request = requests.recv().await.expect("the server runs");
            if request.contains(text) {
                return request;
            }
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(90), find).await.expect(text)
}
