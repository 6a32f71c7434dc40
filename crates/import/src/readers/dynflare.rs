//! Reads crontab lines and variables of the original dynflare. Those of the current version have the same form. Their
//! records can also be only a name, and at any provider.
//!
//! Dynflare still accepts all of them directly. A configuration file can contain comments and keeps the
//! credentials out of the crontab.

use crate::catalogue::Catalogue;
use crate::draft::{DraftValue, Families, ImportDraft};
use crate::env;
use crate::error::{ImportError, check_readable};
use crate::finding::ImportFindingKind;
use crate::mapping::{self, ImportedCredential, ImportedCredentials};
use crate::record::{ImportedRecord, ImportedZone};
use crate::render::is_reference;
use crate::tree::NamedScalar;
use crate::url::decoded;
use dynflare_core::record_notation::{RecordNotation, split_options};
use std::collections::BTreeMap;

/// The variables with credentials, and the part of the account that each contains. Earlier entries have
/// priority.
const CREDENTIALS: &[(&str, &str)] = &[
    ("CLOUDFLARE_API_TOKEN", "token"),
    ("CF_API_TOKEN", "token"),
    ("CF_DNS_API_TOKEN", "token"),
    ("CLOUDFLARE_DNS_API_TOKEN", "token"),
    ("CLOUDFLARE_TOKEN", "token"),
    ("CLOUDFLARE_EMAIL", "email"),
    ("CF_API_EMAIL", "email"),
    ("CLOUDFLARE_API_KEY", "key"),
    ("CF_API_KEY", "key"),
    ("CLOUDFLARE_API_SECRET", "secret"),
];

/// Record options after the `?` that are kept unchanged.
const OPTIONS: &[&str] = &[
    "comment",
    "enforce",
    "host_id",
    "on_no_address",
    "on_stop",
    "prefix_len",
    "proxied",
    "refresh_after",
    "ttl",
    "zone_id",
];

/// The variables with the records.
const RECORDS: [&str; 2] = ["RECORDS", "DYNFLARE_RECORDS"];

/// The variable with the name of the instance, which is a part of the owner mark.
const OWNER: &str = "DYNFLARE_OWNER";

/// The settings that were found.
#[derive(Clone, Default)]
struct LegacySettings {
    records: Vec<NamedScalar>,
    /// The account at Cloudflare, by the part names of [`CREDENTIALS`].
    parts: ImportedCredentials,
    /// The accounts at other providers, by their identifiers.
    others: BTreeMap<String, ImportedCredentials>,
}

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft<'_>, text: &str) -> Result<(), ImportError> {
    if env::is_crontab_of_dynflare(text) {
        return crontab(draft, text);
    }
    for mut variables in env::read(draft, text)? {
        let mut settings = LegacySettings::default();
        if let Some(scalar) = variables.take_text(draft, OWNER) {
            draft.set_owner(&scalar);
        }
        for name in RECORDS {
            let Some(scalar) = variables.take_text(draft, name) else { continue };
            let one = |text: &str| NamedScalar { text: text.trim().to_owned(), ..scalar.clone() };
            let records = scalar.text.split(',').map(one).filter(|scalar| !scalar.text.is_empty());
            settings.records.extend(records);
        }
        // Read in reverse order, so that earlier entries replace later ones.
        for &(name, part) in CREDENTIALS.iter().rev() {
            variables.credential(&mut settings.parts, (part, name));
        }
        for name in variables.names() {
            let name = name.strip_suffix("_FILE").unwrap_or(&name);
            if let Some((provider, key)) = field_of_variable(draft.catalogue, name) {
                let credentials = settings.others.entry(provider.to_owned()).or_default();
                variables.credential(credentials, (key, name));
            }
        }
        add_records(draft, &settings);
        for scalar in variables.rest() {
            report_unused(draft, &scalar);
        }
    }
    Ok(())
}

/// The provider and the key of a variable such as `DUCKDNS_TOKEN`.
fn field_of_variable<'c>(catalogue: &'c Catalogue, variable: &str) -> Option<(&'c str, &'c str)> {
    let fields = catalogue
        .providers
        .iter()
        .flat_map(|provider| provider.fields.iter().map(|field| (provider.id.as_str(), field.key.as_str())));
    let name = |provider: &str, key: &str| format!("{provider}_{key}").replace('-', "_").to_uppercase();
    fields.into_iter().find(|(provider, key)| name(provider, key) == variable)
}

/// Reports a variable that is not imported.
fn report_unused(draft: &mut ImportDraft<'_>, scalar: &NamedScalar) {
    if let Some(key) = scalar.key.strip_prefix("DYNFLARE_") {
        let reason =
            format!("only records and credentials are imported: set `{}` yourself", key.to_lowercase());
        draft.report_lost(scalar, reason);
    } else {
        let reason = "not a known setting of the original dynflare";
        draft.add_finding(ImportFindingKind::Unknown, &scalar.key, scalar.line, reason);
    }
}

/// Reads a crontab. Variables on separate lines apply to the commands below them.
fn crontab(draft: &mut ImportDraft<'_>, text: &str) -> Result<(), ImportError> {
    let mut outer = LegacySettings::default();
    for (index, line) in text.lines().enumerate() {
        let bare = line.trim();
        if bare.is_empty() || bare.starts_with('#') {
            continue;
        }
        check_readable(bare, index + 1)?;
        if env::is_crontab_of_dynflare(bare) {
            let settings = command(draft, (bare, index + 1), outer.clone());
            add_records(draft, &settings);
            continue;
        }
        let (key, value) = bare.split_once('=').unwrap_or((bare, ""));
        let value = value.trim().trim_matches(['"', '\'']);
        let scalar = NamedScalar { key: key.trim().to_owned(), line: index + 1, text: value.to_owned() };
        if scalar.key == OWNER {
            draft.set_owner(&scalar);
        } else if !outer.take(draft.catalogue, &scalar) {
            let reason = "this line is not a dynflare command";
            draft.add_finding(ImportFindingKind::Unknown, "crontab", index + 1, reason);
        }
    }
    Ok(())
}

impl LegacySettings {
    /// Reads a variable of an account. Returns false for any other variable. With the suffix `_FILE`, its value is the
    /// path of a file.
    fn take(&mut self, catalogue: &Catalogue, scalar: &NamedScalar) -> bool {
        let file = scalar.key.strip_suffix("_FILE");
        let name = file.unwrap_or(&scalar.key);
        let value = if file.is_some() {
            DraftValue::Reference(format!("file:{}", scalar.text))
        } else {
            env::parse_value(&scalar.text)
        };
        let credential = ImportedCredential { value, scalar: scalar.clone() };
        if let Some((_, part)) = CREDENTIALS.iter().find(|(variable, _)| *variable == name) {
            self.parts.insert((*part).to_owned(), credential);
        } else if let Some((provider, key)) = field_of_variable(catalogue, name) {
            self.others.entry(provider.to_owned()).or_default().insert(key.to_owned(), credential);
        } else {
            return false;
        }
        true
    }

    /// The provider of a record that does not name one: the only one with credentials.
    fn default_provider(&self) -> Option<&str> {
        let cloudflare = (!self.parts.is_empty() || self.others.is_empty()).then_some("cloudflare");
        let mut providers = cloudflare.into_iter().chain(self.others.keys().map(String::as_str));
        providers.next().filter(|_| providers.next().is_none())
    }
}

/// Reads a line that starts the program.
fn command(
    draft: &mut ImportDraft<'_>,
    (line, number): (&str, usize),
    mut settings: LegacySettings,
) -> LegacySettings {
    let words: Vec<String> = env::shell_commands(line).into_iter().flatten().map(|word| word.text).collect();
    let program =
        words.iter().position(|word| word == "dynflare" || word.ends_with("/dynflare")).unwrap_or(0);
    let to_scalar =
        |key: &str, text: &str| NamedScalar { key: key.to_owned(), line: number, text: text.to_owned() };
    let (before, after) = words.split_at(program);
    let assignment =
        |word: &&String| word.contains('=') && word.starts_with(|c: char| c.is_ascii_alphabetic());
    let times: Vec<&str> = before.iter().filter(|word| !assignment(word)).map(String::as_str).collect();
    // A system crontab has a user name after the times.
    crate::time::set_crontab_times(draft, &times, number);
    for word in before.iter().filter(assignment) {
        let (key, value) = word.split_once('=').unwrap_or((word, ""));
        let scalar = to_scalar(key, value);
        if RECORDS.contains(&key) {
            settings.records.extend(value.split(',').map(|text| to_scalar(key, text.trim())));
        } else if key == OWNER {
            draft.set_owner(&scalar);
        } else if !settings.take(draft.catalogue, &scalar) {
            report_unused(draft, &scalar);
        }
    }
    let mut add_credential = |part: &str, scalar: NamedScalar| {
        settings
            .parts
            .insert(part.to_owned(), ImportedCredential { value: env::parse_value(&scalar.text), scalar });
    };
    let mut rest = after.iter().skip(1);
    while let Some(word) = rest.next() {
        let flag = word.trim_start_matches('-');
        let (flag, joined) =
            flag.split_once('=').map_or((flag, None), |(flag, value)| (flag, Some(value.to_owned())));
        let mut value = || joined.clone().or_else(|| rest.next().cloned()).unwrap_or_default();
        match flag {
            "r" | "record" => settings.records.push(to_scalar("-r", &value())),
            "cloudflare-email" => add_credential("email", to_scalar("-cloudflare-email", &value())),
            "cloudflare-api-key" => add_credential("key", to_scalar("-cloudflare-api-key", &value())),
            "cloudflare-api-token" => add_credential("token", to_scalar("--cloudflare-api-token", &value())),
            "owner" => draft.set_owner(&to_scalar("--owner", &value())),
            "p" => draft.report_needless(
                &to_scalar("-p", ""),
                "use `dynflare records` to show the records of a zone",
            ),
            "dry" => draft.report_changed(
                &to_scalar("-dry", ""),
                "to show changes without applying them, use `dynflare plan`",
            ),
            _ if word.starts_with(['>', '|', '2', '&']) => break,
            _ if !word.starts_with('-') => {
                if env::is_named_record(word) {
                    settings.records.push(to_scalar("name", word));
                }
            }
            "json" | "q" | "quiet" | "v" | "vv" | "verbose" => {}
            _ => {
                // The next word may be its value.
                let _value = value();
                let reason = "the command has an unknown flag";
                draft.add_finding(ImportFindingKind::Unknown, "crontab", number, reason);
            }
        }
    }
    settings
}

/// Determines the credentials: an API token, or an email address with a global API key.
fn account(imported: &ImportedCredentials) -> ImportedCredentials {
    let part = |name: &str| {
        let mut credential = imported.get(name)?.clone();
        // In the current version, a variable can contain a reference to the secret.
        if let DraftValue::Literal(text) = &credential.value
            && is_reference(text)
        {
            credential.value = DraftValue::Reference(text.clone());
        }
        Some(credential)
    };
    let mut credentials = ImportedCredentials::new();
    match (part("email"), part("key"), part("secret")) {
        // In the original program, `CLOUDFLARE_API_KEY` contains the email address if there is no separate
        // one.
        (Some(email), Some(key), _) | (_, Some(email), Some(key)) => {
            credentials.insert("email".to_owned(), email);
            credentials.insert("key".to_owned(), key);
        }
        (None, Some(token), None) | (_, None, Some(token)) => {
            credentials.insert("token".to_owned(), token);
        }
        (_, None, None) => {}
    }
    credentials.extend(part("token").map(|token| ("token".to_owned(), token)));
    credentials
}

/// Reads the options after the `?` of a record.
fn options(
    draft: &mut ImportDraft<'_>,
    scalar: &NamedScalar,
    query: &str,
) -> Vec<(&'static str, NamedScalar)> {
    let mut options = Vec::new();
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        match OPTIONS.iter().find(|option| **option == key) {
            Some(option) => {
                // Commas separate host IDs before they are decoded.
                let values = if key == "host_id" { value.split(',').collect() } else { vec![value] };
                options.extend(values.into_iter().map(|value| {
                    let text = decoded(&value.replace('+', " "));
                    (*option, NamedScalar { text, ..scalar.clone() })
                }));
            }
            None => {
                draft.report_lost(scalar, "an option of this record is not imported; add it by hand");
            }
        }
    }
    options
}

/// The provider, the zone, the types and the name of a record without its options.
fn split_record<'s>(settings: &'s LegacySettings, text: &'s str) -> Result<[&'s str; 4], &'static str> {
    let RecordNotation { account, zone_and_types, name } = RecordNotation::parse(text)
        .filter(|record| record.zone_and_types.is_some() || env::is_named_record(record.name.text))
        .ok_or("expected a name such as `home.example.org`, or PROVIDER:ZONE:TYPE:NAME")?;
    let provider = account.map(|account| account.text).or_else(|| settings.default_provider()).ok_or(
        "there are credentials of several providers: write the one of this record in front of its name, as in \
         `cloudflare:home.example.org`",
    )?;
    let (zone, types) = zone_and_types.map_or(("auto", "A+AAAA"), |(zone, types)| (zone.text, types.text));
    Ok([provider, zone, types, name.text])
}

/// Adds the account and the records.
fn add_records(draft: &mut ImportDraft<'_>, settings: &LegacySettings) {
    let credentials = account(&settings.parts);
    for scalar in &settings.records {
        let (plain, query) = split_options(&scalar.text);
        let [provider, zone, rtype, name] = match split_record(settings, plain) {
            Ok(fields) => fields,
            Err(reason) => {
                draft.report_lost(scalar, reason);
                continue;
            }
        };
        let families = match rtype.to_ascii_uppercase().as_str() {
            "A" => Families::V4,
            "AAAA" => Families::V6,
            "A+AAAA" => Families::Both,
            _ => {
                draft.report_lost(
                    scalar,
                    "only A and AAAA records are imported; add this one by hand, with its `content`",
                );
                continue;
            }
        };
        let other = NamedScalar { text: provider.to_owned(), ..scalar.clone() };
        let account = match draft.catalogue.find(provider).filter(|provider| provider.id != "cloudflare") {
            Some(info) => {
                let none = ImportedCredentials::new();
                let given = settings.others.get(provider).unwrap_or(&none);
                Some(mapping::own_account(draft, info, &other, given))
            }
            None => mapping::account(draft, &other, &credentials),
        };
        let Some(account) = account else { continue };
        let record = ImportedRecord {
            name: name.to_owned(),
            zone: match zone {
                "auto" => ImportedZone::Unknown,
                zone => ImportedZone::OfRelativeName(zone.to_owned()),
            },
            families,
            options: options(draft, scalar, query),
            line: scalar.line,
            setting: scalar.key.clone(),
        };
        draft.add_record(account, record);
    }
    if settings.records.is_empty() {
        draft.add_finding(ImportFindingKind::Lost, "RECORDS", 1, "there are no records");
    }
}
