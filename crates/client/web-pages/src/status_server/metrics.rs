//! Formats the daemon's status as metrics, in Prometheus' text format or in `OpenMetrics` if the
//! client accepts it.
//!
//! <https://prometheus.io/docs/instrumenting/exposition_formats/> (0.0.4) and
//! <https://prometheus.io/docs/specs/om/open_metrics_spec/> (1.0.0). The samples are computed from
//! the status for each request. A metrics registry would duplicate the same data.

use Samples::{
    Counts, Health, Labelled, PerAddress, PerRecord, PerSource, PerTrigger, RoundDurations, Single,
};
use dynflare_core::Timestamp;
use dynflare_core::saved_state::dns_finding::DnsFinding;
use dynflare_net::http_server::metrics::{
    MetricFamily, MetricKind, MetricsFormat, Sample, head, sample, to_sample_value, write,
};
use dynflare_report::status::{
    AddressStatus, AddressVerdict, DaemonStatus, RecordState, RecordStatus, ReplicaRole,
    TriggerStatus,
};
use std::collections::BTreeMap;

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
    samples: Samples,
}

/// Which samples a metric has, and how their values are read. `None` leaves out a sample.
#[derive(Clone, Copy, Debug)]
enum Samples {
    Single(fn(&DaemonStatus) -> Option<u64>),
    PerAddress(fn(&AddressStatus) -> Option<u64>),
    PerRecord(fn(&RecordStatus) -> Option<u64>),
    PerSource(fn([u64; 3]) -> u64),
    PerTrigger(fn(&TriggerStatus) -> u64),
    /// One sample for each key, which is the value of this label.
    Counts(&'static [&'static str], fn(&DaemonStatus) -> &BTreeMap<String, u64>),
    /// Any samples with these labels.
    Labelled(&'static [&'static str], fn(&DaemonStatus) -> Vec<Sample>),
    Health,
    /// The buckets, which [`durations`] writes.
    RoundDurations,
}

impl Metric {
    const fn new(
        kind: MetricKind,
        name: &'static str,
        help: &'static str,
        samples: Samples,
    ) -> Self {
        let labels: &[&str] = match samples {
            Single(_) | Health | RoundDurations => &[],
            PerAddress(_) => &["family", "uplink"],
            PerRecord(_) => &["account", "name", "type"],
            PerSource(_) => &["source"],
            PerTrigger(_) => &["trigger"],
            Counts(labels, _) | Labelled(labels, _) => labels,
        };
        Self { name, kind, help, labels, samples }
    }

    fn family(&self, status: &DaemonStatus, now: Timestamp) -> MetricFamily {
        let Self { name, kind, help, labels, samples } = *self;
        let with_label = |label: &String, value: u64| (vec![label.clone()], to_sample_value(value));
        let samples = match samples {
            Single(read) => each([status], |_| Vec::new(), read),
            PerAddress(read) => each(&status.addresses, address_labels, read),
            PerRecord(read) => each(&status.records, record_labels, read),
            PerSource(read) => status
                .counters
                .sources
                .iter()
                .map(|(id, counts)| with_label(id, read(*counts)))
                .collect(),
            PerTrigger(read) => {
                status.triggers.iter().map(|item| with_label(&item.name, read(item))).collect()
            }
            Counts(_, read) => {
                read(status).iter().map(|(key, count)| with_label(key, *count)).collect()
            }
            Labelled(_, read) => read(status),
            Health => vec![(Vec::new(), status.health(now).is_ok().into())],
            RoundDurations => Vec::new(),
        };
        MetricFamily { name, kind, help, labels, samples }
    }
}

const fn counter(name: &'static str, help: &'static str, samples: Samples) -> Metric {
    Metric::new(MetricKind::Counter, name, help, samples)
}

const fn gauge(name: &'static str, help: &'static str, samples: Samples) -> Metric {
    Metric::new(MetricKind::Gauge, name, help, samples)
}

/// All metrics, sorted by name.
pub const METRICS: &[Metric] = &[
    Metric::new(
        MetricKind::Info,
        "dynflare_address",
        "The last address that the sources agreed on.",
        Labelled(&["family", "uplink", "address"], addresses),
    ),
    gauge(
        "dynflare_address_agreed",
        "1 if the sources agreed in the last detection; 0 if they did not or none answered, as \
         on a connection without IPv6.",
        PerAddress(|address| {
            Some(
                matches!(address.verdict, AddressVerdict::Agreed | AddressVerdict::NoAddress)
                    .into(),
            )
        }),
    ),
    gauge(
        "dynflare_address_since_timestamp_seconds",
        "Unix time of the last address change.",
        PerAddress(|address| address.since.map(Timestamp::as_secs)),
    ),
    counter(
        "dynflare_api_requests",
        "Requests to the provider, by account.",
        Counts(&["account"], |status| &status.counters.requests),
    ),
    Metric::new(
        MetricKind::Info,
        "dynflare_build",
        "The version of Dynflare.",
        Labelled(&["version"], |status| vec![(vec![status.version.clone()], 1.0)]),
    ),
    counter(
        "dynflare_changes",
        "Changes to records.",
        Single(|status| Some(status.counters.changes)),
    ),
    gauge(
        "dynflare_config_right",
        "1 if the configuration on disk is valid and in use.",
        Single(|status| Some(status.config_mistake.is_none().into())),
    ),
    counter(
        "dynflare_failures",
        "Record failures by error class.",
        Counts(&["class"], |status| &status.counters.failures),
    ),
    gauge(
        "dynflare_healthy",
        "1 if the daemon is running, its last successful check is recent, and no record is wrong \
         in DNS.",
        Health,
    ),
    gauge(
        "dynflare_last_fine_round_timestamp_seconds",
        "Unix time of the last successful check.",
        Single(|status| status.fine.map(Timestamp::as_secs)),
    ),
    gauge(
        "dynflare_last_turn_timestamp_seconds",
        "Unix time when the daemon was last active.",
        Single(|status| Some(status.at.as_secs())),
    ),
    gauge(
        "dynflare_lease_held",
        "1 if this replica writes the records, 0 if another one does.",
        Labelled(&["lease"], lease_role),
    ),
    gauge(
        "dynflare_next_round_timestamp_seconds",
        "Unix time of the next planned check.",
        Single(|status| Some(status.next.as_ref()?.at.as_secs())),
    ),
    counter(
        "dynflare_notifications_failed",
        "Notifications that could not be sent.",
        Single(|status| Some(status.counters.notifications[1])),
    ),
    counter(
        "dynflare_notifications_sent",
        "Notifications that were sent.",
        Single(|status| Some(status.counters.notifications[0])),
    ),
    gauge(
        "dynflare_record_changed_timestamp_seconds",
        "Unix time of the record's last change.",
        PerRecord(|record| record.changed.map(Timestamp::as_secs)),
    ),
    gauge(
        "dynflare_record_confirmed",
        "1 if all authoritative servers returned the expected values when last queried; missing if \
         DNS cannot tell.",
        PerRecord(confirmed),
    ),
    gauge(
        "dynflare_record_failures_in_a_row",
        "Failures since the record was last up to date.",
        PerRecord(|record| Some(record.failures.into())),
    ),
    gauge(
        "dynflare_record_right",
        "1 if the record is up to date; missing while it is paused or left alone.",
        PerRecord(|record| {
            let is_updated = !matches!(record.state, RecordState::Paused | RecordState::LeftAlone);
            is_updated.then_some(record.right.into())
        }),
    ),
    Metric::new(
        MetricKind::Histogram,
        "dynflare_round_duration_seconds",
        "Duration of checks.",
        RoundDurations,
    ),
    counter("dynflare_rounds", "Completed checks.", Single(|status| Some(status.counters.rounds))),
    counter(
        "dynflare_rounds_failed",
        "Completed checks with errors.",
        Single(|status| Some(status.counters.rounds_failed)),
    ),
    counter(
        "dynflare_source_answers",
        "Answers from the source.",
        PerSource(|[answers, _, _]| answers),
    ),
    counter(
        "dynflare_source_dissents",
        "Answers from the source that differ from the accepted result.",
        PerSource(|[_, _, dissents]| dissents),
    ),
    counter(
        "dynflare_source_failures",
        "Failed requests to the source.",
        PerSource(|[_, failures, _]| failures),
    ),
    gauge(
        "dynflare_start_timestamp_seconds",
        "Unix time when the daemon started.",
        Single(|status| Some(status.started.as_secs())),
    ),
    counter(
        "dynflare_trigger_fired",
        "Number of times the trigger has fired.",
        PerTrigger(|trigger| trigger.fired),
    ),
    gauge(
        "dynflare_trigger_watching",
        "1 if the trigger is active.",
        PerTrigger(|trigger| trigger.watching.into()),
    ),
];

/// The samples of the items that have a value.
fn each<'a, T: 'a>(
    items: impl IntoIterator<Item = &'a T>,
    labels: fn(&T) -> Vec<String>,
    read: fn(&T) -> Option<u64>,
) -> Vec<Sample> {
    items
        .into_iter()
        .filter_map(|item| Some((labels(item), to_sample_value(read(item)?))))
        .collect()
}

fn record_labels(item: &RecordStatus) -> Vec<String> {
    vec![item.record.account.clone(), item.record.name.clone(), item.record.rtype.clone()]
}

fn address_labels(item: &AddressStatus) -> Vec<String> {
    vec![format!("ipv{}", item.family), item.uplink.clone().unwrap_or_default()]
}

fn addresses(status: &DaemonStatus) -> Vec<Sample> {
    let sample = |item: &AddressStatus| {
        let mut labels = address_labels(item);
        labels.push(item.address?.to_string());
        Some((labels, 1.0))
    };
    status.addresses.iter().filter_map(sample).collect()
}

fn lease_role(status: &DaemonStatus) -> Vec<Sample> {
    status
        .lease
        .iter()
        .map(|lease| (vec![lease.name.clone()], (lease.role == ReplicaRole::Writer).into()))
        .collect()
}

fn confirmed(record: &RecordStatus) -> Option<u64> {
    match (&record.dns, &record.confirmation) {
        (Some(DnsFinding::Agrees), _) => Some(1),
        (Some(DnsFinding::Publishing { .. } | DnsFinding::Differs(_)), _) => Some(0),
        (None, Some(confirmation)) if confirmation.servers > 0 => {
            Some((confirmation.right == confirmation.servers).into())
        }
        (Some(DnsFinding::Unknown { .. }) | None, _) => None,
    }
}

/// The complete response body. Metrics without samples are omitted.
pub fn page(status: &DaemonStatus, now: Timestamp, format: MetricsFormat) -> String {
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
