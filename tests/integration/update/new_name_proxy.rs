//! `proxied=new` turns on Cloudflare's proxy for a new hostname, and leaves the others as they are.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::wait_until;
use serde_json::json;

const HOME: &str = "home.example.org";
const IPV4: &str = "cloudflare:example.org:A:home?proxied=new";
const IPV6: &str = "cloudflare:example.org:AAAA:home?proxied=new&source=2001:db8::7";

async fn lab_with(records: impl IntoIterator<Item = FakeRecord>) -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for record in records {
        lab.cloudflare.add_record("example.org", record);
    }
    lab
}

/// For each record of the hostname, whether it is proxied.
fn proxies(lab: &Lab) -> Vec<bool> {
    let records = lab.cloudflare.records("example.org");
    records.iter().filter(|record| record.name == HOME).map(|record| record.proxied).collect()
}

fn delete_records(lab: &Lab) {
    for record in lab.cloudflare.records("example.org") {
        lab.cloudflare.remove_record(&record.id);
    }
}

#[dynflare_testkit::test]
async fn a_new_hostname_gets_the_proxy_and_comes_back_with_it() {
    let lab = lab_with([FakeRecord::new("A", "example.org", "203.0.113.7").proxied()]).await;

    let plan = lab.update(&[IPV4], &["plan"]).await.warns("").stdout;
    assert!(plan.contains("create 203.0.113.7 with proxy on"), "{plan}");
    let update = lab.update(&[IPV4], &[]).await.exits(0).warns("");
    update.says("home.example.org A: created 203.0.113.7 (proxied)\n");

    lab.update(&[IPV4, IPV6], &[]).await.exits(0).warns("");
    assert_eq!(proxies(&lab), [true, true]);

    delete_records(&lab);
    lab.update(&[IPV4, IPV6], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [true, true]);
}

#[dynflare_testkit::test]
async fn an_ip_version_that_is_detected_later_in_the_same_check_gets_the_proxy_too() {
    let lab = lab_with([]).await;
    let answers = [0, 1, 2, 3, 4].map(|source| lab.say_later(source, "203.0.113.7"));
    let answer_after_ipv6 = async {
        wait_until("the AAAA record exists", async || !proxies(&lab).is_empty()).await;
        drop(answers);
    };

    let (update, ()) = tokio::join!(lab.update(&[IPV4, IPV6], &[]), answer_after_ipv6);
    update.exits(0);
    assert_eq!(proxies(&lab), [true, true]);
}

#[dynflare_testkit::test]
async fn a_hostname_is_still_new_after_a_failed_creation() {
    let lab = lab_with([]).await;
    let refusal = json!({ "success": false, "errors": [{ "code": 1004, "message": "invalid" }] });
    lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::json(400, refusal.to_string()));
    lab.update(&[IPV4], &[]).await.exits(1);
    assert_eq!(proxies(&lab), [false; 0]);

    lab.update(&[IPV4], &["update", "--force"]).await.exits(0);
    assert_eq!(proxies(&lab), [true]);
}

#[dynflare_testkit::test]
async fn a_direct_hostname_stays_direct_with_a_new_ip_version_and_after_a_deletion() {
    for options in ["", "&enforce=true"] {
        let lab = lab_with([FakeRecord::new("A", HOME, "203.0.113.1")]).await;
        let records = [IPV4, IPV6].map(|record| format!("{record}{options}"));
        let records = records.each_ref().map(String::as_str);

        lab.update(&records, &[]).await.exits(0).warns("");
        assert_eq!(lab.cloudflare.contents("example.org", HOME, "A"), ["203.0.113.7"]);
        assert_eq!(proxies(&lab), [false, false], "{options}");

        delete_records(&lab);
        lab.update(&records, &[]).await.exits(0);
        assert_eq!(proxies(&lab), [false, false], "{options}");
    }
}

#[dynflare_testkit::test]
async fn a_proxy_that_is_turned_off_in_the_dashboard_stays_off() {
    let lab = lab_with([]).await;
    lab.update(&[IPV4], &[]).await.exits(0);

    delete_records(&lab);
    let direct = FakeRecord::new("A", HOME, "203.0.113.7").comment("dynflare");
    lab.cloudflare.add_record("example.org", direct);
    lab.update(&[IPV4], &[]).await.exits(0).says("").warns("");

    // The saved state only knows the other IP version.
    delete_records(&lab);
    lab.update(&[IPV6], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [false]);
}

#[dynflare_testkit::test]
async fn after_a_change_from_false_the_next_new_record_gets_the_proxy_once() {
    let lab = lab_with([]).await;
    let direct = [IPV4, IPV6].map(|record| record.replace("=new", "=false"));
    lab.update(&direct.each_ref().map(String::as_str), &[]).await.exits(0);
    lab.update(&[IPV4], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [false, false]);

    delete_records(&lab);
    lab.update(&[IPV4], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [true]);

    // Later, the user turns the proxy off in the dashboard.
    delete_records(&lab);
    let direct = FakeRecord::new("A", HOME, "203.0.113.7").comment("dynflare");
    lab.cloudflare.add_record("example.org", direct);
    lab.update(&[IPV4], &[]).await.exits(0);

    delete_records(&lab);
    lab.update(&[IPV4], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [false]);
}

#[dynflare_testkit::test]
async fn a_hostname_for_the_lan_is_restored_without_the_proxy() {
    let lab = lab_with([FakeRecord::new("A", HOME, "192.168.1.2")]).await;
    let record = format!("{IPV4}&source=192.168.1.2");
    lab.update(&[&record.replace("=new", "=false")], &[]).await.exits(0);
    lab.update(&[&record], &[]).await.exits(0);

    delete_records(&lab);
    lab.update(&[&record], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [false]);
}

#[dynflare_testkit::test]
async fn another_new_hostname_must_not_reveal_what_it_hides_in_the_same_check() {
    let lab = lab_with([]).await;
    let records = ["cloudflare:example.org:A:vpn", IPV4];

    let plan = lab.update(&records, &["plan"]).await.text();
    let update = lab.update(&records, &[]).await.exits(1).text();
    for text in [plan, update] {
        assert!(text.contains("`proxied=false`"), "{text}");
    }
    assert_eq!(lab.cloudflare.contents("example.org", "vpn.example.org", "A"), [""; 0]);
    assert_eq!(proxies(&lab), [true]);
}

#[dynflare_testkit::test]
async fn a_change_to_true_turns_the_proxy_on() {
    let lab = lab_with([FakeRecord::new("A", HOME, "203.0.113.7")]).await;
    lab.update(&[IPV4], &[]).await.exits(0).says("").warns("");

    lab.update(&[&IPV4.replace("=new", "=true")], &[]).await.exits(0);
    assert_eq!(proxies(&lab), [true]);
}
