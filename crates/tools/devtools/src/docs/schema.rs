//! Generates the JSON Schema of the configuration, with which editors complete and describe keys.
//!
//! The schema detects misspelled keys and words. Other rules, such as which settings exclude each
//! other, exist only in the program (`dynflare check`), so that the two cannot disagree.

use dynflare::config::{self, ConfigKey};
use dynflare_notification_services::kinds::{self, ChannelFieldKind, ChannelTransport};
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use serde_json::{Map, Value, json};

/// The schema in draft 7, which TOML editors support.
pub(super) fn text() -> String {
    let mut top = Map::new();
    top.insert(
        "version".to_owned(),
        json!({ "const": 1, "description": "version of the file format" }),
    );
    for row in config::KEYS {
        let default = row.default.unwrap_or_default();
        let mut schema = value(default);
        schema["description"] = json!(format!("{} (default: {default})", row.description()));
        top.insert(row.name.to_owned(), schema);
    }
    top["records"] = records();
    top.insert("providers".to_owned(), named("an account at a provider", &providers()));
    top.insert(
        "sources".to_owned(),
        named("a custom source, or a change to a built-in one", &table(config::SOURCE_KEYS)),
    );
    top.insert("uplink".to_owned(), named("an uplink", &table(config::UPLINK_KEYS)));
    top.insert("notify".to_owned(), named("a notification target", &targets()));
    top.insert("discovery".to_owned(), table(config::DISCOVERY_KEYS));
    top.insert("serve".to_owned(), serve());
    let schema = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "Dynflare configuration",
        "type": "object",
        "required": ["version"],
        "properties": top,
        "additionalProperties": false,
    });
    let mut text = serde_json::to_string_pretty(&schema).expect("invariant: all keys are strings");
    text.push('\n');
    text
}

/// The types of a setting, derived from its default: a boolean or a word for a switch, otherwise
/// any type.
fn value(default: &str) -> Value {
    match default {
        "true" | "false" => json!({ "type": ["boolean", "string"] }),
        _ => json!({ "type": ["string", "integer", "boolean", "array"] }),
    }
}

fn records() -> Value {
    let mut options: Map<String, Value> = Map::new();
    options.insert(
        "record".to_owned(),
        json!({ "type": "string", "description": "a hostname, or PROVIDER:ZONE:TYPE:NAME" }),
    );
    for option in config::OPTIONS {
        options.insert(option.key.to_owned(), json!({ "description": option.description }));
    }
    let schema = json!({
        "type": "object", "required": ["record"], "properties": options,
        "additionalProperties": false
    });
    let one = json!({ "anyOf": [{ "type": "string" }, schema] });
    json!({
        "description": "records to update",
        "anyOf": [{ "type": "string" }, { "type": "array", "items": one }],
    })
}

/// Tables whose names the user chooses.
fn named(description: &str, each: &Value) -> Value {
    json!({
        "type": "object", "description": format!("each table `[….NAME]` is {description}"),
        "additionalProperties": each
    })
}

fn table(keys: &[ConfigKey]) -> Value {
    let of_key =
        |key: &ConfigKey| (key.name.to_owned(), json!({ "description": key.description() }));
    let properties: Map<String, Value> = keys.iter().map(of_key).collect();
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

/// The settings in `[serve]`.
fn serve() -> Value {
    use config::serve::keys;
    let mut json = table(keys::SERVE_KEYS);
    for (key, description, each) in [
        ("zones", "a zone whose hostnames can be updated", keys::SERVE_ZONE_KEYS),
        ("accounts", "an account for updates", keys::SERVE_ACCOUNT_KEYS),
        ("keys", "a TSIG key", keys::SERVE_KEY_KEYS),
        ("secondaries", "a name server that copies the zones", keys::SERVE_SECONDARY_KEYS),
    ] {
        json["properties"][key] = named(description, &table(each));
    }
    json["properties"]["tls"] = table(keys::SERVE_TLS_KEYS);
    json["properties"]["limits"] = table(keys::SERVE_LIMIT_KEYS);
    json
}

/// An account, with the keys of its `type`. Without a `type`, the table is named like its provider,
/// which a schema cannot check.
fn providers() -> Value {
    let (own, others): (Vec<_>, Vec<_>) =
        registry::all().into_iter().partition(|info| info.fields.is_empty());
    let own = own.into_iter().map(|info| typed(table(&config::account_keys(info)), info.id));
    let kinds: Vec<Value> =
        own.chain(others.into_iter().map(|info| typed(fields(info), info.id))).collect();
    let ids: Vec<&str> = registry::all().iter().map(|info| info.id).collect();
    json!({
        "type": "object",
        "properties": {
            "type": {
                "type": "string", "description": format!(
                    "the provider, such as {}", ids[..5].join(", ")
                )
            }
        },
        "if": { "required": ["type"], "properties": { "type": { "enum": ids } } },
        "then": { "oneOf": kinds },
    })
}

fn typed(mut table: Value, id: &str) -> Value {
    table["properties"]["type"] = json!({ "const": id });
    table["required"] = json!(["type"]);
    table
}

fn fields(info: &ProviderInfo) -> Value {
    let mut properties = Map::new();
    for key in config::account_keys(info).iter().filter(|key| key.name != "type") {
        properties.insert(
            key.name.to_owned(),
            json!({ "type": "string", "description": key.description() }),
        );
    }
    for field in info.fields {
        let secret = if field.visibility == FieldVisibility::Secret {
            " (a secret: the value, file:…, env:…, cmd:… or credential:…)"
        } else {
            ""
        };
        properties.insert(
            field.key.to_owned(),
            json!({ "type": "string", "description": format!("{}{secret}", field.description) }),
        );
    }
    json!({
        "type": "object", "description": format!("{}: {}", info.name, info.docs),
        "properties": properties, "additionalProperties": false
    })
}

fn targets() -> Value {
    let kinds: Vec<Value> = kinds::KINDS
        .iter()
        .map(|kind| {
            let mut properties = Map::new();
            properties.insert(
                "on".to_owned(),
                json!({
                    "description": "kinds of events (default: all)"
                }),
            );
            if !matches!(kind.transport, ChannelTransport::Program) {
                let description = "proxy for this target, or `none` (default: the setting `proxy`)";
                properties.insert(
                    "proxy".to_owned(),
                    json!({
                        "type": "string", "description": description
                    }),
                );
            }
            for field in kind.fields {
                let mut schema = match field.kind {
                    ChannelFieldKind::Number(least, most) => {
                        json!({ "type": "integer", "minimum": least, "maximum": most })
                    }
                    ChannelFieldKind::Words(words) => json!({ "enum": words }),
                    ChannelFieldKind::Headers => json!({ "type": "object" }),
                    ChannelFieldKind::List(_) => json!({ "type": ["array", "string"] }),
                    ChannelFieldKind::Text(_)
                    | ChannelFieldKind::Secret(_)
                    | ChannelFieldKind::Duration(..) => json!({ "type": "string" }),
                };
                schema["description"] = json!(field.description);
                properties.insert(field.key.to_owned(), schema);
            }
            typed(
                json!({
                    "type": "object", "properties": properties, "additionalProperties": false
                }),
                kind.name,
            )
        })
        .collect();
    json!({ "type": "object", "if": { "required": ["type"] }, "then": { "oneOf": kinds } })
}
