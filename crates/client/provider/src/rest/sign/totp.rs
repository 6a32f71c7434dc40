//! Time-based one-time passwords (RFC 6238) with six digits and SHA-1, each valid for 30 seconds.

use dynflare_core::Timestamp;
use ring::hmac;
use std::time::Duration;

/// How long a password is valid.
const PERIOD: Duration = Duration::from_secs(30);

/// The time until the next password.
pub(in crate::rest) fn time_left(now: Timestamp) -> Duration {
    let period = PERIOD.as_secs();
    Duration::from_secs(period - now.as_secs() % period)
}

/// The password at this time; `None` if the key is not valid Base32 (RFC 4648 §6).
pub(in crate::rest) fn code(key: &str, now: Timestamp) -> Option<String> {
    let key = decode_base32(key)?;
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &key);
    let tag = hmac::sign(&key, &(now.as_secs() / PERIOD.as_secs()).to_be_bytes());
    let tag = tag.as_ref();

    // The last four bits are the offset of the number (RFC 4226 §5.3).
    let at = usize::from(tag.last()? & 0xf);
    let number = u32::from_be_bytes(tag.get(at..at + 4)?.try_into().ok()?) & 0x7fff_ffff;
    Some(format!("{:06}", number % 1_000_000))
}

fn decode_base32(text: &str) -> Option<Vec<u8>> {
    let mut octets = Vec::new();
    let mut bits = 0_u32;
    let mut bit_count = 0;

    for letter in text.bytes().filter(|letter| !b" -=".contains(letter)) {
        let digit = match letter.to_ascii_uppercase() {
            letter @ b'A'..=b'Z' => letter - b'A',
            digit @ b'2'..=b'7' => digit - b'2' + 26,
            _ => return None,
        };
        bits = bits << 5 | u32::from(digit);
        bit_count += 5;
        if bit_count >= 8 {
            bit_count -= 8;
            octets.push(u8::try_from(bits >> bit_count & 0xff).ok()?);
        }
    }
    if octets.is_empty() { None } else { Some(octets) }
}

#[cfg(test)]
mod tests {
    use super::code;
    use dynflare_core::Timestamp;

    #[test]
    fn matches_the_codes_in_rfc_6238() {
        // Appendix B, the last six of its eight digits; the key is "12345678901234567890".
        let key = "GEZD GNBV GY3T QOJQ GEZD GNBV GY3T QOJQ";
        for (now, expected) in [
            (59, "287082"),
            (1_111_111_109, "081804"),
            (1_111_111_111, "050471"),
            (1_234_567_890, "005924"),
            (2_000_000_000, "279037"),
            (20_000_000_000, "353130"),
        ] {
            assert_eq!(code(key, Timestamp::from_secs(now)).as_deref(), Some(expected));
        }
        assert_eq!(code("no base32!", Timestamp::EPOCH), None);
        assert_eq!(code("", Timestamp::EPOCH), None);
    }
}
