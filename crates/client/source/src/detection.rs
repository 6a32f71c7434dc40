//! Runs one [`QuorumVote`] in real time over real sources.
//!
//! Each source is asked in a task of its own: sources answer in parallel, and a panic counts as a
//! failure of that source only. [`QuorumVote`] decides which source to ask next, and
//! [`check_address`] which addresses are accepted.

mod two_lines;

use crate::failure::{unavailable, unexpected};
use crate::filters::AddressFilters;
use crate::interface::current_source_address;
use crate::refusal::refusal_fault;
use crate::{AnswerDetails, SharedRiskGroup, Source, SourceError, SourceQuestion, time_limits};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::{
    AddressPart, AddressRefusal, Ballot, OperatorGroups, Opinion, Pool, PoolError, QuorumAction,
    QuorumEvent, QuorumOutcome, QuorumRules, QuorumVote, SourceCandidate, Verdict, VotingRight,
    check_address, count_votes_for_part,
};
use dynflare_net::{
    ConnectionLog, ConnectionRoute, NetError, Network, RequestEffect, RequestPhase, SocketBinding,
    is_unanswered_lookup, local_address,
};
use itertools::Itertools;
use std::collections::VecDeque;
use std::net::IpAddr;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::task::{self, AbortHandle, JoinError, JoinSet};
use tokio::time::Instant;

/// Extra time that [`DetectionContext::ask_all`] waits after the timeout of a source, so that the
/// source's own error message is reported instead of "did not answer in time".
const GRACE: Duration = Duration::from_millis(250);

/// Everything a detection needs except the address family and the random seed.
#[derive(Clone, Copy, Debug)]
pub struct DetectionContext<'a> {
    /// The sources to choose from.
    pub sources: &'a [Source],
    /// How many sources must agree, and how long to wait for them.
    pub rules: &'a QuorumRules,
    /// Which addresses are accepted.
    pub filters: &'a AddressFilters,
    /// Network settings and the socket binding of the uplink.
    pub network: &'a Network,
}

/// The result of a detection for one address family. Sources are identified by their index in
/// [`DetectionContext::sources`].
#[derive(Clone, Debug)]
pub struct Detection {
    /// The family that was detected.
    pub family: Family,
    /// The outcome of the vote.
    pub verdict: Verdict,
    /// The answers in the order of arrival, then the sources that timed out. Sources whose answer
    /// was no longer needed are missing.
    pub answers: Vec<SourceAnswer>,
    /// How long the detection took.
    pub duration: Duration,
    /// Whether another address has won the vote, but the published one had a quorum in further
    /// questions.
    pub is_overruled: bool,
}

/// The answer of one source.
#[derive(Clone, Debug)]
pub struct SourceAnswer {
    /// Index in [`DetectionContext::sources`].
    pub source: usize,
    /// The opinion of the source, or the reason for its failure.
    pub result: Result<Opinion, SourceError>,
    /// How long the answer took.
    pub duration: Duration,
    /// Additional information from the source.
    pub details: AnswerDetails,
}

impl SourceAnswer {
    fn has_no_route(&self) -> bool {
        self.result.as_ref().is_err_and(|failure| failure.no_route)
    }

    fn is_unresolved(&self) -> bool {
        self.result.as_ref().is_err_and(|failure| is_unanswered_lookup(&failure.fault))
    }
}

impl Detection {
    /// Whether detection failed because this machine has no route for the family: every source that
    /// was asked reported that.
    pub fn has_no_route(&self) -> bool {
        !self.answers.is_empty() && self.answers.iter().all(SourceAnswer::has_no_route)
    }

    /// Replaces an address by another one of the same machine, in the result and in all answers.
    pub fn replace_address(&mut self, old: IpAddr, new: IpAddr) {
        let answers = self.answers.iter_mut().filter_map(|answer| answer.result.as_mut().ok());
        let ballots = self.verdict.ballots.iter_mut().map(|ballot| &mut ballot.opinion);
        let outcome = match &mut self.verdict.outcome {
            QuorumOutcome::Agreed(opinion) => Some(opinion),
            QuorumOutcome::Split | QuorumOutcome::TooFew | QuorumOutcome::Unknown => None,
        };
        for opinion in answers
            .chain(ballots)
            .chain(outcome)
            .filter(|opinion| **opinion == Opinion::Address(old))
        {
            *opinion = Opinion::Address(new);
        }
    }
}

impl DetectionContext<'_> {
    /// Checks that enough sources serve the family to reach the quorum.
    pub fn check_source_count(&self, family: Family) -> Result<(), PoolError> {
        self.pool(family).map(drop)
    }

    /// Asks a panel of sources, drawn with `seed`, until each of these parts of the address is
    /// decided. Without parts, the vote is on the whole address.
    pub async fn detect_parts(
        &self,
        family: Family,
        parts: &[AddressPart],
        seed: u64,
    ) -> Result<Detection, PoolError> {
        let mut vote =
            QuorumVote::new(self.pool(family)?, *self.rules, seed).with_address_parts(parts);
        let mut run = DetectionRun::new(*self, family).await;
        let mut wake = Duration::ZERO;
        let mut event = QuorumEvent::Start;
        loop {
            for question in &run.running {
                vote.set_extra_time(question.candidate, question.log.extra_time());
            }
            // The last sources may need no name. They tell a broken resolver from a dead line.
            if run.answers.last().is_some_and(SourceAnswer::is_unresolved) {
                vote.wait_for_an_answer();
            }

            for action in vote.handle_event(run.start.elapsed(), event) {
                match action {
                    QuorumAction::Ask(candidate) => run.ask(candidate),
                    QuorumAction::WakeAt(time) => wake = time,
                    QuorumAction::Drop(candidate) => run.drop(candidate),
                    QuorumAction::Decided(verdict) => return Ok(run.finish(verdict)),
                }
            }
            event = run.next(wake).await;
        }
    }

    /// Asks every source that serves the family once and waits for all of them. Used to show every
    /// answer.
    pub async fn ask_all(&self, family: Family) -> Detection {
        self.ask_all_for_parts(family, &[]).await
    }

    /// Like [`Self::ask_all`], and also counts the votes on these parts of the address.
    pub async fn ask_all_for_parts(&self, family: Family, parts: &[AddressPart]) -> Detection {
        let mut run = DetectionRun::new(*self, family).await;
        for candidate in 0..run.source_indexes.len() {
            run.ask(candidate);
        }

        let limit = self.rules.times().source_timeout.saturating_add(GRACE);
        while let Some(end) =
            run.running.iter().map(|question| limit + question.log.extra_time()).max()
            && run.start.elapsed() < end
        {
            run.next(end).await;
        }
        let late: Vec<usize> = run.running.iter().map(|running| running.candidate).collect();
        for candidate in &late {
            run.drop(*candidate);
        }
        let verdict = run.count(parts, late);
        run.finish(verdict)
    }

    fn serving(&self, family: Family) -> Vec<usize> {
        self.sources.iter().positions(|source| source.supports_family(family)).collect()
    }

    /// The sources that serve the family, as candidates.
    fn pool(&self, family: Family) -> Result<Pool, PoolError> {
        let source_indexes = self.serving(family);
        let candidates = source_indexes.iter().map(|index| self.candidate(*index)).collect();
        let limits = SharedRiskGroup::ALL.map(|group| group.max_panel_members(self.rules));
        let priorities =
            source_indexes.iter().map(|index| self.sources[*index].priority(family)).collect();
        Ok(Pool::new(candidates, &limits, self.rules)?.with_priorities(priorities))
    }

    fn candidate(&self, index: usize) -> SourceCandidate {
        let source = &self.sources[index];
        let groups =
            source.groups.iter().fold(OperatorGroups::NONE, |set, group| set.with(group.number()));
        SourceCandidate { operator: self.operator(index), vote: source.vote, groups }
    }

    /// Identifies an operator by the index of its first source.
    fn operator(&self, index: usize) -> usize {
        let operator = &self.sources[index].operator;
        self.sources.iter().position(|other| other.operator == *operator).unwrap_or(index)
    }
}

/// The state of one running detection.
struct DetectionRun<'a> {
    context: DetectionContext<'a>,
    family: Family,
    route: ConnectionRoute,
    /// Index among all sources, for each candidate.
    source_indexes: Vec<usize>,
    start: Instant,
    tasks: JoinSet<TaskOutcome>,
    running: Vec<PendingQuestion>,
    /// The failures of candidates that were not asked, until the vote has received them.
    skipped: VecDeque<QuorumEvent>,
    /// The failures of the candidates that are no longer waited for. Only those that were late are
    /// reported.
    dropped: Vec<SourceAnswer>,
    answers: Vec<SourceAnswer>,
}

type TaskOutcome = (Result<Opinion, SourceError>, AnswerDetails);

struct PendingQuestion {
    candidate: usize,
    task: AbortHandle,
    since: Instant,
    log: ConnectionLog,
}

impl<'a> DetectionRun<'a> {
    async fn new(context: DetectionContext<'a>, family: Family) -> Self {
        let route = route(family, context.network.socket_binding()).await;
        Self {
            context,
            family,
            route,
            source_indexes: context.serving(family),
            start: Instant::now(),
            tasks: JoinSet::new(),
            running: Vec::new(),
            skipped: VecDeque::new(),
            dropped: Vec::new(),
            answers: Vec::new(),
        }
    }

    fn source(&self, candidate: usize) -> &'a Source {
        &self.context.sources[self.source_indexes[candidate]]
    }

    fn ask(&mut self, candidate: usize) {
        let source = self.source(candidate).clone();
        if is_out_of_reach(&source, self.family, self.route)
            || (self.has_no_route() && source.is_remote())
        {
            return self.skip(candidate);
        }

        let log = time_limits::connection_log(self.context.rules.times());
        let network = self.context.network.with_connection_log(log.clone());
        let (family, route) = (self.family, self.route);
        let timeout = self.context.rules.times().source_timeout;
        let filters = self.context.filters.clone();
        let question = async move {
            let network = &network;
            let filters = &filters;
            let details = Mutex::default();
            let result = source
                .ask(SourceQuestion { family, route, network, timeout, filters, details: &details })
                .await;
            (result, details.into_inner().unwrap_or_else(PoisonError::into_inner))
        };
        let task = self.tasks.spawn(question);
        self.running.push(PendingQuestion { candidate, task, since: Instant::now(), log });
    }

    /// Notes at once that there is no route to a candidate.
    fn skip(&mut self, candidate: usize) {
        let fault = unavailable(format!("not asked: no {} route to the Internet", self.family));
        let failure = Err(SourceError::unroutable(fault));
        let event = self.note_answer(candidate, Instant::now(), failure, AnswerDetails::default());
        self.skipped.push_back(event);
    }

    /// Whether enough sources for a quorum have answered and all of them found no route. The
    /// remaining sources are then not asked, which saves their DNS lookups.
    fn has_no_route(&self) -> bool {
        self.answers.len() - self.skipped.len() >= self.context.rules.quorum()
            && self.answers.iter().all(SourceAnswer::has_no_route)
    }

    /// Stops waiting for a candidate.
    fn drop(&mut self, candidate: usize) {
        let Some(index) = self.running.iter().position(|running| running.candidate == candidate)
        else {
            return;
        };
        let PendingQuestion { task, since, log, .. } = self.running.swap_remove(index);
        task.abort();

        // Many routers silently drop packets from an address that only works in the local network.
        let was_connecting = log.unresolved_name().is_none() && log.server().is_none();
        let no_route =
            was_connecting && self.source(candidate).is_built_in() && self.route.has_local_source();

        let duration = since.elapsed();
        let result =
            Err(SourceError { fault: late_fault(duration, log.unfinished_phase()), no_route });
        let source = self.source_indexes[candidate];
        let details = AnswerDetails::default();
        self.dropped.push(SourceAnswer { source, result, duration, details });
    }

    /// Waits for the next answer, at most until `wake`.
    async fn next(&mut self, wake: Duration) -> QuorumEvent {
        if let Some(event) = self.skipped.pop_front() {
            return event;
        }

        let wake = self.start + wake;
        loop {
            let ended = tokio::select! {
                // Handle an answer that has arrived even if the time is up as well.
                biased;
                Some(ended) = self.tasks.join_next_with_id() => ended,
                () = tokio::time::sleep_until(wake) => return QuorumEvent::Tick,
            };
            if let Some(event) = self.note_ended_task(ended) {
                return event;
            }
        }
    }

    /// Stores the answer of a task. Returns `None` if its candidate was dropped.
    fn note_ended_task(
        &mut self,
        ended: Result<(task::Id, TaskOutcome), JoinError>,
    ) -> Option<QuorumEvent> {
        let (id, (result, mut details)) = ended.unwrap_or_else(|error| {
            (error.id(), (Err(panic_fault(error).into()), AnswerDetails::default()))
        });

        let index = self.running.iter().position(|running| running.task.id() == id)?;
        let PendingQuestion { candidate, since, log, .. } = self.running.swap_remove(index);

        details.server = log.server();
        details.local_address = log.local_address();
        Some(self.note_answer(candidate, since, result, details))
    }

    /// Explains why an address is rejected, in the words of the source if it has a specific
    /// explanation.
    fn refusal_fault(&self, candidate: usize, address: IpAddr, refusal: AddressRefusal) -> Fault {
        let explained = match refusal {
            AddressRefusal::Special(special) => {
                self.source(candidate).engine.explain_address_refusal(address, special)
            }
            AddressRefusal::Denied(_) => None,
        };
        explained.unwrap_or_else(|| refusal_fault(address, refusal))
    }

    /// Stores the answer of a candidate after checking that its address is acceptable.
    fn note_answer(
        &mut self,
        candidate: usize,
        since: Instant,
        mut result: Result<Opinion, SourceError>,
        mut details: AnswerDetails,
    ) -> QuorumEvent {
        let AddressFilters { allow, deny } = self.context.filters;
        if let Ok(Opinion::Address(address)) = result
            && let Err(refusal) = check_address(address, allow, deny)
        {
            details.is_refused = true;
            result = Err(self.refusal_fault(candidate, address, refusal).into());
        }
        let event = match result {
            Ok(opinion) => QuorumEvent::Answered { candidate, opinion },
            Err(_) => QuorumEvent::Failed { candidate },
        };
        let source = self.source_indexes[candidate];
        self.answers.push(SourceAnswer { source, result, duration: since.elapsed(), details });
        event
    }

    /// The verdict after all sources were asked.
    fn count(&self, parts: &[AddressPart], late: Vec<usize>) -> Verdict {
        let rules = self.context.rules;
        let index = |answer: &SourceAnswer| {
            self.source_indexes.iter().position(|source| *source == answer.source)
        };
        let can_vote =
            |answer: &&SourceAnswer| self.context.sources[answer.source].vote == VotingRight::Full;
        let ballots: Vec<Ballot> = (self.answers.iter().filter(can_vote))
            .filter_map(|answer| {
                let operator = self.context.operator(answer.source);
                Some(Ballot {
                    source: index(answer)?,
                    operator,
                    opinion: *answer.result.as_ref().ok()?,
                })
            })
            .collect();
        // With a panel of one, the sources are a fallback chain: the first one that answered
        // decides.
        let decisive: Vec<Ballot> = match rules.panel_size() {
            1 => ballots.iter().min_by_key(|ballot| ballot.source).copied().into_iter().collect(),
            _ => ballots.clone(),
        };
        // The same rules apply as for a panel.
        let pool = self.context.pool(self.family);
        let outcome = |part| match (&pool, count_votes_for_part(&decisive, part, rules)) {
            (Ok(pool), outcome) => pool.check_independence(outcome, (&decisive, part), rules),
            (Err(_), QuorumOutcome::Agreed(_)) => QuorumOutcome::TooFew,
            (Err(_), outcome) => outcome,
        };
        let network = |part: &AddressPart| match part {
            AddressPart::Whole => None,
            AddressPart::Network(length) => Some((*length, outcome(*part))),
        };
        let failed = self.answers.iter().filter(|answer| answer.result.is_err()).filter_map(index);
        Verdict {
            outcome: outcome(AddressPart::Whole),
            networks: parts.iter().filter_map(network).collect(),
            quorum: rules.quorum(),
            panel: rules.panel_size(),
            failed: failed.collect(),
            late,
            dropped: Vec::new(),
            ballots,
        }
    }

    /// Adds a failure for each source that timed out, and converts candidate numbers to indexes
    /// among all sources.
    fn finish(mut self, mut verdict: Verdict) -> Detection {
        for ballot in &mut verdict.ballots {
            ballot.source = self.source_indexes[ballot.source];
        }
        for candidate in
            [&mut verdict.failed, &mut verdict.late, &mut verdict.dropped].into_iter().flatten()
        {
            *candidate = self.source_indexes[*candidate];
        }

        self.dropped.retain(|answer| verdict.late.contains(&answer.source));
        self.answers.extend(self.dropped);

        // A service that is down must not hide that there is no route.
        if self.answers.iter().all(|answer| answer.result.is_err())
            && self.answers.iter().any(SourceAnswer::has_no_route)
            && !local_address::is_available(self.family, self.route.binding)
        {
            for failure in self.answers.iter_mut().filter_map(|answer| answer.result.as_mut().err())
            {
                failure.no_route = true;
            }
        }

        Detection {
            family: self.family,
            verdict,
            answers: self.answers,
            duration: self.start.elapsed(),
            is_overruled: false,
        }
    }
}

/// The route for all questions of a detection. The IPv6 source address is chosen once, because the
/// kernel may switch to another temporary address between two questions.
pub async fn route(family: Family, binding: SocketBinding) -> ConnectionRoute {
    let mut route = system_route(family, binding);
    if let Some(source) = route.source_address {
        route.source_address = Some(current_source_address(source).await);
    }
    route
}

/// The route with the IPv6 source address that the system selects, which may have a stale prefix.
pub fn system_route(family: Family, binding: SocketBinding) -> ConnectionRoute {
    let source_address =
        if family == Family::V6 { local_address::for_internet(family, binding) } else { None };
    ConnectionRoute { source_address, binding, ..ConnectionRoute::for_family(family) }
}

/// Whether a public service would be asked over IPv6 without a route. Even looking up its name is
/// then a waste of traffic.
pub fn is_out_of_reach(source: &Source, family: Family, route: ConnectionRoute) -> bool {
    family == Family::V6 && route.source_address.is_none() && source.is_built_in()
}

/// The failure of a source that has not answered in this time.
fn late_fault(duration: Duration, unfinished_phase: Option<(String, RequestPhase)>) -> Fault {
    // A source that was asked just before the deadline says nothing about the name servers or the
    // network.
    let after = Duration::from_secs((duration + GRACE).as_secs());
    match unfinished_phase.filter(|_| !after.is_zero()) {
        Some((to, phase)) => {
            NetError::TimedOut { to, phase, after }.into_fault(RequestEffect::Read)
        }
        None => unavailable("did not answer in time"),
    }
}

fn panic_fault(error: JoinError) -> Fault {
    let fault = unexpected("internal error while querying this source");
    let Ok(panic) = error.try_into_panic() else { return fault };
    let message = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    Fault { said: message.or_else(|| panic.downcast_ref::<String>().cloned()), ..fault }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::quorum::{QuorumTimeouts, VotingRule};
    use dynflare_net::NetworkSettings;
    use std::collections::BTreeSet;

    /// The sources that are asked first if the whole panel of the default pool is asked at once.
    fn drawn(family: Family, panel: usize, seed: u64) -> Vec<Source> {
        let sources = Source::default_pool();
        let times = QuorumTimeouts { hedge: Duration::ZERO, ..QuorumTimeouts::default() };
        let rules = QuorumRules::new(Some(panel), None, VotingRule::Majority)
            .and_then(|rules| rules.with_timeouts(times));
        let (rules, filters) = (rules.expect("rules"), AddressFilters::default());
        let network = Network::new(NetworkSettings::default());
        let context = DetectionContext {
            sources: &sources,
            rules: &rules,
            filters: &filters,
            network: &network,
        };
        let pool = context.pool(family).expect("a pool");
        let candidates = context.serving(family);
        let actions =
            QuorumVote::new(pool, rules, seed).handle_event(Duration::ZERO, QuorumEvent::Start);
        let drawn_sources = actions.into_iter().filter_map(|action| match action {
            QuorumAction::Ask(candidate) => Some(sources[candidates[candidate]].clone()),
            QuorumAction::WakeAt(_) | QuorumAction::Drop(_) | QuorumAction::Decided(_) => None,
        });
        drawn_sources.collect()
    }

    #[test]
    fn any_panel_of_five_is_complete_and_no_group_has_a_majority() {
        for family in Family::BOTH {
            let mut operators = BTreeSet::new();
            for seed in 0..500 {
                let panel = drawn(family, 5, seed);
                assert_eq!(panel.len(), 5, "{family}, seed {seed}");
                for group in SharedRiskGroup::ALL {
                    assert!(
                        panel.iter().filter(|source| source.groups.contains(&group)).count() <= 2,
                        "{group:?}"
                    );
                }
                operators.extend(panel.into_iter().map(|source| source.operator));
            }
            let all: BTreeSet<_> = Source::default_pool()
                .into_iter()
                .filter(|s| s.supports_family(family))
                .map(|s| s.operator)
                .collect();
            assert_eq!(operators, all, "every operator is drawn");
        }
    }

    #[test]
    fn a_panel_of_three_has_sources_that_can_reach_a_quorum() {
        for family in Family::BOTH {
            for seed in 0..500 {
                assert!(drawn(family, 3, seed).len() >= 2, "{family}, seed {seed}");
            }
        }
    }
}
