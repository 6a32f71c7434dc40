//! The settings of targets: each field with the type of its value, and the checks for values.

use crate::kinds::{PLACES, template};
use dynflare_net::account_field::FieldVisibility;
use dynflare_net::text::idn;
use dynflare_net::{BaseUrl, Endpoint};
use itertools::Itertools;
use lettre::Address;
use lettre::message::Mailbox;
use std::time::Duration;

/// A setting of a target.
#[derive(Debug)]
pub struct ChannelField {
    /// The key.
    pub key: &'static str,
    /// The type of its value.
    pub kind: ChannelFieldKind,
    /// Whether it is required.
    pub requirement: ChannelFieldRequirement,
    /// Its description.
    pub description: &'static str,
}

/// Whether a field is required.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChannelFieldRequirement {
    /// It is required.
    Required,
    /// It has this default.
    Default(&'static str),
    /// It is optional. The text says what applies without it.
    Optional(&'static str),
}

/// The type of a field's value.
#[derive(Clone, Copy, Debug)]
pub enum ChannelFieldKind {
    /// A text that passes a check.
    Text(ChannelFieldCheck),
    /// A secret that passes a check, or a reference to it.
    Secret(ChannelFieldCheck),
    /// At least one text. Each passes a check.
    List(ChannelFieldCheck),
    /// A whole number in this inclusive range.
    Number(i64, i64),
    /// One of these words.
    Words(&'static [&'static str]),
    /// A table of headers.
    Headers,
    /// A duration in this inclusive range.
    Duration(Duration, Duration),
}

impl ChannelFieldKind {
    /// Whether messages may show the value.
    pub fn visibility(&self) -> FieldVisibility {
        match self {
            Self::Secret(_) | Self::Headers => FieldVisibility::Secret,
            Self::Text(_)
            | Self::List(_)
            | Self::Number(..)
            | Self::Words(_)
            | Self::Duration(..) => FieldVisibility::Plain,
        }
    }
}

/// Returns an error that describes the problem without repeating the text.
pub type ChannelFieldCheck = fn(&str) -> Result<(), String>;

/// Accepts every text that is not empty.
pub(super) fn check_not_empty(text: &str) -> Result<(), String> {
    if text.trim().is_empty() { Err("the value is empty".to_owned()) } else { Ok(()) }
}

/// Accepts a base URL.
pub(super) fn check_base_url(text: &str) -> Result<(), String> {
    text.parse::<BaseUrl>().map(drop).map_err(|error| error.to_string())
}

/// Accepts a complete URL.
pub(super) fn check_url(text: &str) -> Result<(), String> {
    BaseUrl::split(text).map(drop).map_err(|error| error.to_string())
}

/// Accepts a complete URL that may have placeholders after the server's name.
pub(super) fn check_url_template(text: &str) -> Result<(), String> {
    // The placeholder is not repeated, because it is part of a secret.
    check_placeholders(text, &[])
        .map_err(|_| "it contains an unknown placeholder `{…}`".to_owned())?;
    let sample = template::fill(text, template::EscapeFormat::None, |_| {
        Some(template::Substitution::Text("x".into()))
    });
    check_url(&sample.unwrap_or_default())
}

/// Accepts a text with the placeholders of messages, and with `{token}`.
pub(super) fn check_template(text: &str) -> Result<(), String> {
    check_not_empty(text)?;
    check_placeholders(text, &["token"])
}

fn check_placeholders(text: &str, additional: &[&str]) -> Result<(), String> {
    let known = || PLACES.iter().map(|(name, _)| name).chain(additional);
    let Some(name) = template::placeholders(text).find(|name| !known().contains(name)) else {
        return Ok(());
    };
    let names = known().map(|name| format!("{{{name}}}")).join(", ");
    Err(format!("unknown placeholder `{{{name}}}`; available placeholders: {names}"))
}

/// Accepts a server of a protocol without URLs.
pub(super) fn check_server(text: &str) -> Result<(), String> {
    let error = |_| {
        "expected a server such as mail.example.org, mail.example.org:587 or [2001:db8::1]:587"
            .to_owned()
    };
    // The default port does not matter for this check.
    Endpoint::parse(text, 1).map(drop).map_err(error)
}

/// Checks that a text is `address` or `Name <address>`.
pub(super) fn check_mailbox(text: &str) -> Result<(), String> {
    parse_mailbox(text).map(drop).ok_or_else(|| {
        "expected an e-mail address, such as `me@example.org` or `Me <me@example.org>`".to_owned()
    })
}

/// Parses `address` or `Name <address>`. The domain is converted to ASCII, because only few mail
/// servers accept it in another form (RFC 6531).
pub fn parse_mailbox(text: &str) -> Option<Mailbox> {
    let Mailbox { name, email } = text.parse().ok()?;
    let email = Address::new(email.user(), idn::to_ascii(email.domain())?).ok()?;
    Some(Mailbox::new(name, email))
}

/// Accepts a topic or an empty text.
pub(super) fn check_optional_topic(text: &str) -> Result<(), String> {
    if text.is_empty() { Ok(()) } else { check_topic(text) }
}

/// Accepts the prefix of MQTT topics (MQTT 3.1.1 §4.7), without wildcards and without a slash at
/// either end.
pub(super) fn check_topic(text: &str) -> Result<(), String> {
    if text.is_empty() || text.starts_with('/') || text.ends_with('/') {
        return Err(
            "expected a topic prefix such as `dynflare`, without a slash at the start or end"
                .to_owned(),
        );
    }
    if text.contains(['+', '#', '\0']) {
        return Err("a topic prefix cannot contain `+` or `#`".to_owned());
    }
    Ok(())
}
