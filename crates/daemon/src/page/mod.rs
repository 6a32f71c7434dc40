//! The status page: status and history as one self-contained HTML document.
//!
//! This module contains the markup, the style, the small script, and the policy that prevents the browser
//! from running anything else. The markup language escapes external text, and invisible characters are
//! removed. The page works without the script. With it, the document is loaded again when the daemon reports
//! an event. The server handles access and requests.

mod changes;
mod details;
mod detection;
mod icon;
mod overview;
mod problems;
mod recent_events;
mod records;
#[cfg(test)]
mod tests;

pub use icon::favicon;
pub use recent_events::RecentEvents;

use domain::utils::base64;
use dynflare_core::quantity::{format_rounded_duration, pluralize};
use dynflare_report::clean::Cleaner;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::shell::adapt_commands;
use dynflare_report::status::DaemonStatus;
pub use dynflare_report::time_format::TimeFormatter;
use dynflare_report::time_format::format_ago;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use overview::OverallStatus;
use ring::digest;
use std::net::IpAddr;
use std::sync::LazyLock;

/// The style of the page. The setup in the browser uses it, too.
pub const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = include_str!("live.js");

/// The path from which [`SCRIPT`] receives events.
pub const EVENTS: &str = "/events";

/// The content security policy of the page. It allows the page's own style and script by their hashes, its
/// icon, and requests to its own server.
pub static POLICY: LazyLock<String> = LazyLock::new(|| {
    format!(
        "default-src 'none'; style-src {}; script-src {}; connect-src 'self'; img-src data:; \
         base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
        policy_hash(STYLE),
        policy_hash(SCRIPT)
    )
});

/// The hash with which a content security policy allows a style or a script.
pub fn policy_hash(text: &str) -> String {
    let hash = digest::digest(&digest::SHA256, text.as_bytes());
    format!("'sha256-{}'", base64::encode_string(hash.as_ref()))
}

/// The content of the page.
#[derive(Clone, Copy, Debug)]
pub struct PageContent<'a> {
    /// The current status.
    pub status: &'a DaemonStatus,
    /// The events, oldest first.
    pub events: &'a [HistoryEvent],
    /// The time, in seconds since 1970-01-01 UTC.
    pub now: u64,
    /// The clock for the displayed times.
    pub clock: &'a TimeFormatter,
}

/// The HTML document. A user who may change the configuration gets a `toolbar` with the links to the tasks.
pub fn document(page: PageContent<'_>, toolbar: Option<&Markup>) -> String {
    let problems = problems::find_problems(page);
    let state = OverallStatus::new(page.status, problems.len());
    let markup = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="robots" content="noindex";
                title { (state.title()) " · Dynflare" }
                link rel="icon" href=(favicon(problems.is_empty()));
                style { (PreEscaped(STYLE)) }
            }
            body {
                a.skip href="#main" { "Skip to the status" }
                header #top {
                    h1 { "Dynflare" }
                    p.live #live role="status" {}
                    noscript { p.live { "As of " (time(page, page.now)) " · " a href="" { "Reload" } } }
                }
                @if let Some(toolbar) = toolbar { (toolbar) }
                main #main tabindex="-1" {
                    (overview::render_overview(page, state, &problems))
                    (problems::render_problems(page, &problems))
                    @if state != OverallStatus::Starting {
                        (records::render_records(page, toolbar.is_some()))
                        (changes::render_timeline(page))
                        (details::render_details(page))
                    }
                }
                (render_footer(page))
                script { (PreEscaped(SCRIPT)) }
            }
        }
    };
    markup.into_string()
}

fn render_footer(page: PageContent<'_>) -> Markup {
    let DaemonStatus { version, started, .. } = page.status;
    let uptime = format_rounded_duration(page.now.saturating_sub(*started));
    html! {
        footer #foot {
            p { "Dynflare " (text(version)) ", running for " (uptime) }
            p { "For programs: " a href="status" { "status" } ", " a href="metrics" { "metrics" } ", " a href="healthz" { "health" } }
        }
    }
}

/// A table with the title of this ID. Each column has a heading, and may have a class.
fn table(title: &str, columns: &[(Option<&str>, &str)], rows: &Markup) -> Markup {
    html! {
        table role="table" aria-labelledby=(title) {
            thead role="rowgroup" {
                tr role="row" {
                    @for (class, heading) in columns { th class=[class] role="columnheader" scope="col" { (heading) } }
                }
            }
            tbody role="rowgroup" { (rows) }
        }
    }
}

/// A point in time, in the local time zone.
fn time(page: PageContent<'_>, at: u64) -> Markup {
    html! { time datetime=(TimeFormatter::format_rfc3339(at)) title=(page.clock.format(at)) { (page.clock.format_minute(at)) } }
}

/// The time since an event. A tooltip shows the point in time.
fn ago(page: PageContent<'_>, at: u64) -> Markup {
    let elapsed = format_ago(at, page.now);
    html! { time datetime=(TimeFormatter::format_rfc3339(at)) title=(page.clock.format(at)) { (elapsed) } }
}

/// Cleans a text that may contain external text: the result is a single line without invisible characters.
fn text(text: &str) -> String {
    Cleaner::default().clean(text)
}

/// An address or another value, shortened if necessary. An address can wrap after each colon.
fn value(value: &str) -> Markup {
    let value = Cleaner::default().excerpt(value);
    if value.parse::<IpAddr>().is_err() {
        return html! { code.value { (value) } };
    }
    html! { code.value.address { @for part in value.split_inclusive(':') { (part) wbr; } } }
}

/// A sentence with its commands and URLs, which are in backquotes or begin with `https://`. A reply of the other side is
/// in double quotes, and stays plain text. It can contain such quotes itself, so it extends to the last one.
pub fn prose(sentence: &str) -> Markup {
    let sentence = text(sentence);
    let mut is_code = false;
    let opening = sentence.find(|character: char| {
        is_code ^= character == '`';
        character == '"' && !is_code
    });
    let (before, rest) = sentence.split_at(opening.unwrap_or(sentence.len()));
    let (reply, after) = rest.split_at(rest.rfind('"').filter(|at| *at > 0).unwrap_or(rest.len()));
    html! { (commands(before)) (reply) (commands(after)) }
}

fn commands(text: &str) -> Markup {
    html! {
        @for (index, part) in adapt_commands(text).split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (links(part)) }
        }
    }
}

fn links(text: &str) -> Markup {
    html! {
        @for word in text.split_inclusive(' ') {
            @let start = word.find("https://").unwrap_or(word.len());
            @let end = word.trim_end_matches([' ', ')', '.', ',', ';', ':']).len().max(start);
            (word[..start])
            @if start < end { a href=(word[start..end]) { (word[start..end]) } }
            (word[end..])
        }
    }
}

/// Capitalizes the first word of a sentence, unless it is a file name or a host name.
pub fn capitalize(sentence: &str) -> String {
    let first_word = sentence.split(' ').next().unwrap_or_default();
    if !first_word.chars().all(char::is_alphabetic) {
        return sentence.to_owned();
    }
    let mut characters = sentence.chars();
    characters.next().map(|first| first.to_uppercase().chain(characters).collect()).unwrap_or_default()
}

/// Formats a counter: `1 check`, `2611 checks`.
fn count(number: u64, thing: &str) -> String {
    pluralize(usize::try_from(number).unwrap_or(usize::MAX), thing)
}
