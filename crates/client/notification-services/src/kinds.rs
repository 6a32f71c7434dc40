//! The kinds of notification targets, as data: their settings and the format of their requests.
//!
//! A service with an HTTP API is a row of [`KINDS`] and needs no code. Each row contains the
//! address of the API's documentation.

use crate::template;
use dynflare_messages::hint::Hint;
use dynflare_messages::step::setting_name;
use std::time::Duration;

mod fields;
mod refusals;
mod request;
mod rows;

pub use fields::parse_mailbox;
pub use fields::{ChannelField, ChannelFieldCheck, ChannelFieldKind, ChannelFieldRequirement};
pub use request::{
    ApiVersionPath, HttpChannelRow, HttpChannelUrl, MessageMarkup, PingUrls, UrlSuffix,
};
pub use rows::KINDS;

/// A kind of notification target.
#[derive(Debug)]
pub struct ChannelKind {
    /// The value of `type`.
    pub name: &'static str,
    /// The name of the service.
    pub title: &'static str,
    /// The documentation of its API.
    pub docs: &'static str,
    /// What it receives.
    pub purpose: ChannelPurpose,
    /// Its settings, sorted by key.
    pub fields: &'static [ChannelField],
    /// Keys that require another one, with that key.
    pub dependent: &'static [(&'static str, &'static str)],
    /// Keys that exclude each other.
    pub exclusive: &'static [(&'static str, &'static str)],
    /// How jobs are delivered.
    pub transport: ChannelTransport,
}

impl ChannelKind {
    /// What to enter at a service that expects pings. `max_gap` returns the longest time between
    /// two pings of the daemon, or `None` if it has no regular checks.
    pub fn monitor_advice(&self, max_gap: impl Fn() -> Option<Duration>) -> Option<Hint> {
        let ChannelTransport::Http(HttpChannelRow { pings: Some(pings), .. }) = &self.transport
        else {
            return None;
        };
        let PingUrls { interval_setting, interval_unit: (unit, seconds), further_advice, .. } =
            pings;
        let for_cron =
            format!("with cron, the {interval_setting} must be longer than your cron interval");

        let title = self.title;
        let advice = match max_gap() {
            Some(gap) => {
                let count = gap.as_secs().div_ceil(60) * 60 / seconds;
                format!("in {title}, set the {interval_setting} to {count} {unit}{further_advice}")
            }
            None => {
                format!(
                    "set {}, because {title} raises an alarm without regular update checks",
                    setting_name("interval")
                )
            }
        };
        Some(Hint::from(advice).with_detail(for_cron))
    }
}

/// What a kind of target receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChannelPurpose {
    /// Messages about events.
    Events,
    /// A ping for every round.
    Pings,
}

/// How jobs are delivered.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "a row of a constant table, which is never moved")]
pub enum ChannelTransport {
    /// With an HTTP request.
    Http(HttpChannelRow),
    /// With a program on this machine.
    Program,
    /// By e-mail.
    Mail,
    /// Through an MQTT broker.
    Mqtt,
}

/// The placeholders for templates of messages, with their descriptions. Sorted.
pub const PLACES: &[(&str, &str)] = &[
    ("account", "the account of the record"),
    ("at", "the time of the event, in seconds since 1970-01-01 UTC"),
    ("cause", "the cause, if there is one"),
    ("from", "the values before a change, separated by commas"),
    ("hint", "what to do, if anything"),
    ("id", "the ID of the message: 32 hexadecimal digits, the same for every attempt"),
    ("json", "the whole message, as the JSON object below"),
    ("kind", "`changed`, `failing`, `recovered`, `refused`, `config` or `test`"),
    ("message", "the text and, on a separate line, what to do"),
    ("name", "the hostname of the record"),
    ("text", "the text, in one sentence; several changed addresses have a line each"),
    ("time", "the time of the event, such as `2026-11-23 08:00 UTC`"),
    ("title", "the title"),
    ("to", "the values after a change, separated by commas"),
    ("type", "the type of the record"),
];

/// The placeholders whose values belong to a single record. A webhook that contains one of them
/// gets a message for each record.
pub const SINGLE_RECORD_PLACES: [&str; 6] = ["account", "from", "json", "name", "to", "type"];

/// Finds a kind by its name.
pub fn find(name: &str) -> Option<&'static ChannelKind> {
    KINDS.iter().find(|kind| kind.name == name)
}

#[cfg(test)]
mod tests;
