//! The person in the web UI. They start with their goal, and then follow any link, go back, or fill
//! in any form and press any of its buttons, as long as it is about hostnames.

use super::Person;
use super::choices::{Choices, Consent};
use super::errand::Goal;
use super::result::Report;
use crate::homes::defaults::installation::visitor;
use crate::homes::defaults::lives::user::PRINTER;
use crate::homes::defaults::paths::visible_text;
use crate::homes::defaults::random_home::pick;
use crate::support::visitor::{Response, Visitor};
use crate::support::web_page::{Button, Field, FieldKind, Form, Page};
use crate::support::web_ui::log_in;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::home_zones::zone_of;
use itertools::Itertools as _;

/// After this many clicks, the person gives up.
const MOST_MOVES: usize = 9;

/// The pages that can change a hostname, or lead to one that can.
const ROUTES: [&str; 6] = ["./", "add", "check", "confirm", "name", "unlisted"];

/// The start of a button's label, and what pressing it allows.
const CONSENTS: [(&str, Consent); 4] = [
    ("Make it public", Consent::PublicAddress),
    ("Turn the proxy off", Consent::PublicAddress),
    ("Publish it", Consent::VpnAddress),
    ("Remove, and delete", Consent::Deletion),
];

/// A page, and what the person had said in its task when it was shown.
#[derive(Clone, Default)]
struct Screen {
    page: Page,
    choices: Choices,
}

enum Move {
    Back,
    Open(String),
    Submit(Form, Button),
}

impl Person<'_, '_> {
    pub(super) async fn use_web_ui(&mut self, goal: &Goal) {
        if !self.installation.has_daemon() {
            self.installation.check().await;
        }
        let mut visitor = visitor();
        log_in(&mut visitor).await;

        let mut screen = self.open(&mut visitor, &start_page(goal)).await;
        let mut history = Vec::new();
        let mut planned = first_move(goal, &screen.page);

        for _ in 0..MOST_MOVES {
            let draw = || random_move(goal, &screen.page, !history.is_empty(), &mut self.random);
            let next = match planned.take().unwrap_or_else(draw) {
                Move::Back => {
                    self.installation.note("> back".to_owned());
                    screen = history.pop().expect("an earlier page");
                    continue;
                }
                Move::Open(link) => self.open(&mut visitor, &link).await,
                Move::Submit(form, button) => {
                    self.submit(&mut visitor, &screen, &form, &button).await
                }
            };
            history.push(std::mem::replace(&mut screen, next));

            if screen.page.result.is_some() {
                if self.random.chance(1, 2) {
                    return;
                }
                // Whether the last form counts as a double click would depend on the time.
                history.clear();
            }
        }
    }

    async fn open(&mut self, visitor: &mut Visitor, link: &str) -> Screen {
        let response = visitor.get(&path_of(link)).await;
        Screen { page: self.read(link, &response), choices: Choices::default() }
    }

    async fn submit(
        &mut self,
        visitor: &mut Visitor,
        screen: &Screen,
        form: &Form,
        button: &Button,
    ) -> Screen {
        let before = self.situation();
        let choices = read_choices(&screen.choices, form, button);
        if self.random.chance(if form.action == "confirm" { 3 } else { 1 }, 6) {
            self.break_request();
        }

        let fields = form.sent_with(button);
        let body = form.body_with(button);
        let response = visitor.send("POST", &path_of(&form.action), "", &body).await;
        let response = visitor.follow(response).await;

        let shown_fields = fields.iter().map(|(name, value)| format!("{name}={value}")).join(" ");
        let page = self.read(&format!("[{}] {shown_fields}", button.label), &response);
        self.end_attempt(&before, &choices, page.result.as_deref().map(report_of)).await;

        let choices = if page.result.is_some() { Choices::default() } else { choices };
        Screen { page, choices }
    }

    fn read(&mut self, click: &str, response: &Response) -> Page {
        let text = visible_text(response).split_whitespace().join(" ");
        self.installation.note(format!("> {click}\n{text}"));

        assert_eq!(response.status, 200, "{click}: {text}");
        Page::parse(&response.body)
    }
}

/// A page folds the list of changes, so only its first sentence counts.
fn report_of(sentence: &str) -> Report<'_> {
    Report { sentence, admits_remains: sentence.contains(", but ") }
}

fn start_page(goal: &Goal) -> String {
    match goal {
        Goal::Add(_) => "add".to_owned(),
        Goal::Set(name, _) | Goal::Remove(name) => format!("name?name=cloudflare:{name}"),
    }
}

fn path_of(link: &str) -> String {
    format!("/{}", link.trim_start_matches("./"))
}

/// The form that does what the person has come for. `None` if the page has none.
fn first_move(goal: &Goal, page: &Page) -> Option<Move> {
    let (key, value) = match goal {
        Goal::Add(entry) => ("names", entry.as_str()),
        Goal::Set(_, "paused=true") => ("task", "pause"),
        Goal::Set(_, "paused=false") => ("task", "resume"),
        Goal::Set(_, option) => option.split_once('=')?,
        Goal::Remove(_) => ("task", "delete"),
    };

    page.forms.iter().find_map(|form| {
        let mut form = form.clone();
        let is_wanted = |field: &&mut Field| field.name == key && field.kind != FieldKind::Hidden;

        let button = if let Some(field) = form.fields.iter_mut().find(is_wanted) {
            field.value = Some(value.to_owned());
            form.buttons.first()
        } else {
            form.buttons.iter().find(|button| button.name == key && button.value == value)
        };
        let button = button?.clone();
        Some(Move::Submit(form, button))
    })
}

/// The person prefers the buttons of tasks, so that most of those come to an end.
fn random_move(goal: &Goal, page: &Page, can_go_back: bool, random: &mut Random) -> Move {
    let links = page.links.iter().filter(|link| is_about_hostnames(link)).collect_vec();
    let mut buttons = Vec::new();
    for form in page.forms.iter().filter(|form| may_submit(form)) {
        buttons.extend(form.buttons.iter().filter(|one| may_press(one)).map(|one| (form, one)));
    }

    let has_task = buttons.iter().any(|(form, _)| form.action != "check");
    let wants_button = random.chance(if has_task { 7 } else { 1 }, 8);

    if can_go_back && random.chance(1, 8) {
        Move::Back
    } else if !buttons.is_empty() && (links.is_empty() || wants_button) {
        let (form, button) = pick(random, &buttons);
        let mut form = form.clone();
        for field in &mut form.fields {
            fill_in(field, goal, random);
        }
        Move::Submit(form, button.clone())
    } else if links.is_empty() {
        Move::Open("./".to_owned())
    } else {
        Move::Open(pick(random, &links).clone())
    }
}

/// The printer must stay, because it keeps the daemon's checks going.
fn is_about_hostnames(link: &str) -> bool {
    let route = link.split(['?', '#']).next().unwrap_or_default();
    ROUTES.contains(&route) && !link.contains(PRINTER)
}

fn may_submit(form: &Form) -> bool {
    let mut values = form.fields.iter().filter_map(|field| field.value.as_deref());
    is_about_hostnames(&form.action) && !values.any(|value| value.contains(PRINTER))
}

/// The person has no account at another provider.
fn may_press(button: &Button) -> bool {
    button.name != "other" && (button.name != "provider" || button.value.is_empty())
}

fn fill_in(field: &mut Field, goal: &Goal, random: &mut Random) {
    match (&field.kind, goal) {
        (FieldKind::Text, Goal::Add(text) | Goal::Set(text, _) | Goal::Remove(text))
            if field.name == "names" && field.value.as_deref() == Some("") =>
        {
            field.value = Some(text.clone());
        }
        (FieldKind::Checkbox(value), _) if random.chance(1, 4) => {
            field.value = field.value.is_none().then(|| value.clone());
        }
        (FieldKind::Choice(options), _)
            if random.chance(if field.value.is_none() { 7 } else { 2 }, 8) =>
        {
            // The referee does not know the addresses of the machine's interfaces.
            let known = options.iter().filter(|option| !option.starts_with("interface:"));
            field.value = Some(pick(random, &known.collect_vec()).clone());
        }
        _ => {}
    }
}

/// What the person says with a form. `earlier` counts if it answers a question, or tries again.
fn read_choices(earlier: &Choices, form: &Form, button: &Button) -> Choices {
    let continues_draft = form.field("id").is_some() && button.name != "cancel";
    let mut choices = if continues_draft { earlier.clone() } else { Choices::default() };

    for field in &form.fields {
        note_field(field, button, &mut choices);
    }
    for (label, consent) in CONSENTS {
        if button.label.starts_with(label) {
            choices.consents.insert(consent);
        }
    }
    if let Some(names) = button.label.strip_prefix("Continue without ") {
        choices.leave_out(names);
    }
    choices
}

fn note_field(field: &Field, button: &Button, choices: &mut Choices) {
    let value = field.value.as_deref().unwrap_or_default();

    match (field.name.as_str(), &field.kind) {
        ("names", _) => {
            for entry in value.split([' ', ',']).filter(|entry| !entry.is_empty()) {
                choices.note_entry(entry);
            }
        }
        ("name", _) => {
            let name = value.split(':').find(|part| zone_of(part).is_some());
            choices.subject = name.map(str::to_owned);
        }
        ("also", FieldKind::Checkbox(name)) => {
            let is_accepted = match (button.name.as_str(), button.value.as_str()) {
                ("update", "none") => false,
                ("update", selection) if selection != "ticked" => true,
                _ => field.value.is_some(),
            };
            choices.note_offer(name, is_accepted);
        }

        // The question about the proxy has a checkbox if it has a default, and else radio buttons.
        ("use_proxy", _) if field.value.is_none() => choices.note_option("proxied", "false"),
        (name, _) if name.starts_with("use_proxy.") => choices.note_option("proxied", value),

        // The person cannot agree to what they do not see.
        ("proxied", FieldKind::Hidden) => {}
        (key, _) => choices.note_option(key, value),
    }
}
