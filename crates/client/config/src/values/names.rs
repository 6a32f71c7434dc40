//! Converts names in any script, as users write them, to DNS names. No other module does this
//! conversion.

use crate::values::diagnostic::Diagnostic;
use crate::values::pasted;
use crate::values::value::LocatedValue;
use dynflare_core::name::{DomainName, DomainNameError};
use dynflare_net::text::idn;
use std::borrow::Cow;

/// Parses an absolute name, such as the name of a zone.
pub(crate) fn parse_absolute(text: &str) -> Result<DomainName, String> {
    DomainName::parse(&to_ascii(text)?).map_err(|error| error.to_string())
}

/// Parses a name in a zone. `@` or an empty text is the apex, a name that ends with the zone is
/// absolute, and any other name is relative.
pub(crate) fn parse_in_zone(text: &str, zone: &DomainName) -> Result<DomainName, String> {
    let ascii = to_ascii(text).map_err(|reason| format!("invalid hostname: {reason}"))?;
    DomainName::parse_in(&ascii, zone).map_err(|error| match error {
        DomainNameError::OutsideZone => format!("`{text}` is not in the zone `{zone}`"),
        _ => format!("invalid hostname: {error}"),
    })
}

/// Parses the host names under which clients may reach a listener.
pub(crate) fn parse_hostnames(value: &LocatedValue) -> Result<Vec<String>, Diagnostic> {
    let parse = |item: &LocatedValue| {
        let name = parse_absolute(item.trimmed_text()?).map_err(|reason| {
            item.error(reason).with_hint("write it like `nas.example.org`, without a port")
        })?;
        Ok(name.to_string())
    };
    value.list(parse)
}

/// Converts a name to ASCII.
pub(crate) fn to_ascii(text: &str) -> Result<Cow<'_, str>, String> {
    // UTS #46 would accept dashes and quotes, and the result would be another name.
    if let Some(character) = pasted::describe_lookalike(text) {
        return Err(format!("`{text}` contains {character}"));
    }
    idn::to_ascii(text).ok_or_else(|| {
        format!(
            "`{text}` contains characters that are not allowed in an internationalised hostname \
             (UTS #46)"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn zone() -> DomainName {
        DomainName::parse("example.com").expect("a literal name")
    }

    #[test]
    fn names_are_normalised_without_duplicates() {
        for (text, expected) in [
            ("Home.Example.COM.", "home.example.com"),
            ("Home", "home.example.com"),
            ("@", "example.com"),
            ("", "example.com"),
            ("*", "*.example.com"),
            ("*.sub", "*.sub.example.com"),
            ("*.example.com", "*.example.com"),
            ("bücher", "xn--bcher-kva.example.com"),
            ("BÜCHER", "xn--bcher-kva.example.com"),
            ("bu\u{308}cher", "xn--bcher-kva.example.com"),
            ("faß", "xn--fa-hia.example.com"),
            ("*.bücher", "*.xn--bcher-kva.example.com"),
            ("_dmarc.bücher", "_dmarc.xn--bcher-kva.example.com"),
            ("日本。example。com", "xn--wgv71a.example.com"),
        ] {
            assert_eq!(parse_in_zone(text, &zone()).expect(text).as_str(), expected, "{text}");
        }
        assert_eq!(
            parse_absolute("bücher.example").expect("a good name").as_str(),
            "xn--bcher-kva.example"
        );
        assert_eq!(
            parse_absolute("xn--bcher-kva.example").expect("a good name"),
            parse_absolute("Bücher.Example.").expect("too")
        );
    }

    #[test]
    fn reports_why_a_name_is_invalid() {
        for (text, expected) in [
            ("a..b", "a label between two dots is empty"),
            ("a b", "the character ' ' is not allowed in a name"),
            ("x.*", "`*` is only allowed as the whole first label"),
            (
                "a\u{2FF0}b",
                "`a\u{2FF0}b` contains characters that are not allowed in an internationalised \
                 hostname (UTS #46)",
            ),
        ] {
            let expected = format!("invalid hostname: {expected}");
            assert_eq!(parse_in_zone(text, &zone()).expect_err(text), expected, "{text}");
        }
        let long = "a".repeat(64);
        assert_eq!(
            parse_in_zone(&long, &zone()).expect_err("too long"),
            "invalid hostname: a label is longer than 63 characters"
        );
        assert_eq!(
            parse_in_zone("www.example.org.", &zone()).expect_err("another zone"),
            "`www.example.org.` is not in the zone `example.com`"
        );
    }
}
