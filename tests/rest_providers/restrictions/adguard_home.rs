//! AdGuard Home applies exceptions and aliases before the address of a name.

use super::{HOST, Lan, NEW, OLD, WILDCARD, existing};
use crate::interrupted::find_fake;
use crate::store::FakeRecord;

/// A rewrite that does not count as an A record of the fake.
fn rewrite(domain: &str, answer: &str) -> FakeRecord {
    FakeRecord { rtype: "CNAME".to_owned(), value: answer.to_owned(), ..existing(domain) }
}

async fn with_rewrites(rewrites: &[FakeRecord]) -> Lan {
    let lan = Lan::new(find_fake("adguard-home"), rewrites).await;
    lan.configure(&[HOST]);
    lan
}

#[dynflare_testkit::test]
async fn a_record_without_effect_is_not_created() {
    for (domain, answer) in [(WILDCARD, "proxy.lan"), (WILDCARD, HOST), (HOST, "A"), (HOST, HOST)] {
        let lan = with_rewrites(&[rewrite(domain, answer)]).await;

        lan.assert_fails("update", &format!("{domain} -> {answer}")).await;
        assert_eq!(lan.world.writes(), 0);
    }
}

#[dynflare_testkit::test]
async fn a_record_that_loses_its_effect_is_reported_and_can_be_deleted() {
    let lan = with_rewrites(&[]).await;
    lan.assert_succeeds("update").await;

    let wildcard = rewrite(WILDCARD, "proxy.lan");
    lan.world.state.lock().expect("the mutex is not poisoned").store.insert(wildcard);
    lan.assert_fails("update", "takes precedence").await;

    lan.assert_succeeds(&format!("remove {HOST} --delete-records --yes")).await;
    assert_eq!(lan.names(), [WILDCARD]);
}

#[dynflare_testkit::test]
async fn other_rewrites_do_not_matter() {
    let lan = with_rewrites(&[
        rewrite(WILDCARD, OLD),
        rewrite(WILDCARD, "A"),
        rewrite(HOST, "AAAA"),
        rewrite("*.nas.example.org", "proxy.lan"),
        FakeRecord { is_disabled: true, ..rewrite(WILDCARD, "proxy.lan") },
    ])
    .await;

    lan.assert_succeeds("update").await;
    assert_eq!(lan.world.values(HOST, "A"), [NEW]);
}
