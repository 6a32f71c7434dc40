//! Finds the hosts in a router's rule
//! (<https://doc.traefik.io/traefik/reference/routing-configuration/http/routing/rules-and-priority/>).

use std::str::Chars;

/// The functions whose arguments are host names. Traefik also accepts them in upper and mixed case.
const HOST_FUNCTIONS: [&str; 3] = ["host", "hostheader", "hostsni"];

/// The hosts that a rule matches. Regular expressions and negated parts are left out.
pub(super) fn hosts(rule: &str) -> Vec<String> {
    let mut hosts = Vec::new();
    let mut characters = rule.chars();
    let mut word = String::new();
    // Whether the next part is negated, and the same for each open bracket.
    let mut is_negated = false;
    let mut brackets: Vec<(bool, bool)> = Vec::new();
    while let Some(character) = characters.next() {
        match character {
            '`' | '"' | '\'' => {
                let Some(text) = read_literal(&mut characters, character) else { return hosts };
                let is_in_negation = brackets.iter().any(|(is_negated, _)| *is_negated);
                let is_host = brackets.last().is_some_and(|(_, is_host)| *is_host);
                if is_host && !is_in_negation && text != "*" && !hosts.contains(&text) {
                    hosts.push(text);
                }
            }
            '(' => {
                brackets.push((is_negated, HOST_FUNCTIONS.contains(&word.as_str())));
                (is_negated, word) = (false, String::new());
            }
            ')' => drop(brackets.pop()),
            '!' => is_negated = !is_negated,
            _ if character.is_ascii_alphanumeric() => word.push(character.to_ascii_lowercase()),
            _ if character.is_whitespace() => {}
            _ => word.clear(),
        }
    }
    hosts
}

/// Reads a literal up to its closing quote. Only `"` has escapes.
fn read_literal(characters: &mut Chars<'_>, quote: char) -> Option<String> {
    let mut literal = String::new();
    loop {
        match characters.next()? {
            character if character == quote => return Some(literal),
            '\\' if quote == '"' => literal.extend(characters.next()),
            character => literal.push(character),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::hosts;

    #[test]
    fn finds_all_hosts_and_nothing_else() {
        for (rule, expected) in [
            ("Host(`a.example.org`)", &["a.example.org"][..]),
            ("Host(`a.example.org`) || Host(`b.example.org`)", &["a.example.org", "b.example.org"]),
            (
                "Host(`a.example.org`, `b.example.org`) && PathPrefix(`/api`)",
                &["a.example.org", "b.example.org"],
            ),
            (
                "(Host(\"a.example.org\") && Path(`/x`)) || Host(`a.example.org`)",
                &["a.example.org"],
            ),
            ("HostSNI(`db.example.org`)", &["db.example.org"]),
            ("HostSNI(`*`)", &[]),
            ("host(`a.example.org`) || HOST(`b.example.org`)", &["a.example.org", "b.example.org"]),
            ("Hostsni(`db.example.org`) || hostregexp(`x.example.org`)", &["db.example.org"]),
            ("HostRegexp(`^.+\\.example\\.org$`) || Host(`c.example.org`)", &["c.example.org"]),
            ("!Host(`a.example.org`) && Host(`b.example.org`)", &["b.example.org"]),
            (
                "!(Host(`a.example.org`) || Host(`b.example.org`)) && Host(`c.example.org`)",
                &["c.example.org"],
            ),
            ("Header(`Host`, `a.example.org`)", &[]),
            ("PathPrefix(`/Host(`)", &[]),
            ("Host(`a.example.org", &[]),
            ("", &[]),
        ] {
            assert_eq!(hosts(rule), expected, "{rule}");
        }
    }
}
