//! A target that is a mailbox: it gets one e-mail per event, sent through the user's mail server.
//!
//! The library formats the e-mail and implements SMTP. Dynflare opens the connection itself, so
//! that the same trust store and the same fallback between address families apply as everywhere
//! else.

use crate::channel::{NotificationChannel, NotificationJob};
use crate::failure::connection_closed;
use crate::message::NotificationMessage;
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::debug_log::DebugEntry;
use dynflare_net::{
    ConnectionRoute, Endpoint, NetError, Network, RequestEffect, RequestPhase, TransportSecurity,
};
use dynflare_notification_services::kinds::parse_mailbox;
use dynflare_notification_services::settings::NotificationSettings;
use dynflare_report::words::join_and;
use lettre::message::Mailbox;
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::transport::smtp::Error as SmtpError;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::{ClientId, Extension, MailParameter};
use lettre::{Address, Message as Mime};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::time::{Duration, UNIX_EPOCH};
use stream::SmtpStream;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

mod stream;

/// The timeout of one attempt. Mail servers often delay their greeting (RFC 5321 §4.5.3.2 allows
/// minutes).
const TIMEOUT: Duration = Duration::from_secs(30);

/// How long to wait for the server's goodbye. The e-mail is already accepted or rejected then.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);

/// The login mechanisms, in order of preference.
const MECHANISMS: [Mechanism; 2] = [Mechanism::Plain, Mechanism::Login];

/// Sends e-mails through a mail server.
pub(super) struct MailChannel {
    settings: NotificationSettings,
    network: watch::Receiver<Network>,
    /// The recipients of the last message that may have received it. The next attempt does not
    /// repeat it for them.
    delivered: Mutex<DeliveredMail>,
}

/// The identifier of a message, and the recipients that may have received it.
#[derive(Debug, Default)]
struct DeliveredMail {
    message_id: String,
    recipients: BTreeSet<Address>,
    /// Why it is unknown whether some of them have received it.
    doubt: Option<Fault>,
}

impl MailChannel {
    pub(super) fn new(settings: &NotificationSettings, network: watch::Receiver<Network>) -> Self {
        Self { settings: settings.clone(), network, delivered: Mutex::default() }
    }

    /// The sender and the recipients.
    fn mailboxes(&self) -> Result<(Mailbox, Vec<Mailbox>), Fault> {
        let parse = |key: &str, text: &str| {
            let message = format!("cannot create the e-mail: `{key}` is not an e-mail address");
            parse_mailbox(text).ok_or_else(|| Fault::invalid(message))
        };
        let recipients = self.settings.text_list("to").iter().map(|to| parse("to", to));
        Ok((
            parse("from", &self.settings.text("from").unwrap_or_default())?,
            recipients.collect::<Result<_, _>>()?,
        ))
    }

    /// Formats the e-mail (RFC 5322), and marks it as automatic (RFC 3834).
    fn mime(
        message: &NotificationMessage,
        from: &Mailbox,
        recipients: &[Mailbox],
    ) -> Result<Mime, Fault> {
        let id = format!("<{}@{}>", message.id, from.email.domain());
        let mut mail = Mime::builder()
            .from(from.clone())
            .subject(&message.title)
            .message_id(Some(id))
            .date(UNIX_EPOCH + Duration::from_secs(message.at.as_secs()))
            .raw_header(header("Auto-Submitted", "auto-generated"));
        if message.is_urgent {
            mail = mail.raw_header(header("Importance", "high"));
        }
        let mail = recipients.iter().fold(mail, |mail, recipient| mail.to(recipient.clone()));
        let mail = mail.header(MIME_VERSION_1_0).header(ContentType::TEXT_PLAIN);
        mail.body(format!("{}\n", message.sentences()))
            .map_err(|error| Fault::invalid(format!("cannot create the e-mail: {error}")))
    }

    fn timeout_fault(&self, server: &Endpoint, phase: RequestPhase) -> Fault {
        server.timeout_error(&self.network.borrow(), phase, TIMEOUT).into_fault(RequestEffect::Read)
    }

    /// Connects to the server, and logs in if there is a password.
    async fn log_in(
        &self,
        server: &Endpoint,
        security: SmtpSecurity,
        from: &Mailbox,
        phase: &mut RequestPhase,
    ) -> Result<AsyncSmtpConnection, Fault> {
        // This machine may have no public name.
        let name = ClientId::Domain(from.email.domain().to_owned());
        let to_fault = |error: NetError| error.into_fault(RequestEffect::Read);
        let network = self.network.borrow().clone();
        let transport = if security == SmtpSecurity::Tls {
            TransportSecurity::Tls
        } else {
            TransportSecurity::Plain
        };
        let stream = server
            .connect(&network, ConnectionRoute::default(), transport, phase)
            .await
            .map_err(to_fault)?;
        let stream = if security == SmtpSecurity::StartTls {
            let tcp = stream::request_starttls(stream, &name.to_string(), server).await?;
            *phase = network.trust_store().handshake_phase();
            let tls = network.trust_store().handshake(tcp, server.certificate_name(), &[]).await;
            SmtpStream::after_starttls(Box::new(tls.map_err(to_fault)?))
        } else {
            SmtpStream::new(stream)
        };
        *phase = RequestPhase::Exchange;
        let connection = AsyncSmtpConnection::connect_with_transport(Box::new(stream), &name).await;
        let mut smtp = connection.map_err(|error| fault(&error, server))?;
        if let (Some(user), Some(password)) =
            (self.settings.text("username"), self.settings.text("password"))
        {
            let login = smtp.auth(&MECHANISMS, &Credentials::new(user, password)).await;
            login.map_err(|error| login_fault(fault(&error, server)))?;
        }
        Ok(smtp)
    }

    /// Sends the e-mail to all recipients that have not received it yet. If the server rejects some
    /// of them, the others still get it (RFC 5321 §3.3), and the result is an error that names the
    /// rejected ones.
    async fn submit(
        &self,
        smtp: &mut AsyncSmtpConnection,
        server: &Endpoint,
        mail: &Mime,
        message_id: &str,
        deadline: Instant,
    ) -> Result<(), Fault> {
        let recipients = mail.envelope().to();
        let remaining = self.remaining_recipients(recipients, message_id);
        // Without the text, the server delivers nothing. After an error, the next attempt can
        // therefore repeat all.
        let prepared = timeout_at(deadline, prepare(smtp, server, mail, remaining)).await;
        let (accepted, rejected) =
            prepared.unwrap_or_else(|_| Err(self.timeout_fault(server, RequestPhase::Exchange)))?;
        if !accepted.is_empty() {
            let doubt = match timeout_at(deadline, smtp.message(&mail.formatted())).await {
                Ok(Ok(_)) => None,
                Ok(Err(error)) if error.is_permanent() || error.is_transient() => {
                    return Err(fault(&error, server));
                }
                // The response is missing or incomplete.
                Ok(Err(_)) | Err(_) => {
                    let message = format!("could not confirm that {server} accepted the message");
                    Some(Fault::new(FaultClass::Unconfirmed, message))
                }
            };
            let mut delivered = self.delivered.lock();
            delivered.recipients.extend(accepted);
            delivered.doubt = doubt.or(delivered.doubt.take());
        }
        let doubt = self.delivered.lock().doubt.clone();
        rejection_fault(rejected, recipients.len(), doubt.is_some()).or(doubt).map_or(Ok(()), Err)
    }

    /// The server, and how to connect to it. Port 465 is for TLS from the start (RFC 8314 §3.3).
    fn server_and_security(&self) -> Result<(Endpoint, SmtpSecurity), Fault> {
        let (security, default_port) = match self.settings.text("security").as_deref() {
            Some("tls") => (SmtpSecurity::Tls, TLS_PORT),
            Some("none") => (SmtpSecurity::Plain, 25),
            _ => (SmtpSecurity::StartTls, 587),
        };
        let server = self.settings.server(default_port)?;

        let is_implied = server.port == TLS_PORT && !self.settings.values.contains_key("security");
        Ok((server, if is_implied { SmtpSecurity::Tls } else { security }))
    }

    /// The recipients that have not received this message yet.
    fn remaining_recipients(&self, all: &[Address], message_id: &str) -> Vec<Address> {
        let mut delivered = self.delivered.lock();
        if delivered.message_id != message_id {
            *delivered =
                DeliveredMail { message_id: message_id.to_owned(), ..DeliveredMail::default() };
        }
        all.iter().filter(|recipient| !delivered.recipients.contains(recipient)).cloned().collect()
    }
}

const TLS_PORT: u16 = 465;

/// The requested security of the connection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SmtpSecurity {
    StartTls,
    Tls,
    Plain,
}

/// A rejected recipient, with the reason.
type RejectedRecipient = (Address, Fault);

/// Sends everything up to the text of the e-mail: the sender and these recipients. Returns the
/// accepted and the rejected ones. If none is accepted, the server does not expect the text.
async fn prepare(
    smtp: &mut AsyncSmtpConnection,
    server: &Endpoint,
    mail: &Mime,
    recipients: Vec<Address>,
) -> Result<(Vec<Address>, Vec<RejectedRecipient>), Fault> {
    let to_fault = |error: SmtpError| fault(&error, server);
    let sender = mail.envelope().from();
    let is_ascii =
        sender.into_iter().chain(mail.envelope().to()).all(|address| address.user().is_ascii());
    // A server without this extension rejects the addresses that need it (RFC 6531 §3.1).
    let supports_utf8 = smtp.server_info().supports_feature(Extension::SmtpUtfEight);
    let options =
        if is_ascii || !supports_utf8 { vec![] } else { vec![MailParameter::SmtpUtfEight] };
    smtp.command(Mail::new(sender.cloned(), options)).await.map_err(to_fault)?;
    let (mut accepted, mut rejected) = (Vec::new(), Vec::new());
    for recipient in recipients {
        match smtp.command(Rcpt::new(recipient.clone(), Vec::new())).await {
            Ok(_) => accepted.push(recipient),
            Err(error) if error.is_permanent() || error.is_transient() => {
                rejected.push((recipient, to_fault(error)));
            }
            Err(error) => return Err(to_fault(error)),
        }
    }
    if !accepted.is_empty() {
        smtp.command(Data).await.map_err(to_fault)?;
    }
    Ok((accepted, rejected))
}

/// The fault for the rejected ones of `count` recipients. If one of them may be accepted later, the
/// message is sent again. `is_in_doubt` means that it is unknown whether the others have received
/// it.
fn rejection_fault(
    rejected: Vec<RejectedRecipient>,
    count: usize,
    is_in_doubt: bool,
) -> Option<Fault> {
    let addresses: Vec<String> =
        rejected.iter().map(|(recipient, _)| recipient.to_string()).collect();
    let faults = rejected.into_iter().map(|(_, fault)| fault);
    let fault = faults.max_by_key(|fault| fault.class == FaultClass::Unavailable)?;
    if count == 1 {
        return Some(fault);
    }
    let mut message = format!("the mail server rejected {}", join_and(&addresses));
    if addresses.len() < count {
        message.push_str(if is_in_doubt {
            "; could not confirm that the other recipients got the message"
        } else {
            "; the other recipients got the message"
        });
    }
    Some(Fault { what: message, ..fault })
}

fn header(name: &'static str, value: &str) -> HeaderValue {
    HeaderValue::new(HeaderName::new_from_ascii_str(name), value.to_owned())
}

/// Converts an error of the library. The server has rejected the e-mail, or has not received its
/// text yet.
fn fault(error: &SmtpError, server: &Endpoint) -> Fault {
    let status = error.status().map(|code| format!("SMTP {code}"));
    let message = std::error::Error::source(error).map(ToString::to_string);
    let fault = if error.is_permanent() {
        Fault::invalid("the mail server rejected the message")
    } else if error.is_transient() {
        Fault::new(
            FaultClass::Unavailable,
            "the mail server does not accept messages at the moment",
        )
    } else if error.is_client() {
        Fault::invalid("the mail server does not support a required feature")
    } else if error.is_response() {
        Fault::unexpected(format!("{server} does not respond with SMTP"))
            .with_hint("check `server` and `security`")
    } else {
        return connection_closed(server);
    };
    Fault { status, said: message, ..fault }
}

/// Converts an error during the login.
fn login_fault(fault: Fault) -> Fault {
    if fault.class != FaultClass::Invalid {
        return fault;
    }

    let reply = fault.said.as_deref().unwrap_or_default().to_ascii_lowercase();
    let has = |text: &&str| reply.contains(text);
    let (cause, hint) = if has(&"5.7.139") {
        (
            "Microsoft does not accept passwords for sending e-mail, not even app passwords",
            "send through another mail service; the recipient can stay at Outlook",
        )
    } else if ["gsmtp", "support.google.com", "application-specific password"].iter().any(has) {
        (
            "Gmail rejected the login, and only accepts app passwords",
            "create one at https://myaccount.google.com/apppasswords, and use it with your full \
             address",
        )
    } else if fault.status.is_some() {
        (
            "the mail server rejected the login",
            "check the user name and the password; many services require an app password",
        )
    } else {
        ("the mail server rejected the login", "use a port with encryption, such as 587 or 465")
    };
    Fault { class: FaultClass::Denied, what: cause.to_owned(), ..fault }.with_hint(hint)
}

#[async_trait]
impl NotificationChannel for MailChannel {
    async fn send(&self, job: &NotificationJob) -> Result<(), Fault> {
        let NotificationJob::Message(message) = job else { return Ok(()) };
        let (from, recipients) = self.mailboxes()?;
        let mail = Self::mime(message, &from, &recipients)?;
        let (server, security) = self.server_and_security()?;
        let deadline = Instant::now() + TIMEOUT;
        let mut phase = RequestPhase::Connect;

        let entry = DebugEntry::for_server("SMTP", &server);
        let login = timeout_at(deadline, self.log_in(&server, security, &from, &mut phase)).await;
        let mut smtp = match login.unwrap_or_else(|_| Err(self.timeout_fault(&server, phase))) {
            Ok(smtp) => smtp,
            Err(fault) => {
                entry.finish_with_fault(Some(&fault));
                return Err(fault);
            }
        };
        let result = self.submit(&mut smtp, &server, &mail, &message.id, deadline).await;
        entry.finish_with_fault(result.as_ref().err());

        // The e-mail is either accepted or rejected now, so errors at the end of the connection do
        // not matter.
        let _ended = tokio::time::timeout(QUIT_TIMEOUT, smtp.quit()).await;
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::NetworkSettings;
    use dynflare_notification_services::settings::ChannelFieldValue::Text;

    #[test]
    fn port_465_has_tls_from_the_start_unless_security_is_set() {
        for (server, security, expected) in [
            ("example.org:465", None, SmtpSecurity::Tls),
            ("example.org:465", Some("starttls"), SmtpSecurity::StartTls),
            ("example.org", None, SmtpSecurity::StartTls),
        ] {
            let mut settings = NotificationSettings::new(
                dynflare_notification_services::kinds::find("mail").expect("a kind"),
            );
            settings.values.insert("server", Text(server.to_owned()));
            settings.values.extend(security.map(|word| ("security", Text(word.to_owned()))));

            let network = watch::channel(Network::new(NetworkSettings::default())).1;
            let (_, security) =
                MailChannel::new(&settings, network).server_and_security().expect("a server");
            assert!(security == expected, "{server}");
        }
    }
}
