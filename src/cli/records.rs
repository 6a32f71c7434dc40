//! `dynflare records`, `-p`: the records in the zones, including disabled ones. For a provider that
//! cannot list records, the values last sent.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_cli_common::table::table;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordAttributes, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state_file::LoadedState;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::HintStep;
use dynflare_provider::{Adapter, ProviderZone, RecordFilter};
use dynflare_report::event::LogEvent;
use dynflare_report::json as report;
use dynflare_round_setup as round_setup;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// How many zones are read at the same time, as in a round.
const PARALLEL_ZONES: usize = 32;

/// A row of the listing, for any kind of provider.
struct Row {
    key: RrSetKey,
    content: String,
    attributes: RecordAttributes,
    is_disabled: bool,
}

impl Row {
    fn enabled(key: RrSetKey, content: String, attributes: RecordAttributes) -> Self {
        Self { key, content, attributes, is_disabled: false }
    }
}

/// Lists every zone that contains a configured record.
pub(super) async fn run(settings: &Settings, output: &Output) -> Exit {
    let LoadedState { saved_state, warning, .. } = round_setup::read_saved_state(settings);
    if let Some(warning) = warning {
        output.event(&LogEvent::Notice(warning.to_string()));
    }

    let mut settings = settings.clone();
    // `plan` reports the problems.
    let _problems = settings.set_apps(&saved_state);
    let settings = &settings;

    let listing =
        progress::show_while("reading the records", output, find_records(settings, &saved_state))
            .await;
    let faults = &listing.faults;
    let is_temporary = faults.iter().all(|(_, fault)| fault.class.policy().is_temporary());
    let exit = match (faults.is_empty(), is_temporary) {
        (true, _) => Exit::Success,
        (false, true) => Exit::TemporaryFailure,
        (false, false) => Exit::Failed,
    };

    match output.format {
        OutputFormat::Json => output.json(&value(&listing, exit, output)),
        OutputFormat::Text => print(&listing, output),
    }
    for (account, fault) in faults {
        let head = format!("cannot list the records at {account}");
        output.problem(&Problem::of_fault(head, fault, &output.cleaner));
    }
    exit
}

#[derive(Default)]
struct Listing {
    /// By account, the values last sent to a provider that cannot list records.
    published: BTreeMap<String, Vec<Row>>,
    listed: Vec<(String, ProviderZone, Vec<Row>)>,
    faults: Vec<(String, Fault)>,
}

/// Reads every zone that contains a configured record.
async fn find_records(settings: &Settings, saved_state: &SavedState) -> Listing {
    let network = round_setup::network(settings);
    let accounts = round_setup::open_accounts(settings, &network);
    let mut zones: BTreeMap<(String, ProviderZone), Vec<RrSetKey>> = BTreeMap::new();
    let mut listing = Listing::default();
    let mut failed_zones: BTreeSet<(&str, &DomainName)> = BTreeSet::new();

    announce_zone_lookups(settings, &accounts);
    for record in &settings.records {
        let adapter = &accounts[&record.account];
        if record.zone.as_ref().is_some_and(|zone| failed_zones.contains(&(&record.account, zone)))
        {
            continue;
        }

        if matches!(adapter, Adapter::Push(_)) {
            let published = listing.published.entry(record.account.clone()).or_default();
            let values = saved_state.published(&record.account_rrset_key()).unwrap_or_default();
            let row = |value: &String| {
                Row::enabled(record.key().clone(), value.clone(), RecordAttributes::default())
            };
            published.extend(values.iter().map(row));
            continue;
        }

        match find_zone(adapter, record).await {
            Ok(zone) => {
                zones.entry((record.account.clone(), zone)).or_default().push(record.key().clone());
            }
            Err(fault) => {
                if let Some(zone) = &record.zone {
                    failed_zones.insert((&record.account, zone));
                }
                let fault = explain_fault(adapter, record, fault).await;
                listing.faults.push((record.account.clone(), fault));
            }
        }
    }
    listing.faults.dedup();

    let reads =
        zones.iter().map(|((account, zone), keys)| list_rows(&accounts[account], zone, keys));
    let results: Vec<_> = stream::iter(reads).buffered(PARALLEL_ZONES).collect().await;
    for ((account, zone), (rows, mut faults)) in zones.into_keys().zip(results) {
        faults.dedup();
        if !rows.is_empty() || faults.is_empty() {
            listing.listed.push((account.clone(), zone, rows));
        }
        listing.faults.extend(faults.into_iter().map(|fault| (account.clone(), fault)));
    }

    round_setup::close_accounts(&accounts).await;
    listing
}

/// Lets an adapter list all zones at once if that needs fewer requests.
fn announce_zone_lookups(settings: &Settings, accounts: &BTreeMap<String, Adapter>) {
    let without_id = settings.records.iter().filter(|record| record.zone_id.is_none());
    let zones = without_id.filter_map(|record| Some((&record.account, record.zone.as_ref()?)));
    for (account, count) in zones.unique().counts_by(|(account, _)| account) {
        if let Adapter::Records(adapter) = &accounts[account] {
            adapter.expect_zone_lookups(count);
        }
    }
}

async fn find_zone(adapter: &Adapter, record: &RecordSettings) -> Result<ProviderZone, Fault> {
    if let (Some(name), Some(id)) = (&record.zone, &record.zone_id) {
        return Ok(ProviderZone { name: name.clone(), id: id.clone() });
    }

    let name = record.name();
    match adapter {
        Adapter::Records(records) => records.find_zone(record.zone.as_ref(), name).await,
        Adapter::RrSets(rrsets) => rrsets.find_zone(record.zone.as_ref(), name).await,
        Adapter::Push(_) => unreachable!("push providers have no zones"),
    }
}

/// Explains the fault if the configured zone is the cause.
async fn explain_fault(adapter: &Adapter, record: &RecordSettings, fault: Fault) -> Fault {
    if fault.class != FaultClass::NoSuchZone {
        return fault;
    }
    let Some(zone) = &record.zone else { return fault };

    let explained = adapter.explain_wrong_zone(zone, record.key()).await;
    let Some((zone, explanation)) = explained else { return fault };

    let step = HintStep::write_zone(&record.account, &zone, record.key());
    explanation.with_hint(step.current_words())
}

/// Lists the whole zone, or only the configured names if the provider cannot list a zone. A name
/// that cannot be read does not hide the others.
async fn list_rows(
    adapter: &Adapter,
    zone: &ProviderZone,
    keys: &[RrSetKey],
) -> (Vec<Row>, Vec<Fault>) {
    let mut rows = Vec::new();
    let mut faults = Vec::new();

    match adapter {
        Adapter::Records(records) => match records.list_records(zone, RecordFilter::All).await {
            Ok(records) => {
                rows.extend(
                    records
                        .into_iter()
                        .map(|one| Row::enabled(one.key, one.content, one.attributes)),
                );
            }
            Err(fault) => faults.push(fault),
        },
        Adapter::RrSets(rrsets) => {
            for key in keys {
                match rrsets.list(zone, key).await {
                    Ok(records) => rows.extend(records.into_iter().map(|record| Row {
                        key: key.clone(),
                        content: record.value,
                        attributes: RecordAttributes {
                            ttl: record.ttl,
                            ..RecordAttributes::default()
                        },
                        is_disabled: record.is_disabled,
                    })),
                    Err(fault) => {
                        // All other faults affect every name.
                        let affects_only_this = fault.class == FaultClass::Invalid;
                        faults.push(fault);
                        if !affects_only_this {
                            break;
                        }
                    }
                }
            }
        }
        Adapter::Push(_) => unreachable!("push providers cannot list records"),
    }
    (rows, faults)
}

fn print(listing: &Listing, output: &Output) {
    for (account, zone, rows) in &listing.listed {
        output.line(&format!("{} at {account}", zone.name));
        print_rows(rows, output);
    }
    for (account, rows) in &listing.published {
        output
            .line(&format!("{account} cannot list its records; Dynflare last sent these values:"));
        print_rows(rows, output);
    }
}

fn print_rows(rows: &[Row], output: &Output) {
    let records = rows.iter().sorted_by_key(|row| (&row.key, &row.content));

    let rows = records.map(|record| {
        let RecordAttributes { ttl, proxied, comment, tags: _ } = &record.attributes;
        let disabled = if record.is_disabled { " (disabled)" } else { "" };
        vec![
            format!("  {}", record.key.name),
            record.key.rtype.to_string(),
            ttl.map_or_default(|ttl| if ttl == 1 { "auto".to_owned() } else { ttl.to_string() }),
            proxied.map_or("", |is_proxied| if is_proxied { "yes" } else { "no" }).to_owned(),
            output.cleaner.excerpt(&record.content) + disabled,
            output.cleaner.excerpt(comment.as_deref().unwrap_or_default()),
        ]
    });
    output
        .line(&table(&["  name", "type", "ttl", "proxied", "content", "comment"], rows.collect()));
}

fn value(Listing { published, listed, faults }: &Listing, exit: Exit, output: &Output) -> Value {
    let row_json = |row: &Row| {
        json!({
            "name": row.key.name.as_str(),
            "type": row.key.rtype.as_str(),
            "content": row.content,
            "ttl": row.attributes.ttl,
            "proxied": row.attributes.proxied,
            "comment": row.attributes.comment,
            "tags": row.attributes.tags,
            "disabled": row.is_disabled,
        })
    };
    let records = |rows: &[Row]| rows.iter().map(row_json).collect::<Value>();

    let zones = listed.iter().map(|(account, zone, rows)| {
        let name = zone.name.as_str();
        json!({ "account": account, "zone": name, "id": zone.id, "records": records(rows) })
    });
    let sent = published
        .iter()
        .map(|(account, rows)| json!({ "account": account, "records": records(rows) }));
    let faults = faults.iter().map(|(account, fault)| {
        json!({
            "account": account, "fault": report::fault(fault, &output.cleaner)
        })
    });

    json!({
        "zones": zones.collect::<Value>(),
        "sent": sent.collect::<Value>(),
        "faults": faults.collect::<Value>(),
        "exit": exit.code(),
    })
}
