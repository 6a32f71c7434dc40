//! Commands that look a hostname of a provider up in DNS.

use crate::support::configured_user::ConfiguredUser;
use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};

#[dynflare_testkit::test]
async fn a_name_below_a_domain_at_dynu_gets_its_zone() {
    let dynu = TestHttpServer::http(handler(|request| {
        let query = request.uri().query().unwrap_or_default();
        let is_alias = query.contains("hostname=example.com") && query.contains("alias=nas");
        async move { reply(200, if is_alias { "good" } else { "badauth" }) }
    }))
    .await;
    let home = ConfiguredUser::new().await;

    let add = [
        "add",
        "nas.example.com",
        "--provider",
        "dynu-dyndns",
        "--type",
        "A",
        "--yes",
        "--base-url",
        dynu.base(),
    ];
    let variables = [("DYNU_DYNDNS_USERNAME", "me"), ("DYNU_DYNDNS_PASSWORD", "s3cret-password")];
    home.run_with(&add, &variables).await.exits(0);
    assert!(
        home.read("dynflare.toml").contains("dynu-dyndns:example.com:A:nas"),
        "{}",
        home.read("dynflare.toml")
    );
}

#[dynflare_testkit::test]
async fn init_says_that_the_credentials_of_a_write_only_provider_are_not_tested() {
    let folder = Folder::new();
    let config = folder.path().join("dynflare.toml").display().to_string();
    let duckdns = TestHttpServer::http(handler(|_| async { reply(200, "KO") })).await;

    let arguments =
        ["init", "myhome.duckdns.org", "--config", &config, "--base-url", duckdns.base()];
    let token = ("DUCKDNS_TOKEN".to_owned(), "00000000-0000-0000-0000-000000000000".to_owned());
    let ran = dynflare(arguments).envs(&[token]).run().await.exits(0);
    assert!(
        format!("{}{}", ran.stdout, ran.stderr).contains("the credentials were not tested"),
        "{ran:?}"
    );
}
