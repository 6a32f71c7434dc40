//! Finds and reads the configuration file. [`document`] converts its text to values.

pub(crate) mod known_keys;
pub(crate) mod mask;

use crate::installed::default_paths;
use crate::installed::installation::{Installation, is_root};
use crate::keys::layers::Layers;
use crate::secrets::secret::{is_readable_by_all, protect_hint};
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::origin::{ConfigInput, ConfigLocation};
use crate::values::relative_path::expand_home;
use dynflare_messages::container;
use dynflare_messages::shell::ADMINISTRATOR;
#[cfg(unix)]
use dynflare_messages::shell::quote_path;
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file::read_at_most;
use dynflare_net::text::encoding::decode_text;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

mod brackets;
mod document;
mod notification_urls;
mod other_client;
mod syntax;

pub(super) use document::{DocumentSource, parse_document};
pub(super) use notification_urls::add_notification_tables;
pub(super) use other_client::parse_file;
pub use other_client::{belongs_to_other_client, converted_text};

/// The maximum size of the file in bytes.
pub const MAX_SIZE: u64 = 4 * 1024 * 1024;

/// The configuration file.
pub(super) struct ConfigFilePath {
    pub(super) path: PathBuf,
    /// The location of `--config` or `$DYNFLARE_CONFIG`, whose file must exist. `None` for a
    /// default path.
    pub(super) location: Option<ConfigLocation>,
}

/// Finds the file: `--config`, `$DYNFLARE_CONFIG`, or the first default path that exists.
pub(super) fn find(argument: Option<&Path>, environment: &Environment) -> Option<ConfigFilePath> {
    if let Some(path) = argument {
        return Some(chosen_file(path, ConfigInput::Argument("--config".into()), environment));
    }
    if let Some(path) = environment.setting("DYNFLARE_CONFIG") {
        let input = ConfigInput::Variable("DYNFLARE_CONFIG".into());
        return Some(chosen_file(Path::new(path), input, environment));
    }

    // An inaccessible system-wide file counts as existing, so that the problem is reported. An
    // inaccessible file in a home directory is ignored.
    let may_exist = |path: &PathBuf| {
        path.try_exists().unwrap_or(path == Path::new(default_paths::SERVICE_CONFIG))
    };
    let path = default_config_paths(environment).into_iter().find(may_exist)?;
    Some(ConfigFilePath { path, location: None })
}

/// The file that an argument or a variable names.
fn chosen_file(path: &Path, input: ConfigInput, environment: &Environment) -> ConfigFilePath {
    let location = ConfigLocation::of_text(input, &path.to_string_lossy());
    let expanded = path.to_str().and_then(|text| expand_home(text, environment));
    ConfigFilePath {
        path: expanded.map_or_else(|| path.to_owned(), PathBuf::from),
        location: Some(location),
    }
}

/// The default paths, in the order in which they are searched.
pub fn default_config_paths(environment: &Environment) -> Vec<PathBuf> {
    default_paths::config_files(default_paths::CURRENT_PLATFORM, environment)
}

/// The default path at which a daemon creates its configuration. Our image has none of the
/// directories, so one that exists in a container was mounted for this purpose.
pub fn path_for_daemon(environment: &Environment) -> Option<PathBuf> {
    let paths = default_config_paths(environment);
    let is_mounted =
        |path: &&PathBuf| container::current().is_some() && path.parent().is_some_and(Path::is_dir);
    paths.iter().find(is_mounted).or(paths.first()).cloned()
}

/// Adds the values in a part of the file to the layers.
pub(super) fn read_part(
    ConfigFilePath { path, location }: &ConfigFilePath,
    environment: &Environment,
    layers: &mut Layers,
    part: fn(&str) -> &str,
) {
    // The commands become the service's user before. This stops a process that was already running
    // as root.
    #[cfg(unix)]
    if crate::is_forbidden_for_root(path) {
        let message =
            format!("root does not load `{}`, because the service can change it", path.display());
        layers
            .diagnostics
            .push(Diagnostic::without_location(message).with_hint("restart Dynflare"));
        return;
    }

    let (text, is_public) = match load(path) {
        Ok(loaded) => loaded,
        Err(reason) => {
            let message =
                format!("cannot read the configuration file `{}`: {reason}", path.display());
            let error = Diagnostic::without_location(message).at(location.as_ref());
            layers
                .diagnostics
                .push(error.with_optional_hint(unreadable_file_hint(path, environment)));
            return;
        }
    };

    let name = path.to_string_lossy();
    let first_secret = parse_file(&name, part(&text), environment, layers);
    if is_public && let Some(location) = first_secret {
        let message = format!("every user on this machine can read the secret in `{name}`");
        let note = Diagnostic::note(message, &location).with_exposed_secret();
        layers.diagnostics.push(note.with_hint(protect_hint(path)));
    }
}

/// What the user can do about a file that cannot be read.
#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has the service's user"))]
fn unreadable_file_hint(path: &Path, environment: &Environment) -> Option<String> {
    let container_hint =
        Installation::current().container().map(|container| container.file_hint(path));
    let hint = match std::fs::File::open(path).map_err(|error| error.kind()) {
        Err(ErrorKind::PermissionDenied) if container_hint.is_some() => return container_hint,
        Ok(_) if container_hint.is_some() && path.is_dir() => container::MISSING_FILE,
        Err(ErrorKind::NotFound) => "correct the path, or create the file with `dynflare init`",
        Err(ErrorKind::PermissionDenied) if path.is_symlink() => {
            "move the target of this link to where Dynflare can read it; the service cannot read \
             home directories"
        }
        #[cfg(unix)]
        Err(ErrorKind::PermissionDenied) if environment.is_for_service() => {
            return Some(distrusted_file_hint(path));
        }
        Err(ErrorKind::PermissionDenied) if is_root() => {
            return Some(format!("let {ADMINISTRATOR} read the file"));
        }
        Err(ErrorKind::PermissionDenied) if path == Path::new(default_paths::SERVICE_CONFIG) => {
            "run this command with `sudo`; if the service itself cannot read the file, run `sudo \
             dynflare service install`"
        }
        Err(ErrorKind::PermissionDenied) => {
            "run this command with `sudo`, or as the owner of the file"
        }
        _ => return None,
    };
    Some(hint.to_owned())
}

/// What root can do about a file that it only reads as the service's user, and that this user
/// cannot read.
#[cfg(unix)]
fn distrusted_file_hint(path: &Path) -> String {
    let cause = "the service may have written this file, so root only reads it as the user \
                 `dynflare`";
    if Installation::current().is_service_config(path) {
        return format!("{cause}; {}", crate::take_back_steps());
    }

    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let directory = quote_path(path.parent().unwrap_or(&path));
    format!(
        "{cause}; if you trust what it contains, use a copy that belongs to root, from `sudo cp -r \
         {directory} NEW_DIRECTORY`"
    )
}

/// The text of a configuration file, or the reason why it cannot be read.
pub fn read_config_text(path: &Path) -> Result<String, String> {
    load(path).map(|(text, _)| text)
}

/// The same without decoding it.
pub fn read_config_bytes(path: &Path) -> Result<Vec<u8>, String> {
    load_bytes(path).map(|(bytes, _)| bytes)
}

/// Reads the file. Also returns whether every user can read it.
fn load_bytes(path: &Path) -> Result<(Vec<u8>, bool), String> {
    let file = std::fs::File::open(path).map_err(|error| os_error_text(&error))?;
    #[cfg(windows)]
    crate::installed::windows_owner::check_config(path).map_err(|error| os_error_text(&error))?;
    let is_public = is_readable_by_all(&file);

    let bytes = read_at_most(file, MAX_SIZE + 1).map_err(|error| os_error_text(&error))?;
    if bytes.len() as u64 > MAX_SIZE {
        return Err("the file is larger than 4 MiB".to_owned());
    }
    Ok((bytes, is_public))
}

/// The same as a text.
fn load(path: &Path) -> Result<(String, bool), String> {
    let (bytes, is_public) = load_bytes(path)?;
    let text = with_plain_spaces(&decode_text(&bytes));
    if text.contains('\0') {
        return Err("it is not a text file; if it is one, save it as UTF-8".to_owned());
    }
    Ok((text, is_public))
}

/// Text copied from a web page can contain non-breaking spaces.
pub(super) fn with_plain_spaces(text: &str) -> String {
    text.replace('\u{a0}', " ")
}
