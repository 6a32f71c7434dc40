//! The machine has several permanent IPv6 addresses or networks, and services only see one of them.

use crate::round::fixture::{Account, Play, Says, key};
use dynflare_core::Timestamp;
use dynflare_core::plan::PlanEffect;
use dynflare_core::record::{Record, RecordAttributes, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::ReviewSetup;
use dynflare_net::interfaces::NetworkSnapshot;
use dynflare_source::interface::local_network::LocalNetwork;
use std::future::ready;
use std::sync::Arc;

const HOME: &str = "home.example.org";

/// What a record with `existing` has after a run without saved state, in which services see `seen`.
async fn publish(existing: &str, seen: &'static str) -> String {
    publish_with(SavedState::default(), existing, seen).await
}

async fn publish_with(memory: SavedState, existing: &str, seen: &'static str) -> String {
    let addresses = [
        ("2001:db8:1::7e57/64", 0x1, 300),
        ("2001:db8:1::50/64", 0, 9_000),
        ("2001:db8:1::233/128", 0, 600),
        ("2001:db8:2::233/64", 0, 600),
    ];
    let network =
        LocalNetwork { snapshot: NetworkSnapshot::sample(&addresses), ..LocalNetwork::default() };
    let review = ReviewSetup {
        local_network: Some(Arc::new(move || Box::pin(ready(network.clone())))),
        ..ReviewSetup::default()
    };

    let (account, key) = (Account::default(), key(HOME, RecordType::Aaaa));
    let (id, content) = ("1".to_owned(), existing.to_owned());
    account.held().records.push(Record {
        id,
        key: key.clone(),
        content,
        attributes: RecordAttributes::default(),
    });

    Play { v6: Says::Address(seen), review, memory, ..Play::new(&account) }.records(&[key]).await;
    account.contents(HOME).concat()
}

#[dynflare_testkit::test(start_paused)]
async fn the_address_in_the_record_stays_and_a_new_prefix_keeps_its_ending() {
    for seen in ["2001:db8:1::7e57", "2001:db8:1::50"] {
        assert_eq!(publish("2001:db8:1::233", seen).await, "2001:db8:1::233");
        assert_eq!(publish("2001:db8:9::233", seen).await, "2001:db8:1::233");
        assert_eq!(publish("2001:db8:9::1", seen).await, "2001:db8:1::50");
        // The machine still has this one, but no service has seen that its prefix works.
        assert_eq!(publish("2001:db8:2::233", seen).await, "2001:db8:1::233");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn the_previous_ending_returns_if_its_address_appears_after_the_new_prefix() {
    for (previous, expected) in
        [("2001:db8:9::233", "2001:db8:1::233"), ("2001:db8:1::233", "2001:db8:1::50")]
    {
        let (key, mut state) = (key(HOME, RecordType::Aaaa), SavedState::default());
        let (removed, added) = (vec![previous.to_owned()], vec!["2001:db8:1::50".to_owned()]);
        state.note_change(
            &Play::place(&key),
            &PlanEffect { key, added, removed, deletions: 0 },
            Timestamp::from_secs(999_990),
        );

        assert_eq!(publish_with(state, "2001:db8:1::50", "2001:db8:1::50").await, expected);
    }
}
