//! Tests of errors in the syntax of the file: plain words, and the place where the mistake was
//! made.

use super::*;
use crate::values::origin::ConfigLocation;

#[test]
fn a_syntax_error_is_the_only_reported_error() {
    for (text, line) in [
        ("version = 1\npanel = = 5\nowner = \"a b\"\nrecords = [\"a\"\n", "2 | panel = = 5"),
        (
            "version = 1\npool = [\"ipify, \"akamai\"]\nquorum = 5\n",
            "2 | pool = [\"ipify, \"akamai\"]",
        ),
        ("version = 1\nowner = \"attic\nquorum = 5\n", "2 | owner = "),
    ] {
        let text = rendered(text);
        assert_eq!(text.matches("error:").count(), 1, "{text}");
        assert!(text.starts_with("error: invalid syntax: ") && text.contains(line), "{text}");
    }
}

#[test]
fn explains_common_syntax_errors_in_plain_words() {
    const CURLY: &str = "replace the curly quotes in this line with straight ones (`\"`)";
    for (line, message, hint) in [
        ("owner = attic", "this text is not in quotes", "put it in quotes, as in `\"text\"`"),
        ("owner = nas", "this text is not in quotes", "put it in quotes, as in `\"text\"`"),
        (
            "allow = 192.0.2.0/24",
            "this text is not in quotes",
            "put it in quotes, as in `\"text\"`",
        ),
        ("confirm = True", "the value has capital letters", "write `true` or `false`"),
        ("owner =", "the value is missing", "write `NAME = VALUE`"),
        ("owner = \"attic", "the closing quote is missing", "add `\"` after the text"),
        ("owner = 'attic", "the closing quote is missing", "add `'` after the text"),
        ("pool = [\"ipify, \"akamai\"]", "the closing quote is missing", "add `\"` after the text"),
        ("owner = “attic”", "this text is not in quotes", CURLY),
        ("owner: \"attic\"", "`=` is missing", "write `NAME = VALUE`"),
        (
            "pool = [\"ipify\"",
            "the closing `]` of this list is missing",
            "add `]` after the last item",
        ),
        (
            "pool = [\"ipify\" \"akamai\"]",
            "a comma is missing before this item",
            "separate the items of a list with commas",
        ),
        (
            "records = [{ record = \"a.example.org\" ttl = 300 }]",
            "a comma is missing before this key",
            "separate the keys in braces with commas",
        ),
        (
            "panel = 5 quorum = 3",
            "unexpected text after the value",
            "write each setting on its own line",
        ),
        (
            r#"state_dir = "C:\Users\ada""#,
            "a backslash in double quotes starts an escape sequence",
            r"put a Windows path in apostrophes, as in `'C:\Users\ada'`",
        ),
        (
            "state_dir = \"my\\data\"",
            "unknown character after `\\`",
            "write `\\\\` for a single backslash",
        ),
    ] {
        let errors =
            from_file(&format!("version = 1\n{line}\n[providers.cloudflare]\n")).expect_err(line);
        let [error] = errors.as_slice() else { panic!("{line}: {errors:#?}") };
        assert_eq!(error.message(), format!("invalid syntax: {message}"), "{line}");
        assert_eq!(error.hint(), Some(hint), "{line}");
    }
}

#[test]
fn a_missing_quote_is_reported_in_its_own_line() {
    const AFTER: &str = "\n[providers.cloudflare]\ntoken = \"file:token\"\n";
    for (text, line, column) in [
        ("pool = [\"ipify]", 2, 9),
        ("pool = ['ipify]", 2, 9),
        ("pool = [\"ipify\", \"akamai]", 2, 18),
        ("pool = [\n  \"ipify,\n  \"akamai\",\n]", 3, 3),
        ("pool = [\n  \"ipify\",\n  \"akamai\n]", 4, 3),
        ("records = [{ record = \"cloudflare:example.org:A:home, ttl = 300 }]", 2, 23),
        ("\"owner = 5", 2, 1),
        ("owner = \"a \\\" b", 2, 9),
        ("owner = 'a' # it's\nstate_dir = \"/var", 3, 13),
    ] {
        for after in [AFTER, "\n", ""] {
            let errors = from_file(&format!("version = 1\n{text}{after}")).expect_err(text);
            let [error] = errors.as_slice() else { panic!("{text}{after}: {errors:#?}") };
            assert_eq!(
                error.message(),
                "invalid syntax: the closing quote is missing",
                "{text}{after}"
            );
            let location = error.location.as_ref().expect("a location");
            assert_eq!((location.line(), location.column()), (line, column), "{text}{after}");
        }
    }
}

#[test]
fn a_missing_bracket_is_reported_where_its_counterpart_is() {
    const LIST: &str = "the closing `]` of this list is missing";
    const TABLE: &str = "the closing `}` of this table is missing";
    const HEADER: &str = "a bracket around the name of this table is missing";
    const AFTER: &str = "\n\n# The account.\n[providers.cloudflare]\ntoken = \"file:token\"\n";
    const SETTING: &str = "\ninterval = \"5m\"\n";
    for (text, message, line, column) in [
        ("records = [\n  \"a\", # ]\n  \"b\"", LIST, 2, 11),
        ("records = [\n  \"a\",\n  \"b\",", LIST, 2, 11),
        ("records = [\"a]\", [\"b\"]", LIST, 2, 11),
        ("records = [\n  { record = \"a\", ttl = 300 },", LIST, 2, 11),
        ("discovery = { docker = true", TABLE, 2, 13),
        ("discovery = { domains = [\"a\", \"b\" ", LIST, 2, 25),
        ("records = [{ record = \"a\", ttl = 300 ]", "`}` is missing before this `]`", 2, 38),
        ("records = [\"a\"}", "a list cannot end with `}`", 2, 15),
        ("discovery = { docker = true ]", "a table cannot end with `]`", 2, 29),
        ("records = \"a\", \"b\"]", "unexpected text after the value", 2, 14),
        ("records = \"a\"]", "the opening `[` of this list is missing", 2, 14),
        ("[providers.other", HEADER, 2, 1),
        ("[records]]\nrecord = \"a\"", HEADER, 2, 1),
        ("owner = \"\"\"attic", "the closing quotes are missing", 2, 9),
        ("owner = '''attic", "the closing quotes are missing", 2, 9),
    ] {
        for after in [AFTER, SETTING, "\n\n", ""] {
            let errors = from_file(&format!("version = 1\n{text}{after}")).expect_err(text);
            let [error] = errors.as_slice() else { panic!("{text}{after}: {errors:#?}") };
            assert_eq!(error.message(), format!("invalid syntax: {message}"), "{text}{after}");
            let location = error.location.as_ref().expect("a location");
            assert_eq!((location.line(), location.column()), (line, column), "{text}{after}");
        }
    }
}

#[test]
fn finds_a_missing_bracket_in_a_long_line_quickly() {
    // Time that grows with the square of the length would be minutes.
    let items = "\"home.example.org\", ".repeat(100_000);
    let errors = from_file(&format!("version = 1\npool = [{items}\nrecords = []\n"))
        .expect_err("no bracket");
    assert_eq!(errors[0].location.as_ref().map(ConfigLocation::line), Some(2), "{}", errors.len());
}

#[test]
fn an_earlier_error_is_reported_instead_of_a_missing_bracket() {
    let errors = from_file("version = 1\npanel = = 5\nrecords = [\"a\"\n").expect_err("two errors");
    assert_eq!(errors[0].location.as_ref().map(ConfigLocation::line), Some(2), "{errors:#?}");
}
