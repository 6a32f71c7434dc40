//! Explains why a record is not up to date, and what the user can do.

use crate::detection::{DetectionReport, SourceOutcome, TemporaryAddress};
use crate::event::{RecordEvent, RecordOutcome};
use crate::fault_text::explain_fault;
use crate::network_state::{
    NetworkState, explain_dead_line, host_network_hint, no_connection, privacy_hint,
};
use crate::words::{
    format_wait, join_and, join_some, note, pluralize, refusal_cause, refusal_hint, values,
};
use dynflare_core::address::Family;
use dynflare_core::decision::safety::SafetyRefusal;
use dynflare_core::desired::record_policy::GraceState;
use dynflare_core::plan::PlanNote;
use dynflare_core::quorum::uplink::detour::{Detour, DetourDecision};
use dynflare_core::quorum::{AddressRefusal, QuorumOutcome, Verdict, VoteTally};
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::container;
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::record::Ipv6Remedy;
use dynflare_messages::step::{HintStep, setting_name, uses_variables};
use dynflare_net::is_unanswered_lookup;
use itertools::Itertools;

/// Replaces the advice to publish only IPv4.
const IPV6_IS_NEEDED: &str = "ask your Internet provider to repair IPv6, because visitors probably \
                              cannot connect over IPv4 (CGNAT)";

const DELETE_RECORD: &str = "delete the record at the provider";

/// Explains why a record is not up to date, for the status report and notifications. `None` if it
/// is.
pub fn explain(event: &RecordEvent, cleaner: &Cleaner) -> Option<Explanation> {
    let mut explanation = explain_outcome(event, cleaner)?;
    if event.outcome.is_unconfirmed() {
        for cause in explanation.short_cause.iter_mut().chain([&mut explanation.cause]) {
            cause.insert_str(0, "could not confirm the update: ");
        }
    }
    Some(explanation)
}

/// The same explanation for a message that already says what could not be done.
pub fn explain_outcome(event: &RecordEvent, cleaner: &Cleaner) -> Option<Explanation> {
    let explanation = match &event.outcome {
        RecordOutcome::Unchanged(_)
        | RecordOutcome::Changed(..)
        | RecordOutcome::Absent(_)
        | RecordOutcome::LeftAlone(_)
        | RecordOutcome::LeftOver(_, _, GraceState::NotYet)
        | RecordOutcome::Grace(..) => return None,
        RecordOutcome::LeftOver(family, values, _) => {
            left_over_reason(event, *family, values, cleaner)
        }
        RecordOutcome::Pending(..) => Explanation::of_texts("a change is pending", None),
        RecordOutcome::NotAgreed(family) => {
            with_ipv6_remedy(not_agreed_reason(event, *family, cleaner), event)
        }
        RecordOutcome::Refused(refusal) => {
            Explanation::new(refusal_cause(refusal, cleaner), refusal_hint(refusal, event))
        }
        RecordOutcome::Guarded(refusal) => guard_cause(refusal, event),
        RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => {
            explain_fault(event, fault, cleaner)
        }
    };
    Some(explanation.cleaned(cleaner))
}

/// Explains why a safety check prevents an update, with a suggestion.
pub fn guard_cause(refusal: &SafetyRefusal, event: &RecordEvent) -> Explanation {
    // The server writes records that no configuration lists, and it has no such command.
    let to_force = |verb: &str| match event.entry.text {
        Some(_) => format!("; to {verb} it now, run `dynflare update --force`"),
        None => String::new(),
    };

    let (cause, hint) = match refusal {
        SafetyRefusal::Address { address, why: AddressRefusal::Denied(block) } => (
            format!("{address} is in {block}, which `deny` excludes"),
            format!("change {} if you want to publish this address", setting_name("deny")),
        ),
        SafetyRefusal::Address { address, why: AddressRefusal::Special(special) } => (
            format!("{address} cannot be the public IP address of this machine: {special}"),
            format!(
                "add its network to {} if you want to publish it anyway",
                setting_name("allow")
            ),
        ),
        SafetyRefusal::Deletions { count, limit } => (
            format!("{} would be deleted, but the limit is {limit}", pluralize(*count, "record")),
            format!(
                "check the changes with `dynflare plan`, then raise {}",
                setting_name("max_deletions")
            ),
        ),
        SafetyRefusal::Flapping { value, wait } => (
            format!("the IP address has changed back to {value}, which was replaced only recently"),
            format!(
                "if the address stays the same, it is published in {} (`flap_window`){}",
                format_wait(*wait),
                to_force("publish")
            ),
        ),
        SafetyRefusal::Rate { limit, wait } => (
            format!(
                "the record was already changed {} in the last hour",
                pluralize(*limit, "time")
            ),
            format!(
                "wait {}, or raise {}{}",
                format_wait(*wait),
                setting_name("max_changes_per_hour"),
                to_force("update")
            ),
        ),
    };
    Explanation::new(cause, hint)
}

/// Explains which values were kept although the record was to be deleted, with one sentence for
/// each.
pub fn undeleted_values(record: &RecordEvent, cleaner: &Cleaner) -> Vec<String> {
    let RecordOutcome::Unchanged(values) = &record.outcome else { return Vec::new() };
    let kept = record
        .notes
        .iter()
        .filter(|note| matches!(note, PlanNote::NotCreated(_)) && values.is_empty());
    let subject = record.identity();
    kept.filter_map(|kept| note(kept, cleaner)).map(|text| format!("{subject}: {text}")).collect()
}

/// Explains why a record has no address of a family.
pub fn absence_reason(record: &RecordEvent, family: Family) -> String {
    let mut of_family =
        record.detections.iter().filter(|detection| detection.family() == family).peekable();
    if record.entry.named_source.is_some() {
        no_address(record.entry.named_source.as_deref(), family)
    } else if of_family.peek().is_none() {
        format!("no source in `pool` supports {family}")
    } else if let Some(dead_line) = find_dead_line(record, family) {
        dead_line.cause
    } else if let Some(report) = of_family.find(|report| report.detection.has_no_route()) {
        no_connection(report)
    } else if record.outcome.is_absent() && record.detections.iter().any(|one| !one.is_absent()) {
        // The failed vote is no error, because the hostname keeps only the other IP version.
        format!("the hostname has no {} record, and does not get one", record.key.rtype)
    } else {
        no_address(None, family)
    }
}

/// Explains that a record has no address of a family because the Internet connection is down.
pub fn find_dead_line(record: &RecordEvent, family: Family) -> Option<Explanation> {
    let mut of_family = record.detections.iter().filter(|detection| detection.family() == family);
    of_family.find_map(|detection| explain_dead_line(detection))
}

/// Says that there is no address of a family, in the source that a record names or else on this
/// machine.
pub fn no_address(named_source: Option<&str>, family: Family) -> String {
    let subject = named_source
        .map_or_else(|| container::machine().to_owned(), |source| format!("the source `{source}`"));
    format!("{subject} has no {family} address")
}

/// Explains which outdated values remain after an address family has disappeared, with a
/// suggestion.
pub fn left_over_reason(
    record: &RecordEvent,
    family: Family,
    left_over: &[String],
    cleaner: &Cleaner,
) -> Explanation {
    let left_over = values(left_over, cleaner);
    if let Some(Explanation { cause, hint, .. }) = find_dead_line(record, family) {
        let deletion = format!("if {family} does not come back, {DELETE_RECORD}");
        let hint = hint.map(|hint| hint.and(deletion));
        let cause = format!("{left_over} could not be confirmed: {cause}");
        return Explanation { cause, short_cause: None, hint };
    }

    let verb = if record.is_address() { "points to" } else { "contains" };
    let reason = absence_reason(record, family);
    let cause = format!("the record still {verb} {left_over}, but {reason}");
    Explanation::new(cause, outdated_hint(record, family))
}

/// What to do about a record that keeps an address of a family that is gone.
pub(crate) fn outdated_hint(record: &RecordEvent, family: Family) -> Hint {
    // The record's own source, such as a fixed IPv4 address, need not depend on the network.
    if record.entry.named_source.is_some() {
        return hint_to_drop_family("if that is intended", record, family);
    }

    let advice = hint_to_drop_family(&format!("if {family} does not come back"), record, family);
    match host_network_hint(family) {
        Some(hint) => Hint::from(hint).with_detail(advice),
        None => advice,
    }
}

/// How to stop publishing a family. That depends on where the record is configured.
fn hint_to_drop_family(condition: &str, record: &RecordEvent, family: Family) -> Hint {
    if family == Family::V6 && record.entry.is_behind_cgnat {
        return format!("{condition}, {IPV6_IS_NEEDED}").into();
    }
    let other = family.other();
    let list = record.list();

    if let Some(Ipv6Remedy::ChangeVariable(step)) = &record.entry.ipv6_remedy {
        let step = step.words(&list);
        format!("{condition}, {step} to publish only {other}, and {DELETE_RECORD}").into()
    } else if record.entry.list == Some(RecordListKind::File) && record.is_address() {
        let step = HintStep::set(record.step_hostname(), "type", RecordType::from(other));
        step.hint_in(format!("{condition}, {} to publish only {other}", step.words(&list)))
            .with_advice(format!("{condition}, publish only {other}"))
    } else {
        format!("{condition}, {DELETE_RECORD}").into()
    }
}

/// Explains why a record has no agreed address, with a suggestion.
fn not_agreed_reason(record: &RecordEvent, family: Family, cleaner: &Cleaner) -> Explanation {
    // The record's own address is known, but that of the other family is also needed.
    if record.desired.is_some() {
        let types = RecordType::from(family.other()).as_str();
        let step = HintStep::WriteTypes(record.account.clone(), types);
        let hint = step
            .hint_for(&format!("if the hostname should have no {family} address"), &record.list());
        let cause = format!(
            "an update at this provider replaces both IP addresses of the hostname, and the \
             {family} address is unknown"
        );
        return Explanation::new(cause, hint);
    }
    let of_family = || record.detections.iter().filter(|detection| detection.family() == family);
    if let Some(held) = of_family().find(|detection| detection.is_held()) {
        return Explanation {
            cause: disagreement(held, cleaner),
            short_cause: None,
            hint: detection_hint(held),
        };
    }
    if let Some(reason) = of_family().find_map(|detection| several_networks(detection)) {
        return reason;
    }
    let of_networks: Option<Vec<_>> =
        of_family().map(|detection| network_reason(detection)).collect();
    if let Some(reasons @ [first, ..]) = of_networks.as_deref() {
        let cause = reasons.iter().map(|reason| &reason.cause).unique().join("; ");
        return Explanation { cause, ..first.clone() };
    }
    let causes = of_family().map(|detection| disagreement(detection, cleaner)).collect_vec();
    let cause = if causes.is_empty() {
        "an internal error interrupted the IP address lookup".to_owned()
    } else {
        causes.join("; ")
    };
    let hint = of_family().find_map(|detection| detection_hint(detection));
    let command = "run `dynflare detect -v` to see the answer of each IP lookup service";
    let hint = hint.unwrap_or_else(|| Hint::command(command, HintAction::ShowAnswers));

    let short_cause = of_family().next().map(|detection| short_disagreement(detection));
    Explanation { cause, short_cause, hint: Some(hint) }
}

/// Adds how the user can do without IPv6, if this record is about that.
fn with_ipv6_remedy(mut explanation: Explanation, record: &RecordEvent) -> Explanation {
    if record.entry.is_behind_cgnat {
        return explanation;
    }

    // Joining the entries does not help if IPv6 exists but does not work.
    let is_absent = record.detections.iter().all(|detection| detection.is_absent());
    let list = record.list();

    let step = match &record.entry.ipv6_remedy {
        _ if record.entry.is_only_family && record.key.rtype == Family::V6.into() => {
            HintStep::WriteTypes(record.account.clone(), "A+AAAA")
                .hint_for("the hostname only has an AAAA record; to publish IPv4 too", &list)
        }
        Some(Ipv6Remedy::JoinEntries(step)) if is_absent => {
            step.hint_for("to make IPv6 optional", &list)
        }
        Some(Ipv6Remedy::ChangeVariable(step)) => {
            format!("to publish only IPv4, {}", step.words(&list)).into()
        }
        _ => return explanation,
    };
    explanation.hint = Some(explanation.hint.unwrap_or_default().and(step));
    explanation
}

/// What is wrong with the network, if that is why too few services have answered.
fn network_reason(detection: &DetectionReport) -> Option<Explanation> {
    let has_too_few =
        matches!(detection.verdict().outcome, QuorumOutcome::TooFew | QuorumOutcome::Unknown);
    if !has_too_few {
        return None;
    }
    NetworkState::of(detection).explain(detection)
}

/// What is wrong with the network, if no service has answered at all.
fn outage_cause(detection: &DetectionReport) -> Option<String> {
    if !detection.is_silent() || detection.is_held() {
        return None;
    }
    Some(network_reason(detection)?.cause)
}

/// Why a detection has no result, without the answers.
pub fn short_disagreement(detection: &DetectionReport) -> String {
    let family = detection.family();
    match (&detection.named_source, detection.failures().first(), detection.verdict().outcome) {
        (Some(source), Some((_, fault)), _) => {
            format!("the source `{source}` failed: {}", fault.what)
        }
        (source, _, QuorumOutcome::Agreed(_)) => no_address(source.as_deref(), family),
        (_, _, QuorumOutcome::Split) => {
            format!("the IP lookup services disagree about the {family} address")
        }
        _ if detection.is_silent() => format!("no IP lookup service reported an {family} address"),
        _ => format!("too few independent IP lookup services reported the {family} address"),
    }
}

/// Why the result is not published although the sources may agree. `None` unless it [is
/// held](DetectionReport::is_held).
pub fn hold_reason(report: &DetectionReport) -> Option<Explanation> {
    let detour = &report.detour.as_ref().filter(|_| report.is_held())?.detour;
    let (family, remedy) = (report.family(), detour_remedy(detour));
    if let (Detour::Vpn(interface), false) = (detour, report.has_result()) {
        return Some(Explanation::new(
            format!(
                "{family} is missing, probably because the VPN on the interface `{interface}` \
                 blocks it"
            ),
            format!("turn off the VPN; to continue without {family} instead, {}", allow_vpn()),
        ));
    }
    let subject = report
        .address()
        .map_or_else(|| format!("the {family} network"), |address| address.to_string());
    let hint = format!("{remedy}, or {} if visitors should connect to that address", allow_vpn());
    Some(explain_detour(&subject, detour, hint))
}

/// Why the user may not want the result that is published. The text stays the same as long as the
/// reason does, and is not cleaned.
pub fn address_warning(report: &DetectionReport) -> Option<Explanation> {
    let origin = report.uplink.as_deref().or(report.named_source.as_deref());
    let origin = origin.map_or_default(|origin| format!(" of {origin}"));
    let subject = format!("the {} address{origin}", report.family());
    if let Some(finding) =
        report.detour.as_ref().filter(|finding| finding.decision == DetourDecision::Warn)
    {
        let remedy = detour_remedy(&finding.detour);
        let hint = format!("if you want to publish it, {}; otherwise, {remedy}", allow_vpn());
        return Some(explain_detour(&subject, &finding.detour, hint));
    }
    if let Some(reason) = several_networks(report) {
        return Some(reason);
    }
    if report.has_two_lines {
        let cause = format!(
            "the IP lookup services disagree about {subject}, so your router may have two Internet \
             connections; the published address stays as long as it works"
        );
        let command =
            "if it has only one, `dynflare detect -v` shows which IP lookup services are wrong";
        let hint = Hint::from("make the router use only one connection for this machine")
            .and_command(command, HintAction::ShowAnswers);
        return Some(Explanation::new(cause, hint));
    }

    let cause = format!(
        "{subject} is temporary, because the interface has no permanent one in the same prefix"
    );
    let hint = format!(
        "let the system create a permanent address, too (RFC 7217); to keep publishing temporary \
         ones, {}",
        HintStep::turn_on("temporary_ipv6").current_words()
    );
    (report.temporary == Some(TemporaryAddress::WithoutPermanent) && !report.is_held())
        .then(|| Explanation::new(cause, hint))
}

/// Why a record with `host_id` cannot follow a new prefix.
fn several_networks(report: &DetectionReport) -> Option<Explanation> {
    let interface = report.other_network.as_ref()?;
    Some(Explanation::new(
        format!(
            "`host_id` cannot follow a new prefix, because `{interface}` and the Internet \
             connection have different prefixes"
        ),
        format!(
            "to use the interface of the devices' network, {}",
            HintStep::ChooseInterface.current_words()
        ),
    ))
}

fn explain_detour(subject: &str, detour: &Detour, hint: String) -> Explanation {
    match detour {
        Detour::Vpn(interface) => {
            let cause =
                format!("{subject} probably belongs to your VPN on the interface `{interface}`");
            let mut hint = Hint::from(hint);
            // Only a file can define uplinks.
            if !uses_variables() {
                hint =
                    hint.with_detail("to keep the VPN, define an uplink for the normal interface");
            }
            Explanation::new(cause, hint)
        }
        Detour::TransparentProxy(block) => Explanation::new(
            format!(
                "{subject} probably belongs to a transparent proxy, because IP lookup services are \
                 reached at addresses in {block}"
            ),
            hint,
        ),
    }
}

fn allow_vpn() -> String {
    HintStep::turn_on("allow_vpn").current_words()
}

fn detour_remedy(detour: &Detour) -> &'static str {
    match detour {
        Detour::Vpn(_) => "turn off the VPN",
        Detour::TransparentProxy(_) => {
            "exclude this machine from the proxy and from its DNS server"
        }
    }
}

/// Suggests what to do if a detection has no result because of a detour or of failed services.
pub fn detection_hint(detection: &DetectionReport) -> Option<Hint> {
    if let Some(reason) = hold_reason(detection).or_else(|| network_reason(detection)) {
        return reason.hint;
    }
    if detection.is_silent()
        && let Some(hint) = privacy_hint(detection)
    {
        return Some(hint.into());
    }
    // The hint of the first failed service only counts if no service has answered.
    let hint = detection.failures().first().and_then(|(_, fault)| fault.hint.clone());
    match hint {
        Some(hint) if detection.is_silent() => Some(hint.into()),
        _ => blocked_services_hint(detection),
    }
}

/// Suggests what to do if too few services answered, and none contradicted: the network may block
/// the others.
fn blocked_services_hint(detection: &DetectionReport) -> Option<Hint> {
    let (verdict, mut failures) = (detection.verdict(), detection.failures());
    // The network cannot have blocked a source on this machine, or one that has answered with an
    // address.
    failures.retain(|(source, _)| {
        source.is_remote()
            && !detection.answer_details(source).is_some_and(|details| details.is_refused)
    });
    let has_too_few = matches!(verdict.outcome, QuorumOutcome::TooFew | QuorumOutcome::Unknown);
    if !has_too_few || failures.is_empty() || detection.named_source.is_some() {
        return None;
    }
    if failures.iter().all(|(_, fault)| is_unanswered_lookup(fault)) {
        return failures[0].1.hint.clone().map(Hint::from);
    }

    let names = join_some(&failures.iter().map(|(source, _)| source.id.as_str()).collect_vec());
    if detection.is_silent() {
        let detail = format!("if your network blocks {names}, {}", more_services());
        return Some(Hint::from("check the Internet connection").with_detail(detail));
    }
    let voters = detection.opinions().first().map_or(0, |(_, operators)| operators.len());
    let setting = if (2..verdict.quorum).contains(&voters) {
        HintStep::Setting("quorum", voters.to_string()).current_words()
    } else {
        more_services()
    };
    Some(format!("allow {names} in your firewall or DNS filter, or {setting}").into())
}

fn more_services() -> String {
    format!("add other IP lookup services to {}", setting_name("pool"))
}

/// Explains why a detection has no result, with its uplink.
fn disagreement(detection: &DetectionReport, cleaner: &Cleaner) -> String {
    // This cause names the uplink itself.
    if let Some(cause) = outage_cause(detection) {
        return cause;
    }

    let prefix = detection.uplink.as_ref().map_or_default(|uplink| format!("{uplink}: "));
    prefix + &why_not_agreed(detection, cleaner)
}

/// Explains why a detection has no result.
pub fn why_not_agreed(detection: &DetectionReport, cleaner: &Cleaner) -> String {
    if let Some(reason) = hold_reason(detection) {
        return reason.cause;
    }
    if let Some(cause) = outage_cause(detection) {
        return cause;
    }
    let failures = detection.failures();
    if let (Some(source), Some((_, fault))) = (&detection.named_source, failures.first()) {
        return format!("the source `{source}` failed: {}", fault_cause(fault, cleaner));
    }
    let verdict = detection.verdict();
    let family = detection.family();
    let voters = detection.opinions();
    let witnesses = detection.non_voting_answers();
    let failed_services = count_failed_services(detection);
    let (problem, opinions) = match verdict.outcome {
        QuorumOutcome::Agreed(_) => return no_address(detection.named_source.as_deref(), family),
        QuorumOutcome::Split => {
            (format!("the IP lookup services disagree about the {family} address"), voters)
        }
        QuorumOutcome::TooFew if verdict.ballots.len() >= verdict.quorum => (
            format!(
                "the sources that reported the {family} address are not independent of each other"
            ),
            voters,
        ),
        QuorumOutcome::TooFew => {
            (format!("too few IP lookup services reported the {family} address"), voters)
        }
        QuorumOutcome::Unknown if !witnesses.is_empty() => (
            format!("the {family} address was only reported by sources whose answers do not count"),
            witnesses,
        ),
        QuorumOutcome::Unknown => {
            let failed = failures.first().map(|(source, fault)| {
                let count = pluralize(failed_services, "service");
                format!("; {count} failed ({}: {})", source.id, fault_cause(fault, cleaner))
            });
            return format!(
                "no IP lookup service reported an {family} address{}",
                failed.unwrap_or_default()
            );
        }
    };
    let answers = opinions
        .iter()
        .map(|(opinion, names)| format!("{opinion} from {}", join_and(names)))
        .join(", ");
    let failed =
        if failed_services == 0 { String::new() } else { format!(", {failed_services} failed") };
    format!("{problem}: {answers} ({}{failed})", unmet_requirement(verdict))
}

/// How many services have failed with every source that was asked.
fn count_failed_services(detection: &DetectionReport) -> usize {
    let finished = detection.count_services(|outcome| !outcome.is_not_needed());
    finished - detection.count_services(|outcome| matches!(outcome, SourceOutcome::Answered(_)))
}

/// What the most frequent answer lacks in a vote without a result.
fn unmet_requirement(verdict: &Verdict) -> String {
    let quorum = verdict.quorum;
    let tally = VoteTally::of(&verdict.ballots);
    let votes = tally.most_votes();

    if verdict.outcome != QuorumOutcome::Split || votes < quorum {
        format!("{quorum} must agree")
    } else if 2 * votes <= tally.voters() {
        "no address has a majority".to_owned()
    } else {
        format!(
            "{quorum} independent services must agree, but some of the {votes} in the majority are \
             related, for example through the same network or country"
        )
    }
}
