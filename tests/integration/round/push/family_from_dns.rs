//! Updates of one IP version at a provider that resets the other one.

use super::{NOW, Scripted, both, home, play, round};
use crate::round::fixture::{FinishedRound, Play, Says};
use crate::support::scripted_dns::{NEW as OWN_IPV4, Place, answer, asked};
use dynflare_core::address::Family;
use dynflare_core::plan::PlanNote;
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::confirm::Confirmer;
use dynflare_provider::push::PushFamilyScope;
use std::net::IpAddr;
use std::time::Duration;

const HOUR: u64 = 3_600;

const OWN_IPV6: &str = "2001:db8::7";
const NEXT_IPV4: &str = "203.0.113.8";
const NEXT_IPV6: &str = "2001:db8::8";
const RELAY: &str = "203.0.113.99";
const DEVICE: &str = "2001:db8::99";
const PARKING: [&str; 2] = ["203.0.113.200", "2001:db8::200"];

/// The addresses of the hostname in DNS. `None` if the name server does not answer.
type InDns<'a> = Option<&'a [&'a str]>;

fn provider(resets_omitted_family: bool) -> Scripted {
    Scripted { per_call: PushFamilyScope::WholeName, resets_omitted_family, ..Scripted::default() }
}

fn only_ipv6() -> [RrSetKey; 1] {
    let [_, aaaa] = both();
    [aaaa]
}

async fn name_server(in_dns: InDns<'_>) -> Confirmer {
    let record = |text: &&str| match text.parse().expect("an address") {
        IpAddr::V4(address) => (1, address.octets().to_vec()),
        IpAddr::V6(address) => (28, address.octets().to_vec()),
    };
    let records: Option<Vec<_>> = in_dns.map(|addresses| addresses.iter().map(record).collect());

    let mut place = Place::anywhere();
    let server = place.play(move |message, _| {
        let (name, asked_type) = asked(message);
        let Some(mut records) = records.clone().filter(|_| name == "home.example.org") else {
            return Vec::new();
        };
        records.retain(|(rtype, _)| *rtype == asked_type);
        vec![answer(message, &records)]
    });
    server.await;
    place.confirming().await
}

/// Runs a round, and returns its last request and its result.
async fn update(
    adapter: &Scripted,
    keys: &[RrSetKey],
    play: Play,
    in_dns: InDns<'_>,
) -> (String, FinishedRound) {
    let name_servers = Some(name_server(in_dns).await);
    let finished = Play { name_servers, ..play }.pushes(keys, adapter.clone()).await;
    (adapter.calls().pop().unwrap_or_default(), finished)
}

/// A round two hours after the first one, in which both addresses are new.
fn change(saved: SavedState) -> Play {
    let (v4, v6) = (Says::Address(NEXT_IPV4), Says::Address(NEXT_IPV6));
    Play { v4, v6, ..play(saved, NOW.plus(Duration::from_hours(2))) }
}

#[dynflare_testkit::test(start_paused)]
async fn an_update_of_ipv6_alone_has_the_public_a_record_that_dns_shows_if_the_provider_needs_it() {
    let may_be_lost = [PlanNote::Replaces(Family::V4)];
    for (resets, in_dns, expected, notes) in [
        (true, Some(&[RELAY][..]), RELAY, &[][..]),
        (true, Some(&["127.0.0.1"]), "", &[]),
        (true, Some(&["198.18.0.1"]), "", &may_be_lost),
        (true, Some(&[]), "", &[PlanNote::CreatesIpv4]),
        (true, None, "", &may_be_lost),
        (false, Some(&[RELAY]), "", &may_be_lost),
    ] {
        let first = play(SavedState::default(), NOW);
        let (request, finished) = update(&provider(resets), &only_ipv6(), first, in_dns).await;

        assert_eq!(request, format!("AAAA={OWN_IPV6}+{expected}"), "{in_dns:?}");
        assert_eq!(finished.records[0].notes, notes, "{in_dns:?}");
        assert_eq!(finished.saved_state.published(&Play::place(&home()[0])), None);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn dns_only_overrules_a_saved_a_record_that_was_not_sent_recently() {
    for (age, in_dns, expected) in [
        (HOUR, Some(&[RELAY][..]), RELAY),
        (HOUR - 1, Some(&[RELAY]), OWN_IPV4),
        (HOUR, Some(&[]), OWN_IPV4),
        (HOUR, None, OWN_IPV4),
    ] {
        let adapter = provider(true);
        let saved = round(&adapter, &home(), SavedState::default(), NOW).await.saved_state;

        let (request, _) =
            update(&adapter, &only_ipv6(), play(saved, NOW.plus(Duration::from_secs(age))), in_dns)
                .await;
        assert_eq!(request, format!("AAAA={OWN_IPV6}+{expected}"), "{age}, {in_dns:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn dns_only_overrules_a_saved_address_if_it_shows_the_last_one_of_the_updated_record() {
    for (keys, in_dns, expected) in [
        (only_ipv6(), [RELAY, OWN_IPV6], format!("AAAA={NEXT_IPV6}+{RELAY}")),
        (only_ipv6(), PARKING, format!("AAAA={NEXT_IPV6}+{OWN_IPV4}")),
        (home(), [OWN_IPV4, DEVICE], format!("A={NEXT_IPV4}+{DEVICE}")),
        (home(), PARKING, format!("A={NEXT_IPV4}+{OWN_IPV6}")),
    ] {
        let adapter = provider(true);
        let saved = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;

        let (request, finished) = update(&adapter, &keys, change(saved), Some(&in_dns)).await;
        assert_eq!(request, expected);
        let event = &finished.records[0];
        assert!(event.notes.is_empty() && !event.provider.loses_other_family(), "{event:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_listed_version_that_the_machine_has_lost_does_not_overwrite_a_relay() {
    let adapter = provider(true);
    let saved = round(&adapter, &both(), SavedState::default(), NOW).await.saved_state;

    let without_ipv4 = Play { v4: Says::NoAddress, ..change(saved) };
    let (request, _) = update(&adapter, &both(), without_ipv4, Some(&[RELAY, OWN_IPV6])).await;
    assert_eq!(request, format!("AAAA={NEXT_IPV6}+{RELAY}"));
}

#[dynflare_testkit::test(start_paused)]
async fn without_a_saved_address_only_the_aaaa_record_of_a_parked_domain_is_left_out() {
    for (keys, in_dns, expected) in [
        (home(), Some(&[OWN_IPV4, DEVICE][..]), format!("A={NEXT_IPV4}+{DEVICE}")),
        (home(), Some(&[OWN_IPV4]), format!("A={NEXT_IPV4}+")),
        (home(), None, format!("A={NEXT_IPV4}+")),
        (home(), Some(&PARKING), format!("A={NEXT_IPV4}+")),
        // Someone has deleted the AAAA record.
        (only_ipv6(), Some(&[RELAY]), format!("AAAA={NEXT_IPV6}+{RELAY}")),
    ] {
        let adapter = provider(true);
        let saved = round(&adapter, &keys, SavedState::default(), NOW).await.saved_state;
        let own = Some(&[OWN_IPV4, OWN_IPV6][..]);
        let (_, confirmed) =
            update(&adapter, &keys, play(saved, NOW.plus(Duration::from_hours(1))), own).await;

        // The caller of a round saves what DNS has shown.
        let mut saved = confirmed.saved_state;
        let seen = confirmed.records[0].dns.state().expect("the record was looked up");
        saved.note_dns_state(&Play::place(&keys[0]), seen.clone());

        let (request, finished) = update(&adapter, &keys, change(saved), in_dns).await;
        assert_eq!(request, expected, "{in_dns:?}");
        assert_eq!(finished.records[0].notes.is_empty(), in_dns != Some(&PARKING), "{in_dns:?}");
    }
}
