//! A provider that is a program of the user: it reads one JSON request from standard input and
//! writes one JSON response to standard output. `docs/guide/own-provider.md` describes both.
//!
//! The program is started for every request and need not remember earlier ones. Before an RRset is
//! replaced, it is read again, and the request contains the expected values so that the program can
//! check them, too.

use crate::info::{ALL_TYPES, ProviderInfo, ProviderTestEvidence};
use crate::{ProviderZone, RrSetAdapter, concurrent_change_fault};
use async_trait::async_trait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::{RrSet, RrSetKey, presentation_form};
use dynflare_net::RequestEffect;
use dynflare_net::program::{ProgramCommand, ProgramCommandError, ProgramOutput};
use itertools::Itertools;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore};

/// The provider's row in the registry.
pub const INFO: ProviderInfo = ProviderInfo {
    id: "exec",
    name: "your own program",
    types: ALL_TYPES,
    docs: "https://github.com/dynflare/dynflare/blob/main/docs/guide/own-provider.md",
    env: &[(
        "EXEC_COMMAND",
        "the program and its arguments, as a JSON array of strings or separated by spaces; no \
         shell is used",
    )],
    example_account: Some(EXAMPLE),
    evidence: ProviderTestEvidence::Servers("test programs"),
    ..ProviderInfo::DEFAULT
};

/// Example settings of an account, as lines of its TOML table.
const EXAMPLE: &str = "command = [\"/usr/local/bin/my-dns\", \"--zone-file\", \"/etc/my-zone\"]\n";

/// The maximum size of a response in bytes. The zone list of a large account fits.
const LIMIT: usize = 1 << 20;

/// The maximum number of programs that run at the same time.
const MAX_PARALLEL: usize = 4;

/// The exit code for a temporary failure (`EX_TEMPFAIL` in sysexits.h).
const TEMPORARY_FAILURE: i32 = 75;

/// The program to run, and its limits.
#[derive(Clone, Debug)]
pub struct ExecProviderSettings {
    /// The program and its arguments.
    pub command: Vec<String>,
    /// The time limit for one run.
    pub timeout: Duration,
    /// Environment variables to remove: they contain credentials of other accounts.
    pub excluded_variables: Vec<String>,
}

/// Adapter that runs the program.
pub struct ExecAdapter {
    settings: ExecProviderSettings,
    permits: Semaphore,
    write_lock: Mutex<()>,
}

/// The response if an operation failed.
#[derive(Deserialize)]
struct ErrorReply {
    class: String,
    #[serde(default)]
    message: String,
    retry_after: Option<u64>,
}

/// The response to `get`.
#[derive(Deserialize)]
struct GetResponse {
    values: Vec<String>,
    ttl: Option<u32>,
}

/// The response to `list-zones`.
#[derive(Deserialize)]
struct ZoneListResponse {
    zones: Vec<String>,
}

impl ExecAdapter {
    /// Creates the adapter. The program starts with the first request.
    pub fn new(settings: ExecProviderSettings) -> Self {
        Self { settings, permits: Semaphore::new(MAX_PARALLEL), write_lock: Mutex::default() }
    }

    async fn run(&self, request: &Value, effect: RequestEffect) -> Result<Value, Fault> {
        let _permit = self.permits.acquire().await;

        let command = ProgramCommand {
            argv: &self.settings.command,
            excluded_variables: &self.settings.excluded_variables,
            extra_variables: Vec::new(),
            input: Some(format!("{request}\n")),
            limit: Some(LIMIT),
            timeout: self.settings.timeout,
        };
        let output = command.run().await.map_err(|error| run_fault(&command, &error, effect))?;
        parse_output(command.name(), &output, effect)
    }

    /// The RRset, and its values as the program returned them.
    async fn read_set(
        &self,
        zone: &ProviderZone,
        key: &RrSetKey,
    ) -> Result<(RrSet, Vec<String>), Fault> {
        let request = json!({
            "version": 1,
            "operation": "get",
            "zone": zone.name.as_str(),
            "name": key.name.as_str(),
            "type": key.rtype.as_str(),
        });
        let GetResponse { values: original, ttl } = self.read(&request, "values").await?;

        let values = original.iter().map(|value| presentation_form(key.rtype, value));
        let values = values.sorted().dedup().collect_vec();
        let ttl = if values.is_empty() { None } else { ttl };
        Ok((RrSet { key: key.clone(), ttl, values }, original))
    }

    fn name(&self) -> &str {
        self.settings.command.first().map_or("the program", String::as_str)
    }

    /// Runs a request that changes nothing. `key` is the member that its response needs.
    async fn read<T: DeserializeOwned>(&self, request: &Value, key: &str) -> Result<T, Fault> {
        let response = self.run(request, RequestEffect::Read).await?;
        let output = response.to_string();
        serde_json::from_value(response).map_err(|_| {
            let description = format!("the response from {} has no valid `{key}`", self.name());
            Fault::unexpected(description).with_reply(output)
        })
    }
}

/// The fault if the program did not start or finish.
fn run_fault(
    command: &ProgramCommand<'_>,
    error: &ProgramCommandError,
    effect: RequestEffect,
) -> Fault {
    let fault = |class| Fault::new(class, error.sentence(command));
    match error {
        ProgramCommandError::Start(_) => fault(FaultClass::Invalid).with_hint("check `command`"),
        _ if effect == RequestEffect::Write => fault(FaultClass::Unconfirmed),
        ProgramCommandError::TimedOut | ProgramCommandError::WaitFailed(_) => {
            fault(FaultClass::Unavailable)
        }
        ProgramCommandError::OutputTooLarge(_) => fault(FaultClass::Unexpected),
    }
}

/// Converts the output of the finished program into a response or a fault.
fn parse_output(name: &str, output: &ProgramOutput, effect: RequestEffect) -> Result<Value, Fault> {
    let response = serde_json::from_str::<Value>(&output.stdout).ok().filter(Value::is_object);
    if let Some(error) = response.as_ref().and_then(|response| response.get("error")) {
        return Err(reported_fault(name, error, effect));
    }
    if !output.status.success() {
        let is_temporary = output.status.code() == Some(TEMPORARY_FAILURE);
        let class = match effect {
            RequestEffect::Read if is_temporary => FaultClass::Unavailable,
            _ => effect.unclear_class(),
        };
        return Err(output.to_fault(name, class));
    }

    response.ok_or_else(|| {
        let beginning = || output.stdout.trim().chars().take(200).collect();
        let reply = output.last_error_line().unwrap_or_else(beginning);
        let description = format!("{name} did not return a JSON object");
        Fault::new(effect.unclear_class(), description).with_reply(reply)
    })
}

fn reported_fault(name: &str, error: &Value, effect: RequestEffect) -> Fault {
    let Ok(ErrorReply { class, message, retry_after }) = serde_json::from_value(error.clone())
    else {
        let description = format!("{name} returned an error without a valid `class`");
        return Fault::new(effect.unclear_class(), description).with_reply(error.to_string());
    };

    let known = FaultClass::ALL.into_iter().find(|known| known.as_str() == class);
    let class = match (known, effect) {
        // A read changes nothing, so its effect cannot be unknown.
        (Some(FaultClass::Unconfirmed), RequestEffect::Read) => FaultClass::Unavailable,
        (Some(class), _) => class,
        (None, _) => effect.unclear_class(),
    };
    let description = match known {
        Some(_) => format!("{name} reported the error class `{class}`"),
        None => format!("{name} reported an unknown error class"),
    };

    let fault =
        Fault::new(class, description).with_retry_after(retry_after.map(Duration::from_secs));
    if message.is_empty() { fault } else { fault.with_reply(message) }
}

#[async_trait]
impl RrSetAdapter for ExecAdapter {
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        name: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        if let Some(zone) = zone {
            return Ok(ProviderZone::named(zone));
        }

        let request = json!({ "version": 1, "operation": "list-zones" });
        let ZoneListResponse { zones } = self.read(&request, "zones").await?;
        let zones: Vec<DomainName> =
            zones.iter().filter_map(|zone| DomainName::parse(zone).ok()).collect();

        let program = self.name();
        name.longest_zone(&zones).map(ProviderZone::named).ok_or_else(|| {
            Fault::new(FaultClass::NoSuchZone, format!("{program} lists no zone for this domain"))
                .with_hint("set the zone in the record instead of `auto`")
        })
    }

    async fn get(&self, zone: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        self.read_set(zone, key).await.map(|(set, _)| set)
    }

    async fn replace(&self, zone: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        let _guard = self.write_lock.lock().await;
        let RrSetReplacement { expect, values, ttl } = step;
        let (current, original) = self.read_set(zone, &expect.key).await?;
        if current.values != expect.values {
            return Err(concurrent_change_fault());
        }

        let request = json!({
            "version": 1,
            "operation": "replace",
            "zone": zone.name.as_str(),
            "name": expect.key.name.as_str(),
            "type": expect.key.rtype.as_str(),
            // The program may compare the text with its own data.
            "expect": { "values": original, "ttl": expect.ttl },
            "values": values,
            "ttl": ttl,
        });
        self.run(&request, RequestEffect::Write).await.map(drop)
    }
}
