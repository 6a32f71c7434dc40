//! When a source is asked, based on its results in earlier rounds.

use crate::Source;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::quorum::breaker::{SourceBreakers, SourcePriority};

impl Source {
    /// Sets the priority of each source from the circuit breakers.
    #[must_use]
    pub fn assign_priorities(
        mut sources: Vec<Self>,
        breakers: &SourceBreakers,
        now: Timestamp,
    ) -> Vec<Self> {
        let names: Vec<(&str, &str)> =
            sources.iter().map(|source| (&*source.id, &*source.operator)).collect();
        let [v4, v6] = Family::BOTH.map(|family| breakers.priorities(&names, family, now));
        for (source, priorities) in sources.iter_mut().zip(v4.into_iter().zip(v6)) {
            source.priorities = priorities.into();
        }
        sources
    }

    /// The priority of the source for this family.
    pub fn priority(&self, family: Family) -> SourcePriority {
        let [v4, v6] = self.priorities;
        if family == Family::V4 { v4 } else { v6 }
    }
}
