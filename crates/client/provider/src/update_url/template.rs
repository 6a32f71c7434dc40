//! Text with placeholders in braces, such as `{fqdn}`, `{ip}` and `{token}`.
//!
//! Defines the value of each placeholder and its encoding. `check` verifies that the placeholders
//! of a definition exist.

use crate::custom_api::template::ValueEncoding;
use crate::settings_text;
use dynflare_core::address::Family;

use dynflare_net::secret::Secret;
use serde::Deserialize;
use std::collections::BTreeMap;

/// A placeholder in a definition.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, strum::EnumString)]
#[strum(serialize_all = "lowercase")]
pub(super) enum UpdateUrlPlaceholder {
    /// The full name without the trailing dot. Several names of one call are separated by commas.
    Fqdn,
    /// The name relative to its zone, or the definition's `apex` for the zone apex.
    Host,
    /// The zone.
    Zone,
    /// All addresses of the call, IPv4 first, separated by a comma.
    Ip,
    /// The IPv4 address of the call.
    Ipv4,
    /// The IPv6 address of the call.
    Ipv6,
    /// A field of the account.
    #[strum(default)]
    Field(String),
}

impl UpdateUrlPlaceholder {
    /// The key of the account's field, if it stands for one.
    pub(super) fn field(&self) -> Option<&str> {
        if let Self::Field(key) = self { Some(key) } else { None }
    }

    fn settings_text(&self) -> String {
        match self {
            Self::Fqdn => "Fqdn".to_owned(),
            Self::Host => "Host".to_owned(),
            Self::Zone => "Zone".to_owned(),
            Self::Ip => "Ip".to_owned(),
            Self::Ipv4 => "Ipv4".to_owned(),
            Self::Ipv6 => "Ipv6".to_owned(),
            Self::Field(key) => format!("Field({})", settings_text::quoted(key)),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Placeholder(UpdateUrlPlaceholder),
}

/// Text with placeholders.
#[derive(Clone, Debug, Deserialize)]
#[serde(from = "String")]
pub(super) struct UpdateUrlTemplate {
    written: String,
    parts: Vec<Part>,
}

/// The values of the placeholders in one call.
#[derive(Clone, Copy, Debug)]
pub(super) struct UpdateUrlValues<'a> {
    pub(super) fqdn: &'a str,
    pub(super) host: Option<&'a str>,
    pub(super) zone: Option<&'a str>,
    pub(super) ipv4: Option<&'a str>,
    pub(super) ipv6: Option<&'a str>,
    pub(super) fields: &'a BTreeMap<&'static str, Secret>,
}

/// An unmatched brace stays in the text, so that the definition can report it with its key.
impl From<String> for UpdateUrlTemplate {
    fn from(written: String) -> Self {
        let (mut parts, mut rest) = (Vec::new(), written.as_str());
        while let Some((before, after)) = rest.split_once('{')
            && let Some((word, after)) = after.split_once('}')
        {
            parts.extend([Part::Text(before.to_owned()), Part::Placeholder(word.into())]);
            rest = after;
        }

        parts.push(Part::Text(rest.to_owned()));
        parts.retain(|part| *part != Part::Text(String::new()));
        Self { written, parts }
    }
}

impl UpdateUrlTemplate {
    /// Parses a template. An unmatched brace is an error.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let template = Self::from(text.to_owned());
        template.check_braces().map(|()| template)
    }

    /// Checks that every brace belongs to a placeholder.
    pub(super) fn check_braces(&self) -> Result<(), String> {
        for (brace, other) in [('{', '}'), ('}', '{')] {
            if self.texts().any(|text| text.contains(brace)) {
                return Err(format!(
                    "`{}` has a `{brace}` without a matching `{other}`",
                    self.written
                ));
            }
        }
        Ok(())
    }

    /// Its placeholders.
    pub(super) fn placeholders(&self) -> impl Iterator<Item = &UpdateUrlPlaceholder> {
        self.parts.iter().filter_map(|part| match part {
            Part::Text(_) => None,
            Part::Placeholder(placeholder) => Some(placeholder),
        })
    }

    /// Its literal text.
    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            Part::Text(text) => Some(text.as_str()),
            Part::Placeholder(_) => None,
        })
    }

    /// The text for the digest of the settings; see [`settings_text`].
    pub(super) fn text_for_digest(&self) -> String {
        let part = |part: &Part| match part {
            Part::Text(text) => format!("Text({})", settings_text::quoted(text)),
            Part::Placeholder(placeholder) => format!("Blank({})", placeholder.settings_text()),
        };
        format!("Template({})", settings_text::list(self.parts.iter().map(part)))
    }

    /// The text with all placeholders replaced; `None` if one of them has no value in this call.
    /// Only credentials are encoded.
    pub(super) fn fill(
        &self,
        values: &UpdateUrlValues<'_>,
        encoding: ValueEncoding,
    ) -> Option<String> {
        let fill = |part: &Part| match part {
            Part::Text(written) => Some(written.clone()),
            Part::Placeholder(placeholder) => values.value_of(placeholder, encoding),
        };
        self.parts.iter().map(fill).collect()
    }
}

impl UpdateUrlValues<'_> {
    /// The same values without the address of the other family.
    pub(super) fn only_family(&self, family: Family) -> Self {
        match family {
            Family::V4 => Self { ipv6: None, ..*self },
            Family::V6 => Self { ipv4: None, ..*self },
        }
    }

    fn value_of(
        &self,
        placeholder: &UpdateUrlPlaceholder,
        encoding: ValueEncoding,
    ) -> Option<String> {
        match placeholder {
            UpdateUrlPlaceholder::Fqdn => Some(self.fqdn.to_owned()),
            UpdateUrlPlaceholder::Host => self.host.map(str::to_owned),
            UpdateUrlPlaceholder::Zone => self.zone.map(str::to_owned),
            UpdateUrlPlaceholder::Ip => match (self.ipv4, self.ipv6) {
                (Some(v4), Some(v6)) => Some(format!("{v4},{v6}")),
                (v4, v6) => v4.or(v6).map(str::to_owned),
            },
            UpdateUrlPlaceholder::Ipv4 => self.ipv4.map(str::to_owned),
            UpdateUrlPlaceholder::Ipv6 => self.ipv6.map(str::to_owned),
            UpdateUrlPlaceholder::Field(key) => {
                let secret = self.fields.get(key.as_str())?.expose();
                Some(encoding.encode(secret))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(text: &str, encoding: ValueEncoding) -> Option<String> {
        let fields = BTreeMap::from([("key", Secret::new("a b&c"))]);
        let values = UpdateUrlValues {
            fqdn: "home.example.org",
            host: Some("home"),
            zone: None,
            ipv4: Some("192.0.2.1"),
            ipv6: Some("2001:db8::1"),
            fields: &fields,
        };
        UpdateUrlTemplate::parse(text).expect("a template").fill(&values, encoding)
    }

    #[test]
    fn credentials_are_encoded_in_a_url_and_nowhere_else() {
        assert_eq!(
            fill("{fqdn}:{key}", ValueEncoding::Plain).as_deref(),
            Some("home.example.org:a b&c")
        );
        assert_eq!(fill("/u/{key}/", ValueEncoding::Percent).as_deref(), Some("/u/a%20b%26c/"));
        assert_eq!(fill("{ip}", ValueEncoding::Percent).as_deref(), Some("192.0.2.1,2001:db8::1"));
    }

    #[test]
    fn a_placeholder_without_a_value_yields_no_text() {
        assert_eq!(fill("{zone}", ValueEncoding::Plain), None);
        assert_eq!(fill("{other}", ValueEncoding::Plain), None);
    }

    #[test]
    fn rejects_unmatched_braces() {
        assert_eq!(
            UpdateUrlTemplate::parse("{ip").expect_err("unmatched").as_str(),
            "`{ip` has a `{` without a matching `}`"
        );
        assert_eq!(
            UpdateUrlTemplate::parse("ip}").expect_err("unmatched").as_str(),
            "`ip}` has a `}` without a matching `{`"
        );
    }
}
