//! The end of the setup: writes the files, and loads the new configuration as a later start of the
//! program does.

use crate::init::choices::{NOTHING_WRITTEN, SetupChoices, StartMethod};
use crate::init::chosen_path;
use crate::init::deployment;
use crate::init::missing_settings::missing_settings;
use crate::terminal::TerminalSession;
use dynflare_cli_common::check;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::print_notices;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{self, FileMode, FileToWrite, WrittenFiles};
use dynflare_cli_common::reader_files;
use dynflare_config::{self as config, SecretsToRead};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::transaction::lock_for_saving;
use dynflare_install::argument_settings::arguments_for;
use dynflare_install::generate::{DeploymentKind, connection_warnings};
use dynflare_install::service::NewServiceConfig;
use dynflare_messages::container;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::CommandReader;
use dynflare_net::interfaces::own_machine::link_address;
use serde_json::json;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The error for a file that already exists.
pub(super) fn file_exists_error(path: &Path) -> EditError {
    let hint = "add hostnames with `dynflare add NAME`, choose another file with `--config FILE`, \
                or replace it with `--force`, which saves a backup";
    EditError::usage(&format!("cannot write {}", path.display()), "it already exists", Some(hint))
}

/// The result of the setup.
pub(super) struct SetupResult {
    /// What the user can do next. `None` if nothing was written.
    pub(super) next_steps: Option<String>,
    /// The configuration with which the service must be installed.
    pub(super) service: Option<NewServiceConfig>,
    /// What the user should know.
    pub(super) notes: Vec<Problem>,
}

/// All files that the setup writes.
struct SetupFiles {
    files: Vec<FileToWrite>,
    /// What the user must do with the files that start Dynflare, if there are any.
    deployment_steps: Option<String>,
}

/// Writes the files, checks the written configuration and prints the results.
pub(super) async fn write(
    choices: &SetupChoices,
    starts_daemon: bool,
    terminal: &TerminalSession<'_>,
) -> Result<SetupResult, EditError> {
    let draft = &choices.edit.draft;
    let output = terminal.output;
    draft.settings(SecretsToRead::All)?;
    let SetupFiles { files, deployment_steps } = all_files(choices);
    if terminal.is_dry_run() {
        show(draft, &files, output);
        return Ok(SetupResult { next_steps: None, service: None, notes: Vec::new() });
    }

    let mut arguments = terminal.invocation.arguments.clone();
    arguments.set_config(Some(draft.path.clone()));
    let lock = lock_for_saving(&draft.environment, &arguments).await?;
    if let Some(existing) = find_existing(choices, terminal) {
        return Err(file_exists_error(&existing));
    }
    #[cfg(windows)]
    if matches!(choices.start, StartMethod::Service(_)) {
        dynflare_install::service::prepare_config_dir(draft)?;
    }
    let mut saved = output_file::write(&files)?;

    // Loads only the written files, as a later start of the program does.
    let loaded = config::load(&draft.environment, &arguments_for(&draft.path), SecretsToRead::All);
    let (settings, notices) = match loaded {
        Ok(loaded) => loaded,
        Err(errors) => {
            drop(saved.restore());
            return Err(EditError::in_draft(errors));
        }
    };
    drop(lock);

    reader_files::use_arguments(&arguments, terminal.environment);
    let written = saved.written();
    print_notices(&notices, output);
    let next_steps = match deployment_steps {
        // A daemon that is started by hand would update the same records.
        Some(steps) => steps,
        None if starts_daemon => "Dynflare starts now and keeps the records up to date.".to_owned(),
        None if draft.environment.is_for_service() => {
            "This is now the configuration of the service.".to_owned()
        }
        None => manual_steps(),
    };
    report_written(choices, &files, &written, &next_steps, output);

    let mut name_notes: Vec<Problem> =
        choices.edit.notes.iter().cloned().map(Problem::note).collect();
    name_notes.extend(Box::pin(choices.edit.write_shortened_ttls()).await);
    let mut notes = Vec::from_iter(missing_settings_warning(draft, &written));
    if matches!(choices.start, StartMethod::Files(DeploymentKind::Cron)) {
        notes.extend(settings.cron_quota_warnings());
    }

    // Root's `service install` has the same variables, and names them itself.
    let is_for_service = matches!(choices.start, StartMethod::Service(_));
    let is_named_later = is_for_service && config::is_root();
    if !starts_daemon && !is_named_later && container::current().is_none() {
        notes.extend(connection_warnings(terminal.environment, &arguments));
    }

    // The commands in the notes about names depend on the installation of the service.
    let printed_now = if is_for_service { &[] } else { name_notes.as_slice() };
    for note in printed_now.iter().chain(&notes) {
        output.problem(note);
    }

    let service = if is_for_service {
        // The service gets a copy. Only a file that the user has named is kept next to it.
        let chosen = chosen_path(terminal);
        let is_kept = chosen.is_some() || draft.is_of_service();
        let obsolete =
            if is_kept { Vec::new() } else { files.iter().map(|file| file.path.clone()).collect() };
        let pages = settings.page_addresses().into_iter();
        let last_notes = pages
            .map(|address| format!("\nThe web UI is at http://{}/", link_address(address)))
            .collect();
        Some(NewServiceConfig {
            path: draft.path.clone(),
            files: saved,
            obsolete,
            name_notes: name_notes.clone(),
            last_notes,
            environment: terminal.environment.clone(),
        })
    } else {
        drop(saved);
        None
    };

    if output.format == OutputFormat::Text && service.is_none() {
        check::print_summary(&settings, output);
        output.line(&format!("\n{next_steps}"));
    }
    Ok(SetupResult { next_steps: Some(next_steps), service, notes: [name_notes, notes].concat() })
}

/// Names the settings of the replaced configuration that the new one does not have.
fn missing_settings_warning(draft: &ConfigDraft, written: &WrittenFiles) -> Option<Problem> {
    let (_, backup) = written.backups.iter().find(|(replaced, _)| *replaced == draft.path)?;
    let missing = missing_settings(&draft.previous_text(), &draft.file.to_string());
    if missing.is_empty() {
        return None;
    }

    let title = format!(
        "the new configuration does not contain {} from the previous one",
        missing.join(", ")
    );
    Some(
        Problem::warning(title)
            .with_hint(format!("copy what you still need from {}", backup.display())),
    )
}

/// The first file that would be replaced without the user's consent.
pub(super) fn find_existing(
    choices: &SetupChoices,
    terminal: &TerminalSession<'_>,
) -> Option<PathBuf> {
    let mut files = all_files(choices).files;
    // A secret keeps its name if its file has the same content.
    files.retain(|file| {
        file.mode != FileMode::Secret
            || std::fs::read(&file.path).ok().as_ref() != Some(&file.content)
    });

    if choices.overwrites || terminal.is_dry_run() {
        return None;
    }
    files.into_iter().map(|file| file.path).find(|path| path.symlink_metadata().is_ok())
}

/// The files of the configuration, and those to start Dynflare automatically, with their steps for
/// the user.
fn all_files(choices: &SetupChoices) -> SetupFiles {
    let draft = &choices.edit.draft;
    let mut files = draft.files();
    // The setup replaces the whole configuration, so the previous one is kept.
    for file in &mut files {
        file.needs_backup = true;
    }

    let mut deployment_steps = None;
    if let StartMethod::Files(kind) = choices.start {
        let (deployment, steps) = deployment::generate_files(kind, draft);
        files.extend(deployment);
        deployment_steps = Some(steps);
    }
    SetupFiles { files, deployment_steps }
}

fn paths(files: &[FileToWrite]) -> Vec<String> {
    files.iter().map(|file| file.path.display().to_string()).collect()
}

/// Prints the files that would be written.
fn show(draft: &ConfigDraft, files: &[FileToWrite], output: &Output) {
    let texts = files.iter().filter(|file| file.mode == FileMode::Usual);
    match output.format {
        OutputFormat::Json => output.json(&json!({
            "files": paths(files),
            "texts": texts
                .map(|file| (file.path.display().to_string(), file.text()))
                .collect::<BTreeMap<_, _>>(),
            "records": draft.file.records(),
            "exit": Exit::Success.code(),
        })),
        OutputFormat::Text => {
            for file in texts {
                output.line(&format!("### {}\n{}", file.path.display(), file.text()));
            }
            output.line(NOTHING_WRITTEN);
        }
    }
}

fn report_written(
    choices: &SetupChoices,
    files: &[FileToWrite],
    written: &WrittenFiles,
    next: &str,
    output: &Output,
) {
    let draft = &choices.edit.draft;
    // The installation names the configuration of the service.
    let is_for_service = matches!(choices.start, StartMethod::Service(_));
    let is_shown = |file: &&FileToWrite| {
        !output.detail.is_brief() || file.path == draft.path && !is_for_service
    };

    match output.format {
        OutputFormat::Json => output.json(&json!({
            "written": paths(files),
            "backups": written.backups.iter().map(
                |(_, backup)| backup.display().to_string()
            ).collect::<Vec<_>>(),
            "records": draft.file.records(),
            "next": next,
            "exit": Exit::Success.code(),
        })),
        OutputFormat::Text => {
            for file in files.iter().filter(is_shown) {
                let is_new_secret =
                    file.mode == FileMode::Secret && written.new_files.contains(&file.path);
                let mode = if is_new_secret { describe_readers(&file.path) } else { "" };
                output.line(&format!("wrote {}{mode}", file.path.display()));
            }
            for (path, backup) in &written.backups {
                output.line(&format!(
                    "saved the previous {} as {}",
                    path.display(),
                    backup.display()
                ));
            }
        }
    }
}

/// Who can read a new secret.
#[cfg(unix)]
fn describe_readers(_: &Path) -> &'static str {
    " (only you can read it)"
}

/// On Windows, a new file gets the rights of its folder.
#[cfg(windows)]
fn describe_readers(path: &Path) -> &'static str {
    let is_private = dynflare_net::system::windows::access::FileAccess::is_private(path);
    if is_private { " (other users cannot read it, except administrators)" } else { "" }
}

/// The next steps for a user who starts Dynflare by hand.
fn manual_steps() -> String {
    let reader = CommandReader::current();
    let [plan, update, run] =
        ["dynflare plan", "dynflare update", "dynflare run"].map(|line| reader.command_line(line));
    format!(
        "Next steps:\n\
         To show pending changes:         {plan}\n\
         To apply them once:              {update}\n\
         To keep the records up to date:  {run}"
    )
}
