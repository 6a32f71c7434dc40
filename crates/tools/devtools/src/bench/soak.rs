//! Measures the costs of the daemon in long-term operation: memory over thousands of rounds and
//! over a day, CPU time of a round that changes nothing, and wake-ups while idle.
//!
//! Three daemons run one after another, each with sources of four operators over TLS on this
//! machine. The first runs one round after another and manages a record at a real BIND. The second
//! runs for a day by a clock that is [`CLOCK_SPEED`] times as fast (with the library faketime). It
//! has the default intervals for rounds, audits and the sentinel, and a record at the fake
//! Cloudflare. The third is idle.

use crate::bench::daemon::{self, DaemonEnvironment};
use crate::bench::page;
use dynflare_testkit::nameserver::{NameServerKind, TestNameServer, ZONE};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The default number of rounds of the first daemon.
pub(crate) const ROUNDS: u32 = 10_000;

/// Rounds before the measurement, in which buffers grow to their final size.
const WARM_UP: u32 = 200;

/// The speed of the simulated clock. A day takes ten minutes.
const CLOCK_SPEED: u32 = 144;

const DAY: Duration = Duration::from_hours(24);

/// The simulated time before the first measurement of the day.
const SETTLING_TIME: Duration = Duration::from_hours(1);

/// How long the idle daemon is measured.
const IDLE_TIME: Duration = Duration::from_secs(60);

/// Ticks of the kernel's processor times in a second (`sysconf(_SC_CLK_TCK)`, 100 on every Linux
/// since 2.6).
const TICKS_PER_SECOND: u32 = 100;

/// The maximum private memory of a daemon with one record.
const PRIVATE_LIMIT_KIB: u64 = 2_500_000 / 1024;

/// The kernel's counters for a process.
pub(super) struct ProcessUsage {
    /// The memory that only this process uses, without mapped program code, which the kernel can
    /// drop at any time.
    private_kib: u64,
    /// The maximum of all its memory so far.
    pub(super) peak_kib: u64,
    pub(super) cpu: Duration,
    wakes: u64,
}

impl ProcessUsage {
    pub(super) fn of(pid: u32) -> Result<Self, String> {
        let read = |file: &str| {
            let path = format!("/proc/{pid}/{file}");
            std::fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))
        };
        let (memory, status, stat) = (read("smaps_rollup")?, read("status")?, read("stat")?);
        let value = |file: &str, key: &str| {
            let line = file.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(':'));
            let number = line.and_then(|rest| rest.split_whitespace().next()?.parse::<u64>().ok());
            number.ok_or_else(|| format!("the kernel does not show {key}"))
        };
        // Fields 14 and 15 of proc(5). The name before them may contain any characters.
        let fields: Vec<&str> = stat.rsplit(") ").next().unwrap_or_default().split(' ').collect();
        let ticks =
            |field: usize| fields.get(field - 3).and_then(|ticks| ticks.parse::<u32>().ok());
        let ticks = ticks(14).zip(ticks(15)).map(|(user, system)| user + system);
        Ok(Self {
            private_kib: value(&memory, "Private_Dirty")?,
            peak_kib: value(&status, "VmHWM")?,
            cpu: Duration::from_secs(1) * ticks.ok_or("the kernel does not show CPU times")?
                / TICKS_PER_SECOND,
            // Only of the thread that runs the event loop.
            wakes: value(&status, "voluntary_ctxt_switches")?,
        })
    }
}

/// Measures an existing program and returns the figures as Markdown.
pub(super) fn measure(program: &Path, rounds: u32) -> Result<String, String> {
    let environment = DaemonEnvironment::new()?;
    let _inside = environment.runtime.enter();
    let mut text = String::from("| what | begin | end | target |\n|---|--:|--:|---|\n");
    many_rounds(&environment, program, rounds, &mut text)?;
    measure_day(&environment, program, &mut text)?;
    measure_idle(&environment, program, &mut text)?;
    Ok(text)
}

fn memory(text: &mut String, description: &str, [before, after]: [&ProcessUsage; 2]) {
    let (before, after) = (before.private_kib, after.private_kib);
    let verdict = page::verdict(after <= PRIVATE_LIMIT_KIB);
    writeln!(
        text,
        "| {description}: private memory | {before} KiB | {after} KiB | {PRIVATE_LIMIT_KIB} KiB: \
         {verdict} |"
    )
    .expect("writing to a String");
}

fn many_rounds(
    environment: &DaemonEnvironment,
    program: &Path,
    rounds: u32,
    text: &mut String,
) -> Result<(), String> {
    let bind = TestNameServer::start(NameServerKind::Bind).ok_or("BIND is not installed")?;
    let record = format!("rfc2136:{ZONE}:A:home");
    let more = "schedule = \"on events only\"\nsentinel = \"off\"";
    let mut daemon = environment.daemon(program, &record, more, &daemon::signed(&bind))?;
    daemon.says("created 203.0.113.7")?;
    daemon.rounds(WARM_UP)?;
    let before = ProcessUsage::of(daemon.id())?;
    daemon.rounds(rounds)?;
    let after = ProcessUsage::of(daemon.id())?;
    memory(text, &format!("{rounds} checks"), [&before, &after]);
    let each = after.cpu.saturating_sub(before.cpu) / rounds;
    writeln!(
        text,
        "| CPU time of a check that changes nothing | | {:.2} ms | |",
        each.as_secs_f64() * 1e3
    )
    .expect("writing to a String");
    Ok(())
}

/// The library that makes clocks fast.
fn faketime() -> Option<PathBuf> {
    let folders = std::fs::read_dir("/usr/lib").ok()?.flatten();
    folders
        .map(|folder| folder.path().join("faketime/libfaketimeMT.so.1"))
        .find(|file| file.is_file())
}

fn measure_day(
    environment: &DaemonEnvironment,
    program: &Path,
    text: &mut String,
) -> Result<(), String> {
    let Some(library) = faketime() else {
        println!("skipping the day: libfaketime is not installed (apt-get install faketime)");
        return Ok(());
    };
    let variables =
        [("LD_PRELOAD", library.display().to_string()), ("FAKETIME", format!("+0 x{CLOCK_SPEED}"))];
    let mut daemon =
        environment.daemon(program, &format!("cloudflare:{ZONE}:A:home"), "", &variables)?;
    daemon.says("created 203.0.113.7")?;
    std::thread::sleep(SETTLING_TIME / CLOCK_SPEED);
    let before = ProcessUsage::of(daemon.id())?;
    std::thread::sleep(DAY.saturating_sub(SETTLING_TIME) / CLOCK_SPEED);
    let after = ProcessUsage::of(daemon.id())?;
    memory(
        text,
        &format!("a day in {} s, from its second hour on", (DAY / CLOCK_SPEED).as_secs()),
        [&before, &after],
    );
    let spent = after.cpu.saturating_sub(before.cpu).as_secs_f64();
    writeln!(text, "| the same: CPU time | | {spent:.2} s | |").expect("writing to a String");
    Ok(())
}

fn measure_idle(
    environment: &DaemonEnvironment,
    program: &Path,
    text: &mut String,
) -> Result<(), String> {
    let more = "schedule = \"on events only\"\nsentinel = \"off\"";
    let mut daemon =
        environment.daemon(program, &format!("cloudflare:{ZONE}:A:idle"), more, &[])?;
    daemon.says("created 203.0.113.7")?;
    // After the first round, unused threads end and idle connections are closed.
    std::thread::sleep(IDLE_TIME / 4);
    let before = ProcessUsage::of(daemon.id())?;
    std::thread::sleep(IDLE_TIME);
    let after = ProcessUsage::of(daemon.id())?;
    memory(text, "idle", [&before, &after]);
    let wakes = after.wakes - before.wakes;
    writeln!(text, "| wake-ups in {} s without a timer | | {wakes} | |", IDLE_TIME.as_secs())
        .expect("writing to a String");
    Ok(())
}
