//! Checks that no page, hint or help text suggests a line for sudo or cron that contains a secret.
//! Both write their command line, with its variables, to the system log. The manual says to put
//! `sudo` in front of any command, so an argument of `dynflare` counts, too.

use crate::examples::document;
use crate::files;
use crate::mentions::{TEXTS, program};
use clap::Command;
use regex_lite::Regex;
use std::sync::LazyLock;

/// The start of what is logged: `sudo`, the times of a cron job, or the program's name.
static LOGGED: LazyLock<Regex> = LazyLock::new(|| {
    let times = r"(^|\s)([\d*][\d*/,-]* +){4}[\d*][\d*/,-]* |@(reboot|hourly|daily) ";
    Regex::new(&format!(r"\bsudo |\bdynflare |{times}")).expect("a pattern")
});

/// A variable or an option with a secret, or a notification URL.
static SECRET: LazyLock<Regex> = LazyLock::new(|| {
    let patterns = [
        r"\b(\w*(TOKEN|KEY|SECRET|PASSWORD|NOTIFY)|NAME)=[^\s]",
        r"--preserve-env=\S*(TOKEN|KEY|SECRET|PASSWORD|NOTIFY)\b",
        r"--[\w-]*(token|key|secret|password)[ =][^\s-]",
        r"notify add ['\x22]?(\w[\w+]*://|URL)",
    ];
    Regex::new(&patterns.join("|")).expect("a pattern")
});

/// The lines and code spans of a text in which a secret follows the start of a logged command.
fn logged_secrets(text: &str) -> Vec<String> {
    let text = text.replace("\\\n", " ").replace("\\n", "\n");
    // These options take an algorithm and a path.
    let text = text.replace("--new-key", "").replace("--key file:", "");
    let commands = text.split(['`', '\n']).map(|part| part.split_whitespace().collect::<Vec<_>>());

    let has_secret = |command: &String| {
        LOGGED.find(command).is_some_and(|start| SECRET.is_match(&command[start.end()..]))
    };
    commands.map(|words| words.join(" ")).filter(has_secret).collect()
}

fn help_texts(command: &mut Command) -> Vec<(String, String)> {
    let mut texts = vec![(command.get_name().to_owned(), command.render_long_help().to_string())];
    texts.extend(command.get_subcommands_mut().flat_map(help_texts));
    texts
}

#[test]
fn only_the_original_crontab_line_has_a_secret() {
    let mut texts = TEXTS.clone();
    texts.extend(help_texts(&mut program()));
    texts.extend(files("etc", "md"));
    texts.extend(["README.md", "CHANGELOG.md"].map(|path| (path.to_owned(), document(path))));

    let mut found = Vec::new();
    for (origin, text) in &texts {
        found.extend(logged_secrets(text).into_iter().map(|line| format!("{origin}: {line}")));
    }

    let original = "docs/guide/service.md: 0 * * * * CLOUDFLARE_API_KEY=… CLOUDFLARE_API_SECRET=… ";
    assert!(matches!(&found[..], [only] if only.starts_with(original)), "{found:#?}");
}

#[test]
fn a_logged_secret_is_found() {
    for (text, count) in [
        ("run `sudo CLOUDFLARE_API_TOKEN=… dynflare service install a.org`", 1),
        ("Example:\\n  sudo \\\n  CLOUDFLARE_API_TOKEN=… dynflare service install", 1),
        ("sudo --preserve-env=RECORDS,DUCKDNS_TOKEN dynflare service install", 1),
        ("sudo dynflare service install --cloudflare-api-token …", 1),
        ("sudo dynflare notify add ntfy://A-SECRET-TOPIC", 1),
        ("dynflare notify add 'https://kuma.example.org/api/push/TOKEN'", 1),
        ("CLOUDFLARE_API_TOKEN=… dynflare home.example.org", 0),
        ("write them after it: `sudo NAME=VALUE dynflare …`", 1),
        ("*/5 * * * * DUCKDNS_TOKEN=… dynflare a.duckdns.org", 1),
        ("sudo CLOUDFLARE_API_TOKEN_FILE=token.txt dynflare service install", 0),
        ("sudo dynflare login --token-file token.txt", 0),
        ("`sudo dynflare notify add` asks; or set `DUCKDNS_TOKEN=…`", 0),
    ] {
        assert_eq!(logged_secrets(text).len(), count, "{text}");
    }
}
