//! Lists and adds the accounts of a draft.

use crate::EditError;
use crate::config_keys::names_account;
use crate::draft::ConfigDraft;
use crate::file_edit::FileEdit;
use crate::lookup;
use crate::prepared::PreparedEdit;
use dynflare_cli_common::output_file::unused_name;
use dynflare_config::secret_from_variables;
use dynflare_provider::registry::{FieldLines, ProviderInfo};
use std::collections::{BTreeMap, BTreeSet};

/// The credentials that the user has entered for a provider.
#[derive(Clone)]
pub struct NewAccount {
    /// The provider.
    pub info: &'static ProviderInfo,
    /// The values, by the keys of the provider's fields.
    pub values: BTreeMap<String, String>,
}

/// The variables that set the fields of the account that has the name of this provider.
pub(super) fn variables(info: &ProviderInfo) -> Vec<String> {
    let of_fields =
        info.setup_fields().iter().chain(info.fields).flat_map(|field| field.variables(info.id));
    info.variables().into_iter().map(|(name, _)| name).chain(of_fields).collect()
}

/// The accounts with their providers: those with a table, and those from variables.
pub fn all(draft: &ConfigDraft) -> Result<BTreeMap<String, &'static ProviderInfo>, EditError> {
    let settings = draft.settings_without_secrets()?;
    let used = settings.all_records().map(|record| record.account.as_str());
    let unused = settings.unused_accounts.iter().map(|account| account.value.as_str());

    let mut names: BTreeSet<&str> = used.chain(unused).collect();
    names.extend(draft.file.keys(&["providers"]));
    if let Some(discovery) = &settings.discovery {
        names.extend(discovery.account_names());
    }

    Ok(names
        .into_iter()
        .filter_map(|name| Some((name.to_owned(), draft.provider_of(name)?)))
        .collect())
}

/// Whether two accounts are at the same provider and server, so that a name can be the same record
/// in both.
pub(super) fn may_share_records(draft: &ConfigDraft, first: &str, second: &str) -> bool {
    let server = |account| ["base_url", "server"].map(|key| draft.account_setting(account, key));

    match [first, second].map(|account| draft.provider_of(account)) {
        // The two APIs of a provider have different addresses.
        [Some(one), Some(other)] if one.id != other.id => main_id(one) == main_id(other),
        [Some(_), Some(_)] | [None, None] => server(first) == server(second),
        [Some(_), None] | [None, Some(_)] => false,
    }
}

/// The ID without the ending that marks a provider's second API for the same zones.
fn main_id(info: &ProviderInfo) -> &'static str {
    let endings = ["-admin", "-dynamic", "-dyndns", "-dynhost"];
    endings.iter().find_map(|ending| info.id.strip_suffix(ending)).unwrap_or(info.id)
}

/// The other accounts whose table has the same text for this secret.
pub(super) fn with_same_secret(draft: &ConfigDraft, account: &str, key: &str) -> Vec<String> {
    let secret = |account| draft.account_setting(account, key);
    let Some(own) = secret(account) else { return Vec::new() };

    let accounts = draft.file.keys(&["providers"]).into_iter();
    accounts
        .filter(|other| *other != account && secret(other) == Some(own))
        .map(str::to_owned)
        .collect()
}

/// Whether a saved account has the credentials that the user has entered.
pub(super) fn has_credentials(draft: &ConfigDraft, account: &str, entered: &NewAccount) -> bool {
    if draft.provider_of(account).is_none_or(|info| info.id != entered.info.id) {
        return false;
    }
    let Ok((_, settings)) = lookup::open(draft, account) else { return false };
    let Some(saved) = settings.accounts.get(account) else { return false };

    let fields = saved.fields();
    entered.values.iter().all(|(key, value)| {
        fields.iter().any(|(field, saved, _)| field == key && saved.expose() == value)
            || draft.account_setting(account, key) == Some(value)
    })
}

/// Lets the names without an account keep theirs if there is a further one.
pub fn name_default_account(edit: &mut PreparedEdit) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let unnamed = settings.all_records().find(|record| !names_account(&record.text));

    let accounts = all(&edit.draft)?;
    let default_account = match unnamed {
        Some(record) => Some(record.account.clone()),
        // The domains of `[discovery]` can only lack an account if there is just one.
        None if accounts.len() == 1 => accounts.into_keys().next(),
        None => None,
    };

    match default_account {
        Some(account) if !account.is_empty() => edit.apply(&FileEdit::NameAccount(account)),
        _ => Ok(()),
    }
}

/// Adds an account, and returns its name.
pub fn add(
    edit: &mut PreparedEdit,
    account: &NewAccount,
    base_url: Option<&str>,
) -> Result<String, EditError> {
    let existing = all(&edit.draft)?;
    // Variables would replace some of the new values, so a secret in them could reach another
    // server.
    let (names, environment) = (variables(account.info), &edit.draft.environment);
    let is_reserved =
        secret_from_variables(&names, "the value", FieldLines::Several, environment).is_some();
    let name = unused_name(account.info.id, |name| {
        let is_taken = existing.contains_key(name) || (is_reserved && name == account.info.id);
        !is_taken
    });

    name_default_account(edit)?;
    edit.apply(&FileEdit::SetAccount {
        name: name.clone(),
        info: account.info,
        values: account.values.clone(),
        references: BTreeMap::new(),
    })?;
    if let Some(base_url) = base_url {
        edit.draft.file.set(&["providers", &name, "base_url"], base_url);
    }

    edit.new_credentials = Some(name.clone());
    Ok(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file_edit::tests::draft;

    #[test]
    fn the_two_apis_of_a_provider_share_their_records() {
        let may_share = |first, second| may_share_records(&draft(""), first, second);

        assert!(may_share("desec", "desec-dyndns"));
        assert!(may_share("namecheap-dynamic", "namecheap"));
        assert!(may_share("ovh", "ovh-dynhost"));
        assert!(!may_share("desec-dyndns", "dynu-dyndns"));
        assert!(!may_share("ionos", "ionos-cloud"));
    }

    #[test]
    fn finds_the_accounts_that_have_the_same_token() {
        let draft = draft(
            "[providers]\na.token = 'file:one'\nb.token = 'file:one'\nc.token = 'file:two'\n",
        );

        assert_eq!(with_same_secret(&draft, "a", "token"), ["b"]);
        assert_eq!(with_same_secret(&draft, "a", "password"), [""; 0]);
    }
}
