//! Creates the configuration of the service from the user's own, or from names and credentials on
//! the command line. An existing one is extended. Secrets get files of their own, which only root
//! and the service can read.

use crate::service_setup::extension::{add_secrets, extend, note_ignored_settings};
use crate::terminal::TerminalSession;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::runtime::try_block_on;
use dynflare_config::{
    self as config, ConfigArguments, Diagnostic, Environment, SERVICE_CONFIG, SecretsToRead,
    SeparatedConfig, Settings, default_config_paths, separate_secrets,
};
use dynflare_core::record::notation::RecordNotation;
use dynflare_edit::EditError;
use dynflare_edit::draft::{ConfigDraft, has_records_argument, has_records_variable};
use dynflare_edit::providers;
use dynflare_edit::signals::until_interrupted;
use dynflare_install::argument_settings::{arguments_for, set_arguments};
use dynflare_install::generate::{SelectedConfig, absolute_path, connection_warnings};
use dynflare_install::service::daemon::{lock, service_arguments, sudo_home, with_service_rights};
use dynflare_install::service::{ConfigChange, has_additions};
use dynflare_messages::shell::quote_path;
use itertools::Itertools as _;
use std::path::{Path, PathBuf};

/// The last line of every error message.
const NOT_CHANGED: &str = "the service was not changed";

const PRIVACY_VARIABLE: &str = "DYNFLARE_PRIVACY";

/// The names and accounts that the user has given.
struct NewParts {
    source: ConfigSource,
    config: SeparatedConfig,
    records: Vec<String>,
}

/// Where the configuration comes from.
#[derive(PartialEq, Eq)]
enum ConfigSource {
    /// The service already has one.
    Installed,
    /// This file.
    File(PathBuf),
    /// Names and credentials in arguments and variables.
    CommandLine,
}

/// Creates the configuration of the service, or adds what the command names to the existing one.
/// The error is the exit code after a reported failure.
pub fn change_config(
    is_confirmed: bool,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Result<ConfigChange, Exit> {
    let report = |error: EditError| error.report(NOT_CHANGED, output);
    let invocation = &with_privacy_variable(invocation, environment);
    let mut change = ConfigChange::default();
    let new = read_new_parts(invocation, environment, &mut change.notes);
    let Some(new) = new.map_err(|errors| report(EditError::Invalid(errors)))? else {
        return Ok(change);
    };

    let prepare = |service_environment: &Environment| {
        let terminal = TerminalSession::new(invocation, environment, output);
        let draft = try_block_on(output.format, async {
            let draft =
                new.to_draft(service_environment, is_confirmed, &terminal, &mut change.notes);
            let draft = until_interrupted(Box::pin(draft)).await;
            terminal.adapters.close().await;
            draft
        })?;
        let draft = draft.map_err(report)?;
        if draft.has_changes() {
            draft.check_encoding().map_err(report)?;
        }

        change.has_changed_files = draft.differs_from_files();
        if service_environment.is_for_service() {
            change.steps.extend(save(&draft, invocation.steps, output)?);
        } else {
            change.draft = Some(draft);
        }
        Ok(change)
    };
    with_service_rights(prepare).map_err(|problem| output.fail(&problem, Exit::Failed))?
}

/// Treats the variable for `privacy` like its option. Other variables only get a note at the end, but
/// by then, the installation would have contacted the third parties that the user wants to avoid.
fn with_privacy_variable(invocation: &Invocation, environment: &Environment) -> Invocation {
    let mut invocation = invocation.clone();
    let has_option = invocation.arguments.values().any(|(key, _)| key == "privacy");
    let saves_options =
        matches!(find_source(&invocation, environment), Ok(ConfigSource::CommandLine));

    if saves_options
        && !has_option
        && let Some(privacy) = environment.setting(PRIVACY_VARIABLE)
    {
        invocation.arguments.set_values("privacy", PRIVACY_VARIABLE, vec![privacy.to_owned()]);
    }
    invocation
}

/// Saves the draft unless the steps are only shown. Returns a line for each file.
fn save(draft: &ConfigDraft, mode: StepMode, output: &Output) -> Result<Vec<String>, Exit> {
    if mode == StepMode::Apply {
        let report = |error: EditError| error.report(NOT_CHANGED, output);
        let lock = lock(draft, output)?;
        draft.settings_without_secrets().map_err(report)?;
        draft.save(&lock).map_err(report)?;
    }

    let verb = if mode == StepMode::Apply { "wrote" } else { "write" };
    Ok(draft.files().iter().map(|file| format!("{verb} {}", file.path.display())).collect())
}

/// `None` if the existing configuration is used as it is.
fn read_new_parts(
    invocation: &Invocation,
    environment: &Environment,
    notes: &mut Vec<String>,
) -> Result<Option<NewParts>, Vec<Diagnostic>> {
    let source = find_source(invocation, environment)?;
    notes.extend(ignored_settings(&source, invocation, environment));

    let exists = Path::new(SERVICE_CONFIG).exists();
    let mut arguments = service_arguments();
    if let (ConfigSource::File(path), false) = (&source, exists) {
        arguments.set_config(Some(path.clone()));
    }
    for warning in connection_warnings(environment, &arguments) {
        notes.push(format!("{}; {}", warning.title, warning.hint().map_or("", |hint| hint)));
    }

    let (mut config, records) = match &source {
        ConfigSource::File(path) if exists && invocation.arguments.file().is_none() => {
            let path = quote_path(path);
            notes.push(format!(
                "the service uses {SERVICE_CONFIG}; to add the hostnames in {path}, add `--config \
                 {path}`"
            ));
            return Ok(None);
        }
        ConfigSource::File(path) => {
            // On Linux, commands with `sudo` do not find the user's file.
            if cfg!(windows) && SelectedConfig::find(invocation, environment).is_none() {
                notes.push(format!(
                    "the service gets a copy of {}; delete the original, or your commands keep \
                     changing that file instead",
                    path.display()
                ));
            }
            from_file(path, environment)?
        }
        ConfigSource::Installed | ConfigSource::CommandLine => {
            from_command_line(&invocation.arguments, environment, exists)?
        }
    };
    if source == ConfigSource::CommandLine {
        set_arguments(&mut config.file, &invocation.arguments.without_file_and_records());
    }

    let is_empty =
        source == ConfigSource::Installed && records.is_empty() && config.secrets.is_empty();
    if exists && is_empty {
        return Ok(None);
    }
    Ok(Some(NewParts { source, config, records }))
}

impl NewParts {
    /// The configuration of the service with these parts. Nothing is written.
    async fn to_draft(
        &self,
        environment: &Environment,
        is_confirmed: bool,
        terminal: &TerminalSession<'_>,
        notes: &mut Vec<String>,
    ) -> Result<ConfigDraft, EditError> {
        let mut draft = ConfigDraft::open(environment, &service_arguments())?;
        draft.adapters = terminal.adapters.clone();

        if draft.is_new() {
            if let ConfigSource::File(_) = self.source {
                let mut file = self.config.file.clone();
                add_secrets(&mut draft, &mut file, &self.config);
                draft.file = file;
                return Ok(draft);
            }
            set_arguments(
                &mut draft.file,
                &terminal.invocation.arguments.without_file_and_records(),
            );
        } else if has_additions()
            && self.config.secrets.is_empty()
            && draft.settings(SecretsToRead::ReadRecords).is_err()
        {
            // The user's own additions pass credentials that only the service has, so the names
            // cannot be tested.
            let known = draft.file.records();
            for record in self.records.iter().filter(|record| !known.contains(record)) {
                draft.file.add_record(record);
            }
            notes.extend(note_ignored_settings(&draft, &self.config));
            return Ok(draft);
        }

        let edit = extend(draft, &self.config, self.records.clone(), terminal).await?;
        let edit = terminal.review_before_start(edit, is_confirmed).await?;
        for warning in Box::pin(edit.write_shortened_ttls()).await {
            terminal.output.problem(&warning);
        }
        notes.extend(edit.notes.into_iter().map(String::from));
        Ok(edit.draft)
    }
}

fn find_source(
    invocation: &Invocation,
    environment: &Environment,
) -> Result<ConfigSource, Vec<Diagnostic>> {
    let has_names = has_records_argument(&invocation.arguments);
    if let Some(SelectedConfig { path, .. }) = SelectedConfig::find(invocation, environment) {
        if has_names {
            let message = "`--config` cannot be combined with hostnames";
            let hint = format!("add the hostnames to `records` in {}", path.display());
            return Err(vec![Diagnostic::without_location(message).with_hint(hint)]);
        }
        let path = absolute_path(&path);
        let is_installed = path == Path::new(SERVICE_CONFIG);
        return Ok(if is_installed { ConfigSource::Installed } else { ConfigSource::File(path) });
    }

    if has_names || has_records_variable(environment) {
        return Ok(ConfigSource::CommandLine);
    }
    if Path::new(SERVICE_CONFIG).exists() {
        return Ok(ConfigSource::Installed);
    }
    user_config(environment).map(ConfigSource::File).ok_or_else(|| {
        let hint = if cfg!(windows) {
            "run `dynflare init`, which also installs the service"
        } else {
            "run `dynflare init`, which also installs the service, or give the hostname and a file \
             with your token: `sudo CLOUDFLARE_API_TOKEN_FILE=token.txt dynflare service install \
             home.example.org`"
        };
        vec![
            Diagnostic::without_location("there is no configuration for the service")
                .with_hint(hint),
        ]
    })
}

/// The configuration of the current user, or of the user who runs this command with `sudo`.
fn user_config(environment: &Environment) -> Option<PathBuf> {
    let of_sudo_user =
        sudo_home(environment).map(|home| Environment::default().with("HOME", &home));
    std::iter::once(environment)
        .chain(&of_sudo_user)
        .flat_map(default_config_paths)
        .find(|path| path.exists())
}

/// Notes settings in arguments and variables that the service will not have.
fn ignored_settings(
    source: &ConfigSource,
    invocation: &Invocation,
    environment: &Environment,
) -> Vec<String> {
    let mut origins = Vec::new();
    for name in environment.setting_variables() {
        let is_used = match name {
            "DYNFLARE_CONFIG" | "DYNFLARE_RECORDS" => true,
            PRIVACY_VARIABLE => *source == ConfigSource::CommandLine,
            _ => false,
        };
        if name.starts_with("DYNFLARE_") && !is_used {
            origins.push(format!("${name}"));
        }
    }
    if *source != ConfigSource::CommandLine {
        for (key, _) in invocation.arguments.without_file_and_records().values() {
            origins.push(format!("the argument for `{key}`"));
        }
    }

    let note = |origin| {
        format!("the service does not use {origin}; write the setting into {SERVICE_CONFIG}")
    };
    origins.into_iter().map(note).collect()
}

/// The configuration in a file, and its records.
fn from_file(
    path: &Path,
    environment: &Environment,
) -> Result<(SeparatedConfig, Vec<String>), Vec<Diagnostic>> {
    // Reports errors with their locations.
    let (settings, _) = config::load(environment, &arguments_for(path), SecretsToRead::Run)?;
    let mut new = separate_secrets(path, environment)?;
    new.add_accounts(&settings.accounts, environment);
    Ok((new, record_texts(&settings)))
}

/// The accounts in arguments and variables, and the records there. With an `installed`
/// configuration, both are optional.
fn from_command_line(
    arguments: &ConfigArguments,
    environment: &Environment,
    installed: bool,
) -> Result<(SeparatedConfig, Vec<String>), Vec<Diagnostic>> {
    let load = |arguments: &ConfigArguments, secrets| {
        config::load_text(
            environment,
            arguments,
            (Path::new(SERVICE_CONFIG), "version = 1\n"),
            secrets,
        )
    };

    let mut arguments = arguments.clone();
    let written =
        arguments.values().find(|(key, _)| *key == "records").map(|(_, records)| records.to_vec());
    // A record can name an account that only the installed configuration has.
    let records = if let Some(records) = written {
        records
    } else {
        let (settings, _) = load(&arguments, SecretsToRead::None)?;
        record_texts(&settings)
    };

    let in_variables = providers::in_variables(environment);
    if records.is_empty() {
        // Only the accounts of records are read.
        let example = in_variables.first().map(|info| info.example_record());
        arguments.set_values("records", "--record", example.into_iter().collect());
    } else if installed && !in_variables.is_empty() {
        // The other records use the saved credentials.
        let has_variables = |record: &&String| {
            let account = RecordNotation::parse(record).and_then(|notation| notation.account);
            account.is_none_or(|account| in_variables.iter().any(|info| info.id == account.text))
        };
        arguments.set_values(
            "records",
            "--record",
            records.iter().filter(has_variables).cloned().collect(),
        );
    }

    let mut new = SeparatedConfig::default();
    match load(&arguments, SecretsToRead::Run) {
        Ok((settings, _)) => new.add_accounts(&settings.accounts, environment),
        Err(_) if installed && in_variables.is_empty() => {}
        Err(errors) => return Err(errors),
    }
    Ok((new, dynflare_edit::entries::split_records(records)))
}

/// The records as the user has written them.
fn record_texts(settings: &Settings) -> Vec<String> {
    // `A+AAAA` results in two records with the same text.
    settings.all_records().map(|record| record.text.clone()).unique().collect()
}
