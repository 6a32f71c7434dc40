//! Completes the names of `--name`, which are relative to `--zone` or to the only zone of the account.

use super::Args;
use crate::manage::credentials::ask_provider;
use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_edit::accounts::{self, NewAccount};
use dynflare_edit::add::AddOptions;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::{EditError, lookup};
use dynflare_net::idn;
use dynflare_net::suggest::nearest;
use dynflare_report::words::join_some;

/// Reads the account, and adds it to `options` with the full names.
pub(super) async fn complete(
    arguments: &Args,
    draft: &ConfigDraft,
    options: &mut AddOptions,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let info = match options.provider {
        Some(info) => info,
        None => ask_provider(None, terminal).await?,
    };
    let account = NewAccount { info, values: arguments.credentials.read(info, terminal).await? };
    let zones = terminal.wait("reading the zones", list_zones(draft, &account, options)).await?;
    options.account = Some(account);
    // The final dot says that a name is not relative to the zone.
    let full_names = options.records.iter().map(|name| format!("{}.", name.trim_end_matches('.')));
    let relative =
        arguments.name.iter().flat_map(|names| names.split([',', ' '])).filter(|name| !name.is_empty());
    let words: Vec<String> = full_names.chain(relative.map(str::to_owned)).collect();
    let is_full = |word: &String| {
        parse_name(word, None)
            .is_ok_and(|name| name.longest_zone(&zones).is_some() || zones.is_empty() && info.ignores_zones())
    };
    let zone = match (&arguments.zone, zones.as_slice()) {
        (Some(zone), _) => Some(zone.clone()),
        (None, _) if !words.is_empty() && words.iter().all(is_full) => None,
        (None, [only]) => Some(only.to_string()),
        (None, []) if info.ignores_zones() => None,
        (None, _) => {
            terminal.require_user("the zone", "--zone")?;
            Some(prompt::line("Zone, such as example.org: ").await?.trim().to_owned())
        }
    };
    let zone = zone.map(|text| parse_zone(&text, &zones)).transpose();
    let zone = zone.map_err(|reason| EditError::in_argument("--zone", &reason))?;
    let names =
        words.iter().map(|word| parse_name_in(word, zone.as_ref(), &zones)).collect::<Result<Vec<_>, _>>();
    let names = names.map_err(|reason| EditError::in_argument("--name", &reason))?;
    // A record does not need the zone if the provider finds the same one.
    options.zone = zone.filter(|zone| names.iter().any(|name| name.longest_zone(&zones) != Some(zone)));
    options.records = names.iter().map(DomainName::to_string).collect();
    Ok(())
}

/// The zones of the account. There are none if the provider cannot list them, or does not answer.
async fn list_zones(
    draft: &ConfigDraft,
    account: &NewAccount,
    options: &AddOptions,
) -> Result<Vec<DomainName>, EditError> {
    let mut edit = PreparedEdit::new(draft.clone());
    let name = accounts::add(&mut edit, account, options.base_url.as_deref())?;
    let (adapter, settings) = lookup::open(&edit.draft, &name)?;
    match lookup::zones(adapter.as_ref()).await {
        Err(fault) if fault.class == FaultClass::Denied => {
            Err(EditError::of_fault("cannot list the zones", &fault, &settings))
        }
        listed => Ok(listed.ok().flatten().unwrap_or_else(|| account.info.own_zones())),
    }
}

fn parse_zone(text: &str, zones: &[DomainName]) -> Result<DomainName, String> {
    let zone = parse_name(text, None)?;
    if zones.is_empty() || zones.contains(&zone) {
        return Ok(zone);
    }
    let hint = match (zone.longest_zone(zones), nearest(zone.as_str(), zones.iter().map(DomainName::as_str)))
    {
        (Some(parent), _) => format!("it is a name in the zone {parent}"),
        (None, Some(suggestion)) => format!("did you mean `{suggestion}`?"),
        (None, None) => format!("it has access to {}", join_some(zones)),
    };
    Err(format!("the account has no zone `{text}`; {hint}"))
}

/// Parses a name relative to the zone. A complete name in another zone of the account is an error, because the user did
/// not mean a name below this zone.
fn parse_name_in(word: &str, zone: Option<&DomainName>, zones: &[DomainName]) -> Result<DomainName, String> {
    let parsed = parse_name(word, zone)?;
    let as_written = parse_name(word, None).ok().filter(|name| *name != parsed);
    match as_written.as_ref().and_then(|name| name.longest_zone(zones)).zip(zone) {
        Some((other, zone)) if other != zone => {
            Err(format!("`{word}` is in the zone {other}, not in {zone}"))
        }
        _ => Ok(parsed),
    }
}

fn parse_name(text: &str, zone: Option<&DomainName>) -> Result<DomainName, String> {
    let ascii = idn::to_ascii(text)
        .ok_or_else(|| format!("`{text}` contains characters that are not allowed in a name"))?;
    let parsed = zone.map_or_else(|| DomainName::parse(&ascii), |zone| DomainName::parse_in(&ascii, zone));
    parsed.map_err(|error| format!("`{text}`: {error}"))
}
