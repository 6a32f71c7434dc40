//! Reads the names that the host overrides add to Unbound's configuration.

use crate::rest::prelude::*;
use std::collections::BTreeMap;
use std::iter::successors;
use std::net::IpAddr;

/// The listing, by name.
#[derive(Default)]
pub(super) struct Overrides {
    /// The enabled overrides of all types, and their enabled aliases.
    entries: BTreeMap<DomainName, Vec<OverrideEntry>>,
    /// The positions of all rows. Those whose name cannot be read are under `None`.
    positions: BTreeMap<Option<DomainName>, Vec<usize>>,
}

/// An override, or one of its aliases.
#[derive(Clone)]
pub(super) struct OverrideEntry {
    /// The name and type of the override. `None` for other types than A and AAAA.
    pub(super) key: Option<RrSetKey>,
    pub(super) address: Option<IpAddr>,
    pub(super) is_alias: bool,
}

impl OverrideEntry {
    fn of_row(row: &Value) -> Self {
        let rtype = match row.text_or_empty("/rr").split_whitespace().next() {
            Some("A") => Some(RecordType::A),
            Some("AAAA") => Some(RecordType::Aaaa),
            _ => None,
        };
        let key = full_name(row, row).zip(rtype).map(|(name, rtype)| RrSetKey { name, rtype });
        Self { key, address: row.text_or_empty("/server").parse().ok(), is_alias: false }
    }
}

impl Overrides {
    pub(super) fn read(list: &ApiResponse) -> Self {
        let mut overrides = Self::default();
        for (position, row) in list.items_or_empty("/rows").iter().enumerate() {
            let name = row_name(row).ok().and_then(|name| parse_name(&name));
            overrides.positions.entry(name).or_default().push(position);

            if is_enabled(row) {
                overrides.add_entries(row);
            }
        }
        overrides
    }

    fn add_entries(&mut self, row: &Value) {
        let entry = OverrideEntry::of_row(row);

        let aliases = row.items_or_empty("/_children").iter().filter(|alias| is_enabled(alias));
        for name in aliases.filter_map(|alias| full_name(alias, row)) {
            let alias = OverrideEntry { is_alias: true, ..entry.clone() };
            self.entries.entry(name).or_default().push(alias);
        }
        if let Some(name) = full_name(row, row) {
            self.entries.entry(name).or_default().push(entry);
        }
    }

    /// The positions of the rows that may have this name, including the disabled ones.
    pub(super) fn row_positions(&self, name: &DomainName) -> impl Iterator<Item = usize> {
        let names = [Some(name.clone()), None].into_iter();
        names.filter_map(|name| self.positions.get(&name)).flatten().copied()
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &DomainName> {
        self.entries.keys()
    }

    pub(super) fn contains(&self, name: &DomainName) -> bool {
        self.entries.contains_key(name)
    }

    pub(super) fn entries(&self, name: &DomainName) -> &[OverrideEntry] {
        self.entries.get(name).map_or(&[], Vec::as_slice)
    }

    /// The wildcards that answer for a host, the closest one first.
    pub(super) fn wildcards_above(&self, host: &DomainName) -> impl Iterator<Item = DomainName> {
        let domains = successors(host.parent(), DomainName::parent);
        domains.filter_map(|domain| wildcard_of(&domain)).filter(|name| self.contains(name))
    }

    /// Whether `name` still has an entry after some records are deleted.
    pub(super) fn remains(
        &self,
        name: &DomainName,
        is_deleted: impl Fn(&RrSetKey) -> bool,
    ) -> bool {
        // Dynflare never deletes an alias, or an override of another type.
        let mut entries = self.entries(name).iter();
        entries.any(|entry| entry.is_alias || !entry.key.as_ref().is_some_and(&is_deleted))
    }
}

/// The wildcard directly below a name. `None` if it would be too long.
pub(super) fn wildcard_of(domain: &DomainName) -> Option<DomainName> {
    parse_name(&format!("*.{domain}"))
}

pub(super) fn is_enabled(entry: &Value) -> bool {
    !entry.has_text("/enabled", "0")
}

pub(super) fn row_name(row: &Value) -> Result<String, InvalidResponse> {
    let (host, domain) = (row.text("/hostname")?, row.text("/domain")?);
    Ok(if host.is_empty() { domain.to_owned() } else { format!("{host}.{domain}") })
}

/// An alias inherits the parts that it leaves empty from its `row`.
fn full_name(entry: &Value, row: &Value) -> Option<DomainName> {
    let part = |at| entry.non_empty_text(at).or(row.non_empty_text(at));
    parse_name(&["/hostname", "/domain"].into_iter().filter_map(part).join("."))
}
