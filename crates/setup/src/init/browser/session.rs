//! Decides who may use the form.
//!
//! The printed link contains a key. The first browser that opens the link gets a cookie for it, and the key becomes
//! invalid. Each form also contains a token, because other sites can send forms with the browser's cookies. The `Host`
//! header is checked against DNS rebinding. Another site could otherwise read the form and its token.

use super::form::FormData;
use dynflare_net::encoding::hex;
use dynflare_net::http_server::host_header::{host_name, is_address_or_localhost};
use dynflare_net::http_server::{IncomingRequest, header_values};
use dynflare_net::secret::Secret;
use hyper::Method;
use ring::hmac;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// The number of wrong keys that ends the setup before the link is opened.
pub(super) const MAX_WRONG_KEYS: usize = 5;

/// The name of the cookie.
const COOKIE: &str = "dynflare-setup";

/// The path of the link.
pub(super) const START: &str = "/";

/// The page that the browser loads after [`START`] if it has not sent the cookie there.
const CONTINUE: &str = "/continue";

/// The name of the form field with the token.
pub(super) const TOKEN_FIELD: &str = "form_token";

/// What a request may do.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Access {
    /// Use the form.
    Granted,
    /// The key was correct: the browser gets this cookie and loads [`START`] again.
    NewSession(String),
    /// The browser loads this page again. After a link on another site, it only sends the cookie if a page of this
    /// site leads there (`SameSite=Strict`; RFC 6265bis §5.2).
    Reload(&'static str),
}

/// Why a request is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rejection {
    /// The host name is not accepted.
    ForeignHost,
    /// The browser has not opened the link.
    NoSession,
    WrongKey,
    /// The last wrong key: the setup ends.
    TooManyWrongKeys,
    /// The form does not come from this site.
    ForeignForm,
}

/// The host names and addresses that lead to the form, besides `localhost`.
#[derive(Debug, Default)]
pub(super) struct AcceptedHosts {
    /// The addresses on which it listens. An unspecified one stands for all addresses.
    pub(super) addresses: Vec<IpAddr>,
    /// The names from `listen_names`, in lower case.
    pub(super) names: Vec<String>,
}

impl AcceptedHosts {
    fn accept(&self, host: &str) -> bool {
        let name = host_name(host);
        match name.parse::<IpAddr>() {
            Ok(address) => self.addresses.iter().any(|own| own.is_unspecified() || *own == address),
            Err(_) => is_address_or_localhost(host) || self.names.contains(&name),
        }
    }
}

/// The only session of a setup, and its secrets.
#[derive(Debug)]
pub(super) struct SetupSession {
    key: Secret,
    cookie: Secret,
    token: Secret,
    /// Both sides of a comparison are signed with it, so that its duration does not depend on their content.
    comparison_key: hmac::Key,
    is_key_used: AtomicBool,
    wrong_keys: AtomicUsize,
    hosts: AcceptedHosts,
}

/// Returns 128 random bits as text.
fn random_text() -> Result<Secret, getrandom::Error> {
    let mut bytes = [0_u8; 16];
    getrandom::fill(&mut bytes)?;
    Ok(Secret::new(hex(&bytes)))
}

impl SetupSession {
    pub(super) fn new(hosts: AcceptedHosts) -> Result<Self, getrandom::Error> {
        Ok(Self {
            key: random_text()?,
            cookie: random_text()?,
            token: random_text()?,
            comparison_key: hmac::Key::new(hmac::HMAC_SHA256, random_text()?.expose().as_bytes()),
            is_key_used: AtomicBool::new(false),
            wrong_keys: AtomicUsize::new(0),
            hosts,
        })
    }

    /// The path and query of the link.
    pub(super) fn link(&self) -> String {
        format!("{START}?key={}", self.key.expose())
    }

    /// The value of [`TOKEN_FIELD`].
    pub(super) fn token(&self) -> &Secret {
        &self.token
    }

    /// Compares a text with a secret in constant time.
    fn is_equal(&self, secret: &Secret, text: &str) -> bool {
        let tag = hmac::sign(&self.comparison_key, text.as_bytes());
        hmac::verify(&self.comparison_key, secret.expose().as_bytes(), tag.as_ref()).is_ok()
    }

    /// Decides about a request.
    pub(super) fn check(&self, request: &IncomingRequest<'_>) -> Result<Access, Rejection> {
        let hosts: Vec<&str> = header_values(request.headers, "host").collect();
        if !matches!(hosts.as_slice(), [host] if self.hosts.accept(host)) {
            return Err(Rejection::ForeignHost);
        }
        if self.wrong_keys.load(Ordering::Relaxed) >= MAX_WRONG_KEYS {
            return Err(Rejection::TooManyWrongKeys);
        }
        let has_cookie = self.has_cookie(request);
        let query = FormData::parse(request.query.unwrap_or_default());
        if let (START, false, Some(key)) = (request.path, has_cookie, query.get("key")) {
            return self.exchange(request.method, key);
        }
        match (has_cookie, request.path) {
            (false, START) => Ok(Access::Reload(CONTINUE)),
            (false, _) => Err(Rejection::NoSession),
            (true, START) if request.query.is_some() => Ok(Access::Reload(START)),
            (true, _) if request.method == Method::POST && !self.is_own_form(request) => {
                Err(Rejection::ForeignForm)
            }
            (true, _) => Ok(Access::Granted),
        }
    }

    /// Exchanges the key for the cookie.
    fn exchange(&self, method: &Method, key: &str) -> Result<Access, Rejection> {
        if !self.is_equal(&self.key, key) {
            // No key gives access any more, so other sites and devices cannot end a setup that is in use.
            if self.is_key_used.load(Ordering::Relaxed) {
                return Err(Rejection::WrongKey);
            }
            let wrong_keys = self.wrong_keys.fetch_add(1, Ordering::Relaxed) + 1;
            let is_last = wrong_keys >= MAX_WRONG_KEYS;
            return Err(if is_last { Rejection::TooManyWrongKeys } else { Rejection::WrongKey });
        }
        // Programs that only check a link use HEAD.
        if method != Method::GET {
            return Err(Rejection::NoSession);
        }
        if self.is_key_used.swap(true, Ordering::Relaxed) {
            // The browser that has used it continues.
            return Ok(Access::Reload(CONTINUE));
        }
        let cookie = self.cookie.expose();
        Ok(Access::NewSession(format!("{COOKIE}={cookie}; HttpOnly; SameSite=Strict; Path=/")))
    }

    fn has_cookie(&self, request: &IncomingRequest<'_>) -> bool {
        let cookies = header_values(request.headers, "cookie").flat_map(|line| line.split(';'));
        cookies
            .filter_map(|cookie| cookie.trim().split_once('='))
            .any(|(name, value)| name == COOKIE && self.is_equal(&self.cookie, value))
    }

    /// Whether a form was sent by a page of this session.
    fn is_own_form(&self, request: &IncomingRequest<'_>) -> bool {
        // Browsers send this header to localhost and over HTTPS (<https://www.w3.org/TR/fetch-metadata/>).
        let is_same_origin =
            header_values(request.headers, "sec-fetch-site").all(|relation| relation == "same-origin");
        let form = FormData::parse(&String::from_utf8_lossy(request.body));
        is_same_origin && form.get(TOKEN_FIELD).is_some_and(|token| self.is_equal(&self.token, token))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::HeaderMap;
    use hyper::header::{HeaderName, HeaderValue};

    fn session() -> SetupSession {
        let hosts = AcceptedHosts {
            addresses: vec!["127.0.0.1".parse().expect("an address")],
            names: vec!["nas.example.org".to_owned()],
        };
        SetupSession::new(hosts).expect("the system has random numbers")
    }

    /// Checks a request to a path with an optional query.
    fn check(
        session: &SetupSession,
        (method, path): (Method, &str),
        headers: &[(&'static str, &str)],
        body: &str,
    ) -> Result<Access, Rejection> {
        let mut map = HeaderMap::new();
        if !headers.iter().any(|(name, _)| *name == "host") {
            map.append("host", HeaderValue::from_static("127.0.0.1:9154"));
        }
        for (name, value) in headers {
            map.append(HeaderName::from_static(name), HeaderValue::from_str(value).expect("a value"));
        }
        let (path, query) = path.split_once('?').map_or((path, None), |(path, query)| (path, Some(query)));
        session.check(&IncomingRequest {
            peer: "127.0.0.1:50000".parse().expect("a socket address"),
            proxy_header: None,
            method: &method,
            path,
            query,
            headers: &map,
            body: body.as_bytes(),
        })
    }

    /// Opens the link, and returns the cookie as the browser sends it.
    fn open(session: &SetupSession) -> String {
        match check(session, (Method::GET, &session.link()), &[], "") {
            Ok(Access::NewSession(cookie)) => cookie.split(';').next().unwrap_or_default().to_owned(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_key_is_exchanged_once_for_a_protected_cookie() {
        let session = session();
        assert_eq!(check(&session, (Method::HEAD, &session.link()), &[], ""), Err(Rejection::NoSession));
        let Ok(Access::NewSession(cookie)) = check(&session, (Method::GET, &session.link()), &[], "") else {
            panic!("the key is not accepted")
        };
        assert!(cookie.ends_with("; HttpOnly; SameSite=Strict; Path=/"), "{cookie}");
        assert!(!cookie.contains(session.key.expose()) && !cookie.contains(session.token.expose()));
        let again = check(&session, (Method::GET, &session.link()), &[], "");
        assert_eq!(again, Ok(Access::Reload(CONTINUE)));
        assert_eq!(check(&session, (Method::GET, CONTINUE), &[], ""), Err(Rejection::NoSession));
        let cookie = cookie.split(';').next().unwrap_or_default();
        let cookies = [("cookie", &*format!("other=1; {cookie}"))];
        assert_eq!(check(&session, (Method::GET, "/names"), &cookies, ""), Ok(Access::Granted));
        // The same browser can open the link again, which also removes the key from the address bar.
        let again = check(&session, (Method::GET, &session.link()), &cookies, "");
        assert_eq!(again, Ok(Access::Reload(START)));
    }

    #[test]
    fn a_few_wrong_keys_end_the_setup_even_for_the_correct_key() {
        let session = session();
        let wrong = |key: &str| check(&session, (Method::GET, &format!("/?key={key}")), &[], "");
        for _ in 1..MAX_WRONG_KEYS {
            assert_eq!(wrong("0123456789abcdef0123456789abcdef"), Err(Rejection::WrongKey));
        }
        assert_eq!(wrong(""), Err(Rejection::TooManyWrongKeys));
        assert_eq!(wrong(session.key.expose()), Err(Rejection::TooManyWrongKeys));
    }

    #[test]
    fn wrong_keys_do_not_end_a_setup_that_is_in_use() {
        let session = session();
        let cookie = open(&session);
        for _ in 0..=MAX_WRONG_KEYS {
            assert_eq!(check(&session, (Method::GET, "/?key=x"), &[], ""), Err(Rejection::WrongKey));
        }
        let result = check(&session, (Method::GET, "/names"), &[("cookie", &cookie)], "");
        assert_eq!(result, Ok(Access::Granted));
    }

    #[test]
    fn without_the_cookie_only_the_start_page_answers() {
        let session = session();
        assert_eq!(check(&session, (Method::GET, "/"), &[], ""), Ok(Access::Reload(CONTINUE)));
        for cookie in
            ["", "dynflare-setup=", "dynflare-setup=0123456789abcdef0123456789abcdef", "dynflare-setup"]
        {
            for path in [CONTINUE, "/provider"] {
                let result = check(&session, (Method::GET, path), &[("cookie", cookie)], "");
                assert_eq!(result, Err(Rejection::NoSession), "{cookie} {path}");
            }
        }
        let body = format!("{TOKEN_FIELD}={}", session.token.expose());
        assert_eq!(check(&session, (Method::POST, "/provider"), &[], &body), Err(Rejection::NoSession));
    }

    #[test]
    fn a_form_needs_the_token_and_must_come_from_this_site() {
        let session = session();
        let cookie = open(&session);
        let post = |site: &str, body: &str| {
            let headers = [("cookie", &*cookie), ("sec-fetch-site", site)];
            check(&session, (Method::POST, "/provider"), &headers, body)
        };
        let own = format!("provider=x&{TOKEN_FIELD}={}", session.token.expose());
        assert_eq!(post("same-origin", &own), Ok(Access::Granted));
        assert_eq!(check(&session, (Method::POST, "/x"), &[("cookie", &cookie)], &own), Ok(Access::Granted));
        for site in ["cross-site", "same-site", "none"] {
            assert_eq!(post(site, &own), Err(Rejection::ForeignForm), "{site}");
        }
        let other = format!("{TOKEN_FIELD}={}", session.key.expose());
        for body in ["", "provider=x", &*format!("{TOKEN_FIELD}="), &*other] {
            assert_eq!(post("same-origin", body), Err(Rejection::ForeignForm), "{body}");
        }
    }

    #[test]
    fn only_the_own_address_localhost_and_configured_names_are_accepted() {
        let session = session();
        let cookie = open(&session);
        let with_host =
            |host: &str| check(&session, (Method::GET, "/names"), &[("host", host), ("cookie", &cookie)], "");
        for host in ["127.0.0.1:9154", "127.0.0.1", "localhost:1", "NAS.example.org:80", "nas.example.org."] {
            assert_eq!(with_host(host), Ok(Access::Granted), "{host}");
        }
        for host in ["192.0.2.1", "evil.example.org", "127.0.0.1.example.org", "[::1]:9154", ""] {
            assert_eq!(with_host(host), Err(Rejection::ForeignHost), "{host}");
        }
        let two = [("host", "localhost"), ("host", "evil.example.org"), ("cookie", &*cookie)];
        assert_eq!(check(&session, (Method::GET, "/names"), &two, ""), Err(Rejection::ForeignHost));
        let everywhere =
            AcceptedHosts { addresses: vec!["::".parse().expect("an address")], names: Vec::new() };
        assert!(everywhere.accept("192.0.2.1:9154") && !everywhere.accept("evil.example.org"));
    }
}
