//! Asks a local DNS server such as Pi-hole for the HTTPS records of its hostnames, as a browser
//! does. [`forwarded_https`] explains why an answer keeps the browser out.

use crate::findings::{Finding, FindingSubject};
use dynflare_config::Settings;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer, Resolvers};
use dynflare_net::Network;
use dynflare_net::connection::resolve::resolve;
use dynflare_report::event::RecordEvent;
use dynflare_report::forwarded_https::{self, ForwardedDomain};
use dynflare_round_setup::time_limit;
use std::time::Duration;
use tokio::time::timeout;

const DNS_PORT: u16 = 53;

/// The time for finding one server and asking it.
const QUERY_TIME: Duration = Duration::from_secs(3);

/// What a server has returned for the tested hostnames.
enum Answer<'d> {
    HttpsRecord(&'d DomainName),
    NoRecords,
}

/// Tests a few hostnames for each domain and server.
pub(super) async fn check(
    settings: &Settings,
    events: &[RecordEvent],
    state: &SavedState,
    network: &Network,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    for domain in forwarded_https::find_candidates(settings, events, state) {
        let query = ask_server(&domain, settings, network);
        let answer = timeout(time_limit(settings, QUERY_TIME), query).await.ok().flatten();

        let finding = match answer {
            Some(Answer::HttpsRecord(name)) => Finding::warning(
                FindingSubject::Record,
                format!(
                    "`{}` returns an HTTPS record for {name}, so browsers at home may be unable to \
                     open it",
                    domain.account
                ),
            ),
            Some(Answer::NoRecords) if domain.has_active_proxy => continue,
            _ if domain.is_likely() => Finding::prominent_note(
                FindingSubject::Record,
                format!("{}; this could not be tested at `{}`", domain.message(), domain.account),
            ),
            _ => continue,
        };
        findings.push(finding.hint(domain.remedy()));
    }
    findings
}

/// Asks the host of the account's API. `None` if it does not answer, or if there is nothing to ask.
async fn ask_server<'d>(
    domain: &'d ForwardedDomain,
    settings: &Settings,
    network: &Network,
) -> Option<Answer<'d>> {
    if domain.names_to_test.is_empty() {
        return None;
    }

    let hosts = settings.accounts.get(&domain.account)?.hosts();
    let resolvers = Resolvers::Addresses(resolve(hosts.first()?, DNS_PORT, None).await.ok()?);

    let options = ConfirmationSettings { resolvers, ..ConfirmationSettings::default() };
    let confirmer = Confirmer::new(network.clone(), options);
    for name in &domain.names_to_test {
        let key = RrSetKey { name: name.clone(), rtype: RecordType::Https };
        if confirmer.has_record(&key).await? {
            return Some(Answer::HttpsRecord(name));
        }
    }
    Some(Answer::NoRecords)
}
