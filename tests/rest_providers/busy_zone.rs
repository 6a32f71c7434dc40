//! Whole rounds in a zone that refuses writes for some seconds after each change. `fakes` runs the
//! public case for every provider that has an error code for that.

use crate::fake::Fake;
use crate::fake_request::Asked;
use crate::gateway::PAGE;
use crate::intercepted::intercepted;
use crate::interrupted::{find_fake, is_success};
use crate::zone_round::{NEW, ZoneRounds};
use dynflare_core::fault::FaultClass;
use dynflare_testkit::http_server::reply;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

/// What has happened to the writes of a round.
#[derive(Clone, Copy, Default)]
struct Writes {
    applied: usize,
    refused: usize,
    last_change: Option<Instant>,
}

/// Updates two dual-stack hostnames and creates a third, while each change locks the zone.
async fn complete_round(fake: &'static dyn Fake, lock_time: Duration) -> Writes {
    let writes = Arc::new(Mutex::new(Writes::default()));
    let shared = Arc::clone(&writes);
    let locking = intercepted(fake, move |asked| {
        if !fake.writes(asked) {
            return None;
        }

        let mut writes = shared.lock().expect("the mutex is not poisoned");
        if writes.last_change.is_some_and(|time| time.elapsed() < lock_time) {
            writes.refused += 1;
            return fake.zone_busy();
        }
        writes.applied += 1;
        writes.last_change = Some(Instant::now());
        None
    });

    // Another program has just changed the zone, so even a round with one write has to wait.
    let rounds = ZoneRounds::new(locking, 3, 2).await;
    writes.lock().expect("the mutex is not poisoned").last_change = Some(Instant::now());
    rounds.complete(NEW).await;

    *writes.lock().expect("the mutex is not poisoned")
}

pub(crate) async fn updates_three_names_in_a_zone_that_each_change_locks(fake: &'static dyn Fake) {
    let without_lock = complete_round(fake, Duration::ZERO).await;

    // The usual and the longest lock in the recordings of `recorded/hostingde.toml`.
    for seconds in [3, 6] {
        let with_lock = complete_round(fake, Duration::from_secs(seconds)).await;
        assert!(with_lock.refused > 0, "{seconds} s");
        assert_eq!(with_lock.applied, without_lock.applied, "{seconds} s");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_zone_that_stays_locked_gets_four_attempts_per_round_and_does_not_pause_the_account() {
    let hostingde = find_fake("hostingde");
    let is_locked = Arc::new(AtomicBool::new(true));
    let shared = Arc::clone(&is_locked);
    let fake = intercepted(hostingde, move |asked: &Asked| {
        hostingde.zone_busy().filter(|_| hostingde.writes(asked) && shared.load(Ordering::Relaxed))
    });
    let rounds = ZoneRounds::new(fake, 20, 20).await;

    for outcome in rounds.run(NEW).await {
        let fault = outcome.fault().expect("a failure");
        assert_eq!(fault.class, FaultClass::RateLimited);
        assert_eq!(fault.what, "the provider is still saving another change to the zone");
    }
    assert_eq!(rounds.world.writes(), 4);

    is_locked.store(false, Ordering::Relaxed);
    tokio::time::sleep(Duration::from_secs(15)).await;
    rounds.complete(NEW).await;
}

/// Runs a round for eight hostnames in which every second write gets this error. Returns whether
/// all records have succeeded, and the number of errors.
async fn refuse_every_second_write(status: u16, body: &'static str) -> (bool, usize) {
    let gandi = find_fake("gandi");
    let writes = AtomicUsize::new(0);
    let fake = intercepted(gandi, move |asked| {
        let is_refused = gandi.writes(asked) && writes.fetch_add(1, Ordering::Relaxed) % 2 == 1;
        is_refused.then(|| reply(status, body))
    });

    let rounds = ZoneRounds::new(fake, 8, 8).await;
    let outcomes = rounds.run(NEW).await;
    (outcomes.iter().all(is_success), rounds.world.writes() / 2)
}

#[dynflare_testkit::test(start_paused)]
async fn writes_after_429_only_count_in_a_row_but_unclear_ones_count_in_all() {
    assert_eq!(refuse_every_second_write(429, "").await, (true, 15));
    assert_eq!(refuse_every_second_write(503, PAGE).await, (false, 4));
}
