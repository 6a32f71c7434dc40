//! Selects the notes of a single run. Cron mails all output, so an unattended run prints fewer.

use crate::cli::update::{RoundCommand, SingleRun, app_notes, note};
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::terminal::colour;
use dynflare_config::following::FollowEffect;
use dynflare_config::{ConfigNotice, Settings};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::notice::ShownNotices;
use dynflare_engine::event::RecordOutcome;
use dynflare_engine::round::RoundOutcome;
use dynflare_report::address_notes::{self, AddressNote, LookedUpRecords};
use dynflare_report::follow_status::FollowStatus;
use dynflare_report::forwarded_https;
use dynflare_report::human::DetailLevel;
use itertools::Itertools;
use std::io::{self, IsTerminal};

/// The notices that a run prints after its records.
#[derive(Default)]
pub(super) struct LaterNotices {
    pub(super) always: Vec<String>,
    /// For a run that changes a record.
    pub(super) with_change: Vec<String>,
}

/// Prints the notices that must precede the changes, and returns the others. An unattended update
/// omits those that an earlier run has shown. Without a state file, as with `docker run --rm`, it
/// cannot know that, so it only prints reminders together with a change.
pub(super) fn announce_notices(
    notices: &[ConfigNotice],
    command: RoundCommand,
    saved_state: &mut SavedState,
    output: &Output,
) -> LaterNotices {
    let is_interactive = is_interactive(command, output);
    let may_repeat = !is_interactive && saved_state.notices == ShownNotices::default();

    let sentences =
        notices.iter().map(|notice| output.cleaner.mask_secrets(&notice.sentence())).collect_vec();
    let mut due = saved_state.notices.note_config_hints(&sentences, dynflare_engine::now());

    let mut later = LaterNotices::default();
    for (notice, sentence) in notices.iter().zip(&sentences) {
        let is_due = due.remove(sentence.as_str());
        if !is_due && !is_interactive {
            continue;
        }

        let text = notice.render(colour(&io::stderr()));
        if notice.is_reminder && may_repeat {
            later.with_change.push(text);
        } else if notice.precedes_changes && output.detail > DetailLevel::Quiet {
            output.error(&text);
        } else {
            later.always.push(text);
        }
    }
    later
}

/// The notes about apps, about forwarded HTTPS records, and about what a plan does not show.
pub(super) fn about_round(run: &SingleRun, round: &RoundOutcome) -> Vec<String> {
    let mut state = run.state.lock();
    let is_interactive = is_interactive(run.command, run.output);

    let mut notes =
        app_notes::select(&run.app_problems, round, &run.settings, &mut state, is_interactive);
    if round.records.iter().any(|event| matches!(event.outcome, RecordOutcome::Changed(..))) {
        notes.extend_from_slice(&run.reminders);
    }
    notes.extend(find_https_notes(run.command, round, &run.settings, &state));

    if run.command != RoundCommand::Update {
        let effect = FollowEffect::of(&run.settings, state.unlisted());
        notes.extend(FollowStatus::new(effect, Some(&run.settings), &state).sentence().map(note));
    }
    notes
}

/// The notes about other addresses. An update from cron prints none.
pub(super) fn find_address_notes(
    command: RoundCommand,
    round: &RoundOutcome,
    settings: &Settings,
    state: &mut SavedState,
    output: &Output,
) -> Vec<AddressNote> {
    let is_shown = command != RoundCommand::Update
        || output.detail >= DetailLevel::All
        || output.format == OutputFormat::Json;
    if !is_shown {
        return Vec::new();
    }

    address_notes::saving::note_events(state, &round.records, settings, &output.cleaner);
    let state_dir = settings.state_dir.value.as_deref();
    address_notes::saving::note_earlier_removals(state, settings, state_dir);
    address_notes::find(state, Some(settings), &LookedUpRecords::new())
}

/// The notes about forwarded HTTPS records. An update only prints those about its new records.
fn find_https_notes(
    command: RoundCommand,
    round: &RoundOutcome,
    settings: &Settings,
    state: &SavedState,
) -> Vec<String> {
    let mut domains = forwarded_https::find(settings, &round.records, state);
    domains.retain(|domain| domain.is_new || command != RoundCommand::Update);
    forwarded_https::notes(&domains).into_iter().map(note).collect()
}

/// Whether a user has asked for the output, in contrast to a mail from cron.
fn is_interactive(command: RoundCommand, output: &Output) -> bool {
    command != RoundCommand::Update
        || output.detail >= DetailLevel::Verbose
        || io::stderr().is_terminal()
}
