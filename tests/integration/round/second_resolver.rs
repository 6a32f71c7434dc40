//! A home whose first resolver has an internal copy of the zone, and whose second one is public.

use crate::round::fixture::{Account, Play, key};
use crate::support::scripted_dns::{HOME, NEW, Place, answer};
use dynflare_core::record::{RecordType, RrSet};
use dynflare_core::saved_state::dns_finding::{DnsFinding, DnsObstacle};
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer, Resolvers};
use dynflare_net::{Network, NetworkSettings};
use std::net::SocketAddr;

/// What a check with these resolvers finds out about a record that DNS has never returned.
async fn finding(place: &Place, resolvers: &[SocketAddr]) -> Option<DnsFinding> {
    let resolvers = Resolvers::Addresses(resolvers.to_vec());
    let settings = ConfirmationSettings { resolvers, port: place.port, ..Default::default() };
    let name_servers = Some(Confirmer::new(Network::new(NetworkSettings::default()), settings));

    let account = Account::default();
    let key = key(HOME, RecordType::A);
    let set = RrSet { key: key.clone(), ttl: None, values: vec![NEW.to_owned()] };
    account.held().sets.insert(key.clone(), set);
    let play = Play { name_servers, ..Play::new(&account) };
    play.sets(&[key]).await.records[0].dns.finding().cloned()
}

#[dynflare_testkit::test(start_paused)]
async fn servers_that_only_the_second_resolver_names_start_no_warning() {
    let mut place = Place::anywhere();
    place.play(|query, _| vec![answer(query, &[])]).await;
    let slow = place.resolver_with(|_| Some(Vec::new())).await;
    let public = place.resolver().await;

    assert_eq!(finding(&place, &[slow, public]).await, Some(DnsObstacle::NoServers.into()));

    let missing = DnsFinding::Publishing { values: Vec::new() };
    assert_eq!(finding(&place, &[public, slow]).await, Some(missing));
}
