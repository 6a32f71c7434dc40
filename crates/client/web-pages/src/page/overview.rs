//! The top of the page: whether the records are up to date, how they are watched, and the current
//! addresses.

use crate::page::icon::StatusIcon;
use crate::page::impact::{failing_version, is_harmless, render_impact};
use crate::page::problems::{PageProblem, only_repair};
use crate::page::vote::Vote;
use crate::page::{
    PageButton, PageContent, ago, capitalize, detection, paragraph, records, text, value,
};
use dynflare_core::failure::problem::ProblemKey;
use dynflare_messages::duration::format_wait;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::address_notes::text::count_clauses;
use dynflare_report::status::{
    AddressStatus, AddressVerdict, DaemonStatus, ImpactGroup, IpVersions, RecordCondition,
    RecordState,
};
use maud::{Html, html};
use std::time::Duration;

/// The state of the page, for the title.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OverallStatus {
    /// The first check has not ended yet.
    Starting,
    UpToDate,
    /// Some records are not up to date yet, but none has a problem.
    Updating,
    /// The addresses of some records have disappeared. This is only a problem if it lasts.
    AddressGone,
    /// The questions between two checks get no answer.
    Silent,
    /// The listed hostnames are up to date, but others still have an old address.
    LeftBehind,
    /// The number of problems.
    Problems(usize),
}

impl OverallStatus {
    pub(super) fn new(status: &DaemonStatus, problems: usize) -> Self {
        use RecordCondition::{AddressGone, EndsSoon, LeftAlone, Paused, Skipped, UpToDate};
        let is_each = |expected: &[RecordCondition]| {
            status.records.iter().all(|record| expected.contains(&record.condition()))
        };
        if problems > 0 {
            Self::Problems(problems)
        } else if status.is_starting() {
            Self::Starting
        } else if status.addresses.iter().any(|address| address.silent_since.is_some()) {
            Self::Silent
        } else if is_each(&[UpToDate, Skipped, Paused, LeftAlone]) {
            if status.left_behind.is_some() { Self::LeftBehind } else { Self::UpToDate }
        } else if is_each(&[UpToDate, Skipped, Paused, LeftAlone, AddressGone, EndsSoon]) {
            Self::AddressGone
        } else {
            Self::Updating
        }
    }

    pub(super) fn title(self) -> String {
        match self {
            Self::Starting => "Starting".to_owned(),
            Self::UpToDate => "Up to date".to_owned(),
            Self::LeftBehind => "Old IP address".to_owned(),
            Self::Updating => "Updating".to_owned(),
            Self::AddressGone => "IP address is gone".to_owned(),
            Self::Silent => "No answer".to_owned(),
            Self::Problems(problems) => pluralize(problems, "problem"),
        }
    }
}

/// The complete section.
pub(super) fn render_overview(
    page: PageContent<'_>,
    state: OverallStatus,
    problems: &[PageProblem<'_>],
) -> Html {
    if state == OverallStatus::Starting {
        return render_start(page);
    }
    let silence = page.status.silence(page.now);
    let (icon, summary) = match summarize(page.status, state, problems) {
        (StatusIcon::Bad, summary) => (StatusIcon::Bad, summary),
        _ if silence.is_some() => (StatusIcon::Warning, "Your connection may be down".to_owned()),
        _ if state == OverallStatus::LeftBehind => {
            (StatusIcon::Warning, "Not all hostnames have your current IP address".to_owned())
        }
        (_, summary) if page.status.left_behind.is_some() => (StatusIcon::Warning, summary),
        headline => headline,
    };
    let counts = count_clauses(&page.status.other_addresses).join("; ");
    html! {
        section.card.overview #overview aria-labelledby="overview-title" {
            div.banner.{ "is-" (icon) }.harmless[is_harmless(page.status)] {
                div {
                    h2 #overview-title { (icon.with_text(&summary)) }
                    (render_impact(page))
                    @if let Some(silence) = silence { p { (capitalize(&silence)) } }
                    @if !counts.is_empty() { p.quiet { (counts) } }
                    @if let Some(note) = &page.status.left_behind {
                        p { a href="#left-behind" { (note.summary()) } }
                    }
                    @if let Some(note) = &page.status.cgnat {
                        div #cgnat {
                            (paragraph(&note.message))
                            (page.frame.optional_advice(&note.page_hint))
                        }
                    }
                    @if state == OverallStatus::AddressGone {
                        p.quiet {
                            "The DNS record stays for now, because the address may come back."
                        }
                    }
                    (render_checks(page))
                    @if let Some(lease) = &page.status.lease {
                        p.quiet { (capitalize(&text(&lease.description()))) }
                    }
                }
                (render_buttons(page, problems))
            }
            (render_addresses(page))
        }
    }
}

/// The buttons next to the headline. If one repair ends all failures, it comes first.
fn render_buttons(page: PageContent<'_>, problems: &[PageProblem<'_>]) -> Html {
    let add = PageButton::add_name();
    let check = PageButton::check_now(!problems.is_empty());

    match only_repair(problems).filter(|repair| page.frame.offers(repair)) {
        Some(repair) => page.frame.buttons(&[repair, check, add]),
        None if problems.is_empty() => page.frame.buttons(&[add, check]),
        None => page.frame.secondary_buttons(&[add, check]),
    }
}

/// The addresses with their votes.
pub(super) fn render_addresses(page: PageContent<'_>) -> Html {
    let (missing, known): (Vec<_>, Vec<_>) = page
        .status
        .addresses
        .iter()
        .partition(|address| detection::is_missing(page.status, address));

    html! {
        @if !page.status.addresses.is_empty() {
            div.addresses {
                @for address in known { (render_address(address)) }
                @for address in missing { p.quiet { (missing_address(address)) } }
            }
        }
    }
}

/// What happens until the first check has ended.
fn render_start(page: PageContent<'_>) -> Html {
    let status = page.status;
    html! {
        section.card.overview #starting aria-labelledby="starting-title" {
            div.banner {
                div {
                    h2 #starting-title { (StatusIcon::Waiting.with_text("Dynflare is starting")) }
                    p { "Looking up your public IP address. This usually takes a few seconds." }
                    @if !status.records.is_empty() {
                        p.quiet {
                            "Then Dynflare updates " (records::list_names(&status.records)) "."
                        }
                    }
                }
                (page.frame.buttons(&[PageButton::add_name()]))
            }
        }
    }
}

fn render_address(status: &AddressStatus) -> Html {
    html! {
        dl.ipv4[status.family == 4] {
            dt { "Public " (status.label()) }
            dd {
                @match status.address {
                    Some(address) => (value(&address.to_string())),
                    None => span.unknown { "Unknown" },
                }
                @if status.verdict != AddressVerdict::Agreed {
                    " " span.quiet.note { "not confirmed by the last check" }
                }
                @else if status.quorum == 1 {
                    " " span.quiet.note { "a single answer is enough" }
                }
                " " (Vote::of(status).render())
            }
        }
    }
}

/// The line for an address family that the connection does not have.
pub(super) fn missing_address(status: &AddressStatus) -> String {
    let connection = status.uplink.as_ref().map(|uplink| format!("over {}", text(uplink)));
    format!("No IPv{} {}", status.family, connection.as_deref().unwrap_or("on this connection"))
}

/// The headline: whether the names are up to date, or a problem that concerns all of them.
fn summarize(
    status: &DaemonStatus,
    state: OverallStatus,
    problems: &[PageProblem<'_>],
) -> (StatusIcon, String) {
    let mut active = status.name_conditions();
    active.retain(|condition| {
        !matches!(
            condition,
            RecordCondition::Skipped | RecordCondition::Paused | RecordCondition::LeftAlone
        )
    });
    let total = active.len();
    let failing = active.iter().filter(|condition| condition.is_problem()).count();
    let waiting = active.iter().filter(|condition| !condition.is_accepted()).count();
    let unconfirmed = status.count_names(&[RecordCondition::AwaitsDns]);
    let names = |number: usize, singular: &str, plural: &str| match (number, total) {
        (_, 1) => format!("The hostname {singular}"),
        _ if number == total => format!("{total} hostnames {plural}"),
        (1, _) => format!("1 of {total} hostnames {singular}"),
        _ => format!("{number} of {total} hostnames {plural}"),
    };
    let not_up_to_date = |number| names(number, "is not up to date", "are not up to date");
    let of_total = |number: usize| match total {
        1 => "the hostname".to_owned(),
        _ if number == total => format!("{total} hostnames"),
        _ => format!("{number} of {total} hostnames"),
    };
    let cannot = |verb: &str, participle: &str| {
        let state = format!("cannot be {participle}");
        match failing_version(&status.records, IpVersions::of(status)) {
            Some(version) => format!("Cannot {verb} {version} for {}", of_total(failing)),
            None => names(failing, &state, &state),
        }
    };

    let worst = ImpactGroup::all(status).into_iter().next();
    if let Some(outdated) = worst.filter(|group| group.impact.is_wrong_address()) {
        let hostnames = of_total(outdated.names.len());
        let headline = format!("Cannot publish your {} for {hostnames}", outdated.address());
        return (StatusIcon::Bad, headline);
    }

    // A TTL that differs does not keep visitors away.
    let worst = problems.iter().min_by_key(|problem| problem.is_warning);
    let icon = match worst {
        Some(problem) if problem.is_warning => StatusIcon::Warning,
        Some(_) | None => StatusIcon::Bad,
    };

    match (worst, waiting, total) {
        _ if failing > 0 && is_offline(status) => {
            (StatusIcon::Bad, "No Internet connection".to_owned())
        }
        _ if failing > 0 && is_only_address_unknown(status) => {
            (StatusIcon::Bad, cannot("check", "checked"))
        }
        _ if failing > 0 && failing == status.count_names(&[RecordCondition::Failing]) => {
            (StatusIcon::Bad, cannot("update", "updated"))
        }
        _ if failing > 0 => (icon, not_up_to_date(failing)),
        (Some(problem), ..) => (icon, problem.title.clone()),
        (None, 0, _) if unconfirmed > 0 => (
            StatusIcon::Waiting,
            names(unconfirmed, "is not confirmed by DNS", "are not confirmed by DNS"),
        ),
        (None, 0, 0) => (StatusIcon::Waiting, "No hostnames to update".to_owned()),
        // "The hostname" would be unclear above the count of those that are no longer updated.
        (None, 0, 1) if !status.other_addresses.is_empty() => {
            (StatusIcon::Good, "1 hostname is up to date".to_owned())
        }
        (None, 0, 1) => (StatusIcon::Good, "The hostname is up to date".to_owned()),
        (None, 0, 2) => (StatusIcon::Good, "Both hostnames are up to date".to_owned()),
        (None, 0, _) => (StatusIcon::Good, format!("All {total} hostnames are up to date")),
        (None, ..) if state == OverallStatus::AddressGone => (
            StatusIcon::Waiting,
            names(waiting, "has lost an IP address", "have lost an IP address"),
        ),
        (None, ..) => (StatusIcon::Waiting, not_up_to_date(waiting)),
    }
}

/// Whether the address is unknown for all records with a problem. They may well be up to date.
fn is_only_address_unknown(status: &DaemonStatus) -> bool {
    let mut problems = status.records.iter().filter(|record| record.condition().is_problem());
    problems.all(|record| {
        record.state == RecordState::NotAgreed
            || matches!(record.problem_keys.first(), Some(ProblemKey::Connection { .. }))
    })
}

/// Whether no connection works. If one IP version or uplink does, the Internet is reachable. That
/// also holds if a service has only replied with an error.
fn is_offline(status: &DaemonStatus) -> bool {
    status.addresses.iter().any(|address| address.line_down)
        && !status.has_source_answer()
        && !status.addresses.iter().any(|address| address.has_error_reply)
}

/// How often the address is looked up, and the last check of the records.
fn render_checks(page: PageContent<'_>) -> Html {
    let status = page.status;
    let next =
        status.next_check(if status.round.is_some() { "next" } else { "next check" }, page.now);

    let check_interval = status.interval.filter(|_| !status.addresses.is_empty());
    let watch_interval = status.watch_interval().or(check_interval);
    // "Next in 5 minutes" would suggest that a change goes unnoticed until then.
    let is_watched_between_checks = status.watch_interval().is_some();

    html! {
        @if let Some(interval) = watch_interval.map(Duration::from_secs) {
            p.watch { "Watching your IP address every " (format_wait(interval)) }
        }
        p.quiet {
            @match &status.round {
                Some(round) if is_watched_between_checks && !status.in_round => {
                    "Last check of the records " (ago(page, round.at))
                },
                Some(round) => { "Last check " (ago(page, round.at)) ", " (next) },
                None => (capitalize(&next))
            }
        }
    }
}
