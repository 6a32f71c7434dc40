//! The TTL that Dynflare recommends, and longer ones, with which visitors keep an old address.

use crate::lookup::{self, FoundRecords};
use dynflare_config::{AUTOMATIC_TTL, RecordSelector, Settings};
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_core::saved_state::RecordListKind;
use dynflare_engine::confirm::{Confirmer, DnsQuestion, NameServers as _};
use dynflare_messages::duration::format_rounded_duration;
use dynflare_messages::hint::Hint;
use dynflare_messages::step::HintStep;
use dynflare_provider::registry::{AttributeKind, ProviderInfo};
use dynflare_provider::{NEW_RECORD_TTL, rest};
use futures_util::future::join_all;
use itertools::Itertools as _;
use std::time::Duration;
use tokio::time::Instant;

/// The longest TTL that needs no note, in seconds.
pub const MAX_USUAL_TTL: u32 = 300;

/// What the automatic TTL of Cloudflare means, in seconds.
const AUTOMATIC_SECONDS: u32 = 300;

/// What the user can do about a long TTL that is no option of the record.
pub const ZONE_TTL_HINT: &str = "shorten the TTL of the zone at the provider, if it allows that";

/// How long the name servers may take for all zones. Their answers only lead to notes.
const DNS_TIMEOUT: Duration = Duration::from_secs(2);

/// The TTL of an existing record and the recommended one, in seconds.
#[derive(Clone, Debug)]
pub struct LongTtl {
    /// The name, with its account if that is necessary.
    pub selector: RecordSelector,
    /// `None` if the record inherits the TTL of its zone.
    pub(crate) current: Option<u32>,
    /// The TTL that a new record would get.
    pub recommended: u32,
}

impl LongTtl {
    /// The longest TTL of a hostname's address records without a proxy, if it may exceed the
    /// recommended one.
    pub(crate) fn find(
        selector: RecordSelector,
        records: &[&Record],
        info: &ProviderInfo,
    ) -> Option<Self> {
        let recommended = recommended_ttl(info)?;
        // At other providers, such a record inherits the TTL of its zone, which is unknown.
        let automatic = info.supports(AttributeKind::Proxied).then_some(AUTOMATIC_SECONDS);

        let is_direct = |one: &&&Record| one.attributes.proxied != Some(true);
        let direct = records.iter().filter(is_direct).filter(|one| one.key.rtype.is_address());
        let ttls = direct.filter_map(|record| record.attributes.ttl);
        let seconds = ttls.map(|ttl| if ttl == AUTOMATIC_TTL { automatic } else { Some(ttl) });

        let current = seconds.filter(|ttl| ttl.is_none_or(|ttl| ttl > recommended)).max()?;
        Some(Self { selector, current, recommended })
    }

    /// How the user can shorten it later.
    pub fn hint(&self) -> String {
        self.step().words(&RecordListKind::File)
    }

    fn step(&self) -> HintStep {
        HintStep::set(self.selector.label().as_str(), "ttl", self.recommended)
    }

    /// The note for a user who is not asked about it.
    pub fn note(&self) -> Hint {
        Hint::from(self.description())
            .and(self.step().hint_for("to shorten this", &RecordListKind::File))
    }

    /// What it means for visitors.
    pub fn description(&self) -> String {
        let name = &self.selector.name;
        match self.current {
            Some(ttl) => describe_long_ttl(name, ttl),
            None => {
                format!(
                    "after a change, visitors of {name} may get the old IP address until the \
                     zone's default TTL expires"
                )
            }
        }
    }
}

/// `None` if the provider's records have no TTL of their own.
fn recommended_ttl(info: &ProviderInfo) -> Option<u32> {
    let ttl = rest::nearest_ttl(info.id, NEW_RECORD_TTL.max(info.min_ttl));
    info.supports(AttributeKind::Ttl).then_some(ttl)
}

/// The option `ttl` for a new hostname. If the minimum depends on the zone, the adapter chooses it.
pub(crate) fn ttl_for_new_entry(info: &ProviderInfo) -> Option<u32> {
    let ttl = recommended_ttl(info)?;
    let is_shortest = ttl == NEW_RECORD_TTL || !info.has_variable_min_ttl();
    (is_shortest && info.check_ttl(ttl).is_ok()).then_some(ttl)
}

/// What a long TTL means for the visitors of a name.
pub fn describe_long_ttl(name: &str, ttl: u32) -> String {
    format!(
        "after a change, visitors of {name} may get the old IP address for up to {}",
        format_rounded_duration(Duration::from_secs(ttl.into()))
    )
}

/// A note for each zone in which these address records get a long TTL, at a provider whose records
/// have none of their own.
pub(crate) async fn zone_ttl_notes(sets: Vec<FoundRecords>, settings: &Settings) -> Vec<String> {
    let confirmer = lookup::confirmer(settings);
    let deadline = Instant::now() + DNS_TIMEOUT;

    let existing_first = sets.iter().sorted_by_key(|set| set.records.is_empty());
    let one_per_zone = existing_first.unique_by(|set| set.zone.name.clone());
    let lookups = one_per_zone.map(|set| zone_ttl_note(&confirmer, set, deadline));
    join_all(lookups).await.into_iter().flatten().collect()
}

async fn zone_ttl_note(
    confirmer: &Confirmer,
    set: &FoundRecords,
    deadline: Instant,
) -> Option<String> {
    let zone = &set.zone.name;
    // A new name is not in DNS yet, but most zones have an address themselves.
    let apex = RrSetKey { name: zone.clone(), rtype: RecordType::A };
    let key = if set.records.is_empty() { &apex } else { &set.key };

    let question = DnsQuestion { zone: Some(zone), key, expected: &[], deadline };
    let answers = confirmer.look_up(question).await.ok()?;
    let ttl =
        answers.iter().filter_map(|answer| answer.ttl).max().filter(|ttl| *ttl > MAX_USUAL_TTL)?;

    Some(format!("{}; {ZONE_TTL_HINT}", describe_long_ttl(set.key.name.as_str(), ttl)))
}
