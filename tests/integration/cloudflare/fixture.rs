//! The common setup of the tests: a fake, a zone and an adapter.

use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::cloudflare::{Cloudflare, CloudflareCredential, CloudflareSettings};
use dynflare_provider::{ProviderZone, RecordAdapter, RecordFilter, RequestBudgets};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::http_server::TestHttpServer;

/// A token in the current format.
pub(crate) const TOKEN: &str = "cfut_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678";

/// A running fake and an adapter that uses it.
pub(crate) struct Setting {
    pub(crate) fake: FakeCloudflare,
    pub(crate) cloudflare: Cloudflare,
    server: TestHttpServer,
}

impl Setting {
    /// Creates the zone `example.org` and a token with all permissions.
    pub(crate) async fn new() -> Self {
        Self::with(FakePermissions::all()).await
    }

    /// Creates the zone `example.org` and a token with these permissions.
    pub(crate) async fn with(grant: FakePermissions) -> Self {
        let fake = FakeCloudflare::new();
        fake.add_zone(FakeZone::new("example.org"));
        fake.add_token(TOKEN, grant);
        Self::around(fake, CloudflareCredential::Token(Secret::new(TOKEN))).await
    }

    pub(crate) async fn around(fake: FakeCloudflare, credential: CloudflareCredential) -> Self {
        let server = fake.serve().await;
        let cloudflare = adapter(&server, credential);
        Self { fake, cloudflare, server }
    }

    /// Creates another adapter, like another run of the program.
    pub(crate) fn another(&self, credential: CloudflareCredential) -> Cloudflare {
        adapter(&self.server, credential)
    }

    /// The base URL of the fake.
    pub(crate) fn base(&self) -> String {
        self.server.base().to_string()
    }

    /// The number of connections that the fake has accepted.
    pub(crate) fn accepted(&self) -> usize {
        self.server.connection_count()
    }

    /// Locates the zone `example.org` and clears the request log.
    pub(crate) async fn zone(&self) -> ProviderZone {
        let name = name("example.org");
        let zone = self.cloudflare.find_zone(Some(&name), &name).await.expect("the zone is there");
        self.fake.clear_log();
        zone
    }

    /// Adds a record to `example.org`, returns it as the adapter lists it, and clears the request
    /// log.
    pub(crate) async fn listed(&self, record: FakeRecord) -> Record {
        let id = self.fake.add_record("example.org", record);
        let zone = self.zone().await;
        let all = self.cloudflare.list_records(&zone, RecordFilter::All).await.expect("a list");
        self.fake.clear_log();
        all.into_iter().find(|listed| listed.id == id).expect("the record is in the list")
    }

    /// Applies one change and returns its result.
    pub(crate) async fn apply(
        &self,
        change: RecordChange,
    ) -> Result<(), dynflare_core::fault::Fault> {
        let zone = self.zone().await;
        self.cloudflare.apply(&zone, &[change]).await.remove(0)
    }
}

fn adapter(server: &TestHttpServer, credential: CloudflareCredential) -> Cloudflare {
    let base = format!("{}/client/v4", server.base()).parse().expect("a loopback URL");
    Cloudflare::new(
        CloudflareSettings { base, credential },
        &Network::new(NetworkSettings::default()),
        &RequestBudgets::new(),
    )
}

pub(crate) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

pub(crate) fn key(text: &str, rtype: RecordType) -> RrSetKey {
    RrSetKey { name: name(text), rtype }
}

/// Changes only the content of a record.
pub(crate) fn update(record: &Record, content: &str) -> RecordChange {
    RecordChange::Update {
        record: record.clone(),
        content: Some(content.to_owned()),
        attributes: RecordAttributes::default(),
    }
}

/// Creates an A record without other attributes.
pub(crate) fn create(at: &str, content: &str) -> RecordChange {
    RecordChange::Create {
        key: key(at, RecordType::A),
        content: content.to_owned(),
        attributes: RecordAttributes::default(),
    }
}
