//! Compares this machine's clock with the clocks of the servers that it has contacted. A single
//! wrong clock is outvoted, like a single wrong source.

use crate::findings::Finding;
use crate::findings::FindingSubject::Clock;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::EARLIEST_TIME;
use dynflare_messages::clean::Cleaner;
use dynflare_net::text::suggest::quoted_list;
use dynflare_net::time::http_date;
use dynflare_report::words::{format_rounded_duration, pluralize};
use std::time::Duration;

/// The maximum difference between clocks that agree, in seconds. A response can take this long.
const MAX_SPREAD: i64 = 30;

/// The difference from which a clock is wrong. TSIG allows the same difference (RFC
/// 8945 §10).
const MAX_SKEW: Duration = Duration::from_mins(5);

/// The difference from which everything with a limited validity fails: a day.
const MAX_TLS_SKEW: Duration = Duration::from_hours(24);

const SYNC_HINT: &str = "set the clock, and enable time synchronization (NTP), for example with \
                         systemd-timesyncd or chrony";

const COMPARE_HINT: &str = "compare this machine's clock with a reliable one";

/// The findings about the clock, which shows `now`. `servers` says how many seconds the clock of
/// each server is ahead of it. The signatures of the `signed_accounts` include the time.
pub fn judge(
    now: Timestamp,
    servers: &[(String, i64)],
    signed_accounts: &[&str],
    cleaner: &Cleaner,
) -> Vec<Finding> {
    if now < EARLIEST_TIME {
        let message = format!(
            "this machine's clock shows {}, which is wrong",
            http_date::format_utc_minutes(now)
        );
        return vec![Finding::error(Clock, message).hint(SYNC_HINT)];
    }

    let mut offsets: Vec<i64> = servers.iter().map(|(_, offset)| *offset).collect();
    offsets.sort_unstable();
    let Some(median) = offsets.get(offsets.len() / 2).copied() else {
        return vec![
            Finding::note(Clock, "not checked: no server reported the time").hint(COMPARE_HINT),
        ];
    };

    let (agreeing, wrong): (Vec<_>, Vec<_>) =
        servers.iter().partition(|(_, offset)| (offset - median).abs() <= MAX_SPREAD);
    if agreeing.len() <= wrong.len() {
        let message =
            format!("not checked: the clocks of {} disagree", pluralize(servers.len(), "server"));
        return vec![Finding::note(Clock, message).hint(COMPARE_HINT)];
    }

    let mut findings = Vec::new();
    for (server, offset) in wrong {
        let error = format_rounded_duration(Duration::from_secs(offset.abs_diff(median)));
        let finding = Finding::note(
            Clock,
            format!("the clock of {} is wrong by {error}", cleaner.excerpt(server)),
        );
        findings.push(finding.hint("no action needed; only the clock of that server is wrong"));
    }
    findings.push(judge_offset(median, agreeing.len(), signed_accounts));
    findings
}

/// The finding if the clocks of this many servers are `offset` seconds ahead of this machine's.
fn judge_offset(offset: i64, server_count: usize, signed_accounts: &[&str]) -> Finding {
    let servers = pluralize(server_count, "server");
    let skew = Duration::from_secs(offset.unsigned_abs());
    if skew.as_secs() <= MAX_SPREAD.unsigned_abs() {
        return Finding::ok(Clock, format!("this machine's clock agrees with that of {servers}"));
    }

    let direction = if offset > 0 { "behind" } else { "ahead of" };
    let difference = format!(
        "this machine's clock is {} {direction} that of {servers}",
        format_rounded_duration(skew)
    );
    let finding = match skew {
        _ if skew < MAX_SKEW => Finding::note(Clock, difference),
        _ if skew >= MAX_TLS_SKEW => {
            Finding::error(Clock, difference + ": certificates look expired or not yet valid")
        }
        _ if signed_accounts.is_empty() => Finding::warning(Clock, difference),
        _ => {
            let accounts = quoted_list(signed_accounts.iter().copied());
            Finding::error(
                Clock,
                format!("{difference}: signed requests to {accounts} will be rejected"),
            )
        }
    };
    finding.hint(SYNC_HINT)
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message as of_findings;
    use super::*;
    use dynflare_messages::problem::ProblemLevel;

    fn findings(
        now: Timestamp,
        offsets: &[i64],
        signed_accounts: &[&str],
    ) -> Vec<(ProblemLevel, String)> {
        let servers: Vec<(String, i64)> = offsets
            .iter()
            .enumerate()
            .map(|(number, offsets)| (format!("s{number}"), *offsets))
            .collect();
        of_findings(judge(now, &servers, signed_accounts, &Cleaner::default()))
    }

    #[test]
    fn the_majority_of_the_servers_decides_on_the_time() {
        const NOW: Timestamp = Timestamp::from_secs(1_795_000_000);
        let day = 86_400;
        for (offsets, signed_accounts, expected) in [
            (
                vec![0, -1, 0],
                vec![],
                vec![(ProblemLevel::Ok, "this machine's clock agrees with that of 3 servers")],
            ),
            (
                vec![30],
                vec![],
                vec![(ProblemLevel::Ok, "this machine's clock agrees with that of 1 server")],
            ),
            (
                vec![90, 91, 90],
                vec![],
                vec![(
                    ProblemLevel::Note,
                    "this machine's clock is 90 seconds behind that of 3 servers",
                )],
            ),
            (
                vec![-600, -601, -599],
                vec![],
                vec![(
                    ProblemLevel::Warning,
                    "this machine's clock is 10 minutes ahead of that of 3 servers",
                )],
            ),
            (
                vec![600, 600, 600],
                vec!["bind"],
                vec![(
                    ProblemLevel::Error,
                    "this machine's clock is 10 minutes behind that of 3 servers: signed \
                     requests to `bind` will be rejected",
                )],
            ),
            (
                vec![day, day + 1],
                vec![],
                vec![(
                    ProblemLevel::Error,
                    "this machine's clock is 24 hours behind that of 2 servers: certificates look \
                     expired or not yet valid",
                )],
            ),
            (
                vec![0, 7200, 0, 0],
                vec![],
                vec![
                    (ProblemLevel::Note, "the clock of s1 is wrong by 2 hours"),
                    (ProblemLevel::Ok, "this machine's clock agrees with that of 3 servers"),
                ],
            ),
            (
                vec![0, 7200],
                vec![],
                vec![(ProblemLevel::Note, "not checked: the clocks of 2 servers disagree")],
            ),
            (
                vec![],
                vec![],
                vec![(ProblemLevel::Note, "not checked: no server reported the time")],
            ),
        ] {
            let expected: Vec<(ProblemLevel, String)> =
                expected.into_iter().map(|(level, message)| (level, message.to_owned())).collect();
            assert_eq!(findings(NOW, &offsets, &signed_accounts), expected, "{offsets:?}");
        }
    }

    #[test]
    fn a_clock_of_1970_is_wrong_even_if_all_servers_agree() {
        let message = "this machine's clock shows 1970-01-01 00:01 UTC, which is wrong";
        assert_eq!(
            findings(Timestamp::from_secs(60), &[], &[]),
            [(ProblemLevel::Error, message.to_owned())]
        );
        assert_eq!(
            findings(Timestamp::from_secs(60), &[0, 0], &[]),
            [(ProblemLevel::Error, message.to_owned())]
        );
    }
}
