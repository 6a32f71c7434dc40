//! The problems that a status shows. The cards of the web UI, `dynflare status` and the running
//! entries of the history all come from here.
//!
//! The checks have already decided which records share a problem, so this module only collects
//! them. Warnings have no key, and are combined if they only differ in the hostname.

use crate::status::{DaemonStatus, RecordCondition, RecordStatus};
use crate::words::group;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::{OpenProblem, OpenProblems, ProblemKey, ProblemStage};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::Hint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A problem in the saved state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ProblemStatus {
    /// Which one it is.
    #[serde(flatten)]
    pub key: ProblemKey,
    /// What is known about it.
    #[serde(flatten)]
    pub problem: OpenProblem,
}

impl ProblemStatus {
    /// The problems of a state.
    pub fn list(problems: &OpenProblems) -> Vec<Self> {
        let all = problems.all();
        all.map(|(key, problem)| Self { key: key.clone(), problem: problem.clone() }).collect()
    }
}

/// What a problem means for its records, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProblemSeverity {
    /// They cannot be updated.
    FailedUpdate,
    /// Visitors get other values than the provider has.
    WrongInDns,
    /// They keep an address that is gone.
    LostAddress,
    /// They have the right address.
    Warning,
}

/// A problem of records.
#[derive(Debug)]
pub struct CurrentProblem<'a> {
    /// `None` for a warning, and for a failure that an earlier version has saved.
    pub key: Option<&'a ProblemKey>,
    /// The worst that it means for one of its records.
    pub severity: ProblemSeverity,
    /// When it began. `None` for a warning.
    pub since: Option<Timestamp>,
    /// Its records.
    pub records: Vec<&'a RecordStatus>,
    /// Its words. There is at least one cause, and there are more if the records need their own,
    /// such as two aliases with different targets.
    pub causes: Vec<SharedCause<'a>>,
}

/// The words that some records of a problem share.
#[derive(Debug)]
pub struct SharedCause<'a> {
    /// The cause and the hint.
    pub explanation: Explanation,
    /// The hint without less likely causes, if it has any.
    pub short_hint: Option<String>,
    /// The records.
    pub records: Vec<&'a RecordStatus>,
}

/// What the records of one problem have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Link<'a> {
    Key(&'a ProblemKey),
    /// The account. The next check gives these records their keys.
    WithoutKey(ProblemSeverity, &'a str),
    /// The cause and the hint without the hostname.
    Warning(String, Option<String>),
}

/// A record in a problem.
struct Member<'a> {
    record: &'a RecordStatus,
    /// `None` if the record's last result was about something else.
    finding: Option<Finding>,
}

/// What the last result of a record says about a problem.
struct Finding {
    severity: ProblemSeverity,
    explanation: Explanation,
    short_hint: Option<String>,
    /// Whether the hints of similar records only differ in the hostname, so that one is enough.
    has_typical_hint: bool,
}

impl DaemonStatus {
    /// The problems of the records, the worst first.
    pub fn current_problems(&self) -> Vec<CurrentProblem<'_>> {
        let saved: BTreeMap<&ProblemKey, &OpenProblem> =
            self.open_problems.iter().map(|one| (&one.key, &one.problem)).collect();

        let mut problems = Vec::new();
        for (link, members) in group(self.records.iter().flat_map(memberships)) {
            let key = if let Link::Key(key) = link { Some(key) } else { None };
            problems.extend(collect(key, key.and_then(|key| saved.get(key).copied()), &members));
        }
        problems.sort_by_key(|problem| problem.severity);
        problems
    }
}

/// The problems and warnings of one record.
fn memberships(record: &RecordStatus) -> Vec<(Link<'_>, Member<'_>)> {
    let condition = record.condition();
    if condition == RecordCondition::NotChecked {
        return Vec::new();
    }

    let first_key = record.problem_keys.first().filter(|key| **key != ProblemKey::WrongDns);
    let (first_severity, own_key) = match condition {
        RecordCondition::Failing => (ProblemSeverity::FailedUpdate, first_key),
        RecordCondition::Outdated => (ProblemSeverity::LostAddress, first_key),
        RecordCondition::WrongInDns => (ProblemSeverity::WrongInDns, Some(&ProblemKey::WrongDns)),
        _ => (ProblemSeverity::Warning, None),
    };

    let mut memberships = Vec::new();
    for (position, explanation) in record.explain_problems().enumerate() {
        let is_first = position == 0;
        let severity = if is_first { first_severity } else { ProblemSeverity::Warning };
        let link = match own_key {
            _ if severity == ProblemSeverity::Warning => warning_link(record, &explanation),
            Some(key) => Link::Key(key),
            None => Link::WithoutKey(severity, &record.record.account),
        };

        let is_about_dns = record.in_dns.is_some() && severity != ProblemSeverity::FailedUpdate;
        let finding = Finding {
            severity,
            explanation,
            short_hint: record.short_hint.clone().filter(|_| is_first),
            has_typical_hint: is_first
                && (is_about_dns || severity == ProblemSeverity::LostAddress),
        };
        memberships.push((link, Member { record, finding: Some(finding) }));
    }

    for key in record.problem_keys.iter().filter(|key| Some(*key) != own_key) {
        memberships.push((Link::Key(key), Member { record, finding: None }));
    }
    memberships
}

fn warning_link<'a>(record: &RecordStatus, warning: &Explanation) -> Link<'a> {
    let without_name = |text: &str| text.replace(&record.record.name, "");
    Link::Warning(without_name(&warning.cause), warning.hint.as_deref().map(without_name))
}

/// `None` if the problem is not shown yet, like a lost address during its grace period.
fn collect<'a>(
    key: Option<&'a ProblemKey>,
    saved: Option<&OpenProblem>,
    members: &[Member<'a>],
) -> Option<CurrentProblem<'a>> {
    let records: Vec<_> = members.iter().map(|member| member.record).collect();
    let findings = members.iter().filter_map(|one| Some((one.record, one.finding.as_ref()?)));
    let findings: Vec<_> = findings.collect();

    let severity = match findings.iter().map(|(_, finding)| finding.severity).min() {
        Some(severity) => severity,
        None if saved?.stage == ProblemStage::Brief => return None,
        None => usual_severity(key?),
    };

    let has_one_cause =
        matches!(key, Some(ProblemKey::Connection { .. } | ProblemKey::ProviderOutage { .. }));
    let causes = match saved {
        Some(saved) if has_one_cause || findings.is_empty() => {
            vec![saved_cause(saved, records.clone())]
        }
        Some(_) | None => distinct_causes(&findings),
    };

    let own_start = records.iter().map(|record| record.since).min();
    let own_start = own_start.filter(|_| severity != ProblemSeverity::Warning);
    let since = saved.map(|saved| saved.since).or(own_start);
    Some(CurrentProblem { key, severity, since, records, causes })
}

fn usual_severity(key: &ProblemKey) -> ProblemSeverity {
    match key {
        ProblemKey::WrongDns => ProblemSeverity::WrongInDns,
        ProblemKey::LostVersion { .. } => ProblemSeverity::LostAddress,
        _ => ProblemSeverity::FailedUpdate,
    }
}

/// The saved words. A record that has had the same cause has them, too, and also the hint's action.
fn saved_cause<'a>(saved: &OpenProblem, records: Vec<&'a RecordStatus>) -> SharedCause<'a> {
    let mut explanation = Explanation::from(&saved.text);
    let mut own = records.iter().flat_map(|record| &record.explanations);
    let has_action = |one: &Explanation| one.hint.as_ref().and_then(Hint::action).is_some();
    if let Some(same) = own.find(|one| one.cause == explanation.cause && has_action(one)) {
        explanation.hint.clone_from(&same.hint);
    }

    let short_hint = explanation.hint.as_ref().and_then(Hint::without_details);
    SharedCause { explanation, short_hint, records }
}

fn distinct_causes<'a>(findings: &[(&'a RecordStatus, &Finding)]) -> Vec<SharedCause<'a>> {
    let with_words = findings.iter().map(|&(record, finding)| {
        let Finding { explanation, short_hint, has_typical_hint, .. } = finding;
        let hint = short_hint.as_deref().or(explanation.hint.as_deref());
        ((&explanation.cause, hint.filter(|_| !has_typical_hint)), (record, finding))
    });

    let shared = |(_, same): (_, Vec<(&'a RecordStatus, &Finding)>)| SharedCause {
        explanation: same[0].1.explanation.clone(),
        short_hint: same[0].1.short_hint.clone(),
        records: same.iter().map(|(record, _)| *record).collect(),
    };
    group(with_words).into_iter().map(shared).collect()
}
