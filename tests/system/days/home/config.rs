//! What the user has configured, and the files and commands for it.

use super::lookups::LookupServices;
use crate::days::accounts::{Account, Name, TOKEN};
use crate::days::servers::Servers;
use dynflare_core::address::Family;

pub(super) const STATUS_ADDRESS: &str = "127.0.0.1:9153";

/// The setting with which a daemon serves its status at [`STATUS_ADDRESS`].
pub(crate) const LISTEN: &str = "listen = '127.0.0.1:9153'";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct HomeRecord {
    pub(crate) name: Name,
    pub(crate) family: Family,
}

impl HomeRecord {
    pub(crate) fn record_type(self) -> &'static str {
        record_type(self.family)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FamilyUsage {
    Active,
    Paused,
    Removed,
}

/// A change of the configuration. The other family of the name is active.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UsageChange {
    pub(crate) name: Name,
    pub(crate) family: Family,
    pub(crate) usage: FamilyUsage,
}

/// The command with which the user makes such a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskCommand {
    Set,
    SetKeepingRecords,
    Add,
    Remove,
}

#[derive(Clone, Copy)]
pub(crate) struct NameConfig {
    pub(crate) name: Name,
    pub(crate) ipv4: FamilyUsage,
    pub(crate) ipv6: FamilyUsage,
    /// Whether two active families are written as `A+AAAA`, which makes each of them optional.
    pub(crate) has_shared_entry: bool,
    pub(crate) is_proxied: bool,
    /// Whether all its entries are paused.
    pub(crate) is_paused: bool,
}

impl NameConfig {
    pub(crate) fn new(name: Name) -> Self {
        Self {
            name,
            ipv4: FamilyUsage::Active,
            ipv6: FamilyUsage::Active,
            has_shared_entry: true,
            is_proxied: false,
            is_paused: false,
        }
    }

    pub(crate) fn ipv4(name: Name) -> Self {
        Self { ipv6: FamilyUsage::Removed, ..Self::new(name) }
    }

    pub(crate) fn usage(self, family: Family) -> FamilyUsage {
        match family {
            Family::V4 => self.ipv4,
            Family::V6 => self.ipv6,
        }
    }

    /// Its entries in a file with these families.
    fn entries(self, families: &[Family]) -> Vec<String> {
        let Name { account, label } = self.name;
        let entry = |types: &str, is_paused: bool| {
            let options = match (self.is_proxied, is_paused || self.is_paused) {
                (true, true) => "?proxied=true&paused=true",
                (true, false) => "?proxied=true",
                (false, true) => "?paused=true",
                (false, false) => "",
            };
            format!("{}:{}:{types}:{label}{options}", account.provider(), account.zone())
        };

        let are_active = [self.ipv4, self.ipv6] == [FamilyUsage::Active; 2];
        if self.has_shared_entry && are_active && families == Family::BOTH {
            return vec![entry("A+AAAA", false)];
        }

        let own_entry = |family: &Family| match self.usage(*family) {
            FamilyUsage::Active => Some(entry(record_type(*family), false)),
            FamilyUsage::Paused => Some(entry(record_type(*family), true)),
            FamilyUsage::Removed => None,
        };
        families.iter().filter_map(own_entry).collect()
    }
}

#[derive(Clone)]
pub(crate) struct HomeConfig {
    pub(crate) names: Vec<NameConfig>,
    /// Further lines before the tables. See [`Servers::insert_urls`] for their placeholders.
    pub(crate) settings: String,
    pub(crate) lookups: LookupServices,
    pub(crate) confirm: bool,
    /// Whether each family has its own file and cron line. They share the state.
    pub(crate) has_line_per_family: bool,
    /// The account of each change of a password.
    pub(crate) password_changes: Vec<Account>,
}

impl HomeConfig {
    pub(crate) fn of(names: impl IntoIterator<Item = NameConfig>, settings: &str) -> Self {
        Self {
            names: names.into_iter().collect(),
            settings: settings.to_owned(),
            lookups: LookupServices::One("home".to_owned()),
            confirm: true,
            has_line_per_family: false,
            password_changes: Vec::new(),
        }
    }

    /// Names with both families.
    pub(crate) fn new(names: &[Name]) -> Self {
        Self::of(names.iter().copied().map(NameConfig::new), LISTEN)
    }

    pub(crate) fn active_records(&self) -> Vec<HomeRecord> {
        let mut records = Vec::new();
        for own in self.names.iter().filter(|own| !own.is_paused) {
            for family in Family::BOTH {
                if own.usage(family) == FamilyUsage::Active {
                    records.push(HomeRecord { name: own.name, family });
                }
            }
        }
        records
    }

    pub(super) fn find_mut(&mut self, name: Name) -> &mut NameConfig {
        self.names.iter_mut().find(|own| own.name == name).expect("a configured name")
    }

    pub(crate) fn find(&self, name: Name) -> NameConfig {
        *self.names.iter().find(|own| own.name == name).expect("a configured name")
    }

    pub(crate) fn apply(&mut self, UsageChange { name, family, usage }: UsageChange) {
        let own = self.find_mut(name);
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
    pub(crate) fn apply_task(&mut self, change: UsageChange, command: TaskCommand) {
        self.apply(change);
        if command == TaskCommand::Add {
            self.find_mut(change.name).has_shared_entry = false;
        }
    }

    /// The line that makes a change, if this command can.
    pub(crate) fn command_line(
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

    /// The write-only providers accept every password.
    pub(super) fn password(&self, account: Account) -> String {
        match self.password_changes.iter().filter(|own| **own == account).count() {
            0 => TOKEN.to_owned(),
            changes => format!("{TOKEN}{changes}"),
        }
    }

    /// The text of each file.
    pub(super) fn files(&self, servers: &Servers) -> Vec<String> {
        let families_per_file = if self.has_line_per_family { 1 } else { 2 };
        Family::BOTH
            .chunks(families_per_file)
            .map(|families| self.file(families, servers))
            .collect()
    }

    /// All intervals and limits are the default ones. The file has a table for each account whose
    /// zone it mentions.
    pub(crate) fn file(&self, families: &[Family], servers: &Servers) -> String {
        let mut lines = vec!["version = 1".to_owned()];
        if !self.names.is_empty() {
            let entries: Vec<_> = self.names.iter().flat_map(|own| own.entries(families)).collect();
            lines.push(format!("records = {entries:?}"));
        }
        lines.push(servers.insert_urls(&self.settings));
        lines.push("allow = ['203.0.113.0/24', '2001:db8::/32']".to_owned());
        if !self.confirm {
            lines.push("confirm = false".to_owned());
        }
        if !self.settings.contains("pool = ") {
            lines.push(self.lookups.pool());
        }
        let top = lines.join("\n");

        let mut tables = self.lookups.tables(servers);
        for account in Account::ALL.into_iter().filter(|account| top.contains(account.zone())) {
            tables.push(servers.account_table(account).replace(TOKEN, &self.password(account)));
        }
        format!("{top}\n\n{}\n", tables.join("\n\n"))
    }
}

pub(crate) fn record_type(family: Family) -> &'static str {
    match family {
        Family::V4 => "A",
        Family::V6 => "AAAA",
    }
}
