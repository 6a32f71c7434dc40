//! What the user has typed and ticked in the forms of one task, so that no page asks for it twice.
//!
//! A secret is never sent to the browser. Its field stays empty, and gets a checkbox that stands
//! for the earlier value. That value only goes to the server for which the user has entered it.
//!
//! A browser omits a checkbox without a tick, so each choice in a question comes with a hidden
//! [`marker`]. That shows whether the user has declined it, or has never seen it.

use crate::form::FormData;
use crate::sessions::hash;
use dynflare_edit::EditError;
use dynflare_web_pages::page::hidden;
use maud::Html;
use std::collections::VecDeque;
use std::sync::Arc;

/// The name of a secret's checkbox is this, followed by the name of its field.
const KEPT_PREFIX: &str = "kept.";

/// The value that such a checkbox gets if its secret was entered for another server.
const OTHER_SERVER: &str = "other-server";

/// The fields that name the server of an account or a notification target. A topic can be a URL.
const SERVER_KEYS: [&str; 5] = ["auth_url", "base_url", "host", "server", "topic"];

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
            if has_answer(form, field) {
                continue;
            }

            if let Some(secret) = self.secret(form, field) {
                form.set(field, secret);
            } else if self.has_secret_of_other_server(form, field) {
                form.set(&checkbox_of(field), OTHER_SERVER);
            }
        }

        self.0.push_front(Arc::new(form.clone()));
        self.0.truncate(MAX_FORMS);
    }

    /// The latest value of a field, unless the user has declined it since. It is only used for the
    /// same provider, account and server as in `form`.
    pub(crate) fn secret(&self, form: &FormData, field: &str) -> Option<&str> {
        for earlier in self.0.iter().filter(|earlier| receiver(earlier) == receiver(form)) {
            let has_same_server = !has_other_server(form, earlier, field);

            // An even older value does not stand in, because the user has replaced it.
            if has_answer(earlier, field) {
                return has_same_server.then(|| earlier.text(field));
            }
            if has_same_server && earlier.text(&checkbox_of(field)) == "false" {
                return None;
            }
        }
        None
    }

    fn has_secret_of_other_server(&self, form: &FormData, field: &str) -> bool {
        let mut forms = self.0.iter().filter(|earlier| receiver(earlier) == receiver(form));
        forms.any(|earlier| has_answer(earlier, field) && has_other_server(form, earlier, field))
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

fn has_answer(form: &FormData, field: &str) -> bool {
    !form.text(field).trim().is_empty()
}

/// Whether the secret of a field would go to another server than in an earlier form. A form that
/// has not asked for the server yet may offer the secret, because its answer is compared again.
fn has_other_server(form: &FormData, earlier: &FormData, field: &str) -> bool {
    // The fields of one account or service have the same prefix, as in `ntfy.token`.
    let prefix = field.trim_end_matches(|character| character != '.');

    SERVER_KEYS.into_iter().any(|key| {
        let name = format!("{prefix}{key}");
        let differs = server_in(key, form.text(&name)) != server_in(key, earlier.text(&name));
        name != field && form.has(&name) && differs
    })
}

/// The part of an answer that names the server.
fn server_in<'a>(key: &str, answer: &'a str) -> &'a str {
    let answer = answer.trim().trim_end_matches('/');
    if key == "topic" { answer.rsplit_once('/').map_or("", |(url, _)| url) } else { answer }
}

/// Fails if a field with this prefix was to keep a secret that belongs to another server. Going on
/// without an optional secret would ignore the user's tick.
pub(crate) fn check_kept_secrets(form: &FormData, prefix: &str) -> Result<(), EditError> {
    let checkboxes = form.names_with_value(OTHER_SERVER);
    if !checkboxes.iter().any(|name| name.starts_with(&checkbox_of(prefix))) {
        return Ok(());
    }

    Err(EditError::usage(
        "cannot use the secrets that you entered before",
        "you have changed the server, and they were meant for the previous one",
        Some("enter those that the new server needs"),
    ))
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

    /// Submits the forms, and returns the last one with its kept secrets.
    fn submit(forms: &[&str]) -> FormData {
        let mut input = EarlierInput::default();
        let mut form = FormData::default();
        for fields in forms {
            form = FormData::parse(fields);
            input.note(&mut form);
        }
        form
    }

    #[test]
    fn a_secret_stays_as_long_as_its_server_does() {
        for (first, second, is_kept) in [
            ("server=a.example", "server=+a.example/", true),
            ("server=a.example&names=hom", "server=a.example&names=home", true),
            ("topic=a.example/one", "topic=a.example/two", true),
            ("topic=a.example/one", "topic=&kept.topic=true", true),
            ("topic=one&base_url=", "topic=two&base_url=", true),
            ("url=ntfy://one", "url=ntfy://two", true),
            ("gotify.base_url=a.example", "gotify.base_url=b.example", true),
            ("topic=a.example/one", "topic=one", false),
            ("topic=one", "topic=a.example/one", false),
            ("base_url=a.example", "base_url=", false),
        ] {
            let second = format!("{second}&token=&kept.token=true");
            let form = submit(&[&format!("{first}&token=first"), &second]);
            assert_eq!(form.text("token") == "first", is_kept, "{first}, then {second}");
        }
    }

    #[test]
    fn a_secret_returns_with_its_server_unless_the_user_has_replaced_it() {
        let first = "server=a.example&token=first";
        let again = "server=a.example&token=&kept.token=true";

        let form = submit(&[first, "server=typo.example&token=&kept.token=true", again]);
        assert_eq!(form.text("token"), "first");

        let form = submit(&[first, "server=typo.example&token=second", again]);
        assert_eq!(form.text("token"), "");
        assert!(check_kept_secrets(&form, "").is_err());
    }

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
