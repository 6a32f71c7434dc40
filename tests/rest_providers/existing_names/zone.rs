//! The zone `example.org` at one of several providers, as its owner and its visitors see it.

use crate::fake::Fake;
use crate::running_fake::{RunningFake, ZONE};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::nameserver::{KEYS, TestNameServer};
use itertools::Itertools;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// The end of a record or an answer with Cloudflare's proxy.
pub(super) const PROXIED: &str = " proxied";

pub(super) enum HostedZone {
    Cloudflare(FakeCloudflare, TestHttpServer),
    Rest(RunningFake, &'static dyn Fake),
    NameServer(TestNameServer),
}

impl HostedZone {
    pub(super) async fn at_cloudflare() -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new(ZONE));

        let api = TestHttpServer::http(cloudflare.handler()).await;
        Self::Cloudflare(cloudflare, api)
    }

    pub(super) async fn at(provider: &str) -> Self {
        let fake = *crate::fakes::all().iter().find(|fake| fake.id() == provider).expect("a fake");
        Self::Rest(RunningFake::filled(fake, |store| store.records.clear()).await, fake)
    }

    pub(super) fn cloudflare(&self) -> &FakeCloudflare {
        let Self::Cloudflare(cloudflare, _) = self else { panic!("another provider has the zone") };
        cloudflare
    }

    pub(super) fn account(&self) -> &'static str {
        match self {
            Self::Cloudflare(..) => "cloudflare",
            Self::Rest(_, fake) => fake.id(),
            Self::NameServer(_) => "rfc2136",
        }
    }

    /// The account as a line of the configuration.
    pub(super) fn settings(&self) -> String {
        let fields = match self {
            Self::Cloudflare(_, api) => {
                format!("base_url = '{}/client/v4', token = '{TOKEN}'", api.base())
            }
            Self::Rest(world, fake) => {
                let mut fields =
                    fake.fields().iter().map(|(key, text)| format!("{key} = '{text}'"));
                format!("base_url = '{}', {}", world.base(), fields.join(", "))
            }
            Self::NameServer(server) => {
                let key = format!("{}:{}:{}", KEYS[0].algorithm, KEYS[0].name, KEYS[0].secret);
                format!("server = '{}', key = '{key}'", server.v4())
            }
        };
        format!("providers.{} = {{ {fields} }}", self.account())
    }

    /// Replaces the records of a name and type by hand: `www A 192.0.2.1 proxied`.
    pub(super) fn set(&self, record: &str) {
        let (host, rtype, value) = record.split(' ').next_tuple().expect("three words");
        let name = format!("{host}.{ZONE}");

        match self {
            Self::Cloudflare(cloudflare, _) => {
                for old in cloudflare.records(ZONE) {
                    if old.name == name && old.rtype == rtype {
                        cloudflare.remove_record(&old.id);
                    }
                }
                let new = FakeRecord::new(rtype, &name, value);
                cloudflare
                    .add_record(ZONE, if record.ends_with(PROXIED) { new.proxied() } else { new });
            }
            Self::Rest(world, _) => {
                let store = &mut world.state.lock().expect("the mutex is not poisoned").store;
                store.records.retain(|old| old.name != name || old.rtype != rtype);
                store.add(&name, rtype, value, 3600);
            }
            Self::NameServer(server) => server.change(&format!(
                "update delete {name} {rtype}\nupdate add {name} 300 {rtype} {value}\nsend\n"
            )),
        }
    }

    /// Deletes the records of a name by hand.
    pub(super) fn delete(&self, host: &str) {
        let name = format!("{host}.{ZONE}");
        match self {
            Self::Cloudflare(cloudflare, _) => {
                for record in cloudflare.records(ZONE).iter().filter(|record| record.name == name) {
                    cloudflare.remove_record(&record.id);
                }
            }
            Self::Rest(world, _) => {
                let store = &mut world.state.lock().expect("the mutex is not poisoned").store;
                store.records.retain(|record| record.name != name);
            }
            Self::NameServer(server) => server.change(&format!("update delete {name}\nsend\n")),
        }
    }

    /// Where a visitor of this host ends up: at addresses, or at a name outside of the zone.
    pub(super) fn visit(&self, host: &str) -> String {
        let answer = self.answer(&format!("{host}.{ZONE}"));
        let mut values = answer.iter().map(|record| record.content.trim_end_matches('.'));
        let mut end = values.join(" ");

        if let Some(target) = end.strip_suffix(&format!(".{ZONE}")) {
            end = self.visit(target);
        }
        if answer.iter().any(|record| record.proxied) && !end.ends_with(PROXIED) {
            end.push_str(PROXIED);
        }
        end
    }

    /// The alias or the addresses with which the zone answers for a name.
    fn answer(&self, name: &str) -> Vec<FakeRecord> {
        let records = match self {
            Self::Cloudflare(cloudflare, _) => cloudflare.records(ZONE),
            Self::Rest(world, _) => {
                let store = &world.state.lock().expect("the mutex is not poisoned").store;
                let all = store.records.iter();
                all.map(|record| FakeRecord::new(&record.rtype, &record.name, &record.value))
                    .collect()
            }
            Self::NameServer(server) => {
                let mut values = server.read(name, "CNAME");
                if values.is_empty() {
                    values = server.read(name, "A");
                }
                return values.iter().map(|value| FakeRecord::new("A", name, value)).collect();
            }
        };

        // These tests only have wildcards directly above their hostnames.
        let wildcard = format!("*.{}", name.split_once('.').expect("a hostname").1);
        let owner = if records.iter().any(|record| record.name == name) { name } else { &wildcard };
        let answer =
            records.into_iter().filter(|record| record.name == owner && record.rtype != "TXT");
        answer.sorted_by_key(|record| record.rtype.clone()).collect()
    }

    /// How many requests a fake has received, and how many of them were writes.
    pub(super) fn request_counts(&self) -> [usize; 2] {
        match self {
            Self::Cloudflare(cloudflare, _) => [cloudflare.log().len(), cloudflare.writes().len()],
            Self::Rest(world, _) => {
                let all = world.state.lock().expect("the mutex is not poisoned").asked.len();
                [all, world.writes()]
            }
            Self::NameServer(_) => panic!("a real server has no list of requests"),
        }
    }
}
