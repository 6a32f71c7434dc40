//! Converts record data between presentation form and the format of an API.
//!
//! Each provider's row declares its format. Its functions therefore receive data as the API expects
//! it, and return data exactly as the API wrote it.

use crate::ProviderZone;
use crate::rest::row::RestProvider;
use dynflare_core::record::{RecordType, presentation_form};
use std::ops::Range;

/// How an API writes host names in record data, such as the target of a CNAME record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HostNameFormat {
    /// With a trailing dot. A name without it is relative to the zone, or invalid.
    TrailingDot,
    /// With a trailing dot in SRV records, and without one in all others. Every name is complete.
    TrailingDotInSrv,
    /// With or without a trailing dot. Every name is complete.
    Any,
    /// The provider supports no record types with host names.
    Unused,
}

/// How an API writes the data of TXT records.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextFormat {
    /// As quoted strings, like in a zone file.
    Quoted,
    /// As plain text.
    Plain,
    /// The provider does not support TXT records.
    Unused,
}

impl RestProvider {
    /// Converts data from presentation form to the format of the API.
    pub(super) fn to_api_format(&self, rtype: RecordType, value: &str) -> String {
        if rtype == RecordType::Txt {
            return if self.api.texts == TextFormat::Plain {
                unquoted(value)
            } else {
                value.to_owned()
            };
        }

        let Some(host) = host_name_range(rtype, value) else { return value.to_owned() };
        let name = &value[host.clone()];
        let has_dot = name.ends_with('.');
        let needs_dot = match self.api.host_names {
            HostNameFormat::TrailingDot => true,
            HostNameFormat::TrailingDotInSrv => rtype == RecordType::Srv,
            HostNameFormat::Any | HostNameFormat::Unused => has_dot,
        };
        match (has_dot, needs_dot) {
            (false, true) => replace_range_in(value, host, &format!("{name}.")),
            // A single dot is the root, which has no other form.
            (true, false) if name != "." => replace_range_in(value, host, &name[..name.len() - 1]),
            _ => value.to_owned(),
        }
    }

    /// Converts data from the format of the API to presentation form. Relative host names become
    /// complete, so that a wrong target is recognized.
    pub(super) fn to_presentation_form(
        &self,
        zone: &ProviderZone,
        rtype: RecordType,
        value: &str,
    ) -> String {
        let value = presentation_form(rtype, value);
        let Some(host) = host_name_range(rtype, &value) else { return value };

        let name = &value[host.clone()];
        let is_relative = match self.api.host_names {
            HostNameFormat::TrailingDot => !name.ends_with('.'),
            // The aliases of such a provider are still read, and GoDaddy lists `www` as one of `@`.
            HostNameFormat::Unused => name == "@",
            HostNameFormat::TrailingDotInSrv | HostNameFormat::Any => false,
        };
        if !is_relative {
            return value;
        }

        let complete = match name {
            "@" => format!("{}.", zone.name),
            name => format!("{name}.{}.", zone.name),
        };
        replace_range_in(&value, host, &complete)
    }
}

fn host_name_index(rtype: RecordType) -> Option<usize> {
    match rtype {
        RecordType::Cname => Some(0),
        RecordType::Mx | RecordType::Https | RecordType::Svcb => Some(1),
        RecordType::Srv => Some(3),
        RecordType::A | RecordType::Aaaa | RecordType::Caa | RecordType::Txt => None,
    }
}

/// The position of the host name in the data.
fn host_name_range(rtype: RecordType, value: &str) -> Option<Range<usize>> {
    let mut rest = value.trim_start();
    for _ in 0..host_name_index(rtype)? {
        rest = rest.split_once(char::is_whitespace)?.1.trim_start();
    }

    let start = value.len() - rest.len();
    let length = rest.find(char::is_whitespace).unwrap_or(rest.len());
    (length > 0).then_some(start..start + length)
}

fn replace_range_in(value: &str, place: Range<usize>, text: &str) -> String {
    let mut value = value.to_owned();
    value.replace_range(place, text);
    value
}

/// The text without quotes and escapes.
pub(crate) fn unquoted(value: &str) -> String {
    match value.strip_prefix('"').and_then(|value| value.strip_suffix('"')) {
        Some(inner) => inner.replace("\" \"", "").replace("\\\"", "\"").replace("\\\\", "\\"),
        None => value.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::super::api::ROWS;
    use super::super::row::RestApi;
    use super::*;
    use dynflare_core::name::DomainName;

    fn row(host_names: HostNameFormat, texts: TextFormat) -> RestProvider {
        RestProvider { api: RestApi { host_names, texts, ..RestApi::DEFAULT }, ..*ROWS[0] }
    }

    fn zone() -> ProviderZone {
        ProviderZone { name: DomainName::parse("example.org").expect("a name"), id: "1".to_owned() }
    }

    #[test]
    fn every_provider_declares_the_formats_that_it_needs() {
        for row in ROWS {
            let has_host_names =
                row.info.types.iter().any(|rtype| host_name_index(*rtype).is_some());
            assert_eq!(
                has_host_names,
                row.api.host_names != HostNameFormat::Unused,
                "{}",
                row.info.id
            );
            let has_texts = row.info.types.contains(&RecordType::Txt);
            assert_eq!(has_texts, row.api.texts != TextFormat::Unused, "{}", row.info.id);
        }
    }

    #[test]
    fn writes_host_names_in_the_format_of_the_api() {
        use HostNameFormat::{Any, TrailingDot, TrailingDotInSrv};
        for (format, rtype, value, expected) in [
            (TrailingDot, RecordType::Cname, "www.example.net", "www.example.net."),
            (TrailingDot, RecordType::Mx, "10 mail.example.net", "10 mail.example.net."),
            (TrailingDot, RecordType::Mx, "0 .", "0 ."),
            (TrailingDot, RecordType::Srv, "0 5 443 a.example.net.", "0 5 443 a.example.net."),
            (TrailingDot, RecordType::Https, "1 . alpn=h2", "1 . alpn=h2"),
            (
                TrailingDot,
                RecordType::Https,
                "1 a.example.net  alpn=h2",
                "1 a.example.net.  alpn=h2",
            ),
            (TrailingDot, RecordType::A, "192.0.2.1", "192.0.2.1"),
            (TrailingDotInSrv, RecordType::Mx, "0 .", "0 ."),
            (TrailingDotInSrv, RecordType::Cname, "www.example.net.", "www.example.net"),
            (TrailingDotInSrv, RecordType::Srv, "0 5 443 a.example.net", "0 5 443 a.example.net."),
            (Any, RecordType::Cname, "www.example.net", "www.example.net"),
            (Any, RecordType::Cname, "www.example.net.", "www.example.net."),
        ] {
            assert_eq!(
                row(format, TextFormat::Quoted).to_api_format(rtype, value),
                expected,
                "{format:?}"
            );
        }
    }

    #[test]
    fn completes_relative_host_names_that_an_api_returns() {
        let dotted = row(HostNameFormat::TrailingDot, TextFormat::Quoted);
        for (rtype, value, expected) in [
            (RecordType::Cname, "www.example.net", "www.example.net.example.org."),
            (RecordType::Cname, "www.example.net.", "www.example.net."),
            (RecordType::Cname, "@", "example.org."),
            (RecordType::Mx, "10 mail", "10 mail.example.org."),
        ] {
            assert_eq!(dotted.to_presentation_form(&zone(), rtype, value), expected);
        }
        let bare = row(HostNameFormat::TrailingDotInSrv, TextFormat::Quoted);
        assert_eq!(
            bare.to_presentation_form(&zone(), RecordType::Cname, "a.example.net"),
            "a.example.net"
        );
    }

    #[test]
    fn removes_and_restores_the_quotes_of_texts() {
        let plain = row(HostNameFormat::Unused, TextFormat::Plain);
        let quoted = row(HostNameFormat::Unused, TextFormat::Quoted);
        for (complete, short) in
            [("\"v=spf1 -all\"", "v=spf1 -all"), (r#""a \"b\" c""#, r#"a "b" c"#)]
        {
            assert_eq!(plain.to_api_format(RecordType::Txt, complete), short);
            assert_eq!(quoted.to_api_format(RecordType::Txt, complete), complete);
            for row in [&plain, &quoted] {
                assert_eq!(row.to_presentation_form(&zone(), RecordType::Txt, short), complete);
                assert_eq!(row.to_presentation_form(&zone(), RecordType::Txt, complete), complete);
            }
        }
    }
}
