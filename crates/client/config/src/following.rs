//! What a configuration and the saved state say about `update_unlisted`: whether the setting has an
//! effect, which accounts it searches, and whether one hostname follows.
//!
//! The update and all reports ask these functions, so that no report promises something else than
//! what happens. The crate `dynflare-unlisted` has the rules that change the state.

use crate::claimed_names::ClaimedNames;
use crate::records::record::RecordSettings;
use crate::settings::Settings;
use crate::values::origin::Origin;
use dynflare_core::address::Family;
use dynflare_core::desired::OwnerMark;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::{AccountRrSetKey, Record, RecordAttributes};
use dynflare_core::saved_state::{AddressDoubt, SavedRrSetState, SavedState, UnlistedState};
use dynflare_provider::cloudflare;
use dynflare_provider::zone_guess::guess_zone;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// What `update_unlisted` does at the next change of address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FollowEffect {
    /// The setting is off.
    Off,
    /// It is on, but no hostname follows.
    Blocked(FollowObstacle),
    /// Hostnames follow at least one of this machine's addresses.
    Active,
}

/// Why no hostname follows although the setting is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FollowObstacle {
    /// Dynflare updates no hostname at Cloudflare.
    NoCloudflare,
    /// All listed hostnames at Cloudflare are paused.
    Paused,
    /// No hostname gets the public address of the default route.
    NoPublicAddress,
    /// The state is not saved, so a restart during a detour would look like a first start.
    NoSavedState,
    /// The address may not be that of this machine's only connection.
    Address(AddressDoubt),
}

impl FollowEffect {
    /// The effect in a check with these settings.
    pub fn of(settings: &Settings, unlisted: &UnlistedState) -> Self {
        if !settings.general.update_unlisted.value {
            return Self::Off;
        }
        let obstacle = obstacle_in_settings(settings).or_else(|| obstacle_in_addresses(unlisted));
        obstacle.map_or(Self::Active, Self::Blocked)
    }

    /// The effect in the jobs that have saved a state. `dynflare status` may lack the variables and
    /// arguments of a cron job, so its own settings only count as far as they say something.
    pub fn of_saved_jobs(settings: Option<&Settings>, unlisted: &UnlistedState) -> Self {
        let explicit = settings.filter(|own| own.general.update_unlisted.origin != Origin::Default);
        match explicit {
            _ if !unlisted.following().is_on() => Self::Off,
            Some(own) if !own.general.update_unlisted.value => Self::Off,
            Some(own) if !own.is_without_records() || own.has_record_list => {
                Self::of(own, unlisted)
            }
            Some(_) | None => obstacle_in_addresses(unlisted).map_or(Self::Active, Self::Blocked),
        }
    }
}

fn obstacle_in_settings(settings: &Settings) -> Option<FollowObstacle> {
    // Most commands do not search for apps, and names on the command line leave out accounts.
    let has_apps = settings.discovery.is_some();
    let may_be_cloudflare = |record: &RecordSettings| {
        settings.provider_ids.get(&record.account).is_none_or(|id| *id == cloudflare::INFO.id)
    };
    let records = || settings.records.iter().chain(&settings.unselected);

    let has_cloudflare_account = settings.provider_ids.values().contains(&cloudflare::INFO.id);
    if !(records().any(may_be_cloudflare) || (has_apps && has_cloudflare_account)) {
        let is_paused = settings.paused.iter().any(|record| is_at_cloudflare(record, settings));
        return Some(if is_paused { FollowObstacle::Paused } else { FollowObstacle::NoCloudflare });
    }
    if !has_apps && !records().any(is_public) {
        return Some(FollowObstacle::NoPublicAddress);
    }
    if settings.state_dir.value.is_none() && settings.general.lease.value.is_none() {
        return Some(FollowObstacle::NoSavedState);
    }

    let pool = &settings.pool.value;
    if !pool.is_empty() && pool.iter().all(|source| !source.fixed_addresses().is_empty()) {
        return Some(FollowObstacle::Address(AddressDoubt::Static));
    }
    None
}

/// The first doubt, if there is one about each current address.
fn obstacle_in_addresses(unlisted: &UnlistedState) -> Option<FollowObstacle> {
    let doubts = unlisted.current_addresses().into_iter().map(|address| unlisted.doubt(address));
    let doubts: Vec<AddressDoubt> = doubts.collect::<Option<_>>()?;
    doubts.first().copied().map(FollowObstacle::Address)
}

/// Whether Dynflare updates a hostname at the only provider whose zones it can search.
pub fn has_cloudflare_hostname(settings: &Settings) -> bool {
    settings.records.iter().any(|record| is_at_cloudflare(record, settings))
}

fn is_at_cloudflare(record: &RecordSettings, settings: &Settings) -> bool {
    settings.provider_ids.get(&record.account) == Some(&cloudflare::INFO.id)
}

/// Whether a record gets the public address of the default route.
pub fn is_public(record: &RecordSettings) -> bool {
    record.key().rtype.is_address()
        && !record.template.families().is_empty()
        && record.source.is_none()
        && record.uplink_selection.names().is_empty()
}

/// The accounts whose further zones are searched, each with its first record that gets the public
/// address. With `zone_id`, the user has said which zone is meant, and the account is left out.
pub fn searched_accounts(settings: &Settings) -> impl Iterator<Item = &RecordSettings> {
    let with_zone_id = settings.all_records().filter(|record| record.zone_id.is_some());
    let limited: BTreeSet<_> = with_zone_id.map(|record| &record.account).collect();

    let public = settings.records.iter().filter(|record| is_public(record));
    public.unique_by(|record| &record.account).filter(move |one| !limited.contains(&one.account))
}

/// Decides whether one hostname follows.
pub struct FollowRule<'a> {
    claimed: ClaimedNames<'a>,
    /// The mark of this instance.
    pub owner: &'a OwnerMark,
}

impl<'a> FollowRule<'a> {
    /// The rule for a job with these settings.
    pub fn new(settings: &'a Settings, state: &SavedState) -> Self {
        Self { claimed: ClaimedNames::decided(Some(settings), state), owner: &settings.owner.value }
    }

    /// The record among those of one hostname that follows when this machine leaves an address.
    pub fn following_record<'r>(
        &self,
        records: &'r [Record],
        zone: &ZoneQuery,
        from: IpAddr,
        unlisted: &UnlistedState,
    ) -> Option<&'r Record> {
        let record = self.eligible_record(records, &zone.account, from)?;
        unlisted.lets_follow(from, zone, &record.key.name).then_some(record)
    }

    /// The record that would do so if the saved lists did not hold its hostname back.
    pub fn eligible_record<'r>(
        &self,
        records: &'r [Record],
        account: &str,
        from: IpAddr,
    ) -> Option<&'r Record> {
        let of_type = records.iter().filter(|record| record.key.rtype == Family::of(from).into());
        let record = of_type.exactly_one().ok()?;
        let name = &record.key.name;

        let mut comments = records.iter().filter_map(|one| one.attributes.comment.as_deref());
        let follows = record.content.parse() == Ok(from)
            && !comments.any(|comment| self.owner.is_other_owner_named(comment))
            && !self.claimed.contains(account, name);
        follows.then_some(record)
    }
}

/// Applies the [rule](FollowRule) to the records that have left the configuration, with the values
/// that the state has for them.
pub struct SavedFollowers<'a> {
    rule: FollowRule<'a>,
    state: &'a SavedState,
    /// The accounts in which all zones are searched.
    accounts: BTreeSet<&'a str>,
    /// The accounts and the likely zones of the configured records.
    used_zones: BTreeSet<(&'a str, String)>,
}

impl<'a> SavedFollowers<'a> {
    /// `None` if no hostname follows.
    pub fn new(settings: &'a Settings, state: &'a SavedState) -> Option<Self> {
        let unlisted = state.unlisted();
        let effect = match FollowEffect::of(settings, unlisted) {
            FollowEffect::Off => FollowEffect::of_saved_jobs(Some(settings), unlisted),
            effect => effect,
        };
        if effect != FollowEffect::Active {
            return None;
        }

        let is_searchable = |record: &&RecordSettings| is_at_cloudflare(record, settings);
        let searched = searched_accounts(settings).filter(is_searchable);
        let used = settings.records.iter().filter(is_searchable);
        Some(Self {
            rule: FollowRule::new(settings, state),
            state,
            accounts: searched.map(|record| record.account.as_str()).collect(),
            used_zones: used.map(|one| (&*one.account, guess_zone(one.name().as_str()))).collect(),
        })
    }

    /// Whether the reports leave out such a record, because it follows. If Dynflare has taken it
    /// over from another address, that may have been a mistake, and the user needs that address.
    pub fn needs_no_note(&self, key: &AccountRrSetKey, entry: &SavedRrSetState) -> bool {
        self.state.replaced_address(key).is_none() && self.contains(key, entry)
    }

    /// Whether such a record gets the next address anyway.
    pub fn contains(&self, key: &AccountRrSetKey, entry: &SavedRrSetState) -> bool {
        let AccountRrSetKey { account, key } = key;
        let [value] = entry.published.as_slice() else { return false };
        let Ok(from) = value.parse() else { return false };

        let unlisted = self.state.unlisted();
        let is_covered = self.accounts.contains(account.as_str())
            || self.used_zones.contains(&(account, guess_zone(key.name.as_str())));
        if !is_covered || unlisted.doubt(from).is_some() {
            return false;
        }

        // A hostname that is in no listed zone stands for its own zone, which has no list.
        let stay = unlisted.following().stays.get(&from);
        let listed = stay.iter().flat_map(|stay| stay.zones.keys());
        let listed = listed.filter(|zone| zone.account == *account).map(|zone| &zone.name);
        let zone = ZoneQuery::new(account, key.name.longest_zone(listed).unwrap_or(&key.name));

        let record = Record {
            id: String::new(),
            key: key.clone(),
            content: value.clone(),
            attributes: RecordAttributes::default(),
        };
        self.rule.following_record(&[record], &zone, from, unlisted).is_some()
    }
}
