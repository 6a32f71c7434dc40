//! Failed orders and renewals, and the certificate that stays in use meanwhile.

use super::site::{NAME, Place, binding, notes};
use crate::support::serving::Serving;
use dynflare_ddns_server::acme::ChallengeKind;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::pebble::{BINDING, Pebble, PebbleOptions};

const TLS: [ChallengeKind; 1] = [ChallengeKind::TlsAlpn];

#[dynflare_testkit::test]
async fn saves_and_renews_a_certificate_and_keeps_it_while_renewal_fails() {
    let place = Place::new();
    let options = place.options();
    let Some(pebble) = place.authority(&options) else { return };
    let settings = place.settings(&pebble, NAME, &TLS);
    let site = place.open(settings.clone()).await;
    site.issued(1).await;
    let first = place.ask(&pebble, NAME, "127.0.0.1").await.expect("a certificate");
    site.close().await;
    #[cfg(unix)]
    for file in ["acme.json", "certificate.pem"] {
        use std::os::unix::fs::PermissionsExt;
        let mode = std::fs::metadata(place.folder.join(file))
            .expect("the file exists")
            .permissions()
            .mode();
        assert_eq!(mode & 0o777, 0o600, "{file}");
    }

    // After a restart, the server uses the saved certificate and orders none.
    let site = place.open(settings).await;
    assert_eq!(place.ask(&pebble, NAME, "127.0.0.1").await, Ok(first.clone()));
    place.days_pass(57);
    site.acme.retry_now();
    // It is too early for a renewal, so nothing happens.
    assert_eq!(pebble.orders(), 1);
    place.days_pass(4);
    site.acme.retry_now();
    site.issued(1).await;
    let second = place.ask(&pebble, NAME, "127.0.0.1").await.expect("a certificate");
    assert!(second != first, "it was renewed");
    assert_eq!(pebble.orders(), 2);

    // The authority is unreachable, and the certificate stays in use.
    let address = pebble.address();
    drop(pebble);
    place.days_pass(20);
    site.acme.retry_now();
    let why = site.failed(1).await;
    assert!(why.contains("request to the certificate authority failed: "), "{why}");
    assert!(site.told().contains("the current one is valid for 8 days"), "{}", site.told());

    // The authority has restarted without its accounts, so a new account is created.
    let pebble =
        Pebble::start_again(&options, &place.authority, address).expect("the program is installed");
    assert_eq!(place.ask(&pebble, NAME, "127.0.0.1").await, Ok(second), "the old one is in use");
    site.acme.retry_now();
    site.issued(2).await;
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_err(), "it is issued by the new root");
}

#[dynflare_testkit::test]
async fn succeeds_although_most_nonces_are_refused() {
    let place = Place::new();
    let options = PebbleOptions { refused_nonces: 60, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let site = place.open(place.settings(&pebble, NAME, &TLS)).await;
    site.issued(1).await;
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_ok(), "{}", site.told());
}

#[dynflare_testkit::test]
async fn reuses_valid_authorizations() {
    let place = Place::new();
    let options = PebbleOptions { reused_authorizations: 100, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let site = place.open(place.settings(&pebble, NAME, &TLS)).await;
    site.issued(1).await;
    site.close().await;
    // Without the certificate, a new one is ordered at once. The authorization already exists.
    std::fs::remove_file(place.folder.join("certificate.pem")).expect("the certificate was saved");
    let site = place.open(place.settings(&pebble, NAME, &TLS)).await;
    site.issued(1).await;
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_ok(), "{}", site.told());
    assert_eq!(pebble.orders(), 2);
}

#[dynflare_testkit::test]
async fn tries_the_next_challenge_after_a_failed_one_and_reports_the_reason() {
    let place = Place::new();
    // Another server with an ordinary certificate answers on the port that the authority uses for
    // TLS-ALPN-01.
    let mistaken = Place::new();
    let options = PebbleOptions { tls_port: mistaken.tls_port, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let settings = place.settings(&pebble, NAME, &[ChallengeKind::TlsAlpn, ChallengeKind::Http]);
    let _other = mistaken
        .open(mistaken.settings(&pebble, "other.example.org", &[ChallengeKind::Http]))
        .await;
    let site = place.open(settings).await;
    let why = site.failed(1).await;
    assert!(why.starts_with("TLS-ALPN-01 failed: ddns.example.org: "), "{why}");
    // Without a certificate, TLS connections are refused.
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_err());
    assert!(
        site.told().contains("TLS connections are refused until it is issued"),
        "{}",
        site.told()
    );
    assert!(site.told().contains("there is no valid certificate"), "{}", site.told());
    site.acme.retry_now();
    let standing = site.issued(1).await;
    assert_eq!((standing.failed, standing.last_error), (1, None));
    assert!(place.ask(&pebble, NAME, "127.0.0.1").await.is_ok(), "{}", site.told());
}

// A multi-threaded runtime, because the test blocks a thread while it waits for the authority.
#[dynflare_testkit::test(multi_thread)]
async fn continues_an_order_after_a_restart() {
    let place = Place::new();
    let options = PebbleOptions { slowness: 9, refused_nonces: 0, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let settings = place.settings(&pebble, NAME, &TLS);
    let site = place.open(settings.clone()).await;
    // The authority has been asked to validate the challenge, which takes it some time.
    pebble.wait("Pulled a task");
    let order = notes(&place.folder)["order"]["url"].clone();
    assert!(order.is_string(), "the order is saved before the validation is requested");
    site.close().await;
    let site = place.open(settings).await;
    let standing =
        site.until("the old order ends", |standing| standing.issued + standing.failed > 0).await;
    // If the authority validated the challenge while no server was running, the order has failed,
    // and a new one is needed.
    let missed = pebble.log().contains("set INVALID by completed challenge");
    if standing.failed > 0 {
        assert!(missed, "{}\n{}", site.told(), pebble.log());
        site.acme.retry_now();
        site.issued(1).await;
    }
    assert_eq!(pebble.orders(), if missed { 2 } else { 1 }, "{}", pebble.log());
    assert!(notes(&place.folder)["order"].is_null());
}

#[dynflare_testkit::test]
async fn uses_external_account_binding_if_the_authority_requires_it() {
    let place = Place::new();
    let options = PebbleOptions { binding: true, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let without = place.settings(&pebble, NAME, &TLS);
    let site = place.open(without.clone()).await;
    let why = site.failed(1).await;
    assert!(why.contains("externalAccountRequired"), "{why}");
    site.close().await;
    let mut bound = without;
    bound.binding = Some(binding(BINDING.0, BINDING.1));
    let site = place.open(bound).await;
    site.issued(1).await;
    assert!(!site.told().contains(BINDING.1));
}

#[test]
fn the_configuration_can_name_an_external_account() {
    let place = Place::new();
    let options = PebbleOptions { binding: true, ..place.options() };
    let Some(pebble) = place.authority(&options) else { return };
    let folder = Folder::new();
    let (port, (key_id, key)) = (place.tls_port, BINDING);
    let config = format!(
        "version = 1\n\
         [serve]\n\
         name = \"{NAME}\"\n\
         listen = [\"127.0.0.1:{port}\", \"[::1]:{port}\"]\n\
         [serve.tls]\n\
         acme = true\n\
         directory = \"{}\"\n\
         ca_file = \"{}\"\n\
         eab_key_id = \"{key_id}\"\n\
         eab_key = \"{key}\"\n",
        pebble.directory(),
        place.authority.file().display(),
    );
    let mut serving = Serving::start(&folder, &config, &["web"]);
    serving.says("new certificate for ddns.example.org");
}

#[dynflare_testkit::test]
async fn two_servers_with_one_state_directory_place_a_single_order() {
    let place = Place::new();
    let Some(pebble) = place.authority(&place.options()) else { return };
    let settings = place.settings(&pebble, NAME, &TLS);
    let site = place.open(settings.clone()).await;
    let other = place.keep(settings);
    site.issued(1).await;
    // The second server checks now instead of after a minute.
    other.acme.retry_now();
    other.until("it has the same", |standing| standing.valid_until.is_some()).await;
    assert_eq!(pebble.orders(), 1, "{}", pebble.log());
}
