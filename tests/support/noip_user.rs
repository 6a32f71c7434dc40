//! A user who also has a hostname at No-IP, which cannot list its records.

use crate::support::configured_user::ConfiguredUser;
use dynflare_testkit::dyndns2::FakeDyndns2;

pub(crate) const ROUTER: &str = "router.example.com";

/// A home that also has one name at a write-only provider.
pub(crate) async fn home_with_noip() -> (ConfiguredUser, FakeDyndns2) {
    let server = FakeDyndns2::start("Basic bWU6bWFkZS11cA==", &[ROUTER]).await;
    let home = ConfiguredUser::new().await;
    home.edit(
        "\"home.example.org\"",
        "\"cloudflare:auto:A:home.example.org\", \"noip:auto:A:router.example.com\"",
    );
    home.append(&format!(
        "[providers.noip]\nbase_url = \"{}\"\nusername = \"me\"\npassword = \"made-up\"\n",
        server.base()
    ));
    home.type_in("update").await.exits(0);
    (home, server)
}
