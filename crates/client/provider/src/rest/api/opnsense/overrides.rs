//! Reads the names that the host overrides add to Unbound's configuration.

use crate::rest::prelude::*;
use std::collections::BTreeMap;
use std::iter::successors;

/// The enabled overrides of all types, and their enabled aliases.
pub(super) struct Overrides {
    /// The address type of each entry with a name. It is `None` for an alias or another type,
    /// which Dynflare never deletes.
    types: BTreeMap<DomainName, Vec<Option<RecordType>>>,
}

impl Overrides {
    pub(super) fn read(list: &ApiResponse) -> Self {
        let is_enabled = |row: &&Value| !row.has_text("/enabled", "0");

        let mut entries = Vec::new();
        for row in list.items_or_empty("/rows").iter().filter(is_enabled) {
            let address_type = match row.text_or_empty("/rr").split_whitespace().next() {
                Some("A") => Some(RecordType::A),
                Some("AAAA") => Some(RecordType::Aaaa),
                _ => None,
            };
            entries.extend(full_name(row, row).map(|name| (name, address_type)));

            for alias in row.items_or_empty("/_children").iter().filter(is_enabled) {
                entries.extend(full_name(alias, row).map(|name| (name, None)));
            }
        }
        Self { types: entries.into_iter().into_group_map().into_iter().collect() }
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &DomainName> {
        self.types.keys()
    }

    pub(super) fn contains(&self, name: &DomainName) -> bool {
        self.types.contains_key(name)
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
        let remains = |address_type: &Option<RecordType>| {
            address_type.is_none_or(|rtype| !is_deleted(&RrSetKey { name: name.clone(), rtype }))
        };
        self.types.get(name).is_some_and(|types| types.iter().any(remains))
    }
}

/// The wildcard directly below a name. `None` if it would be too long.
pub(super) fn wildcard_of(domain: &DomainName) -> Option<DomainName> {
    parse_name(&format!("*.{domain}"))
}

/// An alias inherits the parts that it leaves empty from its `row`.
fn full_name(entry: &Value, row: &Value) -> Option<DomainName> {
    let part = |at| entry.non_empty_text(at).or(row.non_empty_text(at));
    parse_name(&["/hostname", "/domain"].into_iter().filter_map(part).join("."))
}
