//! The ways in which a user asks for hostnames.
//!
//! A person accepts every default, and takes the safe answer if there is none. The exception is the
//! question whether to replace an address: they say yes, like `--yes`, because that is their wish.

use super::installation::{API, CONFIG, Installation, WEBHOOK};
use super::random_home::{BOTH_TYPES, ProxyOption, RandomHome, Wish};
use crate::support::browser_setup::BrowserSetup;
use crate::support::fake_docker::FakeDocker;
use crate::support::lab::TOKEN;
use crate::support::visitor::{Response, Visitor};
use crate::support::web_ui::{PASSWORD, log_in};
use crate::tasks::existing_zones::owner::default_answers;
use dynflare_testkit::home_zones::ZONES;
use itertools::Itertools as _;
use std::fs;

/// The end of each question, and its answer. The first match counts.
const ANSWERS: [(&str, &str); 8] = [
    ("Continue? [y/N]: ", "y"),
    ("address public? [y/n]: ", "n"),
    ("[y/n, or numbers]: ", "n"),
    (", or numbers]: ", ""),
    ("[y/N]: ", ""),
    ("[Y/n]: ", ""),
    ("Enter to skip): ", ""),
    // After a refusal, the setup asks for other hostnames. The person gives up with Ctrl+C.
    ("]: ", "\u{3}"),
];

/// The person gives up on a page with this button, as they do at a terminal.
const VPN_BUTTON: &str = ">Publish it</button>";

/// More pages than a setup has questions.
const MOST_PAGES: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SetupPath {
    /// `RECORDS`.
    Variable,
    Arguments,
    /// A file, and single runs.
    Cron,
    /// A file, and the daemon.
    Daemon,
    AddInScript,
    AddWithYes,
    AddAtTerminal,
    InitInScript,
    InitAtTerminal,
    InitInBrowser,
    WebUi,
    /// Single runs that discover sites.
    Nginx,
    /// A daemon that discovers containers.
    DockerLabel,
    /// favonia's client with `PROXIED=true`.
    Import,
}

impl SetupPath {
    pub(super) const ALL: [Self; 14] = [
        Self::Variable,
        Self::Arguments,
        Self::Cron,
        Self::Daemon,
        Self::AddInScript,
        Self::AddWithYes,
        Self::AddAtTerminal,
        Self::InitInScript,
        Self::InitAtTerminal,
        Self::InitInBrowser,
        Self::WebUi,
        Self::Nginx,
        Self::DockerLabel,
        Self::Import,
    ];

    pub(super) fn has_person(self) -> bool {
        matches!(
            self,
            Self::AddAtTerminal | Self::InitAtTerminal | Self::InitInBrowser | Self::WebUi
        )
    }

    /// Whether `add` or `init` sees the hostnames before they are saved.
    pub(super) fn is_task(self) -> bool {
        self.has_person()
            || matches!(self, Self::AddInScript | Self::AddWithYes | Self::InitInScript)
    }

    pub(super) fn is_discovery(self) -> bool {
        matches!(self, Self::Nginx | Self::DockerLabel)
    }

    /// The home's wishes, as far as this path can express them.
    pub(super) fn wishes(self, home: &RandomHome) -> Vec<Wish> {
        let express = |&wish: &Wish| match self {
            Self::Nginx => Wish { label: wish.label, ..Wish::default() },
            Self::DockerLabel => Wish { types: None, ..wish },
            Self::Import => {
                // `DOMAINS` stands for both IP versions, so it is like a hostname without a type.
                let types = wish.types.filter(|types| *types != BOTH_TYPES);
                Wish { types, proxy: ProxyOption::IfNew, ..wish }
            }
            _ => wish,
        };
        home.wishes.iter().map(express).collect()
    }
}

impl Installation<'_> {
    /// Asks for the home's hostnames. The error is what the user sees if the setup refuses that.
    pub(super) async fn set_up(
        &mut self,
        home: &RandomHome,
        path: SetupPath,
    ) -> Result<(), String> {
        let wishes = path.wishes(home);
        let entries = wishes.iter().map(Wish::entry).collect_vec();
        let words = entries.iter().map(String::as_str).collect_vec();
        if home.allows_vpn {
            self.set_variable("DYNFLARE_ALLOW_VPN", "true");
        }

        let base_url = format!("http://{API}/client/v4");
        let add = [&["add"], &words[..]].concat();
        let mut init = [&["init"], &words[..], &["--force", "--generate", "none"]].concat();
        init.extend(["--provider", "cloudflare", "--base-url", &base_url]);
        init.extend(["--credential", "token=env:CLOUDFLARE_API_TOKEN"]);

        self.write_config(&[]);
        match path {
            SetupPath::Variable => self.set_variable("RECORDS", &entries.join(",")),
            SetupPath::Arguments => self.job.arguments.clone_from(&entries),
            SetupPath::Cron | SetupPath::Daemon => self.write_config(&entries),
            SetupPath::AddInScript => self.run_script(&add).await?,
            SetupPath::AddWithYes => self.run_script(&[&add[..], &["--yes"]].concat()).await?,
            SetupPath::AddAtTerminal => self.talk(&add).await?,
            SetupPath::InitInScript => self.run_script(&init).await?,
            SetupPath::InitAtTerminal => self.talk(&init).await?,
            SetupPath::InitInBrowser => self.init_in_browser(&init).await?,
            SetupPath::WebUi => self.add_in_web_ui(&entries).await?,
            SetupPath::Nginx => self.enable_sites(&wishes),
            SetupPath::DockerLabel => self.start_containers(&wishes).await,
            SetupPath::Import => self.import(&wishes, &base_url).await,
        }

        self.append(&format!("\n[notify.webhook]\nwebhook_url = 'http://{WEBHOOK}/'"));
        self.job.is_daemon = matches!(path, SetupPath::Daemon | SetupPath::DockerLabel);
        Ok(())
    }

    fn write_config(&self, entries: &[String]) {
        let text = format!(
            "version = 1\nrecords = {entries:?}\n\n\
             [providers.cloudflare]\nbase_url = 'http://{API}/client/v4'\n\
             token = 'env:CLOUDFLARE_API_TOKEN'\n"
        );
        self.folder.file(CONFIG, &text);
    }

    async fn run_script(&mut self, words: &[&str]) -> Result<(), String> {
        let output = self.run_program(words).await;
        if output.code == 0 { Ok(()) } else { Err(output.text()) }
    }

    async fn talk(&mut self, words: &[&str]) -> Result<(), String> {
        let conversation = self.converse(words, &ANSWERS).await;
        if conversation.code == 0 { Ok(()) } else { Err(conversation.shown) }
    }

    async fn init_in_browser(&mut self, words: &[&str]) -> Result<(), String> {
        let mut setup = BrowserSetup::from_command(self.command(words).arg("--browser")).await;
        let form = setup.open().await;
        self.answer_forms(&mut setup.visitor, form, "save", "Dynflare is set up").await
    }

    async fn add_in_web_ui(&mut self, entries: &[String]) -> Result<(), String> {
        let mut visitor = self.start_daemon(&[("DYNFLARE_PAGE_PASSWORD", PASSWORD.into())]).await;
        let first = log_in(&mut visitor).await;
        let names: String = form_urlencoded::byte_serialize(entries.join(" ").as_bytes()).collect();
        let answers = format!("{}&names={names}", default_answers(&first));

        let page = visitor.submit(&first, "/add", &answers).await;
        let result = self.answer_forms(&mut visitor, page, "confirm", "Added ").await;
        self.stop_daemon().await;
        result
    }

    /// Submits each form that has this action, and expects a text on the last page.
    async fn answer_forms(
        &mut self,
        visitor: &mut Visitor,
        mut page: Response,
        action: &str,
        success: &str,
    ) -> Result<(), String> {
        for _ in 0..MOST_PAGES {
            self.note(visible_text(&page));
            let asks_about_vpn = page.body.contains(VPN_BUTTON);
            if asks_about_vpn || !page.body.contains(&format!("action=\"{action}\"")) {
                break;
            }
            page = visitor.submit(&page, &format!("/{action}"), &safe_answers(&page)).await;
        }
        if page.body.contains(success) { Ok(()) } else { Err(visible_text(&page)) }
    }

    fn enable_sites(&mut self, wishes: &[Wish]) {
        let sites = wishes.iter().map(|wish| format!("server {{ server_name {}; }}", wish.name()));
        fs::create_dir(self.path("nginx")).expect("a new folder");
        self.folder.file("nginx/sites.conf", &sites.collect_vec().join("\n"));
        self.discover(&format!("nginx = {:?}", self.path("nginx").display().to_string()));
    }

    async fn start_containers(&mut self, wishes: &[Wish]) {
        let docker = FakeDocker::start().await;
        for (number, wish) in wishes.iter().enumerate() {
            let name = wish.name();
            let mut labels = vec![("dynflare.name", name.as_str())];
            match wish.proxy {
                ProxyOption::On => labels.push(("dynflare.proxied", "true")),
                ProxyOption::Off => labels.push(("dynflare.proxied", "false")),
                ProxyOption::Unset | ProxyOption::IfNew => {}
            }
            docker.run(&format!("app{number}"), &labels);
        }

        self.discover(&docker.setting());
        self.docker = Some(docker);
    }

    fn discover(&self, platform: &str) {
        self.append(&format!("\n[discovery]\ndomains = ['{}']\n{platform}", ZONES[0]));
    }

    async fn import(&mut self, wishes: &[Wish], base_url: &str) {
        let mut lines = vec![format!("CLOUDFLARE_API_TOKEN={TOKEN}"), "PROXIED=true".to_owned()];
        // The home's IP lookup service is not Cloudflare's.
        lines.push("DYNFLARE_PRIVACY=open".to_owned());
        let lists = wishes.iter().into_group_map_by(|wish| match wish.types {
            Some(["A"]) => "IP4_DOMAINS",
            Some(_) => "IP6_DOMAINS",
            None => "DOMAINS",
        });
        for (variable, wishes) in lists.into_iter().sorted_by_key(|(variable, _)| *variable) {
            lines.push(format!("{variable}={}", wishes.into_iter().map(Wish::name).join(",")));
        }
        self.folder.file("favonia.env", &lines.join("\n"));

        fs::remove_file(self.path(CONFIG)).expect("the file exists");
        self.run_program(&["import", "favonia.env", "--output", CONFIG]).await.exits(0);
        // The account is the last table of the file.
        self.append(&format!("base_url = '{base_url}'"));
    }
}

/// The defaults of a form. Without one, the person takes the proxy, and no further hostnames.
fn safe_answers(page: &Response) -> String {
    let mut answers = default_answers(page);
    if page.body.contains(">None of them</button>") {
        answers += "&update=none";
    }
    for rest in page.body.split("name=\"use_proxy.").skip(1) {
        answers =
            format!("{answers}&use_proxy.{}=true", rest.split('"').next().unwrap_or_default());
    }
    answers
}

pub(super) fn visible_text(page: &Response) -> String {
    let body = page.body.rsplit("</head>").next().unwrap_or_default();
    body.split('<').filter_map(|tag| Some(tag.split_once('>')?.1)).join(" ")
}
