//! If the first check with `update_unlisted` replaces an address, the hostnames that already have
//! the new one do not follow for a day. A line that reconnects daily changes sooner, and would
//! break them, so the user learns at once which hostnames these are, and how to add them.

use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::hostname_search::notes::{UnlistedNote, held_back_condition, held_back_note};
use crate::hostname_search::{MAX_OFFERED, UnlistedHostname, record_list, short_adding_hint};
use dynflare_config::{ClaimedNames, Settings};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The hostnames that are held back in this way.
#[derive(Debug)]
pub struct HeldBackNote {
    hostnames: Vec<UnlistedHostname>,
    note: UnlistedNote,
}

impl HeldBackNote {
    /// `None` if the saved state has no such hostname that the user has not added since.
    pub fn find(state: &SavedState, settings: Option<&Settings>) -> Option<Self> {
        let mut zones = state.unlisted().waiting_hostnames().peekable();
        let (.., first) = zones.peek()?;
        let list = settings.map_or_else(|| first.list.clone(), record_list);
        let claimed = ClaimedNames::decided(settings, state);

        let mut hostnames: BTreeMap<&DomainName, UnlistedHostname> = BTreeMap::new();
        for (address, zone, waiting) in zones {
            for name in waiting.names.iter().filter(|name| !claimed.contains(&zone.account, name)) {
                let new = || UnlistedHostname::new(zone, waiting.zone_id.clone(), name);
                let current = &mut hostnames.entry(name).or_insert_with(new).current;

                // Two accounts can have the same zone.
                if !current.contains(&address) {
                    current.push(address);
                }
            }
        }

        let hostnames =
            hostnames.into_values().filter(UnlistedHostname::can_be_listed).collect_vec();
        if hostnames.is_empty() {
            return None;
        }
        let note = held_back_note(&hostnames.iter().collect_vec(), &list, settings);
        Some(Self { hostnames, note })
    }

    /// The hostnames, in order.
    pub fn names(&self) -> impl Iterator<Item = &DomainName> {
        self.hostnames.iter().map(|hostname| &hostname.name)
    }

    /// The note for the output of a single run.
    pub fn problem(&self) -> Problem {
        Problem::note(self.note.message.as_str()).with_hint(self.note.hint.clone())
    }

    /// The same in one line, for the log and the status.
    pub fn sentence(&self) -> Hint {
        Hint::from(self.note.message.as_str()).and(self.note.hint.clone())
    }

    /// One warning for each of the first hostnames. They have the same cause and hint, so people
    /// get one message.
    pub fn warnings(&self, now: Timestamp) -> Vec<HistoryEvent> {
        let count = self.hostnames.len();
        let hint = short_adding_hint(held_back_condition(count), count);
        let hint = hint.as_ref().unwrap_or(&self.note.hint).to_string();
        let details = HistoryEventDetails::warning(self.note.message.clone(), Some(hint));

        let warning = |hostname: &UnlistedHostname| {
            let rtype = Family::of(hostname.current[0]).into();
            let key = RrSetKey { name: hostname.name.clone(), rtype };
            let key = AccountRrSetKey { account: hostname.account.clone(), key };
            HistoryEvent::new(now, RecordIdentity::from(&key), details.clone())
        };
        self.hostnames.iter().take(MAX_OFFERED).map(warning).collect()
    }
}
