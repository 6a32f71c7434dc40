//! Reads `[discovery]`: each domain becomes an example record, which is checked like the configured records.

use super::{SecretsToRead, SettingsLoader};
use crate::accounts;
use crate::diagnostic::Diagnostic;
use crate::discovery::{
    DISCOVERY_KEYS, DiscoveryDomain, DiscoverySettings, DiscoveryValues, EXAMPLE_LABEL, PlatformSettings,
    SERVICE_TYPES,
};
use crate::environment::Environment;
use crate::key::key_names;
use crate::layers::with_key_name;
use crate::names;
use crate::provider_support::requires_zone;
use crate::record::{self, RecordSettings};
use crate::record_policy;
use crate::value::LocatedValue;
use dynflare_core::desired::{OwnerMark, TakeoverPolicy};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_provider::registry::{self, AdapterKind};

/// The table `[discovery]` before its records are complete.
pub(super) struct DiscoveryTable {
    platforms: Vec<PlatformSettings>,
    excluded: Vec<DomainName>,
    takeover: TakeoverPolicy,
    grace: u64,
    /// The records of an example name in each domain.
    pub(super) examples: Vec<RecordSettings>,
}

impl SettingsLoader {
    /// Reads the table, if there is one.
    pub(super) fn discovery(
        &mut self,
        owner: &OwnerMark,
        environment: &Environment,
        secrets: SecretsToRead,
    ) -> Option<DiscoveryTable> {
        let table = self.layers.discovery.take()?;
        self.errors.extend(table.unknown_keys("`[discovery]`", &key_names(DISCOVERY_KEYS)));
        let mut errors = Vec::new();
        let values = DiscoveryValues::read(&table, &mut errors, environment);
        let platforms = values.platforms(environment);
        let domains = values.domains.unwrap_or_default();
        // An invalid value may be the reason why something is missing.
        let is_platform_invalid =
            |key| errors.iter().any(|error| error.location.as_ref() == Some(table.location_of(key)));
        if platforms.is_empty()
            && !["caddy", "docker", "kubernetes", "traefik"].into_iter().any(is_platform_invalid)
        {
            let message = "`[discovery]` has no platform whose services get records";
            self.errors.push(table.error(message, "add `docker = true`, or the URL of another platform"));
        } else if domains.is_empty() && errors.is_empty() {
            let message = "`[discovery]` has no `domains`, so no service may have a record";
            self.errors
                .push(table.error(message, "add your own domain, such as `domains = [\"example.org\"]`"));
        }
        self.errors.append(&mut errors);
        let takeover =
            if values.take_over.value { TakeoverPolicy::Allowed } else { TakeoverPolicy::Forbidden };
        let mut examples = Vec::new();
        for domain in domains {
            examples.extend(self.examples(&domain, (owner, takeover), environment, secrets));
        }
        let mut excluded = Vec::new();
        // Without examples, the domains are invalid.
        for item in values.exclude.iter().flatten().filter(|_| !examples.is_empty()) {
            match parse_excluded(item, &examples) {
                Ok(name) => excluded.push(name),
                Err(error) => self.errors.push(with_key_name("exclude", error)),
            }
        }
        self.layers.discovery = Some(table);
        Some(DiscoveryTable { platforms, excluded, takeover, grace: values.grace.value.as_secs(), examples })
    }

    /// Creates the records of an example name in a domain.
    fn examples(
        &mut self,
        item: &LocatedValue,
        (owner, takeover): (&OwnerMark, TakeoverPolicy),
        environment: &Environment,
        secrets: SecretsToRead,
    ) -> Vec<RecordSettings> {
        let text = match item.text() {
            Ok(text) => text.trim().trim_start_matches("*."),
            Err(error) => {
                self.errors.push(with_key_name("domains", error));
                return Vec::new();
            }
        };
        let (account, domain) = text.rsplit_once(':').unwrap_or(("", text));
        let separator = if account.is_empty() { "" } else { ":" };
        let name = format!("{EXAMPLE_LABEL}.{domain}");
        let location = item.location.clone().into_indivisible();
        let parse = |text: String| {
            record::parse_record_settings(&LocatedValue::new_untyped(text, location.clone()), &[], owner)
        };
        let mut examples = match parse(format!("{account}{separator}{name}")) {
            Ok(examples) if domain.contains('.') => examples,
            Ok(_) | Err(_) => {
                let message = format!("`domains`: `{domain}` is not a domain such as `example.org`");
                self.errors.push(Diagnostic::error(message, &item.location));
                return Vec::new();
            }
        };
        self.complete_names(&mut examples, environment, secrets.includes_records());
        let Some(first) = examples.first() else { return Vec::new() };
        let provider = accounts::provider_of(&first.account, &self.layers).ok().and_then(registry::find);
        if let Some(info) = provider {
            if info.adapter == AdapterKind::Push && takeover == TakeoverPolicy::Forbidden {
                let message = format!(
                    "`domains`: {} does not show existing records, so a service could replace any record of the account",
                    info.name
                );
                let hint = "add `take_over = true` to `[discovery]` if this is acceptable";
                self.errors.push(Diagnostic::error(message, &item.location).with_hint(hint));
                return Vec::new();
            }
            if requires_zone(info) {
                let types = SERVICE_TYPES.into_iter().filter(|rtype| info.types.contains(rtype));
                let types: Vec<&str> = types.map(RecordType::as_str).collect();
                let record = format!("{}:{domain}:{}:{EXAMPLE_LABEL}", first.account, types.join("+"));
                examples = parse(record).unwrap_or_default();
            }
        }
        self.check_records(&mut examples);
        examples
    }

    /// Completes the settings with the checked examples.
    pub(super) fn discovery_settings(
        &self,
        table: DiscoveryTable,
        examples: Vec<RecordSettings>,
        max_deletions: u32,
    ) -> DiscoverySettings {
        let mut domains: Vec<DiscoveryDomain> = Vec::new();
        for example in examples {
            let Some(name) = example.key().name.parent() else { continue };
            if let Some(domain) = domains.iter_mut().find(|domain| domain.name == name) {
                domain.examples.push(example);
                continue;
            }
            let provider = accounts::provider_of(&example.account, &self.layers).unwrap_or_default();
            // A write-only provider does not show whether another machine uses the name now.
            let is_readable = registry::find(provider).is_none_or(|info| info.adapter != AdapterKind::Push);
            let can_delete =
                max_deletions > 0 && is_readable && record_policy::can_delete(&example, &self.layers);
            domains.push(DiscoveryDomain { name, provider, examples: vec![example], can_delete });
        }
        let DiscoveryTable { platforms, excluded, takeover, grace, examples: _ } = table;
        DiscoverySettings { platforms, domains, excluded, takeover, grace }
    }
}

/// Parses a name in `exclude`. It must be in the domain of one of the examples.
fn parse_excluded(item: &LocatedValue, examples: &[RecordSettings]) -> Result<DomainName, Diagnostic> {
    let error = |message| Diagnostic::error(message, &item.location);
    let name = names::parse_absolute(item.text()?.trim()).map_err(error)?;
    let mut domains = examples.iter().filter_map(|example| example.key().name.parent());
    if domains.any(|domain| name.is_within(&domain)) {
        return Ok(name);
    }
    Err(error(format!("`{name}` is not in `domains`"))
        .with_hint("write the complete host name of the router or site"))
}
