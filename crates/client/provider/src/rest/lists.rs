//! Describes the lists of an API, its zones and its records, and reads their pages.

use crate::rest::json_list::{self, JsonNamePointer, RecordPointers};
use crate::rest::paging::{ListPage, NextPage};
use crate::rest::records::{ApiRecord, RecordQuery};
use crate::rest::request::ApiRequest;
use crate::rest::response::{ApiResponse, InvalidResponse, JsonExt};
use crate::{ProviderAccount, ProviderZone};
use dynflare_core::name::DomainName;
use serde_json::Value;

/// A page of a list, or why the response contains none.
pub(super) type PageResult<T> = Result<ListPage<T>, InvalidResponse>;

/// The items of a list that has only one page, or why the response contains none.
pub(super) type ListResult<T> = Result<Vec<T>, InvalidResponse>;

/// Finds the array with the items of a list.
type ArrayFinder = fn(&ApiResponse) -> Result<&[Value], InvalidResponse>;

/// The list of all zones of an account.
#[derive(Clone, Copy)]
pub(super) struct ZoneList {
    pub(super) search: ZoneSearch,
    /// The request for a page.
    pub(super) request: fn(&ZoneListQuery<'_>) -> ApiRequest,
    /// Reads the response to that request, or to that of `search`.
    pub(super) read: ZoneListReader,
}

impl ZoneList {
    /// Whether a zone whose name is known is also found through this list, with or without a
    /// filter.
    pub(super) fn is_used_by_search(self, account: &ProviderAccount) -> bool {
        match self.search {
            ZoneSearch::ByName => false,
            ZoneSearch::ByParent | ZoneSearch::List => true,
            ZoneSearch::ByRequest(search) | ZoneSearch::ByAsciiRequest(search) => {
                let zone = DomainName::parse("example.org").expect("invariant: the name is valid");
                let list = (self.request)(&ZoneListQuery { account, page: None });
                search(account, &zone).path == list.path
            }
        }
    }
}

/// Which page of an account's zones is requested.
pub(super) struct ZoneListQuery<'a> {
    pub(super) account: &'a ProviderAccount,
    /// [`ListPage::next`] of the previous page; `None` for the first one.
    pub(super) page: Option<&'a str>,
}

/// How to find a zone by its name.
#[derive(Clone, Copy)]
pub(super) enum ZoneSearch {
    /// The zone's name is its identifier.
    ByName,
    /// Send this request.
    ByRequest(fn(&ProviderAccount, &DomainName) -> ApiRequest),
    /// Send this request, but search the list of all zones for an internationalized name.
    ByAsciiRequest(fn(&ProviderAccount, &DomainName) -> ApiRequest),
    /// The list contains domains, and the API serves every zone in them. If the list is empty, it
    /// serves every zone.
    ByParent,
    /// Search the list of all zones.
    List,
}

/// How to read the zones in a response.
#[derive(Clone, Copy)]
pub(super) enum ZoneListReader {
    /// From an array, with JSON Pointers to it and to the identifier and name in each item.
    Json { list: &'static str, id: &'static str, name: &'static str, next: NextPage },
    /// Like `Json`, for zones whose names are their identifiers.
    Names { list: &'static str, name: &'static str, next: NextPage },
    /// Like `Json`, for an array that is not always at the same place, or may be missing.
    CustomArray { list: ArrayFinder, id: &'static str, name: &'static str, next: NextPage },
    /// With a function, for a list that has only one page.
    Custom(fn(&ApiResponse) -> ListResult<ProviderZone>),
    /// With a function that gets the requested page, and also finds the next one.
    CustomPage(fn(Option<&str>, &ApiResponse) -> PageResult<ProviderZone>),
}

impl ZoneListReader {
    pub(super) fn read(
        self,
        page: Option<&str>,
        response: &ApiResponse,
    ) -> PageResult<ProviderZone> {
        let (all, id, name, next) = match self {
            Self::Json { list, id, name, next } => (response.items(list)?, id, name, next),
            Self::Names { list, name, next } => (response.items(list)?, name, name, next),
            Self::CustomArray { list, id, name, next } => (list(response)?, id, name, next),
            Self::Custom(read) => return read(response).map(ListPage::last),
            Self::CustomPage(read) => return read(page, response),
        };

        Ok(next.page(json_list::zones(all, id, name)?, all.len(), page, response))
    }
}

/// How to read all records with exactly the requested name and type in a response. Records of an
/// RRset have its TTL. The response may have status 404.
#[derive(Clone, Copy)]
pub(super) enum RecordListReader {
    /// From the array at the JSON Pointer `list`.
    Json { list: &'static str, item: RecordPointers, next: NextPage },
    /// Like `Json`, for an array that may be missing.
    CustomArray { list: ArrayFinder, item: RecordPointers, next: NextPage },
    /// From the items of the array `list` that have the requested name, and the requested type in
    /// their member `type`. A function reads the records of each one.
    CustomItems {
        list: &'static str,
        name: JsonNamePointer,
        read: fn(&RecordQuery<'_>, &Value) -> ListResult<ApiRecord>,
        next: NextPage,
    },
    /// The response is the requested RRset, with JSON Pointers to its array of values and to its
    /// TTL. Status 404 means that it does not exist.
    RrSet { values: &'static str, ttl: &'static str },
    /// With a function, for a list that has only one page.
    Custom(fn(&RecordQuery<'_>, &ApiResponse) -> ListResult<ApiRecord>),
    /// Like `Custom`, for an API that answers with status 404 if there are no such records.
    CustomIfFound(fn(&RecordQuery<'_>, &ApiResponse) -> ListResult<ApiRecord>),
    /// With a function that also finds the next page.
    CustomPage(fn(&RecordQuery<'_>, &ApiResponse) -> PageResult<ApiRecord>),
    /// Also reads the other data that a write must send back. The pages may contain different kinds
    /// of data.
    WholeZone(fn(&RecordQuery<'_>, &ApiResponse) -> PageResult<ZoneEntry>),
}

impl RecordListReader {
    pub(super) fn read(
        self,
        query: &RecordQuery<'_>,
        response: &ApiResponse,
    ) -> PageResult<ZoneEntry> {
        let read_array = |all: &[Value], item: RecordPointers, next: NextPage| -> PageResult<_> {
            Ok(next.page(item.read_records(all, query)?, all.len(), query.page, response))
        };

        let ListPage { items, next } = match self {
            Self::Json { list, item, next } => read_array(response.items(list)?, item, next)?,
            Self::CustomArray { list, item, next } => read_array(list(response)?, item, next)?,
            Self::CustomItems { list, name, read, next } => {
                let all = response.items(list)?;
                let mut records = Vec::new();
                for item in query.select(all, "/type", name)? {
                    records.extend(read(query, item)?);
                }
                next.page(records, all.len(), query.page, response)
            }
            Self::RrSet { .. } | Self::CustomIfFound(_) if response.status == 404 => {
                ListPage::last(Vec::new())
            }
            Self::RrSet { values, ttl } => {
                let mut items = Vec::new();
                for value in response.items(values)? {
                    items.push(ApiRecord {
                        ttl: response.ttl(ttl),
                        json: response.json.clone(),
                        ..ApiRecord::new(value.text("")?)
                    });
                }
                ListPage::last(items)
            }
            Self::Custom(read) | Self::CustomIfFound(read) => {
                ListPage::last(read(query, response)?)
            }
            Self::CustomPage(read) => read(query, response)?,
            Self::WholeZone(read) => return read(query, response),
        };
        Ok(ListPage { items: items.into_iter().map(ZoneEntry::Record).collect(), next })
    }
}

/// A part of the data that is read for an RRset.
pub(super) enum ZoneEntry {
    /// A record of the RRset.
    Record(ApiRecord),
    /// Other data that must be sent back.
    Other(Value),
}
