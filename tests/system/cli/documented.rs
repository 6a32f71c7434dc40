//! Runs every command line in the documentation, or checks that a table names the reason for not
//! running it and the test that runs it instead. Checks that every code block is valid in its
//! language.
//!
//! New pages, blocks and commands are included automatically.

mod home;
mod pages;
mod tables;

use dynflare::cli::args;
use dynflare_testkit::requirements::installed;
use home::ReaderHome;
use pages::{Block, commands, pages, spans};
use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use tables::{ELSEWHERE, EXITS, FILLED, FOREIGN, How, OF_DAEMON};

/// The root of the repository.
fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Replaces the placeholders of a command with values.
fn filled(line: &str) -> String {
    FILLED.iter().fold(line.to_owned(), |line, (blank, value)| line.replace(blank, value))
}

/// The arguments of the program, if the line calls it.
fn words(line: &str) -> Option<Vec<&str>> {
    let line = line.strip_prefix("cargo run -- ").map_or(line, |words| words);
    let is_called =
        line.starts_with("demo ") || line.split_whitespace().any(|word| word == "dynflare");
    let before: Vec<&str> =
        line.split_whitespace().take_while(|word| *word != "dynflare").collect();
    if !is_called || (!line.starts_with("demo ") && !before.iter().all(|word| word.contains('='))) {
        return None;
    }
    let skipped = if line.starts_with("demo ") { 0 } else { before.len() + 1 };
    let words = line.split_whitespace().skip(skipped).take_while(|word| !word.starts_with('#'));
    Some(words.collect())
}

/// Checks that the program accepts the command line, and uses each of its words.
#[track_caller]
fn is_taken(page: &str, line: &str, words: &[&str]) {
    let words = std::iter::once("dynflare").chain(words.iter().copied()).map(OsString::from);
    match args::parse_for(words, true) {
        Ok(parsed) => {
            let notes = parsed.invocation.ignored_words;
            assert!(notes.is_empty(), "{page}: `{line}`: {notes:?}");
        }
        // `--help` also ends the program early.
        Err(stop) => assert!(!stop.is_mistake(), "{page}: `{line}`: {}", stop.sentence()),
    }
}

/// Whether a line begins with a text. A text that ends with `$` must match the whole line.
fn begins(line: &str, text: &str) -> bool {
    text.strip_suffix('$').map_or_else(|| line.starts_with(text), |whole| line == whole)
}

/// Whether another test runs the command. Checks that this test still contains the text named in
/// the table.
fn elsewhere(page: &str, line: &str) -> bool {
    let row = ELSEWHERE.iter().find(|(of, text, ..)| page.starts_with(of) && begins(line, text));
    let Some((.., file, needle)) = row else { return false };
    is_done(page, line, (file, needle));
    true
}

/// Checks that a test still contains the text that the tables name.
fn is_done(page: &str, line: &str, (file, needle): (&str, &str)) {
    let test = fs::read_to_string(root().join(file))
        .unwrap_or_else(|_| panic!("{line}: there is no {file}"));
    assert!(test.contains(needle), "{page}: {file} no longer runs `{line}`");
}

/// Checks a command of another program as far as possible here.
fn is_known(page: &str, line: &str) {
    // Variables before the program name are its environment.
    if line.split_whitespace().find(|word| !word.contains('=')) == Some("cargo") {
        return is_a_job(page, line);
    }
    let row = FOREIGN.iter().find(|(of, text, ..)| page.starts_with(of) && begins(line, text));
    let Some((.., test)) = row else {
        panic!("{page}: no test runs `{line}`: run it, or add the reason to the table");
    };
    if let Some(test) = test {
        is_done(page, line, *test);
    }
}

/// Checks that the jobs, packages and tests in a cargo command exist.
fn is_a_job(page: &str, line: &str) {
    let words: Vec<&str> = line
        .split_whitespace()
        .skip_while(|word| word.contains('='))
        .take_while(|word| !word.starts_with('#'))
        .collect();
    let after = |flag: &str| {
        words.iter().position(|word| *word == flag).and_then(|at| words.get(at + 1)).copied()
    };
    if let Some(job) = after("xtask") {
        let usage = fs::read_to_string(root().join("crates/tools/xtask/src/main.rs"))
            .expect("the file exists");
        assert!(usage.contains(&format!("\n  {job} ")), "{page}: `{line}`: unknown job");
    }
    if let Some(test) = after("--test") {
        let there = [format!("tests/{test}/main.rs"), format!("tests/{test}.rs")];
        assert!(there.iter().any(|file| root().join(file).is_file()), "{page}: `{line}`");
    }
    if let Some(package) = after("-p") {
        let packages = fs::read_to_string(root().join("Cargo.lock")).expect("the file exists");
        assert!(packages.contains(&format!("\nname = \"{package}\"\n")), "{page}: `{line}`");
    }
    assert!(["build", "check", "run", "test", "xtask"].contains(&words[1]), "{page}: `{line}`");
}

/// Checks the shell syntax of a block.
fn is_shell(block: &Block) {
    let mut shell = Command::new("/bin/sh")
        .arg("-n")
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("there is a shell");
    std::io::Write::write_all(&mut shell.stdin.take().expect("a pipe"), block.text.as_bytes())
        .expect("the other side reads");
    let output = shell.wait_with_output().expect("the process ends");
    assert!(
        output.status.success(),
        "{}:\n{}",
        block.page,
        String::from_utf8_lossy(&output.stderr)
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn every_documented_command_runs() {
    let (mut run, mut left, mut wrong) = (0, 0, Vec::new());
    for (page, text) in pages() {
        let blocks = pages::blocks(&page, &text);
        let shown = blocks.iter().flat_map(commands).chain(spans(&text));
        let mut lines: Vec<String> = Vec::new();
        for line in shown {
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
        let lines: Vec<(String, String)> =
            lines.into_iter().map(|line| (filled(&line), line)).collect();
        let mut here = Vec::new();
        for (line, shown) in &lines {
            let of_program = words(line);
            if let Some(words) = &of_program {
                is_taken(&page, line, words);
            }
            if elsewhere(&page, shown) {
                left += 1;
            } else if of_program.is_some() {
                here.push(line.as_str());
            } else {
                is_known(&page, shown);
                left += 1;
            }
        }
        if here.is_empty() {
            continue;
        }
        let home = ReaderHome::new(&blocks).await;
        for line in here {
            let how = if OF_DAEMON.iter().any(|command| line.starts_with(command)) {
                How::BesideDaemon
            } else {
                let row = EXITS.iter().find(|(text, _)| line.starts_with(text));
                How::Exits(row.map_or(&[0], |(_, codes)| *codes))
            };
            if let Err(why) = home.does(line, how).await {
                wrong.push(format!("{page}: {why}"));
            }
            run += 1;
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    assert!(run >= 40, "only {run} commands were run; {left} were not");
}

#[test]
fn every_row_of_the_tables_matches_a_documented_command() {
    let mut lines: Vec<(String, String)> = Vec::new();
    for (page, text) in pages() {
        let shown = pages::blocks(&page, &text)
            .iter()
            .flat_map(commands)
            .chain(spans(&text))
            .collect::<Vec<_>>();
        lines.extend(shown.into_iter().map(|line| (page.clone(), line)));
    }
    let foreign = FOREIGN.iter().map(|(of, text, ..)| (of, text));
    for (of, text) in ELSEWHERE.iter().map(|(of, text, ..)| (of, text)).chain(foreign) {
        let is_shown = lines.iter().any(|(page, line)| page.starts_with(of) && begins(line, text));
        assert!(is_shown, "{of} shows no `{text}`");
    }
    let some = |text: &str| lines.iter().any(|(_, line)| filled(line).contains(text));
    for text in EXITS.iter().map(|(text, _)| *text).chain(OF_DAEMON.iter().copied()) {
        assert!(some(text), "no page shows `{text}`");
    }
}

#[dynflare_testkit::test]
async fn every_code_block_is_valid_in_its_language() {
    let (mut configurations, mut wrong) = (0, Vec::new());
    for (page, text) in pages() {
        let blocks = pages::blocks(&page, &text);
        let mut home = None;
        for block in &blocks {
            match block.language.as_str() {
                "sh" => is_shell(block),
                "json" => {
                    let read = serde_json::from_str::<serde_json::Value>(&block.text);
                    assert!(read.is_ok(), "{page}: {read:?}\n{}", block.text);
                }
                // This page is generated from the table of providers and contains placeholders.
                // `tests/conventions/examples.rs` loads the examples.
                "toml" if page == "docs/reference/providers.md" => {}
                "toml" if block.text.contains("\nverified = ") => {
                    let read =
                        dynflare_provider::update_url::UpdateUrlDefinition::parse(&block.text);
                    assert!(read.is_ok(), "{page}: {read:?}\n{}", block.text);
                }
                "toml" => {
                    if home.is_none() {
                        home = Some(ReaderHome::new(&blocks).await);
                    }
                    if let Err(why) = home.as_ref().expect("just made").takes(block).await {
                        wrong.push(format!("{page}:\n{why}"));
                    }
                    configurations += 1;
                }
                "yaml" => is_yaml(block),
                // A cron block contains commands, which are run elsewhere. The others are for other
                // programs or for reading.
                "bat" | "cron" | "dockerfile" | "haproxy" | "ini" | "nginx" | "nix" | "python"
                | "rust" | "text" => {}
                other => panic!("{page}: a block of the language {other:?}:\n{}", block.text),
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
    assert!(configurations >= 15, "only {configurations} configurations");
}

fn is_yaml(block: &Block) {
    if !installed(&["/usr/bin/python3", "/usr/lib/python3/dist-packages/yaml/__init__.py"]) {
        return;
    }
    let mut python = Command::new("/usr/bin/python3")
        .args(["-c", "import sys, yaml; list(yaml.safe_load_all(sys.stdin))"])
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("Python is installed");
    std::io::Write::write_all(&mut python.stdin.take().expect("a pipe"), block.text.as_bytes())
        .expect("the other side reads");
    let output = python.wait_with_output().expect("the process ends");
    assert!(
        output.status.success(),
        "{}:\n{}",
        block.page,
        String::from_utf8_lossy(&output.stderr)
    );
}
