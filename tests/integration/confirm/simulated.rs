//! Confirmation with simulated name servers that misbehave in all known ways, and with a paused
//! clock.

use crate::support::scripted_dns::{
    HOME, NEW, OLD, Place, ZONE, answer, asked, confirming, name, question, question_end, serve,
    server_failure, wire_name,
};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::confirm::{ConfirmationRequest, ConfirmationSettings, Confirmer, Resolvers};
use dynflare_net::{Network, NetworkSettings};
use dynflare_report::status::{Confirmation, ConfirmationState, confirmation_text};
use dynflare_testkit::harness::wait_for;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

pub(crate) fn a(address: &str) -> (u16, Vec<u8>) {
    (1, address.parse::<Ipv4Addr>().expect("an address").octets().to_vec())
}

/// The response of a name server whose zone delegates the name.
pub(crate) fn delegation(message: &[u8]) -> Vec<u8> {
    let mut octets = answer(message, &[(2, wire_name("ns.example.net"))]);
    octets[2] &= !0x04;
    // The record is in the authority section.
    octets.swap(7, 9);
    octets
}

pub(crate) fn right(message: &[u8], _: bool) -> Vec<Vec<u8>> {
    vec![answer(message, &[a(NEW)])]
}

fn state_and_clause(confirmation: &Confirmation) -> (ConfirmationState, String) {
    (confirmation.state.clone(), confirmation_text(confirmation))
}

#[dynflare_testkit::test(start_paused)]
async fn confirms_a_change_once_all_servers_return_the_new_values() {
    let mut place = Place::anywhere();
    for _ in 0..4 {
        place.play(right).await;
    }
    let mut seen = Vec::new();
    let confirmation = place
        .confirming()
        .await
        .confirm(question(&[NEW], &[]), |so_far| seen.push(so_far.clone()))
        .await;
    assert_eq!((confirmation.servers, confirmation.right), (4, 4));
    assert_eq!(
        state_and_clause(&confirmation),
        (ConfirmationState::Confirmed, "confirmed by 4 of 4 name servers in 0.1 s".to_owned())
    );
    assert!(seen.iter().all(|so_far| so_far.state == ConfirmationState::Waiting), "{seen:?}");
    assert_eq!(
        seen.first().map(confirmation_text).as_deref(),
        Some("not confirmed yet: the zone's name servers are not known yet")
    );
}

#[dynflare_testkit::test(start_paused)]
async fn asks_a_lagging_server_again_at_growing_intervals() {
    let mut place = Place::anywhere();
    place.play(right).await;
    let began = Instant::now();
    let times = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&times);
    place
        .play(move |message, _| {
            noted.lock().expect("the mutex is not poisoned").push(began.elapsed().as_millis());
            let value = if began.elapsed() < Duration::from_secs(20) { OLD } else { NEW };
            vec![answer(message, &[a(value)])]
        })
        .await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    let times = times.lock().expect("the mutex is not poisoned").clone();
    let pauses: Vec<u128> = times.windows(2).map(|pair| (pair[1] - pair[0]) / 100).collect();
    assert_eq!(pauses, [1, 2, 4, 8, 16, 32, 50, 50, 50], "tenths of seconds");
    assert_eq!((confirmation.servers, confirmation.right), (2, 2));
    assert!(
        confirmation.took_ms.is_some_and(|took| (20_000..26_000).contains(&took)),
        "{confirmation:?}"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn names_the_servers_with_old_values_after_the_deadline() {
    let mut place = Place::anywhere();
    place.play(right).await;
    place.play(|message, _| vec![answer(message, &[a(OLD)])]).await;
    let began = Instant::now();
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(began.elapsed().as_secs(), 60);
    assert_eq!(
        state_and_clause(&confirmation),
        (
            ConfirmationState::Partly,
            "confirmed by 1 of 2 name servers: ns2.example.net (127.0.53.3) does not return the \
             new values"
                .to_owned()
        )
    );
}

#[dynflare_testkit::test(start_paused)]
async fn a_server_that_does_not_answer_prevents_the_confirmation() {
    let mut place = Place::anywhere();
    place.play(right).await;
    place.list(Ipv4Addr::new(127, 0, 53, 99));
    place.play(|_, _| Vec::new()).await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!((confirmation.servers, confirmation.right, confirmation.took_ms), (3, 1, None));
    let why = confirmation.why.expect("there is a reason");
    assert!(
        why.starts_with("ns2.example.net (127.0.53.99) cannot be queried:")
            && why.ends_with(", and 1 more"),
        "{why}"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn ignores_answers_from_a_resolver_cache() {
    let mut place = Place::anywhere();
    place.play(right).await;
    place
        .play(|message, _| {
            let mut octets = answer(message, &[a(NEW)]);
            octets[2] &= !0x04;
            octets[3] |= 0x80;
            vec![octets]
        })
        .await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(
        confirmation_text(&confirmation),
        "confirmed by 1 of 2 name servers: ns2.example.net (127.0.53.3) cannot be checked, \
         because the local network intercepts DNS queries"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn explains_that_the_zone_delegates_the_name() {
    let mut place = Place::anywhere();
    place.play(|message, _| vec![delegation(message)]).await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(
        confirmation_text(&confirmation),
        "confirmed by 0 of 1 name servers: ns1.example.net (127.0.53.2) delegates \
         home.example.org, so this record has no effect; update the zone home.example.org itself, \
         or delete its NS records"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_a_truncated_query_over_tcp() {
    let mut place = Place::anywhere();
    place
        .play(|message, tcp| {
            if tcp {
                return vec![answer(message, &[a(NEW)])];
            }
            let mut octets = answer(message, &[]);
            octets[2] |= 0x02;
            vec![octets]
        })
        .await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!((confirmation.servers, confirmation.right), (1, 1), "{confirmation:?}");
}

#[dynflare_testkit::test(start_paused)]
async fn ignores_forged_responses_with_another_id_or_letter_case() {
    let forged = |message: &[u8]| {
        let mut id = answer(message, &[a(NEW)]);
        id[0] ^= 1;
        let mut case = answer(message, &[a(NEW)]);
        case[13] ^= 0x20;
        let mut count = answer(message, &[a(NEW)]);
        count[5] = 2;
        vec![id, case, count]
    };
    // Forged responses alone count as no response. Nobody can forge them over TCP.
    let mut place = Place::anywhere();
    place.play(move |message, tcp| if tcp { Vec::new() } else { forged(message) }).await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(confirmation.state, ConfirmationState::NotPossible, "{confirmation:?}");
    // Forged responses before the real one change nothing.
    let mut place = Place::anywhere();
    place
        .play(move |message, _| [forged(message), vec![answer(message, &[a(OLD)])]].concat())
        .await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert!(
        confirmation_text(&confirmation).ends_with("does not return the new values"),
        "{confirmation:?}"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn accepts_another_letter_case_over_tcp() {
    let mut place = Place::anywhere();
    place
        .play(|message, _| {
            let mut octets = answer(message, &[a(NEW)]);
            octets[12..question_end(message) - 4].make_ascii_lowercase();
            vec![octets]
        })
        .await;
    let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!((confirmation.servers, confirmation.right), (1, 1), "{confirmation:?}");
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_a_query_without_edns_if_the_server_does_not_support_it() {
    // Some servers repeat the question, others only send a header.
    for length in [12, usize::MAX] {
        let mut place = Place::anywhere();
        place
            .play(move |message, tcp| {
                let has_edns = message[11] > 0;
                let mut octets = answer(message, &[a(NEW)]);
                if has_edns {
                    octets = answer(message, &[]);
                    octets[3] |= 1;
                    octets.truncate(length);
                    octets[5] = u8::from(length > 12);
                }
                // This server has no TCP.
                if tcp { Vec::new() } else { vec![octets] }
            })
            .await;
        let confirmation = place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
        assert_eq!(
            (confirmation.servers, confirmation.right),
            (1, 1),
            "{length}: {confirmation:?}"
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn queries_disable_recursion_and_have_random_ids() {
    let mut place = Place::anywhere();
    let seen = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&seen);
    place
        .play(move |message, _| {
            noted.lock().expect("the mutex is not poisoned").push(message.to_vec());
            vec![answer(message, &[a(OLD)])]
        })
        .await;
    place.confirming().await.confirm(question(&[NEW], &[]), |_| {}).await;
    let seen = seen.lock().expect("the mutex is not poisoned");
    let mut heads: Vec<[u8; 2]> = seen.iter().map(|message| [message[0], message[1]]).collect();
    heads.sort_unstable();
    heads.dedup();
    assert!(heads.len() > seen.len() - 2, "the IDs are random");
    for message in seen.iter() {
        assert_eq!(message[2] & 1, 0, "no recursion");
        let end = question_end(message);
        assert_eq!(message[end..end + 5], [0, 0, 41, 0x04, 0xd0], "EDNS with 1232 octets");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn accepts_values_of_other_clients_but_no_old_ones() {
    let mut place = Place::anywhere();
    place.play(|message, _| vec![answer(message, &[a(NEW), a("203.0.113.99")])]).await;
    let confirming = place.confirming().await;
    let confirmation = confirming.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(confirmation.state, ConfirmationState::Confirmed);
    let gone = ConfirmationRequest {
        removed_values: vec!["203.0.113.99".to_owned()],
        ..question(&[NEW], &[])
    };
    assert_eq!(confirming.confirm(gone, |_| {}).await.state, ConfirmationState::Partly);
    let nothing = question(&[], &[]);
    assert_eq!(confirming.confirm(nothing, |_| {}).await.state, ConfirmationState::Partly);
}

#[dynflare_testkit::test(start_paused)]
async fn a_deleted_rrset_is_confirmed_by_its_absence() {
    let mut place = Place::anywhere();
    place
        .play(|message, _| {
            let mut octets = answer(message, &[]);
            octets[3] |= 3;
            vec![octets]
        })
        .await;
    let gone = ConfirmationRequest { removed_values: vec![OLD.to_owned()], ..question(&[], &[]) };
    assert_eq!(
        place.confirming().await.confirm(gone, |_| {}).await.state,
        ConfirmationState::Confirmed
    );
}

#[dynflare_testkit::test(start_paused)]
async fn compares_texts_and_names_as_data_and_not_as_strings() {
    let strings = |strings: &[&str]| -> Vec<u8> {
        strings
            .iter()
            .flat_map(|string| {
                [&[u8::try_from(string.len()).expect("short")], string.as_bytes()].concat()
            })
            .collect()
    };
    let long = "x".repeat(300);
    let https = [
        &[0, 1],
        wire_name("WWW.example.org").as_slice(),
        &[0, 1, 0, 3, 2],
        b"h2",
        &[0, 3, 0, 2, 1, 187],
    ]
    .concat();
    let table: [(RecordType, &str, Vec<u8>, bool); 9] = [
        (RecordType::Txt, "v=spf1 -all", strings(&["v=spf1 -all"]), true),
        (RecordType::Txt, "\"two\" \"strings\"", strings(&["two", "strings"]), true),
        (RecordType::Txt, "\"two\" \"strings\"", strings(&["twostrings"]), false),
        (RecordType::Txt, &long, strings(&[&long[..255], &long[255..]]), true),
        (RecordType::Https, "1 www.example.org. port=443 alpn=h2", https.clone(), true),
        (RecordType::Https, "1 www.example.org. alpn=h3", https, false),
        (
            RecordType::Mx,
            "10 mail.example.org",
            [&[0, 10], wire_name("Mail.Example.org").as_slice()].concat(),
            true,
        ),
        (
            RecordType::Srv,
            "0 5 5060 sip.example.org",
            [&[0, 0, 0, 5, 0x13, 0xc4], wire_name("sip.example.org").as_slice()].concat(),
            true,
        ),
        (
            RecordType::Caa,
            "0 issue ca.example.org",
            [&[0, 5], b"issue".as_slice(), b"ca.example.org"].concat(),
            true,
        ),
    ];
    for (rtype, value, data, same) in table {
        let mut place = Place::anywhere();
        place.play(move |message, _| vec![answer(message, &[(rtype.code(), data.clone())])]).await;
        let question = ConfirmationRequest {
            key: RrSetKey { name: name(HOME), rtype },
            ..question(&[value], &[])
        };
        let confirmation = place.confirming().await.confirm(question, |_| {}).await;
        assert_eq!(
            confirmation.state == ConfirmationState::Confirmed,
            same,
            "{rtype} {value}: {confirmation:?}"
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn also_asks_the_accounts_own_server_unless_it_requires_a_key() {
    let mut place = Place::anywhere();
    let public = place.play(right).await;
    let refused = |message: &[u8], _: bool| {
        let mut octets = answer(message, &[]);
        octets[3] |= 5;
        vec![octets]
    };
    let hidden = serve("127.0.0.1:0".parse().expect("an address"), Arc::new(right)).await;
    let closed = serve("127.0.0.1:0".parse().expect("an address"), Arc::new(refused)).await;
    let confirming = place.confirming().await;
    let confirmation =
        confirming.confirm(question(&[NEW], &[hidden, closed, public]), |_| {}).await;
    assert_eq!(
        (&confirmation.state, confirmation.servers, confirmation.right),
        (&ConfirmationState::Confirmed, 2, 2)
    );
    // A server listed for the zone must answer without a key.
    place.play(refused).await;
    // The result of the first search is used for a short time.
    tokio::time::advance(Duration::from_secs(10)).await;
    let confirmation = confirming.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(
        confirmation_text(&confirmation),
        "confirmed by 1 of 2 name servers: ns2.example.net (127.0.53.3) refused the query (REFUSED)"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn reports_that_a_zone_without_known_servers_cannot_be_confirmed() {
    let place = Place::anywhere();
    let confirming = place.confirming().await;
    let began = Instant::now();
    let confirmation = confirming.confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(
        confirmation_text(&confirmation),
        "could not be confirmed: the resolver returned no name servers for example.org"
    );
    assert_eq!(began.elapsed(), Duration::ZERO);
    // If only the account's own server knows the zone, its answer is enough.
    let own = serve("127.0.0.1:0".parse().expect("an address"), Arc::new(right)).await;
    assert_eq!(
        confirmation_text(&confirming.confirm(question(&[NEW], &[own]), |_| {}).await),
        "confirmed by 1 of 1 name servers in 0.1 s"
    );
    let wrong = question(&["home"], &[]);
    assert_eq!(
        confirmation_text(&confirming.confirm(wrong, |_| {}).await),
        "could not be confirmed: \"home\" is not a valid A record: \"home\" is not an IPv4 address"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn retries_a_failing_resolver_and_uses_the_others() {
    let mut place = Place::anywhere();
    place.play(right).await;
    let asked = Arc::new(AtomicUsize::new(0));
    let true_one = place.resolver().await;
    let count = Arc::clone(&asked);
    let flaky = serve(
        "127.0.0.1:0".parse().expect("an address"),
        Arc::new(move |message: &[u8], _| {
            count.fetch_add(1, Ordering::Relaxed);
            vec![server_failure(message)]
        }),
    )
    .await;
    let confirmation = confirming(flaky, place.port).confirm(question(&[NEW], &[]), |_| {}).await;
    assert_eq!(
        confirmation_text(&confirmation),
        "could not be confirmed: the resolver 127.0.0.1 returned SERVFAIL"
    );
    assert!(asked.load(Ordering::Relaxed) > 10);
    let both = ConfirmationSettings {
        resolvers: Resolvers::Addresses(vec![flaky, true_one]),
        port: place.port,
        ..ConfirmationSettings::default()
    };
    let confirming = Confirmer::new(Network::new(NetworkSettings::default()), both);
    assert_eq!(
        confirming.confirm(question(&[NEW], &[]), |_| {}).await.state,
        ConfirmationState::Confirmed
    );
}

#[dynflare_testkit::test]
async fn only_some_of_many_changes_are_confirmed_at_the_same_time() {
    let (mut place, names) = (Place::anywhere(), Arc::new(Mutex::new(BTreeSet::new())));
    let seen = Arc::clone(&names);
    let count = move || seen.lock().expect("the mutex is not poisoned").len();
    let has_arrived = Arc::new(AtomicBool::new(false));
    let is_new = Arc::clone(&has_arrived);
    place
        .play(move |message, _| {
            names.lock().expect("the mutex is not poisoned").insert(asked(message).0);
            vec![answer(message, &[a(if is_new.load(Ordering::SeqCst) { NEW } else { OLD })])]
        })
        .await;
    let (confirmer, mut tasks) = (place.confirming().await, tokio::task::JoinSet::new());
    for number in 0..100 {
        let (confirmer, mut request) = (confirmer.clone(), question(&[NEW], &[]));
        request.key.name = name(&format!("h{number}.{ZONE}"));
        tasks.spawn(async move { confirmer.confirm(request, |_| {}).await });
    }
    wait_for(async || count(), |count| *count >= 16).await;
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert_eq!(count(), 16);
    // The other confirmations do not search for the servers again, so they do not find this one.
    place.list(Ipv4Addr::new(127, 0, 53, 99));
    has_arrived.store(true, Ordering::SeqCst);
    let results = tasks.join_all().await;
    assert!(
        results
            .iter()
            .all(|result| (&result.state, result.servers) == (&ConfirmationState::Confirmed, 1)),
        "{results:?}"
    );
}
