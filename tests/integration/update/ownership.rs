//! Which existing records Dynflare manages, takes over or leaves unchanged.

#[cfg(unix)]
use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};

async fn world(records: Vec<FakeRecord>) -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for record in records {
        lab.cloudflare.add_record("example.org", record);
    }
    lab
}

fn a(content: &str) -> FakeRecord {
    FakeRecord::new("A", "home.example.org", content)
}

#[dynflare_testkit::test]
async fn keeps_records_of_other_types_at_the_same_name() {
    let neighbours = vec![
        FakeRecord::new("TXT", "home.example.org", "\"v=spf1 -all\""),
        FakeRecord::new("CAA", "home.example.org", "0 issue \"ca.example.net\""),
        FakeRecord::new("MX", "home.example.org", "mail.example.org"),
        FakeRecord::new("AAAA", "home.example.org", "2001:db8::1"),
    ];
    let lab = world(neighbours.clone()).await;
    let id = lab.cloudflare.add_record("example.org", a("198.51.100.4"));
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    assert!(lab.cloudflare.writes().iter().all(|seen| seen.path.ends_with(&id)));
    let mut left = lab.cloudflare.records("example.org");
    left.retain(|record| record.rtype != "A");
    let contents = |records: &[FakeRecord]| {
        records.iter().map(|record| record.content.clone()).collect::<Vec<_>>()
    };
    assert_eq!(contents(&left), contents(&neighbours));
}

#[dynflare_testkit::test]
async fn two_owners_share_a_name_and_change_only_their_own_records() {
    let lab = world(vec![]).await;
    lab.update(&["cloudflare:example.org:A:home"], &["--owner", "x"]).await.exits(0);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    lab.update(&["cloudflare:example.org:A:home"], &["--owner", "y"]).await.exits(0);
    assert_eq!(
        lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.7", "203.0.113.8"]
    );
    (0..5).for_each(|source| lab.say(source, "203.0.113.9"));
    lab.update(&["cloudflare:example.org:A:home"], &["--owner", "x"]).await.exits(0);
    assert_eq!(
        lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.8", "203.0.113.9"]
    );
}

#[dynflare_testkit::test]
async fn only_the_first_owner_takes_over_an_existing_record() {
    let lab = world(vec![a("198.51.100.4").comment("web server")]).await;
    let turn = async |owner: &str, address: &str| {
        (0..5).for_each(|source| lab.say(source, address));
        lab.update(&["cloudflare:example.org:A:home"], &["--owner", owner]).await.exits(0)
    };
    for round in 0..3 {
        for (owner, address) in [("x", "203.0.113.7"), ("y", "203.0.113.8")] {
            let ran = turn(owner, address).await;
            assert!(round == 0 || ran.stdout.is_empty(), "nothing is left to do: {}", ran.stdout);
        }
    }
    let mut held: Vec<_> = lab.cloudflare.records("example.org").into_iter().collect();
    held.sort_by(|some, other| some.content.cmp(&other.content));
    let held: Vec<_> =
        held.iter().map(|one| (one.content.as_str(), one.comment.as_deref())).collect();
    let expected =
        [("203.0.113.7", Some("web server dynflare:x")), ("203.0.113.8", Some("dynflare:y"))];
    assert_eq!(held, expected);
}

#[dynflare_testkit::test]
async fn refuses_to_create_a_second_spf_record_next_to_an_unmanaged_one() {
    let lab = world(vec![]).await;
    let google = "\"v=spf1 include:_spf.google.com ~all\"";
    let id =
        lab.cloudflare.add_record("example.org", FakeRecord::new("TXT", "example.org", google));
    let record = "cloudflare:example.org:TXT:@?content=v%3Dspf1%20ip4:{ipv4}%20include:_spf.google.com%20~all";
    lab.update(&[record], &["--owner", "x"]).await.exits(1).says("").warns(
        "error: will not update example.org TXT at cloudflare\n  cause: \"v=spf1 \
         include:_spf.google.com ~all\" exists, and a second such record would make both \
         invalid\n  hint: add its text to `content`, next to the address; then write `dynflare:x` \
         into its comment, or delete it\n\
         the record was not changed\n",
    );
    assert_eq!(lab.cloudflare.writes(), []);
    lab.cloudflare.remove_record(&id);
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("TXT", "example.org", google).comment("dynflare:x"),
    );
    lab.update(&[record], &["--owner", "x"]).await.exits(0);
    let all = lab.cloudflare.contents("example.org", "example.org", "TXT");
    assert_eq!(all, ["\"v=spf1 ip4:203.0.113.7 include:_spf.google.com ~all\""]);
}

#[dynflare_testkit::test]
async fn rejects_a_comment_without_the_mark_of_dynflare() {
    let lab = world(vec![]).await;
    let ran = lab.update(&["cloudflare:example.org:A:home?comment=my%20house"], &[]).await.exits(2);
    assert!(ran.stderr.contains("the comment must contain `dynflare`"), "{}", ran.stderr);
    assert_eq!(lab.cloudflare.log(), []);
}

#[dynflare_testkit::test]
async fn updates_one_stale_record_deletes_the_one_that_it_created_and_keeps_the_rest() {
    let lab = world(vec![]).await;
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    lab.cloudflare.add_record("example.org", a("198.51.100.2").comment("dynflare"));
    lab.cloudflare.add_record("example.org", a("198.51.100.3"));
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    let ran = lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    assert_eq!(
        lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["198.51.100.3", "203.0.113.8"]
    );
    assert!(ran.stderr.contains("198.51.100.3"), "the other record is mentioned: {}", ran.stderr);
}

#[dynflare_testkit::test]
async fn keeps_marked_records_without_proof_that_it_created_them() {
    let lab =
        world(vec![a("198.51.100.1").comment("dynflare"), a("198.51.100.2").comment("dynflare")])
            .await;
    let ran = lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    assert_eq!(
        lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["198.51.100.2", "203.0.113.7"]
    );
    assert!(ran.stderr.contains("someone else may have created it"), "{}", ran.stderr);
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0).says("");
}

#[dynflare_testkit::test]
async fn updates_the_record_that_it_took_over_although_a_second_one_was_added() {
    let lab = world(vec![a("198.51.100.4").comment("web server").proxied()]).await;
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    lab.cloudflare.add_record("example.org", a("198.51.100.5"));
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    let plan = lab.run("records = [\"cloudflare:example.org:A:home\"]", &["plan"]).await;
    assert!(plan.stdout.contains("203.0.113.8"), "`plan` shows the same change: {}", plan.stdout);
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    let mut records = lab.cloudflare.records("example.org");
    records.sort_by(|some, other| some.content.cmp(&other.content));
    let found: Vec<_> = records
        .iter()
        .map(|one| (one.content.as_str(), one.comment.as_deref(), one.proxied))
        .collect();
    assert_eq!(found, [("198.51.100.5", None, false), ("203.0.113.8", Some("web server"), true)]);
}

#[dynflare_testkit::test]
async fn refuses_to_choose_between_several_unmanaged_records_and_lists_them() {
    let lab = world(vec![a("198.51.100.1"), a("198.51.100.2")]).await;
    let ran = lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(1);
    ran.says("").warns(
        "error: will not update home.example.org A at cloudflare\n  cause: it is unclear which of \
         the existing records to update: 198.51.100.1 and 198.51.100.2\n  hint: delete all records \
         but one at the provider; if the others must stay, write `dynflare` into the comment of \
         the record to update\n\
         the record was not changed\n",
    );
    assert_eq!(lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn reports_a_cname_at_the_name_and_updates_the_other_names() {
    let lab =
        world(vec![FakeRecord::new("CNAME", "home.example.org", "elsewhere.example.net")]).await;
    let records = [
        "cloudflare:example.org:A:home",
        "cloudflare:example.org:A:b",
        "cloudflare:example.org:A:c",
    ];
    let ran = lab.update(&records, &[]).await.exits(1);
    assert!(ran.stderr.contains("elsewhere.example.net"), "{}", ran.stderr);
    assert_eq!(lab.cloudflare.contents("example.org", "b.example.org", "A"), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.contents("example.org", "c.example.org", "A"), ["203.0.113.7"]);
    assert_eq!(
        lab.cloudflare.contents("example.org", "home.example.org", "CNAME"),
        ["elsewhere.example.net"]
    );
}

#[dynflare_testkit::test]
async fn restores_a_deleted_or_edited_record_on_the_next_run() {
    let lab = world(vec![]).await;
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    let id = lab.cloudflare.records("example.org")[0].id.clone();
    lab.cloudflare.remove_record(&id);
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    let id = lab.cloudflare.records("example.org")[0].id.clone();
    lab.cloudflare.remove_record(&id);
    lab.cloudflare.add_record("example.org", a("198.51.100.99").comment("dynflare"));
    lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
}

#[cfg(unix)]
#[dynflare_testkit::test]
async fn deletes_only_created_records_on_shutdown_and_names_the_others() {
    let lab = world(vec![a("198.51.100.4").comment("dynflare")]).await;
    let records = "records = [\"cloudflare:example.org:A:home\", \"cloudflare:example.org:A:new\"]";
    let config = lab
        .config(&format!("{records}\non_stop = \"delete\"\nconfirm = false\nsentinel = \"off\""));
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    // The records are reported in this order, after all of them were updated.
    daemon.says("new.example.org").await;
    let cloudflare = daemon.lab.cloudflare.clone();
    let output = daemon.stop().await;
    assert_eq!(cloudflare.contents("example.org", "new.example.org", "A"), Vec::<String>::new());
    assert_eq!(cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    assert!(
        output.contains("203.0.113.7 is no longer needed, but Dynflare does not delete it"),
        "{output}"
    );
}

#[dynflare_testkit::test]
async fn the_parking_page_of_cloudflares_registrar_is_turned_off_instead_of_deleted() {
    let parking = FakeRecord::new("CNAME", "example.org", "default-page.registrar.cloudflare.com");
    let lab = world(vec![parking.proxied()]).await;

    let ran = lab.update(&["cloudflare:example.org:A:@"], &[]).await.exits(1);
    assert!(ran.stderr.contains("hint: turn off the parking page in the settings"), "{ran:?}");
    assert_eq!(lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn the_existing_records_of_several_host_ids_follow_a_new_prefix() {
    const ONE: &str = "cloudflare:example.org:AAAA:home?host_id=::1";
    const BOTH: &str = "cloudflare:example.org:AAAA:home?host_id=::1&host_id=::2";
    let aaaa = |content| FakeRecord::new("AAAA", "home.example.org", content);

    for (first_entry, owner) in [(BOTH, None), (ONE, None), (BOTH, Some("nas"))] {
        let lab = world(vec![aaaa("2001:db8:1::1"), aaaa("2001:db8:1::2")]).await;
        let update = async |entry: &str, address: &str| {
            let source = format!("static:{address}");
            let mut options = vec!["--source", &source, "--panel", "1", "--quorum", "1"];
            options.extend(owner.into_iter().flat_map(|owner| ["--owner", owner]));
            lab.update(&[entry], &options).await.exits(0)
        };

        update(first_entry, "2001:db8:1::7").await;
        update(BOTH, "2001:db8:1::7").await.says("");
        let history = lab.run("", &["history", "-v"]).await.stdout;
        assert!(owner.is_some() || !history.contains("::2"), "nothing has changed: {history}");

        update(BOTH, "2001:db8:2::7").await;
        let contents = lab.cloudflare.contents("example.org", "home.example.org", "AAAA");
        assert_eq!(contents, ["2001:db8:2::1", "2001:db8:2::2"], "{first_entry}, {owner:?}");
    }
}
