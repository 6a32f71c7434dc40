//! Tests of the decisions about the lease, with two replicas and a simulated store.

use super::*;
use alloc::string::ToString;

fn at(seconds: u64) -> MonotonicTime {
    MonotonicTime::from_millis(seconds * 1_000)
}

fn lease(version: u32, holder: &str) -> StoredLease {
    StoredLease { version: version.to_string(), holder: holder.into(), duration: LEASE_DURATION }
}

#[test]
fn the_writer_stops_before_another_replica_can_take_over() {
    let (mut writer, mut other) = (LeaseElection::new("a".into()), LeaseElection::new("b".into()));
    assert_eq!(writer.note_read(None, at(0)), LeaseStep::Create);
    writer.note_written(lease(1, "a"), at(0));
    // The other replica sees the lease at the same moment as it is created.
    assert_eq!(other.note_read(Some(lease(1, "a")), at(0)), LeaseStep::Wait);
    let taken_over = (1..100)
        .find(|second| other.note_read(Some(lease(1, "a")), at(*second)) == LeaseStep::TakeOver);
    assert_eq!(taken_over, Some(15));
    assert_eq!(writer.role(at(9)), LeaseRole::Writer);
    assert_eq!(writer.role(at(10)), LeaseRole::Unknown);
}

#[test]
fn only_a_lease_without_changes_is_taken_over() {
    let mut other = LeaseElection::new("b".into());
    for second in 0..100 {
        let version = u32::try_from(second / 14).expect("small");
        assert_eq!(
            other.note_read(Some(lease(version, "a")), at(second)),
            LeaseStep::Wait,
            "{second}"
        );
        assert_eq!(other.role(at(second)), LeaseRole::Standby);
    }
}

#[test]
fn a_released_lease_is_taken_over_at_once() {
    let mut other = LeaseElection::new("b".into());
    assert_eq!(other.note_read(Some(lease(1, "a")), at(0)), LeaseStep::Wait);
    assert_eq!(other.note_read(Some(lease(2, "")), at(1)), LeaseStep::TakeOver);
}

#[test]
fn a_deleted_lease_stays_valid_until_its_owner_has_noticed() {
    let mut other = LeaseElection::new("b".into());
    assert_eq!(other.note_read(Some(lease(1, "a")), at(0)), LeaseStep::Wait);
    assert_eq!(other.note_read(None, at(14)), LeaseStep::Wait);
    assert_eq!(other.note_read(None, at(15)), LeaseStep::Create);
    let mut owner = LeaseElection::new("a".into());
    owner.note_written(lease(1, "a"), at(0));
    assert_eq!(owner.note_read(None, at(1)), LeaseStep::Create);
}

#[test]
fn a_replica_that_sees_another_owner_stops_writing() {
    let mut writer = LeaseElection::new("a".into());
    writer.note_written(lease(1, "a"), at(0));
    assert_eq!(writer.note_read(Some(lease(2, "b")), at(1)), LeaseStep::Wait);
    assert_eq!((writer.role(at(1)), writer.write_until()), (LeaseRole::Standby, None));
    writer.note_written(lease(3, "a"), at(2));
    writer.note_release();
    assert_eq!(writer.role(at(2)), LeaseRole::Unknown);
}

#[test]
fn a_replica_without_news_does_not_know_the_writer() {
    let mut other = LeaseElection::new("b".into());
    assert_eq!(other.role(at(0)), LeaseRole::Unknown);
    other.note_read(Some(lease(1, "a")), at(0));
    assert_eq!(other.role(at(9)), LeaseRole::Standby);
    assert_eq!(other.role(at(10)), LeaseRole::Unknown);
}

#[test]
fn a_lease_that_cannot_be_taken_over_or_created_again_has_no_writer() {
    for stored in [Some(lease(1, "a")), None] {
        let mut other = LeaseElection::new("b".into());
        other.note_read(Some(lease(1, "a")), at(0));

        assert_ne!(other.note_read(stored.clone(), at(17)), LeaseStep::Wait);
        assert_eq!(other.role(at(17)), LeaseRole::Standby, "a third replica may have been faster");
        other.note_read(stored, at(18));
        assert_eq!(other.role(at(18)), LeaseRole::Unknown);

        other.note_read(Some(lease(2, "c")), at(19));
        assert_eq!(other.role(at(19)), LeaseRole::Standby);
    }
}

#[test]
fn a_term_ends_only_if_another_replica_may_have_written() {
    let mut writer = LeaseElection::new("a".into());
    writer.note_written(lease(1, "a"), at(0));
    writer.note_written(lease(2, "a"), at(60));
    assert_eq!(writer.term(), 1, "no other replica has changed the lease");
    writer.note_read(Some(lease(3, "b")), at(61));
    writer.note_written(lease(4, "a"), at(80));
    assert_eq!(writer.term(), 2);
}

#[test]
fn a_takeover_whose_answer_was_lost_begins_a_new_term() {
    let mut writer = LeaseElection::new("a".into());
    writer.note_written(lease(1, "a"), at(0));
    writer.note_read(Some(lease(2, "b")), at(20));
    assert_eq!(writer.note_read(Some(lease(2, "b")), at(35)), LeaseStep::TakeOver);
    assert_eq!(writer.note_read(Some(lease(3, "a")), at(40)), LeaseStep::Renew);
    assert_eq!((writer.role(at(40)), writer.term()), (LeaseRole::Unknown, 1));
    writer.note_written(lease(4, "a"), at(40));
    assert_eq!((writer.role(at(40)), writer.term()), (LeaseRole::Writer, 2));
}

#[test]
fn a_lease_that_was_deleted_after_it_had_expired_begins_a_new_term() {
    for (noticed, term) in [(9, 1), (60, 2)] {
        let mut writer = LeaseElection::new("a".into());
        writer.note_written(lease(1, "a"), at(0));
        assert_eq!(writer.note_read(None, at(noticed)), LeaseStep::Create);
        writer.note_written(lease(5, "a"), at(noticed));
        assert_eq!(writer.term(), term, "after {noticed} s");
    }
}
