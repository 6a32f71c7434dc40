//! A task touches only what the user has named, is complete or undone, and leaves the files as the
//! user keeps them.

use crate::support::configured_user::{
    ADDRESS, ConfiguredUser, HOME, NEW_TOKEN, ORG_TOKEN, assert_says, ntfy,
};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::harness::{TestProcess, wait_for, wait_until};
use dynflare_testkit::signal::Signal;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};

#[dynflare_testkit::test]
async fn an_option_only_goes_to_the_records_that_can_have_it_and_other_options_stay() {
    let home = ConfiguredUser::new().await;
    home.edit(
        "# my router\n",
        "# my router\n  \"cloudflare:example.org:TXT:home?content=hello\",\n",
    );
    home.type_in("set home.example.org proxied=true").await.exits(0);
    assert!(
        home.read("dynflare.toml").contains("\"cloudflare:example.org:TXT:home?content=hello\",")
    );
    assert_says(
        &home.type_in("set home.example.org:A+AAAA ttl=120").await.exits(0),
        "the TTL has no effect while",
    );

    // The user turns the proxy off in the dashboard.
    let record = home.record(HOME).expect("a record");
    home.lab.cloudflare.remove_record(&record.id);
    home.lab.cloudflare.add_record("example.org", FakeRecord { proxied: false, ..record });
    home.type_in("set home.example.org:A+AAAA ttl=300").await.exits(0);
    let address = |record: &FakeRecord| record.name == HOME && record.rtype == "A";
    let options = || {
        home.lab
            .cloudflare
            .records("example.org")
            .into_iter()
            .find(address)
            .map(|record| (record.proxied, record.ttl))
    };
    assert_eq!(options(), Some((false, 300)));

    assert_says(
        &home.type_in("set home.example.org proxied=true").await.exits(0),
        "the configuration already has proxied=true",
    );
    assert_says(
        &home.type_in("set home.example.org proxied=").await.exits(0),
        "to turn the proxy off, set `proxied=false`",
    );
    assert_eq!(options().map(|(proxied, _)| proxied), Some(true));
}

#[dynflare_testkit::test]
async fn all_of_several_simultaneous_tasks_are_saved() {
    let home = ConfiguredUser::new().await;
    let names: Vec<String> = (0..6).map(|number| format!("host{number}.example.org")).collect();
    for task in ["add NAME", "set NAME paused=true"] {
        let children: Vec<TestProcess> =
            names.iter().map(|name| home.spawn(&[], &task.replace("NAME", name), &[])).collect();
        for mut child in children {
            child.finish().await.exits(0);
        }
    }
    assert_eq!(home.read("dynflare.toml").matches("paused=true").count(), names.len());
}

#[dynflare_testkit::test]
async fn a_signal_ends_a_task_whose_provider_does_not_answer_and_undoes_it() {
    let home = ConfiguredUser::new().await;
    let (files, writes) = home.everything();
    home.lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::AppliedThenSilence);

    let mut child = home.spawn(&[], "add nas.example.org", &[]);
    wait_until("the task writes", async || home.lab.cloudflare.writes().len() > writes).await;
    child.signal(Signal::TERM);

    child.finish().await.exits(1);
    assert_eq!((home.everything().0, home.record("nas.example.org")), (files, None));
}

#[dynflare_testkit::test]
async fn a_change_that_the_daemon_rejects_or_would_ignore_is_no_success() {
    let home = ConfiguredUser::new().await;
    let daemon = home.start_daemon(&[]).await;
    let (files, _) = home.everything();

    let ran = home
        .run_with(&["login", "--credential", "token=env:ONLY_HERE"], &[("ONLY_HERE", NEW_TOKEN)])
        .await
        .exits(1);
    assert_says(&ran, "the daemon has not accepted the change");
    assert_eq!(home.everything().0, files);
    home.type_in("check").await.exits(0).warns("");

    home.edit("file:token", "env:ONLY_HERE");
    let check = async || home.run_with(&["check"], &[("ONLY_HERE", NEW_TOKEN)]).await;
    wait_for(check, |check| check.stderr.contains("has rejected the configuration")).await;
    assert_says(
        &home.run_with(&["doctor"], &[("ONLY_HERE", NEW_TOKEN)]).await,
        "has rejected the configuration",
    );
    home.edit("env:ONLY_HERE", "file:token");
    drop(daemon);

    let home = ConfiguredUser::new().await;
    let _daemon =
        home.start_daemon(&[("RECORDS", HOME), ("CLOUDFLARE_API_TOKEN", ORG_TOKEN)]).await;
    assert_says(&home.type_in("add nas.example.org").await.exits(1), "it takes its hostnames from");
    assert_says(&home.type_in("check").await, "to use the saved hostnames, remove RECORDS");
    assert_says(
        &home.type_in(&format!("login {}", home.token_option(NEW_TOKEN))).await.exits(1),
        "CLOUDFLARE_API_TOKEN",
    );
    assert_eq!((home.record("nas.example.org"), home.read("token").as_str()), (None, ORG_TOKEN));
}

#[dynflare_testkit::test]
async fn each_task_is_in_the_history_once() {
    let home = ConfiguredUser::new().await;
    home.type_in("set home.example.org type=A --keep-records").await.exits(0);
    for task in [
        "add nas.example.org",
        "set nas.example.org proxied=true",
        "set nas.example.org paused=true",
        "update",
        "remove nas.example.org --delete-records",
    ] {
        home.type_in(task).await.exits(0);
    }

    let history = home.type_in("history nas.example.org").await.exits(0).stdout;
    for expected in [
        "added nas.example.org",
        "set proxied=true for",
        "paused nas.example.org",
        "deleted 203.0.113.7",
        "removed nas.example.org",
    ] {
        assert_eq!(history.matches(expected).count(), 1, "{expected}: {history}");
    }
    let status = home.type_in("status").await.stdout;
    assert!(!status.contains("nas.example.org A") && !status.contains("waiting"), "{status}");
}

#[dynflare_testkit::test]
async fn files_keep_their_owner_mode_links_and_comments() {
    let home = ConfiguredUser::new().await;
    let config = home.path("dynflare.toml");
    let comment = "# Büro\n".as_bytes();
    fs::write(&config, [comment, &fs::read(&config).expect("a file")[..]].concat())
        .expect("a file");
    fs::hard_link(&config, home.path("link")).expect("a link");
    fs::set_permissions(home.path("token"), fs::Permissions::from_mode(0o640)).expect("a file");
    // Only root can give a file away.
    chown(home.path("token"), Some(1234), Some(4321)).ok();
    let metadata = || {
        fs::metadata(home.path("token"))
            .map(|token| (token.uid(), token.gid(), token.mode()))
            .expect("a file")
    };
    let before = metadata();

    home.type_in("add nas.example.org").await.exits(0);
    home.type_in(&format!("login {}", home.token_option(NEW_TOKEN))).await.exits(0);

    let linked = fs::read(home.path("link")).expect("a file");
    assert!(linked.starts_with(comment) && String::from_utf8_lossy(&linked).contains("nas"));
    assert_eq!((metadata(), home.read("token").trim()), (before, NEW_TOKEN));
}

#[dynflare_testkit::test]
async fn a_file_in_utf16_is_saved_as_utf8_with_a_backup() {
    let home = ConfiguredUser::new().await;
    let text = format!("\u{feff}# Büro\n{}", home.read("dynflare.toml"));
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(home.path("dynflare.toml"), &utf16).expect("a file");

    assert_says(&home.type_in("add nas.example.org").await.exits(0), "dynflare.toml.backup");

    let saved = home.read("dynflare.toml");
    assert!(saved.starts_with("# Büro\n") && saved.contains("nas.example.org"), "{saved}");
    assert_eq!(fs::read(home.path("dynflare.toml.backup")).expect("a backup"), utf16);
}

#[dynflare_testkit::test]
async fn an_edit_that_would_damage_a_comment_is_refused_before_dns_changes() {
    let home = ConfiguredUser::new().await;
    let bytes = [b"# Home\n# B\xfcro\n", home.read("dynflare.toml").as_bytes()].concat();
    fs::write(home.path("dynflare.toml"), &bytes).expect("a file");
    home.type_in("update").await.exits(0);
    let writes = home.lab.cloudflare.writes().len();

    for command in ["add nas.example.org", &format!("set {HOME} ttl=120")] {
        let refused = home.type_in(command).await.exits(1);
        assert_says(&refused, "line 2 contains characters that are not UTF-8");
    }

    assert_eq!(fs::read(home.path("dynflare.toml")).expect("a file"), bytes);
    assert_eq!(home.lab.cloudflare.writes().len(), writes);
}

#[dynflare_testkit::test]
async fn login_refuses_a_token_that_can_only_read() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_token(NEW_TOKEN, FakePermissions::all().read_only());
    assert_says(
        &home.type_in(&format!("login {}", home.token_option(NEW_TOKEN))).await.exits(1),
        "can read home.example.org, but cannot change it",
    );

    home.lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::json(503, "{}"));
    assert_says(
        &home.type_in(&format!("login {}", home.token_option(NEW_TOKEN))).await.exits(75),
        "could not confirm",
    );
    assert_eq!(home.read("token"), ORG_TOKEN);
}

#[dynflare_testkit::test]
async fn login_keeps_the_kind_of_secret_or_asks() {
    let home = ConfiguredUser::new().await;
    let login = format!("login {}", home.token_option(NEW_TOKEN));
    home.edit("file:token", ORG_TOKEN);
    assert_says(&home.type_in(&login).await.exits(0), "dynflare.toml.backup");
    assert!(
        home.read("dynflare.toml").contains(NEW_TOKEN)
            && home.read("dynflare.toml.backup").contains(ORG_TOKEN)
    );

    let command = format!("cmd:/bin/cat {}", home.path("token").display());
    home.run(&["login", "--credential", &format!("token={command}")]).await.exits(0);
    assert!(home.read("dynflare.toml").contains(&command));
    assert_says(&home.type_in(&login).await.exits(2), "comes from the command `/bin/cat`");
    home.type_in(&format!("{login} --yes")).await.exits(0);
    assert_eq!(home.read("cloudflare-token").trim(), NEW_TOKEN);
}

#[dynflare_testkit::test]
async fn login_names_a_variable_that_would_override_the_new_token() {
    let home = ConfiguredUser::new().await;
    let ran = home
        .run_with(&["login", &home.token_option(NEW_TOKEN)], &[("CLOUDFLARE_API_TOKEN", ORG_TOKEN)])
        .await
        .exits(1);
    assert_says(&ran, "CLOUDFLARE_API_TOKEN overrides them");
    assert_eq!(home.read("token"), ORG_TOKEN);
}

#[dynflare_testkit::test]
async fn the_requests_do_not_grow_with_the_number_of_names() {
    let home = ConfiguredUser::new().await;
    let names =
        (0..200).map(|number| format!("host{number}.example.org")).collect::<Vec<_>>().join(" ");
    for task in [
        format!("add {names}"),
        format!("login {}", home.token_option(NEW_TOKEN)),
        format!("remove --delete-records {names}"),
    ] {
        home.lab.cloudflare.clear_log();
        home.type_in(&task).await.exits(0);
        let requests = home.lab.cloudflare.log().len();
        assert!(requests <= 20, "{requests} requests for {}", &task[..6]);
    }
    assert_eq!(home.lab.cloudflare.records("example.org").len(), 2);
}

#[dynflare_testkit::test]
async fn a_name_gains_and_loses_its_ipv6_address() {
    let home = ConfiguredUser::new().await;
    home.append("[sources.fixed]\nspec = \"static:203.0.113.9,2001:db8::9\"\n");
    home.type_in("add nas.example.org source=fixed --type A").await.exits(0);
    let ipv6 = || home.lab.cloudflare.contents("example.org", "nas.example.org", "AAAA");

    home.type_in("set nas.example.org type=A+AAAA").await.exits(0);
    assert_eq!(ipv6(), ["2001:db8::9"]);
    assert_says(
        &home.type_in("set nas.example.org type=A").await.exits(2),
        "a DNS record would be deleted",
    );
    home.type_in("set nas.example.org type=A --yes").await.exits(0);
    assert_eq!(
        (ipv6().len(), home.addresses("nas.example.org")),
        (0, vec!["203.0.113.9".to_owned()])
    );
}

#[dynflare_testkit::test]
async fn remove_deletes_records_that_were_taken_over_or_whose_name_was_removed_by_hand() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_record("example.org", FakeRecord::new("A", "nas.example.org", ADDRESS));
    home.edit("\"home.example.org\"", "\"nas.example.org\"");

    home.type_in("remove home.example.org nas.example.org --delete-records").await.exits(0);
    assert_eq!((home.record(HOME), home.record("nas.example.org")), (None, None));
}

#[dynflare_testkit::test]
async fn notification_targets_are_listed_and_removed_and_not_added_twice() {
    let (home, (server, _)) = (ConfiguredUser::new().await, ntfy().await);
    let add = format!(
        "notify add ntfy://{}/secret-topic?scheme=http",
        server.base().trim_start_matches("http://")
    );
    home.type_in(&add).await.exits(1);
    home.type_in(&add).await.exits(0);
    assert_says(&home.type_in(&add).await.exits(0), "`ntfy` has these settings already");

    let list = home.run(&["notify", "list"]).await.exits(0).stdout;
    assert!(list.lines().count() == 2 && !list.contains("secret-topic"), "{list}");
    std::fs::rename(home.path("notify-ntfy-topic"), home.path("lost"))
        .expect("the secret has a file");
    let ran = home.run(&["notify", "list"]).await.exits(0);
    assert!(ran.stdout.lines().count() == 2 && ran.stderr.contains("notify-ntfy-topic"), "{ran:?}");
    std::fs::rename(home.path("lost"), home.path("notify-ntfy-topic"))
        .expect("the test owns the folder");
    assert_says(&home.type_in("notify remove nfty").await.exits(2), "the file has `ntfy`");
    assert_says(&home.run(&["notify", "remove", "ntfy"]).await.exits(0), "is no longer used");
    assert!(!home.read("dynflare.toml").contains("notify"));
    assert!(home.path("notify-ntfy-topic").exists());
}

#[dynflare_testkit::test]
async fn a_token_in_a_variable_is_only_saved_if_the_daemon_lacks_that_variable() {
    let token = [("CLOUDFLARE_API_TOKEN", ORG_TOKEN)];
    for (of_daemon, is_saved) in [(&token[..], false), (&[], true)] {
        let home = ConfiguredUser::new().await;
        home.edit("\"home.example.org\",", "");
        home.edit("token = \"file:token\"", "");
        let _daemon = home.start_daemon(of_daemon).await;

        home.run_with(&["add", "nas.example.org"], &token).await.exits(0);
        assert_eq!(home.addresses("nas.example.org"), [ADDRESS]);
        let config = home.read("dynflare.toml");
        assert_eq!(config.contains("file:"), is_saved, "{config}");
    }
}

#[dynflare_testkit::test]
async fn a_task_names_what_it_leaves_unfinished() {
    let home = ConfiguredUser::new().await;
    home.append(&format!(
        "[providers.other]\n\
         type = \"cloudflare\"\n\
         token = \"file:token\"\n\
         base_url = \"{}/client/v4\"\n",
        home.lab.api()
    ));
    home.edit("\"home.example.org\"", "\"cloudflare:home.example.org?paused=true\"");
    let ran = home.type_in("add home.example.org --move --provider other").await.exits(0);
    assert!(
        ran.stderr.contains("is paused, so it only gets records")
            && !ran.stderr.contains("--delete-records"),
        "{ran:?}"
    );

    home.append("[sources.both]\nspec = \"static:203.0.113.9,2001:db8::9\"\n");
    home.type_in("add other:nas.example.org source=both").await.exits(0);
    assert_says(
        &home.type_in("set nas.example.org source=10.0.0.1").await.exits(0),
        "`dynflare set nas.example.org type=A --config ",
    );

    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let password = home.lab.folder.file("password", "correct-horse");
    let page = format!(
        "page --password-file {} --listen {}",
        password.display(),
        taken.local_addr().expect("an address")
    );
    assert_says(&home.type_in(&page).await.exits(0), "the web UI may not start");
}

#[dynflare_testkit::test]
async fn a_record_that_another_account_still_updates_is_not_deleted() {
    let home = ConfiguredUser::new().await;
    let before = home.record(HOME);
    let ran = home
        .type_in(&format!(
            "add {HOME} --move --provider cloudflare {}",
            home.token_option(NEW_TOKEN)
        ))
        .await
        .exits(0);
    assert!(!ran.stderr.contains("--delete-records"), "{ran:?}");

    assert_says(
        &home.type_in("remove cloudflare:home.example.org --delete-records").await.exits(0),
        "were not deleted",
    );
    assert_eq!(home.record(HOME), before);
}

#[dynflare_testkit::test]
async fn remove_recognizes_a_value_that_the_provider_spells_differently() {
    let home = ConfiguredUser::new().await;
    home.type_in("add cloudflare:example.org:CNAME:alias content=Home.Example.org.").await.exits(0);
    home.type_in("remove alias.example.org --delete-records").await.exits(0);
    assert_eq!(home.record("alias.example.org"), None);
}

#[dynflare_testkit::test]
async fn a_signal_during_the_detection_is_not_blamed_on_the_sources() {
    let home = ConfiguredUser::new().await;
    let lock =
        fs::File::create(home.path("state/config.lock")).expect("the state directory exists");
    lock.lock().expect("no other process has it");
    let mut child = home.spawn(&[], "set home.example.org ttl=120", &[]);

    wait_until("the task has planned, and waits for the lock", async || {
        let files = fs::read_dir(format!("/proc/{}/fd", child.id())).expect("the task runs");
        let mut paths = files.flatten().filter_map(|file| fs::read_link(file.path()).ok());
        paths.any(|path| path.ends_with("config.lock"))
    })
    .await;

    let requests = || home.lab.sources.iter().map(FakeEcho::request_count).sum::<usize>();
    let requests_of_plan = requests();
    home.lab.sources.iter().for_each(|source| source.set_answer(EchoAnswer::Nothing));

    // The task only asks again once the address of its plan is ten seconds old.
    tokio::time::sleep(std::time::Duration::from_secs(10)).await;
    drop(lock);
    wait_until("the task asks the sources again", async || requests() > requests_of_plan).await;
    child.signal(Signal::TERM);

    let output = child.finish().await;
    assert!(
        output.stderr.ends_with("cancelled; the configuration was not changed\n"),
        "{output:?}"
    );
}

#[dynflare_testkit::test]
async fn a_single_run_takes_a_configured_name_with_one_of_its_types() {
    let home = ConfiguredUser::new().await;
    home.edit("records = [", "records = [\"cloudflare:example.org:A+AAAA:nas?ttl=120\", ");
    let shown = home.run(&["update", "nas.example.org:A"]).await.exits(0).stdout;
    assert_eq!(shown, format!("nas.example.org A: created {ADDRESS}\n"));
    let shown =
        home.run(&["check", "--json", "--record", "nas.example.org:AAAA"]).await.exits(0).stdout;
    assert!(shown.replace(' ', "").contains("\"records\":1"), "{shown}");
}
