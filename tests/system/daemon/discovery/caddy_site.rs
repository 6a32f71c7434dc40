//! The guide's site that lets Dynflare read the hostnames of Caddy in a container.

use super::run_until;
use crate::support::discovery::lab;
use dynflare_testkit::web_proxies::{WebProxy, WebProxyKind};
use std::io::{Read, Write};
use std::os::unix::net::UnixStream;

const GUIDE: &str = include_str!("../../../../docs/guide/services.md");

/// The folder of the socket in the guide.
const FOLDER: &str = "/var/lib/caddy-api";

/// The response to a request such as `GET /config/`.
fn response(socket: &str, request: &str) -> String {
    let mut stream = UnixStream::connect(socket).expect("Caddy listens");
    write!(stream, "{request} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        .expect("Caddy reads");

    let mut response = String::new();
    stream.read_to_string(&mut response).expect("Caddy answers");
    response
}

#[dynflare_testkit::test]
async fn the_site_of_the_guide_only_passes_on_the_requests_of_dynflare() {
    let Some(mut caddy) = WebProxy::start(WebProxyKind::Caddy, &[]) else { return };
    let lab = lab().await;
    let folder = lab.folder.path().display().to_string();
    let socket = format!("{folder}/api.sock");

    let mut blocks = GUIDE.split("```text\n").filter_map(|rest| rest.split("```").next());
    let site = blocks.find(|block| block.contains("bind unix")).expect("the guide has the site");
    caddy.add_site(&site.replace(FOLDER, &folder).replace("localhost:2019", &caddy.api()));
    let setting = GUIDE.split('`').find(|span| span.starts_with("caddy = \"unix"));
    let setting = setting.expect("the guide has the setting").replace(FOLDER, &folder);

    // A killed Caddy leaves its socket behind.
    for hosts in [&["a.example.org"][..], &["a.example.org", "b.example.org"]] {
        caddy.restart(hosts);
        run_until(&lab, &setting, hosts).await;
    }
    caddy.set_hosts(&["b.example.org"]);
    run_until(&lab, &setting, &["b.example.org"]).await;

    assert!(response(&socket, "GET /metrics").contains("process_start_time_seconds "));
    for request in ["POST /load", "POST /stop", "DELETE /config/", "GET /debug/pprof/"] {
        let response = response(&socket, request);
        assert!(response.starts_with("HTTP/1.1 403"), "{request}: {response}");
    }
}
