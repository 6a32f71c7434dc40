//! Converts URLs for chats and push services.

use crate::shoutrrr::UrlTargets;
use crate::shoutrrr::url::NotificationUrl;
use crate::target::DraftTarget;
use crate::url::decoded;
use itertools::Itertools as _;
use std::ops::RangeInclusive;

/// The topics of ntfy in Dynflare's manual and messages.
const EXAMPLE_TOPICS: [&str; 2] = ["A-SECRET-TOPIC", "TOPIC"];

/// The remark for one of [`EXAMPLE_TOPICS`].
pub(crate) const EXAMPLE_TOPIC_REMARK: &str = "the topic is the example from the manual, so anyone \
                                               can read the messages, with your hostnames and IP \
                                               addresses; replace it with a long random word";

/// Shoutrrr's `discord://TOKEN@WEBHOOK`, Apprise's `discord://WEBHOOK/TOKEN`, or the URL that
/// Discord shows.
pub(super) fn discord(url: &mut NotificationUrl) -> UrlTargets {
    let thread = url.take_with(&["thread", "thread_id"], |text| text.parse::<u64>().ok());
    let thread = thread.map_or_default(|id| format!("?thread_id={id}"));

    let webhook = if url.scheme == "https" {
        format!("https://{}{}{thread}", url.host, url.raw_path)
    } else {
        // Shoutrrr's only path selects the format of messages.
        let token = url.path.first().filter(|path| *path != "raw").or(url.user.as_ref())?;
        format!("https://discord.com/api/webhooks/{}/{token}{thread}", url.host)
    };
    if url.host.is_empty() {
        return None;
    }
    Some(vec![DraftTarget::new("discord").with_secret("webhook_url", &*webhook)])
}

/// `gotify://SERVER/PATH/TOKEN`, or `gotify://SERVER/PATH/message?token=TOKEN` as in Gotify's own
/// API.
pub(super) fn gotify(url: &mut NotificationUrl) -> UrlTargets {
    let priority = take_priority(url, 0..=10, &[("l", 0), ("m", 3), ("n", 5), ("h", 8), ("e", 10)]);
    let path = url.raw_path.trim_end_matches('/').to_owned();
    let is_api_path = path.is_empty() || path.ends_with("/message");
    let token_parameter = if is_api_path { url.take(&["token"]) } else { None };
    let (path, token) = match token_parameter {
        Some(token) => (path.trim_end_matches("/message"), token),
        None => (path.rsplit_once('/')?.0, url.path.pop()?),
    };
    if url.host.is_empty() {
        return None;
    }

    let server = format!("{}{path}", url.host);
    let base_url = format!("{}://{server}", url.take_transport());
    let target =
        DraftTarget::new("gotify").with_plain("base_url", &*base_url).with_secret("token", &*token);
    Some(vec![target.with_number("priority", priority)])
}

/// `ntfy://SERVER/TOPIC`, or Apprise's `ntfy://TOPIC`.
pub(super) fn ntfy(url: &mut NotificationUrl) -> UrlTargets {
    let words = [
        ("mi", 1),
        ("l", 2),
        ("mo", 2),
        ("d", 3),
        ("n", 3),
        ("h", 4),
        ("e", 5),
        ("ma", 5),
        ("u", 5),
    ];
    let priority = take_priority(url, 1..=5, &words);
    url.take_login();

    let (server, topics) = take_ntfy_topics(url);
    let has_example_topic =
        topics.iter().any(|topic| EXAMPLE_TOPICS.contains(&topic.to_uppercase().as_str()));
    if has_example_topic {
        url.remarks.push(EXAMPLE_TOPIC_REMARK.to_owned());
    }

    let base_url = format!("{}://{server}", take_ntfy_scheme(url));
    let token = take_ntfy_token(url);
    if topics.is_empty() {
        return None;
    }

    let to_target = |topic: &String| {
        DraftTarget { has_example_topic, ..DraftTarget::new("ntfy") }
            .with_plain("base_url", base_url.as_str())
            .with_secret("topic", topic.as_str())
            .with_plain("username", url.user.as_deref())
            .with_secret("password", url.password.as_deref())
            .with_secret("token", token.as_deref())
            .with_number("priority", priority)
    };
    Some(topics.iter().map(to_target).collect())
}

/// Takes the server and the topics. In Apprise's URLs, the host can be a topic at ntfy.sh.
fn take_ntfy_topics(url: &mut NotificationUrl) -> (String, Vec<String>) {
    let has_login = url.user.is_some() || url.password.is_some();
    let has_path = !url.path.is_empty();
    let mut topics = url.take_recipients(&["to"]);
    let may_be_topic = match url.take_word("mode", &["cloud", "private"]) {
        Some(mode) => mode == "cloud",
        None => !has_path && (topics.is_empty() || !has_login),
    };

    let host = std::mem::take(&mut url.host);
    // The name of a topic contains neither a dot nor a colon.
    let is_topic = may_be_topic && !host.contains(['.', ':']);
    if !host.is_empty() {
        if !is_topic {
            return (host, topics);
        }
        topics.insert(0, decoded(&host));
    }
    ("ntfy.sh".to_owned(), topics)
}

/// Takes the two parameters that can turn off TLS, and returns the scheme of requests.
fn take_ntfy_scheme(url: &mut NotificationUrl) -> &'static str {
    let permitted: &[&str] = if url.scheme == "ntfy" { &["http", "https"] } else { &["https"] };
    let scheme = url.take_word("scheme", permitted);
    let transport = url.take_transport();
    if scheme == Some("http") { "http" } else { transport }
}

/// Takes the token, which can also be in the place of the login. Otherwise, a user with a password
/// stays in the URL.
fn take_ntfy_token(url: &mut NotificationUrl) -> Option<String> {
    let is_token_auth = url.take_word("auth", &["basic", "token"]) == Some("token");
    let token = url.take(&["token"]);
    if token.is_none() && !is_token_auth && url.user.is_some() && url.password.is_some() {
        return None;
    }

    let user = url.user.take();
    let password = url.password.take();
    token.or(password).or(user)
}

/// Shoutrrr's `pushover://shoutrrr:TOKEN@USER?devices=A,B`, or Apprise's
/// `pover://USER@TOKEN/DEVICE/#GROUP`.
pub(super) fn pushover(url: &mut NotificationUrl) -> UrlTargets {
    if url.take(&["key", "encryptionkey"]).is_some() && url.take_switch(&["e2ee"]) != Some(false) {
        return url.refuse("requires encrypted messages, which Dynflare cannot send");
    }

    let priority = take_priority(url, -2..=1, &[("l", -2), ("m", -1), ("n", 0), ("h", 1)]);
    let host = (!url.host.is_empty()).then(|| decoded(&url.host));
    let (token, user) = if url.scheme == "pover" {
        (host?, url.user.take()?)
    } else {
        (url.password.take()?, host?)
    };

    let mut recipients = url.take_recipients(&["devices", "to"]);
    recipients.retain(|name| name != "ALL_DEVICES");
    let (groups, devices): (Vec<_>, Vec<_>) =
        recipients.into_iter().partition(|name| name.starts_with('#'));
    let to_target = |key: &str| {
        DraftTarget::new("pushover")
            .with_secret("token", &*token)
            .with_secret("user_key", key)
            .with_number("priority", priority)
    };

    let mut targets = Vec::new();
    if !devices.is_empty() {
        targets.push(to_target(&user).with_plain("device", devices.join(",").as_str()));
    } else if groups.is_empty() {
        targets.push(to_target(&user));
    }
    targets.extend(groups.iter().map(|group| to_target(&group[1..])));
    Some(targets)
}

/// Shoutrrr's `slack://hook:A-B-C@CHANNEL`, Apprise's `slack://A/B/C/CHANNEL`, or the URL that
/// Slack shows.
pub(super) fn slack(url: &mut NotificationUrl) -> UrlTargets {
    let path = if url.scheme == "https" {
        url.path.clear();
        url.raw_path.clone()
    } else {
        take_slack_path(url)?
    };
    let webhook = DraftTarget::new("slack")
        .with_secret("webhook_url", &*format!("https://hooks.slack.com{path}"));

    let channels = url.take_recipients(&["to"]);
    if channels.iter().any(|channel| channel.contains(':') || channel.rfind('@') > Some(0)) {
        return url.refuse(
            "names a thread or an e-mail address, but only channels and user names are supported",
        );
    }

    let to_target = |channel: &String| {
        let channel = match channel.strip_prefix('+') {
            Some(id) => id.to_owned(),
            None if channel.starts_with(['#', '@']) => channel.clone(),
            None => format!("#{channel}"),
        };
        webhook.clone().with_plain("channel", &*channel)
    };
    Some(if channels.is_empty() { vec![webhook] } else { channels.iter().map(to_target).collect() })
}

/// Takes the three parts of a token, and returns the path of their webhook. Channels stay in the
/// path of the URL.
fn take_slack_path(url: &mut NotificationUrl) -> Option<String> {
    let host = decoded(&url.host);
    let is_shoutrrr = url.user.as_deref() == Some("hook");
    let token_parameter = url.take(&["token"]);
    let token = match url.password.take() {
        Some(password) if is_shoutrrr => Some(password),
        _ => token_parameter,
    };

    let parts: Vec<String> = if let Some(token) = token {
        if is_shoutrrr && host != "webhook" {
            // The host is the ID of a channel.
            url.path.push(format!("+{host}"));
        }
        token.split(['-', '/', ',']).map(str::to_owned).collect()
    } else {
        let in_path = url.path.drain(..url.path.len().min(2));
        std::iter::once(host).chain(in_path).collect()
    };

    // Bots and workflows have other APIs.
    let is_webhook = url.take(&["mode"]).is_none_or(|mode| mode.eq_ignore_ascii_case("hook"));
    let has_webhook_token = parts.len() == 3
        && !parts[0].starts_with("xo")
        && !parts.concat().contains(['#', '+', '@']);
    if !is_webhook || !has_webhook_token {
        return None;
    }
    Some(format!("/services/{}", parts.join("/")))
}

/// Shoutrrr's `telegram://TOKEN@telegram?chats=ID,@NAME`, or Apprise's `tgram://TOKEN/ID/NAME`. A
/// chat can end with `:TOPIC`.
pub(super) fn telegram(url: &mut NotificationUrl) -> UrlTargets {
    let login = [&url.user, &url.password].into_iter().flatten().join(":");
    let token = [decoded(&url.host), login].into_iter().find(|text| text.contains(':'))?;
    let token = token.strip_prefix("bot").unwrap_or(&token);
    let default_topic =
        url.take_with(&["thread", "topic"], |text| text.parse().ok().filter(|topic| *topic > 0));

    let to_target = |chat: &String| {
        let (chat, topic) = match chat.split_once(':') {
            Some((chat, topic)) => (chat, Some(topic.parse().ok()?)),
            None => (chat.as_str(), default_topic),
        };
        let prefix = if chat.starts_with('@') || chat.parse::<i64>().is_ok() { "" } else { "@" };
        let target = DraftTarget::new("telegram")
            .with_secret("token", token)
            .with_plain("chat_id", &*format!("{prefix}{chat}"));
        Some(target.with_number("thread_id", topic))
    };
    url.take_recipients(&["channels", "chats", "to"]).iter().map(to_target).collect()
}

/// Takes the priority: a number in the range, or a word that begins with one of these texts.
fn take_priority(
    url: &mut NotificationUrl,
    range: RangeInclusive<i32>,
    words: &[(&str, i32)],
) -> Option<i32> {
    url.take_with(&["priority"], |text| {
        let word = words.iter().find(|(start, _)| text.to_lowercase().starts_with(start));
        word.map(|(_, number)| *number)
            .or(text.parse().ok())
            .filter(|number| range.contains(number))
    })
}
