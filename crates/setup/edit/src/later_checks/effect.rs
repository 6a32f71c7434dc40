//! A command such as `dynflare add NAME --quorum 1` uses an option that later checks will lack.
//! That only matters if the option decides something for the record, and if the result would be
//! another one without it.
//!
//! This module decides that for one record and one option:
//!
//! | option | the task uses it if | later checks get another result if |
//! |---|---|---|
//! | `allow`, `deny` | it changes whether an address is accepted | it is used |
//! | `owner` | the provider has marks | it is used |
//! | `pool`, `panel`, `quorum`, `rule` | the record has a vote | the saved vote may differ |
//! | `privacy` | the record has a vote | the saved vote may differ, or has other sources |
//! | `ca_file` | always, because the plan cannot tell | it is used |
//!
//! Another result only contradicts the task if that decides the record's values, or writes its mark.

/// An option that decides what a check writes. Its text is the key of its setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub(super) enum DecidingOption {
    Pool,
    Panel,
    Quorum,
    Rule,
    Allow,
    Deny,
    Privacy,
    Owner,
    CaFile,
}

impl DecidingOption {
    pub(super) fn key(self) -> &'static str {
        self.into()
    }
}

/// What it means for a change that later checks lack an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionEffect {
    /// The change is the same without it.
    Unused,
    /// The change may need it, but later checks keep the result.
    Harmless,
    /// Later checks may write other values, or none.
    Contradicted,
}

/// How the vote of later checks compares with that of the task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LaterVote {
    /// The record does not use the public address.
    NotNeeded,
    Same,
    /// The result is the same, although the pool is not.
    SameFromOtherPool,
    MayDiffer,
}

/// What the task does with the mark of the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MarkUsage {
    Unsupported,
    Read,
    Written,
}

/// What the plan shows about a record.
#[derive(Clone, Copy, Debug)]
pub(super) struct OptionFacts {
    /// Whether the task decides its values: they change, or checks have not written them so far.
    pub(super) is_decided: bool,
    pub(super) needs_allow: bool,
    pub(super) needs_deny: bool,
    pub(super) vote: LaterVote,
    pub(super) mark: MarkUsage,
}

pub(super) fn effect(option: DecidingOption, facts: OptionFacts) -> OptionEffect {
    use DecidingOption::{Allow, CaFile, Deny, Owner, Panel, Pool, Privacy, Quorum, Rule};
    use OptionEffect::{Contradicted, Harmless, Unused};

    let of_other_result = if facts.is_decided { Contradicted } else { Harmless };
    match option {
        Allow if !facts.needs_allow => Unused,
        Deny if !facts.needs_deny => Unused,
        Allow | Deny | CaFile => of_other_result,
        Owner => match facts.mark {
            MarkUsage::Unsupported => Unused,
            MarkUsage::Read => of_other_result,
            MarkUsage::Written => Contradicted,
        },
        Pool | Panel | Quorum | Rule | Privacy => match facts.vote {
            LaterVote::NotNeeded => Unused,
            LaterVote::SameFromOtherPool if option == Privacy => of_other_result,
            LaterVote::Same | LaterVote::SameFromOtherPool => Harmless,
            LaterVote::MayDiffer => of_other_result,
        },
    }
}

#[cfg(test)]
mod tests {
    use super::DecidingOption::{Allow, CaFile, Deny, Owner, Panel, Pool, Privacy, Quorum, Rule};
    use super::OptionEffect::{Contradicted, Harmless, Unused};
    use super::*;
    use strum::VariantArray;

    const PLAIN: OptionFacts = OptionFacts {
        is_decided: true,
        needs_allow: false,
        needs_deny: false,
        vote: LaterVote::NotNeeded,
        mark: MarkUsage::Unsupported,
    };

    #[test]
    fn the_options_are_those_that_a_daemon_reports() {
        let keys: Vec<_> = DecidingOption::VARIANTS.iter().map(|option| option.key()).collect();
        assert_eq!(keys, dynflare_config::DECIDING_SETTINGS);
    }

    #[test]
    fn each_option_has_the_effect_of_the_table() {
        let vote = |vote| OptionFacts { vote, ..PLAIN };
        let mark = |mark| OptionFacts { mark, ..PLAIN };
        let of_vote = [Pool, Panel, Quorum, Rule, Privacy];

        // The effect if the task decides the values, and if it does not.
        let table: [(&[DecidingOption], OptionFacts, [OptionEffect; 2]); 11] = [
            (&[Allow, Deny, Owner], PLAIN, [Unused, Unused]),
            (&[Allow], OptionFacts { needs_allow: true, ..PLAIN }, [Contradicted, Harmless]),
            (&[Deny], OptionFacts { needs_deny: true, ..PLAIN }, [Contradicted, Harmless]),
            (&[CaFile], PLAIN, [Contradicted, Harmless]),
            (&[Owner], mark(MarkUsage::Read), [Contradicted, Harmless]),
            (&[Owner], mark(MarkUsage::Written), [Contradicted, Contradicted]),
            (&of_vote, PLAIN, [Unused, Unused]),
            (&of_vote, vote(LaterVote::Same), [Harmless, Harmless]),
            (&of_vote, vote(LaterVote::MayDiffer), [Contradicted, Harmless]),
            (
                &[Pool, Panel, Quorum, Rule],
                vote(LaterVote::SameFromOtherPool),
                [Harmless, Harmless],
            ),
            (&[Privacy], vote(LaterVote::SameFromOtherPool), [Contradicted, Harmless]),
        ];
        for (options, facts, expected) in table {
            for option in options {
                let effects = [true, false]
                    .map(|is_decided| effect(*option, OptionFacts { is_decided, ..facts }));
                assert_eq!(effects, expected, "{option:?}, {facts:?}");
            }
        }
    }
}
