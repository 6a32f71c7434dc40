//! The questions that `dynflare init` asks at the terminal.

use crate::init::choices::StartMethod;
use crate::manage::{self, page};
use crate::prompt;
use crate::terminal::{TerminalSession, require_yes};
use dynflare_config::ConfigEditor;
use dynflare_config::record::full_name;
use dynflare_edit::EditError;
use dynflare_edit::entries::split_records;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_messages::problem::ProblemLevel;
use dynflare_report::words::join_some;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::path::Path;

/// Fails unless the user agrees to replace a file with this text. The new configuration has the
/// `given` records.
pub(super) async fn confirm_overwriting(
    path: &Path,
    text: &str,
    given: &[String],
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let kept: BTreeSet<String> = given.iter().map(|record| full_name(record)).collect();
    let records = ConfigEditor::parse(text).unwrap_or_default().records();
    let names = records.iter().map(|record| full_name(record)).unique();
    let lost = names.filter(|name| !kept.contains(name)).collect_vec();

    if !lost.is_empty() {
        let names = join_some(&lost);
        terminal.say(&format!(
            "If you overwrite the configuration, Dynflare stops updating {names}. To add a \
             hostname instead, use `dynflare add NAME`."
        ));
    }

    require_yes(&format!("{} already exists. Overwrite it?", path.display())).await
}

/// The given names, or the answer.
pub(super) async fn ask_names(
    given: &[String],
    terminal: &TerminalSession<'_>,
) -> Result<Vec<String>, EditError> {
    let mut names = given.to_vec();
    while names.is_empty() {
        terminal.require_user("the hostname", "--name")?;
        let answer = prompt::line("Hostnames to update, such as home.example.org: ").await?;
        names = split_records(answer.split_whitespace());
        if let Some(short) = names.iter().find(|name| !name.contains('.')) {
            terminal.say(&format!(
                "`{short}` is not a full hostname; enter a name such as {short}.example.org"
            ));
            names.clear();
        }
    }
    Ok(names)
}

/// Adds a notification target if the user enters one.
pub(super) async fn offer_notifications(
    edit: PreparedEdit,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    terminal.say("\nDynflare can notify you of problems, for example at ntfy://A-SECRET-TOPIC.");
    loop {
        let url = prompt::line("Notification URL (press Enter to skip): ").await?;
        if url.is_empty() {
            return Ok(edit);
        }
        match manage::add_notifications(edit.clone(), &url, terminal).await {
            Ok(extended) => return Ok(extended),
            Err(error) => terminal.say(&error.text(ProblemLevel::Error)),
        }
    }
}

/// Turns on the web UI if the user enters a password.
pub(super) async fn offer_page(
    edit: &mut PreparedEdit,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    terminal.say("The web UI lets you manage your hostnames from a browser in your local network.");
    let password =
        page::ask_password("Password for the web UI (not shown; press Enter to skip): ", terminal)
            .await?;
    if !password.is_empty() {
        page::turn_on(edit, &password)?;
    }
    Ok(())
}

pub(super) async fn ask_start(terminal: &TerminalSession<'_>) -> Result<StartMethod, EditError> {
    let offered = StartMethod::offered();
    let methods = offered.iter().join(", ");
    terminal.say(&format!("Ways to start Dynflare: {methods} (? for help)."));

    let default = offered[0].to_string();
    loop {
        let answer =
            prompt::line(&format!("How should Dynflare be started? [{default}]: ")).await?;
        if answer == "?" {
            for method in &offered {
                terminal.say(&format!("  {:10}  {}", method.to_string(), method.description()));
            }
            continue;
        }

        match StartMethod::parse_answer(if answer.is_empty() { &default } else { &answer }) {
            Ok(method) => return Ok(method),
            Err(reason) => terminal.say(&reason),
        }
    }
}
