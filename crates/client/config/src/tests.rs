//! Tests of the complete configuration: layers, origins, errors with their exact text, and masked
//! secrets.

use super::*;
use dynflare_core::quorum::VotingRule;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;

mod cloudflare;
mod discovery;
mod discovery_accounts;
mod encodings;
mod large;
mod lease;
mod leftover_variables;
mod mistakes;
mod name_only;
mod notify;
mod origins;
mod pasted;
mod proxies;
mod record_sources;
mod relative_paths;
mod schedule;
mod secrets;
#[cfg(feature = "serve")]
mod serve;
mod syntax;
mod user_defined;

/// Writes a file that only its owner can read, and creates the directories above it.
fn write_private(directory: &TempDir, name: &str, text: impl AsRef<[u8]>) -> PathBuf {
    let path = directory.path().join(name);
    if let Some(parent) = path.parent() {
        std::fs::create_dir_all(parent).expect("a directory can be made");
    }

    std::fs::write(&path, text).expect("the file can be written");
    private(&path);
    path
}

#[cfg(unix)]
fn private(path: &Path) {
    use std::os::unix::fs::PermissionsExt;
    let permissions = std::fs::Permissions::from_mode(0o600);
    std::fs::set_permissions(path, permissions).expect("the permissions can be changed");
}

#[cfg(not(unix))]
fn private(_: &Path) {}

/// A configuration from file, variables and arguments.
struct Case<'c, const N: usize> {
    file: &'c str,
    world: [(&'c str, &'c str); N],
    arguments: &'c [(&'static str, &'static str, &'c str)],
    secrets: SecretsToRead,
}

type Loaded = Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>>;

impl<const N: usize> Case<'_, N> {
    fn load(&self) -> Loaded {
        let mut arguments = ConfigArguments::default();
        for (key, argument, value) in self.arguments {
            arguments.set_values(key, argument, vec![(*value).to_owned()]);
        }
        let directory = tempfile::tempdir().expect("a temporary folder");
        if !self.file.is_empty() {
            arguments.set_config(Some(write_private(&directory, "dynflare.toml", self.file)));
        }
        let result = load(&Environment::from(self.world), &arguments, self.secrets);
        // The name of the directory is different in each run.
        let directory = format!("{}/", directory.path().display());
        result.map_err(|errors| {
            assert_ne!(errors, []);
            let shorten_hint = |mut error: Diagnostic| {
                error.problem.title = error.message().replace(&directory, "");
                error
            };
            errors.into_iter().map(shorten_hint).collect()
        })
    }
}

fn from_file(file: &str) -> Loaded {
    Case { file, world: [], arguments: &[], secrets: SecretsToRead::None }.load()
}

/// Loads a text as the file `dynflare.toml`, without secrets.
fn from_text(text: &str) -> Loaded {
    let file = (Path::new("dynflare.toml"), text);
    load_text(&Environment::default(), &ConfigArguments::default(), file, SecretsToRead::None)
}

fn from_world<const N: usize>(environment: [(&str, &str); N]) -> Loaded {
    Case { file: "", world: environment, arguments: &[], secrets: SecretsToRead::ReadRecords }
        .load()
}

fn good(result: Loaded) -> (Settings, Vec<ConfigNotice>) {
    result.unwrap_or_else(|errors| {
        panic!("{}", errors.iter().map(ToString::to_string).collect::<String>())
    })
}

/// The error messages for a file named `dynflare.toml`, as a user sees them.
fn rendered(text: &str) -> String {
    let errors = from_text(text).expect_err(text);
    errors.iter().fold(String::new(), |all, error| all + &error.to_string() + "\n")
}

const RECORD: &str = "cloudflare:example.org:A:home";

#[test]
fn lists_the_files_that_the_settings_depend_on() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let token = write_private(&directory, "secrets/token", "a-token\n");
    let ca_file = write_private(&directory, "ca.pem", "");
    let config = write_private(
        &directory,
        "dynflare.toml",
        format!(
            "version = 1\n\
             records = [\"{RECORD}\"]\n\
             ca_file = [\"{}\"]\n\
             [providers.cloudflare]\n\
             token = \"file:secrets/token\"\n",
            ca_file.display()
        ),
    );
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(config.clone()));
    let environment = Environment::default();
    for _ in 0..2 {
        let (settings, _) = good(load(&environment, &arguments, SecretsToRead::ReadRecords));
        assert_eq!(settings.files(), [config.clone(), token.clone(), ca_file.clone()]);
    }
    let (settings, _) = good(load(&environment, &ConfigArguments::default(), SecretsToRead::None));
    assert_eq!(settings.files(), Vec::<PathBuf>::new());
}

#[test]
fn subscribes_to_router_events_only_if_the_router_is_a_source_or_the_user_wants_it() {
    use dynflare_source::router::events::RouterEventMode;
    for (file, events) in [
        ("", RouterEventMode::Listen),
        ("pool = [\"ipify\", \"router\"]\nquorum = 1", RouterEventMode::Subscribe),
        (
            "pool = [\"ipify\", \"router\"]\nquorum = 1\nrouter_events = \"listen\"",
            RouterEventMode::Listen,
        ),
        ("router_events = \"subscribe\"", RouterEventMode::Subscribe),
        ("router_events = \"off\"", RouterEventMode::Off),
    ] {
        assert_eq!(
            good(from_file(&format!("version = 1\n{file}"))).0.router_events.value,
            events,
            "{file}"
        );
    }
    assert!(from_file("version = 1\nrouter_events = \"maybe\"").is_err());
}

#[test]
fn a_paused_record_needs_no_source_of_its_family() {
    let (settings, _) = good(from_text(
        "version = 1\n\
         records = [\"cloudflare:auto:AAAA:a.example.org?paused=true\"]\n\
         pool = [\"url:http://192.0.2.1/\"]\n\
         quorum = 1\n\
         providers.cloudflare.token = \"made-up\"",
    ));
    assert_eq!(settings.paused.len(), 1);
}

#[test]
fn a_typical_configuration_has_five_lines() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let token = write_private(&directory, "token", "a-token-of-any-form\n");
    let file = format!(
        "version = 1\n\
         records = [\"cloudflare:example.org:A+AAAA:home\"]\n\
         \n\
         [providers.cloudflare]\n\
         token = \"file:{}\"\n",
        token.display()
    );
    let case = Case { file: &file, world: [], arguments: &[], secrets: SecretsToRead::ReadRecords };
    let (settings, notes) = good(case.load());
    assert_eq!(notes, []);
    assert_eq!(settings.records.len(), 2);
    let Some(AccountSettings::Cloudflare(account)) = settings.accounts.get("cloudflare") else {
        panic!("{settings:?}");
    };
    assert_eq!(account.base.to_string(), "https://api.cloudflare.com/client/v4");
    assert_eq!(
        settings.secrets().iter().map(dynflare_net::secret::Secret::expose).collect::<Vec<_>>(),
        ["a-token-of-any-form"]
    );
}

#[test]
fn an_empty_configuration_is_valid() {
    let (settings, notes) = good(from_world([]));
    assert_eq!(notes, []);
    assert!(settings.records.is_empty() && settings.accounts.is_empty());
    assert_eq!((settings.rules.panel_size(), settings.rules.quorum()), (5, 3));
    assert_eq!(settings.general.deadline.value, Duration::from_secs(12));
    assert_eq!(settings.limits(), dynflare_core::decision::safety::SafetyLimits::default());
    assert_eq!(settings.panel.origin, Origin::Default);
    assert_eq!(settings.state_dir, Setting::from_default(None));
}

#[test]
fn arguments_override_variables_which_override_the_file() {
    let file = "version = 1\npanel = 3\nquorum = 2\nowner = \"file\"\n";
    let case = Case {
        file,
        world: [("DYNFLARE_PANEL", "5"), ("DYNFLARE_QUORUM", "4"), ("DYNFLARE_RULE", "majority")],
        arguments: &[("panel", "--panel", "7")],
        secrets: SecretsToRead::None,
    };
    let (settings, _) = good(case.load());
    assert_eq!((settings.panel.value, settings.panel.origin.to_string().as_str()), (7, "--panel"));
    assert_eq!(
        (settings.quorum.value, settings.quorum.origin.to_string().as_str()),
        (4, "$DYNFLARE_QUORUM")
    );
    assert_eq!(
        (settings.general.rule.value, settings.general.rule.origin.to_string().as_str()),
        (VotingRule::Majority, "$DYNFLARE_RULE")
    );
    assert_eq!(settings.owner.value.to_string(), "dynflare:file");
    assert!(
        settings.owner.origin.to_string().ends_with("dynflare.toml:4"),
        "{}",
        settings.owner.origin
    );
    assert_eq!(settings.general.deadline.origin.to_string(), "default");
}

#[test]
fn a_list_in_a_higher_layer_replaces_the_one_below() {
    let file = format!("version = 1\nrecords = [\"{RECORD}\"]\n");
    let names = |environment: [(&str, &str); 1],
                 arguments: &[(&'static str, &'static str, &str)]| {
        let case =
            Case { file: &file, world: environment, arguments, secrets: SecretsToRead::None };
        let (settings, _) = good(case.load());
        settings
            .records
            .iter()
            .map(|record| format!("{} {}", record.key().name, record.location.origin()))
            .collect::<Vec<_>>()
    };
    let empty = [("RECORDS", "")];
    assert!(names(empty, &[])[0].ends_with("dynflare.toml:2"));
    let configured = [("RECORDS", "cloudflare:example.org:A:a, cloudflare:example.org:A:b,\n")];
    assert_eq!(names(configured, &[]), ["a.example.org $RECORDS", "b.example.org $RECORDS"]);
    let argument = [("records", "--record", "cloudflare:example.org:A:c?comment=a, b dynflare")];
    assert_eq!(names(configured, &argument), ["c.example.org --record"]);
}

#[test]
fn checks_values_that_a_higher_layer_overrides() {
    let case = Case {
        file: "version = 1\npanel = 0\n",
        world: [],
        arguments: &[("panel", "--panel", "3")],
        secrets: SecretsToRead::None,
    };
    let errors = case.load().expect_err("the file is wrong");
    assert_eq!(errors[0].message(), "`panel`: expected a number from 1 to 99, found 0");
}

#[test]
fn every_setting_can_come_from_its_variable() {
    let (settings, _) = good(from_world([
        ("DYNFLARE_ALLOW", "203.0.113.0/24,2001:db8::/32"),
        ("DYNFLARE_CA_FILE", "/etc/a.pem"),
        ("SSL_CERT_FILE", "/etc/b.pem"),
        ("DYNFLARE_DEADLINE", "1500ms"),
        ("DYNFLARE_DENY", "198.51.100.0/24"),
        ("DYNFLARE_MAX_CHANGES_PER_HOUR", "4"),
        ("DYNFLARE_MAX_DELETIONS", "2"),
        ("DYNFLARE_OWNER", "attic"),
        ("DYNFLARE_POOL", "static:192.0.2.1,2001:db8::1,ipify"),
        ("DYNFLARE_QUORUM", "1"),
        ("DYNFLARE_STATE_DIR", "/var/lib/x"),
    ]));
    assert_eq!(settings.general.allow.value.len(), 2);
    assert_eq!(settings.general.deny.value.len(), 1);
    let files: Vec<_> =
        settings.ca_files.iter().map(|file| file.value.to_string_lossy().into_owned()).collect();
    assert_eq!(files, ["/etc/b.pem", "/etc/a.pem"]);
    assert_eq!(settings.rules.times().deadline, Duration::from_millis(1500));
    assert_eq!(
        (settings.general.max_deletions.value, settings.general.max_changes_per_hour.value),
        (2, 4)
    );
    assert_eq!(settings.owner.value.to_string(), "dynflare:attic");
    let ids: Vec<_> = settings.pool.value.iter().map(|source| source.id.as_str()).collect();
    assert_eq!(ids, ["static:192.0.2.1,2001:db8::1", "ipify"]);
    assert_eq!((settings.rules.panel_size(), settings.rules.quorum()), (1, 1));
    assert_eq!(settings.state_dir.value.as_deref(), Some(Path::new("/var/lib/x")));
}

#[test]
fn dynflare_records_overrides_records() {
    let environment = [
        ("RECORDS", "cloudflare:example.org:A:a"),
        ("DYNFLARE_RECORDS", "cloudflare:example.org:A:b"),
    ];
    let case = Case { file: "", world: environment, arguments: &[], secrets: SecretsToRead::None };
    let (settings, notes) = good(case.load());
    assert_eq!(settings.records[0].key().name.as_str(), "b.example.org");
    assert_eq!(notes[0].message(), "$RECORDS is ignored because $DYNFLARE_RECORDS is set");
}

#[test]
fn uses_the_first_state_directory_that_the_system_defines() {
    let directory = |environment: [(&str, &str); 3]| {
        let (settings, _) = good(from_world(environment));
        let path = settings.state_dir.value.map(|path| path.display().to_string());
        (path.unwrap_or_default(), settings.state_dir.origin.to_string())
    };
    let pair = |path: &str, origin: &str| (path.to_owned(), origin.to_owned());
    let environment =
        [("STATE_DIRECTORY", "/var/lib/dynflare:/b"), ("XDG_STATE_HOME", "/x"), ("HOME", "/h")];
    assert_eq!(directory(environment), pair("/var/lib/dynflare", "$STATE_DIRECTORY"));
    let environment = [("STATE_DIRECTORY", ""), ("XDG_STATE_HOME", "/x"), ("HOME", "/h")];
    assert_eq!(directory(environment), pair("/x/dynflare", "$XDG_STATE_HOME"));
    let environment = [("STATE_DIRECTORY", ""), ("XDG_STATE_HOME", ""), ("HOME", "/h")];
    assert_eq!(directory(environment), pair("/h/.local/state/dynflare", "$HOME"));
}

#[test]
fn finds_the_file_in_the_default_paths() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let directory_path = directory.path().display().to_string();
    write_private(&directory, ".config/dynflare/dynflare.toml", "version = 1\npanel = 7\n");
    let panel = |environment: &Environment, path: Option<PathBuf>| {
        let mut arguments = ConfigArguments::default();
        arguments.set_config(path);
        good(load(environment, &arguments, SecretsToRead::None)).0.panel.value
    };
    let environment = Environment::from([("HOME", directory_path.as_str())]);
    assert_eq!(panel(&environment, None), 7);
    let xdg = directory.path().join("xdg").display().to_string();
    write_private(&directory, "xdg/dynflare/dynflare.toml", "version = 1\npanel = 9\n");
    let environment =
        Environment::from([("HOME", directory_path.as_str()), ("XDG_CONFIG_HOME", xdg.as_str())]);
    assert_eq!(panel(&environment, None), 9);
    let named = write_private(&directory, "named.toml", "\u{feff}version = 1\r\npanel = 11\r\n")
        .display()
        .to_string();
    let environment =
        Environment::from([("HOME", directory_path.as_str()), ("DYNFLARE_CONFIG", named.as_str())]);
    assert_eq!(panel(&environment, None), 11);
    let argument = write_private(&directory, "argument.toml", "version = 1\npanel = 13\n");
    assert_eq!(panel(&environment, Some(argument)), 13);
}

#[test]
fn the_proxy_for_a_new_hostname_is_no_attribute_of_existing_records() {
    for record in [
        "\"cloudflare:auto:A:a.org?proxied=new\"",
        "{ record = \"cloudflare:auto:A:a.org\", proxied = \"new\" }",
    ] {
        let (settings, _) = good(from_file(&format!("version = 1\nrecords = [{record}]")));
        assert!(settings.records[0].template.proxies_new_name(), "{record}");
        assert_eq!(settings.records[0].attributes.proxied, None, "{record}");
    }
}

#[test]
fn a_record_can_be_a_table_with_options() {
    for file in [
        "version = 1\nrecords = [{ record = \"cloudflare:example.org:TXT:@\", content = [\"a \
         {ipv4}\"], ttl = 300, proxied = false, tags = [\"x\"], comment = \"dynflare\", enforce = \
         true, zone_id = \"0\" }]",
        "version = 1\n\
         [[records]]\n\
         record = \"cloudflare:example.org:TXT:@?ttl=300\"\n\
         content = \"a {ipv4}\"\n\
         proxied = false\n\
         tags = \"x\"\n\
         comment = \"dynflare\"\n\
         enforce = true\n\
         zone_id = \"0\"\n",
    ] {
        let (settings, _) = good(from_file(file));
        let record = &settings.records[0];
        assert_eq!(record.attributes.ttl, Some(300));
        assert_eq!(record.attributes.tags, Some(vec!["x".to_owned()]));
        assert_eq!(record.zone_id.as_deref(), Some("0"));
    }
}

#[test]
fn uses_a_repeated_record_only_once() {
    let file = format!(
        "version = 1\nrecords = [\"{RECORD}\", \"cloudflare:Example.org:A:home.example.org.\"]\n"
    );
    let (settings, notes) = good(from_file(&file));
    assert_eq!(settings.records.len(), 1);
    assert_eq!(notes[0].message(), "home.example.org A at cloudflare is listed twice");
}

#[test]
fn notes_the_name_of_a_record_that_seems_to_be_in_another_zone() {
    let messages = |record: &str| {
        let (_, notes) =
            good(from_file(&format!("version = 1\nrecords = [\"cloudflare:{record}\"]\n")));
        notes.into_iter().map(|note| note.problem.title).collect::<Vec<String>>()
    };
    let message =
        "`b.example` is relative to the zone `a.example`: this record is `b.example.a.example`";
    assert_eq!(messages("a.example:A+AAAA:b.example"), [message]);
    assert_eq!(messages("a.example:A:www.b.com").len(), 1);
    for usual in
        ["a.example:A:b", "a.example:A:b.c", "a.example:A:b.com.a.example", "auto:A:b.example"]
    {
        assert_eq!(messages(usual), [""; 0], "{usual}");
    }
}

#[test]
fn notes_once_per_account_that_an_owner_has_no_effect() {
    let file = format!(
        "version = 1\nowner = \"x\"\nrecords = [\"{RECORD}\", \"rfc2136:example.org:A:a\", \
         \"rfc2136:example.org:A:b\"]\n"
    );
    let (_, notes) = good(from_file(&file));
    let notes: Vec<&str> = notes.iter().map(Diagnostic::message).collect();
    let note = "`owner` has no effect at RFC 2136 (DNS UPDATE), because its records have no \
                comments: another instance that manages a.example.org A would replace the IP \
                address";
    assert_eq!(notes, [note]);
    let (_, notes) = good(from_file(&file.replace("owner = \"x\"", "")));
    assert_eq!(notes, []);
}

#[test]
fn reads_custom_and_moved_sources_from_their_tables() {
    let (settings, notes) = good(from_file(
        "version = 1\n\
         pool = [\"mine\", \"ipify\", \"static:192.0.2.1\"]\n\
         panel = 2\n\
         [sources.mine]\n\
         spec = \"url:https://ip.example.org/?key=k\"\n\
         operator = \"me\"\n\
         trust = \"witness\"\n\
         [sources.ipify]\n\
         url = \"http://127.0.0.1:8080\"\n\
         [sources.other]\n\
         spec = \"file:/run/address\"\n",
    ));
    let source = |id: &str| settings.pool.value.iter().find(|source| source.id == id).expect(id);
    assert_eq!(source("mine").operator, "me");
    assert_eq!(source("mine").vote, dynflare_core::quorum::VotingRight::Witness);
    assert!(format!("{:?}", source("ipify")).contains("127.0.0.1"), "{:?}", source("ipify"));
    assert_eq!(
        notes[0].message(),
        "the source `other` is not used because `pool` does not contain it"
    );
    let config = "version = 1\n[sources.ipify]\nipv4 = \"http://127.0.0.1:8080\"\n";
    let (settings, notes) = good(from_file(config));
    assert_eq!(notes, []);
    let ipify = settings.pool.value.iter().find(|source| source.id == "ipify").expect("a built-in");
    assert!(format!("{ipify:?}").contains("127.0.0.1"), "{ipify:?}");
}

#[test]
fn a_table_changes_a_built_in_source_whose_id_has_a_dot() {
    let config = "version = 1\n[sources.\"ident.me\"]\nurl = \"http://127.0.0.1:8080\"\n";
    let (settings, notes) = good(from_file(config));

    let source = settings.pool.value.iter().find(|source| source.id == "ident.me");
    assert!(format!("{source:?}").contains("127.0.0.1"), "{source:?}");
    assert_eq!(notes, []);
}

#[test]
fn a_source_can_be_limited_to_one_family() {
    use dynflare_core::address::Family;
    let (settings, _) = good(from_file(
        "version = 1\n\
         pool = [\"nic\", \"ipify\"]\n\
         panel = 2\n\
         rule = \"plurality\"\n\
         [sources.nic]\n\
         spec = \"interface:eth0\"\n\
         family = \"ipv6\"\n\
         [sources.ipify]\n\
         family = \"ipv4\"\n",
    ));
    let source_ids = |family: Family| -> Vec<&str> {
        settings
            .pool
            .value
            .iter()
            .filter(|source| source.supports_family(family))
            .map(|source| source.id.as_str())
            .collect()
    };
    assert_eq!((source_ids(Family::V4), source_ids(Family::V6)), (vec!["ipify"], vec!["nic"]));
}

#[test]
fn ignores_kubernetes_service_links() {
    good(from_world([
        ("DYNFLARE_SERVICE_HOST", "192.0.2.1"),
        ("DYNFLARE_SERVICE_PORT_HTTP", "80"),
        ("DYNFLARE_PORT", "tcp://192.0.2.1:80"),
        ("DYNFLARE_PORT_80_TCP_ADDR", "192.0.2.1"),
        ("DYNFLARE_METRICS_SERVICE_HOST", "192.0.2.1"),
        ("DYNFLARE_METRICS_PORT_9090_TCP", "tcp://192.0.2.1:9090"),
    ]));
}

#[test]
fn effective_settings_include_their_origins() {
    let case = Case {
        file: "version = 1\n\
               deny = [\"192.0.2.0/24\"]\n\
               [providers.cloudflare]\n\
               token = \"s3cret\"\n\
               email = \"a@example.org\"\n",
        world: [("DYNFLARE_OWNER", "attic"), ("RECORDS", RECORD), ("RFC2136_KEY", "s3cret")],
        arguments: &[("panel", "--panel", "3")],
        secrets: SecretsToRead::None,
    };
    let (settings, _) = good(case.load());
    let rows: Vec<String> = settings
        .effective()
        .iter()
        .filter(|setting| setting.name != "pool")
        .map(|setting| {
            let origin = setting.origin.to_string();
            let origin = origin.rsplit('/').next().unwrap_or_default();
            format!("{} = {} ({origin})", setting.name, setting.value)
        })
        .collect();
    assert_eq!(
        rows,
        [
            "allow = none (default)",
            "allow_vpn = false (default)",
            "audit_interval = 1h (default)",
            "confirm = true (default)",
            "confirm_deadline = 1m (default)",
            "deadline = 12s (default)",
            "deny = 192.0.2.0/24 (dynflare.toml:2)",
            "failing_after = 3 (default)",
            "flap_window = 15m (default)",
            "interval = 5m (default)",
            "lease = none (default)",
            "listen = none (default)",
            "listen_names = none (default)",
            "listen_proxies = none (default)",
            "max_changes_per_hour = 10 (default)",
            "max_deletions = 1 (default)",
            "no_address_grace = 10m (default)",
            "on_no_address = keep (default)",
            "on_stop = keep (default)",
            "owner_mark = dynflare:attic ($DYNFLARE_OWNER)",
            "page_password = none (default)",
            "panel = 3 (--panel)",
            "post_quantum = true (default)",
            "privacy = open (default)",
            "proxy = none (default)",
            "quorum = 2 (default)",
            "router_events = listen (default)",
            "rule = majority (default)",
            "sandbox = true (default)",
            "sentinel = 30s (default)",
            "state_dir = none (default)",
            "temporary_ipv6 = false (default)",
            "update_unlisted = false (default)",
            "providers.cloudflare.token = *** (dynflare.toml:4)",
            "providers.cloudflare.email = a@example.org (dynflare.toml:5)",
            "providers.rfc2136.key = *** ($RFC2136_KEY)",
            "records[0] = cloudflare:example.org:A:home ($RECORDS)",
        ]
    );
    let json = settings.effective()[0].to_json();
    assert_eq!(json.to_string(), r#"{"name":"allow","origin":"default","value":"none"}"#);
}

#[test]
fn the_error_without_records_names_the_configuration_file_or_the_paths_that_were_tried() {
    let message = |environment: Environment, arguments: &ConfigArguments| {
        let (settings, _) =
            super::load(&environment, arguments, SecretsToRead::None).expect("valid");
        settings.no_records().problem.title
    };
    let folder = tempfile::tempdir().expect("a temporary folder");
    let home = folder.path().display().to_string();
    let tried = message(Environment::from([("HOME", home.as_str())]), &ConfigArguments::default());
    assert!(tried.contains("(tried ") && tried.contains(&home), "{tried}");
    let file = folder.path().join("dynflare.toml");
    std::fs::write(&file, "version = 1\n").expect("a file");
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(file.clone()));
    let expected = format!("no records are configured in {}", file.display());
    assert_eq!(message(Environment::default(), &arguments), expected);
}

#[test]
fn lists_each_record_of_a_combined_entry_with_its_own_type() {
    let record = "cloudflare:example.org:A+AAAA:home?ttl=300";
    let case = Case {
        file: "",
        world: [("RECORDS", record)],
        arguments: &[],
        secrets: SecretsToRead::None,
    };
    let (settings, _) = good(case.load());
    let rows = settings.effective().iter().filter(|row| row.name.starts_with("records["));
    let rows: Vec<&str> = rows.map(|row| row.value.as_str()).collect();
    assert_eq!(
        rows,
        ["cloudflare:example.org:A:home?ttl=300", "cloudflare:example.org:AAAA:home?ttl=300"]
    );
}

#[test]
fn sorts_errors_by_layer_and_converts_them_to_json() {
    let case = Case {
        file: "version = 1\nowner = \"a b\"\npanel = 0\n",
        world: [("DYNFLARE_QUORUM", "x")],
        arguments: &[("rule", "--rule", "best")],
        secrets: SecretsToRead::None,
    };
    let errors = case.load().expect_err("four mistakes");
    let settings: Vec<_> =
        errors.iter().map(|error| error.message().split(':').next().unwrap_or_default()).collect();
    assert_eq!(settings, ["`owner`", "`panel`", "`quorum`", "`rule`"]);
    assert_eq!(
        errors[3].to_json().to_string(),
        r#"{"column":1,"hint":null,"label":null,"line":1,"message":"`rule`: expected `majority` or `plurality`, found `best`","origin":"--rule","severity":"error","text":"best"}"#
    );
}

#[test]
fn an_aaaa_record_of_a_variable_knows_the_value_for_only_ipv4() {
    use dynflare_messages::record::Ipv6Remedy;

    let entry = "cloudflare:auto:A:home.example.org?ttl=60";
    for (records, step) in [
        (
            "home.example.org?ttl=60",
            format!("in RECORDS, write home.example.org only as `{entry}`"),
        ),
        (
            "home.example.org?ttl=60,b.example.org",
            format!("write each hostname in RECORDS like `{entry}`"),
        ),
    ] {
        let environment = Environment::default()
            .with("RECORDS", records)
            .with("CLOUDFLARE_API_TOKEN", &"0".repeat(40));
        let file = (std::path::Path::new("dynflare.toml"), "version = 1");
        let loaded =
            crate::load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run);

        let records = loaded.expect("a valid configuration").0.records;
        assert_eq!(records[0].ipv6_remedy, None);
        let Some(Ipv6Remedy::ChangeVariable(found)) = &records[1].ipv6_remedy else {
            panic!("{:?}", records[1].ipv6_remedy)
        };
        assert_eq!(found.words(&records[1].list()), step);
    }
}
