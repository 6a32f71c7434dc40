//! The update endpoint, which processes a request in these steps:
//!
//! 1. Determine the client's address, check its rate limit and its credentials.
//! 2. For each name, check the permission of the account and whether the address can be published.
//! 3. Pass the valid updates to the [`UpdateHandler`], which decides about the rest.

use super::account::{CachedLoginOutcome, CredentialDigests, DigestKey, UpdateAccount, UpdateAccounts};
use super::audit::{AuditEntry, AuditLog};
use super::counters::{RequestRejection, UpdateCounters};
use super::credential::{self, ClientCredential, HttpCredentialLocation};
use super::handler::{HostnameUpdate, PATIENCE, UpdateHandler};
use super::lockouts::{LoginCheckDecision, LoginLockouts};
use super::password::{PasswordChecker, PasswordCheckerBusy};
use super::pause::PauseDetector;
use super::rate::{ClientRateLimit, ClientRateLimiter, RateDecision};
use super::request::{Dyndns2Request, MOST_NAMES};
use super::requested_updates::{NameInRequest, RequestedUpdates, UpdateClient};
use super::return_codes::{self, Dyndns2Code, Dyndns2Line};
use super::shared_logins::SharedLoginStore;
use dynflare_core::address::Prefix;
use dynflare_net::http_server::client_address::{ForwardingMethod, TrustedProxies};
use dynflare_net::http_server::connection_slots::client_prefix;
use dynflare_net::http_server::{
    EventualResponse, HttpService, IncomingRequest, ServerResponse, header_values,
};
use hyper::Method;
use hyper::header::{ALLOW, HeaderValue};
use std::collections::HashSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::time::{Duration, SystemTime};
use tokio::time::Instant;

/// The largest accepted form, in bytes: enough for twenty names of maximum length.
const MAX_FORM_SIZE: usize = 8192;

/// The suggested wait if too many passwords are being checked.
const BUSY_RETRY: Duration = Duration::from_secs(10);

/// If the check of its credentials takes longer, a request is refused, because its client may have sent a newer one.
const MAX_LOGIN_TIME: Duration = Duration::from_secs(5);

/// The time at which this process starts its clock, so that earlier logins at other instances have a time, too.
const MAX_LOGIN_AGE: Duration = Duration::from_secs(24 * 60 * 60);

/// The settings of the endpoint.
#[derive(Clone, Debug)]
pub struct UpdateEndpointSettings {
    /// The accounts with their permissions.
    pub accounts: Vec<UpdateAccount>,
    /// Further accounts, and the logins at other instances.
    pub shared_logins: Option<Arc<dyn SharedLoginStore>>,
    /// The proxies whose forwarded addresses are accepted.
    pub trusted_proxies: TrustedProxies,
    /// Special-purpose prefixes whose addresses may be published.
    pub allow: Vec<Prefix>,
    /// The rate limit for each account.
    pub per_account: ClientRateLimit,
    /// The rate limit for each IPv4 address or IPv6 /64, whatever the account.
    pub per_address: ClientRateLimit,
    /// The time limit for a response. Slightly longer than that of the handler, whose own response is more
    /// precise.
    pub timeout: Duration,
}

impl Default for UpdateEndpointSettings {
    fn default() -> Self {
        Self {
            accounts: Vec::new(),
            shared_logins: None,
            trusted_proxies: TrustedProxies::default(),
            allow: Vec::new(),
            per_account: ClientRateLimit { burst: 60, interval: Duration::from_secs(1) },
            per_address: ClientRateLimit { burst: 120, interval: Duration::from_millis(500) },
            timeout: PATIENCE + Duration::from_secs(2),
        }
    }
}

/// The update endpoint.
pub struct UpdateEndpoint {
    state: RwLock<Arc<State>>,
    limiters: Mutex<Limiters>,
    password_checker: PasswordChecker,
    handler: Arc<dyn UpdateHandler>,
    audit: Option<Arc<AuditLog>>,
    counters: Arc<UpdateCounters>,
    started: Instant,
    pauses: Option<Arc<PauseDetector>>,
}

struct State {
    settings: UpdateEndpointSettings,
    /// The accounts of the settings, and the shared ones.
    accounts: UpdateAccounts,
    /// The version of the shared accounts.
    shared_version: Option<i64>,
}

impl State {
    /// Accepted passwords of the previous state stay accepted.
    fn new(settings: UpdateEndpointSettings, previous: Option<&Self>) -> Result<Self, getrandom::Error> {
        let key = match (&settings.shared_logins, previous) {
            (Some(store), _) => DigestKey::from_shared_secret(store.shared_secret()),
            (None, Some(previous)) if previous.settings.shared_logins.is_none() => {
                previous.accounts.digest_key().clone()
            }
            (None, _) => DigestKey::fresh()?,
        };
        let shared = settings.shared_logins.as_ref().map(|store| store.known_accounts()).unwrap_or_default();
        // Accounts in the configuration take precedence over shared ones.
        let names: HashSet<&str> = settings.accounts.iter().map(|account| &*account.name).collect();
        let is_new = |account: &&UpdateAccount| !names.contains(&*account.name);
        let accounts =
            settings.accounts.iter().chain(shared.accounts.iter().filter(is_new)).cloned().collect();
        let accounts = UpdateAccounts::new(accounts, key, previous.map(|previous| &previous.accounts))?;
        Ok(Self { settings, accounts, shared_version: shared.version })
    }
}

struct Limiters {
    per_account: ClientRateLimiter<Arc<str>>,
    per_address: ClientRateLimiter<IpAddr>,
    lockouts: LoginLockouts,
}

/// The authenticated client of a request.
struct Caller {
    client_address: IpAddr,
    account: Arc<UpdateAccount>,
}

impl UpdateEndpoint {
    /// Creates an endpoint that passes updates to this handler. Needs a tokio runtime.
    pub fn new(
        settings: UpdateEndpointSettings,
        handler: Arc<dyn UpdateHandler>,
        audit: Option<Arc<AuditLog>>,
        counters: Arc<UpdateCounters>,
    ) -> Result<Self, getrandom::Error> {
        let limiters = Limiters {
            per_account: ClientRateLimiter::new(settings.per_account),
            per_address: ClientRateLimiter::new(settings.per_address),
            lockouts: LoginLockouts::default(),
        };
        let state = State::new(settings, None)?;
        Ok(Self {
            state: RwLock::new(Arc::new(state)),
            limiters: Mutex::new(limiters),
            password_checker: PasswordChecker::default(),
            handler,
            audit,
            counters,
            started: Instant::now(),
            pauses: None,
        })
    }

    /// Refuses the requests that may have waited while the process was paused. Needs a tokio runtime.
    #[must_use]
    pub fn refusing_after_pauses(self) -> Self {
        Self { pauses: Some(PauseDetector::start()), ..self }
    }

    fn has_just_resumed(&self) -> bool {
        self.pauses.as_ref().is_some_and(|pauses| pauses.has_just_resumed(SystemTime::now()))
    }

    /// Replaces the settings for all further requests. Accepted passwords and lockouts are kept.
    pub fn reconfigure(&self, settings: UpdateEndpointSettings) -> Result<(), getrandom::Error> {
        let (per_account, per_address) = (settings.per_account, settings.per_address);
        let state = State::new(settings, Some(&self.state()))?;
        *self.state.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(state);
        let mut limiters = self.limiters();
        limiters.per_account.reconfigure(per_account);
        limiters.per_address.reconfigure(per_address);
        limiters.lockouts.forget_secrets();
        Ok(())
    }

    /// Whether a path belongs to this service.
    pub fn owns(path: &str) -> bool {
        Page::at(path).is_some()
    }

    fn state(&self) -> Arc<State> {
        Arc::clone(&self.state.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// The state with the shared accounts that were last read.
    fn current_state(&self) -> Arc<State> {
        let state = self.state();
        let Some(accounts) = state.settings.shared_logins.as_ref().map(|store| store.known_accounts()) else {
            return state;
        };
        if accounts.version == state.shared_version {
            return state;
        }
        let mut current = self.state.write().unwrap_or_else(PoisonError::into_inner);
        if accounts.version != current.shared_version
            && let Ok(new) = State::new(current.settings.clone(), Some(&current))
        {
            *current = Arc::new(new);
        }
        Arc::clone(&current)
    }

    fn limiters(&self) -> MutexGuard<'_, Limiters> {
        self.limiters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> Duration {
        MAX_LOGIN_AGE + self.started.elapsed()
    }

    fn note(&self, entry: AuditEntry) {
        if let Some(audit) = &self.audit {
            audit.note(entry);
        }
    }

    async fn update(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let response = self.respond(request).await;
        if return_codes::reads_only_status(request.headers) {
            return_codes::with_error_status(response)
        } else {
            response
        }
    }

    async fn respond(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let mut state = self.current_state();
        // A browser adds stored credentials to requests that a page of another site triggers. Host names in
        // one zone count as the same site, although they may have different owners.
        if header_values(request.headers, "sec-fetch-site")
            .any(|site| !matches!(site, "none" | "same-origin"))
        {
            self.counters.count_rejection(RequestRejection::OtherSite);
            return ServerResponse::text(
                403,
                "911 the request comes from a page of another site; open the address directly",
            );
        }
        if !matches!(*request.method, Method::GET | Method::POST) {
            self.counters.count_answer(Dyndns2Code::Badagent);
            return ServerResponse::text(405, Dyndns2Code::Badagent.as_str())
                .with_header(ALLOW, HeaderValue::from_static("GET, POST"));
        }
        let Some(client_address) = state.settings.trusted_proxies.client(request) else {
            self.counters.count_rejection(RequestRejection::UnknownClient);
            return ServerResponse::text(
                400,
                "911 the proxy does not forward the client's address correctly",
            );
        };
        let now = self.now();
        let allowed = self.limiters().per_address.check(client_prefix(client_address), now);
        if let RateDecision::Rejected(wait) | RateDecision::Blocked(wait) = allowed {
            self.counters.count_rejection(RequestRejection::Rate);
            return return_codes::retry_later(Dyndns2Code::NineEleven, 429, wait);
        }
        let mut form = Dyndns2Request::read(request.query, request.body);
        let Some((credential, location)) = credential::read_request_credential(request.headers, &mut form)
        else {
            // Many clients only send credentials after a challenge, so a request without them is not a failed
            // login.
            self.counters.count_answer(Dyndns2Code::Badauth);
            return return_codes::challenge();
        };
        let is_old = self.has_just_resumed();
        let account = async {
            self.read_shared_logins(&state, client_address, &credential).await?;
            state = self.current_state();
            self.authenticate(&state, client_address, &credential).await
        };
        let account = account.await;
        let is_old = is_old || self.has_just_resumed() || self.now() > now + MAX_LOGIN_TIME;
        let account = match account.and_then(|account| if is_old { Err(Refusal::Busy) } else { Ok(account) })
        {
            Ok(account) => account,
            Err(refusal) => return self.refuse(&state, client_address, (&credential, location), refusal),
        };
        let allowed = self.limiters().per_account.check(Arc::clone(&account.name), now);
        let (code, wait) = match allowed {
            RateDecision::Accepted => {
                return self.update_hostnames(&state, &Caller { client_address, account }, &form).await;
            }
            RateDecision::Rejected(wait) => (Dyndns2Code::NineEleven, wait),
            RateDecision::Blocked(wait) => (Dyndns2Code::Abuse, wait),
        };
        self.counters.count_rejection(RequestRejection::Rate);
        return_codes::retry_later(code, status(location, 429), wait)
    }

    /// Before an unknown credential is checked, reads the logins at other instances and the current accounts.
    async fn read_shared_logins(
        &self,
        state: &State,
        from: IpAddr,
        credential: &ClientCredential,
    ) -> Result<(), Refusal> {
        let Some(store) = &state.settings.shared_logins else { return Ok(()) };
        let client = client_prefix(from);
        let CredentialDigests { user, .. } = state.accounts.digests(credential);
        let is_admitted = self.limiters().lockouts.admit((client, user), self.now()).is_ok();
        if !is_admitted || matches!(state.accounts.check_cached(credential), CachedLoginOutcome::Right(_)) {
            return Ok(());
        }
        // If the store is unavailable, the account may exist although this instance does not know it.
        let logins = store.read_logins(client).await.ok_or(Refusal::Busy)?;
        if matches!(credential, ClientCredential::Password { .. }) {
            let now = self.now();
            self.limiters().lockouts.restore((client, user), &logins, now);
        }
        Ok(())
    }

    /// Checks the credentials and returns their account.
    async fn authenticate(
        &self,
        state: &State,
        from: IpAddr,
        credential: &ClientCredential,
    ) -> Result<Arc<UpdateAccount>, Refusal> {
        let client = client_prefix(from);
        let CredentialDigests { user, secret } = state.accounts.digests(credential);
        if let ClientCredential::Token(_) = credential {
            return match state.accounts.check_cached(credential) {
                CachedLoginOutcome::Right(account) => Ok(account),
                CachedLoginOutcome::Wrong | CachedLoginOutcome::Unknown(_) => {
                    self.limiters().lockouts.note_wrong_secret((client, user), secret, self.now());
                    Err(Refusal::Wrong)
                }
            };
        }
        self.limiters().lockouts.admit((client, user), self.now()).map_err(Refusal::Locked)?;
        let hash = match state.accounts.check_cached(credential) {
            CachedLoginOutcome::Right(account) => {
                self.limiters().lockouts.note_right_secret((client, user));
                return Ok(account);
            }
            CachedLoginOutcome::Wrong => return Err(Refusal::Wrong),
            CachedLoginOutcome::Unknown(hash) => hash,
        };
        let verdict = self.limiters().lockouts.begin_check((client, user), secret, self.now());
        match verdict {
            LoginCheckDecision::Check => {}
            LoginCheckDecision::Wrong => return Err(Refusal::WrongAgain),
            LoginCheckDecision::Locked(wait) => return Err(Refusal::Locked(wait)),
            LoginCheckDecision::Busy => return Err(Refusal::Busy),
        }
        let _checking = PasswordCheck { endpoint: self, client };
        let ClientCredential::Password { secret: password, .. } = credential else {
            return Err(Refusal::Wrong);
        };
        let result = self.password_checker.check(hash.clone(), password.clone()).await;
        let is_match = result.map_err(|PasswordCheckerBusy| Refusal::Busy)?;
        // A match with the decoy hash does not count, because it belongs to no account.
        let account = if is_match { state.accounts.remember(credential, &hash) } else { None };
        self.counters.count_password_check(account.is_some());
        if let Some(store) = &state.settings.shared_logins {
            let wrong_secret = account.is_none().then_some(secret);
            // If this fails, this instance still counts the login.
            let _noted = store.save_login(client, user, wrong_secret).await;
        }
        let mut limiters = self.limiters();
        if let Some(account) = account {
            limiters.lockouts.note_right_secret((client, user));
            return Ok(account);
        }
        limiters.lockouts.note_wrong_secret((client, user), secret, self.now());
        Err(Refusal::Wrong)
    }

    fn refuse(
        &self,
        state: &State,
        from: IpAddr,
        sent: (&ClientCredential, HttpCredentialLocation),
        refusal: Refusal,
    ) -> ServerResponse {
        let (credential, location) = sent;
        match refusal {
            Refusal::Wrong | Refusal::WrongAgain => {
                self.counters.count_answer(Dyndns2Code::Badauth);
                if matches!(refusal, Refusal::Wrong) {
                    let account = state.accounts.account_name(credential);
                    self.note(AuditEntry::refused(account.as_deref(), from, Dyndns2Code::Badauth));
                }
                match location {
                    HttpCredentialLocation::Header => return_codes::challenge(),
                    HttpCredentialLocation::Query => ServerResponse::text(200, Dyndns2Code::Badauth.as_str()),
                }
            }
            Refusal::Locked(wait) => {
                self.counters.count_rejection(RequestRejection::Locked);
                return_codes::retry_later(Dyndns2Code::NineEleven, status(location, 429), wait)
            }
            Refusal::Busy => {
                self.counters.count_rejection(RequestRejection::Busy);
                return_codes::retry_later(Dyndns2Code::NineEleven, status(location, 503), BUSY_RETRY)
            }
        }
    }

    async fn update_hostnames(
        &self,
        state: &State,
        caller: &Caller,
        form: &Dyndns2Request,
    ) -> ServerResponse {
        let requested = RequestedUpdates::of(
            form,
            &UpdateClient {
                account: &caller.account,
                address: caller.client_address,
                trusted_proxies: &state.settings.trusted_proxies,
                allow: &state.settings.allow,
            },
        );
        let lines = match form.names.len() {
            0 if !requested.has_devices => vec![Dyndns2Line::from_code(Dyndns2Code::NotFqdn)],
            0..=MOST_NAMES => self.update_each(state, caller, requested).await,
            _ => vec![Dyndns2Line::from_code(Dyndns2Code::Numhost)],
        };
        for line in &lines {
            self.counters.count_answer(line.code);
        }
        return_codes::lines(lines.iter())
    }

    /// Applies the updates and returns the lines of the response.
    async fn update_each(
        &self,
        state: &State,
        caller: &Caller,
        requested: RequestedUpdates,
    ) -> Vec<Dyndns2Line> {
        let RequestedUpdates { updates, results, has_devices } = requested;
        for NameInRequest { name, refusal, .. } in &results {
            if let (Some(name), Some(line)) = (name, refusal) {
                self.log_refusal(caller, name.to_string(), line);
            }
        }
        let lines = self.apply_updates(state, updates).await;
        let line =
            |NameInRequest { update, refusal, .. }| match (update.map(|index: usize| &lines[index]), refusal)
            {
                (Some(line), Some(refusal)) => line.with_refused_family(&refusal),
                (line, refusal) => {
                    line.cloned().or(refusal).expect("invariant: a name is updated or refused")
                }
            };
        let mut lines: Vec<Dyndns2Line> = results.into_iter().map(line).collect();
        if has_devices {
            // Routers usually read only the first line, so errors come first.
            lines.sort_by_key(|line| line.code.is_success());
        }
        lines
    }

    /// Passes the updates to the handler and returns the lines of the response.
    async fn apply_updates(&self, state: &State, updates: Vec<HostnameUpdate>) -> Vec<Dyndns2Line> {
        if updates.is_empty() {
            return Vec::new();
        }
        let mut unanswered = UnansweredUpdates { endpoint: self, updates };
        let pending = self.handler.set(unanswered.updates.clone());
        let Ok(outcomes) = tokio::time::timeout(state.settings.timeout, pending).await else {
            return vec![Dyndns2Line::from_code(Dyndns2Code::NineEleven); unanswered.updates.len()];
        };
        let mut outcomes = outcomes.into_iter();
        std::mem::take(&mut unanswered.updates)
            .iter()
            .map(|update| {
                let Some(outcome) = outcomes.next() else {
                    return Dyndns2Line::from_code(Dyndns2Code::NineEleven);
                };
                let line = Dyndns2Line::for_outcome(&outcome, update.addresses());
                if let Some(entry) = AuditEntry::of(update, &outcome, line.code) {
                    self.note(entry);
                }
                line
            })
            .collect()
    }

    fn log_refusal(&self, caller: &Caller, name: String, line: &Dyndns2Line) {
        let reason = (!line.details.is_empty()).then(|| line.details.clone());
        let entry = AuditEntry::refused(Some(&caller.account.name), caller.client_address, line.code);
        self.note(AuditEntry { name: Some(name), why: reason, ..entry });
    }
}

/// Updates whose outcome is not known yet. If the request is dropped before that, the audit log notes it.
struct UnansweredUpdates<'a> {
    endpoint: &'a UpdateEndpoint,
    updates: Vec<HostnameUpdate>,
}

impl Drop for UnansweredUpdates<'_> {
    fn drop(&mut self) {
        for update in &self.updates {
            self.endpoint.note(AuditEntry::unanswered(update));
        }
    }
}

/// A running password check. Dropping it ends the check in the lockout counters.
struct PasswordCheck<'a> {
    endpoint: &'a UpdateEndpoint,
    client: IpAddr,
}

impl Drop for PasswordCheck<'_> {
    fn drop(&mut self) {
        self.endpoint.limiters().lockouts.end_check(self.client);
    }
}

/// Why the credentials are not accepted.
#[derive(Clone, Copy)]
enum Refusal {
    Wrong,
    /// The same wrong secret was tried before, so the audit log already contains it.
    WrongAgain,
    Locked(Duration),
    Busy,
}

/// The HTTP status. Clients that send credentials in the query only read the body, and may ignore it unless
/// the status is 200.
fn status(location: HttpCredentialLocation, status: u16) -> u16 {
    match location {
        HttpCredentialLocation::Header => status,
        HttpCredentialLocation::Query => 200,
    }
}

/// The pages of the endpoint.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Page {
    Update,
    CheckIp,
}

impl Page {
    fn at(path: &str) -> Option<Self> {
        match path.strip_suffix('/').unwrap_or(path) {
            "/nic/update" | "/v3/update" => Some(Self::Update),
            "/nic/checkip" => Some(Self::CheckIp),
            _ => None,
        }
    }
}

impl HttpService for UpdateEndpoint {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        match Page::at(request.path) {
            Some(Page::Update) => EventualResponse::Later(Box::pin(self.update(request))),
            Some(Page::CheckIp) => match self.state().settings.trusted_proxies.client(request) {
                Some(address) => return_codes::check_ip(address).into(),
                None => {
                    ServerResponse::text(400, "the proxy does not forward the client's address correctly")
                        .into()
                }
            },
            None => ServerResponse::text(
                404,
                "not found; available paths: /nic/update, /v3/update and /nic/checkip",
            )
            .into(),
        }
    }

    fn begins_with_proxy_header(&self, peer: SocketAddr) -> bool {
        let state = self.state();
        state.settings.trusted_proxies.method == ForwardingMethod::ProxyProtocol
            && state.settings.trusted_proxies.is_trusted(peer.ip())
    }

    fn is_proxy(&self, peer: SocketAddr) -> bool {
        self.state().settings.trusted_proxies.is_trusted(peer.ip())
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        (Page::at(path) == Some(Page::Update)).then_some(MAX_FORM_SIZE)
    }
}
