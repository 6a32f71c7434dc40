//! Reads the variables of favonia's cloudflare-ddns, and those of timothymiller's, which are mostly
//! the same.

use crate::draft::{AddressSource, DraftEntry, Families, ImportDraft, ImportPurpose};
use crate::finding::ImportRemark::{Ignored, Lost, Needless};
use crate::ledger::{ImportedCredentials, KnownSettings, SettingTable};
use crate::readers::reasons::{FAMILY_OF_REQUESTS, LOG};
use crate::readers::{expression, own_variables};
use crate::record::{ImportedRecord, ImportedZone, given_options};
use crate::target::DraftTarget;
use crate::text::{split_pair, text_before};
use crate::tool::Tool;
use crate::tree::NamedScalar;
use crate::{mapping, shoutrrr, source};
use itertools::Itertools as _;
use std::net::IpAddr;

const KNOWN: KnownSettings = &[
    (
        "CACHE_EXPIRATION",
        Needless,
        "Dynflare reads records every `audit_interval` and after every change",
    ),
    ("CF_ACCOUNT_ID CLOUDFLARE_ACCOUNT_ID", Needless, "Dynflare finds the zones by their names"),
    ("CF_DDNS_*", Needless, "the import fills in its value where `config.json` uses it"),
    ("DELETE_ON_FAILURE=false", Needless, "a record stays if no address is found"),
    (
        "DELETE_ON_FAILURE",
        Lost,
        "Dynflare never deletes a record because the IP lookup services do not answer",
    ),
    ("EMOJI", Needless, "messages contain no emoji"),
    (
        "IP4_DETECTION_FILTER=keep-all IP6_DETECTION_FILTER=keep-all",
        Needless,
        "it does not limit the addresses",
    ),
    (
        "IP4_DETECTION_FILTER IP6_DETECTION_FILTER",
        Lost,
        "filters are not supported; to refuse addresses, list their networks in `deny`",
    ),
    (
        "IP4_DEFAULT_PREFIX_LEN IP6_DEFAULT_PREFIX_LEN",
        Needless,
        "a record contains a single address, not a prefix",
    ),
    ("QUIET", Needless, LOG),
    ("REJECT_CLOUDFLARE_IPS", Needless, "Dynflare never publishes Cloudflare's own addresses"),
    ("UPDATE_ON_START", Needless, "the command `run` always checks when it starts"),
    ("UPDATE_TIMEOUT", Needless, "every request has a timeout"),
    (
        "MANAGED_WAF_LIST_ITEMS_COMMENT_REGEX",
        Needless,
        "Dynflare recognizes its list items by their comment",
    ),
    (
        "MANAGED_RECORDS_COMMENT_REGEX",
        Lost,
        "Dynflare recognizes its records by the owner name in their comment; if several instances \
         update the same hostname, set `owner`",
    ),
    (
        "SHOUTRRR_FILE",
        Ignored,
        "the URLs are in another file; set them in SHOUTRRR and import again, or add \
         `[notify.NAME]` tables",
    ),
    (
        "WAF_LISTS",
        Lost,
        "for each list, add a record `cloudflare-list:NAME:A+AAAA:@`, and a table \
         `[providers.cloudflare-list]` with `account_id` and a `token` that has Account Filter \
         Lists:Edit",
    ),
    (
        "WAF_LIST_DESCRIPTION WAF_LIST_ITEM_COMMENT",
        Ignored,
        "only the comment of list items can be set: use `comment` in `[providers.cloudflare-list]`",
    ),
];

const ALL_ADDRESSES: &str = "Dynflare leaves out temporary and deprecated addresses, and private \
                             ones next to a public one; if the old client has published these, \
                             delete their records";
const PERMANENT_ADDRESS: &str = "Dynflare prefers a public address of the interface with the \
                                 default route, and skips temporary ones";
const PLAIN_ADDRESS: &str = "Dynflare only uses one address from this source, and the update fails \
                             if that has a prefix length";

/// The values of `UPDATE_CRON` for a single run. The last two are its former names.
const SINGLE_RUN: [&str; 3] = ["@once", "@disabled", "@nevermore"];

/// The variables with lists of names, and the families of these names.
const NAME_VARIABLES: [(&str, Families); 3] =
    [("DOMAINS", Families::Both), ("IP4_DOMAINS", Families::V4), ("IP6_DOMAINS", Families::V6)];

/// Whether favonia's client exits after one update with this value of `UPDATE_CRON`.
pub(crate) fn is_single_run(schedule: &str) -> bool {
    SINGLE_RUN.contains(&schedule.trim())
}

/// Reads the variables of one container.
pub(super) fn read_variables(draft: &mut ImportDraft, variables: &SettingTable) -> KnownSettings {
    if draft.tool == Tool::Favonia && !own_variables::has_own_vote(variables) {
        draft.private_sections.insert(draft.section);
    }
    read_times(draft, variables);
    read_notifications(draft, variables);

    let lists = NAME_VARIABLES
        .into_iter()
        .filter_map(|(name, families)| Some((variables.scalar(name)?, families)))
        .collect_vec();
    let Some((first, _)) = lists.first() else {
        report_no_names(draft, variables);
        return KNOWN;
    };

    let provider = NamedScalar::new("CLOUDFLARE_API_TOKEN", first.place, "cloudflare");
    if let Some(account) = mapping::account(draft, &provider, &credentials(variables)) {
        add_records(draft, variables, account, &lists);
    }
    KNOWN
}

fn report_no_names(draft: &mut ImportDraft, variables: &SettingTable) {
    let label = variables.label("DOMAINS");
    let has_variable = NAME_VARIABLES.iter().any(|(name, _)| variables.has(name));
    if draft.tool == Tool::Timothymiller && !has_variable {
        // Its first version has no variables for names.
        draft.report_settings_file(&label);
    } else {
        draft.report_lost(&label, "no hostnames are known, so no record is imported");
        variables.explain_rest(Ignored, "it has no effect without hostnames");
    }
}

fn credentials(variables: &SettingTable) -> ImportedCredentials {
    let older = variables.credential_or_file("CF_API_TOKEN");
    let newer = variables.credential_or_file("CLOUDFLARE_API_TOKEN");
    newer.or(older).map(|token| ("token", token)).into_iter().collect()
}

/// Adds the names in all lists, with their address sources.
fn add_records(
    draft: &mut ImportDraft,
    variables: &SettingTable,
    account: usize,
    lists: &[(NamedScalar, Families)],
) {
    let has_v4 = read_family(draft, variables, "IP4", Families::V4);
    let has_v6 = read_family(draft, variables, "IP6", Families::V6);
    let proxied_condition = proxied_setting(draft, variables);
    let common_options = given_options([
        ("ttl", variables.scalar("TTL")),
        ("comment", variables.scalar("RECORD_COMMENT")),
        ("on_stop", variables.enabled("DELETE_ON_STOP").map(|label| label.with_text("delete"))),
    ]);

    for (list, families) in lists {
        let enabled = Families::from_switches(has_v4 && families.v4(), has_v6 && families.v6());
        let Some(families) = enabled else {
            let reason = "this IP version is disabled, so these hostnames are left out";
            draft.report_ignored(list, reason);
            continue;
        };

        for entry in split_names(&list.text) {
            let (name, host_ids) = match entry.split_once('{') {
                Some((name, attributes)) => (name, host_ids(draft, list, attributes)),
                None => (entry, Some(Vec::new())),
            };
            let name = &expression::with_plain_dots(name);
            let mut options = common_options.clone();
            if let Some(condition) = &proxied_condition
                && let Some(proxied) = evaluate_condition(draft, condition, name)
            {
                options.push(("proxied", proxied));
            }

            let name = list.with_text(name);
            let record = ImportedRecord { name, zone: ImportedZone::Unknown, families, options };
            add_with_host_ids(draft, variables, account, record, host_ids);
        }
    }
}

/// `PROXIED`. Without it, the safe default applies, which refuses a new direct record next to
/// proxied ones. But with `DELETE_ON_STOP`, the old client deletes its direct records when the user
/// switches, and they must come back.
pub(super) fn proxied_setting(
    draft: &ImportDraft,
    variables: &SettingTable,
) -> Option<NamedScalar> {
    if variables.has("PROXIED") || draft.purpose != ImportPurpose::Switch {
        return variables.scalar("PROXIED");
    }
    variables.enabled("DELETE_ON_STOP").map(|label| label.with_text("false"))
}

/// Reads the address source of a family. Returns whether the family is enabled.
fn read_family(
    draft: &mut ImportDraft,
    variables: &SettingTable,
    prefix: &str,
    family: Families,
) -> bool {
    let mut setting =
        |end: &str| draft.source_setting(family, variables, &format!("{prefix}_{end}"));
    // Older versions of favonia's program have the names with `POLICY`.
    let older = setting("POLICY");
    let newer = setting("PROVIDER");
    add_address_source(draft, family, newer.or(older).as_ref())
}

/// Adds a record. Host parts only apply to AAAA, which is left out if they are unknown (`None`).
fn add_with_host_ids(
    draft: &mut ImportDraft,
    variables: &SettingTable,
    account: usize,
    record: ImportedRecord,
    host_ids: Option<Vec<String>>,
) {
    if !record.families.v6() || host_ids.as_ref().is_some_and(Vec::is_empty) {
        return draft.add_record(account, record);
    }
    if record.families.v4() {
        draft.add_record(account, record.with_families(Families::V4));
    }
    let Some(host_ids) = host_ids else { return };

    let mut aaaa = record.with_families(Families::V6);
    for id in &host_ids {
        aaaa.options.push(("host_id", record.name.with_text(id)));
    }
    if let Some(length) = variables.scalar("IP6_DEFAULT_PREFIX_LEN")
        && length.text != "64"
    {
        aaaa.options.push(("prefix_len", length));
    }
    draft.add_record(account, aaaa);
}

/// Evaluates a condition for this name; the result is `true` or `false` as text.
fn evaluate_condition(
    draft: &mut ImportDraft,
    condition: &NamedScalar,
    name: &str,
) -> Option<NamedScalar> {
    // An invalid hostname is reported with its record.
    let name = expression::parse_name(name)?;
    let has_inclusive_sub = draft.tool == Tool::Timothymiller;
    let is_true = expression::is_true(&condition.text, &name, has_inclusive_sub)
        .or_else(|| condition.as_bool());

    let reason =
        "expected true, false or a condition with valid hostnames, such as `is(www.example.org)`";
    let is_true = draft.require(is_true, condition, reason)?;
    Some(condition.with_text(&is_true.to_string()))
}

/// Splits a list of names at commas and spaces, except in front of `{…}` and inside it.
fn split_names(text: &str) -> Vec<&str> {
    let mut entries = Vec::new();
    let mut rest = text.trim_start_matches(expression::is_separator);
    while !rest.is_empty() {
        let name_end = rest.find(|c| c == '{' || expression::is_separator(c)).unwrap_or(rest.len());
        let end = if rest[name_end..].trim_start().starts_with('{') {
            rest.find('}').map_or(rest.len(), |at| at + 1)
        } else {
            name_end
        };

        entries.push(&rest[..end]);
        rest = rest[end..].trim_start_matches(expression::is_separator);
    }
    entries
}

/// The host parts of `{hostid6=[::1,mac(00-00-5e-00-53-01)]}`.
///
/// `None` if the attribute is unknown. The IPv6 address of the name is then unknown too.
fn host_ids(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    attributes: &str,
) -> Option<Vec<String>> {
    let inside = attributes.trim().trim_end_matches('}').trim();
    let value = inside.strip_prefix("hostid6").and_then(|rest| rest.trim_start().strip_prefix('='));
    let reason = "unknown option in `{…}` after the hostname, so its AAAA record is not imported";
    let value = draft.require(value, scalar, reason)?;

    let value = value.trim().trim_start_matches('[').trim_end_matches(']');
    let ids = value.split(',').map(|id| id.trim().replace('-', ":")).filter(|id| !id.is_empty());
    let (preserved, ids): (Vec<_>, Vec<_>) = ids.partition(|id| id == "preserve");

    let is_supported = preserved.is_empty() || ids.is_empty();
    let reason = "`preserve` cannot be combined with other values of `hostid6`; write this \
                  machine's own host part instead, such as `::1`";
    draft.require(is_supported.then_some(ids), scalar, reason)
}

/// Adds the address source of a family, if one is set. Returns whether the family is enabled.
pub(super) fn add_address_source(
    draft: &mut ImportDraft,
    families: Families,
    scalar: Option<&NamedScalar>,
) -> bool {
    let Some(scalar) = scalar else { return true };

    let (kind, rest) = split_pair(&scalar.text, ':');
    let source = match kind.trim() {
        "none" | "unmanaged" => return false,
        "static.empty" => {
            let setting = if draft.purpose == ImportPurpose::Switch {
                "DYNFLARE_ON_NO_ADDRESS=delete"
            } else {
                "on_no_address = \"delete\""
            };
            let reason = format!(
                "not supported; to delete records when there is no address, set `{setting}`"
            );
            draft.report_lost(scalar, reason);
            return false;
        }
        "cloudflare.trace" | "cloudflare" | "" => {
            AddressSource::Public(source::CLOUDFLARE.to_owned())
        }
        "cloudflare.doh" => AddressSource::Public(source::CLOUDFLARE_DNS.to_owned()),
        "ipify" => AddressSource::Public("ipify".to_owned()),
        "local" => {
            draft.report_switched(scalar, PERMANENT_ADDRESS);
            AddressSource::Custom("interface".to_owned())
        }
        "local.iface" if draft.tool == Tool::Favonia => {
            draft.report_changed(scalar, ALL_ADDRESSES);
            AddressSource::Custom(format!("interface:{}?all", rest.trim()))
        }
        "local.iface" | "local.iface.stable" => {
            AddressSource::Custom(format!("interface:{}", rest.trim()))
        }
        "url" => source::classify_url(rest.trim()),
        "url.via4" if families == Families::V4 => source::classify_url(rest.trim()),
        "url.via6" if families == Families::V6 => source::classify_url(rest.trim()),
        "url.via4" | "url.via6" => draft.unsupported_source(scalar, FAMILY_OF_REQUESTS),
        "static" | "literal" => static_source(draft, families, scalar, rest),
        "file" => AddressSource::Custom(format!("file:{}", rest.trim())),
        _ => draft.unsupported_source(scalar, "unknown address source"),
    };

    if let AddressSource::Custom(spec) = &source
        && (spec.starts_with("file:") || spec.starts_with("url:"))
    {
        draft.report_switched(scalar, PLAIN_ADDRESS);
    }
    draft.add_source(families, source, scalar);
    true
}

/// The source for a list of fixed addresses, which can have prefix lengths.
fn static_source(
    draft: &mut ImportDraft,
    families: Families,
    scalar: &NamedScalar,
    list: &str,
) -> AddressSource {
    let bare = list.split(',').map(|one| text_before(one.trim(), '/')).unique().collect_vec();

    let addresses = bare.iter().filter_map(|text| text.parse::<IpAddr>().ok());
    if !addresses.map(|address| address.is_ipv4()).all_unique() {
        return draft.unsupported_source(scalar, "only one fixed address is supported");
    }
    if families == Families::V6 && list.contains('/') {
        let reason = "the prefix length is ignored; for `hostid6`, set IP6_DEFAULT_PREFIX_LEN";
        draft.report_changed(scalar, reason);
    }
    AddressSource::Custom(format!("static:{}", bare.join(",")))
}

fn read_times(draft: &mut ImportDraft, variables: &SettingTable) {
    if let Some(scalar) = variables.harmless_scalar("UPDATE_CRON") {
        // A switched container makes a single run by itself.
        if draft.purpose != ImportPurpose::Switch || !is_single_run(&scalar.text) {
            draft.set_schedule(&scalar);
        }
    }
    // `schedule_timezone` is only valid together with `schedule`. A switched container still has
    // `TZ`, which must not stop it if it is unknown.
    if draft.purpose != ImportPurpose::Switch
        && draft.settings.iter().any(|setting| setting.key == "schedule")
        && let Some(zone) = variables.harmless_scalar("TZ")
    {
        draft.set("schedule_timezone", &zone.text, &zone);
    }
    if let Some(scalar) = variables.harmless_scalar("DETECTION_TIMEOUT") {
        let seconds = crate::time::parse_seconds(&scalar.text);
        if let Some(seconds) = seconds.filter(|seconds| (1..=300).contains(seconds)) {
            draft.set("deadline", crate::time::format_duration(seconds), &scalar);
        } else {
            let reason =
                "the time limit must be between 1 second and 5 minutes, so the default applies";
            draft.report_ignored(&scalar, reason);
        }
    }
}

/// Reads monitoring pings and notification targets.
fn read_notifications(draft: &mut ImportDraft, variables: &SettingTable) {
    for (name, kind) in [("HEALTHCHECKS", "healthchecks"), ("UPTIMEKUMA", "kuma")] {
        if let Some(url) = variables.harmless_scalar(name) {
            add_ping_target(draft, kind, &url);
        }
    }

    // favonia's client only starts if the file has the same URLs as `SHOUTRRR`. A user who has added
    // Dynflare's variable may keep the old one, in order to go back.
    if variables.has("SHOUTRRR") || variables.has("DYNFLARE_NOTIFY_FILE") {
        variables.harmless_scalar("SHOUTRRR_FILE");
    }
    let Some(scalar) = variables.harmless_scalar("SHOUTRRR") else { return };

    for (text, place) in scalar.text.lines().zip(scalar.place.onwards()) {
        let urls = text.split_whitespace().map(|url| url.trim_matches(','));
        for url in urls.take_while(|url| !url.starts_with('#')).filter(|url| !url.is_empty()) {
            shoutrrr::add(draft, &NamedScalar::new(&scalar.key, place, url));
        }
    }
}

/// Adds a target that is pinged.
pub(super) fn add_ping_target(draft: &mut ImportDraft, kind: &'static str, url: &NamedScalar) {
    let entries = vec![DraftEntry::secret("ping_url", &url.text, url.place)];
    draft.add_target(url.place, DraftTarget { entries, ..DraftTarget::new(kind) });
}
