//! Converts durations and schedules of other programs.

use crate::draft::{ImportDraft, TIME_SETTINGS};
use crate::script::has_times;
use crate::shell::ShellWord;
use crate::text::split_pair;
use crate::tree::NamedScalar;
use dynflare_config::calendar::is_cron_expression;
use dynflare_net::text::quantity::{parse_duration, show_duration};
use itertools::Itertools as _;
use std::time::Duration;

/// The shortest interval that Dynflare accepts.
const MIN_INTERVAL: Duration = Duration::from_secs(10);
/// The longest interval: a week.
const MAX_INTERVAL: Duration = Duration::from_hours(7 * 24);

/// Parses a number of seconds: `300`, `300.0`, `5m`, `1h30m`, `2 minutes`, `500ms` (rounded up). A
/// number without a unit that is too large for the type becomes the largest one.
pub(crate) fn parse_seconds(text: &str) -> Option<u64> {
    let text = text.trim().trim_matches('"');
    let whole = text.split_once('.').filter(|(_, rest)| rest.bytes().all(|b| b == b'0'));
    let whole = whole.map_or(text, |(whole, _)| whole);
    if whole.is_empty() {
        return None;
    }
    if whole.bytes().all(|b| b.is_ascii_digit()) {
        return Some(whole.parse().unwrap_or(u64::MAX));
    }

    let duration = parse_duration(&text.to_ascii_lowercase())?;
    Some(duration.as_secs() + u64::from(duration.subsec_millis() > 0))
}

/// Parses a number of minutes, or a duration with a unit.
pub(crate) fn parse_minutes(text: &str) -> Option<u64> {
    let has_unit = text.trim().ends_with(char::is_alphabetic);
    parse_seconds(text).map(|number| if has_unit { number } else { number.saturating_mul(60) })
}

/// A duration in Dynflare's syntax.
pub(crate) fn format_duration(seconds: u64) -> String {
    show_duration(Duration::from_secs(seconds))
}

impl ImportDraft {
    /// Whether the times of checks have already been set.
    fn has_check_times(&self) -> bool {
        self.settings.iter().any(|setting| TIME_SETTINGS.contains(&setting.key))
    }

    /// Sets `interval` from a duration. A number without a unit is in seconds.
    pub(crate) fn read_interval(&mut self, scalar: Option<NamedScalar>) {
        if let Some(scalar) = scalar {
            self.set_interval(parse_seconds(&scalar.text), &scalar);
        }
    }

    /// Sets `interval`.
    pub(crate) fn set_interval(&mut self, seconds: Option<u64>, scalar: &NamedScalar) {
        match seconds {
            None if scalar.text.starts_with('-') => {
                self.report_ignored(
                    scalar,
                    "the interval cannot be negative, so the default applies",
                );
            }
            None => self.report_ignored(scalar, "not a valid duration, so the default applies"),
            Some(0) => {
                self.report_changed(
                    scalar,
                    "to run only once, use `dynflare update` instead of `dynflare run`",
                );
            }
            Some(seconds) => {
                let fitting = seconds.clamp(MIN_INTERVAL.as_secs(), MAX_INTERVAL.as_secs());
                let text = format_duration(fitting);
                if fitting != seconds {
                    let reason = format!(
                        "the interval must be between 10 seconds and 7 days, so it is now {text}"
                    );
                    self.report_changed(scalar, reason);
                }
                self.set("interval", &text, scalar);
            }
        }
    }

    /// The option `refresh_after` of a record. 0 seconds disable it.
    pub(crate) fn refresh_option(
        &mut self,
        scalar: &NamedScalar,
    ) -> Option<(&'static str, NamedScalar)> {
        let seconds = self.require(parse_seconds(&scalar.text), scalar, "not a valid duration")?;
        if seconds == 0 {
            return None;
        }

        let fitting = seconds.clamp(3_600, 365 * 86_400);
        let text = format_duration(fitting);
        if fitting != seconds {
            let reason =
                format!("the interval must be between 1 hour and 365 days, so it is now {text}");
            self.report_changed(scalar, reason);
        }
        Some(("refresh_after", scalar.with_text(&text)))
    }

    /// Sets `schedule` or `interval` from a cron expression, or from `@every 5m`, `@hourly` and
    /// similar.
    pub(crate) fn set_schedule(&mut self, scalar: &NamedScalar) {
        let is_first = !self.has_check_times();

        let mut text = scalar.text.trim();
        let mut timezone = None;
        for zone in ["CRON_TZ=", "TZ="] {
            if let Some(rest) = text.strip_prefix(zone) {
                let (name, after) = split_pair(rest, ' ');
                timezone = Some(name);
                text = after.trim();
            }
        }
        self.set_expression(text, scalar);
        self.report_switched_times(scalar);

        // `schedule_timezone` is only valid together with `schedule`.
        let is_scheduled = self.settings.iter().any(|setting| setting.key == "schedule");
        if is_first
            && is_scheduled
            && let Some(name) = timezone
        {
            self.set("schedule_timezone", name, scalar);
        }
    }

    /// Reports that the checks do not keep exactly to these times.
    fn report_switched_times(&mut self, scalar: &NamedScalar) {
        let regular_checks = match self.settings.iter().find(|one| TIME_SETTINGS.contains(&one.key))
        {
            Some(setting) if setting.key == "interval" => {
                "the interval counts from the last check, and ends up to 13 % early"
            }
            Some(_) => "each check comes up to 30 seconds late",
            None => return,
        };
        let reason = format!(
            "{regular_checks}; Dynflare also updates your records as soon as it notices a new IP \
             address"
        );
        self.report_switched(scalar, reason);
    }

    /// Sets the times in front of a command in a crontab. Other commands have none.
    pub(crate) fn set_crontab_times(&mut self, words: &[ShellWord]) {
        let Some(first) = words.first() else { return };
        if !has_times(words) || first.text == "@reboot" {
            return;
        }

        let fields = words.iter().take(if first.text.starts_with('@') { 1 } else { 5 });
        let times =
            NamedScalar::new("crontab", first.place, &fields.map(|word| &word.text).join(" "));

        let is_first = !self.has_check_times();
        self.set_schedule(&times);
        if is_first && self.has_check_times() {
            let reason = "only the command `run` uses these times; if you keep using cron, let it \
                          run `dynflare update`";
            self.report_changed(&times, reason);
        }
    }

    /// Converts the part after the time zone.
    fn set_expression(&mut self, text: &str, scalar: &NamedScalar) {
        let fields = match text {
            // An interval of 0 also means a single run.
            "@once" => return self.set_interval(Some(0), scalar),
            "@disabled" | "@nevermore" => {
                return self.set("schedule", "on events only", scalar);
            }
            "@hourly" => "0 * * * *",
            "@daily" | "@midnight" => "0 0 * * *",
            "@weekly" => "0 0 * * 0",
            "@monthly" => "0 0 1 * *",
            "@yearly" | "@annually" => "0 0 1 1 *",
            _ => text,
        };
        if let Some(every) = fields.strip_prefix("@every") {
            return self.set_interval(parse_seconds(every), scalar);
        }

        let fields = fields.split_whitespace().collect_vec();
        let expression = fields.join(" ").replace('?', "*");
        if fields.len() != 5 || !is_cron_expression(&expression) {
            return self
                .report_ignored(scalar, "expected a valid cron expression with five fields");
        }

        match interval_minutes(&fields) {
            Some(minutes) => self.set_interval(Some(minutes * 60), scalar),
            None => self.set("schedule", expression, scalar),
        }
    }
}

/// The minutes of an expression such as `*/5 * * * *`, if all its gaps have the same length.
fn interval_minutes(fields: &[&str]) -> Option<u64> {
    let [minute_field, "*", "*", "*", "*"] = fields else { return None };
    let minutes = minute_field.strip_prefix("*/")?.parse().ok()?;
    60_u64.is_multiple_of(minutes).then_some(minutes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_and_formats_durations() {
        for (text, expected) in [
            ("300", Some(300)),
            ("300.0", Some(300)),
            ("5m", Some(300)),
            ("1h30m", Some(5_400)),
            ("10 minutes", Some(600)),
            ("500ms", Some(1)),
            ("1.5h", Some(5_400)),
            ("3 weeks", Some(1_814_400)),
            ("", None),
            ("-5", None),
            ("soon", None),
            ("5 apples", None),
            ("0s", Some(0)),
            (".5", None),
            ("99999999999999999999999", Some(u64::MAX)),
            ("99999999999999999999999h", None),
        ] {
            assert_eq!(parse_seconds(text), expected, "{text}");
        }
        for (text, expected) in [
            ("5", Some(300)),
            ("90s", Some(90)),
            ("18446744073709551615", Some(u64::MAX)),
            ("-5", None),
        ] {
            assert_eq!(parse_minutes(text), expected, "{text}");
        }
        for (seconds, expected) in [(300, "5m"), (90, "90s"), (86_400, "1d"), (7_200, "2h")] {
            assert_eq!(format_duration(seconds), expected);
        }
    }
}
