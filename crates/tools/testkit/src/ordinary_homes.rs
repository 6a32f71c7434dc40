//! Random homes with ordinary zones at Cloudflare, and what must be true after their owner has set
//! up Dynflare and the addresses have changed. [`home_zones`] explains the notation.

use crate::cloudflare::FakeRecord;
use crate::home_zones::{self, full_name, value, zone_of};
use std::collections::BTreeSet;

/// A hostname that no zone has, and that shows what a wildcard answers.
const BELOW_WILDCARD: &str = "anything";

/// The label of a new hostname that gets the addresses of the LAN interface: a private IPv4
/// address, and the public IPv6 address.
pub const LAN_LABEL: &str = "lan";

/// A home before the setup.
#[derive(Debug)]
pub struct OrdinaryHome {
    /// Its records.
    pub records: String,
    /// The label that the user types: an existing hostname of the home, a new one or an alias.
    pub typed: String,
    /// The option after a typed alias, such as `?type=A`, if one suits the existing records.
    pub alias_option: &'static str,
    /// Whether the user also types [`LAN_LABEL`].
    pub adds_lan_hostname: bool,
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
        if below(4) == 0 {
            names.push(("vpn", home_values(below, has_ipv6, 0)));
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
        let mut home = Self {
            records: records.join(" "),
            typed,
            alias_option: "",
            adds_lan_hostname: below(4) == 0,
            has_ipv6,
            is_behind_cgnat,
        };
        home.alias_option = home.choose_alias_option();
        home
    }

    fn choose_alias_option(&self) -> &'static str {
        let values = self.values_of(&self.typed);
        if !values.starts_with('>') {
            ""
        } else if values.ends_with('+') {
            "?proxied=true"
        } else if self.values_of(self.typed_target()).trim_end_matches('+') == "4" {
            "?type=A"
        } else {
            ""
        }
    }

    /// The values of a label. They are empty if it has no records.
    pub fn values_of(&self, label: &str) -> &str {
        let prefix = format!("{label}=");
        self.records.split(' ').find_map(|name| name.strip_prefix(&prefix)).unwrap_or_default()
    }

    /// Whether the proxy has hidden the home, and the records `after` a setup show it.
    pub fn is_revealed_by(&self, after: &[FakeRecord]) -> bool {
        let before = home_zones::parse(&self.records);
        let was_hidden = has_any(&before.iter().collect::<Vec<_>>(), &["4", "6"])
            && !has_any(&direct_records(&before), &["4", "6", "OLD4", "OLD6"]);
        was_hidden && has_any(&direct_records(after), &["4", "6", "44", "66"])
    }

    /// The label at the end of the typed hostname's aliases.
    pub fn typed_target(&self) -> &str {
        let alias = self.values_of(&self.typed).strip_prefix('>');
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

        assert!(!self.is_revealed_by(after), "the address is no longer hidden: {context}");

        // Also an outdated hostname keeps its types, unless CGNAT makes IPv6 necessary.
        for record in after.iter().filter(|_| !self.is_behind_cgnat) {
            let old: Vec<_> = before.iter().filter(|old| old.name == record.name).collect();
            let is_new_type = !old.is_empty() && old.iter().all(|old| old.rtype != record.rtype);
            assert!(!is_new_type, "{} has gained a type: {context}", record.name);
        }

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
