//! Finds this machine's public address by a vote.

use crate::Result;
use dynflare_core::address::{Family, check_publishable};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;
use ureq::Agent;
use ureq::config::IpFamily;

/// Five services that have different operators.
const IPV4: &str = "4.ident.me api.ipify.org checkipv4.dedyn.io ipinfo.io/ip ipv4.icanhazip.com";
const IPV6: &str =
    "6.ident.me api6.ipify.org checkipv6.dedyn.io v6.ipinfo.io/ip ipv6.icanhazip.com";

/// Asks the user's own services, or else the five public ones, all at once. Returns an address as
/// soon as more than half of them have reported it.
pub(crate) fn vote(agent: &Agent, family: Family, mut urls: BTreeSet<String>) -> Result<IpAddr> {
    if urls.is_empty() {
        let services = if family == Family::V4 { IPV4 } else { IPV6 };
        urls.extend(services.split(' ').map(|service| format!("https://{service}")));
    }
    let majority = urls.len() / 2 + 1;

    let (sender, answers) = mpsc::channel();
    for url in urls {
        let (agent, sender) = (agent.clone(), sender.clone());
        thread::spawn(move || sender.send((host_of(&url), ask(&agent, &url, family))).is_ok());
    }
    drop(sender); // Otherwise, the loop below would wait for it.

    let mut votes = Vec::new();
    let mut lines = vec!["no majority of the services agrees".to_owned()];
    for (host, answer) in answers {
        match answer {
            Ok(address) => {
                votes.push(address);
                if votes.iter().filter(|vote| **vote == address).count() >= majority {
                    return Ok(address);
                }
                lines.push(format!("{host}: {address}"));
            }
            Err(error) => lines.push(format!("{host}: {error}")),
        }
    }
    Err(lines.join("\n  ").into())
}

fn ask(agent: &Agent, url: &str, family: Family) -> Result<IpAddr> {
    // Through a proxy, the service would see the proxy's address. A redirect could give an operator
    // a second vote.
    let request = agent.get(url).config().timeout_global(Some(Duration::from_secs(5)));
    let request = request.proxy(None).max_redirects(0);
    let version = if family == Family::V4 { IpFamily::Ipv4Only } else { IpFamily::Ipv6Only };

    // A connection that is kept open would also carry the question about the other IP version.
    let mut response = request.ip_family(version).build().header("Connection", "close").call()?;
    let address: IpAddr = response.body_mut().read_to_string()?.trim().parse()?;

    if Family::of(address) != family || check_publishable(address).is_err() {
        return Err(format!("{address} is no public {family} address").into());
    }
    Ok(address)
}

/// The rest of a URL may contain a secret.
fn host_of(url: &str) -> String {
    let uri = url.parse::<ureq::http::Uri>().unwrap_or_default();
    uri.host().unwrap_or("an invalid URL").to_owned()
}
