//! Reads the variables of oznu's docker-cloudflare-ddns.

use crate::draft::{Families, ImportDraft};
use crate::finding::ImportRemark::{Ignored, Lost, Needless};
use crate::ledger::{ImportedCredentials, KnownSettings, SettingTable};
use crate::readers::cloudflare::proxied_setting;
use crate::record::{ImportedRecord, ImportedZone, given_options};
use crate::tree::NamedScalar;
use crate::{mapping, source};

const KNOWN: KnownSettings = &[
    (
        "DNS_SERVER",
        Ignored,
        "Dynflare uses the system's resolver and reads records from the provider",
    ),
    ("INTERFACE", Needless, "the program ignores it if CUSTOM_LOOKUP_CMD is set"),
    (
        "SUBDOMAIN_FILE ZONE_FILE",
        Lost,
        "hostnames from files are not supported; set ZONE or SUBDOMAIN and import again",
    ),
];

const ONE_ADDRESS: &str = "if the interface has several addresses, Dynflare prefers a public one, \
                           and skips temporary and deprecated ones";

/// Reads the variables of one container.
pub(super) fn read_variables(draft: &mut ImportDraft, variables: &SettingTable) -> KnownSettings {
    if let Some(scalar) = variables.harmless_scalar("CRON") {
        draft.set_schedule(&scalar);
    }

    let credentials = credentials(variables);
    let families = variables.choice("RRTYPE", &[("A", Families::V4), ("AAAA", Families::V6)]);
    let options = given_options([
        ("proxied", proxied_setting(draft, variables)),
        ("on_stop", variables.enabled("DELETE_ON_STOP").map(|label| label.with_text("delete"))),
    ]);
    let zone = zone(variables);
    let name = subdomain(variables, zone.as_ref());

    let mut report_unknown = |key: &str| {
        draft.report_lost(&variables.label(key), "it has no known value, so no record is imported");
        KNOWN
    };
    let Some(zone) = zone else { return report_unknown("ZONE") };
    let Some(name) = name else { return report_unknown("SUBDOMAIN") };
    let Some(families) = families else { return report_unknown("RRTYPE") };

    read_source(draft, variables, families);
    let provider = NamedScalar::new("API_KEY", zone.place, "cloudflare");
    if let Some(account) = mapping::account(draft, &provider, &credentials) {
        let zone = ImportedZone::OfRelativeName(zone.text);
        draft.add_record(account, ImportedRecord { name, zone, families, options });
    }
    KNOWN
}

/// `API_KEY` is a global API key if there is an email address, and otherwise a token.
fn credentials(variables: &SettingTable) -> ImportedCredentials {
    let mut credentials = ImportedCredentials::new();
    if let Some(email) = variables.credential_or_file("EMAIL") {
        credentials.insert("email", email);
    }
    if let Some(secret) = variables.credential_or_file("API_KEY") {
        let key = if credentials.contains_key("email") { "key" } else { "token" };
        credentials.insert(key, secret);
    }
    credentials
}

/// The zone. `None` if it is not known, as when a file has priority.
fn zone(variables: &SettingTable) -> Option<NamedScalar> {
    let zone = variables.scalar("ZONE").map(|zone| zone.unquoted());
    if variables.has("ZONE_FILE") { None } else { zone }
}

/// The name relative to the zone. `None` if it is not known, as when a file has priority.
fn subdomain(variables: &SettingTable, zone: Option<&NamedScalar>) -> Option<NamedScalar> {
    let subdomain = variables.scalar("SUBDOMAIN").map(|name| name.unquoted());
    if variables.has("SUBDOMAIN_FILE") {
        return None;
    }

    // Without a subdomain, the record is that of the zone itself. An unknown one must not count as
    // missing.
    let is_apex = !variables.has("SUBDOMAIN") && !variables.is_incomplete;
    if is_apex { zone.map(|zone| zone.with_text("@")) } else { subdomain }
}

fn read_source(draft: &mut ImportDraft, variables: &SettingTable, families: Families) {
    if variables.has("CUSTOM_LOOKUP_CMD") {
        if let Some(scalar) = draft.source_setting(families, variables, "CUSTOM_LOOKUP_CMD") {
            draft.add_source(families, source::classify_command(&scalar.text), &scalar);
        }
    } else if let Some(scalar) = draft.source_setting(families, variables, "INTERFACE") {
        draft.add_interface(families, &scalar);
        draft.report_switched(&scalar, ONE_ADDRESS);
    }
}
