//! Stores with the lease what the next writer must know.

use crate::lease::keeper::LeaseRequest;
use crate::lease::{LeasePermit, state_text};
use dynflare_core::fault::Fault;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state::StateStore;
use dynflare_net::BoxFuture;
use dynflare_net::text::quantity::format_size;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

/// The maximum size of the state in bytes. Kubernetes allows 256 KiB for all annotations of an
/// object. That is enough for about 10,000 names.
pub(super) const MAX_SIZE: usize = 250_000;

/// Stores the state in one term, and only permits writes during it.
#[derive(Clone)]
pub(crate) struct LeaseStateWriter {
    requests: mpsc::UnboundedSender<LeaseRequest>,
    permit: LeasePermit,
    stored: Arc<Mutex<StoredState>>,
}

/// What is stored with the lease.
#[derive(Default)]
struct StoredState {
    /// `None` if it is unknown or cannot be used.
    state: Option<SavedState>,
    /// A newer version of Dynflare has written it. It stays unchanged.
    is_newer: bool,
    /// A problem that was not reported yet.
    warning: Option<String>,
    /// Whether the last state was too large.
    is_too_large: bool,
    /// Closes when the API server has accepted the last state, or the permit has ended.
    saving: Option<watch::Receiver<()>>,
}

impl LeaseStateWriter {
    /// Reads the state that the previous writer has stored.
    pub(super) fn new(
        requests: mpsc::UnboundedSender<LeaseRequest>,
        permit: LeasePermit,
        inherited: Option<&str>,
    ) -> Self {
        let mut stored = StoredState::default();
        match inherited.map(state_text::decode) {
            Some(Ok(state)) => stored.state = Some(state),
            Some(Err(reason)) => {
                stored.is_newer = reason.is_newer();
                let end = if stored.is_newer { "; it stays unchanged" } else { "" };
                stored.warning =
                    Some(format!("cannot use the state of the previous writer: {reason}{end}"));
            }
            None => {}
        }
        Self { requests, permit, stored: Arc::new(Mutex::new(stored)) }
    }

    /// The state of the previous writer, if there is one.
    pub(crate) fn inherited(&self) -> Option<SavedState> {
        self.stored.lock().state.clone()
    }

    /// Starts to store the shared part of a state, unless it is the same as the last one.
    pub(crate) fn start_saving(&self, saved_state: &SavedState) {
        let shared = saved_state.shared_part();
        let mut stored = self.stored.lock();
        if stored.is_newer || stored.state.as_ref() == Some(&shared) {
            return;
        }

        let mut text = state_text::encode(&shared);
        let is_too_large = text.len() > MAX_SIZE;
        if is_too_large {
            if !stored.is_too_large {
                let (size, limit) = (format_size(text.len() as u64), format_size(MAX_SIZE as u64));
                stored.warning = Some(format!(
                    "the state of the records is too large for the lease ({size} of {limit}); \
                     another replica that takes over will not know which records Dynflare has \
                     created, and will not delete them"
                ));
            }
            // An outdated state would be worse than none.
            text.clear();
        }
        stored.is_too_large = is_too_large;
        stored.state = Some(shared);

        let (done, saving) = watch::channel(());
        stored.saving = Some(saving);
        // Sent while the lock is held, so that an older state never replaces a newer one.
        self.requests.send(LeaseRequest::Save { term: self.permit.term, state: text, done }).ok();
    }

    /// The last problem, if it was not reported yet.
    pub(crate) fn take_warning(&self) -> Option<String> {
        self.stored.lock().warning.take()
    }
}

impl StateStore for LeaseStateWriter {
    /// Waits until the state is stored or no write is permitted any more. The next writer would not
    /// know of an update that is sent earlier, and would take the old address for published.
    fn save(&self, state: SavedState) -> BoxFuture<'_, ()> {
        self.start_saving(&state);
        let saving = self.stored.lock().saving.clone();
        Box::pin(async move {
            if let Some(mut saving) = saving {
                saving.changed().await.ok();
            }
        })
    }

    fn write_refusal(&self) -> Option<Fault> {
        self.permit.refusal()
    }
}
