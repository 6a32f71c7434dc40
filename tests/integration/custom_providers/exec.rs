//! The provider type `exec`, which runs a program of the user.

use crate::custom_providers::{key, name};
use crate::support::custom_provider::run_with_config;
use crate::support::program_timeout::time_out_when_ready;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::{A, Txt};
use dynflare_provider::exec::{ExecAdapter, ExecProviderSettings};
use dynflare_provider::{ProviderZone, RrSetAdapter};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::signal::is_orphan_running;
use std::time::Duration;

/// A program that stores one RRset in a file and logs all requests in another.
const KEEPER: &str = r#"
read -r request
echo "$request" >> HERE/requests
case "$request" in
*'"operation":"list-zones"'*) echo '{"zones":["org","example.org","xample.org"]}' ;;
*'"operation":"get"'*) cat HERE/set 2>/dev/null || echo '{"values":[],"ttl":null}' ;;
*'"operation":"replace"'*)
    values=$(echo "$request" | sed 's/.*"values":\(\[[^]]*\]\).*/\1/')
    ttl=$(echo "$request" | sed 's/.*"ttl":\([0-9]*\),"type".*/\1/')
    echo "{\"values\":$values,\"ttl\":$ttl}" > HERE/set
    echo '{}' ;;
esac
"#;

fn settings(folder: &Folder, script: &str) -> ExecProviderSettings {
    let script = script.replace("HERE", &folder.path().display().to_string());
    let command = ["/bin/sh", "-c", &script].map(str::to_owned).to_vec();
    ExecProviderSettings {
        command,
        timeout: Duration::from_secs(30),
        excluded_variables: Vec::new(),
    }
}

fn zone() -> ProviderZone {
    ProviderZone { name: name("example.org"), id: "example.org".to_owned() }
}

/// The errors of a read and of a write if the program does this. The read before the write
/// succeeds.
async fn faults(folder: &Folder, script: &str) -> (Fault, Fault) {
    let all = ExecAdapter::new(settings(folder, script));
    let key = key("home.example.org", A);
    let read = all.get(&zone(), &key).await.expect_err("the response is invalid");
    let get = "*'\"operation\":\"get\"'*) echo '{\"values\":[]}' ;;";
    let writes = ExecAdapter::new(settings(
        folder,
        &format!("read -r request\ncase \"$request\" in {get} *) {script} ;; esac"),
    ));
    let expect = writes.get(&zone(), &key).await.expect("the RRset can be read");
    let step = RrSetReplacement { expect, values: vec!["203.0.113.7".to_owned()], ttl: 300 };
    (read, writes.replace(&zone(), &step).await.expect_err("the response is invalid"))
}

/// The text of a file. It is empty if the file does not exist.
fn file_text(folder: &Folder, name: &str) -> String {
    std::fs::read_to_string(folder.path().join(name)).unwrap_or_default()
}

#[dynflare_testkit::test]
async fn reads_and_replaces_an_rrset_with_requests_to_the_program() {
    let folder = Folder::new();
    let exec = ExecAdapter::new(settings(&folder, KEEPER));
    let key = key("home.example.org", A);
    let found = exec.find_zone(None, &key.name).await.expect("the program lists its zones");
    assert_eq!(found, zone());
    let before = exec.get(&found, &key).await.expect("the RRset can be read");
    assert_eq!((before.values.len(), before.ttl), (0, None));
    let step =
        RrSetReplacement { expect: before, values: vec!["203.0.113.7".to_owned()], ttl: 120 };
    exec.replace(&found, &step).await.expect("the value is replaced");
    let after = exec.get(&found, &key).await.expect("the RRset can be read");
    assert_eq!((after.values, after.ttl), (vec!["203.0.113.7".to_owned()], Some(120)));
    let requests = file_text(&folder, "requests");
    let last: serde_json::Value = requests
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .find(|request: &serde_json::Value| request["operation"] == "replace")
        .expect("a replacement");
    let expected = serde_json::json!({
        "version": 1,
        "operation": "replace",
        "zone": "example.org",
        "name": "home.example.org",
        "type": "A",
        "expect": { "values": [], "ttl": null },
        "values": ["203.0.113.7"],
        "ttl": 120,
    });
    assert_eq!(last, expected);
    let none = exec.find_zone(None, &name("home.example.net")).await.expect_err("no such zone");
    assert_eq!(none.to_string(), "/bin/sh lists no zone for this domain");
    assert_eq!(none.class, FaultClass::NoSuchZone);
}

#[dynflare_testkit::test]
async fn normalizes_the_values_that_the_program_returns() {
    let folder = Folder::new();
    let exec = ExecAdapter::new(settings(
        &folder,
        r#"echo '{"values":["b a","\"b a\"","a"],"ttl":60,"more":1}'"#,
    ));
    let set = exec.get(&zone(), &key("example.org", Txt)).await.expect("the RRset can be read");
    assert_eq!(set.values, ["\"a\"", "\"b a\""]);
}

#[dynflare_testkit::test]
async fn sends_the_expected_values_as_the_program_returned_them() {
    let folder = Folder::new();
    let exec = ExecAdapter::new(settings(&folder, KEEPER));
    let returned = r#""values":["203.0.113.9","203.0.113.5"]"#;
    std::fs::write(folder.path().join("set"), format!("{{{returned},\"ttl\":60}}"))
        .expect("the file can be written");
    let expect =
        exec.get(&zone(), &key("home.example.org", A)).await.expect("the RRset can be read");
    let step = RrSetReplacement { expect, values: vec!["203.0.113.7".to_owned()], ttl: 60 };
    exec.replace(&zone(), &step).await.expect("the values are replaced");
    let requests =
        std::fs::read_to_string(folder.path().join("requests")).expect("the program was called");
    assert!(requests.lines().last().is_some_and(|last| last.contains(returned)), "{requests}");
}

#[dynflare_testkit::test]
async fn does_not_overwrite_a_value_that_changed_since_it_was_read() {
    let folder = Folder::new();
    let exec = ExecAdapter::new(settings(&folder, KEEPER));
    let key = key("home.example.org", A);
    let expect = exec.get(&zone(), &key).await.expect("the RRset can be read");
    folder.file("set", "{\"values\":[\"203.0.113.9\"],\"ttl\":60}");
    let step = RrSetReplacement { expect, values: vec!["203.0.113.7".to_owned()], ttl: 120 };
    let fault = exec.replace(&zone(), &step).await.expect_err("the RRset has changed");
    assert_eq!(fault.class, FaultClass::Unconfirmed);
    assert!(file_text(&folder, "set").contains("203.0.113.9"));
}

#[dynflare_testkit::test]
async fn uses_the_fault_class_that_the_program_reports() {
    let folder = Folder::new();
    let script =
        r#"echo '{"error":{"class":"rate-limited","message":"slower","retry_after":90}}'; exit 1"#;
    for fault in <[Fault; 2]>::from(faults(&folder, script).await) {
        assert_eq!(
            fault.to_string(),
            "/bin/sh reported the error class `rate-limited` (\"slower\")"
        );
        assert_eq!(
            (fault.class, fault.retry_after),
            (FaultClass::RateLimited, Some(Duration::from_secs(90)))
        );
    }
    for class in FaultClass::ALL.into_iter().filter(|class| *class != FaultClass::Unconfirmed) {
        let script = format!("echo '{{\"error\":{{\"class\":\"{class}\"}}}}'");
        let (read, write) = faults(&folder, &script).await;
        assert_eq!((read.class, write.class), (class, class));
    }
    let (read, write) = faults(&folder, r#"echo '{"error":{"class":"bad-luck"}}'"#).await;
    assert_eq!((read.class, write.class), (FaultClass::Unexpected, FaultClass::Unconfirmed));
    assert_eq!(read.to_string(), "/bin/sh reported an unknown error class");
    let (read, _) = faults(&folder, r#"echo '{"error":"no"}'"#).await;
    assert_eq!(
        read.to_string(),
        "/bin/sh returned an error without a valid `class` (\"\\\"no\\\"\")"
    );
}

#[dynflare_testkit::test]
async fn an_invalid_response_makes_a_write_unconfirmed_and_a_read_fail() {
    let folder = Folder::new();
    for (script, class, expected) in [
        ("exit 75", FaultClass::Unavailable, "/bin/sh failed (exit status: 75)"),
        (
            "echo a >&2; echo b >&2; exit 3",
            FaultClass::Unexpected,
            "/bin/sh failed (exit status: 3 \"b\")",
        ),
        ("echo hello", FaultClass::Unexpected, "/bin/sh did not return a JSON object (\"hello\")"),
        (
            "head -c 2000000 /dev/zero",
            FaultClass::Unexpected,
            "/bin/sh printed more than 1048576 bytes",
        ),
    ] {
        let (read, write) = faults(&folder, script).await;
        assert_eq!(read.to_string(), expected);
        assert_eq!(write.to_string(), expected);
        assert_eq!((read.class, write.class), (class, FaultClass::Unconfirmed), "{script}");
    }
    let exec = ExecAdapter::new(settings(&folder, "echo '{}'"));
    let fault = exec.get(&zone(), &key("home.example.org", A)).await.expect_err("no values");
    assert_eq!(fault.to_string(), "the response from /bin/sh has no valid `values` (\"{}\")");
    let long = "x".repeat(500);
    let exec = ExecAdapter::new(settings(&folder, &format!("echo {long} >&2; exit 1")));
    let fault =
        exec.get(&zone(), &key("home.example.org", A)).await.expect_err("the program fails");
    assert_eq!(fault.said, Some("x".repeat(200)));
}

#[dynflare_testkit::test]
async fn reports_a_missing_program() {
    let command = vec!["/nowhere/at/all".to_owned()];
    let exec = ExecAdapter::new(ExecProviderSettings {
        command,
        timeout: Duration::from_secs(30),
        excluded_variables: Vec::new(),
    });
    let fault = exec
        .get(&zone(), &key("home.example.org", A))
        .await
        .expect_err("the program does not exist");
    assert_eq!(fault.to_string(), "cannot start /nowhere/at/all: no such file or directory");
    assert_eq!(fault.class, FaultClass::Invalid);
}

#[dynflare_testkit::test(start_paused)]
async fn kills_a_program_and_its_child_processes_after_a_timeout() {
    let folder = Folder::new();
    let script = "sleep 1000 & echo $! > HERE/child; wait";
    let timeout = Duration::from_millis(500);
    let exec = ExecAdapter::new(ExecProviderSettings { timeout, ..settings(&folder, script) });

    let read = async { exec.get(&zone(), &key("home.example.org", A)).await };
    let result = time_out_when_ready(timeout, folder.path().join("child"), read).await;
    let fault = result.expect_err("the program hangs");
    assert_eq!(fault.to_string(), "/bin/sh did not end within 0.5 s and was killed");
    assert_eq!(fault.class, FaultClass::Unavailable);

    let child = file_text(&folder, "child").trim().parse().expect("a process ID");
    wait_until_blocking("the child process has ended", || !is_orphan_running(child));
}

#[dynflare_testkit::test]
async fn does_not_pass_credentials_of_other_accounts_to_the_program() {
    let folder = Folder::new();
    // Cargo sets both variables for every test.
    let settings = ExecProviderSettings {
        excluded_variables: vec!["CARGO_PKG_NAME".to_owned()],
        ..settings(&folder, "env > HERE/environment; echo '{\"values\":[]}'")
    };
    ExecAdapter::new(settings)
        .get(&zone(), &key("home.example.org", A))
        .await
        .expect("the server answers");
    let environment = file_text(&folder, "environment");
    assert!(
        environment.contains("CARGO_PKG_VERSION=") && !environment.contains("CARGO_PKG_NAME="),
        "{environment}"
    );
}

#[dynflare_testkit::test]
async fn a_configured_program_manages_a_record() {
    let folder = Folder::new();
    let script =
        folder.file("keeper", &KEEPER.replace("HERE", &folder.path().display().to_string()));
    let config = format!(
        "records = [\"mine:example.org:A:home?ttl=120\"]\n[providers.mine]\ntype = \"exec\"\n\
         command = [\"/bin/sh\", \"{}\"]\n",
        script.display()
    );
    let (exit, text) = run_with_config(&folder, "update", &config).await;
    assert_eq!(exit, 0, "{text}");
    assert_eq!(file_text(&folder, "set").trim(), "{\"values\":[\"203.0.113.7\"],\"ttl\":120}");
    let (exit, text) = run_with_config(&folder, "update", &config).await;
    assert_eq!(exit, 0, "{text}");
    let writes =
        file_text(&folder, "requests").lines().filter(|line| line.contains("\"replace\"")).count();
    assert_eq!(writes, 1, "an unchanged value is not written again");
}
