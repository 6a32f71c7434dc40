//! The definition of a provider that needs one request per update, as data.
//!
//! `load` creates it from the TOML structure in `stored_definition`, which
//! `docs/guide/own-provider.md` explains.

use crate::push::PushFamilyScope;
use crate::update_url::request_variant::{PerFamily, RequestVariant, UrlBase, WildcardHandling};
use crate::update_url::stored_definition::{StoredDefinition, UpdateUrlField};
use crate::{ProviderAccount, RequestRate};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_net::BaseUrl;
use dynflare_net::secret::Secret;
use itertools::Itertools;
use std::time::Duration;

/// The account field that selects how a request affects the two address families, for servers that
/// Dynflare does not know.
pub(super) const GRANULARITY: &str = "per_call";
/// The account field for the e-mail address in the `User-Agent` header.
pub(super) const CONTACT: &str = "contact_email";

/// A provider that needs one request per update.
#[derive(Clone, Debug)]
pub struct UpdateUrlDefinition {
    /// The ID, which is the first part of a record string.
    pub id: String,
    /// The name in the provider's own spelling.
    pub name: String,
    /// The keys as they are written. Those that need a conversion are read from the other fields.
    pub(crate) stored: StoredDefinition,
    /// How long the name servers may need for an update, if that is unusually long.
    pub(super) publication_time: Option<Duration>,
    /// The credentials, sorted.
    pub fields: Vec<UpdateUrlField>,
    /// The supported address families, IPv4 first.
    pub families: Vec<Family>,
    /// How one call affects the two address families of a name.
    pub per_call: PushFamilyScope,
    /// The minimum time between two calls for one name.
    pub cooldown: Duration,
    /// Time after which unchanged addresses are sent again, so that the name does not expire.
    pub refresh: Option<Duration>,
    /// The maximum number of names per call.
    pub names_per_call: usize,
    /// The limit for the calls of an account.
    pub(super) rate: Option<RequestRate>,
    /// Zones in which every subdomain is a zone of its own.
    pub(super) public_zones: Vec<DomainName>,
    /// The provider's own zones, if it has any. It only supports names in them, and a record need
    /// not contain the zone.
    pub zones: Vec<DomainName>,
    /// The ways to send updates. The first one whose credentials are all set is used.
    pub(super) variants: Vec<RequestVariant>,
}

impl UpdateUrlDefinition {
    /// The values of an account's fields, except those that are declared as not secret.
    pub(crate) fn secrets(&self, account: &ProviderAccount) -> Vec<Secret> {
        let is_secret =
            |key: &str| self.fields.iter().all(|field| field.key != key || field.secret);
        account
            .fields
            .iter()
            .filter(|(key, _)| is_secret(key))
            .map(|(_, value)| value.clone())
            .collect()
    }

    /// A variant as it was when the first digests of the settings were saved.
    pub(super) fn as_released(&self, variant: &RequestVariant) -> RequestVariant {
        let mut released = variant.clone();
        if self.stored.digest_without_wildcard {
            released.wildcard = WildcardHandling::None;
        }

        if let Some(server) = self.stored.digest_server.as_ref().and_then(|url| url.parse().ok())
            && let PerFamily::Same(url) = &mut released.urls
        {
            url.base = UrlBase::Fixed(server);
        }
        released
    }

    /// The servers that do not depend on an account's settings.
    pub(crate) fn fixed_servers(&self) -> Vec<BaseUrl> {
        let urls = self.variants.iter().flat_map(|variant| variant.urls.values());
        urls.filter_map(|url| match &url.base {
            UrlBase::Fixed(server) => Some(server.clone()),
            UrlBase::Field(_) => None,
        })
        .collect()
    }

    pub(super) fn has_field(&self, key: &str) -> bool {
        self.fields.iter().any(|field| field.key == key)
    }

    /// Whether the address of this family can be removed from a name.
    pub fn can_remove(&self, family: Family) -> bool {
        self.variants
            .iter()
            .all(|variant| variant.offline.as_ref().is_some_and(|one| one.removes(family)))
    }

    /// The names that the provider does not support, as text, if `name` is one of them. Such a name
    /// must not be sent: without its zone, it could match another existing name.
    pub fn unsupported_name_reason(&self, name: &DomainName) -> Option<String> {
        if self.zones.is_empty() || name.longest_zone(&self.zones).is_some() {
            return None;
        }
        Some(format!("hostnames outside {}", self.zones.iter().join(", ")))
    }

    /// Why a name gets no update of its own, if it always has the addresses of a name above it.
    pub(super) fn subdomain_fault(&self, name: &DomainName) -> Option<Fault> {
        if !self.stored.subdomains_follow {
            return None;
        }
        let zone = name.longest_zone(&self.zones)?;
        let (_, label) = name.relative_to(zone)?.rsplit_once('.')?;

        let fault = Fault::invalid(format!(
            "subdomains of {label}.{zone} get its IP address automatically"
        ));
        Some(fault.with_hint(format!("use only {label}.{zone}, and leave out {name}")))
    }

    /// Whether a record must contain its zone, because calls contain the zone or a name relative to
    /// it.
    pub fn needs_zone(&self) -> bool {
        self.zones.is_empty() && self.variants.iter().any(RequestVariant::contains_zones)
    }
}
