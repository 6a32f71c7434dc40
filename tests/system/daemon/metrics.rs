//! The metrics of a running daemon, checked by promtool and collected by a real Prometheus.

use crate::support::daemon::Daemon;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::requirements::installed;
use std::io::Write as _;
use std::path::Path;
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};

const PROMTOOL: &str = "/usr/bin/promtool";
const PROMETHEUS: &str = "/usr/bin/prometheus";

/// Metrics that have a value after the first round. Users refer to these names in alert rules and
/// dashboards.
const SERIES: [(&str, &str); 5] = [
    ("dynflare_api_requests_total{account=\"cloudflare\"}", "6"),
    ("dynflare_changes_total", "1"),
    ("dynflare_record_right{account=\"cloudflare\",name=\"home.example.org\",type=\"A\"}", "1"),
    ("dynflare_round_duration_seconds_count", "1"),
    ("dynflare_rounds_total", "1"),
];

async fn get(at: &str, path: &str) -> String {
    let mut stream = TcpStream::connect(at).await.expect("the server listens");
    let request = format!("GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("the other side reads");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("text");
    answer
}

/// Starts a daemon and waits for its first round. Also returns the address of its status pages.
async fn daemon() -> (Daemon, String) {
    let mut daemon = Daemon::start(&["--json", "--listen", "127.0.0.1:0"]).await;
    let note = daemon.says("web UI at http://").await;
    let note: serde_json::Value = serde_json::from_str(&note).expect("an object a line");
    let at =
        note["text"].as_str().expect("a text").rsplit('/').next().expect("an address").to_owned();
    daemon.says("\"outcome\":\"changed\"").await;

    // The last request verifies the token, after the round.
    let (name, count) = SERIES[0];
    let line = format!("{name} {count}\n");
    wait_for(async || get(&at, "/metrics").await, |page| page.contains(&line)).await;
    (daemon, at)
}

#[dynflare_testkit::test]
async fn metrics_count_the_requests_of_each_account_and_pass_promtool() {
    if !installed(&[PROMTOOL]) {
        return;
    }
    let (daemon, at) = daemon().await;
    let answer = get(&at, "/metrics").await;
    let (_, page) = answer.split_once("\r\n\r\n").expect("a body");
    let sent = daemon.lab.cloudflare.log().len();
    let line = format!("\ndynflare_api_requests_total{{account=\"cloudflare\"}} {sent}\n");
    assert!(page.contains(&line), "{line}{page}");
    let mut promtool = std::process::Command::new(PROMTOOL)
        .args(["check", "metrics", "--extended"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("promtool starts");
    promtool
        .stdin
        .take()
        .expect("a pipe")
        .write_all(page.as_bytes())
        .expect("the other side reads");
    let output = promtool.wait_with_output().expect("the process ends");
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success() && text.is_empty(), "{text}\n{page}");
    daemon.stop().await;
}

/// A Prometheus that scrapes one target five times per second. It ends when the value is dropped.
struct Prometheus {
    _child: Child,
    at: String,
}

impl Prometheus {
    async fn start(folder: &Path, target: &str) -> Self {
        let config = folder.join("prometheus.yml");
        let text = format!(
            "scrape_configs:\n  - job_name: dynflare\n    scrape_interval: 200ms\n    \
             scrape_timeout: 200ms\n    static_configs: [{{targets: [\"{target}\"]}}]\n"
        );
        std::fs::write(&config, text).expect("the file can be written");
        let mut child = Command::new(PROMETHEUS)
            .arg(format!("--config.file={}", config.display()))
            .arg(format!("--storage.tsdb.path={}", folder.join("series").display()))
            .arg("--web.listen-address=127.0.0.1:0")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("prometheus starts");
        let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines();
        let (mut at, mut is_ready) = (None, false);
        while let Some(line) = lines.next_line().await.expect("text") {
            if line.contains("msg=\"Listening on\"") {
                at = line.rsplit("address=").next().map(str::to_owned);
            }
            // The two messages can come in either order.
            is_ready |= line.contains("Server is ready");
            if is_ready && at.is_some() {
                break;
            }
        }
        // Prometheus keeps logging, so its output must be read to the end.
        tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
        Self { _child: child, at: at.expect("the program prints its address") }
    }

    /// Returns the result of a query as soon as there is one.
    async fn value(&self, query: &str) -> String {
        let query: String = form_urlencoded::byte_serialize(query.as_bytes()).collect();
        let read = async || {
            let answer = get(&self.at, &format!("/api/v1/query?query={query}")).await;
            let (_, body) = answer.split_once("\r\n\r\n").expect("a body");
            let status: serde_json::Value = serde_json::from_str(body).expect("JSON");
            assert_eq!(status["status"], "success", "{body}");
            status["data"]["result"][0]["value"][1].as_str().map(str::to_owned)
        };
        wait_for(read, Option::is_some).await.expect("a value")
    }
}

#[dynflare_testkit::test]
async fn a_real_prometheus_collects_the_metrics() {
    if !installed(&[PROMETHEUS]) {
        return;
    }
    let (daemon, at) = daemon().await;
    let prometheus = Prometheus::start(daemon.lab.folder.path(), &at).await;
    assert_eq!(prometheus.value("up{job=\"dynflare\"} == 1").await, "1");
    for (series, value) in SERIES {
        assert_eq!(prometheus.value(series).await, value, "{series}");
    }

    // Prometheus writes to the folder of the daemon.
    drop(prometheus);
    daemon.stop().await;
}
