//! Turns `update_unlisted` on or off, and shows beforehand which hostnames would follow. The task
//! changes no record.

use crate::draft::ConfigDraft;
use crate::file_edit::FileEdit;
use crate::own_addresses::OwnAddresses;
use crate::planned_zones::{TIME_FOR_QUESTIONS, list_zones};
use crate::prepared::PreparedEdit;
use crate::unlisted_names::notes::describe_large_account;
use crate::{EditError, further_zones};
use dynflare_command::output_file::check_writable;
use dynflare_config::following::FollowEffect;
use dynflare_config::{
    ClaimedNames, Environment, Origin, SecretsToRead, Settings, belongs_to_other_client,
};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::discovery::find_apps;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_messages::explanation::fault_cause;
use dynflare_report::follow_status;
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use dynflare_unlisted::follow::{self, FollowingHostnames};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// What the next change of address would do to the unlisted hostnames if the setting were on.
#[derive(Default)]
pub struct FollowPreview {
    /// The records that would get the new address.
    pub following: Vec<PreviewRecord>,
    /// Those that would keep theirs. The ones with this machine's address come first.
    pub staying: Vec<PreviewRecord>,
    /// Why no hostname would follow, or why the lists may lack some, as sentences.
    pub remarks: Vec<String>,
}

/// An A or AAAA record that the configuration does not list.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct PreviewRecord {
    /// Its hostname.
    pub name: DomainName,
    /// Its address.
    pub address: IpAddr,
    /// Whether this machine has that address.
    pub is_own_address: bool,
}

/// Whether a change of the file could give the setting another value.
pub fn can_save(settings: &Settings, environment: &Environment) -> bool {
    let is_overridden = matches!(settings.general.update_unlisted.origin, Origin::Variable(_));
    let is_writable = settings.config_file().is_some_and(|file| {
        check_writable(file).is_ok() && !belongs_to_other_client(file, environment)
    });
    is_writable && !is_overridden && settings.records_override.is_none()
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
    edit.summary = format!("turned `update_unlisted` {}", if is_on { "on" } else { "off" }).into();
    Ok(edit)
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
    let own = OwnAddresses::of_round(&events).current;

    if let FollowEffect::Blocked(obstacle) = forecast.effect {
        let reason = follow_status::reason(obstacle);
        preview.remarks.insert(0, format!("the setting has no effect, because {reason}"));
    } else if own.is_empty() || events.iter().any(|event| event.outcome.fault().is_some()) {
        let remark = "the update check fails at the moment, so these lists may be incomplete";
        preview.remarks.push(remark.to_owned());
    }

    let claimed = ClaimedNames::decided(Some(&settings), &state);
    preview.sort_records(&listings, &claimed, &forecast.hostnames, &own);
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
    let mut round = setup.round(settings, setup.records.clone(), state, RoundMode::Plan);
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
        let (used, further) = tokio::join!(
            list_zones(events, settings, adapters, TIME_FOR_QUESTIONS),
            further_zones::search(events, settings, adapters, TIME_FOR_QUESTIONS),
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
        claimed: &ClaimedNames<'_>,
        following: &FollowingHostnames,
        own: &BTreeSet<IpAddr>,
    ) {
        let mut records = Vec::new();
        for listing in listings {
            for record in listing.zone.hostnames().values().flatten() {
                let name = record.key.name.clone();
                if let Ok(address) = record.content.parse()
                    && !claimed.contains(&listing.account, &name)
                {
                    let is_own_address = own.contains(&address);
                    records.push(PreviewRecord { name, address, is_own_address });
                }
            }
        }

        // Two accounts can have the same zone.
        (self.following, self.staying) = records.into_iter().unique().partition(|record| {
            following.get(&record.name).is_some_and(|from| from.contains(&record.address))
        });
        self.staying.sort_by_key(|record| !record.is_own_address);
    }
}
