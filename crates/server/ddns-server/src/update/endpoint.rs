//! The update endpoint, which processes a request in these steps:
//!
//! 1. Determine the client's address, check its rate limit and its credentials.
//! 2. For each name, check the permission of the account and whether the address can be published.
//! 3. Pass the valid updates to the [`UpdateHandler`], which decides about the rest.

use crate::update::account::{CredentialDigests, DigestKey, UpdateAccount, UpdateAccounts};
use crate::update::audit::{AuditEntry, AuditLog};
use crate::update::counters::{RequestRejection, UpdateCounters};
use crate::update::credential::{self, ClientCredential, HttpCredentialLocation};
use crate::update::handler::{HostnameUpdate, PATIENCE, UpdateHandler};
use crate::update::pause::PauseDetector;
use crate::update::rate::{ClientRateLimit, ClientRateLimiter, RateDecision};
use crate::update::request::{Dyndns2Request, MOST_NAMES};
use crate::update::requested_updates::{NameInRequest, RequestedUpdates, UpdateClient};
use crate::update::return_codes::{self, Dyndns2Code, Dyndns2Line};
use crate::update::shared_logins::SharedLoginStore;
use dynflare_core::address::Prefix;
use dynflare_login::lockouts::{LoginLockouts, LoginRefusal};
use dynflare_login::password::{PasswordChecker, PasswordCheckerBusy};
use dynflare_net::http_server::client_address::{TrustedProxies, UNKNOWN_CLIENT};
use dynflare_net::http_server::connection_slots::client_prefix;
use dynflare_net::http_server::{
    EventualResponse, HttpHandler, IncomingRequest, ServerResponse, header_values,
};
use hyper::Method;
use hyper::header::{ALLOW, HeaderValue};
use parking_lot::{Mutex, RwLock};
use std::collections::HashSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::time::Instant;

/// The largest accepted form, in bytes: enough for twenty names of maximum length.
const MAX_FORM_SIZE: usize = 8192;

/// The suggested wait if too many passwords are being checked.
const BUSY_RETRY: Duration = Duration::from_secs(10);

/// If the check of its credentials takes longer, a request is refused, because its client may have
/// sent a newer one.
const MAX_LOGIN_TIME: Duration = Duration::from_secs(5);

/// The time at which this process starts its clock, so that earlier logins at other instances have
/// a time, too.
const MAX_LOGIN_AGE: Duration = Duration::from_hours(24);

/// The time limit for a response. Slightly longer than that of the handler, whose own response is
/// more precise.
const TIMEOUT: Duration = PATIENCE.saturating_add(Duration::from_secs(2));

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
}

/// The update endpoint.
pub struct UpdateEndpoint {
    state: RwLock<Arc<State>>,
    account_rates: Mutex<ClientRateLimiter<Arc<str>>>,
    address_rates: Mutex<ClientRateLimiter<IpAddr>>,
    lockouts: Mutex<LoginLockouts>,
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
    fn new(
        settings: UpdateEndpointSettings,
        previous: Option<&Self>,
    ) -> Result<Self, getrandom::Error> {
        let key = match (&settings.shared_logins, previous) {
            (Some(store), _) => DigestKey::from_shared_secret(store.shared_secret()),
            (None, Some(previous)) if previous.settings.shared_logins.is_none() => {
                previous.accounts.key.clone()
            }
            (None, _) => DigestKey::fresh()?,
        };
        let shared = settings.shared_logins.as_ref().map_or_default(|store| store.known_accounts());
        // Accounts in the configuration take precedence over shared ones.
        let names: HashSet<&str> = settings.accounts.iter().map(|account| &*account.name).collect();
        let is_new = |account: &&UpdateAccount| !names.contains(&*account.name);
        let accounts = settings
            .accounts
            .iter()
            .chain(shared.accounts.iter().filter(is_new))
            .cloned()
            .collect();
        let accounts =
            UpdateAccounts::new(accounts, key, previous.map(|previous| &previous.accounts))?;
        Ok(Self { settings, accounts, shared_version: shared.version })
    }
}

impl UpdateEndpoint {
    /// Creates an endpoint that passes updates to this handler. Needs a tokio runtime.
    pub fn new(
        settings: UpdateEndpointSettings,
        handler: Arc<dyn UpdateHandler>,
        audit: Option<Arc<AuditLog>>,
        counters: Arc<UpdateCounters>,
    ) -> Result<Self, getrandom::Error> {
        Ok(Self {
            account_rates: Mutex::new(ClientRateLimiter::new(settings.per_account)),
            address_rates: Mutex::new(ClientRateLimiter::new(settings.per_address)),
            lockouts: Mutex::default(),
            state: RwLock::new(Arc::new(State::new(settings, None)?)),
            password_checker: PasswordChecker::default(),
            handler,
            audit,
            counters,
            started: Instant::now(),
            pauses: None,
        })
    }

    /// Refuses the requests that may have waited while the process was paused. Needs a tokio
    /// runtime.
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
        *self.state.write() = Arc::new(state);
        self.account_rates.lock().rate = per_account;
        self.address_rates.lock().rate = per_address;
        self.lockouts.lock().forget_secrets();
        Ok(())
    }

    /// Whether a path belongs to this handler.
    pub fn owns(path: &str) -> bool {
        Page::at(path).is_some()
    }

    fn state(&self) -> Arc<State> {
        Arc::clone(&self.state.read())
    }

    /// The state with the shared accounts that were last read.
    fn current_state(&self) -> Arc<State> {
        let state = self.state();
        let Some(store) = &state.settings.shared_logins else { return state };
        let version = store.known_accounts().version;
        if version == state.shared_version {
            return state;
        }
        let mut current = self.state.write();
        if version != current.shared_version
            && let Ok(new) = State::new(current.settings.clone(), Some(&current))
        {
            *current = Arc::new(new);
        }
        Arc::clone(&current)
    }

    fn now(&self) -> Duration {
        MAX_LOGIN_AGE + self.started.elapsed()
    }

    fn note(&self, entry: AuditEntry) {
        if let Some(audit) = &self.audit {
            audit.note(entry);
        }
    }

    /// Responds to a request for one of its paths.
    pub(crate) async fn reply(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        match Page::at(request.path) {
            Some(Page::Update) if return_codes::reads_only_status(request.headers) => {
                return_codes::with_error_status(self.update(request).await)
            }
            Some(Page::Update) => self.update(request).await,
            Some(Page::CheckIp) => {
                let client = self.state().settings.trusted_proxies.client(request);
                client.map_or_else(
                    || ServerResponse::text(400, UNKNOWN_CLIENT),
                    return_codes::check_ip,
                )
            }
            None => ServerResponse::text(
                404,
                "not found; available paths: /nic/update, /v3/update and /nic/checkip",
            ),
        }
    }

    async fn update(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let mut state = self.current_state();
        // A browser adds stored credentials to requests that a page of another site triggers. Host
        // names in one zone count as the same site, although they may have different owners.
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
            return ServerResponse::text(405, Dyndns2Code::Badagent)
                .with_header(ALLOW, HeaderValue::from_static("GET, POST"));
        }
        let Some(client_address) = state.settings.trusted_proxies.client(request) else {
            self.counters.count_rejection(RequestRejection::UnknownClient);
            return ServerResponse::text(400, format_args!("911 {UNKNOWN_CLIENT}"));
        };
        let now = self.now();
        let allowed = self.address_rates.lock().check(client_prefix(client_address), now);
        if let RateDecision::Rejected(wait) | RateDecision::Blocked(wait) = allowed {
            self.counters.count_rejection(RequestRejection::Rate);
            return return_codes::retry_later(Dyndns2Code::NineEleven, 429, wait);
        }
        let mut form = Dyndns2Request::read(request.query, request.body);
        let Some((credential, location)) =
            credential::read_request_credential(request.headers, &mut form)
        else {
            // Many clients only send credentials after a challenge, so a request without them is
            // not a failed login.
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
        let account = if is_old { account.and(Err(LoginRefusal::Busy)) } else { account };
        let account = match account {
            Ok(account) => account,
            Err(refusal) => {
                return self.refuse(&state, client_address, &credential, location, refusal);
            }
        };
        let allowed = self.account_rates.lock().check(Arc::clone(&account.name), now);
        let (code, wait) = match allowed {
            RateDecision::Accepted => {
                let UpdateEndpointSettings { trusted_proxies, allow, .. } = &state.settings;
                let client = UpdateClient {
                    account: &account,
                    address: client_address,
                    trusted_proxies,
                    allow,
                };
                return self.update_hostnames(&client, &form).await;
            }
            RateDecision::Rejected(wait) => (Dyndns2Code::NineEleven, wait),
            RateDecision::Blocked(wait) => (Dyndns2Code::Abuse, wait),
        };
        self.counters.count_rejection(RequestRejection::Rate);
        return_codes::retry_later(code, status(location, 429), wait)
    }

    /// Before an unknown credential is checked, reads the logins at other instances and the current
    /// accounts.
    async fn read_shared_logins(
        &self,
        state: &State,
        from: IpAddr,
        credential: &ClientCredential,
    ) -> Result<(), LoginRefusal> {
        let Some(store) = &state.settings.shared_logins else { return Ok(()) };
        let client = client_prefix(from);
        let origin = (client, state.accounts.digests(credential).user);
        let is_admitted = self.lockouts.lock().admit(origin, self.now()).is_ok();
        if !is_admitted || state.accounts.check_cached(credential).is_some() {
            return Ok(());
        }
        // If the store is unavailable, the account may exist although this instance does not know
        // it.
        let logins = store.read_logins(client).await.ok_or(LoginRefusal::Busy)?;
        if matches!(credential, ClientCredential::Password { .. }) {
            let now = self.now();
            self.lockouts.lock().restore(origin, &logins, now);
        }
        Ok(())
    }

    /// Checks the credentials and returns their account.
    async fn authenticate(
        &self,
        state: &State,
        from: IpAddr,
        credential: &ClientCredential,
    ) -> Result<Arc<UpdateAccount>, LoginRefusal> {
        let client = client_prefix(from);
        let CredentialDigests { user, secret } = state.accounts.digests(credential);
        let origin = (client, user);
        let ClientCredential::Password { secret: password, .. } = credential else {
            return state.accounts.check_cached(credential).ok_or_else(|| {
                self.lockouts.lock().note_wrong_secret(origin, secret, self.now());
                LoginRefusal::Wrong
            });
        };
        self.lockouts.lock().admit(origin, self.now()).map_err(LoginRefusal::Locked)?;
        if let Some(account) = state.accounts.check_cached(credential) {
            self.lockouts.lock().note_right_secret(origin);
            return Ok(account);
        }
        self.lockouts.lock().begin_check(origin, secret, self.now())?;
        let _checking = PasswordCheck { endpoint: self, client };
        let hash = state.accounts.password_hash(credential);
        let result = self.password_checker.check(hash.clone(), password.clone()).await;
        let is_match = result.map_err(|PasswordCheckerBusy| LoginRefusal::Busy)?;
        // A match with the decoy hash does not count, because it belongs to no account.
        let account = if is_match { state.accounts.remember(credential, hash) } else { None };
        self.counters.count_password_check(account.is_some());
        if let Some(store) = &state.settings.shared_logins {
            store.save_login(client, user, account.is_none().then_some(secret)).await;
        }
        let mut lockouts = self.lockouts.lock();
        if let Some(account) = account {
            lockouts.note_right_secret(origin);
            return Ok(account);
        }
        lockouts.note_wrong_secret(origin, secret, self.now());
        Err(LoginRefusal::Wrong)
    }

    fn refuse(
        &self,
        state: &State,
        from: IpAddr,
        credential: &ClientCredential,
        location: HttpCredentialLocation,
        refusal: LoginRefusal,
    ) -> ServerResponse {
        match refusal {
            LoginRefusal::Wrong | LoginRefusal::WrongAgain => {
                self.counters.count_answer(Dyndns2Code::Badauth);
                if matches!(refusal, LoginRefusal::Wrong) {
                    let account = state.accounts.account_name(credential);
                    self.note(AuditEntry::refused(account, from, Dyndns2Code::Badauth));
                }
                match location {
                    HttpCredentialLocation::Header => return_codes::challenge(),
                    HttpCredentialLocation::Query => {
                        ServerResponse::text(200, Dyndns2Code::Badauth)
                    }
                }
            }
            LoginRefusal::Locked(wait) => {
                self.counters.count_rejection(RequestRejection::Locked);
                return_codes::retry_later(Dyndns2Code::NineEleven, status(location, 429), wait)
            }
            LoginRefusal::Busy => {
                self.counters.count_rejection(RequestRejection::Busy);
                return_codes::retry_later(
                    Dyndns2Code::NineEleven,
                    status(location, 503),
                    BUSY_RETRY,
                )
            }
        }
    }

    async fn update_hostnames(
        &self,
        client: &UpdateClient<'_>,
        form: &Dyndns2Request,
    ) -> ServerResponse {
        let requested = RequestedUpdates::of(form, client);
        let lines = match form.names.len() {
            0 if !requested.has_devices => vec![Dyndns2Line::from_code(Dyndns2Code::NotFqdn)],
            0..=MOST_NAMES => self.update_each(client, requested).await,
            _ => vec![Dyndns2Line::from_code(Dyndns2Code::Numhost)],
        };
        for line in &lines {
            self.counters.count_answer(line.code);
        }
        return_codes::lines(&lines)
    }

    /// Applies the updates and returns the lines of the response.
    async fn update_each(
        &self,
        client: &UpdateClient<'_>,
        requested: RequestedUpdates,
    ) -> Vec<Dyndns2Line> {
        let RequestedUpdates { updates, results, has_devices } = requested;
        for NameInRequest { name, refusal, .. } in &results {
            if let (Some(name), Some(line)) = (name, refusal) {
                let why = (!line.details.is_empty()).then(|| line.details.clone());
                let entry =
                    AuditEntry::refused(Some(&client.account.name), client.address, line.code);
                self.note(AuditEntry { name: Some(name.to_string()), why, ..entry });
            }
        }
        let lines: Vec<Dyndns2Line> = self.apply_updates(updates).await;
        let line = |NameInRequest { update, refusal, .. }| match (update, refusal) {
            (Some(index), Some(refusal)) => lines[index].with_refused_family(&refusal),
            (Some(index), None) => lines[index].clone(),
            (None, refusal) => refusal.expect("invariant: a name is updated or refused"),
        };
        let mut lines: Vec<Dyndns2Line> = results.into_iter().map(line).collect();
        if has_devices {
            // Routers usually read only the first line, so errors come first.
            lines.sort_by_key(|line| line.code.is_success());
        }
        lines
    }

    /// Passes the updates to the handler and returns the lines of the response.
    async fn apply_updates(&self, updates: Vec<HostnameUpdate>) -> Vec<Dyndns2Line> {
        if updates.is_empty() {
            return Vec::new();
        }
        let mut unanswered = UnansweredUpdates { endpoint: self, updates };
        let pending = self.handler.set(unanswered.updates.clone());
        let outcomes = tokio::time::timeout(TIMEOUT, pending).await.unwrap_or_default();
        if outcomes.len() != unanswered.updates.len() {
            return vec![Dyndns2Line::from_code(Dyndns2Code::NineEleven); unanswered.updates.len()];
        }
        let mut lines = Vec::new();
        for (update, outcome) in unanswered.updates.drain(..).zip(outcomes) {
            let line = Dyndns2Line::for_outcome(&outcome, update.addresses());
            if let Some(entry) = AuditEntry::of(&update, &outcome, line.code) {
                self.note(entry);
            }
            lines.push(line);
        }
        lines
    }
}

/// Updates whose outcome is not known yet. If the request is dropped before that, the audit log
/// notes it.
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
        self.endpoint.lockouts.lock().end_check(self.client);
    }
}

/// The HTTP status. Clients that send credentials in the query only read the body, and may ignore
/// it unless the status is 200.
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

impl HttpHandler for UpdateEndpoint {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        EventualResponse::Later(Box::pin(self.reply(request)))
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        (Page::at(path) == Some(Page::Update)).then_some(MAX_FORM_SIZE)
    }
}
