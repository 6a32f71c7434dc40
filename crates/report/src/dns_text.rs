//! What DNS shows about a record, in words. Every report uses these.

use super::clean::Cleaner;
use super::problem::Problem;
use super::words::values;
use dynflare_core::dns_finding::{DnsDifference, DnsFinding, DnsObstacle};
use dynflare_core::saved_state::RecordWarning;

/// Why visitors do not get the `expected` values of a record, and what the user can do.
pub fn explain_difference(
    difference: &DnsDifference,
    expected: &[String],
    cleaner: &Cleaner,
) -> RecordWarning {
    let found = answer_text(&difference.values, cleaner);
    let expected = values(expected, cleaner);
    if !difference.is_sent_again {
        let cause = format!("the name servers return {found}, but the provider has {expected}");
        let hint = "check that the domain has not expired and uses the name servers of this provider; if public DNS \
                    should not show this record, set `confirm = false`";
        return RecordWarning { cause, hint: Some(hint.to_owned()), differs: true };
    }

    let advice = if difference.values.is_empty() {
        "check that the name exists at the provider and accepts this type of record"
    } else {
        "check the name at the provider, and stop other clients that update it"
    };
    let cause = format!("the name servers return {found}, but the last update was {expected}");
    let hint = format!(
        "{advice}; Dynflare sends its update again at least once a day; to send it now, run `dynflare update --force`"
    );
    RecordWarning { cause, hint: Some(hint), differs: true }
}

/// The error about records that visitors do not get.
pub fn difference_error(records: &str, cause: &str, hint: Option<&str>) -> Problem {
    Problem::error(format!("visitors do not get {records}")).with_cause(cause).with_optional_hint(hint)
}

/// What a finding adds to "up to date", as a clause. `None` if DNS agrees or differs, or was not asked.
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
        DnsObstacle::Proxy => "the proxy hides the address",
        DnsObstacle::Alias => "the name is an alias",
        DnsObstacle::NotPublic => "it does not show this record",
        DnsObstacle::LocalAnswer => "your network answers instead of the name servers",
        DnsObstacle::NoServers => "the name servers were not found",
        DnsObstacle::Silence => "no answer from the name servers",
    };
    Some(format!("according to the provider; DNS cannot tell ({reason})"))
}

/// The values in an answer.
pub(crate) fn answer_text(found: &[String], cleaner: &Cleaner) -> String {
    if found.is_empty() { "no record".to_owned() } else { values(found, cleaner) }
}
