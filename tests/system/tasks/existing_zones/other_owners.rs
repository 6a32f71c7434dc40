//! `add` only replaces an address of another owner if the user has seen it, and never a marked one.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::at_terminal;
use super::owner::ZoneOwner;
use crate::support::configured_user::assert_says;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::value;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};

#[dynflare_testkit::test]
async fn a_marked_hostname_is_refused_and_nothing_is_saved() {
    let marked = FakeRecord::new("A", "shop.example.org", value("VPS")).comment("Dynflare: other");
    let owner = ZoneOwner::with_records(vec![marked]).await;

    // With a new account, one refused hostname does not otherwise end the command.
    let names = "home.example.org shop.example.org --yes";
    let token = owner.lab.folder.path().join("token");
    let with_new_account = format!(
        "add {names} --provider cloudflare --token-file {} --base-url {}/client/v4/",
        token.display(),
        owner.lab.api()
    );

    let before = owner.config();
    for line in [format!("add {names}"), with_new_account, owner.init_line(names)] {
        assert_says(&owner.run(&line).await.exits(1), "shop.example.org");
        assert_eq!((owner.zone().as_str(), &owner.config()), ("shop=VPS", &before), "{line}");
    }
}

#[dynflare_testkit::test]
async fn the_terminal_asks_again_if_the_address_has_changed_while_its_question_was_open() {
    let Some(owner) = at_terminal("shop=OLD4").await else { return };
    let cloudflare = owner.lab.cloudflare.clone();
    let colleague = TestHttpServer::http(handler(move |_| {
        cloudflare.remove_record(&cloudflare.records("example.org")[0].id);
        let record = FakeRecord::new("A", "shop.example.org", value("VPS")).ttl(60);
        cloudflare.add_record("example.org", record);
        async { reply(200, "") }
    }))
    .await;

    let question = "This replaces the IP address of an existing record. Continue? [y/N]: ";
    let change = format!("GET {}", colleague.base());
    let steps = [(question, change.as_str()), ("", "y"), (question, "n")];
    let shown = owner.talk("add shop.example.org", &steps, 1).await;

    assert!(shown.contains("changed in the meantime"), "{shown}");
    assert!(shown.contains(&format!("{} -> {}", value("VPS"), value("4"))), "{shown}");
    assert_eq!(owner.zone(), "shop=VPS");
}
