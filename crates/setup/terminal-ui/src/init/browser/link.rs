//! Decides who may use the setup in the browser.
//!
//! The printed link contains a key. The first browser that opens the link gets a session for it,
//! and the key becomes invalid. The `Host` header is checked against DNS rebinding. Another site
//! could otherwise read the form and its token.

use dynflare_engine::now;
use dynflare_net::http_server::host_header::{host_name, is_local_host};
use dynflare_net::http_server::{
    EventualResponse, HttpHandler, IncomingRequest, ServerResponse, header_values,
};
use dynflare_net::secret::Secret;
use dynflare_web_forms::earlier_input::EarlierInput;
use dynflare_web_forms::form::FormData;
use dynflare_web_forms::layout::{self, FormPage};
use dynflare_web_forms::sessions::{BrowserSessions, hash, is_own_form, random_text};
use dynflare_web_forms::{MAX_FORM_SIZE, foreign_form};
use dynflare_web_pages::page::{PageFrame, PageRoute, PageViewer};
use dynflare_web_pages::status_server::status_pages::unknown_host;
use hyper::Method;
use hyper::header::SET_COOKIE;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

/// The number of wrong keys that ends the setup before the link is opened.
pub(super) const MAX_WRONG_KEYS: usize = 5;

/// A request of the user, who receives the response.
pub(super) struct PageRequest {
    pub(super) page: FormPage,
    pub(super) reply: oneshot::Sender<ServerResponse>,
}

/// An event at the server.
pub(super) enum SetupEvent {
    Request(Box<PageRequest>),
    TooManyWrongKeys,
}

/// Checks each request, and passes it to the setup.
pub(super) struct LinkHandler {
    key: Secret,
    /// The accepted host names besides `localhost`.
    names: Vec<String>,
    state: Mutex<State>,
    events: mpsc::Sender<SetupEvent>,
}

#[derive(Default)]
struct State {
    sessions: BrowserSessions,
    /// The setup is one task, so all its forms share their secrets and ticks.
    input: EarlierInput,
    is_key_used: bool,
    wrong_keys: usize,
}

impl LinkHandler {
    pub(super) fn new(names: Vec<String>, events: mpsc::Sender<SetupEvent>) -> Self {
        Self { key: random_text(), names, state: Mutex::default(), events }
    }

    /// The path and query of the link.
    pub(super) fn link(&self) -> String {
        format!("/?key={}", self.key.expose())
    }

    /// The page that a request may see, or the response to it.
    fn check(&self, request: &IncomingRequest<'_>) -> Result<FormPage, ServerResponse> {
        let is_unknown =
            |host: &&str| !is_local_host(host) && !self.names.contains(&host_name(host));
        if let Some(host) = header_values(request.headers, "host").find(is_unknown) {
            return Err(unknown_host(host));
        }

        let mut state = self.state.lock();
        let Some(token) = state.sessions.form_token(request, &self.key, now()) else {
            return Err(self.answer_without_session(request, &mut state));
        };

        let mut page = FormPage::new(request, PageViewer::Guest, token);
        match (page.frame.route, page.is_submitted) {
            // This also removes the key from the address bar.
            (PageRoute::Home, _) => Err(layout::redirect(PageRoute::Add.address())),
            (_, true) if !is_own_form(request, &page.form, &page.frame.token) => {
                Err(foreign_form(&PageFrame::default()))
            }
            (PageRoute::Add | PageRoute::Save, is_submitted) => {
                if is_submitted {
                    state.input.note(&mut page.form);
                }
                page.earlier = state.input.clone();
                Ok(page)
            }
            _ => Err(ServerResponse::text(404, "not found")),
        }
    }

    /// Starts a session if the request has the unused key, and denies access otherwise.
    fn answer_without_session(
        &self,
        request: &IncomingRequest<'_>,
        state: &mut State,
    ) -> ServerResponse {
        // Programs that only check a link use HEAD. Once the key is used, other sites and devices
        // cannot end the setup.
        let is_open = request.method == Method::GET
            && !state.is_key_used
            && state.wrong_keys < MAX_WRONG_KEYS;
        if is_open && let Some(key) = FormData::of(request).get("key") {
            if hash(&[key]) == hash(&[self.key.expose()]) {
                state.is_key_used = true;
                let cookie = state.sessions.start(request, &self.key, now());
                return layout::redirect(PageRoute::Add.address()).with_header(SET_COOKIE, cookie);
            }
            state.wrong_keys += 1;
        }

        if state.wrong_keys >= MAX_WRONG_KEYS {
            // Fails if the setup has already ended.
            self.events.try_send(SetupEvent::TooManyWrongKeys).ok();
        }
        let text = "Open the link that `dynflare` has printed. It works in one browser only: if \
                    another one has already used it, stop the setup with Ctrl-C and start it \
                    again.";
        layout::message(403, "This browser has no access", text)
    }

    async fn ask_setup(&self, page: FormPage) -> ServerResponse {
        let (sender, response) = oneshot::channel();
        let _sent = self
            .events
            .send(SetupEvent::Request(Box::new(PageRequest { page, reply: sender })))
            .await;
        response.await.unwrap_or_else(|_| {
            layout::message(410, "The setup has ended", "You can close this page.")
        })
    }
}

impl HttpHandler for LinkHandler {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        match self.check(request) {
            Ok(page) => EventualResponse::Later(Box::pin(self.ask_setup(page))),
            Err(response) => response.into(),
        }
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        matches!(PageRoute::of(path), PageRoute::Add | PageRoute::Save).then_some(MAX_FORM_SIZE)
    }
}
