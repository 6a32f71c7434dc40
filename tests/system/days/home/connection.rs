//! The addresses of the home, and the troubles of its connection and its providers.

use super::SimulatedHome;
use super::lookups::IPV6_SERVICE;
use crate::days::accounts::{Account, Name};
use crate::days::clock::{SECOND, Time};
use crate::days::faults::{FaultKind, ProviderFault};
use crate::days::labs::set_ipv6;
use crate::days::referee::{Observation, Referee};
use crate::days::servers::{DnsBehavior, WebService};
use crate::days::step::Trouble;
use dynflare_core::address::Family;
use dynflare_testkit::lab::LabHost;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The time in which the daemon must warn of an outage.
const WARNING_TIME: Time = 90 * SECOND;

pub(crate) fn home_address(family: Family, number: u8) -> IpAddr {
    match family {
        Family::V4 => Ipv4Addr::new(203, 0, 113, number).into(),
        Family::V6 => Ipv6Addr::new(0x2001, 0xdb8, number.into(), 0, 0, 0, 0, 0x50).into(),
    }
}

impl<R: Referee> SimulatedHome<'_, R> {
    /// `None` while the machine cannot use this IP version.
    pub(super) fn address(&self, family: Family) -> Option<IpAddr> {
        let own_trouble = match family {
            Family::V4 => Trouble::Ipv4Outage,
            Family::V6 => Trouble::Ipv6Loss,
        };
        let is_lost =
            [own_trouble, Trouble::FullOutage].iter().any(|one| self.troubles.contains(one));
        (!is_lost).then(|| self.addresses[&family])
    }

    /// Lets all IP lookup services report this address.
    pub(crate) fn set_address(&mut self, address: IpAddr) {
        let family = Family::of(address);
        self.addresses.insert(family, address);
        for path in self.config.lookups.paths() {
            self.servers.set_address(path, address);
        }
        self.observe(Observation::Address(family, self.address(family)));
    }

    pub(super) fn connect(&mut self, address: IpAddr) {
        if address.is_ipv6() && self.troubles.remove(&Trouble::Ipv6Loss) {
            self.set_up_ipv6(true);
        }
        self.set_address(address);
    }

    /// Gives the home a later or an earlier one of its numbered addresses.
    pub(super) fn move_address(&mut self, family: Family, distance: i8) {
        let number = self.address_numbers.entry(family).or_default();
        *number = number.strict_add_signed(distance);

        let address = home_address(family, *number);
        self.set_address(address);
    }

    pub(super) fn set_up_ipv6(&self, has_ipv6: bool) {
        set_ipv6(self.day.lab, has_ipv6);

        let action = if has_ipv6 { "replace" } else { "del" };
        self.day.lab.ip(LabHost::HOME, &format!("addr {action} {IPV6_SERVICE}/128 dev lo nodad"));
    }

    /// Refuses connections. The kernel would repeat dropped packets by the real clock.
    pub(super) fn block(&mut self, services: &[WebService]) {
        for &service in services {
            let port = self.servers.address_of(service).port();
            self.servers.close_connections(service);

            let rule = format!("add rule inet lab coming tcp dport {port} reject with tcp reset");
            self.day.lab.nft(LabHost::HOME, &rule);
        }
    }

    pub(super) fn set_trouble(&mut self, trouble: Trouble, is_present: bool) {
        let has_changed =
            if is_present { self.troubles.insert(trouble) } else { self.troubles.remove(&trouble) };
        if !has_changed {
            return;
        }

        match trouble {
            Trouble::Ipv4Outage | Trouble::FullOutage => {
                self.warning_due = is_present.then_some(self.now + WARNING_TIME);
                self.apply_outage();
            }
            Trouble::Ipv6Loss => {
                self.servers.close_connections(WebService::Address(Family::V6));
                self.set_up_ipv6(!is_present);
                self.observe(Observation::Address(Family::V6, self.address(Family::V6)));
            }
            Trouble::ProviderOutage => self.apply_troubles(Account::Cloudflare),
            Trouble::RevokedToken => {
                self.apply_troubles(Account::Cloudflare);
                // The user has entered a new token.
                if !is_present {
                    self.reload();
                }
            }
            Trouble::ReadOnlyDomain => {
                let zone = if is_present { self.other_zone_id.clone() } else { None };
                self.servers.providers.read_only_zone = zone;
            }
        }
    }

    fn is_offline(&self) -> bool {
        self.troubles.iter().any(|trouble| trouble.is_outage())
    }

    fn apply_outage(&mut self) {
        self.servers.broken_families.clear();
        self.servers.dns_behavior = DnsBehavior::Current;
        if self.is_offline() {
            self.servers.broken_families.insert(Family::V4);
            self.servers.dns_behavior = DnsBehavior::Silent;
        }
        if self.troubles.contains(&Trouble::FullOutage) {
            self.servers.broken_families.insert(Family::V6);
        }

        for account in Account::ALL {
            self.apply_troubles(account);
        }
        for family in Family::BOTH {
            self.observe(Observation::Address(family, self.address(family)));
        }
    }

    /// Gives an account the fault of the trouble that its requests meet first.
    fn apply_troubles(&mut self, account: Account) {
        let has = |trouble| account == Account::Cloudflare && self.troubles.contains(&trouble);
        if self.is_offline() {
            self.replace_fault(account, None, FaultKind::Silence);
        } else if has(Trouble::ProviderOutage) {
            self.replace_fault(account, None, FaultKind::Error(502));
        } else if has(Trouble::RevokedToken) {
            self.replace_fault(account, None, FaultKind::Refusal);
        } else {
            self.end_faults(account);
        }
    }

    pub(crate) fn add_fault(&mut self, fault: ProviderFault) {
        self.servers.providers.add_fault(fault);
        self.observe(Observation::Fault(fault));
    }

    pub(super) fn start_fault(
        &mut self,
        account: Account,
        name: Option<Name>,
        kind: FaultKind,
        duration: Time,
    ) {
        let end = self.now.saturating_add(duration);
        self.add_fault(ProviderFault { account, name, kind, start: self.now, end });
    }

    pub(super) fn replace_fault(&mut self, account: Account, name: Option<Name>, kind: FaultKind) {
        self.end_faults(account);
        self.start_fault(account, name, kind, Time::MAX);
    }

    pub(super) fn repair(&mut self, account: Account) {
        self.end_faults(account);
        self.is_retry_due = true;
        self.reload();
    }

    fn end_faults(&mut self, account: Account) {
        self.servers.providers.end_faults(account);
        self.observe(Observation::Repair(account));
    }
}
