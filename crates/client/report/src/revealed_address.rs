//! The messages about a new record without Cloudflare's proxy, in a zone that uses it. The proxy
//! would cut off everything but websites, so each hint names both choices.

pub use crate::option_place::OptionPlace;
use crate::option_place::option_step_for_app;
use dynflare_core::record::zone::RevealedAddress;
use dynflare_messages::explanation::Explanation;

/// The error about a record that is not created, because it would reveal a hidden address.
pub fn explain_refusal(revealed: &RevealedAddress, place: OptionPlace) -> Explanation {
    Explanation::new(refusal_cause(revealed), choices(revealed, place))
}

/// The warning about a record that is created anyway, as by `dynflare serve`.
pub fn explain_revealed(revealed: &RevealedAddress, place: OptionPlace) -> Explanation {
    let cause = format!(
        "unlike {}, this hostname does not use Cloudflare's proxy, so its IP address becomes \
         public",
        revealed.proxied_name
    );
    Explanation::new(cause, choices(revealed, place))
}

pub(crate) fn refusal_cause(revealed: &RevealedAddress) -> String {
    if revealed.is_remembered {
        return format!(
            "you have hidden your IP address behind Cloudflare's proxy before, as for {}, and a \
             record without the proxy would make it public",
            revealed.proxied_name
        );
    }
    format!(
        "{} uses Cloudflare's proxy, and a record without the proxy would make your IP address \
         public",
        revealed.proxied_name
    )
}

pub(crate) fn choices(revealed: &RevealedAddress, place: OptionPlace) -> String {
    let (turn_on, leave_off) = match place {
        OptionPlace::Entry => (
            "give it the option `proxied=true`".to_owned(),
            "give it `proxied=false`, as in `HOSTNAME?proxied=false`",
        ),
        OptionPlace::App => (option_step_for_app("proxied"), "use `proxied=false` instead"),
        OptionPlace::Dashboard => {
            ("turn on the proxy for this record at Cloudflare".to_owned(), "leave the proxy off")
        }
    };
    if !revealed.has_local_address {
        return format!(
            "if the hostname is a website, {turn_on}; if it is direct on purpose, such as for a \
             VPN, SSH or games, {leave_off}"
        );
    }

    let mut hint = "the proxy does not work with this hostname's LAN address; to keep the public \
                    address hidden, only publish the LAN address, usually with the type A"
        .to_owned();
    if !matches!(place, OptionPlace::Dashboard) {
        hint.push_str("; to publish both, use `proxied=false`");
    }
    hint
}
