//! Formats metrics as Prometheus' text format or `OpenMetrics`.
//!
//! <https://prometheus.io/docs/instrumenting/exposition_formats/> (0.0.4) and
//! <https://prometheus.io/docs/specs/om/open_metrics_spec/> (1.0.0).

use itertools::Itertools;
use std::fmt::Write as _;

/// The format of the metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricsFormat {
    /// Prometheus' text format, version 0.0.4.
    Prometheus,
    /// `OpenMetrics` 1.0.0.
    OpenMetrics,
}

impl MetricsFormat {
    /// The media type of the format.
    pub fn media_type(self) -> &'static str {
        match self {
            Self::Prometheus => "text/plain; version=0.0.4; charset=utf-8",
            Self::OpenMetrics => "application/openmetrics-text; version=1.0.0; charset=utf-8",
        }
    }
}

/// The type of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricKind {
    /// A counter that starts at zero with the process.
    Counter,
    /// A value that can increase and decrease.
    Gauge,
    /// A histogram with cumulative buckets.
    Histogram,
    /// A metric whose information is in its labels. The value is 1.
    Info,
}

impl MetricKind {
    /// The type name in both formats.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Gauge => "gauge",
            Self::Histogram => "histogram",
            Self::Info => "info",
        }
    }

    /// The name of the samples.
    pub fn full_name(self, name: &str) -> String {
        let suffix = match self {
            Self::Counter => "_total",
            Self::Info => "_info",
            Self::Gauge | Self::Histogram => "",
        };
        format!("{name}{suffix}")
    }
}

/// A metric with its current samples.
#[derive(Debug)]
pub struct MetricFamily {
    /// The name, without the suffix of its type.
    pub name: &'static str,
    /// The type.
    pub kind: MetricKind,
    /// The help text.
    pub help: &'static str,
    /// The label names of its samples.
    pub labels: &'static [&'static str],
    /// The samples.
    pub samples: Vec<Sample>,
}

/// The label values, in the order of the label names, and the value of the sample.
pub type Sample = (Vec<String>, f64);

/// Converts a count to the value of a sample.
#[expect(clippy::cast_precision_loss, reason = "a count beyond 2^53 is exact enough")]
pub fn to_sample_value(value: u64) -> f64 {
    value as f64
}

/// Formats metrics. Those without samples are omitted.
pub fn text(families: &[MetricFamily], format: MetricsFormat) -> String {
    let mut text = String::new();
    for family in families {
        write(&mut text, family, format);
    }
    text
}

/// Writes one metric, unless it has no samples.
pub fn write(page: &mut String, family: &MetricFamily, format: MetricsFormat) {
    if family.samples.is_empty() {
        return;
    }
    head(page, family, format);
    for (values, value) in &family.samples {
        let labels: Vec<(&str, &str)> =
            family.labels.iter().copied().zip(values.iter().map(String::as_str)).collect();
        sample(page, &family.kind.full_name(family.name), &labels, &value.to_string());
    }
}

/// Writes the lines before the samples of a metric.
pub fn head(page: &mut String, family: &MetricFamily, format: MetricsFormat) {
    // Prometheus expects the metric name with the suffix, OpenMetrics without it. Only OpenMetrics
    // has the type "info" and units.
    let name = match format {
        MetricsFormat::Prometheus => family.kind.full_name(family.name),
        MetricsFormat::OpenMetrics => family.name.to_owned(),
    };
    let kind = match (format, family.kind) {
        (MetricsFormat::Prometheus, MetricKind::Info) => "gauge",
        (_, kind) => kind.as_str(),
    };
    append(page, format_args!("# HELP {name} {}\n# TYPE {name} {kind}\n", family.help));
    if format == MetricsFormat::OpenMetrics && name.ends_with("_seconds") {
        append(page, format_args!("# UNIT {name} seconds\n"));
    }
}

/// Writes one sample.
pub fn sample(page: &mut String, name: &str, labels: &[(&str, &str)], value: &str) {
    page.push_str(name);
    if !labels.is_empty() {
        let mut pairs =
            labels.iter().map(|(label, value)| format!("{label}=\"{}\"", escaped(value)));
        append(page, format_args!("{{{}}}", pairs.join(",")));
    }
    append(page, format_args!(" {value}\n"));
}

fn escaped(value: &str) -> String {
    value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

fn append(page: &mut String, text: std::fmt::Arguments<'_>) {
    page.write_fmt(text).expect("writing to a String cannot fail");
}
