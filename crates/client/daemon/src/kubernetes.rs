//! Requests to the API server of the Kubernetes cluster in which this process runs.
//!
//! A client library would bring types for all resources. Only a few fields of a few resources are
//! needed here, so they are read from JSON.

use dynflare_config::ClusterSettings;
use dynflare_messages::clean::Cleaner;
use dynflare_net::http::streamed_response::{self, ServerAddress, StreamedResponse};
use dynflare_net::http::{Client, HttpRequest, Method, header};
use dynflare_net::{BaseUrl, ConnectionRoute, NetError, Network, RequestPhase};
use serde_json::Value;
use std::path::PathBuf;
use std::time::Duration;
use thiserror::Error;

/// The maximum size of a response. A list is requested in pages.
const MAX_RESPONSE: usize = 64 * 1024 * 1024;

/// The maximum size of one object. Kubernetes allows about 1.5 MiB.
const MAX_CHANGE: usize = 4 * 1024 * 1024;

/// The API server.
pub(crate) struct ApiServer {
    network: Network,
    client: Client,
    token_file: PathBuf,
    /// The time limit of a request.
    pub(crate) timeout: Duration,
}

/// Why a request to the API server failed.
#[derive(Debug, Error)]
pub(crate) enum ApiError {
    /// The server could not be reached, or its answer could not be read.
    #[error("{0}")]
    Net(#[from] NetError),
    /// The token of the service account cannot be read.
    #[error("cannot read {}: {reason}", path.display())]
    Token {
        /// The file with the token.
        path: PathBuf,
        /// The error of the system.
        reason: String,
    },
    /// The server refused the request.
    #[error("the API server refused the request (HTTP {status}): {message}")]
    Refused {
        /// The HTTP status.
        status: u16,
        /// The server's explanation.
        message: String,
    },
    /// The response is not what the API describes.
    #[error("unexpected response from the API server: {0}")]
    Response(String),
    /// The response is not JSON.
    #[error("unexpected response from the API server: {0}")]
    Syntax(#[from] serde_json::Error),
}

impl ApiError {
    fn refused(status: u16, body: &[u8]) -> Self {
        let json: Value = serde_json::from_slice(body).unwrap_or_default();
        let message =
            json["message"].as_str().map_or_else(|| String::from_utf8_lossy(body), Into::into);
        Self::Refused { status, message: Cleaner::default().excerpt(&message) }
    }

    /// The HTTP status with which the server refused the request.
    pub(crate) fn status(&self) -> Option<u16> {
        if let Self::Refused { status, .. } = self { Some(*status) } else { None }
    }
}

/// The changes of a list, as they happen
/// (<https://kubernetes.io/docs/reference/using-api/api-concepts/>, "Efficient detection of
/// changes"). Each is a JSON object in its own line.
pub(crate) struct ChangeStream(StreamedResponse);

impl ChangeStream {
    /// The next change. `None` after the server has ended the stream.
    pub(crate) async fn next(&mut self) -> Result<Option<Value>, ApiError> {
        let line = match self.0.next_line(MAX_CHANGE).await {
            Err(NetError::TooLarge { .. }) => {
                return Err(ApiError::Response("an object is too large".to_owned()));
            }
            line => line?,
        };
        Ok(line.map(|line| serde_json::from_slice(&line)).transpose()?)
    }
}

impl ApiServer {
    /// Prepares requests without connecting.
    pub(crate) fn new(
        settings: &ClusterSettings,
        network: &Network,
        timeout: Duration,
    ) -> Result<Self, String> {
        let base: BaseUrl =
            settings.server.parse().map_err(|error| format!("{}: {error}", settings.server))?;
        let network = network.with_ca_file(settings.ca_file.clone());
        let client = Client::new(&network, base, ConnectionRoute::default());
        Ok(Self { network, client, token_file: settings.token_file.clone(), timeout })
    }

    /// Reads an object or a list.
    pub(crate) async fn get(&self, path: &str) -> Result<Value, ApiError> {
        self.send(Method::GET, path, None).await
    }

    /// Creates an object in this list.
    pub(crate) async fn create(&self, path: &str, object: &Value) -> Result<Value, ApiError> {
        self.send(Method::POST, path, Some(("application/json", object))).await
    }

    /// Changes some fields of an object (JSON Merge Patch, RFC 7396). If they contain
    /// `metadata.resourceVersion`, the server refuses the change of any other version with the
    /// status 409.
    pub(crate) async fn change(&self, path: &str, fields: &Value) -> Result<Value, ApiError> {
        self.send(Method::PATCH, path, Some(("application/merge-patch+json", fields))).await
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<(&'static str, &Value)>,
    ) -> Result<Value, ApiError> {
        let mut headers = vec![
            (header::ACCEPT, header::HeaderValue::from_static("application/json")),
            (header::AUTHORIZATION, self.authorization()?),
        ];
        headers.extend(
            body.map(|(kind, _)| (header::CONTENT_TYPE, header::HeaderValue::from_static(kind))),
        );
        let body = body.map(|(_, value)| value.to_string().into_bytes());
        let path = path.to_owned();
        let timeout = self.timeout;
        let request = HttpRequest { method, path, headers, body, timeout, limit: MAX_RESPONSE };
        let response = self.client.send(request).await?;
        if !(200..300).contains(&response.status) {
            return Err(ApiError::refused(response.status, &response.body));
        }
        Ok(serde_json::from_slice(&response.body)?)
    }

    /// Follows the changes of a list. `path` contains the version of the list after which they
    /// begin.
    pub(crate) async fn watch(&self, path: &str) -> Result<ChangeStream, ApiError> {
        let server = ServerAddress::Url(self.client.base().clone());
        let headers = [(header::AUTHORIZATION, self.authorization()?)];
        let request = streamed_response::get(&self.network, &server, path, &headers);
        let timed_out = |_| NetError::TimedOut {
            to: self.client.base().authority(),
            phase: RequestPhase::Exchange,
            after: self.timeout,
        };
        let response = tokio::time::timeout(self.timeout, request).await.map_err(timed_out)??;
        let status = response.status;
        if status == 200 {
            return Ok(ChangeStream(response));
        }
        let body = tokio::time::timeout(self.timeout, response.read_all(MAX_CHANGE)).await;
        let body = body.ok().and_then(Result::ok).unwrap_or_default();
        Err(ApiError::refused(status, &body))
    }

    /// The token, read each time because the cluster replaces it.
    fn authorization(&self) -> Result<header::HeaderValue, ApiError> {
        let unreadable = |reason: String| ApiError::Token { path: self.token_file.clone(), reason };
        let token = std::fs::read_to_string(&self.token_file)
            .map_err(|error| unreadable(error.to_string()))?;
        let value = header::HeaderValue::from_str(&format!("Bearer {}", token.trim()));
        let mut value =
            value.map_err(|_| unreadable("it contains invalid characters".to_owned()))?;
        value.set_sensitive(true);
        Ok(value)
    }
}
