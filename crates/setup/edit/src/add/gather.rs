//! Collects the [facts](crate::add::facts) about the new hostnames. Nothing is decided here, and
//! nothing is changed.

use crate::add::account_search::with_parents;
use crate::add::candidates::{address_types, has_only_ipv4};
use crate::add::facts::{
    AddFacts, NewHostname, NewRecordFacts, Objection, RecordContent, TypeRequest, ZoneFacts,
};
use crate::add::{AddAudience, AddOptions, www};
use crate::address_visibility::AddressVisibility;
use crate::entries::{ConfigEntries, ConfigEntry};
use crate::further_zones::{self, FurtherZones};
use crate::name_answer::read_from_dns;
use crate::name_change::events_by_key;
use crate::nat_warning::{self, NatCheck};
use crate::own_addresses::{OwnAddresses, has_public_address};
use crate::planned_zones::{self, ListingError};
use crate::prepared::{NamedRecord, PreparedEdit};
use crate::unlisted_names::{self, UnlistedName};
use crate::{EditError, follow_setting, lookup};
use dynflare_cli_common::detection::has_public_ipv6_interface;
use dynflare_config::{Origin, RecordSelector, RecordSettings, Settings};
use dynflare_core::address::Family;
use dynflare_core::address::parse_addresses;
use dynflare_core::name::DomainName;
use dynflare_core::plan::PlanRefusal;
use dynflare_core::record::{AccountRrSetKey, contains_content};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::LeftReason;
use dynflare_engine::event::{ExistingValues, RecordEvent, RecordOutcome};
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_messages::explanation::fault_cause;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// What the name servers return for the records of providers that cannot list them.
type DnsAnswers = BTreeMap<AccountRrSetKey, ExistingValues>;

/// Where the facts come from.
pub(super) struct FactSources<'s> {
    /// The draft, with an entry for each typed hostname.
    pub(super) edit: &'s PreparedEdit,
    /// The plan of a round for these entries.
    pub(super) verdicts: &'s [RecordEvent],
    /// The [`possible_updates`] of that plan.
    pub(super) events: &'s [RecordEvent],
    pub(super) options: &'s AddOptions,
    pub(super) settings: &'s Settings,
    /// The settings without the new hostnames.
    pub(super) before: &'s Settings,
}

impl FactSources<'_> {
    pub(super) async fn gather(&self, nat_check: Option<NatCheck>) -> Result<AddFacts, EditError> {
        let used_domains = UsedDomains::of(self.before);
        let state = self.edit.saved_state()?;
        let hostnames = self.new_hostnames(&used_domains).await;
        let ((mut listings, errors), mut further) =
            tokio::join!(self.list_zones(&hostnames), self.search_further_zones());
        listings.append(&mut further.listings);
        let nat = match nat_check {
            Some(check) => check.finish(self.events).await,
            None => None,
        };

        let mut visibility = AddressVisibility::of_zones(listings.iter().map(|one| &one.zone));
        visibility.add_listed(self.before, &state, &self.edit.draft);
        visibility.add_planned(self.events, &self.edit.draft);

        let mut addresses = OwnAddresses::of_round(self.events);
        let (in_use, new_zones): (Vec<_>, Vec<_>) = listings
            .into_iter()
            .partition(|listing| used_domains.contains(&listing.account, listing.zone.name()));
        let unlisted = self.find_unlisted(&new_zones, &in_use, &mut addresses, &state).await;

        let cleaner = self.settings.cleaner();
        let unread = errors.into_iter().map(|one| (one.zone, fault_cause(&one.fault, &cleaner)));
        let mut facts = AddFacts {
            hostnames,
            zones: in_use.into_iter().chain(new_zones).map(ZoneFacts::from).collect(),
            unread_zones: unread.collect(),
            further_zones: further,
            unlisted,
            can_follow: follow_setting::can_turn_on(self.settings),
            remaining_www: Vec::new(),
            addresses,
            may_have_ipv6: self.settings.pool.origin != Origin::Default
                || has_public_ipv6_interface().await,
            is_address_shared: nat_warning::is_address_shared(nat.as_ref(), self.events),
            nat,
            others_have_only_ipv4: has_only_ipv4(self.before),
            visibility,
            allowed: self.settings.general.allow.value.clone(),
        };

        // Behind CGNAT, a proxied hostname needs IPv6, even if no other hostname has it.
        if self.options.audience == AddAudience::Person && facts.is_behind_cgnat() {
            facts.addresses.look_up(Family::V6, self.settings, &state).await;
        }
        if self.options.audience == AddAudience::Person {
            facts.remaining_www = www::find(&facts, self.settings, &self.edit.draft).await;
        }
        Ok(facts)
    }

    /// The other hostnames with one of our addresses. `addresses` get an IP version that only
    /// these have.
    async fn find_unlisted(
        &self,
        new_zones: &[ZoneListing],
        in_use: &[ZoneListing],
        addresses: &mut OwnAddresses,
        state: &SavedState,
    ) -> Vec<UnlistedName> {
        let mut unlisted = unlisted_names::find(new_zones, addresses, self.settings, state).await;

        // In a zone that is in use, the user has already decided about those with the current one.
        if !addresses.previous.is_empty() {
            let others = unlisted_names::find(in_use, addresses, self.settings, state).await;
            unlisted.extend(others.into_iter().filter(|other| !other.previous.is_empty()));
        }

        let configured = self.settings.all_records().map(RecordSettings::name);
        let known: BTreeSet<_> =
            configured.chain(unlisted.iter().map(|one| &one.name)).cloned().collect();
        let accepted = self.options.accepted.iter().map(|offered| &offered.unlisted);
        let missing = accepted.filter(|one| {
            !known.contains(&one.name) && self.edit.draft.provider_of(&one.account).is_some()
        });
        for earlier in missing {
            let mut listings = new_zones.iter().chain(in_use);
            match listings.find(|listing| *listing.zone.name() == earlier.zone) {
                Some(listing) => unlisted.extend(earlier.as_listed_in(listing, &addresses.current)),
                None => unlisted.push(earlier.clone()),
            }
        }
        unlisted
    }

    async fn new_hostnames(&self, used_domains: &UsedDomains) -> Vec<NewHostname> {
        let entries = self.new_entries();
        let in_dns = self.ask_name_servers(&entries).await;
        let events = events_by_key(self.events);
        let verdicts = events_by_key(self.verdicts);

        let mut hostnames = Vec::new();
        for (entry, named) in entries {
            let account = &entry.record.account;
            let planned = entry.types.iter().filter_map(|rtype| events.get(&entry.key(*rtype)));
            let zone = planned.clone().find_map(|event| event.zone.clone());
            let is_zone_used =
                zone.as_ref().is_none_or(|zone| used_domains.contains(account, zone));
            let has_proxy = planned.clone().any(|event| {
                event.is_proxied() == Some(true) || event.planned_addresses().proxy == Some(true)
            });

            let mut records = BTreeMap::new();
            for event in planned.clone() {
                let verdict = verdicts[&event.account_rrset_key()];
                records.insert(event.key.rtype, record_facts(event, verdict, &in_dns));
            }

            hostnames.push(NewHostname {
                account: account.clone(),
                name: entry.record.name().clone(),
                label: entry.label.clone(),
                typed_alias: named.typed_alias.clone(),
                zone,
                is_first_in_zone: !is_zone_used
                    && planned.clone().any(|event| has_public_address(event)),
                type_request: self.type_request(&entry, named),
                is_name_only: entry.record.is_name_only(),
                is_proxied: entry.record.attributes.proxied.unwrap_or(has_proxy),
                records,
            });
        }

        // An entry that starts paused has no planned records.
        hostnames.retain(|hostname| !hostname.records.is_empty());
        hostnames
    }

    /// The entries with addresses that this task has written, in the order of the file.
    fn new_entries(&self) -> Vec<(ConfigEntry<'_>, &NamedRecord)> {
        let all = ConfigEntries::new(self.settings);
        let names = self.settings.records.iter().map(|record| record.name().as_str()).unique();

        let mut entries = Vec::new();
        for entry in names.flat_map(|name| all.find(&RecordSelector::for_addresses(None, name))) {
            if let Some(named) = self.edit.named.get(&entry.record.account_rrset_key())
                && named.is_new_entry
            {
                entries.push((entry, named));
            }
        }
        entries
    }

    fn type_request(&self, entry: &ConfigEntry<'_>, named: &NamedRecord) -> TypeRequest {
        let provider = self.edit.draft.provider_of(&entry.record.account);
        let has_one_type = provider.is_some_and(|info| address_types(info).len() == 1);

        if !named.has_automatic_types {
            TypeRequest::Given
        } else if has_one_type {
            TypeRequest::Implied
        } else if named.has_option("host_id") {
            TypeRequest::WithIpv6
        } else {
            TypeRequest::Automatic
        }
    }

    /// Only a person's choice between two planned types depends on these answers.
    async fn ask_name_servers(&self, entries: &[(ConfigEntry<'_>, &NamedRecord)]) -> DnsAnswers {
        if self.options.audience == AddAudience::Script {
            return DnsAnswers::new();
        }

        let mut records = Vec::new();
        for (entry, named) in entries {
            if named.has_automatic_types && entry.types.len() > 1 {
                records.extend(entry.selected.iter().copied());
            }
        }
        let places = lookup::places(records, self.settings, &self.edit.draft.adapters);
        read_from_dns(&places, self.settings).await
    }

    /// Lists the zones on which the offer, the proxy or the types of these hostnames depend.
    async fn list_zones(&self, hostnames: &[NewHostname]) -> (Vec<ZoneListing>, Vec<ListingError>) {
        let is_person = self.options.audience == AddAudience::Person;
        let time_limit = self.time_limit();

        let mut keys = BTreeSet::new();
        for hostname in hostnames {
            let records = || hostname.records.values();
            let may_need_proxy =
                !hostname.is_proxied && records().any(NewRecordFacts::gets_direct_address);
            let may_lose_ipv4 = hostname.type_request.allows_only_ipv6()
                && hostname.is_proxied
                && hostname.is_new();

            let replaces_address = records().any(|record| {
                record.has_public_address && record.content == RecordContent::OtherAddress
            });

            let has_offer = replaces_address || !self.options.accepted.is_empty();
            let may_be_asked = is_person && (may_need_proxy || may_lose_ipv4 || has_offer);
            if hostname.is_first_in_zone || may_be_asked {
                keys.extend(hostname.planned_types().into_iter().map(|rtype| hostname.key(rtype)));
            }
        }
        let mut events = self.events.to_vec();
        events.retain(|event| keys.contains(&event.account_rrset_key()));

        let adapters = &self.edit.draft.adapters;
        let known = &self.edit.zone_listings;
        let results =
            planned_zones::list_zones(&events, self.settings, adapters, known, time_limit);
        results.await.into_iter().partition_result()
    }

    /// A person is offered the hostnames of further zones once, with an account's first hostname.
    async fn search_further_zones(&self) -> FurtherZones {
        if self.options.audience == AddAudience::Script || self.options.is_limited_to_zone {
            return FurtherZones::default();
        }

        let configured = self.before.all_records().filter(|one| one.key().rtype.is_address());
        let used_accounts: BTreeSet<_> = configured.map(|record| &record.account).collect();
        let mut events = self.events.to_vec();
        events.retain(|event| !used_accounts.contains(&event.account));

        let adapters = &self.edit.draft.adapters;
        let known = &self.edit.zone_listings;
        further_zones::search(&events, self.settings, adapters, known, self.time_limit()).await
    }

    fn time_limit(&self) -> Duration {
        match self.options.audience {
            AddAudience::Person => planned_zones::TIME_FOR_QUESTIONS,
            AddAudience::Script => planned_zones::TIME_FOR_NOTES,
        }
    }
}

/// The domains in which an account already has a hostname.
struct UsedDomains(BTreeSet<(String, DomainName)>);

impl UsedDomains {
    fn of(settings: &Settings) -> Self {
        let mut domains = BTreeSet::new();
        for record in settings.all_records().filter(|record| record.key().rtype.is_address()) {
            domains
                .extend(with_parents(record.name()).map(|domain| (record.account.clone(), domain)));
        }
        Self(domains)
    }

    fn contains(&self, account: &str, zone: &DomainName) -> bool {
        self.0.contains(&(account.to_owned(), zone.clone()))
    }
}

/// The updates between which `add` can choose, including those that need the user's consent.
pub(super) fn possible_updates(plan: &[RecordEvent]) -> Vec<RecordEvent> {
    plan.iter().map(|event| event.with_consent.as_deref().unwrap_or(event).clone()).collect()
}

/// What the round's admission has said against a record.
fn objection(event: &RecordEvent) -> Option<Objection> {
    match &event.outcome {
        RecordOutcome::Refused(PlanRefusal::RevealsAddress(_)) => Some(Objection::RevealsAddress),
        RecordOutcome::LeftAlone(left) if left.reason == LeftReason::HiddenAddress => {
            Some(Objection::HidesIpv6)
        }
        RecordOutcome::LeftAlone(left) if left.wildcard.is_some() => {
            Some(Objection::WildcardLacksVersion)
        }
        _ if event.entry.is_omitted => Some(Objection::OmitsVersion),
        _ => None,
    }
}

fn record_facts(event: &RecordEvent, verdict: &RecordEvent, in_dns: &DnsAnswers) -> NewRecordFacts {
    let listed = event.existing.as_ref();
    let known = if event.provider.is_write_only() {
        in_dns.get(&event.account_rrset_key())
    } else {
        listed
    };

    NewRecordFacts {
        content: known.map_or(RecordContent::Unknown, |set| content(event, &set.values)),
        existing: listed.map_or_default(|set| parse_addresses(&set.values)),
        desired: parse_addresses(event.desired_values()),
        has_public_address: has_public_address(event),
        finds_no_address: event.desired_values().is_empty()
            && event.detections.iter().any(|report| !report.is_absent()),
        objection: objection(verdict),
        first_update: event.planned_addresses(),
    }
}

fn content(event: &RecordEvent, values: &[String]) -> RecordContent {
    let is_published = |value: &String| contains_content(event.key.rtype, values, value);

    if values.is_empty() {
        RecordContent::Nothing
    // A record with another address of this machine also stays unchanged.
    } else if event.outcome.is_unchanged() || event.desired_values().iter().any(is_published) {
        RecordContent::OwnAddress
    } else {
        RecordContent::OtherAddress
    }
}
