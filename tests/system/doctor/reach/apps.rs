//! The hostnames of apps, at Cloudflare and in Pi-hole.

use super::site::{Site, WAN};
use dynflare_testkit::lab::LabTopology;
use serde_json::json;
use std::fs;

/// An address of Cloudflare's proxy. No packet can leave the lab.
const PROXY: &str = "104.16.0.1";

const DISCOVERY: &str = "[discovery]\nnginx = 'nginx'\n\
    domains = ['pihole:example.org?source=192.168.77.50', 'cloudflare:example.org']\n\
    exclude = ['cloudflare:admin.example.org', 'secret.example.org']\n";

#[test]
fn never_advises_adding_a_hostname_that_discovery_knows() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    site.tables = DISCOVERY.to_owned();
    for folder in ["nginx", "state"] {
        fs::create_dir(site.path(folder)).expect("a new folder");
    }
    let sites = site.file("nginx/a.conf", "server { server_name admin.* direct.* lan.* shop.*; }");
    let left = json!({ "account": "cloudflare", "name": "lan.example.org", "type": "A",
        "reason": "local-address", "target": "192.168.77.60" });
    let state = json!({ "version": 1, "places": [], "left_alone": [left] });
    site.file("state/memory.json", &state.to_string());

    let _service = site.working_service("direct", 443, &[WAN]);
    site.publish("shop", &[PROXY]);
    site.publish("admin", &[PROXY]);
    site.publish("lan", &["192.168.77.60"]);

    let check = |target: &str, expected: &str| {
        let result = site.doctor("A:home", target);
        result.shows(expected);
        for command in ["dynflare add", "dynflare set"] {
            assert!(!result.text.contains(command), "{}", result.text);
        }
    };
    check("direct.example.org:443", "IPv4: visitors can connect");
    check("shop.example.org:443", "credentials in the configuration are missing");
    check("shop.example.org:22", "`dynflare.proxied=false`");
    check("admin.example.org:443", "it is in `exclude`");
    check("secret.example.org:443", "it is in `exclude`");
    check("lan.example.org:443", "leaves it alone (local address 192.168.77.60");
    site.doctor("A:home", "other.example.org:443").hints("`dynflare add other.example.org");

    fs::remove_file(sites).expect("an own file");
    check("shop.example.org:443", "a platform in `[discovery]` has not answered");
}
