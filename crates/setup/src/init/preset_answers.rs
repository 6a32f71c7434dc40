//! Answers from the command line, and credentials also from environment variables. An argument only refers to
//! a secret and never contains it.

use super::dialogue::{Dialogue, ListingState, QuestionTopic, UserAnswer, parse_name};
use dynflare_config::{Environment, secret_from_prompt_answer, secret_from_variables};
use dynflare_core::name::DomainName;
use dynflare_net::secret::Secret;
use dynflare_net::suggest::nearest;
use dynflare_provider::registry::{AccountField, FieldVisibility, ProviderInfo};
use std::collections::BTreeSet;
use std::io::Read;
use std::path::PathBuf;

/// The maximum size of a secret in bytes.
const MAX_STDIN: u64 = 64 * 1024;

/// The prefixes of a reference to a secret.
const REFERENCES: [&str; 4] = ["file:", "env:", "cmd:", "credential:"];

/// The answers from the command line.
#[derive(Clone, Debug, Default)]
pub(super) struct PresetAnswers {
    pub(super) provider: Option<String>,
    pub(super) token_file: Option<PathBuf>,
    /// `KEY=VALUE`, or `KEY=REFERENCE` for a secret.
    pub(super) credentials: Vec<String>,
    pub(super) zone: Option<String>,
    /// Names with a final dot are complete, and others can be relative to the zone.
    pub(super) names: Vec<String>,
    pub(super) types: Option<String>,
    pub(super) file: Option<PathBuf>,
    pub(super) deployment_kind: Option<String>,
    /// The answers that were already used. A rejected answer is not given again.
    pub(super) used: BTreeSet<String>,
}

/// An answer, and a message about its origin if that is worth printing.
pub(super) type UserAnswerWithNote = (UserAnswer, Option<String>);

impl PresetAnswers {
    /// Whether the record types are given, so that the address families need not be detected.
    pub(super) fn has_types(&self) -> bool {
        self.types.is_some()
    }

    /// Whether a zone is given that was not used yet.
    pub(super) fn has_unused_zone(&self) -> bool {
        self.zone.is_some() && !self.used.contains(&QuestionTopic::Zone.flag())
    }

    /// Returns the answer to a question, but only once.
    pub(super) fn take(
        &mut self,
        topic: QuestionTopic,
        dialogue: &Dialogue,
        environment: &Environment,
    ) -> Option<Result<UserAnswerWithNote, String>> {
        if let QuestionTopic::Credential(field) = topic {
            let info = dialogue.info?;
            if !self.used.insert(format!("credential {}", field.key)) {
                return None;
            }
            return self.credential(field, info, environment);
        }
        if !self.used.insert(topic.flag()) {
            return None;
        }
        let text = match topic {
            QuestionTopic::Provider => self.provider.clone(),
            QuestionTopic::Zone if self.zone.is_none() => {
                let zone = self.zone_of_names(dialogue)?;
                return Some(zone.map(|zone| (UserAnswer::Text(zone), None)));
            }
            QuestionTopic::Zone => self.zone.clone(),
            QuestionTopic::Names => (!self.names.is_empty()).then(|| self.names.join(",")),
            QuestionTopic::Types => self.types.clone(),
            QuestionTopic::File => self.file.as_ref().map(|path| path.display().to_string()),
            QuestionTopic::Deployment => self.deployment_kind.clone(),
            QuestionTopic::Credential(_) => None,
        };
        text.map(|text| Ok((UserAnswer::Text(text), None)))
    }

    /// The zone of the account that contains the names. `None` if the user must be asked for it.
    fn zone_of_names(&self, dialogue: &Dialogue) -> Option<Result<String, String>> {
        let ListingState::Listed(zones) = &dialogue.zones else { return None };
        let mut found: Option<&DomainName> = None;
        for text in &self.names {
            let name = parse_name(text, None).ok()?;
            match (name.longest_zone(zones), found) {
                (None, _) if !text.ends_with('.') => return None,
                (None, _) => {
                    let zones = zones.iter().take(5).map(DomainName::as_str).collect::<Vec<_>>().join(", ");
                    let reason = format!("the account has no zone for {name}; it has access to {zones}");
                    return Some(Err(reason));
                }
                (Some(zone), Some(other)) if zone != other => {
                    return Some(Err(format!(
                        "the names are in different zones, {other} and {zone}; set up the names of one zone, and add the \
                         others to `records` in the new configuration file"
                    )));
                }
                (zone, _) => found = zone,
            }
        }
        found.map(|zone| Ok(zone.to_string()))
    }

    fn credential(
        &self,
        field: &'static AccountField,
        info: &ProviderInfo,
        environment: &Environment,
    ) -> Option<Result<UserAnswerWithNote, String>> {
        if let Err(error) = self.check_credentials(info) {
            return Some(Err(error));
        }
        let value = self.credentials.iter().find_map(|text| {
            let (key, value) = text.split_once('=')?;
            (key.trim() == field.key).then_some(value)
        });
        match (value, &self.token_file, field.visibility) {
            (Some(value), _, FieldVisibility::Plain) => Some(Ok((UserAnswer::Text(value.to_owned()), None))),
            (Some(value), _, FieldVisibility::Secret) => Some(read_reference(field, value, environment)),
            (None, Some(path), FieldVisibility::Secret) if Some(field.key) == token_file_key(info) => {
                let text = match path.to_str() {
                    Some("-") => "-".to_owned(),
                    _ => format!("file:{}", path.display()),
                };
                Some(read_reference(field, &text, environment))
            }
            (None, _, _) => {
                let secret = secret_from_variables(&field.variables(info.id), field.key, environment)?;
                Some(secret.map_err(|error| error.message).map(|(secret, origin)| {
                    let note = format!("{}: from {origin}", field.key);
                    match field.visibility {
                        FieldVisibility::Secret => (UserAnswer::Secret(secret), Some(note)),
                        FieldVisibility::Plain => (UserAnswer::Text(secret.expose().to_owned()), Some(note)),
                    }
                }))
            }
        }
    }

    /// Returns an error if the provider does not have one of the given credentials.
    fn check_credentials(&self, info: &ProviderInfo) -> Result<(), String> {
        let keys: Vec<&str> = info.setup_fields().iter().map(|field| field.key).collect();
        for text in &self.credentials {
            let key = text.split_once('=').map_or(text.as_str(), |(key, _)| key).trim();
            if !keys.contains(&key) {
                let hint = nearest(key, keys.iter().copied()).map_or_else(
                    || format!("its credentials are {}", keys.join(", ")),
                    |suggestion| format!("did you mean `{suggestion}`?"),
                );
                // Text without `=` may be the secret itself, so it is not repeated.
                let error = if text.contains('=') {
                    format!("{} has no credential `{key}`", info.name)
                } else {
                    "expected KEY=VALUE".to_owned()
                };
                return Err(format!("{error}; {hint}"));
            }
        }
        if self.token_file.is_some() && token_file_key(info).is_none() {
            return Err(format!("{} needs no token or other secret; remove `--token-file`", info.name));
        }
        Ok(())
    }
}

/// The field for the secret in `--token-file`: the token, otherwise the first required secret, otherwise the
/// first secret.
fn token_file_key(info: &ProviderInfo) -> Option<&'static str> {
    use dynflare_provider::registry::FieldRequirement;
    let secrets = || info.setup_fields().iter().filter(|field| field.visibility == FieldVisibility::Secret);
    let token = secrets().find(|field| field.key == "token");
    let required = || secrets().find(|field| field.requirement == FieldRequirement::Required);
    token.or_else(required).or_else(|| secrets().next()).map(|field| field.key)
}

/// Whether a text refers to a secret instead of containing it.
pub(super) fn is_reference(text: &str) -> bool {
    REFERENCES.iter().any(|prefix| text.trim().starts_with(prefix))
}

/// Reads the secret that an argument refers to.
fn read_reference(
    field: &'static AccountField,
    text: &str,
    environment: &Environment,
) -> Result<UserAnswerWithNote, String> {
    let text = text.trim();
    if matches!(text, "-" | "stdin") {
        let mut bytes = Vec::new();
        let result = std::io::stdin().lock().take(MAX_STDIN + 1).read_to_end(&mut bytes);
        result.map_err(|error| format!("cannot read `{}` from standard input: {error}", field.key))?;
        if bytes.len() as u64 > MAX_STDIN {
            return Err(format!("the text on standard input is too long for `{}`", field.key));
        }
        let text = String::from_utf8(bytes).map_err(|_| "standard input is not UTF-8 text".to_owned())?;
        return resolve_secret(field, &Secret::new(text.trim_end_matches(['\n', '\r'])), environment);
    }
    if !is_reference(text) {
        return Err(format!(
            "`{}` must be a reference to the secret, because every user on this machine can see arguments: \
             file:PATH, env:NAME, credential:NAME, or - for standard input",
            field.key
        ));
    }
    resolve_secret(field, &Secret::new(text), environment)
}

/// Reads a secret as the user types it: its value or a reference.
pub(super) fn resolve_secret(
    field: &'static AccountField,
    text: &Secret,
    environment: &Environment,
) -> Result<UserAnswerWithNote, String> {
    let result = secret_from_prompt_answer(text, (field.key, "standard input"), environment);
    let (secret, notes) = result.map_err(|error| match error.hint {
        Some(hint) => format!("{}; {hint}", error.message),
        None => error.message,
    })?;
    let notes: Vec<String> = notes.into_iter().map(|note| format!("note: {}", note.message)).collect();
    Ok((UserAnswer::Secret(secret), (!notes.is_empty()).then(|| notes.join("\n"))))
}
