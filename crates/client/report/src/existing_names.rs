//! Says which hostnames of apps are adopted or left alone, and which hostnames keep one IP version.
//!
//! A homelab can have dozens of aliases with the same target. The texts therefore do not contain
//! the hostname, so that all of them share one line, which lists each hostname once.

use crate::event::{AppFinding, RecordEvent, RecordOutcome};
use crate::option_place::direct_step;
use crate::record_problem::ListLength;
use crate::words::{group, values};
use dynflare_core::address::Family;
use dynflare_core::saved_state::left_name::{LeftName, LeftReason};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::step::{HintStep, listing_step};
use itertools::Itertools;

/// Where a hostname leads that is left alone: `alias of home.example.org, which Dynflare updates`.
pub fn left_reason(left: &LeftName, cleaner: &Cleaner) -> String {
    let target = values(&[cleaner.excerpt(&left.target)], cleaner);
    let updates = if left.is_target_updated { "updates" } else { "does not update" };

    match (left.reason, &left.wildcard) {
        (LeftReason::OmittedFamily, Some(wildcard)) => {
            format!("{wildcard} has no such record, so Dynflare does not add it")
        }
        (LeftReason::OmittedFamily, None) => {
            "the hostname already existed without this record, so Dynflare does not add it"
                .to_owned()
        }
        (LeftReason::HiddenAddress, _) => {
            "the hostname has a LAN address, and this record would reveal what the proxy hides"
                .to_owned()
        }
        (LeftReason::Alias, None) => format!("alias of {target}, which Dynflare {updates}"),
        (LeftReason::Alias, Some(wildcard)) => {
            format!("{wildcard} is an alias of {target}, which Dynflare {updates}")
        }
        (LeftReason::LocalAddress, Some(wildcard)) => {
            format!("local address {target} from {wildcard}, which Dynflare {updates}")
        }
        (LeftReason::ExclusiveWildcard, Some(wildcard)) => format!(
            "{wildcard}, which Dynflare {updates}, leads to {target}; the provider allows no \
             record below it"
        ),
        (LeftReason::LocalAddress | LeftReason::ExclusiveWildcard, None) => {
            format!("local address {target}, which Dynflare does not update")
        }
    }
}

/// The same if it concerns the whole hostname, and not just one IP version.
pub fn reason_of_hostname(left: &LeftName, cleaner: &Cleaner) -> Option<String> {
    (!left.is_single_family()).then(|| left_reason(left, cleaner))
}

/// What happens to the hostname of this record, if it is left alone or newly adopted.
pub fn hostname_text(event: &RecordEvent, cleaner: &Cleaner) -> Option<String> {
    let verb = match (&event.outcome, event.provider.app_finding()) {
        (RecordOutcome::LeftAlone(left), _) if left.is_single_family() => {
            return single_family_text(event, left);
        }
        (RecordOutcome::LeftAlone(left), _) => {
            return Some(format!("left alone ({})", reason_of_hostname(left, cleaner)?));
        }
        (RecordOutcome::Unchanged(_), Some(AppFinding::Adoptable)) => "adopt",
        (RecordOutcome::Unchanged(_), Some(AppFinding::NewlyAdopted)) => "adopted",
        _ => return None,
    };
    Some(format!(
        "{verb} (the address is already correct; Dynflare keeps it up to date while the app runs, \
         and never deletes the record)"
    ))
}

/// Why a hostname only gets one IP version, and how to get both. The text about an adoption
/// already covers an app.
fn single_family_text(event: &RecordEvent, left: &LeftName) -> Option<String> {
    if left.reason == LeftReason::HiddenAddress {
        return Some(format!(
            "no AAAA record is added, because that would reveal the IP address that Cloudflare's \
             proxy hides; to publish IPv6 anyway, {}",
            direct_step(event)
        ));
    }
    if event.entry.app.is_some() && left.wildcard.is_none() {
        return None;
    }

    let step = match event.entry.app {
        Some(_) => listing_step(&format!("{}:auto:A+AAAA:HOSTNAME", event.account)),
        None => HintStep::WriteTypes(event.account.clone(), "A+AAAA").words(&event.list()),
    };
    let only = left.wildcard.as_ref().map_or_else(
        || "there was only".to_owned(),
        |wildcard| format!("{wildcard} only leads to"),
    );
    Some(match event.key.rtype.family()? {
        Family::V6 => format!(
            "no AAAA record is added, because {only} an A record; to publish IPv6 too, for example \
             behind CGNAT, {step}"
        ),
        Family::V4 => format!(
            "no A record is added, because {only} an AAAA record; to publish IPv4 too, {step}, \
             unless you are behind CGNAT, where an A record leads nowhere"
        ),
    })
}

/// The text about a hostname if the user has not seen it yet. The log and runs from cron only say
/// it once.
pub fn new_hostname_text(event: &RecordEvent, cleaner: &Cleaner) -> Option<String> {
    match event.provider.app_finding()? {
        AppFinding::NewlyAdopted | AppFinding::NewlyLeft => hostname_text(event, cleaner),
        AppFinding::Adoptable
        | AppFinding::Adopted
        | AppFinding::InheritedProxy(_)
        | AppFinding::LostProxy(_) => None,
    }
}

/// One line for each text and account: `a.example.org and b.example.org at cloudflare: TEXT`.
pub fn grouped_lines(
    texts: impl IntoIterator<Item = (String, RecordIdentity)>,
    length: ListLength,
) -> Vec<String> {
    let names = texts.into_iter().map(|(text, record)| ((text, record.account), record.name));
    let line = |((text, account), names): ((String, String), Vec<String>)| {
        format!("{} at {account}: {text}", length.join(&names.iter().unique().collect_vec()))
    };
    group(names).into_iter().map(line).collect()
}
