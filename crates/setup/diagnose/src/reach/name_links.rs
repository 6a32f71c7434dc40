//! Judges the links that lead from the name to an address: the record, the resolver and
//! Cloudflare's proxy.

use crate::coverage::{AppCoverage, add_hint};
use crate::reach::ReachTarget;
use crate::reach::facts::{VisitorFacts, is_proxy};
use crate::reach::link::{LinkOutcome, LinkRelevance, LinkState};
use crate::reach::provider::ProviderAnswer;
use dynflare_config::RecordSettings;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::step::{HintStep, current_list};
use dynflare_net::connection::port_probe::PortProtocol;
use dynflare_report::words::{format_rounded_duration, join_and, tunnel_hint};
use std::net::IpAddr;
use std::time::Duration;

/// The ports that Cloudflare's proxy passes, for HTTP and for HTTPS
/// (<https://developers.cloudflare.com/fundamentals/reference/network-ports/>).
const HTTP_PORTS: [u16; 7] = [80, 8080, 8880, 2052, 2082, 2086, 2095];
const HTTPS_PORTS: [u16; 6] = [443, 2053, 2083, 2087, 2096, 8443];

fn network_hint() -> Hint {
    Hint::command("to check this machine's network, run `dynflare doctor`", HintAction::Diagnose)
}

pub(super) fn judge(target: &ReachTarget, facts: &VisitorFacts) -> [LinkOutcome; 3] {
    [judge_record(facts), judge_resolver(facts), judge_proxy(target, facts)]
}

/// If the record cannot be compared now, what the update checks have last seen counts.
fn judge_record(facts: &VisitorFacts) -> LinkOutcome {
    let outcome = compare_record(facts);
    match describe_outdated(facts) {
        Some(outdated) if outcome.state == LinkState::NotTested => LinkOutcome {
            state: LinkState::Broken,
            message: format!("{outdated}; {}", outcome.message),
            ..outcome
        },
        Some(_) | None => outcome,
    }
}

fn compare_record(facts: &VisitorFacts) -> LinkOutcome {
    let RrSetKey { name, rtype } = &facts.key;
    let family = facts.family;

    let Some(first) = facts.published.first() else {
        return LinkOutcome::not_tested(format!("no name server of {name} has answered"))
            .with_hint(network_hint());
    };
    let is_hidden = facts.is_proxied() && facts.record.is_none() && facts.other_family.is_none();
    if is_hidden && facts.saved.is_left_behind {
        let message = format!("{name} had your old IP address when Dynflare last read its zone");
        let fix =
            "correct it at Cloudflare, and check with `dynflare status` why it has not followed";
        return LinkOutcome::broken(message, fix).concerning(LinkRelevance::AllVisitors);
    }
    if is_hidden {
        let message =
            format!("Dynflare does not update {name}, and Cloudflare's proxy hides its IP address");
        let fix = "add the hostname, unless a tunnel or another client keeps it up to date";
        let hint =
            facts.app.as_ref().map_or_else(|| with_add_command(fix, facts), AppCoverage::hint);
        return LinkOutcome::not_tested(message)
            .with_hint(hint)
            .concerning(LinkRelevance::AllVisitors);
    }
    if facts.is_proxied() {
        return judge_hidden_record(facts);
    }

    let fix = record_fix(facts);
    if facts.published.iter().any(Vec::is_empty) {
        return LinkOutcome::broken(
            format!("a name server returns no {family} address for {name}"),
            fix,
        );
    }
    let Some(expected) = &facts.expected.addresses else {
        let message = format!(
            "the name servers return {}, but your current IP address is unknown",
            list(first)
        );
        return LinkOutcome::not_tested(message).with_hint(network_hint());
    };

    let is_expected = |address: &IpAddr| expected.contains(address);
    match facts.published.iter().find(|addresses| !addresses.iter().all(is_expected)) {
        None => LinkOutcome::ok(format!("the name servers return {} for {name}", list(first))),
        Some(wrong) if expected.is_empty() => LinkOutcome::broken(
            format!(
                "a name server returns {} for {name}, but this machine has no {family} address",
                list(wrong)
            ),
            deletion_fix(*rtype),
        ),
        Some(wrong) => LinkOutcome::broken(
            format!(
                "a name server returns {} for {name} instead of {}",
                list(wrong),
                list(expected)
            ),
            fix,
        ),
    }
}

/// Compares the addresses to which the proxy connects with this machine's.
fn judge_hidden_record(facts: &VisitorFacts) -> LinkOutcome {
    let RrSetKey { name, rtype } = &facts.key;
    let family = facts.family;

    if let Some(alias) = facts.hidden_alias() {
        let message = format!("{name} is an alias of {}, so it has no IP address", alias.content);
        let hint = tunnel_hint(&alias.key.name, &alias.content, &current_list());
        return LinkOutcome::not_tested(message)
            .with_hint(hint.map_or_else(network_hint, Hint::from))
            .concerning(LinkRelevance::AllVisitors);
    }
    let Some(hidden) = facts.hidden_addresses() else { return judge_unread_record(facts) };

    let message = format!("Cloudflare's proxy connects to {} for {name}", list(&hidden));
    let Some(expected) = &facts.expected.addresses else {
        return LinkOutcome::not_tested(format!(
            "{message}, but your current IP address is unknown"
        ))
        .with_hint(network_hint());
    };

    if hidden.is_empty() && (expected.is_empty() || facts.record.is_none()) {
        LinkOutcome::not_tested(format!("{name} has no {rtype} record behind the proxy"))
    } else if hidden.is_empty() {
        LinkOutcome::broken(
            format!("Cloudflare has no {rtype} record for {name}"),
            record_fix(facts),
        )
    } else if hidden.iter().all(|address| expected.contains(address)) {
        LinkOutcome::ok(message)
    } else if expected.is_empty() {
        let message = format!("{message}, but this machine has no {family} address");
        LinkOutcome::broken(message, deletion_fix(*rtype))
    } else {
        LinkOutcome::broken(format!("{message} instead of {}", list(expected)), record_fix(facts))
    }
}

/// Says why the address behind the proxy is unknown.
fn judge_unread_record(facts: &VisitorFacts) -> LinkOutcome {
    let (ProviderAnswer::Denied(reason) | ProviderAnswer::Unreadable(reason)) = &facts.provider
    else {
        return LinkOutcome::not_tested(
            "the hostname points to Cloudflare's proxy, which hides your IP address",
        );
    };

    let message = format!("cannot read the address behind Cloudflare's proxy: {}", reason.cause);
    LinkOutcome::not_tested(message)
        .with_hint(reason.hint.clone().unwrap_or_default())
        .concerning(LinkRelevance::AllVisitors)
}

/// Says that the last known addresses of a record are not this machine's. They only count if updates
/// fail, because a service with another state directory may have updated the record since.
fn describe_outdated(facts: &VisitorFacts) -> Option<String> {
    let last = &facts.saved.addresses;
    let expected = facts.expected.addresses.as_ref().unwrap_or(&facts.saved.unpublished);

    let is_failing =
        facts.saved.failure.is_some() || matches!(facts.provider, ProviderAnswer::Denied(_));
    let is_known = !last.is_empty() && !expected.is_empty();
    let is_outdated = is_known && !expected.iter().any(|address| last.contains(address));
    (is_failing && is_outdated).then(|| {
        format!("{} should have {}, but last had {}", facts.key.name, list(expected), list(last))
    })
}

fn deletion_fix(rtype: RecordType) -> String {
    format!("delete the {rtype} record at your provider, unless it belongs to another machine")
}

/// How a record gets the current address.
fn record_fix(facts: &VisitorFacts) -> Hint {
    if let Some(app) = &facts.app {
        return app.hint();
    }

    match &facts.record {
        Some(record) if record.is_paused => {
            HintStep::set(record.step_hostname(), "paused", false).hint(&record.list())
        }
        Some(_) => match &facts.provider {
            ProviderAnswer::Denied(refusal) => {
                Hint::from("Dynflare cannot update it, because the credentials were rejected")
                    .and(refusal.hint.clone().unwrap_or_default())
            }
            _ => update_fix(),
        },
        None => {
            let advice = format!("Dynflare does not update this {} record", facts.key.rtype);
            let Some(other) = &facts.other_family else {
                return with_add_command(&advice, facts);
            };

            Hint::from(advice)
                .and(HintStep::set(other.step_hostname(), "type", "A+AAAA").hint(&other.list()))
                .and("if you do not need it, delete it at the provider")
        }
    }
}

fn update_fix() -> Hint {
    Hint::command("run `dynflare update --force`", HintAction::CheckNow)
        .with_advice("start an update check")
        .and("if that changes nothing, check the record at your provider")
}

/// Completes the advice about a name that is not configured.
fn with_add_command(advice: &str, facts: &VisitorFacts) -> Hint {
    add_hint(advice, facts.key.name.as_str(), facts.similar_name.as_deref())
}

fn judge_resolver(facts: &VisitorFacts) -> LinkOutcome {
    let answer = match &facts.resolved {
        None => return LinkOutcome::not_tested("this machine's DNS resolver has not answered"),
        Some(Ok(answer)) => answer,
        Some(Err(reason)) => {
            let fix = "check this machine's DNS resolver (/etc/resolv.conf); if other hostnames \
                       work, check the name servers and DNSSEC of your domain at its registrar";
            return LinkOutcome::broken(reason, fix);
        }
    };
    if let Some(address) = facts.home_address() {
        return LinkOutcome::ok(format!(
            "this machine's DNS resolver has its own entry for the home network: {address}"
        ));
    }

    let returned = format!("this machine's DNS resolver returns {}", list(&answer.addresses));
    let current = if !facts.published.is_empty() {
        facts.addresses()
    } else if let Some(expected) = &facts.expected.addresses
        && !expected.is_empty()
        && !facts.is_proxied()
    {
        expected.clone()
    } else {
        return LinkOutcome::not_tested(format!(
            "{returned}, but the current IP address is unknown"
        ));
    };

    // The proxy has other addresses in each region.
    let is_current =
        |address: &IpAddr| current.contains(address) || (is_proxy(*address) && facts.is_proxied());
    if answer.addresses.is_empty() == current.is_empty() && answer.addresses.iter().all(is_current)
    {
        return LinkOutcome::ok(returned);
    }

    // A resolver rounds the remaining time down.
    let time = format_rounded_duration(Duration::from_secs(answer.ttl.max(1).into()));
    let fix = if answer.addresses.is_empty() {
        format!(
            "wait {time}; if that does not help, exempt the hostname from your router's DNS rebind \
             protection"
        )
    } else {
        format!(
            "wait {time}; other resolvers can keep the old address for as long as the TTL of the \
             record"
        )
    };
    LinkOutcome::broken(format!("{returned}, cached for another {time}"), fix)
}

fn judge_proxy(target: &ReachTarget, facts: &VisitorFacts) -> LinkOutcome {
    let port = target.port_text();
    let is_web_port = HTTP_PORTS.contains(&target.port) || HTTPS_PORTS.contains(&target.port);

    if facts.addresses().is_empty() {
        LinkOutcome::not_tested("no IP address was found for the hostname")
    } else if !facts.is_proxied() {
        LinkOutcome::ok("the hostname does not use Cloudflare's proxy")
            .concerning(LinkRelevance::Unused)
    } else if target.protocol == PortProtocol::Tcp && is_web_port {
        let passes = format!("Cloudflare's proxy forwards {port}");
        match certificate_hint(target, facts) {
            None => LinkOutcome::ok(format!("{passes}, for web traffic only")),
            Some(hint) => LinkOutcome::not_tested(format!("{passes}, but may lack a certificate"))
                .with_hint(hint),
        }
    } else {
        LinkOutcome::broken(format!("Cloudflare's proxy does not forward {port}"), proxy_fix(facts))
    }
}

/// How a hostname leaves the proxy. `dynflare set` cannot change the record of an app.
fn proxy_fix(facts: &VisitorFacts) -> Hint {
    let name = &facts.key.name;
    let advice = Hint::from("turn the proxy off, which reveals your IP address");

    // One proxied record hides the whole hostname, and `dynflare set` only changes listed ones.
    let is_listed = |rtype| {
        facts.record.iter().chain(&facts.other_family).any(|record| record.key().rtype == rtype)
    };
    for rtype in [RecordType::A, RecordType::Aaaa].into_iter().filter(|rtype| !is_listed(*rtype)) {
        let records = facts.hidden_records(rtype).unwrap_or_default();
        if records.iter().any(|record| record.attributes.proxied == Some(true)) {
            return advice.and(format!(
                "do that at Cloudflare, also for the {rtype} record of {name}, which Dynflare \
                 does not update"
            ));
        }
    }

    match &facts.app {
        None => {
            let listed = facts.record.as_ref().or(facts.other_family.as_ref());
            let hostname =
                listed.map_or_else(|| name.as_str().into(), RecordSettings::step_hostname);
            advice.and(HintStep::set(hostname, "proxied", false).hint(&current_list()))
        }
        Some(AppCoverage::Running) => advice.and(
            "do that at Cloudflare, or give the app's container the labels `dynflare.name` and \
             `dynflare.proxied=false`",
        ),
        Some(app) => app.hint(),
    }
}

/// The hint for a hostname such as `app.home.example.org`. It is no error, because a paid
/// certificate can cover it.
fn certificate_hint(target: &ReachTarget, facts: &VisitorFacts) -> Option<String> {
    let zone = facts.proxied_zone.as_ref()?;
    let subdomain = target.name.relative_to(zone)?;
    if !HTTPS_PORTS.contains(&target.port) || !subdomain.contains('.') {
        return None;
    }

    Some(format!(
        "if browsers show a TLS error, use a hostname such as {}.{zone}, or buy a certificate at \
         Cloudflare; its free certificate only covers one level below {zone}",
        single_label(subdomain)
    ))
}

/// A wildcard must be a whole label, so an example takes its place.
fn single_label(subdomain: &str) -> String {
    subdomain.replace('*', "app").replace('.', "-")
}

fn list(addresses: &[IpAddr]) -> String {
    if addresses.is_empty() { "no address".to_owned() } else { join_and(addresses) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_web_ui_gets_a_button_instead_of_the_command_for_an_update() {
        let fix = update_fix();
        assert_eq!(fix.action(), Some(&HintAction::CheckNow));
        assert!(fix.starts_with("run `dynflare update --force`; if that changes nothing"), "{fix}");
        assert!(fix.advice().starts_with("start an update check; if that changes nothing"));
    }

    #[test]
    fn the_hostname_that_replaces_a_wildcard_is_valid() {
        assert_eq!(["*.lab", "nas.home"].map(single_label), ["app-lab", "nas-home"]);
    }
}
