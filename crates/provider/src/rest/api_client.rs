//! Sends requests to an API: applies budget, session and signature, and interprets refusals.

use super::auth::{LoginRequest, Session, SigningContext};
use super::refusal::ApiRefusal;
use super::request::ApiRequest;
use super::response::{ApiResponse, InvalidResponse, ListPage};
use super::row::{RestApi, RestProvider};
use crate::ProviderAccount;
use crate::budgets::{BudgetError, CredentialRequestBudget, OperationPhase, RequestBudgets};
use crate::info::{AccountField, ProviderInfo};
use dynflare_core::account_field::FieldRequirement;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::RequestBudget;
use dynflare_net::http::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use dynflare_net::http::{Client, HttpRequest};
use dynflare_net::http_date::retry_after;
use dynflare_net::{ConnectionRoute, Network, RequestEffect};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, UNIX_EPOCH};
use tokio::sync::{Mutex as Turn, Semaphore};

/// The maximum size of a response: the records of a large zone fit.
const LIMIT: usize = 24 << 20;

/// The maximum number of requests per account in five minutes. Normal operation needs fewer; the limit stops
/// a program that sends requests in a loop.
const MAX_REQUESTS: (usize, Duration) = (600, Duration::from_secs(5 * 60));
/// Requests that are reserved for writes, so that an update can be completed after its reads.
const RESERVED_FOR_WRITES: usize = 60;

/// The maximum number of concurrent requests per account.
const MAX_PARALLEL: usize = 4;

/// The maximum number of pages in a list. A longer list probably repeats its pages.
const MAX_PAGES: usize = 1_000;

/// The number of seconds before the end of a session from which it is not used any more.
const SESSION_MARGIN: u64 = 30;

/// The time limit for ending a session. A session that was not ended expires by itself.
const LOGOUT_TIMEOUT: Duration = Duration::from_secs(3);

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
    session: Mutex<Option<(Session, Option<u64>)>>,
    login_lock: Turn<()>,
    permits: Semaphore,
    /// Locked during a write, because many APIs only accept one change to a zone at a time.
    pub(super) write_lock: Turn<()>,
}

/// How often the progress of a change is checked at most, and the interval. No recorded change took that
/// long.
const MAX_PROGRESS_CHECKS: usize = 30;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// How to treat a response that the requested object does not exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NotFoundPolicy {
    /// It is an error.
    Error,
    /// It is a valid result.
    Accept,
}

/// What a request is about, which determines the message and class of its fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RequestSubject {
    /// The list of zones, or a zone.
    Zone,
    /// A record or an RRset, which may not exist.
    Record,
}

impl ApiClient {
    pub(super) fn new(
        row: &'static RestProvider,
        account: &ProviderAccount,
        network: &Network,
        budgets: &RequestBudgets,
        clock: fn() -> u64,
    ) -> Self {
        let usual = || row.base.parse().expect("invariant: a test parses all base URLs");
        let told = || (row.api.base_url)(account)?.parse().ok();
        let base = account.base.clone().or_else(told).unwrap_or_else(usual);
        let account_id = super::text::hex(&account.digest(b""));
        let fresh = || RequestBudget::new(MAX_REQUESTS.0, MAX_REQUESTS.1).with_reserve(RESERVED_FOR_WRITES);
        Self {
            row,
            info: row.info,
            api: &row.api,
            account: account.clone(),
            network: network.clone(),
            client: Client::new(network, base, ConnectionRoute::default()),
            budget: budgets.for_credential(&["rest", &account_id], fresh),
            clock,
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

    /// Sends a request and returns the response. A refusal is an error.
    pub(super) async fn send(
        &self,
        request: ApiRequest,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Result<ApiResponse, Fault> {
        let mut request = request;
        let mut response = self
            .ask(request.clone(), effect)
            .await?
            .map_err(|(response, refusal)| self.refused(&response, refusal, effect, subject))?;
        for asked in 0..MAX_PROGRESS_CHECKS {
            match (self.api.progress)(&self.account, &request, &response) {
                Some(progress) => request = progress,
                None => return Ok(response),
            }
            if asked > 0 {
                tokio::time::sleep(PROGRESS_INTERVAL).await;
            }
            // The API has accepted the change, so it may take effect despite any later error.
            let open = |fault: Fault| Fault { class: FaultClass::Unconfirmed, ..fault };
            let result = self.ask(request.clone(), RequestEffect::Read).await.map_err(open)?;
            response = result.map_err(|(response, refusal)| {
                open(self.refused(&response, refusal, RequestEffect::Read, subject))
            })?;
        }
        let description = format!("{} accepted the change but has not completed it yet", self.info.name);
        Err(Fault::new(FaultClass::Unconfirmed, description))
    }

    /// Like `send`, but it is a valid result if the requested object does not exist.
    async fn send_if_there(&self, request: ApiRequest) -> Result<ApiResponse, Fault> {
        match self.ask(request, RequestEffect::Read).await? {
            Ok(response) => Ok(response),
            Err((response, refusal)) if refusal.class == FaultClass::NoSuchName => Ok(response),
            Err((response, refusal)) => {
                Err(self.refused(&response, refusal, RequestEffect::Read, RequestSubject::Record))
            }
        }
    }

    /// Reads all pages of a list. `request` creates the request for a page, and `read` reads the response.
    pub(super) async fn fetch_all_pages<T>(
        &self,
        missing: NotFoundPolicy,
        api_request: impl Fn(Option<&str>) -> ApiRequest,
        read: impl Fn(&ApiResponse, Option<&str>) -> Result<ListPage<T>, Fault>,
    ) -> Result<Vec<T>, Fault> {
        let mut all = Vec::new();
        let mut page: Option<String> = None;
        for _ in 0..MAX_PAGES {
            let request = api_request(page.as_deref());
            let response = match missing {
                NotFoundPolicy::Error => {
                    self.send(request, RequestEffect::Read, RequestSubject::Zone).await?
                }
                NotFoundPolicy::Accept => self.send_if_there(request).await?,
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
        if (self.api.refusal)(response).is_some() {
            let description =
                format!("{} has no such zone, or the credentials cannot access it", self.info.name);
            let fault =
                Fault::new(FaultClass::NoSuchZone, description).with_hint(FaultClass::NoSuchZone.remedy());
            return fault.with_status(format!("HTTP {}", response.status));
        }
        self.invalid_response_fault(error, RequestEffect::Read)
    }

    /// The fault for a response with missing or invalid data.
    pub(super) fn invalid_response_fault(&self, error: &InvalidResponse, effect: RequestEffect) -> Fault {
        let class =
            if effect == RequestEffect::Write { FaultClass::Unconfirmed } else { FaultClass::Unexpected };
        Fault::new(class, format!("unexpected response from {}: {}", self.info.name, error.0))
    }

    async fn ask(
        &self,
        request: ApiRequest,
        effect: RequestEffect,
    ) -> Result<Result<ApiResponse, (ApiResponse, ApiRefusal)>, Fault> {
        let permit = self.permits.acquire().await;
        let _permit = permit.expect("invariant: the semaphore is never closed");
        if let Some(description) = (self.api.credential_error)(&self.account) {
            return Err(Fault::new(FaultClass::Denied, description).with_hint(self.credentials_hint()));
        }
        let session = self.session(None).await?;
        let first = self.once(request.clone(), session.as_ref(), effect).await?;
        match (first, session) {
            // The session may have ended early. The rejected request had no effect, so it can be repeated.
            (Err((_, refusal)), Some(rejected)) if refusal.class == FaultClass::Denied => {
                let session = self.session(Some(&rejected)).await?;
                self.once(request, session.as_ref(), effect).await
            }
            (first, _) => Ok(first),
        }
    }

    async fn once(
        &self,
        mut request: ApiRequest,
        session: Option<&Session>,
        effect: RequestEffect,
    ) -> Result<Result<ApiResponse, (ApiResponse, ApiRefusal)>, Fault> {
        let signing = SigningContext { now: (self.clock)(), base: self.client.base(), session };
        self.api.auth.authorize(&self.account, &mut request, &signing);
        let response = self.exchange(&self.client, request, effect).await?;
        Ok(match (self.api.refusal)(&response) {
            None => Ok(response),
            Some(refusal) => Err((response, refusal)),
        })
    }

    async fn exchange(
        &self,
        client: &Client,
        api_request: ApiRequest,
        effect: RequestEffect,
    ) -> Result<ApiResponse, Fault> {
        let request = request(&api_request, self.api.extras.timeout())?;
        let purpose =
            if effect == RequestEffect::Write { OperationPhase::Finish } else { OperationPhase::Begin };
        self.budget.take(purpose).map_err(|delay| self.unsent(delay))?;
        let response = client.send(request).await.map_err(|error| error.into_fault(effect))?;
        Ok(ApiResponse::new(response))
    }

    /// Ends the current session if the API limits their number. Errors do not matter, because it also expires by
    /// itself.
    pub(super) async fn close(&self) {
        let is_limited = |(session, _): &mut (Session, _)| self.api.extras.logout_request(session).is_some();
        let current = self.session.lock().unwrap_or_else(PoisonError::into_inner).take_if(is_limited);
        let Some((session, _)) = current else { return };
        let Some(request) = self.api.extras.logout_request(&session) else { return };
        let logout = self.once(request, Some(&session), RequestEffect::Read);
        let _ended = tokio::time::timeout(LOGOUT_TIMEOUT, logout).await;
    }

    /// The current session. Starts one if there is none or if the API has rejected it; `None` if the API has no
    /// sessions.
    async fn session(&self, rejected: Option<&Session>) -> Result<Option<Session>, Fault> {
        let Some(login) = &self.api.login else { return Ok(None) };
        let now = (self.clock)();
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
        let Some(LoginRequest { request, base }) = (login.request)(&self.account, &signing) else {
            return Ok(None);
        };
        let _guard = self.login_lock.lock().await;
        // Another task may have started a session while this one was waiting for the lock.
        if let Some(session) = current() {
            return Ok(Some(session));
        }
        self.close().await;
        *self.session.lock().unwrap_or_else(PoisonError::into_inner) = None;
        let other_client = base.map(|base| Client::new(&self.network, base, ConnectionRoute::default()));
        let client = other_client.as_ref().unwrap_or(&self.client);
        let response = self.exchange(client, request, RequestEffect::Read).await?;
        if let Some(refusal) = (self.api.refusal)(&response) {
            return Err(self.refused(&response, refusal, RequestEffect::Read, RequestSubject::Zone));
        }
        let session = (login.read)(&response)
            .map_err(|error| self.invalid_response_fault(&error, RequestEffect::Read))?;
        if let Some(request) = self.api.extras.second_factor_request(&self.account, &response, &signing) {
            let confirmed = self.once(request, Some(&session), RequestEffect::Read).await?;
            confirmed.map_err(|(response, refusal)| {
                self.refused(&response, refusal, RequestEffect::Read, RequestSubject::Zone)
            })?;
        }
        let until = session.lifetime.map(|lifetime| now + lifetime.saturating_sub(SESSION_MARGIN));
        *self.session.lock().unwrap_or_else(PoisonError::into_inner) = Some((session.clone(), until));
        Ok(Some(session))
    }

    fn current(&self, now: u64) -> Option<Session> {
        let session = self.session.lock().unwrap_or_else(PoisonError::into_inner);
        let (session, until) = session.as_ref()?;
        until.is_none_or(|until| now < until).then(|| session.clone())
    }

    fn unsent(&self, error: BudgetError) -> Fault {
        let (description, wait) = match error {
            BudgetError::CoolingDown(wait) => ("asked this account to wait", wait),
            BudgetError::Exhausted(wait) => {
                ("has received the maximum number of requests for this account", wait)
            }
        };
        Fault::new(FaultClass::RateLimited, format!("{} {description}, so nothing was sent", self.info.name))
            .with_retry_after(Some(wait))
    }

    fn refused(
        &self,
        response: &ApiResponse,
        refusal: ApiRefusal,
        effect: RequestEffect,
        subject: RequestSubject,
    ) -> Fault {
        let ApiRefusal { class, message: output, code, hint } = refusal;
        let name = self.info.name;
        let (class, description) = match (class, effect, subject) {
            (FaultClass::Denied, ..) => {
                (class, format!("{name} rejected the credentials, or they lack a permission"))
            }
            (FaultClass::NoSuchZone, ..) | (FaultClass::NoSuchName, _, RequestSubject::Zone) => (
                FaultClass::NoSuchZone,
                format!("{name} has no such zone, or the credentials cannot access it"),
            ),
            (FaultClass::NoSuchName, RequestEffect::Read, RequestSubject::Record) => {
                (FaultClass::NoSuchZone, format!("{name} has no such zone or name"))
            }
            // The record existed when it was read. The caller must read it again.
            (FaultClass::NoSuchName, RequestEffect::Write, RequestSubject::Record) => {
                (FaultClass::Unconfirmed, "the record no longer exists".to_owned())
            }
            (FaultClass::RateLimited, ..) => (class, format!("{name} received too many requests")),
            (FaultClass::Unavailable, RequestEffect::Write, _) => {
                (FaultClass::Unconfirmed, format!("{name} reported a server error during the update"))
            }
            (FaultClass::Unavailable, RequestEffect::Read, _) => {
                (class, format!("{name} is temporarily unavailable"))
            }
            (FaultClass::Invalid, ..) => (class, format!("{name} rejected the request as invalid")),
            (FaultClass::Barred, ..) => (class, format!("{name} has blocked this account")),
            (FaultClass::Unconfirmed, ..) => (class, format!("{name} could not confirm the change")),
            (FaultClass::Unexpected, RequestEffect::Write, _) => {
                (FaultClass::Unconfirmed, format!("{name} returned an unexpected response to the update"))
            }
            (FaultClass::Unexpected, RequestEffect::Read, _) => {
                (class, format!("{name} returned an unexpected response"))
            }
        };
        let status = format!("HTTP {}", response.status);
        let fault = Fault::new(class, description)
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
        let now = (self.clock)();
        let mut wait = retry_after(&response.http.headers, UNIX_EPOCH + Duration::from_secs(now));
        if class == FaultClass::RateLimited {
            wait = wait.or_else(|| (self.api.rate_limit_delay)(response, now));
            self.budget.start_cooldown(wait.unwrap_or(Duration::from_secs(60)));
        }
        fault.with_retry_after(wait)
    }

    /// Describes the credentials that the account needs.
    fn credentials_hint(&self) -> String {
        let required = |field: &&AccountField| {
            field.requirement == FieldRequirement::Required || self.account.fields.contains_key(field.key)
        };
        let parts = self
            .info
            .fields
            .iter()
            .filter(required)
            .map(|field| format!("`{}` is {}", field.key, field.description));
        format!("check the credentials: {}", parts.collect::<Vec<_>>().join("; "))
    }
}

/// Converts a request into its HTTP form.
fn request(request: &ApiRequest, timeout: Duration) -> Result<HttpRequest, Fault> {
    let unfit = |_| {
        let description = "the credentials contain a character that cannot be sent";
        Fault::new(FaultClass::Denied, description)
            .with_hint("copy them again: they contain a line break or another invisible character")
    };
    let mut headers = Vec::new();
    for (name, value) in &request.headers {
        let name = HeaderName::from_bytes(name.as_bytes()).expect("invariant: header names are valid");
        let mut value = HeaderValue::from_str(value).map_err(unfit)?;
        value.set_sensitive(true);
        headers.push((name, value));
    }
    let payload = request.payload();
    if let Some((media, _)) = payload
        && !headers.iter().any(|(name, _)| *name == CONTENT_TYPE)
    {
        headers.push((CONTENT_TYPE, HeaderValue::from_static(media)));
    }
    let body = payload.map(|(_, body)| body);
    Ok(HttpRequest {
        method: request.method.clone(),
        path: request.target(),
        headers,
        body,
        timeout,
        limit: LIMIT,
    })
}
