//! Which address the IP lookup services agree on.

use super::{HOME, LIE, Lab, OLD, SILENCE, TRUTH};
use dynflare_testkit::cloudflare::FakeRecord;

const NO_MAJORITY: &str = "no majority of the services agrees";

#[tokio::test]
async fn the_majority_of_any_number_of_services_decides() {
    for (answers, expected) in [
        (&[LIE, LIE, TRUTH, TRUTH, TRUTH][..], TRUTH),
        (&[TRUTH], TRUTH),
        (&[TRUTH, SILENCE, TRUTH], TRUTH),
        (&[TRUTH, TRUTH, LIE, "?"], OLD),
    ] {
        let lab = Lab::new([FakeRecord::new("A", HOME, OLD)]);
        lab.update("A:home", answers).await;
        assert_eq!(lab.home("A"), [expected], "{answers:?}");
    }
}

#[tokio::test]
async fn nothing_is_written_without_a_majority_for_a_public_address_of_the_ip_version() {
    let lab = Lab::new([FakeRecord::new("A", HOME, OLD)]);
    for answers in [
        &[TRUTH, LIE][..],
        &[TRUTH, TRUTH, LIE, LIE],
        &[SILENCE; 5],
        &[LIE, LIE, TRUTH, "<html>", "?"],
        &["192.168.1.1"; 5],
        &["2620:fe::fe"; 5],
    ] {
        let output = lab.update("A:home", answers).await;
        let error = output.only_error();
        assert!(error.contains(NO_MAJORITY) && !error.contains("s3cret"), "{error}");
    }
    assert_eq!(lab.cloudflare.writes(), []);
}

#[tokio::test]
async fn a_repeated_service_has_one_vote() {
    let lab = Lab::new([FakeRecord::new("A", HOME, OLD)]);
    let liar = lab.service("127.0.0.1", LIE).await;
    let honest = lab.service("127.0.0.1", TRUTH).await;

    let output = lab.run("A:home", [&liar, &liar, &honest]).await;
    assert!(output.only_error().contains(NO_MAJORITY), "{output:?}");
    assert_eq!((liar.connection_count(), lab.cloudflare.writes().len()), (1, 0));
}
