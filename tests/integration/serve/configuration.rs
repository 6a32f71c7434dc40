//! `dynflare serve` with a configuration: its messages, its responses, and configuration reloads.

use crate::support::serving::{Serving, ask, dynflare_in, get, write_config};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::signal::Signal;
use std::net::TcpStream;
use std::time::Duration;

/// How long to wait for an expected message on a busy machine.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(60);

const PLAIN: &str =
    "version = 1\n[serve]\nlisten = [\"127.0.0.1:0\"]\nstatus = [\"127.0.0.1:0\"]\n";

#[test]
fn returns_the_clients_address_and_has_separate_status_pages() {
    let folder = Folder::new();
    let serving = Serving::start(&folder, PLAIN, &["web", "status"]);
    let (web, status) = (serving.at("web"), serving.at("status"));
    assert_eq!(get(&web, "/", ""), "HTTP/1.1 200 OK\n127.0.0.1\n");
    let trace = get(&web, "/trace", "");
    assert!(trace.contains("\nip=127.0.0.1\nts="), "{trace}");
    assert!(get(&web, "/healthz", "").starts_with("HTTP/1.1 404"));
    let health = get(&status, "/healthz", "");
    assert!(health.starts_with("HTTP/1.1 200") && health.contains("\"healthy\":true"), "{health}");
    let metrics = get(&status, "/metrics", "");
    assert!(
        metrics.contains("# TYPE dynflare_serve_info gauge\ndynflare_serve_info{version="),
        "{metrics}"
    );
}

#[test]
fn applies_a_changed_configuration_without_closing_connections() {
    let folder = Folder::new();
    let mut serving = Serving::start(&folder, PLAIN, &["web", "status"]);
    let mut connection = TcpStream::connect(serving.at("web")).expect("the server listens");
    // Until the proxy is trusted, its header has no effect.
    let answer = ask(&mut connection, "/", "Forwarded: for=203.0.113.9\r\n");
    assert!(answer.contains("127.0.0.1") && !answer.contains("203.0.113.9"), "{answer}");

    // An invalid configuration is reported, and the old one stays in use.
    write_config(&folder, &format!("{PLAIN}nmae = \"x.example.org\"\n"));
    let message = serving.says("the previous one stays active");
    assert!(message.contains("unknown key in `[serve]`: `nmae`"), "{message}");
    assert!(ask(&mut connection, "/", "").contains("127.0.0.1"));
    write_config(
        &folder,
        &format!("{PLAIN}client_from = \"forwarded\"\ntrusted_proxies = [\"127.0.0.0/8\"]\n"),
    );
    serving.says("the changed configuration is active");
    let answer = ask(&mut connection, "/", "Forwarded: for=203.0.113.9\r\n");
    assert!(answer.contains("203.0.113.9"), "{answer}");
    serving.signal(Signal::HUP);
    serving.says("the configuration was reloaded");
    assert!(ask(&mut connection, "/", "").contains("127.0.0.1"));
}

#[cfg(target_os = "linux")]
#[test]
fn answers_requests_and_reloads_while_nothing_reads_its_log() {
    let folder = Folder::new();
    let mut serving = Serving::start(&folder, PLAIN, &["web", "status"]);
    let mut connection = TcpStream::connect(serving.at("web")).expect("the server listens");
    connection.set_read_timeout(Some(MESSAGE_TIMEOUT)).expect("a duration");
    serving.process.block_output();
    write_config(
        &folder,
        &format!("{PLAIN}client_from = \"forwarded\"\ntrusted_proxies = [\"127.0.0.0/8\"]\n"),
    );
    serving.signal(Signal::HUP);
    let answer = || ask(&mut connection, "/", "Forwarded: for=203.0.113.9\r\n");
    wait_for_blocking(answer, |answer| answer.contains("203.0.113.9"));
    serving.process.unblock_output();
    serving.says("the configuration was reloaded");
}

#[test]
fn ends_with_exit_code_0_on_sigterm() {
    let folder = Folder::new();
    let mut serving = Serving::start(&folder, PLAIN, &["web", "status"]);
    // A persistent connection does not delay the shutdown.
    let mut kept = TcpStream::connect(serving.at("web")).expect("the server listens");
    ask(&mut kept, "/", "");
    serving.signal(Signal::TERM);
    serving.process.finish_blocking().exits(0);
}

#[test]
fn reports_an_unusable_configuration_with_a_hint() {
    let folder = Folder::new();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
    let at = taken.local_addr().expect("a bound listener has an address");
    for (config, code, expected) in [
        (
            "version = 1\n".to_owned(),
            2,
            "error: cannot start\n  cause: the configuration has no table `[serve]`\n  hint: \
             create one with `dynflare serve init NAME`, or use `dynflare serve --echo`, which \
             needs no configuration",
        ),
        (
            "version = 1\n[serve]\nlisten = [\"0.0.0.0:8080\"]\n".to_owned(),
            2,
            "error: `listen`: passwords sent to 0.0.0.0:8080 would not be encrypted",
        ),
        (
            format!("version = 1\n[serve]\nlisten = [\"{at}\"]\n"),
            75,
            "cause: address already in use\n  hint: another program uses this address; if it is \
             Dynflare itself, restart it",
        ),
    ] {
        let file = write_config(&folder, &config);
        let ran = dynflare_in(&folder, &["serve", "--config", file.to_str().expect("UTF-8")])
            .run_blocking();
        let output_text = ran.stderr;
        assert_eq!(ran.code, code, "{output_text}");
        assert!(output_text.contains(expected), "{output_text}");
    }
}

#[test]
fn check_accepts_a_configuration_with_a_server_and_no_records() {
    let folder = Folder::new();
    let file = write_config(&folder, PLAIN);
    let file = file.to_str().expect("UTF-8");
    let ran = dynflare_in(&folder, &["check", "--config", file]).run_blocking();
    let output_text = ran.stdout;
    assert_eq!(ran.code, 0, "{output_text}{}", ran.stderr);
    assert!(output_text.contains("`serve` has no zones and no accounts"), "{output_text}");
}
