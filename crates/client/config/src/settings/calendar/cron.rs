//! Cron expressions: five fields as in crontab(5), in a time zone of the system's database.
//!
//! If the clock is set forward, a skipped time is replaced by the moment of the change. If the
//! clock is set back, a repeated time only counts once, unless the expression means every hour or
//! every minute.

use crate::settings::calendar::{CalendarSchedule, ScheduleError};
use croner::Cron;
use croner::parser::{CronParser, Seconds, Year};
use dynflare_core::Timestamp;
use dynflare_net::text::suggest::did_you_mean;
use jiff::tz::TimeZone;

/// The fields of an expression, and their allowed values.
const FIELDS: [(&str, &str); 5] = [
    ("minute", "0 to 59"),
    ("hour", "0 to 23"),
    ("day of the month", "1 to 31 or L"),
    ("month", "1 to 12 or JAN to DEC"),
    ("day of the week", "0 to 7 or SUN to SAT"),
];

/// The hint for an invalid expression.
const SYNTAX_HINT: &str =
    "use numbers, `*`, ranges (1-5), lists (1,15) or steps (*/5), as in crontab(5)";

/// The keywords that replace a whole expression.
const KEYWORDS: &[&str] =
    &["@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"];

/// 2026-01-01 00:00 UTC. An expression is invalid if it has no occurrence after this time.
const PROBE_START: Timestamp = Timestamp::from_secs(1_767_225_600);

/// The time zone of a schedule.
#[derive(Clone)]
pub struct ScheduleTimeZone(TimeZone);

impl ScheduleTimeZone {
    /// Coordinated Universal Time, which needs no database.
    pub(crate) fn utc() -> Self {
        Self(TimeZone::UTC)
    }

    /// The time zone of the system, or UTC if it has none. `variable` is the value of `TZ`. If that
    /// cannot be used, for example in a container without time zone files, this is an error: the
    /// schedule would have other times.
    pub fn of_system(variable: Option<&str>) -> Result<Self, ScheduleError> {
        match (TimeZone::try_system(), variable) {
            (Ok(zone), _) => Ok(Self(zone)),
            (Err(_), Some(name)) => Self::parse(name),
            (Err(_), None) => Ok(Self(TimeZone::UTC)),
        }
    }

    /// Parses a name in the system's time zone database, such as `Europe/Berlin`. `UTC` needs no
    /// database.
    pub fn parse(text: &str) -> Result<Self, ScheduleError> {
        if text == "UTC" {
            return Ok(Self(TimeZone::UTC));
        }
        if let Ok(zone) = TimeZone::get(text) {
            return Ok(Self(zone));
        }
        // A rule in the format of POSIX needs no database either.
        if text.contains(',')
            && let Ok(zone) = TimeZone::posix(text)
        {
            return Ok(Self(zone));
        }

        Err(ScheduleError {
            message: format!("unknown time zone `{text}`"),
            at: 0..text.len(),
            hint: "use a name such as \"Europe/Berlin\", or \"UTC\"; if the system has no time \
                   zone database (package tzdata), use a rule such as \
                   \"CET-1CEST,M3.5.0,M10.5.0/3\"",
        })
    }
}

/// A parsed cron expression with its time zone.
#[derive(Clone, Debug)]
pub struct CronSchedule {
    cron: Cron,
    zone: TimeZone,
}

impl CronSchedule {
    /// Parses an expression: minute, hour, day of the month, month, day of the week.
    pub fn parse(text: &str, zone: &ScheduleTimeZone) -> Result<Self, ScheduleError> {
        let cron = parse_expression(text).ok_or_else(|| schedule_error(text))?;
        let schedule = Self { cron, zone: zone.0.clone() };
        match schedule.next(PROBE_START) {
            Some(_) => Ok(schedule),
            None => Err(ScheduleError {
                message: format!("`{text}` never occurs"),
                at: 0..text.len(),
                hint: "check that the month has this day",
            }),
        }
    }
}

impl CalendarSchedule for CronSchedule {
    fn next(&self, after: Timestamp) -> Option<Timestamp> {
        let after = jiff::Timestamp::from_second(after.as_secs().try_into().ok()?)
            .ok()?
            .to_zoned_datetime(self.zone.clone());
        let next = self.cron.find_next_occurrence(&after, false).ok()?;
        next.timestamp().as_second().try_into().ok().map(Timestamp::from_secs)
    }
}

/// Whether a text has the syntax of a cron expression.
pub fn is_cron_expression(text: &str) -> bool {
    parse_expression(text).is_some()
}

/// Also accepts a step after a single number, such as `0/5`, as the schedules of other clients do.
fn parse_expression(text: &str) -> Option<Cron> {
    let parser = CronParser::builder().seconds(Seconds::Disallowed).year(Year::Disallowed);
    parser.sloppy_ranges(true).build().parse(text).ok()
}

/// Finds the invalid field of an expression: the first one that is invalid together with `*` in all
/// other fields.
fn schedule_error(text: &str) -> ScheduleError {
    let fields: Vec<&str> = text.split_whitespace().collect();
    let at = |field: &str| {
        let start = field.as_ptr().addr() - text.as_ptr().addr();
        start..start + field.len()
    };

    if let [word] = fields[..]
        && word.starts_with('@')
    {
        let suggestion = did_you_mean(word, KEYWORDS.iter().copied());
        let message =
            format!("expected one of {}, found `{word}`{suggestion}", KEYWORDS.join(", "));
        return ScheduleError { message, at: at(word), hint: SYNTAX_HINT };
    }
    if fields.len() != FIELDS.len() {
        let names = FIELDS.map(|(name, _)| name).join(", ");
        let message = format!("expected five fields ({names}), found {}", fields.len());
        return ScheduleError { message, at: 0..text.len(), hint: SYNTAX_HINT };
    }

    for (index, (name, range)) in FIELDS.iter().enumerate() {
        let mut probe = ["*"; FIELDS.len()];
        probe[index] = fields[index];
        if !is_cron_expression(&probe.join(" ")) {
            let message = format!("expected {range} for the {name}, found `{}`", fields[index]);
            return ScheduleError { message, at: at(fields[index]), hint: SYNTAX_HINT };
        }
    }
    ScheduleError {
        message: format!("`{text}` is not a cron expression"),
        at: 0..text.len(),
        hint: SYNTAX_HINT,
    }
}
