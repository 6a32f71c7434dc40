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
mod arguments;
pub mod calendar;
mod cluster;
#[cfg(unix)]
mod config_owner;
pub mod converters;
mod credential_source;
mod default_paths;
pub mod diagnostic;
pub mod discovery;
mod discovery_advice;
#[cfg(any(feature = "serve", feature = "setup"))]
mod editor;
mod effective;
mod environment;
mod file;
mod general;
mod inherited;
mod installation;
mod key;
mod key_index;
mod known_keys;
mod layers;
mod leftover_variables;
mod load;
mod mask;
mod names;
mod notify;
mod numbered_names;
mod options;
pub mod origin;
mod page_address;
mod pasted;
mod paths;
mod privacy;
mod provider_support;
mod proxies;
mod quotas;
mod reader;
pub mod record;
mod record_policy;
mod record_sources;
mod relative_path;
mod schedule;
mod secret;
mod secret_detection;
mod secret_files;
mod selector;
#[cfg(feature = "setup")]
mod separate_secrets;
#[cfg_attr(not(feature = "serve"), path = "without_serve.rs")]
pub mod serve;
#[cfg(unix)]
mod service_control;
#[cfg(unix)]
mod service_user;
mod services;
mod settings;
mod shown_value;
mod source_settings;
mod sources;
mod table;
mod tsig_key;
mod uplinks;
mod value;
mod variables;
#[cfg(windows)]
pub mod windows_owner;

pub use accounts::{ACCOUNT_KEYS, account_keys};
pub use arguments::ConfigArguments;
pub use cluster::{ClusterSettings, SERVICE_ACCOUNT, cluster};
#[cfg(unix)]
pub use config_owner::{
    is_forbidden_for_root, is_handed_over, needless_handover_steps, take_back_steps,
};
pub use default_paths::{
    MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_CREDENTIALS_DIR, SERVICE_STATE_DIR,
    UNIX_SERVICE_CONFIG, UNIX_SERVICE_CONFIG_DIR, is_service_restarting, is_service_running,
};
pub use diagnostic::{ColourMode, ConfigNotice, Diagnostic};
pub use discovery::{DISCOVERY_KEYS, DiscoverySettings, NginxFolder, PlatformSettings};
pub use dynflare_provider::AccountSettings;
#[cfg(any(feature = "serve", feature = "setup"))]
pub use editor::ConfigEditor;
pub use environment::Environment;
pub use environment::MissingFile;
pub use environment::ServiceInput;
pub use file::{
    MAX_SIZE as MAX_CONFIG_SIZE, default_config_paths, path_for_daemon, read_config_bytes,
    read_config_text,
};
pub use file::{belongs_to_other_client, converted_text};
pub use general::{AddressDisclosure, KEYS};
pub use inherited::{InheritedSocket, inherited};
pub use installation::{Installation, InstallationKind, is_root};
pub use key::ConfigKey;
pub use load::{
    MIN_PASSWORD_LENGTH, SecretsToRead, chosen_config_path, config_path, connection_variables,
    file_errors, load, load_text, missing_secret_files, page_password, service_notice, state_dir,
};
pub use numbered_names::unused_name;
pub use options::{AUTOMATIC_TTL, OPTIONS};
pub use origin::{Origin, Setting};
pub use page_address::PageAddress;
pub use provider_support::supports_option;
pub use record::RecordSettings;
pub use secret::{
    credential_name, is_readable_by_all, secret_from_argument, secret_from_prompt_answer,
    secret_from_variables,
};
pub use secret_files::{secret_files, server_files};
pub use selector::RecordSelector;
#[cfg(feature = "setup")]
pub use separate_secrets::{SeparatedConfig, separate_secrets};
pub use serve::ServeSettings;
#[cfg(unix)]
pub use service_control::ServiceControl;
#[cfg(unix)]
pub use service_user::ServiceUser;
pub use services::StrandedRecord;
pub use settings::{DECIDING_SETTINGS, DecidingValues, Settings};
pub use shown_value::EffectiveSetting;
pub use source_settings::SOURCE_KEYS;
pub use uplinks::{UPLINK_KEYS, UplinkSettings};
pub use variables::{PAGE_PASSWORD_VARIABLES, SETUP_LISTEN};

#[cfg(test)]
mod tests;
