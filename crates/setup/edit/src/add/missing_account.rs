//! Explains why no account can update a name, and guesses what the user needs.

use crate::draft::ConfigDraft;
use crate::{EditError, lookup};
use dynflare_core::name::DomainName;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::text::suggest::{nearest, quoted_alternatives};
use dynflare_provider::name_servers::suitable_adapter;
use dynflare_provider::registry::ProviderInfo;
use std::collections::BTreeSet;

/// A name that no account can update.
pub struct MissingAccount {
    /// The first name without an account.
    pub name: DomainName,
    /// All names without an account, starting with this one.
    pub names: Vec<DomainName>,
    /// The provider that the user has named.
    pub provider: Option<&'static ProviderInfo>,
    /// The accounts that were tried, with their errors. The new one is the last.
    pub refusals: Vec<AccountRefusal>,
    /// Whether the new account works for other names. A task only adds one account, so different
    /// credentials would just fail for those names.
    pub needs_own_account: bool,
}

/// Why an account cannot update a name.
#[derive(Clone)]
pub struct AccountRefusal {
    /// The name of the account.
    pub account: String,
    /// The error of the provider or the configuration.
    pub error: EditError,
    /// Whether the account works, and only lacks the zone. That is normal for a further domain.
    pub lacks_zone: bool,
}

impl MissingAccount {
    /// Why a further account is necessary, if there are others. It is normal that they lack the
    /// zone.
    pub fn explanation(&self) -> Vec<String> {
        let problems = self.refusals.iter().filter(|refusal| !refusal.lacks_zone);
        problems
            .map(|refusal| refusal.error.text(ProblemLevel::Note))
            .chain(self.zone_note())
            .collect()
    }

    /// The sentence about the accounts that only lack the zone, if there are any.
    pub fn zone_note(&self) -> Option<String> {
        let refusals = self.refusals.iter().filter(|refusal| refusal.lacks_zone);
        let accounts = quoted_alternatives(refusals.map(|refusal| refusal.account.as_str()));
        if accounts.is_empty() {
            return None;
        }

        Some(format!(
            "{} is not in the account {accounts}, so it needs another account.",
            self.name
        ))
    }

    /// Whether the last account that was tried does not work at all.
    pub fn has_rejected_credentials(&self) -> bool {
        self.refusals
            .last()
            .is_some_and(|last| !last.lacks_zone && matches!(last.error, EditError::Denied(_)))
    }

    /// The error of the last account that was tried.
    pub fn error(&self) -> EditError {
        let name = &self.name;
        let error = match self.refusals.last() {
            Some(refusal) if !self.needs_own_account => return refusal.error.clone(),
            Some(refusal) => refusal.error.clone(),
            None => {
                EditError::usage(&format!("cannot add {name}"), "no account can update it", None)
            }
        };

        let advice = Hint::from(format!(
            "if {name} needs other credentials, leave it out now, and add it separately afterwards"
        ));
        error.change_last_problem(|problem| {
            let of_provider = problem.explanation.hint.take().unwrap_or_default();
            // No token of the tried provider can help with a name such as `home.duckdns.org`.
            let has_fixed_provider = lookup::domain_owner(name).is_some();
            problem.explanation.hint =
                Some(if has_fixed_provider { advice } else { advice.and(of_provider) });
        })
    }
}

/// The provider of the first name, according to its domain or its name servers. The adapter suits
/// all names.
pub async fn suggest_provider(
    draft: &ConfigDraft,
    names: &[DomainName],
) -> Option<&'static ProviderInfo> {
    let first = names.first()?;
    if let Some(owner) = lookup::domain_owner(first) {
        return Some(owner);
    }

    let settings = draft.settings_without_secrets().ok()?;
    let (zone, operator) = lookup::public_zone(&settings, first).await?;
    Some(suitable_adapter(operator?, names, &zone))
}

/// The name in a domain of the configuration that the user may have meant.
pub fn similar_name(draft: &ConfigDraft, name: &DomainName) -> Option<String> {
    let settings = draft.settings_without_secrets().ok()?;
    let known: BTreeSet<DomainName> =
        settings.all_records().map(|record| lookup::likely_domain(record.name())).collect();

    let domain = lookup::likely_domain(name);
    if known.contains(&domain) {
        return None;
    }

    // The same domain with another ending is more likely to be a further one.
    let candidates = known.iter().filter(|other| {
        other.parent() == domain.parent()
            && other.as_str().len().abs_diff(domain.as_str().len()) <= 1
    });
    let similar = nearest(domain.as_str(), candidates.map(DomainName::as_str))?;
    Some(format!("{}{similar}", name.as_str().strip_suffix(domain.as_str())?))
}
