//! Tasks that look for the provider of a hostname in DNS, or ask about an account at a terminal.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, NEW_TOKEN, assert_says};
use crate::support::init::{of_world, world};
use crate::support::lab::TOKEN;
use crate::support::noip_user::{ROUTER, home_with_noip};
use crate::support::program::dynflare;
use crate::tasks::init::talk;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord};

#[dynflare_testkit::test]
async fn init_refuses_a_token_that_can_only_read() {
    let lab = world().await;
    lab.cloudflare.add_token(TOKEN, FakePermissions::all().read_only());
    lab.cloudflare.add_record("example.org", FakeRecord::new("A", "correct.example.org", ADDRESS));

    for name in ["correct.example.org", "new.example.org"] {
        let words =
            [of_world(&lab), [name, "--provider", "cloudflare"].map(str::to_owned).to_vec()]
                .concat();
        let ran = dynflare(words).env("CLOUDFLARE_API_TOKEN", TOKEN).run().await.exits(1);
        assert_says(&ran, "but cannot change it");
        assert!(!lab.folder.path().join("new").exists());
    }
}

#[dynflare_testkit::test]
async fn new_credentials_that_expire_soon_get_a_note() {
    let home = ConfiguredUser::new().await;
    let soon = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(60);
    home.lab.cloudflare.add_token(NEW_TOKEN, FakePermissions::all().until(&soon.to_string()));

    let option = home.token_option(NEW_TOKEN);
    let init = format!("home.example.org --provider cloudflare --yes {option}");
    let words = of_world(&home.lab).into_iter().chain(init.split(' ').map(str::to_owned));
    assert_says(
        &dynflare(words).env("HOME", home.lab.folder.path()).run().await.exits(0),
        "the token expires in",
    );

    for task in ["add nas.example.net --provider cloudflare", "login cloudflare"] {
        assert_says(
            &home.type_in(&format!("{task} {option}")).await.exits(0),
            "the token expires in",
        );
    }
}

#[dynflare_testkit::test]
async fn add_asks_before_it_gives_up_a_record_at_a_write_only_provider() {
    let (home, _server) = home_with_noip().await;
    home.edit("noip:auto:A:", "noip:auto:A+AAAA:");
    let before = home.read("dynflare.toml");
    let add = ["add", ROUTER, "--type", "AAAA", "source=fd00::7"];

    let steps = [("A record will no longer be updated. Continue? [y/N]: ", "")];
    let Some((shown, code, _)) = talk("dumb", &home.words(&add), &steps).await else { return };
    assert!(shown.contains("router.example.com A will no longer be updated"), "{shown}");
    assert_eq!((code, home.read("dynflare.toml")), (1, before), "{shown}");

    // A script only gets the warning.
    assert_says(&home.run(&add).await.exits(0), "warning: router.example.com A will no longer");
}
