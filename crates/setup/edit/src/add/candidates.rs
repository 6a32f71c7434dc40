//! Chooses the entries for which an account is worth trying, their zones, and the types to read and
//! to plan. The [decision](crate::add::decision) chooses the final types.

use crate::add::account_search::with_parents;
use crate::add::trial::{AccountTrial, TrialKind};
use crate::add::{AddAudience, NewEntry};
use crate::lookup::{self, LookupResult};
use crate::name_answer::read_from_dns;
use dynflare_config::Settings;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_provider::Adapter;
use dynflare_provider::registry::{AdapterKind, ProviderInfo};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// A new entry with the zone and the types that it would have in an account.
#[derive(Clone)]
pub(super) struct EntryCandidate {
    pub(super) entry: NewEntry,
    /// The zone, if the entry must contain it.
    pub(super) zone: Option<DomainName>,
    /// Whether neither the user, the provider nor DNS has named this zone.
    pub(super) is_zone_assumed: bool,
    pub(super) types: Vec<RecordType>,
}

/// Where the existing names of an account are.
#[derive(Default)]
struct KnownDomains {
    parents: BTreeSet<Option<DomainName>>,
    names_and_zones: BTreeSet<DomainName>,
}

impl KnownDomains {
    /// Whether a name is a sibling or the parent of an existing name, or is within an existing name
    /// or zone.
    fn is_related(&self, name: &DomainName) -> bool {
        self.parents.contains(&name.parent())
            || self.parents.contains(&Some(name.clone()))
            || with_parents(name).any(|domain| self.names_and_zones.contains(&domain))
    }
}

impl AccountTrial<'_> {
    /// The entries for which the account is worth trying, and the others.
    pub(super) fn partition_plausible(
        &self,
        entries: Vec<NewEntry>,
    ) -> (Vec<NewEntry>, Vec<NewEntry>) {
        let mut known = KnownDomains::default();
        for record in self.records() {
            known.parents.insert(record.name().parent());
            known.names_and_zones.insert(record.name().clone());
            known.names_and_zones.extend(record.zone.clone());
        }

        // A resolver in the local network accepts every name, so it only gets related ones if no
        // other account has names.
        let gets_related_names = self.info.has_public_zones() || self.has_all_records();
        entries.into_iter().partition(|entry| {
            let has_related_name = gets_related_names && known.is_related(entry.name());
            self.is_plausible(entry, has_related_name)
        })
    }

    fn is_plausible(&self, entry: &NewEntry, has_related_name: bool) -> bool {
        if self.kind == TrialKind::New {
            return entry.provider.is_none_or(|provider| provider.id == self.info.id);
        }

        let is_previous_account =
            entry.moved.first().is_some_and(|record| record.account == self.account);
        if is_previous_account || !entry.accepts(self.account, Some(self.info)) {
            return false;
        }

        let own_zones = self.info.own_zones();
        self.can_be_asked(entry)
            || entry.name().longest_zone(&own_zones).is_some()
            || (own_zones.is_empty() && self.is_chosen(entry))
            || has_related_name
    }

    /// Whether the provider can tell if the account has the zone of an entry.
    fn can_be_asked(&self, entry: &NewEntry) -> bool {
        let is_at_other_provider = entry.provider.is_none()
            && lookup::domain_owner(entry.name()).is_some_and(|owner| owner.id != self.info.id);
        self.info.adapter != AdapterKind::Push
            && self.info.has_public_zones()
            && !is_at_other_provider
    }

    /// Whether the account may get an entry without the provider's confirmation.
    fn is_chosen(&self, entry: &NewEntry) -> bool {
        entry.account.is_some()
            || self.kind == TrialKind::Guessed
            || self.options.accepts_untested
            || (entry.provider.is_some() && !self.info.has_public_zones())
    }

    /// Gives each entry its zone and its types.
    pub(super) async fn candidates(&self, entries: Vec<NewEntry>) -> Vec<EntryCandidate> {
        let configured_zones = self.records().filter_map(|record| record.zone.clone());
        let mut known_zones = configured_zones.chain(self.info.own_zones()).unique().collect_vec();
        let default_types = self.types_to_plan();

        let mut candidates = Vec::new();
        for entry in entries {
            let mut zone = self.zone(&entry, &mut known_zones).await;

            // Scripts also set up machines that are not connected yet.
            let is_zone_assumed =
                zone.is_none() && !self.info.capabilities.zone_lookup && self.info.may_need_zone();
            if is_zone_assumed {
                let assumed = lookup::likely_domain(entry.name());
                known_zones.push(assumed.clone());
                zone = Some(assumed);
            }

            let types = entry.types.clone().unwrap_or_else(|| default_types.clone());
            candidates.push(EntryCandidate { entry, zone, is_zone_assumed, types });
        }
        candidates
    }

    /// The zone, if the entry must contain it. It is added to the `known` ones.
    async fn zone(&self, entry: &NewEntry, known: &mut Vec<DomainName>) -> Option<DomainName> {
        let given = entry.record.zone.as_ref().or(self.options.zone.as_ref());
        if given.is_some() || self.info.capabilities.zone_lookup {
            return given.cloned();
        }

        let name = entry.name();
        if name.longest_zone(&*known).is_none() && self.info.may_need_zone() {
            known.extend(lookup::public_zone(self.before, name).await.map(|(zone, _)| zone));
        }
        name.longest_zone(&*known).cloned()
    }

    /// If the user has left out IPv6 for all other names, it may be broken, and looking up the
    /// address would only cost time.
    fn types_to_plan(&self) -> Vec<RecordType> {
        let mut types = address_types(self.info);
        if has_only_ipv4(self.before) {
            types.truncate(1);
        }
        types
    }

    /// Plans IPv6 after all for the candidates that have an AAAA record, because it may be ours.
    /// Returns whether there are any. `results` are their A records.
    pub(super) async fn include_existing_ipv6(
        &self,
        candidates: &mut [EntryCandidate],
        results: &[LookupResult],
        adapter: Option<&Adapter>,
        settings: &Settings,
    ) -> bool {
        let all_types = address_types(self.info);
        let mut limited = candidates.iter_mut().collect_vec();
        limited.retain(|one| one.entry.types.is_none() && one.types != all_types);

        // For a script, the AAAA record only matters if the hostname would gain an A record.
        if self.options.audience == AddAudience::Script {
            let sets = results.iter().flatten().flatten().filter(|set| set.records.is_empty());
            let without_ipv4: BTreeSet<_> = sets.map(|set| &set.key.name).collect();
            limited.retain(|one| without_ipv4.contains(one.entry.name()));
        }

        let places =
            limited.iter().map(|one| self.place(one, RecordType::Aaaa, adapter)).collect_vec();

        let in_dns = read_from_dns(&places, settings).await;
        let at_provider = lookup::records(&places).await;

        let mut has_changed = false;
        for (candidate, place, result) in itertools::izip!(limited, &places, at_provider) {
            let is_at_provider = matches!(result, Ok(Some(found)) if !found.records.is_empty());
            let is_in_dns = in_dns.get(&place.key).is_some_and(|set| !set.values.is_empty());
            if is_at_provider || is_in_dns {
                candidate.types.clone_from(&all_types);
                has_changed = true;
            }
        }
        has_changed
    }
}

/// The types that a name without a type can have at this provider.
pub(super) fn address_types(info: &ProviderInfo) -> Vec<RecordType> {
    let count = if info.needs_account_per_record() { 1 } else { usize::MAX };
    info.families().map(RecordType::from).take(count).collect()
}

/// Whether the user has left out IPv6 for all names.
pub(super) fn has_only_ipv4(settings: &Settings) -> bool {
    let has_type = |rtype| settings.all_records().any(|record| record.key().rtype == rtype);
    has_type(RecordType::A) && !has_type(RecordType::Aaaa)
}
