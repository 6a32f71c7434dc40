//! Tests of the table of hostnames, and of what the page says about visitors.

use super::*;
use dynflare_core::dns_finding::DnsObstacle;
use dynflare_report::status::FailureImpact;

fn in_domain(mut record: RecordStatus, name: &str) -> RecordStatus {
    name.clone_into(&mut record.record.name);
    record
}

/// The text of the first cell in each row of the table.
fn first_cells(page: &str) -> Vec<String> {
    let (_, rows) = page.split_once("</thead>").expect("a table");
    let cell = |markup: &str| {
        let (content, _) = markup.split_once("</t").expect("an end tag");
        visible_text(&format!("<body><tr {content}"))
    };
    rows.split("<tr ").skip(1).map(cell).collect()
}

#[test]
fn many_hostnames_are_one_table_grouped_by_domain_with_the_problems_first() {
    let fine =
        ["b.example.org", "b.example.net", "example.org", "a10.example.org", "a2.example.org"];
    let mut records = fine.map(|name| in_domain(up_to_date("a"), name)).to_vec();
    records.push(failing("z"));
    let zone = Some("lab.example.net".into());
    records.push(RecordStatus { zone, ..in_domain(up_to_date("a"), "a.lab.example.net") });

    let page = shown(&checked(records), &[]);
    assert_eq!(page.matches("<table").count(), 1);
    assert_eq!(
        first_cells(&page),
        [
            "example.org 1 hostname with a problem",
            "z.example.org",
            "example.net 1 hostname",
            "b.example.net",
            "example.org 4 hostnames",
            "example.org",
            "a2.example.org",
            "a10.example.org",
            "b.example.org",
            "lab.example.net 1 hostname",
            "a.lab.example.net",
        ]
    );
}

#[test]
fn only_the_page_of_a_proxied_hostname_says_when_it_was_verified() {
    let dns = Some(DnsObstacle::Proxy.into());
    let proxied = RecordStatus { proxied: true, dns, read: Some(10), ..up_to_date("a") };
    let status = checked(vec![proxied]);

    assert!(!shown(&status, &[]).contains("Last verified"));
    let own_page = |page: PageContent<'_>| name_page(page, "cloudflare", "a.example.org");
    assert!(shown_to(PageViewer::Owner, &status, &[], own_page).contains("Last verified"));
}

#[test]
fn the_headline_of_a_failure_is_followed_by_what_visitors_notice() {
    let with_impact = |name, impact| RecordStatus { impact: Some(impact), ..failing(name) };
    let right = with_impact("a", FailureImpact::RightAddress);
    let wrong = with_impact("b", FailureImpact::WrongAddress { since: 70, or_earlier: false });

    let text = visible_text(&shown(&checked(vec![right.clone()]), &[]));
    let expected = "cannot be updated a.example.org still has the right IP address, so its";
    assert!(text.contains(expected) && !text.contains("is still right"), "{text}");

    let is_mild = |records| shown(&checked(records), &[]).contains("banner is-bad harmless");
    assert!(is_mild(vec![right.clone()]) && !is_mild(vec![right.clone(), wrong.clone()]));

    let text = visible_text(&shown(&checked(vec![right, wrong]), &[]));
    for expected in [
        "Visitors may not reach b.example.org: its IP address has been wrong for 30 seconds",
        "a.example.org 203.0.113.7 Failing IP address is still right",
        "b.example.org 203.0.113.7 Failing Wrong IP address for 30 seconds",
    ] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
}

#[test]
fn a_zone_that_may_be_shared_does_not_count_as_an_own_domain() {
    let own = RecordStatus { zone: Some("example.org".into()), ..up_to_date("a") };
    let zone = Some("duckdns.org".into());
    let shared = RecordStatus { zone, is_write_only: true, ..up_to_date("b") };

    assert!(shown(&checked(vec![own, shared]), &[]).contains(" data-domains=\"example.org\">"));
}

#[test]
fn a_mere_warning_has_no_button_to_try_again() {
    let has_button =
        |differs| shown_to_owner(&checked(vec![warned(differs)])).contains("Try again");
    assert_eq!([false, true].map(has_button), [false, true]);
}

#[test]
fn one_sentence_says_that_unlisted_hostnames_follow() {
    let status = DaemonStatus { updates_unlisted: true, ..checked(vec![up_to_date("a")]) };
    assert_eq!(shown(&status, &[]).matches("Unlisted hostnames at Cloudflare follow").count(), 1);
}
