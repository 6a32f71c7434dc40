//! `dynflare doctor` with a resolver that returns SERVFAIL for some queries.

use crate::support::program::dynflare;
use crate::support::scripted_dns::{HOME, answer, asked, server_failure};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, echo};

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const AT_CLOUDFLARE: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// Whether the resolver fails for this name and type.
type FailureRule = fn(&str, u16) -> bool;

const BROKEN_ZONE: FailureRule = |name, _| name.ends_with("example.org");

/// The output of `doctor` with these settings. `None` if the test is skipped.
fn doctor(settings: &str, fails: FailureRule) -> Option<String> {
    let lab = NetworkLab::new(LabTopology::Plain)?;
    start_resolver(&lab, fails);
    let _echo = echo(lab.listen(LabHost::INTERNET, "198.51.100.10:80"));

    let cloudflare = FakeCloudflare::new();
    cloudflare.add_token(TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new("example.org"));
    cloudflare
        .add_record("example.org", FakeRecord::new("A", HOME, "203.0.113.5").comment("dynflare"));
    let api =
        TestHttpServer::http_on(lab.listen(LabHost::HOME, "127.0.0.1:8080"), cloudflare.handler());

    let folder = Folder::new();
    let text = format!(
        "version = 1\n\
         {settings}\n\
         quorum = 1\n\
         pool = [\"url:http://198.51.100.10/\"]\n\
         allow = [\"203.0.113.0/24\"]\n\
         state_dir = \"{}\"\n\
         [providers.cloudflare]\n\
         token = \"{TOKEN}\"\n\
         base_url = \"{}/client/v4\"\n",
        folder.path().display(),
        api.base()
    );
    let config = folder.file("dynflare.toml", &text).display().to_string();

    let output = lab.run(LabHost::HOME, dynflare(["doctor", "-v", "--config", &config])).text();
    assert!(output.contains("home.example.org A at "), "{output}");
    Some(output)
}

fn start_resolver(lab: &NetworkLab, fails: FailureRule) {
    lab.resolver(LabHost::HOME, "127.0.0.1");
    let socket = lab.udp(LabHost::HOME, "127.0.0.1:53");
    socket.set_nonblocking(true).expect("a socket can be set up");
    let socket = tokio::net::UdpSocket::from_std(socket).expect("a runtime");

    tokio::spawn(async move {
        let mut buffer = [0; 1500];
        while let Ok((length, client)) = socket.recv_from(&mut buffer).await {
            let query = &buffer[..length];
            let (name, rtype) = asked(query);
            let response =
                if fails(&name, rtype) { server_failure(query) } else { answer(query, &[]) };
            socket.send_to(&response, client).await.expect("the response can be sent");
        }
    });
}

#[dynflare_testkit::test(multi_thread)]
async fn warns_if_the_resolver_only_fails_for_the_zone() {
    let Some(output) = doctor(AT_CLOUDFLARE, BROKEN_ZONE) else { return };
    let warning = "warning: record: this machine's DNS resolver returns SERVFAIL for \
                   home.example.org, but works for other domains\n  hint: if your DNS provider \
                   reports no outage, check the";
    assert!(output.contains(warning), "{output}");
}

#[dynflare_testkit::test(multi_thread)]
async fn does_not_blame_the_zone_if_the_resolver_fails_for_everything_or_only_for_ns_records() {
    let rules: [FailureRule; 2] = [|_, _| true, |name, rtype| name == HOME && rtype == 2];
    for fails in rules {
        let Some(output) = doctor(AT_CLOUDFLARE, fails) else { return };
        assert!(!output.contains("SERVFAIL"), "{output}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn skips_names_that_are_not_compared_with_public_dns() {
    let unconfirmed = format!("{AT_CLOUDFLARE}\nconfirm = false");
    let private = "records = [\"adguard-home:example.org:A:home\"]\n\
                   providers.adguard-home = { server = \"http://127.0.0.1:8080\", username = \
                   \"me\", password = \"secret\" }";
    for settings in [&unconfirmed, private] {
        let Some(output) = doctor(settings, BROKEN_ZONE) else { return };
        assert!(!output.contains("SERVFAIL"), "{output}");
    }
}
