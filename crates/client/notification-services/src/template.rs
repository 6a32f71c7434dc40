//! Texts with placeholders: `{"text": "{title}"}`. A placeholder is a word of lower-case letters
//! and `_`. All other braces are literal, so JSON needs no escapes. Values are escaped according to
//! their context.

use dynflare_net::text::{encoding, xml};
use percent_encoding::{AsciiSet, utf8_percent_encode};

/// Reserved characters, except those that are plain in a segment and in a query.
const ENCODED_CHARACTERS: &AsciiSet = &encoding::RESERVED.remove(b':').remove(b'!').remove(b'@');

/// How a value is escaped for the surrounding text.
#[derive(Clone, Copy, Debug)]
pub enum EscapeFormat {
    /// The value is not escaped.
    None,
    /// Inside a JSON string (RFC 8259 §7).
    Json,
    /// Inside a segment or the query of a URL (RFC 3986 §2.1), or inside a form.
    Url,
    /// Inside a JSON string that is the value of a field in a form.
    JsonInForm,
    /// Inside an element or an attribute of XML or HTML.
    Xml,
}

/// The value of a placeholder.
#[derive(Debug)]
pub enum Substitution {
    /// Text that must be escaped.
    Text(String),
    /// A JSON value, which needs no escapes inside JSON.
    Json(String),
}

/// The placeholders in a template, in order.
pub fn placeholders(template: &str) -> impl Iterator<Item = &str> {
    template.split('{').skip(1).filter_map(split_placeholder).map(|(name, _)| name)
}

/// Replaces the placeholders in a template. Returns `None` if one of them has no value.
pub fn fill(
    template: &str,
    escape: EscapeFormat,
    value: impl Fn(&str) -> Option<Substitution>,
) -> Option<String> {
    let mut parts = template.split('{');
    let mut output = parts.next()?.to_owned();
    for part in parts {
        let Some((name, rest)) = split_placeholder(part) else {
            output.extend(["{", part]);
            continue;
        };
        let text = match (value(name)?, escape) {
            (Substitution::Json(text), EscapeFormat::Json) => text,
            (Substitution::Json(text), EscapeFormat::JsonInForm) => {
                escaped(&text, EscapeFormat::Url)
            }
            (Substitution::Json(text) | Substitution::Text(text), _) => escaped(&text, escape),
        };
        output.extend([&text, rest]);
    }
    Some(output)
}

/// Replaces the placeholders in the body of a request, and escapes their values for its format.
/// Without a `content_type` that says otherwise, it is JSON or plain text.
pub fn fill_body(
    template: &str,
    content_type: &str,
    value: impl Fn(&str) -> Option<Substitution>,
) -> Option<String> {
    let media_type = content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    // Examples for curl send JSON with the type of a form.
    if media_type == "application/x-www-form-urlencoded" && !is_json(template) {
        let fill_field = |field: &str| {
            let has_json = field
                .split_once('=')
                .is_some_and(|(_, text)| text.starts_with('{') && is_json(text));
            fill(field, if has_json { EscapeFormat::JsonInForm } else { EscapeFormat::Url }, &value)
        };
        return Some(template.split('&').map(fill_field).collect::<Option<Vec<_>>>()?.join("&"));
    }
    let escape = if media_type.ends_with("xml") || media_type == "text/html" {
        EscapeFormat::Xml
    } else if is_json(template)
        || (media_type.ends_with("json") && template.trim_start().starts_with('"'))
    {
        EscapeFormat::Json
    } else {
        EscapeFormat::None
    };
    fill(template, escape, value)
}

/// Whether a template is JSON: an object, an array or the placeholder `{json}`.
pub fn is_json(template: &str) -> bool {
    let start = template.trim_start();
    start.starts_with('[')
        || start.starts_with("{json}")
        || (start.starts_with('{') && !start[1..].starts_with(|c: char| c.is_ascii_lowercase()))
}

/// Splits the text after a `{` into a placeholder and the rest, if it begins with one.
fn split_placeholder(text: &str) -> Option<(&str, &str)> {
    let is_valid = |byte: u8| byte.is_ascii_lowercase() || byte == b'_';
    text.split_once('}').filter(|(name, _)| !name.is_empty() && name.bytes().all(is_valid))
}

fn escaped(text: &str, escape: EscapeFormat) -> String {
    match escape {
        EscapeFormat::None => text.to_owned(),
        EscapeFormat::Json => encoding::json(text),
        EscapeFormat::Url => utf8_percent_encode(text, ENCODED_CHARACTERS).to_string(),
        EscapeFormat::JsonInForm => escaped(&encoding::json(text), EscapeFormat::Url),
        EscapeFormat::Xml => xml::escaped(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill_example(template: &str, escape: EscapeFormat) -> Option<String> {
        fill(template, escape, |name| match name {
            "title" => Some(Substitution::Text("a \"b\" & ü/c\n".to_owned())),
            "json" => Some(Substitution::Json("{\"x\":1}".to_owned())),
            _ => None,
        })
    }

    #[test]
    fn escapes_values_according_to_their_context() {
        for (template, escape, expected) in [
            ("{title}", EscapeFormat::None, "a \"b\" & ü/c\n"),
            ("{\"text\":\"{title}\"}", EscapeFormat::Json, "{\"text\":\"a \\\"b\\\" & ü/c\\n\"}"),
            ("/x/{title}?y", EscapeFormat::Url, "/x/a%20%22b%22%20%26%20%C3%BC%2Fc%0A?y"),
            ("{\"all\":{json}}", EscapeFormat::Json, "{\"all\":{\"x\":1}}"),
            ("{} {A} {{json}} {", EscapeFormat::None, "{} {A} {{\"x\":1}} {"),
            ("ü{json}ü", EscapeFormat::None, "ü{\"x\":1}ü"),
            ("", EscapeFormat::None, ""),
        ] {
            assert_eq!(fill_example(template, escape).as_deref(), Some(expected), "{template}");
        }
    }

    #[test]
    fn escapes_a_body_for_its_content_type() {
        let value = |name: &str| match name {
            "json" => Some(Substitution::Json("{\"a\":\"&\"}".to_owned())),
            _ => Some(Substitution::Text("<A+B> & \"%41\"".to_owned())),
        };
        let form = "Application/X-WWW-Form-Urlencoded; charset=utf-8";
        for (template, content_type, expected) in [
            ("text={cause}&n=1", form, "text=%3CA%2BB%3E%20%26%20%22%2541%22&n=1"),
            ("all={json}", form, "all=%7B%22a%22:%22%26%22%7D"),
            (r#"p={"t":"{cause}"}"#, form, r#"p={"t":"%3CA%2BB%3E%20%26%20%5C%22%2541%5C%22"}"#),
            (r#"{"t":"{cause}"}"#, form, r#"{"t":"<A+B> & \"%41\""}"#),
            ("<t>{cause}</t>", "application/soap+xml", "<t>&lt;A+B&gt; &amp; &quot;%41&quot;</t>"),
            (r#""{cause}""#, "application/json", r#""<A+B> & \"%41\"""#),
            ("text={cause}", "text/plain", r#"text=<A+B> & "%41""#),
        ] {
            assert_eq!(
                fill_body(template, content_type, value).as_deref(),
                Some(expected),
                "{template}"
            );
        }
        assert_eq!(
            fill_example("/?e={json}", EscapeFormat::Url).as_deref(),
            Some("/?e=%7B%22x%22:1%7D")
        );
    }

    #[test]
    fn returns_nothing_if_a_placeholder_has_no_value() {
        assert_eq!(fill_example("Bearer {token}", EscapeFormat::None), None);
    }

    #[test]
    fn placeholders_are_words_of_lower_case_letters() {
        let found: Vec<&str> = placeholders("{title}{\"a\": {b_c}} {D} {} {e").collect();
        assert_eq!(found, ["title", "b_c"]);
    }
}
