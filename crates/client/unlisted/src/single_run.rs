//! Looks after the unlisted hostnames at the end of a single run, for example from cron.

use crate::address_facts;
use crate::due_listings::{CheckOrigin, DueZones, LeftBehindAnnouncement};
use crate::first_run::FirstChanges;
use crate::follow::{FollowNews, FollowUp};
use crate::zones::{RecordZones, UnlistedContext};
use dynflare_engine::now;
use dynflare_engine::round::RoundOutcome;
use dynflare_messages::problem::Problem;
use dynflare_report::history::History;
use dynflare_report::history_event::HistoryEvent;
use itertools::Itertools as _;
use std::sync::mpsc;

/// What has happened to the unlisted hostnames after a single run.
#[derive(Default)]
pub struct UnlistedOutcome {
    /// The records that have followed the address. They are in the history already.
    pub changes: Vec<HistoryEvent>,
    /// The failures that can repeat in each run, as sentences.
    pub failures: Vec<String>,
    /// The notes about hostnames that will not follow. No later run repeats them.
    pub notes: Vec<Problem>,
    /// The warnings about hostnames that are held back, for the notifications and the history.
    pub warnings: Vec<HistoryEvent>,
    /// The hostnames that were left behind.
    pub announcement: LeftBehindAnnouncement,
}

/// Call this after a round that has updated all records. The state file must still be open,
/// and the caller saves it afterwards.
pub async fn after_single_run(
    context: UnlistedContext<'_>,
    round: &RoundOutcome,
    origin: CheckOrigin,
) -> UnlistedOutcome {
    let UnlistedContext { settings, setup, state } = context;
    let mut outcome = UnlistedOutcome::default();
    if !setup.can_list_zones() {
        return outcome;
    }

    let RoundOutcome { detections, records, .. } = round;
    let zones = records.iter().map(|event| match event.outcome.fault() {
        Some(_) => None,
        None => Some(event.zone.as_ref()?.as_str()),
    });
    let zones = zones.collect_vec();
    let events = records.iter().collect_vec();

    let mut first_changes = FirstChanges::default();
    first_changes.note(context, &events);
    let changed_zones = first_changes.zones(context, &zones, now());
    if let Some(note) = first_changes.describe(context, &changed_zones).await {
        outcome.notes.push(Problem::note(note.message).with_hint(note.hint));
    }
    if !state.is_usable() {
        return outcome;
    }

    let targets =
        address_facts::note_results(detections, &events, settings, &mut state.lock(), now());
    let Some(targets) = targets else { return outcome };

    if let Some(follow_up) = FollowUp::find(context, &zones, targets, now()) {
        follow(follow_up, context, &mut outcome).await;
    }
    if let Some(due) = claim_due_zones(context, &zones, origin).await {
        let listings = due.list().await;
        outcome.announcement = listings.take_announcement(settings, &mut state.lock(), now());
    }
    outcome
}

async fn follow(follow_up: FollowUp, context: UnlistedContext<'_>, outcome: &mut UnlistedOutcome) {
    let (sender, receiver) = mpsc::channel();
    let report = |news: FollowNews| {
        // Only the history has the old values, and the process may be killed before it ends. If it
        // cannot be written, the run reports that with its own events.
        if let (FollowNews::Changed(events), Some(folder)) =
            (&news, &context.settings.state_dir.value)
        {
            History::open(folder).extend(events);
        }
        sender.send(news).expect("invariant: the receiver outlives the update");
    };
    Box::pin(follow_up.run(context, report)).await;

    for news in receiver.try_iter() {
        match news {
            FollowNews::Changed(events) => outcome.changes.extend(events),
            FollowNews::Failed(text) => outcome.failures.push(text),
            FollowNews::Refused(text) => outcome.notes.push(Problem::note(text)),
            FollowNews::HeldBack(note) => {
                outcome.notes.push(note.problem());
                outcome.warnings.extend(note.warnings(now()));
            }
        }
    }
}

/// Returns the zones that are due, once the state file says that this run lists them. Otherwise,
/// each run would list them if that file is read-only, and so would another job in the same minute.
async fn claim_due_zones(
    context: UnlistedContext<'_>,
    zones: &RecordZones<'_>,
    origin: CheckOrigin,
) -> Option<DueZones> {
    let state = context.state;

    // Most runs end here, and do not read the file again.
    DueZones::find(context, zones, origin, now())?;
    state.refresh();
    let due = DueZones::find(context, zones, origin, now())?;

    due.note_attempt(&mut state.lock());
    state.save().await;
    state.is_usable().then_some(due)
}
