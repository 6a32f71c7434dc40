//! Loads the configuration: collects its layers, and converts them to settings or to a list of all
//! errors.

pub(crate) mod arguments;
pub(crate) mod client_variables;
pub(crate) mod leftover_variables;
pub(crate) mod variables;

use crate::file;
use crate::installed::installation::{Installation, is_root};
use crate::keys::layers::Layers;
use crate::keys::paths::{self, NamedFile};
use crate::keys::proxies;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::load::arguments::ConfigArguments;
use crate::settings::Settings;
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::environment::{Environment, MissingFile};
use crate::values::origin::{ConfigInput, Setting};
use crate::values::pasted;
use dynflare_messages::shell::quote_path;
use dynflare_net::connection::tls::system_certificate_paths;
use dynflare_net::secret::Secret;
use std::path::{Path, PathBuf};
use std::sync::Arc;

mod all_settings;
mod configured_names;
mod default_account;
mod discovery;
mod ipv6_remedies;
mod pool;
mod record_checks;
mod records;
mod secrets_to_read;
mod unprefixed_variables;

pub use all_settings::MIN_PASSWORD_LENGTH;
pub use secrets_to_read::SecretsToRead;

/// Loads the complete configuration. Returns all errors, in the order of the layers.
pub fn load(
    environment: &Environment,
    arguments: &ConfigArguments,
    secrets: SecretsToRead,
) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
    let environment = &environment.with_cleared_opened_files();
    let mut layers = read_file(environment, arguments);
    layers.diagnostics.extend(service_notice(environment, arguments));

    let config_file = layers.file.clone();
    let (settings, notes) = load_layers(layers, environment, arguments, secrets)?;
    let default_paths = file::default_config_paths(environment);
    let mut settings = Settings { config_file, default_paths, ..settings };

    // The daemon must notice the file that the page creates.
    if settings.has_lost_config()
        && let Some(path) = file::path_for_daemon(environment)
    {
        settings.loaded_files.note(&path);
    }
    Ok((settings, notes))
}

/// Finds the secrets whose files do not exist. No secret is read, and no program is started.
pub fn missing_secret_files(
    environment: &Environment,
    arguments: &ConfigArguments,
    secrets: SecretsToRead,
) -> Vec<MissingFile> {
    let errors = Arc::default();
    let missing_secret_files = Some(Arc::clone(&errors));

    // Other errors can come from the placeholders that replace the secrets.
    load(&Environment { missing_secret_files, ..environment.clone() }, arguments, secrets).ok();
    std::mem::take(&mut errors.lock())
}

/// The variables of this shell that decide how Dynflare connects, and that a service or a cron job
/// will lack. Each has the key of the setting that replaces it, which the file does not have.
pub fn connection_variables(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Vec<(&'static str, &'static str)> {
    let layers = read_file(environment, arguments);
    let mut variables = Vec::new();

    if layers.location("proxy").is_none() {
        let names = proxies::variables().filter(|name| environment.setting(name).is_some());
        variables.extend(names.map(|name| (name, "proxy")));
    }

    // Some distributions set this variable to their usual certificates.
    let real_path = |path: &Path| path.canonicalize().ok();
    let is_of_system = |file: &str| {
        let file = real_path(Path::new(file));
        system_certificate_paths().iter().any(|path| real_path(path) == file)
    };
    if layers.location("ca_file").is_none()
        && environment.setting("SSL_CERT_FILE").is_some_and(|file| !is_of_system(file))
    {
        variables.push(("SSL_CERT_FILE", "ca_file"));
    }
    variables
}

/// The path of the configuration file that is in effect, if there is one.
pub fn config_path(environment: &Environment, arguments: &ConfigArguments) -> Option<PathBuf> {
    file::find(arguments.file(), environment).map(|file| file.path)
}

/// The path that `--config` or `DYNFLARE_CONFIG` names. The file need not exist.
pub fn chosen_config_path(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Option<PathBuf> {
    let file = file::find(arguments.file(), environment)?;
    file.location.is_some().then_some(file.path)
}

/// The note for a user whose own configuration is used, although the installed service has another
/// one.
pub fn service_notice(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Option<ConfigNotice> {
    let file = file::find(arguments.file(), environment)?;
    let installation = Installation::current();
    let service = installation.system_config?;
    let is_chosen_by_user = file.location.is_some();
    if is_chosen_by_user || file.path == service || installation.system_state_dir.is_none() {
        return None;
    }

    let path = file.path.display();
    let quoted_service = quote_path(service);
    let service = service.display();
    if installation.container().is_some() {
        let message = format!("the mounted {service} is not used, because {path} exists");
        let hint = format!("to use it, set DYNFLARE_CONFIG={service}");
        return Some(ConfigNotice::new_note(message, None).with_hint(hint));
    }

    let message = format!("this command uses {path}, but the service uses {service}");
    let mut hint = format!(
        "to move your hostnames to the service, run `sudo dynflare service install --config {}`, \
         and delete that file",
        quote_path(&file.path)
    );
    // For other users, `sudo` selects the service's file, because it changes the home directory.
    if is_root() {
        hint = format!(
            "to change the service's hostnames, name its file, as in `dynflare add HOSTNAME \
             --config {quoted_service}`; {hint}"
        );
    }
    Some(ConfigNotice::new_note(message, None).with_hint(hint))
}

/// Loads a configuration from a text, as if it were the file `path`.
pub fn load_text(
    environment: &Environment,
    arguments: &ConfigArguments,
    (path, text): (&Path, &str),
    secrets: SecretsToRead,
) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
    let environment = &environment.with_cleared_opened_files();
    let mut layers = Layers { file: Some(path.to_owned()), ..Layers::default() };
    file::parse_file(
        &path.to_string_lossy(),
        &file::with_plain_spaces(text),
        environment,
        &mut layers,
    );
    load_layers(layers, environment, arguments, secrets)
}

/// Reads only the state directory, and returns it with the errors in the layers. Commands use it to
/// contact a daemon, which may have started with an older configuration than the current one.
pub fn state_dir(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> (Setting<Option<PathBuf>>, Vec<Diagnostic>) {
    let mut layers = read_file(environment, arguments);
    add_upper_layers(&mut layers, environment, arguments);

    let mut reader = ConfigReader::new(&layers, environment);
    let directory = reader.state_dir();
    (directory, reader.diagnostics.into_iter().filter(Diagnostic::is_error).collect())
}

/// The errors in the file that no variable or secret can correct.
pub fn file_errors(environment: &Environment, arguments: &ConfigArguments) -> Vec<Diagnostic> {
    read_file(environment, arguments).diagnostics.into_iter().filter(Diagnostic::is_error).collect()
}

/// Reads only the password of the page, so that it can be replaced while the rest of the
/// configuration is invalid.
pub fn page_password(environment: &Environment, arguments: &ConfigArguments) -> Option<Secret> {
    let mut layers = read_file(environment, arguments);
    if layers.location("page_password").is_none()
        && let Some(file) = file::find(arguments.file(), environment)
    {
        // A syntax error can hide the lines after it.
        file::read_part(&file, environment, &mut layers, |text| {
            text.lines()
                .find(|line| line.trim_start().starts_with("page_password"))
                .unwrap_or_default()
        });
    }
    add_upper_layers(&mut layers, environment, arguments);

    // Only the errors of the password count.
    layers.diagnostics.clear();
    let mut reader = ConfigReader::new(&layers, environment);
    let password = reader.page_password(SecretAccess::Read)?;
    if reader.diagnostics.iter().any(Diagnostic::is_error) {
        return None;
    }
    Some(password.value)
}

/// The layer of the configuration file, or of the other client's variables that take its place.
fn read_file(environment: &Environment, arguments: &ConfigArguments) -> Layers {
    let mut layers = Layers::default();
    if let Some(file) = file::find(arguments.file(), environment) {
        environment.opened_files.lock().note(&file.path);
        file::read_part(&file, environment, &mut layers, |text| text);
        layers.file = Some(file.path);
    } else if let Some(variables) = client_variables::client_variables(environment, arguments) {
        client_variables::add(variables, &mut layers);
    }
    layers
}

/// Adds the layers above the file. Returns the files that all layers name.
fn add_upper_layers(
    layers: &mut Layers,
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Vec<NamedFile> {
    variables::read(environment, layers);
    arguments.add_to_layers(layers);
    paths::complete(layers, environment)
}

/// Loads the configuration whose file is in `layers`.
fn load_layers(
    mut layers: Layers,
    environment: &Environment,
    arguments: &ConfigArguments,
    secrets: SecretsToRead,
) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
    let named_files = add_upper_layers(&mut layers, environment, arguments);
    if layers.has_syntax_error {
        // Most other errors would follow from it.
        return Err(layers.diagnostics.into_iter().filter(Diagnostic::is_error).collect());
    }
    if secrets.for_notifications() == SecretAccess::Read {
        file::add_notification_tables(&mut layers, environment, secrets.skips_unreadable_targets());
    }

    let mut reader = ConfigReader::new(&layers, environment);
    let settings = reader.settings(named_files, secrets);

    let (mut errors, notes): (Vec<_>, Vec<_>) =
        reader.diagnostics.into_iter().partition(Diagnostic::is_error);
    if errors.is_empty() {
        return Ok((settings, notes));
    }

    sort_by_location(&mut errors);
    explain_lookalikes(&mut errors);
    environment.explain_removed_variables(&mut errors);
    Err(errors)
}

/// Sorts the errors by layer, and within the file by position.
fn sort_by_location(errors: &mut [Diagnostic]) {
    errors.sort_by_key(|error| {
        error.location.as_ref().map(|location| match &location.config_text().input {
            ConfigInput::File(_) => (0, String::new(), location.shown_range().start),
            ConfigInput::Variable(name) => (1, name.to_string(), location.shown_range().start),
            ConfigInput::Argument(_) => (2, String::new(), 0),
        })
    });
}

/// Adds a hint to the errors without one whose text contains a character that only looks like the
/// expected one.
fn explain_lookalikes(errors: &mut [Diagnostic]) {
    for error in errors {
        if error.hint().is_none()
            && let Some(location) = &error.location
        {
            error.problem.explanation.hint =
                pasted::lookalike_hint(location.shown_text()).map(Into::into);
        }
    }
}
