//! The JSON Schema for editors accepts valid configurations and detects mistakes.

use crate::examples::configurations;
use dynflare_testkit::json_schema::judge;
use serde_json::Value;
use std::fs;

fn as_json(text: &str) -> Value {
    let table: toml::Table = toml::from_str(text).expect("an example is TOML");
    serde_json::to_value(table).expect("TOML without dates is JSON")
}

const SLIPS: &[&str] = &[
    "records = [\"cloudflare:example.org:A:home\"]",
    "version = 2",
    "version = 1\nrecrods = []",
    "version = 1\nrecords = [{ record = \"cloudflare:example.org:A:home\", tll = 60 }]",
    "version = 1\n[providers.work]\ntype = \"digitalocean\"\ntokn = \"x\"",
    "version = 1\n[providers.work]\ntype = \"cloudflare\"\nserver = \"x\"",
    "version = 1\n[sources.mine]\nspce = \"url:https://ip.example.org\"",
    "version = 1\n[uplink.fibre]\ninterfase = \"eth0\"",
    "version = 1\n[notify.phone]\ntype = \"ntfy\"\ntopik = \"x\"",
];

const GOOD: &[&str] = &[
    "version = 1\nrecords = \"cloudflare:example.org:A:home\"",
    "version = 1\n\
     panel = 7\n\
     confirm = false\n\
     [providers.work]\n\
     type = \"digitalocean\"\n\
     token = \"file:/run/token\"",
    "version = 1\n\
     [providers.digitalocean]\n\
     token = \"file:/run/token\"\n\
     [notify.phone]\n\
     type = \"ntfy\"\n\
     topic = \"x\"",
];

#[test]
#[ignore = "needs Ajv"]
fn the_schema_accepts_every_example_and_rejects_every_mistake() {
    let schema = fs::read(crate::root().join("docs/reference/dynflare.schema.json"))
        .expect("a generated file");
    let schema: Value = serde_json::from_slice(&schema).expect("JSON");
    let documented = configurations();
    let mut good: Vec<&str> = documented.iter().map(|(_, text)| text.as_str()).collect();
    good.extend(GOOD);
    let instances: Vec<Value> = good.iter().chain(SLIPS).map(|text| as_json(text)).collect();
    let Some(judged) = judge(&schema, &instances) else { return };
    for (text, judged) in good.iter().chain(SLIPS).zip(&judged) {
        assert_eq!(judged.is_some(), SLIPS.contains(text), "{text}\n{judged:?}");
    }
}
