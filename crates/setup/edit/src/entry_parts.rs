//! The parts of an entry of the list `records`. They only become text when they are written to the
//! file.

use dynflare_config::record::{complete_notation, option_pairs};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use itertools::Itertools as _;
use std::fmt;

/// The part before the options.
#[derive(Clone)]
pub(crate) enum EntryHead {
    /// All address types of a name whose zone the provider finds.
    Name { account: Option<String>, name: DomainName },
    /// A record with all four fields.
    Complete {
        account: String,
        /// `None` if the provider finds it.
        zone: Option<DomainName>,
        types: Vec<RecordType>,
        name: DomainName,
    },
}

impl fmt::Display for EntryHead {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name { account: None, name } => write!(formatter, "{name}"),
            Self::Name { account: Some(account), name } => write!(formatter, "{account}:{name}"),
            Self::Complete { account, zone, types, name } => {
                formatter.write_str(&complete_notation(account, zone.as_ref(), types, name))
            }
        }
    }
}

/// Options in their order. The values keep the user's spelling, with its percent signs. An empty
/// one removes its option.
#[derive(Clone, Debug, Default, derive_more::Display, PartialEq, Eq, Hash)]
#[display("{}", self.pairs().map(|(key, value)| format!("{key}={value}")).join("&"))]
pub struct EntryOptions(Vec<(String, String)>);

impl EntryOptions {
    /// Reads options as the user writes them behind a name.
    pub(crate) fn parse(text: &str) -> Self {
        option_pairs(text).collect()
    }

    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(key, value)| (key.as_str(), value.as_str()))
    }

    /// The value that applies.
    pub(crate) fn get(&self, wanted: &str) -> Option<&str> {
        self.pairs().filter(|(key, _)| *key == wanted).map(|(_, value)| value).last()
    }

    pub(crate) fn push(&mut self, key: &str, value: impl fmt::Display) {
        self.0.push((key.to_owned(), value.to_string()));
    }

    /// Whether there are no options.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<K: Into<String>, V: Into<String>> FromIterator<(K, V)> for EntryOptions {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(pairs: I) -> Self {
        Self(pairs.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }
}

/// What changes in an existing entry. Everything else keeps the user's spelling.
#[derive(Clone)]
pub(crate) struct EntryEdit {
    pub(crate) head: Option<EntryHead>,
    pub(crate) options: EntryOptions,
}

impl EntryEdit {
    pub(crate) fn of_head(head: EntryHead) -> Self {
        Self { head: Some(head), options: EntryOptions::default() }
    }

    pub(crate) fn of_options(options: EntryOptions) -> Self {
        Self { head: None, options }
    }
}
