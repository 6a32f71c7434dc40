//! `--debug` with real name servers, proxies and notification targets.

use crate::support::daemon::{Daemon, Start};
use crate::support::debug_output::{HOME, WORDLIKE, assert_matches, lab, run, split};
use crate::support::lab::{Lab, TOKEN};
use dynflare_notification_services::kinds::{ChannelTransport, KINDS};
use dynflare_testkit::broker;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::mailbox::{self, Mailbox, MailboxSecurity};
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer};
use dynflare_testkit::proxy::forward::{self, ForwardProxy, NAME_AT_PROXY, TunnelPorts};
use dynflare_testkit::tls::CertificateAuthority;

#[dynflare_testkit::test]
async fn every_kind_of_notification_target_only_gets_a_line() {
    let lab = lab().await;
    let server = TestHttpServer::http(handler(|request| async move {
        reply(403, format!("{} {}", request.uri(), String::from_utf8_lossy(request.body())))
    }))
    .await;
    let identity = CertificateAuthority::new().loopback();
    let Some(mail) = Mailbox::start(MailboxSecurity::Open, &identity) else { return };
    let Some(mqtt) = broker::Broker::start(broker::BrokerAccess::Login, None) else { return };

    for kind in KINDS {
        let base = server.base();
        let (user, password) = broker::LOGIN;
        let (table, expected) = match kind.transport {
            ChannelTransport::Http(_) => {
                let value = |key| match key {
                    "base_url" => Some(base.to_owned()),
                    "webhook_url" | "ping_url" => Some(format!("{base}/{WORDLIKE}?{WORDLIKE}")),
                    "token" | "topic" | "user_key" => Some(WORDLIKE.to_owned()),
                    "chat_id" | "room_id" => Some(format!("!{WORDLIKE}:example.org")),
                    _ => None,
                };
                let line = |key| value(key).map(|value| format!("{key} = {value:?}\n"));
                let table = kind.fields.iter().filter_map(|field| line(field.key)).collect();
                (table, format!("(GET|POST|PUT) {}: 403", server.address()))
            }
            ChannelTransport::Program => (
                format!("command = ['/bin/echo', '{WORDLIKE}']"),
                "RUN /bin/echo: exit status: 0".to_owned(),
            ),
            ChannelTransport::Mail => (
                format!(
                    "server = '{}'\nsecurity = 'none'\nfrom = '{user}@example.org'\nto = '{}'",
                    mail.address(),
                    mailbox::LOGIN.0
                ),
                format!("SMTP {}: ok", mail.address()),
            ),
            ChannelTransport::Mqtt => (
                format!(
                    "server = '{}'\nusername = '{user}'\npassword = '{password}'",
                    mqtt.address()
                ),
                format!("MQTT {}: ok", mqtt.address()),
            ),
        };

        let config = format!("version = 1\n[notify.{}]\n{table}", kind.name);
        let ran = run(&lab, &config, "notify test --debug", &[]).await;
        let (entries, _) = split(&ran.stderr);
        assert!(entries.len() > 1, "{}: {ran:?}", kind.name);
        for entry in &entries[1..] {
            assert_matches(entry, &format!(r"^debug: \S+ {expected}, \d+ ms$"));
        }
    }
}

#[dynflare_testkit::test]
async fn the_password_of_a_proxy_stays_hidden() {
    let Some(squid) = ForwardProxy::squid(TunnelPorts::All, None) else { return };
    let lab = lab().await;
    let config = lab.config_at(HOME, &lab.api().replace("127.0.0.1", NAME_AT_PROXY));

    let right = squid.url("http");
    let wrong = right.replace(forward::LOGIN.1, WORDLIKE);
    for (proxy, outcome) in [(right, ": 200, "), (wrong, "rejected the user name or password")] {
        let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("HTTP_PROXY", &proxy)];
        let ran = run(&lab, &config, "update --debug", &variables).await;

        let entries = split(&ran.stderr).0.join("\n");
        assert_matches(&entries, &format!("GET {NAME_AT_PROXY}.*{outcome}"));
        for password in [forward::LOGIN.1, WORDLIKE] {
            let pair = format!("{}:{password}", forward::LOGIN.0);
            let header = domain::utils::base64::encode_string(&pair);
            assert!(!entries.contains(password) && !entries.contains(&header), "{entries}");
        }
    }
}

#[dynflare_testkit::test]
async fn a_daemon_follows_an_address_at_bind_with_and_without_the_option() {
    for arguments in [&[][..], &["--debug"]] {
        let Some(bind) = TestNameServer::start(NameServerKind::Bind) else { return };
        let lab = Lab::new().await;
        let key = &KEYS[0];
        let variables = [
            ("RFC2136_SERVER", bind.v4().to_string()),
            ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
        ];
        let config = lab.config("records = [\"rfc2136:example.org:A:cli\"]");
        let start = Start { config: &config, arguments, variables: &variables, ..Start::default() };

        let mut daemon = Daemon::start_in(lab, &start);
        daemon.says("203.0.113.7").await;
        (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
        daemon.asked(&["kick"]).await.exits(0);
        daemon.says("203.0.113.7 -> 203.0.113.8").await;
        assert_eq!(bind.read("cli.example.org", "A"), ["203.0.113.8"]);

        let errors = daemon.stop().await;
        let entry = format!("DNS UPDATE cli.example.org A at {}: NOERROR, ", bind.v4());
        let updates = errors.matches(&entry).count();
        assert_eq!(updates, if arguments.is_empty() { 0 } else { 2 }, "{errors}");
        assert!(!errors.contains(key.secret), "{errors}");
    }
}
