//! Evaluates conditions on names, such as `is(example.org) || !sub(example.com)`, which both
//! programs named cloudflare-ddns support.

use dynflare_core::name::DomainName;
use dynflare_net::text::idn;

/// The deepest permitted nesting of parentheses.
const MAX_DEPTH: usize = 32;

/// Whether the condition is true for this name. `None` if it is invalid. `sub(d)` matches the names
/// below `d`, and also `d` itself if `has_inclusive_sub`.
pub(super) fn is_true(condition: &str, name: &DomainName, has_inclusive_sub: bool) -> Option<bool> {
    let mut reader = Reader { rest: condition.trim(), name, has_inclusive_sub };
    let value = reader.read_or(0)?;
    reader.rest.is_empty().then_some(value)
}

/// Whether a character separates the names in a list.
pub(super) fn is_separator(c: char) -> bool {
    c == ',' || c.is_whitespace()
}

/// A name with ASCII dots (RFC 3490 §3.1), and without those around it.
pub(super) fn with_plain_dots(name: &str) -> String {
    name.trim().replace(['。', '．', '｡'], ".").trim_matches('.').to_owned()
}

/// Parses a name in any of its spellings.
pub(super) fn parse_name(name: &str) -> Option<DomainName> {
    DomainName::parse(&idn::to_ascii(&with_plain_dots(name))?).ok()
}

struct Reader<'c> {
    rest: &'c str,
    name: &'c DomainName,
    has_inclusive_sub: bool,
}

impl Reader<'_> {
    fn skip_word(&mut self, word: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(word) else { return false };
        self.rest = rest.trim_start();
        true
    }

    /// Whether the function `is` or `sub` is true for the name with this argument. `None` if that
    /// is invalid: counting it as false would create a record without the proxy.
    fn is_match(&self, function: &str, argument: &str) -> Option<bool> {
        let is_root = with_plain_dots(argument).is_empty();
        if is_root {
            return Some(function == "sub");
        }

        let zone = parse_name(argument)?;
        if *self.name == zone {
            Some(function == "is" || self.has_inclusive_sub)
        } else {
            Some(function == "sub" && self.name.is_within(&zone))
        }
    }

    fn read_or(&mut self, depth: usize) -> Option<bool> {
        let mut value = self.read_and(depth)?;
        while self.skip_word("||") {
            value |= self.read_and(depth)?;
        }
        Some(value)
    }

    fn read_and(&mut self, depth: usize) -> Option<bool> {
        let mut value = self.read_term(depth)?;
        while self.skip_word("&&") {
            value &= self.read_term(depth)?;
        }
        Some(value)
    }

    fn read_term(&mut self, depth: usize) -> Option<bool> {
        if depth > MAX_DEPTH {
            return None;
        }
        if self.skip_word("!") {
            return self.read_term(depth + 1).map(|value| !value);
        }
        if self.skip_word("(") {
            let value = self.read_or(depth + 1)?;
            return self.skip_word(")").then_some(value);
        }

        let end = self.rest.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest.trim_start();
        match word {
            "true" | "t" | "T" | "TRUE" | "True" | "1" => Some(true),
            "false" | "f" | "F" | "FALSE" | "False" | "0" => Some(false),
            "is" | "sub" => {
                let (inside, rest) = self.rest.strip_prefix('(')?.split_once(')')?;
                self.rest = rest.trim_start();

                let mut has_match = false;
                for argument in inside.split(is_separator).filter(|text| !text.is_empty()) {
                    has_match |= self.is_match(word, argument)?;
                }
                Some(has_match)
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::parse_name;

    fn is_true(condition: &str, name: &str, has_inclusive_sub: bool) -> Option<bool> {
        super::is_true(condition, &parse_name(name).expect(name), has_inclusive_sub)
    }

    #[test]
    fn evaluates_conditions_on_names() {
        for (condition, name, expected) in [
            ("true", "a.example.org", Some(true)),
            ("is(example.org)", "example.org", Some(true)),
            ("is(a.example.org,b.example.org)", "b.example.org", Some(true)),
            ("sub(example.org)", "example.org", Some(false)),
            ("sub(example.org)", "a.b.example.org", Some(true)),
            ("sub(example.org)", "badexample.org", Some(false)),
            ("!is(example.org) && (sub(example.org) || false)", "x.example.org", Some(true)),
            ("is(a.example.org b.example.org)", "b.example.org", Some(true)),
            ("is(Bücher.example.org)", "xn--bcher-kva.example.org", Some(true)),
            ("sub(xn--bcher-kva.example.org.)", "www.bücher.example.org", Some(true)),
            ("is(日本｡co｡jp)", "日本.co.jp", Some(true)),
            ("is(*.example.org)", "a.example.org", Some(false)),
            ("sub(example.org)", "*.example.org", Some(true)),
            ("sub(.)", "example.org", Some(true)),
            ("is()", "example.org", Some(false)),
            ("is(example.org, a..example.org)", "example.org", None),
            ("is('example.org')", "example.org", None),
            ("is(example.org", "example.org", None),
            ("yes", "example.org", None),
            ("", "example.org", None),
            ("true false", "example.org", None),
        ] {
            assert_eq!(is_true(condition, name, false), expected, "{condition} of {name}");
        }
        assert_eq!(is_true("sub(example.org)", "example.org", true), Some(true));
        assert_eq!(is_true(&"(".repeat(10_000), "example.org", false), None);
    }
}
