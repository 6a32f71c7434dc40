//! Finds this machine's public address by a vote.

use crate::Result;
use dynflare_core::address::{Family, check_publishable};
use dynflare_core::quorum::{Ballot, Opinion, QuorumRules, VotingRule, count_votes};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;
use ureq::Agent;
use ureq::config::IpFamily;

/// Five services that have different operators.
const IPV4: &str = "4.ident.me api.ipify.org checkipv4.dedyn.io ipinfo.io/ip ipv4.icanhazip.com";
const IPV6: &str =
    "6.ident.me api6.ipify.org checkipv6.dedyn.io v6.ipinfo.io/ip ipv6.icanhazip.com";

/// A vote whose requests are on their way.
pub(crate) struct Vote {
    urls: Vec<String>,
    /// Each answer comes with the position of its URL.
    answers: Receiver<(usize, Result<IpAddr>)>,
}

impl Vote {
    /// Asks the user's own services, or else the five public ones, all at once.
    pub(crate) fn start(agent: &Agent, family: Family, own_services: &BTreeSet<String>) -> Self {
        let mut urls = Vec::from_iter(own_services.iter().cloned());
        if urls.is_empty() {
            let services = if family == Family::V4 { IPV4 } else { IPV6 };
            urls.extend(services.split(' ').map(|service| format!("https://{service}")));
        }

        let (sender, answers) = mpsc::channel();
        for (index, url) in urls.iter().cloned().enumerate() {
            let (agent, sender) = (agent.clone(), sender.clone());
            thread::spawn(move || sender.send((index, ask(&agent, &url, family))).is_ok());
        }
        Self { urls, answers }
    }

    /// Returns an address as soon as most of the services agree on it.
    pub(crate) fn wait(self) -> Result<IpAddr> {
        let rules = QuorumRules::new(Some(self.urls.len()), None, VotingRule::Majority)?;

        let mut ballots = Vec::new();
        let mut lines = vec!["no majority of the services agrees".to_owned()];
        for (index, answer) in self.answers {
            let host = host_of(&self.urls[index]);
            match answer {
                Ok(address) => {
                    let opinion = Opinion::Address(address);
                    ballots.push(Ballot { source: index, operator: index, opinion });
                    lines.push(format!("{host}: {address}"));
                }
                Err(error) => lines.push(format!("{host}: {error}")),
            }

            if let Some(Opinion::Address(address)) = count_votes(&ballots, &rules).agreed() {
                return Ok(address);
            }
        }
        Err(lines.join("\n  ").into())
    }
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
