//! Name servers that return further addresses, which the provider does not list.

use crate::round::fixture::{Account, Play, key};
use crate::support::scripted_dns::{HOME, NEW, OLD, Place, answer};
use dynflare_core::record::RecordType;
use std::net::Ipv4Addr;

const FURTHER: &str = "192.0.2.80";

/// The unlisted addresses of an unchanged record, if each name server returns one of these lists.
async fn unlisted(answers: &[&[&str]]) -> Vec<String> {
    let mut place = Place::anywhere();
    for addresses in answers {
        let octets = |text: &&str| text.parse::<Ipv4Addr>().expect("an address").octets().to_vec();
        let records: Vec<_> = addresses.iter().map(|address| (1, octets(address))).collect();
        place.play(move |query, _| vec![answer(query, &records)]).await;
    }

    let account = Account::default();
    account.record(HOME, NEW);
    let play = Play { name_servers: Some(place.confirming().await), ..Play::new(&account) };
    let finished = play.records(&[key(HOME, RecordType::A)]).await;

    let other = finished.records[0].other_addresses.as_ref().expect("the record was listed");
    other.unlisted.iter().map(ToString::to_string).collect()
}

#[dynflare_testkit::test(start_paused)]
async fn an_address_is_only_noted_if_every_answer_with_ours_has_it() {
    assert_eq!(unlisted(&[&[NEW, FURTHER], &[NEW, FURTHER]]).await, [FURTHER]);
    assert_eq!(unlisted(&[&[OLD], &[NEW, FURTHER]]).await, [FURTHER]);

    assert!(unlisted(&[&[NEW, FURTHER], &[NEW]]).await.is_empty());
    assert!(unlisted(&[&[OLD, FURTHER], &[NEW]]).await.is_empty());
}
