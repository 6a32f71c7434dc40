//! The servers of Dynflare: `dynflare serve` with its echo service, and the control socket and
//! status pages of the daemon.

mod account;
mod configuration;
#[cfg(unix)]
mod control;
mod echo_command;
mod init;
mod limits;
#[cfg(unix)]
mod name_server;
mod persistent_connections;
#[cfg(unix)]
mod reload;
mod signed_responses;
mod status;
mod updates;

use dynflare_core::address::Family;
use dynflare_core::quorum::{QuorumRules, QuorumTimeouts, VotingRule};
use dynflare_net::{Network, NetworkSettings};
use dynflare_source::{AddressFilters, DetectionContext, Source};
use std::time::Duration;

/// Asks a source once. Returns the address or the error message.
async fn ask(source: &Source, family: Family) -> Result<String, String> {
    let network = Network::new(NetworkSettings::default());
    let allow = ["127.0.0.0/8", "198.51.100.0/24", "203.0.113.0/24"];
    let filters = AddressFilters {
        allow: allow.map(|block| block.parse().expect("a prefix")).to_vec(),
        ..AddressFilters::default()
    };
    let times =
        QuorumTimeouts { source_timeout: Duration::from_secs(10), ..QuorumTimeouts::default() };
    let rules = QuorumRules::new(Some(1), None, VotingRule::Majority)
        .and_then(|rules| rules.with_timeouts(times))
        .expect("rules");
    let sources = [source.clone()];
    let context =
        DetectionContext { sources: &sources, rules: &rules, filters: &filters, network: &network };
    let mut answers = context.ask_all(family).await.answers;
    let answer = answers.pop().expect("one answer").result;
    answer.map(|opinion| opinion.to_string()).map_err(|failure| failure.fault.to_string())
}
