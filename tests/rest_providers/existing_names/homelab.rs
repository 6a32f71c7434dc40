//! A machine with nginx, Docker and Dynflare.

use super::zone::HostedZone;
use crate::program::dynflare;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use itertools::Itertools;
use serde_json::{Value, json};
use tokio::sync::watch;

/// The public address at the start, and after a change.
pub(super) const FIRST: &str = "203.0.113.1";
pub(super) const SECOND: &str = "203.0.113.2";

pub(super) const HOUR: u64 = 60 * 60;
pub(super) const WEEK: u64 = 7 * 24 * HOUR;

pub(super) struct Homelab {
    pub(super) zone: HostedZone,
    /// The entries of `domains`, separated by commas.
    pub(super) domains: String,
    /// Further lines of the configuration.
    pub(super) settings: String,
    pub(super) folder: Folder,
    pub(super) docker: TestHttpServer,
    containers: watch::Sender<Value>,
    echo: FakeEcho,
}

impl Homelab {
    pub(super) async fn new(zone: HostedZone) -> Self {
        let (containers, listed) = watch::channel(json!([]));
        let docker = TestHttpServer::http(handler(move |request| {
            let list = listed.borrow().to_string();
            async move {
                if request.uri().path().ends_with("/events") {
                    std::future::pending::<()>().await;
                }
                reply(200, list)
            }
        }))
        .await;

        let lab = Self {
            domains: format!("{}:example.org", zone.account()),
            zone,
            settings: String::new(),
            folder: Folder::new(),
            docker,
            containers,
            echo: FakeEcho::http(EchoAnswer::address(FIRST)).await,
        };
        std::fs::create_dir(lab.folder.path().join("nginx")).expect("a new folder");
        lab.set_sites([""; 0]);
        lab.set_containers([""; 0]);
        lab.set_source("wan", &format!("{FIRST} 2001:db8::1"));
        lab.set_source("vpn", "100.64.0.1");
        lab
    }

    /// Replaces the sites of nginx. The site `always` stays, because an empty list deletes nothing.
    pub(super) fn set_sites(&self, hosts: impl IntoIterator<Item: AsRef<str>>) {
        let names =
            hosts.into_iter().map(|host| format!("{}.example.org", host.as_ref())).join(" ");
        let text = format!("server {{ server_name always.example.org {names}; }}");
        self.folder.file("nginx/sites.conf", &text);
    }

    /// Gives the site `always` a direct record, so that new direct records reveal no address.
    pub(super) fn show_address(&self) {
        self.zone.set(&format!("always A {FIRST}"));
    }

    /// Replaces the containers, each of which is a host with its labels: `web source=vpn`.
    pub(super) fn set_containers(&self, apps: impl IntoIterator<Item: AsRef<str>>) {
        let container = |name: &str, labels| json!({ "Id": name, "Names": [name], "State": "running", "Labels": labels });

        let mut list = vec![container("always", json!({ "dynflare.name": "always.example.org" }))];
        for app in apps {
            let mut words = app.as_ref().split(' ');
            let host = words.next().expect("a host");
            let mut labels = json!({ "dynflare.name": format!("{host}.example.org") });
            for (key, value) in words.filter_map(|label| label.split_once('=')) {
                labels[format!("dynflare.{key}")] = json!(value);
            }
            list.push(container(host, labels));
        }
        self.containers.send_replace(json!(list));
    }

    /// Sets the addresses of the source `wan` or `vpn`.
    pub(super) fn set_source(&self, name: &str, addresses: &str) {
        self.folder.file(name, &addresses.replace(' ', "\n"));
    }

    pub(super) fn change_address(&self) {
        self.echo.set_answer(EchoAnswer::address(SECOND));
        self.set_source("wan", &format!("{SECOND} 2001:db8::2"));
    }

    /// Changes only the public IPv4 address.
    pub(super) fn set_address(&self, address: &str) {
        self.echo.set_answer(EchoAnswer::address(address));
    }

    pub(super) fn pass_time(&self, seconds: u64) {
        crate::state::pass_time(&self.folder.path().join("state"), seconds);
    }

    pub(super) fn command(&self, arguments: &str) -> TestCommand {
        let folder = self.folder.path().display();
        let config = format!(
            "version = 1\nconfirm = false\npool = ['echo']\npanel = 1\nquorum = 1\n\
             allow = ['203.0.113.0/24', '2001:db8::/32']\nsources.echo.spec = 'url:{}/'\n\
             sources.wan.spec = 'file:{folder}/wan'\nsources.vpn.spec = 'file:{folder}/vpn'\n\
             discovery.nginx = 'nginx'\ndiscovery.docker = '{}'\ndiscovery.grace = '0s'\n\
             discovery.domains = {:?}\n{}\n{}\n",
            self.echo.base(),
            self.docker.base(),
            self.domains.split(',').collect_vec(),
            self.zone.settings(),
            self.settings,
        );

        // A running daemon would reload a file that is written again.
        let file = self.folder.path().join("dynflare.toml");
        if !std::fs::read_to_string(&file).is_ok_and(|saved| saved == config) {
            self.folder.file("dynflare.toml", &config);
        }

        dynflare(arguments.split(' '))
            .env("DYNFLARE_CONFIG", file)
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
    }

    /// Runs a command, checks its exit code, and returns both outputs.
    pub(super) async fn run(&self, arguments: &str, code: i32) -> String {
        self.command(arguments).run().await.exits(code).text()
    }

    /// Runs an update, and returns the result of each record.
    pub(super) async fn update(&self) -> Vec<Value> {
        let output = self.command("update --json").run().await;
        let result: Value = serde_json::from_str(&output.stdout).expect("JSON");
        result["records"].as_array().unwrap_or_else(|| panic!("{result}")).clone()
    }
}
