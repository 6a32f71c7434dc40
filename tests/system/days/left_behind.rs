//! Weeks with a new address each day, with the daemon and from cron. A hostname that the user has
//! forgotten is announced once, and other hostnames with an old address cause no message.
//!
//! `kubernetes/left_behind.rs` has the week of two replicas, because they need an API server.

mod week;

use super::home::lookups::LookupServices;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use std::fs;
use std::net::IpAddr;
use week::{DAYS, for_each_operation, host};

const RECORDS: &str = "records = ['cloudflare:example.org:A:home']";
const VPS: IpAddr = ip(192, 0, 2, 80);

/// The address of a VPN, and the route through it to the IP lookup services.
const EXIT: IpAddr = ip(203, 0, 113, 200);
const ROUTE: &str = "198.51.100.0/25 via 192.0.2.1 dev wg0";

const fn ip(first: u8, second: u8, third: u8, last: u8) -> IpAddr {
    IpAddr::V4(std::net::Ipv4Addr::new(first, second, third, last))
}

/// The address that the home gets on this day.
fn home(day: u8) -> IpAddr {
    ip(203, 0, 113, 10 + day)
}

/// The address of another connection on this day.
fn elsewhere(day: u8) -> IpAddr {
    ip(203, 0, 113, 110 + day)
}

#[test]
fn a_home_only_hears_of_its_forgotten_hostnames_and_only_once() {
    for_each_operation(|week| {
        let nginx = Folder::new();
        let sites = |names: &str| {
            let text = format!("http {{ server {{ server_name {names}; }} }}");
            fs::write(nginx.path().join("nginx.conf"), text).expect("an own folder");
        };
        sites("app.example.org blog.example.org");
        week.add(host("cloud", home(0)).proxied());
        for label in ["home", "hourly", "paused", "app", "excluded"] {
            week.add(host(label, home(0)));
        }
        week.add(host("sleeping", home(0)).comment("dynflare:other"));
        week.add(host("moved", VPS));
        week.add(host("mail", VPS));

        let config = format!(
            "records = ['cloudflare:example.org:A:home', 'cloudflare:example.org:A:moved', \
             'cloudflare:example.org:A:paused?paused=true']\n\
             discovery = {{ nginx = {:?}, domains = ['cloudflare:example.org'], \
             exclude = ['excluded.example.org'] }}",
            nginx.path().display().to_string()
        );
        week.begin(&config, home(0));
        sites("blog.example.org");
        week.check_at(0, &[20, 40]);

        for day in 1..=DAYS {
            // The hourly client sees the first of two changes, and the second one an hour later.
            week.set_address(elsewhere(day));
            week.check_at(day, &[0]);
            week.replace(host("hourly", elsewhere(day)));
            week.set_address(home(day));
            week.check_at(day, &[6, 30, 60]);
            week.replace(host("hourly", home(day)));

            if day == 1 {
                week.restart();
                assert_eq!(week.announcements().len(), 0, "the wait has not ended");
            }
            week.check_at(day, &[67, 75, 135]);
            if day == 3 {
                week.add(host("mc", home(day)));
                week.add(host("*", home(day)));
            }
        }

        assert_eq!(
            week.announcements(),
            [
                "day 1: cloud.example.org still has your old IP address: cloud.example.org still \
                 points to 203.0.113.10, and Dynflare does not update it. If no other device \
                 updates it, run `dynflare add cloudflare:example.org:A:cloud`.",
                "day 4: 2 hostnames still have your old IP address: *.example.org and \
                 mc.example.org still point to 203.0.113.13, and Dynflare does not update them. If \
                 no other device updates them, run `dynflare add 'cloudflare:example.org:A:*' \
                 cloudflare:example.org:A:mc`.",
            ]
        );
        assert_eq!(week.addresses("moved"), [home(DAYS)]);
        assert_eq!(week.addresses("blog"), [home(DAYS)], "the apps were found");
        for label in ["cloud", "paused", "app", "excluded", "sleeping"] {
            assert_eq!(week.addresses(label), [home(0)], "{label}");
        }
        assert_eq!(week.command(&["status"]).matches("  old IP address").count(), 3);

        week.command(&["add", "cloudflare:example.org:A:cloud", "--yes"]);
        let [FakeRecord { content, proxied, .. }] = &week.records("cloud")[..] else {
            panic!("the hostname has one record")
        };
        assert_eq!((content, *proxied), (&home(DAYS).to_string(), true));
        week.check_at(DAYS, &[150]);
        assert_eq!(week.command(&["status"]).matches("  old IP address").count(), 2);
    });
}

#[test]
fn a_laptop_that_leaves_home_each_day_gets_one_message() {
    for_each_operation(|week| {
        week.add(host("nas", home(0)));
        week.begin(RECORDS, home(0));

        for day in 1..=DAYS {
            week.set_address(elsewhere(day));
            week.check_at(day, &[0, 70]);
            assert!(week.command(&["status"]).contains("nas.example.org"), "day {day}");

            // The router has got a new address in the meantime, and updates its own hostname.
            week.replace(host("nas", home(day)));
            week.set_address(home(day));
            week.check_at(day, &[600, 670]);
            assert!(!week.command(&["status"]).contains("nas.example.org"), "day {day}");
        }

        let messages = week.announcements();
        assert!(messages.len() == 1 && messages[0].starts_with("day 1: nas."), "{messages:?}");
    });
}

#[test]
fn two_balanced_lines_cause_no_message() {
    for_each_operation(|week| {
        week.add(host("first-line", home(0)));
        week.add(host("second-line", elsewhere(0)));
        week.begin(RECORDS, home(0));

        for day in 1..=DAYS {
            // By chance, all services are reached over the same line.
            let lines = [home(day), elsewhere(day)];
            week.replace(host("first-line", home(day)));
            week.replace(host("second-line", elsewhere(day)));
            for (minute, line) in [0, 20].into_iter().zip(lines) {
                week.set_address(line);
                week.check_at(day, &[minute]);
                assert_eq!(week.addresses("home"), [line]);
            }

            // Afterwards, two of them use the other line in each check.
            let sources = LookupServices::Distant.paths();
            for (minute, pair) in (25..=90).step_by(5).zip(sources.windows(2).cycle()) {
                week.set_address(elsewhere(day));
                for source in pair {
                    week.servers.set_address(source, home(day));
                }
                week.check_at(day, &[minute]);
            }
        }

        assert_eq!(week.announcements().len(), 0, "{:?}", week.announcements());
    });
}

#[test]
fn a_vpn_causes_no_message() {
    for_each_operation(|week| {
        let lab = week.day.lab;
        add_vpn(lab);
        week.add(host("exit", EXIT));
        week.begin(RECORDS, home(0));

        for day in 1..=DAYS {
            week.replace(host("router", home(day)));
            week.set_address(home(day));
            week.check_at(day, &[0, 70]);

            lab.ip(LabHost::HOME, &format!("route add {ROUTE}"));
            week.set_address(EXIT);
            week.check_at(day, &[140, 210]);
            assert_eq!(week.addresses("home"), [home(day)], "the VPN's address is held back");
            lab.ip(LabHost::HOME, &format!("route del {ROUTE}"));
        }

        assert_eq!(week.announcements().len(), 0, "{:?}", week.announcements());
    });
}

#[test]
fn with_the_setting_new_sites_follow_but_not_to_a_vpn_whose_address_is_held_back() {
    for_each_operation(|week| {
        let lab = week.day.lab;
        add_vpn(lab);
        week.add(host("exit", EXIT));
        week.begin(&format!("{RECORDS}\nupdate_unlisted = true"), home(0));

        for day in 1..=DAYS {
            week.add(host(&format!("site{day}"), home(day - 1)));
            week.set_address(home(day));
            week.check_at(day, &[0, 70]);

            lab.ip(LabHost::HOME, &format!("route add {ROUTE}"));
            week.set_address(EXIT);
            week.check_at(day, &[140, 210]);
            lab.ip(LabHost::HOME, &format!("route del {ROUTE}"));
            week.set_address(home(day));

            for site in 1..=day {
                assert_eq!(week.addresses(&format!("site{site}")), [home(day)], "day {day}");
            }
            assert_eq!(week.addresses("exit"), [EXIT]);
            week.restart();
        }

        assert_eq!(week.announcements().len(), 0, "{:?}", week.announcements());
    });
}

/// Adds the interface of a VPN. [`ROUTE`] turns it on.
fn add_vpn(lab: &NetworkLab) {
    lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
    lab.link(LabHost::INTERNET, "vpn0", "up");
    lab.ip(LabHost::HOME, "addr add 192.0.2.66/24 dev wg0\nlink set wg0 up");
}
