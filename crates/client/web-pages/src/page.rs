//! The pages that show the status and the history, and the frame that the pages for changes share
//! with them.
//!
//! The markup language escapes external text, and invisible characters are removed. All pages work
//! without the script. With it, a page is loaded again when the daemon reports an event. The server
//! handles access and requests.

mod buttons;
mod detection;
mod diagnosis;
mod explanation;
mod first_screen;
mod follow_line;
mod frame;
mod history;
mod icon;
mod impact;
mod other_addresses;
mod outdated_hostnames;
mod overview;
mod problems;
mod recent_events;
mod records;
mod route;
#[cfg(test)]
mod tests;
mod timeline;
mod vote;

pub use buttons::PageButton;
pub use explanation::paragraph;
pub use frame::{GUIDED_FIELD, POLICY, PageBody, PageFrame, PageViewer, TOKEN_FIELD, hidden};
pub use icon::StatusIcon;
pub use recent_events::RecentEvents;
pub use records::name_address;
pub use route::PageRoute;

use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::adapt_commands;
use dynflare_net::text::idn::to_unicode;
use dynflare_report::history_entries::{EntryScope, HistoryEntry, history_entries};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::DaemonStatus;
pub use dynflare_report::time_format::TimeFormatter;
use dynflare_report::time_format::format_ago;
use dynflare_report::words::capitalize;
use itertools::Itertools as _;
use maud::{Html, html};
use overview::OverallStatus;
use std::borrow::Cow;
use std::net::IpAddr;

/// What the pages show.
#[derive(Clone, Copy, Debug)]
pub struct PageContent<'a> {
    /// The current status.
    pub status: &'a DaemonStatus,
    /// The events, oldest first.
    pub events: &'a [HistoryEvent],
    /// The time.
    pub now: Timestamp,
    /// The clock for the displayed times.
    pub clock: &'a TimeFormatter,
    /// The surroundings.
    pub frame: &'a PageFrame,
}

impl<'a> PageContent<'a> {
    /// What has happened, oldest first.
    fn entries(self, scope: EntryScope) -> Vec<HistoryEntry<'a>> {
        history_entries(self.events, self.status, scope, self.now)
    }
}

/// The first page: the state, the problems, the timeline and the names.
pub fn status_page(page: PageContent<'_>) -> PageBody {
    let problems = problems::find_problems(page);
    let has_no_file = page.status.config.path.is_none() && page.frame.is_for_owner();
    if page.status.records.is_empty() && (problems.is_empty() || has_no_file) {
        let main = html! {
            (problems::render_problems(page, &problems))
            (first_screen::render_first_screen(page))
            (other_addresses::render_other_addresses(page))
        };
        return PageBody {
            has_problem: !problems.is_empty(),
            ..live_page(page, "No hostnames yet", &main)
        };
    }
    let state = OverallStatus::new(page.status, problems.len());

    let main = html! {
        h1.unseen { "Status" }
        (overview::render_overview(page, state, &problems))
        (problems::render_problems(page, &problems))
        @if state != OverallStatus::Starting {
            (timeline::render_timeline(page))
            (records::render_names(page))
            (outdated_hostnames::render_left_behind(page))
            (other_addresses::render_other_addresses(page))
        }
    };
    PageBody { has_problem: !problems.is_empty(), ..live_page(page, &state.title(), &main) }
}

/// The addresses, the tasks and the problems of the past.
pub fn history_page(page: PageContent<'_>) -> PageBody {
    live_page(page, "History", &history::render_history(page))
}

/// The internal figures.
pub fn diagnosis_page(page: PageContent<'_>) -> PageBody {
    live_page(page, "Diagnosis", &diagnosis::render_diagnosis(page))
}

/// The beginning of the page of a name in an account: its state, its problems and its last events.
pub fn name_page(page: PageContent<'_>, account: &str, name: &str) -> PageBody {
    let is_of_name = |record: &RecordIdentity| record.account == account && record.name == name;
    let mut status = page.status.clone();
    status.records.retain(|record| is_of_name(&record.record));
    status.other_addresses.retain(|note| is_of_name(&note.record));
    status.problems.clear();
    status.open_problems.retain(|saved| {
        status.records.iter().any(|record| record.problem_keys.contains(&saved.key))
    });

    let is_its_problem = |event: &HistoryEvent| match &event.details {
        HistoryEventDetails::Problem { hostnames, .. } => hostnames.iter().any(|one| one == name),
        _ => false,
    };
    let events =
        page.events.iter().filter(|one| one.records().any(is_of_name) || is_its_problem(one));
    let events: Vec<_> = events.cloned().collect();
    let of_name = PageContent { status: &status, events: &events, ..page };

    let main = html! {
        h1 { (text(name)) }
        (records::render_name(of_name, account))
        (problems::render_problems(of_name, &problems::find_record_problems(&status)))
        (other_addresses::render_other_addresses(of_name))
        (history::render_recent_events(of_name))
    };
    live_page(page, name, &main)
}

fn live_page(page: PageContent<'_>, title: &str, main: &Html) -> PageBody {
    PageBody {
        title: text(title),
        main: html! { div #content data-domains=(own_domains(page.status)) { (main) } },
        reload_offer: Some(html! { a href="" { "Reload" } }),
        has_problem: false,
    }
}

/// The zones that are known to be the user's own, separated by spaces. The script that hides the
/// domains can leave the labels before them visible. In a shared zone such as `duckdns.org`, the
/// first label would give the user away.
fn own_domains(status: &DaemonStatus) -> String {
    let listable = status.records.iter().filter(|record| !record.is_write_only);
    let zones = listable.filter_map(|record| record.zone.as_deref()).unique();
    let spellings = zones.flat_map(|zone| [zone.into(), to_unicode(zone)]).dedup().join(" ");
    Cleaner::default().clean(&spellings)
}

/// A table with the title of this ID. Each column has a class and a heading.
fn table(title: &str, columns: &[(&str, &str)], row_groups: &[Html]) -> Html {
    html! {
        table role="table" aria-labelledby=(title) {
            thead role="rowgroup" {
                tr role="row" {
                    @for (class, heading) in columns {
                        th class=(class) role="columnheader" scope="col" { (heading) }
                    }
                }
            }
            @for rows in row_groups { tbody role="rowgroup" { (rows) } }
        }
    }
}

/// A part of a page with its heading, which has the ID `ID-title`.
fn section(id: &str, title: &str, content: &Html) -> Html {
    let title_id = format!("{id}-title");
    html! { section id=(id) aria-labelledby=(title_id) { h2 id=(title_id) { (title) } (content) } }
}

/// A point in time, in the daemon's time zone. The script shows it in that of the browser.
fn time(page: PageContent<'_>, at: Timestamp) -> Html {
    let label = format!("{} {}", page.clock.format_minute(at), page.clock.format_zone(at));
    html! { span.moment { (time_element(page, at, &label)) } }
}

/// The time since an event. A tooltip shows the point in time.
fn ago(page: PageContent<'_>, at: Timestamp) -> Html {
    time_element(page, at, &format_ago(at, page.now))
}

fn time_element(page: PageContent<'_>, at: Timestamp, label: &str) -> Html {
    html! {
        time datetime=(TimeFormatter::format_rfc3339(at)) title=(page.clock.format(at)) { (label) }
    }
}

/// Cleans a text that may contain external text: the result is a single line without invisible
/// characters.
pub fn text(text: &str) -> String {
    Cleaner::default().clean(&readable_names(text))
}

/// The text with internationalised hostnames as people write them.
fn readable_names(text: &str) -> Cow<'_, str> {
    if !text.contains("xn--") {
        return text.into();
    }

    let is_separator = |character: char| !character.is_ascii_alphanumeric() && character != '-';
    let mut readable = String::new();
    for part in text.split_inclusive(is_separator) {
        let label = part.trim_end_matches(is_separator);
        readable.push_str(&to_unicode(label));
        readable.push_str(&part[label.len()..]);
    }
    readable.into()
}

/// An address or another value, shortened if necessary. An address can wrap after each colon.
fn value(value: &str) -> Html {
    let value = Cleaner::default().excerpt(value);
    if value.parse::<IpAddr>().is_err() {
        return html! { code.value { (value) } };
    }
    html! { code.value.address { @for part in value.split_inclusive(':') { (part) wbr; } } }
}

/// A sentence with its commands and URLs, which are in backquotes or begin with `https://`. A reply
/// of the other side is in double quotes, and stays plain text. It can contain such quotes itself,
/// so it extends to the last one.
pub fn prose(sentence: &str) -> Html {
    let sentence = Cleaner::default().clean(sentence);
    let mut is_code = false;
    let opening = sentence.find(|character: char| {
        is_code ^= character == '`';
        character == '"' && !is_code
    });
    let (before, rest) = sentence.split_at(opening.unwrap_or(sentence.len()));
    let (reply, after) = rest.split_at(rest.rfind('"').filter(|at| *at > 0).unwrap_or(rest.len()));
    html! { (commands(before)) (reply) (commands(after)) }
}

fn commands(text: &str) -> Html {
    html! {
        @for (index, part) in adapt_commands(text).split('`').enumerate() {
            @if index % 2 == 1 { code { (part) } } @else { (links(&readable_names(part))) }
        }
    }
}

/// A URL in brackets is not shown: the clause before it becomes the link.
fn links(text: &str) -> Html {
    if let Some((before, rest)) = text.split_once(" (https://")
        && let Some((url, after)) = rest.split_once(')')
        && !url.contains(' ')
        && let Some(clause) = before.rsplit([',', ';']).next().map(str::trim_start)
        && clause.contains(' ')
        && !clause.contains("https://")
    {
        let start = &before[..before.len() - clause.len()];
        return html! { (links(start)) a href={ "https://" (url) } { (clause) } (links(after)) };
    }

    html! {
        @for word in text.split_inclusive(' ') {
            @let start = word.find("https://").unwrap_or(word.len());
            @let end = word.trim_end_matches([' ', ')', '.', ',', ';', ':']).len().max(start);
            (word[..start])
            @if start < end { a href=(word[start..end]) { (word[start..end]) } }
            (word[end..])
        }
    }
}
