//! Reads `[discovery]`: each domain becomes an example record, which is checked like the configured
//! records.

use crate::diagnostic::Diagnostic;
use crate::discovery::{
    DISCOVERY_KEYS, DiscoveryDomain, DiscoverySettings, DiscoveryValues, EXAMPLE_LABEL,
};
use crate::key::key_names;
use crate::load::SecretsToRead;
use crate::provider_support::requires_zone;
use crate::reader::ConfigReader;
use crate::record::{self, RecordSettings};
use crate::value::LocatedValue;
use crate::{names, record_policy};
use dynflare_core::desired::{OwnerMark, TakeoverPolicy};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_provider::registry::AdapterKind;
use itertools::Itertools;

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
        let platforms = values.platforms(self.environment);
        let domains = values.domains.unwrap_or_default();

        // An invalid value may be the reason why something is missing.
        let is_platform_invalid = |key| {
            errors.iter().any(|error| error.location.as_ref() == Some(table.location_of(key)))
        };
        if platforms.is_empty()
            && !["caddy", "docker", "kubernetes", "traefik"].into_iter().any(is_platform_invalid)
        {
            let message = "`[discovery]` has no platform whose services get records";
            self.add(
                table
                    .error(message, "add `docker = true`, or the URL of another platform")
                    .depending_on_run(),
            );
        } else if domains.is_empty() && errors.is_empty() {
            let message = "`[discovery]` has no `domains`, so no service may have a record";
            self.add(
                table
                    .error(message, "add your own domain, such as `domains = [\"example.org\"]`")
                    .depending_on_run(),
            );
        }
        self.add_all(errors);

        let takeover = if values.take_over.value {
            TakeoverPolicy::Allowed
        } else {
            TakeoverPolicy::Forbidden
        };

        let mut examples = Vec::new();
        for domain in domains {
            examples.extend(self.examples(&domain, owner, takeover, secrets).unwrap_or_default());
        }

        let mut excluded = Vec::new();
        // Without examples, the domains are invalid.
        if !examples.is_empty() {
            for item in values.exclude.iter().flatten() {
                excluded.extend(self.report_key("exclude", parse_excluded(item, &examples)));
            }
        }

        let grace = values.grace.value.as_secs();
        Some((
            DiscoverySettings { platforms, domains: Vec::new(), excluded, takeover, grace },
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
        let text = self.report_key("domains", item.text())?.trim().trim_start_matches("*.");
        let (account, domain) = text.rsplit_once(':').unwrap_or(("", text));
        let separator = if account.is_empty() { "" } else { ":" };
        let name = format!("{EXAMPLE_LABEL}.{domain}");

        let location = item.location.clone().into_indivisible();
        let parse = |text: String| {
            let value = LocatedValue::new_untyped(text, location.clone());
            let mut examples = record::parse_record_settings(&value, &[], owner).ok()?;
            for example in &mut examples {
                example.is_example = true;
            }
            Some(examples)
        };

        let mut examples = match parse(format!("{account}{separator}{name}")) {
            Some(examples) if domain.contains('.') => examples,
            _ => {
                let message =
                    format!("`domains`: `{domain}` is not a domain such as `example.org`");
                self.add(item.error(message));
                return None;
            }
        };

        self.complete_names(&mut examples, secrets.requires_records());
        let first = examples.first()?;
        if let Some(info) = self.layers.provider(&first.account) {
            if info.adapter == AdapterKind::Push && takeover == TakeoverPolicy::Forbidden {
                let message = format!(
                    "`domains`: {} does not show existing records, so a service could replace any \
                     record of the account",
                    info.name
                );
                let hint = "add `take_over = true` to `[discovery]` if this is acceptable";
                self.add(item.error(message).with_hint(hint));
                return None;
            }
            if requires_zone(info) {
                let types =
                    record::ADDRESS_TYPES.into_iter().filter(|rtype| info.is_default_type(*rtype));
                let types = types.map(RecordType::as_str).join("+");
                let record = format!("{}:{domain}:{types}:{EXAMPLE_LABEL}", first.account);
                examples = parse(record).unwrap_or_default();
            }
        }
        self.check_records(&mut examples);
        Some(examples)
    }

    /// The domains of the checked examples.
    pub(super) fn discovery_domains(
        &self,
        examples: Vec<RecordSettings>,
        max_deletions: u32,
    ) -> Vec<DiscoveryDomain> {
        let mut domains: Vec<DiscoveryDomain> = Vec::new();
        for example in examples {
            let Some(name) = example.name().parent() else { continue };
            if let Some(domain) = domains.iter_mut().find(|domain| domain.name == name) {
                domain.examples.push(example);
                continue;
            }

            let provider = self.layers.provider(&example.account);
            // A write-only provider does not show whether another machine uses the name now.
            let is_readable = provider.is_none_or(|info| info.adapter != AdapterKind::Push);
            let can_delete = max_deletions > 0
                && is_readable
                && record_policy::can_delete(&example, self.layers);
            domains.push(DiscoveryDomain { name, provider, examples: vec![example], can_delete });
        }
        domains
    }
}

/// Parses a name in `exclude`. It must be in the domain of one of the examples.
fn parse_excluded(
    item: &LocatedValue,
    examples: &[RecordSettings],
) -> Result<DomainName, Diagnostic> {
    let error = |message| item.error(message);
    let name = names::parse_absolute(item.trimmed_text()?).map_err(error)?;
    let mut domains = examples.iter().filter_map(|example| example.name().parent());
    if domains.any(|domain| name.is_within(&domain)) {
        return Ok(name);
    }
    Err(error(format!("`{name}` is not in `domains`"))
        .with_hint("write the complete host name of the router or site"))
}
