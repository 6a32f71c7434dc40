//! The rows that depend on both families, or on what an earlier round has saved.

use super::*;
use crate::Timestamp;
use crate::desired::OwnerMark;
use crate::desired::app_rules::AppRules;
use crate::desired::apps::{AppNameList, PlatformAnswer, RequestedName};
use crate::plan::KnownValues;
use crate::record::{AccountRrSetKey, RecordAttributes, RrSetKey};
use crate::saved_state::SavedState;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec;
use core::time::Duration;

const APP: &str = "app.example.org";
const WILDCARD: &str = "*.example.org";
const IPV4: &str = "203.0.113.7";
const IPV6: &str = "2001:db8::7";

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn records(owner: &str, addresses: &[&str]) -> Vec<Record> {
    let record = |address: &&str| Record {
        id: String::new(),
        key: RrSetKey {
            name: name(owner),
            rtype: Family::of(address.parse().expect("an address")).into(),
        },
        content: (*address).to_owned(),
        attributes: RecordAttributes::default(),
    };
    addresses.iter().map(record).collect()
}

/// An app with both addresses, and what the provider has for it.
struct Case {
    records: Vec<Record>,
    wildcard: Option<CoveringWildcard>,
    ipv4: HostAddress,
    ipv6: HostAddress,
    rules: AppRules,
    state: SavedState,
}

impl Case {
    fn with_records(addresses: &[&str]) -> Self {
        Self {
            records: records(APP, addresses),
            wildcard: None,
            ipv4: HostAddress::Known(vec![IPV4.to_owned()]),
            ipv6: HostAddress::Known(vec![IPV6.to_owned()]),
            rules: AppRules::default(),
            state: SavedState::default(),
        }
    }

    fn below_wildcard(addresses: &[&str], is_updated: bool) -> Self {
        let records = records(WILDCARD, addresses);
        let wildcard = CoveringWildcard {
            records,
            target: Vec::new(),
            is_proxied: false,
            is_updated,
            updated_families: BTreeMap::new(),
            excludes_hosts: false,
        };
        Self { wildcard: Some(wildcard), ..Self::with_records(&[]) }
    }

    /// The results for A and AAAA.
    fn results(&self) -> [&'static str; 2] {
        let facts = AppNameFacts {
            account: "home",
            name: &name(APP),
            rules: &self.rules,
            owner: &OwnerMark::unnamed(),
            has_proxy_option: false,
            ipv4: &self.ipv4,
            ipv6: &self.ipv6,
            records: &self.records,
            wildcard: self.wildcard.as_ref(),
            state: &self.state,
        };
        Family::BOTH.map(|family| match decide_app_name(&facts, family) {
            AppDecision::Update => "update",
            AppDecision::Create(_) => "create",
            AppDecision::Adopt => "adopt",
            AppDecision::UpdateAdopted => "follow",
            AppDecision::OmitFamily => "omit",
            AppDecision::Leave(_) => "leave",
            AppDecision::Fail(_) => "fail",
            AppDecision::NeedsAddress(_) => "wait",
        })
    }
}

#[test]
fn one_row_applies_to_both_families() {
    for (addresses, own, below_wildcard) in [
        (&[IPV4, IPV6][..], ["adopt"; 2], ["create"; 2]),
        (&[IPV4], ["adopt", "omit"], ["create"; 2]),
        (&["2001:DB8:0::7"], ["omit", "adopt"], ["create"; 2]),
        (&["198.51.100.4", IPV6], ["fail"; 2], ["fail"; 2]),
        (&[IPV4, "2001:db8::4"], ["fail"; 2], ["fail"; 2]),
        (&[IPV4, "198.51.100.4"], ["fail"; 2], ["create"; 2]),
        (&["100.64.0.4", IPV6], ["leave"; 2], ["leave"; 2]),
    ] {
        assert_eq!(Case::with_records(addresses).results(), own, "{addresses:?}");
        let results = Case::below_wildcard(addresses, false).results();
        assert_eq!(results, below_wildcard, "{addresses:?}");
    }
}

#[test]
fn an_unknown_address_only_delays_a_hostname_that_has_its_family() {
    let without_ipv4 = |case| Case { ipv4: HostAddress::Unknown, ..case }.results()[1];

    assert_eq!(without_ipv4(Case::below_wildcard(&["198.51.100.4", IPV6], false)), "wait");
    assert_eq!(without_ipv4(Case::below_wildcard(&[IPV6], false)), "create");
    assert_eq!(without_ipv4(Case::with_records(&[])), "create");
}

#[test]
fn a_family_that_the_app_lacks_is_only_a_conflict_on_its_own() {
    let without_ipv6 = |case| Case { ipv6: HostAddress::Absent, ..case }.results()[0];

    assert_eq!(without_ipv6(Case::with_records(&[IPV4, "2001:db8::4"])), "adopt");
    assert_eq!(without_ipv6(Case::with_records(&["2001:db8::4"])), "fail");
}

#[test]
fn an_adoption_lasts_until_the_source_label_changes() {
    let mut case = Case::with_records(&["203.0.113.6"]);
    let key = AccountRrSetKey { account: "home".into(), key: case.records[0].key.clone() };
    case.state.note_known(
        &key,
        &KnownValues::new(vec!["203.0.113.6".into()], Vec::new()),
        Timestamp::EPOCH,
    );
    assert_eq!(case.results(), ["update"; 2]);

    case.state.note_adopted(&key, &case.rules);
    case.state = case.state.shared_part();
    assert_eq!(case.results(), ["follow", "omit"]);

    case.rules.source_label = Some("interface:vpn0".into());
    assert_eq!(case.results(), ["fail"; 2]);
}

#[test]
fn an_annotation_counts_as_a_label_and_the_host_of_an_ingress_as_a_site() {
    let mut case = Case::below_wildcard(&["192.168.1.2"], true);
    let request = RequestedName { name: name(APP), app: "web".into(), options: BTreeMap::new() };
    let list = AppNameList { part: "ingresses".into(), names: vec![request] };
    let answer = PlatformAnswer { lists: [list].into(), ..PlatformAnswer::default() };
    case.state.apps.note_answer("kubernetes", &answer, Timestamp::EPOCH, Duration::from_mins(10));
    assert_eq!(case.results(), ["leave"; 2]);

    case.state.apps.note_labelled("kubernetes", "ingresses", name(APP));
    assert_eq!(case.results(), ["create"; 2]);
}
