//! An import either writes a valid configuration, or no file.

use crate::support::import::run;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use std::fs;
use std::path::Path;

const DDCLIENT: &str =
    "use=web\nprotocol=cloudflare, zone=example.com, password=made home.example.com\n";

/// Imports a text with `--output` and these further arguments.
fn import(folder: &Path, contents: &str, further: &[&str]) -> TestOutput {
    fs::write(folder.join("input"), contents).expect("a file");
    run(folder, &[&["import", "input", "--output", "dynflare.toml"], further].concat())
}

#[test]
fn ordinary_files_work_after_an_import_and_as_they_are() {
    let openwrt = |name: &str, source: &str| {
        format!(
            "config service\n\
             option enabled 1\n\
             option service_name duckdns.org\n\
             option domain {name}\n\
             option password made\n\
             {source}\n"
        )
    };
    let script = |name: &str| {
        openwrt(name, &format!("option ip_source script\noption ip_script /opt/{name}"))
    };
    let inadyn = |settings: &str| {
        format!(
            "custom a {{\n\
             username = a\n\
             password = made\n\
             hostname = home.example.com\n\
             {settings}\n\
             }}\n"
        )
    };

    for (contents, records) in [
        (format!("{DDCLIENT}protocol=noip, login=a, password=made, use=if, if=tailscale0 \
                  inside.example.com\n"), 2),
        (script("home") + &script("inside"), 2),
        (openwrt("home", "option ip_network wan4"), 1),
        (r#"{"settings": [{"provider": "duckdns", "host": "home", "token": "made", "ip_version": "ipv4"}]}"#.to_owned(), 1),
        (inadyn("ddns-server = ipv6.dyn.dns.he.net\nddns-path = \"/nic/update?hostname=%h\""), 1),
        (inadyn("ddns-server = dns.example.net\nddns-path = \"/update?hostname=%h\""), 1),
        ("ca-trust-file = /nonexistent/ca.pem\n\
          provider duckdns.org {\n\
          username = made\n\
          hostname = a.duckdns.org\n\
          wildcard = true\n\
          ttl = 60\n\
          }\n".to_owned(), 1),
        (
            "docker run -e HOST_OS=Unraid -e HOST_HOSTNAME=nas -e HOST_CONTAINERNAME=ddns -e \
             S6_VERBOSITY=1 -e API_KEY=made -e ZONE=example.com oznu/cloudflare-ddns"
                .to_owned(),
            1,
        ),
    ] {
        let folder = Folder::new();
        assert_eq!(import(folder.path(), &contents, &[]).code, 0, "{contents}");
        for file in ["dynflare.toml", "input"] {
            let output = run(folder.path(), &["check", "--config", file]);
            let expected = format!("the configuration is valid: {records} record");
            assert!(output.stdout.starts_with(&expected), "{contents}\n{output:?}");
        }
    }
}

#[test]
fn a_failed_import_leaves_no_file() {
    let variables = "CF_API_TOKEN=made\nDOMAINS=home.example.com\nIP6_PROVIDER=none\n";
    for (contents, report, code) in [
        ("services:\n  ddns:\n    image: linuxserver/ddclient\n".to_owned(), "report.txt", 1),
        (format!("{variables}IP4_PROVIDER=static:nowhere\n"), "report.txt", 1),
        (format!("{variables}HEALTHCHECKS=made\n"), "report.txt", 1),
        (DDCLIENT.to_owned(), "input/report.txt", 2),
    ] {
        let folder = Folder::new();
        let output = import(folder.path(), &contents, &["--report", report]);
        assert_eq!(output.code, code, "{contents}\n{output:?}");
        assert!(output.stdout.is_empty() && !output.stderr.contains("made"), "{output:?}");
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 1, "{contents}");
    }
}

#[test]
fn a_failed_import_keeps_an_existing_configuration() {
    let folder = Folder::new();
    fs::write(folder.path().join("dynflare.toml"), "earlier").expect("a file");
    let output = import(folder.path(), "protocol=unknown\nhome.example.org\n", &["--force"]);
    assert!(output.code == 2 && output.stderr.contains("was not replaced"), "{output:?}");
    assert_eq!(
        fs::read_to_string(folder.path().join("dynflare.toml")).expect("the file"),
        "earlier"
    );
}

#[test]
fn remarks_that_need_no_action_are_only_counted_without_a_report() {
    let folder = Folder::new();
    let contents = format!("syslog=yes\npid=/run/ddclient.pid\n{DDCLIENT}");
    let printed = import(folder.path(), &contents, &[]).stderr;
    assert!(printed.contains("Not needed: 2 settings;") && !printed.contains("`pid`"), "{printed}");

    let printed = import(folder.path(), &contents, &["--force", "--report", "report.txt"]).stderr;
    let report = fs::read_to_string(folder.path().join("report.txt")).expect("the report");
    assert!(printed.contains("`pid`") && report.contains("`pid`"), "{printed}{report}");
}

#[test]
fn the_service_is_started_after_the_action_that_is_required() {
    let contents =
        "provider freedns {\nusername = a\npassword = made\nhostname = a.example.org\n}\n";
    let folder = Folder::new();
    let printed = import(folder.path(), contents, &[]).stderr;
    let (_, later_steps) = printed.split_once("complete them as described above").expect(&printed);
    assert!(later_steps.contains("service install --config"), "{printed}");
}

#[test]
fn a_file_of_inadyn_1_is_named_as_such() {
    let folder = Folder::new();
    for contents in [
        "system default@no-ip.com\npassword made\n",
        "--username a --password made --alias a.example.org\n",
    ] {
        let (detected, named) = (
            import(folder.path(), contents, &[]),
            import(folder.path(), contents, &["--from", "inadyn"]),
        );
        for output in [detected, named, run(folder.path(), &["check", "--config", "input"])] {
            assert!(output.stderr.contains("it has the format of Inadyn 1"), "{output:?}");
        }
    }
}

#[test]
fn an_excerpt_shows_the_keys_of_its_line_but_no_values() {
    let folder = Folder::new();
    for (contents, excerpt) in [
        (
            "docker run -e API_KEY=made -e ZONE=example.com -e ZEBRA=made oznu/cloudflare-ddns",
            "*** ZEBRA=***",
        ),
        (
            "provider duckdns.org {\nusername = made zebra = 1\nhostname = a.duckdns.org\n}",
            "| username *** zebra ***",
        ),
        ("provider unknown.example {\nhostname = a.example.org\n}", "| provider ***"),
        (
            "provider duckdns.org {\ninclude(\"/nonexistent/file\")\nhostname = a.duckdns.org\n}",
            "| include(***",
        ),
        ("provider duckdns.org {\npassword = \"made\n}", "| password ***"),
    ] {
        fs::write(folder.path().join("input"), contents).expect("a file");
        let printed = run(folder.path(), &["check", "--config", "input"]).stderr;
        assert!(printed.contains(excerpt) && !printed.contains("made"), "{printed}");
    }
}

#[test]
fn neither_the_report_nor_the_result_replaces_another_file() {
    let folder = Folder::new();
    fs::write(folder.path().join("notes"), "my notes").expect("a file");
    for further in [&["--report", "notes"][..], &["--report", "./input", "--force"]] {
        assert_eq!(import(folder.path(), DDCLIENT, further).code, 2, "{further:?}");
    }
    assert_eq!(run(folder.path(), &["import", "input", "--output", "input", "--force"]).code, 2);

    assert_eq!(fs::read_to_string(folder.path().join("input")).expect("the input"), DDCLIENT);
    assert_eq!(fs::read_to_string(folder.path().join("notes")).expect("the notes"), "my notes");
}

#[test]
fn the_report_cannot_be_a_file_of_the_result() {
    for report in
        ["dynflare.toml", "../same-report/dynflare.toml", "dynflare.secrets/cloudflare-token"]
    {
        let parent = Folder::new();
        let folder = parent.path().join("same-report");
        fs::create_dir(&folder).expect("a folder");

        let output = import(&folder, DDCLIENT, &["--report", report, "--force"]).exits(2);
        assert!(output.stderr.contains("both `--output` and `--report`"), "{output:?}");
        assert_eq!(fs::read_dir(&folder).expect("a folder").count(), 1, "{report}");
    }
}

#[test]
fn one_of_several_imports_at_once_writes_all_files() {
    for attempt in 0..5 {
        let folder = Folder::new();
        fs::write(folder.path().join("input"), DDCLIENT).expect("a file");
        let successes = std::thread::scope(|scope| {
            let start = || {
                scope
                    .spawn(|| run(folder.path(), &["import", "input", "--output", "dynflare.toml"]))
            };
            let outputs =
                [start(), start(), start()].map(|thread| thread.join().expect("no panic"));
            outputs.iter().filter(|output| output.code == 0).count()
        });

        assert_eq!(successes, 1, "attempt {attempt}");
        assert_eq!(
            run(folder.path(), &["check", "--config", "dynflare.toml"]).code,
            0,
            "attempt {attempt}"
        );
    }
}

#[test]
fn private_addresses_stay_refused_and_secrets_stay_hidden() {
    let openwrt = |name: &str, settings: &str| {
        format!("config service\noption enabled 1\noption domain {name}.example.com\n{settings}\n")
    };
    let url = "option update_url 'https://dyn.example.net/u?k=made&h=[DOMAIN]&ip=[IP]'";
    let interface = format!("{url}\noption ip_source interface\noption ip_interface eth0");
    let command =
        DDCLIENT.replace("use=web", "use=cmd, cmd='curl -u admin:made http://192.0.2.1/ip'");

    for (contents, expected, code) in [
        (
            openwrt("a", &interface) + &openwrt("b", url),
            "spec = \"interface:eth0\"\nallow_private = false",
            0,
        ),
        (command, "pool = [\"<to be filled in>\"]", 1),
    ] {
        let folder = Folder::new();
        fs::write(folder.path().join("input"), &contents).expect("a file");
        let output = run(folder.path(), &["import", "input"]);
        let shown = output.stdout + &output.stderr;
        assert_eq!(output.code, code, "{shown}");
        assert!(shown.contains(expected) && !shown.contains("made"), "{shown}");
    }
}

#[test]
fn a_placeholder_fails_the_check_until_it_is_replaced() {
    let other_host = "protocol=noip, login=a, password=made, use=if, if=eth0 inside.example.com\n";
    for (source, written, replacement) in [
        (
            "use=web, web=http://192.0.2.1:8080/ip?key=made",
            "url:http://192.0.2.1:8080/<to be filled in>",
            "ip",
        ),
        (
            "use=web, web=https://a:made@[2001:db8::1]:81/?key=made",
            "url:https://[2001:db8::1]:81/<to be filled in>",
            "ip",
        ),
        (
            "use=cmd, cmd='curl -u admin:made http://192.0.2.1/ip'",
            "\"<to be filled in>",
            "command:/opt/address",
        ),
        ("use=cmd, cmd='address | head -1'", "\"<to be filled in>", "command:/opt/address"),
    ] {
        // The source is in `pool` if all records have it, and otherwise in a table.
        for further_host in ["", other_host] {
            let folder = Folder::new();
            let output =
                import(folder.path(), &(DDCLIENT.replace("use=web", source) + further_host), &[])
                    .exits(1);
            assert!(output.stderr.contains("replace `<to be filled in>` with"), "{output:?}");

            let configuration =
                fs::read_to_string(folder.path().join("dynflare.toml")).expect("the file is kept");
            assert!(
                configuration.contains(written) && !configuration.contains("made"),
                "{configuration}"
            );
            let check = || run(folder.path(), &["check", "--config", "dynflare.toml"]).code;
            assert_eq!(check(), 2, "{configuration}");

            let completed = configuration.replace("<to be filled in>", replacement);
            fs::write(folder.path().join("dynflare.toml"), &completed).expect("a file");
            assert_eq!(check(), 0, "{completed}");
        }
    }
}

#[test]
fn a_variable_that_is_not_set_is_named_and_the_file_is_kept() {
    let compose = "services:\n  ddns:\n    image: favonia/cloudflare-ddns\n    environment:\n      \
                   CLOUDFLARE_API_TOKEN: ${OTHER_TOKEN:?required}\n      DOMAINS: \
                   home.example.com\n";
    let folder = Folder::new();
    for output in [import(folder.path(), compose, &[]), run(folder.path(), &["import", "input"])] {
        assert_eq!(output.code, 1, "{output:?}");
        let printed = output.stderr;
        assert!(printed.contains("the environment variable `OTHER_TOKEN` is not set"), "{printed}");
    }
    assert!(folder.path().join("dynflare.toml").is_file());
}

#[cfg(unix)]
#[test]
fn the_import_does_not_run_the_command_for_a_secret() {
    let folder = Folder::new();
    let variables =
        "RECORDS=cloudflare:example.com:A:home\nCLOUDFLARE_API_TOKEN=cmd:/bin/mkdir started\n";
    let output = import(folder.path(), variables, &[]);
    assert!(output.code == 0 && !folder.path().join("started").exists(), "{output:?}");

    run(folder.path(), &["check", "--config", "dynflare.toml"]);
    assert!(folder.path().join("started").exists(), "`check` runs it");
}

#[test]
fn an_existing_file_for_a_missing_secret_is_named() {
    let folder = Folder::new();
    assert_eq!(import(folder.path(), "protocol=duckdns,password=made a\n", &[]).code, 0);

    let printed = import(folder.path(), "protocol=duckdns b\n", &["--force"]).stderr;
    let (_, list) = printed.split_once("already exist and will be used").expect(&printed);
    assert!(
        list.contains("duckdns-token: ") && !printed.contains("Save these secrets"),
        "{printed}"
    );

    let output = import(folder.path(), "protocol=duckdns b\n", &["--force", "--json"]);
    let result: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
    assert_eq!(result["secrets"][0]["uses_existing_file"], true);
}

#[test]
fn a_secret_of_text_and_a_variable_is_asked_for_as_a_whole() {
    let contents = "[[domains]]\n\
                    type = \"he\"\n\
                    hostname = \"example.org\"\n\
                    password = \"made{{END}}\"\n\
                    records = [\"a\"]\n";
    let folder = Folder::new();
    let output = import(folder.path(), contents, &[]);
    let printed = output.stderr;
    assert_eq!(output.code, 1, "{printed}");
    assert!(
        printed.contains("from a file: save the whole value (with the variable `END` filled in)"),
        "{printed}"
    );
    assert!(!printed.contains("made") && !printed.contains("set it yourself"), "{printed}");
}

#[test]
fn a_change_from_http_to_https_needs_action_at_an_unknown_server() {
    let openwrt = |https: u8, path: &str| {
        format!(
            "config service\n\
             option enabled 1\n\
             option domain a.example.org\n\
             option username a\n\
             option password made\n\
             option use_https {https}\n\
             option update_url 'http://[USERNAME]:[PASSWORD]@192.0.2.1:81{path}'\n"
        )
    };
    let curl =
        |server: &str| format!("curl -u a:made '{server}/nic/update?hostname=a.example.org'\n");
    let ddclient = |settings: &str| {
        format!("protocol=dyndns2, login=a, password=made, {settings} a.example.org\n")
    };
    let inadyn = "custom a {\n\
                  username = a\n\
                  password = made\n\
                  hostname = a.example.org\n\
                  ssl = false\n\
                  ddns-server = \"192.0.2.1:81\"\n\
                  }\n";

    for (contents, needs_action) in [
        (openwrt(0, "/u?h=[DOMAIN]&ip=[IP]"), true),
        (openwrt(0, "/nic/update?hostname=[DOMAIN]"), true),
        (openwrt(1, "/u?h=[DOMAIN]&ip=[IP]"), false),
        (curl("http://192.0.2.1:81"), true),
        (curl("192.0.2.1:81"), true),
        (curl("https://192.0.2.1:81"), false),
        (curl("http://dynupdate.no-ip.com"), false),
        (ddclient("ssl=no, server=192.0.2.1:81"), true),
        (ddclient("server=http://192.0.2.1:81"), true),
        (ddclient("ssl=yes, server=192.0.2.1:81"), false),
        (inadyn.to_owned(), true),
    ] {
        let folder = Folder::new();
        let output = import(folder.path(), &contents, &[]);
        let printed = output.stderr;
        assert!(output.code == 0 && !printed.contains("made"), "{contents}{printed}");
        for part in [
            "Action required:",
            "add `base_url = \"http://192.0.2.1:81\"`",
            "fix the problems listed above",
        ] {
            assert_eq!(printed.contains(part), needs_action, "{contents}{printed}");
        }
        // The server may support HTTPS, so the file can still be used as it is.
        assert_eq!(run(folder.path(), &["check", "--config", "input"]).code, 0, "{contents}");
    }
}

#[test]
fn the_login_in_the_url_of_a_source_becomes_a_header() {
    let ddclient = DDCLIENT.replace("use=web", "use=web, web=http://a:made%40@192.0.2.1:81/ip");
    let other_host = "protocol=noip, login=a, password=made, use=if, if=eth0 inside.example.com\n";
    let variables = "CF_API_TOKEN=made\nDOMAINS=home.example.com\nIP6_PROVIDER=none\n\
                     IP4_PROVIDER=url:http://a:made%40@192.0.2.1:81/ip\n";

    for (contents, name) in [
        (&*ddclient, "own"),
        (&format!("web-skip=IP\n{ddclient}{other_host}"), "page"),
        (variables, "own"),
    ] {
        let folder = Folder::new();
        import(folder.path(), contents, &[]).exits(0);

        let read = |name: &str| fs::read_to_string(folder.path().join(name)).expect(name);
        let file = format!("dynflare.secrets/sources-{name}-headers-Authorization");
        assert_eq!(read(&file), "Basic YTptYWRlQA==\n");
        let configuration = read("dynflare.toml");
        assert!(configuration.contains("spec = \"url:http://192.0.2.1:81/ip\""), "{configuration}");
        assert!(
            configuration.contains(&format!("headers.Authorization = \"file:{file}\"")),
            "{configuration}"
        );
    }
}
