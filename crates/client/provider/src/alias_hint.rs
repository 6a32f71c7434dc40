//! The advice for a name that cannot get an address, because it is an alias (CNAME).

use dynflare_core::name::DomainName;

/// The hint if Dynflare is known to update the target.
pub fn for_configured(target: &DomainName) -> String {
    format!(
        "remove this hostname from your configuration, because it already gets the IP address of \
         {target}"
    )
}

/// The hint if the target may be updated by any configuration. `None` if it is not a name.
pub fn for_target(target: &str) -> Option<String> {
    let target = DomainName::parse(target).ok()?;
    Some(format!(
        "the alias already gets the IP address of {target}; if you want that, leave the alias out \
         of your configuration; otherwise, delete the alias"
    ))
}
