//! Updates over TLS at a fake Cloudflare. The client refuses addresses for documentation, so the
//! services report those of public resolvers. Nothing is sent there.

use super::{CloudflareApi, agent, arguments::WantedRecord, update::update_all};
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
    answers: impl IntoIterator<Item = &'static str>,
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
    let credentials = vec![("Authorization", format!("Bearer {TOKEN}"))];
    let agent = agent(RootCerts::new_with_certs(&[root]));
    let api = CloudflareApi::new(agent, server.base(), credentials);
    let parse = |text| WantedRecord::parse(&format!("cloudflare:{ZONE}:{text}")).expect("a record");
    let records = records.iter().map(parse).collect();

    let urls = services.iter().map(|service| format!("{}/?key=s3cret", service.base())).collect();
    let run = move || update_all(&api, &records, &urls);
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
        assert!(errors.concat().contains("no majority of the services agrees"), "{errors:?}");
        assert!(!errors.concat().contains("s3cret"), "{errors:?}");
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
async fn the_majority_of_any_number_of_services_decides() {
    for (answers, expected) in [
        (&[TRUTH][..], TRUTH),
        (&[TRUTH, LIE], OLD),
        (&[TRUTH, SILENCE, TRUTH], TRUTH),
        (&[TRUTH, TRUTH, LIE, "?"], OLD),
    ] {
        let cloudflare = cloudflare([FakeRecord::new("A", HOME, OLD)]);
        update(&cloudflare, &["A:home"], answers.iter().copied()).await;
        assert_eq!(cloudflare.contents(ZONE, HOME, "A"), [expected], "{answers:?}");
    }
}

#[tokio::test]
async fn a_new_record_gets_the_proxy_of_its_name() {
    let cloudflare = cloudflare([FakeRecord::new("AAAA", HOME, "2620:fe::fe").proxied()]);
    assert_eq!(update(&cloudflare, &["A:home"], [TRUTH; 5]).await.concat(), "");

    let records = cloudflare.records(ZONE);
    let created = records.iter().find(|record| record.rtype == "A").expect("it exists");
    assert_eq!((&*created.content, created.proxied), (TRUTH, true));
}

#[tokio::test]
async fn a_direct_record_is_only_refused_if_it_would_reveal_the_address() {
    let site = |address| FakeRecord::new("A", "www.example.org", address).proxied();
    let vpn = FakeRecord::new("A", "vpn.example.org", TRUTH);

    for (existing, records, is_refused) in [
        (vec![site(TRUTH)], &["A:home"][..], true),
        (vec![site(OLD)], &["A:home", "A:www"], true),
        (vec![site(OLD)], &["A:home"], false),
        (vec![site(TRUTH), vpn], &["A:home"], false),
    ] {
        let cloudflare = cloudflare(existing);
        let errors = update(&cloudflare, records, [TRUTH; 5]).await.concat();

        assert_eq!(errors.contains("in Cloudflare's dashboard"), is_refused, "{errors}");
        assert_eq!(cloudflare.contents(ZONE, HOME, "A").is_empty(), is_refused, "{records:?}");
    }
}

#[tokio::test]
async fn a_refused_write_is_an_error() {
    let cloudflare = cloudflare([]);
    cloudflare.add_token(TOKEN, FakePermissions::all().read_only());

    let errors = update(&cloudflare, &["A:home"], [TRUTH; 5]).await.concat();
    assert!(errors.contains("403") && !errors.contains(TOKEN), "{errors}");
}
