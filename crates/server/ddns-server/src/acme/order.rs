//! Runs one attempt to get a certificate: account, order, validation and download. An order
//! survives a restart.

use crate::acme::certificate::AcmeCertificate;
use crate::acme::error::{AcmeError, AcmeErrorKind, describe_problem};
use crate::acme::identity::{AcmeTlsIdentity, ChallengeProof};
use crate::acme::schedule::{self, AcmeFailures};
use crate::acme::settings::{AcmeSettings, ChallengeKind};
use crate::acme::store::{self, AcmeStore, StoredOrder};
use crate::acme::transport::AcmeTransport;
use dynflare_net::time::clock::unix_time;
use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeHandle, ChallengeStatus,
    ChallengeType, Error, ExternalAccountKey, Identifier, NewAccount, NewOrder, Order, OrderStatus,
    RetryPolicy,
};
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use std::time::{Duration, SystemTime};

/// How often an attempt continues after a rejected nonce.
const MAX_NONCE_RETRIES: usize = 20;

/// How long to wait for the authority, separately for the validation and the certificate.
const POLLING: RetryPolicy = RetryPolicy::new()
    .initial_delay(Duration::from_millis(500))
    .backoff(1.5)
    .timeout(Duration::from_secs(180));

/// The parameters of an attempt.
pub(super) struct OrderAttempt<'a> {
    pub(super) settings: &'a AcmeSettings,
    pub(super) transport: &'a AcmeTransport,
    pub(super) store: &'a mut AcmeStore,
    pub(super) identity: &'a AcmeTlsIdentity,
    pub(super) now: SystemTime,
    /// The certificate to be replaced, for authorities that support this information (RFC 9773 §5).
    pub(super) replaces: Option<&'a CertificateIdentifier<'static>>,
}

/// The account at the configured authority: a stored one or a new one.
pub(super) async fn account(
    settings: &AcmeSettings,
    transport: &AcmeTransport,
    store: &mut AcmeStore,
) -> Result<Account, AcmeError> {
    let builder = || Account::builder_with_http(Box::new(transport.clone()));
    let contact: Vec<&str> = settings.contact.iter().map(String::as_str).collect();
    if let Some(stored) = store.state.accounts.get_mut(&settings.directory) {
        let credentials =
            serde_json::from_value(stored.credentials.clone()).map_err(Error::from)?;
        let account = builder().from_credentials(credentials).await?;
        if stored.contact != settings.contact {
            account.update_contacts(&contact).await?;
            stored.contact.clone_from(&settings.contact);
            store.save().await.map_err(AcmeError::local)?;
        }
        return Ok(account);
    }
    let binding = settings.binding.as_ref().and_then(|binding| {
        Some(ExternalAccountKey::new(binding.key_id.clone(), &binding.octets()?))
    });
    let new = NewAccount {
        contact: &contact,
        terms_of_service_agreed: true,
        only_return_existing: false,
    };
    let (account, credentials) =
        builder().create(&new, settings.directory.clone(), binding.as_ref()).await?;
    let credentials = serde_json::to_value(&credentials).map_err(Error::from)?;
    let stored = store::StoredAcmeAccount { credentials, contact: settings.contact.clone() };
    store.state.accounts.insert(settings.directory.clone(), stored);
    store.save().await.map_err(AcmeError::local)?;
    Ok(account)
}

/// A newly issued certificate.
pub(super) struct NewCertificate {
    pub(super) certificate: AcmeCertificate,
    /// Why it could not be saved. It is still used until the process ends.
    pub(super) save_error: Option<String>,
}

impl OrderAttempt<'_> {
    /// Orders a certificate and saves it.
    pub(super) async fn run(mut self) -> Result<NewCertificate, AcmeError> {
        let mut nonces = 0;
        loop {
            let error = match self.try_once().await {
                Ok(certificate) => return Ok(certificate),
                Err(error) => error,
            };
            match error.kind {
                AcmeErrorKind::Nonce if nonces < MAX_NONCE_RETRIES => nonces += 1,
                AcmeErrorKind::Account if nonces < MAX_NONCE_RETRIES => {
                    // The account was deleted, or the authority has lost it. Create a new one, but
                    // only once.
                    nonces = MAX_NONCE_RETRIES;
                    self.store.state.accounts.remove(&self.settings.directory);
                    self.store.state.order = None;
                }
                AcmeErrorKind::Nonce | AcmeErrorKind::Unanswered => return Err(error),
                AcmeErrorKind::Account | AcmeErrorKind::Refused => {
                    self.store.state.order = None;
                    return Err(error);
                }
            }
        }
    }

    async fn try_once(&mut self) -> Result<NewCertificate, AcmeError> {
        let account = account(self.settings, self.transport, self.store).await?;
        let (mut order, key) = self.order(&account).await?;
        if order.state().status == OrderStatus::Pending {
            self.prove(&mut order).await?;
        }
        if order.state().status == OrderStatus::Ready {
            let mut params = CertificateParams::new([self.settings.name.to_string()])?;
            params.distinguished_name = DistinguishedName::new();
            let request = params.serialize_request(&key)?;
            order.finalize_csr(request.der()).await?;
        }
        let chain = match order.state().status {
            OrderStatus::Valid => order.certificate().await?,
            OrderStatus::Invalid => return Err(order_error(&mut order)),
            OrderStatus::Pending | OrderStatus::Ready | OrderStatus::Processing => {
                Some(order.poll_certificate(&POLLING).await?)
            }
        };
        let chain = chain
            .ok_or_else(|| AcmeError::local("the certificate authority has not finished yet"))?;
        self.accept_certificate(format!("{}{chain}", key.serialize_pem())).await
    }

    /// The pending order of an earlier attempt, or a new one.
    async fn order(&mut self, account: &Account) -> Result<(Order, KeyPair), AcmeError> {
        let subjects = vec![self.settings.name.to_string()];
        let is_same = |pending: &StoredOrder| {
            pending.directory == self.settings.directory && pending.subjects == subjects
        };
        if let Some(pending) = self.store.state.order.clone().filter(is_same)
            && let Ok(key) = KeyPair::from_pem(&pending.key)
        {
            match account.order(pending.url).await.map_err(AcmeError::from) {
                // A failed or expired order cannot continue.
                Ok(mut order) => {
                    if order.state().status != OrderStatus::Invalid {
                        return Ok((order, key));
                    }
                }
                // The authority no longer knows the order.
                Err(error) if error.kind == AcmeErrorKind::Refused => {}
                Err(error) => return Err(error),
            }
        }
        let identifiers = [Identifier::Dns(self.settings.name.to_string())];
        let mut new = NewOrder::new(&identifiers);
        if let Some(replaces) = self.replaces {
            new = new.replaces(replaces.clone());
        }
        let order = match account.new_order(&new).await.map_err(AcmeError::from) {
            // The authority does not support this information, or the certificate is already
            // replaced (RFC 9773 §5).
            Err(fault) if fault.kind == AcmeErrorKind::Refused && self.replaces.is_some() => {
                account.new_order(&NewOrder::new(&identifiers)).await?
            }
            result => result?,
        };
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let directory = self.settings.directory.clone();
        let pending = StoredOrder {
            directory,
            subjects,
            url: order.url().to_owned(),
            key: key.serialize_pem(),
        };
        self.store.state.order = Some(pending);
        self.store.save().await.map_err(AcmeError::local)?;
        Ok((order, key))
    }

    /// Completes a challenge for each name and waits until the authority has validated it.
    async fn prove(&mut self, order: &mut Order) -> Result<(), AcmeError> {
        // The responses are available until this function returns.
        let mut challenge_responses = Vec::new();
        let challenge_type = self.challenge_type();
        let mut authorizations = order.authorizations();
        while let Some(authorization) = authorizations.next().await {
            let mut authorization = authorization?;
            match authorization.status {
                AuthorizationStatus::Valid => continue,
                AuthorizationStatus::Pending => {}
                _ => {
                    return Err(AcmeError::refused(
                        "the authorization of a name is no longer valid",
                    ));
                }
            }
            let kind = match challenge_type {
                ChallengeKind::TlsAlpn => ChallengeType::TlsAlpn01,
                ChallengeKind::Http => ChallengeType::Http01,
            };
            let Some(mut challenge) = authorization.challenge(kind) else {
                let reason = format!("the certificate authority does not offer {challenge_type}");
                return Err(AcmeError::refused(reason));
            };
            challenge_responses.push(self.present_proof(&challenge)?);
            // If the order continues after a restart, the challenge may already be in progress.
            if challenge.status == ChallengeStatus::Pending {
                challenge.set_ready().await?;
            }
        }
        match order.poll_ready(&POLLING).await {
            Ok(OrderStatus::Ready) => Ok(()),
            Ok(_) => Err(self.challenge_error(order).await),
            Err(Error::Api(_)) if order.state().status == OrderStatus::Invalid => {
                Err(self.challenge_error(order).await)
            }
            Err(error) => Err(error.into()),
        }
    }

    /// The challenge type of this attempt. After each failure, the next type is tried.
    fn challenge_type(&self) -> ChallengeKind {
        let challenges = &self.settings.challenges;
        let index = usize::try_from(self.store.state.turn).unwrap_or(0) % challenges.len().max(1);
        challenges.get(index).copied().unwrap_or(ChallengeKind::TlsAlpn)
    }

    fn present_proof(&self, challenge: &ChallengeHandle<'_>) -> Result<ChallengeProof, AcmeError> {
        let authorization = challenge.key_authorization();
        let identifier = challenge.identifier().to_string();
        // The response is only provided for a configured name, not for any name that the authority
        // returns.
        if identifier.to_lowercase() != self.settings.name.as_str() {
            let reason =
                format!("the certificate authority asked about an unknown name: `{identifier}`");
            return Err(AcmeError::refused(reason));
        }
        match self.challenge_type() {
            ChallengeKind::Http => {
                Ok(self.identity.prove_by_file(&challenge.token, authorization.as_str()))
            }
            ChallengeKind::TlsAlpn => self
                .identity
                .prove_by_handshake(&self.settings.name, authorization.digest().as_ref())
                .map_err(AcmeError::from),
        }
    }

    /// The fault with the authority's reasons for the names that failed validation.
    async fn challenge_error(&self, order: &mut Order) -> AcmeError {
        let mut reasons = Vec::new();
        let mut authorizations = order.authorizations();
        while let Some(Ok(mut authorization)) = authorizations.next().await {
            if authorization.refresh().await.is_err() {
                continue;
            }
            let name = authorization.identifier().to_string();
            let errors =
                authorization.challenges.iter().filter_map(|challenge| challenge.error.as_ref());
            reasons.extend(errors.map(|problem| format!("{name}: {}", describe_problem(problem))));
        }
        let reasons =
            if reasons.is_empty() { "no reason given".to_owned() } else { reasons.join("; ") };
        AcmeError::refused(format!("{} failed: {reasons}", self.challenge_type()))
    }

    /// Checks the received certificate and stores it.
    async fn accept_certificate(&mut self, pem: String) -> Result<NewCertificate, AcmeError> {
        let certificate = AcmeCertificate::parse(pem.as_bytes()).map_err(|reason| {
            AcmeError::refused(format!("the issued certificate cannot be used: {reason}"))
        })?;
        let name = &self.settings.name;
        if !certificate.covers(name) {
            return Err(AcmeError::refused(format!(
                "the issued certificate does not cover {name}"
            )));
        }
        let state = &mut self.store.state;
        state.order = None;
        state.turn = 0;
        state.rest_until =
            unix_time(schedule::earliest_allowed_renewal(certificate.validity, self.now));
        state.issued_by = Some(self.settings.directory.clone());
        state.failures = AcmeFailures::default();
        // If the certificate cannot be stored, it is still used: ordering another one would count
        // toward the authority's limits.
        let save_error = self.store.save_certificate(pem).await.err();
        Ok(NewCertificate { certificate, save_error })
    }
}

fn order_error(order: &mut Order) -> AcmeError {
    match &order.state().error {
        Some(problem) => AcmeError { kind: AcmeErrorKind::Refused, ..AcmeError::from(problem) },
        None => AcmeError::refused("the order failed, no reason given"),
    }
}
