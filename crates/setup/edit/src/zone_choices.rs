//! What the user decides after typing a hostname whose zone already has other hostnames. The
//! terminal and the web UI ask the same questions.

use crate::unlisted_names::UnlistedName;
use dynflare_core::name::DomainName;
use dynflare_net::idn::to_unicode;
use dynflare_report::words::join_and;

/// What the user must know to decide about the proxy.
pub const PROXY_EXPLANATION: &str = "Cloudflare's proxy hides your IP address. It works for \
                                     websites, but not for VPN, SSH, mail or games.";

/// Who adds hostnames.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum AddAudience {
    /// Gets exactly the hostnames that it has named. What else the zone has only leads to warnings.
    #[default]
    Script,
    /// Gets entries that fit the existing records, and answers the [`ZoneChoices`].
    Person,
}

/// The open questions. Each item starts with its default, which the user's answer replaces.
#[derive(Clone, Default)]
pub struct ZoneChoices {
    /// The other hostnames that Dynflare could update.
    pub offered: Vec<OfferedName>,
    /// The new hostnames that would reveal a hidden address.
    pub proxies: Vec<ProxyChoice>,
}

/// A hostname of the zone that the user has not typed.
#[derive(Clone)]
pub struct OfferedName {
    pub(crate) unlisted: UnlistedName,
    /// Whether it is added.
    pub is_selected: bool,
}

/// A new hostname that only keeps the address hidden with Cloudflare's proxy.
#[derive(Clone)]
pub struct ProxyChoice {
    pub(crate) account: String,
    pub(crate) zone: DomainName,
    /// The hostname.
    pub name: DomainName,
    /// Whether it gets `proxied=true`.
    pub uses_proxy: bool,
}

impl ZoneChoices {
    /// Whether there is nothing to ask.
    pub fn is_empty(&self) -> bool {
        self.offered.is_empty() && self.proxies.is_empty()
    }

    /// The text above the offered hostnames.
    pub fn offer_introduction(&self) -> &'static str {
        if self.offered.iter().all(|offered| offered.unlisted.previous.is_empty()) {
            "These hostnames also have your IP address. Leave out any that another device updates."
        } else {
            "These hostnames have your IP address, or the one that you are replacing. Leave out \
             any that belong to another device."
        }
    }
}

impl ProxyChoice {
    /// A warning if browsers would get a TLS error through the proxy.
    pub fn certificate_warning(&self) -> Option<String> {
        let Self { name, zone, .. } = self;
        if !name.relative_to(zone)?.contains('.') {
            return None;
        }

        Some(format!(
            "With the proxy, HTTPS for {name} needs a paid certificate, because the free one only \
             covers one level below {zone}."
        ))
    }
}

impl OfferedName {
    /// The hostname.
    pub fn name(&self) -> &DomainName {
        &self.unlisted.name
    }

    /// The hostname with what the user must know about it, such as `cloud.example.org (proxied)`.
    pub fn label(&self) -> String {
        let mut remarks = Vec::new();
        if self.unlisted.is_proxied {
            remarks.push("proxied".to_owned());
        }
        if !self.unlisted.previous.is_empty() {
            remarks.push(format!("now points to {}", join_and(&self.unlisted.previous)));
        }

        let mut label = to_unicode(self.name().as_str()).into_owned();
        if !remarks.is_empty() {
            label.extend([" (", &remarks.join(", "), ")"]);
        }
        label
    }
}
