//! Runs the program's commands with an account at a fake provider.

use crate::fake::Fake;
use crate::program::dynflare;
use crate::running_fake::RunningFake;
use crate::state::pass_time;
use dynflare_config::{ConfigArguments, Environment};
use dynflare_edit::draft::ConfigDraft;
use dynflare_testkit::folder::Folder;

/// The IP address that the commands detect.
pub(crate) const ADDRESS: &str = "203.0.113.7";

/// A user whose credentials are in environment variables.
pub(crate) struct User {
    pub(crate) world: RunningFake,
    fake: &'static dyn Fake,
    folder: Folder,
}

/// The result of a command.
#[derive(Debug)]
pub(crate) struct CommandOutcome {
    pub(crate) is_success: bool,
    /// Both of its outputs, as one line.
    pub(crate) text: String,
}

impl CommandOutcome {
    #[track_caller]
    pub(crate) fn assert_shows(&self, expected: &str) {
        assert!(self.text.contains(expected), "`{expected}` is not in: {}", self.text);
    }

    #[track_caller]
    pub(crate) fn assert_lacks(&self, unexpected: &str) {
        assert!(!self.text.contains(unexpected), "`{unexpected}` is in: {}", self.text);
    }

    #[track_caller]
    pub(crate) fn assert_success(&self) {
        assert!(self.is_success, "{}", self.text);
    }
}

impl User {
    pub(crate) async fn new(fake: &'static dyn Fake) -> Self {
        Self::at(fake, RunningFake::new(fake).await)
    }

    /// A user of a fake that is already running.
    pub(crate) fn at(fake: &'static dyn Fake, world: RunningFake) -> Self {
        Self { world, fake, folder: Folder::new() }
    }

    /// Writes a configuration with these records and further settings.
    pub(crate) fn configure(&self, records: &[impl AsRef<str>], settings: &str) {
        let records: Vec<&str> = records.iter().map(AsRef::as_ref).collect();
        let account =
            format!("[providers.{}]\nbase_url = \"{}\"", self.fake.id(), self.world.base());
        let text = format!("version = 1\nrecords = {records:?}\n{settings}\n{account}\n");
        self.folder.file("dynflare.toml", &text);
    }

    pub(crate) async fn init(&self, words: &str) -> CommandOutcome {
        let account = format!("--provider {} --base-url {}", self.fake.id(), self.world.base());
        self.run(&format!("init {account} --type A --yes {words}")).await
    }

    /// The configuration as a task opens it. Unlike a command, a task in this process needs no
    /// terminal to act for a person.
    pub(crate) fn draft(&self) -> ConfigDraft {
        let variables = self.variables().into_iter().map(|(key, value)| (key.into(), value.into()));
        let draft =
            ConfigDraft::open(&Environment::from_os(variables), &ConfigArguments::default());
        draft.expect("the configuration is valid")
    }

    /// Makes the saved state older.
    pub(crate) fn pass_time(&self, seconds: u64) {
        pass_time(&self.folder.path().join("state"), seconds);
    }

    fn variables(&self) -> Vec<(String, String)> {
        let path = |name| self.folder.path().join(name).display().to_string();
        let source = self.folder.file("address", ADDRESS);
        let mut variables = vec![
            ("DYNFLARE_CONFIG".to_owned(), path("dynflare.toml")),
            ("STATE_DIRECTORY".to_owned(), path("state")),
            ("DYNFLARE_POOL".to_owned(), format!("file:{}", source.display())),
            ("DYNFLARE_QUORUM".to_owned(), "1".to_owned()),
            ("DYNFLARE_ALLOW".to_owned(), "203.0.113.0/24".to_owned()),
        ];
        for (key, value) in self.fake.fields() {
            let name = format!("{}_{key}", self.fake.id()).to_uppercase().replace('-', "_");
            variables.push((name, (*value).to_owned()));
        }
        variables
    }

    /// Runs the program with these words, which are separated by spaces.
    pub(crate) async fn run(&self, words: &str) -> CommandOutcome {
        let mut command = dynflare(words.split(' ')).current_dir(self.folder.path());
        for (name, value) in self.variables() {
            command = command.env(name, value);
        }

        let output = command.run().await;
        let text = output.text();
        let words: Vec<&str> = text.split_whitespace().collect();
        CommandOutcome { is_success: output.code == 0, text: words.join(" ") }
    }
}
