//! Turns `update_unlisted` on or off, and shows beforehand which hostnames would follow. The task
//! changes no record.

mod staying;

use crate::draft::ConfigDraft;
use crate::file_edit::FileEdit;
use crate::own_addresses::OwnAddresses;
use crate::planned_zones::{TIME_FOR_QUESTIONS, list_zones};
use crate::prepared::PreparedEdit;
use crate::unlisted_names::notes::describe_large_account;
use crate::{EditError, further_zones};
use dynflare_cli_common::output_file::check_writable;
use dynflare_config::following::{FollowEffect, is_public};
use dynflare_config::record::{complete_notation, with_options};
use dynflare_config::{
    Environment, Origin, RecordSettings, SecretsToRead, Settings, belongs_to_other_client,
};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use dynflare_core::saved_state::{SavedState, UnlistedState};
use dynflare_daemon::discovery::find_apps;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_engine::zone_listing::{ZoneListing, ZoneListings};
use dynflare_messages::explanation::fault_cause;
use dynflare_report::follow_status;
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use dynflare_unlisted::follow::{self, FollowForecast};
use itertools::Itertools as _;
use staying::StayFacts;
pub use staying::StayReason;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// What the next change of address would do to the unlisted hostnames if the setting were on.
#[derive(Default)]
pub struct FollowPreview {
    /// The records that would get the new address.
    pub following: Vec<PreviewRecord>,
    /// Those that would only get it once the current address has lasted for a day.
    pub waiting: Vec<PreviewRecord>,
    /// Those that would keep theirs. The ones with this machine's address come first.
    pub staying: Vec<PreviewRecord>,
    /// Why no hostname would follow, or why the lists may lack some, as sentences.
    pub remarks: Vec<String>,
    /// Whether the setting can have no effect.
    pub is_blocked: bool,
}

/// An A or AAAA record that Dynflare does not update.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct PreviewRecord {
    /// Its hostname.
    pub name: DomainName,
    /// Its address.
    pub address: IpAddr,
    /// Why it would not follow, although this machine has that address.
    pub reason: Option<StayReason>,
    /// The entry that lists the hostname with each type that has this machine's address.
    pub entry: String,
}

/// Whether a change of the file could give the setting another value.
pub fn can_save(settings: &Settings, environment: &Environment) -> bool {
    let is_overridden = matches!(settings.general.update_unlisted.origin, Origin::Variable(_));
    let is_writable = settings.config_file().is_some_and(|file| {
        check_writable(file).is_ok() && !belongs_to_other_client(file, environment)
    });
    is_writable && !is_overridden && settings.records_override.is_none()
}

/// Whether the setting is off, and turning it on in the file would make hostnames follow.
pub(crate) fn can_turn_on(settings: &Settings) -> bool {
    let setting = &settings.general.update_unlisted;
    if setting.value || matches!(setting.origin, Origin::Variable(_)) {
        return false;
    }

    let mut with_setting = settings.clone();
    with_setting.general.update_unlisted.value = true;
    FollowEffect::of(&with_setting, &UnlistedState::default()) == FollowEffect::Active
}

/// The task that gives the setting this value.
pub fn switch(draft: ConfigDraft, is_on: bool) -> Result<PreparedEdit, EditError> {
    let setting = draft.settings_without_secrets()?.general.update_unlisted.clone();
    let mut edit = PreparedEdit::new(draft);
    if setting.value == is_on {
        return Ok(edit);
    }

    if let Origin::Variable(name) = &setting.origin {
        let cause = format!("the environment variable {name} overrides the file");
        let hint = format!("set `{name}={is_on}`");
        return Err(EditError::failed("cannot change `update_unlisted`", &cause, Some(&hint)));
    }

    edit.apply(&FileEdit::SetUpdateUnlisted(is_on))?;
    let verb = if is_on { "let" } else { "stopped letting" };
    edit.summary = format!("{verb} your other hostnames follow").into();
    Ok(edit)
}

/// Adds a note if unlisted hostnames have followed with the settings from `before` the change, and
/// no longer do.
pub(crate) fn note_end(edit: &mut PreparedEdit, before: &Settings) -> Result<(), EditError> {
    let effect = |settings: &Settings| FollowEffect::of(settings, &UnlistedState::default());
    if effect(before) == FollowEffect::Active
        && let FollowEffect::Blocked(obstacle) = effect(&*edit.draft.settings_without_secrets()?)
    {
        edit.note(format!(
            "your unlisted hostnames no longer follow your IP address, because {}; {}",
            follow_status::reason(obstacle),
            follow_status::remedy(obstacle)
        ));
    }
    Ok(())
}

/// Plans a check with the setting, and lists the zones that it covers.
pub async fn preview(draft: &ConfigDraft) -> Result<FollowPreview, EditError> {
    let mut settings = Settings::clone(&*draft.settings(SecretsToRead::ReadRecords)?);
    settings.general.update_unlisted.value = true;
    let mut state = round_setup::read_saved_state(&settings).saved_state;
    let events = plan(&mut settings, &mut state, &draft.adapters).await;

    let mut preview = FollowPreview::default();
    let listings = preview.list_covered_zones(&events, &settings, &draft.adapters).await;
    let forecast = follow::forecast(&listings, &events, &settings, &state);

    // An unlisted hostname can have an IP version that no listed one has.
    let mut own = OwnAddresses::of_round(&events);
    let records = listings.iter().flat_map(|listing| listing.zone.hostnames().values().flatten());
    let families: BTreeSet<_> = records.filter_map(|record| record.key.rtype.family()).collect();
    for family in families {
        own.look_up_briefly(family, &settings, &state).await;
    }

    let mut facts = StayFacts::new(&settings, &state);
    let public = settings.records.iter().filter(|record| is_public(record));
    facts.used_families = public.filter_map(|record| record.key().rtype.family()).collect();
    let doubted = own.current.iter().filter(|address| state.unlisted().doubt(**address).is_some());
    facts.blocked_families = doubted.map(|address| Family::of(*address)).collect();

    let fault = events.iter().find_map(|event| event.outcome.fault());
    if let FollowEffect::Blocked(obstacle) = forecast.effect {
        let reason = follow_status::reason(obstacle);
        preview.remarks.insert(0, format!("the setting has no effect, because {reason}"));
        preview.is_blocked = true;
        facts.blocked_families.extend(Family::BOTH);
    } else if let Some(fault) = fault {
        let cause = fault_cause(fault, &settings.cleaner());
        preview
            .remarks
            .push(format!("these lists may be incomplete, because updates fail: {cause}"));
    } else if own.current.is_empty() {
        let remark = "these lists may be incomplete, because your IP address is unknown";
        preview.remarks.push(remark.to_owned());
    }

    preview.sort_records(&listings, &settings, &facts, &forecast, &own.current);
    Ok(preview)
}

/// Adds the apps to the settings, and plans all records.
async fn plan(
    settings: &mut Settings,
    state: &mut SavedState,
    adapters: &OpenAdapters,
) -> Vec<RecordEvent> {
    let network = round_setup::network(settings);
    find_apps(settings, &network, state, dynflare_engine::now()).await;

    let setup = RoundSetup::with_adapters(network, settings, adapters);
    let state = StateHandle::new(state.clone(), None);
    let mut round = setup.round(settings, setup.records.to_vec(), state, RoundMode::Plan);
    // The forecast does not depend on what the name servers return.
    round.dns = None;
    Box::pin(round.run()).await.records
}

impl FollowPreview {
    /// Adds a remark about each zone that is missing from the result.
    async fn list_covered_zones(
        &mut self,
        events: &[RecordEvent],
        settings: &Settings,
        adapters: &OpenAdapters,
    ) -> Vec<ZoneListing> {
        let known = ZoneListings::default();
        let (used, further) = tokio::join!(
            list_zones(events, settings, adapters, &known, TIME_FOR_QUESTIONS),
            further_zones::search(events, settings, adapters, &known, TIME_FOR_QUESTIONS),
        );
        let (mut listings, errors): (Vec<_>, Vec<_>) = used.into_iter().partition_result();
        listings.extend(further.listings);

        let cleaner = settings.cleaner();
        for error in errors.iter().chain(&further.errors) {
            let cause = fault_cause(&error.fault, &cleaner);
            self.remarks.push(format!("cannot list the hostnames of {}: {cause}", error.zone));
        }
        for fault in &further.account_faults {
            let cause = fault_cause(fault, &cleaner);
            self.remarks.push(format!("cannot list your other domains: {cause}"));
        }
        if further.has_too_many_zones {
            self.remarks.push(describe_large_account().message);
        }
        listings
    }

    fn sort_records(
        &mut self,
        listings: &[ZoneListing],
        settings: &Settings,
        facts: &StayFacts<'_>,
        forecast: &FollowForecast,
        own: &BTreeSet<IpAddr>,
    ) {
        let updated: BTreeSet<_> = settings.records.iter().map(RecordSettings::key).collect();
        let hostnames = listings.iter().flat_map(|listing| {
            listing.zone.hostnames().iter().map(move |(name, records)| (listing, name, records))
        });

        // Two accounts can have the same zone.
        for (listing, name, records) in hostnames.unique_by(|(_, name, _)| *name) {
            let entry = entry_for(listing, name, records, own);
            for record in records.iter().filter(|record| !updated.contains(&record.key)) {
                let Some(address) = record.address() else { continue };
                let shown = PreviewRecord {
                    name: name.clone(),
                    address,
                    reason: None,
                    entry: entry.clone(),
                };

                if forecast.hostnames.get(name).is_some_and(|from| from.contains(&address)) {
                    self.following.push(shown);
                } else if own.contains(&address) {
                    let family = Family::of(address);
                    let reason = facts.reason(&listing.account, &record.key, family, records);
                    if reason == StayReason::HeldBack && forecast.waiting.contains(name) {
                        self.waiting.push(shown);
                    } else {
                        self.staying.push(PreviewRecord { reason: Some(reason), ..shown });
                    }
                } else if !facts.is_claimed(&listing.account, name) {
                    self.staying.push(shown);
                }
            }
        }
        self.staying.sort_by_key(|record| record.reason.is_none());
    }
}

fn entry_for(
    listing: &ZoneListing,
    name: &DomainName,
    records: &[Record],
    own: &BTreeSet<IpAddr>,
) -> String {
    let is_own = |record: &&Record| record.address().is_some_and(|value| own.contains(&value));
    let types: Vec<RecordType> =
        records.iter().filter(is_own).map(|record| record.key.rtype).sorted().dedup().collect();

    let entry = complete_notation(&listing.account, Some(listing.zone.name()), &types, name);
    let options = listing.zone_id.as_ref().map(|id| format!("zone_id={id}"));
    with_options(&entry, &options.unwrap_or_default())
}
