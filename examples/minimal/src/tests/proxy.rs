//! Records in a zone that uses Cloudflare's proxy.

use super::{HOME, Lab, OLD, Output, TRUTH, ZONE};
use dynflare_testkit::cloudflare::FakeRecord;

const SITE: &str = "www.example.org";
const REFUSAL: &str = "create this record in Cloudflare's dashboard, with or without the proxy";

/// As many direct records as fill the first page of a list.
fn direct_records() -> impl Iterator<Item = FakeRecord> {
    (0..100).map(|number| FakeRecord::new("A", &format!("host{number}.example.org"), OLD))
}

#[tokio::test]
async fn no_direct_record_is_created_beside_a_proxied_one() {
    let site = |address| FakeRecord::new("A", SITE, address).proxied();

    for (case, existing) in [
        ("a current site", vec![site(TRUTH)]),
        ("an outdated site", vec![site(OLD)]),
        ("an alias", vec![FakeRecord::new("CNAME", SITE, "me.example.net").proxied()]),
        ("a wildcard", vec![FakeRecord::new("A", "*.example.org", OLD).proxied()]),
        ("a public address", vec![site(TRUTH), FakeRecord::new("A", ZONE, TRUTH)]),
        ("a direct first record", vec![site(OLD), FakeRecord::new("AAAA", HOME, "2620:fe::fe")]),
        ("a site on the second page", direct_records().chain([site(OLD)]).collect()),
    ] {
        let lab = Lab::new(existing);
        for line in ["A:home", "A:home -dry"] {
            let output = lab.update(line, &[TRUTH]).await;
            assert!(output.only_error().ends_with(REFUSAL), "{case}: {output:?}");
        }
        assert_eq!(lab.cloudflare.writes(), [], "{case}");
    }
}

#[tokio::test]
async fn a_second_record_is_proxied_like_the_first_one() {
    let first = FakeRecord::new("AAAA", HOME, "2620:fe::fe");
    let proxied = vec![first.clone().proxied()];
    let direct = direct_records().chain([first]).collect();

    for (existing, is_proxied) in [(proxied, true), (direct, false)] {
        let lab = Lab::new(existing);
        let output = lab.update("A:home", &[TRUTH]).await;
        assert_eq!(output, Output::of_changes(&["home.example.org A was created with 9.9.9.9"]));

        let created = lab.cloudflare.records(ZONE).pop().expect("it exists");
        assert_eq!((&*created.content, created.proxied), (TRUTH, is_proxied));
    }
}

#[tokio::test]
async fn existing_records_are_updated_and_stay_direct_or_proxied() {
    let lab =
        Lab::new([FakeRecord::new("A", HOME, OLD), FakeRecord::new("A", SITE, OLD).proxied()]);
    assert_eq!(lab.update("A:home A:www", &[TRUTH]).await.errors.concat(), "");

    let records = lab.cloudflare.records(ZONE);
    let found: Vec<_> = records.iter().map(|record| (&*record.content, record.proxied)).collect();
    assert_eq!(found, [(TRUTH, false), (TRUTH, true)]);
}
