//! A target that is a program on this machine. It gets the event on standard input and in environment
//! variables.

use super::channel::{NotificationChannel, NotificationJob, NotificationResendEffect};
use super::message::NotificationMessage;
use super::settings::NotificationSettings;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::BoxFuture;
use dynflare_net::program::{ProgramCommand, ProgramCommandError};
use std::time::Duration;

/// The default timeout of the program.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The exit code for a temporary failure (`EX_TEMPFAIL` of sysexits.h).
const TEMPORARY_FAILURE: i32 = 75;

/// The variables for the program, in addition to the environment without credentials, sorted.
pub const VARIABLES: &[(&str, &str)] = &[
    ("DYNFLARE_ACCOUNT", "the account of the record"),
    ("DYNFLARE_FROM", "the values before a change, separated by commas"),
    ("DYNFLARE_KIND", "`changed`, `failing`, `recovered`, `refused`, `config` or `test`"),
    ("DYNFLARE_NAME", "the name of the record"),
    ("DYNFLARE_TEXT", "the text, in one sentence"),
    ("DYNFLARE_TITLE", "the title"),
    ("DYNFLARE_TO", "the values after a change, separated by commas"),
    ("DYNFLARE_TYPE", "the type of the record"),
];

/// Runs a program of the user.
pub(super) struct ProgramChannel {
    command: Vec<String>,
    timeout: Duration,
    excluded_variables: Vec<String>,
}

impl ProgramChannel {
    pub(super) fn new(settings: &NotificationSettings) -> Self {
        Self {
            command: settings.text_list("command").to_vec(),
            timeout: settings.duration("timeout", TIMEOUT),
            excluded_variables: settings.excluded_variables.clone(),
        }
    }

    async fn run(&self, message: &NotificationMessage) -> Result<(), Fault> {
        let command = self.command(message);
        let output = command.run().await.map_err(|error| {
            let class = match error {
                ProgramCommandError::Start(_) => FaultClass::Invalid,
                ProgramCommandError::TimedOut => FaultClass::Unconfirmed,
                ProgramCommandError::OutputTooLarge(_) | ProgramCommandError::WaitFailed(_) => {
                    FaultClass::Unexpected
                }
            };
            Fault::new(class, error.sentence(&command))
        })?;
        if output.status.success() {
            return Ok(());
        }
        let class = if output.status.code() == Some(TEMPORARY_FAILURE) {
            FaultClass::Unavailable
        } else {
            FaultClass::Invalid
        };
        let fault =
            Fault::new(class, format!("{} failed", command.name())).with_status(output.status.to_string());
        Err(match output.last_error_line() {
            Some(message) => fault.with_reply(message),
            None => fault,
        })
    }

    fn command(&self, message: &NotificationMessage) -> ProgramCommand<'_> {
        let record = message.affected_record().cloned().unwrap_or_default();
        ProgramCommand {
            argv: &self.command,
            excluded_variables: &self.excluded_variables,
            extra_variables: vec![
                ("DYNFLARE_ACCOUNT", record.account),
                ("DYNFLARE_FROM", message.values_before().join(",")),
                ("DYNFLARE_KIND", message.kind.to_owned()),
                ("DYNFLARE_NAME", record.name),
                ("DYNFLARE_TEXT", message.text.clone()),
                ("DYNFLARE_TITLE", message.title.clone()),
                ("DYNFLARE_TO", message.values_after().join(",")),
                ("DYNFLARE_TYPE", record.rtype),
            ],
            input: Some(message.to_json().to_string()),
            limit: None,
            timeout: self.timeout,
        }
    }
}

impl NotificationChannel for ProgramChannel {
    fn send<'a>(&'a self, job: &'a NotificationJob) -> BoxFuture<'a, Result<(), Fault>> {
        Box::pin(async move {
            match job {
                NotificationJob::Message(message) => self.run(message).await,
                NotificationJob::Ping(_) | NotificationJob::RecordStates(_) => Ok(()),
            }
        })
    }

    fn resend_effect(&self, _job: &NotificationJob) -> NotificationResendEffect {
        NotificationResendEffect::Duplicate
    }
}
