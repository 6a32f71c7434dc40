//! The owner of the zone `example.org`, and the ways in which they add their first hostnames.

use crate::support::browser_setup::BrowserSetup;
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use crate::support::visitor::{Response, Visitor};
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
use crate::tasks::init::talk_through;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::{TestOutput, TestProcess};
use dynflare_testkit::home_zones::{self, ZONES, full_name, zone_of};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use itertools::Itertools;
use std::collections::BTreeMap;
use std::fs;

/// Starts the program only after the terminal has received its answers.
const AFTER_INPUT: [&str; 3] = [
    "/usr/bin/python3",
    "-c",
    "import os, select, sys; select.select([0], [], []); os.execv(sys.argv[1], sys.argv[1:])",
];

/// The first step that makes `conversation.py` treat the others as rules.
const ANY_ORDER: &str = "*";

const INIT_QUESTIONS: [(&str, &str); 2] = [("Enter to skip): ", ""); 2];

#[derive(Clone, Copy, Debug)]
pub(super) enum AddingMethod {
    Init,
    Add,
    BrowserSetup,
    WebUi,
    InitWithoutTerminal,
    InitWithPipedAnswers,
    AddWithYes,
    AddWithJson,
    PostsToSetup,
    PostsToWebUi,
}

pub(super) struct ZoneOwner {
    pub(super) lab: Lab,
    /// The names of the zones, with their IDs.
    zones: BTreeMap<&'static str, String>,
}

impl ZoneOwner {
    /// `records` have the notation of [`home_zones`]. The second zone only exists if it has any.
    pub(super) async fn new(records: &str) -> Self {
        Self::with_records(home_zones::parse(records)).await
    }

    pub(super) async fn with_records(records: Vec<FakeRecord>) -> Self {
        let lab = Lab::new().await;
        let used_zones = records.iter().filter_map(|record| zone_of(&record.name));
        let names = used_zones.chain([ZONES[0]]).unique();
        let zones =
            names.map(|zone| (zone, lab.cloudflare.add_zone(FakeZone::new(zone)))).collect();
        for record in records {
            lab.cloudflare.add_record(zone_of(&record.name).expect("a zone"), record);
        }

        lab.folder.file("addresses", "203.0.113.7\n2001:db8:1::7\n");
        lab.folder.file("token", TOKEN);
        let owner = Self { lab, zones };
        owner.configure(owner.lab.api());
        owner
    }

    /// Writes a configuration without hostnames, for the API with this URL.
    pub(super) fn configure(&self, api: &str) {
        let text = format!(
            "version = 1\nrecords = []\nconfirm = false\n\
             pool = ['file:{}']\nquorum = 1\npanel = 1\n\
             allow = ['203.0.113.0/24', '2001:db8::/32']\n\
             [providers.cloudflare]\nbase_url = '{api}/client/v4'\ntoken = 'file:token'\n",
            self.path("addresses")
        );
        self.lab.folder.file("dynflare.toml", &text);
    }

    pub(super) fn zone_id(&self, zone: &str) -> String {
        self.zones[zone].clone()
    }

    fn path(&self, name: &str) -> String {
        self.lab.folder.path().join(name).display().to_string()
    }

    pub(super) fn config(&self) -> String {
        fs::read_to_string(self.path("dynflare.toml")).expect("the configuration")
    }

    fn words(&self, line: &str) -> Vec<String> {
        let line = format!(
            "{line} --config {} --state-dir {}",
            self.path("dynflare.toml"),
            self.path("state")
        );
        line.split_whitespace().map(str::to_owned).collect()
    }

    /// The command that replaces the configuration.
    pub(super) fn init_line(&self, names: &str) -> String {
        format!(
            "init {names} --force --generate none --provider cloudflare --token-file {} \
             --base-url {}/client/v4 --source file:{} --quorum 1 --panel 1 \
             --allow 203.0.113.0/24 --allow 2001:db8::/32",
            self.path("token"),
            self.lab.api(),
            self.path("addresses")
        )
    }

    pub(super) async fn run(&self, line: &str) -> TestOutput {
        dynflare(self.words(line)).env("DYNFLARE_CONFIRM", "false").run().await
    }

    /// What the terminal shows if a command gets these answers, and ends with this exit code.
    pub(super) async fn talk(&self, line: &str, steps: &[(&str, &str)], exit: i64) -> String {
        let mut steps = steps.to_vec();
        if line.starts_with("init") {
            steps.extend(INIT_QUESTIONS);
        }

        let (shown, code, _) =
            talk_through(&[], "dumb", &self.words(line), &steps).await.expect("Python");
        assert_eq!(code, exit, "{shown}");
        shown.split_whitespace().join(" ")
    }

    /// Runs a command at a terminal that has received these answers in advance. Returns what the
    /// terminal has shown, and the exit code.
    pub(super) async fn pipe_answers(&self, line: &str, answers: &[&str]) -> (String, i64) {
        let input = answers.join("\r");
        let steps = [("", input.as_str())];
        let (shown, code, _) =
            talk_through(&AFTER_INPUT, "dumb", &self.words(line), &steps).await.expect("Python");
        (shown, code)
    }

    /// Puts a server in front of the API, at which only the listing of a whole zone fails.
    pub(super) async fn break_listing(&self) -> TestHttpServer {
        let cloudflare = self.lab.cloudflare.handler();
        let api = TestHttpServer::http(handler(move |request| {
            let url = request.uri().to_string();
            let is_listing = url.contains("/dns_records?") && !url.contains("name.exact=");
            let response = cloudflare(request);
            async move { if is_listing { reply(500, "") } else { response.await } }
        }))
        .await;
        self.configure(api.base());
        api
    }

    /// Writes these entries into a configuration that has none.
    pub(super) fn list(&self, entries: &str) {
        let text = self.config().replace("records = []", &format!("records = [{entries}]"));
        self.lab.folder.file("dynflare.toml", &text);
    }

    /// The daemon, a visitor who is logged in, and the first page.
    pub(super) async fn open_web_ui(&self) -> (TestProcess, Visitor, Response) {
        let (daemon, mut visitor) =
            start_web_ui(self.words("run"), &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)]).await;
        let page = log_in(&mut visitor).await;
        (daemon, visitor, page)
    }

    /// Adds hostnames. A terminal must ask exactly these `questions`. In a form, the user accepts
    /// every default, and says yes if there is none.
    pub(super) async fn add(&self, method: AddingMethod, labels: &str, questions: &[(&str, &str)]) {
        let names = labels.split(' ').map(full_name).join(",");
        let init = self.init_line(&names);

        match method {
            AddingMethod::Init => drop(self.talk(&init, questions, 0).await),
            AddingMethod::Add => drop(self.talk(&format!("add {names}"), questions, 0).await),
            AddingMethod::BrowserSetup => self.save_setup(&init, yes_without_default).await,
            AddingMethod::WebUi => self.add_in_web_ui(&names, yes_without_default).await,
            AddingMethod::InitWithoutTerminal => drop(self.run(&init).await.exits(0)),
            AddingMethod::InitWithPipedAnswers => {
                let (shown, code) = self.pipe_answers(&init, &["", ""]).await;
                assert_eq!(code, 0, "{shown}");
            }
            AddingMethod::AddWithYes => {
                drop(self.talk(&format!("add {names} --yes"), &[], 0).await);
            }
            AddingMethod::AddWithJson => {
                drop(self.talk(&format!("add {names} --json"), &[], 0).await);
            }
            AddingMethod::PostsToSetup => self.save_setup(&init, only_id).await,
            AddingMethod::PostsToWebUi => self.add_in_web_ui(&names, only_id).await,
        }
    }

    /// `init --browser`, whose arguments have neither hostnames nor a token.
    pub(super) async fn start_setup_without_answers(&self) -> BrowserSetup {
        let token = format!("--token-file {}", self.path("token"));
        let line = self.init_line("--browser").replace(&token, "");
        BrowserSetup::from_command(dynflare(self.words(&line))).await
    }

    /// Runs an [`init_line`](Self::init_line) with `--browser`.
    pub(super) async fn start_setup(&self, init: &str) -> BrowserSetup {
        BrowserSetup::from_command(dynflare(self.words(init)).arg("--browser")).await
    }

    async fn save_setup(&self, init: &str, answers: fn(&Response) -> String) {
        let mut setup = self.start_setup(init).await;
        let form = setup.open().await;
        setup.visitor.submit(&form, "/save", &answers(&form)).await.shows(&["Dynflare is set up"]);
    }

    pub(super) async fn add_in_web_ui(&self, names: &str, answers: fn(&Response) -> String) {
        let (mut daemon, mut visitor, first) = self.open_web_ui().await;
        let mut page =
            visitor.submit(&first, "/add", &format!("{}&names={names}", answers(&first))).await;
        while page.body.contains("action=\"confirm\"") {
            page = visitor.submit(&page, "/confirm", &answers(&page)).await;
        }
        page.shows(&["Added "]);
        daemon.kill();
    }

    /// The machine keeps its IP versions.
    pub(super) async fn change_addresses(&self) {
        let mut addresses = fs::read_to_string(self.path("addresses")).expect("the addresses");
        for (old, new) in [("4", "44"), ("6", "66")] {
            addresses = addresses.replace(home_zones::value(old), home_zones::value(new));
        }
        self.lab.folder.file("addresses", &addresses);
        self.run("update").await.exits(0);
    }

    /// Answers each of these questions at a terminal whenever it comes. Returns what the terminal
    /// has shown, and the exit code.
    pub(super) async fn answer_any(&self, line: &str, rules: &[(&str, &str)]) -> (String, i64) {
        let (shown, code) = self.transcript(line, rules).await;
        (shown.split_whitespace().join(" "), code)
    }

    /// The same with the line breaks.
    pub(super) async fn transcript(&self, line: &str, rules: &[(&str, &str)]) -> (String, i64) {
        let steps = [&[(ANY_ORDER, "")], rules].concat();
        let (shown, code, _) =
            talk_through(&[], "dumb", &self.words(line), &steps).await.expect("Python");
        (shown, code)
    }

    pub(super) fn records(&self) -> Vec<FakeRecord> {
        self.zones.keys().flat_map(|zone| self.lab.cloudflare.records(zone)).collect()
    }

    /// All records in the notation of [`home_zones`], sorted.
    pub(super) fn zone(&self) -> String {
        home_zones::describe(&self.records())
    }
}

/// What a browser sends if the user changes nothing: the hidden fields and the checked boxes.
pub(crate) fn default_answers(page: &Response) -> String {
    let attribute = |tag: &str, name: &str| {
        Some(tag.split_once(&format!(" {name}=\""))?.1.split('"').next()?.to_owned())
    };

    let tags = page.body.split("<input").skip(1).filter_map(|rest| rest.split('>').next());
    tags.filter(|tag| tag.contains("type=\"hidden\"") || tag.ends_with(" checked"))
        .filter_map(|tag| Some(format!("{}={}", attribute(tag, "name")?, attribute(tag, "value")?)))
        .join("&")
}

/// The same, but the user chooses "Update all" and the proxy if the form requires a choice.
pub(super) fn yes_without_default(page: &Response) -> String {
    let choice = if page.body.contains(">Update all</button>") { "&update=all" } else { "" };
    let proxies = proxy_choices(page).into_iter().map(|field| format!("&{field}=true")).join("");
    default_answers(page) + choice + &proxies
}

/// The fields of the questions about the proxy that have no default.
pub(super) fn proxy_choices(page: &Response) -> Vec<String> {
    let rests = page.body.split("name=\"use_proxy.").skip(1);
    let names = rests.filter_map(|rest| rest.split('"').next()).unique();
    names.map(|name| format!("use_proxy.{name}")).collect()
}

/// What a script sends, which only knows how to confirm a question.
fn only_id(page: &Response) -> String {
    default_answers(page).split('&').filter(|field| field.starts_with("id=")).collect()
}
