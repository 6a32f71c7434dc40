//! Judges the links that lead from the address to the service: the connection, the listener, and
//! the port as it is seen from outside and from inside.
//!
//! A connection from outside proves that the earlier links work, even if this machine cannot see
//! how.

use crate::reach::ReachTarget;
use crate::reach::facts::{PortFacts, VisitorFacts};
use crate::reach::link::{LinkOutcome, LinkRelevance};
use dynflare_core::address::Family;
use dynflare_messages::container;
use dynflare_messages::hint::Hint;
use dynflare_messages::shell::quote;
use dynflare_messages::step::{HintStep, current_list};
use dynflare_net::connection::port_probe::{PortProtocol, PortState};
use dynflare_report::nat::Reachability;

/// Where the router and the devices at home find a container that has its own network.
const DOCKER_HOST: &str = "the Docker host's IP address";

pub(super) fn judge(
    target: &ReachTarget,
    facts: &VisitorFacts,
    port: &PortFacts,
) -> [LinkOutcome; 4] {
    [
        judge_connection(target, facts, port),
        judge_listener(target, port),
        judge_outside(target, facts, port),
        judge_inside(target, facts, port),
    ]
}

fn judge_connection(target: &ReachTarget, facts: &VisitorFacts, port: &PortFacts) -> LinkOutcome {
    let address = port.address;
    if port.is_private {
        return LinkOutcome::not_tested(format!(
            "{address} is only for your own network or VPN, as configured"
        ));
    }

    match port.nat.as_ref().map(|nat| (nat, nat.reachability)) {
        Some((nat, Reachability::Public | Reachability::BehindNat)) => {
            LinkOutcome::ok(nat.description())
        }
        _ if port.outside == Ok(true) => {
            LinkOutcome::ok(format!("connections from outside arrive at {address}"))
        }
        // Two routers that both forward the port and 1:1 NAT look like carrier-grade NAT. But the
        // answer can also come from a proxy, or from a router that only forwards it at home.
        Some((nat, _)) if nat.is_obstructed() && port.answers_at_address => {
            LinkOutcome::not_tested(format!(
                "the port answers at {address} from your network, although the router does not \
                 have this address"
            ))
        }
        // A UDP app can be silent although both routers forward its port.
        Some((nat, Reachability::DoubleNat | Reachability::NoPublicAddress))
            if target.protocol == PortProtocol::Udp =>
        {
            LinkOutcome::not_tested(nat.description()).with_hint(nat.advice().unwrap_or_default())
        }
        Some((nat, _)) if nat.is_obstructed() => {
            let advice = nat.advice_for(facts.record.as_ref()).unwrap_or_default();
            LinkOutcome::broken(nat.description(), advice)
        }
        Some((_, Reachability::Translated)) => {
            LinkOutcome::not_tested("the router does not report its public IP address")
                .with_hint(shared_address_test(port))
        }
        _ => LinkOutcome::not_tested(format!(
            "it is unknown how this machine is connected to {address}"
        )),
    }
}

/// How the user can tell what the router does not report.
fn shared_address_test(port: &PortFacts) -> String {
    format!(
        "if your router does not show {} as its WAN address, you are behind carrier-grade NAT \
         (CGNAT) or a second router",
        port.address
    )
}

fn judge_listener(target: &ReachTarget, port: &PortFacts) -> LinkOutcome {
    let device = port.device;
    let forwarding = if port.is_forwarded { ", where the router forwards the port" } else { "" };
    let place = format!("{device}{forwarding}");

    match port.device_state {
        PortState::Open => LinkOutcome::ok(format!("an app answers at {place}")),
        _ if port.outside == Ok(true) => {
            LinkOutcome::ok("another device, another port or the router itself answers visitors")
        }
        PortState::Silent => LinkOutcome::not_tested(format!(
            "{device} is not closed, but sends no reply, which is normal for many UDP apps"
        )),
        PortState::Unknown => {
            LinkOutcome::not_tested(format!("this machine cannot connect to {place}"))
        }
        PortState::Closed => judge_missing_listener(target, port, &place),
    }
}

/// Explains why the port is closed at `place`, where the service should listen.
fn judge_missing_listener(target: &ReachTarget, port: &PortFacts, place: &str) -> LinkOutcome {
    let missing = format!("no app answers at {place}");

    let may_be_other_device =
        port.elsewhere.is_none() && !port.is_forwarded && port.outside.is_err();
    if may_be_other_device && port.inside_state == PortState::Open {
        let message =
            format!("{missing}, but another device or the router answers at {}", port.inside);
        return LinkOutcome::not_tested(message);
    }

    if port.interface.is_none() {
        let alternative =
            if port.is_forwarded { ", or correct the forwarding in the router" } else { "" };
        let fix =
            format!("start your app on that device and allow it in its firewall{alternative}");
        return LinkOutcome::broken(missing, fix);
    }

    let Some(other) = port.elsewhere else {
        if port.has_own_network()
            && let Some(hint) = container::host_network_hint()
        {
            let message = "this container seems to have its own network, so it cannot see the app";
            return LinkOutcome::not_tested(message).with_hint(hint);
        }

        let start = Hint::from(format!("start your app on {}", target.port_text()));
        if container::current().is_some() {
            return LinkOutcome::broken(missing, start);
        }

        let protocol = if target.protocol == PortProtocol::Udp { "/udp" } else { "" };
        let service = quote(&format!("{}:{}{protocol}", target.name, target.port));
        let elsewhere =
            format!("if it runs on another device, run `dynflare doctor {service}` there");
        return LinkOutcome::broken(missing, start.and(elsewhere));
    };

    let all_addresses = if port.device.is_ipv4() { "0.0.0.0" } else { "[::]" };
    let fix = format!("configure your app to listen on {all_addresses}:{}", port.device.port());
    if other.is_loopback() {
        LinkOutcome::broken(format!("{missing}; your app listens only on loopback ({other})"), fix)
    } else if other.is_ipv4() == port.device.is_ipv4() {
        LinkOutcome::broken(format!("{missing}; your app listens at {other}"), fix)
    } else {
        LinkOutcome::broken(
            format!("{missing}; your app listens only for {}", Family::of(other)),
            format!("{fix} too, or only publish the {} address", Family::of(other)),
        )
    }
}

fn judge_outside(target: &ReachTarget, facts: &VisitorFacts, port: &PortFacts) -> LinkOutcome {
    let address = port.address;
    let port_text = target.port_text();

    match &port.outside {
        Ok(true) => LinkOutcome::ok(format!(
            "your Dynflare server has connected to {port_text} of {address}"
        )),
        Ok(false) => {
            let exception = if facts.is_proxied() {
                "; no action needed if your firewall only admits Cloudflare".to_owned()
            } else if port
                .nat
                .as_ref()
                .is_some_and(|nat| nat.reachability == Reachability::Translated)
            {
                format!("; {}", shared_address_test(port))
            } else {
                String::new()
            };
            LinkOutcome::broken(
                format!("your Dynflare server cannot connect to {port_text} of {address}"),
                format!("{}{exception}", opening_fix(target, port)),
            )
        }
        Err(reason) if port.is_private => LinkOutcome::not_tested(reason),
        Err(reason) => LinkOutcome::not_tested(reason).with_hint(format!(
            "to test it from outside, turn off Wi-Fi on your phone, and connect to {}:{} over \
             mobile data",
            target.name, target.port
        )),
    }
}

/// The address to which the router must forward the port.
fn forwarding_target(port: &PortFacts) -> String {
    if port.has_own_network() { DOCKER_HOST.to_owned() } else { port.device.ip().to_string() }
}

/// The address with the port at which devices at home reach the app.
fn address_at_home(port: &PortFacts) -> String {
    if port.has_own_network() { DOCKER_HOST.to_owned() } else { port.device.to_string() }
}

/// How to open the port for visitors.
fn opening_fix(target: &ReachTarget, port: &PortFacts) -> String {
    let device = forwarding_target(port);
    let port_text = target.port_text();

    if let Some(nat) = port.obstruction() {
        let machine = if port.has_own_network() { "the Docker host" } else { &device };
        format!(
            "allow {port_text} in the firewall of {machine}; if that is already done, {}",
            nat.advice().unwrap_or_default()
        )
    } else if port.is_forwarded {
        format!("the router forwards the port, so allow it in the firewall of {device}")
    } else if port.device.ip() != port.address {
        format!(
            "in the router, forward {port_text} to {device}; if that is already done, allow it in \
             this machine's firewall"
        )
    } else if port.device.is_ipv6() {
        format!(
            "in the router's IPv6 firewall, allow {port_text} to {device}; if that is already \
             done, allow it in that device's own firewall"
        )
    } else {
        format!("allow {port_text} in this machine's firewall")
    }
}

fn judge_inside(target: &ReachTarget, facts: &VisitorFacts, port: &PortFacts) -> LinkOutcome {
    let address = port.inside;
    let subject = format!("{} of {address}", target.port_text());
    let has_own_entry = facts.home_address().is_some();
    if facts.is_proxied() && !has_own_entry {
        return LinkOutcome::not_tested("devices at home use Cloudflare's proxy, too");
    }
    let closed = format!("{subject} does not answer from your network");

    match port.inside_state {
        PortState::Open => LinkOutcome::ok(format!("{subject} answers from your network")),
        PortState::Silent => {
            LinkOutcome::not_tested("the port sends no reply, which is normal for many UDP apps")
        }
        PortState::Unknown => {
            LinkOutcome::not_tested(format!("this machine cannot connect to {address}"))
        }
        PortState::Closed if has_own_entry => LinkOutcome::broken(
            closed,
            format!("correct the entry for {} in your local DNS server", target.name),
        ),
        PortState::Closed if port.outside == Ok(true) => LinkOutcome::broken(
            format!(
                "{closed}: the router only forwards connections from the Internet (no NAT loopback)"
            ),
            with_home_alternative("turn on NAT loopback in the router, or", target, port),
        ),
        PortState::Closed if port.obstruction().is_some() => {
            LinkOutcome::broken(closed, opening_fix(target, port))
        }
        PortState::Closed if may_lack_forwarding(port) => missing_forwarding(target, port),
        PortState::Closed => {
            let advice = format!(
                "turn off Wi-Fi on your phone, and try it over mobile data. If that fails, {}. If \
                 it works, your router lacks NAT loopback, so",
                opening_fix(target, port)
            );
            LinkOutcome::broken(closed, with_home_alternative(&advice, target, port))
        }
    }
}

/// Ends a sentence with the way in which devices at home can connect without NAT loopback.
fn with_home_alternative(start: &str, target: &ReachTarget, port: &PortFacts) -> Hint {
    let Some(interface) = port.interface.as_ref().filter(|_| !port.has_own_network()) else {
        return format!("{start} connect to {} at home", address_at_home(port)).into();
    };

    let name = format!(
        "lan.{}?source=interface:{interface}",
        target.name.as_str().trim_start_matches("*.")
    );
    Hint::from(format!("{start} use a second hostname at home"))
        .and(HintStep::Add(vec![name]).hint(&current_list()))
}

/// Whether the program answers behind a router, and nothing shows that the router forwards the
/// port.
fn may_lack_forwarding(port: &PortFacts) -> bool {
    port.device_state == PortState::Open
        && port.device.ip() != port.address
        && !port.is_forwarded
        && !port.is_private
}

fn missing_forwarding(target: &ReachTarget, port: &PortFacts) -> LinkOutcome {
    let message = format!(
        "your router does not forward {} to {}, or has no NAT loopback",
        target.port_text(),
        forwarding_target(port)
    );
    let test = format!("test {}:{} on your phone over mobile data", target.name, target.port);
    let fix = Hint::from(test)
        .and("if that fails, add this port forwarding in the router")
        .and(format!("if it works, visitors can connect; use {} at home", address_at_home(port)))
        .with_detail(
            "if the phone still cannot connect, allow the port in this machine's firewall",
        );

    // Unless the router has confirmed its public address, a forwarding may be useless.
    let has_public_address =
        port.nat.as_ref().is_some_and(|nat| nat.reachability == Reachability::BehindNat);
    let fix = if has_public_address { fix } else { fix.and(shared_address_test(port)) };
    LinkOutcome::broken(message, fix).concerning(LinkRelevance::AllVisitors)
}
