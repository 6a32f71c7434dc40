//! Converts webhooks.

use crate::draft::{DraftEntry, DraftNotificationTarget, ImportDraft};
use crate::redaction::{self, PlaceholderStyle};
use crate::render::quoted;
use crate::tree::NamedScalar;

/// Adds a webhook for these events, which are a TOML list. `placeholders` are those of the other program, each with
/// that of Dynflare. `entries` contains its headers.
pub(crate) fn add(
    draft: &mut ImportDraft<'_>,
    (url, body): (&NamedScalar, Option<NamedScalar>),
    (events, placeholders): (&str, &[(&str, &str)]),
    mut entries: Vec<DraftEntry>,
) {
    let convert =
        |text: &str| placeholders.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to));
    entries.insert(0, DraftEntry::secret("webhook_url", &convert(&url.text), url.line));
    let method = quoted(if body.is_some() { "POST" } else { "GET" });
    let mut toml_values = vec![("method", method), ("on", events.to_owned())];
    if let Some(body) = body {
        add_body(draft, &body, &convert(&body.text), (&mut entries, &mut toml_values));
    }
    let line = url.line;
    draft.add_notification_target(DraftNotificationTarget {
        kind: "webhook",
        entries,
        toml_values,
        line,
        file: 0,
    });
}

/// Adds the body of a webhook to its entries and other values. It can contain one secret.
pub(crate) fn add_body(
    draft: &mut ImportDraft<'_>,
    scalar: &NamedScalar,
    body: &str,
    (entries, values): (&mut Vec<DraftEntry>, &mut Vec<(&'static str, String)>),
) {
    let mut secrets = Vec::new();
    let text = redaction::extract_body_secrets(body, PlaceholderStyle::Get, &mut secrets);
    match secrets.as_slice() {
        [] => values.push(("body", quoted(&text))),
        [(key, value)] => {
            values.push(("body", quoted(&text.replace(&format!("{{{key}}}"), "{token}"))));
            entries.push(DraftEntry::secret("token", value, scalar.line));
        }
        _ => draft.report_ignored(
            scalar,
            "the body contains several secrets, but only one (`{token}`) is supported; the message is sent as JSON instead",
        ),
    }
}
