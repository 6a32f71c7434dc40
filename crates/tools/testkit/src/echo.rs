//! A web service that returns the client's address, with configurable answers.

use crate::http_server::{Handler, TestHttpServer, handler, reply};
use crate::slow::{self, Latency};
use crate::tls::TestCertificate;
use hyper::body::Bytes;
use hyper::header::{DATE, HeaderValue};
use hyper::{Request, Response};
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::watch;

/// The answer of the service.
#[derive(Clone, Debug)]
pub enum EchoAnswer {
    /// Status 200 and this text.
    Text(String),
    /// This status and body.
    Reply(u16, Vec<u8>),
    /// This answer after a delay.
    After(Duration, Box<EchoAnswer>),
    /// This answer once the test has released it. See [`EchoAnswer::held`].
    Held(watch::Receiver<()>, Box<EchoAnswer>),
    /// This answer with another time in the `Date` header.
    At(String, Box<EchoAnswer>),
    /// No response.
    Nothing,
}

impl EchoAnswer {
    /// An address as plain text with a newline.
    pub fn address(address: &str) -> Self {
        Self::Text(format!("{address}\n"))
    }

    /// Holds this answer back until the test drops the returned value.
    pub fn held(self) -> (Self, watch::Sender<()>) {
        let (hold, released) = watch::channel(());
        (Self::Held(released, Box::new(self)), hold)
    }

    async fn answer(mut self) -> Response<Bytes> {
        let mut date = None;
        let mut response = loop {
            match self {
                Self::Text(text) => break reply(200, text),
                Self::Reply(status, body) => break reply(status, body),
                Self::At(time, then) => {
                    date = HeaderValue::from_str(&time).ok();
                    self = *then;
                }
                Self::After(wait, then) => {
                    tokio::time::sleep(wait).await;
                    self = *then;
                }
                Self::Held(mut released, then) => {
                    let _dropped = released.changed().await;
                    self = *then;
                }
                Self::Nothing => std::future::pending().await,
            }
        };
        if let Some(date) = date {
            response.headers_mut().insert(DATE, date);
        }
        response
    }
}

/// A running service. It answers requests to every path.
pub struct FakeEcho {
    server: TestHttpServer,
    script: Arc<Mutex<EchoAnswer>>,
    asked: Arc<AtomicUsize>,
}

impl FakeEcho {
    /// Starts a service over plain HTTP.
    pub async fn http(answer: EchoAnswer) -> Self {
        let (script, asked, behaviour) = Self::behaviour(answer);
        Self { server: TestHttpServer::http(behaviour).await, script, asked }
    }

    /// Starts a service over HTTPS.
    pub async fn https(identity: &TestCertificate, answer: EchoAnswer) -> Self {
        let (script, asked, behaviour) = Self::behaviour(answer);
        Self { server: TestHttpServer::https(identity, behaviour).await, script, asked }
    }

    /// Starts a service over HTTPS with this latency.
    pub async fn slow(
        identity: &TestCertificate,
        latency: impl Into<Latency>,
        answer: EchoAnswer,
    ) -> Self {
        let (script, asked, behaviour) = Self::behaviour(answer);
        Self { server: slow::https(identity, latency, behaviour).await, script, asked }
    }

    fn behaviour(answer: EchoAnswer) -> (Arc<Mutex<EchoAnswer>>, Arc<AtomicUsize>, Handler) {
        let script = Arc::new(Mutex::new(answer));
        let asked = Arc::new(AtomicUsize::new(0));
        let (reading, counter) = (Arc::clone(&script), Arc::clone(&asked));
        let behaviour = handler(move |_: Request<Bytes>| {
            counter.fetch_add(1, Ordering::SeqCst);
            let answer = reading.lock().clone();
            answer.answer()
        });
        (script, asked, behaviour)
    }

    /// Sets the answer from now on.
    pub fn set_answer(&self, answer: EchoAnswer) {
        *self.script.lock() = answer;
    }

    /// The base URL.
    pub fn base(&self) -> &str {
        self.server.base()
    }

    /// The number of requests so far.
    pub fn request_count(&self) -> usize {
        self.asked.load(Ordering::SeqCst)
    }

    /// The number of connections so far.
    pub fn connection_count(&self) -> usize {
        self.server.connection_count()
    }
}
