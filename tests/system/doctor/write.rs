//! `dynflare doctor --write` at a real name server.

use crate::support::doctor_write::{NAME, PASSED, WRITE, ZONE, lab, report};
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, TestTsigKey};

#[dynflare_testkit::test]
async fn tests_a_provider_that_replaces_whole_sets() {
    let (lab, Some(server)) = (lab().await, TestNameServer::start(NameServerKind::Knot)) else {
        return;
    };
    let (address, TestTsigKey { name, algorithm, secret }) = (server.v4(), KEYS[0]);
    let config = format!(
        "records = [\"rfc2136:{ZONE}:A:home\"]\nconfirm = false\n\
         providers.rfc2136 = {{ server = \"{address}\", key = \"{algorithm}:{name}:{secret}\" }}"
    );
    // The record of a killed test.
    server.change(&format!("update add {NAME} 300 A 192.0.2.1\nsend\n"));
    assert_eq!(
        report(&lab.run(&config, &WRITE).await.exits(0)),
        PASSED.replace("cloudflare", "rfc2136")
    );
    assert_eq!(server.read(NAME, "A"), [""; 0]);

    server.change(&format!("update add {NAME} 300 A 203.0.113.9\nsend\n"));
    assert_eq!(
        report(&lab.run(&config, &WRITE).await.exits(1)),
        "rfc2136: prepare ok, create failed (invalid)"
    );
    assert_eq!(server.read(NAME, "A"), ["203.0.113.9"]);
}
