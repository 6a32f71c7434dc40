//! The look at DNS, with simulated name servers: which answers count as what visitors get.

use super::simulated::a;
use crate::support::scripted_dns::{NEW, OLD, Place, answer, asked, question, wire_name};
use dynflare_core::saved_state::dns_finding::DnsObstacle;
use dynflare_engine::confirm::{DnsQuestion, NameServers};
use std::time::Duration;
use tokio::time::Instant;

/// Bits of the fourth octet of a response (RFC 1035 §4.1.1).
const RECURSION_AVAILABLE: u8 = 0x80;
const NXDOMAIN: u8 = 3;
const REFUSED: u8 = 5;

const PRIVATE: &str = "192.168.1.2";

/// The values at a zone's only server, which responds like this.
async fn look_up(respond: fn(&[u8]) -> Vec<Vec<u8>>) -> Result<String, DnsObstacle> {
    let mut place = Place::anywhere();
    place.play(move |query, _| respond(query)).await;

    let record = question(&[NEW], &[]);
    let deadline = Instant::now() + Duration::from_secs(10);
    let question = DnsQuestion { zone: None, key: &record.key, expected: &record.values, deadline };
    Ok(place.confirming().await.look_up(question).await?[0].values.join(" "))
}

fn response(query: &[u8], addresses: &[&str], bits: u8) -> Vec<Vec<u8>> {
    let mut octets = answer(query, &addresses.iter().map(|address| a(address)).collect::<Vec<_>>());
    octets[3] |= bits;
    vec![octets]
}

/// A private address for each name, and these bits for the root.
fn private_response(query: &[u8], for_root: u8) -> Vec<Vec<u8>> {
    if asked(query).0.is_empty() {
        response(query, &[], for_root)
    } else {
        response(query, &[PRIVATE], 0)
    }
}

#[dynflare_testkit::test]
async fn another_address_and_a_missing_name_are_answers() {
    assert_eq!(look_up(|query| response(query, &[OLD], 0)).await.as_deref(), Ok(OLD));
    assert_eq!(look_up(|query| response(query, &[], NXDOMAIN)).await.as_deref(), Ok(""));
}

#[dynflare_testkit::test]
async fn silence_a_refusal_and_an_alias_cannot_tell() {
    assert_eq!(look_up(|_| Vec::new()).await, Err(DnsObstacle::Silence));
    assert_eq!(look_up(|query| response(query, &[], REFUSED)).await, Err(DnsObstacle::Silence));

    let alias = |query: &[u8]| vec![answer(query, &[(5, wire_name("www.example.net"))])];
    assert_eq!(look_up(alias).await, Err(DnsObstacle::Alias));
}

#[dynflare_testkit::test]
async fn the_local_entries_of_a_resolver_cannot_tell() {
    let local = Err(DnsObstacle::LocalAnswer);
    assert_eq!(look_up(|query| response(query, &[OLD], RECURSION_AVAILABLE)).await, local);
    assert_eq!(look_up(|query| response(query, &[], RECURSION_AVAILABLE | NXDOMAIN)).await, local);
    assert_eq!(look_up(|query| private_response(query, RECURSION_AVAILABLE)).await, local);
}

#[dynflare_testkit::test]
async fn a_private_address_at_the_provider_is_an_answer() {
    assert_eq!(look_up(|query| private_response(query, REFUSED)).await.as_deref(), Ok(PRIVATE));
}
