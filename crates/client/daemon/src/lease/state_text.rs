//! The shared state as text for the lease: in the format of the state file, and compressed if it is
//! long.

use dynflare_core::saved_state::SavedState;
use dynflare_engine::state_file::{self, StateFileParseError};
use dynflare_net::text::encoding::{from_base64, to_base64};
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;

/// Up to this size in bytes, the state stays readable for users.
const MAX_PLAIN_SIZE: usize = 10_000;

/// The maximum size in bytes after decompression. A state that fits into a lease is much smaller.
const MAX_SIZE: usize = 64 * 1024 * 1024;

/// A good compromise between size and time.
const COMPRESSION_LEVEL: u8 = 6;

/// Creates the text.
pub(super) fn encode(state: &SavedState) -> String {
    let text = state_file::to_text(state);
    if text.len() <= MAX_PLAIN_SIZE {
        return text;
    }
    to_base64(compress_to_vec(text.as_bytes(), COMPRESSION_LEVEL))
}

/// Reads the text.
pub(super) fn decode(text: &str) -> Result<SavedState, StateFileParseError> {
    if text.starts_with('{') {
        return state_file::from_text(text);
    }
    let invalid = |reason: &str| StateFileParseError::Value(reason.to_owned());
    let compressed: Vec<u8> =
        from_base64(text).ok_or_else(|| invalid("it is neither JSON nor base64"))?;
    let text = decompress_to_vec_with_limit(&compressed, MAX_SIZE)
        .map_err(|_| invalid("it cannot be decompressed"))?;
    state_file::from_text(&String::from_utf8(text).map_err(|_| invalid("it is not UTF-8"))?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::KnownValues;
    use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};

    /// A state with this many records, whose names have little in common.
    fn state(count: u64) -> SavedState {
        let mut state = SavedState::default();
        for number in 0..count {
            let label = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            let name = DomainName::parse(&format!("{label:x}.example.org")).expect("a name");
            let key = AccountRrSetKey {
                account: "cloudflare".into(),
                key: RrSetKey { name, rtype: RecordType::A },
            };
            let address = vec!["203.0.113.7".to_owned()];
            state.note_known(
                &key,
                &KnownValues::new(address.clone(), address),
                Timestamp::from_secs(1_700_000_000 + number),
            );
        }
        state
    }

    #[test]
    fn a_state_of_any_size_is_read_as_it_was_written() {
        for count in [0, 1, 10, 1_000] {
            let state = state(count);
            assert_eq!(decode(&encode(&state)).expect("valid"), state, "{count} records");
        }
        assert!(encode(&state(10)).starts_with('{'), "users can read a short one");
    }

    #[test]
    fn a_lease_is_enough_for_thousands_of_records() {
        let size = encode(&state(6_000)).len();
        assert!(size < super::super::shared::MAX_SIZE, "{size} bytes");
    }

    #[test]
    fn damaged_text_is_reported() {
        let text = encode(&state(1_000));
        for (text, expected) in [
            ("?", "neither JSON nor base64"),
            (&text[..text.len() / 8 * 4], "cannot be decompressed"),
            ("{}", "missing field"),
        ] {
            let error = decode(text).expect_err(text).to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
