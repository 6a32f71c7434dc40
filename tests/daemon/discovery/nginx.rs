//! The sites of Debian's real nginx, and a container whose name nginx also has.

use super::fake_docker::FakeDocker;
use super::{GRACE, daemon, keeps, lab, names, reaches, single_run};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::port;
use dynflare_testkit::requirements::installed;
use std::fs;
use std::io::{self, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::time::Duration;
use tokio::process::{Child, Command};

const NGINX: &str = "/usr/sbin/nginx";

/// A folder in the layout of Debian, whose sites answer with `site`. Other names get `default`.
struct NginxFolder {
    folder: Folder,
    port: u16,
}

impl NginxFolder {
    fn new() -> Self {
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

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The line for `[discovery]`.
    fn setting(&self) -> String {
        format!("nginx = {:?}\n", self.path("etc").display().to_string())
    }

    /// The file is outside of the folder, so the sandbox must follow the link.
    fn enable(&self, site: &str, directives: &str) {
        let file = self.path(&format!("elsewhere/{site}"));
        let text =
            format!("server {{ listen 127.0.0.1:{}; {directives}\nreturn 200 site; }}", self.port);
        fs::write(&file, text).expect("a new file");
        symlink(file, self.path(&format!("etc/sites-enabled/{site}"))).expect("a new link");
    }

    fn disable(&self, site: &str) {
        fs::remove_file(self.path(&format!("etc/sites-enabled/{site}"))).expect("an own link");
    }

    async fn start(&self) -> Child {
        let mut command = Command::new(NGINX);
        command.args(["-e", "stderr", "-c"]).arg(self.path("etc/nginx.conf")).kill_on_drop(true);
        let server = command.spawn().expect("nginx starts");

        wait_until("nginx listens", async || TcpStream::connect(("127.0.0.1", self.port)).is_ok())
            .await;
        server
    }

    fn serves(&self, name: &str) -> bool {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).expect("nginx listens");
        write!(stream, "GET / HTTP/1.0\r\nHost: {name}\r\n\r\n").expect("an open connection");
        io::read_to_string(stream).expect("a response").ends_with("site")
    }
}

#[tokio::test]
async fn the_records_are_those_of_the_sites_that_nginx_serves() {
    if !installed(&[NGINX]) {
        return;
    }
    let (lab, nginx) = (lab().await, NginxFolder::new());
    nginx.enable(
        "several",
        "server_name A.example.org\n'b.example.org'; server_name \"c.example.org\";",
    );
    nginx.enable("wildcards", "server_name *.d.example.org .e.example.org app.*;");
    nginx.enable("others", "server_name \"\" ~^regex\\.example\\.org$ $hostname example.com;");
    nginx.enable(
        "syntax",
        "# server_name comment.example.org;\nif ($uri = \"}\") { return 301 /${uri}#a; }",
    );
    let _server = nginx.start().await;

    single_run(&lab, "home", &nginx.setting(), &["update"]).await.exits(0);
    let labels: Vec<String> =
        names(&lab).iter().map(|name| name.replace(".example.org", "")).collect();
    assert_eq!(labels, ["*.d", "*.e", "a", "app", "b", "c", "e"]);

    assert!(names(&lab).iter().all(|name| nginx.serves(&name.replace('*', "x"))));
    assert!(!nginx.serves("d.example.org") && !nginx.serves("comment.example.org"));
}

#[tokio::test]
async fn a_site_has_a_record_while_it_is_enabled_and_a_broken_folder_deletes_nothing() {
    let nginx = NginxFolder::new();
    nginx.enable("blog", "server_name blog.example.org;");
    let daemon = daemon(lab().await, &nginx.setting());
    reaches(&daemon.lab, &["blog.example.org"]).await;

    nginx.enable("shop", "server_name shop.example.org;");
    reaches(&daemon.lab, &["blog.example.org", "shop.example.org"]).await;
    nginx.disable("shop");
    reaches(&daemon.lab, &["blog.example.org"]).await;

    nginx.enable("shop", "server_name shop.example.org;");
    fs::write(nginx.path("elsewhere/blog"), "server { server_na").expect("an own file");
    let status = daemon.shows("cannot read the sites of nginx").await;
    assert!(status.contains("sites-enabled/blog: a block lacks its `}`"), "{status}");
    tokio::time::sleep(Duration::from_secs(GRACE * 2)).await;
    assert!(names(&daemon.lab).contains(&"blog.example.org".to_owned()));

    let log = daemon.stop().await;
    assert!(log.contains("no longer requests shop.example.org; the record is deleted in"), "{log}");
}

#[tokio::test]
async fn a_name_stays_private_while_its_container_is_stopped() {
    let (lab, nginx, docker) = (lab().await, NginxFolder::new(), FakeDocker::start().await);
    let vpn = lab.folder.file("vpn", "10.8.0.1");
    let source = format!("[sources.vpn]\nspec = \"file:{}\"\n", vpn.display());
    let platforms = format!("{}{}{source}", nginx.setting(), docker.setting());
    docker.run("other", &[]);
    docker.run("admin", &[("dynflare.name", "admin.example.org"), ("dynflare.source", "vpn")]);
    nginx.enable("admin", "server_name admin.example.org;");

    let mut daemon = daemon(lab, &platforms);
    daemon.says("created 10.8.0.1").await;
    docker.stop("admin");
    daemon.shows("with the labels of the stopped container admin").await;
    keeps(&daemon.lab, &["admin.example.org"]).await;

    // A single run only has the saved state.
    daemon.process.kill();
    let state = daemon.state.file_name().and_then(|name| name.to_str()).expect("a name").to_owned();
    single_run(&daemon.lab, &state, &platforms, &["update"]).await.exits(0);
    let addresses = || daemon.lab.cloudflare.contents("example.org", "admin.example.org", "A");
    assert_eq!(addresses(), ["10.8.0.1"]);
    assert_eq!(daemon.lab.cloudflare.writes().len(), 1);

    docker.run("admin2", &[("dynflare.name", "admin.example.org")]);
    single_run(&daemon.lab, &state, &platforms, &["update"]).await.exits(0);
    assert_eq!(addresses(), ["203.0.113.7"]);
}
