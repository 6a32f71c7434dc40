//! What the user has typed and ticked in the forms of one task, so that no page asks for it twice.
//!
//! A secret is never sent to the browser. Its field stays empty, and gets a checkbox that stands
//! for the earlier value.
//!
//! A browser omits a checkbox without a tick, so each choice in a question comes with a hidden
//! [`marker`]. That shows whether the user has declined it, or has never seen it.

use crate::form::FormData;
use crate::sessions::hash;
use dynflare_web_pages::page::hidden;
use maud::Html;
use std::collections::VecDeque;
use std::sync::Arc;

/// The name of a secret's checkbox is this, followed by the name of its field.
const KEPT_PREFIX: &str = "kept.";

const MARKER_PREFIX: &str = "seen.";

/// A further form replaces the oldest.
const MAX_FORMS: usize = 64;

/// The submitted forms, starting with the latest.
#[derive(Clone, Default)]
pub struct EarlierInput(VecDeque<Arc<FormData>>);

impl EarlierInput {
    /// Fills in each empty secret whose checkbox is ticked, and keeps the form.
    pub fn note(&mut self, form: &mut FormData) {
        let ticked = form.names_with_value("true");
        for field in ticked.iter().filter_map(|name| name.strip_prefix(KEPT_PREFIX)) {
            if form.text(field).trim().is_empty()
                && let Some(secret) = self.secret(form, field)
            {
                form.set(field, secret);
            }
        }

        self.0.push_front(Arc::new(form.clone()));
        self.0.truncate(MAX_FORMS);
    }

    /// The latest value of a field, unless the user has declined it since. It is only used for the
    /// same provider and account as in `form`.
    pub(crate) fn secret(&self, form: &FormData, field: &str) -> Option<&str> {
        for earlier in self.0.iter().filter(|earlier| receiver(earlier) == receiver(form)) {
            if !earlier.text(field).trim().is_empty() {
                return Some(earlier.text(field));
            }
            if earlier.text(&checkbox_of(field)) == "false" {
                return None;
            }
        }
        None
    }

    /// The latest form in which the user has seen the choice with this subject.
    pub(crate) fn answer_to(&self, subject: &str) -> Option<&FormData> {
        let marker = marker_name(subject);
        self.0.iter().find(|form| form.has(&marker)).map(Arc::as_ref)
    }

    /// Whether the user has ticked the checkbox with this subject and value. `None` if they have
    /// not seen it.
    pub(crate) fn tick(&self, subject: &str, value: &str) -> Option<bool> {
        let form = self.answer_to(subject)?;
        Some(form.has_value(form.text(&marker_name(subject)), value))
    }

    pub(super) fn without_questions(&self) -> Self {
        let forms = self.0.iter().filter(|form| !form.has_name_with_prefix(MARKER_PREFIX));
        Self(forms.cloned().collect())
    }
}

/// Who gets the secrets of a form. A button that chooses another provider comes after the field.
fn receiver(form: &FormData) -> (&str, &str) {
    (form.values("provider").first().copied().unwrap_or_default(), form.text("account"))
}

/// The name of the checkbox that stands for the secret of a field.
pub(crate) fn checkbox_of(field: &str) -> String {
    format!("{KEPT_PREFIX}{field}")
}

/// The hidden field for a choice. `subject` identifies the choice in all questions of a task, and
/// `field` is its name in this one.
pub(crate) fn marker(subject: &str, field: &str) -> Html {
    hidden(&marker_name(subject), field)
}

fn marker_name(subject: &str) -> String {
    format!("{MARKER_PREFIX}{}", &hash(&[subject])[..16])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_only_fills_its_own_empty_field_for_the_same_provider_and_with_a_tick() {
        let tick = "kept.token=false&kept.token=true";
        for (forms, expected) in [
            (vec![format!("provider=a&token=&{tick}")], "first"),
            (vec![format!("provider=a&token=second&{tick}")], "second"),
            (vec![format!("provider=b&token=&{tick}")], ""),
            (vec!["provider=a&token=".to_owned()], ""),
            (vec!["provider=a&token=".to_owned(), format!("provider=a&{tick}")], "first"),
            (vec!["provider=a&kept.token=false".to_owned(), format!("provider=a&{tick}")], ""),
        ] {
            let mut input = EarlierInput::default();
            let mut form = FormData::parse("provider=a&token=first");
            for fields in &forms {
                input.note(&mut form);
                form = FormData::parse(fields);
            }

            input.note(&mut form);
            assert_eq!(form.text("token"), expected, "{forms:?}");
        }
    }
}
