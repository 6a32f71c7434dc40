//! The hints of the notes. Each says how to delete the address, and how to keep it.

use crate::hostname_search::{is_from_configuration_tab, record_list};
use dynflare_config::{Origin, RecordSettings, Settings, StrandedRecord};
use dynflare_core::desired::{OwnerMark, Ownership};
use dynflare_core::record::RecordType;
use dynflare_messages::container;
use dynflare_messages::shell::{CommandReader, quote};
use dynflare_messages::step::HintStep;
use dynflare_provider::ProviderEntry;
use itertools::Itertools as _;

const DELETE: &str = "if you do not need it, delete the record at your DNS provider";
const IGNORE: &str = "otherwise, ignore this note";
const IF_IN_USE: &str = "if the hostname or an alias of it is still in use";
const UNNOTICED: &str =
    "Dynflare cannot see the deletion in DNS, so an update may restore the record";
const ADD_AGAIN: &str =
    "add the record again, because this provider restores a deleted A record with each update";
const STILL_FOLLOWS: &str = "it follows your IP address because of `update_unlisted`; if that is \
                             intended, ignore this note, or add the hostname again";
const CHANGE_TAB: &str = "add the hostname on the app's Configuration tab, or remove all \
                          hostnames there to use those of the web UI";
const OTHER_FAMILY_URL: &str = "https://github.com/dynflare/dynflare/blob/main/docs/reference/rules.md#the-other-family-at-write-only-providers";

/// The marks for an address of another machine. This instance can only have one of them itself.
const OTHER_MARKS: [&str; 2] = ["dynflare:other", "dynflare:manual"];

/// The hint for an address next to the managed one. `owner` is this instance's mark, if the
/// provider has marks.
pub(super) fn for_unmanaged_value(owner: Option<&OwnerMark>) -> String {
    let is_of_others =
        |mark: &&str| owner.is_some_and(|owner| owner.ownership_of(mark) == Ownership::Others);

    match OTHER_MARKS.into_iter().find(is_of_others) {
        Some(mark) => format!(
            "{DELETE}; to keep it, write `{mark}` into its comment, or set `owner` in the Dynflare \
             instance that updates it"
        ),
        None => format!("{DELETE}; {IGNORE}"),
    }
}

/// The hint for addresses that DNS returns, although the provider does not list them.
pub(super) fn for_unlisted_addresses() -> String {
    "look for a forwarding, an alias or a template at your DNS provider, because DNS returns more \
     addresses than the provider lists; if you want them, ignore this note"
        .to_owned()
}

/// The hint for the forwardings, aliases and templates that the provider lists.
pub(super) fn for_provider_entries(entries: &[ProviderEntry]) -> String {
    let steps = entries.iter().map(|entry| &entry.removal).unique().join(", and ");
    format!("if you do not need it, {steps}; {IGNORE}")
}

/// The hint for a further address at a write-only provider that has forwardings with this name.
pub(super) fn for_possible_forwarding(term: &str) -> String {
    format!(
        "if you do not need it, delete the hostname's {term} or its second A record at your DNS \
         provider; {IGNORE}"
    )
}

/// The hint for a further address of the interface that is the record's source. `owner` is this
/// instance's mark, if the provider has marks.
pub(super) fn for_address_of_interface(owner: Option<&OwnerMark>) -> String {
    let marking = owner
        .map_or_default(|mark| format!(", and write `{mark}` into the comment of each record"));
    format!(
        "to update all addresses of the interface, {}{marking}; otherwise, delete the record at \
         your DNS provider",
        HintStep::AddSourceOption("all").current_words()
    )
}

/// Who deletes a record that the configuration no longer has.
#[derive(Clone, Copy)]
pub(super) enum DeletionMethod {
    Command,
    ByHand,
    /// DNS does not show the deletion, so updates of the other family may still send the address.
    ByHandUnnoticed,
    /// The provider creates the record with each update of the other family.
    Impossible,
}

/// Such records of one name.
pub(super) struct RemovedRecords<'a> {
    /// The name with their types.
    pub(super) selector: String,
    /// Those that an ended app has left behind, at all accounts.
    pub(super) stranded: &'a [StrandedRecord],
    /// Whether `update_unlisted` still gives them new addresses. Dismissing the note ends that.
    pub(super) follows: bool,
    pub(super) deletion: DeletionMethod,
    pub(super) may_have_other_job: bool,
}

impl RemovedRecords<'_> {
    pub(super) fn hint(&self, settings: &Settings) -> String {
        if is_from_configuration_tab(settings) {
            return CHANGE_TAB.to_owned();
        }

        let keep = remove_step(&self.selector, "--keep-records", settings);
        if self.follows {
            return format!("{STILL_FOLLOWS}; to stop that and dismiss this note, {keep}");
        }

        let dismiss = format!("to dismiss this note, {keep}");
        let delete = remove_step(&self.selector, "--delete-records", settings);

        let steps = match self.deletion {
            DeletionMethod::Command if self.stranded.is_empty() => {
                format!("to delete the record, {delete}; to keep it, {keep}")
            }
            DeletionMethod::Command => format!("to delete the record, {delete}; {dismiss}"),
            DeletionMethod::ByHand => format!("{DELETE}; {dismiss}"),
            DeletionMethod::ByHandUnnoticed => {
                format!("{DELETE}; {dismiss}; {UNNOTICED}: see {OTHER_FAMILY_URL}")
            }
            DeletionMethod::Impossible => format!("{ADD_AGAIN}; {dismiss}"),
        };

        if self.stranded.is_empty() {
            return self.with_condition(steps);
        }
        format!("{}; {steps}", for_stranded_records(self.stranded, settings))
    }

    /// The same without commands.
    pub(super) fn page_advice(&self, settings: &Settings) -> String {
        if is_from_configuration_tab(settings) {
            return CHANGE_TAB.to_owned();
        }

        if self.follows {
            return format!("{STILL_FOLLOWS}; if you dismiss this note, it no longer follows");
        }

        let steps = match self.deletion {
            DeletionMethod::Command | DeletionMethod::ByHand => DELETE.to_owned(),
            DeletionMethod::ByHandUnnoticed => {
                format!("{DELETE}; {UNNOTICED} ({OTHER_FAMILY_URL})")
            }
            DeletionMethod::Impossible => ADD_AGAIN.to_owned(),
        };

        if self.stranded.is_empty() {
            return self.with_condition(steps);
        }
        format!("its app has stopped; {IF_IN_USE}, add it again; {steps}")
    }

    fn with_condition(&self, steps: String) -> String {
        if self.may_have_other_job {
            format!("another job may still update it; otherwise, {steps}")
        } else {
            steps
        }
    }
}

/// How to keep updating the records of a hostname whose app has ended.
pub fn for_stranded_records(records: &[StrandedRecord], settings: &Settings) -> String {
    let step = HintStep::Add(StrandedRecord::config_entries(records));
    let list = record_list(settings);
    format!("{IF_IN_USE}, {}", step.words_with(&list, |words| command_step(words, settings)))
}

/// The step for removed records. `option` decides about their values.
pub fn remove_step(selector: &str, option: &str, settings: &Settings) -> String {
    command_step(&format!("remove {} {option}", quote(selector)), settings)
}

/// The step that runs a command with this configuration. It names the files at once, because the
/// reader of a saved hint may have others, and could then remove a name that is still in use.
fn command_step(arguments: &str, settings: &Settings) -> String {
    let arguments = CommandReader::current().with_files(arguments);
    // All commands in a running container get its variables.
    let has_records_variable =
        matches!(settings.records_origin, Origin::Variable(_)) && !container::has_daemon();
    format!("run `dynflare {arguments}`{}", settings.same_options_clause(has_records_variable))
}

/// The hint for the values of a record that is skipped.
pub fn for_skipped_record(record: &RecordSettings, settings: &Settings) -> String {
    let (Some(family), None) = (record.key().rtype.family(), &record.app) else {
        return format!("{DELETE}; {IGNORE}");
    };
    keeping_hint(record, family.other().into(), settings)
}

/// The hint for a record of the other address type, if the configuration only has `record` for its
/// name.
pub(super) fn for_missing_family(record: &RecordSettings, settings: &Settings) -> String {
    keeping_hint(record, record.key().rtype, settings)
}

fn keeping_hint(record: &RecordSettings, staying: RecordType, settings: &Settings) -> String {
    let step = HintStep::KeepOtherType(record.step_hostname(), staying);
    let words = step.words_with(&record.list(), |words| command_step(words, settings));
    format!("{DELETE}; to keep it, {words}")
}
