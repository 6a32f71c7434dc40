//! Random homes with ordinary zones at Cloudflare, and what must be true after their owner has set
//! up Dynflare and the addresses have changed. [`home_zones`] explains the notation.

use crate::cloudflare::FakeRecord;
use crate::home_zones::{self, full_name, value, zone_of};
use std::collections::BTreeSet;

/// A hostname that no zone has, and that shows what a wildcard answers.
const BELOW_WILDCARD: &str = "anything";

/// A home before the setup.
#[derive(Debug)]
pub struct OrdinaryHome {
    /// Its records.
    pub records: String,
    /// The label that the user types: an existing hostname of the home, a new one or an alias.
    pub typed: String,
    /// Whether the machine has IPv6.
    pub has_ipv6: bool,
    /// Whether it shares its IPv4 address with other customers. It then has IPv6.
    pub is_behind_cgnat: bool,
}

impl OrdinaryHome {
    /// `below` returns a random number below its argument.
    pub fn generate(below: &mut dyn FnMut(u64) -> u64) -> Self {
        let is_behind_cgnat = below(5) == 0;
        let has_ipv6 = is_behind_cgnat || below(2) == 0;
        let proxy_share = [0, 2, 4][index(below, 3)];

        // The hostnames of the home.
        let mut names = Vec::new();
        for (label, share) in [("@", 3), ("home", 2), ("mail", 1), ("@.net", 1), ("blog.net", 1)] {
            if below(4) < share {
                names.push((label, home_values(below, has_ipv6, proxy_share)));
            }
        }
        let targets: Vec<_> = names.iter().map(|(label, _)| *label).collect();

        for label in ["www", "*"] {
            match below(3) {
                0 => names.push((label, home_values(below, has_ipv6, proxy_share))),
                1 if !targets.is_empty() => {
                    let target = targets[index(below, targets.len())];
                    names.push((label, format!(">{target}{}", proxy_sign(below, proxy_share))));
                }
                _ => {}
            }
        }

        let mut choices: Vec<_> = names.iter().map(|(label, _)| *label).collect();
        choices.extend(["new", "new"]);
        let typed = choices[index(below, choices.len())].to_owned();

        // Those of other machines.
        for (label, values) in [("shop", "VPS"), ("app", "TUNNEL+"), ("nas", "LAN")] {
            if below(3) == 0 {
                names.push((label, values.to_owned()));
            }
        }

        let records: Vec<_> =
            names.iter().map(|(label, values)| format!("{label}={values}")).collect();
        Self { records: records.join(" "), typed, has_ipv6, is_behind_cgnat }
    }

    /// The label at the end of the typed hostname's aliases.
    pub fn typed_target(&self) -> &str {
        let prefix = format!("{}=>", self.typed);
        let alias = self.records.split(' ').find_map(|name| name.strip_prefix(&prefix));
        alias.map_or(&self.typed, |target| target.trim_end_matches('+'))
    }

    /// Panics unless the records `after` the change of addresses are right. `named` are the
    /// hostnames that the result of the setup has named as not updated.
    pub fn check(&self, after: &[FakeRecord], named: &[String]) {
        let before = home_zones::parse(&self.records);
        let context = format!("{self:?} became {}", home_zones::describe(after));

        // Every hostname that led to the home still does, and so does the typed one.
        let mut names: BTreeSet<_> = before.iter().map(|record| record.name.clone()).collect();
        names.insert(full_name(BELOW_WILDCARD));
        names.retain(|name| has_any(&resolve(&before, name), &["4", "6"]));
        names.insert(full_name(&self.typed));
        for name in names {
            let answer = resolve(after, &name);
            let follows = has_any(&answer, &["44", "66"]) && !has_any(&answer, &["4", "6"]);
            let is_named = answer.iter().any(|record| named.contains(&record.name));
            assert!(follows || (self.is_behind_cgnat && is_named), "{name} is broken: {context}");
        }

        for name in ["shop", "app", "nas"].map(full_name) {
            let [old, new] = [&before[..], after].map(|records| {
                let own: Vec<_> = records.iter().filter(|one| one.name == name).cloned().collect();
                home_zones::describe(&own)
            });
            assert_eq!(old, new, "another machine's hostname has changed: {context}");
        }

        let was_hidden = has_any(&before.iter().collect::<Vec<_>>(), &["4", "6"])
            && !has_any(&direct_records(&before), &["4", "6", "OLD4", "OLD6"]);
        let is_public = has_any(&direct_records(after), &["44", "66"]);
        assert!(!(was_hidden && is_public), "the address is no longer hidden: {context}");

        if self.is_behind_cgnat {
            for record in after.iter().filter(|record| record.proxied && record.rtype == "A") {
                let allows_it = |old: &FakeRecord| {
                    let is_same_record = old.name == record.name && old.rtype == "A";
                    let is_same_zone = zone_of(&old.name) == zone_of(&record.name);
                    is_same_record || (is_same_zone && old.content == value("4"))
                };
                assert!(before.iter().any(allows_it), "{} has a dead A: {context}", record.name);
            }
        }
    }
}

/// The values of a hostname that leads to the home, or did before its last change of address.
fn home_values(below: &mut dyn FnMut(u64) -> u64, has_ipv6: bool, proxy_share: u64) -> String {
    let types: &[&str] = match below(4) {
        0 if has_ipv6 => &["4", "6"],
        1 if has_ipv6 => &["6"],
        _ => &["4"],
    };
    let age = if below(6) == 0 { "OLD" } else { "" };
    let proxy = proxy_sign(below, proxy_share);

    let values: Vec<_> = types.iter().map(|short| format!("{age}{short}{proxy}")).collect();
    values.join(",")
}

/// `share` of four hostnames have the proxy.
fn proxy_sign(below: &mut dyn FnMut(u64) -> u64, share: u64) -> &'static str {
    if below(4) < share { "+" } else { "" }
}

fn index(below: &mut dyn FnMut(u64) -> u64, length: usize) -> usize {
    usize::try_from(below(length as u64)).expect("it is below the length")
}

/// The records at which a visitor of this hostname ends, through wildcards and aliases.
fn resolve<'r>(records: &'r [FakeRecord], name: &str) -> Vec<&'r FakeRecord> {
    let with_name = |name: &str| records.iter().filter(|one| one.name == name).collect::<Vec<_>>();

    let mut answer = with_name(name);
    if answer.is_empty()
        && let Some((_, parent)) = name.split_once('.')
    {
        answer = with_name(&format!("*.{parent}"));
    }
    match answer[..] {
        [alias] if alias.rtype == "CNAME" => resolve(records, &alias.content),
        _ => answer,
    }
}

fn direct_records(records: &[FakeRecord]) -> Vec<&FakeRecord> {
    records.iter().filter(|record| !record.proxied).collect()
}

fn has_any(records: &[&FakeRecord], short_values: &[&str]) -> bool {
    records.iter().any(|record| short_values.iter().any(|short| record.content == value(short)))
}
