//! The pages for changes in the browser, which belong to the status page of the daemon.
//!
//! Without `page_password`, none of them exists. With it, this module decides who may see what, and [`tasks`] makes the
//! changes. All links are relative, so that a reverse proxy can show the pages below any path.

pub(crate) mod add;
pub(crate) mod form;
pub(crate) mod layout;
pub(crate) mod notification_fields;
pub(crate) mod password;
mod reach;
pub(crate) mod sessions;
mod tasks;

use crate::edit::transaction::TIME_AFTER_SIGNAL;
use dynflare_config::{ConfigArguments, Environment, Settings};
use dynflare_core::address::check_publishable;
use dynflare_daemon::status_server::status_pages::{PageRoute, PageTasks};
use dynflare_daemon::trigger::{Trigger, TriggerSender};
use dynflare_engine::now;
use dynflare_engine::round::Interrupt;
use dynflare_net::http_server::{EventualResponse, IncomingRequest, ServerResponse};
use dynflare_net::secret::Secret;
use form::FormData;
use hyper::Method;
use hyper::header::SET_COOKIE;
use layout::FormPage;
use maud::{Markup, html};
use parking_lot::Mutex;
use sessions::{ATTEMPT_WINDOW, BrowserSessions, TOKEN_FIELD};
use std::sync::Arc;
use std::time::Duration;
use tasks::TaskPages;
pub(crate) use tasks::ttl_choice;
use tokio::time::{sleep, timeout};

/// The maximum size of a form in bytes. Some secrets are long keys.
pub(crate) const MAX_FORM_SIZE: usize = 64 * 1024;

/// How long the browser gets to receive the result of the last task.
const RESPONSE_TIME: Duration = Duration::from_millis(200);

/// The paths for programs, which cannot log in.
const PROGRAM_PATHS: [&str; 2] = ["/metrics", "/status"];

/// The changes in the browser of a running daemon.
#[derive(derive_more::Debug)]
#[debug("BrowserTasks {{ .. }}")]
pub struct BrowserTasks {
    access: Mutex<Access>,
    /// Only one request at a time changes the configuration or checks a password.
    pages: Arc<tokio::sync::Mutex<TaskPages>>,
    triggers: TriggerSender,
    /// Set when the daemon stops.
    interrupt: Interrupt,
}

struct Access {
    password: Option<Secret>,
    /// Whether the user has chosen the addresses with `listen`. Otherwise, only the password has opened the page.
    has_chosen_address: bool,
    sessions: BrowserSessions,
}

impl BrowserTasks {
    /// The pages for the daemon that was started with this environment and these arguments.
    pub fn new(
        settings: &Settings,
        (environment, arguments): (&Environment, &ConfigArguments),
        triggers: TriggerSender,
    ) -> Self {
        let sessions =
            BrowserSessions::load(settings.state_dir.value.as_ref().map(|path| path.join("sessions.json")));
        let access = Mutex::new(Access { password: None, has_chosen_address: false, sessions });
        let interrupt = Interrupt::default();
        let pages = TaskPages::new(environment.clone(), arguments.clone(), interrupt.clone());
        let tasks = Self { access, pages: Arc::new(pages.into()), triggers, interrupt };
        tasks.reconfigure(settings);
        tasks
    }

    /// Applies the password of a configuration that is invalid otherwise. Without one, no login succeeds, because the rest
    /// of the settings still opens the page.
    pub fn replace_password(&self, password: Option<Secret>) {
        if let Some(current) = &mut self.access.lock().password {
            *current = password.unwrap_or_else(sessions::random_text);
        }
    }

    /// Lets a running task complete its change or undo it, before the process ends. No further one starts.
    pub async fn finish(&self) {
        self.interrupt.set();
        if self.pages.try_lock().is_err() {
            drop(timeout(2 * TIME_AFTER_SIGNAL + RESPONSE_TIME, self.pages.lock()).await);
            sleep(RESPONSE_TIME).await;
        }
    }

    async fn log_in(
        &self,
        request: &IncomingRequest<'_>,
        configured: Secret,
        form: FormData,
    ) -> ServerResponse {
        if sessions::is_foreign_login(request) {
            return foreign_form();
        }
        if !self.access.lock().sessions.note_attempt(sessions::visitor_address(request), now()) {
            let problem = format!("too many wrong passwords; try again in {} minutes", ATTEMPT_WINDOW / 60);
            return login_page(request, Some(&problem));
        }
        let (turn, expected) = (Arc::clone(&self.pages).lock_owned().await, configured.clone());
        let check = move || (password::is_correct(&expected, form.text("password").trim()), turn).0;
        if !tokio::task::spawn_blocking(check).await.unwrap_or(false) {
            return login_page(request, Some("the password is wrong"));
        }
        layout::redirect("./")
            .with_header(SET_COOKIE, self.access.lock().sessions.start(request, &configured, now()))
    }

    /// Runs a task in a thread of its own. It reads files and can run the programs of secrets, and it must be completed
    /// even if the browser disconnects.
    async fn run_task(&self, page: FormPage) -> ServerResponse {
        let mut pages = Arc::clone(&self.pages).lock_owned().await;
        let task = move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
            let response = runtime.block_on(pages.answer(&page));
            runtime.shutdown_background();
            Some(response)
        };
        let response = tokio::task::spawn_blocking(task).await.ok().flatten();
        response.unwrap_or_else(|| {
            layout::message(500, "Internal error", "Check the status page, and try again.")
        })
    }
}

impl PageTasks for BrowserTasks {
    fn reconfigure(&self, settings: &Settings) {
        let mut access = self.access.lock();
        access.password = settings.page_password.as_ref().map(|password| password.value.clone());
        access.has_chosen_address = !settings.general.listen.value.is_empty();
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        let has_form = tasks::PATHS.contains(&path) || matches!(path, "/check" | "/login" | "/logout");
        (has_form && self.access.lock().password.is_some()).then_some(MAX_FORM_SIZE)
    }

    fn route<'a>(&'a self, request: &'a IncomingRequest<'a>) -> PageRoute<'a> {
        let answer = |response: ServerResponse| PageRoute::Answer(response.into());
        let mut access = self.access.lock();
        let Some(password) = access.password.clone() else { return PageRoute::Status(None) };
        if !access.has_chosen_address && check_publishable(request.peer.ip().to_canonical()).is_ok() {
            let text = "this page is only for the own network; set `listen` to change that";
            return answer(ServerResponse::text(403, text));
        }
        let is_open_to_programs = access.has_chosen_address && !sessions::is_forwarded(request);
        if request.path == "/healthz" || is_open_to_programs && PROGRAM_PATHS.contains(&request.path) {
            return PageRoute::Status(None);
        }
        let (is_submitted, form) = (request.method == Method::POST, FormData::of(request));
        let Some(token) = access.sessions.form_token(request, &password, now()) else {
            return match request.path {
                "/login" if is_submitted => {
                    PageRoute::Answer(EventualResponse::Later(Box::pin(self.log_in(request, password, form))))
                }
                "/login" => answer(login_page(request, None)),
                _ => answer(layout::redirect("login")),
            };
        };
        match (request.path, is_submitted) {
            ("/login", _) => answer(layout::redirect("./")),
            (_, true) if !sessions::is_own_form(request, &form, &token) => answer(foreign_form()),
            ("/logout", true) => {
                access.sessions.end(request, &password);
                answer(layout::redirect("login"))
            }
            ("/check", true) => {
                // If the queue is full, a check starts anyway.
                self.triggers.try_send(Trigger::Kick).ok();
                answer(layout::redirect("./"))
            }
            (path, _) if tasks::PATHS.contains(&path) => {
                let page = FormPage { path: path.to_owned(), is_submitted, form, token, has_status: true };
                PageRoute::Answer(EventualResponse::Later(Box::pin(self.run_task(page))))
            }
            _ => PageRoute::Status(Some(toolbar(&token))),
        }
    }
}

/// The response to a form that no page of this session has sent.
pub(crate) fn foreign_form() -> ServerResponse {
    let text = "The form did not come from this page. Go back, reload the page and try again.";
    layout::message(403, "Nothing was changed", text)
}

fn login_page(request: &IncomingRequest<'_>, problem: Option<&str>) -> ServerResponse {
    let is_exposed = !request.peer.ip().to_canonical().is_loopback() && !sessions::is_encrypted(request);
    let page = FormPage { path: "/login".to_owned(), ..FormPage::default() };
    let fields = html! {
        div.field {
            label for="password" { "Password" }
            input type="password" #password name="password" autocomplete="current-password" autofocus required;
        }
        button.primary { "Log in" }
    };
    let body = html! {
        (page.form(&fields))
        @if is_exposed { (layout::note(password::NO_ENCRYPTION)) }
        (layout::note("to set a new password, run `dynflare page` on the machine"))
    };
    page.respond("Log in", problem, &body).with_header(SET_COOKIE, sessions::login_page_cookie())
}

/// The links and buttons at the top of the status page.
fn toolbar(token: &str) -> Markup {
    let button = |action: &str, text: &str| {
        html! { form method="post" action=(action) { button name=(TOKEN_FIELD) value=(token) { (text) } } }
    };
    html! {
        nav.toolbar aria-label="Tasks" {
            a.first href="add" { "Add a name" }
            (button("check", "Check now"))
            a href="credentials" { "Credentials" }
            a href="notifications" { "Notifications" }
            (button("logout", "Log out"))
        }
    }
}
