//! Dynflare with dyndns2 servers that handle the two addresses of a name differently. No update may
//! remove an address.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::body::Bytes;
use hyper::{Request, Response};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex};

const V4: &str = "203.0.113.7";
const V6: &str = "2001:db8::7";

/// How a server handles the addresses in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// Like Dyn: `myip` is a list, and an address that is missing is deleted.
    ReplacesBoth,
    /// Like Hurricane Electric: `myip` is one address, a list is rejected, and the other family is
    /// kept.
    OneAddress,
    /// `myip` is a list of which only the first address is read.
    ReadsTheFirst,
    /// Like INWX: IPv6 has its own parameter. An address that is missing is deleted.
    SeparateParameter,
}

#[derive(Clone, Default)]
struct Records(Arc<Mutex<BTreeMap<&'static str, IpAddr>>>);

impl Records {
    fn text(&self) -> String {
        let records = self.0.lock().expect("the mutex is not poisoned");
        records.values().map(ToString::to_string).collect::<Vec<_>>().join(" ")
    }

    fn answer(&self, kind: Kind, request: &Request<Bytes>) -> Response<Bytes> {
        let query = request.uri().query().unwrap_or_default().as_bytes();
        let value = |key: &str| {
            let found = form_urlencoded::parse(query).find(|(name, _)| name == key);
            found.map_or_default(|(_, value)| value.into_owned())
        };
        let (myip, myipv6) = (value("myip"), value("myipv6"));
        let parsed: Result<Vec<IpAddr>, _> = match kind {
            Kind::ReplacesBoth => myip.split(',').map(str::parse).collect(),
            Kind::OneAddress => myip.parse().map(|address| vec![address]),
            Kind::ReadsTheFirst => myip.split(',').take(1).map(str::parse).collect(),
            Kind::SeparateParameter => [myip, myipv6]
                .iter()
                .filter(|text| !text.is_empty())
                .map(|text| text.parse())
                .collect(),
        };
        let Ok(addresses) = parsed else { return reply(200, "badip") };
        let mut records = self.0.lock().expect("the mutex is not poisoned");
        if matches!(kind, Kind::ReplacesBoth | Kind::SeparateParameter) {
            records.clear();
        }
        records
            .extend(addresses.iter().map(|one| (if one.is_ipv4() { "A" } else { "AAAA" }, *one)));
        let named: Vec<String> = addresses.iter().map(ToString::to_string).collect();
        reply(200, format!("good {}", named.join(",")))
    }
}

/// Runs an update with a generic account whose name already has two other addresses. Returns the
/// addresses afterwards, and the output.
async fn update(kind: Kind, settings: &str) -> (String, String) {
    let records = Records::default();
    let old = [("A", "203.0.113.1"), ("AAAA", "2001:db8::1")];
    let old = old.map(|(rtype, address)| (rtype, address.parse().expect("an address")));
    records.0.lock().expect("the mutex is not poisoned").extend(old);
    let shared = records.clone();
    let server = TestHttpServer::http(handler(move |request| {
        let answer = shared.answer(kind, &request);
        async move { answer }
    }))
    .await;
    let folder = Folder::new();
    let text = format!(
        "version = 1\n\
         records = [\"dyndns2:example.org:A+AAAA:home\"]\n\
         pool = [\"here\"]\n\
         quorum = 1\n\
         allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n\
         [sources.here]\n\
         spec = \"static:{V4},{V6}\"\n\
         [providers.dyndns2]\n\
         base_url = \"{}\"\n\
         server = \"dyn.example.org\"\n\
         username = \"me\"\n\
         password = \"secret\"\n\
         {settings}\n",
        server.base()
    );
    let file = folder.path().join("dynflare.toml");
    std::fs::write(&file, text).expect("the file can be written");
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o600))
        .expect("the test owns the file");
    let command =
        dynflare(["--config"]).arg(file).env("STATE_DIRECTORY", folder.path().join("state"));
    let output = command.run().await;
    (records.text(), output.text())
}

#[dynflare_testkit::test]
async fn an_update_of_both_families_removes_no_address_at_any_server() {
    let both = format!("{V4} {V6}");
    let (records, output) = update(Kind::ReplacesBoth, "").await;
    assert_eq!(records, both, "{output}");
    for (kind, settings) in [
        (Kind::OneAddress, "per_call = \"one-family\""),
        (Kind::ReadsTheFirst, "per_call = \"one-family\""),
        (Kind::SeparateParameter, "ipv6_parameter = \"myipv6\""),
    ] {
        // Without the setting, the server keeps its records or updates one of them, and the program
        // explains what to do.
        let (records, output) = update(kind, "").await;
        assert_eq!(records.split(' ').count(), 2, "{kind:?}: {records}: {output}");
        assert!(
            output.contains("one-family") && output.contains("ipv6_parameter"),
            "{kind:?}: {output}"
        );
        let (records, output) = update(kind, settings).await;
        assert_eq!(records, both, "{kind:?}: {output}");
    }
}
