//! The certificate of the web listeners: from files, or from a certificate authority by ACME.

use crate::acme::{
    self, AcmeDependencies, AcmeSettings, ChallengeKind, LETS_ENCRYPT, ManagedCertificate,
};
use crate::event::ServerEventSink;
use crate::options::ServerOptions;
use crate::start_error::ServerStartError;
use dynflare_core::name::DomainName;
use dynflare_net::http_server::tls::{FileCertificate, TlsIdentity};
use dynflare_server_settings::{ServeAcmeSettings, ServeTlsSettings};
use std::sync::Arc;
use std::time::SystemTime;

/// The port that redirects to HTTPS if there is a certificate.
pub(crate) const HTTP_PORT: u16 = 80;

/// The options that determine the certificate.
#[derive(PartialEq, Eq)]
pub(crate) struct HttpsIdentityInputs {
    tls: ServeTlsSettings,
    /// The name for an ACME certificate. Certificate files contain their names.
    name: Option<DomainName>,
    /// The ways in which the certificate authority can validate the name, the preferred one first.
    challenges: Vec<ChallengeKind>,
}

impl HttpsIdentityInputs {
    /// `None` if the web listeners do not use TLS.
    pub(crate) fn of(options: &ServerOptions) -> Option<Self> {
        let tls = options.tls.clone()?;
        if let ServeTlsSettings::Files { .. } = tls {
            return Some(Self { tls, name: None, challenges: Vec::new() });
        }
        let has_listener = |is_http| {
            options.web_addresses().iter().any(|address| (address.port() == HTTP_PORT) == is_http)
        };
        let tls_alpn = has_listener(false).then_some(ChallengeKind::TlsAlpn);
        let http = has_listener(true).then_some(ChallengeKind::Http);
        Some(Self {
            tls,
            name: options.name.clone(),
            challenges: tls_alpn.into_iter().chain(http).collect(),
        })
    }
}

/// The certificate of the web listeners.
pub(crate) struct HttpsIdentity {
    pub(crate) inputs: HttpsIdentityInputs,
    pub(crate) identity: Arc<dyn TlsIdentity>,
    pub(crate) acme: Option<ManagedCertificate>,
}

impl HttpsIdentity {
    /// Loads the certificate, or starts to order one.
    pub(crate) fn new(
        inputs: HttpsIdentityInputs,
        options: &ServerOptions,
        event_sink: &ServerEventSink,
    ) -> Result<Self, ServerStartError> {
        match &inputs.tls {
            ServeTlsSettings::Files { certificate, key } => {
                let loaded = FileCertificate::load(certificate, key).map_err(|reason| {
                    ServerStartError::with_cause("cannot use the certificate", reason)
                })?;
                Ok(Self { inputs, identity: Arc::new(loaded), acme: None })
            }
            ServeTlsSettings::Acme(authority) => {
                let acme = order_certificate(&inputs, authority, options, event_sink)?;
                Ok(Self { inputs, identity: acme.tls_identity(), acme: Some(acme) })
            }
        }
    }
}

fn order_certificate(
    inputs: &HttpsIdentityInputs,
    authority: &ServeAcmeSettings,
    options: &ServerOptions,
    event_sink: &ServerEventSink,
) -> Result<ManagedCertificate, ServerStartError> {
    let name = inputs
        .name
        .clone()
        .ok_or("a certificate requires the hostname of the server".to_owned())?;
    let directory = options.directory.as_ref();
    let directory = directory.ok_or(ServerStartError::with_hint(
        "there is no directory for the certificate",
        "set `state_dir`",
    ))?;
    let settings = AcmeSettings {
        name,
        directory: authority.directory.clone().unwrap_or_else(|| LETS_ENCRYPT.to_owned()),
        ca_file: authority.ca_file.clone(),
        contact: authority.contact.clone(),
        binding: authority.binding.clone(),
        challenges: inputs.challenges.clone(),
        folder: directory.join("certificates"),
    };
    let dependencies = AcmeDependencies {
        network: options.network.clone(),
        event_sink: Arc::clone(event_sink),
        now: Arc::new(SystemTime::now),
    };
    Ok(acme::start(settings, dependencies)?)
}
