//! Names that apps may not share with others.

use crate::Timestamp;
use crate::decision::{ExistingAddress, refuse_shared_name};
use crate::desired::{DesiredRrSet, TakeoverPolicy};
use crate::plan::tests::{OURS, desired, key};
use crate::record::{AccountRrSetKey, RecordType};
use crate::saved_state::SavedState;
use alloc::vec;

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
    state.note_published(&record_key, &["2001:DB8::1".into()], Timestamp::EPOCH);
    assert!(!is_refused(&state, None, &wanted), "the saved state knows the other record");
    assert!(is_refused(&state, Some("dynflare:office"), &wanted), "another instance has taken it");
}
