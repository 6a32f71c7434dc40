//! Every built-in provider. The configuration check, `dynflare providers` and the generated
//! reference use this registry.

pub use crate::info::{
    ADDRESSES, AccountField, AdapterKind, AttributeKind, FieldChoice, FieldLines,
    ProviderCapabilities, ProviderInfo, ProviderTestEvidence, QueryForwarding, without_remark,
};
pub use dynflare_net::account_field::{FieldRequirement, FieldVisibility};

use crate::{ProviderAccount, cloudflare, custom_api, exec, rest, rfc2136, update_url};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_net::BaseUrl;

impl ProviderInfo {
    /// An example record string for this provider.
    pub fn example_record(&self) -> String {
        let types: Vec<&str> =
            self.families().map(|family| RecordType::from(family).as_str()).collect();
        let count = if self.needs_account_per_record() { 1 } else { types.len() };
        self.example_record_with(self.id, &types[..count].join("+"))
    }

    fn example_record_with(&self, account: &str, types: &str) -> String {
        let own = self.own_zones();
        let default_target = (own.first().map_or("example.org", DomainName::as_str), "home");
        let (place, name) = self.example_target.unwrap_or(default_target);
        format!("{account}:{place}:{types}:{name}")
    }

    /// An example configuration that contains this record.
    pub fn example_configuration(&self) -> String {
        let lines = self.example_lines();
        let account = if lines.is_empty() {
            String::new()
        } else {
            format!("\n[providers.{}]\n{lines}", self.id)
        };

        if self.needs_account_per_record() && self.families().count() > 1 {
            // The credentials belong to one record, so the AAAA record needs its own.
            let second = format!("{}-ipv6", self.id);
            let record = self.example_record_with(&second, RecordType::Aaaa.as_str());
            let lines = lines.replace(&format!("/{}-", self.id), &format!("/{second}-"));
            return format!(
                "version = 1\n\
                 records = [\"{}\", \"{record}\"]\n\
                 {account}\n\
                 [providers.{second}]\n\
                 type = \"{}\"\n\
                 {lines}",
                self.example_record(),
                self.id
            );
        }

        format!("version = 1\nrecords = [\"{}\"]\n{account}", self.example_record())
    }

    /// Example lines for the account's table in that configuration.
    fn example_lines(&self) -> String {
        let is_needed = |field: &&AccountField| field.is_usually_needed();
        let line = |field: &AccountField| match field.visibility {
            FieldVisibility::Secret => {
                format!("{} = \"file:/etc/dynflare/{}\"\n", field.key, self.secret_file_name(field))
            }
            FieldVisibility::Plain => format!("{} = \"…\"\n", field.key),
        };
        match self.example_account {
            Some(lines) => lines.to_owned(),
            None => self.setup_fields().iter().filter(is_needed).map(line).collect(),
        }
    }

    /// The usual name of the file that contains a secret.
    pub fn secret_file_name(&self, field: &AccountField) -> String {
        format!("{}-{}", self.id, field.key.replace('_', "-"))
    }

    /// The zones that contain all names of this provider, the usual one first. Empty if names are
    /// in the users' own zones.
    pub fn own_zones(&self) -> Vec<DomainName> {
        update_url::builtin(self.id).map_or_default(|definition| definition.zones.clone())
    }

    /// When the provider was shut down, as text; `None` if it exists.
    pub fn closed(&self) -> Option<String> {
        update_url::builtin(self.id)?.stored.closed.clone()
    }

    /// The servers that an account with the default settings contacts. Empty if each user has a
    /// server of their own. A server for logins is missing if its request needs a private key.
    pub fn fixed_servers(&'static self) -> Vec<BaseUrl> {
        if let Some(definition) = update_url::builtin(self.id) {
            return definition.fixed_servers();
        }
        if self.id == cloudflare::INFO.id {
            return cloudflare::DEFAULT_BASE.parse().into_iter().collect();
        }

        if self.fields.iter().any(|field| matches!(field.key, "host" | "server" | "url")) {
            return Vec::new();
        }
        rest::servers(&ProviderAccount { provider: self, base: None, fields: [].into() })
    }

    /// What to do if a record is for the zone's own name, but the provider does not support that.
    pub fn apex_hint(&self) -> Option<String> {
        let other = find(&format!("{}-dyndns", self.id))?;
        Some(format!("use the provider `{}` for this record", other.id))
    }

    /// Whether each record needs an account of its own, because its credentials are for one record.
    pub fn needs_account_per_record(&self) -> bool {
        update_url::credential_reach(self.id) == update_url::CredentialReach::Record
    }

    /// Whether the provider receives full names, so that their zone does not matter.
    pub fn ignores_zones(&self) -> bool {
        self.adapter == AdapterKind::Push && !update_url::needs_zone(self.id)
    }

    /// Whether it needs the zone of some names, which only the provider can tell from the others.
    pub fn may_need_zone(&self) -> bool {
        !self.ignores_zones()
            || update_url::builtin(self.id)
                .is_some_and(|definition| definition.stored.label_parameter.is_some())
    }

    /// Its name with the other words that users search for.
    pub fn searchable_name(&self) -> String {
        let others = match self.id {
            "desec-dyndns" => ": dedyn, dedyn.io",
            "rfc2136" => ": BIND, Knot DNS, nsupdate, TSIG",
            _ => "",
        };
        format!("{}{others}", self.name)
    }
}

/// Providers that do not belong to a family of similar adapters.
const SINGLE_PROVIDERS: &[&ProviderInfo] =
    &[&cloudflare::INFO, &exec::INFO, &custom_api::INFO, &rfc2136::INFO];

/// Every built-in provider, sorted by id.
pub fn all() -> Vec<&'static ProviderInfo> {
    with_update_urls(update_url::infos())
}

/// The built-in providers whose credentials can be in one of these variables, and some others,
/// sorted by ID. This needs much less time than [`all`].
pub fn with_variables(names: &[&str]) -> Vec<&'static ProviderInfo> {
    with_update_urls(update_url::with_variables(names))
}

/// The providers that have [zones of their own](ProviderInfo::own_zones), sorted by ID. After
/// [`all`], a daemon would keep the definitions of all the others in memory.
pub fn with_own_zones() -> Vec<&'static ProviderInfo> {
    update_url::with_own_zones().collect()
}

fn with_update_urls(
    infos: impl Iterator<Item = &'static ProviderInfo>,
) -> Vec<&'static ProviderInfo> {
    let mut all = SINGLE_PROVIDERS.to_vec();
    all.extend(rest::ROWS.iter().map(|row| row.info));
    all.extend(infos);
    all.sort_by_key(|info| info.id);
    all
}

/// The provider with this ID.
pub fn find(id: &str) -> Option<&'static ProviderInfo> {
    if let Some(info) = SINGLE_PROVIDERS.iter().find(|info| info.id == id) {
        return Some(info);
    }
    if let Some(row) = rest::find(id) {
        return Some(row.info);
    }
    update_url::info(id)
}

#[cfg(test)]
mod tests {
    use super::{AdapterKind, all, find, with_own_zones, with_variables};

    #[test]
    fn the_search_in_the_text_finds_exactly_the_providers_with_own_zones() {
        let found: Vec<_> = with_own_zones().iter().map(|info| info.id).collect();

        let owners = all().into_iter().filter(|info| !info.own_zones().is_empty());
        assert_eq!(found, owners.map(|info| info.id).collect::<Vec<_>>());
        assert!(found.contains(&"duckdns"), "{found:?}");
    }

    #[test]
    fn each_variable_of_a_field_leads_to_its_provider() {
        for info in all() {
            for name in info.fields.iter().flat_map(|field| field.variables(info.id)) {
                let found = with_variables(&["PATH", &format!("{name}_FILE")]);
                assert!(found.iter().any(|other| other.id == info.id), "{name}");
            }
        }
        assert!(
            with_variables(&["PATH"]).len() < all().len(),
            "the other definitions are not read"
        );
    }

    #[test]
    fn provider_rows_are_sorted_unique_and_complete() {
        let all = all();
        assert!(all.is_sorted_by(|a, b| a.id < b.id));
        for info in all {
            assert_eq!(find(info.id).map(|found| found.name), Some(info.name));
            assert!(!info.id.is_empty() && !info.name.is_empty(), "{}", info.docs);
            assert!(info.attributes.is_sorted(), "{}", info.id);
            assert!(info.types.is_sorted() && info.families().count() > 0, "{}", info.id);
            assert!(info.docs.starts_with("https://"), "{}", info.id);
            assert!(
                info.id.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-'),
                "{}",
                info.id
            );
            let described = info.id == super::update_url::OWN.id || info.id == "http";
            assert!(described || info.fields.is_empty() != info.env.is_empty(), "{}", info.id);
            assert!(
                info.adapter != AdapterKind::Push || !info.capabilities.zone_lookup,
                "{}",
                info.id
            );
            for field in info.fields {
                let (key, description) = (field.key, field.description);
                assert!(
                    !description.is_empty() && !description.ends_with('.'),
                    "{} {key}",
                    info.id
                );
                assert!(
                    key.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_'),
                    "{} {key}",
                    info.id
                );
                assert!(
                    !["type", "base_url", "proxy", "refresh_after"].contains(&key),
                    "{} {key}",
                    info.id
                );
            }
        }
        assert!(find("nowhere").is_none());
    }

    #[test]
    fn the_examples_suggest_a_separate_file_for_each_secret() {
        let mut files = std::collections::BTreeSet::new();
        for info in all() {
            for rest in info.example_configuration().split("\"file:").skip(1) {
                let file = rest.split('"').next().unwrap_or_default().to_owned();
                assert!(files.insert(file), "{}: {rest}", info.id);
            }
        }
        for name in ["cloudflare-token", "duckdns-token", "porkbun-api-key", "freedns-ipv6-token"] {
            assert!(files.contains(&format!("/etc/dynflare/{name}")), "{name}");
        }
    }

    #[test]
    fn every_credential_page_has_an_https_url() {
        for page in all().iter().filter_map(|info| info.credential_page) {
            assert!(page.starts_with("https://") && !page.contains(char::is_whitespace), "{page}");
        }
        let page = |id: &str| find(id).expect("a provider").credential_page;
        assert!(page("cloudflare").is_some_and(|page| page.contains("dns")));
        assert_eq!((page("duckdns"), page("powerdns")), (Some("https://www.duckdns.org/"), None));
    }
}
