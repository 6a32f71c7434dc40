//! When the other hostnames are offered, with which answers, and how much text that takes.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::{OPEN_OFFER, at_terminal};
use super::owner::{ZoneOwner, default_answers};
use itertools::Itertools as _;

const CONTINUE: (&str, &str) = ("Continue? [y/N]: ", "y");

const FOLLOWING: &str = "update_unlisted = true";

#[dynflare_testkit::test]
async fn a_zone_in_use_only_offers_the_hostnames_with_the_replaced_address() {
    let Some(owner) = at_terminal("@=OLD4 declined=4 home=4 mail=OLD4 shop=VPS").await else {
        return;
    };
    owner.list("'home.example.org'");
    owner.talk("add new.example.org", &[], 0).await;

    let shown = owner.talk("add example.org", &[(OPEN_OFFER, "y"), CONTINUE], 0).await;
    assert!(shown.contains("1 mail.example.org") && !shown.contains("declined"), "{shown}");
    assert_eq!(owner.zone(), "@=4 declined=4 home=4 mail=4 new=4,6 shop=VPS");
}

#[dynflare_testkit::test]
async fn a_script_is_offered_nothing_in_a_zone_in_use() {
    let owner = ZoneOwner::new("@=OLD4 home=4 mail=OLD4").await;
    owner.list("'home.example.org'");

    owner.run("add example.org --yes").await.exits(0);
    assert_eq!(owner.zone(), "@=4 home=4 mail=OLD4");
}

#[dynflare_testkit::test]
async fn future_sites_only_follow_after_the_answer_that_says_so() {
    for (answer, follows) in [("f", true), ("y", false), ("", false)] {
        let Some(owner) = at_terminal("@=4 mail=4").await else { return };

        let shown = owner.talk("add example.org", &[("or numbers]: ", answer)], 0).await;
        assert!(shown.contains("only suits a machine that stays at this connection"), "{shown}");
        assert!(owner.config().contains("mail"), "{}", owner.config());
        assert_eq!(owner.config().contains(FOLLOWING), follows, "{}", owner.config());
    }
}

#[dynflare_testkit::test]
async fn the_web_ui_and_the_setup_can_let_future_sites_follow() {
    let owner = ZoneOwner::new("@=4 mail=4").await;
    let (mut daemon, mut visitor, first) = owner.open_web_ui().await;
    let offer = visitor.submit(&first, "/add", "guided=true&names=example.org").await;
    offer.shows(&["Update all, and future sites too"]);

    let answers = format!("{}&update=future", default_answers(&offer));
    visitor.submit(&offer, "/confirm", &answers).await.shows(&["let future sites follow"]);
    assert!(owner.config().contains(FOLLOWING), "{}", owner.config());
    daemon.kill();

    let owner = ZoneOwner::new("@=4 mail=4").await;
    let mut setup = owner.start_setup(&owner.init_line("example.org")).await;
    let form = setup.open().await;
    let answers = format!("{}&update=future", default_answers(&form));
    setup.visitor.submit(&form, "/save", &answers).await.shows(&["Dynflare is set up"]);
    assert!(owner.config().contains(FOLLOWING), "{}", owner.config());
}

#[dynflare_testkit::test]
async fn the_setup_lists_the_changes_of_nine_outdated_hostnames_once() {
    let sites = (1..=6).map(|number| format!("site{number}=OLD4+")).join(" ");
    let zone = format!("@=OLD4+ mail=OLD4 vpn=OLD4 {sites}");
    let Some(owner) = at_terminal(&zone).await else { return };

    let answers =
        [(OPEN_OFFER, "y"), CONTINUE, ("address public? [y/n]: ", "y"), ("Enter to skip): ", "")];
    let (shown, code) = owner.transcript(&owner.init_line("example.org"), &answers).await;
    assert_eq!(code, 0, "{shown}");
    assert!(shown.lines().count() <= 45, "{shown}");
    assert_eq!(shown.matches("203.0.113.5 ->").count(), 1, "{shown}");
}
