//! Keeps the published address behind a router that spreads connections over two lines.
//!
//! Each vote then has a random winner. The published address stays if a quorum still reports it in
//! further questions. So fewer false operators than the quorum cannot keep an old address.

use crate::Source;
use crate::detection::counting::OperatorId;
use crate::detection::{Detection, DetectionContext, SourceAnswer};
use dynflare_core::address::Family;
use dynflare_core::quorum::{
    AddressPart, Ballot, Opinion, QuorumOutcome, QuorumTimeouts, VotingRight,
};
use itertools::Itertools;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

/// How long a source has for a further question. A real change waits for it.
const TIME_LIMIT: Duration = Duration::from_secs(1);

/// The search ends after so many answers in a row with another address. With two equal lines, that
/// is one case in 4,096.
const MAX_FRUITLESS_ANSWERS: usize = 12;

impl DetectionContext<'_> {
    /// The result of a vote, or the `published` address if that still works. Without a sign of two
    /// lines, in this vote or earlier, no further source is asked.
    pub async fn prefer_published(
        &self,
        vote: Detection,
        published: &[IpAddr],
        has_two_lines: bool,
    ) -> Detection {
        let opinions: Vec<Opinion> = published.iter().copied().map(Opinion::Address).collect();
        let reported = vote
            .verdict
            .ballots
            .iter()
            .map(|ballot| ballot.opinion)
            .find(|one| opinions.contains(one));
        let Some(kept) = reported.or(opinions.first().copied().filter(|_| has_two_lines)) else {
            return vote;
        };

        let is_contested = match vote.verdict.outcome {
            QuorumOutcome::Agreed(winner @ Opinion::Address(_)) => !opinions.contains(&winner),
            outcome => outcome == QuorumOutcome::Split,
        };
        if !is_contested || self.rules.quorum() == 1 {
            return vote;
        }
        self.find_quorum(&vote, kept).await.unwrap_or(vote)
    }

    /// Asks the operators again until a quorum of them has reported `kept`.
    async fn find_quorum(&self, vote: &Detection, kept: Opinion) -> Option<Detection> {
        let is_kept = |answer: &SourceAnswer| answer.result == Ok(kept);
        let answered = vote.answers.iter().filter(|answer| answer.result.is_ok());
        let mut answers: BTreeMap<OperatorId, SourceAnswer> =
            answered.map(|answer| (self.operator(answer.source), answer.clone())).collect();

        // A wide vote may have enough answers already, and deSEC only allows three requests a
        // minute.
        if let Some(detection) = self.with_result(vote, &answers, kept) {
            return Some(detection);
        }

        let voters = self
            .serving(vote.family)
            .into_iter()
            .filter(|index| self.sources[*index].vote == VotingRight::Full);
        let mut open: Vec<usize> = voters.unique_by(|index| self.operator(*index)).collect();
        let mut fruitless = 0;
        while fruitless < MAX_FRUITLESS_ANSWERS && !open.is_empty() {
            open.retain(|index| !answers.get(&self.operator(*index)).is_some_and(is_kept));
            let new = self.ask_each(&open, vote.family).await?;

            fruitless = if new.iter().any(is_kept) { 0 } else { fruitless + new.len() };
            open = new.iter().map(|answer| answer.source).collect();
            answers.extend(new.into_iter().map(|answer| (self.operator(answer.source), answer)));
            if let Some(detection) = self.with_result(vote, &answers, kept) {
                return Some(detection);
            }
        }
        None
    }

    /// The answers of these sources, without failures.
    async fn ask_each(&self, indices: &[usize], family: Family) -> Option<Vec<SourceAnswer>> {
        let sources: Vec<Source> =
            indices.iter().map(|index| self.sources[*index].clone()).collect();
        let times = QuorumTimeouts { source_timeout: TIME_LIMIT, ..self.rules.times() };
        let rules = self.rules.with_timeouts(times).ok()?;
        let context = DetectionContext { sources: &sources, rules: &rules, ..*self };
        // All are asked at once, because an update waits for the answers.
        let pass = context.ask_in_parallel(family, &[], sources.len()).await;

        let in_pool =
            |answer: SourceAnswer| SourceAnswer { source: indices[answer.source], ..answer };
        Some(pass.answers.into_iter().filter(|answer| answer.result.is_ok()).map(in_pool).collect())
    }

    /// The vote with these answers, if enough independent operators have reported `kept`.
    fn with_result(
        &self,
        vote: &Detection,
        answers: &BTreeMap<OperatorId, SourceAnswer>,
        kept: Opinion,
    ) -> Option<Detection> {
        let ballots: Vec<Ballot> =
            answers.values().filter_map(|answer| self.ballot(answer)).collect();
        let supporters = ballots.iter().filter(|ballot| ballot.opinion == kept).count();
        let (pool, agreed) = (self.pool(vote.family).ok()?, QuorumOutcome::Agreed(kept));
        if supporters < self.rules.quorum()
            || pool.check_independence(agreed, (&ballots, AddressPart::Whole), self.rules) != agreed
        {
            return None;
        }

        let answers = answers.values().cloned().collect();
        let mut detection = Detection {
            answers,
            is_overruled: vote.verdict.outcome.agreed().is_some(),
            ..vote.clone()
        };
        (detection.verdict.outcome, detection.verdict.ballots) = (agreed, ballots);
        Some(detection)
    }
}
