//! The real responses of the services, each with its source, and what the user learns from them.

use super::http::answering;
use crate::support::notifications::{WithValue, network, of, secret, tested, text};
use dynflare_core::fault::Fault;
use dynflare_core::fault::FaultClass::{Barred, Denied, Invalid, RateLimited, Unavailable};
use dynflare_notification_services::settings::ChannelFieldValue;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

/// The result of a test if the server sends this response.
async fn result_of(kind: &str, status: u16, body: &'static str) -> Result<(), Fault> {
    let server = answering(status, &[], body).await;
    let mut settings = of(kind).with_value("base_url", text(server.base()));
    for key in ["webhook_url", "ping_url"] {
        settings = settings.with_value(key, secret(server.base()));
    }
    for key in ["token", "chat_id", "room_id", "topic", "user_key"] {
        settings = settings.with_value(key, text("1"));
    }
    tested(settings, &network()).await
}

#[dynflare_testkit::test]
async fn the_usual_mistake_of_each_service_has_its_own_cause_and_action() {
    for (kind, status, body, class, cause, hint) in [
        // https://github.com/boredazfcuk/docker-icloudpd/issues/234
        (
            "telegram",
            403,
            r#"{"ok":false,"error_code":403,"description":"Forbidden: bot can't send messages to bots"}"#,
            Denied,
            "that of a bot",
            "use the ID of your own user",
        ),
        // The description is from
        // https://github.com/laravel-notification-channels/telegram/issues/195.
        (
            "telegram",
            403,
            r#"{"ok":false,"error_code":403,"description":"Forbidden: bot was blocked by the user"}"#,
            Denied,
            "cannot write to this chat",
            "open the bot in Telegram and press Start",
        ),
        // https://github.com/TwiN/gatus/issues/179
        (
            "telegram",
            400,
            r#"{"ok":false,"error_code":400,"description":"Bad Request: group chat was upgraded to a supergroup chat","parameters":{"migrate_to_chat_id":-1001234567890}}"#,
            Invalid,
            "a new ID",
            "change the ID of the chat to -1001234567890",
        ),
        // The code and the description are from https://github.com/Nekmo/amazon-dash/issues/122.
        (
            "telegram",
            400,
            r#"{"ok":false,"error_code":400,"description":"Bad Request: chat not found"}"#,
            Invalid,
            "cannot write to this chat",
            "open the bot in Telegram and press Start",
        ),
        // Recorded with Synapse (https://github.com/element-hq/synapse).
        (
            "matrix",
            403,
            r#"{"errcode":"M_FORBIDDEN","error":"User @bot:example.org not in room !room:example.org"}"#,
            Denied,
            "not in the room",
            "invite this user",
        ),
        (
            "matrix",
            401,
            r#"{"errcode":"M_UNKNOWN_TOKEN","error":"Invalid access token passed.","soft_logout":false}"#,
            Denied,
            "has expired",
            "create a token that does not expire",
        ),
        // Recorded with ntfy (https://github.com/binwiederhier/ntfy).
        (
            "ntfy",
            403,
            r#"{"code":40301,"http":403,"error":"forbidden","link":"https://ntfy.sh/docs/publish/#authentication"}"#,
            Denied,
            "this topic",
            "use the token or the password of a user who may write",
        ),
        // https://pushover.net/api#limits only gives the status.
        ("pushover", 429, "", Barred, "this month", "wait for the next month"),
        // DingTalk: https://github.com/srcrs/BilibiliTask/issues/53
        (
            "webhook",
            200,
            r#"{"errcode":310000,"errmsg":"keywords not in content, more: [https://ding-doc.dingtalk.com/doc#/serverapi2/qf2nxq]"}"#,
            Invalid,
            "keywords not in content",
            "check the URL",
        ),
        // WeCom: https://github.com/wes-lin/Cloud189Checkin/issues/175
        (
            "webhook",
            200,
            r#"{"errcode":93000,"errmsg":"invalid webhook url, hint: [1], from ip: 192.0.2.1"}"#,
            Invalid,
            "invalid webhook url",
            "check the URL",
        ),
        // https://healthchecks.io/docs/http_api/
        (
            "healthchecks",
            200,
            "OK (rate limited)",
            RateLimited,
            "five pings a minute",
            "give each job",
        ),
    ] {
        let fault = result_of(kind, status, body).await.expect_err(body);
        assert_eq!(fault.class, class, "{fault:?}");
        assert!(fault.to_string().contains(cause), "{fault:?}");
        assert!(fault.hint.as_ref().is_some_and(|text| text.starts_with(hint)), "{fault:?}");
    }
}

#[dynflare_testkit::test]
async fn only_a_refusal_in_the_body_makes_status_200_a_failure() {
    for body in [
        r#"{"errcode":0,"errmsg":"ok"}"#,
        r#"{"errcode":200}"#,
        r#"{"code":7}"#,
        r#"{"ok":true}"#,
        "[]",
    ] {
        assert!(result_of("webhook", 200, body).await.is_ok(), "{body}");
    }
    for (body, class) in [(r#"{"ok":false}"#, Invalid), (r#"{"errcode":45009}"#, Unavailable)] {
        assert_eq!(result_of("webhook", 200, body).await.expect_err(body).class, class);
    }
}

#[dynflare_testkit::test]
async fn pushover_gets_five_seconds_after_a_server_error() {
    let fault = result_of("pushover", 500, "").await.expect_err("a server error");
    assert_eq!(fault.retry_after, Some(Duration::from_secs(5)));
}

/// The fault if a mail server sends this response to the login.
async fn login_fault(response: &'static str) -> Fault {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let server = listener.local_addr().expect("an address").to_string();
    tokio::spawn(async move {
        let (reader, mut writer) = listener.accept().await?.0.into_split();
        let mut lines = BufReader::new(reader).lines();
        writer.write_all(b"220 mail.example.org\r\n").await?;
        for answer in ["250-mail.example.org\r\n250 AUTH PLAIN\r\n", response] {
            lines.next_line().await?;
            writer.write_all(answer.as_bytes()).await?;
        }
        std::io::Result::Ok(())
    });

    let mut settings =
        of("mail").with_value("to", ChannelFieldValue::List(vec!["me@example.org".to_owned()]));
    for (key, value) in [
        ("server", &*server),
        ("security", "none"),
        ("from", "me@example.org"),
        ("username", "me"),
        ("password", "x"),
    ] {
        settings = settings.with_value(key, text(value));
    }
    tested(settings, &network()).await.expect_err("the login is refused")
}

#[dynflare_testkit::test]
async fn gmail_and_outlook_have_their_own_cause_and_action() {
    for (response, cause, hint) in [
        // https://github.com/nodemailer/nodemailer/issues/1116
        (
            "534-5.7.9 Application-specific password required. Learn more at\r\n\
             534 5.7.9  https://support.google.com/mail/?p=InvalidSecondFactor a1 - gsmtp\r\n",
            "Gmail",
            "create one at https://myaccount.google.com/apppasswords",
        ),
        // https://github.com/bakercp/ofxSMTP/issues/13
        (
            "535-5.7.8 Username and Password not accepted. Learn more at\r\n\
             535 5.7.8  https://support.google.com/mail/answer/14257 a1 - gsmtp\r\n",
            "Gmail",
            "create one at https://myaccount.google.com/apppasswords",
        ),
        // https://github.com/hassio-addons/app-vaultwarden/issues/402
        (
            "535 5.7.139 Authentication unsuccessful, basic authentication is disabled.\r\n",
            "Microsoft does not accept passwords",
            "send through another mail service",
        ),
        // RFC 4954 §6
        (
            "535 5.7.8 Authentication credentials invalid\r\n",
            "rejected the login",
            "check the user name",
        ),
    ] {
        let fault = login_fault(response).await;
        assert!(fault.class == Denied && fault.what.contains(cause), "{fault:?}");
        assert!(fault.hint.as_ref().is_some_and(|text| text.starts_with(hint)), "{fault:?}");
    }
}
