//! Detects interception of DNS queries: a device on the way answers in place of the server.
//!
//! Some routers and Internet providers do that on port 53. A "who am I" query then returns the
//! address of that device, or nothing useful. Three queries over plain UDP detect it. Two go to
//! unrelated services, whose answers are compared with the address that was agreed on over HTTPS.
//! The third goes to an address without a server, where only an interceptor can answer. [`observe`]
//! sends the queries, and [`judge`] evaluates the answers without I/O.

use crate::dns::{DnsSpecError, WhoamiEngine};
use crate::{Engine, SourceError, SourceQuestion};
use dynflare_core::fault::FaultClass;
use dynflare_core::quorum::Opinion;
use std::net::IpAddr;
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// How long the unused address may answer after both services. A device that intercepts the queries
/// answers all three at about the same time.
const LATE_ANSWER_TIME: Duration = Duration::from_millis(200);

/// The servers to query.
#[derive(Debug)]
pub struct InterceptionProbes {
    services: [WhoamiEngine; 2],
    unused_address: WhoamiEngine,
}

/// OpenDNS, Google, and an address reserved for documentation (RFC 5737, RFC 3849), which is not
/// routed.
const V4: [&str; 3] = [
    "udp://208.67.222.222/myip.opendns.com",
    "udp://216.239.32.10/o-o.myaddr.l.google.com/TXT",
    "udp://192.0.2.53/myip.opendns.com",
];
const V6: [&str; 3] = [
    "udp://[2620:119:35::35]/myip.opendns.com",
    "udp://[2001:4860:4802:32::a]/o-o.myaddr.l.google.com/TXT",
    "udp://[2001:db8::53]/myip.opendns.com",
];

/// The answer to one query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProbeAnswer {
    /// An address.
    Address(IpAddr),
    /// An answer that the real server never gives: another name, two texts, or "no such name".
    Other,
    /// No answer.
    Nothing,
}

/// All answers for one family.
#[derive(Debug)]
pub struct ProbeResults {
    /// The address that was agreed on over authenticated transports.
    pub agreed: Option<IpAddr>,
    /// The two services and their answers.
    pub services: [(String, ProbeAnswer); 2],
    /// The answer from the address without a server.
    pub unused_address: ProbeAnswer,
}

/// The conclusion. Displayed as a sentence.
#[derive(Debug, PartialEq, Eq, derive_more::Display)]
pub enum InterceptionFinding {
    /// The answers match the agreed address.
    #[display("plain DNS queries are not intercepted")]
    Clear,
    /// An answer came from an address without a server.
    #[display("{INTERCEPTED}: an address without a server answered{}", with_address(*_0))]
    UnusedAddressAnswered(ProbeAnswer),
    /// Two unrelated services returned the same wrong address.
    #[display(
        "{INTERCEPTED}: two unrelated services answered with {_0}, which is not this machine's \
         address"
    )]
    SameWrongAddress(IpAddr),
    /// Both services sent an answer that the real servers never give.
    #[display("{INTERCEPTED}: two unrelated services gave answers that neither of them sends")]
    ImplausibleAnswers,
    /// One service sent a wrong answer, or both sent different wrong answers. The other answers do
    /// not confirm interception.
    #[display("{_0} does not confirm the detected address; plain DNS may be intercepted")]
    Doubtful(String),
    /// There was no answer: port 53 is blocked on the way, which does no harm.
    #[display("plain DNS queries to other name servers get no answer")]
    Blocked,
    /// There is no agreed address to compare the answers with.
    #[display("could not determine whether plain DNS is intercepted")]
    Unknown,
}

const INTERCEPTED: &str = "DNS queries are intercepted on the way";

fn with_address(answer: ProbeAnswer) -> String {
    if let ProbeAnswer::Address(address) = answer {
        format!(" with {address}")
    } else {
        String::new()
    }
}

impl InterceptionProbes {
    /// Queries the public services.
    pub fn built_in() -> Self {
        Self::new(V4, V6).expect("invariant: a test reads the questions")
    }

    /// Queries other services: for each family two services and an address without a server,
    /// written as after `dns:`.
    pub fn new(v4: [&str; 3], v6: [&str; 3]) -> Result<Self, DnsSpecError> {
        let dns = |index: usize| WhoamiEngine::new(Some(v4[index]), Some(v6[index]));
        Ok(Self { services: [dns(0)?, dns(1)?], unused_address: dns(2)? })
    }
}

impl InterceptionFinding {
    /// The identifier for machine-readable output.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Clear => "clear",
            Self::UnusedAddressAnswered(_) => "answer from nowhere",
            Self::SameWrongAddress(_) => "same wrong address",
            Self::ImplausibleAnswers => "not themselves",
            Self::Doubtful(_) => "doubtful",
            Self::Blocked => "closed",
            Self::Unknown => "unknown",
        }
    }
}

/// Sends all three queries in parallel, for the family of the question. `agreed` is the address
/// agreed on over HTTPS.
pub async fn observe(
    probes: &InterceptionProbes,
    agreed: Option<IpAddr>,
    question: SourceQuestion<'_>,
) -> ProbeResults {
    let [first, second] = &probes.services;
    let services = async {
        let (one, other) = tokio::join!(first.ask(question), second.ask(question));
        [one, other].map(probe_answer)
    };
    let unused_address = async { probe_answer(probes.unused_address.ask(question).await) };

    let ([one, other], unused_address) = collect_answers(services, unused_address).await;
    ProbeResults { agreed, services: [(first.spec(), one), (second.spec(), other)], unused_address }
}

/// The unused address usually never answers, so its query ends shortly after those to the services.
async fn collect_answers(
    services: impl Future<Output = [ProbeAnswer; 2]>,
    unused_address: impl Future<Output = ProbeAnswer>,
) -> ([ProbeAnswer; 2], ProbeAnswer) {
    let mut services = pin!(services);
    let mut unused_address = pin!(unused_address);
    tokio::select! {
        answer = &mut unused_address => (services.await, answer),
        answers = &mut services => {
            let late = timeout(LATE_ANSWER_TIME, unused_address).await;
            (answers, late.unwrap_or(ProbeAnswer::Nothing))
        }
    }
}

fn probe_answer(answer: Result<Opinion, SourceError>) -> ProbeAnswer {
    match answer {
        Ok(Opinion::Address(address)) => ProbeAnswer::Address(address),
        Ok(Opinion::NoAddress) => ProbeAnswer::Other,
        // An error status or unexpected content means that an answer arrived. Any other failure
        // means that there was none.
        Err(SourceError { fault, .. })
            if fault.status.is_some() || fault.class == FaultClass::Unexpected =>
        {
            ProbeAnswer::Other
        }
        Err(_) => ProbeAnswer::Nothing,
    }
}

/// Draws the conclusion from the answers.
pub fn judge(observations: &ProbeResults) -> InterceptionFinding {
    let ProbeResults { agreed, services, unused_address } = observations;
    if *unused_address != ProbeAnswer::Nothing {
        return InterceptionFinding::UnusedAddressAnswered(*unused_address);
    }
    let is_wrong = |answer: ProbeAnswer| match answer {
        ProbeAnswer::Address(address) => agreed.is_some_and(|agreed| agreed != address),
        ProbeAnswer::Other => true,
        ProbeAnswer::Nothing => false,
    };
    let [(first, one), (second, other)] = services;
    match (one, other) {
        (ProbeAnswer::Nothing, ProbeAnswer::Nothing) => InterceptionFinding::Blocked,
        (ProbeAnswer::Other, ProbeAnswer::Other) => InterceptionFinding::ImplausibleAnswers,
        (ProbeAnswer::Address(address), _) if one == other && is_wrong(*one) => {
            InterceptionFinding::SameWrongAddress(*address)
        }
        _ if is_wrong(*one) => InterceptionFinding::Doubtful(first.clone()),
        _ if is_wrong(*other) => InterceptionFinding::Doubtful(second.clone()),
        _ if agreed.is_none() => InterceptionFinding::Unknown,
        _ => InterceptionFinding::Clear,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> ProbeAnswer {
        ProbeAnswer::Address(text.parse().expect("an address"))
    }

    fn finding(
        agreed: Option<&str>,
        one: ProbeAnswer,
        other: ProbeAnswer,
        unused_address: ProbeAnswer,
    ) -> InterceptionFinding {
        let services = [("one".to_owned(), one), ("other".to_owned(), other)];
        let agreed = agreed.map(|agreed| agreed.parse().expect("an address"));
        judge(&ProbeResults { agreed, services, unused_address })
    }

    #[test]
    fn the_built_in_probes_are_valid_and_serve_both_families() {
        let probes = InterceptionProbes::built_in();
        for family in dynflare_core::address::Family::BOTH {
            assert!(
                probes.services.iter().all(|dns| dns.supports_family(family))
                    && probes.unused_address.supports_family(family)
            );
        }
    }

    #[test]
    fn each_combination_of_answers_has_its_finding() {
        let (mine, wrong, else_) =
            (address("203.0.113.7"), address("198.51.100.1"), address("198.51.100.2"));
        let (no, odd) = (ProbeAnswer::Nothing, ProbeAnswer::Other);
        let true_ = Some("203.0.113.7");
        let doubtful = |service: &str| InterceptionFinding::Doubtful(service.to_owned());
        let same =
            InterceptionFinding::SameWrongAddress("198.51.100.1".parse().expect("an address"));
        for (agreed, one, other, unused_address, expected) in [
            (true_, mine, mine, no, InterceptionFinding::Clear),
            (true_, mine, no, no, InterceptionFinding::Clear),
            (true_, mine, mine, mine, InterceptionFinding::UnusedAddressAnswered(mine)),
            (true_, no, no, odd, InterceptionFinding::UnusedAddressAnswered(odd)),
            (None, no, no, wrong, InterceptionFinding::UnusedAddressAnswered(wrong)),
            (true_, wrong, wrong, no, same),
            (true_, odd, odd, no, InterceptionFinding::ImplausibleAnswers),
            (None, odd, odd, no, InterceptionFinding::ImplausibleAnswers),
            (true_, wrong, mine, no, doubtful("one")),
            (true_, mine, odd, no, doubtful("other")),
            (true_, wrong, else_, no, doubtful("one")),
            (true_, no, wrong, no, doubtful("other")),
            (true_, no, no, no, InterceptionFinding::Blocked),
            (None, wrong, wrong, no, InterceptionFinding::Unknown),
            (None, mine, no, no, InterceptionFinding::Unknown),
        ] {
            let found = finding(agreed, one, other, unused_address);
            assert_eq!(found, expected, "{agreed:?} {one:?} {other:?} {unused_address:?}");
        }
    }

    #[dynflare_testkit::test(start_paused)]
    async fn the_unused_address_only_counts_shortly_after_the_services() {
        for (delay, expected) in
            [(0, ProbeAnswer::Other), (150, ProbeAnswer::Other), (1000, ProbeAnswer::Nothing)]
        {
            let unused_address = async {
                tokio::time::sleep(Duration::from_millis(delay)).await;
                ProbeAnswer::Other
            };
            let answers = collect_answers(async { [ProbeAnswer::Other; 2] }, unused_address).await;
            assert_eq!(answers, ([ProbeAnswer::Other; 2], expected), "{delay} ms");
        }
    }
}
