//! The renewal loop: waits until a certificate is due, gets it, and waits again.

use crate::acme::certificate::AcmeCertificate;
use crate::acme::error::{AcmeError, AcmeErrorKind};
use crate::acme::identity::AcmeTlsIdentity;
use crate::acme::order::{NewCertificate, OrderAttempt, account};
use crate::acme::schedule::{self, AcmeFailures, TimeRange};
use crate::acme::settings::AcmeSettings;
use crate::acme::store::AcmeStore;
use crate::acme::transport::AcmeTransport;
use crate::acme::{AcmeDependencies, CertificateStatus};
use crate::event::{ServerEvent, ServerEventSink};
use dynflare_core::name::DomainName;
use dynflare_messages::duration::format_rounded_duration;
use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;

/// The longest wait without checking the clock, because the clock may be changed or the machine may
/// be suspended.
const CHECK_INTERVAL: Duration = Duration::from_secs(3600);

/// The wait if another process is ordering for the same directory.
const LOCK_RETRY_INTERVAL: Duration = Duration::from_secs(60);

/// The interval between requests for renewal information if the last one returned none (RFC 9773
/// §4.3.3).
const SUGGESTION_INTERVAL: Duration = Duration::from_hours(6);

/// The limits for the interval that the authority requests (RFC 9773 §4.3.2).
const SUGGESTION_INTERVAL_LIMITS: (Duration, Duration) =
    (Duration::from_secs(60), Duration::from_hours(24));

/// Runs the renewal loop, and restarts it after a panic, because the certificate would otherwise
/// expire.
pub(super) async fn run_forever(
    first: CertificateRenewer,
    open: impl Fn() -> io::Result<CertificateRenewer>,
    retry: Arc<Notify>,
    event_sink: ServerEventSink,
) {
    let mut next = Ok(first);
    loop {
        if let Ok(renewer) = next {
            let mut task = JoinSet::new();
            task.spawn(renewer.run(Arc::clone(&retry)));
            // The task can only end by a panic.
            task.join_next().await;
            event_sink(ServerEvent::Problem(
                "internal error while managing the certificate".to_owned(),
            ));
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
        next = open();
    }
}

/// Renews one certificate.
pub(super) struct CertificateRenewer {
    settings: AcmeSettings,
    dependencies: AcmeDependencies,
    transport: AcmeTransport,
    store: AcmeStore,
    identity: AcmeTlsIdentity,
    status: watch::Sender<CertificateStatus>,
    certificate: Option<AcmeCertificate>,
    failures: AcmeFailures,
    /// No attempt starts before this time.
    earliest: SystemTime,
    suggested: Option<TimeRange>,
    /// When to request renewal information again.
    next_suggestion: SystemTime,
}

impl CertificateRenewer {
    pub(super) fn open(
        settings: AcmeSettings,
        dependencies: AcmeDependencies,
        identity: AcmeTlsIdentity,
        status: watch::Sender<CertificateStatus>,
    ) -> io::Result<Self> {
        let (store, warning) = AcmeStore::open(&settings.folder)?;
        let network = match &settings.ca_file {
            Some(file) => dependencies.network.with_ca_file(file.clone()),
            None => dependencies.network.clone(),
        };
        let now = (dependencies.now)();
        let failures = store.state.failures.clone();
        let mut renewer = Self {
            transport: AcmeTransport::new(&network),
            earliest: failures.earliest_attempt(now),
            settings,
            dependencies,
            store,
            identity,
            status,
            certificate: None,
            failures,
            suggested: None,
            next_suggestion: now,
        };
        renewer.load_certificate();
        if let Some(warning) = warning {
            renewer.report(ServerEvent::Problem(warning));
        }
        let name = &renewer.settings.name;
        renewer.report(match (&renewer.certificate, renewer.remaining_validity(now)) {
            (Some(_), Some(remaining)) => ServerEvent::Progress(format!(
                "the certificate for {name} is valid for {}",
                rounded(remaining)
            )),
            (Some(_), None) => ServerEvent::Problem(format!(
                "the certificate for {name} has expired; ordering a new one"
            )),
            (None, _) => ServerEvent::Progress(format!(
                "no certificate for {name} yet: ordering one; TLS connections are refused until it \
                 is issued"
            )),
        });
        renewer.publish();
        Ok(renewer)
    }

    pub(super) async fn run(mut self, retry: Arc<Notify>) {
        loop {
            let now = self.now();
            if self.certificate.is_some() && self.next_suggestion <= now {
                self.update_suggestion().await;
            }
            let due = self.due();
            self.publish();
            if due <= now {
                self.attempt().await;
                continue;
            }
            let until = |time: SystemTime| time.duration_since(now).unwrap_or(CHECK_INTERVAL);
            let pause = until(due).min(until(self.next_suggestion)).min(CHECK_INTERVAL);
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = retry.notified() => {
                    let now = self.now();
                    self.earliest = self.failures.earliest_attempt(now);
                    self.next_suggestion = now;
                }
            }
        }
    }

    /// When the next attempt is due.
    fn due(&self) -> SystemTime {
        let renewal = match &self.certificate {
            Some(certificate) if self.is_for_settings(certificate) => {
                let due =
                    schedule::renewal(certificate.validity, self.suggested, certificate.jitter);
                due.max(self.store.state.earliest_allowed_renewal(self.now()))
            }
            _ => SystemTime::UNIX_EPOCH,
        };
        renewal.max(self.earliest)
    }

    /// Whether the certificate matches the settings.
    fn is_for_settings(&self, certificate: &AcmeCertificate) -> bool {
        let of_directory = self.store.state.issued_by.as_ref() == Some(&self.settings.directory);
        of_directory && certificate.covers(&self.settings.name)
    }

    /// Loads the stored certificate and uses it.
    fn load_certificate(&mut self) {
        match self.store.certificate() {
            Ok(Some(certificate)) => self.use_certificate(certificate),
            Ok(None) => {}
            Err(reason) => self.report(ServerEvent::Problem(reason)),
        }
    }

    fn use_certificate(&mut self, certificate: AcmeCertificate) {
        self.identity.set_certificate(&certificate);
        self.certificate = Some(certificate);
        self.suggested = None;
    }

    async fn attempt(&mut self) {
        let _held = match self.store.lock() {
            Ok(Some(current)) => current,
            Ok(None) => {
                self.earliest = self.now() + LOCK_RETRY_INTERVAL;
                return;
            }
            Err(error) => {
                let reason = format!("cannot lock {}: {error}", self.settings.folder.display());
                return self.failed(AcmeError::local(reason)).await;
            }
        };
        self.load_newer_certificate();
        if self.due() > self.now() {
            return;
        }
        if self.store.version_error().is_some() {
            // The file may have been moved away.
            self.store.reload();
        }
        if let Some(reason) = self.store.version_error() {
            return self.failed(AcmeError::local(reason)).await;
        }
        let replaces = self.certificate.as_ref().and_then(|current| current.identifier.as_ref());
        // Clear the waiting time that was requested before this attempt.
        self.transport.take_requested_wait();
        let now = self.now();
        let attempt = OrderAttempt {
            settings: &self.settings,
            transport: &self.transport,
            store: &mut self.store,
            identity: &self.identity,
            now,
            replaces,
        };
        match attempt.run().await {
            Ok(NewCertificate { certificate, save_error }) => {
                self.failures = AcmeFailures::default();
                self.use_certificate(certificate);
                let now = self.now();
                self.earliest = now;
                self.next_suggestion = now;
                self.status.send_modify(|status| {
                    status.issued += 1;
                    status.last_error = None;
                });
                let remaining = rounded(self.remaining_validity(now).unwrap_or_default());
                let text =
                    format!("new certificate for {}, valid for {remaining}", self.settings.name);
                self.report(ServerEvent::Progress(text));
                if let Some(error) = save_error {
                    self.report(ServerEvent::Problem(error));
                }
            }
            Err(fault) => self.failed(fault).await,
        }
    }

    /// Adopts a newer certificate that another process has stored in the same directory. The stored
    /// state is only loaded together with a newer certificate, because otherwise it may be older
    /// than the state of this process.
    fn load_newer_certificate(&mut self) {
        let Ok(Some(found)) = self.store.certificate() else { return };
        if self.certificate.as_ref().is_none_or(|current| current.validity.end < found.validity.end)
        {
            self.store.reload();
            self.failures = self.store.state.failures.clone();
            self.use_certificate(found);
        }
    }

    async fn failed(&mut self, error: AcmeError) {
        let now = self.now();
        let requested_wait = self.transport.take_requested_wait();
        let jitter = self.certificate.as_ref().map_or(0, |certificate| certificate.jitter);
        self.earliest = self.failures.add(now, error.kind, requested_wait, jitter);
        self.store.state.failures = self.failures.clone();
        if error.kind == AcmeErrorKind::Refused {
            self.store.state.turn = self.store.state.turn.wrapping_add(1);
        }
        // If the state cannot be stored, this process still has it in memory.
        let save_error = self.store.save().await.err();
        self.status.send_modify(|status| {
            status.failed += 1;
            status.last_error = Some(error.reason.clone());
        });
        let retry_in = self.earliest.duration_since(now).unwrap_or_default();
        let remaining = self.remaining_validity(now);
        self.report(failure_event(&self.settings.name, &error.reason, retry_in, remaining));
        if let Some(save_error) = save_error {
            self.report(ServerEvent::Problem(save_error));
        }
    }

    /// Requests the suggested renewal time. Errors are ignored.
    async fn update_suggestion(&mut self) {
        let now = self.now();
        self.next_suggestion = now + SUGGESTION_INTERVAL;
        let identifier = self.certificate.as_ref().and_then(|current| current.identifier.clone());
        // A certificate of another authority is replaced anyway. No account is created just for
        // this request.
        let can_ask = self.store.version_error().is_none()
            && self.store.state.accounts.contains_key(&self.settings.directory)
            && self.store.state.issued_by.as_ref() == Some(&self.settings.directory);
        let Some(identifier) = identifier.filter(|_| can_ask) else { return };
        let Ok(account) = account(&self.settings, &self.transport, &mut self.store).await else {
            return;
        };
        let Ok((info, retry_in)) = account.renewal_info(&identifier).await else { return };
        let (start, end) = (info.suggested_window.start, info.suggested_window.end);
        // A window that ends before it starts is invalid (RFC 9773 §4.2).
        if start < end {
            self.suggested = Some(TimeRange { start: start.into(), end: end.into() });
        }
        self.next_suggestion =
            now + retry_in.clamp(SUGGESTION_INTERVAL_LIMITS.0, SUGGESTION_INTERVAL_LIMITS.1);
    }

    fn publish(&self) {
        self.status.send_modify(|status| {
            status.valid_until = self.certificate.as_ref().map(|current| current.validity.end);
        });
    }

    fn remaining_validity(&self, now: SystemTime) -> Option<Duration> {
        self.certificate.as_ref()?.validity.end.duration_since(now).ok()
    }

    fn now(&self) -> SystemTime {
        (self.dependencies.now)()
    }

    fn report(&self, event: ServerEvent) {
        (self.dependencies.event_sink)(event);
    }
}

/// Reports a failed attempt. `remaining` is the validity of the certificate in use.
pub(super) fn failure_event(
    name: &DomainName,
    reason: &str,
    retry_in: Duration,
    remaining: Option<Duration>,
) -> ServerEvent {
    let current = match remaining {
        Some(remaining) => format!("the current one is valid for {}", rounded(remaining)),
        None => "there is no valid certificate".to_owned(),
    };
    let retry_in = rounded(retry_in);
    ServerEvent::Problem(format!(
        "cannot get a certificate for {name}: {reason}; next attempt in {retry_in}; {current}"
    ))
}

fn rounded(duration: Duration) -> String {
    format_rounded_duration(duration)
}
