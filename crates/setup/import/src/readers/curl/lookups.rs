//! Decides whether a script sends its public address.
//!
//! A request with `ip=$(curl ifconfig.me)` does, so Dynflare can detect that address itself. One
//! with `ip=$(tailscale ip -4)` sends a private address, which the public one must not replace.

use crate::place::ImportPlace;
use crate::readers::curl::{CLOUDFLARE, Request};
use crate::script::assignment;
use crate::shell::{self, ShellWord, base_name};
use std::collections::BTreeMap;

/// The names that public name servers answer with the address of the client.
const ADDRESS_NAMES: &[&str] =
    &["myip.opendns.com", "o-o.myaddr.l.google.com", "whoami.akamai.net", "whoami.cloudflare"];

/// What the commands of a script assign to its variables.
#[derive(Default)]
pub(super) struct Lookups {
    /// Whether all commands that set a variable ask an IP lookup service, by its name.
    variables: BTreeMap<String, bool>,
}

impl Lookups {
    /// Examines the expanded lines of a script.
    pub(super) fn of(lines: &[Vec<ShellWord>]) -> Self {
        let mut lookups = Self::default();
        for (name, value) in lines.iter().flatten().filter_map(assignment) {
            if value.contains("$(") {
                let is_public = lookups.is_public(value);
                *lookups.variables.entry(name.to_owned()).or_insert(true) &= is_public;
            }
        }
        lookups
    }

    /// Whether an expanded text only consists of answers of IP lookup services, which commas can
    /// separate.
    pub(super) fn is_public(&self, text: &str) -> bool {
        let mut parts = text.split("$(");
        let variables = parts.next().unwrap_or_default();
        let is_public_output = |part: &str| {
            let command = part.trim_end_matches(',').strip_suffix(')');
            command.is_some_and(|command| self.prints_public_address(command))
        };

        variables.split(',').all(|part| part.is_empty() || self.is_public_variable(part))
            && parts.all(is_public_output)
    }

    fn is_public_variable(&self, text: &str) -> bool {
        let name = text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
        name.is_some_and(|name| self.variables.get(name) == Some(&true))
    }

    /// Only the first program of a pipeline counts, because the others cut the address out of its
    /// output. It must run on this machine: `ssh vps curl ifconfig.me` prints another address.
    fn prints_public_address(&self, command: &str) -> bool {
        let words = shell::lines(command, ImportPlace::default()).concat();
        let Some(first) = shell::commands(&words).next() else { return false };
        let mut arguments = first[1..].iter().map(|word| word.text.as_str());

        match base_name(&first[0].text) {
            "curl" | "wget" => Request::of(first, &[]).is_some_and(|request| {
                let asks_service = request.urls.iter().all(|url| url.host != CLOUDFLARE);
                asks_service && request.is_lookup() && request.route.is_none()
            }),
            "dig" | "drill" | "host" | "nslookup" => {
                arguments.any(|word| ADDRESS_NAMES.contains(&word.trim_end_matches('.')))
            }
            "echo" => arguments.all(|word| word.starts_with('-') || self.is_public_variable(word)),
            _ => false,
        }
    }
}
