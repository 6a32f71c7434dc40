//! Requests to the API of a platform that has a URL or a Unix socket.

use dynflare_messages::clean::Cleaner;
use dynflare_net::Network;
use dynflare_net::http::HttpResponse;
use dynflare_net::http::header::{HOST, HeaderValue};
use dynflare_net::http::streamed_response::{self, ServerAddress};
use serde::de::DeserializeOwned;
use std::time::Duration;

/// How long a request may take.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum size of a response in bytes, enough for thousands of apps.
const MAX_SIZE: usize = 64 * 1024 * 1024;

/// The API of a platform.
#[derive(Clone)]
pub(super) struct PlatformApi {
    pub(super) network: Network,
    pub(super) server: ServerAddress,
    /// Whether the server only accepts an empty `Host` header.
    needs_empty_host: bool,
}

impl PlatformApi {
    pub(super) fn new(network: &Network, server: &ServerAddress) -> Self {
        Self { network: network.clone(), server: server.clone(), needs_empty_host: false }
    }

    /// Reads a JSON document.
    pub(super) async fn read<T: DeserializeOwned>(&mut self, path: &str) -> Result<T, String> {
        let HttpResponse { status, body, .. } = self.get(path).await?;
        let server = &self.server;
        if status != 200 {
            let text = Cleaner::default().excerpt(&String::from_utf8_lossy(&body));
            return Err(format!("{server} refused the request (HTTP {status}): {text}"));
        }
        serde_json::from_slice(&body)
            .map_err(|error| format!("{server} sent an invalid answer: {error}"))
    }

    /// Sends a request. Only fails if there is no response.
    pub(super) async fn get(&mut self, path: &str) -> Result<HttpResponse, String> {
        let response = self.send(path, self.needs_empty_host).await?;
        // On a socket, Caddy before 2.10 refuses `localhost`. Other servers refuse an empty name.
        if response.status == 403 && matches!(self.server, ServerAddress::Socket(_)) {
            let second = self.send(path, true).await?;
            self.needs_empty_host = second.status == 200;
            if self.needs_empty_host {
                return Ok(second);
            }
        }
        Ok(response)
    }

    async fn send(&self, path: &str, has_empty_host: bool) -> Result<HttpResponse, String> {
        let host = has_empty_host.then(|| (HOST, HeaderValue::from_static("")));
        let exchange = async {
            let response =
                streamed_response::get(&self.network, &self.server, path, host.as_slice()).await?;
            let (status, headers) = (response.status, response.headers.clone());
            response.read_all(MAX_SIZE).await.map(|body| HttpResponse { status, headers, body })
        };
        match tokio::time::timeout(TIMEOUT, exchange).await {
            Ok(result) => result.map_err(|error| error.to_string()),
            Err(_) => Err(format!("{} did not answer within {} s", self.server, TIMEOUT.as_secs())),
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    /// The server answers like Caddy 2.6.2.
    #[dynflare_testkit::test]
    async fn a_server_on_a_socket_gets_an_empty_host_once_it_has_refused_the_usual_one() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("caddy.sock");
        let listener = tokio::net::UnixListener::bind(&path).expect("a socket");
        let server = tokio::spawn(async move {
            let mut statuses = Vec::new();
            while statuses.len() < 3 {
                let (mut stream, _) = listener.accept().await.expect("a connection");
                let mut request = [0; 1024];
                let length = stream.read(&mut request).await.expect("a request");
                let request = String::from_utf8_lossy(&request[..length]);
                let is_empty =
                    request.lines().filter(|line| line.starts_with("host:")).eq(["host: "]);
                let status = if is_empty { 200 } else { 403 };
                let response = format!("HTTP/1.1 {status} \r\nContent-Length: 4\r\n\r\ntrue");
                stream.write_all(response.as_bytes()).await.expect("the client reads");
                statuses.push(status);
            }
            statuses
        });
        let network = Network::new(dynflare_net::NetworkSettings::default());
        let mut api = PlatformApi::new(&network, &ServerAddress::Socket(path));
        let answers = [api.read("/config/").await, api.read("/config/").await];
        assert_eq!(answers, [Ok(true), Ok(true)]);
        assert_eq!(server.await.expect("the server ends"), [403, 200, 200]);
    }
}
