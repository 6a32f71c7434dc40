//! The sites in the files of nginx, and a container whose name nginx also has.

use crate::support::discovery::{GRACE, daemon, keeps, lab, names, reaches, single_run};
use crate::support::fake_docker::FakeDocker;
use crate::support::nginx_folder::NginxFolder;
use std::fs;
use std::time::Duration;

#[dynflare_testkit::test]
async fn a_site_has_a_record_while_it_is_enabled_and_a_broken_folder_deletes_nothing() {
    let nginx = NginxFolder::new();
    nginx.enable("blog", "server_name blog.example.org;");
    let daemon = daemon(lab().await, &nginx.setting());
    reaches(&daemon.lab, &["blog.example.org"]).await;

    nginx.enable("shop", "server_name shop.example.org;");
    reaches(&daemon.lab, &["blog.example.org", "shop.example.org"]).await;
    nginx.disable("shop");
    reaches(&daemon.lab, &["blog.example.org"]).await;

    nginx.enable("shop", "server_name shop.example.org;");
    fs::write(nginx.path("elsewhere/blog"), "server { server_na").expect("an own file");
    let status = daemon.shows("cannot read the sites of nginx").await;
    assert!(status.contains("sites-enabled/blog: a block lacks its `}`"), "{status}");
    tokio::time::sleep(Duration::from_secs(GRACE * 2)).await;
    assert!(names(&daemon.lab).contains(&"blog.example.org".to_owned()));

    let log = daemon.stop().await;
    assert!(log.contains("no longer requests shop.example.org; its record is deleted in"), "{log}");
}

#[dynflare_testkit::test]
async fn a_name_stays_private_while_its_container_is_stopped() {
    let (lab, nginx, docker) = (lab().await, NginxFolder::new(), FakeDocker::start().await);
    let vpn = lab.folder.file("vpn", "10.8.0.1");
    let source = format!("[sources.vpn]\nspec = \"file:{}\"\n", vpn.display());
    let platforms = format!("{}{}{source}", nginx.setting(), docker.setting());
    docker.run("other", &[]);
    docker.run("admin", &[("dynflare.name", "admin.example.org"), ("dynflare.source", "vpn")]);
    nginx.enable("admin", "server_name admin.example.org;");

    let mut daemon = daemon(lab, &platforms);
    daemon.says("created 10.8.0.1").await;
    docker.stop("admin");
    daemon.shows("with the labels of the stopped container admin").await;
    keeps(&daemon.lab, &["admin.example.org"]).await;

    // A single run only has the saved state.
    daemon.process.kill();
    let state = daemon.state.file_name().and_then(|name| name.to_str()).expect("a name").to_owned();
    single_run(&daemon.lab, &state, &platforms, &["update"]).await.exits(0);
    let addresses = || daemon.lab.cloudflare.contents("example.org", "admin.example.org", "A");
    assert_eq!(addresses(), ["10.8.0.1"]);
    assert_eq!(daemon.lab.cloudflare.writes().len(), 1);

    docker.run("admin2", &[("dynflare.name", "admin.example.org")]);
    single_run(&daemon.lab, &state, &platforms, &["update"]).await.exits(0);
    assert_eq!(addresses(), ["203.0.113.7"]);
}
