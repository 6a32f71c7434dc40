//! The errors about unknown commands and options. A guess gets the tip that works, or none: clap
//! would suggest any word with similar letters.

use crate::cli::args::file_names;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command, Error};
use dynflare_config::{KEYS, OPTIONS};
use dynflare_net::text::suggest::{nearest, quoted_alternatives};
use itertools::Itertools;
use std::ffi::OsString;

/// The Cargo features, with the commands that builds without them lack.
pub(super) const FEATURES: [(&str, &[&str]); 2] = [
    ("serve", &["demo", "serve"]),
    (
        "setup",
        &[
            "add",
            "completions",
            "doctor",
            "generate",
            "import",
            "init",
            "login",
            "man",
            "page",
            "remove",
            "service",
            "set",
        ],
    ),
];

const UPDATE_ONCE: &str = "`dynflare update` updates the records once";
const KEEP_RUNNING: &str = "`dynflare run` keeps the records up to date";

/// The commands whose names can have options of records after a `?`.
const WITH_RECORD_OPTIONS: [&str; 6] = ["", "update", "plan", "run", "init", "service install"];

/// Replaces the tips of an error about an unknown word. `root` is the definition of the program.
pub(super) fn explain(mut error: Error, words: &[OsString], mut root: Command) -> Error {
    let unknown = match error.kind() {
        ErrorKind::InvalidSubcommand => error.get(ContextKind::InvalidSubcommand),
        ErrorKind::UnknownArgument => error.get(ContextKind::InvalidArg),
        _ => None,
    };
    let Some(ContextValue::String(word)) = unknown.cloned() else { return error };

    root.build();
    let (path, command) = find_command(&root, words, &word);
    let is_command = error.kind() == ErrorKind::InvalidSubcommand;
    let (kind, similar) = if is_command {
        let names = command.get_subcommands().filter(|own| !own.is_hide_set());
        let similar = find_similar(&word, names.map(Command::get_name));
        (ContextKind::SuggestedSubcommand, similar.map(str::to_owned))
    } else {
        let names = command.get_arguments().filter_map(Arg::get_long);
        let similar = word.strip_prefix("--").and_then(|name| find_similar(name, names));
        (ContextKind::SuggestedArg, similar.map(|name| format!("--{name}")))
    };

    let message = if word.starts_with('-') {
        option_advice(&word, &path, &root)
            .map(|advice| format!("unexpected argument '{word}'; {advice}"))
    } else if is_command {
        command_message(&word, &path, &root, similar.is_some())
    } else {
        None
    };
    if let Some(message) = message.or_else(|| file_names::error(&word, &path)) {
        return root.error(error.kind(), message);
    }

    // The usage of clap contains its own suggestion.
    error.insert(ContextKind::Usage, ContextValue::StyledStr(command.clone().render_usage()));
    error.remove(ContextKind::Suggested);
    error.remove(kind);
    if let Some(similar) = similar {
        error.insert(kind, ContextValue::String(similar));
    }
    error
}

/// The command among the words before the unknown one, and its path. That of `root` is empty.
fn find_command<'c>(root: &'c Command, words: &[OsString], unknown: &str) -> (String, &'c Command) {
    let mut path = Vec::new();
    let mut command = root;
    for word in words.iter().skip(1).take_while(|word| *word != unknown) {
        if let Some(own) = command.find_subcommand(word) {
            path.push(own.get_name());
            command = own;
        }
    }
    (path.join(" "), command)
}

/// The name that the user has mistyped or shortened. A word with another first letter is another
/// word, such as `test` and `set`.
fn find_similar<'n>(word: &str, names: impl Iterator<Item = &'n str>) -> Option<&'n str> {
    let initial = word.chars().next()?.to_ascii_lowercase();
    nearest(word, names.filter(|name| name.starts_with(initial)))
}

/// The error about an unknown command. `None` if that of clap is enough.
fn command_message(word: &str, path: &str, root: &Command, has_similar: bool) -> Option<String> {
    if let Some(advice) = command_advice(word, path) {
        return Some(format!("there is no command `{word}`; {advice}"));
    }

    // `notify serve` is a mistake in every build.
    if let Some((feature, _)) = FEATURES.iter().find(|(_, commands)| commands.contains(&word))
        && root.find_subcommand(word).is_none()
    {
        return Some(format!(
            "this binary was built without `{word}`; use a build with the feature `{feature}`"
        ));
    }

    let may_be_short_name = path.is_empty() && !has_similar && !word.contains('/');
    may_be_short_name.then(|| {
        format!(
            "there is no command `{word}`; to update a hostname, write it in full, such as \
             home.example.org"
        )
    })
}

/// What to do instead of a command that other programs have.
fn command_advice(word: &str, path: &str) -> Option<&'static str> {
    if !matches!(path, "" | "service") {
        return None;
    }

    Some(match word {
        "list" | "ls" | "show" => {
            "`dynflare status` lists your hostnames, and `dynflare records` lists all DNS \
             records in your zones"
        }
        "ip" | "myip" | "address" => "`dynflare detect` shows your public IP address",
        "test" | "validate" | "verify" | "lint" | "configtest" => {
            "`dynflare check` checks the configuration, and `dynflare plan` shows what an update \
             would change"
        }
        "daemon" | "watch" => KEEP_RUNNING,
        "once" | "sync" | "refresh" | "apply" => UPDATE_ONCE,
        "reload" => {
            "Dynflare loads a changed configuration by itself; `dynflare kick` starts an update \
             check now"
        }
        "version" => "run `dynflare --version`",
        _ if cfg!(not(feature = "setup")) => return None,
        "log" | "logs" => "run `sudo dynflare service logs`, or `dynflare history` for the changes",
        "delete" | "del" | "rm" => "run `dynflare remove NAME`",
        "pause" | "resume" => "run `dynflare set NAME paused=true`, or `paused=false`",
        "setup" | "configure" => "run `dynflare init`",
        "install" | "enable" | "start" | "restart" => {
            "`sudo dynflare service install` installs, starts or restarts the service"
        }
        "stop" => {
            "run `sudo systemctl stop dynflare`; to remove the service, run `sudo dynflare service \
             uninstall`"
        }
        "disable" => {
            "`sudo dynflare service uninstall` removes the service, and keeps its configuration"
        }
        "uninstall" => "run `sudo dynflare service uninstall`",
        "upgrade" => "install the new binary, and then run `sudo dynflare service install`",
        "token" | "auth" | "logout" => "`dynflare login` replaces the credentials of an account",
        "web" | "ui" | "gui" => "run `dynflare page`",
        _ => return None,
    })
}

/// What to do instead of an option that this command does not have.
fn option_advice(option: &str, path: &str, root: &Command) -> Option<String> {
    let name = option.trim_start_matches('-');
    let key = name.replace('-', "_");
    let updates_names = matches!(path, "" | "update" | "plan" | "run");

    match name {
        "once" | "oneshot" | "1" if updates_names => Some(UPDATE_ONCE.to_owned()),
        "daemon" | "foreground" if updates_names => Some(KEEP_RUNNING.to_owned()),
        "log" | "log-level" | "loglevel" | "trace" => Some(
            "`--debug` shows each request and its reply, and `-v` shows more details".to_owned(),
        ),
        "ip" | "myip" | "address" => record_option_advice("source=ADDRESS", path),
        "interface" => record_option_advice("source=interface:eth0", path),
        "4" | "ipv4" => type_advice("A", path),
        "6" | "ipv6" => type_advice("AAAA", path),
        "proxied" | "proxy" if matches!(path, "add" | "set") => {
            record_option_advice("proxied=true", path)
        }
        "proxied" | "paused" => record_option_advice(&format!("{name}=true"), path),
        "type" => type_advice("TYPE", path),
        "port" if matches!(path, "run" | "page") => Some("use `--listen :PORT`".to_owned()),
        _ if OPTIONS.iter().any(|option| option.key == key) => {
            record_option_advice(&format!("{key}=…"), path)
        }
        _ => other_command_advice(name, path, root)
            .or_else(|| setting_advice(&key).filter(|_| updates_names)),
    }
}

/// How this command takes an option of a record, if it does.
fn record_option_advice(option: &str, path: &str) -> Option<String> {
    if matches!(path, "add" | "set") {
        return Some(format!("write `{option}` after the hostname"));
    }
    WITH_RECORD_OPTIONS.contains(&path).then(|| format!("write the hostname as 'NAME?{option}'"))
}

/// How this command is limited to one type, if it can be.
fn type_advice(rtype: &str, path: &str) -> Option<String> {
    match path {
        "add" | "init" => Some(format!("use `--type {rtype}`")),
        "set" => record_option_advice(&format!("type={rtype}"), path),
        "status" | "history" | "remove" => Some(format!("write the hostname as `NAME:{rtype}`")),
        "" | "update" | "plan" | "run" => Some(format!(
            "write a configured hostname as `NAME:{rtype}`, and any other as \
             `PROVIDER:auto:{rtype}:NAME`"
        )),
        _ => None,
    }
}

/// Names the commands that have an option, if the user has left out the command.
fn other_command_advice(name: &str, path: &str, root: &Command) -> Option<String> {
    let has_option =
        |command: &&Command| command.get_arguments().any(|own| own.get_long() == Some(name));
    let commands = root.get_subcommands().filter(has_option).map(Command::get_name).collect_vec();

    (path.is_empty() && !commands.is_empty())
        .then(|| format!("write it after the command {}", quoted_alternatives(commands)))
}

/// Where a setting without an option is set.
fn setting_advice(key: &str) -> Option<String> {
    KEYS.iter().find(|setting| setting.name == key && setting.argument.is_none())?;
    Some(format!("set `{key}` in the configuration, or DYNFLARE_{}", key.to_ascii_uppercase()))
}
