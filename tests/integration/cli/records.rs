//! `dynflare records`: the records in the zones.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::json;

#[dynflare_testkit::test]
async fn lists_disabled_records_with_all_others() {
    let body = json!([
        {
            "_id": "1", "enabled": false, "key": "home.example.org", "record_type": "A",
            "value": "192.0.2.1"
        },
        {
            "_id": "2", "enabled": true, "key": "www.example.org", "record_type": "A",
            "value": "192.0.2.2"
        },
    ]);
    let body = body.to_string();
    let server = TestHttpServer::http(handler(move |_| {
        let body = body.clone();
        async move { reply(200, body) }
    }))
    .await;
    let folder = Folder::new();
    let config = format!(
        "version = 1\nrecords = [\"unifi:example.org:A:home\", \"unifi:example.org:A:www\"]\n\n\
         [providers.unifi]\nbase_url = \"{}\"\napi_key = \"key\"\nserver = \"192.0.2.9\"\n",
        server.base()
    );
    let file = folder.file("dynflare.toml", &config).display().to_string();
    let records = || dynflare(["records", "--config", &file]).env("STATE_DIRECTORY", folder.path());
    let ran = records().run().await.exits(0);
    let lines: Vec<&str> = ran.stdout.lines().map(str::trim_end).collect();
    assert!(
        lines.iter().any(|line| line.contains("home.") && line.ends_with("192.0.2.1 (disabled)")),
        "{ran:?}"
    );
    assert!(
        lines.iter().any(|line| line.contains("www.") && line.ends_with("192.0.2.2")),
        "{ran:?}"
    );

    let ran = records().arg("--json").run().await.exits(0);
    let listed: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
    let records = listed["zones"][0]["records"].as_array().expect("a list");
    let states: Vec<_> =
        records.iter().map(|record| (&record["name"], &record["disabled"])).collect();
    assert_eq!(json!(states), json!([["home.example.org", true], ["www.example.org", false]]));
}
