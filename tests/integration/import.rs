//! `dynflare import`, tested with realistic files of other clients.
//!
//! Each file in `samples` has two expected results next to it: `NAME.toml` is the configuration,
//! `NAME.report` the report. `DYNFLARE_WRITE_SAMPLES=1` writes both again, so that the difference
//! can be reviewed.

mod containers;
mod credentials;
mod encodings;
#[cfg(unix)]
mod existing_records;
#[cfg(unix)]
mod first_update;
mod guides;
mod includes;
mod mistakes;
#[cfg(unix)]
mod next_steps;
mod other_client;
mod remarks;
mod results;
#[cfg(target_os = "linux")]
mod switched;
mod unused_settings;

use crate::support::import::{private, run, samples};
use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use std::ffi::OsStr;
use std::fs;
use std::path::Path;
use std::process::Stdio;

/// The names of the samples, without the expected results.
fn names() -> Vec<String> {
    let entries = fs::read_dir(samples()).expect("the folder is part of the checkout");
    let name = |entry: fs::DirEntry| entry.file_name().into_string().expect("a UTF-8 name");
    let mut names: Vec<String> =
        entries.map(|entry| name(entry.expect("a readable entry"))).collect();
    names.retain(|name| {
        !matches!(Path::new(name).extension().and_then(OsStr::to_str), Some("toml" | "report"))
    });
    names.sort();
    names
}

/// Additional arguments that a sample needs.
fn further(name: &str) -> &'static [&'static str] {
    match name {
        "timothymiller.json" => &[
            "--zone",
            "0123456789abcdef0123456789abcdef=example.org",
            "--zone",
            "fedcba9876543210fedcba9876543210=example.net",
        ],
        "timothymiller-2.json" => &["--zone", "example.org"],
        _ => &[],
    }
}

/// The samples that need a secret which neither they nor [`VARIABLES`] contain.
const INCOMPLETE: &[&str] = &[
    "ddclient-4.conf",
    "dynflare-names.crontab",
    "favonia-mirror.yml",
    "favonia.env",
    "godns.yaml",
    "inadyn.conf",
];

fn expected_exit_code(name: &str) -> i32 {
    i32::from(INCOMPLETE.contains(&name))
}

#[test]
#[expect(
    clippy::disallowed_methods,
    reason = "this variable is a setting of the test, not of the program"
)]
fn every_sample_has_the_expected_configuration_and_report() {
    let write = std::env::var_os("DYNFLARE_WRITE_SAMPLES").is_some();
    let names = names();
    assert!(names.len() >= 18, "{names:?}");
    let folder = Folder::new();
    let report_file = folder.path().join("report.txt");
    for name in names {
        let mut arguments =
            vec!["import", &name, "--report", report_file.to_str().expect("a UTF-8 path")];
        arguments.extend(further(&name));
        let output = run(&samples(), &arguments);
        let (configuration, printed) = (output.stdout, output.stderr);
        assert_eq!(output.code, expected_exit_code(&name), "{name}: {printed}");
        assert!(!printed.contains("made"), "{name} shows a secret:\n{printed}");
        // The remaining errors depend on the files of this machine.
        let report = printed
            .split("\nThe configuration is not complete yet:")
            .next()
            .expect("a beginning")
            .to_owned();
        for (ending, found) in [("toml", configuration), ("report", report)] {
            // All secrets in the samples contain the word `made`.
            assert!(!found.contains("made"), "{name}.{ending} shows a secret:\n{found}");
            let path = samples().join(format!("{name}.{ending}"));
            if write {
                fs::write(&path, &found).expect("a file of the checkout");
            }
            let expected =
                fs::read_to_string(&path).unwrap_or_else(|_| panic!("{}", path.display()));
            assert_eq!(found, expected, "{}", path.display());
        }
    }
}

#[test]
fn the_import_of_every_sample_reports_the_same_errors_as_check() {
    let mut incomplete = Vec::new();
    for name in names() {
        let folder = Folder::new();
        fs::copy(samples().join(&name), folder.path().join(&name)).expect("a copy");
        let without_variables = |arguments: &[&str]| {
            let output =
                dynflare(arguments).arg("--json").current_dir(folder.path()).run_blocking();
            let result: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
            (output.code, result)
        };

        let (code, result) = without_variables(
            &[&["import", &name, "--output", "dynflare.toml"], further(&name)].concat(),
        );
        let (check_code, checked) = without_variables(&["check", "--config", "dynflare.toml"]);

        if check_code == 0 {
            assert_eq!((code, &result["remaining"]), (0, &serde_json::json!([])), "{name}");
        } else {
            assert_eq!((code, &result["remaining"]), (1, &checked["mistakes"]), "{name}");
            incomplete.push(name);
        }
    }
    assert!(
        incomplete.len() > INCOMPLETE.len() && incomplete.len() < names().len(),
        "{incomplete:?}"
    );
}

/// A key in the format of `tsig-keygen`.
const TSIG_KEY: &str = "key \"ddclient\" {\n\
                        \talgorithm hmac-sha256;\n\
                        \tsecret \"bWFkZS11cC1zZWNyZXQtb2YtMzItb2N0ZXRzLS0tLS0=\";\n\
                        };\n";

#[test]
fn check_accepts_the_configuration_of_every_sample() {
    for name in names() {
        let folder = Folder::new();
        fs::copy(samples().join(&name), folder.path().join(&name)).expect("a copy");
        let mut arguments = vec!["import", &name, "--output", "dynflare.toml", "--json"];
        arguments.extend(further(&name));
        let output = run(folder.path(), &arguments);
        assert_eq!(output.code, expected_exit_code(&name), "{name}: {}", output.stderr);
        let result: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
        for secret in result["secrets"].as_array().expect("a list") {
            let file = folder
                .path()
                .join("dynflare.secrets")
                .join(secret["file"].as_str().expect("a name"));
            if secret["there"] == true {
                assert!(mode_is_private(&file), "{}", file.display());
            } else {
                // Creates a secret that the user has to add.
                fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
                fs::write(&file, "hmac-sha256:key:bWFkZS11cC1zZWNyZXQtb2YtMzItb2N0ZXRzLS0tLS0=")
                    .expect("a file");
                private(&file);
            }
        }
        assert!(mode_is_private(&folder.path().join("dynflare.toml")));
        // Creates the secret files of the other client as well.
        let written =
            fs::read_to_string(folder.path().join("dynflare.toml")).expect("the configuration");
        let secret = folder.path().join("secret");
        fs::write(&secret, "from-a-file").expect("a file");
        private(&secret);
        let key = folder.path().join("tsig.key");
        fs::write(&key, TSIG_KEY).expect("a file");
        private(&key);
        let here = written
            .replace("file:/etc/ddclient/tsig.key", &format!("file:{}", key.display()))
            .replace("file:/run/secrets/cloudflare_token", &format!("file:{}", secret.display()))
            .replace("file:/run/secrets/cloudflare", &format!("file:{}", secret.display()));
        fs::write(folder.path().join("dynflare.toml"), here).expect("a file");
        let checked = run(folder.path(), &["check", "--config", "dynflare.toml"]);
        let output_text = checked.text();
        assert_eq!(checked.code, 0, "{name}: {output_text}\n{written}");
        assert!(output_text.starts_with("the configuration is valid"), "{name}: {output_text}");
    }
}

#[cfg(unix)]
fn mode_is_private(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    fs::metadata(path).expect("a file").permissions().mode() & 0o777 == 0o600
}

#[cfg(not(unix))]
fn mode_is_private(path: &Path) -> bool {
    path.is_file()
}

#[test]
fn a_zone_that_no_name_uses_gets_a_note() {
    let note = "has no effect, because no imported hostname uses it";
    for (zone, has_note) in [("Example.com.", false), ("example.test", true)] {
        let output = run(&samples(), &["import", "inadyn.conf", "--zone", zone, "-v"]);
        assert_eq!(output.stderr.contains(note), has_note, "{output:?}");
    }
}

#[test]
fn writes_a_secret_only_to_its_file() {
    let folder = Folder::new();
    fs::write(
        folder.path().join("ddclient.conf"),
        "protocol=noip, login=me, password=hushhush home.example.org\n",
    )
    .expect("a file");
    let printed = run(folder.path(), &["import", "ddclient.conf"]);
    assert!(!printed.stdout.contains("hushhush") && !printed.stderr.contains("hushhush"));
    let json = run(folder.path(), &["import", "ddclient.conf", "--json"]);
    assert!(!json.stdout.contains("hushhush"));
    let whole = run(folder.path(), &["import", "ddclient.conf", "--include-secrets"]);
    assert!(whole.stdout.contains("password = \"hushhush\""), "{}", whole.stdout);
    let output = run(
        folder.path(),
        &["import", "ddclient.conf", "--output", "dynflare.toml", "--report", "report.txt"],
    );
    let written = fs::read_to_string(folder.path().join("dynflare.secrets/noip-password"))
        .expect("the secret");
    assert_eq!(written, "hushhush\n");
    for file in ["dynflare.toml", "report.txt"] {
        assert!(
            !fs::read_to_string(folder.path().join(file)).expect("a file").contains("hushhush"),
            "{file}"
        );
    }
    assert_eq!(output.stdout, "wrote dynflare.toml\nwrote dynflare.secrets/noip-password\n");
    assert!(!output.stderr.contains("hushhush"), "{}", output.stderr);
}

#[test]
fn does_not_overwrite_files_without_force() {
    let folder = Folder::new();
    fs::write(
        folder.path().join("ddclient.conf"),
        "protocol=noip, login=me, password=one home.example.org\n",
    )
    .expect("a file");
    let arguments = ["import", "ddclient.conf", "--output", "dynflare.toml"];
    assert_eq!(run(folder.path(), &arguments).code, 0);
    let again = run(folder.path(), &arguments).exits(2);
    assert_eq!(
        again.stderr,
        "error: `dynflare.toml` already exists; nothing was written\n  hint: use `--force` to \
         overwrite it\n"
    );
    // An existing secret file also prevents the import.
    fs::remove_file(folder.path().join("dynflare.toml")).expect("a file");
    let again = run(folder.path(), &arguments);
    assert_eq!(
        again.stderr,
        "error: `dynflare.secrets/noip-password` already exists; nothing was written\n  hint: use \
         `--force` to overwrite it\n"
    );
    assert!(!folder.path().join("dynflare.toml").exists());
    fs::write(
        folder.path().join("ddclient.conf"),
        "protocol=noip, login=me, password=two home.example.org\n",
    )
    .expect("a file");

    run(folder.path(), &["import", "ddclient.conf", "--output", "dynflare.toml", "--force"])
        .exits(0);
    let secret = folder.path().join("dynflare.secrets/noip-password");
    assert_eq!(fs::read_to_string(&secret).expect("the secret"), "two\n");
    assert!(mode_is_private(&secret));
    let left: Vec<_> = fs::read_dir(folder.path())
        .expect("a folder")
        .map(|entry| entry.expect("an entry").file_name())
        .collect();
    assert_eq!(left.len(), 3, "no temporary file is left: {left:?}");
}

#[test]
fn creates_the_directory_for_secrets_that_the_user_must_add() {
    let folder = Folder::new();
    fs::write(
        folder.path().join("inadyn.conf"),
        "provider freedns\n\
         {\n  username = me\n  password = hushhush\n  hostname = some.mooo.com\n\
         }\n",
    )
    .expect("a file");
    let output =
        run(folder.path(), &["import", "inadyn.conf", "--output", "dynflare.toml"]).exits(1);
    assert_eq!(output.stdout, "wrote dynflare.toml\n");
    assert!(output.stderr.contains("  dynflare.secrets/freedns-token: "), "{}", output.stderr);
    fs::write(folder.path().join("dynflare.secrets/freedns-token"), "filled-in")
        .expect("the folder is there");
}

#[test]
fn generates_a_systemd_configuration_with_credentials() {
    let folder = Folder::new();
    fs::write(
        folder.path().join("ddclient.conf"),
        "protocol=noip, login=me, password=hushhush home.example.org\n",
    )
    .expect("a file");
    let arguments = [
        "import",
        "ddclient.conf",
        "--output",
        "dynflare.toml",
        "--generate",
        "systemd",
        "--include-secrets",
    ];
    assert_eq!(
        run(folder.path(), &arguments).code,
        2,
        "`--include-secrets` and credentials exclude each other"
    );
    let output = run(folder.path(), &arguments[..6]).exits(0);
    let original = folder.path().join("dynflare.toml");
    let expected = "wrote dynflare.toml\n\
                    wrote dynflare.secrets/noip-password\n\
                    wrote dynflare.systemd/dynflare.toml\n\
                    wrote dynflare.systemd/credentials.conf\n\
                    wrote dynflare.systemd/dynflare.service\n\
                    wrote dynflare.systemd/dynflare.socket\n\
                    \n\
                    To run it with systemd, as root:\n  systemd-sysusers --inline 'u dynflare - \
                    Dynflare /var/lib/dynflare'\n  install -m 640 -g dynflare -D \
                    dynflare.systemd/dynflare.toml /etc/dynflare/dynflare.toml\n  install -m 640 \
                    -g dynflare dynflare.secrets/noip-password /etc/dynflare/\n  install -m 644 \
                    dynflare.systemd/dynflare.service dynflare.systemd/dynflare.socket \
                    /etc/systemd/system/\n  systemctl enable --now dynflare\n\
                    The service uses /etc/dynflare/dynflare.toml. Edit that file from now on, not ";
    // The program must also be installed if the service cannot run it in the build folder.
    let printed = output.stdout;
    let lines =
        printed.split_inclusive('\n').filter(|line| !line.ends_with(" /usr/local/bin/dynflare\n"));
    assert_eq!(lines.collect::<String>(), format!("{expected}{}.\n", original.display()));
    let read = |name: &str| {
        fs::read_to_string(folder.path().join("dynflare.systemd").join(name)).expect("a file")
    };
    assert!(read("dynflare.toml").contains("\npassword = \"file:noip-password\"\n"));

    let drop_in =
        "[Service]\nDynamicUser=yes\nLoadCredential=noip-password:/etc/dynflare/noip-password\n";
    assert!(read("credentials.conf").ends_with(drop_in));
}

#[test]
fn imports_standard_input_and_several_files_into_one_configuration() {
    let folder = Folder::new();
    fs::write(
        folder.path().join("config.json"),
        r#"{"settings": [{"provider": "duckdns", "domain": "a.duckdns.org", "token": "t"}]}"#,
    )
    .expect("a file");
    let command = dynflare(["import", "config.json", "-"]).current_dir(folder.path());
    let mut import = command.stdin(Stdio::piped()).spawn();
    import.type_in("PERIOD=10m\nUPDATE_COOLDOWN_PERIOD=5m\n");
    let output = import.finish_blocking();
    let expected = "# Created by `dynflare import` from config.json (ddns-updater), standard input \
                    (ddns-updater).\n\
                    # Check this file with `dynflare check --config FILE`; `plan` then shows \
                    pending changes.\n\
                    version = 1\n\
                    \n\
                    interval = \"10m\" # standard input:1: PERIOD\n\
                    records = [\n    \"a.duckdns.org\", # config.json:1\n\
                    ]\n\
                    \n\
                    [providers.duckdns] # config.json:1\n\
                    token = \"file:/etc/dynflare/duckdns-token\"\n";
    assert_eq!(output.stdout, expected);
    assert!(output.stderr.contains("Not needed: 1 setting;"), "{}", output.stderr);
}
