//! Web services that return the client's address.
//!
//! The socket is forced to the requested address family, so that a host with both families is
//! reached over that one. An answer is accepted only with status 200 and a body in exactly the
//! expected format. Redirects are not followed, and headers are not searched for an address. Each
//! question uses a new connection.

use crate::failure::{unavailable, unexpected};
use crate::family_endpoints::{FamilyEndpoints, is_reachable_over};
use crate::refusal::WARP_HINT;
use crate::text::with_extraction_hint;
use crate::{
    Engine, LIMIT, LinePattern, SourceError, SourceQuestion, excerpt, not_an_address, one_address,
};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::quorum::Opinion;
use dynflare_net::connection::base_url::UrlScheme;
use dynflare_net::connection::proxy::Proxy;
use dynflare_net::http::header::{HeaderName, HeaderValue};
use dynflare_net::http::{BaseUrl, BaseUrlError, Client, HttpRequest, HttpResponse};
use dynflare_net::resource::Resource;
use dynflare_net::secret::{SecretMasker, collect_query_values};
use dynflare_net::time::http_date;
use itertools::Itertools;
use serde_json::Value;
use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::SystemTime;

/// Where the answer contains the address.
#[derive(Clone, Debug)]
pub enum AnswerFormat {
    /// The whole body is the address.
    Text,
    /// Like [`AnswerFormat::Text`], for a URL of the user. If the body contains more, the error
    /// names the setting that reads the address from it.
    OwnText,
    /// The address follows this prefix.
    AfterPrefix(&'static str),
    /// The address is on a line of its own, between these two texts.
    Line(String, String),
    /// The address is the group of the only line that matches.
    Match(LinePattern),
    /// The address is a string in a JSON document, at this JSON pointer (RFC 6901).
    Json(Cow<'static, str>),
    /// Like [`AnswerFormat::Json`], but the answer is rejected if the value at the second pointer
    /// is `true`.
    JsonUnless(&'static str, &'static str),
    /// The address is the `ip` line of Cloudflare's `/cdn-cgi/trace`. The `h` line must name the
    /// requested host, and `warp` must be off.
    Trace,
}

/// One service, with a URL for each family it serves.
#[derive(Clone, Debug)]
pub(super) struct HttpEngine {
    urls: FamilyEndpoints<Url>,
    format: AnswerFormat,
    /// Request headers. Their values are marked as sensitive.
    pub(super) headers: Vec<(HeaderName, HeaderValue)>,
    pub(super) proxy: Option<Proxy>,
}

/// Its debug output omits the query, which may contain a key.
#[derive(Clone, derive_more::Debug)]
#[debug("{base}{}", path.split('?').next().unwrap_or_default())]
struct Url {
    base: BaseUrl,
    /// Path and query.
    path: String,
}

impl Url {
    fn parse(text: &str) -> Result<Self, BaseUrlError> {
        let (base, path) = BaseUrl::split(text)?;
        Ok(Self { base, path })
    }
}

impl HttpEngine {
    /// Creates a service with one URL per family. A URL whose host is an IP address only serves the
    /// family of that address.
    pub(super) fn new(
        v4: Option<&str>,
        v6: Option<&str>,
        format: AnswerFormat,
    ) -> Result<Self, BaseUrlError> {
        let urls = [v4.map(Url::parse).transpose()?, v6.map(Url::parse).transpose()?];
        let urls =
            FamilyEndpoints::new(urls, |url, family| is_reachable_over(url.base.host(), family));
        Ok(Self { urls, format, headers: Vec::new(), proxy: None })
    }

    async fn address(
        &self,
        url: &Url,
        question: SourceQuestion<'_>,
    ) -> Result<IpAddr, SourceError> {
        let request = HttpRequest::get(&url.path, question.timeout, LIMIT);
        let client = Client::new(question.network, url.base.clone(), question.route)
            .with_proxy(self.proxy.clone());
        let response =
            client.send(HttpRequest { headers: self.headers.clone(), ..request }).await?;
        check_status(&response)?;
        Ok(read(&response.body, &self.format, &url.base, question.family)?)
    }

    /// Removes possible secrets from a failure, because an error page may repeat the request.
    fn mask_secrets(&self, url: &Url, failure: SourceError) -> SourceError {
        let mut secrets = collect_query_values(&url.path);
        for value in self.headers.iter().filter_map(|(_, value)| value.to_str().ok()) {
            // The token after `Bearer` is a secret on its own, too.
            secrets
                .extend([value, value.rsplit(' ').next().unwrap_or_default()].map(str::to_owned));
        }
        let Fault { said, hint, .. } = SecretMasker::new(&secrets).fault(&failure.fault);
        SourceError { fault: Fault { said, hint, ..failure.fault }, ..failure }
    }
}

#[async_trait]
impl Engine for HttpEngine {
    fn kind(&self) -> &'static str {
        if self.urls.all().any(|url| url.base.scheme() == UrlScheme::Http) {
            "http"
        } else {
            "https"
        }
    }

    fn supports_family(&self, family: Family) -> bool {
        self.urls.get(family).is_ok()
    }

    fn resources(&self) -> Vec<Resource> {
        let hosts = self.urls.all().map(|url| Resource::host(url.base.host()));
        hosts.chain(self.proxy.iter().map(Resource::proxy)).collect()
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let url = self.urls.get(question.family)?;
        let address = self.address(url, question).await;
        address.map(Opinion::Address).map_err(|failure| self.mask_secrets(url, failure))
    }

    fn with_base(&self, families: &[Family], base: &BaseUrl) -> Option<Arc<dyn Engine>> {
        let mut other = self.clone();
        for url in other.urls.select_mut(families) {
            url.base = base.clone();
        }
        Some(Arc::new(other))
    }
}

pub(super) fn check_status(response: &HttpResponse) -> Result<(), Fault> {
    let wait = || http_date::retry_after(&response.headers, SystemTime::now());
    let fault = match response.status {
        200 => return Ok(()),
        429 => Fault::new(FaultClass::RateLimited, "too many requests").with_retry_after(wait()),
        503 => unavailable("temporarily unavailable").with_retry_after(wait()),
        300..=399 => unexpected("answered with a redirect, which is not followed").with_hint(
            "look for a captive portal or a proxy between this machine and the Internet",
        ),
        403 => unavailable("refuses requests from this machine"),
        400..=499 => unexpected("rejected the request"),
        500..=599 => unavailable("temporarily unavailable"),
        _ => unexpected("answered with an unexpected status"),
    };
    Err(fault.with_status(format!("HTTP {}", response.status)))
}

/// Reads the address from a body. `base` is the URL that was asked.
fn read(
    body: &[u8],
    format: &AnswerFormat,
    base: &BaseUrl,
    family: Family,
) -> Result<IpAddr, Fault> {
    let text =
        std::str::from_utf8(body).map_err(|_| unexpected("the answer is not text"))?.trim_ascii();
    match format {
        AnswerFormat::Text => one_address(text, family),
        AnswerFormat::OwnText => {
            one_address(text, family).map_err(|fault| with_extraction_hint(fault, text, family))
        }
        AnswerFormat::AfterPrefix(words) => {
            one_address(text.strip_prefix(words).ok_or_else(|| not_an_address(text))?, family)
        }
        AnswerFormat::Line(before, after) => one_address(line(text, before, after)?, family),
        AnswerFormat::Match(pattern) => {
            one_address(pattern.find(text).ok_or_else(|| not_an_address(text))?, family)
        }
        AnswerFormat::Json(pointer) => one_address(field(&json(text)?, pointer)?, family),
        AnswerFormat::JsonUnless(pointer, flag) => {
            let document = json(text)?;
            if document.pointer(flag) == Some(&Value::Bool(true)) {
                return Err(unexpected("the request came through this service's own VPN"));
            }
            one_address(field(&document, pointer)?, family)
        }
        AnswerFormat::Trace => trace(text, base, family),
    }
}

/// The text between `before` and `after` on the only line that has this form.
fn line<'t>(text: &'t str, before: &str, after: &str) -> Result<&'t str, Fault> {
    let find_in = |line: &'t str| line.trim_ascii().strip_prefix(before)?.strip_suffix(after);
    match text.lines().filter_map(find_in).at_most_one() {
        Ok(Some(one)) => Ok(one),
        Ok(None) => {
            Err(unexpected("no line of the answer matches `line`").with_reply(excerpt(text)))
        }
        Err(_) => Err(unexpected("several lines of the answer match `line`")),
    }
}

fn json(text: &str) -> Result<Value, Fault> {
    serde_json::from_str(text).map_err(|_| match not_an_address(text) {
        page if page.hint.is_some() => page,
        _ => unexpected("the answer is not JSON").with_reply(excerpt(text)),
    })
}

fn field<'d>(document: &'d Value, pointer: &str) -> Result<&'d str, Fault> {
    document.pointer(pointer).and_then(Value::as_str).ok_or_else(|| {
        unexpected(format!("the answer has no text at {pointer}"))
            .with_reply(excerpt(&document.to_string()))
    })
}

fn trace(text: &str, base: &BaseUrl, family: Family) -> Result<IpAddr, Fault> {
    let fault = |description: &str| unexpected(description).with_reply(excerpt(text));
    let value = |name: &str| {
        let found =
            text.lines().filter_map(|line| line.split_once('=')).filter(|(key, _)| *key == name);
        found.exactly_one().ok().map(|(_, value)| value.trim_ascii())
    };
    if text.starts_with('<') {
        return Err(not_an_address(text));
    }
    // If the page comes from another host, its address is that of a proxy or invented.
    if !value("h")
        .is_some_and(|host| host.eq_ignore_ascii_case(base.host()) || host == base.authority())
    {
        return Err(fault("the answer comes from a different host"));
    }
    if matches!(value("warp"), Some("on" | "plus")) {
        let fault = fault("the request came through WARP, so the answer is the tunnel's address");
        return Err(fault.with_hint(WARP_HINT));
    }
    one_address(value("ip").ok_or_else(|| fault("the answer contains no address"))?, family)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn base() -> BaseUrl {
        "https://api.example.com".parse().expect("a base")
    }

    /// The address, or the error message.
    fn v4(body: &str, format: &AnswerFormat) -> String {
        match read(body.as_bytes(), format, &base(), Family::V4) {
            Ok(address) => address.to_string(),
            Err(fault) => fault.what,
        }
    }

    const NOT_ONE: &str = "the answer is not an IP address";

    #[test]
    fn the_whole_body_is_one_address() {
        for body in ["203.0.113.7", "203.0.113.7\n", " \t203.0.113.7\r\n\r\n"] {
            assert_eq!(v4(body, &AnswerFormat::Text), "203.0.113.7", "{body:?}");
        }
        let v6 =
            read(b"2001:db8::7", &AnswerFormat::Text, &base(), Family::V6).expect("an address");
        assert_eq!(v6.to_string(), "2001:db8::7");
    }

    #[test]
    fn rejects_several_addresses_instead_of_joining_or_choosing() {
        for body in [
            "203.0.113.7\n203.0.113.8",
            "203.0.113.7 203.0.113.8",
            "203.0.113.7203.0.113.8",
            "203.0.113.7,203.0.113.8",
            "203.0.113.7, 10.0.0.1",
        ] {
            assert_eq!(v4(body, &AnswerFormat::Text), NOT_ONE, "{body:?}");
        }
    }

    #[test]
    fn rejects_text_that_only_resembles_an_address() {
        for body in [
            "203.0.113.07",
            "203.0.113",
            "203.0.113.7/32",
            "203.0.113.7:80",
            "\"203.0.113.7\"",
            "0xcb007107",
        ] {
            assert_eq!(v4(body, &AnswerFormat::Text), NOT_ONE, "{body:?}");
        }
        assert_eq!(v4(" \n", &AnswerFormat::Text), "the response is empty");
        assert!(read(&[0xff, 0xfe], &AnswerFormat::Text, &base(), Family::V4).is_err());
        assert!(read(b"fe80::1%eth0", &AnswerFormat::Text, &base(), Family::V6).is_err());
    }

    #[test]
    fn rejects_an_address_of_the_other_family() {
        assert_eq!(
            v4("2001:db8::7", &AnswerFormat::Text),
            "answered with an IPv6 address instead of IPv4"
        );
        let fault =
            read(b"203.0.113.7", &AnswerFormat::Text, &base(), Family::V6).expect_err("refused");
        assert_eq!(fault.what, "answered with an IPv4 address instead of IPv6");
    }

    #[test]
    fn reads_an_address_after_a_fixed_prefix() {
        let format = AnswerFormat::AfterPrefix("Current IP Address:");
        assert_eq!(v4("Current IP Address: 203.0.113.7\r\n", &format), "203.0.113.7");
        assert_ne!(v4("203.0.113.7", &format), "203.0.113.7");
        assert_ne!(v4("<html>Current IP Address: 203.0.113.7</html>", &format), "203.0.113.7");
    }

    #[test]
    fn reads_an_address_between_fixed_texts_only_from_a_unique_line() {
        let format = AnswerFormat::Line("<td>".into(), "</td>".into());
        assert_eq!(v4("<html>\n  <td>203.0.113.7</td>\r\n</html>", &format), "203.0.113.7");
        for body in [
            "<td>203.0.113.7</td>\n<td>203.0.113.8</td>",
            "<td>203.0.113.7</td> <td>203.0.113.8</td>",
            "x <td>203.0.113.7</td>",
            "<td>203.0.113.7",
            "<td></td>",
            "",
        ] {
            assert_ne!(v4(body, &format), "203.0.113.7", "{body}");
        }
    }

    #[test]
    fn reads_a_json_field_by_its_pointer() {
        let format = AnswerFormat::Json("/data/ip".into());
        assert_eq!(v4(r#"{"data":{"ip":"203.0.113.7"},"ip":"x"}"#, &format), "203.0.113.7");
        assert_eq!(v4(r#"{"ip":"203.0.113.7"}"#, &format), "the answer has no text at /data/ip");
        assert_eq!(
            v4(r#"{"data":{"ip":3405803783}}"#, &format),
            "the answer has no text at /data/ip"
        );
        assert_eq!(v4("203.0.113.7", &format), "the answer is not JSON");
    }

    #[test]
    fn rejects_an_answer_through_the_operators_own_tunnel() {
        let format = AnswerFormat::JsonUnless("/ip", "/mullvad_exit_ip");
        let body = |exit: &str| format!(r#"{{"ip":"203.0.113.7","mullvad_exit_ip":{exit}}}"#);
        assert_eq!(v4(&body("false"), &format), "203.0.113.7");
        assert_ne!(v4(&body("true"), &format), "203.0.113.7");
    }

    #[test]
    fn accepts_a_trace_only_from_the_requested_host_and_without_warp() {
        let body = |h: &str, ip: &str, warp: &str| {
            format!("fl=1\nh={h}\nip={ip}\nts=1\nwarp={warp}\nkex=X\n")
        };
        assert_eq!(
            v4(&body("api.example.com", "203.0.113.7", "off"), &AnswerFormat::Trace),
            "203.0.113.7"
        );
        for (h, ip, warp) in [
            ("www.example.com", "203.0.113.7", "off"),
            ("api.example.com", "203.0.113.7", "on"),
            ("api.example.com", "203.0.113.7", "plus"),
            ("api.example.com", "2001:db8::7", "off"),
            ("api.example.com", "203.0.113.7\nip=203.0.113.8", "off"),
            ("api.example.com", "", "off"),
        ] {
            assert_ne!(
                v4(&body(h, ip, warp), &AnswerFormat::Trace),
                "203.0.113.7",
                "{h} {ip} {warp}"
            );
        }
        assert_ne!(
            v4("<html>h=api.example.com\nip=203.0.113.7</html>", &AnswerFormat::Trace),
            "203.0.113.7"
        );
    }

    #[test]
    fn a_url_with_an_ip_address_only_serves_the_family_of_that_address() {
        let url = Some("http://127.0.0.1:8080/ip");
        let http = HttpEngine::new(url, url, AnswerFormat::Text).expect("a source");
        assert!(http.supports_family(Family::V4) && !http.supports_family(Family::V6));
    }
}
