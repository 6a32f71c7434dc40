//! Tests of notification targets: valid tables, errors with their exact text, and masked secrets.

use super::*;
use crate::file::mask::{self, is_secret};
use crate::notify::secret_parts;
use dynflare_notification_services::kinds::{ChannelFieldKind, KINDS};
use dynflare_notification_services::settings::{NewsKind, NotificationSettings};
use std::collections::BTreeMap;

/// The targets in a file, or its errors as text.
fn read(
    text: &str,
    secrets: SecretsToRead,
) -> Result<BTreeMap<String, NotificationSettings>, String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("dynflare.toml");
    std::fs::write(&path, format!("version = 1\n{text}")).expect("a scratch file can be written");
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(path));
    let environment = Environment::from([("TOPIC", "s3cret-s3cret-topic")]);
    match load(&environment, &arguments, secrets) {
        Ok((settings, _)) => Ok(settings.notify),
        Err(errors) => Err(errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")),
    }
}

fn mistakes(text: &str) -> String {
    let text = format!("version = 1\n{text}");
    rendered(&text)
}

#[test]
fn an_mqtt_user_name_needs_no_password() {
    let text = "[notify.mqtt]\nserver = \"mqtt.example.org\"\nusername = \"sensor\"\n";
    let targets = read(text, SecretsToRead::Notifications).expect("MQTT 3.1.1 allows it");
    assert!(targets["mqtt"].values.contains_key("username"));
}

#[test]
fn every_key_is_either_secret_or_harmless() {
    for field in KINDS.iter().flat_map(|kind| kind.fields) {
        assert!(mask::is_harmless(field.key) != is_secret(field.key), "{}", field.key);
        let hidden = matches!(field.kind, ChannelFieldKind::Secret(_) | ChannelFieldKind::Headers)
            || matches!(field.key, "body" | "command");
        assert_eq!(hidden, is_secret(field.key), "{}", field.key);
    }
}

#[test]
fn reads_targets_by_name_or_type_with_their_events() {
    let targets = read(
        "[notify.ntfy]\n\
         topic = \"env:TOPIC\"\n\
         \n\
         [notify.me]\n\
         type = \"telegram\"\n\
         token = \"123:abc\"\n\
         chat_id = -100123\n\
         on = [\"failing\", \"recovered\"]\n",
        SecretsToRead::Notifications,
    )
    .expect("both are valid");
    let names: Vec<&str> = targets.keys().map(String::as_str).collect();
    assert_eq!(names, ["me", "ntfy"]);
    assert_eq!(targets["me"].event_kinds, [NewsKind::Failing, NewsKind::Recovered]);
    assert!(targets["ntfy"].wants(NewsKind::Changed) && !targets["me"].wants(NewsKind::Changed));
    let shown = format!("{targets:?}");
    assert!(!shown.contains("s3cret") && !shown.contains("123:abc"), "{shown}");
}

#[test]
fn reports_errors_with_their_location_and_a_hint() {
    let kinds: Vec<String> = KINDS.iter().map(|kind| format!("`{}`", kind.name)).collect();
    let (last, most) = kinds.split_last().expect("there are kinds");
    assert_eq!(
        mistakes("[notify.x]\ntopic = \"t\"\n"),
        format!(
            "error: the notification target `x` has no `type`
 --> dynflare.toml:2:9
  |
2 | [notify.x]
  |         ^
  hint: set `type` to {} or {last}\n",
            most.join(", ")
        )
    );
    for (text, message, hint) in [
        (
            "[notify.x]\ntype = \"nfty\"\ntopic = \"t\"",
            "`type`: expected `",
            "did you mean `ntfy`?",
        ),
        (
            "[notify.ntfy]\ntopik = \"t\"\ntopic = \"t\"",
            "unknown key in `[notify.ntfy]` (type ntfy): `topik`",
            "did you mean `topic`?",
        ),
        (
            "[notify.ntfy]\n",
            "the notification target `ntfy` has no `topic`",
            "add `topic`: the topic",
        ),
        (
            "[notify.ntfy]\ntopic = \"t\"\non = [\"changd\"]",
            "`on`: expected `",
            "did you mean `changed`?",
        ),
        ("[notify.ntfy]\ntopic = \"t\"\non = []", "`on`: the list is empty", ""),
        (
            "[notify.ntfy]\ntopic = \"t\"\npriority = 9",
            "`priority`: expected a whole number from 1 to 5",
            "",
        ),
        ("[notify.ntfy]\ntopic = \"t\"\nusername = \"u\"", "`username` requires `password`", ""),
        (
            "[notify.mqtt]\nserver = \"mqtt.example.org\"\npassword = \"s3cret\"",
            "`password` requires `username`",
            "",
        ),
        (
            "[notify.ntfy]\ntopic = \"t\"\nusername = \"u\"\npassword = \"p\"\ntoken = \"t\"",
            "`token` and `password` cannot be used together",
            "",
        ),
        (
            "[notify.kuma]\nping_url = \"x\"\non = [\"changed\"]",
            "`on`: this notification target is pinged after every update check",
            "",
        ),
        (
            "[notify.webhook]\nwebhook_url = \"x\"\nbody = \"{titel}\"",
            "`body`: unknown placeholder `{titel}`",
            "",
        ),
        ("[notify.program]\ncommand = []", "`command`: the list is empty", ""),
        ("[notify.gotify]\ntoken = \"t\"\nbase_url = \"gotify\"", "`base_url`: expected a URL", ""),
        ("notify = 1", "`notify`: expected tables, such as `[notify.NAME]`", ""),
        ("notfy = 1", "unknown setting `notfy`", "did you mean `notify`?"),
    ] {
        let errors = mistakes(text);
        assert!(errors.contains(message) && errors.contains(hint), "{text}\n{errors}");
    }
}

#[test]
fn an_invalid_secret_is_not_shown() {
    for text in [
        "[notify.slack]\nwebhook_url = \"s3cret-s3cret\"",
        "[notify.slack]\nwebhook_url = \"https://u:s3cret@hooks.example.org/s3cret\"",
        "[notify.discord]\nwebhook_urll = \"https://discord.example.org/s3cret\"",
        "[notify.kuma]\nping_url = \"https://kuma.example.org/#s3cret\"",
        "[notify.ntfy]\ntopic = [\"s3cret\"]",
        "[notify.webhook]\nwebhook_url = \"https://example.org/{secret}?s3cret\"",
    ] {
        let errors = read(text, SecretsToRead::Notifications).expect_err(text);
        assert!(!errors.contains("s3cret") && !errors.contains("{secret}"), "{text}\n{errors}");
    }
}

#[test]
fn the_parts_of_a_secret_url_are_secrets() {
    let url = "https://hooks.example.org/services/T0000000000/B00000000000/s3crets3\
        crets3cret?key=s3crets3cret";
    let errors: Vec<String> = secret_parts(url).map(|part| part.expose().to_owned()).collect();
    assert_eq!(errors, ["B00000000000", "s3crets3crets3cret", "s3crets3cret"]);
}
