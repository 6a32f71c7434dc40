//! Tasks for names that also depend on other records, or that a write-only provider refuses. They
//! run next to those of the model, with these rules:
//!
//! * No hidden address becomes public without the user's consent.
//! * A foreign record of the other family stays, and the task names it.
//! * After a failed task, all other names still follow the address.

use super::machine::{EndedCommand, Machine};
use super::model::{Difference, pick, require};
use dynflare_core::pacing::random::Random;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakeRecord, FakeZone};
use dynflare_testkit::dyndns2::FakeDyndns2;

const ZONE: &str = "example.net";

/// Its proxy was turned on in the dashboard.
const PROXIED: &str = "hidden.example.net";

/// A proxied wildcard answers for it.
const COVERED: &str = "app.lab.example.net";

/// It has the AAAA record of a web host.
const SHOP: &str = "shop.example.net";
const WEB_HOST: &str = "2001:db8::80";

/// The names that the write-only provider accepts. The first one is always configured.
const ACCEPTED: [&str; 2] = ["router.example.com", "nas.example.com"];

/// It does not know the first of these, and the second has another key.
const REFUSED: [&str; 2] = ["typo.example.com", "other.example.com"];

pub(super) fn add_records(cloudflare: &FakeCloudflare) {
    cloudflare.add_zone(FakeZone::new(ZONE));
    for name in [PROXIED, "*.lab.example.net"] {
        cloudflare.add_record(ZONE, FakeRecord::new("A", name, "203.0.113.7").proxied());
    }
    cloudflare.add_record(ZONE, FakeRecord::new("AAAA", SHOP, WEB_HOST));
}

pub(super) async fn start_write_only_provider() -> FakeDyndns2 {
    let server = FakeDyndns2::start("Basic bWU6bWFkZS11cA==", &ACCEPTED).await;
    server.require_other_key(REFUSED[1]);
    server
}

#[derive(Debug)]
pub(super) struct NameTask {
    name: &'static str,
    line: String,
    was_public: bool,
}

impl NameTask {
    pub(super) fn choose(machine: &Machine, random: &mut Random) -> Self {
        let names = [PROXIED, COVERED, SHOP, ACCEPTED[1], REFUSED[0], REFUSED[1]];
        let name = names[pick(random, names.len())];

        let line = match (name, is_configured(machine, name)) {
            (PROXIED, true) => format!("set --yes {name} type=AAAA source=2001:db8::7"),
            (PROXIED, false) => format!("set --yes {name} type=A source="),
            (COVERED | SHOP, true) => format!("remove {name} --delete-records"),
            (COVERED, false) if random.chance(1, 3) => {
                format!("add --yes {} proxied=true", entry(name))
            }
            (COVERED | SHOP, false) => format!("add --yes {} proxied=false", entry(name)),
            (_, true) => format!("remove {name} --keep-records"),
            (_, false) => format!("add --yes {}", entry(name)),
        };
        Self { name, line, was_public: is_public(machine, name) }
    }

    pub(super) fn words(&self) -> Vec<&str> {
        self.line.split(' ').collect()
    }

    /// Checks what the task has reported.
    pub(super) fn check(&self, ended: &EndedCommand, is_undisturbed: bool, machine: &Machine) {
        let has_succeeded = ended.code == Some(0);
        let is_refused = REFUSED.contains(&self.name);
        if is_refused || is_undisturbed && ended.code.is_some() {
            machine.expect(has_succeeded != is_refused, || {
                format!("{self:?} has ended with {:?}", ended.code)
            });
        }

        if self.name == COVERED && !self.was_public && is_public(machine, COVERED) {
            machine.expect(self.line.ends_with("proxied=false"), || {
                format!("{self:?} has revealed the address without consent")
            });
        }
        if self.name == SHOP && has_succeeded {
            let is_named = ended.text.contains(WEB_HOST) || !is_configured(machine, SHOP);
            machine.expect(is_named, || format!("{self:?} has not named the AAAA record"));
        }
    }
}

/// The entry for the A record of a name.
fn entry(name: &str) -> String {
    match name.strip_suffix(".example.net") {
        Some(relative) => format!("cloudflare:{ZONE}:A:{relative}"),
        None => format!("noip:auto:A:{name}"),
    }
}

fn is_configured(machine: &Machine, name: &str) -> bool {
    machine.read("dynflare.toml").contains(&entry(name))
}

fn is_public(machine: &Machine, name: &str) -> bool {
    let records =
        machine.cloudflare().records(ZONE).into_iter().filter(|record| record.name == name);
    records.map(|record| record.proxied).max() == Some(false)
}

/// Compares the records at the providers with the rules.
pub(super) fn compare(machine: &Machine) -> Result<(), Difference> {
    require(!is_public(machine, PROXIED), false, || format!("{PROXIED} has lost its proxy"))?;
    let of_web_host = machine.cloudflare().contents(ZONE, SHOP, "AAAA");
    require(of_web_host == [WEB_HOST], false, || {
        format!("{SHOP} has the AAAA records {of_web_host:?}")
    })?;

    let readable =
        [PROXIED, COVERED, SHOP].map(|name| (name, machine.cloudflare().contents(ZONE, name, "A")));
    let write_only = ACCEPTED.map(|name| (name, vec![machine.write_only.address(name)]));
    for (name, addresses) in readable.into_iter().chain(write_only) {
        let follows = addresses == [machine.address()] || !is_configured(machine, name);
        require(follows, true, || format!("{name} does not follow the address: {addresses:?}"))?;
    }
    Ok(())
}
