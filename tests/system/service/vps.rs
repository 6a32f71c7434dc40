//! A server with systemd on the simulated Internet, set up as described in the guide, with the
//! parent DNS zones and a certificate authority that finds it by its name.

use crate::support::program::BINARY;
use dynflare_testkit::lab::{DnsHierarchy, LabHost, NetworkLab};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};
use dynflare_testkit::pebble::{Pebble, PebbleOptions};
use dynflare_testkit::tls::CertificateAuthority;
use std::path::PathBuf;

/// The host of the server.
pub(crate) const VPS: LabHost = LabHost("vps");

/// The addresses of the server. The guide uses the first one too.
pub(crate) const ADDRESSES: [&str; 2] = ["192.0.2.53", "2001:db8:53::53"];

pub(crate) const GUIDE: &str = include_str!("../../../docs/guide/own-server.md");

pub(crate) const SERVICE: &str = "dynflare-serve.service";

/// The only differences from the guide and from the output of `serve init`: documentation addresses
/// would be rejected as not public, and the certificate authority is not Let's Encrypt.
const ADAPTED: [(&str, &str); 3] = [
    (
        "dynflare serve init dyn.example.org --into dynflare-serve",
        "dynflare serve init dyn.example.org --into dynflare-serve --address 192.0.2.53 --address \
         2001:db8:53::53",
    ),
    ("version = 1\n", "version = 1\nallow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n"),
    (
        "acme = true\n",
        "acme = true\ndirectory = \"@DIRECTORY@\"\nca_file = \"/etc/dynflare/authority.pem\"\n",
    ),
];

/// Applies rows of [`ADAPTED`]. The text must contain each of them.
#[track_caller]
fn adapted(text: &str, rows: &[usize]) -> String {
    rows.iter().fold(text.to_owned(), |text, row| {
        let (there, here) = ADAPTED[*row];
        assert!(text.contains(there), "{there:?} in\n{text}");
        text.replacen(there, here, 1)
    })
}

/// The commands of the guide below a heading, in their order.
#[track_caller]
pub(crate) fn commands(heading: &str) -> Vec<String> {
    let (_, section) =
        GUIDE.split_once(&format!("\n## {heading}\n")).expect("the guide has the heading");
    let section = section.split("\n## ").next().expect("a text has a beginning");
    let blocks = section.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.flat_map(str::lines).map(str::to_owned).collect()
}

/// The lines between two texts.
#[track_caller]
pub(crate) fn between(text: &str, begin: &str, end: &str) -> Vec<String> {
    let (_, rest) = text.split_once(begin).unwrap_or_else(|| panic!("{begin:?} in\n{text}"));
    let (lines, _) = rest.split_once(end).unwrap_or_else(|| panic!("{end:?} in\n{text}"));
    lines.lines().filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// The rest of the line that begins with this word.
#[track_caller]
pub(crate) fn after(text: &str, word: &str) -> String {
    let found = text.lines().find_map(|line| line.strip_prefix(word));
    found.unwrap_or_else(|| panic!("{word:?} in\n{text}")).trim().to_owned()
}

/// The server with its parent zones and certificate authority.
pub(crate) struct Vps {
    pub(crate) machine: SystemdMachine,
    /// The output of `serve init`.
    pub(crate) told: String,
    /// A file with the certificates that clients must trust.
    pub(crate) roots: PathBuf,
    _names: DnsHierarchy,
    _authority: Pebble,
    _tls: CertificateAuthority,
}

impl Vps {
    /// Connects the server's host to the network.
    pub(crate) fn wire(lab: &mut NetworkLab) {
        lab.add(VPS);
        lab.cable((LabHost::INTERNET, "vps0"), (VPS, "wan0"));
        lab.ip(
            LabHost::INTERNET,
            "addr add 192.0.2.1/24 dev vps0
             addr add 2001:db8:53::1/64 dev vps0 nodad
             link set vps0 up",
        );
        lab.ip(
            VPS,
            "addr add 192.0.2.53/24 dev wan0
             addr add 2001:db8:53::53/64 dev wan0 nodad
             link set wan0 up
             route add default via 192.0.2.1
             route add ::/0 via 2001:db8:53::1",
        );
        lab.forward(LabHost::INTERNET);
    }

    /// Follows the guide until the server runs. Returns `None` if the test must be skipped.
    pub(crate) fn new(lab: &NetworkLab, service: &str) -> Option<Self> {
        let machine = MachineBuilder::new()?;
        machine.write("etc/login.defs", "");
        // Uses the unit with another path of the program.
        let lines = format!(
            "[Service]\n\
             ExecStart=\n\
             ExecStart={PROGRAM} serve --config /etc/dynflare/serve.toml\n\
             {service}\n"
        );
        machine.write(&format!("etc/systemd/system/{SERVICE}.d/here.conf"), &lines);
        let machine = machine.start(lab, VPS, BINARY)?;

        // The step "On the server, as root" of the guide.
        let [init] = &commands("Set up the server")[..1] else {
            panic!("the guide begins with `serve init`")
        };
        let output = as_root(&machine, &adapted(init, &[0]));
        let delegation = between(&output, "add these records:\n", "\n2. ");
        let names = DnsHierarchy::start(lab, &delegation)?;
        let tls = CertificateAuthority::new();
        let options = PebbleOptions { tls_port: 443, http_port: 80, ..PebbleOptions::default() };
        let authority = Pebble::start_in(lab, DnsHierarchy::RESOLVER, &options, &tls)?;
        machine.write("etc/dynflare/authority.pem", tls.pem());
        let file = "root/dynflare-serve/serve.toml";
        let config = machine.run_checked(&["cat", &format!("/{file}")]) + "\n";
        machine
            .write(file, &adapted(&config, &[1, 2]).replace("@DIRECTORY@", &authority.directory()));
        for command in between(&output, "On this machine, as root:\n", "\n3. ") {
            as_root(&machine, &command);
        }
        let roots = Self::roots(lab, &authority, &tls);
        Some(Self { machine, told: output, roots, _names: names, _authority: authority, _tls: tls })
    }

    /// The certificates that clients must trust. Pebble creates a new root at every start.
    fn roots(lab: &NetworkLab, authority: &Pebble, tls: &CertificateAuthority) -> PathBuf {
        let url = format!("https://{}/roots/0", authority.management());
        let trusted = tls.file().display().to_string();
        let got = lab
            .run_in(LabHost::INTERNET, &["curl", "-sS", "--fail", "--cacert", &trusted, &url])
            .exits(0);
        let path = tls.file().with_extension("roots.pem");
        std::fs::write(&path, got.stdout).expect("the temporary directory can be written");
        path
    }

    /// Adds lines to the configuration: a table at its end, or keys below `[serve]`.
    pub(crate) fn configure(&self, more: &str) {
        let path = "etc/dynflare/serve.toml";
        let config = self.machine.run_checked(&["cat", &format!("/{path}")]) + "\n";
        let config = if more.starts_with('[') {
            format!("{config}\n{more}\n")
        } else {
            config.replacen("[serve]\n", &format!("[serve]\n{more}\n"), 1)
        };
        self.machine.write(path, &config);
    }

    /// Runs a command as root with a login shell's working directory, and returns its output.
    #[track_caller]
    pub(crate) fn does(&self, command: &str) -> String {
        as_root(&self.machine, command)
    }
}

impl Drop for Vps {
    fn drop(&mut self) {
        // The temporary directory is deleted by the system if this fails.
        let _gone = std::fs::remove_file(&self.roots);
    }
}

#[track_caller]
pub(crate) fn as_root(machine: &SystemdMachine, command: &str) -> String {
    machine.run_checked(&["sh", "-c", &format!("cd /root && PATH=/opt:$PATH && {command}")])
}
