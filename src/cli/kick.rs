//! `dynflare kick`: asks the daemon for a round now, and does not wait for its result.

use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::kick::send_kick;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::status::STOPPED_SERVICE_HINT;
use dynflare_messages::problem::Problem;
use serde_json::json;
use std::path::Path;

/// Sends the request to the first daemon that answers. `config_file` is that of this command.
pub(super) async fn run(folders: &StateDirs, config_file: Option<&Path>, output: &Output) -> Exit {
    let mut reason = None;
    for folder in &folders.all {
        if let Err(error) = send_kick(folder).await {
            reason.get_or_insert(error);
            continue;
        }

        let problem = DaemonConfig::find_in(folders, config_file).await.other_file_problem();
        report_success(problem.map(|(message, _)| message).as_deref(), output);
        return Exit::Success;
    }

    let reason = reason.unwrap_or_else(|| "no state directory is set".to_owned());
    let usual_hint = if folders.have_installed_service() {
        STOPPED_SERVICE_HINT
    } else {
        "start the daemon with `dynflare run`, or update the records once with `dynflare update`"
    };
    let hint = folders.service_hint("kick").unwrap_or_else(|| usual_hint.to_owned());
    output.fail(
        &Problem::error("cannot start an update check").with_cause(reason).with_hint(hint),
        Exit::Failed,
    )
}

/// The problem is part of the result, so that a job that discards it stays silent.
fn report_success(config_problem: Option<&str>, output: &Output) {
    match (output.format, config_problem) {
        (OutputFormat::Text, None) => output.line("Dynflare is checking now"),
        (OutputFormat::Text, Some(problem)) => {
            output.line(&format!("Dynflare is checking now, but {problem}"));
        }
        (OutputFormat::Json, problem) => {
            let mut value = json!({ "taken": true, "exit": Exit::Success.code() });
            if let Some(problem) = problem {
                value["config_problem"] = json!(problem);
            }
            output.json(&value);
        }
    }
}
