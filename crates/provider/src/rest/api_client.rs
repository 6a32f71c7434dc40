//! Sends requests to an API: applies budget, session and signature, and interprets refusals.

use super::auth::{ApiLogin, LoginRequest, Session, SigningContext};
use super::paging::ListPage;
use super::refusal::ApiRefusal;
use super::request::ApiRequest;
use super::response::{ApiResponse, InvalidResponse};
use super::row::{RestApi, RestProvider};
use super::sign::totp;
use crate::ProviderAccount;
use crate::account::credential_header;
use crate::budgets::{CredentialRequestBudget, RequestBudgets};
use crate::info::{AccountField, ProviderInfo};
use dynflare_core::account_field::FieldRequirement;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::RequestBudget;
use dynflare_net::http::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use dynflare_net::http::{Client, HttpRequest};
use dynflare_net::http_date;
use dynflare_net::{BaseUrl, ConnectionRoute, Network, RequestEffect};
use itertools::Itertools;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, UNIX_EPOCH};
use tokio::sync::{Mutex as Turn, Semaphore};

/// The maximum size of a response: the records of a large zone fit.
const LIMIT: usize = 24 << 20;

/// The maximum number of requests per account in five minutes. Normal operation needs fewer; the limit stops
/// a program that sends requests in a loop.
const MAX_REQUESTS: (usize, Duration) = (600, Duration::from_secs(5 * 60));
/// Requests that are reserved for writes, so that an update can be completed after its reads.
const RESERVED_FOR_WRITES: usize = 60;

/// How long to wait after too many requests, if the API does not say it.
const DEFAULT_RATE_LIMIT_WAIT: Duration = Duration::from_secs(60);

/// The maximum number of concurrent reads per account. Writes are sent one at a time.
const MAX_PARALLEL: usize = 4;

/// The maximum number of pages in a list. A longer list probably repeats its pages.
const MAX_PAGES: usize = 1_000;

/// The number of seconds before the end of a session from which it is not used any more.
const SESSION_MARGIN: u64 = 30;

/// The time limit for ending a session. A session that was not ended expires by itself.
const LOGOUT_TIMEOUT: Duration = Duration::from_secs(3);

/// A response, or the refusal that it contains.
type ApiResult = Result<ApiResponse, Refused>;
type Refused = (ApiResponse, ApiRefusal);

const NO_SUCH_ZONE: &str = "has no such zone, or the credentials cannot access it";

/// The API with the credentials of one account.
pub(super) struct ApiClient {
    pub(super) row: &'static RestProvider,
    pub(super) info: &'static ProviderInfo,
    pub(super) api: &'static RestApi,
    pub(super) account: ProviderAccount,
    network: Network,
    client: Client,
    budget: CredentialRequestBudget,
    clock: fn() -> u64,
    /// How many seconds the API's clock is ahead, if it has rejected the time of a signature.
    clock_offset: AtomicI64,
    session: Mutex<Option<(Session, Option<u64>)>>,
    /// Locked during a login. Contains whether waiting for the next one-time password has not helped.
    login_lock: Turn<bool>,
    permits: Semaphore,
    /// Locked during a write, because many APIs only accept one change to a zone at a time.
    pub(super) write_lock: Turn<()>,
}

/// How often the progress of a change is checked at most, and the interval. No recorded change took that
/// long.
const MAX_PROGRESS_CHECKS: usize = 30;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// What a request is about, which determines the message and class of its fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RequestSubject {
    /// The list of zones, or a zone.
    Zone,
    /// A record or an RRset, which may not exist.
    Record,
}

/// The base URL of an account's API.
pub(super) fn base_url(row: &RestProvider, account: &ProviderAccount) -> BaseUrl {
    let usual = || row.base.parse().expect("invariant: a test parses all base URLs");
    let told = || (row.api.base_url)(account)?.parse().ok();
    account.base.clone().or_else(told).unwrap_or_else(usual)
}

impl ApiClient {
    pub(super) fn new(
        row: &'static RestProvider,
        account: &ProviderAccount,
        network: &Network,
        budgets: &RequestBudgets,
        clock: fn() -> u64,
    ) -> Self {
        let base = base_url(row, account);
        let account_id = super::text::hex(&account.digest(b""));
        let total = RequestBudget::new(MAX_REQUESTS.0, MAX_REQUESTS.1).with_reserve(RESERVED_FOR_WRITES);
        let fresh = CredentialRequestBudget::new(total, account.provider.rates);
        Self {
            row,
            info: row.info,
            api: &row.api,
            account: account.clone(),
            network: network.clone(),
            client: Client::new(network, base, ConnectionRoute::default()),
            budget: budgets.for_credential(&["rest", &account_id], fresh),
            clock,
            clock_offset: AtomicI64::new(0),
            session: Mutex::default(),
            login_lock: Turn::default(),
            permits: Semaphore::new(MAX_PARALLEL),
            write_lock: Turn::default(),
        }
    }

    /// The nearest TTL that the API accepts. The minimum is not applied if only the provider can decide.
    pub(super) fn valid_ttl(&self, ttl: u32) -> u32 {
        let least = if self.info.has_variable_min_ttl() { 0 } else { self.info.min_ttl };
        (self.api.nearest_ttl)(ttl.max(least))
    }

    /// Sends a request that changes something. A refusal is an error.
    pub(super) async fn write(&self, request: ApiRequest, subject: RequestSubject) -> Result<(), Fault> {
        self.send(request, RequestEffect::Write, subject).await.map(drop)
    }

    /// Sends a request about a zone that changes nothing, and returns the response. A refusal is an error.
    pub(super) async fn read(&self, request: ApiRequest) -> Result<ApiResponse, Fault> {
        self.send(request, RequestEffect::Read, RequestSubject::Zone).await
    }

    /// Sends a request, and waits until the API has processed it.
    async fn send(
        &self,
        mut request: ApiRequest,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        let mut response =
            self.ask(&request, effect).await?.map_err(|refused| self.fault(refused, effect, subject))?;
        for asked in 0..MAX_PROGRESS_CHECKS {
            let Some(progress) = (self.api.progress)(&self.account, &request, &response) else {
                return Ok(response);
            };
            request = progress;
            if asked > 0 {
                tokio::time::sleep(PROGRESS_INTERVAL).await;
            }
            // The API has accepted the change, so it may take effect despite any later error.
            let open = |fault: Fault| Fault { class: FaultClass::Unconfirmed, ..fault };
            let result = self.ask(&request, RequestEffect::Read).await.map_err(open)?;
            response = result.map_err(|refused| open(self.fault(refused, RequestEffect::Read, subject)))?;
        }
        let description = format!("{} accepted the change but has not completed it yet", self.info.name);
        Err(Fault::new(FaultClass::Unconfirmed, description))
    }

    /// Reads all pages of a list. `api_request` creates the request for a page, and `read` reads the response. For
    /// records, that may also be the response that they do not exist.
    pub(super) async fn fetch_all_pages<T>(
        &self,
        subject: RequestSubject,
        api_request: impl Fn(Option<&str>) -> ApiRequest,
        read: impl Fn(&ApiResponse, Option<&str>) -> Result<ListPage<T>, Fault>,
    ) -> Result<Vec<T>, Fault> {
        let mut all = Vec::new();
        let mut page: Option<String> = None;
        for _ in 0..MAX_PAGES {
            let request = api_request(page.as_deref());
            let response = match subject {
                RequestSubject::Zone => self.read(request).await?,
                RequestSubject::Record => match self.ask(&request, RequestEffect::Read).await? {
                    Ok(response) | Err((response, ApiRefusal { class: FaultClass::NoSuchName, .. })) => {
                        response
                    }
                    Err(refused) => return Err(self.fault(refused, RequestEffect::Read, subject)),
                },
            };
            let ListPage { items, next } = read(&response, page.as_deref())?;
            all.extend(items);
            match next {
                Some(next) if page.as_ref() != Some(&next) => page = Some(next),
                Some(_) | None => return Ok(all),
            }
        }
        Err(Fault::new(FaultClass::Unexpected, format!("a list from {} has too many pages", self.info.name)))
    }

    /// The fault for a list that cannot be read. If the response is a refusal, the zone does not exist.
    pub(super) fn unread(&self, response: &ApiResponse, error: &InvalidResponse) -> Fault {
        if self.refusal(response).is_some() {
            let fault = Fault::new(FaultClass::NoSuchZone, format!("{} {NO_SUCH_ZONE}", self.info.name));
            return fault
                .with_hint(FaultClass::NoSuchZone.remedy())
                .with_status(format!("HTTP {}", response.status));
        }
        self.invalid_response_fault(error)
    }

    /// The fault for a response with missing or invalid data. Only the responses to reads are examined.
    pub(super) fn invalid_response_fault(&self, error: &InvalidResponse) -> Fault {
        Fault::new(
            FaultClass::Unexpected,
            format!("unexpected response from {}: {}", self.info.name, error.0),
        )
    }

    async fn ask(&self, request: &ApiRequest, effect: RequestEffect) -> Result<ApiResult, Fault> {
        // A write must not queue behind reads that wait for the API's rate.
        let _permit = if effect == RequestEffect::Read { self.permits.acquire().await.ok() } else { None };
        if let Some(description) = (self.api.credential_error)(&self.account) {
            return Err(Fault::new(FaultClass::Denied, description).with_hint(self.credentials_hint()));
        }
        let session = self.session(None).await?;
        let first = self.once(request, session.as_ref(), effect).await?;
        match (first, session) {
            // The session may have ended early. The rejected request had no effect, so it can be repeated.
            (Err((_, refusal)), Some(rejected)) if refusal.class == FaultClass::Denied => {
                let session = self.session(Some(&rejected)).await?;
                self.once(request, session.as_ref(), effect).await
            }
            (first, _) => Ok(first),
        }
    }

    /// Sends a request with credentials. If the API rejects the time of the signature, the request is signed again with
    /// the API's own time.
    async fn once(
        &self,
        request: &ApiRequest,
        session: Option<&Session>,
        effect: RequestEffect,
    ) -> Result<ApiResult, Fault> {
        let authorized = || {
            let signing = SigningContext { now: self.now(), base: self.client.base(), session };
            let mut request = request.clone();
            self.api.auth.authorize(&self.account, &mut request, &signing);
            request
        };
        let result = self.exchange(&self.client, authorized, effect).await?;
        let outdated = result.as_ref().err().filter(|(_, refusal)| refusal.is_about_time());
        let server_time = outdated.and_then(|(response, _)| http_date::of_server(&response.http.headers));
        let Some(server_time) = server_time else { return Ok(result) };
        self.clock_offset.store(server_time.wrapping_sub((self.clock)()).cast_signed(), Ordering::Relaxed);
        self.exchange(&self.client, authorized, effect).await
    }

    /// Sends a request within the budget. It is created for each attempt, because signatures expire.
    async fn exchange(
        &self,
        client: &Client,
        api_request: impl Fn() -> ApiRequest,
        effect: RequestEffect,
    ) -> Result<ApiResult, Fault> {
        let attempt = || async {
            let request = request(&api_request(), self.api.extras.timeout())?;
            let response = client.send_with_effect(request, effect).await;
            let response = ApiResponse::new(response.map_err(|error| error.into_fault(effect))?);
            Ok(match self.refusal(&response) {
                None => Ok(response),
                Some(refusal) => Err((response, refusal)),
            })
        };
        let wait = |result: &Result<ApiResult, Fault>| match result {
            Ok(Err((response, refusal))) if refusal.class == FaultClass::RateLimited => {
                Some(self.requested_wait(response, refusal.class).unwrap_or(DEFAULT_RATE_LIMIT_WAIT))
            }
            _ => None,
        };
        self.budget.send(effect, attempt, wait).await.map_err(|error| error.into_fault(self.info.name))?
    }

    /// The API's time in seconds since 1970-01-01 UTC, as far as it is known.
    fn now(&self) -> u64 {
        (self.clock)().saturating_add_signed(self.clock_offset.load(Ordering::Relaxed))
    }

    fn refusal(&self, response: &ApiResponse) -> Option<ApiRefusal> {
        (self.api.refusal)(response).or_else(|| (self.api.refusal_in_body)(response))
    }

    /// How long a refusal of this class asks to wait.
    fn requested_wait(&self, response: &ApiResponse, class: FaultClass) -> Option<Duration> {
        let now = self.now();
        let own = || (self.api.rate_limit_delay)(response, now).filter(|_| class == FaultClass::RateLimited);
        http_date::retry_after(&response.http.headers, UNIX_EPOCH + Duration::from_secs(now)).or_else(own)
    }

    /// Ends the current session if the API limits their number. Errors do not matter, because it also expires by
    /// itself.
    pub(super) async fn close(&self) {
        let is_limited = |(session, _): &mut (Session, _)| self.api.extras.logout_request(session).is_some();
        let current = self.session.lock().take_if(is_limited);
        let Some((session, _)) = current else { return };
        let Some(request) = self.api.extras.logout_request(&session) else { return };
        let logout = self.once(&request, Some(&session), RequestEffect::Read);
        let _ended = tokio::time::timeout(LOGOUT_TIMEOUT, logout).await;
    }

    /// The current session. Starts one if there is none or if the API has rejected it; `None` if the API has no
    /// sessions.
    async fn session(&self, rejected: Option<&Session>) -> Result<Option<Session>, Fault> {
        let Some(login) = &self.api.login else { return Ok(None) };
        let now = self.now();
        let current = || {
            let is_rejected = |session: &Session| {
                rejected.is_some_and(|rejected| rejected.token.expose() == session.token.expose())
            };
            self.current(now).filter(|session| !is_rejected(session))
        };
        if let Some(session) = current() {
            return Ok(Some(session));
        }
        let signing = SigningContext { now, base: self.client.base(), session: None };
        let Some(request) = (login.request)(&self.account, &signing) else { return Ok(None) };
        let mut has_waited_in_vain = self.login_lock.lock().await;
        // Another task may have started a session while this one was waiting for the lock.
        if let Some(session) = current() {
            return Ok(Some(session));
        }
        self.close().await;
        *self.session.lock() = None;
        let mut started = self.log_in(login, &request, signing).await?;
        // A one-time password only works once, and a run just before this one may have used it.
        if started.is_err() && !*has_waited_in_vain {
            let wait = totp::seconds_left(now);
            tokio::time::sleep(Duration::from_secs(wait)).await;
            started = self.log_in(login, &request, SigningContext { now: now + wait, ..signing }).await?;
        }
        *has_waited_in_vain = started.is_err();
        let session = started?;
        let until = session.lifetime.map(|lifetime| now + lifetime.saturating_sub(SESSION_MARGIN));
        *self.session.lock() = Some((session.clone(), until));
        Ok(Some(session))
    }

    /// Starts a session. The inner error means that the API has rejected the one-time password.
    async fn log_in(
        &self,
        login: &ApiLogin,
        LoginRequest { request, base }: &LoginRequest,
        signing: SigningContext<'_>,
    ) -> Result<Result<Session, Fault>, Fault> {
        let fault = |refused| self.fault(refused, RequestEffect::Read, RequestSubject::Zone);
        let other_client =
            base.clone().map(|base| Client::new(&self.network, base, ConnectionRoute::default()));
        let client = other_client.as_ref().unwrap_or(&self.client);
        let response =
            self.exchange(client, || request.clone(), RequestEffect::Read).await?.map_err(fault)?;
        let session = (login.read)(&response).map_err(|error| self.invalid_response_fault(&error))?;
        let Some(request) = self.api.extras.second_factor_request(&self.account, &response, &signing) else {
            return Ok(Ok(session));
        };
        match self.once(&request, Some(&session), RequestEffect::Read).await? {
            Ok(_) => Ok(Ok(session)),
            // Without a code, the refusal does not come from the API.
            Err(refused) if refused.1.class == FaultClass::Denied && refused.1.code.is_some() => {
                Ok(Err(fault(refused)))
            }
            Err(refused) => Err(fault(refused)),
        }
    }

    fn current(&self, now: u64) -> Option<Session> {
        let session = self.session.lock();
        let (session, until) = session.as_ref()?;
        until.is_none_or(|until| now < until).then(|| session.clone())
    }

    fn fault(&self, (response, refusal): Refused, effect: RequestEffect, subject: RequestSubject) -> Fault {
        let ApiRefusal { class, message: output, code, cause, hint } = refusal;
        let (class, description) = describe(self.info.name, class, effect, subject);
        let status = format!("HTTP {}", response.status);
        let fault = Fault::new(class, cause.map_or(description, str::to_owned))
            .with_status(code.map_or(status.clone(), |code| format!("{status}, {code}")));
        let output = self.account.mask_text(&output);
        let fault = if output.is_empty() { fault } else { fault.with_reply(output) };
        let fault = match (hint, class) {
            (Some(hint), _) => fault.with_hint(hint),
            (None, FaultClass::Denied) => fault.with_hint(self.credentials_hint()),
            // Temporary faults need no hint.
            _ if class.policy().is_temporary() => fault,
            _ => fault.with_hint(class.remedy()),
        };
        fault.with_retry_after(self.requested_wait(&response, class))
    }

    /// Describes the credentials that the account needs.
    fn credentials_hint(&self) -> String {
        let required = |field: &&AccountField| {
            field.requirement == FieldRequirement::Required || self.account.fields.contains_key(field.key)
        };
        let describe = |field: &AccountField| format!("`{}` is {}", field.key, field.description);
        format!(
            "check the credentials: {}",
            self.info.fields.iter().filter(required).map(describe).join("; ")
        )
    }
}

/// The class and the description of the fault for a refusal of this class by the provider with this name.
fn describe(
    name: &str,
    class: FaultClass,
    effect: RequestEffect,
    subject: RequestSubject,
) -> (FaultClass, String) {
    use RequestEffect::{Read, Write};
    let (class, predicate) = match (class, effect, subject) {
        (FaultClass::Denied, ..) => (class, "rejected the credentials, or they lack a permission"),
        (FaultClass::NoSuchZone, ..) => (class, NO_SUCH_ZONE),
        (FaultClass::NoSuchName, _, RequestSubject::Zone) => (FaultClass::NoSuchZone, NO_SUCH_ZONE),
        (FaultClass::NoSuchName, Read, _) => (FaultClass::NoSuchZone, "has no such zone or name"),
        // The record existed when it was read. The caller must read it again.
        (FaultClass::NoSuchName, Write, _) => {
            return (FaultClass::Unconfirmed, "the record no longer exists".to_owned());
        }
        (FaultClass::RateLimited, ..) => (class, "received too many requests"),
        (FaultClass::Unavailable, Write, _) => {
            (FaultClass::Unconfirmed, "reported a server error during the update")
        }
        (FaultClass::Unavailable, Read, _) => (class, "is temporarily unavailable"),
        (FaultClass::Invalid, ..) => (class, "rejected the request as invalid"),
        (FaultClass::Barred, ..) => (class, "has blocked this account"),
        (FaultClass::Unconfirmed, ..) => (class, "could not confirm the change"),
        (FaultClass::Unexpected, Write, _) => {
            (FaultClass::Unconfirmed, "returned an unexpected response to the update")
        }
        (FaultClass::Unexpected, Read, _) => (class, "returned an unexpected response"),
    };
    (class, format!("{name} {predicate}"))
}

/// Converts a request into its HTTP form.
fn request(request: &ApiRequest, timeout: Duration) -> Result<HttpRequest, Fault> {
    let mut headers = Vec::new();
    for (name, value) in &request.headers {
        let name = HeaderName::from_bytes(name.as_bytes()).expect("invariant: header names are valid");
        headers.push((name, credential_header(value)?));
    }
    let payload = request.payload();
    if let Some((media, _)) = payload
        && !headers.iter().any(|(name, _)| *name == CONTENT_TYPE)
    {
        headers.push((CONTENT_TYPE, HeaderValue::from_static(media)));
    }
    let method = request.method.clone();
    let body = payload.map(|(_, body)| body);
    Ok(HttpRequest { method, path: request.target(), headers, body, timeout, limit: LIMIT })
}
