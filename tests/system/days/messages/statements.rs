//! Reads what the program says about a failing record: `impact`, and its sentences.

use crate::days::clock::{HOUR, MINUTE, SECOND, Time};
use dynflare_core::address::Family;
use itertools::Itertools as _;
use serde_json::Value;
use std::net::IpAddr;
use std::ops::Range;

const SHOULD_HAVE: &str = " should have ";
const IS_SAME: &str = "address is the same as at the last update";
const WAS_SAME: &str = "address was the same as at the last update";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    /// The program cannot publish the address.
    Unpublished,
    Unknown,
    /// The address is that of the last update.
    Same,
}

impl Verdict {
    /// That of a record in the JSON of the status.
    pub(super) fn of_record(record: &Value) -> Option<Self> {
        Some(match record["impact"]["result"].as_str()? {
            "wrong-address" => Self::Unpublished,
            "unknown" => Self::Unknown,
            "right-address" => Self::Same,
            other => panic!("`impact` has the new value {other}"),
        })
    }
}

/// A sentence for people.
#[derive(Clone, Debug)]
pub(super) struct Statement {
    pub(super) verdict: Verdict,
    /// The IP version of the addresses that it calls unpublished, unless it has both.
    pub(super) family: Option<Family>,
    /// The times that are rounded to the one that it names.
    pub(super) duration: Option<Range<Time>>,
    pub(super) is_in_past_tense: bool,
}

impl Statement {
    /// The statements in an alarm, or in the output of `status`.
    pub(super) fn all_in(text: &str) -> Vec<Self> {
        let text = text.to_lowercase();
        let plain =
            |verdict| Self { verdict, family: None, duration: None, is_in_past_tense: false };

        let mut statements = Vec::new();
        for line in text.lines().filter(|line| line.contains(SHOULD_HAVE)) {
            let family = desired_addresses(line).map(Family::of).all_equal_value().ok();
            let duration = parse_duration(line);
            statements.push(Self { family, duration, ..plain(Verdict::Unpublished) });
        }
        if text.contains("cannot tell") {
            statements.push(plain(Verdict::Unknown));
        }
        if text.contains(IS_SAME) || text.contains(WAS_SAME) {
            let is_in_past_tense = text.contains(WAS_SAME);
            statements.push(Self { is_in_past_tense, ..plain(Verdict::Same) });
        }
        statements
    }
}

/// Whether a message for people with this title is an alarm about a failing record.
pub(super) fn is_alarm(title: &str) -> bool {
    title.starts_with("Cannot update") || title.starts_with("Cannot publish")
}

/// The IP version in a text, if it has one.
pub(super) fn named_family(text: &str) -> Option<Family> {
    let text = text.to_lowercase();
    let names = [("ipv4", Family::V4), ("ipv6", Family::V6)];
    names.into_iter().find(|(name, _)| text.contains(name)).map(|(_, family)| family)
}

/// The addresses that hostnames should have according to a text.
fn desired_addresses(text: &str) -> impl Iterator<Item = IpAddr> {
    let clauses = text.split(SHOULD_HAVE).skip(1);
    let lists = clauses.filter_map(|clause| Some(clause.split_once(", but last had ")?.0));
    lists.flat_map(|list| list.split(" and ")).map(|address| address.parse().expect("an address"))
}

/// Reads `(outdated for at least 25 minutes)`.
fn parse_duration(text: &str) -> Option<Range<Time>> {
    let (_, rest) = text.split_once("(outdated for ")?;
    let rest = rest.trim_start_matches("at least ");
    let (number, rest) = rest.split_once(' ')?;
    let number: u64 = number.parse().ok()?;

    let units = [("second", SECOND), ("minute", MINUTE), ("hour", HOUR), ("day", 24 * HOUR)];
    let (_, unit) = units.into_iter().find(|(word, _)| rest.starts_with(word))?;
    Some(number * unit..(number + 1) * unit)
}
