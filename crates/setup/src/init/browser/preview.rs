//! Tries the new configuration before it is written: shows the changes to the records, and sends a test message.

use crate::init::{InitSession, draft, lookup};
use dynflare_command::options::StepMode;
use dynflare_command::output::Output;
use dynflare_command::progress;
use dynflare_config::Diagnostic;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_notify as notify;
use dynflare_provider::RequestBudgets;
use dynflare_report::block::Block;
use dynflare_report::clean::Cleaner;
use dynflare_report::human::DetailLevel;
use dynflare_report::round_text::{self, RoundResults};
use dynflare_report::style;

/// What the first update would do.
#[derive(Default)]
pub(super) struct ChangePreview {
    /// The number of changes, and the changes.
    pub(super) lines: Vec<String>,
    /// Errors and notes.
    pub(super) problems: Vec<String>,
}

fn error_texts(errors: &[Diagnostic]) -> Vec<String> {
    errors.iter().map(lookup::render_without_location).collect()
}

/// Detects the addresses and reads the records. Changes nothing.
pub(super) async fn plan(session: &InitSession<'_>) -> ChangePreview {
    let settings = match draft::load_settings(&session.dialogue, &session.context) {
        Ok(settings) => settings,
        Err(errors) => return ChangePreview { lines: Vec::new(), problems: error_texts(&errors) },
    };
    let cleaner = Cleaner::new(settings.secrets());
    let setup = RoundSetup::new(&settings, &RequestBudgets::new());
    let round = setup.round(&settings, setup.records.clone(), StateHandle::default(), RoundMode::Plan);
    let outcome = progress::show_while("previewing the changes", session.output, round.run()).await;
    setup.close().await;
    let results = RoundResults {
        records: &outcome.records,
        detections: &outcome.detections,
        paused: &[],
        recovered: &[],
        notes: &[],
    };
    let mut preview = ChangePreview::default();
    for block in round_text::preview_blocks(&results, DetailLevel::All, &cleaner) {
        match block {
            Block::Text(text) => preview.lines.push(cleaner.mask_secrets(&style::plain(&text))),
            Block::Problem(text) => preview.problems.push(cleaner.mask_secrets(&style::plain(&text))),
            // Only very detailed output contains tables.
            Block::Table(..) => {}
        }
    }
    preview.lines.retain(|line| !line.is_empty());
    preview
}

/// Sends a test message to the new notification target. The error is a complete message.
pub(super) async fn test_notification(session: &InitSession<'_>) -> Result<(), String> {
    let settings = draft::load_settings(&session.dialogue, &session.context)
        .map_err(|errors| error_texts(&errors).join("\n"))?;
    if session.steps == StepMode::Show {
        return Ok(());
    }
    let output = Output { cleaner: Cleaner::new(settings.secrets()), ..session.output.clone() };
    let network = round_setup::network(&settings);
    let test = notify::test(&settings.notify, &network, dynflare_engine::now());
    for (name, result) in progress::show_while("sending a test message", &output, test).await {
        let kind = settings.notify.get(&name).map_or("", |target| target.kind.title);
        result.map_err(|fault| dynflare_notify::failure::error_text(&name, kind, &fault, &output.cleaner))?;
    }
    Ok(())
}
