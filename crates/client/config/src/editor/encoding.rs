//! Decodes a file so that it can be saved again byte for byte, also if its comments are in an
//! unknown code page.

use dynflare_core::encoding::decode_text;

/// A byte that is not UTF-8 becomes the character with this offset, which is for private use
/// (Unicode 16.0 §23.5).
const BYTE_OFFSET: u32 = 0x10_fe00;

/// The encoding of a file.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum FileEncoding {
    /// UTF-8, or a code page in comments.
    #[default]
    Plain,
    /// The same with a byte-order mark.
    Marked,
    /// UTF-16, with the function for its byte order.
    Utf16(fn(u16) -> [u8; 2]),
}

impl FileEncoding {
    pub(super) fn decode(bytes: &[u8]) -> (String, Self) {
        let (bytes, encoding) = match bytes {
            [0xff, 0xfe, ..] => return (decode_text(bytes), Self::Utf16(u16::to_le_bytes)),
            [0xfe, 0xff, ..] => return (decode_text(bytes), Self::Utf16(u16::to_be_bytes)),
            [0xef, 0xbb, 0xbf, rest @ ..] => (rest, Self::Marked),
            _ => (bytes, Self::Plain),
        };

        let mut text = String::new();
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            for byte in chunk.invalid() {
                text.extend(char::from_u32(BYTE_OFFSET + u32::from(*byte)));
            }
        }
        (text, encoding)
    }

    pub(super) fn encode(self, text: &str) -> Vec<u8> {
        let mut bytes = match self {
            Self::Utf16(to_bytes) => {
                return format!("\u{feff}{text}").encode_utf16().flat_map(to_bytes).collect();
            }
            Self::Marked => "\u{feff}".into(),
            Self::Plain => Vec::new(),
        };

        for character in text.chars() {
            match u8::try_from(u32::from(character).wrapping_sub(BYTE_OFFSET)) {
                Ok(byte @ 0x80..) => bytes.push(byte),
                _ => bytes.extend(character.encode_utf8(&mut [0; 4]).bytes()),
            }
        }
        bytes
    }
}
