//! The record with which `dynflare doctor --write` tests a provider. Ordinary rounds write it, so
//! the test covers everything that an update needs.
//!
//! Its name and addresses are always the same. A later test therefore recognizes and deletes a
//! record that a killed one has left, without any saved state. No other value is ever changed or
//! deleted.

use dynflare_config::Settings;
use dynflare_core::address::DetectedAddress;
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::record_policy::{CleanupPolicy, RecordPolicy};
use dynflare_core::desired::{AgreedAddresses, DriftPolicy, RecordTemplate, TakeoverPolicy};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::KnownValues;
use dynflare_core::record::{RecordAttributes, RecordType, RrSetKey};
use dynflare_edit::lookup;
use dynflare_engine::round::{
    AddressInput, AdmissionInput, ManagedRecord, Round, RoundMode, UnsavedFailures,
};
use dynflare_engine::state::StateHandle;
use dynflare_provider::registry::AttributeKind;
use dynflare_provider::{AccountPlan, Adapter, RecordRestriction, find_restriction};
use dynflare_report::event::{ApplyProgress, RecordEvent, RecordOutcome};
use dynflare_round_setup::RoundSetup;
use dynflare_round_setup::open_adapters::WRITE_TEST_LABEL;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Its first and its second value. They are reserved for documentation (RFC 5737), so they lead
/// nowhere.
pub(super) const ADDRESSES: [Ipv4Addr; 2] =
    [Ipv4Addr::new(192, 0, 2, 1), Ipv4Addr::new(192, 0, 2, 2)];

/// How long a provider may need until it returns a change, or until it accepts requests again.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// The pause before a request is repeated.
const PAUSE: Duration = Duration::from_secs(3);

/// How often the deletion is tried.
const MAX_DELETIONS: usize = 3;

/// How a deletion has ended without an error.
pub(super) enum Deletion {
    /// The provider had the record, and no longer has it.
    Done,
    NothingFound,
}

/// The record at one account.
pub(super) struct ScratchRecord<'a> {
    settings: &'a Settings,
    setup: &'a RoundSetup,
    record: ManagedRecord,
    state: StateHandle,
    /// Whether a write of this test may have created it.
    pub(super) may_exist: bool,
    /// Whether the provider may still apply a write that it has not answered.
    pub(super) had_unclear_write: bool,
}

impl<'a> ScratchRecord<'a> {
    /// The record in the zone of a configured one. Nothing is written.
    pub(super) async fn next_to(
        configured: &ManagedRecord,
        settings: &'a Settings,
        setup: &'a RoundSetup,
    ) -> Result<Self, Fault> {
        let adapter = setup.adapter(configured).expect("invariant: each record has an account");
        let configured_zone = (configured.zone.as_ref(), configured.zone_id.as_deref());
        let zone = lookup::zone(adapter, configured_zone, &configured.template.key().name).await?;
        let zone = zone.expect("invariant: only providers with zones are tested");

        let name = DomainName::parse(&format!("{WRITE_TEST_LABEL}.{}", zone.name))
            .map_err(|error| Fault::invalid(format!("the test hostname is invalid: {error}")))?;
        let key = RrSetKey { name, rtype: RecordType::A };
        let template = RecordTemplate::new(key, configured.template.owner().clone(), Vec::new());
        let template = template.expect("invariant: an address record needs no content");

        // Without this option, the record would be refused below a proxied wildcard.
        let has_proxy = matches!(adapter, Adapter::Records(records) if records.info().supports(AttributeKind::Proxied));
        let proxied = has_proxy.then_some(false);
        let attributes = RecordAttributes { proxied, ..RecordAttributes::default() };
        let template = template.with_attributes(attributes, DriftPolicy::Leave);
        let template = template.expect("invariant: only a comment can be invalid");

        let record = ManagedRecord {
            zone: Some(zone.name),
            zone_id: Some(zone.id),
            template: template.with_takeover(TakeoverPolicy::Forbidden),
            text: None,
            policy: RecordPolicy {
                on_no_address: CleanupPolicy::Delete,
                grace: Duration::ZERO,
                ..RecordPolicy::default()
            },
            ..configured.clone()
        };

        Ok(Self {
            settings,
            setup,
            record,
            state: StateHandle::default(),
            may_exist: false,
            had_unclear_write: false,
        })
    }

    pub(super) fn name(&self) -> String {
        self.record.template.key().name.to_string()
    }

    /// Whether the configured record next to it has `confirm` on.
    pub(super) fn is_compared_with_dns(&self) -> bool {
        self.record.is_compared_with_dns
    }

    /// Deletes a record that an earlier test has left.
    pub(super) async fn prepare(&mut self) -> Result<(), Fault> {
        self.delete_once().await?;
        // Whatever remains belongs to the user.
        self.state = StateHandle::default();
        Ok(())
    }

    /// Whether [`Self::prepare`] has found a wildcard that allows no record with this name.
    pub(super) async fn is_excluded_by_wildcard(&self) -> bool {
        let Some(Adapter::RrSets(adapter)) = self.setup.adapter(&self.record) else { return false };
        let key = self.record.template.key();

        // After an outage, the creation reports the error.
        let restriction = find_restriction(&**adapter, key, &AccountPlan::default()).await;
        matches!(restriction, Ok(Some(RecordRestriction::BelowWildcard(..))))
    }

    /// Deletes the record. Tries again after a temporary failure.
    pub(super) async fn delete(&mut self) -> Result<Deletion, Fault> {
        for _ in 1..MAX_DELETIONS {
            match self.delete_once().await {
                Err(fault) if fault.class.policy().is_temporary() => {
                    sleep(pause_after(&fault)).await;
                }
                result => return result,
            }
        }
        self.delete_once().await
    }

    async fn delete_once(&mut self) -> Result<Deletion, Fault> {
        let values = ADDRESSES.map(|address| address.to_string()).to_vec();
        let created = KnownValues::new(values.clone(), values);
        self.state.lock().note_known(
            &self.record.account_rrset_key(),
            &created,
            dynflare_engine::now(),
        );

        match self.write(None).await?.outcome {
            RecordOutcome::Unchanged(_) if self.is_never_listed() => {
                Err(Fault::invalid("the provider has never listed it"))
            }
            // An earlier attempt may have deleted it without a response.
            RecordOutcome::Unchanged(_) => Ok(Deletion::NothingFound),
            _ => Ok(Deletion::Done),
        }
    }

    fn is_never_listed(&self) -> bool {
        self.state.lock().is_never_listed(&self.record.account_rrset_key())
    }

    /// Gives the record this address or none, and waits until the provider returns the result.
    pub(super) async fn write(&mut self, address: Option<Ipv4Addr>) -> Result<RecordEvent, Fault> {
        let event = self.run_round(RoundMode::Apply, address).await;
        let has_no_effect = matches!(
            event.outcome,
            RecordOutcome::Refused(_) | RecordOutcome::Failed(_, ApplyProgress::Nothing)
        );
        self.may_exist |= address.is_some() && !has_no_effect;
        self.had_unclear_write |= address.is_some() && event.write.was_unclear;

        match &event.outcome {
            RecordOutcome::Unchanged(_) => return Ok(event),
            RecordOutcome::Changed(..) => {}
            RecordOutcome::Unconfirmed(_) if self.is_never_listed() => {}
            outcome => return Err(fault_of(outcome)),
        }

        self.wait_until_listed(address).await?;
        Ok(event)
    }

    /// Reads the record until the provider returns this address, or no record for `None`.
    async fn wait_until_listed(&self, address: Option<Ipv4Addr>) -> Result<(), Fault> {
        let end = Instant::now() + MAX_WAIT;
        loop {
            let fault = match self.run_round(RoundMode::Plan, address).await.outcome {
                RecordOutcome::Unchanged(_) => return Ok(()),
                outcome => fault_of(&outcome),
            };
            if !fault.class.policy().is_temporary() || Instant::now() >= end {
                return Err(fault);
            }
            sleep(pause_after(&fault)).await;
        }
    }

    async fn run_round(&self, mode: RoundMode, address: Option<Ipv4Addr>) -> RecordEvent {
        let address = address
            .map_or(DetectedAddress::NoAddress, |address| DetectedAddress::Address(address.into()));
        let addresses =
            AddressInput::Given(AgreedAddresses::new(address, DetectedAddress::NoAddress));
        let records = vec![ManagedRecord { addresses, ..self.record.clone() }];

        let allow = vec!["192.0.2.0/24".parse().expect("invariant: it is a prefix")];
        let round = Round {
            limits: SafetyLimits { allow, deletions: ADDRESSES.len(), ..SafetyLimits::default() },
            dns: None,
            failures: UnsavedFailures::default(),
            regular_check: None,
            admission: AdmissionInput::default(),
            ..self.setup.round(self.settings, records, self.state.clone(), mode)
        };
        Box::pin(round.run()).await.records.pop().expect("invariant: each record has an outcome")
    }
}

fn pause_after(fault: &Fault) -> Duration {
    fault.retry_after.unwrap_or_default().clamp(PAUSE, MAX_WAIT)
}

/// Why the record does not have the desired value.
fn fault_of(outcome: &RecordOutcome) -> Fault {
    match outcome {
        RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => fault.clone(),
        RecordOutcome::Refused(_) => {
            Fault::invalid("the hostname has other records, which stay unchanged")
                .with_hint("delete them at the provider if you do not need them")
        }
        _ => Fault::new(
            FaultClass::Unconfirmed,
            "the provider has accepted the change, but does not return it",
        ),
    }
}
