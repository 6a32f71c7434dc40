//! The order in which accounts are tried for new names. The user is only asked for credentials if
//! no saved ones can work.

use crate::add::aliases::in_dns;
use crate::add::trial::{AccountTrial, TrialKind};
use crate::add::{AddError, AddOptions, MissingAccount, NewEntry, suggest_provider};
use crate::file_edit::{FileEdit, sibling_provider};
use crate::prepared::PreparedEdit;
use crate::{EditError, accounts, lookup};
use dynflare_cli_common::output_file::unused_name;
use dynflare_config::Settings;
use dynflare_core::name::DomainName;
use dynflare_provider::registry::{AdapterKind, ProviderInfo};
use dynflare_provider::update_url::{CredentialReach, credential_reach};
use std::collections::BTreeMap;
use std::iter::successors;

/// Offers the new entries to one account after another.
pub(super) struct AccountSearch<'s> {
    pub(super) options: &'s AddOptions,
    pub(super) accounts: &'s BTreeMap<String, &'static ProviderInfo>,
    /// The settings without the new names.
    pub(super) before: &'s Settings,
    /// The entries that have no account yet.
    pub(super) pending: Vec<NewEntry>,
}

impl<'s> AccountSearch<'s> {
    /// Adds all entries to the draft.
    pub(super) async fn run(mut self, edit: &mut PreparedEdit) -> Result<(), AddError> {
        if self.options.needs_new_account {
            self.try_same_credentials(edit).await?;
        } else {
            self.try_saved_accounts(edit).await?;
        }

        let mut needs_own_account = false;
        if let Some(new) = &self.options.account
            && !self.pending.is_empty()
        {
            let account = accounts::add(edit, new, self.options.base_url.as_deref())?;
            self.try_account(edit, &account, new.info, TrialKind::New, |_| true).await?;
            needs_own_account = edit.named.keys().any(|key| key.account == account);
        }

        Box::pin(in_dns::check_pending(&mut self.pending, edit, self.options)).await?;

        let names = self.pending.iter().map(|entry| entry.name().clone()).collect();
        let Some(NewEntry { record, provider, refusals, .. }) = self.pending.into_iter().next()
        else {
            return Ok(());
        };
        Err(AddError::NoAccount(Box::new(MissingAccount {
            name: record.name().clone(),
            names,
            provider,
            refusals,
            needs_own_account,
        })))
    }

    /// The user may have created the refused name in the meantime, and entered the same token again.
    async fn try_same_credentials(&mut self, edit: &mut PreparedEdit) -> Result<(), EditError> {
        let Some(entered) = &self.options.account else { return Ok(()) };
        for (account, info) in self.accounts {
            if self.options.fits(account, &edit.draft)
                && accounts::has_credentials(&edit.draft, account, entered)
            {
                self.try_account(edit, account, info, TrialKind::Guessed, |_| true).await?;
            }
        }
        Ok(())
    }

    async fn try_saved_accounts(&mut self, edit: &mut PreparedEdit) -> Result<(), EditError> {
        let all = self.accounts.iter().map(|(name, info)| (name.as_str(), *info));
        let saved: Vec<_> = all.filter(|(name, _)| self.options.fits(name, &edit.draft)).collect();

        // The account with the closest name comes first: another one may have an unused copy of the
        // zone.
        let by_domain = self.accounts_by_domain();
        let closest_account = |entry: &NewEntry| {
            with_parents(entry.name()).find_map(|domain| by_domain.get(&domain).copied())
        };
        for &(account, info) in &saved {
            let is_closest = |entry: &NewEntry| closest_account(entry) == Some(account);
            self.try_account(edit, account, info, TrialKind::Saved, is_closest).await?;
        }

        for &(account, info) in &saved {
            self.try_account(edit, account, info, TrialKind::Saved, |_| true).await?;
        }

        if !self.options.has_credentials {
            for &(account, info) in &saved {
                self.try_same_provider(edit, account, info).await?;
                self.try_sibling_adapter(edit, account).await?;
            }
        }
        Ok(())
    }

    /// For each domain, the first account that has a public name in it.
    fn accounts_by_domain(&self) -> BTreeMap<DomainName, &'s str> {
        let mut by_domain = BTreeMap::new();
        for record in self.before.all_records() {
            if self.accounts.get(&record.account).is_some_and(|info| info.has_public_zones()) {
                for domain in with_parents(record.name()) {
                    by_domain.entry(domain).or_insert(record.account.as_str());
                }
            }
        }
        by_domain
    }

    /// A write-only provider cannot be asked whether an account has a name, so it gets the names
    /// that are at this provider. An account for one server or one name never does, even if it is
    /// unused: its request could change the name that it was made for.
    async fn try_same_provider(
        &mut self,
        edit: &mut PreparedEdit,
        account: &str,
        info: &'static ProviderInfo,
    ) -> Result<(), EditError> {
        let Some(first) = self.pending.first() else { return Ok(()) };
        let is_any_server = info.setup_fields().iter().any(|field| field.key == "server");
        if is_any_server
            || info.adapter != AdapterKind::Push
            || credential_reach(info.id) != CredentialReach::Account
        {
            return Ok(());
        }

        let domain = lookup::likely_domain(first.name());
        let provider = match first.provider {
            Some(named) => Some(named),
            None => suggest_provider(&edit.draft, std::slice::from_ref(first.name())).await,
        };
        if provider.is_none_or(|provider| provider.id != info.id) {
            return Ok(());
        }

        let is_at_provider =
            |entry: &NewEntry| entry.provider.is_some() || entry.name().is_within(&domain);
        self.try_account(edit, account, info, TrialKind::Guessed, is_at_provider).await
    }

    /// Lets the other adapter of a provider use the credentials of an account, if the user has
    /// named that adapter.
    async fn try_sibling_adapter(
        &mut self,
        edit: &mut PreparedEdit,
        model: &str,
    ) -> Result<(), EditError> {
        let Some(info) = sibling_provider(&edit.draft.file, model) else { return Ok(()) };
        let needs_adapter = |entry: &NewEntry| {
            entry.account.is_none() && entry.provider.is_some_and(|named| named.id == info.id)
        };
        if !self.pending.iter().any(needs_adapter) {
            return Ok(());
        }

        let mut extended = edit.clone();
        let existing = accounts::all(&edit.draft)?;
        let name = unused_name(info.id, |name| !existing.contains_key(name));
        accounts::name_default_account(&mut extended)?;
        extended
            .apply(&FileEdit::AddSiblingAccount { name: name.clone(), model: model.to_owned() })?;
        extended.note(format!("the new account `{name}` uses the same token as `{model}`"));

        let count = self.pending.len();
        self.try_account(&mut extended, &name, info, TrialKind::New, needs_adapter).await?;
        if self.pending.len() < count {
            *edit = extended;
        }
        Ok(())
    }

    /// Offers the selected entries to an account, unless it has refused them already.
    async fn try_account(
        &mut self,
        edit: &mut PreparedEdit,
        account: &str,
        info: &'static ProviderInfo,
        kind: TrialKind,
        is_selected: impl Fn(&NewEntry) -> bool,
    ) -> Result<(), EditError> {
        let is_offered = |entry: &mut NewEntry| {
            is_selected(entry) && (kind == TrialKind::New || !entry.was_refused_by(account))
        };
        let offered: Vec<_> = self.pending.extract_if(.., is_offered).collect();
        if offered.is_empty() {
            return Ok(());
        }

        let needs_prefix = self.accounts.keys().any(|other| other != account);
        let trial = AccountTrial {
            account,
            info,
            options: self.options,
            before: self.before,
            kind,
            needs_prefix,
        };
        self.pending.extend(Box::pin(trial.run(edit, offered)).await?);
        Ok(())
    }
}

/// A name and the domains above it, except for the top-level domain.
pub(super) fn with_parents(name: &DomainName) -> impl Iterator<Item = DomainName> + use<> {
    successors(Some(name.clone()), DomainName::parent).filter(|domain| domain.parent().is_some())
}
