//! Recognizes a provider by the name servers of a zone.

use super::registry::{self, ProviderInfo};

/// The beginning of a label in the names of servers, and the provider. Only those are listed whose ID is not such a label.
const LABELS: &[(&str, &str)] = &[
    ("afraid", "freedns"),
    ("awsdns-", "route53"),
    ("azure-dns", "azure"),
    ("dns-parking", "hostinger"),
    ("domaincontrol", "godaddy"),
    ("first-ns", "hetzner-cloud"),
    ("hetzner", "hetzner-cloud"),
    ("no-ip", "noip"),
    ("registrar-servers", "namecheap-dynamic"),
    ("rzone", "strato"),
    ("ui-dns", "ionos"),
    ("vercel-dns", "vercel"),
    ("your-server", "hetzner-cloud"),
];

/// The providers that most users have, for lists that cannot show all.
pub const COMMON: [&str; 8] =
    ["cloudflare", "desec", "duckdns", "hetzner-cloud", "ionos", "noip", "ovh", "porkbun"];

/// The provider that runs the name server with this name.
pub fn operator(server: &str) -> Option<&'static ProviderInfo> {
    let server = server.to_ascii_lowercase();
    // The first label only numbers the server, as in `ns1`.
    let labels: Vec<&str> = server.split('.').skip(1).collect();
    labels.into_iter().rev().find_map(|label| {
        let listed = LABELS.iter().find(|(start, _)| label.starts_with(start));
        registry::find(listed.map_or(label, |(_, id)| id))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_operator_of_a_name_server() {
        for (server, expected) in [
            ("ada.NS.Cloudflare.com.", Some("cloudflare")),
            ("ns1.desec.io", Some("desec")),
            ("ns-1536.awsdns-00.co.uk", Some("route53")),
            ("ns51.domaincontrol.com", Some("godaddy")),
            ("ns1.example.org", None),
        ] {
            assert_eq!(operator(server).map(|info| info.id), expected, "{server}");
        }
    }

    #[test]
    fn all_listed_providers_exist() {
        for id in LABELS.iter().map(|(_, id)| id).chain(&COMMON) {
            assert!(registry::find(id).is_some(), "{id}");
        }
    }
}
