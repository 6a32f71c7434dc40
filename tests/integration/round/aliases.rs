//! A provider whose reply names the record that it has updated, and a name that is its alias.

use crate::round::fixture::{Account, Play, key, outcomes};
use crate::support::scripted_dns::{HOME, NEW, Place, answer, wire_name};
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{ProviderAccount, registry, update_url};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::future::ready;

#[dynflare_testkit::test]
async fn freedns_may_only_update_the_target_of_an_alias() {
    let server = TestHttpServer::http(handler(|_| {
        ready(reply(200, format!("Updated me.mooo.com from 192.0.2.9 to {NEW}")))
    }))
    .await;
    let account = ProviderAccount {
        provider: registry::find("freedns").expect("a provider"),
        base: Some(server.base().parse().expect("a base")),
        fields: [("token", Secret::new("s3cr3t"))].into(),
    };

    for (target, expected) in
        [(Some("me.mooo.com"), "changed"), (Some("other.mooo.com"), "failed"), (None, "failed")]
    {
        let alias = Vec::from_iter(target.map(|target| (5, wire_name(target))));
        let resolve = move |message: &[u8]| Some(vec![answer(message, &alias)]);
        let name_servers = Some(Place::anywhere().confirming_with(resolve).await);

        let adapter = update_url::open(&account, &Network::new(NetworkSettings::default()));
        let adapters = vec![adapter.expect("an update URL").expect("an account")];
        let finished = Play { name_servers, ..Play::new(&Account::default()) }
            .run(&[key(HOME, RecordType::A)], adapters)
            .await;
        assert_eq!(outcomes(&finished), [expected], "{target:?}: {:?}", finished.records);
    }
}
