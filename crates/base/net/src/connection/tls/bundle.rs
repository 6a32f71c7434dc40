//! Reads PEM files with CA certificates. One broken entry must not make the others unusable.
//!
//! Each run reads more than a hundred. The TLS library's decoder would need half of the run's CPU
//! time for them, because it is made for private keys and takes the same time for any content.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::io::{self, BufRead};

/// Passes each certificate of a PEM file to `add`, and skips the entries that cannot be decoded.
pub(super) fn read_each(
    mut bundle: impl BufRead,
    mut add: impl FnMut(CertificateDer<'static>),
) -> io::Result<()> {
    let mut text = Vec::new();
    loop {
        let length = text.len();
        let is_end = bundle.read_until(b'\n', &mut text)? == 0;
        // Decodes each entry separately: the library would merge an entry without an end line with
        // the next one.
        if is_end || text[length..].starts_with(b"-----BEGIN ") {
            if let Some(certificate) = decode(&text[..length]) {
                add(certificate);
            }
            text.drain(..length);
        }
        if is_end {
            return Ok(());
        }
    }
}

/// Decodes the certificate at the beginning of a PEM text. `None` if it is invalid.
fn decode(pem: &[u8]) -> Option<CertificateDer<'static>> {
    // The library accepts all other forms, for example with line breaks of Windows.
    decode_usual_form(pem).or_else(|| CertificateDer::from_pem_slice(pem).ok())
}

fn decode_usual_form(pem: &[u8]) -> Option<CertificateDer<'static>> {
    let text = str::from_utf8(pem).ok()?.strip_prefix("-----BEGIN CERTIFICATE-----\n")?;
    let (lines, _) = text.split_once("\n-----END CERTIFICATE-----")?;
    STANDARD.decode(lines.replace('\n', "")).ok().map(CertificateDer::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_testkit::tls::CertificateAuthority;

    #[test]
    fn both_decoders_return_the_same_certificate() {
        let pem = CertificateAuthority::new().pem().replace("\r\n", "\n");
        let expected = CertificateDer::from_pem_slice(pem.as_bytes()).expect("a certificate");
        assert_eq!(decode_usual_form(pem.as_bytes()), Some(expected.clone()));

        let other_form = pem.replace('\n', "\r\n");
        assert_eq!(decode_usual_form(other_form.as_bytes()), None);
        assert_eq!(decode(other_form.as_bytes()), Some(expected));
        assert_eq!(decode(pem.replace("END", "BEGIN").as_bytes()), None);
    }
}
