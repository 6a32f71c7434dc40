//! Reads a secret from single keys, and decides where it ends.
//!
//! The rest of a pasted key must not answer the next question, which would show it. So a key of
//! several lines only ends when the paste does, even if its first or last lines are missing.

use super::{PromptError, editor, keys};
use dynflare_edit::config_keys::is_reference;
use dynflare_net::secret::Secret;
use dynflare_provider::registry::FieldLines;
use std::io::{self, BufRead, Write};

/// What the user sees if a paste stops before the end of a key.
const INCOMPLETE: &str = "\nthe key is not complete: paste the rest, or press Enter ";

/// Reads the answer. The terminal does not process the keys (termios(3), without `ICANON` and
/// `ISIG`). `is_continuing` tells whether more input follows at once.
pub(super) fn read<R: BufRead>(
    input: &mut R,
    lines: FieldLines,
    is_continuing: impl Fn(&mut R) -> io::Result<bool>,
    output: &mut impl Write,
) -> Result<Secret, PromptError> {
    let mut text: Vec<u8> = Vec::new();
    // The length of the text when a paste last stopped before the end of the key.
    let mut stopped_at = None;

    loop {
        match keys::read_byte(input)?.ok_or(PromptError::Cancelled)? {
            // Ctrl-C, or Ctrl-D on an empty line.
            3 => return Err(PromptError::Cancelled),
            4 if text.is_empty() => return Err(PromptError::Cancelled),
            4 => break,
            b'\n' | b'\r' if lines == FieldLines::One || is_short_form(&text) => break,
            b'\n' | b'\r' if is_continuing(input)? => text.push(b'\n'),
            b'\n' | b'\r' if !is_incomplete(&text) || stopped_at == Some(text.len()) => break,
            b'\n' | b'\r' => {
                if stopped_at.is_none() {
                    editor::print(output, INCOMPLETE);
                }
                text.push(b'\n');
                stopped_at = Some(text.len());
            }
            // Backspace.
            8 | 127 => remove_last_character(&mut text),
            // Ctrl-U.
            21 => text.clear(),
            other => text.push(other),
        }
    }

    let text =
        String::from_utf8(text).map_err(|_| io::Error::other("the input is not UTF-8 text"))?;
    Ok(Secret::new(text.trim_matches('\n')))
}

/// Removes all bytes of the last UTF-8 character.
fn remove_last_character(bytes: &mut Vec<u8>) {
    while let Some(byte) = bytes.pop() {
        let is_continuation = byte & 0xc0 == 0x80;
        if !is_continuation {
            break;
        }
    }
}

/// Whether this is a reference, or a TSIG key as `ALGORITHM:NAME:SECRET`. Both have one line.
fn is_short_form(text: &[u8]) -> bool {
    str::from_utf8(text).is_ok_and(|text| is_reference(text) || text.starts_with("hmac-"))
}

/// Whether a key has begun, but not ended: as PEM, as JSON, or as the output of `tsig-keygen`.
fn is_incomplete(text: &[u8]) -> bool {
    let text = String::from_utf8_lossy(text);
    let is_open = |begin: &str, end: &str| text.matches(begin).count() > text.matches(end).count();
    is_open("-----BEGIN ", "-----END ") || is_open("{", "}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In these inputs, this character stands for a pause.
    const PAUSE: u8 = b'|';

    const PEM: &str = "-----BEGIN PRIVATE KEY-----\nAAAA\nBBBB\n-----END PRIVATE KEY-----";

    /// The answer, the input that is left for the next question, and the output.
    fn ask(input: &str, lines: FieldLines) -> (Option<String>, String, String) {
        let is_continuing = |input: &mut &[u8]| match input.strip_prefix(&[PAUSE]) {
            Some(rest) => {
                *input = rest;
                Ok(false)
            }
            None => Ok(!input.is_empty()),
        };
        let (mut input, mut output) = (input.as_bytes(), Vec::new());
        let answer = read(&mut input, lines, is_continuing, &mut output);

        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        (answer.ok().map(|secret| secret.expose().to_owned()), text(input), text(&output))
    }

    #[test]
    fn edits_a_secret_like_a_line_of_the_terminal() {
        let of = |input: &str| ask(input, FieldLines::One).0;
        assert_eq!(of("token\nrest").as_deref(), Some("token"));
        assert_eq!(of("key {\nrest").as_deref(), Some("key {"));
        assert_eq!(of("tokem\x7fn\r").as_deref(), Some("token"));
        assert_eq!(of("kä\u{7f}ey\n").as_deref(), Some("key"));
        assert_eq!(of("wrong\x15right\n").as_deref(), Some("right"));
        assert_eq!(of("\x08\n").as_deref(), Some(""));
        assert_eq!(of("half\x04").as_deref(), Some("half"));
        for ended in ["half\x03\n", "\x04", "half"] {
            assert_eq!(of(ended), None);
        }
    }

    #[test]
    fn a_pasted_key_leaves_nothing_for_the_next_question() {
        let with_label = format!("{PEM}\nOCI_API_KEY");
        let keys = [
            PEM,
            &with_label,
            "BBBB\n-----END PRIVATE KEY-----",
            "{\n  \"credentials\": {\n    \"kid\": \"1\"\n  }\n}",
            "key \"home\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2VjcmV0\";\n};",
            "{\"kid\": \"1\"}",
            "",
        ];
        for key in keys {
            let input = format!("\n{key}\n\n|next").replace('\n', "\r");
            let expected = (Some(key.to_owned()), "next".to_owned(), String::new());
            assert_eq!(ask(&input, FieldLines::Several), expected);
        }
    }

    #[test]
    fn a_key_that_is_cut_off_waits_for_its_rest_or_for_enter() {
        let slow = format!("{PEM}\n").replace('\n', "\n|");
        let expected = (Some(PEM.to_owned()), String::new(), INCOMPLETE.to_owned());
        assert_eq!(ask(&slow, FieldLines::Several), expected);

        let (answer, rest, _) = ask("{\n\"a\": 1,\n|\n|next", FieldLines::Several);
        assert_eq!((answer.as_deref(), rest.as_str()), (Some("{\n\"a\": 1,"), "next"));
    }

    #[test]
    fn a_reference_and_a_short_key_end_with_their_line() {
        for key in ["file:/root/key.pem", "hmac-sha256:home:c2VjcmV0"] {
            let (answer, rest, _) = ask(&format!("{key}\nnext"), FieldLines::Several);
            assert_eq!((answer.as_deref(), rest.as_str()), (Some(key), "next"));
        }
    }
}
