//! The table of records.

use super::icon::StatusIcon;
use super::{PageContent, ago, capitalize, table, text, value};
use dynflare_net::encoding::percent;
use dynflare_report::status::text::evidence_text;
use dynflare_report::status::{RecordCondition, RecordStatus, confirmation_text};
use dynflare_report::words;
use maud::{Markup, html};

/// The complete section. `has_links` leads from each name to the page that changes it.
pub(super) fn render_records(page: PageContent<'_>, has_links: bool) -> Markup {
    let is_skipped = |record: &&RecordStatus| record.condition() == RecordCondition::Skipped;
    let (skipped, active): (Vec<_>, Vec<_>) = page.status.shown_records().into_iter().partition(is_skipped);
    // The account is only useful if there are several.
    let account = active.first().map(|first| &first.record.account);
    let has_one_account = active.iter().all(|record| Some(&record.record.account) == account);
    let mut columns = vec![(Some("name"), "Name"), (Some("type"), "Type"), (None, "Value")];
    columns.extend((!has_one_account).then_some((Some("account"), "Provider")));
    columns.extend([(Some("status"), "Status"), (Some("changed"), "Last change")]);
    let rows = html! { @for record in &active { (render_row(page, record, !has_one_account, has_links)) } };
    html! {
        section #records aria-labelledby="records-title" {
            h2 #records-title {
                "Records"
                @if let (true, Some(account)) = (has_one_account, account) { " " small { "at " (text(account)) } }
            }
            @if !active.is_empty() { (table("records-title", &columns, &rows)) }
            @if page.status.records.is_empty() { p.quiet { "There are no names yet." } }
            @if !skipped.is_empty() {
                p.quiet { "Skipped (no address): " (list_names(skipped)) }
            }
        }
    }
}

fn render_row(page: PageContent<'_>, record: &RecordStatus, with_account: bool, has_link: bool) -> Markup {
    let (icon, state) = describe_state(record);
    html! {
        tr role="row" {
            th.name role="rowheader" scope="row" {
                @if has_link && record.service.is_none() {
                    @let selector = format!("{}:{}", record.record.account, record.record.name);
                    a href={ "name?name=" (percent(&selector)) } { (text(&record.record.name)) }
                } @else { (text(&record.record.name)) }
                @if let Some(source) = &record.source { " " small.quiet { "from " (text(source)) } }
                @if let Some(service) = &record.service { " " small.quiet { (text(&service.title)) } }
            }
            td.type role="cell" { (text(&record.record.rtype)) }
            td.values role="cell" {
                @match record.values.as_deref() {
                    None | Some([]) => span.quiet { "none" },
                    Some(values) => {
                        @for record in values { (value(record)) " " }
                        @if record.proxied { small.quiet { "proxied" } }
                    }
                }
            }
            @if with_account { td.account role="cell" { (text(&record.record.account)) } }
            td.status role="cell" {
                span.state.(icon.class()) { (icon.render()) (state) }
                @if let Some(confirmation) = &record.confirmation && confirmation.is_incomplete() {
                    " " span.quiet { (capitalize(&text(&confirmation_text(confirmation)))) }
                }
                @if let Some(evidence) = evidence_text(page.status, record, page.now) { " " span.quiet { (capitalize(&evidence)) } }
            }
            td.changed role="cell" { @match record.changed { Some(at) => (ago(page, at)), None => span.quiet { "not changed yet" } } }
        }
    }
}

fn describe_state(record: &RecordStatus) -> (StatusIcon, &'static str) {
    match record.condition() {
        RecordCondition::UpToDate => (StatusIcon::Good, "Up to date"),
        RecordCondition::Skipped => (StatusIcon::Waiting, "No address"),
        RecordCondition::AddressGone => (StatusIcon::Waiting, "Address is gone"),
        RecordCondition::EndsSoon => (StatusIcon::Waiting, "Will be deleted"),
        RecordCondition::NotChecked => (StatusIcon::Waiting, "Not checked yet"),
        RecordCondition::AwaitsProvider => (StatusIcon::Waiting, "Waiting for the provider"),
        RecordCondition::AwaitsWriter => (StatusIcon::Waiting, "Waiting for another replica"),
        RecordCondition::Paused => (StatusIcon::Waiting, "Paused"),
        RecordCondition::NotConfigured => (StatusIcon::Waiting, "Not in this configuration"),
        RecordCondition::Different => (StatusIcon::Bad, "Not up to date"),
        RecordCondition::Outdated => (StatusIcon::Bad, "Outdated"),
        RecordCondition::Failing => (StatusIcon::Bad, "Failing"),
    }
}

/// The name and type of a record.
pub(super) fn format_name(record: &RecordStatus) -> String {
    format!("{} {}", text(&record.record.name), text(&record.record.rtype))
}

/// Lists the names and types of the first records: `a, b and 3 more`.
pub(super) fn list_names<'r>(records: impl IntoIterator<Item = &'r RecordStatus>) -> String {
    let names: Vec<String> = records.into_iter().map(format_name).collect();
    match names.as_slice() {
        [first, second, _, others @ ..] if !others.is_empty() => {
            format!("{first}, {second} and {} more", others.len() + 1)
        }
        names => words::join_and(names),
    }
}
