//! Sends a query and receives its answer: over UDP (RFC 1035 §4.2.1), TCP (RFC 7766), TLS
//! (RFC 7858) or HTTPS (RFC 8484).

use crate::dns::message::WhoamiQuery;
use crate::failure::unexpected;
use crate::http::check_status;
use crate::server::{AddressRequest, AddressResult, ServerResponseMatch};
use crate::{LIMIT, SourceQuestion};
use dynflare_core::fault::Fault;
use dynflare_net::dns::DnsResponseMatch;
use dynflare_net::dns::exchange::{read_message, write_message};
use dynflare_net::http::header::{self, HeaderValue};
use dynflare_net::http::{Client, HttpRequest, Method};
use dynflare_net::{BaseUrl, ByteStream, Endpoint, NetError};
use std::io::{self, ErrorKind};
use std::net::IpAddr;
use std::time::Duration;

/// The media type of a DNS message (RFC 8484 §6).
const MEDIA_TYPE: &str = "application/dns-message";

impl AddressRequest for WhoamiQuery {
    const PROTOCOL: &str = "DNS QUERY";
    const FIRST_WAIT: Duration = Duration::from_secs(1);
    const MAX_WAIT: Duration = Duration::MAX;

    fn octets(&self) -> &[u8] {
        self.question.octets()
    }

    fn match_response(&self, octets: &[u8]) -> ServerResponseMatch {
        match self.question.match_response(octets) {
            DnsResponseMatch::Foreign => ServerResponseMatch::Foreign,
            DnsResponseMatch::Truncated => ServerResponseMatch::Truncated,
            DnsResponseMatch::Answer(message) => ServerResponseMatch::Answer(self.read(message)),
        }
    }

    async fn over_stream(
        &self,
        mut stream: Box<dyn ByteStream>,
        server: &Endpoint,
    ) -> AddressResult {
        let to_cut_error = |_: io::Error| NetError::ConnectionClosed { to: server.to_string() };
        let query = self.for_stream();
        write_message(&mut stream, query.octets()).await.map_err(to_cut_error)?;
        let response =
            read_message(&mut stream, LIMIT).await.map_err(|error| match error.kind() {
                ErrorKind::InvalidData => {
                    NetError::TooLarge { to: server.to_string(), limit: LIMIT }
                }
                _ => to_cut_error(error),
            })?;
        Ok(expect_answer(query.match_response(&response))?)
    }
}

/// Queries over HTTPS with a POST request (RFC 8484 §4.1). The message ID is random instead of zero
/// as in the RFC: zero makes answers cacheable, and a cached answer is useless here.
pub(super) async fn https(
    base: &BaseUrl,
    path: &str,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
) -> AddressResult {
    let media_type = HeaderValue::from_static(MEDIA_TYPE);
    let request = HttpRequest {
        method: Method::POST,
        headers: vec![(header::CONTENT_TYPE, media_type.clone()), (header::ACCEPT, media_type)],
        body: Some(query.octets().to_vec()),
        ..HttpRequest::get(path, question.timeout, LIMIT)
    };
    let client = Client::new(question.network, base.clone(), question.route);
    let response = client.send(request).await?;
    check_status(&response)?;
    let media_type = response
        .headers
        .get(header::CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    let media_type = media_type.split(';').next().unwrap_or_default().trim();
    if !media_type.eq_ignore_ascii_case(MEDIA_TYPE) {
        return Err(unexpected("answered with something other than a DNS message").into());
    }
    Ok(expect_answer(query.match_response(&response.body))?)
}

/// Reads the answer from a connection, where a message that does not match is an error.
fn expect_answer(response_match: ServerResponseMatch) -> Result<IpAddr, Fault> {
    match response_match {
        ServerResponseMatch::Answer(result) => result,
        ServerResponseMatch::Truncated => Err(unexpected("the answer is truncated")),
        ServerResponseMatch::Foreign => Err(unexpected("the answer does not match the query")),
    }
}
