//! A single run stays within the limits of an API: it paces its requests, combines writes, and
//! waits if it is asked to.

use crate::fake::{Fake, Reply};
use crate::fakes;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key, name};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::A;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::Instant;

fn fake(id: &str) -> &'static dyn Fake {
    fakes::all().into_iter().find(|fake| fake.id() == id).expect("a fake API")
}

/// A fake that refuses more than `limit` requests, or writes, in any period of this many seconds.
fn limited(
    fake: &'static dyn Fake,
    only_writes: bool,
    (limit, seconds): (usize, u64),
) -> &'static dyn Fake {
    let times: Mutex<Vec<Instant>> = Mutex::default();
    intercepted(fake, move |asked| {
        if only_writes && !fake.writes(asked) {
            return None;
        }
        let mut times = times.lock().expect("the mutex is not poisoned");
        times.retain(|time| time.elapsed() < Duration::from_secs(seconds));
        times.push(Instant::now());
        (times.len() > limit).then(|| fake.busy())
    })
}

#[dynflare_testkit::test(start_paused)]
async fn many_updates_stay_within_the_documented_limits() {
    for (id, only_writes, limit) in [
        ("desec", true, (2, 1)),
        ("desec", true, (15, 60)),
        ("desec", false, (50, 60)),
        ("easydns", false, (1, 1)),
        ("godaddy", false, (60, 60)),
        ("hostinger", false, (90, 60)),
        ("infomaniak", false, (60, 60)),
        ("namecheap", false, (20, 60)),
        ("route53", false, (50, 5)),
        ("tencentcloud", false, (20, 1)),
    ] {
        let world = RunningFake::new(limited(fake(id), only_writes, limit)).await;
        // Each update needs two reads and a write.
        for number in 0..20.max(limit.0 / 3 + 1) {
            let name = format!("host{number}.example.org");
            let written = world.put(&key(&name, A), &["192.0.2.1"], 3600).await;
            assert_eq!(written, Ok(()), "{id} {limit:?}");
            assert_eq!(world.values(&name, "A"), ["192.0.2.1"], "{id} {limit:?}");
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn repeats_a_write_after_a_short_retry_after() {
    let (vultr, is_busy) = (fake("vultr"), AtomicBool::new(true));
    let world = RunningFake::new(intercepted(vultr, move |asked| {
        let mut reply = vultr.busy();
        reply.headers_mut().insert("retry-after", 2.into());
        (vultr.writes(asked) && is_busy.swap(false, Ordering::SeqCst)).then_some(reply)
    }))
    .await;
    let start = Instant::now();
    world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect("the second attempt succeeds");
    assert_eq!((world.values(NAME, "A"), world.writes()), (vec!["192.0.2.1".to_owned()], 2));
    assert!(start.elapsed() >= Duration::from_secs(2));
}

/// Creates, changes and deletes one record each. The new one gets `ttl`. `None` if the API has no
/// request for that.
async fn replace_three(
    fake: &'static dyn Fake,
    ttl: u32,
) -> Option<(RunningFake, Vec<Result<(), Fault>>)> {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
        store.add("old.example.org", "A", "192.0.2.1", 3600);
    })
    .await;
    let mut steps = Vec::new();
    for (name, value, ttl) in [
        ("new.example.org", Some("192.0.2.2"), ttl),
        (NAME, Some("192.0.2.2"), 3600),
        ("old.example.org", None, 3600),
    ] {
        let values = value.into_iter().map(str::to_owned).collect();
        steps.push(RrSetReplacement { expect: world.get(&key(name, A)).await, values, ttl });
    }
    let results = world.adapter.replace_all(&world.zone().await, &steps)?.await;
    Some((world, results))
}

#[dynflare_testkit::test(start_paused)]
async fn one_request_creates_changes_and_deletes_records() {
    for id in ["desec", "googleclouddns", "powerdns", "rcodezero", "route53"] {
        let (world, results) =
            replace_three(fake(id), 3600).await.expect("the API has such a request");
        assert_eq!((results, world.writes()), (vec![Ok(()); 3], 1), "{id}");
        let values = ["new", "home", "old", "other"]
            .map(|label| world.values(&format!("{label}.example.org"), "A").join(" "));
        assert_eq!(values, ["192.0.2.2", "192.0.2.2", "", "192.0.2.200"], "{id}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_invalid_record_does_not_prevent_the_others_of_its_request() {
    let (world, results) =
        replace_three(fake("desec"), 60).await.expect("the API has such a request");
    let classes: Vec<_> =
        results.into_iter().map(|result| result.map_err(|fault| fault.class)).collect();
    assert_eq!(classes, [Err(FaultClass::Invalid), Ok(()), Ok(())]);
    assert_eq!(world.values(NAME, "A"), ["192.0.2.2"]);
}

#[dynflare_testkit::test]
async fn a_response_with_millions_of_values_is_not_parsed() {
    let body = format!("[{}0]", "0,".repeat(2_000_000));
    let flood = intercepted(fake("adguard-home"), move |_| Some(Reply::new(body.clone().into())));
    let world = RunningFake::new(flood).await;

    let fault = world.put(&key(NAME, A), &["192.0.2.1"], 60).await.expect_err("it is too large");
    assert_eq!(fault.what, "the response has more than 2000000 JSON values");
}

#[dynflare_testkit::test(start_paused)]
async fn a_zone_is_looked_up_again_after_a_day() {
    let zone = name("example.org");
    for configured in [Some(&zone), None] {
        let world = RunningFake::new(fake("route53")).await;
        let mut requests = Vec::new();
        for hours in [0, 23, 1, 1] {
            tokio::time::advance(Duration::from_secs(hours * 3600)).await;
            world.adapter.find_zone(configured, &name(NAME)).await.expect("the zone exists");
            requests.push(world.state.lock().expect("the mutex is not poisoned").asked.len());
        }
        assert_eq!(requests, [1, 1, 2, 2], "{configured:?}");
    }
}
