//! The login, with the lockouts and the trusted proxies of `dynflare serve`.
//!
//! Wrong passwords count for the address of the sender. A browser that has logged in before has a
//! cookie, and a count of its own, so that a stranger behind the same proxy cannot lock it out. The
//! guide has a filter of fail2ban for the log lines.

use crate::form::FormData;
use crate::layout::{self, FormPage};
use crate::sessions::{self, BrowserSessions, KNOWN_BROWSER, SESSION};
use crate::start_address::page_or_home;
use crate::{PageLog, foreign_form, password};
use dynflare_config::Settings;
use dynflare_engine::now;
use dynflare_login::lockouts::{LoginLockouts, LoginOrigin, LoginRefusal};
use dynflare_login::password::PasswordChecker;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::client_address::TrustedProxies;
use dynflare_net::http_server::connection_slots::client_prefix;
use dynflare_net::http_server::{IncomingRequest, ServerResponse};
use dynflare_net::secret::Secret;
use dynflare_web_pages::page::{PageBody, PageFrame, PageRoute, PageViewer, hidden};
use hyper::header::SET_COOKIE;
use maud::html;
use parking_lot::Mutex;
use std::hash::{BuildHasher, RandomState};
use std::net::{IpAddr, Ipv6Addr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The key in the query of the login after a form was sent without a session.
const LOST_FORM: &str = "ended";

/// The key with the relative address of the page that follows the login.
const NEXT: &str = "next";

/// Starts and ends the sessions.
pub(super) struct PageLogin {
    state: Arc<Mutex<State>>,
    checker: PasswordChecker,
    /// The key for the digests of the lockouts.
    digests: RandomState,
    start: Instant,
    log: PageLog,
}

#[derive(Default)]
struct State {
    password: Option<Secret>,
    proxies: TrustedProxies,
    lockouts: LoginLockouts,
    sessions: BrowserSessions,
    known_browsers: BrowserSessions,
}

impl PageLogin {
    pub(super) fn new(state_dir: Option<&Path>, log: PageLog) -> Self {
        let sessions = BrowserSessions::load(SESSION, state_dir);
        let known_browsers = BrowserSessions::load(KNOWN_BROWSER, state_dir);
        let state = Arc::new(Mutex::new(State { sessions, known_browsers, ..State::default() }));
        Self {
            state,
            checker: PasswordChecker::default(),
            digests: RandomState::new(),
            start: Instant::now(),
            log,
        }
    }

    pub(super) fn reconfigure(&self, settings: &Settings) {
        let password = settings.page_password.as_ref().map(|password| password.value.clone());
        if self.is_required() && password.is_none() && !settings.page_addresses().is_empty() {
            (self.log)(format!("page: {}", password::NO_LOGIN));
        }

        self.state.lock().proxies.proxies.clone_from(&settings.general.listen_proxies.value);
        self.set_password(password);
    }

    /// A new password ends all lockouts.
    pub(super) fn set_password(&self, password: Option<Secret>) {
        let mut state = self.state.lock();
        if state.password.as_ref().map(Secret::expose) != password.as_ref().map(Secret::expose) {
            state.lockouts = LoginLockouts::default();
        }
        state.password = password;
    }

    /// Whether the page has a password.
    pub(super) fn is_required(&self) -> bool {
        self.state.lock().password.is_some()
    }

    /// The token for the forms of a browser. `None` if it is not logged in.
    pub(super) fn form_token(&self, request: &IncomingRequest<'_>) -> Option<String> {
        let state = self.state.lock();
        state.sessions.form_token(request, state.password.as_ref()?, now())
    }

    /// Whether the request comes from the web UI in a browser that has logged in before. Browsers
    /// omit that cookie from the forms of other sites.
    pub(super) fn is_known_browser(&self, request: &IncomingRequest<'_>) -> bool {
        let state = self.state.lock();
        !sessions::is_cross_site(request)
            && state.known_browsers.form_token(request, &any_password(), now()).is_some()
    }

    /// Identifies a browser that has logged in before. It stays the same with each login.
    pub(super) fn browser_id(&self, request: &IncomingRequest<'_>) -> Option<String> {
        self.state.lock().known_browsers.browser_id(request, &any_password(), now())
    }

    /// The address of the browser, as far as it can be trusted.
    pub(super) fn sender(&self, request: &IncomingRequest<'_>) -> IpAddr {
        self.state.lock().proxies.client(request).unwrap_or(request.peer.ip().to_canonical())
    }

    pub(super) async fn log_in(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let Some(configured) = self.state.lock().password.clone() else {
            return layout::redirect(PageRoute::Home.address());
        };
        if sessions::is_foreign_login(request) {
            return foreign_form(&PageFrame::default());
        }

        let sender = self.sender(request);
        let known_browser =
            self.state.lock().known_browsers.form_token(request, &any_password(), now());
        let origin = match &known_browser {
            Some(browser) => (Ipv6Addr::UNSPECIFIED.into(), self.digests.hash_one(browser)),
            None => (client_prefix(sender), 0),
        };

        let password = Secret::new(FormData::of(request).text("password").trim());
        if let Err(refusal) = self.check(origin, configured.clone(), password).await {
            return self.refuse(request, refusal);
        }
        (self.log)(format!("page: login from {sender}"));

        let session = self.state.lock().sessions.start(request, &configured, now());
        self.remember_browser(request, to_next_page(request).with_header(SET_COOKIE, session))
    }

    pub(super) fn log_out(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        if let State { password: Some(password), sessions, .. } = &mut *self.state.lock() {
            sessions.end(request, password);
        }

        // A session of an earlier version has no second cookie yet.
        self.remember_browser(request, layout::redirect(PageRoute::Login.address()))
    }

    fn remember_browser(
        &self,
        request: &IncomingRequest<'_>,
        response: ServerResponse,
    ) -> ServerResponse {
        let known_browsers = &mut self.state.lock().known_browsers;
        response.with_header(SET_COOKIE, known_browsers.renew(request, &any_password(), now()))
    }

    async fn check(
        &self,
        origin: LoginOrigin,
        configured: Secret,
        password: Secret,
    ) -> Result<(), LoginRefusal> {
        let digest = self.digests.hash_one(password.expose());
        let time = self.start.elapsed();
        {
            let lockouts = &mut self.state.lock().lockouts;
            lockouts.admit(origin, time).map_err(LoginRefusal::Locked)?;
            lockouts.begin_check(origin, digest, time)?;
        }

        // The attempt must also count if the browser disconnects.
        let state = Arc::clone(&self.state);
        let checker = self.checker.clone();
        let check = async move {
            let is_correct = password::is_correct(&configured, password, &checker).await;
            let lockouts = &mut state.lock().lockouts;
            lockouts.end_check(origin.0);

            match is_correct {
                Ok(true) => Ok(()),
                Ok(false) => {
                    lockouts.note_wrong_secret(origin, digest, time);
                    Err(LoginRefusal::Wrong)
                }
                Err(_) => Err(LoginRefusal::Busy),
            }
        };
        tokio::spawn(check).await.unwrap_or(Err(LoginRefusal::Busy))
    }

    fn refuse(&self, request: &IncomingRequest<'_>, refusal: LoginRefusal) -> ServerResponse {
        let problem = match refusal {
            LoginRefusal::Wrong | LoginRefusal::WrongAgain => "the password is wrong".to_owned(),
            LoginRefusal::Locked(remaining) => {
                let wait = format_rounded_duration(remaining + Duration::from_secs(1));
                format!("too many wrong passwords; try again in {wait}, or set a new password")
            }
            LoginRefusal::Busy => "too many logins at once; try again".to_owned(),
        };
        let is_wrong = matches!(refusal, LoginRefusal::Wrong | LoginRefusal::WrongAgain);
        let status = if is_wrong { 403 } else { 429 };
        let event = if is_wrong { "wrong password" } else { "blocked login" };

        (self.log)(format!("page: {event} from {}", self.sender(request)));
        ServerResponse { status, ..page(request, &[Problem::error(problem)]) }
    }
}

/// A browser stays known after a change of the password.
fn any_password() -> Secret {
    Secret::new("")
}

/// Leads to the login, and from there back to the requested page.
pub(super) fn before_page(request: &IncomingRequest<'_>) -> ServerResponse {
    let page = request.path.trim_start_matches('/');
    let address = request.query.map_or_else(|| page.to_owned(), |query| format!("{page}?{query}"));

    if page_or_home(&address) != address {
        return layout::redirect(PageRoute::Login.address());
    }
    layout::redirect(&PageRoute::Login.address_with(NEXT, &address))
}

/// Leads to the login, which says that a form had no effect, and from there to this address.
pub(super) fn after_lost_form(next: &str) -> ServerResponse {
    layout::redirect(&format!("{}&{LOST_FORM}=", PageRoute::Login.address_with(NEXT, next)))
}

/// Leads from the login to the page that the user wanted.
pub(super) fn to_next_page(request: &IncomingRequest<'_>) -> ServerResponse {
    layout::redirect(page_or_home(FormData::of(request).text(NEXT)))
}

/// The page before the first attempt.
pub(super) fn first_page(request: &IncomingRequest<'_>) -> ServerResponse {
    if !FormData::of(request).has(LOST_FORM) {
        return page(request, &[]);
    }

    let problem = Problem::error("nothing was changed, because your session has ended")
        .with_hint("log in to continue");
    page(request, &[problem])
}

/// The page with the form.
fn page(request: &IncomingRequest<'_>, problems: &[Problem]) -> ServerResponse {
    let is_exposed =
        !request.peer.ip().to_canonical().is_loopback() && !sessions::is_encrypted(request);
    let frame =
        PageFrame { route: PageRoute::Login, ..PageFrame::for_request(PageViewer::Guest, request) };
    let page = FormPage { frame, ..FormPage::default() };

    let fields = html! {
        div.field {
            label for="password" { "Password" }
            input type="password" #password name="password" autocomplete="current-password"
                autofocus required;
        }
        (hidden(NEXT, page_or_home(FormData::of(request).text(NEXT))))
        button.primary { "Log in" }
    };
    let main = html! {
        div.narrow {
            h1 { "Log in" }
            (page.problems(problems))
            div.card.panel {
                (page.form(&fields))
                details {
                    summary { "Forgot your password?" }
                    (layout::note(forgotten_password_hint()))
                }
            }
            @if is_exposed { (layout::note(password::NO_ENCRYPTION)) }
        }
    };

    let title = if problems.is_empty() { "Log in" } else { "Error: Log in" }.to_owned();
    page.respond_with_body(&PageBody { title, main, ..PageBody::default() })
        .with_header(SET_COOKIE, sessions::login_page_cookie())
}

fn forgotten_password_hint() -> &'static str {
    if let Some(container) = dynflare_config::Installation::current().container() {
        container.platform.password_hint()
    } else {
        "to set a new password, run `dynflare page` on the machine where Dynflare is installed"
    }
}
