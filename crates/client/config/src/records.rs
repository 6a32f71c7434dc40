//! The configured records: their syntax and options, and the checks of their providers.

pub(crate) mod options;
pub(crate) mod provider_support;
pub(crate) mod quotas;
pub mod record;
pub(crate) mod record_policy;
pub(crate) mod selector;
pub(crate) mod uplinks;
