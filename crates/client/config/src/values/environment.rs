//! The environment variables, as a value.
//!
//! Only facts about the system are read directly: `dynflare_net` reads `SSL_CERT_FILE`,
//! `SSL_CERT_DIR` and Windows' `COMPUTERNAME`, and the library for time zones reads `TZ`.

use crate::values::converters::Converters;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use dynflare_net::files::file_versions::FileVersions;
use dynflare_net::secret::Secret;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fmt;
use std::sync::Arc;

/// The environment of the process. Its values are never printed.
#[derive(Clone, Default)]
pub struct Environment {
    pub(crate) values: BTreeMap<String, String>,
    /// The names of the variables whose values are not UTF-8.
    pub(crate) unreadable: BTreeSet<String>,
    /// The files that were read while loading the settings, or could not be opened. Clones share
    /// this set.
    pub(crate) opened_files: Arc<Mutex<FileVersions>>,
    /// The same for the programs that print secrets.
    pub(crate) started_programs: Arc<Mutex<BTreeSet<String>>>,
    /// The secrets that root has read before it became the service's user, by their references.
    pub(crate) secrets_of_root: Option<BTreeMap<String, Result<Secret, Diagnostic>>>,
    /// If this is set, no secret is read. It collects the files that do not exist.
    pub(crate) missing_secret_files: Option<Arc<Mutex<Vec<MissingFile>>>>,
    /// What reads the formats of other programs, if this build can.
    pub(crate) converters: Option<Converters>,
}

/// The file of a secret that does not exist.
#[derive(Clone, Debug)]
pub struct MissingFile {
    /// Where it should be.
    pub path: std::path::PathBuf,
    /// The error that a run gets.
    pub error: Diagnostic,
}

/// The variables of root's command, and for each reference the secret or why root cannot read it.
#[doc(hidden)]
pub type ServiceInput = (BTreeMap<String, String>, BTreeMap<String, Result<String, String>>);

#[doc(hidden)]
impl Environment {
    /// Lets the configuration use the formats of other programs.
    #[must_use]
    pub fn with_converters(self, converters: Converters) -> Self {
        Self { converters: Some(converters), ..self }
    }

    /// What another process needs to continue with the result of [`Self::for_service`].
    pub fn to_service_input(&self) -> ServiceInput {
        let mut secrets = BTreeMap::new();
        for (reference, secret) in self.secrets_of_root.iter().flatten() {
            let text = secret.as_ref().map(|secret| secret.expose().to_owned());
            secrets.insert(reference.clone(), text.map_err(|error| error.message().to_owned()));
        }

        // That process gets its own credentials from systemd.
        (self.clone().without("CREDENTIALS_DIRECTORY").values, secrets)
    }

    /// Adds that to the variables of the other process.
    #[must_use]
    pub fn with_service_input(mut self, (variables, secrets): ServiceInput) -> Self {
        let to_secret = |text: Result<String, String>| {
            text.map(Secret::new).map_err(Diagnostic::without_location)
        };
        self.secrets_of_root = Some(
            secrets.into_iter().map(|(reference, text)| (reference, to_secret(text))).collect(),
        );
        self.values.extend(variables);
        self.without(dynflare_net::system::process_limits::UNIT_INPUT_VARIABLE)
    }
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.values.keys()).finish()
    }
}

impl Environment {
    /// Takes the variables from `std::env::vars_os`. Of values that are not UTF-8, only the names
    /// are kept.
    pub fn from_os(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let mut environment = Self::default();
        for (name, value) in variables {
            let name = name.to_string_lossy().into_owned();
            if let Ok(value) = value.into_string() {
                environment.values.insert(name, value);
            } else {
                environment.unreadable.insert(name);
            }
        }
        environment
    }

    /// The names of the variables that have a value.
    #[doc(hidden)]
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.values.keys().map(String::as_str).filter(|name| self.get(name).is_some())
    }

    /// The names of the variables that are set, but empty.
    #[doc(hidden)]
    pub fn empty_names(&self) -> impl Iterator<Item = &str> {
        self.values.keys().map(String::as_str).filter(|name| self.get(name).is_none())
    }

    /// Adds a variable.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.values.insert(name.to_owned(), value.to_owned());
        self
    }

    /// Removes a variable.
    #[must_use]
    pub fn without(mut self, name: &str) -> Self {
        self.values.remove(name);
        self
    }

    /// A copy with empty sets of opened files and started programs.
    pub(crate) fn with_cleared_opened_files(&self) -> Self {
        Self { opened_files: Arc::default(), started_programs: Arc::default(), ..self.clone() }
    }

    /// Whether one of these variables is set, or contains the path of a file with the value.
    pub(crate) fn has_credential(&self, names: &[String]) -> bool {
        names
            .iter()
            .any(|name| self.get(name).or_else(|| self.get(&format!("{name}_FILE"))).is_some())
    }

    /// The errors for those of the selected variables whose values are not UTF-8.
    pub(crate) fn unreadable_errors(&self, is_selected: impl Fn(&str) -> bool) -> Vec<Diagnostic> {
        let error = |name: &String| {
            let location = ConfigLocation::of_secret_variable(name);
            Diagnostic::error(format!("the value of ${name} is not valid UTF-8"), &location)
        };
        self.unreadable.iter().filter(|name| is_selected(name)).map(error).collect()
    }

    /// Whether root has started this command, and it runs as the service's user.
    pub fn is_for_service(&self) -> bool {
        self.secrets_of_root.is_some()
    }

    /// The value of a variable that is no secret, without quotes around it: `docker run --env-file`
    /// keeps them.
    #[doc(hidden)]
    pub fn setting(&self, name: &str) -> Option<&str> {
        let value = self.get(name)?;
        let Some(inner) = crate::values::pasted::unquoted(value.trim()) else { return Some(value) };

        let has_inner_quote = inner.contains(|character| value.starts_with(character));
        // A file can have quotes in its name.
        if has_inner_quote || std::path::Path::new(value).exists() {
            return Some(value);
        }
        Some(inner)
    }

    /// The value of a variable. An empty value counts as not set, also with the quotes that
    /// `docker run --env-file` keeps.
    pub fn get(&self, name: &str) -> Option<&str> {
        let value = self.values.get(name)?;
        let is_empty =
            value.is_empty() || crate::values::pasted::unquoted(value.trim()) == Some("");
        if is_empty { None } else { Some(value) }
    }
}

impl<const N: usize> From<[(&str, &str); N]> for Environment {
    fn from(variables: [(&str, &str); N]) -> Self {
        let values = variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
        Self { values: values.collect(), ..Self::default() }
    }
}

/// The variable with the URLs of notification targets.
pub(crate) const NOTIFICATION_URLS: &str = "DYNFLARE_NOTIFY";
