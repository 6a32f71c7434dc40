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

#[doc(hidden)]
impl HostId {
    #[deprecated = "renamed to `address_in`"]
    pub fn under(self, prefix: Prefix) -> Result<Ipv6Addr, HostIdError> {
        self.address_in(prefix)
    }
}

#[doc(hidden)]
impl Absence {
    #[deprecated = "renamed to `extended`"]
    #[must_use]
    pub fn again(self, now: u64, grace: u64) -> Self {
        self.extended(now, grace)
    }
}

#[doc(hidden)]
impl AgreedAddresses {
    #[deprecated = "renamed to `for_additional_address`"]
    #[must_use]
    pub fn beside(&self, address: IpAddr) -> Self {
        self.for_additional_address(address)
    }

    #[deprecated = "renamed to `for_family`"]
    pub fn of(&self, family: Family) -> &DetectedAddress {
        self.for_family(family)
    }
}

#[doc(hidden)]
impl DesiredRrSet {
    #[deprecated = "renamed to `matches_template`"]
    pub fn fits(&self, content: &str) -> bool {
        self.matches_template(content)
    }

    #[deprecated = "renamed to `contains_value`"]
    pub fn wants(&self, content: &str) -> bool {
        self.contains_value(content)
    }
}

#[doc(hidden)]
impl HostIdSet {
    #[deprecated = "renamed to `addresses_in_network_of`"]
    pub fn beside(&self, address: Ipv6Addr) -> Vec<Ipv6Addr> {
        self.addresses_in_network_of(address)
    }

    #[deprecated = "renamed to `prefix_length`"]
    pub fn length(&self) -> u8 {
        self.prefix_length()
    }
}

#[doc(hidden)]
impl OwnerMark {
    #[deprecated = "renamed to `ownership_of`"]
    pub fn found_in(&self, comment: &str) -> Ownership {
        self.ownership_of(comment)
    }

    #[deprecated = "renamed to `unnamed`"]
    pub fn plain() -> Self {
        Self::unnamed()
    }
}

#[doc(hidden)]
impl ContentTemplate {
    #[deprecated = "renamed to `matches_content`"]
    pub fn fits(&self, rtype: RecordType, content: &str) -> bool {
        self.matches_content(rtype, content)
    }

    #[deprecated = "renamed to `has_placeholder`"]
    pub fn needs(&self, family: Family) -> bool {
        self.has_placeholder(family)
    }
}

#[doc(hidden)]
impl RecordTemplate {
    #[deprecated = "renamed to `value_count`"]
    pub fn breadth(&self) -> usize {
        self.value_count()
    }

    #[deprecated = "renamed to `derive_for_uplinks`"]
    pub fn derive_all(&self, known: &[AgreedAddresses]) -> DesiredRrSetOutcome {
        self.derive_for_uplinks(known)
    }

    #[deprecated = "renamed to `empty_rrset`"]
    pub fn nothing(&self) -> DesiredRrSet {
        self.empty_rrset()
    }

    #[deprecated = "renamed to `with_host_ids`"]
    pub fn with_hosts(self, hosts: HostIdSet) -> Result<Self, RecordTemplateError> {
        self.with_host_ids(hosts)
    }
}

#[doc(hidden)]
impl Fault {
    #[deprecated = "renamed to `with_hint`"]
    #[must_use]
    pub fn hint(self, hint: impl Into<String>) -> Self {
        self.with_hint(hint)
    }

    #[deprecated = "renamed to `with_retry_after`"]
    #[must_use]
    pub fn retry_after(self, wait: Option<Duration>) -> Self {
        self.with_retry_after(wait)
    }

    #[deprecated = "renamed to `with_reply`"]
    #[must_use]
    pub fn said(self, reply: impl Into<String>) -> Self {
        self.with_reply(reply)
    }

    #[deprecated = "renamed to `with_status`"]
    #[must_use]
    pub fn status(self, status: impl Into<String>) -> Self {
        self.with_status(status)
    }
}

#[doc(hidden)]
impl Incidents {
    #[deprecated = "renamed to `has_same_notifications`"]
    pub fn tell_as(&self, other: &Self) -> bool {
        self.has_same_notifications(other)
    }
}

#[doc(hidden)]
impl AttemptOutcome {
    #[deprecated = "renamed to `is_up_to_date`"]
    pub fn is_right(self) -> bool {
        self.is_up_to_date()
    }
}

#[doc(hidden)]
impl Scheduler {
    #[deprecated = "renamed to `is_awaiting_answer`"]
    pub fn awaits(&self, record: usize) -> bool {
        self.is_awaiting_answer(record)
    }

    #[deprecated = "renamed to `next_wake_up`"]
    pub fn due(&self) -> Option<MonotonicTime> {
        self.next_wake_up()
    }

    #[deprecated = "renamed to `last_healthy`"]
    pub fn fine(&self) -> Option<u64> {
        self.last_healthy()
    }

    #[deprecated = "renamed to `is_loading_config`"]
    pub fn is_loading(&self) -> bool {
        self.is_loading_config()
    }

    #[deprecated = "renamed to `is_up_to_date`"]
    pub fn is_right(&self, record: usize) -> Option<bool> {
        self.is_up_to_date(record)
    }

    #[deprecated = "renamed to `sync_incidents`"]
    pub fn learn(&mut self, incidents: &Incidents, now: CurrentTime) {
        self.sync_incidents(incidents, now);
    }

    #[deprecated = "renamed to `handle_event`"]
    pub fn on(&mut self, now: CurrentTime, event: DaemonEvent) -> Vec<SchedulerAction> {
        self.handle_event(now, event)
    }

    #[deprecated = "renamed to `for_single_run`"]
    #[must_use]
    pub fn once(self) -> Self {
        self.for_single_run()
    }

    #[deprecated = "renamed to `with_incidents`"]
    #[must_use]
    pub fn recalling(self, incidents: &Incidents, now: CurrentTime) -> Self {
        self.with_incidents(incidents, now)
    }

    #[deprecated = "renamed to `current_round_cause`"]
    pub fn under_way(&self) -> Option<RoundCause> {
        self.current_round_cause()
    }

    #[deprecated = "renamed to `has_suspended_record`"]
    pub fn waits_for_somebody(&self) -> bool {
        self.has_suspended_record()
    }

    #[deprecated = "renamed to `settings`"]
    pub fn wants(&self) -> &SchedulerSettings {
        self.settings()
    }

    #[deprecated = "renamed to `has_been_skipped`"]
    pub fn was_passed_over(&self, record: usize) -> bool {
        self.has_been_skipped(record)
    }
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

    #[deprecated = "renamed to `forget_intended`"]
    pub fn abandon(&mut self, key: &AccountRrSetKey, fresh: &[String]) {
        self.forget_intended(key, fresh);
    }

    #[deprecated = "renamed to `is_equivalent_to`"]
    pub fn decides_as(&self, other: &Self) -> bool {
        self.is_equivalent_to(other)
    }

    #[deprecated = "renamed to `note_values_current`"]
    pub fn end_left_over(&mut self, key: &AccountRrSetKey) {
        self.note_values_current(key);
    }

    #[deprecated = "renamed to `note_intended`"]
    pub fn intend(&mut self, key: &AccountRrSetKey, values: &[String]) -> Vec<String> {
        self.note_intended(key, values)
    }

    /// Whether someone else may have created a managed value.
    #[deprecated = "replaced by `known_values`"]
    pub fn is_taken_over(&self, key: &AccountRrSetKey) -> bool {
        self.entries().any(|(other, entry)| other == key && entry.taken_over)
    }

    #[deprecated = "renamed to `note_values_outdated`"]
    pub fn note_left_over(&mut self, key: &AccountRrSetKey, now: u64, grace: u64) -> GraceState {
        self.note_values_outdated(key, now, grace)
    }

    #[deprecated = "renamed to `managed_values`"]
    pub fn ours(&self, key: &AccountRrSetKey) -> Vec<String> {
        self.managed_values(key)
    }

    #[deprecated = "renamed to `note_published`"]
    pub fn publish(&mut self, key: &AccountRrSetKey, values: &[String], now: u64) {
        self.note_published(key, values, now);
    }

    #[deprecated = "renamed to `note_accepted_push`"]
    pub fn publish_at(
        &mut self,
        key: &AccountRrSetKey,
        values: &[String],
        now: u64,
        account: SettingsFingerprint,
    ) {
        self.note_accepted_push(key, values, now, account);
    }

    #[deprecated = "renamed to `note_change`"]
    pub fn record_change(&mut self, key: &AccountRrSetKey, effect: &PlanEffect, now: u64) {
        self.note_change(key, effect, now);
    }

    #[deprecated = "renamed to `note_push_refused`"]
    pub fn refused(&mut self, key: &AccountRrSetKey, earlier: Option<LastPush>) {
        self.note_push_refused(key, earlier);
    }

    #[deprecated = "renamed to `note_push`"]
    pub fn send(&mut self, key: &AccountRrSetKey, now: u64) {
        self.note_push(key, now);
    }

    #[deprecated = "renamed to `last_push`"]
    pub fn sent(&self, key: &AccountRrSetKey) -> Option<LastPush> {
        self.last_push(key)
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

    #[deprecated = "renamed to `accepting_account`"]
    pub fn taken_by(&self, key: &AccountRrSetKey) -> Option<SettingsFingerprint> {
        self.accepting_account(key)
    }

    #[deprecated = "renamed to `note_push_not_sent`"]
    pub fn unsent(&mut self, key: &AccountRrSetKey, earlier: Option<LastPush>) {
        self.note_push_not_sent(key, earlier);
    }

    #[deprecated = "renamed to `last_written`"]
    pub fn written(&self, key: &AccountRrSetKey) -> Option<u64> {
        self.last_written(key)
    }
}

#[doc(hidden)]
impl ShownNotices {
    #[deprecated = "renamed to `note_shown`"]
    pub fn is_news(&mut self, text: &str, now: u64) -> bool {
        self.note_shown(text, now)
    }

    #[deprecated = "renamed to `last_applied_at`"]
    pub fn last(&self, text: &str) -> Option<u64> {
        self.last_applied_at(text)
    }
}

#[doc(hidden)]
impl Opinion {
    #[deprecated = "renamed to `masked_to`"]
    #[must_use]
    pub fn part(self, part: AddressPart) -> Self {
        self.masked_to(part)
    }
}

#[doc(hidden)]
impl QuorumVote {
    #[deprecated = "renamed to `with_address_parts`"]
    #[must_use]
    pub fn about(self, parts: &[AddressPart]) -> Self {
        self.with_address_parts(parts)
    }

    #[deprecated = "renamed to `handle_event`"]
    pub fn on(&mut self, now: Duration, event: QuorumEvent) -> Vec<QuorumAction> {
        self.handle_event(now, event)
    }
}

#[doc(hidden)]
impl QuorumRules {
    #[deprecated = "renamed to `panel_size`"]
    pub fn panel(&self) -> usize {
        self.panel_size()
    }

    #[deprecated = "renamed to `with_timeouts`"]
    pub fn timed(self, timeouts: QuorumTimeouts) -> Result<Self, QuorumRulesError> {
        self.with_timeouts(timeouts)
    }
}

#[doc(hidden)]
impl Random {
    #[deprecated = "renamed to `next_u64`"]
    pub fn throw(&mut self) -> u64 {
        self.next_u64()
    }
}

#[doc(hidden)]
impl RequestBudget {
    #[deprecated = "renamed to `start_cooldown`"]
    pub fn rest_until(&mut self, until: MonotonicTime, now: MonotonicTime) {
        self.start_cooldown(until, now);
    }

    #[deprecated = "renamed to `cooldown_left`"]
    pub fn rests(&self, now: MonotonicTime) -> Option<Duration> {
        self.cooldown_left(now)
    }
}

#[doc(hidden)]
impl Jitter {
    #[deprecated = "renamed to `random_delay`"]
    pub fn late(most: Duration, random: u64) -> Duration {
        Self::random_delay(most, random)
    }

    #[deprecated = "renamed to `apply`"]
    pub fn spread(self, interval: Duration, random: u64) -> Duration {
        self.apply(interval, random)
    }
}

#[doc(hidden)]
impl Suspension {
    #[deprecated = "renamed to `remaining`"]
    pub fn stands(&self, now: u64) -> Option<SuspensionPeriod> {
        self.remaining(now)
    }
}

#[doc(hidden)]
impl UplinkHistory {
    #[deprecated = "renamed to `selected_uplinks`"]
    pub fn all_followed(&self) -> impl Iterator<Item = (&str, Family, &str)> {
        self.selected_uplinks()
    }

    #[deprecated = "renamed to `observations`"]
    pub fn all_seen(&self) -> impl Iterator<Item = (&str, Family, UplinkObservation)> {
        self.observations()
    }

    #[deprecated = "renamed to `note_selected`"]
    pub fn follow(&mut self, list: &str, family: Family, uplink: &str) {
        self.note_selected(list, family, uplink);
    }

    #[deprecated = "renamed to `selected_uplink`"]
    pub fn followed(&self, list: &str, family: Family) -> Option<&str> {
        self.selected_uplink(list, family)
    }

    #[deprecated = "renamed to `note_network_only`"]
    pub fn hold(&mut self, uplink: &str, family: Family, now: u64) {
        self.note_network_only(uplink, family, now);
    }

    #[deprecated = "renamed to `observation`"]
    pub fn seen(&self, uplink: &str, family: Family) -> Option<UplinkObservation> {
        self.observation(uplink, family)
    }
}

#[doc(hidden)]
impl SafetyLimits {
    #[deprecated = "renamed to `for_record_deletion`"]
    #[must_use]
    pub fn withdrawing(&self, made: usize) -> Self {
        self.for_record_deletion(made)
    }
}

#[doc(hidden)]
impl DomainName {
    #[deprecated = "renamed to `with_suffix`"]
    pub fn below(&self, zone: &Self) -> Result<Self, DomainNameError> {
        self.with_suffix(zone)
    }
}

#[doc(hidden)]
impl Pool {
    #[deprecated = "renamed to `with_priorities`"]
    #[must_use]
    pub fn with_turns(self, turns: Vec<SourcePriority>) -> Self {
        self.with_priorities(turns)
    }
}

#[doc(hidden)]
impl PushReason {
    #[deprecated = "renamed to `previous_values`"]
    pub fn before(&self) -> &[String] {
        self.previous_values()
    }
}

#[doc(hidden)]
impl VoteTally {
    #[deprecated = "renamed to `most_votes`"]
    pub fn lead(&self) -> usize {
        self.most_votes()
    }

    #[deprecated = "renamed to `second_most_votes`"]
    pub fn second(&self) -> usize {
        self.second_most_votes()
    }
}

#[doc(hidden)]
impl SourceBreaker {
    #[deprecated = "renamed to `priority`"]
    pub fn turn(&self, now: u64) -> SourcePriority {
        self.priority(now)
    }
}

#[doc(hidden)]
impl SourceBreakers {
    #[deprecated = "renamed to `priorities`"]
    pub fn turns(&self, sources: &[(&str, &str)], family: Family, now: u64) -> Vec<SourcePriority> {
        self.priorities(sources, family, now)
    }
}

#[doc(hidden)]
impl Verdict {
    #[deprecated = "renamed to `agreeing_on_part`"]
    pub fn agreeing_on(&self, part: AddressPart) -> impl Iterator<Item = &Ballot> {
        self.agreeing_on_part(part)
    }

    #[deprecated = "renamed to `outcome_for_part`"]
    pub fn outcome_of(&self, part: AddressPart) -> QuorumOutcome {
        self.outcome_for_part(part)
    }
}
