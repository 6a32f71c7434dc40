//! Decides which records an update may change, so that it never affects anything but this machine's
//! address.
//!
//! A name can have records that Dynflare must not touch: records for other groups of clients
//! (lines), disabled ones, and records that belong to the provider or to another program. These
//! rules apply to every API:
//!
//! - The rest of the program only sees the records on the default line. If there are none, it sees
//!   those of all lines.
//! - A new address replaces the old one on every line, because the old one was this machine's
//!   address there, too. Records with other values stay unchanged.
//! - Values are only added to and deleted from the default line.
//! - If all records are disabled, the name was switched off on purpose, so an update fails. It also
//!   fails if the name has an alias, which allows no other records.
//! - A record keeps its own TTL, even an inherited one, unless the user enforces another, or the
//!   provider refuses it ([`short_ttl`](crate::rest::short_ttl)).

use crate::info::AttributeKind;
use crate::rest::records::{ApiRecord, RecordQuery, RecordWritability};
use crate::rest::row::RestProvider;
use crate::rest::short_ttl::ShortTtl;
use crate::{ListedRecord, NEW_RECORD_TTL, alias_hint, concurrent_change_fault};
use dynflare_core::fault::Fault;
use dynflare_core::plan::{DEFAULT_TTL, RrSetReplacement};
use dynflare_core::record::{RrSet, RrSetKey, comparison_form};
use itertools::Itertools;
use std::collections::BTreeMap;

/// The TTL that represents an inherited one. The rest of the program calls it "automatic".
const AUTOMATIC_TTL: u32 = 1;

/// The records with one name and type.
pub(super) struct CurrentRecords {
    provider: &'static RestProvider,
    key: RrSetKey,
    records: Vec<CurrentRecord>,
}

pub(super) struct CurrentRecord {
    pub(super) record: ApiRecord,
    /// Its data in presentation form.
    value: String,
}

/// What an update does with a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RecordEdit {
    Keep,
    Delete,
    /// Changes its data, which is in the format of the API, or its TTL. `None` is an inherited TTL.
    Write {
        value: String,
        ttl: Option<u32>,
    },
}

/// An update of all records with one name and type.
pub(super) struct RecordEdits<'a> {
    /// Every current record, in the order of the response.
    pub(super) records: Vec<EditedRecord<'a>>,
    /// The data of new records on the default line, in the format of the API.
    pub(super) additions: Vec<String>,
    /// The TTL of new records; `None` if they inherit it.
    pub(super) ttl: Option<u32>,
    /// Why a value cannot be deleted. The other changes are possible.
    pub(super) obstacle: Option<Fault>,
}

impl RecordEdits<'_> {
    pub(super) fn is_changed(&self) -> bool {
        !self.additions.is_empty() || self.records.iter().any(|one| one.edit != RecordEdit::Keep)
    }

    /// The current records in the order in which they must be written. The visible ones come last:
    /// if an update is interrupted, the old address is still visible, so the update is repeated for
    /// all lines.
    pub(super) fn in_write_order(&self) -> impl Iterator<Item = &EditedRecord<'_>> {
        self.records.iter().sorted_by_key(|one| one.is_visible)
    }
}

/// A current record with its change.
pub(super) struct EditedRecord<'a> {
    pub(super) record: &'a ApiRecord,
    pub(super) edit: RecordEdit,
    /// Whether the rest of the program sees this record.
    pub(super) is_visible: bool,
}

/// The difference between the visible values and the new ones. Old values are in the form for
/// comparisons.
struct ValueChanges {
    /// Old values with their successors.
    replaced: BTreeMap<String, String>,
    added: Vec<String>,
    removed: Vec<String>,
}

impl CurrentRecords {
    /// Converts the data of the records from the format of the API.
    pub(super) fn new(
        provider: &'static RestProvider,
        query: &RecordQuery<'_>,
        records: Vec<ApiRecord>,
    ) -> Self {
        let records = records.into_iter().map(|record| {
            let value = provider.to_presentation_form(query.zone, query.key.rtype, &record.value);
            CurrentRecord { record, value }
        });
        Self { provider, key: query.key.clone(), records: records.collect() }
    }

    /// The RRset that the rest of the program sees. If it is empty, its TTL is that for new
    /// records, which is at least `min_ttl`. Fails if all records are disabled, or if there is an
    /// alias.
    pub(super) fn rrset(&self, min_ttl: u32) -> Result<RrSet, Fault> {
        self.check_for_alias()?;
        let visible = self.visible();
        if visible.is_empty() && self.first(RecordWritability::Disabled).is_some() {
            let name = self.provider.info.name;
            let fault = Fault::invalid(format!("{} is disabled at {name}", self.key));
            return Err(fault.with_hint(format!(
                "enable the record at {name}, or delete it so that Dynflare can create a new one"
            )));
        }

        let mut values = visible.iter().map(|one| one.value.clone()).sorted().collect_vec();
        values.dedup_by_key(|value| self.comparison_form(value));

        let ttl = self.visible_ttl().unwrap_or_else(|| self.ttl_for_first_record(min_ttl));
        Ok(RrSet { key: self.key.clone(), ttl: Some(ttl), values })
    }

    /// The TTL of an existing empty RRset, or else that for new records.
    fn ttl_for_first_record(&self, min_ttl: u32) -> u32 {
        let of_empty_rrset =
            self.first(RecordWritability::EmptyRrSet).and_then(|one| one.record.ttl);
        of_empty_rrset
            .unwrap_or_else(|| (self.provider.api.nearest_ttl)(NEW_RECORD_TTL.max(min_ttl)))
    }

    /// The records for a listing: those that the rest of the program sees, and the disabled ones.
    pub(super) fn listing(&self) -> Result<Vec<ListedRecord>, Fault> {
        self.check_for_alias()?;
        let disabled = self.with_state(RecordWritability::Disabled);

        let listed = self.visible().into_iter().chain(disabled).map(|one| ListedRecord {
            value: one.value.clone(),
            ttl: Some(one.record.ttl.unwrap_or(self.inherited_ttl())),
            is_disabled: one.record.state == RecordWritability::Disabled,
        });
        // Several lines can have the same record.
        Ok(listed.unique().collect())
    }

    /// The target of the alias, if these are CNAME records. Disabled ones are not published.
    pub(super) fn alias_target(&self) -> Option<String> {
        let published = |one: &&CurrentRecord| {
            !matches!(one.record.state, RecordWritability::Disabled | RecordWritability::EmptyRrSet)
        };
        let alias = self.records.iter().find(published)?;
        Some(alias.value.trim_end_matches('.').to_owned())
    }

    /// The target of an alias that takes the place of these records, as at Route 53.
    pub(super) fn blocking_alias(&self) -> Option<&str> {
        let target = self.first(RecordWritability::Exclusive)?.record.value.as_str();

        // The entry of a traffic policy is exclusive, too, but contains an address.
        let is_name = !target.is_empty() && target.parse::<std::net::IpAddr>().is_err();
        is_name.then_some(target)
    }

    /// Whether an active record is on a line other than the default one.
    pub(super) fn has_routing_lines(&self) -> bool {
        self.with_state(RecordWritability::Active).any(|one| one.record.line.is_some())
    }

    pub(super) fn first(&self, state: RecordWritability) -> Option<&CurrentRecord> {
        self.with_state(state).next()
    }

    fn with_state(&self, state: RecordWritability) -> impl Iterator<Item = &CurrentRecord> {
        self.records.iter().filter(move |one| one.record.state == state)
    }

    fn check_for_alias(&self) -> Result<(), Fault> {
        let Some(alias) = self.first(RecordWritability::Exclusive) else { return Ok(()) };
        if let Some(fault) = self.provider.api.extras.exclusive_entry_fault(&self.key.name) {
            return Err(fault);
        }

        let name = self.provider.info.name;
        let target = alias.record.value.trim_end_matches('.');
        let hint = alias_hint::for_target(target)
            .filter(|_| self.key.rtype.is_address())
            .unwrap_or_else(|| format!("delete it at {name} so that Dynflare can create a record"));

        let target =
            if target.is_empty() { String::new() } else { format!(" (it points to {target})") };
        let description =
            format!("{} is an alias or belongs to a policy at {name}{target}", self.key);
        Err(Fault::invalid(description).with_hint(hint))
    }

    /// The shortest TTL that this step would send back, if it is below the provider's minimum.
    pub(super) fn short_ttl(&self, step: &RrSetReplacement) -> Option<ShortTtl> {
        if step.values.is_empty() {
            return None;
        }

        let minimum = self.provider.info.min_ttl;
        let kept = self.positions_with_kept_ttl(step).into_iter();
        let seconds = kept.filter_map(|position| self.records[position].record.ttl).min()?;
        (seconds < minimum).then_some(ShortTtl { seconds, minimum })
    }

    /// Treats the TTLs that this step keeps as if they were at least the provider's minimum, and
    /// returns the step for these records. A record that stays as it is still needs no write.
    pub(super) fn raise_short_ttls(&mut self, step: &RrSetReplacement) -> RrSetReplacement {
        let minimum = self.provider.info.min_ttl;
        let keeps_ttl = self.keeps_ttl(step);

        for position in self.positions_with_kept_ttl(step) {
            let record = &mut self.records[position].record;
            record.ttl = record.ttl.map(|ttl| ttl.max(minimum));
        }

        let ttl = match self.visible_ttl() {
            Some(raised) if keeps_ttl => raised,
            _ => step.ttl,
        };
        RrSetReplacement { ttl, ..step.clone() }
    }

    /// The active records whose TTL this step does not change. A new TTL only applies to the
    /// visible ones.
    fn positions_with_kept_ttl(&self, step: &RrSetReplacement) -> Vec<usize> {
        let keeps_all = self.keeps_ttl(step);
        let has_default_line = self.visible().iter().any(|one| one.record.line.is_none());

        let is_kept = |CurrentRecord { record, .. }: &CurrentRecord| {
            let is_hidden = has_default_line && record.line.is_some();
            record.state == RecordWritability::Active && (keeps_all || is_hidden)
        };
        self.records.iter().positions(is_kept).collect()
    }

    /// Without an enforced TTL, the step contains the one that the program has read.
    fn keeps_ttl(&self, step: &RrSetReplacement) -> bool {
        self.visible_ttl() == Some(step.ttl)
    }

    /// Plans the update. `valid_ttl` converts a TTL to one that the API accepts.
    pub(super) fn edits(
        &self,
        step: &RrSetReplacement,
        valid_ttl: impl Fn(u32) -> u32,
    ) -> Result<RecordEdits<'_>, Fault> {
        if self.rrset(0)?.values != step.expect.values {
            return Err(concurrent_change_fault());
        }
        let visible = self.visible();
        let changes = self.value_changes(&visible, &step.values)?;
        let new_ttl = if self.keeps_ttl(step) { None } else { Some(valid_ttl(step.ttl)) };

        let mut obstacle = None;
        let mut records: Vec<EditedRecord<'_>> = Vec::new();
        for CurrentRecord { record, value } in &self.records {
            let is_visible = visible.iter().any(|one| std::ptr::eq(&raw const one.record, record));
            let ttl = if is_visible { new_ttl.or(record.ttl) } else { record.ttl };
            let form = self.comparison_form(value);

            let edit = if record.state != RecordWritability::Active {
                RecordEdit::Keep
            } else if let Some(new_value) = changes.replaced.get(&form) {
                self.replacing_edit(record, new_value, ttl, &records)
            } else if is_visible && changes.removed.contains(&form) {
                if let Some(line) = &record.line {
                    obstacle = Some(self.other_line_fault(value, line));
                    RecordEdit::Keep
                } else {
                    RecordEdit::Delete
                }
            } else if ttl != record.ttl {
                RecordEdit::Write { value: record.value.clone(), ttl }
            } else {
                RecordEdit::Keep
            };
            records.push(EditedRecord { record, edit, is_visible });
        }

        let to_api_format = |value: &String| self.provider.to_api_format(self.key.rtype, value);
        let additions = changes.added.iter().map(to_api_format).collect();
        let shortest_ttl = visible.iter().filter_map(|one| one.record.ttl).min();
        Ok(RecordEdits { records, additions, ttl: new_ttl.or(shortest_ttl), obstacle })
    }

    /// The edit that gives a record a new value. Many APIs refuse a second record with the same
    /// value on the same line, so the record is deleted if its line has the value, or gets it by an
    /// earlier edit.
    fn replacing_edit(
        &self,
        record: &ApiRecord,
        new_value: &str,
        ttl: Option<u32>,
        earlier: &[EditedRecord<'_>],
    ) -> RecordEdit {
        let value = self.provider.to_api_format(self.key.rtype, new_value);
        let is_already_written = earlier.iter().any(|other| match &other.edit {
            RecordEdit::Write { value: written, .. } => {
                *written == value && other.record.line == record.line
            }
            RecordEdit::Keep | RecordEdit::Delete => false,
        });

        if is_already_written || self.line_has(record, new_value) {
            RecordEdit::Delete
        } else {
            RecordEdit::Write { value, ttl }
        }
    }

    /// Compares the visible values with the new ones.
    fn value_changes(
        &self,
        visible: &[&CurrentRecord],
        values: &[String],
    ) -> Result<ValueChanges, Fault> {
        let wanted: Vec<String> = values.iter().map(|value| self.comparison_form(value)).collect();
        let current: Vec<String> =
            visible.iter().map(|one| self.comparison_form(&one.value)).collect();

        let mut added = values.to_vec();
        added.retain(|value| !current.contains(&self.comparison_form(value)));

        let mut removed = current;
        removed.retain(|form| !wanted.contains(form));
        removed.sort();
        removed.dedup();

        if let Some(value) = added.iter().find(|value| self.has_foreign_record(value)) {
            let description =
                format!("{value} already exists in an entry that Dynflare does not manage");
            let fault = Fault::invalid(description);
            return Err(fault.with_hint("delete that entry at the provider"));
        }

        let pairs = removed.len().min(added.len());
        let replaced = removed.drain(..pairs).zip(added.drain(..pairs)).collect();
        Ok(ValueChanges { replaced, added, removed })
    }

    fn has_foreign_record(&self, value: &str) -> bool {
        self.with_state(RecordWritability::Foreign)
            .any(|one| self.comparison_form(&one.value) == self.comparison_form(value))
    }

    /// Whether an active record on the same line has this value.
    fn line_has(&self, record: &ApiRecord, value: &str) -> bool {
        self.with_state(RecordWritability::Active).any(|one| {
            one.record.line == record.line
                && self.comparison_form(&one.value) == self.comparison_form(value)
        })
    }

    /// The active records on the default line; if there are none, those on all lines.
    fn visible(&self) -> Vec<&CurrentRecord> {
        let active = || self.with_state(RecordWritability::Active);
        let on_default_line: Vec<&CurrentRecord> =
            active().filter(|one| one.record.line.is_none()).collect();
        if on_default_line.is_empty() { active().collect() } else { on_default_line }
    }

    /// The TTL that the rest of the program sees; `None` if it sees no records.
    fn visible_ttl(&self) -> Option<u32> {
        let visible = self.visible();
        if visible.is_empty() {
            return None;
        }
        let shortest = visible.iter().filter_map(|one| one.record.ttl).min();
        Some(shortest.unwrap_or(self.inherited_ttl()))
    }

    /// The TTL that the rest of the program sees for an inherited one.
    fn inherited_ttl(&self) -> u32 {
        if self.provider.info.supports(AttributeKind::Ttl) { AUTOMATIC_TTL } else { DEFAULT_TTL }
    }

    fn other_line_fault(&self, value: &str, line: &str) -> Fault {
        let name = self.provider.info.name;
        let description = format!(
            "{value} is only published for the line `{line}`, where Dynflare deletes nothing"
        );
        Fault::invalid(description).with_hint(format!("delete the record at {name}"))
    }

    fn comparison_form(&self, value: &str) -> String {
        comparison_form(self.key.rtype, value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ProviderAccount, ProviderZone};
    use dynflare_core::fault::FaultClass;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::RecordType;

    fn record(value: &str) -> ApiRecord {
        ApiRecord { value: value.to_owned(), ttl: Some(600), ..ApiRecord::default() }
    }

    fn on_line(value: &str) -> ApiRecord {
        record(value).on_line(Some("telecom"), "default")
    }

    fn current(records: &[ApiRecord]) -> CurrentRecords {
        let name = |text: &str| DomainName::parse(text).expect("a name");
        let provider = super::super::find("alidns").expect("a provider");
        let zone = ProviderZone { name: name("example.org"), id: "1".to_owned() };
        let key = RrSetKey { name: name("home.example.org"), rtype: RecordType::A };
        let account = ProviderAccount { provider: provider.info, base: None, fields: [].into() };
        let query =
            RecordQuery { account: &account, zone: &zone, key: &key, page: None, listing: None };
        CurrentRecords::new(provider, &query, records.to_vec())
    }

    /// The edits that replace the visible values with these ones.
    fn edits(current: &CurrentRecords, values: &[&str], ttl: Option<u32>) -> Vec<RecordEdit> {
        let expect = current.rrset(600).expect("there are active records");
        let ttl = ttl.or(expect.ttl).expect("every RRset has a TTL");
        let values = values.iter().map(|value| (*value).to_owned()).collect();
        let edits = current.edits(&RrSetReplacement { expect, values, ttl }, |ttl| ttl);
        let edits = edits.expect("the update is possible");
        assert!(edits.additions.is_empty() && edits.obstacle.is_none());
        edits.records.into_iter().map(|one| one.edit).collect()
    }

    fn write(value: &str, ttl: Option<u32>) -> RecordEdit {
        RecordEdit::Write { value: value.to_owned(), ttl }
    }

    #[test]
    fn a_new_address_replaces_the_old_one_on_every_line_and_nothing_else() {
        let current = current(&[on_line("192.0.2.1"), record("192.0.2.1"), on_line("192.0.2.50")]);
        let written = write("192.0.2.2", Some(600));
        assert_eq!(
            edits(&current, &["192.0.2.2"], None),
            [written.clone(), written, RecordEdit::Keep]
        );
        assert_eq!(
            edits(&current, &[], None),
            [RecordEdit::Keep, RecordEdit::Delete, RecordEdit::Keep]
        );
    }

    #[test]
    fn a_line_that_already_has_the_new_address_only_loses_the_old_one() {
        let current = current(&[record("192.0.2.1"), on_line("192.0.2.1"), on_line("192.0.2.2")]);
        let expected = [write("192.0.2.2", Some(600)), RecordEdit::Delete, RecordEdit::Keep];
        assert_eq!(edits(&current, &["192.0.2.2"], None), expected);
    }

    #[test]
    fn other_lines_are_only_visible_without_a_default_line() {
        let hidden = current(&[on_line("192.0.2.50"), record("192.0.2.1")]);
        assert_eq!(hidden.rrset(600).map(|set| set.values), Ok(vec!["192.0.2.1".to_owned()]));
        let visible = current(&[on_line("192.0.2.50")]);
        let expect = visible.rrset(600).expect("the record is active");
        assert_eq!(expect.values, ["192.0.2.50"]);
        let step = RrSetReplacement { expect, values: Vec::new(), ttl: 600 };
        let edits = visible.edits(&step, |ttl| ttl).expect("the records are unchanged");
        assert!(
            !edits.is_changed() && edits.obstacle.is_some(),
            "nothing is deleted on other lines"
        );
    }

    #[test]
    fn a_disabled_record_is_no_routing_line() {
        assert!(current(&[record("192.0.2.1"), on_line("192.0.2.50")]).has_routing_lines());
        assert!(
            !current(&[record("192.0.2.1"), on_line("192.0.2.50").disabled_if(true)])
                .has_routing_lines()
        );
    }

    #[test]
    fn an_inherited_ttl_only_changes_if_another_is_enforced() {
        let inheriting = current(&[ApiRecord { ttl: None, ..record("192.0.2.1") }]);
        assert_eq!(edits(&inheriting, &["192.0.2.2"], None), [write("192.0.2.2", None)]);
        assert_eq!(edits(&inheriting, &["192.0.2.1"], None), [RecordEdit::Keep]);
        assert_eq!(edits(&inheriting, &["192.0.2.1"], Some(300)), [write("192.0.2.1", Some(300))]);
    }

    #[test]
    fn a_listing_contains_the_disabled_records() {
        let current = current(&[record("192.0.2.1").disabled_if(true), record("192.0.2.9")]);
        let listed = |value: &str, is_disabled| ListedRecord {
            value: value.to_owned(),
            ttl: Some(600),
            is_disabled,
        };
        assert_eq!(
            current.listing(),
            Ok(vec![listed("192.0.2.9", false), listed("192.0.2.1", true)])
        );
    }

    #[test]
    fn an_alias_is_never_changed() {
        let alias =
            ApiRecord { state: RecordWritability::Exclusive, ..record("target.example.net") };
        let fault = current(&[alias]).rrset(600).expect_err("the name is an alias");
        assert_eq!(fault.class, FaultClass::Invalid);
        assert!(
            fault.what.starts_with("home.example.org A is an alias or belongs to a policy at "),
            "{fault}"
        );
        assert!(fault.hint.is_some_and(|hint| {
            hint.contains("already gets the IP address of target.example.net")
        }));
    }

    #[test]
    fn records_keep_their_own_ttls() {
        let current =
            current(&[record("192.0.2.1"), ApiRecord { ttl: Some(60), ..record("192.0.2.9") }]);
        let expected = [write("192.0.2.2", Some(600)), RecordEdit::Keep];
        assert_eq!(edits(&current, &["192.0.2.2", "192.0.2.9"], None), expected);
    }
}
