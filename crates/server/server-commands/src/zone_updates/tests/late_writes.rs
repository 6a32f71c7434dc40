//! The provider applies a write after its time limit, at a single server.

use super::*;

const HOST: &str = "home.example.org";

impl Stage {
    fn stall_writes(&self, count: usize) {
        self.provider.stalled_writes.store(count, Ordering::SeqCst);
    }

    /// Applies a stalled write, after which the record has these values.
    fn apply_late(&self, values: &[&str]) {
        let key = RrSetKey { name: name(HOST), rtype: RecordType::A };
        self.provider
            .sets
            .lock()
            .expect("no panic")
            .insert(key, values.iter().map(ToString::to_string).collect());
    }

    fn restart(&mut self) {
        (self.dispatcher, self.log_events) = start(context(&self.provider), self.folder.path());
    }

    /// Waits for the next check, without a request.
    async fn wait_for_values(&self, expected: &[&str]) {
        pass(Duration::from_secs(61)).await;
        assert_eq!(self.values(HOST), expected);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn the_previous_address_is_not_acknowledged_while_a_write_is_stalled() {
    let stage = stage();
    assert_eq!(stage.set(HOST, address(1)).await, UpdateOutcome::Changed);
    stage.stall_writes(usize::MAX);
    for last in [2, 1] {
        let outcome = stage.set(HOST, address(last)).await;
        assert!(matches!(outcome, UpdateOutcome::Postponed(_)), "{last}: {outcome:?}");
    }
    stage.stall_writes(0);
    stage.wait_for_values(&["203.0.113.1"]).await;
    let (reads, writes) = stage.calls();
    assert_eq!(stage.set(HOST, address(1)).await, UpdateOutcome::Unchanged);
    assert!(stage.calls().0 > reads, "the record is read for each request");
    assert_eq!(stage.calls().1, writes, "one successful write is enough");
    assert_eq!(stage.dispatcher.status()[0].1.pending_updates, 0);
}

#[dynflare_testkit::test(start_paused)]
async fn a_late_write_is_undone_even_if_a_second_attempt_had_succeeded_and_after_a_restart() {
    let mut stage = stage();
    assert_eq!(stage.set(HOST, address(1)).await, UpdateOutcome::Changed);
    stage.stall_writes(1);
    for last in [2, 3] {
        assert_eq!(stage.set(HOST, address(last)).await, UpdateOutcome::Changed);
    }
    stage.apply_late(&["203.0.113.2"]);
    stage.wait_for_values(&["203.0.113.3"]).await;
    stage.restart();
    pass(Duration::from_secs(10)).await;
    // Two transactions of PowerDNS can both add their address.
    stage.apply_late(&["203.0.113.2", "203.0.113.3"]);
    stage.wait_for_values(&["203.0.113.3"]).await;
}

#[dynflare_testkit::test(start_paused)]
async fn a_late_write_does_not_bring_a_name_back_that_is_offline() {
    let stage = stage();
    stage.stall_writes(2);
    for desired in [address(1), DesiredAddress::Offline] {
        let outcome = stage.set(HOST, desired).await;
        assert!(matches!(outcome, UpdateOutcome::Postponed(_)), "{desired:?}: {outcome:?}");
    }
    stage.apply_late(&["203.0.113.1"]);
    stage.wait_for_values(&[]).await;
}

#[dynflare_testkit::test(start_paused)]
async fn a_confirmed_write_is_not_checked_again() {
    let stage = stage();
    assert_eq!(stage.set(HOST, address(1)).await, UpdateOutcome::Changed);
    let calls = stage.calls();
    pass(Duration::from_secs(600)).await;
    assert_eq!(stage.calls(), calls);
}
