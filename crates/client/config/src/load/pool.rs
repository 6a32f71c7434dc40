//! Checks whether the pool can reach the quorum for the configured records.

use crate::keys::reader::ConfigReader;
use crate::records::record::RecordSettings;
use crate::sources::privacy::AllowedOperators;
use crate::values::diagnostic::Diagnostic;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::quorum::{QuorumRules, VotingRight};
use dynflare_messages::step::{HintStep, setting_name, uses_variables};
use dynflare_net::text::quantity::pluralize;
use dynflare_source::Source;
use std::collections::BTreeSet;

impl ConfigReader<'_> {
    /// Reports a pool that cannot reach the quorum for either address family, or for a family that
    /// a record requires.
    ///
    /// Without records, a pool of witnesses is valid, because nothing is decided.
    pub(super) fn check_pool(
        &mut self,
        pool: &[Source],
        rules: &QuorumRules,
        records: &[RecordSettings],
        allowed: Option<&AllowedOperators>,
    ) {
        let only_witnesses = pool.iter().all(|source| source.vote == VotingRight::Witness);
        if only_witnesses && self.layers.values("records").next().is_none() {
            return;
        }

        let voting_operators = |family: Family| {
            let is_voting = |source: &&Source| {
                source.vote == VotingRight::Full && source.supports_family(family)
            };
            let operators = pool.iter().filter(is_voting).map(|source| source.operator.as_str());
            operators.collect::<BTreeSet<_>>().len()
        };

        let quorum = rules.quorum();
        let max_operators = voting_operators(Family::V4).max(voting_operators(Family::V6));
        if max_operators < quorum {
            let message =
                format!("`quorum` is {quorum}, but `pool` has {}", operator_count(max_operators));
            return self.refuse_pool(message, pool_hint(max_operators, allowed));
        }

        for family in Family::BOTH {
            let operators = voting_operators(family);
            // With `privacy`, a family without votes is reported elsewhere, with a more specific
            // hint.
            if operators >= quorum || (operators == 0 && allowed.is_some()) {
                continue;
            }
            let requires_family = |record: &&RecordSettings| {
                record.family_requirement == FamilyRequirement::Required
                    && record.needs_pool_for(family)
            };
            let Some(record) = records.iter().find(requires_family) else { continue };

            let key = record.shown_key();
            if operators == 0 {
                let hint =
                    format!("add a source that supports {family}; `dynflare sources` lists them");
                self.refuse_pool(
                    format!("`pool` has no trusted source for {family}, which {key} requires"),
                    hint,
                );
            } else {
                let count = operator_count(operators);
                let message = format!(
                    "`quorum` is {quorum}, but `pool` has {count} for {family}, which {key} \
                     requires"
                );
                self.refuse_pool(message, pool_hint(operators, allowed));
            }
        }
    }

    fn refuse_pool(&mut self, message: String, hint: String) {
        let location = self.layers.location("pool").or_else(|| self.layers.location("quorum"));
        let location = location.or_else(|| self.layers.location("panel"));
        self.add(Diagnostic::without_location(message).at(location).with_hint(hint));
    }
}

fn operator_count(operators: usize) -> String {
    match operators {
        0 => "no trusted sources".to_owned(),
        _ => format!("only {}", pluralize(operators, "independent trusted source")),
    }
}

/// The hint for a pool with too few operators.
fn pool_hint(operators: usize, allowed: Option<&AllowedOperators>) -> String {
    let step = |key| HintStep::Setting(key, operators.to_string()).current_words();

    match operators {
        1.. if allowed.is_some() => {
            let [privacy, panel, quorum] = ["privacy", "panel", "quorum"].map(setting_name);
            format!(
                "{privacy} excludes the public IP lookup services; set it to `open`, or remove \
                 {panel} and {quorum}"
            )
        }
        // Only a file can say that a source is trusted.
        0 if uses_variables() => "add IP lookup services; `dynflare sources` lists them".to_owned(),
        0 => "add sources with `trust = \"vote\"`".to_owned(),
        1 => format!(
            "add sources that someone else runs, or {} to trust a single one",
            step("quorum")
        ),
        _ => format!("add sources that someone else runs, or {}", step("panel")),
    }
}
