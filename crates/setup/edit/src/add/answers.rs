//! Changes the draft according to the user's answers about the rest of the zone.

use crate::EditError;
use crate::entries::{ConfigEntries, list_names};
use crate::entry_parts::{EntryEdit, EntryOptions};
use crate::file_edit::FileEdit;
use crate::long_ttl::{LongTtl, MAX_USUAL_TTL};
use crate::prepared::{NamedRecord, PreparedEdit};
use crate::unlisted_names::UnlistedName;
use crate::zone_choices::{ProxyChoice, ZoneChoices};
use dynflare_config::RecordSelector;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_messages::hint::Hint;
use dynflare_provider::NEW_RECORD_TTL;
use std::collections::BTreeMap;

impl PreparedEdit {
    /// Applies the [choices](Self::choices) as they are now. The caller must plan again.
    pub fn apply_choices(&mut self) -> Result<(), EditError> {
        let ZoneChoices { mut offered, proxies } = std::mem::take(&mut self.choices);
        self.apply_proxy_choices(&proxies)?;

        offered.retain(|name| name.is_selected);
        if offered.is_empty() {
            return Ok(());
        }
        for name in &offered {
            self.add_unlisted(&name.unlisted)?;
            self.note_all(long_ttl_note(&name.unlisted));
        }

        let added = self.named.iter().filter(|(_, named)| named.is_new_entry);
        self.summary.replace_names(list_names(added.map(|(key, _)| &key.key.name)));
        self.draft.check_valid()
    }

    /// The entry gets none of the typed options, so that its records stay as they are.
    fn add_unlisted(&mut self, unlisted: &UnlistedName) -> Result<(), EditError> {
        for rtype in unlisted.types() {
            let key = RrSetKey { name: unlisted.name.clone(), rtype };
            let named = NamedRecord { is_new_entry: true, ..NamedRecord::default() };
            self.named.insert(AccountRrSetKey { account: unlisted.account.clone(), key }, named);
        }
        self.apply(&FileEdit::AddEntry(unlisted.head(), unlisted.options()))
    }

    fn apply_proxy_choices(&mut self, choices: &[ProxyChoice]) -> Result<(), EditError> {
        let settings = self.draft.settings_without_secrets()?;
        let entries = ConfigEntries::new(&settings);

        let mut edits = BTreeMap::new();
        for ProxyChoice { account, name, uses_proxy, .. } in choices {
            for entry in entries.find(&RecordSelector::for_addresses(Some(account), name.as_str()))
            {
                let key = entry.record.account_rrset_key();
                let Some(named) = self.named.get_mut(&key) else { continue };
                if *uses_proxy {
                    edits.extend(entry.edits(EntryEdit::of_options(proxy_options(named))));
                } else {
                    named.turns_proxy_off = true;
                }
            }
        }

        if edits.is_empty() { Ok(()) } else { self.apply(&FileEdit::ChangeEntries(edits)) }
    }
}

/// A selected hostname keeps its TTL, so the user must know if that delays each change.
fn long_ttl_note(unlisted: &UnlistedName) -> Option<Hint> {
    if unlisted.is_proxied || unlisted.ttl? <= MAX_USUAL_TTL {
        return None;
    }

    let selector = RecordSelector::for_addresses(None, unlisted.name.as_str());
    Some(LongTtl { selector, current: unlisted.ttl, recommended: NEW_RECORD_TTL }.note())
}

/// A proxied record has no TTL of its own, so the entry loses the one that Dynflare has chosen.
fn proxy_options(named: &NamedRecord) -> EntryOptions {
    let mut options = EntryOptions::from_iter([("proxied", "true")]);
    if !named.has_option("ttl") {
        options.push("ttl", "");
    }
    options
}
