//! Sends the requests of the ACME library with Dynflare's HTTP client.

use dynflare_net::connection::base_url::UrlScheme;
use dynflare_net::http::{Client, HttpRequest};
use dynflare_net::time::http_date::retry_after;
use dynflare_net::{BaseUrl, BoxFuture, ConnectionRoute, NetError, Network};
use http_body_util::{BodyExt, Collected, Full};
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, USER_AGENT};
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// The time limit of a request. Authorities can take a while to respond.
const TIMEOUT: Duration = Duration::from_secs(45);

/// The largest response, in bytes: a certificate chain or an order for a hundred names.
const LIMIT: usize = 512 * 1024;

type AcmeRequest = hyper::Request<BodyWrapper<Bytes>>;

/// Clones share the connections.
#[derive(Clone)]
pub(super) struct AcmeTransport {
    network: Network,
    /// One client for each origin.
    clients: Arc<Mutex<HashMap<BaseUrl, Arc<Client>>>>,
    /// The waiting time that the last error response requested.
    wait: Arc<Mutex<Option<Duration>>>,
}

/// Why there was no valid response of the protocol. The library passes it on as
/// [`instant_acme::Error::Other`].
#[derive(Debug, thiserror::Error)]
pub(super) enum AcmeTransportError {
    /// A network error.
    #[error(transparent)]
    Net(#[from] NetError),
    /// An error response that is not a problem document (RFC 7807), for example from a proxy.
    #[error("HTTP status {0}")]
    Status(u16),
    /// A URL in a response that does not use HTTPS.
    #[error("the answer contains a URL without https://")]
    Url,
}

impl AcmeTransport {
    pub(super) fn new(network: &Network) -> Self {
        Self { network: network.clone(), clients: Arc::default(), wait: Arc::default() }
    }

    /// The waiting time that the authority has requested since the last call.
    pub(super) fn take_requested_wait(&self) -> Option<Duration> {
        self.wait.lock().take()
    }

    fn client(&self, base: &BaseUrl) -> Arc<Client> {
        let new = || Arc::new(Client::new(&self.network, base.clone(), ConnectionRoute::default()));
        Arc::clone(self.clients.lock().entry(base.clone()).or_insert_with(new))
    }

    async fn exchange(&self, request: AcmeRequest) -> Result<BytesResponse, AcmeTransportError> {
        let (head, body) = request.into_parts();
        let (base, path) =
            BaseUrl::split(&head.uri.to_string()).map_err(|_| AcmeTransportError::Url)?;
        if base.scheme() != UrlScheme::Https {
            return Err(AcmeTransportError::Url);
        }
        let body = body.collect().await.map_or_else(|never| match never {}, Collected::to_bytes);
        let headers = head.headers.into_iter().filter_map(|(name, value)| Some((name?, value)));
        let request = HttpRequest {
            method: head.method,
            path,
            // Replace the library's user agent with Dynflare's.
            headers: headers.filter(|(name, _)| name != USER_AGENT).collect(),
            body: (!body.is_empty()).then(|| body.to_vec()),
            timeout: TIMEOUT,
            limit: LIMIT,
        };
        let answer = self.client(&base).send(request).await?;
        if answer.status >= 400 {
            if let Some(wait) = retry_after(&answer.headers, SystemTime::now()) {
                *self.wait.lock() = Some(wait);
            }
            let kind = answer.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
            if !kind.is_some_and(|kind| kind.starts_with("application/problem+json")) {
                return Err(AcmeTransportError::Status(answer.status));
            }
        }
        let mut response = hyper::Response::new(Full::new(Bytes::from(answer.body)));
        *response.status_mut() = hyper::StatusCode::from_u16(answer.status)
            .map_err(|_| AcmeTransportError::Status(answer.status))?;
        *response.headers_mut() = answer.headers;
        Ok(BytesResponse::from(response))
    }
}

impl HttpClient for AcmeTransport {
    fn request(&self, request: AcmeRequest) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        let transport = self.clone();
        Box::pin(async move {
            transport.exchange(request).await.map_err(|error| Error::Other(error.into()))
        })
    }
}
