//! Tables of existing zones. The user accepts every default, says yes if there is none, and then
//! both addresses change.
//!
//! The columns are the zone, the typed hostnames, the questions, and the zone at the end. The
//! question `proxy?` has no default, and the user chooses the proxy.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use crate::add::AddAudience;
use crate::add::decision::tests::home::Home;
use crate::add::decision::tests::verdicts::{needs_consent, note_verdicts};
use crate::add::decision::{AddNote, decide};
use crate::add::facts::{AddFacts, TypeRequest};
use crate::add::questions::{AddQuestions, OfferDefault};
use crate::unlisted_names::MAX_OFFERED;
use dynflare_core::record::RecordType;
use dynflare_testkit::home_zones::{describe, parse};
use itertools::Itertools as _;

const FOR_PEOPLE: &str = r"
                               | home   |           | home=44,66
@=4+ www=4+                    | @ new  | Y/n proxy | @=44+ new=44+,66+ www=44+
@=4+,6+ mail=4                 | @ vpn  | Y/n       | @=44+,66+ mail=44 vpn=44,66
*=4+ mail=4                    | mail a | Y/n proxy | *=44+ a=44+ mail=44
*=>@+ @=4+                     | nas    | y/n proxy | *=>@+ @=44+ nas=44+,66+
*=>@ @=4+ mail=4               | nas    | y/n proxy | *=>@ @=44+ mail=44 nas=44+,66+
*=>@ @=4                       | nas    | y/n       | *=>@ @=44 nas=44,66
home=4                         | home   |           | home=44
home=6                         | home   |           | home=66
app=TUNNEL+ nas=LAN shop=VPS   | home   | proxy?    | app=TUNNEL+ home=44+,66+ nas=LAN shop=VPS
app=TUNNEL                     | home   |           | app=TUNNEL home=44,66
app=TUNNEL+ mail=4             | new    | y/n       | app=TUNNEL+ mail=44 new=44,66
www=>home.net+                 | vpn    | proxy?    | vpn=44+,66+ www=>home.net+
shop=VPS+                      | home   | proxy?    | home=44+,66+ shop=VPS+
@=OLD4+                        | new    | proxy?    | @=OLD4+ new=44+,66+
@=OLD4+                        | lan    |           | @=OLD4+ lan=LAN
@=OLD4+                        | a lan  | proxy?    | @=OLD4+ a=44+,66+ lan=LAN
@=OLD4+ mail=4                 | new    | y/n       | @=OLD4+ mail=44 new=44,66
@=OLD4+ vpn=OLD4               | vpn    | y/n proxy? | @=44+ vpn=44+
@=OLD4+ vpn=OLD4               | vpn a  | y/n proxy? proxy? | @=44+ a=44+,66+ vpn=44+
@=OLD4+ mail=OLD4              | @ a    | y/n proxy? | @=44+ a=44+,66+ mail=44
@=4+ old=VPS                   | old    | y/n proxy? | @=44+ old=44+
@=4+ vpn=4                     | vpn    | Y/n       | @=44+ vpn=44
@.net=OLD4+                    | @.net a | proxy?   | @.net=44+ a=44+,66+
@=4 mail=4                     | home   | y/n       | @=44 home=44,66 mail=44
@=4 mail=4 nas=6               | @      | y/n       | @=44 mail=44 nas=66
@=OLD4 mail=OLD4 shop=VPS      | @      | y/n       | @=44 mail=44 shop=VPS
@=4 mail=4 www=>@              | www    | Y/n       | @=44 mail=44 www=>@
@.net=4 www=>@.net             | www    |           | @.net=44 www=>@.net
@=4 @.net=4                    | @      | y/n       | @=44 @.net=44
@.net=4+                       | vpn    | y/n proxy | @.net=44+ vpn=44+,66+
@=6+                           | new    | y/n proxy | @=66+ new=66+
@=6+ mail=4+                   | new    | y/n proxy | @=66+ mail=44+ new=44+,66+
home=OLD6                      | home   |           | home=66
*=>gw+ gw=6                    | new    | y/n proxy | *=>gw+ gw=66 new=66+
@=4+,6+                        | lan    |           | @=4+,6+ lan=LAN
@=4+                           | @ lan  |           | @=44+ lan=LAN
@=4+,6+ vpn=4,6                | lan    |           | @=4+,6+ lan=66,LAN vpn=4,6
@=4+ nas=LAN                   | nas    | y/n proxy | @=44+ nas=44+
@=4+ nas=LAN shop=VPS          | new    | y/n proxy | @=44+ nas=LAN new=44+,66+ shop=VPS
@=4,6 a=4,6 b=4,6 c=4+,6+      | @      | Y/n       | @=44,66 a=44,66 b=44,66 c=44+,66+
";

const BEHIND_CGNAT: &str = r"
                               | home   |           | home=44,66
home=4                         | home   |           | home=44,66
home=4+                        | home   |           | home=44+
home=4 www=6+                  | home   | y/N       | home=44 www=6+
home=4,6                       | home   |           | home=44,66
home=OLD4,6                    | home   |           | home=44,66
home=OLD4                      | home   |           | home=44,66
home=OLD6+                     | home   |           | home=66+
@=4 mail=4                     | @      | y/N       | @=44,66 mail=4
*=VPS+                         | new    | proxy     | *=VPS+ new=66+
@=4+                           | new    | y/N proxy | @=4+ new=44+,66+
";

const BEHIND_CGNAT_WITHOUT_IPV6: &str = r"
home=4                         | home   |           | home=44
*=VPS+                         | new    | proxy     | *=VPS+ new=44+
";

const FOR_SCRIPTS: &str = r"
@=4+ home=6+ mail=4            | @ home new |       | @=44+ home=66+ mail=4 new=44,66
vpn=OLD4                       | vpn    |           | vpn=44
@=4+,6+                        | lan    |           | @=4+,6+ lan=LAN
@=4+                           | lan    |           | @=4+ lan=66,LAN
@=OLD4+                        | new    |           | @=OLD4+ new=44,66
@=4+ old=VPS                   | old    |           | @=4+ old=44
";

fn check(table: &str, audience: AddAudience, connection: &Home) {
    let mut wrong_rows = Vec::new();
    for row in table.lines().filter(|row| !row.is_empty()) {
        let (zone, typed, expected_questions, expected_zone) =
            row.split('|').map(str::trim).collect_tuple().expect("four columns");
        let mut home = Home { records: parse(zone), ..*connection };
        let facts = home.facts(typed);

        let questions = decide(&facts, audience, None).expect(row).questions;
        let mut answers = questions.preselected_answers();
        if questions.offer_default.is_none() {
            answers.selected.extend(questions.offered.iter().map(|one| one.name().clone()));
        }
        home.change_addresses(&decide(&facts, audience, Some(&answers)).expect(row));

        let asked = short_form(&questions);
        let zone = describe(&home.records);
        if asked != expected_questions || zone != expected_zone {
            wrong_rows.push(format!("{row}\n  but got: {asked} | {zone}"));
        }
    }
    assert!(wrong_rows.is_empty(), "{}", wrong_rows.join("\n"));
}

fn short_form(questions: &AddQuestions) -> String {
    let mut words = Vec::new();
    if !questions.offered.is_empty() {
        words.push(match questions.offer_default {
            Some(OfferDefault::All) => "Y/n",
            Some(OfferDefault::Nothing) => "y/N",
            None => "y/n",
        });
    }
    for question in &questions.proxies {
        words.push(if question.has_default() { "proxy" } else { "proxy?" });
    }
    words.join(" ")
}

#[test]
fn a_person_keeps_what_works_and_what_is_hidden() {
    check(FOR_PEOPLE, AddAudience::Person, &Home::new(""));
}

#[test]
fn behind_cgnat_a_hostname_gets_ipv6_and_no_dead_a_record() {
    let home = Home { is_behind_cgnat: true, ..Home::new("") };
    check(BEHIND_CGNAT, AddAudience::Person, &home);
    check(BEHIND_CGNAT_WITHOUT_IPV6, AddAudience::Person, &Home { has_ipv6: false, ..home });
}

#[test]
fn a_script_gets_exactly_the_hostnames_that_it_names() {
    for is_behind_cgnat in [false, true] {
        check(FOR_SCRIPTS, AddAudience::Script, &Home { is_behind_cgnat, ..Home::new("") });
    }
}

#[test]
fn an_alias_is_refused_unless_its_target_has_our_address() {
    for zone in ["@=VPS www=>@", "@=OLD4 www=>@", "www=>@"] {
        let facts = Home::new(zone).facts("www");
        let refused = decide(&facts, AddAudience::Person, None).err().expect(zone);
        assert_eq!(refused.target.as_str(), "example.org");
    }
}

#[test]
fn the_limit_of_the_offer_applies_to_each_zone() {
    let many = (0..=MAX_OFFERED).map(|number| format!("host{number}.net=4")).join(" ");
    let facts = Home::new(&format!("mail=4 {many}")).facts("home");
    let decision = decide(&facts, AddAudience::Person, None).expect("accepted");

    let offered = decision.questions.offered.iter().map(|one| one.name().as_str()).collect_vec();
    assert_eq!(offered, ["mail.example.org"]);
    let is_about_the_others =
        |note: &AddNote<'_>| matches!(note, AddNote::Unlisted(names) if names.len() == 51);
    assert!(decision.notes.iter().any(is_about_the_others));
}

#[test]
fn ipv6_is_only_advised_on_a_machine_that_has_it() {
    for has_ipv6 in [false, true] {
        let facts = Home { has_ipv6, ..Home::new("home=4") }.facts("home");
        let notes = decide(&facts, AddAudience::Person, None).expect("accepted").notes;
        let advice = notes.iter().find_map(|note| match note {
            AddNote::OneType { can_add_other, .. } => Some(*can_add_other),
            _ => None,
        });
        assert_eq!(advice, Some(has_ipv6));
    }
}

#[test]
fn a_hostname_only_leaves_a_wildcard_silently_if_it_keeps_all_addresses() {
    for (zone, expected) in [("*=>@ @=4", true), ("*=>@ @=VPS", false), ("*=>@ @=LAN,6", false)] {
        let facts = Home::new(zone).facts("nas");
        let decision = decide(&facts, AddAudience::Person, None).expect("accepted");
        assert_eq!(decision.entries[0].has_matching_wildcard, expected, "{zone}");
    }
}

#[test]
fn a_script_is_refused_if_it_would_reveal_an_address() {
    for (zone, typed, expected) in [
        ("@=4+", "vpn", true),
        ("@=4+", "@ vpn", true),
        ("*=VPS+", "vpn", true),
        ("@=4+ nas=LAN", "nas", true),
        ("@=4+,6+ vpn=4", "vpn", false),
        ("@=OLD4+ mail=OLD4", "@ vpn", false),
    ] {
        let facts = Home::new(zone).facts(typed);
        let decision = decide(&facts, AddAudience::Script, None).expect("accepted");
        assert_eq!(needs_consent(&decision), expected, "{zone}");
    }
}

#[test]
fn proxied_sites_of_another_domain_lead_to_a_question_unless_a_record_shows_the_address() {
    for (zone, expected) in [("@.net=VPS+ a.net=VPS", "proxy?"), ("@.net=VPS+ a.net=4", "")] {
        let facts = AddFacts { unlisted: Vec::new(), ..Home::new(zone).facts("new") };

        let questions = decide(&facts, AddAudience::Person, None).expect("accepted").questions;
        assert_eq!(short_form(&questions), expected);
    }
}

#[test]
fn a_hostname_that_shows_our_ipv4_address_gains_ipv6_without_a_question() {
    for (zone, expected) in [("@=4+,6+ vpn=4", false), ("@=4+,6+ vpn=VPS", true)] {
        let mut facts = Home::new(zone).facts("vpn");
        facts.hostnames[0].records.remove(&RecordType::A);
        note_verdicts(&mut facts);

        let decision = decide(&facts, AddAudience::Person, None).expect("accepted");
        assert_eq!(needs_consent(&decision), expected, "{zone}");
        assert!(decision.questions.proxies.is_empty(), "{zone}");
    }
}

#[test]
fn both_types_are_written_if_a_person_gives_a_hostname_its_second_one() {
    for (zone, expected) in [("home=4", true), ("home=4,6", false), ("", false)] {
        let facts = Home { is_behind_cgnat: true, ..Home::new(zone) }.facts("home");
        let entries = decide(&facts, AddAudience::Person, None).expect("accepted").entries;
        assert_eq!((entries[0].types.len(), entries[0].needs_written_types()), (2, expected));
    }
}

#[test]
fn broken_ipv6_does_not_overrule_the_types_that_the_user_has_given() {
    let mut facts = Home::new("").facts("given automatic");
    facts.hostnames[0].type_request = TypeRequest::Given;
    for ipv6 in facts.hostnames.iter_mut().filter_map(|one| one.records.get_mut(&RecordType::Aaaa))
    {
        ipv6.finds_no_address = true;
    }

    let entries = decide(&facts, AddAudience::Script, None).expect("accepted").entries;
    assert_eq!(entries.iter().map(|entry| entry.types.len()).collect_vec(), [2, 1]);
}

#[test]
fn ipv6_is_not_advised_without_an_interface_if_the_other_hostnames_have_none() {
    for may_have_ipv6 in [false, true] {
        let mut facts = Home::new("").facts("nas");
        facts.hostnames[0].records.remove(&RecordType::Aaaa);
        let facts = AddFacts { may_have_ipv6, others_have_only_ipv4: true, ..facts };

        let notes = decide(&facts, AddAudience::Script, None).expect("accepted").notes;
        let is_expected = |note: &AddNote<'_>| match note {
            AddNote::OneType { can_add_other, .. } => *can_add_other == may_have_ipv6,
            _ => false,
        };
        assert!(notes.iter().any(is_expected));
    }
}

#[test]
fn a_public_ipv6_address_does_not_count_for_a_hostname_with_only_ipv4() {
    let mut facts = Home::new("@=4+ nas=6").facts("vpn");
    facts.hostnames[0].records.remove(&RecordType::Aaaa);
    note_verdicts(&mut facts);

    let questions = decide(&facts, AddAudience::Person, None).expect("accepted").questions;
    assert_eq!(questions.proxies.len(), 1);
}

#[test]
fn a_hostname_gains_no_ipv6_if_the_zone_may_hide_that_address() {
    let mut facts = Home { is_behind_cgnat: true, ..Home::new("nas=4") }.facts("nas");
    facts.unread_zones.insert(facts.zones.remove(0).listing.zone.name().clone(), String::new());

    let decision = decide(&facts, AddAudience::Person, None).expect("accepted");
    assert_eq!(decision.entries[0].types, [RecordType::A]);
}
