//! A random home, and what happens in it. [`home_zones`] explains the notation of the records.

use super::person::errand::Errand;
use crate::homes::defaults::network::{Connection, HOME_ADDRESSES};
use crate::homes::defaults::random_home::{BOTH_TYPES, ProxyOption, Wish, pick};
use dynflare_core::pacing::random::Random;
#[cfg(doc)]
use dynflare_testkit::home_zones;

/// The hostnames that the user lists. The last two need a second domain.
const LABELS: [&str; 7] = ["@", "www", "vpn", "photos", "*", "@.net", "vpn.net"];

/// The hostnames of apps.
const APPS: [&str; 3] = ["photos", "git", "git.net"];

pub(super) const OTHER_OWNER: &str = " for another owner";

#[derive(Clone, Debug)]
pub(super) enum LifeStep {
    /// The user writes an entry into the file.
    List(Wish),
    /// They take it out of the file again.
    Unlist(&'static str),
    /// `add --yes`.
    Add(Wish),
    /// `remove --yes`, which deletes the records.
    Remove(&'static str),
    /// They use a terminal or the web UI, and answer its questions.
    Errand(Errand),
    /// nginx gets a site.
    AppComes(&'static str),
    /// A container with the label `dynflare.name` starts.
    ContainerComes(&'static str),
    AppGoes(&'static str),
    /// They replace the records of one hostname, such as `vpn=4`, or delete them with `vpn=`.
    /// With [`OTHER_OWNER`] at the end, the records get the comment `dynflare:other`.
    EditDashboard(String),
    NewAddress,
    VpnStarts,
    VpnEnds,
    /// Cloudflare answers the request with this number with a 502, during another step.
    Fail(usize, Box<Self>),
    Restart,
}

#[derive(Clone, Debug)]
pub(super) struct Life {
    /// Its seed, for the report of a failure.
    #[expect(dead_code, reason = "it is only printed")]
    origin: String,
    pub(super) zones: String,
    pub(super) connection: Connection,
    pub(super) is_daemon: bool,
    pub(super) steps: Vec<LifeStep>,
}

impl Life {
    /// The most important situations, which a few random lives could miss.
    pub(super) fn examples() -> Vec<Self> {
        use LifeStep::{
            Add, AppComes, ContainerComes, EditDashboard, List, NewAddress, Remove, VpnStarts,
        };

        let plain = |label| Wish { label, ..Wish::default() };
        let proxied = Wish { proxy: ProxyOption::On, ..plain("www") };
        let example = Self::example;

        vec![
            example(
                "www=4+",
                vec![List(plain("www")), List(plain("vpn.net")), AppComes("git.net")],
            ),
            example("", vec![Add(proxied), Remove("www"), NewAddress, Add(plain("www"))]),
            example("*=4", vec![AppComes("photos"), List(plain("vpn")), NewAddress]),
            example("vpn=4", vec![List(plain("vpn")), EditDashboard("vpn=".to_owned())]),
            example("vpn=4", vec![VpnStarts, List(plain("www")), List(plain("vpn"))]),
            example("*=4+ vpn=4", vec![List(plain("photos")), NewAddress]),
            example("*=4+ vpn=4", vec![List(plain("*")), ContainerComes("git"), NewAddress]),
            example("@=4 *=>@", vec![List(plain("@")), AppComes("git"), List(plain("photos"))]),
            example("", vec![List(plain("www")), EditDashboard(format!("www=VPS{OTHER_OWNER}"))]),
        ]
    }

    pub(super) fn example(zones: &str, steps: Vec<LifeStep>) -> Self {
        Self {
            origin: "example".to_owned(),
            zones: zones.to_owned(),
            connection: Connection { has_ipv6: true, ..Connection::default() },
            is_daemon: false,
            steps,
        }
    }

    pub(super) fn generate(seed: u64) -> Self {
        let random = &mut Random::new(seed);
        let connection = Connection {
            has_ipv6: random.chance(4, 5),
            has_vpn: random.chance(1, 6),
            ..Connection::default()
        };

        let mut story =
            Story { has_two_domains: random.chance(2, 3), connection, ..Story::default() };
        let zones = story.first_records(random);
        let steps = (0..5 + random.below(11)).map(|_| story.next_step(random)).collect();

        let is_daemon = random.chance(1, 3);
        Self { origin: format!("seed {seed}"), zones, connection, is_daemon, steps }
    }
}

/// What has happened so far, so that the next step makes sense.
#[derive(Default)]
struct Story {
    has_two_domains: bool,
    connection: Connection,
    listed: Vec<&'static str>,
    apps: Vec<&'static str>,
}

impl Story {
    fn first_records(&self, random: &mut Random) -> String {
        let is_proxied = random.chance(2, 3);
        let mut hostnames = Vec::new();
        for (label, share) in [("@", 4), ("www", 2), ("*", 3), ("@.net", 1)] {
            if random.chance(share, 6) && self.has_zone_of(label) {
                let is_alias = label == "*" && random.chance(1, 2);
                let values = if is_alias {
                    pick(random, &[">@", ">@", ">@+", "TUNNEL+"]).to_owned()
                } else {
                    self.values(random, is_proxied)
                };
                hostnames.push(format!("{label}={values}"));
            }
        }
        if random.chance(1, 3) {
            hostnames.push(format!("vpn={}", self.values(random, false)));
        }
        hostnames.join(" ")
    }

    /// The addresses of a hand-made hostname, which are usually this machine's.
    fn values(&self, random: &mut Random, is_proxied: bool) -> String {
        let [ipv4, ipv6] = HOME_ADDRESSES[self.connection.changes];
        let values: &[&str] = match random.below(8) {
            0 => &["VPS"],
            1 => &["OLD4"],
            2 if self.connection.has_ipv6 => &[ipv6],
            3 | 4 if self.connection.has_ipv6 => &[ipv4, ipv6],
            _ => &[ipv4],
        };

        let proxy = if is_proxied { "+" } else { "" };
        values.iter().map(|value| format!("{value}{proxy}")).collect::<Vec<_>>().join(",")
    }

    fn has_zone_of(&self, label: &str) -> bool {
        self.has_two_domains || !label.ends_with("net")
    }

    fn next_step(&mut self, random: &mut Random) -> LifeStep {
        let step = loop {
            if let Some(step) = self.try_step(random) {
                break step;
            }
        };

        let can_fail = !matches!(step, LifeStep::EditDashboard(_));
        if can_fail && random.chance(1, 6) {
            return LifeStep::Fail(pick(random, &[1, 2, 3, 4, 5, 6]), Box::new(step));
        }
        step
    }

    /// `None` if the drawn step is not possible now.
    fn try_step(&mut self, random: &mut Random) -> Option<LifeStep> {
        let label = Some(pick(random, &LABELS)).filter(|label| self.has_zone_of(label))?;
        let app = Some(pick(random, &APPS)).filter(|label| self.has_zone_of(label))?;

        Some(match random.below(16) {
            0..3 => LifeStep::List(self.new_wish(label, random)?),
            3..6 => LifeStep::Add(self.new_wish(label, random)?),
            6 => LifeStep::Unlist(take(&mut self.listed, random)?),
            7 | 8 => LifeStep::Remove(take(&mut self.listed, random)?),
            9 | 10 if !self.apps.contains(&app) => {
                self.apps.push(app);
                pick(random, &[LifeStep::AppComes, LifeStep::ContainerComes])(app)
            }
            9 | 10 => LifeStep::AppGoes(take(&mut self.apps, random)?),
            11 | 12 if random.chance(1, 4) => {
                let label = if self.listed.is_empty() { label } else { pick(random, &self.listed) };
                LifeStep::EditDashboard(format!("{label}=VPS{OTHER_OWNER}"))
            }
            11 | 12 => {
                let is_proxied = random.chance(1, 2);
                let values = self.values(random, is_proxied);
                let values = if random.chance(1, 2) { "" } else { &values };
                LifeStep::EditDashboard(format!("{label}={values}"))
            }
            13 if self.connection.changes + 1 < HOME_ADDRESSES.len() => {
                self.connection.changes += 1;
                LifeStep::NewAddress
            }
            14 => {
                self.connection.has_vpn = !self.connection.has_vpn;
                if self.connection.has_vpn { LifeStep::VpnStarts } else { LifeStep::VpnEnds }
            }
            _ => LifeStep::Restart,
        })
    }

    fn new_wish(&mut self, label: &'static str, random: &mut Random) -> Option<Wish> {
        if self.listed.contains(&label) {
            return None;
        }
        self.listed.push(label);

        let proxy = match random.below(12) {
            0..3 => ProxyOption::On,
            3 => ProxyOption::Off,
            _ => ProxyOption::Unset,
        };
        let types = random.chance(1, 6).then(|| pick(random, &[&["A"], BOTH_TYPES]));
        Some(Wish { label, types, proxy })
    }
}

fn take(labels: &mut Vec<&'static str>, random: &mut Random) -> Option<&'static str> {
    let label = (!labels.is_empty()).then(|| pick(random, labels))?;
    labels.retain(|other| *other != label);
    Some(label)
}
