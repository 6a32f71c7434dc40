//! Creates what a round needs from the settings: adapters, sources, network and saved state.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod listable_zones;
pub mod open_adapters;

use crate::open_adapters::OpenAdapters;
pub use crate::open_adapters::open;
use dynflare_config::record::RecordDefinition;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::address::DetectedAddress;
use dynflare_core::desired::{AgreedAddresses, RecordTemplate};
use dynflare_core::quorum::QuorumTimeouts;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::config_lock::ConfigGuard;
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer};
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::{
    AddressInput, AdmissionInput, DetectionHistory, DetectionSetup, DnsAccess, DnsView, Interrupt,
    ManagedRecord, ReviewSetup, Round, RoundMode, UnsavedFailures, Uplink, VoteScope,
};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::{self, LoadedState, StateFile};
use dynflare_engine::{now, seed};
use dynflare_net::connection::tls::KeyExchange;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::credential_source::CredentialSource;
use dynflare_provider::push::PushFamilyScope;
use dynflare_provider::{AccountSettings, Adapter, RequestBudgets, rest};
use dynflare_source::interface::local_network::LocalNetwork;
use dynflare_source::{AddressFilters, Source};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The network with the configured options, but without proxies: only requests to providers and
/// notification targets use them.
pub fn network(settings: &Settings) -> Network {
    let key_exchange = if settings.general.post_quantum.value {
        KeyExchange::PostQuantum
    } else {
        KeyExchange::Classical
    };

    Network::new(NetworkSettings {
        ca_files: settings.ca_files.iter().map(|file| file.value.clone()).collect(),
        user_agent: concat!(
            "dynflare/",
            env!("CARGO_PKG_VERSION"),
            " (+",
            env!("CARGO_PKG_REPOSITORY"),
            ")"
        )
        .to_owned(),
    })
    .with_key_exchange(key_exchange)
    .with_unused_proxy(settings.proxies.name())
}

/// The adapters of all accounts, over the system's default route.
pub fn open_accounts(settings: &Settings, network: &Network) -> BTreeMap<String, Adapter> {
    let budgets = RequestBudgets::new();
    let names = settings.accounts.keys();
    names
        .filter_map(|name| Some((name.clone(), open(settings, name, network, &budgets)?)))
        .collect()
}

/// Ends the sessions at the providers. They limit the number of sessions, and each run starts its
/// own.
pub async fn close_accounts(accounts: &BTreeMap<String, Adapter>) {
    for adapter in accounts.values() {
        adapter.close().await;
    }
}

/// The setup of detections. `saved_state` contains the past results of the sources.
pub fn detection_setup(
    settings: &Settings,
    network: &Network,
    saved_state: &SavedState,
) -> DetectionSetup {
    let now = now();
    let sources =
        Source::assign_priorities(settings.pool.value.clone(), &saved_state.breakers, now);
    let uplinks = settings.uplinks.iter().map(|(name, settings)| {
        (Arc::clone(name), Uplink { binding: settings.binding, hold_down: settings.hold_down })
    });

    DetectionSetup {
        sources: sources.into(),
        rules: settings.rules,
        scope: if settings.has_wide_vote() { VoteScope::WideIfNew } else { VoteScope::Panel },
        filters: AddressFilters {
            allow: settings.general.allow.value.clone(),
            deny: settings.general.deny.value.clone(),
        },
        network: network.clone(),
        uplinks: uplinks.collect(),
        seed: seed(),
        review: ReviewSetup {
            allow_vpn: settings.general.allow_vpn.value,
            temporary_ipv6: settings.general.temporary_ipv6.value,
            local_network: Some(Arc::new(LocalNetwork::read)),
        },
    }
}

/// What earlier runs have detected and published, for commands that detect the address without a
/// round.
pub fn detection_history(settings: &Settings) -> DetectionHistory {
    DetectionHistory::new(&managed_records(settings), &read_saved_state(settings).saved_state)
}

/// Asks the sources that records name, for the same commands.
pub async fn ask_named_sources(
    settings: &Settings,
    setup: &DetectionSetup,
) -> Vec<DetectionReport> {
    setup.ask_named_sources(&managed_records(settings), detection_history(settings)).await
}

/// The uplink for requests to the provider of a record: the record's uplink, if it has only one
/// with `provider_calls`.
fn provider_call_uplink(settings: &Settings, selection: &UplinkSelection) -> Option<Arc<str>> {
    let [uplink] = selection.names() else { return None };
    if settings.uplinks.get(uplink)?.provider_calls { Some(Arc::clone(uplink)) } else { None }
}

/// The records, in the order of the settings.
pub fn managed_records(settings: &Settings) -> Vec<ManagedRecord> {
    settings.records.iter().map(|record| managed_record(settings, record)).collect()
}

/// One of the records.
pub fn managed_record(settings: &Settings, record: &RecordSettings) -> ManagedRecord {
    ManagedRecord {
        uplink_selection: record.uplink_selection.clone(),
        provider_uplink: provider_call_uplink(settings, &record.uplink_selection),
        up_to_date_rrset: None,
        addresses: address_input(record),
        policy: record.policy,
        account: record.account.clone(),
        zone: record.zone.clone(),
        zone_id: record.zone_id.clone(),
        template: template_with_supported_ttl(settings, record),
        text: Some(record.text.as_str().into()),
        family_requirement: record.family_requirement,
        has_automatic_types: record.app.is_none() && record.is_name_only(),
        is_compared_with_dns: record.is_compared_with_dns,
    }
}

/// Where the addresses of a record come from. The record of an app that has ended has none.
fn address_input(record: &RecordSettings) -> AddressInput {
    if record.has_ended() {
        let no_addresses =
            AgreedAddresses::new(DetectedAddress::NoAddress, DetectedAddress::NoAddress);
        return AddressInput::Given(no_addresses);
    }

    match &record.source {
        Some(source) => AddressInput::Source(source.clone()),
        None => AddressInput::Pool,
    }
}

/// The template of a record, with the nearest TTL that its provider supports.
fn template_with_supported_ttl(settings: &Settings, record: &RecordSettings) -> RecordTemplate {
    let template = record.template.clone();
    match settings.accounts.get(&record.account) {
        Some(AccountSettings::Fields(account)) => {
            template.map_ttl(|ttl| rest::nearest_ttl(account.provider.id, ttl))
        }
        _ => template,
    }
}

/// The parts that all rounds of a configuration share.
#[derive(Clone)]
pub struct RoundSetup {
    /// The records, in the order of the settings.
    pub records: Arc<[ManagedRecord]>,
    /// The same, followed by those that the names on the command line leave out.
    configured: Arc<[ManagedRecord]>,
    listed_records: Arc<BTreeSet<AccountRrSetKey>>,
    accounts: Arc<BTreeMap<String, Adapter>>,
    credential_sources: Arc<BTreeMap<String, CredentialSource>>,
    further_adapters: OpenAdapters,
    network: Network,
}

impl RoundSetup {
    /// Prepares the rounds. The whole process shares `budgets`, also after a reload.
    pub fn new(settings: &Settings, budgets: &RequestBudgets) -> Self {
        Self::with_network(network(settings), settings, budgets)
    }

    /// Like [`RoundSetup::new`], with an existing network.
    pub fn with_network(network: Network, settings: &Settings, budgets: &RequestBudgets) -> Self {
        Self::with_adapters(network, settings, &OpenAdapters::new(budgets))
    }

    /// The same with adapters that may be open already.
    pub fn with_adapters(network: Network, settings: &Settings, adapters: &OpenAdapters) -> Self {
        let records: Arc<[_]> = managed_records(settings).into();

        let mut accounts = BTreeMap::new();
        for record in records.iter().unique_by(|record| record.adapter_key()) {
            let uplink = record.provider_uplink.as_deref();
            if let Some(adapter) = adapters.get(settings, &record.account, uplink, &network) {
                accounts.insert(record.adapter_key(), adapter);
            }
        }

        let credential_sources = Arc::new(settings.credential_sources.clone());
        let listed_records =
            Arc::new(records.iter().map(ManagedRecord::account_rrset_key).collect());
        Self {
            configured: with_unselected(settings, &records),
            records,
            listed_records,
            accounts: Arc::new(accounts),
            credential_sources,
            further_adapters: adapters.for_further_zones(),
            network,
        }
    }

    /// Whether a single request to the provider sets both addresses of a record's name.
    pub fn sets_whole_names(&self, record: &ManagedRecord) -> bool {
        let Some(Adapter::Push(push)) = self.adapter(record) else { return false };
        push.limits().per_call != PushFamilyScope::OneFamily
    }

    /// Whether DNS can show the name of a record. Some names only select a group of hosts at the
    /// provider.
    pub fn is_in_dns(&self, record: &ManagedRecord) -> bool {
        match self.adapter(record) {
            Some(Adapter::Push(push)) => push.is_in_dns(&record.template.key().name),
            Some(Adapter::Records(_) | Adapter::RrSets(_)) | None => true,
        }
    }

    /// The adapter that updates a record.
    pub fn adapter(&self, record: &ManagedRecord) -> Option<&Adapter> {
        self.accounts.get(&record.adapter_key())
    }

    /// The adapter for the [further zones](OpenAdapters::for_further_zones) of a record's account.
    pub fn further_adapter(&self, settings: &Settings, record: &ManagedRecord) -> Option<Adapter> {
        let uplink = record.provider_uplink.as_deref();
        self.further_adapters.get(settings, &record.account, uplink, &self.network)
    }

    /// Whether any of the accounts can list its zones.
    pub fn can_list_zones(&self) -> bool {
        self.accounts.values().any(|adapter| listable_zones::listing_adapter(adapter).is_some())
    }

    /// The network of the rounds.
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Ends the sessions at the providers, after the last round.
    pub async fn close(&self) {
        close_accounts(&self.accounts).await;
    }

    /// A round for these records.
    pub fn round(
        &self,
        settings: &Settings,
        records: Vec<ManagedRecord>,
        state: StateHandle,
        mode: RoundMode,
    ) -> Round {
        let detection = detection_setup(settings, &self.network, &state.lock());
        let needs_dns = records.iter().any(|record| record.is_compared_with_dns);
        let dns = needs_dns.then(|| DnsAccess {
            name_servers: Arc::new(Confirmer::new(
                self.network.clone(),
                ConfirmationSettings::default(),
            )),
            views: settings
                .accounts
                .iter()
                .map(|(name, account)| (name.clone(), dns_view(account)))
                .collect(),
        });

        Round {
            accounts: Arc::clone(&self.accounts),
            credential_sources: Arc::clone(&self.credential_sources),
            records,
            listed_records: Arc::clone(&self.listed_records),
            detection,
            limits: settings.limits(),
            state,
            now: now(),
            mode,
            interrupt: Interrupt::default(),
            dns,
            is_forced: false,
            failures: UnsavedFailures::default(),
            regular_check: None,
            admission: AdmissionInput {
                configured: Arc::clone(&self.configured),
                ..AdmissionInput::default()
            },
        }
    }
}

/// The sources of unselected records are not loaded, so only those with the public address count.
fn with_unselected(settings: &Settings, records: &Arc<[ManagedRecord]>) -> Arc<[ManagedRecord]> {
    if settings.unselected.is_empty() {
        return Arc::clone(records);
    }

    let mut all = records.to_vec();
    for record in &settings.unselected {
        if !record.is_paused && !record.option_keys().contains("source") {
            all.push(managed_record(settings, record));
        }
    }
    all.into()
}

/// Where the records of an account appear in DNS.
fn dns_view(account: &AccountSettings) -> DnsView {
    match account {
        AccountSettings::Fields(account) if !account.provider.has_public_zones() => DnsView::Hidden,
        AccountSettings::Rfc2136(_) => DnsView::OwnServer,
        _ => DnsView::Public,
    }
}

/// Loads the state of earlier runs, to save it again later.
pub fn load_saved_state(settings: &Settings) -> LoadedState {
    settings.state_dir.value.as_deref().map_or_default(StateFile::open)
}

/// Loads the state of earlier runs for a command that changes nothing.
pub fn read_saved_state(settings: &Settings) -> LoadedState {
    settings.state_dir.value.as_deref().map_or_default(state_file::load_read_only)
}

/// Extends a time limit as much as the user has extended `deadline` for a slow network.
pub fn time_limit(settings: &Settings, usual: Duration) -> Duration {
    let factor =
        settings.general.deadline.value.div_duration_f64(QuorumTimeouts::default().deadline);
    usual.mul_f64(factor.max(1.0))
}

/// Adds to an outcome which app or argument has requested its record.
pub fn note_requester(event: &mut RecordEvent, record: &RecordSettings) {
    event.entry.app = record.requester().map(str::to_owned);
    event.entry.list = record.app.is_none().then(|| record.list());
    event.entry.has_ended = record.has_ended();
    event.entry.ipv6_remedy.clone_from(&record.ipv6_remedy);
    if let RecordDefinition::Overriding(entry) = &record.definition {
        event.entry.overridden = Some(entry.to_string());
    }
}

/// The guard that stops writes once these settings are replaced.
pub fn guard(settings: &Settings) -> ConfigGuard {
    ConfigGuard::new(settings.state_dir.value.clone(), settings.loaded_files.clone())
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load_text};
    use std::path::Path;

    #[test]
    fn a_round_expects_the_ttl_that_the_provider_can_store() {
        let text = "version = 1\n\
                    records = [\"linode:example.org:A:a?ttl=60\", \
                    \"linode:example.org:A:b?ttl=300\"]\n\
                    providers.linode.token = \"secret-token\"\n";
        let file = (Path::new("dynflare.toml"), text);
        let (settings, _) = load_text(
            &Environment::default(),
            &ConfigArguments::default(),
            file,
            SecretsToRead::ReadRecords,
        )
        .expect("a valid configuration");

        let records = managed_records(&settings);
        let ttls: Vec<_> =
            records.iter().map(|record| record.template.empty_rrset().attributes.ttl).collect();
        assert_eq!(ttls, [Some(30), Some(300)]);
    }
}
