//! `dynflare doctor NAME:PORT`: follows the way of a visitor to a service, and names the first link
//! that is broken.
//!
//! [`gather`] collects the facts for each address family, and [`name_links`] and [`port_links`]
//! judge them. Nothing is changed.

mod facts;
mod gather;
pub mod link;
mod name_links;
mod port_links;
mod provider;
mod saved;
mod target;

pub use target::ReachTarget;

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_report::block::Block;
use dynflare_report::human::DetailLevel;
use facts::VisitorFacts;
use itertools::Itertools as _;
use link::{LinkOutcome, LinkRelevance, LinkState, VisitorLink};
use serde_json::{Value, json};
use strum::VariantArray as _;

/// The way of a visitor over one address family.
pub struct VisitorPath {
    /// The address family that the visitor uses.
    pub family: Family,
    /// The outcomes of the links, in their order.
    outcomes: Vec<LinkOutcome>,
    /// Says that Cloudflare's proxy connects these visitors over the other family.
    pub note: Option<String>,
    /// The cause of the problem that the status shows for the hostname.
    pub failure: Option<String>,
}

/// Checks the way to a service, and prints the result.
pub async fn run(target: &ReachTarget, settings: &Settings, output: &Output) -> Exit {
    let paths = progress::show_while(
        "checking whether visitors can connect",
        output,
        follow(target, settings),
    )
    .await;
    let broken = paths.iter().filter(|path| path.first_broken().is_some()).collect_vec();
    let exit = Exit::success_if(broken.is_empty());

    match output.format {
        OutputFormat::Json => output.json(&json!({
            "name": target.name.as_str(),
            "port": target.port,
            "protocol": target.protocol.as_str().to_lowercase(),
            "families": paths.iter().map(VisitorPath::to_json).collect_vec(),
            "exit": exit.code(),
        })),
        OutputFormat::Text if output.detail == DetailLevel::Quiet => {
            output.blocks(&broken.iter().map(|path| path.summary(output.detail)).collect_vec());
        }
        OutputFormat::Text => {
            let tables = paths.iter().filter_map(VisitorPath::table);
            let summaries = paths.iter().map(|path| path.summary(output.detail));
            output.blocks(&summaries.chain(tables).collect_vec());
        }
    }
    exit
}

/// Checks the way to a service over both address families.
pub async fn follow(target: &ReachTarget, settings: &Settings) -> [VisitorPath; 2] {
    let [v4, v6] = Box::pin(gather::gather(target, settings)).await;
    // A name without any address is reported once.
    let is_unused = !v4.is_used() && !v6.is_used();
    let mut ipv4 = VisitorPath::judge(target, &v4, is_unused);
    let mut ipv6 = VisitorPath::judge(target, &v6, false);

    // The proxy accepts visitors of both families, and prefers IPv4 for its own connection:
    // <https://developers.cloudflare.com/network/ipv6-compatibility/>.
    if v4.has_origin() && v6.is_proxied() {
        ipv6.continue_over(&ipv4, &v6);
    } else if v6.has_origin() && v4.is_proxied() {
        ipv4.continue_over(&ipv6, &v4);
    }
    [ipv4, ipv6]
}

impl VisitorPath {
    /// Judges all links. A family that the name does not use is skipped, unless it `is_required`.
    fn judge(target: &ReachTarget, facts: &VisitorFacts, is_required: bool) -> Self {
        let mut outcomes = Vec::new();
        let skip_reason = if facts.is_used() || is_required {
            outcomes.extend(name_links::judge(target, facts));
            if let Some(port) = &facts.port {
                outcomes.extend(port_links::judge(target, facts, port));
            }
            "this machine's public IP address is unknown".to_owned()
        } else {
            format!("{} has no {} record", facts.key.name, facts.key.rtype)
        };
        let skipped = LinkOutcome::not_tested(skip_reason);
        // Only the first skipped link is shown, because the others have the same reason.
        if outcomes.len() < VisitorLink::VARIANTS.len() {
            outcomes.push(skipped.clone());
        }
        outcomes.resize(VisitorLink::VARIANTS.len(), skipped.concerning(LinkRelevance::Unused));

        // Later links often fail because of the first broken one, so their hints would mislead.
        if let Some(first_broken) =
            outcomes.iter().position(|outcome| outcome.state == LinkState::Broken)
        {
            for (index, outcome) in outcomes.iter_mut().enumerate() {
                if index != first_broken {
                    outcome.hint = None;
                }
            }
        }

        Self { family: facts.family, outcomes, note: None, failure: facts.saved.failure.clone() }
    }

    /// Takes the links behind the proxy from the path that the proxy uses. A fault of this path's
    /// own links then stops no visitor, and only remains as a note.
    fn continue_over(&mut self, used: &Self, facts: &VisitorFacts) {
        let mut unused_fault = None;
        for ((link, outcome), own) in used.links().zip(&mut self.outcomes) {
            let is_before_proxy = match link {
                VisitorLink::Resolver | VisitorLink::Proxy => true,
                VisitorLink::Inside => facts.home_address().is_some(),
                _ => false,
            };
            if is_before_proxy {
                continue;
            }

            let own = std::mem::replace(own, LinkOutcome { hint: None, ..outcome.clone() });
            if own.state == LinkState::Broken {
                unused_fault.get_or_insert(own.message);
            }
        }

        self.failure = self.failure.take().or_else(|| used.failure.clone());

        let route = format!("Cloudflare's proxy connects these visitors over {}", used.family);
        self.note = Some(match unused_fault {
            Some(fault) => format!("{route}, so this does not affect them: {fault}"),
            None => route,
        });
    }

    /// The links with their names, in the order in which a visitor needs them.
    pub fn links(&self) -> impl Iterator<Item = (VisitorLink, &LinkOutcome)> {
        VisitorLink::VARIANTS.iter().copied().zip(&self.outcomes)
    }

    /// The same without those that do not apply.
    pub fn used_links(&self) -> impl Iterator<Item = (VisitorLink, &LinkOutcome)> {
        self.links().filter(|(_, outcome)| outcome.relevance != LinkRelevance::Unused)
    }

    /// The link at which a visitor is stopped.
    pub fn first_broken(&self) -> Option<(VisitorLink, &LinkOutcome)> {
        self.links().find(|(_, outcome)| outcome.state == LinkState::Broken)
    }

    /// Whether at least one link was tested.
    pub fn is_tested(&self) -> bool {
        self.outcomes.iter().any(|outcome| outcome.state != LinkState::NotTested)
    }

    /// The result in one sentence.
    pub fn headline(&self) -> String {
        let untested = self.links().filter(|(_, outcome)| outcome.state == LinkState::NotTested);
        let untested = untested.map(|(link, _)| link.title()).collect_vec();
        let is_unknown =
            !self.is_tested() || self.outcomes[0].relevance == LinkRelevance::AllVisitors;
        match (self.first_broken(), &self.failure) {
            (Some((name, outcome)), _) => {
                format!("{}: {}", name.consequence(outcome), outcome.message)
            }
            (None, Some(cause)) => format!("updates of the hostname fail: {cause}"),
            (None, None) if is_unknown => format!("not tested: {}", self.outcomes[0].message),
            (None, None) if untested.is_empty() => "visitors can connect".to_owned(),
            (None, None) => format!("no problems found; not tested: {}", untested.join(", ")),
        }
    }

    fn summary(&self, detail: DetailLevel) -> Block {
        // The fix for the first broken link, or how to test the links that were not tested.
        let hints =
            self.outcomes.iter().map(|outcome| detail.hint_line(outcome.hint.clone())).join("");
        let note = self.note.as_ref().map_or_default(|note| format!("\n  note: {note}"));
        Block::Text(format!("{}: {}{hints}{note}", self.family, self.headline()))
    }

    fn table(&self) -> Option<Block> {
        let row = |(name, outcome): (VisitorLink, &LinkOutcome)| {
            vec![name.title().to_owned(), outcome.state.paint(), outcome.message.clone()]
        };
        let headings = vec![self.family.as_str(), "result", "details"];
        self.is_tested().then(|| Block::Table(headings, self.used_links().map(row).collect()))
    }

    fn to_json(&self) -> Value {
        let mut links = Vec::new();
        for (link, outcome) in self.links() {
            links.push(json!({
                "link": link.to_string(),
                "state": outcome.state,
                "what": outcome.message,
                "hint": outcome.hint,
            }));
        }

        json!({
            "family": self.family.as_str(),
            "first_broken": self.first_broken().map(|(link, _)| link.to_string()),
            "links": links,
            "note": self.note,
            "failure": self.failure,
        })
    }
}
