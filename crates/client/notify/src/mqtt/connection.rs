//! A connection to the broker. It stays open between two deliveries, so that it shows whether the
//! broker was restarted in the meantime.

use crate::failure::connection_closed;
use crate::mqtt::packet::{self, MqttAck};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::ByteStream;
use dynflare_net::{Endpoint, NetError, RequestEffect};
use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::task::{Context, Waker};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

/// How many messages may wait for their acknowledgement. With one at a time, a broker far away
/// would take long.
const MAX_IN_FLIGHT: usize = 20;

/// The time limit for acknowledgements.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The time limit for the check whether an open connection still works.
const PING_TIMEOUT: Duration = Duration::from_secs(3);

/// A message for the broker.
#[derive(Debug)]
pub(super) struct Publication {
    pub(super) topic: String,
    pub(super) payload: String,
    pub(super) is_retained: bool,
}

/// A connection after the login.
pub(super) struct MqttConnection {
    stream: Box<dyn ByteStream>,
    server: String,
    last_id: u16,
}

impl MqttConnection {
    /// Logs in on a new connection.
    pub(super) async fn log_in(
        mut stream: Box<dyn ByteStream>,
        server: &Endpoint,
        will: (&str, &[u8]),
        login: packet::MqttLogin<'_>,
    ) -> Result<Self, Fault> {
        let client = format!("dynflare-{:08x}", getrandom::u64().unwrap_or_default() & 0xffff_ffff);
        let packet = packet::connect(&client, will, login);
        let packet =
            packet.map_err(|_| Fault::invalid("the user name or password is too long for MQTT"))?;
        let response = async {
            stream.write_all(&packet).await?;
            read_ack(&mut stream).await
        };
        // Nothing is published yet, so a retry cannot cause duplicates.
        let response = response.await.map_err(|_| connection_closed(server))?;
        let Some(MqttAck::Connected(code)) = response else {
            let message = format!("{server} does not respond with MQTT");
            return Err(Fault::unexpected(message).with_hint("check `server` and `security`"));
        };

        let refusal = |class, reason: &str| {
            Fault::new(class, format!("the broker rejected the connection: {reason}"))
        };
        Err(match code {
            0 => return Ok(Self { stream, server: server.to_string(), last_id: 0 }),
            1 => refusal(FaultClass::Invalid, "it does not support MQTT 3.1.1"),
            3 => refusal(FaultClass::Unavailable, "it is not ready"),
            4 | 5 => refusal(FaultClass::Denied, "wrong user name or password")
                .with_hint("check `username` and `password`"),
            _ => refusal(FaultClass::Unexpected, &format!("code {code}")),
        })
    }

    /// Whether the broker still knows this connection.
    pub(super) async fn is_alive(&mut self) -> bool {
        let ping = async {
            self.stream.write_all(&packet::PING_REQUEST).await?;
            self.stream.flush().await?;
            let mut response = [0; 2];
            self.stream.read_exact(&mut response).await?;
            io::Result::Ok(response)
        };
        matches!(timeout(PING_TIMEOUT, ping).await, Ok(Ok(packet::PING_RESPONSE)))
    }

    /// Publishes messages, and calls `acknowledged` for each one that the broker confirms. The time
    /// limit applies to a few messages at a time, so any number of them arrives.
    pub(super) async fn publish(
        &mut self,
        publications: Vec<Publication>,
        mut acknowledged: impl FnMut(Publication),
    ) -> Result<(), Fault> {
        let mut publications = publications.into_iter().peekable();
        while publications.peek().is_some() {
            let mut in_flight = BTreeMap::new();
            let mut packets = Vec::new();
            for publication in publications.by_ref().take(MAX_IN_FLIGHT) {
                // 0 is not a valid identifier (MQTT 3.1.1 §2.3.1).
                self.last_id = self.last_id.checked_add(1).unwrap_or(1);
                let Publication { topic, payload, is_retained } = &publication;
                let packet = packet::publish(topic, self.last_id, payload.as_bytes(), *is_retained);
                let too_long = |_| Fault::invalid("the message is too long for MQTT");
                packets.extend(packet.map_err(too_long)?);
                in_flight.insert(self.last_id, publication);
            }
            let exchange = self.exchange(&packets, &mut in_flight, &mut acknowledged);
            let result =
                timeout(TIMEOUT, exchange).await.unwrap_or(Err(io::ErrorKind::TimedOut.into()));
            result.map_err(|error| self.publish_fault(&error, &in_flight))?;
        }
        Ok(())
    }

    /// Sends packets and waits for their acknowledgements.
    async fn exchange(
        &mut self,
        packets: &[u8],
        in_flight: &mut BTreeMap<u16, Publication>,
        acknowledged: &mut impl FnMut(Publication),
    ) -> io::Result<()> {
        self.stream.write_all(packets).await?;
        while !in_flight.is_empty() {
            let Some(MqttAck::Published(id)) = read_ack(&mut self.stream).await? else {
                return Err(io::ErrorKind::InvalidData.into());
            };
            acknowledged(in_flight.remove(&id).ok_or(io::ErrorKind::InvalidData)?);
        }
        Ok(())
    }

    fn publish_fault(&self, error: &io::Error, in_flight: &BTreeMap<u16, Publication>) -> Fault {
        let to = self.server.clone();
        match error.kind() {
            io::ErrorKind::InvalidData => {
                Fault::new(FaultClass::Unconfirmed, format!("{to} did not confirm the message"))
            }
            io::ErrorKind::TimedOut => NetError::TimedOut {
                to,
                phase: dynflare_net::RequestPhase::Exchange,
                after: TIMEOUT,
            }
            .into_fault(RequestEffect::Write),
            _ => {
                let fault = NetError::ConnectionClosed { to }.into_fault(RequestEffect::Write);
                match in_flight.first_key_value() {
                    // A broker closes the connection if the client may not publish to a topic.
                    Some((_, Publication { topic, .. })) => {
                        fault.with_hint(format!("check that the login may publish to `{topic}`"))
                    }
                    None => fault,
                }
            }
        }
    }

    /// Ends the connection, so that the broker discards the will. Nothing waits for the packet,
    /// because the program may be ending.
    pub(super) fn disconnect(mut self) {
        let mut context = Context::from_waker(Waker::noop());
        let _ = Pin::new(&mut self.stream).poll_write(&mut context, &packet::DISCONNECT);
        let _ = Pin::new(&mut self.stream).poll_flush(&mut context);
    }
}

/// Reads the four bytes of a response. `None` if it is not one for a publisher.
async fn read_ack(stream: &mut Box<dyn ByteStream>) -> io::Result<Option<MqttAck>> {
    stream.flush().await?;
    let mut response = [0; 4];
    stream.read_exact(&mut response).await?;
    Ok(packet::parse_ack(response))
}
