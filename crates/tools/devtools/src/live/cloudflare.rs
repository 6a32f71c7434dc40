//! Checks Cloudflare: its reply to an invalid token, its address ranges, and writing a record.

use crate::live::program::{IsolatedProgram, describe_fault, elements, variable};
use crate::live::row::LiveRow;
use dynflare_core::address::{Prefix, proxy_blocks};
use dynflare_core::fault::FaultClass;
use dynflare_net::http::{BaseUrl, Client, HttpRequest};
use dynflare_net::{ConnectionRoute, Network, NetworkSettings};
use dynflare_provider::cloudflare::DEFAULT_BASE;
use itertools::Itertools;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

/// It has the 40 characters of a token, so that Cloudflare does not only reject its format.
const INVALID_TOKEN: &str = "InvalidTokenOfTheDynflareLiveCheck000000";

/// The built-in ranges that Cloudflare is known to use without publishing them.
const UNPUBLISHED_RANGES: [&str; 2] = ["8.6.112.0/24", "8.47.69.0/24"];

/// The limits of the request for the ranges.
const TIMEOUT: Duration = Duration::from_secs(20);
const MAX_BYTES: usize = 65_536;

/// These are not the program's own variables, so that a token for another purpose is never used.
const TOKEN_VARIABLE: &str = "LIVE_CLOUDFLARE_TOKEN";
const NAME_VARIABLE: &str = "LIVE_CLOUDFLARE_NAME";

/// Checks that the API refuses an invalid token, and that the program blames the token.
pub(super) fn check_refusal(program: &IsolatedProgram) -> Result<String, String> {
    let arguments = ["records", "--record=cloudflare:example.org:A:home"];
    let report = program.run(&arguments, Some(INVALID_TOKEN))?;
    let fault = &report["faults"][0]["fault"];
    if fault.is_null() {
        return Err(format!("the program reports no refusal (exit code {})", report["exit"]));
    }

    // A firewall's page has the same class, but no error code of the API as in `HTTP 403, 9109`.
    let has_error_code = fault["status"].as_str().is_some_and(|status| status.contains(','));
    if fault["class"] == FaultClass::Denied.as_str() && has_error_code {
        Ok(describe_fault(fault))
    } else {
        Err(describe_fault(fault))
    }
}

/// Compares the published ranges with those in this repository. The program has no command that
/// lists its own.
pub(super) fn check_ranges() -> Result<String, String> {
    let published = download_ranges().map_err(|error| format!("cannot read the list: {error}"))?;
    let built_in: BTreeSet<Prefix> = proxy_blocks().collect();

    let mut differences = Vec::new();
    for range in published.difference(&built_in) {
        differences.push(format!("{range} is not built in"));
    }
    for range in built_in.difference(&published) {
        if !UNPUBLISHED_RANGES.contains(&range.to_string().as_str()) {
            differences.push(format!("{range} is not published"));
        }
    }

    if differences.is_empty() {
        Ok(format!("{} ranges", published.len()))
    } else {
        Err(differences.join("; "))
    }
}

/// <https://developers.cloudflare.com/api/resources/ips>
fn download_ranges() -> Result<BTreeSet<Prefix>, Box<dyn std::error::Error>> {
    let user_agent = concat!("dynflare/", env!("CARGO_PKG_VERSION")).to_owned();
    let network = Network::new(NetworkSettings { user_agent, ..NetworkSettings::default() });
    let base: BaseUrl = DEFAULT_BASE.parse()?;
    let response = tokio::runtime::Runtime::new()?.block_on(async {
        let client = Client::new(&network, base, ConnectionRoute::default());
        client.send(HttpRequest::get("/ips", TIMEOUT, MAX_BYTES)).await
    })?;
    if response.status != 200 {
        return Err(format!("HTTP {}", response.status).into());
    }

    let body: Value = serde_json::from_slice(&response.body)?;
    let mut ranges = BTreeSet::new();
    for key in ["ipv4_cidrs", "ipv6_cidrs"] {
        for range in body["result"][key].as_array().ok_or_else(|| format!("`{key}` is missing"))? {
            ranges.insert(range.as_str().unwrap_or_default().parse()?);
        }
    }
    Ok(ranges)
}

/// Runs `doctor --write`, if there is a token and a name.
pub(super) fn check_writing(program: &IsolatedProgram) -> LiveRow {
    let check = "Cloudflare, doctor --write";
    let missing = match (variable(TOKEN_VARIABLE), variable(NAME_VARIABLE)) {
        (Some(token), Some(name)) => return LiveRow::new(check, write(program, &token, &name)),
        (Some(_), None) => NAME_VARIABLE.to_owned(),
        (None, Some(_)) => TOKEN_VARIABLE.to_owned(),
        (None, None) => format!("{TOKEN_VARIABLE} and {NAME_VARIABLE}"),
    };
    LiveRow::not_checked(check, format!("set {missing}"))
}

/// Only shows the report that is meant to be shared. The findings name the zone, which GitHub would
/// not mask in a log, because it is only a part of a secret.
fn write(program: &IsolatedProgram, token: &str, name: &str) -> Result<String, String> {
    let record = format!("--record={name}");
    let result = program.run(&["doctor", "--write", "--yes", &record], Some(token))?;
    judge_writing(&result)
}

/// Slow name servers of the provider are only a note for `doctor`, with exit code 0.
fn judge_writing(result: &Value) -> Result<String, String> {
    let steps = elements(&result["report"]).iter().filter_map(Value::as_str).join("; ");

    if steps.is_empty() {
        Err(format!("the test did not start; check {TOKEN_VARIABLE} and {NAME_VARIABLE}"))
    } else if result["worst"] == "ok" {
        Ok(steps)
    } else {
        Err(steps)
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_write_that_the_name_servers_do_not_confirm_fails() {
        let steps = "create ok, change ok, name servers not confirmed (0 of 2), delete ok";
        let result = serde_json::json!({ "exit": 0, "worst": "note", "report": [steps] });
        assert_eq!(super::judge_writing(&result), Err(steps.to_owned()));
    }
}
