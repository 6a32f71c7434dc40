//! The state that is saved before and after an RRset is written, in case the process ends in
//! between.

use crate::round::fixture::{Account, Play, Says, Write, key, outcomes};
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state::StateStore;
use dynflare_net::BoxFuture;
use parking_lot::Mutex;
use std::sync::Arc;

const HOME: &str = "home.example.org";

/// Collects every saved state, with the number of writes to the account at that time.
#[derive(Clone)]
struct Noting {
    account: Account,
    states: Arc<Mutex<Vec<(usize, SavedState)>>>,
}

impl Noting {
    fn new(account: &Account) -> Self {
        Self { account: account.clone(), states: Arc::default() }
    }

    /// For each saved state: the number of writes and the managed values.
    fn states(&self) -> Vec<(usize, Vec<String>)> {
        let states = self.states.lock();
        states
            .iter()
            .map(|(written, saved_state)| (*written, saved_state.managed_values(&place())))
            .collect()
    }
}

impl StateStore for Noting {
    fn save(&self, saved_state: SavedState) -> BoxFuture<'_, ()> {
        let written = self.account.held().written;
        self.states.lock().push((written, saved_state));
        Box::pin(std::future::ready(()))
    }
}

fn place() -> AccountRrSetKey {
    AccountRrSetKey { account: "account".to_owned(), key: key(HOME, RecordType::A) }
}

fn play(account: &Account, noting: &Noting, (address, memory): (&'static str, SavedState)) -> Play {
    let keeper = Some(Arc::new(noting.clone()) as Arc<dyn StateStore>);
    Play { v4: Says::Address(address), memory, keeper, ..Play::new(account) }
}

#[dynflare_testkit::test(start_paused)]
async fn saves_the_intended_values_before_a_write_and_the_published_ones_after_it() {
    let (account, keys) = (Account::default(), [key(HOME, RecordType::A)]);
    let noting = Noting::new(&account);
    let first = play(&account, &noting, ("203.0.113.7", SavedState::default())).sets(&keys).await;
    assert_eq!(outcomes(&first), ["changed"]);
    let second = play(&account, &noting, ("203.0.113.8", first.saved_state)).sets(&keys).await;
    assert_eq!(outcomes(&second), ["changed"]);
    let strings = |values: &[&str]| values.iter().map(ToString::to_string).collect::<Vec<_>>();
    assert_eq!(
        noting.states(),
        [
            (0, strings(&["203.0.113.7"])),
            (1, strings(&["203.0.113.7"])),
            (1, strings(&["203.0.113.7", "203.0.113.8"])),
            (2, strings(&["203.0.113.8"])),
        ]
    );
    let states = noting.states().len();
    let third = play(&account, &noting, ("203.0.113.8", second.saved_state)).sets(&keys).await;
    assert_eq!(outcomes(&third), ["unchanged"]);
    assert_eq!(noting.states().len(), states, "a round without changes saves nothing");
}

#[dynflare_testkit::test(start_paused)]
async fn forgets_the_intended_values_of_a_refused_write() {
    let (account, keys) = (Account::default(), [key(HOME, RecordType::A)]);
    account.writing(HOME, &[Write::Denied]);
    let noting = Noting::new(&account);
    let mut saved_state = SavedState::default();
    saved_state.note_intended(&place(), &["203.0.113.5".to_owned()]);
    let finished = play(&account, &noting, ("203.0.113.7", saved_state)).sets(&keys).await;
    assert_eq!(outcomes(&finished), ["failed"]);
    assert_eq!(
        finished.saved_state.managed_values(&place()),
        ["203.0.113.5"],
        "values that an earlier run may have written are kept"
    );
    assert_eq!(noting.states().len(), 1);
}

#[dynflare_testkit::test(start_paused)]
async fn keeps_the_intended_values_of_an_unconfirmed_write() {
    let (account, keys) = (Account::default(), [key(HOME, RecordType::A)]);
    account.writing(HOME, &[Write::Forgotten]);
    let noting = Noting::new(&account);
    let finished =
        play(&account, &noting, ("203.0.113.7", SavedState::default())).sets(&keys).await;
    assert_eq!(outcomes(&finished), ["unconfirmed"]);
    assert_eq!(finished.saved_state.managed_values(&place()), ["203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn forgets_intended_values_that_are_not_in_the_rrset() {
    let (account, keys) = (Account::default(), [key(HOME, RecordType::A)]);
    let noting = Noting::new(&account);
    let mut saved_state = play(&account, &noting, ("203.0.113.7", SavedState::default()))
        .sets(&keys)
        .await
        .saved_state;
    saved_state.note_intended(&place(), &["203.0.113.8".to_owned()]);
    let finished = play(&account, &noting, ("203.0.113.7", saved_state)).sets(&keys).await;
    assert_eq!(outcomes(&finished), ["unchanged"]);
    assert_eq!(finished.saved_state.managed_values(&place()), ["203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn saves_the_new_value_of_a_record_without_a_mark_before_the_write() {
    let (account, keys) = (Account::default(), [key(HOME, RecordType::A)]);
    account.record(HOME, "203.0.113.1");
    account.held().records[0].attributes.comment = Some("web server".to_owned());
    let noting = Noting::new(&account);
    let finished =
        play(&account, &noting, ("203.0.113.7", SavedState::default())).records(&keys).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    let managed = vec!["203.0.113.7".to_owned()];
    assert_eq!(noting.states(), [(0, managed.clone()), (1, managed)]);
}

#[dynflare_testkit::test(start_paused)]
async fn records_with_an_owner_mark_need_no_saved_intention() {
    let (account, keys) = (Account::default(), [key(HOME, RecordType::A)]);
    let noting = Noting::new(&account);
    let finished =
        play(&account, &noting, ("203.0.113.7", SavedState::default())).records(&keys).await;
    assert_eq!(outcomes(&finished), ["changed"]);
    let states = noting.states.lock();
    let [(1, saved_state)] = states.as_slice() else { panic!("one state, after the write") };
    assert_eq!(
        saved_state.changes(&place()).len(),
        1,
        "the change is saved for the safety checks of the next run"
    );
}
