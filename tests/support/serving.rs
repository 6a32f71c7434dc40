//! Starts `dynflare serve` with a configuration, and sends it HTTP requests.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestProcess};
use dynflare_testkit::signal::Signal;
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;

/// Replaces the configuration atomically, so that a running server never reads a partly written
/// file.
pub(crate) fn write_config(folder: &Folder, text: &str) -> PathBuf {
    let (path, new) = (folder.path().join("serve.toml"), folder.path().join("serve.new"));
    let mut options = fs::OpenOptions::new();
    options.write(true).create(true).truncate(true);
    // The file may contain a secret. Other users must not be able to read it, because that would
    // cause a warning.
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let written = options.open(&new).and_then(|mut file| file.write_all(text.as_bytes()));
    written.and_then(|()| fs::rename(&new, &path)).expect("a file");
    path
}

/// The program with its state directory in this folder.
pub(crate) fn dynflare_in(folder: &Folder, arguments: &[&str]) -> TestCommand {
    dynflare(arguments).env("STATE_DIRECTORY", folder.path().join("state"))
}

/// A running server and its output.
pub(crate) struct Serving {
    pub(crate) process: TestProcess,
    /// The addresses that the server listens on, by service.
    pub(crate) places: Vec<(String, String)>,
}

impl Serving {
    /// Starts a server and waits until it has reported an address for each of these services.
    pub(crate) fn start(folder: &Folder, config: &str, kinds: &[&str]) -> Self {
        let file = write_config(folder, config);
        let file = file.to_str().expect("UTF-8");
        let process = dynflare_in(folder, &["serve", "--config", file]).spawn_with_one_output();
        let mut places = Vec::new();
        for _ in kinds {
            let line = process.logs_blocking("");
            let (kind, at) = line.trim().split_once(" at ").unwrap_or_else(|| panic!("{line:?}"));
            places.push((kind.to_owned(), at.to_owned()));
        }
        Self { process, places }
    }

    pub(crate) fn at(&self, kind: &str) -> String {
        let found = self.places.iter().find(|(there, _)| there == kind);
        let at = &found.unwrap_or_else(|| panic!("{kind} in {:?}", self.places)).1;
        at.split(" and ").next().expect("an address").trim_start_matches("http://").to_owned()
    }

    /// Returns the next line that contains these words.
    pub(crate) fn says(&mut self, words: &str) -> String {
        self.process.logs_blocking(words)
    }

    pub(crate) fn signal(&self, signal: Signal) {
        self.process.signal(signal);
    }
}

/// Sends a request over a persistent connection.
pub(crate) fn ask(connection: &mut TcpStream, path: &str, more: &str) -> String {
    write!(connection, "GET {path} HTTP/1.1\r\nHost: localhost\r\n{more}\r\n")
        .expect("the connection is open");
    let mut head = String::new();
    let mut octet = [0];
    while !head.ends_with("\r\n\r\n") {
        // Unlike `read`, this continues after a suspension of the machine.
        let read = connection.read_exact(&mut octet);
        read.unwrap_or_else(|error| panic!("no answer after {head:?}: {error}"));
        head.push(char::from(octet[0]));
    }
    let length = head
        .lines()
        .find_map(|line| {
            line.to_ascii_lowercase().strip_prefix("content-length: ").map(str::to_owned)
        })
        .expect("a length");
    let mut body = vec![0; length.parse().expect("a number")];
    connection.read_exact(&mut body).expect("the whole body");
    format!("{}\n{}", head.lines().next().expect("a status line"), String::from_utf8_lossy(&body))
}

pub(crate) fn get(at: &str, path: &str, more: &str) -> String {
    let mut connection = TcpStream::connect(at).expect("the server listens");
    ask(&mut connection, path, &format!("Connection: close\r\n{more}"))
}
