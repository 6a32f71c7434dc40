//! Sends requests to an API: applies budget, session and signature, and interprets refusals.

use crate::ProviderAccount;
use crate::account::credential_header;
use crate::budgets::{CredentialRequestBudget, LimitSignal, RequestBudgets};
use crate::info::ProviderInfo;
use crate::json_size;
use crate::quota::RequestQuota;
use crate::rest::auth::{ApiLogin, LoginRequest, Session, SigningContext};
use crate::rest::paging::{CompleteList, ListPage};
use crate::rest::refusal::ApiRefusal;
use crate::rest::request::ApiRequest;
use crate::rest::response::{ApiResponse, InvalidResponse};
use crate::rest::row::{RestApi, RestProvider};
use crate::rest::shared_responses::SharedResponses;
use crate::rest::sign::totp;
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::RequestBudget;
use dynflare_net::http::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use dynflare_net::http::{Client, HttpRequest};
use dynflare_net::time::http_date;
use dynflare_net::{BaseUrl, ConnectionRoute, Network, RequestEffect};
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::{Duration, UNIX_EPOCH};
use tokio::sync::{Mutex as AsyncMutex, Semaphore};

/// The maximum size of a response: the records of a large zone fit.
const MAX_RESPONSE_SIZE: usize = 24 << 20;
/// The maximum number of JSON values in a response, which may contain a whole zone.
const MAX_JSON_VALUES: usize = 2_000_000;

/// The maximum number of requests per account in five minutes. Normal operation needs fewer; the
/// limit stops a program that sends requests in a loop.
const MAX_REQUESTS: usize = 600;
const BUDGET_PERIOD: Duration = Duration::from_mins(5);
/// Requests that are reserved for writes, so that an update can be completed after its reads.
const RESERVED_FOR_WRITES: usize = 60;

/// The maximum number of concurrent reads per account. Writes are sent one at a time.
const MAX_PARALLEL: usize = 4;

/// The maximum number of pages in a list. A longer list probably repeats its pages.
const MAX_PAGES: usize = 1_000;

/// The time before the end of a session from which it is not used any more.
const SESSION_MARGIN: Duration = Duration::from_secs(30);

/// The time limit for ending a session. A session that was not ended expires by itself.
const LOGOUT_TIMEOUT: Duration = Duration::from_secs(3);

/// How often the progress of a change is checked at most, and the interval. No recorded change took
/// that long.
const MAX_PROGRESS_CHECKS: usize = 30;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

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
    clock: fn() -> Timestamp,
    /// How many seconds the API's clock is ahead, if it has rejected the time of a signature.
    clock_offset: AtomicI64,
    session: Mutex<Option<OpenSession>>,
    /// Locked during a login.
    login_lock: AsyncMutex<()>,
    /// Set if the API has also rejected the next one-time password. No login waits for another one
    /// until one succeeds.
    has_waited_in_vain: AtomicBool,
    /// Whether the last write has ended with the refusal of a locked zone.
    was_zone_busy: AtomicBool,
    permits: Semaphore,
    /// Locked during a write, because many APIs only accept one change to a zone at a time.
    pub(super) write_lock: AsyncMutex<()>,
}

/// A session that the API has started.
struct OpenSession {
    session: Session,
    /// The API's time from which the session is not used any more.
    expires_at: Option<Timestamp>,
}

/// A response of the API, with its meaning.
enum Reply {
    Accepted(ApiResponse),
    Refused(ApiResponse, ApiRefusal),
}

/// The result of a login whose first step has succeeded.
enum LoginOutcome {
    Started(Session),
    OneTimePasswordRejected(Fault),
}

/// What a request is about, which determines the message and class of its fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestSubject {
    /// The list of zones, or a zone.
    Zone,
    /// A record or an RRset, which may not exist.
    Record,
}

/// The base URL of an account's API.
pub(super) fn base_url(row: &RestProvider, account: &ProviderAccount) -> BaseUrl {
    if let Some(configured) = &account.base {
        return configured.clone();
    }
    if let Some(text) = (row.api.base_url)(account)
        && let Ok(url) = text.parse()
    {
        return url;
    }
    row.base.parse().expect("invariant: a test parses all base URLs")
}

impl ApiClient {
    pub(super) fn new(
        row: &'static RestProvider,
        account: &ProviderAccount,
        network: &Network,
        budgets: &RequestBudgets,
        clock: fn() -> Timestamp,
    ) -> Self {
        let base = base_url(row, account);
        let account_id = crate::rest::text::hex(&account.digest(b""));
        let total =
            RequestBudget::new(MAX_REQUESTS, BUDGET_PERIOD).with_reserve(RESERVED_FOR_WRITES);
        let mut rates = account.provider.rates.to_vec();
        rates.extend(account.provider.quota.and_then(RequestQuota::enforced_rate));
        let fresh = CredentialRequestBudget::new(total, &rates);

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
            login_lock: AsyncMutex::default(),
            has_waited_in_vain: AtomicBool::new(false),
            was_zone_busy: AtomicBool::new(false),
            permits: Semaphore::new(MAX_PARALLEL),
            write_lock: AsyncMutex::default(),
        }
    }

    /// The nearest TTL that the API accepts. The minimum is not applied if only the provider can
    /// decide.
    pub(super) fn valid_ttl(&self, ttl: u32) -> u32 {
        let least = if self.info.has_variable_min_ttl() { 0 } else { self.info.min_ttl };
        (self.api.nearest_ttl)(ttl.max(least))
    }

    /// Sends a request that changes something. A refusal is an error.
    pub(super) async fn write(
        &self,
        request: ApiRequest,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        self.send(request, RequestEffect::Write, subject).await
    }

    /// Writes a record with the values that it has. Returns `false` if the API refuses that as a
    /// duplicate.
    pub(super) async fn write_unchanged(&self, request: ApiRequest) -> Result<bool, Fault> {
        let effect = RequestEffect::Write;
        match self.send_in_session(&request, effect).await? {
            // Rows use this class if the records are not as a write expects them. An outage has
            // another one.
            Reply::Refused(_, refusal) if refusal.class == FaultClass::Unconfirmed => Ok(false),
            reply => {
                self.complete(request, reply, effect, RequestSubject::Record).await.map(|_| true)
            }
        }
    }

    /// Sends a request about a zone that changes nothing, and returns the response. A refusal is an
    /// error.
    pub(super) async fn read(&self, request: ApiRequest) -> Result<ApiResponse, Fault> {
        self.send(request, RequestEffect::Read, RequestSubject::Zone).await
    }

    /// Sends a request, and waits until the API has processed it.
    async fn send(
        &self,
        request: ApiRequest,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        let reply = self.send_in_session(&request, effect).await?;
        self.complete(request, reply, effect, subject).await
    }

    /// Waits until the API has processed the request that got this reply.
    async fn complete(
        &self,
        mut request: ApiRequest,
        reply: Reply,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        let mut response = self.require_accepted(reply, effect, subject)?;

        for checks in 0..MAX_PROGRESS_CHECKS {
            let Some(progress) = (self.api.progress)(&self.account, &request, &response) else {
                return Ok(response);
            };
            request = progress;
            if checks > 0 {
                tokio::time::sleep(PROGRESS_INTERVAL).await;
            }

            // The API has accepted the change, so it may take effect despite any later error.
            let unconfirmed = |fault: Fault| Fault { class: FaultClass::Unconfirmed, ..fault };
            let reply =
                self.send_in_session(&request, RequestEffect::Read).await.map_err(unconfirmed)?;

            // The API may not show a new record yet. Giving up would make the caller create it
            // again.
            let is_missing = matches!(
                &reply, Reply::Refused(_, refusal) if refusal.class == FaultClass::NoSuchName
            );
            if is_missing && subject == RequestSubject::Zone {
                continue;
            }
            response = self.require_accepted(reply, effect, subject).map_err(unconfirmed)?;
        }

        let description =
            format!("{} accepted the change but has not completed it yet", self.info.name);
        Err(Fault::new(FaultClass::Unconfirmed, description))
    }

    /// Reads all pages of a list. `api_request` creates the request for a page, and `read` reads
    /// the response. For records, that may also be the response that they do not exist.
    pub(super) async fn fetch_all_pages<T>(
        &self,
        subject: RequestSubject,
        shared: Option<&SharedResponses>,
        api_request: impl Fn(Option<&str>) -> ApiRequest,
        read: impl Fn(&ApiResponse, Option<&str>) -> Result<ListPage<T>, Fault>,
    ) -> Result<CompleteList<T>, Fault> {
        let list = self.fetch_pages(MAX_PAGES, subject, shared, api_request, read).await?;
        list.ok_or_else(|| {
            Fault::unexpected(format!("a list from {} has too many pages", self.info.name))
        })
    }

    /// Like [`Self::fetch_all_pages`], but returns `None` if the list has more than `max_pages`.
    pub(super) async fn fetch_pages<T>(
        &self,
        max_pages: usize,
        subject: RequestSubject,
        shared: Option<&SharedResponses>,
        api_request: impl Fn(Option<&str>) -> ApiRequest,
        read: impl Fn(&ApiResponse, Option<&str>) -> Result<ListPage<T>, Fault>,
    ) -> Result<Option<CompleteList<T>>, Fault> {
        let mut all = Vec::new();
        let mut page: Option<String> = None;
        for _ in 0..max_pages {
            let response =
                self.fetch_shared(&api_request(page.as_deref()), subject, shared).await?;

            let ListPage { items, next } = read(&response, page.as_deref())?;
            all.extend(items);
            match next {
                Some(next) if page.as_ref() != Some(&next) => page = Some(next),
                _ => return Ok(Some(CompleteList { items: all, last_response: response })),
            }
        }
        Ok(None)
    }

    /// Sends a request that changes nothing, unless `shared` already has its response.
    pub(super) async fn fetch_shared(
        &self,
        request: &ApiRequest,
        subject: RequestSubject,
        shared: Option<&SharedResponses>,
    ) -> Result<Arc<ApiResponse>, Fault> {
        let fetch = Box::pin(self.fetch_page(request, subject));
        match shared {
            Some(shared) => shared.get_or_send(request, fetch).await,
            None => fetch.await.map(Arc::new),
        }
    }

    async fn fetch_page(
        &self,
        request: &ApiRequest,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        if subject == RequestSubject::Zone {
            return self.read(request.clone()).await;
        }

        match self.send_in_session(request, RequestEffect::Read).await? {
            Reply::Refused(response, refusal) if refusal.class == FaultClass::NoSuchName => {
                Ok(response)
            }
            reply => self.require_accepted(reply, RequestEffect::Read, subject),
        }
    }

    /// The fault for a list that cannot be read. If the response is a refusal, the zone does not
    /// exist.
    pub(super) fn unreadable_list_fault(
        &self,
        response: &ApiResponse,
        error: &InvalidResponse,
    ) -> Fault {
        match self.refusal(response) {
            Some(refusal) => {
                self.fault(response, refusal, RequestEffect::Read, RequestSubject::Zone)
            }
            None => self.invalid_response_fault(error),
        }
    }

    /// The fault for a response with missing or invalid data. Only the responses to reads are
    /// examined.
    pub(super) fn invalid_response_fault(&self, error: &InvalidResponse) -> Fault {
        Fault::unexpected(format!("unexpected response from {}: {}", self.info.name, error.0))
    }

    /// Sends a request in the current session, and repeats it in a new one if the API rejects that
    /// session.
    async fn send_in_session(
        &self,
        request: &ApiRequest,
        effect: RequestEffect,
    ) -> Result<Reply, Fault> {
        // A write must not queue behind reads that wait for the API's rate.
        let _permit =
            if effect == RequestEffect::Read { self.permits.acquire().await.ok() } else { None };
        if let Some(description) = (self.api.credential_error)(&self.account) {
            return Err(
                Fault::new(FaultClass::Denied, description).with_hint(self.info.credentials_hint())
            );
        }

        let session = self.session(None).await?;
        let reply = self.send_signed(request, session.as_ref(), effect).await?;

        // The session may have ended early. The rejected request had no effect, so it can be
        // repeated.
        if let Reply::Refused(_, refusal) = &reply
            && refusal.class == FaultClass::Denied
            && let Some(rejected) = &session
        {
            let session = self.session(Some(rejected)).await?;
            return self.send_signed(request, session.as_ref(), effect).await;
        }
        Ok(reply)
    }

    /// Sends a request with credentials. If the API rejects the time of the signature, the request
    /// is signed again with the API's own time.
    async fn send_signed(
        &self,
        request: &ApiRequest,
        session: Option<&Session>,
        effect: RequestEffect,
    ) -> Result<Reply, Fault> {
        let authorized = || {
            let signing = SigningContext { now: self.now(), base: self.client.base(), session };
            let mut request = request.clone();
            self.api.auth.authorize(&self.account, &mut request, &signing);
            request
        };
        let reply = self.exchange(&self.client, authorized, session, effect).await?;

        if let Reply::Refused(response, refusal) = &reply
            && refusal.is_about_time()
            && let Some(server_time) = http_date::of_server(&response.http.headers)
        {
            let offset = server_time.as_secs().wrapping_sub((self.clock)().as_secs()).cast_signed();
            self.clock_offset.store(offset, Ordering::Relaxed);
            return self.exchange(&self.client, authorized, session, effect).await;
        }
        Ok(reply)
    }

    /// Sends a request within the budget. It is created for each attempt, because signatures
    /// expire.
    async fn exchange(
        &self,
        client: &Client,
        api_request: impl Fn() -> ApiRequest,
        session: Option<&Session>,
        effect: RequestEffect,
    ) -> Result<Reply, Fault> {
        let attempt = || async {
            let request = http_request(&api_request(), self.api.extras.timeout())?;
            let response = client.send_with_effect(request, effect).await;
            let response = response.map_err(|error| error.into_fault(effect))?;
            json_size::check(&response.body, MAX_JSON_VALUES, effect)?;

            let mut response = ApiResponse::new(response);
            response.session_token = session.map(|session| session.token.clone());
            Ok(match self.refusal(&response) {
                None => Reply::Accepted(response),
                Some(refusal) => Reply::Refused(response, refusal),
            })
        };
        let signal = |result: &Result<Reply, Fault>| match result {
            Ok(Reply::Accepted(_)) => LimitSignal::Processed,
            Ok(Reply::Refused(response, refusal)) => self.limit_signal(response, refusal),
            Err(_) => LimitSignal::Unknown,
        };

        let last_attempt = self.budget.send_throttled(effect, attempt, signal).await;
        if effect == RequestEffect::Write {
            let is_busy =
                matches!(&last_attempt, Ok(Ok(Reply::Refused(_, refusal))) if refusal.is_zone_busy);
            self.was_zone_busy.store(is_busy, Ordering::Relaxed);
        }
        last_attempt.map_err(|error| error.into_fault(self.info.name))?
    }

    /// Whether the last write has given up because its zone stayed locked.
    pub(super) fn was_zone_busy(&self) -> bool {
        self.was_zone_busy.load(Ordering::Relaxed)
    }

    /// What a refusal shows about the API's limits.
    fn limit_signal(&self, response: &ApiResponse, refusal: &ApiRefusal) -> LimitSignal {
        match (refusal.class, self.requested_wait(response, refusal.class)) {
            (FaultClass::RateLimited, Some(wait)) => LimitSignal::Wait(wait),
            (FaultClass::RateLimited, None) if refusal.is_zone_busy => LimitSignal::BusyZone,
            (FaultClass::RateLimited, None) => LimitSignal::TooManyRequests,
            (_, None) if response.is_unexplained_503() => LimitSignal::Unavailable,
            (FaultClass::Unavailable, _) => LimitSignal::Unknown,
            _ => LimitSignal::Processed,
        }
    }

    /// The API's time, as far as it is known.
    fn now(&self) -> Timestamp {
        let offset = self.clock_offset.load(Ordering::Relaxed);
        Timestamp::from_secs((self.clock)().as_secs().saturating_add_signed(offset))
    }

    fn refusal(&self, response: &ApiResponse) -> Option<ApiRefusal> {
        (self.api.refusal)(response).or_else(|| (self.api.refusal_in_body)(response))
    }

    /// How long a refusal of this class asks to wait.
    fn requested_wait(&self, response: &ApiResponse, class: FaultClass) -> Option<Duration> {
        let now = self.now();
        let time = UNIX_EPOCH + Duration::from_secs(now.as_secs());
        match http_date::retry_after(&response.http.headers, time) {
            Some(wait) => Some(wait),
            None if class == FaultClass::RateLimited => (self.api.rate_limit_delay)(response, now),
            None => None,
        }
    }

    /// Ends the current session if the API limits their number. Errors do not matter, because it
    /// also expires by itself.
    pub(super) async fn close(&self) {
        let needs_logout =
            |open: &mut OpenSession| self.api.extras.logout_request(&open.session).is_some();
        let current = self.session.lock().take_if(needs_logout);
        let Some(OpenSession { session, .. }) = current else { return };
        let Some(request) = self.api.extras.logout_request(&session) else { return };

        let logout = self.send_signed(&request, Some(&session), RequestEffect::Read);
        let _ended = tokio::time::timeout(LOGOUT_TIMEOUT, logout).await;
    }

    /// The current session. Starts one if there is none or if the API has rejected it; `None` if
    /// the API has no sessions.
    async fn session(&self, rejected: Option<&Session>) -> Result<Option<Session>, Fault> {
        let Some(login) = &self.api.login else { return Ok(None) };
        let now = self.now();
        if let Some(session) = self.usable_session(now, rejected) {
            return Ok(Some(session));
        }

        let signing = SigningContext { now, base: self.client.base(), session: None };
        let Some(request) = (login.request)(&self.account, &signing) else { return Ok(None) };
        let _guard = self.login_lock.lock().await;
        // Another task may have started a session while this one was waiting for the lock.
        if let Some(session) = self.usable_session(now, rejected) {
            return Ok(Some(session));
        }

        self.close().await;
        *self.session.lock() = None;

        let session = self.log_in_with_retry(login, &request, signing).await?;
        let expires_at =
            session.lifetime.map(|lifetime| now.plus(lifetime.saturating_sub(SESSION_MARGIN)));
        *self.session.lock() = Some(OpenSession { session: session.clone(), expires_at });
        Ok(Some(session))
    }

    /// The current session, unless it has expired or is the rejected one.
    fn usable_session(&self, now: Timestamp, rejected: Option<&Session>) -> Option<Session> {
        let current = self.session.lock();
        let OpenSession { session, expires_at } = current.as_ref()?;

        let has_expired = expires_at.is_some_and(|end| now >= end);
        let is_rejected =
            rejected.is_some_and(|rejected| rejected.token.expose() == session.token.expose());
        if has_expired || is_rejected { None } else { Some(session.clone()) }
    }

    /// Starts a session, if necessary with the next one-time password. The caller must hold
    /// `login_lock`.
    async fn log_in_with_retry(
        &self,
        login: &ApiLogin,
        request: &LoginRequest,
        signing: SigningContext<'_>,
    ) -> Result<Session, Fault> {
        let mut outcome = self.log_in(login, request, signing).await?;

        // A one-time password only works once, and a run just before this one may have used it.
        if matches!(outcome, LoginOutcome::OneTimePasswordRejected(_))
            && !self.has_waited_in_vain.load(Ordering::Relaxed)
        {
            let wait = totp::time_left(signing.now);
            tokio::time::sleep(wait).await;
            let later = SigningContext { now: signing.now.plus(wait), ..signing };
            outcome = self.log_in(login, request, later).await?;
        }

        let result = match outcome {
            LoginOutcome::Started(session) => Ok(session),
            LoginOutcome::OneTimePasswordRejected(fault) => Err(fault),
        };
        self.has_waited_in_vain.store(result.is_err(), Ordering::Relaxed);
        result
    }

    /// Sends the credentials, and then the one-time password if the API needs one.
    async fn log_in(
        &self,
        login: &ApiLogin,
        LoginRequest { request, base }: &LoginRequest,
        signing: SigningContext<'_>,
    ) -> Result<LoginOutcome, Fault> {
        let other_client =
            base.clone().map(|base| Client::new(&self.network, base, ConnectionRoute::default()));
        let client = other_client.as_ref().unwrap_or(&self.client);
        let reply = self.exchange(client, || request.clone(), None, RequestEffect::Read).await?;
        let response = self.require_accepted(reply, RequestEffect::Read, RequestSubject::Zone)?;
        let session =
            (login.read)(&response).map_err(|error| self.invalid_response_fault(&error))?;

        let Some(request) =
            self.api.extras.second_factor_request(&self.account, &response, &signing)
        else {
            return Ok(LoginOutcome::Started(session));
        };
        let reply = self.send_signed(&request, Some(&session), RequestEffect::Read).await?;
        let Reply::Refused(response, refusal) = reply else {
            return Ok(LoginOutcome::Started(session));
        };

        // Without an error code, the refusal does not come from the API.
        let is_rejected = refusal.class == FaultClass::Denied && refusal.code.is_some();
        let fault = self.fault(&response, refusal, RequestEffect::Read, RequestSubject::Zone);
        if is_rejected { Ok(LoginOutcome::OneTimePasswordRejected(fault)) } else { Err(fault) }
    }

    /// The response of a reply. A refusal is an error.
    fn require_accepted(
        &self,
        reply: Reply,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        match reply {
            Reply::Accepted(response) => Ok(response),
            Reply::Refused(response, refusal) => {
                Err(self.fault(&response, refusal, effect, subject))
            }
        }
    }

    fn fault(
        &self,
        response: &ApiResponse,
        refusal: ApiRefusal,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Fault {
        let refusal = if refusal.is_about_time() {
            refusal.explained(
                "the provider rejected the time of the request",
                "set this machine's clock",
            )
        } else {
            refusal
        };

        let ApiRefusal { class, message, code, cause, hint, .. } = refusal;
        let is_unknown_reply = class == FaultClass::Unexpected;
        let (class, description) = describe(self.info.name, class, effect, subject);
        let status = match code {
            Some(code) => format!("HTTP {}, {code}", response.status),
            None => format!("HTTP {}", response.status),
        };
        let mut fault =
            Fault::new(class, cause.map_or(description, str::to_owned)).with_status(status);

        let message = self.account.mask_text(&response.mask_session(&message));
        if !message.is_empty() {
            fault = fault.with_reply(message);
        }

        let fault = match (hint, class) {
            (Some(hint), _) => fault.with_hint(hint),
            (None, FaultClass::Denied) => fault.with_hint(self.info.credentials_hint()),
            // A read contains no values or options.
            (None, FaultClass::Invalid) if effect == RequestEffect::Read => fault.with_hint(
                format!("{}; also check the spelling of the name", self.info.credentials_hint()),
            ),
            _ if is_unknown_reply => fault.with_hint(FaultClass::Unexpected.remedy()),
            // Other temporary faults need no hint.
            _ if class.policy().is_temporary() => fault,
            _ => fault.with_hint(class.remedy()),
        };
        fault.with_retry_after(self.requested_wait(response, class))
    }
}

/// Whether this is the fault of a refusal with this error code, which follows the HTTP status.
pub(super) fn has_error_code(fault: &Fault, code: &str) -> bool {
    let parts = fault.status.as_deref().and_then(|status| status.split_once(", "));
    parts.is_some_and(|(_, found)| found == code)
}

/// The class and the description of the fault for a refusal of this class by the provider with this
/// name.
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
fn http_request(request: &ApiRequest, timeout: Duration) -> Result<HttpRequest, Fault> {
    let mut headers = Vec::new();
    for (name, value) in &request.headers {
        let name =
            HeaderName::from_bytes(name.as_bytes()).expect("invariant: header names are valid");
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
    Ok(HttpRequest {
        method,
        path: request.target(),
        headers,
        body,
        timeout,
        limit: MAX_RESPONSE_SIZE,
    })
}
