//! Refuses a script in which a condition decides the hostname, the record type or the proxy.
//!
//! With `PROXY=false; if [ "$1" = --proxy ]; then PROXY=true; fi`, the import cannot know which
//! value the script sends. It therefore reads the script once for each value that such a variable
//! can keep, and compares the records. Other differences do not count: many scripts choose a header
//! or a URL in a condition.

use crate::draft::{Families, ImportDraft};
use crate::error::ImportError;
use crate::place::ImportPlace;
use std::collections::BTreeMap;

/// The highest variant that is read, besides the last one. This keeps the time linear.
const MAX_VARIANT: usize = 8;

/// The hostname, the type and the option `proxied` of each record, with its place.
type Records = BTreeMap<(String, &'static str, Option<String>), ImportPlace>;

/// Fails if the records depend on a condition. `read` imports all files with a
/// [variant](crate::script::ScriptReading::variant), and `file` is the index of a script.
pub(crate) fn check(
    file: usize,
    read: impl Fn(usize) -> Option<ImportDraft>,
) -> Result<(), (usize, ImportError)> {
    let first = read(0);
    let last_variant = first.as_ref().map_or(0, |draft| draft.scripts.last_variant);
    let expected = records(first);

    let variants = (1..=last_variant).filter(|one| *one <= MAX_VARIANT || *one == last_variant);
    for variant in variants {
        let found = records(read(variant));
        if let Some(place) = extra_record(&found, &expected).or(extra_record(&expected, &found)) {
            let message = "a condition in the script decides the hostname, the record type or the \
                           proxy of this update";
            let error = ImportError::at(place, message);
            return Err((file, error.with_hint("enter the hostnames with `dynflare init`")));
        }
    }
    Ok(())
}

fn records(draft: Option<ImportDraft>) -> Records {
    let mut records = Records::new();
    for record in draft.into_iter().flat_map(|draft| draft.records) {
        let proxied = record.option("proxied").map(str::to_owned);
        for family in [Families::V4, Families::V6] {
            if record.families.overlaps(family) {
                let key = (record.full_name(), family.types(), proxied.clone());
                records.insert(key, record.label.place);
            }
        }
    }
    records
}

/// The place of a record that the others lack.
fn extra_record(records: &Records, others: &Records) -> Option<ImportPlace> {
    records.iter().find(|(record, _)| !others.contains_key(record)).map(|(_, place)| *place)
}
