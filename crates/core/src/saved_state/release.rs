//! Ends the waits that only the user can end.

use crate::Timestamp;
use crate::failure::suspension::SuspensionScope;
use crate::name::DomainName;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use crate::saved_state::refusals::FailureSubject;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;

/// The records that the user releases. A wait of a whole account or name ends if it holds one of
/// them.
#[derive(Clone, Debug)]
pub struct ReleaseScope(Option<Selection>);

#[derive(Clone, Debug, Default)]
struct Selection {
    accounts: BTreeSet<String>,
    names: BTreeSet<(String, DomainName)>,
    records: BTreeSet<AccountRrSetKey>,
}

impl ReleaseScope {
    /// Every record in the state.
    pub const ALL: Self = Self(None);

    /// Only these records.
    pub fn of_records(keys: impl IntoIterator<Item = AccountRrSetKey>) -> Self {
        let mut selection = Selection::default();
        for key in keys {
            selection.accounts.insert(key.account.clone());
            selection.names.insert((key.account.clone(), key.key.name.clone()));
            selection.records.insert(key);
        }
        Self(Some(selection))
    }

    /// Whether it contains a record of this account, and of this name if there is one.
    fn has_name(&self, account: &str, name: Option<&DomainName>) -> bool {
        self.0.as_ref().is_none_or(|selection| match name {
            Some(name) => selection.names.contains(&(account.into(), name.clone())),
            None => selection.accounts.contains(account),
        })
    }

    fn has_suspension(&self, suspended: &SuspensionScope) -> bool {
        self.has_name(&suspended.account, suspended.name.as_ref())
    }

    /// Whether a failure of this record holds one of the released records.
    fn has_failure(&self, key: &AccountRrSetKey, subject: FailureSubject) -> bool {
        match subject {
            FailureSubject::Account => self.has_name(&key.account, None),
            FailureSubject::Name => self.has_name(&key.account, Some(&key.key.name)),
            FailureSubject::Record => {
                self.0.as_ref().is_none_or(|selection| selection.records.contains(key))
            }
        }
    }
}

impl SavedState {
    /// Allows the updates in a scope that wait for the user: those that a provider has refused, or
    /// has accepted and never listed. The limits for repeating an accepted update stay.
    pub fn lift_suspensions_in(&mut self, scope: &ReleaseScope) {
        self.lift_suspensions_if(scope, |_| true);
    }

    /// Like [`Self::lift_suspensions_in`], for all records of one account.
    pub fn lift_suspensions_of(&mut self, account: &str) {
        self.lift_suspensions_if(&ReleaseScope::ALL, |other| other == account);
    }

    /// Like [`Self::lift_suspensions_in`], but at most once an hour for each account, because
    /// `--force` may be in a crontab.
    pub fn force_suspended_updates_in(&mut self, scope: &ReleaseScope, now: Timestamp) {
        let mut by_account: BTreeMap<String, Vec<AccountRrSetKey>> = BTreeMap::new();
        for (suspended, _) in self.suspensions.all() {
            by_account.entry(suspended.account.clone()).or_default();
        }
        for key in self.suspended_records(scope) {
            by_account.entry(key.account.clone()).or_default().push(key);
        }

        for (account, keys) in by_account {
            if keys.iter().any(|key| !self.dns_state(key).forced_repeat_wait(now).is_zero()) {
                continue;
            }

            self.lift_suspensions_if(scope, |other| other == account);
            for key in keys {
                let mut dns = self.dns_state(&key);
                dns.note_forced_repeat(now);
                self.note_dns_state(&key, dns);
            }
        }
    }

    fn lift_suspensions_if(
        &mut self,
        scope: &ReleaseScope,
        includes_account: impl Fn(&str) -> bool,
    ) {
        let keys = self.suspended_records(scope);
        for key in keys.iter().filter(|key| includes_account(&key.account)) {
            if let Some(entry) = self.rrsets.get_mut(key) {
                entry.repeats.is_never_listed = false;
            }

            // Only a request shows whether the refusal has ended, also if the address is the same
            // as before.
            self.note_repeat_due(key);

            match self
                .outcomes
                .failed_updates
                .get_mut(key)
                .and_then(|update| update.attempt.as_mut())
            {
                Some(attempt) => attempt.is_released = true,
                None => self.lift_refusal(key),
            }
        }

        self.suspensions.retain(|suspended, suspension| {
            let is_included =
                includes_account(&suspended.account) && scope.has_suspension(suspended);
            !is_included || suspension.until.is_some()
        });
    }

    /// The records whose wait the user can end.
    fn suspended_records(&self, scope: &ReleaseScope) -> BTreeSet<AccountRrSetKey> {
        let mut keys = BTreeSet::new();
        for (key, entry) in &self.rrsets {
            let is_never_listed =
                entry.repeats.is_never_listed && scope.has_failure(key, FailureSubject::Record);
            let suspension = self.suspensions.lasting(&key.account, &key.key.name);
            let is_suspended =
                suspension.is_some_and(|(suspended, _)| scope.has_suspension(suspended));
            if is_never_listed || is_suspended {
                keys.insert(key.clone());
            }
        }

        for (key, update) in &self.outcomes.failed_updates {
            if !update.is_outage() && scope.has_failure(key, update.subject) {
                keys.insert(key.clone());
            }
        }
        keys
    }
}
