//! Starts `dynflare init --browser`, and opens its link.

use crate::support::init::of_world;
use crate::support::lab::Lab;
use crate::support::program::dynflare;
use crate::support::visitor::{Response, Visitor};
use dynflare_testkit::harness::{TestCommand, TestProcess};

/// A running setup.
pub(crate) struct BrowserSetup {
    pub(crate) process: TestProcess,
    pub(crate) visitor: Visitor,
    /// The path of the link.
    pub(crate) link: String,
}

impl BrowserSetup {
    pub(crate) async fn start(lab: &Lab, more: &[&str]) -> Self {
        let command = dynflare(of_world(lab)).arg("--browser").args(more);
        Self::from_command(command.env("HOME", lab.folder.path())).await
    }

    /// Starts the program, and waits for the link.
    pub(crate) async fn from_command(command: TestCommand) -> Self {
        let process = command.spawn();
        let line = process.warns("http://").await;
        let (address, link) =
            line.trim().trim_start_matches("http://").split_once('/').expect("a path");
        let visitor = Visitor { address: address.to_owned(), ..Visitor::default() };
        Self { process, visitor, link: format!("/{link}") }
    }

    /// Opens the link, and returns the first page.
    pub(crate) async fn open(&mut self) -> Response {
        self.visitor.get(&self.link).await
    }
}
