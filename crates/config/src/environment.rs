//! The environment variables, as a value and as a layer of the configuration.
//!
//! Dynflare's own variables are named `DYNFLARE_<KEY>`. An unknown one is an error, because it would have no
//! effect. The others have the usual names of the providers, of the original program and of the system.

use super::accounts;
use super::diagnostic::{ConfigNotice, Diagnostic};
use super::discovery;
use super::general::KEYS;
use super::key;
use super::layers::Layers;
use super::leftover_variables;
use super::options::OPTIONS;
use super::origin::{ConfigInput, ConfigLocation, ConfigText};
use super::secret::{SecretReference, SecretReferenceFormat};
use super::value::LocatedValue;
use dynflare_net::suggest;
use dynflare_provider::registry;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The environment of the process. Its values are never printed.
#[derive(Clone, Default)]
pub struct Environment {
    values: BTreeMap<String, String>,
    unreadable: BTreeSet<String>,
    /// The files that were read while loading the settings. Clones share this set.
    opened_files: Arc<Mutex<BTreeSet<PathBuf>>>,
    /// The same for the programs that print secrets.
    started_programs: Arc<Mutex<BTreeSet<String>>>,
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.values.keys()).finish()
    }
}

impl Environment {
    /// Takes the variables from `std::env::vars_os`. Of values that are not UTF-8, only the names are kept.
    pub fn from_os(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let mut environment = Self::default();
        for (name, value) in variables {
            let name = name.to_string_lossy().into_owned();
            match value.into_string() {
                Ok(value) => {
                    environment.values.insert(name, value);
                }
                Err(_) => {
                    environment.unreadable.insert(name);
                }
            }
        }
        environment
    }

    /// A copy without records, without the path of a configuration file and without credentials. The
    /// interactive setup uses it, because its new configuration contains all of these.
    #[must_use]
    pub fn without_accounts(&self) -> Self {
        let credentials = credential_variables();
        let mut environment = self.with_cleared_opened_files();
        environment.values.retain(|name, _| {
            !is_credential(name, &credentials)
                && !matches!(&**name, "RECORDS" | "DYNFLARE_RECORDS" | "DYNFLARE_CONFIG")
        });
        environment
    }

    /// The names of all variables that belong to the configuration.
    #[cfg(feature = "setup")]
    pub fn setting_variables(&self) -> Vec<&str> {
        let credentials = credential_variables();
        let is_setting = |name: &&str| {
            is_credential(name, &credentials)
                || name.starts_with(key::PREFIX)
                || KEYS.iter().any(|row| row.variables.contains(name))
        };
        self.values.keys().map(String::as_str).filter(is_setting).collect()
    }

    /// Adds a variable.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.values.insert(name.to_owned(), value.to_owned());
        self
    }

    /// A copy with empty sets of opened files and started programs.
    pub(super) fn with_cleared_opened_files(&self) -> Self {
        Self { opened_files: Arc::default(), started_programs: Arc::default(), ..self.clone() }
    }

    /// Notes that a file is about to be read.
    pub(super) fn note_opened_file(&self, path: &Path) {
        self.opened_files.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned());
    }

    /// The files that were read, including those that could not be opened.
    pub(super) fn opened_files(&self) -> Vec<PathBuf> {
        self.opened_files.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
    }

    /// Notes that the program of a secret is about to be started.
    pub(super) fn note_started_program(&self, program: &Path) {
        self.started_programs
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(program.display().to_string());
    }

    /// The programs of secrets that were started.
    pub(super) fn started_programs(&self) -> Vec<String> {
        self.started_programs.lock().unwrap_or_else(PoisonError::into_inner).iter().cloned().collect()
    }

    /// Whether the value of a variable is not UTF-8.
    pub(super) fn is_unreadable(&self, name: &str) -> bool {
        self.unreadable.contains(name)
    }

    /// Whether one of these variables is set, or contains the path of a file with the value.
    pub(super) fn has_credential(&self, names: &[String]) -> bool {
        names.iter().any(|name| self.get(name).or_else(|| self.get(&format!("{name}_FILE"))).is_some())
    }

    /// Adds to the first hint to set a credential's variable that `sudo` removes such variables.
    pub(super) fn explain_removed_variables(&self, errors: &mut [Diagnostic]) {
        if self.get("SUDO_USER").is_none() {
            return;
        }
        let credentials = credential_variables();
        let is_variable = |word: &str| is_credential(word, &credentials);
        let is_separator = |character: char| !character.is_ascii_alphanumeric() && character != '_';
        let mut hints = errors.iter_mut().filter_map(|error| error.hint.as_mut());
        if let Some(hint) = hints.find(|hint| hint.split(is_separator).any(is_variable)) {
            hint.push_str("; `sudo` removes variables, so write them after it: `sudo NAME=VALUE dynflare …`");
        }
    }

    /// The names of all variables.
    pub(super) fn names(&self) -> Vec<&str> {
        self.values.keys().map(String::as_str).collect()
    }

    /// The value of a variable. An empty value counts as not set.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }
}

/// The names of all variables for credentials, without the suffix `_FILE`.
fn credential_variables() -> BTreeSet<String> {
    let of_providers = registry::all()
        .into_iter()
        .flat_map(|info| info.fields.iter().flat_map(|field| field.variables(info.id)).collect::<Vec<_>>());
    accounts::key_variables().map(str::to_owned).chain(of_providers).collect()
}

fn is_credential(name: &str, credentials: &BTreeSet<String>) -> bool {
    credentials.contains(name.strip_suffix("_FILE").unwrap_or(name))
}

impl<const N: usize> From<[(&str, &str); N]> for Environment {
    fn from(variables: [(&str, &str); N]) -> Self {
        let values = variables.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
        Self { values: values.collect(), ..Self::default() }
    }
}

/// The variable with the URLs of notification targets.
pub(super) const NOTIFICATION_URLS: &str = "DYNFLARE_NOTIFY";

/// The address for the setup in the browser before the first start of a daemon.
pub const SETUP_LISTEN: &str = "DYNFLARE_SETUP_LISTEN";

/// Adds the environment variables to the layers.
pub(super) fn read(
    environment: &Environment,
    layers: &mut Layers,
    errors: &mut Vec<Diagnostic>,
    notes: &mut Vec<ConfigNotice>,
) {
    for row in KEYS {
        let variable = key::variable(row.name);
        let names = row.variables.iter().copied().chain([variable.as_str()]);
        let mut previous: Option<&str> = None;
        for (name, value) in names.filter_map(|name| Some((name, environment.get(name)?))) {
            let input = ConfigInput::Variable(name.into());
            let value = match row.visibility {
                registry::FieldVisibility::Plain => LocatedValue::from_input(input, value),
                registry::FieldVisibility::Secret => {
                    LocatedValue::new_untyped(value, ConfigText::secret_location(input))
                }
            };
            // `ca_file` collects the values of all variables. Every other setting has a single value.
            if let Some(previous) = previous.filter(|_| row.name != "ca_file") {
                let message = format!("${previous} is ignored because ${name} is set");
                notes.push(ConfigNotice::new_note(message, Some(&value.location)));
            }
            layers.add_value(row.name, value);
            previous = Some(name);
        }
    }
    discovery::read_variables(environment, layers);
    for (account, key) in accounts::variable_keys() {
        if let Some(reference) =
            credential(key.variables.iter().copied(), key.noun, environment, errors, notes)
        {
            layers.credentials.entry(account).or_default().environment.insert(key.name, reference);
        }
    }
    layers.notification_urls =
        credential([NOTIFICATION_URLS], "the notification URLs", environment, errors, notes);
    unknown(environment, errors);
    unreadable(environment, errors);
}

/// Returns a credential from the first of its variables that is set. With the suffix `_FILE`, a variable
/// contains the path of a file with the value.
pub(super) fn credential<'n>(
    names: impl IntoIterator<Item = &'n str>,
    noun: &str,
    environment: &Environment,
    errors: &mut Vec<Diagnostic>,
    notes: &mut Vec<ConfigNotice>,
) -> Option<SecretReference> {
    let mut selected: Option<(String, SecretReference)> = None;
    for name in names {
        for (name, kind) in [
            (name.to_owned(), SecretReferenceFormat::Value),
            (format!("{name}_FILE"), SecretReferenceFormat::Path),
        ] {
            let Some(value) = environment.get(&name) else { continue };
            let location = ConfigText::secret_location(ConfigInput::Variable(name.as_str().into()));
            match &selected {
                None => {
                    let reference = SecretReference::new(value, location, noun.to_owned());
                    selected = Some((name, SecretReference { kind, ..reference }));
                }
                Some((first_name, reference))
                    if reference.kind == SecretReferenceFormat::Value
                        && kind == SecretReferenceFormat::Value =>
                {
                    if reference.text.expose() != value {
                        let message = format!("${name} is ignored because ${first_name} is set");
                        notes.push(ConfigNotice::new_note(message, None));
                    }
                }
                Some((first_name, _)) => {
                    let message = format!("${first_name} and ${name} both set {noun}");
                    errors.push(Diagnostic::error(message, &location).with_hint("set only one of them"));
                }
            }
        }
    }
    selected.map(|(_, reference)| reference)
}

fn unknown(environment: &Environment, errors: &mut Vec<Diagnostic>) {
    let others = [
        NOTIFICATION_URLS,
        &format!("{NOTIFICATION_URLS}_FILE"),
        SETUP_LISTEN,
        &format!("{}CONFIG", key::PREFIX),
    ];
    let known_names: Vec<String> = KEYS
        .iter()
        .map(|row| key::variable(row.name))
        .chain(others.map(str::to_owned))
        .chain(discovery::variables())
        .collect();
    let is_known = |name: &str| known_names.iter().any(|variable| variable == name);
    for name in environment.values.keys().filter(|name| name.starts_with(key::PREFIX)) {
        if is_known(name) || is_service_link(name, environment) {
            continue;
        }
        let suffix = &name[key::PREFIX.len()..];
        let option = OPTIONS.iter().find(|option| option.key.eq_ignore_ascii_case(suffix));
        let nearest = || suggest::nearest(name, known_names.iter().map(String::as_str));
        let hint = (leftover_variables::replacement(suffix).map(str::to_owned))
            .or_else(|| Some(format!("add the option `?{}=…` to each name", option?.key)))
            .or_else(|| Some(format!("did you mean ${}?", nearest()?)))
            .unwrap_or_else(|| "run `dynflare config` to list all settings".to_owned());
        let location = ConfigLocation::new(
            &ConfigText::new(ConfigInput::Variable(name.as_str().into()), name),
            0..name.len(),
        );
        errors.push(Diagnostic::error(format!("unknown variable ${name}"), &location).with_hint(hint));
    }
}

/// Whether Kubernetes has set this variable for a Service whose name begins with `dynflare`
/// (<https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables>).
fn is_service_link(name: &str, environment: &Environment) -> bool {
    let services = environment.values.keys().filter_map(|name| name.strip_suffix("_SERVICE_HOST"));
    services
        .filter_map(|service| name.strip_prefix(service))
        .any(|suffix| suffix.starts_with("_SERVICE_") || suffix.starts_with("_PORT"))
}

fn unreadable(environment: &Environment, errors: &mut Vec<Diagnostic>) {
    let is_relevant = |name: &&String| {
        name.starts_with(key::PREFIX)
            || KEYS.iter().any(|row| row.variables.contains(&name.as_str()))
            || accounts::key_variables()
                .any(|variable| variable == name.strip_suffix("_FILE").unwrap_or(name))
    };
    errors.extend(environment.unreadable.iter().filter(is_relevant).map(|name| unreadable_error(name)));
}

/// The error for a variable whose value is not UTF-8.
pub(super) fn unreadable_error(name: &str) -> Diagnostic {
    let location = ConfigText::secret_location(ConfigInput::Variable(name.into()));
    Diagnostic::error(format!("the value of ${name} is not valid UTF-8"), &location)
}
