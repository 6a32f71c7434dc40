//! Saves that the unlisted hostnames of a zone cannot follow the address.
//!
//! If the token may not write in one domain, its sites break although every listed hostname is up to
//! date. The zone then has a problem with that cause, until a listing shows that none of these sites
//! has an old address. It does not affect health checks or exit codes.

use crate::saved_health::health;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{ProblemEnd, ProblemKey};
use dynflare_core::fault::Fault;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::saved_state::{SavedState, UnlistedState};
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_messages::shell::without_commands;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a temporary failure must have lasted until the history gets it.
const MIN_DURATION: Duration = Duration::from_mins(1);

/// Notes that these hostnames could not be updated. There are none if the zone could not be listed.
pub fn note_failure(
    state: &mut SavedState,
    zone: &ZoneQuery,
    (fault, hostnames): (&Fault, &BTreeSet<String>),
    settings: &Settings,
    now: Timestamp,
) {
    let is_temporary = fault.class.policy().is_temporary();
    let hint = if is_temporary {
        "wait; Dynflare tries again for an hour after a change of your IP address"
    } else {
        fault.hint.as_deref().unwrap_or(fault.class.remedy())
    };

    let cleaner = settings.cleaner();
    let explanation = Explanation {
        cause: fault_cause(fault, &cleaner),
        short_cause: Some(without_commands(&fault.what)),
        hint: Some(hint.into()),
    };
    let text = (&explanation.cleaned(&cleaner)).into();

    let key = ProblemKey::of_zone(zone);
    let age =
        health(state).problems.note_failure(&key, text, hostnames.iter().map(String::as_str), now);
    let has_lasted =
        age.checks >= settings.general.failing_after.value && age.duration >= MIN_DURATION;
    if !is_temporary || has_lasted {
        health(state).problems.note_reported(&key);
    }
}

/// Notes which hostnames of a zone still have an old address, according to a listing.
pub fn note_listing(
    state: &mut SavedState,
    zone: &ZoneQuery,
    outdated: &BTreeSet<String>,
    now: Timestamp,
) {
    let key = ProblemKey::of_zone(zone);
    let Some(problem) = state.problems().get(&key) else { return };

    // Other hostnames may stay behind for their own reasons.
    let has_failed =
        |name: &&String| problem.hostnames.is_empty() || problem.hostnames.contains(*name);
    let left: Vec<&str> = outdated.iter().filter(has_failed).map(String::as_str).collect();
    if left.is_empty() {
        return health(state).problems.end(&key, ProblemEnd::Resolved, now);
    }

    let text = problem.text.clone();
    health(state).problems.note_failure(&key, text, left, now);
    health(state).problems.note_reported(&key);
    if !may_retry(state.unlisted(), now) {
        health(state).problems.note_given_up(&key);
    }
}

/// A failed update is only repeated for about an hour after a change of address.
fn may_retry(unlisted: &UnlistedState, now: Timestamp) -> bool {
    let addresses = unlisted.previous_addresses().into_iter();
    let mut changes = addresses.filter_map(|address| unlisted.replaced_at(address));
    changes.any(|at| at.distance(now) < UnlistedState::WAIT)
}

/// The hostnames of a zone that could not follow so far.
pub fn failed_hostnames(state: &SavedState, zone: &ZoneQuery) -> BTreeSet<String> {
    let problem = state.problems().get(&ProblemKey::of_zone(zone));
    problem.map_or_default(|problem| problem.hostnames.clone())
}

/// The zones with a problem, or with hostnames that were left behind.
pub fn zones_with_outdated_hostnames(state: &SavedState) -> BTreeSet<ZoneQuery> {
    let mut zones: BTreeSet<_> =
        state.unlisted().findings().map(|(zone, _)| zone.clone()).collect();
    for (key, _) in state.problems().all() {
        if let ProblemKey::UnlistedZone { account, zone } = key {
            zones.insert(ZoneQuery::new(account, zone));
        }
    }
    zones
}

/// Ends the problems once no job has the setting, and those of zones that are no longer listed, for
/// example because the user has given up the domain.
pub(crate) fn end_obsolete(state: &mut SavedState, settings: &Settings, now: Timestamp) {
    let is_on = settings.general.update_unlisted.value || state.unlisted().following().is_on();

    let mut ends = Vec::new();
    for (key, problem) in state.problems().all() {
        if !matches!(key, ProblemKey::UnlistedZone { .. }) || problem.end.is_some() {
            continue;
        }
        if !is_on {
            ends.push((key.clone(), ProblemEnd::Disabled));
        } else if now.since(problem.last_seen) >= UnlistedState::MAX_AGE {
            ends.push((key.clone(), ProblemEnd::Removed));
        }
    }

    for (key, reason) in ends {
        health(state).problems.end(&key, reason, now);
    }
}
