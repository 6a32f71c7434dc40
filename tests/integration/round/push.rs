//! Rounds with write-only providers: which addresses are sent together, repeated or deleted.

mod family_from_dns;

use super::fixture::FinishedRound;
use crate::confirm::simulated::a;
use crate::round::fixture::{Account, Play, Says, key, outcomes};
use crate::support::scripted_dns::{NEW, OLD, Place, answer, asked};
use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::desired::record_policy::{CleanupPolicy, FamilyRequirement, RecordPolicy};
use dynflare_core::failure::suspension::SuspensionPeriod;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{PlanEffect, PlanNote};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::ReleaseScope;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::confirm::Confirmer;
use dynflare_engine::round::{AddressInput, RoundMode};
use dynflare_messages::clean::Cleaner;
use dynflare_provider::push::{
    OmittedFamily, PushAdapter, PushFamilyScope, PushLimits, PushOutcome, PushUpdate,
    PushUpdateError, ReplyScope, ShortDigest,
};
use dynflare_report::cause;
use dynflare_report::event::KnowledgeOrigin;
use parking_lot::Mutex;
use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const NOW: Timestamp = Timestamp::from_secs(1_000_000);

/// What the provider does with a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Does {
    #[default]
    Takes,
    Panics,
    Forgets,
    RefusesTheAccount,
}

/// A provider that records every request.
#[derive(Clone, Default)]
struct Scripted {
    per_call: PushFamilyScope,
    does: Does,
    settings: u8,
    is_outside_dns: bool,
    has_no_cooldown: bool,
    resets_omitted_family: bool,
    calls: Arc<Mutex<Vec<String>>>,
}

impl Scripted {
    /// Returns the requests since the last call, each as a list of its updates.
    fn calls(&self) -> Vec<String> {
        std::mem::take(&mut self.calls.lock())
    }

    fn doing(&self, does: Does) -> Self {
        Self { does, ..self.clone() }
    }
}

#[async_trait]
impl PushAdapter for Scripted {
    fn limits(&self) -> PushLimits {
        PushLimits {
            cooldown: Duration::from_secs(if self.has_no_cooldown { 0 } else { 60 }),
            refresh: None,
            names_per_call: 2,
            per_call: self.per_call,
        }
    }

    fn settings_digest(&self, salt: u64) -> ShortDigest {
        [self.settings, salt.to_le_bytes()[0], 0]
    }

    fn is_in_dns(&self, _name: &DomainName) -> bool {
        !self.is_outside_dns
    }

    fn omitted_family(&self) -> OmittedFamily {
        match self.per_call {
            PushFamilyScope::WholeName if self.resets_omitted_family => OmittedFamily::Reset,
            PushFamilyScope::WholeName => OmittedFamily::MayBeDeleted,
            PushFamilyScope::OneFamily | PushFamilyScope::BothFamilies => OmittedFamily::Kept,
        }
    }

    async fn push(&self, steps: &[PushUpdate]) -> Vec<Result<PushOutcome, PushUpdateError>> {
        let step = |step: &PushUpdate| {
            format!(
                "{}={}+{}",
                step.key.rtype,
                step.values.join(","),
                step.other_family_values.join(",")
            )
        };
        let call = steps.iter().map(step).collect::<Vec<String>>().join(" ");
        self.calls.lock().push(call);
        match self.does {
            Does::Takes => steps.iter().map(|_| Ok(PushOutcome::Updated)).collect(),
            Does::Panics => panic!("planted in a push"),
            Does::Forgets => Vec::new(),
            Does::RefusesTheAccount => {
                let refused = PushUpdateError {
                    fault: Box::new(Fault::new(FaultClass::Denied, "refused")),
                    scope: ReplyScope::Account,
                    suspension: Some(SuspensionPeriod::UntilChanged),
                    may_have_been_sent: true,
                };
                steps.iter().map(|_| Err(refused.clone())).collect()
            }
        }
    }
}

fn both() -> [RrSetKey; 2] {
    [key("home.example.org", RecordType::A), key("home.example.org", RecordType::Aaaa)]
}

fn home() -> [RrSetKey; 1] {
    [key("home.example.org", RecordType::A)]
}

fn play(saved_state: SavedState, now: Timestamp) -> Play {
    Play { memory: saved_state, now, ..Play::new(&Account::default()) }
}

async fn round(
    adapter: &Scripted,
    keys: &[RrSetKey],
    saved_state: SavedState,
    now: Timestamp,
) -> FinishedRound {
    play(saved_state, now).pushes(keys, adapter.clone()).await
}

#[dynflare_testkit::test(start_paused)]
async fn passes_both_addresses_of_a_name_together_if_one_request_accepts_both() {
    for (per_call, expected) in [
        (PushFamilyScope::BothFamilies, vec!["A=203.0.113.7+ AAAA=2001:db8::7+"]),
        (PushFamilyScope::WholeName, vec!["A=203.0.113.7+ AAAA=2001:db8::7+"]),
    ] {
        let adapter = Scripted { per_call, ..Scripted::default() };
        let finished = round(&adapter, &both(), SavedState::default(), NOW).await;
        assert_eq!(outcomes(&finished), ["changed", "changed"]);
        assert_eq!(adapter.calls(), expected);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn passes_both_changed_addresses_together_if_one_is_detected_later() {
    let adapter = Scripted { per_call: PushFamilyScope::BothFamilies, ..Scripted::default() };
    let finished = round(&adapter, &both(), SavedState::default(), NOW).await;
    adapter.calls();
    let settled = finished.records.into_iter().filter_map(|record| record.desired).collect();
    let (v4, v6) = (Says::Address("203.0.113.8"), Says::Late("2001:db8::8"));
    let changed =
        Play { v4, v6, settled, ..play(finished.saved_state, NOW.plus(Duration::from_mins(1))) };
    let finished = changed.pushes(&both(), adapter.clone()).await;
    assert_eq!(outcomes(&finished), ["changed", "changed"]);
    assert_eq!(adapter.calls(), ["A=203.0.113.8+2001:db8::7 AAAA=2001:db8::8+203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_new_family_is_sent_second_and_with_the_current_address_of_the_other() {
    let adapter = Scripted {
        per_call: PushFamilyScope::WholeName,
        has_no_cooldown: true,
        ..Scripted::default()
    };
    let saved_state = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();

    let changed = Play {
        v4: Says::Address("203.0.113.8"),
        ..play(saved_state, NOW.plus(Duration::from_mins(1)))
    };
    changed.pushes(&both(), adapter.clone()).await;
    assert_eq!(adapter.calls(), ["A=203.0.113.8+", "AAAA=2001:db8::7+203.0.113.8"]);
}

#[dynflare_testkit::test(start_paused)]
async fn keeps_the_other_address_if_the_families_use_different_uplinks() {
    let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
    for by_uplink in [RecordType::A, RecordType::Aaaa] {
        let play = Play { by_uplink: Some(by_uplink), ..play(SavedState::default(), NOW) };
        let finished = play.pushes(&both(), adapter.clone()).await;
        assert_eq!(outcomes(&finished), ["changed", "changed"]);
        assert_eq!(adapter.calls(), ["A=203.0.113.7+ AAAA=2001:db8::7+"]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn sends_the_saved_address_of_a_family_that_is_currently_unknown() {
    let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
    let saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let play = Play {
        v4: Says::Address("203.0.113.8"),
        v6: Says::Nothing,
        ..play(saved_state, NOW.plus(Duration::from_mins(1)))
    };
    let finished = play.pushes(&both(), adapter.clone()).await;
    assert_eq!(outcomes(&finished), ["changed", "not-agreed"]);
    assert_eq!(adapter.calls(), ["A=203.0.113.8+2001:db8::7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn notes_that_an_unknown_address_of_the_other_family_is_replaced() {
    let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
    let finished = round(&adapter, &home(), SavedState::default(), NOW).await;
    assert_matches!(finished.records[0].notes.as_slice(), [PlanNote::Replaces(_)]);
    let adapter = Scripted::default();
    let finished = round(&adapter, &home(), SavedState::default(), NOW).await;
    assert_eq!(finished.records[0].notes, []);
}

#[dynflare_testkit::test(start_paused)]
async fn waits_if_an_update_would_delete_the_other_familys_unknown_address() {
    let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
    for mode in [RoundMode::Plan, RoundMode::Apply] {
        let undecided = Play { v4: Says::Nothing, mode, ..play(SavedState::default(), NOW) };
        let finished = undecided.pushes(&both(), adapter.clone()).await;
        assert_eq!(
            (outcomes(&finished), adapter.calls().len()),
            (vec!["not-agreed", "not-agreed"], 0)
        );
        let why = cause::explain(&finished.records[1], &Cleaner::default())
            .expect("the record has a problem");
        assert_eq!(
            why.cause,
            "an update at this provider replaces both IP addresses of the hostname, and the IPv4 \
             address is unknown"
        );
    }
    // The update was not confirmed, so the name has either the first or the second address. Neither
    // may be sent as the current one.
    let saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;
    let changed = Play {
        v4: Says::Address("203.0.113.8"),
        ..play(saved_state, NOW.plus(Duration::from_mins(1)))
    };
    let saved_state = changed.pushes(&both(), adapter.doing(Does::Panics)).await.saved_state;
    adapter.calls();
    let undecided = Play {
        v4: Says::Nothing,
        v6: Says::Address("2001:db8::8"),
        ..play(saved_state, NOW.plus(Duration::from_mins(2)))
    };
    let finished = undecided.pushes(&both(), adapter.clone()).await;
    assert_eq!((outcomes(&finished), adapter.calls().len()), (vec!["not-agreed", "not-agreed"], 0));
}

#[dynflare_testkit::test(start_paused)]
async fn reports_a_saved_address_of_a_missing_family_as_left_over() {
    let adapter = Scripted::default();
    let mut saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;
    for (at, expected) in [(300, "absent"), (600, "absent"), (900, "left-over")] {
        let alone = Play {
            v6: Says::NoRoute,
            need: FamilyRequirement::IfPresent,
            ..play(saved_state, NOW.plus(Duration::from_secs(at)))
        };
        let finished = alone.pushes(&both(), adapter.clone()).await;
        assert_eq!(outcomes(&finished), ["unchanged", expected], "{at}");
        saved_state = finished.saved_state;
    }
}

#[dynflare_testkit::test(start_paused)]
async fn does_not_wait_for_a_family_that_the_machine_does_not_have() {
    for v6 in [Says::NoAddress, Says::NoRoute] {
        let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
        let alone = |saved_state, now| Play {
            v6,
            need: FamilyRequirement::IfPresent,
            ..play(saved_state, now)
        };
        let finished = alone(SavedState::default(), NOW).pushes(&both(), adapter.clone()).await;
        assert_eq!(
            (outcomes(&finished), adapter.calls()),
            (vec!["changed", "absent"], vec!["A=203.0.113.7+".into()])
        );
        assert!(
            matches!(finished.records[0].notes.as_slice(), [PlanNote::Replaces(_)]),
            "the replacement is noted"
        );
        // The IPv6 address was not sent and is gone from the provider, so the next update cannot
        // delete it.
        let undecided = Play {
            v4: Says::Address("203.0.113.8"),
            v6: Says::Nothing,
            ..play(finished.saved_state, NOW.plus(Duration::from_mins(1)))
        };
        let finished = undecided.pushes(&both(), adapter.clone()).await;
        assert_eq!(
            (outcomes(&finished), adapter.calls().len()),
            (vec!["changed", "not-agreed"], 1)
        );
    }
}

#[dynflare_testkit::test(start_paused)]
async fn sends_the_addresses_again_after_the_account_changed() {
    let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
    let saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let other = Scripted { settings: 1, ..adapter.clone() };
    // A follows while IPv6 is unknown, and AAAA keeps its saved address.
    let undecided =
        Play { v6: Says::Nothing, ..play(saved_state, NOW.plus(Duration::from_mins(1))) };
    let finished = undecided.pushes(&both(), other.clone()).await;
    assert_eq!(
        (outcomes(&finished), other.calls()),
        (vec!["changed", "not-agreed"], vec!["A=203.0.113.7+2001:db8::7".into()])
    );
    let finished =
        round(&other, &both(), finished.saved_state, NOW.plus(Duration::from_mins(2))).await;
    assert_eq!(
        (outcomes(&finished), other.calls()),
        (vec!["unchanged", "changed"], vec!["AAAA=2001:db8::7+203.0.113.7".into()])
    );
    let finished =
        round(&other, &both(), finished.saved_state, NOW.plus(Duration::from_mins(3))).await;
    assert_eq!((outcomes(&finished), other.calls().len()), (vec!["unchanged", "unchanged"], 0));
}

#[dynflare_testkit::test(start_paused)]
async fn keeps_the_published_address_of_a_family_whose_change_is_blocked() {
    let adapter = Scripted { per_call: PushFamilyScope::WholeName, ..Scripted::default() };
    let mut saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    // The AAAA record has reached its hourly limit of changes, and the account has a new password.
    let key = both()[1].clone();
    for at in 0..10 {
        let added = vec![format!("2001:db8::8:{at}")];
        let effect = PlanEffect { key: key.clone(), removed: Vec::new(), added, deletions: 0 };
        saved_state.note_change(&Play::place(&key), &effect, NOW.plus(Duration::from_secs(at)));
    }
    let other = Scripted { settings: 1, ..adapter.clone() };
    let finished = round(&other, &both(), saved_state, NOW.plus(Duration::from_mins(2))).await;
    assert_eq!(
        (outcomes(&finished), other.calls()),
        (vec!["changed", "guarded"], vec!["A=203.0.113.7+2001:db8::7".into()])
    );
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_an_update_whose_account_was_not_saved() {
    let adapter = Scripted::default();
    let mut saved_state = SavedState::default();
    saved_state.note_published(&Play::place(&home()[0]), &["203.0.113.7".to_owned()], NOW);
    let finished = round(&adapter, &home(), saved_state, NOW.plus(Duration::from_mins(1))).await;
    assert_eq!(adapter.calls().len(), 1);
    let finished =
        round(&adapter, &home(), finished.saved_state, NOW.plus(Duration::from_mins(2))).await;
    assert_eq!((outcomes(&finished), adapter.calls().len()), (vec!["unchanged"], 0));
}

#[dynflare_testkit::test(start_paused)]
async fn an_update_without_a_result_is_unconfirmed_and_repeated() {
    for does in [Does::Panics, Does::Forgets] {
        let adapter = Scripted::default();
        let finished = round(&adapter.doing(does), &home(), SavedState::default(), NOW).await;
        assert_eq!(outcomes(&finished), ["unconfirmed"], "{does:?}");
        assert_eq!(adapter.calls().len(), 1, "not again in the same round");
        let held =
            round(&adapter, &home(), finished.saved_state, NOW.plus(Duration::from_secs(59))).await;
        assert_eq!(
            (outcomes(&held), adapter.calls().len()),
            (vec!["failed"], 0),
            "the minimum interval has not passed"
        );
        let finished =
            round(&adapter, &home(), held.saved_state, NOW.plus(Duration::from_mins(1))).await;
        assert_eq!((outcomes(&finished), adapter.calls().len()), (vec!["changed"], 1));
        let finished =
            round(&adapter, &home(), finished.saved_state, NOW.plus(Duration::from_mins(10))).await;
        assert_eq!((outcomes(&finished), adapter.calls().len()), (vec!["unchanged"], 0));
    }
}

#[dynflare_testkit::test(start_paused)]
async fn sends_nothing_to_a_refused_account_until_its_settings_change() {
    let adapter = Scripted::default();
    let refused =
        round(&adapter.doing(Does::RefusesTheAccount), &both(), SavedState::default(), NOW).await;
    assert_eq!(outcomes(&refused), ["failed", "failed"]);
    adapter.calls();
    let year = 365 * 24 * 60 * 60;
    let again =
        round(&adapter, &both(), refused.saved_state, NOW.plus(Duration::from_secs(year))).await;
    assert_eq!((outcomes(&again), adapter.calls().len()), (vec!["failed", "failed"], 0));
    let changed = Scripted { settings: 1, ..adapter.clone() };
    let finished =
        round(&changed, &both(), again.saved_state, NOW.plus(Duration::from_secs(year + 1))).await;
    assert_eq!(outcomes(&finished), ["changed", "changed"]);
}

#[dynflare_testkit::test(start_paused)]
async fn deletes_sent_addresses_on_shutdown_and_nothing_else() {
    let adapter = Scripted::default();
    let saved_state = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let conditions = RecordPolicy { on_stop: CleanupPolicy::Delete, ..RecordPolicy::default() };
    let withdraw = |saved_state, now| Play {
        addresses: AddressInput::Withdrawn,
        conditions,
        ..play(saved_state, now)
    };
    let gone = withdraw(saved_state, NOW.plus(Duration::from_mins(1)))
        .pushes(&home(), adapter.clone())
        .await;
    assert_eq!((outcomes(&gone), adapter.calls()), (vec!["changed"], vec!["A=+".to_owned()]));
    let gone = withdraw(gone.saved_state, NOW.plus(Duration::from_mins(2)))
        .pushes(&home(), adapter.clone())
        .await;
    assert_eq!((outcomes(&gone), adapter.calls().len()), (vec!["unchanged"], 0));
}

#[dynflare_testkit::test(start_paused)]
async fn deletes_both_families_together_if_only_one_was_sent_with_the_new_password() {
    let per_call = PushFamilyScope::BothFamilies;
    let adapter = Scripted { per_call, has_no_cooldown: true, ..Scripted::default() };
    let saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;

    let adapter = Scripted { settings: 1, ..adapter };
    let only_ipv4 =
        Play { v6: Says::Nothing, ..play(saved_state, NOW.plus(Duration::from_mins(1))) };
    let saved_state = only_ipv4.pushes(&both(), adapter.clone()).await.saved_state;
    adapter.calls();

    let conditions = RecordPolicy { on_stop: CleanupPolicy::Delete, ..RecordPolicy::default() };
    let stop = Play {
        addresses: AddressInput::Withdrawn,
        conditions,
        ..play(saved_state, NOW.plus(Duration::from_mins(2)))
    };
    stop.pushes(&both(), adapter.clone()).await;
    assert_eq!(adapter.calls(), ["A=+2001:db8::7 AAAA=+203.0.113.7"]);
}

#[dynflare_testkit::test(start_paused)]
async fn blocks_flapping_addresses_for_write_only_providers_too() {
    let adapter = Scripted::default();
    let saved_state = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    let other = Play {
        v4: Says::Address("203.0.113.8"),
        ..play(saved_state, NOW.plus(Duration::from_mins(1)))
    };
    let saved_state = other.pushes(&home(), adapter.clone()).await.saved_state;
    adapter.calls();
    let back = round(&adapter, &home(), saved_state, NOW.plus(Duration::from_mins(2))).await;
    assert_eq!((outcomes(&back), adapter.calls().len()), (vec!["changed"], 1));
    let again = Play {
        v4: Says::Address("203.0.113.8"),
        ..play(back.saved_state, NOW.plus(Duration::from_mins(3)))
    };
    let again = again.pushes(&home(), adapter.clone()).await;
    assert_eq!((outcomes(&again), adapter.calls().len()), (vec!["guarded"], 0));
}

/// A round without any answer from the sources.
async fn offline(adapter: &Scripted, saved_state: SavedState, now: Timestamp) -> SavedState {
    let offline = Play { v4: Says::NoRoute, v6: Says::NoRoute, ..play(saved_state, now) };
    offline.pushes(&home(), adapter.clone()).await.saved_state
}

#[dynflare_testkit::test(start_paused)]
async fn sends_the_address_again_after_outages_at_most_once_an_hour() {
    let adapter = Scripted::default();
    let mut saved_state = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let mut sent = Vec::new();
    for minute in (10..=130).step_by(10) {
        saved_state = offline(
            &adapter,
            saved_state,
            NOW.plus(Duration::from_secs(minute * 60)).minus(Duration::from_mins(1)),
        )
        .await;
        let finished =
            round(&adapter, &home(), saved_state, NOW.plus(Duration::from_secs(minute * 60))).await;
        if !adapter.calls().is_empty() {
            sent.push((minute, outcomes(&finished)[0]));
        }
        saved_state = finished.saved_state;
    }
    assert_eq!(sent, [(10, "changed"), (70, "changed"), (130, "changed")]);
}

#[dynflare_testkit::test(start_paused)]
async fn an_interrupted_check_on_a_machine_with_one_family_is_no_outage() {
    let adapter = Scripted::default();
    let keys = both();
    let only_ipv6 = |saved_state, now| Play {
        v4: Says::NoRoute,
        v6: Says::Late("2001:db8::7"),
        ..play(saved_state, now)
    };
    let first = only_ipv6(SavedState::default(), NOW).pushes(&keys, adapter.clone()).await;
    assert_eq!(adapter.calls().len(), 1);

    let check = only_ipv6(first.saved_state, NOW.plus(Duration::from_mins(5)));
    let interrupt = check.interrupt.clone();
    let (interrupted, ()) = tokio::join!(check.pushes(&keys, adapter.clone()), async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        interrupt.set();
    });

    only_ipv6(interrupted.saved_state, NOW.plus(Duration::from_mins(10)))
        .pushes(&keys, adapter.clone())
        .await;
    assert_eq!(adapter.calls().len(), 0);
}

#[dynflare_testkit::test(start_paused)]
async fn an_outage_directly_after_an_update_is_no_failure() {
    let adapter = Scripted::default();
    let saved_state = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let saved_state = offline(&adapter, saved_state, NOW.plus(Duration::from_secs(30))).await;
    let finished = round(&adapter, &home(), saved_state, NOW.plus(Duration::from_secs(59))).await;
    assert_eq!(
        (outcomes(&finished), adapter.calls().len()),
        (vec!["unchanged"], 0),
        "the minimum interval"
    );
    let finished =
        round(&adapter, &home(), finished.saved_state, NOW.plus(Duration::from_mins(1))).await;
    assert_eq!((outcomes(&finished), adapter.calls().len()), (vec!["changed"], 1));
}

/// A name server of example.org that returns these addresses for each name, or nothing.
pub(super) async fn name_server(addresses: Option<&'static [&'static str]>) -> Confirmer {
    name_servers(1, addresses).await
}

/// The same with several servers.
pub(super) async fn name_servers(
    count: usize,
    addresses: Option<&'static [&'static str]>,
) -> Confirmer {
    let mut place = Place::anywhere();
    for _ in 0..count {
        place
            .play(move |message, _| {
                let records = |addresses: &[&str]| {
                    addresses.iter().map(|address| a(address)).collect::<Vec<_>>()
                };
                let is_known = asked(message) == ("home.example.org".to_owned(), 1);
                let addresses = addresses.filter(|_| is_known);
                addresses
                    .map(|addresses| answer(message, &records(addresses)))
                    .into_iter()
                    .collect()
            })
            .await;
    }
    place.confirming().await
}

#[dynflare_testkit::test(start_paused)]
async fn ignores_the_name_servers_for_a_name_that_they_do_not_publish() {
    let adapter = Scripted { is_outside_dns: true, ..Scripted::default() };
    let first = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    let name_servers = Some(name_server(Some(&[OLD])).await);
    let finished = Play { name_servers, ..play(first, NOW.plus(Duration::from_hours(1))) }
        .pushes(&home(), adapter.clone())
        .await;
    assert_eq!((outcomes(&finished), adapter.calls().len()), (vec!["unchanged"], 1));
    assert_eq!(finished.records[0].notes, []);
}

#[dynflare_testkit::test(start_paused)]
async fn sends_the_address_again_if_the_name_servers_return_another_one() {
    const HOUR: u64 = 3600;
    let adapter = Scripted::default();
    let first = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let check = async |addresses, mode, saved_state, now| {
        let name_servers = Some(name_server(addresses).await);
        let finished = Play { mode, name_servers, ..play(saved_state, now) }
            .pushes(&home(), adapter.clone())
            .await;
        (outcomes(&finished)[0], adapter.calls().len(), finished)
    };
    for (addresses, origin) in [
        (None, KnowledgeOrigin::EarlierRound),
        (Some(&[NEW][..]), KnowledgeOrigin::Provider),
        (Some(&[OLD, NEW]), KnowledgeOrigin::Provider),
    ] {
        let (outcome, calls, finished) =
            check(addresses, RoundMode::Apply, first.clone(), NOW.plus(Duration::from_hours(1)))
                .await;
        assert_eq!((outcome, calls), ("unchanged", 0), "{addresses:?}");
        assert!(finished.records[0].notes.is_empty(), "{addresses:?}");
        // After a useful answer, the daemon asks again when the audit is due.
        assert_eq!(finished.records[0].knowledge_origin, origin, "{addresses:?}");
    }
    let other = Some(&[OLD][..]);
    let (outcome, calls, _) =
        check(other, RoundMode::Apply, first.clone(), NOW.plus(Duration::from_secs(299))).await;
    assert_eq!(
        (outcome, calls),
        ("unchanged", 0),
        "the name servers may still return the old address"
    );
    let settled = round(&adapter, &home(), first.clone(), NOW).await.records[0].desired.clone();
    let name_servers = Some(name_server(other).await);
    let before_audit = Play {
        name_servers,
        settled: settled.into_iter().collect(),
        ..play(first.clone(), NOW.plus(Duration::from_hours(1)))
    };
    let finished = before_audit.pushes(&home(), adapter.clone()).await;
    assert_eq!(
        (outcomes(&finished), adapter.calls().len()),
        (vec!["unchanged"], 0),
        "no audit is due"
    );
    let (outcome, calls, _) =
        check(other, RoundMode::Plan, first.clone(), NOW.plus(Duration::from_hours(1))).await;
    assert_eq!((outcome, calls), ("pending", 0));

    let proven = with_dns_state(
        check(Some(&[NEW]), RoundMode::Apply, first.clone(), NOW.plus(Duration::from_secs(1)))
            .await
            .2,
    );
    let growing = [1, 1, 0, 1, 0, 0, 0, 1];
    for (start, in_dns, expected) in [
        (&proven, other, growing),
        (&proven, Some(&[]), growing),
        (&first, other, growing),
        (&first, Some(&[]), [1, 0, 0, 0, 0, 0, 0, 0]),
    ] {
        let is_proven = *start == proven;
        let mut saved_state = start.clone();
        let mut sent = Vec::new();
        for hour in 1..=8 {
            saved_state.lift_suspensions_in(&ReleaseScope::ALL);
            let (_, calls, finished) = check(
                in_dns,
                RoundMode::Apply,
                saved_state,
                NOW.plus(Duration::from_secs(hour * HOUR)),
            )
            .await;
            let event = &finished.records[0];
            assert!(event.desired.is_some() && !event.detections.is_empty());

            // Only the first correction gets time to appear.
            assert_eq!(event.dns.error().is_some(), hour > 1 && is_proven);
            assert_eq!(event.dns.has_warning(), hour > 1 && !is_proven);
            sent.push(calls);
            saved_state = with_dns_state(finished);
        }
        assert_eq!(sent, expected, "{in_dns:?}");
    }
}

/// The state after a round with one record, including what the caller of a round saves about DNS.
fn with_dns_state(finished: FinishedRound) -> SavedState {
    let FinishedRound { records, mut saved_state, .. } = finished;
    saved_state.note_dns_state(
        &records[0].account_rrset_key(),
        records[0].dns.state().cloned().expect("a verdict"),
    );
    saved_state
}

#[dynflare_testkit::test(start_paused)]
async fn a_forced_round_sends_the_address_again_at_most_hourly_unless_dns_has_it() {
    for (in_dns, expected) in
        [(Some(&[NEW][..]), [0, 0, 0]), (Some(&[]), [1, 0, 1]), (None, [1, 0, 1])]
    {
        let adapter = Scripted::default();
        let mut saved_state =
            round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;
        adapter.calls();

        let mut sent = Vec::new();
        for seconds in [60, 120, 3660] {
            saved_state.lift_suspensions_in(&ReleaseScope::ALL);
            let name_servers = Some(name_server(in_dns).await);
            let forced = Play {
                name_servers,
                is_forced: true,
                ..play(saved_state, NOW.plus(Duration::from_secs(seconds)))
            };
            saved_state = forced.pushes(&home(), adapter.clone()).await.saved_state;
            sent.push(adapter.calls().len());
        }
        assert_eq!(sent, expected, "{in_dns:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_refusal_without_an_end_promises_no_next_attempt() {
    let adapter = Scripted::default().doing(Does::RefusesTheAccount);
    let refused = round(&adapter, &home(), SavedState::default(), NOW).await;
    assert!(refused.records[0].provider.is_suspended());

    let later =
        round(&adapter, &home(), refused.saved_state, NOW.plus(Duration::from_mins(10))).await;
    assert!(later.records[0].provider.is_suspended());
}

#[dynflare_testkit::test(start_paused)]
async fn a_silent_name_server_does_not_delay_a_changed_address() {
    let adapter = Scripted::default();
    let saved_state = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;
    adapter.calls();
    let name_servers = Some(name_server(None).await);
    let changed = Play {
        v6: Says::Late("2001:db8::8"),
        name_servers,
        ..play(saved_state, NOW.plus(Duration::from_hours(1)))
    };
    let began = Instant::now();
    let time_of_call = async {
        while adapter.calls().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        began.elapsed()
    };
    let keys = both();
    let (finished, sent_at) = tokio::join!(changed.pushes(&keys, adapter.clone()), time_of_call);
    assert_eq!(outcomes(&finished), ["unchanged", "changed"]);
    assert!(sent_at < Duration::from_millis(1100), "{sent_at:?}");
    assert!(
        began.elapsed() < Duration::from_millis(5100),
        "the limit for name servers: {:?}",
        began.elapsed()
    );
}
