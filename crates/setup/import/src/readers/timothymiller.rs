//! Reads `config.json` of timothymiller's cloudflare-ddns, its older format
//! (<https://github.com/timothymiller/cloudflare-ddns>).
//!
//! A value can refer to a variable, as in `${CF_DDNS_TOKEN}`. Unless an imported container sets it,
//! the reference is kept for credentials, and the user must fill in other settings.

use crate::draft::{DraftValue, Families, ImportDraft};
use crate::error::ImportError;
use crate::finding::ImportRemark::{self, Lost};
use crate::ledger::{ImportedCredentials, KnownSettings, SettingTable};
use crate::mapping;
use crate::place::ImportPlace;
use crate::readers::cloudflare;
use crate::record::{ImportedRecord, ImportedZone, given_options};
use crate::tree::{NamedScalar, Node, NodeEntry, NodeValue, Syntax};
use itertools::Itertools as _;

const KNOWN: KnownSettings = &[
    ("purgeUnknownRecords=false", ImportRemark::None, ""),
    (
        "purgeUnknownRecords",
        Lost,
        "Dynflare only changes the listed hostnames and never deletes other records",
    ),
    (
        "load_balancer",
        Lost,
        "for each pool, add a record `cloudflare-pool:POOL:A:ORIGIN`, and a table \
         `[providers.cloudflare-pool]` with `account_id` and `token`",
    ),
];

/// The beginning of the names of its variables.
const PREFIX: &str = "CF_DDNS_";

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let mut node = Syntax::Json.read(text, draft.start())?;
    let place = node.place;
    node.convert(&|text| value_of(text, place, draft));
    let keys = draft.ledger.table_of(&node, "");

    let has_a = read_family(draft, &keys, "a", "ip4_provider", Families::V4);
    let has_aaaa = read_family(draft, &keys, "aaaa", "ip6_provider", Families::V6);
    let families = Families::from_switches(has_a, has_aaaa);
    let ttl = keys.scalar("ttl");
    let zones = keys.tables("cloudflare");

    // A name without an identifier is enough for a file with one zone.
    let names = draft.zones.iter().filter(|zone| !zone.contains('='));
    let only_name = if zones.len() == 1 { names.exactly_one().ok().cloned() } else { None };
    for zone in &zones {
        read_zone(draft, zone, families, ttl.as_ref(), only_name.as_ref());
    }
    Ok(KNOWN)
}

/// Adds the address source of a family, and returns whether the family is enabled. It has a switch,
/// and its source can be `none`.
fn read_family(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    switch_key: &str,
    source_key: &str,
    family: Families,
) -> bool {
    let source = draft.source_setting(family, keys, source_key);
    let has_source = cloudflare::add_address_source(draft, family, source.as_ref());
    keys.flag(switch_key, true) == Some(true) && has_source
}

/// The meaning of a text, which can refer to a variable.
fn value_of(text: &str, place: ImportPlace, draft: &ImportDraft) -> DraftValue {
    let value = match text.split_once(PREFIX) {
        Some((before, _)) if before.ends_with("${") => DraftValue::of_template(text, "${", "}"),
        Some((before, _)) if before.ends_with('$') => DraftValue::of_template(text, "$", ""),
        _ => DraftValue::literal_or_variable(text),
    };

    if let DraftValue::Reference(reference) = &value
        && let Some(known) = variable(draft, reference.trim_start_matches("env:"))
        && draft.ledger.count_copy(place, known.len())
    {
        return DraftValue::Literal(known.to_owned());
    }
    value
}

/// An empty value counts as unknown, because an empty name would be the zone itself.
fn variable<'d>(draft: &'d ImportDraft, name: &str) -> Option<&'d str> {
    draft.container_variables.get(name)?.as_deref().filter(|value| !value.is_empty())
}

/// The token, or else the key with its email address.
fn credentials(authentication: &SettingTable) -> ImportedCredentials {
    let api_key = authentication.table("api_key");
    let mut credentials = api_key.credentials(&["api_key", "account_email"]);
    mapping::rename_credential(&mut credentials, "api_key", "key");
    mapping::rename_credential(&mut credentials, "account_email", "email");

    let token = authentication
        .credential("api_token")
        .filter(|token| token.value.literal() != Some("api_token_here"));
    token.map_or(credentials, |token| [("token", token)].into())
}

fn read_zone(
    draft: &mut ImportDraft,
    keys: &SettingTable,
    families: Option<Families>,
    ttl: Option<&NamedScalar>,
    only_name: Option<&String>,
) {
    let label = keys.label("subdomains");
    let provider = NamedScalar::new(&keys.label("authentication").key, label.place, "cloudflare");
    let account = mapping::account(draft, &provider, &credentials(&keys.table("authentication")));

    let id = read_zone_id(draft, keys);
    let zone = zone_name(draft, &id).or(only_name.cloned());
    let is_id_known = !id.is_empty() && !keys.is_unknown("zone_id");
    let zone_id = is_id_known.then(|| keys.label("zone_id").with_text(&id));
    let default_proxied = keys.scalar("proxied");

    if !keys.has("subdomains") {
        draft.report_lost(&label, "it is empty, so there is no record in this zone");
    } else if families.is_none() {
        draft.report_lost(
            &label,
            "IPv4 and IPv6 are both disabled, so these hostnames are not imported",
        );
    }

    for (index, item) in keys.items("subdomains").iter().enumerate() {
        let subdomain = subdomain(draft, item, &format!("{}[{index}]", label.key));
        let (Some((name, proxied)), Some(account), Some(families)) = (subdomain, account, families)
        else {
            continue;
        };

        let name = NamedScalar::new(&label.key, item.place, &name);
        let Some(zone) = &zone else {
            let reason = "the file contains only the ID of the zone; import again with `--zone \
                          example.org`, or for several zones with `--zone ID=example.org`, where \
                          ID is the value or the variable in `zone_id`";
            draft.report_lost(&name, reason);
            continue;
        };

        let options = given_options([
            ("proxied", proxied.or_else(|| default_proxied.clone())),
            ("ttl", ttl.cloned()),
            ("zone_id", zone_id.clone()),
        ]);
        let zone = ImportedZone::OfRelativeName(zone.clone());
        draft.add_record(account, ImportedRecord { name, zone, families, options });
    }
}

/// The identifier of a zone, or the name of the variable that contains it. Empty if it is unknown.
fn read_zone_id(draft: &mut ImportDraft, keys: &SettingTable) -> String {
    let id = match keys.credential("zone_id").map(|id| id.value) {
        Some(DraftValue::Literal(id)) => id,
        Some(DraftValue::Reference(reference)) => reference.trim_start_matches("env:").to_owned(),
        Some(DraftValue::Absent(_)) | None => String::new(),
    };
    if !id.is_empty() && keys.is_unknown("zone_id") {
        let reason = format!(
            "its value comes from the variable `{id}`, which is not in this file; if the token \
             cannot read zones, add `zone_id=…` to each record"
        );
        draft.report(ImportRemark::Missing, &keys.label("zone_id"), reason);
    }
    id
}

/// The name that the user has given for a zone, by its identifier or by the variable with it.
fn zone_name(draft: &ImportDraft, id: &str) -> Option<String> {
    for (hint, name) in draft.zones.iter().filter_map(|zone| zone.split_once('=')) {
        if hint.eq_ignore_ascii_case(id) || variable(draft, hint) == Some(id) {
            return Some(name.to_owned());
        }
    }
    None
}

/// The name of a subdomain, and its own `proxied` setting if it has one. `None` if its name is not
/// known.
fn subdomain(
    draft: &mut ImportDraft,
    item: &Node,
    path: &str,
) -> Option<(String, Option<NamedScalar>)> {
    let table = if matches!(item.value, NodeValue::Map(_) | NodeValue::Null) {
        item.clone()
    } else {
        // A name alone is short for a table.
        let name = NodeEntry { key: "name".to_owned(), place: item.place, node: item.clone() };
        Node { place: item.place, value: NodeValue::Map(vec![name]) }
    };
    let keys = draft.ledger.table_of(&table, &format!("{path}."));
    let name = keys.scalar("name");
    let proxied = keys.scalar("proxied");

    // An empty name is the zone itself, so a missing one must not count as empty.
    if table.find("name").is_none_or(|name| matches!(name.value, NodeValue::Null)) {
        let label = NamedScalar::new(path, item.place, "");
        draft.report_lost(&label, "it has no `name`, so there is no record for it");
        return None;
    }
    if keys.is_unknown("name") {
        return None;
    }
    Some((name.unwrap_or_default().text, proxied))
}
