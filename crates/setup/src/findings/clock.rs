//! Compares this machine's clock with the clocks of the servers that it has contacted. A single wrong clock
//! is outvoted, like a single wrong source.

use super::{Finding, FindingLevel, FindingSubject};
use dynflare_net::http_date;
use dynflare_report::clean::Cleaner;
use dynflare_report::words::{format_duration, join_and, pluralize};

/// The earliest time that a correct clock can show: 2025-01-01, in seconds since 1970.
const MIN_TIME: u64 = 1_735_689_600;

/// The maximum difference between clocks that agree, in seconds. A response can take this long.
const MAX_SPREAD: i64 = 30;

/// The difference from which a clock is wrong, in seconds. TSIG allows the same difference (RFC 8945 §10).
const MAX_SKEW: u64 = 300;

/// The difference from which everything with a limited validity fails, in seconds: a day.
const MAX_TLS_SKEW: u64 = 86_400;

/// The facts about the clocks.
#[derive(Clone, Copy, Debug)]
pub struct ClockFacts<'a> {
    /// The time of this machine's clock, in seconds since 1970.
    pub now: u64,
    /// For each server, how many seconds its clock is ahead of this machine's.
    pub servers: &'a [(String, i64)],
    /// The accounts whose signatures include the time.
    pub signed_accounts: &'a [String],
}

/// The findings about the clock.
pub fn judge(facts: &ClockFacts<'_>, cleaner: &Cleaner) -> Vec<Finding> {
    let finding = |level, message: String| Finding::new(level, FindingSubject::Clock, message);
    let sync_hint =
        "set the clock, and enable time synchronization (NTP), for example with systemd-timesyncd or chrony";
    let compare_hint = "compare this machine's clock with a reliable one";
    if facts.now < MIN_TIME {
        let message = format!(
            "this machine's clock shows {}, which is wrong",
            http_date::format_utc_minutes(facts.now)
        );
        return vec![finding(FindingLevel::Error, message).hint(sync_hint)];
    }
    let mut offsets: Vec<i64> = facts.servers.iter().map(|(_, offsets)| *offsets).collect();
    offsets.sort_unstable();
    let Some(median) = offsets.get(offsets.len() / 2).copied() else {
        return vec![
            finding(FindingLevel::Note, "not checked: no server reported the time".to_owned())
                .hint(compare_hint),
        ];
    };
    let is_near = |offset: i64| (offset - median).abs() <= MAX_SPREAD;
    let agreeing = offsets.iter().filter(|offset| is_near(**offset)).count();
    if agreeing * 2 <= offsets.len() {
        let message = format!("not checked: the clocks of {} disagree", pluralize(offsets.len(), "server"));
        return vec![finding(FindingLevel::Note, message).hint(compare_hint)];
    }
    let (servers, skew) = (pluralize(agreeing, "server"), median.unsigned_abs());
    let mut findings: Vec<Finding> = facts
        .servers
        .iter()
        .filter(|(_, offset)| !is_near(*offset))
        .map(|(server, offset)| {
            let message = format!(
                "the clock of {} is wrong by {}",
                cleaner.excerpt(server),
                format_duration(offset.abs_diff(median))
            );
            finding(FindingLevel::Note, message)
                .hint("no action needed; only the clock of that server is wrong")
        })
        .collect();
    let direction = if median > 0 { "behind" } else { "ahead of" };
    let difference =
        format!("this machine's clock is {} {direction} that of {servers}", format_duration(skew));
    findings.push(match skew {
        skew if skew <= MAX_SPREAD.unsigned_abs() => {
            finding(FindingLevel::Ok, format!("this machine's clock agrees with that of {servers}"))
        }
        skew if skew < MAX_SKEW => finding(FindingLevel::Note, difference).hint(sync_hint),
        skew if skew >= MAX_TLS_SKEW => {
            finding(FindingLevel::Error, format!("{difference}: certificates look expired or not yet valid"))
                .hint(sync_hint)
        }
        _ if !facts.signed_accounts.is_empty() => {
            let accounts: Vec<String> =
                facts.signed_accounts.iter().map(|name| format!("`{name}`")).collect();
            let message =
                format!("{difference}: signed requests to {} will be rejected", join_and(&accounts));
            finding(FindingLevel::Error, message).hint(sync_hint)
        }
        _ => finding(FindingLevel::Warning, difference).hint(sync_hint),
    });
    findings
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message as of_findings;
    use super::*;

    fn findings(now: u64, offsets: &[i64], signed_accounts: &[&str]) -> Vec<(FindingLevel, String)> {
        let servers: Vec<(String, i64)> =
            offsets.iter().enumerate().map(|(number, offsets)| (format!("s{number}"), *offsets)).collect();
        let signed_accounts: Vec<String> = signed_accounts.iter().map(|name| (*name).to_owned()).collect();
        let findings = judge(
            &ClockFacts { now, servers: &servers, signed_accounts: &signed_accounts },
            &Cleaner::default(),
        );
        of_findings(findings)
    }

    #[test]
    fn the_majority_of_the_servers_decides_on_the_time() {
        const NOW: u64 = 1_795_000_000;
        let day = 86_400;
        for (offsets, signed_accounts, expected) in [
            (
                vec![0, -1, 0],
                vec![],
                vec![(FindingLevel::Ok, "this machine's clock agrees with that of 3 servers")],
            ),
            (vec![30], vec![], vec![(FindingLevel::Ok, "this machine's clock agrees with that of 1 server")]),
            (
                vec![90, 91, 90],
                vec![],
                vec![(FindingLevel::Note, "this machine's clock is 1 min 30 s behind that of 3 servers")],
            ),
            (
                vec![-600, -601, -599],
                vec![],
                vec![(FindingLevel::Warning, "this machine's clock is 10 min ahead of that of 3 servers")],
            ),
            (
                vec![600, 600, 600],
                vec!["bind"],
                vec![(
                    FindingLevel::Error,
                    "this machine's clock is 10 min behind that of 3 servers: signed requests to `bind` will be rejected",
                )],
            ),
            (
                vec![day, day + 1],
                vec![],
                vec![(
                    FindingLevel::Error,
                    "this machine's clock is 1 d behind that of 2 servers: certificates look expired or not yet valid",
                )],
            ),
            (
                vec![0, 7200, 0, 0],
                vec![],
                vec![
                    (FindingLevel::Note, "the clock of s1 is wrong by 2 h"),
                    (FindingLevel::Ok, "this machine's clock agrees with that of 3 servers"),
                ],
            ),
            (
                vec![0, 7200],
                vec![],
                vec![(FindingLevel::Note, "not checked: the clocks of 2 servers disagree")],
            ),
            (vec![], vec![], vec![(FindingLevel::Note, "not checked: no server reported the time")]),
        ] {
            let expected: Vec<(FindingLevel, String)> =
                expected.into_iter().map(|(level, message)| (level, message.to_owned())).collect();
            assert_eq!(findings(NOW, &offsets, &signed_accounts), expected, "{offsets:?}");
        }
    }

    #[test]
    fn a_clock_of_1970_is_wrong_even_if_all_servers_agree() {
        let message = "this machine's clock shows 1970-01-01 00:01 UTC, which is wrong";
        assert_eq!(findings(60, &[], &[]), [(FindingLevel::Error, message.to_owned())]);
        assert_eq!(findings(60, &[0, 0], &[]), [(FindingLevel::Error, message.to_owned())]);
    }
}
