//! Tests of the notification targets in `$DYNFLARE_NOTIFY`.

use dynflare_config::{
    ConfigArguments, Diagnostic, Environment, SecretsToRead, Settings, load, load_text,
};
use dynflare_notification_services::settings::ChannelFieldValue;
use std::path::Path;

fn shown(errors: &[Diagnostic]) -> String {
    errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Loads a configuration with this variable.
fn settings(name: &str, value: &str, secrets: SecretsToRead) -> Result<Settings, String> {
    let environment = Environment::from([(name, value), ("CLOUDFLARE_API_TOKEN", "token")])
        .with_converters(dynflare_import::CONVERTERS);
    let environment = environment.with("RECORDS", "cloudflare:example.org:A:home");
    let file =
        (Path::new("dynflare.toml"), "version = 1\n[notify.ntfy]\ntopic = \"from-the-file\"\n");
    let loaded = load_text(&environment, &ConfigArguments::default(), file, secrets);
    loaded.map(|(settings, _)| settings).map_err(|errors| shown(&errors))
}

#[test]
fn the_variable_adds_targets_to_those_of_the_file() {
    let urls = "ntfys://ntfy.example.org/from-the-variable\n  tgram://123:abc/-1001\n";
    let settings = settings("DYNFLARE_NOTIFY", urls, SecretsToRead::Run).expect("valid URLs");
    let topic = |name: &str| match &settings.notify[name].values["topic"] {
        ChannelFieldValue::Secret(topic) => topic.expose().to_owned(),
        other => panic!("{other:?}"),
    };
    assert_eq!(settings.notify.keys().collect::<Vec<_>>(), ["ntfy", "ntfy-2", "telegram"]);
    assert_eq!([topic("ntfy"), topic("ntfy-2")], ["from-the-file", "from-the-variable"]);
}

#[test]
fn pasted_urls_work_and_ignored_parameters_are_named() {
    let urls = "“ntfy://alerts?click=s3cret&priority=high tgram://1:a/2?topic=7 pover://u@t/phone \
                slack://a/b/c/d\u{200b}”";
    let environment =
        Environment::from([("DYNFLARE_NOTIFY", urls)]).with_converters(dynflare_import::CONVERTERS);
    let loaded = load(&environment, &ConfigArguments::default(), SecretsToRead::Notifications);
    let (settings, notes) = loaded.map_err(|errors| shown(&errors)).expect("valid URLs");
    assert_eq!(settings.notify["ntfy"].values["priority"], ChannelFieldValue::Text("4".to_owned()));
    assert_eq!(
        settings.notify["telegram"].values["thread_id"],
        ChannelFieldValue::Text("7".to_owned())
    );
    assert_eq!(
        settings.notify["slack"].values["channel"],
        ChannelFieldValue::Text("#d".to_owned())
    );
    let notes: Vec<String> = notes.iter().map(Diagnostic::sentence).collect();
    let note = "$DYNFLARE_NOTIFY: `ntfy`: the parameter `click` of the `ntfy://` URL is not \
                supported, and is ignored";
    assert_eq!(notes, [note]);
}

#[test]
fn the_monitor_of_another_client_moves_to_the_variable() {
    let uuid = "01234567-89ab-cdef-0123-456789abcdef";
    let ping_url = &format!("https://hc-ping.com/{uuid}")[..];
    let push_url = "https://kuma.example.org/api/push/token?status=up&msg=OK&ping=";
    for (variable, value, url, target) in [
        ("HEALTHCHECKS", ping_url, ping_url, "healthchecks"),
        ("HEALTH_HEALTHCHECKSIO_UUID", uuid, ping_url, "healthchecks"),
        ("UPTIMEKUMA", push_url, push_url, "kuma"),
    ] {
        let environment = Environment::from([(variable, value)]);
        let loaded = load(&environment, &ConfigArguments::default(), SecretsToRead::None);
        let (_, notes) = loaded.map_err(|errors| shown(&errors)).expect("only a note");
        assert!(shown(&notes).contains("URL into DYNFLARE_NOTIFY"), "{notes:?}");

        let settings = settings("DYNFLARE_NOTIFY", url, SecretsToRead::Run).expect(url);
        assert!(settings.notify.contains_key(target), "{variable}");
    }
}

#[test]
fn the_urls_can_be_in_a_file() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("urls");
    std::fs::write(&path, "# alerts\ndiscord://s3cret@1\nntfy://topic # phone\n")
        .expect("a scratch file can be written");
    let path_text = path.to_string_lossy();
    let result = settings("DYNFLARE_NOTIFY_FILE", &path_text, SecretsToRead::Run);
    let settings = result.expect("valid URLs");
    assert_eq!(settings.notify.keys().collect::<Vec<_>>(), ["discord", "ntfy", "ntfy-2"]);
    assert!(settings.files().contains(&path), "a change of the file reloads the configuration");
    let missing = |secrets| self::settings("DYNFLARE_NOTIFY_FILE", "/nonexistent/urls", secrets);
    let error = missing(SecretsToRead::Run).expect_err("there is no such file");
    assert!(
        error.starts_with("error: cannot read the notification URLs: `/nonexistent/urls`"),
        "{error}"
    );
    // Updating the records is more important.
    assert_eq!(missing(SecretsToRead::Update).expect("only a note").notify.len(), 1);
    assert_eq!(missing(SecretsToRead::None).expect("not needed").notify.len(), 1);
}

#[test]
fn an_invalid_url_is_an_error_without_secrets() {
    for (urls, message) in [
        ("teams://s3cret", "this `teams://` URL is incomplete or not supported"),
        ("s3cret", "not a valid notification URL"),
        ("gotify://s3cret:x/s3cret", "write `gotify://SERVER/TOKEN`"),
    ] {
        let error = settings("DYNFLARE_NOTIFY", urls, SecretsToRead::Run).expect_err(urls);
        assert!(error.contains(message) && error.contains("$DYNFLARE_NOTIFY"), "{urls}: {error}");
        assert!(!error.contains("s3cret"), "{error}");
    }
}

#[test]
fn the_error_for_a_mail_url_keeps_its_example() {
    let error = settings("DYNFLARE_NOTIFY", "mailtos://:s3cret@", SecretsToRead::Run)
        .expect_err("no server");
    assert!(
        error.contains("write `mailtos://USER:PASSWORD@DOMAIN/?smtp=SERVER&to=ADDRESS`"),
        "{error}"
    );
}

#[test]
fn every_url_in_the_reference_is_valid() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference/notifications.md");
    let page = std::fs::read_to_string(path).expect("the page is part of the repository");
    let (_, section) = page.split_once("\n## URLs\n").expect("the page has this section");
    let section = section.split("\n## ").next().unwrap_or_default();
    let spans = section.split('`').skip(1).step_by(2);
    let urls: Vec<&str> =
        spans.filter(|span| span.contains("://") && !span.ends_with("://")).collect();
    assert!(urls.len() >= 14, "{urls:?}");
    for url in urls {
        let url = url.replace("ADDRESS", "me@example.org").replace("DOMAIN", "example.org");
        let url = url.replace("SERVER", "server.example.org");
        settings("DYNFLARE_NOTIFY", &url, SecretsToRead::Run).expect(&url);
    }
}

#[test]
fn the_settings_show_the_variable_but_not_its_value() {
    let environment = Environment::from([("DYNFLARE_NOTIFY", "ntfy://s3cret")])
        .with_converters(dynflare_import::CONVERTERS);
    let loaded = load(&environment, &ConfigArguments::default(), SecretsToRead::None);
    let (settings, _) = loaded.map_err(|errors| shown(&errors)).expect("a valid configuration");
    let row = settings.effective().iter().find(|row| row.name == "notify").expect("a row");
    assert_eq!(
        (row.value.as_str(), row.origin.to_string()),
        ("***", "$DYNFLARE_NOTIFY".to_owned())
    );
}
