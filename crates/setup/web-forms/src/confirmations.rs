//! Leads the user back to where a task has started, and shows its result there once.

use crate::checks::DaemonChecks;
use crate::form::FormData;
use crate::{layout, sessions};
use dynflare_net::http_server::ServerResponse;
use dynflare_web_pages::page::{StatusIcon, text};
use maud::{Html, html};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

/// The key in the query that names a confirmation. Its text is not in the address, so that no link
/// can forge one.
const KEY: &str = "done";

/// How many confirmations can wait for their browsers.
const MAX_WAITING: usize = 16;

/// The last confirmations. Clones share them.
#[derive(Clone, Default)]
pub(super) struct PendingConfirmations(Arc<Mutex<VecDeque<TaskConfirmation>>>);

struct TaskConfirmation {
    id: String,
    /// The response that leads to it.
    redirect: ServerResponse,
    content: Html,
    was_shown: bool,
    /// The check that it announces. It is then shown until that check has ended.
    check: Option<DaemonChecks>,
}

impl PendingConfirmations {
    /// Leads to the page with this relative address, which then shows the success.
    pub(super) fn redirect(&self, address: &str, headline: &str, details: &Html) -> ServerResponse {
        self.redirect_with(
            address,
            html! { p { (StatusIcon::Good.with_text(&text(headline))) } (details) },
            None,
        )
    }

    /// The same for an update check that is still running.
    pub(super) fn redirect_during(&self, address: &str, check: DaemonChecks) -> ServerResponse {
        let message = "The update check has started, and this page will show its result";
        self.redirect_with(address, html! { p #checking { (message) } }, Some(check))
    }

    fn redirect_with(
        &self,
        address: &str,
        content: Html,
        check: Option<DaemonChecks>,
    ) -> ServerResponse {
        let id = sessions::random_text().expose().to_owned();
        let separator = if address.contains('?') { '&' } else { '?' };
        let response = layout::redirect(&format!("{address}{separator}{KEY}={id}"));

        let mut waiting = self.0.lock();
        waiting.push_front(TaskConfirmation {
            id,
            redirect: response.clone(),
            content,
            was_shown: false,
            check,
        });
        waiting.truncate(MAX_WAITING);
        response
    }

    /// The confirmation that a query names.
    pub(super) fn take(&self, query: &FormData) -> Option<Html> {
        let mut waiting = self.0.lock();
        let found = waiting.iter_mut().find(|one| one.id == query.text(KEY))?;
        let is_due = found.check.as_ref().map_or(!found.was_shown, DaemonChecks::is_waiting);
        found.was_shown = true;
        is_due.then(|| found.content.clone())
    }

    /// Shows the confirmation to which this response leads once more.
    pub(super) fn show_again(&self, redirect: &ServerResponse) {
        if let Some(found) = self.0.lock().iter_mut().find(|one| one.redirect == *redirect) {
            found.was_shown = false;
        }
    }
}
