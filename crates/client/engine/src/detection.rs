//! The result of a detection together with its sources.

use dynflare_core::address::{DetectedAddress, Family, Prefix};
use dynflare_core::desired::AgreedAddresses;
use dynflare_core::fault::Fault;
use dynflare_core::pacing::millis;
use dynflare_core::quorum::uplink::DetectionPath;
use dynflare_core::quorum::uplink::detour::{Detour, DetourDecision, PublishedMatch};
use dynflare_core::quorum::uplink::new_vpn::VpnVerdict;
use dynflare_core::quorum::{AddressPart, Opinion, QuorumOutcome, Verdict};
use dynflare_net::SocketBinding;
use dynflare_source::{AnswerDetails, Detection, Source, SourceAnswer};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

/// Identifies one of the detections of a round. Those of the pool are sorted first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DetectionKey {
    /// The source that records name. `None` stands for the pool.
    pub(crate) named_source: Option<String>,
    pub(crate) path: DetectionPath,
}

/// The result of a detection for one family, with the sources.
#[derive(Clone, Debug)]
pub struct DetectionReport {
    /// The result.
    pub detection: Detection,
    /// All sources. The detection refers to them by index.
    pub sources: Arc<[Source]>,
    /// The uplink. `None` stands for the default route.
    pub uplink: Option<Arc<str>>,
    /// How the sockets were bound to the uplink.
    pub binding: SocketBinding,
    /// This machine's own part of the way to the Internet. `None` if a source has answered, or if
    /// it is unknown.
    pub local_route: Option<LocalRoute>,
    /// The source that records name. `None` if the pool was asked for the public address.
    pub named_source: Option<String>,
    /// The VPN or transparent proxy that has affected the result.
    pub detour: Option<DetourFinding>,
    /// Whether the sources have agreed on a temporary address of this machine.
    pub temporary: Option<TemporaryAddress>,
    /// Whether a single source has only confirmed the result of an earlier vote.
    pub is_confirmation: bool,
    /// The address or network that this or an earlier wide vote has accepted, as the services have
    /// seen it.
    pub wide_vote_result: Option<Prefix>,
    /// Whether the result is the published address, and services have recently also seen another
    /// one.
    pub has_two_lines: bool,
    /// Other permanent IPv6 addresses of this machine that are as good as the result.
    pub equivalent_addresses: Vec<IpAddr>,
    /// The public IPv6 addresses of this machine's other interfaces, with the names of these.
    pub other_interfaces: Vec<(String, IpAddr)>,
    /// Only for a record with `host_id`: an interface with another prefix, in which the devices may
    /// be as well.
    pub other_network: Option<String>,
}

/// What this machine has for a family and an uplink. A router's "network unreachable" gives the
/// same error as a missing route, so the answers of the sources do not show this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LocalRoute {
    /// An address that can be used on the Internet, and a route.
    Exists,
    /// No such address, or no route.
    Missing,
    /// Sockets cannot be bound to the uplink, for example because its interface is gone.
    BindingFailed(Fault),
}

/// A detour, and what follows from it.
#[derive(Clone, Debug)]
pub struct DetourFinding {
    /// The VPN or proxy.
    pub detour: Detour,
    /// Whether the result is used.
    pub decision: DetourDecision,
    /// How the result relates to the published addresses.
    pub published: PublishedMatch,
    /// Whether the way to the Internet was the same during the whole detection.
    pub is_stable: bool,
    /// Set if no saved route shows whether the user wants this VPN. In a round, the [existing
    /// records](dynflare_core::quorum::uplink::new_vpn) then replace this and `decision`. It stays
    /// set unless they make the VPN the usual route.
    pub new_vpn: Option<VpnVerdict>,
}

/// What has happened to a temporary IPv6 address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TemporaryAddress {
    /// The services see this address. The result contains the permanent one instead.
    Replaced(IpAddr),
    /// It is the result, because the user wants that.
    Chosen,
    /// It is the result, because the interface has no permanent address in the same prefix.
    WithoutPermanent,
}

/// The outcome for one source.
#[derive(strum::EnumIs)]
pub enum SourceOutcome<'a> {
    /// It answered.
    Answered(Opinion),
    /// It failed.
    Failed(&'a Fault),
    /// The vote was decided before it answered.
    NotNeeded,
}

/// The result of one source.
pub struct SourceReport<'a> {
    /// The source.
    pub source: &'a Source,
    /// The answer, or why there is none.
    pub outcome: SourceOutcome<'a>,
    /// The response time in milliseconds. `None` without an answer.
    pub took_ms: Option<u64>,
}

impl DetectionReport {
    /// A result that has not been reviewed.
    pub fn new(detection: Detection, sources: Arc<[Source]>, uplink: Option<Arc<str>>) -> Self {
        Self {
            detection,
            sources,
            uplink,
            binding: SocketBinding::default(),
            local_route: None,
            named_source: None,
            detour: None,
            temporary: None,
            is_confirmation: false,
            wide_vote_result: None,
            has_two_lines: false,
            equivalent_addresses: Vec::new(),
            other_interfaces: Vec::new(),
            other_network: None,
        }
    }

    /// The family and the uplink.
    pub fn path(&self) -> DetectionPath {
        DetectionPath { family: self.family(), uplink: self.uplink.clone() }
    }

    pub(crate) fn key(&self) -> DetectionKey {
        DetectionKey { named_source: self.named_source.clone(), path: self.path() }
    }

    /// The agreed address, even if it [is held](Self::is_held).
    pub fn address(&self) -> Option<IpAddr> {
        match self.verdict().outcome.agreed()? {
            Opinion::Address(address) => Some(address),
            Opinion::NoAddress => None,
        }
    }

    /// The address for the templates of records.
    pub(crate) fn detected_address(&self) -> DetectedAddress {
        self.to_address(self.verdict().outcome)
    }

    /// Adds the results for networks to the addresses for templates.
    pub(crate) fn add_networks_to(&self, mut agreed: AgreedAddresses) -> AgreedAddresses {
        for &(length, outcome) in &self.verdict().networks {
            agreed = agreed.with_network(length, self.to_address(outcome));
        }
        agreed
    }

    fn to_address(&self, outcome: QuorumOutcome) -> DetectedAddress {
        match outcome.agreed() {
            _ if self.is_held() => DetectedAddress::Unknown("detour".to_owned()),
            Some(Opinion::Address(address)) => DetectedAddress::Address(address),
            Some(Opinion::NoAddress) => DetectedAddress::NoAddress,
            None => DetectedAddress::Unknown(outcome.as_str().to_owned()),
        }
    }

    /// Whether the sources agree on an address or a network.
    pub fn has_result(&self) -> bool {
        self.address().is_some() || !self.agreed_networks().is_empty()
    }

    /// Whether the result must not be used, because a detour has affected it.
    pub fn is_held(&self) -> bool {
        self.detour.as_ref().is_some_and(|finding| finding.decision == DetourDecision::Hold)
    }

    /// Whether several operators have reported the same address instead of the agreed one. A single
    /// one may be wrong.
    pub fn has_second_address(&self) -> bool {
        let addresses =
            self.verdict().dissenting().filter(|ballot| ballot.opinion != Opinion::NoAddress);
        self.detection.is_overruled || !addresses.map(|ballot| ballot.opinion).all_unique()
    }

    /// A label for the detection: `IPv4`, `IPv4 over fibre`, `IPv4 from interface:eth0`.
    pub fn label(&self) -> String {
        match (&self.named_source, &self.uplink) {
            (Some(source), _) => format!("{} from {source}", self.family()),
            (None, Some(uplink)) => format!("{} over {uplink}", self.family()),
            (None, None) => self.family().to_string(),
        }
    }

    /// The address family.
    pub fn family(&self) -> Family {
        self.detection.family
    }

    /// The outcome of the vote.
    pub fn verdict(&self) -> &Verdict {
        &self.detection.verdict
    }

    /// Whether this machine does not have this family: there is no route, or certainly no address,
    /// and no VPN explains it.
    pub fn is_absent(&self) -> bool {
        let has_no_address = self.verdict().outcome == QuorumOutcome::Agreed(Opinion::NoAddress);
        (self.detection.has_no_route() || has_no_address) && !self.is_held()
    }

    /// Whether the sources cannot be reached because this machine itself has no route. This only
    /// chooses messages: for the records, a router without a route also makes the family
    /// [absent](Self::is_absent).
    pub fn has_no_local_route(&self) -> bool {
        self.detection.has_no_route() && self.local_route != Some(LocalRoute::Exists)
    }

    /// Whether no source returned an address, not even one without a vote.
    pub fn is_silent(&self) -> bool {
        self.verdict().outcome == QuorumOutcome::Unknown && self.non_voting_answers().is_empty()
    }

    /// The source with this index.
    pub fn source(&self, index: usize) -> &Source {
        &self.sources[index]
    }

    /// The operators that support the agreed address, sorted.
    pub fn agreeing_operators(&self) -> Vec<&str> {
        self.operators(self.verdict().agreeing().map(|ballot| ballot.source))
    }

    /// Additional addresses of this machine: those that a quorum of the operators behind the agreed
    /// address also reported.
    pub fn additional_addresses(&self) -> Vec<IpAddr> {
        let mut operators: BTreeMap<IpAddr, BTreeSet<&str>> = BTreeMap::new();
        for source in self.verdict().agreeing().map(|ballot| self.source(ballot.source)) {
            for address in
                self.answer_details(source).iter().flat_map(|details| &details.additional_addresses)
            {
                operators.entry(*address).or_default().insert(&source.operator);
            }
        }
        operators.retain(|_, operators| operators.len() >= self.verdict().quorum);
        operators.into_keys().filter(|address| self.address() != Some(*address)).collect()
    }

    /// The answers of sources without a vote, if there are no others: each answer with its sources.
    pub fn non_voting_answers(&self) -> Vec<(Opinion, Vec<&str>)> {
        if !self.verdict().ballots.is_empty() {
            return Vec::new();
        }

        let mut sources: BTreeMap<Opinion, Vec<&str>> = BTreeMap::new();
        for answer in &self.detection.answers {
            if let Ok(opinion) = answer.result {
                sources.entry(opinion).or_default().push(&self.source(answer.source).id);
            }
        }
        sources.into_iter().collect()
    }

    /// The networks that were agreed on, if only those were needed, with the sorted operators
    /// behind each.
    pub fn agreed_networks(&self) -> Vec<(Prefix, Vec<&str>)> {
        let network_agreement = |(length, outcome): &(u8, QuorumOutcome)| {
            let Opinion::Address(address) = outcome.agreed()? else { return None };
            let ballots = self.verdict().agreeing_on_part(AddressPart::Network(*length));
            let operators = self.operators(ballots.map(|ballot| ballot.source));
            Some((Prefix::covering(address, *length).ok()?, operators))
        };
        self.verdict().networks.iter().filter_map(network_agreement).collect()
    }

    /// Each answer with its operators, the most frequent first.
    pub fn opinions(&self) -> Vec<(Opinion, Vec<&str>)> {
        let ballots = self.verdict().ballots.iter().map(|ballot| (ballot.opinion, ballot.source));
        let votes = ballots.into_group_map().into_iter();
        let votes = votes.map(|(opinion, sources)| (opinion, self.operators(sources.into_iter())));
        votes
            .sorted_by_key(|(opinion, operators)| (std::cmp::Reverse(operators.len()), *opinion))
            .collect()
    }

    /// The sources that failed, with the reason. They are sorted, so that an outage has the same
    /// description for all records, which groups them.
    pub fn failures(&self) -> Vec<(&Source, &Fault)> {
        let answers = self.detection.answers.iter();
        let failures = answers.filter_map(|answer| {
            Some((self.source(answer.source), &answer.result.as_ref().err()?.fault))
        });
        failures.sorted_by_key(|(source, _)| &source.id).collect()
    }

    /// The results of all sources that were asked.
    pub fn source_outcomes(&self) -> Vec<SourceReport<'_>> {
        let answered = self.detection.answers.iter().map(|answer| {
            let outcome = match &answer.result {
                Ok(opinion) => SourceOutcome::Answered(*opinion),
                Err(failure) => SourceOutcome::Failed(&failure.fault),
            };
            let took_ms = Some(millis(answer.duration));
            SourceReport { source: self.source(answer.source), outcome, took_ms }
        });
        let has_no_answer =
            |index: &&usize| self.detection.answers.iter().all(|answer| answer.source != **index);
        let dropped = self.verdict().dropped.iter().filter(has_no_answer);
        let dropped = dropped.map(|index| SourceReport {
            source: self.source(*index),
            outcome: SourceOutcome::NotNeeded,
            took_ms: None,
        });
        answered.chain(dropped).collect()
    }

    /// How many operators have a source with such an outcome. Messages call these IP lookup
    /// services, because the sources of one operator share a vote.
    pub fn count_services(&self, has_outcome: impl Fn(&SourceOutcome<'_>) -> bool) -> usize {
        let reports = self.source_outcomes();
        let matching = reports.iter().filter(|report| has_outcome(&report.outcome));
        matching.map(|report| &report.source.operator).unique().count()
    }

    /// The additional information from a source, if it answered.
    pub fn answer_details(&self, source: &Source) -> Option<&AnswerDetails> {
        let matching = |answer: &&SourceAnswer| self.source(answer.source).id == source.id;
        self.detection.answers.iter().find(matching).map(|answer| &answer.details)
    }

    /// The messages of all sources, each with the name of its source, and about a replaced address.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for answer in &self.detection.answers {
            let id = &self.source(answer.source).id;
            notes.extend(answer.details.notes.iter().map(|note| format!("{id}: {note}")));
        }

        if let Some(TemporaryAddress::Replaced(seen)) = self.temporary {
            notes.push(format!(
                "the IP lookup services see the temporary address {seen}; the permanent one is \
                 used instead"
            ));
        }
        notes
    }

    fn operators(&self, indexes: impl Iterator<Item = usize>) -> Vec<&str> {
        indexes.map(|index| self.source(index).operator.as_str()).sorted().dedup().collect()
    }
}
