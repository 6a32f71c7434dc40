//! What the two kinds of providers share.

mod refused_ipv6;
pub(super) mod write_permit;
