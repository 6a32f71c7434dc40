//! Converts `generic://` URLs, which send messages to any HTTP endpoint
//! (<https://containrrr.dev/shoutrrr/v0.8/services/generic/>).

use crate::draft::ImportDraft;
use crate::shoutrrr::UrlTargets;
use crate::shoutrrr::url::NotificationUrl;
use crate::target::DraftTarget;
use crate::text::split_pair;
use crate::toml_text::quoted;
use crate::tree::NamedScalar;
use crate::url::decoded;
use crate::webhook;

/// The parameters that are settings of shoutrrr. After a `_`, they are sent to the endpoint like
/// all others.
const SETTINGS: &[&str] = &[
    "contenttype",
    "disabletls",
    "messagekey",
    "method",
    "requestmethod",
    "template",
    "title",
    "titlekey",
];

/// The methods that a webhook supports.
const METHODS: &[&str] = &["GET", "PATCH", "POST", "PUT"];

/// The webhook of a URL.
pub(super) fn convert(
    url: &mut NotificationUrl,
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
) -> UrlTargets {
    let method = url
        .take(&["method", "requestmethod"])
        .map_or("POST".to_owned(), |method| method.to_uppercase());
    if url.host.is_empty()
        || url.user.is_some()
        || url.password.is_some()
        || !METHODS.contains(&method.as_str())
    {
        return url.refuse(
            "needs a host, no user name, and one of the methods GET, PATCH, POST and PUT; for a \
             login, add the parameter `@Authorization=VALUE`, which becomes a header",
        );
    }

    let transport = if url.scheme == "generic+http" { "http" } else { url.take_transport() };
    let is_json = url.take_word("template", &["json"]).is_some();
    let content_type = url.take(&["contenttype"]);
    let title_key = url.take(&["titlekey"]).unwrap_or("title".to_owned());
    let message_key = url.take(&["messagekey"]).unwrap_or("message".to_owned());
    let RequestParts { headers, mut fields, query } = take_request_parts(url, is_json);

    let mut target = DraftTarget::new("webhook");
    for (name, value) in &headers {
        target = target.with_secret(&format!("headers.{}", quoted(name)), value.as_str());
    }
    target = target
        .with_secret("webhook_url", webhook_url(url, transport, &query).as_str())
        .with_plain("headers.Content-Type", content_type.as_deref());
    target.values.push(("method", method.into()));

    let body = if is_json {
        fields.insert(title_key, "{title}".into());
        fields.insert(message_key, "{message}".into());
        serde_json::Value::Object(fields).to_string()
    } else {
        "{message}".to_owned()
    };
    webhook::add_body(draft, &mut target, &scalar.with_text(&body));
    Some(vec![target])
}

/// What the parameters of a URL add to each request.
#[derive(Default)]
struct RequestParts {
    /// From `@NAME=value`.
    headers: Vec<(String, String)>,
    /// The fields of a JSON body, from `$NAME=value`.
    fields: serde_json::Map<String, serde_json::Value>,
    /// The other parameters, as they are written.
    query: Vec<String>,
}

/// Takes the parameters that are sent to the endpoint. Those without an effect stay in the URL.
fn take_request_parts(url: &mut NotificationUrl, is_json: bool) -> RequestParts {
    let is_setting = |key: &str| SETTINGS.iter().any(|name| key.eq_ignore_ascii_case(name));

    let mut parts = RequestParts::default();
    for pair in std::mem::take(&mut url.raw_parameters) {
        let (key, value) = split_pair(&pair, '=');
        let key = decoded(key);
        let value = decoded(&value.replace('+', " "));

        if let Some(name) = key.strip_prefix('@') {
            parts.headers.push((header_name(name), value));
        } else if is_json && let Some(name) = key.strip_prefix('$') {
            parts.fields.insert(name.to_owned(), value.into());
        } else if key.starts_with('$') || is_setting(&key) {
            url.raw_parameters.push(pair);
        } else if key.strip_prefix('_').is_some_and(is_setting) {
            parts.query.push(pair.strip_prefix('_').unwrap_or(&pair).to_owned());
        } else {
            parts.query.push(pair);
        }
    }
    parts
}

fn webhook_url(url: &NotificationUrl, transport: &str, query: &[String]) -> String {
    let query = if query.is_empty() { String::new() } else { format!("?{}", query.join("&")) };
    let address = format!("{transport}://{}{}{query}", url.host, url.raw_path);
    // Dynflare would interpret a word in braces as a placeholder.
    address.replace('{', "%7B").replace('}', "%7D")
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
    use crate::toml_text::assignment;

    /// The address, the other entries, and the settings of a webhook.
    type Webhook = (String, Vec<(String, String)>, Vec<String>);

    /// The webhook of a URL.
    fn converted(text: &str) -> Option<Webhook> {
        let mut draft = ImportDraft::default();
        crate::shoutrrr::add(
            &mut draft,
            &NamedScalar {
                key: "SHOUTRRR".to_owned(),
                place: crate::ImportPlace::start_of(0),
                text: text.to_owned(),
            },
        );
        let target = draft.targets.pop()?;
        let mut entries: Vec<(String, String)> = Vec::new();
        for entry in target.entries {
            let DraftValue::Literal(value) = entry.value else { panic!("{text}: {}", entry.key) };
            entries.push((entry.key, value));
        }
        let at = entries
            .iter()
            .position(|(key, _)| key == "webhook_url")
            .expect("every webhook has an address");
        Some((
            entries.remove(at).1,
            entries,
            target.values.iter().map(|(key, value)| assignment(key, value)).collect(),
        ))
    }

    #[test]
    fn keeps_the_address_as_it_was_written() {
        for (text, expected) in [
            (
                "generic://hooks.example.org/a/b?x=1&template=json",
                "https://hooks.example.org/a/b?x=1",
            ),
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
            assert_eq!(
                converted(text).map(|webhook| webhook.0).as_deref(),
                Some(expected),
                "{text}"
            );
        }
        for text in [
            "generic://",
            "generic+https://me:secret@example.org/",
            "generic://example.org?method=DELETE",
        ] {
            assert_eq!(converted(text), None, "{text}");
        }
    }

    #[test]
    fn sends_the_same_body_and_headers() {
        let pair = |key: &str, value: &str| (key.to_owned(), value.to_owned());
        let (_, entries, values) = converted("generic://example.org/").expect("a webhook");
        assert_eq!(entries, []);
        assert_eq!(values, ["method = \"POST\"", "body = \"{message}\""]);
        let text = "generic://example.org/?template=JSON&titleKey=subject&$room=attic\
            &$key=pass+word&@acceptLanguage=de&contentType=application/x-json&method=put";
        let (_, entries, values) = converted(text).expect("a webhook");
        let body = r#"{"key":"{token}","message":"{message}","room":"attic","subject":"{title}"}"#;
        assert_eq!(values, ["method = \"PUT\"".to_owned(), format!("body = {}", quoted(body))]);
        let expected = [
            pair("headers.\"Accept-Language\"", "de"),
            pair("headers.Content-Type", "application/x-json"),
            pair("token", "pass word"),
        ];
        assert_eq!(entries, expected);
    }
}
