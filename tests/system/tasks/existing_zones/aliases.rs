//! The user types a hostname that is an alias (CNAME).
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::at_terminal;
use super::owner::{ZoneOwner, default_answers};
use crate::support::lab::TOKEN;

#[dynflare_testkit::test]
async fn the_end_of_a_chain_is_added_in_its_own_zone_and_further_aliases_are_left_out() {
    let Some(owner) = at_terminal("@.net=4 home=>@.net www=>home").await else { return };

    let shown = owner.talk(&owner.init_line("www.example.org"), &[], 0).await;
    assert!(shown.contains("www.example.org is an alias (CNAME) of example.net, so"), "{shown}");
    let config = owner.config();
    assert!(config.contains("records = [\"cloudflare:example.net:A:@\"]"), "{config}");

    let shown = owner.talk("add home.example.org", &[], 0).await;
    assert!(shown.contains("home.example.org was left out"), "{shown}");
    assert_eq!(owner.config(), config);
}

#[dynflare_testkit::test]
async fn an_alias_that_leads_elsewhere_is_refused_with_both_ways_out_and_never_saved() {
    for (zone, way_out) in [
        ("@=VPS www=>@", "use example.org instead"),
        ("www=TUNNEL+", "if abc.cfargotunnel.com is your own hostname"),
        ("home=>www www=>home", "is your own hostname"),
    ] {
        let Some(owner) = at_terminal(zone).await else { return };
        let before = owner.config();

        for line in ["add www.example.org".to_owned(), owner.init_line("www.example.org")] {
            let (shown, code) = owner.answer_any(&line, &[]).await;
            assert!(
                shown.contains(way_out) && shown.contains("delete its CNAME record"),
                "{shown}"
            );
            assert_eq!((code, owner.config(), owner.zone()), (1, before.clone(), zone.to_owned()));
        }
    }
}

#[dynflare_testkit::test]
async fn the_target_gets_the_types_of_its_alias_but_not_the_proxy_and_is_explained_first() {
    let Some(owner) = at_terminal("@=4 mail=4 plex=>@+").await else { return };
    let line = owner.init_line("plex.example.org?proxied=true --type A");
    let shown = owner.talk(&line, &[("Update them too?", "n")], 0).await;

    let [note, question] = ["is an alias (CNAME) of", "These hostnames also point"]
        .map(|text| shown.find(text).expect(&shown));
    assert!(note < question, "{shown}");
    let config = owner.config();
    assert!(config.contains("records = [\"cloudflare:example.org:A:@\"]"), "{config}");
}

#[dynflare_testkit::test]
async fn an_alias_with_other_options_is_refused_at_once() {
    let Some(owner) = at_terminal("@=4 www=>@").await else { return };
    let before = owner.config();

    for option in ["proxied=true", "ttl=60"] {
        let line = owner.init_line(&format!("www.example.org?{option}"));
        let (shown, code) = owner.answer_any(&line, &[]).await;
        assert!(shown.contains("leave the options out, or use example.org instead"), "{shown}");
        assert_eq!((code, owner.config()), (1, before.clone()));
    }
}

#[dynflare_testkit::test]
async fn the_setup_of_a_script_saves_no_alias() {
    let owner = ZoneOwner::new("@=4 www=>@").await;
    let before = owner.config();

    let alone = owner.run(&owner.init_line("www.example.org")).await.exits(1);
    assert!(alone.stderr.contains("use example.org instead"), "{alone:?}");
    assert_eq!(owner.config(), before);

    owner.run(&owner.init_line("example.org www.example.org")).await.exits(0);
    assert!(owner.config().contains("records = [\"example.org\"]"), "{}", owner.config());
}

#[dynflare_testkit::test]
async fn the_browser_keeps_the_token_after_a_refused_alias() {
    let owner = ZoneOwner::new("@=VPS www=>@").await;
    let mut setup = owner.start_setup_without_answers().await;
    let first = setup.open().await;

    let account = "guided=true&provider=cloudflare&has_credentials=true";
    let fields = format!("{account}&names=www.example.org&proxied=true&token={TOKEN}");
    let refusal = setup.visitor.submit(&first, "/add", &fields).await;
    refusal.shows(&["use example.org instead", "use what I entered before"]);
    refusal.shows(&["type=\"checkbox\" name=\"proxied\""]);

    let fields = format!("{}&names=example.org", default_answers(&refusal));
    setup.visitor.submit(&refusal, "/add", &fields).await.shows(&["Check and save"]);
}
