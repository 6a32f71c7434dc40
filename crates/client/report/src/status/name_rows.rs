//! The rows of the short list. A name that is up to date takes one row, also if it has both
//! addresses. While something fails, similar rows share one, so that the cause stays on the screen.

use crate::status::{DaemonStatus, FailureImpact, RecordCondition, RecordStatus};
use crate::words::group;
use std::collections::BTreeMap;

/// How many similar rows stay apart.
const MAX_SIMILAR: usize = 3;

/// The records to list, with the A and AAAA record of a name as one if nothing distinguishes them.
pub(super) fn name_rows(
    status: &DaemonStatus,
    has_remark: impl Fn(&RecordStatus) -> bool,
) -> Vec<RecordStatus> {
    let is_plain = |record: &RecordStatus| {
        has_public_address(status, record) && (record.is_hidden_by_proxy() || !has_remark(record))
    };
    let mut rows: Vec<RecordStatus> = Vec::new();
    for record in status.shown_records() {
        match rows.last_mut() {
            Some(row) if is_pair(row, record) && is_plain(row) && is_plain(record) => {
                add_ipv6(row, record);
            }
            _ => rows.push(record.clone()),
        }
    }
    rows
}

/// Groups the rows that are in the same condition for the same reason, if there are many. The
/// others keep their order.
pub(super) fn group_rows(rows: &[RecordStatus]) -> Vec<Vec<&RecordStatus>> {
    let with_key = rows.iter().enumerate().map(|(position, row)| {
        let is_outdated = row.impact.is_some_and(FailureImpact::is_wrong_address);
        let is_unchanged = row.impact == Some(FailureImpact::RightAddress);
        let state = (row.condition(), &row.cause, is_outdated, is_unchanged);
        ((&row.record.account, &row.record.rtype, state), (position, row))
    });

    let mut groups = BTreeMap::new();
    for (_, similar) in group(with_key) {
        if similar.len() > MAX_SIMILAR {
            groups.insert(similar[0].0, similar.into_iter().map(|(_, row)| row).collect());
        } else {
            groups.extend(similar.into_iter().map(|(position, row)| (position, vec![row])));
        }
    }
    groups.into_values().collect()
}

fn is_pair(ipv4: &RecordStatus, ipv6: &RecordStatus) -> bool {
    let (first, second) = (&ipv4.record, &ipv6.record);
    let is_same_name = first.account == second.account && first.name == second.name;
    let is_alike = ipv4.proxied == ipv6.proxied && ipv4.app == ipv6.app;

    is_same_name && is_alike && first.rtype == "A" && second.rtype == "AAAA"
}

/// Whether the record is up to date with one of the addresses below the list.
fn has_public_address(status: &DaemonStatus, record: &RecordStatus) -> bool {
    let Some([value]) = record.values.as_deref() else { return false };
    let mut addresses = status.addresses.iter().filter(|address| address.uplink.is_none());
    let has_address =
        addresses.any(|address| address.address.is_some() && address.address == value.parse().ok());

    let is_unconfirmed =
        record.confirmation.as_ref().is_some_and(crate::status::Confirmation::has_failed);
    let is_up_to_date = record.condition() == RecordCondition::UpToDate && !is_unconfirmed;

    has_address && is_up_to_date && record.source.is_none()
}

/// An IPv6 address would not fit into the row.
fn add_ipv6(row: &mut RecordStatus, ipv6: &RecordStatus) {
    "A+AAAA".clone_into(&mut row.record.rtype);
    row.values.get_or_insert_default().push("+ IPv6".to_owned());
    row.changed = row.changed.max(ipv6.changed);
    row.read = row.read.min(ipv6.read);
}
