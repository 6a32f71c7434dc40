//! Sends the updates of one account at a provider that a definition describes, and interprets the
//! replies.

use crate::ProviderAccount;
use crate::budgets::{CredentialRequestBudget, short_rate_limit_wait};
use crate::push::{
    OmittedFamily, PushAdapter, PushLimits, PushOutcome, PushUpdate, PushUpdateError,
    RedirectedUpdate, RefusalKind, ReplyScope, ShortDigest,
};
use crate::update_url::account::{
    UpdateUrlAccountError, choose_variant, granularity, known_server, secret_masker, server,
};
use crate::update_url::call::{UpdateUrlCall, UpdateUrlCallKind};
use crate::update_url::call_plan;
use crate::update_url::definition::{GRANULARITY, UpdateUrlDefinition};
use crate::update_url::reply::ProviderReply;
use crate::update_url::request::UpdateUrlRequestBuilder;
use crate::update_url::request_variant::RequestVariant;
use crate::update_url::settings_text;
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_net::http::{Client, HttpRequest, HttpResponse};
use dynflare_net::secret::SecretMasker;
use dynflare_net::time::http_date;
use dynflare_net::{ConnectionRoute, NetError, Network, RequestEffect};
use std::collections::{BTreeMap, VecDeque};
use std::net::IpAddr;
use std::time::{Duration, SystemTime};

/// Names that select all names of an account at No-IP and DNS-O-Matic. They never have the user's
/// address.
const GROUP_NAMES: [&str; 2] = ["all.ddnskey.com", "all.dnsomatic.com"];

const ONE_ADDRESS_HINT: &str = "if this server accepts only one IP address per request, set \
                                `per_call = \"one-family\"` for this account \
                                (DYNDNS2_PER_CALL=one-family); if it has a separate parameter for \
                                IPv6 addresses, set `ipv6_parameter` (DYNDNS2_IPV6_PARAMETER) to \
                                its name, such as \"myipv6\"";

const HTTP_SERVER_HINT: &str = "write the port for HTTPS in `server`; to send the credentials \
                                unencrypted, set `base_url` to http://SERVER:PORT";

/// One account.
pub struct UpdateUrlAdapter {
    pub(super) definition: UpdateUrlDefinition,
    /// The variant of the definition that matches the credentials.
    pub(super) variant: RequestVariant,
    account: ProviderAccount,
    clients: Vec<Client>,
    budget: CredentialRequestBudget,
    masker: SecretMasker,
}

/// The outcome of one call.
struct CallOutcome {
    /// One result for each name of the call.
    results: Vec<Result<PushOutcome, PushUpdateError>>,
    /// The sent addresses that the server has ignored.
    ignored: Vec<IpAddr>,
}

impl CallOutcome {
    /// Every name of the call fails with this error.
    fn failed(call: &UpdateUrlCall, error: PushUpdateError) -> Self {
        Self { results: vec![Err(error); call.names.len()], ignored: Vec::new() }
    }

    fn first_name_error(&self) -> Option<&PushUpdateError> {
        self.results.first()?.as_ref().err()
    }

    /// The result of all later calls, if they must not be sent.
    fn error_for_remaining_calls(&self) -> Option<PushUpdateError> {
        let mut errors = self.results.iter().filter_map(|result| result.as_ref().err());
        errors.find_map(PushUpdateError::for_remaining_updates)
    }

    fn has_ignored(&self, update: &PushUpdate) -> bool {
        let address = update.values.first().and_then(|value| value.parse().ok());
        address.is_some_and(|address| self.ignored.contains(&address))
    }
}

impl UpdateUrlAdapter {
    /// Opens an account. Its base URL, if set, replaces scheme, server and port of every URL.
    pub fn new(
        mut definition: UpdateUrlDefinition,
        account: &ProviderAccount,
        network: &Network,
    ) -> Result<Self, UpdateUrlAccountError> {
        let mut variant = choose_variant(&definition, &account.fields)?.clone();
        if let Some(granularity) = granularity(account)? {
            definition.per_call = granularity;
        } else if let Some((per_call, query)) = known_server(&definition, account) {
            definition.per_call = per_call;
            variant.query = query;
        }

        let mut clients: Vec<Client> = Vec::new();
        for family in &definition.families {
            let base = server(&variant, *family, account)?;
            if !clients.iter().any(|client| *client.base() == base) {
                clients.push(Client::new(network, base, ConnectionRoute::default()));
            }
        }

        let masker = secret_masker(&definition, &variant, account);
        let budget = CredentialRequestBudget::of_rates(definition.rate.as_slice());
        Ok(Self { definition, variant, account: account.clone(), clients, budget, masker })
    }

    /// Sends a call. If the provider refuses the full name, the call may be repeated with the zone
    /// and the label.
    async fn send_call(&self, call: &UpdateUrlCall) -> CallOutcome {
        let outcome = self.send_request(call).await;

        let is_refused = outcome.first_name_error().is_some_and(|error| {
            let class = error.fault.class;
            matches!(class, FaultClass::Denied | FaultClass::NoSuchName | FaultClass::Invalid)
        });
        if is_refused && self.can_send_by_label(call) {
            let by_label = UpdateUrlCall { kind: UpdateUrlCallKind::UpdateByLabel, ..call.clone() };
            return self.send_request(&by_label).await;
        }
        outcome
    }

    /// Whether the provider accepts a label, and the call is for one name below its zone.
    fn can_send_by_label(&self, call: &UpdateUrlCall) -> bool {
        let [(name, _)] = call.names.as_slice() else { return false };
        let is_below_zone = call.zone.as_ref().is_some_and(|zone| name != zone);
        is_below_zone && self.definition.stored.label_parameter.is_some()
    }

    async fn send_request(&self, call: &UpdateUrlCall) -> CallOutcome {
        let failed = |error| CallOutcome::failed(call, error);
        let (client, request) = match self.request(call) {
            Ok(request) => request,
            Err(fault) => return failed(PushUpdateError::unsent(fault)),
        };

        let attempt = || async {
            match client.send(request.clone()).await {
                Ok(response) => self.read_reply(&response, call),
                Err(error) => failed(self.unanswered(error)),
            }
        };
        let requested_wait =
            |outcome: &CallOutcome| short_rate_limit_wait(&outcome.first_name_error()?.fault);

        match self.budget.send(RequestEffect::Write, attempt, requested_wait).await {
            Ok(outcome) => outcome,
            Err(error) => failed(PushUpdateError::unsent(error.into_fault(&self.definition.name))),
        }
    }

    /// The error of a request without a reply. The user's server may only speak HTTP.
    fn unanswered(&self, error: NetError) -> PushUpdateError {
        let may_need_http =
            matches!(error, NetError::Tls { .. }) && self.definition.has_field("server");

        let may_lack_https = matches!(
            error,
            NetError::Certificate { .. }
                | NetError::Connect { .. }
                | NetError::Refused { .. }
                | NetError::TimedOut { .. }
                | NetError::Tls { .. }
        );

        let mut error = PushUpdateError::unanswered(error, RequestEffect::Write);
        if may_need_http {
            error.fault.hint = Some(HTTP_SERVER_HINT.to_owned());
        }
        if may_lack_https {
            self.add_http_hint(&mut error.fault);
        }
        error
    }

    /// Names the provider's server for HTTP, if it only documents that one.
    fn add_http_hint(&self, fault: &mut Fault) {
        if let Some(server) = &self.definition.stored.digest_server
            && server.starts_with("http://")
            && self.account.base.is_none()
        {
            let step = format!(
                "if HTTPS keeps failing, set `base_url = \"{server}\"` for this account, which \
                 sends your password unencrypted"
            );
            fault.hint = Some(match fault.hint.take() {
                Some(hint) => format!("{hint}; {step}"),
                None => step,
            });
        }
    }

    fn read_reply(&self, response: &HttpResponse, call: &UpdateUrlCall) -> CallOutcome {
        let body = String::from_utf8_lossy(&response.body);
        let retry_after = http_date::retry_after(&response.headers, SystemTime::now());
        let reply = ProviderReply { status: response.status, body: &body, retry_after };

        let definition = &self.definition;
        let addresses = call.addresses();
        let builder = self.request_builder();
        let sent_names = builder.sent_names(call);
        let replies = definition.read_reply(&reply, sent_names.len(), &addresses);

        let mut sent_results = Vec::new();
        for (parsed, name) in replies.into_iter().zip(&sent_names) {
            let checked = definition.check_name(definition.with_usual_cause(parsed), name);
            sent_results.push(checked.into_result(response.status));
        }

        // A name and its wildcard are sent as one name, so they share a result.
        let mut results = Vec::new();
        for (name, _) in &call.names {
            let position = sent_names.iter().position(|sent| *sent == builder.sent_name(name));
            let result = sent_results[position.expect("invariant: every name is sent")].clone();
            results.push(result.map_err(|error| self.mask_and_explain(error, addresses.len())));
        }

        CallOutcome { results, ignored: definition.ignored_addresses(&body, &addresses) }
    }

    /// A call for each name, if a call with several names was refused without a reason, or perhaps
    /// because they are in different zones. One of them may be the cause.
    fn split_refused(
        &self,
        call: &UpdateUrlCall,
        outcome: &CallOutcome,
    ) -> Option<Vec<UpdateUrlCall>> {
        let builder = self.request_builder();
        let error = outcome.first_name_error()?;
        let is_unexplained = error.suspension.is_some()
            && self.refusal_kind(&error.fault) == RefusalKind::Unexplained;
        let may_have_other_zone = self.definition.stored.limits.one_zone
            && matches!(
                error.fault.class,
                FaultClass::Invalid | FaultClass::NoSuchName | FaultClass::Unexpected
            );
        let may_be_one_name =
            error.scope == ReplyScope::Name && (is_unexplained || may_have_other_zone);
        if !may_be_one_name || builder.sent_names(call).len() <= 1 {
            return None;
        }

        let groups = call
            .names
            .chunk_by(|(one, _), (next, _)| builder.sent_name(one) == builder.sent_name(next));
        Some(groups.map(|names| UpdateUrlCall { names: names.to_vec(), ..call.clone() }).collect())
    }

    /// Adds a hint to the refusal of a request with two addresses, if the server may accept only
    /// one.
    fn mask_and_explain(&self, error: PushUpdateError, addresses: usize) -> PushUpdateError {
        let mut error = error.masked(&self.masker);
        let is_unknown_server = self.definition.has_field(GRANULARITY);
        let may_be_the_cause =
            matches!(error.fault.class, FaultClass::Invalid | FaultClass::Unexpected);
        if is_unknown_server && addresses > 1 && may_be_the_cause && error.fault.hint.is_none() {
            error.fault.hint = Some(ONE_ADDRESS_HINT.to_owned());
        }
        // Another site may answer at the port for HTTPS.
        if error.fault.class == FaultClass::Unexpected {
            self.add_http_hint(&mut error.fault);
        }
        error
    }

    /// Builds the request for a call, and selects the client for it.
    pub(super) fn request(&self, call: &UpdateUrlCall) -> Result<(&Client, HttpRequest), Fault> {
        let family = *call.families.first().expect("invariant: a call has a family");
        Ok((self.client_for(family), self.request_builder().build(call)?))
    }

    pub(super) fn request_builder(&self) -> UpdateUrlRequestBuilder<'_> {
        let Self { definition, variant, account, .. } = self;
        UpdateUrlRequestBuilder { definition, variant, account }
    }

    fn client_for(&self, family: Family) -> &Client {
        let base = server(&self.variant, family, &self.account).ok();
        let client = self.clients.iter().find(|client| Some(client.base()) == base.as_ref());
        client.expect("invariant: every URL has a client")
    }
}

#[async_trait]
impl PushAdapter for UpdateUrlAdapter {
    fn limits(&self) -> PushLimits {
        PushLimits {
            cooldown: self.definition.cooldown,
            refresh: self.definition.refresh,
            names_per_call: self.definition.names_per_call,
            per_call: self.definition.per_call,
        }
    }

    fn settings_digest(&self, salt: u64) -> ShortDigest {
        // A changed definition of the user must change the digest, too.
        let variant = settings_text::text_for_digest(&self.definition.as_released(&self.variant));
        let label = self.definition.stored.label_parameter.as_deref().unwrap_or_default();

        let salted = [&salt.to_le_bytes(), variant.as_bytes(), label.as_bytes()].concat();
        let [a, b, c, ..] = self.account.digest(&salted);
        [a, b, c]
    }

    fn is_in_dns(&self, name: &DomainName) -> bool {
        self.account.provider.has_dns_records() && !GROUP_NAMES.contains(&name.as_str())
    }

    fn omitted_family(&self) -> OmittedFamily {
        OmittedFamily::new(self.limits().per_call, self.definition.stored.resets_omitted_family)
    }

    fn publication_time(&self) -> Option<Duration> {
        self.definition.publication_time
    }

    fn refusal_kind(&self, refusal: &Fault) -> RefusalKind {
        self.definition.refusal_kind(refusal)
    }

    fn redirected_update(&self, refusal: &Fault) -> Option<RedirectedUpdate> {
        self.definition.redirected_update(refusal)
    }

    async fn push(&self, steps: &[PushUpdate]) -> Vec<Result<PushOutcome, PushUpdateError>> {
        let (calls, refusals) = call_plan::plan(&self.definition, &self.variant, steps);
        let mut results: BTreeMap<usize, Result<PushOutcome, PushUpdateError>> =
            refusals.into_iter().map(|(index, error)| (index, Err(error))).collect();

        let mut calls = VecDeque::from(calls);
        let mut error_for_remaining: Option<PushUpdateError> = None;
        while let Some(call) = calls.pop_front() {
            let outcome = match &error_for_remaining {
                Some(error) => CallOutcome::failed(&call, error.clone()),
                None => self.send_call(&call).await,
            };

            if let Some(single_calls) = self.split_refused(&call, &outcome) {
                calls = single_calls.into_iter().chain(calls).collect();
                continue;
            }
            if error_for_remaining.is_none() {
                error_for_remaining = outcome.error_for_remaining_calls();
            }

            for ((_, indices), result) in call.names.iter().zip(&outcome.results) {
                for &index in indices {
                    if result.is_ok() && outcome.has_ignored(&steps[index]) {
                        results.insert(index, Err(ignored_address_error()));
                    } else {
                        results.insert(index, result.clone());
                    }
                }
            }
        }

        let unanswered =
            || Err(PushUpdateError::unconfirmed("no request was sent for this update"));
        (0..steps.len()).map(|index| results.remove(&index).unwrap_or_else(unanswered)).collect()
    }
}

fn ignored_address_error() -> PushUpdateError {
    let fault = Fault::invalid("the server only accepted the address of the other IP version");
    PushUpdateError::retryable(fault.with_hint(ONE_ADDRESS_HINT))
}
