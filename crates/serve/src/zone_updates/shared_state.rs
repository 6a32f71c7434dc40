//! The saved state of single records in the shared database. It shows the next instance which values Dynflare manages.

use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::{SavedRrSetState, SavedState};
use dynflare_engine::state::StateStore;
use dynflare_net::BoxFuture;
use dynflare_server::database::{Database, OpenRecord};
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// How long to wait before saving the state again after a failure.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// The state of a record, with the provider account that it belongs to.
#[derive(Serialize, Deserialize)]
struct SavedRecordState {
    provider: String,
    state: SavedRrSetState,
}

/// Replaces the states of all records in `state` by those that were loaded.
pub(super) fn read_state(state: &mut SavedState, provider: &str, records: &[OpenRecord]) {
    let earlier: Vec<AccountRrSetKey> = state.entries().map(|(key, _)| key.clone()).collect();
    for key in earlier {
        state.forget(&key);
    }
    for record in records {
        let saved = record.state.as_deref().and_then(|text| serde_json::from_str(text).ok());
        if let Some(SavedRecordState { provider: account, state: entry }) = saved
            && account == provider
        {
            state.restore(AccountRrSetKey { account, key: record.update.key.clone() }, entry);
        }
    }
}

/// Converts the states of all records.
pub(super) fn write_states(state: &SavedState) -> HashMap<RrSetKey, String> {
    let to_text = |(key, entry): (&AccountRrSetKey, &SavedRrSetState)| {
        let saved = SavedRecordState { provider: key.account.clone(), state: entry.clone() };
        let text = serde_json::to_string(&saved).expect("invariant: the state can always be serialized");
        (key.key.clone(), text)
    };
    state.entries().map(to_text).collect()
}

/// Saves the state during a round.
pub(super) struct SharedStateStore {
    database: Arc<Database>,
    zone: DomainName,
    holder: String,
    saved: Mutex<HashMap<RrSetKey, String>>,
}

impl SharedStateStore {
    pub(super) fn new(
        (database, zone, holder): (&Arc<Database>, &DomainName, &str),
        state: &SavedState,
    ) -> Self {
        Self {
            database: Arc::clone(database),
            zone: zone.clone(),
            holder: holder.to_owned(),
            saved: Mutex::new(write_states(state)),
        }
    }
}

impl StateStore for SharedStateStore {
    /// Waits until the state is saved, because another instance could otherwise not recognize the values that are written
    /// next. If that is no longer possible, the round is cancelled meanwhile.
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()> {
        let mut states = write_states(&state);
        {
            let mut saved = self.saved.lock().unwrap_or_else(PoisonError::into_inner);
            states.retain(|key, state| saved.get(key) != Some(state));
            saved.extend(states.clone());
        }
        let states: Vec<(RrSetKey, String)> = states.into_iter().collect();
        Box::pin(async move {
            while !states.is_empty()
                && !self.database.save_states(&self.zone, &self.holder, &states).await.unwrap_or(false)
            {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        })
    }
}
