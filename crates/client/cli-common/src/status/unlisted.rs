//! `dynflare status NAME` for a hostname that the configuration does not list. With
//! `update_unlisted`, Dynflare may have just updated it, or have failed to.

use dynflare_config::RecordSelector;
use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::block::Block;
use dynflare_report::history;
use dynflare_report::history_event::HistoryEventDetails;
use dynflare_report::status::DaemonStatus;
use dynflare_report::time_format::format_ago;
use dynflare_report::words::join_and;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// What is known about the requested hostnames that are not listed.
#[derive(Default)]
pub(super) struct UnlistedNames {
    records: BTreeMap<RecordIdentity, UnlistedRecord>,
    /// Those whose last update has failed.
    failed: BTreeSet<String>,
}

struct UnlistedRecord {
    values: Vec<String>,
    /// When Dynflare has set these values. `None` if the record was left behind.
    changed: Option<Timestamp>,
}

impl UnlistedNames {
    /// `folder` is the state directory, whose history has the changes of these hostnames.
    pub(super) fn find(names: &[String], status: &DaemonStatus, folder: Option<&Path>) -> Self {
        let is_listed =
            |one: &RecordSelector| status.records.iter().any(|it| one.matches(&it.record));
        let mut selectors: Vec<_> = names.iter().map(|name| RecordSelector::parse(name)).collect();
        selectors.retain(|selector| !is_listed(selector));

        let mut found = Self::default();
        if selectors.is_empty() {
            return found;
        }
        let is_requested =
            |record: &RecordIdentity| selectors.iter().any(|one| one.matches(record));

        if let Some(folder) = folder.filter(|_| status.following.updates_unlisted) {
            found.read_changes(folder, is_requested);
        }
        for left in status.left_behind.iter().flat_map(|note| &note.records) {
            if is_requested(&left.record) {
                let values = vec![left.address.to_string()];
                found.records.insert(left.record.clone(), UnlistedRecord { values, changed: None });
            }
        }

        let of_zones = status.open_problems.iter().filter(|one| !one.key.is_about_records());
        for name in of_zones.flat_map(|one| &one.problem.hostnames) {
            if selectors.iter().any(|selector| selector.name == *name) {
                found.failed.insert(name.clone());
            }
        }
        found
    }

    /// `dynflare history` reports why a history cannot be read.
    fn read_changes(&mut self, folder: &Path, is_requested: impl Fn(&RecordIdentity) -> bool) {
        history::read_each(folder, |event| {
            let HistoryEventDetails::Changed { to: values, .. } = event.details else { return };
            let Some(record) = event.record.filter(&is_requested) else { return };

            if values.is_empty() {
                self.records.remove(&record);
            } else {
                self.records.insert(record, UnlistedRecord { values, changed: Some(event.at) });
            }
        })
        .ok();
    }

    pub(super) fn contains(&self, selector: &RecordSelector) -> bool {
        self.failed.contains(&selector.name) || self.records.keys().any(|one| selector.matches(one))
    }

    /// Adds these hostnames to the output for the listed ones. If none of those was requested, only
    /// what concerns all hostnames remains of it.
    pub(super) fn add_to_text(
        &self,
        listed: Vec<Block>,
        status: &DaemonStatus,
        now: Timestamp,
    ) -> Vec<Block> {
        let mut blocks = self.blocks(now);
        if blocks.is_empty() || !status.records.is_empty() {
            blocks.extend(listed);
            return blocks;
        }

        let cleaner = Cleaner::default();
        let problems = status.problems.iter().map(|problem| problem.text(&cleaner));
        let following = status.following.sentence().map(|sentence| cleaner.clean(sentence));
        blocks.extend(problems.chain(following).map(Block::Text));
        blocks
    }

    /// One line for each record, and for each hostname that has failed.
    fn blocks(&self, now: Timestamp) -> Vec<Block> {
        let mut lines = Vec::new();
        for name in &self.failed {
            lines.push(format!("{name} is not listed, and could not follow your IP address"));
        }
        for (record, UnlistedRecord { values, changed }) in &self.records {
            let values = join_and(values);
            let state = match changed {
                Some(at) => format!("Dynflare has set it to {values} {}", format_ago(*at, now)),
                None => format!("it still has your old IP address {values}"),
            };
            lines.push(format!("{} is not listed; {state}", record.name_and_type()));
        }
        lines.iter().map(|line| Block::Text(Cleaner::default().clean(line))).collect()
    }

    /// Adds the field `unlisted` to the output of `--json`, unless it would be empty.
    pub(super) fn add_to_json(&self, value: &mut Value) {
        let describe = |(record, known): (&RecordIdentity, &UnlistedRecord)| {
            json!({
                "account": record.account, "name": record.name, "type": record.rtype,
                "values": known.values, "changed": known.changed,
            })
        };
        if !self.records.is_empty() {
            value["unlisted"] = self.records.iter().map(describe).collect();
        }
    }
}
