//! What a user notices of a refused hostname, and how they get it to work.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::installation::{CONFIG, Installation};
use super::network::{Connection, new_labs, run_at_home};
use super::paths::SetupPath;
use super::random_home::{RandomHome, Wish};
use super::tested_program;
use crate::homes::clock::FakeClock;
use crate::homes::home::INTERVAL;
use dynflare_testkit::home_zones::describe;
use dynflare_testkit::lab::NetworkLab;
use itertools::Itertools as _;
use std::fs;

/// More than `failing_after`.
const CHECKS: usize = 5;

#[derive(Clone, Copy, Debug)]
struct RefusedHostname {
    zone: &'static str,
    has_vpn: bool,
    /// The text in the configuration that the user replaces, and its replacement.
    edit: (&'static str, &'static str),
    result: &'static str,
}

const CASES: [RefusedHostname; 3] = [
    RefusedHostname {
        zone: "@=4+",
        has_vpn: false,
        edit: ("home.example.org", "home.example.org?proxied=true"),
        result: "@=4+ home=4+",
    },
    RefusedHostname {
        zone: "@=4+",
        has_vpn: false,
        edit: ("home.example.org", "home.example.org?proxied=false"),
        result: "@=4+ home=4",
    },
    RefusedHostname {
        zone: "home=4",
        has_vpn: true,
        edit: ("records =", "allow_vpn = true\nrecords ="),
        result: "home=VPN4",
    },
];

#[test]
fn a_refused_hostname_causes_one_alarm_and_works_as_soon_as_the_option_is_added() {
    let Some(labs) = new_labs() else { return };
    let trials = CASES.into_iter().cartesian_product([SetupPath::Cron, SetupPath::Daemon]);

    labs.run_all(&trials.collect_vec(), |&(case, path), lab| {
        run_at_home(lab, &format!("{case:?}, {path:?}"), async || {
            refuse_and_allow(lab, case, path).await;
        });
    });
}

async fn refuse_and_allow(lab: &NetworkLab, case: RefusedHostname, path: SetupPath) {
    let home = RandomHome {
        zone: case.zone.to_owned(),
        wishes: vec![Wish { label: "home", ..Wish::default() }],
        ..RandomHome::default()
    };
    let mut installation = Installation::new(lab, &tested_program(), &home.records());
    installation.line.connect(Connection { has_vpn: case.has_vpn, ..Connection::default() });
    installation.set_up(&home, path).await.expect("the file is written");

    // The daemon only reports some failures after they have lasted a minute.
    let Some(mut clock) = FakeClock::new(true) else { return };
    for (name, path) in clock.variables() {
        installation.set_variable(name, &path.display().to_string());
    }
    for number in 0..2 * CHECKS {
        if number == CHECKS {
            clock.advance(INTERVAL);
        }
        installation.check().await;
    }
    let refused_zone = describe(&installation.records());

    let config = fs::read_to_string(installation.path(CONFIG)).expect("the configuration");
    installation.folder.file(CONFIG, &config.replace(case.edit.0, case.edit.1));
    installation.reload().await;
    let allowed_zone = describe(&installation.records());

    let notifications = installation.notifications.clone();
    let transcript = installation.finish().await;
    let notifications = notifications.borrow();
    let events = notifications.iter().filter_map(|body| body["kind"].as_str());
    let alarms = events.filter(|event| ["failing", "refused"].contains(event)).count();

    let actual = (refused_zone.as_str(), alarms, allowed_zone.as_str());
    assert_eq!(actual, (case.zone, 1, case.result), "{notifications:?}\n{transcript}");
}
