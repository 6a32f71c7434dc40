//! Reads `[discovery]`: each domain becomes an example record, which is checked like the configured
//! records.

use crate::discovery::{
    DISCOVERY_KEYS, DiscoveryDomain, DiscoverySettings, DiscoveryValues, EXAMPLE_LABEL,
    ExcludedName,
};
use crate::keys::key::key_names;
use crate::keys::reader::ConfigReader;
use crate::load::SecretsToRead;
use crate::records::options::OPTIONS;
use crate::records::provider_support::{requires_zone, supports_option};
use crate::records::record::{self, RecordSettings};
use crate::records::record_policy;
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::value::LocatedValue;
use dynflare_core::desired::app_rules::{AppRules, ExistingNamePolicy};
use dynflare_core::desired::{OwnerMark, TakeoverPolicy};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::split_options;
use dynflare_core::whole_seconds;
use dynflare_net::text::suggest::quoted_list;
use dynflare_provider::registry::{AdapterKind, ProviderInfo};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

/// The options of an entry that become options of its records. Labels can override them.
const RECORD_OPTIONS: [&str; 5] = ["confirm", "enforce", "proxied", "source", "ttl"];

/// The options that take effect through the policy of the entry's examples.
const POLICY_OPTIONS: [&str; 3] = ["on_no_address", "on_stop", "refresh_after"];

const PLATFORM_KEYS: [&str; 5] = ["caddy", "docker", "kubernetes", "nginx", "traefik"];

impl ConfigReader<'_> {
    /// Reads the table, if there is one. Its domains are still missing: the records of an example
    /// name in each domain are returned instead, to be checked and completed with the other
    /// records.
    pub(super) fn discovery(
        &mut self,
        owner: &OwnerMark,
        secrets: SecretsToRead,
    ) -> Option<(DiscoverySettings, Vec<RecordSettings>)> {
        let table = self.layers.discovery.as_ref()?;
        self.check_keys(table, "`[discovery]`", &key_names(DISCOVERY_KEYS));

        let start = self.diagnostics.len();
        let values = DiscoveryValues::read(table, self);
        let errors = self.diagnostics.split_off(start);
        let domains = values.domains.clone().unwrap_or_default();

        // An invalid value may be the reason why something is missing.
        let is_platform_invalid = |key| {
            errors.iter().any(|error| error.location.as_ref() == Some(table.location_of(key)))
        };
        if values.platforms(&[], self.environment).is_empty()
            && !PLATFORM_KEYS.into_iter().any(is_platform_invalid)
        {
            let message = "`[discovery]` does not say where to look for apps";
            let hint = if table.location.is_variable() {
                "set `DYNFLARE_DISCOVERY_DOCKER=true`, or the variable of another platform"
            } else {
                "add `docker = true`, or the URL of another platform"
            };
            self.add(table.error(message, hint).depending_on_run());
        } else if domains.is_empty() && errors.is_empty() {
            let message = "`[discovery]` has no `domains`, so no app can get a record";
            let hint = if table.location.is_variable() {
                "set DYNFLARE_DISCOVERY_DOMAINS to your own domain, such as example.org"
            } else {
                "add your own domain, such as `domains = [\"example.org\"]`"
            };
            self.add(table.error(message, hint).depending_on_run());
        }
        self.add_all(errors);

        let policy = match values.take_over {
            Some(true) => ExistingNamePolicy::TakeOver,
            Some(false) => ExistingNamePolicy::Refuse,
            None => ExistingNamePolicy::Adopt,
        };
        let takeover = TakeoverPolicy::from(policy);
        let is_from_variables = table.location_of("domains").file().is_none();
        let app_rules = AppRules { policy, is_from_variables, ..AppRules::default() };

        let mut examples = Vec::new();
        for domain in domains {
            examples.extend(self.examples(&domain, owner, takeover, secrets).unwrap_or_default());
        }
        self.remove_repeated_entries(&mut examples);

        let mut excluded = Vec::new();
        // Without examples, the domains are invalid.
        if !examples.is_empty() {
            for item in values.exclude.iter().flatten() {
                excluded.extend(self.report_key("exclude", parse_excluded(item, &examples)));
            }
        }

        self.remove_resolvers_without_source(&mut examples);

        let names = examples.iter().filter_map(RecordSettings::example_domain).unique();
        let platforms = values.platforms(&names.collect_vec(), self.environment);
        let grace = whole_seconds(values.grace.value);
        Some((
            DiscoverySettings {
                platforms,
                domains: Vec::new(),
                excluded,
                takeover,
                app_rules,
                grace,
            },
            examples,
        ))
    }

    /// Creates the records of an example name in a domain.
    fn examples(
        &mut self,
        item: &LocatedValue,
        owner: &OwnerMark,
        takeover: TakeoverPolicy,
        secrets: SecretsToRead,
    ) -> Option<Vec<RecordSettings>> {
        let (text, options) = split_options(self.report_key("domains", item.text())?.trim());
        let (account, domain) = text.rsplit_once(':').unwrap_or(("", text));
        let domain = domain.trim_start_matches("*.");
        let separator = if account.is_empty() { "" } else { ":" };
        let head = format!("{account}{separator}{EXAMPLE_LABEL}.{domain}");

        let location = item.location.clone().into_indivisible();
        let parse = |head: &str, options: &str| {
            let text =
                if options.is_empty() { head.to_owned() } else { format!("{head}?{options}") };
            let value = LocatedValue::new_untyped(text, location.clone());
            let mut examples = record::parse_record_settings(&value, &[], owner)?;
            for example in &mut examples {
                example.is_example = true;
            }
            Ok::<_, Vec<Diagnostic>>(examples)
        };

        let invalid =
            || item.error(format!("`domains`: `{domain}` is not a domain such as `example.org`"));
        if domain.is_empty() || parse(&head, "").is_err() {
            self.add(invalid());
            return None;
        }
        if account.is_empty() && !domain.contains('.') {
            let hint =
                format!("if it is a local domain, name its account, as in `pihole:{domain}`");
            self.add(invalid().with_hint(hint));
            return None;
        }

        let options = self.usable_options(options, item, None);
        let mut examples = parse(&head, &options).map_err(|errors| self.add_all(errors)).ok()?;

        self.complete_names(&mut examples, secrets.requires_records());
        let first = examples.first()?;
        if let Some(info) = self.layers.provider(&first.account) {
            if info.adapter == AdapterKind::Push && takeover == TakeoverPolicy::Forbidden {
                let message = format!(
                    "`domains`: {} cannot list its records, so an app could replace any record of \
                     the account",
                    info.name
                );
                let hint = if item.location.file().is_some() {
                    "add `take_over = true` to `[discovery]` if this is acceptable"
                } else {
                    "set `DYNFLARE_DISCOVERY_TAKE_OVER=true` if this is acceptable"
                };
                self.add(item.error(message).with_hint(hint));
                return None;
            }
            if requires_zone(info) {
                let types =
                    record::ADDRESS_TYPES.into_iter().filter(|rtype| info.is_default_type(*rtype));
                let types = types.map(RecordType::as_str).join("+");
                let head = format!("{}:{domain}:{types}:{EXAMPLE_LABEL}", first.account);
                let options = self.usable_options(&options, item, Some(info));
                examples = parse(&head, &options).map_err(|errors| self.add_all(errors)).ok()?;
            }
        }
        self.check_records(&mut examples);
        Some(examples)
    }

    /// The options of an entry without those that only a configured record can have, or that this
    /// provider lacks. Each of these gets a note. An unknown option stays, so that it gets its
    /// usual error.
    fn usable_options(
        &mut self,
        options: &str,
        item: &LocatedValue,
        provider: Option<&ProviderInfo>,
    ) -> String {
        let has_no_effect = |option: &&str| {
            let key = option.split('=').next().unwrap_or_default();
            let is_for_apps = RECORD_OPTIONS.contains(&key) || POLICY_OPTIONS.contains(&key);
            let is_supported = provider.is_none_or(|info| supports_option(info, key));
            OPTIONS.iter().any(|known| known.key == key) && !(is_for_apps && is_supported)
        };
        let (ignored, usable): (Vec<_>, Vec<_>) = options.split('&').partition(has_no_effect);

        for key in ignored.iter().filter_map(|option| option.split('=').next()) {
            let message = format!("`domains`: the option `{key}` has no effect in this entry");
            let hint =
                format!("an entry takes {}, if its provider has them", quoted_list(RECORD_OPTIONS));
            self.add_note(message, &item.location, hint);
        }
        usable.join("&")
    }

    /// Keeps the first entry for each domain and account.
    fn remove_repeated_entries(&mut self, examples: &mut Vec<RecordSettings>) {
        let mut first_entries = BTreeMap::new();
        for example in examples.iter() {
            let entry = (example.account.clone(), example.name().clone());
            first_entries.entry(entry).or_insert_with(|| example.location.clone());
        }

        let is_repeated = |example: &mut RecordSettings| {
            first_entries[&(example.account.clone(), example.name().clone())] != example.location
        };
        let repeated = examples.extract_if(.., is_repeated).collect_vec();
        for example in repeated.iter().dedup_by(|one, other| one.location == other.location) {
            let message = format!(
                "`domains`: {} is listed twice for `{}`, so this entry is ignored",
                example.shown_name().trim_start_matches("*."),
                example.account
            );
            self.add_note(message, &example.location, "put all options into the first entry");
        }
    }

    /// A resolver such as Pi-hole would only repeat the public address of the domain's other
    /// account, and would hide Cloudflare's proxy from the home network.
    fn remove_resolvers_without_source(&mut self, examples: &mut Vec<RecordSettings>) {
        let layers = self.layers;
        let is_resolver = |example: &RecordSettings| {
            layers.provider(&example.account).is_some_and(ProviderInfo::is_resolver)
        };
        let public = examples.iter().filter(|example| !is_resolver(example));
        let public: BTreeSet<DomainName> = public.map(|example| example.name().clone()).collect();

        let is_unused = |example: &mut RecordSettings| {
            is_resolver(example)
                && example.source_name().is_none()
                && public.contains(example.name())
        };
        let unused = examples.extract_if(.., is_unused).collect_vec();
        for example in unused.iter().dedup_by(|one, other| one.location == other.location) {
            let message = format!(
                "`domains`: `{}` gets no records, because it has no `source`, and its domain is \
                 also listed for a public DNS provider",
                example.account
            );
            let hint = "add the IP address of your web server in the home network, as in \
                        `?source=192.168.1.2`";
            self.add_note(message, &example.location, hint);
        }
    }

    /// The entries of the checked examples.
    pub(super) fn discovery_domains(
        &self,
        examples: Vec<RecordSettings>,
        max_deletions: u32,
    ) -> Vec<DiscoveryDomain> {
        let mut domains: Vec<DiscoveryDomain> = Vec::new();
        for example in examples {
            let Some(name) = example.name().parent() else { continue };
            let is_same = |domain: &&mut DiscoveryDomain| {
                domain.name == name && domain.account == example.account
            };
            if let Some(domain) = domains.iter_mut().find(is_same) {
                domain.examples.push(example);
                continue;
            }

            let provider = self.layers.provider(&example.account);
            // A write-only provider does not show whether another machine uses the name now.
            let is_readable = provider.is_none_or(|info| info.adapter != AdapterKind::Push);
            let can_delete = max_deletions > 0
                && is_readable
                && record_policy::can_delete(&example, self.layers);

            let account = example.account.clone();
            let examples = vec![example];
            domains.push(DiscoveryDomain { name, account, provider, examples, can_delete });
        }
        domains
    }
}

/// Parses an entry of `exclude`. Its name must be in the domain of one of the examples, at its
/// account if it names one.
fn parse_excluded(
    item: &LocatedValue,
    examples: &[RecordSettings],
) -> Result<ExcludedName, Diagnostic> {
    let text = item.trimmed_text()?;
    let (account, name) =
        text.split_once(':').map_or((None, text), |(account, name)| (Some(account), name));
    let name = names::parse_absolute(name).map_err(|message| item.error(message))?;

    let contains_name = |example: &&RecordSettings| {
        example.example_domain().is_some_and(|domain| name.is_within(&domain))
    };
    let accounts = examples.iter().filter(contains_name).map(|example| example.account.as_str());
    let accounts = accounts.unique().collect_vec();

    if accounts.is_empty() {
        let error = item.error(format!("`{name}` is not in `domains`"));
        return Err(error.with_hint("write the full hostname of the app"));
    }
    // A command that needs no account does not choose the default one.
    if let Some(account) = account
        && !accounts.contains(&account)
        && !accounts.contains(&"")
    {
        let error = item.error(format!("`domains` has no entry for `{name}` at `{account}`"));
        return Err(error.with_hint(format!("its accounts are {}", quoted_list(accounts))));
    }
    Ok(ExcludedName { account: account.map(str::to_owned), name })
}
