//! `dynflare check` and `dynflare config`: check the configuration, and show its effective settings.

use crate::access_report::AccessReport;
use crate::exit::Exit;
use crate::failure::{print_notices, report_errors};
use crate::options::OutputFormat;
use crate::output::Output;
use crate::table::table;
use dynflare_config::{EffectiveSetting, Environment, ServeSettings, Settings, Severity};
use dynflare_core::name::DomainName;
use dynflare_report::human::DetailLevel;
use dynflare_report::shell::adapt_commands;
use dynflare_report::words::{join_and, pluralize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The maximum number of sources that the table of settings lists.
const MAX_LISTED_SOURCES: usize = 5;

/// Runs `dynflare check`. With `-v`, it also shows the access that the configuration needs.
pub fn run(settings: &Settings, environment: &Environment, output: &Output) -> Exit {
    let access =
        (output.detail >= DetailLevel::Verbose).then(|| AccessReport::new(settings, environment, output));
    print_result(settings, access.as_ref(), output)
}

/// Reports that the configuration is valid, with a summary.
pub fn print_summary(settings: &Settings, output: &Output) -> Exit {
    print_result(settings, None, output)
}

fn print_result(settings: &Settings, access: Option<&AccessReport>, output: &Output) -> Exit {
    let (mut errors, notes): (Vec<_>, Vec<_>) =
        settings.check_files().into_iter().partition(|problem| problem.severity == Severity::Error);
    print_notices(&notes, output);
    errors.extend(settings.serve.iter().flat_map(ServeSettings::missing_addresses));
    if !errors.is_empty() {
        return report_errors(&errors, output.format);
    }
    let operators: BTreeSet<&str> =
        settings.pool.value.iter().map(|source| source.operator.as_str()).collect();
    let (records, accounts) = (settings.all_records().count(), settings.accounts.len());
    let names: BTreeSet<&DomainName> = settings.all_records().map(|record| &record.key().name).collect();
    match output.format {
        OutputFormat::Json => output.json(&json!({
            "right": true,
            "records": records,
            "paused": settings.paused.len(),
            "accounts": accounts,
            "sources": settings.pool.value.len(),
            "operators": operators.len(),
            "privacy": settings.general.privacy.value.to_string(),
            "panel": settings.rules.panel_size(),
            "quorum": settings.rules.quorum(),
            "serve": settings.serve_zone_and_account_counts().map(|(zones, accounts)| json!({ "zones": zones, "accounts": accounts })),
            "access": access.map(AccessReport::to_json),
            "exit": 0,
        })),
        OutputFormat::Text if records == 0 && settings.serve_zone_and_account_counts().is_some() => {
            output.line(&format!("the configuration is valid; {}", serve_summary(settings)));
        }
        OutputFormat::Text => {
            let serve_note = settings.serve_zone_and_account_counts().into_iter().map(|_| format!("; {}", serve_summary(settings)));
            let discovery = settings.discovery.as_ref().map_or_else(String::new, |discovery| {
                format!(" and the names of services in {}", discovery.domain_names().join(", "))
            });
            output.line(&format!(
                "the configuration is valid: {}{}{discovery} at {}; each check asks {} of {}, and {} must agree{}",
                pluralize(records, "record"),
                if names.len() < records {
                    format!(" ({})", pluralize(names.len(), "name"))
                } else {
                    String::new()
                },
                pluralize(accounts, "account"),
                settings.rules.panel_size(),
                pluralize(settings.pool.value.len(), "service"),
                settings.rules.quorum(),
                serve_note.collect::<String>(),
            ));
            let paused: Vec<String> = settings.paused.iter().map(|record| record.key().to_string()).collect();
            if !paused.is_empty() {
                output.line(&format!("paused: {}", join_and(&paused)));
            }
        }
    }
    if let Some(access) = access.filter(|_| output.format == OutputFormat::Text) {
        output.blocks(&access.blocks());
    }
    Exit::Success
}

/// A summary of `[serve]`.
fn serve_summary(settings: &Settings) -> String {
    let Some((zones, accounts)) = settings.serve_zone_and_account_counts() else { return String::new() };
    match (zones, accounts) {
        (0, 0) => "`serve` has no zones and no accounts".to_owned(),
        _ => format!("`serve` has {} and {}", pluralize(zones, "zone"), pluralize(accounts, "account")),
    }
}

/// Shows all settings with their values and origins. Secrets are masked.
pub fn print_settings(settings: &Settings, output: &Output) -> Exit {
    match output.format {
        OutputFormat::Json => {
            let rows: Vec<Value> = settings.effective().iter().map(EffectiveSetting::to_json).collect();
            output.json(&json!({ "settings": rows, "exit": 0 }));
        }
        OutputFormat::Text => {
            let sources = settings.pool.value.len();
            let row = |row: &EffectiveSetting| {
                let value = if row.name == "pool" && sources > MAX_LISTED_SOURCES {
                    adapt_commands(&format!("{sources} sources (`dynflare sources` lists them)")).into_owned()
                } else {
                    row.value.clone()
                };
                vec![row.name.clone(), value, row.origin.to_string()]
            };
            output.line(&table(
                &["setting", "value", "origin"],
                settings.effective().iter().map(row).collect(),
            ));
        }
    }
    Exit::Success
}
