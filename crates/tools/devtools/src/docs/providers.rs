//! Generates the reference page about the providers: an index, and a section for each of them.

use crate::docs::{add_table, anchor, heading, start_page, write_to};
use dynflare::config;
use dynflare_provider::registry::{
    self, AttributeKind, FieldRequirement, ProviderInfo, ProviderTestEvidence,
};
use dynflare_provider::{cloudflare, exec};
use itertools::Itertools;
use std::fs;
use std::path::Path;

/// The beginning of links to this documentation from other places.
const OWN_PAGES: &str = "https://github.com/dynflare/dynflare/blob/main/docs/";

const INTRODUCTION: &str = "\
Each provider has a section with an example configuration. If yours is not in the list, use any \
[dyndns2 server](#any-dyndns2-server) or [RFC 2136 server](#rfc-2136-dns-update), or \
[define your own provider](../guide/own-provider.md).

A credential can also be an environment variable. With `_FILE` at the end of its name, the \
variable contains the path of a file. Some settings [exist for most \
providers](configuration.md#accounts-providersname).

Each section says what the support for a provider was tested with. The best grade is a live \
account: a user has run `dynflare doctor --write` and [shared its \
report](https://github.com/dynflare/dynflare/issues/new?template=provider.yml). \
With old recordings, \
\"compared\" is the year in which the requests were last compared with the provider's description \
or with maintained clients. \"Published replies\" are single ones, mostly errors, from the logs of \
other clients, from their tests, or from the provider's own source. Those that are \"rebuilt\" \
were published only as a code or a message, and the rest is from the documentation. If a section \
names neither published replies nor recordings nor a server, no real reply was compared.";

const TRIALS: &str = "\
Each of the following providers also ran in one trial with its own server software, \
partly with replaced components. These servers are not part of the test suite";

const CLOUDFLARE_NOTE: &str = "
Without `CLOUDFLARE_EMAIL`, the variable `CLOUDFLARE_API_KEY` is an API token. It can also contain \
the e-mail address, if `CLOUDFLARE_API_SECRET` contains the global API key.
";

const EXEC_NOTE: &str = "
In the variable, the command is a JSON list of strings, or words that are separated by spaces.
";

/// Generates the page.
pub(super) fn page() -> String {
    let mut all = registry::all();
    all.sort_by_key(|info| info.name.to_lowercase());
    let mut page = start_page("Providers", INTRODUCTION);
    let live =
        all.iter().filter(|info| matches!(info.evidence, ProviderTestEvidence::LiveAccount(_)));
    let live: Vec<&str> = live.map(|info| info.name).collect();
    let live = if live.is_empty() { "none".to_owned() } else { live.join(", ") };
    write_to(&mut page, format_args!("\nProviders with this grade: {live}.\n"));

    let tried = all.iter().filter(|info| info.server_trial.is_some());
    let tried = tried.map(|info| info.name).join(", ");
    write_to(&mut page, format_args!("\n{TRIALS}: {tried}.\n"));

    let rows = all.iter().map(|info| {
        let title = heading(info.name);
        vec![format!("[{title}](#{})", anchor(&title)), format!("`{}`", info.id)]
    });
    add_table(&mut page, &["provider", "ID"], rows);
    for info in all {
        add_provider(info, &mut page);
    }
    page
}

fn add_provider(info: &ProviderInfo, page: &mut String) {
    let example = info.example_configuration();
    write_to(page, format_args!("\n## {}\n", heading(info.name)));
    if let Some(date) = info.closed() {
        write_to(page, format_args!("\nThis service was closed on {date}.\n"));
    }
    if let Some(warning) = info.warning {
        write_to(page, format_args!("\n**Warning: {warning}.**\n"));
    }
    if let Some(quota) = info.quota {
        let advice = "A cron job can exceed this [quota](retries.md#quotas); `dynflare doctor` \
                      estimates whether yours would.";
        write_to(page, format_args!("\n{} allows {quota}. {advice}\n", info.name));
    }
    if let Some(note) = info.note {
        write_to(page, format_args!("\nNote: {note}.\n"));
    }
    write_to(page, format_args!("\n```toml\n{example}```\n"));
    let rows = settings(info);
    if !rows.is_empty() {
        add_table(page, &["setting", "variable", "description"], rows);
    }
    match info.id {
        id if id == cloudflare::INFO.id => page.push_str(CLOUDFLARE_NOTE),
        id if id == exec::INFO.id => page.push_str(EXEC_NOTE),
        _ => {}
    }
    write_to(page, format_args!("\n* Record types: {}\n", info.types_text()));
    if info.supports(AttributeKind::Ttl) {
        write_to(page, format_args!("* Shortest TTL: {}\n", info.shortest_ttl()));
    }
    let limitations = info.limitations();
    if !limitations.is_empty() {
        write_to(page, format_args!("* Not supported: {}\n", limitations.join(", ")));
    }
    let unknown = info.unknown_support();
    if !unknown.is_empty() {
        write_to(page, format_args!("* Not known to be supported: {}\n", unknown.join(", ")));
    }
    if let Some(mistakes) = info.usual_mistakes {
        write_to(page, format_args!("* Usual mistakes: {mistakes}\n"));
    }
    let evidence = match info.evidence {
        ProviderTestEvidence::LiveAccount(_) => info.evidence.to_string(),
        ProviderTestEvidence::Servers(which) => which.to_owned(),
        ProviderTestEvidence::Recorded(years) => format!("recorded responses ({years})"),
        ProviderTestEvidence::Schema(which) => format!("its published schema ({which})"),
        ProviderTestEvidence::Documentation => {
            "a simulated server, based on the documentation".to_owned()
        }
        ProviderTestEvidence::OtherClients => {
            "a simulated server, based on other clients".to_owned()
        }
    };
    let replies = published_replies(info.id).map_or_default(|replies| format!("; {replies}"));
    write_to(page, format_args!("* Tested with: {evidence}{replies}\n"));
    if let Some(trial) = info.server_trial {
        write_to(page, format_args!("* One trial of {trial}\n"));
    }
    let docs = match info.docs.strip_prefix(OWN_PAGES) {
        Some(page) => format!("[Guide](../{page})"),
        None => format!("[Documentation]({})", info.docs),
    };
    let credentials =
        info.credential_page.map_or_default(|page| format!("[Create credentials]({page}) · "));
    write_to(page, format_args!("* {credentials}{docs}\n"));
}

/// The number and the years of the published replies in the test data of a provider, if it has any.
fn published_replies(id: &str) -> Option<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let files = [
        format!("tests/rest_providers/recorded/{id}.toml"),
        format!("crates/client/provider/src/update_url/{id}.toml"),
    ];
    let text = files.iter().find_map(|file| fs::read_to_string(root.join(file)).ok())?;

    let year = |line: &str| {
        let of_update_url = || Some(line.trim().strip_prefix("# ")?.split_once(": https://")?.0);
        line.strip_prefix("year = ").or_else(of_update_url)?.parse::<u16>().ok()
    };
    let years: Vec<u16> = text.lines().filter_map(year).collect();
    let (first, last) = (years.iter().min()?, years.iter().max()?);

    let noun = if years.len() == 1 { "reply" } else { "replies" };
    let period = if first == last { first.to_string() } else { format!("{first} to {last}") };
    let rebuilt = match text.lines().filter(|line| *line == "rebuilt = true").count() {
        0 => String::new(),
        count => format!("; {count} rebuilt"),
    };
    Some(format!("{} published {noun} ({period}{rebuilt})", years.len()))
}

/// The settings of an account: key, environment variables and description.
fn settings(info: &ProviderInfo) -> Vec<Vec<String>> {
    let row = |key: &str, variables: Vec<String>, description: String| {
        let variables: Vec<String> = variables.iter().map(|name| format!("`{name}`")).collect();
        vec![format!("`{key}`"), variables.join(", "), description]
    };
    let fields = info.fields.iter().map(|field| {
        // The variables of earlier keys still work, but new configurations do not need them.
        let own = field.variables(info.id).into_iter().take(1);
        let others = field.variables.iter().map(|name| (*name).to_owned());
        let variables = own.chain(others).unique().collect();
        let optional =
            if field.requirement == FieldRequirement::Optional { "optional: " } else { "" };
        row(field.key, variables, format!("{optional}{}", field.description))
    });
    // The page about the configuration describes the other keys.
    let keys = config::account_keys(info)
        .into_iter()
        .filter(|key| !config::ACCOUNT_KEYS.contains(key) && key.name != "refresh_after");
    let keys = keys.map(|key| {
        row(
            key.name,
            key.variables.iter().map(|name| (*name).to_owned()).collect(),
            key.description(),
        )
    });
    let mut rows: Vec<Vec<String>> = fields.chain(keys).collect();
    // Credentials first.
    rows.sort_by_key(|row| row[1].is_empty());
    rows
}

#[cfg(test)]
mod tests {
    use super::{anchor, heading, registry};
    use std::collections::BTreeSet;

    #[test]
    fn every_provider_has_its_own_anchor() {
        let all = registry::all();
        let anchors: BTreeSet<String> =
            all.iter().map(|info| anchor(&heading(info.name))).collect();
        assert_eq!(anchors.len(), all.len());
    }
}
