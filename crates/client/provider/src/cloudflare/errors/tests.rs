//! Checks the exact message for every error response.

use super::*;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_net::http::header::{HeaderMap, HeaderName, HeaderValue};
use dynflare_net::secret::Secret;

const READ: RequestEffect = RequestEffect::Read;
const WRITE: RequestEffect = RequestEffect::Write;

fn answer(status: u16, headers: &[(&'static str, &'static str)], body: &str) -> HttpResponse {
    let headers: HeaderMap = headers
        .iter()
        .map(|&(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)))
        .collect();
    HttpResponse { status, headers, body: body.as_bytes().to_vec() }
}

fn error(code: i64, message: &str) -> EnvelopeError {
    EnvelopeError { code, message: message.to_owned(), error_chain: Vec::new() }
}

fn token() -> CloudflareCredential {
    CloudflareCredential::Token(Secret::new("cfut_very-secret"))
}

fn key() -> RrSetKey {
    RrSetKey { name: DomainName::parse("www.example.org").expect("a name"), rtype: RecordType::A }
}

fn judge(
    response: &HttpResponse,
    errors: &[EnvelopeError],
    effect: RequestEffect,
) -> CloudflareError {
    let context = CloudflareErrorContext {
        credential: &token(),
        zone: Some("example.org"),
        key: Some(&key()),
    };
    refused(response, errors, effect, context)
}

fn judge_page(response: &HttpResponse, effect: RequestEffect) -> CloudflareError {
    let context = CloudflareErrorContext {
        credential: &token(),
        zone: Some("example.org"),
        key: Some(&key()),
    };
    unreadable(response, effect, context)
}

/// An error code, the API's message, Dynflare's message, and the hint.
type Sentence = (i64, &'static str, &'static str, &'static str);

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    (0, "Actor 'x' requires permission 'com.cloudflare.api.account.zone.list' to list zones",
        "the token has no permission to list zones",
        "set `zone_id` for example.org, or give the token Zone.Zone:Read on all zones"),
    (0, "Actor 'x' requires permission 'com.cloudflare.api.account.zone.dns'",
        "the token lacks a permission",
        "give the token the permission Zone.DNS:Edit on example.org \
         (https://dash.cloudflare.com/profile/api-tokens)"),
    (971, "Please wait and consider throttling your request speed",
        "Cloudflare received too many requests",
        "check what else uses this account; Cloudflare allows 1,200 requests in five minutes"),
    (1000, "Invalid API Token",
        "your Cloudflare token has expired or is invalid",
        "create a token with Zone.DNS:Edit for your domain \
         (https://dash.cloudflare.com/profile/api-tokens)"),
    (1004, "DNS Validation Error",
        "the record was rejected as invalid",
        "check the settings of www.example.org A"),
    (1038, "You cannot use this API for domains with a .cf, .ga, .gq, .ml, or .tk TLD",
        "Cloudflare cannot change records in zones under .cf, .ga, .gq, .ml and .tk",
        "move example.org to another provider, or change www.example.org A in the dashboard"),
    (1043, "Unable to edit this record as this has been configured as read only.",
        "www.example.org A belongs to a Cloudflare product, such as a Worker, and is read-only",
        "remove the hostname from that product in the dashboard, or remove www.example.org A from \
         the configuration"),
    (6003, "Invalid request headers",
        "the HTTP headers with the token were rejected",
        "copy the token again, without quotes or line breaks"),
    (6102, "Invalid format for X-Auth-Email header",
        "the e-mail address of the global API key has an invalid format",
        "set either a token alone, or a global API key and the e-mail address of its user"),
    (6103, "Invalid format for X-Auth-Key header",
        "the global API key has an invalid format",
        "set either a token alone, or a global API key and the e-mail address of its user"),
    (6111, "Invalid format for Authorization header",
        "the token has an invalid format",
        "copy the token again: it is incomplete, contains a line break or quotes, or is the name \
         of a file"),
    (7000, "No route for that URI",
        "Cloudflare does not know this path",
        "check `base_url`"),
    (7001, "Method POST not available for that URI",
        "Cloudflare does not allow this method here",
        "check `base_url`"),
    (7003, "Could not route to /zones/x/dns_records, perhaps your object identifier is invalid?",
        "Cloudflare does not know this zone ID",
        "set `zone_id` to the 32-character ID on the overview page of example.org"),
    (9000, "DNS name is invalid.",
        "the hostname was rejected as invalid",
        "check the spelling of www.example.org A"),
    (9003, "Target 192.168.1.2 is not allowed for a proxied record.",
        "this IP address cannot be proxied",
        "turn off the proxy for www.example.org A in your settings and in the dashboard, because it \
         cannot reach a private address"),
    (9004, "This record type cannot be proxied.",
        "a record of this type cannot be proxied",
        "remove `proxied` from www.example.org A"),
    (9005, "Content for A record must be a valid IPv4 address.",
        "the content is not valid for this record type",
        "check the content of www.example.org A"),
    (9006, "Content for AAAA record must be a valid IPv6 address.",
        "the content is not a valid IPv6 address",
        "check the content of www.example.org A"),
    (9021, "Invalid TTL. Must be between 60 and 86400 seconds, or 1 for Automatic.",
        "the TTL was rejected",
        "set the TTL to 1 (automatic) or 60 to 86400 seconds"),
    (9103, "Unknown X-Auth-Key or X-Auth-Email",
        "the e-mail address and the global API key do not belong together",
        "set either a token alone, or a global API key and the e-mail address of its user"),
    (9106, "Missing X-Auth-Key, X-Auth-Email or Authorization headers",
        "the credentials are incomplete or have the wrong format",
        "set either a token alone, or a global API key and the e-mail address of its user"),
    (9109, "Cannot use the access token from location: 203.0.113.7",
        "the token is not allowed from this machine's IP address",
        "remove the client IP address filter of the token, because the address of this machine \
         changes (https://dash.cloudflare.com/profile/api-tokens)"),
    (9109, "Unauthorized to access requested resource",
        "the token has no access to example.org",
        "check `zone_id` if it is set, or give the token the permission Zone.DNS:Edit on \
         example.org (https://dash.cloudflare.com/profile/api-tokens)"),
    (9109, "Invalid access token",
        "your Cloudflare token has expired or is invalid",
        "create a token with Zone.DNS:Edit for your domain \
         (https://dash.cloudflare.com/profile/api-tokens)"),
    (9207, "Request body is invalid.",
        "Cloudflare could not read the request",
        "check the settings of www.example.org A; if they are correct, please report this as a \
         bug"),
    (9300, "DNS record has 1 tags, exceeding the quota of 0.",
        "the plan of example.org does not allow this many tags",
        "remove `tags` from www.example.org A"),
    (9313, "DNS record comment exceeds the maximum length of 100 characters.",
        "the comment is longer than the plan of example.org allows",
        "shorten the comment to 100 characters"),
    (10000, "Authentication error",
        "your Cloudflare token is expired, revoked or lacks access",
        "create a token with Zone.DNS:Edit for your domain \
         (https://dash.cloudflare.com/profile/api-tokens)"),
    (81044, "Record does not exist.",
        "the record no longer exists",
        ""),
    (81045, "Record quota exceeded.",
        "example.org has reached the record limit of its plan",
        "delete records that are not needed"),
    (81053, "An A, AAAA, or CNAME record with that host already exists.",
        "www.example.org A conflicts with another record of the same hostname",
        "delete the other record, or remove www.example.org A from the configuration"),
    (81054, "A CNAME record with that host already exists.",
        "www.example.org A conflicts with a CNAME record of the same hostname",
        "delete the CNAME record, or remove www.example.org A from the configuration"),
    (81057, "The record already exists.",
        "the record already exists",
        ""),
    (81058, "An identical record already exists.",
        "an identical record already exists",
        ""),
    (81062, "A DNS record managed by Workers already exists on that host.",
        "www.example.org A belongs to a Cloudflare Worker",
        "remove the hostname from that Worker in the dashboard, or remove www.example.org A from \
         the configuration"),
];

#[test]
fn every_code_has_its_own_message_and_hint() {
    assert!(CODES.is_sorted_by_key(|row| row.code));
    assert_eq!(SENTENCES.len(), CODES.len());
    for (row, (code, output, description, hint)) in CODES.iter().zip(SENTENCES) {
        let fault = judge(&answer(400, &[], ""), &[error(*code, output)], WRITE).fault;
        assert_eq!(fault.to_string(), format!("{description} (HTTP 400, {code} {output:?})"));
        assert_eq!(fault.hint.as_deref().unwrap_or(""), *hint, "{code}");
        assert_eq!(fault.class, row.class, "{code}");
    }
}

#[test]
fn five_kinds_of_rejected_credentials_have_different_messages() {
    let malformed = EnvelopeError {
        error_chain: vec![error(6111, "Invalid format for Authorization header")],
        ..error(6003, "Invalid request headers")
    };
    let cases = [
        (400, malformed),
        (400, error(6103, "Invalid format for X-Auth-Key header")),
        (403, error(9109, "Invalid access token")),
        (401, error(10000, "Authentication error")),
        (403, error(9109, "Cannot use the access token from location: 203.0.113.7")),
    ];
    let sentences = cases.map(|(status, error)| {
        let failure = judge(&answer(status, &[], ""), &[error], WRITE);
        assert_eq!(
            (failure.fault.class, failure.kind),
            (FaultClass::Denied, CloudflareErrorKind::Other)
        );
        failure.fault.to_string()
    });
    assert_eq!(
        sentences,
        [
            "the token has an invalid format (HTTP 400, 6003/6111 \"Invalid request headers: \
             Invalid format for Authorization header\")",
            "the global API key has an invalid format (HTTP 400, 6103 \"Invalid format for \
             X-Auth-Key header\")",
            "your Cloudflare token has expired or is invalid (HTTP 403, 9109 \"Invalid access \
             token\")",
            "your Cloudflare token is expired, revoked or lacks access (HTTP 401, 10000 \
             \"Authentication error\")",
            "the token is not allowed from this machine's IP address (HTTP 403, 9109 \"Cannot use \
             the access token from location: 203.0.113.7\")",
        ]
    );
}

#[test]
fn a_block_page_is_not_blamed_on_the_token() {
    let credential = CloudflareCredential::Token(Secret::new("very-secret"));
    let context = CloudflareErrorContext { credential: &credential, zone: None, key: None };
    let fault = unreadable(&answer(403, &[], "<html>Access denied</html>"), READ, context).fault;
    assert_eq!(fault.what, "the response does not come from the API");
    assert_eq!(fault.class, FaultClass::Denied);
}

#[test]
fn only_a_token_that_cannot_read_may_be_invalid() {
    let judged = |effect| {
        judge(&answer(403, &[], ""), &[error(10000, "Authentication error")], effect).fault
    };
    let (read, write) = (judged(READ), judged(WRITE));
    assert_eq!(read.what, "your Cloudflare token is expired, revoked or lacks access");
    assert!(read.hint.is_some_and(|hint| hint.starts_with("create a token")));
    assert_eq!(write.what, "the token lacks a permission");
    assert!(write.hint.is_some_and(|hint| {
        hint.starts_with("give the token the permission Zone.DNS:Edit on example.org")
    }));
}

#[test]
fn the_most_specific_code_with_a_message_determines_the_fault() {
    let chain =
        |inner| EnvelopeError { error_chain: vec![inner], ..error(1004, "DNS Validation Error") };
    let judged = |inner| judge(&answer(400, &[], ""), &[chain(inner)], WRITE).fault.to_string();
    assert_eq!(
        judged(error(9021, "Invalid TTL.")),
        "the TTL was rejected (HTTP 400, 1004/9021 \"DNS Validation Error: Invalid TTL.\")"
    );
    assert_eq!(
        judged(error(9999, "New.")),
        "the record was rejected as invalid (HTTP 400, 1004/9999 \"DNS Validation Error: New.\")"
    );
}

#[test]
fn a_rejected_token_that_looks_like_a_global_key_has_a_hint() {
    let credential =
        CloudflareCredential::Token(Secret::new("0123456789abcdef0123456789abcdef01234"));
    let context = CloudflareErrorContext { credential: &credential, zone: None, key: None };
    let fault =
        refused(&answer(400, &[], ""), &[error(6003, "Invalid request headers")], READ, context)
            .fault;
    assert!(fault.hint.is_some_and(|hint| hint.starts_with("this looks like a global API key")));
}

#[test]
fn the_hint_for_a_rejected_global_key_suggests_a_token() {
    let credential = CloudflareCredential::GlobalKey {
        email: "someone@example.org".to_owned(),
        key: Secret::new("0123456789abcdef0123456789abcdef01234"),
    };
    let context =
        CloudflareErrorContext { credential: &credential, zone: Some("example.org"), key: None };
    let fault =
        refused(&answer(401, &[], ""), &[error(10000, "Authentication error")], READ, context)
            .fault;
    assert_eq!(fault.what, "your Cloudflare global API key is expired, revoked or lacks access");
    let hint = "create a token with Zone.DNS:Edit for your domain \
         (https://dash.cloudflare.com/profile/api-tokens)";
    assert_eq!(fault.hint.as_deref(), Some(hint));
}

#[test]
fn hints_for_an_account_token_link_to_the_tokens_of_the_account() {
    let credential = CloudflareCredential::Token(Secret::new("cfat_very-secret"));
    let context = CloudflareErrorContext { credential: &credential, zone: None, key: None };
    for (code, message, _, hint) in
        SENTENCES.iter().filter(|sentence| sentence.3.contains("https://"))
    {
        let fault = refused(&answer(400, &[], ""), &[error(*code, message)], READ, context).fault;
        let link = "(https://dash.cloudflare.com/?to=/:account/api-tokens)";
        assert!(fault.hint.is_some_and(|own| own.contains(link)), "{hint}");
    }
}

#[test]
fn a_read_only_record_is_not_sent_again() {
    assert!(
        !judge(&answer(400, &[], ""), &[error(1043, "read only")], WRITE).may_want_whole_record()
    );
}

#[test]
fn quoted_messages_do_not_contain_the_credential() {
    let fault =
        judge(&answer(403, &[], ""), &[error(9109, "bad token cfut_very-secret")], READ).fault;
    assert_eq!(fault.said.as_deref(), Some("bad token ***"));
    let fault = judge_page(&answer(403, &[], "<p>cfut_very-secret</p>"), READ).fault;
    assert_eq!(fault.said.as_deref(), Some("***"));
}

#[test]
fn a_rate_limit_fault_contains_the_time_to_wait() {
    let wait = |headers: &[(&'static str, &'static str)]| {
        let errors = [error(971, "Please wait")];
        let fault = judge(&answer(429, headers, ""), &errors, WRITE).fault;
        assert_eq!(fault.class, FaultClass::RateLimited);
        fault.retry_after.map(|wait| wait.as_secs())
    };
    assert_eq!(wait(&[("retry-after", "37"), ("ratelimit", "\"default\";r=0;t=240")]), Some(37));
    assert_eq!(wait(&[("ratelimit", "\"default\";r=0;t=240")]), Some(240));
    assert_eq!(wait(&[("ratelimit", "\"burst\";r=0;t=7, \"default\";r=12;t=240")]), Some(7));
    assert_eq!(wait(&[("retry-after", "soon")]), Some(300), "the documented block of five minutes");
    assert_eq!(wait(&[]), Some(300));
}

#[test]
fn a_block_after_failed_logins_keeps_the_wait_and_names_the_token() {
    let errors = [error(10502, "Too many authentication failures")];
    let fault = judge(&answer(429, &[], ""), &errors, READ).fault;

    assert_eq!((fault.class, fault.retry_after), (FaultClass::RateLimited, Some(BLOCK_TIME)));
    assert_eq!(
        fault.what,
        "Cloudflare has rejected your token too often, and blocks it for a while"
    );
    let hint = fault.hint.as_deref().expect("a hint");
    assert!(hint.starts_with("check that your token is valid"), "{hint}");
}

#[test]
fn an_outage_leaves_a_write_unconfirmed_and_a_read_unavailable() {
    for status in [500, 502, 503, 504, 520, 524] {
        for page in [false, true] {
            let judged = |effect| {
                let response = answer(status, &[], "<html><title>Bad gateway</title></html>");
                if page { judge_page(&response, effect) } else { judge(&response, &[], effect) }
            };
            assert_eq!(judged(READ).fault.class, FaultClass::Unavailable);
            assert_eq!(judged(WRITE).fault.class, FaultClass::Unconfirmed);
            assert_eq!(judged(WRITE).kind, CloudflareErrorKind::Other);
        }
    }
    let fault =
        judge_page(&answer(502, &[], "<html><title>Bad gateway</title></html>"), WRITE).fault;
    let expected =
        "Cloudflare reported a server error during the update (HTTP 502 \"Bad gateway\")";
    assert_eq!(fault.to_string(), expected);
}

#[test]
fn recognizes_error_pages_of_the_edge_by_their_number() {
    let judged = |status, body| judge_page(&answer(status, &[], body), WRITE).fault;
    let blocked = judged(403, "error code: 1020");
    assert_eq!(blocked.class, FaultClass::Barred);
    assert_eq!(
        blocked.to_string(),
        "Cloudflare blocks all requests from this machine's IP address (HTTP 403, error 1020 \
         \"error code: 1020\")"
    );
    let limited = judged(
        429,
        "<html><h1><span>Error</span> <span>1015</span></h1>You are being rate limited</html>",
    );
    assert_eq!((limited.class, limited.retry_after), (FaultClass::RateLimited, Some(BLOCK_TIME)));
    assert_eq!(limited.status.as_deref(), Some("HTTP 429, error 1015"));
    let misplaced = judged(403, "<title>Error 1034: Edge IP Restricted</title>");
    assert_eq!(misplaced.class, FaultClass::Unavailable);
    assert_eq!(
        misplaced.what,
        "Cloudflare returned an error page instead of a response of the API"
    );
}

#[test]
fn the_fault_for_a_response_that_is_not_json_names_its_media_type() {
    let page = answer(200, &[("content-type", "text/html")], "<html>Please log in</html>");
    let fault = judge_page(&page, READ).fault;
    assert_eq!(fault.class, FaultClass::Unexpected);
    let expected =
        "the response is text/html and does not come from the API (HTTP 200 \"Please log in\")";
    assert_eq!(fault.to_string(), expected);
    assert_eq!(judge_page(&page, WRITE).fault.class, FaultClass::Unconfirmed);
}

#[test]
fn a_response_without_success_or_error_is_not_a_success() {
    let fault = judge(&answer(200, &[], ""), &[], READ).fault;
    assert_eq!(
        (fault.class, fault.to_string()),
        (
            FaultClass::Unexpected,
            "Cloudflare reported neither success nor an error (HTTP 200)".to_owned()
        )
    );
    assert_eq!(judge(&answer(200, &[], ""), &[], WRITE).fault.class, FaultClass::Unconfirmed);
}

#[test]
fn unknown_codes_are_described_by_their_status() {
    let judged = |status| judge(&answer(status, &[], ""), &[error(4242, "New.")], WRITE);
    for (status, class, kind, description) in [
        (
            301,
            FaultClass::Unexpected,
            CloudflareErrorKind::Other,
            "Cloudflare returned a redirect, which is not followed",
        ),
        (400, FaultClass::Invalid, CloudflareErrorKind::Refused, "Cloudflare rejected the request"),
        (
            401,
            FaultClass::Denied,
            CloudflareErrorKind::Other,
            "your Cloudflare token is expired, revoked or lacks access",
        ),
        (
            403,
            FaultClass::Denied,
            CloudflareErrorKind::Other,
            "your Cloudflare token is expired, revoked or lacks access",
        ),
        (
            404,
            FaultClass::Unexpected,
            CloudflareErrorKind::Unsupported,
            "Cloudflare does not support this request",
        ),
        (
            408,
            FaultClass::Unconfirmed,
            CloudflareErrorKind::Other,
            "Cloudflare reported a server error during the update",
        ),
        (422, FaultClass::Invalid, CloudflareErrorKind::Refused, "Cloudflare rejected the request"),
    ] {
        let failure = judged(status);
        assert_eq!(
            (failure.fault.class, failure.kind, failure.fault.what.as_str()),
            (class, kind, description)
        );
    }
}

#[test]
fn repeats_with_the_whole_record_only_if_no_other_cause_is_known() {
    let wants = |status, code| {
        judge(&answer(status, &[], ""), &[error(code, "")], WRITE).may_want_whole_record()
    };
    for code in [1004, 9021, 9207, 4242] {
        assert!(wants(400, code), "{code}");
    }
    for code in [1038, 9000, 9005, 9109, 10000, 81044, 81053, 81054, 81058, 81062] {
        assert!(!wants(400, code), "{code}");
    }
    assert!(!wants(429, 9021) && !wants(500, 9021));
}
