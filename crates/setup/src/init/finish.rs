//! The end of the interactive setup: checks the answers, writes the files, and loads the new configuration as
//! a later start of the program does.

use super::deployment::DeploymentFiles;
use super::missing_settings::missing_settings;
use super::{InitError, InitSession, NOTHING_WRITTEN, deployment, draft, lookup};
use crate::generate;
use crate::output_file::{self, FileToWrite, OverwriteProtection, WrittenFiles};
use crate::service::ServiceInstallation;
use dynflare_command::check;
use dynflare_command::exit::Exit;
use dynflare_command::file_mode::FileMode;
use dynflare_command::options::{OutputFormat, StepMode};
use dynflare_config::{self as config, ConfigArguments, Diagnostic, SecretsToRead};
use dynflare_report::human::error_text;
use dynflare_report::shell;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// The error for a file that already exists.
pub(super) fn file_exists_error(path: &Path) -> String {
    error_text(
        &format!("cannot write {}", path.display()),
        "it already exists",
        Some(
            "choose another file with `--config FILE`, or replace it with `--force`, which saves a copy of it",
        ),
        NOTHING_WRITTEN,
    )
}

/// The error for an invalid configuration.
pub(super) fn config_error(errors: &[Diagnostic]) -> InitError {
    let messages: Vec<String> = errors.iter().map(lookup::render_without_location).collect();
    InitError::Failed(format!("{}\n{NOTHING_WRITTEN}", messages.join("\n")), Exit::Usage)
}

/// The result of the setup.
pub(super) struct SetupResult {
    pub(super) exit: Exit,
    /// What the user can do next.
    pub(super) next_steps: String,
    /// The service, if the setup in the browser has installed it.
    pub(super) service: Option<ServiceInstallation>,
    pub(super) written: WrittenFiles,
    /// What the previous configuration contained and the new one does not.
    pub(super) warning: Option<String>,
}

/// Checks the answers, writes the files, checks the written configuration and prints the results.
pub(super) fn write(session: &InitSession<'_>) -> Result<SetupResult, InitError> {
    draft::load_settings(&session.dialogue, &session.context).map_err(|errors| config_error(&errors))?;
    let Some(path) = &session.dialogue.file else { return Err(config_error(&[])) };
    let (files, deployment) = all_files(session, path);
    if session.steps == StepMode::Show {
        let exit = show(session, &files);
        let (next_steps, written) = (NOTHING_WRITTEN.to_owned(), WrittenFiles::default());
        return Ok(SetupResult { exit, next_steps, service: None, written, warning: None });
    }
    let protection = OverwriteProtection::from_force(session.overwrites());
    if let (OverwriteProtection::On, Some(existing)) = (protection, output_file::find_existing(&files)) {
        return Err(InitError::Failed(file_exists_error(existing), Exit::Usage));
    }
    let written = output_file::write(&files, protection).map_err(|(path, error)| {
        let text = error_text(
            &format!("cannot write {}", path.display()),
            &error.to_string(),
            None,
            NOTHING_WRITTEN,
        );
        InitError::Failed(text, Exit::Failed)
    })?;
    // Loads only the written files, as a later start of the program does.
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(path.clone()));
    let (settings, notices) = config::load(&session.context.environment, &arguments, SecretsToRead::All)
        .map_err(|errors| {
            written.undo();
            config_error(&errors)
        })?;
    for notice in &notices {
        session.print_message(&notice.render(config::ColourMode::Never));
    }
    // A daemon that is started by hand would update the same records.
    let next = deployment.map_or_else(|| next(session, path), |deployment| deployment.next_steps);
    report_written(session, &files, &written, &next);
    let warning = missing_settings_warning(session, path, &written);
    if let Some(warning) = &warning {
        session.print_message(warning);
    }
    if session.output.format == OutputFormat::Text {
        check::print_summary(&settings, session.output);
        if !session.installs_service {
            session.output.line(&format!("\n{next}"));
        }
    }
    Ok(SetupResult { exit: Exit::Success, next_steps: next, service: None, written, warning })
}

/// Names the settings of the replaced configuration that the new one does not have.
fn missing_settings_warning(
    session: &InitSession<'_>,
    path: &Path,
    written: &WrittenFiles,
) -> Option<String> {
    let service_config = Path::new(generate::SERVICE_CONFIG);
    if session.installs_service && path != service_config && service_config.exists() {
        // The service keeps its own configuration, and only gets what is new.
        return None;
    }
    let (_, backup) = written.backups.iter().find(|(replaced, _)| replaced == path)?;
    let [previous, new] = [backup, path].map(|path| fs::read_to_string(path).unwrap_or_default());
    let missing = missing_settings(&previous, &new);
    (!missing.is_empty()).then(|| {
        format!(
            "warning: the new configuration does not contain {} from the previous one\n  hint: copy what you still need from {}",
            missing.join(", "),
            backup.display()
        )
    })
}

/// The first file to write that already exists.
pub(super) fn find_existing(session: &InitSession<'_>) -> Option<PathBuf> {
    let (files, _) = all_files(session, session.dialogue.file.as_ref()?);
    output_file::find_existing(&files).map(Path::to_owned)
}

/// The files of the configuration, and those to start Dynflare automatically.
fn all_files(session: &InitSession<'_>, path: &Path) -> (Vec<FileToWrite>, Option<DeploymentFiles>) {
    let mut files = files(session, path);
    let deployment = session
        .dialogue
        .deployment_kind
        .get()
        .map(|kind| deployment::generate_files(kind, &session.dialogue, &session.context, path));
    files.extend(deployment.iter().flat_map(|deployment| deployment.files.clone()));
    (files, deployment)
}

/// The secrets and the configuration, in this order, so that the configuration never refers to missing files.
fn files(session: &InitSession<'_>, path: &Path) -> Vec<FileToWrite> {
    let mut files = Vec::new();
    for (default_name, secret) in draft::secrets(&session.dialogue) {
        let path = path.with_file_name(secret_name(path, &default_name));
        files.push(FileToWrite { path, text: format!("{secret}\n"), mode: FileMode::Secret });
    }
    let text = draft::text(&session.dialogue, &session.context, |default_name| {
        format!("file:{}", secret_name(path, default_name))
    });
    files.push(FileToWrite { path: PathBuf::from(path), text, mode: FileMode::Usual });
    files
}

/// The name of a secret's file next to a configuration: the usual name, with a number if another
/// configuration uses that file.
fn secret_name(configuration: &Path, default_name: &str) -> String {
    // Files that the replaced configuration refers to can be reused.
    let replaced = fs::read_to_string(configuration).unwrap_or_default();
    let is_ours = |name: &String| {
        let is_free = configuration.with_file_name(name).symlink_metadata().is_err();
        is_free || ["file", "credential"].iter().any(|kind| replaced.contains(&format!("\"{kind}:{name}\"")))
    };
    let numbered = (2_u32..).map(|number| format!("{default_name}-{number}"));
    let mut names = std::iter::once(default_name.to_owned()).chain(numbered);
    names.find(is_ours).expect("there is always a free number")
}

/// Prints the files that would be written.
fn show(session: &InitSession<'_>, files: &[FileToWrite]) -> Exit {
    let texts = files.iter().filter(|file| file.mode == FileMode::Usual);
    match session.output.format {
        OutputFormat::Json => session.output.json(&json!({
            "files": files.iter().map(|file| file.path.display().to_string()).collect::<Vec<_>>(),
            "texts": texts
                .map(|file| (file.path.display().to_string(), file.text.as_str()))
                .collect::<BTreeMap<_, _>>(),
            "records": session.dialogue.records(),
            "exit": Exit::Success.code(),
        })),
        OutputFormat::Text => {
            for file in texts {
                session.output.line(&format!("### {}\n{}", file.path.display(), file.text));
            }
            session.output.line(NOTHING_WRITTEN);
        }
    }
    Exit::Success
}

fn report_written(session: &InitSession<'_>, files: &[FileToWrite], written: &WrittenFiles, next: &str) {
    match session.output.format {
        OutputFormat::Json => session.output.json(&json!({
            "written": files.iter().map(|file| file.path.display().to_string()).collect::<Vec<_>>(),
            "backups": written.backups.iter().map(|(_, backup)| backup.display().to_string()).collect::<Vec<_>>(),
            "records": session.dialogue.records(),
            "next": next,
            "exit": Exit::Success.code(),
        })),
        OutputFormat::Text => {
            for file in files {
                let mode = if file.mode == FileMode::Secret { " (only you can read it)" } else { "" };
                session.output.line(&format!("wrote {}{mode}", file.path.display()));
            }
            for (path, backup) in &written.backups {
                session.output.line(&format!(
                    "saved the previous {} as {}",
                    path.display(),
                    backup.display()
                ));
            }
        }
    }
}

/// The next steps for the user.
fn next(session: &InitSession<'_>, path: &Path) -> String {
    if session.arguments.starts_daemon {
        return "Dynflare starts now and keeps the records up to date.".to_owned();
    }
    let default_path =
        config::default_config_paths(&session.context.environment).into_iter().find(|path| path.exists());
    let program = if default_path.as_deref() == Some(path) {
        "dynflare".to_owned()
    } else {
        format!("dynflare --config {}", shell::quote_path(path))
    };
    format!(
        "Next steps:\n  {program} plan      show pending changes\n  {program} update    apply them once\n  \
         {program} run       keep the records up to date"
    )
}
