//! The hints for a container that still has the variables of another client.
//!
//! Its user has only replaced the image, and so has neither a file that `dynflare set` could change,
//! nor a place for `?proxied=true`. Like the rest of a command, such advice is translated when the
//! message is shown: "run `dynflare set NAME proxied=false`" becomes "set `PROXIED=false`".

use crate::shell::code_spans::code_spans;
use dynflare_core::record::notation::{RecordNotation, split_options};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

/// The words with which hints introduce a command, an option or a record, longest first. The
/// translation has its own verb.
const VERBS: [&str; 12] = [
    "give the hostname the option ",
    "write the hostname as ",
    "write the record as ",
    "give it the option ",
    "add the record ",
    "write it as ",
    "give it ",
    "as in ",
    "add ",
    "run ",
    "set ",
    "use ",
];

/// The places to which hints add a hostname.
const HOSTNAME_PLACES: [&str; 6] = [
    " to DOMAINS",
    " to IP4_DOMAINS",
    " to IP6_DOMAINS",
    " to SUBDOMAINS",
    " to SUBDOMAIN",
    " to ZONE",
];

/// A client whose container has been replaced with Dynflare's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
pub enum ReplacedClient {
    /// `linuxserver/duckdns`.
    #[display("linuxserver/duckdns")]
    Duckdns,
    /// `favonia/cloudflare-ddns`.
    #[display("favonia/cloudflare-ddns")]
    Favonia,
    /// `oznu/cloudflare-ddns`.
    #[display("oznu/cloudflare-ddns")]
    Oznu,
}

impl ReplacedClient {
    /// How the user gets a configuration file.
    pub const IMPORT_STEP: &str = "import your Compose file with `dynflare import FILE --output \
                                   dynflare-config/dynflare.toml`";

    /// The usual variable with its hostnames.
    pub fn hostname_variable(self) -> &'static str {
        match self {
            Self::Duckdns => "SUBDOMAINS",
            Self::Favonia => "DOMAINS",
            Self::Oznu => "SUBDOMAIN",
        }
    }

    /// The step that gives a hostname these record types, such as `A` or `A+AAAA`.
    pub fn type_step(self, types: &str) -> String {
        let step = match (self, types) {
            (Self::Duckdns, "A") => "set `UPDATE_IP=ipv4`",
            (Self::Duckdns, "AAAA") => "set `UPDATE_IP=ipv6`",
            (Self::Duckdns, _) => "set `UPDATE_IP=both`",
            (Self::Favonia, "A") => "list the hostname only in IP4_DOMAINS",
            (Self::Favonia, "AAAA") => "list the hostname only in IP6_DOMAINS",
            (Self::Favonia, _) => "create the missing record at Cloudflare for a name in DOMAINS",
            (Self::Oznu, "A") => "set `RRTYPE=A`",
            (Self::Oznu, "AAAA") => "set `RRTYPE=AAAA`",
            (Self::Oznu, _) => "add a second service with the other RRTYPE",
        };
        step.to_owned()
    }

    /// Translates the advice in a message. The result stays the same if this is repeated.
    pub(super) fn translate(self, message: &str) -> String {
        let mut translated = String::with_capacity(message.len());
        let mut end = 0;
        for span in code_spans(message) {
            let before = &message[end..span.start - 1];
            let after = &message[span.end + 1..];
            let code = &message[span];

            let verb = VERBS.into_iter().find(|verb| before.ends_with(verb));
            let place = HOSTNAME_PLACES.into_iter().find(|place| after.starts_with(place));
            let step = if place.is_some() || code.starts_with("dynflare add ") {
                Some(self.adding_step(code))
            } else {
                self.step_for(code, verb.is_some())
            };
            let Some(step) = step else { continue };

            translated.push_str(&before[..before.len() - verb.map_or(0, str::len)]);
            push_step(&mut translated, &step);
            let rest = after.strip_prefix(place.unwrap_or(" to the record")).unwrap_or(after);
            end = message.len() - rest.len();
        }
        translated + &message[end..]
    }

    /// The step for a command, a setting, an option or a record. Without a verb, a record is only
    /// mentioned.
    fn step_for(self, code: &str, has_verb: bool) -> Option<String> {
        if code == "allow_vpn = true" {
            return Some("set `DYNFLARE_ALLOW_VPN=true`".to_owned());
        }
        if let Some(arguments) = code.strip_prefix("dynflare set ") {
            return self.option_step(arguments.split(' ').nth(1)?);
        }
        if code.starts_with("proxied=") {
            return self.option_step(code);
        }
        if !has_verb || code.contains([' ', '/']) {
            return None;
        }

        match split_options(code) {
            (_, "") => {
                let (_, types) = RecordNotation::parse(code)?.zone_and_types?;
                Some(self.type_step(types.text))
            }
            (_, option) => self.option_step(option),
        }
    }

    /// The step for `KEY=VALUE`.
    fn option_step(self, option: &str) -> Option<String> {
        Some(match option.split_once('=')? {
            ("confirm", value) => format!("set `DYNFLARE_CONFIRM={value}`"),
            ("proxied", value) => format!("set `PROXIED={value}`"),
            ("ttl", _) => "change the TTL at your provider".to_owned(),
            ("type", types) => self.type_step(types),
            (key, _) => format!("import your Compose file, and use the option `{key}`"),
        })
    }

    /// The step that adds the hostnames of these records, or of this `add` command.
    fn adding_step(self, code: &str) -> String {
        let records = code.strip_prefix("dynflare add ").unwrap_or(code).split([',', ' ']);
        let names = records.map(hostname).unique().join(",");

        match self {
            Self::Duckdns | Self::Favonia => {
                format!("add `{names}` to {}", self.hostname_variable())
            }
            Self::Oznu => format!("add a service for `{names}`"),
        }
    }
}

/// Appends a step, unless the hint has just given the same one in another notation.
fn push_step(text: &mut String, step: &str) {
    let sentence = text.strip_suffix(", or ").or_else(|| text.strip_suffix(", "));
    match sentence.filter(|sentence| sentence.ends_with(step)) {
        Some(sentence) => text.truncate(sentence.len()),
        None => text.push_str(step),
    }
}

/// The full hostname of a record.
fn hostname(record: &str) -> String {
    let record = record.trim_matches('\'');
    let Some(notation) = RecordNotation::parse(record) else { return record.to_owned() };

    let zone = notation.zone_and_types.map_or("auto", |(zone, _)| zone.text);
    match (zone, notation.name.text) {
        ("auto", name) | (name, "@") => name.to_owned(),
        (zone, name) => format!("{name}.{zone}"),
    }
}

#[cfg(test)]
mod tests {
    use super::ReplacedClient::{Duckdns, Favonia, Oznu};

    #[test]
    fn advice_names_the_variables_of_the_client() {
        for (client, written, expected) in [
            (
                Favonia,
                "for a website, give it the option `proxied=true`; for SSH, give it \
                 `proxied=false`, as in `HOSTNAME?proxied=false`",
                "for a website, set `PROXIED=true`; for SSH, set `PROXIED=false`",
            ),
            (
                Favonia,
                "run `dynflare set a.org confirm=false`, or add `?confirm=false` to the record",
                "set `DYNFLARE_CONFIRM=false`",
            ),
            (
                Favonia,
                "stop the VPN, or set `allow_vpn = true` if you want it",
                "stop the VPN, or set `DYNFLARE_ALLOW_VPN=true` if you want it",
            ),
            (
                Favonia,
                "add `cloudflare:a.org:A:www?proxied=true,b.org` to IP4_DOMAINS now",
                "add `www.a.org,b.org` to DOMAINS now",
            ),
            (Oznu, "add `cloudflare:a.org:A:@` to ZONE", "add a service for `a.org`"),
            (Oznu, "write it as `cloudflare:a.org:AAAA:www`", "set `RRTYPE=AAAA`"),
            (Duckdns, "run `dynflare set a.duckdns.org type=A`.", "set `UPDATE_IP=ipv4`."),
            (
                Duckdns,
                "add the record `duckdns:auto:A:a.duckdns.org?paused=true`",
                "import your Compose file, and use the option `paused`",
            ),
        ] {
            assert_eq!(client.translate(written), expected);
            assert_eq!(client.translate(expected), expected, "the log adapts a message twice");
        }
    }

    #[test]
    fn other_code_stays_as_it_is() {
        let message = "`cloudflare:auto:A:a.org` is invalid; run `dynflare plan`, use `a.org`, or \
                       set `https://a.org/?b=c`";
        assert_eq!(Favonia.translate(message), message);
    }
}
