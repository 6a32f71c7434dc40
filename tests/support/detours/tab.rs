//! A tab of a browser without scripts: its cookies, its history and the page that it shows.

use crate::support::visitor::{Response, Visitor};
use crate::support::web_page::{Button, Form, Page};
use crate::support::web_ui::PASSWORD;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The words with which a page says that a task has failed.
const FAILURES: [&str; 2] = ["id=\"problem\"", "are not allowed to"];

pub(crate) struct BrowserTab {
    visitor: Visitor,
    cookies: BTreeMap<String, String>,
    history: Vec<Visit>,
    pub(crate) transcript: String,
}

struct Visit {
    address: String,
    /// The form whose response the page is, if no redirect has followed.
    posted: Option<String>,
    response: Response,
    page: Page,
}

impl BrowserTab {
    pub(super) fn new(visitor: Visitor) -> Self {
        Self { visitor, cookies: BTreeMap::new(), history: Vec::new(), transcript: String::new() }
    }

    fn current(&self) -> &Visit {
        self.history.last().expect("an open page")
    }

    pub(crate) fn page(&self) -> &Page {
        &self.current().page
    }

    pub(crate) fn response(&self) -> &Response {
        &self.current().response
    }

    pub(crate) fn address(&self) -> String {
        self.current().address.clone()
    }

    /// A client with the cookies of this browser.
    pub(crate) fn visitor(&self) -> Visitor {
        let cookie = self.cookies.iter().map(|(name, value)| format!("{name}={value}")).join("; ");
        Visitor { cookie, ..self.visitor.clone() }
    }

    pub(super) fn is_at_start(&self) -> bool {
        self.history.len() == 1
    }

    pub(super) fn can_go_back(&self) -> bool {
        !self.is_at_start()
    }

    pub(super) fn shows_failure(&self) -> bool {
        FAILURES.iter().any(|words| self.response().body.contains(words))
    }

    pub(super) fn note(&mut self, line: &str) {
        if !line.is_empty() {
            self.transcript.extend([line, "\n"]);
        }
    }

    pub(crate) fn end_login(&mut self) {
        self.cookies.retain(|name, _| !name.starts_with("dynflare-session"));
    }

    /// Starts a new history. The user logs in if that is necessary, as after each of the other
    /// steps.
    pub(crate) async fn open(&mut self, address: &str) {
        self.history.clear();
        self.load(address, None).await;
    }

    /// The browser loads the previous page again, unless that is the response to a form.
    pub(crate) async fn back(&mut self) {
        self.history.pop();
        if self.current().posted.is_none() {
            self.reload().await;
        }
    }

    pub(crate) async fn reload(&mut self) {
        let Visit { address, posted, .. } = self.history.pop().expect("an open page");
        self.load(&address, posted).await;
    }

    pub(crate) async fn submit(&mut self, form: &Form, button: &Button) {
        let body = self.click(form, button);
        self.load(&form.action, Some(body)).await;
    }

    /// The browser only shows the second response.
    pub(super) async fn double_click(&mut self, form: &Form, button: &Button) {
        let body = self.click(form, button);
        let visitor = self.visitor();
        let path = path_of(&form.action);

        let first = visitor.send("POST", &path, "", &body);
        tokio::join!(first, self.load(&form.action, Some(body.clone())));
    }

    /// Types these values or ticks these checkboxes, and presses the button with this label.
    pub(crate) async fn press(&mut self, label: &str, answers: &[(&str, &str)]) {
        let mut buttons = self
            .page()
            .forms
            .iter()
            .flat_map(|form| form.buttons.iter().map(move |one| (form, one)));
        let found = buttons.find(|(_, button)| button.label == label);
        let (form, button) = found.unwrap_or_else(|| panic!("no [{label}]:\n{}", self.transcript));

        let mut body = form.body_with(button);
        let action = form.action.clone();
        for (name, value) in answers {
            body.extend(["&", name, "=", value]);
        }
        self.note(&format!("> [{label}] {answers:?}"));
        self.load(&action, Some(body)).await;
    }

    /// Returns the body of the request. A browser keeps the entries of a page that it has cached.
    fn click(&mut self, form: &Form, button: &Button) -> String {
        let is_visible = |name: &str| {
            !["form_token", "id", "start_page"].contains(&name) && !name.starts_with("seen.")
        };
        let sent = form.sent_with(button).into_iter().filter(|(name, _)| is_visible(name));
        let fields = sent.map(|(name, value)| format!("{name}={value}")).join(" ");
        self.note(&format!("> [{}] {fields}", button.label));

        let forms = &mut self.history.last_mut().expect("an open page").page.forms;
        if let [only] = &mut forms[..] {
            only.clone_from(form);
        }
        form.body_with(button)
    }

    async fn load(&mut self, address: &str, mut posted: Option<String>) {
        let mut address = address.to_owned();
        loop {
            let method = if posted.is_some() { "POST" } else { "GET" };
            let body = posted.as_deref().unwrap_or_default();
            let response = self.visitor().send(method, &path_of(&address), "", body).await;
            self.keep_cookies(&response);

            if let Some(next) = response.header("location") {
                next.clone_into(&mut address);
                posted = None;
                continue;
            }

            let page = Page::parse(&response.body);
            if let Some(login) = page.forms.iter().find(|form| form.action == "login") {
                "login".clone_into(&mut address);
                posted =
                    Some(format!("{}&password={PASSWORD}", login.body_with(&login.buttons[0])));
                continue;
            }

            self.note(&summary(&response));
            self.history.push(Visit { address, posted, response, page });
            return;
        }
    }

    fn keep_cookies(&mut self, response: &Response) {
        for line in response.head.lines().filter_map(|line| line.strip_prefix("set-cookie: ")) {
            let cookie = line.split(';').next().and_then(|cookie| cookie.split_once('='));
            let (name, value) = cookie.expect("a name and a value");
            self.cookies.insert(name.to_owned(), value.to_owned());
        }
    }
}

fn path_of(address: &str) -> String {
    format!("/{}", address.trim_start_matches("./"))
}

/// The start of a page's text.
fn summary(response: &Response) -> String {
    let main = response.body.split("<main").nth(1).unwrap_or_default();
    let texts = main.split('<').filter_map(|tag| Some(tag.split_once('>')?.1));
    texts.flat_map(str::split_whitespace).take(70).join(" ")
}
