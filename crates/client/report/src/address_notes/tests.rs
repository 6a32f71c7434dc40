//! Which records get a note, and what it advises.

use super::*;
use crate::history::History;
use crate::history_event::{HistoryEvent, HistoryEventDetails};
use crate::human::DetailLevel;
use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load_text};
use dynflare_core::record::RecordType;
use std::path::Path;

const FILE: &str = "dynflare.toml";
const IPV4: &str = "cloudflare:example.org:A:home";
const IPV6: &str = "cloudflare:example.org:AAAA:home";

fn load(environment: &Environment, records: &[&str]) -> Settings {
    let text = format!("version = 1\nrecords = {records:?}\n");
    let file = (Path::new(FILE), text.as_str());
    load_text(environment, &ConfigArguments::default(), file, SecretsToRead::None).expect("valid").0
}

fn in_file(records: &[&str]) -> Settings {
    load(&Environment::default(), records)
}

fn in_variable(records: &str) -> Settings {
    load(&Environment::default().with("RECORDS", records), &[])
}

fn key(name: &str) -> AccountRrSetKey {
    let name = DomainName::parse(&format!("{name}.example.org")).expect("a name");
    AccountRrSetKey {
        account: "cloudflare".into(),
        key: RrSetKey { name, rtype: RecordType::Aaaa },
    }
}

/// A state in which Dynflare has written the AAAA records of these names.
fn written(names: &[&str]) -> SavedState {
    let mut state = SavedState::default();
    for name in names {
        state.note_published(
            &key(name),
            &["2001:db8::1".to_owned()],
            Timestamp::from_secs(1_800_000_000),
        );
    }
    state
}

fn notes(state: &SavedState, settings: &Settings) -> Vec<AddressNote> {
    find(state, Some(settings), &LookedUpRecords::new())
}

#[test]
fn a_written_record_only_gets_a_note_if_the_whole_configuration_lacks_it() {
    let paused = format!("{IPV6}?paused=true");
    for (records, expected) in [
        (vec![IPV4], 1),
        (vec![IPV4, IPV6], 0),
        (vec![IPV4, &paused], 0),
        // The advice would delete the record that the other account updates.
        (vec!["desec:example.org:AAAA:home"], 0),
    ] {
        assert_eq!(notes(&written(&["home"]), &in_file(&records)).len(), expected, "{records:?}");
    }
}

#[test]
fn a_record_that_was_correct_from_the_start_is_not_called_written() {
    let mut state = SavedState::default();
    state.note_published(
        &key("home"),
        &["2001:db8::2".to_owned()],
        Timestamp::from_secs(1_800_000_000),
    );

    let message = group::NoteGroup::all(&notes(&state, &in_file(&[IPV4])))[0].message();
    assert!(message.ends_with("was last seen as 2001:db8::2"), "{message}");
}

#[test]
fn the_headline_counts_records_if_their_name_is_still_configured() {
    let mut state = written(&["home"]);
    let mut policy = key("mail");
    policy.key.rtype = RecordType::Txt;
    state.note_published(&policy, &["v=spf1 -all".to_owned()], Timestamp::from_secs(1_800_000_000));

    let notes = notes(&state, &in_file(&[IPV4]));
    assert_eq!(notes.len(), 2);
    assert_eq!(
        text::with_count("fine", &notes),
        "fine; 1 hostname and 1 record are no longer updated"
    );
}

#[test]
fn a_record_whose_account_was_renamed_gets_one_note() {
    let mut state = written(&["home"]);
    let renamed = AccountRrSetKey { account: "work".into(), ..key("home") };
    state.note_published(
        &renamed,
        &["2001:db8::2".to_owned()],
        Timestamp::from_secs(1_800_000_001),
    );

    let notes = notes(&state, &in_file(&[IPV4]));
    assert_eq!(notes.into_iter().map(|note| note.values).collect_vec(), [["2001:db8::2"]]);
}

#[test]
fn a_lookup_replaces_the_memory_of_a_removed_record() {
    let (state, settings) = (written(&["home"]), in_file(&[IPV4]));
    assert_eq!(keys_to_look_up(&state, &settings), [key("home")].into());

    for (found, expected) in [
        (vec!["2001:db8:0::1"], vec![AddressNoteKind::Removed]),
        (vec!["2001:db8::2"], vec![AddressNoteKind::NotConfigured]),
        (vec![], vec![]),
    ] {
        let values = found.iter().map(ToString::to_string).collect();
        let looked_up = [(key("home"), ExistingValues { values, ..ExistingValues::default() })];
        let notes = find(&state, Some(&settings), &looked_up.into());
        assert_eq!(notes.iter().map(|note| note.kind).collect::<Vec<_>>(), expected, "{found:?}");
    }
}

#[test]
fn a_record_stays_kept_while_only_another_configuration_updates_it() {
    let mut state = written(&["home"]);
    state.note_kept(&key("home"), saving::kept_record(Some(Path::new(FILE))));

    saving::note_configuration(&mut state, &in_variable(IPV6));
    assert_eq!(notes(&state, &in_file(&[IPV4])), []);

    state.note_kept(&key("home"), saving::kept_record(None));
    saving::note_configuration(&mut state, &in_variable(IPV6));
    assert_eq!(notes(&state, &in_file(&[IPV4])).len(), 1);
}

#[test]
fn a_removal_that_only_the_history_has_counts_as_kept() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let removed = vec![RecordIdentity::from(&key("home"))];
    let task =
        HistoryEventDetails::Task { summary: "removed".into(), records: Vec::new(), removed };
    assert!(
        History::open(folder.path())
            .extend(&[HistoryEvent::new(Timestamp::from_secs(1), None, task)])
            .is_none()
    );

    let (mut state, settings) = (written(&["home", "nas"]), in_file(&[IPV4]));
    saving::note_earlier_removals(&mut state, &settings, Some(folder.path()));

    let names: Vec<_> = notes(&state, &settings).into_iter().map(|note| note.record.name).collect();
    assert_eq!(names, ["nas.example.org"]);
    assert!(state.shared_part().is_kept(&key("home")), "other replicas lack the history");
}

#[test]
fn the_new_spelling_keeps_the_options_that_the_other_family_can_have() {
    let settings = in_variable("cloudflare:example.org:A+AAAA:@?ttl=60&host_id=::1&proxied=true");
    assert_eq!(
        advice::for_skipped_record(&settings.records[1], &settings),
        "if you do not need it, delete the record at your DNS provider; to keep it, in RECORDS, \
         write example.org only as `cloudflare:example.org:A:@?ttl=60&proxied=true`"
    );
}

#[test]
fn the_advice_says_that_its_commands_need_the_variables() {
    let notes = notes(&written(&["home"]), &in_variable(IPV4));
    assert!(notes[0].hint.ends_with("--keep-records` with the same variables"), "{notes:?}");
}

#[test]
fn the_advice_never_names_the_mark_of_this_instance() {
    let owner = dynflare_core::desired::OwnerMark::of("other").expect("a valid owner");
    assert!(advice::for_unmanaged_value(Some(&owner)).contains("`dynflare:manual`"));
}

#[test]
fn a_short_report_explains_the_first_notes_and_counts_the_others() {
    let notes = notes(&written(&["a", "b", "c", "d", "e"]), &in_file(&[IPV4]));
    let short = text::problems(&notes, DetailLevel::All);

    assert_eq!(short.len(), 4);
    assert_eq!(short[3].title, "2 more records have notes; `-v` shows all");
    assert_eq!(text::problems(&notes, DetailLevel::Verbose).len(), 5);
    assert_eq!(
        text::with_count("up to date", &notes),
        "up to date; 5 hostnames are no longer updated"
    );
}
