//! What DNS shows about a record, in words. Every report uses these.

use crate::words::{format_wait, values};
use dynflare_core::saved_state::dns_finding::{DnsDifference, DnsFinding, DnsObstacle};
use dynflare_core::saved_state::dns_state::{DnsState, DnsWarningKind};
use dynflare_engine::event::RepeatObstacle;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::{HintStep, current_list};

const CHECK_DOMAIN: &str =
    "check that the domain has not expired and uses the name servers of this provider";

/// A record for which DNS shows something else.
#[derive(Clone, Copy, Debug)]
pub struct DifferingRecord<'a> {
    /// Its name.
    pub name: &'a str,
    /// The values that it should have.
    pub values: &'a [String],
    /// Why this run has not sent them again.
    pub repeat_obstacle: Option<RepeatObstacle>,
    /// Whether the router is behind CGNAT, so that IPv4 alone would not work.
    pub is_behind_cgnat: bool,
}

/// The error or the warning about a record, and what the user can do. Records with the same cause
/// share a message, which has the hint of the first one.
pub fn explain_difference(
    state: &DnsState,
    record: DifferingRecord,
    cleaner: &Cleaner,
) -> Option<Explanation> {
    let found = answer_text(state.finding()?.other_values()?, cleaner);
    let expected = values(record.values, cleaner);

    let mut explanation = match state.error() {
        Some(error) => explain_error(error, record, &found, &expected),
        None => explain_warning(state.warning()?, record, &found, &expected),
    };

    // An earlier run may have sent another address, and no advice helps until an update can be
    // repeated.
    if record.repeat_obstacle == Some(RepeatObstacle::UnsavedState) {
        explanation = Explanation::new(
            format!("the name servers return {found} instead of {expected}"),
            "make `state_dir` writable, because this update is not repeated without a state file",
        );
    }
    Some(explanation)
}

fn explain_error(
    error: &DnsDifference,
    record: DifferingRecord,
    found: &str,
    expected: &str,
) -> Explanation {
    let way_out = format!(
        "if public DNS should not show this record, {}",
        stop_comparing(record.name).current_words()
    );
    if !error.is_sent_again {
        let cause = format!("the name servers return {found}, but the provider has {expected}");
        return Explanation::new(cause, Hint::from(CHECK_DOMAIN).with_detail(way_out));
    }

    // Another client can overwrite each repeat before it is seen, but it deletes no record.
    let (culprit, action) = if error.values.is_empty() {
        (
            "the domain or hostname has expired, or was deleted at the provider",
            Hint::from("renew the domain, or restore the hostname at your DNS provider"),
        )
    } else {
        (
            "the domain or hostname may have expired",
            Hint::from("renew it if it has expired").with_detail(
                "if it has not expired, stop other devices that update the hostname, such as your \
                 router, or wait for slow name servers",
            ),
        )
    };
    let cause = format!("{culprit}: DNS returns {found} instead of {expected}");
    let hint = action.and(force_advice(record)).with_detail(way_out);
    Explanation::new(cause, hint)
}

fn explain_warning(
    kind: DnsWarningKind,
    record: DifferingRecord,
    found: &str,
    expected: &str,
) -> Explanation {
    let name = record.name;
    let list = current_list();
    let step = stop_comparing(name);
    let stop_comparing = step.words(&list);
    let force = force_advice(record);

    // The page only gets a button where the option is the likely solution.
    match kind {
        DnsWarningKind::NeverSeen => Explanation::new(
            format!(
                "the public name servers return {found} instead of {expected}, and Dynflare has \
                 not seen your IP address there yet"
            ),
            Hint::from(format!(
                "check that the hostname exists at the provider, and that the domain uses its name \
                 servers; {force}"
            ))
            .and(step.hint_for("if public DNS should not show this hostname", &list)),
        ),
        DnsWarningKind::OnlyIpv4Seen => {
            let cause = format!(
                "the public name servers have your IPv4 address, but no AAAA record with {expected}"
            );
            let mut hint = Hint::from(format!(
                "add an AAAA record at the provider, because some providers ignore IPv6 without \
                 one; {force}"
            ));
            if !record.is_behind_cgnat {
                hint = hint
                    .and(HintStep::set(name, "type", "A").hint_for("to publish only IPv4", &list));
            }
            Explanation::new(cause, hint)
        }
        DnsWarningKind::UnknownProxyAddress => Explanation::new(
            format!("the name servers return {found}, which is not a known address of the proxy"),
            format!("{CHECK_DOMAIN}; if the proxy uses addresses of your own, {stop_comparing}"),
        ),
        DnsWarningKind::UnknownAge => Explanation::new(
            format!(
                "a name server returns {found} instead of {expected}, and the state file does not \
                 show when the record was changed"
            ),
            format!(
                "wait if the change is recent; otherwise, {CHECK_DOMAIN}; if public DNS should not \
                 show this record, {stop_comparing}"
            ),
        ),
        DnsWarningKind::SomeAnswers => Explanation::new(
            format!("some name servers return {found} instead of {expected}"),
            format!(
                "ask the provider to check its name servers; to end this warning, {stop_comparing}"
            ),
        ),
    }
}

/// How to send the update again once the cause is fixed.
fn force_advice(record: DifferingRecord) -> String {
    match record.repeat_obstacle {
        Some(RepeatObstacle::RecentlyForced(wait)) => {
            format!("`dynflare update --force` can send the update again in {}", format_wait(wait))
        }
        Some(RepeatObstacle::UnsavedState) | None => {
            "then run `dynflare update --force`".to_owned()
        }
    }
}

fn stop_comparing(name: &str) -> HintStep {
    HintStep::set(name, "confirm", false)
}

/// Why an update was not repeated, as a clause.
pub fn repeat_obstacle_text(obstacle: RepeatObstacle) -> String {
    match obstacle {
        RepeatObstacle::RecentlyForced(wait) => format!(
            "not sent again, because `--force` repeats an update at most hourly; try again in {}",
            format_wait(wait)
        ),
        RepeatObstacle::UnsavedState => {
            "not sent again, because the state file cannot be saved; make `state_dir` writable"
                .to_owned()
        }
    }
}

/// The error about records for which visitors get other values.
pub fn difference_error(records: &str, cause: &str, hint: Option<&str>) -> Problem {
    Problem::error(format!("DNS is wrong for {records}")).with_cause(cause).with_optional_hint(hint)
}

/// What a finding adds to "up to date", as a clause. `None` if DNS agrees or differs, or was not
/// asked.
pub fn remark(finding: &DnsFinding, cleaner: &Cleaner) -> Option<String> {
    let reason = match finding {
        DnsFinding::Agrees | DnsFinding::Differs(_) => return None,
        DnsFinding::Publishing { values } => {
            return Some(format!("a name server returns {}", answer_text(values, cleaner)));
        }
        DnsFinding::Unknown { reason } => reason,
    };

    let reason = match reason {
        DnsObstacle::NotAsked => return None,
        DnsObstacle::Proxy => "the proxy hides the IP address",
        DnsObstacle::Alias => "the hostname is an alias",
        DnsObstacle::NotPublic => "the record is not in public DNS",
        DnsObstacle::LocalAnswer => "your network answers instead of the name servers",
        DnsObstacle::NoServers => "the name servers were not found",
        DnsObstacle::Silence => "no answer from the name servers",
    };
    Some(format!("according to the provider; cannot be verified in DNS ({reason})"))
}

/// The values in an answer.
pub(crate) fn answer_text(found: &[String], cleaner: &Cleaner) -> String {
    if found.is_empty() { "no record".to_owned() } else { values(found, cleaner) }
}
