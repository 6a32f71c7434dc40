//! Describes how a list is divided into pages: how to request one, and how to find the next.

use crate::rest::request::ApiRequest;
use crate::rest::response::{ApiResponse, JsonExt};
use std::sync::Arc;

/// The items of all pages of a list.
pub(super) struct CompleteList<T> {
    pub(super) items: Vec<T>,
    pub(super) last_response: Arc<ApiResponse>,
}

/// One page of a list.
pub(super) struct ListPage<T> {
    pub(super) items: Vec<T>,
    /// The parameter for the next page, in the format that the API expects.
    pub(super) next: Option<String>,
}

impl<T> ListPage<T> {
    /// The only or the last page.
    pub(super) fn last(items: Vec<T>) -> Self {
        Self { items, next: None }
    }

    /// A page of a list with page numbers from 1.
    pub(super) fn numbered(items: Vec<T>, page: Option<&str>, has_next: bool) -> Self {
        Self { items, next: has_next.then(|| (page_number(page) + 1).to_string()) }
    }
}

/// The number of a page, from 1.
pub(super) fn page_number(page: Option<&str>) -> u64 {
    page.and_then(|page| page.parse().ok()).unwrap_or(1)
}

/// The number of items before a page that is requested by offset.
pub(super) fn page_offset(page: Option<&str>) -> usize {
    page.and_then(|page| page.parse().ok()).unwrap_or(0)
}

/// How to find the next page of a list.
#[derive(Clone, Copy)]
pub(super) enum NextPage {
    /// The list has only one page.
    None,
    /// Pages have numbers from 1. Another one follows if a page has this many items.
    ByNumber(usize),
    /// Pages have numbers from 1. A function says whether another one follows. It gets the number
    /// of this page and the count of its items.
    ByNumberIf(fn(&ApiResponse, u64, usize) -> bool),
    /// Pages are requested by offset. Another one follows if a page has this many items.
    ByOffset(usize),
    /// The response contains the numbers of this page and of the last one, at these JSON Pointers.
    UpToLast(&'static str, &'static str),
    /// The `Link` header contains the URL of the next page, with this query parameter.
    InLink(&'static str),
    /// The text at this JSON Pointer is the parameter for the next page, if there is one.
    AtPointer(&'static str),
    /// The number at this JSON Pointer is the parameter for the next page, unless it is 0.
    NumberAtPointer(&'static str),
    /// The response contains the parameter for the next page, if there is one.
    InResponse(fn(&ApiResponse) -> Option<String>),
}

impl NextPage {
    /// The page with these items. `shown` is the number of items in the response; `items` may
    /// contain fewer.
    pub(super) fn page<T>(
        self,
        items: Vec<T>,
        shown: usize,
        page: Option<&str>,
        response: &ApiResponse,
    ) -> ListPage<T> {
        let next = match self {
            Self::None => None,
            Self::ByNumber(size) => return ListPage::numbered(items, page, shown >= size),
            Self::ByNumberIf(has_next) => {
                let has_next = has_next(response, page_number(page), shown);
                return ListPage::numbered(items, page, has_next);
            }
            Self::ByOffset(size) => {
                (shown >= size).then(|| (page_offset(page) + shown).to_string())
            }
            Self::UpToLast(current, last) => response.next_page_number(current, last),
            Self::InLink(parameter) => response.next_page_parameter(parameter),
            Self::AtPointer(at) => response.optional_text(at).map(str::to_owned),
            Self::NumberAtPointer(at) => {
                response.number(at).filter(|next| *next > 0).map(|next| next.to_string())
            }
            Self::InResponse(next) => next(response),
        };
        ListPage { items, next }
    }
}

/// The usual kind of pages: the query of a request ends with their size and with the parameter that
/// selects one.
#[derive(Clone, Copy)]
pub(super) struct Paging {
    /// The name and the value of the parameter for the size.
    size: (&'static str, usize),
    /// The name of the parameter that selects a page.
    parameter: &'static str,
    /// Its value for the first page, if it has one.
    first: Option<&'static str>,
    /// For the reader of the list. A custom one may find the next page in another way.
    pub(super) next: NextPage,
}

impl Paging {
    /// Pages with numbers from 1. The list ends with a page that is not full.
    pub(super) const fn by_number(size: (&'static str, usize), parameter: &'static str) -> Self {
        Self { size, parameter, first: Some("1"), next: NextPage::ByNumber(size.1) }
    }

    /// Pages that are requested by offset. The list ends with a page that is not full.
    pub(super) const fn by_offset(size: (&'static str, usize), parameter: &'static str) -> Self {
        Self { size, parameter, first: Some("0"), next: NextPage::ByOffset(size.1) }
    }

    /// Pages that are requested with a value that `next` finds in the previous response.
    pub(super) const fn by_cursor(
        size: (&'static str, usize),
        parameter: &'static str,
        next: fn(&ApiResponse) -> Option<String>,
    ) -> Self {
        Self { size, parameter, first: None, next: NextPage::InResponse(next) }
    }

    /// For an API whose responses show whether another page follows.
    pub(super) const fn with_next(self, next: NextPage) -> Self {
        Self { next, ..self }
    }
}

impl ApiRequest {
    /// Adds the query parameters that request a page.
    #[must_use]
    pub(super) fn paged(self, paging: Paging, page: Option<&str>) -> Self {
        let (size_parameter, size) = paging.size;
        self.query(size_parameter, size).optional_query(paging.parameter, page.or(paging.first))
    }
}
