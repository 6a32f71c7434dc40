//! Finds the programs that already listen where `dynflare serve` wants to, such as nginx on port 443.
//!
//! Only one of the two can start. If both are enabled, Dynflare's socket unit comes first after a
//! reboot, and takes the existing site down. So `serve init` and `doctor` warn about such a port.
//!
//! This reads Linux's list of TCP sockets, because opening the port as a trial would need root, and
//! could not tell Dynflare's own server from another. It finds nothing on other systems.

use dynflare_messages::problem::Problem;
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

const PROXY_GUIDE: &str = concat!(
    env!("CARGO_PKG_REPOSITORY"),
    "/blob/main/docs/guide/own-server.md#use-a-reverse-proxy"
);

/// Programs that open ports on behalf of a service or a container.
const INTERMEDIARIES: &[&str] = &[
    "conmon",
    "docker-proxy",
    "dockerd",
    "passt.avx2",
    "pasta",
    "pasta.avx2",
    "rootlesskit",
    "rootlessport",
    "slirp4netns",
    "systemd",
];

/// The ports that one program has taken.
#[derive(Debug, PartialEq, Eq)]
pub struct TakenPorts {
    /// `None` if the program is unknown, and could therefore also be Dynflare's own server.
    pub program: Option<String>,
    /// The ports among those that the server needs.
    pub ports: Vec<u16>,
}

impl TakenPorts {
    /// Finds the programs whose sockets are in the way of these addresses. The sandbox hides other
    /// processes, so call this before it starts.
    pub fn find(addresses: &[SocketAddr]) -> Vec<Self> {
        let listeners = read_listeners();
        // The user may have renamed the binary.
        let own_name = fs::read_to_string("/proc/self/comm").unwrap_or_default();

        let mut by_program: BTreeMap<Option<String>, Vec<u16>> = BTreeMap::new();
        for address in addresses {
            let in_the_way =
                listeners.iter().filter(|other| overlap(*address, other.address)).collect_vec();
            if in_the_way.is_empty() {
                continue;
            }

            let programs = find_programs(&in_the_way);
            if programs.iter().any(|name| name.contains("dynflare") || name == own_name.trim_end())
            {
                continue;
            }

            let program =
                programs.into_iter().find(|name| !INTERMEDIARIES.contains(&name.as_str()));
            by_program.entry(program).or_default().push(address.port());
        }
        by_program.into_iter().map(|(program, ports)| Self { program, ports }).collect()
    }

    /// The warning for the user.
    pub fn warning(&self) -> Problem {
        let ports = self.ports.iter().sorted().dedup().collect_vec();
        let noun = if ports.len() == 1 { "port" } else { "ports" };
        let program = self.program.as_deref().unwrap_or("a program").escape_debug();
        let title = format!(
            "{program} already listens on {noun} {} of this machine, which Dynflare's server needs",
            join_and(&ports)
        );

        if ports.iter().any(|port| matches!(port, 80 | 443)) {
            let hint = format!("to keep your web server, use it as a reverse proxy: {PROXY_GUIDE}");
            return Problem::warning(title).with_hint(hint);
        }
        Problem::warning(title)
            .with_hint("stop that program, or let one of the two listen elsewhere")
    }
}

struct Listener {
    address: SocketAddr,
    /// The target of the socket's link in `/proc/PID/fd`.
    link: PathBuf,
}

fn read_listeners() -> Vec<Listener> {
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(fs::read_to_string);
    tables.iter().flatten().flat_map(|table| table.lines()).filter_map(parse_listener).collect()
}

/// Reads a row of the kernel's table (`Documentation/networking/proc_net_tcp.rst`).
fn parse_listener(row: &str) -> Option<Listener> {
    const LISTENING: &str = "0A";
    let [_, local, _, LISTENING, _, _, _, _, _, inode, ..] =
        row.split_whitespace().collect_vec()[..]
    else {
        return None;
    };

    let (address, port) = local.split_once(':')?;
    let address = SocketAddr::new(parse_address(address)?, u16::from_str_radix(port, 16).ok()?);
    Some(Listener { address, link: format!("socket:[{inode}]").into() })
}

/// The kernel prints an address as words of 32 bits, each in the machine's byte order.
fn parse_address(digits: &str) -> Option<IpAddr> {
    let mut octets = Vec::new();
    for start in (0..digits.len()).step_by(8) {
        octets.extend(u32::from_str_radix(digits.get(start..start + 8)?, 16).ok()?.to_ne_bytes());
    }

    if let Ok(ipv4) = <[u8; 4]>::try_from(octets.as_slice()) {
        return Some(ipv4.into());
    }
    <[u8; 16]>::try_from(octets).ok().map(|ipv6| IpAddr::from(ipv6).to_canonical())
}

/// Whether the server certainly cannot listen at `wanted`. Its own `[::]` includes IPv4, but the
/// kernel's table does not show whether that of another program does.
fn overlap(wanted: SocketAddr, taken: SocketAddr) -> bool {
    if wanted.port() != taken.port() {
        return false;
    }
    if wanted.is_ipv4() != taken.is_ipv4() {
        return wanted.is_ipv6() && wanted.ip().is_unspecified();
    }
    wanted.ip() == taken.ip() || wanted.ip().is_unspecified() || taken.ip().is_unspecified()
}

/// The names of the processes that have these sockets. Only root sees those of other users.
fn find_programs(listeners: &[&Listener]) -> Vec<String> {
    let mut names = Vec::new();
    for process in list_folder(Path::new("/proc")) {
        let files = list_folder(&process.join("fd"));
        let mut links = files.iter().filter_map(|file| fs::read_link(file).ok());

        if links.any(|link| listeners.iter().any(|listener| listener.link == link))
            && let Ok(name) = fs::read_to_string(process.join("comm"))
        {
            names.push(name.trim_end().to_owned());
        }
    }
    names
}

fn list_folder(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else { return Vec::new() };
    entries.flatten().map(|entry| entry.path()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_address_or_a_wildcard_is_in_the_way() {
        for (wanted, taken, expected) in [
            ("[::]:443", "0.0.0.0:443", true),
            ("[::]:80", "127.0.0.1:80", true),
            ("192.0.2.53:53", "0.0.0.0:53", true),
            ("192.0.2.53:53", "192.0.2.53:53", true),
            // systemd-resolved
            ("192.0.2.53:53", "127.0.0.53:53", false),
            ("[2001:db8::53]:53", "0.0.0.0:53", false),
            ("192.0.2.53:53", "[::]:53", false),
            ("[::]:443", "[::]:80", false),
        ] {
            let [wanted, taken] = [wanted, taken].map(|text| text.parse().expect("an address"));
            assert_eq!(overlap(wanted, taken), expected, "{wanted} and {taken}");
        }
    }

    #[test]
    #[cfg(target_endian = "little")]
    fn reads_listeners_but_no_connections() {
        for (local, state, expected) in [
            ("3500007F:0035", "0A", Some("127.0.0.53:53")),
            ("B80D0120000000000000000053000000:01BB", "0A", Some("[2001:db8::53]:443")),
            ("3500007F:0035", "01", None),
        ] {
            let row = format!(" 0: {local} 00000000:0000 {state} 0:0 00:0 0 0 0 4711 1");
            let address = parse_listener(&row).map(|listener| listener.address.to_string());
            assert_eq!(address.as_deref(), expected);
        }
    }
}
