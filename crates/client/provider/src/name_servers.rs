//! Recognizes a provider by the name servers of a zone, and chooses its adapter for a name.

use crate::registry::{self, ProviderInfo};
use dynflare_core::name::DomainName;

/// The beginning of a label in the names of servers, and the provider. Only those are listed whose
/// ID is not such a label.
const LABELS: &[(&str, &str)] = &[
    ("afraid", "freedns"),
    ("awsdns-", "route53"),
    ("azure-dns", "azure"),
    ("dns-parking", "hostinger"),
    ("dnsmadeeasy", "dnsmadeeasy-dynamic"),
    ("dnsowl", "namesilo"),
    ("dnspod", "tencentcloud"),
    ("domaincontrol", "godaddy"),
    ("dyna-ns", "dynadot"),
    ("first-ns", "hetzner-cloud"),
    ("gcorelabs", "gcore"),
    ("googledomains", "googleclouddns"),
    ("hetzner", "hetzner-cloud"),
    ("hichina", "alidns"),
    ("huaweicloud-dns", "huaweicloud"),
    ("kasserver", "all-inkl"),
    ("mythic-beasts", "mythicbeasts"),
    ("name-services", "enom"),
    ("nearlyfreespeech", "nfsn"),
    ("nsone", "ns1"),
    ("oraclecloud", "oci"),
    ("no-ip", "noip"),
    ("registrar-servers", "namecheap-dynamic"),
    ("rzone", "strato"),
    ("ui-dns", "ionos"),
    ("vercel-dns", "vercel"),
    ("your-server", "hetzner-cloud"),
];

/// The same for the end of the name, if its labels are too common.
const ENDINGS: &[(&str, &str)] = &[
    (".akam.net", "edgedns"),
    (".anycast.me", "ovh"),
    (".hosting.de", "hostingde"),
    (".hyp.net", "domeneshop"),
    (".name.com", "namecom"),
    (".scw.cloud", "scaleway"),
    ("netcup.fifthns.com", "netcup-clouddns"),
    ("netcup.firstns.cc", "netcup-clouddns"),
    ("netcup.fourthns.systems", "netcup-clouddns"),
    ("netcup.secondns.at", "netcup-clouddns"),
    ("netcup.thirdns.de", "netcup-clouddns"),
    ("ns-ic.ui-dns.biz", "ionos-cloud"),
    ("ns-ic.ui-dns.com", "ionos-cloud"),
    ("ns-ic.ui-dns.de", "ionos-cloud"),
    ("ns-ic.ui-dns.org", "ionos-cloud"),
];

/// The domains of Dynu's free names, from the Public Suffix List.
const DYNU_DOMAINS: &[&str] = &[
    "1cooldns.com",
    "accesscam.org",
    "blogsite.xyz",
    "bumbleshrimp.com",
    "camdvr.org",
    "casacam.net",
    "ddnsfree.com",
    "ddnsgeek.com",
    "ddnsguru.com",
    "dynu.net",
    "dynuddns.com",
    "dynuddns.net",
    "dynuhosting.com",
    "freeddns.org",
    "giize.com",
    "gleeze.com",
    "kozow.com",
    "loseyourip.com",
    "myddns.rocks",
    "mysynology.net",
    "mywire.org",
    "ooguy.com",
    "opik.net",
    "pivohosting.com",
    "roxa.org",
    "spryt.net",
    "theworkpc.com",
    "webredirect.org",
    "wiredbladehosting.com",
];

/// The providers that most users have, for lists that cannot show all.
pub const COMMON: [&str; 8] =
    ["cloudflare", "desec-dyndns", "duckdns", "hetzner-cloud", "ionos", "noip", "ovh", "porkbun"];

/// The provider that runs the name server with this name.
pub fn operator(server: &str) -> Option<&'static ProviderInfo> {
    let server = server.trim_end_matches('.').to_ascii_lowercase();
    if let Some((_, id)) = ENDINGS.iter().find(|(ending, _)| server.ends_with(ending)) {
        return registry::find(id);
    }

    // The first label only numbers the server, as in `ns1`.
    let (_, domain) = server.split_once('.')?;
    domain.rsplit('.').find_map(provider_of_label)
}

/// The provider that a label in the name of a server stands for. Usually, the label is its ID.
fn provider_of_label(label: &str) -> Option<&'static ProviderInfo> {
    match LABELS.iter().find(|(start, _)| label.starts_with(start)) {
        Some((_, id)) => registry::find(id),
        None => registry::find(label),
    }
}

/// The adapter of a provider that can update the addresses of all these names with the shortest
/// TTL.
pub fn suitable_adapter(
    operator: &'static ProviderInfo,
    names: &[DomainName],
    zone: &DomainName,
) -> &'static ProviderInfo {
    let is_domain = |name: &DomainName| {
        name == zone || name.parent().is_some_and(|parent| DYNU_DOMAINS.contains(&parent.as_str()))
    };
    let other = match operator.id {
        // The REST API usually has a minimum of an hour.
        "desec" => "desec-dyndns",
        // The REST API cannot change the addresses of a domain itself, and each free name is a
        // domain.
        "dynu" if names.iter().any(is_domain) => "dynu-dyndns",
        own => own,
    };
    registry::find(other).unwrap_or(operator)
}

/// The other adapter of a provider that accepts the same credentials.
pub fn sibling_adapter(info: &ProviderInfo) -> Option<&'static ProviderInfo> {
    if info.id == "desec-dyndns" { registry::find("desec") } else { None }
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
            ("ns-cloud-c1.googledomains.com", Some("googleclouddns")),
            ("ns1-01.azure-dns.com", Some("azure")),
            ("dns1.registrar-servers.com", Some("namecheap-dynamic")),
            ("ns1045.ui-dns.de", Some("ionos")),
            ("ns-ic.ui-dns.com", Some("ionos-cloud")),
            ("dns200.anycast.me", Some("ovh")),
            ("dns10.ovh.net", Some("ovh")),
            ("hydrogen.ns.hetzner.com", Some("hetzner-cloud")),
            ("ns1.dns-parking.com", Some("hostinger")),
            ("maceio.porkbun.com", Some("porkbun")),
            ("ns1.name.com.", Some("namecom")),
            ("ns1.dnsowl.com", Some("namesilo")),
            ("ns-1-a.gandi.net", Some("gandi")),
            ("ns1.digitalocean.com", Some("digitalocean")),
            ("ns1.linode.com", Some("linode")),
            ("ns1.vultr.com", Some("vultr")),
            ("dns9.hichina.com", Some("alidns")),
            ("f1g1ns1.dnspod.net", Some("tencentcloud")),
            ("ns1.huaweicloud-dns.cn", Some("huaweicloud")),
            ("ns5.kasserver.com", Some("all-inkl")),
            ("docks01.rzone.de", Some("strato")),
            ("root-dns.netcup.net", Some("netcup")),
            ("ns.inwx.de", Some("inwx")),
            ("dns1.p03.nsone.net", Some("ns1")),
            ("ns1.vercel-dns.com", Some("vercel")),
            ("ns1.cloudns.net", Some("cloudns")),
            ("ns1.dreamhost.com", Some("dreamhost")),
            ("ns1.dyna-ns.net", Some("dynadot")),
            ("ns1.no-ip.com", Some("noip")),
            ("ns1.afraid.org", Some("freedns")),
            ("ns1.example.org", None),
            ("ns1.myname.com", None),
        ] {
            assert_eq!(operator(server).map(|info| info.id), expected, "{server}");
        }
    }

    #[test]
    fn chooses_the_adapter_that_suits_the_name() {
        let parse = |name| DomainName::parse(name).expect("a name");
        for (server, name, zone, expected) in [
            ("ns1.desec.io", "myhome.dedyn.io", "dedyn.io", "desec-dyndns"),
            ("ns1.dynu.com", "myhome.freeddns.org", "freeddns.org", "dynu-dyndns"),
            ("ns1.desec.io", "example.org *.example.org", "example.org", "desec-dyndns"),
            ("ns1.dynu.com", "myhome.dynuddns.com", "dynuddns.com", "dynu-dyndns"),
            ("ns1.dynu.com", "nas.example.org example.org", "example.org", "dynu-dyndns"),
            ("ns1.dynu.com", "example.org", "example.org", "dynu-dyndns"),
            ("ns1.dynu.com", "nas.example.org", "example.org", "dynu"),
            ("ada.ns.cloudflare.com", "example.org", "example.org", "cloudflare"),
        ] {
            let operator = operator(server).expect(server);
            let names: Vec<_> = name.split(' ').map(parse).collect();
            assert_eq!(suitable_adapter(operator, &names, &parse(zone)).id, expected, "{name}");
        }
    }

    #[test]
    fn all_listed_providers_exist() {
        for id in LABELS.iter().chain(ENDINGS).map(|(_, id)| id).chain(&COMMON) {
            assert!(registry::find(id).is_some(), "{id}");
        }
    }
}
