//! Example data for the status page, and a server that shows it.

use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{OpenProblem, ProblemKey, ProblemStage, RefusalReason};
use dynflare_core::fault::FaultClass;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::http_server::listen::HttpServer;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, StoredBallot};
use dynflare_report::status::{
    AddressStatus, AddressVerdict, Confirmation, ConfirmationState, DaemonCounters, DaemonStatus,
    DetectionSummary, FailureImpact, NextRound, ProblemStatus, RecordState, RecordStatus,
    RoundStatus, TriggerStatus,
};
use dynflare_web_pages::page::RecentEvents;
use dynflare_web_pages::status_server::status_pages::{self, StatusPageData};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

pub(crate) fn now() -> Timestamp {
    dynflare_engine::now()
}

const HOUR: u64 = 3600;
const DAY: u64 = 24 * HOUR;

fn subject(name: &str, rtype: &str) -> RecordIdentity {
    RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: rtype.into() }
}

fn record(name: &str, rtype: &str, value: &str, now: Timestamp) -> RecordStatus {
    RecordStatus {
        record: subject(name, rtype),
        zone: Some("example.org".into()),
        values: Some(vec![value.into()]),
        state: RecordState::Unchanged,
        right: true,
        since: now.minus(Duration::from_hours(9 * 24)),
        changed: Some(now.minus(Duration::from_hours(7)).minus(Duration::from_secs(700))),
        confirmation: Some(Confirmation {
            servers: 4,
            right: 4,
            took_ms: Some(812),
            state: ConfirmationState::Confirmed,
            why: None,
        }),
        ..RecordStatus::default()
    }
}

fn said(source: &str, operator: &str, said: &str, took_ms: u64) -> StoredBallot {
    let family = if said.contains(':') { 6 } else { 4 };
    StoredBallot {
        source: source.into(),
        operator: operator.into(),
        family,
        said: said.into(),
        took_ms: Some(took_ms),
    }
}

/// Detections every five minutes. Most of them are fast.
fn recent(now: Timestamp, base: u64, missed: &[u64]) -> Vec<DetectionSummary> {
    let took = |number: u64| base + number * 37 % 61 + if number % 23 == 5 { base * 6 } else { 0 };
    (0..96)
        .map(|number| DetectionSummary {
            at: now.minus(Duration::from_secs((96 - number) * 300)),
            took_ms: if missed.contains(&number) { 12_000 } else { took(number) },
            agreed: !missed.contains(&number),
        })
        .collect()
}

fn address(family: u8, address: &str, now: Timestamp) -> AddressStatus {
    AddressStatus {
        family,
        address: address.parse::<IpAddr>().ok(),
        since: Some(now.minus(Duration::from_hours(7)).minus(Duration::from_secs(702))),
        agreed_at: Some(now.minus(Duration::from_secs(42))),
        verdict: AddressVerdict::Agreed,
        panel: 5,
        quorum: 3,
        ..AddressStatus::default()
    }
}

/// A typical status: a few records, two address families, one differing source and one failure.
pub(crate) fn ordinary(now: Timestamp) -> DaemonStatus {
    let v4 = AddressStatus {
        ballots: vec![
            said("ipify", "ipify", "203.0.113.77", 61),
            said("akamai", "Akamai", "203.0.113.77", 48),
            said("icanhazip", "Cloudflare", "198.51.100.9", 74),
            said("mullvad", "Mullvad", "203.0.113.77", 112),
            said("hetzner", "Hetzner", "no response within 3 s", 96),
        ],
        recent: [
            recent(now, 90, &[40]),
            vec![DetectionSummary {
                at: now.minus(Duration::from_secs(42)),
                took_ms: 114,
                agreed: true,
            }],
        ]
        .concat(),
        ..address(4, "203.0.113.77", now)
    };
    let v6 = AddressStatus {
        ballots: vec![
            said("ipify", "ipify", "2001:db8:77:1:21f:5bff:fe3c:9d02", 38),
            said("akamai", "Akamai", "2001:db8:77:1:21f:5bff:fe3c:9d02", 52),
            said("dns:o-o.myaddr.l.google.com", "Google", "2001:db8:77:1:21f:5bff:fe3c:9d02", 31),
        ],
        recent: [
            recent(now, 45, &[]),
            vec![DetectionSummary {
                at: now.minus(Duration::from_secs(42)),
                took_ms: 54,
                agreed: true,
            }],
        ]
        .concat(),
        ..address(6, "2001:db8:77:1:21f:5bff:fe3c:9d02", now)
    };
    let mut counters = DaemonCounters {
        rounds: 2_611,
        rounds_failed: 4,
        changes: 6,
        notifications: [7, 0],
        ..DaemonCounters::default()
    };
    for (source, counts) in [
        ("akamai", [2_540, 3, 0]),
        ("dns:o-o.myaddr.l.google.com", [811, 0, 0]),
        ("hetzner", [1_902, 41, 0]),
        ("icanhazip", [2_120, 0, 18]),
        ("ipify", [2_433, 9, 0]),
        ("mullvad", [1_377, 2, 0]),
    ] {
        counters.sources.insert(source.into(), counts);
    }
    counters.requests.insert("cloudflare".into(), 1_240);
    counters.failures.insert("unavailable".into(), 4);
    let trigger = |name: &str, fired: u64| TriggerStatus {
        name: name.into(),
        watching: true,
        fired,
        last: (fired > 0)
            .then_some(now.minus(Duration::from_hours(7)).minus(Duration::from_secs(705))),
        ..TriggerStatus::default()
    };
    let blind = TriggerStatus {
        name: "router".into(),
        why: Some("the router does not announce changes".into()),
        ..TriggerStatus::default()
    };
    DaemonStatus {
        version: "0.1.0".into(),
        pid: 4711,
        started: now.minus(Duration::from_hours(9 * 24)).minus(Duration::from_hours(3)),
        at: now.minus(Duration::from_secs(1)),
        interval: Some(300),
        sentinel_interval: Some(30),
        fine: Some(now.minus(Duration::from_secs(42))),
        healthy_until: now.plus(Duration::from_mins(15)),
        round: Some(RoundStatus {
            at: now.minus(Duration::from_secs(42)),
            took_ms: 131,
            cause: "schedule".into(),
            fine: true,
        }),
        next: Some(NextRound { at: now.plus(Duration::from_secs(258)), cause: "schedule".into() }),
        addresses: vec![v4, v6],
        records: vec![
            record("home.example.org", "A", "203.0.113.77", now),
            record("home.example.org", "AAAA", "2001:db8:77:1:21f:5bff:fe3c:9d02", now),
            RecordStatus {
                confirmation: Some(Confirmation::by_api()),
                proxied: true,
                ..record("www.example.org", "A", "203.0.113.77", now)
            },
            record("nas.example.org", "AAAA", "2001:db8:77:1::1234", now),
        ],
        triggers: vec![
            trigger("interfaces", 3),
            trigger("resume", 0),
            blind,
            trigger("sentinel", 1),
        ],
        counters,
        ..DaemonStatus::default()
    }
}

/// The same status with three kinds of problems.
pub(crate) fn troubled(now: Timestamp) -> DaemonStatus {
    let mut status = one_failing(now);
    status.records[3] = wrong(
        status.records[3].clone(),
        now,
        RecordState::Refused,
        "the name has 3 values, and none is marked as managed: 2001:db8:1::1, 2001:db8:2::1 and \
         2001:db8:3::1",
        "add `dynflare` to the comment of the record to update, or delete all others",
    );
    status.records[3].problem_keys =
        vec![ProblemKey::Refusal { reason: RefusalReason::OtherValues }];
    status.config_mistake =
        Some("dynflare.toml:12: unknown key `pannel`; did you mean `panel`?".to_owned());
    status.healthy_until = now.minus(Duration::from_mins(1));
    status.fine = Some(now.minus(Duration::from_mins(25)));
    let v6 = &mut status.addresses[1];
    v6.verdict = AddressVerdict::Split;
    v6.agreed_at = Some(now.minus(Duration::from_mins(25)));
    v6.ballots = vec![
        said("ipify", "ipify", "2001:db8:77:1:21f:5bff:fe3c:9d02", 38),
        said("akamai", "Akamai", "2001:db8:99::7", 52),
        said("icanhazip", "Cloudflare", "2001:db8:99::7", 44),
        said("mullvad", "Mullvad", "2001:db8:77:1:21f:5bff:fe3c:9d02", 61),
        said(
            "hetzner",
            "Hetzner",
            "HTTP 503 \"<html><head><title>Service Unavailable</title>\"",
            49,
        ),
    ];
    v6.recent.extend((0..5).map(|number| DetectionSummary {
        at: now.minus(Duration::from_mins(25)).plus(Duration::from_secs(number * 300)),
        took_ms: 12_000,
        agreed: false,
    }));
    status
}

fn wrong(
    mut record: RecordStatus,
    now: Timestamp,
    state: RecordState,
    cause: &str,
    hint: &str,
) -> RecordStatus {
    record.right = false;
    record.since = now.minus(Duration::from_mins(25));
    record.state = state;
    (record.cause, record.hint) = (Some(cause.into()), Some(hint.into()));
    record
}

/// One record whose provider rejects the token.
pub(crate) fn one_failing(now: Timestamp) -> DaemonStatus {
    let mut status = ordinary(now);
    let refused = "the API token was rejected (HTTP 403, 9109 \"Invalid access token\")";
    let permit = "create a token with Zone.DNS:Edit for example.org: \
                  https://dash.cloudflare.com/profile/api-tokens";
    let failed = wrong(status.records[2].clone(), now, RecordState::Failed, refused, permit);
    let impact = Some(FailureImpact::RightAddress);
    status.records[2] = RecordStatus {
        failures: 3,
        next_try: Some(now.plus(Duration::from_mins(9))),
        impact,
        ..failed
    };

    let key = ProblemKey::Fault { account: "cloudflare".into(), class: FaultClass::Denied };
    let mut problem = OpenProblem::default();
    problem.since = status.records[2].since;
    problem.last_seen = now.minus(Duration::from_secs(42));
    problem.text.cause = refused.into();
    problem.stage = ProblemStage::Reported;
    status.records[2].problem_keys = vec![key.clone()];
    status.open_problems = vec![ProblemStatus { key, problem }];
    status
}

/// A connection without IPv6: no service can be reached, and the records for it are skipped.
pub(crate) fn without_ipv6(now: Timestamp) -> DaemonStatus {
    let mut status = ordinary(now);
    let v6 = &mut status.addresses[1];
    (v6.address, v6.since, v6.agreed_at) = (None, None, None);
    v6.verdict = AddressVerdict::Unknown;
    let failed = |number: usize| {
        let service = format!("service-{number}.example.org");
        said(&service, &service, &format!("no IPv6 route to {service}:443"), 0)
    };
    v6.ballots = (0..14).map(failed).collect();
    v6.recent.iter_mut().for_each(|detection| detection.agreed = false);
    for record in status.records.iter_mut().filter(|record| record.record.rtype == "AAAA") {
        record.state = RecordState::Absent;
        (record.values, record.changed, record.confirmation) = (Some(Vec::new()), None, None);
    }
    status
}

/// The connection has lost its IPv6 address a short time ago.
pub(crate) fn with_lost_ipv6(now: Timestamp) -> DaemonStatus {
    let mut status = without_ipv6(now);
    let before = ordinary(now);
    for (record, before) in status.records.iter_mut().zip(before.records) {
        (record.values, record.changed) = (before.values, before.changed);
    }
    status
}

/// The first seconds of a daemon without history.
pub(crate) fn starting(now: Timestamp) -> DaemonStatus {
    let mut status = ordinary(now);
    let records = status.records.into_iter().map(|record| RecordStatus {
        record: record.record,
        state: RecordState::New,
        since: now.minus(Duration::from_secs(2)),
        ..RecordStatus::default()
    });
    status.records = records.collect();
    DaemonStatus {
        version: status.version,
        started: now.minus(Duration::from_secs(2)),
        at: now.minus(Duration::from_secs(2)),
        in_round: true,
        interval: Some(300),
        healthy_until: now.plus(Duration::from_mins(15)),
        records: status.records,
        ..DaemonStatus::default()
    }
}

/// Twenty records at two providers, two uplinks, and long values.
pub(crate) fn crowded(now: Timestamp) -> DaemonStatus {
    let mut status = ordinary(now);
    for (number, address) in status.addresses.clone().into_iter().enumerate() {
        status.addresses[number].uplink = Some("fibre".into());
        status.addresses.push(AddressStatus { uplink: Some("lte".into()), ..address });
    }
    status.addresses[2].address = "198.51.100.9".parse().ok();
    status.addresses[2].ballots.retain(|ballot| ballot.said == "198.51.100.9");
    status.addresses[3].verdict = AddressVerdict::NoAddress;
    for number in 1..=8 {
        let name = format!("service-{number}.example.org");
        status.records.push(record(&name, "A", "203.0.113.77", now));
        status.records.push(record(&name, "AAAA", "2001:db8:77:1:21f:5bff:fe3c:9d02", now));
    }
    let long = format!("v=spf1 ip4:203.0.113.77 {}-all", "include:_spf.example.org ".repeat(12));
    status.records[18] = record("example.org", "TXT", &long, now);
    "the-old-machine-under-the-roof-of-the-house.attic.example.org"
        .clone_into(&mut status.records[19].record.name);
    "dyndns".clone_into(&mut status.records[19].record.account);
    status
}

/// Every state that the page can show, with a name.
pub(crate) fn all_states(now: Timestamp) -> Vec<(&'static str, DaemonStatus)> {
    let invalid_config = "dynflare.toml:12: unknown key `pannel`; did you mean `panel`?";
    vec![
        ("up-to-date", ordinary(now)),
        ("one-failing", one_failing(now)),
        ("troubled", troubled(now)),
        ("no-ipv6", without_ipv6(now)),
        ("lost-ipv6", with_lost_ipv6(now)),
        ("starting", starting(now)),
        ("crowded", crowded(now)),
        (
            "invalid-config",
            DaemonStatus { config_mistake: Some(invalid_config.into()), ..ordinary(now) },
        ),
    ]
}

/// Two months of history with occasional address changes.
pub(crate) fn past(now: Timestamp) -> Vec<HistoryEvent> {
    let changed = |ago: u64, name: &str, from: &str, to: &str| {
        let record = subject(name, if to.contains(':') { "AAAA" } else { "A" });
        let from = Some(Vec::from_iter((!from.is_empty()).then(|| from.into())));
        let details = HistoryEventDetails::Changed { from, to: vec![to.into()] };
        HistoryEvent::new(now.minus(Duration::from_secs(ago)), record, details)
    };
    let v4 = ["203.0.113.5", "203.0.113.41", "203.0.113.5", "203.0.113.130", "203.0.113.77"];
    let mut news = Vec::new();
    for (number, ago) in
        [58 * DAY, 40 * DAY, 22 * DAY, 9 * DAY, 7 * HOUR + 700].into_iter().enumerate()
    {
        let from = number.checked_sub(1).map_or("", |before| v4[before]);
        news.push(changed(ago, "home.example.org", from, v4[number]));
        news.push(changed(ago - 1, "www.example.org", from, v4[number]));
    }
    news.push(changed(31 * DAY, "home.example.org", "", "2001:db8:41:1:21f:5bff:fe3c:9d02"));
    news.push(changed(
        7 * HOUR + 700,
        "home.example.org",
        "2001:db8:41:1:21f:5bff:fe3c:9d02",
        "2001:db8:77:1:21f:5bff:fe3c:9d02",
    ));
    let about = |ago: u64, details| {
        HistoryEvent::new(
            now.minus(Duration::from_secs(ago)),
            Some(subject("www.example.org", "A")),
            details,
        )
    };
    let cause = "the provider is not available (HTTP 503)".to_owned();
    news.push(about(
        3 * DAY,
        HistoryEventDetails::Failing {
            times: 3,
            since: now.minus(Duration::from_hours(3 * 24)).minus(Duration::from_mins(12)),
            cause,
            hint: None,
        },
    ));
    news.push(about(
        3 * DAY - 1_900,
        HistoryEventDetails::Recovered {
            since: now.minus(Duration::from_hours(3 * 24)).minus(Duration::from_mins(12)),
            skipped: false,
            left_alone: false,
        },
    ));
    news.sort_by_key(|one| one.at);
    news
}

/// The states of the overview's pictures, each with its name and its history.
pub(crate) fn all_months(now: Timestamp) -> Vec<(&'static str, DaemonStatus, Vec<HistoryEvent>)> {
    let change = |days: u64, first_day: u64| {
        let address = |days: u64| vec![format!("203.0.113.{}", 77 + days)];
        let from = Some(if days == first_day { Vec::new() } else { address(days + 1) });
        let details = HistoryEventDetails::Changed { from, to: address(days) };
        HistoryEvent::new(
            now.minus(Duration::from_secs(days * DAY))
                .minus(Duration::from_hours(7))
                .minus(Duration::from_secs(700)),
            Some(subject("home.example.org", "A")),
            details,
        )
    };
    let daily = (0..=35).rev().map(|days| change(days, 35)).collect();

    let mut outage = past(now);
    let alarm = HistoryEventDetails::Failing {
        times: 3,
        since: now.minus(Duration::from_hours(14 * 24)),
        cause: "the provider is not available (HTTP 503)".to_owned(),
        hint: None,
    };
    outage.push(HistoryEvent::new(
        now.minus(Duration::from_hours(14 * 24)).plus(Duration::from_mins(12)),
        Some(subject("home.example.org", "A")),
        alarm,
    ));
    let recovery = HistoryEventDetails::Recovered {
        since: now.minus(Duration::from_hours(14 * 24)),
        skipped: false,
        left_alone: false,
    };
    outage.push(HistoryEvent::new(
        now.minus(Duration::from_hours(12 * 24)),
        Some(subject("home.example.org", "A")),
        recovery,
    ));
    outage.sort_by_key(|event| event.at);

    vec![
        ("no-names", DaemonStatus { records: Vec::new(), ..without_ipv6(now) }, Vec::new()),
        ("first-day", without_ipv6(now), vec![change(0, 0)]),
        ("daily-changes", without_ipv6(now), daily),
        ("outage", one_failing(now), outage),
    ]
}

/// A server on loopback that shows a status.
pub(crate) struct Stage {
    pub(crate) server: HttpServer,
    pub(crate) status: watch::Sender<Arc<DaemonStatus>>,
}

impl Stage {
    pub(crate) fn showing(status: DaemonStatus, news: &[HistoryEvent]) -> Self {
        Self::at("127.0.0.1:0".parse().expect("an address"), status, news)
    }

    pub(crate) fn at(at: SocketAddr, status: DaemonStatus, news: &[HistoryEvent]) -> Self {
        let (status, seen) = watch::channel(Arc::new(status));
        let recent_events = Arc::new(RecentEvents::default());
        for one in news {
            recent_events.add(one);
        }
        let listener = std::net::TcpListener::bind(at).expect("the socket can be bound");
        let data = StatusPageData {
            status: seen,
            recent_events,
            allowed_hosts: status_pages::AllowedHostHeaders::default(),
            tasks: None,
        };
        let server = status_pages::serve_on_listener(listener, data).expect("the server starts");
        Self { server, status }
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}/", self.server.address())
    }
}
