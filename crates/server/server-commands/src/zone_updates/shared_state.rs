//! The saved state of single records in the shared database. It shows the next instance which
//! values Dynflare manages.

use crate::zone_updates::unsettled::UnsettledWrites;
use crate::zone_updates::zone_round::OpenUpdate;
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::{SavedRrSetState, SavedState};
use dynflare_ddns_server::database::{Database, OpenRecord};
use dynflare_engine::state::StateStore;
use dynflare_net::BoxFuture;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

/// How long to wait before saving the state again after a failure.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// The state of a record, with the provider account that it belongs to.
#[derive(Serialize, Deserialize)]
struct SavedRecordState {
    provider: String,
    state: SavedRrSetState,
    #[serde(skip_serializing_if = "Option::is_none")]
    unsettled: Option<UnsettledWrites>,
}

/// Replaces the states of all records in `state` by those that were loaded, and returns their
/// updates.
pub(super) fn read_state(
    state: &mut SavedState,
    provider: &str,
    records: &[OpenRecord],
    now: Timestamp,
) -> Vec<OpenUpdate> {
    let earlier: Vec<AccountRrSetKey> = state.entries().map(|(key, _)| key.clone()).collect();
    for key in earlier {
        state.forget(&key);
    }

    let read = |record: &OpenRecord| {
        let mut unsettled = record.is_recheck.then(|| UnsettledWrites::new(now));
        let saved = record
            .state
            .as_deref()
            .and_then(|text| serde_json::from_str::<SavedRecordState>(text).ok());
        if let Some(saved) = saved.filter(|saved| saved.provider == provider) {
            let key = AccountRrSetKey { account: saved.provider, key: record.update.key.clone() };
            state.restore(key, saved.state);
            unsettled = saved.unsettled.or(unsettled);
        }
        OpenUpdate { request: record.update.clone(), unsettled }
    };
    records.iter().map(read).collect()
}

/// Converts the states of the records of these updates.
pub(super) fn write_states<'u>(
    state: &SavedState,
    provider: &str,
    updates: impl IntoIterator<Item = &'u OpenUpdate>,
) -> HashMap<RrSetKey, String> {
    let entries: HashMap<_, _> = state.entries().map(|(key, entry)| (&key.key, entry)).collect();
    let to_text = |OpenUpdate { request, unsettled }: &OpenUpdate| {
        let state = entries.get(&request.key).copied().cloned().unwrap_or_default();
        let saved =
            SavedRecordState { provider: provider.to_owned(), state, unsettled: unsettled.clone() };
        let text =
            serde_json::to_string(&saved).expect("invariant: the state can always be serialized");
        (request.key.clone(), text)
    };
    updates.into_iter().map(to_text).collect()
}

/// Saves the state during a round.
pub(super) struct SharedStateStore {
    pub(super) database: Arc<Database>,
    pub(super) zone: DomainName,
    pub(super) holder: String,
    pub(super) provider: String,
    /// The updates of the round.
    pub(super) updates: Vec<OpenUpdate>,
    /// What the database contains.
    pub(super) saved: Mutex<HashMap<RrSetKey, String>>,
}

impl StateStore for SharedStateStore {
    /// Waits until the state is saved, because another instance could otherwise not recognize the
    /// values that are written next. If that is no longer possible, the round is cancelled
    /// meanwhile.
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()> {
        let current = write_states(&state, &self.provider, &self.updates);
        let saved = std::mem::replace(&mut *self.saved.lock(), current.clone());
        let states: Vec<_> =
            current.into_iter().filter(|(key, state)| saved.get(key) != Some(state)).collect();
        Box::pin(async move {
            while !states.is_empty()
                && !self
                    .database
                    .save_states(&self.zone, &self.holder, &states)
                    .await
                    .unwrap_or(false)
            {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::record::RecordType;
    use dynflare_ddns_server::database::RequestedUpdate;
    use dynflare_ddns_server::update::handler::UpdateAccountIdentity;

    #[test]
    fn a_state_without_unsettled_writes_keeps_its_released_form() {
        let text = r#"{"provider":"rfc2136","state":{"published":["192.0.2.1"],"written":1800000000,"created":["192.0.2.1"]}}"#;
        let key = RrSetKey {
            name: DomainName::parse("home.example.org").expect("a name"),
            rtype: RecordType::A,
        };
        let identity = UpdateAccountIdentity { account: "home".into(), credentials: 1 };
        let record = OpenRecord {
            update: RequestedUpdate { key: key.clone(), address: None, identity },
            sequence: 2,
            failures: 0,
            state: Some(text.to_owned()),
            is_recheck: false,
            age: Duration::ZERO,
        };
        let mut state = SavedState::default();
        let updates =
            read_state(&mut state, "rfc2136", &[record], Timestamp::from_secs(1_800_000_100));
        assert_eq!(write_states(&state, "rfc2136", &updates)[&key], text);
    }
}
