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
}

impl From<AddRefusal> for EditError {
    fn from(refusal: AddRefusal) -> Self {
        match refusal {
            AddRefusal::Alias(alias) => alias.into(),
            AddRefusal::RevealsAddress(groups) => {
                let problems = groups.iter().map(|(revealed, names)| reveals(revealed, names));
                Self::Failed(problems.collect(), Exit::Failed)
            }
        }
    }
}

fn reveals(revealed: &RevealedAddress, names: &[DomainName]) -> Problem {
    let explanation = Box::new(explain_refusal(revealed, OptionPlace::Entry));
    Problem { explanation, ..Problem::error(format!("cannot add {}", list_names(names))) }
}
