//! A user at a terminal of 80 columns, whose shell fails on unmatched wildcards.

use crate::cli::terminal::{line_at_terminal, plain};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::search_path;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::requirements::installed;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

pub(super) const ADDRESS: &str = "203.0.113.7";
pub(super) const HOME: &str = "cloudflare:example.org:A:home";

/// The exit codes with which Dynflare ends by itself.
const EXIT_CODES: [i32; 7] = [0, 1, 2, 3, 4, 5, 75];

const DEFAULT_FILE: &str = ".config/dynflare/dynflare.toml";

/// Where the user keeps the configuration and the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Files {
    Default,
    /// In a folder with an awkward name. The default file exists, too.
    Chosen,
}

pub(super) struct User {
    pub(super) lab: Lab,
    files: Files,
}

impl User {
    /// A user whose records have been updated once.
    pub(super) async fn new(files: Files, records: &[&str]) -> Option<Self> {
        if !installed(&["/usr/bin/python3", "/usr/bin/zsh"]) {
            return None;
        }

        let user = Self { lab: Lab::new().await, files };
        user.lab.cloudflare.add_zone(FakeZone::new("example.org"));
        write_private(&user.path(DEFAULT_FILE), &user.config_with(&[HOME]));
        user.set_records(records);
        assert_eq!(user.run("update").await.1, 0);
        Some(user)
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.lab.folder.path().join(name)
    }

    pub(super) fn file(&self) -> PathBuf {
        self.path(if self.files == Files::Default { DEFAULT_FILE } else { "ada's dns/ddns.toml" })
    }

    pub(super) fn config(&self) -> String {
        fs::read_to_string(self.file()).expect("the file exists")
    }

    fn config_with(&self, records: &[&str]) -> String {
        let table = "[providers.cloudflare]\n";
        let text = self.lab.config(&format!("records = {records:?}"));
        text.replace(table, &format!("{table}token = \"{TOKEN}\"\n"))
    }

    pub(super) fn set_records(&self, records: &[&str]) {
        write_private(&self.file(), &self.config_with(records));
    }

    #[track_caller]
    pub(super) fn edit(&self, from: &str, to: &str) {
        assert!(self.config().contains(from), "{from}");
        write_private(&self.file(), &self.config().replacen(from, to, 1));
    }

    /// Adds a line below `version`.
    pub(super) fn add_setting(&self, line: &str) {
        self.edit("version = 1", &format!("version = 1\n{line}"));
    }

    pub(super) fn create(&self, record: FakeRecord) {
        self.lab.cloudflare.add_record("example.org", record);
    }

    /// The records of a name in the zone.
    pub(super) fn records(&self, label: &str) -> Vec<FakeRecord> {
        let mut records = self.lab.cloudflare.records("example.org");
        records.retain(|record| record.name == format!("{label}.example.org"));
        records
    }

    /// Runs the program with the user's files. Returns the screen and the exit code.
    pub(super) async fn run(&self, arguments: &str) -> (String, i32) {
        let options = match self.files {
            Files::Default => "",
            Files::Chosen => r#"--config "ada's dns/ddns.toml" --state-dir "ada's dns/state""#,
        };
        self.type_in(&format!("cd && dynflare {arguments} {options}")).await
    }

    /// The same screen in one line.
    pub(super) async fn read(&self, arguments: &str) -> String {
        unwrapped(&self.run(arguments).await.0)
    }

    /// Runs a line in the shell. A question would fail instead of waiting.
    pub(super) async fn type_in(&self, line: &str) -> (String, i32) {
        let path = search_path();
        let home = self.lab.folder.path().display().to_string();
        let variables = [("HOME", home.as_str()), ("PATH", &path)];

        let shell: &[&str] = match self.files {
            Files::Default => &["/bin/bash", "-O", "failglob"],
            Files::Chosen => &["/usr/bin/zsh", "-f"],
        };
        let script = format!("exec < /dev/null; cd /; {line}");
        let words = [shell, &["-c", &script]].concat();
        let (screen, code) = line_at_terminal(80, &words, &variables).await.expect("a terminal");

        // After a crash or a typing error, every check that a text is absent would pass.
        assert!(EXIT_CODES.contains(&code), "`{line}` has ended with {code}:\n{screen}");
        (plain(&screen), code)
    }

    /// Runs the program, and pastes the first command on the screen that contains `wanted`. Returns
    /// what that shows, in one line.
    pub(super) async fn follow(&self, arguments: &str, wanted: &str) -> String {
        let (screen, _) = self.run(arguments).await;
        let command = copy_command(&screen, wanted);
        let (shown, _) = self.type_in(command).await;

        if self.files == Files::Default {
            assert!(!command.contains('/'), "the default set-up needs no path: {command}");
        } else {
            let default = fs::read_to_string(self.path(DEFAULT_FILE)).expect("the file exists");
            assert_eq!(default, self.config_with(&[HOME]), "{command}");
            assert!(!self.path(".local").exists(), "{command} has used the default state");
        }
        unwrapped(&shown)
    }
}

/// The first command that contains `wanted`. It must be in one line.
#[track_caller]
pub(super) fn copy_command<'s>(screen: &'s str, wanted: &str) -> &'s str {
    let mut spans = screen.split('`').skip(1).step_by(2);
    let found = spans.find(|span| span.contains("dynflare") && unwrapped(span).contains(wanted));
    let command = found.unwrap_or_else(|| panic!("no command has {wanted:?}:\n{screen}"));
    assert!(!command.contains('\n'), "the command is split:\n{screen}");
    command
}

pub(super) fn unwrapped(screen: &str) -> String {
    screen.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub(super) fn assert_has(text: &str, wanted: &str) {
    assert!(text.contains(wanted), "{wanted:?} is missing in:\n{text}");
}

#[track_caller]
pub(super) fn assert_lacks(text: &str, unwanted: &str) {
    assert!(!text.contains(unwanted), "{unwanted:?} is in:\n{text}");
}

pub(super) fn write_private(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
    fs::write(path, text).expect("a file");
    fs::set_permissions(path, fs::Permissions::from_mode(0o600)).expect("an own file");
}
