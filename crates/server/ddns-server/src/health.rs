//! Serves `/healthz` and `/metrics` for `dynflare serve`, on a separate listener.
//!
//! Host names are checked as for the daemon's status pages.

use crate::acme::CertificateStatus;
use crate::database::{Database, DatabaseError};
use crate::name_server::{NameServerStats, NameServerStatsFn};
use crate::update::counters::UpdateCounters;
use crate::update::handler::{ZoneQueueStatus, ZoneWriter};
use arc_swap::ArcSwap;
use dynflare_core::name::DomainName;
use dynflare_net::http_server::host_header::is_local_host;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::metrics::{
    self, MetricFamily, MetricKind, MetricsFormat, to_sample_value,
};
use dynflare_net::http_server::{
    EventualResponse, HttpHandler, IncomingRequest, ServerResponse, header_values,
};
use dynflare_net::time::clock::unix_time;
use serde_json::{Value, json};
use std::io;
use std::sync::Arc;
use std::time::SystemTime;
use tokio::net::TcpListener;
use tokio::sync::watch;

/// The parts whose status is reported, as far as new options can replace them.
#[derive(Default)]
pub(crate) struct HealthInputs {
    pub(crate) database: Option<Arc<Database>>,
    pub(crate) name_server: Option<NameServerStatsFn>,
    pub(crate) certificate: Option<watch::Receiver<CertificateStatus>>,
}

/// The pages of all listeners.
pub(crate) struct HealthPages {
    writer: Arc<dyn ZoneWriter>,
    counters: Arc<UpdateCounters>,
    pub(crate) inputs: ArcSwap<HealthInputs>,
}

struct HealthHandler {
    pages: Arc<HealthPages>,
    /// Whether the listener is on a loopback address. It then only accepts requests to an IP
    /// address or `localhost`.
    is_loopback: bool,
}

impl HealthPages {
    pub(crate) fn new(writer: Arc<dyn ZoneWriter>, counters: Arc<UpdateCounters>) -> Self {
        Self { writer, counters, inputs: ArcSwap::default() }
    }

    /// Serves the pages at an open listener. Needs a tokio runtime.
    pub(crate) fn serve(
        self: &Arc<Self>,
        listener: std::net::TcpListener,
    ) -> io::Result<HttpServer> {
        let is_loopback = listener.local_addr()?.ip().to_canonical().is_loopback();
        let handler = Arc::new(HealthHandler { pages: Arc::clone(self), is_loopback });
        HttpServer::start(
            TcpListener::from_std(listener)?,
            None,
            HttpServerLimits::for_status_pages(),
            handler,
        )
    }

    fn page(&self, path: &str) -> ServerResponse {
        let inputs = self.inputs.load();
        let zones = self.writer.status();
        let certificate = inputs.certificate.as_ref().map(|status| status.borrow().clone());
        match path {
            "/healthz" => {
                let database_error =
                    inputs.database.as_ref().and_then(|database| database.current_error());
                let (is_healthy, details) =
                    health(&zones, certificate, database_error, SystemTime::now());
                let status = if is_healthy { 200 } else { 503 };
                ServerResponse::new(status, "application/json", format!("{details}\n"))
            }
            "/metrics" => {
                let name_server = inputs.name_server.as_ref().map(|stats| stats());
                let mut families = families(&zones, name_server.as_ref(), certificate.as_ref());
                families.extend(self.counters.read());
                let format = MetricsFormat::Prometheus;
                ServerResponse::new(200, format.media_type(), metrics::text(&families, format))
            }
            _ => ServerResponse::text(404, "not found; available paths: /healthz and /metrics"),
        }
    }
}

impl HttpHandler for HealthHandler {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        if self.is_loopback && !header_values(request.headers, "host").all(is_local_host) {
            return ServerResponse::text(421, "unknown host name: use the IP address or localhost")
                .into();
        }
        self.pages.page(request.path).into()
    }
}

/// Returns whether the server works, and a report with all problems. If a provider is down, a
/// single server is still healthy, because a restart would not help, but the report is not `fine`.
/// An instance that cannot reach its database, or that can write none of its zones, is unhealthy,
/// so that a load balancer uses the others.
fn health(
    zones: &[(DomainName, ZoneQueueStatus)],
    certificate: Option<CertificateStatus>,
    database_error: Option<DatabaseError>,
    now: SystemTime,
) -> (bool, Value) {
    let has_certificate = certificate
        .as_ref()
        .is_none_or(|status| status.valid_until.is_some_and(|expiry| expiry > now));
    let is_cut_off = !zones.is_empty() && zones.iter().all(|(_, zone)| zone.is_unreachable);
    let healthy = has_certificate && database_error.is_none() && !is_cut_off;
    let failing = certificate.and_then(|status| status.last_error);
    let is_fine =
        healthy && failing.is_none() && zones.iter().all(|(_, zone)| zone.fault.is_none());
    let zones: Vec<Value> = zones
        .iter()
        .map(|(name, status)| {
            let error = status.fault.as_ref().map(ToString::to_string);
            json!({ "zone": name.to_string(), "open": status.pending_updates, "trouble": error })
        })
        .collect();
    let details = json!({
        "healthy": healthy,
        "fine": is_fine,
        "zones": zones,
        "database": database_error.map(|error| error.to_string()),
        "certificate": failing.or_else(
            || (!has_certificate).then(|| "there is no valid certificate".to_owned())
        ),
        "version": env!("CARGO_PKG_VERSION"),
    });
    (healthy, details)
}

fn families(
    status: &[(DomainName, ZoneQueueStatus)],
    name_server: Option<&NameServerStats>,
    certificate: Option<&CertificateStatus>,
) -> Vec<MetricFamily> {
    let mut families = Vec::new();
    let mut family = |name, kind, about, labels, samples| {
        families.push(MetricFamily { name, kind, help: about, labels, samples });
    };
    let sample = |label: &dyn std::fmt::Display, value: u64| {
        (vec![label.to_string()], to_sample_value(value))
    };
    let per_zone = |value: &dyn Fn(&ZoneQueueStatus) -> u64| {
        status.iter().map(|(name, status)| sample(name, value(status))).collect()
    };
    let version = vec![sample(&env!("CARGO_PKG_VERSION"), 1)];
    family("dynflare_serve", MetricKind::Info, "The version of Dynflare.", &["version"], version);
    let pending = per_zone(&|status| status.pending_updates);
    let help = "Accepted updates that are not written to the zone yet.";
    family("dynflare_serve_open_wishes", MetricKind::Gauge, help, &["zone"], pending);
    let rounds = per_zone(&|status| status.rounds);
    let help = "Checks of a zone since the start.";
    family("dynflare_serve_rounds", MetricKind::Counter, help, &["zone"], rounds);
    let faults = per_zone(&|status| u64::from(status.fault.is_some()));
    let help = "1 if updates cannot be written to the zone.";
    family("dynflare_serve_zone_trouble", MetricKind::Gauge, help, &["zone"], faults);
    if let Some(NameServerStats { zones, counters }) = name_server {
        let serials = zones.iter().map(|zone| sample(&zone.name, u64::from(zone.serial))).collect();
        let help = "Serial number of a local zone.";
        family("dynflare_dns_zone_serial", MetricKind::Gauge, help, &["zone"], serials);
        let names = zones.iter().map(|zone| sample(&zone.name, zone.names as u64)).collect();
        let help = "Number of names with records in a local zone.";
        family("dynflare_dns_zone_names", MetricKind::Gauge, help, &["zone"], names);
        let transports = vec![
            sample(&"udp", counters.datagrams as u64),
            sample(&"tcp", counters.requests as u64),
        ];
        let help = "DNS requests since the start.";
        family("dynflare_dns_requests", MetricKind::Counter, help, &["transport"], transports);
        let limited = vec![
            sample(&"dropped", counters.dropped as u64),
            sample(&"truncated", counters.truncated as u64),
        ];
        let help = "DNS answers limited because one network sent too many requests.";
        family("dynflare_dns_limited", MetricKind::Counter, help, &["how"], limited);
    }
    if let Some(status) = certificate {
        let expiry_sample = status
            .valid_until
            .map(|at| (Vec::new(), to_sample_value(unix_time(at).as_secs())))
            .into_iter()
            .collect();
        let help = "Unix time when the active certificate expires.";
        family("dynflare_serve_certificate_expires", MetricKind::Gauge, help, &[], expiry_sample);
        let failures = vec![(Vec::new(), to_sample_value(status.failed))];
        let help = "Failed attempts to get a certificate since the start.";
        family("dynflare_serve_certificate_failures", MetricKind::Counter, help, &[], failures);
    }
    families
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_authoritative_dns::ServedZoneInfo;
    use dynflare_authoritative_dns::net::DnsCounters;
    use dynflare_core::fault::{Fault, FaultClass};
    use std::time::Duration;
    use std::time::UNIX_EPOCH;

    const DAY: Duration = Duration::from_hours(24);

    #[test]
    fn is_unhealthy_without_a_valid_certificate_but_not_if_a_provider_is_down() {
        let now = UNIX_EPOCH + 100 * DAY;
        let zone = |error| {
            let status = ZoneQueueStatus {
                pending_updates: 1,
                rounds: 1,
                is_unreachable: false,
                fault: error,
            };
            [(DomainName::parse("example.org").expect("a name"), status)]
        };
        let fault = Some(Fault::new(FaultClass::Unavailable, "no answer"));
        let certificate = |valid_until, failing: Option<&str>| {
            let last_error = failing.map(str::to_owned);
            Some(CertificateStatus { valid_until, last_error, ..CertificateStatus::default() })
        };
        let summary = |zones: &[(DomainName, ZoneQueueStatus)], certificate| {
            let (healthy, details) = health(zones, certificate, None, now);
            assert_eq!(details["healthy"], healthy);
            (healthy, details["fine"] == true, details["certificate"].as_str().map(str::to_owned))
        };
        assert_eq!(summary(&zone(None), None), (true, true, None));
        assert_eq!(summary(&zone(fault), None), (true, false, None));
        assert_eq!(summary(&zone(None), certificate(Some(now + DAY), None)), (true, true, None));
        let result = summary(&zone(None), certificate(Some(now + DAY), Some("no answer")));
        assert_eq!(result, (true, false, Some("no answer".to_owned())));
        let none = Some("there is no valid certificate".to_owned());
        for expiry in [None, Some(now - DAY), Some(now)] {
            assert_eq!(
                summary(&zone(None), certificate(expiry, None)),
                (false, false, none.clone())
            );
        }
    }

    #[test]
    fn an_instance_is_unhealthy_only_if_it_can_write_none_of_its_zones() {
        let is_healthy = |unreachable: &[bool]| {
            let zone = |is_unreachable: &bool| {
                let status = ZoneQueueStatus {
                    pending_updates: 0,
                    rounds: 1,
                    is_unreachable: *is_unreachable,
                    fault: None,
                };
                (DomainName::parse("example.org").expect("a name"), status)
            };
            health(&unreachable.iter().map(zone).collect::<Vec<_>>(), None, None, UNIX_EPOCH).0
        };
        assert!(is_healthy(&[]) && is_healthy(&[false]) && is_healthy(&[true, false]));
        assert!(!is_healthy(&[true]) && !is_healthy(&[true, true]));
    }

    #[test]
    fn the_metrics_are_written_byte_for_byte_as_released() {
        let status = |name, pending_updates, rounds, error| {
            (
                DomainName::parse(name).expect("a name"),
                ZoneQueueStatus { pending_updates, rounds, is_unreachable: false, fault: error },
            )
        };
        let fault = Some(Fault::new(FaultClass::Unavailable, "no answer"));
        let status = [status("example.net", 0, 7, None), status("example.org", 2, 3, fault)];
        let name_server = NameServerStats {
            zones: vec![ServedZoneInfo {
                name: DomainName::parse("lab.example.org").expect("a name"),
                serial: 2026,
                names: 41,
            }],
            counters: DnsCounters { datagrams: 12, requests: 3, dropped: 2, truncated: 1 },
        };
        let valid_until = Some(UNIX_EPOCH + Duration::from_hours(500_000));
        let certificate =
            CertificateStatus { valid_until, failed: 4, ..CertificateStatus::default() };
        let mut families = families(&status, Some(&name_server), Some(&certificate));
        families.extend(UpdateCounters::default().read());
        let expected =
            include_str!("health/metrics.txt").replace("VERSION", env!("CARGO_PKG_VERSION"));
        assert_eq!(metrics::text(&families, MetricsFormat::Prometheus), expected);
    }
}
