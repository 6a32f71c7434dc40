//! Tables that map the providers and credentials of each program to those of Dynflare.
//!
//! A value is a template with the names of the program's own keys. The readers for inadyn and
//! `OpenWrt` rename `username` to ddclient's `login`, so that all three share their templates.
//!
//! If a program supports several sets of credentials for a provider, each has a row. The first row
//! whose keys are all given is used.

mod ddclient;
mod inadyn;
mod json;
mod openwrt;

use crate::draft::{DraftEntry, DraftValue, ImportDraft, ImportPurpose};
use crate::finding::ImportRemark;
use crate::ledger::{ImportedCredential, ImportedCredentials};
use crate::provider::account_fields;
use crate::tool::Tool;
use crate::tree::NamedScalar;
use dynflare_provider::registry::{self, FieldRequirement, ProviderInfo};
use itertools::Itertools as _;

pub(crate) use ddclient::find_server_row;

/// Dynflare's keys, with the templates for their values.
type Templates = &'static [(&'static str, &'static str)];

/// One set of credentials for a provider of the other program.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MappingRow {
    /// The name of the provider in the other program, in lower case.
    foreign_name: &'static str,
    /// The identifier in Dynflare. Empty if Dynflare does not support the provider.
    provider: &'static str,
    credentials: Templates,
    /// A note for the user. If Dynflare does not support the provider, the reason.
    note: &'static str,
    /// Whether the other program logs in with the account's password, whereas Dynflare needs a key.
    replaces_login: bool,
}

impl MappingRow {
    /// What users may not expect at the provider, such as its limits.
    pub(crate) fn provider_note(&self) -> Option<&'static str> {
        registry::find(self.provider)?.note
    }

    /// The keys of the other program that it uses.
    fn foreign_keys(&self) -> impl Iterator<Item = &'static str> {
        self.credentials.iter().flat_map(|(_, template)| placeholders(template))
    }

    fn uses(&self, foreign_key: &str) -> bool {
        self.foreign_keys().any(|key| key == foreign_key)
    }

    /// The credential that is the account's password instead of a key. Without a user name, it can
    /// only be the key.
    fn account_password<'c>(
        &self,
        credentials: &'c ImportedCredentials,
    ) -> Option<&'c ImportedCredential> {
        let has_user = ["login", "username"].iter().any(|key| credentials.contains_key(*key));
        credentials.get("password").filter(|_| self.replaces_login && has_user)
    }
}

const fn row(
    foreign_name: &'static str,
    provider: &'static str,
    credentials: Templates,
) -> MappingRow {
    MappingRow { foreign_name, provider, credentials, note: "", replaces_login: false }
}

const fn noted(row: MappingRow, note: &'static str) -> MappingRow {
    MappingRow { note, ..row }
}

/// A provider at which Dynflare needs `key`, whereas the other program sends a user name and the
/// account's password.
const fn key_for_login(foreign_name: &'static str, provider: &'static str) -> MappingRow {
    MappingRow { replaces_login: true, ..row(foreign_name, provider, PASSWORD_AS_KEY) }
}

/// A provider that Dynflare does not support.
const fn none(foreign: &'static str, note: &'static str) -> MappingRow {
    noted(row(foreign, "", &[]), note)
}

// Credentials that have the same names in both programs.
const API_KEY: Templates = &[("api_key", "{api_key}")];
const EMAIL_AND_KEY: Templates = &[("email", "{email}"), ("key", "{key}")];
const KEY: Templates = &[("key", "{key}")];
const PASSWORD: Templates = &[("password", "{password}")];
const TOKEN: Templates = &[("token", "{token}")];

// The other program has another kind of secret in `password`.
const PASSWORD_AS_API_KEY: Templates = &[("api_key", "{password}")];
const PASSWORD_AS_KEY: Templates = &[("key", "{password}")];
const PASSWORD_AS_SECRET: Templates = &[("secret", "{password}")];
const PASSWORD_AS_TOKEN: Templates = &[("token", "{password}")];

// The other program has `login` and `password`.
const LOGIN: Templates = &[("username", "{login}"), ("password", "{password}")];
const LOGIN_AND_NETWORK: Templates =
    &[("username", "{login}"), ("password", "{password}"), ("network", "{host}")];
/// `record` is the host if that is a number.
const LOGIN_AND_RECORD: Templates =
    &[("username", "{login}"), ("password", "{password}"), ("record", "{record}")];
const LOGIN_AS_API_KEY_AND_SECRET: Templates =
    &[("api_key", "{login}"), ("api_secret", "{password}")];
const LOGIN_AS_TOKEN_AND_SECRET: Templates = &[("token", "{login}"), ("secret", "{password}")];
const LOGIN_WITH_ACCOUNT: Templates = &[("account", "{login}"), ("key", "{password}")];
const LOGIN_WITH_API_KEY_AND_RECORD: Templates =
    &[("username", "{login}"), ("api_key", "{password}"), ("record", "{record}")];
const LOGIN_WITH_CLIENT_KEY: Templates = &[("username", "{login}"), ("client_key", "{password}")];
const LOGIN_WITH_MASTER_ID: Templates = &[("master_id", "{login}"), ("password", "{password}")];
const LOGIN_WITH_TOKEN: Templates = &[("username", "{login}"), ("token", "{password}")];

const FREEDNS: &str =
    "FreeDNS needs the token from the hostname's update URL instead of a user name and password";
const DDNSS: &str =
    "DDNSS.de needs the update key from its website instead of a user name and password";
const SHUT_DOWN: &str = "the service has been shut down";
const TWODNS: &str =
    "TwoDNS was shut down on 20 December 2024; move the hostname to another provider";
const SITELUTIONS: &str = "Sitelutions accepts only API keys since 30 November 2025: replace the \
                           password with an API key";
const HETZNER: &str = "the API of Hetzner's old DNS console has been shut down; use \
                       `hetzner-cloud` with a token from the Cloud console";
const NO_API: &str = "Dynflare does not support this provider; define it yourself with `type = \
                      \"http\"` or `type = \"get\"`";

/// The rows of the programs that only support Cloudflare.
const CLOUDFLARE: &[MappingRow] =
    &[row("cloudflare", "cloudflare", TOKEN), row("cloudflare", "cloudflare", EMAIL_AND_KEY)];

const DUCKDNS: &[MappingRow] = &[row("duckdns", "duckdns", TOKEN)];

/// The rows of a program.
fn rows(tool: Tool) -> &'static [MappingRow] {
    match tool {
        Tool::Ddclient => ddclient::ROWS,
        Tool::Ddns => json::DDNS,
        Tool::DdnsGo => json::DDNS_GO,
        Tool::DdnsUpdater => json::DDNS_UPDATER,
        Tool::Dness => json::DNESS,
        Tool::Duckdns => DUCKDNS,
        Tool::Godns => json::GODNS,
        Tool::Inadyn => inadyn::ROWS,
        Tool::Openwrt => openwrt::ROWS,
        // With `curl`, other providers are found by the server in the URL.
        Tool::Curl | Tool::Dynflare | Tool::Favonia | Tool::Oznu | Tool::Timothymiller => {
            CLOUDFLARE
        }
    }
}

/// Adds a value under its name.
pub(crate) fn insert_credential(
    credentials: &mut ImportedCredentials,
    key: &'static str,
    scalar: &NamedScalar,
) {
    let value = DraftValue::Literal(scalar.text.clone());
    credentials.insert(key, ImportedCredential { value, scalar: scalar.clone() });
}

/// Renames a credential, if it exists.
pub(crate) fn rename_credential(
    credentials: &mut ImportedCredentials,
    from: &str,
    to: &'static str,
) {
    if let Some(credential) = credentials.remove(from) {
        credentials.insert(to, credential);
    }
}

/// Adds the host of a record, which some accounts contain. A host that is a number is the number of
/// a record.
pub(crate) fn insert_host(credentials: &mut ImportedCredentials, host: &NamedScalar) {
    insert_credential(credentials, "host", host);
    if host.text.bytes().all(|b| b.is_ascii_digit()) {
        insert_credential(credentials, "record", host);
    }
}

/// The names of all providers of a program, even if Dynflare does not support them.
pub(crate) fn foreign_names(tool: Tool) -> impl Iterator<Item = &'static str> {
    rows(tool).iter().map(|row| row.foreign_name)
}

/// All keys that a program uses for this provider.
pub(crate) fn keys(tool: Tool, foreign: &str) -> Vec<&'static str> {
    let matching = rows(tool).iter().filter(|row| row.foreign_name == foreign);
    matching.flat_map(MappingRow::foreign_keys).sorted().dedup().collect()
}

/// Creates the account for a provider of the other program. If that is not possible, reports why
/// and returns `None`.
pub(crate) fn account(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    credentials: &ImportedCredentials,
) -> Option<usize> {
    let word = scalar.text.to_lowercase();
    let candidates = rows(draft.tool).iter().filter(|row| row.foreign_name == word).collect_vec();
    if candidates.is_empty() {
        let is_printable = word.len() <= 40
            && word.chars().all(|c| c.is_ascii_alphanumeric() || ".-_@".contains(c));
        let subject = if is_printable { format!("`{word}`") } else { "this provider".to_owned() };
        draft.report_lost(
            scalar,
            format!(
                "{subject} cannot be imported; look for the provider in `dynflare providers`, and \
                 add its records yourself"
            ),
        );
        return None;
    }
    account_from_rows(draft, scalar, &candidates, credentials)
}

/// Creates the account for the row that fits the credentials best.
pub(crate) fn account_from_rows(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    rows: &[&MappingRow],
    credentials: &ImportedCredentials,
) -> Option<usize> {
    let row = best_row(rows, credentials)?;
    if row.provider.is_empty() {
        draft.report_lost(scalar, row.note);
        return None;
    }

    let provider = registry::find(row.provider).expect("a test finds the provider of every row");
    if !row.note.is_empty() {
        draft.report_changed(scalar, row.note);
    }

    for (key, credential) in credentials {
        if !row.uses(key) && rows.iter().any(|other| other.uses(key)) {
            draft.report_needless(&credential.scalar, "the other credentials are enough");
        }
    }

    if let Some(password) = row.account_password(credentials) {
        let name = provider.name;
        if draft.purpose == ImportPurpose::NewFile {
            let reason = format!("{name} needs a key instead of the account's password");
            draft.report_changed(&password.scalar, reason);
            return Some(own_account(draft, provider, scalar, &ImportedCredentials::new(), &[]));
        }

        // The user may have replaced the password with the key already.
        let reason = format!(
            "Dynflare sends this value as the key of {name}; if it is the account's password, \
             updates fail, so replace it with the key"
        );
        draft.report(ImportRemark::Caution, &password.scalar, reason);
    }

    // If the provider requires no field, it has alternative sets of credentials. All fields of the
    // row are then needed.
    let has_alternatives = account_fields(provider)
        .iter()
        .all(|field| field.requirement == FieldRequirement::Optional);

    let mut values = ImportedCredentials::new();
    let mut needed_keys = Vec::new();
    for &(key, template) in row.credentials {
        if let Some(value) = fill_template(template, credentials) {
            values.insert(key, value);
        } else if has_alternatives {
            needed_keys.push(key);
        }
    }
    Some(own_account(draft, provider, scalar, &values, &needed_keys))
}

/// The first row whose keys are all given, otherwise the first one with the most given keys.
fn best_row<'r>(
    rows: &[&'r MappingRow],
    credentials: &ImportedCredentials,
) -> Option<&'r MappingRow> {
    let is_given = |key: &str| credentials.contains_key(key);
    if let Some(complete) = rows.iter().find(|row| row.foreign_keys().all(is_given)) {
        return Some(complete);
    }

    let given_count = |row: &&MappingRow| row.foreign_keys().filter(|key| is_given(key)).count();
    // Of equal rows, `max_by_key` returns the last.
    rows.iter().copied().rev().max_by_key(given_count)
}

/// Creates the account for a provider from credentials with Dynflare's own keys. A missing value is
/// reported if the provider requires it, or if it is among the `needed_keys`.
pub(crate) fn own_account(
    draft: &mut ImportDraft,
    provider: &'static ProviderInfo,
    scalar: &NamedScalar,
    credentials: &ImportedCredentials,
    needed_keys: &[&str],
) -> usize {
    let mut entries = Vec::new();
    for field in account_fields(provider) {
        let is_needed =
            field.requirement == FieldRequirement::Required || needed_keys.contains(&field.key);
        let (value, place) = match credentials.get(field.key).cloned() {
            None if !is_needed => continue,
            None => {
                let reason =
                    format!("{} needs `{}`: {}", provider.name, field.key, field.description);
                draft.report(ImportRemark::Missing, scalar, reason);
                (DraftValue::Absent(field.description.to_owned()), scalar.place)
            }
            Some(ImportedCredential { value, scalar: NamedScalar { place, .. } }) => {
                if let DraftValue::Absent(description) = &value {
                    let label = NamedScalar::new(&scalar.key, place, "");
                    let reason = format!(
                        "the new configuration reads `{}` from a file: save {description} in it",
                        field.key
                    );
                    draft.report(ImportRemark::Missing, &label, reason);
                }
                (value, place)
            }
        };
        entries.push(DraftEntry {
            key: field.key.to_owned(),
            value,
            visibility: field.visibility,
            place,
        });
    }
    draft.add_account(provider, scalar.place, Vec::new(), entries)
}

fn placeholders(template: &str) -> Vec<&str> {
    template
        .split('{')
        .skip(1)
        .filter_map(|rest| rest.split_once('}'))
        .map(|(key, _)| key)
        .collect()
}

/// Inserts the credentials into a template. A reference can only be the whole value. The result has
/// the place of the last credential.
fn fill_template(template: &str, credentials: &ImportedCredentials) -> Option<ImportedCredential> {
    let keys = placeholders(template);
    let last_key = *keys.last()?;
    let mut result = credentials.get(last_key)?.clone();
    if template == format!("{{{last_key}}}") {
        return Some(result);
    }

    let mut text = template.to_owned();
    for key in keys {
        text = text.replace(&format!("{{{key}}}"), credentials.get(key)?.value.literal()?);
    }
    result.value = DraftValue::Literal(text);
    Some(result)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_provider::registry::AccountField;

    /// The rows with a provider of Dynflare, and the fields of that provider.
    fn mappings() -> impl Iterator<Item = (&'static MappingRow, &'static [AccountField])> {
        let all = Tool::ALL.iter().flat_map(|tool| rows(*tool)).chain(ddclient::SERVERS);
        all.filter(|row| !row.provider.is_empty()).map(|row| {
            let provider =
                registry::find(row.provider).unwrap_or_else(|| panic!("{row:?}: unknown provider"));
            (row, account_fields(provider))
        })
    }

    #[test]
    fn every_mapping_refers_to_an_existing_provider_and_its_fields() {
        assert!(mappings().count() > 200);
        for (row, fields) in mappings() {
            for (key, template) in row.credentials {
                assert!(!placeholders(template).is_empty(), "{row:?}: `{key}` has no placeholder");
                assert!(
                    fields.iter().any(|field| field.key == *key),
                    "{row:?}: there is no field `{key}`"
                );
            }
            let words = row.foreign_name.to_lowercase();
            assert_eq!(words, row.foreign_name, "{row:?}: words are looked up in lower case");
        }
    }

    #[test]
    fn a_provider_is_only_called_unsupported_if_it_is() {
        let all = Tool::ALL.iter().flat_map(|tool| rows(*tool)).chain(ddclient::SERVERS);
        for row in all.filter(|row| row.note == NO_API) {
            let name = row.foreign_name.split('.').next().unwrap_or_default();
            assert!(registry::find(name).is_none(), "{row:?}");
        }
    }

    #[test]
    fn a_mapping_omits_a_required_field_only_if_the_other_client_has_none() {
        // For these providers, the other client uses a different protocol or record numbers.
        const HAND: &[&str] = &["dnsmadeeasy-dynamic", "sitelutions"];
        for (row, fields) in mappings() {
            for field in
                fields.iter().filter(|field| field.requirement == FieldRequirement::Required)
            {
                let is_given = row.credentials.iter().any(|(key, _)| *key == field.key);
                assert!(is_given || HAND.contains(&row.provider), "{row:?} lacks `{}`", field.key);
            }
        }
    }
}
