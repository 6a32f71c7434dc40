//! A setting of another client only changes an existing record if it did so there, and the user
//! learns that beforehand.

use crate::support::import::run;
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use std::fs;

const REMARK: &str =
    "`PROXIED`: the first update also turns on Cloudflare's proxy for existing records";

/// The clients with the same variables, and whether their `PROXIED` also counts for existing
/// records.
const CLIENTS: [(&str, bool); 2] = [("favonia", false), ("timothyjmiller", true)];

fn compose_file(author: &str) -> String {
    format!(
        "services:\n  ddns:\n    image: {author}/cloudflare-ddns:1\n    environment:\n      \
         CLOUDFLARE_API_TOKEN: {TOKEN}\n      DOMAINS: vpn.example.org,www.example.org\n      \
         PROXIED: 'true'\n      IP4_PROVIDER: static:203.0.113.7\n      IP6_PROVIDER: none\n"
    )
}

#[dynflare_testkit::test]
async fn an_existing_record_only_gets_the_proxy_after_a_remark() {
    for (author, is_changed) in CLIENTS {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        lab.cloudflare
            .add_record("example.org", FakeRecord::new("A", "vpn.example.org", "203.0.113.7"));
        lab.folder.file("compose.yml", &compose_file(author));

        let output =
            run(lab.folder.path(), &["import", "compose.yml", "--output", "dynflare.toml"])
                .exits(0);
        assert_eq!(output.stderr.contains(REMARK), is_changed, "{output:?}");

        // The account is the last table of the file.
        let config = lab.folder.path().join("dynflare.toml");
        let imported = fs::read_to_string(&config).expect("the configuration");
        fs::write(&config, format!("{imported}base_url = \"{}/client/v4\"\n", lab.api()))
            .expect("a file");

        dynflare(["update", "--config", &config.display().to_string()])
            .env("STATE_DIRECTORY", lab.folder.path().join("state"))
            .env("DYNFLARE_CONFIRM", "false")
            .env("DYNFLARE_ALLOW", "203.0.113.0/24")
            .run()
            .await
            .exits(0);

        let records = lab.cloudflare.records("example.org");
        let proxies: Vec<bool> = records.iter().map(|record| record.proxied).collect();
        assert_eq!(proxies, [is_changed, true], "{author}");
    }
}

#[test]
fn the_remark_is_also_shown_if_the_file_is_used_directly() {
    for (author, is_changed) in CLIENTS {
        let folder = Folder::new();
        folder.file("compose.yml", &compose_file(author));

        let output = run(folder.path(), &["check", "--config", "compose.yml"]).exits(0);
        assert_eq!(output.stderr.contains(REMARK), is_changed, "{output:?}");
    }
}
