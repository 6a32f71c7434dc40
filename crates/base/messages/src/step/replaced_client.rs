//! The steps for a container that still has the variables of another client.
//!
//! Its user has only replaced the image, and so has neither a file that `dynflare set` could change,
//! nor a place for `?proxied=true`. Each step is therefore one of that client's variables, or one of
//! our general settings as a variable. For anything else, the user needs a configuration file.

use crate::container;
use crate::step::entry::{key_of, options_of};
use crate::step::{HintStep, StepHostname, allowing, removal, setting};
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::RecordNotation;
use dynflare_core::saved_state::RecordListKind;
use itertools::Itertools as _;

/// A client whose container has been replaced with Dynflare's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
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
    /// How the user gets a configuration file. The import reads no manifests of Kubernetes.
    pub fn import_step() -> &'static str {
        if container::is_pod() {
            "copy the pod's variables into a file, one NAME=VALUE in each line, and import it with \
             `dynflare import FILE --output dynflare.toml`"
        } else {
            "import your Compose file with `dynflare import FILE --output \
             dynflare-config/dynflare.toml`"
        }
    }

    /// The usual variable with its hostnames.
    pub fn hostname_variable(self) -> &'static str {
        match self {
            Self::Duckdns => "SUBDOMAINS",
            Self::Favonia => "DOMAINS",
            Self::Oznu => "SUBDOMAIN",
        }
    }

    /// The client to which a list of hostnames belongs, unless it is one of Dynflare's own.
    pub(super) fn of_list(list: &RecordListKind) -> Option<Self> {
        let RecordListKind::Variable(name) = list else { return None };
        match name.as_str() {
            "SUBDOMAINS" => Some(Self::Duckdns),
            "DOMAINS" | "IP4_DOMAINS" | "IP6_DOMAINS" => Some(Self::Favonia),
            "SUBDOMAIN" | "ZONE" => Some(Self::Oznu),
            _ => None,
        }
    }

    /// The words for a step. `list` is one of this client's.
    pub(super) fn words(self, step: &HintStep, list: &RecordListKind) -> String {
        let words = match step {
            HintStep::Add(entries) => self.adding(entries),
            HintStep::Remove(hostname) => Some(match (self, list) {
                (Self::Duckdns | Self::Favonia, RecordListKind::Variable(name)) => {
                    removal(hostname, name)
                }
                _ => "remove this container".to_owned(),
            }),
            HintStep::SetOptions(hostname, options) => match &options[..] {
                [(key, value)] => self.option(hostname, key, value, list),
                _ => None,
            },
            HintStep::SetTypesOfEach(_, "A") if self == Self::Favonia => {
                Some("set `IP6_PROVIDER=none`".to_owned())
            }
            HintStep::SetTypesOfEach(_, types) => Some(self.types(&"each hostname".into(), types)),
            HintStep::WriteTypes(_, types) => Some(self.types(&"the hostname".into(), types)),
            HintStep::ChooseProxy(is_on) => Some(format!("set `PROXIED={is_on}`")),
            // With `PROXIED=false`, each later website would lose the proxy, too.
            HintStep::BypassProxy(name) if self == Self::Favonia => Some(format!(
                "set `PROXIED=!is({name})` (in quotes in YAML), and list your other direct \
                 hostnames in the parentheses, with commas"
            )),
            HintStep::BypassProxy(_) => Some(self.words(&HintStep::ChooseProxy(false), list)),
            // Only oznu's variables have a zone. With the old `SUBDOMAIN`, the new zone would give
            // another hostname.
            HintStep::WriteZone { zone, name, .. } => Some(match name.as_str() {
                "@" => format!("set `ZONE={zone}`, and delete SUBDOMAIN"),
                _ => format!("set `ZONE={zone}` and `SUBDOMAIN={name}`"),
            }),
            HintStep::KeepOtherType(hostname, staying) => Some(match hostname.omitted_type() {
                Some(_) => "ignore this note".to_owned(),
                None => self.types(hostname, staying.as_str()),
            }),
            HintStep::Allow(network) => Some(allowing(network, list)),
            HintStep::Setting(key, value) => Some(setting(key, value, list)),
            HintStep::Enforce(..) | HintStep::ChooseInterface | HintStep::AddSourceOption(_) => {
                None
            }
        };

        words.unwrap_or_else(|| {
            format!("first {}, because the variables of {self} cannot do that", Self::import_step())
        })
    }

    /// The clients only give `PROXIED` and `TTL` to new records, so existing ones are changed at
    /// the provider.
    fn option(
        self,
        hostname: &StepHostname,
        key: &str,
        value: &str,
        list: &RecordListKind,
    ) -> Option<String> {
        let name = &hostname.name;
        Some(match (key, value) {
            ("confirm", _) => setting(key, value, list),
            ("proxied", "true") => format!("turn on the proxy for {name} at Cloudflare"),
            ("proxied", "false") => format!("turn off the proxy for {name} at Cloudflare"),
            ("ttl", _) => format!("set the TTL of {name} to {value} at your DNS provider"),
            ("type", _) => self.types(hostname, value),
            _ => return None,
        })
    }

    /// The step that gives a hostname these record types, such as `A` or `A+AAAA`.
    fn types(self, hostname: &StepHostname, types: &str) -> String {
        let name = &hostname.name;
        let omitted = hostname.omitted_type();

        match (self, types) {
            (Self::Duckdns, "A") => "set `UPDATE_IP=ipv4`".to_owned(),
            (Self::Duckdns, "AAAA") => "set `UPDATE_IP=ipv6`".to_owned(),
            (Self::Duckdns, _) => "set `UPDATE_IP=both`".to_owned(),
            (Self::Favonia, "A" | "AAAA") => {
                format!("list {name} only in {}", favonia_variable(Some(types)))
            }
            (Self::Favonia, _) => {
                let step = format!("list {name} in both IP4_DOMAINS and IP6_DOMAINS");
                match omitted {
                    Some(RecordType::A) => format!("{step}, without `IP4_PROVIDER=none`"),
                    Some(_) => format!("{step}, without `IP6_PROVIDER=none`"),
                    None => step,
                }
            }
            (Self::Oznu, "A" | "AAAA") => format!("set `RRTYPE={types}`"),
            (Self::Oznu, _) => {
                let other = omitted.unwrap_or(RecordType::Aaaa);
                format!("add a container like this one with `RRTYPE={other}`")
            }
        }
    }

    /// The step that adds these entries. `None` if one of them cannot be written in the variables.
    fn adding(self, entries: &[String]) -> Option<String> {
        let hostnames: Vec<_> =
            entries.iter().map(|entry| AddedHostname::of_entry(entry)).collect::<Option<_>>()?;

        let mut steps = Vec::new();
        for single_type in hostnames.iter().map(|hostname| hostname.single_type).unique() {
            let of_type = hostnames.iter().filter(|one| one.single_type == single_type);
            let names = of_type.map(|hostname| hostname.name.as_str()).unique().collect_vec();

            steps.push(match self {
                Self::Duckdns => {
                    let labels = names.iter().map(|name| name.strip_suffix(".duckdns.org"));
                    let labels: Vec<_> = labels.collect::<Option<_>>()?;
                    format!("add `{}` to SUBDOMAINS", labels.join(","))
                }
                Self::Favonia => {
                    format!("add `{}` to {}", names.join(","), favonia_variable(single_type))
                }
                Self::Oznu => {
                    let each = if names.len() > 1 { "each of " } else { "" };
                    let rtype = single_type.map_or_default(|one| format!(" with `RRTYPE={one}`"));
                    format!("add a container like this one for {each}{}{rtype}", names.join(", "))
                }
            });
        }
        Some(steps.join(", and "))
    }
}

/// The variable for the hostnames with only this type, or else with both.
fn favonia_variable(single_type: Option<&str>) -> &'static str {
    match single_type {
        Some("A") => "IP4_DOMAINS",
        Some("AAAA") => "IP6_DOMAINS",
        _ => "DOMAINS",
    }
}

/// What these clients can know about an entry.
struct AddedHostname<'e> {
    name: String,
    /// The hostname's other record may belong to another machine, so it must not get both types.
    single_type: Option<&'e str>,
}

impl<'e> AddedHostname<'e> {
    /// `None` if the entry would get another address without its options.
    fn of_entry(entry: &'e str) -> Option<Self> {
        if !options_of(entry).all(|option| matches!(key_of(option), "proxied" | "zone_id")) {
            return None;
        }

        let notation = RecordNotation::parse(entry)?;
        let Some((zone, types)) = notation.zone_and_types else {
            return Some(Self { name: notation.name.text.to_owned(), single_type: None });
        };
        let name = match (zone.text, notation.name.text) {
            ("auto", name) | (name, "@") => name.to_owned(),
            (zone, name) if name.ends_with(&format!(".{zone}")) => name.to_owned(),
            (zone, name) => format!("{name}.{zone}"),
        };
        Some(Self { name, single_type: (!types.text.contains('+')).then_some(types.text) })
    }
}
