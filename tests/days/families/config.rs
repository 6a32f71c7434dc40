//! What the user has configured, and the files and commands for it.

use crate::days::accounts::{Account, Name};
use crate::days::servers::Servers;
use dynflare_core::address::Family;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FamilyUsage {
    Active,
    Paused,
    Removed,
}

/// A change of the configuration. The other family of the name is active.
#[derive(Clone, Copy, Debug)]
pub(super) struct UsageChange {
    pub(super) name: Name,
    pub(super) family: Family,
    pub(super) usage: FamilyUsage,
}

#[derive(Clone, Copy)]
pub(super) struct NameConfig {
    pub(super) name: Name,
    pub(super) ipv4: FamilyUsage,
    pub(super) ipv6: FamilyUsage,
    /// Whether two active families are written as `A+AAAA`, which makes each of them optional.
    pub(super) has_shared_entry: bool,
}

impl NameConfig {
    pub(super) fn new(name: Name) -> Self {
        Self { name, ipv4: FamilyUsage::Active, ipv6: FamilyUsage::Active, has_shared_entry: true }
    }

    pub(super) fn usage(self, family: Family) -> FamilyUsage {
        match family {
            Family::V4 => self.ipv4,
            Family::V6 => self.ipv6,
        }
    }

    /// Its entries in a file with these families.
    fn entries(self, families: &[Family]) -> Vec<String> {
        let Name { account, label } = self.name;
        let entry =
            |types: &str| format!("{}:{}:{types}:{label}", account.provider(), account.zone());

        let are_active = [self.ipv4, self.ipv6] == [FamilyUsage::Active; 2];
        if self.has_shared_entry && are_active && families == Family::BOTH {
            return vec![entry("A+AAAA")];
        }

        let own_entry = |family: &Family| match self.usage(*family) {
            FamilyUsage::Active => Some(entry(record_type(*family))),
            FamilyUsage::Paused => Some(entry(record_type(*family)) + "?paused=true"),
            FamilyUsage::Removed => None,
        };
        families.iter().filter_map(own_entry).collect()
    }
}

#[derive(Clone)]
pub(super) struct FamilyConfig {
    pub(super) names: Vec<NameConfig>,
    pub(super) confirm: bool,
    /// Whether each family has its own file and cron line. They share the state.
    pub(super) has_line_per_family: bool,
}

impl FamilyConfig {
    pub(super) fn new(names: &[Name]) -> Self {
        let names = names.iter().copied().map(NameConfig::new).collect();
        Self { names, confirm: true, has_line_per_family: false }
    }

    pub(super) fn find(&self, name: Name) -> NameConfig {
        *self.names.iter().find(|own| own.name == name).expect("a configured name")
    }

    pub(super) fn apply(&mut self, UsageChange { name, family, usage }: UsageChange) {
        let own = self.names.iter_mut().find(|own| own.name == name).expect("a configured name");
        match (own.usage(family), usage) {
            (_, FamilyUsage::Paused) => own.has_shared_entry = false,
            (FamilyUsage::Removed, _) => own.has_shared_entry = true,
            (FamilyUsage::Active | FamilyUsage::Paused, _) => {}
        }

        match family {
            Family::V4 => own.ipv4 = usage,
            Family::V6 => own.ipv6 = usage,
        }
    }

    /// The command that makes a change, if there is one.
    pub(super) fn command(
        &self,
        UsageChange { name, family, usage }: UsageChange,
    ) -> Option<String> {
        use FamilyUsage::{Active, Paused, Removed};

        let own = self.find(name);
        let record = format!("{name}:{}", record_type(family));
        let arguments = match (own.usage(family), usage) {
            (Active, Paused) if !own.has_shared_entry => format!("{record} paused=true"),
            (Paused, Active) => format!("{record} paused=false"),
            (Active, Removed) if own.has_shared_entry => {
                format!("{name} type={}", record_type(family.other()))
            }
            (Removed, Active) => format!("{name} type=A+AAAA"),
            _ => return None,
        };
        Some(format!("set {arguments} --yes"))
    }

    /// The text of each file. All intervals and limits are the default ones.
    pub(super) fn files(&self, servers: &Servers, ipv4_url: &str, ipv6_url: &str) -> Vec<String> {
        let file = |families: &[Family]| {
            let records: Vec<String> =
                self.names.iter().flat_map(|name| name.entries(families)).collect();
            let mut tables = vec![format!(
                r#"version = 1
records = {records:?}
confirm = {}
pool = ["service"]
quorum = 1
allow = ["203.0.113.0/24", "2001:db8::/32"]

[sources.service]
spec = "url:{ipv4_url}"
ipv6 = "{ipv6_url}"
trust = "vote""#,
                self.confirm
            )];

            let is_used =
                |account: &Account| self.names.iter().any(|own| own.name.account == *account);
            let accounts = Account::ALL.into_iter().filter(is_used);
            tables.extend(accounts.map(|account| servers.account_table(account)));
            tables.join("\n\n") + "\n"
        };

        let families_per_file = if self.has_line_per_family { 1 } else { 2 };
        Family::BOTH.chunks(families_per_file).map(file).collect()
    }
}

pub(super) fn record_type(family: Family) -> &'static str {
    match family {
        Family::V4 => "A",
        Family::V6 => "AAAA",
    }
}
