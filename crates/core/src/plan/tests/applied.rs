//! What a zone has after the steps of a plan.

use crate::name::DomainName;
use crate::plan::{RecordChange, Steps};
use crate::record::zone::{ZoneView, reveals_address};
use crate::record::{Record, RecordAttributes, RecordType, RrSetKey};
use alloc::vec;

const LOCAL: &str = "192.168.1.2";
const OURS: &str = "203.0.113.7";
const FOREIGN: &str = "198.51.100.4";

#[test]
fn a_hostname_keeps_the_proxy_until_its_last_proxied_record_loses_it() {
    let www = DomainName::parse("www.example.org").expect("a name");
    let key = RrSetKey { name: www.clone(), rtype: RecordType::A };
    let before = [OURS, FOREIGN].map(|value| Record {
        id: value.into(),
        attributes: RecordAttributes { proxied: Some(true), ..RecordAttributes::default() },
        ..Record::plain(&key, value)
    });
    let turn_off = |record: &Record, content: Option<&str>| RecordChange::Update {
        record: record.clone(),
        content: content.map(Into::into),
        attributes: RecordAttributes { proxied: Some(false), ..RecordAttributes::default() },
    };
    let delete = |record: &Record| RecordChange::Delete { record: record.clone() };

    let [ours, foreign] = &before;
    for (changes, values, is_revealed) in [
        (vec![turn_off(ours, None)], &[OURS, FOREIGN][..], false),
        (vec![turn_off(ours, None), delete(foreign)], &[OURS], true),
        (vec![turn_off(ours, Some(LOCAL)), turn_off(foreign, None)], &[FOREIGN, LOCAL], true),
        (vec![turn_off(ours, Some(LOCAL)), delete(foreign)], &[LOCAL], false),
        (vec![delete(ours), delete(foreign)], &[], false),
    ] {
        let mut zone = ZoneView::complete(www.clone(), before.clone());
        Steps::Records(changes).apply_to(&mut zone);

        let after = zone.own_records(&www).expect("a complete zone");
        assert!(after.iter().map(|record| &record.content).eq(values), "{after:?}");
        assert_eq!(reveals_address(&before, after), is_revealed, "{after:?}");
    }
}
