//! What the user has configured, and the files and commands for it.

use crate::days::accounts::{Account, Name, TOKEN};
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

/// The command with which the user makes such a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TaskCommand {
    Set,
    SetKeepingRecords,
    Add,
    Remove,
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
    /// The account of each change of a password.
    pub(super) password_changes: Vec<Account>,
}

impl FamilyConfig {
    pub(super) fn new(names: &[Name]) -> Self {
        let names = names.iter().copied().map(NameConfig::new).collect();
        Self { names, confirm: true, has_line_per_family: false, password_changes: Vec::new() }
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

    /// The same for a change by a task. `add` gives a returning family its own entry.
    pub(super) fn apply_task(&mut self, change: UsageChange, command: TaskCommand) {
        self.apply(change);
        if command == TaskCommand::Add {
            let own = self.names.iter_mut().find(|own| own.name == change.name);
            own.expect("a configured name").has_shared_entry = false;
        }
    }

    /// The line that makes a change, if this command can.
    pub(super) fn command_line(
        &self,
        UsageChange { name, family, usage }: UsageChange,
        command: TaskCommand,
    ) -> Option<String> {
        use FamilyUsage::{Active, Paused, Removed};
        use TaskCommand::{Add, Remove, Set, SetKeepingRecords};

        let own = self.find(name);
        let rtype = record_type(family);
        let other = record_type(family.other());
        let line = match (command, own.usage(family), usage) {
            (Set, Active, Paused) if !own.has_shared_entry => {
                format!("set {name}:{rtype} paused=true")
            }
            (Set, Paused, Active) => format!("set {name}:{rtype} paused=false"),
            (Set, Active, Removed) => format!("set {name} type={other}"),
            (Set, Removed, Active) => format!("set {name} type=A+AAAA"),
            (SetKeepingRecords, Active, Removed) => {
                format!("set {name} type={other} --keep-records")
            }
            (Add, Removed, Active) => format!("add {name} --type {rtype}"),
            (Add, Active, Removed) if own.has_shared_entry => format!("add {name} --type {other}"),
            (Remove, Active | Paused, Removed) => format!("remove {name}:{rtype} --keep-records"),
            _ => return None,
        };
        Some(format!("{line} --yes"))
    }

    /// The providers of these days accept every password.
    pub(super) fn password(&self, account: Account) -> String {
        let changes = self.password_changes.iter().filter(|own| **own == account).count();
        format!("{TOKEN}{changes}")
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
            tables.extend(accounts.map(|account| {
                servers.account_table(account).replace(TOKEN, &self.password(account))
            }));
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
