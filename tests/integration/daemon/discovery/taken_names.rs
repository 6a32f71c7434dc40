//! Names that have no record, but are configured or already lead elsewhere.

use crate::support::discovery::{lab, names, single_run};
use crate::support::fake_docker::FakeDocker;
use crate::support::taken_names::{FREE, RECORDS, TAKEN, complete, docker};
use dynflare_testkit::cloudflare::FakeRecord;

#[dynflare_testkit::test]
async fn a_foreign_wildcard_at_cloudflare_is_only_hidden_with_take_over() {
    let (lab, docker) = (lab().await, docker().await);
    for (host, rtype, content) in RECORDS {
        lab.cloudflare.add_record("example.org", FakeRecord::new(rtype, &complete(host), content));
    }
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("A", "*.hidden.example.org", "203.0.113.7").proxied(),
    );
    docker.run("hidden", &[("dynflare.name", "web.hidden.example.org")]);
    let exists = |host: &str| names(&lab).contains(&complete(host));
    for command in ["plan", "update"] {
        let ran = single_run(&lab, "home", &docker.setting(), &[command]).await.exits(1);
        let conflict = "the hostname already leads to 198.51.100.4 through the wildcard \
                        *.vpn.example.org A";
        assert!(ran.stderr.contains(conflict), "{}", ran.stderr);
        let alias = "left alone (*.apps.example.org is an alias of tunnel.example.net";
        assert!(ran.stdout.contains(alias), "{}", ran.stdout);
    }
    assert_eq!(
        (TAKEN.map(exists), FREE.map(exists), exists("web.hidden")),
        ([false; 5], [true; 3], true)
    );
    single_run(&lab, "home", &format!("{}take_over = true", docker.setting()), &["update"]).await;
    assert_eq!(TAKEN.map(exists), [true; 5]);
}

#[dynflare_testkit::test]
async fn a_wildcard_that_this_machine_updates_does_not_prevent_records() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    docker.run("all", &[("dynflare.name", "*.example.org, home.example.org")]);
    single_run(&lab, "home", &docker.setting(), &["update"]).await;
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("CNAME", "*.apps.example.org", "home.example.org"),
    );
    docker.run("web", &[("dynflare.name", "web.example.org, web.apps.example.org")]);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    single_run(&lab, "home", &docker.setting(), &["update"]).await;
    for name in ["web.example.org", "web.apps.example.org"] {
        assert_eq!(lab.cloudflare.contents("example.org", name, "A"), ["203.0.113.8"], "{name}");
    }
}

#[dynflare_testkit::test]
async fn a_name_with_a_target_or_in_exclude_gets_no_record_from_any_app() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    let target = ("external-dns.kubernetes.io/target", "tunnel.example.net");
    docker.run("tunnel", &[("dynflare.name", "photos.example.org"), target]);
    docker.run(
        "other",
        &[("dynflare.name", "photos.example.org, admin.example.org, web.example.org")],
    );
    let platform = format!("{}exclude = [\"admin.example.org\"]", docker.setting());
    let ran = single_run(&lab, "home", &platform, &["update"]).await;
    assert_eq!(names(&lab), ["web.example.org"]);
    for message in [
        "container tunnel: `photos.example.org` gets no record, because `target` requests \
         `tunnel.example.net`",
        "container other: `admin.example.org` gets no record, because it is in `exclude`",
    ] {
        assert!(ran.stderr.contains(message), "{}", ran.stderr);
    }
}

#[dynflare_testkit::test]
async fn an_app_gets_no_configured_name_that_the_command_line_leaves_out() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    for host in ["lan", "old", "web"] {
        docker.run(host, &[("dynflare.name", &complete(host))]);
    }
    let config = format!(
        "records = [\"home.example.org\", \"lan.example.org?source=198.51.100.2\", \
         \"old.example.org?paused=true\"]\n\
         discovery.domains = [\"example.org\"]\n\
         discovery.{}",
        docker.setting()
    );

    lab.run(&config, &["update", "home.example.org"]).await.exits(0);
    assert_eq!(names(&lab), ["home.example.org", "web.example.org"]);
}
