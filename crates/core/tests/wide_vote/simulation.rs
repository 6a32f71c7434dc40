//! Runs a wide vote among the built-in operators, on a simulated clock.

use core::time::Duration;
use dynflare_core::quorum::{
    OperatorGroups, Opinion, Pool, QuorumAction, QuorumEvent, QuorumRules, QuorumVote,
    SourceCandidate, Verdict, VotingRight, WideVote,
};

const CLOUDFLARE: usize = 0;
const GERMANY: usize = 1;
const HETZNER: usize = 2;
const TUNNELLED: usize = 3;
pub(crate) const USA: usize = 4;

/// How many members of each group fit on a panel.
pub(crate) const LIMITS: [usize; 5] = [1, 2, 2, 2, 2];

/// The groups of each operator, as in the table of `dynflare-source`. The last one has no IPv6.
pub(crate) const GROUPS: [&[usize]; 13] = [
    &[TUNNELLED, USA],              // Akamai
    &[TUNNELLED, USA],              // Amazon
    &[CLOUDFLARE, USA],             // Cloudflare
    &[HETZNER, GERMANY],            // deSEC
    &[USA],                         // Dynu
    &[HETZNER, GERMANY, TUNNELLED], // Hetzner
    &[HETZNER, TUNNELLED],          // ident.me
    &[CLOUDFLARE, TUNNELLED, USA],  // ipify
    &[TUNNELLED, USA],              // IPinfo
    &[],                            // Mullvad
    &[HETZNER, GERMANY],            // nsupdate.info
    &[USA],                         // OpenDNS
    &[CLOUDFLARE, TUNNELLED],       // myip.com
];

/// The operators of the sources that follow the first source of each.
const FURTHER_SOURCES: [usize; 5] = [1, 2, 2, 2, 6];

/// What a source does. Times are in milliseconds after its question.
#[derive(Clone, Copy)]
pub(crate) enum SourceReply {
    Answer(Opinion, u64),
    Failure(u64),
    Silence,
}

/// The operator of a source in a pool of so many operators.
pub(crate) fn operator_of(source: usize, operators: usize) -> usize {
    source.checked_sub(operators).map_or(source, |further| FURTHER_SOURCES[further])
}

/// A panel that is drawn from the first so many operators.
pub(crate) fn panel(operators: usize, seed: u64) -> QuorumVote {
    QuorumVote::new(pool(operators), QuorumRules::default(), seed)
}

/// The sources of the first so many operators.
pub(crate) fn pool(operators: usize) -> Pool {
    let candidate = |operator: usize| {
        let groups =
            GROUPS[operator].iter().copied().fold(OperatorGroups::NONE, OperatorGroups::with);
        SourceCandidate { operator, vote: VotingRight::Full, groups }
    };
    let candidates = (0..operators).chain(FURTHER_SOURCES).map(candidate).collect();
    Pool::new(candidates, &LIMITS, &QuorumRules::default()).expect("a pool")
}

/// Returns the verdict, and how many milliseconds it took. `reply` gets the index of a source.
pub(crate) fn run(mut vote: WideVote, reply: impl FnMut(usize) -> SourceReply) -> (Verdict, u128) {
    run_with(|now, event| vote.handle_event(now, event), reply)
}

/// The same for any vote. Also checks that each source is asked at most once, and is accounted for.
pub(crate) fn run_with(
    mut handle_event: impl FnMut(Duration, QuorumEvent) -> Vec<QuorumAction>,
    mut reply: impl FnMut(usize) -> SourceReply,
) -> (Verdict, u128) {
    let mut asked = Vec::new();
    let mut queue = vec![(Duration::ZERO, QuorumEvent::Start)];
    loop {
        queue.sort_by_key(|(time, _)| *time);
        let (now, event) = queue.remove(0);
        let after = |millis| now + Duration::from_millis(millis);

        for action in handle_event(now, event) {
            match action {
                QuorumAction::Ask(candidate) => {
                    assert!(!asked.contains(&candidate), "{candidate} is asked twice");
                    asked.push(candidate);
                    match reply(candidate) {
                        SourceReply::Answer(opinion, delay) => {
                            queue
                                .push((after(delay), QuorumEvent::Answered { candidate, opinion }));
                        }
                        SourceReply::Failure(delay) => {
                            queue.push((after(delay), QuorumEvent::Failed { candidate }));
                        }
                        SourceReply::Silence => {}
                    }
                }
                QuorumAction::WakeAt(time) => {
                    assert!(time > now, "the vote does not wait");
                    queue.retain(|(_, event)| *event != QuorumEvent::Tick);
                    queue.push((time, QuorumEvent::Tick));
                }
                QuorumAction::Drop(_) => {}
                QuorumAction::Decided(verdict) => {
                    assert_eq!(verdict.asked(), asked.len());
                    return (verdict, now.as_millis());
                }
            }
        }
    }
}
