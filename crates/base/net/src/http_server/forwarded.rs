//! Parses `X-Forwarded-For` and `Forwarded` (RFC 7239) to a list of addresses, without deciding
//! which are trusted.
//!
//! A client can send these headers with any content before the first trusted proxy adds its own
//! entry. An entry is therefore identified by its position from the right, and anything ambiguous
//! becomes [`None`].

use std::net::{IpAddr, SocketAddr};

/// The addresses from all `X-Forwarded-For` headers, the client's first. An invalid entry is
/// `None`.
pub fn x_forwarded_for<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Option<IpAddr>> {
    lines.flat_map(|line| line.split(',')).map(|hop| node(hop.trim_matches([' ', '\t']))).collect()
}

/// The addresses from all `Forwarded` headers (RFC 7239 §4), the client's first.
///
/// An entry is `None` if it is unknown, obfuscated or without `for`. A header with a syntax error
/// becomes a single `None`, because a quotation mark from the client could hide the following
/// entries.
pub fn forwarded<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<Option<IpAddr>> {
    lines.flat_map(|line| elements(line).unwrap_or_else(|| vec![None])).collect()
}

/// Parses an address with or without a port: `192.0.2.1`, `192.0.2.1:80`, `2001:db8::1`,
/// `[2001:db8::1]`, `[2001:db8::1]:80`.
fn node(text: &str) -> Option<IpAddr> {
    let address = if let Ok(with_port) = text.parse::<SocketAddr>() {
        with_port.ip()
    } else if let Some(inner) = text.strip_prefix('[') {
        IpAddr::V6(inner.strip_suffix(']')?.parse().ok()?)
    } else {
        text.parse().ok()?
    };
    Some(address.to_canonical())
}

/// The `for` values of all elements of a header. `None` if it has a syntax error.
fn elements(line: &str) -> Option<Vec<Option<IpAddr>>> {
    let mut rest = line.trim_matches([' ', '\t']);
    let mut hops = Vec::new();
    loop {
        // A list may have empty elements (RFC 9110 §5.6.1.2), which are ignored.
        let (hop, after) =
            if rest.is_empty() || rest.starts_with(',') { (None, rest) } else { element(rest)? };
        if after.len() < rest.len() {
            hops.push(hop);
        }
        match after.strip_prefix(',') {
            Some(next) => rest = next.trim_start_matches([' ', '\t']),
            None if after.is_empty() => return Some(hops),
            None => return None,
        }
    }
}

/// Parses one element, `pair *(";" pair)`, and returns the remaining text.
fn element(text: &str) -> Option<(Option<IpAddr>, &str)> {
    let (mut hop, mut has_hop, mut rest) = (None, false, text);
    loop {
        let end = rest.find(|c: char| !is_token(c)).unwrap_or(rest.len());
        let (name, after) = rest.split_at(end);
        if name.is_empty() {
            return None;
        }
        let (value, after) = value(after.strip_prefix('=')?)?;
        if name.eq_ignore_ascii_case("for") {
            // A parameter must not be repeated within an element (RFC 7239 §4).
            if std::mem::replace(&mut has_hop, true) {
                return None;
            }
            // An IPv6 address is quoted and in brackets (§6).
            hop = node(&value);
        }
        let after = after.trim_start_matches([' ', '\t']);
        match after.strip_prefix(';') {
            Some(next) => rest = next.trim_start_matches([' ', '\t']),
            None => return Some((hop, after)),
        }
    }
}

/// Parses a token or a quoted string (RFC 9110 §5.6.2, §5.6.4) and returns the remaining text.
fn value(text: &str) -> Option<(String, &str)> {
    let Some(quoted) = text.strip_prefix('"') else {
        // A colon is not allowed in a token, but some proxies send `address:port` without quotes.
        let (token, after) =
            text.split_at(text.find(|c: char| !is_token(c) && c != ':').unwrap_or(text.len()));
        return (!token.is_empty()).then(|| (token.to_owned(), after));
    };
    let mut unquoted = String::new();
    let mut characters = quoted.char_indices();
    while let Some((index, c)) = characters.next() {
        match c {
            '"' => return Some((unquoted, &quoted[index + 1..])),
            '\\' => unquoted.push(characters.next()?.1),
            other => unquoted.push(other),
        }
    }
    None
}

/// Whether a character is allowed in a token (RFC 9110 §5.6.2).
fn is_token(c: char) -> bool {
    c.is_ascii_alphanumeric() || "!#$%&'*+-.^_`|~".contains(c)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::pacing::random::Random;

    fn ip(text: &str) -> Option<IpAddr> {
        text.parse().ok()
    }

    #[test]
    fn x_forwarded_for_is_one_list_over_all_headers() {
        let hops = x_forwarded_for(
            ["192.0.2.1, 198.51.100.2:4711", "[2001:db8::1]:80,2001:db8::2"].into_iter(),
        );
        assert_eq!(
            hops,
            [ip("192.0.2.1"), ip("198.51.100.2"), ip("2001:db8::1"), ip("2001:db8::2")]
        );
        let hops = x_forwarded_for(
            ["unknown, , 192.0.2.1 192.0.2.2, 192.0.2.01, ::ffff:192.0.2.9"].into_iter(),
        );
        assert_eq!(hops, [None, None, None, None, ip("192.0.2.9")]);
    }

    #[test]
    fn parses_the_examples_of_rfc_7239() {
        // RFC 7239 §4.
        for (line, expected) in [
            ("for=\"_gazonk\"", vec![None]),
            ("For=\"[2001:db8:cafe::17]:4711\"", vec![ip("2001:db8:cafe::17")]),
            ("for=192.0.2.60;proto=http;by=203.0.113.43", vec![ip("192.0.2.60")]),
            ("for=192.0.2.43, for=198.51.100.17", vec![ip("192.0.2.43"), ip("198.51.100.17")]),
            (
                "for=192.0.2.43,for=\"[2001:db8:cafe::17]\",for=unknown",
                vec![ip("192.0.2.43"), ip("2001:db8:cafe::17"), None],
            ),
            ("proto=https;by=203.0.113.43", vec![None]),
            ("for=192.0.2.43:47011", vec![ip("192.0.2.43")]),
        ] {
            assert_eq!(forwarded([line].into_iter()), expected, "{line}");
        }
    }

    #[test]
    fn an_unclosed_quote_from_a_client_cannot_replace_a_proxys_entry() {
        // A proxy appends its entry after a comma to whatever the client sent.
        for honest in ["for=192.0.2.7", "for=\"192.0.2.7:1\"", "for=\"[2001:db8::7]\";proto=https"]
        {
            for forged in [
                "for=\"",
                "for=\"\\",
                "for=\"a",
                "for=1.1.1.1;by=\"",
                "\"",
                "for=",
                "for=\"1.1.1.1\\\\\\",
            ] {
                let line = format!("{forged}, {honest}");
                let hops = forwarded([line.as_str()].into_iter());
                let last = hops.last().copied().flatten();
                assert!(
                    last.is_none() || last == ip("192.0.2.7") || last == ip("2001:db8::7"),
                    "{line}: {hops:?}"
                );
            }
        }
    }

    #[test]
    fn repeated_or_malformed_parameters_are_unknown() {
        for line in [
            "for=192.0.2.1;for=192.0.2.2",
            "for 192.0.2.1",
            "for=192.0.2.1 for=192.0.2.2",
            "for=192.0.2.1;",
            "=",
        ] {
            assert_eq!(forwarded([line].into_iter()), [None], "{line:?}");
        }
        assert_eq!(forwarded([", for=192.0.2.1, "].into_iter()), [ip("192.0.2.1")]);
    }

    #[test]
    fn random_text_never_panics_or_yields_an_invented_address() {
        let mut random = Random::new(7);
        let pieces = [
            "for",
            "=",
            "\"",
            "\\",
            ",",
            ";",
            " ",
            "192.0.2.1",
            "[",
            "]",
            ":",
            "2001:db8::1",
            "é",
            "by",
            "_x",
        ];
        for _ in 0..40_000 {
            let mut text = String::new();
            for _ in 0..12 {
                let index = random.below(pieces.len() as u64);
                text.push_str(pieces[usize::try_from(index).expect("an index")]);
            }
            for hop in forwarded([text.as_str()].into_iter())
                .into_iter()
                .chain(x_forwarded_for([text.as_str()].into_iter()))
            {
                let shown = hop.map_or_default(|hop| hop.to_string());
                let plain = text.replace('\\', "");
                assert!(
                    hop.is_none_or(|hop| hop.is_ipv6() || plain.contains(&shown)),
                    "{text}: {shown}"
                );
            }
        }
    }
}
