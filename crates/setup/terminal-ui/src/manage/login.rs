//! The questions of `dynflare login`.

use crate::manage::{EarlierAnswers, LoginArgs};
use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_config::RecordSelector;
use dynflare_edit::accounts::NewAccount;
use dynflare_edit::config_keys::is_reference;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::entries::ConfigEntries;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::{EditError, login};
use dynflare_messages::shell::quote;
use dynflare_net::text::suggest::{quoted_alternatives, quoted_list};
use dynflare_provider::registry::ProviderInfo;
use itertools::Itertools as _;

pub(super) async fn prepare(
    draft: ConfigDraft,
    arguments: &LoginArgs,
    answers: &mut EarlierAnswers,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let wanted = answers.account_name.as_deref().or(arguments.account.as_deref());
    let (account, info) = choose_account(&draft, wanted, terminal).await?;
    draft.check_has_file(&draft.credentials_step(info))?;

    // A secret in a file of its own can be replaced although the configuration is read-only.
    let has_own_file = |key: &str| {
        draft.account_setting(&account, key).is_some_and(is_reference)
            && draft.fixed_origin(&["providers", &account, key]).is_none()
    };
    if terminal.is_interactive
        && !arguments.credentials.is_given()
        && !info.setup_fields().iter().any(|field| has_own_file(field.key))
    {
        draft.check_can_save_secret()?;
    }

    let saved = &mut answers.saved_values;
    saved.extend(login::saved_plain_values(&draft, &account, info));
    let values = match answers.credentials.take() {
        Some(credentials) => credentials.values,
        None => arguments.credentials.read_changes(info, saved, terminal).await?,
    };
    let credentials = NewAccount { info, values };
    answers.account_name = Some(account.clone());
    answers.credentials = Some(credentials.clone());

    // Unlike a file, a variable or a program is saved instead of its value.
    let mut references = arguments.credentials.fields();
    references.retain(|_, value| value.starts_with("env:") || value.starts_with("cmd:"));
    login::replace(draft, &account, credentials, references).await
}

/// The account that the user has named or that has this name, the only one, or the answer.
async fn choose_account(
    draft: &ConfigDraft,
    wanted: Option<&str>,
    terminal: &TerminalSession<'_>,
) -> Result<(String, &'static ProviderInfo), EditError> {
    let mut accounts = login::accounts(draft)?;
    let settings = draft.settings_without_secrets()?;
    // Variables can contain the new credentials. They only count as an account if they have names.
    accounts.retain(|(name, _)| {
        draft.has_account_table(name)
            || settings.unused_accounts.iter().all(|unused| unused.value != *name)
    });
    let Some((first, _)) = accounts.first() else {
        let hint = "add a hostname with `dynflare add NAME`";
        return Err(EditError::usage(
            "cannot replace credentials",
            "there is no account",
            Some(hint),
        ));
    };

    let all_names = accounts.iter().map(|(name, _)| name.as_str());
    let names = quoted_list(all_names.clone());
    let choices = quoted_alternatives(all_names);
    let mut wanted = wanted.map(str::to_owned);
    loop {
        let selector = RecordSelector::parse(wanted.as_deref().unwrap_or_default());
        let entries = ConfigEntries::new(&settings).find(&selector);
        let is_meant = |name: &String| {
            wanted.as_ref().is_none_or(|wanted| wanted == name)
                || entries.iter().any(|entry| entry.record.account == *name)
        };
        if let Ok(account) = accounts.iter().filter(|(name, _)| is_meant(name)).exactly_one() {
            return Ok(account.clone());
        }

        if !terminal.is_interactive {
            let hint = format!("name one of them, as in `dynflare login {}`", quote(first));
            return Err(EditError::usage(
                "cannot tell which credentials to replace",
                &format!("the accounts are {names}"),
                Some(&hint),
            ));
        }
        let answer =
            prompt::line(&format!("Which account gets new credentials, {choices}? ")).await?;
        wanted = Some(answer);
    }
}
