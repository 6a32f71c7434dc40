//! The wide vote: who wins it, how many operators it asks, and how long it waits.

mod blocked;
mod simulation;

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use dynflare_core::quorum::{AddressPart, Opinion, QuorumOutcome, QuorumVote, WideVote};
use simulation::{GROUPS, LIMITS, SourceReply, USA, operator_of, panel, run, run_with};

const TRUE: Opinion = Opinion::Address(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 7)));
const FALSE: Opinion = Opinion::Address(IpAddr::V4(Ipv4Addr::new(198, 51, 100, 66)));
const HONEST: SourceReply = SourceReply::Answer(TRUE, 150);
const NETWORK: AddressPart = AddressPart::Network(56);

fn ipv6(network: u16, host: usize) -> Opinion {
    let host = u16::try_from(host).expect("a small number");
    Opinion::Address(Ipv6Addr::new(0x2001, 0xdb8, network, 0, 0, 0, 0, host).into())
}

fn knowing(prefix: &str, panel: QuorumVote) -> WideVote {
    WideVote::after_panel(panel, Some(prefix.parse().expect("a prefix")))
}

fn after_change(panel: QuorumVote) -> WideVote {
    knowing("192.0.2.1/32", panel)
}

/// Lets every minority lie. The liars answer first, and the others just within the wait. Returns
/// how many minorities there are, and for how many of them all other operators share a group.
fn check_minorities(
    operators: usize,
    part: AddressPart,
    truth: fn(usize) -> Opinion,
    lie: Opinion,
) -> (usize, usize) {
    let is_minority = |set: &u64| 2 * (set.count_ones() as usize) < operators;
    let minorities: Vec<u64> = (0..1 << operators).filter(is_minority).collect();

    let mut exceptions = 0;
    for &liars in &minorities {
        let is_liar = |operator: usize| liars & 1 << operator != 0;
        let has_all_honest =
            |group| (0..operators).all(|one| is_liar(one) || GROUPS[one].contains(&group));
        if (0..LIMITS.len()).any(has_all_honest) {
            exceptions += 1;
            continue;
        }

        let reply = |source| {
            if is_liar(operator_of(source, operators)) {
                SourceReply::Answer(lie, 1)
            } else {
                SourceReply::Answer(truth(source), 999)
            }
        };
        let drawn = |seed| panel(operators, seed).with_address_parts(&[part]);
        for vote in [WideVote::at_once(drawn(liars)), after_change(drawn(!liars))] {
            let result = run(vote, reply).0.outcome_for_part(part).agreed();
            assert_eq!(result, Some(truth(0).masked_to(part)), "liars {liars:013b}");
        }
    }
    (minorities.len(), exceptions)
}

#[test]
fn up_to_six_of_13_operators_never_win_unless_all_others_share_a_group() {
    assert_eq!(check_minorities(13, AddressPart::Whole, |_| TRUE, FALSE), (4096, 2));
}

#[test]
fn up_to_five_of_12_operators_never_win_an_ipv6_address_or_prefix() {
    let lie = ipv6(0xbad, 1);
    assert_eq!(check_minorities(12, AddressPart::Whole, |_| ipv6(1, 1), lie), (1586, 1));
    assert_eq!(check_minorities(12, NETWORK, |source| ipv6(1, source), lie), (1586, 1));
}

#[test]
fn a_majority_within_one_group_does_not_win() {
    let reply = |source| {
        if GROUPS[operator_of(source, 13)].contains(&USA) {
            SourceReply::Answer(FALSE, 1)
        } else {
            HONEST
        }
    };
    for seed in 0..100 {
        let (verdict, _) = run(WideVote::at_once(panel(13, seed)), reply);
        assert_eq!(verdict.outcome.agreed(), Some(TRUE), "seed {seed}");
    }
}

#[test]
fn a_known_address_needs_three_answers_and_a_new_one_seven() {
    let cost = |vote| {
        let (verdict, millis) = run(vote, |_| HONEST);
        (verdict.asked(), millis)
    };
    for seed in 0..100 {
        assert_eq!(cost(knowing("203.0.113.7/32", panel(13, seed))), (3, 150));
        assert_eq!(cost(after_change(panel(13, seed))), (7, 300));
        assert_eq!(cost(WideVote::at_once(panel(13, seed))), (7, 150));
    }
}

#[test]
fn a_known_network_does_not_vouch_for_an_address_in_it() {
    for (known, part, expected) in [
        ("2001:db8:1::/56", NETWORK, 3),
        ("2001:db8:1::9/128", NETWORK, 3),
        ("2001:db8:1::/56", AddressPart::Whole, 7),
        ("2001:db8:1::9/128", AddressPart::Whole, 7),
    ] {
        let vote = knowing(known, panel(12, 1).with_address_parts(&[part]));
        let (verdict, _) = run(vote, |_| SourceReply::Answer(ipv6(1, 1), 150));
        assert_eq!(verdict.asked(), expected, "{known}, {part:?}");
    }
}

/// The first questions get these replies, and all further ones get `rest`.
fn in_order(first: &[SourceReply], rest: SourceReply) -> impl FnMut(usize) -> SourceReply {
    let mut replies = first.iter().copied();
    move |_| replies.next().unwrap_or(rest)
}

#[test]
fn a_failure_adds_one_operator_and_a_dissent_or_silence_adds_all() {
    for (fourth, expected) in [
        (SourceReply::Failure(10), (8, 310)),
        (SourceReply::Answer(FALSE, 10), (13, 310)),
        (SourceReply::Silence, (13, 1300)),
    ] {
        let first = [HONEST, HONEST, HONEST, fourth];
        let (verdict, millis) = run(after_change(panel(13, 1)), in_order(&first, HONEST));
        assert_eq!((verdict.asked(), millis), expected);
    }
}

#[test]
fn silent_operators_cost_two_waits_within_the_deadline_and_do_not_count_as_late() {
    for (delay, expected) in [(150, 2150), (900, 4500), (4000, 12_000)] {
        let first = [SourceReply::Answer(TRUE, delay); 3];
        let (verdict, millis) =
            run(after_change(panel(13, 1)), in_order(&first, SourceReply::Silence));

        assert_eq!((verdict.outcome.agreed(), millis), (Some(TRUE), expected));
        // Only the longest vote exceeds the time limit of a source.
        assert_eq!(verdict.late.is_empty(), delay < 4000);
    }
}

#[test]
fn the_next_source_of_an_operator_votes_if_its_first_one_fails() {
    let reply = |source| match source {
        1 | 2 | 6 => SourceReply::Failure(1),
        7..=12 => SourceReply::Answer(FALSE, 1),
        _ => HONEST,
    };
    for seed in 0..100 {
        let (verdict, _) = run(after_change(panel(13, seed)), reply);
        assert_eq!((verdict.outcome.agreed(), verdict.ballots.len()), (Some(TRUE), 13));
    }
}

#[test]
fn unreachable_operators_never_prevent_a_result_that_the_panel_finds() {
    for unreachable in (0..1_u64 << 13).filter(|set| set.count_ones() >= 7).step_by(5) {
        for problem in [SourceReply::Failure(10), SourceReply::Silence] {
            let reply = |source| {
                if unreachable & 1 << operator_of(source, 13) == 0 { HONEST } else { problem }
            };
            let mut alone = panel(13, unreachable);
            let votes = [WideVote::at_once(alone.clone()), after_change(alone.clone())];
            let (expected, _) = run_with(|now, event| alone.handle_event(now, event), reply);

            for vote in votes.into_iter().filter(|_| expected.outcome.agreed().is_some()) {
                assert_eq!(run(vote, reply).0.outcome, expected.outcome, "{unreachable:013b}");
            }
        }
    }
}

#[test]
fn a_panel_without_answers_is_not_widened() {
    for problem in [SourceReply::Failure(10), SourceReply::Silence] {
        let mut alone = panel(13, 1);
        let wide = run(after_change(alone.clone()), |_| problem);

        assert_eq!(wide.0.outcome, QuorumOutcome::Unknown);
        assert_eq!(wide, run_with(|now, event| alone.handle_event(now, event), |_| problem));
    }
}

#[test]
fn a_run_without_state_in_every_minute_stays_below_the_daily_limit_of_ipinfo() {
    const IPINFO: usize = 8;
    let asks_ipinfo = |seed: &u64| {
        let (verdict, _) = run(WideVote::at_once(panel(13, *seed)), |_| HONEST);
        verdict.ballots.iter().any(|ballot| ballot.operator == IPINFO)
    };

    let requests = (0..24 * 60).filter(asks_ipinfo).count();
    assert!((600..900).contains(&requests), "{requests}");
}
