//! Counters of the update endpoint.

use crate::update::return_codes::Dyndns2Code;
use dynflare_net::http_server::metrics::{MetricFamily, MetricKind, to_sample_value};
use std::slice;
use std::sync::atomic::{AtomicU64, Ordering};
use strum::{Display, VariantArray};

/// Why a request was rejected without processing it.
#[derive(Clone, Copy, Debug, Display, VariantArray)]
#[strum(serialize_all = "lowercase")]
pub enum RequestRejection {
    /// The client exceeded the rate limit.
    Rate,
    /// The client is locked out after too many wrong passwords.
    Locked,
    /// Too many passwords are being checked.
    Busy,
    /// The client's address is unknown, because the proxy did not forward it in a valid form.
    #[strum(serialize = "unseen")]
    UnknownClient,
    /// The request came from a page of another site.
    #[strum(serialize = "elsewhere")]
    OtherSite,
}

/// The counters, which can be updated in parallel.
#[derive(Debug, Default)]
pub struct UpdateCounters {
    answers: [AtomicU64; Dyndns2Code::VARIANTS.len()],
    rejections: [AtomicU64; RequestRejection::VARIANTS.len()],
    checks: [AtomicU64; 2],
    lost_lines: AtomicU64,
}

impl UpdateCounters {
    /// Counts a line of a response.
    pub(super) fn count_answer(&self, code: Dyndns2Code) {
        self.answers[code as usize].fetch_add(1, Ordering::Relaxed);
    }

    /// Counts a rejected request.
    pub(super) fn count_rejection(&self, reason: RequestRejection) {
        self.rejections[reason as usize].fetch_add(1, Ordering::Relaxed);
    }

    /// Counts a slow password check.
    pub(super) fn count_password_check(&self, is_match: bool) {
        self.checks[usize::from(is_match)].fetch_add(1, Ordering::Relaxed);
    }

    /// Counts a line that the audit log dropped.
    pub(super) fn count_lost_line(&self) {
        self.lost_lines.fetch_add(1, Ordering::Relaxed);
    }

    /// All counters, sorted by name.
    pub fn read(&self) -> Vec<MetricFamily> {
        vec![
            counter(
                "dynflare_serve_answers",
                "Answers to updates by return code, one for each name.",
                &["answer"],
                Dyndns2Code::VARIANTS,
                &self.answers,
            ),
            counter(
                "dynflare_serve_audit_lines_lost",
                "Audit log lines that were dropped.",
                &["file"],
                &["audit"],
                slice::from_ref(&self.lost_lines),
            ),
            counter(
                "dynflare_serve_password_checks",
                "Password checks by result.",
                &["result"],
                &["wrong", "right"],
                &self.checks,
            ),
            counter(
                "dynflare_serve_turned_away",
                "Rejected update requests by reason.",
                &["why"],
                RequestRejection::VARIANTS,
                &self.rejections,
            ),
        ]
    }
}

/// A metric with one label. Each counter has the value of the label at the same position.
fn counter(
    name: &'static str,
    help: &'static str,
    labels: &'static [&'static str],
    label_values: &[impl ToString],
    counters: &[AtomicU64],
) -> MetricFamily {
    let values = counters.iter().map(|counter| to_sample_value(counter.load(Ordering::Relaxed)));
    let samples = label_values.iter().map(|value| vec![value.to_string()]).zip(values).collect();
    MetricFamily { name, kind: MetricKind::Counter, help, labels, samples }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::http_server::metrics::{MetricsFormat, text};

    #[test]
    fn every_return_code_and_reason_has_a_counter() {
        let counters = UpdateCounters::default();
        for code in Dyndns2Code::VARIANTS.iter().copied() {
            counters.count_answer(code);
        }
        counters.count_answer(Dyndns2Code::Nochg);
        counters.count_rejection(RequestRejection::Locked);
        counters.count_password_check(false);
        let page = text(&counters.read(), MetricsFormat::Prometheus);
        for line in [
            "# TYPE dynflare_serve_answers_total counter",
            "dynflare_serve_answers_total{answer=\"good\"} 1",
            "dynflare_serve_answers_total{answer=\"nochg\"} 2",
            "dynflare_serve_answers_total{answer=\"911\"} 1",
            "dynflare_serve_turned_away_total{why=\"locked\"} 1",
            "dynflare_serve_turned_away_total{why=\"rate\"} 0",
            "dynflare_serve_password_checks_total{result=\"wrong\"} 1",
        ] {
            assert!(page.lines().any(|found| found == line), "{line} is not in\n{page}");
        }
        let open = text(&counters.read(), MetricsFormat::OpenMetrics);
        assert!(open.contains("# TYPE dynflare_serve_answers counter\n"), "{open}");
    }
}
