//! The pages for changes in the browser, which belong to the status page of the daemon.
//!
//! Without `page_password`, none of them exists. With it, this module decides which request may see
//! what, [`login`] starts the sessions, and [`tasks`] makes the changes.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod accounts;
pub mod add;
mod address_fields;
mod button_task;
mod checks;
mod confirmations;
mod draft;
pub mod earlier_input;
mod findings;
mod follow_setting;
pub mod form;
pub mod layout;
mod login;
mod name;
pub mod notification_fields;
mod notifications;
mod page_task;
pub mod password;
mod questions;
mod reach;
pub mod review_fields;
mod second_click;
pub mod sessions;
mod start_address;
mod tasks;
mod zone_fields;

use checks::DaemonChecks;
use confirmations::PendingConfirmations;
use draft::TaskDrafts;
use dynflare_config::Origin;
use dynflare_config::{ConfigArguments, Environment, Settings};
use dynflare_core::address::check_publishable;
use dynflare_daemon::trigger::{ReloadCause, Trigger, TriggerSender};
use dynflare_edit::transaction::TIME_AFTER_SIGNAL;
use dynflare_engine::round::Interrupt;
use dynflare_net::http_server::{EventualResponse, IncomingRequest, ServerResponse};
use dynflare_net::secret::Secret;
use dynflare_web_pages::page::{PageFrame, PageRoute, PageViewer};
use dynflare_web_pages::status_server::page_thread::PageThread;
use dynflare_web_pages::status_server::status_pages::{PageTasks, RoutingOutcome, StatusPageData};
use form::FormData;
use hyper::Method;
use layout::FormPage;
use login::PageLogin;
use maud::html;
use start_address::start_address;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tasks::TaskPages;
use tokio::time::{sleep, timeout};

/// The maximum size of a form in bytes. Some secrets are long keys.
pub const MAX_FORM_SIZE: usize = 64 * 1024;

/// How long the browser gets to receive the result of the last task.
const RESPONSE_TIME: Duration = Duration::from_millis(200);

/// The routes for programs, which cannot log in.
const PROGRAM_ROUTES: [PageRoute; 2] = [PageRoute::Metrics, PageRoute::Status];

/// Writes a line to the log of the daemon.
type PageLog = Arc<dyn Fn(String) + Send + Sync>;

/// The changes in the browser of a running daemon.
#[derive(derive_more::Debug)]
#[debug("BrowserTasks {{ .. }}")]
pub struct BrowserTasks {
    login: PageLogin,
    /// Whether `listen` has full addresses. Otherwise, only the password has opened the page.
    has_chosen_address: AtomicBool,
    /// Whether the names come from a variable or from arguments.
    has_fixed_names: AtomicBool,
    /// Whether a form can change `update_unlisted`.
    can_switch_following: AtomicBool,
    environment: Environment,
    /// Only one request at a time changes the configuration.
    pages: Arc<tokio::sync::Mutex<TaskPages>>,
    /// Runs the tasks. They can take minutes, so the status pages have another one.
    thread: PageThread,
    confirmations: PendingConfirmations,
    drafts: TaskDrafts,
    triggers: TriggerSender,
    /// Set when the daemon stops.
    interrupt: Interrupt,
}

impl BrowserTasks {
    /// The pages for the daemon that was started with this environment and these arguments.
    pub fn new(
        settings: &Settings,
        environment: &Environment,
        arguments: &ConfigArguments,
        triggers: TriggerSender,
        log: PageLog,
    ) -> Self {
        let login = PageLogin::new(settings.state_dir.value.as_deref(), Arc::clone(&log));
        let confirmations = PendingConfirmations::default();
        let interrupt = Interrupt::default();
        let pages = TaskPages::new(
            environment,
            arguments,
            confirmations.clone(),
            log,
            triggers.clone(),
            interrupt.clone(),
        );

        let drafts = pages.drafts.clone();
        let pages = Arc::new(pages.into());
        let tasks = Self {
            login,
            has_chosen_address: false.into(),
            has_fixed_names: false.into(),
            can_switch_following: false.into(),
            environment: environment.clone(),
            pages,
            thread: PageThread::default(),
            confirmations,
            drafts,
            triggers,
            interrupt,
        };
        tasks.reconfigure(settings);
        tasks
    }

    /// Applies the password of a configuration that is invalid otherwise. Without one, no login
    /// succeeds, because the rest of the settings still opens the page.
    pub fn replace_password(&self, password: Option<Secret>) {
        if self.login.is_required() {
            self.login.set_password(Some(password.unwrap_or_else(sessions::random_text)));
        }
    }

    /// Lets a running task complete its change or undo it, before the process ends. No further one
    /// starts.
    pub async fn finish(&self) {
        self.interrupt.set();
        if self.is_busy() {
            drop(timeout(2 * TIME_AFTER_SIGNAL + RESPONSE_TIME, self.pages.lock()).await);
            sleep(RESPONSE_TIME).await;
        }
    }

    fn route_without_session<'a>(
        &'a self,
        request: &'a IncomingRequest<'a>,
    ) -> EventualResponse<'a> {
        match PageRoute::of(request.path) {
            PageRoute::Login if request.method == Method::POST => {
                EventualResponse::Later(Box::pin(self.login.log_in(request)))
            }
            PageRoute::Login => login::first_page(request).into(),
            // The relative address of the login would be wrong there.
            _ if request.path.matches('/').count() > 1 => {
                ServerResponse::text(404, "not found").into()
            }
            // Without a message, the status page after the login would look like the result of the
            // form.
            route if request.method == Method::POST && tasks::ROUTES.contains(&route) => {
                login::after_lost_form(&self.keep_answers(request)).into()
            }
            _ => login::before_page(request).into(),
        }
    }

    /// The address at which the user can continue with a form whose session has ended.
    fn keep_answers(&self, request: &IncomingRequest<'_>) -> String {
        let route = PageRoute::of(request.path);
        let form = FormData::of(request);
        match self.login.browser_id(request) {
            Some(browser) if self.login.is_known_browser(request) => {
                self.drafts.keep_unsent(&browser, route, &form)
            }
            _ => start_address(route, &form),
        }
    }

    /// The response to a form with the wrong token. The user may have logged in again in another
    /// tab.
    fn refuse_form(&self, request: &IncomingRequest<'_>, frame: &PageFrame) -> ServerResponse {
        if !self.login.is_known_browser(request) {
            return foreign_form(frame);
        }

        let content = html! {
            p { "The form is from before your last login." }
            div.buttons { a.secondary href=(self.keep_answers(request)) { "Back to the form" } }
        };
        frame.message(403, "Nothing was changed", &content)
    }

    fn route_with_session<'a>(
        &'a self,
        request: &IncomingRequest<'_>,
        page: FormPage,
    ) -> RoutingOutcome<'a> {
        let response = match (page.frame.route, page.is_submitted) {
            (PageRoute::Login, _) => login::to_next_page(request).into(),
            // The tab may be from an earlier login, whose token no longer counts.
            (PageRoute::Logout, true) if self.login.is_known_browser(request) => {
                self.log_out(request, &page).into()
            }
            (_, true) if !sessions::is_own_form(request, &page.form, &page.frame.token) => {
                self.refuse_form(request, &page.frame).into()
            }
            (PageRoute::Logout, true) => self.log_out(request, &page).into(),
            (PageRoute::Check, true) => EventualResponse::Later(Box::pin(self.check(page))),
            (route, _) if tasks::ROUTES.contains(&route) => {
                EventualResponse::Later(Box::pin(self.run_task(page)))
            }
            _ => return RoutingOutcome::Status(page.frame),
        };
        RoutingOutcome::Answer(response)
    }

    fn log_out(&self, request: &IncomingRequest<'_>, page: &FormPage) -> ServerResponse {
        self.drafts.end_all(&page.browser);
        self.login.log_out(request)
    }

    async fn check(&self, page: FormPage) -> ServerResponse {
        let checks = DaemonChecks::new(&page);

        // If the queue is full, a check starts anyway. A reload also ends the waiting times after
        // failures.
        if page.form.has("retry") {
            self.triggers.try_send(Trigger::Reload(ReloadCause::Requested)).ok();
        }
        self.triggers.try_send(Trigger::Kick).ok();

        // The page itself shows the result, which can be a failure.
        let address = page.return_address(PageRoute::Home.address());
        if checks.wait_for_next().await {
            return layout::redirect(address);
        }
        self.confirmations.redirect_during(address, checks)
    }

    /// Runs a task in another thread. It reads files and can run the programs of secrets, and
    /// it must be completed even if the browser disconnects.
    async fn run_task(&self, page: FormPage) -> ServerResponse {
        let frame = page.frame.clone();
        let arrival = Instant::now();
        let mut pages = Arc::clone(&self.pages).lock_owned().await;
        let task = move || {
            let runtime =
                tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
            let response = runtime.block_on(pages.answer(&page, arrival));
            runtime.shutdown_background();
            Some(response)
        };

        self.thread.run(task).await.flatten().unwrap_or_else(|| {
            let advice = html! { p { "Check the status, and try again." } };
            frame.message(500, "Internal error", &advice)
        })
    }
}

impl PageTasks for BrowserTasks {
    fn reconfigure(&self, settings: &Settings) {
        self.login.reconfigure(settings);
        self.has_chosen_address.store(settings.has_full_page_address(), Ordering::Relaxed);
        let is_fixed = matches!(settings.records_origin, Origin::Variable(_) | Origin::Argument(_));
        self.has_fixed_names.store(is_fixed, Ordering::Relaxed);
        let can_switch = dynflare_edit::follow_setting::can_save(settings, &self.environment);
        self.can_switch_following.store(can_switch, Ordering::Relaxed);
    }

    fn is_busy(&self) -> bool {
        self.pages.try_lock().is_err()
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        let route = PageRoute::of(path);
        let has_form = tasks::ROUTES.contains(&route)
            || matches!(route, PageRoute::Check | PageRoute::Login | PageRoute::Logout);
        (has_form && self.login.is_required()).then_some(MAX_FORM_SIZE)
    }

    fn route<'a>(
        &'a self,
        request: &'a IncomingRequest<'a>,
        listener: IpAddr,
        data: &StatusPageData,
    ) -> RoutingOutcome<'a> {
        let route = PageRoute::of(request.path);
        let without_login =
            || RoutingOutcome::Status(PageFrame::for_request(PageViewer::Reader, request));
        if !self.login.is_required() {
            return without_login();
        }

        let has_chosen_address = self.has_chosen_address.load(Ordering::Relaxed);
        let is_public = check_publishable(request.peer.ip().to_canonical()).is_ok();
        if is_public && !has_chosen_address {
            let text = "the web UI only accepts connections from the local network; from \
                 elsewhere, use an SSH tunnel, or a reverse proxy with HTTPS";
            return RoutingOutcome::Answer(ServerResponse::text(403, text).into());
        }

        // The status shows the address behind a proxy. Users often write `0.0.0.0` with only their
        // local network in mind, so that does not open it to the Internet.
        let is_unintended = is_public && listener.to_canonical().is_unspecified();
        let is_open_to_programs =
            has_chosen_address && !is_unintended && !sessions::is_forwarded(request);
        if route == PageRoute::Health || is_open_to_programs && PROGRAM_ROUTES.contains(&route) {
            return without_login();
        }

        let Some(token) = self.login.form_token(request) else {
            return RoutingOutcome::Answer(self.route_without_session(request));
        };
        let mut page = FormPage::new(request, PageViewer::Owner, token);
        // A script may only keep the cookie of its session.
        page.browser = self.login.browser_id(request).unwrap_or_else(|| page.frame.token.clone());
        page.frame.confirmation = self.confirmations.take(&page.form);
        page.frame.has_fixed_names = self.has_fixed_names.load(Ordering::Relaxed);
        page.frame.can_switch_following = self.can_switch_following.load(Ordering::Relaxed);
        page.sender = Some(self.login.sender(request));
        page.status = Some(data.clone());
        self.route_with_session(request, page)
    }
}

/// The response to a form that no page of this session has sent.
pub fn foreign_form(frame: &PageFrame) -> ServerResponse {
    let text = "The form has expired, or came from another website. Go back, \
                reload the page and try again.";
    frame.message(403, "Nothing was changed", &html! { p { (text) } })
}
