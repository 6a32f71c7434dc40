//! What each step does to the home.

use super::config::{TaskCommand, UsageChange};
use super::{MAIN, SimulatedHome, TICK};
use crate::days::accounts::Account;
use crate::days::clock::{HOUR, MINUTE, SECOND};
use crate::days::faults::FaultKind;
use crate::days::referee::{Observation, Referee};
use crate::days::servers::PARKING_ADDRESS;
use crate::days::step::Step;
use dynflare_core::address::Family;
use dynflare_testkit::lab::LabHost;

impl<R: Referee> SimulatedHome<'_, R> {
    pub(crate) fn take(&mut self, steps: &[Step]) {
        for step in steps {
            self.apply(*step);
        }
    }

    pub(crate) fn apply(&mut self, step: Step) {
        self.observe(Observation::Step(step));
        let last_task = self.last_task.take();

        match step {
            Step::Wait(minutes) => self.pass(minutes * MINUTE),
            Step::WaitSeconds(seconds) => self.pass(seconds * SECOND),
            Step::Skip(minutes) => self.now += minutes * MINUTE,
            Step::Rest => {
                self.now += 50 * MINUTE;
                self.pass(TICK);
            }

            Step::Restart => self.restart_daemon(),
            Step::Stop => assert!(matches!(self.stop_daemon(MAIN), None | Some(0))),
            Step::PowerCut(hours) => {
                self.daemons.clear();
                self.now += hours * HOUR;
            }
            Step::ReadOnlyState => self.installation().make_state_read_only(),
            // The name server does not know this hostname.
            Step::SecondCronLine => self.add_job("cloudflare:example.org:A:office?confirm=false"),

            Step::NewAddress(address) => self.connect(address),
            Step::NextAddress(family) => self.move_address(family, 1),
            Step::NewAddresses => {
                for family in Family::BOTH {
                    self.move_address(family, 1);
                }
            }
            Step::OldAddress(family) => self.move_address(family, -1),
            Step::Begin(trouble) => self.set_trouble(trouble, true),
            Step::End(trouble) => self.set_trouble(trouble, false),
            Step::Break(family) => _ = self.servers.broken_families.insert(family),
            Step::Reconnect(family) => _ = self.servers.broken_families.remove(&family),
            Step::Block(services) => self.block(services),
            Step::Unblock => self.day.lab.unblock(LabHost::HOME),

            Step::Fault(account, kind) => self.replace_fault(account, None, kind),
            Step::Lock(name) => self.replace_fault(name.account, Some(name), FaultKind::Refusal),
            Step::Repair(account) => self.repair(account),
            Step::BriefFault(kind, minutes) => {
                self.start_fault(Account::Cloudflare, None, kind, minutes * MINUTE);
            }
            Step::NameFault(name, kind, time) => {
                self.start_fault(name.account, Some(name), kind, time);
            }
            Step::Dns(behavior) => self.servers.dns_behavior = behavior,
            Step::Forwarding(name) => self.add_forwarding(name),

            Step::Deletion(name, family) => self.delete_record(name, family),
            Step::Replacement(name, address) => self.replace_record(name, address),
            Step::Parking(name) => self.replace_record(name, PARKING_ADDRESS.into()),
            Step::Correction(account) => self.correct_records(|name| name.account == account),
            Step::CorrectListed(name) => self.correct_and_read_status(name),
            Step::CorrectUnlisted => self.correct_unlisted(),

            Step::Pause(name, is_paused) => self.pause(name, is_paused),
            Step::Edit(name, family, usage) => self.edit(UsageChange { name, family, usage }),
            Step::Set(name, family, usage) => {
                self.change_with_task(UsageChange { name, family, usage }, TaskCommand::Set);
            }
            Step::Task(change, command) => self.change_with_task(change, command),
            Step::SetTtl(name, ttl) => self.set_ttl(name, ttl),
            Step::Login(account) => self.log_in(account),
            Step::NewPassword(account) => self.change_password(account),
            Step::Repeat => {
                if let Some((line, account)) = last_task {
                    self.repeat(&line, account);
                }
            }
            Step::Retry => self.retry(),
            Step::CheckNow => self.check_now(),
            Step::Diagnose => self.diagnose(),
            Step::Review => self.review(),
        }
    }
}
