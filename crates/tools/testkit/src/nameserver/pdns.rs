//! The configuration of PowerDNS: a SQLite database created with `sqlite3` and `pdnsutil`, and no
//! caches.
//!
//! PowerDNS grants updates per zone and key. To limit a key to one name, a policy script is
//! necessary. It decides about every update and replaces the other settings (manual, "Dynamic DNS
//! Update Policy").

use crate::nameserver::zone::write_zones;
use crate::nameserver::{
    HOME_ONLY, KEYS, Launch, NameServerKind, SUBZONE, TestNameServer, ZONE, client, command, run,
};
use crate::port;
use crate::requirements::{installed, ipv6_loopback};
use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::Stdio;
use std::{fs, io};

pub(super) const PROGRAMS: &[&str] = &["pdns_server", "pdnsutil", "sqlite3"];

const SCHEMA: &str = "/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql";

pub(super) fn prepare(directory: &Path, port: u16) -> io::Result<Launch> {
    write_zones(directory)?;
    let path = directory.display();
    let policy = directory.join("policy.lua");
    fs::write(&policy, policy_text())?;
    fs::write(
        directory.join("pdns.conf"),
        format!(
            "daemon=no\n\
             guardian=no\n\
             setuid=\n\
             setgid=\n\
             socket-dir={path}\n\
             launch=gsqlite3\n\
             gsqlite3-database={path}/zones.db\n\
             gsqlite3-dnssec=yes\n\
             local-address=127.0.0.1,::1\n\
             local-port={port}\n\
             dnsupdate=yes\n\
             enable-lua-records=yes\n\
             allow-dnsupdate-from=127.0.0.0/8,::1\n\
             lua-dnsupdate-policy-script={}\n\
             cache-ttl=0\n\
             query-cache-ttl=0\n\
             negquery-cache-ttl=0\n\
             zone-cache-refresh-interval=0\n\
             receiver-threads=1\n\
             log-dns-queries=no\n\
             loglevel=6\n\
             security-poll-suffix=\n",
            policy.display()
        ),
    )?;
    run(command("sqlite3").arg(directory.join("zones.db")).arg(format!(".read {SCHEMA}")))?;
    let pdnsutil = |arguments: &[&str]| {
        run(command("pdnsutil")
            .arg(format!("--config-dir={path}"))
            .args(arguments)
            .stdout(Stdio::null()))
    };
    for zone in [ZONE, SUBZONE] {
        pdnsutil(&["load-zone", zone, &format!("{path}/{zone}.zone")])?;
    }
    pdnsutil(&["add-record", ZONE, "whoami", "LUA", "0", "TXT \"bestwho:toString()\""])?;

    let mut names = Vec::new();
    for key in KEYS.iter().chain([&HOME_ONLY]) {
        pdnsutil(&["import-tsig-key", key.name, key.algorithm, key.secret])?;
        names.push(key.name);
    }
    for zone in [ZONE, SUBZONE] {
        pdnsutil(&[&["add-meta", zone, "TSIG-ALLOW-DNSUPDATE"], &names[..]].concat())?;
    }

    let mut server = command("pdns_server");
    server.arg(format!("--config-dir={path}"));
    Ok(Launch { command: server, ready: "ready to distribute questions" })
}

/// The URL and key of a server's HTTP API.
#[derive(Clone, Debug)]
pub struct PdnsHttpApi {
    /// The base URL, such as `http://127.0.0.1:8081`.
    pub base: String,
    /// The value of the header `X-API-Key`.
    pub key: &'static str,
}

impl TestNameServer {
    /// Starts PowerDNS with its HTTP API.
    ///
    /// Returns `None` if it is not installed, which is an error in CI.
    pub fn start_with_api() -> Option<(Self, PdnsHttpApi)> {
        if !ipv6_loopback() || !client::installed() || !installed(PROGRAMS) {
            return None;
        }
        let mut last = String::new();
        for _ in 0..5 {
            match Self::try_start_with(NameServerKind::PowerDns, prepare_with_api) {
                Ok(started) => return Some(started),
                Err(error) => last = error,
            }
        }
        panic!("PowerDNS does not start: {last}")
    }
}

fn prepare_with_api(directory: &Path, port: u16) -> io::Result<(Launch, PdnsHttpApi)> {
    let launch = prepare(directory, port)?;
    let (web, key) = (port::free()?, "the-api-key");
    let mut settings = fs::OpenOptions::new().append(true).open(directory.join("pdns.conf"))?;
    write!(
        settings,
        "webserver=yes\n\
         webserver-address=127.0.0.1\n\
         webserver-port={web}\n\
         webserver-allow-from=127.0.0.1\n\
         api=yes\n\
         api-key={key}\n"
    )?;
    Ok((launch, PdnsHttpApi { base: format!("http://127.0.0.1:{web}"), key }))
}

/// A secondary of `primary` at `address` with the same port.
pub(super) fn prepare_secondary(
    directory: &Path,
    primary: SocketAddr,
    address: Ipv4Addr,
) -> io::Result<Launch> {
    let (path, port) = (directory.display(), primary.port());
    fs::write(
        directory.join("pdns.conf"),
        format!(
            "daemon=no\n\
             guardian=no\n\
             setuid=\n\
             setgid=\n\
             socket-dir={path}\n\
             launch=gsqlite3\n\
             gsqlite3-database={path}/zones.db\n\
             local-address={address}\n\
             local-port={port}\n\
             secondary=yes\n\
             cache-ttl=0\n\
             query-cache-ttl=0\n\
             negquery-cache-ttl=0\n\
             zone-cache-refresh-interval=0\n\
             receiver-threads=1\n\
             retrieval-threads=1\n\
             log-dns-queries=no\n\
             loglevel=6\n\
             security-poll-suffix=\n"
        ),
    )?;
    run(command("sqlite3").arg(directory.join("zones.db")).arg(format!(".read {SCHEMA}")))?;
    run(command("pdnsutil")
        .arg(format!("--config-dir={path}"))
        .args(["create-secondary-zone", ZONE, &primary.to_string()])
        .stdout(Stdio::null()))?;
    let mut server = command("pdns_server");
    server.arg(format!("--config-dir={path}"));
    Ok(Launch { command: server, ready: "ready to distribute questions" })
}

fn policy_text() -> String {
    let all = KEYS.map(|key| format!("'{}'", key.name)).join(", ");
    format!(
        "function updatepolicy(input)\n  local signed, key = pcall(function() return \
         input:getTsigName():toStringNoDot() end)\n  if not signed then return false end\n  for _, \
         full in ipairs({{ {all} }}) do if key == full then return true end end\n  local name = \
         input:getQName():toStringNoDot()\n  local type = input:getQType()\n  return key == '{}' \
         and name == 'home.{ZONE}' and (type == pdns.A or type == pdns.AAAA)\nend\n",
        HOME_ONLY.name
    )
}
