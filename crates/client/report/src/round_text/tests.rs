//! Tests order, grouping and summaries in the output of `update` and `plan`.

use super::*;
use crate::event::{ApplyProgress, KnowledgeOrigin, Steps};
use crate::event::{ProviderFacts, SideEffect};
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::{ObservedValue, PlanEffect, RecordChange, UnmanagedReason};
use dynflare_core::quorum::{Ballot, Opinion, QuorumOutcome, Verdict};
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use dynflare_source::{AnswerDetails, Detection, Source, SourceAnswer};
use std::time::Duration;

fn event(name: &str, outcome: RecordOutcome) -> RecordEvent {
    let name = DomainName::parse(&format!("{name}.example.org")).expect("a name");
    RecordEvent::new("cloudflare", RrSetKey { name, rtype: RecordType::A }, outcome)
}

fn unchanged() -> RecordOutcome {
    RecordOutcome::Unchanged(vec!["203.0.113.7".to_owned()])
}

fn failed(message: &str) -> RecordOutcome {
    let fault = Fault::new(FaultClass::Denied, message).with_hint("create a new token");
    RecordOutcome::Failed(fault, ApplyProgress::Nothing)
}

/// An update of one record from 198.51.100.7 to 203.0.113.7.
fn update() -> (Steps, PlanEffect) {
    let key = event("home", unchanged()).key;
    let (from, to) = ("198.51.100.7".to_owned(), "203.0.113.7".to_owned());
    let attributes = RecordAttributes::default();
    let record = Record {
        id: "1".to_owned(),
        key: key.clone(),
        content: from.clone(),
        attributes: attributes.clone(),
    };
    let step = RecordChange::Update { record, content: Some(to.clone()), attributes };
    (
        Steps::Records(vec![step]),
        PlanEffect { key, added: vec![to], removed: vec![from], deletions: 0 },
    )
}

fn changed() -> RecordOutcome {
    let (steps, effect) = update();
    RecordOutcome::Changed(steps, effect)
}

fn pending() -> RecordOutcome {
    let (steps, effect) = update();
    RecordOutcome::Pending(steps, effect)
}

/// A detection in which three services agree and one fails.
fn detection() -> Arc<DetectionReport> {
    let address = Opinion::Address("203.0.113.7".parse().expect("an address"));
    let sources: Vec<Source> = ["a", "b", "c", "d"]
        .map(|id| Source::fixed(None, None).with_id(id).with_operator(id))
        .into_iter()
        .collect();
    let answer = |source: usize| SourceAnswer {
        source,
        result: if source < 3 {
            Ok(address)
        } else {
            Err(Fault::new(FaultClass::Unavailable, "is down").into())
        },
        duration: Duration::from_millis(20),
        details: AnswerDetails::default(),
    };
    let verdict = Verdict {
        outcome: QuorumOutcome::Agreed(address),
        networks: vec![],
        ballots: (0..3)
            .map(|source| Ballot { source, operator: source, opinion: address })
            .collect(),
        quorum: 3,
        panel: 5,
        failed: vec![3],
        late: vec![],
        dropped: vec![],
    };
    let detection = Detection {
        family: Family::V4,
        verdict,
        answers: (0..4).map(answer).collect(),
        duration: Duration::ZERO,
        is_overruled: false,
    };
    Arc::new(DetectionReport::new(detection, sources.into(), None))
}

type WriteBlocks = fn(&RoundResults<'_>, DetailLevel, &Cleaner) -> Vec<Block>;

fn text(
    blocks: WriteBlocks,
    records: &[RecordEvent],
    notes: &[String],
    detail: DetailLevel,
) -> String {
    let report = RoundResults {
        records,
        detections: &[detection()],
        paused: &[],
        recovered: &[],
        notes,
        address_notes: &[],
    };
    let blocks = blocks(&report, detail, &Cleaner::default());
    blocks.iter().map(Block::plain).collect::<Vec<_>>().join("\n")
}

fn plan(report: &RoundResults<'_>, detail: DetailLevel, cleaner: &Cleaner) -> Vec<Block> {
    plan_blocks(report, "run `dynflare update`", detail, cleaner)
}

#[test]
fn a_plan_reports_that_a_record_cannot_be_read_and_an_update_that_it_cannot_be_updated() {
    let records = [event("a", failed("the token was rejected"))];
    let planned = text(plan, &records, &[], DetailLevel::Changes);
    assert!(planned.contains("error: cannot read a.example.org A at cloudflare\n"), "{planned}");
    let update = text(update_blocks, &records, &[], DetailLevel::Changes);
    assert!(update.contains("error: cannot update a.example.org A at cloudflare\n"), "{update}");
    let mut suspended = event("a", failed("the provider has refused it before"));
    suspended.knowledge_origin = KnowledgeOrigin::EarlierRound;
    let planned = text(plan, &[suspended], &[], DetailLevel::Changes);
    assert!(planned.contains("error: cannot update a.example.org A"), "{planned}");
}

#[test]
fn an_update_shows_changes_then_errors_then_notes_and_ends_with_a_summary() {
    let mut kept = event("b", changed());
    let existing = ObservedValue { content: "198.51.100.9".to_owned(), id: None };
    kept.notes =
        vec![PlanNote::Left(existing, UnmanagedReason::OtherOwner), PlanNote::Replaces(Family::V6)];
    kept.provider = ProviderFacts::with_side_effect(Some(SideEffect::LossOfOtherFamily));
    let records = [
        event("a", failed("the token was rejected")),
        kept,
        event("c", unchanged()),
        event("d", unchanged()),
    ];
    let notes = ["note: everyone can read the token".to_owned()];
    let expected = "\
b.example.org A: 198.51.100.7 -> 203.0.113.7
error: cannot update a.example.org A at cloudflare
  cause: the token was rejected
  hint: create a new token
the record was not changed
c.example.org A and d.example.org A: up to date (203.0.113.7)
note: b.example.org A: the existing record 198.51.100.9 is left unchanged, because it \
         belongs to another owner
note: b.example.org A: if the hostname also has an IPv6 address, the provider may \
         delete it, because each update replaces all addresses
note: everyone can read the token
1 hostname failed, 1 updated, 2 up to date · IPv4 203.0.113.7 (3 of 4 services agree)";
    assert_eq!(text(update_blocks, &records, &notes, DetailLevel::All), expected);
}

#[test]
fn an_unattended_update_prints_nothing_if_nothing_changed_and_only_errors_if_quiet() {
    let records = [event("a", unchanged()), event("b", RecordOutcome::Absent(Family::V4))];
    assert_eq!(text(update_blocks, &records, &[], DetailLevel::Changes), "");
    let records = [event("a", changed()), event("b", failed("the token was rejected"))];
    let changes = text(update_blocks, &records, &[], DetailLevel::Changes);
    assert!(
        changes.starts_with("a.example.org A: 198.51.100.7 -> 203.0.113.7\nerror: "),
        "{changes}"
    );
    let errors = text(update_blocks, &records, &["note: x".to_owned()], DetailLevel::Quiet);
    assert!(
        errors.starts_with("error: ") && errors.ends_with("\nthe record was not changed"),
        "{errors}"
    );
}

#[test]
fn records_with_the_same_error_share_one_message() {
    let names = ["a", "b", "c", "d", "e"];
    let mut records: Vec<RecordEvent> =
        names.iter().map(|name| event(name, failed("the token was rejected"))).collect();
    records.push(event("f", failed("the zone does not exist")));
    let errors = text(update_blocks, &records, &[], DetailLevel::Quiet);
    assert_eq!(errors.matches("error: ").count(), 2, "{errors}");
    let head = "error: cannot update 5 records at cloudflare: a.example.org A, b.example.org A, \
                c.example.org A and 2 more\n";
    assert!(
        errors.starts_with(head) && errors.contains("\nthe records were not changed\n"),
        "{errors}"
    );
    let verbose = text(update_blocks, &records, &[], DetailLevel::Verbose);
    assert!(verbose.contains("d.example.org A and e.example.org A\n"), "{verbose}");
}

#[test]
fn names_the_account_only_if_there_are_several() {
    let other = RecordEvent { account: "work".to_owned(), ..event("b", changed()) };
    let changes = text(update_blocks, &[event("a", changed()), other], &[], DetailLevel::Changes);
    let expected = "a.example.org A at cloudflare: 198.51.100.7 -> 203.0.113.7\n\
                    b.example.org A at work: 198.51.100.7 -> 203.0.113.7";
    assert_eq!(changes, expected);
}

#[test]
fn a_plan_begins_with_the_number_of_changes_and_ends_with_the_command_that_applies_them() {
    let mut first = event("a", pending());
    first.notes =
        vec![PlanNote::Adopted(ObservedValue { content: "198.51.100.7".to_owned(), id: None })];
    let records = [first, event("b", pending()), event("c", unchanged())];
    let expected = "\
2 hostnames will change, 1 is up to date
a.example.org A: 198.51.100.7 -> 203.0.113.7
b.example.org A: 198.51.100.7 -> 203.0.113.7
to apply them, run `dynflare update`";
    for detail in [DetailLevel::Changes, DetailLevel::All] {
        assert_eq!(text(plan, &records, &[], detail), expected);
    }
    let nothing = text(plan, &records[2..], &[], DetailLevel::All);
    assert_eq!(nothing, "no changes pending · 1 hostname is up to date");
}

#[test]
fn a_hostname_counts_once_with_the_most_important_outcome_of_its_records() {
    let no_ipv6 = |name| event(name, RecordOutcome::Absent(Family::V6));
    for (records, expected) in [
        ([no_ipv6("a"), event("a", pending())], "1 hostname will change"),
        (
            [event("a", pending()), event("a", failed("refused"))],
            "1 hostname failed (1 will partly change)",
        ),
        ([no_ipv6("a"), event("b", pending())], "1 hostname will change, 1 is skipped (no IPv6)"),
    ] {
        assert_eq!(text(plan, &records, &[], DetailLevel::All).lines().next(), Some(expected));
    }
}

#[test]
fn verbose_output_contains_the_answer_of_each_service() {
    let shown = text(update_blocks, &[event("a", unchanged())], &[], DetailLevel::Verbose);
    assert!(
        shown.contains(
            "\nIP version | source | run by | time | answer\nIPv4 | a | a | 20 ms | 203.0.113.7\n"
        ),
        "{shown}"
    );
    assert!(shown.contains("\nIPv4 | d | d | 20 ms | is down\n"), "{shown}");
}
