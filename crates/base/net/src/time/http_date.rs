//! Parses HTTP dates (RFC 9110 §5.6.7) and `Retry-After` (§10.2.3).

use crate::text::encoding::is_decimal;
use crate::time::clock::unix_time;
use dynflare_core::Timestamp;
use httpdate::parse_http_date;
use hyper::HeaderMap;
use hyper::header::RETRY_AFTER;
use std::time::{Duration, SystemTime};

/// How long the other side asks to wait: a number of seconds, or the time until a date (zero if it
/// has passed). `None` if the header is missing, invalid, or repeated with different values.
pub fn retry_after(headers: &HeaderMap, now: SystemTime) -> Option<Duration> {
    let mut values = headers.get_all(RETRY_AFTER).iter();
    let value = values.next()?;
    if values.any(|other| other != value) {
        return None;
    }
    let text = value.to_str().ok()?.trim();
    if is_decimal(text) {
        // A number that is too large means a very long time (RFC 9111 §1.2.2 defines the same for
        // its seconds).
        return Some(Duration::from_secs(text.parse().unwrap_or(u64::from(u32::MAX))));
    }
    Some(parse_http_date(text).ok()?.duration_since(now).unwrap_or_default())
}

/// The server's time, from the `Date` header.
pub fn of_server(headers: &HeaderMap) -> Option<Timestamp> {
    let date = headers.get(hyper::header::DATE)?.to_str().ok()?;
    parse_http_date(date).ok().map(unix_time)
}

/// Formats a time as `2026-11-23 05:49 UTC`. Times after the year 9999 are shown as its
/// last minute.
pub fn format_utc_minutes(at: Timestamp) -> String {
    let time = i64::try_from(at.as_secs())
        .ok()
        .and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
    time.unwrap_or(jiff::Timestamp::MAX).strftime("%Y-%m-%d %H:%M UTC").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::HeaderValue;
    use std::time::UNIX_EPOCH;

    /// 1994-11-06 08:49:37, the example of RFC 9110 §5.6.7.
    const EXAMPLE: Timestamp = Timestamp::from_secs(784_111_777);

    fn wait(value: &'static str, now: Timestamp) -> Option<u64> {
        let headers = HeaderMap::from_iter([(RETRY_AFTER, HeaderValue::from_static(value))]);
        let now = UNIX_EPOCH + Duration::from_secs(now.as_secs());
        retry_after(&headers, now).map(|wait| wait.as_secs())
    }

    #[test]
    fn parses_all_three_date_formats() {
        for text in [
            "Sun, 06 Nov 1994 08:49:37 GMT",
            "Sunday, 06-Nov-94 08:49:37 GMT",
            "Sun Nov  6 08:49:37 1994",
        ] {
            assert_eq!(wait(text, EXAMPLE.minus(Duration::from_mins(5))), Some(300), "{text}");
        }
        assert_eq!(
            wait("Thu, 29 Feb 2024 00:00:00 GMT", Timestamp::from_secs(1_709_164_799)),
            Some(1)
        );
    }

    #[test]
    fn retry_after_is_a_number_of_seconds_or_a_date() {
        assert_eq!(wait("37", Timestamp::EPOCH), Some(37));
        assert_eq!(
            wait("Sun, 06 Nov 1994 08:49:37 GMT", EXAMPLE.minus(Duration::from_mins(5))),
            Some(300)
        );
        assert_eq!(
            wait("Sun, 06 Nov 1994 08:49:37 GMT", EXAMPLE.plus(Duration::from_secs(1))),
            Some(0)
        );
        assert_eq!(wait("99999999999999999999999", Timestamp::EPOCH), Some(u64::from(u32::MAX)));
    }

    #[test]
    fn an_invalid_retry_after_is_ignored() {
        for text in
            ["", "soon", "-5", "1.5", "Sun, 32 Nov 1994 08:49:37 GMT", "Sun, 06 Nov 1994 08:49 GMT"]
        {
            assert_eq!(wait(text, Timestamp::EPOCH), None, "{text}");
        }
        assert_eq!(retry_after(&HeaderMap::new(), UNIX_EPOCH), None);
    }

    #[test]
    fn formats_a_time_to_the_minute() {
        assert_eq!(format_utc_minutes(Timestamp::EPOCH), "1970-01-01 00:00 UTC");
        assert_eq!(format_utc_minutes(EXAMPLE), "1994-11-06 08:49 UTC");
        assert_eq!(format_utc_minutes(Timestamp::from_secs(1_709_251_199)), "2024-02-29 23:59 UTC");
        assert_eq!(format_utc_minutes(Timestamp::MAX), "9999-12-30 22:00 UTC");
    }
}
