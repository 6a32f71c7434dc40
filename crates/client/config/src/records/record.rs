//! One record of the configuration, and its text form: `[<provider>:]<name>[?key=value&…]`, or
//! `<provider>:<zone>:<type>:<name>[?key=value&…]`.
//!
//! The text results in one [`RecordSettings`] per type. `A+AAAA` results in two, and each is only
//! used if the machine has an address of its family. A name without a type means the same. Options
//! are in the text, form-encoded, or in the record's table in the file. The caller checks what
//! depends on other settings, such as the accounts.

use crate::records::options::RecordOptions;
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::{ConfigLocation, Origin};
use crate::values::value::{LocatedValue, TableEntry};
use dynflare_core::address::Family;
use dynflare_core::desired::apps::AppRequest;
use dynflare_core::desired::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{OwnerMark, RecordTemplate};
use dynflare_core::name::DomainName;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::notation::{NotationField, RecordNotation, is_full_name, split_options};
use dynflare_core::record::{AccountRrSetKey, RecordAttributes, RecordType, RrSetKey};
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::record::{Ipv6Remedy, RecordIdentity};
use dynflare_messages::step::StepHostname;
use dynflare_source::Source;
use itertools::Itertools;
use std::net::IpAddr;
use std::sync::Arc;

/// The settings for one name and type.
#[derive(Clone, Debug)]
pub struct RecordSettings {
    /// The account: the name of a `[providers.NAME]` table or the identifier of a built-in
    /// provider. Empty if the record does not name it, and the command works without one.
    pub account: String,
    /// The zone, or `None` if it is looked up at the provider (`auto`).
    pub zone: Option<DomainName>,
    /// The provider's identifier of the zone, which makes a lookup unnecessary.
    pub zone_id: Option<String>,
    /// Whether a missing address of this family is a failure. With `A+AAAA`, an address of either
    /// family is enough.
    pub family_requirement: FamilyRequirement,
    /// Name, type, content, attributes.
    pub template: RecordTemplate,
    /// The attributes, which `template` contains as well.
    pub attributes: RecordAttributes,
    /// The record string as written.
    pub text: String,
    /// The texts of further entries that list the same record.
    pub duplicate_texts: Vec<String>,
    /// The exact location, for errors that are found later.
    pub location: ConfigLocation,
    /// The uplinks whose addresses it contains.
    pub uplink_selection: UplinkSelection,
    /// The source of its addresses. `None` if the pool votes on the public address.
    pub source: Option<Source>,
    /// When Dynflare deletes the record, and when it writes an unchanged one again.
    pub policy: RecordPolicy,
    /// The app that requests the name. `None` for a configured record.
    pub app: Option<AppRequest>,
    /// Why the record of an app is deleted. `None` as long as it is needed.
    pub removal: Option<AppRemoval>,
    /// The stopped container whose labels still apply to it, such as `container web`.
    pub stopped_container: Option<String>,
    /// Whether the configuration or the command line has its settings.
    pub definition: RecordDefinition,
    /// Whether the record is left as it is.
    pub is_paused: bool,
    /// Whether the public name servers are asked for the record: its option `confirm`, or else the
    /// setting.
    pub is_compared_with_dns: bool,
    /// How the user can do without this AAAA record, for the hint if IPv6 fails.
    pub ipv6_remedy: Option<Ipv6Remedy>,
    /// Whether it stands for all names in a domain of `[discovery]`. The user has not written its
    /// own name, so messages must not contain that.
    pub(crate) is_example: bool,
    /// The options as written.
    pub(crate) options: Arc<RecordOptions>,
}

/// Why the record of an app is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AppRemoval {
    /// The app has been stopped for the grace period.
    AppEnded,
    /// The app still has the hostname, but the configuration no longer wants this record.
    Unwanted,
}

/// Where the settings of a record come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordDefinition {
    /// The configuration, or an argument that does not contradict it.
    Configured,
    /// An argument whose name the configuration does not have.
    NewName,
    /// An argument that contradicts the entry at this place.
    Overriding(Origin),
}

impl RecordSettings {
    /// Name and type.
    pub fn key(&self) -> &RrSetKey {
        self.template.key()
    }

    /// The complete name.
    pub fn name(&self) -> &DomainName {
        &self.key().name
    }

    /// The domain in `[discovery]`, if this is its example.
    pub(crate) fn example_domain(&self) -> Option<DomainName> {
        if self.is_example { self.name().parent() } else { None }
    }

    /// The name in messages about the configuration.
    pub(crate) fn shown_name(&self) -> String {
        match self.example_domain() {
            Some(domain) => format!("*.{domain}"),
            None => self.name().to_string(),
        }
    }

    /// The same with the type.
    pub(crate) fn shown_key(&self) -> String {
        format!("{} {}", self.shown_name(), self.key().rtype)
    }

    /// The key in the saved state.
    pub fn account_rrset_key(&self) -> AccountRrSetKey {
        AccountRrSetKey { account: self.account.clone(), key: self.key().clone() }
    }

    /// The record in messages and reports.
    pub fn identity(&self) -> RecordIdentity {
        RecordIdentity::from(&self.account_rrset_key())
    }

    /// Whether this record of an app is no longer needed.
    pub fn has_ended(&self) -> bool {
        self.removal.is_some()
    }

    /// What requests the record of an app, or has stopped doing so, for messages.
    pub fn requester(&self) -> Option<&str> {
        if self.removal == Some(AppRemoval::Unwanted) {
            return Some("the configuration");
        }
        Some(&self.app.as_ref()?.app)
    }

    /// The keys of the options that are set.
    pub fn option_keys(&self) -> impl Iterator<Item = &str> {
        self.options.given.iter().map(|(key, _)| key.as_str())
    }

    /// The value of the option `source`.
    pub(crate) fn source_name(&self) -> Option<&str> {
        self.options.source.as_ref()?.trimmed_text().ok()
    }

    /// Whether the record contains the public address of this family.
    pub(crate) fn needs_pool_for(&self, family: Family) -> bool {
        !self.is_paused
            && self.options.source.is_none()
            && self.template.families().contains(&family)
    }

    /// Whether the record is written without zone and type, such as `home.example.org`.
    pub fn is_name_only(&self) -> bool {
        RecordNotation::parse(&self.text).is_some_and(|record| record.zone_and_types.is_none())
    }

    /// Whether both have the same settings, regardless of their origin.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        self.account == other.account
            && (&self.zone, &self.zone_id) == (&other.zone, &other.zone_id)
            && self.family_requirement == other.family_requirement
            && self.has_same_effect(other)
    }

    /// Whether this A entry and an AAAA entry of the same name can become one `A+AAAA` entry with
    /// the options of the second.
    pub fn can_join(&self, ipv6: &Self) -> bool {
        let owner = &OwnerMark::unnamed();
        let template = |record: &Self| {
            record.options.to_template(self.key().clone(), owner, &record.location).ok()
        };
        let as_ipv4 = |record: &Self| Some(Self { template: template(record)?, ..record.clone() });
        let Some((own, other)) = as_ipv4(self).zip(as_ipv4(ipv6)) else { return false };

        let is_separate = |record: &Self| record.family_requirement == FamilyRequirement::Required;
        let has_other_zone = self.zone.is_some() && ipv6.zone.is_some() && self.zone != ipv6.zone;
        [self.key().rtype, ipv6.key().rtype] == ADDRESS_TYPES
            && is_separate(self)
            && is_separate(ipv6)
            && (&self.account, self.name(), &self.zone_id)
                == (&ipv6.account, ipv6.name(), &ipv6.zone_id)
            && !has_other_zone
            && own.has_same_effect(&other)
    }

    /// The hostname, for a step that changes this entry.
    pub fn step_hostname(&self) -> StepHostname {
        StepHostname {
            name: self.name().to_string(),
            account: Some(self.account.clone()).filter(|account| !account.is_empty()),
            entry: Some(self.text.clone()),
        }
    }

    /// The list in which the user has written it.
    pub fn list(&self) -> RecordListKind {
        self.location.origin().record_list()
    }

    /// Whether both do the same to a record in DNS.
    pub(crate) fn has_same_effect(&self, other: &Self) -> bool {
        let policies = |Self { options, .. }: &Self| {
            (options.confirm, options.on_no_address, options.on_stop, options.refresh_after)
        };
        self.template == other.template
            && self.uplink_selection == other.uplink_selection
            && self.source_name() == other.source_name()
            && policies(self) == policies(other)
            && self.is_paused == other.is_paused
    }
}

/// Writes a record with all four fields, and without options. `zone` is `None` if the provider
/// finds it.
pub fn complete_notation(
    account: &str,
    zone: Option<&DomainName>,
    types: &[RecordType],
    name: &DomainName,
) -> String {
    let name = match zone {
        None => name.as_str(),
        Some(zone) if zone == name => "@",
        // `www.example.org.example.org` must not be read as `www.example.org`.
        Some(zone) => name
            .relative_to(zone)
            .filter(|short| DomainName::parse_in(short, zone).is_ok_and(|read| read == *name))
            .unwrap_or(name.as_str()),
    };
    let zone = zone.map_or("auto", DomainName::as_str);
    format!("{account}:{zone}:{}:{name}", types.iter().join("+"))
}

/// The format of a record, for hints.
const FORMAT_HINT: &str = "write PROVIDER:ZONE:TYPE:NAME, such as `cloudflare:example.org:A:home`";

/// The shortest form of a record, for hints.
const NAME_HINT: &str = "write the full hostname, such as `home.example.org`";

/// The same for a wildcard.
const WILDCARD_HINT: &str = "write the wildcard with its domain, such as `*.example.org`";

/// The types of address records. A record that is only a name has both.
pub(crate) const ADDRESS_TYPES: [RecordType; 2] = [RecordType::A, RecordType::Aaaa];

/// Parses a record, with the options in its table. Returns all errors, not only the first.
pub(crate) fn parse_record_settings(
    value: &LocatedValue,
    extra_options: &[TableEntry],
    owner: &OwnerMark,
) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
    let text = value.text().map_err(|error| vec![error])?;
    let (text_before_query, query) = split_options(text);

    // A scheme looks like an account, and `http` is even the ID of a provider. The query of a URL
    // has no options either.
    if text_before_query.contains("://") {
        return Err(vec![format_error(text_before_query, &value.location)]);
    }

    let mut errors = Vec::new();
    let mut options = RecordOptions::default();
    let query_location = value.location.part(text.len() - query.len()..text.len());
    options.read_query(query, &query_location, &mut errors);
    errors.extend(extra_options.iter().filter_map(|entry| options.read_one(entry).err()));
    let options = Arc::new(options);

    let Some(notation) = RecordNotation::parse(text) else {
        errors.insert(0, format_error(text_before_query, &value.location));
        return Err(errors);
    };
    let Some(fields) = read_fields(&notation, &value.location, &options, &mut errors) else {
        return Err(sorted_by_position(errors));
    };

    let family_requirement = if fields.types.len() > 1 {
        FamilyRequirement::IfPresent
    } else {
        FamilyRequirement::Required
    };
    let mut records = Vec::new();
    for rtype in fields.types {
        let key = RrSetKey { name: fields.name.clone(), rtype };
        match options.to_template(key, owner, &fields.type_location) {
            Ok(template) => records.push(RecordSettings {
                policy: RecordPolicy::default(),
                app: None,
                removal: None,
                stopped_container: None,
                definition: RecordDefinition::Configured,
                is_paused: options.paused == Some(true),
                is_compared_with_dns: true,
                ipv6_remedy: None,
                uplink_selection: options.uplink_selection.clone(),
                source: None,
                account: notation.account.map_or("", |account| account.text).to_owned(),
                zone: fields.zone.clone(),
                zone_id: options.zone_id.clone(),
                family_requirement,
                template,
                attributes: options.attributes.clone(),
                text: text.to_owned(),
                duplicate_texts: Vec::new(),
                is_example: false,
                location: value.location.part(0..text.len()),
                options: Arc::clone(&options),
            }),
            Err(error) if errors.contains(&error) => {}
            Err(error) => errors.push(error),
        }
    }
    if errors.is_empty() { Ok(records) } else { Err(sorted_by_position(errors)) }
}

/// The checked fields of a record.
struct RecordFields {
    /// `None` if the zone is looked up at the provider.
    zone: Option<DomainName>,
    types: Vec<RecordType>,
    /// The location of the types, or of the name if they are not written.
    type_location: ConfigLocation,
    name: DomainName,
}

/// Reads the fields, and checks the options against them. `None` if `errors` is not empty then.
fn read_fields(
    notation: &RecordNotation<'_>,
    record_location: &ConfigLocation,
    options: &RecordOptions,
    errors: &mut Vec<Diagnostic>,
) -> Option<RecordFields> {
    let location = |field: &NotationField<'_>| {
        record_location.part(field.start..field.start + field.text.len())
    };
    if let Some(account) = &notation.account
        && account.text.is_empty()
    {
        let error = Diagnostic::error("the provider is empty", &location(account));
        errors.push(error.with_hint(FORMAT_HINT));
    }

    let (zone, types, type_location) = match &notation.zone_and_types {
        Some((zone, types)) => (
            read_zone(zone.text, &location(zone)),
            read_types(types.text, &location(types)),
            location(types),
        ),
        None => (Ok(None), Ok(ADDRESS_TYPES.to_vec()), location(&notation.name)),
    };
    errors.extend(zone.clone().err());
    errors.extend(types.clone().err());

    let mut name = None;
    if let Ok(zone) = &zone {
        match read_name(notation.name.text, zone.as_ref(), &location(&notation.name)) {
            Ok(valid) => name = Some(valid),
            Err(error) => errors.push(error),
        }
        if zone.is_none()
            && let Some(location) = options.location("zone_id")
        {
            errors.push(zone_id_error(notation, location));
        }
    }
    if let Ok(types) = &types {
        options.check_against_types(types, &type_location, errors);
    }

    if !errors.is_empty() {
        return None;
    }
    Some(RecordFields { zone: zone.ok()?, types: types.ok()?, type_location, name: name? })
}

/// The error for the option `zone_id` in a record without a zone.
fn zone_id_error(notation: &RecordNotation<'_>, location: &ConfigLocation) -> Diagnostic {
    let (message, hint) = match notation.zone_and_types {
        Some(_) => (
            "`zone_id` cannot be used with the zone `auto`",
            "replace `auto` with the name of the zone",
        ),
        None => ("`zone_id` requires the name of the zone", FORMAT_HINT),
    };
    Diagnostic::error(message, location).with_hint(hint)
}

fn sorted_by_position(mut errors: Vec<Diagnostic>) -> Vec<Diagnostic> {
    errors
        .sort_by_key(|error| error.location.as_ref().map(|location| location.shown_range().start));
    errors
}

/// Parses a record that the user has typed.
pub fn parse_typed(text: &str, owner: &OwnerMark) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
    let value = LocatedValue::from_argument("command line", text);
    parse_record_settings(&value, &[], owner)
}

/// The keys and values of options that are written as in a record.
pub fn option_pairs(options: &str) -> impl Iterator<Item = (&str, &str)> {
    let options = options.split('&').filter(|option| !option.is_empty());
    options.map(|option| option.split_once('=').unwrap_or((option, "")))
}

/// Whether setting an option to this value removes it.
pub fn removes_option(option: (&str, &str)) -> bool {
    matches!(option, (_, "") | ("paused", "false"))
}

/// The text of a record with further options, which replace those with the same keys. The order of
/// the others stays.
pub fn with_options(record: &str, options: &str) -> String {
    let (head, previous) = split_options(record);
    let keys = option_pairs(previous).chain(option_pairs(options)).map(|(key, _)| key).unique();

    let mut pairs = Vec::new();
    for key in keys {
        let is_replaced = option_pairs(options).any(|(other, _)| other == key);
        for (other, value) in option_pairs(if is_replaced { options } else { previous }) {
            let is_removed = is_replaced && removes_option((other, value));
            if other == key && !is_removed {
                pairs.push(format!("{key}={value}"));
            }
        }
    }

    let options = pairs.join("&");
    if options.is_empty() { head.to_owned() } else { format!("{head}?{options}") }
}

/// Whether a word of a command is an option for its names, such as `ttl=60`.
pub fn is_record_option(word: &str) -> bool {
    word.split_once('=').is_some_and(|(key, _)| !key.contains(['.', '?']))
}

/// The complete name in a record, in lower case. If the record is invalid, its text without the
/// options.
pub fn full_name(record: &str) -> String {
    let name = RecordNotation::parse(record).and_then(|record| match record.zone_and_types {
        Some((zone, _)) if zone.text != "auto" => {
            names::parse_in_zone(record.name.text, &names::parse_absolute(zone.text).ok()?).ok()
        }
        _ => names::parse_absolute(record.name.text).ok(),
    });
    name.map_or_else(|| split_options(record).0.to_lowercase(), |name| name.to_string())
}

/// The error for a text that is neither a name nor has four fields.
fn format_error(record: &str, location: &ConfigLocation) -> Diagnostic {
    let host_hint = host_of_url(record).map(|host| format!("write only the hostname: `{host}`"));
    let (message, hint) = match (record.trim(), record.split(':').count()) {
        ("", _) => ("the record is empty".to_owned(), NAME_HINT),
        (text, 1) => ("this is not a full hostname".to_owned(), name_hint(text)),
        (text, _) if text.contains("://") => {
            ("this is a URL, not a hostname".to_owned(), host_hint.as_deref().unwrap_or(NAME_HINT))
        }
        (text, _) if has_port(text) => {
            ("a DNS record has no port".to_owned(), "remove the colon and the port")
        }
        (_, count) => {
            (format!("expected four fields separated by colons, found {count}"), FORMAT_HINT)
        }
    };
    Diagnostic::error(message, &location.part(0..record.len())).with_hint(hint)
}

/// The hint for a name that lacks its domain.
fn name_hint(name: &str) -> &'static str {
    if name.starts_with('*') { WILDCARD_HINT } else { NAME_HINT }
}

/// The host of a web address without a path. That of an update URL would be the provider's.
fn host_of_url(text: &str) -> Option<DomainName> {
    let authority = text.trim().split_once("://")?.1.trim_end_matches('/');
    if authority.contains(['/', '@']) {
        return None;
    }
    names::parse_absolute(authority.split(':').next()?).ok()
}

/// Whether a text ends like `home.example.org:8123`, or with a path after that.
fn has_port(text: &str) -> bool {
    let server = text.split('/').next().unwrap_or_default();
    server
        .rsplit_once(':')
        .is_some_and(|(name, port)| is_full_name(name) && port.parse::<u16>().is_ok())
}

fn read_zone(text: &str, location: &ConfigLocation) -> Result<Option<DomainName>, Diagnostic> {
    if text == "auto" {
        return Ok(None);
    }
    if text.is_empty() {
        let hint = "write the zone, or `auto` to look it up at the provider";
        return Err(Diagnostic::error("the zone is empty", location).with_hint(hint));
    }

    let zone = names::parse_absolute(text)
        .map_err(|error| Diagnostic::error(format!("invalid zone: {error}"), location))?;
    if zone.is_wildcard() {
        return Err(Diagnostic::error("a zone cannot be a wildcard", location)
            .with_hint("write the wildcard in the last field, the hostname"));
    }
    Ok(Some(zone))
}

fn read_types(text: &str, location: &ConfigLocation) -> Result<Vec<RecordType>, Diagnostic> {
    let mut types = Vec::new();
    let mut start = 0;
    for part in text.split('+') {
        let location = location.part(start..start + part.len());
        start += part.len() + 1;
        types.push(part.parse::<RecordType>().map_err(|_| type_error(part, &location))?);
    }

    types.sort();
    if types.len() > 1 && types != ADDRESS_TYPES {
        return Err(Diagnostic::error(format!("the types `{text}` cannot be combined"), location)
            .with_hint("only `A+AAAA` is supported; add a separate record for each other type"));
    }
    Ok(types)
}

/// The error for a text that is not a record type.
fn type_error(part: &str, location: &ConfigLocation) -> Diagnostic {
    let message = match part {
        "" => "the record type is empty".to_owned(),
        _ => format!("unsupported record type `{part}`"),
    };
    let error = Diagnostic::error(message, location);

    let words = part.split(|c: char| !c.is_ascii_alphanumeric()).collect_vec();
    if words.len() > 1 && words.iter().all(|word| word.parse::<RecordType>().is_ok()) {
        return error.with_hint(format!("combine types with a plus: `{}`", words.join("+")));
    }

    let names = || RecordType::all().map(RecordType::as_str);
    let hint = format!("supported types are {} and `A+AAAA`", names().join(", "));
    error.with_hint(hint).with_suggestion(part, names())
}

fn read_name(
    text: &str,
    zone: Option<&DomainName>,
    location: &ConfigLocation,
) -> Result<DomainName, Diagnostic> {
    let Some(zone) = zone else {
        if !is_full_name(text) {
            let message = format!("the zone `auto` requires a full hostname, found `{text}`");
            return Err(Diagnostic::error(message, location).with_hint(name_hint(text)));
        }
        if text.parse::<IpAddr>().is_ok() {
            let message = format!("`{text}` is an IP address, not a hostname");
            return Err(Diagnostic::error(message, location).with_hint(NAME_HINT));
        }
        let several =
            text.contains([',', ' ']).then_some("write each hostname as a separate record");
        return names::parse_absolute(text).map_err(|error| {
            Diagnostic::error(format!("invalid hostname: {error}"), location)
                .with_optional_hint(several)
        });
    };

    if text.is_empty() {
        return Err(Diagnostic::error("the hostname is empty", location)
            .with_hint("write `@` for the zone itself"));
    }
    names::parse_in_zone(text, zone).map_err(|message| Diagnostic::error(message, location))
}

#[cfg(test)]
mod tests;
