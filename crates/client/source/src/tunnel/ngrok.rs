//! Asks the local ngrok agent for its tunnels and their destinations.
//!
//! Source: ngrok's Agent API, `GET /api/tunnels` (ngrok.com/docs/agent/api). Only an HTTPS tunnel
//! to a port of this machine qualifies.

use crate::failure::{unavailable, unexpected};
use crate::http::check_status;
use crate::{SourceQuestion, excerpt};
use dynflare_core::fault::Fault;
use dynflare_net::http::{BaseUrl, Client, HttpRequest};
use dynflare_net::{ConnectionRoute, RequestEffect};
use serde::Deserialize;

/// A tunnel of the agent.
#[derive(Debug)]
pub(super) struct NgrokTunnel {
    /// The public URL.
    pub(super) url: BaseUrl,
    /// The local port that it forwards to.
    pub(super) port: u16,
}

/// The largest list of tunnels that is read, in bytes.
const LIMIT: usize = 64 * 1024;

#[derive(Deserialize)]
struct Listing {
    tunnels: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    public_url: String,
    config: Config,
}

#[derive(Deserialize)]
struct Config {
    addr: String,
}

/// Finds the tunnel to `port`, or the only tunnel if there is no `port`.
pub(super) async fn find(
    agent: &BaseUrl,
    port: Option<u16>,
    question: &SourceQuestion<'_>,
) -> Result<NgrokTunnel, Fault> {
    let client = Client::new(question.network, agent.clone(), ConnectionRoute::default());
    let request = HttpRequest::get("/api/tunnels", question.timeout, LIMIT);
    let response = client.send(request).await.map_err(|error| {
        let hint = "start the ngrok agent on this machine, or set its URL with `agent`";
        error.into_fault(RequestEffect::Read).with_hint(hint)
    })?;
    check_status(&response)?;
    choose(&response.body, port)
}

fn choose(body: &[u8], wanted: Option<u16>) -> Result<NgrokTunnel, Fault> {
    let listing: Listing = serde_json::from_slice(body).map_err(|_| {
        unexpected("the answer is not from the ngrok agent")
            .with_reply(excerpt(&String::from_utf8_lossy(body)))
    })?;
    let found: Vec<NgrokTunnel> = listing.tunnels.iter().filter_map(Entry::usable).collect();
    if wanted.is_none() && found.len() > 1 {
        let description =
            format!("the ngrok agent has {} HTTPS tunnels to this machine", found.len());
        return Err(Fault::invalid(description).with_hint("select one with `port` of this source"));
    }

    // Several tunnels to the same port reach the same machine, so any of them works.
    let tunnel = found.into_iter().find(|tunnel| wanted.is_none_or(|port| tunnel.port == port));
    tunnel.ok_or_else(|| {
        let place = wanted.map_or(String::new(), |port| format!("port {port} of "));
        unavailable(format!("the ngrok agent has no HTTPS tunnel to {place}this machine"))
            .with_hint(format!("start one with `ngrok http {}`", wanted.unwrap_or(8053)))
    })
}

impl Entry {
    fn usable(&self) -> Option<NgrokTunnel> {
        let url: BaseUrl =
            self.public_url.strip_prefix("https://").and(self.public_url.parse().ok())?;
        // The agent writes a URL, HOST:PORT or a port.
        let addr = self.config.addr.trim_end_matches('/');
        if addr.starts_with("https://") {
            return None;
        }
        let addr = addr.strip_prefix("http://").unwrap_or(addr);
        let (host, port) = addr.rsplit_once(':').unwrap_or(("localhost", addr));
        let is_local = matches!(host, "localhost" | "127.0.0.1");
        port.parse().ok().filter(|_| is_local).map(|port| NgrokTunnel { url, port })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chosen(tunnels: &[(&str, &str)], port: Option<u16>) -> Result<(String, u16), String> {
        let entries = tunnels.iter().map(|(url, addr)| {
            serde_json::json!({
                "name": "t", "public_url": url, "proto": "https",
                "config": { "addr": addr, "inspect": true }
            })
        });
        let body =
            serde_json::json!({ "tunnels": entries.collect::<Vec<_>>(), "uri": "/api/tunnels" });
        let found = choose(body.to_string().as_bytes(), port);
        found.map(|found| (found.url.to_string(), found.port)).map_err(|fault| fault.what)
    }

    const ONE: (&str, &str) = ("https://a.ngrok.app", "http://localhost:8053");

    #[test]
    fn chooses_the_tunnel_to_this_machine() {
        let to = |port| Ok(("https://a.ngrok.app".to_owned(), port));
        assert_eq!(chosen(&[ONE], None), to(8053));
        assert_eq!(
            chosen(&[("http://a.ngrok.app", "http://localhost:8053"), ONE], Some(8053)),
            to(8053)
        );
        let other = ("https://b.ngrok.app", "http://localhost:80");
        assert_eq!(chosen(&[other, ONE], Some(8053)), to(8053));
        for addr in ["8053", "localhost:8053", "127.0.0.1:8053", "http://127.0.0.1:8053/"] {
            assert_eq!(chosen(&[("https://a.ngrok.app", addr)], None), to(8053), "{addr}");
        }
    }

    #[test]
    fn a_missing_or_ambiguous_tunnel_is_an_error() {
        let none = "the ngrok agent has no HTTPS tunnel to this machine";
        assert_eq!(chosen(&[], None), Err(none.to_owned()));
        for elsewhere in [
            ("tcp://a.ngrok.app:1", "localhost:22"),
            ("https://a.ngrok.app", "http://192.0.2.9:80"),
        ] {
            assert_eq!(chosen(&[elsewhere], None), Err(none.to_owned()));
        }
        let other = ("https://b.ngrok.app", "http://localhost:80");
        assert_eq!(
            chosen(&[ONE, other], None),
            Err("the ngrok agent has 2 HTTPS tunnels to this machine".to_owned())
        );
        assert!(chosen(&[ONE], Some(1)).is_err());
        assert!(choose(b"<html>", None).is_err());
    }
}
