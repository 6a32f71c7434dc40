//! A user may stop updating the AAAA record of a name at a write-only provider, as with `dynflare
//! set NAME type=A`. Dynflare still knows the old IPv6 address, and repeats it in its requests,
//! because some providers delete a family that is left out. Forgetting the address too early
//! deletes a record that the user wants to keep, and forgetting it too late keeps one that should
//! go.
//!
//! This module decides when a task forgets the address. `remove` and `login` never forget one. A
//! provider *resets* if it gives a family that is left out a placeholder, such as 127.0.0.1.
//!
//! The first row that applies counts:
//!
//! | | the family | its address is forgotten |
//! |---|---|---|
//! | 1 | AAAA that an earlier `set` has kept; the provider resets; now plain `set` | before the update |
//! | 2 | otherwise not configured | never |
//! | 3 | `--keep-records`; the provider resets | never |
//! | 4 | `--keep-records`; or `add`; or an A record that would be reset | after the task |
//! | 5 | otherwise | before the update |

use dynflare_core::record::RecordType;
use dynflare_provider::push::OmittedFamily;

/// When the saved state loses the address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ForgettingTime {
    /// Even the task's own update leaves it out.
    BeforeUpdate,
    /// Only once the task has succeeded.
    AfterTask,
}

/// The command that leaves out a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DroppingCommand {
    Set,
    SetKeepingRecords,
    Add,
}

/// What the family was before the task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EarlierUsage {
    Configured,
    KeptBySet,
    NotConfigured,
}

/// A family that a task leaves out.
#[derive(Clone, Copy, Debug)]
pub(super) struct DroppedFamily {
    pub(super) rtype: RecordType,
    pub(super) usage: EarlierUsage,
    pub(super) command: DroppingCommand,
    pub(super) omitted: OmittedFamily,
}

/// `None` stands for never.
pub(super) fn forgetting_time(family: DroppedFamily) -> Option<ForgettingTime> {
    use DroppingCommand::{Add, Set, SetKeepingRecords};
    use EarlierUsage::{Configured, KeptBySet, NotConfigured};

    let is_reset = family.omitted == OmittedFamily::Reset;
    let gets_wrong_address = family.omitted.gives_wrong_address(family.rtype);

    match (family.usage, family.command) {
        (KeptBySet, Set) if is_reset && !gets_wrong_address => Some(ForgettingTime::BeforeUpdate),
        (KeptBySet | NotConfigured, _) => None,
        // No other client could take over a record that each request resets.
        (Configured, SetKeepingRecords) if is_reset => None,
        // The user first gets the chance to read what happens to the record.
        (Configured, SetKeepingRecords | Add) => Some(ForgettingTime::AfterTask),
        // A task that fails must not leave a wrong address.
        (Configured, Set) if gets_wrong_address => Some(ForgettingTime::AfterTask),
        (Configured, Set) => Some(ForgettingTime::BeforeUpdate),
    }
}

#[cfg(test)]
mod tests {
    use super::DroppingCommand::{Add, Set, SetKeepingRecords};
    use super::EarlierUsage::{Configured, KeptBySet, NotConfigured};
    use super::*;
    use OmittedFamily::{Kept, MayBeDeleted, Reset};
    use RecordType::{A, Aaaa};

    const BEFORE: Option<ForgettingTime> = Some(ForgettingTime::BeforeUpdate);
    const AFTER: Option<ForgettingTime> = Some(ForgettingTime::AfterTask);

    #[test]
    fn every_combination_has_the_time_of_the_table() {
        let columns = [
            (Kept, A),
            (Kept, Aaaa),
            (MayBeDeleted, A),
            (MayBeDeleted, Aaaa),
            (Reset, A),
            (Reset, Aaaa),
        ];
        for (usage, command, expected) in [
            (Configured, Set, [BEFORE, BEFORE, BEFORE, BEFORE, AFTER, BEFORE]),
            (Configured, SetKeepingRecords, [AFTER, AFTER, AFTER, AFTER, None, None]),
            (Configured, Add, [AFTER; 6]),
            (KeptBySet, Set, [None, None, None, None, None, BEFORE]),
            (KeptBySet, SetKeepingRecords, [None; 6]),
            (KeptBySet, Add, [None; 6]),
            (NotConfigured, Set, [None; 6]),
            (NotConfigured, SetKeepingRecords, [None; 6]),
            (NotConfigured, Add, [None; 6]),
        ] {
            let time = |(omitted, rtype)| {
                forgetting_time(DroppedFamily { rtype, usage, command, omitted })
            };
            assert_eq!(columns.map(time), expected, "{usage:?}, {command:?}");
        }
    }
}
