//! Interprets the response to a notification.

use crate::http::HttpChannelRow;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::http::HttpResponse;
use dynflare_net::time::http_date;
use serde_json::Value;
use std::time::{Duration, SystemTime};

/// The JSON pointers to the error messages of the services: Telegram; Gotify; ntfy, Matrix;
/// Discord; Pushover; Uptime Kuma; `DingTalk`, `WeCom`.
const ERROR_POINTERS: [&str; 7] =
    ["/description", "/errorDescription", "/error", "/message", "/errors/0", "/msg", "/errmsg"];

/// The values of `errcode` for a busy server, and for too many messages at `WeCom` and `DingTalk`.
const TEMPORARY_CODES: [i64; 3] = [-1, 45_009, 130_101];

/// Returns an error unless the message was accepted, which a successful status usually means (RFC
/// 9110 §15.3).
pub(super) fn check_notification_response(
    response: &HttpResponse,
    row: &HttpChannelRow,
) -> Result<(), Fault> {
    let json: Option<Value> = serde_json::from_slice(&response.body).ok();
    let retry_after = || {
        http_date::retry_after(&response.headers, SystemTime::now())
            .or_else(|| retry_delay(json.as_ref()?, row))
    };
    let fault = match response.status {
        // <https://healthchecks.io/docs/http_api/>
        200 if response.body.trim_ascii() == b"OK (not found)" => {
            Fault::new(FaultClass::NoSuchName, "the server does not know this check")
                .with_hint("check the ping URL")
        }
        200 if response.body.trim_ascii() == b"OK (rate limited)" => {
            Fault::new(FaultClass::RateLimited, "the server ignores more than five pings a minute")
                .with_hint("give each job its own check")
                .with_retry_after(Some(Duration::from_secs(60)))
        }
        200..=299 if is_unexpected_page(&response.body, row) => Fault::invalid(
            "the server answered with a web page, not as its API does",
        )
        .with_hint("check the URL; if a login page protects the server, exempt this URL from it"),
        200..=299 => match json.as_ref().and_then(refusal_in_body) {
            Some(fault) => fault,
            None => return Ok(()),
        },
        300..=399 => Fault::invalid(
            "the server redirects to another URL, which Dynflare does not follow",
        )
        .with_hint(
            "set the URL that it redirects to; if that is a login page, exempt this URL from the \
             login",
        ),
        401 | 403 if row.pings.is_some() => {
            Fault::new(FaultClass::Denied, "the server refused the ping").with_hint(
                "check the ping URL; if a login protects the server, exempt this URL from it",
            )
        }
        401 => Fault::new(FaultClass::Denied, "the credentials were rejected")
            .with_hint("check the token, or the user name and password"),
        403 => Fault::new(FaultClass::Denied, "the server does not allow this message").with_hint(
            "check that the sender may write to this receiver, and that the URL is still valid",
        ),
        404 | 410 => Fault::new(FaultClass::NoSuchName, "the server did not find this URL")
            .with_hint("check the URL and the names in it"),
        408 | 425 | 500..=599 => {
            Fault::new(FaultClass::Unavailable, "the server has a temporary problem")
                .with_retry_after(retry_after())
        }
        429 => Fault::new(FaultClass::RateLimited, "the server received too many messages")
            .with_retry_after(retry_after()),
        400..=499 => Fault::invalid("the server rejected the message"),
        _ => Fault::unexpected("the server sent an invalid HTTP status"),
    };

    let fault = (row.explain)(fault, response.status, json.as_ref().unwrap_or(&Value::Null));
    let fault = fault.with_status(format!("HTTP {}", response.status));
    let said = error_message(response, json.as_ref()).or(fault.said);
    Err(Fault { said, ..fault })
}

/// The refusal in a response with a successful status. `DingTalk` and `WeCom` always send
/// status 200.
fn refusal_in_body(json: &Value) -> Option<Fault> {
    // Some services repeat the status there.
    let code = json["errcode"].as_i64().filter(|code| !matches!(code, 0 | 200));
    if code.is_some_and(|code| TEMPORARY_CODES.contains(&code)) {
        return Some(Fault::new(
            FaultClass::Unavailable,
            "the server does not accept messages at the moment",
        ));
    }

    (code.is_some() || json["ok"] == false).then(|| {
        Fault::invalid("the server rejected the message").with_hint(
            "check the URL, and what the receiver requires of a message, such as a keyword",
        )
    })
}

/// Whether a web page has answered in place of the target. A webhook may answer with any page
/// except a login form.
fn is_unexpected_page(body: &[u8], row: &HttpChannelRow) -> bool {
    let without_quotes =
        String::from_utf8_lossy(body).to_ascii_lowercase().replace(['"', '\''], "");
    let asks_for_password = without_quotes.contains("type=password");
    is_web_page(body) && (asks_for_password || !row.may_return_page)
}

/// The media type does not show this, because some APIs declare their plain `ok` as HTML.
fn is_web_page(body: &[u8]) -> bool {
    String::from_utf8_lossy(body).trim_start_matches('\u{feff}').trim_start().starts_with('<')
}

/// The delay that the body requests.
fn retry_delay(json: &Value, row: &HttpChannelRow) -> Option<Duration> {
    let (pointer, units_per_second) = row.retry_delay?;
    let seconds = json.pointer(pointer)?.as_f64()? / units_per_second;
    Duration::try_from_secs_f64(seconds).ok()
}

/// The error message of the server.
fn error_message(response: &HttpResponse, json: Option<&Value>) -> Option<String> {
    if let Some(json) = json {
        let messages = ERROR_POINTERS.iter().filter_map(|pointer| json.pointer(pointer)?.as_str());
        return messages.map(str::to_owned).max_by_key(String::len).filter(|text| !text.is_empty());
    }

    let text = String::from_utf8_lossy(&response.body).trim().to_owned();
    (!text.is_empty() && !is_web_page(&response.body)).then_some(text)
}
