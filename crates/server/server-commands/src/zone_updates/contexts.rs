//! Creates the contexts of the zones in `[serve]` from the settings.

use crate::zone_updates::local::LocalProvider;
use crate::zone_updates::{UpdateDispatcher, ZoneContext};
use dynflare_config::Settings;
use dynflare_config::serve::{ServeSettings, ZoneBackend};
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::saved_state::SavedState;
use dynflare_core::whole_seconds;
use dynflare_ddns_server::server::ZoneWriterInputs;
use dynflare_provider::Adapter;
use dynflare_round_setup::{detection_setup, network, open};
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

/// The name of the account of local zones, in the saved state and in reports.
const LOCAL_ACCOUNT: &str = "local";

/// The default TTL of records in local zones, in seconds. It is short, because their addresses
/// change.
const LOCAL_TTL: u32 = 60;

impl UpdateDispatcher {
    /// Applies the settings of all zones. Without a name server, its zones are left out. Needs a
    /// tokio runtime.
    pub(crate) fn configure(
        &self,
        settings: &Settings,
        serve: &ServeSettings,
        inputs: ZoneWriterInputs,
    ) {
        let budgets = &self.budgets;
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
            let local = LocalProvider(server);
            accounts.insert(LOCAL_ACCOUNT.to_owned(), Adapter::RrSets(Arc::new(local.clone())));
            local
        });
        let accounts = Arc::new(accounts);
        let mut detection = detection_setup(settings, &network, &SavedState::default());
        // No sources are needed, because clients send their addresses.
        detection.sources = Vec::new().into();
        let limits = SafetyLimits {
            flap_window: whole_seconds(serve.flap_window.value),
            ..settings.limits()
        };
        let mut zones = BTreeMap::new();
        for (name, zone) in &serve.zones {
            let (account, ttl, local_zone) = match (&zone.provider, &reader) {
                (ZoneBackend::Account(account), _) => (account.clone(), zone.ttl, None),
                (ZoneBackend::Local(_), Some(reader)) => {
                    let ttl = zone.ttl.unwrap_or(LOCAL_TTL);
                    (LOCAL_ACCOUNT.to_owned(), Some(ttl), Some(reader.clone()))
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
                local_zone,
                audit_log: Weak::clone(&inputs.audit_log),
            };
            zones.insert(name.clone(), context);
        }
        self.reconfigure(zones);
    }
}
