//! HTTP requests to a host that the system's resolver cannot find.

use crate::support::http_client::{client, get};
use dynflare_core::fault::FaultClass;
use dynflare_net::{Network, NetworkSettings, RequestEffect};

fn plain_network() -> Network {
    Network::new(NetworkSettings::default())
}

#[dynflare_testkit::test]
async fn names_a_host_that_does_not_exist() {
    // RFC 6761 section 6.4: resolvers answer for `invalid` without a query.
    let error = client(&plain_network(), "http://www.invalid")
        .send(get("/"))
        .await
        .expect_err("no such name");
    assert!(error.to_string().starts_with("cannot resolve www.invalid: "), "{error}");
    assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unavailable);
}

#[dynflare_testkit::test]
async fn mentions_the_unused_proxy_if_a_request_fails() {
    let network = plain_network().with_unused_proxy(Some("$HTTPS_PROXY"));
    let error =
        client(&network, "http://www.invalid").send(get("/")).await.expect_err("no such name");
    assert!(error.to_string().starts_with("cannot resolve www.invalid: "), "{error}");
    assert_eq!(
        error.into_fault(RequestEffect::Read).hint.as_deref(),
        Some(
            "allow this machine to connect to the Internet directly: the proxy in $HTTPS_PROXY is \
             not used"
        )
    );
}
