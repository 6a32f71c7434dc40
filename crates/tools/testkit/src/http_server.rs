//! HTTP servers with a function as their request handler. The fake APIs and all other test servers
//! use them.

use crate::requirements::ipv6_loopback;
use crate::tls::TestCertificate;
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use std::convert::Infallible;
use std::future::Future;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_rustls::TlsAcceptor;

/// The future returned by a [`Handler`].
pub type ResponseFuture = Pin<Box<dyn Future<Output = Response<Bytes>> + Send>>;

/// A function from a complete request to a complete response. Its state is behind an `Arc` in the
/// closure.
pub type Handler = Arc<dyn Fn(Request<Bytes>) -> ResponseFuture + Send + Sync>;

/// Creates a [`Handler`] from an async function or closure.
pub fn handler<F, A>(answer: F) -> Handler
where
    F: Fn(Request<Bytes>) -> A + Send + Sync + 'static,
    A: Future<Output = Response<Bytes>> + Send + 'static,
{
    Arc::new(move |request| Box::pin(answer(request)))
}

/// A running server. It stops listening and closes its connections when the value is dropped.
pub struct TestHttpServer {
    address: SocketAddr,
    base: String,
    accepted: Arc<AtomicUsize>,
    listening: JoinHandle<()>,
}

impl TestHttpServer {
    /// Starts a plain HTTP server (HTTP/1.1 and HTTP/2 with prior knowledge) on 127.0.0.1.
    pub async fn http(behaviour: Handler) -> Self {
        Self::http_on(loopback().await, behaviour)
    }

    /// Starts a plain HTTP server on an existing listener.
    pub fn http_on(listener: TcpListener, behaviour: Handler) -> Self {
        Self::with_connection_handler("http", listener, move |tcp| {
            serve_http(tcp, Arc::clone(&behaviour))
        })
    }

    /// Starts an HTTPS server on 127.0.0.1. The certificate also determines the HTTP versions.
    pub async fn https(identity: &TestCertificate, behaviour: Handler) -> Self {
        Self::https_on(loopback().await, identity, behaviour)
    }

    /// Starts an HTTPS server on an existing listener.
    pub fn https_on(listener: TcpListener, identity: &TestCertificate, behaviour: Handler) -> Self {
        let acceptor = TlsAcceptor::from(identity.server_config());
        Self::with_connection_handler("https", listener, move |tcp| {
            let (acceptor, behaviour) = (acceptor.clone(), Arc::clone(&behaviour));
            async move {
                if let Ok(stream) = acceptor.accept(tcp).await {
                    serve_http(stream, behaviour).await;
                }
            }
        })
    }

    /// Starts a server with a function for each connection, which may also misbehave.
    pub fn with_connection_handler<F, A>(scheme: &str, listener: TcpListener, serve: F) -> Self
    where
        F: Fn(TcpStream) -> A + Send + 'static,
        A: Future<Output = ()> + Send + 'static,
    {
        let address = listener.local_addr().expect("a bound listener has an address");
        let accepted = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&accepted);
        let listening = tokio::spawn(async move {
            // Dropping this set with the task ends all connections.
            let mut conversations = tokio::task::JoinSet::new();
            loop {
                tokio::select! {
                    Ok((tcp, _)) = listener.accept() => {
                        counter.fetch_add(1, Ordering::SeqCst);
                        let _ = tcp.set_nodelay(true);
                        conversations.spawn(serve(tcp));
                    }
                    Some(_) = conversations.join_next() => {}
                }
            }
        });
        Self { address, base: format!("{scheme}://{address}"), accepted, listening }
    }

    /// The base URL, such as `https://127.0.0.1:40123`.
    pub fn base(&self) -> &str {
        &self.base
    }

    /// The address of the server.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The number of accepted TCP connections.
    pub fn connection_count(&self) -> usize {
        self.accepted.load(Ordering::SeqCst)
    }
}

impl Drop for TestHttpServer {
    fn drop(&mut self) {
        self.listening.abort();
    }
}

/// A listener on 127.0.0.1 with a port from the kernel.
pub async fn loopback() -> TcpListener {
    TcpListener::bind(("127.0.0.1", 0)).await.expect("loopback has free ports")
}

/// A listener on `::1` with a port from the kernel, or `None` if this machine has no IPv6.
pub async fn loopback6() -> Option<TcpListener> {
    if ipv6_loopback() { TcpListener::bind(("::1", 0)).await.ok() } else { None }
}

/// Serves HTTP/1.1 or HTTP/2, depending on the client, until the connection ends.
pub async fn serve_http<T>(stream: T, behaviour: Handler)
where
    T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let service = service_fn(move |request: Request<Incoming>| {
        let behaviour = Arc::clone(&behaviour);
        async move {
            let (head, body) = request.into_parts();
            // If the request is incomplete, the client has closed the connection.
            let body = body.collect().await.map_or_default(http_body_util::Collected::to_bytes);
            let response = behaviour(Request::from_parts(head, body)).await;
            Ok::<_, Infallible>(response.map(Full::new))
        }
    });
    // An error means that the client has closed the connection.
    let _ = auto::Builder::new(TokioExecutor::new())
        .serve_connection(TokioIo::new(stream), service)
        .await;
}

/// Creates a response with a status and a body.
pub fn reply(status: u16, body: impl Into<Bytes>) -> Response<Bytes> {
    let mut response = Response::new(body.into());
    *response.status_mut() =
        hyper::StatusCode::from_u16(status).expect("a status between 100 and 999");
    response
}
