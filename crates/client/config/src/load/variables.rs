//! The environment variables as a layer of the configuration.
//!
//! Dynflare's own variables are named `DYNFLARE_<KEY>`. An unknown one is an error, because it
//! would have no effect. The others have the usual names of the providers, of the original program
//! and of the system.

use crate::installed::default_paths::{SERVICE_CREDENTIALS_DIR, SERVICE_STATE_DIR};
use crate::keys::general::KEYS;
use crate::keys::key::{self, ConfigKey};
use crate::keys::layers::Layers;
use crate::records::options::OPTIONS;
use crate::secrets::secret::SecretReference;
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::{Environment, NOTIFICATION_URLS};
use crate::values::origin::{ConfigInput, ConfigLocation, ConfigText};
use crate::values::value::LocatedValue;
use crate::{accounts, discovery, load::leftover_variables};
use dynflare_net::text::suggest;
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use std::collections::BTreeSet;

/// The address for the setup in the browser before the first start of a daemon.
pub const SETUP_LISTEN: &str = "DYNFLARE_SETUP_LISTEN";

/// The variable for `--debug`. It is no setting, because it only changes what a command prints.
const DEBUG: &str = "DYNFLARE_DEBUG";

/// The variables that set the password of the page, and its file.
pub const PAGE_PASSWORD_VARIABLES: [&str; 2] =
    ["DYNFLARE_PAGE_PASSWORD", "DYNFLARE_PAGE_PASSWORD_FILE"];

/// The variables of the system that Dynflare uses, and that contain no secrets.
const SYSTEM_VARIABLES: [&str; 5] =
    ["NOTIFY_SOCKET", "SUDO_USER", "TZ", "WATCHDOG_PID", "WATCHDOG_USEC"];

/// Adds the environment variables to the layers.
pub(crate) fn read(environment: &Environment, layers: &mut Layers) {
    for setting in KEYS {
        read_setting(setting, environment, layers);
    }
    read_password_file(environment, layers);
    discovery::read_variables(environment, layers);
    read_secret_references(environment, layers);

    layers.diagnostics.extend(environment.read_debug().err());
    report_unknown_variables(environment, &mut layers.diagnostics);
    let of_accounts = accounts::key_variables().map(str::to_owned).collect();
    layers.diagnostics.extend(environment.unreadable_errors(|name| is_setting(name, &of_accounts)));
}

/// Adds the values of all variables for a setting. Dynflare's own variable is the last, so it has
/// priority.
fn read_setting(setting: &ConfigKey, environment: &Environment, layers: &mut Layers) {
    // `ca_file` collects the values of all variables. Every other setting has a single value.
    let has_single_value = setting.name != "ca_file";
    let own_variable = key::variable(setting.name);

    let mut previous: Option<&str> = None;
    for name in setting.variables.iter().copied().chain([own_variable.as_str()]) {
        // Any word is a valid owner, also that of a command in backquotes that no shell has run.
        let written = environment.get(name);
        let is_command = setting.name == "owner" && written.is_some_and(|text| text.contains('`'));
        let keeps_quotes = is_command || setting.visibility == FieldVisibility::Secret;
        let text = if keeps_quotes { written } else { environment.setting(name) };
        let Some(text) = text else { continue };

        let input = ConfigInput::Variable(name.into());
        let value = match setting.visibility {
            FieldVisibility::Plain => LocatedValue::from_input(input, text),
            FieldVisibility::Secret => {
                LocatedValue::new_untyped(text, ConfigText::secret_location(input))
            }
        };

        if has_single_value && let Some(previous) = previous {
            let message = format!("${previous} is ignored because ${name} is set");
            layers.diagnostics.push(Diagnostic::note(message, &value.location));
        }
        layers.values.push((setting.name, value));
        previous = Some(name);
    }
}

/// Adds the credentials of built-in accounts and the notification URLs, without reading them.
fn read_secret_references(environment: &Environment, layers: &mut Layers) {
    let mut find = |names: &[&str], noun| {
        SecretReference::from_variables(names, noun, environment, &mut layers.diagnostics)
    };

    for (account, key) in accounts::variable_keys() {
        if layers.replaced_client.is_none()
            && let Some(reference) = find(key.variables, key.noun)
        {
            layers.credentials.entry(account).or_default().environment.insert(key.name, reference);
        }
    }
    layers.notification_urls = find(&[NOTIFICATION_URLS], "the notification URLs");
}

fn read_password_file(environment: &Environment, layers: &mut Layers) {
    let [plain, with_path] = PAGE_PASSWORD_VARIABLES;
    let Some(path) = environment.setting(with_path) else { return };
    let location = ConfigLocation::of_secret_variable(with_path);

    if environment.get(plain).is_some() {
        let error = Diagnostic::error(
            format!("${plain} and ${with_path} both set the password"),
            &location,
        );
        layers.diagnostics.push(error.with_hint("set only one of them"));
    }
    layers
        .values
        .push(("page_password", LocatedValue::new_untyped(format!("file:{path}"), location)));
}

fn report_unknown_variables(environment: &Environment, errors: &mut Vec<Diagnostic>) {
    let others = [
        "debug",
        "notify",
        "notify_file",
        "page_password_file",
        "setup_listen",
        "config",
        "in_container",
    ];
    let keys = KEYS.iter().map(|row| row.name).chain(others);
    let mut known_names: Vec<String> =
        keys.map(key::variable).chain(discovery::variables()).collect();
    known_names.extend(variables_of_own_server());

    for name in environment.values.keys().filter(|name| name.starts_with(key::PREFIX)) {
        if known_names.contains(name) || is_service_link(name, environment) {
            continue;
        }

        let location = ConfigLocation::of_text(ConfigInput::Variable(name.as_str().into()), name);
        let error = Diagnostic::error(format!("unknown environment variable ${name}"), &location);
        errors.push(error.with_hint(unknown_variable_hint(name, &known_names)));
    }
}

/// The variables of the provider that has Dynflare's name, and therefore its prefix.
fn variables_of_own_server() -> impl Iterator<Item = String> {
    let names = registry::find("dynflare").into_iter().flat_map(field_variables);
    names.flat_map(|name| [format!("{name}_FILE"), name])
}

fn field_variables(info: &ProviderInfo) -> impl Iterator<Item = String> {
    info.fields.iter().flat_map(|field| field.variables(info.id))
}

/// The hint for an unknown variable that has Dynflare's prefix.
fn unknown_variable_hint(name: &str, known_names: &[String]) -> String {
    let suffix = &name[key::PREFIX.len()..];
    if let Some(replacement) = leftover_variables::replacement(suffix) {
        replacement.to_owned()
    } else if matches!(suffix, "LOG" | "LOG_LEVEL" | "LOGLEVEL") {
        format!(
            "Dynflare has no log levels; to see its requests, set {DEBUG}=true, or use `--debug`"
        )
    } else if let Some(option) =
        OPTIONS.iter().find(|option| option.key.eq_ignore_ascii_case(suffix))
    {
        format!("add the option `?{}=…` to each hostname", option.key)
    } else if let Some(nearest) = suggest::nearest(name, known_names.iter().map(String::as_str)) {
        format!("did you mean ${nearest}?")
    } else {
        "run `dynflare config` to list all settings".to_owned()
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

/// Whether a variable belongs to the configuration, or is one of these credentials.
fn is_setting(name: &str, credentials: &BTreeSet<String>) -> bool {
    name.starts_with(key::PREFIX)
        || KEYS.iter().any(|row| row.variables.contains(&name))
        || is_credential(name, credentials)
}

/// The names of all variables for credentials, without the suffix `_FILE`.
fn credential_variables() -> BTreeSet<String> {
    let of_providers = registry::all().into_iter().flat_map(field_variables);
    accounts::key_variables().map(str::to_owned).chain(of_providers).collect()
}

fn is_credential(name: &str, credentials: &BTreeSet<String>) -> bool {
    credentials.contains(name.strip_suffix("_FILE").unwrap_or(name))
}

impl Environment {
    /// A copy without records, without the path of a configuration file and without credentials.
    /// The interactive setup uses it, because its new configuration contains all of these.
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

    /// The environment in which root's command continues as the service's user. The service could
    /// ask for any variable, so only those for Dynflare stay. The secrets to which they and these
    /// arguments refer are read now.
    #[must_use]
    pub fn for_service(&self, arguments: &[String]) -> Self {
        let names = self.setting_variables();
        let reference = |name: &&str| {
            if name.ends_with("_FILE") {
                format!("file:{}", self.setting(name).unwrap_or_default())
            } else {
                self.values[*name].clone()
            }
        };
        let texts = names.iter().map(reference).chain(arguments.iter().cloned());
        let secrets =
            texts.filter_map(|text| SecretReference::read_in_advance(&text, self)).collect();

        let mut environment = Self { secrets_of_root: Some(secrets), ..self.clone() };
        environment.values.retain(|name, _| {
            names.contains(&name.as_str())
                || name.to_lowercase().ends_with("_proxy")
                || SYSTEM_VARIABLES.contains(&&**name)
                || name == DEBUG
        });
        environment
            .with("STATE_DIRECTORY", SERVICE_STATE_DIR)
            .with("CREDENTIALS_DIRECTORY", SERVICE_CREDENTIALS_DIR)
    }

    /// The names of all variables that belong to the configuration.
    pub fn setting_variables(&self) -> Vec<&str> {
        let credentials = credential_variables();
        self.values
            .keys()
            .map(String::as_str)
            .filter(|name| *name != DEBUG && is_setting(name, &credentials))
            .collect()
    }

    /// The names of all variables that contain a credential, or the path of one.
    pub fn credential_variables(&self) -> Vec<&str> {
        let credentials = credential_variables();
        self.names().filter(|name| is_credential(name, &credentials)).collect()
    }

    /// The names of the variables that contain a secret, and have a form with `_FILE`.
    pub fn secret_variables(&self) -> Vec<&str> {
        let mut names = self.credential_variables();
        names.retain(|name| !name.ends_with("_FILE"));

        let others = [NOTIFICATION_URLS, PAGE_PASSWORD_VARIABLES[0]];
        names.extend(others.into_iter().filter(|name| self.get(name).is_some()));
        names
    }

    /// Whether the variable for `--debug` is on. Loading the configuration reports an invalid
    /// value.
    #[doc(hidden)]
    pub fn is_debug_on(&self) -> bool {
        self.read_debug().unwrap_or(false)
    }

    fn read_debug(&self) -> Result<bool, Diagnostic> {
        let Some(text) = self.setting(DEBUG) else { return Ok(false) };
        LocatedValue::from_input(ConfigInput::Variable(DEBUG.into()), text).boolean()
    }

    /// Adds to the first hint to set a credential's variable that `sudo` removes such variables.
    pub(crate) fn explain_removed_variables(&self, errors: &mut [Diagnostic]) {
        if self.get("SUDO_USER").is_none() {
            return;
        }

        let credentials = credential_variables();
        let is_variable = |word: &str| is_credential(word, &credentials);
        let is_separator = |character: char| !character.is_ascii_alphanumeric() && character != '_';

        let mut hints =
            errors.iter_mut().filter_map(|error| error.problem.explanation.hint.as_mut());
        if let Some(hint) = hints.find(|hint| hint.split(is_separator).any(is_variable)) {
            *hint = std::mem::take(hint).and(
                "`sudo` removes environment variables, and logs those that you write after it, so \
                 save a secret in a file, and name that: `sudo NAME_FILE=PATH dynflare …`",
            );
        }
    }
}
