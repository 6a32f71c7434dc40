//! The look at DNS if the resolver or some name servers fail. The clock is paused.

use super::simulated::{a, delegation, right};
use crate::support::scripted_dns::{
    HOME, NEW, OLD, Place, ZONE, answer, asked, name, question, server_failure,
};
use dynflare_core::saved_state::dns_finding::DnsObstacle;
use dynflare_engine::confirm::{
    ConfirmationSettings, Confirmer, DnsQuestion, NameServers, Resolvers,
};
use dynflare_net::{Network, NetworkSettings};
use dynflare_report::status::ConfirmationState;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::Instant;

const NS: u16 = 2;
const AAAA: u16 = 28;

/// The time that a round gives a look.
const TIME_LIMIT: Duration = Duration::from_secs(4);

type Responses = fn(&[u8]) -> Vec<Vec<u8>>;

const SILENCE: Responses = |_| Vec::new();
const SERVER_FAILURE: Responses = |query| vec![server_failure(query)];

/// The address at each server that has answered.
async fn look_up(confirmer: &Confirmer, limit: Duration) -> Result<Vec<String>, DnsObstacle> {
    let record = question(&[NEW], &[]);
    let deadline = Instant::now() + limit;
    let question = DnsQuestion { zone: None, key: &record.key, expected: &record.values, deadline };
    Ok(confirmer.look_up(question).await?.into_iter().flat_map(|answer| answer.values).collect())
}

/// Nine servers. The first ones fail, and the others return the old address.
async fn nine_servers(failing: usize, failure: Responses) -> Place {
    let mut place = Place::anywhere();
    for number in 0..9 {
        place
            .play(
                move |query, _| {
                    if number < failing { failure(query) } else { vec![answer(query, &[a(OLD)])] }
                },
            )
            .await;
    }
    place
}

async fn without_ns_records_of_the_name(place: &Place, failure: Responses) -> Confirmer {
    place
        .confirming_with(move |query| {
            (asked(query) == (HOME.to_owned(), NS)).then(|| failure(query))
        })
        .await
}

#[dynflare_testkit::test(start_paused)]
async fn asks_the_parent_zone_if_the_resolver_fails_for_the_ns_records_of_the_name() {
    for failure in [SERVER_FAILURE, SILENCE] {
        let confirmer =
            without_ns_records_of_the_name(&nine_servers(0, SILENCE).await, failure).await;
        assert_eq!(look_up(&confirmer, TIME_LIMIT).await.expect("the servers answer"), [OLD; 3]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_referral_to_a_zone_for_which_the_resolver_fails_cannot_tell() {
    for failure in [SERVER_FAILURE, SILENCE] {
        let place = nine_servers(9, |query| vec![delegation(query)]).await;
        let confirmer = without_ns_records_of_the_name(&place, failure).await;
        assert_eq!(look_up(&confirmer, TIME_LIMIT).await, Err(DnsObstacle::NoServers));
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_silent_resolver_is_only_waited_for_once() {
    let confirmer = Place::anywhere().confirming_with(|_| Some(Vec::new())).await;

    let start = Instant::now();
    confirmer.resolve(&question(&[], &[]).key).await.expect_err("the resolver is silent");
    let one_query = start.elapsed();

    let start = Instant::now();
    assert_eq!(look_up(&confirmer, Duration::from_secs(60)).await, Err(DnsObstacle::NoServers));
    assert!(start.elapsed() < one_query + Duration::from_millis(500), "{:?}", start.elapsed());
}

#[dynflare_testkit::test(start_paused)]
async fn some_addresses_of_the_servers_suffice_for_a_look_but_not_for_a_confirmation() {
    for failure in [SERVER_FAILURE, SILENCE] {
        let fails = move |query: &[u8]| {
            let (name, rtype) = asked(query);
            (name == "ns1.example.net" || rtype == AAAA).then(|| failure(query))
        };
        let confirmer = nine_servers(0, SILENCE).await.confirming_with(fails).await;
        assert_eq!(look_up(&confirmer, TIME_LIMIT).await.expect("the servers answer"), [OLD; 3]);

        let confirmation = confirmer.confirm(question(&[OLD], &[]), |_| {}).await;
        assert_eq!(confirmation.state, ConfirmationState::NotPossible);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn asks_further_servers_in_place_of_those_that_fail() {
    for failure in [SERVER_FAILURE, SILENCE] {
        for failing in [2, 3, 6] {
            let confirmer = nine_servers(failing, failure).await.confirming().await;
            assert_eq!(
                look_up(&confirmer, TIME_LIMIT).await.expect("some servers answer"),
                [OLD; 3]
            );
        }

        let confirmer = nine_servers(9, failure).await.confirming().await;
        assert_eq!(look_up(&confirmer, TIME_LIMIT).await, Err(DnsObstacle::Silence));
    }
}

#[dynflare_testkit::test(start_paused)]
async fn sends_no_further_queries_if_everything_works() {
    let queries = Arc::new(AtomicUsize::new(0));
    let counter = || {
        let queries = Arc::clone(&queries);
        move || queries.fetch_add(1, Ordering::Relaxed)
    };

    let mut place = Place::anywhere();
    for _ in 0..9 {
        let count = counter();
        place
            .play(move |query, is_tcp| {
                count();
                right(query, is_tcp)
            })
            .await;
    }
    let count = counter();
    let confirmer = place
        .confirming_with(move |_| {
            count();
            None
        })
        .await;

    assert_eq!(look_up(&confirmer, TIME_LIMIT).await.expect("the servers answer"), [NEW; 3]);
    assert_eq!(
        queries.load(Ordering::Relaxed),
        2 + 18 + 3,
        "NS records, addresses, and the record"
    );
}

fn with_resolvers(place: &Place, resolvers: &[SocketAddr]) -> Confirmer {
    let resolvers = Resolvers::Addresses(resolvers.to_vec());
    let options = ConfirmationSettings { resolvers, port: place.port, ..Default::default() };
    Confirmer::new(Network::new(NetworkSettings::default()), options)
}

#[dynflare_testkit::test(start_paused)]
async fn the_next_resolver_finds_the_servers_in_time_if_the_first_ones_fail() {
    for failure in [SERVER_FAILURE, SILENCE] {
        let place = nine_servers(0, SILENCE).await;
        let dead = place.resolver_with(move |query| Some(failure(query))).await;
        let working = place.resolver().await;

        for resolvers in [&[dead, working][..], &[dead, dead, working], &[working, dead]] {
            let confirmer = with_resolvers(&place, resolvers);
            assert_eq!(look_up(&confirmer, TIME_LIMIT).await, Ok(vec![OLD.to_owned(); 3]));
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn the_second_resolver_gets_no_query_while_the_first_one_works() {
    let place = nine_servers(0, SILENCE).await;
    let queries = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&queries);
    let second = place
        .resolver_with(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
            None
        })
        .await;

    let confirmer = with_resolvers(&place, &[place.resolver().await, second]);
    assert_eq!(look_up(&confirmer, TIME_LIMIT).await, Ok(vec![OLD.to_owned(); 3]));
    assert_eq!(queries.load(Ordering::Relaxed), 0);
}

#[dynflare_testkit::test(start_paused)]
async fn an_empty_answer_waits_for_a_slow_first_resolver_that_has_a_local_zone() {
    let place = nine_servers(0, SILENCE).await;
    let without_zone = place.resolver_with(|query| Some(vec![answer(query, &[])])).await;

    // It only answers when the first query is repeated, after one second.
    let queries = AtomicUsize::new(0);
    let is_first_query = move || queries.fetch_add(1, Ordering::Relaxed) == 0;
    let slow = place.resolver_with(move |_| is_first_query().then(Vec::new)).await;

    let found = with_resolvers(&place, &[slow, without_zone]).find_zone(name(ZONE)).await;
    assert_eq!(found.map(|(zone, servers)| (zone, servers.len())), Some((name(ZONE), 9)));
}

#[dynflare_testkit::test(start_paused)]
async fn a_name_is_resolved_at_a_slow_first_resolver_as_by_other_programs() {
    let place = Place::anywhere();
    let fast = place.resolver_with(|query| Some(vec![answer(query, &[a(NEW)])])).await;
    let queries = AtomicUsize::new(0);
    let slow = place
        .resolver_with(move |query| {
            let is_first = queries.fetch_add(1, Ordering::Relaxed) == 0;
            Some(if is_first { Vec::new() } else { vec![answer(query, &[a(OLD)])] })
        })
        .await;

    let resolved = with_resolvers(&place, &[slow, fast]).resolve(&question(&[], &[]).key).await;
    assert_eq!(resolved.expect("an answer").addresses[0].to_string(), OLD);
}
