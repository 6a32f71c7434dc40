//! The commands that change the configuration: `add`, `set`, `remove`, `login`, `notify add` and `page`.
//!
//! They ask the questions and print the results. The changes themselves are in [`crate::edit`].

pub(crate) mod credentials;
pub(crate) mod names;
pub mod page;

use crate::edit::EditError;
use crate::edit::add::{AddOptions, split_records};
use crate::edit::draft::ConfigDraft;
use crate::edit::prepared::{DnsEffect, PreparedEdit};
use crate::edit::tasks::{self, RemovalKind};
use crate::generate::SERVICE_CONFIG;
use crate::terminal::{TerminalSession, until_interrupted};
use crate::{other_instances, prompt, service};
use credentials::CredentialArgs;
use dynflare_command::exit::Exit;
use dynflare_command::failure::print_notices;
use dynflare_command::options::{OutputFormat, StepMode};
use dynflare_config::{self as config, ConfigNotice, SERVICE_STATE_DIR, SecretsToRead, Settings};
use dynflare_net::suggest::quoted_list;
use dynflare_report::words::{join_and, join_some};
use serde_json::json;
use std::path::Path;

/// The last line of an error before anything was saved.
const NOT_CHANGED: &str = "the configuration was not changed";

/// The options of `dynflare add`.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
pub struct AddArgs {
    /// Names to add, such as home.example.org or nas.example.org?proxied=true
    #[arg(value_name = "NAME", required = true)]
    pub names: Vec<String>,
    /// DNS provider, by ID or name [default: that of an account that can update the name]
    #[arg(long, value_name = "PROVIDER")]
    pub provider: Option<String>,
    /// The credentials of a new account.
    #[command(flatten)]
    pub credentials: CredentialArgs,
    /// URL of the provider's API, if it is not the default
    #[arg(long, value_name = "URL")]
    pub base_url: Option<String>,
    /// Do not ask before an existing record gets another address
    #[arg(short, long)]
    pub yes: bool,
}

/// The options of `dynflare set`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct SetArgs {
    /// The name to change
    pub name: String,
    /// Options such as proxied=true, ttl=60 or paused=true; an empty value removes the option
    #[arg(value_name = "OPTION=VALUE", required = true)]
    pub options: Vec<String>,
    /// Do not ask before an existing record gets another address
    #[arg(short, long)]
    pub yes: bool,
}

/// The options of `dynflare remove`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct RemoveArgs {
    /// The names to remove
    #[arg(value_name = "NAME", required = true)]
    pub names: Vec<String>,
    /// Also delete their DNS records
    #[arg(long, conflicts_with = "keep_records")]
    pub delete_records: bool,
    /// Keep their DNS records with the last address
    #[arg(long)]
    pub keep_records: bool,
}

/// The options of `dynflare login`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct LoginArgs {
    /// The account, such as cloudflare [default: the only one]
    pub account: Option<String>,
    /// The new credentials.
    #[command(flatten)]
    pub credentials: CredentialArgs,
    /// Do not ask before an existing record gets another address
    #[arg(short, long)]
    pub yes: bool,
}

/// A command that changes the configuration.
#[derive(Clone, Copy, Debug)]
pub enum EditCommand<'a> {
    /// `dynflare add`
    Add(&'a AddArgs),
    /// `dynflare set`
    Set(&'a SetArgs),
    /// `dynflare remove`
    Remove(&'a RemoveArgs),
    /// `dynflare login`
    Login(&'a LoginArgs),
    /// `dynflare notify add`, with the URL if it is an argument.
    AddNotification(Option<&'a str>),
    /// `dynflare page`
    Page(&'a page::Args),
}

/// Runs the command. Ctrl-C only ends it before the first change.
pub async fn run(command: EditCommand<'_>, terminal: &TerminalSession<'_>) -> Exit {
    let result = match until_interrupted(Box::pin(prepare(command, terminal))).await {
        Ok((edit, planned)) => finish(&edit, planned, terminal).await,
        Err(error) => Err(error),
    };
    result.map_or_else(|error| error.report(NOT_CHANGED, terminal.output), |()| Exit::Success)
}

/// Asks all questions, and returns the change with what it will do to DNS.
async fn prepare(
    command: EditCommand<'_>,
    terminal: &TerminalSession<'_>,
) -> Result<(PreparedEdit, DnsEffect), EditError> {
    let (environment, arguments) = (terminal.environment, &terminal.invocation.arguments);
    credentials::reject_arguments(arguments)?;
    let mut draft = ConfigDraft::open(environment, arguments)?;
    draft.check_user()?;
    print_notices(config::service_notice(environment, arguments).as_slice(), terminal.output);
    let (mut edit, is_confirmed) = match command {
        EditCommand::Add(add) => {
            draft.prefer_saved_credentials();
            let records = split_records(add.names.iter().map(String::as_str));
            let provider = add.provider.as_deref().map(credentials::provider_argument).transpose()?;
            let options =
                AddOptions { records, provider, base_url: add.base_url.clone(), ..AddOptions::default() };
            (names::add(draft, options, &add.credentials, terminal).await?, add.yes)
        }
        EditCommand::Set(set) => {
            (tasks::set_options(draft, &set.name, &encode_options(&set.options)?)?, set.yes)
        }
        EditCommand::Remove(remove) => (prepare_removal(draft, remove, terminal).await?, true),
        EditCommand::Login(login) => (prepare_login(draft, login, terminal).await?, login.yes),
        EditCommand::AddNotification(url) => {
            let url = match url {
                Some(url) => url.to_owned(),
                None => {
                    terminal.secret("Notification URL, such as ntfy://TOPIC (not shown): ", "URL").await?
                }
            };
            (add_notifications(PreparedEdit::new(draft), &url, terminal).await?, true)
        }
        EditCommand::Page(page) => (page::prepare(draft, page, terminal).await?, true),
    };
    if edit.draft.has_changes() {
        edit.draft.check_writable()?;
    }
    let planned = terminal.review(&mut edit, is_confirmed).await?;
    Ok((edit, planned))
}

/// The note after names on the command line were updated, unless the service keeps them up to date. Without a service
/// and a terminal, cron probably repeats the command.
pub fn reminder(settings: &Settings, is_at_terminal: bool) -> Option<ConfigNotice> {
    let has_service =
        Path::new(SERVICE_CONFIG).exists() && Path::new(SERVICE_STATE_DIR).symlink_metadata().is_ok();
    let kept = if has_service { other_instances::service_names() } else { Vec::new() };
    let mut names: Vec<String> =
        settings.records.iter().map(|record| record.key().name.to_string()).collect();
    names.dedup();
    names.retain(|name| !kept.contains(name));
    let first = names.first().filter(|_| has_service || is_at_terminal)?;
    let command = if has_service { "sudo dynflare add" } else { "dynflare init" };
    let message = format!("this command updates {} only once", join_some(&names));
    let hint = format!("to follow your address, run `{command} {first}`");
    Some(ConfigNotice::new_note(message, None).with_hint(hint))
}

/// Joins the arguments of `set` as in a record.
fn encode_options(words: &[String]) -> Result<String, EditError> {
    let encode = |word: &String| {
        let hint = Some("write it like `proxied=true`");
        let (key, value) = word
            .split_once('=')
            .ok_or_else(|| EditError::usage(&format!("cannot set `{word}`"), "it has no value", hint))?;
        if !config::OPTIONS.iter().any(|option| option.key == key) {
            let options = quoted_list(config::OPTIONS.iter().map(|option| option.key));
            let head = format!("cannot set `{key}`");
            let hint = format!("the options are {options}");
            return Err(EditError::usage(&head, "there is no such option", Some(&hint)));
        }
        Ok(format!("{key}={}", value.replace('%', "%25").replace('&', "%26").replace('+', "%2B")))
    };
    Ok(words.iter().map(encode).collect::<Result<Vec<_>, _>>()?.join("&"))
}

async fn prepare_removal(
    draft: ConfigDraft,
    arguments: &RemoveArgs,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let names = split_records(arguments.names.iter().map(String::as_str));
    let keeping = tasks::remove(draft.clone(), &names, RemovalKind::KeepRecords)?;
    if arguments.keep_records {
        return Ok(keeping);
    }
    if arguments.delete_records {
        return tasks::remove(draft, &names, RemovalKind::DeleteRecords);
    }
    if !terminal.is_interactive {
        let cause = "there is no terminal to ask whether to delete the DNS records";
        let hint = Some("add `--delete-records` or `--keep-records`");
        return Err(EditError::usage(&format!("cannot remove {}", join_and(&names)), cause, hint));
    }
    let deleting = tasks::remove(draft, &names, RemovalKind::DeleteRecords)?;
    let planned = terminal.plan(&deleting).await;
    terminal.say(&planned.as_ref().map_or_else(EditError::text, |planned| planned.lines.join("\n")));
    let Ok(planned) = planned else {
        let is_confirmed =
            prompt::confirm("Remove it from the configuration, and keep the DNS records?").await?;
        return if is_confirmed { Ok(keeping) } else { Err(EditError::Cancelled) };
    };
    let deletes = planned.is_destructive && prompt::confirm("Delete these DNS records too?").await?;
    Ok(if deletes { deleting } else { keeping })
}

async fn prepare_login(
    mut draft: ConfigDraft,
    arguments: &LoginArgs,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    // Variables contain the new credentials, unless the whole configuration is in variables.
    if !draft.is_new() {
        draft.environment = draft.environment.without_accounts();
    }
    let accounts = tasks::accounts(&draft)?;
    let wanted = arguments.account.as_deref();
    let mut found = accounts.iter().filter(|(name, _)| wanted.is_none_or(|wanted| wanted == name));
    let (Some((account, info)), None) = (found.next(), found.next()) else {
        let (cause, hint) = match accounts.as_slice() {
            [] => ("there is no account".to_owned(), "add a name with `dynflare add NAME`".to_owned()),
            [(first, _), ..] => (
                format!("the accounts are {}", quoted_list(accounts.iter().map(|(name, _)| name.as_str()))),
                format!("name one of them, as in `dynflare login {first}`"),
            ),
        };
        return Err(EditError::usage("cannot tell which credentials to replace", &cause, Some(&hint)));
    };
    let values = arguments.credentials.read(info, terminal).await?;
    tasks::login(draft, (account, info), values).await
}

/// Adds the targets of notification URLs, and sends a test message to them.
pub(crate) async fn add_notifications(
    mut edit: PreparedEdit,
    urls: &str,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let hint = "write a URL such as `ntfy://TOPIC`; the reference of notifications lists all others";
    let tables = dynflare_import::notification_tables(urls)
        .and_then(|tables| if tables.is_empty() { Err("the URL is empty".to_owned()) } else { Ok(tables) })
        .map_err(|reason| EditError::usage("cannot add the notification", &reason, Some(hint)))?;
    let mut names = Vec::new();
    for table in tables {
        edit.notes.extend(table.remarks);
        names.push(tasks::add_notification(&mut edit, table.kind, table.toml)?);
    }
    let settings = edit.draft.settings(SecretsToRead::Notifications)?;
    if terminal.invocation.steps == StepMode::Apply {
        terminal.wait("sending a test message", tasks::test_notifications(&settings, &names)).await?;
        edit.notes.push("a test message was sent; check that it has arrived".to_owned());
    }
    edit.summary = format!("added the notification target {}", quoted_list(names.iter().map(String::as_str)));
    Ok(edit)
}

/// Changes DNS, saves the configuration, and prints the result.
pub(crate) async fn finish(
    edit: &PreparedEdit,
    planned: DnsEffect,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let (draft, output, mut notes) = (&edit.draft, terminal.output, edit.notes.clone());
    let (effect, end) = if terminal.invocation.steps == StepMode::Show {
        notes.clear();
        (planned, format!("{}\nnothing was changed", draft.differences()))
    } else {
        let effect = terminal.wait("changing the records", edit.update_dns()).await?;
        if draft.has_changes() {
            let written = draft.save().inspect_err(|_| terminal.say(&effect.lines.join("\n")))?;
            let copies = written.backups.iter().map(|(_, backup)| backup.display());
            notes.extend(copies.map(|backup| format!("the previous secret is in {backup}")));
            notes.extend(service::apply_saved_config(draft, &written, output));
            (effect, format!("{} ({})", edit.summary, draft.path.display()))
        } else {
            (effect, NOT_CHANGED.to_owned())
        }
    };
    match output.format {
        OutputFormat::Json => output.json(&json!({
            "file": draft.path.display().to_string(), "records": draft.file.records(), "changes": effect.lines,
            "result": end, "notes": notes, "exit": Exit::Success.code(),
        })),
        OutputFormat::Text => {
            effect.lines.iter().chain([&end]).for_each(|line| output.line(line));
            for note in notes { output.error(&format!("note: {note}")); }
        }
    }
    Ok(())
}
