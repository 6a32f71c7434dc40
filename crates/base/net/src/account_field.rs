//! Properties of the settings that an account at an external service consists of.

/// Whether every account needs a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldRequirement {
    /// An account without it is rejected.
    Required,
    /// An account may omit it.
    Optional,
}

/// Whether messages may show a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldVisibility {
    /// It is always masked.
    Secret,
    /// It may be shown: a user name, a region, a project ID.
    Plain,
}
