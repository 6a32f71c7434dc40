//! Runs `dig` and `nsupdate` to read and change zones independently of Dynflare.

use crate::nameserver::TestTsigKey;
use std::io::Write;
use std::net::SocketAddr;
use std::process::{Command, Stdio};

/// Whether `dig` and `nsupdate` are installed. Otherwise the test is reported as skipped (see
/// `skip`).
pub fn installed() -> bool {
    crate::requirements::installed(&["dig", "nsupdate"])
}

/// Queries `server` with `dig` over TCP. Returns TTL and data of each record with that type, sorted
/// by data.
pub fn read(server: SocketAddr, name: &str, rtype: &str) -> Vec<(u32, String)> {
    read_by(Command::new("dig"), server, name, rtype)
}

/// Like [`read`] with this `dig` command, which may run in another network namespace.
pub(crate) fn read_by(
    dig: Command,
    server: SocketAddr,
    name: &str,
    rtype: &str,
) -> Vec<(u32, String)> {
    let text = dig_by(dig, server, &["+tcp", "+noall", "+answer", name, rtype]);
    let mut records: Vec<(u32, String)> = text
        .lines()
        .filter_map(|line| {
            let mut fields = line.split_whitespace();
            let (_, ttl, _, found) =
                (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
            let data = fields.collect::<Vec<_>>().join(" ");
            (found == rtype).then(|| Some((ttl.parse().ok()?, data)))?
        })
        .collect();
    records.sort_by(|a, b| a.1.cmp(&b.1));
    records
}

/// Runs `dig` without recursion against `server` and returns the output.
pub fn dig(server: SocketAddr, arguments: &[&str]) -> String {
    dig_by(Command::new("dig"), server, arguments)
}

/// Like [`dig`] with this `dig` command, which may run in another network namespace.
pub(crate) fn dig_by(mut dig: Command, server: SocketAddr, arguments: &[&str]) -> String {
    let output = dig
        .args([
            &format!("@{}", server.ip()),
            "-p",
            &server.port().to_string(),
            "+norecurse",
            "+tries=3",
        ])
        .args(arguments)
        .output()
        .expect("dig was found before the server was started");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Runs `nsupdate` against `server` and returns its error messages. An empty text means that the
/// update was accepted.
pub fn nsupdate(server: SocketAddr, key: Option<TestTsigKey>, commands: &str) -> String {
    nsupdate_by(Command::new("nsupdate"), server, key, commands)
}

/// Like [`nsupdate`] with this `nsupdate` command, which may run in another network namespace.
pub(crate) fn nsupdate_by(
    mut command: Command,
    server: SocketAddr,
    key: Option<TestTsigKey>,
    commands: &str,
) -> String {
    if let Some(key) = key {
        command.arg("-y").arg(format!("{}:{}:{}", key.algorithm, key.name, key.secret));
    }
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("nsupdate was found before the server was started");
    let script = format!("server {} {}\n{commands}\nsend\n", server.ip(), server.port());
    child
        .stdin
        .take()
        .expect("standard input is piped")
        .write_all(script.as_bytes())
        .expect("nsupdate reads");
    let output = child.wait_with_output().expect("nsupdate runs");
    [output.stdout, output.stderr]
        .iter()
        .map(|text| String::from_utf8_lossy(text).into_owned())
        .collect()
}
