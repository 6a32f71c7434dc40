//! Converts URLs for e-mail.

use crate::shoutrrr::UrlTargets;
use crate::shoutrrr::url::{NotificationUrl, split_list};
use crate::target::DraftTarget;
use crate::text::{has_word, split_pair};
use crate::url::host;
use std::net::IpAddr;

/// The mail services for which Apprise needs no server: the server, its `security`, and the
/// domains.
const SERVICES: &[(&str, &str, &str)] = &[
    ("mail.gmx.com", "starttls", "gmx.at gmx.ch gmx.com gmx.de gmx.fr gmx.net"),
    ("smtp-mail.outlook.com", "starttls", "hotmail.com hotmail.com.au live.com live.com.au"),
    ("smtp.163.com", "tls", "163.com"),
    ("smtp.comcast.net", "tls", "comcast.net"),
    ("smtp.fastmail.com", "tls", include_str!("fastmail_domains.txt")),
    ("smtp.gmail.com", "starttls", "gmail.com"),
    ("smtp.mail.me.com", "starttls", "icloud.com"),
    ("smtp.mail.yahoo.com", "tls", "yahoo.ca yahoo.com"),
    ("smtp.office365.com", "starttls", "office365.com smtp.office365.com"),
    (
        "smtp.outlook.com",
        "starttls",
        "outlook.com outlook.com.au smtp.outlook.com smtp.outlook.com.au",
    ),
    ("smtp.qq.com", "starttls", "foxmail.com qq.com"),
    ("smtp.sendgrid.net", "tls", "sendgrid.com sendgrid.net"),
    ("smtp.web.de", "starttls", "web.de"),
    (
        "smtp.yandex.ru",
        "tls",
        "yandex.by yandex.com yandex.fr yandex.kz yandex.ru yandex.tr yandex.ua yandex.uz",
    ),
    ("smtp.zoho.com", "starttls", "zoho.com zohomail.com"),
];

/// Converts Shoutrrr's `smtp://USER:PASSWORD@SERVER/?from=ADDRESS&to=ADDRESS`.
pub(super) fn from_smtp(url: &mut NotificationUrl) -> UrlTargets {
    let from = url.take(&["from", "fromaddress"])?;
    let to = url.take(&["to", "toaddresses"])?;
    if url.take_word("auth", &["none", "unknown", "plain", "login", "crammd5"]) == Some("none") {
        url.password = None;
    }

    let (name, port) = split_port(&url.host);
    let security = take_smtp_security(url, &name, port);
    let sender = sender(url, &format!("{name}:{}", port.unwrap_or(25)), security, &from);
    Some(vec![sender.with_list("to", split_list(&to))])
}

/// Takes Shoutrrr's parameters for encryption, and returns the value for `security`.
fn take_smtp_security(url: &mut NotificationUrl, name: &str, port: Option<u16>) -> &'static str {
    let encryption = url
        .take_word("encryption", &["auto", "explicittls", "implicittls", "none"])
        .unwrap_or("auto");
    let starttls = url
        .take_switch(&["starttls", "usestarttls"])
        .or(url.take_switch(&["requirestarttls"]).filter(|is_on| *is_on));
    let is_local = name == "localhost"
        || name.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip.is_loopback());

    match (encryption, starttls, url.password.is_some()) {
        ("implicittls", ..) => "tls",
        ("auto", ..) if port == Some(465) => "tls",
        // Without TLS, Shoutrrr only sends a password to this machine.
        (_, Some(false), true) if !is_local => {
            url.remarks.push(
                "the password is only sent after STARTTLS, although the URL turns that off"
                    .to_owned(),
            );
            "starttls"
        }
        (_, Some(false), _) => "none",
        // Shoutrrr still uses STARTTLS if the server offers it. A relay without a login often does
        // not.
        ("none", None, false) => {
            url.remarks.push(
                "the e-mails are not encrypted; to require STARTTLS, add the parameter \
                 `usestarttls=yes`"
                    .to_owned(),
            );
            "none"
        }
        _ => "starttls",
    }
}

/// Converts Apprise's `mailtos://USER:PASSWORD@DOMAIN/?smtp=SERVER&from=ADDRESS&to=ADDRESS`.
pub(super) fn from_mailto(url: &mut NotificationUrl) -> UrlTargets {
    let is_pgp = url.take(&["pgp"]).is_some_and(|mode| !mode.starts_with(['n', 'N']));
    if is_pgp || url.take_switch(&["wkd"]) == Some(true) {
        return url.refuse("requires PGP, which Dynflare does not support");
    }

    url.take_login();
    let (mut domain, port) = split_port(&url.host);
    let user = url.user.clone().unwrap_or_default();
    let (local_part, user_domain) = split_pair(&user, '@');
    if matches!(domain.as_str(), "" | "_") {
        user_domain.clone_into(&mut domain);
    }

    let smtp = url.take(&["smtp"]);
    let service = if smtp.is_none() { find_service(&domain) } else { None };
    let (service_server, service_security) = service.unzip();

    // Some services expect the whole address as the user name, others only its local part.
    let mut own_address = format!("{local_part}@{domain}");
    match service_server {
        Some("smtp.sendgrid.net" | "smtp.yandex.ru") => url.user = Some(local_part.to_owned()),
        None | Some("smtp.office365.com") => {}
        Some(_) if user_domain.is_empty() => url.user = Some(own_address.clone()),
        Some(_) => own_address.clone_from(&user),
    }

    let (server, server_port) = split_port(smtp.as_deref().or(service_server).unwrap_or(&domain));
    let (security, port) = take_mailto_security(url, port.or(server_port), service_security);

    // `from` can also be a name, which only affects the appearance.
    let from = match url.take(&["from"]) {
        Some(from) if from.contains('@') => from,
        _ if !user.is_empty() && !domain.is_empty() => own_address,
        _ => return None,
    };
    if server.is_empty() {
        return None;
    }

    let server = match port {
        Some(port) => format!("{server}:{port}"),
        None => server,
    };
    let sender = sender(url, &server, security, &from);
    Some(take_mailto_targets(url, &sender, from))
}

/// The server and the `security` of the mail service with this domain.
fn find_service(domain: &str) -> Option<(&'static str, &'static str)> {
    let &(server, security, _) = SERVICES.iter().find(|(.., domains)| has_word(domains, domain))?;
    Some((server, security))
}

/// Takes Apprise's parameter `mode`. Returns the value for `security`, and the port.
fn take_mailto_security(
    url: &mut NotificationUrl,
    port: Option<u16>,
    service_security: Option<&'static str>,
) -> (&'static str, Option<u16>) {
    let mode = url.take_word("mode", &["insecure", "ssl", "starttls"]);
    match (mode, port, service_security) {
        (Some("insecure"), ..) => ("none", port),
        (Some("ssl"), ..) | (None, Some(465), _) => ("tls", port),
        (None, None, Some(security)) => (security, None),
        (None, _, None) if url.scheme == "mailto" => {
            let port = port.or(Some(25));
            if url.password.is_none() {
                return ("none", port);
            }
            let remark = "the password is only sent after STARTTLS; to send it unencrypted, add \
                          the parameter `mode=insecure`";
            url.remarks.push(remark.to_owned());
            ("starttls", port)
        }
        _ => ("starttls", port),
    }
}

/// Takes the recipients. Returns one target for all visible ones, and one for each hidden one.
fn take_mailto_targets(
    url: &mut NotificationUrl,
    sender: &DraftTarget,
    from: String,
) -> Vec<DraftTarget> {
    let mut visible = url.take_recipients(&["to"]);
    if visible.is_empty() {
        visible.push(from);
    }
    visible.extend(split_list(&url.take(&["cc"]).unwrap_or_default()));

    let mut targets = vec![sender.clone().with_list("to", visible)];
    for hidden in split_list(&url.take(&["bcc"]).unwrap_or_default()) {
        targets.push(sender.clone().with_list("to", [hidden]));
    }
    targets
}

/// The name of a server in lower case, and its port.
fn split_port(server: &str) -> (String, Option<u16>) {
    match server.rsplit_once(':').map(|(_, port)| port.parse()) {
        Some(Ok(port)) => (host(server), Some(port)),
        Some(Err(_)) | None => (server.to_lowercase(), None),
    }
}

/// A target without recipients.
fn sender(url: &NotificationUrl, server: &str, security: &str, from: &str) -> DraftTarget {
    let (user, password) = url.user.as_deref().zip(url.password.as_deref()).unzip();
    let target = DraftTarget::new("mail").with_plain("server", server).with_plain("from", from);
    target
        .with_plain("username", user)
        .with_secret("password", password)
        .with_plain("security", security)
}
