//! The fields of a submitted form, or of a query string.

use dynflare_config::record::option_pairs;
use dynflare_net::http_server::IncomingRequest;
use dynflare_net::text::encoding::from_form;
use hyper::Method;

/// Names and values, in the order of the form.
#[derive(Clone, Default, PartialEq, Eq, derive_more::From)]
pub struct FormData(Vec<(String, String)>);

impl FormData {
    /// Parses the type `application/x-www-form-urlencoded`.
    pub fn parse(text: &str) -> Self {
        Self(option_pairs(text).map(|(name, value)| (from_form(name), from_form(value))).collect())
    }

    /// The fields that a request has submitted, or those in its query.
    pub fn of(request: &IncomingRequest<'_>) -> Self {
        if request.method == Method::POST {
            return Self::parse(&String::from_utf8_lossy(request.body));
        }
        Self::parse(request.query.unwrap_or_default())
    }

    /// The last value with this name: a button follows the field that it replaces.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().rev().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// All values with this name.
    pub(super) fn values(&self, name: &str) -> Vec<&str> {
        self.0.iter().filter(|(key, _)| key == name).map(|(_, value)| value.as_str()).collect()
    }

    /// Whether there is a field with this name, such as a pressed button or a checked box.
    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Whether one of the checkboxes with this name is checked, and has this value.
    pub(super) fn has_value(&self, name: &str, wanted: &str) -> bool {
        self.0.iter().any(|(key, value)| key == name && value == wanted)
    }

    /// The names of the fields that have this value.
    pub(super) fn names_with_value(&self, wanted: &str) -> Vec<String> {
        self.0.iter().filter(|(_, value)| value == wanted).map(|(key, _)| key.clone()).collect()
    }

    /// Whether the name of a field starts with this.
    pub(super) fn has_name_with_prefix(&self, prefix: &str) -> bool {
        self.0.iter().any(|(key, _)| key.starts_with(prefix))
    }

    /// Gives a field another value.
    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.0.retain(|(key, _)| key != name);
        self.0.push((name.to_owned(), value.to_owned()));
    }

    /// The last value with this name, or an empty text.
    pub fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_names_and_values_and_prefers_the_last_value() {
        let form = FormData::parse("name=home&name=w%C3%BCrfel+1&a%5B%5D=%26%3D&empty");
        assert_eq!(form.get("name"), Some("würfel 1"));
        assert_eq!((form.text("a[]"), form.text("empty"), form.text("missing")), ("&=", "", ""));
        assert_eq!(FormData::parse("").get(""), None);
    }
}
