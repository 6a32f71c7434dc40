//! Decodes the keys that a terminal sends without processing them (ECMA-48, and xterm's control
//! sequences).

use std::io::{self, BufRead, Read};

/// A key, by its effect. Control keys have the same effects as in a shell (readline(3)).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Key {
    Character(char),
    Left,
    Right,
    Up,
    Down,
    PageUp,
    PageDown,
    /// Home or Ctrl-A.
    LineStart,
    /// End or Ctrl-E.
    LineEnd,
    Backspace,
    Delete,
    /// Ctrl-W.
    DeleteWord,
    /// Ctrl-U.
    DeleteBefore,
    /// Ctrl-K.
    DeleteAfter,
    Enter,
    /// Ctrl-C.
    Cancel,
    /// Ctrl-D.
    EndOfInput,
    /// A key without effect.
    Other,
}

/// Reads the next key. `None` is the end of the input.
pub(super) fn read_key(input: &mut impl BufRead) -> io::Result<Option<Key>> {
    let Some(byte) = read_byte(input)? else { return Ok(None) };
    Ok(Some(match byte {
        1 => Key::LineStart,
        2 => Key::Left,
        3 => Key::Cancel,
        4 => Key::EndOfInput,
        5 => Key::LineEnd,
        6 => Key::Right,
        8 | 0x7f => Key::Backspace,
        b'\n' | b'\r' => Key::Enter,
        11 => Key::DeleteAfter,
        14 => Key::Down,
        16 => Key::Up,
        21 => Key::DeleteBefore,
        23 => Key::DeleteWord,
        0x1b => return read_sequence(input),
        ..0x20 => Key::Other,
        _ => read_character(byte, input)?,
    }))
}

pub(super) fn read_byte(input: &mut impl BufRead) -> io::Result<Option<u8>> {
    let mut byte = [0_u8];
    Ok((input.read(&mut byte)? > 0).then_some(byte[0]))
}

/// Reads the rest of a UTF-8 character.
fn read_character(first: u8, input: &mut impl BufRead) -> io::Result<Key> {
    let length = match first {
        ..0x80 => 1,
        0xc0..0xe0 => 2,
        0xe0..0xf0 => 3,
        0xf0.. => 4,
        _ => return Ok(Key::Other),
    };

    let mut bytes = vec![first];
    input.take(length - 1).read_to_end(&mut bytes)?;
    let character = str::from_utf8(&bytes).ok().and_then(|text| text.chars().next());
    Ok(character.map_or(Key::Other, Key::Character))
}

/// Reads the rest of a control sequence. If the key was Escape itself, it has no effect, and this
/// is the next key.
fn read_sequence(input: &mut impl BufRead) -> io::Result<Option<Key>> {
    if !matches!(input.fill_buf()?.first(), Some(b'[' | b'O')) {
        return read_key(input);
    }
    input.consume(1);

    let mut parameter = String::new();
    loop {
        let Some(byte) = read_byte(input)? else { return Ok(None) };
        match byte {
            0x20..=0x3f => parameter.push(byte.into()),
            _ => return Ok(Some(sequence_key(&parameter, byte))),
        }
    }
}

/// The key that a control sequence stands for.
fn sequence_key(parameter: &str, final_byte: u8) -> Key {
    match final_byte {
        b'A' => Key::Up,
        b'B' => Key::Down,
        b'C' => Key::Right,
        b'D' => Key::Left,
        b'F' => Key::LineEnd,
        b'H' => Key::LineStart,
        b'~' => match parameter.split(';').next() {
            Some("1" | "7") => Key::LineStart,
            Some("3") => Key::Delete,
            Some("4" | "8") => Key::LineEnd,
            Some("5") => Key::PageUp,
            Some("6") => Key::PageDown,
            _ => Key::Other,
        },
        _ => Key::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(input: &[u8]) -> Vec<Key> {
        let mut input = io::Cursor::new(input);
        std::iter::from_fn(|| read_key(&mut input).expect("a cursor has no errors")).collect()
    }

    #[test]
    fn decodes_keys_of_common_terminals() {
        use Key::{Character, Delete, Down, Enter, Left, LineEnd, LineStart, Other, Right, Up};
        assert_eq!(
            keys("aü€😀\r".as_bytes()),
            [Character('a'), Character('ü'), Character('€'), Character('😀'), Enter]
        );
        assert_eq!(keys(b"\x1b[A\x1bOB\x1b[1;5C\x1b[D"), [Up, Down, Right, Left]);
        assert_eq!(
            keys(b"\x1b[H\x1bOF\x1b[1~\x1b[4~\x1b[3~\x1b[15~"),
            [LineStart, LineEnd, LineStart, LineEnd, Delete, Other]
        );
    }

    #[test]
    fn escape_does_not_swallow_the_next_key_and_invalid_input_has_no_effect() {
        assert_eq!(keys(b"\x1bx"), [Key::Character('x')]);
        assert_eq!(keys(b"\x1b\x03"), [Key::Cancel]);
        assert_eq!(keys(b"\x80\xffabc!"), [Key::Other, Key::Other, Key::Character('!')]);
        assert_eq!(keys(b"\x1b["), []);
    }
}
