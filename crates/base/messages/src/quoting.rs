//! Quotes a value, so that a shell reads it as one word.

use std::path::Path;

/// A path as one word of a POSIX shell.
pub fn quote_path(path: &Path) -> String {
    quote(&path.display().to_string())
}

/// A text as one word of a POSIX shell.
pub fn quote(text: &str) -> String {
    if !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "/._-+:@,".contains(c)) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// A text as one word of a command in a crontab, where `%` ends the command (crontab(5)).
pub fn quote_for_crontab(text: &str) -> String {
    quote(text).replace('%', r"\%")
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
}
