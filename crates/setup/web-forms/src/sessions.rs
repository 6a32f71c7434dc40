//! Decides which browsers are logged in, or have been.
//!
//! A browser has a random cookie. Only a hash of it and of the password is kept, so a new password
//! ends all sessions. Each form contains a token that follows from the cookie, because other sites
//! can send forms with the browser's cookies.

use crate::form::FormData;
use dynflare_core::Timestamp;
use dynflare_net::files::atomic_file;
use dynflare_net::http_server::{IncomingRequest, header_values};
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::hex;
use dynflare_web_pages::page::TOKEN_FIELD;
use hyper::header::HeaderValue;
use ring::digest::{SHA256, digest};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The cookie that the login page sets. Browsers omit it from the forms of other sites.
const LOGIN_PAGE_COOKIE: &str = "dynflare-login=1";

/// The maximum number of sessions. A further one ends the oldest.
const MAX_SESSIONS: usize = 32;

/// What a cookie stands for.
#[derive(Clone, Copy, Debug)]
pub(super) struct SessionKind {
    /// The beginning of its name. The port follows, because all ports of a host share their
    /// cookies.
    cookie: &'static str,
    /// The file in the state directory.
    file: &'static str,
    /// How long it lasts.
    lifetime: Duration,
}

/// The browser is logged in.
pub(super) const SESSION: SessionKind = SessionKind {
    cookie: "dynflare-session",
    file: "sessions.json",
    lifetime: Duration::from_hours(7 * 24),
};

/// The browser has logged in before.
pub(super) const KNOWN_BROWSER: SessionKind = SessionKind {
    cookie: "dynflare-browser",
    file: "browsers.json",
    lifetime: Duration::from_hours(365 * 24),
};

/// The browsers that have a cookie of one kind.
#[derive(Debug)]
pub struct BrowserSessions {
    kind: SessionKind,
    /// The ends of the sessions, by their hashes.
    ends: BTreeMap<String, Timestamp>,
    /// Keeps the sessions across restarts.
    file: Option<PathBuf>,
}

impl Default for BrowserSessions {
    fn default() -> Self {
        Self::load(SESSION, None)
    }
}

/// Returns 128 random bits as text.
pub fn random_text() -> Secret {
    let mut bytes = [0_u8; 16];
    getrandom::fill(&mut bytes).expect("every supported system has random numbers");
    Secret::new(hex(&bytes))
}

/// A hash of texts. Comparing hashes takes a time that says nothing about the texts.
pub fn hash(texts: &[&str]) -> String {
    hex(digest(&SHA256, texts.join("\0").as_bytes()).as_ref())
}

/// Whether a reverse proxy says that the browser uses HTTPS.
pub(super) fn is_encrypted(request: &IncomingRequest<'_>) -> bool {
    header_values(request.headers, "x-forwarded-proto").any(|scheme| scheme == "https")
}

/// Whether the browser says that another site has sent the request. It only says so to localhost
/// and over HTTPS (<https://www.w3.org/TR/fetch-metadata/>).
pub(super) fn is_cross_site(request: &IncomingRequest<'_>) -> bool {
    header_values(request.headers, "sec-fetch-site").any(|relation| relation != "same-origin")
}

/// The value of `Set-Cookie` for the login page.
pub(super) fn login_page_cookie() -> HeaderValue {
    let text = format!("{LOGIN_PAGE_COOKIE}; HttpOnly; SameSite=Strict");
    HeaderValue::from_str(&text).expect("invariant: the cookie is ASCII")
}

/// Whether another site has made a browser send the login form. It could use up the attempts of the
/// owner.
pub(super) fn is_foreign_login(request: &IncomingRequest<'_>) -> bool {
    let has_cookie =
        header_values(request.headers, "cookie").any(|line| line.contains(LOGIN_PAGE_COOKIE));
    is_cross_site(request) || request.headers.contains_key("origin") && !has_cookie
}

/// Whether a reverse proxy says that it has passed the request on.
pub(super) fn is_forwarded(request: &IncomingRequest<'_>) -> bool {
    ["forwarded", "x-forwarded-for", "x-forwarded-proto"]
        .iter()
        .any(|name| request.headers.contains_key(*name))
}

/// Whether a form was sent by a page of the session with this token.
pub fn is_own_form(request: &IncomingRequest<'_>, form: &FormData, token: &str) -> bool {
    !is_cross_site(request) && hash(&[form.text(TOKEN_FIELD)]) == hash(&[token])
}

/// The first [`random_text`] in a cookie.
fn lasting_part(cookie: &str) -> Option<&str> {
    cookie.get(..32).filter(|part| part.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

impl BrowserSessions {
    /// Continues the sessions in the state directory.
    pub(super) fn load(kind: SessionKind, state_dir: Option<&Path>) -> Self {
        let file = state_dir.map(|directory| directory.join(kind.file));
        let saved =
            file.as_ref().and_then(|file| serde_json::from_slice(&std::fs::read(file).ok()?).ok());
        Self { kind, ends: saved.unwrap_or_default(), file }
    }

    /// The token for the forms of a browser. `None` if it is not logged in.
    pub fn form_token(
        &self,
        request: &IncomingRequest<'_>,
        password: &Secret,
        now: Timestamp,
    ) -> Option<String> {
        self.valid_cookie(request, password, now).map(|cookie| hash(&[cookie]))
    }

    /// A hash of the part of the cookie that [`renew`](Self::renew) keeps.
    pub(super) fn browser_id(
        &self,
        request: &IncomingRequest<'_>,
        password: &Secret,
        now: Timestamp,
    ) -> Option<String> {
        Some(hash(&[lasting_part(self.valid_cookie(request, password, now)?)?]))
    }

    fn valid_cookie<'r>(
        &self,
        request: &IncomingRequest<'r>,
        password: &Secret,
        now: Timestamp,
    ) -> Option<&'r str> {
        self.cookies(request).find(|cookie| {
            self.ends.get(&hash(&[cookie, password.expose()])).is_some_and(|end| now < *end)
        })
    }

    /// Replaces the cookie of a browser with one that starts in the same way, so that the browser
    /// keeps its drafts. The old one need not be valid, because a double click sends it twice.
    pub(super) fn renew(
        &mut self,
        request: &IncomingRequest<'_>,
        password: &Secret,
        now: Timestamp,
    ) -> HeaderValue {
        let start =
            self.cookies(request).find_map(lasting_part).map_or_else(random_text, Secret::new);
        self.end(request, password);

        let cookie = Secret::new([start.expose(), random_text().expose()].concat());
        self.start_with(&cookie, request, password, now)
    }

    /// Starts a session, and returns the value of `Set-Cookie`. Without a `Path`, the cookie
    /// applies to the directory in which the browser sees the page, also behind a reverse proxy.
    pub fn start(
        &mut self,
        request: &IncomingRequest<'_>,
        password: &Secret,
        now: Timestamp,
    ) -> HeaderValue {
        self.start_with(&random_text(), request, password, now)
    }

    fn start_with(
        &mut self,
        cookie: &Secret,
        request: &IncomingRequest<'_>,
        password: &Secret,
        now: Timestamp,
    ) -> HeaderValue {
        let oldest =
            self.ends.iter().min_by_key(|(_, end)| **end).map(|(oldest, _)| oldest.clone());
        if self.ends.len() >= MAX_SESSIONS
            && let Some(oldest) = oldest
        {
            self.ends.remove(&oldest);
        }

        let SessionKind { cookie: name, lifetime, .. } = self.kind;
        self.ends.insert(hash(&[cookie.expose(), password.expose()]), now.plus(lifetime));
        self.save();

        let port = header_values(request.headers, "host")
            .find_map(|host| host.rsplit_once(':')?.1.parse::<u16>().ok());
        let port = port.map_or_default(|port| format!("-{port}"));
        let max_age = lifetime.as_secs();
        let secure = if is_encrypted(request) { "; Secure" } else { "" };
        let text = format!(
            "{name}{port}={}; Max-Age={max_age}; HttpOnly; SameSite=Lax{secure}",
            cookie.expose()
        );
        HeaderValue::from_str(&text).expect("invariant: the cookie is ASCII")
    }

    /// Ends the session of a browser.
    pub(super) fn end(&mut self, request: &IncomingRequest<'_>, password: &Secret) {
        for cookie in self.cookies(request) {
            self.ends.remove(&hash(&[cookie, password.expose()]));
        }
        self.save();
    }

    fn cookies<'r>(
        &self,
        request: &IncomingRequest<'r>,
    ) -> impl Iterator<Item = &'r str> + use<'r> {
        let name = self.kind.cookie;
        let cookies = header_values(request.headers, "cookie").flat_map(|line| line.split(';'));
        cookies.filter_map(move |cookie| Some(cookie.trim().strip_prefix(name)?.split_once('=')?.1))
    }

    fn save(&self) {
        if let Some(file) = &self.file
            && let Ok(text) = serde_json::to_vec(&self.ends)
        {
            // Without the file, the sessions end with this process.
            atomic_file::replace(file, &text).ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::{HeaderMap, Method};

    fn request(headers: &HeaderMap) -> IncomingRequest<'_> {
        let peer = "192.0.2.1:50000".parse().expect("a socket address");
        IncomingRequest {
            peer,
            proxy_header: None,
            method: &Method::GET,
            path: "/",
            query: None,
            headers,
            body: &[],
        }
    }

    #[test]
    fn a_session_ends_after_a_week_with_a_new_password_and_on_request() {
        let mut sessions = BrowserSessions::default();
        let password = Secret::new("one");
        let cookie = sessions.start(&request(&HeaderMap::new()), &password, Timestamp::EPOCH);
        let cookie = cookie.to_str().expect("ASCII").split(';').next().unwrap_or_default();
        let headers = HeaderMap::from_iter([(
            hyper::header::COOKIE,
            format!("a=1; {cookie}").parse().expect("ASCII"),
        )]);
        let request = request(&headers);
        assert!(
            sessions
                .form_token(&request, &password, Timestamp::from_secs(7 * 86_400 - 1))
                .is_some()
        );
        assert_eq!(
            sessions.form_token(&request, &password, Timestamp::from_secs(7 * 86_400)),
            None
        );
        assert_eq!(sessions.form_token(&request, &Secret::new("two"), Timestamp::EPOCH), None);
        sessions.end(&request, &password);
        assert_eq!(sessions.form_token(&request, &password, Timestamp::EPOCH), None);
    }
}
