//! The words about hostnames that were left behind, which all reports share.

use crate::block::Block;
use crate::follow_status::setting_text;
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::hostname_search::{
    HOST_ID_ADVICE, adding_hint, dismissal_hint, short_adding_hint, with_host_id, with_zone_id,
};
use crate::words::{join_and, join_some, pluralize};
use dynflare_config::Settings;
use dynflare_config::following::FollowEffect;
use dynflare_config::record::complete_notation;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::{SavedState, ZoneFindings};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// How many hostnames a sentence names.
const MAX_NAMED: usize = 5;

/// The end of each announcement. The status shows the hostnames for as long as they are outdated.
const ONLY_ONCE: &str = "this message is not repeated";

/// The hostnames that still have a previous address, and that Dynflare does not update.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftBehindNote {
    /// The number of hostnames. Only the first ones are in `records`.
    pub count: usize,
    /// Their records with a previous address.
    pub records: Vec<LeftBehindRecord>,
    /// How to add them, how to end the note otherwise, and how to prevent the next one.
    pub hint: String,
    /// The same with its action, for the page, which offers the prevention separately.
    #[serde(skip)]
    pub page_hint: Hint,
    /// The part of the hint that follows the hostnames to add.
    #[serde(skip)]
    further_advice: String,
    /// Why `update_unlisted` could not update some of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
}

/// A record of such a hostname.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftBehindRecord {
    /// The record.
    #[serde(flatten)]
    pub record: RecordIdentity,
    /// Its address.
    pub address: IpAddr,
}

/// `cloud.example.org still has your old IP address`, or the same about a number of hostnames.
pub fn headline(count: usize, first_name: &str) -> String {
    if count == 1 {
        format!("{first_name} still has your old IP address")
    } else {
        format!("{count} hostnames still have your old IP address")
    }
}

impl LeftBehindNote {
    /// `None` if the zones have no such hostnames.
    pub fn new(
        zones: &[(ZoneQuery, ZoneFindings)],
        settings: Option<&Settings>,
        state: &SavedState,
    ) -> Option<Self> {
        let effect = FollowEffect::of_saved_jobs(settings, state.unlisted());
        let (_, first) = zones.iter().find(|(_, found)| found.count() > 0)?;
        let count = zones.iter().map(|(_, found)| found.count()).sum();

        let mut entries = Vec::new();
        let mut records = Vec::new();
        let mut marked = 0;
        let mut devices = 0;
        for (ZoneQuery { account, name: zone }, found) in zones {
            for hostname in &found.hostnames {
                let mut entry = if found.plain_names.contains(&hostname.name) {
                    hostname.name.to_string()
                } else {
                    complete_notation(account, Some(zone), &hostname.types, &hostname.name)
                };
                if hostname.neighbour_of.is_some() {
                    entry = with_host_id(&entry, &hostname.addresses);
                    devices += 1;
                }
                entries.push(with_zone_id(&entry, found.zone_id.as_deref()));
                marked += usize::from(found.is_marked(&hostname.name));

                for &address in &hostname.addresses {
                    let rtype = Family::of(address).into();
                    let key = RrSetKey { name: hostname.name.clone(), rtype };
                    let key = AccountRrSetKey { account: account.clone(), key };
                    records.push(LeftBehindRecord { record: RecordIdentity::from(&key), address });
                }
            }
        }

        let mut dismissal = dismissal_hint(count, marked, settings);
        if devices > 0 {
            dismissal = format!("{HOST_ID_ADVICE}; {dismissal}");
        }

        // The setting repairs nothing, so it comes last. Other devices never follow.
        let mut further_advice = Hint::from(dismissal.as_str());
        if effect == FollowEffect::Off
            && devices < count
            && let Some(setting) = setting_text(true, &first.list, settings)
        {
            further_advice = further_advice
                .and(format!("to let all your hostnames follow future changes, set `{setting}`"));
        }
        let further_advice = further_advice.to_string();

        let remedy = if entries.is_empty() {
            Hint::command("run `dynflare doctor` to list them", HintAction::Diagnose)
        } else {
            adding_hint(&condition(count), &entries, count, &first.list, settings)
        };
        let hint = remedy.clone().and(further_advice.as_str()).to_string();
        let page_hint = remedy.and(dismissal);
        Some(Self {
            count,
            records,
            hint,
            page_hint,
            further_advice,
            failure: failure(zones, state),
        })
    }

    /// Why they keep the old address, as a clause.
    pub fn reason(&self) -> String {
        let pronoun = if self.count == 1 { "it" } else { "them" };
        self.failure.clone().unwrap_or_else(|| format!("Dynflare does not update {pronoun}"))
    }

    /// The number of hostnames in a few words, to follow that of the user's own ones.
    pub fn summary(&self) -> String {
        let verb = if self.count == 1 { "has" } else { "have" };
        format!("{} still {verb} your old IP address", pluralize(self.count, "other hostname"))
    }

    /// The hostnames with their addresses, in one sentence.
    pub fn message(&self) -> String {
        let mut names = self.names().take(MAX_NAMED).map(str::to_owned).collect_vec();
        if names.is_empty() {
            return self.summary();
        }
        if self.count > names.len() {
            names.push(format!("{} more", self.count - names.len()));
        }

        let addresses = self.records.iter().map(|record| record.address).unique().collect_vec();
        let verb = if self.count == 1 { "points" } else { "point" };
        let (names, addresses) = (join_and(&names), join_some(&addresses));
        format!("{names} still {verb} to {addresses}, and {}", self.reason())
    }

    /// The note for the output of a single run.
    pub fn problem(&self) -> Problem {
        let hint = format!("{}; {ONLY_ONCE}", self.hint);
        Problem::note(self.headline()).with_cause(self.message()).with_hint(hint)
    }

    /// The same in one line, for the log.
    pub fn sentence(&self) -> String {
        format!("{}: {}; {}; {ONLY_ONCE}", self.headline(), self.message(), self.hint)
    }

    /// The list and the hint for `dynflare status`. The note may come from a daemon of another
    /// version, so its texts are cleaned.
    pub(crate) fn blocks(&self) -> Vec<Block> {
        let clean = |text: &str| Cleaner::default().clean(text);
        let row = |LeftBehindRecord { record, address }: &LeftBehindRecord| {
            let name = format!("  {}", clean(&record.name));
            vec![name, clean(&record.rtype), address.to_string(), "old IP address".to_owned()]
        };

        let list = Block::table(Vec::new(), self.records.iter().map(row).collect());
        let note = Problem::note(clean(&self.message())).with_hint(clean(&self.hint));
        list.into_iter().chain([Block::Text(note.to_string())]).collect()
    }

    /// One warning for each record. They have the same cause and hint, so people get one message.
    pub fn warnings(&self, now: Timestamp) -> Vec<HistoryEvent> {
        let hint = match short_adding_hint(&condition(self.count), self.count) {
            Some(short) => short.and(self.further_advice.as_str()),
            None => Hint::from(self.hint.as_str()),
        };
        let details = HistoryEventDetails::Warning {
            cause: self.message(),
            hint: Some(hint.and(ONLY_ONCE).into()),
            left_behind: Some(self.count),
        };

        let warning =
            |one: &LeftBehindRecord| HistoryEvent::new(now, one.record.clone(), details.clone());
        self.records.iter().map(warning).collect()
    }

    fn headline(&self) -> String {
        headline(self.count, "1 hostname")
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.records.iter().map(|one| one.record.name.as_str()).dedup()
    }
}

/// Says that the hostnames of one of these zones should have followed the address, if that is so.
fn failure(zones: &[(ZoneQuery, ZoneFindings)], state: &SavedState) -> Option<String> {
    zones.iter().filter(|(_, found)| found.count() > 0).find_map(|(zone, _)| {
        let text = &state.problems().get(&ProblemKey::of_zone(zone))?.text;
        let cause = text.short_cause.as_ref().unwrap_or(&text.cause);
        Some(format!("Dynflare's update of {} has failed: {cause}", zone.name))
    })
}

fn condition(count: usize) -> String {
    format!("if no other device updates {}", if count == 1 { "it" } else { "them" })
}
