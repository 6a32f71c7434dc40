//! The HTTP listener for UPnP events on this machine's local address.
//!
//! It only accepts requests from the router to a random path. The number, duration and size of
//! requests are limited, and each connection carries one request.

use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::http_server::accept::{AcceptLimits, accept_connections};
use dynflare_source::router::events::{LIMIT, LocalGateway};
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::{Body, Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use itertools::Itertools as _;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// The maximum number of simultaneous connections.
const MAX_CONNECTIONS: usize = 4;

/// The maximum duration of a connection.
const TIMEOUT: Duration = Duration::from_secs(5);

/// An event from the router.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct UpnpEvent {
    /// The number of the subscription in its callback URL.
    pub(super) number: usize,
    /// The router's ID of the subscription.
    pub(super) id: String,
    /// The sequence number of the event, starting with 0.
    pub(super) sequence: Option<u32>,
    pub(super) body: Vec<u8>,
}

/// The open listener. Dropping it closes the port.
#[derive(Debug)]
pub(super) struct UpnpListener {
    base_url: String,
    pub(super) events: mpsc::Receiver<UpnpEvent>,
    _task: JoinSet<()>,
}

impl UpnpListener {
    /// Opens the listener.
    pub(super) async fn open(gateway: LocalGateway) -> Result<Self, Fault> {
        let to_fault = |error: std::io::Error| {
            let description = format!(
                "cannot listen for UPnP events on {}: {}",
                gateway.local_address,
                error.kind()
            );
            Fault::new(FaultClass::Unavailable, description)
        };
        let listener = TcpListener::bind((gateway.local_address, 0)).await.map_err(to_fault)?;
        let address = listener.local_addr().map_err(to_fault)?;
        let mut secret = [0; 16];
        getrandom::fill(&mut secret).map_err(|_| {
            Fault::new(
                FaultClass::Unavailable,
                "cannot get random numbers from the operating system",
            )
        })?;
        let path = format!("/{:032x}/", u128::from_be_bytes(secret));
        let base_url = format!("http://{address}{path}");
        let (sender, events) = mpsc::channel(MAX_CONNECTIONS);
        let handler = Arc::new(CallbackHandler { path, sender });
        let serve = move |stream, peer: SocketAddr| {
            let handler = Arc::clone(&handler);
            async move {
                if peer.ip().to_canonical() == gateway.gateway {
                    // An error only concerns this connection.
                    let _ended = handler.serve(stream).await;
                }
            }
        };
        let limits = AcceptLimits { connections: MAX_CONNECTIONS, timeout: TIMEOUT };
        Ok(Self {
            base_url,
            events,
            _task: JoinSet::from_iter([accept_connections(listener, limits, serve)]),
        })
    }

    /// The callback URL of a subscription.
    pub(super) fn callback(&self, number: usize) -> String {
        format!("{}{number}", self.base_url)
    }
}

struct CallbackHandler {
    path: String,
    sender: mpsc::Sender<UpnpEvent>,
}

impl CallbackHandler {
    async fn serve(&self, stream: TcpStream) -> Result<(), hyper::Error> {
        let service = service_fn(|request: Request<Incoming>| async {
            let mut response = Response::new(Empty::<Bytes>::new());
            *response.status_mut() = self.receive_event(request).await;
            Ok::<_, Infallible>(response)
        });
        http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(TIMEOUT)
            .max_headers(64)
            .keep_alive(false)
            .serve_connection(TokioIo::new(stream), service)
            .await
    }

    /// Processes a request and returns the status that UPnP Device Architecture 2.0 §4.3.1
    /// requires.
    async fn receive_event(&self, request: Request<Incoming>) -> StatusCode {
        let number =
            request.uri().path().strip_prefix(&self.path).and_then(|rest| rest.parse().ok());
        let Some(number) = number else { return StatusCode::NOT_FOUND };
        if request.method().as_str() != "NOTIFY" {
            return StatusCode::METHOD_NOT_ALLOWED;
        }
        let Some((id, sequence)) = parse_headers(request.headers()) else {
            return StatusCode::PRECONDITION_FAILED;
        };
        if request.body().size_hint().lower() > LIMIT as u64 {
            return StatusCode::PAYLOAD_TOO_LARGE;
        }
        let Ok(body) = Limited::new(request.into_body(), LIMIT).collect().await else {
            return StatusCode::PAYLOAD_TOO_LARGE;
        };
        let event = UpnpEvent { number, id, sequence, body: body.to_bytes().to_vec() };
        match self.sender.send(event).await {
            Ok(()) => StatusCode::OK,
            Err(_closed) => StatusCode::PRECONDITION_FAILED,
        }
    }
}

/// The subscription ID and the sequence number. `None` if this is not an event (§4.3.2).
fn parse_headers(headers: &HeaderMap) -> Option<(String, Option<u32>)> {
    let one =
        |name: &str| headers.get_all(name).iter().exactly_one().ok()?.to_str().ok().map(str::trim);
    let is =
        |name: &str, value: &str| one(name).is_some_and(|sent| sent.eq_ignore_ascii_case(value));
    let event = is("nt", "upnp:event") && is("nts", "upnp:propchange");
    let id = one("sid").filter(|id| event && id.len() <= 200)?;
    Some((id.to_owned(), one("seq").and_then(|text| text.parse().ok())))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    /// A listener on the loopback interface for a router at 127.0.0.2.
    async fn door() -> UpnpListener {
        let gateway = LocalGateway {
            gateway: Ipv4Addr::new(127, 0, 0, 2),
            local_address: Ipv4Addr::LOCALHOST,
        };
        UpnpListener::open(gateway).await.expect("loopback has free ports")
    }

    /// Sends a request from an address and returns the first line of the response.
    async fn say(from: &str, url: &str, rest: &str) -> String {
        let (to, path) =
            url.strip_prefix("http://").and_then(|url| url.split_once('/')).expect("a URL");
        let socket = tokio::net::TcpSocket::new_v4().expect("this machine has IPv4");
        socket
            .bind(SocketAddr::new(from.parse().expect("an address"), 0))
            .expect("all of 127/8 is local");
        let mut stream =
            socket.connect(to.parse().expect("an address")).await.expect("the listener is open");
        let text = rest.replacen('*', &format!("/{path}"), 1);
        // The listener may close the connection before the request is sent completely.
        let _said = stream.write_all(text.as_bytes()).await;
        let mut response = Vec::new();
        let _ended = stream.read_to_end(&mut response).await;
        String::from_utf8_lossy(&response).lines().next().unwrap_or_default().to_owned()
    }

    const GOOD: &str = "NOTIFY * HTTP/1.1\r\n\
                        Host: x\r\n\
                        NT: upnp:event\r\n\
                        NTS: upnp:propchange\r\n\
                        SID: uuid:1\r\n\
                        SEQ: 3\r\n\
                        Content-Length: 4\r\n\
                        \r\n\
                        <a/>";

    #[dynflare_testkit::test]
    async fn only_accepts_events_from_the_router() {
        let mut handler = door().await;
        let url = handler.callback(1);
        assert_eq!(say("127.0.0.3", &url, GOOD).await, "", "another sender");
        assert_eq!(say("127.0.0.2", &url, GOOD).await, "HTTP/1.1 200 OK");
        let event = UpnpEvent {
            number: 1,
            id: "uuid:1".to_owned(),
            sequence: Some(3),
            body: b"<a/>".to_vec(),
        };
        assert_eq!(handler.events.recv().await, Some(event));
        assert!(handler.events.try_recv().is_err());
    }

    #[dynflare_testkit::test]
    async fn rejects_invalid_events() {
        let mut handler = door().await;
        let url = handler.callback(0);
        let elsewhere = url.replace(&url[url.len() - 8..], "00000000/0");
        assert!(say("127.0.0.2", &elsewhere, GOOD).await.starts_with("HTTP/1.1 404"));
        for (from, to, status) in [
            ("NOTIFY", "GET", "405"),
            ("SID: uuid:1\r\n", "", "412"),
            ("upnp:propchange", "other", "412"),
            ("NT:", "SID: uuid:2\r\nNT:", "412"),
            ("Content-Length: 4", "Content-Length: 70000", "413"),
        ] {
            let response = say("127.0.0.2", &url, &GOOD.replacen(from, to, 1)).await;
            assert!(response.starts_with(&format!("HTTP/1.1 {status}")), "{to}: {response}");
        }
        assert!(handler.events.try_recv().is_err());
    }
}
