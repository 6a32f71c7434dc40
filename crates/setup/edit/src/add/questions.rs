//! What a person decides after typing a hostname whose zone already has other hostnames. The
//! terminal and the web UI ask the same questions.

use crate::entries::list_names;
use crate::unlisted_names::UnlistedName;
use dynflare_core::name::DomainName;
use dynflare_net::text::idn::to_unicode;
use dynflare_report::words::join_and;
use std::collections::BTreeSet;

/// What the user must know to decide about the proxy.
pub const PROXY_EXPLANATION: &str = "Cloudflare's proxy hides your IP address. It works for \
                                     websites on the usual ports, but not for VPN, SSH, mail or \
                                     games.";

/// What the user must know to let future sites follow.
pub const FOLLOW_WARNING: &str = "That only suits a machine that stays at this connection.";

/// The questions.
#[derive(Clone, Default)]
pub struct AddQuestions {
    /// The other hostnames that Dynflare could update.
    pub offered: Vec<OfferedName>,
    /// `None` if the user must decide about them.
    pub offer_default: Option<OfferDefault>,
    /// Whether the offer has the answer "all, and future sites too".
    pub offers_following: bool,
    /// The new hostnames that may reveal a hidden address.
    pub proxies: Vec<ProxyQuestion>,
}

/// Which offered hostnames are added if the user just continues.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OfferDefault {
    /// They are all preselected.
    All,
    /// None of them is preselected.
    Nothing,
}

/// The answers. Names that no question contains are ignored.
#[derive(Clone, Default)]
pub struct AddAnswers {
    /// The offered hostnames to add.
    pub selected: BTreeSet<DomainName>,
    /// Whether `update_unlisted` is turned on.
    pub lets_future_sites_follow: bool,
    /// The new hostnames that may make the address public.
    pub without_proxy: BTreeSet<DomainName>,
    /// The selected hostnames whose zone has then refused a test, so that they cannot be added.
    pub unwritable: BTreeSet<DomainName>,
}

/// A hostname that the user has not typed.
#[derive(Clone)]
pub struct OfferedName {
    pub(super) unlisted: UnlistedName,
    /// Whether it is selected at first.
    pub is_preselected: bool,
}

/// A new hostname that only keeps the address hidden with Cloudflare's proxy.
#[derive(Clone)]
pub struct ProxyQuestion {
    pub(super) zone: DomainName,
    /// The hostname.
    pub name: DomainName,
    pub(super) reason: ProxyReason,
    /// Whether it gets no A record with the proxy, but does without.
    pub(super) decides_ipv4: bool,
}

/// Why a hostname is offered the proxy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProxyReason {
    /// The proxy hides the address that it gets.
    HiddenAddress,
    /// No direct record has that address, and the proxy may hide another server or an old address.
    OtherProxiedNames,
    /// The listing of its zone has failed.
    UnreadZone,
}

impl AddQuestions {
    /// Whether there is nothing to ask.
    pub fn is_empty(&self) -> bool {
        self.offered.is_empty() && self.proxies.is_empty()
    }

    /// The preselected hostnames, and the proxy for all new ones.
    pub fn preselected_answers(&self) -> AddAnswers {
        let preselected = self.offered.iter().filter(|offered| offered.is_preselected);
        let selected = preselected.map(|offered| offered.name().clone()).collect();
        AddAnswers { selected, ..AddAnswers::default() }
    }

    /// The text above the offered hostnames. It says which addresses they have.
    pub fn offer_introduction(&self) -> String {
        let names = || self.offered.iter().map(|offered| &offered.unlisted);
        let current = list_names(names().flat_map(|name| &name.current));
        let previous = list_names(names().flat_map(|name| &name.previous));

        if names().all(|name| name.previous.is_empty()) {
            return format!(
                "These hostnames also point to your IP address ({current}), and would break when it \
                 changes. Leave out any that another device updates, or that should not follow this \
                 machine."
            );
        }

        let start = if names().all(|name| name.current.is_empty()) {
            String::new()
        } else {
            format!("your IP address ({current}), or to ")
        };
        format!(
            "These hostnames point to {start}the address that you are replacing ({previous}). If \
             that is a server which you still run, leave out the hostnames that should stay there."
        )
    }
}

impl ProxyQuestion {
    /// Whether the proxy is on unless the user declines it. Otherwise, the user must choose,
    /// because the facts do not tell a website from a VPN.
    pub fn has_default(&self) -> bool {
        self.reason == ProxyReason::HiddenAddress
    }

    /// Why a question without a default is asked, and what else depends on the answer.
    pub fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::from_iter(self.doubt());
        remarks.extend(self.certificate_warning());
        if self.decides_ipv4 {
            let name = &self.name;
            remarks.push(format!("{name} only gets your IPv4 address if it bypasses the proxy."));
        }
        remarks
    }

    fn doubt(&self) -> Option<String> {
        let Self { name, zone, .. } = self;
        match self.reason {
            ProxyReason::HiddenAddress => None,
            ProxyReason::OtherProxiedNames => Some(format!(
                "You use the proxy for other hostnames, and {name} may be the first to show your \
                 IP address."
            )),
            ProxyReason::UnreadZone => Some(format!(
                "The hostnames of {zone} could not be listed, so Dynflare cannot tell whether the \
                 proxy hides your IP address so far."
            )),
        }
    }

    /// A warning if browsers would get a TLS error through the proxy.
    fn certificate_warning(&self) -> Option<String> {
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
