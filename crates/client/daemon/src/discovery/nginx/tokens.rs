//! Splits a configuration file into words and punctuation, as nginx does.
//!
//! It works on bytes, because comments can have any encoding. Quotes, `#` and `}` are only special
//! at the start of a word.

/// A part of the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NginxToken<'t> {
    /// A word without its quotes. Backslashes stay, because no hostname has any.
    Word(&'t [u8]),
    /// `;`
    DirectiveEnd,
    /// `{`
    BlockStart,
    /// `}`
    BlockEnd,
}

/// Why a file is not complete. A program may be writing it at this moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum NginxSyntaxError {
    #[error("a quote is not closed")]
    OpenQuote,
    #[error("a block lacks its `}}`")]
    OpenBlock,
    #[error("a directive lacks its `;`")]
    OpenDirective,
    #[error("a `}}` closes no block")]
    UnexpectedBlockEnd,
}

/// The rest of a file.
pub(super) struct Tokenizer<'t>(&'t [u8]);

impl<'t> Tokenizer<'t> {
    pub(super) fn new(text: &'t [u8]) -> Self {
        Self(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text))
    }

    /// The next token. `None` at the end of the file.
    pub(super) fn next_token(&mut self) -> Result<Option<NginxToken<'t>>, NginxSyntaxError> {
        loop {
            self.0 = self.0.trim_ascii_start();
            let punctuation = match self.0 {
                [] => return Ok(None),
                [b'#', ..] => {
                    self.skip_past(b"\n");
                    continue;
                }
                [b';', ..] => NginxToken::DirectiveEnd,
                [b'{', ..] => NginxToken::BlockStart,
                [b'}', ..] => NginxToken::BlockEnd,
                [b'"' | b'\'', ..] => return Ok(Some(NginxToken::Word(self.take_quoted()?))),
                _ => return Ok(Some(NginxToken::Word(self.take_word()))),
            };
            self.take(1);
            return Ok(Some(punctuation));
        }
    }

    /// Skips Lua code up to the `}` that ends its block. There, `#` is an operator, and strings and
    /// comments can contain braces.
    pub(super) fn skip_lua_block(&mut self) -> Result<(), NginxSyntaxError> {
        let mut depth = 1_usize;
        while depth > 0 {
            match self.0 {
                [] => return Err(NginxSyntaxError::OpenBlock),
                [b'[', b'[', ..] | [b'-', b'-', b'[', b'[', ..] => self.skip_past(b"]]"),
                [b'[', b'=', b'[', ..] => self.skip_past(b"]=]"),
                [b'-', b'-', ..] => self.skip_past(b"\n"),
                [b'"' | b'\'', ..] => {
                    self.take_quoted()?;
                }
                [byte, ..] => {
                    depth = depth + usize::from(*byte == b'{') - usize::from(*byte == b'}');
                    self.take(1);
                }
            }
        }
        Ok(())
    }

    fn take_word(&mut self) -> &'t [u8] {
        let mut length = 0;
        while let Some(rest) = self.0.get(length..) {
            match rest {
                // The brace of `${name}` opens no block.
                [b'\\', ..] | [b'$', b'{', ..] => length += 2,
                [] | [b';' | b'{', ..] => break,
                [byte, ..] if byte.is_ascii_whitespace() => break,
                _ => length += 1,
            }
        }
        self.take(length)
    }

    fn take_quoted(&mut self) -> Result<&'t [u8], NginxSyntaxError> {
        let quote = self.take(1).first().copied();
        let mut length = 0;
        loop {
            match self.0.get(length).copied() {
                None => return Err(NginxSyntaxError::OpenQuote),
                Some(b'\\') => length += 2,
                byte if byte == quote => break,
                Some(_) => length += 1,
            }
        }

        let word = self.take(length);
        self.take(1);
        Ok(word)
    }

    /// Skips everything up to the end of `marker`, or to the end of the file.
    fn skip_past(&mut self, marker: &[u8]) {
        let start = self.0.windows(marker.len()).position(|window| window == marker);
        self.take(start.map_or(self.0.len(), |start| start + marker.len()));
    }

    fn take(&mut self, length: usize) -> &'t [u8] {
        let (taken, rest) = self.0.split_at(length.min(self.0.len()));
        self.0 = rest;
        taken
    }
}
