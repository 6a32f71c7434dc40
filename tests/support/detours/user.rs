//! A user who gives each answer once. After that, they trust what the page shows, and press its
//! main button. After Back or a new start, they answer again, but cannot copy their token again.

use super::home::{DetourHome, NEW_TOKEN, NotificationServer};
use super::tab::BrowserTab;
use super::task::{Goal, Resolver, Task, pick};
use crate::support::web_page::{Button, Field, FieldKind, Form};
use dynflare_core::pacing::random::Random;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

pub(super) struct User<'t> {
    task: &'t Task,
    seed: u64,
    answered: BTreeSet<String>,
}

impl<'t> User<'t> {
    pub(super) fn new(task: &'t Task, seed: u64) -> Self {
        Self { task, seed, answered: BTreeSet::new() }
    }

    pub(super) fn forget_answers(&mut self) {
        self.answered.retain(|subject| subject == "token");
    }

    /// The form to send. `None` if the page leads nowhere.
    pub(super) fn answer(&mut self, tab: &BrowserTab) -> Option<(Form, Button)> {
        let mut forms = tab.page().forms.iter();
        let (mut form, button) = if tab.is_at_start() {
            self.start(forms)?
        } else {
            let form = forms.rfind(|form| form.action != "check" && main_button(form).is_some())?;
            (form.clone(), self.choose_button(form)?.clone())
        };

        for field in &mut form.fields {
            self.fill_in(field, form.action == "confirm");
        }
        let button = self.answer_offer(&mut form).unwrap_or(button);
        Some((form, button))
    }

    /// Names a server in the form for a notification target. For the right one, the user leaves
    /// each secret empty that the page offers to keep.
    pub(super) fn name_server(
        &self,
        form: &mut Form,
        server: NotificationServer,
        home: &DetourHome,
    ) {
        let Goal::Notify { service, server_key } = self.task.goal else { return };
        let mut answers = vec![("notify".to_owned(), service.to_owned())];

        for (key, secret) in [("topic", server.topic()), ("token", server.token())] {
            let name = format!("{service}.{key}");
            let is_offered = form.field(&format!("kept.{name}")).is_some();
            if !is_offered || server == NotificationServer::Wrong {
                answers.push((name, secret.to_owned()));
            }
        }

        let path = if server_key == "topic" { server.topic() } else { "" };
        let url = format!("{}/{path}", home.server(server).base());
        answers.push((format!("{service}.{server_key}"), url));

        for (name, answer) in answers {
            if let Some(field) = form.fields.iter_mut().find(|field| field.name == name) {
                field.value = Some(answer);
            }
        }
    }

    /// Answers an offer that has a hostname which is new to the user. Returns the button to press,
    /// unless that is the main one.
    fn answer_offer(&mut self, form: &mut Form) -> Option<Button> {
        let selection =
            pick(&mut self.wish("update"), &["ticked", "ticked", "all", "none", "future"]);
        let mut offered = Vec::new();
        let mut has_changed = false;
        for field in form.fields.iter_mut().filter(|field| field.name == "also") {
            let FieldKind::Checkbox(name) = field.kind.clone() else { continue };
            has_changed |= self.first_answer(&name).is_some();
            offered.push((name, field));
        }
        // No tick stands for the future sites, so that always needs its own button.
        if !has_changed && selection != "future" {
            return None;
        }

        // With a button for the whole offer, the user leaves the checkboxes alone.
        let button = |value: &str| {
            form.buttons.iter().find(|one| one.name == "update" && one.value == value)
        };
        if selection != "ticked"
            && let Some(button) = button(selection)
        {
            return Some(button.clone());
        }

        if !has_changed {
            return None;
        }

        let mut has_tick = false;
        for (name, field) in offered {
            let is_wanted = match selection {
                "ticked" => self.wish(&name).chance(2, 3),
                other => other != "none",
            };
            field.value = is_wanted.then_some(name);
            has_tick |= is_wanted;
        }
        button(if has_tick { "ticked" } else { "none" }).cloned()
    }

    /// If the user goes back to the first form, the browser restores what is no secret.
    fn start<'p>(&self, forms: impl Iterator<Item = &'p Form>) -> Option<(Form, Button)> {
        let (label, setting) = match &self.task.goal {
            Goal::Add(name) => ("Add the hostname", Some(("names", name.as_str()))),
            Goal::Change(label, setting) => (*label, *setting),
            Goal::ReplaceToken => ("Check and save", None),
            Goal::Notify { .. } => ("Test and save", None),
        };
        let mut buttons = forms.flat_map(|form| form.buttons.iter().map(move |one| (form, one)));
        let (form, button) = buttons.find(|(_, button)| button.label == label)?;

        let mut form = form.clone();
        if let Some((name, value)) = setting {
            form.fields.iter_mut().find(|field| field.name == name)?.value = Some(value.to_owned());
        }
        if self.task.resolver == Resolver::Avoided
            && self.task.has_new_token()
            && form.action == "add"
        {
            let value = Some("cloudflare".to_owned());
            form.fields.push(Field { name: "provider".to_owned(), value, kind: FieldKind::Hidden });
        }
        Some((form, button.clone()))
    }

    fn choose_button<'f>(&mut self, form: &'f Form) -> Option<&'f Button> {
        let main = main_button(form)?;
        let named =
            |name: &str| form.buttons.iter().filter(|one| one.name == name).collect::<Vec<_>>();

        let cloudflare = named("provider").into_iter().find(|one| one.value == "cloudflare");
        if self.task.has_new_token()
            && cloudflare.is_some()
            && self.first_answer("provider").is_some()
        {
            return cloudflare;
        }

        if let [leave_out] = named("leave_out")[..]
            && let Some(mut random) = self.first_answer(&leave_out.label)
            && random.chance(1, 2)
        {
            return Some(leave_out);
        }
        Some(main)
    }

    fn fill_in(&mut self, field: &mut Field, is_question: bool) {
        match &field.kind {
            FieldKind::Secret if self.task.has_new_token() && field.name.ends_with("token") => {
                if self.first_answer("token").is_some() {
                    field.value = Some(NEW_TOKEN.to_owned());
                }
            }
            FieldKind::Checkbox(value) if is_question && field.name != "also" => {
                if let Some(mut random) = self.first_answer(&format!("{}={value}", field.name)) {
                    field.value = random.chance(2, 3).then(|| value.clone());
                }
            }
            FieldKind::Choice(options) if is_question => {
                // The same decision has a checkbox if it has a default.
                if let Some(mut random) = self.first_answer(&field.name.replacen('.', "=", 1)) {
                    field.value = Some(options[usize::from(!random.chance(2, 3))].clone());
                }
            }
            _ => {}
        }
    }

    /// The [wish](Self::wish) about a subject. `None` if the user has already given that answer.
    fn first_answer(&mut self, subject: &str) -> Option<Random> {
        self.answered.insert(subject.to_owned()).then(|| self.wish(subject))
    }

    /// What decides the answer about a subject, in both runs.
    fn wish(&self, subject: &str) -> Random {
        let mut hasher = DefaultHasher::new();
        (self.seed, subject).hash(&mut hasher);
        Random::new(hasher.finish())
    }
}

fn main_button(form: &Form) -> Option<&Button> {
    form.buttons.iter().find(|button| button.is_main)
}

/// Ticks every box of a question, and chooses the button that does the most. `None` if the page has
/// no such box.
pub(super) fn tick_everything(tab: &BrowserTab) -> Option<(Form, Button)> {
    let mut form = tab.page().forms.iter().find(|form| form.action == "confirm")?.clone();
    let future = form.buttons.iter().find(|button| button.value == "future");
    let button = future.or(main_button(&form))?.clone();

    let has_box = tick_boxes(&mut form, |_| true);
    has_box.then_some((form, button))
}

/// The button that Enter presses, if the user can give the same answer in that way.
pub(super) fn use_enter_key(form: &mut Form, button: Button) -> Button {
    match (button.name.as_str(), button.value.as_str()) {
        ("update", "all") => {
            tick_boxes(form, |name| name == "also");
        }
        ("update", "ticked") | ("", _) => {}
        _ => return button,
    }
    form.buttons[0].clone()
}

/// Returns whether the form has such a checkbox.
fn tick_boxes(form: &mut Form, is_wanted: impl Fn(&str) -> bool) -> bool {
    let mut has_box = false;
    for field in form.fields.iter_mut().filter(|field| is_wanted(&field.name)) {
        if let FieldKind::Checkbox(value) = &field.kind {
            field.value = Some(value.clone());
            has_box = true;
        }
    }
    has_box
}
