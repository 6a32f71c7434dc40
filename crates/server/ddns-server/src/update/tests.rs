//! Tests the update endpoint with complete requests, without sockets.

use super::account::UpdateAccount;
use super::counters::UpdateCounters;
use super::endpoint::{UpdateEndpoint, UpdateEndpointSettings};
use super::handler::fake::Fake;
use super::handler::{DesiredAddress, UpdateOutcome, UpdateRefusal};
use super::rate::ClientRateLimit;
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_login::password::{HashedPassword, HashedToken};
use dynflare_net::http_server::client_address::{ForwardingMethod, TrustedProxies};
use dynflare_net::http_server::metrics;
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use dynflare_net::secret::Secret;
use dynflare_server_settings::NamePattern;
use hyper::Method;
use hyper::header::{
    AUTHORIZATION, HeaderMap, HeaderName, HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE,
};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

const TOKEN: &str = "a-token-of-the-fleet";

struct Stage {
    endpoint: UpdateEndpoint,
    setter: Arc<Fake>,
    headers: HeaderMap,
    peer: &'static str,
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn account(
    account_name: &str,
    password: Option<HashedPassword>,
    names: &[&str],
    families: &[Family],
) -> UpdateAccount {
    let names = names.iter().map(|text| text.parse().expect("a pattern")).collect();
    let token = password.is_none().then(|| HashedToken::from_token(&Secret::new(TOKEN)));
    UpdateAccount {
        name: account_name.into(),
        password,
        token,
        names,
        reserved_names: Arc::default(),
        families: families.to_vec(),
    }
}

fn settings() -> UpdateEndpointSettings {
    let blocks = ["203.0.113.0/24", "198.51.100.0/24", "2001:db8::/32"];
    UpdateEndpointSettings {
        accounts: vec![
            account(
                "home",
                Some(quick("right")),
                &["home.example.org", "xn--bcher-kva.example.org"],
                &Family::BOTH,
            ),
            account("six", Some(quick("right six")), &["six.example.org"], &[Family::V6]),
            account("fleet", None, &["*.fleet.example.org"], &Family::BOTH),
        ],
        allow: blocks.iter().map(|block| block.parse().expect("a prefix")).collect(),
        shared_logins: None,
        trusted_proxies: TrustedProxies::default(),
        per_account: ClientRateLimit::per_minute(60),
        per_address: ClientRateLimit::per_minute(120),
    }
}

impl Stage {
    fn new() -> Self {
        Self::with(settings())
    }

    fn with(settings: UpdateEndpointSettings) -> Self {
        let handler = Arc::new(Fake::default());
        let endpoint = UpdateEndpoint::new(settings, handler.clone(), None, Arc::default())
            .expect("randomness");
        let stage =
            Self { endpoint, setter: handler, headers: HeaderMap::new(), peer: "203.0.113.9:4711" };
        stage.head("authorization", "Basic aG9tZTpyaWdodA==")
    }

    fn head(mut self, key: &'static str, value: &str) -> Self {
        let value = HeaderValue::from_str(value).expect("a value");
        self.headers.insert(HeaderName::from_static(key), value);
        self
    }

    fn bare(mut self) -> Self {
        self.headers.remove(AUTHORIZATION);
        self
    }

    fn from(mut self, peer: &'static str) -> Self {
        self.peer = peer;
        self
    }

    async fn ask(&self, method: Method, path: &str, query: &str) -> ServerResponse {
        self.post(method, path, query, b"").await
    }

    async fn post(&self, method: Method, path: &str, query: &str, body: &[u8]) -> ServerResponse {
        let peer = self.peer.parse().expect("a socket address");
        let headers = &self.headers;
        let request = IncomingRequest {
            peer,
            proxy_header: None,
            method: &method,
            path,
            query: Some(query),
            headers,
            body,
        };
        match self.endpoint.answer(&request) {
            EventualResponse::Now(response) => response,
            EventualResponse::Later(response) => response.await,
        }
    }

    /// Status and body of an update request.
    async fn update(&self, query: &str) -> (u16, String) {
        let response = self.ask(Method::GET, "/nic/update", query).await;
        (response.status, response.body)
    }
}

fn reply(status: u16, body: &str) -> (u16, String) {
    (status, body.to_owned())
}

#[dynflare_testkit::test]
async fn returns_good_and_then_nochg_in_the_order_of_the_names() {
    let stage = Stage::new();
    let query = "hostname=home.example.org,other.example.org,home,B%C3%BCcher.example.org.,\
        HOME.example.org&myip=203.0.113.7,2001:db8::7";
    let expected = |code: &str| {
        reply(
            200,
            &format!(
                "{code} 203.0.113.7,2001:db8::7\n\
                 nohost\n\
                 notfqdn\n\
                 {code} 203.0.113.7,2001:db8::7\n\
                 {code} 203.0.113.7,2001:db8::7\n"
            ),
        )
    };
    assert_eq!(stage.update(query).await, expected("good"));
    assert_eq!(stage.update(query).await, expected("nochg"));
    let updates = stage.setter.updates.lock().clone();
    assert_eq!(updates.len(), 4, "a repeated name is only updated once");
    assert_eq!(
        (updates[0].client_address, &*updates[0].identity.account),
        (IpAddr::from([203, 0, 113, 9]), "home")
    );
    assert_eq!(stage.ask(Method::GET, "/v3/update", query).await.body, expected("nochg").1);
}

#[dynflare_testkit::test]
async fn the_default_is_the_clients_address_and_the_other_family_stays() {
    let stage = Stage::new();
    assert_eq!(stage.update("hostname=home.example.org").await, reply(200, "good 203.0.113.9\n"));
    let stage = stage.from("[2001:db8::9]:4711");
    assert_eq!(
        stage.update("hostname=home.example.org&myip=").await,
        reply(200, "good 2001:db8::9\n")
    );
    assert_eq!(
        stage.setter.address("home.example.org", Family::V4),
        Some(IpAddr::from([203, 0, 113, 9]))
    );
    let stage = stage.from("[::ffff:203.0.113.9]:4711");
    assert_eq!(stage.update("hostname=home.example.org").await, reply(200, "nochg 203.0.113.9\n"));
    assert_eq!(stage.update("hostname=home.example.org&offline=YES").await, reply(200, "good\n"));
    assert_eq!(stage.setter.address("home.example.org", Family::V4), None);
    assert_eq!(stage.setter.address("home.example.org", Family::V6), None);
}

/// An account with two devices behind the router.
fn with_devices() -> Stage {
    let mut settings = settings();
    let device =
        |text, host_id: &str| NamePattern::Device(name(text), host_id.parse().expect("a host ID"));
    settings.accounts[0].names.extend([
        device("nas.example.org", "::1234"),
        device("printer.example.org", "mac(02:00:5e:00:53:01)"),
    ]);
    Stage::with(settings)
}

#[dynflare_testkit::test]
async fn the_prefix_of_a_router_updates_the_devices_behind_it() {
    let stage = with_devices();
    let request = "hostname=home.example.org&myip=203.0.113.7,2001:db8:0:1::1&ip6lanprefix=";
    assert_eq!(
        stage.update(&format!("{request}2001:db8:1:4567::/59")).await,
        reply(
            200,
            "good 203.0.113.7,2001:db8:0:1::1\ngood 2001:db8:1:4567::1234\n\
             good 2001:db8:1:4567:0:5eff:fe00:5301\n"
        )
    );
    assert_eq!(
        stage.setter.address("nas.example.org", Family::V4),
        None,
        "IPv4 leads to the router"
    );
    // The second of two URLs, without addresses.
    assert_eq!(
        stage.update("hostname=home.example.org&ip6lanprefix=2001:db8:1:8::/64").await,
        reply(200, "good 2001:db8:1:8::1234\ngood 2001:db8:1:8:0:5eff:fe00:5301\n")
    );
    assert_eq!(
        stage.setter.address("home.example.org", Family::V6),
        Some("2001:db8:0:1::1".parse().expect("an address"))
    );
    // A device can also be one of the names, and gets the router's IPv4 address then.
    assert_eq!(
        stage
            .update("hostname=nas.example.org&myip=203.0.113.7,2001:db8:0:1::1,2001:db8:1:8::/64")
            .await,
        reply(200, "good 203.0.113.7,2001:db8:1:8::1234\nnochg 2001:db8:1:8:0:5eff:fe00:5301\n")
    );
    assert_eq!(
        stage.update("ip6lanprefix=2001:db8:1:8::/64").await,
        reply(200, "nochg 2001:db8:1:8::1234\nnochg 2001:db8:1:8:0:5eff:fe00:5301\n")
    );
}

#[dynflare_testkit::test]
async fn a_prefix_that_cannot_be_used_is_reported_in_the_first_line() {
    let stage = with_devices();
    for (prefix, reason) in [
        ("2001:db8:1::/80", "2001:db8:1::/80 is not an IPv6 prefix with a length of up to 64"),
        ("fd00:1::/64", "fd00:1::1234 is not public: unique local (RFC 4193) (fc00::/7)"),
    ] {
        let query = format!("hostname=home.example.org&myip=203.0.113.7&ip6lanprefix={prefix}");
        let (_, body) = stage.update(&query).await;
        assert!(body.starts_with(&format!("dnserr {reason}\n")), "{body}");
        assert!(
            body.ends_with(" 203.0.113.7\n"),
            "the router's own address is still updated: {body}"
        );
    }
    let (_, body) =
        Stage::new().update("hostname=home.example.org&ip6lanprefix=2001:db8:1::/64").await;
    assert_eq!(
        body,
        "dnserr the prefix cannot be used, because no name of this account has a host ID\n"
    );
    // Without devices, a prefix next to an address does no harm.
    let query = "hostname=home.example.org&myip=203.0.113.7&ip6lanprefix=2001:db8:1::/64";
    assert_eq!(Stage::new().update(query).await, reply(200, "good 203.0.113.7\n"));
}

#[dynflare_testkit::test]
async fn a_forwarded_address_only_counts_from_a_trusted_proxy() {
    let trusted_proxies = TrustedProxies {
        proxies: vec!["203.0.113.9/32".parse().expect("a prefix")],
        method: ForwardingMethod::XForwardedFor,
    };
    let stage = Stage::with(UpdateEndpointSettings { trusted_proxies, ..settings() })
        .head("x-forwarded-for", "198.51.100.4");
    assert_eq!(stage.update("hostname=home.example.org").await, reply(200, "good 198.51.100.4\n"));
    let stage = stage.from("203.0.113.10:4711");
    assert_eq!(stage.update("hostname=home.example.org").await, reply(200, "good 203.0.113.10\n"));
    let stage = stage.from("203.0.113.9:4711").head("x-forwarded-for", "unknown");
    assert_eq!(stage.update("hostname=home.example.org").await.0, 400);
}

#[dynflare_testkit::test]
async fn the_address_of_a_proxy_is_never_used_for_its_client() {
    let trusted_proxies = TrustedProxies {
        proxies: vec!["203.0.113.9/32".parse().expect("a prefix")],
        ..TrustedProxies::default()
    };
    let stage =
        Stage::with(UpdateEndpointSettings { trusted_proxies, allow: Vec::new(), ..settings() });
    let expected = reply(200, "dnserr the proxy does not forward the client's address\n");
    assert_eq!(stage.update("hostname=home.example.org").await, expected);
}

#[dynflare_testkit::test]
async fn an_unpublishable_address_is_refused_and_never_replaced_by_the_clients() {
    let stage = Stage::new();
    for (query, expected) in [
        (
            "myip=10.0.0.1",
            "dnserr 10.0.0.1 is not public: private use (RFC 1918) (10.0.0.0/8)\nnohost\n",
        ),
        (
            "myip=fd00::1",
            "dnserr fd00::1 is not public: unique local (RFC 4193) (fc00::/7)\nnohost\n",
        ),
        ("myip=<ipaddr>", "dnserr invalid address ?ipaddr?\nnohost\n"),
        ("myip=good", "dnserr invalid address ????\nnohost\n"),
        (
            "myip=::ffff:203.0.113.7",
            "dnserr ::ffff:203.0.113.7 is not public: IPv4-mapped (RFC 4291) (::ffff:0.0.0.0/96)\n\
             nohost\n",
        ),
    ] {
        let (status, body) =
            stage.update(&format!("hostname=home.example.org,x.example.org&{query}")).await;
        assert_eq!(status, 200);
        let plain = |text: &str| text.split(" (").next().unwrap_or_default().to_owned();
        assert_eq!(plain(&body), plain(expected), "{query}: {body}");
        assert!(body.ends_with("\nnohost\n"), "{body}");
    }
    assert!(stage.setter.updates.lock().is_empty(), "no update reached the handler");
}

#[dynflare_testkit::test]
async fn a_router_is_only_advised_to_leave_out_its_address_if_that_works() {
    for (myip, peer, is_advised) in [
        ("192.168.0.20", "203.0.113.9:4711", true),
        ("192.168.0.20", "192.168.0.20:4711", false),
        ("192.168.0.20", "[2001:db8::9]:4711", false),
        // The sender's address is shared with other customers.
        ("100.72.3.4", "203.0.113.9:4711", false),
        // With a prefix, the sender's address is never used.
        ("192.168.0.20&ip6lanprefix=2001:db8::/64", "203.0.113.9:4711", false),
    ] {
        let stage = Stage::new().from(peer);
        let (_, body) = stage.update(&format!("hostname=home.example.org&myip={myip}")).await;
        assert!(body.starts_with("dnserr 1") && body.contains(" is not public: "), "{body}");
        assert_eq!(body.ends_with("remove myip from the update URL\n"), is_advised, "{body}");
    }
}

#[dynflare_testkit::test]
async fn a_refused_address_does_not_stop_the_other_family() {
    let (v4, v6) = (Some("203.0.113.7"), Some("2001:db8::7"));
    for (query, reason, expected) in [
        ("myip=100.72.3.4,2001:db8::7", "100.72.3.4 is not public", [None, v6]),
        ("myip=192.0.0.2&myip6=2001:db8::7", "192.0.0.2 is not public", [None, v6]),
        ("myip=<ipaddr>,2001:db8::7", "invalid address ?ipaddr?", [None, v6]),
        (
            "myip=203.0.113.8,203.0.113.9,2001:db8::7",
            "203.0.113.8 and 203.0.113.9 cannot",
            [None, v6],
        ),
        ("myip=203.0.113.7,fd00::1", "fd00::1 is not public", [v4, None]),
        ("myip=203.0.113.7,<ip6addr>", "invalid address ?ip6addr?", [v4, None]),
    ] {
        let stage = Stage::new();
        let (_, body) = stage.update(&format!("hostname=home.example.org&{query}")).await;
        let published = Family::BOTH.map(|family| stage.setter.address("home.example.org", family));
        assert_eq!(
            published,
            expected.map(|text| text.map(|text| text.parse().expect("an address"))),
            "{query}"
        );
        let end = format!("; {} is published\n", expected[0].or(expected[1]).expect("one family"));
        assert!(
            body.starts_with(&format!("dnserr {reason}")) && body.ends_with(&end),
            "{query}: {body}"
        );
    }
    // The client must repeat the request if the other family is not written yet.
    let stage = Stage::new();
    let postponed = UpdateOutcome::Postponed(Fault::new(FaultClass::Unavailable, "no answer"));
    stage.setter.outcomes.lock().insert(name("home.example.org"), postponed);
    assert_eq!(
        stage.update("hostname=home.example.org&myip=100.72.3.4,2001:db8::7").await,
        reply(200, "911\n")
    );
}

#[dynflare_testkit::test]
async fn a_url_with_unreplaced_placeholders_changes_nothing() {
    let stage = Stage::new();
    let own_path = "system=dyndns&hostname=home.example.org&myip=203.0.113.7";
    let (_, body) = stage.update(&format!("hostname=%h&myip=%i/nic/update?{own_path}")).await;
    assert_eq!(body, "notfqdn\ndnserr invalid address %i/nic/update?system?dyndns\n");
    assert_eq!(stage.update(own_path).await, reply(200, "good 203.0.113.7\n"));
}

#[dynflare_testkit::test]
async fn an_account_only_updates_its_own_address_families() {
    let stage = Stage::new().head("authorization", "Basic c2l4OnJpZ2h0IHNpeA==");
    let both = "hostname=six.example.org&myip=203.0.113.7&myip6=2001:db8::7";
    assert_eq!(stage.update(both).await, reply(200, "good 2001:db8::7\n"));
    assert_eq!(stage.setter.address("six.example.org", Family::V4), None);
    let (_, body) = stage.update("hostname=six.example.org&myip=203.0.113.7").await;
    assert_eq!(body, "dnserr this account may not set addresses of this family\n");
    assert_eq!(stage.update("hostname=six.example.org&offline=yes").await, reply(200, "good\n"));
    let updates = stage.setter.updates.lock().clone();
    assert_eq!(
        updates.last().map(|update| (update.v4, update.v6)),
        Some((DesiredAddress::Keep, DesiredAddress::Offline))
    );
}

#[dynflare_testkit::test]
async fn rejects_too_many_names_and_none() {
    let stage = Stage::new();
    let many = vec!["home.example.org"; 21].join(",");
    assert_eq!(
        stage.update(&format!("hostname={many}&myip=203.0.113.7")).await,
        reply(200, "numhost\n")
    );
    let twenty = vec!["home.example.org"; 20].join(",");
    let (_, body) = stage.update(&format!("hostname={twenty}&myip=203.0.113.7")).await;
    assert_eq!(body.lines().count(), 20);
    assert_eq!(stage.update("myip=203.0.113.7").await, reply(200, "notfqdn\n"));
}

#[dynflare_testkit::test]
async fn invalid_credentials_return_401_or_200_if_sent_in_the_query() {
    let query = "hostname=home.example.org&myip=203.0.113.7";
    let stage = Stage::new().bare();
    let response = stage.ask(Method::GET, "/nic/update", query).await;
    assert_eq!((response.status, response.body.as_str()), (401, "badauth\n"));
    assert!(response.headers.iter().any(|(name, value)| name == WWW_AUTHENTICATE
        && value.to_str().is_ok_and(|value| value.starts_with("Basic realm="))));
    let wrong = stage.head("authorization", "Basic aG9tZTp3cm9uZw==");
    assert_eq!(wrong.update(query).await, reply(401, "badauth\n"));
    let unknown_user = wrong.head("authorization", "Basic bm9ib2R5Ondyb25n");
    assert_eq!(
        unknown_user.update(query).await,
        reply(401, "badauth\n"),
        "an unknown account gets the same response"
    );
    let stage = unknown_user.bare();
    assert_eq!(
        stage.update(&format!("{query}&user=home&pass=wrong")).await,
        reply(200, "badauth\n")
    );
    assert_eq!(
        stage.update(&format!("{query}&user=nobody&pass=wrong")).await,
        reply(200, "badauth\n")
    );
    assert_eq!(
        stage.update(&format!("{query}&user=home&pass=right")).await,
        reply(200, "good 203.0.113.7\n")
    );
    let form = b"hostname=home.example.org&myip=203.0.113.7&username=home&password=right";
    assert_eq!(stage.post(Method::POST, "/nic/update", "", form).await.body, "nochg 203.0.113.7\n");
    let head =
        stage.ask(Method::HEAD, "/nic/update", &format!("{query}&user=home&pass=right")).await;
    assert_eq!((head.status, head.body.as_str()), (405, "badagent\n"));
}

#[dynflare_testkit::test]
async fn a_page_of_another_site_cannot_use_credentials_stored_in_the_browser() {
    let query = "hostname=home.example.org&myip=203.0.113.7";
    let mut stage = Stage::new();
    // Host names in one zone are the same site, but may have different owners.
    for site in ["cross-site", "same-site"] {
        stage = stage.head("sec-fetch-site", site);
        assert_eq!(stage.update(query).await.0, 403, "{site}");
    }
    assert!(stage.setter.updates.lock().is_empty());
    for (site, code) in [("none", "good"), ("same-origin", "nochg")] {
        stage = stage.head("sec-fetch-site", site);
        assert_eq!(
            stage.update(query).await,
            reply(200, &format!("{code} 203.0.113.7\n")),
            "{site}"
        );
    }
}

#[dynflare_testkit::test]
async fn a_token_is_sufficient_and_only_updates_its_own_names() {
    let stage = Stage::new().head("authorization", &format!("Bearer {TOKEN}"));
    let query = "hostname=a.fleet.example.org,home.example.org&myip=203.0.113.7";
    assert_eq!(stage.update(query).await, reply(200, "good 203.0.113.7\nnohost\n"));
    let stage = stage.head("authorization", "Bearer another");
    assert_eq!(stage.update(query).await, reply(401, "badauth\n"));
}

#[dynflare_testkit::test]
async fn wrong_passwords_lock_out_their_client_but_not_the_owner() {
    let query = "hostname=home.example.org&myip=203.0.113.7";
    let mut stage = Stage::new().from("198.51.100.66:1").bare();
    for guess in 0..5 {
        let (_, body) = stage.update(&format!("{query}&user=home&pass=guess{guess}")).await;
        assert_eq!(body, "badauth\n");
    }
    // Even the correct password is refused now, because any other response would confirm it.
    let (status, body) = stage.update(&format!("{query}&user=home&pass=right")).await;
    assert!(status == 200 && body.starts_with("911 try again in "), "{status} {body}");
    stage.headers.insert(AUTHORIZATION, HeaderValue::from_static("Basic aG9tZTpyaWdodA=="));
    let response = stage.ask(Method::GET, "/nic/update", query).await;
    assert_eq!(response.status, 429);
    assert!(response.headers.iter().any(|(name, _)| name == RETRY_AFTER));
    let stage = stage.from("203.0.113.9:1");
    assert_eq!(
        stage.update(query).await,
        reply(200, "good 203.0.113.7\n"),
        "the owner can log in from another address"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn too_frequent_requests_are_delayed_and_then_blocked_as_abuse() {
    let slow = ClientRateLimit { burst: 2, interval: Duration::from_secs(60) };
    let stage = Stage::with(UpdateEndpointSettings {
        per_account: slow,
        per_address: ClientRateLimit { burst: 1000, interval: Duration::from_millis(1) },
        ..settings()
    });
    let query = "hostname=home.example.org&myip=203.0.113.7";
    assert_eq!(stage.update(query).await, reply(200, "good 203.0.113.7\n"));
    assert_eq!(stage.update(query).await, reply(200, "nochg 203.0.113.7\n"));
    assert_eq!(stage.update(query).await, reply(429, "911 try again in 60 seconds\n"));
    for _ in 0..40 {
        stage.update(query).await;
    }
    assert_eq!(stage.update(query).await, reply(429, "abuse try again in 2400 seconds\n"));
    tokio::time::advance(Duration::from_secs(2401)).await;
    assert_eq!(stage.update(query).await, reply(200, "nochg 203.0.113.7\n"));
    let by_address = UpdateEndpointSettings { per_address: slow, ..settings() };
    let stage = Stage::with(by_address).bare();
    for _ in 0..2 {
        assert_eq!(stage.update(query).await.0, 401);
    }
    assert_eq!(stage.update(query).await, reply(429, "911 try again in 60 seconds\n"));
}

#[dynflare_testkit::test]
async fn the_outcome_of_the_handler_is_returned_without_its_reasons() {
    let stage = Stage::new();
    let query = "hostname=home.example.org&myip=203.0.113.7";
    let fault = Fault::new(FaultClass::Unavailable, "the provider cannot be reached at 192.0.2.1");
    for (outcome, expected) in [
        (UpdateOutcome::Refused(UpdateRefusal::NoZone), "nohost\n"),
        (
            UpdateOutcome::Refused(UpdateRefusal::Foreign("the record is somebody's".into())),
            "!yours\n",
        ),
        (UpdateOutcome::Refused(UpdateRefusal::Rejected("the guard says no".into())), "dnserr\n"),
        (UpdateOutcome::Postponed(fault), "911\n"),
    ] {
        stage.setter.outcomes.lock().insert(name("home.example.org"), outcome);
        assert_eq!(stage.update(query).await, reply(200, expected));
    }
}

#[dynflare_testkit::test]
async fn opnsense_gets_errors_as_http_status_because_it_ignores_return_codes() {
    let stage = Stage::new().head("user-agent", "OPNsense-dyndns");
    assert_eq!(
        stage.update("hostname=home.example.org&myip=203.0.113.7").await,
        reply(200, "good 203.0.113.7\n")
    );
    assert_eq!(stage.update("hostname=other.example.org").await, reply(403, "nohost\n"));
    assert_eq!(stage.update("hostname=home").await, reply(400, "notfqdn\n"));
    let wrong = stage.bare().update("hostname=home.example.org&username=home&password=wrong").await;
    assert_eq!(wrong, reply(401, "badauth\n"));
}

#[dynflare_testkit::test]
async fn new_settings_apply_from_the_next_request() {
    let stage = Stage::new();
    let query = "hostname=home.example.org&myip=203.0.113.7";
    assert_eq!(stage.update(query).await, reply(200, "good 203.0.113.7\n"));
    let mut other = settings();
    other.accounts[0] = account("home", Some(quick("new")), &["home.example.org"], &Family::BOTH);
    stage.endpoint.reconfigure(other).expect("randomness");
    assert_eq!(stage.update(query).await, reply(401, "badauth\n"));
    stage.endpoint.reconfigure(settings()).expect("randomness");
    assert_eq!(
        stage.update(query).await,
        reply(200, "nochg 203.0.113.7\n"),
        "a password that was wrong can become valid again"
    );
}

#[dynflare_testkit::test]
async fn checkip_returns_the_traditional_page() {
    let stage = Stage::new().bare();
    let response = stage.ask(Method::GET, "/nic/checkip", "").await;
    assert_eq!((response.status, response.content_type), (200, "text/html; charset=utf-8"));
    assert_eq!(
        response.body,
        "<html><head><title>Current IP Check</title></head><body>Current IP Address: \
         203.0.113.9</body></html>\r\n"
    );
    assert_eq!(stage.ask(Method::GET, "/nic/other", "").await.status, 404);
    assert!(
        UpdateEndpoint::owns("/nic/update")
            && UpdateEndpoint::owns("/nic/checkip/")
            && !UpdateEndpoint::owns("/")
    );
}

#[dynflare_testkit::test]
async fn counts_responses_and_password_checks() {
    let counters = Arc::new(UpdateCounters::default());
    let endpoint =
        UpdateEndpoint::new(settings(), Arc::new(Fake::default()), None, counters.clone());
    let stage = Stage { endpoint: endpoint.expect("randomness"), ..Stage::new() };
    stage.update("hostname=home.example.org,x.example.org&myip=203.0.113.7").await;
    let text = metrics::text(&counters.read(), metrics::MetricsFormat::Prometheus);
    let counted = text.lines().filter(|line| !line.starts_with('#') && !line.ends_with(" 0"));
    assert_eq!(
        counted.collect::<Vec<_>>(),
        [
            "dynflare_serve_answers_total{answer=\"good\"} 1",
            "dynflare_serve_answers_total{answer=\"nohost\"} 1",
            "dynflare_serve_password_checks_total{result=\"right\"} 1"
        ]
    );
}

/// A hash with minimal cost, for fast tests.
pub(super) fn quick(password: &str) -> HashedPassword {
    HashedPassword::hash_with_cost(&Secret::new(password), (8, 1, 1)).expect("randomness")
}
