//! How the last detection of each address went: the answers of the services, and the durations.

use super::overview::missing_address;
use super::{PageContent, table, text, value};
use dynflare_core::quantity::pluralize;
use dynflare_report::history_event::StoredBallot;
use dynflare_report::status::{AddressStatus, AddressVerdict, DaemonStatus, DetectionSummary};
use maud::{Markup, html};
use std::collections::BTreeSet;

/// Whether the connection does not have this address family. Either a source has reported that, or no service
/// could be reached and no record fails because of it.
pub(super) fn is_missing(status: &DaemonStatus, address: &AddressStatus) -> bool {
    match address.verdict {
        AddressVerdict::NoAddress => true,
        AddressVerdict::Unknown => !status.expects(address),
        AddressVerdict::Agreed
        | AddressVerdict::Split
        | AddressVerdict::TooFew
        | AddressVerdict::Detour
        | AddressVerdict::Other(_) => false,
    }
}

/// The answers and durations for one address, the one with this index.
pub(super) fn render_detection(page: PageContent<'_>, address: &AddressStatus, index: usize) -> Markup {
    if is_missing(page.status, address) {
        return html! { p.quiet { (missing_address(address)) } };
    }
    let id = format!("detection-{index}");
    let title = format!("{id}-title");
    let columns = [("service", "Service"), ("answer", "Answer"), ("number", "Duration")];
    let mut ballots: Vec<&StoredBallot> = address.ballots.iter().collect();
    ballots.sort_by_key(|ballot| (!ballot.is_opinion(), ballot.took_ms));
    let rows = html! { @for ballot in ballots { (render_answer(ballot)) } };
    html! {
        details id=(id) open[address.verdict != AddressVerdict::Agreed] {
            summary id=(title) { "Services for " (address.label()) span.quiet { (summarize_answers(address)) } }
            (table(&title, &columns, &rows))
            @if address.panel > 0 {
                p.quiet { "An address is accepted if " (address.quorum) " of " (address.panel) " services agree." }
            }
            (render_durations(&address.recent))
        }
    }
}

/// The answers as a clause: `3 agree, 1 disagrees, 1 failed`.
fn summarize_answers(status: &AddressStatus) -> String {
    let agreed = status
        .address
        .filter(|_| status.verdict == AddressVerdict::Agreed)
        .map(|address| address.to_string());
    let count = |is_counted: &dyn Fn(&StoredBallot) -> bool| {
        let counted = status.ballots.iter().filter(|ballot| is_counted(ballot));
        counted.map(|ballot| ballot.operator.as_str()).collect::<BTreeSet<_>>().len()
    };
    let agreeing = count(&|ballot| agreed.as_ref() == Some(&ballot.said));
    let others = count(&|ballot| ballot.is_opinion() && agreed.as_ref() != Some(&ballot.said));
    let failed = count(&|ballot| !ballot.is_opinion());
    let verb =
        |count: usize, verb: &str| if count == 1 { format!("1 {verb}s") } else { format!("{count} {verb}") };
    let mut parts = match (&agreed, others) {
        (Some(_), 0) => vec![verb(agreeing, "agree")],
        (Some(_), _) => vec![verb(agreeing, "agree"), verb(others, "disagree")],
        (None, 0) => Vec::new(),
        (None, _) if status.verdict == AddressVerdict::Detour => {
            vec![format!("{} through a VPN or proxy", pluralize(others, "answer"))]
        }
        (None, _) => vec![format!("{} without agreement", pluralize(others, "answer"))],
    };
    if failed > 0 {
        parts.push(format!("{failed} failed"));
    }
    parts.join(", ")
}

fn render_answer(ballot: &StoredBallot) -> Markup {
    html! {
        tr role="row" {
            th.service role="rowheader" scope="row" {
                (text(&ballot.operator))
                @if !ballot.source.eq_ignore_ascii_case(&ballot.operator) { " " span.quiet { (text(&ballot.source)) } }
            }
            td.answer role="cell" {
                @if ballot.is_opinion() { (value(&ballot.said)) } @else { "Failed: " (text(&ballot.said)) }
            }
            td.number role="cell" { @match ballot.took_ms { Some(duration) => (format_millis(duration)), None => "–" } }
        }
    }
}

/// The durations of the last detections in figures.
fn render_durations(recent: &[DetectionSummary]) -> Markup {
    let mut durations: Vec<u64> =
        recent.iter().filter(|detection| detection.agreed).map(|detection| detection.took_ms).collect();
    durations.sort_unstable();
    let failed = recent.len() - durations.len();
    html! {
        @if let (Some(median), Some(slowest)) = (durations.get(durations.len() / 2), durations.last()) {
            p.quiet {
                "Duration of the last " (pluralize(recent.len(), "check")) ": median " (format_millis(*median)) ", slowest " (format_millis(*slowest))
                @if failed > 0 { ", " (failed) " without agreement" }
                "."
            }
        }
    }
}

/// Formats a duration in milliseconds: `84 ms`, `1.2 s`, `37 s`.
pub(super) fn format_millis(milliseconds: u64) -> String {
    match milliseconds {
        0..=999 => format!("{milliseconds} ms"),
        1000..=9999 => format!("{}.{} s", milliseconds / 1000, milliseconds % 1000 / 100),
        _ => format!("{} s", milliseconds / 1000),
    }
}
