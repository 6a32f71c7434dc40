//! The machines on which days run side by side.

use super::servers::NAME_SERVER;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use std::sync::Mutex;
use std::thread;

/// Each lab runs one day at a time.
pub(crate) struct DayLabs(Vec<NetworkLab>);

impl DayLabs {
    /// How many days run side by side.
    pub(crate) const COUNT: usize = 3;

    /// `None` if they cannot be created here.
    pub(crate) fn new() -> Option<Self> {
        (0..Self::COUNT).map(|_| new_lab()).collect::<Option<_>>().map(Self)
    }

    /// Makes the same change in each lab.
    pub(crate) fn prepare(&self, change: impl Fn(&NetworkLab)) {
        self.0.iter().for_each(change);
    }

    /// Returns the days in their order, each with its outcome.
    pub(crate) fn run_all<'a, D: Sync, T: Send>(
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
pub(crate) fn set_ipv6(lab: &NetworkLab, has_ipv6: bool) {
    // An earlier call may have removed them.
    lab.set_wan(lab.wan6());
    if !has_ipv6 {
        lab.ip(LabHost::HOME, &format!("route del ::/0\naddr del {}/64 dev wan0", lab.wan6()));
    }
}
