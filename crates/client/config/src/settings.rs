//! The settings for the rest of the program: parsed, checked, and with their origins.

pub mod calendar;
pub(crate) mod effective;
pub(crate) mod schedule;

use crate::discovery::{DiscoverySettings, PlatformSettings};
use crate::installed::installation::Installation;
use crate::keys::general::{AddressDisclosure, GeneralSettings};
use crate::keys::page_address::{DEFAULT_PAGE_PORT, PageAddress};
use crate::keys::paths::NamedFile;
use crate::keys::proxies::ProxySettings;
use crate::records::quotas::QuotaUsage;
use crate::records::record::RecordSettings;
use crate::records::uplinks::UplinkSettings;
use crate::serve::ServeSettings;
use crate::settings::calendar::Schedule;
use crate::sources::record_sources::RecordSources;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::{Origin, Setting};
use crate::values::secret_detection::secret_like_words;
use crate::values::shown_value::EffectiveSetting;
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::OwnerMark;
use dynflare_core::quorum::QuorumRules;
use dynflare_core::saved_state::ReleaseScope;
use dynflare_core::whole_seconds;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::container;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::ReplacedClient;
use dynflare_net::files::file_versions::FileVersions;
use dynflare_net::resource::Resource;
use dynflare_net::secret::Secret;
use dynflare_provider::AccountSettings;
use dynflare_provider::credential_source::CredentialSource;
use dynflare_source::Source;
use dynflare_source::router::events::RouterEventMode;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The keys of the settings that decide what a check writes, and that general options can set.
pub const DECIDING_SETTINGS: [&str; 9] =
    ["pool", "panel", "quorum", "rule", "allow", "deny", "privacy", "owner", "ca_file"];

/// The values of these settings, by their keys.
pub type DecidingValues = BTreeMap<String, BTreeSet<String>>;

/// The effective configuration.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Why a running daemon can only use all of these settings after a restart.
    pub restart_reason: Option<String>,
    /// The names of running apps that get no records, each with the reason.
    pub refused_app_names: Vec<String>,
    /// The settings whose values do not depend on others.
    pub general: GeneralSettings,
    /// The records that are updated, in the order of the configuration, with one entry per account,
    /// name and type.
    pub records: Vec<RecordSettings>,
    /// The records with `paused=true`. They are checked like the others, and their accounts are
    /// loaded.
    pub paused: Vec<RecordSettings>,
    /// The configured records that the names on the command line leave out, also paused ones. Their
    /// accounts and sources are not loaded.
    pub unselected: Vec<RecordSettings>,
    /// The platforms whose apps request names.
    pub discovery: Option<DiscoverySettings>,
    /// The accounts that the records use, by name.
    pub accounts: BTreeMap<String, AccountSettings>,
    /// For the account of each record, the identifier of its provider, even if it is not loaded.
    pub provider_ids: BTreeMap<String, &'static str>,
    /// For each account, a sentence that says where its credentials are set.
    pub credential_sources: BTreeMap<String, CredentialSource>,
    /// For each account whose credentials do not come from the file, the variable or argument that
    /// sets them.
    pub credential_overrides: BTreeMap<String, String>,
    /// The accounts whose credentials are in variables or arguments, even if no record uses them.
    pub variable_accounts: BTreeSet<String>,
    /// The variable or argument that sets the records, if they do not come from the file.
    pub records_override: Option<String>,
    /// Whether the file lists any records, even if a variable or an argument replaces them.
    pub has_saved_records: bool,
    /// Where the list of records is set.
    pub records_origin: Origin,
    /// The configured accounts that are not used, with their origins.
    pub unused_accounts: Vec<Setting<String>>,
    /// The named uplinks.
    pub uplinks: BTreeMap<Arc<str>, UplinkSettings>,
    /// The notification targets, by name.
    pub notify: BTreeMap<String, dynflare_notification_services::settings::NotificationSettings>,
    /// The settings of `dynflare serve`.
    pub serve: Option<ServeSettings>,
    /// The sources that panels are drawn from.
    pub pool: Setting<Vec<Source>>,
    /// Panel, quorum, rule and deadline, in a valid combination.
    pub rules: QuorumRules,
    /// The number of operators that vote.
    pub panel: Setting<usize>,
    /// The number of operators that must agree.
    pub quorum: Setting<usize>,
    /// How the daemon learns from the router that its address has changed.
    pub router_events: Setting<RouterEventMode>,
    /// The mark of the records that Dynflare manages.
    pub owner: Setting<OwnerMark>,
    /// Certificate authorities to trust in addition to the system's: PEM files.
    pub ca_files: Vec<Setting<PathBuf>>,
    /// The proxies for requests to providers and notification targets.
    pub proxies: ProxySettings,
    /// The directory for the state that later runs need.
    pub state_dir: Setting<Option<PathBuf>>,
    /// When the daemon starts a round without another reason.
    pub schedule: Setting<Schedule>,
    /// The sources that records and labels can name.
    pub(super) record_sources: RecordSources,
    /// The password for changes in the browser, or its hash.
    pub page_password: Option<Setting<Secret>>,
    /// Whether the file has the list `records`, which can be empty.
    pub has_record_list: bool,
    /// `None` if there is no file, or if the settings come from a text.
    pub(super) config_file: Option<PathBuf>,
    /// Where a file is searched by default. Empty if the settings come from a text.
    pub(super) default_paths: Vec<PathBuf>,
    /// The configuration file and the files with secrets, as far as they were read.
    pub loaded_files: FileVersions,
    /// The programs that have printed secrets.
    pub secret_programs: Vec<String>,
    /// Who decides on the address with `privacy`. Only `check` and `doctor` show this.
    pub privacy_note: Option<Diagnostic>,
    /// What the records need of their providers' quotas.
    pub(super) quota_usage: Vec<QuotaUsage>,
    /// All files that the configuration names.
    pub(super) named_files: Vec<NamedFile>,
    /// Whether variables of another client are set.
    pub(super) has_leftover_variables: bool,
    /// The secrets of sources and notification targets.
    pub(super) other_secrets: Vec<Secret>,
    pub(super) rows: Vec<EffectiveSetting>,
}

impl Settings {
    /// What masks the secrets of these settings in output.
    pub fn cleaner(&self) -> Cleaner {
        Cleaner::new(self.secrets())
    }

    /// Every secret that was read.
    pub fn secrets(&self) -> Vec<Secret> {
        let from_accounts = self.accounts.values().flat_map(AccountSettings::secrets);
        // Sources are identified by their URLs, and a path may contain a key.
        let from_sources = self.pool.value.iter().flat_map(|source| secret_like_words(&source.id));
        from_accounts
            .chain(from_sources)
            .chain(self.proxies.secrets())
            .chain(self.other_secrets.iter().cloned())
            .collect()
    }

    /// The number of zones and accounts in `[serve]`, if there is such a table.
    pub fn serve_zone_and_account_counts(&self) -> Option<(usize, usize)> {
        self.serve.as_ref().map(ServeSettings::count_zones_and_accounts)
    }

    /// The files that these settings depend on: configuration, secrets, certificate authorities.
    pub fn files(&self) -> Vec<PathBuf> {
        let authorities = self.ca_files.iter().map(|file| file.value.clone());
        self.loaded_files.paths().cloned().chain(authorities).collect()
    }

    /// The configuration file, if there is one.
    pub fn config_file(&self) -> Option<&Path> {
        self.config_file.as_deref()
    }

    /// The files with the addresses of sources that records or labels name.
    pub fn source_files(&self) -> Vec<PathBuf> {
        let file = |resource| if let Resource::File(path) = resource { Some(path) } else { None };
        self.record_sources.used.iter().flat_map(Source::resources).filter_map(file).collect()
    }

    /// The pool, and the sources that records or labels name.
    pub fn all_sources(&self) -> impl Iterator<Item = &Source> {
        self.pool.value.iter().chain(&self.record_sources.used)
    }

    /// The platforms whose apps request names.
    pub fn platforms(&self) -> &[PlatformSettings] {
        self.discovery.as_ref().map_or(&[], |discovery| &discovery.platforms)
    }

    /// How long an app must have stopped before its record is deleted.
    pub fn app_grace(&self) -> Duration {
        self.discovery.as_ref().map_or(Duration::ZERO, |discovery| discovery.grace)
    }

    /// Opens every file that the configuration names, and returns the problems.
    pub fn check_files(&self) -> Vec<Diagnostic> {
        self.named_files.iter().filter_map(NamedFile::check).collect()
    }

    /// Corrects the estimates for the quotas by the further reads that large zones have needed.
    pub fn add_unforeseen_reads(&mut self, by_account: &BTreeMap<String, usize>) {
        for usage in &mut self.quota_usage {
            usage.add_reads(by_account);
        }
    }

    /// A warning for each account whose quota the generated cron line would exceed.
    pub fn cron_quota_warnings(&self) -> Vec<Problem> {
        self.quota_usage.iter().filter_map(QuotaUsage::cron_warning).collect()
    }

    /// Whether a majority of all sources decides about a new address. A user who has chosen the
    /// sources or the rules gets exactly those, even if they equal the defaults.
    pub fn has_wide_vote(&self) -> bool {
        let origins =
            [&self.pool.origin, &self.panel.origin, &self.quorum.origin, &self.general.rule.origin];
        origins.into_iter().all(|origin| *origin == Origin::Default)
            && self.general.privacy.value == AddressDisclosure::Open
    }

    /// A note for each account whose quota the daemon would exceed.
    pub fn daemon_quota_notes(&self) -> Vec<Diagnostic> {
        // An audit is part of a regular check, and only an interval tells how many there are.
        let Schedule::Every(interval) = self.schedule.value else { return Vec::new() };
        let interval = interval.max(self.general.audit_interval.value);

        self.quota_usage.iter().filter_map(|usage| usage.daemon_note(interval)).collect()
    }

    /// The safety limits, with the address blocks of `allow` and `deny`.
    pub fn limits(&self) -> SafetyLimits {
        SafetyLimits {
            deletions: self.general.max_deletions.value as usize,
            changes_per_hour: self.general.max_changes_per_hour.value as usize,
            allow: self.general.allow.value.clone(),
            deny: self.general.deny.value.clone(),
            flap_window: whole_seconds(self.general.flap_window.value),
        }
    }

    /// The records that are updated, and then the paused ones.
    pub fn all_records(&self) -> impl Iterator<Item = &RecordSettings> {
        self.records.iter().chain(&self.paused)
    }

    /// The same, followed by those that the names on the command line leave out.
    pub fn known_records(&self) -> impl Iterator<Item = &RecordSettings> {
        self.all_records().chain(&self.unselected)
    }

    /// The records whose waits the user ends with these settings. Names on the command line limit
    /// them.
    pub fn release_scope(&self) -> ReleaseScope {
        match self.records_origin {
            Origin::Argument(_) => {
                ReleaseScope::of_records(self.records.iter().map(RecordSettings::account_rrset_key))
            }
            Origin::Default | Origin::File { .. } | Origin::Variable(_) => ReleaseScope::ALL,
        }
    }

    /// Whether the configuration leads to no records at all.
    pub fn is_without_records(&self) -> bool {
        self.records.is_empty() && self.paused.is_empty() && self.discovery.is_none()
    }

    /// Whether a daemon would be useless. It waits for names if the last one was removed, or if the
    /// browser can add one.
    pub fn has_nothing_to_run(&self) -> bool {
        self.is_without_records() && !self.has_record_list && self.page_password.is_none()
    }

    /// Whether a container has only its page, because its file or its `RECORDS` are gone.
    pub fn has_lost_config(&self) -> bool {
        Installation::current().container().is_some()
            && self.config_file.is_none()
            && self.is_without_records()
            && !self.has_record_list
    }

    /// The addresses of the status page. A password or a full address opens it.
    pub fn page_addresses(&self) -> Vec<SocketAddr> {
        if self.page_password.is_none() && !self.has_full_page_address() {
            return Vec::new();
        }
        self.page_addresses_with_password()
    }

    /// The addresses that the page has as soon as it has a password. There is at least one.
    pub fn page_addresses_with_password(&self) -> Vec<SocketAddr> {
        let addresses = match self.general.listen.value.as_slice() {
            [] => &[PageAddress::Port(DEFAULT_PAGE_PORT)],
            addresses => addresses,
        };
        addresses.iter().map(|address| address.socket_address()).collect()
    }

    /// The variable or argument that sets `listen`, and so has priority over the file.
    pub fn listen_override(&self) -> Option<String> {
        let origin = &self.general.listen.origin;
        matches!(origin, Origin::Variable(_) | Origin::Argument(_)).then(|| origin.to_string())
    }

    /// The values of the [`DECIDING_SETTINGS`], in a form that two processes can compare.
    pub fn deciding_values(&self) -> DecidingValues {
        let values_of = |key: &str| -> BTreeSet<String> {
            if key == "pool" {
                return self.pool.value.iter().map(|source| source.id.clone()).collect();
            }
            let name = if key == "owner" { "owner_mark" } else { key };
            self.rows.iter().filter(|row| row.name == name).map(|row| row.value.clone()).collect()
        };
        DECIDING_SETTINGS.into_iter().map(|key| (key.to_owned(), values_of(key))).collect()
    }

    /// What a hint says after a command that must act like this one, such as " with the same
    /// `--owner`". Empty if the file has the sources and the owner.
    pub fn same_options_clause(&self, needs_variables: bool) -> String {
        let origins = [&self.pool.origin, &self.owner.origin];
        let has_variable = origins.iter().any(|origin| matches!(origin, Origin::Variable(_)));

        let mut parts = Vec::new();
        if needs_variables || has_variable {
            parts.push("variables".to_owned());
        }
        let arguments = origins.iter().filter(|origin| matches!(origin, Origin::Argument(_)));
        parts.extend(arguments.map(|argument| format!("`{argument}`")));

        if parts.is_empty() {
            String::new()
        } else {
            format!(" with the same {}", parts.join(" and "))
        }
    }

    /// Whether `listen` has full addresses. Otherwise, the page is only for the own network, and
    /// programs need the login, too.
    pub fn has_full_page_address(&self) -> bool {
        self.general.listen.value.iter().any(|address| address.is_full())
    }

    /// The note if the page has a password that does not protect the routes for programs.
    pub fn open_routes_note(&self) -> Option<&'static str> {
        let is_specific = |address: &SocketAddr| !address.ip().to_canonical().is_unspecified();

        if self.page_password.is_none() || !self.has_full_page_address() {
            None
        } else if self.page_addresses().iter().any(is_specific) {
            Some(
                "because `listen` has a full address, programs can read /status and /metrics \
                 without a login",
            )
        } else {
            Some(
                "because `listen` has a full address, programs in the local network can read \
                 /status and /metrics without a login",
            )
        }
    }

    /// The error if no records are configured.
    pub fn no_records(&self) -> Diagnostic {
        let in_container = container::first_step(self.page_addresses_with_password()[0].port());
        let with_leftovers = format!(
            "replace the environment variables of the other client, or {}",
            ReplacedClient::import_step()
        );
        let hint = match self.config_file() {
            None if self.has_leftover_variables => &with_leftovers,
            None if Installation::current().container().is_some() => &in_container,
            Some(_) if cfg!(feature = "setup") => {
                "run `dynflare add home.example.org` with your own hostname"
            }
            Some(_) => {
                "add `records = [\"home.example.org\"]` with your own hostname below `version = 1`"
            }
            None if cfg!(feature = "setup") => {
                "run `dynflare init` to create one, or add a hostname to the command, such as \
                 `home.example.org`"
            }
            None => "add a hostname to the command, such as `home.example.org`, or set RECORDS",
        };
        let place = match &self.config_file {
            Some(path) => format!(" in {}", path.display()),
            None if self.default_paths.is_empty() => String::new(),
            None => {
                let paths = self.default_paths.iter().map(|path| path.display()).join(", ");
                format!(", and there is no configuration file (tried {paths})")
            }
        };
        Diagnostic::without_location(format!("no records are configured{place}")).with_hint(hint)
    }

    /// Every setting with its value and origin. Secrets are masked.
    pub fn effective(&self) -> &[EffectiveSetting] {
        &self.rows
    }
}
