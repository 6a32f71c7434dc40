//! How the last detection of each address went: the answers of the services, and the durations.

use crate::page::overview::missing_address;
use crate::page::vote::Vote;
use crate::page::{PageContent, table, text, value};
use dynflare_net::text::quantity::pluralize;
use dynflare_report::history_event::StoredBallot;
use dynflare_report::status::{AddressStatus, AddressVerdict, DaemonStatus, DetectionSummary};
use itertools::Itertools;
use maud::{Html, html};

/// Whether the connection does not have this address family. Either a source has reported that, or
/// no service could be reached and no record fails because of it.
pub(super) fn is_missing(status: &DaemonStatus, address: &AddressStatus) -> bool {
    address.verdict == AddressVerdict::NoAddress
        || (address.verdict == AddressVerdict::Unknown && !status.expects(address))
}

/// The answers and durations for one address, the one with this index.
pub(super) fn render_detection(
    page: PageContent<'_>,
    address: &AddressStatus,
    index: usize,
) -> Html {
    if is_missing(page.status, address) {
        return html! { p.quiet { (missing_address(address)) } };
    }
    let id = format!("detection-{index}");
    let title = format!("{id}-title");
    let columns = [("service", "Source"), ("answer", "Answer"), ("number", "Duration")];
    let ballots =
        address.ballots.iter().sorted_by_key(|ballot| (!ballot.is_opinion(), ballot.took_ms));
    let answers = address.ballots.iter().filter(|ballot| ballot.is_opinion()).count();
    let rows = html! { @for ballot in ballots { (render_answer(ballot)) } };
    html! {
        details id=(id) open[address.verdict != AddressVerdict::Agreed] {
            summary id=(title) {
                "Last lookup of " (address.label()) span.quiet { (Vote::of(address).summary()) }
            }
            (table(&title, &columns, &[rows]))
            @if address.panel > 0 && answers > address.panel as usize {
                p.quiet { "Dynflare has asked more sources than usual to check this IP address." }
            } @else if address.panel > 0 {
                p.quiet {
                    "Dynflare accepts an IP address if at least " (address.quorum) " of "
                    (address.panel) " sources report it."
                }
            }
            (render_durations(&address.recent))
        }
    }
}

fn render_answer(ballot: &StoredBallot) -> Html {
    html! {
        tr role="row" {
            th.service role="rowheader" scope="row" {
                (text(&ballot.operator))
                @if !ballot.source.eq_ignore_ascii_case(&ballot.operator) {
                    " " span.quiet { (text(&ballot.source)) }
                }
            }
            td.answer role="cell" {
                @if ballot.is_opinion() { (value(&ballot.said)) } @else {
                    "Failed: " (text(&ballot.said))
                }
            }
            td.number role="cell" {
                @match ballot.took_ms { Some(duration) => (format_millis(duration)), None => "–" }
            }
        }
    }
}

/// The durations of the last detections in figures.
fn render_durations(recent: &[DetectionSummary]) -> Html {
    let agreed = recent.iter().filter(|detection| detection.agreed);
    let durations = agreed.map(|detection| detection.took_ms).sorted().collect_vec();
    let failed = recent.len() - durations.len();
    html! {
        @if let (Some(median), Some(slowest)) = (
            durations.get(durations.len() / 2), durations.last()
        ) {
            p.quiet {
                "Duration of " (pluralize(recent.len(), "recent lookup")) ": median "
                    (format_millis(*median)) ", slowest " (format_millis(*slowest))
                @if failed > 0 { ", " (failed) " without a result" }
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
