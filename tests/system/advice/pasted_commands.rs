//! Copies the command of a hint from the screen, runs it, and checks the promised effect.

use crate::advice::user::{ADDRESS, Files, HOME, User, assert_has, assert_lacks, copy_command};
use crate::support::daemon::Daemon;
use crate::support::lab::TOKEN;
use crate::support::program::BINARY;
use dynflare_testkit::cloudflare::FakeRecord;

/// Runs a situation with the default files, and with chosen ones.
async fn with_both_files(situation: impl AsyncFn(&User)) {
    for files in [Files::Default, Files::Chosen] {
        let Some(user) = User::new(files, &[HOME, "cloudflare:example.org:A:*"]).await else {
            return;
        };
        situation(&user).await;
    }
}

#[dynflare_testkit::test]
async fn shortens_the_ttl_of_a_new_name() {
    with_both_files(async |user| {
        user.create(FakeRecord::new("A", "*.nas.example.org", ADDRESS).ttl(3600));
        user.follow("add '*.nas.example.org' --yes", "ttl=60").await;
        assert_eq!(user.records("*.nas")[0].ttl, 60);
    })
    .await;
}

#[dynflare_testkit::test]
async fn shortens_the_ttl_that_doctor_has_found() {
    with_both_files(async |user| {
        user.run("set '*.example.org' ttl=3600").await;
        assert_eq!(user.records("*")[0].ttl, 3600);
        user.follow("doctor -v", "ttl=60").await;
        assert_eq!(user.records("*")[0].ttl, 60);
    })
    .await;
}

#[dynflare_testkit::test]
async fn resumes_a_paused_name() {
    with_both_files(async |user| {
        user.follow("set '*.example.org' paused=true", "paused=false").await;
        assert_lacks(&user.config(), "paused=true");
    })
    .await;
}

#[dynflare_testkit::test]
async fn adds_ipv6_to_a_new_name() {
    with_both_files(async |user| {
        user.follow("add '*.nas.example.org'", "type=A+AAAA").await;
        assert_has(&user.config(), "A+AAAA:*.nas");
    })
    .await;
}

#[dynflare_testkit::test]
async fn adds_a_name_that_the_status_lacks() {
    with_both_files(async |user| {
        user.follow("status '*.photos.example.org'", "add").await;
        assert_eq!(user.records("*.photos")[0].content, ADDRESS);
    })
    .await;
}

#[dynflare_testkit::test]
async fn lists_the_names() {
    with_both_files(async |user| {
        assert_has(&user.follow("status photos", "status").await, "up to date: 2 hostnames");
    })
    .await;
}

#[dynflare_testkit::test]
async fn keeps_a_name_up_to_date_after_a_single_update() {
    with_both_files(async |user| {
        user.follow("update 'cloudflare:example.org:A:*.nas?ttl=120'", "add").await;
        assert_has(&user.config(), "*.nas");
    })
    .await;
}

#[dynflare_testkit::test]
async fn deletes_a_removed_record() {
    with_both_files(async |user| {
        user.set_records(&[HOME]);
        user.follow("status", "--delete-records").await;
        assert_eq!(user.records("*"), []);
    })
    .await;
}

#[dynflare_testkit::test]
async fn keeps_a_removed_record() {
    with_both_files(async |user| {
        user.set_records(&[HOME]);
        user.follow("update", "--keep-records").await;
        assert_eq!(user.records("*").len(), 1);
        assert_lacks(&user.read("status").await, "note:");
    })
    .await;
}

#[dynflare_testkit::test]
async fn ends_the_note_about_a_deleted_record() {
    with_both_files(async |user| {
        user.set_records(&[HOME]);
        user.lab.cloudflare.remove_record(&user.records("*")[0].id);
        user.follow("doctor", "--keep-records").await;
        assert_lacks(&user.read("status").await, "note:");
    })
    .await;
}

#[dynflare_testkit::test]
async fn keeps_the_other_family() {
    with_both_files(async |user| {
        user.create(FakeRecord::new("AAAA", "*.example.org", "2001:db8::1"));
        user.follow("doctor", "--keep-records").await;
        assert_lacks(&user.read("doctor").await, "2001:db8::1");
        assert_eq!(user.records("*").len(), 2);
    })
    .await;
}

#[dynflare_testkit::test]
async fn adds_the_other_names_with_the_same_address() {
    with_both_files(async |user| {
        user.create(FakeRecord::new("A", "*.cloud.example.org", ADDRESS));
        user.create(FakeRecord::new("A", "mail.example.org", ADDRESS));
        user.follow("doctor", "add").await;
        assert_has(&user.read("status").await, "up to date: 4 hostnames");
    })
    .await;
}

#[dynflare_testkit::test]
async fn removes_an_account_without_names() {
    with_both_files(async |user| {
        user.follow("remove home.example.org '*.example.org' --keep-records", "remove").await;
        assert_lacks(&user.config(), "providers.cloudflare");
    })
    .await;
}

#[dynflare_testkit::test]
async fn shows_the_errors_of_the_file() {
    with_both_files(async |user| {
        user.edit(":home", ":home?proxyed=true");
        assert_has(&user.follow("status", "check").await, "unknown option `proxyed`");
    })
    .await;
}

#[dynflare_testkit::test]
async fn shows_all_findings() {
    with_both_files(async |user| {
        assert_has(&user.follow("doctor", "doctor -v").await, "2 hostnames");
    })
    .await;
}

#[dynflare_testkit::test]
async fn applies_a_pending_change() {
    with_both_files(async |user| {
        user.lab.cloudflare.remove_record(&user.records("*")[0].id);
        user.follow("doctor -v", "update").await;
        assert_eq!(user.records("*").len(), 1);
    })
    .await;
}

#[dynflare_testkit::test]
async fn checks_once_without_a_daemon() {
    with_both_files(async |user| {
        user.lab.cloudflare.remove_record(&user.records("*")[0].id);
        user.follow("kick", "update").await;
        assert_eq!(user.records("*").len(), 1);
    })
    .await;
}

#[dynflare_testkit::test]
async fn restores_an_option_that_was_changed_at_the_provider() {
    with_both_files(async |user| {
        user.run("set '*.example.org' ttl=120").await;
        user.lab.cloudflare.remove_record(&user.records("*")[0].id);
        user.create(FakeRecord::new("A", "*.example.org", ADDRESS).ttl(300).comment("dynflare"));
        user.follow("update", "set").await;
        assert_eq!(user.records("*")[0].ttl, 120);
    })
    .await;
}

#[dynflare_testkit::test]
async fn replaces_a_command_that_does_not_exist() {
    with_both_files(async |user| {
        assert_has(&user.follow("list", "status").await, "up to date: 2 hostnames");
    })
    .await;
}

#[dynflare_testkit::test]
async fn names_a_program_that_the_shell_does_not_find() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let line = format!("PATH=/bin '{BINARY}' status photos");

    let (screen, _) = user.type_in(&line).await;
    let (shown, _) = user.type_in(&format!("PATH=/bin {}", copy_command(&screen, "status"))).await;
    assert_has(&shown, "up to date: 1 hostname");
}

#[dynflare_testkit::test]
async fn default_paths_are_left_out_unless_another_file_hides_them() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    let line =
        "dynflare kick -c ~/.config/dynflare/dynflare.toml --state-dir ~/.local/state/dynflare";
    assert_eq!(copy_command(&user.type_in(line).await.0, "update"), "dynflare update");

    let hidden = format!("cp -r ~/.config ~/xdg && XDG_CONFIG_HOME=~/xdg {line}");
    let expected = format!("dynflare update --config {}", user.file().display());
    assert_eq!(copy_command(&user.type_in(&hidden).await.0, "update"), expected);
}

#[dynflare_testkit::test]
async fn plain_status_names_the_file_of_the_last_run() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    user.lab.cloudflare.remove_token(TOKEN);
    user.type_in("cd && mv .config/dynflare/dynflare.toml job.toml && dynflare -c job.toml").await;

    let expected =
        format!("dynflare login cloudflare --config {}", user.path("job.toml").display());
    assert_eq!(copy_command(&user.run("status").await.0, "login"), expected);
}

#[dynflare_testkit::test]
async fn plain_status_names_the_file_of_the_daemon() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created").await;

    let hint = daemon.asked(&["status", "photos.example.net"]).await.stderr;
    let file = daemon.lab.folder.path().join("dynflare.toml");
    assert_has(&hint, &format!("`dynflare add photos.example.net --config {}`", file.display()));
}
