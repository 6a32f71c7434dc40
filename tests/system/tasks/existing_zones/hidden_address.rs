//! A new hostname only makes a hidden address public if the user has agreed to that.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::{OPEN_OFFER, at_terminal};
use super::owner::{ZoneOwner, default_answers, proxy_choices};
use crate::support::configured_user::assert_says;
use dynflare_testkit::dyndns2::FakeDyndns2;
use dynflare_testkit::home_zones::value;

const OPEN_QUESTION: &str = "and make the address public? [y/n]: ";

#[dynflare_testkit::test]
async fn the_whole_command_of_a_script_is_refused() {
    for zone in ["@=4+", "*=VPS+ @=4+"] {
        let owner = ZoneOwner::new(zone).await;
        let before = owner.config();

        for line in [
            "add example.org vpn.example.org",
            "add example.org vpn.example.org --yes",
            "add example.org vpn.example.org --dry-run",
            &owner.init_line("example.org vpn.example.org"),
        ] {
            let refusal = owner.run(line).await.exits(1);
            for text in ["cannot add vpn.example.org", "`proxied=true`", "`proxied=false`"] {
                assert_says(&refusal, text);
            }
            assert_eq!((owner.zone().as_str(), &owner.config()), (zone, &before), "{line}");
        }

        owner.run("add example.org vpn.example.org?proxied=false").await.exits(0);
        assert_eq!(owner.zone(), format!("{zone} vpn=4,6"));
    }
}

#[dynflare_testkit::test]
async fn a_script_that_posts_the_forms_is_refused() {
    let owner = ZoneOwner::new("@=4+").await;
    let before = owner.config();

    let mut setup = owner.start_setup(&owner.init_line("vpn.example.org")).await;
    let form = setup.open().await;
    setup.visitor.submit(&form, "/save", "").await.shows(&["add vpn.example.org"]);

    let (_daemon, mut visitor, first) = owner.open_web_ui().await;
    visitor.submit(&first, "/add", "names=vpn.example.org").await.shows(&["add vpn.example.org"]);
    assert_eq!((owner.zone().as_str(), owner.config()), ("@=4+", before));
}

#[dynflare_testkit::test]
async fn a_piped_answer_is_consent_and_is_saved_for_the_first_update() {
    let Some(owner) = at_terminal("*=4+").await else { return };
    let line = owner.init_line("vpn.example.org");

    let (shown, code) = owner.pipe_answers(&line, &["n"]).await;
    assert!(code == 1 && owner.config().contains("records = []"), "{shown}");

    let (shown, code) = owner.pipe_answers(&line, &["y", "", ""]).await;
    assert!(code == 0 && owner.config().contains("proxied=false"), "{shown}");
    owner.run("update").await.exits(0);
    assert_eq!(owner.zone(), "*=4+ vpn=4");
}

#[dynflare_testkit::test]
async fn a_piped_answer_for_another_question_reveals_nothing() {
    let Some(owner) = at_terminal("@=4+").await else { return };
    let (shown, code) = owner.pipe_answers("add vpn.example.org", &["y", "y"]).await;
    assert!(code == 1 && owner.zone() == "@=4+", "{shown}");
}

#[dynflare_testkit::test]
async fn a_script_only_gives_a_hostname_for_the_lan_its_a_record() {
    let owner = ZoneOwner::new("@=4+,6+").await;
    let file = owner.lab.folder.file("interface", &format!("{}\n{}", value("LAN"), value("6")));
    let source = format!("[sources.lan]\nspec = 'file:{}'", file.display());
    owner.lab.folder.file("dynflare.toml", &format!("{}\n{source}\n", owner.config()));

    let added = owner.run("add lan.example.org source=lan").await.exits(0);
    assert_says(&added, "set lan.example.org type=A+AAAA proxied=false");
    owner.run("update").await.exits(0);
    assert_eq!(owner.zone(), "@=4+,6+ lan=LAN");

    owner.run("set lan.example.org type=A+AAAA proxied=false").await.exits(0);
    assert_eq!(owner.zone(), "@=4+,6+ lan=6,LAN");
}

#[dynflare_testkit::test]
async fn a_hostname_that_has_been_public_can_be_added_again() {
    let owner = ZoneOwner::new("@=4+").await;
    owner.run("add vpn.example.org?proxied=false").await.exits(0);
    owner.run("remove vpn.example.org --keep-records").await.exits(0);
    for record in owner.records().iter().filter(|record| !record.proxied) {
        owner.lab.cloudflare.remove_record(&record.id);
    }

    owner.run("add vpn.example.org").await.exits(0);
    assert_eq!(owner.zone(), "@=4+ vpn=4,6");
}

#[dynflare_testkit::test]
async fn a_person_must_choose_if_the_proxied_sites_have_another_address() {
    let Some(owner) = at_terminal("@=OLD4+").await else { return };
    let steps = [(OPEN_QUESTION, ""), (OPEN_QUESTION, "y")];
    owner.talk("add vpn.example.org", &steps, 0).await;
    assert_eq!(owner.zone(), "@=OLD4+ vpn=4,6");
    assert!(owner.config().contains("proxied=false"), "{}", owner.config());

    // The address is public now.
    owner.talk("add mail.example.org", &[], 0).await;
}

#[dynflare_testkit::test]
async fn a_person_must_choose_for_another_domain_and_for_a_hostname_that_moves_here() {
    let Some(owner) = at_terminal("@=4+ old=VPS shop.net=VPS").await else { return };
    owner.talk("add example.org", &[], 0).await;

    owner.talk("add new.example.net", &[("make the address public? [y/N]: ", "")], 0).await;
    owner.talk("add old.example.org", &[(OPEN_QUESTION, "n"), ("Continue? [y/N]: ", "y")], 0).await;
    assert_eq!(owner.zone(), "@=4+ new.net=4+ old=4+ shop.net=VPS");
}

#[dynflare_testkit::test]
async fn a_direct_hostname_that_shares_a_web_host_with_a_proxied_one_gets_the_question() {
    let Some(owner) = at_terminal("@=VPS+ ftp=VPS").await else { return };
    let steps = [(OPEN_OFFER, "n"), (OPEN_QUESTION, "y"), ("Continue? [y/N]: ", "y")];
    owner.talk("add ftp.example.org", &steps, 0).await;
    assert_eq!(owner.zone(), "@=VPS+ ftp=4");
}

#[dynflare_testkit::test]
async fn without_the_listing_a_script_must_try_again_and_a_person_must_choose() {
    let Some(owner) = at_terminal("@=4+").await else { return };
    let _api = owner.break_listing().await;

    let refusal = owner.run("add vpn.example.org --yes").await;
    assert_says(&refusal, "cannot list the other hostnames of example.org");
    assert!(refusal.code != 0 && owner.zone() == "@=4+", "{refusal:?}");

    owner.talk("add shop.example.org", &[(OPEN_QUESTION, "n")], 0).await;
    assert_eq!(owner.zone(), "@=4+ shop=4+,6+");
}

#[dynflare_testkit::test]
async fn the_web_ui_saves_nothing_until_the_user_has_chosen() {
    for (has_listing, uses_proxy, expected) in
        [(true, false, "@=OLD4+ new=4,6"), (false, true, "@=OLD4+ new=4+,6+")]
    {
        let owner = ZoneOwner::new("@=OLD4+").await;
        let _api = if has_listing { None } else { Some(owner.break_listing().await) };
        let (_daemon, mut visitor, first) = owner.open_web_ui().await;

        let question = visitor.submit(&first, "/add", "guided=true&names=new.example.org").await;
        assert_eq!(proxy_choices(&question), ["use_proxy.new.example.org"], "{}", question.body);
        let again = visitor.submit(&question, "/confirm", &default_answers(&question)).await;
        again.shows(&["a question about the proxy is still open"]);
        assert_eq!(owner.zone(), "@=OLD4+");

        let answers = format!("{}&use_proxy.new.example.org={uses_proxy}", default_answers(&again));
        visitor.submit(&again, "/confirm", &answers).await.shows(&["Added new.example.org"]);
        assert_eq!(owner.zone(), expected);
    }
}

#[dynflare_testkit::test]
async fn a_direct_hostname_at_another_provider_does_not_save_the_question() {
    let Some(owner) = at_terminal("@=OLD4+").await else { return };
    let server = FakeDyndns2::start("Basic bWU6bWFkZS11cA==", &["router.example.com"]).await;
    let account = format!(
        "[providers.noip]\nbase_url = '{}'\nusername = 'me'\npassword = 'made-up'\n",
        server.base()
    );
    owner.lab.folder.file("dynflare.toml", &(owner.config() + &account));
    owner.list("'noip:auto:A:router.example.com'");
    owner.run("update").await.exits(0);

    owner.talk("add cloudflare:vpn.example.org", &[(OPEN_QUESTION, "n")], 0).await;
    assert_eq!(owner.zone(), "@=OLD4+ vpn=4+");
}

#[dynflare_testkit::test]
async fn a_no_leaves_out_the_offered_hostname_that_would_reveal_the_address() {
    for (answer, expected) in [("n", "@=4+ ftp=VPS www=4+"), ("y", "@=4+ ftp=4 www=4+")] {
        let Some(owner) = at_terminal("@=VPS+ ftp=VPS www=VPS+").await else { return };
        let steps = [(OPEN_OFFER, "y"), ("Continue? [y/N]: ", "y"), (OPEN_QUESTION, answer)];
        let shown = owner.talk("add example.org", &steps, 0).await;

        assert!(shown.contains("Enter n to continue without ftp.example.org"), "{shown}");
        assert_eq!(owner.zone(), expected);
        assert_eq!(owner.config().contains("ftp"), answer == "y", "{}", owner.config());
    }
}
