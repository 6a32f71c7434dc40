//! The names of the keys of all tables. They decide which values may be shown, and where a
//! misplaced key belongs.
//!
//! The index is plain data, so the modules that declare keys can use it without depending on each
//! other.

use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::table::ConfigTable;
use dynflare_net::text::suggest;
use dynflare_provider::registry::FieldVisibility;
use itertools::Itertools;
use std::collections::BTreeMap;

/// The hint for an attempt to choose the address families with a key or an option.
pub(crate) const FAMILY_HINT: &str = "remove this setting first; to publish only IPv4, run \
                                      `dynflare set NAME type=A`, or use `type=AAAA` for only IPv6";

/// The names of keys, by the place where they are valid.
pub(crate) struct KeyIndex {
    /// The settings outside of tables.
    pub(crate) settings: Vec<&'static str>,
    /// The keys that the usual accounts have.
    pub(crate) accounts: Vec<&'static str>,
    /// The keys of `[sources.NAME]`.
    pub(crate) sources: Vec<&'static str>,
    /// The keys of `[uplink.NAME]`.
    pub(crate) uplinks: Vec<&'static str>,
    /// The options of a record.
    pub(crate) record_options: Vec<&'static str>,
    /// All known keys, and whether their values may be shown.
    pub(crate) visibility: BTreeMap<&'static str, FieldVisibility>,
}

impl KeyIndex {
    /// Whether the value of a key may be shown. That of an unknown key is hidden.
    pub(crate) fn is_harmless(&self, key: &str) -> bool {
        self.visibility.get(key) == Some(&FieldVisibility::Plain)
    }

    /// Whether the value of a known key is hidden.
    pub(crate) fn is_secret(&self, key: &str) -> bool {
        self.visibility.get(key) == Some(&FieldVisibility::Secret)
    }

    /// Whether the usual accounts have this key.
    pub(crate) fn is_account_key(&self, key: &str) -> bool {
        self.accounts.contains(&key)
    }

    /// The errors for all other keys than these. `place` describes the table in messages.
    pub(crate) fn unknown_keys(
        &self,
        table: &ConfigTable,
        place: &str,
        valid_keys: &[&'static str],
    ) -> Vec<Diagnostic> {
        let kind = format!("key in {place}:");
        let entries =
            table.entries.iter().filter(|entry| !valid_keys.contains(&entry.key.as_str()));
        entries
            .map(|entry| self.unknown_key(&kind, &entry.key, &entry.key_location, valid_keys))
            .collect()
    }

    /// The error for a key that is not one of `valid_keys`. `kind` is its noun in the message.
    pub(crate) fn unknown_key(
        &self,
        kind: &str,
        name: &str,
        location: &ConfigLocation,
        valid_keys: &[&'static str],
    ) -> Diagnostic {
        let general_hint = match self.section_of(name) {
            Some(section) => {
                format!("move `{name}` to the table `[{section}.NAME]` that it belongs to")
            }
            None => format!("valid keys are {}", suggest::quoted_list(valid_keys.iter().copied())),
        };

        // A later hint replaces an earlier one.
        Diagnostic::error(format!("unknown {kind} `{}`", display_name(name)), location)
            .with_hint(general_hint)
            .with_suggestion(name, valid_keys.iter().copied())
            .with_optional_hint(longer_key_hint(name, valid_keys))
            .with_optional_hint(self.setting_or_option_hint(name))
    }

    /// The section whose tables have this key.
    fn section_of(&self, name: &str) -> Option<&'static str> {
        if self.is_account_key(name) {
            Some("providers")
        } else if self.sources.contains(&name) {
            Some("sources")
        } else if self.uplinks.contains(&name) {
            Some("uplink")
        } else {
            None
        }
    }

    /// The hint for a key that is a setting outside of tables, or an option of a record.
    fn setting_or_option_hint(&self, name: &str) -> Option<String> {
        if self.settings.contains(&name) {
            return Some(format!("move `{name}` to the top of the file, below `version`"));
        }
        if matches!(name, "ipv4" | "ipv6") {
            return Some(FAMILY_HINT.to_owned());
        }
        if !self.record_options.contains(&name) || self.is_account_key(name) {
            return None;
        }

        let value = if matches!(name, "enforce" | "paused" | "proxied") { "true" } else { "…" };
        Some(format!(
            "this is an option of a record: write `\"home.example.org?{name}={value}\"` in \
             `records`"
        ))
    }
}

/// The hint for the end of a valid key, such as `url` for `webhook_url`.
fn longer_key_hint(name: &str, valid_keys: &[&str]) -> Option<String> {
    let ending = format!("_{name}");
    let key = valid_keys.iter().filter(|key| key.ends_with(&ending)).exactly_one().ok()?;
    Some(format!("did you mean `{key}`?"))
}

/// A key for use in messages. If it is not a plain word, it may be a secret.
pub(crate) fn display_name(name: &str) -> &str {
    if is_word(name) { name } else { "…" }
}

/// Whether a name only consists of letters, digits, `-` and `_`.
pub(crate) fn is_word(name: &str) -> bool {
    is_word_with(name, "-_")
}

/// Whether a name only consists of letters, digits and this punctuation.
pub(crate) fn is_word_with(name: &str, punctuation: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}
