//! The entry of a hostname after a step, for a reader who edits the list of hostnames by hand.

use dynflare_core::record::RecordType;
use dynflare_core::record::notation::{RecordNotation, split_options};
use itertools::Itertools as _;

/// The options that only an AAAA record can have.
const IPV6_OPTIONS: [&str; 2] = ["host_id", "prefix_len"];

/// The hostname that a step changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepHostname {
    /// The hostname, or a selector of the command `set`.
    pub name: String,
    /// Its account, if known.
    pub account: Option<String>,
    /// Its entry as the user wrote it, if known.
    pub entry: Option<String>,
}

impl From<&str> for StepHostname {
    fn from(name: &str) -> Self {
        Self { name: name.to_owned(), account: None, entry: None }
    }
}

impl StepHostname {
    /// The hostname with its account, if that is known.
    pub(super) fn selector(&self) -> String {
        match &self.account {
            Some(account) => format!("{account}:{}", self.name),
            None => self.name.clone(),
        }
    }

    /// The step that gives the hostname these options in a list with this name.
    pub(super) fn change(&self, options: &[(&str, String)], list: &str) -> String {
        let mut entry = self.text().to_owned();
        for (key, value) in options {
            entry = match (*key, value.as_str()) {
                ("type", types) => self.replace_types(&entry, types),
                // Without `enforce`, a proxy that is on stays on.
                ("proxied", "false") => {
                    with_option(&with_option(&entry, key, value), "enforce", "true")
                }
                _ => with_option(&entry, key, value),
            };
        }

        let name = &self.name;
        match (&self.entry, options) {
            // A and AAAA may have had an entry each.
            (Some(_), [("type", _)]) => format!("in {list}, write {name} only as `{entry}`"),
            (Some(_), _) => format!("in {list}, write {name} as `{entry}`"),
            (None, [("type", types)]) => {
                format!("in {list}, write {name} with the type {types}, as in `{entry}`")
            }
            (None, _) => {
                let added = split_options(&entry).1;
                format!("add `{added}` to the options of {name} in {list}, as in `{entry}`")
            }
        }
    }

    /// The entry with `enforce=true`.
    pub(super) fn enforced(&self) -> String {
        with_option(self.text(), "enforce", "true")
    }

    /// The entry with other record types, and the options that they can have.
    pub(super) fn with_types(&self, types: &str) -> String {
        self.replace_types(self.text(), types)
    }

    /// A further entry that leaves the hostname's record of this type as it is.
    pub(super) fn paused_entry(&self, rtype: RecordType) -> String {
        let entry = self.replace_types(split_options(self.text()).0, rtype.as_str());
        with_option(&entry, "paused", "true")
    }

    /// The address type that the entry leaves out, if it names the other one.
    pub(super) fn omitted_type(&self) -> Option<RecordType> {
        let (_, types) = RecordNotation::parse(self.text())?.zone_and_types?;
        let family = types.text.parse::<RecordType>().ok()?.family()?;
        Some(family.other().into())
    }

    fn text(&self) -> &str {
        self.entry.as_ref().unwrap_or(&self.name)
    }

    fn replace_types(&self, entry: &str, types: &str) -> String {
        let account = self.account.as_deref().unwrap_or("ACCOUNT");
        let record = match RecordNotation::parse(entry) {
            Some(RecordNotation { zone_and_types: Some((zone, _)), name, .. }) => {
                format!("{account}:{}:{types}:{}", zone.text, name.text)
            }
            _ => format!("{account}:auto:{types}:{}", self.name),
        };

        let has_ipv6 = types != RecordType::A.as_str();
        let kept = options_of(entry).filter(|one| has_ipv6 || !IPV6_OPTIONS.contains(&key_of(one)));
        join_entry(&record, kept)
    }
}

/// The options of an entry, each as `KEY=VALUE`.
pub(super) fn options_of(entry: &str) -> impl Iterator<Item = &str> {
    split_options(entry).1.split('&').filter(|option| !option.is_empty())
}

pub(super) fn key_of(option: &str) -> &str {
    option.split_once('=').map_or(option, |(key, _)| key)
}

/// The entry with this option in place of an earlier value.
fn with_option(entry: &str, key: &str, value: &str) -> String {
    let option = format!("{key}={value}");
    let others = options_of(entry).filter(|other| key_of(other) != key);
    join_entry(split_options(entry).0, others.chain([option.as_str()]))
}

fn join_entry<'o>(record: &str, mut options: impl Iterator<Item = &'o str>) -> String {
    let query = options.join("&");
    if query.is_empty() { record.to_owned() } else { format!("{record}?{query}") }
}
