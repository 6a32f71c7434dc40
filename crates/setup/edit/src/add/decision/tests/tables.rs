//! Tables of existing zones. The user accepts every default, and then both addresses change.
//!
//! The columns are the zone, the typed hostnames, the questions, and the zone at the end.

use crate::add::AddAudience;
use crate::add::decision::tests::home::Home;
use crate::add::decision::{AddNote, decide};
use crate::add::questions::AddQuestions;
use dynflare_testkit::home_zones::describe;
use itertools::Itertools as _;

const FOR_PEOPLE: &str = r"
                               | home   |           | home=44,66
@=4+ www=4+                    | @ new  | Y/n proxy | @=44+ new=44+,66+ www=44+
@=4+,6+ mail=4                 | @ vpn  | Y/n       | @=44+,66+ mail=44 vpn=44,66
*=4+ mail=4                    | mail a | Y/n proxy | *=44+ a=44+,66+ mail=44
*=>@+ @=4+                     | nas    | y/N proxy | *=>@+ @=4+ nas=44+,66+
*=>@ @=4+ mail=4               | nas    | y/N proxy | *=>@ @=4+ mail=4 nas=44+,66+
*=>@ @=4                       | nas    | y/N       | *=>@ @=4 nas=44,66
home=4                         | home   |           | home=44
home=6                         | home   |           | home=66
app=TUNNEL+ nas=LAN shop=VPS+  | home   |           | app=TUNNEL+ home=44,66 nas=LAN shop=VPS+
@=4 mail=4                     | laptop | y/N       | @=4 laptop=44,66 mail=4
@=4 laptop=6                   | laptop | y/N       | @=4 laptop=66
@=4,6 a=4,6 b=4,6 c=4+,6+      | @      | Y/n       | @=44,66 a=44,66 b=44,66 c=44+,66+
";

const FOR_SCRIPTS: &str = r"
@=4+ home=6+ www=4+            | @ home new |       | @=44+,66+ home=44+,66+ new=44,66 www=4+
";

fn check(table: &str, audience: AddAudience) {
    for row in table.lines().filter(|row| !row.is_empty()) {
        let (zone, typed, expected_questions, expected_zone) =
            row.split('|').map(str::trim).collect_tuple().expect("four columns");
        let mut home = Home::new(zone);
        let facts = home.facts(typed);

        let questions = decide(&facts, audience, None).questions;
        assert_eq!(short_form(&questions), expected_questions, "{row}");

        home.change_addresses(&decide(&facts, audience, Some(&questions.preselected_answers())));
        assert_eq!(describe(&home.records), expected_zone, "{row}");
    }
}

fn short_form(questions: &AddQuestions) -> String {
    let mut words = Vec::new();
    if !questions.offered.is_empty() {
        let is_all = questions.offered.iter().all(|offered| offered.is_preselected);
        words.push(if is_all { "Y/n" } else { "y/N" });
    }
    words.extend(questions.proxies.iter().map(|_| "proxy"));
    words.join(" ")
}

#[test]
fn a_person_keeps_what_works_and_what_is_hidden() {
    check(FOR_PEOPLE, AddAudience::Person);
}

#[test]
fn a_script_gets_exactly_the_hostnames_that_it_names() {
    check(FOR_SCRIPTS, AddAudience::Script);
}

#[test]
fn a_hostname_only_leaves_a_wildcard_silently_if_it_keeps_all_addresses() {
    for (zone, expected) in [("*=>@ @=4", true), ("*=>@ @=VPS", false), ("*=>@ @=LAN,6", false)] {
        let facts = Home::new(zone).facts("nas");
        let decision = decide(&facts, AddAudience::Person, None);
        assert_eq!(decision.entries[0].has_matching_wildcard, expected, "{zone}");
    }
}

#[test]
fn a_script_is_warned_about_a_revealed_address() {
    let facts = Home::new("@=4+").facts("vpn");
    let notes = decide(&facts, AddAudience::Script, None).notes;
    assert!(notes.iter().any(|note| matches!(note, AddNote::RevealedAddress(_))));
}
