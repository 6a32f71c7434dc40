//! Checks that each service of the default pool answers, and agrees with the others.

use crate::live::program::{IsolatedProgram, describe_fault, elements};
use crate::live::row::LiveRow;
use dynflare_core::address::Family;
use dynflare_net::{SocketBinding, local_address};
use serde_json::Value;

/// A row for each service and family, or one for a family that this machine lacks.
pub(super) fn check(program: &IsolatedProgram) -> Result<Vec<LiveRow>, String> {
    let sources = program.run(&["sources"], None)?;
    let report = program.run(&["detect"], None)?;

    let mut rows = Vec::new();
    let mut has_network = false;
    for family in Family::BOTH {
        let services = services_of(&sources, family)?;
        let detection = elements(&report["detections"])
            .iter()
            .find(|detection| detection["family"] == family.as_str())
            .ok_or_else(|| format!("`detect` has no result for {family}"))?;

        if !has_family(family, detection) {
            let reason = format!("this machine has no {family} route to the Internet");
            rows.push(LiveRow::not_checked(&format!("address services, {family}"), reason));
            continue;
        }

        has_network = true;
        for service in services {
            rows.push(LiveRow::new(&format!("{service}, {family}"), judge(service, detection)));
        }
    }

    if has_network { Ok(rows) } else { Err("this machine has no route to the Internet".to_owned()) }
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
