//! `dynflare init`: writes a new configuration, and installs the service.
//!
//! It adds the names as `dynflare add` does, and then asks for notifications, the page and the
//! service. Every required question has an argument. [`browser`] asks the same questions in forms,
//! and [`finish`] writes the files.

mod browser;
mod choices;
mod deployment;
mod finish;
mod first_start;
mod missing_settings;
mod questions;
mod relative_names;

use crate::manage::credentials::{self, CredentialArgs};
use crate::manage::{self, AddArgs, EditCommand};
use crate::terminal::TerminalSession;
use browser::LastPage;
use choices::{NOTHING_WRITTEN, SetupChoices, StartMethod};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_config::{self as config, Environment, Installation, Origin, SERVICE_CONFIG};
use dynflare_edit::EditError;
use dynflare_edit::add::AddOptions;
use dynflare_edit::draft::variables::replaced_client_error;
use dynflare_edit::draft::{ConfigDraft, default_path, has_records_variable};
use dynflare_edit::entries::{parse_address_types, split_records};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::signals::until_interrupted;
use dynflare_install::argument_settings::set_arguments;
use dynflare_install::service;
use dynflare_messages::problem::Problem;
pub use first_start::prepare_first_start;
use questions::{ask_names, ask_start, confirm_overwriting, offer_notifications, offer_page};
use std::net::SocketAddr;
use std::path::PathBuf;

const INTRODUCTION: &str =
    "Nothing is changed until you answer the last question. Press Ctrl-C to cancel.";

/// Windows has no `sudo` that could install the service at the end.
const NOT_ELEVATED: &str = "note: only an administrator can install the service; for that, press \
                            Ctrl-C, and repeat the command in a terminal that you open with \"Run \
                            as administrator\"";

/// The options of `dynflare init`, which replace questions.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "command line flags")]
pub struct Args {
    /// Hostnames to update, such as home.example.org [default: asks for them]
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
    /// DNS zone that contains the hostnames, such as example.org
    #[arg(long, value_name = "ZONE")]
    pub zone: Option<String>,
    /// Subdomain to update, such as home, or @ for the zone itself; may be repeated
    #[arg(long, value_name = "NAME")]
    pub name: Vec<String>,
    /// A (IPv4), AAAA (IPv6) or A+AAAA [default: the IP versions that this machine has]
    #[arg(long = "type", value_name = "TYPE")]
    pub types: Option<String>,
    /// Also generate service files: systemd, openrc, procd, launchd, windows, cron, compose,
    /// kubernetes or none
    #[arg(long, value_name = "KIND")]
    pub generate: Option<String>,
    /// Overwrite existing files
    #[arg(long)]
    pub force: bool,
    /// Do not ask before replacing the IP address of an existing record, and skip the offer of
    /// other hostnames
    #[arg(short, long)]
    pub yes: bool,
    /// Answer the questions in a browser; prints a link that works once
    #[arg(long)]
    pub browser: bool,
    /// Address and port to listen on for --browser [default: a free port on 127.0.0.1]
    #[arg(long, value_name = "ADDRESS:PORT", requires = "browser")]
    pub listen: Option<SocketAddr>,
    /// Whether the daemon starts afterwards.
    #[arg(skip)]
    pub starts_daemon: bool,
}

impl Args {
    /// A sentence for each word that has no effect.
    pub fn ignored_words(&self) -> Vec<String> {
        let mut notes = self.credentials.ignored_words();
        notes.extend(manage::ignored_type(self.types.as_deref(), &self.names));
        notes
    }

    /// Whether an option describes the account or the types of the names.
    fn has_name_options(&self) -> bool {
        self.provider.is_some()
            || self.credentials.is_given()
            || self.base_url.is_some()
            || self.types.is_some()
    }

    fn has_relative_names(&self) -> bool {
        !self.name.is_empty() || self.zone.is_some()
    }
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

    let chosen = chosen_path(&terminal);
    let extends_service = terminal.is_interactive
        && !arguments.force
        && invocation.arguments.file().is_none()
        && chosen.is_none_or(|path| Installation::current().is_service_config(&path))
        && Installation::current().system_config.is_some();
    let lacks_rights = cfg!(windows) && !config::is_root();
    if lacks_rights && !extends_service && (terminal.is_interactive || arguments.browser) {
        terminal.say(NOT_ELEVATED);
    }

    let result = if extends_service && lacks_rights {
        let hint = "open a terminal with \"Run as administrator\", and repeat the command there";
        let head = format!("cannot change {SERVICE_CONFIG}");
        Err(EditError::failed(&head, "only an administrator can do this", Some(hint)))
    } else if extends_service {
        add_to_service(arguments, &terminal).await
    } else {
        until_interrupted(Box::pin(set_up(arguments, &terminal))).await
    };

    terminal.adapters.close().await;
    result.unwrap_or_else(|error| error.report(NOTHING_WRITTEN, output))
}

/// Adds the names to the configuration of the service, so that there is no second one.
async fn add_to_service(
    arguments: &Args,
    terminal: &TerminalSession<'_>,
) -> Result<Exit, EditError> {
    terminal.say(&format!(
        "{SERVICE_CONFIG} exists, so new hostnames are added to it. To replace it, use `--force`."
    ));
    if arguments.has_relative_names() || arguments.generate.is_some() {
        terminal.say("note: `--name`, `--zone` and `--generate` only apply to a new configuration");
    }

    let names = until_interrupted(ask_names(&arguments.names, terminal)).await?;
    let exit = if dynflare_cli_common::privileges::sandbox::is_root()
        || terminal.environment.is_for_service()
    {
        let Args { provider, credentials, base_url, types, yes, .. } = arguments.clone();
        let add =
            AddArgs { names, provider, credentials, base_url, types, moves_names: false, yes };
        manage::run(EditCommand::Add(&add), terminal).await
    } else {
        if arguments.has_name_options() || terminal.invocation.arguments.values().next().is_some() {
            terminal.say(
                "note: only the hostnames are added, and your options are ignored; to use them, \
                 pass them to the command `add`",
            );
        }
        let mut words = names;
        if arguments.yes {
            words.push("--yes".to_owned());
        }
        service::add_names(&words, terminal.output)
    };

    if exit == Exit::Success && is_service_missing(terminal) {
        return until_interrupted(offer_service(terminal)).await;
    }
    Ok(exit)
}

/// Offers to install the service again, whose configuration has stayed.
async fn offer_service(terminal: &TerminalSession<'_>) -> Result<Exit, EditError> {
    let warning = Problem::warning(
        "the service is not installed, so your hostnames are not updated automatically",
    );

    // A command that has become the service's user cannot get root's rights back.
    if !terminal.environment.is_for_service() {
        terminal.output.problem(&warning);
        if crate::prompt::offer("Install the service now?").await? {
            return Ok(service::install_again(terminal.output));
        }
    }
    terminal.output.problem(&warning.with_hint("run `sudo dynflare service install`"));
    Ok(Exit::Success)
}

/// Creates a new configuration. The questions are asked in forms or at the terminal. In a script, a
/// missing answer is an error.
async fn set_up(arguments: &Args, terminal: &TerminalSession<'_>) -> Result<Exit, EditError> {
    let mut draft = new_draft(terminal)?;
    if !arguments.starts_daemon {
        save_privacy_variable(&mut draft)?;
    }

    let mut options = add_options(arguments)?;
    options.is_dry_run = terminal.is_dry_run();
    options.tests_writing = !options.is_dry_run;
    let start = given_start(arguments, terminal)?;
    if terminal.is_interactive {
        terminal.say(INTRODUCTION);
    }

    // An existing file is reported before any other question and any request to the provider.
    let exists = draft.path.symlink_metadata().is_ok();
    if exists {
        check_may_replace(arguments, &draft, &options.records, terminal).await?;
    }
    let overwrites = exists || arguments.force;
    mention_privacy(arguments, &draft, terminal)?;

    let is_script = !terminal.is_interactive && !arguments.browser;
    if arguments.has_relative_names() || (is_script && options.records.is_empty()) {
        relative_names::complete(arguments, &draft, &mut options, terminal).await?;
    }

    if arguments.browser {
        let starts_daemon = arguments.starts_daemon;
        let last_page = LastPage { prepared: None, start, overwrites, starts_daemon, terminal };
        return Box::pin(browser::run(arguments, draft, options, last_page)).await;
    }

    let edit = add_names(arguments, draft, options, terminal).await?;
    let choices = if is_script {
        SetupChoices { edit, start: start.unwrap_or(StartMethod::Manual), overwrites }
    } else {
        Box::pin(ask_remaining_questions(edit, start, overwrites, terminal)).await?
    };
    write_and_install(arguments, &choices, terminal).await
}

/// The service or cron job does not get the variables of this command, so it would ask the public
/// IP lookup services. `--privacy` is already in the file, and takes precedence.
fn save_privacy_variable(draft: &mut ConfigDraft) -> Result<(), EditError> {
    let settings = draft.settings_without_secrets()?;
    let privacy = &settings.general.privacy;
    if matches!(privacy.origin, Origin::Variable(_)) && draft.file.get(&["privacy"]).is_none() {
        draft.file.set(&["privacy"], privacy.value.to_string());
    }
    Ok(())
}

/// Says who will learn the address, while the user can still cancel. A user who has chosen the
/// sources or `privacy` already knows.
fn mention_privacy(
    arguments: &Args,
    draft: &ConfigDraft,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let settings = draft.settings_without_secrets()?;
    let keeps_own_pool = match settings.pool.origin {
        Origin::Default => false,
        // The variable is not saved, so only a container still has it after the setup.
        Origin::Variable(_) => arguments.starts_daemon,
        Origin::File { .. } | Origin::Argument(_) => true,
    };
    if keeps_own_pool || settings.general.privacy.origin != Origin::Default {
        return Ok(());
    }

    // A container's first start has no command line for `init`.
    let choice = if arguments.starts_daemon {
        "DYNFLARE_PRIVACY=provider-only"
    } else {
        "--privacy provider-only"
    };
    terminal.output.problem(&Problem::note(format!(
        "public IP lookup services will see your address, unless you start with `{choice}`"
    )));
    Ok(())
}

/// Fails unless the existing file may be replaced. The setup in the browser always replaces it.
async fn check_may_replace(
    arguments: &Args,
    draft: &ConfigDraft,
    records: &[String],
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    if arguments.browser {
        let path = draft.path.display();
        terminal.say(&format!(
            "note: {path} already exists; finishing the setup replaces it, and saves a backup\n"
        ));
        Ok(())
    } else if arguments.force {
        Ok(())
    } else if terminal.is_interactive {
        confirm_overwriting(&draft.path, &draft.previous_text(), records, terminal).await
    } else {
        Err(finish::file_exists_error(&draft.path))
    }
}

/// The questions at the terminal that follow those about the names.
async fn ask_remaining_questions(
    edit: PreparedEdit,
    start: Option<StartMethod>,
    overwrites: bool,
    terminal: &TerminalSession<'_>,
) -> Result<SetupChoices, EditError> {
    let mut edit = offer_notifications(edit, terminal).await?;
    offer_page(&mut edit, terminal).await?;
    let start = match start {
        Some(start) => start,
        None => ask_start(terminal).await?,
    };
    let mut choices = SetupChoices { edit, start, overwrites };

    // The configuration may be new while its service files still exist.
    if let Some(existing) = finish::find_existing(&choices, terminal) {
        confirm_overwriting(&existing, "", &[], terminal).await?;
        choices.overwrites = true;
    }
    Ok(choices)
}

/// Adds the names with their account, and reviews what the first update will do.
async fn add_names(
    arguments: &Args,
    draft: ConfigDraft,
    mut options: AddOptions,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    options.records = ask_names(&options.records, terminal).await?;
    terminal.set_audience(&mut options, arguments.yes);
    let addition =
        manage::names::add(draft, &mut options, &arguments.credentials, terminal).await?;

    let edit = terminal.ask_about_zone(addition).await?;
    terminal.review_before_start(edit, arguments.yes).await
}

async fn write_and_install(
    arguments: &Args,
    choices: &SetupChoices,
    terminal: &TerminalSession<'_>,
) -> Result<Exit, EditError> {
    let result = finish::write(choices, arguments.starts_daemon, terminal).await?;
    match result.service {
        Some(config) => Ok(service::install_new_config(config, terminal.output)),
        None if terminal.environment.is_for_service() && is_service_missing(terminal) => {
            offer_service(terminal).await
        }
        None => Ok(Exit::Success),
    }
}

fn is_service_missing(terminal: &TerminalSession<'_>) -> bool {
    !terminal.is_dry_run() && service::is_missing(&terminal.invocation.command_names)
}

/// How Dynflare is started, if the user need not be asked.
fn given_start(
    arguments: &Args,
    terminal: &TerminalSession<'_>,
) -> Result<Option<StartMethod>, EditError> {
    match arguments.generate.as_deref().map(StartMethod::parse_files) {
        Some(Ok(start)) => Ok(Some(start)),
        Some(Err(reason)) => Err(EditError::in_argument("--generate", &reason)),
        // The service is already installed, and loads the new file by itself.
        None => Ok(terminal.environment.is_for_service().then_some(StartMethod::Manual)),
    }
}

/// The file that the user has named. Another client's file in `DYNFLARE_CONFIG` is only meant for
/// the commands that read it.
fn chosen_path(terminal: &TerminalSession<'_>) -> Option<PathBuf> {
    let arguments = &terminal.invocation.arguments;
    config::chosen_config_path(terminal.environment, arguments).filter(|path| {
        arguments.file().is_some() || !config::belongs_to_other_client(path, terminal.environment)
    })
}

/// A configuration with the settings among the arguments.
fn new_draft(terminal: &TerminalSession<'_>) -> Result<ConfigDraft, EditError> {
    let arguments = &terminal.invocation.arguments;
    credentials::reject_arguments(arguments)?;
    if let Some(variables) = config::client_variables(terminal.environment, arguments) {
        return Err(replaced_client_error(variables.client));
    }

    let path = chosen_path(terminal).unwrap_or_else(|| default_path(terminal.environment));
    let mut draft = ConfigDraft::new(path, &terminal.environment.without_accounts(), arguments);
    draft.adapters = terminal.adapters.clone();
    // Reports errors in the arguments and the environment now, so that they do not seem to come
    // from an answer.
    draft.settings_without_secrets()?;

    set_arguments(&mut draft.file, &std::mem::take(&mut draft.arguments));
    if let Some((first, _)) = arguments.values().next() {
        draft.file.begin_paragraph(&[first], "From the options of `dynflare init`.");
    }

    // The daemon of a container has the same variables, so it would ignore the new file.
    if Installation::current().container().is_some() && has_records_variable(terminal.environment) {
        ConfigDraft::open(terminal.environment, arguments)?.check_can_change()?;
    }
    Ok(draft)
}

/// The answers among the arguments.
fn add_options(arguments: &Args) -> Result<AddOptions, EditError> {
    if let Some(word) = arguments.names.iter().find(|name| !name.contains('.')) {
        let hint = Some("write the full hostname, such as home.example.org");
        return Err(EditError::usage(
            &format!("cannot set up `{word}`"),
            "it is not a full hostname",
            hint,
        ));
    }

    let types = arguments.types.as_deref().map(parse_address_types).transpose();
    Ok(AddOptions {
        records: split_records(&arguments.names),
        provider: arguments.provider.as_deref().map(credentials::provider_argument).transpose()?,
        base_url: arguments.base_url.clone(),
        types: types.map_err(|reason| EditError::in_argument("--type", &reason))?,
        is_limited_to_zone: arguments.zone.is_some(),
        accepts_untested: true,
        ..AddOptions::default()
    })
}
