//! Reads the names that the host overrides add to Unbound's configuration.

use crate::rest::prelude::*;
use std::collections::BTreeSet;

/// An enabled override of any type, or one of its enabled aliases.
#[derive(Clone)]
pub(super) struct Override {
    pub(super) name: DomainName,
    /// `None` for an alias or another type, which Dynflare never deletes.
    address_type: Option<RecordType>,
}

impl Override {
    pub(super) fn read_all(list: &ApiResponse) -> Vec<Self> {
        let is_enabled = |row: &&Value| !row.has_text("/enabled", "0");

        let mut all = Vec::new();
        for row in list.items_or_empty("/rows").iter().filter(is_enabled) {
            let address_type = match row.text_or_empty("/rr").split_whitespace().next() {
                Some("A") => Some(RecordType::A),
                Some("AAAA") => Some(RecordType::Aaaa),
                _ => None,
            };
            all.extend(full_name(row, row).map(|name| Self { name, address_type }));

            for alias in row.items_or_empty("/_children").iter().filter(is_enabled) {
                all.extend(full_name(alias, row).map(|name| Self { name, address_type: None }));
            }
        }
        all
    }

    /// Whether it still exists after `key` and the `others` are deleted.
    pub(super) fn remains_without(&self, key: &RrSetKey, others: &BTreeSet<RrSetKey>) -> bool {
        let Some(rtype) = self.address_type else { return true };
        let own_key = RrSetKey { name: self.name.clone(), rtype };
        own_key != *key && !others.contains(&own_key)
    }
}

/// An alias inherits the parts that it leaves empty from its `row`.
fn full_name(entry: &Value, row: &Value) -> Option<DomainName> {
    let part = |at| entry.non_empty_text(at).or(row.non_empty_text(at));
    parse_name(&["/hostname", "/domain"].into_iter().filter_map(part).join("."))
}
