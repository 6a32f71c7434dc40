//! Name servers that return further addresses, which the provider does not list.

use crate::round::fixture::{Account, Play, key};
use crate::support::scripted_dns::{HOME, NEW, OLD, Place, answer};
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use std::net::Ipv4Addr;
use std::time::Duration;

const FURTHER: &str = "192.0.2.80";

/// Name servers, each of which returns one of these lists.
async fn servers(answers: &[&[&str]]) -> Place {
    let mut place = Place::anywhere();
    for addresses in answers {
        let octets = |text: &&str| text.parse::<Ipv4Addr>().expect("an address").octets().to_vec();
        let records: Vec<_> = addresses.iter().map(|address| (1, octets(address))).collect();
        place.play(move |query, _| vec![answer(query, &records)]).await;
    }
    place
}

/// Runs a check, and returns the unlisted addresses and the state after it.
async fn check(play: Play, place: &Place) -> (Vec<String>, SavedState) {
    let play = Play { name_servers: Some(place.confirming().await), ..play };
    let finished = play.records(&[key(HOME, RecordType::A)]).await;

    let other = finished.records[0].other_addresses.as_ref().expect("the record was listed");
    (other.unlisted.iter().map(ToString::to_string).collect(), finished.saved_state)
}

/// The unlisted addresses of an unchanged record, if each name server returns one of these lists.
async fn unlisted(answers: &[&[&str]]) -> Vec<String> {
    let account = Account::default();
    account.record(HOME, NEW);
    check(Play::new(&account), &servers(answers).await).await.0
}

#[dynflare_testkit::test(start_paused)]
async fn an_address_is_only_noted_if_every_answer_with_ours_has_it() {
    assert_eq!(unlisted(&[&[NEW, FURTHER], &[NEW, FURTHER]]).await, [FURTHER]);
    assert_eq!(unlisted(&[&[OLD], &[NEW, FURTHER]]).await, [FURTHER]);

    assert_eq!(unlisted(&[&[NEW, FURTHER], &[NEW]]).await, [""; 0]);
    assert_eq!(unlisted(&[&[OLD, FURTHER], &[NEW]]).await, [""; 0]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_deleted_record_is_only_called_unlisted_if_dns_keeps_it_for_half_an_hour() {
    let place = servers(&[&[NEW, FURTHER]]).await;
    let account = Account::default();
    account.record(HOME, NEW);
    account.record(HOME, FURTHER);
    let records = || account.held();
    records().records[1].attributes.comment = None;

    let (_, mut memory) = check(Play::new(&account), &place).await;
    records().records.pop();

    let start = Play::new(&account).now;
    for (minutes, expected) in [(60, &[][..]), (89, &[]), (150, &[FURTHER])] {
        let play = Play {
            memory,
            now: start.plus(Duration::from_secs(minutes * 60)),
            ..Play::new(&account)
        };
        let (unlisted, state) = check(play, &place).await;
        assert_eq!(unlisted, expected, "after {minutes} minutes");
        memory = state;
    }
}
