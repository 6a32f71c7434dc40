//! Interprets error responses of the API: a table of error codes, and rules for responses without a
//! known code.
//!
//! Sources: <https://developers.cloudflare.com/fundamentals/api/troubleshooting/> and the error
//! pages of the DNS API, compared with reports of users. Each known code has a message by Dynflare.
//! The fault also quotes the API's own message, without any part of the credential.

use crate::cloudflare::json::EnvelopeError;
use crate::cloudflare::settings::CloudflareCredential;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::record::RrSetKey;
use dynflare_net::RequestEffect;
use dynflare_net::http::{HttpResponse, header};
use itertools::Itertools;
use std::iter::successors;
use std::time::Duration;

/// How long all requests are rejected after more than 1,200 requests in five minutes, if the
/// response does not specify it:
/// <https://developers.cloudflare.com/fundamentals/api/reference/limits/>.
const BLOCK_TIME: Duration = Duration::from_secs(300);

/// Users report this code, with status 429, after five requests with an invalid token.
const TOO_MANY_FAILED_LOGINS: i64 = 10502;

/// What a request was about, for error messages.
#[derive(Clone, Copy)]
pub(super) struct CloudflareErrorContext<'a> {
    pub(super) credential: &'a CloudflareCredential,
    pub(super) zone: Option<&'a str>,
    pub(super) key: Option<&'a RrSetKey>,
}

/// The message for an error code. `{who}` stands for the kind of credential, `{give}` for how to
/// add a permission, `{page}` for where to do that, and `{zone}` and `{record}` for what the
/// request was about.
struct Row {
    code: i64,
    /// The row only applies if the API's message contains this text.
    message: &'static str,
    class: FaultClass,
    description: &'static str,
    hint: &'static str,
}

const fn row(
    code: i64,
    message: &'static str,
    class: FaultClass,
    description: &'static str,
    hint: &'static str,
) -> Row {
    Row { code, message, class, description, hint }
}

// The API has the same reply for each of these causes.
const REJECTED: &str = "your Cloudflare {who} has expired or is invalid";
const REJECTED_OR_LIMITED: &str = "your Cloudflare {who} is expired, revoked or lacks access";
const REJECTED_TOO_OFTEN: &str =
    "Cloudflare has rejected your {who} too often, and blocks it for a while";

const GIVE_EDIT: &str = "{give} the permission Zone.DNS:Edit on {zone} ({page})";
const CHECK_CREDENTIAL: &str =
    "check that your {who} is valid, and has not expired or been revoked ({page})";
const USE_ONE_KIND: &str =
    "set either a token alone, or a global API key and the e-mail address of its user";

/// The known error codes, sorted. If a code has several rows, the first match applies.
#[rustfmt::skip]
const CODES: &[Row] = &[
    row(0, "zone.list", FaultClass::Denied, "the {who} has no permission to list zones",
        "set `zone_id` for {zone}, or {give} Zone.Zone:Read on all zones"),
    row(0, "requires permission", FaultClass::Denied, "the {who} lacks a permission", GIVE_EDIT),
    row(971, "", FaultClass::RateLimited, "Cloudflare received too many requests",
        "check what else uses this account; Cloudflare allows 1,200 requests in five minutes"),
    row(1000, "", FaultClass::Denied, REJECTED, ""),
    row(
        1004, "", FaultClass::Invalid, "the record was rejected as invalid",
        "check the settings of {record}"
    ),
    row(1038, "", FaultClass::Invalid, "Cloudflare cannot change records in zones under .cf, .ga, \
                                        .gq, .ml and .tk",
        "move {zone} to another provider, or change {record} in the dashboard"),
    row(1043, "", FaultClass::Invalid, "{record} belongs to a Cloudflare product, such as a \
                                        Worker, and is read-only",
        "remove the hostname from that product in the dashboard, or remove {record} from the \
         configuration"),
    row(6003, "", FaultClass::Denied, "the HTTP headers with the {who} were rejected",
        "copy the {who} again, without quotes or line breaks"),
    row(6102, "", FaultClass::Denied, "the e-mail address of the global API key has an invalid \
                                       format", USE_ONE_KIND),
    row(6103, "", FaultClass::Denied, "the global API key has an invalid format", USE_ONE_KIND),
    row(6111, "", FaultClass::Denied, "the {who} has an invalid format",
        "copy the {who} again: it is incomplete, contains a line break or quotes, or is the name \
         of a file"),
    row(7000, "", FaultClass::Unexpected, "Cloudflare does not know this path", "check `base_url`"),
    row(7001, "", FaultClass::Unexpected, "Cloudflare does not allow this method here",
        "check `base_url`"),
    row(7003, "", FaultClass::NoSuchZone, "Cloudflare does not know this zone ID",
        "set `zone_id` to the 32-character ID on the overview page of {zone}"),
    row(
        9000, "", FaultClass::Invalid, "the hostname was rejected as invalid",
        "check the spelling of {record}"
    ),
    row(9003, "", FaultClass::Invalid, "this IP address cannot be proxied",
        "turn off the proxy for {record} in your settings and in the dashboard, because it cannot \
         reach a private address"),
    row(
        9004, "", FaultClass::Invalid, "a record of this type cannot be proxied",
        "remove `proxied` from {record}"
    ),
    row(9005, "", FaultClass::Invalid, "the content is not valid for this record type",
        "check the content of {record}"),
    row(9006, "", FaultClass::Invalid, "the content is not a valid IPv6 address",
        "check the content of {record}"),
    row(9021, "", FaultClass::Invalid, "the TTL was rejected", "set the TTL to 1 (automatic) or 60 \
        to 86400 seconds"),
    row(9103, "", FaultClass::Denied, "the e-mail address and the global API key do not belong \
                                       together", USE_ONE_KIND),
    row(
        9106, "", FaultClass::Denied, "the credentials are incomplete or have the wrong format",
        USE_ONE_KIND
    ),
    row(9109, "location", FaultClass::Denied, "the {who} is not allowed from this machine's IP \
        address",
        "remove the client IP address filter of the {who}, because the address of this machine \
         changes ({page})"),
    row(9109, "Unauthorized", FaultClass::Denied, "the {who} has no access to {zone}",
        "check `zone_id` if it is set, or {give} the permission Zone.DNS:Edit on {zone} ({page})"),
    row(9109, "", FaultClass::Denied, REJECTED, ""),
    row(9207, "", FaultClass::Invalid, "Cloudflare could not read the request",
        "check the settings of {record}; if they are correct, please report this as a bug"),
    row(
        9300, "", FaultClass::Invalid, "the plan of {zone} does not allow this many tags",
        "remove `tags` from {record}"
    ),
    row(9313, "", FaultClass::Invalid, "the comment is longer than the plan of {zone} allows",
        "shorten the comment to 100 characters"),
    row(10000, "", FaultClass::Denied, REJECTED_OR_LIMITED, ""),
    row(81044, "", FaultClass::Unconfirmed, "the record no longer exists", ""),
    row(81045, "", FaultClass::Invalid, "{zone} has reached the record limit of its plan",
        "delete records that are not needed"),
    row(81053, "", FaultClass::Invalid,
        "{record} conflicts with another record of the same hostname",
        "delete the other record, or remove {record} from the configuration"),
    row(81054, "", FaultClass::Invalid,
        "{record} conflicts with a CNAME record of the same hostname",
        "delete the CNAME record, or remove {record} from the configuration"),
    row(81057, "", FaultClass::Unconfirmed, "the record already exists", ""),
    row(81058, "", FaultClass::Unconfirmed, "an identical record already exists", ""),
    row(81062, "", FaultClass::Invalid, "{record} belongs to a Cloudflare Worker",
        "remove the hostname from that Worker in the dashboard, or remove {record} from the \
         configuration"),
];

/// The API has the same code for an invalid token and for one without a permission. A change is
/// only sent after the token has read the records, so it is valid then.
const READ_ONLY: Row =
    row(10000, "", FaultClass::Denied, "the {who} lacks a permission", GIVE_EDIT);

/// What an error response means for its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CloudflareErrorKind {
    /// The API rejected the content of the request. A different request may succeed.
    Refused,
    /// The API does not have this path or method.
    Unsupported,
    /// The request is not the cause: credentials, limits, an outage, or unknown.
    Other,
}

/// A failed request.
#[derive(Debug)]
pub(super) struct CloudflareError {
    pub(super) fault: Box<Fault>,
    pub(super) kind: CloudflareErrorKind,
    /// The most specific code that has a message.
    pub(super) code: Option<i64>,
}

/// An error that the request did not cause.
impl From<Fault> for CloudflareError {
    fn from(fault: Fault) -> Self {
        Self::new(fault, CloudflareErrorKind::Other)
    }
}

impl From<CloudflareError> for Fault {
    fn from(error: CloudflareError) -> Self {
        *error.fault
    }
}

impl CloudflareError {
    fn new(fault: Fault, kind: CloudflareErrorKind) -> Self {
        Self { fault: Box::new(fault), kind, code: None }
    }

    /// Adds the status, and the reply without the credentials. If these look like the other kind,
    /// the hint says so.
    fn with_details(self, status: String, reply: &str, credential: &CloudflareCredential) -> Self {
        let mut fault = self.fault.with_status(status);
        if !reply.is_empty() {
            fault = fault.with_reply(credential.mask_text(reply));
        }
        if fault.class == FaultClass::Denied
            && let Some(hint) = credential.wrong_kind_hint()
        {
            fault = fault.with_hint(hint);
        }
        Self { fault: Box::new(fault), ..self }
    }

    /// Whether the API may require the whole record instead of only the changes. Codes with another
    /// known cause are excluded. For an unknown code, it is worth sending one more request.
    pub(super) fn may_want_whole_record(&self) -> bool {
        self.kind == CloudflareErrorKind::Refused
            && self.fault.class == FaultClass::Invalid
            && !matches!(
                self.code,
                Some(
                    1038 | 1043 | 9000 | 9003..=9006 | 9300 | 9313 | 81045 | 81053 | 81054 | 81062
                )
            )
    }

    /// Whether another record at the name conflicts with this one.
    pub(super) fn is_clash(&self) -> bool {
        matches!(self.code, Some(81053 | 81054))
    }
}

/// Interprets an error response in the API's envelope.
pub(super) fn refused(
    response: &HttpResponse,
    errors: &[EnvelopeError],
    effect: RequestEffect,
    context: CloudflareErrorContext<'_>,
) -> CloudflareError {
    let (codes, message) = error_chain(errors);
    let status = status_text(response.status, &codes);
    let known_row = codes.iter().rev().find_map(|code| lookup(*code, &message));
    let code = known_row.map(|row| row.code);

    let error = match (response.status, known_row) {
        (429, _) if codes.contains(&TOO_MANY_FAILED_LOGINS) => {
            let fault =
                Fault { what: fill(REJECTED_TOO_OFTEN, context), ..rate_limit_fault(response) };
            fault.with_hint(fill(CHECK_CREDENTIAL, context)).into()
        }
        (429, _) => rate_limit_fault(response).into(),
        (500.., _) => outage_fault(effect).into(),
        (403, Some(row)) if row.code == READ_ONLY.code && effect == RequestEffect::Write => {
            by_row(&READ_ONLY, response, context)
        }
        (_, Some(row)) => by_row(row, response, context),
        (status, None) => by_status(status, effect, context),
    };
    CloudflareError { code, ..error.with_details(status, &message, context.credential) }
}

fn by_row(
    row: &Row,
    response: &HttpResponse,
    context: CloudflareErrorContext<'_>,
) -> CloudflareError {
    let kind = match row.class {
        FaultClass::RateLimited => return rate_limit_fault(response).into(),
        FaultClass::Invalid | FaultClass::Unconfirmed => CloudflareErrorKind::Refused,
        FaultClass::Unexpected => CloudflareErrorKind::Unsupported,
        _ => CloudflareErrorKind::Other,
    };

    let mut fault = Fault::new(row.class, fill(row.description, context));
    if !row.hint.is_empty() {
        fault = fault.with_hint(fill(row.hint, context));
    } else if row.class == FaultClass::Denied {
        fault = fault.with_hint(context.credential.replacement_hint());
    }
    CloudflareError::new(fault, kind)
}

fn lookup(code: i64, message: &str) -> Option<&'static Row> {
    CODES.iter().find(|row| row.code == code && message.contains(row.message))
}

/// Interprets a response that is not in the API's envelope, such as a page from Cloudflare's edge
/// or a proxy.
pub(super) fn unreadable(
    response: &HttpResponse,
    effect: RequestEffect,
    context: CloudflareErrorContext<'_>,
) -> CloudflareError {
    let message = without_tags(&String::from_utf8_lossy(&response.body));
    let edge = edge_code(&message);
    let status = match edge {
        Some(code) => format!("HTTP {}, error {code}", response.status),
        None => format!("HTTP {}", response.status),
    };

    let error = match (response.status, edge) {
        (429, _) | (_, Some(1015)) => rate_limit_fault(response).into(),
        (_, Some(code)) => by_edge_code(code).into(),
        (500.., None) => outage_fault(effect).into(),
        (200..=299, None) => not_the_api(response, effect).into(),
        // The API's own refusals are in the envelope.
        (403, None) => {
            let page = not_the_api(response, effect);
            Fault { class: FaultClass::Denied, is_from_gateway: true, ..page }.into()
        }
        (status, None) => by_status(status, effect, context),
    };
    error.with_details(status, &message, context.credential)
}

/// The error for a response in the envelope whose content does not have the documented types.
pub(super) fn malformed(
    response: &HttpResponse,
    reason: &str,
    effect: RequestEffect,
) -> CloudflareError {
    let description = format!("unexpected response from Cloudflare: {reason}");
    unknown_reply(effect, description).with_status(format!("HTTP {}", response.status)).into()
}

/// The fault for a successful response without the list that was requested.
pub(super) fn missing_list() -> Fault {
    unknown_reply(RequestEffect::Read, "unexpected response from Cloudflare: the list is missing")
}

/// The fault for a reply that Dynflare does not understand. After a write, its class alone would
/// not show that.
fn unknown_reply(effect: RequestEffect, description: impl Into<String>) -> Fault {
    Fault::new(effect.unclear_class(), description).with_hint(FaultClass::Unexpected.remedy())
}

fn by_status(
    status: u16,
    effect: RequestEffect,
    context: CloudflareErrorContext<'_>,
) -> CloudflareError {
    let wrong_url = |description| Fault::unexpected(description).with_hint("check `base_url`");
    match status {
        200..=299 => {
            unknown_reply(effect, "Cloudflare reported neither success nor an error").into()
        }
        300..=399 => wrong_url("Cloudflare returned a redirect, which is not followed").into(),
        401 | 403 => {
            let fault = Fault::new(FaultClass::Denied, fill(REJECTED_OR_LIMITED, context));
            fault.with_hint(context.credential.replacement_hint()).into()
        }
        404 | 405 => {
            let fault = wrong_url("Cloudflare does not support this request");
            CloudflareError::new(fault, CloudflareErrorKind::Unsupported)
        }
        408 => outage_fault(effect).into(),
        _ => {
            let fault = Fault::invalid("Cloudflare rejected the request");
            CloudflareError::new(fault, CloudflareErrorKind::Refused)
        }
    }
}

fn outage_fault(effect: RequestEffect) -> Fault {
    match effect {
        RequestEffect::Read => {
            Fault::new(FaultClass::Unavailable, "Cloudflare is temporarily unavailable")
        }
        RequestEffect::Write => Fault::new(
            FaultClass::Unconfirmed,
            "Cloudflare reported a server error during the update",
        ),
    }
}

fn rate_limit_fault(response: &HttpResponse) -> Fault {
    Fault::new(FaultClass::RateLimited, "Cloudflare received too many requests")
        .with_hint(
            "check what else uses this account; Cloudflare allows 1,200 requests in five minutes",
        )
        .with_retry_after(Some(requested_wait(response)))
}

/// How long to wait after reaching the limit: `Retry-After`, otherwise `t` of `Ratelimit:
/// "default";r=0;t=30`, otherwise [`BLOCK_TIME`].
fn requested_wait(response: &HttpResponse) -> Duration {
    let header = |name: &str| response.headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(wait) = header("retry-after").and_then(parse_seconds) {
        return wait;
    }

    let Some(limits) = header("ratelimit") else { return BLOCK_TIME };
    limits.split(',').filter_map(time_until_reset).max().unwrap_or(BLOCK_TIME)
}

/// The time until one limit in `Ratelimit` is reset; `None` if it has requests left.
fn time_until_reset(limit: &str) -> Option<Duration> {
    let parameter =
        |prefix: &str| limit.split(';').find_map(|part| part.trim().strip_prefix(prefix));
    if parameter("r=")? != "0" {
        return None;
    }
    parse_seconds(parameter("t=")?)
}

fn parse_seconds(text: &str) -> Option<Duration> {
    text.trim().parse().ok().map(Duration::from_secs)
}

/// Interprets an error page of Cloudflare's edge. The request did not reach the API.
///
/// Source:
/// <https://developers.cloudflare.com/support/troubleshooting/http-status-codes/cloudflare-1xxx-errors/>.
fn by_edge_code(code: u32) -> Fault {
    if matches!(code, 1006..=1010 | 1012 | 1020 | 1106) {
        let hint = "look up the error code in Cloudflare's documentation, and ask Cloudflare to \
                    remove the block";
        return Fault::new(
            FaultClass::Barred,
            "Cloudflare blocks all requests from this machine's IP address",
        )
        .with_hint(hint);
    }
    Fault::new(
        FaultClass::Unavailable,
        "Cloudflare returned an error page instead of a response of the API",
    )
}

fn not_the_api(response: &HttpResponse, effect: RequestEffect) -> Fault {
    let description =
        match response.headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()) {
            Some(media) => format!("the response is {media} and does not come from the API"),
            None => "the response does not come from the API".to_owned(),
        };
    Fault::new(effect.unclear_class(), description).with_hint(
        "if this continues, look for a proxy or login page in your network, or a wrong `base_url`; \
         `--debug` shows the reply",
    )
}

/// The number in `error code: 1020` or `Error 1020`, if it is an error code of Cloudflare's edge.
fn edge_code(text: &str) -> Option<u32> {
    let text = text.to_ascii_lowercase();
    text.match_indices("error").find_map(|(at, word)| {
        let rest = text[at + word.len()..].trim_start();
        let rest = rest.strip_prefix("code").unwrap_or(rest);
        let rest = rest.trim_start_matches([':', ' ']);
        let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
        digits.parse().ok().filter(|code| (1000..1200).contains(code))
    })
}

/// The text of a page without its tags, on one line.
fn without_tags(text: &str) -> String {
    let mut shown = String::new();
    let mut in_tag = false;
    for c in text.chars().take(4096) {
        match c {
            '<' => in_tag = true,
            '>' => {
                in_tag = false;
                shown.push(' ');
            }
            _ if in_tag => {}
            _ => shown.push(c),
        }
    }
    shown.split_whitespace().join(" ").chars().take(200).collect()
}

/// The codes from the most general to the most specific, and all of their messages.
fn error_chain(errors: &[EnvelopeError]) -> (Vec<i64>, String) {
    let chain = successors(errors.first(), |error| error.error_chain.first());
    let (codes, messages): (_, Vec<_>) = chain.map(|error| (error.code, &*error.message)).unzip();
    (codes, messages.join(": "))
}

/// The status as text: `HTTP 403, 9109`, or `HTTP 400, 6003/6111` for nested errors.
fn status_text(status: u16, codes: &[i64]) -> String {
    if codes.is_empty() {
        format!("HTTP {status}")
    } else {
        format!("HTTP {status}, {}", codes.iter().join("/"))
    }
}

fn fill(text: &str, context: CloudflareErrorContext<'_>) -> String {
    let record = context.key.map_or_else(|| "the record".to_owned(), ToString::to_string);
    text.replace("{who}", context.credential.noun())
        .replace("{give}", context.credential.permission_hint_prefix())
        .replace("{page}", context.credential.token_page())
        .replace("{zone}", context.zone.unwrap_or("the zone"))
        .replace("{record}", &record)
}

#[cfg(test)]
mod tests;
