//! The questions of `dynflare add` and `dynflare init` if no account can update a name.

use crate::manage::credentials::{CredentialArgs, ask_again, ask_provider, provider_argument};
use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_config::record::full_name;
use dynflare_core::name::DomainName;
use dynflare_core::record::notation::split_options;
use dynflare_edit::EditError;
use dynflare_edit::accounts::NewAccount;
use dynflare_edit::add::{self, AddError, AddOptions, Addition, MissingAccount};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::{providers, removal};
use dynflare_messages::problem::ProblemLevel;
use dynflare_messages::shell::quote;
use dynflare_provider::registry::ProviderInfo;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// Adds the names, and asks for a further account if that is necessary. `options` get the answers.
pub(crate) async fn add(
    draft: ConfigDraft,
    options: &mut AddOptions,
    credentials: &CredentialArgs,
    terminal: &TerminalSession<'_>,
) -> Result<Addition, EditError> {
    let in_variables = |environment| providers::in_variables(environment).len();
    options.has_credentials = credentials.is_given()
        || in_variables(terminal.environment) > in_variables(&draft.environment);

    let mut postponed = Vec::new();
    loop {
        let result =
            terminal.wait("reading the records", add::prepare(draft.clone(), options)).await;
        let missing = match result {
            Ok(mut addition) => {
                addition.note_all(unused_argument_notes(options));
                addition.note_all(postponed);
                return Ok(addition);
            }
            Err(AddError::NoAccount(missing)) => missing,
            Err(AddError::Other(error)) => return Err(error),
        };

        match &mut options.account {
            None => ask_for_account(&draft, options, &missing, credentials, terminal).await?,
            Some(_)
                if missing.needs_own_account && terminal.is_interactive && terminal.has_person =>
            {
                postponed
                    .extend(correct_or_postpone(&mut options.records, &missing, terminal).await?);
            }
            Some(account) => {
                ask_for_correction(account, &mut options.records, &missing, terminal).await?;
            }
        }
    }
}

/// Adds a new account to `options`, or corrects the name in them if the user has mistyped it.
async fn ask_for_account(
    draft: &ConfigDraft,
    options: &mut AddOptions,
    missing: &MissingAccount,
    credentials: &CredentialArgs,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    if terminal.is_interactive && !terminal.is_dry_run() {
        if credentials.is_given() {
            draft.check_can_change()?;
        } else {
            draft.check_can_save_secret()?;
        }
    }

    if let Some(corrected) = offer_similar_name(draft, missing, credentials, terminal).await? {
        replace_name(&mut options.records, &missing.name, &corrected);
        return Ok(());
    }

    terminal.say(&missing.explanation().join("\n"));
    let info = match choose_provider(draft, missing, terminal).await {
        // A script has to replace the rejected credentials, and not to name a provider.
        Err(_) if !terminal.is_interactive && missing.has_rejected_credentials() => {
            return Err(missing.error());
        }
        chosen => chosen?,
    };
    if !credentials.is_given() {
        mention_unused_accounts(draft, missing, info, terminal)?;
    }

    options.account = Some(credentials.read(info, terminal).await?);
    Ok(())
}

/// Says how to choose an account that was not tried, because only the user knows what it is for.
fn mention_unused_accounts(
    draft: &ConfigDraft,
    MissingAccount { name, refusals, .. }: &MissingAccount,
    info: &ProviderInfo,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    for account in removal::unused_accounts(draft)? {
        let is_at_provider = draft.provider_of(&account).is_some_and(|own| own.id == info.id);
        let was_tried = refusals.iter().any(|refusal| refusal.account == account);
        if is_at_provider && !was_tried {
            terminal.say(&format!(
                "note: if the account `{account}` is for this hostname, add it as \
                 `{account}:{name}`"
            ));
        }
    }
    Ok(())
}

/// Asks about a name that the new account cannot update, although it can update the others. Returns
/// a note if the user leaves the name out.
async fn correct_or_postpone(
    records: &mut Vec<String>,
    missing: &MissingAccount,
    terminal: &TerminalSession<'_>,
) -> Result<Option<String>, EditError> {
    let name = &missing.name;
    terminal.say(&missing.error().text(ProblemLevel::Error));

    let answer = prompt::line(&format!("Correct {name}, or press Enter to leave it out: ")).await?;
    if !answer.is_empty() {
        replace_name(records, name, &answer);
        return Ok(None);
    }

    let left_out =
        records.extract_if(.., |record| full_name(record) == name.as_str()).collect_vec();
    let words = left_out.iter().map(|record| quote(record)).join(" ");
    Ok(Some(format!(
        "{name} was left out; to add it with other credentials, run `dynflare add {words}`"
    )))
}

/// Asks for another name or other credentials, because the new account cannot update a name either.
async fn ask_for_correction(
    account: &mut NewAccount,
    records: &mut [String],
    missing: &MissingAccount,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let error = missing.error();
    if !terminal.is_interactive {
        return Err(error);
    }
    terminal.say(&error.text(ProblemLevel::Error));

    if !matches!(error, EditError::Denied(_)) {
        let question = format!(
            "Correct the hostname, or press Enter to enter other credentials [{}]: ",
            missing.name
        );
        let answer = prompt::line(&question).await?;
        if !answer.is_empty() {
            replace_name(records, &missing.name, &answer);
            return Ok(());
        }
    }

    ask_again(account, &BTreeMap::new(), terminal).await
}

fn unused_argument_notes(options: &AddOptions) -> Vec<&'static str> {
    let mut notes = Vec::new();
    if options.account.is_none() && options.has_credentials {
        notes.push(
            "the given credentials were not needed; to replace the saved ones, run `dynflare \
             login`",
        );
    }
    if options.account.is_none() && options.base_url.is_some() {
        notes.push("`--base-url` was not needed, because it only applies to a new account");
    }
    notes
}

fn replace_name(records: &mut [String], name: &DomainName, new: &str) {
    for record in records.iter_mut().filter(|record| full_name(record) == name.as_str()) {
        *record = record.replacen(split_options(record).0, new, 1);
    }
}

/// Returns the name in a known domain, if the user has meant that. A script only gets a note.
async fn offer_similar_name(
    draft: &ConfigDraft,
    missing: &MissingAccount,
    credentials: &CredentialArgs,
    terminal: &TerminalSession<'_>,
) -> Result<Option<String>, EditError> {
    let is_further_account = credentials.is_given() || missing.provider.is_some();
    let similar = match add::similar_name(draft, &missing.name) {
        Some(similar) if !is_further_account => similar,
        _ => return Ok(None),
    };

    if !terminal.is_interactive {
        terminal.say(&format!("note: did you mean `{similar}`?"));
        return Ok(None);
    }
    let is_meant = prompt::confirm(&format!(
        "No account has the domain of {}. Did you mean {similar}?",
        missing.name
    ))
    .await?;
    Ok(is_meant.then_some(similar))
}

/// The provider of a new account: the one that the user has named, the one whose credentials are in
/// variables, or the answer.
async fn choose_provider(
    draft: &ConfigDraft,
    MissingAccount { name, names, provider, .. }: &MissingAccount,
    terminal: &TerminalSession<'_>,
) -> Result<&'static ProviderInfo, EditError> {
    if let Some(info) = provider {
        return provider_argument(info.id);
    }

    let suggested =
        terminal.wait("looking up the name servers", add::suggest_provider(draft, names)).await;
    let in_variables = providers::in_variables(terminal.environment);
    let is_suggested =
        |info: &&&ProviderInfo| suggested.is_none_or(|suggested| suggested.id == info.id);
    if let Some(info) = in_variables.iter().find(is_suggested) {
        return Ok(info);
    }

    if let Some(info) = suggested {
        let finding = format!("{} hosts the DNS for {name}.", info.name);
        if !terminal.is_interactive {
            terminal.say(&finding);
            return Ok(info);
        }

        let answer = prompt::line(&format!("{finding} Update the record there? [Y/n]: ")).await?;
        if prompt::accepts_offer(&answer) {
            return Ok(info);
        }
        // The user may have answered with the name of a provider.
        if answer.trim().len() > "no".len()
            && let Ok(named) = providers::find(answer.trim())
        {
            return Ok(named);
        }
    }
    ask_provider(terminal).await
}
