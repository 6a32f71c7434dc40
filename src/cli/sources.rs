//! `dynflare sources`: the sources in the pool with their past results, and the other built-in
//! sources.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::table::{table, wrap_text_to_terminal};
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::quorum::VotingRight;
use dynflare_core::quorum::breaker::SourceBreakers;
use dynflare_engine::state_file::LoadedState;
use dynflare_report::breakers;
use dynflare_report::event::LogEvent;
use dynflare_round_setup as round_setup;
use dynflare_source::{BuiltInSource, SOURCES, Source};
use itertools::Itertools;
use serde_json::{Value, json};

/// Prints the pool with the recorded results of each source, and the built-in sources outside the
/// pool.
pub(super) fn run(settings: &Settings, output: &Output) -> Exit {
    let LoadedState { saved_state, warning, .. } = round_setup::read_saved_state(settings);
    if let Some(warning) = warning {
        output.event(&LogEvent::Notice(warning.to_string()));
    }

    let now = dynflare_engine::now();
    match output.format {
        OutputFormat::Json => print_json(settings, &saved_state.breakers, now, output),
        OutputFormat::Text => print_text(settings, &saved_state.breakers, now, output),
    }
    Exit::Success
}

/// The built-in sources that are not in the pool.
fn other_sources(settings: &Settings) -> impl Iterator<Item = &'static BuiltInSource> {
    SOURCES.iter().filter(|row| !settings.pool.value.iter().any(|source| source.id == row.id))
}

fn print_json(settings: &Settings, breakers: &SourceBreakers, now: Timestamp, output: &Output) {
    let with_memory = |source: &Source| {
        let breaker_value = |family| breakers::value(family, &breakers.of(&source.id, family), now);
        let mut object = value(source);
        object["memory"] = families(source).map(breaker_value).collect();
        object
    };
    let pool = settings.pool.value.iter().map(with_memory).collect_vec();
    let others = other_sources(settings).map(|row| value(&row.source())).collect_vec();

    output.json(&json!({
        "privacy": settings.general.privacy.value.to_string(),
        "panel": settings.rules.panel_size(),
        "quorum": settings.rules.quorum(),
        "pool": pool,
        "others": others,
        "exit": 0,
    }));
}

fn print_text(settings: &Settings, breakers: &SourceBreakers, now: Timestamp, output: &Output) {
    let introduction = match settings.rules.panel_size() {
        1 => "Dynflare asks one of these sources for your IP address".to_owned(),
        _ if settings.has_wide_vote() => format!(
            "Dynflare chooses among these sources at random, with one vote for each organization; \
             {} must confirm an unchanged IP address, and a new one is checked with a majority of \
             all",
            settings.rules.quorum()
        ),
        size => format!(
            "Dynflare asks {size} of these sources for your IP address, and {} must agree; they \
             are chosen at random, and no two are run by the same organization",
            settings.rules.quorum()
        ),
    };
    output.line(&wrap_text_to_terminal(&introduction));

    let rows = settings.pool.value.iter().flat_map(|source| rows(source, breakers, now)).collect();
    output.line(&table(&HEADINGS, rows));

    let others = other_sources(settings).map(|row| row.id).join(", ");
    if !others.is_empty() {
        let text = format!("available, but not used: {others}");
        output.line(&wrap_text_to_terminal(&text));
    }
}

const HEADINGS: [&str; 10] = [
    "  source",
    "run by",
    "kind",
    "country",
    "counted",
    "IP version",
    "last success",
    "disagreed",
    "state",
    "privacy",
];

fn families(source: &Source) -> impl Iterator<Item = Family> {
    Family::BOTH.into_iter().filter(|family| source.supports_family(*family))
}

/// One row for each address family. Cells that are the same for both are only in the first row.
fn rows(source: &Source, breakers: &SourceBreakers, now: Timestamp) -> Vec<Vec<String>> {
    let built_in = BuiltInSource::find(&source.id);
    let votes = if source.vote == VotingRight::Full { "yes" } else { "no" };
    let mut common = vec![
        format!("  {}", source.id.replace(char::is_control, "")),
        source.operator.clone(),
        source.kind().to_owned(),
        built_in.and_then(|row| row.country).unwrap_or_default().to_owned(),
        votes.to_owned(),
    ];
    let mut privacy = built_in.and_then(|row| row.privacy).unwrap_or_default().to_owned();

    let mut rows = Vec::new();
    for family in families(source) {
        let breaker = breakers.of(&source.id, family);
        let mut row = common.clone();
        row.extend([
            family.to_string(),
            breakers::ago(breaker.answered, now),
            breaker.dissents.to_string(),
            breakers::describe_breaker(&breaker, now),
            std::mem::take(&mut privacy),
        ]);
        rows.push(row);
        common.fill(String::new());
    }
    rows
}

fn value(source: &Source) -> Value {
    let built_in = BuiltInSource::find(&source.id);
    json!({
        "source": source.id,
        "operator": source.operator,
        "kind": source.kind(),
        "country": built_in.and_then(|row| row.country),
        "families": families(source).map(Family::as_str).collect::<Value>(),
        "votes": source.vote == VotingRight::Full,
        "privacy": built_in.and_then(|row| row.privacy),
        "note": built_in.map(|row| row.note),
    })
}
