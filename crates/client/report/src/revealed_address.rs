//! The messages about a new record without Cloudflare's proxy, in a zone that uses it. The proxy
//! would cut off everything but websites, so each hint names both choices.

pub use crate::option_place::OptionPlace;
use crate::option_place::option_step_for_app;
use crate::words::TUNNEL_NEEDS_NO_ADDRESS;
use dynflare_core::record::zone::{ProxyProtection, RevealedAddress};
use dynflare_engine::event::{AppFinding, RecordEvent};
use dynflare_messages::explanation::Explanation;

/// The error about a record that is not created, because it would reveal a hidden address or leave
/// a proxied wildcard.
pub fn explain_refusal(revealed: &RevealedAddress, place: OptionPlace) -> Explanation {
    Explanation::new(refusal_cause(revealed), choices(revealed, place))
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
    Some(Explanation::new(cause, proxy_or_direct(OptionPlace::App)))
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

pub(crate) fn choices(revealed: &RevealedAddress, place: OptionPlace) -> String {
    if revealed.has_local_address {
        return lan_choices(place);
    }

    match (revealed.protection, place) {
        // `proxied=true` would take the site out of the tunnel, too.
        (ProxyProtection::Tunnel, OptionPlace::Entry) => {
            format!("{TUNNEL_NEEDS_NO_ADDRESS}; {DIRECT_ON_PURPOSE}")
        }
        _ => proxy_or_direct(place),
    }
}

/// The way out for a listed hostname that is no website.
pub(crate) const DIRECT_ON_PURPOSE: &str = "if it is direct on purpose, such as for a VPN, SSH or \
                                            games, give it `proxied=false`, as in \
                                            `HOSTNAME?proxied=false`";

fn proxy_or_direct(place: OptionPlace) -> String {
    match place {
        OptionPlace::Entry => format!(
            "if the hostname is a website, give it the option `proxied=true`; {DIRECT_ON_PURPOSE}"
        ),
        OptionPlace::App => format!(
            "if the hostname is a website, {}; if it is direct on purpose, such as for a VPN, SSH \
             or games, use `proxied=false` instead",
            option_step_for_app("proxied")
        ),
        OptionPlace::Dashboard => {
            "create the record at Cloudflare, with or without the proxy, and \
                                   let the router send its address again"
                .to_owned()
        }
    }
}

fn lan_choices(place: OptionPlace) -> String {
    let both = match place {
        OptionPlace::Entry | OptionPlace::App => "use `proxied=false`",
        OptionPlace::Dashboard => "create the record at Cloudflare",
    };
    format!(
        "the proxy does not work with this hostname's LAN address; to keep the public address \
         hidden, only publish the LAN address, usually with the type A; to publish both, {both}"
    )
}
