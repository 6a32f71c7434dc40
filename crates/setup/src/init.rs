//! `dynflare init`: the interactive setup, which writes a checked configuration.
//!
//! [`dialogue`] decides what to ask and [`question`] how to word it; neither does any I/O. This module
//! connects them to the terminal ([`prompt`]), the arguments ([`preset_answers`]), the provider and the
//! sources ([`lookup`]), and the files ([`finish`]). Every question has an argument. Without a terminal, a
//! required question without an answer is an error. [`browser`] asks the same questions in a form.

mod browser;
mod deployment;
mod dialogue;
mod dialogue_types;
mod draft;
mod finish;
mod first_start;
mod lookup;
mod missing_settings;
mod notification;
mod preset_answers;
pub(crate) mod prompt;
mod question;
#[cfg(test)]
mod tests;

use crate::generate;
use crate::service;
use dialogue::{
    Dialogue, DialogueFeedback, DialogueStep, QuestionTopic, SetupLookup, UserAnswer, UserChoice,
};
use draft::InitContext;
use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::Output;
use dynflare_config::{Environment, default_config_paths};
use dynflare_net::secret::Secret;
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use dynflare_report::clean::Cleaner;
use dynflare_report::human::error_text;
pub use first_start::set_up_if_requested;
use preset_answers::PresetAnswers;
use prompt::PromptError;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// The options of `dynflare init`, which replace questions.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::doc_markdown, reason = "these comments are help texts, and help has no backticks")]
pub struct Args {
    /// Names to update, such as home.example.org [default: asks for them]
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// DNS provider, by ID or name
    #[arg(long, value_name = "PROVIDER")]
    pub provider: Option<String>,
    /// File with the API token or the provider's other secret; - for standard input
    #[arg(long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// Another credential; for a secret, a reference: file:PATH, env:NAME, credential:NAME or -; may be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    pub credential: Vec<String>,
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

/// The reason why the interactive setup ended early.
#[derive(Debug)]
enum InitError {
    /// The user cancelled it.
    Cancelled,
    /// An error: its message and the exit code.
    Failed(String, Exit),
}

impl From<PromptError> for InitError {
    fn from(error: PromptError) -> Self {
        match error {
            PromptError::Cancelled => Self::Cancelled,
            PromptError::Failed(reason) => Self::Failed(
                error_text("cannot read from this terminal", &reason, None, NOTHING_WRITTEN),
                Exit::Failed,
            ),
        }
    }
}

/// The last line of every error message.
const NOTHING_WRITTEN: &str = "nothing was written";

/// Runs the interactive setup, writes the files and lists them.
pub async fn run(
    arguments: &Args,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Exit {
    if let Err(text) = check_arguments(arguments, invocation) {
        return output.fail(&text, Exit::Usage);
    }
    let interrupt = wait_for_interrupt();
    let session = InitSession::new(arguments, invocation, environment, output);
    let result = tokio::select! {
        // Polled first: files that are already written are listed even if the user presses Ctrl-C at this moment.
        biased;
        ended = session.run() => ended,
        () = interrupt => Err(InitError::Cancelled),
    };
    match result {
        Ok(exit) => exit,
        Err(InitError::Cancelled) => {
            output.error(&format!("\ncancelled; {NOTHING_WRITTEN}"));
            match output.format {
                OutputFormat::Text => Exit::Failed,
                OutputFormat::Json => output.fail("error: cancelled by the user", Exit::Failed),
            }
        }
        Err(InitError::Failed(text, exit)) => output.fail(&text, exit),
    }
}

/// Returns an error for names that are not complete, and for global arguments that `init` does not support.
fn check_arguments(arguments: &Args, invocation: &Invocation) -> Result<(), String> {
    if let Some(word) = arguments.names.iter().find(|name| !name.contains('.') || name.contains(':')) {
        return Err(error_text(
            &format!("cannot set up `{word}`"),
            "it is not a full name",
            Some("write the full name, such as home.example.org; the provider is set with `--provider`"),
            NOTHING_WRITTEN,
        ));
    }
    if invocation.arguments.has_credentials() {
        return Err(error_text(
            "cannot use a secret from the command line",
            "every user on this machine can see it there",
            Some("write it to a file, and set `--token-file` to this file"),
            NOTHING_WRITTEN,
        ));
    }
    if invocation.arguments.values().any(|(key, _)| key == "records") {
        return Err(error_text(
            "cannot use `--record`",
            "`init` creates the records from other options",
            Some("use `--provider`, `--zone`, `--type` and `--name`"),
            NOTHING_WRITTEN,
        ));
    }
    Ok(())
}

/// Completes on SIGINT, SIGTERM or SIGHUP. The handlers are installed by the call, not by the first poll, so
/// that Ctrl-C at the first question is not missed.
#[cfg(unix)]
pub(crate) fn wait_for_interrupt() -> impl Future<Output = ()> {
    use tokio::signal::unix::{SignalKind, signal};
    let streams = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()].map(signal);
    async {
        let [Ok(mut interrupt), Ok(mut terminate), Ok(mut hangup)] = streams else {
            return std::future::pending().await;
        };
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}

#[cfg(not(unix))]
pub(crate) async fn wait_for_interrupt() {
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending::<()>().await;
    }
}

struct InitSession<'t> {
    dialogue: Dialogue,
    preset: PresetAnswers,
    context: InitContext,
    environment: &'t Environment,
    arguments: &'t Args,
    output: &'t Output,
    is_interactive: bool,
    default_path: PathBuf,
    steps: StepMode,
    /// The existing configuration file that the user has agreed to replace.
    replaced_file: Option<PathBuf>,
    /// Whether the service is installed after the configuration is written.
    installs_service: bool,
}

impl<'t> InitSession<'t> {
    fn new(
        arguments: &'t Args,
        invocation: &Invocation,
        environment: &'t Environment,
        output: &'t Output,
    ) -> Self {
        // The final dot says that a name is not relative to the zone.
        let full_names = arguments.names.iter().map(|name| format!("{}.", name.trim_end_matches('.')));
        let preset = PresetAnswers {
            provider: arguments.provider.clone(),
            token_file: arguments.token_file.clone(),
            credentials: arguments.credential.clone(),
            zone: arguments.zone.clone(),
            names: full_names.chain(arguments.name.clone()).collect(),
            types: arguments.types.clone(),
            file: invocation.arguments.file().map(PathBuf::from),
            deployment_kind: arguments.generate.clone(),
            ..PresetAnswers::default()
        };
        let is_interactive = !arguments.browser && prompt::is_interactive();
        let mut dialogue = Dialogue::new(generate::kind_names());
        if let Some(kind) = service::init_system_kind().filter(|_| is_interactive || arguments.browser) {
            dialogue.default_deployment_kind = kind;
        }
        Self {
            dialogue,
            preset,
            context: InitContext {
                environment: environment.without_accounts(),
                arguments: invocation.arguments.without_file_and_records(),
                base_url: arguments.base_url.clone(),
            },
            environment,
            arguments,
            output,
            is_interactive,
            default_path: default_config_path(environment),
            steps: invocation.steps,
            replaced_file: None,
            installs_service: false,
        }
    }

    async fn run(mut self) -> Result<Exit, InitError> {
        draft::check_context(&self.context).map_err(|errors| finish::config_error(&errors))?;
        // An existing file is reported before any other question and any request to the provider.
        let file = self.preset.file.clone().unwrap_or_else(|| self.default_path.clone());
        if self.is_interactive {
            self.print_message("This creates a configuration file. Nothing is written until the last step; press Ctrl-C to cancel.\n");
            // `service install` never replaces it.
            if self.preset.file.is_none()
                && self.default_path != Path::new(generate::SERVICE_CONFIG)
                && Path::new(generate::SERVICE_CONFIG).exists()
            {
                self.print_message(&format!(
                    "note: the service already has a configuration, {}; new names are added to it\n",
                    generate::SERVICE_CONFIG
                ));
            }
            if !self.may_write(&file).await? {
                return Err(kept_file_error());
            }
        } else if self.arguments.browser && self.check_file_is_free(&file).is_err() {
            let path = file.display();
            self.print_message(&format!(
                "note: {path} already exists; when you finish, a copy of it is saved\n"
            ));
            self.replaced_file = Some(file);
        } else {
            self.check_file_is_free(&file).map_err(|text| InitError::Failed(text, Exit::Usage))?;
        }
        if self.arguments.browser {
            return browser::run(self).await;
        }
        loop {
            match self.dialogue.next() {
                DialogueStep::Ask(topic) => self.ask(topic).await?,
                DialogueStep::LookUp(lookup) => self.look_up(lookup).await?,
                DialogueStep::Done => return self.finish().await,
            }
        }
    }

    /// Prints a message during the dialogue.
    fn print_message(&self, text: &str) {
        self.output.error(text);
    }

    /// Runs a lookup and applies its outcome. The feedback contains no secrets.
    async fn run_lookup(&mut self, lookup: SetupLookup) -> DialogueFeedback {
        // With `--type`, the address families need not be detected.
        if lookup == SetupLookup::Detect && self.preset.has_types() {
            self.dialogue.families = Some(Vec::new());
            return DialogueFeedback::default();
        }
        let found = lookup::run_dialogue_lookup(lookup, &self.dialogue, &self.context, self.output).await;
        let cleaner = Cleaner::new(
            draft::secrets(&self.dialogue).into_iter().map(|(_, secret)| Secret::new(secret)).collect(),
        );
        let mut feedback = self.dialogue.apply_lookup(found);
        if lookup == SetupLookup::Zones && self.preset.has_unused_zone() {
            // `--zone` is always checked, even if the dialogue would not ask for a zone.
            self.dialogue.zone = UserChoice::Undecided;
        }
        for line in &mut feedback.lines {
            *line = cleaner.mask_secrets(line);
        }
        feedback
    }

    async fn look_up(&mut self, lookup: SetupLookup) -> Result<(), InitError> {
        let DialogueFeedback { lines, repeats_question, required_credentials: required } =
            self.run_lookup(lookup).await;
        let text = lines.join("\n");
        if repeats_question && !self.is_interactive {
            let required = required.map(|required| format!("\n{required}")).unwrap_or_default();
            return Err(InitError::Failed(format!("{text}{required}\n{NOTHING_WRITTEN}"), Exit::Failed));
        }
        if !text.is_empty() {
            self.print_message(&text);
        }
        Ok(())
    }

    /// Answers a question from an argument or a variable. Returns `false` if there is none.
    fn answer_from_preset(&mut self, topic: QuestionTopic) -> Result<bool, InitError> {
        let Some(preset_answer) = self.preset.take(topic, &self.dialogue, self.environment) else {
            return Ok(false);
        };
        let error = |reason: String| match topic {
            QuestionTopic::Names | QuestionTopic::Zone if !self.arguments.names.is_empty() => {
                let head = format!("cannot set up {}", self.arguments.names.join(", "));
                InitError::Failed(error_text(&head, &reason, None, NOTHING_WRITTEN), Exit::Usage)
            }
            _ => answer_error(topic, &reason),
        };
        let (answer, note) = preset_answer.map_err(error)?;
        self.dialogue.answer(topic, answer).map_err(error)?;
        if let Some(note) = note {
            self.print_message(&note);
        }
        self.check_answer(topic).map_err(|text| InitError::Failed(text, Exit::Usage))?;
        Ok(true)
    }

    async fn ask(&mut self, topic: QuestionTopic) -> Result<(), InitError> {
        if self.answer_from_preset(topic)? {
            return Ok(());
        }
        let question = question::for_topic(topic, &self.dialogue, &self.default_path);
        // The path is only a question of `--config`: the user has already agreed to overwrite an existing file.
        if !self.is_interactive || topic == QuestionTopic::File {
            return match question.default {
                Some((default, _)) if topic != QuestionTopic::Provider => self
                    .dialogue
                    .answer(topic, UserAnswer::Text(default))
                    .map_err(|reason| answer_error(topic, &reason)),
                Some(_) | None => Err(missing_answer(topic, &question)),
            };
        }
        if !question.intro.is_empty() {
            self.print_message(&format!("\n{}", question.intro.join("\n")));
        }
        let answer = self.answer(topic, &question).await?;
        let accepted = match answer {
            Ok(answer) => self.dialogue.answer(topic, answer),
            Err(reason) => Err(reason),
        };
        if let Err(reason) = accepted {
            self.print_message(&reason);
        }
        Ok(())
    }

    /// Reads an answer from the terminal. The inner error is the reason why it is invalid.
    async fn answer(
        &self,
        topic: QuestionTopic,
        question: &question::InitQuestion,
    ) -> Result<Result<UserAnswer, String>, InitError> {
        if let (QuestionTopic::Credential(field), FieldVisibility::Secret) = (topic, question.visibility) {
            let input = prompt::secret(&question.line()).await?;
            if input.expose().trim().is_empty() {
                return Ok(Ok(UserAnswer::Text(String::new())));
            }
            return Ok(preset_answers::resolve_secret(field, &input, self.environment).map(
                |(answer, note)| {
                    if let Some(note) = note {
                        self.print_message(&note);
                    }
                    answer
                },
            ));
        }
        if topic == QuestionTopic::Provider && prompt::supports_lists() {
            return Ok(Ok(UserAnswer::Text(self.choose_provider().await?)));
        }
        let input = prompt::line(&question.line()).await?;
        if topic == QuestionTopic::Provider && input.trim() == "?" {
            let rows = registry::all().into_iter().map(|info| vec![info.id.to_owned(), info.name.to_owned()]);
            return Ok(Err(dynflare_command::table::table(&["id", "provider"], rows.collect())));
        }
        let default = question.default.as_ref().filter(|_| input.trim().is_empty());
        Ok(Ok(UserAnswer::Text(default.map_or(input, |(default, _)| default.clone()))))
    }

    /// Shows a list of the providers, which the user can search.
    async fn choose_provider(&self) -> Result<String, PromptError> {
        let has_setup = |info: &&'static ProviderInfo| !info.setup_fields().is_empty();
        let item = |info: &'static ProviderInfo| prompt::ListItem { id: info.id, name: info.name };
        let items = registry::all().into_iter().filter(has_setup).map(item).collect();
        let guide = dynflare_provider::exec::INFO.docs;
        let no_match = format!("no match; to use another provider, see {guide}");
        let preferred = self.dialogue.suggested.unwrap_or(dynflare_provider::cloudflare::INFO.id);
        prompt::choice("DNS provider: ", items, preferred, no_match).await.map(str::to_owned)
    }

    /// Whether a file can be written: it does not exist, or the user agrees to replace it.
    async fn may_write(&mut self, file: &Path) -> Result<bool, InitError> {
        if self.check_file_is_free(file).is_ok() {
            return Ok(true);
        }
        if file == Path::new(generate::SERVICE_CONFIG) {
            self.print_message(
                "To add a name to the configuration of the service, cancel and run `sudo dynflare service install NAME`.",
            );
        }
        let question = format!("{} already exists. Overwrite it? [y/N]: ", file.display());
        let answer = prompt::line(&question).await?;
        let is_confirmed = matches!(answer.trim().to_lowercase().as_str(), "y" | "yes");
        if is_confirmed {
            self.replaced_file = Some(file.to_owned());
        }
        Ok(is_confirmed)
    }

    /// Whether existing files are replaced.
    fn overwrites(&self) -> bool {
        self.arguments.force || self.replaced_file.is_some() && self.replaced_file == self.dialogue.file
    }

    /// Called after each answer from an argument: rejects a configuration file that already exists.
    fn check_answer(&mut self, topic: QuestionTopic) -> Result<(), String> {
        match &self.dialogue.file {
            Some(file) if topic == QuestionTopic::File => {
                self.check_file_is_free(file).inspect_err(|_| self.dialogue.clear_config_path())
            }
            _ => Ok(()),
        }
    }

    /// Returns an error if the file exists and `--force` is not set.
    fn check_file_is_free(&self, file: &Path) -> Result<(), String> {
        let is_replaced = self.arguments.force || self.replaced_file.as_deref() == Some(file);
        let exists = !is_replaced && file.symlink_metadata().is_ok();
        if exists { Err(finish::file_exists_error(file)) } else { Ok(()) }
    }

    /// Applies the answer to the last question: the init system of this machine gets a service, not only its files. The
    /// argument `--generate` only creates files.
    fn choose_service(&mut self) {
        let kind = self.dialogue.deployment_kind.get().copied();
        self.installs_service = (self.is_interactive || self.arguments.browser)
            && self.steps == StepMode::Apply
            && self.arguments.generate.is_none()
            && kind.is_some()
            && kind == service::init_system_kind();
        if self.installs_service {
            self.dialogue.deployment_kind = UserChoice::Declined;
        }
    }

    async fn finish(mut self) -> Result<Exit, InitError> {
        self.choose_service();
        // The configuration may be new while its service files still exist.
        if self.is_interactive
            && self.steps == StepMode::Apply
            && !self.overwrites()
            && let Some(existing) = finish::find_existing(&self)
        {
            if !self.may_write(&existing).await? {
                return Err(kept_file_error());
            }
            self.replaced_file.clone_from(&self.dialogue.file);
        }
        let result = finish::write(&self)?;
        match &self.dialogue.file {
            Some(path) if self.installs_service => {
                Ok(service::install_new_config(path, &result.written, self.output))
            }
            _ => Ok(result.exit),
        }
    }
}

/// The error if the answer from an argument is invalid.
fn answer_error(topic: QuestionTopic, reason: &str) -> InitError {
    let text = error_text(&format!("cannot use `{}`", topic.flag()), reason, None, NOTHING_WRITTEN);
    InitError::Failed(text, Exit::Usage)
}

/// The message if the user keeps an existing file.
fn kept_file_error() -> InitError {
    let text = format!("{NOTHING_WRITTEN}; to create another file, run `dynflare init --config FILE`");
    InitError::Failed(text, Exit::Failed)
}

/// The error for a required question without an answer if there is no terminal.
fn missing_answer(topic: QuestionTopic, question: &question::InitQuestion) -> InitError {
    let message = match topic {
        QuestionTopic::Credential(field) => {
            format!("`{}` is missing, and there is no terminal to ask for it", field.key)
        }
        QuestionTopic::Provider => {
            "the DNS provider is missing, and there is no terminal to ask for it".to_owned()
        }
        QuestionTopic::Zone => "the zone is missing, and there is no terminal to ask for it".to_owned(),
        QuestionTopic::Names => {
            "the record name is missing, and there is no terminal to ask for it".to_owned()
        }
        QuestionTopic::Types | QuestionTopic::File | QuestionTopic::Deployment => {
            "there is no terminal".to_owned()
        }
    };
    let mut details: Vec<String> = question.intro.iter().map(|line| format!("  {}", line.trim())).collect();
    details.push(NOTHING_WRITTEN.to_owned());
    let hint = format!("set it with `{}`", topic.flag());
    InitError::Failed(
        error_text("cannot create a configuration", &message, Some(&hint), &details.join("\n")),
        Exit::Usage,
    )
}

/// The default path of the new configuration: the system-wide one for root, otherwise the user's.
fn default_config_path(environment: &Environment) -> PathBuf {
    #[cfg(unix)]
    let is_root = rustix::process::geteuid().is_root();
    #[cfg(not(unix))]
    let is_root = false;
    let mut paths = default_config_paths(environment);
    let last = paths.len().saturating_sub(1);
    if is_root { paths.swap_remove(last) } else { paths.swap_remove(0) }
}
