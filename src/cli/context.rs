//! What the commands with a configuration share: loading it, the sandbox, and its notices.

use crate::cli::ignored_words;
use dynflare_cli_common::debug_output;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::{print_notices, report_errors};
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::privileges::sandbox::{self, SandboxPolicy, SandboxUse};
use dynflare_cli_common::runtime::block_on;
use dynflare_config::{self as config, ConfigNotice, Environment, SecretsToRead, Settings};
use dynflare_messages::container;
use dynflare_report::human::DetailLevel;

/// The program to which the process belongs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProcessOwner {
    Dynflare,
    /// It continues after the command, so its rights must not change.
    Caller,
}

/// Runs the commands that need the configuration. If that is invalid, its errors are printed
/// instead.
pub(super) struct CommandContext<'c> {
    pub(super) owner: ProcessOwner,
    pub(super) invocation: &'c Invocation,
    pub(super) environment: &'c Environment,
}

impl CommandContext<'_> {
    /// The output without secrets to mask, and without `-q` and `-v`.
    pub(super) fn plain_output(&self) -> Output {
        Output::without_masking(self.invocation.output)
    }

    /// The same with them.
    pub(super) fn detailed_output(&self) -> Output {
        Output { detail: self.invocation.detail, ..self.plain_output() }
    }

    /// Confines the process, unless it belongs to another program. Call it before the runtime
    /// starts threads.
    pub(super) fn confine(
        &self,
        settings: &Settings,
        usage: SandboxUse,
    ) -> Result<Option<SandboxPolicy>, Box<ConfigNotice>> {
        match self.owner {
            ProcessOwner::Dynflare => sandbox::confine(settings, self.environment, usage),
            ProcessOwner::Caller => Ok(None),
        }
    }

    /// Runs a command, and then prints the notices about the configuration.
    pub(super) fn run_blocking(
        &self,
        secrets: SecretsToRead,
        command: impl Fn(&Settings, &Output) -> Exit,
    ) -> Exit {
        self.with_settings(secrets, &|settings, notices, output| {
            let exit = command(settings, output);
            print_notices(&notices, output);
            exit
        })
    }

    /// The same for an asynchronous command that only reads.
    pub(super) fn run(
        &self,
        secrets: SecretsToRead,
        command: impl AsyncFn(&Settings, &Output) -> Exit,
    ) -> Exit {
        self.run_confined(SandboxUse::Inspection, secrets, command)
    }

    /// The same for a command that does less if it cannot read the credentials of the accounts.
    #[cfg(feature = "setup")]
    pub(super) fn run_with_optional_accounts(
        &self,
        command: impl AsyncFn(&Settings, &Output) -> Exit,
    ) -> Exit {
        let load = |secrets| config::load(self.environment, &self.invocation.arguments, secrets);
        let loaded = load(SecretsToRead::ReadRecords).or_else(|_| load(SecretsToRead::Sources));

        self.with_loaded(loaded, SecretsToRead::Sources, &move |settings, notices, output| {
            let exit = self.block_confined(SandboxUse::Inspection, settings, output, &command);
            print_notices(&notices, output);
            exit
        })
    }

    pub(super) fn run_confined(
        &self,
        usage: SandboxUse,
        secrets: SecretsToRead,
        command: impl AsyncFn(&Settings, &Output) -> Exit,
    ) -> Exit {
        self.run_blocking(secrets, move |settings, output| {
            self.block_confined(usage, settings, output, &command)
        })
    }

    pub(super) fn block_confined(
        &self,
        usage: SandboxUse,
        settings: &Settings,
        output: &Output,
        command: &impl AsyncFn(&Settings, &Output) -> Exit,
    ) -> Exit {
        if let Err(notice) = self.confine(settings, usage) {
            print_notices(&[*notice], output);
        }
        block_on(output.format, command(settings, output))
    }

    pub(super) fn with_settings(
        &self,
        secrets: SecretsToRead,
        command: &dyn Fn(&Settings, Vec<ConfigNotice>, &Output) -> Exit,
    ) -> Exit {
        let loaded = config::load(self.environment, &self.invocation.arguments, secrets);
        self.with_loaded(loaded, secrets, command)
    }

    /// `secrets` are those that the command cannot do without.
    fn with_loaded(
        &self,
        loaded: Result<(Settings, Vec<ConfigNotice>), Vec<config::Diagnostic>>,
        secrets: SecretsToRead,
        command: &dyn Fn(&Settings, Vec<ConfigNotice>, &Output) -> Exit,
    ) -> Exit {
        let Invocation { ref arguments, output: format, detail, .. } = *self.invocation;
        let (settings, mut notices) = match loaded {
            Ok(loaded) => loaded,
            Err(errors) => return report_errors(&errors, format),
        };

        let cleaner = settings.cleaner();
        let output = Output { detail, format, cleaner, writer: None };
        if detail == DetailLevel::Quiet {
            notices.clear();
        }

        let serves_only = secrets == SecretsToRead::All && settings.serve.is_some();
        let may_wait = secrets == SecretsToRead::Run && !settings.has_nothing_to_run();
        if settings.is_without_records() && secrets.requires_records() && !serves_only && !may_wait
        {
            print_notices(&notices, &output);
            return report_errors(&[settings.no_records()], format);
        }

        if secrets.requires_records() {
            for note in ignored_words::for_settings(arguments, &settings) {
                self.invocation.note_ignored_word(&note);
            }
        }
        command(&settings, notices, &output)
    }
}

/// Runs a command until it is stopped. Its notices therefore come first.
pub(super) fn run_until_stopped(
    notices: &[ConfigNotice],
    output: &Output,
    command: impl AsyncFnOnce(&Output) -> Exit,
) -> Exit {
    container::note_daemon();
    let output = output.in_background();
    let debug_writer = debug_output::continue_in_background();
    print_notices(notices, &output);

    let exit = block_on(output.format, command(&output));

    output.finish();
    if let Some(writer) = debug_writer {
        writer.finish();
    }
    exit
}
