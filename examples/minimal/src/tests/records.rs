//! What the client does to the records, and what it says about that.

use super::{HOME, LIE, Lab, OLD, Output, TOKEN, TRUTH, ZONE};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord};

#[tokio::test]
async fn a_change_shows_both_addresses_and_the_next_run_prints_nothing() {
    let lab = Lab::new([FakeRecord::new("A", HOME, OLD).ttl(120).comment("mine")]);

    let expected = Output::of_changes(&[
        "example.org A was created with 9.9.9.9",
        "home.example.org A was changed from 198.51.100.4 to 9.9.9.9",
    ]);
    assert_eq!(lab.update("A:home A:@", &[TRUTH]).await, expected);
    assert_eq!(lab.update("A:home A:@", &[TRUTH]).await, Output::default());

    let home = &lab.cloudflare.records(ZONE)[0];
    assert_eq!((&*home.content, home.ttl, home.comment.as_deref()), (TRUTH, 120, Some("mine")));
    assert_eq!(lab.cloudflare.contents(ZONE, ZONE, "A"), [TRUTH]);
    assert_eq!(lab.cloudflare.writes().len(), 2);
}

#[tokio::test]
async fn a_dry_run_only_says_what_it_would_do() {
    let lab = Lab::new([FakeRecord::new("A", HOME, OLD), FakeRecord::new("A", ZONE, TRUTH)]);

    let expected = Output::of_changes(&[
        "home.example.org A would be changed from 198.51.100.4 to 9.9.9.9",
        "nas.example.org A would be created with 9.9.9.9",
    ]);
    for line in ["-dry A:home A:nas A:@", "A:home A:nas A:@ --dry-run"] {
        assert_eq!(lab.update(line, &[TRUTH]).await, expected);
    }
    assert_eq!(lab.cloudflare.writes(), []);
}

#[tokio::test]
async fn several_records_and_an_alias_are_refused_without_stopping_other_names() {
    for second in [LIE, TRUTH] {
        let lab = Lab::new([
            FakeRecord::new("A", HOME, second),
            FakeRecord::new("A", HOME, OLD),
            FakeRecord::new("CNAME", "www.example.org", HOME),
        ]);
        let output = lab.update("A:home A:www A:nas", &[TRUTH]).await;

        let errors = [
            "home.example.org A: the name has several records of this type; delete all but one",
            "www.example.org A: the name is an alias (CNAME)",
        ];
        assert_eq!(output.errors, errors);
        assert_eq!(output.changes, ["nas.example.org A was created with 9.9.9.9"]);
        assert_eq!(lab.cloudflare.writes().len(), 1);
    }
}

#[tokio::test]
async fn a_record_is_found_after_100_others_of_its_name() {
    let texts = (0..100).map(|number| FakeRecord::new("TXT", HOME, &format!("\"{number}\"")));
    let lab = Lab::new(texts.chain([FakeRecord::new("A", HOME, OLD)]));

    lab.update("A:home", &[TRUTH]).await;
    assert_eq!(lab.home("A"), [TRUTH]);
}

#[tokio::test]
async fn a_refused_write_is_an_error_and_no_change() {
    for records in [vec![], vec![FakeRecord::new("A", HOME, OLD)]] {
        let lab = Lab::new(records);
        lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only());

        assert_eq!(
            lab.update("A:home", &[TRUTH]).await.only_error(),
            "home.example.org A: Cloudflare has answered with 403 Forbidden: Authentication error"
        );
    }
}

#[tokio::test]
async fn the_error_points_at_a_credential_of_the_wrong_form() {
    let token = |token: &str| vec![("Authorization", format!("Bearer {token}"))];
    let key = vec![("X-Auth-Email", "me@example.org".into()), ("X-Auth-Key", "s3cret".into())];

    for (credentials, reason) in [
        (token("s3cret"), "Invalid format for Authorization header; check your token or API key"),
        (key, "Invalid format for X-Auth-Key header; check your token or API key"),
        (token("s3cret\ns3cret"), "the credentials contain a line break or a special character"),
        (token("“s3cret”"), "the credentials contain a line break or a special character"),
    ] {
        let lab = Lab { credentials, ..Lab::new([]) };
        let output = lab.update("A:home", &[TRUTH]).await;

        let error = output.only_error();
        assert!(error.ends_with(reason) && !error.contains("s3cret"), "{error}");
    }
}
