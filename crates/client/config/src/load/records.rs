//! Reads the list `records`. An *entry* is one item of that list. It can stand for several records,
//! such as the A and the AAAA record of a name.

use crate::keys::reader::ConfigReader;
use crate::load::SecretsToRead;
use crate::load::configured_names::{ConfiguredNames, note_definitions, without_selected};
use crate::records::record::{self, RecordSettings};
use crate::records::selector::RecordSelector;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::Origin;
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_core::desired::OwnerMark;
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::split_options;

/// The list of one layer: the file, a variable, or the arguments.
#[derive(Default)]
struct RecordList {
    entries: Vec<LocatedValue>,
    records: Vec<RecordSettings>,
}

/// The records of a configuration with its arguments.
pub(super) struct SelectedRecords {
    /// Those of the topmost layer that has any.
    pub(super) records: Vec<RecordSettings>,
    /// The configured ones that the names on the command line leave out.
    pub(super) unselected: Vec<RecordSettings>,
}

impl ConfigReader<'_> {
    /// Reads the records. Those of the lower layers are only checked.
    pub(super) fn records(&mut self, owner: &OwnerMark, secrets: SecretsToRead) -> SelectedRecords {
        let layers: Vec<&LocatedValue> = self.layers.values("records").collect();

        let mut list = RecordList::default();
        let mut unselected = Vec::new();
        for (position, layer) in layers.iter().enumerate() {
            let below = list;
            list = self.read_list(layer, &below, owner);

            // A name without an account is only an error if this command would update it.
            let is_topmost = position + 1 == layers.len();
            self.complete_names(&mut list.records, is_topmost && secrets.requires_records());
            self.check_records(&mut list.records);

            if let Origin::Argument(_) = layer.location.origin() {
                note_definitions(&mut list.records, &below.records);
                unselected = without_selected(below.records, &list.records);
            }
        }

        if owner.is_named() {
            self.note_unmarked(&list.records);
        }
        SelectedRecords { records: list.records, unselected }
    }

    /// Reads the list of one layer. A name in the arguments keeps the account and the options that
    /// it has in the list `below`.
    fn read_list(
        &mut self,
        layer: &LocatedValue,
        below: &RecordList,
        owner: &OwnerMark,
    ) -> RecordList {
        let entries = self.report_key("records", layer.items()).unwrap_or_default();
        let configured = match layer.location.origin() {
            Origin::Argument(_) => Some(ConfiguredNames::new(&below.records, &below.entries)),
            Origin::Default | Origin::File { .. } | Origin::Variable(_) => None,
        };

        let mut records = Vec::new();
        for (index, entry) in entries.iter().enumerate() {
            let result = match &configured {
                Some(configured) => read_argument(entry, configured, owner),
                None => read_entry(entry, owner),
            };
            match result {
                Ok(parsed) => records.extend(parsed),
                Err(errors) => {
                    let hint = split_hint(layer, &entries, index);
                    self.add_all(errors.into_iter().map(|error| error.with_optional_hint(hint)));
                }
            }
        }

        RecordList { entries, records }
    }
}

/// The hint for an invalid item of a text that was split at commas, if the comma was part of an
/// option or of two types, or if the user has chosen another separator.
fn split_hint(list: &LocatedValue, items: &[LocatedValue], index: usize) -> Option<&'static str> {
    let is_split = matches!(list.value, ConfigValue::Untyped(_));
    if !is_split {
        return None;
    }

    let (without_options, _) = split_options(items[index].text().ok()?);
    let words = without_options.split([' ', '\t', '\n', ';']);
    if words.filter(|word| word.contains('.')).count() > 1 {
        return Some("separate the hostnames with commas, as in `example.org,nas.example.org`");
    }

    let follows_options = index > 0 && items[index - 1].text().is_ok_and(|text| text.contains('?'));
    if follows_options {
        return Some("records are separated by commas; write a comma in an option as `%2C`");
    }

    let fields: Vec<&str> = items[index].text().ok()?.split(':').collect();
    let is_type =
        |field: Option<&&str>| field.is_some_and(|field| field.parse::<RecordType>().is_ok());
    let is_cut_at_type = fields.len() < 4 && (is_type(fields.first()) || is_type(fields.last()));
    is_cut_at_type.then_some("records are separated by commas; combine types with a plus: `A+AAAA`")
}

/// Reads the records that an argument stands for.
fn read_argument(
    argument: &LocatedValue,
    configured: &ConfiguredNames<'_>,
    owner: &OwnerMark,
) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
    let selector = RecordSelector::parse(argument.text().unwrap_or_default());

    let mut records = Vec::new();
    for (entry, configured_account) in configured.resolve(argument) {
        let of_entry = read_entry(&entry, owner)?;
        let Some(account) = configured_account else {
            // The argument is not in the list below, and stands for itself.
            records.extend(of_entry);
            continue;
        };

        for record in of_entry {
            let record = RecordSettings { account: account.to_owned(), ..record };
            // The user may have named only one of the entry's types.
            if selector.selects(&record) {
                records.push(record);
            }
        }
    }
    Ok(records)
}

/// Reads an entry, which is a text, or a table with `record` and its options.
fn read_entry(
    item: &LocatedValue,
    owner: &OwnerMark,
) -> Result<Vec<RecordSettings>, Vec<Diagnostic>> {
    let ConfigValue::Table(entries) = &item.value else {
        item.text().map_err(|error| vec![error.with_key("records")])?;
        return record::parse_record_settings(item, &[], owner);
    };
    let (record, options): (Vec<_>, Vec<_>) =
        entries.iter().cloned().partition(|entry| entry.key == "record");
    let Some(record) = record.first() else {
        let hint = "add `record = \"PROVIDER:ZONE:TYPE:NAME\"`";
        return Err(vec![item.error("`record` is missing").with_hint(hint)]);
    };
    record::parse_record_settings(&record.value, &options, owner)
}
