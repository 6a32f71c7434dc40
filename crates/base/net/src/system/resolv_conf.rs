//! Reads the system's name servers and search domains from `/etc/resolv.conf` (resolv.conf(5)). On
//! Windows, the name servers come from the network adapters.

/// The file with the system's name servers.
pub const RESOLV_CONF: &str = "/etc/resolv.conf";

/// The maximum number of name servers that the system uses (`MAXNS`).
pub const MAX_NAME_SERVERS: usize = 3;

/// The system's name servers.
#[cfg(not(windows))]
pub fn name_servers() -> Vec<String> {
    let text = std::fs::read_to_string(RESOLV_CONF).unwrap_or_default();
    parse_name_servers(&text).take(MAX_NAME_SERVERS).map(str::to_owned).collect()
}

/// The name servers of the connected adapters, starting with the one that leads to the Internet.
/// This can block for seconds.
#[cfg(windows)]
pub fn name_servers() -> Vec<String> {
    use itertools::Itertools as _;
    use std::net::IpAddr;

    let mut adapters = netdev::interfaces().filter(netdev::Interface::is_up).collect_vec();
    adapters.sort_by_key(|adapter| !adapter.default);

    let mut servers = Vec::new();
    for adapter in &adapters {
        for server in &adapter.dns_servers {
            match server {
                // Windows lists `fec0:0:0:ffff::1` to 3 for an adapter without a name server.
                IpAddr::V6(address) if address.segments()[..4] == [0xfec0, 0, 0, 0xffff] => {}
                IpAddr::V6(address) if address.is_unicast_link_local() => {
                    servers.push(format!("{address}%{}", adapter.index));
                }
                _ => servers.push(server.to_string()),
            }
        }
    }
    servers.into_iter().unique().take(MAX_NAME_SERVERS).collect()
}

/// The name servers in a `resolv.conf`.
pub fn parse_name_servers(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| {
        let mut words = line.split_ascii_whitespace();
        (words.next() == Some("nameserver")).then(|| words.next()).flatten()
    })
}

/// What to do if this is a pod that may have connected to the wrong server.
///
/// Kubernetes sets `ndots:5`, and passes the node's search domains on. With `search example.org`,
/// the pod first looks up `api.cloudflare.com.example.org`. If `*.example.org` points to the user's
/// home, that lookup succeeds, and every connection ends at the home's own web server.
pub fn search_domain_hint() -> Option<String> {
    let text = std::fs::read_to_string(RESOLV_CONF).ok()?;
    let domains = node_search_domains(&text);
    if domains.is_empty() {
        return None;
    }

    Some(format!(
        "if there is a wildcard record below the node's search domain {}, this pod connects to the \
         wrong server; to prevent that, set the option `ndots: \"1\"` in its `dnsConfig`",
        domains.join(" or ")
    ))
}

/// The search domains outside of the cluster that a pod tries before a hostname itself. Empty for
/// the `resolv.conf` of any other system.
fn node_search_domains(text: &str) -> Vec<&str> {
    let mut domains = Vec::new();
    let mut ndots = 1_u32;
    for line in text.lines() {
        let mut words = line.split_ascii_whitespace();
        match words.next() {
            Some("search") => domains = words.map(|word| word.trim_end_matches('.')).collect(),
            Some("options") => {
                let value = words.find_map(|word| word.strip_prefix("ndots:")?.parse().ok());
                ndots = value.unwrap_or(ndots);
            }
            _ => {}
        }
    }

    // The cluster's own domains are `NAMESPACE.svc.CLUSTER`, `svc.CLUSTER` and `CLUSTER`.
    let cluster = domains.iter().copied().find_map(|domain| domain.strip_prefix("svc."));
    let Some(cluster) = cluster else { return Vec::new() };
    if ndots <= 1 {
        return Vec::new();
    }

    domains.retain(|domain| !domain.is_empty() && !domain.ends_with(cluster));
    domains
}

#[cfg(test)]
mod tests {
    use super::node_search_domains;

    #[test]
    fn only_a_pod_that_tries_the_domains_of_its_node_first_can_be_misled() {
        let cluster = "dns.svc.cluster.local svc.cluster.local cluster.local";
        for (text, expected) in [
            (format!("search {cluster} example.org\noptions ndots:5"), &["example.org"][..]),
            (format!("options edns0 ndots:2\nsearch {cluster} lan. ."), &["lan"]),
            (format!("search {cluster} example.org\noptions ndots:1"), &[]),
            (format!("search {cluster} example.org"), &[]),
            (format!("search {cluster}\noptions ndots:5"), &[]),
            ("search example.org\noptions ndots:5".to_owned(), &[]),
        ] {
            assert_eq!(node_search_domains(&text), expected, "{text}");
        }
    }
}
