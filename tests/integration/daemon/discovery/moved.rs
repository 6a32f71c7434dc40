//! Apps that stop on one machine and continue on another. Both machines have the default settings
//! and the same zone.

use crate::support::discovery::{lab, names, run_beyond_grace, single_run};
use crate::support::fake_docker::FakeDocker;
use crate::support::lab::Lab;
use serde_json::Value;

const WEB: &str = "web.example.org";

/// Starts the container on a machine with this address, and updates its record.
async fn start(lab: &Lab, machine: &str, address: &str) -> FakeDocker {
    let docker = FakeDocker::start().await;
    docker.run("web", &[("dynflare.name", WEB)]);
    set_address(lab, address);
    single_run(lab, machine, &docker.setting(), &["update"]).await;
    assert_eq!(lab.cloudflare.contents("example.org", WEB, "A"), [address]);
    lab.cloudflare.clear_log();
    docker
}

fn set_address(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

fn delete_by_hand(lab: &Lab) {
    lab.cloudflare
        .records("example.org")
        .iter()
        .for_each(|record| lab.cloudflare.remove_record(&record.id));
}

#[dynflare_testkit::test]
async fn a_stopped_app_neither_takes_its_name_back_nor_deletes_it() {
    let lab = lab().await;
    let home = start(&lab, "home", "203.0.113.7").await;
    home.stop("web");
    start(&lab, "vps", "198.51.100.4").await;
    set_address(&lab, "203.0.113.8");
    let messages =
        run_beyond_grace(&lab, "home", &format!("{}take_over = true", home.setting())).await;
    assert_eq!(
        messages.matches("container web no longer requests web.example.org").count(),
        1,
        "{messages}"
    );
    assert!(lab.cloudflare.writes().is_empty(), "{:?}", lab.cloudflare.writes());
}

#[dynflare_testkit::test]
async fn a_stopped_app_does_not_create_its_record_again() {
    let lab = lab().await;
    let home = start(&lab, "home", "203.0.113.7").await;
    home.stop("web");
    delete_by_hand(&lab);
    let ran = single_run(&lab, "home", &home.setting(), &["update", "--json"]).await.exits(0);
    let record = &serde_json::from_str::<Value>(&ran.stdout).expect("JSON")["records"][0];
    assert_eq!((&record["name"], &record["service"]), (&WEB.into(), &"container web".into()));
    assert_eq!(names(&lab), [""; 0]);
}

#[dynflare_testkit::test]
async fn without_an_answer_only_the_own_value_follows_the_address() {
    let lab = lab().await;
    let home = start(&lab, "home", "203.0.113.7").await;
    let update = async |address: &str| {
        set_address(&lab, address);
        let ran = single_run(&lab, "home", &home.setting(), &["update"]).await;
        (
            lab.cloudflare.contents("example.org", WEB, "A").join(" "),
            ran.stderr.contains("its app may no longer run here"),
        )
    };
    home.set_down(true);
    assert_eq!(update("203.0.113.8").await, ("203.0.113.8".to_owned(), false));
    start(&lab, "vps", "198.51.100.4").await;
    assert_eq!(update("203.0.113.9").await, ("198.51.100.4".to_owned(), true));
    delete_by_hand(&lab);
    assert_eq!(update("203.0.113.9").await, (String::new(), true));
    home.set_down(false);
    assert_eq!(update("203.0.113.9").await, ("203.0.113.9".to_owned(), false));
}
