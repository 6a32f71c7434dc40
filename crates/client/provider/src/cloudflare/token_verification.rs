//! Reads the permissions of a credential: from the endpoints that verify tokens, and from the list
//! of zones.
//!
//! User tokens are verified at `/user/tokens/verify` and account tokens at
//! `/accounts/{id}/tokens/verify`. Each endpoint returns 401 for the other kind. In every recorded
//! exchange, the `permissions` of a zone match the token, although the schema calls this field
//! legacy. So it is only used for warnings.
//! <https://developers.cloudflare.com/api/resources/user/subresources/tokens/methods/verify/>,
//! <https://developers.cloudflare.com/api/resources/accounts/subresources/tokens/methods/verify/>

use crate::cloudflare::client::CloudflareClient;
use crate::cloudflare::json::CloudflareZone;
use crate::cloudflare::records::segment;
use crate::cloudflare::settings::CloudflareCredential;
use crate::cloudflare::zones::all_zones;
use crate::permissions::{
    CredentialPermissions, CredentialValidity, PermissionScope, ZonePermissions,
};
use crate::rest::parse_name;
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use serde::Deserialize;
use std::collections::BTreeSet;

/// The maximum number of accounts in which a token is verified.
const MAX_ACCOUNTS: usize = 3;

#[derive(Deserialize)]
struct VerifiedToken {
    #[serde(default)]
    status: String,
    not_before: Option<String>,
    expires_on: Option<String>,
}

/// Reads the permissions of the credential.
pub(super) async fn fetch_permissions(api: &CloudflareClient) -> CredentialPermissions {
    verify_with_zones(api, api.list(&all_zones())).await
}

/// The same for these zones.
pub(super) async fn verify_with_zones(
    api: &CloudflareClient,
    zones: impl Future<Output = Result<Vec<CloudflareZone>, Fault>>,
) -> CredentialPermissions {
    let (zones, validity, scope) = match &api.credential {
        CloudflareCredential::Token(_) => {
            let (zones, verified) =
                tokio::join!(zones, verify(api, "/user/tokens/verify".to_owned()));
            let validity = match verified {
                Ok(validity) => Ok(validity),
                Err(failure) => verify_account_token(api, &zones, failure).await,
            };
            (zones, validity, PermissionScope::Limited)
        }
        CloudflareCredential::GlobalKey { .. } => {
            let zones = zones.await;
            let validity = match &zones {
                Ok(_) => Ok(CredentialValidity::Unknown),
                Err(fault) => Err(fault.clone()),
            };
            (zones, validity, PermissionScope::WholeUser)
        }
    };
    CredentialPermissions {
        noun: api.credential.noun(),
        scope,
        validity,
        zones: zones.map(|zones| zones.into_iter().filter_map(zone_permissions).collect()),
        page_url: api.credential.token_page(),
    }
}

/// Verifies an account token, after its verification as a user token failed. A token that can list
/// zones is valid even if no endpoint confirms it.
async fn verify_account_token(
    api: &CloudflareClient,
    zones: &Result<Vec<CloudflareZone>, Fault>,
    failure: Fault,
) -> Result<CredentialValidity, Fault> {
    // Both requests fail for the same reason, and the fault of the zone list describes it better.
    let zones = zones.as_ref().map_err(Clone::clone)?;
    if failure.class.policy().is_temporary() {
        return Err(failure);
    }

    let accounts =
        zones.iter().filter_map(|zone| zone.account.as_ref()).map(|account| account.id.as_str());
    let accounts: BTreeSet<&str> = accounts.filter(|id| !id.is_empty()).collect();
    for account in accounts.into_iter().take(MAX_ACCOUNTS) {
        let path = format!("/accounts/{}/tokens/verify", segment(account));
        if let Ok(validity) = verify(api, path).await {
            return Ok(validity);
        }
    }
    Ok(CredentialValidity::Unknown)
}

async fn verify(api: &CloudflareClient, path: String) -> Result<CredentialValidity, Fault> {
    let token: Option<VerifiedToken> = api.read(path).await?;
    let Some(token) = token else { return Ok(CredentialValidity::Unknown) };

    let unix_time = |text: Option<String>| {
        let seconds = text?.parse::<jiff::Timestamp>().ok()?.as_second();
        u64::try_from(seconds).ok().map(Timestamp::from_secs)
    };
    Ok(match token.status.as_str() {
        "active" => CredentialValidity::Valid {
            from: unix_time(token.not_before),
            until: unix_time(token.expires_on),
        },
        "disabled" => CredentialValidity::Disabled,
        "expired" => CredentialValidity::Expired,
        _ => CredentialValidity::Unknown,
    })
}

fn zone_permissions(zone: CloudflareZone) -> Option<ZonePermissions> {
    let name = parse_name(&zone.name)?;

    let permissions = zone.permissions.unwrap_or_default();
    let may_edit = permissions.iter().any(|permission| permission == "#dns_records:edit");
    let can_write = if permissions.is_empty() { None } else { Some(may_edit) };
    let unneeded = permissions.into_iter().filter(|permission| !is_needed(permission)).collect();

    // https://developers.cloudflare.com/dns/zone-setups/reference/domain-status/
    let inactive_status = match zone.status.as_str() {
        "active" | "" => None,
        _ => Some(zone.status),
    };
    Some(ZonePermissions { name, inactive_status, can_write, unneeded })
}

fn is_needed(permission: &str) -> bool {
    permission.starts_with("#dns_records:") || permission == "#zone:read"
}
