//! `dynflare add`, `set` and `remove` where they ask a question or look a hostname up in DNS.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, NET_TOKEN, NEW_TOKEN, ORG_TOKEN};
use crate::tasks::init::talk;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};

#[dynflare_testkit::test]
async fn an_existing_record_is_only_redirected_after_a_confirmation() {
    let home = ConfiguredUser::new().await;
    let before = home.everything();
    let ran = home.run(&["add", "www.example.org"]).await.exits(2);
    assert!(
        ran.stderr.contains("198.51.100.4 -> 203.0.113.7") && ran.stderr.contains("`--yes`"),
        "{ran:?}"
    );
    let words = home.words(&["add", "www.example.org"]);
    for answer in ["", "^C"] {
        let Some((shown, code, _)) = talk("dumb", &words, &[("Continue? [y/N]: ", answer)]).await
        else {
            return;
        };
        assert_eq!((code, home.everything()), (1, before.clone()), "{shown}");
    }
    let steps = [("Continue? [y/N]: ", "y"), ("(ttl=60)? [Y/n]: ", "y")];
    let Some((shown, code, _)) = talk("dumb", &words, &steps).await else { return };
    let record = home.record("www.example.org").expect("a record");
    assert_eq!((code, record.content.as_str(), record.ttl), (0, ADDRESS, 60), "{shown}");
}

#[dynflare_testkit::test]
async fn the_token_for_a_second_domain_becomes_a_second_account() {
    let home = ConfiguredUser::new().await;
    let before = home.everything();
    let add = ["add", "vpn.example.net", "--provider", "cloudflare"];
    assert!(home.run(&add).await.exits(2).stderr.contains("`--token-file`"));
    for (wrong, code) in [("cfut_mistyped", 1), (NEW_TOKEN, 2)] {
        home.run_with(&add, &[("CLOUDFLARE_API_TOKEN", wrong)]).await.exits(code);
    }
    assert_eq!(home.everything(), before);

    home.run_with(&add, &[("CLOUDFLARE_API_TOKEN", NET_TOKEN)]).await.exits(0);
    assert_eq!(
        [home.read("token"), home.read("cloudflare-2-token")],
        [ORG_TOKEN.to_owned(), format!("{NET_TOKEN}\n")]
    );
    assert!(home.read("dynflare.toml").contains("\"cloudflare:home.example.org\", # my router"));
    // Further names find their accounts.
    home.run(&["add", "git.example.net", "git.example.org"]).await.exits(0);
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    home.run(&["update"]).await;
    for name in ["home.example.org", "vpn.example.net", "git.example.net", "git.example.org"] {
        assert_eq!(home.addresses(name), ["203.0.113.8"], "{name}");
    }
}

#[dynflare_testkit::test]
async fn a_second_provider_is_found_by_its_domain_and_only_saved_if_it_accepts_the_update() {
    let home = ConfiguredUser::new().await;
    let duckdns = TestHttpServer::http(handler(|request| {
        let is_valid = request.uri().query().is_some_and(|query| query.contains("token=a-b-c"));
        async move { reply(200, if is_valid { "OK\n203.0.113.7\n\nUPDATED" } else { "KO" }) }
    }))
    .await;
    let before = home.everything();
    let add = ["add", "myhome.duckdns.org", "--base-url", duckdns.base()];
    let ran = home.run_with(&add, &[("DUCKDNS_TOKEN", "wrong")]).await;
    assert_eq!((ran.code == 0, home.everything()), (false, before), "{ran:?}");

    let steps = [
        ("Update the record there? [Y/n]: ", ""),
        ("(not shown): ", "mistyped"),
        ("(not shown): ", "a-b-c"),
    ];
    let Some((shown, code, _)) = talk("dumb", &home.words(&add), &steps).await else { return };
    assert_eq!((code, home.read("duckdns-token").as_str()), (0, "a-b-c\n"), "{shown}");
    home.run(&["check"]).await.exits(0);
}

#[dynflare_testkit::test]
async fn removing_a_name_deletes_only_what_dynflare_has_written_and_only_on_request() {
    let home = ConfiguredUser::new().await;
    home.run(&["add", "www.example.org", "nas.example.org", "git.example.org", "--yes"])
        .await
        .exits(0);
    assert!(
        home.run(&["remove", "www.example.org"])
            .await
            .exits(2)
            .stderr
            .contains("`--delete-records`")
    );
    home.run(&["remove", "nas.example.org", "--keep-records"]).await.exits(0);
    assert_eq!(home.addresses("nas.example.org"), [ADDRESS]);

    // The record of `www` existed before, and the user has given `git` a second address.
    home.lab
        .cloudflare
        .add_record("example.org", FakeRecord::new("A", "git.example.org", "198.51.100.9"));
    let ran = home
        .run(&["remove", "www.example.org", "git.example.org", "--delete-records"])
        .await
        .exits(0);
    assert!(ran.stdout.contains("git.example.org A: 198.51.100.9 stays"), "{ran:?}");
    assert_eq!(
        [home.addresses("www.example.org"), home.addresses("git.example.org")],
        [vec![], vec!["198.51.100.9"]]
    );
    assert!(
        home.read("dynflare.toml").contains("records = [\n  \"home.example.org\", # my router\n]")
    );

    let words = home.words(&["remove", "home.example.org"]);
    let Some((shown, code, _)) = talk("dumb", &words, &[("records too? [y/N]: ", "y")]).await
    else {
        return;
    };
    assert!(code == 0 && shown.contains("home.example.org A: delete 203.0.113.7"), "{shown}");
    assert!(
        home.record("home.example.org").is_none()
            && !home.read("dynflare.toml").contains("home.example.org")
    );
}

#[dynflare_testkit::test]
async fn a_name_can_override_confirm() {
    let home = ConfiguredUser::new().await;
    let text = home
        .read("dynflare.toml")
        .replace("\"home.example.org\"", "{ record = \"home.example.org\" }");
    home.lab.folder.file("dynflare.toml", &text);
    let asks_name_servers = async || {
        home.run(&["check", "-v"]).await.exits(0).stdout.contains("the name servers of your zones")
    };

    home.run(&["add", "nas.example.org", "confirm=false"]).await.exits(0);
    assert!(home.run(&["config"]).await.exits(0).stdout.contains("nas.example.org?confirm=false"));
    assert!(!asks_name_servers().await);

    home.run(&["set", "home.example.org", "confirm=true"]).await.exits(0);
    assert!(home.read("dynflare.toml").contains("confirm = true }"));
    assert!(asks_name_servers().await);
}
