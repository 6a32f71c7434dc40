//! A target that is a program on this machine. It gets the event on standard input and in
//! environment variables.

use crate::channel::{NotificationChannel, NotificationJob};
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::program::ProgramCommand;
use dynflare_notification_services::settings::{ChannelFieldValue, NotificationSettings};
use std::time::Duration;

/// The default timeout of the program.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The exit code for a temporary failure (`EX_TEMPFAIL` of sysexits.h).
const TEMPORARY_FAILURE: i32 = 75;

/// The variables for the program, in addition to the environment without credentials, sorted. Each
/// is named after a placeholder of messages.
pub const VARIABLES: &[(&str, &str)] = &[
    ("DYNFLARE_ACCOUNT", "the account of the record"),
    ("DYNFLARE_FROM", "the values before a change, separated by commas"),
    ("DYNFLARE_KIND", "`changed`, `failing`, `recovered`, `refused`, `config` or `test`"),
    ("DYNFLARE_NAME", "the hostname of the record"),
    ("DYNFLARE_TEXT", "the text, in one sentence"),
    ("DYNFLARE_TITLE", "the title"),
    ("DYNFLARE_TO", "the values after a change, separated by commas"),
    ("DYNFLARE_TYPE", "the type of the record"),
];

/// Runs a program of the user.
pub(super) struct ProgramChannel(pub(super) NotificationSettings);

#[async_trait]
impl NotificationChannel for ProgramChannel {
    async fn send(&self, job: &NotificationJob) -> Result<(), Fault> {
        let NotificationJob::Message(message) = job else { return Ok(()) };
        let settings = &self.0;
        let with_value = |&(variable, _): &(&'static str, &str)| {
            Some((
                variable,
                message.placeholder(&variable.strip_prefix("DYNFLARE_")?.to_lowercase())?,
            ))
        };
        let command = ProgramCommand {
            argv: settings.text_list("command"),
            excluded_variables: &settings.excluded_variables,
            extra_variables: VARIABLES.iter().filter_map(with_value).collect(),
            input: Some(message.to_json().to_string()),
            limit: None,
            timeout: match settings.values.get("timeout") {
                Some(ChannelFieldValue::Duration(timeout)) => *timeout,
                _ => TIMEOUT,
            },
        };
        let output = command.run().await;
        let output = output.map_err(|error| error.to_fault(&command, FaultClass::Unconfirmed))?;

        let class = match output.status.code() {
            Some(0) => return Ok(()),
            Some(TEMPORARY_FAILURE) => FaultClass::Unavailable,
            _ => FaultClass::Invalid,
        };
        Err(output.to_fault(command.name(), class))
    }

    /// A program that has started has received the message.
    fn may_have_arrived(&self, fault: &Fault) -> bool {
        fault.class != FaultClass::Invalid || fault.status.is_some()
    }
}
