//! Parses `inadyn.conf` into global settings and sections. The syntax is that of libConfuse, in
//! which `${NAME}` is an environment variable, except in single quotes.

use crate::error::{ImportError, check_readable};
use crate::place::ImportPlace;
use crate::tree::{NamedScalar, Node, NodeEntry, NodeValue};
use crate::value::DraftValue;
use std::iter::Peekable;
use std::str::Chars;

/// A token of the file.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Token {
    Word(DraftValue),
    Sign(char),
}

/// A section such as `provider no-ip.com:1 { … }`: its kind with its name, and its settings.
type Section = (NamedScalar, Vec<NodeEntry>);

/// Splits a text that begins at `start` into tokens.
pub(super) fn tokens(
    text: &str,
    start: ImportPlace,
) -> Result<Vec<(Token, ImportPlace)>, ImportError> {
    let mut lexer = Lexer { characters: text.chars().peekable(), place: start };
    let mut tokens = Vec::new();
    while let Some(c) = lexer.characters.next() {
        let place = lexer.place;
        let next = lexer.characters.peek().copied();
        match (c, next) {
            ('\n', _) => lexer.place.line += 1,
            _ if c.is_whitespace() => {}
            ('#', _) | ('/', Some('/')) => lexer.skip_line_comment(),
            ('/', Some('*')) => lexer.skip_block_comment()?,
            ('{' | '}' | '=' | ',' | '(' | ')', _) => tokens.push((Token::Sign(c), place)),
            ('"' | '\'', _) => tokens.push((Token::Word(lexer.read_quoted(c)?), place)),
            _ => tokens.push((Token::Word(lexer.read_unquoted(c)?), place)),
        }
    }
    Ok(tokens)
}

/// The rest of a text. Each method continues after the first character of what it reads.
struct Lexer<'t> {
    characters: Peekable<Chars<'t>>,
    place: ImportPlace,
}

impl Lexer<'_> {
    fn skip_line_comment(&mut self) {
        while self.characters.next_if(|c| *c != '\n').is_some() {}
    }

    fn skip_block_comment(&mut self) -> Result<(), ImportError> {
        let start = self.place;
        let mut previous = ' ';
        for c in self.characters.by_ref() {
            if previous == '*' && c == '/' {
                return Ok(());
            }
            self.place.line += usize::from(c == '\n');
            previous = c;
        }
        Err(ImportError::at(start, "a comment is not closed"))
    }

    fn read_quoted(&mut self, quote: char) -> Result<DraftValue, ImportError> {
        let start = self.place;
        let mut next = || {
            self.characters
                .next()
                .ok_or_else(|| ImportError::at(start, "a closing quote is missing"))
        };

        let mut word = String::new();
        loop {
            match next()? {
                c if c == quote => break,
                '\\' => match next()? {
                    '\n' => self.place.line += 1,
                    c if quote == '"' || c == quote || c == '\\' => word.push(c),
                    c => word.extend(['\\', c]),
                },
                c => {
                    self.place.line += usize::from(c == '\n');
                    word.push(c);
                }
            }
        }

        check_readable(&word, start)?;
        Ok(if quote == '"' { with_variables(&word) } else { DraftValue::Literal(word) })
    }

    fn read_unquoted(&mut self, first: char) -> Result<DraftValue, ImportError> {
        let mut word = String::from(first);
        if first == '$' && self.characters.peek() == Some(&'{') {
            word.extend(self.characters.by_ref().take_while(|c| *c != '}'));
            word.push('}');
        }

        let is_part = |c: &char| !c.is_whitespace() && !"{}=,()#\"'".contains(*c);
        while let Some(c) = self.characters.next_if(is_part) {
            word.push(c);
        }

        check_readable(&word, self.place)?;
        Ok(with_variables(&word))
    }
}

/// The value of a word in which `${NAME}` is a variable.
fn with_variables(word: &str) -> DraftValue {
    DraftValue::of_template(word, "${", "}")
}

/// Parses the global settings and the sections.
pub(super) fn parse(
    tokens: &[(Token, ImportPlace)],
) -> Result<(Vec<NodeEntry>, Vec<Section>), ImportError> {
    let mut parser = Parser { rest: tokens };
    let mut globals = Vec::new();
    let mut sections = Vec::new();
    let mut open_section: Option<Section> = None;

    while let Some(&(_, place)) = parser.rest.first() {
        if open_section.is_some() && parser.skip_sign('}') {
            sections.extend(open_section.take());
            continue;
        }

        let error = |message: String| ImportError::at(place, message);
        let Some(key) = parser.take_text() else {
            return Err(error("expected the name of a setting".to_owned()));
        };
        let key = key.to_lowercase();

        if let Some(node) = parser.read_value(&key, place).map_err(error)? {
            let entries = open_section.as_mut().map_or(&mut globals, |(_, entries)| entries);
            entries.push(NodeEntry { key, place, node });
        } else if matches!(key.as_str(), "provider" | "custom") && open_section.is_none() {
            let name = parser.read_section_name(&key).map_err(error)?;
            open_section = Some((NamedScalar::new(&key, place, &name), Vec::new()));
        } else {
            return Err(error("expected NAME = VALUE or a section".to_owned()));
        }
    }

    if let Some((title, _)) = open_section {
        let message = format!("the section `{}` is not closed", title.key);
        return Err(ImportError::at(title.place, message));
    }
    Ok((globals, sections))
}

/// The tokens that have not been read yet. The errors of its methods are messages.
struct Parser<'t> {
    rest: &'t [(Token, ImportPlace)],
}

impl Parser<'_> {
    /// Whether this sign follows after `offset` other tokens.
    fn has_sign(&self, offset: usize, sign: char) -> bool {
        self.rest.get(offset).is_some_and(|(token, _)| *token == Token::Sign(sign))
    }

    /// Skips the next token if it is this sign, and returns whether it is.
    fn skip_sign(&mut self, sign: char) -> bool {
        let is_next = self.has_sign(0, sign);
        if is_next {
            self.rest = &self.rest[1..];
        }
        is_next
    }

    fn take_word(&mut self) -> Option<Node> {
        let [(Token::Word(word), place), rest @ ..] = self.rest else { return None };
        self.rest = rest;
        Some(Node { place: *place, value: word.clone().into() })
    }

    /// Takes a word that does not depend on a variable.
    fn take_text(&mut self) -> Option<String> {
        self.take_word()?.scalar()
    }

    /// Reads `= { A, B }`, `= VALUE` or `(VALUE)` after a key. `None` if something else follows.
    fn read_value(&mut self, key: &str, place: ImportPlace) -> Result<Option<Node>, String> {
        if !self.skip_sign('=') {
            return Ok(self.take_argument());
        }
        if self.skip_sign('{') {
            return Ok(Some(Node { place, value: NodeValue::List(self.read_list(key)?) }));
        }

        let word = self.take_word();
        // A word on a later line that begins another setting or section is not the value.
        let begins_other = self.has_sign(0, '=') || self.has_sign(1, '{');
        match word {
            Some(node) if node.place == place || !begins_other => Ok(Some(node)),
            _ => Err(format!("`{key}` has no value")),
        }
    }

    /// Takes `(VALUE)`, if that follows.
    fn take_argument(&mut self) -> Option<Node> {
        let [(Token::Sign('('), _), (Token::Word(word), place), (Token::Sign(')'), _), rest @ ..] =
            self.rest
        else {
            return None;
        };
        self.rest = rest;
        Some(Node { place: *place, value: word.clone().into() })
    }

    /// Reads the items of a list, and its closing brace.
    fn read_list(&mut self, key: &str) -> Result<Vec<Node>, String> {
        let mut items = Vec::new();
        while !self.skip_sign('}') {
            if self.skip_sign(',') {
                continue;
            }
            let item =
                self.take_word().ok_or_else(|| format!("the list of `{key}` is not closed"))?;
            items.push(item);
        }
        Ok(items)
    }

    /// Reads `NAME {` after the kind of a section.
    fn read_section_name(&mut self, key: &str) -> Result<String, String> {
        let name = self.take_text().ok_or_else(|| format!("`{key}` has no name"))?;
        if !self.skip_sign('{') {
            return Err(format!("expected `{{` after the name of the section `{key}`"));
        }
        Ok(name)
    }
}
