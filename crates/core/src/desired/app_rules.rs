//! The settings of `[discovery]` that travel with each record of an app.

use alloc::string::String;

/// What an app may do with records that Dynflare has not created.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ExistingNamePolicy {
    /// It adopts those that already have its address.
    #[default]
    Adopt,
    /// Nothing, because the user has written `take_over = false`.
    Refuse,
    /// It replaces their addresses (`take_over = true`).
    TakeOver,
}

/// The settings that only the record of an app has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppRules {
    /// What the app may do with existing records.
    pub policy: ExistingNamePolicy,
    /// The source that a label has chosen.
    pub source_label: Option<String>,
    /// Whether records at this account can and may be deleted.
    pub can_delete: bool,
    /// Whether discovery is configured with environment variables, which hints must then name.
    pub is_from_variables: bool,
}
