//! `dynflare serve init`: creates the files for a new server, and prints the lines to paste.
//!
//! It sends nothing to the network and asks no questions. What it cannot determine must be an
//! argument, for example the public address if it belongs to a router. Existing files are only
//! replaced on request.

use crate::command::account;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{self, FileError, FileMode, FileToWrite};
use dynflare_cli_common::taken_ports::TakenPorts;
use dynflare_config::ConfigEditor;
use dynflare_core::address::{Family, check_publishable};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_login::password::SecretKind;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell;
use dynflare_net::SocketBinding;
use dynflare_net::connection::local_address;
use dynflare_report::words::join_and;
use itertools::Itertools;
use serde_json::json;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use toml_edit::Value;

/// The arguments of `dynflare serve init`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// Zone to serve, such as dyn.example.org
    pub name: String,
    /// Public IP address of the server; may be repeated [default: the public addresses of this
    /// machine]
    #[arg(long, value_name = "ADDRESS")]
    pub address: Vec<IpAddr>,
    /// Name of the first account, which is the user name for your router
    #[arg(
        long,
        value_name = "NAME",
        default_value = "router",
        value_parser = account::parse_account_name
    )]
    pub account: String,
    /// Subdomain that the first account may update
    #[arg(long, value_name = "NAME", default_value = "home")]
    pub host: String,
    /// Your e-mail address for the certificate authority
    #[arg(long, value_name = "ADDRESS")]
    pub email: Option<String>,
    /// Directory for the files
    #[arg(long, value_name = "DIRECTORY", default_value = ".")]
    pub into: PathBuf,
    /// Overwrite existing files
    #[arg(long)]
    pub force: bool,
}

const SERVICE: &str = include_str!("../../../../../etc/serve/dynflare-serve.service");
const SOCKET: &str = include_str!("../../../../../etc/serve/dynflare-serve.socket");
const CONTAINER: &str = include_str!("../../../../../etc/serve/Containerfile");

const HTTPS: SocketAddr = SocketAddr::new(IpAddr::V6(Ipv6Addr::UNSPECIFIED), 443);
const HTTP: SocketAddr = SocketAddr::new(IpAddr::V6(Ipv6Addr::UNSPECIFIED), 80);
const STATUS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 9354);

/// The properties of the new server.
struct NewServer {
    zone: DomainName,
    host: DomainName,
    addresses: Vec<IpAddr>,
    /// The addresses on which the name server listens.
    dns: Vec<SocketAddr>,
}

/// Writes the files and prints the next steps.
pub(super) fn run(arguments: &Args, output: &Output) -> Result<(), Exit> {
    let fail = |what: &str, cause: &str, hint| {
        output.fail(&Problem::error(what).with_cause(cause).with_optional_hint(hint), Exit::Failed)
    };
    let plan = plan(arguments).map_err(|reason| output.fail(&reason, Exit::Usage))?;
    let account =
        account::generate(&arguments.account, &[plan.host.to_string()], SecretKind::Password)
            .map_err(|reason| fail("cannot create the account", &reason, None))?;
    let file = |name: &str, text: String, mode| FileToWrite {
        // A replaced configuration can have accounts that exist nowhere else.
        needs_backup: mode == FileMode::Private,
        ..FileToWrite::new(arguments.into.join(name), text, mode)
    };
    let files = [
        file("serve.toml", configuration(&plan, arguments, &account.file), FileMode::Private),
        file(
            "dynflare-serve.service",
            service(&std::env::current_exe().unwrap_or_default()),
            FileMode::Usual,
        ),
        file("dynflare-serve.socket", socket(&plan), FileMode::Usual),
        file("Containerfile", CONTAINER.to_owned(), FileMode::Usual),
    ];
    if !arguments.force
        && let Some(existing) = files.iter().find(|file| file.path.exists())
    {
        let cause = format!("{} already exists", existing.path.display());
        let hint =
            "choose another directory with `--into DIRECTORY`, or overwrite it with `--force`";
        return Err(fail("nothing was written", &cause, Some(hint)));
    }

    let saved = output_file::write(&files).map_err(|FileError { path, error }| {
        fail(&format!("cannot write {}", path.display()), &error.to_string(), None)
    })?;
    for (_, backup) in saved.written().backups {
        output.error(&format!("note: the previous configuration is in {}", backup.display()));
    }

    let delegation = delegation(&plan);
    match output.format {
        OutputFormat::Json => output.json(&json!({
            "files": files.iter().map(|file| &file.path).collect_vec(),
            "delegation": delegation,
            "parent": plan.zone.parent().map(|parent| parent.to_string()),
            "account": { "name": arguments.account, "password": account.secret.expose() },
            "host": plan.host.to_string(),
            "exit": 0,
        })),
        OutputFormat::Text => output.line(&instructions(&plan, arguments, &delegation, &account)),
    }

    // These are only warnings, because the files may be meant for another machine.
    for taken in TakenPorts::find(&[&[HTTPS, HTTP, STATUS], plan.dns.as_slice()].concat()) {
        let is_own_server = taken.program.is_none() && taken.ports.contains(&STATUS.port());
        if !is_own_server {
            output.problem(&taken.warning());
        }
    }
    Ok(())
}

fn plan(arguments: &Args) -> Result<NewServer, Problem> {
    let plan_error = |message: String, hint: &str| {
        Problem::error("cannot plan the server").with_cause(message).with_hint(hint)
    };
    let zone = DomainName::parse(&arguments.name)
        .ok()
        .filter(|zone| !zone.is_wildcard() && zone.parent().is_some());
    let zone = zone.ok_or_else(|| {
        plan_error(
            format!("`{}` is not a zone that can be delegated to you", arguments.name),
            "use a subdomain of your own zone, such as dyn.example.org",
        )
    })?;
    let host = DomainName::parse_in(&arguments.host, &zone).map_err(|error| {
        plan_error(format!("`{}`: {error}", arguments.host), "use a name such as `home`")
    })?;
    let addresses =
        if arguments.address.is_empty() { own_addresses() } else { arguments.address.clone() };
    if addresses.is_empty() {
        return Err(plan_error(
            "this machine has no public address of its own".to_owned(),
            "set the address at which clients reach it: `--address 192.0.2.53`",
        ));
    }
    let is_local = |address: IpAddr| UdpSocket::bind((address, 0)).is_ok();
    let dns = dns_addresses(&addresses, is_local, outgoing);
    Ok(NewServer { zone, host, addresses, dns })
}

/// The public addresses of this machine's interfaces.
fn own_addresses() -> Vec<IpAddr> {
    let addresses = Family::BOTH.into_iter().filter_map(outgoing);
    addresses.filter(|address| check_publishable(*address).is_ok()).collect()
}

/// The address that this machine would use for connections to the Internet.
fn outgoing(family: Family) -> Option<IpAddr> {
    local_address::for_internet(family, SocketBinding::default())
}

/// The addresses on which the name server listens: the public ones, or the machine's own address if
/// a public one belongs to a router. It only listens on all addresses if the machine has no other,
/// because the system's resolver may use the same port on a loopback address.
fn dns_addresses(
    addresses: &[IpAddr],
    is_local: impl Fn(IpAddr) -> bool,
    outgoing: impl Fn(Family) -> Option<IpAddr>,
) -> Vec<SocketAddr> {
    let own_address = |address: &IpAddr| {
        if is_local(*address) { Some(*address) } else { outgoing(Family::of(*address)) }
    };
    let sockets = addresses
        .iter()
        .filter_map(own_address)
        .unique()
        .map(|address| SocketAddr::new(address, 53))
        .collect_vec();
    if sockets.is_empty() { vec![SocketAddr::from(([0_u16; 8], 53))] } else { sockets }
}

fn configuration(new_server: &NewServer, arguments: &Args, account: &ConfigEditor) -> String {
    let NewServer { zone, addresses, dns, .. } = new_server;
    let mut file = ConfigEditor::default();
    file.set(&["version"], 1);
    file.add_table(&["serve"]);
    file.set(&["serve", "name"], zone.as_str());
    file.set(&["serve", "addresses"], addresses.iter().map(ToString::to_string).collect::<Value>());
    file.comment(&["serve", "addresses"], "The public IP addresses of this server.");
    file.set(&["serve", "listen"], Value::from_iter([HTTPS.to_string(), HTTP.to_string()]));
    file.set(&["serve", "dns"], dns.iter().map(ToString::to_string).collect::<Value>());
    file.set(&["serve", "status"], Value::from_iter([STATUS.to_string()]));
    file.add_table(&["serve", "tls"]);
    file.comment(
        &["serve", "tls"],
        "A certificate from Let's Encrypt. By using it, you agree to their terms of service.",
    );
    file.set(&["serve", "tls", "acme"], true);
    if let Some(email) = &arguments.email {
        file.set(&["serve", "tls", "contact"], email);
    }
    file.set(&["serve", "zones", zone.as_str(), "provider"], "local");
    file.copy_table(account, &["serve", "accounts", &arguments.account]);
    file.to_string()
}

/// The service. It runs the program of a package, unless this program was installed by hand as in
/// the README.
fn service(program: &Path) -> String {
    let by_hand = "/usr/local/bin/dynflare";
    if program == Path::new(by_hand) {
        SERVICE.replace("/usr/bin/dynflare", by_hand)
    } else {
        SERVICE.to_owned()
    }
}

fn socket(new_server: &NewServer) -> String {
    let mut dns = new_server
        .dns
        .iter()
        .map(|address| format!("ListenStream={address}\nListenDatagram={address}\n"));
    let lines =
        format!("ListenStream={HTTPS}\nListenStream={HTTP}\n{}ListenStream={STATUS}", dns.join(""));
    SOCKET.replace("@LISTEN@", &lines)
}

/// The records for the parent zone: the name server of the new zone and its addresses.
fn delegation(new_server: &NewServer) -> Vec<String> {
    let NewServer { zone, addresses, .. } = new_server;
    let address_record = |address: &IpAddr| {
        format!("ns.{zone}. 3600 IN {} {address}", RecordType::from(Family::of(*address)))
    };
    std::iter::once(format!("{zone}. 3600 IN NS ns.{zone}."))
        .chain(addresses.iter().map(address_record))
        .collect()
}

/// Instructions for port forwarding, if public addresses do not belong to this machine.
fn forwarding_note(plan: &NewServer) -> String {
    let is_unbound = |address: &&IpAddr| plan.dns.iter().all(|socket| socket.ip() != **address);
    let unbound: Vec<&IpAddr> = plan.addresses.iter().filter(is_unbound).collect();
    if unbound.is_empty() {
        return String::new();
    }
    let binds_all = plan.dns.iter().any(|address| address.ip().is_unspecified());
    let resolver_note = "\nIf systemd-resolved uses port 53, set `DNSStubListener=no` in \
                         /etc/systemd/resolved.conf.";
    format!(
        "This machine does not have {} itself: forward ports 53 (UDP and TCP), 80 and 443 from \
         there to this machine.\n\
         The name server listens on {}.{}\n\
         \n",
        join_and(&unbound),
        join_and(&plan.dns),
        if binds_all { resolver_note } else { "" }
    )
}

fn instructions(
    plan: &NewServer,
    arguments: &Args,
    delegation: &[String],
    account: &account::GeneratedAccount,
) -> String {
    let NewServer { zone, host, .. } = plan;
    let folder = shell::quote_path(&arguments.into);
    let parent = zone.parent().map_or_default(|parent| parent.to_string());
    // `enable --now` would leave the units enabled if another server has their ports. After a reboot,
    // they would start first, and that server would fail.
    let units = "dynflare-serve.socket dynflare-serve.service";
    format!(
        "Created in {}: serve.toml, dynflare-serve.service, dynflare-serve.socket, Containerfile\n\
         \n\
         {}1. In the zone {parent}, add these records:\n\
         \n\
         {}\n\
         \n\
         2. On this machine, as root:\n\
         \n\
         useradd --system --user-group --no-create-home --shell /usr/sbin/nologin dynflare-serve\n\
         install -D -m 0640 -g dynflare-serve {folder}/serve.toml /etc/dynflare/serve.toml\n\
         install -m 0644 {folder}/dynflare-serve.service {folder}/dynflare-serve.socket \
         /etc/systemd/system/\n\
         systemctl daemon-reload\n\
         systemctl start {units} && systemctl enable {units}\n\
         \n\
         3. In your router (dynamic DNS, user-defined provider; dyndns2):\n\
         \n\
         server    {zone}\n\
         host      {host}\n\
         user      {}\n\
         password  {}\n\
         \n\
         The password is not shown again.",
        arguments.into.display(),
        forwarding_note(plan),
        delegation.join("\n"),
        arguments.account,
        account.secret.expose(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_service_runs_the_installed_program() {
        for (program, expected) in [
            ("/usr/local/bin/dynflare", "\nExecStart=/usr/local/bin/dynflare serve "),
            ("/usr/bin/dynflare", "\nExecStart=/usr/bin/dynflare serve "),
            ("/home/user/dynflare", "\nExecStart=/usr/bin/dynflare serve "),
        ] {
            assert!(service(Path::new(program)).contains(expected), "{program}");
        }
    }

    #[test]
    fn the_name_server_leaves_the_loopback_addresses_to_the_system_resolver() {
        let address = |text: &str| text.parse::<IpAddr>().expect("an address");
        let (public, other) = (address("192.0.2.53"), address("192.0.2.54"));
        let v6 = address("2001:db8::53");
        let own_address = |family: Family| (family == Family::V4).then(|| address("10.0.0.5"));
        for (addresses, local_addresses, expected) in [
            (vec![public, v6], vec![public, v6], vec!["192.0.2.53:53", "[2001:db8::53]:53"]),
            // A machine whose public addresses belong to a router or a cloud provider.
            (vec![public, other], vec![], vec!["10.0.0.5:53"]),
            (vec![public, v6], vec![v6], vec!["10.0.0.5:53", "[2001:db8::53]:53"]),
            (vec![v6], vec![], vec!["[::]:53"]),
        ] {
            let sockets = dns_addresses(
                &addresses,
                |address| local_addresses.contains(&address),
                own_address,
            );
            assert_eq!(sockets.iter().map(ToString::to_string).collect::<Vec<_>>(), expected);
        }
    }
}
