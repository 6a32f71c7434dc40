//! The look at DNS. A round asks the public name servers for a record ([`look`]), and both the
//! decision and the status use these answers. No update waits for them.
//!
//! 1. A regular check of the daemon looks while it detects the address, to spare the provider
//!    ([`regular_check`]).
//! 2. After its updates, each group looks at its other unchanged records ([`check`]).
//! 3. `dynflare_core::decision::dns_rule` judges the answers.
//!
//! A record that cannot be read at its provider is looked up, too ([`failing`]).

pub(super) mod check;
pub(super) mod failing;
pub(super) mod look;
pub(super) mod regular_check;
