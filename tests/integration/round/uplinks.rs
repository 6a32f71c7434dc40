//! Records that follow the first working uplink: what causes a change to the next one, and what
//! does not.

use super::fixture::FinishedRound;
use crate::round::fixture::{Account, Play, Says, VOICES, key, outcomes};
use dynflare_core::address::Family;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::round::Interrupt;
use std::time::Duration;
use tokio::time::sleep;

const HOME: &str = "home.example.org";
const FIBRE: &str = "203.0.113.7";
const LTE: &str = "198.51.100.7";

/// A round with these answers over the fibre uplink, and agreeing answers over LTE.
fn play(account: &Account, memory: SavedState, fibre: [Says; VOICES]) -> Play {
    let uplinks = vec![("fibre", fibre), ("lte", [Says::Address(LTE); VOICES])];
    Play { uplinks, memory, ..Play::new(account) }
}

async fn round(play: Play) -> FinishedRound {
    play.records(&[key(HOME, RecordType::A)]).await
}

/// An account whose record follows the fibre uplink.
async fn following_the_fibre() -> (Account, SavedState) {
    let account = Account::default();
    let first = round(play(&account, SavedState::default(), [Says::Address(FIBRE); VOICES])).await;
    assert_eq!(
        (outcomes(&first), account.contents(HOME)),
        (vec!["changed"], vec![FIBRE.to_owned()])
    );
    (account, first.saved_state)
}

fn followed(saved_state: &SavedState) -> Option<&str> {
    saved_state.uplinks.selected_uplink("fibre,lte", Family::V4)
}

#[dynflare_testkit::test(start_paused)]
async fn changes_to_the_next_uplink_if_one_has_no_connection() {
    // A source within the operator's own network still answers if the connection to the Internet is
    // lost.
    let island = [Says::Address(FIBRE), Says::Nothing, Says::Nothing];
    for fibre in
        [[Says::Nothing; VOICES], [Says::NoRoute; VOICES], [Says::NoAddress; VOICES], island]
    {
        let (account, saved_state) = following_the_fibre().await;
        let finished = round(play(&account, saved_state, fibre)).await;
        assert_eq!(outcomes(&finished), ["changed"], "{fibre:?}");
        assert_eq!(
            (account.contents(HOME), followed(&finished.saved_state)),
            (vec![LTE.to_owned()], Some("lte"))
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_interrupted_detection_does_not_cause_a_change_of_the_uplink() {
    let (account, saved_state) = following_the_fibre().await;
    let interrupt = Interrupt::default();
    let asking = Play {
        interrupt: interrupt.clone(),
        ..play(&account, saved_state, [Says::Nothing; VOICES])
    };
    let event = async {
        sleep(Duration::from_secs(1)).await;
        interrupt.set();
    };
    let (finished, ()) = tokio::join!(round(asking), event);
    assert_eq!(outcomes(&finished), ["not-agreed"]);
    assert_eq!(
        (account.contents(HOME), followed(&finished.saved_state)),
        (vec![FIBRE.to_owned()], Some("fibre"))
    );
}

#[dynflare_testkit::test(start_paused)]
async fn neither_leaves_nor_selects_an_uplink_with_contradictory_answers() {
    let split = ["203.0.113.7", "203.0.113.8", "203.0.113.9"].map(Says::Address);
    let (account, saved_state) = following_the_fibre().await;
    let finished = round(play(&account, saved_state, split)).await;
    assert_eq!(outcomes(&finished), ["not-agreed"]);
    assert_eq!(
        (account.contents(HOME), followed(&finished.saved_state)),
        (vec![FIBRE.to_owned()], Some("fibre"))
    );

    let away = round(play(&account, finished.saved_state, [Says::Nothing; VOICES])).await;
    assert_eq!(account.contents(HOME), [LTE]);
    let finished = round(play(&account, away.saved_state, split)).await;
    assert_eq!(outcomes(&finished), ["unchanged"]);

    // A record that does not follow an uplink yet waits until the address over the first one is
    // known.
    let account = Account::default();
    let finished = round(play(&account, SavedState::default(), split)).await;
    assert_eq!((outcomes(&finished), followed(&finished.saved_state)), (vec!["not-agreed"], None));
    assert_eq!(account.contents(HOME), [""; 0]);
}
