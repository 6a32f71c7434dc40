//! Hostnames of apps that already lead elsewhere, at a real name server.

use crate::support::discovery::lab;
use crate::support::program::BINARY;
use crate::support::taken_names::{FREE, RECORDS, TAKEN, complete, docker};
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer};

#[dynflare_testkit::test]
async fn a_foreign_wildcard_at_a_name_server_is_not_hidden() {
    let Some(server) = TestNameServer::start(NameServerKind::Knot) else { return };
    let (lab, docker, key) = (lab().await, docker().await, &KEYS[0]);
    for (host, rtype, content) in RECORDS {
        let dot = if rtype == "CNAME" { "." } else { "" };
        server.change(&format!("update add {} 300 {rtype} {content}{dot}\nsend\n", complete(host)));
    }
    let discovery =
        format!("[discovery]\ndomains = [\"rfc2136:example.org\"]\n{}", docker.setting());
    let config = lab
        .folder
        .file("dynflare.toml", &format!("{}\n{discovery}", lab.config("confirm = false")));
    let variables = [
        ("DYNFLARE_CONFIG", config.display().to_string()),
        ("RFC2136_SERVER", server.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
        ("STATE_DIRECTORY", lab.folder.path().join("state").display().to_string()),
    ];
    let ran = TestCommand::new(BINARY).envs(&variables).run().await.exits(1);
    let leads_here = |host: &str| server.read(&complete(host), "A") == ["203.0.113.7"];
    assert_eq!(
        (TAKEN.map(leads_here), FREE.map(leads_here)),
        ([false; 5], [true; 3]),
        "{}",
        ran.stderr
    );
}
