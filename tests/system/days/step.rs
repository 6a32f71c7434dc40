//! Everything that can happen in the simulated home.

use super::accounts::{Account, Name};
use super::clock::Time;
use super::faults::FaultKind;
use super::home::config::{FamilyUsage, TaskCommand, UsageChange};
use super::servers::{DnsBehavior, WebService};
use dynflare_core::address::Family;
use std::net::IpAddr;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trouble {
    /// The packets of IPv4 are lost, and the providers have no IPv6.
    Ipv4Outage,
    /// All packets are lost.
    FullOutage,
    /// The machine has no IPv6 address and no route.
    Ipv6Loss,
    /// Cloudflare answers with the status 502.
    ProviderOutage,
    RevokedToken,
    /// The token may not write in the domain that only has an unlisted hostname.
    ReadOnlyDomain,
}

impl Trouble {
    pub(super) fn is_outage(self) -> bool {
        matches!(self, Self::Ipv4Outage | Self::FullOutage)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// Lets this many minutes pass.
    Wait(u64),
    WaitSeconds(u64),
    /// Lets this many minutes pass without any checks, to shorten the test.
    Skip(u64),
    /// Ends what has happened so far. The clock jumps, because the safety limits count the changes
    /// in an hour.
    Rest,

    Restart,
    /// The daemon ends, and starts again when time passes.
    Stop,
    /// The daemon is killed, and the machine is off for this many hours.
    PowerCut(u64),
    ReadOnlyState,
    /// From now on, cron also runs a job for another hostname, with the same state directory.
    SecondCronLine,

    /// An IPv6 address also ends a time without IPv6.
    NewAddress(IpAddr),
    /// The home gets the address with the next number.
    NextAddress(Family),
    /// The same for both IP versions.
    NewAddresses,
    /// The home gets its previous address back.
    OldAddress(Family),
    Begin(Trouble),
    End(Trouble),
    /// The IP lookup services stop answering over this IP version.
    Break(Family),
    Reconnect(Family),
    /// These servers refuse connections.
    Block(&'static [WebService]),
    /// All servers accept connections again.
    Unblock,

    /// An account fails until its repair. This replaces its earlier fault.
    Fault(Account, FaultKind),
    /// The same, but Cloudflare lists the records of this name, and only refuses to change them.
    Lock(Name),
    /// The fault ends, and the user asks the program to try again.
    Repair(Account),
    /// Cloudflare fails for this many minutes.
    BriefFault(FaultKind, u64),
    /// The provider refuses requests for this name for this time.
    NameFault(Name, FaultKind, Time),
    Dns(DnsBehavior),
    /// The name servers start to return a further address for this name.
    Forwarding(Name),

    /// The user deletes a record at a write-only provider.
    Deletion(Name, Family),
    /// The user or another client gives a record this address.
    Replacement(Name, IpAddr),
    /// The A record gets the address of a parked domain.
    Parking(Name),
    /// The user enters the home's addresses in the provider's dashboard.
    Correction(Account),
    /// The same for one name. The user then reads its status after the next check.
    CorrectListed(Name),
    /// The same for the unlisted hostname, which the first such step creates.
    CorrectUnlisted,

    /// The user pauses all records of a name in the file, or resumes them.
    Pause(Name, bool),
    /// The user edits the file, and reloads the daemon.
    Edit(Name, Family, FamilyUsage),
    /// The user runs `set`, or edits the file if no command makes this change.
    Set(Name, Family, FamilyUsage),
    /// The same with any command.
    Task(UsageChange, TaskCommand),
    /// The user gives a name this TTL with `set`.
    SetTtl(Name, u32),
    /// The user runs `login` with a new password.
    Login(Account),
    /// The user writes a new password into the file, and reloads the daemon.
    NewPassword(Account),
    /// The user repeats the task of the previous step, if it has succeeded.
    Repeat,
    /// The user ends all waits after refusals.
    Retry,
    CheckNow,
    /// The user checks the port of each hostname.
    Diagnose,
    /// The user reads the history, restarts the daemon, and opens the web UI. This ends the day.
    Review,
}
