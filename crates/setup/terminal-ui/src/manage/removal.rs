//! The questions of `dynflare remove`.

use crate::manage::RemoveArgs;
use crate::prompt;
use crate::terminal::{TerminalSession, require_yes};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::entries::{list_names, split_records};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::removal::{self, RemovalKind};
use dynflare_edit::{EditError, accounts};
use dynflare_messages::problem::ProblemLevel;
use dynflare_messages::shell::quote;
use dynflare_report::block::plain_text;

pub(super) async fn prepare(
    draft: ConfigDraft,
    arguments: &RemoveArgs,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let names = split_records(&arguments.names);
    let mut edit = if arguments.delete_records {
        removal::remove(draft, &names, RemovalKind::DeleteRecords)?
    } else if arguments.keep_records || arguments.yes {
        removal::remove(draft, &names, RemovalKind::KeepRecords)?
    } else {
        ask_about_records(draft, &names, terminal).await?
    };

    // A script can run at a terminal, too. The only account is probably needed for the next name.
    let may_ask = terminal.is_interactive
        && !terminal.is_dry_run()
        && !(arguments.delete_records || arguments.keep_records || arguments.yes)
        && accounts::all(&edit.draft)?.len() > 1;
    let mut forgotten = Vec::new();
    for account in removal::emptied_accounts(&edit)? {
        if may_ask
            && prompt::confirm(&format!(
                "The account `{account}` has no other hostnames. Remove the account too?"
            ))
            .await?
        {
            forgotten.push(account);
        } else {
            let command = format!("dynflare remove {}", quote(&account));
            edit.note(format!(
                "the account `{account}` has no hostnames now; to remove it with its credentials, \
                 run `{command}`"
            ));
        }
    }

    removal::forget_accounts(&mut edit, &forgotten)?;
    Ok(edit)
}

async fn ask_about_records(
    draft: ConfigDraft,
    names: &[String],
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let keeping = removal::remove(draft.clone(), names, RemovalKind::KeepRecords)?;
    if !keeping.removes_records() {
        return Ok(keeping);
    }
    if terminal.is_dry_run() {
        let note = "note: without `--dry-run`, this command asks whether to delete the DNS \
                    records; to see them, add `--delete-records`";
        terminal.say(note);
        return Ok(keeping);
    }

    keeping.draft.check_writable()?;
    if !terminal.is_interactive {
        let cause = "there is no terminal to ask whether to delete the DNS records";
        let hint = Some("add `--delete-records` or `--keep-records`");
        return Err(EditError::usage(&format!("cannot remove {}", list_names(names)), cause, hint));
    }

    let plan_deletion = async {
        let mut deleting = removal::remove(draft, names, RemovalKind::DeleteRecords)?;
        Ok::<_, EditError>((terminal.plan(&mut deleting).await?, deleting))
    };
    match plan_deletion.await {
        Ok((planned, deleting)) => {
            terminal.say(&plain_text(&planned.lines));
            terminal.warn(&planned.concerns);
            if !planned.wildcard_fallbacks.is_empty() {
                terminal.say(&removal::effect_of_keeping(&planned.wildcard_fallbacks));
            }

            let deletes =
                planned.deletes_records && prompt::confirm("Delete these DNS records too?").await?;
            Ok(if deletes { deleting } else { keeping })
        }
        Err(error) => {
            terminal.say(&match removal::write_only_provider(&keeping) {
                Some(provider) => format!(
                    "Dynflare cannot delete records at {provider}; use the provider's website for \
                     that."
                ),
                None => error.text(ProblemLevel::Note),
            });
            require_yes("Stop updating these DNS records, and leave them at the provider?").await?;
            Ok(keeping)
        }
    }
}
