//! Another client changes the RRset between reading and writing.

use super::*;
use dynflare_core::fault::FaultClass;

#[dynflare_testkit::test]
async fn does_not_overwrite_a_concurrent_change_and_succeeds_after_reading_again() {
    every_transport(async |case| {
        let name = case.name("");
        case.server.change(&format!("update add {name} 60 A 198.51.100.1"));
        let expect = case.get(&name, RecordType::A).await.expect("the RRset can be read");

        case.server.change(&format!("update delete {name} A\nupdate add {name} 60 A 192.0.2.9"));
        let fault =
            case.replace(expect.clone(), &["203.0.113.9"]).await.expect_err("the set is another");
        assert_eq!(
            (fault.class, fault.what.as_str()),
            (FaultClass::Unconfirmed, "another program changed the records in the meantime")
        );
        assert_eq!(case.server.read(&name, "A"), ["192.0.2.9"]);

        case.server.change(&format!("update add {name} 60 A 198.51.100.1"));
        let fault = case
            .replace(expect.clone(), &["203.0.113.9"])
            .await
            .expect_err("the set has one value more");
        assert_eq!(fault.class, FaultClass::Unconfirmed);
        assert_eq!(case.server.read(&name, "A"), ["192.0.2.9", "198.51.100.1"]);

        case.server.change(&format!("update delete {name} A"));
        let fault = case.replace(expect, &["203.0.113.9"]).await.expect_err("the set is gone");
        assert_eq!(fault.class, FaultClass::Unconfirmed);
        assert_eq!(case.server.read(&name, "A"), [""; 0]);

        case.server.change(&format!("update add {name} 60 A 192.0.2.9"));
        let nothing = set(&name, RecordType::A, &[]);
        let fault = case.replace(nothing, &["203.0.113.9"]).await.expect_err("a set has come");
        assert_eq!(fault.class, FaultClass::Unconfirmed);
        assert_eq!(case.server.read(&name, "A"), ["192.0.2.9"]);

        assert_eq!(
            case.set(&name, RecordType::A, &["203.0.113.9"]).await,
            Ok(()),
            "the update succeeds after reading again"
        );
        assert_eq!(case.server.read(&name, "A"), ["203.0.113.9"]);
    })
    .await;
}
