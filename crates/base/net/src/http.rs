//! A small HTTP client that sends one request and returns the complete response.
//!
//! It uses HTTP/2 if the server offers it, otherwise HTTP/1.1. The body size is limited, and one
//! time limit covers the whole exchange, from resolving the name to the last byte. There are no
//! redirects and no decompression. The only retry is for a persistent connection that has closed:
//! the request is sent again on a new one if it was not sent or changes nothing.
//!
//! It uses hyper, but opens the connections itself, unlike the usual client libraries. A write can
//! only be repeated safely if it is known whether the request was sent.

pub(crate) mod connection_pool;
pub mod header_spelling;
pub mod streamed_response;

use crate::connection::proxy::Proxy;
use crate::debug_log::DebugEntry;
use crate::http::connection_pool::{
    ConnectionPool, ConnectionTarget, ExchangeProgress, PooledConnection, RequestError,
    convert_hyper_error, read_body,
};
use crate::http::header_spelling::HeaderSpelling;
use crate::{
    BoxFuture, ConnectionRoute, NetError, Network, RequestEffect, RequestPhase, SocketBinding,
};
use http_body_util::Full;
use hyper::HeaderMap;
use hyper::body::Bytes;
use hyper::header::{
    CONTENT_LENGTH, HOST, HeaderName, HeaderValue, PROXY_AUTHORIZATION, USER_AGENT,
};
use std::net::IpAddr;
use std::time::Duration;

pub use crate::connection::base_url::{BaseUrl, BaseUrlError};
pub use hyper::{Method, header};

/// The time limit of [`Client::preconnect`]. Requests have their own limits.
const PRECONNECT_TIMEOUT: Duration = Duration::from_secs(10);

type Message = hyper::Request<Full<Bytes>>;

/// A client for one base URL. It uses the network's proxy for this URL, and the network's socket
/// binding unless the route has its own. Connections are reused, so all callers should share one
/// client for each base URL.
pub struct Client {
    target: ConnectionTarget,
    pool: ConnectionPool,
}

/// An HTTP request.
#[derive(Clone, Debug)]
pub struct HttpRequest {
    /// The request method.
    pub method: Method,
    /// The path with its query, appended to the base URL: `/zones?name=example.org`.
    pub path: String,
    /// Headers in addition to `Host`, `Content-Length` and `User-Agent`. The latter can be
    /// replaced.
    pub headers: Vec<(HeaderName, HeaderValue)>,
    /// The request body.
    pub body: Option<Vec<u8>>,
    /// The time limit for the whole exchange. [`Network::timeout`] may extend it.
    pub timeout: Duration,
    /// The maximum size of the response body, in bytes.
    pub limit: usize,
}

impl HttpRequest {
    /// A GET request without additional headers.
    pub fn get(path: &str, timeout: Duration, limit: usize) -> Self {
        Self {
            method: Method::GET,
            path: path.to_owned(),
            headers: Vec::new(),
            body: None,
            timeout,
            limit,
        }
    }
}

/// An HTTP response with any status.
#[derive(Debug)]
pub struct HttpResponse {
    /// The status code.
    pub status: u16,
    /// The headers.
    pub headers: HeaderMap,
    /// The whole body.
    pub body: Vec<u8>,
}

impl Client {
    /// Creates a client without connecting.
    pub fn new(network: &Network, base: BaseUrl, route: ConnectionRoute) -> Self {
        let binding = if route.binding == SocketBinding::default() {
            network.socket_binding()
        } else {
            route.binding
        };
        let route = ConnectionRoute { binding, ..route };
        let proxy = network.proxies().for_url(base.scheme(), base.host()).cloned();
        let target =
            ConnectionTarget { network: network.clone(), base, route, proxy, header_spelling: &[] };
        Self { target, pool: ConnectionPool::new() }
    }

    /// Uses another proxy, if there is one. Must be called before the first connection.
    #[must_use]
    pub fn with_proxy(mut self, proxy: Option<Proxy>) -> Self {
        self.target.proxy = proxy.or(self.target.proxy);
        self
    }

    /// Spells these header names in unencrypted requests like this, for servers that compare them
    /// literally. Must be called before the first connection.
    #[must_use]
    pub fn with_header_spelling(mut self, header_spelling: HeaderSpelling) -> Self {
        self.target.header_spelling = header_spelling;
        self
    }

    /// The base URL.
    pub fn base(&self) -> &BaseUrl {
        &self.target.base
    }

    /// Opens the connection for the next request, unless there is one. Errors are ignored, because
    /// the request will report them.
    pub async fn preconnect(&self) {
        let progress = ExchangeProgress::new(RequestPhase::Resolve);
        let connecting = self.pool.take_or_open(&self.target, &progress);
        if let Ok(Ok(connection)) =
            self.target.network.timeout(PRECONNECT_TIMEOUT, connecting).await
        {
            self.pool.release(connection);
        }
    }

    /// Sends a request and reads the complete response. The future is boxed because the compiler
    /// copies an `async` function into every crate that waits for it.
    pub fn send(&self, request: HttpRequest) -> BoxFuture<'_, Result<HttpResponse, NetError>> {
        self.send_with_effect(request, RequestEffect::Read)
    }

    /// Like [`Self::send`], but a write is not repeated even if its method is safe: some APIs
    /// create records with GET.
    #[inline(never)]
    pub fn send_with_effect(
        &self,
        request: HttpRequest,
        effect: RequestEffect,
    ) -> BoxFuture<'_, Result<HttpResponse, NetError>> {
        Box::pin(async move {
            let mut entry = DebugEntry::for_http(
                &self.target.network,
                &self.target.base,
                &request.method,
                &request.path,
                &request.headers,
                request.body.as_deref().unwrap_or_default(),
            );

            let progress = ExchangeProgress::new(RequestPhase::Resolve);
            let response = self
                .target
                .network
                .timeout(request.timeout, self.exchange(request, effect, &progress))
                .await;
            let response = response.unwrap_or_else(|after| {
                // The connection may be dead, so the next request opens a new one.
                self.pool.forget_shared();
                Err(match (&self.target.proxy, *progress.lock()) {
                    (Some(proxy), RequestPhase::Connect) => {
                        proxy.timeout_error(self.server(), after)
                    }
                    (_, phase) => self.target.route.timeout_error(self.server(), phase, after),
                })
            });

            if let Ok(reply) = &response {
                entry.note_http_reply(reply.status, &reply.headers, &reply.body);
            }
            entry.finish_with(&response, |reply| reply.status.to_string());
            response.map_err(|error| self.with_proxy_hint(error))
        })
    }

    /// Adds the configured proxy to an error that the proxy could have prevented.
    fn with_proxy_hint(&self, error: NetError) -> NetError {
        let ConnectionTarget { network, base, proxy, .. } = &self.target;
        let is_outside = proxy.is_none() && base.host().parse::<IpAddr>().is_err();
        let is_unreachable = matches!(
            error,
            NetError::Resolve { .. }
                | NetError::NoRoute { .. }
                | NetError::Connect { .. }
                | NetError::TimedOut { phase: RequestPhase::Resolve | RequestPhase::Connect, .. }
        );
        match network.unused_proxy.filter(|_| is_outside && is_unreachable) {
            Some(proxy) => NetError::ProxyNotUsed { error: Box::new(error), proxy },
            None => error,
        }
    }

    async fn exchange(
        &self,
        request: HttpRequest,
        effect: RequestEffect,
        progress: &ExchangeProgress,
    ) -> Result<HttpResponse, NetError> {
        let limit = request.limit;
        let mut message = self.message(request)?;
        loop {
            let mut connection = self.pool.take_or_open(&self.target, progress).await?;
            self.address(&mut message, &connection)?;
            *progress.lock() = RequestPhase::Exchange;
            self.target.network.request_counter().increment();
            let retry = connection.is_reused.then(|| message.clone());
            let error = match connection.send(message).await {
                Ok(response) => {
                    let needs_login = connection.is_forwarded() && response.status() == 407;
                    if needs_login && let Some(proxy) = &self.target.proxy {
                        return Err(proxy.login_error());
                    }
                    self.target.network.server_clocks.note(self.server(), response.headers());
                    let (head, body) = response.into_parts();
                    let body = read_body(body, &self.server(), limit).await?;
                    self.pool.release(connection);
                    return Ok(HttpResponse {
                        status: head.status.as_u16(),
                        headers: head.headers,
                        body,
                    });
                }
                Err(error) => error,
            };
            if connection.is_http2() {
                self.pool.forget_shared();
            }
            message = self.retry_message(error, retry, effect)?;
        }
    }

    /// Returns the request if a reused connection failed and the request can be repeated safely.
    fn retry_message(
        &self,
        failure: RequestError,
        retry: Option<Message>,
        effect: RequestEffect,
    ) -> Result<Message, NetError> {
        match (failure, retry) {
            (RequestError::Unsent(request), Some(_)) => Ok(*request),
            (RequestError::Refused, Some(retry)) => Ok(retry),
            (RequestError::Unsent(_) | RequestError::Refused, None) => {
                let reason = "it accepts connections but no requests".to_owned();
                Err(NetError::Connect { to: self.server(), reason })
            }
            // A request that changes nothing can be repeated (RFC 9110 §9.2.2). For any other, the
            // caller must find out whether it was processed.
            (RequestError::Broken(error), retry) => {
                match (convert_hyper_error(&self.server(), &error), retry) {
                    (NetError::ConnectionClosed { .. }, Some(retry))
                        if effect == RequestEffect::Read && retry.method().is_safe() =>
                    {
                        Ok(retry)
                    }
                    (error, _) => Err(error),
                }
            }
        }
    }

    /// Converts the request, except for the parts that depend on the HTTP version.
    fn message(&self, request: HttpRequest) -> Result<Message, NetError> {
        let uri = format!("{}{}", self.target.base, request.path);
        let body = request.body.unwrap_or_default();
        // hyper omits the length of an empty body, but servers may require it for these methods
        // (RFC 9110 §8.6).
        let needs_length =
            body.is_empty() && [Method::POST, Method::PUT, Method::PATCH].contains(&request.method);
        let message = hyper::Request::builder().method(request.method).uri(uri).body(body.into());
        let mut message = message.map_err(|_| self.invalid_request("the path is invalid"))?;
        let headers = message.headers_mut();
        if needs_length {
            headers.insert(CONTENT_LENGTH, HeaderValue::from(0));
        }
        if let Ok(agent) = HeaderValue::from_bytes(self.target.network.user_agent.as_bytes())
            && !agent.is_empty()
        {
            headers.insert(USER_AGENT, agent);
        }
        for (name, value) in request.headers {
            headers.insert(name, value);
        }
        Ok(message)
    }

    /// Sets the URL. HTTP/1.1 needs a `Host` header and only the path. HTTP/2 (RFC 9113 §8.3.1) and
    /// a proxy that forwards the request (RFC 9112 §3.2.2) need the complete URL.
    fn address(
        &self,
        message: &mut Message,
        connection: &PooledConnection<'_>,
    ) -> Result<(), NetError> {
        let path = message.uri().path_and_query().map_or("/", |path| path.as_str()).to_owned();
        if connection.is_http2() {
            message.headers_mut().remove(HOST);
        } else {
            let host = self
                .server()
                .parse()
                .map_err(|_| self.invalid_request("the hostname is invalid"))?;
            message.headers_mut().insert(HOST, host);
        }
        message.headers_mut().remove(PROXY_AUTHORIZATION);
        if connection.is_forwarded()
            && let Some(login) = self.target.proxy.as_ref().and_then(Proxy::authorization)
        {
            message.headers_mut().insert(PROXY_AUTHORIZATION, login);
        }
        let url = if connection.is_http2() || connection.is_forwarded() {
            format!("{}://{}{path}", self.target.base.scheme().as_str(), self.server())
        } else {
            path
        };
        *message.uri_mut() =
            url.parse().map_err(|_| self.invalid_request("the URL is not valid"))?;
        Ok(())
    }

    /// Host and port, as in the `Host` header and in messages.
    fn server(&self) -> String {
        self.target.base.authority()
    }

    fn invalid_request(&self, reason: &str) -> NetError {
        NetError::InvalidRequest { to: self.server(), reason: reason.to_owned() }
    }
}
