//! Completes the names of `--name`, which are relative to `--zone` or to the only zone of the
//! account.

use crate::init::Args;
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
use dynflare_net::text::idn;
use dynflare_net::text::suggest::nearest;
use dynflare_provider::Adapter;
use dynflare_provider::registry::ProviderInfo;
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
        None => ask_provider(terminal).await?,
    };
    let account = arguments.credentials.read(info, terminal).await?;
    let zones =
        terminal.wait("reading the zones", list_zones(arguments, draft, &account, options)).await?;
    options.account = Some(account);

    let words = given_names(arguments, options);
    let zone = choose_zone(arguments, &words, &zones, info, terminal).await?;
    let names = words
        .iter()
        .map(|word| parse_name_in(word, zone.as_ref(), &zones))
        .collect::<Result<Vec<_>, _>>();
    let names = names.map_err(|reason| EditError::in_argument("--name", &reason))?;

    // A record does not need the zone if the provider finds the same one.
    options.zone =
        zone.filter(|zone| names.iter().any(|name| name.longest_zone(&zones) != Some(zone)));
    options.records = names.iter().map(DomainName::to_string).collect();
    Ok(())
}

/// The full names among the arguments, followed by those of `--name`.
fn given_names(arguments: &Args, options: &AddOptions) -> Vec<String> {
    // The final dot says that a name is not relative to the zone.
    let full_names = options.records.iter().map(|name| format!("{}.", name.trim_end_matches('.')));
    let relative = arguments
        .name
        .iter()
        .flat_map(|names| names.split([',', ' ']))
        .filter(|name| !name.is_empty());
    full_names.chain(relative.map(str::to_owned)).collect()
}

/// The zone to which the names are relative: the given one, the only one, or the answer. `None` if
/// they need none.
async fn choose_zone(
    arguments: &Args,
    words: &[String],
    zones: &[DomainName],
    info: &ProviderInfo,
    terminal: &TerminalSession<'_>,
) -> Result<Option<DomainName>, EditError> {
    let needs_no_zone = zones.is_empty() && info.ignores_zones();
    let is_full = |word: &String| {
        parse_name(word, None).is_ok_and(|name| needs_no_zone || name.longest_zone(zones).is_some())
    };
    let has_only_full_names = !words.is_empty() && words.iter().all(is_full);

    let text = if let Some(zone) = &arguments.zone {
        zone.clone()
    } else if has_only_full_names || needs_no_zone {
        return Ok(None);
    } else if let [only] = zones {
        only.to_string()
    } else {
        terminal.require_user("the zone", "--zone")?;
        prompt::line("Zone, such as example.org: ").await?
    };

    let zone =
        parse_zone(&text, zones).map_err(|reason| EditError::in_argument("--zone", &reason))?;
    Ok(Some(zone))
}

/// The zones of the account. There are none if the provider cannot list them, or does not answer.
/// With `--zone`, the credentials need not be allowed to list zones: adding the names tests them.
async fn list_zones(
    arguments: &Args,
    draft: &ConfigDraft,
    account: &NewAccount,
    options: &AddOptions,
) -> Result<Vec<DomainName>, EditError> {
    let mut edit = PreparedEdit::new(draft.clone());
    let name = accounts::add(&mut edit, account, options.base_url.as_deref())?;
    let (adapter, settings) = lookup::open(&edit.draft, &name)?;
    let mut refusal = match lookup::zones(adapter.as_ref()).await {
        Ok(Some(zones)) => return Ok(zones),
        Err(fault) if fault.class == FaultClass::Denied => fault,
        Ok(None) | Err(_) => return Ok(account.info.own_zones()),
    };

    if let Some(Adapter::RrSets(adapter)) = adapter {
        if arguments.zone.is_some() {
            return Ok(Vec::new());
        }
        if !adapter.needs_zone_list() {
            let advice = "if the credentials are not allowed to list zones, add `--zone`";
            refusal.hint = refusal.hint.map(|hint| format!("{hint}; {advice}"));
        }
    }
    Err(EditError::of_fault("cannot list the zones", &refusal, &settings))
}

fn parse_zone(text: &str, zones: &[DomainName]) -> Result<DomainName, String> {
    let zone = parse_name(text, None)?;
    if zones.is_empty() || zones.contains(&zone) {
        return Ok(zone);
    }

    let hint = match (
        zone.longest_zone(zones),
        nearest(zone.as_str(), zones.iter().map(DomainName::as_str)),
    ) {
        (Some(parent), _) => format!("it is a hostname in the zone {parent}"),
        (None, Some(suggestion)) => format!("did you mean `{suggestion}`?"),
        (None, None) => format!("it has access to {}", join_some(zones)),
    };
    Err(format!("the account has no zone `{text}`; {hint}"))
}

/// Parses a name relative to the zone. A complete name in another zone of the account is an error,
/// because the user did not mean a name below this zone.
fn parse_name_in(
    word: &str,
    zone: Option<&DomainName>,
    zones: &[DomainName],
) -> Result<DomainName, String> {
    let parsed = parse_name(word, zone)?;
    if let Some(zone) = zone
        && let Ok(as_written) = parse_name(word, None)
        && as_written != parsed
        && let Some(other) = as_written.longest_zone(zones)
        && other != zone
    {
        return Err(format!("`{word}` is in the zone {other}, not in {zone}"));
    }
    Ok(parsed)
}

fn parse_name(text: &str, zone: Option<&DomainName>) -> Result<DomainName, String> {
    let ascii = idn::to_ascii(text).ok_or_else(|| {
        format!("`{text}` contains characters that are not allowed in a hostname")
    })?;
    let parsed = match zone {
        Some(zone) => DomainName::parse_in(&ascii, zone),
        None => DomainName::parse(&ascii),
    };
    parsed.map_err(|error| format!("`{text}`: {error}"))
}
