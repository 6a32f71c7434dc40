//! Tests of the ways in which a secret can get into a quoted line.

use super::*;
use crate::values::origin::{ConfigInput, ConfigText};
use crate::values::secret_detection::{mask_message, mask_value};
use dynflare_provider::registry::FieldVisibility;

fn shown(text: &str) -> String {
    ConfigText::hiding(ConfigInput::File("t".into()), text, hidden_ranges(text)).shown().to_owned()
}

#[test]
fn a_key_is_hidden_if_it_is_secret_in_any_table() {
    // Plain in `[serve]`, secret in an account with an update URL.
    assert!(is_secret("zones") && !is_harmless("zones"));
    assert!(is_harmless("panel") && is_harmless("ttl") && !is_secret("panel"));
}

#[test]
fn no_secret_is_harmless() {
    for key in ["token", "key", "key_secret", "password", "topic", "webhook_url", "tokn", ""] {
        assert!(!is_harmless(key), "{key}");
    }
}

#[test]
fn values_are_hidden_unless_their_key_is_harmless() {
    for (text, expected) in [
        ("panel = 5 # five\n", "panel = 5 # ***\n"),
        ("token = \"s3cret\"\n", "token = \"***\"\n"),
        ("token = 's3cret' # old: s3cret\n", "token = '***' # ***\n"),
        ("token = \"\"\"\ns3cret\ns3cret\"\"\"\npanel = 1", "token = \"***\n***\n***\"\npanel = 1"),
        ("tokn=\"s3cret\"", "tokn=\"***\""),
        ("\"token\" = \"s3cret\"", "\"token\" = \"***\""),
        ("providers.cloudflare.token = \"s3cret\"", "providers.cloudflare.token = \"***\""),
        (
            "p = { token = \"s3cret\", server = \"ns1\" }",
            "p = { token = \"***\", server = \"ns1\" }",
        ),
        (
            "records = [\n  \"a:b:c\", # note\n  { record = \"x\", tokn = \"s3cret\" },\n]",
            "records = [\n  \"a:b:c\", # ***\n  { record = \"x\", tokn = \"***\" },\n]",
        ),
        ("token = \"file:/etc/token\"", "token = \"file:/etc/token\""),
        ("token = \"cmd:pass s3cret\"", "token = \"***\""),
        ("token = \"s3\\\"cret\"", "token = \"***\""),
        ("verbose = true", "verbose = true"),
        ("pannel = 5", "pannel = ***"),
        ("password = 84719305", "password = ***"),
        ("panel = = 5", "panel = = 5"),
        ("panel: 5", "panel: 5"),
        ("url = \"https://u:s3cret@h/p?k=s3cret\" # x", "url = \"https://***@h/p?***\" # ***"),
        (
            "pool = [\"ipify\", \"url:https://h/?s3cret\"]",
            "pool = [\"ipify\", \"url:https://h/?***\"]",
        ),
        ("records = [\"a:b:c:d?ttl=5\"]", "records = [\"a:b:c:d?ttl=5\"]"),
        (
            "secrets = { user = \"s3cret\" }\nserver = \"a\"",
            "secrets = { user = \"***\" }\nserver = \"a\"",
        ),
        ("secrets = { server = \"s3cret\" }", "secrets = { server = \"***\" }"),
        ("secrets.server = \"s3cret\"", "secrets.server = \"***\""),
        (
            "[providers.mine.secrets]\nserver = \"s3cret\"\n[x]\nserver = \"a\"",
            "[providers.mine.secrets]\nserver = \"***\"\n[x]\nserver = \"a\"",
        ),
        ("[sources.mine]token = \"s3cret\" # x", "[sources.mine]*** # ***"),
        ("[serve.zones.\"dyn.example.org\"]", "[serve.zones.\"dyn.example.org\"]"),
        ("command = [\"prog\", \"s3cret\"]", "command = [\"***\", \"***\"]"),
        ("pool = [\"command:prog -p s3cret\", \"x\"]", "pool = [\"command:prog ***\", \"x\"]"),
    ] {
        assert_eq!(shown(text), expected, "{text}");
    }
}

#[test]
fn no_secret_of_any_provider_has_a_harmless_name() {
    for info in dynflare_provider::registry::all() {
        let mut secrets =
            info.fields.iter().filter(|field| field.visibility == FieldVisibility::Secret);
        assert!(secrets.all(|field| !is_text_key(field.key)), "{}", info.id);
    }
}

#[test]
fn masks_secrets_inside_harmless_values() {
    for (text, expected) in [
        ("https://u:s3?c/r@et@ns1.example.org/ip", "https://***"),
        ("https://u:s3c/r@et@ns1.example.org/ip", "https://***@ns1.example.org/ip"),
        ("https://ns1.example.org/?to=a@s3cret", "https://***"),
        ("https://ns1.example.org/v2/Zq3x9Lk2PmT7vB4w/ip", "https://ns1.example.org/v2/***/ip"),
        ("ipify,tunnel:prog --token s3cret", "ipify,tunnel:prog ***"),
        ("command:curl https://u:s3cret@h/?k", "command:curl ***"),
        ("cfut_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQ", "***"),
        ("3f2504e0-4f89-11d3-9a0c-0305e82c3301", "***"),
        ("q8Z1vT3xN0mK7rY2cW5eH9uB4jL6pD0s=", "***="),
        (
            "cloudflare:example.org:A+AAAA:my-home-server-2?ttl=60",
            "cloudflare:example.org:A+AAAA:my-home-server-2?ttl=60",
        ),
        (
            "file:/nix/store/1i5y55x4b4m9qkx5dqbmr1r6bvrqbanw-ip",
            "file:/nix/store/1i5y55x4b4m9qkx5dqbmr1r6bvrqbanw-ip",
        ),
        ("2001:db8:85a3:8d3:1319:8a2e:370:7348", "2001:db8:85a3:8d3:1319:8a2e:370:7348"),
    ] {
        assert_eq!(mask_value(text), expected);
    }
    assert_eq!(
        mask_message("`server`: \"https://u:s3cret@h/\" is no server, but a tunnel: expected NAME"),
        "`server`: \"https://***@h/\" is no server, but a tunnel: expected NAME"
    );
}

#[test]
fn masks_a_password_that_contains_quotes() {
    for password in ["s3\"cret", "s3`cret", "\"s3cret\"", "s3\" `c\"ret"] {
        for quote in ['`', '"'] {
            let message =
                format!("`url`: {quote}https://u:{password}@h/ip?k=v{quote} is no `server`");
            let expected = format!("`url`: {quote}https://***@h/ip?***{quote} is no `server`");
            assert_eq!(mask_message(&message), expected);
        }
    }
    assert_eq!(mask_message("`https://h/` is no `server`"), "`https://h/` is no `server`");
}

#[test]
fn an_unclosed_bracket_or_quote_does_not_reveal_what_follows() {
    for text in [
        "records = [\"a:b:c:d\"\n[providers.cloudflare]\ntoken = \"s3cret\"",
        "records = [\"a:b:c:d\",\ntoken = \"s3cret\"",
        "pool = [[\"ipify\"\n\"token\" = \"s3cret\"",
        "pool = [\n[providers.mine.secrets]\nserver = \"s3cret\"",
        "mine = { url = \"a\"\n[providers.mine.secrets]\nserver = \"s3cret\"",
        "owner = \"\"\"attic\ntoken = \"s3cret\"",
        "owner = \"attic token = s3cret",
        "server = \"ns1\" key = \"s3cret\"",
        "server = ns1 key = s3cret",
    ] {
        let masked = shown(text);
        assert!(!masked.contains("s3cret"), "{text:?} shows {masked:?}");
        assert_eq!(masked.lines().count(), text.lines().count());
    }
}

#[test]
fn deeply_nested_brackets_neither_overflow_nor_reveal_a_secret() {
    for open in ["[", "{a=", "[{a=["] {
        let text = format!("pool = {}\ntoken = \"s3cret\"", open.repeat(100_000));
        assert!(!shown(&text).contains("s3cret"), "{open}");
    }
}

#[test]
fn masks_secrets_in_invalid_toml() {
    for text in [
        "token = \"s3cret",
        "token = \"s3cret\npanel = 5",
        "token = s3cret\n",
        "token = s3cret\"s3cret\n",
        "token = \"\"\"s3cret",
        "token \"s3cret\"",
        "token: s3cret",
        "token s3cret",
        "s3cret",
        "s3cret-s3cret = ",
        "= s3cret",
        "#token = \"s3cret\"",
        "token = \"a\" s3cret",
        "token = 'a's3cret",
        "token = [\"s3cret\", s3cret",
        "x = { token = \"s3cret",
        "x = { token \"s3cret\" }",
        "x = { s3cret }",
        "token =\t\"s3cret\\\" still s3cret\"",
        "ü = \"s3cret\"",
        "token = “s3cret”",
        "key_secret=\"file:/a\" \"s3cret\"",
        "token = \"file:/a\" # s3cret:",
        "token = #s3cret",
        "panel = 5 # s3cret",
        "[providers.cloudflare] token = \"s3cret\"",
        "[providers.cloudflare token = \"s3cret\"]",
        "[\"s3cret\"]",
        "email: \"a\" token: s3cret",
    ] {
        let masked = shown(text);
        let is_secret_key = text.starts_with("s3cret-");
        assert!(is_secret_key || !masked.contains("s3cret"), "{text:?} shows {masked:?}");
    }
}

#[test]
fn scans_every_text_to_its_end() {
    let fragments = [
        "token", " ", "=", "\"", "'", "\"\"\"", "[", "]", "{", "}", "#", "\n", "\\", ",", ".", "ü",
    ];
    // All texts of four pieces. The scanner panics if it slices a text inside a character.
    for a in fragments {
        for b in fragments {
            for c in fragments {
                for d in fragments {
                    let text = [a, b, c, d].concat();
                    assert!(
                        hidden_ranges(&text).is_sorted_by(|left, right| left.end <= right.start),
                        "{text:?}"
                    );
                }
            }
        }
    }
}

#[test]
fn masked_ranges_are_in_order_for_every_value() {
    let fragments = ["command:x", "://", "@", "?", "/", "\u{a0}", "`", "ü", "a1B2c3D4e5F6g7H8"];
    let two = || fragments.iter().flat_map(|a| fragments.iter().map(move |b| [*a, *b].concat()));
    for text in two().flat_map(|a| two().map(move |b| a.clone() + &b)) {
        assert!(
            secret_ranges(&text).is_sorted_by(|left, right| left.end < right.start),
            "{text:?}"
        );
        let masked = mask_value(&text);
        assert_eq!(mask_value(&masked), masked, "{text:?}");
    }
}
