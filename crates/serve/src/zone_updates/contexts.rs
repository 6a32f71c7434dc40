//! Creates the contexts of the zones in `[serve]` from the settings.

use super::local::LocalProvider;
use super::{UpToDateCheck, UpdateDispatcher, ZoneContext};
use dynflare_config::Settings;
use dynflare_config::round_setup::{detection_setup, network, open};
use dynflare_config::serve::{ServeSettings, ZoneBackend};
use dynflare_core::name::DomainName;
use dynflare_core::safety::SafetyLimits;
use dynflare_core::saved_state::SavedState;
use dynflare_provider::{Adapter, RequestBudgets};
use dynflare_server::server::ZoneWriterInputs;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

/// The name of the account of local zones, in the saved state and in reports.
const LOCAL_ACCOUNT: &str = "local";

/// The default TTL of records in local zones, in seconds. It is short, because their addresses change.
const LOCAL_TTL: u32 = 60;

impl UpdateDispatcher {
    /// Applies the settings of all zones. Needs a tokio runtime.
    pub(crate) fn configure(&self, settings: &Settings, serve: &ServeSettings, inputs: ZoneWriterInputs) {
        self.reconfigure(zone_contexts(settings, serve, &self.budgets, inputs));
    }
}

/// The contexts of all zones. Without a name server, its zones are left out.
fn zone_contexts(
    settings: &Settings,
    serve: &ServeSettings,
    budgets: &RequestBudgets,
    inputs: ZoneWriterInputs,
) -> BTreeMap<DomainName, ZoneContext> {
    let network = network(settings);
    let mut accounts: BTreeMap<String, Adapter> = settings
        .accounts
        .keys()
        .filter_map(|name| {
            let network = network.with_request_counter(budgets.request_counter(name));
            Some((name.clone(), open(settings, name, &network, budgets)?))
        })
        .collect();
    let reader = inputs.name_server.map(|server| {
        let local = LocalProvider::new(server);
        accounts.insert(LOCAL_ACCOUNT.to_owned(), Adapter::RrSets(Arc::new(local.clone())));
        local
    });
    let accounts = Arc::new(accounts);
    let mut detection = detection_setup(settings, &network, &SavedState::default());
    // No sources are needed, because clients send their addresses.
    detection.sources = Vec::new().into();
    let limits = SafetyLimits { flap_window: serve.flap_window.value.as_secs(), ..settings.limits() };
    let mut zones = BTreeMap::new();
    for (name, zone) in &serve.zones {
        let (account, ttl, up_to_date_check) = match (&zone.provider, &reader) {
            (ZoneBackend::Account(account), _) => (account.clone(), zone.ttl, UpToDateCheck::EarlierRounds),
            (ZoneBackend::Local(_), Some(reader)) => {
                let ttl = zone.ttl.unwrap_or(LOCAL_TTL);
                (LOCAL_ACCOUNT.to_owned(), Some(ttl), UpToDateCheck::LocalZone(reader.clone()))
            }
            (ZoneBackend::Local(_), None) => continue,
        };
        let context = ZoneContext {
            accounts: Arc::clone(&accounts),
            permissions: inputs.permissions.clone(),
            database: inputs.database.clone(),
            account,
            zone_id: zone.zone_id.clone(),
            ttl,
            owner: settings.owner.value.clone(),
            limits: limits.clone(),
            audit_interval: settings.general.audit_interval.value,
            detection: detection.clone(),
            up_to_date_check,
            audit_log: Weak::clone(&inputs.audit_log),
        };
        zones.insert(name.clone(), context);
    }
    zones
}
