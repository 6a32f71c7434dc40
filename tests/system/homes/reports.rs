//! Collects everything that tells a user or a monitor whether the name works, and compares it with
//! the truth.

use super::home::{Operation, SimulatedHome};
use super::provider::ProviderKind;
use dynflare_testkit::harness::TestOutput;
use serde_json::Value;
use std::time::{Duration, Instant};

#[derive(Debug)]
struct Report {
    name: &'static str,
    is_green: bool,
    text: String,
}

impl Report {
    fn by_exit_code(name: &'static str, output: &TestOutput) -> Self {
        Self { name, is_green: output.code == 0, text: output.text() }
    }

    fn by_text(name: &'static str, output: &TestOutput, is_green: impl Fn(&str) -> bool) -> Self {
        assert_eq!(output.code, 0, "{name}: {}", output.text());
        Self { name, is_green: is_green(&output.text()), text: output.text() }
    }
}

/// The reports that have room to say that they cannot tell.
const FOR_PEOPLE: [&str; 4] = ["status", "plan", "doctor", "page"];

impl SimulatedHome {
    /// All reports agree with the resolver outside, or rely on the provider and say so.
    #[track_caller]
    pub(super) fn assert_reports_are_true(&self) {
        if self.can_see_loss_in_dns() && !self.is_reachable() {
            return self.assert_no_report_is_green();
        }

        // The server of an RFC 2136 account does not show what visitors get.
        self.assert_all_reports_are_green(
            self.network.filters_dns() || self.provider.kind == ProviderKind::Proxied,
        );
    }

    /// No report has a warning or an error, and those for people say whether DNS cannot tell.
    #[track_caller]
    pub(super) fn assert_all_reports_are_green(&self, cannot_tell: bool) {
        for Report { name, is_green, text } in self.reports() {
            assert!(is_green, "{name} is not green: {text}\n{}", self.log());
            if FOR_PEOPLE.contains(&name) {
                let says_so = text.contains("cannot be verified in DNS")
                    || text.contains("DNS only shows the proxy");
                assert_eq!(says_so, cannot_tell, "{name}: {text}");
                assert!(!text.contains("not confirmed by DNS"), "{name}: {text}");
            }
        }
    }

    /// The reports show a warning that contains this text, and no monitor raises an alarm.
    #[track_caller]
    pub(super) fn assert_reports_warn(&self, expected: &str) {
        for Report { name, is_green, text } in self.reports() {
            let is_as_expected = match name {
                "status" => text.contains("not confirmed by DNS") && text.contains(expected),
                "JSON" => {
                    is_green
                        && records(&text).iter().any(|record| has_dns_warning(record, expected))
                }
                "plan" => is_green && text.contains("warning:") && text.contains(expected),
                "doctor" => !is_green && text.contains(expected),
                "page" => text.contains(expected),
                _ => is_green,
            };
            assert!(
                is_as_expected,
                "{name} does not show a warning with {expected:?}: {text}\n{}",
                self.log()
            );
        }

        let doctor = self.run(&["doctor"]);
        assert!(doctor.code == 5 && doctor.text().contains(expected), "{}", doctor.text());
    }

    #[track_caller]
    pub(super) fn assert_no_report_is_green(&self) {
        for Report { name, is_green, text } in self.reports() {
            assert!(!is_green, "{name} is green: {text}\n{}", self.log());
        }
        if self.operation == Operation::Daemon {
            assert_eq!(self.run(&["status", "--alive"]).code, 0);
        }
    }

    /// Runs `doctor`. Its warning about the moved clock does not count.
    pub(super) fn doctor(&self) -> TestOutput {
        let output = self.run(&["doctor", "-v"]);
        let only_warns_of_clock = output.code == 5
            && output.text().starts_with("1 warning\n")
            && output.text().contains("warning: clock:");
        if only_warns_of_clock { TestOutput { code: 0, ..output } } else { output }
    }

    /// The pings. After many checks in a row, the limit of Healthchecks delays the daemon's last
    /// one by up to a minute.
    fn pings_after_limit(&self, reports: &[Report]) -> Vec<bool> {
        let health = reports.iter().find(|report| report.name == "status --check");
        let is_late =
            || health.is_some_and(|health| self.provider.pings().last() != Some(&health.is_green));

        let end = Instant::now() + Duration::from_secs(70);
        while is_late() && Instant::now() < end {
            std::thread::sleep(Duration::from_millis(100));
        }
        self.provider.pings()
    }

    fn reports(&self) -> Vec<Report> {
        let mut reports = vec![
            Report::by_text("status", &self.run(&["status"]), |text| {
                text.starts_with("up to date")
            }),
            Report::by_text("JSON", &self.run(&["status", "--json"]), are_records_right),
            Report::by_exit_code("plan", &self.run(&["plan", "-v"])),
            Report::by_exit_code("doctor", &self.doctor()),
        ];

        match self.cron_runs.last() {
            Some(run) => reports.push(Report::by_exit_code("update", run)),
            None => reports.extend([
                Report::by_exit_code("status --check", &self.run(&["status", "--check"])),
                Report::by_exit_code("/healthz", &self.get("/healthz")),
                Report::by_text("page", &self.get("/"), |text| {
                    text.contains("The hostname is up to date")
                }),
                Report::by_text("health metric", &self.get("/metrics"), |text| {
                    is_one(text, "dynflare_healthy ")
                }),
                Report::by_text("record metric", &self.get("/metrics"), |text| {
                    is_one(text, "dynflare_record_right{")
                }),
            ]),
        }

        let pings = self.pings_after_limit(&reports);
        reports.push(Report {
            name: "ping",
            is_green: *pings.last().expect("a ping"),
            text: format!("{pings:?}"),
        });
        reports
    }
}

fn records(json: &str) -> Vec<Value> {
    let report: Value = serde_json::from_str(json).expect("JSON");
    report.get("status").unwrap_or(&report)["records"].as_array().expect("a list").clone()
}

fn has_dns_warning(record: &Value, expected: &str) -> bool {
    record["dns"]["result"] == "publishing" && record["warnings"].to_string().contains(expected)
}

fn are_records_right(json: &str) -> bool {
    let records = records(json);
    !records.is_empty() && records.iter().all(|record| record["right"] == true)
}

/// Whether a metric exists, and all its values are 1.
fn is_one(metrics: &str, start: &str) -> bool {
    let lines: Vec<&str> = metrics.lines().filter(|line| line.starts_with(start)).collect();
    !lines.is_empty() && lines.iter().all(|line| line.ends_with(" 1"))
}
