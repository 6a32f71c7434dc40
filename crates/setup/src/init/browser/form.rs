//! The fields of a submitted form, or of a query string.

use dynflare_net::encoding::from_form;

/// Names and values, in the order of the form.
#[derive(Clone, Default)]
pub(super) struct FormData(Vec<(String, String)>);

impl FormData {
    /// Parses the type `application/x-www-form-urlencoded`.
    pub(super) fn parse(text: &str) -> Self {
        let pairs = text.split('&').filter(|pair| !pair.is_empty());
        let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        Self(pairs.map(|(name, value)| (from_form(name), from_form(value))).collect())
    }

    /// All values with this name.
    pub(super) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// The last value with this name: a button follows the field that it replaces.
    pub(super) fn get<'a>(&'a self, name: &str) -> Option<&'a str> {
        self.0.iter().rev().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// The last value with this name, or an empty text.
    pub(super) fn text<'a>(&'a self, name: &str) -> &'a str {
        self.get(name).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_names_and_values_and_prefers_the_last_value() {
        let form = FormData::parse("name=home&name=w%C3%BCrfel+1&a%5B%5D=%26%3D&empty");
        assert_eq!(form.all("name").collect::<Vec<_>>(), ["home", "würfel 1"]);
        assert_eq!(form.get("name"), Some("würfel 1"));
        assert_eq!((form.text("a[]"), form.text("empty"), form.text("missing")), ("&=", "", ""));
        assert_eq!(FormData::parse("").get(""), None);
    }
}
