//! The configuration and the state directory of a server with version 0.1.0. Later versions must
//! read every value in them.
//!
//! The files are unchanged. The server had a zone of its own and one at a test server with the API
//! of Cloudflare, which was stopped before the last two updates. A test certificate authority has
//! issued its certificate.

use crate::support::serving::{Serving, get};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::nameserver::{clients_installed, read};
use std::fs;

const CONFIG: &str = include_str!("released/serve.toml");
const ZONES: &[u8] = include_bytes!("released/zones.db");
const PENDING_UPDATES: &str = include_str!("released/wishes.json");

/// The token of the provider in the configuration.
const PROVIDER_TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
/// The token of the account `nas`. The configuration contains its hash.
const ACCOUNT_TOKEN: &str = "t2rlblep7x2eghlxe5665whzgafn3mjwrn4kg2vvlubseycvu75h";

/// The address of the provider in the configuration.
const PROVIDER: &str = "http://127.0.0.1:38415";

#[dynflare_testkit::test(multi_thread)]
async fn a_new_version_continues_with_the_accounts_zones_and_pending_updates() {
    if !clients_installed() {
        return;
    }
    let cloudflare = FakeCloudflare::new();
    cloudflare.add_token(PROVIDER_TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new("example.org"));
    let api = TestHttpServer::http(cloudflare.handler()).await;
    let folder = Folder::new();
    let state = folder.path().join("state/serve");
    fs::create_dir_all(state.join("example.org")).expect("the directory can be created");
    fs::write(state.join("zones.db"), ZONES).expect("the file can be written");
    fs::write(state.join("example.org/wishes.json"), PENDING_UPDATES)
        .expect("the file can be written");
    assert!(CONFIG.contains(PROVIDER));
    let serving = Serving::start(&folder, &CONFIG.replace(PROVIDER, api.base()), &["web", "names"]);

    let names = serving.at("names").parse().expect("an address");
    for (name, rtype, ttl, value) in [
        ("nas.dyn.example.org", "A", 60, "203.0.113.8"),
        ("nas.dyn.example.org", "AAAA", 60, "2001:db8::8"),
        ("a.lab.dyn.example.org", "A", 60, "203.0.113.9"),
        ("mail.dyn.example.org", "MX", 300, "10 nas.dyn.example.org."),
        ("mail.dyn.example.org", "TXT", 300, "\"text with spaces\""),
        ("ns.dyn.example.org", "A", 3600, "192.0.2.53"),
    ] {
        assert_eq!(read(names, name, rtype), [(ttl, value.to_owned())], "{name} {rtype}");
    }
    let update = "/nic/update?hostname=nas.dyn.example.org&myip=203.0.113.8";
    let answer =
        get(&serving.at("web"), update, &format!("Authorization: Bearer {ACCOUNT_TOKEN}\r\n"));
    assert!(answer.ends_with("nochg 203.0.113.8\n"), "{answer}");

    for (name, rtype, value) in [
        ("branch.example.org", "A", "203.0.113.12"),
        ("office.example.org", "AAAA", "2001:db8::12"),
    ] {
        wait_for(
            async || cloudflare.contents("example.org", name, rtype),
            |values| values == &[value],
        )
        .await;
    }
}
