//! `dynflare generate`: the printed and written files, and its errors.

use crate::install::root;
use crate::support::program::{BINARY, dynflare};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput};
use std::fs;

fn file(path: &str) -> String {
    fs::read_to_string(root().join("etc").join(path)).expect("the file is part of the repository")
}

#[test]
fn prints_a_single_file_with_the_path_of_the_program() {
    let ran = dynflare(["generate", "cron", "--program", "/opt/bin/dynflare"]).run_blocking();
    let expected = file("cron/dynflare").replace("/usr/bin/dynflare", "/opt/bin/dynflare");
    assert_eq!((ran.code, ran.stdout, ran.stderr), (0, expected, String::new()));
    let own = dynflare(["generate", "cron"]).run_blocking().stdout;
    let program = dynflare_messages::shell::quote(BINARY);
    assert!(own.contains(&format!(" {program}\n")), "{own}");
}

#[test]
fn writes_several_files_and_does_not_overwrite_existing_ones() {
    let place = Folder::new();
    let words = [
        "--config",
        "/x/home.toml",
        "generate",
        "systemd",
        "--program",
        "/usr/bin/dynflare",
        "--output",
    ];
    let at = place.path().display().to_string();
    let run = || dynflare([&words[..], &[&at]].concat()).run_blocking();
    let first = run();
    assert_eq!(
        (first.code, first.stdout),
        (
            0,
            format!(
                "wrote {at}/dynflare.service, {at}/dynflare.socket\n\
                 \n\
                 To run it with systemd, as root:\n  systemd-sysusers --inline 'u dynflare - \
                 Dynflare /var/lib/dynflare'\n  install -m 640 -g dynflare -D /x/home.toml \
                 /etc/dynflare/dynflare.toml\n  install -m 644 {at}/dynflare.service \
                 {at}/dynflare.socket /etc/systemd/system/\n  systemctl enable --now dynflare\n\
                 The service uses /etc/dynflare/dynflare.toml. Edit that file from now on, not \
                 /x/home.toml.\n"
            )
        )
    );
    for name in ["dynflare.service", "dynflare.socket"] {
        let written = fs::read_to_string(place.path().join(name)).expect("the file was written");
        assert_eq!(written, file(&format!("systemd/{name}")));
    }
    fs::remove_file(place.path().join("dynflare.service")).expect("the file was written");
    let again = run();
    assert_eq!(
        (again.code, again.stderr),
        (
            2,
            format!(
                "error: {at}/dynflare.socket already exists\n  hint: choose another directory, or \
                 move the file away\n\
                 nothing was written\n"
            )
        )
    );
    assert!(!place.path().join("dynflare.service").exists());
}

#[cfg(unix)]
#[test]
fn other_users_cannot_read_the_files_that_can_contain_secrets() {
    use std::os::unix::fs::MetadataExt as _;

    for (kind, name) in [("compose", "compose.yaml"), ("kubernetes", "cloudflare-token")] {
        let place = Folder::new();
        dynflare(["generate", kind, "--output", &place.path().display().to_string()])
            .run_blocking();
        assert_eq!(
            place.path().join(name).metadata().expect("the file was written").mode() & 0o777,
            0o600,
            "{name}"
        );
    }

    let config = "/etc/dynflare/dynflare.toml";
    let steps =
        dynflare(["--config", config, "generate", "systemd", "--json"]).run_blocking().stdout;
    assert!(steps.contains(&format!("chgrp dynflare {config} && chmod 640 {config}")), "{steps}");
}

#[test]
fn the_files_use_the_selected_configuration() {
    for (kind, expected) in [
        ("cron", " --config /x/home.toml\n"),
        ("launchd", "<string>/x/home.toml</string>"),
        ("windows", "run --config \"/x/home.toml\" --state-dir"),
    ] {
        let printed =
            dynflare(["--config", "/x/home.toml", "generate", kind]).run_blocking().stdout;
        assert!(printed.contains(expected), "{kind}: {printed}");
    }
    let ran = dynflare(["--config", "/x/\n.toml", "generate", "cron"]).run_blocking();
    let expected = "error: `--config`: the path must not contain '\\n'\n";
    assert_eq!((ran.code, ran.stderr), (2, expected.to_owned()));
}

#[test]
fn the_next_steps_contain_the_directory_of_the_files() {
    for (kind, expected) in [
        (
            "compose",
            &[
                "In AT/compose.yaml, set DYNFLARE_PAGE_PASSWORD",
                "docker compose --project-directory AT up -d",
            ][..],
        ),
        ("cron", &["Run `crontab -e` and add the line from AT/crontab."]),
        ("kubernetes", &["In AT/deployment.yaml, set `image:` to", "kubectl apply -k AT\n"]),
        ("launchd", &["install -m 644 AT/io.github.dynflare.plist /Library/LaunchDaemons/"]),
        ("windows", &["/XML \"AT/dynflare.xml\""]),
    ] {
        let folder = Folder::new();
        let at = folder.path().display().to_string();
        let printed = dynflare(["generate", kind, "--output", &at]).run_blocking().stdout;
        for part in expected {
            assert!(printed.contains(&part.replace("AT", &at)), "{part} in {printed}");
        }
    }
}

#[test]
fn rejects_an_unknown_kind_and_an_invalid_program_path() {
    let ran = dynflare(["generate", "systmd"]).run_blocking();
    let warnings = ran.stderr;
    assert!(ran.code == 2 && warnings.contains("compose, cron, kubernetes"), "{warnings}");
    let ran = dynflare(["generate", "launchd", "--program", "/opt/\n/dynflare"]).run_blocking();
    assert_eq!(
        (ran.code, ran.stderr),
        (2, "error: `--program`: the path must not contain '\\n'\n".to_owned())
    );
}

#[cfg(unix)]
#[test]
fn a_crontab_runs_a_program_with_special_characters_in_its_path() {
    let folder = Folder::new();
    let directory = folder.path().join("generate $(touch injected) 100% it's; <b>");
    fs::create_dir(&directory).expect("a new directory");
    let program = directory.join("dynflare");
    std::os::unix::fs::symlink(BINARY, &program).expect("a new path");
    let ran = dynflare(["generate", "cron", "--program", program.to_str().expect("UTF-8")])
        .run_blocking();
    let crontab = ran.stdout;
    let line = crontab.lines().last().expect("a command");
    let command = line.splitn(6, ' ').nth(5).expect("five fields and a command");
    // cron(8) replaces `\\%` before it starts the shell, and would end the command at any other
    // `%`.
    assert!(!command.replace("\\%", "").contains('%'), "{command}");
    let command = format!("{} --version", command.replace("\\%", "%"));
    let ran =
        TestCommand::new("/bin/sh").args(["-c", &command]).current_dir(&directory).run_blocking();
    assert!(ran.stdout.starts_with("dynflare "), "{command}: {ran:?}");
    assert!(!directory.join("injected").exists(), "no part of the path is executed");
    let task = dynflare(["generate", "windows", "--program", program.to_str().expect("UTF-8")])
        .run_blocking();
    let task =
        dynflare_net::text::xml::Element::read(task.stdout.as_bytes()).expect("one document");
    assert_eq!(task.text_at("Actions/Exec/Command"), Ok(program.to_str().expect("UTF-8")));
}

#[test]
fn a_program_in_a_home_directory_must_be_installed_for_systemd() {
    let ran = dynflare(["generate", "systemd", "--program", "/home/a b/dynflare"]).run_blocking();
    assert!(ran.stdout.contains("\nExecStart=/usr/local/bin/dynflare run\n"), "{ran:?}");
    let command = "install -m 755 '/home/a b/dynflare' /usr/local/bin/dynflare";
    assert!(
        ran.stderr.starts_with("warning: the service cannot run /home/a b/dynflare"),
        "{ran:?}"
    );
    assert!(ran.stderr.contains(command), "{ran:?}");
}

#[test]
fn prints_one_json_value_for_every_kind() {
    for kind in ["compose", "cron", "kubernetes", "launchd", "systemd", "windows"] {
        let ran = dynflare(["generate", kind, "--json"]).run_blocking();
        let value: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
        assert!(value["files"].as_object().is_some_and(|files| !files.is_empty()), "{kind}");
        assert_eq!((value["exit"].as_i64(), ran.code), (Some(0), 0), "{kind}");
    }
}

#[test]
fn says_that_the_files_for_containers_do_not_use_the_selected_configuration() {
    for kind in ["compose", "kubernetes"] {
        let output = dynflare(["generate", kind, "--config", "/srv/dynflare.toml"]).run_blocking();
        assert!(
            output.stderr.contains("contain an example, and do not use --config"),
            "{output:?}"
        );
        // With `--config`, this command would replace the selected file.
        assert!(output.stderr.contains(&format!("init --generate {kind}`")), "{output:?}");
    }
}

#[test]
fn names_the_arguments_that_the_service_does_not_use() {
    let words =
        ["--record", "home.example.com", "--panel", "3", "--cloudflare-api-token", "s3cret"];
    let ran = dynflare([&["generate", "cron"], &words[..]].concat()).run_blocking();
    let warning = "warning: the service does not use `records`, `panel` and the credentials from \
                   the command line\n  hint: it only reads its configuration file; add the values \
                   there\n";
    assert_eq!((ran.code, ran.stderr.as_str()), (0, warning));
}

#[cfg(unix)]
#[test]
fn openrc_gets_each_path_as_one_unchanged_word() {
    for path in ["/opt/my tools $(echo x)/dynflare", "/opt/a   b/it's `x` \\ \"y\";/*"] {
        let script = dynflare(["--config", path, "generate", "openrc", "--program", path])
            .run_blocking()
            .stdout;
        // OpenRC starts the program in the same way.
        let start = format!("{script}\neval printf '%s\\\\n' $command -- $command_args");
        let ran = TestOutput::of(std::process::Command::new("/bin/sh").args(["-c", &start]));
        let expected = [
            path,
            "--",
            "run",
            "--user",
            "dynflare",
            "--config",
            path,
            "--state-dir",
            "/var/lib/dynflare",
        ];
        assert_eq!(ran.stdout.lines().collect::<Vec<_>>(), expected, "{script}");
    }
}

#[cfg(unix)]
#[test]
fn the_init_scripts_have_valid_syntax_with_every_path() {
    let config = "/etc/a b/it's $HOME \"x\".toml";
    for (kind, line) in [
        ("openrc", "\ncommand=/usr/bin/dynflare\n"),
        ("procd", "param command /usr/bin/dynflare run "),
    ] {
        let words = ["--config", config, "generate", kind, "--program", "/usr/bin/dynflare"];
        let script = dynflare(words).run_blocking().stdout;
        assert!(script.contains(line), "{script}");
        let folder = Folder::new();
        let path = folder.path().join("dynflare");
        fs::write(&path, &script).expect("the file can be written");
        let check = TestOutput::of(std::process::Command::new("/bin/sh").arg("-n").arg(&path));
        assert_eq!(check.code, 0, "{check:?}\n{script}");
        // The arguments that the init system passes on.
        let program = match kind {
            "openrc" => ". \"$0\"; eval printf '%s\\\\n' \"$command_args\"",
            _ => {
                "procd_set_param() { [ $1 != command ] || printf '%s\\n' \"$@\"; }; \
                 procd_open_instance() { :; }; procd_close_instance() { :; }; mkdir() { :; }; \
                 user_exists() { :; }; . \"$0\"; start_service"
            }
        };
        let shell = TestCommand::new("/bin/sh").args(["-c", program]).arg(&path);
        let arguments = shell.run_blocking().stdout;
        assert!(
            arguments.lines().any(|argument| argument == config),
            "{kind}: {arguments}\n{script}"
        );
    }
}

#[test]
fn names_the_proxy_of_the_shell_without_its_value_unless_the_file_has_one() {
    let folder = Folder::new();
    let warnings = |kind: &str, settings: &str| {
        let file = folder.file("dynflare.toml", &format!("version = 1\n{settings}"));
        dynflare(["generate", kind, "--program", "/usr/bin/dynflare", "--config"])
            .arg(file)
            .env("HTTPS_PROXY", "http://ada:hunter2@192.0.2.1:3128")
            .run_blocking()
            .stderr
    };

    for kind in ["cron", "systemd"] {
        let shown = warnings(kind, "");
        assert!(shown.contains("does not get $HTTPS_PROXY from your shell"), "{shown}");
        assert!(shown.contains("set `proxy`") && !shown.contains("hunter2"), "{shown}");

        let shown = warnings(kind, "proxy = \"http://192.0.2.1:3128\"");
        assert!(!shown.contains("HTTPS_PROXY"), "{shown}");
    }
}
