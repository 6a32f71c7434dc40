//! The details for troubleshooting, which are collapsed at first.

use super::detection::{format_millis, render_detection};
use super::{PageContent, ago, capitalize, changes, count, text};
use dynflare_report::status::confirmation_text;
use dynflare_report::status::{Confirmation, RecordStatus, TriggerStatus};
use maud::{Markup, html};

/// The complete section.
pub(super) fn render_details(page: PageContent<'_>) -> Markup {
    html! {
        section #details aria-labelledby="details-title" {
            h2 #details-title { "Details" }
            div.card {
                @for (index, address) in page.status.addresses.iter().enumerate() { (render_detection(page, address, index)) }
                (render_services(page))
                (render_confirmations(page))
                (render_triggers(page))
                (render_counters(page))
                (changes::render_incidents(page))
            }
        }
    }
}

/// How often each service has answered.
fn render_services(page: PageContent<'_>) -> Markup {
    let sources = &page.status.counters.sources;
    html! {
        @if !sources.is_empty() {
            details #services {
                summary { "Reliability of the services" span.quiet { "since Dynflare started" } }
                dl.rows {
                    @for (source, [answers, failures, dissents]) in sources {
                        div {
                            dt { (text(source)) }
                            dd {
                                (count(*answers, "answer"))
                                @if *failures > 0 { ", " (count(*failures, "failure")) }
                                @if *dissents > 0 { ", " (dissents) " different from the others" }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Whether the name servers return the current values.
fn render_confirmations(page: PageContent<'_>) -> Markup {
    let confirmation =
        |record: &RecordStatus| Some((record.record.to_string(), record.confirmation.clone()?));
    let confirmations: Vec<(String, Confirmation)> =
        page.status.records.iter().filter_map(confirmation).collect();
    html! {
        @if !confirmations.is_empty() {
            details #name-servers {
                summary { "Name servers" }
                dl.rows {
                    @for (record, confirmation) in confirmations {
                        div { dt { (text(&record)) } dd { (capitalize(&text(&confirmation_text(&confirmation)))) } }
                    }
                }
            }
        }
    }
}

fn render_triggers(page: PageContent<'_>) -> Markup {
    let triggers = &page.status.triggers;
    html! {
        @if !triggers.is_empty() {
            details #triggers {
                summary { "Triggers" span.quiet { "start a check between the regular ones" } }
                dl.rows { @for trigger in triggers { div { dt { (text(&trigger.name)) } dd { (render_trigger(page, trigger)) } } } }
            }
        }
    }
}

fn render_trigger(page: PageContent<'_>, trigger: &TriggerStatus) -> Markup {
    html! {
        @match (trigger.watching, trigger.last) {
            (false, _) => { "Inactive" @if let Some(reason) = &trigger.why { ": " (text(reason)) } },
            (true, Some(last)) => { (count(trigger.fired, "time")) ", last " (ago(page, last)) },
            (true, None) => "Active",
        }
    }
}

fn render_counters(page: PageContent<'_>) -> Markup {
    let counters = &page.status.counters;
    let rows = [
        ("Checks", counters.rounds),
        ("Checks with errors", counters.rounds_failed),
        ("Changed records", counters.changes),
        ("Notifications sent", counters.notifications[0]),
        ("Notifications failed", counters.notifications[1]),
    ];
    let rows = rows.into_iter().map(|(label, count)| (label.to_owned(), count));
    let requests =
        counters.requests.iter().map(|(account, count)| (format!("Requests to {account}"), *count));
    let failures = counters.failures.iter().map(|(class, count)| (format!("Errors: {class}"), *count));
    html! {
        details #counters {
            summary { "Counters" span.quiet { "since Dynflare started" } }
            dl.rows {
                @for (label, count) in rows.chain(requests).chain(failures) { div { dt { (text(&label)) } dd { (count) } } }
                @if let Some(round) = &page.status.round {
                    div { dt { "Duration of the last check" } dd { (format_millis(round.took_ms)) } }
                }
            }
        }
    }
}
