//! The questions of `dynflare add` and `dynflare init` if no account can update a name.

use super::credentials::{CredentialArgs, ask_provider};
use crate::edit::EditError;
use crate::edit::add::{self, AddError, AddOptions, NewAccount};
use crate::edit::draft::ConfigDraft;
use crate::edit::prepared::PreparedEdit;
use crate::terminal::TerminalSession;
use crate::{prompt, providers};
use dynflare_config::Environment;
use dynflare_config::record::full_name;
use dynflare_core::name::DomainName;
use dynflare_core::record_notation::split_options;
use dynflare_provider::registry::ProviderInfo;

/// Adds the names, and asks for a further account if that is necessary.
pub(crate) async fn add(
    draft: ConfigDraft,
    mut options: AddOptions,
    credentials: &CredentialArgs,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    loop {
        let result = terminal.wait("reading the records", add::prepare(draft.clone(), &options)).await;
        let (name, mut refusals) = match result {
            Ok(mut edit) => {
                let is_offered = credentials.is_given()
                    || providers::in_variables(terminal.environment).len()
                        > providers::in_variables(&draft.environment).len();
                if is_offered && options.account.is_none() {
                    let note = "the given credentials were not needed; to replace the saved ones, run `dynflare login`";
                    edit.notes.push(note.to_owned());
                }
                return Ok(edit);
            }
            Err(AddError::NoAccount(name, refusals)) => (name, refusals),
            Err(AddError::Other(error)) => return Err(error),
        };
        let (Some(account), Some(refusal)) = (&mut options.account, refusals.last()) else {
            for refusal in &refusals {
                terminal.say(&refusal.error.text().replacen("error:", "note:", 1));
            }
            let info = choose_provider(&draft, &name, &options, terminal).await?;
            options.account = Some(NewAccount { info, values: credentials.read(info, terminal).await? });
            continue;
        };
        if !terminal.is_interactive {
            return Err(refusals.swap_remove(refusals.len() - 1).error);
        }
        terminal.say(&refusal.error.text());
        let question = format!("Correct the name, or press Enter to enter other credentials [{name}]: ");
        let answer = if refusal.is_denied { String::new() } else { prompt::line(&question).await? };
        if answer.trim().is_empty() {
            // The arguments and variables have not worked.
            let terminal = TerminalSession { environment: &Environment::default(), ..*terminal };
            account.values = CredentialArgs::default().read(account.info, &terminal).await?;
        } else if let Some(record) =
            options.records.iter_mut().find(|record| full_name(record) == name.to_string())
        {
            *record = record.replacen(split_options(record).0, answer.trim(), 1);
        }
    }
}

/// The provider of a new account: the one in the arguments, the one whose credentials are in variables, or the answer.
async fn choose_provider(
    draft: &ConfigDraft,
    name: &DomainName,
    options: &AddOptions,
    terminal: &TerminalSession<'_>,
) -> Result<&'static ProviderInfo, EditError> {
    if let Some(info) = options.provider {
        return Ok(info);
    }
    let suggested = terminal.wait("asking for the name servers", add::suggest_provider(draft, name)).await;
    let in_variables = providers::in_variables(terminal.environment);
    let is_suggested = |info: &&&ProviderInfo| suggested.is_none_or(|suggested| suggested.id == info.id);
    if let Some(info) = in_variables.iter().find(is_suggested) {
        return Ok(info);
    }
    if let Some(info) = suggested {
        terminal.say(&format!("The DNS of {name} is at {}.", info.name));
    }
    ask_provider(suggested, terminal).await
}
