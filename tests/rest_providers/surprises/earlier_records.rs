//! Records that the provider or another client has created before Dynflare's first update.

use crate::commands::{ADDRESS, User};
use crate::interrupted::find_fake;
use crate::running_fake::{NAME, RunningFake, ZONE, key};
use crate::store::FakeRecord;
use crate::zone_round::{self, ZoneRounds};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RecordType::{A, Aaaa, Txt};
use dynflare_edit::add::{self, AddAudience, AddError, AddOptions};
use dynflare_messages::problem::ProblemLevel;

const OLD: &str = "192.0.2.1";
const NEW: &str = "192.0.2.2";

async fn with_ttl(id: &str, ttl: u32) -> RunningFake {
    RunningFake::filled(find_fake(id), |store| {
        store.add(NAME, "A", OLD, ttl);
    })
    .await
}

fn values_and_ttls(world: &RunningFake, name: &str) -> Vec<(String, u32)> {
    world.records(name, "A").into_iter().map(|record| (record.value, record.ttl)).collect()
}

#[dynflare_testkit::test]
async fn a_new_domain_at_hostinger_needs_no_option() {
    let hostinger = find_fake("hostinger");
    let world = RunningFake::filled(hostinger, |store| {
        store.add(ZONE, "A", "192.0.2.91", 50);
        store.add("www.example.org", "CNAME", ZONE, 300);
    });
    let user = User::at(hostinger, world.await);
    user.configure(&["hostinger:example.org:A:home"], "");

    user.run("add example.org --type A --yes").await.assert_success();
    assert_eq!(values_and_ttls(&user.world, ZONE), [(ADDRESS.to_owned(), 60)]);
}

/// The recordings of 2016 in `recorded/easydns.toml` have this record.
#[dynflare_testkit::test(start_paused)]
async fn the_parking_record_of_a_new_domain_at_easydns_is_replaced() {
    let rounds = ZoneRounds::new(find_fake("easydns"), 1, 0).await;
    let name = rounds.keys[0].name.as_str();
    rounds.world.state.lock().expect("the mutex is not poisoned").store.add(name, "A", "PARK", 0);

    rounds.complete(zone_round::NEW).await;
    assert_eq!(values_and_ttls(&rounds.world, name), [(NEW.to_owned(), 300)]);
}

#[dynflare_testkit::test(start_paused)]
async fn another_short_ttl_at_easydns_is_kept() {
    let world = with_ttl("easydns", 60).await;

    assert_eq!(world.change(&key(NAME, A), &[NEW]).await, Ok(()));
    assert_eq!(values_and_ttls(&world, NAME), [(NEW.to_owned(), 60)]);
}

#[dynflare_testkit::test]
async fn an_alias_of_the_apex_at_godaddy_is_named_in_full() {
    let godaddy = find_fake("godaddy");
    let world = RunningFake::filled(godaddy, |store| {
        store.add("www.example.org", "CNAME", "@", 3600);
    });
    let user = User::at(godaddy, world.await);
    user.configure(&["godaddy:example.org:A:www"], "confirm = false");

    user.run("update").await.assert_shows("the hostname is an alias (CNAME) of example.org");
}

#[dynflare_testkit::test(start_paused)]
async fn a_refused_ttl_is_raised_by_an_update_but_not_by_a_write_test() {
    for (id, short, minimum, writes) in
        [("dnspod", 10, 600, 2), ("hostinger", 50, 60, 1), ("tencentcloud", 10, 600, 2)]
    {
        let world = with_ttl(id, short).await;
        let set = world.get(&key(NAME, A)).await;
        assert_eq!(world.adapter.rewrite(&world.zone().await, &set).await, Ok(false), "{id}");
        assert_eq!(values_and_ttls(&world, NAME), [(OLD.to_owned(), short)], "{id}");

        let world = with_ttl(id, short).await;
        assert_eq!(world.change(&key(NAME, A), &[NEW]).await, Ok(()), "{id}");
        assert_eq!(values_and_ttls(&world, NAME), [(NEW.to_owned(), minimum)], "{id}");
        assert_eq!(world.writes(), writes, "{id}");

        let world = with_ttl(id, short).await;
        assert_eq!(world.change(&key(NAME, A), &[OLD, NEW]).await, Ok(()), "{id}");
        assert_eq!(world.values(NAME, "A"), [OLD, NEW], "{id}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_refused_ttl_is_also_raised_on_another_line() {
    for new_ttl in [10, 900] {
        let world = RunningFake::filled(find_fake("dnspod"), |store| {
            store.add(NAME, "A", OLD, 10);
            store.insert(FakeRecord { ttl: 10, line: "10=1".into(), ..FakeRecord::address(OLD) });
        })
        .await;

        assert_eq!(world.put(&key(NAME, A), &[NEW], new_ttl).await, Ok(()));
        let expected = [new_ttl.max(600), 600].map(|ttl| (NEW.to_owned(), ttl));
        assert_eq!(values_and_ttls(&world, NAME), expected);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_ttl_that_the_user_has_chosen_is_not_raised() {
    for id in ["dnspod", "hostinger", "tencentcloud"] {
        let world = with_ttl(id, 10).await;
        let fault = world.put(&key(NAME, A), &[NEW], 30).await.expect_err(id);

        assert_eq!((fault.class, world.writes()), (FaultClass::Invalid, 1), "{id}");
        assert_eq!(values_and_ttls(&world, NAME), [(OLD.to_owned(), 10)], "{id}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn other_providers_get_the_existing_ttl_and_their_refusal_names_the_option() {
    let world = with_ttl("porkbun", 30).await;
    let fault = world.change(&key(NAME, A), &[NEW]).await.expect_err("the TTL is too short");

    let hint = "give the record the option `ttl=600`; its TTL of 30 s may be less than the \
                provider accepts in an update";
    assert_eq!((fault.hint.as_deref(), world.writes()), (Some(hint), 1));
    assert_eq!(world.put(&key(NAME, A), &[NEW], 600).await, Ok(()));
}

#[dynflare_testkit::test(start_paused)]
async fn an_alias_of_the_providers_own_kind_is_named() {
    for (id, alias_type, rtype, address) in [
        ("hostinger", "ALIAS", A, NEW),
        ("netlify", "NETLIFY", A, NEW),
        ("netlify", "NETLIFYv6", Aaaa, "2001:db8::2"),
        ("porkbun", "ALIAS", A, NEW),
    ] {
        let world = RunningFake::filled(find_fake(id), |store| {
            store.add(ZONE, alias_type, "site.example.net", 600);
        })
        .await;

        let fault = world.put(&key(ZONE, rtype), &[address], 600).await.expect_err(id);
        let end = format!("at {} (it points to site.example.net)", world.info.name);
        assert!(fault.what.ends_with(&end), "{fault}");
        assert_eq!(world.writes(), 0, "{id}");

        // Other types and other names are not affected.
        assert_eq!(world.change(&key(ZONE, Txt), &["\"text\""]).await, Ok(()), "{id}");
        assert_eq!(world.change(&key(NAME, rtype), &[address]).await, Ok(()), "{id}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_address_record_next_to_such_an_alias_is_still_updated() {
    let world = RunningFake::filled(find_fake("netlify"), |store| {
        store.add(NAME, "NETLIFYv6", "site.example.net", 600);
        store.add(NAME, "A", OLD, 600);
    })
    .await;

    assert_eq!(world.change(&key(NAME, A), &[NEW]).await, Ok(()));
    assert_eq!(world.values(NAME, "A"), [NEW]);
}

/// The hint only depends on the target of the alias, so any provider shows it.
#[dynflare_testkit::test]
async fn add_does_not_advise_deleting_the_parking_page_of_cloudflares_registrar() {
    let fake = find_fake("vultr");
    let world = RunningFake::filled(fake, |store| {
        store.add(ZONE, "CNAME", "default-page.registrar.cloudflare.com", 3600);
    });
    let user = User::at(fake, world.await);
    user.configure(&[""; 0], "confirm = false");

    let options = AddOptions {
        records: vec![format!("vultr:{ZONE}:A:@")],
        audience: AddAudience::Person,
        ..AddOptions::default()
    };
    let Err(AddError::Other(error)) = Box::pin(add::prepare(user.draft(), &options)).await else {
        panic!("the alias is refused")
    };

    let text = error.text(ProblemLevel::Error);
    assert!(text.contains("turn off the parking page") && !text.contains("delete"), "{text}");
}
