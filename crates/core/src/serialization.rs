//! How the saved state is stored, and how the versions of several processes are combined.

pub(crate) mod map_changes;
#[cfg(feature = "serde")]
pub(crate) mod rows;
#[cfg(feature = "serde")]
mod values;

#[cfg(feature = "serde")]
pub(crate) use values::{is_default, null_as_default};
