//! Recognizes a form that was sent twice. The browser only shows the second response, so that must
//! be the first result.

use crate::form::FormData;
use crate::layout::FormPage;
use dynflare_net::http_server::ServerResponse;
use dynflare_web_pages::page::PageRoute;
use hyper::StatusCode;
use std::time::{Duration, Instant};

/// How long a form may stay visible after its change, while the browser loads the next page.
const LOADING_TIME: Duration = Duration::from_secs(2);

/// A form and its result. Its fields include the token of the session.
pub(super) struct AnsweredForm {
    route: PageRoute,
    form: FormData,
    response: ServerResponse,
    /// After this time, the user has seen the result and wants another attempt.
    valid_until: Instant,
}

impl AnsweredForm {
    pub(super) fn new(page: &FormPage, response: ServerResponse, now: Instant) -> Self {
        let valid_until =
            if response.status == StatusCode::SEE_OTHER { now + LOADING_TIME } else { now };
        Self { route: page.frame.route, form: page.form.clone(), response, valid_until }
    }

    /// The result, if the request that has arrived at this time is a second click.
    pub(super) fn response_for(&self, page: &FormPage, arrival: Instant) -> Option<ServerResponse> {
        let is_same_form = page.frame.route == self.route && page.form == self.form;
        (is_same_form && arrival < self.valid_until).then(|| self.response.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_repeats_a_result_that_the_user_has_not_seen() {
        let page = |fields| FormPage { form: FormData::parse(fields), ..FormPage::default() };
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);

        for (status, fields, arrival, is_repeated) in [
            (200, "a=1", 4, true),
            (200, "a=1", 6, false),
            (303, "a=1", 6, true),
            (303, "a=1", 8, false),
            (303, "a=2", 4, false),
        ] {
            let first = AnsweredForm::new(&page("a=1"), ServerResponse::text(status, ""), at(5));
            let second = first.response_for(&page(fields), at(arrival));
            assert_eq!(second.is_some(), is_repeated, "{status} {fields} {arrival}");
        }
    }
}
