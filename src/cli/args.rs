//! The command line. The clap definition is also the source of help texts, completions and the man
//! page.
//!
//! Arguments are kept as text and become the topmost layer of the configuration, which parses and
//! checks them together with the other layers. The spellings of the original program (`-dry`,
//! `-cloudflare-email`, `-cloudflare-api-key`) are converted first. Nothing here prints or ends the
//! process.

mod file_names;
mod given_words;
mod guesses;

use crate::cli::{help, ignored_words};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, ArgMatches, Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use dynflare_cli_common::options::{Invocation, OutputFormat, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_config::ConfigArguments;
#[cfg(feature = "setup")]
use dynflare_config::record::full_name;
#[cfg(feature = "setup")]
use dynflare_diagnose::reach::ReachTarget;
#[cfg(feature = "setup")]
use dynflare_install::service::ServiceCommand;
use dynflare_messages::problem::Problem;
use dynflare_net::secret::Secret;
use dynflare_report::human::DetailLevel;
use given_words::GivenWords;
use itertools::Itertools;
use std::cell::LazyCell;
use std::convert::Infallible;
use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::path::PathBuf;

/// The parsed command line.
#[derive(Debug)]
pub struct ParsedArguments {
    /// The command, with its own options.
    pub command: CliCommand,
    /// Its name in the table of general options, such as `notify add`.
    pub name: &'static str,
    /// The options that all commands have.
    pub invocation: Invocation,
}

/// Dynamic DNS client that keeps your hostnames pointing to your current IP address
#[derive(Debug, Parser)]
#[command(name = "dynflare", version, max_term_width = 100)]
#[command(override_usage = "dynflare [OPTIONS] [NAME]...\n       dynflare [OPTIONS] COMMAND")]
#[command(after_help = help::EXAMPLES)]
struct CommandLine {
    #[command(subcommand)]
    command: Option<CliCommand>,
    #[command(flatten)]
    global: Global,
}

/// The commands.
#[derive(Debug, PartialEq, Eq, Subcommand)]
#[allow(
    clippy::large_enum_variant,
    reason = "there is only one instance, and its size depends on the features"
)]
pub enum CliCommand {
    /// Add hostnames, and update their DNS records now
    #[cfg(feature = "setup")]
    #[command(after_help = "Examples:\n  sudo dynflare add nas.example.org\n  sudo dynflare add \
                            'lan.example.org?source=interface:eth0'\n  sudo dynflare add \
                            nas.example.org --provider desec --move")]
    Add(dynflare_terminal_ui::manage::AddArgs),
    /// Change the options of a hostname, or pause its updates
    #[cfg(feature = "setup")]
    #[command(
        after_help = "Examples:\n  sudo dynflare set nas.example.org proxied=true\n  sudo dynflare \
                      set nas.example.org paused=true\n  sudo dynflare set nas.example.org \
                      type=A+AAAA"
    )]
    Set(dynflare_terminal_ui::manage::SetArgs),
    /// Stop updating hostnames, or remove an unused provider account
    #[cfg(feature = "setup")]
    Remove(dynflare_terminal_ui::manage::RemoveArgs),
    /// Replace the API token or password for a DNS provider
    #[cfg(feature = "setup")]
    Login(dynflare_terminal_ui::manage::LoginArgs),
    /// Turn on the web UI and set its password
    #[cfg(feature = "setup")]
    Page(dynflare_terminal_ui::manage::page::Args),
    /// Update the DNS records once (default)
    Update(crate::cli::update::Args),
    /// Run in the foreground, and keep the DNS records up to date
    Run(crate::cli::run::Args),
    /// Show what an update would change (exit code 4 if there are changes)
    Plan,
    /// List the DNS records in your zones
    Records,
    /// Look up your public IP address, and show the answer of each IP lookup service
    Detect(crate::cli::detect::Args),
    /// Check configuration, credentials, records and network, and suggest fixes
    #[cfg(feature = "setup")]
    #[command(
        after_help = "To find out why visitors cannot connect, add a port or give a URL:\n  sudo \
                      dynflare doctor home.example.org:443\n  sudo dynflare doctor \
                      home.example.org:51820/udp"
    )]
    Doctor(dynflare_diagnose::doctor::Args),
    /// `doctor` with a name and a port.
    #[cfg(feature = "setup")]
    #[command(skip)]
    Reach(ReachTarget),
    /// Check the configuration for errors, without using the network
    Check,
    /// List the IP lookup services and other sources, with their past results
    Sources,
    /// Add, list, remove and test notifications
    Notify {
        /// What to do
        #[command(subcommand)]
        command: NotifyCommand,
    },
    /// List the supported DNS providers, or show the details of one
    Providers {
        /// Provider ID, such as cloudflare
        id: Option<String>,
    },
    /// Show your IP address, and whether your hostnames are up to date
    Status(dynflare_cli_common::status::Args),
    /// Tell the running daemon to check your IP address and records now
    Kick,
    /// Show past changes and problems, oldest first
    #[command(after_help = "Examples:\n  dynflare history --since 7d\n  dynflare history --name \
                            home.example.org:AAAA")]
    History(crate::cli::history::Args),
    /// Show the effective settings and where each was set
    Config,
    /// Convert the configuration of another dynamic DNS client
    #[cfg(feature = "setup")]
    #[command(after_help = "Example:\n  dynflare import /etc/ddclient.conf --output dynflare.toml")]
    Import(dynflare_terminal_ui::import::ImportArgs),
    /// Set up your first hostname and the system service, step by step
    #[cfg(feature = "setup")]
    #[command(after_help = "Example without questions:\n  dynflare init home.example.org \
                            --provider cloudflare --token-file token")]
    Init(dynflare_terminal_ui::init::Args),
    /// Try a simulated update, without an account or Internet access
    #[cfg(feature = "serve")]
    Demo(dynflare_server_commands::demo::Args),
    /// Run your own dynamic DNS server or IP lookup service
    #[cfg(feature = "serve")]
    #[command(
        after_help = "Examples:\n  dynflare serve init dyn.example.org\n  dynflare serve --config \
                      serve.toml\n  dynflare serve --echo"
    )]
    Serve(dynflare_server_commands::command::Args),
    /// Run Dynflare as a service that starts with the system
    #[cfg(feature = "setup")]
    Service {
        /// What to do
        #[command(subcommand)]
        command: ServiceCommand,
    },
    /// Generate service files for systemd, cron, Docker Compose, Kubernetes and others
    #[cfg(feature = "setup")]
    #[command(after_help = "Example:\n  dynflare generate systemd --output .")]
    Generate(dynflare_install::generate::Args),
    /// Print the completion script for a shell
    #[cfg(feature = "setup")]
    #[command(after_help = "Example:\n  dynflare completions bash \\\n    > \
                            ~/.local/share/bash-completion/completions/dynflare")]
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// Print the man page
    #[cfg(feature = "setup")]
    Man,
}

/// The commands of `dynflare notify`.
#[derive(Debug, PartialEq, Eq, Subcommand)]
pub enum NotifyCommand {
    /// Add a notification target, and send a test message to it
    #[cfg(feature = "setup")]
    #[command(after_help = "Example:\n  sudo dynflare notify add")]
    Add {
        /// Where to send notifications, such as `ntfy://TOPIC`. Most URLs are secret, so leave this
        /// out and Dynflare will ask for it: sudo logs arguments, and other users can see them
        url: Option<String>,
    },
    /// List the notification targets
    List,
    /// Remove notification targets
    #[cfg(feature = "setup")]
    Remove {
        /// Targets to remove, as `dynflare notify list` shows them
        #[arg(value_name = "TARGET", required = true)]
        names: Vec<String>,
    },
    /// Send a test message to your notification targets and show the results
    Test {
        /// Only test these notification targets
        names: Vec<String>,
    },
}

#[derive(Args, Debug)]
#[command(next_help_heading = "General options")]
#[command(mut_args = |argument| argument.global(true))]
#[expect(
    clippy::struct_excessive_bools,
    reason = "command line flags, which are converted to enums in `Invocation`"
)]
#[expect(
    clippy::doc_markdown,
    reason = "these comments are help texts, which contain no backticks"
)]
struct Global {
    /// Hostname to update, or a record in the long form PROVIDER:ZONE:TYPE:NAME[?OPTION=VALUE&…];
    /// may be repeated
    #[arg(short, long, value_name = "RECORD")]
    record: Vec<String>,
    /// Where to get your IP address, such as ipify, interface:eth0 or url:URL; may be repeated
    #[arg(short, long, value_name = "SOURCE")]
    source: Vec<String>,
    /// Who is asked for your IP address: open (any IP lookup service) or provider-only (only your
    /// DNS provider and your own devices) [default: open]
    #[arg(long, value_name = "MODE")]
    privacy: Option<String>,
    /// Number of IP lookup services to ask [default: 5, and 7 or more for a new IP address]
    #[arg(long, value_name = "NUMBER")]
    panel: Option<String>,
    /// Number of IP lookup services that must agree [default: more than half of those asked]
    #[arg(long, value_name = "NUMBER")]
    quorum: Option<String>,
    /// Which IP address wins if the answers differ: majority (more than half) or plurality (the
    /// most frequent) [default: majority]
    #[arg(long, value_name = "RULE")]
    rule: Option<String>,
    /// Time limit for detecting your IP address [default: 12s]
    #[arg(long, value_name = "DURATION")]
    deadline: Option<String>,
    /// Accept IP addresses in this non-public network, such as 192.168.0.0/16; may be repeated
    #[arg(long, value_name = "PREFIX")]
    allow: Vec<String>,
    /// Reject addresses in this network; may be repeated
    #[arg(long, value_name = "PREFIX")]
    deny: Vec<String>,
    /// Name of this Dynflare instance, if several update the same hostname (Cloudflare only)
    #[arg(long, value_name = "NAME")]
    owner: Option<String>,
    /// Configuration file; can also be another client's, such as ddclient.conf
    #[arg(short, long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Directory for the state file and the history
    #[arg(long, value_name = "DIRECTORY")]
    state_dir: Option<String>,
    /// File with additional CA certificates to trust; may be repeated
    #[arg(long, value_name = "FILE")]
    ca_file: Vec<String>,
    /// Show changes without applying them
    #[arg(long)]
    dry_run: bool,
    /// List the DNS records, like the records command
    #[arg(short, long)]
    print: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
    /// Show more details
    #[arg(short, long, action = ArgAction::Count, conflicts_with = "quiet")]
    verbose: u8,
    /// Show only errors
    #[arg(short, long)]
    quiet: bool,
    /// Print each request and its reply to standard error, with secrets hidden; add -v to include
    /// successful DNS lookups
    #[arg(long)]
    debug: bool,
    /// Cloudflare API token; setting CLOUDFLARE_API_TOKEN is safer, because other users can see
    /// command-line arguments
    #[arg(long, value_name = "TOKEN", value_parser = secret, hide_short_help = true)]
    cloudflare_api_token: Option<Secret>,
    /// E-mail address of the Cloudflare account, for a global API key
    #[arg(long, value_name = "ADDRESS", value_parser = secret, hide_short_help = true)]
    cloudflare_email: Option<Secret>,
    /// Cloudflare global API key; setting CLOUDFLARE_API_KEY is safer
    #[arg(long, value_name = "KEY", value_parser = secret, hide_short_help = true)]
    cloudflare_api_key: Option<Secret>,
}

#[expect(clippy::unnecessary_wraps, reason = "clap requires a function that returns a result")]
fn secret(text: &str) -> Result<Secret, Infallible> {
    Ok(Secret::new(text))
}

/// Why the command line was not executed: the user requested the help or version, or it is invalid.
#[derive(Debug)]
pub struct EarlyExit(clap::Error);

impl EarlyExit {
    /// The text to print, with ANSI colours if the output stream supports them.
    pub fn text(&self, colour: dynflare_config::ColourMode) -> String {
        match colour {
            dynflare_config::ColourMode::Never => self.0.render().to_string(),
            dynflare_config::ColourMode::Ansi => self.0.render().ansi().to_string(),
        }
    }

    /// The error in one sentence.
    pub fn sentence(&self) -> String {
        let text = self.0.render().to_string();
        let first = text.split("\n\n").next().unwrap_or_default().trim();
        first.strip_prefix("error: ").unwrap_or(first).split_whitespace().join(" ")
    }

    /// Whether the command line is invalid. The text then belongs on standard error, and the exit
    /// code is 2. Otherwise, it belongs on standard output, and the exit code is 0.
    pub fn is_mistake(&self) -> bool {
        self.0.use_stderr()
    }
}

/// The requested output format. Also works with an invalid command line.
pub fn requested_format(words: &[OsString]) -> OutputFormat {
    let mut flags = words.iter().take_while(|word| *word != "--");
    if flags.any(|word| word == "--json") { OutputFormat::Json } else { OutputFormat::Text }
}

/// Parses the command line. The first element is the name of the program.
pub fn parse(words: impl IntoIterator<Item = OsString>) -> Result<ParsedArguments, EarlyExit> {
    // A script that reads the output, as with `completions`, runs again without a user.
    parse_for(words, io::stdout().is_terminal() && io::stderr().is_terminal())
}

/// The same for a process whose messages go to a terminal, or not.
pub fn parse_for(
    words: impl IntoIterator<Item = OsString>,
    is_at_terminal: bool,
) -> Result<ParsedArguments, EarlyExit> {
    let words = rewrite_legacy_arguments(words);
    let definition = clap_command();
    let command_names = command_names(&definition);

    let (line, names, given) =
        parse_words(definition, words.clone()).map_err(|error| explain(error, &words))?;
    if let Some(message) =
        given.names.iter().find_map(|name| file_names::error(name, given.command))
    {
        return Err(usage_error(ErrorKind::InvalidValue, &message));
    }

    let global = line.global;
    let command = choose_command(line.command, &global)?;

    let steps = if global.dry_run { StepMode::Show } else { StepMode::Apply };
    let output = if global.json { OutputFormat::Json } else { OutputFormat::Text };
    let detail = match (global.quiet, global.verbose) {
        (true, _) => DetailLevel::Quiet,
        (false, 0) => Output::usual_detail(),
        (false, _) => DetailLevel::Verbose,
    };

    let mut ignored_words = given.general_notes(is_at_terminal);
    ignored_words.extend(ignored_words::for_own_options(&command).into_iter().map(Problem::note));
    let is_quiet = global.quiet && given.row.uses("quiet");
    let shows_ignored_words =
        if global.verbose > 0 { is_at_terminal || !is_quiet } else { is_at_terminal && !is_quiet };

    #[cfg(feature = "setup")]
    let (command, names) = with_service_target(command, names, &mut ignored_words)
        .map_err(|message| usage_error(ErrorKind::InvalidValue, &message))?;
    let shows_requests = global.debug;
    let mut arguments = arguments(global, &command, names);
    arguments.replaced_lists = given.replaced_lists();

    let invocation = Invocation {
        arguments,
        steps,
        output,
        detail,
        shows_requests,
        command_names,
        ignored_words,
        shows_ignored_words,
    };
    Ok(ParsedArguments { command, name: given.command, invocation })
}

/// The help, or an error with a guess at what the user has meant.
fn explain(error: clap::Error, words: &[OsString]) -> EarlyExit {
    if error.kind() != ErrorKind::DisplayHelp {
        return EarlyExit(guesses::explain(error, words, clap_command()));
    }

    // Only the help needs the definition that takes longer to create.
    let guided_help = parse_words(help::guided(clap_command()), words.to_vec()).err();
    EarlyExit(guided_help.unwrap_or(error))
}

/// The command to run, which is `update` by default. Fails if a general option contradicts it.
fn choose_command(given: Option<CliCommand>, global: &Global) -> Result<CliCommand, EarlyExit> {
    let command = match (given, global.print) {
        (Some(command), false) => command,
        (None, false) => CliCommand::Update(crate::cli::update::Args::default()),
        (None | Some(CliCommand::Records), true) => CliCommand::Records,
        (Some(_), true) => {
            let message = "--print shows the records and cannot be used with another command";
            return Err(usage_error(ErrorKind::ArgumentConflict, message));
        }
    };

    if global.dry_run && always_applies_changes(&command) {
        let message = "this command has no dry run; leave out `--dry-run` to apply its changes, \
                       or use `dynflare plan` to see what an update would change";
        return Err(usage_error(ErrorKind::ArgumentConflict, message));
    }
    Ok(command)
}

/// Reads `dynflare home.example.org` as `dynflare update home.example.org`. Returns the `error` of
/// the first attempt if that had another cause than the missing command.
fn parse_as_update(
    command: &mut clap::Command,
    mut words: Vec<OsString>,
    error: clap::Error,
) -> Result<ArgMatches, clap::Error> {
    let hostname = match error.get(ContextKind::InvalidSubcommand) {
        Some(ContextValue::String(word)) if is_record(word) => word,
        _ => return Err(error),
    };

    words.insert(1, "update".into());
    let matches = command.try_get_matches_from_mut(&words)?;
    if names(&matches).first() != Some(hostname) {
        // The hostname follows a command that has commands of its own.
        return Err(error);
    }
    Ok(matches)
}

fn usage_error(kind: ErrorKind, message: &str) -> EarlyExit {
    EarlyExit(clap_command().error(kind, message))
}

/// Whether a command changes records or files, and cannot show that instead.
fn always_applies_changes(command: &CliCommand) -> bool {
    match command {
        CliCommand::Run(_) | CliCommand::Kick => true,
        #[cfg(feature = "setup")]
        CliCommand::Doctor(arguments) => arguments.write,
        #[cfg(feature = "setup")]
        CliCommand::Generate(arguments) => arguments.output.is_some(),
        #[cfg(feature = "setup")]
        CliCommand::Import(arguments) => arguments.output.is_some(),
        #[cfg(feature = "serve")]
        CliCommand::Serve(arguments) => arguments.makes_changes(),
        _ => false,
    }
}

/// The commands that take names of records as arguments.
const COMMANDS_WITH_NAMES: [&str; 8] =
    ["check", "config", "detect", "doctor", "plan", "records", "run", "update"];

/// Separates a service, such as `home.example.org:443`, from the names of `doctor`.
#[cfg(feature = "setup")]
fn with_service_target(
    command: CliCommand,
    names: Vec<String>,
    notes: &mut Vec<Problem>,
) -> Result<(CliCommand, Vec<String>), String> {
    let CliCommand::Doctor(doctor) = command else { return Ok((command, names)) };
    let (services, names): (Vec<_>, Vec<_>) =
        names.into_iter().partition(|word| ReachTarget::is_meant(word));
    match services.as_slice() {
        [] => Ok((command, names)),
        [_] if doctor.write => {
            Err("--write tests the providers, and cannot be used with a port".to_owned())
        }
        [service] => {
            let target = ReachTarget::parse(service)
                .map_err(|reason| format!("the argument of `doctor` is invalid: {reason}"))?;

            // A record for the same name says what its address should be.
            if names.iter().any(|name| full_name(name) != target.name.as_str()) {
                let note = format!("with a port, `doctor` only checks {}", target.name);
                notes.push(
                    Problem::note(note).with_hint("check the other hostnames without a port"),
                );
            }
            if doctor.router {
                notes.push(Problem::note("`--router` has no effect with a port"));
            }
            Ok((CliCommand::Reach(target), names))
        }
        _ => Err("`doctor` checks one port at a time".to_owned()),
    }
}

/// The definition of the command line, also for completions and the man page.
pub fn clap_command() -> clap::Command {
    let names = Arg::new("names")
        .value_name("NAME")
        .num_args(0..)
        .help("Hostnames, such as home.example.org [default: those in the configuration]");
    CommandLine::command().mut_subcommands(|command| match command.get_name() {
        "doctor" => command.arg(names.clone().help(
            "Hostnames to check, HOSTNAME:PORT or a URL [default: the configured hostnames]",
        )),
        name if COMMANDS_WITH_NAMES.contains(&name) => command.arg(names.clone()),
        _ => command,
    })
}

/// The names and aliases of the commands.
fn command_names(definition: &clap::Command) -> Vec<String> {
    let mut names = Vec::new();
    for command in definition.get_subcommands() {
        names.push(command.get_name().to_owned());
        names.extend(command.get_all_aliases().map(str::to_owned));
    }
    names
}

/// Parses the words. Also returns the names of records among them.
fn parse_words(
    mut command: clap::Command,
    words: Vec<OsString>,
) -> Result<(CommandLine, Vec<String>, GivenWords), clap::Error> {
    let up_to_command = Global::augment_args(clap::Command::new("dynflare"));
    let before = up_to_command.allow_external_subcommands(true).try_get_matches_from(&words).ok();

    let (mut matches, is_command_omitted) = match command.try_get_matches_from_mut(&words) {
        Ok(matches) => (matches, false),
        Err(error) => (parse_as_update(&mut command, words, error)?, true),
    };

    let names = names(&matches);
    if let Some(word) = names.iter().find(|word| command.find_subcommand(word).is_some()) {
        let message = match matches.subcommand_name() {
            Some("config") if word == "set" => {
                "`config` only shows the settings; to change one, edit the configuration".to_owned()
            }
            Some(first) if !is_command_omitted => {
                format!("`{first}` and `{word}` are both commands; run one at a time")
            }
            _ => format!("write the command `{word}` before the hostnames"),
        };
        return Err(command.error(ErrorKind::UnknownArgument, message));
    }

    let has_no_command = is_command_omitted || matches.subcommand().is_none();
    let implied = if matches.get_flag("print") { "records" } else { "update" };
    let implied = has_no_command.then_some(implied);
    let given = GivenWords::new(&command, &matches, before.as_ref(), implied);

    let mut line = CommandLine::from_arg_matches_mut(&mut matches)
        .map_err(|error| error.format(&mut command))?;
    if is_command_omitted && line.global.print {
        line.command = None;
    }
    keep_earlier_denials(&mut line.global, before.as_ref());
    Ok((line, names, given))
}

/// `--deny` counts before and after the command, because it protects the records.
fn keep_earlier_denials(global: &mut Global, before: Option<&ArgMatches>) {
    let earlier = before.and_then(|matches| matches.get_many::<String>("deny"));
    let earlier = earlier.into_iter().flatten().cloned().collect_vec();
    if !global.deny.starts_with(&earlier) {
        global.deny.extend(earlier);
    }
}

/// The names among the arguments of the command.
fn names(matches: &ArgMatches) -> Vec<String> {
    let command = matches.subcommand().filter(|(command, _)| COMMANDS_WITH_NAMES.contains(command));
    command
        .and_then(|(_, matches)| matches.get_many("names"))
        .into_iter()
        .flatten()
        .cloned()
        .collect()
}

/// Whether a word is a record and not a command: it contains a dot or a colon.
fn is_record(word: &str) -> bool {
    word.contains(['.', '。', ':'])
}

/// Converts long options with a single dash, as the original program and others written in Go have
/// them. Arguments after `--` stay unchanged.
fn rewrite_legacy_arguments(words: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let definition = LazyCell::new(CommandLine::command);
    let mut is_literal = false;
    let rewrite = |word: OsString| {
        is_literal |= word == "--";
        let Some(text) =
            word.to_str().and_then(|text| text.strip_prefix('-')).filter(|_| !is_literal)
        else {
            return Some(word);
        };

        let name = text.split('=').next().unwrap_or_default();
        match text {
            "dry" | "dry=true" => Some("--dry-run".into()),
            "dry=false" => None,
            // Short options are more common, and need no look at the definition.
            _ if name.len() > 2 && !name.starts_with('-') && has_long_option(&definition, name) => {
                Some(format!("--{text}").into())
            }
            _ => Some(word),
        }
    };
    words.into_iter().filter_map(rewrite).collect()
}

/// Whether a command, or one of its commands, has an option with this name.
fn has_long_option(command: &clap::Command, name: &str) -> bool {
    command.get_arguments().any(|argument| argument.get_long() == Some(name))
        || command.get_subcommands().any(|command| has_long_option(command, name))
}

/// Extracts the arguments that are part of the configuration.
fn arguments(global: Global, command: &CliCommand, mut names: Vec<String>) -> ConfigArguments {
    let mut arguments = ConfigArguments::default();
    arguments.set_config(global.config);

    let origin = if names.is_empty() { "--record" } else { "command line" };
    #[cfg(feature = "setup")]
    if let CliCommand::Service { command: ServiceCommand::Install { names: of_service, .. } } =
        command
    {
        names.extend_from_slice(of_service);
    }
    names.extend(global.record);
    arguments.set_values("records", origin, names);

    let list = |value: Option<String>| value.into_iter().collect();
    arguments.set_values("pool", "--source", global.source);
    arguments.set_values("privacy", "--privacy", list(global.privacy));
    arguments.set_values("panel", "--panel", list(global.panel));
    arguments.set_values("quorum", "--quorum", list(global.quorum));
    arguments.set_values("rule", "--rule", list(global.rule));
    arguments.set_values("deadline", "--deadline", list(global.deadline));
    arguments.set_values("allow", "--allow", global.allow);
    arguments.set_values("deny", "--deny", global.deny);
    arguments.set_values("owner", "--owner", list(global.owner));
    arguments.set_values("state_dir", "--state-dir", list(global.state_dir));
    arguments.set_values("ca_file", "--ca-file", global.ca_file);
    if let CliCommand::Run(run) = command {
        arguments.set_values("listen", "--listen", run.listen.clone());
    }

    arguments.set_credential("--cloudflare-api-token", global.cloudflare_api_token);
    arguments.set_credential("--cloudflare-email", global.cloudflare_email);
    arguments.set_credential("--cloudflare-api-key", global.cloudflare_api_key);
    arguments
}

#[cfg(test)]
mod tests;
#[cfg(all(test, feature = "serve", feature = "setup"))]
mod word_tests;
