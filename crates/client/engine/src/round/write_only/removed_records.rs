//! Ends a pause when the user removes the record that may have caused it. For example, a provider
//! refuses a request with A and AAAA, and the user removes AAAA: then A is tried at once.
//!
//! The *companions* of a refused record are the other records of its request.

use crate::round::write_only::account::other_family;
use crate::round::write_only::pauses::SavedFailure;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::FailureSubject;

impl SavedFailure<'_> {
    /// Whether the user has removed a companion of the refused record, `owner`.
    pub(super) fn has_removed_companion(&self) -> bool {
        // The refusal of a whole name or account outlasts a removal.
        if self.failure.subject != FailureSubject::Record {
            return false;
        }

        let is_removed_companion = |key: &_| self.is_companion(key) && !self.is_configured(key);

        // If the credentials were rejected for new records, the companions can have any name.
        if self.failure.holds_new_records {
            return self.state.failed_updates().any(|(key, _)| is_removed_companion(key));
        }

        // Otherwise, only the other family of the same name can be one.
        self.target.account.joins_families()
            && other_family(self.owner).is_some_and(|(_, key)| is_removed_companion(&key))
    }

    /// Whether the configuration still has this record.
    pub(super) fn is_configured(&self, key: &AccountRrSetKey) -> bool {
        let round = self.target.account.round();
        round.listed_records.contains(key)
            || round.records.iter().any(|managed| managed.account_rrset_key() == *key)
    }

    /// Requests are not saved, so a companion is recognized by its suspension: it has the same
    /// reply, and the same start and end of the wait. That misses a companion whose wait differs
    /// because of earlier failures. The pause then lasts until its usual end.
    fn is_companion(&self, key: &AccountRrSetKey) -> bool {
        let suspension = self.state.failed_update(key).map(|refusal| &refusal.suspension);
        key != self.owner
            && key.account == self.owner.account
            && suspension == Some(&self.failure.suspension)
    }
}
