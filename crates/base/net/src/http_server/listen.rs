//! Accepts HTTP connections, with limits on their number, the size of a request and the duration of
//! each step.
//!
//! Each step of a connection has a time limit, including the idle time between requests, and so has
//! the whole connection. A slow or idle client therefore cannot occupy a slot for long. While few
//! slots are free, each connection can only carry one request.

use crate::ByteStream;
use crate::http_server::accept::{AcceptLimits, accept_until};
use crate::http_server::connection_slots::{ConnectionSlot, ConnectionSlots};
use crate::http_server::proxy_protocol::{self, ProxyHeader};
use crate::http_server::tls::TlsIdentity;
use crate::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use crate::system::worker::essential;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{
    ALLOW, CACHE_CONTROL, CONNECTION, CONTENT_TYPE, HeaderValue, RETRY_AFTER, SET_COOKIE,
    X_CONTENT_TYPE_OPTIONS,
};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_io_timeout::TimeoutWriter;

/// The limits of a server.
#[derive(Clone, Copy, Debug)]
pub struct HttpServerLimits {
    /// Simultaneous connections.
    pub connections: usize,
    /// Simultaneous connections from one IPv4 address or IPv6 /64. Trusted proxies have no such
    /// limit, but their clients have it if the proxy sends the PROXY protocol. If a client has
    /// reached it, a connection without a complete request is closed for the next one, or the next
    /// one gets status 503.
    pub per_address: usize,
    /// Requests for each connection.
    pub requests: u32,
    /// The time limit for each of these steps: the PROXY header, the TLS handshake, a request head
    /// including the idle time before it, a request body, and each write of a response.
    pub step_timeout: Duration,
    /// The time limit for producing the response.
    pub response_timeout: Duration,
    /// The time limit for the whole connection.
    pub connection_timeout: Duration,
}

impl Default for HttpServerLimits {
    /// One short request for each connection, which is enough for status pages.
    fn default() -> Self {
        Self {
            connections: 256,
            per_address: 256,
            requests: 1,
            step_timeout: Duration::from_secs(5),
            response_timeout: Duration::from_secs(10),
            connection_timeout: Duration::from_secs(15),
        }
    }
}

impl HttpServerLimits {
    /// Limits for health and status pages. A single client cannot occupy all connections, so health
    /// checks always get one.
    pub fn for_status_pages() -> Self {
        Self { connections: 32, per_address: 24, ..Self::default() }
    }

    /// Limits for a public listener with persistent connections of clients and proxies.
    pub fn for_public_listener() -> Self {
        Self {
            connections: 512,
            per_address: 32,
            requests: 100_000,
            response_timeout: Duration::from_secs(20),
            connection_timeout: Duration::from_secs(300),
            ..Self::default()
        }
    }
}

/// The largest request head, in bytes. This is the minimum that the HTTP library accepts.
const MAX_HEAD_SIZE: usize = 8192;

/// The maximum number of headers in a request.
const MAX_HEADERS: usize = 64;

/// A running server. Dropping it stops the server and closes all connections immediately.
#[derive(Debug)]
pub struct HttpServer {
    address: SocketAddr,
    closing: watch::Sender<bool>,
    task: JoinSet<()>,
}

impl HttpServer {
    /// Serves connections from a listener. Needs a tokio runtime.
    pub fn start(
        listener: TcpListener,
        identity: Option<Arc<dyn TlsIdentity>>,
        limits: HttpServerLimits,
        handler: Arc<dyn HttpHandler>,
    ) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let (closing, closed) = watch::channel(false);
        let slots = ConnectionSlots::new(limits.connections, limits.per_address);
        let shared = ConnectionServer { identity, limits, handler, slots, closed: closed.clone() };
        let serve_client = move |stream, peer| {
            let shared = shared.clone();
            // An error only concerns this client.
            async move { drop(shared.serve(stream, peer).await) }
        };
        // The last connection waits for a free slot.
        let accept_limits = AcceptLimits {
            connections: limits.connections + 1,
            timeout: limits.connection_timeout,
        };
        let mut task = JoinSet::new();
        task.spawn(essential(accept_until(
            listener,
            accept_limits,
            serve_client,
            wait_until_closed(closed),
        )));
        Ok(Self { address, closing, task })
    }

    /// The address of the listener.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Shuts down gracefully: accepts no more connections or requests, and waits for pending
    /// responses for at most this time.
    pub async fn finish(mut self, limit: Duration) {
        self.closing.send_replace(true);
        let _all_or_late = timeout(limit, self.task.join_next()).await;
    }
}

/// Completes when the server shuts down gracefully. Never completes when it is dropped, which ends
/// all tasks anyway.
async fn wait_until_closed(mut closing: watch::Receiver<bool>) {
    if closing.wait_for(|closing| *closing).await.is_err() {
        std::future::pending::<()>().await;
    }
}

#[derive(Clone)]
struct ConnectionServer {
    identity: Option<Arc<dyn TlsIdentity>>,
    limits: HttpServerLimits,
    handler: Arc<dyn HttpHandler>,
    slots: ConnectionSlots,
    closed: watch::Receiver<bool>,
}

/// Facts about a connection that are known before its first request.
#[derive(Clone, Copy)]
struct Caller {
    peer: SocketAddr,
    proxy_header: Option<ProxyHeader>,
}

impl ConnectionServer {
    async fn serve(&self, mut stream: TcpStream, peer: SocketAddr) -> io::Result<()> {
        let proxy = self.handler.is_proxy(peer);
        let address = (!proxy).then(|| peer.ip());
        self.slots.wait_for_free_slot().await;
        let Some(mut slot) = self.slots.acquire(address) else { return Ok(()) };
        stream.set_nodelay(true)?;
        let proxy_header = tokio::select! {
            header = self.read_proxy_header(&mut stream, peer) => header?,
            () = slot.evicted() => return Ok(()),
        };
        if let Some(ProxyHeader::From(client)) = proxy_header
            && !self.slots.assign_client(&mut slot, client)
        {
            return Ok(());
        }
        tokio::select! {
            result = self.serve_requests(stream, Caller { peer, proxy_header }, &slot) => result,
            () = slot.evicted() => Ok(()),
        }
    }

    async fn read_proxy_header(
        &self,
        stream: &mut TcpStream,
        peer: SocketAddr,
    ) -> io::Result<Option<ProxyHeader>> {
        if !self.handler.begins_with_proxy_header(peer) {
            return Ok(None);
        }
        timeout(self.limits.step_timeout, proxy_protocol::read(stream)).await?.map(Some)
    }

    async fn serve_requests(
        &self,
        stream: TcpStream,
        caller: Caller,
        slot: &ConnectionSlot,
    ) -> io::Result<()> {
        let stream = match &self.identity {
            None => Some(Box::new(stream) as Box<dyn ByteStream>),
            Some(identity) => timeout(self.limits.step_timeout, identity.accept(stream)).await??,
        };
        let Some(stream) = stream else { return Ok(()) };
        let (count, first_request) = (AtomicU32::new(0), Notify::new());
        let service = service_fn(|request: Request<Incoming>| {
            let count = count.fetch_add(1, Ordering::Relaxed) + 1;
            first_request.notify_one();
            async move {
                let is_last = count >= self.limits.requests
                    || slot.is_excess()
                    || self.slots.is_nearly_full();
                Ok::<_, Infallible>(response(self.reply(request, caller, slot).await, is_last))
            }
        });
        let stream = TokioIo::new(with_write_timeout(stream, self.limits.step_timeout));
        let connection = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(self.limits.step_timeout)
            .max_buf_size(MAX_HEAD_SIZE)
            .max_headers(MAX_HEADERS)
            .keep_alive(self.limits.requests > 1)
            .serve_connection(stream, service);
        let mut connection = std::pin::pin!(connection);

        // An accepted client still gets one response, because its request may already be on the
        // way.
        let closing = async {
            wait_until_closed(self.closed.clone()).await;
            first_request.notified().await;
        };
        let result = tokio::select! {
            result = &mut connection => result,
            () = closing => {
                connection.as_mut().graceful_shutdown();
                connection.await
            }
        };
        result.map_err(io::Error::other)
    }

    async fn reply(
        &self,
        request: Request<Incoming>,
        caller: Caller,
        slot: &ConnectionSlot,
    ) -> ServerResponse {
        let (parts, body) = request.into_parts();
        let max_form_size = self.handler.max_form_size(parts.uri.path());
        let body = match (&parts.method, max_form_size) {
            (&Method::GET | &Method::HEAD, _) => Bytes::new(),
            (&Method::POST, Some(max_size)) => {
                let collected = Limited::new(body, max_size).collect();
                match timeout(self.limits.step_timeout, collected).await {
                    Ok(Ok(collected)) => collected.to_bytes(),
                    Ok(Err(error)) if error.is::<http_body_util::LengthLimitError>() => {
                        let text = format!("the form is larger than {max_size} bytes");
                        return ServerResponse::text(413, text);
                    }
                    Ok(Err(_)) => return ServerResponse::text(400, "the form is incomplete"),
                    Err(_) => return ServerResponse::text(408, "the form took too long"),
                }
            }
            (_, None) => {
                return ServerResponse::text(405, "only GET and HEAD are allowed")
                    .with_header(ALLOW, HeaderValue::from_static("GET, HEAD"));
            }
            (_, Some(_)) => {
                return ServerResponse::text(405, "only GET and POST are allowed")
                    .with_header(ALLOW, HeaderValue::from_static("GET, POST"));
            }
        };
        if !slot.mark_active() {
            // The slot is needed for another connection, and the caller ends this one.
            return std::future::pending().await;
        }
        if slot.is_excess() {
            let seconds = self.limits.step_timeout.as_secs().max(1);
            let text = format_args!(
                "too many connections from your address; try again in {seconds} seconds"
            );
            return ServerResponse::text(503, text)
                .with_header(RETRY_AFTER, HeaderValue::from(seconds));
        }
        let incoming = IncomingRequest {
            peer: caller.peer,
            proxy_header: caller.proxy_header,
            method: &parts.method,
            path: parts.uri.path(),
            query: parts.uri.query(),
            headers: &parts.headers,
            body: &body,
        };
        match self.handler.answer(&incoming) {
            EventualResponse::Now(response) => response,
            EventualResponse::Later(response) => {
                timeout(self.limits.response_timeout, response).await.unwrap_or_else(|_| {
                    ServerResponse::text(503, "the request took too long; try again later")
                })
            }
        }
    }
}

/// Ends a connection whose client does not read the response for this long.
fn with_write_timeout(stream: impl ByteStream, limit: Duration) -> impl ByteStream {
    let mut stream = TimeoutWriter::new(stream);
    stream.set_timeout(Some(limit));
    Box::pin(stream)
}

fn response(reply: ServerResponse, is_last: bool) -> Response<Full<Bytes>> {
    let ServerResponse { status, content_type, body, headers: extra_headers } = reply;
    let mut response = Response::new(Full::from(body));
    *response.status_mut() =
        StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    for (name, value) in extra_headers {
        if name == SET_COOKIE {
            headers.append(name, value);
        } else {
            headers.insert(name, value);
        }
    }
    if is_last {
        headers.insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    /// Advances the paused clock of the test.
    async fn pass(time: Duration) {
        tokio::time::sleep(time).await;
    }

    #[dynflare_testkit::test(start_paused)]
    async fn only_a_client_that_reads_nothing_times_out() {
        let (server, mut client) = tokio::io::duplex(8);
        let mut stream = with_write_timeout(server, Duration::from_secs(5));
        let reader = tokio::spawn(async move {
            let mut buffer = [0; 4];
            for _ in 0..4 {
                pass(Duration::from_secs(4)).await;
                client.read_exact(&mut buffer).await.expect("the data arrives");
            }
            client
        });
        stream.write_all(&[7; 24]).await.expect("the client reads every four seconds");
        let _client = reader.await.expect("the reader ends");
        let error = stream.write_all(&[7; 24]).await.expect_err("the client has stopped reading");
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
