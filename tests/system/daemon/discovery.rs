//! Names of containers and of the sites of reverse proxies, with real servers.

mod caddy_site;
mod nginx;
mod restarts;
mod taken_names;

use crate::support::discovery::{daemon, keeps, lab, names, reaches, run_beyond_grace, single_run};
use crate::support::fake_docker::FakeDocker;
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::container_host::ContainerHost;
use dynflare_testkit::web_proxies::{WebProxy, WebProxyKind};
use serde_json::Value;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Repeats single runs until exactly these names have a record.
async fn run_until(lab: &Lab, platform: &str, expected: &[&str]) {
    let runs = async {
        while names(lab) != expected {
            single_run(lab, "home", platform, &["update"]).await;
            sleep(Duration::from_millis(300)).await;
        }
    };
    assert!(
        timeout(Duration::from_secs(25), runs).await.is_ok(),
        "expected {expected:?}, found {:?}",
        names(lab)
    );
}

#[dynflare_testkit::test]
async fn a_container_has_a_record_while_it_runs() {
    let Some(host) = ContainerHost::start() else { return };
    let mut daemon = daemon(lab().await, &format!("docker = \"{}\"", host.address()));
    // A direct hostname after the proxied ones would be refused.
    host.run("blog", &[("external-dns.alpha.kubernetes.io/hostname", "blog.example.org")]);
    reaches(&daemon.lab, &["blog.example.org"]).await;
    host.run(
        "web",
        &[("dynflare.name", "web.example.org, www.example.org"), ("dynflare.proxied", "true")],
    );
    reaches(&daemon.lab, &["blog.example.org", "web.example.org", "www.example.org"]).await;
    let records = daemon.lab.cloudflare.records("example.org");
    let record = records.iter().find(|record| record.name == "web.example.org").expect("it exists");
    assert_eq!((record.content.as_str(), record.proxied), ("203.0.113.7", true));

    let status = daemon.asked(&["status", "--json"]).await.exits(0);
    let status: Value = serde_json::from_str(&status.stdout).expect("JSON");
    let titles: Vec<&Value> = status["status"]["records"]
        .as_array()
        .expect("records")
        .iter()
        .map(|one| &one["service"]["title"])
        .collect();
    assert!(titles.contains(&&Value::from("container web")), "{status}");

    // A new label is applied to the existing record.
    host.run("blog2", &[("dynflare.name", "blog.example.org"), ("dynflare.proxied", "true")]);
    daemon.says("set proxy on").await;
    host.remove("blog2");

    host.stop("web");
    reaches(&daemon.lab, &["blog.example.org"]).await;
    host.restart("web");
    reaches(&daemon.lab, &["blog.example.org", "web.example.org", "www.example.org"]).await;
    host.remove("web");
    host.remove("blog");
    reaches(&daemon.lab, &[]).await;
    let log = daemon.stop().await;
    assert!(
        log.contains(
            "container web no longer requests web.example.org; its record is deleted in 2 seconds"
        ),
        "{log}"
    );
}

#[dynflare_testkit::test]
async fn an_unreachable_platform_deletes_nothing_and_the_next_daemon_remembers_its_names() {
    let Some(mut host) = ContainerHost::start() else { return };
    let mut daemon = daemon(lab().await, &format!("docker = \"{}\"", host.address()));
    host.run("web", &[("dynflare.name", "web.example.org")]);
    reaches(&daemon.lab, &["web.example.org"]).await;

    host.stop_api();
    host.remove("web");
    keeps(&daemon.lab, &["web.example.org"]).await;
    daemon.process.kill();
    // The record is also kept up to date.
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.20"));
    daemon.again(&[]);
    daemon.says("203.0.113.20").await;

    // After a restart, the container may still be starting.
    host.start_api();
    host.run("other", &[("dynflare.name", "other.example.org")]);
    reaches(&daemon.lab, &["other.example.org", "web.example.org"]).await;
    keeps(&daemon.lab, &["other.example.org", "web.example.org"]).await;
    let log = daemon.stop().await;
    assert!(
        log.contains("no longer requests web.example.org; its record is deleted in 32 seconds"),
        "{log}"
    );
}

#[dynflare_testkit::test]
async fn the_status_warns_while_an_invalid_label_keeps_a_name_from_being_updated() {
    const WARNING: &str = "warning: cannot update 1 hostname found in your apps";
    let Some(host) = ContainerHost::start() else { return };
    let mut daemon = daemon(lab().await, &format!("docker = \"{}\"", host.address()));
    // This name is updated without its invalid option, so it does not count.
    host.run("blog", &[("dynflare.name", "blog.example.org"), ("dynflare.ttl", "soon")]);
    host.run("web", &[("dynflare.name", "web.example.org"), ("dynflare.source", "nope")]);
    daemon.shows(WARNING).await;
    reaches(&daemon.lab, &["blog.example.org"]).await;

    let status = daemon.asked(&["status"]).await.exits(0).stdout;
    assert!(status.contains("web.example.org of container web: `source`"), "{status}");

    // The next daemon finds the app in the saved state, and warns again.
    daemon.process.kill();
    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.20"));
    daemon.again(&[]);
    daemon.says("203.0.113.20").await;
    let status = daemon.asked(&["status"]).await.exits(0).stdout;
    assert!(status.contains(WARNING), "{status}");

    host.remove("web");
    host.run("web", &[("dynflare.name", "web.example.org")]);
    reaches(&daemon.lab, &["blog.example.org", "web.example.org"]).await;
    let status = daemon.asked(&["status"]).await.exits(0).stdout;
    assert!(!status.contains(WARNING), "{status}");
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn labels_change_neither_foreign_nor_configured_records() {
    let Some(host) = ContainerHost::start() else { return };
    let lab = lab().await;
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "mail.example.org", "198.51.100.4"));
    host.run("mail", &[("dynflare.name", "mail.example.org")]);
    host.run(
        "home",
        &[("dynflare.name", "home.example.org"), ("dynflare.ttl", "soon"), ("dynflare.port", "80")],
    );
    host.run("away", &[("dynflare.name", "away.example.net")]);
    let platform = format!("docker = \"{}\"\n", host.address());
    let run = async |command: &str| single_run(&lab, "home", &platform, &[command]).await;

    let plan = run("plan").await.exits(1);
    let expected =
        "home.example.org A: create 203.0.113.7 with comment \"dynflare\" for container home\n";
    assert!(plan.stdout.contains(expected), "{}\n{}", plan.stdout, plan.stderr);
    for message in [
        "the record exists, and Dynflare did not create it: 198.51.100.4",
        "container home: `ttl`: expected a whole number, found `soon`",
        "container home: unknown label `dynflare.port`",
        "container away: `away.example.net` gets no record, because `[discovery]` only allows \
         hostnames in example.org",
    ] {
        assert_eq!(plan.stderr.matches(message).count(), 1, "{message}\n{}", plan.stderr);
    }
    assert_eq!(lab.cloudflare.writes(), []);

    run("update").await.exits(1);
    assert_eq!(lab.cloudflare.contents("example.org", "mail.example.org", "A"), ["198.51.100.4"]);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    // With this source, the AAAA records are skipped on every machine.
    let update = ["update", "--source", "static:203.0.113.7", "--panel", "1"];
    single_run(&lab, "home", &format!("{platform}take_over = true"), &update).await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "mail.example.org", "A"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn the_hosts_of_reverse_proxies_have_records() {
    for (kind, name) in [(WebProxyKind::Traefik, "traefik"), (WebProxyKind::Caddy, "caddy")] {
        let Some(mut proxy) = WebProxy::start(kind, &["a.example.org", "b.example.org", "nas.lan"])
        else {
            return;
        };
        let daemon = daemon(lab().await, &format!("{name} = \"{}\"", proxy.api()));
        reaches(&daemon.lab, &["a.example.org", "b.example.org"]).await;
        proxy.set_hosts(&["b.example.org", "c.example.org"]);
        reaches(&daemon.lab, &["b.example.org", "c.example.org"]).await;
        // The platform stops right after the deletion.
        proxy.stop();
        keeps(&daemon.lab, &["b.example.org", "c.example.org"]).await;
        proxy.restart(&["c.example.org", "d.example.org"]);
        reaches(&daemon.lab, &["b.example.org", "c.example.org", "d.example.org"]).await;
        keeps(&daemon.lab, &["b.example.org", "c.example.org", "d.example.org"]).await;
        let log = daemon.stop().await;
        assert!(
            log.contains(&format!(
                "cannot ask {name} for its apps, so their records are not deleted"
            )),
            "{log}"
        );
    }
}

#[dynflare_testkit::test]
async fn a_slow_platform_decides_the_options_of_a_name_that_a_faster_one_also_has() {
    let test = async |kind: WebProxyKind, name: &str| {
        let (first, later) = ("first.example.org", "later.example.org");
        let Some(proxy) = WebProxy::start(kind, &[first]) else { return };
        let docker = FakeDocker::start().await;
        let labels = |name| [("dynflare.name", name), ("dynflare.proxied", "true")];
        docker.set_delay(Duration::from_secs(3));
        docker.run("first", &labels(first));
        let platforms = format!("{}{name} = \"{}\"", docker.setting(), proxy.api());
        let daemon = daemon(lab().await, &platforms);
        reaches(&daemon.lab, &[first]).await;
        docker.run("later", &labels(later));
        proxy.set_hosts(&[first, later]);
        reaches(&daemon.lab, &[first, later]).await;
        let writes = daemon.lab.cloudflare.writes();
        assert!(
            writes.len() == 2 && writes.iter().all(|write| write.body.contains("\"proxied\":true")),
            "{writes:?}"
        );
        daemon.stop().await;
    };
    tokio::join!(test(WebProxyKind::Traefik, "traefik"), test(WebProxyKind::Caddy, "caddy"));
}

#[dynflare_testkit::test]
async fn a_disabled_router_keeps_its_record_but_gets_no_new_one() {
    let Some(proxy) = WebProxy::start(WebProxyKind::Traefik, &["a.example.org"]) else { return };
    let (lab, platform) =
        (lab().await, format!("traefik = \"{}\"\nexclude = [\"admin.example.org\"]", proxy.api()));
    run_until(&lab, &platform, &["a.example.org"]).await;
    proxy.set_routers(&[
        ("sites", "Host(`a.example.org`)", "missing"),
        ("invalid", "Host(`b.example.org`) && Unknown(`x`)", "site"),
        ("lower", "host(`c.example.org`) || Host(`admin.example.org`)", "site"),
    ]);
    run_until(&lab, &platform, &["a.example.org", "c.example.org"]).await;
    run_beyond_grace(&lab, "home", &platform).await;
    assert_eq!(names(&lab), ["a.example.org", "c.example.org"]);
    let messages = single_run(&lab, "home", &platform, &["plan"]).await.stderr;
    let expected =
        "invalid@file: `b.example.org` gets no new record, because Traefik has disabled the router";
    assert!(messages.contains(expected), "{messages}");
}
