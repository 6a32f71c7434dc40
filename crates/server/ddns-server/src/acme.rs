//! Gets certificates by ACME (RFC 8555), stores them in the state directory and renews them in
//! time.
//!
//! [`settings`] defines the name and the certificate authority, `schedule` the times, and `order`
//! gets the certificate. `identity` provides the certificate and the responses to challenges, for
//! TLS handshakes and for the server on port 80. A library creates and signs the protocol's
//! messages, and Dynflare's HTTP client sends them. Orders and renewals are managed here, because
//! every crate that manages them depends on a second HTTP client.
//!
//! The old certificate stays in use while renewal fails. Until there is a first one, handshakes are
//! refused. The caller logs and counts the results ([`ManagedCertificate::status`]).

mod certificate;
mod error;
mod identity;
mod order;
mod renewer;
mod schedule;
pub mod settings;
mod store;
#[cfg(test)]
mod tests;
mod transport;

pub use settings::{AcmeSettings, ChallengeKind, LETS_ENCRYPT};

use crate::event::ServerEventSink;
use dynflare_net::Network;
use dynflare_net::http_server::tls::TlsIdentity;
use identity::AcmeTlsIdentity;
use renewer::CertificateRenewer;
use std::sync::Arc;
use std::time::SystemTime;
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;

/// Keeps a certificate up to date. Dropping it interrupts a pending order, which continues after
/// the next start.
#[derive(Debug)]
pub struct ManagedCertificate {
    identity: AcmeTlsIdentity,
    status: watch::Receiver<CertificateStatus>,
    retry: Arc<Notify>,
    _task: JoinSet<()>,
}

/// The status of the certificate.
#[derive(Clone, Debug, Default)]
pub struct CertificateStatus {
    /// When the certificate in use expires. `None` if there is none, and handshakes are refused.
    pub valid_until: Option<SystemTime>,
    /// Why the last attempt failed. `None` if it succeeded.
    pub last_error: Option<String>,
    /// The number of certificates issued since the start.
    pub issued: u64,
    /// The number of failed attempts since the start.
    pub failed: u64,
}

/// Returns the response for a path if it belongs to a pending challenge (RFC 8555 §8.3).
pub type ChallengeLookup = Arc<dyn Fn(&str) -> Option<String> + Send + Sync>;

/// The environment of the client.
#[derive(Clone)]
pub struct AcmeDependencies {
    /// The network settings for requests to the authority.
    pub network: Network,
    /// Receives the events.
    pub event_sink: ServerEventSink,
    /// Returns the current time, which determines whether a certificate is valid.
    pub now: Arc<dyn Fn() -> SystemTime + Send + Sync>,
}

/// Starts to maintain a certificate for the name in the settings. This agrees to the terms of
/// service of the certificate authority, so the user must have accepted them. Needs a tokio
/// runtime. Returns before a certificate is ordered, but uses a stored certificate immediately.
/// Later errors are reported as events, and the attempt is repeated.
pub fn start(
    settings: AcmeSettings,
    dependencies: AcmeDependencies,
) -> Result<ManagedCertificate, String> {
    settings.check()?;
    let identity = AcmeTlsIdentity::default();
    let retry = Arc::new(Notify::new());
    let (sender, status) = watch::channel(CertificateStatus::default());
    let folder = settings.folder.clone();
    let event_sink = Arc::clone(&dependencies.event_sink);
    let shared = identity.clone();
    let open = move || {
        CertificateRenewer::open(
            settings.clone(),
            dependencies.clone(),
            shared.clone(),
            sender.clone(),
        )
    };
    let first = open()
        .map_err(|error| format!("cannot use the directory {}: {error}", folder.display()))?;
    let mut task = JoinSet::new();
    task.spawn(renewer::run_forever(first, open, Arc::clone(&retry), event_sink));
    Ok(ManagedCertificate { identity, status, retry, _task: task })
}

impl ManagedCertificate {
    /// The certificate source for TLS listeners.
    pub fn tls_identity(&self) -> Arc<dyn TlsIdentity> {
        Arc::new(self.identity.clone())
    }

    /// The responses for the server on port 80.
    pub fn challenge_lookup(&self) -> ChallengeLookup {
        let identity = self.identity.clone();
        Arc::new(move |path| identity.file_response(path))
    }

    /// The status of the certificate, with notifications of changes.
    pub fn status(&self) -> watch::Receiver<CertificateStatus> {
        self.status.clone()
    }

    /// Starts an attempt now if a certificate is due and the authority's limits allow it. Used
    /// after a configuration change.
    pub fn retry_now(&self) {
        self.retry.notify_one();
    }
}
