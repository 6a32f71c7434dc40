//! Tests of the status page: what it shows in each state, and that it escapes external text.

use super::PageRoute;
use super::frame::{SCRIPT, STYLE};
use super::*;
use domain::utils::base64;
use dynflare_core::failure::problem::{OpenProblem, ProblemKey, ProblemStage, RefusalReason};
use dynflare_core::saved_state::RecordWarning;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history_event::{HistoryEventDetails, StoredBallot};
use dynflare_report::status::{
    AddressStatus, AddressVerdict, ConfirmationState, FailureImpact, ProblemStatus, RecordState,
    RecordStatus, RoundStatus,
};
use ring::digest;

mod hostnames;
mod incidents;

/// A text that would run a script if it were not escaped. The tests use it for every external text.
const HOSTILE: &str =
    "\"'><script>alert(1)</script><img src=x onerror=alert(2)>&lt;\u{202e}\u{1b}[2J";

/// The status after a successful check.
fn checked(records: Vec<RecordStatus>) -> DaemonStatus {
    let round = RoundStatus { at: Timestamp::from_secs(90), fine: true, ..RoundStatus::default() };
    DaemonStatus {
        round: Some(round),
        healthy_until: Timestamp::from_secs(200),
        records,
        ..DaemonStatus::default()
    }
}

fn subject(name: &str) -> RecordIdentity {
    RecordIdentity {
        account: "cloudflare".into(),
        name: format!("{name}.example.org"),
        rtype: "A".into(),
    }
}

fn up_to_date(name: &str) -> RecordStatus {
    RecordStatus {
        record: subject(name),
        values: Some(vec!["203.0.113.7".into()]),
        state: RecordState::Unchanged,
        right: true,
        ..RecordStatus::default()
    }
}

fn failing(name: &str) -> RecordStatus {
    let cause = Some("the API token was rejected".to_owned());
    let hint = Some("create a token: https://dash.example.org/tokens".to_owned());
    RecordStatus {
        right: false,
        state: RecordState::Failed,
        since: Timestamp::from_secs(40),
        cause,
        hint,
        ..up_to_date(name)
    }
}

/// Saves a problem that these records of the status have had for long enough.
pub(super) fn save_problem(
    status: &mut DaemonStatus,
    key: ProblemKey,
    records: std::ops::Range<usize>,
    explanation: &Explanation,
) {
    let mut problem = OpenProblem::default();
    problem.since = status.records[records.start].since;
    problem.text = explanation.into();
    problem.stage = ProblemStage::Reported;

    for record in &mut status.records[records] {
        record.problem_keys.push(key.clone());
    }
    status.open_problems.push(ProblemStatus { key, problem });
}

fn warned(differs: bool) -> RecordStatus {
    let warning = RecordWarning {
        cause: "the proxy is off".into(),
        hint: Some("turn it on".into()),
        differs,
    };
    RecordStatus { right: !differs, warnings: vec![warning], ..up_to_date("a") }
}

fn hostile() -> (DaemonStatus, Vec<HistoryEvent>) {
    let hostile = || HOSTILE.to_owned();
    let record = RecordIdentity { account: hostile(), name: hostile(), rtype: "A".to_owned() };
    let ballot = |ballot: String| StoredBallot {
        source: hostile(),
        operator: hostile(),
        family: 4,
        said: ballot,
        took_ms: Some(7),
    };
    let mut status =
        DaemonStatus { config_mistake: Some(hostile()), version: hostile(), ..checked(Vec::new()) };
    status.records.push(RecordStatus {
        record: record.clone(),
        values: Some(vec![hostile()]),
        state: RecordState::Other(hostile()),
        cause: Some(hostile()),
        hint: Some(hostile()),
        confirmation: Some(dynflare_report::status::Confirmation {
            state: ConfirmationState::Partly,
            why: Some(hostile()),
            ..Default::default()
        }),
        ..RecordStatus::default()
    });
    status.addresses.push(AddressStatus {
        family: 4,
        uplink: Some(hostile()),
        verdict: AddressVerdict::Other(hostile()),
        ballots: vec![ballot(hostile()), ballot("203.0.113.7".into())],
        ..AddressStatus::default()
    });
    status.counters.sources.insert(hostile(), [1, 1, 1]);
    status.counters.requests.insert(hostile(), 1);
    status.counters.failures.insert(hostile(), 1);
    status.triggers.push(dynflare_report::status::TriggerStatus {
        name: hostile(),
        why: Some(hostile()),
        ..Default::default()
    });
    let change = HistoryEventDetails::Changed { from: Some(vec![hostile()]), to: vec![hostile()] };
    let failure = HistoryEventDetails::Failing {
        times: 1,
        since: Timestamp::from_secs(5),
        cause: hostile(),
        hint: None,
    };
    let event = [change, failure, HistoryEventDetails::Refused { cause: hostile(), hint: None }];
    let event = event
        .map(|details| HistoryEvent::new(Timestamp::from_secs(5), Some(record.clone()), details));
    (status, event.to_vec())
}

fn shown_to(
    viewer: PageViewer,
    status: &DaemonStatus,
    events: &[HistoryEvent],
    body: fn(PageContent<'_>) -> PageBody,
) -> String {
    let frame = &PageFrame::new(viewer, PageRoute::Home);
    frame.document(&body(PageContent {
        status,
        events,
        now: Timestamp::from_secs(100),
        clock: &TimeFormatter::utc(),
        frame,
    }))
}

fn shown(status: &DaemonStatus, events: &[HistoryEvent]) -> String {
    shown_to(PageViewer::Reader, status, events, status_page)
}

fn shown_to_owner(status: &DaemonStatus) -> String {
    shown_to(PageViewer::Owner, status, &[], status_page)
}

#[test]
fn escapes_external_text_everywhere() {
    let (status, events) = hostile();
    let bodies: [fn(PageContent<'_>) -> PageBody; 4] =
        [status_page, history_page, diagnosis_page, |page| name_page(page, HOSTILE, HOSTILE)];

    for body in bodies {
        let markup = shown_to(PageViewer::Owner, &status, &events, body)
            .replace(STYLE, "")
            .replace(SCRIPT, "");
        assert_eq!(markup.matches("<script").count(), 1, "only the script of the page");
        for forbidden in ["<img", "onerror=alert(2)>", "alert(1)</", "\u{202e}", "\u{1b}", "\"'>"] {
            assert!(!markup.contains(forbidden), "{forbidden:?} in {markup}");
        }
        assert!(
            markup.matches("&lt;script&gt;alert(1)&lt;/script&gt;").count() > 3,
            "the text is not shown: {markup}"
        );
        assert!(markup.contains("&amp;lt;"), "entities are escaped");
    }
}

#[test]
fn the_policy_allows_only_the_embedded_style_and_script() {
    let hash = |text: &str| {
        base64::encode_string(digest::digest(&digest::SHA256, text.as_bytes()).as_ref())
    };
    let page = shown(&DaemonStatus::default(), &[]);
    let inner = |tag: &str| {
        let (_, rest) = page.split_once(&format!("<{tag}>")).expect("a start tag");
        rest.split_once(&format!("</{tag}>")).expect("an end tag").0.to_owned()
    };
    assert!(POLICY.starts_with("default-src 'none'; "));
    assert!(POLICY.contains(&format!("style-src 'sha256-{}'", hash(&inner("style")))));
    assert!(POLICY.contains(&format!("script-src 'sha256-{}'", hash(&inner("script")))));
    assert!(!POLICY.contains("unsafe"));
    for forbidden in [" style=\"", " onclick", "javascript:", "http://", "//cdn"] {
        let markup = page.replace(STYLE, "").replace("http://www.w3.org/2000/svg", "");
        assert!(!markup.contains(forbidden), "{forbidden}");
    }
}

/// The visible text, with the markup replaced by spaces.
pub(super) fn visible_text(page: &str) -> String {
    let (_, body) = page.split_once("<body>").expect("a body");
    let pieces = body.split('<').map(|piece| piece.split_once('>').map_or(piece, |(_, text)| text));
    pieces.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

#[test]
fn without_names_the_first_screen_asks_for_one() {
    let page = shown_to_owner(&checked(Vec::new()));

    assert!(
        page.contains("Which hostname should point to this machine?")
            && page.contains("name=\"names\"")
    );
    assert!(!page.contains("Up to date") && !page.contains("Public IP address"), "{page}");
    assert!(!shown(&checked(Vec::new()), &[]).contains("<form"), "a reader cannot add a name");
}

#[test]
fn says_first_whether_all_records_are_up_to_date() {
    for (records, title, sentence) in [
        (vec![up_to_date("a")], "Up to date", "The hostname is up to date"),
        (vec![up_to_date("a"), up_to_date("b")], "Up to date", "Both hostnames are up to date"),
        (vec![up_to_date("a"), failing("b")], "1 problem", "1 of 2 hostnames cannot be updated"),
        (vec![failing("a")], "1 problem", "The hostname cannot be updated"),
    ] {
        let page = shown(&checked(records), &[]);
        assert!(page.contains(&format!("<title>{title} · Dynflare</title>")), "{page}");
        let text = visible_text(&page);
        assert!(text.contains(sentence), "{text}");
    }
}

/// The headline, with the colour of its icon.
fn headline(page: &str) -> (String, String) {
    let (_, rest) = page.split_once("<span class=\"state ").expect("a headline");
    let (colour, rest) = rest.split_once("\">").expect("a class");
    let (headline, _) = rest.split_once("</span>").expect("an end");
    (colour.to_owned(), headline.rsplit('>').next().unwrap_or_default().to_owned())
}

#[test]
fn the_headline_never_contradicts_a_record_or_a_problem() {
    let with_state = |state, right| RecordStatus { state, right, ..up_to_date("a") };
    let outdated = RecordStatus { state: RecordState::LeftOver, ..failing("a") };
    let unanswered = RecordStatus { unanswered: Some(Timestamp::from_secs(90)), ..up_to_date("a") };
    let skipped =
        RecordStatus { values: Some(Vec::new()), ..with_state(RecordState::Absent, true) };
    let records = [
        (up_to_date("a"), "Both hostnames are up to date", "Up to date"),
        (skipped, "The hostname is up to date", "No IP address"),
        (
            with_state(RecordState::Absent, true),
            "1 of 2 hostnames has lost an IP address",
            "IPv4 is gone",
        ),
        (
            with_state(RecordState::Grace, true),
            "1 of 2 hostnames has lost an IP address",
            "Will be deleted",
        ),
        (
            with_state(RecordState::New, false),
            "1 of 2 hostnames is not up to date",
            "Not checked yet",
        ),
        (
            with_state(RecordState::Pending, false),
            "1 of 2 hostnames is not up to date",
            "Waiting for another replica",
        ),
        (unanswered, "1 of 2 hostnames is not up to date", "Waiting for the provider"),
        (outdated, "1 of 2 hostnames is not up to date", "Outdated"),
        (failing("a"), "1 of 2 hostnames cannot be updated", "Failing"),
        (warned(true), "1 of 2 hostnames is not up to date", "Not up to date"),
    ];
    for (record, expected, state) in records {
        let status = checked(vec![record.clone(), up_to_date("b")]);
        let page = shown(&status, &[]);
        let (colour, text) = headline(&page);
        assert_eq!(text, expected);
        assert!(visible_text(&page).contains(state), "{state}: {page}");
        assert_eq!(
            colour == "good",
            expected.ends_with("up to date") && !expected.contains("not"),
            "{text}"
        );
        let is_alarming = colour == "bad" || colour == "warning";
        assert_eq!(is_alarming, visible_text(&page).contains("Problems"), "{text}");

        // A problem of the daemon is the headline, unless records fail as well.
        let address = AddressStatus {
            family: 4,
            verdict: AddressVerdict::NoAddress,
            ..AddressStatus::default()
        };
        let lease = dynflare_report::status::LeaseStatus {
            cause: Some("no answer".into()),
            ..Default::default()
        };
        for (status, problem) in [
            (
                DaemonStatus { config_mistake: Some("line 3".into()), ..status.clone() },
                "The new configuration is invalid",
            ),
            (DaemonStatus { addresses: vec![address], ..status.clone() }, "No public IP address"),
            (
                DaemonStatus { lease: Some(lease), ..status.clone() },
                "This replica cannot update the records",
            ),
            (
                DaemonStatus { healthy_until: Timestamp::from_secs(95), ..status.clone() },
                "The records have not been checked recently",
            ),
        ] {
            let page = shown(&status, &[]);
            let expected = if record.condition().is_problem() { expected } else { problem };
            assert_eq!(headline(&page), ("bad".to_owned(), expected.to_owned()), "{state}");
            assert!(visible_text(&page).contains("Problems"), "{page}");
        }
    }
}

#[test]
fn records_with_the_same_error_are_one_problem_with_a_solution() {
    let page = shown(&checked(vec![failing("a"), failing("b"), up_to_date("c")]), &[]);
    let problem = "Problems The API token was rejected a.example.org and b.example.org \
                   Create a token: https://dash.example.org/tokens Started 60 seconds ago";
    let text = visible_text(&page);
    assert!(text.contains(problem), "{text}");
    assert!(page.contains("<a href=\"https://dash.example.org/tokens\">"), "{page}");
}

#[test]
fn the_reply_of_a_provider_is_plain_text() {
    let reply = "<b>Locked</b>\") see `billing` at https://elsewhere.example/pay";
    let cause =
        Some(format!("`token` was rejected (HTTP 403 \"{reply}\"); see https://example.org/help"));
    let page = shown(&checked(vec![RecordStatus { cause, ..failing("a") }]), &[]);
    let expected = "<code>token</code> was rejected (HTTP 403 \
                    &quot;&lt;b&gt;Locked&lt;/b&gt;&quot;) see `billing` at \
                    https://elsewhere.example/pay&quot;); see <a \
                    href=\"https://example.org/help\">";
    assert!(page.contains(expected), "{page}");
    assert_eq!(prose("write `a = \"b\"`").into_string(), "write <code>a = &quot;b&quot;</code>");
}

#[test]
fn a_url_in_brackets_becomes_the_link_of_its_clause() {
    for (sentence, expected) in [
        (
            "wait, or create a token (https://example.org/a), then log in",
            "wait, <a href=\"https://example.org/a\">or create a token</a>, then log in",
        ),
        (
            "set `token` (https://example.org/a)",
            "set <code>token</code> (<a href=\"https://example.org/a\">https://example.org/a</a>)",
        ),
    ] {
        assert_eq!(prose(sentence).into_string(), expected);
    }
}

#[test]
fn a_warning_is_shown_with_its_solution_and_is_never_green() {
    let page = shown(&checked(vec![RecordStatus { proxied: true, ..warned(false) }]), &[]);
    assert_eq!(headline(&page), ("warning".to_owned(), "Updated with a warning".to_owned()));
    let text = visible_text(&page);
    assert!(text.contains("The proxy is off a.example.org Turn it on"), "{text}");
    assert!(text.contains("a.example.org Proxied 203.0.113.7 Up to date"), "{text}");
}

#[test]
fn a_differing_ttl_is_amber_unless_another_hostname_fails() {
    for (other, colour) in [(up_to_date("b"), "warning"), (failing("b"), "bad")] {
        let page = shown(&checked(vec![warned(true), other]), &[]);
        assert!(page.contains(&format!("banner is-{colour}")), "{page}");
    }
}

#[test]
fn the_banner_has_one_sentence_and_the_card_has_the_addresses() {
    let outdated = |name| RecordStatus {
        impact: Some(FailureImpact::WrongAddress {
            since: Timestamp::from_secs(40),
            or_earlier: false,
        }),
        desired: vec!["203.0.113.8".into()],
        ..failing(name)
    };
    let same = RecordStatus { impact: Some(FailureImpact::RightAddress), ..failing("c") };
    let page = shown(&checked(vec![outdated("a"), outdated("b"), same]), &[]);

    let (banner, rest) = page.split_once("id=\"problems\"").expect("the problems");
    let banner = visible_text(banner);
    assert!(!banner.contains("example.org") && !banner.contains("203.0.113"), "{banner}");
    assert_eq!(page.matches("<p class=\"impact\">").count(), 1, "{page}");
    assert!(rest.contains("should have 203.0.113.8, but last had 203.0.113.7"), "{rest}");
}

#[test]
fn a_check_or_an_attempt_that_is_due_is_in_progress() {
    let next = |at| Some(dynflare_report::status::NextRound { at, cause: "retry".into() });
    for (at, check, attempt) in [
        (100, "checking now", "next attempt is due"),
        (105, "next in 5 seconds", "next attempt in 5 seconds"),
    ] {
        let at = Timestamp::from_secs(at);
        let record = RecordStatus { next_try: Some(at), ..failing("a") };
        let text =
            visible_text(&shown(&DaemonStatus { next: next(at), ..checked(vec![record]) }, &[]));
        assert!(text.contains(&format!("Last check 10 seconds ago , {check}")), "{text}");
        assert!(text.contains(&format!("Started 60 seconds ago , {attempt}")), "{text}");
    }
}

#[test]
fn says_how_often_the_address_is_really_watched() {
    let next = Some(dynflare_report::status::NextRound {
        at: Timestamp::from_secs(400),
        cause: "schedule".into(),
    });
    let address = AddressStatus { family: 4, ..AddressStatus::default() };
    let status = DaemonStatus { next, interval: Some(300), ..checked(vec![up_to_date("a")]) };
    let regular = "Last check 10 seconds ago , next in 5 minutes";

    for (sentinel_interval, expected) in [
        (Some(30), "every 30 seconds Last check of the records 10 seconds ago Public".to_owned()),
        (Some(3600), format!("every 5 minutes {regular}")),
        (None, format!("every 5 minutes {regular}")),
    ] {
        let addresses = vec![AddressStatus { verdict: AddressVerdict::Agreed, ..address.clone() }];
        let status = DaemonStatus { sentinel_interval, addresses, ..status.clone() };
        let text = visible_text(&shown(&status, &[]));
        assert!(text.contains(&format!("Watching your IP address {expected}")), "{text}");
    }

    // No record has the public address.
    let text = visible_text(&shown(&DaemonStatus { sentinel_interval: Some(30), ..status }, &[]));
    assert!(text.contains(regular) && !text.contains("Watching"), "{text}");
}

#[test]
fn an_outdated_check_is_a_problem() {
    let status =
        DaemonStatus { healthy_until: Timestamp::from_secs(95), ..checked(vec![up_to_date("a")]) };
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("The records have not been checked recently"), "{text}");
    assert!(!text.to_lowercase().contains("healthy"), "{text}");
}

#[test]
fn before_the_first_check_the_page_shows_no_errors_and_no_tables() {
    let record = RecordStatus { state: RecordState::New, right: false, ..up_to_date("a") };
    let status = DaemonStatus { round: None, in_round: true, ..checked(vec![record]) };
    let page = shown(&status, &[]);
    let text = visible_text(&page);
    assert!(text.contains("Dynflare is starting Looking up your public IP address"), "{text}");
    assert!(text.contains("Then Dynflare updates a.example.org."), "{text}");
    assert!(!page.contains("<table") && !text.contains("problem"), "{page}");
}

#[test]
fn a_missing_address_family_is_one_line_without_errors() {
    let failure = |number: u8| StoredBallot {
        source: format!("service-{number}"),
        operator: format!("service-{number}"),
        family: 6,
        said: "no IPv6 route".into(),
        took_ms: Some(0),
    };
    let v4 = AddressStatus {
        family: 4,
        address: "203.0.113.7".parse().ok(),
        verdict: AddressVerdict::Agreed,
        ..AddressStatus::default()
    };
    let v6 = AddressStatus {
        family: 6,
        verdict: AddressVerdict::Unknown,
        ballots: (0..14).map(failure).collect(),
        ..AddressStatus::default()
    };
    let mut skipped =
        RecordStatus { state: RecordState::Absent, values: Some(Vec::new()), ..up_to_date("a") };
    skipped.record.rtype = "AAAA".into();
    let mut status = checked(vec![up_to_date("a"), skipped]);
    status.addresses = vec![v4, v6];
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("The hostname is up to date"), "{text}");
    assert!(text.contains("IPv4 203.0.113.7 No IPv6 on this connection Last"), "{text}");
    assert!(!text.contains("AAAA"), "{text}");
    assert!(!text.contains("service-1") && text.contains("No problems reported"), "{text}");

    // The same answers are a problem if a record needs the address.
    status.records[1].state = RecordState::NotAgreed;
    (status.records[1].right, status.records[1].cause) =
        (false, Some("no service returned an address".into()));
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("Problems No service returned an address a.example.org"), "{text}");
    assert!(shown_to(PageViewer::Reader, &status, &[], diagnosis_page).contains("service-1"));
}

#[test]
fn a_name_is_not_called_outdated_while_its_address_is_unknown() {
    let failure = |number: u8| StoredBallot {
        source: format!("service-{number}"),
        operator: format!("service-{number}"),
        family: 4,
        said: "no IPv4 route".into(),
        took_ms: Some(0),
    };
    let unknown = AddressStatus {
        family: 4,
        verdict: AddressVerdict::Unknown,
        line_down: true,
        ballots: (0..12).map(failure).collect(),
        ..AddressStatus::default()
    };
    let not_agreed = RecordStatus { state: RecordState::NotAgreed, ..failing("a") };

    for record in [not_agreed.clone(), failing("a")] {
        let status = DaemonStatus { addresses: vec![unknown.clone()], ..checked(vec![record]) };
        let page = shown(&status, &[]);
        assert_eq!(headline(&page).1, "No Internet connection");
        assert!(!shown_to_owner(&status).contains("class=\"primary\" href=\"add"));

        let text = visible_text(&page);
        assert!(text.contains("12 IP lookups failed") && !text.contains("No IPv4"), "{text}");
    }

    let left_over = RecordStatus { state: RecordState::LeftOver, ..failing("a") };
    let status = DaemonStatus { addresses: vec![unknown], ..checked(vec![left_over]) };
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("Not confirmed") && !text.contains("Outdated"), "{text}");

    let with_other_problem = checked(vec![not_agreed, failing("b")]);
    assert_eq!(headline(&shown(&with_other_problem, &[])).1, "2 hostnames cannot be updated");
}

#[test]
fn an_error_reply_of_a_lookup_service_shows_that_the_internet_is_reachable() {
    let mut status = offline();
    assert_eq!(headline(&shown(&status, &[])).1, "No Internet connection");

    status.addresses[0].has_error_reply = true;
    status.open_problems[0].problem.text.cause = "the IP lookup services fail".into();
    let page = shown(&status, &[]);
    assert_eq!(headline(&page).1, "The hostname cannot be checked");
    assert!(!visible_text(&page).contains("cannot reach the Internet"), "{page}");
}

/// The status of a machine with IPv4 and IPv6 whose Internet connection is down.
fn offline() -> DaemonStatus {
    let mut status = checked(Vec::new());
    for (family, rtype) in [(4, "A"), (6, "AAAA")] {
        let failure = |number: u8| StoredBallot {
            source: format!("service-{number}"),
            operator: format!("service-{number}"),
            family,
            said: "timeout".into(),
            took_ms: None,
        };
        status.addresses.push(AddressStatus {
            family,
            verdict: AddressVerdict::Unknown,
            line_down: true,
            ballots: (0..12).map(failure).collect(),
            ..AddressStatus::default()
        });
        status.records.push(RecordStatus {
            record: RecordIdentity { rtype: rtype.into(), ..subject("a") },
            state: RecordState::NotAgreed,
            cause: Some(format!("no connection over IPv{family}")),
            hint: Some("check the router".into()),
            ..failing("a")
        });
    }

    let outage = Explanation::new("this machine cannot reach the Internet", "check the router");
    save_problem(&mut status, ProblemKey::Connection { uplink: None }, 0..2, &outage);
    status
}

#[test]
fn an_outage_is_one_problem_and_the_failed_lookups_are_only_counted() {
    let page = shown(&offline(), &[]);
    assert!(page.contains("<title>1 problem · "), "{page}");
    assert!(page.contains("12 IP lookups failed") && !page.contains("<i class="), "{page}");

    let problem = "Problems This machine cannot reach the Internet a.example.org Check the router \
                   Started";
    assert!(visible_text(&page).contains(problem), "{page}");
}

#[test]
fn an_outage_hides_neither_a_warning_nor_a_problem_that_waits_for_the_user() {
    let mut status = offline();
    status.records[0].warnings = warned(false).warnings;
    status.records.push(RecordStatus { waits_for_user: true, ..failing("b") });

    assert_eq!(shown(&status, &[]).matches("<article").count(), 3);
}

#[test]
fn a_machine_without_any_address_has_a_problem() {
    let address = |family| AddressStatus {
        family,
        verdict: AddressVerdict::Unknown,
        ..AddressStatus::default()
    };
    let skipped =
        RecordStatus { state: RecordState::Absent, values: Some(Vec::new()), ..up_to_date("a") };
    let status = DaemonStatus { addresses: vec![address(4), address(6)], ..checked(vec![skipped]) };
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("Problems No public IP address"), "{text}");
}

#[test]
fn a_name_that_a_name_server_does_not_confirm_is_not_green() {
    let record = RecordStatus {
        read: Some(Timestamp::from_secs(90)),
        in_dns: Some(vec!["203.0.113.5".into()]),
        ..up_to_date("a")
    };
    let page = shown(&checked(vec![record, up_to_date("b")]), &[]);
    assert_eq!(
        headline(&page),
        ("waiting".to_owned(), "1 of 2 hostnames is not confirmed by DNS".to_owned())
    );
}

#[test]
fn a_problem_whose_texts_only_differ_in_the_name_appears_once() {
    let alias = |name: &str, account: &str| {
        let mut record = RecordStatus {
            cause: Some(format!("{name}.example.org is an alias")),
            ..failing(name)
        };
        record.record.account = account.into();
        record
    };
    let mut status = checked(vec![alias("a", "one"), alias("b", "two")]);
    let key = ProblemKey::Refusal { reason: RefusalReason::Alias };
    save_problem(&mut status, key, 0..2, &Explanation::of_texts("b.example.org is an alias", None));

    let page = shown(&status, &[]);
    assert_eq!(page.matches("<article").count(), 1);
    assert!(
        visible_text(&page).contains("Problems For example: a.example.org is an alias"),
        "{page}"
    );
}

#[test]
fn the_action_of_a_hint_decides_about_the_button_whatever_its_words_are() {
    for (action, button) in [
        (HintAction::LogIn("work".into()), "Replace the credentials"),
        (
            HintAction::set("work:a.example.org", "proxied", true),
            "Turn the proxy on for a.example.org",
        ),
        (
            HintAction::set("work:a.example.org", "confirm", false),
            "Stop comparing a.example.org with public DNS",
        ),
        (HintAction::set("work:a.example.org", "type", "A"), "Only publish IPv4 for a.example.org"),
        (HintAction::ShowAnswers, "Show the IP lookups"),
    ] {
        for words in ["type something; then press Enter", "run `dynflare add b.example.org`"] {
            let status = explained(Hint::from("be careful").and_command(words, action.clone()));
            let text = visible_text(&shown_to_owner(&status));
            assert!(
                text.contains(&format!(
                    "It failed a.example.org Be careful {button} Details It failed (HTTP 403)"
                )),
                "{text}"
            );

            let read_only = shown(&status, &[]);
            assert!(!read_only.contains("<form") && !read_only.contains(button), "{read_only}");
            assert!(visible_text(&read_only).contains(&words.replace('`', "")), "{read_only}");
        }
    }
}

#[test]
fn a_command_stays_visible_if_no_button_replaces_it() {
    let command = "run `dynflare login work`";
    for (hint, next) in [
        (Hint::from(command), "Try again"),
        (Hint::command(command, HintAction::set("a.example.org", "comment", "b")), "Details"),
    ] {
        let text = visible_text(&shown_to_owner(&explained(hint)));
        assert!(text.contains(&format!("Run dynflare login work {next}")), "{text}");
    }
}

#[test]
fn the_advice_to_wait_has_no_button() {
    let outage =
        RecordStatus { hint: None, next_try: Some(Timestamp::from_secs(105)), ..failing("a") };
    let text = visible_text(&shown_to_owner(&checked(vec![outage])));
    assert!(text.contains(" Wait") && !text.contains("Try again"), "{text}");
}

#[test]
fn check_now_also_retries_while_there_is_a_problem() {
    let refused =
        explained(Hint::from("wait").and_command("log in", HintAction::LogIn("work".into())));
    let healthy = checked(vec![up_to_date("a")]);
    assert_eq!(
        [refused, healthy].map(|status| shown_to_owner(&status).contains("name=\"retry\"")),
        [true, false]
    );
}

/// A status with one failure that has this hint.
fn explained(hint: Hint) -> DaemonStatus {
    let cause = "it failed (HTTP 403)";
    let explanation =
        Explanation { short_cause: Some("it failed".into()), ..Explanation::new(cause, hint) };
    checked(vec![RecordStatus {
        cause: Some(cause.into()),
        explanations: vec![explanation],
        ..failing("a")
    }])
}

#[test]
fn the_timeline_only_has_changes_of_the_address() {
    let change = |at, name: &str, from: &str, to: &str| {
        let details =
            HistoryEventDetails::Changed { from: Some(vec![from.into()]), to: vec![to.into()] };
        HistoryEvent::new(at, subject(name), details)
    };
    let task = |at, name: &str| {
        let details = HistoryEventDetails::Task {
            summary: format!("changed {name}"),
            records: vec![subject(name)],
            removed: vec![],
        };
        HistoryEvent::new(at, None, details)
    };
    let (first, second, foreign, lan) =
        ("203.0.113.1", "203.0.113.2", "198.51.100.9", "192.168.1.5");
    let events = [
        change(Timestamp::from_secs(10), "a", foreign, first),
        // Names are added, in the file and by a task.
        change(Timestamp::from_secs(15), "b", foreign, first),
        change(Timestamp::from_secs(20), "c", foreign, lan),
        task(Timestamp::from_secs(20), "c"),
        // A record is repaired, and another one gets a source.
        change(Timestamp::from_secs(25), "a", foreign, first),
        change(Timestamp::from_secs(30), "b", first, lan),
        task(Timestamp::from_secs(30), "b"),
        // The address changes. One record was correct from the start, and another one follows late.
        change(Timestamp::from_secs(40), "d", first, second),
        change(Timestamp::from_secs(70), "a", first, second),
        change(Timestamp::from_secs(90), "a", second, first),
    ];

    let text =
        visible_text(&shown_to(PageViewer::Reader, &checked(Vec::new()), &events, history_page));
    let addresses = "problems 1970-01-01 00:01 UTC 203.0.113.1 10 seconds so far a.example.org \
                     1970-01-01 00:00 UTC 203.0.113.2 used for 50 seconds 2 hostnames";
    assert!(text.contains(addresses), "{text}");
    assert!(
        text.contains("203.0.113.1 used for 30 seconds (replaced 198.51.100.9 ) 2 hostnames"),
        "{text}"
    );
    assert_eq!(text.matches("used for").count(), 2, "{text}");
    assert!(text.contains("Changed c 198.51.100.9 → 192.168.1.5 c.example.org"), "{text}");
}

#[test]
fn the_history_lists_the_latest_hundred_entries() {
    let event = |number: u64| {
        HistoryEvent::new(
            Timestamp::from_secs(number),
            None,
            HistoryEventDetails::Config { cause: format!("#{number}.") },
        )
    };
    let events: Vec<_> = (1..=101).map(event).collect();

    let page = shown_to(PageViewer::Reader, &checked(Vec::new()), &events, history_page);
    assert_eq!(["#101.", "#2.", "#1."].map(|cause| page.contains(cause)), [true, true, false]);
}

#[test]
fn an_address_ends_when_only_new_names_get_another_one() {
    let created = |at, name: &str, to: &str| {
        HistoryEvent::new(
            at,
            subject(name),
            HistoryEventDetails::Changed { from: Some(Vec::new()), to: vec![to.into()] },
        )
    };
    let events = [
        created(Timestamp::from_secs(10), "old", "203.0.113.1"),
        created(Timestamp::from_secs(40), "new", "203.0.113.2"),
    ];

    let status = checked(vec![up_to_date("new")]);
    let text = visible_text(&shown_to(PageViewer::Reader, &status, &events, history_page));
    assert!(
        text.contains("203.0.113.2 60 seconds so far")
            && text.contains("203.0.113.1 used for 30 seconds"),
        "{text}"
    );
}

#[test]
fn a_partly_paused_name_is_not_up_to_date_and_a_task_counts_as_its_last_change() {
    let mut paused = RecordStatus { state: RecordState::Paused, ..up_to_date("a") };
    paused.record.rtype = "AAAA".into();
    let mut status = DaemonStatus {
        at: Timestamp::from_secs(100),
        ..checked(vec![
            RecordStatus { changed: Some(Timestamp::from_secs(10)), ..up_to_date("a") },
            paused,
        ])
    };
    let details = HistoryEventDetails::Changed { from: None, to: vec!["203.0.113.7".into()] };
    status.add_earlier_changes(&[HistoryEvent::new(
        Timestamp::from_secs(95),
        subject("a"),
        details,
    )]);

    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("203.0.113.7 paused Partly paused 5 seconds ago"), "{text}");
}

#[test]
fn the_events_are_limited_and_include_those_of_other_processes() {
    let event = |at| HistoryEvent::new(at, None, HistoryEventDetails::ConfigRight);
    let times = |recent: &RecentEvents| {
        recent.read().iter().map(|event| event.at.as_secs()).collect::<Vec<_>>()
    };

    // More events are kept if the timeline needs them.
    for (pause, kept) in [(86_400, 1_000), (1_296, 2_001), (1, 10_000)] {
        let all: Vec<u64> = (0..10_100).map(|number| number * pause).collect();
        let recent = RecentEvents::default();
        for at in &all {
            recent.add(&event(Timestamp::from_secs(*at)));
        }
        assert_eq!(times(&recent), all[all.len() - kept..]);
    }

    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut history = dynflare_report::history::History::open(folder.path());
    let recent = RecentEvents::new(Some(folder.path().to_owned()));
    for at in [1, 2] {
        assert!(history.extend([event(Timestamp::from_secs(at))]).is_none());
        assert_eq!(times(&recent), (1..=at).collect::<Vec<_>>());
    }

    // This one could not be saved.
    recent.add(&event(Timestamp::from_secs(3)));
    assert_eq!(times(&recent), [1, 2, 3]);
}

#[test]
fn hostnames_that_are_left_alone_share_a_line_and_are_not_called_up_to_date() {
    let alias = |name| RecordStatus {
        state: RecordState::LeftAlone,
        left_alone: Some("alias of tunnel.example.net".to_owned()),
        ..up_to_date(name)
    };

    let page = shown(&checked(vec![up_to_date("a"), alias("b"), alias("c")]), &[]);
    assert!(page.contains("<title>Up to date · "), "no update is pending: {page}");

    let text = visible_text(&page);
    assert!(
        text.contains("2 hostnames left alone at cloudflare: alias of tunnel.example.net"),
        "{text}"
    );
    assert_eq!(text.matches("Up to date").count(), 1, "{text}");
}
