//! Knows what is in DNS, what Dynflare has seen of it, and what the user has asked for. Judges each
//! check and the status by the rules in the manual, without Dynflare's own decisions.

use super::home::{EVENTS, HomeEvent, VPN_ADDRESS, now};
use super::provider::{ACCOUNTS, StoredRecord, has_proxy, option_of};
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::pacing::random::Random;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::round::ManagedRecord;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::DaemonStatus;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

/// The defaults of `flap_window`, and of `max_changes_per_hour`.
const FLAP_WINDOW: Duration = Duration::from_mins(15);
const CHANGES_PER_HOUR: usize = 10;

/// How many minutes may pass without a check: the interval with its jitter.
const CHECK_MINUTES: u64 = 6;

/// How many more may pass until the daemon reads a record whose change DNS does not show.
const AUDIT_MINUTES: u64 = 60;

/// What is true at one time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Situation {
    /// The addresses of the home, IPv4 first.
    pub(super) addresses: [Option<IpAddr>; 2],
    /// The configured option of each account's name.
    pub(super) options: [bool; 2],
    pub(super) has_vpn: bool,
    /// Whether the provider fails, or lists no records.
    pub(super) is_provider_down: bool,
    /// The address of a further IPv4 line, which is as good as the first one.
    pub(super) second_line: Option<IpAddr>,
}

impl Situation {
    fn address(&self, key: &RrSetKey) -> Option<String> {
        self.addresses[usize::from(key.rtype == RecordType::Aaaa)]
            .map(|address| address.to_string())
    }

    fn second_address(&self, key: &RrSetKey) -> Option<String> {
        self.second_line.filter(|_| key.rtype == RecordType::A).map(|address| address.to_string())
    }

    /// Whether visitors reach the home at this address.
    fn accepts(&self, key: &RrSetKey, address: &str) -> bool {
        [self.address(key), self.second_address(key)].iter().flatten().any(|own| own == address)
    }

    fn option(&self, key: &RrSetKey) -> bool {
        self.options[usize::from(key.name.as_str().starts_with(ACCOUNTS[1]))]
    }

    fn is_behind_vpn(&self, key: &RrSetKey) -> bool {
        self.has_vpn && key.rtype == RecordType::A
    }

    /// The address that Dynflare can detect and write.
    fn possible_address(&self, key: &RrSetKey) -> Option<String> {
        self.address(key).filter(|_| !self.is_provider_down && !self.is_behind_vpn(key))
    }
}

#[derive(Debug)]
struct Write {
    at: Timestamp,
    before: String,
    after: String,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
struct RecordFacts {
    in_dns: StoredRecord,
    /// What Dynflare has last read or written.
    seen: StoredRecord,
    /// The configured option at the last check that could update the record.
    configured: bool,
    /// The option that was set last, in the configuration or in the dashboard.
    expected: bool,
    /// The writes of the last hours.
    writes: Vec<Write>,
    /// What the last check obliges the status to show. `None` if both are acceptable.
    is_up_to_date: Option<bool>,
    /// For how many minutes an update has been possible and necessary.
    overdue: u64,
    /// Whether the record was created, and has not been listed since.
    is_unread: bool,
    /// Whether a listing has left it out since the home last had an address for it.
    was_hidden: bool,
    /// Whether the proxy has kept DNS from showing a difference in the last minute.
    is_masked: bool,
}

impl RecordFacts {
    /// Whether the update to an address of the home may wait.
    fn may_wait_in(&self, situation: &Situation, key: &RrSetKey) -> bool {
        [situation.address(key), situation.second_address(key)]
            .iter()
            .flatten()
            .any(|address| self.may_wait(address))
    }

    /// Whether the address alternates or changes too often, so that its update may wait.
    fn may_wait(&self, address: &str) -> bool {
        let replacements: Vec<&Write> = self
            .writes
            .iter()
            .filter(|write| write.before != write.after && !write.before.is_empty())
            .collect();
        let was_replaced = |address: &str, at: Timestamp, writes: &[&Write]| {
            writes.iter().any(|write| write.before == address && at.since(write.at) < FLAP_WINDOW)
        };
        let alternates = replacements.split_last().is_some_and(|(last, earlier)| {
            was_replaced(&last.after, last.at, earlier)
                && was_replaced(address, now(), &replacements)
        });
        let is_too_often = self
            .writes
            .iter()
            .filter(|write| now().since(write.at) < Duration::from_hours(1))
            .count()
            >= CHANGES_PER_HOUR;
        (alternates && address != self.in_dns.address) || is_too_often
    }
}

/// What a check must do for one record.
pub(super) struct Duty {
    key: RrSetKey,
    /// The option in the configuration of this check.
    option: bool,
    /// The address that the record must have afterwards, if the check can publish one.
    address: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct Referee {
    records: BTreeMap<RrSetKey, RecordFacts>,
    home_events: BTreeSet<HomeEvent>,
    history: Vec<HistoryEventDetails>,
    /// For how many minutes the router has used two lines, and how often a record has switched
    /// between them.
    two_lines: (u64, u64),
}

impl Referee {
    pub(super) fn read(&mut self, key: &RrSetKey) -> Option<StoredRecord> {
        let facts = self.records.get_mut(key)?;
        facts.seen = facts.in_dns.clone();
        facts.is_unread &= facts.in_dns.address.is_empty();
        Some(facts.in_dns.clone()).filter(|record| !record.address.is_empty())
    }

    /// Notes that a listing has left out a record, which Dynflare must take for deleted.
    pub(super) fn note_hidden(&mut self, key: &RrSetKey) {
        if let Some(facts) = self.records.get_mut(key) {
            facts.was_hidden = true;
        }
    }

    /// Whether the proxy answers for a name. One proxied record is enough.
    pub(super) fn is_proxied(&self, name: &DomainName) -> bool {
        self.records.iter().any(|(key, facts)| {
            key.name == *name
                && has_proxy(key)
                && facts.in_dns.option
                && !facts.in_dns.address.is_empty()
        })
    }

    pub(super) fn in_dns(&self, key: &RrSetKey) -> StoredRecord {
        self.records[key].in_dns.clone()
    }

    pub(super) fn write(&mut self, key: &RrSetKey, record: StoredRecord, is_creation: bool) {
        assert_ne!(record.address, VPN_ADDRESS.to_string(), "{key} has the address of the VPN");
        let facts = self.records.entry(key.clone()).or_insert_with(|| RecordFacts {
            in_dns: record.clone(),
            seen: record.clone(),
            configured: record.option,
            expected: record.option,
            writes: Vec::new(),
            is_up_to_date: None,
            overdue: 0,
            is_unread: false,
            was_hidden: false,
            is_masked: false,
        });
        if is_creation {
            assert!(
                !std::mem::replace(&mut facts.is_unread, true),
                "{key} is created again at {}",
                now().as_secs()
            );
            (facts.expected, facts.in_dns.address) = (record.option, String::new());
        }

        facts.writes.retain(|write| now().since(write.at) < Duration::from_hours(2));
        facts.writes.push(Write {
            at: now(),
            before: facts.in_dns.address.clone(),
            after: record.address.clone(),
        });
        (facts.in_dns, facts.seen) = (record.clone(), record);
    }

    /// Edits one of the records in the provider's dashboard.
    pub(super) fn edit(&mut self, random: &mut Random, edit: impl FnOnce(&mut StoredRecord)) {
        let position = usize::try_from(random.below(4)).expect("a small number");
        let facts = self.records.values_mut().nth(position).expect("all records exist");
        // Only the user can say that a record which was never listed is really missing.
        if facts.is_unread || facts.in_dns.address.is_empty() {
            return;
        }

        edit(&mut facts.in_dns);
        facts.expected = facts.in_dns.option;
    }

    pub(super) fn note_home_event(&mut self, event: HomeEvent) {
        self.home_events.insert(event);
    }

    pub(super) fn note_events(&mut self, events: &[HistoryEvent]) {
        self.history.extend(events.iter().map(|event| event.details.clone()));
    }

    /// What a check of these records must do.
    pub(super) fn duties(&self, records: &[ManagedRecord], situation: &Situation) -> Vec<Duty> {
        let duty = |managed: &ManagedRecord| {
            let key = managed.template.key().clone();
            let option = option_of(&managed.template.empty_rrset().attributes)
                .expect("each name has an option");
            let may_wait =
                self.records.get(&key).is_some_and(|facts| facts.may_wait_in(situation, &key));
            let address = situation.possible_address(&key).filter(|_| !may_wait);
            Duty { key, option, address }
        };
        records.iter().map(duty).collect()
    }

    /// Judges a check that has ended.
    pub(super) fn judge_check(&mut self, duties: Vec<Duty>, situation: &Situation) {
        for Duty { key, option, address } in duties {
            let facts = self.records.get_mut(&key).expect("the first check creates all records");
            let has_address = situation.accepts(&key, &facts.seen.address);
            let is_switch = |write: &Write| {
                write.at == now()
                    && write.before != write.after
                    && situation.accepts(&key, &write.before)
            };
            self.two_lines.1 += u64::from(facts.writes.last().is_some_and(is_switch));

            // At the limit of changes, a record that needs none is still checked.
            let is_settled = has_address
                && facts.seen.option == option
                && situation.possible_address(&key).is_some();
            if (address.is_some() || is_settled)
                && std::mem::replace(&mut facts.configured, option) != option
            {
                facts.expected = option;
            }
            assert!(
                address.is_none() || has_address,
                "{key} lacks its address at {}: {situation:?} {facts:#?}",
                now().as_secs()
            );
            assert_eq!(
                facts.in_dns.option,
                facts.expected,
                "the option of {key} at {}: {situation:?} {facts:#?}",
                now().as_secs()
            );
            let is_as_asked =
                has_address && facts.seen.option == option && !situation.is_behind_vpn(&key);
            // Without an address of its own, Dynflare does not judge one that the user has entered,
            // or seems to have.
            facts.was_hidden &= situation.address(&key).is_none();
            let is_foreign = situation.address(&key).is_none()
                && (facts.was_hidden
                    || facts.writes.last().is_some_and(|write| write.after != facts.seen.address));
            facts.is_up_to_date = Some(is_as_asked)
                .filter(|is_as_asked| !is_foreign && (!is_as_asked || address.is_some()));
        }
    }

    /// Judges whether checks take place in time, and whether the status shows what they have seen.
    pub(super) fn judge_minute(&mut self, situation: &Situation, status: &DaemonStatus) {
        self.two_lines.0 += u64::from(situation.second_line.is_some());
        let is_name_proxied =
            self.records.iter().any(|(key, facts)| has_proxy(key) && facts.seen.option);
        let is_proxy_answering = self.records.keys().any(|key| self.is_proxied(&key.name));
        for (key, facts) in &mut self.records {
            let address =
                situation.possible_address(key).filter(|_| !facts.may_wait_in(situation, key));
            let has_new_option = facts.configured != situation.option(key);
            let is_due = address.is_some()
                && (!situation.accepts(key, &facts.in_dns.address) || has_new_option);
            facts.overdue = if is_due { facts.overdue + 1 } else { 0 };
            let is_hidden = has_proxy(key)
                && is_name_proxied
                && facts.seen != facts.in_dns
                && (is_proxy_answering || !facts.in_dns.address.is_empty());

            // The time for a check only starts once DNS shows the difference.
            if std::mem::replace(&mut facts.is_masked, is_hidden) && !is_hidden {
                facts.overdue = facts.overdue.min(1);
            }
            let limit = CHECK_MINUTES + if is_hidden { AUDIT_MINUTES } else { 0 };
            assert!(
                facts.overdue <= limit,
                "{key} is not updated at {}: {situation:?} {facts:#?}",
                now().as_secs()
            );
        }
        for (account, condition) in ACCOUNTS.into_iter().zip(status.name_conditions()) {
            let of_name =
                || self.records.iter().filter(|(key, _)| key.name.as_str().starts_with(account));
            let is_acceptable = if condition.is_accepted() {
                of_name().all(|(_, facts)| facts.is_up_to_date != Some(false))
            } else {
                of_name().any(|(_, facts)| facts.is_up_to_date != Some(true))
            };
            assert!(
                is_acceptable,
                "{account} is {condition:?} at {}: {situation:?} {:#?} {:#?}",
                now().as_secs(),
                of_name().collect::<Vec<_>>(),
                status.records
            );
        }
    }

    /// Checks that the month contained every event, and that the user has learned of the
    /// consequences.
    pub(super) fn judge_month(&self) {
        assert_eq!(self.home_events.len(), EVENTS.len(), "{:?}", self.home_events);
        // Without the preference for the published address, each of both names would switch several
        // times an hour.
        let (minutes, switches) = self.two_lines;
        assert!(
            switches * 100 < minutes,
            "{switches} switches in {minutes} minutes with two lines"
        );

        for text in [
            "does not list it",
            "your router may have two Internet connections",
            "the IP address has changed back",
            "your VPN",
            "but the configuration has",
            "set proxy on",
            "set TTL",
            "no answer",
        ] {
            assert!(
                self.history.iter().any(|event| event.sentence(Timestamp::EPOCH).contains(text)),
                "no event with `{text}`"
            );
        }
    }
}
