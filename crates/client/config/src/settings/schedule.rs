//! When rounds begin: `interval`, or `schedule` with its time zone.

use crate::keys::layers::Layers;
use crate::keys::reader::ConfigReader;
use crate::settings::calendar::{CronSchedule, Schedule, ScheduleError, ScheduleTimeZone};
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::origin::{ConfigInput, ConfigLocation, Setting};
use crate::values::shown_value::EffectiveSetting;
use crate::values::value::LocatedValue;
use dynflare_net::text::quantity::show_duration;
use std::cell::LazyCell;
use std::sync::Arc;
use std::time::Duration;

/// The value of `schedule` for no regular times.
const EVENTS_ONLY: &str = "on events only";

/// The minimum interval, which limits the load on the sources.
const MIN_INTERVAL: Duration = Duration::from_secs(10);
/// The maximum interval.
const MAX_INTERVAL: Duration = Duration::from_hours(7 * 24);

/// Reads all settings of the schedule. The origin shows which key is used.
pub(crate) fn read(reader: &mut ConfigReader<'_>) -> Setting<Schedule> {
    let layers = reader.layers;
    let environment = reader.environment;
    let interval = reader
        .setting("interval", None, |value| value.duration(MIN_INTERVAL..=MAX_INTERVAL).map(Some));
    let zone = reader.setting("schedule_timezone", None, |value| parse_time_zone(value).map(Some));

    // The system's time zone is only looked up for a schedule. If `TZ` is unknown, a replaced
    // client has used UTC, so its container must still start.
    let system_zone = LazyCell::new(|| system_time_zone(environment));
    let is_switched = layers.replaced_client.is_some();
    let time_zone = || match &zone.value {
        Some(zone) => Ok(zone.clone()),
        None if is_switched && system_zone.is_err() => Ok(ScheduleTimeZone::utc()),
        None => (*system_zone).clone(),
    };
    let schedule =
        reader.setting("schedule", None, |value| parse_schedule(value, &time_zone).map(Some));
    if is_switched && let Some(Err(error)) = LazyCell::get(&system_zone) {
        reader.add(utc_warning(error));
    }

    let no_effect_error = |key: &str, reason: &str| {
        let location = layers.location(key)?;
        let message = format!("`{key}` has no effect {reason}");
        Some(Diagnostic::error(message, location).with_hint(format!("remove `{key}`")))
    };
    match (schedule.value, interval.value) {
        (Some(value), _) => {
            reader.add_all(no_effect_error("interval", "together with `schedule`"));
            if matches!(value, Schedule::EventsOnly) {
                reader.add_all(no_effect_error("schedule_timezone", "with `on events only`"));
            }
            Setting { value, origin: schedule.origin }
        }
        (None, every) => {
            if layers.location("schedule").is_none() {
                reader.add_all(no_effect_error("schedule_timezone", "without `schedule`"));
            }
            Setting {
                value: every.map_or_else(Schedule::default, Schedule::Every),
                origin: interval.origin,
            }
        }
    }
}

/// The rows in the output of `config`: the schedule as written, or the interval.
pub(crate) fn effective_settings(
    schedule: &Setting<Schedule>,
    layers: &Layers,
) -> Vec<EffectiveSetting> {
    let row = |key: &'static str| {
        let value = layers.values(key).last()?;
        Some(EffectiveSetting::new(key, value.trimmed_text().ok()?, &value.location.origin()))
    };
    match &schedule.value {
        Schedule::Every(interval) => {
            vec![EffectiveSetting::new("interval", show_duration(*interval), &schedule.origin)]
        }
        Schedule::Times(_) | Schedule::EventsOnly => {
            [row("schedule"), row("schedule_timezone")].into_iter().flatten().collect()
        }
    }
}

fn parse_time_zone(value: &LocatedValue) -> Result<ScheduleTimeZone, Diagnostic> {
    let text = value.text()?;
    ScheduleTimeZone::parse(text.trim()).map_err(|error| to_diagnostic(error, value, text))
}

/// The time zone of the system, which `TZ` can set.
fn system_time_zone(environment: &Environment) -> Result<ScheduleTimeZone, Diagnostic> {
    let variable = environment.setting("TZ");
    ScheduleTimeZone::of_system(variable).map_err(|error| {
        let input = ConfigInput::Variable("TZ".into());
        let location = ConfigLocation::of_text(input, variable.unwrap_or_default());
        Diagnostic::error(error.message, &location).with_hint(error.hint)
    })
}

/// The warning that replaces the error of [`system_time_zone`] in a switched container.
fn utc_warning(error: &Diagnostic) -> Diagnostic {
    Diagnostic::without_location(format!("$TZ: {}, so the schedule uses UTC", error.message()))
        .with_hint("set TZ to a name such as Europe/Berlin, or delete it")
        .into_warning()
}

fn parse_schedule(
    value: &LocatedValue,
    zone: &dyn Fn() -> Result<ScheduleTimeZone, Diagnostic>,
) -> Result<Schedule, Diagnostic> {
    let text = value.text()?;
    let trimmed = text.trim();
    if trimmed.is_empty() {
        let message = format!("expected a cron expression or `{EVENTS_ONLY}`, found nothing");
        return Err(value.error(message));
    }
    if trimmed.eq_ignore_ascii_case(EVENTS_ONLY) {
        return Ok(Schedule::EventsOnly);
    }
    if value.duration(Duration::ZERO..=Duration::MAX).is_ok() {
        let message = format!("expected a cron expression or `{EVENTS_ONLY}`, found a duration");
        return Err(value.error(message).with_hint(format!("write `interval = \"{trimmed}\"`")));
    }

    let times = CronSchedule::parse(trimmed, &zone()?).map(Arc::new).map(Schedule::Times);
    times.map_err(|error| to_diagnostic(error, value, text).with_suggestion(trimmed, [EVENTS_ONLY]))
}

/// Converts an error to a diagnostic with its exact location.
fn to_diagnostic(error: ScheduleError, value: &LocatedValue, text: &str) -> Diagnostic {
    let offset = text.len() - text.trim_start().len();
    let range = offset + error.at.start..offset + error.at.end;
    Diagnostic::error(error.message, &value.location.part(range)).with_hint(error.hint)
}
