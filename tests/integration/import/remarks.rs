//! Remarks about what Dynflare lacks become false when it gets a new setting, command or provider.

use crate::support::import::{run, samples};
use dynflare_config::{KEYS, OPTIONS};
use dynflare_testkit::folder::Folder;
use std::fs;
use std::path::Path;

/// How a remark says that Dynflare lacks something.
const DENIALS: [&str; 6] = [
    "Dynflare has no ",
    "Dynflare does not ",
    "Dynflare cannot ",
    "Dynflare never ",
    "Dynflare only ",
    "which Dynflare ",
];

/// A part of each such remark, and the words that a setting or command for the missing feature
/// would contain. Without words, the remark follows from the provider's definition, or is about the
/// import itself.
const CLAIMS: &[(&str, &str)] = &[
    ("cannot get an IPv6 address from a router", "fritz tr064"),
    ("cannot read the settings of", ""),
    ("cannot read {kind}", ""),
    ("cannot set comments at {name}", ""),
    ("cannot set different addresses for different networks", "line view geo"),
    ("cannot set the TTL at {name}", ""),
    ("does not change this setting at the provider", "static"),
    ("does not log the update checks that change nothing", ""),
    ("does not need it", ""),
    ("does not read `config.json`", ""),
    ("does not rely on {replaced}", ""),
    ("does not run this command", ""),
    ("does not search the output of a command", "skip"),
    ("does not support this IP version at {provider}", ""),
    ("does not support this provider", ""),
    ("does not support {missing} at {provider}", ""),
    ("does not use the router's REST API", "mikrotik routeros"),
    ("encrypted messages, which Dynflare cannot send", "encryption e2ee"),
    ("never deletes a record because the IP lookup services do not answer", ""),
    ("never publishes a wrong address", "fake"),
    ("never publishes Cloudflare's own addresses", "cloudflare"),
    ("only changes the listed hostnames", "purge prune"),
    ("only updates DNS records in EdgeOne zones", "acceleration"),
    ("only updates the address and does not change mail exchangers", "mx"),
    ("only uses one address from this source", ""),
    ("PGP, which Dynflare does not support", "pgp"),
];

/// The lines of the importer's code with such a remark.
fn denials(folder: &Path) -> Vec<String> {
    let mut lines = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder of the checkout") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            lines.extend(denials(&path));
            continue;
        }
        let code = fs::read_to_string(path).expect("a source file");
        let is_remark = |line: &&str| {
            !line.starts_with("//") && DENIALS.iter().any(|denial| line.contains(denial))
        };
        lines.extend(code.lines().map(str::trim).filter(is_remark).map(str::to_owned));
    }
    lines
}

#[test]
fn no_remark_denies_a_setting_or_command_that_exists() {
    let lines = denials(&Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/setup/import/src"));
    for line in &lines {
        assert!(
            CLAIMS.iter().any(|(claim, _)| line.contains(claim)),
            "add it to `CLAIMS` if it is true: {line}"
        );
    }

    let folder = Folder::new();
    let help = run(folder.path(), &["--help"]).stdout;
    let commands = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let names = KEYS.iter().map(|key| key.name).chain(OPTIONS.iter().map(|option| option.key));
    let words: Vec<&str> = names.chain(commands).flat_map(|name| name.split('_')).collect();
    assert!(words.contains(&"page") && words.contains(&"source"), "{words:?}");

    for (claim, missing) in CLAIMS {
        assert!(lines.iter().any(|line| line.contains(claim)), "no remark says this: {claim}");
        let existing = missing.split_whitespace().find(|word| words.contains(word));
        assert_eq!(existing, None, "check whether this is still true: {claim}");
    }
}

#[test]
fn users_of_a_web_interface_learn_about_the_page() {
    let printed = run(&samples(), &["import", "ddns-go.yaml"]).stderr;
    assert_eq!(printed.matches("`dynflare page --config FILE`").count(), 1, "{printed}");
}
