//! A user lists `example.org` and `www.example.org`, as the templates of other clients suggest. But
//! `www` is an alias of the domain, and cannot have address records (RFC 1034 §3.6.2).
//!
//! Such an alias is up to date without a write if its visitors get what its entry asks for.

use crate::desired::RecordTemplate;

/// A configured A or AAAA record of the alias, or of the hostname at which its aliases end.
#[derive(Clone, Copy, Debug)]
pub struct AliasRecord<'a> {
    /// Its settings.
    pub template: &'a RecordTemplate,
    /// See [`HostnameFacts::origin`](crate::decision::admission::HostnameFacts::origin).
    pub origin: &'a str,
}

/// What [`is_up_to_date`] depends on.
#[derive(Clone, Copy, Debug)]
pub struct AliasFacts<'a> {
    /// The record that cannot be written.
    pub record: AliasRecord<'a>,
    /// Whether the user has written no type for it.
    pub has_automatic_types: bool,
    /// The records of the hostname at the end, without an IP version that is left out.
    pub target: &'a [AliasRecord<'a>],
    /// Whether the proxy answers for any hostname on the way, or is about to.
    pub is_proxied: bool,
}

/// Whether the target has the same source and each written type, and the proxy is as the user has
/// written it. With `host_id`, one of the two hostnames stands for another device.
pub fn is_up_to_date(facts: &AliasFacts) -> bool {
    let AliasFacts { record, target, .. } = *facts;
    let is_alike = |other: &AliasRecord| other.origin == record.origin;
    let has_type = |other: &AliasRecord| other.template.key().rtype == record.template.key().rtype;
    let has_host_id = |one: &AliasRecord| one.template.has_host_id();
    let option = record.template.empty_rrset().attributes.proxied;

    !target.is_empty()
        && target.iter().all(is_alike)
        && (facts.has_automatic_types || target.iter().any(has_type))
        && !has_host_id(&record)
        && !target.iter().any(has_host_id)
        && option.is_none_or(|is_on| is_on == facts.is_proxied)
}
