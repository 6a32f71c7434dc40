//! A TTL with which visitors keep an old address for long.

use crate::lookup::{self, FoundRecords};
use dynflare_config::{RecordSelector, Settings};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::confirm::{Confirmer, DnsQuestion, NameServers as _};
use dynflare_messages::duration::format_rounded_duration;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use futures_util::future::join_all;
use itertools::Itertools as _;
use std::time::Duration;
use tokio::time::Instant;

/// The longest TTL that needs no note, in seconds.
pub const MAX_USUAL_TTL: u32 = 300;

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
    /// How the user can shorten it later.
    pub fn hint(&self) -> String {
        format!("run `dynflare set {} ttl={}`", quote(&self.selector.label()), self.recommended)
    }

    /// The note for a user who is not asked about it.
    pub fn note(&self) -> Hint {
        let action = HintAction::set(self.selector.label(), "ttl", self.recommended);
        Hint::from(self.description())
            .and_command(format!("to shorten this, {}", self.hint()), action)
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

/// What a long TTL means for the visitors of a name.
pub fn describe_long_ttl(name: &str, ttl: u32) -> String {
    format!(
        "after a change, visitors of {name} may get the old IP address for up to {}",
        format_rounded_duration(ttl.into())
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
