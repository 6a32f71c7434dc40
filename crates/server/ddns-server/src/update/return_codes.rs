//! The return codes of the dyndns2 protocol, and the responses that contain them.
//!
//! "Return Codes" of the Dyn Remote Access API
//! (<https://help.dyn.com/remote-access-api/return-codes/>). Clients read the first word of a line.
//! After an error code, an explanation for the client's log can follow. It never contains the code
//! of a success, because some clients search the whole text.

use crate::update::handler::{UpdateOutcome, UpdateRefusal};
use dynflare_net::http_server::ServerResponse;
use hyper::HeaderMap;
use hyper::header::{HeaderValue, RETRY_AFTER, USER_AGENT, WWW_AUTHENTICATE};
use itertools::Itertools;
use std::net::IpAddr;
use std::time::Duration;
use strum::{Display, EnumString, IntoStaticStr, VariantArray};

/// A return code, the first word of a line.
#[derive(Clone, Copy, Debug, Display, EnumString, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "lowercase")]
pub enum Dyndns2Code {
    /// The record is updated.
    Good,
    /// The record already had this value.
    Nochg,
    /// The account may not update the name, or no zone contains it.
    Nohost,
    /// The host name is not a complete domain name.
    NotFqdn,
    /// The request contains too many names.
    Numhost,
    /// The credentials are missing or invalid.
    Badauth,
    /// The request method cannot change records.
    Badagent,
    /// The existing record belongs to another owner.
    #[strum(serialize = "!yours")]
    NotYours,
    /// The account is blocked because it ignored the rate limit.
    Abuse,
    /// The requested value cannot be published.
    Dnserr,
    /// The update is not possible at the moment.
    #[strum(serialize = "911")]
    NineEleven,
}

impl Dyndns2Code {
    /// Whether the record has the requested value.
    pub fn is_success(self) -> bool {
        matches!(self, Self::Good | Self::Nochg)
    }

    /// The HTTP status with the same meaning.
    fn status(self) -> u16 {
        match self {
            Self::Good | Self::Nochg => 200,
            Self::NotFqdn | Self::Numhost | Self::Dnserr => 400,
            Self::Badauth => 401,
            Self::Nohost | Self::NotYours => 403,
            Self::Badagent => 405,
            Self::Abuse => 429,
            Self::NineEleven => 503,
        }
    }
}

/// The start of the `User-Agent` header of OPNsense.
const OPNSENSE: &str = "OPNsense";

/// Whether a client ignores return codes and only looks at the HTTP status.
pub fn reads_only_status(headers: &HeaderMap) -> bool {
    headers.get(USER_AGENT).is_some_and(|agent| agent.as_bytes().starts_with(OPNSENSE.as_bytes()))
}

/// Changes the status of a response with status 200 that reports an error, for clients that only
/// look at the status. Other clients only read the return code of a response with status 200.
pub fn with_error_status(response: ServerResponse) -> ServerResponse {
    let words = response.body.lines().filter_map(|line| line.split_whitespace().next());
    let codes = words.filter_map(|word| word.parse().ok());
    let error = codes.map(Dyndns2Code::status).find(|status| *status != 200);
    match error.filter(|_| response.status == 200) {
        Some(status) => ServerResponse { status, ..response },
        None => response,
    }
}

/// A line of a response: a return code and its details.
#[derive(Clone, Debug)]
pub struct Dyndns2Line {
    /// The return code.
    pub code: Dyndns2Code,
    /// The addresses, or the reason.
    pub details: String,
}

impl Dyndns2Line {
    /// A return code without details.
    pub fn from_code(code: Dyndns2Code) -> Self {
        Self { code, details: String::new() }
    }

    /// Reports why the requested value cannot be published.
    pub fn dns_error(reason: impl std::fmt::Display) -> Self {
        Self { code: Dyndns2Code::Dnserr, details: reason.to_string() }
    }

    /// Combines the outcome of one address family with the refusal of the other. A name has only
    /// one line, and clients take a success for that of all addresses that they have sent.
    #[must_use]
    pub fn with_refused_family(&self, refusal: &Self) -> Self {
        if !self.code.is_success() {
            return self.clone();
        }
        Self {
            code: refusal.code,
            details: format!("{}; {} is published", refusal.details, self.details),
        }
    }

    /// Reports the outcome of an update with these addresses. The reason for a refusal is in the
    /// audit log, not in the response.
    pub fn for_outcome(outcome: &UpdateOutcome, addresses: impl Iterator<Item = IpAddr>) -> Self {
        let code = match outcome {
            UpdateOutcome::Changed => Dyndns2Code::Good,
            UpdateOutcome::Unchanged => Dyndns2Code::Nochg,
            UpdateOutcome::Refused(UpdateRefusal::NoZone) => Dyndns2Code::Nohost,
            UpdateOutcome::Refused(UpdateRefusal::Foreign(_)) => Dyndns2Code::NotYours,
            UpdateOutcome::Refused(UpdateRefusal::Rejected(_)) => Dyndns2Code::Dnserr,
            UpdateOutcome::Postponed(_) => Dyndns2Code::NineEleven,
        };
        Self { code, details: addresses.filter(|_| code.is_success()).join(",") }
    }
}

/// A response with these lines.
pub fn lines(lines: &[Dyndns2Line]) -> ServerResponse {
    let text = |Dyndns2Line { code, details }: &Dyndns2Line| {
        let details = mask_success_codes(details);
        if details.is_empty() { code.to_string() } else { format!("{code} {details}") }
    };
    ServerResponse::text(200, lines.iter().map(text).join("\n"))
}

/// Replaces the codes of a success with question marks, in upper and lower case. Details can quote
/// what the client has sent.
fn mask_success_codes(details: &str) -> String {
    let lower_case = details.to_ascii_lowercase();
    let mut masked = details.to_owned();
    for code in Dyndns2Code::VARIANTS.iter().filter(|code| code.is_success()) {
        for (start, word) in lower_case.match_indices(&code.to_string()) {
            masked.replace_range(start..start + word.len(), &"?".repeat(word.len()));
        }
    }
    masked
}

/// Requests credentials by HTTP authentication.
pub fn challenge() -> ServerResponse {
    const REALM: HeaderValue =
        HeaderValue::from_static("Basic realm=\"dynflare\", charset=\"UTF-8\"");
    ServerResponse::text(401, Dyndns2Code::Badauth).with_header(WWW_AUTHENTICATE, REALM)
}

/// Tells the client to retry after this time.
pub fn retry_later(code: Dyndns2Code, status: u16, wait: Duration) -> ServerResponse {
    let seconds = wait.as_secs() + u64::from(wait.subsec_nanos() > 0);
    let text = format!("{code} try again in {seconds} seconds");
    ServerResponse::text(status, text).with_header(RETRY_AFTER, HeaderValue::from(seconds))
}

/// The traditional page that shows the client's address.
pub fn check_ip(address: IpAddr) -> ServerResponse {
    let body = format!(
        "<html><head><title>Current IP Check</title></head><body>Current IP Address: \
         {address}</body></html>\r\n"
    );
    ServerResponse::new(200, "text/html; charset=utf-8", body)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::update::request::Dyndns2RequestError;
    use dynflare_core::address::check_publishable;

    #[test]
    fn a_failure_never_contains_the_code_of_a_success() {
        let address = IpAddr::from([10, 0, 0, 1]);
        let special = check_publishable(address).expect_err("private");
        let invalid =
            |text: &str| Dyndns2Line::dns_error(Dyndns2RequestError::NoAddress(text.into()));
        let refused = |refusal| {
            Dyndns2Line::for_outcome(&UpdateOutcome::Refused(refusal), std::iter::empty())
        };
        let changed = Dyndns2Line::for_outcome(&UpdateOutcome::Changed, std::iter::once(address));

        for (line, expected) in [
            (invalid("good"), "dnserr invalid address ????\n"),
            (invalid("NoChg,xGOODgood"), "dnserr invalid address ?????,x????????\n"),
            (
                Dyndns2Line::dns_error(Dyndns2RequestError::NoLanPrefix("nochg".into())),
                "dnserr ????? is not an IPv6 prefix with a length of up to 64\n",
            ),
            (
                changed.with_refused_family(&invalid("good")),
                "dnserr invalid address ????; 10.0.0.1 is published\n",
            ),
            (
                Dyndns2Line::dns_error(format!("{address} is not public: {special}")),
                "dnserr 10.0.0.1 is not public: private use (RFC 1918) (10.0.0.0/8)\n",
            ),
            (refused(UpdateRefusal::Rejected("good".into())), "dnserr\n"),
            (refused(UpdateRefusal::Foreign("nochg".into())), "!yours\n"),
        ] {
            assert_eq!(lines(&[line]).body, expected);
        }
    }

    #[test]
    fn codes_are_in_the_order_of_their_discriminants() {
        for (index, code) in Dyndns2Code::VARIANTS.iter().copied().enumerate() {
            assert_eq!(code as usize, index);
        }
        let line_for = |outcome| {
            let addresses =
                [IpAddr::from([203, 0, 113, 7]), "2001:db8::7".parse().expect("an address")];
            lines(&[Dyndns2Line::for_outcome(&outcome, addresses.into_iter())]).body
        };
        assert_eq!(line_for(UpdateOutcome::Changed), "good 203.0.113.7,2001:db8::7\n");
        assert_eq!(line_for(UpdateOutcome::Unchanged), "nochg 203.0.113.7,2001:db8::7\n");
        assert_eq!(line_for(UpdateOutcome::Refused(UpdateRefusal::NoZone)), "nohost\n");
    }

    #[test]
    fn the_status_reports_the_first_error_of_a_response() {
        let with = |status, body: &str| {
            with_error_status(ServerResponse::new(status, "text/plain", body.to_owned())).status
        };
        assert_eq!(with(200, "good 203.0.113.7\nnochg\n"), 200);
        assert_eq!(with(200, "nochg 203.0.113.7\n911\nnohost\n"), 503);
        assert_eq!(with(200, "nohost\n"), 403);
        assert_eq!(with(429, "911 try again in 2 seconds\n"), 429);
    }

    #[test]
    fn a_wait_is_rounded_up_to_whole_seconds() {
        let response = retry_later(Dyndns2Code::NineEleven, 429, Duration::from_millis(1001));
        assert_eq!(
            (response.status, response.body.as_str()),
            (429, "911 try again in 2 seconds\n")
        );
        assert_eq!(response.headers, [(RETRY_AFTER, HeaderValue::from(2))]);
    }
}
