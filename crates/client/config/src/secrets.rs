//! Reads secrets from the configuration, and knows where they are stored.

pub(crate) mod credential_source;
pub(crate) mod secret;
pub(crate) mod secret_files;
pub(crate) mod tsig_key;
