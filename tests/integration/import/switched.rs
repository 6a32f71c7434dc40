//! A container in which only the image was replaced: what its variables do, and what an import of
//! its service keeps.

use crate::support::import::{private, run};
use crate::support::program::dynflare;
use dynflare_config::KEYS;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use itertools::Itertools as _;
use std::fs;

const FAVONIA: &str = "CLOUDFLARE_API_TOKEN=token; DOMAINS=a.example.org";

/// Runs a command in a container with these variables.
fn in_container(folder: &Folder, command: &str, variables: &str) -> TestOutput {
    let file = folder.file("secret", "correct-horse");
    private(&file);

    let mut command = dynflare([command])
        .env("DYNFLARE_IN_CONTAINER", "true")
        .env("DYNFLARE_STATE_DIR", folder.path())
        .env("XDG_CONFIG_HOME", folder.path());
    for (name, value) in variables.split("; ").filter_map(|pair| pair.split_once('=')) {
        let value = value.replace("FILE", &file.to_string_lossy()).replace("\\n", "\n");
        command = command.env(name, value);
    }
    command.run_blocking()
}

/// The key and the value in each row of `dynflare config`, without its origin.
fn settings(output: &TestOutput) -> Vec<String> {
    let row = |line: &str| {
        line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).take(2).join(" ")
    };
    output.stdout.lines().map(row).collect()
}

#[test]
fn each_documented_variable_has_the_same_effect_or_is_named_or_stops_the_container() {
    let folder = Folder::new();
    let path =
        concat!(env!("CARGO_MANIFEST_DIR"), "/tests/integration/import/switched_variables.txt");
    let table = fs::read_to_string(path).expect("the file is part of the checkout");

    let mut client = "";
    let mut defaults = Vec::new();
    let mut failures = Vec::new();
    for row in table.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if row.starts_with('[') {
            client = row.trim_matches(['[', ']']);
            defaults = settings(&in_container(&folder, "config", client).exits(0));
            continue;
        }

        let cells = row.split(" | ").collect_vec();
        let variables = format!("{client}; {}", cells[0]);
        let check = in_container(&folder, "check", &variables);
        let name = format!("${}", row.split('=').next().expect("a name"));

        let is_named = |reason: &str| {
            check.stderr.lines().any(|line| line.contains(&name) && line.contains(reason))
        };
        let has_effect = |text: &str| {
            let found = settings(&in_container(&folder, "config", &variables));
            if text == "-" { found == defaults } else { found.iter().any(|one| one.contains(text)) }
        };
        let is_as_expected = match cells[1..] {
            ["same", text] => check.code == 0 && !is_named("") && has_effect(text),
            ["named", reason, text] => check.code == 0 && is_named(reason) && has_effect(text),
            ["stops", reason] => check.code == 2 && is_named(reason),
            _ => panic!("invalid row: {row}"),
        };
        if !is_as_expected {
            failures.push(format!("{row}\n{}", check.stderr));
        }
    }
    assert!(!client.is_empty() && failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn the_first_line_says_who_learns_the_address() {
    let only_cloudflare = "only Cloudflare learns your IP address";
    let vote = "asks several public IP lookup services";

    for (variables, expected, privacy) in [
        (FAVONIA.to_owned(), Some(only_cloudflare), "provider-only"),
        (format!("{FAVONIA}; IP6_PROVIDER=local"), Some(only_cloudflare), "provider-only"),
        (format!("{FAVONIA}; IP4_PROVIDER=ipify"), Some(vote), "open"),
        (format!("{FAVONIA}; IP6_PROVIDER=url:https://ip.example.net/"), Some(vote), "open"),
        ("API_KEY=token; ZONE=example.org".to_owned(), Some(vote), "open"),
        ("TOKEN=token; SUBDOMAINS=first".to_owned(), Some(vote), "open"),
        ("API_KEY=token; ZONE=example.org; INTERFACE=eth0".to_owned(), None, "open"),
        (format!("{FAVONIA}; IP4_PROVIDER=local; IP6_PROVIDER=none"), None, "provider-only"),
        // These users have chosen for themselves, and their containers must still work.
        (format!("{FAVONIA}; DYNFLARE_PRIVACY=open"), None, "open"),
        (format!("{FAVONIA}; DYNFLARE_POOL=ipify,akamai,desec"), None, "open"),
        (format!("{FAVONIA}; DYNFLARE_QUORUM=4"), Some(vote), "open"),
    ] {
        let output = in_container(&Folder::new(), "config", &variables).exits(0);
        let line = output.stderr.lines().next().expect("a note");

        assert!(line.starts_with("note: using the environment variables of "), "{line}");
        let found = [only_cloudflare, vote].into_iter().find(|text| line.contains(text));
        assert_eq!(found, expected, "{variables}");
        let has_choice = line.contains("`DYNFLARE_PRIVACY=open`");
        assert_eq!(has_choice, expected == Some(only_cloudflare), "{line}");

        let settings = settings(&output);
        assert!(settings.contains(&format!("privacy {privacy}")), "{variables}: {settings:?}");
        assert!(settings.contains(&"router_events listen".to_owned()), "{settings:?}");
    }
}

#[test]
fn the_variables_about_the_pool_still_apply_with_an_interface() {
    for (variable, pool) in [
        ("DYNFLARE_POOL=interface:eth1", "pool interface:eth1"),
        ("DYNFLARE_UPDATE_UNLISTED=true", "pool interface:eth0"),
    ] {
        let variables = format!("API_KEY=token; ZONE=example.org; INTERFACE=eth0; {variable}");
        let settings = settings(&in_container(&Folder::new(), "config", &variables).exits(0));

        for row in [pool, "records[0] cloudflare:example.org:A:@"] {
            assert!(settings.contains(&row.to_owned()), "{settings:?}");
        }
    }
}

/// Imports a service with Dynflare's image and these variables. Returns the report.
fn import(folder: &Folder, variables: &str) -> String {
    let lines = variables.split("; ").map(|pair| format!("      - '{pair}'")).join("\n");
    let service = format!("services:\n  ddns:\n    image: dynflare\n    environment:\n{lines}\n");
    folder.file("compose.yml", &service);
    run(folder.path(), &["import", "compose.yml", "--output", "dynflare.toml"]).exits(0).stderr
}

#[test]
fn the_import_keeps_the_password_and_the_privacy() {
    for (choice, privacy) in [("", "provider-only"), ("; DYNFLARE_PRIVACY=open", "open")] {
        let folder = Folder::new();
        let variables = format!(
            "{FAVONIA}; DYNFLARE_PAGE_PASSWORD=correct-horse; DYNFLARE_DEBUG=true; \
             DYNFLARE_NOTIFY=ntfy://ntfy.example.net/made-up{choice}"
        );

        let report = import(&folder, &variables);
        for text in
            ["`DYNFLARE_DEBUG`: the configuration has no setting for it", "its history starts anew"]
        {
            assert!(report.contains(text), "{text}: {report}");
        }
        assert!(!report.contains("compose kill"), "{report}");

        let read = |name: &str| fs::read_to_string(folder.path().join(name)).expect(name);
        let config = read("dynflare.toml");
        assert!(config.contains("page_password = \"file:dynflare.secrets/page_password\""));
        assert!(config.contains("[notify.ntfy]"), "{config}");
        assert!(!format!("{config}{report}").contains("correct-horse"), "{config}{report}");
        assert_eq!(read("dynflare.secrets/page_password").trim_end(), "correct-horse");

        let output = run(folder.path(), &["config", "--config", "dynflare.toml"]).exits(0);
        assert!(settings(&output).contains(&format!("privacy {privacy}")), "{output:?}");
    }
}

#[test]
fn the_import_does_not_open_a_web_ui_without_a_password_to_the_lan() {
    for (variables, is_kept) in [
        ("DYNFLARE_LISTEN=0.0.0.0:9153", false),
        ("DYNFLARE_LISTEN=127.0.0.1:9153", true),
        ("DYNFLARE_LISTEN=0.0.0.0:9153; DYNFLARE_PAGE_PASSWORD=correct-horse", true),
    ] {
        let folder = Folder::new();
        let report = import(&folder, &format!("{FAVONIA}; {variables}"));
        let config = fs::read_to_string(folder.path().join("dynflare.toml")).expect("a new file");

        assert_eq!(config.contains("listen = "), is_kept, "{config}");
        assert_eq!(report.contains("without a password"), !is_kept, "{report}");
    }
}

#[test]
fn the_old_file_with_notification_urls_causes_no_warning_beside_the_new_one() {
    let folder = Folder::new();
    let file = folder.file("urls", "ntfy://ntfy.example.net/made-up").display().to_string();
    let variables = format!("{FAVONIA}; SHOUTRRR_FILE={file}; DYNFLARE_NOTIFY_FILE={file}");

    let output = in_container(&folder, "config", &variables).exits(0);
    assert!(!output.stderr.contains("SHOUTRRR_FILE"), "{output:?}");
    assert!(!output.stdout.contains("SHOUTRRR_FILE"), "{output:?}");
}

#[test]
fn an_unsupported_url_in_the_old_file_does_not_affect_the_others() {
    let folder = Folder::new();
    let urls = "# mine\nbark://:hush@example.net\ngotify://gotify.example.net/hush\n";
    let variables = format!("{FAVONIA}; SHOUTRRR_FILE={}", folder.file("urls", urls).display());

    let output = in_container(&folder, "config", &variables).exits(0);

    assert!(settings(&output).contains(&"notify.gotify.type gotify".to_owned()), "{output:?}");
    let warning = "warning: you get no notifications at a URL in $SHOUTRRR_FILE: this `bark://`";
    assert!(output.stderr.contains(warning), "{output:?}");
    assert!(!format!("{}{}", output.stdout, output.stderr).contains("hush"), "{output:?}");
}

#[test]
fn an_empty_token_stops_a_container_with_a_web_ui_before_it_creates_a_configuration() {
    let folder = Folder::new();
    let variables =
        format!("{FAVONIA}; CLOUDFLARE_API_TOKEN=; DYNFLARE_PAGE_PASSWORD=correct-horse");

    let output = in_container(&folder, "run", &variables).exits(2);
    assert!(output.stderr.contains("cannot use $CLOUDFLARE_API_TOKEN: it is empty"), "{output:?}");

    let corrected = in_container(&folder, "config", FAVONIA).exits(0);
    assert!(settings(&corrected).contains(&"records[0] a.example.org".to_owned()), "{corrected:?}");
}

#[test]
fn empty_variables_do_not_select_a_client_without_its_hostnames() {
    for variables in [
        "CLOUDFLARE_API_TOKEN=token; DOMAINS=",
        "CLOUDFLARE_API_TOKEN=; DOMAINS=",
        "CLOUDFLARE_API_TOKEN=token; RECORDS=a.example.org; ZONE=example.org; API_KEY=",
    ] {
        let output = in_container(&Folder::new(), "config", variables);
        assert!(!output.stderr.contains("it is empty"), "{variables}: {output:?}");
    }
}

#[test]
fn an_unknown_time_zone_still_stops_a_container_with_dynflares_own_variables() {
    let variables = "CLOUDFLARE_API_TOKEN=token; RECORDS=a.example.org; \
                     DYNFLARE_SCHEDULE=0 3 * * *; TZ=Europe/Atlantis";

    let output = in_container(&Folder::new(), "check", variables).exits(2);
    assert!(output.stderr.contains("unknown time zone `Europe/Atlantis`"), "{output:?}");
}

#[test]
fn the_import_keeps_the_value_of_each_own_setting() {
    let example = |key: &str, default: &str| {
        Some(match (key, default) {
            // These have tests of their own, or exclude `interval`.
            (
                "ca_file" | "page_password" | "records" | "state_dir" | "lease" | "schedule"
                | "schedule_timezone",
                _,
            ) => return None,
            ("allow" | "deny" | "listen_proxies", _) => "10.0.0.0/8,192.168.0.0/16",
            ("listen", _) => "127.0.0.1:8001,127.0.0.1:8002",
            ("listen_names", _) => "a.example.net,b.example.net",
            ("on_no_address" | "on_stop", _) => "delete",
            ("owner", _) => "attic",
            ("pool", _) => "static:11.22.33.44,2a00:1::1,ipify,desec",
            ("privacy", _) => "open",
            ("proxy", _) => "http://proxy.example.net:3128",
            ("rule", _) => "plurality",
            ("router_events", _) | (_, "true") => "off",
            (_, "false") => "yes",
            _ if default.ends_with(['s', 'm', 'h']) && default.len() < 4 => "2m",
            _ => "2",
        })
    };
    let variable = |key: &dynflare_config::ConfigKey| {
        let value = example(key.name, key.default?)?;
        Some(format!("DYNFLARE_{}={value}", key.name.to_uppercase()))
    };
    let variables = format!("{FAVONIA}; {}", KEYS.iter().filter_map(variable).join("; "));

    let folder = Folder::new();
    let before = in_container(&folder, "config", &variables).exits(0);
    import(&folder, &variables);
    let after = run(folder.path(), &["config", "--config", "dynflare.toml"]).exits(0);

    let without_paths = |output| {
        let mut rows = settings(output);
        rows.retain(|row| !row.starts_with("state_dir") && !row.starts_with("providers."));
        rows
    };
    assert_eq!(without_paths(&after), without_paths(&before));
}
