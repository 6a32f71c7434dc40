//! How the answers of all built-in operators are used after a vote.

use crate::support::detection::filters;
use dynflare_core::address::Family;
use dynflare_core::quorum::{Opinion, QuorumRules};
use dynflare_net::{Network, NetworkSettings};
use dynflare_source::{BuiltInSource, DetectionContext, Source};
use std::net::Ipv4Addr;

const OLD: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 1);
const NEW: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 2);

/// Sources with the risk groups of these built-in ones, which report a fixed address.
fn reporting(address: Ipv4Addr, ids: &[&str]) -> Vec<Source> {
    let source = |id: &&str| {
        let mut source = Source::fixed(Some(address), None).with_id(*id).with_operator(*id);
        source.groups = BuiltInSource::find(id).expect("a built-in source").groups;
        source
    };
    ids.iter().map(source).collect()
}

#[dynflare_testkit::test(start_paused)]
async fn asking_all_accepts_the_same_majority_as_a_wide_vote() {
    // No three of these fit on one panel, but no group contains all of them.
    let majority = reporting(NEW, &["cloudflare", "ipify", "myip.com", "dynu"]);
    let sources = [majority, reporting(OLD, &["mullvad"])].concat();
    let context = DetectionContext {
        sources: &sources,
        rules: &QuorumRules::default(),
        filters: &filters(),
        network: &Network::new(NetworkSettings::default()),
    };

    let mut detection = context.ask_all(Family::V4).await;
    context.apply_majority(&mut detection);
    assert_eq!(detection.verdict.outcome.agreed(), Some(Opinion::Address(NEW.into())));
}

#[dynflare_testkit::test(start_paused)]
async fn a_second_line_is_recognized_without_asking_again() {
    let ids = ["mullvad", "desec", "dynu", "akamai", "hetzner", "ipify", "nsupdate.info"];
    let sources = [reporting(OLD, &ids[..3]), reporting(NEW, &ids[3..])].concat();
    let context = DetectionContext {
        sources: &sources,
        rules: &QuorumRules::default(),
        filters: &filters(),
        network: &Network::new(NetworkSettings::default()),
    };
    let vote = context.ask_all(Family::V4).await;

    // A further question would add a vote for the published address.
    let later = DetectionContext { sources: &reporting(OLD, &ids), ..context };
    let verdict = later.prefer_published(vote, &[OLD.into()], false).await.verdict;
    assert_eq!(verdict.outcome.agreed(), Some(Opinion::Address(OLD.into())));
    assert_eq!(verdict.agreeing().count(), 3);
}
