//! The rules that `decide_record` adds to `decide`.

use crate::Timestamp;
use crate::decision::app_names::AppTreatment;
use crate::decision::safety::{SafetyLimits, SafetyRefusal};
use crate::decision::{
    DecisionInput, ExistingAddress, RecordDecision, RecordFacts, RecordRole, UpdateDecision,
    decide_record,
};
use crate::desired::apps::{AppNameList, PlatformAnswer, RequestedName};
use crate::desired::record_policy::RecordPolicy;
use crate::desired::{DesiredRrSet, TakeoverPolicy};
use crate::name::DomainName;
use crate::plan::tests::{OURS, desired, key, record, rrset};
use crate::plan::{
    ObservedRecords, PlanEffect, PlanNote, PlanRefusal, PlannedChange, RecordChange,
};
use crate::record::{AccountRrSetKey, Record, RecordAttributes, RecordType, RrSetKey};
use crate::saved_state::SavedState;
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec;
use alloc::vec::Vec;
use core::assert_matches;
use core::time::Duration;

const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

/// The A record of `www.example.org`, which should have the address 192.0.2.7.
struct Case {
    key: AccountRrSetKey,
    existing: Vec<Record>,
    desired: DesiredRrSet,
    state: SavedState,
    limits: SafetyLimits,
}

impl Case {
    fn new() -> Self {
        let allow = vec!["192.0.2.0/24".parse().expect("a prefix")];
        Self {
            key: AccountRrSetKey { account: "home".into(), key: key(RecordType::A) },
            existing: Vec::new(),
            desired: desired(&["192.0.2.7"]),
            state: SavedState::default(),
            limits: SafetyLimits { allow, ..SafetyLimits::default() },
        }
    }

    fn facts(&self) -> RecordFacts<'_> {
        RecordFacts::new(DecisionInput {
            key: &self.key,
            observed: ObservedRecords::Records(&self.existing),
            desired: &self.desired,
            removal: None,
            state: &self.state,
            policy: RecordPolicy::default(),
            limits: &self.limits,
            last_attempt: None,
            now: NOW,
        })
    }

    /// The change at a provider that replaces whole sets, if the set has this value.
    fn change_of_set(&self, value: &str) -> Option<PlannedChange> {
        let observed = ObservedRecords::RrSet(&rrset(300, &[value]));
        change(&RecordFacts::new(DecisionInput { observed, ..self.facts().input }))
    }

    /// The options that are written with the first step.
    fn written_options(&self) -> RecordAttributes {
        match change(&self.facts()).as_ref().map(|change| &change.steps.changes()[0]) {
            Some(
                RecordChange::Update { attributes, .. } | RecordChange::Create { attributes, .. },
            ) => attributes.clone(),
            _ => RecordAttributes::default(),
        }
    }

    fn note_replacement(&mut self, from: &str, to: &str, at: Timestamp) {
        let key = self.key.key.clone();
        let effect =
            PlanEffect { key, added: vec![to.into()], removed: vec![from.into()], deletions: 0 };
        self.state.note_change(&self.key, &effect, at);
    }

    fn note_running_app(&mut self) {
        let name = self.key.key.name.clone();
        let request = RequestedName { name, app: "container www".into(), options: BTreeMap::new() };
        let list = AppNameList { part: String::new(), names: vec![request] };
        let answer = PlatformAnswer { lists: [list].into(), ..PlatformAnswer::default() };
        self.state.apps.note_answer("docker", &answer, NOW, Duration::from_mins(10));
    }
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

/// The options that these words name.
fn options(words: &str) -> RecordAttributes {
    RecordAttributes {
        ttl: words.contains("ttl").then_some(60),
        proxied: words.contains("proxy").then_some(!words.contains("no-proxy")),
        comment: words.contains("comment").then(|| "dynflare at home".into()),
        tags: words.contains("tags").then(|| vec!["home".into()]),
    }
}

fn change(facts: &RecordFacts) -> Option<PlannedChange> {
    match decide_record(facts) {
        RecordDecision::Update(UpdateDecision::Change(change)) => Some(change),
        _ => None,
    }
}

fn is_changed(facts: &RecordFacts) -> bool {
    change(facts).is_some()
}

fn is_flapping(facts: &RecordFacts) -> bool {
    matches!(
        decide_record(facts),
        RecordDecision::Update(UpdateDecision::Block(SafetyRefusal::Flapping { .. }))
    )
}

#[test]
fn a_record_that_was_never_listed_is_not_created_again() {
    let mut case = Case::new();
    assert!(is_changed(&RecordFacts { is_missing: true, ..case.facts() }));

    case.state.note_never_listed(&case.key, true);
    assert_eq!(
        decide_record(&RecordFacts { is_missing: true, ..case.facts() }),
        RecordDecision::NeverListed
    );
}

#[test]
fn a_name_of_another_server_is_refused_if_takeovers_are_forbidden() {
    let mut case = Case::new();
    let other_type = key(RecordType::Aaaa);
    let addresses_of_name =
        &[ExistingAddress { key: &other_type, content: "2001:db8::1", comment: None }];
    assert!(is_changed(&RecordFacts { addresses_of_name, ..case.facts() }));

    case.desired.takeover = TakeoverPolicy::Forbidden;
    let decision = decide_record(&RecordFacts { addresses_of_name, ..case.facts() });
    assert_matches!(
        decision,
        RecordDecision::Update(UpdateDecision::Refuse(PlanRefusal::NotManaged(_)))
    );
}

#[test]
fn a_detected_address_may_return_once() {
    let mut case = Case::new();
    case.existing = vec![record("1", "192.0.2.1", OURS)];
    case.note_replacement("192.0.2.7", "192.0.2.1", NOW.minus(Duration::from_mins(3)));
    assert!(is_changed(&case.facts()));
    assert!(is_flapping(&RecordFacts { is_requested: true, ..case.facts() }));

    case.note_replacement("192.0.2.1", "192.0.2.7", NOW.minus(Duration::from_mins(2)));
    case.note_replacement("192.0.2.7", "192.0.2.1", NOW.minus(Duration::from_mins(1)));
    assert!(is_flapping(&case.facts()));
    assert!(is_changed(&RecordFacts { switches_uplinks: true, ..case.facts() }));
}

#[test]
fn only_a_running_app_gets_a_new_record() {
    let mut case = Case::new();
    let app = RecordRole::App(AppTreatment::Usual);
    for role in [app, RecordRole::Unlisted] {
        let decision = decide_record(&RecordFacts { role, ..case.facts() });
        assert_eq!(decision, RecordDecision::UnconfirmedApp);
    }

    case.note_running_app();
    assert!(is_changed(&RecordFacts { role: app, ..case.facts() }));
}

#[test]
fn corrections_do_not_make_the_highest_limit_a_low_one() {
    let mut case = Case::new();
    case.limits.changes_per_hour = usize::MAX;
    case.existing = vec![record("1", "192.0.2.1", OURS)];
    for age in [180, 120, 60] {
        case.note_replacement("192.0.2.9", "192.0.2.1", NOW.minus(Duration::from_secs(age)));
    }
    assert!(is_changed(&case.facts()));
}

#[test]
fn only_corrections_to_an_old_address_raise_the_hourly_limit() {
    for (limit, hosts, reached) in [
        (2, &[1, 1, 1][..], None),
        (2, &[1, 2, 3], Some(2)),
        (2, &[7, 7, 7], Some(2)),
        (2, &[1, 1, 7, 7], Some(3)),
        (0, &[1, 1], Some(0)),
    ] {
        let mut case = Case::new();
        case.limits.changes_per_hour = limit;
        for host in hosts {
            case.note_replacement("192.0.2.9", &alloc::format!("192.0.2.{host}"), NOW);
        }

        let refusal =
            reached.map(|limit| SafetyRefusal::Rate { limit, wait: Duration::from_hours(1) });
        match refusal.map(UpdateDecision::Block) {
            Some(block) => assert_eq!(decide_record(&case.facts()), RecordDecision::Update(block)),
            None => assert!(is_changed(&case.facts())),
        }
    }
}

#[test]
fn options_that_the_user_has_changed_are_written_and_other_differences_get_a_note() {
    for (saved, configured, written, noted) in [
        ("", "ttl", "ttl", None),
        ("", "proxy", "proxy", None),
        ("ttl", "ttl", "", Some("ttl")),
        ("ttl", "ttl comment tags", "comment tags", Some("ttl")),
        // The TTL had no effect behind the proxy.
        ("ttl proxy", "ttl no-proxy", "ttl", None),
    ] {
        let mut case = Case::new();
        case.existing = vec![record("1", "192.0.2.1", OURS)];
        case.state.note_options(&case.key, &options(saved));
        case.desired.attributes = options(configured);
        assert_eq!(case.written_options(), options(written), "{saved} -> {configured}");

        let notes = change(&case.facts()).expect("a new address").notes;
        let drift = notes.into_iter().find_map(|note| match note {
            PlanNote::Drift { wanted, .. } => Some(wanted),
            _ => None,
        });
        assert_eq!(drift, noted.map(options), "{saved} -> {configured}");
    }
}

#[test]
fn without_a_saved_state_only_a_takeover_writes_other_options_than_the_proxy() {
    let mut case = Case::new();
    for (address, comment, configured, written) in [
        ("192.0.2.1", "", "ttl", "ttl"),
        ("192.0.2.1", OURS, "ttl", ""),
        ("192.0.2.7", "", "ttl", ""),
        ("192.0.2.7", OURS, "proxy tags", "proxy"),
    ] {
        case.existing = vec![record("1", address, comment)];
        case.desired.attributes = options(configured);
        assert_eq!(case.written_options(), options(written), "{address} {comment}");
    }

    case.desired.attributes = options("ttl");
    let ttl = |address| Some(case.change_of_set(address)?.steps.replace()?.ttl);
    assert_eq!([ttl("192.0.2.1"), ttl("192.0.2.7")], [Some(60), None]);
}

#[test]
fn a_new_record_gets_the_proxy_that_its_name_has_or_last_had() {
    use RecordType::{A, Aaaa};

    for (ipv6_record, was_proxied, expected) in [
        (None, None, None),
        (None, Some(Aaaa), Some(true)),
        (Some(("www.example.org", "proxy")), None, Some(true)),
        (Some(("mail.example.org", "proxy")), None, None),
        (Some(("www.example.org", "no-proxy")), Some(Aaaa), None),
        (Some(("www.example.org", "no-proxy")), Some(A), Some(true)),
    ] {
        let mut case = Case::new();
        if let Some((owner, words)) = ipv6_record {
            let key = RrSetKey { name: name(owner), rtype: Aaaa };
            let attributes = options(words);
            case.existing.push(Record { key, attributes, ..record("1", "2001:db8::1", "") });
        }
        if let Some(rtype) = was_proxied {
            let key = AccountRrSetKey { key: key(rtype), ..case.key.clone() };
            case.state.details_mut(&key).proxied = true;
        }
        assert_eq!(case.written_options().proxied, expected, "{ipv6_record:?} {was_proxied:?}");
    }
}

#[test]
fn a_deleted_value_is_created_again_instead_of_replacing_one_of_others() {
    let mut case = Case::new();
    case.existing = vec![record("1", "192.0.2.1", "")];
    case.state.note_unmanaged(&case.key, vec!["192.0.2.1".into()]);
    for change in [change(&case.facts()), case.change_of_set("192.0.2.1")] {
        let effect = change.expect("a change").effect;
        assert!(!effect.is_empty());
        assert_eq!((effect.added, effect.removed), (vec!["192.0.2.7".into()], vec![]));
    }

    // If the other value is the desired one, it only gets the options.
    case.desired = DesiredRrSet { attributes: options("proxy"), ..desired(&["192.0.2.1"]) };
    assert!(change(&case.facts()).expect("a change").effect.is_empty());
}

#[test]
fn a_refresh_does_not_follow_an_unclear_attempt_that_has_written_the_values() {
    let mut case = Case::new();
    let attempt = case.change_of_set("192.0.2.1").expect("a change");
    case.state.note_published(&case.key, &case.desired.values, Timestamp::EPOCH);
    let set = rrset(300, &["192.0.2.7"]);
    let input = DecisionInput {
        observed: ObservedRecords::RrSet(&set),
        policy: RecordPolicy {
            refresh_after: Some(Duration::from_hours(1)),
            ..RecordPolicy::default()
        },
        ..case.facts().input
    };
    let after = |last_attempt| change(&RecordFacts::new(DecisionInput { last_attempt, ..input }));

    let refresh = after(None).expect("a refresh");
    assert_eq!(after(Some(&attempt)), None);
    assert_eq!(after(Some(&refresh)).as_ref(), Some(&refresh));
}
