//! A change to one record can affect a whole name in ways that the user does not expect. For
//! example, a new A record takes a name away from a wildcard, or an old AAAA record still sends
//! visitors elsewhere.
//!
//! This module finds these effects. Each becomes a question at a terminal, and a warning in a
//! script.

use crate::EditError;
use crate::dropped_families::{has_address_to_repeat, may_be_deleted};
use crate::lookup::RecordPlace;
use crate::name_answer::{ADDRESS_TYPES, NameAnswer, contents};
use crate::name_change::AnswerChange;
use crate::prepared::{PreparedEdit, TaskKind};
use dynflare_config::RecordSettings;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ANSWERING_TYPES, has_proxy, reveals_address};
use dynflare_core::record::{AccountRrSetKey, Record, RecordType, RrSetKey, contains_content};
use dynflare_core::saved_state::{RecordDetails, SavedState};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_net::interfaces::interface_with;
use dynflare_provider::alias_hint;
use dynflare_provider::registry::AttributeKind;
use dynflare_provider::update_url;
use dynflare_report::address_notes::is_lan_address_of_device;
use dynflare_report::address_notes::text::{describe_other_family, explain_remaining_proxy};
use dynflare_report::words::join_some;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// One effect on one name.
#[derive(Clone)]
pub struct NameConcern {
    /// What causes it.
    pub kind: ConcernKind,
    /// What happens to the name, without secrets.
    pub message: String,
    /// How the user can avoid it.
    pub hint: Option<String>,
}

/// The cause of a concern.
#[derive(Clone)]
pub enum ConcernKind {
    /// This hostname loses the proxy, so DNS shows its address.
    RevealsAddress(DomainName),
    /// The name leads elsewhere now: through a wildcard or an alias, or at a write-only provider.
    Redirects {
        /// Whether the preview has the previous address, too. It lacks local addresses from DNS.
        is_in_preview: bool,
    },
    /// Aliases of a deleted hostname stop working, or the services that it has provided.
    BreaksAliases,
    /// The user turns the proxy off, but another record of the name keeps it on.
    ProxyStays,
    /// `add` narrows an `A+AAAA` entry to one type, although the user may only want to add that.
    GivesUpRecord,
    /// A record of the other family stays. Contains the record if the task can delete it.
    OtherFamily(Option<DeletableRecords>),
}

/// The values of a record set that a task offers to delete.
#[derive(Clone)]
pub struct DeletableRecords {
    pub(crate) place: RecordPlace,
    pub(crate) values: Vec<String>,
}

impl NameConcern {
    /// The message with its hint.
    pub fn sentence(&self) -> String {
        match &self.hint {
            Some(hint) => format!("{}; {hint}", self.message),
            None => self.message.clone(),
        }
    }

    /// The offer to delete the record that causes it, if the task can do that.
    pub fn deletion_offer(&self) -> Option<String> {
        let ConcernKind::OtherFamily(Some(deletable)) = &self.kind else { return None };
        let RrSetKey { name, rtype } = &deletable.place.key.key;
        Some(format!("Delete the {rtype} record of {name}"))
    }

    /// The hostname of that record.
    pub(crate) fn offered_name(&self) -> Option<&DomainName> {
        let ConcernKind::OtherFamily(Some(deletable)) = &self.kind else { return None };
        Some(&deletable.place.key.key.name)
    }
}

/// What decides whether a change is a concern.
struct Facts<'f> {
    edit: &'f PreparedEdit,
    state: &'f SavedState,
    /// The records of the new configuration.
    configured: BTreeMap<AccountRrSetKey, &'f RecordSettings>,
    /// Those of them for which this machine has no address.
    skipped: BTreeSet<AccountRrSetKey>,
}

/// The concerns about these names. `events` are the planned steps.
pub(super) fn find(
    edit: &PreparedEdit,
    changes: &[AnswerChange],
    events: &[RecordEvent],
    state: &SavedState,
) -> Result<Vec<NameConcern>, EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let is_skipped = |event: &&RecordEvent| {
        matches!(
            event.outcome,
            RecordOutcome::Absent(_) | RecordOutcome::NotAgreed(_) | RecordOutcome::LeftAlone(_)
        )
    };
    let facts = Facts {
        edit,
        state,
        configured: settings
            .all_records()
            .map(|record| (record.account_rrset_key(), record))
            .collect(),
        skipped: events.iter().filter(is_skipped).map(RecordEvent::account_rrset_key).collect(),
    };

    let mut concerns = Vec::new();
    for change in changes {
        concerns.extend(facts.redirection(change).or_else(|| facts.private_redirection(change)));
        concerns.extend(facts.remaining_alias(change));
        concerns.extend(facts.revealed_address(change));
        concerns.extend(facts.remaining_proxy(change).or_else(|| facts.other_family(change)));
    }
    concerns.extend(events.iter().filter_map(|event| facts.forgotten_source(event)));
    concerns.extend(edit.named.keys().filter_map(|key| facts.missing_ipv4(key)));
    concerns.extend(edit.removed.iter().filter_map(|key| facts.given_up_record(key)));

    let cleaner = settings.cleaner();
    for concern in &mut concerns {
        concern.message = cleaner.clean(&concern.message);
    }
    Ok(concerns)
}

impl Facts<'_> {
    fn revealed_address(&self, change: &AnswerChange) -> Option<NameConcern> {
        let keys = ANSWERING_TYPES.map(|rtype| change.place.with_type(rtype).key);
        let is_requested = keys
            .iter()
            .filter_map(|key| self.edit.named.get(key))
            .any(|named| named.turns_proxy_off);
        if !change.loses_proxy() || is_requested {
            return None;
        }

        let entry = keys.iter().find_map(|key| self.configured.get(key));
        let becomes_public = match (&change.before, &change.after) {
            (Some(before), Some(after)) if after.has_own_records() => {
                reveals_address(&before.records(), &after.records())
            }
            // A later check creates the record.
            _ => entry.is_some_and(|record| record.attributes.proxied != Some(true)),
        };
        if !becomes_public {
            return None;
        }

        let provider = self.edit.draft.provider_of(&change.place.key.account);
        let hint = match provider {
            Some(info) if !info.supports(AttributeKind::Proxied) => {
                format!("{} has no such proxy", info.name)
            }
            _ if entry.is_none() => {
                "to keep it hidden, turn on the proxy for its other records at Cloudflare"
                    .to_owned()
            }
            _ if self.edit.draft.is_for_browser => {
                "to keep it hidden, cancel, and turn on the proxy for this hostname".to_owned()
            }
            _ => format!(
                "to keep it hidden, write the hostname as `'{}?proxied=true'`",
                change.name()
            ),
        };
        let message = format!(
            "{} will no longer use Cloudflare's proxy, so its IP address becomes public",
            change.name()
        );
        let kind = ConcernKind::RevealsAddress(change.name().clone());
        Some(NameConcern { kind, message, hint: Some(hint) })
    }

    fn remaining_proxy(&self, change: &AnswerChange) -> Option<NameConcern> {
        let turns_proxy_off = |rtype| {
            let named = self.edit.named.get(&change.place.with_type(rtype).key);
            named.is_some_and(|named| named.turns_proxy_off)
        };
        let after = change.after.as_ref().filter(|after| after.has_own_records())?;
        let proxied = after.records().into_iter().find(Record::is_proxied)?;
        if turns_proxy_off(proxied.key.rtype) || !ADDRESS_TYPES.into_iter().any(turns_proxy_off) {
            return None;
        }

        let (message, hint) = explain_remaining_proxy(&proxied.key);
        Some(NameConcern { kind: ConcernKind::ProxyStays, message, hint: Some(hint) })
    }

    /// A name that leaves a wildcard, or loses a value at a write-only provider. The plan shows all
    /// other redirections.
    fn redirection(&self, change: &AnswerChange) -> Option<NameConcern> {
        let before = change.before.as_ref()?;
        let after = change.after.as_ref()?;
        if self.edit.moved.contains_key(change.name()) || after.wildcard.is_some() {
            return None;
        }

        let is_redirected = match &before.wildcard {
            Some(wildcard) => !self.leads_here(change, wildcard, before, after),
            None => change.place.is_write_only() && self.loses_foreign_value(change, before, after),
        };
        if !is_redirected {
            return None;
        }

        let mut lost = before.clone();
        lost.sets.retain(|rtype, set| {
            after.sets.get(rtype).is_none_or(|kept| contents(kept) != contents(set))
        });
        let message =
            format!("once it is updated, {} will no longer point to {lost}", change.name());

        // DNS does not show whether an address is that of a forwarding, which the update leaves.
        let provider = self.edit.draft.provider_of(&change.place.key.account);
        if let Some(term) = provider.and_then(|info| update_url::forwarding_term(info.id))
            && before.wildcard.is_none()
        {
            return Some(NameConcern {
                kind: ConcernKind::Redirects { is_in_preview: false },
                message: format!("{message}, unless that address belongs to a {term}"),
                hint: Some(format!(
                    "if the hostname has a {term}, delete it at your DNS provider, because some \
                     visitors would still be sent there"
                )),
            });
        }

        let kind = ConcernKind::Redirects { is_in_preview: true };
        Some(NameConcern { kind, message, hint: None })
    }

    /// The same for a name that leads into a home network or a VPN.
    fn private_redirection(&self, change: &AnswerChange) -> Option<NameConcern> {
        let is_managed = |address: IpAddr| {
            let key = change.place.with_type(Family::of(address).into()).key;
            self.state.managed_values(&key).contains(&address.to_string())
        };
        let mut lost = change.lost_local_addresses.clone();
        lost.retain(|address| !is_placeholder(*address) && !is_managed(*address));

        let name = change.name();
        if lost.is_empty() || self.edit.moved.contains_key(name) {
            return None;
        }

        let hint = lost.iter().copied().find_map(interface_with).map(|interface| {
            format!(
                "to keep this machine's IP address, write `'{name}?source=interface:{interface}'`"
            )
        });
        let message =
            format!("once it is updated, {name} will no longer point to {}", join_some(&lost));
        let kind = ConcernKind::Redirects { is_in_preview: false };
        Some(NameConcern { kind, message, hint })
    }

    /// The user adds a hostname again, but without the `source` that gave it a LAN address or that
    /// of another server. Dynflare has written that address, so nothing else would ask.
    fn forgotten_source(&self, event: &RecordEvent) -> Option<NameConcern> {
        let RecordOutcome::Pending(_, effect) = &event.outcome else { return None };
        let key = event.account_rrset_key();
        let is_new_entry = self.edit.named.get(&key)?.is_new_entry;
        if !is_new_entry || event.entry.named_source.is_some() || effect.removed.is_empty() {
            return None;
        }

        let source = self.state.details(&key)?.source.as_ref()?;
        let message = format!(
            "{} used to get its IP address from the source `{source}`, and will now get your \
             public address",
            key.key
        );
        let hint = "to keep that source, add the hostname with the option `source`".to_owned();
        let kind = ConcernKind::Redirects { is_in_preview: false };
        Some(NameConcern { kind, message, hint: Some(hint) })
    }

    /// A write-only provider may accept an address for an alias, and never publish it.
    fn remaining_alias(&self, change: &AnswerChange) -> Option<NameConcern> {
        let alias = change.place.with_type(RecordType::Cname);
        if !alias.is_write_only() || self.configured.contains_key(&alias.key) {
            return None;
        }

        let target = &change.after.as_ref()?.sets.get(&RecordType::Cname)?.first()?.content;
        let message =
            format!("{} is an alias for {target}, so visitors may still go there", change.name());
        let configured_target = DomainName::parse(target)
            .ok()
            .filter(|target| self.configured.keys().any(|key| key.key.name == *target));
        let hint = match configured_target {
            Some(target) => alias_hint::for_configured(&target),
            None => "if it has a CNAME record of its own, delete that at the provider".to_owned(),
        };
        let kind = ConcernKind::Redirects { is_in_preview: false };
        Some(NameConcern { kind, message, hint: Some(hint) })
    }

    /// Whether a wildcard has the new address, or follows a name of the configuration.
    fn leads_here(
        &self,
        change: &AnswerChange,
        wildcard: &DomainName,
        before: &NameAnswer,
        after: &NameAnswer,
    ) -> bool {
        let is_configured = |name: &DomainName| {
            let key = |rtype| change.place.with_key(RrSetKey { name: name.clone(), rtype }).key;
            ANSWERING_TYPES.into_iter().any(|rtype| self.configured.contains_key(&key(rtype)))
        };
        let is_own = |value: &String| {
            after.values().contains(value)
                || DomainName::parse(value).is_ok_and(|target| is_configured(&target))
        };
        let matches_in_zone = |rtype| {
            let named = self.edit.named.get(&change.place.with_type(rtype).key);
            named.is_some_and(|named| named.has_matching_wildcard)
        };

        is_configured(wildcard)
            || before.values().iter().any(is_own)
            || ADDRESS_TYPES.into_iter().any(matches_in_zone)
    }

    fn loses_foreign_value(
        &self,
        change: &AnswerChange,
        before: &NameAnswer,
        after: &NameAnswer,
    ) -> bool {
        before.sets.iter().any(|(rtype, set)| {
            let own =
                [after.values(), self.state.managed_values(&change.place.with_type(*rtype).key)]
                    .concat();
            set.iter().any(|record| !contains_content(*rtype, &own, &record.content))
        })
    }

    /// Whether checks update a record with the new configuration.
    fn is_updated(&self, key: &AccountRrSetKey) -> bool {
        let is_skipped = self.skipped.contains(key) && self.state.managed_values(key).is_empty();
        self.configured.contains_key(key) && !is_skipped
    }

    /// A name that only gets an IPv6 address, at a provider that then writes a wrong IPv4 address.
    fn missing_ipv4(&self, key: &AccountRrSetKey) -> Option<NameConcern> {
        let provider = self.edit.draft.provider_of(&key.account)?;
        let is_compared_with_dns = self.configured.get(key)?.is_compared_with_dns;
        let warning = update_url::ipv6_only_warning(provider.id, is_compared_with_dns)?;

        let mut ipv4 = key.clone();
        ipv4.key.rtype = RecordType::A;

        let only_updates_ipv6 = self.is_updated(key) && !self.is_updated(&ipv4);
        if !only_updates_ipv6 || has_address_to_repeat(self.edit, &ipv4, self.state) {
            return None;
        }

        let message = format!("{} only gets an IPv6 address: {warning}", key.key.name);
        Some(NameConcern { kind: ConcernKind::OtherFamily(None), message, hint: None })
    }

    fn given_up_record(&self, key: &AccountRrSetKey) -> Option<NameConcern> {
        let RrSetKey { name, rtype } = &key.key;
        if self.edit.kind != TaskKind::Add || self.edit.moved.contains_key(name) {
            return None;
        }

        // A machine without IPv6 has no AAAA record to give up.
        let was_skipped = self.state.details(key).is_some_and(RecordDetails::needs_no_value);
        if was_skipped && self.state.managed_values(key).is_empty() {
            return None;
        }

        let is_at_risk = may_be_deleted(key, &self.edit.draft);
        let risk = if is_at_risk { ", and the provider may delete it" } else { "" };
        Some(NameConcern {
            kind: ConcernKind::GivesUpRecord,
            message: format!("{name} {rtype} will no longer be updated{risk}"),
            hint: Some(
                "to update both IPv4 and IPv6, add the hostname with the type A+AAAA".to_owned(),
            ),
        })
    }

    fn other_family(&self, change: &AnswerChange) -> Option<NameConcern> {
        let after = change.after.as_ref().filter(|after| after.wildcard.is_none())?;
        let [ipv4, ipv6] = ADDRESS_TYPES.map(|rtype| change.place.with_type(rtype));
        let (updated, other) = match (self.is_updated(&ipv4.key), self.is_updated(&ipv6.key)) {
            (true, false) => (ipv4, ipv6),
            (false, true) => (ipv6, ipv4),
            _ => return None,
        };

        // The task says itself what happens to a record that it removes.
        let set = after.sets.get(&other.key.key.rtype)?;
        if set.is_empty() || self.edit.removed.contains(&other.key) {
            return None;
        }
        if is_lan_address_of_device(self.configured.get(&updated.key)?, &contents(set)) {
            return None;
        }

        let provider = self.edit.draft.provider_name(&other.key.account);
        let RrSetKey { name, rtype } = &other.key.key;
        let values = join_some(&contents(set));
        let message =
            describe_other_family(name.as_str(), rtype.as_str(), &values, after.is_proxied());
        let hint = Some(format!(
            "if you do not need that record, delete it at {provider}; to update it as well, add \
             the hostname with the type A+AAAA"
        ));

        let hides_address = has_proxy(set) && !has_proxy(after.sets.get(&updated.key.key.rtype)?);
        let can_delete = !other.is_write_only() && !hides_address;
        let deletable =
            can_delete.then(|| DeletableRecords { place: other, values: contents(set) });
        Some(NameConcern { kind: ConcernKind::OtherFamily(deletable), message, hint })
    }
}

/// Whether an address leads to no device. Providers, filters and transparent proxies invent these.
fn is_placeholder(address: IpAddr) -> bool {
    let is_of_proxy =
        matches!(address, IpAddr::V4(ipv4) if matches!(ipv4.octets(), [198, 18 | 19, ..]));
    address.is_loopback() || address.is_unspecified() || is_of_proxy
}
