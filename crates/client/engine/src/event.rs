//! The results of a round for each record. They contain data, and no text for users.

mod dns;
mod entry;
mod provider;

pub use dns::DnsKnowledge;
pub use entry::EntryFacts;
pub use provider::{
    AppFinding, ProviderFacts, ReadableFacts, RepeatObstacle, SideEffect, WriteOnlyFacts,
};

use crate::detection::DetectionReport;
use dynflare_core::address::Family;
use dynflare_core::decision::safety;
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::failure::suspension::waits::Wait;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
pub use dynflare_core::plan::Steps;
use dynflare_core::plan::{PlanEffect, PlanNote, PlanRefusal, RecordChange};
use dynflare_core::record::zone::PlannedAddresses;
use dynflare_core::record::{AccountRrSetKey, RecordAttributes, RrSetKey};
use dynflare_core::saved_state::RecordListKind;
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::step::{StepHostname, current_list};
use dynflare_provider::ProviderEntry;
use dynflare_provider::credential_source::CredentialSource;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// What a round has found out about one record, and what it has done.
#[derive(Clone, Debug)]
pub struct RecordEvent {
    /// The account name in the configuration.
    pub account: String,
    /// The name and type.
    pub key: RrSetKey,
    /// The zone, if known.
    pub zone: Option<DomainName>,
    /// How the user has configured the record.
    pub entry: EntryFacts,

    /// The detections of the addresses.
    pub detections: Vec<Arc<DetectionReport>>,
    /// If the record is left out because its hostname keeps the other IP version: the detection of
    /// the address that it would get.
    pub omitted_detection: Option<Arc<DetectionReport>>,
    /// The desired state, if known.
    pub desired: Option<DesiredRrSet>,
    /// What the record contained before the update, if known.
    pub existing: Option<ExistingValues>,
    /// The addresses that visitors also get from this record. `None` if the round has not seen
    /// them.
    pub other_addresses: Option<OtherAddresses>,

    /// The outcome.
    pub outcome: RecordOutcome,
    /// Whether the provider was asked.
    pub knowledge_origin: KnowledgeOrigin,
    /// Remarks from planning.
    pub notes: Vec<PlanNote>,
    /// What has disturbed a write.
    pub write: WriteFacts,
    /// The likely reasons for a refusal.
    pub refusal: RefusalFacts,
    /// When a failed update is tried again.
    pub retry: RetryFacts,

    /// What only one kind of provider adds.
    pub provider: ProviderFacts,
    /// What the name servers return.
    pub dns: DnsKnowledge,
    /// The plan that a [previewed](crate::round::AdmissionInput::previewed) record would have if it
    /// were admitted.
    pub with_consent: Option<Box<RecordEvent>>,
}

/// What has disturbed a write. Both can happen in one round, because it has two attempts.
#[derive(Clone, Copy, Debug, Default)]
pub struct WriteFacts {
    /// Whether the result of a write was unclear. The provider may still apply it, even if a second
    /// attempt has succeeded.
    pub was_unclear: bool,
    /// Whether a write was dropped, because the configuration was replaced.
    pub is_superseded: bool,
}

/// The likely reasons why a provider has refused an update. They decide about the hint.
#[derive(Clone, Debug, Default)]
pub struct RefusalFacts {
    /// Where the credentials are set, if the provider has rejected them.
    pub rejected_credentials: Option<CredentialSource>,
    /// Whether this is a new AAAA record, which may have been refused only because of its type.
    pub may_be_for_ipv6: bool,
    /// What the user can do, if the hostname of an app already leads elsewhere.
    pub conflict_hint: Option<String>,
}

/// When a failed update is tried again.
#[derive(Clone, Copy, Debug, Default)]
pub struct RetryFacts {
    /// Why and until when nothing is sent. `None` if any check may try again.
    pub wait: Option<Wait>,
    /// Whether the event repeats an earlier failure, and nothing was sent.
    pub was_held: bool,
    /// Whether the wait is saved although the provider can be read, because of its write quota.
    pub is_saved_for_quota: bool,
    /// The seconds until the daemon's next attempt.
    pub next_try: Option<u64>,
}

impl RecordEvent {
    /// The wait of the record, if the next process respects it, too.
    pub fn saved_wait(&self) -> Option<Wait> {
        self.retry.wait.filter(|_| self.provider.is_write_only() || self.retry.is_saved_for_quota)
    }

    /// The outcome of a record after asking its provider, without further information.
    pub fn new(account: impl Into<String>, key: RrSetKey, outcome: RecordOutcome) -> Self {
        Self {
            account: account.into(),
            key,
            zone: None,
            entry: EntryFacts::default(),
            detections: Vec::new(),
            omitted_detection: None,
            desired: None,
            existing: None,
            other_addresses: None,
            outcome,
            knowledge_origin: KnowledgeOrigin::Provider,
            notes: Vec::new(),
            write: WriteFacts::default(),
            refusal: RefusalFacts::default(),
            retry: RetryFacts::default(),
            provider: ProviderFacts::Readable(ReadableFacts::default()),
            dns: DnsKnowledge::Nothing,
            with_consent: None,
        }
    }

    /// The plan that the record has if the user agrees to reveal an address. That is this event,
    /// unless it is such a refusal.
    pub fn with_assumed_consent(&self) -> &Self {
        let is_refused =
            matches!(self.outcome, RecordOutcome::Refused(PlanRefusal::RevealsAddress(_)));
        self.with_consent.as_deref().filter(|_| is_refused).unwrap_or(self)
    }

    /// The key in the saved state.
    pub fn account_rrset_key(&self) -> AccountRrSetKey {
        AccountRrSetKey { account: self.account.clone(), key: self.key.clone() }
    }

    /// The record, as messages and the history name it.
    pub fn identity(&self) -> RecordIdentity {
        RecordIdentity::from(&self.account_rrset_key())
    }

    /// The hostname, for a step that changes its entry.
    pub fn step_hostname(&self) -> StepHostname {
        StepHostname {
            name: self.key.name.to_string(),
            account: Some(self.account.clone()),
            entry: self.entry.text.as_deref().map(str::to_owned),
        }
    }

    /// The list for which such a step is worded.
    pub fn list(&self) -> RecordListKind {
        self.entry.list.clone().unwrap_or_else(current_list)
    }

    /// Whether it is an A or AAAA record.
    pub fn is_address(&self) -> bool {
        self.key.rtype.is_address()
    }

    /// The values that the record should have. Empty if they are not known.
    pub fn desired_values(&self) -> &[String] {
        self.desired.as_ref().map_or(&[], |desired| &desired.values)
    }

    /// The planned or completed update of the record. Those of other types have no addresses.
    pub fn planned_addresses(&self) -> PlannedAddresses {
        let proxy = self.desired.as_ref().and_then(|desired| desired.attributes.proxied);
        let unchanged = |values| PlannedAddresses::unchanged(&self.key.name, values, proxy);

        let planned = match &self.outcome {
            _ if !self.is_address() => unchanged(&[]),
            RecordOutcome::Changed(steps, effect) | RecordOutcome::Pending(steps, effect) => {
                steps.planned_addresses(effect, self.desired_values(), proxy)
            }
            RecordOutcome::Unchanged(_) => unchanged(self.desired_values()),
            _ => unchanged(&[]),
        };

        let has_uplink = self.detections.iter().any(|report| report.uplink.is_some());
        let has_own_source = self.entry.named_source.is_some() || has_uplink;
        PlannedAddresses { has_own_source, ..planned }
    }

    /// Whether the provider's proxy answers for the record now. `None` if this is unknown.
    pub fn is_proxied(&self) -> Option<bool> {
        if let Some(is_proxied) = self.provider.is_name_proxied() {
            return Some(is_proxied);
        }

        let after_change = |change: &RecordChange| match change {
            RecordChange::Update { record, attributes, .. } => {
                attributes.proxied.or(record.attributes.proxied)
            }
            RecordChange::Create { attributes, .. } => attributes.proxied,
            RecordChange::Delete { .. } => None,
        };
        let changes = if let RecordOutcome::Changed(steps, _) = &self.outcome {
            steps.changes()
        } else {
            &[]
        };
        // A record that has disappeared is created again as it was.
        let existing = self.existing.as_ref().filter(|found| !found.values.is_empty());
        changes.iter().filter_map(after_change).max().or(existing.map(|found| found.is_proxied))
    }
}

/// What a record contained when it was read.
#[derive(Clone, Debug, Default)]
pub struct ExistingValues {
    /// The values, without texts of another kind.
    pub values: Vec<String>,
    /// Whether the provider's proxy answers for one of them.
    pub is_proxied: bool,
    /// The longest TTL in seconds, if it is known.
    pub ttl: Option<u32>,
}

/// The addresses in a record that no instance of Dynflare is known to manage.
#[derive(Clone, Debug, Default)]
pub struct OtherAddresses {
    /// The addresses of ordinary records. At a write-only provider, all that DNS returns.
    pub values: BTreeSet<IpAddr>,
    /// The addresses that DNS returns, although the provider does not list them.
    pub unlisted: BTreeSet<IpAddr>,
    /// The provider's forwardings, aliases and templates that give the hostname further addresses.
    pub entries: Vec<ProviderEntry>,
    /// All addresses that the provider lists, including those that Dynflare does not manage.
    pub(crate) listed: BTreeSet<IpAddr>,
    /// Whether the provider has comments, in which a mark can name their owner.
    pub can_be_marked: bool,
}

/// The attributes of existing records that these steps change.
pub fn changed_attributes(steps: &Steps) -> Option<RecordAttributes> {
    if let Some(step) = steps.replace() {
        let stays = !step.expect.values.is_empty() && !step.values.is_empty();
        let is_changed = stays && step.expect.ttl.is_some_and(|ttl| ttl != step.ttl);
        return is_changed
            .then(|| RecordAttributes { ttl: Some(step.ttl), ..RecordAttributes::default() });
    }
    steps.changes().iter().find_map(|change| match change {
        RecordChange::Update { attributes, .. } if !attributes.is_empty() => {
            Some(attributes.clone())
        }
        _ => None,
    })
}

/// How it is known that a record is up to date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KnowledgeOrigin {
    /// The provider was asked, or the name servers if it does not return records.
    Provider,
    /// The provider was asked earlier, and the desired state has not changed.
    EarlierRound,
}

/// The outcome of a record.
#[derive(Clone, Debug, strum::EnumIs, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RecordOutcome {
    /// It was already up to date. Contains the values.
    Unchanged(Vec<String>),
    /// It was updated.
    Changed(Steps, PlanEffect),
    /// It would be updated (`plan`, `--dry-run`).
    Pending(Steps, PlanEffect),
    /// It was skipped, because the machine has no address of this family and none is required.
    Absent(Family),
    /// It was skipped like [`Self::Absent`], but still has these managed values. They are outdated
    /// and are kept.
    LeftOver(Family, Vec<String>, GraceState),
    /// The machine certainly has no address of this family. The managed values are deleted after
    /// this time unless an address reappears.
    Grace(Family, Duration),
    /// Its hostname already works without it, so nothing is written.
    LeftAlone(LeftName),
    /// There was no agreement on an address.
    NotAgreed(Family),
    /// The existing records do not allow an update.
    Refused(PlanRefusal),
    /// A safety check prevents the update.
    Guarded(safety::SafetyRefusal),
    /// The update failed.
    Failed(Fault, ApplyProgress),
    /// It is unclear whether the update succeeded. Listing the records again did not confirm it.
    Unconfirmed(Fault),
}

/// What a failed update has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ApplyProgress {
    /// Nothing.
    Nothing,
    /// Some of the changes were applied.
    Partial,
}

impl RecordOutcome {
    /// The identifier for machine-readable output.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::LeftOver(_, _, GraceState::NotYet) => "absent",
            outcome => outcome.into(),
        }
    }

    /// The error of the provider, if the update has failed or is unconfirmed.
    pub fn fault(&self) -> Option<&Fault> {
        if let Self::Failed(fault, _) | Self::Unconfirmed(fault) = self {
            Some(fault)
        } else {
            None
        }
    }

    /// The effect on the exit code.
    pub fn severity(&self) -> OutcomeSeverity {
        match self {
            // Outdated values that are kept are the user's choice, so they are not a failure.
            Self::Unchanged(_)
            | Self::Absent(_)
            | Self::LeftOver(..)
            | Self::Grace(..)
            | Self::LeftAlone(_) => OutcomeSeverity::UpToDate,
            Self::Changed(..) => OutcomeSeverity::Updated,
            Self::Pending(..) => OutcomeSeverity::Pending,
            Self::NotAgreed(_) => OutcomeSeverity::NotAgreed,
            Self::Guarded(_) | Self::Unconfirmed(_) => OutcomeSeverity::FailedTemporarily,
            Self::Failed(fault, _) if fault.class.policy().is_temporary() => {
                OutcomeSeverity::FailedTemporarily
            }
            Self::Failed(..) | Self::Refused(_) => OutcomeSeverity::Failed,
        }
    }
}

/// The effect of an outcome on the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutcomeSeverity {
    /// Everything was up to date, and nothing was written.
    UpToDate,
    /// The record was updated.
    Updated,
    /// The record would be updated.
    Pending,
    /// No address was agreed on, and the record was kept.
    NotAgreed,
    /// The update failed, but may succeed later.
    FailedTemporarily,
    /// The update failed and will only succeed after a change by the user.
    Failed,
}
