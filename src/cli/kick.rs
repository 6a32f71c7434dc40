//! `dynflare kick`: asks the daemon for a round now, and does not wait for its result.

use dynflare_command::exit::Exit;
use dynflare_command::kick::send_kick;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::status::STOPPED_SERVICE_HINT;
use dynflare_messages::problem::Problem;
use serde_json::json;

/// Sends the request to the first daemon that answers.
pub(super) async fn run(folders: &StateDirs, output: &Output) -> Exit {
    let mut reason = None;
    for folder in &folders.all {
        if let Err(error) = send_kick(folder).await {
            reason.get_or_insert(error);
            continue;
        }
        match output.format {
            OutputFormat::Text => output.line("Dynflare is checking now"),
            OutputFormat::Json => {
                output.json(&json!({ "taken": true, "exit": Exit::Success.code() }));
            }
        }
        return Exit::Success;
    }

    let reason = reason.unwrap_or_else(|| "no state directory is set".to_owned());
    let usual_hint = if folders.have_installed_service() {
        STOPPED_SERVICE_HINT
    } else {
        "start the daemon with `dynflare run`, or check once with `dynflare update`"
    };
    let hint = folders.service_hint("kick").unwrap_or_else(|| usual_hint.to_owned());
    output.fail(
        &Problem::error("cannot start a check").with_cause(reason).with_hint(hint),
        Exit::Failed,
    )
}
