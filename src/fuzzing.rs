//! The entry points for the fuzz targets in `fuzz/`: parsers of external data.
//!
//! Each function takes bytes and returns nothing. It panics if the parser panics or violates an
//! assertion. The parsers stay private to their modules, which also contain the assertions.

use dynflare_config::{ColourMode, ConfigArguments, Environment, SecretsToRead, load_text};
pub use dynflare_daemon::discovery::nginx::fuzz as nginx;
use dynflare_net::http_server::{forwarded, proxy_protocol};
use dynflare_net::interfaces::{NetworkSnapshot, wire};
pub use dynflare_source::fuzzing::{dns, nat_pmp, pcp, ssdp, stun, upnp};
use std::path::Path;

/// Requests to the STUN responder.
#[cfg(feature = "serve")]
pub fn stun_server(octets: &[u8]) {
    dynflare_ddns_server::stun::fuzz(octets);
}

/// Rtnetlink messages, as responses to the request with the same sequence number.
pub fn netlink(octets: &[u8]) {
    let sequence =
        octets.get(8..12).and_then(|field| field.try_into().ok()).map_or(0, u32::from_ne_bytes);
    let mut snapshot = NetworkSnapshot::default();
    let _ignored = wire::parse_dump(octets, sequence, &mut snapshot);

    let count = snapshot.links.len() + snapshot.addresses.len();
    assert!(count <= octets.len(), "more entries than bytes");
}

/// Update requests: a query, a line break and a form; and an `Authorization` header.
#[cfg(feature = "serve")]
pub fn update(octets: &[u8]) {
    dynflare_ddns_server::update::request::fuzz(octets);
    dynflare_ddns_server::update::credential::fuzz(octets);
}

/// The information of proxies about their clients: a PROXY header, and header lines.
pub fn proxy(octets: &[u8]) {
    match proxy_protocol::parse(octets) {
        proxy_protocol::ProxyHeaderParse::Complete(_, length) => assert!(length <= octets.len()),
        proxy_protocol::ProxyHeaderParse::Incomplete(count) => assert!(count > 0),
        proxy_protocol::ProxyHeaderParse::Invalid => {}
    }

    if let Ok(text) = std::str::from_utf8(octets) {
        let hops = forwarded::x_forwarded_for(text.lines());
        assert!(hops.len() <= text.len() + 1);
        let hops = forwarded::forwarded(text.lines());
        assert!(hops.len() <= text.len() + 1);
    }
}

/// A record and a source, as on the command line.
pub fn record(octets: &[u8]) {
    if let Ok(text) = std::str::from_utf8(octets) {
        let mut arguments = ConfigArguments::default();
        arguments.set_values("records", "--record", vec![text.to_owned()]);
        arguments.set_values("pool", "--source", vec![text.to_owned()]);
        load_config("", &arguments);
    }
}

/// A configuration file.
pub fn config(octets: &[u8]) {
    if let Ok(text) = std::str::from_utf8(octets) {
        load_config(text, &ConfigArguments::default());
    }
}

/// Loads a configuration without opening files, and renders its settings or its errors.
fn load_config(text: &str, arguments: &ConfigArguments) {
    match load_text(
        &Environment::default(),
        arguments,
        (Path::new("dynflare.toml"), text),
        SecretsToRead::None,
    ) {
        Ok((settings, _)) => {
            assert!(settings.effective().iter().all(|row| !row.to_json().is_null()));
        }
        Err(errors) => {
            assert_ne!(errors, []);
            for error in errors {
                assert_ne!(error.render(ColourMode::Never), "");
                assert!(!error.to_json().is_null());
            }
        }
    }
}
