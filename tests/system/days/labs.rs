//! The machines on which days run side by side.

use super::servers::NAME_SERVER;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use std::sync::Mutex;
use std::thread;

/// How many days run side by side.
const LABS: usize = 3;

/// Each lab runs one day at a time.
pub(super) struct DayLabs(Vec<NetworkLab>);

impl DayLabs {
    /// `None` if they cannot be created here.
    pub(super) fn new() -> Option<Self> {
        (0..LABS).map(|_| new_lab()).collect::<Option<_>>().map(Self)
    }

    /// Returns the days in their order, each with its outcome.
    pub(super) fn run_all<'a, D: Sync, T: Send>(
        &self,
        days: &'a [D],
        run: impl Fn(&D, &NetworkLab) -> T + Sync,
    ) -> Vec<(&'a D, T)> {
        let queue = Mutex::new(days.iter().enumerate());
        let next_day = || queue.lock().expect("the mutex is not poisoned").next();
        let run_days = |lab: &NetworkLab| -> Vec<(usize, T)> {
            std::iter::from_fn(next_day).map(|(index, day)| (index, run(day, lab))).collect()
        };

        let mut outcomes: Vec<_> = thread::scope(|scope| {
            let workers: Vec<_> = self.0.iter().map(|lab| scope.spawn(|| run_days(lab))).collect();
            workers.into_iter().flat_map(|worker| worker.join().expect("no panic")).collect()
        });
        outcomes.sort_by_key(|(index, _)| *index);
        outcomes.into_iter().map(|(index, outcome)| (&days[index], outcome)).collect()
    }
}

pub(super) fn new_lab() -> Option<NetworkLab> {
    let lab = NetworkLab::new(LabTopology::Direct)?;
    lab.ip(LabHost::HOME, &format!("addr add {NAME_SERVER} dev lo"));
    lab.resolver(LabHost::HOME, &NAME_SERVER.to_string());
    Some(lab)
}

/// Gives the home machine an IPv6 address and route, or removes them.
pub(super) fn set_ipv6(lab: &NetworkLab, has_ipv6: bool) {
    // An earlier call may have removed them.
    lab.set_wan(lab.wan6());
    if !has_ipv6 {
        lab.ip(LabHost::HOME, &format!("route del ::/0\naddr del {}/64 dev wan0", lab.wan6()));
    }
}
