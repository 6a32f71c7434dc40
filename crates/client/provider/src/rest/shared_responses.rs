//! Sends the equal requests of one listing only once. Many APIs return a whole zone, or all types
//! of a name.

use crate::rest::request::ApiRequest;
use crate::rest::response::ApiResponse;
use dynflare_core::fault::Fault;
use dynflare_core::record::RrSetKey;
use itertools::Itertools;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::OnceCell;

/// The result of a request, as soon as it has one.
type SharedResult = Arc<OnceCell<Result<Arc<ApiResponse>, Fault>>>;

/// The smallest part of a zone that contains all RRsets of a listing.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ListingScope {
    RrSet,
    Name,
    /// Two names, in a run that needs no request to find their zone.
    TwoNames,
    Zone,
    /// Several RRsets of a zone that has too many pages to list it for them.
    LargeZone,
}

impl ListingScope {
    pub(super) fn of(keys: &[RrSetKey]) -> Self {
        if keys.iter().all_equal() {
            return Self::RrSet;
        }

        match count_names(keys) {
            1 => Self::Name,
            2 => Self::TwoNames,
            _ => Self::Zone,
        }
    }

    /// The scope for a run that may already have spent a request on the list of zones.
    pub(super) fn in_run(self, has_listed_zones: bool) -> Self {
        if self == Self::TwoNames && has_listed_zones { Self::Zone } else { self }
    }
}

/// The responses to the reads of one listing at one account. They are never renewed, so each
/// listing needs its own.
pub struct SharedResponses {
    pub(super) scope: ListingScope,
    /// How many pages of the whole zone are read before each name is requested instead.
    pub(super) max_zone_pages: usize,
    /// How many of them were read in vain.
    abandoned_pages: AtomicUsize,
    results: Mutex<Vec<(ApiRequest, SharedResult)>>,
}

impl SharedResponses {
    /// Starts a listing of these RRsets, which are in one zone.
    pub fn new(keys: &[RrSetKey]) -> Self {
        // The size of a zone is only known after its last page. With this limit, the first listing
        // of a huge zone costs 50% more than requesting each name from the start.
        let max_zone_pages = (count_names(keys) / 2).max(1);

        Self {
            scope: ListingScope::of(keys),
            max_zone_pages,
            abandoned_pages: AtomicUsize::new(0),
            results: Mutex::default(),
        }
    }

    /// Notes that the zone has more than [`Self::max_zone_pages`].
    pub(super) fn note_abandoned_zone(&self) {
        self.abandoned_pages.store(self.max_zone_pages, Ordering::Relaxed);
    }

    /// The number of different requests so far that a later listing needs, too.
    pub(super) fn useful_requests(&self) -> usize {
        self.results.lock().len() - self.abandoned_pages.load(Ordering::Relaxed)
    }

    /// The result of an equal request, or else that of `send`. A fault is shared, too.
    pub(super) async fn get_or_send(
        &self,
        request: &ApiRequest,
        send: impl Future<Output = Result<ApiResponse, Fault>>,
    ) -> Result<Arc<ApiResponse>, Fault> {
        let result = self.result_of(request);
        result.get_or_init(|| async { send.await.map(Arc::new) }).await.clone()
    }

    fn result_of(&self, request: &ApiRequest) -> SharedResult {
        let mut results = self.results.lock();
        if let Some((_, result)) = results.iter().find(|(other, _)| other == request) {
            return Arc::clone(result);
        }

        let result = SharedResult::default();
        results.push((request.clone(), Arc::clone(&result)));
        result
    }
}

fn count_names(keys: &[RrSetKey]) -> usize {
    keys.iter().map(|key| &key.name).unique().count()
}
