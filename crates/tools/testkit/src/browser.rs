//! Controls a real browser: Chromium with playwright-core, and axe-core for accessibility checks.
//!
//! The script `browser.js` executes one command at a time. It only connects to the address that a
//! test opens. `cargo xtask test` installs all dependencies.

use crate::downloads;
use crate::folder::Folder;
use crate::length::is_long_run;
use crate::requirements::installed;
use crate::skipped::note_skipped;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};

const CHROMIUM: &str = "/usr/bin/chromium-headless-shell";

const SCRIPT: &str = include_str!("browser.js");

/// A running browser. It ends when the value is dropped.
#[derive(Debug)]
pub struct Browser {
    _child: Child,
    commands: ChildStdin,
    results: Lines<BufReader<ChildStdout>>,
    /// For its profile and caches.
    _folder: Folder,
}

impl Browser {
    /// Starts a browser. Returns `None` if that is not possible, which is an error in CI. Needs a
    /// tokio runtime.
    pub fn start() -> Option<Self> {
        if !installed(&[CHROMIUM]) {
            return None;
        }
        match downloads::folder("browser") {
            Ok(folder) => Some(Self::with(&folder.join("node_modules"))),
            Err(reason) => {
                note_skipped(&format!("cannot control a browser: {reason}"));
                None
            }
        }
    }

    fn with(modules: &Path) -> Self {
        let folder = Folder::new();
        let mut child = Command::new(downloads::node())
            .args(["-e", SCRIPT, "--", CHROMIUM])
            .env("NODE_PATH", modules)
            .envs([("HOME", folder.path()), ("TMPDIR", folder.path())])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("node starts");
        let commands = child.stdin.take().expect("a pipe");
        let results = BufReader::new(child.stdout.take().expect("a pipe")).lines();
        Self { _child: child, commands, results, _folder: folder }
    }

    /// Executes a command. The error is the browser's message.
    pub async fn try_do(&mut self, command: &str, mut parameters: Value) -> Result<Value, String> {
        parameters["command"] = command.into();
        let line = format!("{parameters}\n");
        self.commands.write_all(line.as_bytes()).await.map_err(|error| error.to_string())?;
        let line = self.results.next_line().await.map_err(|error| error.to_string())?;
        let line = line.ok_or("the browser has gone")?;
        let mut result: Value = serde_json::from_str(&line).map_err(|error| error.to_string())?;
        match result["error"].take() {
            Value::String(error) => Err(error),
            _ => Ok(result["ok"].take()),
        }
    }

    async fn done(&mut self, command: &str, parameters: Value) -> Value {
        let shown = parameters.to_string();
        self.try_do(command, parameters)
            .await
            .unwrap_or_else(|error| panic!("{command} {shown}: {error}"))
    }

    /// Opens a URL in a new window and returns status and headers. `how` may contain `script`,
    /// `scheme`, `width` and `touch`.
    pub async fn open(&mut self, url: &str, mut options: Value) -> Value {
        options["url"] = url.into();
        self.done("open", options).await
    }

    /// The value of a JavaScript expression in the page.
    pub async fn evaluate(&mut self, code: &str) -> Value {
        self.done("evaluate", json!({ "code": code })).await
    }

    /// The visible text of each element that matches the selector.
    pub async fn text(&mut self, selector: &str) -> Vec<String> {
        let texts = self.done("text", json!({ "selector": selector })).await;
        texts
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .map(str::to_owned)
            .collect()
    }

    /// Waits until a JavaScript expression in the page is true.
    pub async fn wait_until(&mut self, code: &str) {
        self.done("until", json!({ "code": code })).await;
    }

    /// Presses a key.
    pub async fn press(&mut self, key: &str) {
        self.done("press", json!({ "key": key })).await;
    }

    /// Moves the mouse over the element that matches the selector.
    pub async fn hover(&mut self, selector: &str) {
        self.done("hover", json!({ "selector": selector })).await;
    }

    /// Touches the element that matches the selector. The window must be opened with `touch`.
    pub async fn tap(&mut self, selector: &str) {
        self.done("tap", json!({ "selector": selector })).await;
    }

    /// Runs JavaScript at the start of each further page in this window.
    pub async fn preload(&mut self, code: &str) {
        self.done("preload", json!({ "code": code })).await;
    }

    /// Presses Enter on a link or in a form, and waits until the next page is loaded.
    pub async fn follow(&mut self) {
        self.done("follow", json!({})).await;
    }

    /// Delays the response to each further form in this window, but not its effect.
    pub async fn delay_forms(&mut self, delay: Duration) {
        self.done("delayForms", json!({ "milliseconds": delay.as_millis() })).await;
    }

    /// Loads the page again.
    pub async fn reload(&mut self) {
        self.done("reload", json!({})).await;
    }

    /// Goes back to the previous page.
    pub async fn back(&mut self) {
        self.done("back", json!({})).await;
    }

    /// In a long run, saves a screenshot of the whole page in `target/screenshots`.
    pub async fn picture(&mut self, name: &str) {
        if !is_long_run() {
            return;
        }

        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../target/screenshots");
        std::fs::create_dir_all(&folder).expect("a folder in the target folder");
        let file = folder.join(format!("{name}.png"));
        self.done("picture", json!({ "file": file })).await;
    }

    /// The result of axe: violated rules, and rules that it could not check.
    pub async fn axe(&mut self) -> Value {
        self.done("axe", json!({})).await
    }

    /// Errors and warnings in the console, uncaught errors, dialogs, and requests to other hosts.
    pub async fn reported_problems(&mut self) -> Value {
        self.done("complaints", json!({})).await
    }
}
