//! MQTT notifications with a scripted broker that is slow or fails.

use crate::support::notifications::{WithValue, network, of, target, tested, text};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_notify::{Notifier, RecordHealth};
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

fn healthy(name: &str) -> RecordHealth {
    let record =
        RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: "A".into() };
    RecordHealth { record, values: Some(vec!["203.0.113.7".into()]), has_problem: false }
}

/// A broker that answers each part of a connection after `delay`, and closes the first connection
/// after `limit` acknowledgements. It reports the topic of each acknowledged message, with the
/// number of the connection.
#[derive(Clone)]
struct SlowBroker {
    delay: Duration,
    limit: usize,
    connections: Arc<AtomicUsize>,
    topics: UnboundedSender<(usize, String)>,
}

impl SlowBroker {
    async fn serve(self, mut tcp: TcpStream) {
        let connection = self.connections.fetch_add(1, Ordering::Relaxed);
        let (mut received, mut acknowledged) = (Vec::with_capacity(1 << 20), 0);
        while tcp.read_buf(&mut received).await.is_ok_and(|length| length > 0) {
            tokio::time::sleep(self.delay).await;
            while let Some((kind, body)) = take_packet(&mut received) {
                let response = match kind >> 4 {
                    1 => vec![0x20, 2, 0, 0],
                    3 if connection == 0 && acknowledged == self.limit => return,
                    3 => {
                        let end = 2 + usize::from(u16::from_be_bytes([body[0], body[1]]));
                        let topic = String::from_utf8_lossy(&body[2..end]).into_owned();
                        let _ = self.topics.send((connection, topic));
                        acknowledged += 1;
                        vec![0x40, 2, body[end], body[end + 1]]
                    }
                    _ => vec![0xd0, 0],
                };
                tcp.write_all(&response).await.expect("the client is waiting");
            }
        }
    }
}

/// Removes the first complete packet: its type and flags, and its content (MQTT 3.1.1 section 2.2).
fn take_packet(received: &mut Vec<u8>) -> Option<(u8, Vec<u8>)> {
    let last = received.iter().skip(1).position(|byte| byte & 0x80 == 0)? + 1;
    let length =
        received[1..=last].iter().rev().fold(0, |sum, byte| sum << 7 | usize::from(byte & 0x7f));
    if received.len() <= last + length {
        return None;
    }
    let packet: Vec<u8> = received.drain(..=last + length).collect();
    Some((packet[0], packet[last + 1..].to_vec()))
}

/// Publishes the states of 60 records to such a broker, and returns what it has acknowledged.
async fn publish_sixty(delay: Duration, limit: usize) -> Vec<(usize, String)> {
    let (topics, mut acknowledged) = unbounded_channel();
    let broker = SlowBroker { delay, limit, connections: Arc::default(), topics };
    let server = TestHttpServer::with_connection_handler("mqtt", loopback().await, move |tcp| {
        broker.clone().serve(tcp)
    });
    let settings = of("mqtt").with_value("server", text(server.address().to_string()));
    let (notifier, mut outcomes) =
        Notifier::start(&target(settings), &network(), Cleaner::default());
    let records: Vec<RecordHealth> =
        (0..60).map(|one| healthy(&format!("h{one}.example.org"))).collect();
    notifier.notify_record_health(&records);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    notifier.stop().await;
    std::iter::from_fn(|| acknowledged.try_recv().ok()).collect()
}

#[dynflare_testkit::test(start_paused)]
async fn all_states_arrive_at_a_broker_with_a_slow_connection() {
    let topics = publish_sixty(Duration::from_secs(2), usize::MAX).await;
    assert_eq!(topics.len(), 4 * 60 + 1);
    assert!(topics.iter().all(|(connection, _)| *connection == 0), "one attempt is enough");
}

#[dynflare_testkit::test]
async fn a_retry_continues_with_the_states_that_have_not_arrived() {
    let topics = publish_sixty(Duration::ZERO, 100).await;
    let second = topics.iter().filter(|(connection, _)| *connection == 1).count();
    assert_eq!((topics.len(), second), (4 * 60 + 1, 4 * 60 + 1 - 100));
}

#[dynflare_testkit::test]
async fn reports_a_server_that_does_not_speak_mqtt() {
    let server =
        TestHttpServer::with_connection_handler("mqtt", loopback().await, |mut tcp| async move {
            let _ =
                tokio::io::AsyncWriteExt::write_all(&mut tcp, b"HTTP/1.1 400 Bad Request\r\n\r\n")
                    .await;
            let _ = tokio::io::AsyncReadExt::read(&mut tcp, &mut [0; 64]).await;
        });
    let settings = of("mqtt").with_value("server", text(server.address().to_string()));
    let fault = tested(settings, &network()).await.expect_err("no broker");
    assert_eq!(fault.what, format!("{} does not respond with MQTT", server.address()));
    assert_eq!(fault.hint.as_deref(), Some("check `server` and `security`"));
}
