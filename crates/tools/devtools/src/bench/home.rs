//! Measures how long visitors keep an old address, in a home with default settings behind a router
//! that announces nothing.

use crate::bench::lab_home::{BenchHome, HomeStack, wan};
use crate::bench::page::{PageRow, verdict};
use crate::bench::runtime;
use dynflare_testkit::lab::{DnsHierarchy, LabBind, LabHost, LabUnbound};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

pub(super) const ROW: &str = "New address at a visitor's resolver, default settings";

const VISITOR_LIMIT: Duration = Duration::from_secs(50);

/// How many homes run side by side, and how often the address of each one changes.
const HOMES: u8 = 16;
const CHANGES: u8 = 6;

/// Measures this program, and prints the figures.
pub(super) fn measure(program: &Path) -> Result<PageRow, String> {
    let runtime = &runtime()?;
    std::thread::scope(|threads| {
        let visit = |number| {
            threads.spawn(move || {
                visitor_times(&BenchHome::new(runtime, program, HomeStack::OnlyIpv4)?, number)
            })
        };
        let homes: Vec<_> = (0..HOMES).map(visit).collect();

        let mut times = Vec::new();
        for home in homes {
            times.extend(home.join().map_err(|_| "a home has failed")??);
        }
        times.sort();
        let median = times[times.len() / 2];
        println!(
            "visitor: {} changes, median {median:.1?}, {:.1?} to {:.1?}; target {VISITOR_LIMIT:?}: \
             {}",
            times.len(),
            times[0],
            times[times.len() - 1],
            verdict(median <= VISITOR_LIMIT)
        );

        Ok(PageRow::new(ROW, format!("{:.0} s", median.as_secs_f64())))
    })
}

/// The times from a change until a resolver that has the name in its cache returns the new address.
fn visitor_times(home: &BenchHome<'_>, number: u8) -> Result<Vec<Duration>, String> {
    let (name, key) = (format!("home.{ZONE}"), KEYS[0]);
    let variables = [
        format!("RFC2136_SERVER={}", LabBind::V4),
        format!("RFC2136_KEY={}:{}:{}", key.algorithm, key.name, key.secret),
    ];
    let mut resolver = LabUnbound::start(&home.lab);
    home.start(&variables, &[&name]).logs_blocking("created");
    let daemon = home.start(&variables, &["run", &name]);

    let visit = || {
        sleep(Duration::from_millis(500));
        DnsHierarchy::resolve(&home.lab, LabHost::INTERNET, (&name, "A"))
    };
    let mut times = Vec::new();
    for change in 1..=CHANGES {
        // The changes are spread evenly and independently over the daemon's 30 s and the cache's 60
        // s.
        let sample = f64::from(number * CHANGES + change);
        drop(resolver.take());
        resolver = Some(LabUnbound::start(&home.lab).ok_or("Unbound is not installed")?);
        sleep(Duration::from_secs(30).mul_f64((sample * 0.618_034).fract()));

        let change_at =
            Instant::now() + Duration::from_secs(60).mul_f64(sample / f64::from(HOMES * CHANGES));
        while !visit().is_empty() && Instant::now() < change_at {}

        let changed = Instant::now();
        home.lab.set_wan(wan(change));
        while visit() != [wan(change).to_string()] {
            if changed.elapsed() > Duration::from_secs(400) {
                return Err(format!(
                    "the resolver did not return the new address: {}",
                    daemon.log()
                ));
            }
        }
        times.push(changed.elapsed());
    }
    Ok(times)
}
