//! The internal figures, for troubleshooting.

use crate::page::detection::{format_millis, render_detection};
use crate::page::{PageButton, PageContent, PageRoute, ago, capitalize, section, text};
use dynflare_messages::duration::format_rounded_duration;
use dynflare_report::status::{DaemonStatus, TriggerStatus, confirmation_text};
use dynflare_report::words::format_count;
use maud::{Html, html};

/// The complete page.
pub(super) fn render_diagnosis(page: PageContent<'_>) -> Html {
    let DaemonStatus { version, started, addresses, .. } = page.status;
    let figures = html! {
        div.card.folds {
            @for (index, address) in addresses.iter().enumerate() {
                (render_detection(page, address, index))
            }
            (render_services(page))
            (render_confirmations(page))
            (render_triggers(page))
            (render_counters(page))
        }
    };

    html! {
        h1 { "Diagnosis" }
        @if page.frame.is_for_owner() {
            div.card.panel {
                p { "Dynflare can check its configuration, the credentials, the records and the \
                     network. This changes nothing." }
                (page.frame.buttons(&[PageButton::doctor()]))
            }
        }
        (section("details", "Details", &figures))
        div.colophon {
            p #version {
                "Dynflare " (text(version)) ", running for " (
                    format_rounded_duration(page.now.since(*started))
                )
            }
            p {
                "For monitoring: " a href=(PageRoute::Status.address()) { "status" } ", " a
                    href=(PageRoute::Metrics.address()) { "metrics" } ", " a
                        href=(PageRoute::Health.address()) { "health" }
            }
        }
    }
}

/// A list of terms with their descriptions, or nothing if it is empty.
fn render_list(
    id: &str,
    title: &str,
    note: Option<&str>,
    rows: impl Iterator<Item = (String, Html)>,
) -> Html {
    let mut rows = rows.peekable();
    html! {
        @if rows.peek().is_some() {
            details id=(id) {
                summary { (title) @if let Some(note) = note { span.quiet { (note) } } }
                dl.rows {
                    @for (term, description) in rows {
                        div { dt { (text(&term)) } dd { (description) } }
                    }
                }
            }
        }
    }
}

/// How often each service has answered.
fn render_services(page: PageContent<'_>) -> Html {
    let rows =
        page.status.counters.sources.iter().map(|(source, [answers, failures, dissents])| {
            let counts = html! {
                (format_count(*answers, "answer"))
                @if *failures > 0 { ", " (format_count(*failures, "failure")) }
                @if *dissents > 0 { ", " (dissents) " disagreed with the majority" }
            };
            (source.clone(), counts)
        });
    render_list("services", "Reliability of IP lookups", Some("since Dynflare started"), rows)
}

/// Whether the name servers return the current values.
fn render_confirmations(page: PageContent<'_>) -> Html {
    let rows = page.status.records.iter().filter_map(|record| {
        let result = confirmation_text(record.confirmation.as_ref()?);
        Some((record.record.to_string(), html! { (capitalize(&text(&result))) }))
    });
    render_list("name-servers", "Name servers", None, rows)
}

fn render_triggers(page: PageContent<'_>) -> Html {
    let rows = page
        .status
        .triggers
        .iter()
        .map(|trigger| (capitalize(trigger.description()), render_trigger(page, trigger)));
    render_list("triggers", "Triggers", Some("events that start an extra update check"), rows)
}

fn render_trigger(page: PageContent<'_>, trigger: &TriggerStatus) -> Html {
    html! {
        @match (trigger.watching, trigger.last) {
            (false, _) => {
                "Inactive" @if let Some(reason) = &trigger.why { ": " (text(reason)) }
            },
            (true, Some(last)) => {
                (format_count(trigger.fired, "time")) ", last " (ago(page, last))
            },
            (true, None) => "Active",
        }
    }
}

fn render_counters(page: PageContent<'_>) -> Html {
    let counters = &page.status.counters;
    let totals = [
        ("Update checks", counters.rounds),
        ("Update checks with errors", counters.rounds_failed),
        ("Changed records", counters.changes),
        ("Notifications sent", counters.notifications[0]),
        ("Notifications failed", counters.notifications[1]),
    ];
    let mut rows = Vec::from(totals.map(|(label, count)| (label.to_owned(), html! { (count) })));
    for (account, count) in &counters.requests {
        rows.push((format!("Requests to {account}"), html! { (count) }));
    }
    for (class, count) in &counters.failures {
        rows.push((format!("Errors: {class}"), html! { (count) }));
    }
    if let Some(round) = &page.status.round {
        let duration = html! { (format_millis(round.took_ms)) };
        rows.push(("Duration of the last update check".to_owned(), duration));
    }

    render_list("counters", "Counters", Some("since Dynflare started"), rows.into_iter())
}
