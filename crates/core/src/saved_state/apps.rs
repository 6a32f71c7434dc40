//! What is stored about the hostnames of apps that existed before: which records are adopted, and
//! which are left alone.

use crate::desired::app_rules::AppRules;
use crate::record::AccountRrSetKey;
use crate::saved_state::SavedState;
use crate::saved_state::left_name::LeftName;
#[cfg(feature = "serde")]
use crate::serialization::is_default;
use alloc::string::String;

/// The adoption of a record. Its values are saved as managed, but not as created.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Adoption {
    /// The app's label `source` at that time.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "is_default"))]
    source_label: Option<String>,
}

impl SavedState {
    /// Whether an app has adopted a record.
    pub fn is_adopted(&self, key: &AccountRrSetKey) -> bool {
        self.outcomes.adoptions.contains_key(key)
    }

    /// The label `source` of the app that has adopted a record.
    pub fn adopted_source_label(&self, key: &AccountRrSetKey) -> Option<&str> {
        self.outcomes.adoptions.get(key)?.source_label.as_deref()
    }

    /// Whether the app's label `source` has changed since the adoption. Otherwise, a container
    /// could first adopt a hand-made record, and then lead it elsewhere.
    pub fn has_ended_adoption(&self, key: &AccountRrSetKey, rules: &AppRules) -> bool {
        self.outcomes
            .adoptions
            .get(key)
            .is_some_and(|adoption| adoption.source_label != rules.source_label)
    }

    /// Notes that an app with these settings has adopted a record.
    pub fn note_adopted(&mut self, key: &AccountRrSetKey, rules: &AppRules) {
        self.outcomes
            .adoptions
            .insert(key.clone(), Adoption { source_label: rules.source_label.clone() });
    }

    /// Forgets an adoption. The values of the record stay managed.
    pub fn forget_adoption(&mut self, key: &AccountRrSetKey) {
        self.outcomes.adoptions.remove(key);
    }

    /// Why a record was left alone when it was last read.
    pub fn left_name(&self, key: &AccountRrSetKey) -> Option<&LeftName> {
        self.left_alone.get(key)
    }

    /// Replaces that.
    pub fn note_left_name(&mut self, key: &AccountRrSetKey, left: Option<LeftName>) {
        match left {
            Some(left) => self.left_alone.insert(key.clone(), left),
            None => self.left_alone.remove(key),
        };
    }
}
