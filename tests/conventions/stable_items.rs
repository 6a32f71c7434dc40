//! Uses each item of `dynflare-core` that the manual calls stable, as another crate would. If a
//! change of the core makes you edit this file, it also breaks the programs of other people.

use dynflare_core::address::{Family, check_publishable};
use dynflare_core::desired::DesiredRrSet;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{KnownValues, PlanRefusal, RecordChange, plan_record_changes};
use dynflare_core::quorum::{Ballot, Opinion, QuorumRules, VotingRule, count_votes};
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use std::net::{IpAddr, Ipv4Addr};

const ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 7));

#[test]
fn the_stable_items_judge_an_address() {
    assert_eq!(Family::of(ADDRESS), Family::V4);
    assert_eq!(Family::V6.to_string(), "IPv6");
    assert!(check_publishable(ADDRESS).is_err());
}

#[test]
fn the_stable_items_count_votes() {
    let opinion = Opinion::Address(ADDRESS);
    let ballots = [0, 1, 2].map(|index| Ballot { source: index, operator: index, opinion });
    let of_three = QuorumRules::new(Some(3), None, VotingRule::Majority).expect("valid rules");

    assert_eq!(count_votes(&ballots[..2], &of_three).agreed(), Some(opinion));
    assert_eq!(count_votes(&ballots[..2], &QuorumRules::default()).agreed(), None);
    assert_eq!(count_votes(&ballots, &QuorumRules::default()).agreed(), Some(opinion));
}

#[test]
fn the_stable_items_plan_changes() {
    let zone = DomainName::parse("example.org").expect("a zone");
    let name = DomainName::parse_in("home", &zone).expect("a name");
    let desired = DesiredRrSet::for_address(name.clone(), ADDRESS);
    assert_eq!(desired.key.name.as_str(), "home.example.org");
    assert_eq!(desired.key.rtype, RecordType::from(Family::V4));
    assert_eq!(desired.key.to_string(), "home.example.org A");

    let record = |rtype: &str, content: &str| Record {
        id: "1".to_owned(),
        key: RrSetKey { name: name.clone(), rtype: rtype.parse().expect("a type") },
        content: content.to_owned(),
        attributes: RecordAttributes { proxied: Some(false), ..Default::default() },
    };
    let plan = |existing: &[Record]| {
        plan_record_changes(existing, &desired, &KnownValues::default()).map(|plan| plan.steps)
    };

    assert!(matches!(plan(&[record("A", "203.0.113.7")]).as_deref(), Ok([])));
    assert!(matches!(
        plan(&[]).as_deref(),
        Ok([RecordChange::Create { key, .. }]) if *key == desired.key
    ));
    assert!(matches!(
        plan(&[record("A", "198.51.100.4")]).as_deref(),
        Ok([RecordChange::Update { record, .. }]) if record.id == "1"
    ));
    assert!(matches!(plan(&[record("CNAME", "example.net")]), Err(PlanRefusal::Cname(_))));
}
