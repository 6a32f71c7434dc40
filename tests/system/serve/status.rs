//! The status pages of the daemon with promtool, and behind nginx.

use crate::support::echo_server::get;
use crate::support::status_pages::{Stage, snapshot};
use dynflare_core::Timestamp;
use dynflare_report::status::DaemonStatus;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::proxy::ReverseProxy;
use dynflare_testkit::requirements::installed;
use dynflare_web_pages::status_server::metrics;
use std::io::Write;
use std::process::{Command, Stdio};

const PROMTOOL: &str = "/usr/bin/promtool";

/// The page of the manual with the example for nginx.
const GUIDE: &str = include_str!("../../../docs/guide/status-page.md");

#[test]
fn promtool_accepts_the_metrics() {
    if !installed(&[PROMTOOL]) {
        return;
    }
    for status in [snapshot(Timestamp::from_secs(1_800_000_000)), DaemonStatus::default()] {
        let mut promtool = Command::new(PROMTOOL)
            .args(["check", "metrics", "--extended"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("promtool starts");
        let page = metrics::page(
            &status,
            Timestamp::from_secs(1_800_000_000),
            dynflare_net::http_server::metrics::MetricsFormat::Prometheus,
        );
        promtool
            .stdin
            .take()
            .expect("a pipe")
            .write_all(page.as_bytes())
            .expect("the other side reads");
        let output = promtool.wait_with_output().expect("the process ends");
        let text = String::from_utf8_lossy(&output.stderr).into_owned();
        assert!(output.status.success() && text.is_empty(), "{text}\n{page}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_nginx_example_in_the_manual_protects_the_page_with_a_password() {
    let stage = Stage::new("127.0.0.1:0");
    let folder = Folder::new();
    let users = folder.file("htpasswd", "me:{PLAIN}secret\n");
    let shown = GUIDE.split("```nginx\n").nth(1).and_then(|rest| rest.split("```").next());
    let location = shown
        .expect("the manual shows it")
        .replace("127.0.0.1:9153", &stage.server.address().to_string())
        .replace("/etc/nginx/htpasswd", &users.display().to_string());
    // The text is inserted into a `location` block. So it first closes that block, and its own last
    // bracket is omitted.
    let lines = format!("}}\n{}", location.trim_end().strip_suffix('}').expect("a whole location"));
    let Some(nginx) = ReverseProxy::nginx(stage.server.address().port(), &lines) else { return };
    let to = nginx.base().trim_start_matches("http://").parse().expect("an address");
    assert!(get(to, "/dynflare/", "").await.starts_with("HTTP/1.1 401 "), "{}", nginx.log());
    // The credentials `me:secret` in Base64.
    let known = "Authorization: Basic bWU6c2VjcmV0\r\n";
    let page = get(to, "/dynflare/", known).await;
    assert!(
        page.starts_with("HTTP/1.1 200 ") && page.contains("<b>Dynflare</b>"),
        "{page}\n{}",
        nginx.log()
    );
    assert!(get(to, "/dynflare/healthz", known).await.starts_with("HTTP/1.1 200 "));
}
