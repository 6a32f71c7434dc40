//! The configuration: defaults, file, environment and arguments, in this order.
//!
//! Every value keeps its origin, and one run reports all errors. This crate receives the
//! environment variables as a value. The result is [`Settings`]: parsed, checked and complete.
//!
//! A list in a higher layer replaces the one below: with `-r` on the command line, only these
//! records are used. Secrets are read last, and only those of accounts that a record uses. They are
//! never shown: quotes from the file are masked ([`mask`]), and the values of keys that are not
//! known to be harmless are [`Secret`]s from the beginning.
//!
//! [`Secret`]: dynflare_net::secret::Secret
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod accounts;
mod apps;
mod claimed_names;
pub mod discovery;
#[cfg(any(feature = "serve", feature = "setup"))]
mod editor;
mod file;
pub mod following;
mod installed;
mod keys;
mod load;
mod notify;
mod records;
mod secrets;
#[cfg_attr(not(feature = "serve"), path = "without_serve.rs")]
pub mod serve;
mod settings;
mod sources;
mod values;

pub use accounts::{ACCOUNT_KEYS, account_keys};
pub use apps::StrandedRecord;
pub use claimed_names::ClaimedNames;
pub use discovery::{DISCOVERY_KEYS, DiscoverySettings, NginxFolder, PlatformSettings};
pub use dynflare_provider::AccountSettings;
#[cfg(any(feature = "serve", feature = "setup"))]
pub use editor::ConfigEditor;
#[cfg(feature = "setup")]
pub use editor::separate_secrets::{SeparatedConfig, separate_secrets};
pub use file::{
    MAX_SIZE as MAX_CONFIG_SIZE, default_config_paths, path_for_daemon, read_config_bytes,
    read_config_text,
};
pub use file::{belongs_to_other_client, converted_text};
pub use installed::cluster::{ClusterSettings, SERVICE_ACCOUNT, cluster};
#[cfg(unix)]
pub use installed::config_owner::{
    is_forbidden_for_root, is_handed_over, needless_handover_steps, take_back_steps,
};
pub use installed::default_paths::{
    MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_CREDENTIALS_DIR, SERVICE_STATE_DIR,
    UNIX_SERVICE_CONFIG, UNIX_SERVICE_CONFIG_DIR, is_service_restarting, is_service_running,
};
pub use installed::inherited::{InheritedSocket, inherited};
pub use installed::installation::{Installation, InstallationKind, is_root};
#[cfg(unix)]
pub use installed::service_control::ServiceControl;
#[cfg(unix)]
pub use installed::service_user::ServiceUser;
#[cfg(windows)]
pub use installed::windows_owner;
pub use keys::general::{AddressDisclosure, KEYS};
pub use keys::key::ConfigKey;
pub use keys::page_address::PageAddress;
pub use load::arguments::ConfigArguments;
pub use load::client_variables::{client_variables, only_has_variables, record_list};
pub use load::variables::{PAGE_PASSWORD_VARIABLES, SETUP_LISTEN};
pub use load::{
    MIN_PASSWORD_LENGTH, SecretsToRead, chosen_config_path, config_path, connection_variables,
    file_errors, load, load_text, missing_secret_files, page_password, service_notice, state_dir,
};
pub use records::options::{AUTOMATIC_TTL, OPTIONS};
pub use records::provider_support::{
    full_api_with_option, supports_option, unsupported_option_text,
};
pub use records::record;
pub use records::record::RecordSettings;
pub use records::selector::RecordSelector;
pub use records::uplinks::{UPLINK_KEYS, UplinkSettings};
pub use secrets::secret::{
    credential_name, is_readable_by_all, secret_from_argument, secret_from_prompt_answer,
    secret_from_variables,
};
pub use secrets::secret_files::{secret_files, server_files};
pub use serve::ServeSettings;
pub use settings::calendar;
pub use settings::{DECIDING_SETTINGS, DecidingValues, Settings};
pub use sources::source_settings::SOURCE_KEYS;
pub use values::converters;
pub use values::diagnostic;
pub use values::diagnostic::{ColourMode, ConfigNotice, Diagnostic};
pub use values::environment::Environment;
pub use values::environment::MissingFile;
pub use values::environment::ServiceInput;
pub use values::numbered_names::unused_name;
pub use values::origin;
pub use values::origin::{Origin, Setting};
pub use values::shown_value::EffectiveSetting;

#[cfg(test)]
mod tests;
