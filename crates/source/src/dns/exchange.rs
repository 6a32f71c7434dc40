//! Sends queries and receives answers over UDP with retransmissions, TCP, TLS and HTTPS.
//!
//! Only a message that matches the query is accepted. Over UDP, other datagrams are ignored, because anyone
//! can send them. On a connection, only the server can send data, so a message that does not match is an
//! error.

use super::message::{WhoamiQuery, WhoamiResponseMatch};
use crate::http::check_status;
use crate::{LIMIT, SourceError, SourceQuestion};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::dns::exchange::{RetransmitTiming, datagrams, read_message, write_message};
use dynflare_net::http::header::{self, HeaderValue};
use dynflare_net::http::{Client, HttpRequest, Method};
use dynflare_net::{BaseUrl, Endpoint, NetError, RequestPhase, TransportSecurity};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::time::Instant;

/// The wait before the first retransmission over UDP. It doubles each time.
const FIRST_WAIT: Duration = Duration::from_secs(1);

/// The media type of a DNS message (RFC 8484 §6).
const MEDIA_TYPE: &str = "application/dns-message";

type AddressResult = Result<IpAddr, SourceError>;

/// Queries over UDP, and again over TCP if the answer is truncated (RFC 7766 §5), within the time limit of
/// the question.
pub(super) async fn udp(
    server: &Endpoint,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
) -> AddressResult {
    let mut phase = RequestPhase::Resolve;
    match question.network.timeout(question.timeout, over_udp(server, query, question, &mut phase)).await {
        Ok(result) => result,
        Err(after) => Err(timed_out(server, question, phase, after)),
    }
}

async fn over_udp(
    server: &Endpoint,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
    phase: &mut RequestPhase,
) -> AddressResult {
    let addresses = question.network.resolve(&server.host, server.port, question.route.family).await?;
    *phase = RequestPhase::Exchange;
    let end = Instant::now() + question.timeout;
    let mut failure = None;
    for (done, address) in addresses.iter().enumerate() {
        // Divide the remaining time among the remaining addresses.
        let remaining = u32::try_from(addresses.len() - done).unwrap_or(u32::MAX);
        let attempt_end = end.saturating_duration_since(Instant::now()) / remaining;
        question.network.note_server(address.ip());
        match query_address(*address, query, question, Instant::now() + attempt_end).await {
            Ok(Some(WhoamiResponseMatch::Answer(result))) => return Ok(result?),
            Ok(Some(WhoamiResponseMatch::Truncated)) => {
                return over_stream(server, TransportSecurity::Plain, query, question, phase).await;
            }
            Ok(Some(WhoamiResponseMatch::Foreign) | None) => {}
            Err(error) => failure = Some(error),
        }
    }
    Err(failure.map_or_else(|| timed_out(server, question, *phase, question.timeout), SourceError::from))
}

/// Queries one address with retransmissions. `None` if no answer arrives in time.
async fn query_address(
    address: SocketAddr,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
    end: Instant,
) -> Result<Option<WhoamiResponseMatch>, NetError> {
    let read_response = |octets: &[u8]| match query.match_response(octets) {
        WhoamiResponseMatch::Foreign => None,
        response_match @ (WhoamiResponseMatch::Truncated | WhoamiResponseMatch::Answer(_)) => {
            Some(response_match)
        }
    };
    datagrams(
        address,
        question.route,
        query.octets(),
        RetransmitTiming { first: FIRST_WAIT, end },
        read_response,
    )
    .await
}

/// Queries over TCP or TLS.
pub(super) async fn stream(
    server: &Endpoint,
    security: TransportSecurity,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
) -> AddressResult {
    let mut phase = RequestPhase::Connect;
    let exchange = over_stream(server, security, query, question, &mut phase);
    match question.network.timeout(question.timeout, exchange).await {
        Ok(result) => result,
        Err(after) => Err(timed_out(server, question, phase, after)),
    }
}

async fn over_stream(
    server: &Endpoint,
    security: TransportSecurity,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
    phase: &mut RequestPhase,
) -> AddressResult {
    let mut stream = server.connect(question.network, question.route, security, phase).await?;
    *phase = RequestPhase::Exchange;
    let to_cut_error = |_: io::Error| NetError::ConnectionClosed { to: server.to_string() };
    let query = query.for_stream();
    write_message(&mut stream, query.octets()).await.map_err(to_cut_error)?;
    let response = read_message(&mut stream, LIMIT).await.map_err(|error| match error.kind() {
        ErrorKind::InvalidData => NetError::TooLarge { to: server.to_string(), limit: LIMIT },
        _ => to_cut_error(error),
    })?;
    Ok(expect_answer(query.match_response(&response))?)
}

/// Queries over HTTPS with a POST request (RFC 8484 §4.1). The message ID is random instead of zero as in the
/// RFC: zero makes answers cacheable, and a cached answer is useless here.
pub(super) async fn https(
    base: &BaseUrl,
    path: &str,
    query: &WhoamiQuery,
    question: SourceQuestion<'_>,
) -> AddressResult {
    let media_type = HeaderValue::from_static(MEDIA_TYPE);
    let request = HttpRequest {
        method: Method::POST,
        path: path.to_owned(),
        headers: vec![(header::CONTENT_TYPE, media_type.clone()), (header::ACCEPT, media_type)],
        body: Some(query.octets().to_vec()),
        timeout: question.timeout,
        limit: LIMIT,
    };
    let client = Client::new(question.network, base.clone(), question.route);
    let response = client.send(request).await?;
    check_status(&response)?;
    let media_type =
        response.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let media_type = media_type.split(';').next().unwrap_or_default().trim();
    if !media_type.eq_ignore_ascii_case(MEDIA_TYPE) {
        return Err(
            Fault::new(FaultClass::Unexpected, "answered with something other than a DNS message").into()
        );
    }
    Ok(expect_answer(query.match_response(&response.body))?)
}

/// Reads the answer from a connection, where a message that does not match is an error.
fn expect_answer(response_match: WhoamiResponseMatch) -> Result<IpAddr, Fault> {
    match response_match {
        WhoamiResponseMatch::Answer(result) => result,
        WhoamiResponseMatch::Truncated => Err(Fault::new(FaultClass::Unexpected, "the answer is truncated")),
        WhoamiResponseMatch::Foreign => {
            Err(Fault::new(FaultClass::Unexpected, "the answer does not match the query"))
        }
    }
}

fn timed_out(
    server: &Endpoint,
    question: SourceQuestion<'_>,
    phase: RequestPhase,
    after: Duration,
) -> SourceError {
    question.route.timeout_error(server.to_string(), phase, after).into()
}
