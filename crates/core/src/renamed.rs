//! The released names that have changed since, as deprecated aliases, and the released items that
//! Dynflare no longer uses.
//!
//! Every path of version 0.1.0 still works. Enums are re-exported instead, because Rust cannot
//! import the variants of an alias. Their old names therefore cause no warning.
#![expect(
    missing_docs,
    reason = "the deprecation notes name the items that have the documentation"
)]

use crate::address::{DetectedAddress, Family, HostId, HostIdError, Prefix};
use crate::breaker::{SourceBreaker, SourceBreakers, SourcePriority};
use crate::desired::{
    AgreedAddresses, ContentTemplate, DesiredRrSet, DesiredRrSetOutcome, HostIdSet, OwnerMark,
    Ownership, RecordTemplate, RecordTemplateError,
};
use crate::dns_finding::DnsFinding;
use crate::fault::Fault;
use crate::incident::Incidents;
use crate::name::{DomainName, DomainNameError};
use crate::notice::ShownNotices;
use crate::pacing::{Jitter, MonotonicTime, RequestBudget};
use crate::plan::{PlanEffect, PushReason};
use crate::quorum::{
    AddressPart, Ballot, Opinion, Pool, QuorumAction, QuorumEvent, QuorumOutcome, QuorumRules,
    QuorumRulesError, QuorumTimeouts, QuorumVote, Verdict, VoteTally,
};
use crate::random::Random;
use crate::record::{AccountRrSetKey, RecordType};
use crate::record_policy::{Absence, GraceState};
use crate::safety::SafetyLimits;
use crate::saved_state::{LastPush, SavedState, SettingsFingerprint};
use crate::scheduler::{
    AttemptOutcome, CurrentTime, DaemonEvent, RoundCause, Scheduler, SchedulerAction,
    SchedulerSettings,
};
use crate::suspension::{Suspension, SuspensionPeriod};
use crate::uplink::{UplinkHistory, UplinkObservation};
use alloc::string::String;
use alloc::vec::Vec;
use core::net::{IpAddr, Ipv6Addr};
use core::time::Duration;

/// Declares aliases for the structs of a module.
macro_rules! types {
    ($module:ident: $($old:ident = $new:ident,)+) => {
        $(
            #[deprecated = concat!(
                "renamed to `", stringify!($module), "::", stringify!($new), "`"
            )]
            pub type $old = crate::$module::$new;
        )+
    };
}

/// Re-exports the enums of a module.
macro_rules! enums {
    ($module:ident: $($old:ident = $new:ident,)+) => {
        $(pub use crate::$module::$new as $old;)+
    };
}

/// Declares aliases for the methods of a type.
macro_rules! methods {
    ($owner:ident: $(
        $(#[$attribute:meta])*
        $old:ident = $new:ident($($parameter:ident: $type:ty),*) $(-> $result:ty)?;
    )+) => {
        #[doc(hidden)]
        #[allow(clippy::needless_arbitrary_self_type, reason = "`self` is an ordinary parameter")]
        impl $owner {
            $(
                #[deprecated = concat!("renamed to `", stringify!($new), "`")]
                $(#[$attribute])*
                pub fn $old($($parameter: $type),*) $(-> $result)? {
                    Self::$new($($parameter),*)
                }
            )+
        }
    };
}

pub(crate) mod address {
    use crate::address::SpecialPurposeBlock;
    use core::net::IpAddr;

    types! { address:
        Special = SpecialPurposeBlock,
    }

    enums! { address:
        Observation = DetectedAddress,
    }

    #[deprecated = "renamed to `address::check_publishable`"]
    pub fn publishable(address: IpAddr) -> Result<(), SpecialPurposeBlock> {
        crate::address::check_publishable(address)
    }
}

pub(crate) mod breaker {
    types! { breaker:
        Track = SourceBreaker,
        Tracks = SourceBreakers,
    }

    enums! { breaker:
        Deed = SourceRequestOutcome,
        State = BreakerState,
        Turn = SourcePriority,
    }
}

#[deprecated = "renamed to `record_policy`"]
pub mod condition {
    pub use crate::record_policy::*;

    types! { record_policy:
        Conditions = RecordPolicy,
    }

    enums! { record_policy:
        Lasting = GraceState,
        Leftover = CleanupPolicy,
    }
}

pub(crate) mod desired {
    types! { desired:
        Agreed = AgreedAddresses,
        Desired = DesiredRrSet,
        Hosts = HostIdSet,
        OwnerError = OwnerNameError,
        Template = ContentTemplate,
        Wish = RecordTemplate,
    }

    enums! { desired:
        Derived = DesiredRrSetOutcome,
        Fill = FillOutcome,
        HostsError = HostIdSetError,
        Mark = Ownership,
        OnDrift = DriftPolicy,
        TemplateError = ContentTemplateError,
        WishError = RecordTemplateError,
    }

    /// The value of the unit struct: a type alias has none.
    #[deprecated = "renamed to `desired::OwnerNameError`"]
    #[expect(non_upper_case_globals, reason = "it has the name of the struct")]
    pub const OwnerError: crate::desired::OwnerNameError = crate::desired::OwnerNameError;
}

pub(crate) mod dns_finding {
    use crate::dns_finding::{
        DnsAnswers, DnsDifference, DnsFinding, DnsObstacle, has_only_local_addresses,
    };
    use crate::record::{RecordType, RrSet};
    use alloc::string::String;

    /// What the name servers should return for a record, and from when. Times are in seconds since
    /// 1970-01-01 UTC.
    #[deprecated = "replaced by `dns_rule::DnsFacts`"]
    #[derive(Clone, Copy, Debug)]
    pub struct DnsExpectation<'a> {
        /// The values that the provider has.
        pub values: &'a [String],
        /// Whether the provider's proxy answers for the name.
        pub is_proxied: bool,
        /// Whether the provider does not return records.
        pub is_write_only: bool,
        /// When the values were written. `None` if there is nothing to wait for.
        pub written: Option<u64>,
        /// How many seconds the provider may need to publish them.
        pub publication_time: u64,
        /// The previous finding.
        pub earlier: Option<&'a DnsFinding>,
        /// The current time.
        pub now: u64,
    }

    #[expect(deprecated, reason = "these are the methods of the old type")]
    impl DnsExpectation<'_> {
        /// What these answers show.
        pub fn compare(&self, answers: &DnsAnswers) -> DnsFinding {
            let answers = match answers {
                Ok(answers) if answers.is_empty() => return DnsObstacle::Silence.into(),
                Ok(answers) => answers,
                Err(obstacle) => return (*obstacle).into(),
            };

            let Some(other) = answers.iter().find(|answer| !self.is_met_by(answer)) else {
                return if self.is_proxied {
                    DnsObstacle::Proxy.into()
                } else {
                    DnsFinding::Agrees
                };
            };
            if self.may_be_hidden(other) {
                return DnsObstacle::NotPublic.into();
            }

            let values = other.values.clone();
            if answers.iter().any(|answer| self.is_met_by(answer)) || !self.is_overdue(other) {
                return DnsFinding::Publishing { values };
            }

            let since = self
                .earlier
                .and_then(DnsFinding::difference)
                .map_or(self.now, |earlier| earlier.since);
            DnsFinding::Differs(DnsDifference { values, since, is_sent_again: self.is_write_only })
        }

        fn is_met_by(&self, answer: &RrSet) -> bool {
            if self.is_proxied {
                // The proxy always has IPv4 addresses. It hides aliases, and its IPv6 can be turned
                // off.
                return !answer.values.is_empty() || answer.key.rtype != RecordType::A;
            }
            answer.contains_all(self.values)
        }

        /// Whether a record that the provider lists can be correct without appearing in public DNS.
        /// Providers resolve aliases and add records of their own, and private addresses are often in
        /// private zones.
        fn may_be_hidden(&self, answer: &RrSet) -> bool {
            !self.is_write_only
                && (answer.key.rtype.family().is_none() || has_only_local_addresses(self.values))
        }

        fn is_overdue(&self, answer: &RrSet) -> bool {
            // The name servers of some write-only providers are caches.
            let ttl = if self.is_write_only { answer.ttl.unwrap_or_default() } else { 0 };
            self.written
                .is_none_or(|at| self.now.abs_diff(at) >= self.publication_time + u64::from(ttl))
        }
    }
}

pub(crate) mod fault {
    types! { fault:
        Policy = FaultPolicy,
    }

    enums! { fault:
        Again = RetryCondition,
        Class = FaultClass,
    }
}

#[deprecated = "renamed to `safety`"]
pub mod guard {
    pub use crate::safety::*;

    types! { safety:
        Limits = SafetyLimits,
    }

    enums! { safety:
        Refusal = SafetyRefusal,
    }
}

pub(crate) mod incident {
    types! { incident:
        Trouble = IncidentEntry,
        Troubles = Incidents,
    }

    enums! { incident:
        Known = SentNotification,
    }
}

#[deprecated = "renamed to `scheduler`"]
pub mod machine {
    pub use crate::scheduler::CalendarSchedule as Calendar;
    pub use crate::scheduler::*;

    types! { scheduler:
        Line = DetectionPath,
        Machine = Scheduler,
        Now = CurrentTime,
        Report = RoundReport,
        Timing = SchedulerTiming,
        Want = ScheduledRecord,
        Wants = SchedulerSettings,
    }

    enums! { scheduler:
        Action = SchedulerAction,
        Cause = RoundCause,
        Ending = AttemptOutcome,
        Event = DaemonEvent,
        Look = ReadPolicy,
        Notice = RoundTrigger,
        Regular = RegularSchedule,
        Told = IncidentNotification,
    }
    enums! { quorum:
        Agreement = Opinion,
    }
    enums! { record_policy:
        OnStop = CleanupPolicy,
    }
}

#[deprecated = "renamed to `saved_state`"]
pub mod memory {
    pub use crate::saved_state::*;

    types! { saved_state:
        Entry = SavedRrSetState,
        Memory = SavedState,
        Request = LastPush,
        Seal = SettingsFingerprint,
    }

    enums! { saved_state:
        Known = PushCertainty,
    }

    types! { record:
        Place = AccountRrSetKey,
    }
}

pub(crate) mod name {
    types! { name:
        Name = DomainName,
    }

    enums! { name:
        NameError = DomainNameError,
    }
}

pub(crate) mod notice {
    types! { notice:
        Notices = ShownNotices,
    }
}

pub(crate) mod plan {
    use crate::desired::DesiredRrSet;
    use crate::plan::{KnownValues, PlanRefusal, PushStep, RecordsPlan, RrSetPlan};
    use crate::record::{Record, RrSet};
    use alloc::string::String;

    /// Without saved state, nothing proves that Dynflare created a record, so none is deleted.
    #[deprecated = "replaced by `plan::plan_record_changes`"]
    pub fn plan_records(
        observed: &[Record],
        desired: &DesiredRrSet,
    ) -> Result<RecordsPlan, PlanRefusal> {
        crate::plan::plan_record_changes(observed, desired, &KnownValues::default())
    }

    /// All values in `published` count as created by Dynflare.
    #[deprecated = "replaced by `plan::plan_replacement`"]
    pub fn plan_rrset(
        observed: &RrSet,
        desired: &DesiredRrSet,
        published: &[String],
    ) -> Result<RrSetPlan, PlanRefusal> {
        let known = KnownValues::new(published.to_vec(), published.to_vec());
        crate::plan::plan_replacement(observed, desired, &known)
    }

    #[deprecated = "renamed to `plan::plan_forced_push`"]
    pub fn push_again(desired: &DesiredRrSet, remembered: Option<&[String]>) -> PushStep {
        crate::plan::plan_forced_push(desired, remembered, crate::plan::RepeatCause::Unclear)
    }

    types! { plan:
        Effect = PlanEffect,
        Replace = RrSetReplacement,
        Seen = ObservedValue,
    }

    enums! { plan:
        Change = RecordChange,
        Foreign = UnmanagedReason,
        Note = PlanNote,
        Reason = PushReason,
        Refresh = RefreshState,
        Refusal = PlanRefusal,
    }
}

pub(crate) mod quorum {
    use crate::address::Prefix;
    use crate::quorum::{AddressPart, AddressRefusal, Ballot, QuorumOutcome, QuorumRules};
    use core::net::IpAddr;

    types! { quorum:
        Candidate = SourceCandidate,
        Groups = OperatorGroups,
        Round = QuorumVote,
        Rules = QuorumRules,
        Tally = VoteTally,
        Times = QuorumTimeouts,
    }

    enums! { quorum:
        Action = QuorumAction,
        Event = QuorumEvent,
        Outcome = QuorumOutcome,
        Part = AddressPart,
        Refusal = AddressRefusal,
        Rule = VotingRule,
        RulesError = QuorumRulesError,
        Vote = VotingRight,
    }

    #[deprecated = "renamed to `quorum::check_address`"]
    pub fn accept(
        address: IpAddr,
        allow: &[Prefix],
        deny: &[Prefix],
    ) -> Result<(), AddressRefusal> {
        crate::quorum::check_address(address, allow, deny)
    }

    #[deprecated = "renamed to `quorum::count_votes`"]
    pub fn count(ballots: &[Ballot], rules: &QuorumRules) -> QuorumOutcome {
        crate::quorum::count_votes(ballots, rules)
    }

    #[deprecated = "renamed to `quorum::count_votes_for_part`"]
    pub fn count_part(ballots: &[Ballot], part: AddressPart, rules: &QuorumRules) -> QuorumOutcome {
        crate::quorum::count_votes_for_part(ballots, part, rules)
    }
}

pub(crate) mod record {
    use crate::record::{RecordType, UnknownRecordType};
    use alloc::string::String;

    types! { record:
        Attributes = RecordAttributes,
        Key = RrSetKey,
        UnknownType = UnknownRecordType,
    }

    /// The value of the unit struct: a type alias has none.
    #[deprecated = "renamed to `record::UnknownRecordType`"]
    #[expect(non_upper_case_globals, reason = "it has the name of the struct")]
    pub const UnknownType: UnknownRecordType = UnknownRecordType;

    #[deprecated = "renamed to `record::comparison_form`"]
    pub fn comparable(rtype: RecordType, content: &str) -> String {
        crate::record::comparison_form(rtype, content)
    }

    #[deprecated = "renamed to `record::are_contents_exclusive`"]
    pub fn only_one_of(rtype: RecordType, some: &str, other: &str) -> bool {
        crate::record::are_contents_exclusive(rtype, some, other)
    }

    #[deprecated = "renamed to `record::presentation_form`"]
    pub fn presentable(rtype: RecordType, content: &str) -> String {
        crate::record::presentation_form(rtype, content)
    }
}

#[deprecated = "renamed to `pacing`"]
pub mod schedule {
    pub use crate::pacing::*;

    types! { pacing:
        Budget = RequestBudget,
        Moment = MonotonicTime,
        Pace = TokenBucket,
    }
}

#[deprecated = "renamed to `suspension`"]
pub mod stop {
    pub use crate::suspension::*;

    types! { suspension:
        Stop = Suspension,
        Stops = Suspensions,
        Subject = SuspensionScope,
    }

    enums! { suspension:
        Standing = SuspensionPeriod,
    }
}

pub(crate) mod uplink {
    types! { uplink:
        Candidate = UplinkCandidate,
        Line = DetectionPath,
        Seen = UplinkObservation,
        Uplinks = UplinkHistory,
    }

    enums! { uplink:
        Choice = UplinkChoice,
        Standing = UplinkState,
        Ways = UplinkSelection,
    }
}

methods! { HostId:
    under = address_in(self: Self, prefix: Prefix) -> Result<Ipv6Addr, HostIdError>;
}

methods! { Absence:
    #[must_use]
    again = extended(self: Self, now: u64, grace: u64) -> Self;
}

methods! { AgreedAddresses:
    #[must_use]
    beside = for_additional_address(self: &Self, address: IpAddr) -> Self;
    of = for_family(self: &Self, family: Family) -> &DetectedAddress;
}

methods! { DesiredRrSet:
    fits = matches_template(self: &Self, content: &str) -> bool;
    wants = contains_value(self: &Self, content: &str) -> bool;
}

methods! { HostIdSet:
    beside = addresses_in_network_of(self: &Self, address: Ipv6Addr) -> Vec<Ipv6Addr>;
    length = prefix_length(self: &Self) -> u8;
}

methods! { OwnerMark:
    found_in = ownership_of(self: &Self, comment: &str) -> Ownership;
    plain = unnamed() -> Self;
}

methods! { ContentTemplate:
    fits = matches_content(self: &Self, rtype: RecordType, content: &str) -> bool;
    needs = has_placeholder(self: &Self, family: Family) -> bool;
}

methods! { RecordTemplate:
    breadth = value_count(self: &Self) -> usize;
    derive_all = derive_for_uplinks(self: &Self, known: &[AgreedAddresses]) -> DesiredRrSetOutcome;
    nothing = empty_rrset(self: &Self) -> DesiredRrSet;
    with_hosts = with_host_ids(self: Self, hosts: HostIdSet) -> Result<Self, RecordTemplateError>;
}

methods! { Fault:
    #[must_use]
    hint = with_hint(self: Self, hint: impl Into<String>) -> Self;
    #[must_use]
    retry_after = with_retry_after(self: Self, wait: Option<Duration>) -> Self;
    #[must_use]
    said = with_reply(self: Self, reply: impl Into<String>) -> Self;
    #[must_use]
    status = with_status(self: Self, status: impl Into<String>) -> Self;
}

methods! { Incidents:
    tell_as = has_same_notifications(self: &Self, other: &Self) -> bool;
}

methods! { AttemptOutcome:
    is_right = is_up_to_date(self: Self) -> bool;
}

methods! { Scheduler:
    awaits = is_awaiting_answer(self: &Self, record: usize) -> bool;
    due = next_wake_up(self: &Self) -> Option<MonotonicTime>;
    fine = last_healthy(self: &Self) -> Option<u64>;
    is_loading = is_loading_config(self: &Self) -> bool;
    is_right = is_up_to_date(self: &Self, record: usize) -> Option<bool>;
    learn = sync_incidents(self: &mut Self, incidents: &Incidents, now: CurrentTime);
    on = handle_event(
        self: &mut Self, now: CurrentTime, event: DaemonEvent
    ) -> Vec<SchedulerAction>;
    #[must_use]
    once = for_single_run(self: Self) -> Self;
    #[must_use]
    recalling = with_incidents(self: Self, incidents: &Incidents, now: CurrentTime) -> Self;
    under_way = current_round_cause(self: &Self) -> Option<RoundCause>;
    waits_for_somebody = has_suspended_record(self: &Self) -> bool;
    wants = settings(self: &Self) -> &SchedulerSettings;
    was_passed_over = has_been_skipped(self: &Self, record: usize) -> bool;
}

methods! { SavedState:
    abandon = forget_intended(self: &mut Self, key: &AccountRrSetKey, fresh: &[String]);
    decides_as = is_equivalent_to(self: &Self, other: &Self) -> bool;
    end_left_over = note_values_current(self: &mut Self, key: &AccountRrSetKey);
    intend = note_intended(
        self: &mut Self, key: &AccountRrSetKey, values: &[String]
    ) -> Vec<String>;
    note_left_over = note_values_outdated(
        self: &mut Self, key: &AccountRrSetKey, now: u64, grace: u64
    ) -> GraceState;
    ours = managed_values(self: &Self, key: &AccountRrSetKey) -> Vec<String>;
    publish = note_published(self: &mut Self, key: &AccountRrSetKey, values: &[String], now: u64);
    publish_at = note_accepted_push(
        self: &mut Self,
        key: &AccountRrSetKey,
        values: &[String],
        now: u64,
        account: SettingsFingerprint
    );
    record_change = note_change(
        self: &mut Self, key: &AccountRrSetKey, effect: &PlanEffect, now: u64
    );
    refused = note_push_refused(self: &mut Self, key: &AccountRrSetKey, earlier: Option<LastPush>);
    send = note_push(self: &mut Self, key: &AccountRrSetKey, now: u64);
    sent = last_push(self: &Self, key: &AccountRrSetKey) -> Option<LastPush>;
    taken_by = accepting_account(self: &Self, key: &AccountRrSetKey) -> Option<SettingsFingerprint>;
    unsent = note_push_not_sent(self: &mut Self, key: &AccountRrSetKey, earlier: Option<LastPush>);
    written = last_written(self: &Self, key: &AccountRrSetKey) -> Option<u64>;
}

#[doc(hidden)]
impl SavedState {
    #[deprecated = "replaced by `note_dns_state`"]
    pub fn note_dns_finding(&mut self, key: &AccountRrSetKey, finding: Option<DnsFinding>) {
        match finding {
            Some(finding) => self.dns.insert(key.clone(), finding),
            None => self.dns.remove(key),
        };
    }

    /// Whether someone else may have created a managed value.
    #[deprecated = "replaced by `known_values`"]
    pub fn is_taken_over(&self, key: &AccountRrSetKey) -> bool {
        self.entries().any(|(other, entry)| other == key && entry.taken_over)
    }

    /// `adopts`: someone else created the values that a write makes managed. `anew`: Dynflare
    /// creates them.
    #[deprecated = "replaced by `note_known`"]
    pub fn take_over(&mut self, key: &AccountRrSetKey, adopts: bool, anew: bool) {
        let entry = self.entries().find(|(other, _)| *other == key);
        let mut entry = entry.map(|(_, entry)| entry.clone()).unwrap_or_default();
        entry.taken_over = adopts || (entry.taken_over && !anew);
        self.restore(key.clone(), entry);
    }
}

methods! { ShownNotices:
    is_news = note_shown(self: &mut Self, text: &str, now: u64) -> bool;
    last = last_applied_at(self: &Self, text: &str) -> Option<u64>;
}

methods! { Opinion:
    #[must_use]
    part = masked_to(self: Self, part: AddressPart) -> Self;
}

methods! { QuorumVote:
    #[must_use]
    about = with_address_parts(self: Self, parts: &[AddressPart]) -> Self;
    on = handle_event(self: &mut Self, now: Duration, event: QuorumEvent) -> Vec<QuorumAction>;
}

methods! { QuorumRules:
    panel = panel_size(self: &Self) -> usize;
    timed = with_timeouts(self: Self, timeouts: QuorumTimeouts) -> Result<Self, QuorumRulesError>;
}

methods! { Random:
    throw = next_u64(self: &mut Self) -> u64;
}

methods! { RequestBudget:
    rest_until = start_cooldown(self: &mut Self, until: MonotonicTime, now: MonotonicTime);
    rests = cooldown_left(self: &Self, now: MonotonicTime) -> Option<Duration>;
}

methods! { Jitter:
    late = random_delay(most: Duration, random: u64) -> Duration;
    spread = apply(self: Self, interval: Duration, random: u64) -> Duration;
}

methods! { Suspension:
    stands = remaining(self: &Self, now: u64) -> Option<SuspensionPeriod>;
}

methods! { UplinkHistory:
    all_followed = selected_uplinks(self: &Self) -> impl Iterator<Item = (&str, Family, &str)>;
    all_seen = observations(self: &Self) -> impl Iterator<Item = (&str, Family, UplinkObservation)>;
    follow = note_selected(self: &mut Self, list: &str, family: Family, uplink: &str);
    followed = selected_uplink(self: &Self, list: &str, family: Family) -> Option<&str>;
    hold = note_network_only(self: &mut Self, uplink: &str, family: Family, now: u64);
    seen = observation(self: &Self, uplink: &str, family: Family) -> Option<UplinkObservation>;
}

methods! { SafetyLimits:
    #[must_use]
    withdrawing = for_record_deletion(self: &Self, made: usize) -> Self;
}

methods! { DomainName:
    below = with_suffix(self: &Self, zone: &Self) -> Result<Self, DomainNameError>;
}

methods! { Pool:
    #[must_use]
    with_turns = with_priorities(self: Self, turns: Vec<SourcePriority>) -> Self;
}

methods! { PushReason:
    before = previous_values(self: &Self) -> &[String];
}

methods! { VoteTally:
    lead = most_votes(self: &Self) -> usize;
    second = second_most_votes(self: &Self) -> usize;
}

methods! { SourceBreaker:
    turn = priority(self: &Self, now: u64) -> SourcePriority;
}

methods! { SourceBreakers:
    turns = priorities(
        self: &Self, sources: &[(&str, &str)], family: Family, now: u64
    ) -> Vec<SourcePriority>;
}

methods! { Verdict:
    agreeing_on = agreeing_on_part(self: &Self, part: AddressPart) -> impl Iterator<Item = &Ballot>;
    outcome_of = outcome_for_part(self: &Self, part: AddressPart) -> QuorumOutcome;
}
