//! Tests of the status page: what it shows in each state, and that it escapes external text.

use super::*;
use dynflare_core::saved_state::RecordWarning;
use dynflare_report::history_event::{HistoryEventDetails, RecordIdentity, StoredBallot};
use dynflare_report::status::{AddressStatus, RecordStatus, RoundStatus};

/// A text that would run a script if it were not escaped. The tests use it for every external text.
const HOSTILE: &str = "\"'><script>alert(1)</script><img src=x onerror=alert(2)>&lt;\u{202e}\u{1b}[2J";

/// The status after a successful check.
fn checked(records: Vec<RecordStatus>) -> DaemonStatus {
    let round = RoundStatus { at: 90, fine: true, ..RoundStatus::default() };
    DaemonStatus { round: Some(round), healthy_until: 200, records, ..DaemonStatus::default() }
}

fn subject(name: &str) -> RecordIdentity {
    RecordIdentity { account: "cloudflare".into(), name: format!("{name}.example.org"), rtype: "A".into() }
}

fn up_to_date(name: &str) -> RecordStatus {
    RecordStatus {
        record: subject(name),
        values: Some(vec!["203.0.113.7".into()]),
        state: "unchanged".into(),
        right: true,
        ..RecordStatus::default()
    }
}

fn failing(name: &str) -> RecordStatus {
    let cause = Some("the API token was rejected".to_owned());
    let hint = Some("create a token: https://dash.example.org/tokens".to_owned());
    RecordStatus { right: false, state: "failed".into(), since: 40, cause, hint, ..up_to_date(name) }
}

fn warned(differs: bool) -> RecordStatus {
    let warning =
        RecordWarning { cause: "the proxy is off".into(), hint: Some("turn it on".into()), differs };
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
        state: hostile(),
        cause: Some(hostile()),
        hint: Some(hostile()),
        confirmation: Some(dynflare_report::status::Confirmation {
            state: "partly".into(),
            why: Some(hostile()),
            ..Default::default()
        }),
        ..RecordStatus::default()
    });
    status.addresses.push(AddressStatus {
        family: 4,
        uplink: Some(hostile()),
        verdict: hostile(),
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
    let event = [change, HistoryEventDetails::Refused { cause: hostile() }];
    let event = event.map(|details| HistoryEvent {
        at: 5,
        record: Some(record.clone()),
        details,
        ballots: Vec::new(),
    });
    (status, event.to_vec())
}

fn shown(status: &DaemonStatus, events: &[HistoryEvent]) -> String {
    document(PageContent { status, events, now: 100, clock: &TimeFormatter::utc() }, None)
}

#[test]
fn escapes_external_text_everywhere() {
    let (status, events) = hostile();
    let page = shown(&status, &events);
    let markup = page.replace(STYLE, "").replace(SCRIPT, "");
    assert_eq!(markup.matches("<script").count(), 1, "only the script of the page");
    for forbidden in ["<img", "onerror=alert(2)>", "alert(1)</", "\u{202e}", "\u{1b}", "\"'>"] {
        assert!(!markup.contains(forbidden), "{forbidden:?} in {markup}");
    }
    assert!(
        markup.matches("&lt;script&gt;alert(1)&lt;/script&gt;").count() > 12,
        "the text is not shown: {markup}"
    );
    assert!(markup.contains("&amp;lt;"), "entities are escaped");
}

#[test]
fn the_policy_allows_only_the_embedded_style_and_script() {
    let hash = |text: &str| base64::encode_string(digest::digest(&digest::SHA256, text.as_bytes()).as_ref());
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
fn visible_text(page: &str) -> String {
    let (_, body) = page.split_once("<body>").expect("a body");
    let body = body.split("<script>").next().unwrap_or_default();
    let pieces = body.split('<').map(|piece| piece.split_once('>').map_or(piece, |(_, text)| text));
    pieces.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

#[test]
fn says_first_whether_all_records_are_up_to_date() {
    for (records, title, sentence) in [
        (vec![up_to_date("a")], "Up to date", "The name is up to date"),
        (vec![up_to_date("a"), up_to_date("b")], "Up to date", "All 2 names are up to date"),
        (vec![up_to_date("a"), failing("b")], "1 problem", "1 of 2 names is not up to date 1 problem"),
        (vec![failing("a")], "1 problem", "The name is not up to date 1 problem"),
    ] {
        let page = shown(&checked(records), &[]);
        assert!(page.contains(&format!("<title>{title} · Dynflare</title>")), "{page}");
        let text = visible_text(&page);
        assert!(text.contains(sentence), "{text}");
    }
}

/// The headline, with the colour of its icon.
fn headline(page: &str) -> (String, String) {
    let (_, rest) = page.split_once("<p class=\"state ").expect("a headline");
    let (colour, rest) = rest.split_once("\">").expect("a class");
    let (headline, _) = rest.split_once("</p>").expect("an end");
    (colour.to_owned(), headline.rsplit('>').next().unwrap_or_default().to_owned())
}

#[test]
fn the_headline_never_contradicts_a_record_or_a_problem() {
    let with_state = |state: &str, right| RecordStatus { state: state.into(), right, ..up_to_date("a") };
    let outdated = RecordStatus { state: "left-over".into(), ..failing("a") };
    let unanswered = RecordStatus { unanswered: Some(90), ..up_to_date("a") };
    let skipped = RecordStatus { values: Some(Vec::new()), ..with_state("absent", true) };
    let records = [
        (up_to_date("a"), "All 2 names are up to date", "Up to date"),
        (skipped, "The name is up to date", "Skipped (no address)"),
        (with_state("absent", true), "1 of 2 names has lost its address", "Address is gone"),
        (with_state("grace", true), "1 of 2 names has lost its address", "Will be deleted"),
        (with_state("new", false), "1 of 2 names is not up to date", "Not checked yet"),
        (with_state("pending", false), "1 of 2 names is not up to date", "Waiting for another replica"),
        (unanswered, "1 of 2 names is not up to date", "Waiting for the provider"),
        (outdated, "1 of 2 names is not up to date", "Outdated"),
        (failing("a"), "1 of 2 names is not up to date", "Failing"),
        (warned(true), "1 of 2 names is not up to date", "Not up to date"),
    ];
    for (record, expected, state) in records {
        let status = checked(vec![record.clone(), up_to_date("b")]);
        let page = shown(&status, &[]);
        let (colour, text) = headline(&page);
        assert_eq!(text, expected);
        assert!(visible_text(&page).contains(state), "{state}: {page}");
        assert_eq!(colour == "good", expected.ends_with("up to date") && !expected.contains("not"), "{text}");
        assert_eq!(colour == "bad", visible_text(&page).contains("Problems"), "{text}");

        // A problem of the daemon is the headline, unless records fail as well.
        let address = AddressStatus { family: 4, verdict: "none".into(), ..AddressStatus::default() };
        let lease =
            dynflare_report::status::LeaseStatus { cause: Some("no answer".into()), ..Default::default() };
        for (status, problem) in [
            (
                DaemonStatus { config_mistake: Some("line 3".into()), ..status.clone() },
                "The new configuration is invalid",
            ),
            (DaemonStatus { addresses: vec![address], ..status.clone() }, "No public address"),
            (DaemonStatus { lease: Some(lease), ..status.clone() }, "This replica cannot update the records"),
            (
                DaemonStatus { healthy_until: 95, ..status.clone() },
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
    let problem = "Problems 2 records at cloudflare: a.example.org A and b.example.org A \
                   The API token was rejected Solution: create a token: https://dash.example.org/tokens \
                   Started 60 s ago";
    let text = visible_text(&page);
    assert!(text.contains(problem), "{text}");
    assert!(page.contains("<a href=\"https://dash.example.org/tokens\">"), "{page}");
}

#[test]
fn the_reply_of_a_provider_is_plain_text() {
    let reply = "<b>Locked</b>\") see `billing` at https://elsewhere.example/pay";
    let cause = Some(format!("`token` was rejected (HTTP 403 \"{reply}\"); see https://example.org/help"));
    let page = shown(&checked(vec![RecordStatus { cause, ..failing("a") }]), &[]);
    let expected = "<code>token</code> was rejected (HTTP 403 &quot;&lt;b&gt;Locked&lt;/b&gt;&quot;) see `billing` at \
                    https://elsewhere.example/pay&quot;); see <a href=\"https://example.org/help\">";
    assert!(page.contains(expected), "{page}");
    assert_eq!(prose("write `a = \"b\"`").into_string(), "write <code>a = &quot;b&quot;</code>");
}

#[test]
fn a_warning_is_shown_with_its_solution_and_is_never_green() {
    let page = shown(&checked(vec![RecordStatus { proxied: true, ..warned(false) }]), &[]);
    assert_eq!(headline(&page), ("bad".to_owned(), "Updated with a warning".to_owned()));
    let text = visible_text(&page);
    assert!(text.contains("a.example.org A at cloudflare The proxy is off Solution: turn it on"), "{text}");
    assert!(text.contains("203.0.113.7 proxied"), "{text}");
}

#[test]
fn a_check_or_an_attempt_that_is_due_is_in_progress() {
    let next = |at| Some(dynflare_report::status::NextRound { at, cause: "retry".into() });
    for (at, check, attempt) in
        [(100, "checking now", "trying again now"), (105, "next in 5 s", "next attempt in 5 s")]
    {
        let record = RecordStatus { next_try: Some(at), ..failing("a") };
        let text = visible_text(&shown(&DaemonStatus { next: next(at), ..checked(vec![record]) }, &[]));
        assert!(text.contains(&format!("Last check 10 s ago , {check}")), "{text}");
        assert!(text.contains(&format!("Started 60 s ago , {attempt}")), "{text}");
    }
}

#[test]
fn an_outdated_check_is_a_problem() {
    let status = DaemonStatus { healthy_until: 95, ..checked(vec![up_to_date("a")]) };
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("The records have not been checked recently 1 problem"), "{text}");
    assert!(!text.to_lowercase().contains("healthy"), "{text}");
}

#[test]
fn before_the_first_check_the_page_shows_no_errors_and_no_tables() {
    let record = RecordStatus { state: "new".into(), right: false, ..up_to_date("a") };
    let status = DaemonStatus { round: None, in_round: true, ..checked(vec![record]) };
    let page = shown(&status, &[]);
    let text = visible_text(&page);
    assert!(text.contains("Dynflare is starting Checking the public address"), "{text}");
    assert!(text.contains("Then it updates a.example.org A."), "{text}");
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
        verdict: "agreed".into(),
        ..AddressStatus::default()
    };
    let v6 = AddressStatus {
        family: 6,
        verdict: "unknown".into(),
        ballots: (0..14).map(failure).collect(),
        ..AddressStatus::default()
    };
    let mut skipped = RecordStatus { state: "absent".into(), values: Some(Vec::new()), ..up_to_date("a") };
    skipped.record.rtype = "AAAA".into();
    let mut status = checked(vec![up_to_date("a"), skipped]);
    status.addresses = vec![v4, v6];
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("IPv4 203.0.113.7 No IPv6 on this connection The name is up to date"), "{text}");
    assert!(!text.contains("AAAA"), "{text}");
    assert!(!text.contains("service-1") && !text.contains("problem"), "{text}");

    // The same answers are a problem if a record needs the address.
    "not-agreed".clone_into(&mut status.records[1].state);
    (status.records[1].right, status.records[1].cause) =
        (false, Some("no service returned an address".into()));
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("1 problem") && text.contains("service-1"), "{text}");
}

#[test]
fn a_machine_without_any_address_has_a_problem() {
    let address = |family| AddressStatus { family, verdict: "unknown".into(), ..AddressStatus::default() };
    let skipped = RecordStatus { state: "absent".into(), values: Some(Vec::new()), ..up_to_date("a") };
    let status = DaemonStatus { addresses: vec![address(4), address(6)], ..checked(vec![skipped]) };
    let text = visible_text(&shown(&status, &[]));
    assert!(text.contains("1 problem") && text.contains("Problems No public address"), "{text}");
}

#[test]
fn a_change_of_several_records_is_one_entry() {
    let change = |at, name: &str, from: &str, to: &str| HistoryEvent {
        at,
        record: Some(subject(name)),
        details: HistoryEventDetails::Changed { from: Some(vec![from.into()]), to: vec![to.into()] },
        ballots: Vec::new(),
    };
    let (old, new) = ("203.0.113.7", "198.51.100.9");
    let events = [
        change(10, "a", old, new),
        change(10, "b", old, new),
        change(12, "c", old, new),
        change(50, "a", new, old),
        change(80, "a", old, new),
        HistoryEvent {
            details: HistoryEventDetails::Changed { from: Some(Vec::new()), to: vec![new.into()] },
            ..change(85, "d", old, new)
        },
    ];
    let text = visible_text(&shown(&checked(vec![up_to_date("a")]), &events));
    let entries = "1970-01-01 00:01 Set to 198.51.100.9 d.example.org A \
                   1970-01-01 00:01 203.0.113.7 changed to 198.51.100.9 a.example.org A \
                   1970-01-01 00:00 198.51.100.9 changed to 203.0.113.7 a.example.org A, stayed for 30 s \
                   1970-01-01 00:00 203.0.113.7 changed to 198.51.100.9 3 records, stayed for 40 s";
    assert!(text.contains(entries), "{text}");
    assert!(text.contains("Last change 15 s ago"), "{text}");
}

#[test]
fn keeps_a_limited_number_of_events_and_adds_the_history_without_duplicates() {
    let recent = RecentEvents::default();
    let event = |at| HistoryEvent {
        at,
        record: None,
        details: HistoryEventDetails::ConfigRight,
        ballots: Vec::new(),
    };
    (0..600).for_each(|at| recent.add(&event(at)));
    let events = recent.to_vec();
    assert_eq!(
        (events.len(), events.first().map(|one| one.at), events.last().map(|one| one.at)),
        (500, Some(100), Some(599))
    );
    let folder = std::env::temp_dir().join(format!("dfl-chronicle-{}", std::process::id()));
    let mut history = dynflare_report::history::History::open(&folder);
    let recent = RecentEvents::default();
    for at in [1, 2, 3] {
        assert!(history.append(&event(at)).is_none());
    }
    // The third event was added before the files were read, and the fourth is not in the files.
    recent.add(&event(3));
    recent.add(&event(4));
    recent.load_history(&folder);
    let events: Vec<u64> = recent.to_vec().iter().map(|event| event.at).collect();
    assert_eq!(events, [1, 2, 3, 4]);
    std::fs::remove_dir_all(&folder).expect("the directory can be removed");
}
