//! The names with their state and their addresses. Users think of names, so all records of a name
//! share one row.

use crate::page::icon::{StatusIcon, cloud};
use crate::page::{PageContent, PageRoute, ago, capitalize, section, table, text, value};
use dynflare_net::idn::to_unicode;
use dynflare_report::status::text::{listed_evidence, proxy_footnote};
use dynflare_report::status::{DaemonStatus, RecordCondition, RecordStatus, confirmation_text};
use dynflare_report::words::{self, group};
use itertools::Itertools as _;
use maud::{Markup, html};

/// How many names are visible at first. With more than twice as many, the others are folded away.
const VISIBLE_NAMES: usize = 5;

/// The records of one name in one account. There is at least one.
struct NameRow<'a>(Vec<&'a RecordStatus>);

/// The relative address of the page of a name.
pub fn name_address(account: &str, name: &str) -> String {
    PageRoute::Name.address_with("name", &format!("{account}:{name}"))
}

/// The table of all names.
pub(super) fn render_names(page: PageContent<'_>) -> Markup {
    let rows = NameRow::all(page.status);
    let has_several_accounts = !rows.iter().map(|row| &row.worst().record.account).all_equal();

    let (rows, folded) = fold(rows);
    let folded_names = folded.iter().map(NameRow::name).unique().count();

    let mut columns = vec![("name", "Hostname"), ("values", "IP address")];
    if has_several_accounts {
        columns.push(("account", "Account"));
    }
    columns.extend([("status", "Status"), ("changed", "Last change")]);
    let render = |title, rows: &[NameRow<'_>]| {
        table(
            title,
            &columns,
            &html! { @for row in rows { (row.render(page, has_several_accounts)) } },
        )
    };

    let content = html! {
        @if page.status.records.is_empty() { p.quiet { "There are no hostnames yet." } }
        @if !rows.is_empty() { (render("records-title", &rows)) }
        @if !folded.is_empty() {
            details #further-names {
                summary #further-title { (folded_names) " more hostnames" }
                (render("further-title", &folded))
            }
        }
        (render_left_names(page.status))
        (render_footnote(page))
    };
    section("records", "Hostnames", &content)
}

/// Splits the rows into the visible and the folded ones. A hostname has a row for each account, and
/// these stay together.
fn fold(rows: Vec<NameRow<'_>>) -> (Vec<NameRow<'_>>, Vec<NameRow<'_>>) {
    let mut names = group(rows.into_iter().map(|row| (row.name(), row)));

    let mut folded = Vec::new();
    if names.len() > 2 * VISIBLE_NAMES {
        names.sort_by_key(|(_, rows)| !rows.iter().any(|row| row.worst().condition().is_problem()));
        folded = names.split_off(VISIBLE_NAMES);
    }

    let visible = names.into_iter().flat_map(|(_, rows)| rows).collect();
    (visible, folded.into_iter().flat_map(|(_, rows)| rows).collect())
}

/// The hostnames of apps that are left alone. Those with the same reason are folded into one line.
fn render_left_names(status: &DaemonStatus) -> Markup {
    let records = status.left_records();
    let mut groups =
        group(records.map(|(reason, record)| ((reason, &record.account), &record.name)));
    groups.sort_by_key(|&((_, account), _)| account);
    if groups.is_empty() {
        return html! {};
    }

    html! {
        div.card.folds #left-alone {
            @for (index, ((reason, account), names)) in groups.into_iter().enumerate() {
                @let names = names.into_iter().unique().map(|name| to_unicode(name)).collect_vec();
                details id={ "left-alone-" (index) } {
                    summary {
                        (words::pluralize(names.len(), "hostname")) " left alone at "
                        (text(account)) ": " span.quiet { (text(reason)) }
                    }
                    ul.choices { @for name in &names { li { (text(name)) } } }
                }
            }
        }
    }
}

/// The state of the only name in the status.
pub(super) fn render_name(page: PageContent<'_>, account: &str) -> Markup {
    let Some(row) = NameRow::all(page.status).pop() else {
        return html! {
            p.card.panel { (StatusIcon::Waiting.with_text("This hostname is not loaded yet")) }
        };
    };

    html! {
        div.card.panel {
            p.headline { (row.render_state(page)) }
            dl.facts {
                dt { "IP address" } dd.values { (row.render_values()) }
                @if row.is_proxied() { dt { "Proxy" } dd { (row.render_badge()) } }
                dt { "Account" } dd { a href=(PageRoute::Accounts.address()) { (text(account)) } }
                dt { "Last change" } dd { (row.render_last_change(page)) }
            }
            (render_footnote(page))
        }
    }
}

fn render_footnote(page: PageContent<'_>) -> Markup {
    html! {
        @if let Some(footnote) = proxy_footnote(page.status) {
            p.remark { (capitalize(footnote)) "." }
        }
    }
}

/// A key that sorts `host2` before `host10`: each number is padded with zeros.
fn natural_order(name: &str) -> String {
    let mut key = String::new();
    for (is_number, characters) in &to_unicode(name).chars().chunk_by(char::is_ascii_digit) {
        let part: String = characters.collect();
        let padded = if is_number { format!("{part:0>20}") } else { part };
        key.push_str(&padded);
    }
    key
}

impl<'a> NameRow<'a> {
    fn all(status: &'a DaemonStatus) -> Vec<Self> {
        let records = status.shown_records().into_iter();
        let by_name =
            group(records.map(|record| ((&record.record.account, &record.record.name), record)));
        let sorted = by_name
            .into_iter()
            .sorted_by_cached_key(|&((account, name), _)| (natural_order(name), account));
        sorted.map(|(_, records)| Self(records)).collect()
    }

    fn name(&self) -> &'a str {
        &self.0[0].record.name
    }

    fn worst(&self) -> &'a RecordStatus {
        self.0
            .iter()
            .min_by_key(|record| record.condition())
            .expect("invariant: a row has a record")
    }

    fn render(&self, page: PageContent<'_>, has_account: bool) -> Markup {
        let RecordStatus { record, service, .. } = self.worst();
        let name = text(&to_unicode(&record.name));
        html! {
            tr role="row" {
                th.name role="rowheader" scope="row" {
                    @if page.frame.is_for_owner() && service.is_none() {
                        a href=(name_address(&record.account, &record.name)) { (name) }
                    } @else {
                        (name)
                    }
                    (self.render_badge())
                    @if let Some(service) = service { " " small.quiet { (text(&service.title)) } }
                }
                td.values role="cell" { (self.render_values()) }
                @if has_account { td.account role="cell" { (text(&record.account)) } }
                td.status role="cell" { (self.render_state(page)) }
                td.changed role="cell" { (self.render_last_change(page)) }
            }
        }
    }

    fn is_proxied(&self) -> bool {
        self.0.iter().any(|record| record.proxied)
    }

    fn render_badge(&self) -> Markup {
        html! { @if self.is_proxied() { " " span.badge { (cloud()) "Proxied" } } }
    }

    fn render_values(&self) -> Markup {
        let published = self.0.iter().filter(|record| record.has_values()).collect_vec();
        let is_partly_proxied = published.iter().any(|record| !record.proxied);

        html! {
            @if published.is_empty() { span.quiet { "none" } }
            @for record in published {
                div {
                    @if !matches!(record.record.rtype.as_str(), "A" | "AAAA") {
                        small.quiet { (text(&record.record.rtype)) } " "
                    }
                    @for one in record.values.iter().flatten() { (value(one)) " " }
                    @if let Some(remark) = self.remark(record) { small.quiet { (remark) } " " }
                    @if record.proxied && is_partly_proxied { small.quiet { "proxied" } " " }
                    @if let Some(source) = &record.source {
                        small.quiet { (describe_source(source)) }
                    }
                }
            }
        }
    }

    /// Marks the values that are kept although they may be old, if the name has others.
    fn remark(&self, record: &RecordStatus) -> Option<&'static str> {
        match record.condition() {
            _ if self.0.len() == 1 => None,
            RecordCondition::Paused => Some("paused"),
            RecordCondition::AddressGone
            | RecordCondition::EndsSoon
            | RecordCondition::Outdated => Some("gone"),
            _ => None,
        }
    }

    fn render_state(&self, page: PageContent<'_>) -> Markup {
        let is_partly_paused =
            self.0.iter().any(|record| record.condition() == RecordCondition::Paused);
        let worst = self.worst();
        let is_line_down = page.status.addresses.iter().any(|address| address.is_down_for(worst));
        let (icon, state) = match worst.condition() {
            RecordCondition::Outdated if is_line_down => (StatusIcon::Bad, "Not confirmed"),
            RecordCondition::UpToDate if is_partly_paused => (StatusIcon::Waiting, "Partly paused"),
            RecordCondition::UpToDate => (StatusIcon::Good, describe_state(worst)),
            condition if condition.is_problem() => (StatusIcon::Bad, describe_state(worst)),
            _ => (StatusIcon::Waiting, describe_state(worst)),
        };
        let confirmations = self.0.iter().filter_map(|record| record.confirmation.as_ref());
        let incomplete = confirmations
            .filter(|confirmation| confirmation.is_incomplete())
            .map(confirmation_text);
        let evidence =
            self.0.iter().filter_map(|record| listed_evidence(page.status, record, page.now));

        html! {
            (icon.with_text(state))
            @for remark in incomplete.chain(evidence).unique() {
                " " small.quiet.note { (capitalize(&text(&remark))) }
            }
        }
    }

    fn render_last_change(&self, page: PageContent<'_>) -> Markup {
        let changed = self.0.iter().filter_map(|record| record.changed).max();
        changed.map_or_else(|| html! { span.quiet { "not changed yet" } }, |at| ago(page, at))
    }
}

fn describe_source(source: &str) -> String {
    if source.starts_with("static:") {
        "fixed".to_owned()
    } else {
        format!("from {}", text(source.trim_start_matches("interface:")))
    }
}

fn describe_state(record: &RecordStatus) -> &'static str {
    match record.condition() {
        RecordCondition::UpToDate => "Up to date",
        RecordCondition::Skipped => "No IP address",
        RecordCondition::AddressGone => match record.record.rtype.as_str() {
            "A" => "IPv4 is gone",
            "AAAA" => "IPv6 is gone",
            _ => "IP address is gone",
        },
        RecordCondition::EndsSoon => "Will be deleted",
        RecordCondition::NotChecked => "Not checked yet",
        RecordCondition::AwaitsProvider => "Waiting for the provider",
        RecordCondition::AwaitsWriter => "Waiting for another replica",
        RecordCondition::LeftAlone => "Left alone",
        RecordCondition::Paused => "Paused",
        RecordCondition::NotConfigured => "Not in this configuration",
        RecordCondition::AwaitsDns => "Waiting for DNS",
        RecordCondition::WrongInDns => "Wrong in DNS",
        RecordCondition::Different => "Not up to date",
        RecordCondition::Outdated => "Outdated",
        RecordCondition::Failing => "Failing",
    }
}

/// Lists the names of the first records: `a, b and 3 more`.
pub(super) fn list_names<'r>(records: impl IntoIterator<Item = &'r RecordStatus>) -> String {
    let names = records
        .into_iter()
        .map(|record| text(&to_unicode(&record.record.name)))
        .unique()
        .collect_vec();
    match names.as_slice() {
        [first, second, _, others @ ..] if !others.is_empty() => {
            format!("{first}, {second} and {} more", others.len() + 1)
        }
        names => words::join_and(names),
    }
}
