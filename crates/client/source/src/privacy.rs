//! Determines which operators learn this machine's address when a source is asked. Users can limit
//! them to those that know it anyway.

use crate::table::SOURCES;
use crate::{Source, router};
use dynflare_core::address::Family;

/// The `operator` that marks a source as run by the user.
const OWN_OPERATOR: &str = "self";

/// The operator of Cloudflare's sources.
const CLOUDFLARE: &str = "cloudflare";

/// The kinds of source that only involve the user's own machines: this machine, its router, and the
/// user's servers and tunnels. Sorted.
///
/// A tunnel's operator knows the address of the machine that opened the tunnel. The user is
/// responsible for what a program does.
const OWN_KINDS: &[&str] = &[
    "command",
    "echo",
    "file",
    "interface",
    "nat-pmp",
    "pcp",
    "router",
    "static",
    "tunnel",
    "upnp",
];

impl Source {
    /// Whether only the user's own machines and these operators learn the address from a question.
    pub fn is_limited_to_operators(&self, operators: &[&str]) -> bool {
        self.is_own() || operators.contains(&self.operator.as_str())
    }

    /// Whether the user runs the source, or it asks no other machine.
    pub fn is_own(&self) -> bool {
        self.operator == OWN_OPERATOR || OWN_KINDS.contains(&self.kind())
    }

    /// Whether its operator is one of the built-in public services.
    pub fn is_built_in(&self) -> bool {
        !self.is_own() && SOURCES.iter().any(|row| row.operator == self.operator)
    }

    /// Whether the answer comes from the home router.
    pub fn is_router(&self) -> bool {
        self.operator == router::OPERATOR
    }

    /// The pool if only these operators may learn the address: their sources from the default pool,
    /// then the router, then this machine's interfaces.
    ///
    /// PCP opens a port on the router to learn the address. So it is only used if the operators
    /// have no sources, and not in every check while theirs fail.
    ///
    /// Cloudflare has several sources for each IP version. If none of them answers, an interface's
    /// address probably does not work either, such as an IPv6 address without a route.
    pub fn pool_for_operators(operators: &[&str]) -> Vec<Self> {
        let mut pool = Self::default_pool();
        pool.retain(|source| operators.contains(&source.operator.as_str()));

        let own_source = |spec| Self::parse_spec(spec).expect("invariant: a test checks this spec");
        if pool.iter().any(|source| source.supports_family(Family::V4)) {
            pool.extend(["nat-pmp", "upnp"].map(own_source));
        } else {
            pool.push(own_source("router"));
        }
        if !operators.contains(&CLOUDFLARE) {
            pool.push(own_source("interface"));
        }

        for source in &mut pool {
            source.is_for_privacy = true;
        }
        pool
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(spec: &str) -> Source {
        Source::parse_spec(spec).expect(spec)
    }

    #[test]
    fn only_sources_run_by_the_user_are_own() {
        assert!(OWN_KINDS.is_sorted());
        for spec in [
            "interface:eth0",
            "router",
            "pcp",
            "nat-pmp",
            "upnp",
            "static:192.0.2.1",
            "file:/run/address",
            "command:/bin/address",
            "tunnel:ngrok",
            "echo:https://ip.example.net/",
        ] {
            assert!(source(spec).is_own(), "{spec}");
        }
        assert!(source("url:https://ip.example.net/").with_operator(OWN_OPERATOR).is_own());
        for spec in [
            "url:https://ip.example.net/",
            "dns:tls://ns.example.net/who.example.net",
            "stun:192.0.2.3",
        ] {
            assert!(!source(spec).is_own(), "{spec}");
        }
        for row in SOURCES {
            assert!(!row.source().is_own(), "{}", row.id);
        }
    }

    #[test]
    fn the_private_pool_has_the_providers_sources_before_the_router() {
        let ids = |operators: &[&str]| {
            Source::pool_for_operators(operators)
                .into_iter()
                .map(|source| source.id)
                .collect::<Vec<_>>()
        };
        assert_eq!(ids(&[]), ["router", "interface"]);
        assert_eq!(ids(&["desec"]), ["desec", "nat-pmp", "upnp", "interface"]);
        let cloudflare = ["cloudflare", "cloudflare-client", "cloudflare-doh", "cloudflare-www"];
        assert_eq!(ids(&["cloudflare"]), [cloudflare.as_slice(), &["nat-pmp", "upnp"]].concat());
        assert!(
            Source::pool_for_operators(&["cloudflare"])
                .iter()
                .all(|one| one.is_limited_to_operators(&["cloudflare"]))
        );
    }
}
