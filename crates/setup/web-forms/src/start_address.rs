//! The addresses that lead back into a task, also after a login or a restart.

use crate::form::FormData;
use dynflare_net::text::encoding::percent;
use dynflare_web_pages::page::PageRoute;
use itertools::Itertools as _;

/// The hidden field, and the key in the query, that names a page of a draft.
pub(super) const ID_FIELD: &str = "id";

/// The hidden field of a question, with the address at which its task starts.
pub(super) const START_FIELD: &str = "start_page";

/// The maximum length of an address in bytes. Servers and proxies refuse much longer ones.
const MAX_ADDRESS_LENGTH: usize = 1500;

/// The relative address of a draft's page. Without that draft, it is the start of the task.
pub(super) fn with_id(route: PageRoute, form: &FormData, id: &str) -> String {
    let start = start_address(route, form);
    if route_of(&start) == route && start.contains('?') {
        return format!("{start}&{ID_FIELD}={id}");
    }
    route.address_with(ID_FIELD, id)
}

/// The relative address at which the task of a form starts, with the answers that are no secrets.
pub(super) fn start_address(route: PageRoute, form: &FormData) -> String {
    let keys: &[&str] = match route {
        PageRoute::Accounts => &["account"],
        PageRoute::Add => &["names", "proxied", "source", "types"],
        PageRoute::Name if form.has("name") => &["name"],
        PageRoute::Reach => &["name", "port"],
        PageRoute::Notifications | PageRoute::Unlisted => &[],
        PageRoute::Confirm => return page_or_home(form.text(START_FIELD)).to_owned(),
        PageRoute::Doctor => return PageRoute::Diagnosis.address().to_owned(),
        _ => return page_or_home(form.text("back")).to_owned(),
    };

    // A pasted URL or an option can contain a secret.
    let is_public = |value: &str| !value.contains(['?', '@']) && !value.contains("://");
    let answers = keys.iter().map(|key| (key, form.text(key)));
    let query = answers
        .filter(|(_, value)| !value.is_empty() && is_public(value))
        .map(|(key, value)| format!("{key}={}", percent(value)))
        .join("&");

    if query.is_empty() || query.len() > MAX_ADDRESS_LENGTH / 2 {
        return route.address().to_owned();
    }
    format!("{}?{query}", route.address())
}

/// An address from the browser, if it is the relative address of a page. Otherwise, the first page.
pub(super) fn page_or_home(address: &str) -> &str {
    let is_page = matches!(
        route_of(address),
        PageRoute::Accounts
            | PageRoute::Add
            | PageRoute::Diagnosis
            | PageRoute::History
            | PageRoute::Name
            | PageRoute::Notifications
            | PageRoute::Reach
            | PageRoute::Unlisted
    );
    let is_plain = address.bytes().all(|byte| byte.is_ascii_graphic());

    if is_page && is_plain && address.len() <= MAX_ADDRESS_LENGTH {
        address
    } else {
        PageRoute::Home.address()
    }
}

fn route_of(address: &str) -> PageRoute {
    let page = address.split_once('?').map_or(address, |(page, _)| page);
    PageRoute::of(&format!("/{page}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_pages_of_the_web_ui_can_follow_a_login() {
        for address in ["history", "name?name=cloudflare%3Ahome.example.org"] {
            assert_eq!(page_or_home(address), address);
        }
        for address in ["", "//example.net", "https://example.net/add", "logout", "add?a\r\nb"] {
            assert_eq!(page_or_home(address), "./", "{address}");
        }
    }

    #[test]
    fn the_start_of_a_task_has_its_answers_without_secrets() {
        for (fields, address) in [
            (
                "names=a.example.org&proxied=true&token=s3cret",
                "add?names=a.example.org&proxied=true",
            ),
            ("names=https://example.org/s3cret", "add"),
            ("names=a.example.org%3Fcontent%3Ds3cret", "add"),
        ] {
            assert_eq!(start_address(PageRoute::Add, &FormData::parse(fields)), address);
        }
    }
}
