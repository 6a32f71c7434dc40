//! The questions at a terminal if a task changes what else answers for a hostname.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, assert_says};
use crate::support::hosted_shop::{SHOP, WEB_HOST, home_with, shop_records};
use crate::support::lab::{Lab, TOKEN};
use crate::tasks::init::talk;
use crate::tasks::safe_changes::key_text;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, ZONE};

const BECOMES_PUBLIC: &str = "warning: shop.example.org will no longer use Cloudflare's proxy";

#[dynflare_testkit::test]
async fn a_record_of_the_other_family_is_named_and_only_deleted_on_request() {
    let home = home_with([
        FakeRecord::new("A", SHOP, "198.51.100.80"),
        FakeRecord::new("AAAA", SHOP, WEB_HOST),
    ])
    .await;
    let preview = home.type_in("add shop.example.org --dry-run").await.exits(0);
    assert_says(&preview, "shop.example.org A: 198.51.100.80 -> 203.0.113.7");
    assert!(!preview.stdout.contains("will point to"), "that would repeat it: {preview:?}");

    let ran = home.type_in("add shop.example.org --yes --json").await.exits(0);
    assert!(ran.stdout.contains("also has the AAAA record 2001:db8::80"), "{ran:?}");
    assert_eq!(shop_records(&home.lab), ["A", "AAAA"]);

    for (answer, expected) in [("", &["A", "AAAA"][..]), ("y", &["A"])] {
        let steps = [("Delete the AAAA record of shop.example.org? [y/N]: ", answer)];
        let Some((shown, code, _)) = talk("dumb", &home.words(&["add", SHOP]), &steps).await else {
            return;
        };
        assert!(code == 0 && shop_records(&home.lab) == expected, "{shown}");
    }
    assert_says(&home.type_in("history shop.example.org").await, WEB_HOST);
}

#[dynflare_testkit::test]
async fn a_name_below_a_proxied_wildcard_only_becomes_public_with_consent() {
    let home = home_with([FakeRecord::new("A", "*.example.org", ADDRESS).proxied()]).await;
    for option in ["proxied=true", "proxied=false", "source=192.168.1.5"] {
        let ran = home.type_in(&format!("add shop.example.org {option} --dry-run")).await.exits(0);
        assert!(!ran.stderr.contains(BECOMES_PUBLIC), "{ran:?}");
    }

    for (name, answer, is_proxied) in
        [("app.example.org", "", true), ("vpn.example.org", "y", false)]
    {
        let steps = [("and make the address public? [y/N]: ", answer)];
        let Some((shown, code, _)) = talk("dumb", &home.words(&["add", name]), &steps).await else {
            return;
        };
        assert_eq!(code, 0, "{shown}");
        assert_eq!(home.record(name).map(|record| record.proxied), Some(is_proxied), "{shown}");
    }

    assert_says(&home.type_in("add shop.example.org").await.exits(1), "proxied=false");
    assert_eq!(shop_records(&home.lab), [""; 0]);
}

#[dynflare_testkit::test]
async fn a_name_that_leaves_the_proxy_of_its_wildcard_is_said_to_point_directly() {
    let home = home_with([FakeRecord::new("A", "*.example.org", ADDRESS).proxied()]).await;

    let preview = home.type_in("add shop.example.org proxied=false --dry-run").await.exits(0);
    assert_says(&preview, "(from *.example.org), and will point directly to 203.0.113.7");
}

#[dynflare_testkit::test]
async fn each_answer_to_a_removal_below_a_wildcard_does_what_the_question_says() {
    for (answer, own_addresses) in [("", &[ADDRESS][..]), ("y", &[])] {
        let home = home_with([]).await;
        home.type_in("add *.example.org shop.example.org").await.exits(0);

        let steps = [("Delete these DNS records too? [y/N]: ", answer)];
        let Some((shown, code, _)) = talk("dumb", &home.words(&["remove", SHOP]), &steps).await
        else {
            return;
        };
        assert_eq!(code, 0, "{shown}");
        let shown = shown.split_whitespace().collect::<Vec<_>>().join(" ");
        for effect in [
            "if you delete its records, shop.example.org will still point to 203.0.113.7 (from *.",
            "If you keep the DNS records of shop.example.org, they override the wildcard, and will \
             still lead to your old IP address",
        ] {
            assert!(shown.contains(effect), "{shown}");
        }

        (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
        home.type_in("update").await.exits(0);
        assert_eq!(home.addresses("*.example.org"), ["203.0.113.8"]);
        assert_eq!(home.addresses(SHOP), own_addresses);
    }
}

#[dynflare_testkit::test]
async fn a_moved_name_keeps_its_proxy_or_gets_a_warning() {
    let Some(knot) = TestNameServer::start(NameServerKind::Knot) else { return };
    let home = home_with([FakeRecord::new("A", SHOP, ADDRESS).proxied()]).await;
    home.type_in("add shop.example.org").await.exits(0);

    let other = Lab::new().await;
    other.cloudflare.add_zone(FakeZone::new(ZONE));
    let account = format!(
        "--provider cloudflare --base-url {}/client/v4 {}",
        other.api(),
        home.token_option(TOKEN)
    );
    home.type_in(&format!("add shop.example.org --move {account}")).await.exits(0);
    assert_eq!(shop_records(&other), ["A proxied"]);

    // The saved state knows the proxy if the account no longer works.
    other.cloudflare.remove_token(TOKEN);
    let account = format!(
        "--provider rfc2136 --credential server={} {}",
        knot.v4(),
        home.token_option(&key_text(KEYS[0]))
    );
    assert_says(
        &home.type_in(&format!("add shop.example.org --move {account}")).await.exits(0),
        BECOMES_PUBLIC,
    );
}

async fn home_with_name_server(knot: &TestNameServer) -> ConfiguredUser {
    let home = ConfiguredUser::new().await;
    home.append(&format!(
        "[providers.rfc2136]\nserver = \"{}\"\nkey = \"{}\"\n",
        knot.v4(),
        key_text(KEYS[0])
    ));
    home.edit("\"home.", "\"cloudflare:home.");
    home
}

#[dynflare_testkit::test]
async fn a_name_that_has_become_an_alias_does_not_prevent_a_deletion() {
    let Some(knot) = TestNameServer::start(NameServerKind::Knot) else { return };
    let home = home_with_name_server(&knot).await;
    home.type_in("add rfc2136:blog.example.org rfc2136:shop.example.org --type A").await.exits(0);
    knot.change(
        "update delete blog.example.org A\nupdate add blog.example.org 60 CNAME host.example.net.",
    );

    let remove = "remove blog.example.org shop.example.org --delete-records";
    assert_says(&home.type_in(remove).await.exits(0), "shop.example.org A: deleted");
    assert_says(&home.type_in("add rfc2136:blog.example.org").await.exits(1), "host.example.net");
}

#[dynflare_testkit::test]
async fn a_name_server_shows_wildcards_aliases_and_the_other_family() {
    let Some(knot) = TestNameServer::start(NameServerKind::Knot) else { return };
    knot.change(
        "update add *.example.org 60 CNAME host.example.net.\n\
         update add *.lab.example.org 60 A 198.51.100.80\n\
         update add shop.example.org 60 AAAA 2001:db8::80\n\
         update add blog.example.org 60 CNAME host.example.net.",
    );
    let home = home_with_name_server(&knot).await;

    for (name, code, expected) in [
        ("app", 0, "once it is updated, app.example.org will no longer point to host.example.net"),
        ("app.lab", 0, "will no longer point to 198.51.100.80 (from *.lab.example.org)"),
        ("shop", 0, "also has the AAAA record 2001:db8::80"),
        ("blog", 1, "host.example.net"),
    ] {
        assert_says(
            &home.type_in(&format!("add rfc2136:{name}.example.org --type A")).await.exits(code),
            expected,
        );
    }
}

#[dynflare_testkit::test]
async fn a_name_server_keeps_the_types_and_the_alias_of_typed_hostnames() {
    let Some(knot) = TestNameServer::start(NameServerKind::Knot) else { return };
    knot.change(
        "update add shop.example.org 60 A 203.0.113.7\n\
         update add blog.example.org 60 CNAME shop.example.org.",
    );
    let home = home_with_name_server(&knot).await;

    let words = home.words(&["add", "rfc2136:blog.example.org", "rfc2136:shop.example.org"]);
    let Some((shown, code, _)) = talk("dumb", &words, &[]).await else { return };
    assert!(code == 0 && shown.contains("blog.example.org was left out"), "{shown}");
    assert!(home.read("dynflare.toml").contains("rfc2136:example.org:A:shop"), "{shown}");
}
