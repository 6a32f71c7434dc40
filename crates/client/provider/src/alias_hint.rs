//! The advice for a name that cannot get an address, because it is an alias (CNAME).

use dynflare_core::name::DomainName;

/// A domain that is registered at Cloudflare can have an alias of this name at its apex.
const CLOUDFLARE_PARKING_PAGE: &str = "default-page.registrar.cloudflare.com";

/// The hint if the target is a parking page whose alias cannot be deleted like other records.
pub fn for_locked_parking_page(target: &DomainName) -> Option<&'static str> {
    (target.as_str() == CLOUDFLARE_PARKING_PAGE).then_some(
        "turn off the parking page in the settings of the domain's registration at Cloudflare, \
         which removes this alias",
    )
}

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
    if let Some(hint) = for_locked_parking_page(&target) {
        return Some(hint.to_owned());
    }

    Some(format!(
        "the alias already gets the IP address of {target}; if you want that, leave the alias out \
         of your configuration; otherwise, delete the alias"
    ))
}
