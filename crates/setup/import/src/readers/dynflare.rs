//! Reads crontab lines and variables of the original dynflare. Those of the current version have
//! the same form. Their records can also be only a name, and at any provider.
//!
//! Dynflare still accepts all of them directly. A configuration file can contain comments and keeps
//! the credentials out of the crontab.

use crate::draft::{DraftValue, Families, ImportDraft, VERBATIM_OPTION};
use crate::env::{self, EnvFileSyntax};
use crate::error::{ImportError, check_readable};
use crate::finding::ImportRemark::{self, Caution, Lost, Needless};
use crate::ledger::{ImportedCredentials, KnownSettings, SettingTable};
use crate::record::{ImportedOptions, ImportedRecord, ImportedZone};
use crate::render::is_reference;
use crate::script::{assignment, without_cron_escapes};
use crate::shell::{self, ShellWord, base_name};
use crate::substitution::KnownVariables;
use crate::text::text_before;
use crate::tree::{NamedScalar, NodeEntry};
use crate::url::decoded;
use crate::{mapping, provider, zone};
use dynflare_core::record::notation::{RecordNotation, split_options};
use dynflare_provider::registry;
use itertools::Itertools as _;
use std::collections::BTreeMap;

const KNOWN: KnownSettings = &[
    (
        "DYNFLARE_*",
        Lost,
        "only records and credentials are imported: add this setting to the configuration yourself",
    ),
    ("-p", Needless, "use `dynflare records` to show the records of a zone"),
    ("dry", Caution, "an update applies its changes; to only show them, use `dynflare plan`"),
    ("-q -v json quiet verbose vv", ImportRemark::None, ""),
];

/// The words between dynflare and its first name: commands, and flags without a value.
const BEFORE_NAMES: &[&str] =
    &["update", "plan", "run", "-q", "--quiet", "-v", "-vv", "--verbose", "--json"];

/// The flags with a value, and the variables that they correspond to.
const FLAGS: &[(&str, &str)] = &[
    ("cloudflare-api-key", "CLOUDFLARE_API_KEY"),
    ("cloudflare-api-token", "CLOUDFLARE_API_TOKEN"),
    ("cloudflare-email", "CLOUDFLARE_EMAIL"),
    ("owner", "DYNFLARE_OWNER"),
];

/// The variables with credentials, and the part of the account that each contains. Earlier entries
/// have priority.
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

/// The credentials of each provider. Those of Cloudflare have the part names of [`CREDENTIALS`].
type Accounts = BTreeMap<&'static str, ImportedCredentials>;

/// Whether a line of a crontab starts dynflare with records in its arguments.
pub(super) fn is_crontab(text: &str) -> bool {
    text.lines().filter(|line| !line.trim_start().starts_with('#')).any(is_command_with_records)
}

fn is_command_with_records(line: &str) -> bool {
    let words = line.split_whitespace().map(|word| word.trim_matches(['"', '\''])).collect_vec();
    let Some(program) = words.iter().position(|word| base_name(word) == "dynflare") else {
        return false;
    };
    let arguments = &words[program + 1..];

    let first_name = arguments.iter().find(|word| !BEFORE_NAMES.contains(word));
    let has_typical_flag = arguments.iter().any(|word| {
        matches!(
            *word,
            "-r" | "--record" | "-p" | "-dry" | "-cloudflare-email" | "-cloudflare-api-key"
        )
    });
    has_typical_flag || first_name.is_some_and(|word| is_named_record(word))
}

/// Whether a word is a record that is only a name, such as `home.example.org` or
/// `cloudflare:home.example.org`.
fn is_named_record(word: &str) -> bool {
    let plain = text_before(word, '?');
    let name = plain.split_once(':').map_or(plain, |(_, name)| name);
    !name.contains(['/', '=']) && zone::check_absolute(name).is_ok()
}

/// Reads the variables of one container.
pub(super) fn read_variables(draft: &mut ImportDraft, variables: &SettingTable) -> KnownSettings {
    add_records(draft, variables, Vec::new());
    KNOWN
}

/// Reads a crontab. Variables on separate lines apply to the commands below them.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let mut outer = draft.ledger.variables(draft.start(), Vec::new());
    for (text, start) in text.lines().zip(draft.start().onwards()) {
        let assignments =
            env::parse(text, start, EnvFileSyntax::Unknown, &mut KnownVariables::of_shell())?;
        let words = shell::lines(&without_cron_escapes(text), start).concat();
        for word in &words {
            check_readable(&word.text, word.place)?;
        }

        let has_records = is_crontab(text);
        if !has_records && assignments.invalid_lines.is_empty() {
            outer.extend(&draft.ledger.variables(draft.start(), assignments.variables));
            continue;
        }

        for command in shell::commands(&words) {
            match command.iter().position(|word| base_name(&word.text) == "dynflare") {
                Some(position) if has_records => {
                    draft.set_crontab_times(&words);
                    let (before, program) = command.split_at(position);
                    read_command(draft, before, program, &outer);
                }
                _ => draft.report_command(command),
            }
        }
    }
    Ok(KNOWN)
}

/// Reads a command: the words in front of the program, and the program with its arguments.
fn read_command(
    draft: &mut ImportDraft,
    before: &[ShellWord],
    program: &[ShellWord],
    outer: &SettingTable,
) {
    let place = program[0].place;
    let variable = |name: &str, text: &str| {
        NodeEntry::new(name, place, KnownVariables::of_shell().value(text))
    };
    let mut variables =
        before.iter().filter_map(assignment).map(|(name, text)| variable(name, text)).collect_vec();

    let mut records = Vec::new();
    let mut words = program[1..].iter().map(|word| word.text.as_str()).peekable();
    while let Some(word) = words.next() {
        let is_redirection = word.trim_start_matches(['1', '2', '&']).starts_with('>');
        if is_redirection {
            break;
        }

        // The original program has long flags with one dash.
        let (flag, joined) =
            word.split_once('=').map_or((word, None), |(flag, value)| (flag, Some(value)));
        let mut take_value =
            || joined.or_else(|| words.next_if(|next| !next.starts_with('-'))).unwrap_or_default();

        let name = flag.trim_start_matches('-');
        if let Some((_, name)) = FLAGS.iter().find(|(known, _)| *known == name) {
            variables.push(variable(name, take_value()));
        } else if matches!(flag, "-r" | "-record" | "--record") {
            records.push(NamedScalar::new("-r", place, take_value()));
        } else if word.starts_with('-') {
            if !BEFORE_NAMES.contains(&flag) && !matches!(name, "p" | "dry") {
                // The next word may be its value.
                take_value();
            }
            draft.ledger.note_unread(NamedScalar::new(flag, place, "true").into());
        } else if !BEFORE_NAMES.contains(&word) {
            records.push(NamedScalar::new("name", place, word));
        }
    }

    let variables = draft.ledger.variables(place, variables).with_defaults(outer);
    add_records(draft, &variables, records);
}

/// Reads the variables with credentials.
fn read_accounts(variables: &SettingTable) -> Accounts {
    let mut accounts = Accounts::new();
    let mut add = |provider, key: &'static str, name: &str| {
        if let Some(mut credential) = variables.credential_or_file(name) {
            // In the current version, a variable can contain a reference to the secret.
            if let Some(text) = credential.value.literal().filter(|text| is_reference(text)) {
                credential.value = DraftValue::Reference(text.to_owned());
            }
            accounts.entry(provider).or_default().entry(key).or_insert(credential);
        }
    };

    for (name, part) in CREDENTIALS {
        add("cloudflare", part, name);
    }
    for info in registry::with_variables(&variables.keys())
        .into_iter()
        .filter(|info| info.id != "cloudflare")
    {
        for field in provider::account_fields(info) {
            if let Some(name) = field.variables(info.id).first() {
                add(info.id, field.key, name);
            }
        }
    }
    accounts
}

/// Determines the credentials for Cloudflare: an API token, or an email address with a global API
/// key.
fn cloudflare_credentials(imported: &ImportedCredentials) -> ImportedCredentials {
    let part = |name: &str| imported.get(name).cloned();
    let mut credentials = match (part("email"), part("key"), part("secret")) {
        // In the original program, `CLOUDFLARE_API_KEY` contains the email address if there is no
        // separate one.
        (Some(email), Some(key), _) | (_, Some(email), Some(key)) => {
            [("email", email), ("key", key)].into()
        }
        (None, Some(token), None) | (_, None, Some(token)) => [("token", token)].into(),
        (_, None, None) => ImportedCredentials::new(),
    };
    credentials.extend(part("token").map(|token| ("token", token)));
    credentials
}

/// Reads the options after the `?` of a record. Those that the import does not need to know are
/// copied.
fn record_options(scalar: &NamedScalar, query: &str) -> ImportedOptions {
    let mut options = Vec::new();
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let decode = |value: &str| decoded(&value.replace('+', " "));
        let (key, text) = match pair.split_once('=') {
            Some(("comment", value)) => ("comment", decode(value)),
            Some(("zone_id", value)) => ("zone_id", decode(value)),
            _ => (VERBATIM_OPTION, pair.to_owned()),
        };
        options.push((key, scalar.with_text(&text)));
    }
    options
}

/// Adds the records in the variables and in the arguments, with their accounts.
fn add_records(draft: &mut ImportDraft, variables: &SettingTable, arguments: Vec<NamedScalar>) {
    if let Some(scalar) = variables.scalar("DYNFLARE_OWNER") {
        draft.set_owner(&scalar);
    }
    let accounts = read_accounts(variables);

    let mut records = Vec::new();
    for name in ["RECORDS", "DYNFLARE_RECORDS"] {
        if let Some(list) = variables.scalar(name) {
            records.extend(list.split(&[',']));
        }
    }
    records.extend(arguments);

    if records.is_empty() {
        draft.report_lost(&variables.label("RECORDS"), "there are no records");
    }
    for scalar in &records {
        add_record(draft, &accounts, scalar);
    }
}

fn add_record(draft: &mut ImportDraft, accounts: &Accounts, scalar: &NamedScalar) {
    let (plain, query) = split_options(&scalar.text);
    let notation = RecordNotation::parse(plain)
        .filter(|record| record.zone_and_types.is_some() || is_named_record(record.name.text));
    let Some(RecordNotation { account, zone_and_types, name }) = notation else {
        let reason = "expected a hostname such as `home.example.org`, or PROVIDER:ZONE:TYPE:NAME";
        return draft.report_lost(scalar, reason);
    };

    let provider = match account {
        Some(account) => account.text,
        // A record that names no provider belongs to the only one with credentials.
        None if accounts.len() < 2 => accounts.keys().next().copied().unwrap_or("cloudflare"),
        None => {
            let reason = "there are credentials of several providers: write the one of this record \
                          in front of its hostname, as in `cloudflare:home.example.org`";
            return draft.report_lost(scalar, reason);
        }
    };
    let (zone, types) =
        zone_and_types.map_or(("auto", "A+AAAA"), |(zone, types)| (zone.text, types.text));

    let has_types = |families: &Families| families.types().eq_ignore_ascii_case(types);
    let Some(families) = [Families::V4, Families::V6, Families::Both].into_iter().find(has_types)
    else {
        let reason =
            "only A and AAAA records are imported; add this one by hand, with its `content`";
        return draft.report_lost(scalar, reason);
    };
    let Some(account) = add_account(draft, accounts, &scalar.with_text(provider)) else {
        return;
    };

    let zone = match zone {
        "auto" => ImportedZone::Unknown,
        zone => ImportedZone::OfRelativeName(zone.to_owned()),
    };
    let name = scalar.with_text(name.text);
    let options = record_options(scalar, query);
    draft.add_record(account, ImportedRecord { name, zone, families, options });
}

/// Creates the account for a provider. `None` if that is not possible, which has been reported.
fn add_account(
    draft: &mut ImportDraft,
    accounts: &Accounts,
    provider: &NamedScalar,
) -> Option<usize> {
    let none = ImportedCredentials::new();
    let credentials = accounts.get(provider.text.as_str()).unwrap_or(&none);
    match registry::find(&provider.text) {
        Some(info) if info.id != "cloudflare" => {
            Some(mapping::own_account(draft, info, provider, credentials, &[]))
        }
        _ => mapping::account(draft, provider, &cloudflare_credentials(credentials)),
    }
}
