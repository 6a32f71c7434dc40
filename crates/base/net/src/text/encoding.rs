//! Encodes and decodes text for files, URLs, forms and JSON, and bytes as hexadecimal digits.

use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, PAD, URL_SAFE_NO_PAD};
use domain::utils::base16;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// Keys that people have typed themselves may have bits left over, which BIND accepts, too.
const BASE64: GeneralPurpose =
    GeneralPurpose::new(&base64::alphabet::STANDARD, PAD.with_decode_allow_trailing_bits(true));

/// All characters except the unreserved ones (RFC 3986 §2.3).
pub const RESERVED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Stands for a character that [`decode_text`] could not read.
pub const UNREADABLE: char = char::REPLACEMENT_CHARACTER;

/// Decodes a text file in UTF-8, or in UTF-16 with a byte-order mark. The mark is removed.
///
/// Nothing identifies a code page such as Windows-1252, so its characters become [`UNREADABLE`].
/// That does not matter in a comment, and only the caller knows what a comment is.
pub fn decode_text(bytes: &[u8]) -> String {
    let (text, ..) = encoding_rs::UTF_8.decode(bytes);
    text.into_owned()
}

/// Percent-encodes a segment of a path, or a key or value of a query.
pub fn percent(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Decodes `%XX`. A `%` without two hexadecimal digits stays unchanged.
pub fn from_percent(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// Decodes one key or value of a form: `%XX` and `+` (WHATWG URL,
/// "application/x-www-form-urlencoded").
pub fn from_form(text: &str) -> String {
    from_percent(&text.replace('+', " "))
}

/// Escapes text for a JSON string, without the quotes around it.
pub fn json(text: &str) -> String {
    let quoted = serde_json::Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

/// Whether a text consists of one or more decimal digits. Unlike a parsed number, it has no sign.
pub fn is_decimal(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Encodes bytes as lower-case hexadecimal digits.
pub fn hex(octets: &[u8]) -> String {
    base16::encode_string(octets).to_ascii_lowercase()
}

/// Decodes exactly `COUNT` bytes from hexadecimal digits.
pub fn from_hex<const COUNT: usize>(digits: &str) -> Option<[u8; COUNT]> {
    base16::decode_vec(digits).ok()?.try_into().ok()
}

/// Encodes bytes as Base64 with padding (RFC 4648 §4).
pub fn to_base64(octets: impl AsRef<[u8]>) -> String {
    BASE64.encode(octets)
}

/// The same for URLs, without padding (RFC 4648 §5).
pub fn to_base64_url(octets: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(octets)
}

/// Decodes Base64 with padding. `None` if the text is invalid.
pub fn from_base64(text: &str) -> Option<Vec<u8>> {
    BASE64.decode(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decodes_utf8_and_utf16_without_their_byte_order_marks() {
        let text = "# Büro 🏠\r\n";
        let utf16 =
            |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<u8>>();
        for (mark, bytes) in [
            (&b""[..], text.as_bytes().to_vec()),
            (b"\xef\xbb\xbf", text.as_bytes().to_vec()),
            (b"\xff\xfe", utf16(u16::to_le_bytes)),
            (b"\xfe\xff", utf16(u16::to_be_bytes)),
        ] {
            assert_eq!(decode_text(&[mark, &bytes].concat()), text, "{mark:x?}");
        }
    }

    #[test]
    fn marks_only_the_characters_that_cannot_be_read() {
        assert_eq!(decode_text(b"a = 1 # B\xfcro\nb"), "a = 1 # B\u{fffd}ro\nb");
        assert_eq!(decode_text(b"\xff\xfea\0\0\xd8b\0c"), "a\u{fffd}b\u{fffd}");
    }

    #[test]
    fn reserved_characters_are_encoded_and_form_values_are_decoded() {
        assert_eq!(percent("*.a/b c-._~ü"), "%2A.a%2Fb%20c-._~%C3%BC");
        assert_eq!(from_form("a+b%2Bc%20=%"), "a b+c =%");
    }

    #[test]
    fn json_strings_are_escaped_without_quotes() {
        assert_eq!(json("a \"b\"\n"), "a \\\"b\\\"\\n");
    }

    #[test]
    fn hexadecimal_digits_are_written_in_lower_case_and_read_in_any_case() {
        assert_eq!(hex(&[0, 0xab, 0xff]), "00abff");
        assert_eq!(from_hex("00aBFf"), Some([0, 0xab, 0xff]));
        for digits in ["00abf", "00ab", "00abff00", "00abfg", "+0abff"] {
            assert_eq!(from_hex::<3>(digits), None, "{digits}");
        }
    }
}
