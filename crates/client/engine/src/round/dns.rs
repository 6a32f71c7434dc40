//! The look at DNS.

pub(super) mod check;
pub(super) mod look;
pub(super) mod regular_check;
