//! The test cases that every REST adapter must pass. A case that does not apply to all providers
//! belongs in the table of `applicability`, and must not return early.

use crate::fake::Fake;
use crate::running_fake::{NAME, RunningFake, Trouble, With, keeps_secrets, key, name};
use crate::store::{FakeRecord, INHERITED};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::{A, Aaaa, Cname, Https, Mx, Srv, Txt};
use dynflare_core::record::{RrSet, comparison_form};
use std::collections::BTreeSet;
use std::time::Duration;

pub(crate) use crate::added_aliases::adds_the_target_of_an_alias;
pub(crate) use crate::interrupted::completes_an_update_after_each_failed_request;
pub(crate) use crate::surprises::{
    a_refused_aaaa_record_does_not_stop_the_others, a_refused_name_does_not_stop_the_others,
    a_test_write_is_no_failure, counts_a_record_that_is_listed_twice_once,
    reports_a_value_that_is_no_address, waits_for_a_record_that_is_listed_late,
};

type This = &'static dyn Fake;

pub(crate) async fn creates_an_address_record(fake: This) {
    let world = RunningFake::new(fake).await;
    let before = world.neighbours(NAME, "A");
    assert_eq!(world.get(&key(NAME, A)).await.values, [""; 0]);
    world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect("the record is created");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
    let set = world.get(&key(NAME, A)).await;
    assert_eq!(set.values, ["192.0.2.1"]);
    assert_eq!(world.neighbours(NAME, "A"), before);
    if world.info.supports(dynflare_provider::registry::AttributeKind::Ttl) {
        assert_eq!(set.ttl, Some(3600));
    }
    if world.info.types.contains(&Aaaa) {
        world.put(&key(NAME, Aaaa), &["2001:db8::1"], 3600).await.expect("IPv6 is created");
        assert_eq!(world.get(&key(NAME, Aaaa)).await.values, ["2001:db8::1"]);
        assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
    }
}

pub(crate) async fn a_change_never_leaves_the_name_without_an_address(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;
    let before = world.neighbours(NAME, "A");
    world.put(&key(NAME, A), &["192.0.2.2"], 3600).await.expect("the record is changed");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.2"]);
    assert_eq!(world.neighbours(NAME, "A"), before);
    let seen = &world.state.lock().expect("the mutex is not poisoned").seen;
    assert!(seen.iter().all(|values| !values.is_empty()), "{seen:?}");
}

pub(crate) async fn reading_sends_no_write_request(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;
    for _ in 0..2 {
        assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.1"]);
    }
    assert_eq!(world.writes(), 0);
}

pub(crate) async fn finds_an_alias(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add("www.example.org", "CNAME", "www.example.net", 3600);
    })
    .await;
    let zone = world.zone().await;
    let alias = world.adapter.find_alias(&zone, &name("www.example.org")).await;
    assert_eq!(alias.as_deref(), fake.has_aliases().then_some("www.example.net"));
    assert_eq!(world.adapter.find_alias(&zone, &name(NAME)).await, None);
    assert_eq!(world.writes(), 0);
}

pub(crate) async fn deletes_a_record_and_nothing_else(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;
    let before = world.neighbours(NAME, "A");
    world.put(&key(NAME, A), &[], 3600).await.expect("the record is deleted");
    assert_eq!(world.values(NAME, "A"), [""; 0]);
    assert_eq!(world.neighbours(NAME, "A"), before);
}

pub(crate) async fn supports_the_apex_and_wildcards(fake: This) {
    let world = RunningFake::new(fake).await;
    let can = world.info.capabilities;
    // OPNsense allows no wildcard above the other records of the zone.
    let wildcard = if fake.id() == "opnsense" { "*.apps.example.org" } else { "*.example.org" };
    for (name, can) in [("example.org", can.apex), (wildcard, can.wildcard)] {
        if !can {
            continue;
        }
        let before = world.neighbours(name, "A");
        world.put(&key(name, A), &["192.0.2.1"], 3600).await.expect("the record is created");
        assert_eq!(world.values(name, "A"), ["192.0.2.1"], "{name}");
        world.put(&key(name, A), &["192.0.2.2"], 3600).await.expect("the record is changed");
        assert_eq!(world.get(&key(name, A)).await.values, ["192.0.2.2"], "{name}");
        assert_eq!(world.neighbours(name, "A"), before);
    }
}

pub(crate) async fn changes_one_of_several_values_and_keeps_the_others(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
        store.add(NAME, "A", "192.0.2.9", 3600);
    })
    .await;
    let foreign =
        || world.records(NAME, "A").into_iter().find(|record| record.value == "192.0.2.9");
    let before = foreign();
    assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.1", "192.0.2.9"]);
    world.change(&key(NAME, A), &["192.0.2.2", "192.0.2.9"]).await.expect("one is changed");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.2", "192.0.2.9"]);
    assert_eq!(foreign(), before);
    world
        .change(&key(NAME, A), &["192.0.2.2", "192.0.2.3", "192.0.2.9"])
        .await
        .expect("one is added");
    world.change(&key(NAME, A), &["192.0.2.9"]).await.expect("two are removed");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.9"]);
    assert_eq!(foreign(), before);
}

pub(crate) async fn reads_texts_as_they_were_written(fake: This) {
    let world = RunningFake::new(fake).await;
    let key = key("_spf.example.org", Txt);
    let value = "\"v=spf1 ip4:192.0.2.1 -all\"";
    world.put(&key, &[value], 3600).await.expect("the record is created");
    assert_eq!(world.values("_spf.example.org", "TXT"), ["v=spf1 ip4:192.0.2.1 -all"]);
    assert_eq!(world.get(&key).await.values, [value]);
}

pub(crate) async fn respects_the_minimum_ttl_of_the_provider(fake: This) {
    let world = RunningFake::new(fake).await;
    let usual = world.get(&key(NAME, A)).await.ttl.expect("the TTL of a new RRset");
    let put = world.put(&key(NAME, A), &["192.0.2.1"], 1).await;
    if world.info.has_variable_min_ttl() {
        // The adapter sends the TTL unchanged, because the minimum depends on the account.
        let refused = |fault: Fault| fault.class == FaultClass::Invalid && fault.said.is_some();
        let is_there = || world.records(NAME, "A").iter().any(|record| record.ttl == 1);
        assert!(put.map_or_else(refused, |()| is_there()), "{:?}", world.records(NAME, "A"));
        world.put(&key(NAME, A), &["192.0.2.1"], usual).await.expect("the TTL is accepted");
        return;
    }
    put.expect("the record is created");
    let least = world.info.min_ttl.max(1);
    assert!(usual >= least && world.records(NAME, "A").iter().all(|record| record.ttl >= least));
}

pub(crate) async fn changes_the_ttl_together_with_the_address(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 7200);
    })
    .await;

    world.put(&key(NAME, A), &["192.0.2.2"], 3600).await.expect("the record is changed");
    let records = world.records(NAME, "A").into_iter().map(|record| (record.value, record.ttl));
    assert_eq!(records.collect::<Vec<_>>(), [("192.0.2.2".to_owned(), 3600)]);
}

pub(crate) async fn reads_all_pages_of_long_lists(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        for number in 0..230 {
            store.add_zone(&format!("zone{number}.example.net"));
            store.add(&format!("a{number}.example.org"), "A", "192.0.2.99", 3600);
        }
        store.add_zone("sub.example.org");
        store.add_zone("example.com");
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;
    assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.1"]);
    let found = world.adapter.find_zone(None, &name("a.b.sub.example.org")).await;
    if world.info.capabilities.zone_lookup {
        assert_eq!(found.expect("the zone is found").name, name("sub.example.org"));
        let whole = world.adapter.find_zone(None, &name("example.com")).await;
        assert_eq!(whole.expect("the zone is found").name, name("example.com"));
        let none =
            world.adapter.find_zone(None, &name("a.example.edu")).await.expect_err("no such zone");
        assert_eq!(none.class, FaultClass::NoSuchZone);
    } else {
        assert_eq!(found.expect_err("the zone cannot be found").class, FaultClass::Invalid);
    }
}

pub(crate) async fn reports_a_missing_zone(fake: This) {
    let world = RunningFake::new(fake).await;
    let tried = async {
        let key = key("home.example.edu", A);
        let zone = world.adapter.find_zone(Some(&name("example.edu")), &key.name).await?;
        let expect = world.adapter.get(&zone, &key).await?;
        world
            .adapter
            .replace(
                &zone,
                &RrSetReplacement { expect, values: vec!["192.0.2.1".to_owned()], ttl: 3600 },
            )
            .await
    };
    let fault = tried.await.expect_err("no such zone");
    keeps_secrets(&fault);
    assert_eq!(fault.class, FaultClass::NoSuchZone, "{fault}");
}

pub(crate) async fn supports_internationalized_zone_names(fake: This) {
    let world = RunningFake::filled(fake, |store| store.add_zone("xn--bcher-kva.example")).await;
    let key = key("home.xn--bcher-kva.example", A);
    let zone = world
        .adapter
        .find_zone(Some(&name("xn--bcher-kva.example")), &key.name)
        .await
        .expect("the zone is found");
    let expect = world.adapter.get(&zone, &key).await.expect("the RRset can be read");
    let step = RrSetReplacement { expect, values: vec!["192.0.2.1".to_owned()], ttl: 3600 };
    world.adapter.replace(&zone, &step).await.expect("the RRset is written");
    assert_eq!(
        world.adapter.get(&zone, &key).await.expect("the RRset can be read").values,
        ["192.0.2.1"]
    );
}

pub(crate) async fn reports_refused_credentials(fake: This) {
    let world = RunningFake::new(fake).await;
    world.trouble(With::Everything, Trouble::ShutOut);
    let fault = world
        .put(&key(NAME, A), &["192.0.2.1"], 3600)
        .await
        .expect_err("the credentials are refused");
    assert_eq!(fault.class, FaultClass::Denied, "{fault}");
    assert!(fault.hint.is_some_and(|hint| hint.contains('`')), "the hint names the setting");
    // Reading is allowed, but writing is not.
    world.trouble(With::Writes, Trouble::Status(403));
    let fault =
        world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect_err("writing is refused");
    assert_eq!(fault.class, FaultClass::Denied, "{fault}");
    assert_eq!(world.values(NAME, "A"), [""; 0]);
}

pub(crate) async fn waits_after_a_rate_limit(fake: This) {
    let world = RunningFake::new(fake).await;
    world.trouble(With::Everything, Trouble::Busy);
    let fault =
        world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect_err("the account has to wait");
    assert_eq!(fault.class, FaultClass::RateLimited, "{fault}");
    let sent = world.state.lock().expect("the mutex is not poisoned").asked.len();
    world.at_peace();
    let fault = world
        .put(&key(NAME, A), &["192.0.2.1"], 3600)
        .await
        .expect_err("the account still has to wait");
    assert_eq!(fault.class, FaultClass::RateLimited, "{fault}");
    assert!(
        fault
            .retry_after
            .is_some_and(|wait| wait > Duration::ZERO && wait <= Duration::from_secs(60))
    );
    assert_eq!(
        world.state.lock().expect("the mutex is not poisoned").asked.len(),
        sent,
        "no request is sent while the account has to wait"
    );
}

/// The errors after a failure of all requests, and after a failure of write requests only.
async fn faults(world: &RunningFake, trouble: Trouble) -> (Fault, Fault) {
    let mut told = Vec::new();
    for with in [With::Everything, With::Writes] {
        world.trouble(with, trouble);
        told.push(
            world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect_err("the request fails"),
        );
    }
    let write = told.pop().expect("two");
    (told.pop().expect("one more"), write)
}

pub(crate) async fn a_write_during_an_outage_is_unconfirmed(fake: This) {
    let world = RunningFake::new(fake).await;
    let (read, write) = faults(&world, Trouble::Broken).await;
    assert_eq!(
        (read.class, write.class),
        (FaultClass::Unavailable, FaultClass::Unconfirmed),
        "{read}; {write}"
    );
    world.at_peace();
    world.put(&key(NAME, A), &["192.0.2.1"], 3600).await.expect("the API works again");
}

pub(crate) async fn a_write_whose_connection_closes_is_unconfirmed(fake: This) {
    let world = RunningFake::new(fake).await;
    let (read, write) = faults(&world, Trouble::Cut).await;
    assert_eq!(
        (read.class, write.class),
        (FaultClass::Unavailable, FaultClass::Unconfirmed),
        "{read}; {write}"
    );
}

pub(crate) async fn rejects_an_html_page_instead_of_a_response(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;
    world.trouble(With::Everything, Trouble::Garbage);
    let fault = world
        .put(&key(NAME, A), &["192.0.2.2"], 3600)
        .await
        .expect_err("the response is an HTML page");
    assert_eq!(fault.class, FaultClass::Unexpected, "{fault}");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
}

pub(crate) async fn a_write_without_a_response_is_unconfirmed(fake: This) {
    for (with, class) in
        [(With::Everything, FaultClass::Unavailable), (With::Writes, FaultClass::Unconfirmed)]
    {
        let world = RunningFake::new(fake).await;
        world.trouble(with, Trouble::Silence);
        let key = key(NAME, A);
        let tried = world.put(&key, &["192.0.2.1"], 3600);
        let patience = async {
            world.silent.notified().await;
            tokio::time::pause();
            tokio::time::advance(Duration::from_secs(60)).await;
            std::future::pending::<()>().await;
        };
        let fault = tokio::select! {
            tried = tried => tried.expect_err("no response"),
            () = patience => unreachable!("this future never completes"),
        };
        tokio::time::resume();
        assert_eq!(fault.class, class, "{fault}");
    }
}

pub(crate) async fn does_not_overwrite_a_concurrent_change(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;
    let zone = world.zone().await;
    let expect = world.get(&key(NAME, A)).await;
    world
        .state
        .lock()
        .expect("the mutex is not poisoned")
        .store
        .records
        .retain(|record| record.name != NAME || record.rtype != "A");
    world.state.lock().expect("the mutex is not poisoned").store.add(NAME, "A", "192.0.2.77", 3600);
    let step = RrSetReplacement { expect, values: vec!["192.0.2.2".to_owned()], ttl: 3600 };
    let fault = world.adapter.replace(&zone, &step).await.expect_err("the RRset has changed");
    assert_eq!(fault.class, FaultClass::Unconfirmed, "{fault}");
    assert_eq!((world.values(NAME, "A"), world.writes()), (vec!["192.0.2.77".to_owned()], 0));
}

pub(crate) async fn keeps_the_record_of_another_line(fake: This) {
    let line = fake.features().line.expect("a line");
    if !fake.mixes_lines() {
        return keeps_the_other_of_two_lines(fake, line).await;
    }
    let world = RunningFake::filled(fake, |store| {
        store.insert(FakeRecord { line: line.to_owned(), ..FakeRecord::address("192.0.2.50") });
        store.insert(FakeRecord::address("192.0.2.1"));
    })
    .await;
    let of_line = || world.records(NAME, "A").into_iter().find(|record| record.line == line);
    let before = of_line();
    assert!(!world.adapter.has_routing_lines(&key(NAME, A)), "nothing was read yet");
    assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.1"]);
    world.get(&key("other.example.org", A)).await;
    assert!(world.adapter.has_routing_lines(&key(NAME, A)));
    assert!(!world.adapter.has_routing_lines(&key("other.example.org", A)));
    world.change(&key(NAME, A), &["192.0.2.2"]).await.expect("the default record is changed");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.2", "192.0.2.50"]);
    assert_eq!(of_line(), before);
    if world.info.capabilities.multiple_values {
        world.change(&key(NAME, A), &["192.0.2.2", "192.0.2.3"]).await.expect("a value is added");
        world.change(&key(NAME, A), &["192.0.2.3"]).await.expect("a value is removed");
        assert_eq!(world.values(NAME, "A"), ["192.0.2.3", "192.0.2.50"]);
        assert_eq!(of_line(), before);
    }
    world.change(&key(NAME, A), &[]).await.expect("the default record is deleted");
    assert_eq!(world.values(NAME, "A"), ["192.0.2.50"]);
    assert_eq!(of_line(), before);

    world
        .state
        .lock()
        .expect("the mutex is not poisoned")
        .store
        .records
        .retain(|record| record.line != line);
    world.get(&key(NAME, A)).await;
    assert!(!world.adapter.has_routing_lines(&key(NAME, A)), "only the last read counts");
}

/// For APIs where a name on several lines has no record on the default line.
async fn keeps_the_other_of_two_lines(fake: This, line: &str) {
    let other = format!("{line}2");
    let world = RunningFake::filled(fake, |store| {
        store.insert(FakeRecord { line: line.to_owned(), ..FakeRecord::address("192.0.2.1") });
        store.insert(FakeRecord { line: other.clone(), ..FakeRecord::address("192.0.2.50") });
    })
    .await;
    let of_other = || world.records(NAME, "A").into_iter().find(|record| record.line == other);
    let before = of_other();
    assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.1", "192.0.2.50"]);
    world
        .change(&key(NAME, A), &["192.0.2.2", "192.0.2.50"])
        .await
        .expect("the own record is changed");
    assert_eq!((world.values(NAME, "A").len(), of_other()), (2, before));
    let all = world.records(NAME, "A");
    let fault = world
        .change(&key(NAME, A), &["192.0.2.50"])
        .await
        .expect_err("nothing is deleted on a line");
    assert_eq!((fault.class, world.records(NAME, "A")), (FaultClass::Invalid, all), "{fault}");
}

pub(crate) async fn updates_the_old_address_on_every_line(fake: This) {
    let line = fake.features().line.expect("a line");
    for has_default in [true, false] {
        if has_default && !fake.mixes_lines() {
            continue;
        }
        let world = RunningFake::filled(fake, |store| {
            store.insert(FakeRecord { line: line.to_owned(), ..FakeRecord::address("192.0.2.1") });
            if has_default {
                store.insert(FakeRecord::address("192.0.2.1"));
            }
        })
        .await;
        let lines = || {
            let records = world.records(NAME, "A").into_iter();
            records.map(|record| (record.line, record.value)).collect::<BTreeSet<_>>()
        };
        let expected = lines()
            .into_iter()
            .map(|(line, _)| (line, "192.0.2.2".to_owned()))
            .collect::<BTreeSet<_>>();
        assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.1"]);
        world.change(&key(NAME, A), &["192.0.2.2"]).await.expect("the address is changed");
        assert_eq!(lines(), expected, "every record is changed in place");
    }
}

pub(crate) async fn ignores_disabled_records(fake: This) {
    let disabled = || FakeRecord { is_disabled: true, ..FakeRecord::address("192.0.2.1") };
    let world = RunningFake::filled(fake, |store| {
        store.insert(disabled());
    })
    .await;
    let zone = world.zone().await;
    let fault = world.adapter.get(&zone, &key(NAME, A)).await.expect_err("the name is disabled");
    assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
    assert!(fault.what.starts_with("home.example.org A is disabled at "), "{fault}");
    assert!(fault.hint.is_some(), "{fault}");
    let expect = RrSet { key: key(NAME, A), ttl: Some(3600), values: Vec::new() };
    let step = RrSetReplacement { expect, values: vec!["192.0.2.2".to_owned()], ttl: 3600 };
    let fault = world.adapter.replace(&zone, &step).await.expect_err("the name is disabled");
    assert_eq!((fault.class, world.writes()), (FaultClass::Invalid, 0), "{fault}");

    if !world.info.capabilities.multiple_values {
        return;
    }
    let world = RunningFake::filled(fake, |store| {
        store.insert(disabled());
        store.insert(FakeRecord::address("192.0.2.9"));
    })
    .await;
    let before = world.records(NAME, "A").into_iter().find(|record| record.is_disabled);
    assert_eq!(world.get(&key(NAME, A)).await.values, ["192.0.2.9"]);
    for (values, remaining) in
        [(&["192.0.2.2"][..], &["192.0.2.1", "192.0.2.2"][..]), (&[], &["192.0.2.1"])]
    {
        world.change(&key(NAME, A), values).await.expect("the active record is changed");
        assert_eq!(world.values(NAME, "A"), remaining);
        assert_eq!(world.records(NAME, "A").into_iter().find(|record| record.is_disabled), before);
    }
}

pub(crate) async fn hides_records_of_the_provider(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.insert(FakeRecord { is_foreign: true, ..FakeRecord::address("192.0.2.50") });
    })
    .await;
    let foreign = || world.records(NAME, "A").into_iter().find(|record| record.is_foreign);
    let before = foreign();
    for values in [&["192.0.2.1"][..], &["192.0.2.2"], &[]] {
        world.change(&key(NAME, A), values).await.expect("the own record is written");
        assert_eq!(world.get(&key(NAME, A)).await.values, values);
        assert_eq!(foreign(), before);
    }
    let fault = world.change(&key(NAME, A), &["192.0.2.50"]).await.expect_err("the value exists");
    assert_eq!((fault.class, foreign()), (FaultClass::Invalid, before), "{fault}");
}

pub(crate) async fn keeps_an_inherited_ttl(fake: This) {
    let world = RunningFake::filled(fake, |store| {
        store.insert(FakeRecord { ttl: INHERITED, ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    let ttls = || world.records(NAME, "A").into_iter().map(|record| record.ttl).collect::<Vec<_>>();
    world.change(&key(NAME, A), &["192.0.2.2"]).await.expect("the address is changed");
    assert_eq!((world.values(NAME, "A"), ttls()), (vec!["192.0.2.2".to_owned()], vec![INHERITED]));
    // The user enforces a TTL.
    world.put(&key(NAME, A), &["192.0.2.2"], 300).await.expect("the TTL is changed");
    assert_eq!((world.values(NAME, "A"), ttls()), (vec!["192.0.2.2".to_owned()], vec![300]));
}

pub(crate) async fn keeps_a_short_ttl(fake: This) {
    let ttl = fake.features().short_ttl.expect("a short TTL");
    let world = RunningFake::filled(fake, |store| {
        store.insert(FakeRecord { ttl, ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    assert_eq!(world.get(&key(NAME, A)).await.ttl, Some(ttl));
    world.change(&key(NAME, A), &["192.0.2.2"]).await.expect("the address is changed");
    let records = world.records(NAME, "A").into_iter().map(|record| (record.value, record.ttl));
    assert_eq!(records.collect::<Vec<_>>(), [("192.0.2.2".to_owned(), ttl)]);
}

pub(crate) async fn keeps_other_attributes(fake: This) {
    let attributes = fake.features().attributes;
    let extra: serde_json::Value = serde_json::from_str(attributes).expect("a JSON object");
    let world = RunningFake::filled(fake, |store| {
        store.insert(FakeRecord { extra: extra.clone(), ..FakeRecord::address("192.0.2.1") });
    })
    .await;
    world.change(&key(NAME, A), &["192.0.2.2"]).await.expect("the address is changed");
    let records = world.records(NAME, "A").into_iter().map(|record| (record.value, record.extra));
    assert_eq!(records.collect::<Vec<_>>(), [("192.0.2.2".to_owned(), extra)]);
}

pub(crate) async fn writes_complete_host_names(fake: This) {
    for (at, rtype, value, stored) in [
        ("alias.example.org", Cname, "target.example.net", "target.example.net"),
        ("alias.example.org", Cname, "target.example.net.", "target.example.net"),
        ("alias.example.org", Cname, "home.example.org", "home.example.org"),
        ("example.org", Mx, "10 mail.example.net", "10 mail.example.net"),
        ("_sip._tcp.example.org", Srv, "1 2 443 sip.example.net", "1 2 443 sip.example.net"),
        ("example.org", Https, "1 web.example.net alpn=h2", "1 web.example.net alpn=h2"),
    ] {
        let world = RunningFake::new(fake).await;
        if !world.info.types.contains(&rtype) {
            continue;
        }
        // An earlier record whose target is relative to the zone by mistake.
        let mistaken =
            stored.replace("example.net", "example.net.example.org").replace("home.", "home.home.");
        world.state.lock().expect("the mutex is not poisoned").store.add(
            at,
            rtype.as_str(),
            &mistaken,
            3600,
        );
        let read = world.get(&key(at, rtype)).await.values;
        let form = |value: &str| comparison_form(rtype, value);
        assert_eq!(read.iter().map(|value| form(value)).collect::<Vec<_>>(), [form(&mistaken)]);
        world.change(&key(at, rtype), &[value]).await.expect("the record is changed");
        assert_eq!(world.values(at, rtype.as_str()), [stored], "{value}");
        let read = world.get(&key(at, rtype)).await.values;
        assert_eq!(read.iter().map(|value| form(value)).collect::<Vec<_>>(), [form(value)]);
    }
}

pub(crate) async fn sends_old_values_as_the_api_wrote_them(fake: This) {
    let long = "2001:0db8:0000:0000:0000:0000:0000:0001";
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "AAAA", long, 3600);
    })
    .await;
    assert_eq!(world.get(&key(NAME, Aaaa)).await.values, ["2001:db8::1"]);
    world.change(&key(NAME, Aaaa), &["2001:db8::2"]).await.expect("the record is changed");
    assert_eq!(world.values(NAME, "AAAA"), ["2001:db8::2"]);
}
