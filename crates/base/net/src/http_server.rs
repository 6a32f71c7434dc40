//! A small HTTP/1.1 server with strict limits.
//!
//! [`listen`] accepts connections, [`client_address`] determines the client's address, and [`tls`]
//! loads certificates. [`host_header`] and [`metrics`] are for status pages. A request body is only
//! read if the handler accepts forms.

pub mod accept;
pub mod client_address;
pub mod connection_slots;
pub mod forwarded;
pub mod host_header;
pub mod listen;
pub mod metrics;
pub mod proxy_protocol;
pub mod tls;

use crate::BoxFuture;
use hyper::HeaderMap;
use hyper::header::{HeaderName, HeaderValue};
use std::net::SocketAddr;

/// An HTTP request, as handlers receive it.
#[derive(Debug)]
pub struct IncomingRequest<'a> {
    /// The remote end of the connection. Behind a proxy, this is the proxy.
    pub peer: SocketAddr,
    /// The content of the PROXY protocol header, if one was read.
    pub proxy_header: Option<crate::http_server::proxy_protocol::ProxyHeader>,
    /// The request method.
    pub method: &'a hyper::Method,
    /// The path, without the query.
    pub path: &'a str,
    /// The query string, without `?`.
    pub query: Option<&'a str>,
    /// The headers.
    pub headers: &'a HeaderMap,
    /// The body, if the handler accepts one.
    pub body: &'a [u8],
}

/// An HTTP response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerResponse {
    /// The status code.
    pub status: u16,
    /// The media type of the body.
    pub content_type: &'static str,
    /// The body.
    pub body: String,
    /// Additional headers.
    pub headers: Vec<(HeaderName, HeaderValue)>,
}

impl ServerResponse {
    /// A response with a body of this media type.
    pub fn new(status: u16, content_type: &'static str, body: String) -> Self {
        Self { status, content_type, body, headers: Vec::new() }
    }

    /// A response with one line of plain text.
    pub fn text(status: u16, line: impl std::fmt::Display) -> Self {
        Self::new(status, "text/plain; charset=utf-8", format!("{line}\n"))
    }

    /// Adds a header.
    #[must_use]
    pub fn with_header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.headers.push((name, value));
        self
    }
}

/// A response that is ready, or a future one.
#[derive(derive_more::From)]
pub enum EventualResponse<'a> {
    /// The response is ready.
    #[from]
    Now(ServerResponse),
    /// The response follows later. The future is dropped if the client disconnects or the time
    /// limit is exceeded.
    Later(BoxFuture<'a, ServerResponse>),
}

/// Responds to the requests of a server. It cannot fail: errors are responses, too.
pub trait HttpHandler: Send + Sync + 'static {
    /// Responds to a request.
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a>;

    /// Whether connections from this peer start with a PROXY protocol header.
    fn begins_with_proxy_header(&self, _peer: SocketAddr) -> bool {
        false
    }

    /// Whether this peer is a trusted proxy, which connects on behalf of many clients.
    fn is_proxy(&self, _peer: SocketAddr) -> bool {
        false
    }

    /// The maximum size of a form that can be posted to this path, in bytes. `None` if the path
    /// accepts no form.
    fn max_form_size(&self, _path: &str) -> Option<usize> {
        None
    }
}

/// The values of all headers with this name.
pub fn header_values<'a>(
    headers: &'a HeaderMap,
    name: &'static str,
) -> impl Iterator<Item = &'a str> {
    // A value that is not ASCII is invalid, but it still counts as an entry in a list of forwarded
    // addresses.
    headers.get_all(name).iter().map(|value: &HeaderValue| value.to_str().unwrap_or("?"))
}
