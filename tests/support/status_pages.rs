//! The status pages of a daemon, with a prepared status.

use crate::support::echo_server::{exchange, get};
use dynflare_core::Timestamp;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::http_server::listen::HttpServer;
use dynflare_report::status::{
    AddressStatus, AddressVerdict, Confirmation, DaemonCounters, DaemonStatus, NextRound,
    RecordState, RecordStatus, TriggerStatus,
};
use dynflare_web_pages::status_server::status_pages;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

pub(crate) fn now() -> Timestamp {
    dynflare_engine::now()
}

/// The status of a running daemon with one record that is up to date and one that failed.
pub(crate) fn snapshot(now: Timestamp) -> DaemonStatus {
    let record = |name: &str, right| RecordStatus {
        record: RecordIdentity {
            account: "cloudflare".into(),
            name: name.into(),
            rtype: "A".into(),
        },
        right,
        since: now.minus(Duration::from_secs(1000)),
        values: Some(vec!["203.0.113.7".into()]),
        state: if right { RecordState::Unchanged } else { RecordState::Failed },
        failures: if right { 0 } else { 3 },
        changed: right.then_some(now.minus(Duration::from_secs(1000))),
        confirmation: right.then(|| Confirmation {
            servers: 4,
            right: 4,
            ..Confirmation::default()
        }),
        ..RecordStatus::default()
    };
    let mut counters = DaemonCounters {
        rounds: 12,
        rounds_failed: 2,
        changes: 3,
        notifications: [5, 1],
        ..DaemonCounters::default()
    };
    for took in [80, 400, 12_500, 700_000] {
        counters.add_round(took);
    }
    counters.failures.insert("denied".into(), 2);
    counters.sources.insert("url:http://\"odd\"\\\n.example.org".into(), [9, 2, 1]);
    counters.requests.insert("cloudflare".into(), 40);
    DaemonStatus {
        version: "0.1.0".into(),
        pid: 4711,
        started: now.minus(Duration::from_secs(5000)),
        at: now.minus(Duration::from_secs(3)),
        interval: Some(300),
        fine: Some(now.minus(Duration::from_secs(3))),
        healthy_until: now.plus(Duration::from_mins(15)),
        next: Some(NextRound { at: now.plus(Duration::from_secs(297)), cause: "schedule".into() }),
        addresses: vec![AddressStatus {
            family: 4,
            address: "203.0.113.7".parse().ok(),
            since: Some(now.minus(Duration::from_secs(1000))),
            verdict: AddressVerdict::Agreed,
            ..AddressStatus::default()
        }],
        records: vec![record("home.example.org", true), record("www.example.org", false)],
        triggers: vec![TriggerStatus {
            name: "router".into(),
            watching: true,
            fired: 2,
            ..TriggerStatus::default()
        }],
        counters,
        ..DaemonStatus::default()
    }
}

pub(crate) struct Stage {
    pub(crate) server: HttpServer,
    pub(crate) status: watch::Sender<Arc<DaemonStatus>>,
}

/// Pages without a history, further host names or tasks.
pub(crate) fn page_data(
    status: watch::Receiver<Arc<DaemonStatus>>,
) -> status_pages::StatusPageData {
    status_pages::StatusPageData {
        status,
        recent_events: Arc::default(),
        allowed_hosts: status_pages::AllowedHostHeaders::default(),
        tasks: None,
    }
}

impl Stage {
    pub(crate) fn new(at: &str) -> Self {
        let (status, seen) = watch::channel(Arc::new(snapshot(now())));
        let listener = std::net::TcpListener::bind(at).expect("the socket can be bound");
        let server =
            status_pages::serve_on_listener(listener, page_data(seen)).expect("the server starts");
        Self { server, status }
    }

    pub(crate) async fn get(&self, path: &str, headers: &str) -> String {
        get(self.server.address(), path, headers).await
    }

    /// The response to a request with this `Host` header.
    pub(crate) async fn of_host(&self, host: &str) -> String {
        exchange(self.server.address(), format!("GET /healthz HTTP/1.1\r\n{host}\r\n").as_bytes())
            .await
    }
}
