//! Prepares the hint for an AAAA record that fails because the machine has no working IPv6.
//!
//! What the user must change depends on the other entries, and on whether they are in a file or in
//! a variable. Only the configuration knows that.

use crate::records::record::RecordSettings;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::record::RecordType;
use dynflare_messages::record::Ipv6Remedy;
use dynflare_messages::step::HintStep;
use std::collections::BTreeMap;

/// Sets the remedy of the AAAA records that have one.
pub(super) fn add(records: &mut [RecordSettings]) {
    let Some(found) = change_of_variable(records).or_else(|| joining_of_entries(records)) else {
        return;
    };
    for position in found.positions {
        records[position].ipv6_remedy = Some(found.remedy.clone());
    }
}

/// A remedy, and the positions of the records that it helps.
struct SharedRemedy {
    remedy: Ipv6Remedy,
    positions: Vec<usize>,
}

fn change_of_variable(records: &[RecordSettings]) -> Option<SharedRemedy> {
    let positions = positions_of(records, |record| {
        record.location.is_variable() && record.family_requirement != FamilyRequirement::Required
    });
    let first = &records[*positions.first()?];

    let step = if records.iter().all(|record| record.text == first.text) {
        HintStep::set(first.step_hostname(), "type", RecordType::A)
    } else {
        HintStep::SetTypesOfEach(first.step_hostname(), "A")
    };
    Some(SharedRemedy { remedy: Ipv6Remedy::ChangeVariable(step), positions })
}

fn joining_of_entries(records: &[RecordSettings]) -> Option<SharedRemedy> {
    let is_in_file = |record: &&RecordSettings| record.location.file().is_some();
    let ipv4 =
        records.iter().filter(is_in_file).filter(|record| record.key().rtype == RecordType::A);
    let ipv4: BTreeMap<_, _> =
        ipv4.map(|record| ((&record.account, record.name()), record)).collect();

    let positions = positions_of(records, |record| {
        record.family_requirement == FamilyRequirement::Required
            && ipv4.get(&(&record.account, record.name())).is_some_and(|ipv4| ipv4.can_join(record))
    });
    let first = records[*positions.first()?].step_hostname();

    let step = if positions.len() == 1 {
        HintStep::set(first, "type", "A+AAAA")
    } else {
        HintStep::SetTypesOfEach(first, "A+AAAA")
    };
    Some(SharedRemedy { remedy: Ipv6Remedy::JoinEntries(step), positions })
}

/// The positions of the AAAA records that meet a condition.
fn positions_of(records: &[RecordSettings], meets: impl Fn(&RecordSettings) -> bool) -> Vec<usize> {
    let is_selected =
        |record: &RecordSettings| record.key().rtype == RecordType::Aaaa && meets(record);
    (0..records.len()).filter(|position| is_selected(&records[*position])).collect()
}
