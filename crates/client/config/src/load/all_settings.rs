//! Reads all settings from the layers, in the order in which they depend on each other.

use crate::accounts::{self, Accounts};
use crate::discovery::DiscoverySettings;
use crate::file::known_keys::KNOWN_KEYS;
use crate::keys::general::GeneralSettings;
use crate::keys::layers::Layers;
use crate::keys::page_address::closed_page_notice;
use crate::keys::paths::NamedFile;
use crate::keys::proxies::ProxySettings;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::load::ipv6_remedies;
use crate::load::records::SelectedRecords;
use crate::load::secrets_to_read::SecretsToRead;
use crate::load::unprefixed_variables;
use crate::records::quotas::QuotaUsage;
use crate::records::record::RecordSettings;
use crate::serve::{self, ServeSettings};
use crate::settings::Settings;
use crate::sources::privacy::AllowedOperators;
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::origin::{ConfigLocation, Origin, Setting};
use crate::values::relative_path::{parse_path, relative_path_notice};
use crate::values::value::{ConfigValue, LocatedValue};
use crate::{
    installed::default_paths, load::leftover_variables, notify, records::record_policy,
    records::uplinks, settings::effective, settings::schedule, sources,
};
use dynflare_core::desired::{DriftPolicy, OwnerMark};
use dynflare_core::quorum::QuorumRules;
use dynflare_net::secret::Secret;
use dynflare_notification_services::settings::NotificationSettings;
use dynflare_source::router::events::RouterEventMode;
use dynflare_source::{Source, time_limits};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The maximum for panel and quorum. There are fewer operators than that.
const MAX_OPERATORS: usize = 99;

/// The minimum number of characters in the password of the page.
pub const MIN_PASSWORD_LENGTH: usize = 8;

impl<'a> ConfigReader<'a> {
    /// Starts with the errors and notes from creating the layers.
    pub(super) fn new(layers: &'a Layers, environment: &'a Environment) -> Self {
        Self {
            layers,
            environment,
            known_keys: &KNOWN_KEYS,
            diagnostics: layers.diagnostics.clone(),
            secrets: Vec::new(),
            unreadable: 0,
        }
    }

    /// Reads all settings. They are incomplete if there are errors.
    pub(super) fn settings(
        &mut self,
        named_files: Vec<NamedFile>,
        secrets: SecretsToRead,
    ) -> Settings {
        let layers = self.layers;
        let environment = self.environment;

        // The values that depend on nothing else.
        let general = GeneralSettings::read(self);
        let owner = self.setting("owner", OwnerMark::unnamed(), parse_owner);
        let panel = self.setting("panel", None, parse_operator_count);
        let quorum = self.setting("quorum", None, parse_operator_count);

        // The records. Each domain of `[discovery]` adds example records, so that they pass the
        // same steps.
        let SelectedRecords { mut records, unselected } = self.records(&owner.value, secrets);
        let configured_count = records.len();
        let (discovery, examples) = self.discovery(&owner.value, secrets).unzip();
        records.extend(examples.unwrap_or_default());

        // The sources. `privacy` can limit them to the providers of the records.
        let proxies = ProxySettings::read(self);
        let privacy_limit = AllowedOperators::of(general.privacy.value, &records, layers);
        let (pool, record_sources) = sources::configured_sources(
            &records,
            privacy_limit.as_ref(),
            secrets.for_sources(),
            self,
        );
        self.add_all(record_sources.assign(&mut records));

        // The other parts that have secrets.
        let notify = self.notification_targets(&proxies, secrets);
        let serve = serve::read(secrets.for_serve(), self);
        let page_password = self.page_password(secrets.for_page());
        if secrets.for_page() == SecretAccess::Read {
            self.add_all(closed_page_notice(&general.listen.value, layers));
        }

        // The vote, which the sources must be able to decide for each record.
        let first_of_vote = self.diagnostics.len();
        // `privacy` usually leaves only one operator.
        let one_answer_decides = privacy_limit.is_some() || pool.value.len() == 1;
        let rules = self.quorum_rules(panel.value, quorum.value, &general, one_answer_decides);
        self.check_pool(&pool.value, &rules, &records, privacy_limit.as_ref());
        if let Some(limit) = &privacy_limit {
            limit.check_families(&pool.value, &records, self);
        }
        self.mark_as_depending_on_run(first_of_vote);

        // What the records refer to: uplinks, policies and accounts.
        let uplinks = uplinks::read(self);
        uplinks::validate(&mut records, &uplinks, self);
        self.apply_policies(&general, &pool.value, &mut records);
        let unused_accounts = self.unused_accounts(&records, serve.as_ref());
        let Accounts { accounts, credential_sources, credential_overrides } =
            self.needed_accounts(&records, serve.as_ref(), secrets);
        let router_events = self.router_events(&pool.value);
        let quota_usage = QuotaUsage::of_accounts(&records, layers);

        // The examples are complete, and become the patterns for discovered names.
        let examples = records.split_off(configured_count);
        let domains = self.discovery_domains(examples, general.max_deletions.value);
        let discovery = discovery.map(|discovery| DiscoverySettings { domains, ..discovery });
        ipv6_remedies::add(&mut records);

        // The other client's `PROXIED`, `TTL` and `RECORD_COMMENT` only apply to new records.
        if layers.replaced_client.is_some() {
            for record in &mut records {
                record.template.set_drift_policy(DriftPolicy::Ignore);
            }
        }

        // All secrets are read by now, so these lists are complete.
        let loaded_files = environment.opened_files.lock().clone();
        let secret_programs = environment.started_programs.lock().iter().cloned().collect();
        let leftovers = leftover_variables::notices(environment, layers);

        let mut settings = Settings {
            has_leftover_variables: !leftovers.is_empty(),
            privacy_note: privacy_limit.map(|limit| limit.notice(&pool.value, &rules)),
            restart_reason: None,
            refused_app_names: Vec::new(),
            named_files,
            quota_usage,
            general,
            provider_ids: self.provider_ids(&records),
            records,
            paused: Vec::new(),
            unselected,
            discovery,
            unused_accounts,
            uplinks,
            accounts,
            credential_sources,
            credential_overrides,
            variable_accounts: self
                .accounts_from_variables()
                .into_iter()
                .map(str::to_owned)
                .collect(),
            records_override: layers
                .location("records")
                .and_then(ConfigLocation::overriding_origin),
            has_saved_records: layers.values("records").any(|list| {
                let is_empty = matches!(&list.value, ConfigValue::List(items) if items.is_empty());
                list.location.file().is_some() && !is_empty
            }),
            records_origin: layers
                .location("records")
                .map_or(Origin::Default, ConfigLocation::origin),
            notify,
            serve,
            other_secrets: std::mem::take(&mut self.secrets),
            pool,
            record_sources,
            rules,
            panel: Setting { value: rules.panel_size(), origin: panel.origin },
            quorum: Setting { value: rules.quorum(), origin: quorum.origin },
            router_events,
            page_password,
            has_record_list: layers.location("records").and_then(ConfigLocation::file).is_some(),
            config_file: None,
            default_paths: Vec::new(),
            loaded_files,
            secret_programs,
            owner,
            ca_files: self.ca_files(),
            proxies,
            state_dir: self.state_dir(),
            schedule: schedule::read(self),
            rows: Vec::new(),
        };

        // The rows describe the finished settings, including the paused records.
        settings.rows = effective::rows(&settings, layers, environment);
        settings.paused = settings.records.extract_if(.., |record| record.is_paused).collect();
        self.add_all(leftovers);
        self.add_all(unprefixed_variables::notices(environment, layers));
        self.add_all(settings.daemon_quota_notes());
        settings
    }

    fn notification_targets(
        &mut self,
        proxies: &ProxySettings,
        secrets: SecretsToRead,
    ) -> BTreeMap<String, NotificationSettings> {
        let mut targets =
            notify::read(secrets.skips_unreadable_targets(), secrets.for_notifications(), self);
        for target in targets.values_mut() {
            target.proxies.get_or_insert_with(|| proxies.for_notifications());
        }
        targets
    }

    pub(super) fn page_password(&mut self, secret_access: SecretAccess) -> Option<Setting<Secret>> {
        let value = self.layers.values("page_password").last()?;
        let password = self.secret(value, "the web UI password", secret_access);
        let password = self.report(password)?;

        if password.expose().chars().count() < MIN_PASSWORD_LENGTH {
            let message =
                format!("the web UI password must have at least {MIN_PASSWORD_LENGTH} characters");
            self.add(value.error(message));
        }
        #[cfg(feature = "setup")]
        if dynflare_login::password::HashedPassword::is_unusable(password.expose()) {
            let message = "the web UI password looks like a hash, but is not argon2id with at most \
                           256 MiB, 16 passes and 4 lanes";
            self.add(
                value.error(message).with_hint("run `dynflare page`, or set the password itself"),
            );
        }
        if !cfg!(feature = "setup") {
            let message = "this binary only has a read-only web UI, without a login; use a build \
                           with the feature `setup`";
            self.add(value.error(message));
        }

        Some(Setting::at(password, &value.location))
    }

    /// The rules of the vote. `one_answer_decides` only applies if the user has set neither number.
    fn quorum_rules(
        &mut self,
        mut panel: Option<usize>,
        mut quorum: Option<usize>,
        general: &GeneralSettings,
        one_answer_decides: bool,
    ) -> QuorumRules {
        if one_answer_decides && panel.is_none() && quorum.is_none() {
            panel = Some(1);
            quorum = Some(1);
        }

        let times = time_limits::for_deadline(general.deadline.value);
        QuorumRules::new(panel, quorum, general.rule.value)
            .and_then(|rules| rules.with_timeouts(times))
            .unwrap_or_else(|error| {
                let location =
                    self.layers.location("quorum").or_else(|| self.layers.location("panel"));
                self.add(Diagnostic::without_location(error.to_string()).at(location));
                QuorumRules::default()
            })
    }

    /// Gives the records their policies, and checks them.
    fn apply_policies(
        &mut self,
        general: &GeneralSettings,
        pool: &[Source],
        records: &mut [RecordSettings],
    ) {
        record_policy::apply_to_records(general, records, self);
        self.add_all(record_policy::ineffective_on_no_address_notice(records, pool));
        self.note_missing_ipv4(records);

        let first = self.diagnostics.len();
        record_policy::check_cleanup_policies(general, records, self);
        self.mark_as_depending_on_run(first);
    }

    /// Marks the errors from this position on. They compare settings, which several layers can set.
    fn mark_as_depending_on_run(&mut self, first: usize) {
        for diagnostic in &mut self.diagnostics[first..] {
            diagnostic.depends_on_run = true;
        }
    }

    /// The accounts that neither a record nor a zone of `[serve]` uses: tables, and built-in
    /// accounts with variables.
    fn unused_accounts(
        &self,
        records: &[RecordSettings],
        serve: Option<&ServeSettings>,
    ) -> Vec<Setting<String>> {
        let mut used_names: BTreeSet<&str> =
            records.iter().map(|record| record.account.as_str()).collect();
        if let Some(serve) = serve {
            used_names.extend(serve.accounts_of_zones().map(|(name, _)| name));
        }

        let mut unused = Vec::new();
        for (name, table) in &self.layers.providers {
            if !used_names.contains(name.as_str()) {
                unused.push(Setting::at(name.clone(), &table.location));
            }
        }
        for (&name, credentials) in &self.layers.credentials {
            if !used_names.contains(name)
                && !self.layers.providers.contains_key(name)
                && let Some((_, first)) = credentials.all().next()
            {
                unused.push(Setting::at(name.to_owned(), &first.location));
            }
        }
        unused
    }

    /// Opens the accounts that the command needs, and checks the tables of all others.
    fn needed_accounts(
        &mut self,
        records: &[RecordSettings],
        serve: Option<&ServeSettings>,
        secrets: SecretsToRead,
    ) -> Accounts {
        let mut needed = Vec::new();
        if secrets.requires_records() {
            needed.extend(records.iter().map(|record| (record.account.as_str(), &record.location)));
        }
        if secrets.for_serve() == SecretAccess::Read
            && let Some(serve) = serve
        {
            needed.extend(serve.accounts_of_zones());
        }
        accounts::read(&needed, self)
    }

    fn provider_ids(&self, records: &[RecordSettings]) -> BTreeMap<String, &'static str> {
        let accounts = records.iter().map(|record| &record.account).unique();
        accounts.filter_map(|name| Some((name.clone(), self.layers.provider(name)?.id))).collect()
    }

    fn router_events(&mut self, pool: &[Source]) -> Setting<RouterEventMode> {
        let default = RouterEventMode::default_for_sources(pool);
        self.setting("router_events", default, |value| value.one_of(RouterEventMode::WORDS))
    }

    fn ca_files(&mut self) -> Vec<Setting<PathBuf>> {
        let mut files = Vec::new();
        for value in self.layers.values("ca_file") {
            let items = match &value.value {
                // A path may contain commas.
                ConfigValue::Untyped(_) => vec![value.clone()],
                _ => self.report_key("ca_file", value.items()).unwrap_or_default(),
            };
            for item in items {
                let Some(path) = self.report_key("ca_file", parse_path(&item)) else { continue };
                self.add_all(relative_path_notice("ca_file", &path, &item.location));
                files.push(Setting::at(path, &item.location));
            }
        }
        files
    }

    pub(super) fn state_dir(&mut self) -> Setting<Option<PathBuf>> {
        let configured = self.setting("state_dir", None, |value| parse_path(value).map(Some));
        let Some(path) = &configured.value else { return self.default_state_dir() };

        if let Some(location) = self.layers.location("state_dir") {
            self.add_all(relative_path_notice("state_dir", path, location));
        }
        configured
    }

    fn default_state_dir(&self) -> Setting<Option<PathBuf>> {
        let default_dir =
            default_paths::state_dir(default_paths::CURRENT_PLATFORM, self.environment);
        let is_service = matches!(default_dir, Some(("STATE_DIRECTORY", _)));
        if self.layers.file.as_deref() == Some(Path::new(default_paths::SERVICE_CONFIG))
            && !is_service
            && default_paths::can_use_service_state()
        {
            // Commands next to the service continue with its state, instead of one of their own.
            return Setting::from_default(Some(default_paths::SERVICE_STATE_DIR.into()));
        }

        match default_dir {
            Some((variable, path)) => {
                Setting { value: Some(path), origin: Origin::Variable(variable.into()) }
            }
            None => Setting::from_default(None),
        }
    }
}

fn parse_operator_count(value: &LocatedValue) -> Result<Option<usize>, Diagnostic> {
    value.integer(1..=MAX_OPERATORS).map(Some)
}

fn parse_owner(value: &LocatedValue) -> Result<OwnerMark, Diagnostic> {
    let owner = value.trimmed_text()?;
    let hint = "a command in backquotes is not run; write its result instead";
    OwnerMark::of(owner)
        .map_err(|error| value.error(error).with_optional_hint(owner.contains('`').then_some(hint)))
}
