//! The fields of the state file, in their order. They stay as every version has written them,
//! however [`SavedState`] arranges them.
//!
//! The stored form borrows while it is written, because a copy of a large state would double the
//! daemon's memory.

use crate::desired::apps::AppNames;
use crate::failure::health::{Health, OutdatedWarning};
use crate::failure::incident::Incidents;
use crate::failure::problem::OpenProblems;
use crate::failure::suspension::Suspensions;
use crate::quorum::breaker::SourceBreakers;
use crate::quorum::uplink::UplinkHistory;
use crate::quorum::uplink::detour::RouteHistory;
use crate::record::AccountRrSetKey;
use crate::record::zone::ZoneQuery;
use crate::saved_state::apps::Adoption;
use crate::saved_state::details::{RecordDetails, UnmanagedValues};
use crate::saved_state::dns::DnsStates;
use crate::saved_state::dns_finding::DnsFinding;
use crate::saved_state::dns_state::DnsState;
use crate::saved_state::groups::{LocalDetails, PastOutcomes, SharedDetails};
use crate::saved_state::hidden_addresses::{HiddenAddress, HiddenAddressKey};
use crate::saved_state::known_zones::KnownZones;
use crate::saved_state::large_zones::LargeZone;
use crate::saved_state::left_name::LeftName;
use crate::saved_state::listed_addresses::ListedAddresses;
use crate::saved_state::notice::ShownNotices;
use crate::saved_state::notice::wording::Wording;
use crate::saved_state::other_addresses::{KeptRecord, RecordJob, SeenAddresses};
use crate::saved_state::public_addresses::SavedPublicAddresses;
use crate::saved_state::refusals::{FailedUpdate, ReportedWait};
use crate::saved_state::takeovers::ReplacedAddress;
use crate::saved_state::{SavedRrSetState, SavedState, UnlistedState, WideVoteResults};
use crate::serialization::is_default;
use alloc::borrow::Cow;
use alloc::collections::BTreeMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

type Rows<'a, V, K = AccountRrSetKey> = Cow<'a, BTreeMap<K, V>>;

/// For `with`: a map that may be borrowed, as a list of rows.
mod borrowed_rows {
    use crate::serialization::rows;
    use alloc::borrow::Cow;
    use alloc::collections::BTreeMap;
    use serde::{Deserialize, Deserializer};

    pub(super) use rows::serialize;

    pub(super) fn deserialize<'de, 'a, K, V, D>(
        deserializer: D,
    ) -> Result<Cow<'a, BTreeMap<K, V>>, D::Error>
    where
        K: Deserialize<'de> + Clone + Ord,
        V: Deserialize<'de> + Clone,
        D: Deserializer<'de>,
    {
        rows::deserialize(deserializer).map(Cow::Owned)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename = "SavedState")]
struct StoredState<'a> {
    #[serde(with = "borrowed_rows")]
    places: Rows<'a, SavedRrSetState>,
    #[serde(flatten)]
    uplinks: Cow<'a, UplinkHistory>,
    #[serde(default, skip_serializing_if = "is_default")]
    routes: Cow<'a, RouteHistory>,
    #[serde(default, skip_serializing_if = "is_default")]
    wide_votes: Cow<'a, WideVoteResults>,
    #[serde(default, skip_serializing_if = "is_default")]
    sources: Cow<'a, SourceBreakers>,
    #[serde(default, skip_serializing_if = "is_default")]
    stops: Cow<'a, Suspensions>,
    #[serde(default, skip_serializing_if = "is_default")]
    troubles: Cow<'a, Incidents>,
    #[serde(default, skip_serializing_if = "is_default")]
    notices: Cow<'a, ShownNotices>,
    #[serde(default, skip_serializing_if = "is_default")]
    zones: Cow<'a, KnownZones>,
    #[serde(default, skip_serializing_if = "is_default")]
    services: Cow<'a, AppNames>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    details: Rows<'a, RecordDetails>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    wordings: Rows<'a, Wording>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    unmanaged: Rows<'a, UnmanagedValues>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    dns: Rows<'a, DnsFinding>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    dns_states: Rows<'a, DnsState>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    refusals: Rows<'a, FailedUpdate>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    waits: Rows<'a, ReportedWait>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    other_addresses: Rows<'a, SeenAddresses>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    kept: Rows<'a, KeptRecord>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    dropped: Rows<'a, SavedRrSetState>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    jobs: Rows<'a, RecordJob>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    outdated: Rows<'a, OutdatedWarning>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    adopted: Rows<'a, Adoption>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    left_alone: Rows<'a, LeftName>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    large_zones: Rows<'a, LargeZone, ZoneQuery>,
    #[serde(default, skip_serializing_if = "is_default")]
    watch: Cow<'a, UnlistedState>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    takeovers: Rows<'a, ReplacedAddress>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    listed_addresses: Rows<'a, ListedAddresses>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    public_addresses: Rows<'a, SavedPublicAddresses>,
    #[serde(with = "borrowed_rows", default, skip_serializing_if = "BTreeMap::is_empty")]
    hidden_addresses: Rows<'a, HiddenAddress, HiddenAddressKey>,
    #[serde(default, skip_serializing_if = "is_default")]
    problems: Cow<'a, OpenProblems>,
}

impl Serialize for SavedState {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let stored = StoredState {
            places: Cow::Borrowed(&self.rrsets),
            uplinks: Cow::Borrowed(&self.uplinks),
            routes: Cow::Borrowed(&self.routes),
            wide_votes: Cow::Borrowed(&self.wide_votes),
            sources: Cow::Borrowed(&self.breakers),
            stops: Cow::Borrowed(&self.suspensions),
            troubles: Cow::Borrowed(&self.health.incidents),
            notices: Cow::Borrowed(&self.notices),
            zones: Cow::Borrowed(&self.zones),
            services: Cow::Borrowed(&self.apps),
            details: Cow::Borrowed(&self.shared.details),
            wordings: Cow::Borrowed(&self.shared.wordings),
            unmanaged: Cow::Borrowed(&self.shared.unmanaged),
            dns: Cow::Borrowed(&self.local.dns.findings),
            dns_states: Cow::Borrowed(&self.local.dns.states),
            refusals: Cow::Borrowed(&self.outcomes.failed_updates),
            waits: Cow::Borrowed(&self.local.waits),
            other_addresses: Cow::Borrowed(&self.local.other_addresses),
            kept: Cow::Borrowed(&self.shared.kept),
            dropped: Cow::Borrowed(&self.shared.dropped),
            jobs: Cow::Borrowed(&self.local.jobs),
            outdated: Cow::Borrowed(&self.health.outdated_warnings),
            adopted: Cow::Borrowed(&self.outcomes.adoptions),
            left_alone: Cow::Borrowed(&self.left_alone),
            large_zones: Cow::Borrowed(&self.large_zones),
            watch: Cow::Borrowed(&self.unlisted),
            takeovers: Cow::Borrowed(&self.shared.takeovers),
            listed_addresses: Cow::Borrowed(&self.local.listed_addresses),
            public_addresses: Cow::Borrowed(&self.shared.public_addresses),
            hidden_addresses: Cow::Borrowed(&self.shared.hidden_addresses),
            problems: Cow::Borrowed(&self.health.problems),
        };
        stored.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for SavedState {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stored = StoredState::deserialize(deserializer)?;

        Ok(Self {
            rrsets: stored.places.into_owned(),
            uplinks: stored.uplinks.into_owned(),
            routes: stored.routes.into_owned(),
            wide_votes: stored.wide_votes.into_owned(),
            breakers: stored.sources.into_owned(),
            suspensions: stored.stops.into_owned(),
            health: Health {
                incidents: stored.troubles.into_owned(),
                problems: stored.problems.into_owned(),
                outdated_warnings: stored.outdated.into_owned(),
            },
            notices: stored.notices.into_owned(),
            zones: stored.zones.into_owned(),
            apps: stored.services.into_owned(),
            left_alone: stored.left_alone.into_owned(),
            large_zones: stored.large_zones.into_owned(),
            unlisted: stored.watch.into_owned(),
            outcomes: PastOutcomes {
                failed_updates: stored.refusals.into_owned(),
                adoptions: stored.adopted.into_owned(),
            },
            shared: SharedDetails {
                details: stored.details.into_owned(),
                wordings: stored.wordings.into_owned(),
                unmanaged: stored.unmanaged.into_owned(),
                public_addresses: stored.public_addresses.into_owned(),
                takeovers: stored.takeovers.into_owned(),
                kept: stored.kept.into_owned(),
                dropped: stored.dropped.into_owned(),
                hidden_addresses: stored.hidden_addresses.into_owned(),
            },
            local: LocalDetails {
                dns: DnsStates {
                    findings: stored.dns.into_owned(),
                    states: stored.dns_states.into_owned(),
                },
                waits: stored.waits.into_owned(),
                other_addresses: stored.other_addresses.into_owned(),
                listed_addresses: stored.listed_addresses.into_owned(),
                jobs: stored.jobs.into_owned(),
            },
        })
    }
}
