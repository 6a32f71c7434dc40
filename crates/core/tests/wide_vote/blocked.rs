//! Networks that block some operators, for example with a DNS filter. All others agree.

use crate::simulation::{GROUPS, LIMITS, SourceReply, operator_of, panel, pool, run, run_with};
use crate::{HONEST, TRUE, knowing};
use core::time::Duration;
use dynflare_core::quorum::breaker::SourcePriority;
use dynflare_core::quorum::{QuorumAction, QuorumRules, QuorumVote, Verdict, WideVote};

const OPERATORS: usize = GROUPS.len();
const OPENDNS: usize = 11;

/// Common filter lists contain deSEC, Dynu, Mullvad and nsupdate.info. OpenDNS needs port 853.
const FILTERED: u64 = 1 << 3 | 1 << 4 | 1 << 9 | 1 << 10 | 1 << OPENDNS;

fn is_in(operators: u64, source: usize) -> bool {
    operators & 1 << operator_of(source, OPERATORS) != 0
}

/// Whether three operators are reachable, and no group contains all that are.
fn has_independent_operators(blocked: u64) -> bool {
    let reachable: Vec<usize> = (0..OPERATORS).filter(|one| !is_in(blocked, *one)).collect();
    let has_all = |group| reachable.iter().all(|operator| GROUPS[*operator].contains(&group));
    reachable.len() >= 3 && !(0..LIMITS.len()).any(has_all)
}

/// A panel that asks the `avoided` operators last, because they have failed in earlier runs.
fn panel_avoiding(avoided: u64, seed: u64) -> QuorumVote {
    let pool = pool(OPERATORS);
    let priority =
        |source| if is_in(avoided, source) { SourcePriority::Last } else { SourcePriority::Drawn };
    let priorities = (0..pool.candidates().len()).map(priority).collect();
    QuorumVote::new(pool.with_priorities(priorities), QuorumRules::default(), seed)
}

/// The verdicts of the panel alone, for a known address, and for a new one.
fn verdicts(drawn: &QuorumVote, reply: impl Fn(usize) -> SourceReply) -> [Verdict; 3] {
    let mut alone = drawn.clone();
    [
        run_with(|now, event| alone.handle_event(now, event), &reply).0,
        run(knowing("203.0.113.7/32", drawn.clone()), &reply).0,
        run(WideVote::at_once(drawn.clone()), &reply).0,
    ]
}

#[test]
fn a_vote_succeeds_exactly_if_the_reachable_operators_are_independent() {
    for blocked in 0..1 << OPERATORS {
        let expected = has_independent_operators(blocked).then_some(TRUE);

        // A blocked service may fail before or after the others answer. The last run avoids the
        // wrong operators, as it does after the filter has changed.
        for (avoided, delay) in [(0, 10), (blocked, 200), (!blocked, 10)] {
            let reply =
                |source| if is_in(blocked, source) { SourceReply::Failure(delay) } else { HONEST };
            for verdict in verdicts(&panel_avoiding(avoided, blocked ^ avoided << 13), reply) {
                assert_eq!(verdict.outcome.agreed(), expected, "{blocked:013b}, {avoided:b}");
            }
        }
    }
}

#[test]
fn a_dns_filter_and_a_firewall_that_drops_port_853_never_prevent_a_result() {
    let reply = |source| match source {
        OPENDNS => SourceReply::Silence,
        _ if is_in(FILTERED, source) => SourceReply::Failure(1),
        _ => HONEST,
    };

    for seed in 0..500 {
        for avoided in [0, FILTERED] {
            let verdicts = verdicts(&panel_avoiding(avoided, seed), reply);
            assert!(verdicts[0].ballots.len() <= QuorumRules::PANEL, "seed {seed}");
            for verdict in verdicts {
                assert_eq!(verdict.outcome.agreed(), Some(TRUE), "seed {seed}");
            }
        }
    }
}

#[test]
fn one_or_two_blocked_services_do_not_delay_a_first_vote() {
    const MULLVAD: usize = 9;

    for blocked in [1 << OPENDNS, 1 << OPENDNS | 1 << MULLVAD] {
        let reply = |source| if is_in(blocked, source) { SourceReply::Failure(1) } else { HONEST };
        for seed in 0..500 {
            let (verdict, millis) = run(WideVote::at_once(panel(OPERATORS, seed)), reply);

            // An answer takes 150 ms.
            assert!(millis <= 152, "{blocked:013b}, seed {seed}: {millis} ms");
            assert_eq!(verdict.outcome.agreed(), Some(TRUE));
            assert_eq!(verdict.asked(), 7 + verdict.failed.len(), "{blocked:013b}, seed {seed}");
        }
    }
}

#[test]
fn from_the_third_failure_on_only_the_panel_asks_before_the_first_answer() {
    for seed in 0..100 {
        // The panel's three sources answer, and the next ones fail at once.
        let mut asked = 0;
        let reply = |_| {
            asked += 1;
            if asked <= 3 { HONEST } else { SourceReply::Failure(1) }
        };

        let mut vote = WideVote::at_once(panel(OPERATORS, seed));
        let mut early_questions = 0;
        let handle_event = |now: Duration, event| {
            let actions = vote.handle_event(now, event);
            if now < Duration::from_millis(150) {
                let is_question = |action: &&QuorumAction| matches!(action, QuorumAction::Ask(_));
                early_questions += actions.iter().filter(is_question).count();
            }
            actions
        };

        run_with(handle_event, reply);
        assert_eq!(early_questions, 7 + 2, "seed {seed}");
    }
}
