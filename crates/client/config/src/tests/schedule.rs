//! Tests of the schedule settings.

use super::*;
use crate::settings::calendar::Schedule;
use dynflare_core::Timestamp;
use std::assert_matches;

fn schedule(line: &str) -> Schedule {
    good(from_file(&format!("version = 1\n{line}\n"))).0.schedule.value
}

#[test]
fn the_default_interval_is_five_minutes_and_can_be_changed() {
    assert_matches!(schedule(""), Schedule::Every(every) if every == Duration::from_secs(300));
    assert_matches!(
        schedule("interval = \"1h\""), Schedule::Every(every) if every ==
            Duration::from_secs(3_600)
    );
    let (settings, _) = good(from_world([("DYNFLARE_INTERVAL", "90s"), ("RECORDS", "")]));
    assert_eq!(settings.schedule.origin.to_string(), "$DYNFLARE_INTERVAL");
}

#[test]
fn on_events_only_is_a_schedule() {
    assert_matches!(schedule("schedule = \"on events only\""), Schedule::EventsOnly);
}

#[test]
fn reads_a_cron_expression_in_its_time_zone_and_shows_it_as_written() {
    let file = "version = 1\nschedule = \"30 2 * * *\"\nschedule_timezone = \"UTC\"\n";
    let (settings, _) = good(from_file(file));
    let Schedule::Times(times) = &settings.schedule.value else {
        panic!("{:?}", settings.schedule)
    };
    // 2026-01-01 00:00 UTC, and 02:30 UTC.
    let next = dynflare_core::scheduler::CalendarSchedule::next(
        times.as_ref(),
        Timestamp::from_secs(1_767_225_600),
    );
    assert_eq!(next, Some(Timestamp::from_secs(1_767_225_600 + 9_000)));
    let rows: Vec<_> =
        settings.effective().iter().map(|row| format!("{} = {}", row.name, row.value)).collect();
    assert!(rows.contains(&"schedule = 30 2 * * *".to_owned()), "{rows:?}");
    assert!(rows.contains(&"schedule_timezone = UTC".to_owned()), "{rows:?}");
    assert!(!rows.iter().any(|row| row.starts_with("interval")), "{rows:?}");
}

#[test]
fn marks_the_invalid_field_of_a_cron_expression() {
    let expected = "\
error: `schedule`: expected 0 to 23 for the hour, found `25`
 --> dynflare.toml:2:17
  |
2 | schedule = \"*/5 25 * * *\"
  |                 ^^
  hint: use numbers, `*`, ranges (1-5), lists (1,15) or steps (*/5), as in crontab(5)
error: `schedule_timezone`: unknown time zone `Berlin`
 --> dynflare.toml:3:22
  |
3 | schedule_timezone = \"Berlin\"
  |                      ^^^^^^
  hint: use a name such as \"Europe/Berlin\", or \"UTC\"; if the system has no time zone database \
(package tzdata), use a rule such as \"CET-1CEST,M3.5.0,M10.5.0/3\"
";
    let file = "version = 1\nschedule = \"*/5 25 * * *\"\nschedule_timezone = \"Berlin\"\n";
    let shown = rendered(file);
    let trim_lines = |text: &str| text.lines().map(str::trim_end).collect::<Vec<_>>().join("\n");
    assert_eq!(trim_lines(&shown), trim_lines(expected));
}

#[test]
fn reports_settings_that_exclude_each_other() {
    let error = |file: &str| {
        rendered(&format!("version = 1\n{file}")).lines().next().unwrap_or_default().to_owned()
    };
    assert_eq!(
        error("schedule = \"on events only\"\ninterval = \"5m\"\n"),
        "error: `interval` has no effect together with `schedule`"
    );
    assert_eq!(
        error("schedule = \"5m\"\n"),
        "error: `schedule`: expected a cron expression or `on events only`, found a duration"
    );
    assert_eq!(
        error("schedule = \"\"\n"),
        "error: `schedule`: expected a cron expression or `on events only`, found nothing"
    );
    assert_eq!(
        error("interval = \"1s\"\n"),
        "error: `interval`: expected a duration from 10s to 7d, found 1s"
    );
}

#[test]
fn reports_a_time_zone_without_times() {
    let error = |file: &str| {
        rendered(&format!("version = 1\n{file}")).lines().next().unwrap_or_default().to_owned()
    };
    assert_eq!(
        error("schedule_timezone = \"UTC\"\n"),
        "error: `schedule_timezone` has no effect without `schedule`"
    );
    assert_eq!(
        error("schedule = \"on events only\"\nschedule_timezone = \"UTC\"\n"),
        "error: `schedule_timezone` has no effect with `on events only`"
    );
}
