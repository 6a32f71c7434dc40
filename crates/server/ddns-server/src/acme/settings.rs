//! The settings for certificates by ACME. They do not depend on the format of the configuration
//! file.

use dynflare_core::name::DomainName;
use dynflare_net::BaseUrl;
use dynflare_net::connection::base_url::UrlScheme;
use dynflare_server_settings::ExternalAccountBinding;
use std::path::PathBuf;

/// The default certificate authority, Let's Encrypt.
pub const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

/// The settings for ordering certificates.
///
/// An order accepts the terms of service of the certificate authority in the user's name. It must
/// therefore only start if the user's configuration accepts them.
#[derive(Clone, Debug)]
pub struct AcmeSettings {
    /// The name in the certificate.
    pub name: DomainName,
    /// The URL of the authority's directory (RFC 8555 §7.1.1), [`LETS_ENCRYPT`] or another one.
    /// Must start with `https://`.
    pub directory: String,
    /// An additional CA certificate (PEM) for connections to a private authority.
    pub ca_file: Option<PathBuf>,
    /// Contacts for the authority: `mailto:` URLs. May be empty.
    pub contact: Vec<String>,
    /// The external account that the authority requires (RFC 8555 §7.3.4).
    pub binding: Option<ExternalAccountBinding>,
    /// The allowed challenge types, the preferred one first. After a failure, the next one is used.
    pub challenges: Vec<ChallengeKind>,
    /// The directory for keys and certificates, within the state directory. Created if missing.
    pub folder: PathBuf,
}

/// The method that proves control over a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
pub enum ChallengeKind {
    /// A special certificate on port 443 (TLS-ALPN-01, RFC 8737).
    #[display("TLS-ALPN-01")]
    TlsAlpn,
    /// A file below `/.well-known/` on port 80 (HTTP-01, RFC 8555 §8.3).
    #[display("HTTP-01")]
    Http,
}

impl AcmeSettings {
    /// Checks that a certificate can be ordered with these settings.
    pub fn check(&self) -> Result<(), String> {
        let name = &self.name;
        if name.is_wildcard() {
            return Err(format!(
                "wildcards such as `{name}` are not supported; list each hostname, or use \
                 certificate files"
            ));
        }
        if !is_hostname(name) {
            return Err(format!("certificate authorities issue no certificates for `{name}`"));
        }
        let (base, _) = BaseUrl::split(&self.directory)
            .map_err(|error| format!("invalid directory URL: {error}"))?;
        if base.scheme() != UrlScheme::Https {
            return Err("invalid directory URL: it must start with https://".to_owned());
        }
        if let Some(invalid) = self.contact.iter().find(|contact| !is_contact(contact)) {
            return Err(format!(
                "invalid contact `{invalid}`; expected \"mailto:admin@example.org\""
            ));
        }
        if self.binding.as_ref().is_some_and(|binding| !binding.has_valid_key()) {
            return Err("the key for external account binding is not valid base64url".to_owned());
        }
        if self.challenges.is_empty() {
            let hint = "listen on one of them, or use certificate files";
            return Err(format!("a certificate authority must reach port 443 or port 80; {hint}"));
        }
        Ok(())
    }
}

/// Whether a name only has letters, digits and hyphens, and several labels. Public authorities
/// require that.
fn is_hostname(name: &DomainName) -> bool {
    let is_allowed =
        |label: &str| !label.contains('_') && !label.starts_with('-') && !label.ends_with('-');
    name.labels().all(is_allowed) && name.labels().count() > 1
}

/// Whether the text is a single email address. `mailto:` URLs can also contain headers or several
/// addresses, which RFC 8555 §7.3 forbids.
fn is_contact(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_graphic() && !matches!(c, ',' | '?');
    let address = text.strip_prefix("mailto:").and_then(|address| address.split_once('@'));
    let Some((mailbox, domain)) = address else { return false };
    !mailbox.is_empty()
        && domain.contains('.')
        && !domain.contains('@')
        && text.chars().all(is_allowed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::secret::Secret;

    fn settings(name: &str) -> AcmeSettings {
        AcmeSettings {
            name: DomainName::parse(name).expect("a name"),
            directory: LETS_ENCRYPT.to_owned(),
            ca_file: None,
            contact: vec!["mailto:admin@example.org".to_owned()],
            binding: None,
            challenges: vec![ChallengeKind::TlsAlpn],
            folder: PathBuf::new(),
        }
    }

    #[test]
    fn accepts_a_host_name() {
        assert_eq!(settings("ddns.example.org").check(), Ok(()));
    }

    #[test]
    fn rejects_names_that_no_authority_certifies() {
        for text in ["localhost", "_acme.example.org", "-a.example.org", "a-.example.org"] {
            assert!(
                settings(text)
                    .check()
                    .is_err_and(|reason| reason.contains("issue no certificates")),
                "{text}"
            );
        }
        assert!(
            settings("*.example.org").check().is_err_and(|reason| reason.contains("wildcards"))
        );
    }

    #[test]
    fn the_directory_must_use_https() {
        let mut invalid = settings("ddns.example.org");
        for url in
            ["http://acme.example.org/directory", "acme.example.org", "ftp://acme.example.org"]
        {
            url.clone_into(&mut invalid.directory);
            assert!(
                invalid.check().is_err_and(|reason| reason.contains("invalid directory URL")),
                "{url}"
            );
        }
    }

    #[test]
    fn a_contact_is_a_single_email_address() {
        for text in [
            "admin@example.org",
            "mailto:admin",
            "mailto:a@example.org,b@example.org",
            "mailto:a@example.org?subject=b",
            "mailto:@example.org",
            "tel:+12025551212",
            "mailto:a b@example.org",
        ] {
            assert!(!is_contact(text), "{text}");
        }
        assert!(is_contact("mailto:some.body+acme@mail.example.org"));
    }

    #[test]
    fn decodes_the_binding_key_with_and_without_padding() {
        let read = |key: &str| {
            ExternalAccountBinding { key_id: "kid-1".to_owned(), key: Secret::new(key) }.octets()
        };
        assert_eq!(read("-_8"), Some(vec![0xfb, 0xff]));
        assert_eq!(read("-_8="), Some(vec![0xfb, 0xff]));
        assert_eq!(read("AAAA\n"), Some(vec![0, 0, 0]));
        // A single letter, surplus bits, the wrong alphabet, and an empty text.
        for key in ["A", "AAAAA", "-_9", "+/8=", ""] {
            assert_eq!(read(key), None, "{key}");
        }
    }
}
