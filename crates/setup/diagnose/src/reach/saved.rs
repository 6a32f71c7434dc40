//! What earlier update checks have saved about a hostname. The port check must not look better than
//! the status, and behind Cloudflare's proxy it sees nothing if the provider cannot be read.

use dynflare_config::RecordSettings;
use dynflare_core::address::Family;
use dynflare_core::failure::incident::impact::FailureImpact;
use dynflare_core::failure::problem::{ProblemKey, ProblemStage};
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::SavedState;
use std::net::IpAddr;

/// What the state has about the record of one IP version.
#[derive(Default)]
pub(super) struct SavedFacts {
    /// The addresses that it last had. Empty if they are unknown.
    pub(super) addresses: Vec<IpAddr>,
    /// The addresses that it should have, if the status calls it outdated.
    pub(super) unpublished: Vec<IpAddr>,
    /// The cause of the problem that the status shows for it.
    pub(super) failure: Option<String>,
    /// Whether it is not listed, and has kept an old address of this machine.
    pub(super) is_left_behind: bool,
}

impl SavedFacts {
    /// `record` is the configured record that answers for `key`.
    pub(super) fn find(
        key: &RrSetKey,
        record: Option<&RecordSettings>,
        state: &SavedState,
    ) -> Self {
        match record {
            Some(record) => Self::of_listed(record, state),
            None => Self::of_unlisted(key, state),
        }
    }

    fn of_listed(record: &RecordSettings, state: &SavedState) -> Self {
        let key = record.account_rrset_key();
        let values = state.last_known_values(&key).unwrap_or_default();

        let incident = state.incidents().of(&key).filter(|incident| !incident.is_repaired);
        let mut problems =
            state.problems().of_record(&key).filter_map(|key| state.problems().get(key));
        let problem = problems.find(|one| incident.is_some() || one.stage != ProblemStage::Brief);
        let cause = problem.map(|problem| &problem.text.cause).or(incident.map(|one| &one.cause));

        let impact = incident.and_then(|incident| incident.impact);
        let details =
            state.details(&key).filter(|_| impact.is_some_and(FailureImpact::is_wrong_address));

        Self {
            addresses: parse(values),
            unpublished: details.map_or_default(|details| parse(&details.desired)),
            failure: cause.cloned(),
            is_left_behind: false,
        }
    }

    fn of_unlisted(key: &RrSetKey, state: &SavedState) -> Self {
        let found = state.unlisted().findings().flat_map(|(_, found)| &found.hostnames);
        let own = found.filter(|hostname| hostname.name == key.name);
        let mut addresses: Vec<_> = own.flat_map(|hostname| &hostname.addresses).copied().collect();
        addresses.retain(|address| Some(Family::of(*address)) == key.rtype.family());

        let mut problems = state.problems().all();
        let problem = problems.find(|(problem_key, problem)| {
            matches!(problem_key, ProblemKey::UnlistedZone { .. })
                && problem.hostnames.contains(key.name.as_str())
        });
        let failure = problem.map(|(_, problem)| problem.text.cause.clone());
        let is_left_behind = !addresses.is_empty() || failure.is_some();
        Self { addresses, unpublished: Vec::new(), failure, is_left_behind }
    }
}

fn parse(values: &[String]) -> Vec<IpAddr> {
    values.iter().filter_map(|value| value.parse().ok()).collect()
}
