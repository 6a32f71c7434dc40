//! The setting `proxy` and the variables of the system, with squid. Only squid can resolve the name
//! of the fake API.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::proxy::forward::{ForwardProxy, LOGIN, NAME_AT_PROXY, TunnelPorts};

const RECORD: &str = "cloudflare:example.org:A:home";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

fn contents(lab: &Lab) -> Vec<String> {
    lab.cloudflare.contents("example.org", "home.example.org", "A")
}

/// Runs a command with the API behind the proxy, `more` at the top of the configuration, and
/// `account` in the table of the provider.
async fn run(
    lab: &Lab,
    command: &[&str],
    (more, account): (&str, &str),
    variable: (&str, &str),
) -> TestOutput {
    let api = lab.api().replace("127.0.0.1", NAME_AT_PROXY);
    let text = lab.config_at(&format!("records = [{RECORD:?}]\n{more}"), &api);
    let text =
        text.replace("[providers.cloudflare]\n", &format!("[providers.cloudflare]\n{account}\n"));
    let config = lab.folder.file("dynflare.toml", &text).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();
    let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("STATE_DIRECTORY", &state), variable];
    dynflare(command.iter().copied().chain(["--config", &config])).envs(&variables).run().await
}

#[dynflare_testkit::test]
async fn provider_requests_use_the_proxy_of_the_account_the_configuration_or_the_environment() {
    let Some(squid) = ForwardProxy::squid(TunnelPorts::All, None) else { return };
    let url = squid.url("http");
    let (setting, none) = (format!("proxy = {url:?}"), "proxy = \"none\"");
    for (more, account, variable) in [
        (setting.as_str(), "", ("HTTP_PROXY", "http://127.0.0.1:9")),
        ("", "", ("HTTP_PROXY", url.as_str())),
        ("", "", ("all_proxy", url.as_str())),
        ("", "", ("DYNFLARE_PROXY", url.as_str())),
        (none, setting.as_str(), ("NO_PROXY", "*")),
    ] {
        let lab = world().await;
        run(&lab, &["update"], (more, account), variable).await.exits(0);
        assert_eq!(contents(&lab), ["203.0.113.7"], "{more} {account} {variable:?}");
    }
    for (more, account, variable) in [
        (none, "", ("HTTP_PROXY", url.as_str())),
        (setting.as_str(), none, ("HTTP_PROXY", url.as_str())),
        (setting.as_str(), "", ("NO_PROXY", "invalid")),
    ] {
        let lab = world().await;
        let ran = run(&lab, &["update"], (more, account), variable).await;
        // The resolver of this machine may refuse the name, or stay silent.
        assert!(ran.stderr.contains(NAME_AT_PROXY) && ran.stderr.contains("resolve"), "{ran:?}");
        assert_eq!(contents(&lab), [""; 0]);
    }
}

#[dynflare_testkit::test]
async fn no_output_contains_the_password_of_the_proxy() {
    let Some(squid) = ForwardProxy::squid(TunnelPorts::All, None) else { return };
    let lab = world().await;
    let shown = squid.url_without_login("http");
    let setting = format!("proxy = {:?}", squid.url("http"));
    let variable = ("TZ", "UTC");
    let config = run(&lab, &["config"], (&setting, ""), variable).await.exits(0);
    assert!(
        config.stdout.lines().any(|line| line.contains("proxy") && line.contains(&shown)),
        "{config:?}"
    );
    let doctor = run(&lab, &["doctor", "-v"], (&setting, ""), variable).await;
    assert!(
        doctor.stdout.contains(&format!("use the proxy {shown}; IP address lookups")),
        "{doctor:?}"
    );
    assert!(
        doctor.stdout.contains("ok: credential: `cloudflare`: the token is valid"),
        "{doctor:?}"
    );
    let wrong = setting.replace(LOGIN.0, "somebody");
    let update = run(&lab, &["update"], (&wrong, ""), variable).await;
    let reason = format!("the proxy {shown} rejected the user name or password");
    assert!(update.stderr.contains(&reason), "{update:?}");
    let invalid =
        run(&lab, &["check"], (&setting.replace("http:", "ftp:"), ""), variable).await.exits(2);
    assert!(invalid.stderr.contains("`proxy`: expected a URL such as http://"), "{invalid:?}");
    let variable = squid.url("ftp_proxy");
    let ignored = run(&lab, &["plan"], ("", ""), ("HTTPS_PROXY", &variable)).await;
    assert!(ignored.stderr.contains("the proxy in $HTTPS_PROXY is ignored"), "{ignored:?}");
    for ran in [config, doctor, update, invalid, ignored] {
        assert!(!ran.text().contains(LOGIN.1), "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn notifications_use_the_proxy_unless_their_table_says_otherwise() {
    let Some(squid) = ForwardProxy::squid(TunnelPorts::HttpsOnly, None) else { return };
    let lab = world().await;
    let server = TestHttpServer::http(handler(|_| async { reply(200, "ok") })).await;
    let hook = format!("http://{NAME_AT_PROXY}:{}/hook", server.address().port());
    let setting = format!("proxy = {:?}", squid.url("http"));
    for (table, code) in [("", 0), ("proxy = \"none\"\n", 1)] {
        let text =
            format!("{}\n[notify.webhook]\nwebhook_url = {hook:?}\n{table}", lab.config(&setting));
        let config = lab.folder.file("dynflare.toml", &text).display().to_string();
        let ran = dynflare(["notify", "test", "--config", &config]).run().await;
        assert_eq!(ran.code == 0, code == 0, "{ran:?}");
    }
    assert_eq!(server.connection_count(), 1);
}
