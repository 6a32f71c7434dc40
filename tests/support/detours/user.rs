//! A user who gives each answer once. After that, they trust what the page shows, and press its
//! main button.

use super::home::NEW_TOKEN;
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
        Some((form, button))
    }

    /// If the user goes back to the first form, the browser restores what is no secret.
    fn start<'p>(&self, forms: impl Iterator<Item = &'p Form>) -> Option<(Form, Button)> {
        let (label, setting) = match &self.task.goal {
            Goal::Add(name) => ("Add the hostname", Some(("names", name.as_str()))),
            Goal::Change(label, setting) => (*label, *setting),
            Goal::ReplaceToken => ("Check and save", None),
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

        for name in ["update", "leave_out"] {
            let mut buttons = named(name);
            if !buttons.is_empty()
                && let Some(mut random) = self.first_answer(name)
            {
                buttons.push(main);
                return Some(pick(&mut random, &buttons));
            }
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
            FieldKind::Checkbox(value) if is_question => {
                // The first offered hostname is always ticked, so that each button is an answer.
                let is_first_offer = field.name == "also" && self.first_answer("also").is_some();
                if let Some(mut random) = self.first_answer(&format!("{}={value}", field.name)) {
                    field.value = (is_first_offer || random.chance(2, 3)).then(|| value.clone());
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

    /// What decides the answer about a subject, in both runs. `None` if the user has given it.
    fn first_answer(&mut self, subject: &str) -> Option<Random> {
        let mut hasher = DefaultHasher::new();
        (self.seed, subject).hash(&mut hasher);
        self.answered.insert(subject.to_owned()).then(|| Random::new(hasher.finish()))
    }
}

fn main_button(form: &Form) -> Option<&Button> {
    form.buttons.iter().find(|button| button.is_main)
}
