//! Finds the client to which the variables of a container with Dynflare's image belong.

use crate::tool::Tool;
use crate::tree::NodeEntry;
use dynflare_messages::step::ReplacedClient;
use itertools::Itertools as _;

/// The variables that select a client: one with hostnames, and one with a credential.
pub(crate) struct ClientSelection {
    pub(crate) client: ReplacedClient,
    pub(crate) tool: Tool,
    pub(crate) hostnames: &'static [&'static str],
    pub(crate) credentials: &'static [&'static str],
}

const SELECTIONS: [ClientSelection; 3] = [
    ClientSelection {
        client: ReplacedClient::Favonia,
        tool: Tool::Favonia,
        hostnames: &["DOMAINS", "IP4_DOMAINS", "IP6_DOMAINS"],
        credentials: &["CLOUDFLARE_API_TOKEN", "CF_API_TOKEN"],
    },
    ClientSelection {
        client: ReplacedClient::Oznu,
        tool: Tool::Oznu,
        hostnames: &["ZONE"],
        credentials: &["API_KEY"],
    },
    ClientSelection {
        client: ReplacedClient::Duckdns,
        tool: Tool::Duckdns,
        hostnames: &["SUBDOMAINS"],
        credentials: &["TOKEN"],
    },
];

/// The client whose variables a container with Dynflare's image uses.
pub(crate) fn replaced_tool(variables: &[NodeEntry]) -> Option<Tool> {
    let set = variables.iter().filter(|variable| !variable.node.is_empty());
    let names = set.map(|variable| variable.key.as_str()).collect_vec();

    let has_own_settings = |name: &&str| {
        matches!(*name, "DYNFLARE_CONFIG" | "DYNFLARE_RECORDS" | "RECORDS")
            || name.starts_with("DYNFLARE_DISCOVERY_")
    };
    match selections(&names)[..] {
        [selection] if !names.iter().any(has_own_settings) => Some(selection.tool),
        _ => None,
    }
}

/// The clients that the variables with these names select.
pub(crate) fn selections(names: &[&str]) -> Vec<&'static ClientSelection> {
    let has_any = |wanted: &[&str]| names.iter().any(|name| wanted.contains(&without_file(name)));
    let is_selected = |one: &&ClientSelection| has_any(one.hostnames) && has_any(one.credentials);
    SELECTIONS.iter().filter(is_selected).collect()
}

/// `TOKEN` for the variables with the path of its file, `TOKEN_FILE` and `FILE__TOKEN`.
pub(crate) fn without_file(name: &str) -> &str {
    name.strip_suffix("_FILE").or_else(|| name.strip_prefix("FILE__")).unwrap_or(name)
}
