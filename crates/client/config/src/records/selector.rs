//! What a user means by a name in a command: the records with this name, and with the account and
//! the types if they are given.

use crate::records::record::{ADDRESS_TYPES, RecordSettings, full_name};
use crate::values::names;
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::split_options;
use dynflare_messages::record::RecordIdentity;

/// `[ACCOUNT:]NAME[:TYPES]`, or a record with all four fields. Options and the zone are ignored.
#[derive(Clone, Debug)]
pub struct RecordSelector {
    /// The account. `None` selects all.
    pub account: Option<String>,
    /// The complete name, as the status shows it. It need not contain a dot.
    pub name: String,
    /// The types. An empty list selects all.
    pub types: Vec<RecordType>,
}

impl RecordSelector {
    /// Parses a selector. An invalid one selects nothing.
    pub fn parse(text: &str) -> Self {
        let parse_types =
            |text: &str| text.split('+').map(str::parse).collect::<Result<Vec<_>, _>>().ok();
        let head = split_options(text).0;
        let mut fields: Vec<&str> = head.split(':').map(str::trim).collect();

        if let [account, _, types, _] = fields[..]
            && let Some(types) = parse_types(types)
        {
            return Self { account: Some(account.to_owned()), name: full_name(text), types };
        }

        let types = fields[1..].last().and_then(|last| parse_types(last));
        if types.is_some() {
            fields.pop();
        }

        let (account, name) = match fields[..] {
            [name] => (None, name),
            [account, name] => (Some(account.to_owned()), name),
            _ => (None, head),
        };
        let name =
            names::parse_absolute(name).map_or_else(|_| name.to_owned(), |name| name.to_string());
        Self { account, name, types: types.unwrap_or_default() }
    }

    /// Selects the A and AAAA records of a name.
    pub fn for_addresses(account: Option<&str>, name: &str) -> Self {
        let types = ADDRESS_TYPES.to_vec();
        Self { account: account.map(str::to_owned), name: name.to_owned(), types }
    }

    /// The name, with the account if there is one.
    pub fn label(&self) -> String {
        self.account
            .as_ref()
            .map_or_else(|| self.name.clone(), |account| format!("{account}:{}", self.name))
    }

    /// Whether it selects a record of the status or the history.
    pub fn matches(&self, record: &RecordIdentity) -> bool {
        self.has_parts(&record.account, &record.name, &record.rtype)
    }

    /// Whether it selects a record of the configuration.
    pub fn selects(&self, record: &RecordSettings) -> bool {
        self.has_parts(&record.account, record.name().as_str(), record.key().rtype.as_str())
    }

    fn has_parts(&self, account: &str, name: &str, rtype: &str) -> bool {
        self.name == name
            && self.account.as_ref().is_none_or(|wanted| wanted == account)
            && (self.types.is_empty() || self.types.iter().any(|wanted| wanted.as_str() == rtype))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selects_by_account_name_and_type_in_every_notation() {
        let record = |name: &str| RecordIdentity {
            account: "cf".into(),
            name: name.into(),
            rtype: "AAAA".into(),
        };
        for (selector, name, expected) in [
            ("B.example.org.", "b.example.org", true),
            ("cf:b.example.org?ttl=60", "b.example.org", true),
            ("b.example.org:aaaa", "b.example.org", true),
            ("cf:b.example.org:A+AAAA", "b.example.org", true),
            ("cf:example.org:aaaa:b", "b.example.org", true),
            ("büro.example.org", "xn--bro-hoa.example.org", true),
            ("office", "office", true),
            ("cf:office", "office", true),
            ("pihole:b.example.org", "b.example.org", false),
            ("b.example.org:A", "b.example.org", false),
            ("cf:example.org:TXT:b", "b.example.org", false),
            ("example.org", "b.example.org", false),
            ("b", "b.example.org", false),
            ("", "b.example.org", false),
        ] {
            assert_eq!(
                RecordSelector::parse(selector).matches(&record(name)),
                expected,
                "{selector}"
            );
        }
    }
}
