//! `dynflare notify list` and `dynflare notify test`.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::notification_targets;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::table::table;
use dynflare_config::{Diagnostic, Settings};
use dynflare_core::fault::Fault;
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::step::current_list;
use dynflare_net::resource::Resource;
use dynflare_notification_services::kinds::ChannelPurpose;
use dynflare_notify as notify;
use dynflare_round_setup as round_setup;
use itertools::Itertools;
use serde_json::{Value, json};

/// Lists the targets, without their secrets.
pub(super) fn list(settings: &Settings, output: &Output) -> Exit {
    let rows = settings.notify.iter().map(|(name, target)| {
        let destination = match target.resource() {
            Some(Resource::Host(text) | Resource::Program(text)) => output.cleaner.clean(&text),
            _ => String::new(),
        };
        let events = match target.kind.purpose {
            ChannelPurpose::Events => target.event_kinds.iter().map(|kind| kind.as_str()).collect(),
            ChannelPurpose::Pings => vec!["every check"],
        };
        (name, target.kind.name, destination, events)
    });

    let warnings = notification_targets::warnings(settings);
    match output.format {
        OutputFormat::Json => {
            let row = |(name, kind, to, on): (&String, _, _, _)| {
                json!({
                    "name": name, "type": kind, "to": to, "on": on,
                    "problem": warnings.get(name.as_str())
                })
            };
            output.json(&json!({
                "targets": rows.map(row).collect_vec(), "exit": Exit::Success.code()
            }));
        }
        OutputFormat::Text if settings.notify.is_empty() => {
            let error =
                no_targets_error(StateDirs::of(&settings.state_dir).service_hint("notify list"));
            output.line(error.message());
            output.hint(error.hint().unwrap_or_default());
        }
        OutputFormat::Text => {
            let rows = rows.map(|(name, kind, to, on)| {
                vec![output.cleaner.clean(name), kind.to_owned(), to, on.join(", ")]
            });
            output.line(&table(&["target", "type", "to", "events"], rows.collect()));
            for warning in warnings.values() {
                output.error(&warning.text(&output.cleaner));
            }
        }
    }
    Exit::Success
}

/// Sends a test message to the named targets, or to all targets if `names` is empty.
pub(super) async fn test(names: &[String], settings: &Settings, output: &Output) -> Exit {
    if settings.notify.is_empty() {
        let service_hint = StateDirs::of(&settings.state_dir).service_hint("notify test");
        return report_errors(&[no_targets_error(service_hint)], output.format);
    }

    let known = settings.notify.keys().map(String::as_str).collect_vec();
    let unknown_error = |name: &String| {
        Diagnostic::without_location(format!("unknown notification target `{name}`"))
            .with_hint(format!("the configured notification targets are {}", known.join(", ")))
            .with_suggestion(name, known.iter().copied())
    };
    let unknown = names.iter().filter(|name| !settings.notify.contains_key(*name));
    let unknown = unknown.map(unknown_error).collect_vec();
    if !unknown.is_empty() {
        return report_errors(&unknown, output.format);
    }

    let mut targets = settings.notify.clone();
    targets.retain(|name, _| names.is_empty() || names.contains(name));
    let network = round_setup::network(settings);
    let sending = notify::test(&targets, &network, dynflare_engine::now());
    let results = progress::show_while("sending", output, sending).await;
    notification_targets::note_tests(settings, &results).await;

    let exit = Exit::success_if(results.iter().all(|(_, result)| result.is_ok()));
    match output.format {
        OutputFormat::Json => {
            let rows = results
                .iter()
                .map(|(name, result)| row(name, result, settings, output))
                .collect_vec();
            output.json(&json!({ "targets": rows, "exit": exit.code() }));
        }
        OutputFormat::Text => {
            for (name, result) in &results {
                let kind = settings.notify[name].kind.title;
                match result {
                    Ok(()) => output.line(&format!("{name}: {kind} accepted the test message")),
                    Err(fault) => {
                        output.problem(&notify::failure::problem(
                            name,
                            kind,
                            fault,
                            &output.cleaner,
                        ));
                    }
                }
            }
        }
    }
    exit
}

/// The error if this user has no targets. Those of the system service need `sudo`.
fn no_targets_error(service_hint: Option<String>) -> Diagnostic {
    let has_variables = matches!(current_list(), RecordListKind::Variable(_));
    let instruction = if cfg!(feature = "setup") && has_variables {
        "set DYNFLARE_NOTIFY to a URL such as ntfy://TOPIC"
    } else if cfg!(feature = "setup") {
        "add one with `dynflare notify add`, which asks for a URL such as ntfy://TOPIC"
    } else {
        "add a table such as `[notify.ntfy]` with `topic = \"…\"` to the configuration file"
    };
    Diagnostic::without_location("no notification targets are configured")
        .with_hint(service_hint.unwrap_or_else(|| instruction.to_owned()))
}

fn row(name: &str, result: &Result<(), Fault>, settings: &Settings, output: &Output) -> Value {
    let fault = result.as_ref().err();
    json!({
        "name": name,
        "type": settings.notify[name].kind.name,
        "delivered": result.is_ok(),
        "class": fault.map(|fault| fault.class.as_str()),
        "cause": fault.map(|fault| fault_cause(fault, &output.cleaner)),
        "hint": fault.and_then(|fault| fault.hint.as_deref()),
        "retry_after_seconds": fault.and_then(|fault| fault.retry_after).map(|wait| wait.as_secs()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_without_targets_learns_how_to_test_those_of_the_service() {
        let hint = |service_hint: Option<&str>| {
            no_targets_error(service_hint.map(str::to_owned)).hint().map(str::to_owned)
        };
        let service = "for the system service, run `sudo dynflare notify test`";
        assert_eq!(hint(Some(service)).as_deref(), Some(service));
        assert!(hint(None).is_some_and(|hint| hint.contains("ntfy")));
    }
}
