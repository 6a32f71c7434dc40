//! Opens each account once, so that a command with several steps has one login and one request
//! budget there.

use dynflare_config::Settings;
use dynflare_config::serve::ServeSettings;
use dynflare_core::name::DomainName;
use dynflare_core::quorum::QuorumTimeouts;
use dynflare_net::Network;
use dynflare_net::debug_log::{self, DebugFilter};
use dynflare_provider::{AccountSettings, Adapter, RequestBudgets};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The first label of the name that `doctor --write` creates.
pub const WRITE_TEST_LABEL: &str = "dynflare-write-test";

/// The adapters that were opened so far. Clones share them.
#[derive(Clone, Default)]
pub struct OpenAdapters {
    budgets: RequestBudgets,
    /// By [`identity`], because a draft can give an account other credentials.
    adapters: Arc<Mutex<BTreeMap<Vec<String>, Adapter>>>,
}

impl OpenAdapters {
    /// Starts without adapters. Their requests count against these budgets.
    pub fn new(budgets: &RequestBudgets) -> Self {
        Self { budgets: budgets.clone(), adapters: Arc::default() }
    }

    /// Adapters for zones without a configured record. If the provider asks for a pause there, the
    /// requests for the configured records continue.
    #[must_use]
    pub fn for_further_zones(&self) -> Self {
        Self::new(&self.budgets.separate())
    }

    /// The adapter of an account, for requests over an uplink or the default route. `None` if the
    /// account was not read.
    pub fn get(
        &self,
        settings: &Settings,
        account: &str,
        uplink: Option<&str>,
        network: &Network,
    ) -> Option<Adapter> {
        let identity = identity(account, uplink, settings.accounts.get(account)?);
        if let Some(adapter) = self.adapters.lock().get(&identity) {
            return Some(adapter.clone());
        }

        let uplink = uplink.and_then(|uplink| settings.uplinks.get(uplink));
        let network = uplink
            .map_or_else(|| network.clone(), |uplink| network.with_socket_binding(uplink.binding));
        let network = network.with_request_counter(self.budgets.request_counter(account));
        let adapter = open(settings, account, &network, &self.budgets)?;
        self.adapters.lock().insert(identity, adapter.clone());
        Some(adapter)
    }

    /// Ends the sessions at the providers. The budgets stay.
    pub async fn close(&self) {
        let adapters = std::mem::take(&mut *self.adapters.lock());
        for adapter in adapters.values() {
            adapter.close().await;
        }
    }
}

/// Everything that distinguishes two adapters. The debug format omits the secrets and the fields.
fn identity(name: &str, uplink: Option<&str>, account: &AccountSettings) -> Vec<String> {
    let values = account.fields().into_iter().map(|(_, value, _)| value).chain(account.secrets());
    values
        .map(|value| value.expose().to_owned())
        .chain([format!("{name:?} {uplink:?} {account:?}")])
        .collect()
}

/// The adapter of an account, which uses the account's proxy. Its requests get the time by which
/// `deadline` is longer than usual. `None` if there is no such account.
pub fn open(
    settings: &Settings,
    account: &str,
    network: &Network,
    budgets: &RequestBudgets,
) -> Option<Adapter> {
    let extra_time =
        settings.general.deadline.value.saturating_sub(QuorumTimeouts::default().deadline);
    let account_settings = settings.accounts.get(account)?;
    let mut network =
        network.with_proxies(settings.proxies.for_account(account)).with_extra_time(extra_time);
    if debug_log::is_on() {
        network = network.with_debug_filter(debug_filter(settings, account, account_settings));
    }

    let adapter = account_settings.open(&network, budgets, dynflare_engine::now);
    Some(adapter.expect("the configuration only accepts valid accounts"))
}

/// The filter that hides the secrets of an account from `--debug`, and shows its hostnames.
fn debug_filter(settings: &Settings, name: &str, account: &AccountSettings) -> DebugFilter {
    let mut secrets = account.secrets();
    secrets.extend(settings.proxies.secrets_for_account(name));

    let records = settings.known_records().filter(|record| record.account == name);
    let mut names: Vec<DomainName> = records.map(|record| record.name().clone()).collect();
    names.extend(settings.serve.iter().flat_map(ServeSettings::zone_names));
    names.extend(DomainName::parse(WRITE_TEST_LABEL).ok());

    DebugFilter::new(&secrets, &names, account.secret_knowledge())
}
