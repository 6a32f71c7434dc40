//! Quotes a value, so that a shell reads it as one word.

use std::path::Path;

/// A path as one word of this system's shell.
pub fn quote_path(path: &Path) -> String {
    quote(&path.display().to_string())
}

/// A text as one word of this system's shell.
pub fn quote(text: &str) -> String {
    if cfg!(windows) { quote_for_windows(text) } else { quote_for_unix(text) }
}

/// A text as one word of cmd and PowerShell. cmd keeps apostrophes, so it gets double quotes, in
/// which both shells still replace their variables.
fn quote_for_windows(text: &str) -> String {
    if !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || r"\/._-+:".contains(c)) {
        return text.to_owned();
    }

    // A program reads a backslash before a quote as an escape, unless it is doubled.
    let mut quoted = String::new();
    for part in text.split('"') {
        let backslashes = &part[part.trim_end_matches('\\').len()..];
        quoted.extend(["\"", part, backslashes, "\""]);
    }
    quoted
}

/// A text as one word of a POSIX shell.
pub fn quote_for_unix(text: &str) -> String {
    if !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "/._-+:@,".contains(c)) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// A text as one word of a command in a crontab, where `%` ends the command (crontab(5)).
pub fn quote_for_crontab(text: &str) -> String {
    quote_for_unix(text).replace('%', r"\%")
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_every_quoted_text_as_one_unchanged_word() {
        for text in ["/usr/bin/dynflare", "/home/jürgen/x", "/a b/$(id)/it's;`x`/\"\\", "*", ""] {
            let script = format!("printf '%s|' {}", quote(text));
            let shell = std::process::Command::new("/bin/sh").args(["-c", &script]).output();
            let printed = shell.expect("there is a shell").stdout;
            assert_eq!(String::from_utf8(printed).as_deref(), Ok(format!("{text}|").as_str()));
        }
        assert_eq!(quote("/usr/bin/dynflare"), "/usr/bin/dynflare");
    }

    #[test]
    fn windows_gets_double_quotes_only_where_it_needs_them() {
        for (text, expected) in [
            (r"C:\Users\jürgen\dynflare.toml", r"C:\Users\jürgen\dynflare.toml"),
            (r"C:\My files\it's & more", r#""C:\My files\it's & more""#),
            (r"C:\My files\", r#""C:\My files\\""#),
            (r#"a"b"#, r#""a""b""#),
            ("a,b", r#""a,b""#),
            ("", r#""""#),
        ] {
            assert_eq!(quote_for_windows(text), expected);
        }
    }
}
