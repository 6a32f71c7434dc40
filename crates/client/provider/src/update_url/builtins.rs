//! The built-in definitions: the TOML files in this folder.

use crate::update_url::definition::UpdateUrlDefinition;
use std::sync::OnceLock;

/// The ID and the TOML text of each built-in definition, sorted by ID. `build.rs` lists them.
pub(super) const ROWS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/update_urls.rs"));

/// The built-in definitions. They are parsed on demand, because most runs need only one.
static DEFINITIONS: [OnceLock<UpdateUrlDefinition>; ROWS.len()] =
    [const { OnceLock::new() }; ROWS.len()];

pub(super) fn definition_at(index: usize) -> &'static UpdateUrlDefinition {
    let parse = || UpdateUrlDefinition::parse(ROWS[index].1);
    DEFINITIONS[index]
        .get_or_init(|| parse().expect("invariant: tests parse every built-in definition"))
}

/// The built-in definition with this ID.
pub(crate) fn builtin(id: &str) -> Option<&'static UpdateUrlDefinition> {
    ROWS.iter().position(|(row_id, _)| *row_id == id).map(definition_at)
}

/// The built-in definition for this server, if it supports dyndns2 at the usual path.
pub(super) fn definition_of_server(server: &str) -> Option<&'static UpdateUrlDefinition> {
    if server.is_empty() {
        return None;
    }

    // Searching the text avoids parsing every definition.
    let url = format!("\nurl = \"https://{server}/nic/update\"\n");
    let index = ROWS.iter().position(|(_, text)| text.contains(&url))?;

    let definition = definition_at(index);
    if definition.stored.closed.is_some() { None } else { Some(definition) }
}
