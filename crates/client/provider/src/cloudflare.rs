//! Cloudflare: manages the DNS records of an account with the API at
//! <https://developers.cloudflare.com/api/>.
//!
//! The adapter contains an HTTP client and a cache of the zones. [`zones`] finds zones, [`records`]
//! reads records, and [`apply`] writes them. [`errors`] interprets error responses, and [`json`]
//! defines the JSON format.
//!
//! Properties of the API:
//! * PATCH keeps omitted fields and PUT resets them, so only PATCH is used. The published schema
//!   requires name, type and TTL in a PATCH. The live API has not enforced that since 2025, but the
//!   adapter can send the whole record if necessary.
//! * A batch is a transaction. If it fails, nothing is changed, and the response only contains the
//!   first error.
//! * A TTL of 1 means automatic. Proxied records always have it.
//! * A token with a client IP filter stops working when the address changes. This error has its own
//!   message.

mod apply;
mod client;
mod content;
mod errors;
mod json;
mod misplaced;
mod records;
mod settings;
mod single_flight;
mod token_verification;
mod zones;

pub use settings::{CloudflareCredential, CloudflareSettings, DEFAULT_BASE, is_global_key};

use crate::info::{
    ALL_TYPES, AccountField, AdapterKind, AttributeKind, ProviderCapabilities, ProviderInfo,
    ProviderTestEvidence,
};
use crate::{ProviderZone, RecordAdapter, RecordFilter, RequestBudgets};
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::Record;
use dynflare_net::BoxFuture;
use dynflare_net::Network;
use std::future::ready;

/// The provider's row in the registry.
pub const INFO: ProviderInfo = ProviderInfo {
    id: "cloudflare",
    name: "Cloudflare",
    source_operator: Some("cloudflare"),
    adapter: AdapterKind::Records,
    types: ALL_TYPES,
    attributes: &[
        AttributeKind::Comment,
        AttributeKind::Proxied,
        AttributeKind::Tags,
        AttributeKind::Ttl,
    ],
    min_ttl: 60,
    ttl_check: Some(check_ttl),
    supports_zone_id: true,
    capabilities: ProviderCapabilities {
        zone_listing: true,
        permanent_records: true,
        cloudflare_dns: true,
        ..ProviderCapabilities::USUAL
    },
    docs: "https://developers.cloudflare.com/api/resources/dns/subresources/records/",
    // The link selects the required permissions in advance. It must also name zones, which the user
    // can then narrow:
    // <https://developers.cloudflare.com/fundamentals/api/how-to/account-owned-token-template/>.
    credential_page: Some(
        "https://dash.cloudflare.com/profile/api-tokens?permissionGroupKeys=%5B%7B%22key%22%3A%22dns%22%2C%22type%22%3A%22edit%22%7D%2C%7B%22key%22%3A%22zone%22%2C%22type%22%3A%22read%22%7D%5D&accountId=%2A&zoneId=all&name=dynflare",
    ),
    env: &[
        (
            "CLOUDFLARE_API_TOKEN",
            "an API token with Zone.DNS:Edit (and Zone.Zone:Read, unless `zone_id` is set)",
        ),
        (
            "CLOUDFLARE_EMAIL",
            "the e-mail address of the user whose global API key is in CLOUDFLARE_API_KEY",
        ),
        (
            "CLOUDFLARE_API_KEY",
            "the global API key. If CLOUDFLARE_EMAIL is not set, this is treated as an API token.",
        ),
        (
            "CLOUDFLARE_API_SECRET",
            "the global API key, for setups that put their e-mail address into CLOUDFLARE_API_KEY",
        ),
    ],
    setup_fields: Some(SETUP_FIELDS),
    evidence: ProviderTestEvidence::Schema("OpenAPI, and exchanges recorded in 2025"),
    ..ProviderInfo::DEFAULT
};

/// The field that interactive setup asks for: a token, because its permissions can be limited,
/// unlike those of a global API key.
const SETUP_FIELDS: &[AccountField] = &[AccountField::secret(
    "token",
    "an API token with Zone.DNS:Edit and Zone.Zone:Read; limit it to your domain",
)
.also_from_env(&["CLOUDFLARE_API_TOKEN", "CF_API_TOKEN"])];

fn check_ttl(ttl: u32) -> Result<(), String> {
    let is_valid = ttl == 1 || (30..=86_400).contains(&ttl);
    if is_valid { Ok(()) } else { Err("1 (automatic) or 30 to 86400 seconds".to_owned()) }
}

/// An account at Cloudflare. All records of the account should share one, because it keeps the
/// connection and the zone cache.
pub struct Cloudflare {
    api: client::CloudflareClient,
    zones: zones::CloudflareZoneCache,
}

impl Cloudflare {
    /// Creates an account. Nothing is sent until the first call. The request budgets are shared,
    /// because the limits apply to all requests with the same credential.
    pub fn new(settings: CloudflareSettings, network: &Network, budgets: &RequestBudgets) -> Self {
        Self {
            api: client::CloudflareClient::new(settings, network, budgets),
            zones: zones::CloudflareZoneCache::default(),
        }
    }

    /// Clears the zone cache after an error that may come from an outdated zone ID.
    fn forget_if_stale(&self, fault: &Fault) {
        if matches!(fault.class, FaultClass::NoSuchZone | FaultClass::Denied) {
            self.zones.clear();
        }
    }
}

#[async_trait]
impl RecordAdapter for Cloudflare {
    fn info(&self) -> &'static ProviderInfo {
        &INFO
    }

    fn permissions(&self) -> Option<BoxFuture<'_, crate::CredentialPermissions>> {
        Some(Box::pin(token_verification::fetch_permissions(&self.api)))
    }

    fn permissions_in_known_zones(&self) -> Option<BoxFuture<'_, crate::CredentialPermissions>> {
        Some(Box::pin(token_verification::verify_with_zones(
            &self.api,
            ready(Ok(self.zones.listed())),
        )))
    }

    async fn preconnect(&self) {
        self.api.preconnect().await;
    }

    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        match zone {
            Some(zone) => self.zones.exact(&self.api, zone).await,
            None => self.zones.longest(&self.api, name).await,
        }
    }

    fn expect_zone_lookups(&self, count: usize) {
        self.zones.expect_lookups(count);
    }

    fn list_zones(&self) -> Option<BoxFuture<'_, Result<Vec<ProviderZone>, Fault>>> {
        Some(Box::pin(self.zones.every(&self.api)))
    }

    async fn list_records(
        &self,
        zone: &ProviderZone,
        scope: RecordFilter<'_>,
    ) -> Result<Vec<Record>, Fault> {
        records::fetch_records(&self.api, zone, scope)
            .await
            .inspect_err(|fault| self.forget_if_stale(fault))
    }

    async fn apply(&self, zone: &ProviderZone, changes: &[RecordChange]) -> Vec<Result<(), Fault>> {
        let outcomes = apply::apply(self, zone, changes).await;
        for fault in outcomes.iter().filter_map(|outcome| outcome.as_ref().err()) {
            self.forget_if_stale(fault);
        }
        outcomes
    }
}
