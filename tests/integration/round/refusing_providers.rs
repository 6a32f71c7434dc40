//! Every provider with an update URL refuses one record, and the others continue. The replies are
//! the examples of its definition.

use super::fixture::{Account, Play, Says, key, outcomes};
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::ProviderAccount;
use dynflare_provider::registry::{self, ProviderInfo};
use dynflare_provider::update_url::{self, CredentialReach};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const ADDRESSES: [&str; 3] = ["203.0.113.7", "203.0.113.8", "2001:db8::7"];

/// A provider that rejects the credentials for the name `nas` and for IPv6.
struct Provider {
    info: &'static ProviderInfo,
    server: TestHttpServer,
    refusals: Arc<AtomicUsize>,
}

impl Provider {
    /// `None` unless it has a definition, and is open.
    async fn start(info: &'static ProviderInfo) -> Option<Self> {
        let path = format!(
            "{}/crates/client/provider/src/update_url/{}.toml",
            env!("CARGO_MANIFEST_DIR"),
            info.id
        );
        let definition: toml::Table = std::fs::read_to_string(path).ok()?.parse().expect("TOML");
        if info.closed().is_some() {
            return None;
        }

        let success =
            example(&definition, &["updated", "unchanged"]).unwrap_or((200, "good {ip}".into()));
        let refusal = example(&definition, &["denied"]).unwrap_or((401, "badauth".into()));
        let refusals = Arc::new(AtomicUsize::default());
        let count = Arc::clone(&refusals);

        let server = TestHttpServer::http(handler(move |request| {
            let text = format!("{} {}", request.uri(), String::from_utf8_lossy(request.body()))
                .replace("%3A", ":");
            let is_refused = text.contains("nas") || text.contains(ADDRESSES[2]);
            count.fetch_add(usize::from(is_refused), Ordering::Relaxed);

            let (status, body) = if is_refused { &refusal } else { &success };
            let address =
                ADDRESSES.into_iter().find(|address| text.contains(address)).unwrap_or_default();
            ready(reply(*status, body.replace("{ip}", address)))
        }))
        .await;
        Some(Self { info, server, refusals })
    }

    fn account(&self) -> ProviderAccount {
        let fields = self
            .info
            .fields
            .iter()
            .filter(|field| !["per_call", "ipv6_parameter"].contains(&field.key));
        ProviderAccount {
            provider: self.info,
            base: Some(self.server.base().parse().expect("a URL")),
            fields: fields.map(|field| (field.key, Secret::new("value.example.org"))).collect(),
        }
    }

    fn zone(&self) -> DomainName {
        let own = self.info.own_zones().into_iter().next();
        own.unwrap_or_else(|| DomainName::parse("example.org").expect("a name"))
    }

    /// Adds a refused record to a working one, and then changes the address.
    async fn keeps_updating_next_to(&self, label: &str, rtype: RecordType) {
        let zone = self.zone();
        let keys =
            [key(&format!("home.{zone}"), RecordType::A), key(&format!("{label}.{zone}"), rtype)];
        let id = self.info.id;

        let (state, first) = self.run(&keys[..1], SavedState::default(), ADDRESSES[0], 0).await;
        assert_ne!(first, ["failed"], "{id}");
        let (state, second) = self.run(&keys, state, ADDRESSES[0], 1).await;
        assert_eq!(second, ["unchanged", "failed"], "{id}");

        let refusals = self.refusals.load(Ordering::Relaxed);
        assert!(refusals > 0, "{id}");
        let (state, third) = self.run(&keys, state, ADDRESSES[1], 2).await;
        assert_eq!(
            state.published(&Play::place(&keys[0])),
            Some(&[ADDRESSES[1].to_owned()][..]),
            "{id}: {third:?}"
        );
        assert_eq!(third[1], "failed", "{id}");
    }

    async fn run(
        &self,
        keys: &[RrSetKey],
        memory: SavedState,
        address: &'static str,
        step: u64,
    ) -> (SavedState, Vec<&'static str>) {
        let network = Network::new(NetworkSettings::default());
        let adapter =
            update_url::open(&self.account(), &network).expect("a definition").expect("an account");

        // Longer than each minimum interval.
        let now = Timestamp::from_secs(1_000_000 + step * 2_000);
        let play = Play {
            memory,
            now,
            v4: Says::Address(address),
            zone: Some(self.zone()),
            ..Play::new(&Account::default())
        };
        let finished = play.run(keys, vec![adapter]).await;
        let outcomes = outcomes(&finished);
        (finished.saved_state, outcomes)
    }
}

/// The status and the body of the first example with one of these meanings.
fn example(definition: &toml::Table, meanings: &[&str]) -> Option<(u16, String)> {
    let examples = definition.get("expect")?.as_array()?;
    let example = examples
        .iter()
        .find(|one| one["means"].as_str().is_some_and(|means| meanings.contains(&means)))?;
    let status = example.get("status").and_then(toml::Value::as_integer).unwrap_or(200);
    Some((status.try_into().ok()?, example["body"].as_str()?.to_owned()))
}

async fn start_all() -> Vec<Provider> {
    let mut providers = Vec::new();
    for info in registry::all() {
        providers.extend(Provider::start(info).await);
    }
    providers
}

#[dynflare_testkit::test]
async fn a_refused_second_name_stops_no_other_at_any_provider() {
    let has_several_names = |provider: &Provider| {
        matches!(
            update_url::credential_reach(provider.info.id),
            CredentialReach::Account | CredentialReach::Zone
        )
    };
    let providers = start_all().await.into_iter().filter(has_several_names).collect::<Vec<_>>();
    assert!(providers.len() > 30, "{}", providers.len());

    for provider in providers {
        provider.keeps_updating_next_to("nas", RecordType::A).await;
    }
}

#[dynflare_testkit::test]
async fn a_refused_aaaa_record_does_not_stop_the_a_record_at_any_provider() {
    let has_both_families = |provider: &Provider| {
        provider.info.types.contains(&RecordType::Aaaa) && !provider.info.needs_account_per_record()
    };
    let providers = start_all().await.into_iter().filter(has_both_families).collect::<Vec<_>>();
    assert!(providers.len() > 20, "{}", providers.len());

    for provider in providers {
        provider.keeps_updating_next_to("home", RecordType::Aaaa).await;
    }
}
