//! Other answers than the defaults, failures, and the notes about hostnames that were left out.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::owner::{ZoneOwner, default_answers};
use crate::daemon::networks::DaemonNetwork;
use crate::support::configured_user::assert_says;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::lab::LabHost;
use dynflare_testkit::requirements::installed;
use itertools::Itertools;

const OFFER: &str = "Update them too? [Y/n, or numbers]: ";
pub(super) const OPEN_OFFER: &str = "Update them too? [y/n, or numbers]: ";

pub(super) async fn at_terminal(records: &str) -> Option<ZoneOwner> {
    if installed(&["/usr/bin/python3"]) { Some(ZoneOwner::new(records).await) } else { None }
}

#[dynflare_testkit::test]
async fn numbers_select_hostnames_which_get_none_of_the_typed_options() {
    let Some(owner) = at_terminal("@=4 a=4,6 b=4 c=4 example.org=4").await else { return };
    let steps = [(OFFER, "5"), (OFFER, "1, 3-4")];
    owner.talk("add example.org proxied=true --type A", &steps, 0).await;

    owner.change_addresses().await;
    assert_eq!(owner.zone(), "@=44+ a=44,66 b=4 c=44 example.org=44");
}

#[dynflare_testkit::test]
async fn enter_repeats_an_offer_without_a_default_and_a_laptop_takes_nothing_along() {
    let Some(owner) = at_terminal("@=4 mail=4").await else { return };
    let shown =
        owner.talk("add laptop.example.org", &[(OPEN_OFFER, ""), (OPEN_OFFER, "n")], 0).await;
    assert!(shown.contains("also point to your IP address (203.0.113.7)"), "{shown}");
    assert!(
        shown.contains("add cloudflare:example.org:A:@ cloudflare:example.org:A:mail"),
        "{shown}"
    );

    owner.change_addresses().await;
    assert_eq!(owner.zone(), "@=4 laptop=44,66 mail=4");
}

#[dynflare_testkit::test]
async fn the_quick_start_shows_the_questions_as_they_appear() {
    let Some(owner) = at_terminal("@=4+ cloud=4+").await else { return };
    let steps = [(OPEN_OFFER, "y"), ("Bypass it for home.", "")];
    let shown = owner.talk(&owner.init_line("home.example.org"), &steps, 0).await;

    let guide = include_str!("../../../../docs/guide/start.md");
    let example = guide.split("```").find(|block| block.contains(OPEN_OFFER)).expect("an example");
    let questions = example.split_whitespace().skip(1).join(" ");
    assert!(shown.contains(&questions), "{shown}");
}

#[dynflare_testkit::test]
async fn the_web_ui_requires_a_choice_and_names_the_hostnames_that_were_left_out() {
    let owner = ZoneOwner::new("@=4 mail=4").await;
    let (_daemon, mut visitor, first) = owner.open_web_ui().await;

    let offer = visitor.submit(&first, "/add", "guided=true&names=home.example.org").await;
    let buttons = ["value=\"ticked\">Update the ticked ones<", "value=\"all\">Update all<"];
    let [ticked, all] = buttons.map(|button| offer.body.find(button).expect(&offer.body));
    assert!(ticked < all && !offer.body.contains(">Save<"), "{}", offer.body);
    assert!(!default_answers(&offer).contains("update="));

    let answers = format!("{}&update=ticked&also=mail.example.org", default_answers(&offer));
    let result = visitor.submit(&offer, "/confirm", &answers).await;
    result.shows(&["Added home.example.org and mail.example.org", "Add this hostname"]);
}

#[dynflare_testkit::test]
async fn the_result_says_that_the_proxy_is_on_and_how_to_turn_it_off() {
    let Some(owner) = at_terminal("@=4+").await else { return };
    owner.talk("add example.org", &[], 0).await;

    let shown = owner.talk("add nas.example.org --type A", &[("Bypass it for nas.", "")], 0).await;
    assert!(shown.contains("created 203.0.113.7 (proxied)"), "{shown}");
    assert!(shown.contains("set nas.example.org proxied=false"), "{shown}");
}

#[dynflare_testkit::test]
async fn a_selected_hostname_with_a_long_ttl_gets_a_note() {
    let Some(owner) = at_terminal("@=4 www=4").await else { return };
    let mail = FakeRecord::new("A", "mail.example.org", "203.0.113.7").ttl(7200);
    owner.lab.cloudflare.add_record("example.org", mail);

    let shown = owner.talk("add example.org", &[(OFFER, "")], 0).await;
    assert!(
        shown.contains("mail.example.org may get the old IP address for up to 2 hours"),
        "{shown}"
    );
    assert_eq!(shown.matches("to shorten this").count(), 1, "{shown}");
}

#[dynflare_testkit::test]
async fn the_hint_for_several_hostnames_says_which_one_its_command_changes() {
    let Some(owner) = at_terminal("a=4 b=4").await else { return };
    let shown = owner.talk("add a.example.org b.example.org", &[], 0).await;
    assert!(shown.contains("to add IPv6 for a.example.org, run"), "{shown}");
}

#[dynflare_testkit::test]
async fn a_later_hostname_keeps_its_ipv6_and_gets_no_second_offer() {
    let Some(owner) = at_terminal("@=4 a=4,6 b=6 c=4").await else { return };
    let shown = owner.talk("add example.org", &[(OPEN_OFFER, "n")], 0).await;
    assert!(shown.contains("b.example.org and c.example.org also have your IP address"), "{shown}");
    assert!(shown.contains("to add IPv6, run"), "{shown}");
    owner.talk("add a.example.org b.example.org new.example.org", &[], 0).await;

    owner.change_addresses().await;
    assert_eq!(owner.zone(), "@=44 a=44,66 b=66 c=4 new=44");
}

#[dynflare_testkit::test]
async fn only_a_yes_or_an_option_reveals_the_address() {
    let Some(owner) = at_terminal("@=4+").await else { return };
    owner.talk("add example.org", &[], 0).await;

    let line = "add a.example.org b.example.org --type A";
    owner.talk(line, &[("Bypass it for a.", "n"), ("Bypass it for b.", "y")], 0).await;
    assert_eq!(owner.zone(), "@=4+ a=4+ b=4");
    assert!(owner.config().contains(":A:b?ttl=60&proxied=false\""), "{}", owner.config());

    let Some(owner) = at_terminal("@=4+").await else { return };
    owner.talk("add example.org c.example.org?proxied=false --type A", &[], 0).await;
    assert_eq!(owner.zone(), "@=4+ c=4");
}

#[dynflare_testkit::test]
async fn a_wildcard_alias_that_leads_elsewhere_needs_a_confirmation() {
    let offer = ("Update them too?", "n");
    let consent = ("This changes where the hostname points", "y");
    for (zone, steps) in [
        ("*=>@ @=VPS", vec![consent]),
        ("*=>@ @=>@", vec![consent]),
        ("*=>@ @=LAN,6", vec![offer, consent]),
    ] {
        let Some(owner) = at_terminal(zone).await else { return };
        let shown = owner.talk("add nas.example.org", &steps, 0).await;
        assert!(shown.contains("will no longer point to"), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn a_hostname_for_the_lan_needs_consent_instead_of_the_proxy_and_a_deep_one_gets_a_warning() {
    let Some(owner) = at_terminal("@=4+,6+").await else { return };
    owner.talk("add example.org", &[], 0).await;

    let shown = owner.talk("add a.b.example.org --type A", &[("Bypass it for a.b.", "")], 0).await;
    assert!(shown.contains("needs a paid certificate"), "{shown}");

    let line = "add cloudflare:auto:A:lan.example.org?source=192.168.1.2 \
                cloudflare:auto:AAAA:lan.example.org";
    let question = "Update lan.example.org, and make the address public? [y/n]: ";
    owner.talk(line, &[(question, ""), (question, "n")], 1).await;
    assert!(!owner.zone().contains("lan="), "{}", owner.zone());

    owner.talk(line, &[(question, "y")], 0).await;
    assert_eq!(owner.config().matches("proxied=false").count(), 1, "{}", owner.config());
    assert!(owner.zone().ends_with("lan=6,LAN"), "{}", owner.zone());
}

#[dynflare_testkit::test]
async fn hostnames_with_the_replaced_address_only_change_after_a_tick_and_a_preview() {
    let owner = ZoneOwner::new("@=VPS mail=VPS www=VPS").await;
    let (_daemon, mut visitor, first) = owner.open_web_ui().await;

    let offer = visitor.submit(&first, "/add", "guided=true&types=A&names=example.org").await;
    offer.shows(&[
        "These hostnames point to the address that you are replacing (198.51.100.4)",
        "mail.example.org (now points to 198.51.100.4)",
    ]);
    let ticked =
        format!("{}&also=www.example.org&also=forged.example.org", default_answers(&offer));
    let preview = visitor.submit(&offer, "/confirm", &ticked).await;
    preview.shows(&["<dt>www.example.org</dt>"]);
    assert_eq!(owner.zone(), "@=VPS mail=VPS www=VPS");

    let result = visitor.submit(&preview, "/confirm", &default_answers(&preview)).await;
    result.shows(&["Added example.org and www.example.org"]);
    assert_eq!(owner.zone(), "@=4 mail=VPS www=4");
}

#[dynflare_testkit::test]
async fn more_than_fifty_hostnames_only_get_a_note() {
    let records = (0..52).map(|number| format!("host{number}=4")).join(" ");
    let Some(owner) = at_terminal(&records).await else { return };

    let shown = owner.talk("add host0.example.org", &[], 0).await;
    assert!(shown.contains("and 46 more also have your IP address"), "{shown}");
}

#[dynflare_testkit::test]
async fn a_failed_listing_is_reported_and_the_typed_hostname_is_added() {
    let Some(owner) = at_terminal("@=4 www=4").await else { return };
    let _api = owner.break_listing().await;

    let shown = owner.talk("add example.org", &[], 0).await;
    assert!(shown.contains("warning: cannot list the other hostnames of example.org"), "{shown}");
    owner.change_addresses().await;
    assert_eq!(owner.zone(), "@=44 www=4");
}

#[dynflare_testkit::test]
async fn a_failed_write_saves_none_of_the_hostnames() {
    let Some(owner) = at_terminal("@=4 www=4").await else { return };
    let before = owner.config();
    let refusal = ScriptedFailure::refusal(400, 1004, "DNS Validation Error");
    owner.lab.cloudflare.fail_next(RequestFilter::Write, refusal);

    let shown = owner.talk("add example.org new.example.org --type A", &[(OFFER, "")], 1).await;
    assert!(shown.contains("the configuration was not changed"), "{shown}");
    assert_eq!(owner.config(), before);
    assert_eq!(owner.zone(), "@=4 www=4");
}

#[dynflare_testkit::test]
async fn diagnosis_finds_forgotten_hostnames_after_a_change_and_has_a_button() {
    let owner = ZoneOwner::new("@=4,6 *=4,6 mail=4 shop=VPS <b>$(id)=4").await;
    owner.run("add example.org").await.exits(0);
    owner.change_addresses().await;

    let report = owner.run("doctor").await;
    assert_says(&report, "*.example.org and mail.example.org still point to 203.0.113.7");
    assert_says(&report, "add 'cloudflare:example.org:A+AAAA:*' cloudflare:example.org:A:mail");

    let (_daemon, mut visitor, first) = owner.open_web_ui().await;
    let findings = visitor.submit(&first, "/doctor", "").await;
    findings.shows(&["If they should point to this machine, add them", "Add these hostnames"]);
    let names = "cloudflare:example.org:A+AAAA:* cloudflare:example.org:A:mail";
    findings.shows(&[&format!("name=\"names\" value=\"{names}\""), "name=\"guided\""]);

    let fields = format!("guided=true&names={}", names.replace('+', "%2B"));
    let question = visitor.submit(&findings, "/add", &fields).await;
    question.shows(&["Replace the IP address of an existing record?", "<dt>mail.example.org</dt>"]);
}

#[dynflare_testkit::test]
async fn a_hostname_that_needs_other_credentials_is_left_for_later() {
    let Some(owner) = at_terminal("").await else { return };
    let line = owner.init_line("example.org home.duckdns.org");
    assert_says(&owner.run(&line).await.exits(2), "add it separately afterwards");

    let shown = owner.talk(&line, &[("press Enter to leave it out: ", "")], 0).await;
    assert!(shown.contains("home.duckdns.org was left out; to add it"), "{shown}");
    assert!(owner.config().contains("records = [\"example.org?ttl=60\"]"));
}

#[dynflare_testkit::test]
async fn credentials_for_one_domain_or_hostname_leave_the_second_one_for_later() {
    for (account, first, second) in [
        ("namecheap-dynamic --credential password=file:", "example.org", "example.net"),
        ("freemyip --credential token=file:", "a.freemyip.com", "b.freemyip.com"),
    ] {
        let Some(owner) = at_terminal("").await else { return };
        let addresses = owner.lab.folder.path().join("addresses");
        let secret = owner.lab.folder.file("secret", "made-up-secret");
        let line = format!(
            "init {first} {second} --type A --force --generate none --provider {account}{} \
             --source file:{} --quorum 1 --allow 203.0.113.0/24",
            secret.display(),
            addresses.display()
        );
        assert_says(&owner.run(&line).await.exits(2), "add it separately afterwards");

        let shown = owner.talk(&line, &[("press Enter to leave it out: ", "")], 0).await;
        assert!(shown.contains(&format!("{second} was left out; to add it")), "{shown}");
        assert!(shown.contains("is valid: 1 record"), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn a_host_id_does_not_give_an_existing_hostname_the_address_of_the_router() {
    for (zone, expected) in [
        ("nas=6", &["2001:db8:1::1234"][..]),
        ("nas=OLD6", &["2001:db8:1::1234"]),
        ("nas=4", &["203.0.113.7", "2001:db8:1::1234"]),
    ] {
        let Some(owner) = at_terminal(zone).await else { return };
        let line = "add nas.example.org host_id=::1234";
        let (shown, code) = owner.answer_any(line, &[("Continue? [y/N]: ", "y")]).await;

        let contents = owner.records().into_iter().map(|record| record.content).collect_vec();
        assert!(code == 0 && contents == expected, "{contents:?}: {shown}");
    }
}

/// An owner who has written this entry into the file, for an existing record with a long TTL.
async fn with_entry(address: &str, entry: &str) -> ZoneOwner {
    let record = FakeRecord::new("A", "nas.example.org", address).ttl(3600);
    let owner = ZoneOwner::with_records(vec![record]).await;
    owner.list(&format!("'{entry}'"));
    owner
}

#[dynflare_testkit::test]
async fn a_ttl_that_the_first_update_has_left_out_needs_set_which_ends_the_warning() {
    let owner = with_entry("203.0.113.7", "cloudflare:example.org:A:nas?ttl=60").await;
    owner.run("update").await.exits(0);
    owner.change_addresses().await;
    assert_eq!(owner.records()[0].ttl, 3600);
    assert_says(&owner.run("status").await, "set cloudflare:nas.example.org ttl=60");

    owner.run("set nas.example.org ttl=60").await.exits(0);
    assert_eq!(owner.records()[0].ttl, 60);
    let status = owner.run("status").await.exits(0).text();
    assert!(!status.contains("ttl=60") && !status.contains("not up to date"), "{status}");
}

#[dynflare_testkit::test]
async fn a_first_update_by_set_does_not_skip_the_proxy() {
    let owner = with_entry("192.168.1.2", "cloudflare:example.org:A:nas?proxied=true").await;
    owner.run("set nas.example.org comment=dynflare --yes").await.exits(0);
    assert_eq!(owner.zone(), "nas=4+");
}

#[dynflare_testkit::test]
async fn the_question_about_the_proxy_says_if_it_also_decides_about_ipv4() {
    let Some(owner) = at_terminal("@=6+").await else { return };
    let steps = [(OPEN_OFFER, "n"), ("only gets your IPv4 address if it bypasses", "y")];
    owner.talk("add new.example.org", &steps, 0).await;
    assert_eq!(owner.zone(), "@=6+ new=4,6");
}

#[dynflare_testkit::test(multi_thread)]
async fn nothing_is_preselected_behind_carrier_grade_nat() {
    let Some(home) = DaemonNetwork::new() else { return };
    if !installed(&["/usr/bin/python3"]) {
        return;
    }

    home.lab.set_wan("203.0.113.77".parse().expect("an address"));
    for name in ["example.com", "mail.example.com"] {
        home.fake.add_record("example.com", FakeRecord::new("A", name, "203.0.113.77").ttl(60));
    }
    let config = home.usual_config().replace("\"cloudflare:example.com:A:home\"", "");
    let file = home.folder.file("dynflare.toml", &config);
    let preview = || {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/at_terminal.py");
        let add =
            dynflare(["add", "example.com", "--type", "A", "--dry-run", "--config"]).arg(&file);
        home.lab.run(LabHost::HOME, add.behind(["/usr/bin/python3", script, "200"])).exits(0).stdout
    };
    assert!(preview().contains("cloudflare:example.com:A:mail"));

    home.lab.ip(LabHost::HOME, "addr add 100.64.0.5/24 dev lan0");
    let shown = preview();
    assert!(shown.contains("cloudflare:example.com:A:@"), "{shown}");
    assert!(!shown.contains("cloudflare:example.com:A:mail"), "{shown}");
}
