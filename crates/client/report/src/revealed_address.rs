//! The messages about a new record without Cloudflare's proxy, in a zone that uses it. The proxy
//! would cut off everything but websites, so each hint names both choices.

pub use crate::option_place::OptionPlace;
use crate::option_place::direct_step;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ProxyProtection, RevealedAddress};
use dynflare_core::saved_state::RecordListKind;
use dynflare_engine::event::{AppFinding, RecordEvent};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::step::HintStep;

/// Why a hostname that has moved to Cloudflare Tunnel needs no update.
const TUNNEL_NEEDS_NO_ADDRESS: &str =
    "the hostname uses Cloudflare Tunnel, which needs no IP address";

/// The error about a record that is not created, because it would reveal a hidden address or leave
/// a proxied wildcard.
pub fn explain_refusal(revealed: &RevealedAddress, place: OptionPlace) -> Explanation {
    Explanation::new(refusal_cause(revealed), choices(revealed, place, &place.proxy_step(false)))
}

/// The warning about an app that returns without the proxy of its wildcard.
pub(crate) fn explain_lost_proxy(event: &RecordEvent) -> Option<Explanation> {
    let AppFinding::LostProxy(wildcard) = event.provider.app_finding()? else { return None };
    // A record that is created again gets the proxy that it had.
    if event.is_proxied() == Some(true) {
        return None;
    }

    let cause = format!(
        "unlike {wildcard}, this hostname does not use Cloudflare's proxy, so its IP address \
         becomes public"
    );
    Some(Explanation::new(
        cause,
        proxy_or_direct(OptionPlace::App, &OptionPlace::App.proxy_step(false)),
    ))
}

pub(crate) fn refusal_cause(revealed: &RevealedAddress) -> String {
    let proxied_name = &revealed.proxied_name;
    match revealed.protection {
        ProxyProtection::Address => format!(
            "{proxied_name} uses Cloudflare's proxy, and a record without the proxy would make \
             your IP address public"
        ),
        ProxyProtection::Remembered => format!(
            "you have hidden your IP address behind Cloudflare's proxy before, as for \
             {proxied_name}, and a record without the proxy would make it public"
        ),
        ProxyProtection::Wildcard | ProxyProtection::Tunnel => format!(
            "visitors reach this hostname through Cloudflare's proxy for {proxied_name}, and a \
             record without the proxy would send them straight to your IP address"
        ),
    }
}

/// The hint for a configured record, which can also be removed.
pub(crate) fn refusal_hint(revealed: &RevealedAddress, event: &RecordEvent) -> String {
    let place = OptionPlace::of(event);
    let direct = direct_step(event);

    if let (ProxyProtection::Tunnel, OptionPlace::Entry) = (revealed.protection, place) {
        let removal = stop_updating_tunnel(&event.key.name, &event.list());
        return format!("{removal}; {}", direct_on_purpose(&direct));
    }
    choices(revealed, place, &direct)
}

pub(crate) fn stop_updating_tunnel(name: &DomainName, list: &RecordListKind) -> String {
    let step = HintStep::Remove(name.to_string()).words(list);
    format!("{TUNNEL_NEEDS_NO_ADDRESS}; to stop updating it, {step}")
}

/// `direct` is the step that lets the hostname bypass the proxy.
fn choices(revealed: &RevealedAddress, place: OptionPlace, direct: &str) -> String {
    if revealed.has_local_address {
        return format!(
            "the proxy does not work with this hostname's LAN address; to keep the public address \
             hidden, only publish the LAN address, usually with the type A; to publish both, \
             {direct}"
        );
    }

    match (revealed.protection, place) {
        (_, OptionPlace::Dashboard) => {
            let step = "create the record at Cloudflare, with or without the proxy";
            format!("{step}, and let the router send its address again")
        }
        // `proxied=true` would take the site out of the tunnel, too.
        (ProxyProtection::Tunnel, OptionPlace::Entry) => {
            format!("{TUNNEL_NEEDS_NO_ADDRESS}; {}", direct_on_purpose(direct))
        }
        _ => proxy_or_direct(place, direct),
    }
}

fn proxy_or_direct(place: OptionPlace, direct: &str) -> String {
    format!(
        "if the hostname is a website, {}; {}",
        place.proxy_step(true),
        direct_on_purpose(direct)
    )
}

/// The way out for a hostname that is no website.
fn direct_on_purpose(step: &str) -> String {
    format!("if it is direct on purpose, such as for a VPN, SSH or games, {step}")
}
