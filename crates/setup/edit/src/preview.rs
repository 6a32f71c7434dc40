//! What a task would do in DNS, as one line for each name. The page shows this before it asks.

use crate::deletion::RecordDeletion;
use crate::lookup::RecordPlace;
use crate::name_answer::NameAnswer;
use crate::name_change::AnswerChange;
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::record::zone::ANSWERING_TYPES;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_messages::clean::Cleaner;
use dynflare_report::outcome_text::step_lines;
use dynflare_report::words::join_some;
use std::collections::{BTreeMap, BTreeSet};

/// For each name, its changes without secrets, such as `198.51.100.4 -> 203.0.113.7`.
pub type NamePreviews = BTreeMap<DomainName, Vec<String>>;

/// Compares what visitors get before and afterwards. A step that this does not show is listed
/// itself: it concerns another type or an option, or the previous address is unknown.
///
/// The plan assumes the proxy for the `undecided` hostnames, but the same page asks about it.
pub(super) fn describe(
    answers: &[AnswerChange],
    events: &[RecordEvent],
    deletions: &[RecordDeletion],
    undecided: &BTreeSet<DomainName>,
    cleaner: &Cleaner,
) -> NamePreviews {
    let mut previews = NamePreviews::new();
    let mut add = |key: &AccountRrSetKey, text: String| {
        previews.entry(key.key.name.clone()).or_default().push(cleaner.clean(&text));
    };

    let mut shown = Vec::new();
    for AnswerChange { place, before, after, .. } in answers {
        let (Some(before), Some(after)) = (before, after) else { continue };
        let text = if undecided.contains(place.name()) && after.has_own_records() {
            let values = join_some(&after.values());
            format!("{before} -> {values}, with or without the proxy, as you choose below")
        } else if before.to_string() != after.to_string() {
            describe_answer(before, after)
        } else {
            continue;
        };

        add(&place.key, text);
        shown.extend(ANSWERING_TYPES.map(|rtype| place.with_type(rtype).key));
    }

    for event in events {
        let key = event.account_rrset_key();
        if let RecordOutcome::Pending(steps, _) = &event.outcome
            && !shown.contains(&key)
        {
            add(&key, format!("{}: {}", key.key.rtype, step_lines(steps, cleaner).join(", ")));
        }
    }

    for RecordDeletion { place: RecordPlace { key, .. }, deleted, .. } in deletions {
        for record in deleted.iter().filter(|_| !shown.contains(key)) {
            add(key, format!("{}: delete {}", key.key.rtype, cleaner.excerpt(&record.content)));
        }
    }
    previews
}

fn describe_answer(before: &NameAnswer, after: &NameAnswer) -> String {
    let falls_back = before.has_own_records() && after.wildcard.is_some();
    let loses_proxy = before.is_proxied() && !after.is_proxied() && !after.is_empty();
    if !falls_back {
        let path = if loses_proxy { ", directly" } else { "" };
        return format!("{before} -> {after}{path}");
    }

    let text = "The wildcard will answer for this hostname instead";
    if before.values() == after.values() && before.is_proxied() == after.is_proxied() {
        return text.to_owned();
    }
    let remark = if loses_proxy { " and without Cloudflare's proxy" } else { "" };
    format!("{text}, with {}{remark}", NameAnswer { wildcard: None, ..after.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::name_answer::to_records;
    use dynflare_core::record::{RecordType, RrSetKey};
    use dynflare_engine::event::ExistingValues;

    fn answer(address: &str, is_proxied: bool) -> NameAnswer {
        let values = ExistingValues { values: vec![address.to_owned()], is_proxied, ttl: None };
        let name = DomainName::parse("home.example.org").expect("a name");
        let records = to_records(&RrSetKey { name, rtype: RecordType::A }, &values);
        NameAnswer { sets: [(RecordType::A, records)].into(), wildcard: None }
    }

    #[test]
    fn an_address_that_loses_the_proxy_is_called_direct() {
        let proxied = answer("192.0.2.1", true);
        for (after, end) in [
            (answer("192.0.2.1", false), "192.0.2.1, directly"),
            (NameAnswer::default(), "no address"),
        ] {
            let expected = format!("192.0.2.1 via Cloudflare's proxy -> {end}");
            assert_eq!(describe_answer(&proxied, &after), expected);
        }
    }

    #[test]
    fn the_answer_of_a_wildcard_is_only_shown_if_it_differs() {
        for (after, end) in [
            (answer("192.0.2.1", true), ""),
            (answer("192.0.2.2", true), ", with 192.0.2.2 via Cloudflare's proxy"),
            (answer("192.0.2.1", false), ", with 192.0.2.1 and without Cloudflare's proxy"),
        ] {
            let after = NameAnswer { wildcard: DomainName::parse("*.example.org").ok(), ..after };
            assert_eq!(
                describe_answer(&answer("192.0.2.1", true), &after),
                format!("The wildcard will answer for this hostname instead{end}")
            );
        }
    }
}
