//! Judges whether the resolver can find the configured names. The zone's own servers do not show
//! that, because they also answer after the DNSSEC signatures have expired.

use crate::findings::{Finding, FindingSubject};
use dynflare_core::name::DomainName;

/// The finding about the names for which a working resolver returns SERVFAIL. `zone_owner` is the
/// provider whose own domain has all these names.
pub fn judge(failing_names: &[DomainName], zone_owner: Option<&str>) -> Option<Finding> {
    let names = match failing_names {
        [] => return None,
        [name] => name.to_string(),
        [first, others @ ..] => format!("{first} and {} more", others.len()),
    };

    let message = format!(
        "this machine's DNS resolver returns SERVFAIL for {names}, but works for other domains"
    );
    let hint = match zone_owner {
        Some(provider) => format!("wait until {provider} has repaired its name servers"),
        None => {
            "if your DNS provider reports no outage, check the domain's DNSSEC signatures there, \
                 and its DS and NS records at your registrar"
                .to_owned()
        }
    };
    let hint = format!("{hint}; visitors probably get no IP address either");
    Some(Finding::warning(FindingSubject::Record, message).hint(hint))
}
