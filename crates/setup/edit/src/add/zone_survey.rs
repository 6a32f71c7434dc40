//! A user types `vpn.example.org`, and the zone has further hostnames with the same address. Those
//! would break at the next change of address. If they all use Cloudflare's proxy, the new hostname
//! would also reveal the address.
//!
//! This module lists the zone once, and prepares the questions about both. A script gets a note and
//! a warning instead.

use crate::EditError;
use crate::add::account_search::with_parents;
use crate::entries::list_names;
use crate::own_addresses::{OwnAddresses, has_public_address};
use crate::prepared::PreparedEdit;
use crate::unlisted_names::{self, MAX_OFFERED, UnlistedName, notes};
use crate::zone_choices::{AddAudience, OfferedName, ProxyChoice};
use crate::zone_listing::{self, ListingError, ZoneListing};
use dynflare_config::Settings;
use dynflare_core::dns_finding::has_only_local_addresses;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Compares the new hostnames with the rest of their zones.
pub(super) struct ZoneSurvey<'s> {
    /// The planned updates of the typed hostnames.
    pub(super) events: &'s [RecordEvent],
    pub(super) addresses: OwnAddresses,
    /// Whether CGNAT or a VPN gives other connections the same address.
    pub(super) is_address_shared: bool,
    pub(super) settings: &'s Settings,
    /// The settings without the new hostnames.
    pub(super) before: &'s Settings,
}

impl ZoneSurvey<'_> {
    /// Adds the questions, notes and warnings to the edit.
    pub(super) async fn run(mut self, edit: &mut PreparedEdit) -> Result<(), EditError> {
        let used_domains = UsedDomains::of(self.before);
        let mut listings = self.list_zones(edit, &used_domains).await;
        for listing in &listings {
            self.protect_hidden_address(edit, listing);
            if edit.audience == AddAudience::Person {
                self.note_matching_wildcards(edit, listing);
            }
        }

        // The user has already decided about the other hostnames of a zone that is in use.
        listings.retain(|listing| !used_domains.contains(&listing.account, &listing.zone));
        let state = edit.saved_state()?;
        let unlisted =
            unlisted_names::find(&listings, &mut self.addresses, self.settings, &state).await;

        if edit.audience == AddAudience::Script || unlisted.len() > MAX_OFFERED {
            for note in notes::describe(&unlisted, self.settings) {
                edit.note(Hint::from(note.message).and(note.hint));
            }
        } else {
            edit.choices.offered = self.offer(unlisted);
        }
        Ok(())
    }

    /// Lists the zones that get their first hostname, or a record without the proxy.
    async fn list_zones(
        &self,
        edit: &mut PreparedEdit,
        used_domains: &UsedDomains,
    ) -> Vec<ZoneListing> {
        let is_first = |event: &RecordEvent| {
            let is_new_zone = |zone| !used_domains.contains(&event.account, zone);
            has_public_address(event) && event.zone.as_ref().is_some_and(is_new_zone)
        };
        let mut events = self.events.to_vec();
        events.retain(|event| is_first(event) || creates_direct_record(event, edit));

        let time_limit = match edit.audience {
            AddAudience::Person => zone_listing::TIME_FOR_QUESTIONS,
            AddAudience::Script => zone_listing::TIME_FOR_NOTES,
        };
        let results =
            zone_listing::list_zones(&events, self.settings, &edit.draft.adapters, time_limit)
                .await;

        let (listings, errors): (Vec<_>, Vec<_>) = results.into_iter().partition_result();
        edit.warnings.extend(errors.iter().map(|error| self.listing_warning(error)));
        listings
    }

    fn listing_warning(&self, ListingError { zone, fault }: &ListingError) -> Problem {
        Problem::warning(format!("cannot list the other hostnames of {zone}"))
            .with_cause(fault_cause(fault, &self.settings.cleaner()))
            .with_hint(
                "check at Cloudflare whether you need to add any of them, and whether your new \
                 hostname needs the proxy to keep your IP address hidden",
            )
    }

    fn protect_hidden_address(&self, edit: &mut PreparedEdit, listing: &ZoneListing) {
        let mut names = self.revealing_names(edit, listing);

        if edit.audience == AddAudience::Script {
            // The plan has its own warning for a hostname that leaves a proxied wildcard.
            names.retain(|name| !listing.has_proxied_wildcard_for(name));
            edit.warnings.extend(revealing_warning(&names));
            return;
        }

        for name in names {
            let account = listing.account.clone();
            let zone = listing.zone.clone();
            edit.choices.proxies.push(ProxyChoice { account, zone, name, uses_proxy: true });
        }
    }

    /// `*.example.org` is often an alias of `example.org`. If a new hostname keeps every address
    /// that it has in this way, the user need not confirm a redirection.
    fn note_matching_wildcards(&self, edit: &mut PreparedEdit, listing: &ZoneListing) {
        let in_zone = self.events.iter().filter(|event| listing.contains(event));
        for (name, events) in in_zone.into_group_map_by(|event| event.key.name.clone()) {
            let before = listing.wildcard_addresses(&name);
            let after = events.iter().flat_map(|event| parse_addresses(event.desired_values()));
            let keeps_addresses = !before.is_empty() && before.is_subset(&after.collect());

            for event in events {
                if let Some(named) = edit.named.get_mut(&event.account_rrset_key()) {
                    named.has_matching_wildcard = keeps_addresses;
                }
            }
        }
    }

    /// The new hostnames of a zone that would publish an address which the proxy hides now.
    fn revealing_names(&self, edit: &PreparedEdit, listing: &ZoneListing) -> Vec<DomainName> {
        let proxied = listing.addresses(true);
        let direct = listing.addresses(false);

        // A LAN interface can also have a public IPv6 address, but the proxy applies to both types.
        let events = || self.events.iter().filter(|event| listing.contains(event));
        let local = events().filter(|event| has_only_local_addresses(event.desired_values()));
        let local_names: BTreeSet<_> = local.map(|event| &event.key.name).collect();

        let mut names = Vec::new();
        for event in events().filter(|event| !local_names.contains(&event.key.name)) {
            let name = &event.key.name;
            if listing.names.contains_key(name) || !creates_direct_record(event, edit) {
                continue;
            }

            let own = self.addresses_of(event);
            let is_hidden = !own.is_disjoint(&proxied) && own.is_disjoint(&direct);
            let is_guided = edit.audience == AddAudience::Person;
            if is_hidden || (is_guided && listing.wildcard_leads_to_proxy(name)) {
                names.push(name.clone());
            }
        }
        names.into_iter().unique().collect()
    }

    /// The addresses that the zone may have for the connection to which this record leads.
    fn addresses_of(&self, event: &RecordEvent) -> BTreeSet<IpAddr> {
        let mut addresses: BTreeSet<_> = parse_addresses(event.desired_values()).collect();
        if has_public_address(event) {
            addresses.extend(&self.addresses.current);
            addresses.extend(&self.addresses.previous);
        }
        addresses
    }

    /// Only preselects the hostnames that already share an address with a typed one. Otherwise, a
    /// laptop that gets its own hostname would take those of the home along.
    fn offer(&self, names: Vec<UnlistedName>) -> Vec<OfferedName> {
        let public = self.events.iter().filter(|event| has_public_address(event));
        let existing = public.filter_map(|event| event.existing.as_ref());
        let typed: BTreeSet<_> = existing.flat_map(|set| parse_addresses(&set.values)).collect();

        let mut offered = Vec::new();
        for unlisted in names {
            let is_selected = !self.is_address_shared
                && unlisted.previous.is_empty()
                && unlisted.current.iter().any(|address| typed.contains(address));
            offered.push(OfferedName { unlisted, is_selected });
        }
        offered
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

/// Whether a new entry publishes a public address without the proxy, although the user has not
/// asked for that.
fn creates_direct_record(event: &RecordEvent, edit: &PreparedEdit) -> bool {
    let RecordOutcome::Pending(steps, _) = &event.outcome else { return false };
    let Some(named) = edit.named.get(&event.account_rrset_key()) else { return false };
    let is_direct = |change: &RecordChange| match change {
        RecordChange::Create { attributes, .. } => attributes.proxied != Some(true),
        RecordChange::Update { .. } | RecordChange::Delete { .. } => false,
    };

    event.is_address()
        && named.is_new_entry
        && !named.has_option("proxied")
        && steps.changes().iter().any(is_direct)
        && !has_only_local_addresses(event.desired_values())
}

fn revealing_warning(names: &[DomainName]) -> Option<Problem> {
    if names.is_empty() {
        return None;
    }

    let title = format!(
        "{} will make your IP address public, which Cloudflare's proxy hides for your other \
         hostnames",
        list_names(names)
    );
    let hint = "to keep it hidden, add the option `proxied=true`, which only works for websites";
    Some(Problem::warning(title).with_hint(hint))
}

fn parse_addresses(values: &[String]) -> impl Iterator<Item = IpAddr> {
    values.iter().filter_map(|value| value.parse().ok())
}
