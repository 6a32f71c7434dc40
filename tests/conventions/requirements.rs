//! Checks that `cargo xtask install` installs every program that the tests start, and every package
//! that they download.
//!
//! The testkit checks the same while a test runs. This also covers tests that use `Command`
//! directly or are skipped.

use crate::examples::document;
use crate::files;
use dynflare_testkit::requirements::{PROGRAMS, package};
use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::collections::BTreeSet;

/// The functions whose first text argument is a program.
const STARTING_FUNCTIONS: &[&str] = &[
    "Command::new",
    "TestCommand::new",
    ".behind",
    "command",
    ".command_in",
    ".run_checked",
    ".run_in",
    ".spawn_in",
];

/// The functions whose argument is the name of a download.
const DOWNLOAD_FUNCTIONS: &[&str] = &["downloads::folder", "downloaded"];

/// The code that runs during the tests, as (path, text). They build packages with
/// `cargo xtask package`.
fn test_code() -> Vec<(String, String)> {
    let whole_files =
        ["tests/", "tests.rs", "crates/tools/testkit/", "crates/tools/xtask/src/package"];
    let test_part = |(path, text): (String, String)| {
        let is_whole = whole_files.iter().any(|part| path.contains(part));
        let start = if is_whole { 0 } else { text.find("\n#[cfg(test)]\nmod tests {")? };
        Some((path, text[start..].to_owned()))
    };
    ["src", "crates", "tests"]
        .iter()
        .flat_map(|folder| files(folder, "rs"))
        .filter_map(test_part)
        .collect()
}

/// The texts among these arguments, including those in arrays. In an array, any other element
/// counts as an empty text.
fn texts(arguments: TokenStream, is_array: bool) -> Vec<String> {
    let of_token = |token: TokenTree| match token {
        TokenTree::Group(group) if group.delimiter() == Delimiter::Bracket => {
            texts(group.stream(), true)
        }
        TokenTree::Literal(literal) => {
            literal.to_string().split('"').nth(1).map(str::to_owned).into_iter().collect()
        }
        TokenTree::Ident(_) if is_array => vec![String::new()],
        TokenTree::Group(_) | TokenTree::Ident(_) | TokenTree::Punct(_) => Vec::new(),
    };
    arguments.into_iter().flat_map(of_token).collect()
}

/// The text arguments of each call of one of these functions. The name of a method begins with a
/// period.
fn calls(code: TokenStream, functions: &[&str]) -> Vec<Vec<String>> {
    let (mut found, mut before) = (Vec::new(), String::new());
    for token in code {
        let TokenTree::Group(group) = token else {
            let is_new_word = matches!(token, TokenTree::Ident(_)) && !before.ends_with(['.', ':']);
            before.extend([if is_new_word { " " } else { "" }, token.to_string().as_str()]);
            continue;
        };
        let is_called = |function: &&str| {
            before
                .strip_suffix(function)
                .is_some_and(|rest| function.starts_with('.') || rest.ends_with([' ', ':']))
        };
        if group.delimiter() == Delimiter::Parenthesis && functions.iter().any(is_called) {
            found.push(texts(group.stream(), false));
        }
        found.extend(calls(group.stream(), functions));
        before.clear();
    }
    found
}

/// The programs that the code starts or asks for, and that are not installed for the tests.
fn unknown_programs(code: &str) -> BTreeSet<String> {
    let tokens: TokenStream = code.parse().expect("Rust code");
    let started = calls(tokens.clone(), STARTING_FUNCTIONS)
        .into_iter()
        .filter_map(|texts| texts.into_iter().next());
    let required = calls(tokens, &["installed"]).into_iter().flatten();
    let constants = code.lines().filter(|line| line.starts_with("const "));
    let constants =
        constants.filter_map(|line| line.split_once(": &str = \"")?.1.strip_suffix("\";"));
    let is_system_path =
        |text: &str| ["/bin/", "/sbin/", "/usr/"].iter().any(|start| text.starts_with(start));
    let constants = constants.filter(|text| is_system_path(text)).map(str::to_owned);
    // Other paths are those of programs that the test creates.
    let is_of_system =
        |program: &String| !program.is_empty() && !program.contains('/') || is_system_path(program);
    let all = started.chain(required).chain(constants);
    all.filter(|program| is_of_system(program) && package(program).is_none()).collect()
}

#[test]
fn every_program_that_a_test_starts_is_installed_for_the_tests() {
    let code = test_code();
    assert!(code.len() > 500, "only {} files were found", code.len());
    // These programs are built from this repository or come with Rust.
    let is_foreign = |program: &String| !program.ends_with("dynflare") && program != "cargo";
    let mut unknown = Vec::new();
    for (path, text) in &code {
        let programs = unknown_programs(text).into_iter().filter(is_foreign);
        unknown.extend(programs.map(|program| format!("{path}: {program}")));
    }
    assert!(
        unknown.is_empty(),
        "add these to crates/tools/testkit/src/requirements/debian.rs: {unknown:#?}"
    );
}

#[test]
fn finds_an_unknown_program_in_each_kind_of_call() {
    let code = r#"const EDITOR: &str = "/usr/bin/emacs";
fn test() {
    std::process::Command::new("ed").arg("file");
    if installed(&["sh", "nano"]) {
        lab.run_in(HOME, &["ping", "host"]);
        let vi = command("vi");
    }
    folder.command(&["serve"]);
    machine.run_checked(&[PROGRAM, "status"]);
    Command::new("/bin/sh");
}"#;
    assert_eq!(
        unknown_programs(code).into_iter().collect::<Vec<_>>(),
        ["/usr/bin/emacs", "ed", "nano", "ping", "vi"]
    );
}

#[test]
fn every_download_that_a_test_uses_is_installed_for_the_tests() {
    let known = document("crates/tools/xtask/src/test/downloads.rs");
    let of_file =
        |(_, text): (String, String)| calls(text.parse().expect("Rust code"), DOWNLOAD_FUNCTIONS);
    let used: BTreeSet<String> = test_code().into_iter().flat_map(of_file).flatten().collect();
    assert!(used.contains("ddns") && used.contains("moto"), "{used:?}");
    for name in used {
        assert!(
            known.contains(&format!("\"{name}\",")),
            "add {name} to crates/tools/xtask/src/test/downloads.rs"
        );
    }
}

#[test]
fn the_list_of_programs_is_sorted() {
    assert!(PROGRAMS.is_sorted_by(|a, b| a.0 < b.0));
}
