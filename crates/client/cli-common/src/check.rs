//! `dynflare check` and `dynflare config`: check the configuration, and show its effective
//! settings.

use crate::exit::Exit;
use crate::failure::{print_notices, report_errors};
use crate::options::OutputFormat;
use crate::output::Output;
use crate::privileges::access_report::AccessReport;
use crate::table::{table, wrap_text_to_terminal};
use dynflare_config::{
    Diagnostic, EffectiveSetting, Environment, RecordSettings, ServeSettings, Settings,
};
use dynflare_daemon::trigger::sentinel;
use dynflare_report::human::DetailLevel;
use dynflare_report::words::{join_and, pluralize};
use dynflare_unlisted::follow;
use itertools::Itertools;
use serde_json::json;

/// The maximum number of sources that the table of settings lists.
const MAX_LISTED_SOURCES: usize = 5;

/// Runs `dynflare check`. With `-v`, it also shows the access that the configuration needs.
pub fn run(settings: &Settings, environment: &Environment, output: &Output) -> Exit {
    print_notices(settings.privacy_note.as_slice(), output);
    print_notices(sentinel::ineffective_setting_note(settings).as_slice(), output);
    print_notices(follow::ineffective_setting_note(settings).as_slice(), output);

    let access = (output.detail >= DetailLevel::Verbose)
        .then(|| AccessReport::new(settings, environment, output));
    print_result(settings, access.as_ref(), output)
}

/// Reports that the configuration is valid, with a summary.
pub fn print_summary(settings: &Settings, output: &Output) -> Exit {
    print_result(settings, None, output)
}

fn print_result(settings: &Settings, access: Option<&AccessReport>, output: &Output) -> Exit {
    let (mut errors, notes): (Vec<_>, _) =
        settings.check_files().into_iter().partition(Diagnostic::is_error);
    print_notices(&notes, output);
    errors.extend(settings.serve.iter().flat_map(ServeSettings::missing_addresses));
    if !errors.is_empty() {
        return report_errors(&errors, output.format);
    }

    let serve = settings.serve_zone_and_account_counts();
    match output.format {
        OutputFormat::Json => output.json(&json!({
            "right": true,
            "records": settings.all_records().count(),
            "paused": settings.paused.len(),
            "accounts": settings.accounts.len(),
            "sources": settings.pool.value.len(),
            "operators": settings.pool.value.iter().unique_by(|source| &source.operator).count(),
            "privacy": settings.general.privacy.value.to_string(),
            "panel": settings.rules.panel_size(),
            "quorum": settings.rules.quorum(),
            "serve": serve.map(|(zones, accounts)| json!({ "zones": zones, "accounts": accounts })),
            "access": access,
            "exit": 0,
        })),
        OutputFormat::Text => {
            let verdict = format!("the configuration is valid{}", summary(settings));
            output.line(&wrap_text_to_terminal(&verdict));
            let paused = settings.paused.iter().map(RecordSettings::key).collect_vec();
            if !paused.is_empty() {
                output.line(&wrap_text_to_terminal(&format!("paused: {}", join_and(&paused))));
            }
            output.blocks(&access.map_or_default(AccessReport::blocks));
        }
    }
    Exit::Success
}

/// What the configuration contains, as the end of a sentence.
fn summary(settings: &Settings) -> String {
    let serve = match settings.serve_zone_and_account_counts() {
        None => String::new(),
        Some((0, 0)) => "; `serve` has no zones and no accounts".to_owned(),
        Some((zones, accounts)) => {
            format!(
                "; `serve` has {} and {}",
                pluralize(zones, "zone"),
                pluralize(accounts, "account")
            )
        }
    };
    let records = settings.all_records().count();
    if records == 0 && settings.serve.is_some() {
        return serve;
    }
    let names = settings.all_records().unique_by(|record| record.name()).count();
    let names = if names < records {
        format!(" ({})", pluralize(names, "hostname"))
    } else {
        String::new()
    };
    let discovery = settings.discovery.as_ref().map_or_else(String::new, |discovery| {
        format!(" and the hostnames of apps in {}", discovery.domain_names().join(", "))
    });
    format!(
        ": {}{names}{discovery} at {}; {}{serve}",
        pluralize(records, "record"),
        pluralize(settings.accounts.len(), "account"),
        vote_summary(settings),
    )
}

/// Which sources decide about the addresses, as a clause.
fn vote_summary(settings: &Settings) -> String {
    let (services, quorum) = (settings.pool.value.len(), settings.rules.quorum());
    let vote = if quorum == 1 {
        "a single source can decide your IP address, so a wrong answer could be published"
            .to_owned()
    } else if settings.has_wide_vote() {
        let operators = settings.pool.value.iter().unique_by(|source| &source.operator).count();
        format!("a new IP address is checked with a majority of {operators} IP lookup services")
    } else {
        let asked = settings.rules.panel_size().min(services);
        format!(
            "Dynflare asks {asked} of {} for your IP address, and {quorum} must agree",
            pluralize(services, "source")
        )
    };

    match settings.all_records().filter(|record| record.source.is_some()).count() {
        0 => vote,
        named => {
            format!(
                "{vote}; for {} with the option `source`, only that source is asked",
                pluralize(named, "record")
            )
        }
    }
}

/// Shows all settings with their values and origins. Secrets are masked.
pub fn print_settings(settings: &Settings, output: &Output) -> Exit {
    match output.format {
        OutputFormat::Json => {
            let rows = settings.effective().iter().map(EffectiveSetting::to_json).collect_vec();
            output.json(&json!({ "settings": rows, "exit": 0 }));
        }
        OutputFormat::Text => {
            let sources = settings.pool.value.len();
            let row = |row: &EffectiveSetting| {
                let value = if row.name == "pool" && sources > MAX_LISTED_SOURCES {
                    format!("{sources} sources (the command `sources` lists them)")
                } else {
                    row.value.clone()
                };
                vec![row.name.clone(), value, row.origin.to_string()]
            };
            let rows = settings.effective().iter().map(row).collect();
            output.line(&table(&["setting", "value", "origin"], rows));
        }
    }
    Exit::Success
}
