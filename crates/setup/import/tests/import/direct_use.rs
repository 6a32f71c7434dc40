//! Tests of configuration files of other clients.

use dynflare_config::{
    ConfigArguments, ConfigNotice, Diagnostic, Environment, SecretsToRead, Settings, load,
    load_text,
};
use dynflare_messages::problem::ProblemLevel;
use std::io::Write as _;
use std::path::Path;

type Loaded = Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>>;

fn environment() -> Environment {
    Environment::default().with_converters(dynflare_import::CONVERTERS)
}

/// Loads a file with this name, without reading secrets that it only refers to.
fn load_named(name: &str, text: &str) -> Loaded {
    let file = (Path::new(name), text);
    load_text(&environment(), &ConfigArguments::default(), file, SecretsToRead::None)
}

const DDCLIENT: &str = "\
# ddclient
daemon=600
mail=root
protocol=cloudflare, zone=example.org, password=cloudflare-api-token
home.example.org, www.example.org
";

#[test]
fn loads_a_file_of_another_client_with_its_lines_as_origins() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let mut file = tempfile::Builder::new()
        .prefix("ddclient.conf")
        .rand_bytes(0)
        .tempfile_in(&directory)
        .expect("a file");
    file.write_all(DDCLIENT.as_bytes()).expect("the file can be written");
    let path = file.path().to_owned();
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(path.clone()));
    let (settings, notices) = load(&environment(), &arguments, SecretsToRead::ReadRecords)
        .expect("a valid configuration");
    let names: Vec<&str> =
        settings.records.iter().map(|record| record.key().name.as_str()).collect();
    assert_eq!(names, ["home.example.org", "www.example.org"]);
    assert_eq!(settings.accounts.len(), 1);
    let interval =
        settings.effective().iter().find(|row| row.name == "interval").expect("a setting");
    assert_eq!(
        (interval.value.as_str(), interval.origin.to_string()),
        ("10m", format!("{}:2", path.display()))
    );
    let path = path.display();
    let notices: Vec<&str> = notices.iter().map(dynflare_config::Diagnostic::message).collect();
    assert_eq!(
        notices,
        [format!(
            "using the settings of ddclient in `{path}`, ignoring `mail`; to convert the file, run \
             `dynflare import {path} --output dynflare.toml`"
        )]
    );
}

#[test]
fn rejects_the_file_if_an_ignored_setting_affects_records_or_addresses() {
    let text = DDCLIENT.replace("mail=root", "proxy=me:secret@proxy.example.org:3128");
    let errors = load_named("ddclient.conf", &text).expect_err("a login is not copied");
    let rendered: String = errors.iter().map(ToString::to_string).collect();
    assert_eq!(errors.len(), 1, "{rendered}");
    assert!(rendered.starts_with("error: cannot use `proxy`: it contains a login"), "{rendered}");
    assert!(rendered.contains("ddclient.conf:3:"), "{rendered}");
    assert!(
        rendered.contains("`dynflare import ddclient.conf --output dynflare.toml`"),
        "{rendered}"
    );
    // One of two records.
    let text = format!(
        "{DDCLIENT}protocol=changeip, login=me, password=secret, usev4=smoke old.example.org\n"
    );
    let errors = load_named("ddclient.conf", &text).expect_err("one record would be missing");
    assert!(
        errors.iter().all(|error| error.to_string().contains("ddclient.conf:6:")),
        "{errors:?}"
    );
}

#[test]
fn names_the_original_line_of_a_wrong_value() {
    let text = DDCLIENT.replace("www.example.org", &format!("\\\n{}.example.org", "w".repeat(64)));
    let errors = load_named("ddclient.conf", &text).expect_err("an invalid name");
    let rendered: String = errors.iter().map(ToString::to_string).collect();
    assert!(rendered.contains("ddclient.conf:6:"), "{rendered}");
    assert!(!rendered.contains("cloudflare-api-token"), "{rendered}");
    let errors = load_named("config.json", "{\n  \"settings\": [\n    {\"domain\" 1}\n  ]\n}\n")
        .expect_err("invalid JSON");
    assert!(errors[0].to_string().contains("config.json:3:"), "{}", errors[0]);
    let errors = load_named("config.json", "{\"colour\": 1}").expect_err("an unknown client");
    assert!(
        errors[0]
            .to_string()
            .contains("`dynflare import config.json --output dynflare.toml --from CLIENT`")
    );
}

#[test]
fn errors_in_its_own_files_are_the_same_under_any_name() {
    let error = |name: &str, text: &str| {
        let errors = load_named(name, text).expect_err(text);
        errors
            .iter()
            .map(|error| error.to_string().replace(name, "FILE") + "\n")
            .collect::<String>()
    };
    for text in [
        "version = 1\nrecords = [\"cloudflare:example.org:A:home\"\npanel = 3\n",
        "records = [\"rfc2136:example.org:A:home\"]\n\
         [providers.rfc2136]\n\
         server = ns1.example.org\n\
         key = \"x\"\n",
        "verison = 1\n[providers.cloudflare]\npassword = \"x\"\nlogin = \"token\"\n",
        "records = home.example.org\n",
        "{ version = 1 }\n[providers.cloudflare]\n",
    ] {
        assert_eq!(error("dynflare.conf", text), error("dynflare.toml", text), "{text}");
    }
    // A file named `….toml` is never converted.
    let rendered = error("dynflare.toml", DDCLIENT);
    assert!(rendered.starts_with("error: invalid syntax: "), "{rendered}");
}

#[test]
fn loads_the_samples_like_their_import_and_never_shows_their_secrets() {
    let folder =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/integration/import/samples");
    let mut loaded_names = Vec::new();
    for entry in std::fs::read_dir(&folder).expect("the folder is part of the checkout") {
        let path = entry.expect("a readable entry").path();
        let name = path.file_name().expect("a file").to_string_lossy().into_owned();
        if path.extension().is_some_and(|extension| extension == "toml" || extension == "report") {
            continue;
        }
        let text = std::fs::read_to_string(&path).expect("a sample");
        let result = load_named(&name, &text);
        let diagnostics = result.as_ref().map_or_else(|errors| errors, |(_, notices)| notices);
        let mut shown = String::new();
        for found in diagnostics {
            shown += &found.to_string();
            shown += &found.to_json().to_string();
        }
        if let Ok((settings, _)) = &result {
            shown.extend(settings.effective().iter().map(|row| row.to_json().to_string()));
            let imported =
                std::fs::read_to_string(folder.join(format!("{name}.toml"))).expect("its import");
            let (expected, _) =
                load_named("dynflare.toml", &imported).expect("a valid configuration");
            let keys = |settings: &Settings| -> Vec<String> {
                settings
                    .records
                    .iter()
                    .map(|record| format!("{} {:?}", record.account, record.key()))
                    .collect()
            };
            assert_eq!(keys(settings), keys(&expected), "{name}");
            loaded_names.push(name.clone());
        }
        // All secrets in the samples contain this word.
        assert!(!shown.contains("made"), "{name}: {shown}");
    }
    assert!(loaded_names.len() >= 3, "{loaded_names:?}");
}

/// `doctor` exits with 5 for a warning.
#[test]
fn a_script_or_a_webhook_gets_a_prominent_note_instead_of_a_warning() {
    let ddns_go = "webhookurl: https://example.org/hook\ndnsconf:\n- ipv4: {enable: true, \
                   domains: [a.example.org]}\n  dns: {name: cloudflare, secret: t}\n";
    let ddclient = format!("postscript=/bin/true\n{DDCLIENT}");

    for (text, key) in [(ddns_go, "`webhookurl`"), (&ddclient, "`postscript`")] {
        let (_, notices) = load_named("old.conf", text).expect(text);
        let notice = notices.iter().find(|notice| notice.message().starts_with(key)).expect(text);

        assert_eq!(notice.problem.level, ProblemLevel::Note);
        assert!(notice.is_prominent && notice.precedes_changes, "{notice:?}");
    }
}

#[test]
fn the_error_for_a_script_names_a_new_file_for_the_setup() {
    let errors = load_named("update.sh", "#!/bin/sh\nzone=example.org\n").expect_err("a script");

    let hint = errors[0].hint().expect("a hint");
    assert!(hint.contains("`dynflare init --config dynflare.toml`"), "{hint}");
}
