//! Recognizes saved messages after an upgrade.
//!
//! A lasting warning is only reported once, because its text is saved. A new version may say the
//! same in other words, and would alarm the user again. Each text is therefore saved with the
//! version that wrote it, and a difference only counts within one version.
//!
//! If one warning ends and another one starts exactly during an upgrade, the new one is taken for
//! the old one. The status and commands at a terminal still show it.

use alloc::string::String;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The version of Dynflare that wrote a saved text. Versions before 0.9 have not saved it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Wording {
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "Option::is_none"))]
    worded_by: Option<String>,
}

impl Wording {
    /// The wording of this version.
    pub fn current() -> Self {
        Self { worded_by: Some(VERSION.into()) }
    }

    /// Whether the text can be compared with those of this version.
    pub fn is_current(&self) -> bool {
        self.worded_by.as_deref() == Some(VERSION)
    }
}
