//! Shell completion: the script in a real shell, and the program that answers it.

use crate::support::program::search_path;
use dynflare_testkit::harness::TestCommand;

/// The candidates that bash shows for a command line whose last word is incomplete.
fn candidates(line: &str) -> Vec<String> {
    let script = "source <(dynflare completions bash); COMP_WORDS=($1); \
                  COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMP_TYPE=9; _clap_complete_dynflare \
                  dynflare \"${COMP_WORDS[COMP_CWORD]}\" x 2>&1; printf '%s\\n' \
                  \"${COMPREPLY[@]}\"";
    let output = TestCommand::new("bash")
        .args(["--norc", "-c", script, "bash", line])
        .env("PATH", search_path())
        .run_blocking();
    output.stdout.lines().map(|line| line.trim().to_owned()).collect()
}

#[test]
fn completes_commands_options_and_values() {
    assert_eq!(candidates("dynflare hist"), ["history"]);
    assert_eq!(candidates("dynflare detect --rou"), ["--router"]);
    assert_eq!(candidates("dynflare import --from ddc"), ["ddclient"]);
}
