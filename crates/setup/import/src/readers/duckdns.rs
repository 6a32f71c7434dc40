//! Reads the variables of linuxserver's duckdns
//! (<https://docs.linuxserver.io/images/docker-duckdns/>).

use crate::draft::{AddressSource, Families, ImportDraft, ImportPurpose};
use crate::finding::ImportRemark::{Lost, Needless};
use crate::ledger::{KnownSettings, SettingTable};
use crate::mapping;
use crate::readers::reasons::LOG;
use crate::record::{ImportedRecord, ImportedZone};
use crate::tree::NamedScalar;

const KNOWN: KnownSettings = &[
    ("LOG_FILE", Needless, LOG),
    (
        "FILE__SUBDOMAINS",
        Lost,
        "hostnames from files are not supported; set SUBDOMAINS and import again",
    ),
];

/// The values of `UPDATE_IP`. Without it, Duck DNS uses the IPv4 address of the request.
const FAMILIES: &[(&str, Families)] =
    &[("ipv4", Families::V4), ("ipv6", Families::V6), ("both", Families::Both)];

/// Reads the variables of one container.
pub(super) fn read_variables(draft: &mut ImportDraft, variables: &SettingTable) -> KnownSettings {
    let token = variables.credential_or_named_file("TOKEN", "FILE__TOKEN");
    let token = token.or_else(|| variables.credential_or_file("TOKEN"));
    let families = variables.choice("UPDATE_IP", FAMILIES);
    let names = match variables.scalar("SUBDOMAINS") {
        Some(names) if !variables.has("FILE__SUBDOMAINS") => names,
        _ => {
            let reason = "no hostnames are known, so no record is imported";
            draft.report_lost(&variables.label("SUBDOMAINS"), reason);
            return KNOWN;
        }
    };
    let Some(families) = families else { return KNOWN };

    let (source, label) = if variables.has("UPDATE_IP") {
        ("one IP lookup service", variables.label("UPDATE_IP"))
    } else {
        ("Duck DNS", variables.label("SUBDOMAINS"))
    };
    // After a switch, the first line of the log says who is asked.
    if draft.purpose != ImportPurpose::Switch {
        draft.add_source(families, AddressSource::Public(source.to_owned()), &label);
    }

    let provider = NamedScalar::new("TOKEN", names.place, "duckdns");
    let credentials = token.map(|token| ("token", token)).into_iter().collect();
    let Some(account) = mapping::account(draft, &provider, &credentials) else { return KNOWN };
    for name in names.split(&[',']) {
        let zone = ImportedZone::OfRelativeName("duckdns.org".to_owned());
        draft.add_record(account, ImportedRecord { name, zone, families, options: Vec::new() });
    }
    KNOWN
}
