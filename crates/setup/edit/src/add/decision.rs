//! Decides what `add` writes, asks and says. This is a pure function of the facts, the audience and
//! the answers so far, so the terminal and the web UI cannot disagree.
//!
//! It makes three decisions, each in its own module:
//!
//! * the record [`types`] of each typed hostname
//! * whether a typed hostname needs Cloudflare's [`proxy`] to keep the address hidden
//! * which other hostnames to [`offer`]

mod exposure;
mod offer;
mod proxy;
#[cfg(test)]
mod tests;
mod types;

use crate::add::AddAudience;
use crate::add::aliases::{AliasRefusal, RefusedAlias};
use crate::add::facts::{AddFacts, NewHostname, NewRecordFacts, RecordContent};
use crate::add::questions::{AddAnswers, AddQuestions};
use crate::add::www::RemainingWww;
use crate::unlisted_names::UnlistedName;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_report::nat::NatReport;
use std::collections::{BTreeMap, BTreeSet};
pub(super) use types::TypeLimit;

/// The result.
#[derive(Default)]
pub(super) struct AddDecision<'f> {
    /// The entries of the typed hostnames.
    pub(super) entries: Vec<DecidedEntry<'f>>,
    /// The offered hostnames that are added as well.
    pub(super) further: Vec<&'f UnlistedName>,
    /// Whether `update_unlisted` is turned on.
    pub(super) turns_following_on: bool,
    pub(super) questions: AddQuestions,
    pub(super) notes: Vec<AddNote<'f>>,
}

/// The entry of a typed hostname.
pub(super) struct DecidedEntry<'f> {
    pub(super) hostname: &'f NewHostname,
    pub(super) types: Vec<RecordType>,
    /// Why it only has one type, although it could have both.
    pub(super) limit: Option<TypeLimit>,
    /// The type that each round keeps, if the entry leaves that choice to them.
    kept_type: Option<RecordType>,
    pub(super) proxy: ProxyDecision,
    /// Whether the hostname keeps every address that a wildcard gives it now. The user then need
    /// not confirm that it leaves the wildcard.
    pub(super) has_matching_wildcard: bool,
}

/// Whether a typed hostname uses Cloudflare's proxy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProxyDecision {
    /// There is no question, so its options and its existing records decide.
    AsTyped,
    On,
    /// The user has agreed to make the address public.
    Declined,
}

/// Something that the user must know. [`notes`](crate::add::notes) has the wording.
pub(super) enum AddNote<'f> {
    /// These hostnames only get one type.
    OneType {
        limit: TypeLimit,
        hostnames: Vec<&'f NewHostname>,
        /// Whether the other type would work too, as far as the facts show.
        can_add_other: bool,
    },
    /// This hostname has got the proxy, which the user has not typed.
    ProxyTurnedOn(&'f NewHostname),
    /// This zone could not be listed, for this reason.
    UnreadZone(&'f DomainName, &'f str),
    /// These hostnames have one of our addresses, and are not added.
    Unlisted(Vec<&'f UnlistedName>),
    /// This hostname does not follow its domain to this machine.
    RemainingWww(&'f RemainingWww),
    /// The connection may keep visitors from reaching the A record of this hostname.
    Connection(&'f NatReport, &'f NewHostname),
}

/// `answers` is `None` until the user has answered the questions of an earlier decision. New
/// hostnames then keep a hidden address hidden, and no offered hostname is added.
pub(super) fn decide<'f>(
    facts: &'f AddFacts,
    audience: AddAudience,
    answers: Option<&AddAnswers>,
) -> Result<AddDecision<'f>, RefusedAlias> {
    let mut decision = AddDecision::default();

    for hostname in &facts.hostnames {
        check_alias_target(hostname)?;

        let mut entry = DecidedEntry::new(hostname);
        entry.kept_type = types::type_kept_by_rounds(hostname, facts, audience);
        entry.limit_to(types::choose(hostname, facts, audience));
        decision.entries.push(entry);
    }
    proxy::limit_local_hostnames(&mut decision.entries, facts, audience);

    match audience {
        AddAudience::Person => {
            proxy::ask(&mut decision, facts, answers);
            for entry in decision.entries.iter_mut().filter(|entry| entry.is_proxied()) {
                entry.limit_to(types::choose_for_proxy(entry.hostname, facts));
            }
            // Before the answer, the question itself explains the proxy.
            if answers.is_some() {
                proxy::note_result(&mut decision);
            }

            offer::ask(&mut decision, facts, answers);
            decision.notes.extend(facts.remaining_www.iter().map(AddNote::RemainingWww));
            decision.mark_matching_wildcards(facts);
        }
        AddAudience::Script => {
            decision.notes.push(AddNote::Unlisted(facts.unlisted.iter().collect()));
        }
    }

    decision.note_limited_types(facts);
    decision.note_unread_zones(facts);
    decision.note_connection(facts);
    Ok(decision)
}

/// The user has not typed the target of an alias, so it is only added if it already leads to this
/// machine.
fn check_alias_target(target: &NewHostname) -> Result<(), RefusedAlias> {
    let Some(alias) = target.typed_alias.clone() else { return Ok(()) };
    let records = || target.records.values();
    if records().any(|record| record.content == RecordContent::OwnAddress) {
        return Ok(());
    }

    let has_address = records().any(|record| !record.desired.is_empty());
    let reason = if has_address { AliasRefusal::OtherAddress } else { AliasRefusal::NeedsConsent };
    Err(RefusedAlias { alias, target: target.name.clone(), reason })
}

impl<'f> AddDecision<'f> {
    /// `*.example.org` is often an alias of `example.org`, so the addresses of a wildcard are only
    /// known from the listing of its zone.
    fn mark_matching_wildcards(&mut self, facts: &AddFacts) {
        let mut desired: BTreeMap<&DomainName, BTreeSet<_>> = BTreeMap::new();
        for entry in &self.entries {
            let addresses = entry.records().flat_map(|record| record.desired.iter().copied());
            desired.entry(&entry.hostname.name).or_default().extend(addresses);
        }

        for entry in &mut self.entries {
            let name = &entry.hostname.name;
            let Some(zone) = facts.zone_of(entry.hostname) else { continue };
            let Some(wildcard) = zone.wildcard_for(name) else { continue };
            let before = zone.listing.zone.follow(wildcard).addresses();
            entry.has_matching_wildcard = !before.is_empty() && before.is_subset(&desired[name]);
        }
    }

    fn note_limited_types(&mut self, facts: &AddFacts) {
        let mut by_limit: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for entry in &self.entries {
            if let Some(limit) = entry.limit {
                by_limit.entry(limit).or_default().push(entry.hostname);
            }
        }

        for (limit, hostnames) in by_limit {
            let can_add_other = match limit {
                TypeLimit::HiddenIpv6 => true,
                TypeLimit::LanDevice => false,
                _ => types::could_have_both(hostnames[0], facts),
            };
            self.notes.push(AddNote::OneType { limit, hostnames, can_add_other });
        }
    }

    /// A failed listing gets a warning if it could have shown further hostnames to add.
    fn note_unread_zones(&mut self, facts: &'f AddFacts) {
        let mut needed = BTreeSet::new();
        for entry in &self.entries {
            if entry.hostname.is_first_in_zone {
                needed.extend(&entry.hostname.zone);
            }
        }

        let unread = facts.unread_zones.iter().filter(|(zone, _)| needed.contains(zone));
        self.notes.extend(unread.map(|(zone, cause)| AddNote::UnreadZone(zone, cause)));
    }

    /// A user who has chosen all types is assumed to know the connection.
    fn note_connection(&mut self, facts: &'f AddFacts) {
        let Some(nat) = &facts.nat else { return };
        if !facts.has_hostname_without_types() {
            return;
        }

        // A dead A record does the most harm to a proxied hostname, so the advice names that one.
        let with_ipv4 = self.entries.iter().filter(|entry| entry.publishes_public_ipv4());
        if let Some(entry) = with_ipv4.min_by_key(|entry| !entry.is_proxied()) {
            self.notes.push(AddNote::Connection(nat, entry.hostname));
        }
    }
}

impl<'f> DecidedEntry<'f> {
    fn new(hostname: &'f NewHostname) -> Self {
        Self {
            hostname,
            types: hostname.planned_types(),
            limit: None,
            kept_type: None,
            proxy: ProxyDecision::AsTyped,
            has_matching_wildcard: false,
        }
    }

    fn limit_to(&mut self, limit: Option<TypeLimit>) {
        if let Some(limit) = limit {
            self.types = vec![limit.kept_type()];
            self.limit = Some(limit);
        }
    }

    /// Whether an entry without types would get other records from an update check, which gives no
    /// second IP version to a hostname that was made by hand.
    pub(super) fn needs_written_types(&self) -> bool {
        let records = || self.hostname.records.values();
        let gains_type = records().any(|record| !record.existing.is_empty())
            && records().any(|record| record.content == RecordContent::Nothing)
            && self.kept_type.is_none();
        gains_type || self.types != self.hostname.planned_types()
    }

    pub(super) fn is_proxied(&self) -> bool {
        self.hostname.is_proxied || self.proxy == ProxyDecision::On
    }

    fn publishes_public_ipv4(&self) -> bool {
        let ipv4 = self.hostname.records.get(&RecordType::A);
        self.types.contains(&RecordType::A)
            && self.kept_type != Some(RecordType::Aaaa)
            && ipv4.is_some_and(|record| record.has_public_address)
    }

    /// The planned records of the types that it keeps.
    fn records(&self) -> impl Iterator<Item = &NewRecordFacts> {
        let types =
            self.types.iter().filter(|rtype| self.kept_type.is_none_or(|kept| kept == **rtype));
        types.filter_map(|rtype| self.hostname.records.get(rtype))
    }

    fn may_reveal_address(&self) -> bool {
        self.records().any(|record| record.first_update.may_reveal_address())
    }
}
