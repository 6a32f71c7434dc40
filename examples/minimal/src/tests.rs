//! Updates over TLS at a fake Cloudflare. The client refuses addresses for documentation, so the
//! services report those of public resolvers. Nothing is sent there.

use super::{CloudflareApi, WantedRecord, address::detect, agent, update_all};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::tls::CertificateAuthority;
use ureq::tls::{Certificate, RootCerts};

const ZONE: &str = "example.org";
const HOME: &str = "home.example.org";
const TOKEN: &str = "0123456789012345678901234567890123456789";
const OLD: &str = "198.51.100.4";
const TRUTH: &str = "9.9.9.9";
const LIE: &str = "9.9.9.10";
const SILENCE: &str = "";

fn cloudflare(records: impl IntoIterator<Item = FakeRecord>) -> FakeCloudflare {
    let cloudflare = FakeCloudflare::new();
    cloudflare.add_token(TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new(ZONE));
    for record in records {
        cloudflare.add_record(ZONE, record);
    }
    cloudflare
}

/// Updates records such as `A:home` with services that give these answers, and returns the errors.
async fn update(
    cloudflare: &FakeCloudflare,
    records: &[&str],
    answers: [&'static str; 5],
) -> Vec<String> {
    let authority = CertificateAuthority::new();
    let identity = authority.loopback();
    let root = Certificate::from_pem(authority.pem().as_bytes()).expect("a certificate");

    let mut services = Vec::new();
    for answer in answers {
        let respond = move |_| async move {
            if answer == SILENCE {
                std::future::pending::<()>().await;
            }
            reply(200, format!("{answer}\n"))
        };
        services.push(TestHttpServer::https(&identity, handler(respond)).await);
    }

    let server = TestHttpServer::https(&identity, cloudflare.handler()).await;
    let api = CloudflareApi {
        agent: agent(RootCerts::new_with_certs(&[root])),
        url: server.base().to_owned(),
        token: TOKEN.to_owned(),
    };
    let parse = |text| WantedRecord::parse(&format!("cloudflare:{ZONE}:{text}")).expect("a record");
    let records: Vec<_> = records.iter().map(parse).collect();

    let run = move || {
        let urls: Vec<_> = services.iter().map(|service| service.base().to_owned()).collect();
        update_all(&api, &records, |family| detect(&api.agent, family, &urls))
    };
    tokio::task::spawn_blocking(run).await.expect("no panic")
}

#[tokio::test]
async fn two_liars_are_outvoted_and_a_record_keeps_its_options() {
    let cloudflare = cloudflare([FakeRecord::new("A", HOME, OLD).ttl(120).comment("mine")]);
    for _ in 0..2 {
        let errors = update(&cloudflare, &["A:home", "A:@"], [LIE, LIE, TRUTH, TRUTH, TRUTH]).await;
        assert_eq!((errors, cloudflare.writes().len()), (vec![], 2));
    }

    let home = &cloudflare.records(ZONE)[0];
    assert_eq!((&*home.content, home.ttl, home.comment.as_deref()), (TRUTH, 120, Some("mine")));
    assert_eq!(cloudflare.contents(ZONE, ZONE, "A"), [TRUTH]);
}

#[tokio::test]
async fn nothing_is_written_without_three_votes_for_a_public_address_of_the_family() {
    let cloudflare = cloudflare([FakeRecord::new("A", HOME, OLD)]);
    for answers in
        [[SILENCE; 5], [LIE, LIE, TRUTH, "<html>", "?"], ["192.168.1.1"; 5], ["2620:fe::fe"; 5]]
    {
        let errors = update(&cloudflare, &["A:home"], answers).await;
        assert!(errors.concat().contains("fewer than three services agree"), "{errors:?}");
    }
    assert_eq!(cloudflare.writes(), []);
}

#[tokio::test]
async fn several_records_and_an_alias_are_refused_without_stopping_other_names() {
    let cloudflare = cloudflare([
        FakeRecord::new("A", HOME, OLD),
        FakeRecord::new("A", HOME, LIE),
        FakeRecord::new("CNAME", "www.example.org", HOME),
    ]);
    let errors = update(&cloudflare, &["A:home", "A:www", "A:nas"], [TRUTH; 5]).await;

    assert!(errors[0].contains("several records") && errors[1].contains("alias"), "{errors:?}");
    assert_eq!(cloudflare.writes().len(), 1);
    assert_eq!(cloudflare.contents(ZONE, "nas.example.org", "A"), [TRUTH]);
}

#[tokio::test]
async fn a_new_ipv6_record_gets_the_proxy_of_its_name() {
    let cloudflare = cloudflare([FakeRecord::new("A", HOME, TRUTH).proxied()]);
    assert_eq!(update(&cloudflare, &["AAAA:home"], ["2620:fe::fe"; 5]).await.concat(), "");

    let created = &cloudflare.records(ZONE)[1];
    assert_eq!((&*created.content, created.proxied), ("2620:fe::fe", true));
}

#[tokio::test]
async fn a_refused_write_is_an_error() {
    let cloudflare = cloudflare([]);
    cloudflare.add_token(TOKEN, FakePermissions::all().read_only());

    let errors = update(&cloudflare, &["A:home"], [TRUTH; 5]).await.concat();
    assert!(errors.contains("403") && !errors.contains(TOKEN), "{errors}");
}
