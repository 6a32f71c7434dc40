//! `dynflare init` with arguments, against a fake Cloudflare.

use crate::support::init::{ALL, init, mode, of_world, with_written, world};
use crate::support::lab::TOKEN;
use crate::support::program::{BINARY, dynflare};
use dynflare_testkit::harness::TestCommand;
use std::fs;

#[dynflare_testkit::test]
async fn names_the_argument_for_a_missing_answer_if_there_is_no_terminal() {
    let lab = world().await;
    let token = [("CLOUDFLARE_API_TOKEN", TOKEN)];
    for (given, variables, expected) in [
        (&[][..], &[][..], "`--provider`"),
        (&ALL[..2], &[], "`--token-file`"),
        (&ALL[..2], &token, "`--zone`"),
        (&ALL[..4], &token, "`--name`"),
    ] {
        let ran = init(&lab, given, variables).await.exits(2);
        assert!(
            ran.stderr.contains(&format!("set it with {expected}")),
            "{given:?}: {}",
            ran.stderr
        );
        assert!(ran.stderr.ends_with("nothing was written\n"), "{}", ran.stderr);
    }
    for (given, expected) in [
        (["--provider", "cloudfalre"], "did you mean `cloudflare`?"),
        (["--credential", "tokn=file:x"], "did you mean `token`?"),
        (["--zone", "exmaple.org"], "did you mean `example.org`?"),
        (["--name", "home.example.com"], "is in the zone example.com"),
        (["--type", "MX"], "expected A, AAAA or A+AAAA"),
        (["--generate", "systemdd"], "did you mean `systemd`?"),
    ] {
        let mut words = ALL.to_vec();
        if let Some(at) = words.iter().position(|word| *word == given[0]) {
            words.drain(at..at + 2);
        }
        let ran = init(&lab, &[&words[..], &given].concat(), &token).await.exits(2);
        assert!(ran.stderr.contains(expected), "{given:?}: {}", ran.stderr);
        assert!(
            ran.stderr.contains(given[0]) || ran.stderr.contains("--token-file"),
            "{given:?}: {}",
            ran.stderr
        );
    }
    assert!(!lab.folder.path().join("new").exists());
}

#[dynflare_testkit::test]
async fn accepts_no_secret_on_the_command_line_and_shows_none() {
    let lab = world().await;
    for given in [
        ["--credential", "token=cfut_onTheCommandLine"],
        ["--cloudflare-api-token", "cfut_onTheCommandLine"],
    ] {
        let ran = init(&lab, &[&ALL[..], &given].concat(), &[]).await.exits(2);
        assert!(ran.stderr.contains("every user"), "{}", ran.stderr);
        assert!(!ran.stderr.contains("cfut_onTheCommandLine"), "{}", ran.stderr);
    }
    let ran =
        init(&lab, &ALL, &[("CLOUDFLARE_API_TOKEN", "cfut_wrongAndShownNowhere")]).await.exits(1);
    assert!(ran.stderr.contains("error: cannot list the zones"), "{}", ran.stderr);
    assert!(!ran.stderr.contains("cfut_wrongAndShownNowhere"), "{}", ran.stderr);
    assert!(!lab.folder.path().join("new").exists());
}

#[dynflare_testkit::test]
async fn takes_full_names_and_finds_their_zone() {
    let lab = world().await;
    let token = [("CLOUDFLARE_API_TOKEN", TOKEN)];
    let given = |names: &[&'static str]| [&["--provider", "cloudflare", "--force"], names].concat();
    for names in
        [&["home.example.org", "example.org"][..], &["--name", "home.example.org", "example.org"]]
    {
        init(&lab, &given(names), &token).await.exits(0);
        let text = fs::read_to_string(lab.folder.path().join("new/dynflare.toml"))
            .expect("the configuration");
        for record in ["home.example.org", "example.org?ttl=60"] {
            assert!(text.contains(&format!("\"{record}\"")), "{text}");
        }
    }
    fs::remove_dir_all(lab.folder.path().join("new")).expect("the folder");
    for (names, expected) in [
        (&["home"][..], "error: cannot set up `home`\n  cause: it is not a full hostname\n"),
        (
            &["home.example.net"],
            "error: cannot add home.example.net with the account `cloudflare`\n",
        ),
        (&["--zone", "example.org", "a.example.com"], "a.example.com"),
    ] {
        let ran = init(&lab, &given(names), &token).await.exits(2);
        assert!(ran.stderr.contains(expected), "{names:?}: {}", ran.stderr);
        assert!(!lab.folder.path().join("new").exists());
    }
    // A name in another domain is not read as a name below the provider's own one.
    let words = ["--provider", "duckdns", "home.example.org"];
    let ran = init(&lab, &words, &[("DUCKDNS_TOKEN", "a-b-c")]).await.exits(2);
    assert!(ran.stderr.contains("error: cannot add home.example.org\n"), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn creates_a_directory_with_all_files_for_the_selected_deployment() {
    for (kind, files, refers) in [
        ("systemd", ["dynflare.service", "dynflare.socket"], "file:cloudflare-token"),
        ("compose", ["compose.yaml", "config"], "file:cloudflare-token"),
        (
            "kubernetes",
            ["kustomization.yaml", "deployment.yaml"],
            "file:/run/secrets/dynflare/cloudflare-token",
        ),
    ] {
        let lab = world().await;
        let token = [("CLOUDFLARE_API_TOKEN", TOKEN)];
        let ran = init(&lab, &[&ALL[..], &["--type", "A", "--generate", kind]].concat(), &token)
            .await
            .exits(0);
        let folder = lab.folder.path().join("new").join(format!("dynflare-{kind}"));
        for file in files {
            assert!(folder.join(file).exists(), "{kind}: {}", ran.stdout);
        }
        let folder = if kind == "compose" { folder.join("config") } else { folder };
        assert_eq!(mode(&folder.join("cloudflare-token")), 0o600);
        let text = fs::read_to_string(folder.join("dynflare.toml")).expect("the configuration");
        assert!(text.contains(&format!("token = \"{refers}\"")), "{text}");
        assert!(ran.stdout.contains(&format!("dynflare-{kind}")), "{}", ran.stdout);
        with_written(&lab, "check").await.exits(0);
    }
}

#[dynflare_testkit::test]
async fn generated_service_files_refer_to_the_new_configuration() {
    for (kind, file, names, next) in [
        ("cron", "crontab", " --config FILE\n", "crontab -e"),
        (
            "launchd",
            "io.github.dynflare.plist",
            "<string>FILE</string>",
            "launchctl bootstrap system",
        ),
        ("windows", "dynflare.xml", "run --config \"FILE\" --state-dir", "icacls \""),
    ] {
        let lab = world().await;
        let token = [("CLOUDFLARE_API_TOKEN", TOKEN)];
        let ran = init(&lab, &[&ALL[..], &["--type", "A", "--generate", kind]].concat(), &token)
            .await
            .exits(0);
        let new = lab.folder.path().join("new");
        let made = new.join(format!("dynflare-{kind}"));
        let text = fs::read_to_string(made.join(file)).expect("the file was written");
        let config = new.join("dynflare.toml").display().to_string();
        assert!(text.contains(&names.replace("FILE", &config)), "{kind}: {text}");
        assert!(text.contains(BINARY), "{kind}: {text}");
        assert!(ran.stdout.contains(next), "{kind}: {}", ran.stdout);
        // A second daemon would update the same records.
        assert!(!ran.stdout.contains("keep the records up to date"), "{kind}: {}", ran.stdout);
        assert_eq!(
            fs::read_dir(made).expect("a folder").count(),
            1,
            "{kind}: the secrets are not copied"
        );
    }
}

#[dynflare_testkit::test]
async fn the_generated_crontab_line_updates_the_record() {
    let lab = world().await;
    let token = [("CLOUDFLARE_API_TOKEN", TOKEN)];
    let arguments = [&ALL[..], &["--type", "A", "--generate", "cron"]].concat();
    let shown = init(&lab, &arguments, &token).await.exits(0).text();
    let crontab = fs::read_to_string(lab.folder.path().join("new/dynflare-cron/crontab"))
        .expect("the file was written");
    let line = crontab.lines().last().expect("a command");
    assert!(shown.contains(line) && shown.contains("only published once Dynflare runs"), "{shown}");

    let command = line.splitn(6, ' ').nth(5).expect("five fields and a command");
    let shell = TestCommand::new("/bin/sh").args(["-c", command]);
    shell.env("STATE_DIRECTORY", lab.folder.path().join("state")).run().await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn writes_the_file_that_the_variable_names() {
    let lab = world().await;
    let mut words = of_world(&lab);
    let option = words.iter().position(|word| word == "--config").expect("the option");
    let path = words.drain(option..option + 2).next_back().expect("its value");
    words.extend(["--provider", "cloudflare", "home.example.org"].map(str::to_owned));

    let home = lab.folder.path().display().to_string();
    let variables = [("DYNFLARE_CONFIG", &*path), ("CLOUDFLARE_API_TOKEN", TOKEN), ("HOME", &home)];
    dynflare(&words).envs(&variables).run().await.exits(0);
    with_written(&lab, "check").await.exits(0);

    // The file of another client is not replaced. A dry run keeps root out of `/etc`.
    let other = "protocol=duckdns\npassword=made-up\nhome.duckdns.org\n";
    let other = lab.folder.file("ddclient.conf", other);
    words.extend(["--force", "--dry-run"].map(str::to_owned));
    let shown =
        dynflare(words).envs(&variables).env("DYNFLARE_CONFIG", other).run().await.exits(0).text();
    assert!(shown.contains("dynflare.toml") && !shown.contains("ddclient.conf"), "{shown}");
}

#[dynflare_testkit::test]
async fn names_the_proxy_that_later_runs_will_lack() {
    let lab = world().await;
    let variables =
        [("CLOUDFLARE_API_TOKEN", TOKEN), ("HTTPS_PROXY", "http://ada:hunter2@[::1]:9")];

    let ran = init(&lab, &ALL, &variables).await.exits(0);
    assert!(ran.stderr.contains("does not get $HTTPS_PROXY from your shell"), "{ran:?}");
    assert!(!ran.text().contains("hunter2"), "{ran:?}");
}
