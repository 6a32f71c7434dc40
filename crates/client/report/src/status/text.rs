//! The output of `dynflare status`.

use crate::address_notes::{self, AddressNote, AddressNoteKind};
use crate::block::Block;
use crate::dns_text::remark;
use crate::existing_names::grouped_lines;
use crate::human::DetailLevel;
use crate::left_behind::LeftBehindNote;
use crate::nat::CgnatNote;
use crate::status::name_rows::{group_rows, name_rows};
use crate::status::problem_text::record_problems;
use crate::status::{
    AddressStatus, AddressVerdict, AppStatus, ConfirmationState, DaemonProblem, DaemonStatus,
    FailureImpact, ImpactGroup, IpVersions, RecordCondition, RecordStatus, TriggerStatus,
    confirmation_text, describe_confirmation,
};
use crate::style::Style;
use crate::time_format::{format_ago, format_until};
use crate::words::{format_count, pluralize};
use dynflare_core::Timestamp;
use dynflare_core::saved_state::dns_finding::DnsObstacle;
use dynflare_core::scheduler::RoundCause;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::duration::{format_rounded_duration, format_wait};
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use itertools::Itertools;
use std::time::Duration;

/// The output for a running daemon: whether the records are up to date, errors, the other records,
/// and the addresses. With [`DetailLevel::Verbose`], complete tables.
pub fn status_blocks(status: &DaemonStatus, now: Timestamp, detail: DetailLevel) -> Vec<Block> {
    let mut blocks = vec![Block::Text(headline(status, now))];
    blocks.extend(status.silence(now).map(|text| Block::Text(Style::Warning.paint(text))));
    blocks.extend(impact_lines(status, |group| group.sentence(now)));
    if let Some(lease) = &status.lease
        && lease.cause.is_none()
    {
        blocks.push(Block::Text(clean(lease.description())));
    }
    blocks.extend(problem_block(status, status.all_problems(now), now, detail));

    if detail >= DetailLevel::Verbose {
        blocks.extend(record_table(status, now));
        blocks.extend(unlisted_line(status));
        blocks.extend(left_names(status, detail));
        blocks.extend(address_notes::text::block(&status.other_addresses, detail));
        blocks.extend(status.left_behind.iter().flat_map(LeftBehindNote::blocks));
        blocks.extend(answer_table(status));
        blocks.extend(trigger_table(status, now));
        blocks.push(Block::Text(daemon_text(status, now)));
    } else {
        blocks.extend(record_list(status, now, detail));
        blocks.extend(unlisted_line(status));
        blocks.extend(left_names(status, detail));
        blocks.extend(address_notes::text::block(&status.other_addresses, detail));
        blocks.extend(status.left_behind.iter().flat_map(LeftBehindNote::blocks));
    }
    if let Some(CgnatNote { message, hint, .. }) = &status.cgnat {
        let note = Problem::note(clean(message)).with_hint(clean(hint));
        blocks.push(Block::Text(note.to_string()));
    }

    let addresses =
        status.addresses.iter().map(|address| address_text(status, address)).join(" · ");
    if !addresses.is_empty() {
        blocks.push(Block::Text(addresses));
    }
    if detail >= DetailLevel::Verbose
        && let Some(interval) = status.watch_interval()
    {
        let interval = format_wait(Duration::from_secs(interval));
        let text = format!("between checks, Dynflare watches your IP address every {interval}");
        blocks.push(Block::Text(text));
    }
    blocks
}

/// The output without a daemon: the state after the last run. `reason` says why no daemon has
/// answered.
pub fn last_run_blocks(
    status: &DaemonStatus,
    now: Timestamp,
    detail: DetailLevel,
    reason: &str,
) -> Vec<Block> {
    // Without a daemon, a failure stops every run, so it comes before the result of the last one.
    let (failures, problems): (Vec<_>, Vec<_>) =
        status.problems.iter().cloned().partition(|problem| problem.is_failure);
    let mut blocks =
        failures.iter().map(|failure| Block::Text(failure.text(&Cleaner::default()))).collect_vec();

    if status.records.is_empty() && status.other_addresses.is_empty() {
        if failures.is_empty() {
            blocks.push(Block::Text(format!("{reason}; no earlier run is recorded")));
        }
        return blocks;
    }

    let state = if failures.is_empty() {
        full_summary(status, now)
    } else {
        Style::Bad.paint("no hostname is updated until this is corrected")
    };
    let last =
        status.round.as_ref().map(|round| format!(" · last run {}", format_ago(round.at, now)));
    blocks.push(Block::Text(state + &last.unwrap_or_default()));
    blocks.extend(impact_lines(status, |group| group.saved_sentence(now)));
    blocks.extend(problem_block(status, problems, now, detail));
    blocks.extend(record_list(status, now, detail));
    blocks.extend(unlisted_line(status));
    blocks.extend(left_names(status, detail));
    blocks.extend(address_notes::text::block(&status.other_addresses, detail));
    blocks.extend(status.left_behind.iter().flat_map(LeftBehindNote::blocks));

    for (rtype, text) in [("A", "no IPv4"), ("AAAA", "no IPv6")] {
        let mut of_type = status
            .records
            .iter()
            .filter(|record| record.record.rtype == rtype && record.source.is_none());
        if of_type.any(|record| record.condition() == RecordCondition::Skipped) {
            blocks.push(Block::Text(text.to_owned()));
        }
    }

    blocks.push(Block::Text(reason.to_owned()));
    blocks
}

/// Whether the address of the failing hostnames is outdated.
fn impact_lines(
    status: &DaemonStatus,
    describe: impl Fn(&ImpactGroup<'_>) -> String,
) -> Vec<Block> {
    let line = |group: &ImpactGroup<'_>| {
        let sentence = clean(describe(group));
        Block::Text(match group.impact {
            FailureImpact::WrongAddress { .. } => Style::Bad.paint(sentence),
            FailureImpact::RightAddress | FailureImpact::Unknown => sentence,
        })
    };
    ImpactGroup::all(status).iter().map(line).collect()
}

fn unlisted_line(status: &DaemonStatus) -> Option<Block> {
    Some(Block::Text(Cleaner::default().clean(status.following.sentence()?)))
}

/// All problems. `general` are those that concern no single record. Their warnings come last,
/// because they can follow from the errors: without Internet, no notification arrives.
fn problem_block(
    status: &DaemonStatus,
    general: Vec<DaemonProblem>,
    now: Timestamp,
    detail: DetailLevel,
) -> Option<Block> {
    let (warnings, errors): (Vec<_>, Vec<_>) =
        general.into_iter().partition(|problem| problem.is_warning);
    let text = |problem: &DaemonProblem| problem.text(&Cleaner::default());

    let mut lines = errors.iter().map(text).collect_vec();
    lines.extend(record_problems(status, now, detail));
    lines.extend(warnings.iter().map(text));
    if lines.is_empty() {
        return None;
    }

    // The list of names is indented like the lines of a problem.
    if detail.is_brief() {
        lines.push(String::new());
    }
    Some(Block::Text(lines.join("\n")))
}

fn is_failing(record: &RecordStatus) -> bool {
    record.condition() == RecordCondition::Failing
}

/// Whether the records are up to date, and when they are checked.
fn headline(status: &DaemonStatus, now: Timestamp) -> String {
    let last =
        status.round.as_ref().map(|round| format!("last checked {}", format_ago(round.at, now)));
    let next = status.next_check("next check", now);
    let is_starting = status.is_starting() && !status.records.iter().any(is_failing);
    let state = if is_starting { "starting".to_owned() } else { full_summary(status, now) };
    format!("{state} · {}", last.into_iter().chain([next]).join(", "))
}

/// The result of the last check in one line: `up to date: 2 hostnames · IPv4 203.0.113.7`.
pub fn result_text(status: &DaemonStatus, now: Timestamp) -> String {
    let mut parts = vec![summary(status, now)];
    let known = status.addresses.iter().filter(|address| address.address.is_some());
    parts.extend(known.map(|address| address_text(status, address)));
    parts.join(" · ")
}

/// The summary, and how many hostnames were left behind. Monitors do not get that number.
fn full_summary(status: &DaemonStatus, now: Timestamp) -> String {
    let summary = summary(status, now);
    match &status.left_behind {
        Some(note) => format!("{summary}; {}", note.summary()),
        None if status.problems.iter().any(DaemonProblem::is_about_unlisted) => {
            format!("{summary}; {}", Style::Bad.paint("unlisted hostnames cannot be updated"))
        }
        None => summary,
    }
}

/// Whether the names are up to date, and how many have other addresses.
fn summary(status: &DaemonStatus, now: Timestamp) -> String {
    address_notes::text::with_count(&condition_summary(status, now), &status.other_addresses)
}

/// Whether the names are up to date: `up to date: 2 hostnames`, `1 of 2 hostnames failing`.
fn condition_summary(status: &DaemonStatus, now: Timestamp) -> String {
    let conditions = status.name_conditions();
    let count =
        |counted: &[RecordCondition]| conditions.iter().filter(|one| counted.contains(one)).count();
    let total = conditions.len();
    if status.failure().is_some() {
        return Style::Bad.paint("some hostnames may not be updated");
    }
    if total == 0 {
        return "there are no hostnames to update".to_owned();
    }

    let names = |counted: &[RecordCondition]| match count(counted) {
        0 => None,
        number if number == total => Some(pluralize(total, "hostname")),
        number => Some(format!("{number} of {total} hostnames")),
    };
    if let Some(names) = names(&[RecordCondition::Failing]) {
        return Style::Bad.paint(format!("{names} failing"));
    }

    if let Some(names) = names(&[RecordCondition::WrongInDns]) {
        return Style::Bad.paint(format!("{names} wrong in DNS"));
    }

    if let Some(names) = names(&[RecordCondition::Different, RecordCondition::Outdated]) {
        return Style::Warning.paint(format!("{names} not up to date"));
    }

    if let Some(names) = names(&[RecordCondition::NotChecked, RecordCondition::AwaitsProvider]) {
        return format!("waiting for {names}");
    }

    if status.health(now).is_err() {
        return Style::Bad.paint(status.last_success(now));
    }

    if let Some(names) = names(&[RecordCondition::AwaitsDns]) {
        return Style::Warning.paint(format!("{names} not confirmed by DNS"));
    }

    let others = [
        (RecordCondition::Skipped, "skipped"),
        (RecordCondition::AddressGone, "with a lost IP address"),
        (RecordCondition::EndsSoon, "to be deleted"),
        (RecordCondition::AwaitsWriter, "waiting"),
        (RecordCondition::LeftAlone, "left alone"),
        (RecordCondition::Paused, "paused"),
        (RecordCondition::NotConfigured, "not configured"),
    ];
    let others = others.map(|(condition, state)| (count(&[condition]), state));
    let others: Vec<(usize, &str)> = others.into_iter().filter(|(number, _)| *number > 0).collect();
    let list = |others: &[(usize, &str)]| {
        others.iter().map(|(number, state)| format!(", {number} {state}")).join("")
    };

    match (count(&[RecordCondition::UpToDate]), others.as_slice()) {
        (0, [(number, state), others @ ..]) => {
            format!("{} {state}{}", pluralize(*number, "hostname"), list(others))
        }
        (up_to_date, others) => {
            let state = if status.records.iter().all(|record| record.warnings.is_empty()) {
                Style::Good.paint("up to date")
            } else {
                Style::Warning.paint("updated with a warning")
            };
            // The number of names with other addresses follows, and one number is easier to read.
            if others.is_empty() && !status.other_addresses.is_empty() {
                return state;
            }
            format!("{state}: {}{}", pluralize(up_to_date, "hostname"), list(others))
        }
    }
}

/// The records as a short list without headings, and its footnote. It only contains accounts if
/// there are several.
fn record_list(status: &DaemonStatus, now: Timestamp, detail: DetailLevel) -> Vec<Block> {
    let records = name_rows(status, |record| evidence_text(status, record, now).is_some());
    // The lines below the headline only count the hostnames.
    let has_several_impacts = ImpactGroup::all(status).len() > 1;
    let versions = IpVersions::of(status);

    let has_problem = records.iter().any(|record| record.condition().is_problem());
    let groups = if has_problem && detail < DetailLevel::Verbose {
        group_rows(&records)
    } else {
        records.iter().map(|record| vec![record]).collect()
    };

    let mut rows = Vec::new();
    for similar in groups {
        let record = similar.iter().copied().min_by_key(|one| one.since).expect("a group has rows");
        let mut state = match similar.len() {
            1 => listed_state(status, record, now),
            _ => state_text(record, now).unwrap_or_else(|| "up to date".to_owned()),
        };
        if has_several_impacts && let Some(impact) = ImpactGroup::of_hostname(&[record], versions) {
            state = format!("{state} · {}", impact.label(now));
        }

        if similar.len() == 1 {
            rows.push((record.record.clone(), clean(values_text(record)), with_app(state, record)));
        } else {
            let name = pluralize(similar.len(), "hostname");
            let subject = RecordIdentity { name, ..record.record.clone() };
            rows.push((subject, clean(common_values(&similar)), state));
        }
    }
    for note in &status.other_addresses {
        rows.push((note.record.clone(), clean(note.values_text()), note_state(note, now)));
    }

    let has_several_accounts = !rows.iter().map(|(record, ..)| &record.account).all_equal();
    let cells = |(record, values, state): (RecordIdentity, String, String)| {
        let mut cells = vec![format!("  {}", clean(&record.name)), clean(&record.rtype)];
        if has_several_accounts {
            cells.push(clean(&record.account));
        }
        cells.extend([values, state]);
        cells
    };
    let list = Block::table(Vec::new(), rows.into_iter().map(cells).collect());
    let footnote = proxy_footnote(status).map(|text| Block::Text(text.to_owned()));
    list.into_iter().chain(footnote).collect()
}

/// The hostnames that are left alone. Those with the same reason share a line.
fn left_names(status: &DaemonStatus, detail: DetailLevel) -> Vec<Block> {
    let records = status.left_records();
    let texts = records.map(|(reason, record)| (format!("left alone ({reason})"), record.clone()));
    let lines = grouped_lines(texts, detail.list_length());
    lines.into_iter().map(|line| Block::Text(clean(line))).collect()
}

/// The last column of that list for other addresses.
fn note_state(note: &AddressNote, now: Timestamp) -> String {
    match (note.kind, note.written) {
        (AddressNoteKind::Removed, Some(at)) => format!("last updated {}", format_ago(at, now)),
        _ => "not updated by Dynflare".to_owned(),
    }
}

/// The last column of that list.
fn listed_state(status: &DaemonStatus, record: &RecordStatus, now: Timestamp) -> String {
    let state = match &record.confirmation {
        Some(confirmation) if confirmation.has_failed() && record.condition().is_accepted() => {
            Some(clean(confirmation_text(confirmation)))
        }
        _ => state_text(record, now),
    };
    let change = record.changed.map(|at| format!("changed {}", format_ago(at, now)));
    let evidence = listed_evidence(status, record, now);

    if state.is_none() && record.is_hidden_by_proxy() {
        // Only the newer fact fits into the row.
        let fact = if record.changed >= record.read { change } else { evidence.or(change) };
        return fact.unwrap_or_default();
    }
    state.or(change).into_iter().chain(evidence).join(" · ")
}

/// The evidence in the short list. What the proxy means for it is only said once, by
/// [`proxy_footnote`].
pub fn listed_evidence(
    status: &DaemonStatus,
    record: &RecordStatus,
    now: Timestamp,
) -> Option<String> {
    if record.is_hidden_by_proxy() {
        age_text(status, record, now)
    } else {
        evidence_text(status, record, now)
    }
}

/// Says how proxied names are checked, if there are any.
pub fn proxy_footnote(status: &DaemonStatus) -> Option<&'static str> {
    let is_needed = status.records.iter().any(RecordStatus::is_hidden_by_proxy);
    is_needed.then_some(
        "proxied hostnames are checked at the provider, because DNS only shows the proxy",
    )
}

/// The values that a record has in DNS, as far as they are known.
fn values_text(record: &RecordStatus) -> String {
    let values = record.values.as_deref().unwrap_or_default().join(" ");
    let proxied = if record.proxied { " (proxied)" } else { "" };
    let source = record.source.as_ref().map_or_default(|source| format!(" (from {source})"));
    if values.is_empty() { values } else { format!("{values}{proxied}{source}") }
}

/// The values of records that share a row.
fn common_values(records: &[&RecordStatus]) -> String {
    let mut values = records.iter().map(|record| record.values.as_deref().unwrap_or_default());
    values.all_equal_value().map_or_else(|_| "several values".to_owned(), |all| all.join(" "))
}

/// Adds the app that requests the name to the state of a record.
fn with_app(state: String, record: &RecordStatus) -> String {
    let Some(AppStatus { title, running, stopped_container }) = &record.app else {
        return state;
    };
    let title = clean(title);
    let app = match stopped_container {
        _ if !running => format!("no longer requested by {title}"),
        Some(container) => format!(
            "{title}, with the labels of the stopped {}; to stop using them, start it with only \
             `dynflare.name`",
            clean(container)
        ),
        None => title,
    };
    if state.is_empty() { app } else { format!("{state} · {app}") }
}

/// The state of a record as a clause. `None` if it is up to date.
pub fn state_text(record: &RecordStatus, now: Timestamp) -> Option<String> {
    let duration = |since| format_rounded_duration(now.since(since));
    let text = match record.condition() {
        RecordCondition::UpToDate => return None,
        RecordCondition::LeftAlone => "left alone",
        RecordCondition::Paused => "paused",
        RecordCondition::NotConfigured => "not in this configuration",
        RecordCondition::Skipped => "skipped, no IP address",
        RecordCondition::AddressGone => "IP address is gone",
        RecordCondition::EndsSoon => "no IP address, will be deleted",
        RecordCondition::NotChecked => "not checked yet",
        RecordCondition::WrongInDns => "wrong in DNS",
        RecordCondition::AwaitsDns => "not confirmed by DNS",
        RecordCondition::Different => "not up to date",
        RecordCondition::Outdated => "outdated",
        RecordCondition::AwaitsWriter => "waiting for the replica that writes",
        RecordCondition::AwaitsProvider => {
            return Some(format!("waiting for the provider for {}", duration(record.unanswered?)));
        }
        RecordCondition::Failing => return Some(format!("failing for {}", duration(record.since))),
    };
    Some(text.to_owned())
}

/// How it is known that a record is up to date, as a clause. `None` if the last check has seen it
/// in DNS.
pub fn evidence_text(
    status: &DaemonStatus,
    record: &RecordStatus,
    now: Timestamp,
) -> Option<String> {
    if !record.condition().is_accepted() {
        return None;
    }

    let about_dns = match (&record.dns, &record.confirmation) {
        (Some(finding), _) => remark(finding, &Cleaner::default()),
        (None, Some(confirmation)) if confirmation.state == ConfirmationState::NotPossible => {
            remark(&DnsObstacle::Silence.into(), &Cleaner::default())
        }
        (None, _) => None,
    };
    age_text(status, record, now)
        .into_iter()
        .chain(about_dns)
        .reduce(|age, dns| format!("{age} · {dns}"))
}

/// When a record was last read, unless the last check has done that.
fn age_text(status: &DaemonStatus, record: &RecordStatus, now: Timestamp) -> Option<String> {
    let read = record.read?;
    let round = status.round.as_ref().filter(|round| round.cause != RoundCause::Retry.as_str())?;
    let round_start = round.at.minus(Duration::from_secs(round.took_ms.div_ceil(1000) + 1));

    if read >= round_start {
        None
    } else if record.changed >= Some(read) {
        // A provider can accept a change without making it.
        Some("not verified since the change".to_owned())
    } else {
        Some(format!("last verified {}", format_ago(read, now)))
    }
}

/// All records with their details.
fn record_table(status: &DaemonStatus, now: Timestamp) -> Option<Block> {
    let headings = vec![
        "hostname",
        "type",
        "account",
        "value",
        "state",
        "changed",
        "confirmed by",
        "next attempt",
    ];
    let row = |record: &RecordStatus| {
        let confirmation =
            record.confirmation.as_ref().map(|result| describe_confirmation(result, ""));
        let state = state_text(record, now).or_else(|| Some("up to date".to_owned()));

        let cells = [
            record.record.name.clone(),
            record.record.rtype.clone(),
            record.record.account.clone(),
            values_text(record),
            with_app(
                state.into_iter().chain(evidence_text(status, record, now)).join(" · "),
                record,
            ),
            record.changed.map_or_default(|at| format_ago(at, now)),
            confirmation.unwrap_or_default(),
            record.next_try.map_or_default(|at| format_until(at, now).unwrap_or("now".to_owned())),
        ];
        cells.iter().map(clean).collect()
    };
    Block::table(headings, status.records.iter().map(row).collect())
}

/// The answers of the services in the last detection.
fn answer_table(status: &DaemonStatus) -> Option<Block> {
    let mut rows = Vec::new();
    for address in &status.addresses {
        for ballot in &address.ballots {
            let duration = ballot.took_ms.map_or_default(|duration| format!("{duration} ms"));
            rows.push(vec![
                address.label(),
                clean(&ballot.source),
                clean(&ballot.operator),
                duration,
                clean(&ballot.said),
            ]);
        }
    }
    Block::table(vec!["IP version", "source", "run by", "time", "answer"], rows)
}

/// What starts a check, apart from the schedule.
fn trigger_table(status: &DaemonStatus, now: Timestamp) -> Option<Block> {
    let row = |trigger: &TriggerStatus| {
        let TriggerStatus { watching: is_active, why: reason, fired, last, .. } = trigger;
        let state = match (is_active, reason) {
            (true, _) => "active".to_owned(),
            (false, Some(reason)) => format!("inactive: {}", clean(reason)),
            (false, None) => "inactive".to_owned(),
        };
        vec![
            clean(trigger.description()),
            state,
            fired.to_string(),
            last.map_or_default(|at| format_ago(at, now)),
        ]
    };
    Block::table(
        vec!["trigger", "state", "checks started", "last"],
        status.triggers.iter().map(row).collect(),
    )
}

/// The version of the daemon, and how many checks it has made.
fn daemon_text(status: &DaemonStatus, now: Timestamp) -> String {
    let DaemonStatus { version, pid, started, counters, .. } = status;
    format!(
        "dynflare {}, running for {} (process {pid}): {}, {} with errors, {}",
        clean(version),
        format_rounded_duration(now.since(*started)),
        format_count(counters.rounds, "check"),
        counters.rounds_failed,
        format_count(counters.changes, "change"),
    )
}

/// The address of one family: `IPv4 203.0.113.7`, `no IPv6`.
fn address_text(status: &DaemonStatus, address_status: &AddressStatus) -> String {
    let label = address_status.label();
    let last = match address_status.address {
        Some(address) if address_status.verdict == AddressVerdict::Agreed => {
            let warning =
                if address_status.quorum == 1 { " (trusting a single source)" } else { "" };
            return format!("{label} {}{warning}", Style::Strong.paint(address));
        }
        Some(address) => format!(" (last {address})"),
        None => String::new(),
    };

    if status.expects(address_status) {
        format!("{label} unknown{last}")
    } else {
        format!("no {label}{last}")
    }
}

/// Removes control characters. The report may come from a daemon of another version.
fn clean(text: impl AsRef<str>) -> String {
    Cleaner::default().clean(text.as_ref())
}
