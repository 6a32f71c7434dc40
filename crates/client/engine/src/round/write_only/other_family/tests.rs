//! Each row of a table stands for all facts that match it, and the first match counts. So every
//! combination of facts has an expected result.

use super::FamilyAddress::{Blocked, Missing, Planned, Undecided};
use super::{FamilyAddress, FamilyRisk, OtherFamily};
use Saved::{Accepted, Empty, Nothing};
use dynflare_provider::push::PushFamilyScope::{self, BothFamilies, OneFamily, WholeName};
use itertools::iproduct;

/// What the state has for the other family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Saved {
    Nothing,
    /// The record was deleted, or is gone.
    Empty,
    Accepted,
}

const SCOPES: [PushFamilyScope; 3] = [OneFamily, BothFamilies, WholeName];
const KEEPING: [PushFamilyScope; 2] = [OneFamily, BothFamilies];
const ADDRESSES: [FamilyAddress; 4] = [Planned, Blocked, Undecided, Missing];
const ALL_SAVED: [Saved; 3] = [Nothing, Empty, Accepted];
const BOTH: [bool; 2] = [false, true];

fn facts(
    (scope, address, saved, is_unclear): (PushFamilyScope, FamilyAddress, Saved, bool),
    values: &[String],
) -> OtherFamily<'_> {
    let saved = match saved {
        Nothing => None,
        Empty => Some(&[][..]),
        Accepted => Some(values),
    };
    OtherFamily { scope, address, saved, is_unclear }
}

#[test]
fn a_request_only_waits_or_warns_if_the_value_at_a_whole_name_provider_is_unknown() {
    type Row<'r> =
        (&'r [PushFamilyScope], &'r [FamilyAddress], &'r [Saved], &'r [bool], &'r [bool]);
    let with_values = [Empty, Accepted];

    // The scope, the address, the state, whether it is unclear, and whether the request is first.
    let table: [(Row<'_>, FamilyRisk); 7] = [
        ((&KEEPING, &ADDRESSES, &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::None),
        ((&SCOPES, &[Planned], &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::None),
        ((&SCOPES, &[Blocked], &with_values, &BOTH, &BOTH), FamilyRisk::None),
        ((&SCOPES, &ADDRESSES, &[Empty, Accepted], &[false], &BOTH), FamilyRisk::None),
        ((&SCOPES, &ADDRESSES, &ALL_SAVED, &[false], &[false]), FamilyRisk::None),
        ((&SCOPES, &[Undecided], &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::AwaitsDetection),
        ((&SCOPES, &[Blocked, Missing], &ALL_SAVED, &BOTH, &BOTH), FamilyRisk::MayBeDeleted),
    ];

    let values = ["2001:db8::1".to_owned()];
    for (scope, address, saved, is_unclear, is_first) in
        iproduct!(SCOPES, ADDRESSES, ALL_SAVED, BOTH, BOTH)
    {
        let applies = |row: &Row<'_>| {
            row.0.contains(&scope)
                && row.1.contains(&address)
                && row.2.contains(&saved)
                && row.3.contains(&is_unclear)
                && row.4.contains(&is_first)
        };
        let (_, expected) = table.iter().find(|(row, _)| applies(row)).expect("a row applies");

        let other = facts((scope, address, saved, is_unclear), &values);
        assert_eq!(other.risk(is_first), *expected, "{other:?}, first: {is_first}");
    }
}

#[test]
fn a_family_keeps_what_was_just_sent_or_else_its_saved_address() {
    let values = ["2001:db8::1".to_owned()];
    let sent = ["2001:db8::2".to_owned()];
    for case @ (scope, _, saved, _) in iproduct!(SCOPES, ADDRESSES, ALL_SAVED, BOTH) {
        let keeps = saved == Accepted;

        let other = facts(case, &values);
        let expected = if keeps { &values[..] } else { &[] };
        assert_eq!(other.values_to_keep(None), expected, "{other:?}");
        assert_eq!(other.is_in_request(), keeps && scope == WholeName, "{other:?}");

        assert_eq!(other.values_to_keep(Some(&sent)), sent, "{other:?}");
        assert!(other.values_to_keep(Some(&[])).is_empty(), "{other:?}");
    }
}
