//! Compares record contents regardless of their notation.
//!
//! Providers return contents in their own notation: TXT with or without quotes, host names with or
//! without the trailing dot, service parameters quoted or in another order. Two contents are equal
//! if [`comparison_form`] returns the same text for both.

use crate::record::RecordType;
use alloc::borrow::ToOwned;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::net::{Ipv4Addr, Ipv6Addr};

/// The longest character string (RFC 1035 §3.3), in octets.
const MAX_STRING_LENGTH: usize = 255;

/// Version tags of texts that a name can have only once, since two of them make both invalid: DKIM
/// (RFC 6376 §3.6.2.2), DMARC (RFC 7489 §6.6.3), SPF (RFC 7208 §4.5), MTA-STS (RFC 8461 §3.1) and
/// TLS reports (RFC 8460 §3).
const ONLY_ONE: [&str; 5] = ["v=DKIM1", "v=DMARC1", "v=spf1", "v=STSv1", "v=TLSRPTv1"];

/// Whether a name can have only one of these two contents, even if they differ. A name has only one
/// CNAME record (RFC 2181 §10.1).
pub fn are_contents_exclusive(rtype: RecordType, one: &str, other: &str) -> bool {
    let kind = |content: &str| {
        let text = comparison_form(rtype, content);
        let version = text.split([' ', ';']).next().unwrap_or_default();
        ONLY_ONE.iter().position(|known| known.eq_ignore_ascii_case(version))
    };
    match rtype {
        RecordType::Cname => true,
        RecordType::Txt => kind(one).is_some_and(|one| Some(one) == kind(other)),
        RecordType::A
        | RecordType::Aaaa
        | RecordType::Caa
        | RecordType::Https
        | RecordType::Mx
        | RecordType::Srv
        | RecordType::Svcb => false,
    }
}

/// Converts a content to a form that is the same for equal contents. It is only for comparisons and
/// may not be valid presentation form.
pub fn comparison_form(rtype: RecordType, content: &str) -> String {
    let content = content.trim();
    match rtype {
        RecordType::A => shortest::<Ipv4Addr>(content),
        RecordType::Aaaa => shortest::<Ipv6Addr>(content),
        RecordType::Txt => text_of(content),
        RecordType::Cname => host(content),
        RecordType::Mx | RecordType::Srv => {
            let fields: Vec<String> = content.split_whitespace().map(host).collect();
            fields.join(" ")
        }
        RecordType::Caa => fields(content).join(" "),
        RecordType::Https | RecordType::Svcb => service(content),
    }
}

/// Whether `content` is one of the values, regardless of notation.
pub fn contains_content(rtype: RecordType, values: &[impl AsRef<str>], content: &str) -> bool {
    let content = comparison_form(rtype, content);
    values.iter().any(|value| comparison_form(rtype, value.as_ref()) == content)
}

/// The values that are not among the others, in exactly the same notation.
pub fn without(values: &[String], others: &[String]) -> Vec<String> {
    values.iter().filter(|value| !others.contains(value)).cloned().collect()
}

/// Converts a content to the presentation form in which it is written: addresses as in RFC 5952,
/// TXT as quoted character strings of at most 255 octets (RFC 1035 §5.1), and other types
/// unchanged, without surrounding white space.
pub fn presentation_form(rtype: RecordType, content: &str) -> String {
    let content = content.trim();
    match rtype {
        RecordType::A | RecordType::Aaaa => comparison_form(rtype, content),
        RecordType::Txt => quoted(&text_of(content)),
        RecordType::Caa
        | RecordType::Cname
        | RecordType::Https
        | RecordType::Mx
        | RecordType::Srv
        | RecordType::Svcb => content.to_owned(),
    }
}

fn shortest<T: core::str::FromStr + ToString>(content: &str) -> String {
    content.parse::<T>().map_or_else(|_| content.to_owned(), |address| address.to_string())
}

/// Converts a host name to lower case without the trailing dot. The root stays `.`.
fn host(content: &str) -> String {
    let content = content.to_ascii_lowercase();
    match content.strip_suffix('.') {
        Some("") | None => content,
        Some(rest) => rest.to_owned(),
    }
}

/// The text of a TXT content: the joined contents of its quoted strings (as in RFC 7208 §3.3), or
/// the whole content if it does not consist of quoted strings. Octets that are not ASCII become
/// `\DDD`.
fn text_of(content: &str) -> String {
    let joined = joined_strings(content);
    let mut text = String::new();
    for c in joined.as_deref().unwrap_or(content).chars() {
        if c.is_ascii() {
            text.push(c);
        } else {
            text.extend(c.encode_utf8(&mut [0; 4]).bytes().map(|octet| format!("\\{octet:03}")));
        }
    }
    text
}

fn joined_strings(content: &str) -> Option<String> {
    let mut text = String::new();
    let mut rest = content;
    while !rest.is_empty() {
        rest = rest.strip_prefix('"')?;
        loop {
            let c = rest.chars().next()?;
            rest = &rest[c.len_utf8()..];
            match c {
                '"' => break,
                '\\' => rest = unescape(rest, &mut text)?,
                _ => text.push(c),
            }
        }
        rest = rest.trim_start();
    }
    Some(text)
}

/// Appends the character after a backslash (RFC 1035 §5.1) and returns the rest.
fn unescape<'a>(rest: &'a str, text: &mut String) -> Option<&'a str> {
    let c = rest.chars().next()?;
    if !c.is_ascii_digit() {
        text.push(c);
        return Some(&rest[c.len_utf8()..]);
    }
    let code = rest.get(..3)?;
    let octet: u8 = code.parse().ok()?;
    if matches!(octet, b' '..=b'~') {
        text.push(char::from(octet));
    } else {
        text.push('\\');
        text.push_str(code);
    }
    Some(&rest[3..])
}

fn quoted(text: &str) -> String {
    let mut strings = String::new();
    let mut octets = 0;
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        // An escape sequence counts as one octet. It must not be split or escaped again.
        let is_escape = c == '\\' && rest.get(1..4).is_some_and(is_octet);
        let (taken, length) = if is_escape { (4, 1) } else { (c.len_utf8(), c.len_utf8()) };
        if octets + length > MAX_STRING_LENGTH {
            // Ends this string, and starts the next one.
            strings.push_str("\" \"");
            octets = 0;
        }
        if !is_escape && matches!(c, '"' | '\\') {
            strings.push('\\');
        }
        strings.push_str(&rest[..taken]);
        octets += length;
        rest = &rest[taken..];
    }
    format!("\"{strings}\"")
}

fn is_octet(code: &str) -> bool {
    code.bytes().all(|b| b.is_ascii_digit()) && code.parse::<u8>().is_ok()
}

/// Splits a content at white space outside quotes and removes the quotes.
fn fields(content: &str) -> Vec<String> {
    let mut fields = Vec::new();
    let mut field = None::<String>;
    let mut inside = false;
    for c in content.chars() {
        if c == '"' {
            inside = !inside;
            field.get_or_insert_default();
        } else if c.is_whitespace() && !inside {
            fields.extend(field.take());
        } else {
            field.get_or_insert_default().push(c);
        }
    }
    fields.extend(field);
    fields
}

/// Priority, target, and sorted parameters (RFC 9460 §2.1).
fn service(content: &str) -> String {
    let mut fields = fields(content);
    if let Some(target) = fields.get_mut(1) {
        *target = host(target);
    }
    if let Some(parameters) = fields.get_mut(2..) {
        parameters.sort();
    }
    fields.join(" ")
}

#[cfg(test)]
mod tests;
