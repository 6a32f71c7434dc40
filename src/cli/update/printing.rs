//! Prints the outcome of a single run, as text or as JSON.

use crate::cli::update::{CommandOutcome, RoundCommand, note};
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_config::{RecordSettings, Settings};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::block::Block;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::human::DetailLevel;
use dynflare_report::round_text::{self, RoundResults};
use dynflare_report::style::Style;
use dynflare_report::{breakers, json};
use itertools::Itertools;
use serde_json::{Value, json};

pub(super) fn print(
    mut outcome: CommandOutcome,
    command: RoundCommand,
    settings: &Settings,
    output: &Output,
) {
    if output.detail >= DetailLevel::All {
        for breaker in &outcome.round.open_breakers {
            outcome.notes.push(note(breakers::describe_open_breaker(breaker, &output.cleaner)));
        }
    }

    match output.format {
        OutputFormat::Json => print_json(&outcome, &settings.paused, output),
        OutputFormat::Text => print_text(&outcome, command, &settings.paused, output),
    }
}

fn print_text(
    outcome: &CommandOutcome,
    command: RoundCommand,
    paused: &[RecordSettings],
    output: &Output,
) {
    let paused = paused.iter().map(RecordSettings::identity).collect_vec();
    let results = RoundResults {
        records: &outcome.round.records,
        detections: &outcome.round.detections,
        paused: &paused,
        recovered: &outcome.recovered,
        notes: &outcome.notes,
        address_notes: &outcome.address_notes,
    };

    // The next step is not a complete command, because the update may need the same arguments and
    // variables.
    let plan_blocks =
        |next_step| round_text::plan_blocks(&results, next_step, output.detail, &output.cleaner);
    let blocks = match command {
        RoundCommand::Update => {
            let mut blocks = round_text::update_blocks(&results, output.detail, &output.cleaner);
            add_followed(&mut blocks, &outcome.followed, output.detail);
            blocks
        }
        RoundCommand::DryRun => plan_blocks("leave out `--dry-run`"),
        RoundCommand::Plan => plan_blocks("run the same command with `update` instead of `plan`"),
    };
    output.blocks(&blocks);
}

/// Adds a line for each unlisted record that has followed. The summary at a terminal stays last.
fn add_followed(blocks: &mut Vec<Block>, changes: &[HistoryEvent], detail: DetailLevel) {
    if detail == DetailLevel::Quiet {
        return;
    }

    let summary = if detail >= DetailLevel::All { blocks.pop() } else { None };
    for HistoryEvent { at, record, details, .. } in changes {
        let name = record.as_ref().map_or_default(RecordIdentity::name_and_type);
        let change = Style::Good.paint(details.sentence(*at));
        blocks.push(Block::Text(format!("{name}: {change} (unlisted)")));
    }
    blocks.extend(summary);
}

fn print_json(outcome: &CommandOutcome, paused: &[RecordSettings], output: &Output) {
    let CommandOutcome { round, followed, notes, address_notes, exit, .. } = outcome;
    let records = round.records.iter().map(|event| json::record(event, &output.cleaner));
    let paused = paused.iter().map(|record| {
        let mut value = json::paused_record(&record.identity());
        if let Some(app) = record.requester() {
            value["service"] = json!(output.cleaner.excerpt(app));
        }
        value
    });
    let detections = round.detections.iter().map(|report| json::detection(report, &output.cleaner));

    let mut value = json!({
        "records": records.chain(paused).collect::<Value>(),
        "detections": detections.collect::<Value>(),
        "exit": exit.code(),
    });
    if !address_notes.is_empty() {
        value["other_addresses"] = json!(address_notes);
    }
    if !followed.is_empty() {
        value["unlisted"] = json!(followed);
    }
    output.json(&value);

    if output.detail > DetailLevel::Quiet {
        for note in notes {
            output.error(note);
        }
    }
}
