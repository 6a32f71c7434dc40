//! Write-only providers, tested with the real binary and a dyndns2 server: which requests are sent,
//! and which are not repeated.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use crate::support::state::pass_time;
use dynflare_testkit::dyndns2::{Dyndns2Behaviour, FakeDyndns2};
use dynflare_testkit::harness::TestOutput;
use std::fs;

const USER: &str = "somebody";
const PASSWORD: &str = "pass/word of 42";
/// The credentials `somebody:pass/word of 42` in Base64.
const BASIC: &str = "Basic c29tZWJvZHk6cGFzcy93b3JkIG9mIDQy";
const CHANGED: &str = "another password";
/// The credentials `somebody:another password` in Base64.
const CHANGED_BASIC: &str = "Basic c29tZWJvZHk6YW5vdGhlciBwYXNzd29yZA==";

const HOME: &str = "records = [\"noip:example.org:A:home\"]";
const BOTH: &str = "records = [\"noip:example.org:A:home\", \"noip:example.org:A:office\"]";

struct WriteOnlyLab {
    lab: Lab,
    server: FakeDyndns2,
}

impl WriteOnlyLab {
    async fn new() -> Self {
        let server = FakeDyndns2::start(BASIC, &["home.example.org", "office.example.org"]).await;
        Self { lab: Lab::new().await, server }
    }

    async fn run(&self, more: &str) -> TestOutput {
        self.run_as(more, PASSWORD, &[]).await
    }

    async fn run_as(&self, more: &str, password: &str, arguments: &[&str]) -> TestOutput {
        let base = self.server.base();
        // The name servers of example.org do not know the records of the tests.
        let mut text = self.lab.config(&format!("confirm = false\n{more}"));
        for id in ["noip", "strato"] {
            text.extend(["\n[providers.", id, "]\nbase_url = \"", base, "\"\n"]);
        }
        let config = self.lab.folder.file("dynflare.toml", &text).display().to_string();
        let mut all = vec!["--config".to_owned(), config];
        all.extend(arguments.iter().map(|argument| (*argument).to_owned()));
        let state = self.lab.folder.path().join("state").display().to_string();
        let variables = [
            ("NOIP_USERNAME", USER),
            ("NOIP_PASSWORD", password),
            ("STRATO_USERNAME", USER),
            ("STRATO_PASSWORD", password),
            ("STATE_DIRECTORY", &state),
        ];
        dynflare(all).envs(&variables).run().await
    }

    fn says(&self, address: &str) {
        (0..5).for_each(|source| self.lab.say(source, address));
    }

    fn targets(&self) -> Vec<String> {
        self.server.take_requests().into_iter().map(|seen| seen.target).collect()
    }

    fn memory(&self) -> std::path::PathBuf {
        self.lab.folder.path().join("state/memory.json")
    }

    fn ages(&self, seconds: u64) {
        pass_time(&self.lab.folder.path().join("state"), seconds);
    }
}

#[dynflare_testkit::test]
async fn sends_two_names_and_does_not_repeat_them() {
    let world = WriteOnlyLab::new().await;
    let ran = world.run(BOTH).await.exits(0).warns("");
    assert!(ran.stdout.starts_with("home.example.org A: set to 203.0.113.7\n"), "{ran:?}");
    let seen = world.server.take_requests();
    let target = |name| format!("/nic/update?hostname={name}.example.org&myip=203.0.113.7");
    let targets: Vec<_> = seen.iter().map(|request| request.target.clone()).collect();
    assert_eq!(targets, ["home", "office"].map(target));
    assert_eq!(seen[0].authorization, BASIC);
    assert!(seen[0].agent.starts_with("dynflare/"), "{}", seen[0].agent);
    let again = world.run_as(BOTH, PASSWORD, &["-v"]).await.exits(0);
    assert!(again.stdout.contains("up to date (203.0.113.7)"), "{again:?}");
    assert!(world.targets().is_empty(), "the saved state contains the published address");
    world.says("203.0.113.8");
    let changed = world.run(BOTH).await.exits(0);
    assert!(changed.stdout.contains("203.0.113.7 -> 203.0.113.8"), "{changed:?}");
    assert_eq!(world.server.address("office.example.org"), "203.0.113.8");
    let past = world.run_as(BOTH, PASSWORD, &["history", "home.example.org"]).await.exits(0);
    assert!(past.stdout.contains("home.example.org A at noip: set to 203.0.113.7\n"), "{past:?}");
}

#[dynflare_testkit::test]
async fn an_update_with_a_new_password_still_has_a_paused_family() {
    let world = WriteOnlyLab::new().await;
    let records = |option: &str| {
        let aaaa = format!("noip:example.org:AAAA:home?source=2001:db8::7{option}");
        format!("records = [\"noip:example.org:A:home\", \"{aaaa}\"]")
    };
    let accept = |addresses: &str| {
        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, format!("good {addresses}")));
    };
    accept("203.0.113.7,2001:db8::7");
    world.run(&records("")).await.exits(0).warns("");

    world.says("203.0.113.8");
    accept("203.0.113.8,2001:db8::7");
    world.server.take_requests();
    world.run_as(&records("&paused=true"), CHANGED, &[]).await.exits(0).warns("");
    let requests = format!("{:?}", world.server.take_requests());
    assert!(requests.contains("db8"), "{requests}");
}

#[dynflare_testkit::test]
async fn a_new_address_is_in_the_history_even_if_the_router_has_sent_it_first() {
    let world = WriteOnlyLab::new().await;
    for address in ["203.0.113.7", "203.0.113.8"] {
        world.says(address);
        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, format!("nochg {address}")));
        let ran = world.run(HOME).await.exits(0);
        assert_eq!(ran.stdout, "", "this run has changed nothing");
    }

    // The first address has replaced no known one.
    let history =
        world.run_as(HOME, PASSWORD, &["history", "home.example.org"]).await.exits(0).stdout;
    assert!(history.ends_with("A at noip: 203.0.113.7 -> 203.0.113.8\n"), "{history}");
    assert_eq!(history.lines().count(), 1, "{history}");
}

#[dynflare_testkit::test]
async fn names_what_an_update_removes_before_it_is_sent() {
    let world = WriteOnlyLab::new().await;
    let (base, config) =
        (world.server.base(), "confirm = false\nrecords = [\"pubyun:example.org:A:home\"]");
    let account = format!(
        "\n[providers.pubyun]\nbase_url = {base:?}\nusername = {USER:?}\npassword = \"wrong\"\n"
    );
    let file = world.lab.folder.file("dynflare.toml", &(world.lab.config(config) + &account));
    let ran = dynflare(["--config", &file.display().to_string()]).run().await.exits(1);
    let place = |text: &str| ran.stderr.find(text).unwrap_or_else(|| panic!("{text}: {ran:?}"));
    let note =
        "note: each update at PubYun (3322.org) also removes the mail server (MX) of the hostname";
    assert!(place(note) < place("rejected the credentials"), "{ran:?}");
}

#[dynflare_testkit::test]
async fn includes_the_other_familys_address_if_the_server_would_delete_it() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    let text = fs::read_to_string(world.memory()).expect("the run has saved its state");
    let mut memory: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let mut other = memory["places"][0].clone();
    other["type"] = "AAAA".into();
    other["published"] = serde_json::json!(["2001:db8::7"]);
    memory["places"].as_array_mut().expect("a list").push(other);
    fs::write(world.memory(), memory.to_string()).expect("the file can be written");
    world.server.take_requests();
    world.says("203.0.113.8");
    world.run(HOME).await.exits(0);
    assert_eq!(
        world.targets(),
        ["/nic/update?hostname=home.example.org&myip=203.0.113.8,2001:db8::7"]
    );
}

#[dynflare_testkit::test]
async fn accepts_an_unchanged_response_if_the_saved_state_is_missing() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    fs::remove_file(world.memory()).expect("the run has saved its state");
    let ran = world.run_as(HOME, PASSWORD, &["-v"]).await.exits(0);
    assert!(ran.stdout.contains("home.example.org A: up to date (203.0.113.7)"), "{ran:?}");
    assert_eq!(world.targets().len(), 2);
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets(), [""; 0]);
}

#[dynflare_testkit::test]
async fn sends_the_address_again_after_the_account_moved_to_another_server() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    let server = FakeDyndns2::start(BASIC, &["home.example.org"]).await;
    let moved = WriteOnlyLab { server, ..world };
    moved.run(HOME).await.exits(0);
    assert_eq!(moved.server.address("home.example.org"), "203.0.113.7");
    assert_eq!(moved.targets().len(), 1);
    moved.run(HOME).await.exits(0);
    assert_eq!(moved.targets(), [""; 0]);
}

#[dynflare_testkit::test]
async fn refused_credentials_suspend_the_account_until_they_change() {
    let world = WriteOnlyLab::new().await;
    world.server.admit(CHANGED_BASIC);
    let ran = world.run(BOTH).await.exits(1).says("");
    assert!(ran.stderr.contains("rejected the credentials (HTTP 401 \"badauth\")"), "{ran:?}");
    assert!(ran.stderr.contains("hint: replace the credentials; "), "{ran:?}");
    assert_eq!(world.targets().len(), 1, "one request for both names");

    let saved = || std::fs::read_to_string(world.memory()).expect("a saved state");
    let after_refusal = saved();
    world.run(BOTH).await.exits(1);
    assert_eq!(saved(), after_refusal, "a run that only waits does not write the file");

    for _ in 0..2 {
        let ran = world.run(BOTH).await.exits(1);
        assert!(ran.stderr.contains("rejected the credentials (as of 20"), "{ran:?}");
        assert!(ran.stderr.contains("\nno update has been sent since this error; "), "{ran:?}");
        assert!(ran.stderr.ends_with("no further attempt until you fix this\n"), "{ran:?}");
        world.says("203.0.113.9");
    }
    world.ages(365 * 24 * 60 * 60);
    world.run(BOTH).await.exits(1);
    assert!(world.targets().is_empty(), "not after a year either");
    world.run_as(BOTH, CHANGED, &[]).await.exits(0);
    assert_eq!(world.server.address("home.example.org"), "203.0.113.9");
}

#[dynflare_testkit::test]
async fn one_unknown_reply_causes_no_alarm_in_the_runs_that_wait_after_it() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    world.targets();
    world.says("203.0.113.8");
    world.server.set_behaviour(Dyndns2Behaviour::Reply(200, "<html>Back soon</html>".to_owned()));

    for _ in 0..4 {
        world.run(HOME).await.exits(75);
    }
    assert_eq!(world.targets().len(), 1);
    let history = world.run_as(HOME, PASSWORD, &["history", "--json"]).await.exits(0);
    assert!(history.stdout.contains("203.0.113.7"), "{history:?}");
    assert!(!history.stdout.contains("failing"), "{history:?}");
}

#[dynflare_testkit::test]
async fn force_in_a_crontab_repeats_a_final_refusal_at_most_hourly() {
    for reply in ["badauth", "abuse"] {
        let world = WriteOnlyLab::new().await;
        world.run(HOME).await.exits(0);
        world.says("203.0.113.8");
        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, reply.to_owned()));
        world.run(HOME).await.exits(1);
        world.targets();

        let mut requests = Vec::new();
        for minutes in [5, 5, 50, 5, 5] {
            world.ages(minutes * 60);
            world.run_as(HOME, PASSWORD, &["update", "--force"]).await.exits(1);
            requests.push(world.targets().len());
        }
        assert_eq!(requests, [1, 0, 0, 1, 0], "{reply}");
    }
}

#[dynflare_testkit::test]
async fn status_without_a_daemon_says_until_when_a_record_waits() {
    for (reply, text, waits_for_user) in [
        ("911", "tries again in 30 minutes", false),
        ("thank you", "next attempt in ", false),
        ("nohost", "no further attempt until you fix this", true),
    ] {
        let world = WriteOnlyLab::new().await;
        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, reply.to_owned()));
        world.run(HOME).await;

        // The time is rounded down, and a second may have passed.
        let status = world.run_as(HOME, PASSWORD, &["status"]).await.stdout;
        let status = status.replace("in 29 minutes", "in 30 minutes");
        assert!(status.contains(reply) && status.contains(text), "{status}");

        let findings = world.run_as(HOME, PASSWORD, &["doctor"]).await.stdout;
        assert!(
            findings.contains("the update of home.example.org A at noip is postponed"),
            "{findings}"
        );

        let json = world.run_as(HOME, PASSWORD, &["status", "--json"]).await.stdout;
        assert_eq!(json.contains("\"waits_for_user\": true"), waits_for_user, "{json}");
        assert_eq!(json.contains("\"next_try\": null"), waits_for_user, "{json}");
    }
}

#[dynflare_testkit::test]
async fn retry_stopped_tries_a_suspended_account_once() {
    let retry = ["update", "--retry-stopped"];
    let world = WriteOnlyLab::new().await;
    world.server.admit(CHANGED_BASIC);
    let ran = world.run(BOTH).await.exits(1);
    assert!(
        ran.stderr.contains("run `dynflare update --retry-stopped --config "),
        "the message names the command that ends the suspension: {ran:?}"
    );
    assert_eq!(world.targets().len(), 1);
    world.ages(60 * 60);
    let ran = world.run_as(BOTH, PASSWORD, &["plan", "-v"]).await;
    assert!(ran.stderr.contains("no update has been sent since"), "{ran:?}");
    world.run_as(BOTH, PASSWORD, &[&retry[..], &["--dry-run"]].concat()).await;
    assert!(world.targets().is_empty(), "a dry run sends nothing");
    let ran = world.run_as(BOTH, PASSWORD, &retry).await.exits(1);
    assert!(ran.stderr.contains("rejected the credentials (HTTP 401 \"badauth\")"), "{ran:?}");
    assert_eq!(world.targets().len(), 1, "it was tried once");
    world.ages(60 * 60);
    world.run(BOTH).await.exits(1);
    assert!(world.targets().is_empty(), "the account is suspended again");
    world.server.admit(BASIC);
    world.run_as(BOTH, PASSWORD, &retry).await.exits(0);
    assert_eq!(world.server.address("home.example.org"), "203.0.113.7");
    world.run(BOTH).await.exits(0);
}

#[dynflare_testkit::test]
async fn names_on_the_command_line_limit_which_records_are_released() {
    for option in ["--retry-stopped", "--force"] {
        let world = WriteOnlyLab::new().await;
        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, "nohost".to_owned()));
        world.run(BOTH).await.exits(1);
        assert_eq!(world.targets().len(), 2);

        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, "good 203.0.113.7".to_owned()));
        world.run_as(BOTH, PASSWORD, &["update", "home.example.org", option]).await.exits(0);
        assert_eq!(world.targets().len(), 1, "{option}");

        world.run(BOTH).await.exits(1);
        assert_eq!(world.targets(), [""; 0], "{option}: the other name still waits");
    }
}

#[dynflare_testkit::test]
async fn one_name_on_the_command_line_releases_the_account_that_holds_it() {
    let world = WriteOnlyLab::new().await;
    world.run(BOTH).await.exits(0);
    world.server.admit(CHANGED_BASIC);
    world.says("203.0.113.8");
    world.run(BOTH).await.exits(1);

    world.server.admit(BASIC);
    let retry = ["update", "office.example.org", "--retry-stopped"];
    world.run_as(BOTH, PASSWORD, &retry).await.exits(0);
    assert_eq!(world.server.address("office.example.org"), "203.0.113.8");
    world.run(BOTH).await.exits(0);
}

#[dynflare_testkit::test]
async fn retry_stopped_reports_no_recovery_without_a_request() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    world.server.admit(CHANGED_BASIC);
    world.says("203.0.113.9");
    world.run(HOME).await.exits(1);
    world.says("203.0.113.7");
    world.ages(60 * 60);
    world.targets();

    world.run_as(HOME, PASSWORD, &["update", "--retry-stopped"]).await.exits(1);
    assert_eq!(world.targets().len(), 1);

    world.server.admit(BASIC);
    world.run_as(HOME, PASSWORD, &["update", "--retry-stopped"]).await.exits(0);
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets().len(), 1);
}

#[dynflare_testkit::test]
async fn evaluates_each_name_separately_and_does_not_resend_a_refused_one() {
    let world = WriteOnlyLab::new().await;
    let records = "records = [\"noip:example.org:A:home\", \"noip:example.org:A:nobody\"]";
    let ran = world.run(records).await.exits(1);
    assert!(ran.stdout.contains("home.example.org A: set to 203.0.113.7"), "{ran:?}");
    assert!(ran.stderr.contains("cannot update nobody.example.org A at noip"), "{ran:?}");
    assert!(ran.stderr.contains("does not have this hostname in your account;"), "{ran:?}");
    assert!(ran.stderr.contains("every 30 days (HTTP 200 \"nohost\")"), "{ran:?}");
    world.targets();
    world.says("203.0.113.8");
    world.server.add("nobody.example.org");
    let ran = world.run(records).await.exits(1);
    assert!(ran.stdout.contains("203.0.113.7 -> 203.0.113.8"), "{ran:?}");
    assert_eq!(world.targets(), ["/nic/update?hostname=home.example.org&myip=203.0.113.8"]);
}

#[dynflare_testkit::test]
async fn waits_after_a_server_error_even_in_the_next_process() {
    let passed_over = "good 127.0.0.1";
    for (reply, wait) in
        [("911", 30 * 60), ("dnserr", 30 * 60), ("w10m", 10 * 60), (passed_over, 30 * 60)]
    {
        let world = WriteOnlyLab::new().await;
        world.server.set_behaviour(Dyndns2Behaviour::Reply(200, reply.to_owned()));
        let ran = world.run(HOME).await.exits(75);
        let end = format!(
            "the record was not changed; next attempt in {} minutes at the earliest",
            wait / 60
        );
        assert!(ran.stderr.contains(&end), "{ran:?}");
        assert_eq!(world.targets().len(), 1);
        world.server.set_behaviour(Dyndns2Behaviour::Protocol);
        world.run(HOME).await.exits(75);
        assert!(world.targets().is_empty(), "{reply}");
        world.ages(wait);
        world.run(HOME).await.exits(0);
        assert_eq!(world.targets().len(), 1, "{reply}");
    }
}

#[dynflare_testkit::test]
async fn an_unknown_response_is_not_a_success_and_the_update_is_repeated() {
    for (status, reply, words) in [
        (200, "", "returned an empty response"),
        (200, "<html><body>good</body></html>", "returned an unknown response"),
        (200, "good 198.51.100.4", "No-IP reports that it published 198.51.100.4"),
        (302, "", "returned an empty response"),
        (502, "", "is temporarily unavailable"),
    ] {
        let world = WriteOnlyLab::new().await;
        world.server.set_behaviour(Dyndns2Behaviour::Reply(status, reply.to_owned()));
        let ran = world.run(HOME).await.exits(75).says("");
        assert!(ran.stderr.contains(words), "{ran:?}");
        // The server may have published the address although its response is not understood.
        assert!(
            ran.stderr.contains("could not confirm the update of home.example.org A at noip"),
            "{ran:?}"
        );
        world.server.set_behaviour(Dyndns2Behaviour::Protocol);

        let is_outage = status == 502;
        assert_eq!(ran.stderr.ends_with("in 2 minutes at the earliest\n"), !is_outage, "{ran:?}");
        if !is_outage {
            let held = world.run(HOME).await.exits(75);
            assert!(held.stderr.contains(words), "{held:?}");
            assert!(held.stderr.contains("to try again now, run `dynflare update"), "{held:?}");
            world.ages(120);
        }
        world.run(HOME).await.exits(0);
        assert_eq!(world.targets().len(), 2, "{reply}");
    }
}

#[dynflare_testkit::test]
async fn an_update_without_a_response_is_unconfirmed_and_repeated_by_the_next_run() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    world.targets();
    world.says("203.0.113.8");
    world.server.set_behaviour(Dyndns2Behaviour::Cut);
    let ran = world.run(HOME).await.exits(75);
    assert!(
        ran.stderr.contains("could not confirm the update of home.example.org A at noip"),
        "{ran:?}"
    );
    assert!(ran.stderr.contains("the update will be sent again if necessary"), "{ran:?}");
    assert_eq!(world.targets().len(), 1, "not again in the same run");
    world.server.set_behaviour(Dyndns2Behaviour::Protocol);
    // The address is the last confirmed one again, but the provider may have published the other
    // one.
    world.says("203.0.113.7");
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets(), ["/nic/update?hostname=home.example.org&myip=203.0.113.7"]);
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets(), [""; 0]);
}

#[dynflare_testkit::test]
async fn keeps_the_providers_minimum_interval_between_updates() {
    let world = WriteOnlyLab::new().await;
    let records = "records = [\"strato:example.org:A:home\"]";
    world.run(records).await.exits(0);
    world.targets();
    world.says("203.0.113.8");
    let ran = world.run(records).await.exits(75);
    assert!(
        ran.stderr.contains("the provider requires 300 s between two updates; nothing was sent"),
        "{ran:?}"
    );
    assert_eq!(world.targets(), [""; 0]);
    world.ages(300);
    world.run(records).await.exits(0);
    assert_eq!(world.targets().len(), 1);
}

#[dynflare_testkit::test]
async fn resends_an_unchanged_address_before_it_expires() {
    let world = WriteOnlyLab::new().await;
    let records = "records = [\"noip:example.org:A:home?refresh_after=25d\"]";
    world.run(records).await.exits(0);
    world.ages(24 * 24 * 60 * 60);
    world.run(records).await.exits(0);
    assert_eq!(world.targets().len(), 1);
    world.ages(24 * 60 * 60);
    let ran = world.run(records).await.exits(0);
    assert!(ran.stdout.contains("home.example.org A: renewed without a change"), "{ran:?}");
    assert_eq!(world.targets().len(), 1);
}

#[dynflare_testkit::test]
async fn masks_a_password_that_the_server_repeats() {
    let world = WriteOnlyLab::new().await;
    world.server.set_behaviour(Dyndns2Behaviour::Repeat);
    let forms = [PASSWORD, "pass%2Fword", "pass/word", "c29tZWJvZHk6cGFzcy93b3JkIG9mIDQy"];
    for arguments in [&["-v"][..], &["--json"], &["plan"], &["records"], &["check"], &["config"]] {
        let ran = world.run_as(HOME, PASSWORD, arguments).await;
        for form in forms {
            assert!(!ran.text().contains(form), "{arguments:?}: {ran:?}");
        }
    }
    assert!(!world.server.take_requests().is_empty());
    let memory = fs::read_to_string(world.memory()).expect("the run has saved its state");
    for form in forms.into_iter().chain([USER]) {
        assert!(!memory.contains(form), "{memory}");
    }
}

#[dynflare_testkit::test]
async fn plan_shows_what_would_be_sent_and_sends_nothing() {
    let world = WriteOnlyLab::new().await;
    let ran = world.run_as(HOME, PASSWORD, &["plan"]).await.exits(4);
    assert!(ran.stdout.contains("home.example.org A: set to 203.0.113.7"), "{ran:?}");
    assert_eq!(world.targets(), [""; 0]);
}

/// A configuration that defines its own provider.
fn mine(world: &WriteOnlyLab, more: &str) -> String {
    let url = world.server.base();
    format!(
        "{HOME_AT_MINE}\n\
         [providers.mine]\n\
         type = \"get\"\n\
         insecure = \"the server is this machine\"\n\
         url = \"{url}/nic/update\"\n\
         basic = \"{{user}}:{{password}}\"\n\
         query = [[\"hostname\", \"{{fqdn}}\"], [\"myip\", \"{{ip}}\"], [\"zone\", \"{{zone}}\"]]\n\
         reply = [{{ prefix = \"good\", means = \"updated\" }}, {{ prefix = \"nochg\", means = \
         \"unchanged\" }}]\n\
         {more}\n\
         [providers.mine.credentials]\n\
         user = \"{USER}\"\n\
         password = \"env:MY_PASSWORD\"\n"
    )
}

const HOME_AT_MINE: &str = "records = [\"mine:example.org:A:home\"]";

async fn run_mine(world: &WriteOnlyLab, more: &str, arguments: &[&str]) -> TestOutput {
    let text = mine(world, more);
    let (records, table) = text.split_once('\n').expect("two parts");
    let config = format!("{}\n{table}", world.lab.config(records));
    let config = world.lab.folder.file("dynflare.toml", &config).display().to_string();
    let mut all = vec!["--config".to_owned(), config];
    all.extend(arguments.iter().map(|argument| (*argument).to_owned()));
    let state = world.lab.folder.path().join("state").display().to_string();
    let variables = [("MY_PASSWORD", PASSWORD), ("STATE_DIRECTORY", &state)];
    dynflare(all).envs(&variables).run().await
}

#[dynflare_testkit::test]
async fn a_provider_can_be_defined_in_the_configuration() {
    let world = WriteOnlyLab::new().await;
    let ran = run_mine(&world, "limits = { refresh = \"30d\" }", &["-v"]).await.exits(0);
    assert!(ran.stdout.starts_with("home.example.org A: set to 203.0.113.7"), "{ran:?}");
    assert_eq!(
        world.targets(),
        ["/nic/update?hostname=home.example.org&myip=203.0.113.7&zone=example.org"]
    );
    world.ages(31 * 24 * 60 * 60);
    let ran = run_mine(&world, "limits = { refresh = \"30d\" }", &[]).await.exits(0);
    assert!(
        ran.stdout.contains("renewed without a change"),
        "the definition contains the refresh interval: {ran:?}"
    );
    for command in ["config", "check", "plan"] {
        assert!(!run_mine(&world, "", &[command]).await.text().contains(PASSWORD), "{command}");
    }
}

#[dynflare_testkit::test]
async fn masks_a_credential_written_into_the_provider_definition() {
    let world = WriteOnlyLab::new().await;
    world.server.set_behaviour(Dyndns2Behaviour::Reply(500, "who is written-out?".to_owned()));
    let ran = run_mine(&world, "headers = [[\"x-key\", \"written-out\"]]", &["-v"]).await.exits(75);
    assert!(ran.stderr.contains("\"who is ***?\""), "{ran:?}");
}

#[dynflare_testkit::test]
async fn names_an_invalid_key_of_a_provider_definition_before_sending_a_request() {
    let world = WriteOnlyLab::new().await;
    for (more, expected) in [
        ("retries = 3", "unknown key in `[providers.mine]`: `retries`"),
        ("per_call = \"twice\"", "unknown variant `twice`"),
        ("limits = { cooldown = \"soon\" }", "`limits.cooldown`: expected a time such as"),
        ("headers = [[\"x-key\", \"{kye}\"]]", "`{kye}` is neither a credential nor one of"),
        ("on_stop = \"delete\"", "unknown key in `[providers.mine]`: `on_stop`"),
    ] {
        let ran = run_mine(&world, more, &[]).await.exits(2);
        assert!(ran.stderr.contains(expected), "{expected}: {}", ran.stderr);
    }
    let delete = world.run(&format!("{HOME}\non_stop = \"delete\"")).await.exits(2);
    assert!(
        delete.stderr.contains("`on_stop`: noip does not support deleting records"),
        "{}",
        delete.stderr
    );
    assert_eq!(world.targets(), [""; 0]);
}

#[dynflare_testkit::test]
async fn supports_any_dyndns2_server() {
    let world = WriteOnlyLab::new().await;
    let base = world.server.base();
    let with = |server: &str| {
        let records = "records = [\"home:example.org:A:home\", \"home:auto:A:office.example.org\"]";
        format!(
            "{}\n\
             [providers.home]\n\
             type = \"dyndns2\"\n\
             server = \"{server}\"\n\
             username = \"{USER}\"\n\
             password = \"{PASSWORD}\"\n",
            world.lab.config(records)
        )
    };
    let run = async |text: String| {
        let config = world.lab.folder.file("dynflare.toml", &text).display().to_string();
        let state = world.lab.folder.path().join("state").display().to_string();
        dynflare(["--config", &config]).env("STATE_DIRECTORY", state).run().await
    };
    let ran = run(with("http://dyn.example.org")).await.exits(2);
    assert!(ran.stderr.contains("`server`: expected the hostname of an HTTPS server"), "{ran:?}");
    let ran = run(format!("{}base_url = \"{base}\"\n", with("dyn.example.org"))).await.exits(0);
    assert_eq!(ran.stdout.lines().count(), 2, "{ran:?}");
    assert_eq!(world.server.address("office.example.org"), "203.0.113.7");
}

/// While this machine was offline, another one could have taken over the name.
#[dynflare_testkit::test]
async fn sends_the_address_again_after_an_outage() {
    let world = WriteOnlyLab::new().await;
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets().len(), 1);
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets().len(), 0, "nothing has changed");
    for source in &world.lab.sources {
        source.set_answer(dynflare_testkit::echo::EchoAnswer::Reply(503, Vec::new()));
    }
    world.run(HOME).await.exits(3);
    world.says("203.0.113.7");
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets().len(), 1);
    world.run(HOME).await.exits(0);
    assert_eq!(world.targets().len(), 0, "once is enough");
}
