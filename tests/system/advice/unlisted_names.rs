//! The note about other names with the same address at Cloudflare.

use crate::advice::user::{ADDRESS, Files, HOME, User, assert_has, assert_lacks};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::http_server::{TestHttpServer, handler};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

fn record(label: &str) -> FakeRecord {
    FakeRecord::new("A", &format!("{label}.example.org"), ADDRESS)
}

#[dynflare_testkit::test]
async fn only_names_without_an_owner_are_listed_and_at_most_five() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let (_, usual_code) = user.run("doctor").await;
    user.create(record("marked").comment("dynflare"));
    user.create(record("of-another").comment("dynflare:office"));
    user.create(FakeRecord::new("A", "elsewhere.example.org", "198.51.100.4"));
    user.create(record("kept"));
    user.create(record("paused"));
    user.run("add kept.example.org 'paused.example.org?paused=true' --yes").await;
    user.run("remove kept.example.org --keep-records").await;
    assert_lacks(&user.read("doctor").await, "will not be updated");

    for label in ["a", "b", "c", "d", "e", "f", "g"] {
        user.create(record(label));
    }
    let shown = user.read("doctor").await;
    assert_has(&shown, "d.example.org, e.example.org and 2 more also have your IP address");
    assert_has(&shown, "unless another client updates them, run `dynflare add");
    assert_has(&shown, "cloudflare:example.org:A:f cloudflare:example.org:A:g`");
    assert_eq!(user.run("doctor").await.1, usual_code);
}

#[dynflare_testkit::test]
async fn only_doctor_lists_the_zone_and_it_says_nothing_without_an_answer() {
    let Some(user) = User::new(Files::Default, &[HOME, "cloudflare:example.org:A:nas"]).await
    else {
        return;
    };
    let usual = user.run("doctor").await.1;
    user.create(record("mail"));

    let listings = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&listings);
    let cloudflare = user.lab.cloudflare.handler();
    let api = TestHttpServer::http(handler(move |request| {
        let url = request.uri().to_string();
        let is_listing = url.contains("/dns_records?") && !url.contains("name.exact=");
        counter.fetch_add(usize::from(is_listing), Ordering::Relaxed);
        let response = cloudflare(request);
        async move { if is_listing { std::future::pending().await } else { response.await } }
    }))
    .await;
    user.edit(user.lab.api(), api.base());

    for command in ["update", "plan", "status"] {
        assert_eq!(user.run(command).await.1, 0);
    }
    assert_eq!(listings.load(Ordering::Relaxed), 0);

    let (screen, code) = user.run("doctor").await;
    assert_lacks(&screen, "mail.example.org");
    assert_eq!((code, listings.load(Ordering::Relaxed)), (usual, 1));
}
