//! Formats the daemon's status as metrics, in Prometheus' text format or in `OpenMetrics` if the client
//! accepts it.
//!
//! <https://prometheus.io/docs/instrumenting/exposition_formats/> (0.0.4) and
//! <https://prometheus.io/docs/specs/om/open_metrics_spec/> (1.0.0). The samples are computed from the status
//! for each request. A metrics registry would duplicate the same data.

use dynflare_net::http_server::metrics::{
    MetricFamily, MetricKind, MetricsFormat, Sample, head, sample, to_sample_value, write,
};
use dynflare_report::status::{AddressStatus, DaemonStatus, RecordStatus};

/// One metric.
#[derive(Clone, Copy, Debug)]
pub struct Metric {
    /// The name, without the suffix of its type.
    pub name: &'static str,
    /// The type.
    pub kind: MetricKind,
    /// The help text.
    pub help: &'static str,
    /// The label names of its samples.
    pub labels: &'static [&'static str],
    read: fn(&DaemonStatus, u64) -> Vec<Sample>,
}

impl Metric {
    /// The complete name, as used in queries.
    pub fn full_name(&self) -> String {
        self.kind.full_name(self.name)
    }

    fn family(&self, status: &DaemonStatus, now: u64) -> MetricFamily {
        let Self { name, kind, help, labels, read } = *self;
        MetricFamily { name, kind, help, labels, samples: read(status, now) }
    }
}

/// All metrics, sorted by name.
pub const METRICS: &[Metric] = &[
    Metric {
        name: "dynflare_address",
        kind: MetricKind::Info,
        help: "The last address that the sources agreed on.",
        labels: &["family", "uplink", "address"],
        read: |status, _| {
            let sample = |item: &AddressStatus| {
                Some(([address_labels(item), vec![item.address?.to_string()]].concat(), 1.0))
            };
            status.addresses.iter().filter_map(sample).collect()
        },
    },
    Metric {
        name: "dynflare_address_agreed",
        kind: MetricKind::Gauge,
        help: "1 if the sources agreed on the result of the last detection, an address or none.",
        labels: &["family", "uplink"],
        read: |status, _| {
            let agreed = |item: &AddressStatus| matches!(item.verdict.as_str(), "agreed" | "none");
            status.addresses.iter().map(|item| (address_labels(item), flag(agreed(item)))).collect()
        },
    },
    Metric {
        name: "dynflare_address_since_timestamp_seconds",
        kind: MetricKind::Gauge,
        help: "Unix time of the last address change.",
        labels: &["family", "uplink"],
        read: |status, _| {
            status
                .addresses
                .iter()
                .filter_map(|item| Some((address_labels(item), to_sample_value(item.since?))))
                .collect()
        },
    },
    Metric {
        name: "dynflare_api_requests",
        kind: MetricKind::Counter,
        help: "Requests to the provider, by account.",
        labels: &["account"],
        read: |status, _| {
            count_samples(status.counters.requests.iter().map(|(account, count)| (account, *count)))
        },
    },
    Metric {
        name: "dynflare_build",
        kind: MetricKind::Info,
        help: "The version of Dynflare.",
        labels: &["version"],
        read: |status, _| vec![(vec![status.version.clone()], 1.0)],
    },
    Metric {
        name: "dynflare_changes",
        kind: MetricKind::Counter,
        help: "Changes to records.",
        labels: &[],
        read: |status, _| single(status.counters.changes),
    },
    Metric {
        name: "dynflare_config_right",
        kind: MetricKind::Gauge,
        help: "1 if the configuration on disk is valid and in use.",
        labels: &[],
        read: |status, _| vec![(vec![], flag(status.config_mistake.is_none()))],
    },
    Metric {
        name: "dynflare_failures",
        kind: MetricKind::Counter,
        help: "Record failures by error class.",
        labels: &["class"],
        read: |status, _| {
            count_samples(status.counters.failures.iter().map(|(class, count)| (class, *count)))
        },
    },
    Metric {
        name: "dynflare_healthy",
        kind: MetricKind::Gauge,
        help: "1 if the daemon is running and its last successful check is recent.",
        labels: &[],
        read: |status, now| vec![(vec![], flag(status.health(now).is_ok()))],
    },
    Metric {
        name: "dynflare_last_fine_round_timestamp_seconds",
        kind: MetricKind::Gauge,
        help: "Unix time of the last successful check.",
        labels: &[],
        read: |status, _| status.fine.map(|at| (vec![], to_sample_value(at))).into_iter().collect(),
    },
    Metric {
        name: "dynflare_last_turn_timestamp_seconds",
        kind: MetricKind::Gauge,
        help: "Unix time when the daemon was last active.",
        labels: &[],
        read: |status, _| single(status.at),
    },
    Metric {
        name: "dynflare_lease_held",
        kind: MetricKind::Gauge,
        help: "1 if this replica writes the records, 0 if another one does.",
        labels: &["lease"],
        read: |status, _| {
            let lease = status.lease.iter();
            lease.map(|lease| (vec![lease.name.clone()], flag(lease.role == "writer"))).collect()
        },
    },
    Metric {
        name: "dynflare_next_round_timestamp_seconds",
        kind: MetricKind::Gauge,
        help: "Unix time of the next planned check.",
        labels: &[],
        read: |status, _| status.next.iter().map(|next| (vec![], to_sample_value(next.at))).collect(),
    },
    Metric {
        name: "dynflare_notifications_failed",
        kind: MetricKind::Counter,
        help: "Notifications that could not be sent.",
        labels: &[],
        read: |status, _| single(status.counters.notifications[1]),
    },
    Metric {
        name: "dynflare_notifications_sent",
        kind: MetricKind::Counter,
        help: "Notifications that were sent.",
        labels: &[],
        read: |status, _| single(status.counters.notifications[0]),
    },
    Metric {
        name: "dynflare_record_changed_timestamp_seconds",
        kind: MetricKind::Gauge,
        help: "Unix time of the record's last change.",
        labels: RECORD,
        read: |status, _| {
            status
                .records
                .iter()
                .filter_map(|item| Some((record_labels(item), to_sample_value(item.changed?))))
                .collect()
        },
    },
    Metric {
        name: "dynflare_record_confirmed",
        kind: MetricKind::Gauge,
        help: "1 if all authoritative servers returned the expected values when last queried.",
        labels: RECORD,
        read: |status, _| {
            let is_checked = |record: &&RecordStatus| {
                record.confirmation.as_ref().is_some_and(|confirmation| confirmation.servers > 0)
            };
            let is_confirmed = |record: &RecordStatus| {
                record
                    .confirmation
                    .as_ref()
                    .is_some_and(|confirmation| confirmation.right == confirmation.servers)
            };
            let records = status.records.iter().filter(is_checked);
            records.map(|record| (record_labels(record), flag(is_confirmed(record)))).collect()
        },
    },
    Metric {
        name: "dynflare_record_failures_in_a_row",
        kind: MetricKind::Gauge,
        help: "Failures since the record was last up to date.",
        labels: RECORD,
        read: |status, _| {
            status.records.iter().map(|item| (record_labels(item), f64::from(item.failures))).collect()
        },
    },
    Metric {
        name: "dynflare_record_right",
        kind: MetricKind::Gauge,
        help: "1 if the record is up to date; missing while it is paused.",
        labels: RECORD,
        read: |status, _| {
            let active = status.records.iter().filter(|item| item.state != dynflare_report::status::PAUSED);
            active.map(|item| (record_labels(item), flag(item.right))).collect()
        },
    },
    Metric {
        name: "dynflare_round_duration_seconds",
        kind: MetricKind::Histogram,
        help: "Duration of checks.",
        labels: &[],
        read: |_, _| Vec::new(),
    },
    Metric {
        name: "dynflare_rounds",
        kind: MetricKind::Counter,
        help: "Completed checks.",
        labels: &[],
        read: |status, _| single(status.counters.rounds),
    },
    Metric {
        name: "dynflare_rounds_failed",
        kind: MetricKind::Counter,
        help: "Completed checks with errors.",
        labels: &[],
        read: |status, _| single(status.counters.rounds_failed),
    },
    Metric {
        name: "dynflare_source_answers",
        kind: MetricKind::Counter,
        help: "Answers from the source.",
        labels: &["source"],
        read: |status, _| source_samples(status, 0),
    },
    Metric {
        name: "dynflare_source_dissents",
        kind: MetricKind::Counter,
        help: "Answers from the source that differ from the accepted result.",
        labels: &["source"],
        read: |status, _| source_samples(status, 2),
    },
    Metric {
        name: "dynflare_source_failures",
        kind: MetricKind::Counter,
        help: "Failed requests to the source.",
        labels: &["source"],
        read: |status, _| source_samples(status, 1),
    },
    Metric {
        name: "dynflare_start_timestamp_seconds",
        kind: MetricKind::Gauge,
        help: "Unix time when the daemon started.",
        labels: &[],
        read: |status, _| single(status.started),
    },
    Metric {
        name: "dynflare_trigger_fired",
        kind: MetricKind::Counter,
        help: "Number of times the trigger has fired.",
        labels: &["trigger"],
        read: |status, _| count_samples(status.triggers.iter().map(|item| (&item.name, item.fired))),
    },
    Metric {
        name: "dynflare_trigger_watching",
        kind: MetricKind::Gauge,
        help: "1 if the trigger is active.",
        labels: &["trigger"],
        read: |status, _| {
            status.triggers.iter().map(|item| (vec![item.name.clone()], flag(item.watching))).collect()
        },
    },
];

const RECORD: &[&str] = &["account", "name", "type"];

fn record_labels(item: &RecordStatus) -> Vec<String> {
    vec![item.record.account.clone(), item.record.name.clone(), item.record.rtype.clone()]
}

fn address_labels(item: &AddressStatus) -> Vec<String> {
    vec![format!("ipv{}", item.family), item.uplink.clone().unwrap_or_default()]
}

fn source_samples(status: &DaemonStatus, index: usize) -> Vec<Sample> {
    count_samples(status.counters.sources.iter().map(|(source, counts)| (source, counts[index])))
}

fn count_samples<'a>(counts: impl Iterator<Item = (&'a String, u64)>) -> Vec<Sample> {
    counts.map(|(label, count)| (vec![label.clone()], to_sample_value(count))).collect()
}

fn single(value: u64) -> Vec<Sample> {
    vec![(vec![], to_sample_value(value))]
}

fn flag(value: bool) -> f64 {
    f64::from(u8::from(value))
}

/// The complete response body. Metrics without samples are omitted. `now` is in seconds since 1970-01-01 UTC.
pub fn page(status: &DaemonStatus, now: u64, format: MetricsFormat) -> String {
    let mut page = String::new();
    for metric in METRICS {
        let family = metric.family(status, now);
        if metric.kind == MetricKind::Histogram {
            head(&mut page, &family, format);
            durations(&mut page, metric.name, status, format);
        } else {
            write(&mut page, &family, format);
        }
    }
    if format == MetricsFormat::OpenMetrics {
        page.push_str("# EOF\n");
    }
    page
}

fn durations(page: &mut String, name: &str, status: &DaemonStatus, format: MetricsFormat) {
    let counters = &status.counters;
    let bucket = format!("{name}_bucket");
    let mut count = 0;
    for bound in dynflare_report::status::DaemonCounters::BOUNDS {
        count += counters.round_ms.get(&bound).copied().unwrap_or(0);
        let seconds = to_sample_value(bound) / 1000.0;
        // OpenMetrics requires bounds in canonical form ("Considerations: Canonical Numbers").
        let bound = match format {
            MetricsFormat::Prometheus => format!("{seconds}"),
            MetricsFormat::OpenMetrics => format!("{seconds:?}"),
        };
        sample(page, &bucket, &[("le", &bound)], &count.to_string());
    }
    let total: u64 = counters.round_ms.values().sum();
    sample(page, &bucket, &[("le", "+Inf")], &total.to_string());
    let sum = to_sample_value(counters.round_ms_sum) / 1000.0;
    sample(page, &format!("{name}_sum"), &[], &sum.to_string());
    sample(page, &format!("{name}_count"), &[], &total.to_string());
}
