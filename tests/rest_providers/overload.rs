//! Whole rounds at providers that enforce an unknown limit or are down. `fakes` runs the public
//! cases for every provider.

use crate::fake::Fake;
use crate::fake_request::Asked;
use crate::gateway::{Gateway, PAGE, Refusals};
use crate::intercepted::intercepted;
use crate::interrupted::{find_fake, is_success};
use crate::running_fake::{Trouble, With};
use crate::zone_round::{NEW, OLD, ZoneRounds};
use dynflare_core::Timestamp;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::fault::FaultClass;
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::scheduler::{
    AttemptOutcome, CurrentTime, DaemonEvent, RegularSchedule, RoundReport, ScheduledRecord,
    Scheduler, SchedulerSettings, SchedulerTiming, WaitOutcome,
};
use dynflare_engine::event::RecordOutcome;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::http_server::reply;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};

const SECOND: Duration = Duration::from_secs(1);
const HOUR: Duration = Duration::from_secs(3_600);

/// Four requests may be on their way when the first refusal arrives, and three more follow.
const MAX_REQUESTS_IN_OUTAGE: usize = 7;

/// One provider of each kind: with single records, RRsets, several RRsets in a request, whole
/// zones, a session, slow changes, a publication, and without updates in place.
const KINDS: [&str; 8] =
    ["porkbun", "gandi", "route53", "cpanel", "netcup", "hetzner-cloud", "ovh", "godaddy"];

/// Whether the usual run has the cases with many requests for this provider.
pub(crate) fn is_typical(fake: &dyn Fake) -> bool {
    KINDS.contains(&fake.id())
}

pub(crate) async fn updates_eight_names_at_one_request_a_second(fake: &'static dyn Fake) {
    for (status, body) in [(429, ""), (503, PAGE)] {
        let rounds =
            ZoneRounds::new(Gateway::new(fake, Refusals::AboveOneASecond, status, body), 8, 6)
                .await;
        rounds.complete(NEW).await;
    }
}

pub(crate) async fn reports_an_error_page_as_temporary_without_html(fake: &'static dyn Fake) {
    for status in [502, 503] {
        let rounds = ZoneRounds::new(Gateway::new(fake, Refusals::All, status, PAGE), 8, 8).await;
        let start = Instant::now();
        let causes = temporary_causes(&rounds.run(NEW).await);
        assert!(causes.iter().any(|cause| cause.contains(&format!("HTTP {status}"))), "{causes:?}");

        if status == 503 {
            assert!(rounds.requests() <= MAX_REQUESTS_IN_OUTAGE, "{}", rounds.requests());
            assert!(start.elapsed() < 12 * SECOND, "{:?}", start.elapsed());
        }
    }
}

pub(crate) async fn writes_no_duplicate_after_an_error_page(fake: &'static dyn Fake) {
    for status in [502, 503] {
        let rounds =
            ZoneRounds::new(Gateway::new(fake, Refusals::NextProcessedWrite, status, PAGE), 1, 0)
                .await;
        rounds.complete(NEW).await;
    }
}

pub(crate) async fn gives_up_on_refused_writes(fake: &'static dyn Fake) {
    let rounds = ZoneRounds::new(Gateway::new(fake, Refusals::Writes, 503, PAGE), 3, 3).await;
    temporary_causes(&rounds.run(NEW).await);

    assert!(rounds.world.writes() <= 4, "{}", rounds.world.writes());
    rounds.assert_addresses(OLD);
}

pub(crate) async fn recovers_after_an_hour_of_503(fake: &'static dyn Fake) {
    let gateway = Gateway::new(fake, Refusals::All, 503, PAGE);
    let mut daemon = RetryLoop::new(ZoneRounds::new(gateway, 1, 1).await);
    while daemon.start.elapsed() < HOUR {
        assert!(!daemon.run_next_round().await);
    }

    // The worst moment is directly after a failed round.
    gateway.refuse(Refusals::None);
    let end_of_outage = Instant::now();
    while !daemon.run_next_round().await && end_of_outage.elapsed() < HOUR {}

    daemon.rounds.assert_addresses(NEW);
    assert!(end_of_outage.elapsed() <= 300 * SECOND, "{:?}", end_of_outage.elapsed());
}

#[dynflare_testkit::test(start_paused)]
async fn the_gap_doubles_until_the_fourth_refusal() {
    for (status, body, class) in [
        (429, "", FaultClass::RateLimited),
        (503, "", FaultClass::Unavailable),
        (503, PAGE, FaultClass::Unavailable),
    ] {
        let gateway = Gateway::new(find_fake("porkbun"), Refusals::All, status, body);
        let outcomes = ZoneRounds::new(gateway, 8, 8).await.run(NEW).await;

        assert_eq!(
            gateway.take_gaps().iter().map(Duration::as_secs).collect::<Vec<_>>(),
            [1, 2, 4]
        );
        assert!(
            outcomes
                .iter()
                .all(|outcome| outcome.fault().is_some_and(|fault| fault.class == class))
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn parallel_reads_give_up_together() {
    let gateway = Gateway::new(find_fake("gandi"), Refusals::None, 503, PAGE);
    let rounds = ZoneRounds::new(gateway, 40, 40).await;
    rounds.complete(OLD).await;

    gateway.refuse(Refusals::All);
    let before = rounds.requests();
    let start = Instant::now();
    temporary_causes(&rounds.run(NEW).await);

    assert_eq!(rounds.requests() - before, MAX_REQUESTS_IN_OUTAGE);
    assert!(start.elapsed() < 10 * SECOND, "{:?}", start.elapsed());
}

#[dynflare_testkit::test(start_paused)]
async fn the_gap_shrinks_after_successes() {
    let gateway = Gateway::new(find_fake("gandi"), Refusals::All, 503, PAGE);
    let rounds = ZoneRounds::new(gateway, 16, 16).await;
    let end_outage = async {
        sleep(5 * SECOND).await;
        gateway.refuse(Refusals::None);
    };
    tokio::join!(rounds.complete(NEW), end_outage);

    let gaps = gateway.take_gaps();
    assert_eq!(gaps[..7].iter().map(Duration::as_secs).collect::<Vec<_>>(), [1, 2, 4, 3, 2, 1, 1]);
    assert!(gaps.iter().rev().take(10).all(|gap| *gap < SECOND / 4), "{gaps:?}");
}

#[dynflare_testkit::test(start_paused)]
async fn a_later_round_starts_at_full_speed() {
    let gateway = Gateway::new(find_fake("gandi"), Refusals::AboveOneASecond, 429, "");
    let rounds = ZoneRounds::new(gateway, 1, 1).await;
    rounds.complete(OLD).await;

    gateway.refuse(Refusals::None);
    sleep(60 * SECOND).await;
    let start = Instant::now();
    rounds.complete(NEW).await;
    assert!(start.elapsed() < SECOND, "{:?}", start.elapsed());
}

#[dynflare_testkit::test(start_paused)]
async fn a_503_with_a_wait_or_an_explanation_is_not_repeated() {
    let with_wait = intercepted(find_fake("porkbun"), |_| {
        let mut response = reply(503, PAGE);
        response.headers_mut().insert("retry-after", 120.into());
        Some(response)
    });
    let explained =
        intercepted(find_fake("porkbun"), |_| Some(reply(503, r#"{"message":"maintenance"}"#)));

    for (fake, wait) in [(with_wait, Some(120 * SECOND)), (explained, None)] {
        let rounds = ZoneRounds::new(fake, 1, 1).await;
        let outcomes = rounds.run(NEW).await;
        assert_eq!(
            (rounds.requests(), outcomes[0].fault().map(|fault| fault.retry_after)),
            (1, Some(wait))
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_write_after_429_is_sent_four_times() {
    let rounds = ZoneRounds::new(find_fake("porkbun"), 8, 8).await;
    rounds.world.trouble(With::Writes, Trouble::Status(429));

    temporary_causes(&rounds.run(NEW).await);
    assert_eq!(rounds.world.writes(), 4);
}

#[dynflare_testkit::test(start_paused)]
async fn records_whose_writes_keep_failing_do_not_hold_up_the_others() {
    let porkbun = find_fake("porkbun");
    let is_broken = move |asked: &Asked| {
        porkbun.writes(asked) && ["host0", "host1"].iter().any(|host| asked.json["name"] == *host)
    };
    let fake = intercepted(porkbun, move |asked| is_broken(asked).then(|| reply(503, PAGE)));
    let rounds = ZoneRounds::new(fake, 4, 4).await;
    rounds.run(NEW).await;

    sleep(300 * SECOND).await;
    let successes: Vec<bool> = rounds.run(NEW).await.iter().map(is_success).collect();
    assert_eq!(successes, [false, false, false, false, true, true, true, true]);
}

/// The causes as reports show them. Each record must have failed temporarily, and no cause may
/// contain HTML.
#[track_caller]
fn temporary_causes(outcomes: &[RecordOutcome]) -> Vec<String> {
    let mut causes = Vec::new();
    for outcome in outcomes {
        let Some(fault) = outcome.fault() else { panic!("{outcome:?}") };
        let cause = fault_cause(fault, &Cleaner::default());
        assert!(
            fault.class.policy().is_temporary() && !cause.contains('<'),
            "{}: {cause}",
            fault.class
        );
        causes.push(cause);
    }
    causes
}

/// Runs rounds when the scheduler retries, without the help of regular ones.
struct RetryLoop {
    rounds: ZoneRounds,
    scheduler: Scheduler,
    start: Instant,
}

impl RetryLoop {
    fn new(rounds: ZoneRounds) -> Self {
        let records = rounds.keys.iter().map(|key| ScheduledRecord {
            place: AccountRrSetKey { account: "account".to_owned(), key: key.clone() },
            lines: BTreeSet::new(),
            together: false,
        });
        let timing = SchedulerTiming {
            regular: RegularSchedule::EventsOnly,
            audit: HOUR,
            sentinel: None,
            failing_after: 3,
            on_stop: CleanupPolicy::Keep,
        };

        let start = Instant::now();
        let settings = SchedulerSettings { records: records.collect(), timing };
        Self { rounds, scheduler: Scheduler::new(settings, time_since(start), 1), start }
    }

    /// Waits for the next round, and returns whether it has succeeded.
    async fn run_next_round(&mut self) -> bool {
        let deadline = LoopDeadline::start();
        while self.scheduler.current_round_cause().is_none() {
            deadline.check();
            let due = self.scheduler.next_wake_up().expect("a round is planned");
            sleep_until(self.start + Duration::from_millis(due.millis())).await;
            self.scheduler.handle_event(time_since(self.start), DaemonEvent::Tick);
        }

        let outcomes = self.rounds.run(NEW).await;
        let ending = |outcome: &RecordOutcome| match outcome.fault() {
            Some(fault) => AttemptOutcome::Failed(fault.class, WaitOutcome::OUTAGE),
            None => AttemptOutcome::Changed,
        };
        let report = RoundReport {
            endings: outcomes.iter().map(ending).enumerate().collect(),
            agreed: Vec::new(),
        };
        self.scheduler.handle_event(time_since(self.start), DaemonEvent::RoundEnded(report));

        outcomes.iter().all(is_success)
    }
}

fn time_since(start: Instant) -> CurrentTime {
    CurrentTime {
        at: MonotonicTime::START + start.elapsed(),
        wall: Timestamp::from_secs(start.elapsed().as_secs()),
    }
}
