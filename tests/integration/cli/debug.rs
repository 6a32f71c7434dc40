//! `--debug` with the real program. `tests/rest_providers/example_configs` has the output for each
//! provider.

use crate::support::daemon::{Daemon, Start};
use crate::support::debug_output::{HOME, WORDLIKE, assert_matches, lab, run, split};
use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::harness::wait_until;

const WARNING: &str = "debug: the debug lines hide secrets, but not hostnames and IP addresses; \
                       read all output before you share it\n";

#[dynflare_testkit::test]
async fn the_original_crontab_line_does_the_same_with_the_option() {
    const KEY: &str = "0123456789abcdef0123456789abcdef01234";
    let credentials = [("CLOUDFLARE_API_KEY", "me@example.com"), ("CLOUDFLARE_API_SECRET", KEY)];

    let mut results = Vec::new();
    for option in ["", " --debug"] {
        let lab = Lab::new().await;
        lab.cloudflare.global_key("me@example.com", KEY, FakePermissions::all());
        lab.cloudflare.add_zone(FakeZone::new("example.com"));
        let record = FakeRecord::new("A", "example-subdomain.example.com", "198.51.100.4");
        lab.cloudflare.add_record("example.com", record);

        let words = format!("-r cloudflare:example.com:A:example-subdomain{option}");
        let ran = run(&lab, &lab.config(""), &words, &credentials).await;
        let ran =
            ran.exits(0).says("example-subdomain.example.com A: 198.51.100.4 -> 203.0.113.7\n");
        let requests: Vec<_> = lab.cloudflare.log().into_iter().map(|one| one.path).collect();
        results.push((ran.stderr, requests));
    }

    let [(plain, usual_requests), (entries, requests)] = &results[..] else { unreachable!() };
    assert_eq!((plain.as_str(), requests), ("", usual_requests));
    assert!(entries.starts_with(WARNING) && split(entries).1.is_empty(), "{entries}");
    assert_eq!(entries.matches("/client/v4/").count(), requests.len(), "{entries}");
    assert!(!entries.contains(KEY) && !entries.contains("me@"), "{entries}");

    // An address service only gets its line, and the next entry follows.
    assert_matches(entries, r"debug: \d\d:\d\d:\d\d GET 127.0.0.1:\d+: 200, \d+ ms\ndebug: \d");
    assert_matches(entries, r"PATCH \S+/zones/<\w{4}>/dns_records/<\w{4}>: 200, \d+ ms\n");
    assert_matches(entries, r#"debug:   > \{.*"content":"203.0.113.7""#);
}

#[dynflare_testkit::test]
async fn the_variable_works_like_the_option_and_json_stays_the_same() {
    let lab = lab().await;
    let config = lab.config(HOME);
    let records = async |value| {
        let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("DYNFLARE_DEBUG", value)];
        run(&lab, &config, "records --json", &variables).await
    };

    let plain = records("").await.exits(0).warns("");
    for off in ["false", "0"] {
        records(off).await.exits(0).says(&plain.stdout).warns("");
    }
    for on in ["true", "1"] {
        let ran = records(on).await.exits(0).says(&plain.stdout);
        assert!(ran.stderr.starts_with(WARNING), "{ran:?}");
    }
    assert_matches(&records("loud").await.exits(2).stdout, "expected `true` or `false`");

    let cron = run(&lab, &config, "generate cron", &[("DYNFLARE_DEBUG", "1")]).await.exits(0);
    assert!(!cron.stderr.contains("DYNFLARE_DEBUG"), "{cron:?}");
}

#[dynflare_testkit::test]
async fn a_name_that_is_being_added_stays_readable() {
    let lab = lab().await;
    let token = [("CLOUDFLARE_API_TOKEN", TOKEN)];

    let ran = run(&lab, &lab.config(HOME), "add camera.example.org --debug", &token).await.exits(0);
    assert!(ran.stderr.contains(r#""name":"camera.example.org""#), "{ran:?}");
    assert!(!ran.stderr.contains("name.exact=<"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_log_level_is_an_error_that_names_the_option() {
    let lab = lab().await;
    let config = lab.config(HOME);
    let option = run(&lab, &config, "--log-level debug", &[]).await.exits(2);
    assert_matches(&option.stderr, "`--debug` shows each request");

    let variable = run(&lab, &config, "check", &[("DYNFLARE_LOG_LEVEL", "debug")]).await.exits(2);
    assert_matches(&variable.stderr, "set DYNFLARE_DEBUG=true, or use `--debug`");
}

#[dynflare_testkit::test]
async fn a_request_that_the_detection_abandons_gets_an_entry() {
    let lab = lab().await;

    // Only three sources are asked at first. If they take their time, the others are asked, too.
    lab.sources[0].set_answer(EchoAnswer::Nothing);
    let holds = [1, 2, 3, 4].map(|source| lab.say_later(source, "203.0.113.7"));
    let release = async {
        wait_until("the silent source is asked", async || lab.sources[0].request_count() > 0).await;
        drop(holds);
    };

    let ran = tokio::join!(lab.run(HOME, &["update", "--debug"]), release).0.exits(0);
    let server = lab.sources[0].base().trim_start_matches("http://");
    assert_matches(&ran.stderr, &format!(r"GET {server}: cancelled, \d+ ms"));
}

#[dynflare_testkit::test]
async fn a_program_only_shows_its_path_and_its_exit_status() {
    let lab = lab().await;
    let source = "detect --debug --panel 1 --source command:/bin/false";
    assert_matches(
        &run(&lab, &lab.config(""), source, &[]).await.stderr,
        "RUN /bin/false: exit status: 1, ",
    );

    let token = format!("cmd:/bin/echo {WORDLIKE}");
    let ran =
        run(&lab, &lab.config(HOME), "plan --debug", &[("CLOUDFLARE_API_TOKEN", &token)]).await;
    assert_matches(&ran.stderr, "RUN /bin/echo: exit status: 0, ");
    assert!(!ran.stderr.contains(WORDLIKE), "{ran:?}");
}

#[dynflare_testkit::test]
async fn a_log_that_is_not_read_does_not_delay_the_daemon() {
    let lab = lab().await;
    let names: Vec<String> = (0..8).map(|n| format!("cloudflare:example.org:A:host{n}")).collect();
    let config = lab.config(&format!("records = {names:?}\nmax_changes_per_hour = 1000"));
    let mut daemon = Daemon::start_in(
        lab,
        &Start { config: &config, arguments: &["--debug"], ..Start::default() },
    );
    daemon.says("host7").await;

    daemon.process.block_output();
    // These entries need more than a pipe can hold.
    for number in 10..45 {
        let address = format!("203.0.113.{number}");
        (0..5).for_each(|source| daemon.lab.say(source, &address));
        daemon.asked(&["kick"]).await.exits(0);

        let current =
            async || daemon.lab.cloudflare.contents("example.org", "host7.example.org", "A");
        wait_for(current, |values| values == &[&*address]).await;
    }
    daemon.process.unblock_output();
    let length: usize = daemon.stop().await.lines().map(str::len).sum();
    assert!(length > 2 * 65_536, "only {length} bytes");
}
