//! A folder with the configuration of nginx.

use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::port;
use std::fs;
use std::io::{self, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use tokio::process::{Child, Command};

pub(crate) const NGINX: &str = "/usr/sbin/nginx";

/// A folder in the layout of Debian, whose sites answer with `site`. Other names get `default`.
pub(crate) struct NginxFolder {
    pub(crate) folder: Folder,
    pub(crate) port: u16,
}

impl NginxFolder {
    pub(crate) fn new() -> Self {
        let nginx = Self { folder: Folder::new(), port: port::free().expect("a free port") };
        for name in ["etc/sites-enabled", "elsewhere"] {
            fs::create_dir_all(nginx.path(name)).expect("a new folder");
        }

        let root = nginx.folder.path().display();
        let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|module| format!("{module}_temp_path {root}/{module};"));
        let text = format!(
            "daemon off; master_process off; pid {root}/pid; events {{}}\n\
             http {{ access_log off; {}\n\
             server {{ listen 127.0.0.1:{} default_server; server_name _; return 200 default; }}\n\
             include {root}/etc/sites-enabled/*; }}\n",
            temporary.concat(),
            nginx.port
        );
        fs::write(nginx.path("etc/nginx.conf"), text).expect("a new file");
        nginx
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The line for `[discovery]`.
    pub(crate) fn setting(&self) -> String {
        format!("nginx = {:?}\n", self.path("etc").display().to_string())
    }

    /// The file is outside of the folder, so the sandbox must follow the link.
    pub(crate) fn enable(&self, site: &str, directives: &str) {
        let file = self.path(&format!("elsewhere/{site}"));
        let text =
            format!("server {{ listen 127.0.0.1:{}; {directives}\nreturn 200 site; }}", self.port);
        fs::write(&file, text).expect("a new file");
        symlink(file, self.path(&format!("etc/sites-enabled/{site}"))).expect("a new link");
    }

    pub(crate) fn disable(&self, site: &str) {
        fs::remove_file(self.path(&format!("etc/sites-enabled/{site}"))).expect("an own link");
    }

    pub(crate) async fn start(&self) -> Child {
        let mut command = Command::new(NGINX);
        command.args(["-e", "stderr", "-c"]).arg(self.path("etc/nginx.conf")).kill_on_drop(true);
        let server = command.spawn().expect("nginx starts");

        wait_until("nginx listens", async || TcpStream::connect(("127.0.0.1", self.port)).is_ok())
            .await;
        server
    }

    pub(crate) fn serves(&self, name: &str) -> bool {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).expect("nginx listens");
        write!(stream, "GET / HTTP/1.0\r\nHost: {name}\r\n\r\n").expect("an open connection");
        io::read_to_string(stream).expect("a response").ends_with("site")
    }
}
