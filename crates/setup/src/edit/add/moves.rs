//! Gives existing entries another account. Each keeps its place, its comments and the options that the provider supports.

use crate::edit::EditError;
use crate::edit::accounts::may_share_records;
use crate::edit::entries::list_names;
use crate::edit::file_edit::{FileEdit, with_head};
use crate::edit::prepared::PreparedEdit;
use dynflare_config::record::option_pairs;
use dynflare_config::{AUTOMATIC_TTL, RecordSettings, supports_option};
use dynflare_provider::registry::{AttributeKind, ProviderInfo};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The entries that move to one account.
pub(super) struct EntryMoves {
    target: &'static ProviderInfo,
    /// The first record of each entry, before the move.
    records: Vec<RecordSettings>,
    /// The new part before the options, by the old text.
    heads: BTreeMap<String, String>,
    /// The options to set or to remove, by the new text.
    options: BTreeMap<String, String>,
    dropped_options: BTreeSet<String>,
}

impl EntryMoves {
    pub(super) fn to(target: &'static ProviderInfo) -> Self {
        Self {
            target,
            records: Vec::new(),
            heads: BTreeMap::new(),
            options: BTreeMap::new(),
            dropped_options: BTreeSet::new(),
        }
    }

    /// Adds the entry of a record. `given` are the options that the user has written.
    pub(super) fn add(&mut self, record: &RecordSettings, head: &str, given: &str) {
        let is_unusable = |key: &&str| match *key {
            "zone_id" => true,
            "ttl" if record.attributes.ttl.is_some_and(|ttl| !self.accepts_ttl(ttl)) => true,
            key => !supports_option(self.target, key),
        };
        let is_given = |key: &str| option_pairs(given).any(|(other, _)| other == key);
        let dropped = record.option_keys().filter(is_unusable).filter(|key| !is_given(key)).collect_vec();
        let options = dropped.iter().map(|key| format!("{key}=")).chain([given.to_owned()]).join("&");

        // If the target is a new account, each name without an account has got its previous one.
        let texts = std::iter::once(&record.text).chain(&record.duplicate_texts);
        for text in texts.flat_map(|text| [text.clone(), format!("{}:{}", record.account, text.trim())]) {
            self.options.insert(with_head(&text, head), options.clone());
            self.heads.insert(text, head.to_owned());
        }

        self.dropped_options.extend(dropped.into_iter().map(str::to_owned));
        self.records.push(record.clone());
    }

    fn accepts_ttl(&self, ttl: u32) -> bool {
        if ttl == AUTOMATIC_TTL {
            self.target.supports(AttributeKind::Proxied)
        } else {
            self.target.check_ttl(ttl).is_ok()
        }
    }

    pub(super) fn apply(self, account: &str, edit: &mut PreparedEdit) -> Result<(), EditError> {
        let Some(first) = self.records.first() else { return Ok(()) };

        let next_step = match self
            .records
            .iter()
            .find(|record| record.is_paused)
            .map(|record| &record.key().name)
        {
            Some(name) => format!(
                "{name} is paused, so it only gets records in the new account after `dynflare set {name} paused=false`"
            ),
            None => format!(
                "to delete them, run `dynflare remove {}:{} --delete-records`",
                first.account,
                first.key().name
            ),
        };
        let names =
            list_names(&self.records.iter().map(|record| record.key().name.to_string()).collect_vec());
        if !may_share_records(&edit.draft, &first.account, account)
            || self.records.iter().any(|record| record.is_paused)
        {
            edit.notes.push(format!(
                "the DNS records of {names} in the previous account keep their last address; {next_step}"
            ));
        }

        if !self.dropped_options.is_empty() {
            let options = self.dropped_options.iter().join(", ");
            edit.notes
                .push(format!("removed the options that do not apply at {}: {options}", self.target.name));
        }

        edit.apply(&FileEdit::SetHeads(self.heads))?;
        edit.apply(&FileEdit::SetOptions(self.options))
    }
}
