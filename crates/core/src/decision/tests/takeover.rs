//! Names that services may not share with others.

use crate::decision::{ExistingAddress, covering_keys, find_foreign_wildcard, refuse_shared_name};
use crate::desired::{DesiredRrSet, TakeoverPolicy};
use crate::name::DomainName;
use crate::plan::tests::{OURS, desired, key, record};
use crate::record::{AccountRrSetKey, Record, RecordType, RrSetKey};
use crate::saved_state::SavedState;
use alloc::collections::BTreeSet;
use alloc::vec;

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

#[test]
fn an_address_of_another_server_reserves_the_name_for_both_types() {
    let wanted = DesiredRrSet { takeover: TakeoverPolicy::Forbidden, ..desired(&["192.0.2.7"]) };
    let other_type = key(RecordType::Aaaa);
    let existing =
        |comment| [ExistingAddress { key: &other_type, content: "2001:db8::1", comment }];
    let mut state = SavedState::default();
    let is_refused = |state: &SavedState, comment, wanted: &DesiredRrSet| {
        refuse_shared_name("cloudflare", wanted, &existing(comment), state).is_some()
    };
    assert!(is_refused(&state, None, &wanted));
    assert!(is_refused(&state, Some("web server"), &wanted));
    assert!(!is_refused(&state, Some(OURS), &wanted), "the other record has the mark");
    assert!(!is_refused(&state, None, &desired(&["192.0.2.7"])), "a configured record");
    assert!(
        !is_refused(&state, None, &DesiredRrSet { values: vec![], ..wanted.clone() }),
        "a deletion"
    );
    let record_key = AccountRrSetKey { account: "cloudflare".into(), key: other_type.clone() };
    state.note_published(&record_key, &["2001:DB8::1".into()], 0);
    assert!(!is_refused(&state, None, &wanted), "the saved state knows the other record");
}

#[test]
fn the_wildcards_and_names_between_a_name_and_its_zone_cover_it() {
    let keys = covering_keys(&name("www.home.example.org"), &name("example.org"));
    let names = keys.into_iter().filter(|key| key.rtype == RecordType::A).map(|key| key.name);
    assert!(names.eq(["*.home.example.org", "home.example.org", "*.example.org"].map(name)));
}

#[test]
fn a_wildcard_is_foreign_unless_it_is_managed_or_leads_directly_to_this_machine() {
    use RecordType::{A, Cname};

    let home = name("home.example.org");
    let own_wildcard = name("*.example.org");
    let configured = BTreeSet::from([&home, &own_wildcard]);
    let mut state = SavedState::default();
    for owner in ["saved.example.org", "*.example.net"] {
        let key = RrSetKey { name: name(owner), rtype: A };
        let key = AccountRrSetKey { account: "home".into(), key };
        state.note_published(&key, &["192.0.2.2".into()], 0);
    }

    for (owner, rtype, content, is_proxied, is_foreign) in [
        ("*.example.org", A, "192.0.2.1", true, false),
        ("*.example.net", A, "192.0.2.1", false, true),
        ("*.example.net", A, "192.0.2.2", true, false),
        ("*.example.net", A, "192.0.2.7", false, false),
        ("*.example.net", A, "192.0.2.7", true, true),
        ("*.example.net", Cname, "home.example.org", false, false),
        ("*.example.net", Cname, "home.example.org", true, true),
        ("*.example.net", Cname, "saved.example.org", false, false),
        ("*.example.net", Cname, "other.example.org", false, true),
    ] {
        let key = RrSetKey { name: name(owner), rtype };
        let mut covering = [Record { key, ..record("1", content, "") }];
        covering[0].attributes.proxied = Some(is_proxied);

        let wanted = desired(&["192.0.2.7"]);
        let found = find_foreign_wildcard("home", &wanted, &covering, &configured, &state);
        assert_eq!(found.is_some(), is_foreign, "{covering:?}");
    }
}
