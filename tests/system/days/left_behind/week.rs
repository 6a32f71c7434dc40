//! A machine with a zone at Cloudflare and a phone. Its clock jumps from one check to the next.

use crate::days::clock::{HOUR, MINUTE, Time};
use crate::days::home::config::HomeConfig;
use crate::days::home::lookups::{DISTANT_SERVICE, LookupServices};
use crate::days::home::{CHECK_TIME, SimulatedHome};
use crate::days::inbox::Inbox;
use crate::days::program::Operation;
use crate::days::step::Step;
use crate::days::suite::run_scripted;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::lab::LabHost;
use std::net::IpAddr;

pub(super) const DAYS: u8 = 7;

const DAY: Time = 24 * HOUR;
const ZONE: &str = "example.org";

const PHONE: &str = "notify.phone = { type = 'ntfy', base_url = 'PUSH_SERVICE', topic = 'phone' }";

pub(super) type Week<'a> = SimulatedHome<'a, Inbox>;

/// An A record.
pub(super) fn host(label: &str, address: IpAddr) -> FakeRecord {
    FakeRecord::new("A", &format!("{label}.{ZONE}"), &address.to_string())
}

/// Runs a week with the daemon, and another one from cron.
pub(super) fn for_each_operation(run: impl Fn(&mut Week) + Sync) {
    run_scripted(&Operation::ALL, |day| {
        day.lab.nft(
            LabHost::HOME,
            &format!(
                "add table ip services
                 add chain ip services output {{ type nat hook output priority -100; }}
                 add rule ip services output ip daddr {DISTANT_SERVICE} meta l4proto tcp redirect"
            ),
        );

        let lookups = LookupServices::Distant;
        let config = HomeConfig { lookups, confirm: false, ..HomeConfig::new(&[]) };
        day.run(config, Inbox::default(), &run)
    });
}

impl Week<'_> {
    /// Runs the first check, with these settings and this address.
    pub(super) fn begin(&mut self, settings: &str, address: IpAddr) {
        self.config.settings = format!("{settings}\n{PHONE}");
        self.write_config();
        self.set_address(address);
        self.restart();
        self.check_at(0, &[0]);
    }

    /// Starts a new daemon. Cron needs none.
    pub(super) fn restart(&mut self) {
        if self.day.operation == Operation::Daemon {
            self.apply(Step::Stop);
            self.pass(CHECK_TIME);
        }
    }

    /// Runs a check at each of these minutes of a day.
    pub(super) fn check_at(&mut self, day: u8, minutes: &[u64]) {
        for minute in minutes {
            self.now = self.now.max(u64::from(day) * DAY + minute * MINUTE);
            match self.day.operation {
                Operation::Daemon => self.wait(CHECK_TIME),
                // It fails while a VPN is on.
                Operation::Cron => _ = self.run_command(&["update"]),
            }
        }
    }

    /// Adds a record, like the user in Cloudflare's dashboard.
    pub(super) fn add(&self, record: FakeRecord) {
        self.servers.providers.cloudflare().add_record(ZONE, record);
    }

    /// Replaces the records of a hostname, like another client.
    pub(super) fn replace(&self, record: FakeRecord) {
        let cloudflare = self.servers.providers.cloudflare();
        for old in cloudflare.records(ZONE).iter().filter(|old| old.name == record.name) {
            cloudflare.remove_record(&old.id);
        }
        self.add(record);
    }

    pub(super) fn records(&self, label: &str) -> Vec<FakeRecord> {
        let mut records = self.servers.providers.cloudflare().records(ZONE);
        records.retain(|record| record.name == format!("{label}.{ZONE}"));
        records
    }

    pub(super) fn addresses(&self, label: &str) -> Vec<IpAddr> {
        let records = self.records(label).into_iter();
        records.map(|record| record.content.parse().expect("an address")).collect()
    }

    /// The messages about old addresses, each with its day and title. None of them may be urgent.
    pub(super) fn announcements(&self) -> Vec<String> {
        let mut announcements = Vec::new();
        for (at, message) in &self.referee.0 {
            let [title, text] = ["title", "message"].map(|key| message[key].as_str().expect(key));
            if title.contains("old IP address") {
                assert_eq!(message["priority"], 3, "{message}");
                let (text, _) = text.split_once(" --config ").expect("a command for this file");
                announcements.push(format!("day {}: {title}: {text}`.", at / DAY));
            }
        }
        announcements
    }
}
