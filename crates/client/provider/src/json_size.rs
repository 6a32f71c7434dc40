//! Limits the number of JSON values in a response. The limit on its bytes is not enough: 20 MiB of
//! tiny objects need more than 1 GB of memory once they are parsed.

use dynflare_core::fault::Fault;
use dynflare_net::RequestEffect;

/// Fails if the body of a response must not be parsed.
pub(crate) fn check(body: &[u8], max_values: usize, effect: RequestEffect) -> Result<(), Fault> {
    if body.len() <= max_values || count_values(body) <= max_values {
        return Ok(());
    }
    let description = format!("the response has more than {max_values} JSON values");
    Err(Fault::new(effect.unclear_class(), description))
}

/// Counts the commas and opening brackets outside of strings. Each nested value follows one.
fn count_values(json: &[u8]) -> usize {
    let mut count = 0;
    let mut is_in_string = false;
    let mut bytes = json.iter();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_string = !is_in_string,
            b',' | b'[' | b'{' if !is_in_string => count += 1,
            _ => {}
        }
    }
    count
}

#[cfg(test)]
mod tests {
    #[test]
    fn punctuation_in_strings_is_not_counted() {
        assert_eq!(super::count_values(br#"[{"a": "\",[{\\"}, 1]"#), 3);
    }
}
