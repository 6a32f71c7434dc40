//! Converts `generic://` URLs, which send messages to any HTTP endpoint
//! (<https://containrrr.dev/shoutrrr/v0.8/services/generic/>).

use super::{Url, part};
use crate::draft::{DraftNotificationTarget, ImportDraft};
use crate::render::quoted;
use crate::tree::NamedScalar;
use crate::url::decoded;
use crate::webhook;
use dynflare_core::account_field::FieldVisibility;
use std::borrow::Cow;

/// The parameters that are settings of shoutrrr. After a `_`, they are sent to the endpoint like all others.
const SETTINGS: &[&str] =
    &["contenttype", "disabletls", "messagekey", "method", "requestmethod", "template", "title", "titlekey"];

/// The methods that a webhook supports.
const METHODS: &[&str] = &["GET", "PATCH", "POST", "PUT"];

/// Adds the webhook of a URL.
pub(super) fn add(draft: &mut ImportDraft<'_>, url: &Url, scalar: &NamedScalar) {
    let setting = |key: &str| url.asked(key).filter(|value| !value.is_empty());
    let method = setting("method").or(setting("requestmethod")).unwrap_or("POST").to_uppercase();
    if url.host.is_empty() || url.user.is_some() || !METHODS.contains(&method.as_str()) {
        let reason = "a webhook needs a host, no user name in its URL, and one of the methods GET, PATCH, POST and PUT: add a \
                      `[notify.NAME]` table with `type = \"webhook\"`, and put credentials into `headers`";
        return draft.report_ignored(scalar, reason);
    }
    let transport = url.scheme.strip_prefix("generic+").unwrap_or_else(|| url.transport());
    let (mut query, mut entries, mut fields) = (Vec::new(), Vec::new(), serde_json::Map::new());
    for pair in url.raw_query.split('&').filter(|pair| !pair.is_empty()) {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        let (key, value) = (decoded(key), decoded(&value.replace('+', " ")));
        let is_setting = |key: &str| SETTINGS.iter().any(|name| key.eq_ignore_ascii_case(name));
        if let Some(name) = key.strip_prefix('@') {
            let key = format!("headers.{}", quoted(&header_name(name)));
            entries.push(part(&key, &value, FieldVisibility::Secret, scalar.line));
        } else if let Some(name) = key.strip_prefix('$') {
            fields.insert(name.to_owned(), value.into());
        } else if !is_setting(&key) {
            let unescaped = pair.strip_prefix('_').filter(|_| key.strip_prefix('_').is_some_and(is_setting));
            query.push(unescaped.unwrap_or(pair));
        }
    }
    let query = if query.is_empty() { String::new() } else { format!("?{}", query.join("&")) };
    let address = format!("{transport}://{}{}{query}", url.host, url.raw_path);
    // Dynflare would interpret a word in braces as a placeholder.
    let address = address.replace('{', "%7B").replace('}', "%7D");
    entries.push(part("webhook_url", &address, FieldVisibility::Secret, scalar.line));
    if let Some(kind) = setting("contenttype") {
        entries.push(part("headers.Content-Type", kind, FieldVisibility::Plain, scalar.line));
    }
    let body = if setting("template").is_some_and(|name| name.eq_ignore_ascii_case("json")) {
        fields.insert(setting("titlekey").unwrap_or("title").to_owned(), "{title}".into());
        fields.insert(setting("messagekey").unwrap_or("message").to_owned(), "{message}".into());
        Cow::Owned(serde_json::Value::Object(fields).to_string())
    } else {
        Cow::Borrowed("{message}")
    };
    let mut toml_values = vec![("method", quoted(&method))];
    webhook::add_body(draft, scalar, &body, (&mut entries, &mut toml_values));
    let line = scalar.line;
    draft.add_notification_target(DraftNotificationTarget {
        kind: "webhook",
        entries,
        toml_values,
        line,
        file: 0,
    });
}

/// The name of a header that is written as one word: `acceptLanguage` is `Accept-Language`.
fn header_name(word: &str) -> String {
    let mut name = String::new();
    for (at, c) in word.chars().enumerate() {
        if at > 0 && c.is_ascii_uppercase() && !name.ends_with('-') {
            name.push('-');
        }
        name.push(if at == 0 { c.to_ascii_uppercase() } else { c });
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draft::DraftValue;
    use crate::tool::Tool;

    /// The address, the other entries, and the settings of a webhook.
    type Webhook = (String, Vec<(String, String)>, Vec<(&'static str, String)>);

    /// The webhook of a URL.
    fn converted(text: &str) -> Option<Webhook> {
        let mut draft = ImportDraft::new(Tool::Favonia, &[], crate::files::InputFiles::default());
        crate::shoutrrr::add(
            &mut draft,
            &NamedScalar { key: "SHOUTRRR".to_owned(), line: 1, text: text.to_owned() },
        );
        let target = draft.targets.pop()?;
        let mut entries: Vec<(String, String)> = Vec::new();
        for entry in target.entries {
            let DraftValue::Literal(value) = entry.value else { panic!("{text}: {}", entry.key) };
            entries.push((entry.key, value));
        }
        let at =
            entries.iter().position(|(key, _)| key == "webhook_url").expect("every webhook has an address");
        Some((entries.remove(at).1, entries, target.toml_values))
    }

    #[test]
    fn keeps_the_address_as_it_was_written() {
        for (text, expected) in [
            ("generic://hooks.example.org/a/b?x=1&template=json", "https://hooks.example.org/a/b?x=1"),
            (
                "generic+https://ha.example.org/api/webhook/Ab%2FC/",
                "https://ha.example.org/api/webhook/Ab%2FC/",
            ),
            (
                "generic+https://example.org/x?Token=A%26b&Chat=%C3%BC&flag",
                "https://example.org/x?Token=A%26b&Chat=%C3%BC&flag",
            ),
            ("generic+http://192.0.2.1:8123/hook", "http://192.0.2.1:8123/hook"),
            ("generic://192.0.2.1:8123/hook?disableTLS=Yes", "http://192.0.2.1:8123/hook"),
            (
                "generic+https://example.org?_title=a&title=b&{name}=c",
                "https://example.org?title=a&%7Bname%7D=c",
            ),
        ] {
            assert_eq!(converted(text).map(|webhook| webhook.0).as_deref(), Some(expected), "{text}");
        }
        for text in
            ["generic://", "generic+https://me:secret@example.org/", "generic://example.org?method=DELETE"]
        {
            assert_eq!(converted(text), None, "{text}");
        }
    }

    #[test]
    fn sends_the_same_body_and_headers() {
        let pair = |key: &str, value: &str| (key.to_owned(), value.to_owned());
        let (_, entries, values) = converted("generic://example.org/").expect("a webhook");
        assert_eq!(
            (entries, values),
            (vec![], vec![("method", quoted("POST")), ("body", quoted("{message}"))])
        );
        let text = "generic://example.org/?template=JSON&titleKey=subject&$room=attic&$key=pass+word&@acceptLanguage=de&\
                    contentType=application/x-json&method=put";
        let (_, entries, values) = converted(text).expect("a webhook");
        let body = r#"{"key":"{token}","message":"{message}","room":"attic","subject":"{title}"}"#;
        assert_eq!(values, [("method", quoted("PUT")), ("body", quoted(body))]);
        let expected = [
            pair("headers.\"Accept-Language\"", "de"),
            pair("headers.Content-Type", "application/x-json"),
            pair("token", "pass word"),
        ];
        assert_eq!(entries, expected);
    }
}
