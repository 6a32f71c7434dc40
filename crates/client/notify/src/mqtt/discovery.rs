//! The topics of a record, and their announcement to Home Assistant
//! (<https://www.home-assistant.io/integrations/mqtt/#mqtt-discovery>).

use dynflare_messages::record::RecordIdentity;
use serde_json::{Value, json};

/// The prefix of a record's topics: `dynflare/ACCOUNT/NAME/TYPE`.
pub(super) fn record_topic(prefix: &str, record: &RecordIdentity) -> String {
    // A name must create neither a wildcard nor a further level (MQTT 3.1.1 §4.7).
    let levels = [&record.account, &record.name, &record.rtype]
        .map(|text| text.replace(['+', '#', '/', '\0'], "_"));
    format!("{prefix}/{}", levels.join("/"))
}

/// The topic that says whether Dynflare is running: `online` or `offline`. Home Assistant expects
/// these words.
pub(super) fn status_topic(prefix: &str) -> String {
    format!("{prefix}/status")
}

/// The messages that define two entities for a record: its value, and whether it has a problem.
/// Without a discovery prefix, there are none.
pub(super) fn discovery_messages(
    discovery: &str,
    prefix: &str,
    record: &RecordIdentity,
) -> Vec<(String, String)> {
    if discovery.is_empty() {
        return Vec::new();
    }
    let id = identifier(prefix, record);
    let label = record.name_and_type();
    let topic = record_topic(prefix, record);
    let entity = |mut entity: Value| {
        let version = env!("CARGO_PKG_VERSION");
        entity["availability_topic"] = status_topic(prefix).into();
        entity["device"] = json!({
            "identifiers": [escape_identifier(prefix)], "name": "Dynflare", "sw_version": version
        });
        entity["origin"] = json!({
            "name": "dynflare", "sw_version": version, "support_url": env!("CARGO_PKG_REPOSITORY")
        });
        entity.to_string()
    };
    let value = json!({
        "name": label,
        "unique_id": id,
        "state_topic": format!("{topic}/value"),
        "icon": "mdi:ip-network",
    });
    let problem = json!({
        "name": format!("{label} problem"),
        "unique_id": format!("{id}_problem"),
        "state_topic": format!("{topic}/problem"),
        "device_class": "problem",
    });
    vec![
        (format!("{discovery}/sensor/{id}/config"), entity(value)),
        (format!("{discovery}/binary_sensor/{id}_problem/config"), entity(problem)),
    ]
}

/// A permanent and unique identifier for a record.
fn identifier(prefix: &str, record: &RecordIdentity) -> String {
    let RecordIdentity { account, name, rtype } = record;
    [prefix, account, name, rtype].map(escape_identifier).join("_")
}

/// Converts a text to the characters that Home Assistant allows: letters, digits, `_` and `-`.
/// Different texts have different results.
fn escape_identifier(text: &str) -> String {
    let mut escaped = String::new();
    for c in text.chars() {
        match c {
            'a'..='z' | 'A'..='Z' | '0'..='9' | '-' => escaped.push(c),
            '.' => escaped.push('_'),
            other => escaped.extend(format!("__{:x}_", u32::from(other)).chars()),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(name: &str) -> RecordIdentity {
        RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: "AAAA".into() }
    }

    #[test]
    fn a_record_has_topics_and_two_entities() {
        let record = record("home.example.org");
        assert_eq!(record_topic("dynflare", &record), "dynflare/cloudflare/home.example.org/AAAA");
        let messages = discovery_messages("homeassistant", "dynflare", &record);
        let [(value_topic, value), (problem_topic, problem)] = messages.as_slice() else {
            panic!("two entities")
        };
        assert_eq!(
            value_topic,
            "homeassistant/sensor/dynflare_cloudflare_home_example_org_AAAA/config"
        );
        assert_eq!(
            problem_topic,
            "homeassistant/binary_sensor/dynflare_cloudflare_home_example_org_AAAA_problem/config"
        );
        let device = json!({
            "identifiers": ["dynflare"], "name": "Dynflare",
            "sw_version": env!("CARGO_PKG_VERSION"),
        });
        let origin = json!({
            "name": "dynflare",
            "sw_version": env!("CARGO_PKG_VERSION"),
            "support_url": env!("CARGO_PKG_REPOSITORY"),
        });
        assert_eq!(
            serde_json::from_str::<Value>(value).expect("JSON"),
            json!({
                "name": "home.example.org AAAA",
                "unique_id": "dynflare_cloudflare_home_example_org_AAAA",
                "state_topic": "dynflare/cloudflare/home.example.org/AAAA/value",
                "icon": "mdi:ip-network",
                "availability_topic": "dynflare/status",
                "device": device,
                "origin": origin,
            })
        );
        assert_eq!(
            serde_json::from_str::<Value>(problem).expect("JSON"),
            json!({
                "name": "home.example.org AAAA problem",
                "unique_id": "dynflare_cloudflare_home_example_org_AAAA_problem",
                "state_topic": "dynflare/cloudflare/home.example.org/AAAA/problem",
                "device_class": "problem",
                "availability_topic": "dynflare/status",
                "device": device,
                "origin": origin,
            })
        );
    }

    #[test]
    fn identifiers_are_unique_and_topics_contain_no_wildcard() {
        let names = ["a.b", "a_b", "a-b", "*.b", "a/b", "a+b", "a#"];
        let mut ids: Vec<String> =
            names.iter().map(|name| identifier("dynflare", &record(name))).collect();
        for name in names {
            assert!(!record_topic("dynflare", &record(name)).contains(['+', '#']), "{name}");
        }
        let is_valid =
            |id: &String| id.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
        assert!(ids.iter().all(is_valid), "{ids:?}");
        ids.sort();
        ids.dedup();
        assert_eq!(ids.len(), names.len());
    }

    #[test]
    fn announces_nothing_without_a_discovery_prefix() {
        assert_eq!(discovery_messages("", "dynflare", &record("home.example.org")), []);
    }
}
