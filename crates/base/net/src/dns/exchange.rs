//! Exchanges DNS messages with a server: over UDP with retransmissions, and over streams (RFC 1035
//! §4.2, RFC 7766).

use crate::connection::udp::{self, RetransmitTiming, connect_udp, udp_error};
use crate::debug_log::DebugEntry;
use crate::dns::query::{DnsQuery, DnsResponseMatch};
use crate::{ConnectionRoute, NetError, RequestPhase, connection::dial};
use domain::base::Message;
use domain::base::iana::Rcode;
use domain::dep::octseq::OctetsInto;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout};

/// The largest message on a stream, in bytes (RFC 1035 §4.2.2).
const MAX_MESSAGE_SIZE: usize = 65_535;

/// Sends the length and the message in one write (RFC 7766 §8). A message of more than 65535 bytes
/// causes an error of the kind `InvalidInput`, and nothing is sent.
pub async fn write_message(
    stream: &mut (impl AsyncWrite + Unpin),
    message: &[u8],
) -> io::Result<()> {
    let length = u16::try_from(message.len()).map_err(|_| io::ErrorKind::InvalidInput)?;
    stream.write_all(&[&length.to_be_bytes(), message].concat()).await?;
    stream.flush().await
}

/// Receives the next message. One of more than `limit` bytes causes an error of the kind
/// `InvalidData`.
pub async fn read_message(
    stream: &mut (impl AsyncRead + Unpin),
    limit: usize,
) -> io::Result<Vec<u8>> {
    let length = usize::from(stream.read_u16().await?);
    if length > limit {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut message = vec![0; length];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

/// The time limits for a query over UDP and TCP.
#[derive(Clone, Copy, Debug)]
pub struct DnsTimeouts {
    /// The wait before the first retransmission over UDP.
    pub first: Duration,
    /// The time limit for UDP.
    pub udp: Duration,
    /// The time limit for TCP, including the connection.
    pub tcp: Duration,
}

/// Queries a server over UDP, and then over TCP if the answer is truncated or missing (RFC 7766
/// §5). If the server does not support EDNS, the query is repeated without it (RFC 6891 §7).
///
/// A closed port or a missing route is reported after the first attempt, because TCP would fail in
/// the same way.
pub async fn ask(
    to: SocketAddr,
    route: ConnectionRoute,
    query: &DnsQuery,
    timeouts: DnsTimeouts,
) -> Result<Message<Vec<u8>>, NetError> {
    let mut entry = DebugEntry::for_dns(query.octets(), to);
    // Callers cancel their queries as soon as another server has answered.
    entry.set_routine(true);

    let result = over_udp_or_tcp(to, route, query, timeouts).await;

    let rcode = result.as_ref().map(|answer| answer.header().rcode());
    entry.set_routine(matches!(rcode, Ok(Rcode::NOERROR | Rcode::NXDOMAIN)));
    entry.finish_with(&result, |answer| answer.header().rcode().to_string());
    result
}

async fn over_udp_or_tcp(
    to: SocketAddr,
    route: ConnectionRoute,
    query: &DnsQuery,
    timeouts: DnsTimeouts,
) -> Result<Message<Vec<u8>>, NetError> {
    let timing = RetransmitTiming { first: timeouts.first, end: Instant::now() + timeouts.udp };
    let mut answer = over_udp(to, route, query, timing).await?;
    if answer.as_ref().is_some_and(rejects_edns)
        && let Some(query) = query.without_edns()
    {
        answer = over_udp(to, route, &query, timing).await?;
    }
    if let Some(message) = answer {
        return Ok(message);
    }
    let to_timeout = |_| {
        let after = timeouts.udp + timeouts.tcp;
        NetError::TimedOut { to: to.to_string(), phase: RequestPhase::Exchange, after }
    };
    timeout(timeouts.tcp, over_tcp(to, route, &query.for_stream())).await.map_err(to_timeout)?
}

/// Whether a response is that of a server without EDNS. Some servers use another code than the
/// standard.
fn rejects_edns(response: &Message<Vec<u8>>) -> bool {
    matches!(response.header().rcode(), Rcode::FORMERR | Rcode::NOTIMP)
}

/// `None` if there is no complete answer in time.
async fn over_udp(
    to: SocketAddr,
    route: ConnectionRoute,
    query: &DnsQuery,
    timing: RetransmitTiming,
) -> Result<Option<Message<Vec<u8>>>, NetError> {
    let read_response = |octets: &[u8]| match query.match_response(octets) {
        DnsResponseMatch::Foreign => None,
        DnsResponseMatch::Truncated => Some(None),
        DnsResponseMatch::Answer(message) => Some(Some(message.octets_into())),
    };
    let socket = connect_udp(to, route).await?;
    let answer = udp::exchange(&socket, query.octets(), timing, read_response).await;
    Ok(answer.map_err(|error| udp_error(to, route, &error))?.flatten())
}

async fn over_tcp(
    to: SocketAddr,
    route: ConnectionRoute,
    query: &DnsQuery,
) -> Result<Message<Vec<u8>>, NetError> {
    let to_cut_error = |_| NetError::ConnectionClosed { to: to.to_string() };
    let mut stream = dial::dial_address(to, route).await?;
    write_message(&mut stream, query.octets()).await.map_err(to_cut_error)?;
    loop {
        let octets = read_message(&mut stream, MAX_MESSAGE_SIZE).await.map_err(to_cut_error)?;
        match query.match_response(&octets) {
            DnsResponseMatch::Answer(message) => return Ok(message.octets_into()),
            DnsResponseMatch::Foreign | DnsResponseMatch::Truncated => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::debug_log;
    use crate::dns::{CaseMatching, DnsLookup, Recursion};
    use domain::base::iana::{Class, Rtype};
    use parking_lot::Mutex;
    use std::sync::Arc;
    use tokio::net::UdpSocket;

    /// Sends a query to this socket, and answers it with this code.
    async fn ask_and_answer(server: &UdpSocket, rcode: Rcode) {
        let query = DnsQuery::new(&DnsLookup {
            name: &"home.example.org".parse().expect("a name"),
            rtype: Rtype::A,
            class: Class::IN,
            recursion: Recursion::Unwanted,
            case: CaseMatching::Exact,
            payload: None,
        });
        let mut response = Message::from_octets(query.octets().to_vec()).expect("a message");
        response.header_mut().set_qr(true);
        response.header_mut().set_rcode(rcode);
        let answer = async {
            let (_, client) = server.recv_from(&mut [0; 512]).await.expect("a query");
            server.send_to(response.as_slice(), client).await.expect("it is sent");
        };

        let limit = Duration::from_secs(60);
        let timeouts = DnsTimeouts { first: limit, udp: limit, tcp: limit };
        let to = server.local_addr().expect("an address");
        let request = ask(to, ConnectionRoute::default(), &query, timeouts);
        tokio::join!(request, answer).0.expect("an answer");
    }

    #[dynflare_testkit::test]
    async fn debug_shows_failed_queries_with_their_name_and_others_only_if_verbose() {
        let server = UdpSocket::bind("127.0.0.1:0").await.expect("a socket");
        let to = server.local_addr().expect("an address");
        let start = format!("DNS QUERY home.example.org A at {to}: ");
        let shown = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&shown);
        debug_log::set_writer(Some(Arc::new(move |line, _| {
            if let Some((rcode, _)) = line.strip_prefix(&start).and_then(|end| end.split_once(','))
            {
                sink.lock().push(rcode.to_owned());
            }
        })));

        for is_verbose in [false, true] {
            debug_log::set_verbose(is_verbose);
            for rcode in [Rcode::NOERROR, Rcode::NXDOMAIN, Rcode::SERVFAIL] {
                ask_and_answer(&server, rcode).await;
            }
        }
        debug_log::set_writer(None);

        assert_eq!(*shown.lock(), ["SERVFAIL", "NOERROR", "NXDOMAIN", "SERVFAIL"]);
    }
}
