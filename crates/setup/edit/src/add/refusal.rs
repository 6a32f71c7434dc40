//! Why a [decision](crate::add::decision) refuses the whole command, and the wording of that.

use crate::EditError;
use crate::add::aliases::RefusedAlias;
use crate::entries::list_names;
use dynflare_command::exit::Exit;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::RevealedAddress;
use dynflare_messages::problem::Problem;
use dynflare_report::revealed_address::{OptionPlace, explain_refusal};
use std::collections::BTreeMap;

/// The reason.
#[derive(Debug)]
pub(super) enum AddRefusal {
    Alias(RefusedAlias),
    /// These hostnames would make a hidden address public, and the user has not agreed.
    RevealsAddress(BTreeMap<RevealedAddress, Vec<DomainName>>),
    /// That is unknown, because the listing of the hostname's zone has failed.
    UnreadZone {
        name: DomainName,
        zone: DomainName,
        cause: String,
    },
    /// That is unknown, because only the IPv6 address of this hostname was found.
    UnknownIpv4(DomainName),
}

impl From<AddRefusal> for EditError {
    fn from(refusal: AddRefusal) -> Self {
        match refusal {
            AddRefusal::Alias(alias) => alias.into(),
            AddRefusal::RevealsAddress(groups) => {
                let problems = groups.iter().map(|(revealed, names)| reveals(revealed, names));
                Self::Failed(problems.collect(), Exit::Failed)
            }
            AddRefusal::UnreadZone { name, zone, cause } => {
                may_reveal(&name, &format!("the hostnames of {zone} cannot be listed: {cause}"))
            }
            AddRefusal::UnknownIpv4(name) => may_reveal(&name, "your IPv4 address was not found"),
        }
    }
}

fn reveals(revealed: &RevealedAddress, names: &[DomainName]) -> Problem {
    let explanation = Box::new(explain_refusal(revealed, OptionPlace::Entry));
    Problem { explanation, ..Problem::error(format!("cannot add {}", list_names(names))) }
}

fn may_reveal(name: &DomainName, reason: &str) -> EditError {
    let problem = Problem::error(format!("cannot add {name}"))
        .with_cause(format!(
            "it may reveal an IP address that Cloudflare's proxy hides, and {reason}"
        ))
        .with_hint("try again, or give the hostname the option `proxied=true` or `proxied=false`");
    EditError::Failed(vec![problem], Exit::TemporaryFailure)
}
