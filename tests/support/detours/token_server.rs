//! A server that the user runs, such as ntfy. It only accepts one token, and keeps what it gets.

use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::header::HeaderValue;
use std::sync::{Arc, Mutex};

pub(crate) struct TokenServer {
    server: TestHttpServer,
    requests: Arc<Mutex<String>>,
}

impl TokenServer {
    pub(crate) async fn start(token: &'static str) -> Self {
        let requests = Arc::new(Mutex::new(String::new()));
        let log = Arc::clone(&requests);

        let server = TestHttpServer::http(handler(move |request| {
            // The debug format of a header would hide a sensitive value.
            let values = request.headers().values().map(HeaderValue::as_bytes);
            let parts = values.chain([&request.body()[..]]).collect::<Vec<_>>().join(&b' ');
            let text = format!("{} {}\n", request.uri(), String::from_utf8_lossy(&parts));

            let status = if text.contains(token) { 200 } else { 401 };
            log.lock().expect("no panic").push_str(&text);
            async move { reply(status, "{}") }
        }));
        Self { server: server.await, requests }
    }

    pub(crate) fn base(&self) -> &str {
        self.server.base()
    }

    /// The URLs, headers and bodies since the last call.
    pub(crate) fn take_requests(&self) -> String {
        std::mem::take(&mut self.requests.lock().expect("no panic"))
    }
}
