//! The user's hostnames. They stay readable, because ordinary messages show them anyway.

use crate::debug_log::filter::words::is_separator;
use dynflare_core::name::DomainName;
use std::collections::BTreeSet;

/// How closely a text refers to the user's hostnames.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mention {
    #[default]
    None,
    /// It has a domain above a hostname, as an item in a list of zones does.
    Zone,
    /// It has a hostname, or its first label.
    Name,
}

/// The parts of the hostnames of an account, in lower case.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownNames {
    labels: BTreeSet<String>,
    first_labels: BTreeSet<String>,
    parents: BTreeSet<String>,
}

impl KnownNames {
    pub(super) fn with<'n>(mut self, names: impl IntoIterator<Item = &'n DomainName>) -> Self {
        for name in names {
            self.labels.extend(name.labels().map(str::to_owned));
            self.first_labels.extend(name.labels().next().map(str::to_owned));

            let parents = std::iter::successors(name.parent(), DomainName::parent);
            self.parents.extend(parents.map(|parent| parent.as_str().to_owned()));
        }
        self
    }

    /// Whether a word consists only of labels of these names, such as `home` or `example.org`.
    pub(super) fn has_all_labels(&self, word: &str) -> bool {
        word.split('.').all(|label| label == "*" || self.labels.contains(&label.to_lowercase()))
    }

    pub(super) fn mention_in(&self, text: &str) -> Mention {
        text.split(is_separator).map(|word| self.mention_of(word)).max().unwrap_or_default()
    }

    fn mention_of(&self, word: &str) -> Mention {
        let word = word.trim_end_matches('.').to_lowercase();
        if word.split('.').next().is_some_and(|label| self.first_labels.contains(label)) {
            Mention::Name
        } else if self.parents.contains(&word) {
            Mention::Zone
        } else {
            Mention::None
        }
    }
}
