//! `dynflare init`: writes a new configuration, and installs the service.
//!
//! It adds the names as `dynflare add` does, and then asks for notifications, the page and the service. Every required
//! question has an argument. [`browser`] asks the same questions in forms, and [`finish`] writes the files.

mod browser;
mod choices;
mod deployment;
mod finish;
mod first_start;
mod missing_settings;
mod relative_names;

use crate::manage::credentials::{self, CredentialArgs};
use crate::manage::{self, AddArgs, EditCommand, page};
use crate::prompt;
use crate::terminal::TerminalSession;
use browser::LastPage;
use choices::{NOTHING_WRITTEN, SetupChoices, StartMethod};
use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, StepMode};
use dynflare_command::output::Output;
use dynflare_config::record::full_name;
use dynflare_config::{ConfigEditor, Environment, Installation, SERVICE_CONFIG, SecretsToRead};
use dynflare_edit::EditError;
use dynflare_edit::add::AddOptions;
use dynflare_edit::draft::{ConfigDraft, RECORDS_VARIABLES, default_path};
use dynflare_edit::entries::{parse_address_types, split_records};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::signals::until_interrupted;
use dynflare_install::argument_settings::set_arguments;
use dynflare_install::service;
use dynflare_report::problem::ProblemLevel;
use dynflare_report::words::join_some;
pub use first_start::prepare_first_start;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// The options of `dynflare init`, which replace questions.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "command line flags")]
pub struct Args {
    /// Names to update, such as home.example.org [default: asks for them]
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// DNS provider, by ID or name
    #[arg(long, value_name = "PROVIDER")]
    pub provider: Option<String>,
    /// The credentials.
    #[command(flatten)]
    pub credentials: CredentialArgs,
    /// URL of the provider's API, if it is not the default
    #[arg(long, value_name = "URL")]
    pub base_url: Option<String>,
    /// Zone that contains the names
    #[arg(long, value_name = "ZONE")]
    pub zone: Option<String>,
    /// Name of a record to update; @ for the zone itself; may be repeated
    #[arg(long, value_name = "NAME")]
    pub name: Vec<String>,
    /// A (IPv4), AAAA (IPv6) or A+AAAA [default: the addresses that this machine has]
    #[arg(long = "type", value_name = "TYPE")]
    pub types: Option<String>,
    /// Also generate service files: systemd, openrc, procd, launchd, windows, cron, compose, kubernetes or none
    #[arg(long, value_name = "KIND")]
    pub generate: Option<String>,
    /// Overwrite existing files
    #[arg(long)]
    pub force: bool,
    /// Do not ask before an existing record gets another address
    #[arg(short, long)]
    pub yes: bool,
    /// Answer the questions in a browser; prints a link that works once
    #[arg(long)]
    pub browser: bool,
    /// Address of the form in the browser [default: a free port on 127.0.0.1]
    #[arg(long, value_name = "ADDRESS:PORT", requires = "browser")]
    pub listen: Option<SocketAddr>,
    /// Whether the daemon starts afterwards.
    #[arg(skip)]
    pub starts_daemon: bool,
}

/// Runs the setup, writes the files and lists them.
pub async fn run(
    arguments: &Args,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Exit {
    let mut terminal = TerminalSession::new(invocation, environment, output);
    terminal.is_interactive &= !arguments.browser;
    let extends_service = terminal.is_interactive
        && !arguments.force
        && invocation.arguments.file().is_none()
        && Installation::current().system_config.is_some();
    let result = if extends_service {
        add_to_service(arguments, &terminal).await
    } else {
        until_interrupted(Box::pin(set_up(arguments, &terminal))).await
    };
    terminal.adapters.close().await;
    result.unwrap_or_else(|error| error.report(NOTHING_WRITTEN, output))
}

/// Adds the names to the configuration of the service, so that there is no second one.
async fn add_to_service(arguments: &Args, terminal: &TerminalSession<'_>) -> Result<Exit, EditError> {
    terminal.say(&format!(
        "{SERVICE_CONFIG} exists, so the names are added to it. To start again, use `--force`."
    ));
    let names = until_interrupted(ask_names(&arguments.names, terminal)).await?;
    if !dynflare_command::privileges::sandbox::is_root() && !terminal.environment.is_for_service() {
        return Ok(service::add_names(&names, terminal.output));
    }
    let Args { provider, credentials, base_url, types, yes, .. } = arguments.clone();
    Ok(manage::run(
        EditCommand::Add(&AddArgs { names, provider, credentials, base_url, types, moves_names: false, yes }),
        terminal,
    )
    .await)
}

async fn set_up(arguments: &Args, terminal: &TerminalSession<'_>) -> Result<Exit, EditError> {
    let draft = new_draft(terminal)?;
    // The daemon of a container has the same variables, so it would ignore the new file.
    if Installation::current().container().is_some()
        && RECORDS_VARIABLES.iter().any(|name| terminal.environment.get(name).is_some())
    {
        ConfigDraft::open(terminal.environment, &terminal.invocation.arguments)?.check_can_change()?;
    }

    let mut options = add_options(arguments)?;
    options.tests_writing = terminal.invocation.steps == StepMode::Apply;
    let given_start = arguments.generate.as_deref().map(StartMethod::parse_files).transpose();
    let given_start = given_start.map_err(|reason| EditError::in_argument("--generate", &reason))?;
    // The service is already installed, and loads the new file by itself.
    let given_start = given_start.or(terminal.environment.is_for_service().then_some(StartMethod::Manual));
    if terminal.is_interactive {
        terminal.say("This creates a configuration file. Nothing is written until the last step; press Ctrl-C to cancel.\n");
    }
    // An existing file is reported before any other question and any request to the provider.
    let exists = draft.path.symlink_metadata().is_ok();
    if exists && arguments.browser {
        terminal.say(&format!(
            "note: {} already exists; when you finish, a copy of it is saved\n",
            draft.path.display()
        ));
    } else if exists && !arguments.force {
        confirm_overwriting(&draft.path, &draft.previous_text(), terminal).await?;
    }
    let has_full_names = arguments.name.is_empty() && arguments.zone.is_none();
    if !has_full_names || options.records.is_empty() && !terminal.is_interactive && !arguments.browser {
        relative_names::complete(arguments, &draft, &mut options, terminal).await?;
    }
    let overwrites = exists || arguments.force;
    if arguments.browser {
        let last_page = LastPage {
            prepared: None,
            start: given_start,
            overwrites,
            starts_daemon: arguments.starts_daemon,
            terminal,
        };
        return Box::pin(browser::run(arguments, draft, options, last_page)).await;
    }
    options.records = ask_names(&options.records, terminal).await?;
    let mut edit = manage::names::add(draft, options, &arguments.credentials, terminal).await?;
    terminal.review_before_start(&mut edit, arguments.yes).await?;
    let mut choices = SetupChoices { edit, start: given_start.unwrap_or(StartMethod::Manual), overwrites };
    if terminal.is_interactive {
        choices.edit = ask_extras(choices.edit, terminal).await?;
        if given_start.is_none() {
            choices.start = ask_start(terminal).await?;
        }
        // The configuration may be new while its service files still exist.
        if let Some(existing) = finish::find_existing(&choices, terminal) {
            confirm_overwriting(&existing, "", terminal).await?;
            choices.overwrites = true;
        }
    }
    let result = finish::write(&choices, arguments.starts_daemon, terminal).await?;
    Ok(match result.service {
        Some(config) => service::install_new_config(config, terminal.output),
        None => Exit::Success,
    })
}

/// A configuration with the settings among the arguments.
fn new_draft(terminal: &TerminalSession<'_>) -> Result<ConfigDraft, EditError> {
    let arguments = &terminal.invocation.arguments;
    credentials::reject_arguments(arguments)?;
    let path = arguments.file().map_or_else(|| default_path(terminal.environment), PathBuf::from);
    let mut draft = ConfigDraft::new(path, &terminal.environment.without_accounts(), arguments);
    draft.adapters = terminal.adapters.clone();
    // No answer is blamed for errors in the arguments and the environment.
    draft.settings(SecretsToRead::None)?;
    set_arguments(&mut draft.file, &std::mem::take(&mut draft.arguments));
    if let Some((first, _)) = arguments.values().next() {
        draft.file.begin_paragraph(&[first], "From the options of `dynflare init`.");
    }
    Ok(draft)
}

/// The answers among the arguments.
fn add_options(arguments: &Args) -> Result<AddOptions, EditError> {
    if let Some(word) = arguments.names.iter().find(|name| !name.contains('.')) {
        let hint = Some("write the full name, such as home.example.org");
        return Err(EditError::usage(&format!("cannot set up `{word}`"), "it is not a full name", hint));
    }
    let types = arguments.types.as_deref().map(parse_address_types).transpose();
    Ok(AddOptions {
        records: split_records(arguments.names.iter().map(String::as_str)),
        provider: arguments.provider.as_deref().map(credentials::provider_argument).transpose()?,
        base_url: arguments.base_url.clone(),
        types: types.map_err(|reason| EditError::in_argument("--type", &reason))?,
        accepts_untested: true,
        ..AddOptions::default()
    })
}

/// Fails unless the user agrees to replace a file with this text.
async fn confirm_overwriting(
    path: &Path,
    text: &str,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    if !terminal.is_interactive {
        return Err(finish::file_exists_error(path));
    }
    let records = ConfigEditor::parse(text).unwrap_or_default().records();
    if !records.is_empty() {
        let names = join_some(&records.iter().map(|record| full_name(record)).collect::<Vec<_>>());
        terminal.say(&format!(
            "A new configuration no longer updates {names}. To keep them, use `dynflare add NAME`."
        ));
    }
    let is_confirmed = prompt::confirm(&format!("{} already exists. Overwrite it?", path.display())).await?;
    if is_confirmed { Ok(()) } else { Err(EditError::Cancelled) }
}

/// The given names, or the answer.
async fn ask_names(given: &[String], terminal: &TerminalSession<'_>) -> Result<Vec<String>, EditError> {
    let mut names = given.to_vec();
    while names.is_empty() {
        terminal.require_user("the name", "--name")?;
        let answer = prompt::line("Names to update, such as home.example.org: ").await?;
        names = split_records(answer.split_whitespace());
        if let Some(short) = names.iter().find(|name| !name.contains('.')) {
            terminal.say(&format!("`{short}` is not a full name; enter a name such as {short}.example.org"));
            names.clear();
        }
    }
    Ok(names)
}

/// Offers a notification target and changes in the browser.
async fn ask_extras(
    mut edit: PreparedEdit,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    terminal.say(
        "\nDynflare can notify you about problems, for example on your phone with ntfy://A-SECRET-TOPIC.",
    );
    loop {
        let url = prompt::line("Notification URL [none]: ").await?;
        if url.trim().is_empty() {
            break;
        }
        match manage::add_notifications(edit.clone(), &url, terminal).await {
            Ok(extended) => {
                edit = extended;
                break;
            }
            Err(error) => terminal.say(&error.text(ProblemLevel::Error)),
        }
    }
    terminal.say(
        "\nWith a password, you can see the status and change the names in a browser in your own network.",
    );
    let password = page::ask_password("Password for this page (not shown) [no page]: ", terminal).await?;
    if !password.is_empty() {
        page::turn_on(&mut edit, &password)?;
    }
    Ok(edit)
}

async fn ask_start(terminal: &TerminalSession<'_>) -> Result<StartMethod, EditError> {
    let offered = StartMethod::offered();
    terminal.output.error("");
    for method in &offered {
        terminal.say(&format!("  {:10}  {}", method.to_string(), method.description()));
    }
    let default = offered[0].to_string();
    loop {
        let answer = prompt::line(&format!("Start Dynflare automatically with [{default}]: ")).await?;
        match StartMethod::parse_answer(if answer.trim().is_empty() { &default } else { &answer }) {
            Ok(method) => return Ok(method),
            Err(reason) => terminal.say(&reason),
        }
    }
}
