//! Asks the provider what DNS cannot show: the addresses behind Cloudflare's proxy, whether the
//! credentials are the reason for an outdated record, and whether a missing one is wanted at all.

use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_core::saved_state::SavedState;
use dynflare_edit::lookup::{self, RecordPlace};
use dynflare_engine::event::RecordOutcome;
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_messages::hint::Hint;
use dynflare_net::Network;
use dynflare_report::fault_text::credential_hint;
use dynflare_round_setup::RoundSetup;
use dynflare_round_setup::open_adapters::OpenAdapters;

/// What the provider says about a hostname.
pub(super) enum ProviderAnswer {
    /// It was not asked, or has nothing to add to DNS.
    Nothing,
    /// The addresses of both families, or the alias, behind the proxy.
    Records(Vec<Record>),
    /// It has rejected the credentials.
    Denied(Explanation),
    /// It cannot be read for another reason.
    Unreadable(Explanation),
}

/// The question about a configured record.
pub(super) struct ProviderQuery<'q> {
    pub(super) record: &'q RecordSettings,
    pub(super) settings: &'q Settings,
    pub(super) adapters: &'q OpenAdapters,
}

impl ProviderQuery<'_> {
    /// The records to which the proxy sends the visitors of a hostname.
    pub(super) async fn read_behind_proxy(&self, name: &DomainName) -> ProviderAnswer {
        if !self.has_credentials() {
            let cause = "some credentials in the configuration are missing or unreadable";
            return ProviderAnswer::Unreadable(Explanation::new(cause, "run `dynflare check`"));
        }
        let place = self.place();
        if !place.may_be_proxied() {
            return ProviderAnswer::Nothing;
        }

        // The configured record can be a wildcard, which only answers for names without records.
        let mut result = lookup::hostname_records(&place, name).await;
        if self.record.name() != name && matches!(&result, Ok(Some(own)) if own.is_empty()) {
            result = lookup::hostname_records(&place, self.record.name()).await;
        }
        match result {
            Ok(records) => records.map_or(ProviderAnswer::Nothing, ProviderAnswer::Records),
            Err(fault) => self.explain(&fault),
        }
    }

    /// Finds out whether an update could correct the record.
    pub(super) async fn test_access(&self) -> ProviderAnswer {
        let fault = lookup::find_read_fault(self.place()).await;
        fault.map_or(ProviderAnswer::Nothing, |fault| self.explain(&fault))
    }

    /// Whether update checks give `name` no record of this type. That is so if they
    /// [leave it out](dynflare_core::decision::admission), or if the configured record is a correct
    /// wildcard, which the hostname's own records must be hiding.
    pub(super) async fn is_left_out(
        &self,
        name: &DomainName,
        state: &SavedState,
        network: &Network,
    ) -> bool {
        let key = self.record.account_rrset_key();
        if state.left_name(&key).is_some() {
            return true;
        }
        if !self.has_credentials() {
            return false;
        }

        let setup = RoundSetup::with_adapters(network.clone(), self.settings, self.adapters);
        let mut records = setup.records.to_vec();
        records.retain(|one| one.account == key.account && one.template.key().name == key.key.name);
        let state = StateHandle::new(state.clone(), None);
        let mut round = setup.round(self.settings, records, state, RoundMode::Plan);
        round.dns = None;

        let events = round.run().await.records;
        let mut own = events.iter().filter(|event| event.key == key.key);
        own.any(|event| match event.outcome {
            RecordOutcome::LeftAlone(_) => true,
            RecordOutcome::Unchanged(_) => key.key.name != *name,
            _ => false,
        })
    }

    /// The port check also runs if the account's secrets cannot be read.
    fn has_credentials(&self) -> bool {
        self.settings.accounts.contains_key(&self.record.account)
    }

    fn place(&self) -> RecordPlace {
        lookup::places([self.record], self.settings, self.adapters).remove(0)
    }

    fn explain(&self, fault: &Fault) -> ProviderAnswer {
        let account = &self.record.account;
        let cleaner = self.settings.cleaner();
        let cause = fault_cause(fault, &cleaner);
        let hint = Hint::from(cleaner.clean(fault.hint.as_deref().unwrap_or(fault.class.remedy())));
        if fault.class != FaultClass::Denied || fault.is_from_gateway {
            return ProviderAnswer::Unreadable(Explanation::new(cause, hint));
        }

        let hint = match self.settings.credential_sources.get(account) {
            Some(source) => credential_hint(hint, account, source),
            None => hint,
        };
        ProviderAnswer::Denied(Explanation::new(cause, hint))
    }
}
