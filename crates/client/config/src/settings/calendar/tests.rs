//! Tests expressions, clock changes and error messages.

use super::*;
use dynflare_core::Timestamp;
use dynflare_testkit::requirements::installed;

/// The time zone rule of Berlin. The name is not used, because the time zone database may be
/// missing.
const BERLIN: &str = "CET-1CEST,M3.5.0,M10.5.0/3";

/// 2026-03-29 00:00:00 UTC: one hour later, clocks in Berlin change from 02:00 to 03:00.
const SPRING: Timestamp = Timestamp::from_secs(1_774_742_400);
/// 2026-10-25 00:00:00 UTC: one hour later, clocks in Berlin change from 03:00 to 02:00.
const AUTUMN: Timestamp = Timestamp::from_secs(1_792_886_400);

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

fn times(text: &str, zone: &str) -> CronSchedule {
    CronSchedule::parse(text, &ScheduleTimeZone::parse(zone).expect("a time zone"))
        .expect("an expression")
}

/// The occurrences within a time span after `from`, relative to it.
fn within(times: &CronSchedule, from: Timestamp, span: u64) -> Vec<u64> {
    let next = |at: &Timestamp| {
        times.next(*at).filter(|next| *next <= from.plus(Duration::from_secs(span)))
    };
    std::iter::successors(next(&from), next).map(|at| at.since(from).as_secs()).collect()
}

#[test]
fn every_five_minutes_occurs_on_the_five_minutes_and_always_later() {
    let times = times("*/5 * * * *", "UTC");
    assert_eq!(within(&times, SPRING.plus(Duration::from_secs(1)), HOUR).len(), 12);
    assert_eq!(times.next(SPRING), Some(SPRING.plus(Duration::from_mins(5))));
    assert_eq!(
        times.next(SPRING.plus(Duration::from_mins(5)).minus(Duration::from_secs(1))),
        Some(SPRING.plus(Duration::from_mins(5)))
    );
}

#[test]
fn a_time_skipped_in_spring_is_moved_to_the_clock_change() {
    // 02:30 does not exist on March 29. It exists on the days before and after.
    let times = times("30 2 * * *", BERLIN);
    let start = SPRING.minus(Duration::from_hours(24));
    assert_eq!(within(&times, start, 3 * DAY), [HOUR + HOUR / 2, DAY + HOUR, 2 * DAY + HOUR / 2]);
}

#[test]
fn a_time_repeated_in_autumn_only_occurs_once() {
    let times = times("30 2 * * *", BERLIN);
    let start = AUTUMN.minus(Duration::from_hours(24));
    // 02:30 is 00:30 UTC in summer and 01:30 UTC in winter.
    assert_eq!(
        within(&times, start, 3 * DAY),
        [HOUR / 2, DAY + HOUR / 2, 2 * DAY + HOUR + HOUR / 2]
    );
}

#[test]
fn a_minute_interval_continues_through_clock_changes() {
    let times = times("*/15 * * * *", BERLIN);
    for change in [SPRING, AUTUMN] {
        let found = within(&times, change.minus(Duration::from_hours(1)), 5 * HOUR);
        let expected: Vec<u64> = (1..=20).map(|quarter| quarter * 15 * MINUTE).collect();
        assert_eq!(found, expected);
    }
}

#[test]
#[ignore = "needs the time zones of the system"]
fn finds_a_time_zone_by_name() {
    if !installed(&["/usr/share/zoneinfo/Europe/Berlin"]) {
        return;
    }

    let zone = ScheduleTimeZone::parse("Europe/Berlin").expect("a time zone");
    let by_name = CronSchedule::parse("30 2 * * *", &zone).expect("an expression");
    for start in [SPRING.minus(Duration::from_hours(24)), AUTUMN.minus(Duration::from_hours(24))] {
        assert_eq!(
            within(&by_name, start, 3 * DAY),
            within(&times("30 2 * * *", BERLIN), start, 3 * DAY)
        );
    }
}

#[test]
fn an_error_contains_the_position_of_the_invalid_field() {
    let error = |text: &str| {
        let error = CronSchedule::parse(text, &ScheduleTimeZone::parse("UTC").expect("UTC"))
            .expect_err(text);
        (text[error.at.clone()].to_owned(), error.message)
    };
    for (text, at, description) in [
        ("61 * * * *", "61", "expected 0 to 59 for the minute, found `61`"),
        ("0 24 * * *", "24", "expected 0 to 23 for the hour, found `24`"),
        ("0  0 x * *", "x", "expected 1 to 31 or L for the day of the month, found `x`"),
        ("*/5 * * 13 *", "13", "expected 1 to 12 or JAN to DEC for the month, found `13`"),
        (
            "0 0 * * MOO",
            "MOO",
            "expected 0 to 7 or SUN to SAT for the day of the week, found `MOO`",
        ),
        (
            "0 0 * * 5#2L",
            "5#2L",
            "expected 0 to 7 or SUN to SAT for the day of the week, found `5#2L`",
        ),
        ("*/0 * * * *", "*/0", "expected 0 to 59 for the minute, found `*/0`"),
        (
            "*/5 * * *",
            "*/5 * * *",
            "expected five fields (minute, hour, day of the month, month, day of the week), found \
             4",
        ),
        (
            "0 */5 * * * *",
            "0 */5 * * * *",
            "expected five fields (minute, hour, day of the month, month, day of the week), found \
             6",
        ),
        (
            "@often",
            "@often",
            "expected one of @yearly, @annually, @monthly, @weekly, @daily, @midnight, @hourly, \
             found `@often`",
        ),
        (
            "@dayly",
            "@dayly",
            "expected one of @yearly, @annually, @monthly, @weekly, @daily, @midnight, @hourly, \
             found `@dayly`; did you mean `@daily`?",
        ),
        ("0 0 30 2 *", "0 0 30 2 *", "`0 0 30 2 *` never occurs"),
    ] {
        assert_eq!(error(text), (at.to_owned(), description.to_owned()));
    }
    assert_eq!(
        ScheduleTimeZone::parse("Europe/Atlantis").err().map(|error| error.message),
        Some("unknown time zone `Europe/Atlantis`".to_owned())
    );
}

#[test]
fn a_step_after_a_single_number_continues_to_the_end_of_the_field() {
    let minutes = |text| within(&times(text, "UTC"), SPRING, HOUR);

    assert_eq!(minutes("0/5 * * * *"), minutes("*/5 * * * *"));
    assert_eq!(minutes("10/20 * * * *"), [10 * MINUTE, 30 * MINUTE, 50 * MINUTE]);
}

#[test]
fn accepts_keywords_and_names() {
    assert_eq!(within(&times("@hourly", "UTC"), SPRING, 3 * HOUR), [HOUR, 2 * HOUR, 3 * HOUR]);
    // 2026-03-29 is a Sunday.
    assert_eq!(within(&times("0 6 * * MON-FRI", "UTC"), SPRING, 7 * DAY).len(), 5);
    // A leap day is found even if it is years away.
    let leap = times("0 0 29 2 *", "UTC").next(SPRING).expect("2028");
    assert_eq!(leap, Timestamp::from_secs(1_835_395_200));
}

#[test]
fn the_longest_gap_includes_the_jitter_a_slow_round_and_a_clock_change() {
    let gap = |schedule: Schedule| schedule.max_gap(SPRING).map(|gap| gap.as_secs());
    let of_cron = |text| gap(Schedule::Times(Arc::new(times(text, BERLIN))));

    assert_eq!(gap(Schedule::default()), Some(420));
    assert_eq!(of_cron("*/10 * * * *"), Some(10 * MINUTE + 150));
    assert_eq!(of_cron("0 12 * * *"), Some(25 * HOUR + 150));
    assert_eq!(of_cron("* 9-16 * * 1-5"), Some(2 * DAY + 16 * HOUR + MINUTE + 150));
    assert_eq!(gap(Schedule::EventsOnly), None);
}
