//! Converts record data between the API's fields and core's text form.
//!
//! Most types only use `content`. MX has its preference in `priority`. CAA, HTTPS, SRV and SVCB are
//! written in `data`, and their `content` is read-only. Source: the record models at
//! <https://developers.cloudflare.com/api/resources/dns/subresources/records/>.

use crate::cloudflare::json::CloudflareRecord;
use crate::json_body::JsonBody;
use dynflare_core::record::RecordType;
use dynflare_record_data::canonical_rdata;
use serde_json::{Value, json};

impl CloudflareRecord {
    /// The data in canonical text form. Invalid data is returned unchanged; `None` if there is
    /// none.
    pub(super) fn canonical_text(&self, rtype: RecordType) -> Option<String> {
        let text = self.presentation_form(rtype).or_else(|| self.content.clone())?;
        Some(canonical_rdata(rtype, &text).unwrap_or(text))
    }

    /// The presentation form, for types whose data consists of several fields.
    fn presentation_form(&self, rtype: RecordType) -> Option<String> {
        let data = self.data.as_ref();
        let number = |key: &str| data?.get(key)?.as_u64();
        let word = |key: &str| data?.get(key)?.as_str();
        match rtype {
            RecordType::A | RecordType::Aaaa | RecordType::Cname | RecordType::Txt => None,
            RecordType::Caa => {
                Some(format!("{} {} {}", number("flags")?, word("tag")?, quoted(word("value")?)))
            }
            RecordType::Https | RecordType::Svcb => {
                let parts = format!(
                    "{} {} {}",
                    number("priority")?,
                    word("target")?,
                    word("value").unwrap_or("")
                );
                Some(parts.trim_end().to_owned())
            }
            RecordType::Mx => Some(format!("{} {}", self.priority?, self.content.as_ref()?)),
            RecordType::Srv => {
                let priority = number("priority")?;
                let weight = number("weight")?;
                let port = number("port")?;
                Some(format!("{priority} {weight} {port} {}", word("target")?))
            }
        }
    }
}

/// Sets the fields for a record's data. Text that is invalid for the type is sent unchanged, so
/// that the API rejects it.
pub(super) fn with_data(mut body: Value, rtype: RecordType, text: &str) -> Value {
    let Some(Value::Object(fields)) = structured_fields(rtype, text) else {
        return body.with("content", text);
    };

    for (name, value) in fields {
        body = body.with(&name, value);
    }
    body
}

/// The fields for types whose data has several parts. `None` for other types, and for invalid text.
fn structured_fields(rtype: RecordType, text: &str) -> Option<Value> {
    let count = match rtype {
        RecordType::Srv => 4,
        RecordType::Mx => 2,
        _ => 3,
    };

    let mut words = text.splitn(count, ' ');
    let mut number = || words.next()?.parse::<u16>().ok();
    match rtype {
        RecordType::A | RecordType::Aaaa | RecordType::Cname | RecordType::Txt => None,
        RecordType::Caa => {
            let flags = number()?;
            let (tag, value) = (words.next()?, unquoted(words.next()?)?);
            Some(json!({ "data": { "flags": flags, "tag": tag, "value": value } }))
        }
        RecordType::Https | RecordType::Svcb => {
            let priority = number()?;
            let (target, value) = (words.next()?, words.next().unwrap_or(""));
            Some(json!({ "data": { "priority": priority, "target": target, "value": value } }))
        }
        RecordType::Mx => {
            let priority = number()?;
            Some(json!({ "content": words.next()?, "priority": priority }))
        }
        RecordType::Srv => {
            let (priority, weight, port) = (number()?, number()?, number()?);
            let data = json!({
                "priority": priority, "weight": weight, "port": port, "target": words.next()?
            });
            Some(json!({ "data": data }))
        }
    }
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The content of a quoted string (RFC 1035 §5.1). Numeric escapes are not supported, because no
/// CAA value needs them.
fn unquoted(text: &str) -> Option<String> {
    let inside = text.strip_prefix('"')?.strip_suffix('"')?;
    let mut plain = String::with_capacity(inside.len());
    let mut rest = inside.chars();
    while let Some(c) = rest.next() {
        plain.push(if c == '\\' { rest.next().filter(|c| !c.is_ascii_digit())? } else { c });
    }
    Some(plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(fields: &Value) -> CloudflareRecord {
        let record = fields.clone().with("id", "1").with("name", "example.org").with("type", "");
        serde_json::from_value(record).expect("a record")
    }

    #[test]
    fn every_type_survives_a_round_trip() {
        let cases = [
            (RecordType::A, "192.0.2.1", json!({ "content": "192.0.2.1" })),
            (RecordType::Aaaa, "2001:db8::1", json!({ "content": "2001:db8::1" })),
            (RecordType::Cname, "www.example.org", json!({ "content": "www.example.org" })),
            (RecordType::Txt, "\"v=spf1 -all\"", json!({ "content": "\"v=spf1 -all\"" })),
            (
                RecordType::Mx,
                "10 mail.example.org",
                json!({ "content": "mail.example.org", "priority": 10 }),
            ),
            (
                RecordType::Caa,
                "0 issue \"ca.example\"",
                json!({ "data": { "flags": 0, "tag": "issue", "value": "ca.example" } }),
            ),
            (
                RecordType::Srv,
                "10 5 5060 sip.example.org",
                json!({
                    "data": {
                        "priority": 10, "weight": 5, "port": 5060, "target": "sip.example.org"
                    }
                }),
            ),
            (
                RecordType::Svcb,
                "0 www.example.org",
                json!({ "data": { "priority": 0, "target": "www.example.org", "value": "" } }),
            ),
        ];
        for (rtype, text, expected) in cases {
            let written = with_data(json!({}), rtype, text);
            assert_eq!(written, expected, "{rtype}");
            assert_eq!(shown(&written).canonical_text(rtype).as_deref(), Some(text), "{rtype}");
        }
        let https = "1 . alpn=\"h2,h3\" ipv4hint=\"192.0.2.1\"";
        let text = canonical_rdata(RecordType::Https, https).expect("valid");
        let written = with_data(json!({}), RecordType::Https, &text);
        assert_eq!(written["data"]["target"], ".");
        assert_eq!(shown(&written).canonical_text(RecordType::Https), Some(text));
    }

    #[test]
    fn normalizes_different_spellings_of_a_value() {
        let text =
            |rtype, content: &str| shown(&json!({ "content": content })).canonical_text(rtype);
        assert_eq!(text(RecordType::Aaaa, "2001:0DB8:0:0::1").as_deref(), Some("2001:db8::1"));
        assert_eq!(text(RecordType::Cname, "WWW.Example.ORG.").as_deref(), Some("www.example.org"));
        assert_eq!(text(RecordType::Txt, "v=spf1 -all").as_deref(), Some("\"v=spf1 -all\""));
        assert_eq!(text(RecordType::Txt, "\"v=spf1 -all\"").as_deref(), Some("\"v=spf1 -all\""));
        assert_eq!(text(RecordType::A, "not an address").as_deref(), Some("not an address"));
    }

    #[test]
    fn sends_invalid_text_unchanged() {
        for rtype in [RecordType::Caa, RecordType::Https, RecordType::Mx, RecordType::Srv] {
            assert_eq!(
                with_data(json!({}), rtype, "what is this"),
                json!({ "content": "what is this" })
            );
        }
    }
}
