//! The options of a record: form-encoded after its `?`, or as keys of its table in the file.

use crate::keys::general::parse_cleanup_policy;
use crate::keys::key_index::FAMILY_HINT;
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::ConfigLocation;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry, split_list};
use dynflare_core::address::HostId;
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::desired::{
    ContentTemplate, DriftPolicy, HostIdSet, OwnerMark, RecordTemplate, RecordTemplateError,
};
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::{RecordAttributes, RecordType, RrSetKey};
use dynflare_core::whole_seconds;
use dynflare_net::text::encoding::from_form;
use dynflare_net::text::quantity::parse_duration;
use dynflare_net::text::suggest;
use std::borrow::Cow;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

/// An option of a record.
#[derive(Debug)]
pub struct RecordOption {
    /// The key.
    pub key: &'static str,
    /// The description.
    pub description: &'static str,
    /// Parses the value and stores it in the field.
    set: fn(&mut RecordOptions, &LocatedValue) -> Result<(), Diagnostic>,
}

/// All options, sorted.
pub const OPTIONS: &[RecordOption] = &[
    RecordOption {
        key: "comment",
        description: "comment of the record (Cloudflare); must contain the word `dynflare`, or \
                      `dynflare:OWNER` if `owner` is set",
        set: |options, value| store(&mut options.attributes.comment, parse_comment(value)),
    },
    RecordOption {
        key: "confirm",
        description: "`true` or `false`: whether the record is compared with public DNS; overrides \
                      the setting with the same name",
        set: |options, value| store(&mut options.confirm, value.boolean()),
    },
    RecordOption {
        key: "content",
        description: "template of the content, such as `v=spf1 ip4:{ipv4} -all`, which \
                      Cloudflare's proxy does not hide; `{{` and `}}` are braces; can be repeated",
        set: |options, value| {
            for item in as_list(value) {
                options.content.push((parse_template(&item)?, item.location.clone()));
            }
            Ok(())
        },
    },
    RecordOption {
        key: "enforce",
        description: "`true`: also restore `comment`, `proxied`, `tags` and `ttl` if they were \
                      changed at the provider; by default, an option is applied when you change it \
                      here",
        set: |options, value| store(&mut options.enforce, value.boolean()),
    },
    RecordOption {
        key: "host_id",
        description: "host part of an AAAA record, for another device in your network: `::1234` or \
                      `mac(02:00:5e:00:53:01)`; can be repeated",
        set: |options, value| {
            options.host_id.extend(value.list(LocatedValue::parse::<HostId>)?);
            Ok(())
        },
    },
    RecordOption {
        key: "on_no_address",
        description: "`keep` or `delete`; overrides the setting with the same name",
        set: |options, value| store(&mut options.on_no_address, parse_cleanup_policy(value)),
    },
    RecordOption {
        key: "on_stop",
        description: "`keep` or `delete`; overrides the setting with the same name",
        set: |options, value| store(&mut options.on_stop, parse_cleanup_policy(value)),
    },
    RecordOption {
        key: "paused",
        description: "`true`: leave the record as it is; it is not read, updated or deleted until \
                      you remove the option",
        set: |options, value| store(&mut options.paused, value.boolean()),
    },
    RecordOption {
        key: "prefix_len",
        description: "length of the network prefix for `host_id`, 1 to 127 (default: 64)",
        set: |options, value| store(&mut options.prefix_len, value.integer(1..=127)),
    },
    RecordOption {
        key: "proxied",
        description: "`true` or `false`: whether Cloudflare's proxy is used; `new`: a new hostname \
                      gets the proxy, and an existing one stays as it is",
        set: |options, value| {
            let is_new = value.trimmed_text().is_ok_and(|text| text.eq_ignore_ascii_case("new"));
            options.attributes.proxied = if is_new { None } else { Some(parse_proxy(value)?) };
            options.proxies_new_name = is_new;
            Ok(())
        },
    },
    RecordOption {
        key: "refresh_after",
        description: "time after which unchanged records are written again, 1h to 365d; not for \
                      Cloudflare",
        set: |options, value| store(&mut options.refresh_after, parse_refresh_interval(value)),
    },
    RecordOption {
        key: "source",
        description: "where this record's IP address comes from, if it is not your public one: \
                      `interface:eth0`, a fixed address, or the name of a table `[sources.NAME]`; \
                      a source on this machine may report a private address",
        // It is checked with the tables of the sources.
        set: |options, value| store(&mut options.source, Ok(value.clone())),
    },
    RecordOption {
        key: "tags",
        description: "tags of the record (Cloudflare), separated by commas; can be repeated",
        set: |options, value| {
            let tags = options.attributes.tags.get_or_insert_default();
            tags.extend(value.list(|item| non_empty(item).map(str::to_owned))?);
            tags.sort();
            tags.dedup();
            Ok(())
        },
    },
    RecordOption {
        key: "ttl",
        description: "time to live: seconds, 0 to 2147483647, or a duration such as `5m`; at \
                      Cloudflare, also `auto` or 1",
        set: |options, value| {
            options.is_ttl_automatic =
                value.text().is_ok_and(|text| text.trim().eq_ignore_ascii_case("auto"));
            let ttl = if options.is_ttl_automatic { Ok(AUTOMATIC_TTL) } else { parse_ttl(value) };
            store(&mut options.attributes.ttl, ttl)
        },
    },
    RecordOption {
        key: "uplink",
        description: "name of an uplink `[uplink.NAME]`, several names in order of priority, \
                      separated by commas, or `all` for one value per uplink",
        set: |options, value| {
            (options.uplink_selection, options.uplinks) = parse_selection(value)?;
            Ok(())
        },
    },
    RecordOption {
        key: "zone_id",
        description: "the provider's ID of the zone; makes a lookup unnecessary",
        set: |options, value| store(&mut options.zone_id, non_empty(value).map(str::to_owned)),
    },
];

/// Stores a value in an optional field.
fn store<T>(field: &mut Option<T>, value: Result<T, Diagnostic>) -> Result<(), Diagnostic> {
    *field = Some(value?);
    Ok(())
}

/// The usual length of a network's prefix, in bits (RFC 4291 §2.5.1).
const DEFAULT_PREFIX_LEN: u8 = 64;

/// The TTL that Cloudflare calls automatic.
pub const AUTOMATIC_TTL: u32 = 1;

/// A TTL is an unsigned number of 31 bits (RFC 2181 §8).
const MAX_TTL: u32 = 0x7fff_ffff;

/// The options of one record.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecordOptions {
    pub(crate) on_no_address: Option<CleanupPolicy>,
    pub(crate) on_stop: Option<CleanupPolicy>,
    pub(crate) refresh_after: Option<Duration>,
    pub(crate) attributes: RecordAttributes,
    pub(crate) confirm: Option<bool>,
    content: Vec<(ContentTemplate, ConfigLocation)>,
    enforce: Option<bool>,
    host_id: Vec<HostId>,
    pub(crate) paused: Option<bool>,
    prefix_len: Option<u8>,
    proxies_new_name: bool,
    pub(crate) source: Option<LocatedValue>,
    pub(crate) is_ttl_automatic: bool,
    pub(crate) uplink_selection: UplinkSelection,
    /// The names of uplinks, as written.
    pub(crate) uplinks: Vec<LocatedValue>,
    pub(crate) zone_id: Option<String>,
    /// The names of the given options, with their locations.
    pub(crate) given: Vec<(String, ConfigLocation)>,
}

impl RecordOptions {
    /// Reads `key=value&key=value`. `location` is the location of this text.
    pub(crate) fn read_query(
        &mut self,
        query: &str,
        location: &ConfigLocation,
        errors: &mut Vec<Diagnostic>,
    ) {
        let mut start = 0;
        for option in query.split('&') {
            let option_location = location.part(start..start + option.len());
            start += option.len() + 1;
            if option.is_empty() {
                continue;
            }
            let Some((key, value)) = option.split_once('=') else {
                let message = format!("the option `{option}` has no value");
                let error = Diagnostic::error(message, &option_location);
                errors.push(error.with_hint(format!("write `{option}=…`")));
                continue;
            };

            let key_location = option_location.part(0..key.len());
            let value_location = option_location.part(key.len() + 1..option.len());
            let value = if matches!(key, "host_id" | "tags") {
                // The text is split at commas before decoding, so that an item can contain a comma
                // as `%2C`.
                let items =
                    split_list(value, &value_location).into_iter().map(percent_decoded).collect();
                LocatedValue { value: ConfigValue::List(items), location: value_location }
            } else {
                percent_decoded(LocatedValue::new_untyped(value, value_location))
            };
            if let Err(error) =
                self.read_one(&TableEntry { key: from_form(key), key_location, value })
            {
                errors.push(error);
            }
        }
    }

    /// The location of an option.
    pub(crate) fn location(&self, option: &str) -> Option<&ConfigLocation> {
        self.given.iter().find(|(given_name, _)| given_name == option).map(|(_, location)| location)
    }

    pub(crate) fn read_one(&mut self, entry: &TableEntry) -> Result<(), Diagnostic> {
        let TableEntry { key, key_location, value } = entry;
        let is_repeated = self.has_option(key);
        self.given.push((key.clone(), key_location.clone()));
        if is_repeated && !matches!(key.as_str(), "content" | "host_id" | "tags") {
            return Err(Diagnostic::error(
                format!("the option `{key}` is set twice"),
                key_location,
            ));
        }

        let Some(option) = OPTIONS.iter().find(|option| option.key == key) else {
            let names = || OPTIONS.iter().map(|option| option.key);
            return Err(Diagnostic::error(format!("unknown option `{key}`"), key_location)
                .with_hint(format!("valid options are {}", suggest::quoted_list(names())))
                .with_suggestion(key, names())
                .with_optional_hint(family_hint(key, key_location)));
        };
        (option.set)(self, value).map_err(|error| {
            let is_about_key = error.location.as_ref() == Some(key_location);
            if is_about_key { error } else { error.with_key(key) }
        })
    }

    /// Reads an option that takes the place of the one with the same key.
    pub(crate) fn replace_one(&mut self, entry: &TableEntry) -> Result<(), Diagnostic> {
        self.given.retain(|(key, _)| *key != entry.key);
        self.read_one(entry)
    }

    /// Checks the options against each other, and against the types of the record. `location` is
    /// the location of the types.
    pub(crate) fn check_against_types(
        &self,
        types: &[RecordType],
        location: &ConfigLocation,
        errors: &mut Vec<Diagnostic>,
    ) {
        if let [rtype] = types {
            if !rtype.is_address() && !self.has_option("content") {
                let message = format!("a record of type {rtype} requires the option `content`");
                let hint = match rtype {
                    RecordType::Txt => "add it, for example `?content=v=spf1 ip4:{ipv4} -all`",
                    RecordType::Https | RecordType::Svcb => {
                        "add it, for example `?content=1 . ipv4hint={ipv4}`"
                    }
                    _ => "add a template of the content; only A and AAAA records have a default",
                };
                errors.push(Diagnostic::error(message, location).with_hint(hint));
            }
        } else if let Some(location) = self.location("content") {
            let error = Diagnostic::error("`content` cannot be used with two types", location);
            errors.push(error.with_hint("add a separate record for each type"));
        }

        if let Some(location) = self.location("source")
            && self.has_option("uplink")
        {
            let message = "`source` cannot be used together with `uplink`";
            let hint =
                "remove `source` to get the public IP address of the uplink, or remove `uplink`";
            errors.push(Diagnostic::error(message, location).with_hint(hint));
        }

        if types == [RecordType::A] {
            for name in ["host_id", "prefix_len"] {
                if let Some(location) = self.location(name) {
                    let message = format!("`{name}` is only supported for AAAA records");
                    errors.push(Diagnostic::error(message, location));
                }
            }
        } else if let Some(location) = self.location("prefix_len")
            && !self.has_option("host_id")
        {
            let message = "`prefix_len` requires `host_id`";
            errors.push(Diagnostic::error(message, location));
        }
    }

    /// The desired records of a name and type. `location` is the location of the record.
    pub(crate) fn to_template(
        &self,
        key: RrSetKey,
        owner: &OwnerMark,
        location: &ConfigLocation,
    ) -> Result<RecordTemplate, Diagnostic> {
        let location_of = |name: &str| self.location(name).unwrap_or(location);
        let to_diagnostic = |error: RecordTemplateError| {
            let location = match error {
                RecordTemplateError::NoContent(_) => location,
                RecordTemplateError::NotAnAddress(index) | RecordTemplateError::OnlyOne(index) => {
                    self.content.get(index).map_or(location, |(_, location)| location)
                }
                RecordTemplateError::HostsUnused => location_of("host_id"),
                RecordTemplateError::CommentLacksMark(_) => location_of("comment"),
            };
            // The mark contains the `owner`.
            let depends_on_run = matches!(error, RecordTemplateError::CommentLacksMark(_));
            Diagnostic { depends_on_run, ..Diagnostic::error(error, location) }
        };

        let rtype = key.rtype;
        let to_ascii = |(template, location): &(ContentTemplate, ConfigLocation)| {
            let converted =
                template.with_ascii_names(rtype, |name| names::to_ascii(name).map(Cow::into_owned));
            converted.map_err(|error| Diagnostic::error(error, location))
        };
        let templates = self.content.iter().map(to_ascii).collect::<Result<_, _>>()?;
        let mut template =
            RecordTemplate::new(key, owner.clone(), templates).map_err(to_diagnostic)?;

        if !self.host_id.is_empty() && rtype != RecordType::A {
            let prefix_len = self.prefix_len.unwrap_or(DEFAULT_PREFIX_LEN);
            let hosts = HostIdSet::new(self.host_id.clone(), prefix_len)
                .map_err(|error| Diagnostic::error(error, location_of("host_id")))?;
            template = template.with_host_ids(hosts).map_err(to_diagnostic)?;
        }

        let on_drift =
            if self.enforce == Some(true) { DriftPolicy::Correct } else { DriftPolicy::Leave };
        let template = template.with_proxy_for_new_name(self.proxies_new_name);
        template.with_attributes(self.attributes.clone(), on_drift).map_err(to_diagnostic)
    }

    fn has_option(&self, name: &str) -> bool {
        self.location(name).is_some()
    }
}

/// Parses a comment on one line. The provider checks everything else.
fn parse_comment(value: &LocatedValue) -> Result<String, Diagnostic> {
    let text = value.text()?;
    if text.contains(char::is_control) {
        return Err(value.error("a comment cannot contain line breaks or control characters"));
    }
    Ok(text.to_owned())
}

fn parse_proxy(value: &LocatedValue) -> Result<bool, Diagnostic> {
    value.boolean().map_err(|_| match &value.value {
        ConfigValue::Untyped(text) => {
            value.error(format!("expected `true`, `false` or `new`, found `{}`", text.trim()))
        }
        _ => value.error("expected `true` or `false` without quotes, or the string `\"new\"`"),
    })
}

fn parse_ttl(value: &LocatedValue) -> Result<u32, Diagnostic> {
    if let Ok(text) = value.text()
        && let Some(duration) = parse_duration(text.trim())
        && duration.subsec_nanos() == 0
        && let Ok(seconds) = u32::try_from(duration.as_secs())
        && seconds <= MAX_TTL
    {
        return Ok(seconds);
    }
    value.integer(0..=MAX_TTL)
}

fn parse_template(value: &LocatedValue) -> Result<ContentTemplate, Diagnostic> {
    let text = value.text()?;
    ContentTemplate::parse(text).map_err(|error| {
        Diagnostic::error(&error, &value.location.part(error.position()..text.len()))
    })
}

fn non_empty(value: &LocatedValue) -> Result<&str, Diagnostic> {
    match value.text()? {
        "" => Err(value.error("the value is empty")),
        text => Ok(text),
    }
}

/// The items of an array, or a single value that is not split at commas.
fn as_list(value: &LocatedValue) -> Vec<LocatedValue> {
    if let ConfigValue::List(items) = &value.value { items.clone() } else { vec![value.clone()] }
}

/// Decodes a form-encoded value. If this changes the text, its location can no longer be divided.
fn percent_decoded(value: LocatedValue) -> LocatedValue {
    let ConfigValue::Untyped(text) = &value.value else { return value };
    let decoded = from_form(text);
    let location =
        if decoded == *text { value.location } else { value.location.into_indivisible() };
    LocatedValue::new_untyped(decoded, location)
}

/// The value that selects all uplinks.
pub(crate) const ALL: &str = "all";

/// Reads the option `uplink` of a record: one name, several names in order of priority, or `all`.
fn parse_selection(
    value: &LocatedValue,
) -> Result<(UplinkSelection, Vec<LocatedValue>), Diagnostic> {
    let items = value.items()?;
    let mut names: Vec<Arc<str>> = Vec::new();
    for item in &items {
        let name = item.trimmed_text()?;
        if names.iter().any(|other| **other == *name) {
            return Err(item.error(format!("`{name}` is listed twice")));
        }
        names.push(name.into());
    }

    match names.as_slice() {
        [] => Err(value.error("the value is empty")),
        [all] if **all == *ALL => Ok((UplinkSelection::All(Vec::new()), items)),
        several if several.iter().any(|name| **name == *ALL) => {
            Err(value.error("`all` cannot be combined with other uplinks"))
        }
        _ => Ok((UplinkSelection::InTurn(names), items)),
    }
}

/// The allowed time after which values are written again. No provider expires records so fast that
/// more than one write per hour is necessary.
const REFRESH_INTERVALS: RangeInclusive<Duration> =
    Duration::from_hours(1)..=Duration::from_hours(365 * 24);

/// Parses the time after which values are written again.
pub(crate) fn parse_refresh_interval(value: &LocatedValue) -> Result<Duration, Diagnostic> {
    value.duration(REFRESH_INTERVALS).map(whole_seconds)
}

/// The hint for an option that is meant to choose the address families. `set` only changes files.
fn family_hint(key: &str, location: &ConfigLocation) -> Option<&'static str> {
    if !matches!(key, "ipv4" | "ipv6" | "type") {
        return None;
    }
    let notation = "write the type into the record, as in `PROVIDER:auto:A:home.example.org`";
    Some(if location.file().is_some() { FAMILY_HINT } else { notation })
}
