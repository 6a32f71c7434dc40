//! `dynflare serve`: a dynamic DNS server, and the commands to set it up.
//!
//! By default it runs the services in `[serve]` ([`main_loop`]). With `--echo` it runs only an echo
//! service, without a configuration file. [`init`] writes the files for a new server, [`account`]
//! creates accounts.

mod account;
mod echo;
mod init;
mod main_loop;
mod server_options;

use account::{AddAccountArgs, ServerAccountCommand};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_config::{self as config, Environment, SecretsToRead, Settings};
use dynflare_net::echo::echo_signature::SigningKeyKind;
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::text::suggest::did_you_mean;
use std::net::SocketAddr;
use std::path::PathBuf;

/// The options of `dynflare serve`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
#[command(args_conflicts_with_subcommands = true)]
#[expect(clippy::doc_markdown, reason = "these comments are help texts, and help has no backticks")]
pub struct Args {
    /// What to do instead of serving
    #[command(subcommand)]
    pub command: Option<ServeCommand>,
    /// Run only an IP lookup service (at /, /ip, /json and /trace); needs no configuration file
    #[arg(long)]
    pub echo: bool,
    /// Address to listen on; may be repeated [default: port 8053 of 127.0.0.1 and ::1]
    #[arg(long, requires = "echo", value_name = "ADDRESS:PORT")]
    pub listen: Vec<SocketAddr>,
    /// Certificate chain (PEM); reloaded when it changes
    #[arg(long, value_name = "FILE", requires_all = ["echo", "tls_key"])]
    pub tls_cert: Option<PathBuf>,
    /// Private key of the certificate (PEM)
    #[arg(long, value_name = "FILE", requires_all = ["echo", "tls_cert"])]
    pub tls_key: Option<PathBuf>,
    /// Network of reverse proxies that may report the client's IP address; may be repeated
    #[arg(long, requires = "echo", value_name = "PREFIX")]
    pub trusted_proxy: Vec<String>,
    /// How reverse proxies report the client's IP address: x-forwarded-for, forwarded,
    /// cf-connecting-ip or proxy-protocol [default: x-forwarded-for]
    #[arg(
        long,
        value_name = "METHOD",
        requires_all = ["echo", "trusted_proxy"],
        value_parser = parse_forwarding_method
    )]
    pub client_from: Option<ForwardingMethod>,
    /// Sign the IP addresses that --echo reports, so that clients can verify them. Give the key as
    /// file:PATH, env:NAME, credential:NAME or
    /// cmd:PROGRAM
    #[arg(long, requires = "echo", value_name = "REFERENCE", conflicts_with = "new_key")]
    pub key: Option<String>,
    /// Let clients test their open ports from outside with dynflare doctor HOSTNAME:PORT; needs an
    /// hmac-sha256 key
    #[arg(long, requires_all = ["echo", "key"])]
    pub connect_back: bool,
    /// Create a signing key and print it with its settings: ed25519 or hmac-sha256
    #[arg(
        long,
        value_name = "KIND",
        num_args = 0..=1,
        default_missing_value = "ed25519",
        value_parser = parse_key_kind
    )]
    pub new_key: Option<SigningKeyKind>,
}

/// The commands of `dynflare serve`.
#[derive(clap::Subcommand, Clone, Debug, PartialEq, Eq)]
pub enum ServeCommand {
    /// Add, list and remove the accounts that may send updates
    Account {
        /// What to do
        #[command(subcommand)]
        command: ServerAccountCommand,
    },
    /// Create the configuration and service files for a new server, and print the DNS records for
    /// its parent zone
    Init(init::Args),
}

fn parse_forwarding_method(text: &str) -> Result<ForwardingMethod, String> {
    let found =
        ForwardingMethod::WORDS.iter().find(|(word, _)| *word == text).map(|(_, method)| *method);
    found.ok_or_else(|| {
        let words: Vec<&str> = ForwardingMethod::WORDS.iter().map(|row| row.0).collect();
        format!("expected one of {}{}", words.join(", "), did_you_mean(text, words))
    })
}

fn parse_key_kind(text: &str) -> Result<SigningKeyKind, String> {
    let suggestion = || did_you_mean(text, ["ed25519", "hmac-sha256"]);
    text.parse().map_err(|_| format!("expected ed25519 or hmac-sha256{}", suggestion()))
}

impl Args {
    /// A sentence for each word that has no effect.
    pub fn ignored_words(&self) -> Vec<String> {
        let has_server_options =
            !self.listen.is_empty() || self.tls_cert.is_some() || !self.trusted_proxy.is_empty();
        if has_server_options && self.new_key.is_some() {
            vec!["`--new-key` starts no server, so its other options have no effect".to_owned()]
        } else {
            Vec::new()
        }
    }

    /// Whether the command can change records, accounts or files.
    pub fn makes_changes(&self) -> bool {
        match &self.command {
            Some(ServeCommand::Account { command: ServerAccountCommand::List }) => false,
            Some(_) => true,
            None => self.needs_configuration(),
        }
    }

    /// Whether the command needs a configuration.
    pub fn needs_configuration(&self) -> bool {
        match &self.command {
            Some(ServeCommand::Init(_)) => false,
            Some(ServeCommand::Account { command }) => {
                !matches!(command, ServerAccountCommand::Add(_))
            }
            None => !self.echo && self.new_key.is_none(),
        }
    }
}

/// Runs a command that needs no configuration.
pub async fn run_without_configuration(
    (arguments, invocation): (&Args, &Invocation),
    environment: &Environment,
    output: &Output,
) -> Exit {
    let result = match &arguments.command {
        Some(ServeCommand::Init(arguments)) => init::run(arguments, output),
        Some(ServeCommand::Account { command: ServerAccountCommand::Add(arguments) }) => {
            add_account(arguments, invocation, environment, output).await
        }
        Some(ServeCommand::Account { .. }) | None => {
            echo::run(arguments, environment, output).await
        }
    };
    result.err().unwrap_or(Exit::Success)
}

/// Creates an account. Reads the secrets of the configuration only if the server has a database.
async fn add_account(
    arguments: &AddAccountArgs,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Result<(), Exit> {
    let load = |secrets| {
        config::load(environment, &invocation.arguments, secrets).map(|(settings, _)| settings)
    };
    // Errors are ignored: the configuration may only lack the account that is being created.
    let serve = load(SecretsToRead::None).ok().and_then(|settings| settings.serve);
    if serve.as_ref().is_none_or(|serve| serve.database.is_none()) {
        return account::create(arguments, serve.as_ref(), None, output).await;
    }
    let settings =
        load(SecretsToRead::Serve).map_err(|errors| report_errors(&errors, output.format))?;
    account::create(arguments, settings.serve.as_ref(), account::open_database(&settings), output)
        .await
}

/// Runs a command that needs a configuration.
pub async fn run(
    (arguments, invocation): (&Args, &Invocation),
    environment: &Environment,
    settings: &Settings,
    output: &Output,
) -> Exit {
    let result = match &arguments.command {
        Some(ServeCommand::Account { command: ServerAccountCommand::Remove { name } }) => {
            account::remove(name, settings, output).await
        }
        Some(ServeCommand::Account { .. }) => account::list(settings, output).await,
        Some(ServeCommand::Init(_)) | None => {
            main_loop::run_server(invocation, environment, settings, output).await
        }
    };
    result.err().unwrap_or(Exit::Success)
}
