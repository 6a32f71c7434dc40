//! Mail notifications with a scripted server that fails at each step.

use crate::support::notifications::{
    WithValue, changed, deliver, failing, network, of, target, tested, text,
};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_messages::clean::Cleaner;
use dynflare_notification_services::settings::ChannelFieldValue;
use dynflare_notify::{Notifier, PATIENCE};
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// A mail server that accepts later@example.org only from the second connection on.
struct GreylistingServer {
    server: TestHttpServer,
    /// The recipients of each mail whose text the server has received.
    mails: UnboundedReceiver<Vec<String>>,
}

impl GreylistingServer {
    /// On its first connection, the server does not answer this line.
    async fn new(stops_at: Option<&'static str>) -> Self {
        let (sender, mails) = unbounded_channel();
        let count = Arc::new(AtomicU32::new(0));
        let server =
            TestHttpServer::with_connection_handler("smtp", loopback().await, move |tcp| {
                let is_first = count.fetch_add(1, Ordering::Relaxed) == 0;
                answer_mail(tcp, is_first, stops_at.filter(|_| is_first), sender.clone())
            });
        Self { server, mails }
    }

    /// Sends a message to these recipients. Returns the result and the recipients of all mails.
    async fn deliver(mut self, to: &[&str]) -> (Result<(), Fault>, Vec<Vec<String>>) {
        let to = to.iter().map(|to| (*to).to_owned()).collect();
        let settings = of("mail")
            .with_value("server", text(self.server.address().to_string()))
            .with_value("security", text("none"))
            .with_value("from", text("me@example.org"))
            .with_value("to", ChannelFieldValue::List(to));
        let result = deliver(settings, &network(), &changed()).await;
        drop(self.server);
        self.mails.close();
        let mut mails = Vec::new();
        while let Some(recipients) = self.mails.recv().await {
            mails.push(recipients);
        }
        (result, mails)
    }
}

async fn answer_mail(
    tcp: TcpStream,
    is_first: bool,
    stops_at: Option<&str>,
    mails: UnboundedSender<Vec<String>>,
) {
    let (reader, mut writer) = tcp.into_split();
    let mut lines = BufReader::new(reader).lines();
    let mut recipients = Vec::new();
    let _ = writer.write_all(b"220 mail.example.org ESMTP\r\n").await;
    while let Ok(Some(line)) = lines.next_line().await {
        let answer = match line.strip_prefix("RCPT TO:<") {
            Some("later@example.org>") if is_first => "451 4.7.1 greylisted, come back later\r\n",
            Some(recipient) => {
                recipients.push(recipient.trim_end_matches('>').to_owned());
                "250 OK\r\n"
            }
            None if line == "DATA" => "354 go ahead\r\n",
            None if line == "." => {
                let _ = mails.send(std::mem::take(&mut recipients));
                "250 OK\r\n"
            }
            None if ["EHLO", "MAIL", "QUIT"].iter().any(|word| line.starts_with(word)) => {
                "250 OK\r\n"
            }
            None => continue,
        };
        if stops_at == Some(line.as_str()) {
            if line == "QUIT" {
                // The connection stays open.
                std::future::pending::<()>().await;
            }
            return;
        }
        let _ = writer.write_all(answer.as_bytes()).await;
    }
}

#[dynflare_testkit::test]
async fn a_retry_for_one_recipient_does_not_repeat_the_mail_for_others() {
    let server = GreylistingServer::new(None).await;
    let (result, mails) = server.deliver(&["me@example.org", "later@example.org"]).await;
    result.expect("the second attempt is successful");
    assert_eq!(mails, [["me@example.org"], ["later@example.org"]]);
}

#[dynflare_testkit::test]
async fn a_mail_is_not_repeated_if_the_response_to_its_text_is_lost() {
    let (result, mails) =
        GreylistingServer::new(Some(".")).await.deliver(&["me@example.org"]).await;
    let fault = result.expect_err("it is unknown whether the server has accepted the mail");
    assert_eq!(fault.class, FaultClass::Unconfirmed);
    assert!(fault.what.starts_with("could not confirm that 127.0.0.1:"), "{fault}");
    assert_eq!(mails, [["me@example.org"]]);

    // The other recipient still gets it, but the doubt remains.
    let server = GreylistingServer::new(Some(".")).await;
    let (result, mails) = server.deliver(&["me@example.org", "later@example.org"]).await;
    assert_eq!(result.expect_err("the first mail is not confirmed").class, FaultClass::Unconfirmed);
    assert_eq!(mails, [["me@example.org"], ["later@example.org"]]);
}

#[dynflare_testkit::test]
async fn a_mail_is_repeated_if_the_connection_breaks_before_its_text() {
    let (result, mails) =
        GreylistingServer::new(Some("DATA")).await.deliver(&["me@example.org"]).await;
    result.expect("the second attempt is successful");
    assert_eq!(mails, [["me@example.org"]]);
}

#[dynflare_testkit::test]
async fn an_accepted_mail_is_delivered_even_if_the_server_does_not_end_the_session() {
    let (result, mails) =
        GreylistingServer::new(Some("QUIT")).await.deliver(&["me@example.org"]).await;
    result.expect("the mail was accepted");
    assert_eq!(mails, [["me@example.org"]]);
}

#[dynflare_testkit::test]
async fn refuses_a_response_injected_before_the_tls_handshake() {
    let server =
        TestHttpServer::with_connection_handler("smtp", loopback().await, |mut tcp| async move {
            let _ = tcp.write_all(b"220 mail.example.org ESMTP\r\n").await;
            let _ = tcp.read(&mut [0; 512]).await;
            let _ = tcp.write_all(b"250-mail.example.org\r\n250 STARTTLS\r\n").await;
            let _ = tcp.read(&mut [0; 512]).await;
            let _ = tcp.write_all(b"220 go ahead\r\n250 slipped in\r\n").await;
            let _ = tcp.read(&mut [0; 512]).await;
        });
    let settings = of("mail").with_value("server", text(server.address().to_string()));
    let settings = settings
        .with_value("from", text("a@example.org"))
        .with_value("to", ChannelFieldValue::List(vec!["b@example.org".into()]));
    let fault = tested(settings, &network()).await.expect_err("an attack");
    let what = format!(
        "{} sent data before TLS was set up; the connection may have been manipulated",
        server.address()
    );
    assert_eq!(fault.what, what);
}

#[dynflare_testkit::test(start_paused)]
async fn a_silent_mail_server_delays_the_shutdown_only_briefly_and_is_reported() {
    let (listener, begin) = (loopback().await, tokio::time::Instant::now());
    let server = listener.local_addr().expect("a bound listener has an address").to_string();
    let settings =
        of("mail").with_value("server", text(server)).with_value("security", text("none"));
    let settings = settings
        .with_value("from", text("me@example.org"))
        .with_value("to", ChannelFieldValue::List(vec!["me@example.org".into()]));
    let start = || Notifier::start(&target(settings.clone()), &network(), Cleaner::default()).0;
    let notifier = start();
    notifier.notify(&[failing()]);
    let unfinished = notifier.finish().await;
    let unfinished: Vec<_> = unfinished.iter().map(|(name, kind)| (&**name, kind.title)).collect();
    assert_eq!(unfinished, [("x", "e-mail (SMTP)")]);
    assert_eq!(begin.elapsed().as_secs(), PATIENCE.as_secs());
    assert!(start().finish().await.is_empty());
    assert_eq!(
        begin.elapsed().as_secs(),
        PATIENCE.as_secs(),
        "without a message there is nothing to wait for"
    );
}
