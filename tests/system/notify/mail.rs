//! Mail notifications with a real server, aiosmtpd: without encryption, with STARTTLS and with TLS,
//! and with a login.

use crate::notify::trusting;
use crate::support::notifications::{
    WithValue, changed, deliver, failing, network, of, secret, tested, text,
};
use dynflare_core::fault::FaultClass;
use dynflare_net::ProxyRules;
use dynflare_notification_services::settings::{ChannelFieldValue, NotificationSettings};
use dynflare_testkit::mailbox::{LOGIN, Mailbox, MailboxSecurity};
use dynflare_testkit::proxy::forward::ForwardProxy;
use dynflare_testkit::tls::CertificateAuthority;
use std::sync::Arc;

fn at(mailbox: &Mailbox, security: &str, to: &[&str]) -> NotificationSettings {
    let to = to.iter().map(|to| (*to).to_owned()).collect();
    let settings = of("mail")
        .with_value("server", text(mailbox.address().to_string()))
        .with_value("security", text(security));
    settings
        .with_value("from", text("Dynflare <dynflare@example.org>"))
        .with_value("to", ChannelFieldValue::List(to))
}

fn with_login(settings: NotificationSettings) -> NotificationSettings {
    settings.with_value("username", text(LOGIN.0)).with_value("password", secret(LOGIN.1))
}

#[dynflare_testkit::test]
async fn a_mail_contains_subject_text_and_the_header_for_automatic_messages() {
    let Some(mailbox) =
        Mailbox::start(MailboxSecurity::Open, &CertificateAuthority::new().loopback())
    else {
        return;
    };
    let settings = at(&mailbox, "none", &["me@example.org", "You <you@example.com>"]);
    deliver(settings, &network(), &failing()).await.expect("delivered");
    let mail = mailbox.mail().expect("the mail has arrived");
    assert_eq!(
        (&mail["from"], &mail["hello"]),
        (&"dynflare@example.org".into(), &"example.org".into())
    );
    assert_eq!(mail["to"], serde_json::json!(["me@example.org", "you@example.com"]));
    let sent = mail["text"].as_str().expect("text");
    let (head, body) = sent.split_once("\r\n\r\n").expect("a head and a body");
    for line in [
        "Subject: Cannot update home.example.org",
        "From: Dynflare <dynflare@example.org>",
        "Auto-Submitted: auto-generated",
        "MIME-Version: 1.0",
        "Importance: high",
        "Date: Mon, 23 Nov 2026 08:00:00 +0000",
    ] {
        assert!(head.lines().any(|other| other == line), "{line}\n{head}");
    }
    assert!(head.contains("Message-ID: <") && head.contains("@example.org>"), "{head}");
    let body = body.replace("=\r\n", "").replace("\r\n", "\n");
    assert!(body.contains("Run `dynflare status` to see whether the problem continues"), "{body}");
}

#[dynflare_testkit::test]
async fn sends_mail_with_a_login_over_starttls_and_tls() {
    let authority = CertificateAuthority::new();
    let identity = authority.loopback().without_alpn();
    for (security, word) in [(MailboxSecurity::StartTls, "starttls"), (MailboxSecurity::Tls, "tls")]
    {
        let Some(mailbox) = Mailbox::start(security, &identity) else { return };
        let settings = || at(&mailbox, word, &["me@example.org"]);
        deliver(with_login(settings()), &trusting(&authority), &changed())
            .await
            .expect("delivered");
        let mail = mailbox.mail().expect("the mail has arrived");
        assert_eq!((&mail["login"], &mail["tls"]), (&true.into(), &true.into()), "{word}");
        let wrong = settings()
            .with_value("username", text(LOGIN.0))
            .with_value("password", secret("wr0ng-s3cret"));
        let fault = tested(wrong, &trusting(&authority)).await.expect_err("refused");
        assert_eq!(
            (fault.class, fault.what.as_str()),
            (FaultClass::Denied, "the mail server rejected the login")
        );
        assert_eq!(fault.status.as_deref(), Some("SMTP 535"));
        assert!(!format!("{fault:?}").contains("s3cret"));
        let fault = tested(with_login(settings()), &network())
            .await
            .expect_err("the issuer is not trusted");
        assert_eq!(
            fault.what,
            "the certificate of 127.0.0.1 was issued by an authority that this machine does not \
             trust",
            "{word}"
        );
    }
}

#[dynflare_testkit::test]
async fn sends_mail_through_a_proxy() {
    let Some(proxy) = ForwardProxy::microsocks() else { return };
    let authority = CertificateAuthority::new();
    let through = |url: &str| {
        let rules = ProxyRules::always(url.parse().expect("a proxy"));
        trusting(&authority).with_proxies(Arc::new(rules))
    };
    let identity = authority.loopback().without_alpn();
    for (security, word) in [(MailboxSecurity::StartTls, "starttls"), (MailboxSecurity::Tls, "tls")]
    {
        let Some(mailbox) = Mailbox::start(security, &identity) else { return };
        let settings = || with_login(at(&mailbox, word, &["me@example.org"]));
        let refused = tested(settings(), &through(&proxy.url_without_login("socks5h"))).await;
        let fault = refused.expect_err("the proxy requires a login");
        assert!(fault.what.ends_with("requires a user name and password"), "{fault}");
        deliver(settings(), &through(&proxy.url("socks5h")), &changed()).await.expect("delivered");
        assert!(mailbox.mail().is_some(), "{word}");
    }
}

#[dynflare_testkit::test]
async fn sends_nothing_to_a_server_without_starttls() {
    let Some(mailbox) =
        Mailbox::start(MailboxSecurity::Open, &CertificateAuthority::new().loopback())
    else {
        return;
    };
    let fault = tested(with_login(at(&mailbox, "starttls", &["me@example.org"])), &network()).await;
    let fault = fault.expect_err("no TLS");
    assert_eq!(fault.what, format!("{} does not offer STARTTLS", mailbox.address()));
}

#[dynflare_testkit::test]
async fn reports_the_servers_reason_for_refusing_a_message() {
    let Some(mailbox) =
        Mailbox::start(MailboxSecurity::Open, &CertificateAuthority::new().loopback())
    else {
        return;
    };
    for (to, class, shown) in [
        (
            "nobody@example.org",
            FaultClass::Invalid,
            "the mail server rejected the message (SMTP 550 \"5.1.1 no such mailbox here\")",
        ),
        (
            "later@example.org",
            FaultClass::Unavailable,
            "the mail server does not accept messages at the moment (SMTP 451 \"4.7.1 greylisted, \
             come back later\")",
        ),
    ] {
        let fault = tested(at(&mailbox, "none", &[to]), &network()).await.expect_err("refused");
        assert_eq!((fault.class, fault.to_string().as_str()), (class, shown));
    }
}

#[dynflare_testkit::test]
async fn a_rejected_recipient_is_reported_and_the_others_get_the_mail() {
    let Some(mailbox) =
        Mailbox::start(MailboxSecurity::Open, &CertificateAuthority::new().loopback())
    else {
        return;
    };
    let settings =
        at(&mailbox, "none", &["me@example.org", "nobody@example.org", "you@example.com"]);
    let fault = tested(settings, &network()).await.expect_err("one recipient does not exist");
    assert_eq!(
        (fault.class, fault.to_string().as_str()),
        (
            FaultClass::Invalid,
            "the mail server rejected nobody@example.org; the other recipients got the message \
             (SMTP 550 \"5.1.1 no such mailbox here\")"
        )
    );
    let mail = mailbox.mail().expect("the mail has arrived");
    assert_eq!(mail["to"], serde_json::json!(["me@example.org", "you@example.com"]));
}

#[dynflare_testkit::test]
async fn internationalized_domains_are_sent_in_ascii() {
    let Some(mailbox) =
        Mailbox::start(MailboxSecurity::Open, &CertificateAuthority::new().loopback())
    else {
        return;
    };
    let settings = at(&mailbox, "none", &["Ich <ich@b\u{fc}cher.example>"])
        .with_value("from", text("Dynflare <dynflare@B\u{fc}cher.example>"));
    deliver(settings, &network(), &changed()).await.expect("delivered");
    let mail = mailbox.mail().expect("the mail has arrived");
    assert_eq!(mail["hello"], "xn--bcher-kva.example");
    assert_eq!(mail["from"], "dynflare@xn--bcher-kva.example");
    assert_eq!(mail["to"], serde_json::json!(["ich@xn--bcher-kva.example"]));
    assert!(mail["text"].as_str().expect("text").is_ascii(), "{mail:#}");
}

#[dynflare_testkit::test]
async fn the_host_of_an_address_can_have_an_underscore() {
    let certificate = CertificateAuthority::new().loopback();
    let Some(mailbox) = Mailbox::start(MailboxSecurity::Open, &certificate) else { return };

    let settings = at(&mailbox, "none", &["root@my_nas.lan"]);
    deliver(settings, &network(), &changed()).await.expect("delivered");
    assert_eq!(mailbox.mail().expect("the mail has arrived")["to"][0], "root@my_nas.lan");
}
