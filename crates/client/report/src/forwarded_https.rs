//! The note about hostnames that are proxied at Cloudflare, and also have an address in a local DNS
//! server.
//!
//! Pi-hole answers the A query for such a hostname itself, but forwards the HTTPS query.
//! Cloudflare's answer has a key for Encrypted Client Hello. The browser uses that key with the web
//! server at home, which rejects the connection (<https://github.com/pi-hole/FTL/issues/2400>).
//! All records are correct, and the user may already have prevented this, so it is only a note.

use crate::event::{RecordEvent, RecordOutcome};
use crate::words::{group, join_some};
use dynflare_config::{AccountSettings, RecordSettings, Settings};
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::LeftReason;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_provider::registry::{ProviderInfo, QueryForwarding};
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// How many hostnames of a domain `doctor` looks up.
const MAX_TESTED_NAMES: usize = 5;

/// The hostnames of one domain at a local DNS server that may forward their HTTPS queries.
pub struct ForwardedDomain {
    /// The account of the local DNS server.
    pub account: String,
    /// The domain.
    pub domain: DomainName,
    /// The hostnames whose HTTPS records show whether the server forwards the queries.
    pub names_to_test: Vec<DomainName>,
    /// Whether a hostname was proxied before the round, so that Cloudflare has its HTTPS record.
    pub has_active_proxy: bool,
    /// Whether the round creates one of the records, or turns a proxy on.
    pub is_new: bool,
    /// The hostnames that are known to be proxied.
    names: Vec<DomainName>,
    provider: &'static ProviderInfo,
    /// Whether the server has AAAA records in the domain, which the remedy must not hide.
    has_ipv6: bool,
}

/// Whether a hostname is behind Cloudflare's proxy. The highest state of its records counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ProxyState {
    Off,
    On,
    /// The round turns it on, or plans to.
    Starting,
}

/// What a round shows about the proxy of a record. `None` if it shows nothing.
fn proxy_state(event: &RecordEvent) -> Option<ProxyState> {
    let changes = match &event.outcome {
        RecordOutcome::Changed(steps, _) | RecordOutcome::Pending(steps, _) => steps.changes(),
        _ => &[],
    };
    let written = changes.iter().filter_map(|change| match change {
        RecordChange::Create { attributes, .. } | RecordChange::Update { attributes, .. } => {
            attributes.proxied
        }
        RecordChange::Delete { .. } => None,
    });

    match written.max() {
        Some(true) => Some(ProxyState::Starting),
        None if event.is_proxied()? => Some(ProxyState::On),
        Some(false) | None => Some(ProxyState::Off),
    }
}

/// Finds the affected domains. A round need not cover all records, so the saved state stands in for
/// those without an event.
pub fn find<'e>(
    settings: &Settings,
    events: impl IntoIterator<Item = &'e RecordEvent>,
    state: &SavedState,
) -> Vec<ForwardedDomain> {
    let mut domains = find_candidates(settings, events, state);
    domains.retain(|domain| !domain.names.is_empty());
    domains
}

/// The same, including the domains in which Dynflare knows of no proxied hostname.
pub fn find_candidates<'e>(
    settings: &Settings,
    events: impl IntoIterator<Item = &'e RecordEvent>,
    state: &SavedState,
) -> Vec<ForwardedDomain> {
    let mut servers = Vec::new();
    for (name, account) in &settings.accounts {
        if let AccountSettings::Fields(account) = account
            && account.provider.forwarding != QueryForwarding::Never
        {
            servers.push((name, account.provider));
        }
    }
    if servers.is_empty() {
        return Vec::new();
    }

    let facts = Facts::new(settings, events, state);
    let mut domains = Vec::new();
    for (account, provider) in servers {
        let records = wanted_records(settings).filter(|record| record.account == *account);
        for (domain, records) in group(records.map(|record| (facts.domain_of(record), record))) {
            domains.push(facts.judge_domain(provider, domain, &records));
        }
    }
    domains
}

/// The notes with their remedies. Two servers of the same kind share the note about a domain.
pub fn notes(domains: &[ForwardedDomain]) -> Vec<Hint> {
    let likely = domains.iter().filter(|domain| domain.is_likely());
    likely
        .unique_by(|domain| (&domain.domain, domain.provider.id))
        .map(|domain| {
            Hint::from(domain.message())
                .and(domain.remedy())
                .and_command("to test it, run `dynflare doctor`", HintAction::Diagnose)
        })
        .collect()
}

/// The records that lead visitors to an address, and are not about to be deleted.
fn wanted_records(settings: &Settings) -> impl Iterator<Item = &RecordSettings> {
    settings.known_records().filter(|record| {
        let rtype = record.key().rtype;
        (rtype.is_address() || rtype == RecordType::Cname) && !record.has_ended()
    })
}

/// What the round and the saved state show about the records.
struct Facts<'f> {
    events: BTreeMap<AccountRrSetKey, &'f RecordEvent>,
    state: &'f SavedState,
    /// The hostnames at Cloudflare.
    proxies: BTreeMap<&'f str, ProxyState>,
}

impl<'f> Facts<'f> {
    fn new<'e: 'f>(
        settings: &'f Settings,
        events: impl IntoIterator<Item = &'e RecordEvent>,
        state: &'f SavedState,
    ) -> Self {
        let events: BTreeMap<_, _> =
            events.into_iter().map(|event| (event.account_rrset_key(), event)).collect();

        let is_at_cloudflare = |record: &&RecordSettings| {
            matches!(settings.accounts.get(&record.account), Some(AccountSettings::Cloudflare(_)))
        };
        let mut proxies = BTreeMap::new();
        let mut left_names = Vec::new();
        for record in wanted_records(settings).filter(is_at_cloudflare) {
            let key = record.account_rrset_key();
            let was_proxied = state.details(&key).is_some_and(|details| details.proxied);
            let saved = if was_proxied { ProxyState::On } else { ProxyState::Off };
            let proxy = events.get(&key).and_then(|event| proxy_state(event)).unwrap_or(saved);

            let of_name = proxies.entry(record.name().as_str()).or_insert(proxy);
            *of_name = proxy.max(*of_name);

            let left = match events.get(&key).map(|event| &event.outcome) {
                Some(RecordOutcome::LeftAlone(left)) => Some(left),
                Some(_) => None,
                None => state.left_name(&key),
            };
            if let Some(alias) = left.filter(|left| left.reason == LeftReason::Alias) {
                left_names.push((record.name().as_str(), alias));
            }
        }

        // An alias that is left alone has a proxy of its own, or that of its target.
        for (name, alias) in left_names {
            let of_target = proxies.get(alias.target.as_str()).copied().unwrap_or(ProxyState::Off);
            proxies.insert(name, if alias.is_proxied { ProxyState::On } else { of_target });
        }
        Self { events, state, proxies }
    }

    /// `records` are those of one local server in the domain.
    fn judge_domain(
        &self,
        provider: &'static ProviderInfo,
        domain: DomainName,
        records: &[&RecordSettings],
    ) -> ForwardedDomain {
        let is_proxied = |record: &&RecordSettings| self.proxy_of(record.name()) != ProxyState::Off;
        let proxied = records.iter().copied().filter(is_proxied).collect_vec();

        let names = proxied.iter().map(|record| record.name()).unique().cloned().collect_vec();
        let name_with = |proxy| names.iter().find(|name| self.proxy_of(name) == proxy);
        let has_active_proxy = name_with(ProxyState::On).is_some();
        let is_new = name_with(ProxyState::Starting).is_some()
            || proxied.iter().any(|record| self.is_created(record));

        ForwardedDomain {
            account: records[0].account.clone(),
            domain,
            names_to_test: self.names_to_test(records),
            has_active_proxy,
            is_new,
            names,
            provider,
            has_ipv6: records.iter().any(|record| self.has_ipv6_address(record)),
        }
    }

    /// Any hostname with a local address may be proxied, because a tunnel or another client can
    /// have its public record. Aliases come last, because the server answers all their queries.
    fn names_to_test(&self, records: &[&RecordSettings]) -> Vec<DomainName> {
        let is_proxied = |record: &RecordSettings| self.proxy_of(record.name()) == ProxyState::On;

        let mut candidates = records.to_vec();
        candidates.retain(|record| is_proxied(record) || self.has_local_address(record));
        candidates.sort_by_key(|record| (self.is_alias(record), !is_proxied(record)));

        let names = candidates.into_iter().map(RecordSettings::name).unique();
        names.take(MAX_TESTED_NAMES).cloned().collect()
    }

    fn has_local_address(&self, record: &RecordSettings) -> bool {
        let existing = self.event(record).and_then(|event| event.existing.as_ref());
        existing.is_some_and(|existing| has_only_local_addresses(&existing.values))
    }

    fn is_alias(&self, record: &RecordSettings) -> bool {
        match self.event(record).map(|event| &event.outcome) {
            Some(RecordOutcome::LeftAlone(left)) => left.reason == LeftReason::Alias,
            _ => record.key().rtype == RecordType::Cname,
        }
    }

    /// The proxy of the hostname itself, or else that of the closest wildcard.
    fn proxy_of(&self, name: &DomainName) -> ProxyState {
        let of_wildcard = || {
            std::iter::successors(name.parent(), DomainName::parent)
                .find_map(|parent| self.proxies.get(format!("*.{parent}").as_str()))
        };
        self.proxies.get(name.as_str()).or_else(of_wildcard).copied().unwrap_or(ProxyState::Off)
    }

    fn event(&self, record: &RecordSettings) -> Option<&RecordEvent> {
        self.events.get(&record.account_rrset_key()).copied()
    }

    /// The zone of a record, or its parent domain until the provider has named the zone.
    fn domain_of(&self, record: &RecordSettings) -> DomainName {
        let zone = record.zone.clone().or_else(|| self.event(record)?.zone.clone());
        let parent = || record.name().parent().filter(|parent| parent.parent().is_some());
        zone.or_else(parent).unwrap_or_else(|| record.name().clone())
    }

    fn is_created(&self, record: &RecordSettings) -> bool {
        self.event(record).is_some_and(|event| match &event.outcome {
            RecordOutcome::Changed(_, effect) | RecordOutcome::Pending(_, effect) => {
                !effect.added.is_empty() && effect.removed.is_empty()
            }
            _ => false,
        })
    }

    fn has_ipv6_address(&self, record: &RecordSettings) -> bool {
        let is_desired = self.event(record).is_some_and(|event| !event.desired_values().is_empty());
        let is_saved = !self.state.managed_values(&record.account_rrset_key()).is_empty();
        record.key().rtype == RecordType::Aaaa && (is_desired || is_saved)
    }
}

impl ForwardedDomain {
    /// Whether a hostname is proxied, and this kind of server is known to forward, so that a note
    /// is due without a test.
    pub fn is_likely(&self) -> bool {
        !self.names.is_empty() && self.provider.forwarding != QueryForwarding::Unknown
    }

    /// What may go wrong.
    pub fn message(&self) -> String {
        format!(
            "browsers at home may be unable to open {}, because {} can pass on the HTTPS records \
             of Cloudflare's proxy",
            join_some(&self.names),
            self.provider.name
        )
    }

    /// What prevents it.
    pub fn remedy(&self) -> String {
        let server = self.provider.name;
        let domain = &self.domain;

        match self.provider.forwarding {
            QueryForwarding::UnlessDenied => {
                let pattern = domain.as_str().replace('.', r"\.");
                let types = if self.has_ipv6 { "HTTPS" } else { "AAAA,HTTPS" };
                let rule = format!(r"(^|\.){pattern}$;querytype={types};reply=nodata");
                format!("in {server}, deny the regular expression `{rule}`")
            }
            QueryForwarding::InForwarderZone => format!(
                "if {domain} is a forwarder zone there, make it a primary zone, which must then \
                 contain all hostnames of the domain"
            ),
            QueryForwarding::Always | QueryForwarding::Never | QueryForwarding::Unknown => format!(
                "keep proxied hostnames out of {server}, so that devices at home connect through \
                 Cloudflare"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_the_web_ui_a_button_replaces_the_command_but_not_the_remedy() {
        let name = DomainName::parse("example.org").expect("a name");
        let domain = ForwardedDomain {
            account: "pihole".into(),
            domain: name.clone(),
            names_to_test: Vec::new(),
            has_active_proxy: true,
            is_new: true,
            names: vec![name],
            provider: dynflare_provider::registry::find("pihole").expect("a provider"),
            has_ipv6: false,
        };

        let note = notes(&[domain]).remove(0);
        assert_eq!(note.action(), Some(&HintAction::Diagnose));
        assert!(note.advice().ends_with("reply=nodata`"), "{}", note.advice());
    }
}
