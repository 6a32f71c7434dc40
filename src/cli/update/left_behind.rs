//! Looks for [hostnames that were left behind](left_behind) after the round of an update.

use crate::cli::update::SingleRun;
use dynflare_command::progress;
use dynflare_engine::round::RoundOutcome;
use dynflare_report::left_behind::{self, LeftBehindAnnouncement};
use dynflare_round_setup::due_zones::DueZones;

/// Saves the addresses of the round, and lists the zones that are due. The state file must still be
/// open.
pub(super) async fn watch(
    run: &SingleRun<'_>,
    round: &RoundOutcome,
) -> Option<LeftBehindAnnouncement> {
    let SingleRun { settings, setup, state, output, .. } = run;
    if !state.is_usable() || !setup.can_list_zones() {
        return None;
    }

    let started = dynflare_engine::now();
    let has_address = left_behind::note_round(round, &mut state.lock(), started);
    if !has_address {
        return None;
    }

    let due = claim_due_zones(run, round, started).await?;
    let message = "looking for hostnames with your old IP address";
    let listings = progress::show_while(message, output, due.list()).await;

    let now = dynflare_engine::now();
    left_behind::take_announcement(&listings, settings, &mut state.lock(), started, now)
}

/// Returns the zones that are due, once the state file says that this run lists them. Otherwise,
/// each run would list them if that file is read-only, and so would another job in the same minute.
async fn claim_due_zones(run: &SingleRun<'_>, round: &RoundOutcome, now: u64) -> Option<DueZones> {
    let SingleRun { settings, setup, state, .. } = run;
    let find_due = || {
        // A provider that refuses all updates in a zone gets no further requests for it.
        let zones = round.records.iter().map(|event| match event.outcome.fault() {
            Some(_) => None,
            None => Some(event.zone.as_ref()?.as_str()),
        });
        DueZones::find(settings, setup, zones, &state.lock(), now)
    };

    // Most runs end here, and do not read the file again.
    find_due()?;
    state.refresh();
    let due = find_due()?;

    due.note_attempt(&mut state.lock(), now);
    state.save().await;
    state.is_usable().then_some(due)
}
