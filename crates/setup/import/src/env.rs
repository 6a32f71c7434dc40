//! Reads files with variables: lines of the form `NAME=value`.

use crate::error::{ImportError, check_readable};
use crate::finding::{ImportFinding, ImportRemark};
use crate::place::ImportPlace;
use crate::substitution::{KnownVariables, escaped, value_of_expanded};
use crate::tree::NodeEntry;
use crate::value::{DraftValue, is_name};

/// The rules for a file with variables. They depend on the program that reads it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EnvFileSyntax {
    /// Quotes, comments after values, variables in values, and `NAME: value`
    /// (<https://docs.docker.com/reference/compose-file/services/#env_file-format>).
    Compose,
    /// `--env-file` of Docker and Podman: the value is the rest of the line.
    Raw,
    /// `EnvironmentFile=` of a service: quotes and continued lines, but no variables
    /// (systemd.exec(5)).
    Systemd,
    /// Any of these, or a shell. An unknown `$NAME` inside a value is more likely a part of a
    /// password.
    Unknown,
}

/// The contents of a file with variables.
#[derive(Default)]
pub(crate) struct EnvFile {
    pub(crate) variables: Vec<NodeEntry>,
    /// The lines that are not understood, or only in part.
    pub(crate) invalid_lines: Vec<ImportPlace>,
}

impl EnvFile {
    /// The findings about its invalid lines.
    pub(crate) fn remarks(&self) -> Vec<ImportFinding> {
        let remark = |place: &ImportPlace| {
            ImportRemark::Unknown.finding("variable", *place, "expected NAME=value")
        };
        self.invalid_lines.iter().filter_map(remark).collect()
    }
}

/// Whether a name without a value is that of a variable. Another word could be a part of a secret.
pub(crate) fn is_usual_name(text: &str) -> bool {
    is_name(text) && !text.contains(char::is_lowercase)
}

/// Reads a file that begins at `start`, and adds its variables to `known`.
pub(crate) fn parse(
    text: &str,
    start: ImportPlace,
    syntax: EnvFileSyntax,
    known: &mut KnownVariables,
) -> Result<EnvFile, ImportError> {
    let mut file = EnvFile::default();
    let mut lines = text.lines().zip(start.onwards());
    while let Some((text, place)) = lines.next() {
        let text = text.trim();
        if text.is_empty() || text.starts_with(['#', ';']) {
            continue;
        }

        let text = without_keyword(text, syntax);
        let is_separator = |c: char| c == '=' || (c == ':' && syntax == EnvFileSyntax::Compose);
        let (key, written) = match text.split_once(is_separator) {
            Some((key, value)) if is_key(key.trim()) => {
                let mut next_lines = lines.by_ref().map(|(text, _)| text);
                let Some((value, rest)) = read_value(value, syntax, &mut next_lines) else {
                    return Err(ImportError::at(place, "a closing quote is missing"));
                };
                if !rest.is_empty() && !rest.trim_start().starts_with('#') {
                    file.invalid_lines.push(place);
                }
                (key.trim(), value)
            }
            // A name alone passes on the variable with this name.
            None if is_usual_name(text) => (text, format!("${text}")),
            None if is_key(text) && syntax == EnvFileSyntax::Compose => continue,
            _ => {
                file.invalid_lines.push(place);
                continue;
            }
        };

        let expanded = expand_value(&written, syntax, known);
        check_readable(&expanded, place)?;
        file.variables.push(NodeEntry::new(key, place, value_of_expanded(&expanded)));
        known.insert(key, expanded);
    }
    Ok(file)
}

/// A line without `export` or `set` in front of it, if the syntax has these keywords.
fn without_keyword(line: &str, syntax: EnvFileSyntax) -> &str {
    let Some(rest) = line.strip_prefix("export ").or_else(|| line.strip_prefix("set ")) else {
        return line;
    };
    if !matches!(syntax, EnvFileSyntax::Compose | EnvFileSyntax::Unknown) {
        return line;
    }
    // The Windows command prompt has quotes around the whole assignment.
    rest.strip_prefix('"').and_then(|quoted| quoted.strip_suffix('"')).unwrap_or(rest)
}

fn is_key(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "_.-[]".contains(c))
}

/// Replaces the variables in a value, unless its dollar signs are more likely part of a password.
fn expand_value(written: &str, syntax: EnvFileSyntax, known: &KnownVariables) -> String {
    let expanded = known.expand(written);
    let may_be_password =
        syntax == EnvFileSyntax::Unknown && !written.contains("${") && !written.contains("$(");
    if may_be_password && matches!(value_of_expanded(&expanded), DraftValue::Absent(_)) {
        return escaped(&written.replace("$$", "$"));
    }
    expanded
}

/// Reads a value, with `$$` for a dollar sign that begins no variable. Quotes can span several
/// lines, which is common for notification URLs. Returns it with the text after the closing quote,
/// or `None` if that is missing.
fn read_value<'t>(
    text: &'t str,
    syntax: EnvFileSyntax,
    lines: &mut impl Iterator<Item = &'t str>,
) -> Option<(String, &'t str)> {
    let mut line = text.trim();
    let quote = line.chars().next().filter(|c| matches!(c, '"' | '\''));
    let is_systemd = syntax == EnvFileSyntax::Systemd;
    match (syntax, quote) {
        (EnvFileSyntax::Raw, _) => return Some((escaped(line), "")),
        (EnvFileSyntax::Compose | EnvFileSyntax::Unknown, None) => {
            return line.split(" #").next().map(|value| (value.trim_end().to_owned(), ""));
        }
        (_, Some(_)) => line = &line[1..],
        (EnvFileSyntax::Systemd, None) => {}
    }

    let mut value = String::new();
    loop {
        let mut characters = line.chars();
        let mut is_continued = false;
        while let Some(c) = characters.next() {
            match c {
                c if Some(c) == quote => return Some((value, characters.as_str().trim_end())),
                '$' if is_systemd || quote == Some('\'') => value.push_str("$$"),
                '\\' if quote == Some('\'') => {
                    let escapes_quote =
                        syntax == EnvFileSyntax::Compose && characters.as_str().starts_with('\'');
                    if escapes_quote {
                        characters.next();
                        value.push('\'');
                    } else {
                        value.push('\\');
                    }
                }
                '\\' => match characters.next() {
                    Some('n') if !is_systemd => value.push('\n'),
                    Some('t') if !is_systemd => value.push('\t'),
                    Some('$') => value.push_str("$$"),
                    Some(next) if quote.is_none() || matches!(next, '"' | '\\') => value.push(next),
                    Some(next) => value.extend([c, next]),
                    None => is_continued = true,
                },
                c => value.push(c),
            }
        }

        if quote.is_none() && !is_continued {
            return Some((value, ""));
        }
        if !is_continued {
            value.push('\n');
        }
        line = match lines.next() {
            Some(next) => next,
            None if quote.is_some() => return None,
            None => return Some((value, "")),
        };
    }
}
