//! Sends the questions of a detection, and collects the answers. It counts no votes.
//!
//! Each source is asked in a task of its own: sources answer in parallel, and a panic counts as a
//! failure of that source only. An address that [`check_address`] refuses is a failure, too.

use crate::detection::{Detection, DetectionContext, SourceAnswer, is_out_of_reach, route};
use crate::failure::{unavailable, unexpected};
use crate::filters::AddressFilters;
use crate::refusal::refusal_fault;
use crate::{AnswerDetails, Source, SourceError, SourceQuestion, time_limits};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::{AddressRefusal, Opinion, QuorumEvent, Verdict, check_address};
use dynflare_net::connection::local_address;
use dynflare_net::{ConnectionLog, ConnectionRoute, NetError, RequestEffect, RequestPhase};
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::net::IpAddr;
use std::time::Duration;
use tokio::task::{self, AbortHandle, JoinError, JoinSet};
use tokio::time::Instant;

/// Extra time that [`DetectionContext::ask_all`] waits after the timeout of a source, so that the
/// source's own error message is reported instead of "did not answer in time".
const GRACE: Duration = Duration::from_millis(250);

/// The state of one running detection.
pub(super) struct DetectionRun<'a> {
    context: DetectionContext<'a>,
    family: Family,
    route: ConnectionRoute,
    start: Instant,
    tasks: JoinSet<TaskOutcome>,
    running: Vec<PendingQuestion>,
    /// The failures of sources that were not asked, until the vote has received them.
    skipped: VecDeque<QuorumEvent>,
    /// The failures of the sources that are no longer waited for. Only those that were late are
    /// reported.
    dropped: Vec<SourceAnswer>,
    answers: Vec<SourceAnswer>,
}

type TaskOutcome = (Result<Opinion, SourceError>, AnswerDetails);

struct PendingQuestion {
    source: usize,
    task: AbortHandle,
    since: Instant,
    log: ConnectionLog,
}

impl<'a> DetectionRun<'a> {
    pub(super) async fn new(context: DetectionContext<'a>, family: Family) -> Self {
        let route = route(family, context.network.socket_binding()).await;
        Self {
            context,
            family,
            route,
            start: Instant::now(),
            tasks: JoinSet::new(),
            running: Vec::new(),
            skipped: VecDeque::new(),
            dropped: Vec::new(),
            answers: Vec::new(),
        }
    }

    fn source(&self, index: usize) -> &'a Source {
        &self.context.sources[index]
    }

    /// The time since the start.
    pub(super) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// The answers so far, in the order of their arrival.
    pub(super) fn answers(&self) -> &[SourceAnswer] {
        &self.answers
    }

    /// The sources that have not answered yet, and how much longer each may take because it had to
    /// wait for name resolution.
    pub(super) fn extra_times(&self) -> impl Iterator<Item = (usize, Duration)> {
        self.running.iter().map(|question| (question.source, question.log.extra_time()))
    }

    /// Asks the source with this index, unless the other sources have found no route.
    pub(super) fn ask(&mut self, index: usize) {
        if self.has_no_route() && self.source(index).is_remote() {
            self.skip(index);
        } else {
            self.start_question(index);
        }
    }

    fn start_question(&mut self, index: usize) {
        let source = self.source(index).clone();
        if is_out_of_reach(&source, self.family, self.route) {
            return self.skip(index);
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
            (result, details.into_inner())
        };
        let task = self.tasks.spawn(question);
        self.running.push(PendingQuestion { source: index, task, since: Instant::now(), log });
    }

    /// Notes at once that there is no route to a source.
    fn skip(&mut self, source: usize) {
        let fault = unavailable(format!("not asked: no {} route to the Internet", self.family));
        let failure = Err(SourceError::unroutable(fault));
        let event = self.note_answer(source, Instant::now(), failure, AnswerDetails::default());
        self.skipped.push_back(event);
    }

    /// Whether enough sources for a quorum have answered and all of them found no route. The
    /// remaining sources are then not asked, which saves their DNS lookups.
    fn has_no_route(&self) -> bool {
        self.answers.len() - self.skipped.len() >= self.context.rules.quorum()
            && self.answers.iter().all(SourceAnswer::has_no_route)
    }

    /// Stops waiting for a source.
    pub(super) fn drop(&mut self, source: usize) {
        let Some(index) = self.running.iter().position(|running| running.source == source) else {
            return;
        };
        let PendingQuestion { task, since, log, .. } = self.running.swap_remove(index);
        task.abort();

        // Many routers silently drop packets from an address that only works in the local network.
        let was_connecting = log.unresolved_name().is_none() && log.server().is_none();
        let no_route =
            was_connecting && self.source(source).is_built_in() && self.route.has_local_source();

        let duration = since.elapsed();
        let result =
            Err(SourceError { fault: late_fault(duration, log.unfinished_phase()), no_route });
        let details = AnswerDetails::default();
        self.dropped.push(SourceAnswer { source, result, duration, details });
    }

    /// Waits for the next answer, at most until `wake`.
    pub(super) async fn next(&mut self, wake: Duration) -> QuorumEvent {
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

    /// Asks these sources, at most `max_parallel` at a time, and waits until each has answered or
    /// used up its own time. Returns those that were late.
    pub(super) async fn ask_each(
        &mut self,
        sources: Vec<usize>,
        max_parallel: usize,
    ) -> Vec<usize> {
        let mut unasked = VecDeque::from(sources);
        let mut late = Vec::new();
        loop {
            while (self.running.len() < max_parallel || self.seems_offline())
                && let Some(source) = unasked.pop_front()
            {
                self.start_question(source);
            }

            let ends = self.running.iter().map(|question| self.end_of(question));
            let Some(first_end) = ends.min() else { return late };
            if self.next(first_end).await == QuorumEvent::Tick {
                late.extend(self.drop_late_sources());
            }
        }
    }

    /// Whether a whole time limit has passed without an answer. Asking the remaining sources a few
    /// at a time would then only make the user wait.
    fn seems_offline(&self) -> bool {
        self.elapsed() >= self.context.rules.times().source_timeout
            && self.answers.iter().all(|answer| answer.result.is_err())
    }

    /// When a question is given up, as a time since the start.
    fn end_of(&self, question: &PendingQuestion) -> Duration {
        let limit = self.context.rules.times().source_timeout.saturating_add(GRACE);
        question.since.duration_since(self.start) + limit + question.log.extra_time()
    }

    /// Stops waiting for the sources that have used up their time, and returns them.
    fn drop_late_sources(&mut self) -> Vec<usize> {
        let now = self.elapsed();
        let overdue = self.running.iter().filter(|question| now >= self.end_of(question));
        let late: Vec<usize> = overdue.map(|question| question.source).collect();

        for source in &late {
            self.drop(*source);
        }
        late
    }

    /// Stores the answer of a task. Returns `None` if its source was dropped.
    fn note_ended_task(
        &mut self,
        ended: Result<(task::Id, TaskOutcome), JoinError>,
    ) -> Option<QuorumEvent> {
        let (id, (result, mut details)) = ended.unwrap_or_else(|error| {
            (error.id(), (Err(panic_fault(error).into()), AnswerDetails::default()))
        });

        let index = self.running.iter().position(|running| running.task.id() == id)?;
        let PendingQuestion { source, since, log, .. } = self.running.swap_remove(index);

        details.server = log.server();
        details.local_address = log.local_address();
        Some(self.note_answer(source, since, result, details))
    }

    /// Explains why an address is rejected, in the words of the source if it has a specific
    /// explanation.
    fn refusal_fault(&self, source: usize, address: IpAddr, refusal: AddressRefusal) -> Fault {
        let explained = match refusal {
            AddressRefusal::Special(special) => {
                self.source(source).engine.explain_address_refusal(address, special)
            }
            AddressRefusal::Denied(_) => None,
        };
        explained.unwrap_or_else(|| refusal_fault(address, refusal))
    }

    /// Stores the answer of a source after checking that its address is acceptable.
    fn note_answer(
        &mut self,
        source: usize,
        since: Instant,
        mut result: Result<Opinion, SourceError>,
        mut details: AnswerDetails,
    ) -> QuorumEvent {
        let AddressFilters { allow, deny } = self.context.filters;
        if let Ok(Opinion::Address(address)) = result
            && let Err(refusal) = check_address(address, allow, deny)
        {
            details.is_refused = true;
            result = Err(self.refusal_fault(source, address, refusal).into());
        }
        let event = match result {
            Ok(opinion) => QuorumEvent::Answered { candidate: source, opinion },
            Err(_) => QuorumEvent::Failed { candidate: source },
        };
        self.answers.push(SourceAnswer { source, result, duration: since.elapsed(), details });
        event
    }

    /// Ends the detection with this verdict, and adds a failure for each source that was late.
    pub(super) fn finish(mut self, verdict: Verdict) -> Detection {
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
