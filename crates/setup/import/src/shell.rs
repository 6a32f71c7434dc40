//! Splits shell commands into words, and words into options.

use crate::place::ImportPlace;
use crate::tree::NamedScalar;

/// The words for the operators between commands. No file contains their first character.
pub(crate) const SEQUENCE: &str = "\0;";
pub(crate) const PIPE: &str = "\0|";
/// `&&` and `||`.
pub(crate) const CONDITION: &str = "\0?";

/// A word of a command.
#[derive(Clone)]
pub(crate) struct ShellWord {
    /// The word without its quotes. A dollar sign that the shell does not interpret is doubled, as
    /// in Docker Compose.
    pub(crate) text: String,
    /// Where it is.
    pub(crate) place: ImportPlace,
}

/// Splits a text into the words of each line. A backslash at the end of a line continues it; in
/// PowerShell that is a backtick, and in the Windows command prompt a caret.
pub(crate) fn lines(text: &str, start: ImportPlace) -> Vec<Vec<ShellWord>> {
    let mut commands = Vec::new();
    let mut words: Vec<ShellWord> = Vec::new();
    let mut word: Option<ShellWord> = None;
    let mut quote = None;
    let mut place = start;

    let mut characters = text.chars().peekable();
    while let Some(c) = characters.next() {
        let first_place = place;
        let append = |word: &mut Option<ShellWord>, text: &str| {
            let empty = || ShellWord { text: String::new(), place: first_place };
            word.get_or_insert_with(empty).text.push_str(text);
        };

        match (c, quote) {
            ('\\' | '`' | '^', None) if characters.peek() == Some(&'\n') => {
                characters.next();
                words.extend(word.take());
                place.line += 1;
            }
            // A single `&` is more often a part of a URL without quotes.
            (';' | '|' | '&', None) if c != '&' || characters.peek() == Some(&'&') => {
                let operator = match (c, characters.next_if_eq(&c)) {
                    (';', _) => SEQUENCE,
                    (_, None) => PIPE,
                    (_, Some(_)) => CONDITION,
                };
                words.extend(word.take());
                words.push(ShellWord { text: operator.to_owned(), place });
            }
            ('\\', None | Some('"')) => match characters.next() {
                Some('$') => append(&mut word, "$$"),
                Some('\n') => place.line += 1,
                // In quotes, only these characters can be escaped.
                Some(other) if quote.is_some() && !matches!(other, '"' | '\\' | '`') => {
                    append(&mut word, &format!("\\{other}"));
                }
                Some(escaped) => append(&mut word, escaped.encode_utf8(&mut [0; 4])),
                None => {}
            },
            (c, Some(open)) if c == open => quote = None,
            ('$', Some('\'')) => append(&mut word, "$$"),
            ('$', _) if characters.peek() == Some(&'(') => {
                let command = substituted_command(&mut characters);
                place.line += command.matches('\n').count();
                append(&mut word, &format!("${command}"));
            }
            ('`', None | Some('"')) => {
                let command: String = characters.by_ref().take_while(|c| *c != '`').collect();
                place.line += command.matches('\n').count();
                // A comment in backticks expands to nothing. That is how a continued line gets one.
                if !command.starts_with('#') || command.contains('\n') {
                    append(&mut word, &format!("$({command})"));
                }
            }
            ('"' | '\'', None) => {
                quote = Some(c);
                append(&mut word, "");
            }
            ('#', None) if word.is_none() => while characters.next_if(|c| *c != '\n').is_some() {},
            (c, None) if c.is_whitespace() => {
                words.extend(word.take());
                if c == '\n' {
                    place.line += 1;
                    commands.push(std::mem::take(&mut words));
                }
            }
            (c, _) => {
                append(&mut word, c.encode_utf8(&mut [0; 4]));
                place.line += usize::from(c == '\n');
            }
        }
    }

    words.extend(word);
    commands.push(words);
    commands.retain(|words| !words.is_empty());
    commands
}

/// Reads `(…)` after a dollar sign, up to its closing parenthesis.
fn substituted_command(characters: &mut impl Iterator<Item = char>) -> String {
    let mut text = String::new();
    let mut depth = 0_usize;
    for c in characters {
        text.push(c);
        match c {
            '(' => depth += 1,
            ')' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            break;
        }
    }
    text
}

/// Whether a word separates two commands.
pub(crate) fn is_operator(word: &ShellWord) -> bool {
    [SEQUENCE, PIPE, CONDITION].contains(&word.text.as_str())
}

/// The commands in a line.
pub(crate) fn commands(line: &[ShellWord]) -> impl Iterator<Item = &[ShellWord]> {
    line.split(is_operator).filter(|words| !words.is_empty())
}

/// The last part of a path, also of a Windows path.
pub(crate) fn base_name(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or_default()
}

/// The next argument of a command: an option with a key such as `-e` or `--env`, or another word,
/// with an empty key. Short options that are joined, as in `-fsS`, are returned together.
/// Redirections are skipped.
pub(crate) fn next_arguments<'w>(
    words: &mut impl Iterator<Item = &'w ShellWord>,
    has_value: impl Fn(&str) -> bool,
) -> Option<Vec<NamedScalar>> {
    let ShellWord { text, place } = words.next()?;
    let argument = |key: &str, value: &str| NamedScalar::new(key, *place, value);
    let mut next_word = || words.next().map_or("", |word| word.text.as_str());

    let is_redirection = text.trim_start_matches(['1', '2', '&']).starts_with(['>', '<']);
    if text == "&" || is_redirection {
        if text.ends_with(['>', '<']) {
            // Skips the name of the file.
            next_word();
        }
        return Some(Vec::new());
    }

    if text.starts_with("--") {
        let (key, value) = match text.split_once('=') {
            Some((key, value)) => (key, value),
            None if has_value(text) => (text.as_str(), next_word()),
            None => (text.as_str(), "true"),
        };
        return Some(vec![argument(key, value)]);
    }

    let Some(letters) = text.strip_prefix('-').filter(|letters| !letters.is_empty()) else {
        return Some(vec![argument("", text)]);
    };
    let mut options = Vec::new();
    for (at, letter) in letters.char_indices() {
        let key = format!("-{letter}");
        if has_value(&key) {
            let rest = &letters[at + letter.len_utf8()..];
            let value = if rest.is_empty() { next_word() } else { rest.trim_start_matches('=') };
            options.push(argument(&key, value));
            break;
        }
        options.push(argument(&key, "true"));
    }
    Some(options)
}

/// Splits a line of a configuration file into words, with quotes and backslashes as in a shell.
/// `None` if a quote is not closed. A unit of systemd has no comments after values, and more escape
/// sequences (systemd.syntax(7)).
pub(crate) fn quoted_words(line: &str, is_unit: bool) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut characters = line.chars();
    while let Some(c) = characters.next() {
        match (c, quote) {
            (c, Some(open)) if c == open => quote = None,
            ('\\', _) if is_unit || quote != Some('\'') => {
                word.get_or_insert_default().extend(characters.next().map(|c| match c {
                    'n' if is_unit => '\n',
                    's' | 't' if is_unit => ' ',
                    c => c,
                }));
            }
            ('\'' | '"', None) => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            ('#', None) if word.is_none() && !is_unit => break,
            (c, None) if c.is_whitespace() => words.extend(word.take()),
            (c, _) => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_commands_into_words_with_their_lines() {
        let text = "# first\n\
                    run -e 'A=$x y' \\\n  -e \"B=\\\"$Z\\$\" # why\n\
                    \n\
                    run `\n b ^\n c\n\
                    D=$(a \"$(b\n\
                    c)\" d) e";
        let found: Vec<Vec<(String, usize)>> = lines(text, ImportPlace::start_of(0))
            .into_iter()
            .map(|words| words.into_iter().map(|word| (word.text, word.place.line)).collect())
            .collect();
        let word = |text: &str, line: usize| (text.to_owned(), line);
        assert_eq!(
            found,
            [
                vec![
                    word("run", 2),
                    word("-e", 2),
                    word("A=$$x y", 2),
                    word("-e", 3),
                    word("B=\"$Z$$", 3)
                ],
                vec![word("run", 5), word("b", 6), word("c", 7)],
                vec![word("D=$(a \"$(b\nc)\" d)", 8), word("e", 9)],
            ]
        );
    }
}
