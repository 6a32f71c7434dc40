//! Reads the output of `dynflare status` and `dynflare history`, and the timeline, as a user does.

use crate::days::clock::{HOUR, MINUTE, SECOND, START, Time};
use dynflare_core::Timestamp;
use dynflare_report::time_format::TimeFormatter;
use std::ops::Range;

/// What a text blames.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Cause {
    Line,
    LostIpv6,
    Provider,
    Token,
    UnlistedDomain,
    Other,
}

impl Cause {
    pub(super) fn of(text: &str) -> Self {
        let has = |words: &[&str]| words.iter().any(|word| text.contains(word));
        if has(&["unlisted hostnames"]) {
            Self::UnlistedDomain
        } else if has(&["token"]) {
            Self::Token
        } else if has(&["unavailable"]) {
            Self::Provider
        } else if has(&["no IPv6", "the Internet over IPv6"]) && !has(&["over IPv4"]) {
            Self::LostIpv6
        } else if has(&["cannot reach the Internet"]) {
            Self::Line
        } else {
            Self::Other
        }
    }
}

/// What the status says at one time.
#[derive(Debug)]
pub(super) struct StatusReport {
    /// One for each error and warning.
    pub(super) causes: Vec<Cause>,
    /// Whether the home also has Duck DNS, whose rounds can come at other times.
    pub(super) has_two_accounts: bool,
    /// Whether a record has lost its address, which is no problem during the grace period.
    pub(super) has_lost_address: bool,
    /// Whether a record has an old address. `None` if the status cannot tell.
    pub(super) is_outdated: Option<bool>,
    pub(super) warns_of_silence: bool,
}

impl StatusReport {
    /// `None` before the first check of a daemon.
    pub(super) fn parse(text: &str) -> Option<Self> {
        if text.starts_with("starting") || text.contains("not checked yet") {
            return None;
        }

        let mut messages: Vec<String> = Vec::new();
        for line in text.lines() {
            if line.starts_with("error: ") || line.starts_with("warning: ") {
                messages.push(line.to_owned());
            } else if let (Some(message), true) = (messages.last_mut(), line.contains(" cause: ")) {
                message.push_str(line);
            }
        }

        // Once another provider has confirmed a new address, the unlisted hostnames try to follow.
        // During Cloudflare's outage, they get their own error, which is part of that outage.
        let has_two_accounts = text.contains("duckdns");
        if has_two_accounts {
            messages.retain(|one| !(one.contains("unlisted") && one.contains("unavailable")));
        }

        // After the first account's round, the other one still has the results of the outage, which
        // a task may have worded differently.
        let mut causes: Vec<_> = messages.iter().map(|message| Cause::of(message)).collect();
        if has_two_accounts {
            causes.dedup_by(|one, other| *one == Cause::Line && one == other);
        }

        let is_outdated = text.contains(", but last had ");
        Some(Self {
            causes,
            has_two_accounts,
            has_lost_address: text.contains("IP address is gone"),
            is_outdated: (is_outdated || !text.contains("cannot tell")).then_some(is_outdated),
            warns_of_silence: text.contains("no IP lookup service has answered"),
        })
    }
}

/// A line of the history.
#[derive(Debug)]
pub(super) struct Line<'a> {
    pub(super) at: Time,
    pub(super) text: &'a str,
}

impl<'a> Line<'a> {
    pub(super) fn parse(line: &'a str) -> Self {
        let (time, text) = line.split_once("  ").unwrap_or_else(|| panic!("no time: {line}"));
        let seconds =
            TimeFormatter::utc().parse_past(time, Timestamp::EPOCH).expect("a time").as_secs();
        Self { at: seconds * SECOND - START, text }
    }

    /// The cause, if the line is about a problem.
    pub(super) fn problem(&self) -> Option<Cause> {
        let words = [" failed", "been failing", "up to date", "problem"];
        let is_problem = words.iter().any(|word| self.text.contains(word));
        (is_problem && !self.text.contains("warning: ")).then(|| Cause::of(self.text))
    }

    pub(super) fn is_gap(&self) -> bool {
        self.text.contains("was last seen running")
    }

    /// The durations that are rounded to the one after these words.
    pub(super) fn duration_after(&self, words: &str) -> Option<Range<Time>> {
        let rest = self.text.split_once(words)?.1;
        let rest = rest.trim_start_matches("up to ").trim_start_matches("at least ");
        let (number, unit) = parse_duration(rest)?;
        Some(number * unit..(number + 1) * unit)
    }
}

/// The number and the length of its unit.
fn parse_duration(text: &str) -> Option<(u64, Time)> {
    let (number, unit) = text.split_once(' ')?;
    let units = [("second", SECOND), ("minute", MINUTE), ("hour", HOUR), ("day", 24 * HOUR)];
    let (_, length) = units.into_iter().find(|(name, _)| unit.starts_with(name))?;
    Some((number.parse().ok()?, length))
}

/// The times of the green bars on a page that was loaded at `now`.
pub(super) fn green_bars(page: &str, now: Time) -> Vec<Range<Time>> {
    let (_, rest) = page.split_once("id=\"timeline-title\">Last ").expect("a timeline");
    let (number, unit) = parse_duration(rest).expect("its length");
    let bar_length = number * unit / 60;

    let (parts, _) = rest.split_once("</ol>").expect("a list of parts");
    let mut are_green = Vec::new();
    for part in parts.split("<li class=\"").skip(1) {
        let is_green = part.starts_with("published") || part.starts_with("alternate");
        are_green.extend(part.matches("<i>").map(|_| is_green));
    }
    assert_eq!(are_green.len(), 60, "{parts}");

    let now = now / SECOND * SECOND;
    let from_the_right = (0..).zip(are_green.into_iter().rev()).filter(|(_, is_green)| *is_green);
    let time = |(index, _): (u64, bool)| {
        now.saturating_sub((index + 1) * bar_length)..now.saturating_sub(index * bar_length)
    };
    from_the_right.map(time).collect()
}
