//! A daemon with the web UI, and a Cloudflare whose tokens and requests can fail.

use super::tab::BrowserTab;
use super::token_server::TokenServer;
use crate::support::lab::Lab;
use crate::support::program::BINARY;
use crate::support::visitor::Visitor;
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::harness::{TestCommand, TestProcess, wait_until};
use dynflare_testkit::home_zones::{self, ZONES, zone_of};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use itertools::Itertools as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

const SAVED_TOKEN: &str = "cfut_savedInTheConfiguration0123456789abcdefghijklmno";

/// It can change both zones. [`Visitor`] fails if a response contains it.
pub(crate) const NEW_TOKEN: &str = "cfut_whichCloudflareOnlyShowsOnce0123456789abcdefghij";

/// What the token in the configuration can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SavedToken {
    BothZones,
    FirstZone,
    ReadOnly,
}

/// A server for notifications, with the secrets that the user enters for it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NotificationServer {
    Right,
    /// It refuses its token, too.
    Wrong,
}

impl NotificationServer {
    pub(super) const ALL: [Self; 2] = [Self::Right, Self::Wrong];

    pub(super) fn token(self) -> &'static str {
        match self {
            Self::Right => NEW_TOKEN,
            Self::Wrong => "cfut_forTheWrongServer",
        }
    }

    pub(super) fn topic(self) -> &'static str {
        match self {
            Self::Right => "right-topic",
            Self::Wrong => "wrong-topic",
        }
    }
}

/// Which requests get the status 502.
#[derive(Clone, Copy)]
pub(crate) enum Outage {
    Nothing,
    /// After this many others.
    OneRequest(u64),
    /// All after this many.
    FromRequest(u64),
}

pub(crate) struct DetourHome {
    pub(crate) lab: Lab,
    pub(crate) visitor: Visitor,
    saved_token: SavedToken,
    outage: Arc<Mutex<Outage>>,
    api: TestHttpServer,
    right_server: TokenServer,
    wrong_server: TokenServer,
    daemon: Option<TestProcess>,
}

impl DetourHome {
    /// `zones` have the notation of [`home_zones`], and `entries` are the content of `records`.
    pub(crate) async fn start(zones: &str, entries: &str, saved_token: SavedToken) -> Self {
        let lab = Lab::new().await;
        for zone in ZONES {
            lab.cloudflare.add_zone(FakeZone::new(zone));
        }
        for record in home_zones::parse(zones) {
            // A long TTL brings a further question.
            let record = if record.proxied { record } else { record.ttl(3600) };
            lab.cloudflare.add_record(zone_of(&record.name).expect("a zone"), record);
        }

        let outage = Arc::new(Mutex::new(Outage::Nothing));
        let api = failing_api(&lab, Arc::clone(&outage)).await;
        let mut home = Self {
            lab,
            visitor: Visitor::default(),
            saved_token,
            outage,
            api,
            right_server: TokenServer::start(NEW_TOKEN).await,
            wrong_server: TokenServer::start("a token that nobody has").await,
            daemon: None,
        };
        home.restore_permissions();
        home.configure(entries);
        home.start_daemon(!entries.is_empty()).await;
        home
    }

    fn configure(&self, entries: &str) {
        let folder = &self.lab.folder;
        let addresses = folder.file("addresses", "203.0.113.7\n2001:db8:1::7\n");
        let text = format!(
            "version = 1\nrecords = [{entries}]\nconfirm = false\n\
             pool = ['file:{}']\nquorum = 1\npanel = 1\n\
             allow = ['203.0.113.0/24', '2001:db8::/32']\n\
             [providers.cloudflare]\nbase_url = '{}/client/v4'\ntoken = 'file:token'\n",
            addresses.display(),
            self.api.base()
        );
        folder.file("token", SAVED_TOKEN);
        folder.file("dynflare.toml", &text);
    }

    #[expect(clippy::disallowed_methods, reason = "a variable selects another build")]
    async fn start_daemon(&mut self, has_hostnames: bool) {
        let program = std::env::var("DYNFLARE_TEST_PROGRAM").unwrap_or_else(|_| BINARY.to_owned());
        let folder = self.lab.folder.path();
        let daemon = TestCommand::new(program)
            .args(["run", "--listen", "127.0.0.1:0", "--config"])
            .arg(folder.join("dynflare.toml"))
            .env("DYNFLARE_STATE_DIR", folder.join("state"))
            .env("DYNFLARE_PAGE_PASSWORD", PASSWORD)
            .spawn();

        let line = daemon.warns("web UI at http://").await;
        line.split_once("http://").expect("a link").1.clone_into(&mut self.visitor.address);
        self.daemon = Some(daemon);

        let has_checked = async || {
            let body = self.visitor.send("GET", "/status", "", "").await.body;
            let status: serde_json::Value = serde_json::from_str(&body).expect("JSON");
            !has_hostnames || status["counters"]["rounds"].as_u64() > Some(0)
        };
        wait_until("the first check has ended", has_checked).await;
    }

    /// A tab of a further browser.
    pub(crate) async fn log_in(&self) -> BrowserTab {
        let mut tab = BrowserTab::new(self.visitor.clone());
        tab.open("history").await;
        tab.transcript.clear();
        tab
    }

    pub(super) fn server(&self, server: NotificationServer) -> &TokenServer {
        match server {
            NotificationServer::Right => &self.right_server,
            NotificationServer::Wrong => &self.wrong_server,
        }
    }

    pub(crate) fn set_outage(&self, outage: Outage) {
        *self.outage.lock().expect("no panic") = outage;
    }

    pub(crate) fn revoke_write_access(&self) {
        for (token, permissions) in self.permissions() {
            self.lab.cloudflare.add_token(token, permissions.read_only());
        }
    }

    pub(crate) fn restore_permissions(&self) {
        for (token, permissions) in self.permissions() {
            self.lab.cloudflare.add_token(token, permissions);
        }
    }

    fn permissions(&self) -> [(&str, FakePermissions); 2] {
        let saved = match self.saved_token {
            SavedToken::BothZones => FakePermissions::all(),
            SavedToken::FirstZone => FakePermissions::on([ZONES[0]]),
            SavedToken::ReadOnly => FakePermissions::all().read_only(),
        };
        [(SAVED_TOKEN, saved), (NEW_TOKEN, FakePermissions::all())]
    }

    /// Also looks at the state directory, the backups and the log.
    pub(crate) fn has_new_token_on_disk(&self) -> bool {
        let mut texts =
            files_in(self.lab.folder.path()).iter().map(|file| read(file)).collect_vec();
        texts.extend(self.daemon.as_ref().map(TestProcess::log));
        texts.iter().any(|text| text.contains(NEW_TOKEN))
    }

    pub(crate) fn config(&self) -> String {
        read(&self.lab.folder.path().join("dynflare.toml"))
    }

    pub(super) fn records(&self) -> Vec<FakeRecord> {
        ZONES.iter().flat_map(|zone| self.lab.cloudflare.records(zone)).collect()
    }

    /// All records in the notation of [`home_zones`].
    pub(crate) fn zone(&self) -> String {
        home_zones::describe(&self.records())
    }

    /// The configuration and the records, without what differs between two homes anyway.
    pub(super) fn snapshot(&self) -> String {
        let folder = self.lab.folder.path().display().to_string();
        let config = self.config().replace(&folder, "").replace(self.api.base(), "");
        let config = config.replace(self.right_server.base(), "the right server");

        let records = self.records();
        let options = records
            .iter()
            .map(|one| format!("{} {} {} {:?}", one.name, one.rtype, one.ttl, one.comment));
        let has_token = self.has_new_token_on_disk();
        format!("{config}{}\n{}\nnew token: {has_token}", self.zone(), options.sorted().join(", "))
    }
}

async fn failing_api(lab: &Lab, outage: Arc<Mutex<Outage>>) -> TestHttpServer {
    let cloudflare = lab.cloudflare.handler();
    TestHttpServer::http(handler(move |request| {
        let mut outage = outage.lock().expect("no panic");
        let fails = matches!(*outage, Outage::FromRequest(0) | Outage::OneRequest(0));
        *outage = match *outage {
            Outage::Nothing | Outage::OneRequest(0) => Outage::Nothing,
            Outage::OneRequest(others) => Outage::OneRequest(others - 1),
            Outage::FromRequest(others) => Outage::FromRequest(others.saturating_sub(1)),
        };

        let response = (!fails).then(|| cloudflare(request));
        async move {
            match response {
                Some(response) => response.await,
                None => reply(502, "Bad Gateway"),
            }
        }
    }))
    .await
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path());
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

/// The daemon's socket, and a file that it has just renamed, count as empty.
fn read(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}
