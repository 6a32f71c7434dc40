//! Each row of a table stands for all facts that match it, and the first match counts. So every
//! combination of facts has an expected result.

use super::FamilyAddress::{Blocked, Missing, Planned, Replaced, Undecided};
use super::{DnsReplacement, FamilyAddress, FamilyRisk, GoneAddressAction, OtherFamily};
use Saved::{Accepted, Empty, Nothing};
use dynflare_core::record::RecordType::{A, Aaaa};
use dynflare_provider::push::OmittedFamily::{self, Kept, MayBeDeleted, Reset};
use itertools::iproduct;

/// What the state has for the other family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Saved {
    Nothing,
    /// The record was deleted, or is gone.
    Empty,
    Accepted,
}

const PROVIDERS: [OmittedFamily; 3] = [Kept, MayBeDeleted, Reset];

const ADDRESSES: [FamilyAddress; 4] = [Planned, Blocked, Undecided, Missing];
const ALL_SAVED: [Saved; 3] = [Nothing, Empty, Accepted];
const BOTH: [bool; 2] = [false, true];

fn facts(
    (omitted, address, saved, is_unclear): (OmittedFamily, FamilyAddress, Saved, bool),
    values: &[String],
) -> OtherFamily<'_> {
    let saved = match saved {
        Nothing => None,
        Empty => Some(&[][..]),
        Accepted => Some(values),
    };
    OtherFamily { rtype: Aaaa, omitted, address, saved, is_unclear }
}

#[test]
fn a_request_only_waits_or_warns_if_the_value_at_a_whole_name_provider_is_unknown() {
    type Row<'r> = (&'r [OmittedFamily], &'r [FamilyAddress], &'r [Saved], &'r [bool], &'r [bool]);
    let with_values = [Empty, Accepted];

    // The provider, the address, the state, whether it is unclear, and whether the request is first.
    let table: [(Row<'_>, FamilyRisk); 7] = [
        ((&[Kept], &ADDRESSES, &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::None),
        ((&PROVIDERS, &[Planned], &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::None),
        ((&PROVIDERS, &[Blocked], &with_values, &BOTH, &BOTH), FamilyRisk::None),
        ((&PROVIDERS, &ADDRESSES, &[Empty, Accepted], &[false], &BOTH), FamilyRisk::None),
        ((&PROVIDERS, &ADDRESSES, &ALL_SAVED, &[false], &[false]), FamilyRisk::None),
        ((&PROVIDERS, &[Undecided], &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::AwaitsDetection),
        ((&PROVIDERS, &[Blocked, Missing], &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::MayBeDeleted),
    ];

    let values = ["2001:db8::1".to_owned()];
    for (omitted, address, saved, is_unclear, is_first) in
        iproduct!(PROVIDERS, ADDRESSES, ALL_SAVED, BOTH, BOTH)
    {
        let applies = |row: &Row<'_>| {
            row.0.contains(&omitted)
                && row.1.contains(&address)
                && row.2.contains(&saved)
                && row.3.contains(&is_unclear)
                && row.4.contains(&is_first)
        };
        let (_, expected) = table.iter().find(|(row, _)| applies(row)).expect("a row applies");

        let other = facts((omitted, address, saved, is_unclear), &values);
        assert_eq!(other.risk(is_first), *expected, "{other:?}, first: {is_first}");
    }
}

#[test]
fn a_family_keeps_what_was_just_sent_or_else_its_saved_address() {
    let values = ["2001:db8::1".to_owned()];
    let sent = ["2001:db8::2".to_owned()];
    for case @ (omitted, _, saved, _) in iproduct!(PROVIDERS, ADDRESSES, ALL_SAVED, BOTH) {
        let keeps = saved == Accepted;

        let other = facts(case, &values);
        let expected = if keeps { &values[..] } else { &[] };
        assert_eq!(other.values_to_keep(None), expected, "{other:?}");
        assert_eq!(other.is_in_request(), keeps && omitted != Kept, "{other:?}");

        assert_eq!(other.values_to_keep(Some(&sent)), sent, "{other:?}");
        assert!(other.values_to_keep(Some(&[])).is_empty(), "{other:?}");
    }
}

#[test]
fn a_replaced_address_is_in_no_request() {
    let values = ["2001:db8::1".to_owned()];
    let other = facts((MayBeDeleted, Replaced, Accepted, false), &values);
    assert_eq!(other.values_to_keep(None), [""; 0]);
}

#[test]
fn a_gone_address_is_only_given_up_if_its_record_gets_no_wrong_one() {
    use GoneAddressAction::{AwaitDetection, Forget, LeaveOut, Repeat};

    // The actions if DNS has nothing, and if it has another address. Without them, nothing is asked.
    let table = [
        (Kept, Aaaa, Undecided, Accepted, None),
        (MayBeDeleted, Aaaa, Missing, Empty, None),
        (MayBeDeleted, Aaaa, Missing, Accepted, Some([Forget, LeaveOut])),
        (MayBeDeleted, A, Missing, Accepted, Some([Forget, LeaveOut])),
        (Reset, Aaaa, Missing, Accepted, Some([Forget, LeaveOut])),
        (Reset, A, Missing, Accepted, None),
        (Reset, A, Undecided, Accepted, Some([Repeat, AwaitDetection])),
    ];

    let values = ["an address".to_owned()];
    for (omitted, rtype, address, saved, expected) in table {
        let other = OtherFamily { rtype, ..facts((omitted, address, saved, false), &values) };
        let answers = [DnsReplacement::Nothing, DnsReplacement::OtherAddress];

        let actions = other.needs_look().then(|| answers.map(|answer| other.after_look(answer)));
        assert_eq!(actions, expected, "{other:?}");
    }
}
