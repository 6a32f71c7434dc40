//! The persistent connections of a client: one shared connection for HTTP/2, or up to
//! [`MAX_CONNECTIONS`] for HTTP/1.1, each with one request at a time.
//!
//! The HTTP version is only known after the first TLS handshake. The first connection is therefore
//! opened alone, and parallel requests wait for it.

use crate::connection::base_url::UrlScheme;
use crate::connection::proxy::Proxy;
use crate::error::{ProxyError, RequestPhase};
use crate::http::header_spelling::{HeaderSpelling, SpellingWriter};
use crate::{BaseUrl, BoxFuture, ByteStream, ConnectionRoute, NetError, Network, connection::tls};
use http_body_util::{BodyExt, Full};
use hyper::body::{Body as _, Bytes, Incoming};
use hyper::client::conn::{http1, http2};
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use parking_lot::Mutex;
use std::time::Duration;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// The maximum number of connections to an HTTP/1.1 server.
const MAX_CONNECTIONS: usize = 4;

/// How long an idle connection is reused. Servers close theirs after a minute or more. If the end
/// was lost (suspended machine, new address, NAT), a request on it would run into its time limit.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// The body of a request.
pub(crate) type Body = Full<Bytes>;

/// The phase of an exchange, for the message after a timeout.
pub(crate) type ExchangeProgress = Mutex<RequestPhase>;

/// A connection for one request.
pub(crate) struct PooledConnection<'a> {
    sender: Sender,
    /// Whether the connection existed before this request.
    pub(crate) is_reused: bool,
    _permit: Option<SemaphorePermit<'a>>,
}

enum Sender {
    Http1(Http1Sender),
    Http2(http2::SendRequest<Body>),
}

struct Http1Sender {
    sender: http1::SendRequest<Body>,
    /// Whether the connection ends at a proxy, which sends the requests to the server itself.
    is_forwarded: bool,
}

/// Why a request got no response.
pub(crate) enum RequestError {
    /// It was not sent. Contains the request.
    Unsent(Box<Request<Body>>),
    /// The server reports that it has not processed the request (RFC 9113 §8.7).
    Refused,
    /// It may have been processed.
    Broken(hyper::Error),
}

impl PooledConnection<'_> {
    /// Whether the connection uses HTTP/2.
    pub(crate) fn is_http2(&self) -> bool {
        matches!(self.sender, Sender::Http2(_))
    }

    /// Whether a proxy sends the request to the server.
    pub(crate) fn is_forwarded(&self) -> bool {
        matches!(&self.sender, Sender::Http1(connection) if connection.is_forwarded)
    }

    /// Sends the request and waits for the response headers.
    pub(crate) async fn send(
        &mut self,
        request: Request<Body>,
    ) -> Result<Response<Incoming>, RequestError> {
        let response = match &mut self.sender {
            Sender::Http1(connection) => connection.sender.try_send_request(request).await,
            Sender::Http2(sender) => sender.try_send_request(request).await,
        };
        response.map_err(|mut error| match error.take_message() {
            Some(request) => RequestError::Unsent(Box::new(request)),
            None if h2(error.error()).and_then(h2::Error::reason)
                == Some(h2::Reason::REFUSED_STREAM) =>
            {
                RequestError::Refused
            }
            None => RequestError::Broken(error.into_error()),
        })
    }
}

/// The pool of persistent connections.
pub(crate) struct ConnectionPool {
    state: Mutex<PoolState>,
    opening: tokio::sync::Mutex<()>,
    permits: Semaphore,
}

#[derive(Default)]
struct PoolState {
    shared: Option<(http2::SendRequest<Body>, Instant)>,
    idle: Vec<(Http1Sender, Instant)>,
    is_http1: bool,
}

/// The server and how to connect to it.
pub(crate) struct ConnectionTarget {
    pub(crate) network: Network,
    pub(crate) base: BaseUrl,
    pub(crate) route: ConnectionRoute,
    pub(crate) proxy: Option<Proxy>,
    pub(crate) header_spelling: HeaderSpelling,
}

impl ConnectionPool {
    pub(crate) fn new() -> Self {
        Self {
            state: Mutex::default(),
            opening: tokio::sync::Mutex::new(()),
            permits: Semaphore::new(MAX_CONNECTIONS),
        }
    }

    /// An existing or new connection.
    pub(crate) async fn take_or_open(
        &self,
        target: &ConnectionTarget,
        progress: &ExchangeProgress,
    ) -> Result<PooledConnection<'_>, NetError> {
        *progress.lock() = RequestPhase::Connect;
        if let Some(connection) = self.take_shared() {
            return Ok(connection);
        }
        let open_lock = self.opening.lock().await;
        // A parallel request may have opened it in the meantime.
        if let Some(connection) = self.take_shared() {
            return Ok(connection);
        }
        if self.state.lock().is_http1 {
            drop(open_lock);
            return self.take_http1(target, progress).await;
        }
        let connection = self.add(open(target, progress).await?);
        if connection.is_http2() {
            return Ok(connection);
        }
        self.state.lock().is_http1 = true;
        Ok(PooledConnection { _permit: self.permits.try_acquire().ok(), ..connection })
    }

    /// Shares a new connection if it uses HTTP/2, even if the server has not supported that before.
    fn add(&self, sender: Sender) -> PooledConnection<'_> {
        if let Sender::Http2(shared) = &sender {
            let mut state = self.state.lock();
            state.is_http1 = false;
            state.shared = Some((shared.clone(), Instant::now()));
        }
        PooledConnection { sender, is_reused: false, _permit: None }
    }

    fn take_shared(&self) -> Option<PooledConnection<'static>> {
        let mut state = self.state.lock();
        let (sender, last_used) = state.shared.as_mut()?;
        if !sender.is_ready() || last_used.elapsed() > IDLE_TIMEOUT {
            state.shared = None;
            return None;
        }
        Some(PooledConnection {
            sender: Sender::Http2(sender.clone()),
            is_reused: true,
            _permit: None,
        })
    }

    async fn take_http1(
        &self,
        target: &ConnectionTarget,
        progress: &ExchangeProgress,
    ) -> Result<PooledConnection<'_>, NetError> {
        let permit = self.permits.acquire().await.ok();
        while let Some((mut connection, last_used)) = { self.state.lock().idle.pop() } {
            // Completes when the previous response has been read. Fails if the connection has
            // closed.
            if last_used.elapsed() <= IDLE_TIMEOUT && connection.sender.ready().await.is_ok() {
                let sender = Sender::Http1(connection);
                return Ok(PooledConnection { sender, is_reused: true, _permit: permit });
            }
        }
        let opened = self.add(open(target, progress).await?);
        Ok(PooledConnection { _permit: permit, ..opened })
    }

    /// Removes the shared connection, because it has closed or did not respond in time. Requests
    /// that are waiting on it continue.
    pub(crate) fn forget_shared(&self) {
        self.state.lock().shared = None;
    }

    /// Returns a connection to the pool after its response was read completely, or if it was not
    /// used.
    pub(crate) fn release(&self, connection: PooledConnection<'_>) {
        let mut state = self.state.lock();
        match connection.sender {
            Sender::Http1(connection)
                if !connection.sender.is_closed() && state.idle.len() < MAX_CONNECTIONS =>
            {
                state.idle.push((connection, Instant::now()));
            }
            Sender::Http1(_) => {}
            Sender::Http2(_) => {
                if let Some((_, last_used)) = &mut state.shared {
                    *last_used = Instant::now();
                }
            }
        }
    }
}

/// Opens a connection. The future is boxed so that the program contains the code of the HTTP
/// library only once.
#[inline(never)]
fn open<'a>(
    target: &'a ConnectionTarget,
    progress: &'a ExchangeProgress,
) -> BoxFuture<'a, Result<Sender, NetError>> {
    Box::pin(connect(target, progress))
}

async fn connect(
    target: &ConnectionTarget,
    progress: &ExchangeProgress,
) -> Result<Sender, NetError> {
    let ConnectionTarget { network, base, route, proxy, header_spelling } = target;
    let begin = |phase| *progress.lock() = phase;
    let to_error = |error| convert_hyper_error(&base.authority(), &error);
    let dial = async || {
        if let Some(proxy) = proxy {
            return proxy.connect(network, (base.host(), base.port()), *route).await;
        }
        let tcp = network.dial((base.host(), base.port()), *route, begin).await?;
        Ok(Box::new(tcp) as Box<dyn ByteStream>)
    };
    match base.scheme() {
        UrlScheme::Http => {
            let mut result = dial().await;
            let mut is_forwarded = false;
            // Many proxies only connect to the port of https://, but forward unencrypted requests.
            if let Err(NetError::Proxy { reason: ProxyError::NotAllowed { .. }, .. }) = &result
                && let Some(proxy) = proxy.as_ref().filter(|proxy| proxy.is_http())
            {
                result = proxy.connect_to_proxy(network, *route).await;
                is_forwarded = true;
            }
            let mut stream = result?;
            if !header_spelling.is_empty() {
                let (reader, writer) = tokio::io::split(stream);
                let writer = SpellingWriter { stream: writer, names: header_spelling };
                stream = Box::new(tokio::io::join(reader, writer));
            }
            let sender = start_http1(stream).await.map_err(to_error)?;
            Ok(Sender::Http1(Http1Sender { sender, is_forwarded }))
        }
        UrlScheme::Https => {
            // The CA certificates are loaded during the TCP handshake.
            network.trust_store().start_loading();
            let tcp = dial().await?;
            begin(network.trust_store().handshake_phase());
            let stream = network.handshake(tcp, base.host(), tls::HTTP).await?;
            if stream.get_ref().1.alpn_protocol() != Some(b"h2") {
                let sender = start_http1(Box::new(stream)).await.map_err(to_error)?;
                return Ok(Sender::Http1(Http1Sender { sender, is_forwarded: false }));
            }
            let (sender, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(stream))
                .await
                .map_err(to_error)?;
            tokio::spawn(connection);
            Ok(Sender::Http2(sender))
        }
    }
}

/// Prepares a connection for requests. All connections have the same type here, because the program
/// would contain the library's code once for each type.
pub(crate) async fn start_http1(
    stream: Box<dyn ByteStream>,
) -> hyper::Result<http1::SendRequest<Body>> {
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    Ok(sender)
}

/// The next part of a body from this server, or `None` at its end.
pub(crate) async fn read_part(
    body: &mut Incoming,
    server: &str,
) -> Result<Option<Bytes>, NetError> {
    while let Some(frame) = body.frame().await {
        if let Ok(part) = frame.map_err(|error| convert_hyper_error(server, &error))?.into_data() {
            return Ok(Some(part));
        }
    }
    Ok(None)
}

/// The rest of a body from this server. `limit` is its maximum size in bytes.
pub(crate) async fn read_body(
    mut body: Incoming,
    server: &str,
    limit: usize,
) -> Result<Vec<u8>, NetError> {
    let too_large = || NetError::TooLarge { to: server.to_owned(), limit };
    if body.size_hint().lower() > limit as u64 {
        return Err(too_large());
    }
    let mut bytes = Vec::new();
    while let Some(part) = read_part(&mut body, server).await? {
        if part.len() > limit - bytes.len() {
            return Err(too_large());
        }
        bytes.extend_from_slice(&part);
    }
    Ok(bytes)
}

/// Converts an error of the HTTP library.
pub(crate) fn convert_hyper_error(server: &str, error: &hyper::Error) -> NetError {
    let to = server.to_owned();
    let source = std::error::Error::source(error);
    let socket_failed = source.is_some_and(<dyn std::error::Error>::is::<std::io::Error>);
    let is_closed = h2(error).is_some_and(|error| error.is_io() || error.is_go_away());
    if error.is_incomplete_message()
        || error.is_closed()
        || error.is_canceled()
        || socket_failed
        || is_closed
    {
        return NetError::ConnectionClosed { to };
    }
    let reason = source.map_or_else(|| error.to_string(), |source| format!("{error}: {source}"));
    NetError::Protocol { to, reason }
}

/// The error of the HTTP/2 library, if there is one.
fn h2(error: &hyper::Error) -> Option<&h2::Error> {
    std::error::Error::source(error)?.downcast_ref()
}
