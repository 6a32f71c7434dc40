//! Names whose existing records may not be taken over.

use super::*;
use crate::plan::ObservedValue;

fn untouchable(values: &[&str]) -> DesiredRrSet {
    DesiredRrSet { takeover: TakeoverPolicy::Forbidden, ..desired(values) }
}

fn refusal(values: &[(&str, Option<&str>)]) -> PlanRefusal {
    let observed = |(content, id): &(&str, Option<&str>)| ObservedValue {
        content: (*content).to_owned(),
        id: id.map(ToOwned::to_owned),
    };
    PlanRefusal::NotManaged(values.iter().map(observed).collect())
}

#[test]
fn existing_records_are_neither_changed_nor_joined() {
    let wanted = untouchable(&["192.0.2.7"]);
    for content in ["192.0.2.1", "192.0.2.7"] {
        let plan = plan_records(&[record("1", content, "web server")], &wanted);
        assert_eq!(plan, Err(refusal(&[(content, Some("1"))])), "{content}");
        let plan = plan_rrset(&rrset(300, &[content]), &wanted, &[]);
        assert_eq!(plan, Err(refusal(&[(content, None)])), "{content}");
    }
    let other_owner = plan_records(&[record("1", "192.0.2.1", "dynflare:other")], &wanted);
    assert_eq!(other_owner, Err(refusal(&[("192.0.2.1", Some("1"))])));
}

#[test]
fn managed_records_are_updated_and_deleted() {
    let observed = [record("1", "192.0.2.1", OURS), record("2", "192.0.2.2", "")];
    let plan = plan_records(&observed, &untouchable(&["192.0.2.7"])).expect("a plan");
    assert_eq!(contents(&after_all(&observed, &plan)), ["192.0.2.2", "192.0.2.7"]);
    let plan = plan_records(&observed, &untouchable(&[])).expect("a plan");
    assert_eq!(contents(&after_all(&observed, &plan)), ["192.0.2.2"]);
    let plan = plan_records(&[], &untouchable(&["192.0.2.7"])).expect("a plan");
    assert_eq!(plan.steps.len(), 1);
}

#[test]
fn foreign_records_do_not_prevent_a_deletion() {
    let plan = plan_records(&[record("1", "192.0.2.1", "")], &untouchable(&[])).expect("a plan");
    assert_eq!(plan.steps, []);
    let plan = plan_rrset(&rrset(300, &["192.0.2.1"]), &untouchable(&[]), &[]).expect("a plan");
    assert_eq!(plan.step, None);
}
