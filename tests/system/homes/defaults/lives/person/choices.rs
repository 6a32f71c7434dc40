//! What a person has said in one task. It never comes from the configuration, because a task could
//! save an option to which they have not agreed.

use crate::homes::defaults::lives::entry::Entry;
use crate::homes::defaults::random_home::BOTH_TYPES;
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Consent {
    PublicAddress,
    BothVersions,
    VpnAddress,
    /// The records of a removed hostname are deleted.
    Deletion,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Choices {
    /// The hostnames to add, whether typed or offered.
    pub(super) accepted: BTreeSet<String>,
    /// The hostname to change or to remove.
    pub(super) subject: Option<String>,
    pub(super) consents: BTreeSet<Consent>,
}

impl Choices {
    pub(crate) fn hostnames(&self) -> BTreeSet<String> {
        self.accepted.iter().chain(&self.subject).cloned().collect()
    }

    pub(crate) fn allows(&self, consent: Consent) -> bool {
        self.consents.contains(&consent)
    }

    pub(super) fn note_entry(&mut self, text: &str) {
        let entry = Entry::parse(text);
        if entry.types == Some(BOTH_TYPES) {
            self.consents.insert(Consent::BothVersions);
        }
        if let Some(value) = entry.option("proxied") {
            self.note_option("proxied", value);
        }
        self.accepted.insert(entry.name);
    }

    pub(super) fn note_option(&mut self, key: &str, value: &str) {
        let consent = match (key, value) {
            ("proxied", "false") => Consent::PublicAddress,
            ("type" | "types", "A+AAAA") => Consent::BothVersions,
            _ => return,
        };
        self.consents.insert(consent);
    }

    /// The person takes back the offered hostnames in this list.
    pub(super) fn leave_out(&mut self, names: &str) {
        for word in names.split([' ', ',']) {
            self.accepted.remove(word);
        }
    }

    /// A hostname stays accepted until it is offered again, and the person declines it.
    pub(super) fn note_offer(&mut self, name: &str, is_accepted: bool) {
        if is_accepted {
            self.accepted.insert(name.to_owned());
        } else {
            self.accepted.remove(name);
        }
    }
}
