//! Chooses the account of records that do not name one: the only account with credentials.

use crate::keys::reader::ConfigReader;
use crate::records::provider_support::requires_zone;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::Diagnostic;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_net::text::suggest;
use dynflare_provider::registry::{self, AccountField, ProviderInfo};
use dynflare_provider::update_url;
use itertools::Itertools;
use std::collections::BTreeSet;

impl ConfigReader<'_> {
    /// Completes records that are only a name: with the account, and with the default types of
    /// its provider.
    ///
    /// Without a suitable account, their `account` stays empty. This is an error if
    /// `is_account_required`.
    pub(super) fn complete_names(
        &mut self,
        records: &mut Vec<RecordSettings>,
        is_account_required: bool,
    ) {
        let without_account =
            |record: &&mut RecordSettings| record.is_name_only() && record.account.is_empty();
        if let Some(first) = records.iter_mut().find(without_account) {
            match self.default_account(first) {
                Ok(account) => {
                    for record in records.iter_mut().filter(without_account) {
                        record.account.clone_from(&account);
                    }
                }
                // Misplaced credentials are reported elsewhere.
                Err(error) if is_account_required && !self.layers.has_misplaced_credentials => {
                    self.add(error);
                }
                Err(_) => {}
            }
        }

        records.retain_mut(|record| {
            let Some(info) = self.layers.provider(&record.account) else { return true };
            if !record.is_name_only() {
                return true;
            }
            if info.families().count() == 1 {
                record.family_requirement = FamilyRequirement::Required;
            }
            info.is_default_type(record.key().rtype)
        });
    }

    /// The accounts that may be meant for a record without one.
    fn candidate_accounts(&self, record: &RecordSettings) -> Vec<&str> {
        let is_in_file = record.location.file().is_some();
        let mut names: BTreeSet<&str> = self.layers.providers.keys().map(String::as_str).collect();
        // A file with accounts must mean the same everywhere, whichever variables other programs
        // need. So must the variables of another client.
        if names.is_empty() || !is_in_file && self.layers.replaced_client.is_none() {
            let from_variables = self.accounts_from_variables();
            // Credentials next to a name on the command line are meant for it, whichever accounts
            // the file has.
            if names.len() > 1 && !from_variables.is_empty() {
                names.clear();
            }
            names.extend(from_variables);
        }

        // Some services, such as Cloudflare's lists, have the same variables as their provider's
        // DNS.
        let finds_zones =
            |name: &&str| self.layers.provider(name).is_some_and(|info| !requires_zone(info));
        let suitable = names.iter().copied().filter(finds_zones).collect_vec();
        if suitable.is_empty() { names.into_iter().collect() } else { suitable }
    }

    /// The only account that can update this record.
    fn default_account(&self, record: &RecordSettings) -> Result<String, Diagnostic> {
        let name = match record.example_domain() {
            Some(domain) => domain.to_string(),
            None => record.text.split('?').next().unwrap_or_default().trim().to_owned(),
        };

        match self.candidate_accounts(record).as_slice() {
            [account] => Ok((*account).to_owned()),
            [] => {
                let message =
                    format!("cannot update {name} without the credentials of its DNS provider");
                let hint = "for Cloudflare, set CLOUDFLARE_API_TOKEN; `dynflare providers` lists \
                            all others";
                Err(Diagnostic::without_location(message).with_hint(hint))
            }
            accounts => Err(self.several_accounts_error(record, &name, accounts)),
        }
    }

    /// The error if a record must name one of these accounts. `name` is what the user has written.
    fn several_accounts_error(
        &self,
        record: &RecordSettings,
        name: &str,
        accounts: &[&str],
    ) -> Diagnostic {
        let supports_name = |account: &&str| {
            self.layers.provider(account).is_none_or(|info| {
                update_url::unsupported_name_reason(info.id, record.name()).is_none()
            })
        };
        let owns_domain = |account: &&str| {
            let zones = self.layers.provider(account).map(ProviderInfo::own_zones);
            zones.is_some_and(|zones| record.name().longest_zone(&zones).is_some())
        };
        let mut suitable = accounts.iter().copied().filter(supports_name).collect_vec();
        if suitable.iter().any(owns_domain) {
            suitable.retain(owns_domain);
        }

        let list = |accounts: &[&str]| {
            let described = accounts.iter().map(|account| self.describe_account(account));
            suggest::list(&described.collect_vec(), "and")
        };
        let message = match suitable.len() {
            0 => format!("none of the accounts can update {name}: {}", list(accounts)),
            1 => format!(
                "you must choose the account for {name}, because there are several: {}",
                list(accounts)
            ),
            _ => format!("several accounts can update {name}: {}", list(&suitable)),
        };

        let records = suitable.iter().map(|account| format!("{account}:{name}")).collect_vec();
        let hint = if records.is_empty() {
            "add an account at the provider of its domain; `dynflare providers` lists them".into()
        } else {
            format!(
                "write the account in front of the hostname: {}",
                suggest::quoted_alternatives(records.iter().map(String::as_str))
            )
        };
        Diagnostic::error(message, &record.location).with_hint(hint)
    }

    /// The quoted name of an account, with the name of its provider. Several services of a provider
    /// may have the same credentials.
    fn describe_account(&self, account: &str) -> String {
        let provider = self.layers.provider(account);
        let says_nothing_new = |name: &str| {
            let letters =
                name.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase());
            letters.eq(account.chars())
        };
        match provider.filter(|info| !says_nothing_new(info.name)) {
            Some(info) => format!("`{account}` ({})", info.name),
            None => format!("`{account}`"),
        }
    }

    /// The built-in accounts whose credentials are in variables or arguments.
    pub(super) fn accounts_from_variables(&self) -> Vec<&'static str> {
        let is_complete = |info: &&ProviderInfo| {
            let is_set =
                |field: &AccountField| self.environment.has_credential(&field.variables(info.id));
            AccountField::is_complete_account(info.fields, is_set)
        };

        let names = self.environment.values.keys().map(String::as_str).collect_vec();
        let candidates = registry::with_variables(&names);
        let complete = candidates.into_iter().filter(is_complete).map(|info| info.id);
        self.layers.credentials.keys().copied().chain(complete).collect()
    }
}
