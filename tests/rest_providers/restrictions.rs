//! Runs the program against DNS servers that accept records which break them or have no effect.

mod adguard_home;
mod opnsense;
mod technitium;

use crate::fake::Fake;
use crate::program::dynflare;
use crate::running_fake::RunningFake;
use crate::store::FakeRecord;
use dynflare_testkit::folder::Folder;

const HOST: &str = "nas.example.org";
const WILDCARD: &str = "*.example.org";
const OLD: &str = "192.168.1.1";
const NEW: &str = "192.168.1.2";

/// A machine with an account at a DNS server in its network.
struct Lan {
    fake: &'static dyn Fake,
    world: RunningFake,
    folder: Folder,
}

/// An existing A record with the old address.
fn existing(name: &str) -> FakeRecord {
    FakeRecord { name: name.to_owned(), ..FakeRecord::address(OLD) }
}

impl Lan {
    /// The server has only these records.
    async fn new(fake: &'static dyn Fake, records: &[FakeRecord]) -> Self {
        let world = RunningFake::filled(fake, |store| {
            store.records.clear();
            for record in records {
                store.insert(record.clone());
            }
        });
        Self { fake, world: world.await, folder: Folder::new() }
    }

    /// The entry that gives a name the new address.
    fn entry(&self, name: &str) -> String {
        format!("{}:example.org:A:{name}?source={NEW}", self.fake.id())
    }

    fn configure(&self, names: &[&str]) {
        let entries: Vec<String> = names.iter().map(|name| self.entry(name)).collect();
        self.write_config(&format!("records = {entries:?}"));
    }

    fn write_config(&self, settings: &str) {
        let mut text = format!(
            "version = 1\nconfirm = false\n{settings}\n[providers.{}]\nbase_url = '{}'\n",
            self.fake.id(),
            self.world.base()
        );
        for (key, value) in self.fake.fields() {
            text.extend([key, " = '", value, "'\n"]);
        }
        self.folder.file("dynflare.toml", &text);
    }

    /// Whether the command succeeds, and its output.
    async fn run(&self, arguments: &str) -> (bool, String) {
        let output = dynflare(arguments.split(' '))
            .arg("--config")
            .arg(self.folder.path().join("dynflare.toml"))
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
            .run()
            .await;
        (output.code == 0, output.text())
    }

    async fn assert_succeeds(&self, arguments: &str) {
        let (is_success, text) = self.run(arguments).await;
        assert!(is_success, "{arguments}: {text}");
    }

    async fn assert_fails(&self, arguments: &str, cause: &str) {
        let (is_success, text) = self.run(arguments).await;
        assert!(!is_success && text.contains(cause), "{arguments}: {text}");
        assert!(!text.contains("cannot read"), "the listing has worked: {arguments}: {text}");
    }

    /// The names of the server's records, oldest first.
    fn names(&self) -> Vec<String> {
        let state = self.world.state.lock().expect("the fake has accepted all requests");
        state.store.records.iter().map(|record| record.name.clone()).collect()
    }
}
