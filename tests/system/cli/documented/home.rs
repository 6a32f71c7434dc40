//! The home directory of a reader who follows a page: a configuration at the usual location, the
//! program in the path, and local servers instead of the real services.

use super::pages::Block;
use super::tables::How;
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::BINARY;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::folder::{Folder, write_program};
use dynflare_testkit::harness::{TestCommand, wait_for};
use dynflare_testkit::port;
use dynflare_testkit::signal::Signal;
use dynflare_testkit::tls::CertificateAuthority;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::Stdio;

/// The quick start page, which contains the default configuration.
const START: &str = include_str!("../../../../docs/guide/start.md");

/// The directories in which a page's commands expect the configuration.
const CONFIG_DIRS: [&str; 3] = [".config/dynflare", "etc/dynflare", "here"];

pub(crate) struct ReaderHome {
    lab: Lab,
    folder: Folder,
    port: u16,
}

impl ReaderHome {
    /// Uses the first configuration among these blocks, or that of the quick start.
    pub(crate) async fn new(blocks: &[Block]) -> Self {
        let lab = Lab::new().await;
        for zone in ["example.org", "example.com"] {
            lab.cloudflare.add_zone(FakeZone::new(zone));
        }
        let folder = Folder::new();
        for part in CONFIG_DIRS.into_iter().chain(["bin"]) {
            fs::create_dir_all(folder.path().join(part))
                .expect("the temporary directory can be written");
        }
        let home = Self { lab, folder, port: port::free().expect("a port") };
        let start = super::pages::blocks("docs/guide/start.md", START);
        // With other accounts or notifications, the commands would contact real services.
        let is_one = |block: &&Block| {
            block.language == "toml"
                && block.text.contains("[providers.cloudflare]")
                && block.text.matches("[providers.").count() == 1
                && !block.text.contains("[notify.")
                && block.text.contains("\nrecords = ")
        };
        let shown = blocks.iter().find(is_one).or_else(|| start.iter().find(is_one));
        // The sources of the lab have no IPv6.
        let shown = shown.expect("the start shows one").text.replace(":A+AAAA:", ":A:");
        let shown =
            shown.replace("\"home.example.org?ttl=60\"", "\"cloudflare:example.org:A:home\"");
        let config = home.adapted(&shown, "confirm = false\nrouter_events = \"off\"\n");
        for place in CONFIG_DIRS {
            home.file(&format!("{place}/dynflare.toml"), &config);
        }
        home.secrets(&shown);
        home.program();
        home
    }

    /// Creates the secrets that a configuration refers to, at their paths and next to each copy of
    /// the configuration.
    fn secrets(&self, config: &str) {
        for name in config.split("\"file:").skip(1).filter_map(|rest| rest.split('"').next()) {
            let text = match name {
                "/etc/dynflare/copy.key" => {
                    "hmac-sha256:copy:bm90IGEgc2VjcmV0LCBhbiBleGFtcGxlIG9mIG9uZQ=="
                }
                "/etc/dynflare/tsig" => {
                    "hmac-sha256:home:bm90IGEgc2VjcmV0LCBhbiBleGFtcGxlIG9mIG9uZQ=="
                }
                "/etc/dynflare/teams-url" => "https://teams.example.org/workflows/not-a-secret",
                _ => TOKEN,
            };
            let paths = match name.strip_prefix('/') {
                Some(path) => vec![path.to_owned()],
                None => CONFIG_DIRS.iter().map(|place| format!("{place}/{name}")).collect(),
            };
            for path in paths {
                self.file(&path, text);
            }
        }
    }

    fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.folder.path().join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("the folder can be created");
        fs::write(&path, text).expect("the file can be written");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600))
            .expect("the test owns the file");
        path
    }

    /// Creates `dynflare` in the path. For `init`, which starts without a configuration, it adds
    /// the addresses of the lab.
    fn program(&self) {
        let text = format!(
            "#!/bin/sh\ncase $1 in\ninit) set -- \"$@\" --base-url '{}/client/v4' --allow \
             203.0.113.0/24 --source 'url:{}/' --panel 1 --quorum 1 ;;\nesac\n\
             exec '{BINARY}' \"$@\"\n",
            self.lab.api(),
            self.lab.sources[0].base()
        );
        write_program(&self.folder.path().join("bin/dynflare"), text);
    }

    /// Adapts a configuration to the lab: its sources, its fake Cloudflare, and paths below this
    /// home directory.
    fn adapted(&self, shown: &str, more: &str) -> String {
        let ours = self.lab.config(more);
        let (head, tables) =
            ours.split_once("\n[providers.cloudflare]\n").expect("the configuration of the lab");
        let (cloudflare, sources) =
            tables.split_once("\n\n").expect("the configuration of the lab");
        let head = head.strip_prefix("version = 1\n").expect("the configuration of the lab");
        let is_set = |key: &&str| shown.contains(&format!("\n{key}"));
        let own_keys: Vec<&str> = ["pool = ", "confirm = "].into_iter().filter(is_set).collect();
        let head = head.lines().filter(|line| !own_keys.iter().any(|key| line.starts_with(key)));
        let head = head.collect::<Vec<_>>().join("\n") + "\n";
        let body = shown.strip_prefix("version = 1\n").unwrap_or(shown);
        let at_home = format!("{}/etc/dynflare", self.folder.path().display());
        let body = body
            .replace("[providers.cloudflare]\n", &format!("[providers.cloudflare]\n{cloudflare}\n"))
            .replace("/etc/dynflare", &at_home);
        format!("version = 1\n{head}{body}\n{sources}")
    }

    /// Checks a configuration with `dynflare check`. A partial one is added to the configuration of
    /// the page.
    pub(crate) async fn takes(&self, block: &Block) -> Result<(), String> {
        self.secrets(&block.text);
        for path in
            block.text.split("ca_file = \"/").skip(1).filter_map(|rest| rest.split('"').next())
        {
            fs::copy(CertificateAuthority::new().file(), self.folder.path().join(path))
                .expect("the file can be written");
        }
        let has = |key: &str| block.text.contains(key);
        let is_whole = ["records = ", "[[records]]", "[serve"].into_iter().any(has)
            || (has("[discovery]") && has("[providers."));
        let text = if is_whole {
            self.adapted(&block.text, "")
        } else {
            let start = fs::read_to_string(self.folder.path().join("here/dynflare.toml"))
                .expect("the file exists");
            let at_home = format!("{}/etc/dynflare", self.folder.path().display());
            let part = block.text.replace("/etc/dynflare", &at_home);
            // Top-level keys belong before the first table, and tables after the last one.
            match start.split_once("\n[") {
                Some((keys, tables)) if !part.starts_with('[') => {
                    format!("{keys}\n{part}\n[{tables}")
                }
                _ => format!("{start}\n{part}"),
            }
        };
        self.file("here/shown.toml", &text);
        let command = "dynflare check --config shown.toml";
        let (code, output_text) =
            self.run(command, &["CLOUDFLARE_API_TOKEN", "HEALTHCHECKS_URL"]).await;
        if code == 0 { Ok(()) } else { Err(format!("{}\n{output_text}", block.text)) }
    }

    /// Prepares a shell in this home directory that runs a documented command line.
    fn shell(&self, line: &str) -> TestCommand {
        let line = line
            .replace("cargo run --", "dynflare")
            .replace("/etc/dynflare", &format!("{}/etc/dynflare", self.folder.path().display()))
            .replace("/var/lib/dynflare", &format!("{}/state", self.folder.path().display()))
            .replace("127.0.0.1:9153", &format!("127.0.0.1:{}", self.port));

        // The program replaces the shell, so that a signal to the shell's process reaches the
        // program.
        let line = if line.starts_with("dynflare ") { format!("exec {line}") } else { line };
        // `dynflare init` runs in an empty directory, because it creates a new configuration.
        let place = if line.contains("dynflare init") { "empty" } else { "here" };
        let place = self.folder.path().join(place);
        fs::create_dir_all(&place).expect("the directory can be created");
        TestCommand::new("/bin/sh")
            .args(["-euc", &line])
            .current_dir(place)
            .env("PATH", format!("{}:/usr/bin:/bin", self.folder.path().join("bin").display()))
            .env("HOME", self.folder.path())
            .env("TOKEN", TOKEN)
            .env("TZ", "UTC")
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
            .stdin(Stdio::piped())
    }

    /// Runs a command to its end with a token on standard input. Returns the exit code and the
    /// output.
    async fn run(&self, line: &str, variables: &[&str]) -> (i32, String) {
        let mut shell = self.shell(line);
        for name in variables {
            let value = if name.ends_with("_URL") { "https://hc.example.org/a-b-c" } else { TOKEN };
            shell = shell.env(name, value);
        }

        let mut process = shell.spawn();
        process.type_in(&format!("{TOKEN}\n"));
        let output = process.finish().await;
        (output.code, output.text())
    }

    /// Runs a documented command and returns what went wrong.
    pub(crate) async fn does(&self, line: &str, how: How) -> Result<(), String> {
        match how {
            How::Exits(codes) => {
                let (code, output_text) = self.run(line, &[]).await;
                let right = codes.contains(&code);
                if !right || output_text.contains(TOKEN) {
                    return Err(format!("`{line}` ended with {code:?}:\n{output_text}"));
                }
            }
            How::BesideDaemon => {
                let of_page = line.starts_with("dynflare run");
                let mut daemon = self.shell(if of_page { line } else { "dynflare run" }).spawn();
                let health = async || self.run("dynflare status --check", &[]).await;
                wait_for(health, |(code, _)| *code == 0).await;
                if !of_page {
                    let (code, output_text) = self.run(line, &[]).await;
                    if code != 0 {
                        return Err(format!("`{line}` ended with {code:?}:\n{output_text}"));
                    }
                }
                daemon.signal(Signal::TERM);
                daemon.finish().await.exits(0);
            }
        }
        Ok(())
    }
}
