//! `dynflare providers [ID]`: the supported providers and what they need.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::table::table;
use dynflare_config::Diagnostic;
use dynflare_core::address::Family;
use dynflare_provider::registry::{AdapterKind, ProviderInfo, all, find};
use itertools::Itertools;
use serde_json::{Value, json};

/// Prints all providers, or the details of one.
pub(super) fn run(id: Option<&str>, output: &Output) -> Exit {
    let with_name =
        |name: &str| all().into_iter().find(|info| info.name.eq_ignore_ascii_case(name));
    let chosen = match id {
        None => all(),
        Some(id) => match find(id).or_else(|| with_name(id)) {
            Some(info) => vec![info],
            None => return report_errors(&[unknown_provider_error(id)], output.format),
        },
    };

    match (output.format, id) {
        (OutputFormat::Json, _) => {
            let list = chosen.into_iter().map(value).collect_vec();
            output.json(&json!({ "providers": list, "exit": 0 }));
        }
        (OutputFormat::Text, None) => {
            let rows = chosen.into_iter().map(|info| {
                [info.id, info.name, access(info), &info.evidence_text()]
                    .map(str::to_owned)
                    .to_vec()
            });
            output.line(&table(&["id", "provider", "records", "verified against"], rows.collect()));
        }
        (OutputFormat::Text, Some(_)) => {
            for info in chosen {
                page(info, output);
            }
        }
    }
    Exit::Success
}

fn unknown_provider_error(id: &str) -> Diagnostic {
    let error = Diagnostic::without_location(format!("unknown provider `{id}`"))
        .with_hint("run `dynflare providers` to list all providers");

    let has_word = |info: &&ProviderInfo| {
        info.searchable_name().split([' ', ',']).any(|word| word.eq_ignore_ascii_case(id))
    };
    match all().into_iter().find(has_word) {
        Some(info) => error.with_hint(format!("did you mean `{}`?", info.id)),
        None => error.with_suggestion(id, all().into_iter().map(|info| info.id)),
    }
}

/// What Dynflare can do with the records at a provider.
fn access(info: &ProviderInfo) -> &'static str {
    match info.adapter {
        AdapterKind::Records | AdapterKind::RrSet => "read and update",
        AdapterKind::Push => "update only",
    }
}

fn attributes(info: &ProviderInfo) -> Vec<&'static str> {
    info.attributes.iter().map(|attribute| attribute.as_str()).collect()
}

fn page(info: &ProviderInfo, output: &Output) {
    output.line(&format!("{} ({})", info.name, info.id));

    let rows = [
        ("record", info.example_record()),
        ("access", access(info).to_owned()),
        ("types", info.types_text()),
        ("attributes", attributes(info).join(", ")),
        (
            "shortest TTL",
            if info.attributes.is_empty() { String::new() } else { info.shortest_ttl() },
        ),
        ("unsupported", info.limitations().join(", ")),
        ("not known", info.unknown_support().join(", ")),
        ("limits", info.rates.iter().join(", ")),
        ("quota", info.quota.map_or_default(|quota| quota.to_string())),
        ("warning", info.warning.unwrap_or_default().to_owned()),
        ("note", info.note.unwrap_or_default().to_owned()),
        ("checked with", info.evidence_text()),
        ("API", info.docs.to_owned()),
        ("credentials", info.credential_page.unwrap_or_default().to_owned()),
    ];
    for (label, value) in rows.iter().filter(|(_, value)| !value.is_empty()) {
        output.line(&format!("  {label:12} {value}"));
    }

    let variables = info.variables();
    if !variables.is_empty() {
        output.line(
            "  environment variables (append _FILE to a variable's name to read its value from a \
             file):",
        );
    }
    for (variable, meaning) in variables {
        output.line(&format!("    {variable}: {meaning}"));
    }

    output.line("  example configuration file:");
    for line in info.example_configuration().lines() {
        output.line(format!("    {line}").trim_end());
    }
}

fn value(info: &ProviderInfo) -> Value {
    let families = info.supported_families().map(Family::as_str).collect_vec();
    let types = info.types.iter().map(|rtype| rtype.as_str()).collect_vec();
    let variables = info
        .variables()
        .iter()
        .map(|(name, meaning)| json!({ "name": name, "meaning": meaning }))
        .collect_vec();

    json!({
        "id": info.id,
        "name": info.name,
        "shape": info.adapter.as_str(),
        "families": families,
        "types": types,
        "attributes": attributes(info),
        "min_ttl": info.min_ttl,
        "several_values": info.capabilities.multiple_values,
        "wildcard": info.capabilities.wildcard,
        "apex": info.capabilities.apex,
        "zone_auto": info.capabilities.zone_lookup,
        "verified": info.evidence_text(),
        "docs": info.docs,
        "console": info.credential_page,
        "variables": variables,
    })
}
