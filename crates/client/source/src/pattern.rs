//! A regular expression for one whole line of an answer, with one group around the address.
//!
//! It never matches a part of a line, and there is no result if two lines match. Matching takes
//! time linear in the length of the answer for any pattern, because back-references and look-around
//! are not supported.

use itertools::Itertools;
use regex_lite::Regex;

/// A pattern with exactly one group.
#[derive(Clone, Debug)]
pub struct LinePattern(Regex);

/// Why a text is not a valid pattern. Displayed as the end of a sentence.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinePatternError {
    /// It is not a regular expression.
    #[error("invalid regular expression: {0}")]
    Syntax(String),
    /// It has no group, or several.
    #[error(
        "expected exactly one group in parentheses, for the address, but found {0}; write other \
         groups as (?:…)"
    )]
    Groups(usize),
}

impl std::str::FromStr for LinePattern {
    type Err = LinePatternError;

    fn from_str(text: &str) -> Result<Self, LinePatternError> {
        let compile = |text: &str| {
            Regex::new(text).map_err(|error| LinePatternError::Syntax(error.to_string()))
        };
        // Compile the text on its own first: an unbalanced parenthesis could otherwise close the
        // group added below.
        let groups = compile(text)?.captures_len() - 1;
        if groups != 1 {
            return Err(LinePatternError::Groups(groups));
        }
        compile(&format!("^(?:{text})$")).map(Self)
    }
}

impl LinePattern {
    /// The content of the group in the line that matches. `None` if no line or several lines match.
    pub fn find<'t>(&self, text: &'t str) -> Option<&'t str> {
        let one =
            text.lines().filter_map(|line| self.0.captures(line.trim())).exactly_one().ok()?;
        one.get(1).map(|group| group.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(text: &str) -> LinePattern {
        text.parse().expect(text)
    }

    #[test]
    fn returns_the_group_of_the_only_line_that_matches_completely() {
        let wan = pattern(r"WAN (?:IP|address): ([0-9.]+)(?: \(up\))?");
        assert_eq!(wan.find("status\n  WAN address: 203.0.113.7 (up)\r\nend"), Some("203.0.113.7"));
        for text in [
            "the WAN IP: 203.0.113.7",
            "WAN IP: 203.0.113.7 and more",
            "WAN IP: 203.0.113.7\nWAN IP: 203.0.113.8",
            "WAN IP: 203.0.113.7\nWAN IP: 203.0.113.7",
            "WAN\nIP: 203.0.113.7",
            "",
        ] {
            assert_eq!(wan.find(text), None, "{text}");
        }
        assert_eq!(pattern("a|(b)").find("xb"), None, "an alternative is anchored too");
    }

    #[test]
    fn rejects_a_pattern_without_exactly_one_group() {
        let refused = |text: &str| text.parse::<LinePattern>().expect_err(text);
        assert_eq!(refused("WAN .*"), LinePatternError::Groups(0));
        assert_eq!(refused("(WAN) (.*)"), LinePatternError::Groups(2));
        for text in ["(", "a)|(b", r"(a)\1", "(?=a)(b)"] {
            assert!(matches!(refused(text), LinePatternError::Syntax(_)), "{text}");
        }
    }
}
