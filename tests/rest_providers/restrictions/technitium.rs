//! Technitium has zones in which a record is useless: disabled and built-in ones.

use super::{HOST, Lan};
use crate::fake::with;
use crate::intercepted::rewritten;
use crate::interrupted::find_fake;
use crate::running_fake::{RunningFake, name};
use serde_json::Value;

#[dynflare_testkit::test]
async fn a_disabled_zone_is_reported_and_not_written() {
    let disabled = rewritten(find_fake("technitium"), |reply| {
        let mut body: Value = serde_json::from_slice(reply.body()).expect("JSON");
        if let Some(is_disabled) = body.pointer_mut("/response/zone/disabled") {
            *is_disabled = true.into();
        }
        with(200, &body)
    });
    let lan = Lan::new(disabled, &[]).await;
    lan.configure(&[HOST]);

    lan.assert_fails("update", "the zone example.org is disabled").await;
    assert_eq!(lan.world.writes(), 0);
}

#[dynflare_testkit::test]
async fn built_in_zones_are_not_offered() {
    let world = RunningFake::new(find_fake("technitium")).await;
    let result = world.adapter.find_zone(None, &name("nas.example.net")).await;

    let hint = result.expect_err("there is no such zone").hint.expect("a hint");
    assert!(hint.starts_with("available zones: example.org;"), "{hint}");
}
