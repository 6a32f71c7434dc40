//! The problems of apps in the history of a cron job.

use crate::support::discovery::{lab, single_run};
use crate::support::fake_docker::FakeDocker;
use crate::support::lab::TOKEN;

#[dynflare_testkit::test]
async fn a_silent_docker_is_one_problem_across_runs() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    let run = async |command| single_run(&lab, "state", &docker.setting(), &[command]).await;
    docker.run("a", &[("dynflare.name", "a.example.org")]);
    run("update").await.exits(0);

    // The first outage is too short for an entry.
    for (runs, entries) in [(1, 0), (4, 1)] {
        docker.set_down(true);
        for _ in 0..runs {
            run("update").await;
        }
        let history = run("history").await.stdout;
        assert_eq!(
            history.matches("search for apps has been failing").count(),
            entries,
            "{history}"
        );

        docker.set_down(false);
        run("update").await.exits(0);
        let history = run("history").await.stdout;
        assert_eq!(history.matches("search for apps").count(), entries, "{history}");
        assert_eq!(history.matches("search for apps failed for").count(), entries, "{history}");
    }
}

#[dynflare_testkit::test]
async fn a_stopped_container_ends_its_problem_and_is_not_called_paused() {
    let (lab, docker) = (lab().await, FakeDocker::start().await);
    let run = async |command| single_run(&lab, "state", &docker.setting(), &[command]).await;
    docker.run("a", &[("dynflare.name", "a.example.org")]);
    docker.run("b", &[("dynflare.name", "b.example.org")]);
    run("update").await.exits(0);

    lab.cloudflare.remove_token(TOKEN);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    run("update").await.exits(1);
    docker.stop("a");
    run("update").await.exits(1);

    let history = single_run(&lab, "state", &docker.setting(), &["history", "-v"]).await.stdout;
    assert!(history.contains("its app was stopped") && !history.contains("paused"), "{history}");
}
