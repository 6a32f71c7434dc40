//! Runs real servers on hosts of a lab: nginx, haproxy, dnsdist and coturn, each with its own
//! files.

use crate::folder::Folder;
use crate::harness::TestProcess;
use crate::lab::{LabHost, NetworkLab};
use crate::requirements::installed;
use crate::tls::TestCertificate;
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

/// A generous time limit for the start of a server, or for a client's request, on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A running server. It ends when the value is dropped.
pub struct LabServer {
    /// The process and its output.
    pub process: TestProcess,
    /// Dropped after the process has ended.
    _directory: Folder,
}

/// The paths of a certificate file and its key file.
pub struct PemFiles {
    /// The certificate file.
    pub certificate: String,
    /// The key file.
    pub key: String,
    _directory: Folder,
}

impl PemFiles {
    /// Writes a certificate and its key to files, which are deleted when the value is dropped.
    pub fn new(identity: &TestCertificate) -> Self {
        let directory = Folder::new();
        let certificate =
            directory.file("certificate.pem", &identity.pem().certificate).display().to_string();
        let key = directory.file("key.pem", &identity.pem().key).display().to_string();
        Self { certificate, key, _directory: directory }
    }

    /// Writes certificate and key to a single file for haproxy, and returns its path.
    pub fn both(&self) -> String {
        let read = |path: &str| std::fs::read_to_string(path).expect("the file can be read");
        let path = Path::new(&self.key).with_file_name("both.pem");
        std::fs::write(&path, read(&self.certificate) + &read(&self.key))
            .expect("the file can be written");
        path.display().to_string()
    }
}

impl LabServer {
    /// Starts nginx with these `server` blocks, and waits until `ready` accepts connections.
    /// Returns `None` if it is not installed.
    #[track_caller]
    pub fn nginx(lab: &NetworkLab, host: LabHost, servers: &str, ready: &str) -> Option<Self> {
        if !installed(&["nginx"]) {
            return None;
        }
        let directory = Folder::new();
        let path = directory.path().display();
        let text = format!(
            "daemon off; master_process off; pid {path}/pid; error_log stderr notice; events {{}}\n\
             http {{ access_log off;\n\
             client_body_temp_path {path}/a; proxy_temp_path {path}/b; fastcgi_temp_path \
             {path}/c;\n\
             uwsgi_temp_path {path}/d; scgi_temp_path {path}/e;\n\
             {servers}\n\
             }}\n"
        );
        let conf = directory.file("conf", &text).display().to_string();
        let argv = ["nginx", "-e", "stderr", "-p", &path.to_string(), "-c", &conf];
        Some(Self::start(lab, (host, ready), &argv, directory))
    }

    /// Starts haproxy with these sections after its `defaults`. Returns `None` if it is not
    /// installed.
    #[track_caller]
    pub fn haproxy(lab: &NetworkLab, host: LabHost, sections: &str, ready: &str) -> Option<Self> {
        if !installed(&["haproxy"]) {
            return None;
        }
        let directory = Folder::new();
        let text = format!(
            "defaults\n  timeout connect 5s\n  timeout client 10s\n  timeout server 10s\n\
             {sections}\n"
        );
        let conf = directory.file("conf", &text).display().to_string();
        Some(Self::start(lab, (host, ready), &["haproxy", "-db", "-f", &conf], directory))
    }

    /// Starts dnsdist at these addresses on the Internet. It answers queries for
    /// [`WHOAMI`](crate::nameserver::WHOAMI) (A, AAAA, TXT) with the client's address, over UDP,
    /// TCP, TLS (port 853) and HTTPS (`/dns-query`), and refuses all others. Returns `None` if it
    /// is not installed.
    #[track_caller]
    pub fn dnsdist(lab: &NetworkLab, [v4, v6]: [&str; 2], pem: &PemFiles) -> Option<Self> {
        if !installed(&["dnsdist"]) {
            return None;
        }
        let directory = Folder::new();
        let PemFiles { certificate, key, .. } = pem;
        let mut text = String::from("setACL({'0.0.0.0/0', '::/0'})\nsetSecurityPollSuffix('')\n");

        // The counter of queued connections in dnsdist 1.7.3 can underflow, and it then resets a
        // connection that arrives together with another one. Without a limit, it is not consulted.
        // https://github.com/PowerDNS/pdns/issues/12357
        text.push_str("setMaxTCPQueuedConnections(0)\n");
        // By default, a client only has two seconds for its query.
        text.extend([format!("setTCPRecvTimeout({})\n", TIMEOUT.as_secs())]);

        for (word, address) in [("setLocal", v4.to_owned()), ("addLocal", format!("[{v6}]"))] {
            text.extend([
                format!("{word}('{address}:53')\n"),
                format!("addTLSLocal('{address}:853', '{certificate}', '{key}')\n"),
                format!("addDOHLocal('{address}:443', '{certificate}', '{key}', '/dns-query')\n"),
            ]);
        }
        text.push_str(
            "function text(dq) local a = dq.remoteaddr:toString(); return DNSAction.SpoofRaw, \
             string.char(#a)..a end\n\
             function plain(dq) return DNSAction.Spoof, dq.remoteaddr:toString() end\n\
             whoami = QNameRule('whoami.example.org.')\n\
             addAction(AndRule({whoami, QTypeRule(DNSQType.TXT)}), LuaAction(text))\n\
             addAction(whoami, LuaAction(plain))\n\
             addAction(AllRule(), RCodeAction(DNSRCode.REFUSED))\n",
        );
        let conf = directory.file("conf", &text).display().to_string();
        let argv = ["dnsdist", "-C", &conf, "--supervised", "--disable-syslog"];
        Some(Self::start(lab, (LabHost::INTERNET, &format!("{v4}:443")), &argv, directory))
    }

    /// Starts coturn at these addresses on the Internet, with STUN over UDP and TCP (port 3478) and
    /// TLS (port 5349). Returns `None` if it is not installed.
    #[track_caller]
    pub fn coturn(lab: &NetworkLab, [v4, v6]: [&str; 2], pem: &PemFiles) -> Option<Self> {
        if !installed(&["turnserver"]) {
            return None;
        }
        let directory = Folder::new();
        let path = |name: &str| directory.path().join(name).display().to_string();
        let (pid, users) = (path("pid"), path("users.db"));
        // With `--stun-only`, a connection would be reset after three seconds instead of a minute.
        let fixed = ["turnserver", "-n", "--no-cli", "--no-dtls", "--no-rfc5780"];
        let given =
            ["--log-file", "stdout", "-L", v4, "-L", v6, "--pidfile", &pid, "--userdb", &users];
        let tls = ["--cert", pem.certificate.as_str(), "--pkey", &pem.key];
        let argv = [fixed.as_slice(), &given, &tls].concat();
        Some(Self::start(lab, (LabHost::INTERNET, &format!("{v4}:5349")), &argv, directory))
    }

    #[track_caller]
    pub(super) fn start(
        lab: &NetworkLab,
        (host, ready): (LabHost, &str),
        argv: &[&str],
        directory: Folder,
    ) -> Self {
        let process = lab.spawn_in(host, argv);
        lab.wait_until_listening(host, ready, &process);
        Self { process, _directory: directory }
    }
}

impl NetworkLab {
    /// Waits until a server accepts connections at this address of its own host.
    #[track_caller]
    pub fn wait_until_listening(&self, host: LabHost, address: &str, process: &TestProcess) {
        let address: SocketAddr = address.parse().expect("a socket address");
        let deadline = Instant::now() + TIMEOUT;
        while self.enter(host, || TcpStream::connect_timeout(&address, TIMEOUT)).is_err() {
            assert!(Instant::now() < deadline, "no server listens at {address}: {}", process.log());
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}
