//! Fetches the list that contains the records of a query.
//!
//! An API with a quota lists the whole zone for several hostnames, which usually takes one request.
//! For three hostnames among thousands of records, that would waste the quota. If a zone turns out
//! to have too many pages, each hostname is therefore requested on its own. Later listings do that
//! from the start, also in other processes.

use crate::ProviderZone;
use crate::rest::api_client::{ApiClient, RequestSubject};
use crate::rest::lists::ZoneEntry;
use crate::rest::paging::CompleteList;
use crate::rest::records::RecordQuery;
use crate::rest::response::ApiResponse;
use crate::rest::shared_responses::{ListingScope, SharedResponses};
use dynflare_core::fault::Fault;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// Lists the records of one account, and counts what its large zones cost.
#[derive(Default)]
pub(super) struct RecordLister {
    /// The number of pages that each zone is known to exceed.
    exceeded_pages: Mutex<BTreeMap<ProviderZone, usize>>,
    /// The most requests that one listing of a zone has needed after its first one.
    further_requests: Mutex<BTreeMap<ProviderZone, usize>>,
}

impl RecordLister {
    pub(super) async fn fetch<'a>(
        &self,
        client: &'a ApiClient,
        query: RecordQuery<'a>,
        shared: Option<&SharedResponses>,
    ) -> Result<CompleteList<ZoneEntry>, Fault> {
        let row = client.row;
        let subject = RequestSubject::Record;
        let request = |query: RecordQuery<'a>| {
            move |page: Option<&str>| (row.list_records)(&RecordQuery { page, ..query })
        };
        let read = |query: RecordQuery<'a>| {
            move |response: &ApiResponse, page: Option<&str>| {
                let entries = row.read_records.read(&RecordQuery { page, ..query }, response);
                entries.map_err(|error| client.unreadable_list_fault(response, &error))
            }
        };

        let by_name = RecordQuery { listing: Some(ListingScope::LargeZone), ..query };
        let has_narrower_request =
            !query.is_only_rrset() && (row.list_records)(&by_name) != (row.list_records)(&query);
        let Some(listing) = shared.filter(|_| has_narrower_request) else {
            return client.fetch_all_pages(subject, shared, request(query), read(query)).await;
        };

        let max_pages = listing.max_zone_pages;
        let mut whole_zone = None;
        if self.exceeded_pages(query.zone) < max_pages {
            whole_zone =
                client.fetch_pages(max_pages, subject, shared, request(query), read(query)).await?;

            if whole_zone.is_none() {
                self.set_exceeded_pages(query.zone, max_pages);
                listing.note_abandoned_zone();
            }
        }

        let list = match whole_zone {
            Some(list) => list,
            None => {
                client.fetch_all_pages(subject, shared, request(by_name), read(by_name)).await?
            }
        };

        self.note_requests(query.zone, listing);
        Ok(list)
    }

    pub(super) fn exceeded_pages(&self, zone: &ProviderZone) -> usize {
        self.exceeded_pages.lock().get(zone).copied().unwrap_or_default()
    }

    pub(super) fn set_exceeded_pages(&self, zone: &ProviderZone, pages: usize) {
        self.exceeded_pages.lock().insert(zone.clone(), pages);
    }

    fn note_requests(&self, zone: &ProviderZone, listing: &SharedResponses) {
        let mut by_zone = self.further_requests.lock();
        let most = by_zone.entry(zone.clone()).or_default();
        *most = (*most).max(listing.useful_requests() - 1);
    }

    /// See [`RrSetAdapter::unforeseen_reads`](crate::RrSetAdapter::unforeseen_reads).
    pub(super) fn unforeseen_reads(&self) -> usize {
        self.further_requests.lock().values().sum()
    }
}
