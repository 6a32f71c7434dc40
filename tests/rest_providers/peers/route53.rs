//! Route 53 with moto, an emulation that checks signatures and permissions.

use super::{get, open, put, zone};
use crate::running_fake::{key, name};
use dynflare_core::fault::FaultClass;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::{A, Aaaa, Mx, Txt};
use dynflare_testkit::moto::Moto;

#[dynflare_testkit::test]
#[ignore = "needs moto"]
async fn changes_records_with_signed_requests() {
    let Some(moto) = Moto::start() else { return };
    let fields =
        [("access_key_id", moto.key_id.as_str()), ("secret_access_key", moto.secret.as_str())];
    let adapter = open("route53", Some(&moto.base), &fields);
    let adapter = adapter.as_ref();
    let found = zone(adapter, None).await;
    assert_eq!(
        found,
        zone(adapter, Some("example.org")).await,
        "the private zone with the same name is not used"
    );
    for (text, rtype, values) in [
        ("home.example.org", A, &["192.0.2.1", "192.0.2.9"][..]),
        ("home.example.org", A, &["192.0.2.2", "192.0.2.9"]),
        ("home.example.org", Aaaa, &["2001:db8::1"]),
        ("home.example.org", Txt, &["\"a <b> & c\""]),
        ("*.example.org", A, &["192.0.2.3"]),
        ("example.org", A, &["192.0.2.4"]),
        ("example.org", Mx, &["10 mx.example.net."]),
    ] {
        put(adapter, (text, rtype), values, 60)
            .await
            .unwrap_or_else(|fault| panic!("{text} {rtype}: {fault}"));
        let set = get(adapter, text, rtype).await;
        assert_eq!(
            (set.values, set.ttl),
            (values.iter().map(ToString::to_string).collect(), Some(60)),
            "{text}"
        );
    }
    let one = [fields[0], fields[1], ("hosted_zone_id", found.id.as_str())];
    let by_id = open("route53", Some(&moto.base), &one);
    assert_eq!(zone(by_id.as_ref(), None).await.name, found.name);
    assert_eq!(get(by_id.as_ref(), "home.example.org", Aaaa).await.values, ["2001:db8::1"]);
    put(adapter, ("home.example.org", A), &[], 60).await.expect("the record is deleted");
    assert_eq!(get(adapter, "home.example.org", A).await.values, [""; 0]);
    assert_eq!(
        get(adapter, "home.example.org", Aaaa).await.values,
        ["2001:db8::1"],
        "other sets stay"
    );
    assert_eq!(get(adapter, "*.example.org", A).await.values, ["192.0.2.3"], "other names stay");
}

#[dynflare_testkit::test]
#[ignore = "needs moto"]
async fn reports_a_wrong_secret_and_a_concurrent_change() {
    let Some(moto) = Moto::start() else { return };
    let fields = [("access_key_id", moto.key_id.as_str()), ("secret_access_key", "wrong")];
    let adapter = open("route53", Some(&moto.base), &fields);
    let example = name("example.org");
    let fault = adapter.find_zone(Some(&example), &example).await.expect_err("a wrong signature");
    assert_eq!(
        (fault.class, fault.status.as_deref()),
        (FaultClass::Denied, Some("HTTP 403, SignatureDoesNotMatch"))
    );
    let fields =
        [("access_key_id", moto.key_id.as_str()), ("secret_access_key", moto.secret.as_str())];
    let adapter = open("route53", Some(&moto.base), &fields);
    let zone = zone(adapter.as_ref(), Some("example.org")).await;
    let expect =
        adapter.get(&zone, &key("home.example.org", A)).await.expect("the RRset can be read");
    put(adapter.as_ref(), ("home.example.org", A), &["192.0.2.77"], 60)
        .await
        .expect("the other update succeeds");
    let step = RrSetReplacement { expect, values: vec!["192.0.2.1".to_owned()], ttl: 60 };
    let fault = adapter.replace(&zone, &step).await.expect_err("the RRset has changed");
    assert_eq!(fault.class, FaultClass::Unconfirmed, "{fault}");
}
