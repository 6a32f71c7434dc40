//! What a provider accepts in the configuration of its records and accounts.

use super::cloudflare;
use super::registry::ProviderInfo;

impl ProviderInfo {
    /// Whether a record can contain the provider's identifier of its zone.
    pub fn supports_zone_id(&self) -> bool {
        self.id == cloudflare::INFO.id
    }

    /// Checks a TTL in seconds. The error describes the values that the provider accepts.
    pub fn check_ttl(&self, ttl: u32) -> Result<(), String> {
        if self.id == cloudflare::INFO.id {
            let is_valid = ttl == 1 || (30..=86_400).contains(&ttl);
            return if is_valid { Ok(()) } else { Err("1 (automatic) or 30 to 86400 seconds".to_owned()) };
        }
        if ttl < self.min_ttl && !self.has_variable_min_ttl() {
            return Err(format!("{} seconds or more", self.min_ttl));
        }
        Ok(())
    }

    /// Whether it writes DNS records. The other services of Cloudflare have lists, pools, locations and groups.
    pub fn has_dns_records(&self) -> bool {
        !self.id.starts_with("cloudflare-")
    }

    /// Whether it is the API server of a Kubernetes cluster, so that a pod can use its own service account.
    pub fn is_kubernetes_api(&self) -> bool {
        self.id == "externaldns"
    }
}
