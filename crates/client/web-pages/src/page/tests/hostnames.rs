//! Tests of the table of hostnames, and of what the page says while updates fail.

use super::*;
use dynflare_config::following::FollowEffect;
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::DnsObstacle;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_report::follow_status::FollowStatus;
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
    let proxied = RecordStatus {
        proxied: true,
        dns,
        read: Some(Timestamp::from_secs(10)),
        ..up_to_date("a")
    };
    let status = checked(vec![proxied]);

    assert!(!shown(&status, &[]).contains("Last verified"));
    let own_page = |page: PageContent<'_>| name_page(page, "cloudflare", "a.example.org");
    assert!(shown_to(PageViewer::Owner, &status, &[], own_page).contains("Last verified"));
}

fn with_impact(name: &str, impact: FailureImpact) -> RecordStatus {
    RecordStatus { impact: Some(impact), desired: vec!["203.0.113.8".into()], ..failing(name) }
}

fn as_ipv6(mut record: RecordStatus) -> RecordStatus {
    "AAAA".clone_into(&mut record.record.rtype);
    record
}

#[test]
fn the_headline_and_the_rows_tell_a_harmless_failure_from_an_outdated_address() {
    let right = with_impact("a", FailureImpact::RightAddress);
    let wrong = with_impact(
        "b",
        FailureImpact::WrongAddress { since: Timestamp::from_secs(30), or_earlier: false },
    );

    for (records, expected_headline, is_harmless, texts) in [
        (
            vec![right.clone()],
            "The hostname cannot be updated",
            true,
            ["Your IP address is the same as at the last update", "Failing, same IP address"],
        ),
        (
            vec![right.clone(), wrong.clone()],
            "Cannot publish your IP address for 1 of 2 hostnames",
            false,
            [
                "b.example.org should have 203.0.113.8, but last had 203.0.113.7 (outdated for 70",
                "b.example.org 203.0.113.7 IP address not published",
            ],
        ),
        (
            vec![up_to_date("a"), as_ipv6(right)],
            "Cannot update IPv6 for the hostname",
            true,
            ["Your IPv6 address is the same", "IPv6 failing, same IPv6 address"],
        ),
        (
            vec![up_to_date("b"), as_ipv6(wrong)],
            "Cannot publish your IPv6 address for the hostname",
            false,
            ["should have 203.0.113.8, but last had", "IPv6 address not published"],
        ),
    ] {
        let page = shown(&checked(records), &[]);
        assert_eq!(headline(&page).1, expected_headline);
        assert_eq!(page.contains("banner is-bad harmless"), is_harmless, "{expected_headline}");

        let text = visible_text(&page);
        assert!(texts.iter().all(|expected| text.contains(expected)), "{texts:?}: {text}");
    }
}

#[test]
fn the_only_repair_is_the_first_button() {
    let needs_login = |name, account: &str| {
        let record = failing(name);
        let hint =
            Hint::default().and_command("run `dynflare login`", HintAction::LogIn(account.into()));
        let explanation = Explanation::new(record.cause.clone().expect("a cause"), hint);
        RecordStatus { explanations: vec![explanation], ..record }
    };
    let first_button = |records| {
        let text = visible_text(&shown_to_owner(&checked(records)));
        let labels = ["Replace the credentials", "Add a hostname", "Check now"];
        labels.into_iter().min_by_key(|label| text.find(label).unwrap_or(usize::MAX))
    };

    let same_account = vec![needs_login("a", "home"), needs_login("b", "home")];
    assert_eq!(first_button(same_account), Some("Replace the credentials"));
    assert_eq!(first_button(vec![needs_login("a", "home"), failing("b")]), Some("Add a hostname"));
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
    let following = FollowStatus::new(FollowEffect::Active, None, &SavedState::default());
    let status = DaemonStatus { following, ..checked(vec![up_to_date("a")]) };
    assert_eq!(shown(&status, &[]).matches("Unlisted hostnames at Cloudflare follow").count(), 1);
}
