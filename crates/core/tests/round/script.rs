//! Tests votes step by step: the panel, replacements, additional sources after a delay, and the end
//! of the vote.

use crate::{A, B, C, Play, majority, ms, plurality, ten, voter};
use core::time::Duration;
use dynflare_core::quorum::breaker::SourcePriority;
use dynflare_core::quorum::{
    OperatorGroups, Opinion, Pool, PoolError, QuorumEvent, QuorumOutcome, QuorumRules,
    QuorumTimeouts, QuorumVote, SourceCandidate, VotingRight, VotingRule,
};
use std::collections::BTreeSet;

#[test]
fn asks_only_three_sources_if_they_agree() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    assert_eq!(play.asked.len(), 3);
    play.answer(0, A);
    play.answer(1, A);
    assert_eq!(play.outcome(), None);
    play.answer(2, A);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    assert_eq!((play.asked.len(), play.verdict().asked()), (3, 3));
    assert_eq!(play.verdict().agreeing().count(), 3);
    assert_eq!(play.verdict().dissenting().count(), 0);
}

#[test]
fn asks_one_more_source_after_a_different_answer() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    play.answer(0, A);
    play.answer(1, B);
    assert_eq!(play.asked.len(), 4);
    play.answer(2, A);
    assert_eq!(play.asked.len(), 4);
    play.answer(3, A);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    assert_eq!(play.verdict().dissenting().map(|ballot| ballot.opinion).collect::<Vec<_>>(), [B]);
}

#[test]
fn replaces_failed_sources_without_lowering_the_quorum() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    for turn in 0..7 {
        play.fail(turn);
        assert_eq!(play.asked.len(), 4 + turn.min(6));
    }
    assert_eq!(play.outcome(), None);
    play.answer(7, A);
    play.answer(8, A);
    play.fail(9);
    assert_eq!(play.outcome(), Some(QuorumOutcome::TooFew));
    assert_eq!(play.verdict().failed.len(), 8);
}

#[test]
fn ends_before_the_deadline_if_the_remaining_sources_cannot_reach_the_quorum() {
    let mut play = Play::start(&[0, 1, 2].map(voter), &[], QuorumRules::default(), 1);
    play.fail(0);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Unknown));
    assert_eq!(play.dropped.len(), 2);
    assert_eq!((play.verdict().dropped.len(), play.verdict().asked()), (2, 3));
}

#[test]
fn asks_one_more_source_after_a_delay_and_still_accepts_the_late_answer() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    play.answer(0, A);
    play.answer(1, A);
    assert_eq!(play.wake, Some(ms(1000)));
    play.sleep();
    assert_eq!(play.asked.len(), 4);
    assert_eq!(play.wake, Some(ms(2000)));
    play.sleep();
    assert_eq!(play.asked.len(), 5);
    play.sleep();
    assert_eq!(play.asked.len(), 5, "the panel is full");
    play.now = ms(3100);
    play.answer(2, A);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    assert_eq!(play.verdict().dropped.len(), 2);
    assert_eq!(play.dropped, [play.asked[3], play.asked[4]]);
}

#[test]
fn asks_no_more_sources_than_the_panel_has_seats_while_answers_are_late() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    play.sleep();
    assert_eq!((play.now, play.asked.len()), (ms(1000), 5));
    while play.now < ms(4999) && play.asked.len() == 5 {
        play.sleep();
    }
    assert_eq!(
        (play.now, play.asked.len()),
        (ms(5000), 8),
        "three sources timed out and were replaced"
    );
    assert_eq!(play.dropped.len(), 3);
}

#[test]
fn ends_at_the_deadline_if_no_source_answers() {
    let twenty: Vec<_> = (0..20).map(voter).collect();
    let mut play = Play::start(&twenty, &[], QuorumRules::default(), 1);
    while play.verdict.is_none() {
        play.sleep();
    }
    assert_eq!((play.now, play.outcome()), (ms(12_000), Some(QuorumOutcome::Unknown)));
    assert_eq!(play.verdict().late.len(), play.asked.len());
    assert_eq!(play.round.handle_event(ms(12_001), QuorumEvent::Tick), []);
}

#[test]
fn decides_with_the_available_answers_at_the_deadline() {
    let mut play = Play::start(&ten(), &[], plurality(5), 1);
    play.answer(0, A);
    play.answer(1, A);
    play.answer(2, B);
    while play.verdict.is_none() {
        play.sleep();
        let all_others_silent = play.asked.len();
        assert!(all_others_silent <= 10);
    }
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
}

#[test]
fn ignores_an_answer_after_its_timeout() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    play.now = ms(5000);
    play.on(QuorumEvent::Tick);
    for turn in 0..3 {
        play.answer(turn, A);
    }
    assert_eq!(play.outcome(), None);
}

#[test]
fn counts_only_one_answer_of_each_source_that_was_asked() {
    let mut play = Play::start(&ten(), &[], QuorumRules::default(), 1);
    let stranger = (0..10)
        .find(|candidate| !play.asked.contains(candidate))
        .expect("a source that was not asked");
    for _ in 0..5 {
        play.answer(0, A);
        play.on(QuorumEvent::Answered { candidate: stranger, opinion: A });
        play.on(QuorumEvent::Answered { candidate: 99, opinion: A });
    }
    assert_eq!(play.outcome(), None);
    assert_eq!(play.asked.len(), 3);
}

#[test]
fn three_different_answers_are_no_agreement() {
    let mut play = Play::start(&[0, 1, 2].map(voter), &[], majority(3), 1);
    play.answer(0, A);
    play.answer(1, B);
    play.answer(2, C);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Split));
    assert_eq!(play.verdict().dissenting().count(), 3);
}

#[test]
fn two_against_two_is_no_agreement_even_if_more_sources_exist() {
    let mut play = Play::start(&ten(), &[], majority(4), 1);
    for (turn, opinion) in [A, A, B, B].into_iter().enumerate() {
        play.answer(turn, opinion);
    }
    assert_eq!(play.outcome(), Some(QuorumOutcome::Split));
    assert_eq!(play.asked.len(), 4);
}

#[test]
fn outvotes_one_wrong_answer_of_three() {
    for liar in 0..3 {
        let mut play = Play::start(&[0, 1, 2].map(voter), &[], majority(3), 1);
        let mut turn = 0;
        while play.verdict.is_none() {
            let opinion = if play.asked[turn] == liar { B } else { A };
            play.answer(turn, opinion);
            turn += 1;
        }
        assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    }
}

#[test]
fn counts_only_one_source_of_each_operator() {
    let candidates = [0, 0, 0, 1, 1, 2].map(voter);
    for seed in 0..200 {
        let mut play = Play::start(&candidates, &[], majority(3), seed);
        let mut turn = 0;
        while play.verdict.is_none() {
            let lies = candidates[play.asked[turn]].operator == 0;
            play.answer(turn, if lies { B } else { A });
            turn += 1;
        }
        assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
        let operators: BTreeSet<_> =
            play.verdict().ballots.iter().map(|ballot| ballot.operator).collect();
        assert_eq!(operators.len(), play.verdict().ballots.len());
    }
}

#[test]
fn asks_no_second_source_of_an_operator_that_has_answered() {
    let candidates = [0, 0, 0, 1, 2].map(voter);
    for seed in 0..50 {
        let mut play = Play::start(&candidates, &[], majority(5), seed);
        assert_eq!(play.asked.len(), 3);
        play.answer(0, A);
        play.answer(1, B);
        play.answer(2, C);
        assert_eq!((play.asked.len(), play.outcome()), (3, Some(QuorumOutcome::Split)));
    }
}

#[test]
fn two_of_five_sources_with_alternating_answers_do_not_change_the_outcome() {
    let candidates = [0, 1, 2, 3, 4].map(voter);
    for seed in 0..200 {
        let mut play = Play::start(&candidates, &[], majority(5), seed);
        let mut turn = 0;
        while play.verdict.is_none() {
            let flips = play.asked[turn] < 2 && seed % 2 == 0;
            play.answer(turn, if flips { B } else { A });
            turn += 1;
        }
        assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    }
}

#[test]
fn asks_another_source_of_a_failed_operator_if_no_other_operator_is_left() {
    let candidates = [0, 0, 1, 1, 2].map(voter);
    let mut play = Play::start(&candidates, &[], majority(3), 1);
    assert_eq!(
        play.asked.iter().map(|c| candidates[*c].operator).collect::<BTreeSet<_>>().len(),
        2
    );
    play.fail(0);
    play.fail(1);
    // The third operator is asked as well, so only the other sources of the first two can complete
    // the quorum.
    let turns = play.asked.len();
    for turn in 2..turns {
        play.answer(turn, A);
    }
    while play.verdict.is_none() {
        let last = play.asked.len() - 1;
        play.answer(last, A);
    }
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
}

#[test]
fn a_panel_of_one_asks_the_sources_one_after_the_other() {
    let mut play = Play::start(&[7, 7, 3].map(voter), &[], majority(1), 99);
    assert_eq!(play.asked, [0]);
    play.fail(0);
    assert_eq!(play.asked, [0, 1]);
    while play.asked.len() == 2 {
        play.sleep();
    }
    assert_eq!(play.now, ms(5000));
    play.answer(2, A);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    assert_eq!(
        (play.verdict().failed.as_slice(), play.verdict().late.as_slice()),
        (&[0][..], &[1][..])
    );
}

#[test]
fn never_counts_more_answers_of_a_group_than_its_limit() {
    let grouped =
        |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
    let candidates = [grouped(0), grouped(1), grouped(2), grouped(3), voter(4), voter(5)];
    for seed in 0..200 {
        let mut play = Play::start(&candidates, &[1], majority(3), seed);
        let mut turn = 0;
        let mut heard_of_group = 0;
        while play.verdict.is_none() {
            let in_group = play.asked[turn] < 4;
            // The first three sources of the group fail, and each is replaced by the next one.
            let failed = play.asked[..turn].iter().filter(|c| **c < 4).count();
            if in_group && failed < 3 {
                play.fail(turn);
            } else {
                heard_of_group += usize::from(in_group);
                let opinion = [A, B][turn % 2];
                play.answer(turn, opinion);
            }
            turn += 1;
        }
        assert!(heard_of_group <= 1);
    }
}

#[test]
fn replaces_a_failed_source_by_another_one_of_its_group() {
    let grouped =
        |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
    for seed in 0..50 {
        let mut play =
            Play::start(&[grouped(0), grouped(1), grouped(2), voter(3)], &[1], majority(3), seed);
        for asked in [2, 3] {
            assert_eq!(play.asked.len(), asked);
            let latest = play
                .asked
                .iter()
                .rposition(|candidate| *candidate < 3)
                .expect("a source of the group was asked");
            play.fail(latest);
        }
        assert_eq!(play.asked.len(), 4);
    }
}

#[test]
fn never_asks_a_witness_to_vote() {
    let witness = |operator| SourceCandidate { vote: VotingRight::Witness, ..voter(operator) };
    let candidates = [witness(0), voter(1), witness(2), voter(3), voter(4)];
    for seed in 0..50 {
        let mut play = Play::start(&candidates, &[], majority(3), seed);
        play.on(QuorumEvent::Answered { candidate: 0, opinion: B });
        play.fail(0);
        assert!(play.asked.iter().all(|candidate| ![0, 2].contains(candidate)));
    }
}

#[test]
fn a_plurality_asks_the_whole_panel_and_ends_when_the_outcome_is_certain() {
    let mut play = Play::start(&ten(), &[], plurality(5), 1);
    assert_eq!(play.asked.len(), 5);
    play.answer(0, A);
    play.answer(1, A);
    assert_eq!(play.outcome(), None);
    play.answer(2, A);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
}

#[test]
fn a_plurality_needs_no_majority_but_no_tie() {
    let mut play = Play::start(&ten(), &[], plurality(4), 1);
    for (turn, opinion) in [A, B, C, A].into_iter().enumerate() {
        play.answer(turn, opinion);
    }
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
    let mut play = Play::start(&ten(), &[], plurality(2), 1);
    play.answer(0, A);
    play.answer(1, B);
    assert_eq!(play.outcome(), Some(QuorumOutcome::Split));
}

#[test]
fn asks_the_whole_panel_at_once_without_a_hedge_delay() {
    let rules = QuorumRules::default()
        .with_timeouts(QuorumTimeouts { hedge: Duration::ZERO, ..QuorumTimeouts::default() })
        .expect("rules");
    let mut play = Play::start(&ten(), &[], rules, 1);
    assert_eq!(play.asked.len(), 5);
    play.answer(0, A);
    play.answer(1, A);
    play.answer(2, A);
    assert_eq!(play.verdict().dropped.len(), 2);
}

/// Three of ten services are reachable, and two of them belong to the same group.
#[test]
fn ignores_group_limits_if_all_other_sources_fail() {
    let grouped =
        |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
    let candidates: Vec<_> =
        [grouped(0), grouped(1)].into_iter().chain((2..10).map(voter)).collect();
    let reachable = [0, 1, 2];
    for (opinions, expected) in [
        ([A, A, A], QuorumOutcome::Agreed(A)),
        ([A, A, B], QuorumOutcome::Split),
        ([B, A, A], QuorumOutcome::Split),
    ] {
        for seed in 0..100 {
            let mut play = Play::start(&candidates, &[1], majority(5), seed);
            let mut turn = 0;
            while play.verdict.is_none() {
                match reachable.iter().position(|candidate| *candidate == play.asked[turn]) {
                    Some(index) => play.answer(turn, opinions[index]),
                    None => play.fail(turn),
                }
                turn += 1;
            }
            assert_eq!(play.outcome(), Some(expected), "{opinions:?}, seed {seed}");
        }
    }
}

#[test]
fn operators_of_a_single_group_are_never_enough() {
    let grouped =
        |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
    let candidates: Vec<_> = (0..5).map(grouped).chain((5..10).map(voter)).collect();
    for seed in 0..100 {
        let mut play = Play::start(&candidates, &[1], majority(5), seed);
        let mut turn = 0;
        while play.verdict.is_none() {
            if play.asked[turn] < 5 {
                play.answer(turn, A);
            } else {
                play.fail(turn);
            }
            turn += 1;
        }
        assert_eq!(play.outcome(), Some(QuorumOutcome::TooFew), "seed {seed}");
        assert!(play.verdict().ballots.len() >= 3, "the limit is ignored for the questions");
    }
}

/// Sources that have failed for a while are not expected to answer, so the others need not wait for
/// their timeouts.
#[test]
fn prefers_a_related_source_to_one_that_has_failed_for_a_while() {
    let grouped =
        |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
    let candidates =
        vec![grouped(0), grouped(1), voter(2), voter(3), voter(4), voter(5), voter(6), voter(7)];
    let priorities =
        (0..8).map(|index| if index < 3 { SourcePriority::Drawn } else { SourcePriority::Last });
    let rules = majority(5);
    let pool =
        Pool::new(candidates, &[1], &rules).expect("a pool").with_priorities(priorities.collect());
    for seed in 0..50 {
        let mut play = Play::of(QuorumVote::new(pool.clone(), rules, seed));
        // The sources that have failed before do not answer at all.
        for _ in 0..3 {
            let asked = play.asked.clone();
            for (turn, candidate) in asked.into_iter().enumerate() {
                if candidate < 3 && play.verdict.is_none() {
                    play.answer(turn, A);
                }
            }
            if play.verdict.is_none() {
                play.sleep();
            }
        }
        assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)), "seed {seed}");
        assert!(play.now <= ms(2000), "{:?}", play.now);
    }
}

#[test]
fn a_quorum_of_related_operators_waits_for_an_independent_one() {
    use SourcePriority::{Drawn, Last};

    let grouped =
        |operator| SourceCandidate { groups: OperatorGroups::NONE.with(0), ..voter(operator) };
    let candidates = vec![grouped(0), grouped(1), grouped(2), voter(3), voter(4)];
    let pool = Pool::new(candidates, &[1], &majority(5)).expect("a pool");
    let pool = pool.with_priorities(vec![Drawn, Drawn, Drawn, Last, Last]);
    let mut play = Play::of(QuorumVote::new(pool, majority(5), 1));
    play.answer(0, A);
    play.fail(1);
    assert_eq!(play.asked.len(), 5, "without the limits, all that fit on the panel are asked");

    for candidate in [0, 1, 2, play.asked[2]] {
        assert_eq!(play.outcome(), None);
        play.on(QuorumEvent::Answered { candidate, opinion: A });
    }
    assert_eq!(play.outcome(), Some(QuorumOutcome::Agreed(A)));
}

#[test]
fn a_lost_vote_can_continue_until_one_source_has_answered() {
    let lost_vote = || {
        let mut play = Play::start(&[0, 1, 2].map(voter), &[], QuorumRules::default(), 1);
        play.round.wait_for_an_answer();
        play.fail(0);
        assert_eq!(play.outcome(), None);
        play
    };

    let mut with_answer = lost_vote();
    with_answer.answer(1, A);
    assert_eq!(with_answer.outcome(), Some(QuorumOutcome::TooFew));

    let mut without_answer = lost_vote();
    without_answer.fail(1);
    without_answer.fail(2);
    assert_eq!(without_answer.outcome(), Some(QuorumOutcome::Unknown));
}

#[test]
fn extra_time_postpones_the_timeout_of_a_source() {
    let mut play = Play::start(&[voter(0)], &[], majority(1), 1);
    play.round.set_extra_time(0, ms(700));
    while play.verdict.is_none() {
        play.sleep();
    }
    assert_eq!(play.now, ms(5700));
}

#[test]
fn answers_and_outcomes_have_the_names_that_reports_use() {
    assert_eq!(format!("{A}, {}", Opinion::NoAddress), "203.0.113.1, no address");

    let outcomes = [QuorumOutcome::Agreed(A), QuorumOutcome::Split, QuorumOutcome::TooFew];
    assert_eq!(outcomes.map(QuorumOutcome::as_str), ["agreed", "split", "too few"]);
}

#[test]
fn pending_sources_are_not_late_if_the_deadline_brings_an_agreement() {
    let timeouts = QuorumTimeouts { deadline: ms(500), ..QuorumTimeouts::default() };
    let mut play =
        Play::start(&ten(), &[], plurality(5).with_timeouts(timeouts).expect("rules"), 1);
    play.answer(0, A);
    play.sleep();
    assert_eq!((play.verdict().late.len(), play.verdict().dropped.len()), (0, 4));
}

#[test]
fn each_of_the_64_groups_can_be_limited() {
    for group in [1, 63] {
        let groups = OperatorGroups::NONE.with(group).with(group);
        let candidates = (0..3).map(|operator| SourceCandidate { groups, ..voter(operator) });
        let pool = Pool::new(candidates.chain([voter(3)]).collect(), &[1; 64], &majority(5));
        assert_eq!(pool.err(), Some(PoolError::TooFew { usable: 2, quorum: 3 }), "{group}");
    }
    assert!(Pool::new(ten(), &[0; 65], &majority(5)).is_ok(), "further limits have no members");
}

#[test]
fn the_error_about_a_small_quorum_names_the_smallest_majority() {
    let error = QuorumRules::new(Some(6), Some(3), VotingRule::Majority).expect_err("a tie");
    assert!(error.to_string().ends_with("at least 4"), "{error}");
}
