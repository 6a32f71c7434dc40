//! The text of the new configuration, and the settings that result from it before the file is written.

use super::dialogue::{CredentialAnswer, Dialogue};
use super::notification::NotificationDraft;
use crate::argument_settings::set_arguments;
use dynflare_config::{
    self as config, ConfigArguments, ConfigEditor, Diagnostic, Environment, SecretsToRead, Settings,
};
use dynflare_net::BaseUrl;
use dynflare_provider::registry::{AccountField, ProviderInfo};
use std::path::Path;
use toml_edit::Value;

/// The prefix of the environment variables that contain the secrets before there are files for them.
const VARIABLE_PREFIX: &str = "init.";

/// The input that is not part of the dialogue: environment, arguments, and the URL of the provider's API.
pub(super) struct InitContext {
    /// The environment, without credentials.
    pub(super) environment: Environment,
    /// The arguments that are settings, except the configuration file and the records.
    pub(super) arguments: ConfigArguments,
    pub(super) base_url: Option<String>,
}

/// The name of the file for a secret, next to the configuration.
fn secret_file_name(info: &ProviderInfo, field: &AccountField) -> String {
    format!("{}-{}", info.id, field.key.replace('_', "-"))
}

/// The secrets with the default names of their files, in the order in which the configuration contains them.
pub(super) fn secrets(dialogue: &Dialogue) -> Vec<(String, &str)> {
    let Some(info) = dialogue.info else { return Vec::new() };
    let secret = |field: &'static AccountField| match dialogue.credentials.get(field.key)? {
        CredentialAnswer::Secret(secret) => Some((secret_file_name(info, field), secret.expose())),
        CredentialAnswer::Plain(_) | CredentialAnswer::Omitted => None,
    };
    let credentials = info.setup_fields().iter().filter_map(secret);
    credentials.chain(dialogue.notification.iter().flat_map(NotificationDraft::secrets)).collect()
}

/// The text of the configuration. `reference` returns the reference to a secret, given the default name of its
/// file.
pub(super) fn text(dialogue: &Dialogue, context: &InitContext, reference: impl Fn(&str) -> String) -> String {
    let Some(info) = dialogue.info else { return String::new() };
    let records = dialogue.records();
    let records = if records.is_empty() { vec![info.example_record()] } else { records };
    let explanation = if records.iter().any(|record| record.contains(':')) {
        "PROVIDER:ZONE:TYPE:NAME; @ is the zone itself. A+AAAA: IPv4 and IPv6, if this machine has both."
    } else {
        "These names get the IPv4 and the IPv6 address, if this machine has both."
    };
    let mut file = ConfigEditor::default();
    file.set(&["version"], 1);
    file.comment(
        &["version"],
        "Dynflare updates these records with this machine's public address. Created by `dynflare init`.",
    );
    match records.as_slice() {
        [record] => file.set(&["records"], Value::from_iter([record])),
        records => file.set_lines(&["records"], records),
    }
    file.begin_paragraph(&["records"], explanation);
    set_arguments(&mut file, &context.arguments);
    if let Some((first, _)) = context.arguments.values().next() {
        file.begin_paragraph(&[first], "From the options of `dynflare init`.");
    }
    let account = ["providers", info.id];
    file.add_table(&account);
    file.comment(
        &account,
        &format!("The account at {}. All its settings: dynflare providers {}", info.name, info.id),
    );
    if let Some(base_url) = &context.base_url {
        file.set(&["providers", info.id, "base_url"], base_url);
    }
    for field in info.setup_fields() {
        let value = match dialogue.credentials.get(field.key) {
            Some(CredentialAnswer::Secret(_)) => reference(&secret_file_name(info, field)),
            Some(CredentialAnswer::Plain(value)) => value.clone(),
            Some(CredentialAnswer::Omitted) | None => continue,
        };
        let path = ["providers", info.id, field.key];
        file.set(&path, value);
        file.comment(&path, field.description);
    }
    if let Some(notification) = &dialogue.notification {
        notification.add_to(&mut file, &reference);
    }
    file.to_string()
}

/// Checks arguments and environment before the first question, so that no answer is blamed for their errors.
pub(super) fn check_context(context: &InitContext) -> Result<Settings, Vec<Diagnostic>> {
    let base_url = context.base_url.as_ref().map(|base_url| base_url.parse::<BaseUrl>());
    if let Some(Err(error)) = base_url {
        return Err(vec![Diagnostic::without_location(format!("`--base-url`: {error}"))]);
    }
    let text = (Path::new("dynflare.toml"), "version = 1\n");
    config::load_text(&context.environment, &context.arguments, text, SecretsToRead::None)
        .map(|(settings, _)| settings)
}

/// The settings that result from the answers, including the secrets.
pub(super) fn load_settings(dialogue: &Dialogue, context: &InitContext) -> Result<Settings, Vec<Diagnostic>> {
    let variable = |name: &str| format!("{VARIABLE_PREFIX}{name}");
    let text = text(dialogue, context, |name| format!("env:{}", variable(name)));
    let environment =
        secrets(dialogue).into_iter().fold(context.environment.clone(), |environment, (name, secret)| {
            environment.with(&variable(&name), secret)
        });
    let path = dialogue.file.as_deref().unwrap_or(Path::new("dynflare.toml"));
    // The text already contains the arguments.
    config::load_text(&environment, &ConfigArguments::default(), (path, &text), SecretsToRead::All)
        .map(|(settings, _)| settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_values_of_settings() {
        let mut arguments = ConfigArguments::default();
        arguments.set_values("allow", "--allow", vec!["203.0.113.0/24, 2001:db8::/32".to_owned()]);
        arguments.set_values("quorum", "--quorum", vec!["1".to_owned()]);
        arguments.set_values("pool", "--source", vec!["url:https://example.org/a,b".to_owned()]);
        let mut file = ConfigEditor::default();
        set_arguments(&mut file, &arguments);
        assert_eq!(
            file.to_string(),
            "allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\nquorum = 1\npool = [\"url:https://example.org/a,b\"]\n"
        );
    }
}
