//! A long TTL that only the name servers show, because it belongs to the zone.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, echo};
use serde_json::json;
use std::sync::atomic::{AtomicBool, Ordering};

/// netcup's API, with one response for all requests. The name `new` exists after the first write.
fn netcup() -> Handler {
    let has_written = AtomicBool::new(false);
    handler(move |request| {
        if String::from_utf8_lossy(request.body()).contains("updateDnsRecords") {
            has_written.store(true, Ordering::Relaxed);
        }

        let mut names = vec!["home", "nas", "www"];
        if has_written.load(Ordering::Relaxed) {
            names.push("new");
        }

        let record = |name| {
            json!({
                "id": name, "hostname": name, "type": "A", "destination": "203.0.113.5"
            })
        };
        let records: Vec<_> = names.into_iter().map(record).collect();
        let data = json!({ "apisessionid": "session", "dnsrecords": records });
        std::future::ready(reply(
            200,
            json!({ "status": "success", "responsedata": data }).to_string(),
        ))
    })
}

#[dynflare_testkit::test(multi_thread)]
async fn add_and_doctor_note_the_long_ttl_of_a_zone() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let (Some(bind), Some(_resolver)) = (LabBind::start(&lab), LabUnbound::start(&lab)) else {
        return;
    };
    let server =
        format!("update delete ns1.example.org\nupdate add ns1.example.org 60 A {}", LabBind::V4);
    bind.change(&lab, &server);
    for (name, ttl) in [("", 7200), ("home.", 3600), ("nas.", 3600), ("new.", 7200), ("www.", 300)]
    {
        let name = format!("{name}example.org");
        bind.change(
            &lab,
            &format!("update delete {name} A\nupdate add {name} {ttl} A 203.0.113.5"),
        );
    }
    lab.resolver(LabHost::HOME, LabBind::RESOLVER);

    let _echo = echo(lab.listen(LabHost::INTERNET, "198.51.100.10:80"));
    let api = TestHttpServer::http_on(lab.listen(LabHost::HOME, "127.0.0.1:8080"), netcup());

    let folder = Folder::new();
    let text = format!(
        "version = 1\n\
         records = [\"netcup:example.org:A:home\"]\n\
         quorum = 1\n\
         pool = [\"url:http://198.51.100.10/\"]\n\
         allow = [\"203.0.113.0/24\"]\n\
         state_dir = \"{}\"\n\
         [providers.netcup]\n\
         customer_number = \"12345\"\n\
         api_key = \"made-up-key\"\n\
         api_password = \"made-up-password\"\n\
         base_url = \"{}\"\n",
        folder.path().display(),
        api.base()
    );
    let config = folder.file("dynflare.toml", &text).display().to_string();

    for (command, note) in [
        ("doctor -v", Some("home.example.org may get the old IP address for up to 60 minutes")),
        (
            "add netcup:example.org:A:nas",
            Some("nas.example.org may get the old IP address for up to 60 minutes"),
        ),
        (
            "add netcup:example.org:A:new",
            Some("new.example.org may get the old IP address for up to 2 hours"),
        ),
        ("add netcup:example.org:A:www", None),
    ] {
        let arguments: Vec<&str> = command.split(' ').chain(["--config", &config]).collect();
        let output = lab.run(LabHost::HOME, dynflare(arguments)).text();
        assert!(output.contains(note.unwrap_or("www.example.org")), "{output}");
        assert_eq!(output.contains("shorten the TTL of the zone"), note.is_some(), "{output}");
    }
}
