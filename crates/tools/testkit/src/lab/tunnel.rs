//! Runs tunnel servers on the Internet of a lab: OpenSSH for `ssh -R`, and localtunnel.

use crate::harness::TestProcess;
use crate::lab::{LabHost, NetworkLab, start_process};
use crate::proxy::{localtunnel, ssh};
use crate::requirements::installed;
use std::net::SocketAddr;

/// An OpenSSH server on the Internet that only allows port forwarding.
pub struct LabSshServer {
    files: ssh::SshServerFiles,
    _process: TestProcess,
}

impl LabSshServer {
    /// Starts the server at an address and port. Returns `None` if it is not installed.
    #[track_caller]
    pub fn start(lab: &NetworkLab, listen: &str) -> Option<Self> {
        if !installed(&["sshd", "ssh", "ssh-keygen"]) {
            return None;
        }
        let address: SocketAddr = listen.parse().expect("a socket address");
        let files = ssh::SshServerFiles::new(address);
        let mut command = lab.command_in(LabHost::INTERNET, "sshd");
        command.args(files.arguments());
        let process = start_process(command);
        lab.wait_until_listening(LabHost::INTERNET, listen, &process);
        Some(Self { files, _process: process })
    }

    /// The command that forwards a port on the server's loopback interface to the local `{port}`
    /// until it is stopped.
    pub fn command(&self, remote_port: u16) -> String {
        self.files.command(remote_port)
    }
}

/// A localtunnel server on the Internet. It assigns names below `tun.test`.
pub struct LabLocaltunnelServer {
    programs: localtunnel::LocaltunnelPrograms,
    base: String,
    _process: TestProcess,
}

impl LabLocaltunnelServer {
    /// Starts the server at an address and port. Returns `None` if it is not installed.
    #[track_caller]
    pub fn start(lab: &NetworkLab, listen: &str) -> Option<Self> {
        let programs = localtunnel::LocaltunnelPrograms::find()?;
        let mut command = lab.command_in(LabHost::INTERNET, &programs.node());
        programs.configure_server(&mut command, listen.parse().expect("a socket address"));
        let process = start_process(command);
        lab.wait_until_listening(LabHost::INTERNET, listen, &process);
        Some(Self { programs, base: format!("http://{listen}"), _process: process })
    }

    /// The command that opens the tunnel with this name to the local `{port}`.
    pub fn command(&self, name: &str) -> String {
        self.programs.client_command(&self.base, name)
    }
}
