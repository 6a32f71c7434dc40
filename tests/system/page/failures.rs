//! Walks through each form of the web UI, and injects each failure before each step. The user only
//! follows what the page offers, and gives each answer once, unless Dynflare has restarted.

mod checks;
mod html_form;
mod setup;

use crate::page::visitor::{activate, fill, send_from_another_tab, wait_for_text};
use crate::support::configured_user::{
    ADDRESS, ConfiguredUser, HOME, NET_TOKEN, NEW_TOKEN, ORG_TOKEN,
};
use crate::support::visitor::{Response, Visitor};
use crate::support::web_ui::{PASSWORD, start_with_password};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, ScriptedFailure};
use dynflare_testkit::harness::{TestProcess, wait_until};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use html_form::{HtmlForm, link};
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const TOKENS: [(&str, &str); 3] =
    [(ORG_TOKEN, "example.org"), (NEW_TOKEN, "example.org"), (NET_TOKEN, "example.net")];

/// Stands for the address of the notification server in an answer.
const RECEIVER: &str = "RECEIVER";

const NAME_PAGE: &str = "/name?name=home.example.org";

/// What the page may say if nothing was saved.
const UNSAVED: [&str; 3] = ["was not changed", "Nothing was changed", "Nothing was saved"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    BadGateway,
    RejectedToken,
    ReadOnlyToken,
    EndedLogin,
    /// The user has logged in again in another tab.
    NewLogin,
    Restart,
}

const FAILURES: [Failure; 6] = [
    Failure::BadGateway,
    Failure::RejectedToken,
    Failure::ReadOnlyToken,
    Failure::EndedLogin,
    Failure::NewLogin,
    Failure::Restart,
];

struct Task {
    start: &'static str,
    /// The texts to type and the checkboxes to click.
    answers: &'static [(&'static str, &'static str)],
    /// The user presses the first of these that a page has.
    buttons: &'static [&'static str],
    /// How many forms the user sends if nothing fails.
    steps: usize,
    is_done: fn(&ConfiguredUser) -> bool,
}

struct Walk {
    home: ConfiguredUser,
    daemon: TestProcess,
    visitor: Visitor,
    receiver: TestHttpServer,
    is_receiver_down: Arc<AtomicBool>,
}

impl Walk {
    /// `prepare` can change the configuration before the daemon starts.
    async fn start(prepare: fn(&ConfiguredUser)) -> Self {
        let home = ConfiguredUser::new().await;
        prepare(&home);
        for name in ["blog.example.net", "shop.example.net"] {
            home.lab.cloudflare.add_record("example.net", FakeRecord::new("A", name, ADDRESS));
        }

        let is_receiver_down = Arc::new(AtomicBool::new(false));
        let is_down = Arc::clone(&is_receiver_down);
        let receiver = TestHttpServer::http(handler(move |_| {
            let status = if is_down.load(Ordering::Relaxed) { 403 } else { 200 };
            async move { reply(status, "{}") }
        }))
        .await;
        home.append(&format!("[notify.ntfy]\ntopic = \"a\"\nbase_url = \"{}\"", receiver.base()));

        let (daemon, visitor) = start_with_password(&home).await;
        wait_for_first_check(&visitor).await;
        Self { home, daemon, visitor, receiver, is_receiver_down }
    }

    async fn send(&mut self, path: &str, body: &str) -> Response {
        let response = self.visitor.send("POST", &format!("/{path}"), "", body).await;
        if path == "login" {
            let cookies =
                ["dynflare-session", "dynflare-browser"].map(|name| response.cookie(name));
            self.visitor.cookie = cookies.join("; ");
        }

        // A draft needs both cookies, and a visitor would only keep the first one.
        let page = match response.header("location") {
            Some(address) => {
                self.visitor.clone().get(&format!("/{}", address.trim_start_matches("./"))).await
            }
            None => response,
        };
        assert!(!page.body.contains("s3cret"), "{page:?}");
        page
    }

    /// Logs in, or follows a link, until the page has a form of the task.
    async fn find_form(&mut self, mut page: Response, buttons: &[&str]) -> HtmlForm {
        for _ in 0..3 {
            // A task that has started with a button gets a page with only this one.
            let is_task = page.body.contains(">Cancel</button>");
            let retry = is_task.then_some(&"Try again");
            let mut forms =
                buttons.iter().chain(retry).map(|text| HtmlForm::with_button(&page.body, text));
            if let Some(form) = forms.find_map(|form| form) {
                return form;
            }

            page = if let Some(mut login) = HtmlForm::with_button(&page.body, "Log in") {
                login.answer("password", PASSWORD);
                self.send("login", &login.body()).await
            } else {
                let links = ["Back to the form", "Start again"];
                let address = links.iter().find_map(|text| link(&page.body, text));
                let address = address.unwrap_or_else(|| panic!("a dead end: {}", main(&page)));
                self.visitor.clone().get(&format!("/{}", address.trim_start_matches("./"))).await
            };
        }
        panic!("no form of the task: {}", main(&page));
    }

    async fn inject(&mut self, failure: Failure) {
        let cloudflare = self.home.lab.cloudflare.clone();
        match failure {
            Failure::BadGateway => {
                cloudflare.fail_all(Some(ScriptedFailure::html(502, "Bad Gateway")));
            }
            Failure::RejectedToken => {
                self.is_receiver_down.store(true, Ordering::Relaxed);
                for (token, _) in TOKENS {
                    cloudflare.remove_token(token);
                }
            }
            Failure::ReadOnlyToken => {
                for (token, zone) in TOKENS {
                    cloudflare.add_token(token, FakePermissions::on([zone]).read_only());
                }
            }
            Failure::EndedLogin | Failure::NewLogin => {
                let cookies = std::mem::take(&mut self.visitor.cookie);
                let (_, known_browser) = cookies.split_once("; ").expect("two cookies");
                known_browser.clone_into(&mut self.visitor.cookie);
                if failure == Failure::NewLogin {
                    self.send("login", &format!("password={PASSWORD}")).await;
                }
            }
            Failure::Restart => {
                self.daemon.kill();
                let (daemon, visitor) = start_with_password(&self.home).await;
                self.daemon = daemon;
                wait_for_first_check(&visitor).await;
                self.visitor.address = visitor.address;
            }
        }
    }

    fn repair(&self) {
        self.is_receiver_down.store(false, Ordering::Relaxed);
        self.home.lab.cloudflare.fail_all(None);
        for (token, zone) in TOKENS {
            self.home.lab.cloudflare.add_token(token, FakePermissions::on([zone]));
        }
    }

    async fn finish(mut self, task: &Task, failure: Failure, failing_step: usize) {
        let config = self.home.read("dynflare.toml");
        let mut answers = task.answers.to_vec();
        let mut page = self.visitor.clone().get(task.start).await;

        for step in 0..=2 * task.steps {
            let mut form = self.find_form(page, task.buttons).await;
            answers.retain(|(name, value)| {
                !form.answer(name, &value.replace(RECEIVER, self.receiver.base()))
            });

            if step == failing_step {
                self.inject(failure).await;
            }
            page = self.send(&form.action, &form.body()).await;
            self.repair();

            let text = main(&page);
            let context = format!("{failure:?} in step {failing_step}, after step {step}: {text}");
            if text.contains("class=\"confirmation\"") {
                assert!(
                    (task.is_done)(&self.home),
                    "{context}\n{}",
                    self.home.read("dynflare.toml")
                );
                return;
            }

            assert_eq!(self.home.read("dynflare.toml"), config, "{context}");
            let has_failed = text.contains("class=\"problem\"") || step + 1 == task.steps;
            if step == failing_step && has_failed {
                assert!(UNSAVED.iter().any(|words| text.contains(words)), "{context}");
            }
            if failure == Failure::Restart && text.contains("no longer open") {
                // The link has the answers of the first page.
                answers = task.answers.to_vec();
                answers.retain(|(name, _)| !["names", "proxied"].contains(name));
            }
        }
        panic!("{failure:?} in step {failing_step}: the task does not end: {}", main(&page));
    }
}

/// Until then, the status page has no notes and no button for a check.
async fn wait_for_first_check(visitor: &Visitor) {
    let has_checked = async || {
        let body = visitor.clone().get("/status").await.body;
        let status: Value = serde_json::from_str(&body).expect("the status needs no login");
        status["counters"]["rounds"].as_u64() > Some(0)
    };
    wait_until("the first check has ended", has_checked).await;
}

fn main(page: &Response) -> &str {
    page.body.split("<main").nth(1).unwrap_or(&page.body)
}

async fn walk_through(task: Task) {
    walk_through_after(|_| {}, task).await;
}

async fn walk_through_after(prepare: fn(&ConfiguredUser), task: Task) {
    for failure in FAILURES {
        for step in 0..task.steps {
            Walk::start(prepare).await.finish(&task, failure, step).await;
        }
    }
}

fn has(home: &ConfiguredUser, text: &str) -> bool {
    home.read("dynflare.toml").contains(text)
}

#[dynflare_testkit::test]
async fn adding_a_hostname_with_a_saved_token() {
    walk_through(Task {
        start: "/add",
        answers: &[("names", "www.example.org"), ("proxied", "true")],
        buttons: &[
            "Replace the address",
            "Try my saved credentials again",
            "Add the hostname",
            "Continue",
        ],
        steps: 2,
        is_done: |home| {
            let record = home.record("www.example.org").expect("a record");
            record.proxied && record.content == ADDRESS
        },
    })
    .await;
}

#[dynflare_testkit::test]
async fn adding_a_hostname_with_a_new_token_and_an_offer() {
    walk_through(Task {
        start: "/add",
        answers: &[
            ("names", "vpn.example.net"),
            ("proxied", "true"),
            ("token", NET_TOKEN),
            ("also", "blog.example.net"),
        ],
        buttons: &["Save", "Update the ticked ones", "Cloudflare", "Add the hostname"],
        steps: 4,
        is_done: |home| {
            has(home, "blog") != has(home, "shop")
                && home.record("vpn.example.net").is_some_and(|record| record.proxied)
        },
    })
    .await;
}

#[dynflare_testkit::test]
async fn changing_the_settings_of_a_hostname() {
    walk_through(Task {
        start: NAME_PAGE,
        answers: &[("ttl", "120")],
        buttons: &["Save"],
        steps: 1,
        is_done: |home| home.record(HOME).is_some_and(|record| record.ttl == 120),
    })
    .await;
}

#[dynflare_testkit::test]
async fn pausing_a_hostname_and_removing_it_with_or_without_its_records() {
    let task =
        |buttons, steps, is_done| Task { start: NAME_PAGE, answers: &[], buttons, steps, is_done };

    walk_through(task(&["Pause"], 1, |home| has(home, "paused=true"))).await;
    walk_through(task(&["Remove, but keep the DNS records"], 1, |home| {
        !has(home, HOME) && home.record(HOME).is_some()
    }))
    .await;
    walk_through(task(&["Delete the records", "Remove, and delete the DNS records"], 2, |home| {
        !has(home, HOME) && home.record(HOME).is_none()
    }))
    .await;
}

#[dynflare_testkit::test]
async fn replacing_the_credentials() {
    walk_through(Task {
        start: "/credentials",
        answers: &[("0.token", NEW_TOKEN)],
        buttons: &["Check and save"],
        steps: 1,
        is_done: |home| home.read("token").trim() == NEW_TOKEN,
    })
    .await;
}

#[dynflare_testkit::test]
async fn removing_an_unused_account() {
    let task = Task {
        start: "/credentials",
        answers: &[],
        buttons: &["Remove this account"],
        steps: 1,
        is_done: |home| !has(home, "duckdns"),
    };
    let add_account = |home: &ConfiguredUser| {
        home.edit(HOME, "cloudflare:example.org:A:home");
        home.append("[providers.duckdns]\ntoken = \"s3cret\"");
    };
    walk_through_after(add_account, task).await;
}

#[dynflare_testkit::test]
async fn dismissing_the_note_about_a_hostname_that_is_no_longer_updated() {
    let task = Task {
        start: "/",
        answers: &[],
        buttons: &["Dismiss this note"],
        steps: 1,
        is_done: |home| home.read("state/memory.json").contains("\"kept\""),
    };
    walk_through_after(|home| home.edit(HOME, "nas.example.org"), task).await;
}

#[dynflare_testkit::test]
async fn adding_and_removing_a_notification_target() {
    walk_through(Task {
        start: "/notifications",
        answers: &[("notify", "kuma"), ("kuma.ping_url", "RECEIVER/api/push/s3cret")],
        buttons: &["Test and save"],
        steps: 1,
        is_done: |home| has(home, "[notify.kuma]"),
    })
    .await;

    walk_through(Task {
        start: "/notifications",
        answers: &[],
        buttons: &["Remove the notification target", "Remove"],
        steps: 2,
        is_done: |home| !has(home, "ntfy"),
    })
    .await;
}

#[dynflare_testkit::test]
async fn letting_the_other_hostnames_follow() {
    walk_through(Task {
        start: "/unlisted",
        answers: &[],
        buttons: &["Turn it on"],
        steps: 1,
        is_done: |home| has(home, "update_unlisted = true"),
    })
    .await;
}

#[dynflare_testkit::test]
async fn an_open_page_shows_the_login_when_the_session_ends_and_returns_afterwards() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let home = ConfiguredUser::new().await;
    let (_daemon, visitor) = start_with_password(&home).await;

    browser.open(&format!("http://{}/history", visitor.address), json!({})).await;
    fill(browser, "password", PASSWORD).await;
    activate(browser, "Log in", "Changes and problems").await;

    send_from_another_tab(browser, "Log out").await;
    wait_for_text(browser, "Forgot your password?").await;

    fill(browser, "password", PASSWORD).await;
    activate(browser, "Log in", "Changes and problems").await;
}
