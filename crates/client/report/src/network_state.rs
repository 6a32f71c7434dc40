//! What the IP lookup services show about this machine's network. This tells a fault of the network
//! from one of a provider, without a further request.

use crate::detection::{DetectionReport, LocalRoute, SourceOutcome, SourceReport};
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_messages::container;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::Hint;
use dynflare_messages::step::HintStep;
use dynflare_net::connection::local_address::{for_both_families, is_in_local_network};
use dynflare_net::resource::Resource;
use dynflare_net::system::resolv_conf::search_domain_hint;
use dynflare_net::{OWN_NAME_SERVERS, is_unanswered_lookup, name_server_list};
use std::net::IpAddr;

/// With fewer silent services, the fault may as well be theirs.
const MIN_SILENT_SERVICES: usize = 3;

const CHECK_CONNECTION: &str = "check the router and the Internet connection";

/// The state of the network during a detection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NetworkState {
    /// Sockets cannot be bound to the uplink.
    BindingFailed,
    /// This machine has no route to any service.
    NoRoute,
    /// Names can be resolved, but no service answers. A router may report them as unreachable.
    Offline,
    /// No name of a service can be resolved, and none is reached without one. A firewall may block
    /// those, so the resolver can be the only fault.
    Unresolved,
    /// Only the services that need no name answer.
    NoNameServer,
    /// A service on the Internet was reached by its name.
    Works,
    /// The answers prove none of these.
    Unknown,
}

impl NetworkState {
    pub(crate) fn of(report: &DetectionReport) -> Self {
        if report.named_source.is_some() {
            return Self::Unknown;
        }
        if matches!(report.local_route, Some(LocalRoute::BindingFailed(_))) {
            return Self::BindingFailed;
        }
        if report.has_no_local_route() {
            return Self::NoRoute;
        }

        let mut has_answer = false;
        let mut unresolved = 0;
        let mut unreachable = 0;
        for SourceReport { source, outcome, .. } in report.source_outcomes() {
            let server = report.answer_details(source).and_then(|details| details.server);
            let is_on_internet = server.is_some_and(|server| !is_in_local_network(server));

            match outcome {
                _ if !source.is_remote() => {}
                SourceOutcome::Answered(_) if is_on_internet && has_name(&source.resources()) => {
                    return Self::Works;
                }
                SourceOutcome::Failed(fault) if is_unanswered_lookup(fault) => unresolved += 1,
                SourceOutcome::Failed(fault) if is_unanswered(fault) => unreachable += 1,
                SourceOutcome::Answered(_) | SourceOutcome::Failed(_) => has_answer = true,
                SourceOutcome::NotNeeded => {}
            }
        }

        match has_answer {
            true if unresolved >= MIN_SILENT_SERVICES => Self::NoNameServer,
            false if unresolved >= MIN_SILENT_SERVICES => Self::Unresolved,
            false if unreachable + unresolved >= MIN_SILENT_SERVICES => Self::Offline,
            _ => Self::Unknown,
        }
    }

    /// What is wrong with the network of this detection, and what the user can do. `None` unless it
    /// is at fault.
    pub(crate) fn explain(self, report: &DetectionReport) -> Option<Explanation> {
        let family = report.family();
        let subject = subject(report);
        let (cause, hint) = match self {
            Self::BindingFailed => return explain_binding_failure(report),
            Self::NoRoute => {
                (no_connection(report), missing_family_hint(family))
            }
            Self::Offline => {
                let hint = Hint::from(CHECK_CONNECTION)
                    .and(search_domain_hint().unwrap_or_default())
                    .and(privacy_hint(report).unwrap_or_default())
                    .with_detail(
                        "if a firewall or DNS filter blocks the IP lookup services, allow those \
                         that `dynflare check -v` lists",
                    );
                (format!("{subject} cannot reach the Internet over {family}"), hint)
            }
            Self::Unresolved => {
                // An uplink has no DNS server of its own.
                let article = if report.uplink.is_some() { "the" } else { "its" };
                let cause = format!(
                    "{subject} cannot reach the Internet, or {article} DNS server does not work"
                );
                let detail =
                    format!("if both work, check {OWN_NAME_SERVERS}{}", name_server_list());
                (cause, Hint::from(CHECK_CONNECTION).with_detail(detail))
            }
            Self::NoNameServer => (
                format!(
                    "the DNS server that {} uses does not work{}",
                    container::machine(),
                    name_server_list()
                ),
                "restart the DNS server (often your router), or use another one in /etc/resolv.conf"
                    .into(),
            ),
            Self::Works | Self::Unknown => return None,
        };
        Some(Explanation::new(cause, hint))
    }
}

/// How to get more sources if `privacy` has limited them. Adding some to `pool` would be an error.
pub fn privacy_hint(report: &DetectionReport) -> Option<String> {
    if !report.sources.iter().any(|source| source.is_for_privacy) {
        return None;
    }

    let step = HintStep::Setting("privacy", "open".to_owned()).current_words();
    Some(format!("to ask public IP lookup services, which then learn your IP address, {step}"))
}

/// Says that the Internet connection is down. `None` unless the detection shows that.
pub fn explain_dead_line(report: &DetectionReport) -> Option<Explanation> {
    let state = NetworkState::of(report);
    if state != NetworkState::Offline {
        return None;
    }
    state.explain(report)
}

/// Says in one sentence that neither IP version of an uplink works.
pub(crate) fn explain_full_outage(line: &DetectionReport, other: &DetectionReport) -> Explanation {
    let subject = subject(line);
    let states = [line, other].map(|report| (NetworkState::of(report), report));

    for (state, report) in states {
        match (state, state.explain(report)) {
            (NetworkState::Offline, Some(explanation)) => {
                let cause = format!("{subject} cannot reach the Internet");
                return Explanation { cause, ..explanation };
            }
            (NetworkState::NoRoute, _) | (_, None) => {}
            (_, Some(explanation)) => return explanation,
        }
    }

    let cause = if line.has_no_local_route() && other.has_no_local_route() {
        format!("{subject} has no Internet connection")
    } else {
        format!("{subject} gets no public IP address from its sources, over IPv4 or IPv6")
    };
    Explanation::new(cause, CHECK_CONNECTION)
}

/// Whether a service on the Internet has answered with an HTTP error.
pub(crate) fn has_error_reply(report: &DetectionReport) -> bool {
    report.source_outcomes().into_iter().any(|SourceReport { source, outcome, .. }| {
        source.is_remote()
            && matches!(outcome, SourceOutcome::Failed(fault) if fault.status.is_some())
    })
}

/// Says that a detection has found no route to the Internet.
pub(crate) fn no_connection(report: &DetectionReport) -> String {
    format!("{} has no {} connection", subject(report), report.family())
}

/// Whose connection a detection has used. Other uplinks may work, so it is not the machine's then.
fn subject(report: &DetectionReport) -> String {
    match &report.uplink {
        Some(uplink) => format!("the uplink `{uplink}` ({})", report.binding),
        None => container::machine().to_owned(),
    }
}

fn explain_binding_failure(report: &DetectionReport) -> Option<Explanation> {
    let uplink = report.uplink.as_ref()?;
    let Some(LocalRoute::BindingFailed(fault)) = &report.local_route else { return None };

    let hint = match &fault.hint {
        Some(hint) => hint.clone(),
        None => format!("start this connection, or correct `[uplink.{uplink}]`"),
    };
    Some(Explanation::new(format!("the uplink `{uplink}` is not available: {}", fault.what), hint))
}

/// What to do if a record needs a family that this machine lacks.
pub fn missing_family_hint(family: Family) -> Hint {
    let other_way = format!("or do not use {family} for this hostname");
    if let Some(hint) = host_network_hint(family) {
        return Hint::from(hint).with_detail(other_way);
    }

    let hint = Hint::from(format!("check the {family} connection of this machine, {other_way}"));
    match container::family_hint(family) {
        Some(step) => hint.with_detail(format!("if the container has its own network, {step}")),
        None => hint,
    }
}

/// The advice to use the host's network, if a container seems to lack a family because it has a
/// network of its own. Only the outgoing address shows that: the host has `docker0`, too.
pub fn host_network_hint(family: Family) -> Option<&'static str> {
    let hint = container::family_hint(family)?;
    let [ipv4, _] = for_both_families();
    container::is_engine_address(ipv4?).then_some(hint)
}

/// Whether a server has sent no reply at all.
pub fn is_unanswered(fault: &Fault) -> bool {
    fault.class == FaultClass::Unavailable && fault.status.is_none() && fault.said.is_none()
}

/// Whether all servers of a source are given by a name that must be resolved.
fn has_name(resources: &[Resource]) -> bool {
    let is_address = |host: &str| host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
    resources.iter().all(|resource| matches!(resource, Resource::Host(host) if !is_address(host)))
}
