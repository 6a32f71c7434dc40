//! The number of requests of a single run with A and AAAA records.

use crate::gateway::{Gateway, Refusals};
use crate::interrupted::find_fake;
use crate::zone_round::{NEW, OLD, ZoneRounds};
use std::time::Duration;

/// For one name and for eight, first unchanged and then changed. Each run includes a login or the
/// list of zones.
const REQUESTS: [(&str, [usize; 4]); 8] = [
    // 20,000 calls a month allow a run with two requests every five minutes.
    ("godaddy", [2, 8, 2, 50]),
    ("gandi", [2, 6, 9, 41]),
    // Includes one request for the progress of each change.
    ("hetzner-cloud", [2, 8, 9, 57]),
    ("ionos", [2, 6, 9, 41]),
    ("netcup", [2, 6, 2, 34]),
    // The list of revisions has two pages.
    ("netcup-clouddns", [4, 12, 4, 68]),
    ("ovh", [5, 12, 33, 82]),
    ("porkbun", [2, 6, 2, 34]),
];

#[dynflare_testkit::test(start_paused)]
async fn a_run_sends_equal_requests_once_and_reads_before_each_write() {
    let mut counted = Vec::new();
    for (id, _) in REQUESTS {
        let mut counts = [0; 4];
        for (count, (names, addresses)) in
            counts.iter_mut().zip([(1, OLD), (1, NEW), (8, OLD), (8, NEW)])
        {
            let rounds = ZoneRounds::new(find_fake(id), names, names).await;
            rounds.complete(addresses).await;
            *count = rounds.requests();
        }
        counted.push((id, counts));
    }
    assert_eq!(counted, REQUESTS);
}

#[dynflare_testkit::test(start_paused)]
async fn a_later_listing_does_not_use_the_responses_of_an_earlier_one() {
    let rounds = ZoneRounds::new(find_fake("porkbun"), 2, 2).await;
    rounds.complete(OLD).await;

    rounds.world.state.lock().expect("the mutex is not poisoned").store.records.pop();
    rounds.complete(OLD).await;
}

#[dynflare_testkit::test(start_paused)]
async fn a_write_of_several_records_reads_their_zone_once() {
    let rounds = ZoneRounds::new(find_fake("rcodezero"), 8, 8).await;
    rounds.complete(OLD).await;
    let before = rounds.requests();
    rounds.complete(OLD).await;
    let listing = rounds.requests() - before;

    let before = rounds.requests();
    rounds.complete(NEW).await;
    assert_eq!(rounds.requests() - before, 2 * listing + 1);
}

#[dynflare_testkit::test(start_paused)]
async fn porkbun_gets_at_most_20_requests_in_two_seconds() {
    let gateway = Gateway::new(find_fake("porkbun"), Refusals::None, 429, "");
    ZoneRounds::new(gateway, 8, 8).await.complete(NEW).await;

    let gaps = gateway.take_gaps();
    assert!(
        gaps.windows(20).all(|gaps| gaps.iter().sum::<Duration>() >= Duration::from_secs(2)),
        "{gaps:?}"
    );
    assert!(
        gaps.iter().any(|gap| *gap > Duration::from_millis(250)),
        "no request has waited: {gaps:?}"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn spaceship_gets_at_most_300_requests_in_five_minutes() {
    let rounds = ZoneRounds::new(find_fake("spaceship"), 1, 1).await;
    for _ in 0..310 {
        rounds.run(OLD).await;
    }
    assert!((290..=300).contains(&rounds.requests()), "{}", rounds.requests());
}
