//! Web sources whose name the system's resolver cannot find.

use crate::support::detection::{TRUE, filters, opinion, panel};
use dynflare_core::address::Family;
use dynflare_core::fault::FaultClass;
use dynflare_core::quorum::QuorumOutcome;
use dynflare_net::{Network, NetworkSettings};
use dynflare_source::{DetectionContext, Source};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};

/// A user-defined source with a vote at this base URL.
fn source(base: &str) -> Source {
    let source = Source::parse_spec(&format!("url:{base}/ip")).expect("a source");
    let id = source.id.clone();
    source.with_operator(id)
}

async fn echo(text: &str) -> FakeEcho {
    FakeEcho::http(EchoAnswer::address(text)).await
}

#[dynflare_testkit::test]
async fn ignores_sources_with_an_unknown_name_or_an_expired_certificate() {
    let authority = CertificateAuthority::new();
    let identity = authority.issue(&["127.0.0.1"], CertificateValidity::Over);
    let over = FakeEcho::https(&identity, EchoAnswer::address("198.51.100.66")).await;
    let echoes = [echo(TRUE).await, echo(TRUE).await, echo(TRUE).await];
    let mut sources = echoes.iter().map(|echo| source(echo.base())).collect::<Vec<_>>();
    sources.push(source("http://source.invalid"));
    sources.push(source(over.base()));
    let ca_files = vec![authority.file().to_owned()];
    let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
    let (rules, filters) = (panel(5), filters());
    let context =
        DetectionContext { sources: &sources, rules: &rules, filters: &filters, network: &network };
    for seed in 0..8 {
        let detection = context
            .detect_parts(Family::V4, &[], seed)
            .await
            .expect("the pool has enough operators");
        assert_eq!(detection.verdict.outcome, QuorumOutcome::Agreed(opinion(TRUE)));
    }
    let everybody = context.ask_all(Family::V4).await;
    let expired =
        everybody.answers.iter().find(|answer| answer.source == 4).expect("the source was asked");
    let fault = expired.result.clone().expect_err("refused").fault;
    assert_eq!(fault.class, FaultClass::Unavailable);
    assert_eq!(
        fault.hint.as_deref(),
        Some("check this machine's clock and its time synchronisation")
    );
    assert_eq!((everybody.verdict.failed.len(), everybody.verdict.ballots.len()), (2, 3));
}
