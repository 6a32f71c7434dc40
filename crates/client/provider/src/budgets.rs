//! Request budgets by credential, and request counts by account, for all adapters of the process.
//!
//! Providers limit requests per credential, regardless of the account, uplink or round that they
//! belong to. So the budgets exist outside of the adapters and outlive them. Core implements the
//! budget, and each adapter sets its limits.
//!
//! A budget also paces the requests, so that a single run finishes within the provider's limits: it
//! waits up to a minute for a documented rate, and repeats a request after a short `Retry-After`.
//! Longer waits are errors. Under an unknown limit, its [`Throttle`] finds the pace.

use crate::fingerprint::fingerprint;
use crate::throttle::{RefusedRequest, Throttle, ThrottleDecision, ThrottleEpoch};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::{MonotonicTime, RequestBudget};
use dynflare_net::{RequestCounter, RequestEffect};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Extends the period of a rate, because providers count requests when they arrive, not when they
/// are sent.
const TRANSIT_MARGIN: Duration = Duration::from_millis(500);
/// The longest wait for a documented rate.
const MAX_PACING_WAIT: Duration = Duration::from_secs(61);
/// The requests of a rate that reads cannot use. A write must not wait for long after the read that
/// it is based on.
const RATE_RESERVE: usize = 2;
/// The longest `Retry-After` after which a request is repeated, and how often.
const MAX_RETRY_WAIT: Duration = Duration::from_secs(10);
const MAX_RETRIES: usize = 2;
/// How long nothing is sent after the throttle has given up, if the provider reports too many
/// requests.
const RATE_LIMIT_PAUSE: Duration = Duration::from_secs(60);
/// The same if the provider is unavailable. It ends the rest of a round, and hardly delays the next
/// one.
const OUTAGE_PAUSE: Duration = Duration::from_secs(10);

/// A limit that a provider documents: a number of requests in any period of a certain length.
#[derive(Clone, Copy, Debug, derive_more::Display)]
#[display("{requests} {} in {seconds} s", if *is_for_writes { "changes" } else { "requests" })]
pub struct RequestRate {
    requests: usize,
    seconds: u64,
    is_for_writes: bool,
}

impl RequestRate {
    /// A limit for all requests.
    pub(crate) const fn requests(requests: usize, seconds: u64) -> Self {
        Self { requests, seconds, is_for_writes: false }
    }

    /// A limit for the requests that change something.
    pub(crate) const fn writes(requests: usize, seconds: u64) -> Self {
        Self { requests, seconds, is_for_writes: true }
    }

    fn budget(self) -> RequestBudget {
        let period = Duration::from_secs(self.seconds).saturating_add(TRANSIT_MARGIN);
        RequestBudget::new(self.requests, period).with_reserve(RATE_RESERVE)
    }
}

/// A digest of a credential and of the server it is sent to.
type Fingerprint = [u8; 32];

/// All budgets of the process. Clones share the same budgets.
#[derive(Clone, Default, derive_more::Debug)]
#[debug("RequestBudgets")]
pub struct RequestBudgets {
    by_credential: Arc<Mutex<BTreeMap<Fingerprint, CredentialRequestBudget>>>,
    counters: Arc<Mutex<BTreeMap<String, RequestCounter>>>,
}

impl RequestBudgets {
    /// Starts without any requests counted.
    pub fn new() -> Self {
        Self::default()
    }

    /// Budgets for optional requests, whose failures must not pause the others. The requests are
    /// still counted together.
    #[must_use]
    pub fn separate(&self) -> Self {
        Self { by_credential: Arc::default(), counters: Arc::clone(&self.counters) }
    }

    /// Counts the requests of an account. The counter outlives the account's adapters.
    pub fn request_counter(&self, account: &str) -> RequestCounter {
        self.counters.lock().entry(account.to_owned()).or_default().clone()
    }

    /// The number of requests sent so far, by account.
    pub fn request_counts(&self) -> BTreeMap<String, u64> {
        self.counters
            .lock()
            .iter()
            .map(|(account, counter)| (account.clone(), counter.sent()))
            .collect()
    }

    /// The budget of the credential that `parts` identify. On first use, it is `fresh`.
    pub(super) fn for_credential(
        &self,
        parts: &[&str],
        fresh: CredentialRequestBudget,
    ) -> CredentialRequestBudget {
        self.by_credential
            .lock()
            .entry(fingerprint(parts.iter().copied(), b""))
            .or_insert(fresh)
            .clone()
    }
}

/// The budget of one credential. Clones share it.
#[derive(Clone)]
pub(super) struct CredentialRequestBudget {
    start: Instant,
    state: Arc<Mutex<State>>,
}

struct State {
    /// The limit that is never waited for. Writes may use its reserve.
    total: RequestBudget,
    rates: Vec<(RequestRate, RequestBudget)>,
    /// The end of a short pause that the provider asked for.
    resume: MonotonicTime,
    throttle: Throttle,
    /// The end of the pause after the throttle has given up on an unavailable provider.
    outage_end: MonotonicTime,
}

/// What the result of a request shows about the provider's limits.
#[derive(Clone, Copy)]
pub(super) enum LimitSignal {
    /// The provider has processed the request.
    Processed,
    /// Too many requests, with the time to wait. The request had no effect.
    Wait(Duration),
    /// Too many requests, without a time. The request had no effect.
    TooManyRequests,
    /// An earlier change still locks the zone. The request had no effect.
    BusyZone,
    /// An unexplained refusal, which may be a limit or an outage. A write may have taken effect.
    Unavailable,
    /// Nothing, for example because there is no response.
    Unknown,
}

/// Whether a request may be sent.
#[derive(Debug, PartialEq, Eq)]
enum Admission {
    Now(ThrottleEpoch),
    After(Duration),
}

/// Why no request may be sent, and for how long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BudgetError {
    /// The provider asked for a pause.
    CoolingDown(Duration),
    /// The request limit is reached.
    Exhausted(Duration),
    /// The provider has refused several requests as unavailable.
    Outage(Duration),
}

impl CredentialRequestBudget {
    pub(super) fn new(total: RequestBudget, rates: &[RequestRate]) -> Self {
        let rates = rates.iter().map(|rate| (*rate, rate.budget())).collect();
        let state = State {
            total,
            rates,
            resume: MonotonicTime::START,
            throttle: Throttle::default(),
            outage_end: MonotonicTime::START,
        };
        Self { start: Instant::now(), state: Arc::new(Mutex::new(state)) }
    }

    /// A budget with no other limits than these rates.
    pub(super) fn of_rates(rates: &[RequestRate]) -> Self {
        Self::new(RequestBudget::new(usize::MAX, Duration::ZERO), rates)
    }

    /// Sends a request with `attempt` as soon as the budget allows it. `requested_wait` returns how
    /// long to wait if the provider has refused it because of too many requests. Such a request had
    /// no effect, so it can be repeated. The wait applies to all requests with this credential.
    pub(super) async fn send<F: Future>(
        &self,
        effect: RequestEffect,
        attempt: impl Fn() -> F,
        requested_wait: impl Fn(&F::Output) -> Option<Duration>,
    ) -> Result<F::Output, BudgetError> {
        let signal = |outcome: &F::Output| {
            requested_wait(outcome).map_or(LimitSignal::Unknown, LimitSignal::Wait)
        };
        self.send_throttled(effect, attempt, signal).await
    }

    /// Like [`Self::send`], and slows down after refusals that state no wait. A refused request is
    /// repeated until the throttle gives up, unless it is a write that may have taken effect.
    pub(super) async fn send_throttled<F: Future>(
        &self,
        effect: RequestEffect,
        attempt: impl Fn() -> F,
        signal: impl Fn(&F::Output) -> LimitSignal,
    ) -> Result<F::Output, BudgetError> {
        let mut retries = 0;
        let mut epoch = self.admit(effect).await?;
        loop {
            let outcome = attempt().await;
            let signal = signal(&outcome);

            let is_repeated = match signal {
                LimitSignal::Processed => {
                    self.state.lock().throttle.note_success(effect, epoch, self.now());
                    false
                }
                LimitSignal::Wait(wait) => {
                    retries += 1;
                    let is_repeated = wait <= MAX_RETRY_WAIT && retries <= MAX_RETRIES;
                    self.note_requested_wait(wait, is_repeated);
                    is_repeated
                }
                LimitSignal::TooManyRequests => {
                    self.note_too_many_requests(effect, epoch);
                    true
                }
                LimitSignal::BusyZone => self.note_busy_zone(effect, epoch),
                LimitSignal::Unavailable => self.note_unavailable(effect, epoch),
                LimitSignal::Unknown => false,
            };
            if !is_repeated {
                return Ok(outcome);
            }

            epoch = match (self.admit(effect).await, signal) {
                (Ok(epoch), _) => epoch,
                (Err(error), LimitSignal::Wait(_)) => return Err(error),
                // The provider's refusal explains more than the pause that it has caused.
                (Err(_), _) => return Ok(outcome),
            };
        }
    }

    /// Waits until a request may be sent, and counts it.
    async fn admit(&self, effect: RequestEffect) -> Result<ThrottleEpoch, BudgetError> {
        loop {
            match self.take(effect)? {
                Admission::Now(epoch) => return Ok(epoch),
                Admission::After(wait) => tokio::time::sleep(wait).await,
            }
        }
    }

    /// Other requests wait if the refused one is repeated, and otherwise fail.
    fn note_requested_wait(&self, wait: Duration, is_repeated: bool) {
        let now = self.now();
        let mut state = self.state.lock();
        if is_repeated {
            state.resume = state.resume.max(now + wait);
        } else {
            state.total.start_cooldown(now + wait, now);
        }
    }

    /// Slows down, and starts a pause if the throttle gives up.
    fn note_too_many_requests(&self, effect: RequestEffect, sent: ThrottleEpoch) {
        let now = self.now();
        let request = RefusedRequest::without_effect(effect);
        let mut state = self.state.lock();
        if state.throttle.note_refusal(request, sent, now) == ThrottleDecision::GiveUp {
            state.total.start_cooldown(now + RATE_LIMIT_PAUSE, now);
        }
    }

    /// Slows down, and returns whether the request is repeated. The account never pauses, because
    /// a zone that stays locked says nothing about the other zones.
    fn note_busy_zone(&self, effect: RequestEffect, sent: ThrottleEpoch) -> bool {
        let request = RefusedRequest::without_effect(effect);
        let decision = self.state.lock().throttle.note_refusal(request, sent, self.now());
        decision == ThrottleDecision::Continue
    }

    /// Slows down, and returns whether the request is repeated. If the throttle gives up, the
    /// account pauses, unless the provider has just processed another request: then the fault may
    /// concern only the name that is being read.
    fn note_unavailable(&self, effect: RequestEffect, sent: ThrottleEpoch) -> bool {
        let now = self.now();
        let mut state = self.state.lock();
        let is_read = effect == RequestEffect::Read;
        let request = if is_read { RefusedRequest::Read } else { RefusedRequest::UnclearWrite };
        if state.throttle.note_refusal(request, sent, now) == ThrottleDecision::Continue {
            return is_read;
        }

        let is_single_read = is_read && state.throttle.is_single_fault(now);
        if !is_single_read {
            state.outage_end = now + OUTAGE_PAUSE;
        }
        false
    }

    /// Counts a request that is about to be sent, or returns how long it must wait.
    fn take(&self, effect: RequestEffect) -> Result<Admission, BudgetError> {
        let now = self.now();
        let mut state = self.state.lock();
        if let Some(wait) = state.total.cooldown_left(now) {
            return Err(BudgetError::CoolingDown(wait));
        }
        if state.outage_end > now {
            return Err(BudgetError::Outage(now.until(state.outage_end)));
        }

        if state.resume > now {
            return Ok(Admission::After(now.until(state.resume)));
        }
        if let Some(wait) = state.throttle.wait(effect, now) {
            return Ok(Admission::After(wait));
        }

        let is_write = effect == RequestEffect::Write;
        let take = |budget: &mut RequestBudget| {
            if is_write { budget.take_reserved(now) } else { budget.take(now) }
        };

        // A request only counts if all limits allow it.
        let mut rates = state.rates.clone();
        let applicable = rates.iter_mut().filter(|(rate, _)| is_write || !rate.is_for_writes);
        let longest_wait = applicable.filter_map(|(_, budget)| take(budget).err()).max();

        match longest_wait {
            Some(wait) if wait <= MAX_PACING_WAIT => Ok(Admission::After(wait)),
            Some(wait) => Err(BudgetError::Exhausted(wait)),
            None => {
                take(&mut state.total).map_err(BudgetError::Exhausted)?;
                state.rates = rates;
                Ok(Admission::Now(state.throttle.note_sent(now)))
            }
        }
    }

    fn now(&self) -> MonotonicTime {
        MonotonicTime::START + self.start.elapsed()
    }
}

impl BudgetError {
    /// The fault for the request that was not sent to the provider with this name.
    pub(super) fn into_fault(self, provider: &str) -> Fault {
        use FaultClass::{RateLimited, Unavailable};
        let (class, description, wait) = match self {
            Self::CoolingDown(wait) => (RateLimited, "asked this account to wait", wait),
            Self::Exhausted(wait) => {
                (RateLimited, "has received the maximum number of requests for this account", wait)
            }
            Self::Outage(wait) => (Unavailable, "is temporarily unavailable", wait),
        };
        Fault::new(class, format!("{provider} {description}, so nothing was sent"))
            .with_retry_after(Some(wait))
    }
}

/// The wait that a fault contains, if its cause is too many requests.
pub(super) fn rate_limit_wait(fault: &Fault) -> Option<Duration> {
    if fault.class == FaultClass::RateLimited { fault.retry_after } else { None }
}

/// Like [`rate_limit_wait`], for adapters whose callers take care of longer waits.
pub(super) fn short_rate_limit_wait(fault: &Fault) -> Option<Duration> {
    rate_limit_wait(fault).filter(|wait| *wait <= MAX_RETRY_WAIT)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::RefCell;
    use std::future::ready;

    const READ: RequestEffect = RequestEffect::Read;
    const WRITE: RequestEffect = RequestEffect::Write;

    /// Sends a request, to which the provider responds with these waits in seconds before it
    /// accepts it. Returns the times of the attempts in milliseconds.
    async fn send(
        budget: &CredentialRequestBudget,
        effect: RequestEffect,
        waits: &[u64],
    ) -> Vec<u128> {
        let times = RefCell::new(Vec::new());
        let attempt = || {
            times.borrow_mut().push(budget.start.elapsed().as_millis());
            ready(waits.get(times.borrow().len() - 1).copied().map(Duration::from_secs))
        };
        let _outcome = budget.send(effect, attempt, |wait| *wait).await;
        times.into_inner()
    }

    #[dynflare_testkit::test(start_paused)]
    async fn waits_for_every_rate_that_applies() {
        let budget = CredentialRequestBudget::of_rates(&[
            RequestRate::writes(2, 1),
            RequestRate::writes(3, 60),
        ]);
        let mut times = Vec::new();
        for effect in [WRITE, WRITE, READ, WRITE, READ, WRITE] {
            times.extend(send(&budget, effect, &[]).await);
        }
        assert_eq!(times, [0, 0, 0, 1_500, 1_500, 60_500]);
    }

    #[dynflare_testkit::test(start_paused)]
    async fn reads_leave_room_for_the_write_that_follows() {
        let budget = CredentialRequestBudget::of_rates(&[RequestRate::requests(4, 60)]);
        let mut times = Vec::new();
        for effect in [READ, READ, WRITE, READ, WRITE] {
            times.extend(send(&budget, effect, &[]).await);
        }
        assert_eq!(times, [0, 0, 0, 60_500, 60_500]);
    }

    #[dynflare_testkit::test(start_paused)]
    async fn does_not_wait_longer_than_a_minute() {
        let budget = CredentialRequestBudget::of_rates(&[RequestRate::writes(1, 3_600)]);
        assert_eq!(send(&budget, WRITE, &[]).await, [0]);
        assert_eq!(
            budget.take(WRITE),
            Err(BudgetError::Exhausted(Duration::from_millis(3_600_500)))
        );
    }

    #[dynflare_testkit::test(start_paused)]
    async fn repeats_a_request_twice_after_short_waits_and_never_after_a_long_one() {
        let budget = || CredentialRequestBudget::of_rates(&[]);
        assert_eq!(send(&budget(), WRITE, &[1, 10]).await, [0, 1_000, 11_000]);
        for (waits, attempts) in [(&[1, 1, 5][..], 3), (&[11], 1)] {
            let budget = budget();
            assert_eq!(send(&budget, WRITE, waits).await.len(), attempts);
            let last = Duration::from_secs(waits[attempts - 1]);
            assert_eq!(budget.take(READ), Err(BudgetError::CoolingDown(last)));
        }
    }

    #[dynflare_testkit::test(start_paused)]
    async fn one_read_that_keeps_failing_does_not_pause_the_account_but_a_second_one_does() {
        let budget = CredentialRequestBudget::of_rates(&[]);
        let send = |effect, signal: LimitSignal| {
            budget.send_throttled(effect, move || ready(signal), |signal| *signal)
        };

        assert!(send(READ, LimitSignal::Processed).await.is_ok());
        assert!(send(READ, LimitSignal::Unavailable).await.is_ok());
        assert!(send(WRITE, LimitSignal::Processed).await.is_ok());

        assert!(send(READ, LimitSignal::Unavailable).await.is_ok());
        assert!(send(READ, LimitSignal::Unavailable).await.is_ok());
        assert_eq!(budget.take(WRITE), Err(BudgetError::Outage(OUTAGE_PAUSE)));
    }

    #[dynflare_testkit::test(start_paused)]
    async fn a_short_wait_delays_the_other_requests() {
        let budget = CredentialRequestBudget::of_rates(&[]);
        let both = tokio::join!(biased; send(&budget, WRITE, &[3]), send(&budget, READ, &[]));
        assert_eq!(both, (vec![0, 3_000], vec![3_000]));
    }
}
