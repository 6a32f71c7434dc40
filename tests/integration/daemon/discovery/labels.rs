//! The notes about labels that have no effect.

use crate::support::discovery::{daemon, keeps, lab, single_run};
use crate::support::fake_docker::FakeDocker;
use dynflare_testkit::folder::Folder;

#[dynflare_testkit::test]
async fn cron_only_repeats_a_note_about_a_label_with_a_change() {
    const NOTE: &str = "container blog: its options (`proxied`) have no effect without a hostname";
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    let has_note = async |command| {
        single_run(&lab, "home", &docker.setting(), &[command]).await.stderr.contains(NOTE)
    };

    docker.run("blog", &[("dynflare.proxied", "true")]);
    assert!(has_note("update").await);
    assert!(!has_note("update").await);
    assert!(has_note("plan").await);

    docker.run("web", &[("dynflare.name", "web.example.org")]);
    assert!(has_note("update").await);
    assert!(!has_note("update").await);
}

#[dynflare_testkit::test]
async fn the_hint_about_the_proxy_names_both_labels() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    docker.run("www", &[("dynflare.name", "www.example.org"), ("dynflare.proxied", "true")]);
    single_run(&lab, "home", &docker.setting(), &["update"]).await.exits(0);
    docker.run("web", &[("dynflare.name", "web.example.org")]);

    let plan = single_run(&lab, "home", &docker.setting(), &["plan"]).await.stderr;
    assert!(plan.contains("the labels `dynflare.name` and `dynflare.proxied=true`"), "{plan}");
}

#[dynflare_testkit::test]
async fn a_command_in_a_label_does_not_look_like_advice() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    let labels = [
        ("dynflare.name", "web.example.org"),
        ("dynflare.ttl", "dynflare remove a"),
        ("dynflare.x `dynflare remove b` y", ""),
    ];
    docker.run("web", &labels);

    let plan = single_run(&lab, "home", &docker.setting(), &["plan"]).await.stderr;
    let mut daemon = daemon(lab, &docker.setting());
    daemon.says("created 203.0.113.7").await;
    for output in [plan, daemon.stop().await] {
        assert!(output.contains("found 'dynflare remove a'"), "{output}");
        assert!(output.contains("`dynflare.x 'dynflare remove b' y`"), "{output}");
    }
}

#[dynflare_testkit::test]
async fn the_daemon_says_once_that_no_container_has_a_hostname_in_the_domains() {
    const NOTE: &str = "have no hostname in example.org: they only have web.example.net";
    let docker = FakeDocker::start().await;
    docker.run("web", &[("dynflare.name", "web.example.net")]);
    let nginx = Folder::new();
    nginx.file("blog.conf", "server { server_name blog.example.org; }");

    let platforms = format!("{}nginx = \"{}\"", docker.setting(), nginx.path().display());
    let mut daemon = daemon(lab().await, &platforms);
    daemon.says("created 203.0.113.7").await;
    keeps(&daemon.lab, &["blog.example.org"]).await;

    let log = daemon.stop().await;
    assert_eq!(log.matches(NOTE).count(), 1, "{log}");
}
