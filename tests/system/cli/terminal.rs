//! Output at a pseudo-terminal: colours, table widths and the progress line. Piped output has none
//! of these.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::{BINARY, dynflare};
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::{TestCommand, TestOutput};
use dynflare_testkit::requirements::installed;
use std::path::Path;
use std::time::Duration;

const PYTHON: &str = "/usr/bin/python3";

/// Runs the program at a terminal of this width. Returns the output and the exit code, or `None` if
/// no terminal can be created.
pub(crate) async fn at_terminal(
    columns: u16,
    arguments: &[&str],
    variables: &[(&str, &str)],
) -> Option<(String, i32)> {
    let line = [&[BINARY], arguments].concat();
    line_at_terminal(columns, &line, variables).await
}

/// The same for any command line.
pub(crate) async fn line_at_terminal(
    columns: u16,
    line: &[&str],
    variables: &[(&str, &str)],
) -> Option<(String, i32)> {
    if !installed(&[PYTHON]) {
        return None;
    }
    let output = TestCommand::new(PYTHON)
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/support/at_terminal.py"))
        .arg(columns.to_string())
        .args(line)
        .env("TERM", "xterm-256color")
        .envs(variables)
        .run()
        .await;
    Some((output.stdout.replace("\r\n", "\n"), output.code))
}

/// The text without colour codes.
pub(crate) fn plain(text: &str) -> String {
    let mut pieces = text.split("\u{1b}[");
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |all, piece| all + piece.split_once('m').map_or("", |(_, rest)| rest))
}

/// The text that stays visible, without erased lines.
fn seen(text: &str) -> String {
    let lines = text.split('\n').map(|line| line.rsplit("\r\u{1b}[K").next().unwrap_or_default());
    lines.collect::<Vec<_>>().join("\n")
}

async fn piped(arguments: &[&str], variables: &[(&str, &str)]) -> TestOutput {
    dynflare(arguments).envs(variables).run().await
}

#[dynflare_testkit::test]
async fn uses_colours_at_a_terminal_unless_variables_say_otherwise() {
    let (never, force) = (("NO_COLOR", "1"), ("CLICOLOR_FORCE", "1"));
    let Some((shown, code)) = at_terminal(100, &["providers", "hetznr"], &[]).await else { return };
    assert_eq!(code, 2);
    assert!(shown.contains('\u{1b}'), "{shown:?}");
    let (table, _) = at_terminal(100, &["providers"], &[]).await.expect("there is a terminal");
    assert!(table.starts_with("\u{1b}[1mID"), "{}", &table[..80]);
    for variables in [vec![never], vec![never, force], vec![("TERM", "dumb")]] {
        let (shown, _) =
            at_terminal(100, &["providers", "hetznr"], &variables).await.expect("a terminal");
        assert!(!shown.contains('\u{1b}'), "{variables:?}: {shown:?}");
        assert!(shown.contains("unknown provider `hetznr`"), "{shown}");
    }
    assert!(!piped(&["providers", "hetznr"], &[]).await.stderr.contains('\u{1b}'));
    assert!(piped(&["providers", "hetznr"], &[force]).await.stderr.contains('\u{1b}'));
    assert!(!piped(&["providers", "hetznr"], &[force, never]).await.stderr.contains('\u{1b}'));
}

#[dynflare_testkit::test]
async fn tables_fit_the_terminal_and_piped_output_is_not_wrapped() {
    for command in ["providers", "sources", "config"] {
        let arguments = [command, "-r", "cloudflare:example.org:A+AAAA:home"];
        let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("HOME", "/nonexistent")];
        let whole = piped(&arguments, &variables).await.exits(0).stdout;
        for columns in [60, 100] {
            let Some((shown, code)) = at_terminal(columns, &arguments, &variables).await else {
                return;
            };
            assert_eq!(code, 0, "{shown}");
            let shown = plain(&shown);
            // Only a long word may exceed the width, because words are never broken.
            let has_long_word = |line: &str| {
                line.split(' ').any(|word| word.chars().count() + 25 > usize::from(columns))
            };
            let is_wide =
                |line: &&str| line.chars().count() > usize::from(columns) && !has_long_word(line);
            let wide: Vec<&str> = shown.lines().filter(is_wide).collect();
            assert!(wide.is_empty(), "{command} at {columns}: {wide:#?}");
            assert!(
                shown.lines().count() >= whole.lines().count(),
                "{command} at {columns}: {shown}"
            );
        }
    }
}

#[dynflare_testkit::test]
async fn the_help_and_check_fit_into_80_columns_and_keep_all_words() {
    let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("HOME", "/nonexistent")];
    for arguments in [
        &["--help"][..],
        &["add", "--help"],
        &["init", "--help"],
        &["run", "--help"],
        &["serve", "--help"],
        &["check", "-r", "home.example.org", "-r", "lan.example.org?source=interface:lo"],
    ] {
        let Some((shown, _)) = at_terminal(80, arguments, &variables).await else { return };
        let shown = plain(&shown);
        let wide: Vec<&str> = shown.lines().filter(|line| line.chars().count() > 80).collect();
        assert!(wide.is_empty(), "{arguments:?}: {wide:#?}");

        let whole = piped(arguments, &variables).await.exits(0).stdout;
        let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words(&shown).contains(&words(&whole)), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn shows_progress_at_a_terminal_and_erases_it_afterwards() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for (source, echo) in lab.sources.iter().enumerate() {
        let address = if source == 4 {
            "{\"ip\":\"203.0.113.7\",\"mullvad_exit_ip\":false}"
        } else {
            "203.0.113.7"
        };
        echo.set_answer(EchoAnswer::After(
            Duration::from_millis(1500),
            Box::new(EchoAnswer::address(address)),
        ));
    }
    let text = lab.config("records = [\"cloudflare:example.org:A:home\"]");
    let config = lab.folder.file("dynflare.toml", &text).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();
    let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("STATE_DIRECTORY", state.as_str())];
    for (arguments, expected) in [
        (vec!["update"], "detecting your IP address and reading the records"),
        (vec!["detect"], "looking up your IP address"),
    ] {
        let arguments = [arguments, vec!["--config", &config]].concat();
        let Some((shown, _)) = at_terminal(60, &arguments, &variables).await else { return };
        assert!(shown.contains(&format!("\r\u{1b}[K{expected} … ")), "{shown:?}");
        assert!(!seen(&shown).contains(expected), "{shown:?}");
        assert!(seen(&shown).contains("203.0.113.7"), "{shown:?}");
        for quiet in [vec!["--json"], vec!["-q"]] {
            let arguments = [arguments.clone(), quiet].concat();
            let (shown, _) = at_terminal(60, &arguments, &variables).await.expect("a terminal");
            assert!(!shown.contains(expected), "{shown:?}");
        }
        let piped = piped(&arguments, &variables).await;
        assert!(!piped.stderr.contains(expected) && !piped.stdout.contains('\u{1b}'), "{piped:?}");
    }
}
