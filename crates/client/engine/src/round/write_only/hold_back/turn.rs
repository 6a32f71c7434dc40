//! The A and AAAA records of a name share one request, but only one of them may have to wait. For
//! example, AAAA has just failed, and then the IPv4 address changes.
//!
//! This module decides when each update of a name goes out:
//!
//! | the update | the other family | it goes out |
//! |---|---|---|
//! | waits, but may be outdated and does no harm | is ready | now, in that request |
//! | waits | | after its wait |
//! | may be refused again | goes out, and only one request is allowed | in the next round |
//! | is ready | | now |
//!
//! The first row is a waiting update's only way into a request. The last two rows then apply to it,
//! too.

use dynflare_core::failure::suspension::waits::{Wait, WaitReason};

/// What is known about an update that a record needs.
#[derive(Clone, Copy, Debug)]
pub(super) struct UpdateFacts {
    /// Its wait, from `waits.rs`.
    pub(super) wait: Option<Wait>,
    /// Whether DNS is asked first, because it may show that the last request was applied.
    pub(super) awaits_look: bool,
    pub(super) last_failure: LastFailure,
    /// Whether the provider may have applied the last request.
    pub(super) is_unclear: bool,
}

/// How the last update of a record has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LastFailure {
    /// It has not failed.
    None,
    /// The record itself may have caused the failure, so it could make another request fail.
    MayBeOwnFault,
    /// The provider or the account has caused it.
    OtherCause,
}

/// How a provider takes the two families of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RequestRules {
    /// Each has its own request.
    EachFamilyAlone,
    /// They can share a request, or have one each.
    FamiliesTogether,
    /// They must share a request, because a second one would come too soon.
    OneRequestPerName,
}

/// When an update goes out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UpdateTurn {
    Now,
    /// After its wait, or after the look at DNS.
    AfterWait,
    /// In a round in which it cannot make the other family fail.
    NextRound,
}

/// The turn of an update. `of_name` are all updates of its name, including this one.
pub(super) fn decide(
    update: &UpdateFacts,
    of_name: &[UpdateFacts],
    rules: RequestRules,
) -> UpdateTurn {
    let has_shared_request =
        rules != RequestRules::EachFamilyAlone && of_name.iter().any(UpdateFacts::is_ready);
    let can_go = |one: &UpdateFacts| one.is_ready() || (has_shared_request && one.should_join());
    if !can_go(update) {
        return UpdateTurn::AfterWait;
    }

    let endangers_other_family = rules == RequestRules::OneRequestPerName
        && update.may_be_refused()
        && of_name.iter().any(|other| can_go(other) && !other.may_be_refused());
    if endangers_other_family { UpdateTurn::NextRound } else { UpdateTurn::Now }
}

impl UpdateFacts {
    /// Whether it needs no other update to go out.
    pub(super) fn is_ready(&self) -> bool {
        self.wait.is_none() && !self.awaits_look
    }

    /// Whether it should share the request of the other family, which might otherwise bring back
    /// its old address. That only overrides Dynflare's own wait, and never the provider's.
    fn should_join(&self) -> bool {
        let is_own_wait = self.wait.is_none_or(|wait| wait.reason() == Some(WaitReason::Failure));
        is_own_wait && (self.is_unclear || self.last_failure == LastFailure::OtherCause)
    }

    fn may_be_refused(&self) -> bool {
        self.last_failure == LastFailure::MayBeOwnFault
    }
}

#[cfg(test)]
mod tests {
    use super::RequestRules::{EachFamilyAlone, FamiliesTogether, OneRequestPerName};
    use super::UpdateTurn::{AfterWait, NextRound, Now};
    use super::*;
    use dynflare_core::Timestamp;
    use std::time::Duration;

    const READY: UpdateFacts = UpdateFacts {
        wait: None,
        awaits_look: false,
        last_failure: LastFailure::None,
        is_unclear: false,
    };
    const RETRY: UpdateFacts = UpdateFacts { last_failure: LastFailure::MayBeOwnFault, ..READY };
    const AFTER_OUTAGE: UpdateFacts =
        UpdateFacts { last_failure: LastFailure::OtherCause, ..READY };
    const UNCLEAR: UpdateFacts = UpdateFacts { awaits_look: true, is_unclear: true, ..READY };

    fn waiting(reason: WaitReason, update: UpdateFacts) -> UpdateFacts {
        UpdateFacts {
            wait: Some(Wait::Timed {
                until: Timestamp::from_secs(60),
                remaining: Duration::from_mins(1),
                reason,
            }),
            ..update
        }
    }

    fn paused(update: UpdateFacts) -> UpdateFacts {
        waiting(WaitReason::Failure, update)
    }

    #[track_caller]
    fn expect_turns(rules: RequestRules, updates: &[UpdateFacts], expected: &[UpdateTurn]) {
        let turns: Vec<_> = updates.iter().map(|update| decide(update, updates, rules)).collect();
        assert_eq!(turns, expected, "{rules:?}: {updates:?}");
    }

    #[test]
    fn an_update_alone_only_depends_on_its_wait() {
        for rules in [EachFamilyAlone, FamiliesTogether, OneRequestPerName] {
            for update in [READY, RETRY, AFTER_OUTAGE] {
                expect_turns(rules, &[update], &[Now]);
                expect_turns(rules, &[paused(update)], &[AfterWait]);
            }
            expect_turns(rules, &[UNCLEAR], &[AfterWait]);
        }
    }

    #[test]
    fn a_harmless_or_unclear_update_joins_the_request_of_the_other_family() {
        for update in [paused(AFTER_OUTAGE), UNCLEAR, paused(UNCLEAR)] {
            expect_turns(FamiliesTogether, &[READY, update], &[Now, Now]);
            expect_turns(OneRequestPerName, &[READY, update], &[Now, Now]);
            expect_turns(EachFamilyAlone, &[READY, update], &[Now, AfterWait]);
            expect_turns(FamiliesTogether, &[update, update], &[AfterWait, AfterWait]);
        }
    }

    #[test]
    fn a_refused_update_and_one_that_the_provider_delays_do_not_join() {
        for update in [
            paused(RETRY),
            // The failure of another record pauses it.
            paused(READY),
            waiting(WaitReason::Requested, AFTER_OUTAGE),
            waiting(WaitReason::MinimumInterval, UNCLEAR),
            UpdateFacts { wait: Some(Wait::ForUser), ..AFTER_OUTAGE },
        ] {
            expect_turns(FamiliesTogether, &[READY, update], &[Now, AfterWait]);
        }
    }

    #[test]
    fn a_retry_stays_out_of_the_only_request_of_a_family_that_works() {
        expect_turns(OneRequestPerName, &[READY, RETRY], &[Now, NextRound]);
        expect_turns(OneRequestPerName, &[paused(AFTER_OUTAGE), RETRY], &[Now, NextRound]);

        let unclear_retry = paused(UpdateFacts { is_unclear: true, ..RETRY });
        expect_turns(OneRequestPerName, &[READY, unclear_retry], &[Now, NextRound]);

        expect_turns(OneRequestPerName, &[RETRY, RETRY], &[Now, Now]);
        expect_turns(OneRequestPerName, &[paused(READY), RETRY], &[AfterWait, Now]);
        expect_turns(FamiliesTogether, &[READY, RETRY], &[Now, Now]);
    }
}
