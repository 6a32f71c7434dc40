//! An account whose token is a reference to the provider's usual variable.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, ORG_TOKEN};

#[dynflare_testkit::test]
async fn the_first_hostname_uses_the_account_that_refers_to_the_variable() {
    let home = ConfiguredUser::new().await;
    home.edit("file:token", "env:CLOUDFLARE_API_TOKEN");
    home.edit("\"home.example.org\", # my router", "");

    let variables = [("CLOUDFLARE_API_TOKEN", ORG_TOKEN)];
    let added = home.run_with(&["add", "nas.example.org"], &variables).await.exits(0);

    assert!(!format!("{added:?}").contains("not set"), "{added:?}");
    assert_eq!(home.addresses("nas.example.org"), [ADDRESS]);
    let config = home.read("dynflare.toml");
    assert_eq!(config.matches("[providers.").count(), 1, "{config}");
    assert!(config.contains("token = \"env:CLOUDFLARE_API_TOKEN\""), "{config}");
}
