//! Warnings about a credential that still works, but may not work for the next change. `doctor`,
//! the tasks and the daemon use these.

use crate::words::{format_rounded_duration, join_some};
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_net::time::http_date;
use dynflare_provider::permissions::{CredentialPermissions, CredentialValidity};
use std::collections::BTreeSet;
use std::time::Duration;

/// The time before the expiry at which a warning begins: two weeks.
const EXPIRY_WARNING: Duration = Duration::from_hours(14 * 24);

/// A problem of a credential.
#[derive(Debug)]
pub struct CredentialWarning {
    /// What was found, in one line.
    pub cause: String,
    /// What the user can do. It stays the same as long as the problem does.
    pub hint: String,
}

/// The warning about a credential that expires soon.
pub fn expiry_warning(
    permissions: &CredentialPermissions,
    now: Timestamp,
) -> Option<CredentialWarning> {
    let Ok(CredentialValidity::Valid { until: Some(until), .. }) = permissions.validity else {
        return None;
    };
    let remaining = until.checked_since(now).filter(|remaining| *remaining < EXPIRY_WARNING)?;

    let end = http_date::format_utc_minutes(until);
    Some(CredentialWarning {
        cause: format!(
            "the {} expires in {}, on {end}",
            permissions.noun,
            format_rounded_duration(remaining)
        ),
        hint: renewal_hint(permissions.page_url),
    })
}

/// When the warning about the expiry begins. `None` if the credential does not expire.
pub fn expiry_warning_start(permissions: &CredentialPermissions) -> Option<Timestamp> {
    let Ok(CredentialValidity::Valid { until, .. }) = permissions.validity else { return None };
    Some(until?.minus(EXPIRY_WARNING))
}

/// What to do about a credential that expires. `page` is where the user edits it.
pub fn renewal_hint(page: &str) -> String {
    format!("extend it, or create a new one ({page})")
}

/// The warning about a credential that can only read some of these zones.
pub fn read_only_warning(
    permissions: &CredentialPermissions,
    zones: &BTreeSet<DomainName>,
) -> Option<CredentialWarning> {
    let visible = permissions.zones.iter().flatten();
    let read_only =
        visible.filter(|zone| zones.contains(&zone.name) && zone.can_write == Some(false));
    let read_only: Vec<&DomainName> = read_only.map(|zone| &zone.name).collect();
    if read_only.is_empty() {
        return None;
    }

    let zones = join_some(&read_only);
    Some(CredentialWarning {
        cause: format!("the {} can read {zones}, but not edit DNS records there", permissions.noun),
        hint: format!("add the permission Zone.DNS:Edit for {zones} ({})", permissions.page_url),
    })
}
