//! Names that get their first record at a provider with whole RRsets.

use crate::confirm::simulated::{a, delegation};
use crate::round::fixture::{Account, Play, key, name, outcomes};
use crate::support::scripted_dns::{Place, answer};
use dynflare_core::plan::{ObservedValue, PlanNote, PlanRefusal};
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_engine::round::RoundMode;
use dynflare_report::event::RecordOutcome;

fn both() -> [RrSetKey; 2] {
    [RecordType::A, RecordType::Aaaa].map(|rtype| key("home.example.org", rtype))
}

fn holding(rtype: RecordType, value: &str) -> Account {
    let account = Account::default();
    let key = key("home.example.org", rtype);
    let set = RrSet { key: key.clone(), ttl: Some(300), values: vec![value.to_owned()] };
    account.held().sets.insert(key, set);
    account
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_add_addresses_to_an_alias() {
    for mode in [RoundMode::Plan, RoundMode::Apply] {
        let account = holding(RecordType::Cname, "other.example.net");
        let finished = Play { mode, ..Play::new(&account) }.sets(&both()).await;
        let alias = ObservedValue { content: "other.example.net".to_owned(), id: None };
        for record in &finished.records {
            let RecordOutcome::Refused(refusal) = &record.outcome else {
                panic!("{:?}", record.outcome)
            };
            assert_eq!(*refusal, PlanRefusal::Cname(alias.clone()));
        }
        let held = account.held();
        assert_eq!((held.written, held.sets.len()), (0, 1), "the alias is unchanged");
        assert_eq!(held.examined, [name("home.example.org")], "one question for both types");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_examine_names_with_records() {
    let account = holding(RecordType::A, "203.0.113.1");
    let finished = Play::new(&account).sets(&both()[..1]).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    assert_eq!(account.held().examined, []);
}

#[dynflare_testkit::test(start_paused)]
async fn explains_that_the_zone_delegates_a_new_name() {
    let notes = async |answer: fn(&[u8]) -> Vec<u8>| {
        let mut place = Place::anywhere();
        place.play(move |message, _| vec![answer(message)]).await;
        let name_servers = Some(place.confirming().await);
        let finished =
            Play { name_servers, ..Play::new(&Account::default()) }.sets(&both()[..1]).await;
        assert_eq!(
            outcomes(&finished),
            ["changed"],
            "the name servers that this machine reaches may differ"
        );
        finished.records[0].notes.clone()
    };
    assert_eq!(notes(delegation).await, [PlanNote::Delegated(name("home.example.org"))]);
    assert_eq!(notes(|message| answer(message, &[])).await, []);
    assert_eq!(notes(|message| answer(message, &[a("203.0.113.1")])).await, []);
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_look_for_the_delegation_of_a_name_that_is_not_compared_with_dns() {
    let mut place = Place::anywhere();
    place.play(|message, _| vec![delegation(message)]).await;
    let name_servers = Some(place.confirming().await);

    let play =
        Play { name_servers, not_compared: both().to_vec(), ..Play::new(&Account::default()) };
    let finished = play.sets(&both()[..1]).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    assert_eq!(finished.records[0].notes, []);
}
