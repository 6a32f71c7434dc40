//! Record policies at a real name server.

use crate::support::record_policies::{run, world};
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, ZONE};
use std::fs;

#[dynflare_testkit::test]
async fn deletes_only_the_published_value_of_an_rrset_at_a_real_server() {
    let lab = world().await;
    let Some(server) = TestNameServer::start(NameServerKind::Bind) else { return };
    let name = format!("gone.{ZONE}");
    let key = &KEYS[0];
    let variables = [
        ("RFC2136_SERVER", server.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
    ];
    let record = format!("records = [\"rfc2136:{ZONE}:A:gone?on_no_address=delete\"]\n");
    let more = format!("{record}no_address_grace = \"0s\"");
    run(&lab, &more, &variables).await.exits(0);
    server.change(&format!("update add {name} 300 A 198.51.100.200\nsend\n"));
    lab.folder.file("address", "");
    run(&lab, &more, &variables).await.exits(0);
    assert_eq!(server.read(&name, "A"), ["198.51.100.200"]);
    run(&lab, &more, &variables).await.exits(0).says("").warns("");
}

#[dynflare_testkit::test]
async fn rewrites_an_up_to_date_rrset_if_its_age_is_unknown() {
    let lab = world().await;
    let Some(server) = TestNameServer::start(NameServerKind::Bind) else { return };
    let key = &KEYS[0];
    let variables = [
        ("RFC2136_SERVER", server.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
    ];
    let more = format!("records = [\"rfc2136:{ZONE}:A:fresh?refresh_after=7d\"]\n");
    run(&lab, &more, &variables).await.exits(0);
    run(&lab, &more, &variables).await.exits(0).says("");
    fs::remove_dir_all(lab.folder.path().join("state")).expect("the state of the first run");
    let again = run(&lab, &more, &variables).await.exits(0).warns("");
    assert_eq!(again.stdout, "fresh.example.org A: renewed without a change\n");
    assert_eq!(server.read(&format!("fresh.{ZONE}"), "A"), ["203.0.113.7"]);
    run(&lab, &more, &variables).await.exits(0).says("");
}
