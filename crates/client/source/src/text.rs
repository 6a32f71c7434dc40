//! Parses texts that must contain one address and nothing else.

use crate::failure::unexpected;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use itertools::Itertools;
use serde_json::Value;
use std::net::IpAddr;

/// The maximum length of a line that an error suggests as a setting.
const MAX_SUGGESTED_LINE: usize = 80;

/// Parses the only address in a text. It must be of the requested family.
pub(super) fn one_address(text: &str, family: Family) -> Result<IpAddr, Fault> {
    let text = text.trim_ascii();
    require_family(text.parse().map_err(|_| not_an_address(text))?, family, "answered with")
}

/// Rejects an address of the other family. `lead` has the first words of the message.
pub(super) fn require_family(address: IpAddr, family: Family, lead: &str) -> Result<IpAddr, Fault> {
    if Family::of(address) != family {
        let description = format!("{lead} an {} address instead of {family}", Family::of(address));
        return Err(unexpected(description).with_reply(address.to_string()));
    }
    Ok(address)
}

pub(super) fn not_an_address(text: &str) -> Fault {
    if text.is_empty() {
        return unexpected("the response is empty");
    }
    if text.starts_with('<') {
        return unexpected("answered with a web page instead of an address")
            .with_reply(excerpt(text))
            .with_hint(
                "look for a captive portal or a proxy between this machine and the Internet",
            );
    }
    unexpected("the answer is not an IP address").with_reply(excerpt(text))
}

/// The beginning of a text, for error messages.
pub(super) fn excerpt(text: &str) -> String {
    text.chars().take(200).collect()
}

/// Shortens a part of a spec for an error message.
pub(super) fn spec_excerpt(text: &str) -> String {
    text.chars().take(60).collect()
}

/// Splits a spec at the first separator, if it has one.
pub(super) fn split_spec(text: &str, separator: char) -> (&str, Option<&str>) {
    text.split_once(separator).map_or((text, None), |(before, after)| (before, Some(after)))
}

/// Adds the setting that reads the address from a text of a user's own URL, if it contains only
/// one.
pub(super) fn with_extraction_hint(fault: Fault, text: &str, family: Family) -> Fault {
    match (extraction_hint(text, family), &fault.hint) {
        (Some(hint), Some(first)) => Fault { hint: Some(format!("{first}; {hint}")), ..fault },
        (Some(hint), None) => fault.with_hint(hint),
        (None, _) => fault,
    }
}

/// The setting that reads the only address from a text. It is not read automatically, because it
/// may belong to another machine, for example on the error page of a proxy.
fn extraction_hint(text: &str, family: Family) -> Option<String> {
    let is_address = |word: &str| word.parse().is_ok_and(|address| Family::of(address) == family);
    if let Ok(Value::Object(fields)) = serde_json::from_str(text) {
        let fields = fields.iter().filter(|(_, value)| value.as_str().is_some_and(is_address));
        let (name, _) = fields.exactly_one().ok()?;
        return Some(format!("append `#/{name}` to the URL of this source"));
    }
    let is_separator = |c: char| match family {
        Family::V4 => !c.is_ascii_digit() && c != '.',
        Family::V6 => !c.is_ascii_hexdigit() && !matches!(c, '.' | ':'),
    };
    let words = text.split(is_separator).map(|word| word.trim_end_matches('.'));
    let address = words.filter(|word| is_address(word)).exactly_one().ok()?;
    let line =
        text.lines().find(|line| line.contains(address))?.trim_ascii().replacen(address, "{ip}", 1);
    let is_short = line.len() <= MAX_SUGGESTED_LINE && !line.contains(char::is_control);
    let setting =
        if is_short { format!("`line = {line:?}`") } else { "`line` or `match`".to_owned() };
    Some(format!(
        "if {address} is your address, set {setting} in the table `[sources.NAME]` of this source"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggests_how_to_read_the_only_address_from_a_text() {
        let hint = |body: &str| {
            let fault = one_address(body, Family::V4).expect_err(body);
            with_extraction_hint(fault, body, Family::V4).hint.unwrap_or_default()
        };
        let table = "in the table `[sources.NAME]` of this source";
        assert_eq!(
            hint("Hello!\n  Your IP is 203.0.113.5.\n"),
            format!("if 203.0.113.5 is your address, set `line = \"Your IP is {{ip}}.\"` {table}")
        );
        assert!(hint("Adresse:203.0.113.5").contains("`line = \"Adresse:{ip}\"`"));
        assert_eq!(
            hint(r#"{"ip":"203.0.113.5","country":"AT"}"#),
            "append `#/ip` to the URL of this source"
        );
        let page = format!("<html>{}203.0.113.5</html>", " ".repeat(100));
        assert!(
            hint(&page).ends_with(&format!(
                "if 203.0.113.5 is your address, set `line` or `match` {table}"
            ))
        );
        assert!(hint(&page).starts_with("look for a captive portal"));
        for body in [
            "203.0.113.5 and 203.0.113.6",
            "no address",
            "2001:db8::7",
            r#"{"a":"203.0.113.5","b":"203.0.113.6"}"#,
        ] {
            assert_eq!(hint(body), "", "{body}");
        }
    }
}
