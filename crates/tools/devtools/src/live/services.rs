//! Checks that each service of the default pool, and each that the daemon asks over UDP, answers and
//! agrees with the others.

use crate::live::program::{IsolatedProgram, describe_fault, elements, variable};
use crate::live::row::LiveRow;
use dynflare_core::address::Family;
use dynflare_daemon::trigger::sentinel;
use dynflare_net::SocketBinding;
use dynflare_net::connection::local_address;
use serde_json::Value;
use std::cell::LazyCell;
use std::time::Duration;

/// A row for each service and family, or one for a family that this machine lacks.
pub(super) fn check(program: &IsolatedProgram) -> Result<Vec<LiveRow>, String> {
    let options = source_options(program)?;
    let run = |command| {
        let mut words = vec![command];
        words.extend(options.iter().map(String::as_str));
        program.run(&words, None)
    };

    let sources = run("sources")?;
    let report = run("detect")?;
    let second_report = LazyCell::new(|| {
        std::thread::sleep(retry_wait());
        run("detect")
    });

    let mut rows = Vec::new();
    let mut has_network = false;
    for family in Family::BOTH {
        let services = services_of(&sources, family)?;
        let detection = detection_of(&report, family)?;

        if !has_family(family, detection) {
            let reason = format!("this machine has no {family} route to the Internet");
            rows.push(LiveRow::not_checked(&format!("IP lookup services, {family}"), reason));
            continue;
        }

        has_network = true;
        for service in services {
            // A packet can get lost, but a wrong address is a failure at once.
            let result = if has_answered(service, detection) {
                judge(service, detection)
            } else {
                let second = detection_of(second_report.as_ref()?, family)?;
                judge(service, second).map(|time| format!("{time}, at the second attempt"))
            };
            rows.push(LiveRow::new(&format!("{service}, {family}"), result));
        }
    }

    if has_network { Ok(rows) } else { Err("this machine has no route to the Internet".to_owned()) }
}

/// The options that add the services over UDP to the program's default pool.
fn source_options(program: &IsolatedProgram) -> Result<Vec<String>, String> {
    let sources = program.run(&["sources"], None)?;
    let pool = elements(&sources["pool"]).iter().filter_map(|source| source["source"].as_str());

    let mut options: Vec<String> = pool.map(|id| format!("--source={id}")).collect();
    options.extend(sentinel::udp_sources().map(|source| format!("--source={}", source.id)));
    Ok(options)
}

/// The time before the second attempt. Only the tests of this check shorten it.
fn retry_wait() -> Duration {
    let seconds = variable("LIVE_RETRY_SECONDS").and_then(|text| text.parse().ok());
    Duration::from_secs(seconds.unwrap_or(60))
}

fn detection_of(report: &Value, family: Family) -> Result<&Value, String> {
    let mut detections = elements(&report["detections"]).iter();
    let found = detections.find(|detection| detection["family"] == family.as_str());
    found.ok_or_else(|| format!("`detect` has no result for {family}"))
}

fn has_answered(service: &str, detection: &Value) -> bool {
    let mut replies = elements(&detection["asked"]).iter();
    replies.any(|reply| reply["source"] == service && reply["answer"].is_string())
}

/// The IDs of the services in the pool that support a family.
fn services_of(sources: &Value, family: Family) -> Result<Vec<&str>, String> {
    let has_support = |source: &&Value| {
        elements(&source["families"]).iter().any(|supported| supported == family.as_str())
    };
    let services = elements(&sources["pool"]).iter().filter(has_support);
    let ids: Vec<&str> = services.filter_map(|source| source["source"].as_str()).collect();

    if ids.is_empty() { Err(format!("`sources` lists no service for {family}")) } else { Ok(ids) }
}

/// The route decides, so that an outage of all services is a failure. An answer is proof, too,
/// because a router can translate a local IPv6 address.
fn has_family(family: Family, detection: &Value) -> bool {
    local_address::is_available(family, SocketBinding::default())
        || elements(&detection["asked"]).iter().any(|reply| reply["answer"].is_string())
}

/// Compares the answer of a service with the result of the vote.
fn judge(service: &str, detection: &Value) -> Result<String, String> {
    let reply = elements(&detection["asked"]).iter().find(|reply| reply["source"] == service);
    let reply = reply.ok_or("it was not asked")?;
    let answer = reply["answer"].as_str().ok_or_else(|| describe_fault(&reply["fault"]))?;

    match detection["address"].as_str() {
        Some(agreed) if agreed == answer => Ok(format!("{} ms", reply["milliseconds"])),
        Some(agreed) => Err(format!("it reports {answer}, but the others {agreed}")),
        None => Err(format!("it reports {answer}, but no address has a quorum")),
    }
}
