//! Asks a DNS source for the address.

use dynflare_core::address::Family;
use dynflare_core::quorum::Opinion;
use dynflare_net::{ConnectionRoute, Network, NetworkSettings};
use dynflare_source::{AddressFilters, AnswerDetails, Source, SourceError, SourceQuestion};
use dynflare_testkit::tls::CertificateAuthority;
use parking_lot::Mutex;
use std::time::Duration;

pub(crate) fn question<'a>(
    family: Family,
    network: &'a Network,
    (filters, details): (&'a AddressFilters, &'a Mutex<AnswerDetails>),
) -> SourceQuestion<'a> {
    SourceQuestion {
        family,
        network,
        route: ConnectionRoute::for_family(family),
        timeout: Duration::from_secs(5),
        filters,
        details,
    }
}

pub(crate) async fn ask_over(
    spec: &str,
    family: Family,
    network: &Network,
) -> Result<String, SourceError> {
    let source = Source::parse_spec(spec).expect(spec);
    assert!(source.supports_family(family), "{spec}");
    let (filters, aside) = (AddressFilters::default(), Mutex::default());
    let question = question(family, network, (&filters, &aside));
    match source.ask(question).await? {
        Opinion::Address(address) => Ok(address.to_string()),
        Opinion::NoAddress => panic!("no network source says so"),
    }
}

/// The result of a source over IPv4: the address or the error message.
pub(crate) async fn ask(spec: &str) -> String {
    let network = Network::new(NetworkSettings::default());
    ask_over(spec, Family::V4, &network).await.unwrap_or_else(|failure| failure.fault.to_string())
}

pub(crate) fn trusting(authority: &CertificateAuthority) -> Network {
    let ca_files = vec![authority.file().to_owned()];
    Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() })
}
