//! Tests of the meaning of URLs. For those of Apprise, the expected values were compared with
//! Apprise 2.4.0.

use dynflare_import::notification_tables;

/// The values of all targets of a URL in the order of their tables, and the remarks.
fn converted(url: &str) -> (String, Vec<String>) {
    let tables = notification_tables(url).unwrap_or_else(|error| panic!("{url}: {error}"));
    let values = |toml: &str| {
        let values =
            toml.lines().filter_map(|line| Some(line.split_once(" = ")?.1.replace('"', "")));
        values.collect::<Vec<_>>().join(" ")
    };
    let targets: Vec<String> = tables.iter().map(|table| values(&table.toml)).collect();
    (targets.join("; "), tables.into_iter().flat_map(|table| table.remarks).collect())
}

/// Checks lines of the form `URL => TARGETS`, and that there are no remarks.
fn assert_meanings(table: &str) {
    for line in table.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let (url, expected) = line.split_once(" => ").expect("a URL and its targets");
        assert_eq!(converted(url), (expected.to_owned(), Vec::new()), "{url}");
    }
}

#[test]
fn mail_urls_of_apprise_keep_their_server_port_and_login() {
    assert_meanings(
        "mailtos://u:p@example.org:2525/?smtp=mail.example.org => mail [u@example.org] \
mail.example.org:2525 u@example.org u p starttls
         mailtos://u@example.org/?pass=p => mail [u@example.org] example.org u@example.org u p \
             starttls
         mailtos://example.org/?user=u&pass=p => mail [u@example.org] example.org u@example.org u \
             p starttls
         mailtos://p@example.org/?user=u => mail [u@example.org] example.org u@example.org u p \
             starttls
         mailtos://_?user=u@example.org&pass=p&smtp=mx.example.org => mail [u@example.org] \
             mx.example.org u@example.org u@example.org p starttls
         mailto://u:p@zoho.com => mail [u@zoho.com] smtp.zoho.com u@zoho.com u@zoho.com p starttls
         mailto://u:p@gmail.com:587 => mail [u@gmail.com] smtp.gmail.com:587 u@gmail.com \
             u@gmail.com p starttls
         mailto://u%40example.org:p@Gmail.com => mail [u@example.org] smtp.gmail.com u@example.org \
             u@example.org p starttls
         mailto://u:p@yandex.ru => mail [u@yandex.ru] smtp.yandex.ru u@yandex.ru u p tls
         mailto://u:p@sent.com => mail [u@sent.com] smtp.fastmail.com u@sent.com u@sent.com p tls
         mailto://example.org?from=a@example.org => mail [a@example.org] example.org:25 \
             a@example.org none
         mailto://u:p@example.org?mode=insecure => mail [u@example.org] example.org u@example.org \
             u p none
         mailto://u:p@example.org?mode=SSL&from=Home => mail [u@example.org] example.org \
             u@example.org u p tls
         mailtos://u@example.org/a@example.org?to=b@example.org&cc=c@example.org&bcc=d@example.org \
             => mail [a@example.org, b@example.org, c@example.org] example.org u@example.org \
             starttls; mail [d@example.org] example.org u@example.org starttls",
    );
}

#[test]
fn mail_urls_of_shoutrrr_keep_their_port_and_encryption() {
    for (server, parameters, expected) in [
        ("mail.example.org", "", "mail.example.org:25 a@example.org starttls"),
        ("mail.example.org:465", "", "mail.example.org:465 a@example.org tls"),
        (
            "mail.example.org:465",
            "&encryption=ExplicitTLS",
            "mail.example.org:465 a@example.org starttls",
        ),
        (
            "mail.example.org:2465",
            "&Encryption=ImplicitTLS",
            "mail.example.org:2465 a@example.org tls",
        ),
        (
            "u:p%40@mail.example.org:587",
            "&encryption=None",
            "mail.example.org:587 a@example.org u p@ starttls",
        ),
        (
            "u:p@mail.example.org",
            "&auth=None&useStartTLS=No",
            "mail.example.org:25 a@example.org none",
        ),
        ("u:p@[::1]:2525", "&usestarttls=no", "[::1]:2525 a@example.org u p none"),
    ] {
        let url = format!(
            "smtp://{server}/?fromAddress=a@example.org&to=b@example.org,c@example.org{parameters}"
        );
        assert_eq!(
            converted(&url),
            (format!("mail [b@example.org, c@example.org] {expected}"), Vec::new())
        );
    }
}

#[test]
fn urls_of_chats_keep_their_recipients() {
    assert_meanings(
        "tgram://bot123:ABC/1 => telegram 123:ABC 1
         tgram://123:ABC/mychannel/@other => telegram 123:ABC @mychannel; telegram 123:ABC @other
         tgram://123:ABC/-1001/-1002:8?topic=7 => telegram 7 123:ABC -1001; telegram 8 123:ABC -1002
         tgram://123:ABC/?to=1,2&silent=no&format=text => telegram 123:ABC 1; telegram 123:ABC 2
         telegram://123:ABC@telegram?chats=@channel,-1001:7&preview=No => telegram 123:ABC \
             @channel; telegram 7 123:ABC -1001
         slack://A/B/C => slack https://hooks.slack.com/services/A/B/C
         slack://Bot@A/B/C/general/+C01 => slack https://hooks.slack.com/services/A/B/C #general; \
             slack https://hooks.slack.com/services/A/B/C C01
         slack://?token=A/B/C&to=%23dns => slack https://hooks.slack.com/services/A/B/C #dns
         slack://hook:A-B-C@webhook?botname=x => slack https://hooks.slack.com/services/A/B/C
         slack://hook:A-B-C@C01 => slack https://hooks.slack.com/services/A/B/C C01
         https://hooks.slack.com/services/A/B/C => slack https://hooks.slack.com/services/A/B/C
         discord://Bot%20name@1/tok-en_1/ => discord https://discord.com/api/webhooks/1/tok-en_1
         discord://1/token?thread=9 => discord https://discord.com/api/webhooks/1/token?thread_id=9
         discord://token@1/raw?thread_id=9 => discord \
             https://discord.com/api/webhooks/1/token?thread_id=9
         https://discord.com/api/webhooks/1/token?thread_id=9&wait=true => discord \
             https://discord.com/api/webhooks/1/token?thread_id=9",
    );
}

#[test]
fn urls_of_push_services_keep_their_server_login_and_priority() {
    assert_meanings(
        "ntfy://alerts => ntfy https://ntfy.sh alerts
         ntfy:///alerts => ntfy https://ntfy.sh alerts
         https://ntfy.sh/alerts => ntfy https://ntfy.sh alerts
         ntfy://a/b?mode=cloud => ntfy https://ntfy.sh a; ntfy https://ntfy.sh b
         ntfys://ntfy.example.org/alerts?token=tk_1&priority=max => ntfy 5 \
             https://ntfy.example.org alerts tk_1
         ntfys://tk_1@ntfy.example.org/a?to=b => ntfy https://ntfy.example.org a tk_1; ntfy \
             https://ntfy.example.org b tk_1
         ntfys://u:tk_1@ntfy.example.org/a?auth=token => ntfy https://ntfy.example.org a tk_1
         ntfys://ntfy.example.org?to=a&user=u&pass=p => ntfy https://ntfy.example.org a u p
         ntfy://u:p%40ss@ntfy.example.org/a => ntfy https://ntfy.example.org a u p@ss
         ntfy://:tk_1@ntfy.example.org/a?disabletls=yes => ntfy http://ntfy.example.org a tk_1
         ntfy://ntfy.example.org:8080/a?scheme=http => ntfy http://ntfy.example.org:8080 a
         gotifys://gotify.example.org:8443/sub/AzyT/?priority=high => gotify 8 \
             https://gotify.example.org:8443/sub AzyT
         gotify://192.0.2.1/AzyT?disableTLS=Yes => gotify http://192.0.2.1 AzyT
         gotify://gotify.example.org:9090?token=AzyT => gotify https://gotify.example.org:9090 AzyT
         gotify://gotify.example.org/sub/message?token=AzyT => gotify \
             https://gotify.example.org/sub AzyT
         https://hc-ping.com/key/slug?create=1 => healthchecks https://hc-ping.com/key/slug?create=1
         https://example.org/ping/00000000-0000-4000-8000-000000000000 => healthchecks \
             https://example.org/ping/00000000-0000-4000-8000-000000000000
         http://example.org:3001/api/push/Ab?status=up&msg=OK&ping= => kuma \
             http://example.org:3001/api/push/Ab?status=up&msg=OK&ping=
         gotify://gotify.example.org/AzyT => gotify https://gotify.example.org AzyT
         pover://usr@tok => pushover tok usr
         pover://usr@tok/phone/%23group?to=tablet&priority=low => pushover -2 tok usr \
             phone,tablet; pushover -2 tok group
         pushover://shoutrrr:tok@usr/?devices=phone&priority=1 => pushover 1 tok usr phone",
    );
}

#[test]
fn every_url_names_a_parameter_that_it_does_not_use() {
    for url in [
        "discord://1/token?",
        "generic://example.org/?$",
        "gotify://example.org/token?",
        "https://discord.com/api/webhooks/1/token?",
        "https://hooks.slack.com/services/A/B/C?",
        "mailtos://u:p@example.org?",
        "ntfy://alerts?",
        "pover://usr@tok?",
        "slack://A/B/C?",
        "smtp://example.org?from=a@example.org&to=b@example.org&",
        "tgram://1:a/2?",
    ] {
        let (_, remarks) = converted(&format!("{url}unknown=s3cret"));
        assert!(
            matches!(&remarks[..], [remark] if remark.contains("unknown` of the")),
            "{url}: {remarks:?}"
        );
        assert!(!remarks[0].contains("s3cret"), "{remarks:?}");
    }
    for (parameters, name) in
        [("priority=99", "priority"), ("verify=no", "verify"), ("to=a&to=b", "to"), ("s3cret", "…")]
    {
        let remark =
            format!("the parameter `{name}` of the `ntfy://` URL is not supported, and is ignored");
        assert_eq!(converted(&format!("ntfy://alerts?{parameters}")).1, [remark]);
    }
}

#[test]
fn a_password_is_never_sent_with_less_encryption() {
    for (url, encryption) in [
        ("mailto://u:p@example.org", "example.org:25 u@example.org u p starttls"),
        ("mailtos://u:p@example.org?mode=none", "starttls"),
        ("smtp://u:p@example.org?from=a@example.org&to=b@example.org&usestarttls=no", "starttls"),
        ("ntfys://u:p@example.org/a?scheme=http", "https://"),
        ("ntfys://u:p@example.org/a?disabletls=yes", "https://"),
        ("gotifys://example.org/token?disabletls=yes", "https://"),
        ("generic+https://example.org/?disabletls=yes", "https://"),
    ] {
        let (targets, remarks) = converted(url);
        assert!(targets.contains(encryption) && remarks.len() == 1, "{url}: {targets} {remarks:?}");
    }
}

#[test]
fn refuses_urls_whose_messages_would_not_arrive_as_intended() {
    for url in [
        "discord://only",
        "https://example.org/hook",
        "mailto://example.org",
        "mailtos://u:p@example.org?pgp=encrypt",
        "matrix://user:password@matrix.example.org/",
        "ntfy://",
        "ntfys://u:p@ntfy.example.org",
        "pover://usr@tok?key=00",
        "slack://a/b",
        "slack://A/B/C?mode=trigger",
        "slack://xoxb-1/a/b",
        "smtp://mail.example.org/?to=a@example.org",
        "teams://x",
        "telegram://telegram?chats=1",
        "tgram://123:ABC",
        "tgram://123:ABC/1:x",
    ] {
        assert!(notification_tables(url).is_err(), "{url}");
    }
}

#[test]
fn the_error_for_a_url_of_a_known_service_has_the_form_that_works() {
    for (url, form) in [
        ("gotify://http://example.org:9090/s3cret/", "`gotify://SERVER/TOKEN?disabletls=yes`"),
        ("gotify://example.org", "`gotify://SERVER/TOKEN`"),
        ("ntfy://https://example.org/s3cret", "`ntfy://SERVER/TOPIC`"),
        ("generic://https://example.org/s3cret", "`generic+https://SERVER/PATH`"),
        ("https://example.org/message?token=s3cret", "`gotify://SERVER/TOKEN`"),
        ("tgram://123:s3cret", "`tgram://BOT:TOKEN/CHAT`"),
    ] {
        let error = notification_tables(url).expect_err(url);
        assert!(error.contains(form) && !error.contains("s3cret"), "{url}: {error}");
    }
}
