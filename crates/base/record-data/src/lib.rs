//! Converts record data between text (presentation form) and wire form, for the types that Dynflare
//! writes.
//!
//! Each value has exactly one canonical text, so that texts can be compared: addresses as in RFC
//! 5952, numbers without leading zeros, names without the trailing dot, strings quoted, service
//! parameters ordered by key. Names in a text are absolute, with or without the trailing dot.
//!
//! TXT content that does not begin with a quote is a single string, including its spaces. RFC 1035
//! §5.1 would split it at the spaces, but a user who writes `v=spf1 ip4:192.0.2.1 -all` means one
//! string.
//!
//! [`TsigAlgorithm`] is here because the DNS client and the name server both need it as text and on
//! the wire.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod service_params;
mod tsig_algorithm;

pub use tsig_algorithm::{TsigAlgorithm, UnsupportedTsigAlgorithm};

use domain::base::Rtype;
use domain::base::charstr::DisplayQuoted;
use domain::base::name::{Name, ParsedName};
use domain::base::rdata::{ParseRecordData, RecordData};
use domain::base::wire::ParseError;
use domain::dep::octseq::{Octets, Parser};
use domain::rdata::{A, Aaaa, Caa, Cname, Mx, Srv, Svcb, Txt};
use dynflare_core::record::RecordType;
use std::fmt::Display;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// Why a text is not valid data of a type, as a clause: "expected PRIORITY TARGET".
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct PresentationError(String);

impl PresentationError {
    fn new(description: impl Into<String>) -> Self {
        Self(description.into())
    }
}

/// The canonical text of the value that `text` describes. Names are converted to lower case (RFC
/// 4034 §6.2).
pub fn canonical_rdata(rtype: RecordType, text: &str) -> Result<String, PresentationError> {
    let octets = to_wire(rtype, text)?;
    let text = to_text(rtype, &octets)
        .map_err(|_| PresentationError::new("the value cannot be encoded"))?;
    Ok(match rtype {
        RecordType::Cname | RecordType::Mx | RecordType::Srv => text.to_ascii_lowercase(),
        RecordType::Https | RecordType::Svcb => lower_target(&text),
        RecordType::A | RecordType::Aaaa | RecordType::Caa | RecordType::Txt => text,
    })
}

/// Converts uncompressed data in wire form to text.
pub fn to_text(rtype: RecordType, octets: &[u8]) -> Result<String, PresentationError> {
    let mut parser = Parser::from_ref(octets);
    let text = from_wire(rtype, &mut parser).ok().filter(|_| parser.remaining() == 0);
    text.ok_or_else(|| PresentationError(format!("invalid data for the type {rtype}")))
}

/// Converts the target, which is the second field, to lower case. The parameters keep their case.
fn lower_target(text: &str) -> String {
    let mut fields: Vec<String> = text.splitn(3, ' ').map(str::to_owned).collect();
    if let Some(target) = fields.get_mut(1) {
        target.make_ascii_lowercase();
    }

    fields.join(" ")
}

/// Converts `text` to wire form, without name compression (RFC 1035 §3.2.1).
pub fn to_wire(rtype: RecordType, text: &str) -> Result<Vec<u8>, PresentationError> {
    if rtype == RecordType::Txt && !text.starts_with('"') {
        return plain_text(text);
    }
    let tokens = tokens(text)?;
    match (rtype, tokens.as_slice()) {
        (RecordType::A, [address]) => {
            let address: Ipv4Addr = number(address, "an IPv4 address")?;
            Ok(address.octets().to_vec())
        }
        (RecordType::Aaaa, [address]) => {
            let address: Ipv6Addr = number(address, "an IPv6 address")?;
            Ok(address.octets().to_vec())
        }
        (RecordType::Cname, [target]) => name(target),
        (RecordType::Mx, [preference, exchange]) => {
            Ok([u16_octets(preference)?, name(exchange)?].concat())
        }
        (RecordType::Srv, [priority, weight, port, target]) => {
            Ok([u16_octets(priority)?, u16_octets(weight)?, u16_octets(port)?, name(target)?]
                .concat())
        }
        (RecordType::Caa, [flags, tag, value]) => caa(flags, tag, value),
        (RecordType::Https | RecordType::Svcb, [priority, target, parameters @ ..]) => {
            let parameters = service_params::to_wire(parameters)?;
            Ok([u16_octets(priority)?, name(target)?, parameters].concat())
        }
        (RecordType::Txt, strings) => strings
            .iter()
            .map(character_string)
            .collect::<Result<Vec<_>, _>>()
            .map(|all| all.concat()),
        (rtype, _) => Err(PresentationError(format!("expected {}", form(rtype)))),
    }
}

/// The fields of a type, as shown to the user.
fn form(rtype: RecordType) -> &'static str {
    match rtype {
        RecordType::A => "one IPv4 address",
        RecordType::Aaaa => "one IPv6 address",
        RecordType::Caa => "FLAGS TAG \"VALUE\"",
        RecordType::Cname => "one name",
        RecordType::Https | RecordType::Svcb => "PRIORITY TARGET [KEY=VALUE ...]",
        RecordType::Mx => "PREFERENCE NAME",
        RecordType::Srv => "PRIORITY WEIGHT PORT TARGET",
        RecordType::Txt => "text",
    }
}

/// The data of a record in a message as text. Records of other types are skipped when parsing.
#[derive(Debug)]
pub struct RdataText {
    /// Its type.
    pub rtype: RecordType,
    /// Its data.
    pub text: String,
}

impl RecordData for RdataText {
    fn rtype(&self) -> Rtype {
        Rtype::from_int(self.rtype.code())
    }
}

impl<'a, Octs: Octets + ?Sized> ParseRecordData<'a, Octs> for RdataText {
    fn parse_rdata(
        rtype: Rtype,
        parser: &mut Parser<'a, Octs>,
    ) -> Result<Option<Self>, ParseError> {
        let Some(rtype) = RecordType::all().find(|known| known.code() == rtype.to_int()) else {
            return Ok(None);
        };
        from_wire(rtype, parser).map(|text| Some(Self { rtype, text }))
    }
}

/// The text of the data at `parser`. The parser must end after the data.
fn from_wire<Octs>(rtype: RecordType, parser: &mut Parser<'_, Octs>) -> Result<String, ParseError>
where
    Octs: Octets + ?Sized,
{
    Ok(match rtype {
        RecordType::A => A::parse(parser)?.to_string(),
        RecordType::Aaaa => Aaaa::parse(parser)?.to_string(),
        RecordType::Caa => Caa::parse(parser)?.to_string(),
        RecordType::Cname => bare(Cname::<ParsedName<_>>::parse(parser)?.cname()),
        // Both types have the same format (RFC 9460 §9).
        RecordType::Https | RecordType::Svcb => {
            let svcb = Svcb::<_, ParsedName<_>>::parse(parser)?;
            let mut fields = vec![svcb.priority().to_string(), bare(svcb.target())];
            fields.extend(service_params::from_wire(svcb.params().as_slice())?);
            fields.join(" ")
        }
        RecordType::Mx => {
            let mx = Mx::<ParsedName<_>>::parse(parser)?;
            format!("{} {}", mx.preference(), bare(mx.exchange()))
        }
        RecordType::Srv => {
            let srv = Srv::<ParsedName<_>>::parse(parser)?;
            format!("{} {} {} {}", srv.priority(), srv.weight(), srv.port(), bare(srv.target()))
        }
        RecordType::Txt => {
            let txt = Txt::parse(parser)?;
            let strings: Vec<String> = txt.iter().map(quoted).collect();
            strings.join(" ")
        }
    })
}

/// A name without the trailing dot. The root is a single dot.
fn bare(name: &impl Display) -> String {
    let text = name.to_string();
    if text.is_empty() { ".".to_owned() } else { text }
}

fn quoted(octets: &[u8]) -> String {
    DisplayQuoted::from_slice(octets).to_string()
}

/// A field of a text without its quotes, but with its escape sequences.
type Token = String;

/// Splits a text at spaces outside quotes. A quote can begin inside a field (`alpn="h2,h3"`, RFC
/// 9460 §2.1).
fn tokens(text: &str) -> Result<Vec<Token>, PresentationError> {
    let (mut tokens, mut current, mut inside) = (Vec::new(), None::<String>, false);
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '"' => {
                inside = !inside;
                current.get_or_insert_default();
            }
            '\\' => {
                let next = letters.next().ok_or_else(|| {
                    PresentationError::new("the text ends with a single backslash")
                })?;
                current.get_or_insert_default().extend(['\\', next]);
            }
            space if space.is_ascii_whitespace() && !inside => tokens.extend(current.take()),
            letter => current.get_or_insert_default().push(letter),
        }
    }
    if inside {
        return Err(PresentationError::new("a closing quote is missing"));
    }
    tokens.extend(current);
    Ok(tokens)
}

/// Decodes the escape sequences of a field: `\DDD` is an octet by its number, `\X` is X itself (RFC
/// 1035 §5.1).
fn octets(token: &str) -> Result<Vec<u8>, PresentationError> {
    let (mut octets, mut rest) = (Vec::new(), token);
    while let Some((before, after)) = rest.split_once('\\') {
        octets.extend_from_slice(before.as_bytes());
        if after.starts_with(|c: char| c.is_ascii_digit()) {
            let octet = after.get(..3).and_then(|digits| digits.parse().ok());
            octets.push(octet.ok_or_else(|| {
                PresentationError::new(
                    "a number after a backslash must have three digits and be at most 255",
                )
            })?);
            rest = &after[3..];
        } else {
            let length = after.chars().next().map_or(0, char::len_utf8);
            octets.extend_from_slice(&after.as_bytes()[..length]);
            rest = &after[length..];
        }
    }
    octets.extend_from_slice(rest.as_bytes());
    Ok(octets)
}

/// Parses a number or an address.
fn number<T: FromStr>(token: &str, description: &str) -> Result<T, PresentationError> {
    token.parse().map_err(|_| PresentationError(format!("{token:?} is not {description}")))
}

fn u16_octets(token: &Token) -> Result<Vec<u8>, PresentationError> {
    Ok(number::<u16>(token, "a number from 0 to 65535")?.to_be_bytes().to_vec())
}

fn name(token: &Token) -> Result<Vec<u8>, PresentationError> {
    let name = Name::<Vec<u8>>::from_str(token)
        .map_err(|error| PresentationError(format!("{token:?} is not a name: {error}")))?;
    Ok(name.into_octets())
}

fn character_string(token: &Token) -> Result<Vec<u8>, PresentationError> {
    with_length(&octets(token)?)
        .ok_or_else(|| PresentationError::new("a quoted string is longer than 255 bytes"))
}

/// The octets after one with their number (RFC 1035 §3.3). `None` if there are more than 255.
fn with_length(octets: &[u8]) -> Option<Vec<u8>> {
    Some([&[u8::try_from(octets.len()).ok()?], octets].concat())
}

/// Splits a text into as many strings as it needs.
fn plain_text(text: &str) -> Result<Vec<u8>, PresentationError> {
    if text.is_empty() {
        return Err(PresentationError::new("the text is empty; write \"\" for an empty string"));
    }
    let chunks = text.as_bytes().chunks(255);
    let octets: Vec<u8> =
        chunks.flat_map(|chunk| with_length(chunk).expect("chunks of at most 255")).collect();
    if octets.len() > usize::from(u16::MAX) {
        return Err(PresentationError::new("the text is too long for a record"));
    }
    Ok(octets)
}

fn caa(flags: &Token, tag: &Token, value: &Token) -> Result<Vec<u8>, PresentationError> {
    let flags: u8 = number(flags, "a number from 0 to 255")?;
    let is_word = !tag.is_empty() && tag.bytes().all(|octet| octet.is_ascii_alphanumeric());
    let Some(tag) = with_length(tag.as_bytes()).filter(|_| is_word) else {
        return Err(PresentationError(format!("{tag:?} is not a valid CAA tag such as issue")));
    };

    Ok([vec![flags], tag, octets(value)?].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_has_one_canonical_text() {
        let table = [
            (RecordType::A, "203.0.113.7", "203.0.113.7"),
            (RecordType::Aaaa, "2001:DB8:0:0::1", "2001:db8::1"),
            (RecordType::Caa, "0 issue ca.example.org", "0 issue \"ca.example.org\""),
            (
                RecordType::Caa,
                "128 issue \"ca.example.org; x=y\"",
                "128 issue \"ca.example.org; x=y\"",
            ),
            (RecordType::Cname, "Home.Example.ORG.", "home.example.org"),
            (RecordType::Https, "0 WWW.example.org", "0 www.example.org"),
            (RecordType::Https, "1 . alpn=h2,h3", "1 . alpn=\"h2,h3\""),
            (RecordType::Https, "1 .", "1 ."),
            (
                RecordType::Svcb,
                "16 foo.example.org. port=53 ipv6hint=2001:DB8::1,2001:db8::2 alpn=\"h2,h3-19\" \
                 ipv4hint=192.0.2.1",
                "16 foo.example.org alpn=\"h2,h3-19\" port=\"53\" ipv4hint=\"192.0.2.1\" \
                 ipv6hint=\"2001:db8::1,2001:db8::2\"",
            ),
            (
                RecordType::Svcb,
                "1 . key667=hello mandatory=port,alpn no-default-alpn alpn=h2 port=8443 ech=AAEC",
                "1 . mandatory=\"alpn,port\" alpn=\"h2\" no-default-alpn port=\"8443\" \
                 ech=\"AAEC\" key667=\"hello\"",
            ),
            (
                RecordType::Svcb,
                "1 . ohttp dohpath=/dns-query{?dns} alpn=h2",
                "1 . alpn=\"h2\" dohpath=\"/dns-query{?dns}\" ohttp",
            ),
            // RFC 9460, appendix D.2, figure 10: a comma and a backslash inside an identifier.
            (
                RecordType::Svcb,
                r#"16 foo.example.org. alpn="f\\\\oo\\,bar,h2""#,
                r#"16 foo.example.org alpn="f\\\\oo\\,bar,h2""#,
            ),
            (RecordType::Mx, "010 mail.example.org.", "10 mail.example.org"),
            (RecordType::Mx, "0 .", "0 ."),
            (RecordType::Srv, "0 5 5060 Sip.example.org", "0 5 5060 sip.example.org"),
            (RecordType::Txt, "v=spf1 ip4:203.0.113.7 -all", "\"v=spf1 ip4:203.0.113.7 -all\""),
            (RecordType::Txt, "say \"hi\" \\ there", "\"say \\\"hi\\\" \\\\ there\""),
            (RecordType::Txt, "\"two\"   \"strings\"", "\"two\" \"strings\""),
            (RecordType::Txt, "\"\"", "\"\""),
            (RecordType::Txt, "\"\\007;\"", "\"\\007;\""),
            (RecordType::Txt, "bücher", "\"b\\195\\188cher\""),
        ];
        for (rtype, given, expected) in table {
            assert_eq!(canonical_rdata(rtype, given).as_deref(), Ok(expected), "{rtype} {given}");
            assert_eq!(
                canonical_rdata(rtype, expected).as_deref(),
                Ok(expected),
                "{rtype} {given}, again"
            );
        }
    }

    #[test]
    fn splits_a_long_text_into_several_strings() {
        let text = "x".repeat(300);
        let expected = format!("\"{}\" \"{}\"", "x".repeat(255), "x".repeat(45));
        assert_eq!(canonical_rdata(RecordType::Txt, &text), Ok(expected));
    }

    #[test]
    fn errors_name_the_expected_content() {
        let long = format!("\"{}\"", "x".repeat(256));
        let table = [
            (RecordType::A, "2001:db8::1", "\"2001:db8::1\" is not an IPv4 address"),
            (RecordType::A, "", "expected one IPv4 address"),
            (RecordType::A, "192.0.2.1 192.0.2.2", "expected one IPv4 address"),
            (RecordType::Aaaa, "192.0.2.1", "\"192.0.2.1\" is not an IPv6 address"),
            (RecordType::Caa, "0 is-sue x", "\"is-sue\" is not a valid CAA tag such as issue"),
            (RecordType::Cname, "a b", "expected one name"),
            (RecordType::Https, "1", "expected PRIORITY TARGET [KEY=VALUE ...]"),
            (RecordType::Https, "1 . color=red", "\"color\" is not a service parameter"),
            (RecordType::Https, "1 . port=1 port=2", "the service parameter port is given twice"),
            (
                RecordType::Https,
                "1 . mandatory=alpn",
                "the mandatory service parameter alpn is missing",
            ),
            (
                RecordType::Https,
                "1 . no-default-alpn=1",
                "the service parameter no-default-alpn takes no value",
            ),
            (RecordType::Https, "1 . alpn", "the service parameter alpn needs a value"),
            (
                RecordType::Https,
                "1 . no-default-alpn",
                "the service parameter no-default-alpn requires alpn",
            ),
            (
                RecordType::Https,
                "1 . mandatory=port,alpn,port alpn=h2 port=1",
                "mandatory lists port twice",
            ),
            (
                RecordType::Https,
                "1 . mandatory=alpn,mandatory alpn=h2",
                "mandatory lists mandatory although it always is mandatory",
            ),
            (RecordType::Https, "1 . key65535=x", "\"key65535\" is not a service parameter"),
            (
                RecordType::Https,
                "1 . ipv4hint=2001:db8::1",
                "\"2001:db8::1\" is not an IPv4 address",
            ),
            (RecordType::Mx, "mail.example.org", "expected PREFERENCE NAME"),
            (RecordType::Mx, "70000 mail.example.org", "\"70000\" is not a number from 0 to 65535"),
            (RecordType::Srv, "0 0 sip.example.org", "expected PRIORITY WEIGHT PORT TARGET"),
            (RecordType::Txt, "\"open", "a closing quote is missing"),
            (
                RecordType::Txt,
                "\"\\999\"",
                "a number after a backslash must have three digits and be at most 255",
            ),
            (RecordType::Txt, "\"end\\", "the text ends with a single backslash"),
            (RecordType::Txt, "", "the text is empty; write \"\" for an empty string"),
            (RecordType::Txt, &long, "a quoted string is longer than 255 bytes"),
        ];
        for (rtype, given, expected) in table {
            assert_eq!(
                canonical_rdata(rtype, given),
                Err(PresentationError::new(expected)),
                "{rtype} {given}"
            );
        }
    }
}
